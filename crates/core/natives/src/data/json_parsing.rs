//! Parses JSON into the values of scripts, for `json` and for the JSON Lines of `fs`.

use agencysh_runtime::prelude::*;
use agencysh_runtime::tree::to_tree;
use agencysh_runtime::{JsonParser, stop_error};
use agencysh_store::LenientParseError;
use agencysh_store::json::parse_lenient;

/// Maximum nesting depth of JSON strings.
const MAX_DEPTH: usize = 200;

const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// Parses JSON with an optional byte order mark into maps and arrays.
pub(crate) fn parse_text(run: &Run, text: &[u8]) -> Result<Dynamic> {
    let text = text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text);
    let parsed = JsonParser::new(&run.control, MAX_DEPTH).parse(text);

    // The parser also fails when the deadline passes.
    parsed.map_err(|error| match run.control.check_run() {
        Err(stop) => stop.into(),
        Ok(()) => malformed(text, error.to_string()),
    })
}

/// Parses JSON into a read-only tree.
pub(crate) fn parse_tree(run: &Run, text: &[u8]) -> Result<Dynamic> {
    match parse_lenient(text, &run.control.cancel_check()) {
        Ok(value) => Ok(to_tree(&value)),
        Err(LenientParseError::Cancelled) => Err(stop_error(run)),
        Err(error) => Err(malformed(text, error.to_string())),
    }
}

fn malformed(text: &[u8], mut message: String) -> NativeError {
    if text.starts_with(b"\x1f\x8b") {
        message = "this is gzip, not JSON: use json::parse(fs::read_gzip(path))".to_owned();
    }
    NativeError::arango("json.malformed", ErrorCode::MalformedJson, message)
}
