//! A host that runs the functions of a test file.
//!
//! `TestHost` adds the runner's rules to a `ScriptHost`: each call has its own time limit, and a timeout, a panic or a
//! call of `exit` becomes an error of that call alone. It also gives access to the host's clusters and to the failures
//! that scripts have recorded without stopping.

use std::any::Any;
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use agencysh_cluster::{Cluster, IncidentMonitor, Role};
use agencysh_control::Stop;
use agencysh_natives::testing::test::{LoadPhase, SuiteCounts, TestRegistry, TestSuite, failure_order};
use agencysh_runtime::Permission;
use agencysh_runtime::failures::{Failures, RecordedFailure};
use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::script::{ScriptError, TimeoutTrace, debugger};
use rhai::Dynamic;

use crate::host::{Completion, HostResult, ScriptHost, TestCode};
use crate::kinds;
use crate::script::TestScript;
use crate::settings::CallTimeLimit;
use crate::{Failure, KeptCluster, Phase, TestSettings, crash_analysis};

#[derive(Clone)]
pub(crate) struct TestHost(pub(crate) Rc<dyn ScriptHost>);

impl Deref for TestHost {
    type Target = dyn ScriptHost;

    fn deref(&self) -> &Self::Target {
        &*self.0
    }
}

impl TestHost {
    /// Runs the file's top-level statements. Returns their value, and the suites that they add.
    ///
    /// `run_suite` gets each suite that the file waits for. If it returns `None`, the file ends without an error.
    pub(crate) fn load(
        &self,
        phase: Option<LoadPhase>,
        path: &Path,
        script: &TestScript,
        settings: &TestSettings,
        mut run_suite: impl FnMut(TestSuite) -> Option<SuiteCounts>,
    ) -> HostResult<(Dynamic, Vec<TestSuite>)> {
        let registry = self.test_registry();
        let mut is_ended_by_runner = false;
        let mut panic = None;
        let mut on_pause = || {
            registry.serve_awaited_suite(|suite| {
                // A panic must not unwind past the script that waits.
                let counts = catch_unwind(AssertUnwindSafe(|| run_suite(suite))).unwrap_or_else(|payload| {
                    panic = Some(payload);
                    None
                });
                is_ended_by_runner = counts.is_none();
                counts
            });

            // The statements after the suite get a fresh time limit, however long its tests have taken.
            self.context().extension::<TimeoutTrace>().begin_run();
            settings.time_limit_from_now().for_host(&self.context().control)
        };

        registry.begin_loading(phase);
        let name = phase.map_or("the file", LoadPhase::name);
        let code = TestCode::File(path, &script.text, &mut on_pause);
        let result = self.call(name, code, settings);
        let suites = registry.end_loading();

        if let Some(panic) = panic {
            resume_unwind(panic);
        }
        let value = if is_ended_by_runner { Dynamic::UNIT } else { result? };
        Ok((value, suites))
    }

    /// Returns the result of the file in a phase. No test runs: the file ends at its first suite.
    pub(crate) fn run_phase(
        &self,
        phase: LoadPhase,
        path: &Path,
        script: &TestScript,
        settings: &TestSettings,
    ) -> HostResult<Dynamic> {
        let (value, _suites) = self.load(Some(phase), path, script, settings, |_suite| None)?;
        Ok(value)
    }

    /// Runs code that must return normally. Error messages refer to the code as `name`.
    pub(crate) fn call(&self, name: &str, code: TestCode<'_>, settings: &TestSettings) -> HostResult<Dynamic> {
        let limit = settings.time_limit_from_now();
        let context = self.context();
        context.extension::<TimeoutTrace>().begin_run();
        failure_order::begin(context);
        // If this call times out, the error must not show what an earlier call was waiting for.
        self.test_registry().take_interrupted_wait();

        // A panic in an added function or a hook fails one test; the host remains usable.
        let run = AssertUnwindSafe(|| self.run(code, limit.for_host(&context.control)));
        match catch_unwind(run).map_err(|panic| panic_error(&*panic))? {
            Ok(Completion::Returned(value)) => Ok(value),
            Ok(Completion::Exited(code)) => Err(Box::new(
                ScriptError::new(kinds::TEST_EXIT, format!("{name} called exit({code})"))
                    .with_hint("a test ends by returning, or by an error"),
            )),
            Err(error) if error.stop == Some(Stop::Deadline) => Err(self.timeout_error(error, name, limit)),
            Err(error) => Err(error),
        }
    }

    /// Says which limit was exceeded, and what the code was waiting for.
    fn timeout_error(&self, mut error: Box<ScriptError>, name: &str, limit: CallTimeLimit) -> Box<ScriptError> {
        let (kind, mut message, hint) = if limit.is_run_deadline(&self.context().control) {
            let message = format!("the deadline of all tests passed before the end of {name}");
            (kinds::TEST_DEADLINE, message, "give the tests a later deadline")
        } else {
            let message = format!("{name} took longer than {} s", limit.timeout.as_secs_f64());
            (kinds::TEST_TIMEOUT, message, "give the test a longer timeout")
        };

        let call = self.context().extension::<TimeoutTrace>().waiting_call();
        if let Some(wait) = self.test_registry().take_interrupted_wait() {
            message += &format!(", waiting for: {}", wait.label);
            message.extend(wait.reason.map(|reason| format!("; last reason: {reason}")));
        } else if let Some(call) = &call {
            message += &format!(", waiting in {}", call.function);
        }

        // After a `try` around the call, the error's location is where the script continued.
        if let Some(location) = call.and_then(|call| call.location)
            && !location.source.starts_with(SOURCE_PREFIX)
        {
            error.location = Some(location);
        }

        error.kind = kind.to_owned();
        error.message = message;
        error.hint = Some(hint.to_owned());
        Box::new(error.without_secrets())
    }

    /// Converts a script error to a failure. After a timeout, the failure also shows what the servers are doing.
    pub(crate) fn failure(&self, phase: Phase, error: ScriptError, settings: &TestSettings) -> Failure {
        // The error may also be among the recorded failures, and must not be reported twice.
        self.failures().withdraw(error.id);
        let mut failure = Failure::new(phase, error);
        failure.precedes_unsupported = failure_order::precedes_unsupported(self.context(), &failure.error);

        let may_debug = self.context().require(Permission::Processes).is_ok();
        if failure.error.kind == kinds::TEST_TIMEOUT && may_debug {
            let monitor = IncidentMonitor::new(settings.output_directory.clone());
            let hangs = monitor.hangs(&self.clusters(), &|| self.is_cancelled() || settings.has_ended());
            failure
                .sections
                .extend(hangs.into_iter().map(crash_analysis::hang_section));
        }
        failure
    }

    /// Lets the user look at a failure, if the host pauses at those. `None` stands for the first recorded one.
    pub(crate) fn pause_at(&self, failure: Option<&Failure>, settings: &TestSettings) {
        if self.is_cancelled() || settings.has_ended() {
            return;
        }
        debugger::pause_at_failure(self.context(), || match failure {
            Some(failure) if failure.error.kind == kinds::TEST_SKIPPED => None,
            Some(failure) => Some(failure.error.clone()),
            None => {
                let first_recorded = self.failures().find(|_| true)?;
                Some(self.explain_check(&first_recorded).error)
            }
        });
    }

    /// Returns whether the cluster of the target is simulated or embedded.
    pub(crate) fn has_servers_in_process(&self) -> bool {
        self.cluster()
            .is_some_and(|cluster| cluster.backend().kind().is_in_process())
    }

    /// A handle that keeps the servers running after the end of this host.
    pub(crate) fn keep_cluster(&self) -> Option<KeptCluster> {
        let cluster = detached(&self.cluster()?).owning().restrict_hosts(None);
        Some(KeptCluster {
            agents: endpoints(&cluster, Role::Agent)?,
            coordinators: endpoints(&cluster, Role::Coordinator)?,
            cluster,
        })
    }

    /// The target's cluster, and the clusters that the file has launched.
    pub(crate) fn clusters(&self) -> Vec<Cluster> {
        self.context()
            .target
            .clusters
            .started_clusters()
            .iter()
            .map(detached)
            .collect()
    }

    /// The current test, and the suites that the file has added.
    pub(crate) fn test_registry(&self) -> Arc<TestRegistry> {
        self.context().extension()
    }

    /// The failures that did not stop the code, such as failed soft checks.
    pub(crate) fn failures(&self) -> Arc<Failures> {
        self.context().extension()
    }

    /// Ends the test and returns its recorded failures.
    pub(crate) fn end_test(&self) -> Vec<Failure> {
        self.test_registry().set_running(None);
        self.take_recorded_failures()
    }

    /// Removes and returns the failures after which the test has gone on.
    pub(crate) fn take_recorded_failures(&self) -> Vec<Failure> {
        let failures = self.failures().take(|_| true);
        failures.iter().map(|failure| self.explain_check(failure)).collect()
    }

    fn explain_check(&self, failure: &RecordedFailure) -> Failure {
        let error = self.explain(&failure.thrown(), &failure.source);
        Failure {
            precedes_unsupported: failure_order::precedes_unsupported(self.context(), &error),
            ..Failure::new(Phase::Check, error)
        }
    }
}

fn endpoints(cluster: &Cluster, role: Role) -> Option<Vec<String>> {
    let servers = cluster.servers_with(role).ok()?;
    Some(servers.into_iter().map(|server| server.endpoint).collect())
}

/// A handle with its own `RunControl`, because the deadline of the test may have passed.
fn detached(cluster: &Cluster) -> Cluster {
    cluster.with_control(cluster.control().independent())
}

pub(crate) fn panic_error(panic: &(dyn Any + Send)) -> ScriptError {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
    let message = format!("the program panicked: {}", text.unwrap_or("unknown reason"));
    ScriptError::new(kinds::TEST_PANICKED, message)
        .with_hint("this is a bug in the program or in its added functions, not in the test")
}
