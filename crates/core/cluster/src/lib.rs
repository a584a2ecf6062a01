//! ArangoDB clusters for tests. Start with [`Cluster`]. It has [`Server`]s, each with a [`Role`] and a [`State`], and
//! works the same whichever [`Backend`] runs them:
//!
//! | Backend | Servers | Clock, network | Code |
//! |---|---|---|---|
//! | `simulated` | the emulator, on one thread | virtual, in memory, seeded | the crate `agencysh-in-process` |
//! | `embedded` | the emulator, in this process | real, loopback | the crate `agencysh-in-process` |
//! | `processes` | the emulator, or arangod | real | `processes/` |
//! | `attached` | whatever someone else has started | real | `attached/`, `discovered`, `snapshot` |
//!
//! [`writer`] puts a cluster under load.

mod arguments;
mod attached;
mod backend;
mod cluster;
mod crash_analysis;
mod discovered;
mod dump;
mod error;
mod expectations;
pub mod kinds;
mod launch;
mod layout;
mod metrics;
mod observation;
mod options;
mod process_error;
mod process_guard;
mod process_identity;
pub mod processes;
mod readiness;
mod requested_stops;
mod server;
mod server_watch;
mod snapshot;
mod tool;
mod topology;
pub mod version_cache;
pub mod writer;

pub use agencysh_client::ServerAccess;
pub use attached::{Attachment, ServerControl, listed_servers};
pub use backend::{Backend, BackendKind, Capabilities, agent_urls, program_from_environment};
pub use cluster::Cluster;
pub use crash_analysis::{IncidentKind, IncidentMonitor, ServerIncident};
pub use error::ClusterError;
pub use metrics::{MetricSample, metric_samples};
pub use options::{LaunchError, LaunchOptions, OnCrash, ServerOption};
pub use readiness::member_problem;
pub use server::{Action, Crash, Exit, FIRST_PSEUDO_PID, Fault, Role, Server, State, servers_in};
pub use server_watch::{ServerWatch, WatchPause};
pub use snapshot::ClusterSnapshot;
pub use tool::{ToolCall, ToolError, ToolProcess};
pub use topology::{Topology, TopologyEndpoint, TopologyLaunch, TopologyServer};

/// Result of this crate's functions, by default with [`ClusterError`].
type Result<T, E = ClusterError> = std::result::Result<T, E>;
