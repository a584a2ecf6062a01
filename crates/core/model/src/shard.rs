//! Collections and their shards: who is planned, who holds every write, who may lead.
//!
//! The leader of a shard reports two lists to Current: `servers`, which are in sync, and `failoverCandidates`, which
//! also has followers that have dropped out while nothing was written. Each server in either list holds every
//! acknowledged write, as long as it is planned: a server deletes a shard that the Plan no longer assigns to it.
//!
//! A collection with `distributeShardsLike` is a *clone*, and the collection that it names is its *prototype*. Their
//! shards correspond by position: in the order of their numbers, the n-th shard of a clone has the same servers as the
//! n-th shard of the prototype. Corresponding shards form a `ShardGroup`.
//!
//! All types here are views into a `Tree`. Since a tree may record its reads as preconditions, it matters which nodes
//! a method reads, and not only what it returns.

use std::borrow::Cow;
use std::collections::BTreeSet;

use agencysh_store::Value;

use crate::words::plain;
use crate::{Lock, Log, Node, Role, Transaction, Tree, is_valid_key, paths};

/// The name prefixes of the hidden parts of a SmartGraph edge collection.
const PART_PREFIXES: [&str; 3] = ["_local_", "_from_", "_to_"];

/// Strips the `_` that marks a leader that should resign, or has resigned.
pub fn server_id(entry: &str) -> &str {
    entry.strip_prefix('_').unwrap_or(entry)
}

/// The sort key for the name of a shard. Comparing the lengths first puts `s99` before `s100` without parsing them.
pub(crate) fn by_number(name: &str) -> (usize, &str) {
    (name.len(), name)
}

/// Reads a list of servers; `None` if it is invalid.
fn server_list<'a>(node: &Node<'a>) -> Option<Vec<&'a str>> {
    let entries = node.value()?.as_array()?.iter();
    entries
        .map(|entry| entry.as_str().filter(|id| is_valid_key(id)))
        .collect()
}

fn child_nodes<'a>(node: &Node<'a>) -> impl Iterator<Item = Node<'a>> + use<'a> {
    node.children().map(|(_, child)| child)
}

/// Returns whether the first server of a list has the `_` of a resigning leader.
fn has_resign_mark(servers: &[&str]) -> bool {
    servers.first().is_some_and(|id| id.starts_with('_'))
}

impl Tree {
    /// Finds a collection.
    pub fn collection<'a>(&'a self, database: &'a str, id: &'a str) -> Option<Collection<'a>> {
        let plan = self.node(paths::PLAN_COLLECTIONS).child(database).child(id);
        let current = self.node(paths::CURRENT_COLLECTIONS).child(database).child(id);
        if !plan.is_object() {
            return None;
        }

        Some(Collection {
            database,
            id,
            plan,
            current,
        })
    }

    /// The collections of a database, as a [search](Node::searched).
    pub fn collections_of<'a>(&'a self, database: &'a str) -> impl Iterator<Item = Collection<'a>> + use<'a> {
        let plans = self.node(paths::PLAN_COLLECTIONS).searched().child(database);
        let reports = self.node(paths::CURRENT_COLLECTIONS).child(database);
        let plans = plans.children().filter(|(_, plan)| plan.is_object());
        plans.map(move |(id, plan)| Collection {
            database,
            id,
            plan,
            current: reports.child(id),
        })
    }

    /// All collections, as a [search](Node::searched).
    pub fn collections(&self) -> impl Iterator<Item = Collection<'_>> + use<'_> {
        let databases = self.node(paths::PLAN_COLLECTIONS).searched().keys();
        databases.into_iter().flat_map(|database| self.collections_of(database))
    }

    /// All shards, as a [search](Node::searched).
    pub fn shards(&self) -> impl Iterator<Item = Shard<'_>> + use<'_> {
        self.collections().flat_map(|collection| collection.shards())
    }

    /// The path of a missing or invalid entry that may hide shards from [`Self::shards`]. Counts as a
    /// [search](Node::searched).
    pub fn unreadable_shards(&self) -> Option<String> {
        let all = self.node(paths::PLAN_COLLECTIONS).searched();
        let databases: Vec<_> = child_nodes(&all).collect();
        let collections: Vec<_> = databases.iter().flat_map(child_nodes).collect();
        let lists: Vec<_> = collections.iter().map(|plan| plan.at("shards")).collect();

        let mut objects = std::iter::once(&all)
            .chain(&databases)
            .chain(&collections)
            .chain(&lists);
        if let Some(invalid) = objects.find(|node| !node.is_object()) {
            return Some(invalid.short_path());
        }

        let invalid = lists
            .iter()
            .flat_map(child_nodes)
            .find(|shard| server_list(shard).is_none())?;
        Some(invalid.short_path())
    }

    /// Finds a shard by its name alone.
    pub fn find_shard<'a>(&'a self, name: &'a str) -> Option<Shard<'a>> {
        let searched = self
            .collections()
            .find(|collection| collection.plan.at("shards").child(name).exists())?;

        // The shard is looked up again, because reads from the result of a search are not recorded.
        self.collection(searched.database, searched.id)?.shard(name)
    }
}

/// A collection in the Plan.
#[derive(Clone, Debug)]
pub struct Collection<'a> {
    /// The name of its database.
    pub database: &'a str,
    /// Its key in the Plan.
    pub id: &'a str,
    /// Its entry in the Plan.
    pub plan: Node<'a>,
    /// Its entry in Current, which has a child for each shard.
    pub current: Node<'a>,
}

impl<'a> Collection<'a> {
    /// Returns the tree that this view reads from.
    pub fn tree(&self) -> &'a Tree {
        self.plan.tree()
    }

    /// Returns the collection's name, which a damaged Plan may lack.
    pub fn name(&self) -> Option<&'a str> {
        self.plan.at("name").string()
    }

    /// The database and collection name, such as `shop/orders`. If the collection has no name, its id is used.
    pub fn full_name(&self) -> String {
        format!("{}/{}", self.database, self.name().unwrap_or(self.id))
    }

    /// Returns whether its name begins with `_`.
    pub fn is_system(&self) -> bool {
        self.name().is_some_and(|name| name.starts_with('_'))
    }

    /// The hidden collections that hold the shards of a SmartGraph's edge collection; none for other collections.
    pub fn parts(&self) -> Vec<Self> {
        let ids = self.plan.at("shadowCollections").unrecorded().elements().iter();
        let ids: BTreeSet<String> = ids.map(|id| plain(Some(id))).collect();
        if ids.is_empty() {
            return Vec::new();
        }

        let siblings = self
            .tree()
            .node(paths::PLAN_COLLECTIONS)
            .child(self.database)
            .unrecorded();
        let siblings = siblings.value().and_then(Value::as_object);
        let keys = ids
            .iter()
            .filter(|id| id.as_str() != self.id)
            .filter_map(|id| siblings?.get_key(id));
        keys.filter_map(|id| self.tree().collection(self.database, id))
            .filter(Self::is_named_like_part)
            .collect()
    }

    fn is_named_like_part(&self) -> bool {
        self.name()
            .is_some_and(|name| PART_PREFIXES.iter().any(|prefix| name.starts_with(prefix)))
    }

    /// The collection that users see: the one whose [parts](Self::parts) include this one, or else this one itself.
    pub fn user_facing(&self) -> Self {
        if !self.is_named_like_part() {
            return self.clone();
        }

        let owner = self.tree().smart_edges_of(self.database, self.id);
        let owner = owner.and_then(|id| self.tree().collection(self.database, id));
        owner.unwrap_or_else(|| self.clone())
    }

    /// Returns whether the supervision is still creating its collection group. With replication version 2, this state
    /// takes the place of `isBuilding`.
    pub fn is_group_new(&self) -> bool {
        let Some(id) = self.plan.at("groupId").number() else {
            return false;
        };

        let id = id.to_string();
        let target = self.tree().node(paths::TARGET_GROUPS).child(self.database).child(&id);
        let current = self.tree().node(paths::CURRENT_GROUPS).child(self.database).child(&id);
        target.exists() && !current.at("supervision/targetVersion").exists()
    }

    /// Returns whether a coordinator is still creating it. It is invisible until then, and has no documents.
    pub fn is_building(&self) -> bool {
        self.plan.at("isBuilding").is_true()
    }

    /// Returns whether its shards have replicated logs (replication version 2). This is true of any member of a
    /// collection group, even if the database has replication version 1.
    pub fn has_logs(&self) -> bool {
        self.plan.at("groupId").exists() || self.tree().uses_replication2(self.database)
    }

    /// The entry of its collection group in the Plan.
    pub fn collection_group(&self) -> Option<Node<'a>> {
        let id = self.plan.at("groupId").number()?.to_string();
        Some(self.tree().node(paths::PLAN_GROUPS).child(self.database).child(id))
    }

    /// The id of the collection whose shard distribution this one copies.
    pub fn distribute_shards_like(&self) -> Option<&'a str> {
        self.plan
            .at("distributeShardsLike")
            .string()
            .filter(|id| !id.is_empty())
    }

    /// The object that holds `replicationFactor` and `writeConcern`: the group's, or else the collection's own entry.
    pub fn attributes(&self) -> Node<'a> {
        let shared = self.collection_group().map(|group| group.at("attributes/mutable"));
        shared.unwrap_or_else(|| self.plan.clone())
    }

    /// The number of replicas of each shard; 0 for satellite collections, which have one on each DB-server.
    ///
    /// With `distributeShardsLike`, this is the prototype's factor, because arangod writes a new factor only there.
    pub fn replication_factor(&self) -> Option<u64> {
        let prototype = self
            .distribute_shards_like()
            .and_then(|id| self.tree().collection(self.database, id));
        let factor = prototype.as_ref().unwrap_or(self).attributes().at("replicationFactor");
        if factor.string() == Some("satellite") {
            return Some(0);
        }
        factor.number()
    }

    /// Returns whether each DB-server has a replica.
    pub fn is_satellite(&self) -> bool {
        self.replication_factor() == Some(0)
    }

    /// The number of replicas that must be in sync for a shard to accept writes.
    pub fn write_concern(&self) -> u64 {
        let write_concern = self.attributes().at("writeConcern").number();
        // `minReplicationFactor` is the older name
        write_concern
            .or_else(|| self.plan.at("minReplicationFactor").number())
            .unwrap_or(1)
    }

    /// Finds a shard with a valid list of servers.
    pub fn shard(&self, name: &'a str) -> Option<Shard<'a>> {
        let servers = server_list(&self.plan.at("shards").child(name))?;
        Some(Shard {
            collection: self.clone(),
            name,
            servers,
        })
    }

    /// All shards with a valid list of servers.
    pub fn shards(&self) -> impl Iterator<Item = Shard<'a>> + use<'a> {
        let collection = self.clone();
        self.plan.at("shards").children().filter_map(move |(name, entry)| {
            Some(Shard {
                collection: collection.clone(),
                name,
                servers: server_list(&entry)?,
            })
        })
    }

    /// The names of the shards, ordered by number. They never change, so the read is not recorded.
    pub fn shard_names(&self) -> Vec<&'a str> {
        let mut names = self.plan.at("shards").unrecorded().keys();
        names.sort_by_key(|name| by_number(name));
        names
    }

    /// The shard at a position in [`Self::shard_names`].
    fn shard_at(&self, position: usize) -> Option<Shard<'a>> {
        let shards = self.plan.at("shards").unrecorded().value()?.as_object()?;
        self.shard(shards.get_key(self.shard_order().get(position)?)?)
    }
}

/// A shard in the Plan.
#[derive(Clone, Debug)]
pub struct Shard<'a> {
    /// The collection that the shard belongs to.
    pub collection: Collection<'a>,
    /// The shard's name, such as `s1234`.
    pub name: &'a str,
    /// The planned servers as the Plan has them: the leader first, with a `_` if it should resign.
    pub servers: Vec<&'a str>,
}

impl<'a> Shard<'a> {
    /// Returns the tree that this view reads from.
    pub fn tree(&self) -> &'a Tree {
        self.collection.tree()
    }

    /// Its list of servers in the Plan.
    pub fn plan(&self) -> Node<'a> {
        self.collection.plan.at("shards").child(self.name)
    }

    /// The report of its leader in Current.
    pub fn current(&self) -> Node<'a> {
        self.collection.current.child(self.name)
    }

    /// The ids of the planned servers, the leader first.
    pub fn planned(&self) -> Vec<&'a str> {
        self.servers.iter().map(|entry| server_id(entry)).collect()
    }

    /// The id of the planned leader.
    pub fn leader(&self) -> Option<&'a str> {
        self.servers.first().map(|entry| server_id(entry))
    }

    /// The servers that are in sync as Current has them: the leader first, with a `_` if it has resigned.
    pub fn reported(&self) -> Vec<&'a str> {
        server_list(&self.current().at("servers")).unwrap_or_default()
    }

    /// The ids of the servers that are in sync, the reporting leader first; they need not be planned any more.
    pub fn in_sync(&self) -> Vec<&'a str> {
        self.reported().into_iter().map(server_id).collect()
    }

    /// Returns whether a server is in sync, with either replication version.
    pub fn is_in_sync(&self, id: &str) -> bool {
        match self.log() {
            Some(log) => log.is_in_sync(id),
            None => self.in_sync().contains(&id),
        }
    }

    /// The ids of the failover candidates; they need not be planned any more.
    pub fn failover_candidates(&self) -> Vec<&'a str> {
        let candidates = server_list(&self.current().at("failoverCandidates"));
        candidates.unwrap_or_default().into_iter().map(server_id).collect()
    }

    /// The servers that are known to hold every acknowledged write, in the order of the Plan; they need not be running.
    pub fn complete_copies(&self) -> Vec<&'a str> {
        let in_sync = self.in_sync();
        let candidates = self.failover_candidates();
        let mut complete = Vec::new();
        for id in self.planned() {
            if (in_sync.contains(&id) || candidates.contains(&id)) && !complete.contains(&id) {
                complete.push(id);
            }
        }
        complete
    }

    /// Returns whether the leader should resign, or has resigned. The shard serves no requests meanwhile.
    pub fn is_resigned(&self) -> bool {
        has_resign_mark(&self.servers) || has_resign_mark(&self.reported())
    }

    /// Returns whether the planned leader has taken over, and has not resigned; it need not be running.
    pub fn is_led_as_planned(&self) -> bool {
        self.leader().is_some() && self.leader() == self.in_sync().first().copied() && !self.is_resigned()
    }

    /// The lock that jobs take on this shard.
    pub fn lock(&self) -> Lock<'a> {
        Lock::read(&self.tree().node(paths::SHARD_LOCKS).child(self.name))
    }

    /// Returns whether the shard's database has replication version 2. That never changes, so the read is not recorded.
    pub fn is_replicated_by_log(&self) -> bool {
        let database = self
            .tree()
            .node("Plan/Databases")
            .unrecorded()
            .child(self.collection.database);
        database.at("replicationVersion").string() == Some("2")
    }

    /// The id of its replicated log, if it uses replication version 2.
    pub fn log_id(&self) -> Option<u64> {
        let Collection { database, id, .. } = self.collection;
        self.tree().log_of_shard(database, id, self.name)
    }

    /// Its replicated log, if it uses replication version 2.
    pub fn log(&self) -> Option<Log<'a>> {
        let id = self.log_id()?.to_string();
        self.tree().log(self.collection.database, Cow::Owned(id))
    }

    /// The corresponding shard of the collection in `distributeShardsLike`; this shard if there is none.
    pub fn prototype(&self) -> Self {
        self.find_prototype().unwrap_or_else(|| self.clone())
    }

    fn find_prototype(&self) -> Option<Self> {
        let id = self.collection.distribute_shards_like()?;
        let prototype = self.tree().collection(self.collection.database, id)?;
        prototype.shard_at(self.position())
    }

    /// Returns whether other collections are distributed like this shard's collection.
    fn has_clones(&self) -> bool {
        let Collection { database, id, .. } = self.collection;
        !self.tree().collections_distributed_like(database, id).is_empty()
    }

    /// Its position in [`Collection::shard_names`].
    fn position(&self) -> usize {
        let names = self.collection.shard_order();
        names.partition_point(|name| by_number(name) < by_number(self.name))
    }

    /// The id of a running job that changes this shard, such as a move. Jobs refer to the prototype's shard.
    pub fn running_job(&self) -> Option<&'a str> {
        let tree = self.tree();
        tree.running_job_of_shard(self.name)
            .or_else(|| tree.running_job_of_shard(self.prototype().name))
    }

    /// All shards that must have the same servers as this one.
    pub fn group(&self) -> ShardGroup<'a> {
        let tree = self.tree();
        let prototype = self.prototype();
        let Collection { database, id, .. } = prototype.collection;
        let clones = tree.collections_distributed_like(database, id);
        if clones.is_empty() {
            return ShardGroup {
                shards: vec![prototype],
            };
        }

        let position = prototype.position();
        let mut shards = vec![prototype];
        for clone_id in clones {
            // A damaged Plan may have a collection that is distributed like itself.
            if let Some(clone) = tree.collection(database, clone_id)
                && clone.id != id
            {
                shards.extend(clone.shard_at(position));
            }
        }
        ShardGroup { shards }
    }

    /// As [`Self::group`], but without a search if the tree lacks some collections of the database. The result then has
    /// only this shard and its prototype.
    pub fn group_as_read(&self) -> ShardGroup<'a> {
        if self.tree().covers(&paths::plan_collections(self.collection.database)) {
            return self.group();
        }

        let mut shards = vec![self.prototype()];
        if shards[0].name != self.name {
            shards.push(self.clone());
        }
        ShardGroup { shards }
    }
}

/// A shard of a prototype, and the corresponding shard of each collection that has `distributeShardsLike` set to that
/// prototype. They have the same servers, so they move and fail over together.
#[derive(Clone, Debug)]
pub struct ShardGroup<'a> {
    /// The shard of the prototype first; never empty.
    shards: Vec<Shard<'a>>,
}

impl<'a> ShardGroup<'a> {
    /// The prototype's shard, which is the one that jobs refer to and lock.
    pub fn prototype(&self) -> &Shard<'a> {
        &self.shards[0]
    }

    /// All shards, starting with the prototype's.
    pub fn shards(&self) -> &[Shard<'a>] {
        &self.shards
    }

    /// The shards that can have documents: those of collections that are not being created.
    pub fn visible_shards(&self) -> impl Iterator<Item = &Shard<'a>> {
        self.shards.iter().filter(|shard| !shard.collection.is_building())
    }

    /// The planned servers of the prototype that hold every acknowledged write of all shards.
    pub fn complete_copies(&self) -> Vec<&'a str> {
        let prototype = self.prototype();
        // The loop skips a prototype that is being created, but even then it is not enough to be planned.
        let mut complete = if prototype.collection.is_building() {
            prototype.complete_copies()
        } else {
            prototype.planned()
        };
        for shard in self.visible_shards() {
            let own = shard.complete_copies();
            complete.retain(|id| own.contains(id));
        }
        complete
    }

    /// Returns whether Current lists a server as in sync or as a failover candidate for any shard. If such a server is
    /// no longer planned, it may have deleted its copy. It must then not be planned again: a new, empty copy would
    /// count as complete.
    pub fn is_reported(&self, server: &str) -> bool {
        self.shards
            .iter()
            .any(|shard| shard.in_sync().contains(&server) || shard.failover_candidates().contains(&server))
    }

    /// The servers that may get a new replica: they accept shards, and are neither planned nor still listed in Current.
    pub fn new_followers(&self) -> impl Iterator<Item = &'a str> {
        let planned = self.prototype().planned();
        let servers = self.prototype().tree().planned_servers(Role::DbServer);
        servers
            .filter(move |server| {
                !planned.contains(&server.id) && !self.is_reported(server.id) && server.accepts_shards()
            })
            .map(|server| server.id)
    }

    /// The followers that may become the leader without a loss of data.
    pub fn successors(&self) -> Vec<&'a str> {
        let tree = self.prototype().tree();
        let leader = self.prototype().leader();

        let mut servers = self.complete_copies();
        servers.retain(|id| Some(*id) != leader && tree.server(id).can_take_over());
        servers
    }

    /// Returns whether the prototype is itself a clone, or a clone has clones of its own. In both cases, there are
    /// shards outside this group that should have the same servers.
    pub fn is_chained(&self) -> bool {
        let prototype = self.prototype();
        let clones = &self.shards[1..];
        let prototype_is_clone = prototype.prototype().name != prototype.name;
        prototype_is_clone || clones.iter().any(Shard::has_clones)
    }

    /// Returns whether the supervision replaces a failed leader of these shards, provided there is a successor.
    pub fn has_failover(&self) -> bool {
        let collection = &self.prototype().collection;
        // There must be followers: either the factor is at least 2, or it is 0, which means a satellite collection.
        collection.distribute_shards_like().is_none() && matches!(collection.replication_factor(), Some(0 | 2..))
    }

    /// A shard that is locked or is being changed by a running job, with the job's id (empty for an invalid lock).
    pub fn busy_shard(&self) -> Option<(&Shard<'a>, &'a str)> {
        self.shards.iter().find_map(|shard| {
            let holder = shard.lock().holders().first().copied();
            let job = holder.or_else(|| shard.tree().running_job_of_shard(shard.name))?;
            Some((shard, job))
        })
    }
}

impl Transaction {
    /// Plans the servers of all shards of a group. Requires that their planned servers have not changed.
    pub fn plan_servers(mut self, group: &ShardGroup<'_>, servers: &[&str]) -> Self {
        for shard in group.shards() {
            let path = shard.plan().path();
            self = self.when_equal(path.as_str(), shard.plan().value()).set(path, servers);
        }
        self.increment(paths::PLAN_VERSION)
    }

    /// Requires that Current still has the same in-sync servers and failover candidates for the shards of a group.
    pub fn when_reported_as_now(mut self, group: &ShardGroup<'_>) -> Self {
        for shard in group.shards() {
            for key in ["servers", "failoverCandidates"] {
                let list = shard.current().at(key);
                self = self.when_unchanged(list.path(), list.value());
            }
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;

    /// Collection 8 is distributed like 7; their shards s11 and s9 correspond, and so do s12 and s10.
    fn tree(current: Json) -> Tree {
        let good = json!({"Status": "GOOD"});
        Tree::from(json!({"arango": {
            "Plan": {
                "DBServers": {"A": "none", "B": "none", "C": "none", "D": "none"},
                "Databases": {"one": {"replicationVersion": 2}, "two": {"replicationVersion": "2"}},
                "Collections": {
                    "one": {
                        "7": {"replicationFactor": 3, "shards": {"s9": ["A", "B", "C"], "s10": ["_B", "A"]}},
                        "8": {"replicationFactor": "satellite", "distributeShardsLike": "7",
                            "shards": {"s11": ["A", "B", "C"], "s12": ["B"], "s13": "invalid"}},
                        "9": "invalid",
                        "20": {"groupId": 5},
                    },
                    "two": {"17": {"shards": {"s18": ["C"]}}},
                },
            },
            "Current": {"Collections": {"one": current}},
            "Supervision": {"Health": {"A": good, "B": good, "C": good, "D": good}},
            "Target": {"Pending": {"1": {"type": "moveShard", "shard": "s10"}}},
        }}))
    }

    /// Spec: cluster-model.md §6.2
    #[test]
    fn a_collection_has_logs_by_its_database_or_its_group() {
        let tree = tree(json!({}));
        let has_logs: Vec<_> = tree
            .collections()
            .map(|collection| (collection.id, collection.has_logs()))
            .collect();
        assert_eq!(has_logs, [("20", true), ("7", false), ("8", false), ("17", true)]);
    }

    #[test]
    fn shards_correspond_by_their_order() {
        let tree = tree(json!({}));
        let group = |name: &'static str| {
            let group = tree.find_shard(name).unwrap().group();
            group.shards().iter().map(|shard| shard.name).collect::<Vec<_>>()
        };
        assert_eq!([group("s9"), group("s11")], [["s9", "s11"], ["s9", "s11"]]);
        assert_eq!(group("s12"), ["s10", "s12"]);
        assert!(tree.find_shard("s13").is_none());

        let job = |name| tree.find_shard(name).unwrap().running_job();
        assert_eq!([job("s12"), job("s11")], [Some("1"), None]);
    }

    #[test]
    fn complete_copies_are_planned_and_in_sync_or_failover_candidates() {
        let complete = |report: Json| {
            let tree = tree(json!({"7": {"s9": report}}));
            tree.find_shard("s9").unwrap().complete_copies().join("")
        };
        assert_eq!(
            complete(json!({"servers": ["A"], "failoverCandidates": ["A", "C"]})),
            "AC"
        );
        assert_eq!(complete(json!({"servers": ["_A", "B"]})), "AB");
        assert_eq!(
            complete(json!({"servers": ["A", "D"], "failoverCandidates": ["A", "D"]})),
            "A"
        );
        assert_eq!(complete(json!({})), "");
    }

    #[test]
    fn a_successor_has_every_write_of_the_whole_group() {
        let tree = tree(json!({
            "7": {"s9": {"servers": ["A", "B", "C"]}},
            "8": {"s11": {"servers": ["A"], "failoverCandidates": ["A", "C"]}},
        }));
        assert_eq!(tree.find_shard("s9").unwrap().group().successors(), ["C"]);
    }
}
