//! The runner's services for a test that another framework runs, such as pytest: its timeline, its dump, and healing.
//!
//! Such a test does not run in a host of the runner. A host on the same servers is its recorder instead (see
//! `agencysh_control::RecorderSlot`), and is passed to each step here.

use std::path::Path;
use std::rc::Rc;

use agencysh_natives::activity::Activity;
use agencysh_runtime::link::ScriptLine;
use agencysh_runtime::script::{Location, ScriptError};

use crate::healing::{self, ActiveFaults};
use crate::host::{HostResult, ScriptHost};
use crate::own_changes::OwnChanges;
use crate::test_host::TestHost;
use crate::timeline::TestStart;
use crate::{TestResult, TestSettings, Verdict, cluster_checks, failure_dump};

/// What the runner knows of the beginning of such a test.
#[derive(Debug)]
pub struct ExternalTest {
    begin: TestStart,
    /// `None` if the servers did not respond.
    faults_before: Option<ActiveFaults>,
    settings: TestSettings,
}

impl ExternalTest {
    /// Notes the state of the servers, and starts the timeline. `line` returns the line of the test that is running on
    /// the calling thread.
    ///
    /// # Errors
    /// The servers do not start, or are known only by an endpoint that does not respond.
    pub fn begin(host: Rc<dyn ScriptHost>, line: fn() -> Option<ScriptLine>) -> HostResult<Self> {
        let host = TestHost(host);
        let settings = TestSettings::default();
        host.connect(&settings)?;
        OwnChanges::observe(&host);
        Activity::enable_with_lines(&host.context().control, line);

        Ok(Self {
            faults_before: cluster_checks::take_snapshot(&host).map(|state| state.faults),
            begin: TestStart::now(&host),
            settings,
        })
    }

    /// Returns a result with the timeline and the notes of the test `name`, which has just failed in `line` of `file`.
    /// Writes the dump and the whole timeline to `folder`.
    pub fn explain_failure(
        &self,
        host: Rc<dyn ScriptHost>,
        name: &str,
        file: &Path,
        line: Option<usize>,
        folder: &Path,
    ) -> TestResult {
        let host = TestHost(host);
        let mut failure = ScriptError::default();
        failure.location = line.map(|line| Location {
            source: file.to_string_lossy().into_owned(),
            line,
            column: None,
            text: None,
        });

        let mut result = TestResult::new(name, Verdict::Failed);
        let (timeline, notes) = self.begin.timeline(&host, Some(&failure));
        result.timeline = timeline;
        result
            .notes
            .extend(self.faults_before.as_ref().and_then(ActiveFaults::note));
        result.notes.extend(notes);

        let function = name.split_once("::").map_or(name, |(_file, function)| function);
        let stem = failure_dump::dump_stem(file, function);
        failure_dump::write_files(&host, folder, stem, self.settings.timeout, &mut result);
        result
    }

    /// Returns whether the test has changed anything on these servers, or has had a request to them fail.
    pub fn has_steps(host: &dyn ScriptHost) -> bool {
        let recording = Activity::of(&host.context().control).recording();
        let mut requests = recording.writes.iter().chain(&recording.requests);
        !recording.changes.is_empty() || requests.any(|step| step.line.is_some())
    }

    /// Restores the state before the test, and adds to `notes` what that took. Returns whether later tests can run.
    pub fn heal(&self, host: Rc<dyn ScriptHost>, notes: &mut Vec<String>) -> bool {
        let before = self.faults_before.as_ref();
        // If the servers were down before the test, a fixture wants them so.
        healing::heal_after_test(&TestHost(host), before, &self.settings, notes) || before.is_none()
    }

    /// Returns whether somebody else has ended the faults that [`Self::heal`] could not. Changes nothing.
    pub fn has_recovered(&self, host: Rc<dyn ScriptHost>) -> bool {
        let before = self.faults_before.clone().unwrap_or_default();
        cluster_checks::take_snapshot(&TestHost(host)).is_some_and(|now| now.faults.is_within(&before))
    }
}
