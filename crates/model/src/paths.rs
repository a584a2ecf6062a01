//! Paths in the agency's tree.

use std::fmt::Display;

/// Version of the Plan.
pub const PLAN_VERSION: &str = "/arango/Plan/Version";
/// Version of Current.
pub const CURRENT_VERSION: &str = "/arango/Current/Version";
/// Version of the Target.
pub const TARGET_VERSION: &str = "/arango/Target/Version";
/// Latest of the cluster-unique ids.
pub const LATEST_ID: &str = "/arango/Sync/LatestID";

/// The coordinator that runs the jobs of services; empty if there is none.
pub const FOXXMASTER: &str = "/arango/Current/Foxxmaster";

/// End of the cluster's maintenance as a timestamp, or a shorter string such as `on`.
pub const MAINTENANCE: &str = "/arango/Supervision/Maintenance";

/// End of the lock of a hot backup that is being created, as a timestamp.
pub const HOT_BACKUP_LOCK: &str = "/arango/Target/HotBackup/Create";

/// State of the replication between data centres, which arangosync keeps outside of `/arango`.
pub const REPLICATION_STATE: &str = "/arangodb/arangosync/synchronizationState";

/// Defines functions that return a path with their arguments.
macro_rules! paths {
    ($($(#[$doc:meta])* $name:ident($($key:ident),*) = $path:literal;)*) => {
        $(
            #[doc = concat!("`", $path, "`.")]
            $(#[$doc])*
            pub fn $name($($key: impl Display),*) -> String { format!($path) }
        )*
    };
}

paths! {
    target_log(database, id) = "/arango/Target/ReplicatedLogs/{database}/{id}";
    plan_log(database, id) = "/arango/Plan/ReplicatedLogs/{database}/{id}";
    current_log(database, id) = "/arango/Current/ReplicatedLogs/{database}/{id}";
    target_group(database, id) = "/arango/Target/CollectionGroups/{database}/{id}";
    plan_group(database, id) = "/arango/Plan/CollectionGroups/{database}/{id}";
    current_group(database, id) = "/arango/Current/CollectionGroups/{database}/{id}";
    target_collection(database, id) = "/arango/Target/Collections/{database}/{id}";
    plan_collection(database, id) = "/arango/Plan/Collections/{database}/{id}";
    /// Its children are its shards.
    current_collection(database, id) = "/arango/Current/Collections/{database}/{id}";
    /// Reserves the name of a collection.
    target_name(database, name) = "/arango/Target/CollectionNames/{database}/{name}";
    plan_database(database) = "/arango/Plan/Databases/{database}";
    analyzers(database) = "/arango/Plan/Analyzers/{database}";
    /// The health record of a server, in the persisted and in the transient tree.
    health(server) = "/arango/Supervision/Health/{server}";
    health_status(server) = "/arango/Supervision/Health/{server}/Status";
    /// Entry of a failed DB-server; deleted when the server is `GOOD` again.
    failed_server(server) = "/arango/Target/FailedServers/{server}";
    registered_server(server) = "/arango/Current/ServersRegistered/{server}";
    short_id(server) = "/arango/Target/MapUniqueToShortID/{server}";
    /// Grows with every restart of the server.
    reboot_id(server) = "/arango/Current/ServersKnown/{server}/rebootId";
    /// A job in the state `ToDo`, `Pending`, `Finished` or `Failed`.
    job(state, id) = "/arango/Target/{state}/{id}";
}
