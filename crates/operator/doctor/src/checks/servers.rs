//! DB-servers and coordinators: their health, their registration and their versions.
//!
//! A server is *planned* if it is in `Plan/DBServers` or `Plan/Coordinators`. It writes its *registration* to
//! `Current/ServersRegistered`, and the supervision keeps its *health record* in `Supervision/Health`. Besides
//! comparing these, the checks look for wrong clocks, vacant coordinator roles, and the entries of servers that have
//! left.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::rc::Rc;
use std::time::Duration;

use agencysh_model::copy::original_address;
use agencysh_model::timestamp::parse_timestamp;
use agencysh_model::words::{bring_back, collection_of_job, duration, listed, names, server_with_state, shown, word};
use agencysh_model::{
    Advice, BOOTSTRAP_DONE_SUFFIX, HealthStatus, JobKind, JobState, Node, Role, STATUS_SERVING, Server, Snapshot, Step,
    Tree, advice, repair,
};
use agencysh_store::Value;

use super::TreeEntry;
use crate::Impact::{Blocked, Degraded, Leftover, Note, Unavailable};
use crate::cache::{CachedSnapshot, SharedNames};
use crate::finding::Problem;

checks! {
    "server-failed": Servers => failed;
    "failover-not-started": Servers => failover_not_started;
    "server-silent": Servers => silent, HealthUncertain;
    "server-restarting": Servers => restarting, HealthUncertain;
    "server-unreachable": Servers => unreachable;
    "server-without-health": Servers => without_health, HealthUncertain;
    "coordinator-zombie": Servers => coordinator_zombie;
    "server-not-planned": Entries["Current/ServersRegistered"] => not_planned;
    "server-not-registered": Servers => not_registered;
    "server-not-serving": Servers => not_serving;
    "server-without-short-name": Servers => without_short_name, HealthUncertain;
    "server-record-mismatch": Servers => record_mismatch;
    "server-endpoint-unusable": Servers => endpoint_unusable;
    "server-endpoint-not-unique": Cluster => endpoint_not_unique;
    "server-short-name-not-unique": Cluster => short_name_not_unique;
    "server-not-failed": Entries["Target/FailedServers"] => not_failed;
    "server-cleanout-abandoned": Servers => cleanout_abandoned;
    "server-number-too-low": Cluster => number_too_low;
    "server-version-mismatch": Cluster => version_mismatch;
    "cluster-upgrade-missing": Cluster => upgrade_missing;
    "cluster-downgraded": Cluster => downgraded;
    "coordinator-role-vacant": Cluster => role_vacant;
    "clock-skew": Servers => clock_skew;
    "clock-skew": Cluster => local_clock_skew;
    "clock-skew": Entries["Current/ServersRegistered", "Supervision/Health", "Target/ToDo", "Target/Pending"]
        => timestamp_ahead;
    "server-leftover": Entries[
        "Current/DBServers", "Current/Coordinators", "Current/ServersRegistered", "Current/ServersKnown",
        "Current/MaintenanceDBServers", "Supervision/Health", "Target/MapUniqueToShortID", "Target/FailedServers",
        "Target/MaintenanceDBServers"
    ] => leftover_entry;
    "server-leftover": DatabaseEntries["Current/Databases"] => leftover_entry;
    "server-leftover": Cluster => leftover_in_lists;
}

/// Difference between two clocks that is not reported.
const MAX_CLOCK_SKEW: Duration = Duration::from_secs(60);

const CLOCK_CONSEQUENCE: &str = "documents, tokens and locks may expire at the wrong time";

fn all_planned(tree: &Tree) -> impl Iterator<Item = Server<'_>> {
    Role::IN_CLUSTER.into_iter().flat_map(|role| tree.planned_servers(role))
}

fn failed(snapshot: &CachedSnapshot<'_>, server: &Server<'_>) -> Option<Problem> {
    if server.role() != Some(Role::DbServer) || !server.is_failed() {
        return None;
    }

    let mut cause = format!("{} sends no heartbeats", server_with_state(snapshot, server.id));
    let collections = failed_over_collections(&snapshot.tree.without_recording(), server);
    if !collections.is_empty() {
        cause += &format!("; its followers have become leaders in {}", listed(collections));
    }

    // The supervision moves shards away from a failed server, but not replicated logs.
    let condition = if log_participants(snapshot).contains(server.id) {
        "this lists the moves that its logs need"
    } else {
        "and once it has no shard"
    };
    let next_step = advice![
        bring_back(snapshot, &[server.id]),
        format!("; if it is lost for good, {condition}: "),
        Advice::command(format!("server remove {}", word(server.name())))
    ];
    Some(
        Degraded
            .at(&server.health(), "the cluster is missing a DB-server", cause)
            .next(next_step),
    )
}

/// The ids of the servers that take part in a replicated log.
fn log_participants(snapshot: &CachedSnapshot<'_>) -> SharedNames {
    snapshot.cache.log_participants.get(&snapshot.tree, || {
        let tree = snapshot.tree.without_recording();
        let ids = tree.logs().flat_map(|log| log.participants());
        Rc::new(ids.map(str::to_owned).collect())
    })
}

fn failover_not_started(snapshot: &Snapshot, server: &Server<'_>) -> Option<Problem> {
    if !repair::server::has_missed_failover(&snapshot.tree, server) || server.has_maintenance(snapshot.now) {
        return None;
    }

    let consequence = format!("the shards of {} do not fail over", server.name());
    let cause = "it is FAILED, but not in Target/FailedServers, as after a failure during its maintenance";
    let problem = Blocked.at(&server.entry("Target/FailedServers"), consequence, cause);
    Some(problem.fix(repair::server::start_failover(snapshot, server).ok()))
}

/// The collections with a shard whose leader has changed since a server failed. User collections come first.
fn failed_over_collections(tree: &Tree, server: &Server<'_>) -> Vec<String> {
    let failed_at = server.health().at("Timestamp").time();
    // `None` is less than any time, so all failovers of the server count if the time of its failure is unknown.
    let jobs = tree.jobs_of_server(JobState::Finished, server.id).iter().filter(|job| {
        job.kind() == Some(JobKind::FailedLeader)
            && job.string("fromServer") == Some(server.id)
            && job.string("toServer").is_some()
            && job.string("timeFinished").and_then(parse_timestamp) >= failed_at
    });

    let mut names: Vec<_> = jobs.filter_map(|job| collection_of_job(tree, job)).collect();
    // The names have the form `database/collection`, and those of system collections begin with an underscore.
    names.sort_by_cached_key(|name| (name.contains("/_"), name.clone()));
    names.dedup();
    names
}

fn silent(snapshot: &Snapshot, server: &Server<'_>) -> Option<Problem> {
    if server.status() != Some(HealthStatus::Bad) {
        return None;
    }

    let cause = match server.probe_failure() {
        Some(evidence) => format!("{} {evidence}", server.name()),
        None => format!(
            "the heartbeats of {} are overdue",
            server_with_state(snapshot, server.id)
        ),
    };
    let consequence = if server.has_shut_down() {
        format!("{} has shut down", server.name())
    } else {
        format!("requests that need {} may hang", server.name())
    };
    Some(Degraded.at(&server.health(), consequence, cause))
}

fn restarting(snapshot: &Snapshot, server: &Server<'_>) -> Option<Problem> {
    let (restarts, time) = snapshot.restart_loop(server.id)?;
    let name = server.name();

    let cause = format!("it has restarted {restarts} times in the last {}", duration(time));
    let next_step = advice![
        format!("look for the cause in the log of {name}; `"),
        Advice::events(),
        "` has their times"
    ];
    let problem = Degraded.at(
        &server.entry("Current/ServersKnown"),
        format!("{name} keeps restarting"),
        cause,
    );
    Some(problem.next(next_step))
}

fn unreachable(snapshot: &Snapshot, server: &Server<'_>) -> Option<Problem> {
    let coordinators = snapshot.tree.liveness().unreachable.get(server.id)?;
    let name = server.name();
    let coordinators = names(snapshot, coordinators.iter().map(String::as_str));

    let consequence = format!("the shards that {name} leads cannot be used through {coordinators}");
    let cause = format!("{name} is running, but does not respond to requests from {coordinators}");
    let endpoint = server.endpoint().unwrap_or("its endpoint");
    let problem = Unavailable.at(&server.entry("Current/ServersRegistered"), consequence, cause);
    Some(problem.next(format!(
        "check the network and the name resolution from {coordinators} to {endpoint}"
    )))
}

fn without_health(_: &Snapshot, server: &Server<'_>) -> Option<Problem> {
    let node = server.plan_entry(server.role()?);
    let name = server.name();
    if server.health().at("Status").exists() {
        return None;
    }

    let consequence = format!("{name} is not monitored yet");
    Some(Note.at(&node, consequence, "it has no health record"))
}

fn coordinator_zombie(snapshot: &Snapshot, server: &Server<'_>) -> Option<Problem> {
    if server.role() != Some(Role::Coordinator) || !server.is_failed() {
        return None;
    }

    let cause = format!(
        "{} is still planned; remove it unless it will return",
        server_with_state(snapshot, server.id)
    );
    let consequence = format!("clients that are sent to {} get no response", server.name());
    let problem = Degraded.at(&server.plan_entry(Role::Coordinator), consequence, cause);
    Some(problem.fix(repair::server::removal(snapshot, server).ok()))
}

fn not_planned(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let server = snapshot.tree.server(entry.key);
    let role = server.role()?;
    let node = server.plan_entry(role);
    if node.exists() || server.is_removed(role) {
        return None;
    }

    let consequence = format!(
        "{} gets no shards or tasks, and its failure is not noticed",
        server.name()
    );
    Some(Note.at(&node, consequence, "it is registered, but not planned"))
}

fn not_registered(snapshot: &Snapshot, server: &Server<'_>) -> Option<Problem> {
    let by_role = snapshot.tree.node("Current").at(server.role()?.key()).child(server.id);
    let entries = [
        by_role,
        server.entry("Current/ServersKnown"),
        server.entry("Current/ServersRegistered"),
    ];
    let missing: Vec<&Node<'_>> = entries.iter().filter(|entry| !entry.is_set()).collect();
    let first = missing.first()?;
    if server.is_failed() {
        return None;
    }

    let paths = listed(missing.iter().map(|entry| entry.short_path()));
    let cause = format!("it was shut down, or its registration is incomplete; missing: {paths}");
    // A server that joins the cluster writes these entries one by one, before it gets a health record.
    let impact = if server.health().exists() { Degraded } else { Note };
    Some(impact.at(first, format!("other servers may not find {}", server.name()), cause))
}

fn not_serving(_: &Snapshot, server: &Server<'_>) -> Option<Problem> {
    let node = server.health().at("SyncStatus");
    let state = node.string()?;
    if state == STATUS_SERVING || !server.is_good() {
        return None;
    }
    let cause = format!("it sends heartbeats, but its state is {state}");
    Some(Note.at(&node, format!("{} does not serve requests", server.name()), cause))
}

fn without_short_name(snapshot: &Snapshot, server: &Server<'_>) -> Option<Problem> {
    let node = server.entry("Target/MapUniqueToShortID");
    let short_names = snapshot.tree.node("Target/MapUniqueToShortID");
    if node.at("ShortName").exists() || short_names.is_empty() {
        return None;
    }

    let consequence = format!("a failure of {} would not be noticed", server.name());
    Some(Note.at(&node, consequence, "it has no short name, so the supervision skips it"))
}

/// Reports each attribute of a health record that differs from what the server has registered.
fn record_mismatch(_: &Snapshot, server: &Server<'_>) -> Vec<Problem> {
    let registration = server.entry("Current/ServersRegistered");
    let pairs = [
        ("Endpoint", registration.at("endpoint")),
        ("Version", registration.at("versionString")),
        ("Engine", registration.at("engine")),
        ("ShortName", server.entry("Target/MapUniqueToShortID").at("ShortName")),
    ];

    let mut problems = Vec::new();
    for (key, registered) in pairs {
        let recorded = server.health().at(key);
        // A shutdown empties the strings of the record.
        if recorded.string() == Some("") {
            continue;
        }
        // A coordinator gets a new short name at each start.
        if key == "ShortName" && server.role() == Some(Role::Coordinator) {
            continue;
        }

        // An attribute that is not registered is not compared, except that every registration needs an endpoint.
        let is_expected = match key {
            "Endpoint" => registered.exists() || registration.exists(),
            _ => registered.exists(),
        };
        if is_expected && recorded.exists() && recorded.value() != registered.value() {
            let [recorded_value, registered] = [&recorded, &registered].map(|node| match node.string() {
                Some(text) => shown(Some(&original_address(text).as_str().into())),
                None => shown(node.value()),
            });
            let cause = format!("its {key} is {recorded_value}, but the server has registered {registered}");
            let consequence = format!("the health record of {} is out of date", server.name());
            problems.push(Note.at(&recorded, consequence, cause));
        }
    }
    problems
}

/// The host in an endpoint such as `tcp://db1:8530` or `ssl://[::1]:8530`.
fn host_of(endpoint: &str) -> &str {
    let address = endpoint.split_once("://").map_or(endpoint, |(_, address)| address);
    let (rest, terminator) = match address.strip_prefix('[') {
        Some(ipv6) => (ipv6, ']'),
        None => (address, ':'),
    };
    rest.split_once(terminator).map_or(rest, |(host, _)| host)
}

/// Returns whether an endpoint can only be reached from the same machine.
fn is_local(endpoint: &str) -> bool {
    let host = host_of(endpoint);
    matches!(host, "" | "localhost")
        || host
            .parse()
            .is_ok_and(|ip: IpAddr| ip.is_loopback() || ip.is_unspecified())
}

fn endpoint_unusable(snapshot: &CachedSnapshot<'_>, server: &Server<'_>) -> Option<Problem> {
    let node = server.entry("Current/ServersRegistered").at("endpoint");
    let endpoint = &original_address(node.string()?);
    if !is_local(endpoint) {
        return None;
    }

    let fault = if host_of(endpoint).is_empty() {
        "names no machine".to_owned()
    } else {
        // A local endpoint does no harm if all servers are on one machine, so look for evidence that they are not.
        let remote = snapshot.cache.remote_endpoint.get(&snapshot.tree, || {
            let mut endpoints = all_planned(&snapshot.tree).filter_map(|other| other.original_endpoint());
            endpoints.find(|other| !is_local(other))
        })?;
        format!("works only on its own machine, while another server is at {remote}")
    };

    let name = server.name();
    let cause = format!("it has registered the endpoint {endpoint}, which {fault}");
    let problem = Note.at(&node, format!("other servers may not reach {name}"), cause);
    Some(problem.next(format!("restart {name} with the right --cluster.my-address")))
}

/// Reports each server whose entry has the same string under `key` as another server's entry.
fn report_duplicates(tree: &Tree, parent: &'static str, key: &'static str) -> Vec<Problem> {
    let mut owners = BTreeMap::new();
    let mut problems = Vec::new();
    for server in all_planned(tree) {
        let node = server.entry(parent).at(key);
        let Some(value) = node.string() else {
            continue;
        };
        if let Some(earlier) = owners.insert(value, server.id) {
            let value = original_address(value);
            let cause = format!("{earlier} and {} both have the {key} {value}", server.id);
            problems.push(Note.at(&node, "requests may reach the wrong server", cause));
        }
    }
    problems
}

fn endpoint_not_unique(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    report_duplicates(tree, "Current/ServersRegistered", "endpoint")
}

fn short_name_not_unique(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    report_duplicates(tree, "Target/MapUniqueToShortID", "ShortName")
}

fn not_failed(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let server = snapshot.tree.server(entry.key);
    if !server.is_good() {
        return None;
    }

    let consequence = format!("{} may get no shards, and no failover", server.name());
    let fix = Step::removal(format!("{} from Target/FailedServers", server.name()), &entry.node);
    Some(
        Note.at(
            &entry.node,
            consequence,
            "it is GOOD, but still in Target/FailedServers",
        )
        .fix(fix),
    )
}

fn cleanout_abandoned(snapshot: &Snapshot, server: &Server<'_>) -> Option<Problem> {
    // A running job locks its server.
    if !server.is_to_be_cleaned() || !server.lock().holders().is_empty() {
        return None;
    }

    let running = snapshot.tree.jobs_of_server(JobState::Pending, server.id);
    if running.iter().any(|job| job.string("server") == Some(server.id)) {
        return None;
    }

    let list = snapshot.tree.node("Target/ToBeCleanedServers");
    let name = server.name();
    let fix = Step::new("remove", format!("{name} from Target/ToBeCleanedServers")).erase(&list, &server.id.into());
    let consequence = format!("{name} gets no shards, and keeps those that it has");
    Some(
        Note.at(&list, consequence, "it is to be cleaned out, but no job is doing that")
            .servers([server.id])
            .fix(fix),
    )
}

fn number_too_low(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    let node = tree.node("Target/NumberOfDBServers");
    let wanted = node.number()?;
    let usable = tree
        .planned_servers(Role::DbServer)
        .filter(|server| server.is_alive() && !server.is_cleaned())
        .count() as u64;
    if wanted >= usable {
        return None;
    }

    let cause = format!("Target/NumberOfDBServers is {wanted}, but there are {usable}");
    Some(Note.at(&node, "the supervision cleans out DB-servers", cause))
}

/// A property that all servers should share, with its keys in the registration and in the health record.
struct SharedProperty {
    name: &'static str,
    registration_key: &'static str,
    health_key: &'static str,
}

const SHARED_PROPERTIES: [SharedProperty; 2] = [
    SharedProperty {
        name: "version",
        registration_key: "versionString",
        health_key: "Version",
    },
    SharedProperty {
        name: "engine",
        registration_key: "engine",
        health_key: "Engine",
    },
];

/// Reports the servers whose version or storage engine is not the most common one.
fn version_mismatch(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let mut problems = Vec::new();
    for property in &SHARED_PROPERTIES {
        let servers = servers_by_value(tree, property);
        let Some((usual, _)) = servers.iter().max_by_key(|(_, servers)| servers.len()) else {
            continue;
        };

        let name = property.name;
        for (value, outliers) in servers.iter().filter(|(value, _)| *value != usual) {
            let cause = format!("the {name} is {value}, that of most servers {usual}, as during an upgrade");
            for server in outliers {
                let node = server.entry("Current/ServersRegistered").at(property.registration_key);
                let problem = Note.at(&node, "may not work with the other servers", cause.clone());
                problems.push(problem.about(server.name()));
            }
        }
    }
    problems
}

/// Groups the planned servers by a property from their registration or, failing that, from their health record.
fn servers_by_value<'a>(tree: &'a Tree, property: &SharedProperty) -> BTreeMap<&'a str, Vec<Server<'a>>> {
    let mut servers: BTreeMap<&str, Vec<Server<'_>>> = BTreeMap::new();
    for server in all_planned(tree) {
        let registration = server.entry("Current/ServersRegistered");
        let registered = registration.at(property.registration_key).string();
        // After a shutdown, the health record has empty strings.
        if let Some(value) = registered.or_else(|| server.health().at(property.health_key).string())
            && !value.is_empty()
        {
            servers.entry(value).or_default().push(server);
        }
    }
    servers
}

/// Version numbers such as 31206.
struct ClusterVersions {
    /// The version that the cluster was last upgraded to.
    upgraded: u64,
    /// The lowest version that a server runs.
    lowest: u64,
    /// The highest version that a server runs.
    highest: u64,
}

fn cluster_versions(tree: &Tree) -> Option<ClusterVersions> {
    let running =
        || all_planned(tree).filter_map(|server| server.entry("Current/ServersRegistered").at("version").number());
    Some(ClusterVersions {
        upgraded: tree.node("ClusterUpgradeVersion").number()?,
        lowest: running().min()?,
        highest: running().max()?,
    })
}

/// A version number without its patch level: 312 for 31206.
fn minor_release(version: u64) -> u64 {
    version / 100
}

fn upgrade_missing(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    let ClusterVersions { upgraded, lowest, .. } = cluster_versions(tree)?;
    if minor_release(upgraded) >= minor_release(lowest) {
        return None;
    }

    let cause = format!("the cluster was upgraded to version {upgraded}, but all servers run at least {lowest}");
    let problem = Note.at(
        &tree.node("ClusterUpgradeVersion"),
        "system collections may be missing",
        cause,
    );
    Some(problem.next("start a coordinator once with --database.auto-upgrade"))
}

fn downgraded(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    let ClusterVersions { upgraded, highest, .. } = cluster_versions(tree)?;
    if minor_release(upgraded) <= minor_release(highest) {
        return None;
    }

    let consequence = "the servers may misread their data after a downgrade";
    let cause = format!("the cluster was upgraded to version {upgraded}, but all servers run at most {highest}");
    Some(Degraded.at(&tree.node("ClusterUpgradeVersion"), consequence, cause))
}

/// Reports the cluster-wide duties that are assigned to a coordinator that has failed or left.
fn role_vacant(snapshot: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let roles = [
        ("Current/Foxxmaster", "Foxx queues do not run"),
        ("Plan/Metrics/ServerId", "the metrics of the cluster are not collected"),
        ("Bootstrap", "the bootstrap of the cluster cannot finish"),
    ];

    let mut problems = Vec::new();
    for (path, consequence) in roles {
        let node = tree.node(path);
        let Some(id) = node.string() else { continue };
        // A finished bootstrap no longer needs its coordinator.
        if id.is_empty() || id.ends_with(BOOTSTRAP_DONE_SUFFIX) {
            continue;
        }
        let server = tree.server(id);
        if server.plan_entry(Role::Coordinator).exists() && !server.is_failed() {
            continue;
        }

        let cause = format!("the responsible coordinator is {}", server_with_state(snapshot, id));
        problems.push(Note.at(&node, consequence, cause).servers([id]));
    }
    problems
}

fn clock_skew(_: &Snapshot, server: &Server<'_>) -> Option<Problem> {
    // The time of the last heartbeat according to the server, and to the agency.
    let node = server.health().at("SyncTime");
    let sent = node.time()?;
    let received = server.health().at("LastAckedTime").time()?;
    let skew = sent
        .duration_since(received)
        .unwrap_or_else(|earlier| earlier.duration());
    if skew < MAX_CLOCK_SKEW || !server.is_good() {
        return None;
    }

    let cause = format!(
        "the clock of {} differs by {} from that of the agency",
        server.name(),
        duration(skew)
    );
    Some(Note.at(&node, CLOCK_CONSEQUENCE, cause))
}

fn local_clock_skew(snapshot: &Snapshot, tree: &Tree) -> Option<Problem> {
    let (skew, direction) = match snapshot.local_time?.duration_since(snapshot.now?) {
        Ok(ahead) => (ahead, "ahead of"),
        Err(behind) => (behind.duration(), "behind"),
    };
    if skew < MAX_CLOCK_SKEW {
        return None;
    }

    let cause = format!(
        "the clock of this machine is {} {direction} that of the cluster",
        duration(skew)
    );
    Some(Note.at(
        &tree.node("Cluster"),
        "tokens that are signed here may expire at the wrong time",
        cause,
    ))
}

fn timestamp_ahead(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Vec<Problem> {
    let mut problems = Vec::new();
    for key in ["timestamp", "Timestamp", "timeCreated"] {
        let node = entry.node.at(key);
        if let Some(ahead) = snapshot.until(node.time())
            && ahead >= MAX_CLOCK_SKEW
        {
            let cause = format!(
                "{key} is {} in the future, so the clock of a server is wrong",
                duration(ahead)
            );
            problems.push(Note.at(&node, CLOCK_CONSEQUENCE, cause));
        }
    }
    problems
}

/// The problem of an entry or a list that names a server which has left the cluster. `edit` completes the fix.
fn leftover(tree: &Tree, id: &str, node: &Node<'_>, edit: impl FnOnce(Step) -> Step) -> Option<Problem> {
    if !tree.server(id).is_removed(Role::of_id(id)?) {
        return None;
    }

    let path = node.short_path();
    let container = path.trim_end_matches(id).trim_end_matches('/');
    let fix = edit(Step::new("remove", format!("{id} from {container}")));

    let cause = format!("{id} is no longer planned");
    Some(
        Leftover
            .at(node, "tools may list a server that is gone", cause)
            .fix(fix),
    )
}

fn leftover_entry(snapshot: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    leftover(&snapshot.tree, entry.key, &entry.node, |step| step.delete(&entry.node))
}

fn leftover_in_lists(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let mut problems = Vec::new();
    for list in ["Target/CleanedServers", "Target/ToBeCleanedServers"].map(|path| tree.node(path)) {
        for id in list.strings() {
            problems.extend(leftover(tree, id, &list, |step| step.erase(&list, &Value::from(id))));
        }
    }
    problems
}
