//! Tells a wait that is about to time out whether its log is stalled together with others.
//!
//! That takes a read of all logs, which a wait must not cost otherwise. After the timeout, no request is possible any
//! more, so the search is made once, shortly before it.

use std::cell::OnceCell;
use std::time::{Duration, Instant};

use agencysh_client::{AgencyClient, ClientError};
use agencysh_model::{LivenessReport, Log, Scope, Snapshot, Stall, paths};
use agencysh_runtime::prelude::*;

use crate::advice_target;

/// The search is made when this much time is left, but never in the first half of a wait.
const SEARCH_LEAD_TIME: Duration = Duration::from_secs(3);

/// The search of one wait.
pub(super) struct StallSearch<'a> {
    run: &'a Run,
    agency: &'a AgencyClient,
    began: Instant,
    found: OnceCell<Vec<Stall>>,
}

impl<'a> StallSearch<'a> {
    pub(super) fn new(run: &'a Run, agency: &'a AgencyClient) -> Self {
        Self {
            run,
            agency,
            began: run.control.environment().now(),
            found: OnceCell::new(),
        }
    }

    /// Returns the advice of `doctor` if the wait is near its end, and one of these logs is stalled.
    pub(super) fn advice<'t>(
        &self,
        logs: impl IntoIterator<Item = Log<'t>>,
        liveness: &LivenessReport,
    ) -> Option<String> {
        let control = &self.run.control;
        let remaining = control.clamp(control.operation_remaining()?);
        if remaining > SEARCH_LEAD_TIME.min(control.environment().since(self.began)) {
            return None;
        }

        for log in logs.into_iter().filter(|log| log.is_term_unconfirmed()) {
            // The advice is only an addition, so a search that fails is no error of the wait.
            let stalls = self
                .found
                .get_or_init(|| self.search(remaining / 2, liveness).unwrap_or_default());
            if let Some(stall) = stalls.iter().find(|stall| stall.logs.contains(&log.name())) {
                return Some(stall.advice.text_for(&advice_target(self.run, self.agency)));
            }
        }
        None
    }

    fn search(&self, timeout: Duration, liveness: &LivenessReport) -> Result<Vec<Stall>, ClientError> {
        let agency = self.agency.clone().with_timeout(timeout);
        let now = agency.cluster_time()?;

        let mut scope = Scope::servers();
        scope.add([
            paths::TARGET_LOGS,
            paths::PLAN_LOGS,
            paths::CURRENT_LOGS,
            paths::PLAN_DATABASES,
        ]);
        agency.evaluate_from(scope, |tree| {
            let snapshot = Snapshot {
                tree: tree.with_liveness(liveness.clone()),
                now,
                ..Snapshot::default()
            };
            snapshot.stalls()
        })
    }
}
