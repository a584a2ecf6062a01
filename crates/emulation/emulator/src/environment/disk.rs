//! The disk of a server in this process.

use std::sync::{Arc, OnceLock};

use agencysh_model::ServerId;

use crate::agent::raft::emulated_disk::AgentDisk;
use crate::dbserver::{LogDisk, ShardDisk};

/// The data that a server in this process keeps over a restart, in memory and without a file format. It knows which
/// writes have been synced, so that a crash of the machine can be imitated. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct EmulatedDisk {
    pub(crate) agent: AgentDisk,
    /// Id of a DB-server or coordinator.
    pub(crate) member_id: Arc<OnceLock<ServerId>>,
    pub(crate) logs: LogDisk,
    pub(crate) shards: ShardDisk,
}
