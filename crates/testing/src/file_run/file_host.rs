//! The host in which a file runs.

use std::collections::{BTreeMap, HashSet};
use std::path::Path;
use std::sync::Arc;

use agencysh_cluster::{IncidentKind, IncidentMonitor, ServerWatch, WatchPause};
use agencysh_js::loader::PortHeader;
use agencysh_natives::testing::test::{SuiteCounts, TestSuite};
use agencysh_natives::{ScriptOwner, end_scripts};
use agencysh_runtime::NativeContext;
use agencysh_runtime::script::ScriptError;
use agencysh_runtime::source::Sources;
use serde_json::Value;

use crate::isolation::StateSnapshot;
use crate::kinds;
use crate::script::TestScript;
use crate::test_host::TestHost;
use crate::{Failure, HostFactory, Phase, TestSettings, cluster_checks, crash_analysis, failure_dump};

/// A host of a file, and the state of its cluster.
pub(crate) struct FileHost<'a> {
    pub(crate) test_host: TestHost,
    pub(crate) path: &'a Path,
    pub(crate) script: &'a TestScript,
    pub(crate) settings: &'a TestSettings,
    /// Suites that the file has added.
    pub(super) suites: Vec<TestSuite>,
    /// The names of the tests in `suites`.
    pub(super) added_names: HashSet<String>,
    /// Set after a timeout or a crash.
    pub(super) is_unusable: bool,
    pub(crate) cluster: ClusterRecord,
}

/// Identifies a group of tests with the same hooks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SuiteId {
    /// The tests and hooks that are functions of the file.
    FileFunctions,
    /// An index into the suites that the file has added.
    Added(usize),
}

/// The runner's observations of a cluster while one file uses it.
///
/// The runner compares the cluster with these snapshots to find the objects that a file has left behind, and the
/// faults that a failed test has injected. A snapshot is `None` if the servers did not respond.
pub(crate) struct ClusterRecord {
    /// The state before the file was loaded.
    pub(super) state_before_file: Option<StateSnapshot>,
    /// The agency's tree before the file was loaded. It is read only if later files may reuse the cluster.
    pub(super) tree_before_file: Option<Value>,
    /// The state after `set_up_all` or the previous test.
    pub(crate) state_before_test: Option<StateSnapshot>,
    /// For each new object, the test after which it was first seen.
    pub(super) first_seen: BTreeMap<String, String>,
    /// Finds crashes and sanitizer errors.
    pub(super) monitor: IncidentMonitor,
    /// Notices the end of servers whose processes the monitor cannot see.
    pub(super) watch: Option<ServerWatch>,
    /// Takes the place of `watch` for a file that may do anything to shared servers.
    _pause: Option<WatchPause>,
    /// Set once a crash has been reported.
    pub(super) has_crashed: bool,
}

impl ClusterRecord {
    /// Records the state of a cluster that the file has not used yet.
    pub(super) fn start(
        host: &TestHost,
        script: &TestScript,
        hosts: &dyn HostFactory,
        settings: &TestSettings,
    ) -> Self {
        let state_before_file = cluster_checks::take_snapshot(host);
        let tree_before_file = if hosts.reuses_clusters() {
            cluster_checks::agency_tree(host)
        } else {
            None
        };

        // Servers that were already running may have had sanitizer errors that this file did not cause.
        let mut monitor = IncidentMonitor::new(settings.output_directory.clone());
        if hosts.reuses_clusters() || hosts.shares_servers() {
            monitor.ignore_past_reports(&host.clusters());
        }

        let mut watch = None;
        let mut pause = None;
        if hosts.shares_servers()
            && let Some(cluster) = host.deployment()
        {
            let mut skipped_checks = settings.skipped_checks.iter().chain(&script.skipped_checks);
            if skipped_checks.any(|check| check == "servers") {
                pause = Some(ServerWatch::pause(&cluster));
            } else {
                watch = Some(host.watch(&cluster));
            }
        }

        Self {
            watch,
            _pause: pause,
            state_before_file,
            tree_before_file,
            state_before_test: None,
            first_seen: BTreeMap::new(),
            monitor,
            has_crashed: false,
        }
    }
}

impl FileHost<'_> {
    pub(super) fn context(&self) -> &Arc<NativeContext> {
        self.test_host.context()
    }

    /// As [`Self::take_output_of`], outside of tests.
    pub(super) fn take_output(&self) -> String {
        self.take_output_of("file")
    }

    /// Returns the output and log messages since the last call. A long output is shortened, and written to a file that
    /// is named after the test.
    pub(crate) fn take_output_of(&self, test: &str) -> String {
        let stem = failure_dump::dump_stem(self.path, test);
        let output = self.test_host.take_output();
        output.finish(self.context(), &self.settings.output_directory, &stem)
    }

    /// See [`crate::host::ScriptHost::end_test_interrupt`].
    pub(super) fn end_test_interrupt(&self) {
        self.test_host.end_test_interrupt();
    }

    /// Runs the file's statements. Whenever they wait for a suite, adds that suite and calls `run_suite`.
    pub(super) fn load(
        &mut self,
        mut run_suite: impl FnMut(&mut Self) -> Option<SuiteCounts>,
    ) -> Result<(), Box<Failure>> {
        let host = self.test_host.clone();
        let loaded = host.load(None, self.path, self.script, self.settings, |suite| {
            self.add_suite(suite);
            run_suite(self)
        });

        let (_, added) = loaded
            .map_err(|error| host.failure(Phase::Load, *error, self.settings))
            .inspect_err(|failure| host.pause_at(Some(failure), self.settings))?;
        for suite in added {
            self.add_suite(suite);
        }
        Ok(())
    }

    /// A test whose name is taken gets the name of its suite appended, or a number if that is not enough.
    fn add_suite(&mut self, mut suite: TestSuite) {
        for (name, _) in &mut suite.tests {
            if self.has_test(name) && !suite.name.is_empty() {
                *name = format!("{name}_{}", suite.name);
            }

            let base = name.clone();
            let mut number = 1;
            while self.has_test(name) {
                number += 1;
                *name = format!("{base}_{number}");
            }
            self.added_names.insert(name.clone());
        }
        self.suites.push(suite);
    }

    /// Returns whether a test is in a suite, or is a function that the runner calls by itself.
    pub(super) fn has_test(&self, name: &str) -> bool {
        let is_function = !self.script.runs_own_tests && self.script.has_test(name);
        is_function || self.added_names.contains(name)
    }

    /// Errors for the scripts in use, modules included, whose JavaScript has changed since their translation.
    pub(super) fn outdated_translations(&self) -> Vec<ScriptError> {
        let sources = self.test_host.context().extension::<Sources>();
        let mut errors = Vec::new();
        for name in sources.names() {
            let script = Path::new(&name);
            if sources.is_users_rhai(&name)
                && let Some(text) = sources.text(&name)
                && let Some(header) = PortHeader::read(script, &text)
            {
                errors.extend(header.outdated_error(script));
            }
        }
        errors
    }

    /// Returns the suite that contains a test.
    pub(crate) fn suite_of(&self, test: &str) -> SuiteId {
        let has_test = |suite: &TestSuite| suite.tests.iter().any(|(name, _)| name == test);
        match self.suites.iter().position(has_test) {
            Some(index) => SuiteId::Added(index),
            None => SuiteId::FileFunctions,
        }
    }

    /// Returns the closures of a suite; `None` if it consists of the file's functions.
    pub(crate) fn added_suite(&self, suite: SuiteId) -> Option<&TestSuite> {
        match suite {
            SuiteId::FileFunctions => None,
            SuiteId::Added(index) => self.suites.get(index),
        }
    }

    /// Returns a failure for each crash and sanitizer error since the last call.
    pub(crate) fn new_incidents(&mut self) -> Vec<Failure> {
        let interrupted = || self.test_host.is_cancelled() || self.settings.has_ended();
        let incidents = self
            .cluster
            .monitor
            .new_incidents(&self.test_host.clusters(), &interrupted);
        self.cluster.has_crashed |= incidents.iter().any(|incident| incident.kind == IncidentKind::Crash);
        incidents.into_iter().map(crash_analysis::failure).collect()
    }

    /// Returns a failure for each attached server that `check` finds to be gone.
    pub(crate) fn lost_servers(&mut self, check: fn(&ServerWatch) -> Vec<String>) -> Vec<Failure> {
        // Ctrl-C also reaches the servers of a harness.
        if self.test_host.is_cancelled() || self.settings.has_ended() {
            return Vec::new();
        }
        let lost = self.cluster.watch.as_ref().map(check).unwrap_or_default();
        self.cluster.has_crashed |= !lost.is_empty();
        let failure = |message| Failure::new(Phase::Cluster, ScriptError::new(kinds::CLUSTER_CRASHED, message));
        lost.into_iter().map(failure).collect()
    }

    /// Ends the second clients of a test or of the file. Returns their failures, and notes those that were running.
    pub(crate) fn end_scripts(&self, owner: ScriptOwner, notes: &mut Vec<String>) -> Vec<Failure> {
        let ended = end_scripts(self.test_host.context(), owner);
        for script in ended.unfinished {
            notes.push(format!("{script} was still running, and has been ended"));
        }
        let failures = ended.failures.into_iter();
        failures.map(|error| Failure::new(Phase::Check, error.into())).collect()
    }

    /// Records the state of the cluster with which the first test of a suite is compared.
    pub(super) fn record_state_before_tests(&mut self) {
        self.cluster.state_before_test = cluster_checks::take_snapshot(&self.test_host);
    }

    /// Notes the objects that have appeared during a test, so that a failure can name that test.
    pub(super) fn record_new_objects(&mut self, test: &str) {
        let now = cluster_checks::take_snapshot(&self.test_host);
        if let (Some(last), Some(now)) = (&self.cluster.state_before_test, &now) {
            for object in now.added_since(last).objects() {
                self.cluster
                    .first_seen
                    .entry(object.clone())
                    .or_insert_with(|| test.to_owned());
            }
        }
        self.cluster.state_before_test = now;
    }
}
