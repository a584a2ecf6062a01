//! Common parts of DB-servers and coordinators, the members of a cluster.
//!
//! * `config`: configuration and role of a member; `policy`: defaults and limits for databases and collections
//! * `start`: startup and shutdown; `service`: the part that is specific to the role
//! * `http`: HTTP API, and the interface to the part that is specific to the role
//! * `forwarding`: cursors and jobs of other coordinators; `headers`: the standard headers of a coordinator
//! * `join`: joining the cluster; `registration`: server id, and the transactions for it
//! * `heartbeat`: heartbeats and other background tasks; `metrics`: counts the shards of a DB-server
//! * `agency`: connection to the agency, reads and batched writes; `transport`: the requests of its client
//! * `view`: local copy of the agency's tree

mod agency;
mod config;
mod error;
pub(crate) mod forwarding;
mod headers;
mod heartbeat;
mod http;
mod join;
mod metrics;
mod policy;
mod registration;
mod service;
mod start;
#[cfg(test)]
mod tests;
mod transport;
mod view;

use std::sync::atomic::{AtomicU64, Ordering};

use agencysh_model::ServerId;

use crate::web::FailurePoints;

pub(crate) use crate::web::peer_client::{PeerClient, PeerError};
pub(crate) use agency::MemberAgency;
#[cfg(test)]
pub(crate) use agency::connect;
pub use config::{MemberConfig, MemberRole, MemberTiming, UnknownMemberRole};
pub use error::MemberError;
pub(crate) use http::ShutdownMode;
pub use policy::CreationPolicy;
pub(crate) use start::{MemberHandle, start};
pub(crate) use view::AgencyView;

/// Result of this module's functions, by default with [`MemberError`].
type Result<T, E = MemberError> = std::result::Result<T, E>;

/// State and connections that every member has, whatever its role.
#[derive(Debug)]
pub(crate) struct Member {
    pub(crate) id: ServerId,
    pub(crate) role: MemberRole,
    /// Local copy of the agency's tree.
    pub(crate) view: AgencyView,
    pub(crate) agency: MemberAgency,
    /// HTTP client for other members.
    pub(crate) peers: PeerClient,
    pub(crate) failure_points: FailurePoints,
    reboot_id: AtomicU64,
}

impl Member {
    /// Incremented by each start; 0 before the registration.
    pub(crate) fn reboot_id(&self) -> u64 {
        self.reboot_id.load(Ordering::Acquire)
    }

    /// Adopts a larger reboot id; smaller ones are ignored.
    pub(crate) fn adopt_reboot_id(&self, number: u64) {
        self.reboot_id.fetch_max(number, Ordering::AcqRel);
    }
}
