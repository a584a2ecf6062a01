//! Single keys: those that must exist, the types of their values, and the counters for ids.
//!
//! The entries of replicated logs are checked here too, for the attributes that ArangoDB needs to read them.

use agencysh_model::collection::{SHARDING_STRATEGIES, index_id};
use agencysh_model::words::{plain, shown};
use agencysh_model::{JobState, Node, Role, SECTIONS, Snapshot, Step, Tree, is_valid_key};
use agencysh_store::Value;

use super::TreeEntry;
use crate::Impact::{Blocked, Degraded, Note};
use crate::finding::Problem;

checks! {
    "version-missing": Cluster => version_missing;
    "key-missing": Cluster => key_missing;
    "id-above-latest": Cluster => id_above_latest;
    "short-id-above-latest": Cluster => short_id_above_latest;
    "key-ill-typed": Cluster => ill_typed_key;
    "key-ill-typed": Entries["Plan/Databases"] => ill_typed_database;
    "key-ill-typed": DatabaseEntries["Plan/Collections"] => ill_typed_collection;
    "key-ill-typed": Entries["Current/ServersKnown"] => ill_typed_reboot_id;
    "key-ill-typed": Entries["Supervision/Health"] => ill_typed_status;
    "key-ill-typed": DatabaseEntries[
        "Plan/ReplicatedLogs", "Plan/CollectionGroups", "Plan/Views", "Target/ReplicatedLogs", "Target/CollectionGroups"
    ] => ill_typed_id;
    "log-unreadable": DatabaseEntries["Plan/ReplicatedLogs"] => unreadable_log_plan;
    "log-unreadable": DatabaseEntries["Target/ReplicatedLogs"] => unreadable_log_target;
}

/// The first version of ArangoDB for which the required attributes of a planned log are known.
const LOG_FORMAT_VERSION: u64 = 31200;

/// Servers reserve ids in blocks of this size, so ids above the highest one in use may be reserved already.
const ID_BLOCK_SIZE: u64 = 1_000_000;

/// Longest interval between heartbeats, in milliseconds, with which a server stays `GOOD`.
const MAX_HEARTBEAT_INTERVAL_MS: u64 = 5000;

#[derive(Clone, Copy, PartialEq, Eq)]
enum KeyType {
    Counter,
    List,
    Object,
}

/// The keys that every cluster has.
fn standard_keys(tree: &Tree) -> impl Iterator<Item = (Node<'_>, KeyType)> {
    let keys = SECTIONS
        .into_iter()
        .flat_map(|(section, keys)| keys.iter().map(move |key| (section, *key)));
    keys.map(|(section, key)| {
        let key_type = match key {
            "Version" | "LatestID" | "UserVersion" => KeyType::Counter,
            "CleanedServers" | "ToBeCleanedServers" => KeyType::List,
            _ => KeyType::Object,
        };
        (tree.node(section).at(key), key_type)
    })
}

/// Returns whether a key does not exist. A key outside the part that an excerpt covers does not count as missing.
fn is_missing(node: &Node<'_>) -> bool {
    let path = node.short_path();
    !node.tree().missing_parts().iter().any(|part| path.starts_with(part)) && !node.is_set()
}

fn version_missing(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    // An agency without a Plan is empty, not broken.
    if !tree.node("Plan").exists() {
        return Vec::new();
    }

    let missing = standard_keys(tree).filter(|(node, key_type)| *key_type == KeyType::Counter && is_missing(node));
    missing.map(|(counter, _)| missing_counter(&counter)).collect()
}

fn missing_counter(counter: &Node<'_>) -> Problem {
    let path = counter.short_path();
    let consequence = if path == "Sync/LatestID" {
        "servers may get no new ids"
    } else {
        "servers may not notice changes"
    };
    Note.at(counter, consequence, format!("{path} is missing"))
}

fn key_missing(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    // Before the first server has created the keys, they need not exist.
    let initialized = tree.node("InitDone");
    if !initialized.exists() && !tree.node("Bootstrap").exists() {
        return Vec::new();
    }

    let mut problems = Vec::new();
    if !initialized.is_true() {
        let problem = Note.at(
            &initialized,
            "servers that start may wait forever",
            "InitDone is not true",
        );
        problems.push(problem);
    }
    if !tree.node("Cluster").exists() {
        let consequence = "tools cannot tell this cluster from another";
        problems.push(Note.at(&tree.node("Cluster"), consequence, "the id of the cluster is missing"));
    }

    let missing = standard_keys(tree).filter(|(node, key_type)| *key_type != KeyType::Counter && is_missing(node));
    for (node, _) in missing {
        let path = node.short_path();
        let has_lost_data = matches!(&*path, "Plan/Databases" | "Plan/Collections");
        let impact = if has_lost_data { Blocked } else { Note };
        let problem = impact.at(
            &node,
            "the supervision and the servers may not work",
            format!("{path} is missing"),
        );
        problems.push(problem);
    }
    problems
}

/// An id, and the entry that has it.
struct UsedId<'a> {
    id: u64,
    node: Node<'a>,
}

/// The highest id of a database, collection, shard, index, view, log, group or job, with its entry.
fn highest_id(tree: &Tree) -> Option<UsedId<'_>> {
    let mut highest = HighestId::default();

    // New ids come from Sync/LatestID. That key is a precondition, so the entries need not be.
    let node = |path: &'static str| tree.node(path).unrecorded();
    for (name, database) in node("Plan/Databases").children() {
        // This database has the fixed id 1, which is also the counter's value in a new agency.
        if name != "_system" {
            highest.consider(database.at("id").string(), database);
        }
    }
    for state in JobState::ALL {
        for (id, job) in tree.node(state.path()).unrecorded().children() {
            // Sub-jobs have ids such as `17-0`.
            highest.consider(id.split('-').next(), job);
        }
    }

    let parents = [
        "Plan/Collections",
        "Plan/Views",
        "Plan/ReplicatedLogs",
        "Plan/CollectionGroups",
        "Target/ReplicatedLogs",
        "Target/CollectionGroups",
        "Target/Collections",
    ];
    let databases = parents.into_iter().flat_map(|parent| node(parent).children());
    for (id, entry) in databases.flat_map(|(_, database)| database.children()) {
        for (name, shard) in entry.at("shards").children() {
            highest.consider(name.strip_prefix('s'), shard);
        }
        let indexes = entry.at("indexes");
        for index in indexes.elements() {
            highest.consider(index_id(index), indexes.clone());
        }
        highest.consider(Some(id), entry);
    }
    highest.found
}

/// The highest id seen so far, with the first entry that has it.
#[derive(Default)]
struct HighestId<'a> {
    found: Option<UsedId<'a>>,
}

impl<'a> HighestId<'a> {
    /// Keeps `id` if it is a new maximum. An id that is missing or not a number is ignored.
    fn consider(&mut self, id: Option<&str>, node: Node<'a>) {
        if let Some(id) = id
            && let Ok(id) = id.parse::<u64>()
            && self.found.as_ref().is_none_or(|known| id > known.id)
        {
            self.found = Some(UsedId { id, node });
        }
    }
}

/// Reports an id that `Sync/LatestID` has yet to hand out. Despite its name, that key holds the next free id. The fix
/// raises the counter a whole block past the id, provided that the result fits into an `i64`.
fn id_above_latest(_: &Snapshot, tree: &Tree) -> Option<Problem> {
    let counter = tree.node("Sync/LatestID");
    let latest = counter.number()?;
    let UsedId { id, node } = highest_id(tree)?;
    if id < latest {
        return None;
    }

    let raised = id
        .checked_add(ID_BLOCK_SIZE)
        .filter(|raised| i64::try_from(*raised).is_ok());
    let fix = raised.map(|raised| {
        let step = Step::new("raise", format!("Sync/LatestID to {raised}")).set(&counter, raised);
        step.irreversible("a lower Sync/LatestID causes ids to be reused")
    });

    // Clients may choose some ids, such as those of jobs and logs. Only shard ids always come from the counter.
    let impact = if has_shard_id_at_least(tree, latest) {
        Degraded
    } else {
        Note
    };

    let cause = format!("id {id} is in use, but Sync/LatestID is {latest}");
    Some(
        impact
            .at(&node, "new collections may get the id of an existing one", cause)
            .fix(fix),
    )
}

fn has_shard_id_at_least(tree: &Tree, limit: u64) -> bool {
    let unrecorded = tree.without_recording();
    let mut shard_ids = unrecorded
        .shards()
        .filter_map(|shard| shard.name.strip_prefix('s')?.parse::<u64>().ok());
    shard_ids.any(|id| id >= limit)
}

fn short_id_above_latest(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let counters = [
        (Role::DbServer, "Target/LatestDBServerId"),
        (Role::Coordinator, "Target/LatestCoordinatorId"),
    ];
    counters
        .into_iter()
        .filter_map(|(role, path)| short_id_counter_too_low(tree, role, path))
        .collect()
}

/// Reports if the counter at `path`, which numbers short names such as `DBServer0003`, is below a number in use.
fn short_id_counter_too_low(tree: &Tree, role: Role, path: &'static str) -> Option<Problem> {
    let counter = tree.node(path);
    let highest = tree
        .node("Target/MapUniqueToShortID")
        .children()
        .filter(|(id, _)| Role::of_id(id) == Some(role))
        .filter_map(|(_, entry)| entry.at("TransactionID").number())
        .max()?;
    let latest = counter.number()?;
    if latest >= highest {
        return None;
    }

    let cause = format!("a server has number {highest}, but {path} is {latest}");
    let problem = Note.at(&counter, "a new server would get the short name of another", cause);
    Some(problem.fix(Step::replacement(&counter, highest)))
}

fn ill_typed(node: &Node<'_>, expected: &str) -> Problem {
    let cause = format!("the value is {}, expected {expected}", shown(node.value()));
    Note.at(node, format!("servers may fail to read {}", node.short_path()), cause)
}

/// Reports a key that exists but has an invalid value.
fn expect_value(node: &Node<'_>, expected: &str, is_valid: impl FnOnce(&Value) -> bool) -> Option<Problem> {
    if is_valid(node.non_null()?) {
        return None;
    }
    Some(ill_typed(node, expected))
}

fn expect_integer(node: &Node<'_>) -> Option<Problem> {
    expect_value(node, "an integer", |value| matches!(value, Value::Int(_)))
}

fn expect_object(node: &Node<'_>) -> Option<Problem> {
    expect_value(node, "an object", |value| value.as_object().is_some())
}

fn ill_typed_key(_: &Snapshot, tree: &Tree) -> Vec<Problem> {
    // Only existing keys are checked, so that the check also works on an excerpt.
    let node = |path: &'static str| tree.node(path).unrecorded();
    let mut problems: Vec<_> = SECTIONS
        .iter()
        .filter_map(|(section, _)| expect_object(&node(section)))
        .collect();
    problems.extend(standard_keys(tree).filter_map(|(key, key_type)| match key_type {
        KeyType::Counter => expect_integer(&key.unrecorded()),
        KeyType::List => expect_value(&key.unrecorded(), "an array", |value| value.as_array().is_some()),
        KeyType::Object => expect_object(&key.unrecorded()),
    }));
    for path in ["Target/LatestDBServerId", "Target/LatestCoordinatorId"] {
        problems.extend(expect_integer(&node(path)));
    }

    let interval = node("Sync/HeartbeatIntervalMs");
    let expected = format!("1 to {MAX_HEARTBEAT_INTERVAL_MS}, or the supervision treats servers as failed");
    let is_valid = interval
        .number()
        .is_some_and(|millis| (1..=MAX_HEARTBEAT_INTERVAL_MS).contains(&millis));
    problems.extend(expect_value(&interval, &expected, |_| is_valid));
    problems
}

fn ill_typed_database(_: &Snapshot, database: &TreeEntry<'_>) -> Option<Problem> {
    let version = database.node.at("replicationVersion");
    expect_object(&database.node).or_else(|| expect_value(&version, "a string", |value| value.as_str().is_some()))
}

fn ill_typed_collection(_: &Snapshot, collection: &TreeEntry<'_>) -> Vec<Problem> {
    let plan = &collection.node;
    let mut problems = vec![
        expect_object(plan),
        expect_value(&plan.at("replicationFactor"), "an integer or \"satellite\"", |factor| {
            matches!(factor, Value::Int(0..)) || factor.as_str() == Some("satellite")
        }),
        expect_value(&plan.at("type"), "2 for documents or 3 for edges", |kind| {
            matches!(kind, Value::Int(2 | 3))
        }),
        expect_value(
            &plan.at("shardingStrategy"),
            "the name of a strategy, such as \"hash\"",
            |name| name.as_str().is_some_and(|name| SHARDING_STRATEGIES.contains(&name)),
        ),
        expect_integer(&plan.at("numberOfShards")),
        expect_integer(&plan.at("writeConcern")),
        expect_object(&plan.at("shards")),
    ];

    let invalid = plan.at("shards").children().filter(|(_, shard)| !is_server_list(shard));
    problems.extend(invalid.map(|(_, shard)| Some(ill_typed(&shard, "an array of server ids"))));
    problems.into_iter().flatten().collect()
}

fn is_server_list(node: &Node<'_>) -> bool {
    let servers = node.value().and_then(Value::as_array);
    servers.is_some_and(|servers| servers.iter().all(|id| id.as_str().is_some_and(is_valid_key)))
}

fn ill_typed_reboot_id(_: &Snapshot, server: &TreeEntry<'_>) -> Option<Problem> {
    let node = server.node.at("rebootId");
    if matches!(node.value(), Some(Value::Int(0..))) {
        return None;
    }
    Some(ill_typed(&node, "an integer"))
}

fn ill_typed_status(snapshot: &Snapshot, server: &TreeEntry<'_>) -> Option<Problem> {
    let status = snapshot.tree.server(server.key).status();
    if status.is_some() {
        return None;
    }
    Some(ill_typed(&server.node.at("Status"), "GOOD, BAD or FAILED"))
}

/// Checks that the `id` of a view, log or group equals its key and, if it does, that a log's term is an integer.
fn ill_typed_id(_: &Snapshot, entry: &TreeEntry<'_>) -> Option<Problem> {
    let node = entry.node.at("id");
    let (kind, has_type) = match entry.parent {
        "Plan/Views" => ("string", node.string().is_some()),
        _ => ("number", node.number().is_some()),
    };
    let is_valid = has_type && plain(node.value()) == entry.key;
    let term_problem = expect_integer(&entry.node.at("currentTerm/term"));

    if is_valid {
        term_problem
    } else {
        Some(ill_typed(&node, &format!("the {kind} {}", entry.key)))
    }
}

/// Reports the attributes of an object in the Target of a log that are required but missing, or in neither list.
fn check_attributes(object: &Node<'_>, required: &[&'static str], optional: &[&str]) -> Vec<Problem> {
    if !object.is_object() {
        return Vec::new();
    }

    let missing = required
        .iter()
        .copied()
        .filter(|key| object.at(key).non_null().is_none())
        .map(|key| (key, "missing"));
    let is_unknown = |key: &&str| !optional.contains(key) && !required.contains(key);
    let unknown = object.keys().into_iter().filter(is_unknown).map(|key| (key, "unknown"));

    let mut problems = Vec::new();
    for (key, reason) in missing.chain(unknown) {
        let cause = format!("it cannot read the log, whose attribute {key} is {reason}");
        problems.push(Note.at(&object.child(key), "the supervision may ignore a replicated log", cause));
    }
    problems
}

/// Reports a planned log that lacks required attributes. A cluster of unknown version is taken to be recent.
fn unreadable_log_plan(snapshot: &Snapshot, log: &TreeEntry<'_>) -> Option<Problem> {
    let version = snapshot.tree.node("ClusterUpgradeVersion").unrecorded().number();
    if version.is_some_and(|version| version < LOG_FORMAT_VERSION) {
        return None;
    }

    let participants = log.node.at("participantsConfig");
    let required: [(&Node<'_>, &[&'static str]); 3] = [
        (&log.node, &["id", "participantsConfig", "properties"]),
        (&participants, &["generation", "config", "participants"]),
        (&participants.at("config"), &["effectiveWriteConcern", "waitForSync"]),
    ];
    let mut missing: Vec<&str> = Vec::new();
    for (object, keys) in required.into_iter().filter(|(object, _)| object.is_object()) {
        missing.extend(keys.iter().filter(|key| !object.at(key).is_set()));
    }
    if missing.is_empty() {
        return None;
    }

    let consequence = "servers cannot load the Plan, so changes in any database may not take effect";
    let cause = format!(
        "the entry of replicated log {}/{} is missing {}",
        log.database,
        log.key,
        missing.join(", ")
    );
    Some(Blocked.at(&log.node, consequence, cause))
}

fn unreadable_log_target(_: &Snapshot, entry: &TreeEntry<'_>) -> Vec<Problem> {
    let target = &entry.node;
    let mut problems = vec![
        check_attributes(
            target,
            &["id", "participants", "config", "properties"],
            &["version", "leader", "owner", "supervision"],
        ),
        check_attributes(
            &target.at("config"),
            &["writeConcern", "waitForSync"],
            &["softWriteConcern"],
        ),
        check_attributes(&target.at("properties"), &["implementation"], &[]),
        check_attributes(&target.at("supervision"), &[], &["maxActionsTraceLength"]),
    ];

    let flags = ["forced", "allowedInQuorum", "allowedAsLeader"];
    for (_, participant) in target.at("participants").children() {
        problems.push(check_attributes(&participant, &[], &flags));
    }
    problems.into_iter().flatten().collect()
}
