//! Direct conversion between Python objects, values of scripts and JSON, as in docs/reference/values.md.

mod from_python;
mod to_python;

pub(crate) use from_python::{dynamic, json, strings};
pub(crate) use to_python::{from_dynamic, from_json};

/// Maximum nesting depth of lists and dicts.
const MAX_DEPTH: usize = 256;
