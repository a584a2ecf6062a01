//! The state of a cluster at a glance: what `status`, `shards`, `servers`, `jobs`, `size` and the page show.
//!
//! Harm, causes and next steps are the findings of [`diagnose`]; this module only assigns them to collections and
//! shards, and dates them.

mod collections;
mod headline;
mod jobs;
mod report;
mod servers;
mod since;
mod size;

use agencysh_model::{Lease, Snapshot};

pub use jobs::job_summaries;
pub use report::{
    CollectionHealth, DatedFinding, JobSummary, Overview, ReplicaCounts, ReplicaHealth, ReplicaState, ServerHealth,
    ShardHealth,
};
pub use servers::server_health;
pub use size::{Subtree, TreeSize, tree_size};

use crate::waiting;
use crate::{Event, Impact, diagnose};

/// Assesses a cluster. `events` are the events up to the snapshot, oldest first, and may be empty. They are used to
/// date the problems for which the tree has no timestamp.
pub fn overview(snapshot: &Snapshot, events: &[Event]) -> Overview {
    Overview {
        jobs: job_summaries(snapshot),
        ..overview_without_jobs(snapshot, events)
    }
}

/// Like [`overview()`], but leaves [`Overview::jobs`] empty, which saves explaining each job.
pub fn overview_without_jobs(snapshot: &Snapshot, events: &[Event]) -> Overview {
    let findings = diagnose(snapshot, &[]).into_iter();
    let problems: Vec<DatedFinding> = findings
        .map(|finding| DatedFinding {
            finding,
            since: None,
            after: None,
        })
        .collect();
    let collections = collections::collections(snapshot, &problems);

    let mut overview = Overview {
        headline: headline::headline(snapshot, &problems, &collections),
        impact: problems.first().map(|problem| problem.finding.impact),
        time: snapshot.now,
        supervision: supervision(snapshot),
        problems,
        collections,
        servers: server_health(snapshot),
        jobs: Vec::new(),
    };
    overview.date_problems(snapshot, events);
    overview
}

impl Overview {
    /// Returns whether events could date a problem whose start time is still unknown.
    pub fn needs_events(&self) -> bool {
        self.problems.iter().any(since::needs_events)
    }

    /// Recomputes the start time of each problem, for callers that read the log only if the tree lacks the times.
    pub fn date_problems(&mut self, snapshot: &Snapshot, events: &[Event]) {
        since::set_onsets(&mut self.problems, snapshot, events);
    }
}

impl DatedFinding {
    /// Returns whether something does not work, or is less safe than intended.
    pub fn is_harmful(&self) -> bool {
        self.finding.impact <= Impact::Degraded
    }
}

fn supervision(snapshot: &Snapshot) -> Option<String> {
    let tree = &snapshot.tree;
    // If the supervision is not running, the tree still shows its last mode.
    let state = if snapshot.agents.is_supervision_disabled() {
        "disabled"
    } else if waiting::has_no_leader(snapshot) {
        "stopped, as the agency has no leader"
    } else if let Lease::Active { .. } = tree.maintenance(snapshot.now) {
        "in maintenance"
    } else {
        match tree.node("Supervision/State/Mode").string()? {
            "Normal" if snapshot.supervision_pause().is_some() => {
                "waiting after an election: a new leader gives the servers up to 55 s for a heartbeat"
            }
            "Normal" => "running",
            mode => return Some(format!("stopped in mode {mode}")),
        }
    };
    Some(state.to_owned())
}
