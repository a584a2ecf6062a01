//! Functions that test the type of a value.

use agencysh_macros::natives;
use rhai::Dynamic;

use crate::objects::class::class_name;
use crate::values::coercion::{is_primitive, type_of};
use crate::values::convert::to_object;

#[natives("js")]
pub mod natives {
    /// Returns whether a value is a list.
    ///
    /// `js::is_list(value: any) -> boolean`
    ///
    /// arangosh equivalent: `Array.isArray(value)`.
    ///
    /// ```rhai
    /// assert(js::is_list([1]));
    /// assert(!js::is_list("a"));
    /// ```
    fn is_list(value: Dynamic) -> bool {
        class_name(&value) == "Array"
    }

    /// Returns whether a value is an object, a list or a function.
    ///
    /// `js::is_object(value: any) -> boolean`
    ///
    /// arangosh equivalent: `_.isObject(value)`.
    ///
    /// ```rhai
    /// assert(js::is_object(#{}));
    /// assert(!js::is_object(js::NULL));
    /// ```
    fn is_object(value: Dynamic) -> bool {
        !is_primitive(&value)
    }

    /// Returns whether a value is an object of no other class than `Object`.
    ///
    /// `js::is_plain_object(value: any) -> boolean`
    ///
    /// arangosh equivalent: `_.isPlainObject(value)`.
    ///
    /// ```rhai
    /// assert(js::is_plain_object(#{}));
    /// assert(!js::is_plain_object([]));
    /// ```
    fn is_plain_object(value: Dynamic) -> bool {
        to_object(&value).is_some_and(|object| object.class_name() == "Object" && object.prototype().is_none())
    }

    /// Returns whether a value is a function.
    ///
    /// `js::is_function(value: any) -> boolean`
    ///
    /// arangosh equivalent: `_.isFunction(value)`, `typeof value === "function"`.
    ///
    /// ```rhai
    /// assert(js::is_function(|| 1));
    /// ```
    fn is_function(value: Dynamic) -> bool {
        type_of(&value) == "function"
    }

    /// Returns whether a value is a string.
    ///
    /// `js::is_string(value: any) -> boolean`
    ///
    /// arangosh equivalent: `_.isString(value)`, `typeof value === "string"`.
    ///
    /// ```rhai
    /// assert(js::is_string("a"));
    /// assert(!js::is_string(1));
    /// ```
    fn is_string(value: Dynamic) -> bool {
        type_of(&value) == "string"
    }

    /// Returns whether a value is a number.
    ///
    /// `js::is_number(value: any) -> boolean`
    ///
    /// arangosh equivalent: `_.isNumber(value)`, `typeof value === "number"`.
    ///
    /// ```rhai
    /// assert(js::is_number(1.5));
    /// assert(!js::is_number("1"));
    /// ```
    fn is_number(value: Dynamic) -> bool {
        type_of(&value) == "number"
    }

    /// Returns whether a value is a boolean.
    ///
    /// `js::is_boolean(value: any) -> boolean`
    ///
    /// arangosh equivalent: `_.isBoolean(value)`, `typeof value === "boolean"`.
    ///
    /// ```rhai
    /// assert(js::is_boolean(false));
    /// assert(!js::is_boolean(0));
    /// ```
    fn is_boolean(value: Dynamic) -> bool {
        value.is_bool()
    }
}
