//! The host that gives a test of another framework the services of the runner.

use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use agencysh_cluster::BackendKind;
use agencysh_control::RecorderSlot;
use agencysh_runtime::link::ScriptLine;
use agencysh_testing::{ExternalTest, ScriptHost};

use super::hosts::RecordingHost;
use super::{TestResult, TestRunCancelHandle};
use crate::{Host, HostError, Permissions};

/// Watches one test on the servers of a host, from [`Self::begin`] until [`Self::end`].
#[derive(derive_more::Debug)]
#[debug("TimelineRecorder")]
pub struct TimelineRecorder {
    host: Arc<Host>,
    slot: Arc<RecorderSlot>,
    test: ExternalTest,
}

/// Makes the scripts and handles of a host report to the recorder in a slot.
pub fn report_to_recorder(host: &Host, slot: &Arc<RecorderSlot>) {
    host.context.control.services().report_to(slot);
}

impl TimelineRecorder {
    /// Becomes the recorder in `slot`, for a test on the servers of `host`. `line` returns the line of the test that is
    /// running on the calling thread.
    ///
    /// # Errors
    /// The servers are out of reach, or belong to another process.
    pub fn begin(host: &Host, slot: Arc<RecorderSlot>, line: fn() -> Option<ScriptLine>) -> Result<Self, HostError> {
        host.owner.check()?;
        let mut builder = host.builder.clone().permissions(Permissions::all());
        if let Ok(cluster) = host.cluster() {
            builder = builder.target(cluster);
        }
        builder.modules.clear();
        let builder = builder.cancel(&TestRunCancelHandle::default());
        let host = Arc::new(builder.without_output().build()?);

        let test = ExternalTest::begin(runner_host(&host), line).map_err(|error| HostError::from(*error))?;
        slot.set(Some(host.context.control.clone()));
        Ok(Self { host, slot, test })
    }

    /// See [`ExternalTest::explain_failure`].
    pub fn explain_failure(&self, name: &str, file: &Path, line: Option<usize>, folder: &Path) -> TestResult {
        self.slot
            .add_secrets_to(self.host.context.control.services().credentials());
        self.test
            .explain_failure(runner_host(&self.host), name, file, line, folder)
    }

    /// See [`ExternalTest::has_steps`].
    pub fn has_steps(&self) -> bool {
        ExternalTest::has_steps(&*runner_host(&self.host))
    }

    /// Ends the recording, restores the state before the test, and returns whether that has succeeded, with its notes.
    pub fn heal(&self) -> (bool, Vec<String>) {
        self.end();
        let mut notes = Vec::new();
        (self.test.heal(runner_host(&self.host), &mut notes), notes)
    }

    /// See [`ExternalTest::has_recovered`].
    pub fn has_recovered(&self) -> bool {
        self.test.has_recovered(runner_host(&self.host))
    }

    /// Returns whether somebody else has started the servers.
    pub fn is_attached(&self) -> bool {
        let cluster = self.host.cluster().ok();
        cluster.is_none_or(|cluster| cluster.0.backend().kind() == BackendKind::Attached)
    }

    /// Ends the recording.
    pub fn end(&self) {
        self.slot.set(None);
    }

    /// Returns a function that ends the waits of this recorder for good.
    pub fn canceller(&self) -> impl Fn() + Send + Sync + use<> {
        let cancel = self.host.cancel.clone();
        move || cancel.cancel()
    }
}

fn runner_host(host: &Arc<Host>) -> Rc<dyn ScriptHost> {
    Rc::new(RecordingHost::of(Arc::clone(host)))
}
