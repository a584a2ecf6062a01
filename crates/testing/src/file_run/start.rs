//! Creates the host of a file with its servers, and runs the phases `getOptions` and `runSetup`.
//!
//! Each phase is an extra run of the file's top-level statements (see `protocols`). `getOptions` needs a host of its
//! own, because its result decides how the servers for the tests are started.

use std::collections::HashSet;

use agencysh_natives::activity::Activity;
use agencysh_natives::testing::test::LoadPhase;
use agencysh_runtime::random::seed_generator;
use agencysh_runtime::script::ScriptError;

use super::file_host::ClusterRecord;
use super::{FileHost, FileRun};
use crate::host::RequestedServers;
use crate::kinds;
use crate::own_changes::OwnChanges;
use crate::protocols::{self, FileOptions};
use crate::script::TestScript;
use crate::test_host::TestHost;
use crate::{ClusterRequirements, Failure, Phase, cluster_checks, crash_analysis};

impl<'a> FileRun<'a> {
    /// Creates a host with its servers. Fails with the kind `test.skipped` if requirements are not met.
    pub(super) fn create_host(&mut self, script: &'a TestScript) -> Result<FileHost<'a>, Box<Failure>> {
        self.read_options(script)?;
        let requirements = &self.options.requirements(script);
        let host = self.new_host(requirements)?;
        self.check_phases(script, &host)?;

        let settings = self.runner.settings;
        self.result.is_simulated = host.cluster().is_some_and(|cluster| cluster.seed().is_some());
        host.connect(settings).map_err(|error| cluster_failure(*error))?;
        if self.runner.hosts.shares_servers()
            && let Some(reason) =
                cluster_checks::unmet_requirement(&host, requirements).map_err(|error| cluster_failure(*error))?
        {
            return Err(cluster_failure(ScriptError::new(kinds::TEST_SKIPPED, reason)));
        }

        if self.runner.hosts.shares_servers() {
            OwnChanges::observe(&host);
        }
        let cluster = ClusterRecord::start(&host, script, self.runner.hosts, settings);
        if self.is_in_doubt {
            agencysh_runtime::run_target::rules::begin_in_doubt(host.context());
        }
        Ok(FileHost {
            test_host: host,
            path: &self.file.path,
            script,
            settings,
            suites: Vec::new(),
            added_names: HashSet::new(),
            is_unusable: false,
            cluster,
        })
    }

    /// A host whose servers start when they are used.
    fn new_host(&mut self, requirements: &ClusterRequirements) -> Result<TestHost, Box<Failure>> {
        let request = RequestedServers {
            requirements,
            seed: self.result.seed,
            needs_network: self.runner.settings.keep,
        };
        match self.runner.hosts.create(&self.file.path, Some(request)) {
            Ok(host) => {
                seed_generator(host.context(), requirements.seed().unwrap_or(self.result.seed));
                Activity::enable(host.context());
                Ok(TestHost(host.into()))
            }
            Err(error) if error.kind == kinds::TEST_SKIPPED && !self.options.names.is_empty() => {
                Err(self.options_not_applied(&error.message))
            }
            Err(error) => Err(cluster_failure(*error)),
        }
    }

    /// Runs the phase `getOptions` if the file has it, once for all its hosts.
    fn read_options(&mut self, script: &TestScript) -> Result<(), Box<Failure>> {
        if !script.phases.contains(&LoadPhase::GetOptions) || self.options_host.is_some() {
            return Ok(());
        }

        let host = self.new_host(&script.requirements)?;
        let result = host.run_phase(LoadPhase::GetOptions, &self.file.path, script, self.runner.settings);
        let options = result.and_then(|value| FileOptions::read(&value));
        self.options = options.map_err(|error| Failure::new(Phase::Load, *error))?;

        // The statements before the options may have asked a server, for example for its edition.
        if !self.runner.hosts.shares_servers() {
            for cluster in &host.clusters() {
                let is_healthy = true;
                let notes = crash_analysis::stop_servers(cluster, is_healthy);
                self.result.notes.extend(notes);
            }
        }
        self.options_host = Some(host);
        Ok(())
    }

    /// Ends the file, because its tests are meaningless on servers without its options. They count as unsupported if
    /// the emulator's backend is the cause, and as skipped otherwise.
    fn options_not_applied(&mut self, cause: &str) -> Box<Failure> {
        if self.options_host.as_ref().is_some_and(TestHost::has_servers_in_process) {
            let feature = "server options from getOptions on simulated or embedded servers";
            self.unsupported.insert(feature.to_owned());
        }

        let reason = format!("its getOptions sets {}, but {cause}", self.options.names.join(", "));
        cluster_failure(ScriptError::new(kinds::TEST_SKIPPED, reason))
    }

    /// Skips the file if its phases cannot run on the servers of this host.
    fn check_phases(&mut self, script: &TestScript, host: &TestHost) -> Result<(), Box<Failure>> {
        if self.runner.hosts.shares_servers() {
            let cause =
                "running servers are left as they are; a run that starts arangod itself gives each file its own";
            if !self.options.names.is_empty() {
                return Err(self.options_not_applied(cause));
            }
            if script.phases.contains(&LoadPhase::RunSetup) {
                let reason = format!("its runSetup needs a restart, but {cause}");
                return Err(cluster_failure(ScriptError::new(kinds::TEST_SKIPPED, reason)));
            }
        }

        if host.has_servers_in_process() && self.options.needs_processes() {
            return Err(self.options_not_applied("servers inside this process have no command line"));
        }
        Ok(())
    }

    /// If the file has the phase `runSetup`, runs it and performs the restart that follows it.
    pub(super) fn run_setup(&mut self, mut host: FileHost<'a>) -> Result<FileHost<'a>, Box<Failure>> {
        if !host.script.phases.contains(&LoadPhase::RunSetup) {
            return Ok(host);
        }

        let result = protocols::run_setup(&host.test_host, host.path, host.script, &self.options, host.settings);
        let failure = result
            .err()
            .map(|error| host.test_host.failure(Phase::Load, *error, host.settings));
        self.note_unsupported(&host, failure.as_ref());
        self.result.output += &host.take_output();
        if let Some(failure) = failure {
            if failure.error.kind != kinds::TEST_SKIPPED {
                self.keep_cluster_if_requested(&host);
            }
            return Err(failure.into());
        }

        // The data written in this phase is meant to stay, and the phase may end with a crash.
        host.cluster.state_before_file = cluster_checks::take_snapshot(&host.test_host);
        host.cluster.tree_before_file = None;
        let clusters = host.test_host.clusters();
        for cluster in &clusters {
            cluster.take_new_crashes();
        }
        host.cluster.monitor.ignore_past_reports(&clusters);
        Ok(host)
    }
}

/// The failure of a file that does not get its servers.
fn cluster_failure(error: ScriptError) -> Box<Failure> {
    Box::new(Failure::new(Phase::Cluster, error))
}
