//! An emulator of `arangod`: agents with the agency's HTTP API, DB-servers and coordinators.

use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};

pub mod agent;
mod atomic_file;
pub mod cluster;
mod coordinator;
mod dbserver;
pub(crate) mod directory_lock;
mod embedded;
mod initial_tree;
mod member;
mod partition;
mod port_reservation;
pub mod process;
mod supervision;
mod tasks;
pub mod temporary_folder;
pub mod web;

pub use embedded::{
    AgencyContents, ClusterConfig, ClusterSize, EmbeddedAgency, EmbeddedCluster,
    EmbeddedServerStatus, ServerState,
};
pub use member::{MemberConfig, MemberError, MemberRole, MemberTiming, UnknownMemberRole};
pub use partition::{Link, Network};
#[doc(hidden)]
pub use supervision::InMemoryLogSupervision;

use agencysh_client::lock;
use initial_tree::initial_tree;

/// The version of ArangoDB that servers report by default.
pub const ARANGODB_VERSION: &str = "3.12.7";

/// Error of an embedded agency or cluster.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum EmulatorError {
    /// Raft needs an odd number of agents.
    #[error("the number of agents must be odd, not {agents}")]
    PoolSize { agents: usize },
    /// The tokio runtime cannot be created.
    #[error("cannot start worker threads for the agents")]
    Runtime(#[source] std::io::Error),
    /// A loopback port cannot be bound.
    #[error("cannot listen on a loopback port")]
    Port(#[source] std::io::Error),
    /// An agent cannot be started.
    #[error("cannot start an agent")]
    Agent(#[from] agent::AgentError),
    /// The data directory of an agent cannot be used.
    #[error("cannot use the data directory of an agent")]
    Disk(#[from] agent::DataDirectoryError),
    /// The first election did not succeed in time.
    #[error("the agents elected no leader within {after:?}")]
    NoLeader { after: Duration },
    /// An agent without a data directory has lost its vote and log, so a restart would break Raft.
    #[error("agent {id} has no data directory, so it cannot be restarted")]
    NotPersistent { id: String },
    /// The temporary directory for the servers' data cannot be created.
    #[error("cannot create a temporary directory for the servers")]
    DataDirectory(#[source] std::io::Error),
    /// A DB-server or coordinator cannot be started.
    #[error("cannot start a cluster member")]
    Member(#[source] Arc<MemberError>),
    /// A DB-server or coordinator did not register in time.
    #[error("{id} did not register in the agency within {after:?}")]
    RegistrationTimeout { id: String, after: Duration },
    /// Coordinators and DB-servers did not create the system collections in time.
    #[error("the system collections were not created within {after:?}")]
    BootstrapTimeout { after: Duration },
    /// No server has this id or name.
    #[error("no server is called '{id}'")]
    UnknownServer { id: String },
    /// A server appears in two groups of a partition.
    #[error("'{id}' is named twice: a server can be in one group only")]
    DuplicateServer { id: String },
    /// The action is impossible in the server's current state. `action` is a past participle, such as `paused`.
    #[error("{id} cannot be {action}: it is {state}")]
    WrongState { id: String, action: &'static str, state: ServerState },
    /// The worker threads of an agent did not stop in time.
    #[error("the agent is still busy after {after:?} and cannot be suspended")]
    NotSuspended { after: Duration },
    /// The agency has been shut down.
    #[error("the agency has been shut down")]
    Stopped,
}

/// Enough worker threads that heartbeats continue while some are busy with large values.
const WORKER_THREADS: usize = 6;

/// Threads for large bodies and snapshots; further blocking tasks are queued.
const MAX_BLOCKING_THREADS: usize = 8;

/// Trees may be nested hundreds of levels deep.
const STACK_BYTES: usize = 8 << 20;

/// Creates the tokio runtime of a server.
fn runtime(thread_name: &str, worker_threads: usize) -> std::io::Result<Runtime> {
    Builder::new_multi_thread()
        .worker_threads(worker_threads)
        .max_blocking_threads(MAX_BLOCKING_THREADS)
        .thread_name(thread_name)
        .thread_stack_size(STACK_BYTES)
        .enable_all()
        .build()
}
