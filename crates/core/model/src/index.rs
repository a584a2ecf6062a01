//! Look-ups in a [`Tree`] that would otherwise take a search for each shard, server or job.
//!
//! An index is built on first use, and shared between the copies of a tree. Its result depends on the values from which
//! it was built, so each look-up reads those, for a tree that records its reads or is limited to a scope.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::SystemTime;

use agencysh_store::{Object, Value, segments};

use crate::availability::settling_ends;
use crate::shard::by_number;
use crate::tree::{diff, members};
use crate::{Collection, Job, JobState, Node, Role, Shard, Tree, child_str, is_valid_key, paths};

/// Up to this number of shards, sorting their names again is quicker than a look-up.
const MAX_UNINDEXED_SHARDS: usize = 8;

/// The indexes of a tree.
#[derive(Debug, Default)]
pub(crate) struct TreeIndex {
    /// The `distributeShardsLike` relations of each database, keyed by database name.
    clones: Index<HashMap<String, ClonesByPrototype>>,
    /// Nested objects, keyed by database name, then collection name, then collection id. Only the keys matter; the
    /// innermost values are null.
    collection_names: OnceLock<Object>,
    /// A SmartGraph edge collection consists of hidden collections. This maps the database and id of each hidden
    /// collection to the id of the edge collection.
    smart_edges: Index<HashMap<EntryKey, String>>,
    /// Filled one collection at a time, because many trees serve only a question about one shard.
    shard_orders: Index<Mutex<HashMap<EntryKey, ShardOrder>>>,
    /// Maps a shard name to its collection.
    shard_owners: Index<HashMap<String, EntryKey>>,
    /// Maps a replicated log to the ids of the collections that have a shard in it.
    log_users: Index<HashMap<EntryKey, BTreeSet<String>>>,
    /// The ids of the servers that have a shard with several replicas and without a log.
    replicating_servers: Index<HashSet<String>>,
    /// The number of planned DB-servers that are not cleaned out.
    usable_servers: Index<u64>,
    /// Maps an endpoint to the ids of the `GOOD` servers that have it.
    good_endpoints: Index<HashMap<String, Vec<String>>>,
    /// Maps a shard name to the id of its job in `Target/Pending`.
    running_jobs: Index<HashMap<String, String>>,
    /// For each [`JobState`], maps a server id to the jobs that have it as their `server` or `fromServer`.
    server_jobs: [Index<HashMap<String, Vec<Job>>>; 4],
    /// Maps a shard name to the time until which Current may lag behind the shard's last job.
    settling_ends: Index<HashMap<String, SystemTime>>,
}

/// A value that is built on first use, and can be passed on to a later tree.
#[derive(Debug, Default)]
struct Index<T>(OnceLock<Arc<T>>);

impl<T> Index<T> {
    fn get_or_build(&self, build: impl FnOnce() -> T) -> &T {
        self.0.get_or_init(|| Arc::new(build()))
    }

    fn reuse_if(&self, earlier: &Self, is_valid: impl FnOnce() -> bool) {
        if let Some(index) = earlier.0.get()
            && is_valid()
        {
            self.0.get_or_init(|| Arc::clone(index));
        }
    }
}

/// Identifies a collection or a replicated log.
#[derive(Debug, PartialEq, Eq, Hash)]
struct EntryKey {
    database: String,
    id: String,
}

impl EntryKey {
    fn new(database: &str, id: &str) -> Self {
        Self {
            database: database.to_owned(),
            id: id.to_owned(),
        }
    }
}

/// Maps a collection id to the ids of the collections that are distributed like it.
type ClonesByPrototype = HashMap<String, Vec<String>>;

/// The names of a collection's shards, ordered by number.
pub(crate) type ShardOrder = Arc<[Arc<str>]>;

impl Tree {
    /// Reuses those indexes of an earlier snapshot that are still valid. The cost depends on the changes since then.
    pub fn reuse_indexes(&self, earlier: &Self) {
        let (new, old) = (&self.index, &earlier.index);
        let changes = TreeChanges {
            before: earlier,
            after: self,
        };

        new.clones
            .reuse_if(&old.clones, || changes.keep_attributes(&["distributeShardsLike"]));
        new.smart_edges.reuse_if(&old.smart_edges, || {
            changes.keep_attributes(&["name", "shadowCollections"])
        });
        new.shard_orders
            .reuse_if(&old.shard_orders, || changes.keep_shard_names());
        new.shard_owners
            .reuse_if(&old.shard_owners, || changes.keep_shard_names());
        new.log_users.reuse_if(&old.log_users, || {
            changes.keep(&[paths::PLAN_DATABASES, paths::PLAN_GROUPS])
                && changes.keep_attributes(&["groupId", "shardsR2"])
                && changes.keep_shard_names()
        });

        new.replicating_servers.reuse_if(&old.replicating_servers, || {
            changes.keep(&[paths::PLAN_DATABASES, paths::PLAN_COLLECTIONS])
        });
        new.usable_servers.reuse_if(&old.usable_servers, || {
            changes.keep(&[paths::PLAN_DB_SERVERS, paths::CLEANED_SERVERS])
        });
        new.good_endpoints.reuse_if(&old.good_endpoints, || {
            changes.keep(&[paths::HEALTH, paths::REGISTERED_SERVERS])
        });

        new.running_jobs
            .reuse_if(&old.running_jobs, || changes.keep(&[paths::PENDING_JOBS]));
        new.settling_ends.reuse_if(&old.settling_ends, || {
            changes.keep(&[paths::FINISHED_JOBS, paths::FAILED_JOBS])
        });
        for state in JobState::ALL {
            let slot = state as usize;
            new.server_jobs[slot].reuse_if(&old.server_jobs[slot], || changes.keep(&[state.path().as_str()]));
        }
    }

    /// A copy for building an index, whose reads nobody notes.
    fn unobserved(&self) -> Self {
        Self::new(self.root().clone())
    }

    /// The value at an absolute path, without noting the read.
    fn peek(&self, path: &str) -> Option<&Value> {
        segments(path).try_fold(self.root(), Value::get)
    }

    /// The ids of the collections in the Plan that have this name, including those that are being created.
    pub fn collection_ids(&self, database: &str, name: &str) -> impl Iterator<Item = &str> + use<'_> {
        let planned = self.get(paths::PLAN_COLLECTIONS);
        // Building the index is the same as updating that of an empty Plan.
        let names = self
            .index
            .collection_names
            .get_or_init(|| updated_names(Object::new(), None, planned));
        let ids = names.get(database).and_then(|names| names.get(name));
        ids.into_iter().flat_map(members).map(|(id, _)| id)
    }

    /// Reuses and updates an earlier snapshot's index for [`Self::collection_ids`], if it has one. Without this, the
    /// first call on each snapshot has to search the Plan.
    pub fn reuse_collection_names(&self, earlier: &Self) {
        if let Some(names) = earlier.index.collection_names.get() {
            let before = earlier.peek(paths::PLAN_COLLECTIONS);
            let after = self.peek(paths::PLAN_COLLECTIONS);
            self.index
                .collection_names
                .get_or_init(|| updated_names(names.clone(), before, after));
        }
    }

    /// The ids of the collections whose `distributeShardsLike` refers to the collection `id`.
    pub(crate) fn collections_distributed_like(&self, database: &str, id: &str) -> &[String] {
        // The result depends on all collections of this database, even if the index exists already, and on no others.
        self.node(paths::PLAN_COLLECTIONS).searched().child(database).value();
        let clones = self
            .index
            .clones
            .get_or_build(|| find_clones(&self.unobserved().node(paths::PLAN_COLLECTIONS)));

        clones
            .get(database)
            .and_then(|clones| clones.get(id))
            .map_or(&[], Vec::as_slice)
    }

    /// The id of the SmartGraph edge collection of which a collection is a hidden part.
    pub(crate) fn smart_edges_of(&self, database: &str, part: &str) -> Option<&str> {
        self.node(paths::PLAN_COLLECTIONS).unrecorded().value();
        let owners = self.index.smart_edges.get_or_build(|| {
            let mut owners = HashMap::new();
            for collection in self.without_recording().collections() {
                for part in collection.parts() {
                    owners.insert(EntryKey::new(part.database, part.id), collection.id.to_owned());
                }
            }
            owners
        });
        owners.get(&EntryKey::new(database, part)).map(String::as_str)
    }

    /// The time until which the servers of a shard may still be carrying out a job that has ended.
    pub(crate) fn settling_end(&self, shard: &str) -> Option<SystemTime> {
        for source in [paths::FINISHED_JOBS, paths::FAILED_JOBS] {
            self.node(source).unrecorded().value();
        }
        self.index
            .settling_ends
            .get_or_build(|| settling_ends(self))
            .get(shard)
            .copied()
    }

    /// The id of a job in `Target/Pending` that names a shard.
    pub(crate) fn running_job_of_shard(&self, shard: &str) -> Option<&str> {
        let pending = self.node(paths::PENDING_JOBS);
        // The index depends on all of `Pending`, so record a read of the whole value. Skip this if `Pending` is
        // missing, because an excerpt without jobs still shows the state of its shards.
        if pending.unrecorded().exists() {
            pending.value();
        }

        let jobs = self.index.running_jobs.get_or_build(|| {
            let jobs = pending.unrecorded().children();
            jobs.filter_map(|(id, job)| Some((job.at("shard").string()?.into(), id.into())))
                .collect()
        });
        jobs.get(shard).map(String::as_str)
    }

    /// As [`Self::find_shard`], for a caller that asks for many shards. The first call takes longer than a search.
    pub fn look_up_shard<'a>(&'a self, name: &'a str) -> Option<Shard<'a>> {
        self.node(paths::PLAN_COLLECTIONS).searched().value();
        let owners = self.index.shard_owners.get_or_build(|| {
            let tree = self.unobserved();
            let mut owners = HashMap::new();
            for collection in tree.collections() {
                for shard in collection.plan.at("shards").keys() {
                    owners
                        .entry(shard.to_owned())
                        .or_insert_with(|| EntryKey::new(collection.database, collection.id));
                }
            }
            owners
        });

        let EntryKey { database, id } = owners.get(name)?;
        self.collection(database, id)?.shard(name)
    }

    /// The collections that have a shard in a replicated log. Counts as a [search](Node::searched).
    pub(crate) fn collections_of_log<'a>(&'a self, database: &'a str, log: u64) -> Vec<Collection<'a>> {
        for source in [paths::PLAN_COLLECTIONS, paths::PLAN_GROUPS] {
            self.node(source).searched().child(database).value();
        }
        let users = self.index.log_users.get_or_build(|| {
            let tree = self.unobserved();
            let mut users: HashMap<EntryKey, BTreeSet<String>> = HashMap::new();
            for collection in tree.collections() {
                for (_, id) in tree.shard_logs(collection.database, collection.id) {
                    let key = EntryKey::new(collection.database, &id.to_string());
                    users.entry(key).or_default().insert(collection.id.to_owned());
                }
            }
            users
        });

        let ids = users
            .get(&EntryKey::new(database, &log.to_string()))
            .into_iter()
            .flatten();
        ids.filter_map(|id| self.collection(database, id)).collect()
    }

    /// Returns whether a server has a shard with several replicas and without a log. This is a search.
    pub(crate) fn has_replicated_shards_on(&self, server: &str) -> bool {
        for source in [paths::PLAN_COLLECTIONS, paths::PLAN_DATABASES] {
            self.node(source).searched().value();
        }
        let servers = self.index.replicating_servers.get_or_build(|| {
            let tree = self.unobserved();
            let mut servers = HashSet::new();
            for collection in tree.collections().filter(|collection| !collection.has_logs()) {
                for shard in collection.shards().filter(|shard| shard.servers.len() > 1) {
                    servers.extend(shard.planned().into_iter().map(str::to_owned));
                }
            }
            servers
        });
        servers.contains(server)
    }

    /// The number of planned DB-servers that are not cleaned out. Each has a replica of every satellite collection.
    pub fn usable_db_servers(&self) -> u64 {
        if self.node(paths::PLAN_DB_SERVERS).is_empty() {
            return 0;
        }

        let cleaned = self.node(paths::CLEANED_SERVERS);
        cleaned.value();
        *self.index.usable_servers.get_or_build(|| {
            let cleaned: HashSet<&str> = cleaned.strings().into_iter().collect();
            let servers = self.planned_servers(Role::DbServer);
            servers.filter(|server| !cleaned.contains(server.id)).count() as u64
        })
    }

    /// The ids of the servers that have this endpoint, and are `GOOD` according to their health records.
    pub(crate) fn good_servers_at(&self, endpoint: &str) -> &[String] {
        for source in [paths::HEALTH, paths::REGISTERED_SERVERS] {
            self.node(source).unrecorded().value();
        }
        let servers = self.index.good_endpoints.get_or_build(|| {
            let tree = self.unobserved();
            let mut servers: HashMap<String, Vec<String>> = HashMap::new();
            for (id, record) in tree.node(paths::HEALTH).children() {
                if record.at("Status").string() == Some("GOOD")
                    && let Some(address) = tree.server(id).endpoint()
                {
                    servers.entry(address.to_owned()).or_default().push(id.to_owned());
                }
            }
            servers
        });
        servers.get(endpoint).map_or(&[], Vec::as_slice)
    }

    /// The jobs in a state that have a server as their `server` or `fromServer`, ordered by id.
    pub fn jobs_of_server(&self, state: JobState, server: &str) -> &[Job] {
        self.node(state.path()).value();
        let jobs = self.index.server_jobs[state as usize].get_or_build(|| {
            let tree = self.unobserved();
            let mut jobs: HashMap<String, Vec<Job>> = HashMap::new();
            for job in Job::all(&tree, state) {
                for id in [job.string("server"), job.string("fromServer")].into_iter().flatten() {
                    jobs.entry(id.to_owned()).or_default().push(job.clone());
                }
            }
            jobs
        });
        jobs.get(server).map_or(&[], Vec::as_slice)
    }
}

impl Collection<'_> {
    /// As [`Self::shard_names`], but a large collection is sorted only once.
    pub(crate) fn shard_order(&self) -> ShardOrder {
        let Some(shards) = self.plan.at("shards").unrecorded().value().and_then(Value::as_object) else {
            return ShardOrder::default();
        };
        if shards.len() <= MAX_UNINDEXED_SHARDS {
            return sorted_shards(shards);
        }

        let orders = self.tree().index.shard_orders.get_or_build(Mutex::default);
        let mut orders = orders.lock().unwrap_or_else(PoisonError::into_inner);
        let entry = orders.entry(EntryKey::new(self.database, self.id));
        entry.or_insert_with(|| sorted_shards(shards)).clone()
    }
}

/// Two snapshots, of which the later one may reuse indexes.
struct TreeChanges<'a> {
    before: &'a Tree,
    after: &'a Tree,
}

impl TreeChanges<'_> {
    /// Returns whether nothing was written at or below these paths.
    fn keep(&self, paths: &[&str]) -> bool {
        paths
            .iter()
            .all(|path| match (self.before.peek(path), self.after.peek(path)) {
                (Some(before), Some(after)) => before.ptr_eq(after),
                (before, after) => before.is_none() && after.is_none(),
            })
    }

    /// Returns whether all planned collections have the same values for these attributes.
    fn keep_attributes(&self, keys: &[&str]) -> bool {
        keys.iter()
            .all(|key| self.attribute_values(key).all(|(before, after)| before == after))
    }

    /// Returns whether no shard was added to the Plan or removed from it.
    fn keep_shard_names(&self) -> bool {
        let mut shards = self
            .attribute_values("shards")
            .flat_map(|(before, after)| diff(before, after));
        shards.all(|(_, before, after)| before.is_some() && after.is_some())
    }

    /// The old and new value of an attribute, for each planned collection that has changed.
    fn attribute_values<'a>(&'a self, key: &'a str) -> impl Iterator<Item = (Option<&'a Value>, Option<&'a Value>)> {
        let databases = diff(
            self.before.peek(paths::PLAN_COLLECTIONS),
            self.after.peek(paths::PLAN_COLLECTIONS),
        );
        let collections = databases.flat_map(|(_, before, after)| diff(before, after));
        collections.map(move |(_, before, after)| {
            (
                before.and_then(|plan| plan.get(key)),
                after.and_then(|plan| plan.get(key)),
            )
        })
    }
}

fn sorted_shards(shards: &Object) -> ShardOrder {
    let mut names: Vec<Arc<str>> = shards.keys().filter(|name| is_valid_key(name)).cloned().collect();
    names.sort_by(|a, b| by_number(a).cmp(&by_number(b)));
    names.into()
}

/// Builds [`TreeIndex::clones`] from `Plan/Collections`.
fn find_clones(databases: &Node<'_>) -> HashMap<String, ClonesByPrototype> {
    let mut clones = HashMap::new();
    for (database, collections) in databases.children() {
        let mut by_prototype = ClonesByPrototype::new();
        for (id, plan) in collections.children() {
            if let Some(prototype) = plan.at("distributeShardsLike").string() {
                by_prototype
                    .entry(prototype.to_owned())
                    .or_default()
                    .push(id.to_owned());
            }
        }
        clones.insert(database.to_owned(), by_prototype);
    }
    clones
}

/// Applies the changes between two values of `Plan/Collections` to [`TreeIndex::collection_names`].
fn updated_names(mut names: Object, before: Option<&Value>, after: Option<&Value>) -> Object {
    for (database, before, after) in diff(before, after) {
        let by_name = names.child_mut(database).ensure_object();
        for (id, before, after) in diff(before, after) {
            let old = before.and_then(|plan| child_str(plan, "name"));
            let new = after.and_then(|plan| child_str(plan, "name"));
            if old == new {
                continue;
            }

            if let Some(old) = old {
                let ids = by_name.child_mut(old).ensure_object();
                ids.remove(id);
                if ids.is_empty() {
                    by_name.remove(old);
                }
            }
            if let Some(new) = new {
                by_name.child_mut(new).ensure_object().insert(id.clone(), Value::Null);
            }
        }

        if by_name.is_empty() {
            names.remove(database);
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;
    use crate::Transaction;

    #[test]
    fn the_index_of_collection_names_follows_the_plan() {
        let a = json!({"name": "a"});
        let b = json!({"name": "b"});
        let mut earlier = Tree::default();
        assert_eq!(earlier.collection_ids("d", "a").count(), 0);

        for (databases, expected) in [
            (json!({"d": {"1": a, "2": b}, "e": {"3": a}}), "1"),
            (json!({"d": {"1": b, "2": a, "3": a}}), "23"),
            (json!({"d": {"2": "garbage", "3": a}}), "3"),
            (json!({}), ""),
        ] {
            let later = Tree::from(json!({"arango": {"Plan": {"Collections": databases}}}));
            later.reuse_collection_names(&earlier);
            assert!(later.index.collection_names.get().is_some());
            assert_eq!(later.collection_ids("d", "a").collect::<String>(), expected);
            earlier = later;
        }
        assert_eq!(earlier.index.collection_names.get(), Some(&Object::new()));
    }

    #[test]
    fn shard_groups_are_reused_unless_a_prototype_has_changed() {
        let plan = |collections: Json| Tree::from(json!({"arango": {"Plan": {"Collections": {"d": collections}}}}));
        let clone = json!({"distributeShardsLike": "1"});
        let earlier = plan(json!({"2": clone}));
        assert_eq!(earlier.collections_distributed_like("d", "1"), ["2"]);

        for (collections, is_reused) in [
            (json!({"2": clone, "3": {}}), true),
            (json!({"2": clone, "3": clone}), false),
            (json!({}), false),
        ] {
            let later = plan(collections);
            later.reuse_indexes(&earlier);
            assert_eq!(later.index.clones.0.get().is_some(), is_reused);
        }
    }

    /// All that the indexes say about the tree of the next test.
    fn answers(tree: &Tree) -> Json {
        let group = tree.look_up_shard("s115").map(|shard| shard.group());
        let group = group.iter().flat_map(|group| group.shards()).map(|shard| shard.name);
        let jobs = tree.jobs_of_server(JobState::Pending, "A").iter().map(|job| &job.id);
        json!([
            Vec::from_iter(group),
            Vec::from_iter(jobs),
            tree.running_job_of_shard("s100"),
            tree.has_replicated_shards_on("B"),
            tree.usable_db_servers(),
            tree.good_servers_at("tcp://a:1"),
            tree.collections_of_log("r", 301).len(),
        ])
    }

    #[test]
    fn indexes_are_up_to_date_after_a_change() {
        let shards = |first: u64| Json::from_iter((first..first + 12).map(|id| (format!("s{id}"), json!(["A"]))));
        let tree = Tree::from(json!({"arango": {
            "Plan": {
                "DBServers": {"A": "none", "B": "none"},
                "Databases": {"r": {"replicationVersion": "2"}},
                "Collections": {
                    "d": {"1": {"shards": shards(95)}, "2": {"distributeShardsLike": "1", "shards": shards(110)}},
                    "r": {"3": {"shards": shards(300)}},
                },
            },
            "Supervision": {"Health": {"A": {"Status": "GOOD", "Endpoint": "tcp://a:1"}}},
        }}));
        let before = json!([["s100", "s115"], [], null, false, 2, ["A"], 1]);
        assert_eq!(answers(&tree), before);

        for (path, value) in [
            ("Plan/Collections/d/1/shards/s94", json!(["A"])),
            ("Plan/Collections/d/1/shards/s95", json!(["A", "B"])),
            ("Plan/Collections/d/2/distributeShardsLike", json!("")),
            ("Plan/Collections/d/2/shards", json!({})),
            ("Plan/Collections/r/3/groupId", json!(7)),
            ("Plan/Databases/r/replicationVersion", json!("1")),
            ("Supervision/Health/A/Status", json!("BAD")),
            ("Target/CleanedServers", json!(["B"])),
            ("Target/Pending/7", json!({"shard": "s100", "fromServer": "A"})),
        ] {
            let change = Transaction::new().set(format!("/arango/{path}"), value);
            let after = tree.after(&change).unwrap();
            assert_eq!(answers(&after), answers(&after.unobserved()), "{path}");
            assert_ne!(answers(&after), before, "{path}");
        }
    }
}
