//! The holes of arrays: indexes below the length that have no element, as in `[1, , 3]` and `new Array(3)`.
//!
//! A hole is stored as a `()` with a tag. Code that moves elements within or between arrays keeps it. All other code
//! gets a plain `()` from [`filled`], so that a hole never reaches a variable.

use rhai::Dynamic;

use crate::objects::object::{JsObject, new_array};

/// Differs from the tag with which the runtime marks a null in data.
const HOLE_TAG: i32 = -2;

pub(crate) fn hole() -> Dynamic {
    let mut value = Dynamic::UNIT;
    value.set_tag(HOLE_TAG);
    value
}

pub(crate) fn is_hole(slot: &Dynamic) -> bool {
    slot.is_unit() && slot.tag() == HOLE_TAG
}

/// Returns what a script reads from a slot of an array.
pub(crate) fn filled(slot: Dynamic) -> Dynamic {
    if is_hole(&slot) { Dynamic::UNIT } else { slot }
}

/// Returns a value as lodash sees it, for which each index of an array has an element.
pub(crate) fn with_holes_filled(value: Dynamic) -> Dynamic {
    let sparse = JsObject::of(&value).filter(JsObject::has_holes);
    sparse.and_then(|array| array.elements()).map_or(value, new_array)
}
