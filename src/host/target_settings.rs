//! Settings of a host that apply to every target.

use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::time::Duration;

use agencysh_client::connection::{ConnectionOptions, SharedConnectionSettings};
use agencysh_client::http::{Routing, TlsOptions};
use agencysh_cluster::Cluster;
use agencysh_logging::queue::LogQueue;
use agencysh_natives::{NativeContextBuilder, Permissions};
use agencysh_runtime::run_target::Clusters;

use super::backends::{Emulator, StartHook};

/// Settings of the host that apply to every target.
#[derive(Clone, Default)]
pub(super) struct SharedTargetSettings {
    /// Timeout of one operation on the agency.
    pub(super) operation_timeout: Option<Duration>,
    /// Program of server processes, unless their options name one.
    pub(super) server_program: Option<PathBuf>,
    /// Called when servers in this process are started, or the client of running agents is created.
    pub(super) on_start: Option<StartHook>,
    /// Initial database of `arango`.
    pub(super) database: Option<String>,
    /// Initial settings of `arango`, except for the timeout.
    pub(super) connection: SharedConnectionSettings,
    /// TLS options of the scripts' clients, unless the target is running agents, which have their own options.
    pub(super) tls: TlsOptions,
    /// The route of the run. If it is not set here, it is that of the target.
    pub(super) route: Routing,
    /// Receives the Raft trace from agents in this process.
    pub(super) log_queue: Weak<LogQueue>,
    /// Runs servers in this process, if the build can.
    pub(super) emulator: Option<Emulator>,
}

impl SharedTargetSettings {
    pub(super) fn connection_settings(&self) -> SharedConnectionSettings {
        SharedConnectionSettings {
            timeout: self.operation_timeout.unwrap_or(self.connection.timeout),
            ..self.connection
        }
    }

    /// The clusters of a run: the target and those that scripts launch.
    pub(super) fn clusters_of_run(&self, current: Option<Cluster>, context: &NativeContextBuilder) -> Clusters {
        let permissions = context.permissions.clone().unwrap_or_else(Permissions::all);
        Clusters::new(current, Arc::new(self.clone()), &permissions)
    }

    pub(super) fn with_database(&self, connection: ConnectionOptions) -> ConnectionOptions {
        let database = self.database.clone().unwrap_or(connection.database);
        ConnectionOptions { database, ..connection }
    }
}
