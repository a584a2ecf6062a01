//! Lets a script explain the failures of its suites, and start the test runner.

use std::path::Path;
use std::sync::{Arc, Weak};

use agencysh_cluster::Cluster;
use agencysh_js::loader::globals;
use agencysh_natives::errors::explain::Explainer;
use agencysh_natives::testing::test::{TestRegistry, TestServices};
use agencysh_natives::{NativeContext, NativeError, NativeResult, with_causes};
use agencysh_runtime::script::interpreter::Interpreter;
use rhai::EvalAltResult;
use serde_json::{Value, json};

use super::{
    Failure, FileResult, Glob, Observer, Selection, TestEvent, TestResult, TestRun, TestRunner, TestSettings,
    TestTarget, Verdict,
};
use crate::host::kinds;
use crate::host::{HostBuilder, ScriptError, Target};

#[derive(derive_more::Debug)]
#[debug("HostTestServices")]
struct HostTestServices {
    builder: HostBuilder,
    /// The interpreter owns these services.
    interpreter: Weak<Interpreter>,
}

/// Makes the services available to the scripts of a host. The tests that they start get the settings of `builder`.
pub(crate) fn register(builder: &HostBuilder, interpreter: &Arc<Interpreter>) {
    if builder.withholds_manager {
        globals::withhold_manager(&interpreter.context);
    }

    let services = HostTestServices {
        builder: builder.for_nested_runs(),
        interpreter: Arc::downgrade(interpreter),
    };
    interpreter
        .context
        .extension::<TestRegistry>()
        .set_services(Box::new(services));
}

impl TestServices for HostTestServices {
    fn explain(&self, error: &EvalAltResult, script: &str) -> Option<ScriptError> {
        let interpreter = self.interpreter.upgrade()?;
        Some(Explainer::new(&interpreter).explain(error, script))
    }

    fn run_file(&self, run: &NativeContext, file: &Path, cluster: Cluster, filters: &[String]) -> NativeResult<Value> {
        let target = TestTarget::Existing(Target::Shared(cluster));
        let defaults = TestSettings::default();
        let settings = TestSettings {
            timeout: run.control.remaining().unwrap_or(defaults.timeout),
            ..defaults
        };
        let files = [file.to_owned()];
        let selection = Selection {
            filters: filters.iter().map(|filter| Glob::parse(filter)).collect(),
            named: files.clone().into(),
            ..Selection::default()
        };

        let mut builder = self.builder.clone();
        let assigned = globals::assigned(run);
        builder.withholds_manager = globals::MANAGER_NAMES.iter().any(|name| assigned.contains_key(*name));
        let runner = TestRunner::new(builder, target, settings);
        let results = runner.run_while(&files, &selection, &OutputForwarder(run), || {
            run.control.run_wait_hook();
            // A second interrupt would end the cleanups of the test.
            if run.control.check().is_err() && !runner.cancel.is_set() {
                runner.cancel.cancel();
            }
        });
        let results = results.map_err(|error| NativeError::internal(kinds::TEST_RUNNER, with_causes(&error)))?;
        Ok(run_json(&results))
    }
}

/// Passes what tests print on to the script's output.
struct OutputForwarder<'a>(&'a NativeContext);

impl Observer for OutputForwarder<'_> {
    fn on_event(&self, event: TestEvent<'_>) {
        match event {
            TestEvent::TestEnded { result, .. } => self.0.write(&result.output),
            TestEvent::FileEnded { result } => self.0.write(&result.output),
            _ => {}
        }
    }
}

/// The result of `test::run_file`. The run has no file if the filters select nothing.
fn run_json(run: &TestRun) -> Value {
    let mut failures: Vec<Value> = run
        .files
        .iter()
        .flat_map(FileResult::failures_outside_tests)
        .map(failure_json)
        .collect();
    if run.stopped.is_some() {
        failures.push(json!({"phase": "test", "report": "the tests were stopped before they finished"}));
    }

    let tests: Value = run.files.iter().flat_map(FileResult::results).map(test_json).collect();
    let skip_reason = run.files.first().and_then(|file| file.skip_reason.as_ref());
    json!({"tests": tests, "failures": failures, "skip_reason": skip_reason})
}

/// The result of one test for scripts, in which an unsupported test counts as failed.
fn test_json(test: &TestResult) -> Value {
    let mut failures: Vec<Value> = test.failures.iter().map(failure_json).collect();
    let mut verdict = test.verdict;
    if verdict == Verdict::Unsupported {
        let report = format!("the emulator does not support {}", test.unsupported.join(", "));
        failures.push(json!({"phase": "test", "report": report}));
        verdict = Verdict::Failed;
    }

    json!({
        "name": test.name,
        "verdict": verdict.name(),
        "failures": failures,
        "skip_reason": test.skip_reason,
        "set_up": test.set_up.as_secs_f64(),
        "duration": test.duration.as_secs_f64(),
        "tear_down": test.tear_down.as_secs_f64(),
    })
}

fn failure_json(failure: &Failure) -> Value {
    let mut parts = vec![failure.error.report()];
    parts.extend(failure.sections.iter().map(ToString::to_string));
    json!({"phase": failure.phase.name(), "report": parts.join("\n")})
}
