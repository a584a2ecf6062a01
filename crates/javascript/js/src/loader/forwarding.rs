//! A JavaScript file that only forwards to its port:
//!
//! ```text
//! module.exports = require("./agency.rhai");
//! ```
//!
//! A team leaves such an `agency.js` for tools that search for `*.js`. The lookup of modules takes the port in its
//! place. If the file ran as a module of its own, a cycle of `require` calls would get its exports while still empty.

use std::path::{Path, PathBuf};

use super::lookup::script_path;

/// Returns the port of `file`, if its `text` does nothing but forward to it.
pub fn forwarded_port(file: &Path, text: &str) -> Option<PathBuf> {
    let port = script_path(file);
    let name = format!("./{}", port.file_name()?.to_str()?);

    let mut rest = after_string(text, "use strict").map_or(text, after_semicolon);
    for token in ["module", ".", "exports", "=", "require", "("] {
        rest = after_blanks(rest).strip_prefix(token)?;
    }
    rest = after_blanks(after_string(rest, &name)?).strip_prefix(')')?;
    if !after_semicolon(rest).is_empty() {
        return None;
    }
    Some(port)
}

/// Skips white space and comments.
fn after_blanks(mut text: &str) -> &str {
    loop {
        text = text.trim_start_matches('\u{FEFF}').trim_start();
        if text.starts_with("//") {
            text = text.split_once('\n').map_or("", |(_, rest)| rest);
        } else if let Some((_, rest)) = text.strip_prefix("/*").and_then(|comment| comment.split_once("*/")) {
            text = rest;
        } else {
            return text;
        }
    }
}

fn after_semicolon(text: &str) -> &str {
    after_blanks(after_blanks(text).trim_start_matches(';'))
}

fn after_string<'a>(text: &'a str, content: &str) -> Option<&'a str> {
    const QUOTES: [char; 3] = ['"', '\'', '`'];
    after_blanks(text)
        .strip_prefix(QUOTES)?
        .strip_prefix(content)?
        .strip_prefix(QUOTES)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_forwards_only_with_that_one_statement() {
        for (text, forwards) in [
            ("module.exports = require(\"./a.rhai\");\n", true),
            (
                "/* Licence */\r\n'use strict';\nmodule.exports=require( './a.rhai' ) // ported",
                true,
            ),
            ("module.exports = require('./a.rhai').a;", false),
            ("module.exports = require('./a.rhai'); exports.b = 1;", false),
            ("module.exports = require('./b.rhai');", false),
            ("// module.exports = require('./a.rhai');", false),
        ] {
            assert_eq!(
                forwarded_port(Path::new("lib/a.js"), text).is_some(),
                forwards,
                "{text}"
            );
        }
    }
}
