//! Paths of members in JSON values: `a/b/0`, or an array of keys and indexes.

use crate::prelude::*;
use crate::tree::{of_tree, to_tree};

/// Splits a path into keys and indexes.
pub fn path_segments(path: &Dynamic) -> Result<Vec<ImmutableString>> {
    if let Some(text) = path.read_lock::<ImmutableString>() {
        return Ok(text
            .split('/')
            .filter(|segment| !segment.is_empty())
            .map(Into::into)
            .collect());
    }

    let Some(items) = path.read_lock::<Array>() else {
        return Err(wrong_type("path", "a string or an array", path));
    };

    items.iter().map(to_segment).collect()
}

fn to_segment(item: &Dynamic) -> Result<ImmutableString> {
    if let Ok(index) = item.as_int() {
        return Ok(index.to_string().into());
    }
    let key = item.clone().into_immutable_string();
    key.map_err(|_| wrong_type("an element of the path", "a string or an integer", item))
}

/// Returns the value at a path, or `()`; large integers of a tree are not rounded.
pub fn value_at(value: &Dynamic, path: &Dynamic) -> Result<Dynamic> {
    Ok(part_at(value, &path_segments(path)?).unwrap_or_default())
}

/// Follows a path through maps and arrays, and returns a copy of the value at its end, if there is one.
pub fn part_at(value: &Dynamic, segments: &[ImmutableString]) -> Option<Dynamic> {
    let Some((segment, rest)) = segments.split_first() else {
        return Some(value.flatten_clone());
    };
    if let Some(map) = value.read_lock::<Map>() {
        return part_at(map.get(segment.as_str())?, rest);
    }
    if let Some(items) = value.read_lock::<Array>() {
        return part_at(items.get(segment.parse::<usize>().ok()?)?, rest);
    }

    // Everything below a tree is JSON, so the rest of the path needs no script values.
    let json = of_tree(value)?;
    let part = segments.iter().try_fold(&json, |part, segment| match part.as_array() {
        Some(elements) => elements.get(segment.parse::<usize>().ok()?),
        None => part.get(segment),
    });
    part.map(to_tree)
}
