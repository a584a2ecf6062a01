//! `fn testLeader()` or `fn setUp()` in a test file: the test runner does not call them.

use std::path::Path;

use agencysh_runtime::library::Catalogue;
use agencysh_runtime::script::file_kind::{FileKind, Uncertainty, classify};
use agencysh_syntax::index::NameTarget;

use crate::diagnostic::{Diagnostic, Fix, Hint, IndexedSource};
use crate::hints::javascript::snake_case;

/// The hook names of other test frameworks, in snake case, each with our equivalent.
const HOOKS: &[(&[&str], &str)] = &[
    (&["after", "after_all", "tear_down_all"], "tear_down_all"),
    (&["after_each", "tear_down", "teardown"], "tear_down"),
    (&["before", "before_all", "set_up_all"], "set_up_all"),
    (&["before_each", "set_up", "setup"], "set_up"),
];

pub(super) fn check(catalogue: &Catalogue, source: &IndexedSource) -> Vec<Diagnostic> {
    let kind = classify(catalogue.language(), Path::new(&source.name), &source.index.text).map(|file| file.kind);
    if !matches!(
        kind,
        Ok(FileKind::Test | FileKind::Suite | FileKind::Uncertain(Uncertainty::NoTestName))
    ) {
        return Vec::new();
    }

    let mut diagnostics = Vec::new();
    for function in source.index.functions() {
        let name = &function.name;
        let snake = snake_case(name);
        let expected = match HOOKS.iter().find(|(others, _)| others.contains(&snake.as_str())) {
            Some((_, hook)) if hook != name => hook,
            None if snake.starts_with("test_") && !name.starts_with("test_") => snake.as_str(),
            _ => continue,
        };

        // The definition is one of the references.
        let is_called = source.index.references(&NameTarget::Function(name.clone())).count() > 1;
        if !is_called {
            let message = format!("'{name}' is not called by the test runner");
            let diagnostic = source.diagnostic("warning.test_function", function.range.start, message);
            let fix = Fix::replace(function.range.clone(), expected);
            diagnostics.push(diagnostic.with_hint(Hint::new(format!("write fn {expected}")).with_fix(fix)));
        }
    }

    diagnostics
}

#[cfg(test)]
mod tests {
    use agencysh_test_support::engine::CATALOGUE;

    use super::*;

    fn hints(file: &str, text: &str) -> Vec<String> {
        check(&CATALOGUE, &IndexedSource::new(file, text))
            .into_iter()
            .filter_map(|diagnostic| diagnostic.error.hint)
            .collect()
    }

    #[test]
    fn names_of_other_frameworks_are_reported() {
        let found = hints("a_test.rhai", "fn testLeader() {} fn setUp() {} fn afterEach() {}");
        assert_eq!(found, ["write fn test_leader", "write fn set_up", "write fn tear_down"]);
    }

    #[test]
    fn a_file_with_tests_is_checked_whatever_its_name() {
        assert_eq!(hints("a.rhai", "fn test_a() {} fn testB() {}"), ["write fn test_b"]);
        assert_eq!(hints("test_a.rhai", "fn testB() {}"), ["write fn test_b"]);
    }

    #[test]
    fn helpers_and_other_files_are_not_reported() {
        let text = "fn setup() {} fn test_isGood() { setup() } fn set_up() {} fn tested() {}";
        assert!(hints("a_test.rhai", text).is_empty());
        assert!(hints("a.rhai", "fn testLeader() {}").is_empty());
    }
}
