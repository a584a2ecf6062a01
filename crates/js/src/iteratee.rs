//! lodash's iteratees: functions and their shorthands.

use std::cmp::Ordering;

use rhai::Dynamic;

use crate::convert::{is_function, to_js};
use crate::deep::is_equal;
use crate::equality::{compare, is_nan};
use crate::function::call;
use crate::null::{is_nil, is_null};
use crate::object::JsObject;
use crate::{Call, Result, collection, path};

/// Function that is applied to each element of a collection.
pub(crate) enum Iteratee {
    Identity,
    Function(Dynamic),
    /// The property at a path.
    Property(Dynamic),
    /// True if the property at a path has a value.
    MatchesProperty(Dynamic, Dynamic),
    /// True if the element has these properties.
    Matches(Dynamic),
}

impl Iteratee {
    pub(crate) fn new(given: &Dynamic) -> Self {
        if is_nil(given) {
            return Self::Identity;
        }
        if is_function(given) {
            return Self::Function(given.clone());
        }

        let given = to_js(given.clone());
        match JsObject::of(&given).map(|object| object.elements()) {
            None => Self::Property(given),
            Some(None) => Self::Matches(given),
            Some(Some(parts)) => match <[Dynamic; 2]>::try_from(parts) {
                Ok([path, value]) => Self::MatchesProperty(path, value),
                Err(_) => Self::Property(given),
            },
        }
    }

    /// Applies the iteratee to an entry of a collection, passing value, key and collection.
    pub(crate) fn apply(&self, ctx: &Call, value: &Dynamic, key: &Dynamic, collection: &Dynamic) -> Result {
        match self {
            Self::Function(function) => call(
                ctx,
                function,
                None,
                vec![value.clone(), key.clone(), collection.clone()],
            ),
            _ => self.of(ctx, value),
        }
    }

    /// Applies the iteratee to a single value.
    pub(crate) fn of(&self, ctx: &Call, value: &Dynamic) -> Result {
        match self {
            Self::Identity => Ok(value.clone()),
            Self::Function(function) => call(ctx, function, None, vec![value.clone()]),
            Self::Property(path) => path::get(ctx, value, path),
            Self::MatchesProperty(path, wanted) => matches(ctx, &path::get(ctx, value, path)?, wanted).map(Into::into),
            Self::Matches(wanted) => matches(ctx, value, wanted).map(Into::into),
        }
    }
}

/// Returns whether a value matches `wanted`. An object may have additional properties.
fn matches(ctx: &Call, value: &Dynamic, wanted: &Dynamic) -> Result<bool> {
    if JsObject::of(wanted).is_none() || is_function(wanted) {
        return Ok(is_equal(value, wanted));
    }

    for entry in collection::entries_of(ctx, wanted) {
        let (key, wanted) = entry?;
        if !matches(ctx, &collection::member(ctx, value, &key)?, &wanted)? {
            return Ok(false);
        }
    }
    Ok(!is_nil(value))
}

/// The sort rank of `null`, `undefined` and NaN, which lodash puts last in that order. All other values have rank 0.
pub(crate) fn rank(value: &Dynamic) -> u8 {
    if is_null(value) {
        1
    } else if value.is_unit() {
        2
    } else if is_nan(value) {
        3
    } else {
        0
    }
}

/// The order in which lodash sorts.
pub(crate) fn order(ctx: &Call, a: &Dynamic, b: &Dynamic) -> Result<Ordering> {
    Ok(match (rank(a), rank(b)) {
        (0, 0) => compare(ctx, a, b)?.unwrap_or(Ordering::Equal),
        (a, b) => a.cmp(&b),
    })
}
