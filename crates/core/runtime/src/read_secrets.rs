//! Remembers the strings that built-in functions return below a secret's name.
//!
//! A script may take such a string out of its map, and pass it through any variable or function. Messages then
//! recognize it by its value. What is compared with a secret is not known in that way, and is [masked](without_strings)
//! as a whole.

use agencysh_logging::secrets::{MASK, is_secret_name, remember};

use crate::prelude::*;
use crate::tree::of_tree;
use crate::{DataHandle, HandleContent, to_plain};

/// Deeper parts are not searched. No data that is read has more levels.
const MAX_DEPTH: usize = 256;

/// Remembers the strings of a member if its name is a secret's.
pub fn remember_member(name: &str, value: &Dynamic) {
    if is_secret_name(name) {
        remember_strings(value);
    }
}

/// Calls [`remember_member`] for the members at any depth of plain arrays and maps.
pub(crate) fn remember_members(value: &Dynamic) {
    if let Ok(elements) = value.as_array_ref() {
        elements.iter().for_each(remember_members);
    } else if let Ok(members) = value.as_map_ref() {
        for (name, member) in members.iter() {
            remember_member(name, member);
            remember_members(member);
        }
    }
}

/// Remembers the strings at any depth of a value.
pub fn remember_strings(value: &Dynamic) {
    remember_within(value, MAX_DEPTH);
}

/// As [`remember_strings`], for JSON.
pub fn remember_json(value: &agencysh_store::Value) {
    use agencysh_store::Value;

    match value {
        Value::String(text) => remember(text),
        Value::Array(elements) => elements.iter().for_each(remember_json),
        Value::Object(members) => members.iter().for_each(|(_, member)| remember_json(member)),
        _ => {}
    }
}

fn remember_within(value: &Dynamic, levels: usize) {
    let Some(below) = levels.checked_sub(1) else { return };
    let remember_part = |part: &Dynamic| remember_within(part, below);

    if let Some(text) = value.read_lock::<ImmutableString>() {
        remember(&text);
    } else if let Some(elements) = value.read_lock::<Array>() {
        elements.iter().for_each(remember_part);
    } else if let Some(members) = value.read_lock::<Map>() {
        members.values().for_each(remember_part);
    } else if let Some(json) = of_tree(value) {
        remember_json(&json);
    } else if let Some(handle) = DataHandle::of(value) {
        match handle.data() {
            HandleContent::Elements(elements) => elements.iter().for_each(remember_part),
            HandleContent::Members(members) => members.iter().for_each(|(_, member)| remember_part(member)),
            _ => {}
        }
    }
}

/// Returns a copy of a value in which each string and map is [`MASK`]; `None` if it has no strings, as a number does.
pub fn without_strings(value: &Dynamic) -> Option<Dynamic> {
    let mut copy = to_plain(value);
    if mask_strings(&mut copy, MAX_DEPTH) {
        Some(copy)
    } else {
        None
    }
}

/// Returns whether anything was masked.
fn mask_strings(value: &mut Dynamic, levels: usize) -> bool {
    // A part may be a variable of the script, which must stay as it is, or a tree.
    if value.is_shared() || of_tree(value).is_some() {
        *value = to_plain(value);
    }
    // The keys of a map are strings, too.
    let has_keys = value.as_map_ref().is_ok_and(|members| !members.is_empty());
    if value.is_string() || value.is_char() || value.is_blob() || has_keys || levels == 0 {
        *value = MASK.into();
        return true;
    }

    if !value.is_array() {
        return false;
    }
    let mut elements = value.take().cast::<Array>();
    let mut is_masked = false;
    for element in &mut elements {
        is_masked |= mask_strings(element, levels - 1);
    }
    *value = elements.into();
    is_masked
}
