//! Where a run acts. The rules are those of "Where a run acts" in docs/guides/connecting.md.
//!
//! A run has one [`RunTarget`]. Its target never changes (rule 1); only the current connection of `arango` moves.
//!
//! | File | Contents |
//! |---|---|
//! | `agency`, `clusters`, `access` | the target: its client, its servers, and who gets its credentials |
//! | `connections` | the current connection, and earlier ones |
//! | `identity` | finds the cluster of a connection |
//! | `rules` | rules 2 to 4, which compare those clusters |

mod access;
mod agency;
mod clusters;
mod connections;
mod identity;
pub mod rules;

pub use access::{TargetAccess, TargetSettings};
pub use agency::{AgencyConnector, TargetAgency, current_client, target_client, with_permissions};
pub use clusters::{ClusterLauncher, ClusterSource, Clusters, FoundCluster, restricted};
pub use connections::{Connections, FirstConnector, TaskConnections};
pub use identity::{ClusterId, client_of, cluster_of, identify, is_listed_by_target, started_cluster};

/// The target of a run, and its current connection. The default has neither.
#[derive(Default)]
pub struct RunTarget {
    /// What the user has said about the target.
    pub settings: TargetSettings,
    /// Its agency.
    pub agency: TargetAgency,
    /// Its cluster, and those that scripts have started.
    pub clusters: Clusters,
    /// The connections of `arango` and `db`.
    pub connections: Connections,
    /// Whether [rule 2](rules::check_target) applies: the target is running servers, and no harness owns them.
    pub is_guarded: bool,
}
