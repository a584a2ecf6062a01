//! Recognizes the use of jsunity and mocha in a Rhai file. [`kind`](super::kind) does so for JavaScript.

use agencysh_syntax::file_kind::{FileKind, FrameworkUse, Uncertainty};
use agencysh_syntax::index::ScriptIndex;
use agencysh_syntax::test_file::TEST_PREFIX;

use super::kind::Origin;

const JSUNITY: &str = "arangosh/jsunity";
const MOCHA: &str = "arangosh/mocha";

/// The modules for ported suites and specs.
const FRAMEWORK_MODULES: [&str; 2] = [JSUNITY, MOCHA];

/// The modules that call tests for a harness.
pub(crate) const RUNNER_SOURCES: [&str; 3] = [
    "<stdlib>/arangosh/jsunity.rhai",
    "<stdlib>/arangosh/mocha_runner.rhai",
    "<stdlib>/arangosh/support/results.rhai",
];

/// The function of jsunity that runs the test functions of a Rhai file.
const RUN_TESTS: &str = "run_tests";

/// The functions of `arangosh/mocha` that declare tests.
const DECLARING_FUNCTIONS: [&str; 4] = ["describe", "it", "xdescribe", "xit"];

/// The functions of jsunity and mocha that run tests or report them.
const RUNNING_FUNCTIONS: [&str; 3] = ["done", "run", RUN_TESTS];

/// Returns what a Rhai file with this text has to do with jsunity and mocha.
pub(crate) fn use_in(text: &str, origin: Origin) -> FrameworkUse {
    // Most files need not be indexed, which takes long for a large one.
    let is_mentioned = FRAMEWORK_MODULES
        .iter()
        .chain([&RUN_TESTS])
        .any(|word| text.contains(word));
    let index = ScriptIndex::new(if is_mentioned { text } else { "" }.to_owned());
    FrameworkUse {
        has_tests: has_tests_for_framework(&index),
        runs_test_functions: runs_own_tests(&index),
        is_translation: matches!(origin, Origin::Translation { .. }),
        is_beside_suite: origin == Origin::BesideSuite,
        kind: framework_kind(&index, origin),
    }
}

/// Returns whether a script calls jsunity's `run_tests`, as a function of a module or as a method.
pub fn runs_own_tests(index: &ScriptIndex) -> bool {
    index.has_tokens(&["::", RUN_TESTS, "("]) || index.has_tokens(&[".", RUN_TESTS, "("])
}

/// Returns whether a script calls `run` of jsunity or mocha anywhere.
pub fn runs_suites(index: &ScriptIndex) -> bool {
    framework_calls(index, &FRAMEWORK_MODULES, &["run"]).next().is_some()
}

/// The kind of a script that makes jsunity or mocha run tests while it is loaded.
fn framework_kind(index: &ScriptIndex, origin: Origin) -> Option<FileKind> {
    // A translation has the kind of its source. After an edit, it stays a suite or a spec while it names the framework.
    if let Origin::Translation { source_kind, is_edited } = origin {
        let names_framework = FRAMEWORK_MODULES.iter().any(|module| index.text.contains(module));
        if !is_edited && !source_kind.uses_framework() {
            return None;
        }
        if !is_edited || (names_framework && source_kind.is_suite_or_spec()) {
            return Some(source_kind);
        }
    }

    let runs = |module| framework_calls(index, &[module], &RUNNING_FUNCTIONS).any(|call| index.runs_at_load(call));
    let declares_test = || framework_calls(index, &[MOCHA], &DECLARING_FUNCTIONS).next().is_some();
    if runs(MOCHA) && declares_test() {
        Some(FileKind::Spec)
    } else if runs(JSUNITY) {
        Some(FileKind::Suite)
    } else if runs(MOCHA) {
        Some(FileKind::Uncertain(Uncertainty::NoDeclaration))
    } else {
        None
    }
}

/// Returns whether a script imports jsunity or mocha, and has a function with the name of a test.
fn has_tests_for_framework(index: &ScriptIndex) -> bool {
    index.imports().any(|(path, _)| FRAMEWORK_MODULES.contains(&path))
        && index.functions().any(|function| function.name.starts_with(TEST_PREFIX))
}

/// The offsets of the calls of these functions of one of the `modules`.
fn framework_calls(index: &ScriptIndex, modules: &[&str], functions: &[&str]) -> impl Iterator<Item = usize> {
    let is_module = |path: &str| modules.contains(&path);
    let is_required_as = move |variable: &str| {
        let mut requires = index.requires().filter(|(path, _)| is_module(path));
        requires.any(|(path, _)| index.has_tokens(&[variable, "=", "js", "::", "require", "(", &format!("{path:?}")]))
    };
    let is_framework = move |at: usize| match (index.token(at), index.token(at + 1)) {
        (alias, "::") => index.import_path(alias).is_some_and(is_module),
        // The end of `js::require("arangosh/jsunity")`.
        (")", ".") => is_module(index.token(at.saturating_sub(1)).trim_matches('"')),
        (variable, ".") => is_required_as(variable),
        _ => false,
    };
    (0..index.code.len())
        .filter(move |at| functions.contains(&index.token(at + 2)) && is_framework(*at))
        .map(|at| index.token_range(at).start)
}
