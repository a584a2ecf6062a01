//! A host that runs the functions of a test file.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::lock;
use agencysh_runtime::script::translation::is_javascript;
use rhai::{EvalAltResult, Position};

use super::cancel::TestRunCancelHandle;
use super::script::TestScript;
use super::settings::TimeLimit;
use crate::client::{AgencyClient, Transaction};
use crate::cluster::Cluster;
use crate::deadline::Stop;
use crate::host::{AgencyProbe, Host, HostBuilder, HostError, RunResult, ScriptError};
use crate::natives::agency::AgencyTarget;
use crate::natives::cluster::Clusters;
use crate::natives::test::{TestFailure, TestRegistry, TestSuite};
use crate::natives::{NativeResult, with_causes};

/// A host with a test file. Its servers are stopped when it is dropped.
pub(super) struct TestHost {
    pub(super) host: Host,
    /// Output and log messages.
    output: Arc<Mutex<String>>,
}

impl TestHost {
    /// Builds a host whose output is recorded.
    pub(super) fn build(
        builder: HostBuilder,
        cancel: &TestRunCancelHandle,
    ) -> Result<Self, Box<ScriptError>> {
        let output = Arc::new(Mutex::new(String::new()));
        let (printed, logged) = (Arc::clone(&output), Arc::clone(&output));
        let builder = builder
            .cancel(cancel)
            .output(move |text| lock(&printed).push_str(text))
            .log_sink(move |record| lock(&logged).push_str(&format!("{}\n", record.line())));
        Ok(Self { host: builder.build().map_err(to_script_error)?, output })
    }

    /// Runs the statements of the file outside of functions. Returns the suites that they add.
    pub(super) fn load(
        &self,
        path: &Path,
        script: &TestScript,
        limit: TimeLimit,
    ) -> Result<Vec<TestSuite>, Box<ScriptError>> {
        self.test_registry().begin_suite_registration();
        let result = self.run("the file", limit, |host, timeout| {
            // the host needs the modules and the lines that belong to a translation
            let text =
                if is_javascript(path) { host.script_text(path)? } else { script.text.clone() };
            host.run_with_timeout(&path.to_string_lossy(), &text, Some(path), Vec::new(), timeout)
        });
        let suites = self.test_registry().take_suites(&script.tests);
        result.map(|()| suites)
    }

    /// Runs a function that must return normally; `call` gets the timeout.
    pub(super) fn run(
        &self,
        function: &str,
        limit: TimeLimit,
        call: impl FnOnce(&Host, Option<Duration>) -> RunResult,
    ) -> Result<(), Box<ScriptError>> {
        // a panic in an added function or a hook fails one test; the host remains usable
        let call = AssertUnwindSafe(|| call(&self.host, Some(limit.for_host(&self.host))));
        let result = catch_unwind(call).map_err(|panic| Box::new(panic_error(&*panic)))?;
        match result.map(|outcome| outcome.exit_code) {
            Ok(None) => Ok(()),
            Ok(Some(code)) => Err(Box::new(
                ScriptError::new("test.exit", format!("{function} called exit({code})"))
                    .with_hint("a test ends by returning, or by an error"),
            )),
            Err(error) => Err(test_error(&self.host, error, function, limit)),
        }
    }

    /// Returns output and log messages since the last call.
    pub(super) fn take_output(&self) -> String {
        std::mem::take(&mut *lock(&self.output))
    }

    /// Starts the servers of the target, or connects to its agency; does nothing without a target.
    pub(super) fn connect(&self, timeout: Duration) -> Result<(), Box<ScriptError>> {
        self.client(timeout).map(drop).map_err(|error| {
            let error = error.into_engine_error(Position::NONE);
            let error = self.host.linter().explain_run(&error, "");
            to_script_error(self.host.script_error(error))
        })
    }

    /// Writes to the agency, if there is one. Returns the error message.
    pub(super) fn write(&self, transaction: &Transaction, timeout: Duration) -> Result<(), String> {
        let client = self.client(timeout).map_err(|error| error.message().to_owned())?;
        let Some(client) = client else { return Ok(()) };
        let outcome = client.with_timeout(timeout).write(std::slice::from_ref(transaction));
        match outcome.map(|outcome| outcome.all_applied()) {
            Ok(true) => Ok(()),
            Ok(false) => Err("the agency rejected the transaction".to_owned()),
            Err(error) => Err(with_causes(&error)),
        }
    }

    /// Client of the agency in a new run with this timeout.
    fn client(&self, timeout: Duration) -> NativeResult<Option<AgencyClient>> {
        self.host.start_run(None, Some(timeout));
        let context = &self.host.context;
        context.extension::<AgencyTarget>().client(&context.deadline)
    }

    /// Client of the agency with its own timeout.
    pub(super) fn probe_agency(&self, timeout: Duration) -> Option<AgencyClient> {
        AgencyProbe::new(self.host.context.extension(), true).client(timeout)
    }

    /// Cluster of the target.
    pub(super) fn cluster(&self) -> Option<Cluster> {
        self.host.context.extension::<Clusters>().current().ok().cloned()
    }

    /// Returns whether the test run has been cancelled.
    pub(super) fn is_cancelled(&self) -> bool {
        self.host.cancel.is_set()
    }

    /// The current test and its soft checks.
    pub(super) fn test_registry(&self) -> Arc<TestRegistry> {
        self.host.context.extension()
    }

    /// Ends the test and returns the failures of its soft checks.
    pub(super) fn end_test(&self) -> Vec<ScriptError> {
        let explained = |one: TestFailure| {
            let error = EvalAltResult::ErrorRuntime(one.error.into(), one.position);
            let name = one.source.unwrap_or_default();
            self.host.linter().explain(&error, &name)
        };
        self.test_registry().end().into_iter().map(explained).collect()
    }
}

pub(super) fn panic_error(panic: &(dyn Any + Send)) -> ScriptError {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
    let message = format!("the program panicked: {}", text.unwrap_or("unknown reason"));
    ScriptError::new("test.panicked", message)
        .with_hint("this is a bug in the program or in its added functions, not in the test")
}

/// Converts the error of a function; after a timeout it says which limit was exceeded.
pub(super) fn test_error(
    host: &Host,
    error: HostError,
    function: &str,
    limit: TimeLimit,
) -> Box<ScriptError> {
    let mut error = to_script_error(error);
    if error.stop != Some(Stop::Deadline) {
        return error;
    }
    let (kind, message, hint) = match limit.is_run_deadline(host) {
        true => (
            "test.deadline",
            format!("the deadline of all tests passed before the end of {function}"),
            "--deadline sets the time limit of all tests",
        ),
        false => (
            "test.timeout",
            format!("{function} took longer than {} s", limit.timeout.as_secs_f64()),
            "--test-timeout sets the time limit of a test",
        ),
    };
    (error.kind, error.message) = (kind.to_owned(), message);
    error.hint = Some(hint.to_owned());
    to_script_error(host.script_error(*error))
}

pub(super) fn to_script_error(error: HostError) -> Box<ScriptError> {
    match error {
        HostError::Script(error) => error,
        other => Box::new(other.as_script_error().into_owned()),
    }
}
