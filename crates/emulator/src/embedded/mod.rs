//! Servers inside this process, on loopback ports; they end when their owner is dropped.
//!
//! * `agency`: agents only; `running_agent` is one of them with its own threads
//! * `cluster`: agents, DB-servers and coordinators
//! * `servers`: start, suspension and end of all of these; `runtime`: their threads

mod agency;
mod cluster;
mod running_agent;
mod runtime;
mod servers;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use crate::EmulatorError;
use crate::port_reservation::{PortReservation, loopback};

pub use agency::{AgencyContents, EmbeddedAgency};
pub use cluster::{ClusterConfig, ClusterSize, EmbeddedCluster};

/// Result of this module's functions, by default with [`EmulatorError`].
type Result<T, E = EmulatorError> = std::result::Result<T, E>;

/// State of an embedded server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServerState {
    /// The server is running.
    Running,
    /// The server is suspended.
    Suspended,
    /// The server has ended.
    Stopped,
}

impl std::fmt::Display for ServerState {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.pad(match self {
            Self::Running => "running",
            Self::Suspended => "paused",
            Self::Stopped => "stopped",
        })
    }
}

/// Status of an embedded server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EmbeddedServerStatus {
    /// Its id, such as `PRMR-…`.
    pub id: String,
    /// Its name in this cluster, such as `dbserver1`.
    pub name: String,
    /// `agent`, `dbserver` or `coordinator`.
    pub role: &'static str,
    /// Its URL, without a path.
    pub url: String,
    /// Its state.
    pub state: ServerState,
}

/// Reserves a free loopback port and returns it with its endpoint.
fn reserve_free_port() -> Result<(Arc<PortReservation>, String)> {
    let port = PortReservation::any().map_err(EmulatorError::Port)?;
    let endpoint = format!("tcp://{}", loopback(port.port()));
    Ok((Arc::new(port), endpoint))
}
