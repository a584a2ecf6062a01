//! ArangoDB clusters for tests. Start with [`Cluster`]. It has [`Server`]s, each with a [`Role`] and a [`State`], and
//! works the same whichever [`Backend`] runs them:
//!
//! | Backend | Servers | Clock, network | File |
//! |---|---|---|---|
//! | `simulated` | the emulator, on one thread | virtual, in memory, seeded | `in_process` |
//! | `embedded` | the emulator, in this process | real, loopback | `in_process` |
//! | `processes` | the emulator, or arangod | real | `processes/` |
//! | `attached` | whatever someone else has started | real | `attached/`, `discovered`, `snapshot` |
//!
//! `error` and `options` also cover the backend `processes`, and so depend on that module. [`writer`] puts a cluster
//! under load.

mod attached;
mod backend;
mod cluster;
mod crash_analysis;
mod discovered;
mod dump;
mod error;
#[cfg(feature = "emulator")]
mod in_process;
#[cfg(feature = "emulator")]
mod launch;
mod layout;
mod observation;
#[cfg(feature = "emulator")]
mod options;
#[cfg(feature = "emulator")]
pub mod processes;
mod readiness;
mod server;
mod server_watch;
#[cfg(feature = "emulator")]
mod snapshot;
mod tool;
mod topology;
pub mod version_cache;
pub mod writer;

pub use agencysh_client::ServerAccess;
pub use attached::{Attachment, ServerControl, listed_servers};
pub use backend::{Backend, BackendKind, Capabilities, program_from_environment};
pub use cluster::Cluster;
pub use crash_analysis::{IncidentKind, IncidentMonitor, ServerIncident};
pub use error::ClusterError;
#[cfg(feature = "emulator")]
pub use in_process::EmulatorSettings;
#[cfg(feature = "emulator")]
pub use options::{LaunchError, LaunchOptions, OnCrash, ServerOption};
pub use server::{Action, Crash, Exit, Fault, Role, Server, State, servers_in};
pub use server_watch::ServerWatch;
#[cfg(feature = "emulator")]
pub use snapshot::ClusterSnapshot;
pub use tool::{ToolCall, ToolError, ToolProcess};
pub use topology::{Topology, TopologyEndpoint, TopologyLaunch, TopologyServer};

/// Result of this crate's functions, by default with [`ClusterError`].
type Result<T, E = ClusterError> = std::result::Result<T, E>;
