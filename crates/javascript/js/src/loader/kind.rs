//! The part of the rule for the kinds of files that concerns JavaScript.
//!
//! It looks at tokens only, so that a test with a syntax error is still found, and fails.
//!
//! A *forwarder* is a file `NAME.js` with nothing but this statement:
//!
//! ```text
//! module.exports = require("./NAME.rhai");
//! ```
//!
//! A team leaves one for tools that search for `*.js`. Everything takes the port in its place. If it ran as a module
//! of its own, a cycle of `require` calls would get its exports while they are still empty.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use agencysh_runtime::NativeError;
use agencysh_runtime::script::paths::{has_extension, shortest_path};
use agencysh_syntax::file_kind::{FileKind, Uncertainty};

use super::lookup::script_path;
use super::port_header::PortHeader;
use super::timing::{Timing, timings};
use super::tokens::{after_closing_bracket, required_name, string_value, tokens};
use crate::kinds;

/// The file name prefix of a module that exports its suite, which ArangoDB's runner calls for each configuration.
const TEST_MODULE_PREFIX: &str = "test-module-";

/// The functions of mocha that declare tests. `suite` belongs to its other style, which fails here with an error.
const DECLARING_FUNCTIONS: [&str; 5] = ["describe", "it", "suite", "xdescribe", "xit"];

/// Returns the kind of a file in JavaScript.
///
/// # Errors
/// `script.missing_port`
pub fn kind_of(file: &Path, text: &str) -> Result<FileKind, NativeError> {
    let tokens = tokens(text);
    if let Some(port) = forwarded_port(file, &tokens) {
        if !port.is_file() {
            return Err(missing_port(file, &port));
        }
        return Ok(FileKind::Forwarder(port));
    }

    let declarations = test_declarations(&tokens);
    let jsunity = jsunity_kind(text, &tokens);
    let kind = if has_extension(file, "inc") {
        FileKind::Module
    } else if has_spec_name(file) && !declarations.is_empty() {
        FileKind::Spec
    } else if is_test_module(file) {
        FileKind::Suite
    } else if let Some(kind) = jsunity {
        kind
    } else if first_timing(&tokens, &declarations) != Timing::Later {
        FileKind::Uncertain(Uncertainty::NoSpecName)
    } else if has_exports(&tokens) {
        FileKind::Module
    } else if has_spec_name(file) {
        FileKind::Uncertain(Uncertainty::NoDeclaration)
    } else {
        FileKind::Script
    };
    Ok(kind)
}

/// Fails as [`kind_of`] does if a file forwards to a port that is missing. This is much faster for most files.
pub(super) fn check_forwarder(file: &Path, text: &str) -> Result<(), NativeError> {
    if text.contains(".rhai") {
        kind_of(file, text)?;
    }
    Ok(())
}

/// How a Rhai file is related to JavaScript.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// `port` has written it.
    Translation {
        /// The kind of the JavaScript at that time.
        source_kind: FileKind,
        /// Whether it has been changed by hand since.
        is_edited: bool,
    },
    /// It has been written by hand, and counts as the port of the suite or spec of the same name beside it.
    BesideSuite,
    /// It has been written by hand, and has no suite or spec beside it.
    Independent,
}

/// Returns how a Rhai file is related to JavaScript. `read` returns the text of another file, if it exists.
pub(crate) fn origin_of(script: &Path, text: &str, read: impl Fn(&Path) -> Option<String>) -> Origin {
    if let Some(header) = PortHeader::read(script, text) {
        return Origin::Translation {
            source_kind: header.source_kind,
            is_edited: header.is_edited,
        };
    }

    let source = script.with_extension("js");
    if has_extension(script, "rhai")
        && let Some(text) = read(&source)
        && (is_test_module(&source) || kind_of(&source, &text).is_ok_and(|kind| kind.is_suite_or_spec()))
    {
        return Origin::BesideSuite;
    }
    Origin::Independent
}

/// Returns whether a file has the name of a module that exports its suite. It counts as a suite, so that the runner
/// visibly refuses it instead of overlooking it.
pub fn is_test_module(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    name.starts_with(TEST_MODULE_PREFIX)
}

/// Returns whether a file has the name of a spec, such as `a-spec-cluster.js`, `a.spec.js`, `a_spec.js` or `a.test.js`.
fn has_spec_name(file: &Path) -> bool {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    if stem.ends_with(".test") || stem.ends_with("_spec") {
        return true;
    }

    let mut words = stem.split(['-', '.']).skip(1);
    words.any(|word| {
        matches!(
            word.split(|letter: char| !letter.is_alphabetic()).next(),
            Some("spec" | "specs")
        )
    })
}

/// Returns the port of a file whose tokens do nothing but forward to it.
fn forwarded_port(file: &Path, tokens: &[&str]) -> Option<PathBuf> {
    let mut words = tokens.iter().copied().filter(|token| *token != ";").peekable();
    words.next_if(|first| string_value(first) == Some("use strict"));
    let ["module", ".", "exports", "=", "require", "(", name, ")"] = words.collect::<Vec<_>>()[..] else {
        return None;
    };

    let port = script_path(file);
    if string_value(name)?.strip_prefix("./") != port.file_name()?.to_str() {
        return None;
    }
    Some(port)
}

fn missing_port(file: &Path, port: &Path) -> NativeError {
    let message = format!(
        "'{}' forwards to its port '{}', which does not exist; add that file, or restore the JavaScript",
        shortest_path(file).display(),
        shortest_path(port).display()
    );
    NativeError::plain(kinds::SCRIPT_MISSING_PORT, message)
}

/// The positions at which a name is used, other than for a member of an object.
fn uses_of<'t>(tokens: &'t [&str], name: &'t str) -> impl Iterator<Item = usize> + 't {
    (0..tokens.len()).filter(move |at| tokens[*at] == name && tokens[..*at].last() != Some(&"."))
}

/// Returns whether code uses `module.exports`, or an `exports` that is not its own variable or the key of an object.
fn has_exports(tokens: &[&str]) -> bool {
    if tokens.windows(3).any(|part| part == ["module", ".", "exports"]) {
        return true;
    }
    let is_used = uses_of(tokens, "exports").any(|at| tokens.get(at + 1) != Some(&":"));
    is_used && !is_declared("exports", tokens)
}

/// Returns where code calls a function of mocha that declares a test, unless it declares that name itself.
fn test_declarations(tokens: &[&str]) -> Vec<usize> {
    let from_mocha = names_from("mocha", tokens);
    let mut declarations = Vec::new();
    for name in DECLARING_FUNCTIONS {
        let calls: Vec<usize> = uses_of(tokens, name).filter(|at| is_call(&tokens[at + 1..])).collect();
        if !calls.is_empty() && (from_mocha.contains(name) || !is_declared(name, tokens)) {
            declarations.extend(calls);
        }
    }
    declarations
}

/// Returns the most certain timing of the tokens at these positions.
fn first_timing(tokens: &[&str], positions: &[usize]) -> Timing {
    if positions.is_empty() {
        return Timing::Later;
    }
    let timings = timings(tokens);
    positions.iter().map(|at| timings[*at]).min().unwrap_or(Timing::Later)
}

/// Returns whether the tokens after a name call it, or a variant such as `it.skip`.
fn is_call(after: &[&str]) -> bool {
    match after {
        [".", "only" | "skip", "(", ..] => true,
        ["(", title, ..] if string_value(title).is_some() => true,
        // A body after the brackets makes this the definition of a method.
        ["(", arguments @ ..] => !matches!(after_closing_bracket(arguments), Some((_, ["{", ..]))),
        _ => false,
    }
}

/// Returns whether code declares or assigns a name, in whatever scope.
fn is_declared(name: &str, tokens: &[&str]) -> bool {
    let is_set_globally = tokens
        .windows(4)
        .any(|part| matches!(part, ["global" | "globalThis", ".", member, "="] if *member == name));
    is_set_globally || uses_of(tokens, name).any(|at| is_declaration(tokens, at))
}

fn is_declaration(tokens: &[&str], at: usize) -> bool {
    let mut after = &tokens[at + 1..];
    let follows_keyword = matches!(
        tokens[..at],
        [.., "class" | "const" | "function" | "let" | "var"] | [.., "function", "*"]
    );
    if follows_keyword || matches!(after, ["=" | "=>", ..]) {
        return true;
    }

    // An element of a list is declared if the list, or one around it, has parameters or is a pattern.
    while matches!(after, ["," | ")" | "]" | "}", ..]) {
        match after_closing_bracket(after) {
            Some((_, ["=" | "=>" | "from" | "in" | "of", ..]) | (")", ["{", ..])) => return true,
            Some(("]" | "}", rest)) => after = rest,
            _ => break,
        }
    }
    false
}

/// Returns the kind of a file that calls jsunity's `run` or `done`. The functions of a helper may do so for others, and
/// do not count.
fn jsunity_kind(text: &str, tokens: &[&str]) -> Option<FileKind> {
    let names = names_from("jsunity", tokens);
    let has_global = !is_declared("jsunity", tokens);

    // A suite may also export something in passing, as in `if (isShared) module.exports = suite`. If it were taken for
    // a helper, it would vanish from the run. So here, only an export at the beginning of a line counts.
    let mut lines = text.lines().map(str::trim_start);
    let is_helper = lines.any(|line| line.starts_with("exports.") || line.starts_with("module.exports"));

    let names_suite = !is_helper
        && tokens
            .iter()
            .any(|token| token.starts_with("test") && token.len() > "test".len());

    let mut of_import = Vec::new();
    let mut of_global = Vec::new();
    let mut mentions = Vec::new();
    for at in 0..tokens.len() {
        let is_member = tokens[..at].last() == Some(&".");
        match tokens[at..] {
            [name, ".", "run" | "done", "(", ..] | [name @ ("run" | "done"), "(", ..] if !is_member => {
                if names.contains(name) {
                    of_import.push(at);
                } else if name == "jsunity" && has_global {
                    of_global.push(at);
                }
            }
            [_, _, _, _, ".", "run" | "done", "(", ..] if required_name(&tokens[at..]) == Some("jsunity") => {
                of_import.push(at);
            }
            // The function is passed on, or gets another name.
            [name, ".", "run", ..] | [name @ "run", ":", ..] if names.contains(name) => mentions.push(at),
            // `return helper.run(suite)`: only a test file may have a result.
            ["return", _, "." | "(", ..] if names_suite => mentions.push(at),
            _ => {}
        }
    }

    if !is_helper && !of_import.is_empty() {
        return Some(FileKind::Suite);
    }

    let may_run = || {
        let timings = if mentions.is_empty() {
            Vec::new()
        } else {
            timings(tokens)
        };
        mentions.iter().any(|at| match tokens[*at] {
            "return" => timings[*at] == Timing::AtLoad,
            _ => !is_helper && timings[*at] != Timing::Later,
        })
    };
    // The shell has jsunity as a global variable, which any maintenance script may use on request.
    match (first_timing(tokens, &of_import), first_timing(tokens, &of_global)) {
        (Timing::AtLoad | Timing::InBlock, _) | (_, Timing::AtLoad) => Some(FileKind::Suite),
        (Timing::Later, Timing::Later) if !may_run() => None,
        _ => Some(FileKind::Uncertain(Uncertainty::IndirectRun)),
    }
}

/// Returns the variables that get a module or its members: `unit = require("jsunity")` or `{ run } = …`.
fn names_from<'a>(module: &str, tokens: &[&'a str]) -> BTreeSet<&'a str> {
    let mut names = BTreeSet::new();
    for at in (0..tokens.len()).filter(|at| required_name(&tokens[*at..]) == Some(module)) {
        match &tokens[..at] {
            [members @ .., "}", "="] => names.extend(members.iter().rev().take_while(|token| **token != "{")),
            [.., variable, "="] => names.extend([variable]),
            _ => {}
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    const INDIRECT: FileKind = FileKind::Uncertain(Uncertainty::IndirectRun);

    fn kind(name: &str, text: &str) -> FileKind {
        kind_of(Path::new(name), text).unwrap()
    }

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
            let port = forwarded_port(Path::new("lib/a.js"), &tokens(text));
            assert_eq!(port.is_some(), forwards, "{text}");
        }
    }

    #[test]
    fn a_file_is_a_suite_only_if_it_calls_jsunity_itself() {
        for (code, is_suite) in [
            ("unit.run(suite);", true),
            ("get('http://a'); /* b */ return unit.done();", true),
            ("require('jsunity').run(suite", true),
            ("unit\n  .run (suite); exports.x = 1;", true),
            ("const { run } =\n require('jsunity'); run(suite);", true),
            ("help = `\nunit.run(suite)`; /* formerly\n unit.run(suite) */", false),
            ("jsunity.run(suite);", true),
            ("function selfTest() { jsunity.run(suite); }", false),
            ("if (a) module.exports = suite; if (b) { unit.run(suite); }", true),
            ("const jsunity = require('./tasks'); jsunity.run();", false),
            ("task.run(); subunit.run();", false),
            ("repair(); // unit.run(suite);", false),
            ("/*\nunit.run(suite);\n*/", false),
            ("print('call unit.run(suite)');", false),
            ("exports.all = () => unit.run(suite);", false),
        ] {
            let source = format!("const unit = require(\"jsunity\");\n{code}");
            assert_eq!(kind("a.js", &source) == FileKind::Suite, is_suite, "{code}");
        }
    }

    #[test]
    fn a_spec_has_the_name_of_one_and_declares_a_test() {
        for text in [
            "describe('a', () => {});",
            "it.skip('a');",
            "xdescribe(title, body)",
            "describe.only(`a ${b}`, body)",
            "suite('a', body)",
            "describe('a', () => { list.forEach((it) => it()); });",
            "share(describe, [it]); it('a', body);",
            "const { describe } = require('mocha'); describe('a', body);",
            "let = ; describe('a', function () { it('b",
        ] {
            assert_eq!(kind("a-spec.js", text), FileKind::Spec, "{text}");
            assert_eq!(kind("a.test.js", text), FileKind::Spec, "{text}");
            assert_eq!(kind("a_spec.js", text), FileKind::Spec, "{text}");
            assert_eq!(
                kind("a-special.js", text),
                FileKind::Uncertain(Uncertainty::NoSpecName),
                "{text}"
            );
        }
    }

    #[test]
    fn a_file_with_exports_is_a_helper_only_if_loading_it_runs_no_tests() {
        for (code, expected) in [
            ("if (!only) { unit.run(suite); }", FileKind::Suite),
            (
                "for (const a of all) { try { unit.run(a); } catch (e) {} }",
                FileKind::Suite,
            ),
            ("all.forEach((a) => { unit.run(a); });", INDIRECT),
            ("all.forEach(a => unit.run(a));", INDIRECT),
            ("(function () { unit.run(suite); })();", INDIRECT),
            (
                "if (a) main(); function main() { go(); } const go = () => { unit.run(suite); };",
                INDIRECT,
            ),
            (
                "function go() { if (a) { unit.run(suite); } } exports.go = go;",
                FileKind::Module,
            ),
            (
                "Object.assign(exports, { go() { all.forEach(a => unit.run(a)); } });",
                FileKind::Module,
            ),
            ("exports.add = function () { describe('a', body); };", FileKind::Module),
            ("describe('a', body);", FileKind::Uncertain(Uncertainty::NoSpecName)),
            ("function go(a) { unit.run(a); } all.forEach(go);", INDIRECT),
            ("function go() { unit.run(suite); } go.call(this);", INDIRECT),
            ("exports.go = function () { unit.run(suite); }; exports.go();", INDIRECT),
            ("!function () { unit.run(suite); }();", INDIRECT),
        ] {
            let source = format!("const unit = require(\"jsunity\");\nexports.suite = suite;\n{code}");
            assert_eq!(kind("a.js", &source), expected, "{code}");
        }
    }

    #[test]
    fn a_file_that_leaves_the_call_of_jsunity_to_other_code_is_uncertain() {
        for text in [
            "const unit = require('jsunity'); [suite].forEach(unit.run);",
            "const unit = require('jsunity'); const go = unit.run; go(suite);",
            "const { run: go } = require('jsunity'); go(suite);",
            "const suite = () => ({ testIt() {} }); return require('./helper').runAll(suite);",
        ] {
            assert_eq!(kind("a.js", text), INDIRECT, "{text}");
        }
    }

    #[test]
    fn another_file_with_the_name_of_a_spec_is_uncertain_unless_it_is_a_module() {
        for text in [
            "",
            "require('./shared').add();",
            "const before = count(); before.x = 1; after(() => {});",
            "table.describe('a'); // it('b')\n print('describe(), exports');",
            "function describe(x) {} describe('a');",
            "describe('a'); const b = 1, describe = print;",
            "const { tools: [describe] } = require('./tools'); describe('a');",
            "steps.forEach(it => it('a')); steps.forEach(function (suite, n) { suite() });",
            "for (const [name, it] of steps) it('a');",
            "global.describe = print; describe('a'); this.#it('b');",
            "class Job { describe(what) {} }",
            "const exports = list(); exports.pop(); manifest.exports = { exports: 1 };",
        ] {
            let uncertain = FileKind::Uncertain(Uncertainty::NoDeclaration);
            assert_eq!(kind("update-specs.js", text), uncertain, "{text}");
        }
        for text in ["exports.a = 1;", "const a = 1; module.exports = { a };"] {
            assert_eq!(kind("data.spec.js", text), FileKind::Module, "{text}");
        }
    }
}
