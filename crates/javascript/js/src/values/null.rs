//! JavaScript's `null`. Rhai's `()` represents `undefined`, because it is what code without a result returns.

use std::sync::{Arc, LazyLock};

use agencysh_macros::natives;
use agencysh_runtime::{DataHandle, HandleContent, SharedData};
use rhai::Dynamic;

use crate::values::convert::to_js;

struct Null;

impl SharedData for Null {
    fn data(self: Arc<Self>) -> HandleContent {
        HandleContent::Null
    }

    fn printed(self: Arc<Self>) -> HandleContent {
        HandleContent::Null
    }
}

/// `null` is the only data handle that does not refer to an object.
static NULL: LazyLock<DataHandle> = LazyLock::new(|| DataHandle::new(Arc::new(Null)));

pub(crate) fn null() -> Dynamic {
    Dynamic::from(NULL.clone())
}

pub(crate) fn is_null(value: &Dynamic) -> bool {
    value.read_lock::<DataHandle>().is_some_and(|handle| *handle == *NULL)
}

/// Returns whether a value is `null` or `undefined`.
pub(crate) fn is_nil(value: &Dynamic) -> bool {
    value.is_unit() || is_null(value)
}

#[natives("js")]
pub mod natives {
    /// Returns whether a value is `null` or `undefined`.
    ///
    /// `js::is_nil(value: any) -> boolean`
    ///
    /// `undefined` is `()`. `null` is the constant `js::NULL`. Functions outside the `js` namespace treat it as `()`.
    /// arangosh equivalent: `value == null`, `_.isNil(value)`.
    ///
    /// ```rhai
    /// assert(js::is_nil(js::NULL));
    /// assert(js::is_nil(()));
    /// assert(!js::is_nil(0));
    /// assert(js::NULL != ());
    /// ```
    fn is_nil(value: Dynamic) -> bool {
        super::is_nil(&value)
    }

    /// Returns whether a value is `js::NULL`.
    ///
    /// `js::is_null(value: any) -> boolean`
    ///
    /// arangosh equivalent: `_.isNull(value)`.
    ///
    /// ```rhai
    /// assert(js::is_null(js::parse("null")));
    /// assert(!js::is_null(()));
    /// ```
    fn is_null(value: Dynamic) -> bool {
        super::is_null(&value)
    }

    /// Returns whether a value is `()`.
    ///
    /// `js::is_undefined(value: any) -> boolean`
    ///
    /// arangosh equivalent: `_.isUndefined(value)`.
    ///
    /// ```rhai
    /// assert(js::is_undefined(js::object().missing));
    /// assert(!js::is_undefined(js::NULL));
    /// ```
    fn is_undefined(value: Dynamic) -> bool {
        value.is_unit()
    }

    /// Converts `js::NULL` to `()`, for Rhai's `??`; returns other values unchanged.
    ///
    /// `js::defined(value: any) -> any`
    ///
    /// arangosh equivalent: the left side of `??`.
    ///
    /// ```rhai
    /// assert::equal(js::defined(js::NULL) ?? "none", "none");
    /// ```
    fn defined(value: Dynamic) -> Dynamic {
        if super::is_null(&value) {
            Dynamic::UNIT
        } else {
            to_js(value)
        }
    }
}
