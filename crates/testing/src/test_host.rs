//! A host that runs the functions of a test file.

use std::any::Any;
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;

use agencysh_client::Stop;
use agencysh_cluster::{Cluster, IncidentMonitor, Role};
use agencysh_natives::cluster::Clusters;
use agencysh_natives::test::{TestFailure, TestRegistry, TestSuite};
use agencysh_runtime::Permission;
use agencysh_runtime::script::stdlib::SOURCE_PREFIX;
use agencysh_runtime::script::{ScriptError, TimeoutTrace};
use rhai::{Dynamic, EvalAltResult};

use crate::host::{Code, Completion, HostResult, ScriptHost};
use crate::script::TestScript;
use crate::settings::TimeLimit;
use crate::{Failure, KeptCluster, Phase, TestSettings, crash_analysis};

/// Error kind of a function that has exceeded its own time limit.
const TIMEOUT_KIND: &str = "test.timeout";

/// A host with a test file.
pub(crate) struct TestHost(pub(crate) Box<dyn ScriptHost>);

impl Deref for TestHost {
    type Target = dyn ScriptHost;

    fn deref(&self) -> &Self::Target {
        &*self.0
    }
}

impl TestHost {
    /// Runs the statements of the file outside of functions. Returns the suites that they add.
    pub(crate) fn load(&self, path: &Path, script: &TestScript, limit: TimeLimit) -> HostResult<Vec<TestSuite>> {
        self.test_registry().begin_suite_registration();
        let result = self.call("the file", Code::File(path, &script.text), limit);
        let suites = self.test_registry().take_suites(&script.tests);
        result.map(|_| suites)
    }

    /// Runs code that must return normally; errors call it `name`.
    pub(crate) fn call(&self, name: &str, code: Code<'_>, limit: TimeLimit) -> HostResult<Dynamic> {
        let context = self.context();
        context.extension::<TimeoutTrace>().begin_run();
        // the wait of an earlier call must not appear in a timeout of this one
        self.test_registry().take_interrupted_wait();

        // a panic in an added function or a hook fails one test; the host remains usable
        let run = AssertUnwindSafe(|| self.run(code, limit.for_host(&context.deadline)));
        match catch_unwind(run).map_err(|panic| panic_error(&*panic))? {
            Ok(Completion::Returned(value)) => Ok(value),
            Ok(Completion::Exited(code)) => Err(Box::new(
                ScriptError::new("test.exit", format!("{name} called exit({code})"))
                    .with_hint("a test ends by returning, or by an error"),
            )),
            Err(error) if error.stop == Some(Stop::Deadline) => Err(self.timeout_error(error, name, limit)),
            Err(error) => Err(error),
        }
    }

    /// Says which limit was exceeded, and what the code was waiting for.
    fn timeout_error(&self, mut error: Box<ScriptError>, name: &str, limit: TimeLimit) -> Box<ScriptError> {
        let (kind, mut message, hint) = if limit.is_run_deadline(&self.context().deadline) {
            let message = format!("the deadline of all tests passed before the end of {name}");
            ("test.deadline", message, "--deadline sets the time limit of all tests")
        } else {
            let message = format!("{name} took longer than {} s", limit.timeout.as_secs_f64());
            (TIMEOUT_KIND, message, "--test-timeout sets the time limit of a test")
        };

        let call = self.context().extension::<TimeoutTrace>().waiting_call();
        if let Some(wait) = self.test_registry().take_interrupted_wait() {
            message += &format!(", waiting for: {}", wait.label);
            message.extend(wait.reason.map(|reason| format!("; last reason: {reason}")));
        } else if let Some(call) = &call {
            message += &format!(", waiting in {}", call.function);
        }

        // after a `try` around the call, the error has the place at which the script went on
        let location = call.and_then(|call| call.location);
        if let Some(location) = location.filter(|location| !location.source.starts_with(SOURCE_PREFIX)) {
            error.location = Some(location);
        }

        error.kind = kind.to_owned();
        error.message = message;
        error.hint = Some(hint.to_owned());
        self.adapt_hint(error)
    }

    /// The failure for an error of a script; after a timeout, with what the servers are doing.
    pub(crate) fn failure(&self, phase: Phase, error: ScriptError, settings: &TestSettings) -> Failure {
        let mut failure = Failure::new(phase, error);
        let may_debug = self.context().require(Permission::Processes).is_ok();
        if failure.error.kind == TIMEOUT_KIND && may_debug {
            let monitor = IncidentMonitor::new(settings.output_directory.clone());
            let hangs = monitor.hangs(&self.clusters(), &|| self.is_cancelled() || settings.has_ended());
            failure
                .sections
                .extend(hangs.into_iter().map(crash_analysis::hang_section));
        }
        failure
    }

    /// Cluster of the target.
    pub(crate) fn cluster(&self) -> Option<Cluster> {
        self.context().extension::<Clusters>().current().ok().cloned()
    }

    /// A handle that keeps the servers running after the end of this host.
    pub(crate) fn keep_cluster(&self) -> Option<KeptCluster> {
        let cluster = detached(&self.cluster()?).restrict_hosts(None);
        Some(KeptCluster {
            agents: endpoints(&cluster, Role::Agent)?,
            coordinators: endpoints(&cluster, Role::Coordinator)?,
            cluster,
        })
    }

    /// The cluster of the target, and those that the file has launched.
    pub(crate) fn clusters(&self) -> Vec<Cluster> {
        self.context()
            .extension::<Clusters>()
            .started_clusters()
            .iter()
            .map(detached)
            .collect()
    }

    /// The current test and its soft checks.
    pub(crate) fn test_registry(&self) -> Arc<TestRegistry> {
        self.context().extension()
    }

    /// Ends the test and returns the failures of its soft checks.
    pub(crate) fn end_test(&self) -> Vec<ScriptError> {
        let failures = self.test_registry().end();
        failures
            .into_iter()
            .map(|failure| self.explain_check(failure))
            .collect()
    }

    fn explain_check(&self, failure: TestFailure) -> ScriptError {
        let error = EvalAltResult::ErrorRuntime(failure.error.into(), failure.position);
        self.explain(&error, &failure.source.unwrap_or_default())
    }
}

fn endpoints(cluster: &Cluster, role: Role) -> Option<Vec<String>> {
    let servers = cluster.servers_with(role).ok()?;
    Some(servers.into_iter().map(|server| server.endpoint).collect())
}

/// A handle that the deadline of the test, which may have passed, does not limit.
fn detached(cluster: &Cluster) -> Cluster {
    cluster.with_deadline(cluster.deadline().independent())
}

pub(crate) fn panic_error(panic: &(dyn Any + Send)) -> ScriptError {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    let text = text.or_else(|| panic.downcast_ref::<&str>().copied());
    let message = format!("the program panicked: {}", text.unwrap_or("unknown reason"));
    ScriptError::new("test.panicked", message)
        .with_hint("this is a bug in the program or in its added functions, not in the test")
}
