//! Checks what a file has left behind, and keeps, passes on or stops its servers.
//!
//! A cluster is *kept* if it stays as it was at a failure, for the user to inspect. It is passed on if all files share
//! it, or if this file has left its agency unchanged. Any other cluster is stopped here rather than just dropped, so
//! that what its sanitizers report at exit still counts for this file.

use agencysh_cluster::ServerWatch;
use agencysh_natives::{ScriptOwner, kill_children, with_causes};

use super::{FileHost, FileRun};
use crate::isolation::StateSnapshot;
use crate::{Failure, cluster_checks, crash_analysis, healing};

/// Why the remaining tests are skipped after a failure if [`crate::TestSettings::keep`] is set.
pub(super) const CLUSTER_KEPT: &str = "the cluster is kept as it was at the failure";

/// Returns whether the faults differ from those before the file. Servers that no longer respond count as a fault.
fn has_new_faults(host: &FileHost<'_>) -> bool {
    let Some(before) = &host.cluster.state_before_file else {
        return false;
    };
    cluster_checks::take_snapshot(&host.test_host).is_none_or(|now| now.faults != before.faults)
}

impl FileRun<'_> {
    /// Reports what the tests have left behind, and then keeps, passes on or stops the cluster.
    pub(super) fn finish_host(&mut self, host: &mut FileHost<'_>) {
        self.is_in_doubt = host.context().target.connections.is_in_doubt();
        self.report_other_processes(host);
        let leftovers = self.check_leftovers(host);
        self.result.failures.extend(leftovers);
        self.result.output += &host.take_output();

        if !self.result.failures.is_empty() {
            self.keep_cluster_if_requested(host);
        }
        self.undo_faults(host);
        if self.runner.hosts.shares_servers() {
            self.runner.mark_broken_cluster(&self.name, &self.result.failures);
        }

        let mut is_needed = self.runner.hosts.shares_servers();
        // A cluster that the file has left unchanged can be reused for the next file.
        if host.cluster.tree_before_file.is_some()
            && !host.is_unusable
            && !self.is_kept
            && host.cluster.tree_before_file == cluster_checks::agency_tree(&host.test_host)
        {
            host.test_host.offer_cluster();
            is_needed = true;
        }
        self.stop_servers(host, is_needed);
    }

    /// Reports the second clients and servers that have failed outside of a test.
    pub(super) fn report_other_processes(&mut self, host: &mut FileHost<'_>) {
        let of_scripts = host.end_scripts(ScriptOwner::File, &mut self.result.notes);
        self.result.failures.extend(of_scripts);
        self.result.failures.extend(host.lost_servers(ServerWatch::end_test));
        self.result.failures.extend(host.new_incidents());
    }

    /// Undoes the faults and the maintenance of a file, however it has ended, if its servers outlast the run. Unlike
    /// the healing after a test, this includes the faults of its hooks.
    pub(super) fn undo_faults(&mut self, host: &FileHost<'_>) {
        if self.is_kept || !self.runner.hosts.shares_servers() {
            return;
        }

        let has_passed = self.runner.interruption().is_none() && !self.result.has_failed();
        if has_passed && !has_new_faults(host) {
            return;
        }

        let Some(before) = &host.cluster.state_before_file else {
            let note = "faults are not undone, because the earlier state of the servers is unknown";
            self.result.notes.push(note.to_owned());
            return;
        };
        let (servers, actions) = match healing::end_faults(&host.test_host, &before.faults) {
            Ok((_, actions)) if actions.is_empty() => return,
            Ok(ended) => ended,
            Err(error) => {
                let note = format!("the runner could not undo all faults: {}", with_causes(&error));
                self.result.notes.push(note);
                return;
            }
        };
        let note = format!("during cleanup, the runner {}", actions.join(", "));
        self.result.notes.push(note);

        // The next file or run needs healthy servers, but an interrupted run has to end soon.
        if self.runner.interruption().is_none()
            && let Err(error) = healing::wait_until_good(&host.test_host, &servers, host.settings)
        {
            let note = format!("the cluster is not healthy after the cleanup: {}", with_causes(&error));
            self.result.notes.push(note);
        }
    }

    /// Stops the server processes of a file, and reports their leaks and crashes. `is_needed` says that other files
    /// still need the target's cluster.
    fn stop_servers(&mut self, host: &mut FileHost<'_>, is_needed: bool) {
        if self.is_kept || self.runner.interruption().is_some() {
            return;
        }

        let needed = if is_needed { host.test_host.cluster() } else { None };
        for cluster in &host.test_host.clusters() {
            if needed.as_ref() != Some(cluster) {
                let notes = crash_analysis::stop_servers(cluster, !host.is_unusable);
                self.result.notes.extend(notes);
            }
        }

        // Sanitizers report leaks only when a server has stopped.
        self.result.failures.extend(host.new_incidents());
    }

    /// Ends the file and leaves its servers as they are, if the settings ask for it.
    pub(super) fn keep_cluster_if_requested(&mut self, host: &FileHost<'_>) {
        if !self.runner.settings.keep || self.is_kept || self.runner.interruption().is_some() {
            return;
        }

        self.is_kept = true;
        if self.runner.hosts.shares_servers() {
            self.runner.give_up_cluster(CLUSTER_KEPT.to_owned());
        } else {
            self.result.kept = host.test_host.keep_cluster();
        }
    }

    /// Returns failures for what the file has left behind, and kills its remaining child processes. Checks that could
    /// not be completed go directly into the result. A cluster that is thrown away is checked only in a strict run.
    fn check_leftovers(&mut self, host: &FileHost<'_>) -> Vec<Failure> {
        let skipped_checks = [
            host.settings.skipped_checks.as_slice(),
            host.script.skipped_checks.as_slice(),
        ];
        let checks_cluster = host.settings.strict || self.runner.hosts.shares_servers();

        if checks_cluster && host.cluster.state_before_file.is_none() {
            let note = "leftovers on the servers are not checked, because their state could not be read";
            self.result.notes.push(note.to_owned());
        }

        // Crashed servers leave objects behind, but have been reported already.
        let can_compare = !host.cluster.has_crashed && !self.is_kept && self.runner.interruption().is_none();
        let mut remaining = match &host.cluster.state_before_file {
            Some(before) if checks_cluster && can_compare => {
                cluster_checks::remaining_objects(&host.test_host, before, &skipped_checks)
            }
            _ => StateSnapshot::default(),
        };

        // Child processes are not stopped with the cluster.
        for child in kill_children(host.context()) {
            remaining.add("processes", format!("the child {child}"));
        }

        let remaining = remaining.without_checks(&skipped_checks);
        let (failures, notes) = remaining.incomplete_checks();
        self.result.failures.extend(failures);
        self.result.notes.extend(notes);

        remaining.failures(&host.cluster.first_seen)
    }
}
