//! Absolute paths in the agency's tree: a constant for a fixed path, a function for one with keys.
//!
//! Code that also shows a path to users, such as the findings of `doctor`, does not use these constants. It writes the
//! path as a literal, in its [`short`] form.

use std::fmt::Display;

/// The root of all that belongs to a cluster.
pub const ROOT: &str = "/arango";

/// Version of the Plan.
pub const PLAN_VERSION: &str = "/arango/Plan/Version";
/// Version of Current.
pub const CURRENT_VERSION: &str = "/arango/Current/Version";
/// Version of the Target.
pub const TARGET_VERSION: &str = "/arango/Target/Version";
/// The latest cluster-wide unique id.
pub const LATEST_ID: &str = "/arango/Sync/LatestID";

/// The coordinator that runs the jobs of services; empty if there is none.
pub const FOXXMASTER: &str = "/arango/Current/Foxxmaster";

/// When the cluster's maintenance ends. A string too short for a timestamp, such as `on`, means that it has no end.
pub const MAINTENANCE: &str = "/arango/Supervision/Maintenance";

/// The timestamp at which the lock for creating a hot backup expires.
pub const HOT_BACKUP_LOCK: &str = "/arango/Target/HotBackup/Create";

/// The end of the licence, in Unix seconds. A read returns keys that begin with a dot only if it names one of them.
pub const LICENCE_EXPIRY: &str = "/arango/.license/features/expires";

/// State of the replication between data centres, which arangosync keeps outside of `/arango`.
pub const REPLICATION_STATE: &str = "/arangodb/arangosync/synchronizationState";

/// The paths that make up the tree of a cluster.
pub const CLUSTER: [&str; 3] = [ROOT, LICENCE_EXPIRY, REPLICATION_STATE];

/// The paths that the rules about a [`Server`](crate::Server) read.
pub const SERVER_STATE: [&str; 14] = [
    HEALTH,
    SERVER_LOCKS,
    SHORT_IDS,
    PLAN_DB_SERVERS,
    PLAN_COORDINATORS,
    CURRENT_DB_SERVERS,
    CURRENT_COORDINATORS,
    REGISTERED_SERVERS,
    KNOWN_SERVERS,
    CLEANED_SERVERS,
    TO_BE_CLEANED_SERVERS,
    FAILED_SERVERS,
    TARGET_SERVER_MAINTENANCE,
    CURRENT_SERVER_MAINTENANCE,
];

/// Defines constants that are documented by their path.
macro_rules! constants {
    ($($(#[$doc:meta])* $name:ident = $path:literal;)*) => {
        $(
            #[doc = concat!("`", $path, "`.")]
            $(#[$doc])*
            pub const $name: &str = $path;
        )*
    };
}

constants! {
    /// The id of the cluster.
    CLUSTER_ID = "/arango/Cluster";
    BOOTSTRAP = "/arango/Bootstrap";
    SYSTEM_COLLECTIONS_CREATED = "/arango/SystemCollectionsCreated";
    UPGRADE_VERSION = "/arango/ClusterUpgradeVersion";
    READ_ONLY = "/arango/Readonly";
    /// It never exists. Its deletion is a log entry that changes nothing, with which agents show that they are alive.
    SIGN_OF_LIFE = "/agencysh-sign-of-life";

    TARGET_COLLECTIONS = "/arango/Target/Collections";
    TARGET_NAMES = "/arango/Target/CollectionNames";
    TARGET_GROUPS = "/arango/Target/CollectionGroups";
    TARGET_LOGS = "/arango/Target/ReplicatedLogs";
    TARGET_SERVER_MAINTENANCE = "/arango/Target/MaintenanceDBServers";
    TODO_JOBS = "/arango/Target/ToDo";
    PENDING_JOBS = "/arango/Target/Pending";
    FINISHED_JOBS = "/arango/Target/Finished";
    FAILED_JOBS = "/arango/Target/Failed";
    FAILED_SERVERS = "/arango/Target/FailedServers";
    REMOVED_SERVERS = "/arango/Target/RemovedServers";
    /// Servers that have been cleaned out.
    CLEANED_SERVERS = "/arango/Target/CleanedServers";
    /// Servers with a running `cleanOutServer` or `resignLeadership` job.
    TO_BE_CLEANED_SERVERS = "/arango/Target/ToBeCleanedServers";
    NUMBER_OF_DB_SERVERS = "/arango/Target/NumberOfDBServers";
    NUMBER_OF_COORDINATORS = "/arango/Target/NumberOfCoordinators";
    /// Leaderships to return after a restart, keyed by log id or shard name.
    RETURN_LEADERSHIP = "/arango/Target/ReturnLeadership";
    SHORT_IDS = "/arango/Target/MapUniqueToShortID";

    PLAN = "/arango/Plan";
    PLAN_DATABASES = "/arango/Plan/Databases";
    PLAN_COLLECTIONS = "/arango/Plan/Collections";
    PLAN_SYSTEM_COLLECTIONS = "/arango/Plan/Collections/_system";
    PLAN_GROUPS = "/arango/Plan/CollectionGroups";
    PLAN_LOGS = "/arango/Plan/ReplicatedLogs";
    PLAN_VIEWS = "/arango/Plan/Views";
    PLAN_ANALYZERS = "/arango/Plan/Analyzers";
    PLAN_DB_SERVERS = "/arango/Plan/DBServers";
    PLAN_COORDINATORS = "/arango/Plan/Coordinators";

    CURRENT = "/arango/Current";
    CURRENT_DATABASES = "/arango/Current/Databases";
    CURRENT_COLLECTIONS = "/arango/Current/Collections";
    CURRENT_GROUPS = "/arango/Current/CollectionGroups";
    CURRENT_LOGS = "/arango/Current/ReplicatedLogs";
    CURRENT_DB_SERVERS = "/arango/Current/DBServers";
    CURRENT_COORDINATORS = "/arango/Current/Coordinators";
    CURRENT_SERVER_MAINTENANCE = "/arango/Current/MaintenanceDBServers";
    REGISTERED_SERVERS = "/arango/Current/ServersRegistered";
    KNOWN_SERVERS = "/arango/Current/ServersKnown";

    SUPERVISION = "/arango/Supervision";
    SUPERVISION_STATE = "/arango/Supervision/State";
    SUPERVISION_MODE = "/arango/Supervision/State/Mode";
    HEALTH = "/arango/Supervision/Health";
    SERVER_LOCKS = "/arango/Supervision/DBServers";
    SHARD_LOCKS = "/arango/Supervision/Shards";

    /// The heartbeats of all servers, in the transient tree.
    HEARTBEATS = "/arango/Sync/ServerStates";
    HEARTBEAT_INTERVAL = "/arango/Sync/HeartbeatIntervalMs";

    /// What the test runner records about tests.
    TEST_MARKERS = "/arango/Testing";
}

/// Defines functions that build a path from their arguments.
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
    /// A collection in Current, with one child for each shard.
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
    /// The reboot id of a server, which grows with every restart.
    reboot_id(server) = "/arango/Current/ServersKnown/{server}/rebootId";
    /// A job in the state `ToDo`, `Pending`, `Finished` or `Failed`.
    job(state, id) = "/arango/Target/{state}/{id}";
    jobs(state) = "/arango/Target/{state}";
    plan_collections(database) = "/arango/Plan/Collections/{database}";
    plan_logs(database) = "/arango/Plan/ReplicatedLogs/{database}";
    /// A database in Current, with one child for each DB-server's report.
    current_database(database) = "/arango/Current/Databases/{database}";
    database_report(database, server) = "/arango/Current/Databases/{database}/{server}";
    /// The planned servers of a role; `list` is `DBServers` or `Coordinators`.
    plan_servers(list) = "/arango/Plan/{list}";
    plan_server(list, server) = "/arango/Plan/{list}/{server}";
    current_server(list, server) = "/arango/Current/{list}/{server}";
    known_server(server) = "/arango/Current/ServersKnown/{server}";
    endpoint(server) = "/arango/Current/ServersRegistered/{server}/endpoint";
    short_name(server) = "/arango/Target/MapUniqueToShortID/{server}/ShortName";
    /// Counts the short ids of a role, which is `DBServer` or `Coordinator`.
    latest_short_id(role) = "/arango/Target/Latest{role}Id";
    removed_server(server) = "/arango/Target/RemovedServers/{server}";
    target_server_maintenance(server) = "/arango/Target/MaintenanceDBServers/{server}";
    server_lock(server) = "/arango/Supervision/DBServers/{server}";
    /// The heartbeat of a server, in the transient tree.
    heartbeat(server) = "/arango/Sync/ServerStates/{server}";
    replication_version(database) = "/arango/Plan/Databases/{database}/replicationVersion";
    plan_group_members(database, id) = "/arango/Plan/CollectionGroups/{database}/{id}/collections";
    /// For code that reads the same path in several sections, such as `Target` and `Plan`.
    in_section(section, path) = "/arango/{section}/{path}";
    /// Marks the start and end of a test.
    test_marker(key) = "/arango/Testing/{key}";
}

/// A path as users write it: without `/arango/`.
pub fn short(path: &str) -> &str {
    path.strip_prefix("/arango/").unwrap_or(path)
}

/// Returns whether ArangoDB keeps jobs, collections, views or logs by their numeric ids at an absolute path.
pub fn is_keyed_by_id(path: &str) -> bool {
    let Some(path) = path.strip_prefix("/arango/") else {
        return false;
    };
    matches!(
        Vec::from_iter(path.split('/'))[..],
        [
            "Target",
            "ToDo" | "Pending" | "Finished" | "Failed" | "ReturnLeadership"
        ] | [
            "Target" | "Plan" | "Current",
            "Collections" | "CollectionGroups" | "ReplicatedLogs" | "Views",
            _
        ]
    )
}

/// The paths above an absolute path, the nearest first, without the root.
pub fn ancestors(path: &str) -> impl Iterator<Item = &str> {
    path.rmatch_indices('/')
        .map(|(end, _)| &path[..end])
        .filter(|parent| !parent.is_empty())
}
