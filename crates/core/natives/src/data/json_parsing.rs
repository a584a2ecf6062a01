//! Parses JSON into the values of scripts, for `json` and for the JSON Lines of `fs`.

use agencysh_os::text::{check_encoding, without_mark};
use agencysh_runtime::prelude::*;
use agencysh_runtime::tree::to_tree;
use agencysh_runtime::{JsonParser, stop_error};
use agencysh_store::LenientParseError;
use agencysh_store::json::{RepeatedKeys, parse_with};

use crate::kinds;

/// Maximum nesting depth of JSON strings.
const MAX_DEPTH: usize = 200;

/// Parses JSON with an optional byte order mark into maps and arrays.
pub(crate) fn parse_text(run: &Run, text: &str) -> Result<Dynamic> {
    let parser = JsonParser::new(&run.control, MAX_DEPTH);
    let parsed = parser.parse(without_mark(text).as_bytes());
    parser.memory.result()?;

    // The parser also fails when the deadline passes.
    parsed.map_err(|error| match run.control.check_run() {
        Err(stop) => stop.into(),
        Ok(()) => syntax_error(text, error),
    })
}

/// Parses JSON into a read-only tree.
pub(crate) fn parse_tree(run: &Run, text: &str) -> Result<Dynamic> {
    parse_tree_with(run, text, RepeatedKeys::KeepLast)
}

pub(super) fn parse_tree_with(run: &Run, text: &str, repeated: RepeatedKeys) -> Result<Dynamic> {
    match parse_with(text.as_bytes(), repeated, &run.control.cancel_check()) {
        Ok(value) => Ok(to_tree(&value)),
        Err(LenientParseError::Cancelled) => Err(stop_error(run)),
        Err(LenientParseError::OutOfMemory(error)) => Err(error.into()),
        Err(error) => Err(syntax_error(text, error)),
    }
}

/// `fs::read` accepts NULs, so its result may be in another encoding, of which a position would say nothing.
fn syntax_error(text: &str, error: impl ToString) -> NativeError {
    match check_encoding(text.as_bytes()) {
        Ok(()) => malformed(error.to_string()),
        Err(problem) => malformed(format!("the text is {problem}")),
    }
}

pub(crate) fn malformed(message: impl Into<String>) -> NativeError {
    NativeError::arango(kinds::JSON_MALFORMED, ErrorCode::MalformedJson, message)
}
