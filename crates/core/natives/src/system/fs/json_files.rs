//! The functions of `json` that read files.

use agencysh_os::text::decode_document;
use agencysh_runtime::prelude::*;

use super::read_blob;
use crate::data::json_parsing::{malformed, parse_text, parse_tree};

/// Reads the text of a JSON file.
fn read_text(run: &Run, path: &str) -> Result<String> {
    let bytes = read_blob(run, path)?;
    if bytes.starts_with(b"\x1f\x8b") {
        return Err(malformed(
            "this is gzip, not JSON: use json::parse(fs::read_gzip(path))",
        ));
    }
    decode_document(bytes)
        .map_err(|problem| malformed(format!("'{path}' is {problem}")).with_context("path", path.to_owned()))
}

#[natives("json")]
pub mod natives {
    /// Parses a JSON file as a read-only tree, for large files.
    ///
    /// `json::read_tree(path: string) -> Tree | any`
    ///
    /// As `json::read`; see `json::tree`.
    /// Errors: those of `json::tree` and `fs::read`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/tree.json";
    /// fs::write(path, `{"a": [1, 2]}`);
    /// assert::equal(json::read_tree(path).a[-1], 2);
    /// ```
    fn read_tree(run: &Run, path: &str) -> Result<Dynamic> {
        parse_tree(run, &read_text(run, path)?)
    }

    /// Parses a JSON file.
    ///
    /// `json::read(path: string) -> any`
    ///
    /// `path` is relative to the working directory.
    /// Errors: those of `json::parse` and `fs::read`.
    /// arangosh equivalent: `JSON.parse(fs.read(path))`.
    ///
    /// ```rhai
    /// let path = fs::temp_dir() + "/a.json";
    /// fs::write(path, `{"a": 1}`);
    /// assert::equal(json::read(path).a, 1);
    /// ```
    fn read(run: &Run, path: &str) -> Result<Dynamic> {
        parse_text(run, &read_text(run, path)?)
    }
}
