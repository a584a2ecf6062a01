//! Remembers the strings that built-in functions return below a secret's name.
//!
//! A script may take such a string out of its map, and pass it through any variable or function. Messages then
//! recognize it by its value.

use agencysh_logging::secrets::{is_secret_name, remember};

use crate::prelude::*;
use crate::tree::of_tree;
use crate::{DataHandle, HandleContent};

/// Deeper parts are not searched. No data that is read has more levels.
const MAX_DEPTH: usize = 256;

/// Remembers the strings of a member if its name is a secret's.
pub fn remember_member(name: &str, value: &Dynamic) {
    if is_secret_name(name) {
        remember_strings(value);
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
