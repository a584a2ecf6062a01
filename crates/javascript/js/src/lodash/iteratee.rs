//! lodash's iteratees: functions and their shorthands.
//!
//! An iteratee is the argument that a function such as `_.map` applies to each element. In place of a function, it can
//! be a path (`"a.b"`), a path with a value (`["role", "agent"]`), or a pattern (`{ role: "agent" }`).
//!
//! This module also defines the order in which lodash sorts the results of iteratees.

use std::cmp::Ordering;

use rhai::Dynamic;

use crate::collections::collection;
use crate::functions::function::call;
use crate::lodash::path::{self, PropertyLookup};
use crate::objects::object::JsObject;
use crate::values::convert::{is_function, to_js};
use crate::values::deep::is_equal;
use crate::values::equality::{compare, is_nan};
use crate::values::null::{is_nil, is_null};
use crate::{Call, Result, arg, error};

/// Ends the recursion into a pattern that contains itself.
const MAX_PATTERN_DEPTH: usize = 100;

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
        let Some(object) = JsObject::of(&given) else {
            return Self::Property(given);
        };
        match object.elements() {
            None => Self::Matches(given),
            Some(parts) => Self::MatchesProperty(arg(&parts, 0).clone(), arg(&parts, 1).clone()),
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
            Self::MatchesProperty(path, wanted) => {
                let is_match = matches(ctx, &path::get(ctx, value, path)?, wanted, 0)?;
                Ok((is_match && path::has(ctx, value, path, PropertyLookup::Inherited)?).into())
            }
            Self::Matches(wanted) => has_properties(ctx, value, wanted, 0).map(Into::into),
        }
    }
}

/// Returns whether a value matches a part of a pattern. It may have additional properties or elements.
fn matches(ctx: &Call, value: &Dynamic, wanted: &Dynamic, depth: usize) -> Result<bool> {
    let (Some(object), Some(pattern)) = (JsObject::of(value), JsObject::of(wanted)) else {
        return Ok(is_equal(value, wanted));
    };
    if object == pattern {
        return Ok(true);
    }
    if depth > MAX_PATTERN_DEPTH {
        let message = "a pattern for lodash contains itself or is nested too deeply; pass a function instead";
        return Err(error::unsupported(ctx, message));
    }

    match (object.class_name(), pattern.class_name()) {
        ("Object", "Object") => has_properties(ctx, value, wanted, depth + 1),
        ("Array", "Array") | ("Set", "Set") | ("Map", "Map") => has_elements(ctx, value, wanted, depth + 1),
        _ => Ok(is_equal(value, wanted)),
    }
}

/// Returns whether each property of `wanted` matches an own or inherited property of the value.
fn has_properties(ctx: &Call, value: &Dynamic, wanted: &Dynamic, depth: usize) -> Result<bool> {
    for entry in collection::entries_of(ctx, wanted) {
        let (key, wanted) = entry?;
        let member = collection::member(ctx, value, &key)?;
        let is_missing = member.is_unit() && !path::has_key(ctx, value, &key, PropertyLookup::Inherited)?;
        if is_missing || !matches(ctx, &member, &wanted, depth)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns whether each element of `wanted` matches a different element of the value, at any position.
fn has_elements(ctx: &Call, value: &Dynamic, wanted: &Dynamic, depth: usize) -> Result<bool> {
    let mut unused = collection::iterate(ctx, value)?;
    'wanted: for wanted in collection::iterate(ctx, wanted)? {
        for (index, element) in unused.iter().enumerate() {
            if matches(ctx, element, &wanted, depth)? {
                drop(unused.remove(index));
                continue 'wanted;
            }
        }
        return Ok(false);
    }
    Ok(true)
}

/// The groups into which lodash sorts values, in ascending order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SortRank {
    /// An ordinary value. These are compared with each other as by `<`.
    Comparable,
    Null,
    Undefined,
    Nan,
}

pub(crate) fn rank(value: &Dynamic) -> SortRank {
    if is_null(value) {
        SortRank::Null
    } else if value.is_unit() {
        SortRank::Undefined
    } else if is_nan(value) {
        SortRank::Nan
    } else {
        SortRank::Comparable
    }
}

/// The order in which lodash sorts.
pub(crate) fn order(ctx: &Call, a: &Dynamic, b: &Dynamic) -> Result<Ordering> {
    Ok(match (rank(a), rank(b)) {
        (SortRank::Comparable, SortRank::Comparable) => compare(ctx, a, b)?.unwrap_or(Ordering::Equal),
        (a, b) => a.cmp(&b),
    })
}
