//! The state that a script shares with the test runner: the running test, and the suites that it has added.

use std::path::Path;
use std::sync::{Mutex, OnceLock};

use agencysh_cluster::Cluster;
use agencysh_runtime::failures::{Failures, RecordedFailure};
use agencysh_runtime::prelude::*;
use agencysh_runtime::script::{CallState, ScriptError};
use rhai::EvalAltResult;
use serde_json::Value;

use crate::kinds;

/// A suite that a script has added while the test runner loaded it.
#[derive(Debug, Clone)]
pub struct TestSuite {
    /// Name of the suite; can be empty.
    pub name: String,
    /// Its tests, in their order.
    pub tests: Vec<(String, FnPtr)>,
    /// Functions that run before or after its tests, such as `set_up`.
    pub hooks: Map,
    /// The state of the script, if it is paused in `test::await_suite`. The functions must be called in this state.
    pub caller: Option<CallState>,
}

/// The numbers of tests that a script gets back from `test::await_suite`.
#[derive(Debug, Clone, Copy, Default)]
pub struct SuiteCounts {
    /// Tests that have passed.
    pub passed: INT,
    /// Tests that have failed.
    pub failed: INT,
}

/// An extra run of a file's top-level statements, before the run that loads its tests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LoadPhase {
    /// The file returns options for its servers.
    GetOptions,
    /// The file prepares data, after which the servers restart.
    RunSetup,
}

impl LoadPhase {
    /// All phases, in their order.
    pub const ALL: [Self; 2] = [Self::GetOptions, Self::RunSetup];

    /// The name of its variable in arangosh, which is the argument of `test::in_phase`.
    pub fn name(self) -> &'static str {
        match self {
            Self::GetOptions => "getOptions",
            Self::RunSetup => "runSetup",
        }
    }
}

/// The state that a script and the test runner share while the statements of the script run.
#[derive(Debug, Default)]
pub(crate) struct Loading {
    pub(crate) phase: Option<LoadPhase>,
    /// The suites of `test::add_suite`, which run after the last statement.
    pub(crate) added: Vec<TestSuite>,
    /// The suite of `test::await_suite`, until the runner takes it.
    awaited: Option<TestSuite>,
    /// The result of the awaited suite; without one, the script ends.
    counts: Option<SuiteCounts>,
    /// Set while the awaited suite runs, so that its tests cannot add suites.
    is_paused: bool,
}

/// The services that a host provides to scripts that run tests themselves.
pub trait TestServices: std::fmt::Debug + Send + Sync {
    /// Adds location, stack trace and hint to an error of the script with this name.
    fn explain(&self, error: &EvalAltResult, script: &str) -> Option<ScriptError>;

    /// Runs a test file on a cluster; see `test::run_file`.
    ///
    /// # Errors
    /// The test runner cannot be started.
    fn run_file(&self, run: &Run, file: &Path, cluster: Cluster, filters: &[String]) -> Result<Value>;
}

/// The condition for which a script was waiting when its run was ended.
#[derive(Debug, Clone)]
pub struct InterruptedWait {
    /// Description of the condition.
    pub label: String,
    /// Why it was not met at the last try.
    pub reason: Option<String>,
}

/// The running test of a host, if any, and the suites that its script has added.
#[derive(Debug, Default)]
pub struct TestRegistry {
    running: Mutex<Option<String>>,
    /// `None` unless the test runner loads the script.
    pub(crate) loading: Mutex<Option<Loading>>,
    /// Passes control from the script to the test runner. Only the runner's hosts have it.
    pause: OnceLock<fn()>,
    interrupted_wait: Mutex<Option<InterruptedWait>>,
    pub(crate) services: OnceLock<Box<dyn TestServices>>,
}

impl TestRegistry {
    /// Records the wait in which the run was stopped. An outer wait ends later and replaces an inner one.
    pub(crate) fn replace_interrupted_wait(&self, wait: Option<InterruptedWait>) -> Option<InterruptedWait> {
        std::mem::replace(&mut *lock(&self.interrupted_wait), wait)
    }

    /// Returns whether this host belongs to the test runner.
    pub(crate) fn is_under_runner(&self) -> bool {
        self.pause.get().is_some()
    }

    /// Called by the host when it is created.
    pub fn set_services(&self, services: Box<dyn TestServices>) {
        self.services.get_or_init(|| services);
    }

    /// Called by a host of the test runner. `pause` returns when the runner lets the script continue.
    pub fn set_pause(&self, pause: fn()) {
        self.pause.get_or_init(|| pause);
    }

    /// Called by the test runner before it runs a script's statements. `phase` is `None` when it loads the tests.
    pub fn begin_loading(&self, phase: Option<LoadPhase>) {
        *lock(&self.loading) = Some(Loading {
            phase,
            ..Loading::default()
        });
    }

    /// Returns the suites that the script has added.
    pub fn end_loading(&self) -> Vec<TestSuite> {
        lock(&self.loading).take().unwrap_or_default().added
    }

    /// Calls `run` with the suite for which the script has paused. If that returns `None`, the script ends.
    pub fn serve_awaited_suite(&self, run: impl FnOnce(TestSuite) -> Option<SuiteCounts>) {
        let suite = lock(&self.loading).as_mut().and_then(|loading| loading.awaited.take());
        let counts = suite.and_then(run);
        if let Some(loading) = lock(&self.loading).as_mut() {
            loading.counts = counts;
            loading.is_paused = false;
        }
    }

    /// Fails unless the test runner is running the script's top-level statements, rather than a test or hook.
    pub(crate) fn while_loading<T>(&self, action: impl FnOnce(&mut Loading) -> T) -> Result<T, NativeError> {
        let mut loading = lock(&self.loading);
        match loading.as_mut() {
            Some(loading) if !loading.is_paused => Ok(action(loading)),
            _ => {
                let message = "suites can only be added while the test runner loads the script";
                Err(NativeError::plain(kinds::TEST_NOT_LOADING, message))
            }
        }
    }

    /// Hands a suite to the test runner, and pauses the script until `serve_awaited_suite` has run it. `None` means
    /// that the script has to end.
    ///
    /// `loading` is unlocked during the pause, because the runner takes the suite from there.
    pub(crate) fn await_suite(&self, suite: TestSuite) -> Result<Option<SuiteCounts>, NativeError> {
        self.while_loading(|loading| {
            loading.awaited = Some(suite);
            loading.is_paused = true;
        })?;
        if let Some(pause) = self.pause.get() {
            pause();
        }
        Ok(lock(&self.loading).as_mut().and_then(|loading| loading.counts.take()))
    }

    /// Starts the test with this name, or ends the running one.
    pub fn set_running(&self, name: Option<&str>) {
        *lock(&self.running) = name.map(str::to_owned);
    }

    /// Removes and returns the wait that the end of a run has interrupted.
    pub fn take_interrupted_wait(&self) -> Option<InterruptedWait> {
        lock(&self.interrupted_wait).take()
    }

    /// Returns the name of the running test.
    pub fn name(&self) -> Option<String> {
        lock(&self.running).clone()
    }

    /// Removes the failures of code that has ended outside of a test, and returns the first. Suites are left in the
    /// record unless the test runner has called the code, because a script chooses its exit code after them.
    pub fn take_failure(&self, failures: &Failures) -> Option<RecordedFailure> {
        let is_outside_test = self.name().is_none();
        let taken = failures.take(|failure| is_outside_test && (!failure.is_suite || self.is_under_runner()));
        taken.into_iter().next()
    }
}
