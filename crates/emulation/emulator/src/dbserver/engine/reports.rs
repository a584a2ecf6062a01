//! Reports to Current.
//!
//! Each report has the planned term as a precondition, so that a late one cannot recreate a deleted log.

use std::time::Duration;

use agencysh_client::Outcome;
use agencysh_model::{LogName, Transaction};
use tokio::time::Instant;

use super::{EngineCommand, LogEngine};
use crate::environment;

/// Delay after a report that failed.
const RETRY_DELAY: Duration = Duration::from_millis(200);

impl LogEngine {
    /// Writes a report. Calls `handle` when the local tree has it, or when another attempt may succeed.
    fn write_report(&mut self, report: Transaction, handle: impl FnOnce(&mut Self) + Send + 'static) {
        let member = self.member.clone();
        let next_index = self.tree_index + 1;
        environment::spawn_in(&mut self.tasks, async move {
            match member.agency.write(report).await {
                Ok(Outcome::Applied { index }) => member.view.catch_up(index).await,
                // The report rests on an outdated tree, so a newer one is all that the next attempt needs.
                Ok(Outcome::PreconditionFailed) => {
                    let _ = tokio::time::timeout(RETRY_DELAY, member.view.wait_for_index(next_index)).await;
                }
                failure => {
                    log_debug!("the agency did not apply a report failure={failure:?}");
                    tokio::time::sleep(RETRY_DELAY).await;
                }
            }
            Box::new(handle) as EngineCommand
        });
    }

    /// Reports the state of a log if Current is outdated.
    pub(super) fn report_log(&mut self, name: &LogName, now: Instant) {
        let Some(running) = self.logs.get_mut(name) else { return };
        if running.is_ahead_of_plan {
            return;
        }
        // One report at a time, except for a new reboot id: until that is reported, the leader's requests are rejected.
        if running.is_reporting && !running.is_reboot_unreported {
            return;
        }

        running.is_reboot_unreported = false;
        let current = self.tree.get(&name.current());
        let delay = self.timing.commit_warning_delay;
        let report = running.participant.report(name, current, delay, now);
        running.is_reporting = report.is_some();
        let Some(report) = report else { return };

        let log = name.clone();
        self.write_report(report, move |engine| {
            if let Some(running) = engine.logs.get_mut(&log) {
                running.is_reporting = false;
                engine.dirty.insert(log);
            }
        });
    }

    /// Reports databases and shards where Current is outdated.
    pub(super) fn report_databases_and_shards(&mut self) {
        // The engine has not adopted a tree yet.
        if self.reboot_id == 0 {
            return;
        }

        let logs = &self.logs;
        let in_sync = |log: &LogName| {
            let participant = &logs.get(log).filter(|running| !running.is_ahead_of_plan)?.participant;
            Some((participant.term, participant.in_sync()?))
        };
        for (path, report) in self.reports.pending_reports(&self.tree, in_sync) {
            self.write_report(report, move |engine| engine.reports.report_completed(&path));
        }
    }
}
