//! A *stub* is JavaScript that has been replaced by a few lines that lead to its port, but is no proper forwarder.
//!
//! The port is then the only copy of the code, so the translation of the stub must never overwrite it. A stub can
//! compute the name of its port in any way, so these rules would rather refuse too much.

use std::path::Path;

use agencysh_os::atomic_file::parent_folder;
use agencysh_runtime::script::paths::{has_extension, is_file_path, suffixed};

use super::lookup::script_path;
use super::tokens::{after_closing_bracket, required_name, string_value, tokens};

/// The tokens with which a file can pass on the result of `require`, besides the names of its variables.
const PASSING_TOKENS: [&str; 17] = [
    "module", "exports", "Object", "assign", "return", "const", "let", "var", "=", ".", "...", ",", ";", "(", ")", "{",
    "}",
];

/// The remedy for a stub.
pub const STUB_ADVICE: &str = "rename one of them, or put them side by side and reduce the JavaScript to \
                               module.exports = require(\"./NAME.rhai\");";

/// Returns whether the file `source` with this text may lead to the file `script`, or has no code besides Rhai's.
pub fn is_stub(source: &Path, text: &str, script: &Path) -> bool {
    let tokens = tokens(text);
    let folder = parent_folder(source);
    names_script(&tokens, folder, script)
        || runs_computed_script(&tokens)
        || loads_computed_script(&tokens)
        || only_exports_rhai(&tokens, folder)
}

/// Returns whether code has the name of a script in a string, as in a call of `runRhai`, or requires the script.
fn names_script(tokens: &[&str], folder: &Path, script: &Path) -> bool {
    let name = script.file_name().unwrap_or_default();
    let mut strings = tokens.iter().filter_map(|token| string_value(token));
    let mut modules = tokens.windows(4).filter_map(required_name);
    let is_script = |file: &Path| file.canonicalize().ok() == script.canonicalize().ok();

    strings.any(|string| Path::new(string).ends_with(name))
        || modules.any(|module| is_file_path(module) && is_script(&script_path(&folder.join(module))))
}

/// Returns whether code calls `runRhai` with anything but a fixed name, or passes that function on.
fn runs_computed_script(tokens: &[&str]) -> bool {
    (0..tokens.len()).any(|at| match tokens[at..] {
        ["runRhai", "(", name, ")", ..] => string_value(name).is_none(),
        // `const { runRhai } = …` only makes the function available.
        ["runRhai", "," | "}" | "=", ..] => false,
        [name, ..] => name == "runRhai" || string_value(name) == Some("runRhai"),
        [] => false,
    })
}

/// Returns whether code loads a file by a computed name, and has Rhai's file extension at the end of a string.
fn loads_computed_script(tokens: &[&str]) -> bool {
    let loads_computed = tokens.windows(4).any(|call| match call {
        ["load" | "require" | "runTest", "(", name, next] => {
            string_value(name).is_none() || !matches!(*next, ")" | ",")
        }
        _ => false,
    });
    let mut texts = tokens.iter().filter_map(|token| token.strip_suffix(['"', '\'', '`']));
    loads_computed && texts.any(|text| text.ends_with("rhai"))
}

/// Returns whether code does nothing but pass on a module that may be in Rhai.
fn only_exports_rhai(tokens: &[&str], folder: &Path) -> bool {
    let mut variables = Vec::new();
    let mut requires_rhai = false;
    let mut rest = tokens;
    loop {
        rest = match rest {
            [] => return requires_rhai,
            ["require", "(", arguments @ ..] => {
                requires_rhai |= required_name(rest).is_none_or(|module| is_rhai_module(module, folder));
                after_closing_bracket(arguments).map_or(&[], |(_, after)| after)
            }
            // A shared helper computes the name of the port from this.
            ["__filename", after @ ..] => {
                requires_rhai = true;
                after
            }
            ["const" | "let" | "var", variable, after @ ..] => {
                variables.push(*variable);
                after
            }
            [token, after @ ..] => {
                let is_directive = string_value(token) == Some("use strict");
                if !is_directive && !PASSING_TOKENS.contains(token) && !variables.contains(token) {
                    return false;
                }
                after
            }
        };
    }
}

fn is_rhai_module(module: &str, folder: &Path) -> bool {
    let path = folder.join(module);
    let has_only_port = script_path(&path).is_file() && !path.is_file() && !suffixed(&path, ".js").is_file();
    has_extension(&path, "rhai") || (is_file_path(module) && has_only_port)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whatever_may_only_lead_to_a_port_is_a_stub() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        for name in ["a.rhai", "moved.rhai", "both.rhai", "both.js"] {
            std::fs::write(at(name), "").unwrap();
        }

        for (text, expected) in [
            ("return jsunity.runRhai('a.rhai');", true),
            ("exports.b = require('./a').b;", true),
            ("return jsunity.runRhai(__filename.replace('.js', '.rhai'));", true),
            ("const { runRhai } = require('jsunity'); runRhai(`${name}.rhai`);", true),
            ("const run = require('jsunity').runRhai; run(name);", true),
            ("'use strict'; module.exports = require('../ports/b.rhai');", true),
            ("module.exports = require('./moved');", true),
            ("module.exports = require(__filename.replace(/js$/, 'rhai'));", true),
            ("const port = require('./b.rhai'); Object.assign(exports, port);", true),
            ("const port = `${stem}.rhai`; exports.a = require(port).a;", true),
            ("return jsunity.runTest(stem + '.rhai', true);", true),
            ("return require('./forward')(__filename);", true),
            ("exports.all = names.map((name) => require(name));", false),
            ("const { runRhai } = require('jsunity'); runRhai('b.rhai');", false),
            ("module.exports = require('./both');", false),
            ("const b = require('./b.rhai'); exports.size = b.size + 1;", false),
            ("exports.a = 1; // see a.rhai", false),
        ] {
            assert_eq!(is_stub(&at("a.js"), text, &at("a.rhai")), expected, "{text}");
        }
    }
}
