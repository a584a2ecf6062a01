//! Typed view of the parts of the agency's tree that describe a cluster; readers are strict.
//!
//! * `collection`: `Target|Plan|Current/Collections` and `CollectionGroups`
//! * `job`: `Target/ToDo|Pending|Finished|Failed`
//! * `log`: `Target|Plan|Current/ReplicatedLogs`
//! * `paths`: paths in the tree
//! * `timestamp`: timestamps as strings
//! * `transaction`: builder for write transactions
//! * `tree`: typed access to snapshots of the tree, and their differences
//!
//! Paths are absolute and begin with `/arango`.

pub mod collection;
pub mod job;
mod lock;
pub mod log;
pub mod paths;
pub mod replication1;
pub mod timestamp;
pub mod transaction;
pub mod tree;

pub use collection::{GroupPlan, GroupTarget, MutableAttributes, ShardSheaf};
pub use job::{Job, JobState};
pub use lock::Lock;
pub use log::{
    CurrentLeader, CurrentSupervision, LocalStatus, LogCurrent, LogImplementation, LogName,
    LogPlan, LogPlanConfig, LogProperties, LogTarget, LogTargetConfig, LogTerm, ParticipantFlags,
    ParticipantState, Participants, ParticipantsConfig, ServerInstance, StatusReportEntry,
    TermIndex,
};
pub use paths::{LATEST_ID, MAINTENANCE};
pub use tree::{HealthStatus, Tree, child_str, in_maintenance, is_valid_key};

use std::sync::Arc;

pub use transaction::Transaction;

/// The id of a server, such as `PRMR-` and a UUID.
pub type ServerId = Arc<str>;
