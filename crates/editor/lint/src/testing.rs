//! Support for the tests of rules and hints.

use std::sync::Arc;

use agencysh_natives::errors::explain::{Explainer, InstalledAdviser};
use agencysh_runtime::NativeContext;
use agencysh_runtime::script::ScriptError;
use agencysh_runtime::script::interpreter::Interpreter;
use agencysh_runtime::script::resolver::ModuleSearch;
use agencysh_test_support::engine::CATALOGUE;
use rhai::Scope;

use crate::{Diagnostic, Linter};

pub(crate) fn interpreter() -> Interpreter {
    let adviser = Arc::new(InstalledAdviser(Some(crate::advise)));
    let context = NativeContext::builder()
        .catalogue(&CATALOGUE)
        .extension(adviser)
        .build();
    Interpreter::new(context, ModuleSearch::default())
}

pub(crate) fn check(text: &str) -> Vec<Diagnostic> {
    thread_local!(static INTERPRETER: Interpreter = interpreter());
    INTERPRETER.with(|interpreter| Linter::new(interpreter).check("a.rhai", text))
}

/// Runs a script and returns its error.
pub(crate) fn error_of(text: &str) -> ScriptError {
    let interpreter = interpreter();
    let compiled = interpreter.compile(&Scope::new(), "a.rhai", text);
    let error = compiled
        .and_then(|ast| interpreter.engine.run_ast(&ast))
        .expect_err(text);
    Explainer::new(&interpreter).explain(&error, "a.rhai")
}

fn kinds(text: &str) -> Vec<String> {
    check(text)
        .into_iter()
        .map(|diagnostic| diagnostic.error.kind)
        .collect()
}

#[track_caller]
pub(crate) fn assert_silent(scripts: &[&str]) {
    let results = scripts.iter().map(|text| (text, kinds(text)));
    let wrong: Vec<_> = results.filter(|(_, kinds)| !kinds.is_empty()).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// Asserts that each script has one finding, of this kind.
#[track_caller]
pub(crate) fn assert_reported(kind: &str, scripts: &[&str]) {
    let results = scripts.iter().map(|text| (text, kinds(text)));
    let wrong: Vec<_> = results.filter(|(_, kinds)| kinds != &[kind]).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// Asserts that the fix of a script's only finding leads to a text without findings.
#[track_caller]
pub(crate) fn assert_fixed(kind: &str, text: &str, expected: &str) {
    assert_reported(kind, &[text]);

    let mut fixed = text.to_owned();
    for edit in check(text).remove(0).fix.expect(text).edits.into_iter().rev() {
        fixed.replace_range(edit.range, &edit.text);
    }
    assert_eq!(fixed, expected);
    assert_silent(&[expected]);
}

/// Asserts that each script fails with a hint that contains a text.
#[track_caller]
pub(crate) fn assert_hints(cases: &[(&str, &str)]) {
    let results = cases
        .iter()
        .map(|(text, part)| (text, part, error_of(text).hint.unwrap_or_default()));
    let wrong: Vec<_> = results.filter(|(_, part, hint)| !hint.contains(**part)).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}
