//! Diagnosis of a cluster, on the [model](agencysh_model) of its agency's tree; no I/O.
//!
//! * [`diagnose`] returns the [`Finding`]s of a snapshot; [`explain`] says what one means.
//! * [`fix`] combines the fixes of findings into one [`Change`](agencysh_model::Change).
//! * [`overview()`] assigns the findings to collections and shards, dates them, and says why jobs wait.
//! * [`can_restart`] decides whether servers can go down without an outage.

mod cache;
mod checks;
mod deadlock;
mod diagnosis;
mod events;
mod finding;
mod overview;
mod restart;
#[cfg(test)]
mod tests;
mod waiting;

pub use diagnosis::{diagnose, explain, finding_ids, fix};
pub use events::{Event, EventFilter, EventKind, EventRecorder};
pub use finding::{Finding, Impact, Severity};
pub use overview::{
    CollectionHealth, DatedFinding, JobSummary, Overview, ReplicaCounts, ReplicaHealth, ReplicaState, ServerHealth,
    ShardHealth, Subtree, TreeSize, job_summaries, overview, overview_without_jobs, server_health, tree_size,
};
pub use restart::{RestartBlocker, RestartVerdict, can_restart};
