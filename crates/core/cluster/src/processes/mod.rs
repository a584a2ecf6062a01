//! Clusters of server processes: startup, monitoring, control and shutdown.
//!
//! * `backend`: these clusters as a [`Backend`](crate::Backend)
//! * `options`: all settings of a cluster, and command lines of its servers; `launch` derives them from
//!   `LaunchOptions`
//! * `installation`: version and directories of a real arangod
//! * `parent_lock`: lets the servers notice the end of their parent process
//! * `certificates`, `ports`: TLS certificates and ports
//! * `server`: one process, with its core files and sanitizer reports
//! * `process_cluster`: all processes of a cluster; `startup` starts them, `readiness` checks the members
//! * `import`: initial content of the agency; `rename`: renames servers in it
//! * `control`: a cluster with a monitoring thread, which other programs can send requests to; `topology`: the file
//!   that leads to it
//!
//! Start with [`ProcessCluster`], whose `impl` continues in `startup` and `readiness`. It serves the requests from
//! `control`, which in turn runs it on a thread.

mod backend;
mod certificates;
mod control;
mod import;
mod installation;
mod launch;
mod options;
pub mod parent_lock;
mod ports;
mod process_cluster;
mod readiness;
mod rename;
mod server;
mod startup;
mod topology;

use std::time::Duration;

use crate::process_error::file_error;
use crate::{Exit, LaunchOptions, Role, State};

pub use crate::process_error::ProcessClusterError;
pub(crate) use backend::Processes;
pub use control::{ControlRequest, ServerStatus, WatchedCluster, send_request};
pub use installation::{Installation, is_enterprise};
pub use options::{ClusterOptions, ServerSettings, server_arguments};
pub use process_cluster::ProcessCluster;
pub(crate) use process_cluster::parse_signal;
pub use rename::{ServerRename, ServerRenameError, rename_servers};
pub use server::{UnexpectedExit, log_tail};
pub use topology::INSTANCE_INFO_VARIABLE;

/// Time between two checks of the processes.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Result of this module's functions, by default with [`ProcessClusterError`].
type Result<T, E = ProcessClusterError> = std::result::Result<T, E>;
