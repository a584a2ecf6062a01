//! What the runner finds out about a test file before it starts any servers.
//!
//! The file is compiled in a host without an agency, and its top-level statements do not run. What they will do, such
//! as adding suites or asking for a phase, is therefore inferred from the calls that appear in its tokens.

use std::collections::HashMap;
use std::path::Path;

use agencysh_js::loader::frameworks;
use agencysh_natives::testing::test::{LoadPhase, TEST_HOOKS};
use agencysh_runtime::library::{self, Catalogue};
use agencysh_runtime::random::seed_generator;
use agencysh_runtime::script::interpreter::public_functions;
use agencysh_runtime::script::paths::is_javascript;
use agencysh_runtime::script::{Location, ScriptError};
use agencysh_runtime::source::Sources;
use agencysh_syntax::index::ScriptIndex;
use agencysh_syntax::test_file::CASES_FUNCTION;
use rhai::AST;

use crate::cases::{self, TestCase};
use crate::discovery::classify;
use crate::host::{HostFactory, HostResult, ScriptHost, TestCode};
use crate::kinds;
use crate::test_host::TestHost;
use crate::{ClusterRequirements, TEST_PREFIX, TestSettings, isolation, protocols};

/// Returns the options of the required cluster.
const CLUSTER_FUNCTION: &str = "cluster";

/// Returns the names of checks to skip.
const UNCHECKED_FUNCTION: &str = "unchecked";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TestFunction {
    pub(crate) name: String,
    pub(crate) parameters: usize,
    pub(crate) location: Location,
}

/// Returns the text of a file and its functions, which the host can call afterwards.
fn compile(host: &dyn ScriptHost, path: &Path) -> HostResult<(String, Vec<TestFunction>)> {
    let (text, ast) = host.compile(path)?;
    let sources = host.context().extension::<Sources>();
    let lines: Vec<&str> = text.lines().collect();
    let locate = |line: usize| {
        sources.original_location(Location {
            source: path.to_string_lossy().into_owned(),
            line,
            column: None,
            text: lines.get(line - 1).map(|&line| line.to_owned()),
        })
    };

    let functions = functions_of(&ast, locate);
    functions.iter().try_for_each(TestFunction::check)?;
    Ok((text, functions))
}

impl TestFunction {
    /// Fails if a hook has too many parameters.
    fn check(&self) -> HostResult<()> {
        let (max_parameters, expected) = match self.name.as_str() {
            "set_up" | "tear_down" => (1, "the name of the test, or nothing"),
            name if TEST_HOOKS.contains(&name) => (0, "no argument"),
            _ => return Ok(()),
        };
        if self.parameters > max_parameters {
            let message = format!("{} takes {expected}", self.name);
            return Err(error_at(self.location.clone(), &message));
        }
        Ok(())
    }
}

#[derive(Debug, Clone)]
pub(crate) struct TestScript {
    pub(crate) text: String,
    /// Names of its tests, in their order.
    pub(crate) tests: Vec<String>,
    pub(crate) requirements: ClusterRequirements,
    /// Names of skipped checks.
    pub(crate) skipped_checks: Vec<String>,
    /// True if its statements may add suites, or it has no tests otherwise.
    pub(crate) adds_suites: bool,
    /// True for a suite of jsunity or mocha, or its translation.
    pub(crate) is_ported: bool,
    /// True if the test functions run when the file calls `jsunity::run_tests`, rather than after its last statement.
    pub(crate) runs_own_tests: bool,
    /// The phases that it asks for with `test::in_phase`.
    pub(crate) phases: Vec<LoadPhase>,
    /// Warnings about the code, which fail the file after its tests have run.
    pub(crate) warnings: Vec<ScriptError>,
    functions: Vec<TestFunction>,
    /// The tests that have arguments, by name.
    cases: HashMap<String, TestCase>,
}

impl TestScript {
    /// Reads and compiles a file, and calls its functions `cluster`, `unchecked` and `cases`. No other code in it runs.
    /// `seed` seeds their random numbers.
    ///
    /// # Errors
    /// The file cannot be read or compiled, a test lacks its cases, or these functions fail.
    pub(crate) fn read(path: &Path, hosts: &dyn HostFactory, settings: &TestSettings, seed: u64) -> HostResult<Self> {
        let classification = classify(path).map_err(ScriptError::from)?;
        let is_ported = is_javascript(path) || classification.uses_framework;
        if is_ported {
            protocols::check_path(path)?;
        }

        let host = TestHost(hosts.create(path, None)?.into());
        seed_generator(host.context(), seed);
        let (text, functions) = compile(&*host, path)?;
        let call = |name: &str| host.call(name, TestCode::Function(name, Vec::new()), settings);

        // The user chose running servers for this run, so a default requirement is no reason to skip the file.
        let mut requirements = if hosts.shares_servers() {
            ClusterRequirements::default()
        } else {
            ClusterRequirements::by_default(hosts.default_cluster(path), is_ported)
        };

        let test_functions = || {
            functions
                .iter()
                .filter(|function| function.name.starts_with(TEST_PREFIX))
        };
        let with_parameters: Vec<_> = test_functions().filter(|function| function.parameters > 0).collect();
        let mut cases = Vec::new();
        let mut skipped_checks = Vec::new();
        for function in &functions {
            match (function.name.as_str(), function.parameters) {
                // jsunity calls the tests of its file by itself.
                (CASES_FUNCTION, 0) if !with_parameters.is_empty() && !is_ported => {
                    cases = cases::read(call(CASES_FUNCTION)?, &with_parameters)
                        .map_err(|problem| error_at(function.location.clone(), &problem))?;
                }
                (CLUSTER_FUNCTION, 0) => {
                    let value = call(CLUSTER_FUNCTION)?;
                    requirements = ClusterRequirements::read(&value)
                        .map_err(|error| error_at(function.location.clone(), error.message()))?;
                }
                (UNCHECKED_FUNCTION, 0) => {
                    let value = call(UNCHECKED_FUNCTION)?;
                    skipped_checks = isolation::parse_skipped_checks(&value)
                        .map_err(|error| error_at(function.location.clone(), &error.to_string()))?;
                }
                _ => {}
            }
        }

        if let Some(test) = with_parameters.first()
            && cases.is_empty()
        {
            return Err(missing_cases(test, is_ported));
        }
        let mut tests = Vec::new();
        for function in test_functions() {
            if function.parameters == 0 {
                tests.push(function.name.clone());
            }
            let of_function = cases.iter().filter(|case| case.function == *function);
            tests.extend(of_function.map(|case| case.name.clone()));
        }

        let index = ScriptIndex::new(text.clone());
        let adds_suites = tests.is_empty()
            || index.mentions_adding_suites()
            || frameworks::runs_suites(&index)
            || imports_own_module(hosts.catalogue(), &index);
        let runs_own_tests = is_ported && frameworks::runs_own_tests(&index);
        let phases = requested_phases(&index);

        Ok(Self {
            warnings: host.warnings(path, &text)?,
            text,
            tests,
            requirements,
            skipped_checks,
            adds_suites,
            is_ported,
            runs_own_tests,
            phases,
            functions,
            cases: cases.into_iter().map(|case| (case.name.clone(), case)).collect(),
        })
    }

    /// Returns whether [`Self::read`] may have another result with another seed.
    pub(crate) fn depends_on_seed(&self) -> bool {
        self.function(CLUSTER_FUNCTION).is_some() || self.function(UNCHECKED_FUNCTION).is_some() || self.has_cases()
    }

    pub(crate) fn has_cases(&self) -> bool {
        !self.cases.is_empty()
    }

    /// Returns the function with this name, or that of the case with this name.
    pub(crate) fn function(&self, name: &str) -> Option<&TestFunction> {
        let of_case = self.case(name).map(|case| &case.function);
        of_case.or_else(|| self.functions.iter().find(|function| function.name == name))
    }

    pub(crate) fn case(&self, name: &str) -> Option<&TestCase> {
        self.cases.get(name)
    }

    /// Returns whether a test is one of [`Self::tests`].
    pub(crate) fn has_test(&self, name: &str) -> bool {
        self.cases.contains_key(name) || self.tests.iter().any(|test| test == name)
    }
}

/// The error for a test with parameters in a file that has no values for them.
fn missing_cases(test: &TestFunction, is_ported: bool) -> Box<ScriptError> {
    let name = &test.name;
    if is_ported {
        return error_at(test.location.clone(), &format!("{name} takes no argument"));
    }
    let mut error = error_at(
        test.location.clone(),
        &format!("{name} has parameters, but no values for them"),
    );
    error.hint = Some(format!(
        "add fn cases() {{ #{{ {name}: [VALUE, …] }} }}, or make a helper private"
    ));
    error
}

/// The phases that a script names in calls such as `test::in_phase("getOptions")`.
fn requested_phases(index: &ScriptIndex) -> Vec<LoadPhase> {
    let mut phases = LoadPhase::ALL.to_vec();
    phases.retain(|phase| {
        let literal = format!("\"{}\"", phase.name());
        index.has_tokens(&["test", "::", "in_phase", "(", &literal])
    });
    phases
}

/// Returns whether a script loads a module from outside the standard library. Such a module may add suites, too.
fn imports_own_module(catalogue: &Catalogue, index: &ScriptIndex) -> bool {
    let mut paths = index.imports().chain(index.requires()).map(|(path, _)| path);
    paths.any(|path| {
        let name = library::module_name(path);
        catalogue.module_source(name).is_none() || catalogue.is_internal(name)
    })
}

/// Public functions in their order, without closures.
fn functions_of(ast: &AST, locate: impl Fn(usize) -> Location) -> Vec<TestFunction> {
    let functions = public_functions(ast)
        .into_iter()
        .map(|(start, name, parameters)| TestFunction {
            name,
            parameters,
            location: locate(start.line().unwrap_or(1)),
        });
    functions.collect()
}

fn error_at(location: Location, message: &str) -> Box<ScriptError> {
    let mut error = ScriptError::new(kinds::TEST_BAD_FUNCTION, message);
    error.location = Some(location);
    Box::new(error)
}
