//! `test`: functions for running tests. The test runner learns what they record through the [`TestRegistry`].
//!
//! `sequence` has the order of hooks and tests; `script_suite` runs a suite without the test runner.
//! `failure_order` determines whether a failure came before an unsupported feature. `requests` has what a test asks of
//! the runner for its end.

pub mod failure_order;
pub mod requests;
mod script_suite;
pub mod sequence;

use std::path::PathBuf;

use agencysh_cluster::Cluster;
use agencysh_runtime::failures::{ErrorId, Failures, RecordedFailure};
use agencysh_runtime::link::{loading_functions, pointer_to, script_functions};
use agencysh_runtime::log::{LogLevel, log};
use agencysh_runtime::prelude::*;
use agencysh_runtime::script::{CallState, abort};
use rhai::{EvalAltResult, FnAccess};
use script_suite::ScriptSuite;
use serde_json::Value;

use crate::NativeContext;
use crate::cluster::ServerHandle;
use crate::cluster_error;
use crate::errors::natives::normalize;
use crate::system::http::DEFAULT_TIMEOUT;
use agencysh_runtime::script::file_kind::{FileKind, follow_forwarder};

use crate::kinds;

pub use crate::test_registry::{InterruptedWait, LoadPhase, SuiteCounts, TestRegistry, TestServices, TestSuite};

/// Records an error as a failure of the running test; outside tests it is raised.
pub(super) fn record_failure(ctx: &Call, error: Dynamic) -> EngineResult<()> {
    let position = ctx.call_position();
    let run = NativeContext::of(ctx).map_err(|error| error.into_engine_error(position))?;
    if run.extension::<TestRegistry>().name().is_none() {
        return Err(Box::new(EvalAltResult::ErrorRuntime(error, position)));
    }

    let failures = run.extension::<Failures>();
    let id = ErrorId::of(&error).unwrap_or_else(|| failures.new_id(&run));
    failures.record(RecordedFailure {
        error: ErrorId::attach(Some(id), error),
        source: ctx.call_source().unwrap_or_default().to_owned(),
        position,
        is_suite: false,
    });
    Ok(())
}

/// Functions that run before or after tests.
pub const TEST_HOOKS: [&str; 4] = ["set_up_all", "set_up", "tear_down", "tear_down_all"];

fn is_test_function(name: &str) -> bool {
    name.starts_with("test_") || TEST_HOOKS.contains(&name)
}

fn invalid_suite(message: &str) -> NativeError {
    NativeError::without_number(kinds::ARGUMENT_INVALID, ErrorName::TypeError, message)
}

/// Parses `[name, function]`.
fn to_test(test: Dynamic) -> Option<(String, FnPtr)> {
    let [name, function]: [Dynamic; 2] = test.try_cast::<Array>()?.try_into().ok()?;
    let name = name.into_immutable_string().ok()?;
    if !name.starts_with("test") {
        return None;
    }
    Some((name.to_string(), function.try_cast::<FnPtr>()?))
}

/// Checks the arguments of `test::add_suite`.
fn to_suite(name: &str, tests: Array, hooks: Map) -> Result<TestSuite, NativeError> {
    let tests: Option<Vec<(String, FnPtr)>> = tests.into_iter().map(to_test).collect();
    let tests =
        tests.ok_or_else(|| invalid_suite("a test is an array of a name, which begins with 'test', and a function"))?;

    if let Some(name) = hooks.keys().find(|name| !TEST_HOOKS.contains(&name.as_str())) {
        let names = TEST_HOOKS.join(", ");
        let message = format!("unknown hook '{name}', expected one of {names}");
        return Err(invalid_suite(&message));
    }
    if hooks.values().any(|hook| !hook.is_fnptr()) {
        return Err(invalid_suite("hooks are functions"));
    }

    Ok(TestSuite {
        name: name.to_owned(),
        tests,
        hooks,
        caller: None,
    })
}

/// The first line of a doc comment, if that is a name in backquotes.
fn title_of(comment: &str) -> Option<String> {
    let line = comment.lines().next()?.trim_start_matches('/').trim();
    line.strip_prefix('`')?.strip_suffix('`').map(str::to_owned)
}

/// Sends a GET request to the agency's leader. A body that is not JSON becomes `null`.
fn get_from_leader(cluster: &Cluster, path: &str) -> Result<Value> {
    let leader = cluster.agency().map_err(cluster_error)?.leader()?;
    let server = ServerHandle::find(cluster, &leader.id).or_else(|_| ServerHandle::find(cluster, &leader.endpoint))?;
    let response = cluster
        .request(server.name(), "GET", path, None, DEFAULT_TIMEOUT)
        .map_err(cluster_error)?;
    Ok(serde_json::from_slice(&response.body).unwrap_or_default())
}

/// Returns why a cluster lacks a feature, or `None` if it has it.
fn missing_feature(cluster: &Cluster, feature: &str) -> Result<Option<&'static str>> {
    let (is_available, reason) = match feature {
        "faults" => (
            cluster.backend().capabilities().faults,
            "faults of the network need simulated or embedded servers",
        ),
        "partitions" => (
            cluster.backend().capabilities().partitions,
            "partitions need simulated or embedded servers, or a harness that provides them",
        ),
        "failure_points" => (
            get_from_leader(cluster, "/_admin/debug/failat")? == true,
            "this arangod is built without failure points",
        ),
        "replication2" => (
            get_from_leader(cluster, "/_api/version?details=true")?["details"]["replication2-enabled"] == "true",
            "this arangod is built without replication version 2",
        ),
        _ => bail!("unknown feature '{feature}', expected faults, partitions, failure_points or replication2"),
    };
    if is_available { Ok(None) } else { Ok(Some(reason)) }
}

#[natives("test")]
pub(crate) mod natives {
    /// Returns the name of the running test.
    ///
    /// `test::name() -> string | ()`
    ///
    /// `()` outside of tests, which includes `set_up_all` and `tear_down_all`.
    /// arangosh equivalent: the argument of `setUp(testName)` and `tearDown(testName)`.
    ///
    /// ```rhai
    /// fn set_up() {
    ///     log::info(`starting ${test::name()}`);
    /// }
    /// // outside of a test
    /// assert::equal(test::name(), ());
    /// ```
    fn name(run: &Run) -> Result<Dynamic> {
        let name = run.extension::<TestRegistry>().name();
        Ok(name.map_or(Dynamic::UNIT, Dynamic::from))
    }

    /// Skips the running test: it counts neither as passed nor as failed.
    ///
    /// `test::skip(reason: string) -> never`
    ///
    /// In `set_up` it skips the test, in `set_up_all` all tests of the file.
    /// Errors: `test.skipped`, always: it ends the test.
    ///
    /// ```rhai
    /// if !cluster::capabilities().control {
    ///     test::skip("these servers cannot be stopped");
    /// }
    /// ```
    fn skip(reason: &str) -> Result<()> {
        Err(NativeError::plain(kinds::TEST_SKIPPED, reason))
    }

    /// Skips the running test unless the cluster of the run has a feature; outside of functions, it skips the file.
    ///
    /// `test::skip_without(feature: string) -> ()`
    ///
    /// The features are "faults" (network faults, which only servers inside this process have), "partitions" (which a
    /// harness may provide too), "failure_points" and "replication2" (which the releases of ArangoDB lack).
    /// Errors: `test.skipped`; `argument.invalid` for an unknown feature; those of `server.request`.
    ///
    /// ```rhai
    /// test::skip_without("replication2");
    /// ```
    fn skip_without(run: &Run, feature: &str) -> Result<()> {
        let cluster = crate::cluster::natives::current(run)?;
        match missing_feature(&cluster, feature)? {
            Some(reason) => skip(reason),
            None => Ok(()),
        }
    }

    /// Calls a function at the end of the running test, however that ends.
    ///
    /// `test::defer(cleanup: function) -> ()`
    ///
    /// The functions run in reverse order, after the dump of a failure and before `tear_down`, and only if that would
    /// run. If one fails, so does the test, and the others still run.
    /// Errors: `test.not_running` outside of a test and its `set_up`.
    ///
    /// ```rhai
    /// fn test_lock() {
    ///     assert(agency::cas("Test/lock", (), "ann"));
    ///     test::defer(|| agency::remove("Test/lock"));
    /// }
    /// assert::throws(|| test::defer(|| 1), "test.not_running");
    /// ```
    fn defer(run: &Run, cleanup: FnPtr) -> Result<()> {
        requests::change(run, "test::defer", |requests| requests.deferred.push(cleanup))
    }

    /// Declares that the rest of the running test fails, for example because of a known bug. The test goes on.
    ///
    /// `test::expect_failure(reason: string) -> ()`
    ///
    /// If it then fails, it is skipped with this reason, and if it passes, it has failed. With several seeds, one
    /// failing seed is enough. A crash, a mistake in the script such as an unknown function, and a failure of a cleanup
    /// still fail the test.
    /// Errors: `test.not_running` outside of a test and its `set_up`.
    ///
    /// ```rhai
    /// fn test_rounding() {
    ///     test::expect_failure("floats are inexact");
    ///     assert::equal(0.1 + 0.2, 0.4);
    /// }
    /// assert::throws(|| test::expect_failure("why"), "test.not_running");
    /// ```
    fn expect_failure(run: &Run, reason: &str) -> Result<()> {
        let expected = requests::ExpectedFailure {
            reason: reason.to_owned(),
            earlier_failures: run.extension::<Failures>().count(),
        };
        requests::change(run, "test::expect_failure", |requests| {
            requests.expected_failure.get_or_insert(expected);
        })
    }

    /// Records an error as a failure of the running test, and continues.
    ///
    /// `test::note_failure(error: any) -> ()`
    ///
    /// `error` is any caught value, or a string.
    /// Errors: outside of tests, `error` itself is thrown.
    ///
    /// ```rhai
    /// for server in cluster::servers().filter(|server| server.state() != "running") {
    ///     test::note_failure(`${server.name} is ${server.state()}`);
    /// }
    /// ```
    fn note_failure(ctx: &Call, error: Dynamic) -> EngineResult<()> {
        record_failure(ctx, normalize(error))
    }

    /// Returns the unsupported features that the running test has requested, after adding `inherited` to them.
    ///
    /// `test::unsupported(inherited: array) -> array`
    ///
    /// Internal: jsunity uses it.
    /// Both arrays hold noun phrases, such as "POST /_api/view". If several tests share data that the first of them
    /// prepares, pass its result on to the others, so that they are reported as unsupported, too.
    ///
    /// ```rhai
    /// assert::equal(test::unsupported([]), []);
    /// assert::equal(test::unsupported(["POST /_api/view"]), ["POST /_api/view"]);
    /// ```
    fn unsupported(run: &Run, inherited: Array) -> Result<Array> {
        for entry in inherited {
            agencysh_client::unsupported::add(&run.control, entry.to_string());
        }

        let entries = failure_order::unsupported_so_far(run);
        Ok(entries.into_iter().map(Dynamic::from).collect())
    }

    /// Returns whether `agencysh test` is loading the script, and runs its tests afterwards.
    ///
    /// `test::is_loading() -> boolean`
    ///
    /// ```rhai
    /// if !test::is_loading() {
    ///     print("run this file with `agencysh test`");
    /// }
    /// ```
    fn is_loading(run: &Run) -> Result<bool> {
        Ok(run.extension::<TestRegistry>().while_loading(|_| ()).is_ok())
    }

    /// Adds tests that are known only at run time. Call it outside of functions, where `test::is_loading()` is true.
    ///
    /// `test::add_suite(name: string, tests: array, hooks: map) -> ()`
    ///
    /// `name` distinguishes tests of the same name in several suites. Each element of `tests` is an array
    /// `[name, function]`, where the name begins with "test". `hooks` can have functions `set_up_all`, `set_up`,
    /// `tear_down` and `tear_down_all`, which run before and after these tests only; `set_up` and `tear_down` get the
    /// name of the test.
    /// Errors: `test.not_loading`; `argument.invalid`.
    ///
    /// ```rhai
    /// let check = |size| assert(size < 4);
    /// if test::is_loading() {
    ///     test::add_suite("sizes", [1, 2, 3].map(|size| [`test_size_${size}`, || check.call(size)]), #{});
    /// }
    /// ```
    fn add_suite(run: &Run, name: &str, tests: Array, hooks: Map) -> Result<()> {
        let suite = to_suite(name, tests, hooks)?;
        run.extension::<TestRegistry>()
            .while_loading(|loading| loading.added.push(suite))
    }

    /// Makes `agencysh test` run tests at this point in the script, and waits for them.
    ///
    /// `test::await_suite(name: string, tests: array, hooks: map) -> map`
    ///
    /// Internal: jsunity uses it.
    /// The arguments are those of `add_suite`, whose tests run after the last statement. Returns how many tests have
    /// `passed` and `failed`. Their time does not count towards the time limit of the statements.
    /// Errors: `test.not_loading`; `argument.invalid`.
    ///
    /// ```rhai
    /// if test::is_loading() {
    ///     let counts = test::await_suite("sums", [["test_sum", || assert(1 + 1 == 2)]], #{});
    ///     print(`${counts.passed} passed`);
    /// }
    /// ```
    fn await_suite(ctx: &Call, run: &Run, name: &str, tests: Array, hooks: Map) -> Result<Map> {
        let mut suite = to_suite(name, tests, hooks)?;
        suite.caller = Some(CallState::of(ctx));

        let counts = run.extension::<TestRegistry>().await_suite(suite)?;
        let counts = counts.ok_or_else(|| abort(ctx, kinds::TEST_ENDED, "the test runner has ended the file"))?;
        Ok(map_of([
            ("passed", counts.passed.into()),
            ("failed", counts.failed.into()),
        ]))
    }

    /// Returns whether `agencysh test` runs the script for something other than its tests.
    ///
    /// `test::in_phase(name: string) -> boolean`
    ///
    /// Internal: translated suites use it.
    /// A test file that calls this with a literal `name` is run once more before its tests. In "getOptions" it
    /// returns a map of options for its servers. In "runSetup" it prepares data and returns; then the servers restart.
    /// Other commands have no phases: the result is false, with a warning.
    /// Errors: `argument.invalid` for another name.
    /// arangosh equivalent: the variables `getOptions` and `runSetup`.
    ///
    /// ```rhai
    /// if test::is_loading() && test::in_phase("getOptions") {
    ///     return #{ "cluster.default-replication-factor": 2 };
    /// }
    /// ```
    fn in_phase(run: &Run, name: &str) -> Result<bool> {
        let phase = LoadPhase::ALL.into_iter().find(|phase| phase.name() == name);
        if phase.is_none() {
            return Err(invalid_suite(&format!(
                "unknown phase '{name}', expected getOptions or runSetup"
            )));
        }

        let registry = run.extension::<TestRegistry>();
        if !registry.is_under_runner() {
            let warning = format!("the phase {name} of this file is left out; `agencysh test` runs it");
            log(run, LogLevel::Warning, "general", &warning.into())?;
        }
        Ok(lock(&registry.loading)
            .as_ref()
            .is_some_and(|loading| loading.phase == phase))
    }

    /// Runs tests now, with their hooks in the order of `agencysh test`.
    ///
    /// `test::run_suite(tests: array, hooks: map, report: function, options?: map) -> map`
    ///
    /// Internal: jsunity uses it.
    /// `tests` and `hooks` are as for `add_suite`. `report` is called after each test with a map of `name`, `verdict`
    /// ("passed", "failed" or "skipped"), `skip_reason`, `failures`, and the seconds `set_up`, `duration` and
    /// `tear_down`. A failure is a map of `phase` (the name of a hook, or "test") and `error`, the thrown value. When
    /// `set_up` fails, only `tear_down` runs; when `set_up_all` fails, all tests have failed and only `tear_down_all`
    /// runs. Returns the `failures` of `set_up_all` and `tear_down_all`, and each hook's duration in seconds under its
    /// name. After a failure, `agencysh run` exits with 1, unless the script calls `exit`, and a test that has
    /// run the suite fails with `test.suite_failed`.
    /// Option `contained: boolean = false`: for a harness that reports the results itself. Failures leave the exit code
    ///   alone, and have a `report`: the error as text, with its location. An error that scripts cannot catch, such as
    ///   untranslated JavaScript, fails only its test.
    /// Errors: `argument.invalid`; those of `report`.
    ///
    /// ```rhai
    /// let verdicts = [];
    /// test::run_suite([["test_sum", || assert(1 + 1 == 2)]], #{}, |result| verdicts.push(result.verdict));
    /// assert::equal(verdicts, ["passed"]);
    /// ```
    fn run_suite(ctx: &Call, run: &Run, tests: Array, hooks: Map, report: FnPtr, options: CallOptions) -> Result<Map> {
        let is_contained = options.is_set("contained")?;
        let suite = to_suite("", tests, hooks)?;
        Ok(ScriptSuite::run(ctx, run, &suite, &report, is_contained)?)
    }

    /// Runs a test file on a running cluster, as `agencysh test` does, and returns the results.
    ///
    /// `test::run_file(file: string, options?: map) -> map`
    ///
    /// Internal: arangosh's test runners use it.
    /// The file has the permissions and limits of this run, and ends at its deadline. It shares no variables or
    /// connections with the script. Its output is printed after each test.
    /// Returns `tests`, the `failures` outside of tests, and the `skip_reason` of the file. A test is described as for
    /// `report` of `run_suite`, and a failure has `phase` and `report`. A test that the emulator does not support has
    /// failed. Failures do not change the exit code of this run.
    /// Option `cluster: Cluster`: the current one by default; it keeps running.
    /// Option `filters: array`: patterns as for `--filter`.
    /// Errors: `argument.invalid` under `agencysh test`, or with simulated servers; `permission.files` and
    /// `permission.processes` (11).
    ///
    /// ```rhai
    /// let file = fs::temp_file();
    /// fs::write(file, "fn test_sum() { assert::equal(1 + 1, 2); }");
    /// assert::equal(test::run_file(file).tests[0].verdict, "passed");
    /// fs::remove_file(file);
    /// ```
    fn run_file(run: &Run, file: &str, options: CallOptions) -> Result<Dynamic> {
        // Like a child shell, each file counts its operations and memory anew.
        run.require(Permission::Processes)?;
        let file: PathBuf = run.permitted_path(file.as_ref(), FinalSymlink::Follow)?.into();
        let filters = options.strings("filters")?.unwrap_or_default();

        let registry = run.extension::<TestRegistry>();
        let Some(services) = registry.services.get() else {
            bail!("agencysh was built without the test runner; enable its Cargo feature `testing`");
        };
        ensure!(
            !registry.is_under_runner(),
            "a test file cannot run another one; give '{}' to the test runner",
            file.display()
        );

        let cluster = match options.value("cluster")? {
            Some(value) => value
                .clone()
                .try_cast::<Cluster>()
                .ok_or_else(|| wrong_type("cluster", "a Cluster", value))?,
            None => crate::cluster::natives::current(run)?,
        };
        ensure!(
            cluster.seed().is_none(),
            "simulated servers cannot be shared with a test file; use embedded ones"
        );

        let results = services.run_file(run, &file, cluster, &filters)?;
        run.control.check_run()?;
        Ok(from_json(results))
    }

    /// Returns what kind of file a path leads to, as `agencysh test` decides it, without running the file.
    ///
    /// `test::classify(path: string) -> map`
    ///
    /// Internal: arangosh's test runners use it.
    /// `file` is the path itself, or the port to which it forwards, and the other keys describe that file. `kind` is
    /// "script", "module", "test", "suite", "spec" or "uncertain". `runs_as_spec` says whether it gets the functions of
    /// mocha, and `runs_itself` whether running it as a script runs all its tests. A file that cannot be read counts as
    /// empty.
    /// Errors: `script.missing_port` if it forwards to a port that does not exist.
    ///
    /// ```rhai
    /// let file = fs::temp_file();
    /// fs::write(file, `import "arangosh/jsunity" as jsunity; fn test_sum() {} jsunity::run_tests();`);
    /// assert::equal(test::classify(file), #{ file: file, kind: "suite", runs_as_spec: false, runs_itself: true });
    /// fs::remove_file(file);
    /// ```
    fn classify(run: &Run, path: &str) -> Result<Dynamic> {
        run.permitted_path(path.as_ref(), FinalSymlink::Follow)?;
        let (file, classification) = follow_forwarder(run.catalogue.language(), path.as_ref())?;
        let kind = match classification.kind {
            // A port is in Rhai, and so does not forward again.
            FileKind::Script | FileKind::Forwarder(_) => "script",
            FileKind::Module => "module",
            FileKind::Test => "test",
            FileKind::Suite => "suite",
            FileKind::Spec => "spec",
            FileKind::Uncertain(_) => "uncertain",
        };
        Ok(from_json(serde_json::json!({
            "file": file.to_string_lossy(),
            "kind": kind,
            "runs_as_spec": classification.kind.runs_as_spec(),
            "runs_itself": classification.runs_itself,
        })))
    }

    /// Returns the tests and hooks of the running script, which `agencysh test` calls, in the order of the file.
    ///
    /// `test::functions() -> array`
    ///
    /// Internal: jsunity uses it.
    /// Each one is a map with `name`, `function`, `parameters` (their number) and `title`. The title is the first line
    /// of the function's comment if it is a name in backquotes (``/// `testName` ``), else `()`.
    /// While the script imports, requires or loads another file, they are those of that file.
    ///
    /// ```rhai
    /// fn test_sum() { assert::equal(1 + 1, 2); }
    /// assert::equal(test::functions().map(|entry| entry.name), ["test_sum"]);
    /// ```
    fn functions(ctx: &Call) -> EngineResult<Array> {
        let loading = loading_functions(ctx);
        let Some(script) = loading.as_deref().or(script_functions(ctx)) else {
            return Ok(Array::new());
        };

        let functions = script.iter_script_fn_info();
        let mut by_line: Vec<(usize, Dynamic)> = functions
            .filter(|(_, access, name, ..)| *access == FnAccess::Public && is_test_function(name))
            .filter_map(|(_, _, name, parameters, definition)| {
                let line = definition.body.start_position().line().unwrap_or_default();
                let title = definition.comments.first().and_then(|comment| title_of(comment));
                let function = pointer_to(script, name).ok()?;
                let function = map_of([
                    ("name", name.to_owned().into()),
                    ("function", function.into()),
                    ("parameters", i64::try_from(parameters).ok()?.into()),
                    ("title", title.map_or(Dynamic::UNIT, Dynamic::from)),
                ]);
                Some((line, function.into()))
            })
            .collect();

        by_line.sort_by_key(|(line, _)| *line);
        Ok(by_line.into_iter().map(|(_, function)| function).collect())
    }
}
