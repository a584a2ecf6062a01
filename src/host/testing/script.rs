//! Test files and their functions.

use std::path::Path;

use agencysh_syntax::index::ScriptIndex;
use rhai::{AST, FnAccess};

use super::cancel::TestRunCancelHandle;
use super::isolation;
use super::requirements::ClusterRequirements;
use super::settings::TestSettings;
use super::test_host::{test_error, to_script_error};
use crate::host::{Host, HostBuilder, Location, ScriptError, Target, stdlib};
use crate::natives::test::TEST_HOOKS;

pub(super) const TEST_PREFIX: &str = "test_";

/// Returns the options of the required cluster.
const CLUSTER_FUNCTION: &str = "cluster";

/// Returns the names of checks to skip.
const UNCHECKED_FUNCTION: &str = "unchecked";

/// Calls that add suites while a file is loaded.
const ADDING_CALLS: [[&str; 3]; 2] = [["test", "::", "add_suite"], ["jsunity", "::", "run"]];

/// A function of a test file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct TestFunction {
    pub(super) name: String,
    pub(super) parameters: usize,
    line: usize,
}

/// The tests of a file in their order, each with its first line, counted from 1. Nothing of the file runs.
///
/// # Errors
/// The file cannot be read or compiled, or a test has parameters.
pub fn list_tests(path: &Path) -> Result<Vec<(String, usize)>, Box<ScriptError>> {
    let (text, host, functions) = compile(path, Host::builder())?;
    let tests = functions.into_iter().filter(|function| function.name.starts_with(TEST_PREFIX));
    Ok(tests.map(|test| (test.name.clone(), test.location(&host, path, &text).line)).collect())
}

/// Returns the text of a file, a host that can call its functions, and these functions.
fn compile(
    path: &Path,
    builder: HostBuilder,
) -> Result<(String, Host, Vec<TestFunction>), Box<ScriptError>> {
    let host = builder.build().map_err(to_script_error)?;
    let text = host.script_text(path).map_err(to_script_error)?;
    let functions = functions_of(&host.load(path, &text).map_err(to_script_error)?);
    functions.iter().try_for_each(|function| function.check(&host, path, &text))?;
    Ok((text, host, functions))
}

impl TestFunction {
    /// Fails if a test or hook has too many parameters.
    fn check(&self, host: &Host, path: &Path, text: &str) -> Result<(), Box<ScriptError>> {
        let (max_parameters, expected) = match self.name.as_str() {
            "set_up" | "tear_down" => (1, "the name of the test, or nothing"),
            name if name.starts_with(TEST_PREFIX) || TEST_HOOKS.contains(&name) => {
                (0, "no argument")
            }
            _ => return Ok(()),
        };
        if self.parameters > max_parameters {
            let message = format!("{} takes {expected}", self.name);
            return Err(error_at(self.location(host, path, text), &message));
        }
        Ok(())
    }

    fn location(&self, host: &Host, path: &Path, text: &str) -> Location {
        let line = self.line.max(1);
        host.interpreter.sources.original_location(Location {
            source: path.to_string_lossy().into_owned(),
            line,
            column: None,
            text: text.lines().nth(line - 1).map(str::to_owned),
        })
    }
}

/// A compiled test file.
#[derive(Debug, Clone)]
pub(super) struct TestScript {
    pub(super) text: String,
    /// Names of its tests, in their order.
    pub(super) tests: Vec<String>,
    pub(super) requirements: ClusterRequirements,
    /// Names of skipped checks.
    pub(super) skipped_checks: Vec<String>,
    /// True if its statements may add suites, or it has no tests otherwise.
    pub(super) adds_suites: bool,
    hooks: Vec<TestFunction>,
}

impl TestScript {
    /// Reads and compiles a file, and calls its functions `cluster` and `unchecked`. Nothing else of it runs.
    /// `requirements` apply if it has no function `cluster`.
    ///
    /// # Errors
    /// The file cannot be read or compiled, a test has parameters, or these functions fail.
    pub(super) fn read(
        path: &Path,
        builder: &HostBuilder,
        mut requirements: ClusterRequirements,
        settings: &TestSettings,
        cancel: &TestRunCancelHandle,
    ) -> Result<Self, Box<ScriptError>> {
        let builder = builder.clone().target(Target::None).cancel(cancel);
        let (text, host, functions) = compile(path, builder)?;
        let call = |function: &str| {
            let limit = settings.time_limit_from_now();
            host.call_with_timeout(function, Vec::new(), Some(limit.duration))
                .map(|outcome| outcome.value)
                .map_err(|error| test_error(&host, error, function, limit))
        };
        let mut skipped_checks = Vec::new();
        let (mut tests, mut hooks) = (Vec::new(), Vec::new());
        for function in functions {
            match (function.name.as_str(), function.parameters) {
                (name, _) if name.starts_with(TEST_PREFIX) => tests.push(function.name),
                (name, _) if TEST_HOOKS.contains(&name) => hooks.push(function),
                (CLUSTER_FUNCTION, 0) => {
                    let value = call(CLUSTER_FUNCTION)?;
                    requirements = ClusterRequirements::read(&value).map_err(|error| {
                        error_at(function.location(&host, path, &text), error.message())
                    })?;
                }
                (UNCHECKED_FUNCTION, 0) => {
                    let value = call(UNCHECKED_FUNCTION)?;
                    skipped_checks =
                        isolation::parse_skipped_checks(&value).map_err(|problem| {
                            error_at(function.location(&host, path, &text), &problem)
                        })?;
                }
                _ => {}
            }
        }
        let index = ScriptIndex::new(text.clone());
        let adds_suites = tests.is_empty()
            || ADDING_CALLS.iter().any(|call| index.has_tokens(call))
            || imports_own_module(&index);
        Ok(Self { text, tests, requirements, skipped_checks, adds_suites, hooks })
    }

    pub(super) fn hook(&self, name: &str) -> Option<&TestFunction> {
        self.hooks.iter().find(|hook| hook.name == name)
    }
}

/// Returns whether a script loads a module that is not in the standard library: that may add suites, too.
fn imports_own_module(index: &ScriptIndex) -> bool {
    let mut paths = index.imports().chain(index.requires()).map(|(path, _)| path);
    paths.any(|path| stdlib::module_source(path.strip_prefix("stdlib/").unwrap_or(path)).is_none())
}

/// Public functions in their order, without closures.
fn functions_of(ast: &AST) -> Vec<TestFunction> {
    let all = ast.shared_lib().iter_script_fn_info();
    let public =
        all.filter(|(_, access, name, ..)| *access == FnAccess::Public && !name.contains('$'));
    let mut functions: Vec<TestFunction> = public
        .map(|(_, _, name, parameters, definition)| TestFunction {
            name: name.to_owned(),
            parameters,
            line: definition.body.start_position().line().unwrap_or_default(),
        })
        .collect();
    functions.sort_by_key(|function| function.line);
    functions
}

/// Error of an invalid function.
fn error_at(location: Location, message: &str) -> Box<ScriptError> {
    let mut error = ScriptError::new("test.bad_function", message);
    error.location = Some(location);
    Box::new(error)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listed(text: &str) -> Result<Vec<(String, usize)>, Box<ScriptError>> {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a_test.rhai");
        std::fs::write(&file, text).unwrap();
        list_tests(&file)
    }

    #[test]
    fn tests_are_listed_with_their_lines_and_nothing_runs() {
        let text = "throw 1;\n// fn test_x() {}\nfn test_b() { throw 2; }\n\nprivate fn test_c() {}\n\
                    fn cluster() { throw 3; }\nfn set_up(name) {}\nfn test_a() {}\n";
        assert_eq!(listed(text).unwrap(), [("test_b".to_owned(), 3), ("test_a".to_owned(), 8)]);
        assert_eq!(listed("fn other() {}").unwrap(), []);
    }

    #[test]
    fn an_invalid_list_of_tests_is_rejected_with_its_location() {
        for (text, kind, line) in [
            ("fn test_a() {}\nfn test_b(x) {}", "test.bad_function", 2),
            ("\nfn tear_down_all(x) {}", "test.bad_function", 2),
            ("\n\nfn test_a() { let }", "script.syntax", 3),
        ] {
            let error = listed(text).unwrap_err();
            assert_eq!((error.kind.as_str(), error.location.unwrap().line), (kind, line), "{text}");
        }
    }
}
