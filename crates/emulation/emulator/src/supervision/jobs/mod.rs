//! Jobs: work that takes several rounds, from `ToDo` through `Pending` to `Finished` or `Failed`.
//!
//! * `runner`: executes all jobs of a round, and removes old ones
//! * `eligibility`: the shards that jobs work on, and the servers that may get them
//! * `return_leadership`: undoes leader changes after a restart
//! * `lost_shards`: removes reports about dropped collections
//!
//! The types: `clean_out_server` (also `resignLeadership`; creates jobs if there are more DB-servers than requested),
//! `failed_server` (also `failedLeader` and `failedFollower`), `followers` (`addFollower` and `removeFollower`),
//! `move_shard` (and `move_shard_replication1`) and `reconfigure_log`.
//!
//! Start with `runner`. It and the job types call each other, because a job can abort a job of any other type.

mod clean_out_server;
mod eligibility;
mod failed_server;
mod followers;
mod lost_shards;
mod move_shard;
mod move_shard_replication1;
mod reconfigure_log;
mod return_leadership;
mod runner;

#[cfg(test)]
mod tests;

use agencysh_model::Lock;
use move_shard::{MoveShard, finish_move};
use reconfigure_log::{read_target, wait_for_convergence};
use return_leadership::finish_and_return_leadership;
use runner::{EarlyExit, JobContext, ShardParameters, StepResult};

pub(super) use clean_out_server::shrink_cluster;
pub(super) use followers::ReplicationFactorCheck;
pub(super) use lost_shards::remove_lost_shards;
pub(super) use return_leadership::return_leadership;
pub(super) use runner::JobRunner;
