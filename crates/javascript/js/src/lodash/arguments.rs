//! How lodash reads its arguments.
//!
//! A *list* is anything with a `length`, and other values count as an empty list. A *collection* is a list, or else an
//! object with its own properties.

use rhai::Dynamic;

use crate::collections::array_like;
use crate::collections::collection::{self, IterateeResult, dense_keys, member};
use crate::lodash::iteratee::Iteratee;
use crate::objects::object::JsObject;
use crate::objects::properties::to_index;
use crate::values::coercion::as_number;
use crate::values::convert::{from_len, is_function, to_js};
use crate::values::equality::same_value_zero;
use crate::{Call, MAX_ARRAY_LENGTH, Result, error};

/// The length of a list; `None` for other values.
pub(super) fn list_length(ctx: &Call, value: &Dynamic) -> Result<Option<usize>> {
    if let Some(length) = JsObject::of(value).and_then(|object| object.indexed_len()) {
        return Ok(Some(length));
    }
    if is_function(value) {
        return Ok(None);
    }

    let length = member(ctx, value, &"length".into())?;
    // The length must be a number. `to_index` alone would also accept a string such as "3".
    match as_number(&length).and(to_index(&length)) {
        Some(length) if length > MAX_ARRAY_LENGTH && !value.is_string() => {
            let message = format!("lodash takes an object with the length {length} for a list; pass its values");
            Err(error::unsupported(ctx, &message))
        }
        length => Ok(length),
    }
}

/// The elements of a list.
pub(super) fn list_elements(ctx: &Call, list: &Dynamic) -> Result<Vec<Dynamic>> {
    let list = to_js(list.clone());
    match list_length(ctx, &list)? {
        Some(_) => array_like::collect(ctx, &list),
        None => Ok(Vec::new()),
    }
}

/// The elements of a list that is not a string. Functions that combine several lists accept only these.
pub(super) fn array_elements(ctx: &Call, list: &Dynamic) -> Result<Option<Vec<Dynamic>>> {
    let list = to_js(list.clone());
    if list.is_string() || list_length(ctx, &list)?.is_none() {
        return Ok(None);
    }
    array_like::collect(ctx, &list).map(Some)
}

/// The values of a collection.
pub(super) fn collection_values(ctx: &Call, collection: &Dynamic) -> Result<Vec<Dynamic>> {
    let collection = to_js(collection.clone());
    match list_length(ctx, &collection)? {
        Some(_) => array_like::collect(ctx, &collection),
        None => collection::values_of(ctx, &collection),
    }
}

/// A collection with the keys to visit. The keys are fixed at the start, and each value is read when it is reached.
pub(super) struct Traversal {
    pub(super) collection: Dynamic,
    pub(super) keys: Box<dyn ExactSizeIterator<Item = Dynamic>>,
}

impl Traversal {
    /// Visits the indexes of a list, or the own properties of another value.
    pub(super) fn of_collection(ctx: &Call, collection: Dynamic) -> Result<Self> {
        let collection = to_js(collection);
        let Some(length) = list_length(ctx, &collection)? else {
            return Ok(Self::of_object(collection));
        };
        let keys = Box::new((0..length).map(from_len));
        Ok(Self { collection, keys })
    }

    /// Visits the own properties. Their keys are strings, even in a list.
    pub(super) fn of_object(object: Dynamic) -> Self {
        let collection = to_js(object);
        let keys = Box::new(dense_keys(&collection).into_iter().map(Dynamic::from));
        Self { collection, keys }
    }

    /// Calls an iteratee with value, key and collection, for one key after the other.
    pub(super) fn visit(self, ctx: &Call, iteratee: &Dynamic) -> impl Iterator<Item = Result<IterateeResult>> {
        let Self { collection, keys } = self;
        let iteratee = Iteratee::new(iteratee);
        keys.map(move |key| {
            let value = member(ctx, &collection, &key)?;
            let result = iteratee.apply(ctx, &value, &key, &collection)?;
            Ok(IterateeResult { key, value, result })
        })
    }
}

/// Removes the key and collection that `map` or `reduce` has passed to the function `name` of `js`.
///
/// Some of lodash's functions notice that they are a callback: `lists.map(_.take)` does not use the index as a count.
pub(crate) fn drop_callback_arguments(ctx: &Call, name: &str, args: &mut Vec<Dynamic>) -> Result<()> {
    let [.., value, key, collection] = args.as_slice() else {
        return Ok(());
    };
    // As a callback of `map`, a function keeps the value. As one of `reduce`, it keeps the accumulator and the value.
    let kept = match name {
        "chunk" | "drop" | "drop_right" | "every" | "random_between" | "range" | "sample_size" | "some" | "sort_by"
        | "take" | "take_right" => 1,
        "assign_own" | "defaults" | "extend" | "merge" => 2,
        _ => return Ok(()),
    };

    // Like lodash, recognize such a call by its last three arguments: `collection[key]` is `value`.
    let may_be_callback = args.len() == kept + 2 && (key.is_int() || key.is_string());
    if may_be_callback && JsObject::of(collection).is_some() && same_value_zero(&member(ctx, collection, key)?, value) {
        args.truncate(kept);
    }
    Ok(())
}
