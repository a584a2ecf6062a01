//! The signs that a Rhai script has tests. What they mean for its kind is decided in [`crate::file_kind`].

use std::path::Path;

use crate::index::{Declaration, DeclarationKind, NameTarget, ScriptIndex};

/// Prefix of the names of test functions.
pub const TEST_PREFIX: &str = "test_";

/// The function that returns the values for the parameters of tests.
pub const CASES_FUNCTION: &str = "cases";

/// The functions of the namespace `test` that create tests.
const ADDING_FUNCTIONS: [&str; 2] = ["add_suite", "await_suite"];

/// Returns whether a file is called `test_*.rhai` or `*_test.rhai`, and therefore has to have tests.
pub fn has_test_name(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.ends_with("_test.rhai") || (name.starts_with(TEST_PREFIX) && name.ends_with(".rhai"))
}

/// Returns false if a text certainly has no tests. This is much faster than indexing it.
pub(crate) fn may_have_tests(text: &str) -> bool {
    let mut words = [TEST_PREFIX].into_iter().chain(ADDING_FUNCTIONS);
    words.any(|word| text.contains(word))
}

impl ScriptIndex {
    /// Returns whether code is outside of all functions, or in one that such code calls, as with `main();`. A function
    /// of a helper module may run suites too, but only for others.
    pub fn runs_at_load(&self, offset: usize) -> bool {
        let function_at = |offset| self.functions().find(|function| function.full_range.contains(&offset));
        let Some(function) = function_at(offset) else {
            return true;
        };
        (0..self.code.len()).any(|at| {
            self.token(at) == function.name
                && self.token(at + 1) == "("
                && function_at(self.token_range(at).start).is_none()
        })
    }

    /// Returns whether the script has a test function, or may add a suite when it is loaded.
    pub(crate) fn defines_tests(&self) -> bool {
        self.has_test_functions() || (self.mentions_adding_suites() && self.has_top_level_call())
    }

    /// Returns whether the script has a function `test_…()` that only a test runner would call.
    pub(crate) fn has_test_functions(&self) -> bool {
        self.functions().any(|function| self.is_test_function(function))
    }

    /// Returns whether the script calls `test::add_suite` or `test::await_suite` anywhere.
    pub fn mentions_adding_suites(&self) -> bool {
        ADDING_FUNCTIONS
            .iter()
            .any(|function| self.has_tokens(&["test", "::", function]))
    }

    /// Returns whether the script seems to call something when it runs. Any `(` outside of functions counts as a call.
    pub(crate) fn has_top_level_call(&self) -> bool {
        (0..self.code.len()).any(|at| {
            let offset = self.token_range(at).start;
            self.token(at) == "(" && !self.functions().any(|function| function.full_range.contains(&offset))
        })
    }

    /// A function that the script uses itself, such as `test_connection` in a maintenance task, is no sign of tests.
    fn is_test_function(&self, function: &Declaration) -> bool {
        let DeclarationKind::Function { parameters, is_private } = &function.kind else {
            return false;
        };
        let can_be_called = || parameters.is_empty() || self.functions().any(|other| other.name == CASES_FUNCTION);
        if *is_private || !function.name.starts_with(TEST_PREFIX) || !can_be_called() {
            return false;
        }
        // The definition is one of the references.
        self.references(&NameTarget::Function(function.name.clone())).count() <= 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tests_are_told_from_helpers() {
        for (text, expected) in [
            ("fn test_a() {}", true),
            ("fn test_a() { let", true),
            ("fn cases() { #{ test_a: [1] } } fn test_a(n) {}", true),
            ("fn test_mode() { #{ test_mode: 1 }.test_mode }", true),
            ("fn test_a() { test_b() } fn test_b() {}", true),
            ("test::add_suite(``, [], #{});", true),
            ("fn add() { test::await_suite(``, [], #{}) } add();", true),
            ("fn add() { test::add_suite(``, [], #{}) }", false),
            ("fn test_connection() {} test_connection();", false),
            (
                "fn test_server(server) {} private fn test_a() {} // fn test_b() {}",
                false,
            ),
        ] {
            assert_eq!(ScriptIndex::new(text.to_owned()).defines_tests(), expected, "{text}");
        }
    }
}
