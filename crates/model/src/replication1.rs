//! Collections of databases with replication version 1: their shards have no replicated logs.

use super::{Transaction, Tree, paths};
use agencysh_agency::{Object, Value};

/// Path of all planned collections.
const PLAN: &str = "/arango/Plan/Collections";

/// A collection in the Plan.
#[derive(Clone, Copy, Debug)]
pub struct Replication1Collection<'a> {
    pub database: &'a str,
    pub id: &'a str,
    value: &'a Value,
}

/// A shard with its planned servers, the leader first.
pub struct Replication1Shard<'a> {
    pub collection: Replication1Collection<'a>,
    pub name: &'a str,
    pub servers: Vec<&'a str>,
}

/// Returns whether a planned collection belongs to a collection group. Only the group decides about it, even if the database has
/// replication version 1.
pub fn has_group(collection: &Value) -> bool {
    collection.get("groupId").is_some()
}

/// All collections with replication version 1.
pub fn collections(tree: &Tree) -> impl Iterator<Item = Replication1Collection<'_>> {
    let databases = tree.children(PLAN).filter(|(database, _)| !tree.uses_replication2(database));
    databases.flat_map(|(database, _)| collections_of(tree, database))
}

fn collections_of<'a>(
    tree: &'a Tree,
    database: &'a str,
) -> impl Iterator<Item = Replication1Collection<'a>> {
    let collections = tree.children(&format!("{PLAN}/{database}"));
    let collections = collections.filter(|(_, value)| !has_group(value));
    collections.map(move |(id, value)| Replication1Collection { database, id, value })
}

/// All shards of collections without `distributeShardsLike`. The others move along with these.
pub fn shards(tree: &Tree) -> impl Iterator<Item = Replication1Shard<'_>> {
    let prototypes = collections(tree).filter(|it| it.distribute_shards_like().is_none());
    prototypes.flat_map(|collection| {
        let shards = collection.shards().into_iter();
        shards.map(move |(name, servers)| Replication1Shard { collection, name, servers })
    })
}

/// Finds a shard.
pub fn find_shard<'a>(
    tree: &'a Tree,
    database: &'a str,
    collection: &'a str,
    name: &'a str,
) -> Option<Replication1Shard<'a>> {
    let collection = Replication1Collection::find(tree, database, collection)?;
    Some(Replication1Shard { collection, name, servers: collection.planned_servers(name)? })
}

/// Returns whether a server holds a replica, according to the Plan.
pub fn has_shards(tree: &Tree, server: &str) -> bool {
    let mut shards = collections(tree).flat_map(|collection| collection.shards());
    shards.any(|(_, servers)| servers.iter().any(|holder| server_id(holder) == server))
}

/// Strips the `_` that marks a leader that should resign.
pub fn server_id(planned: &str) -> &str {
    planned.strip_prefix('_').unwrap_or(planned)
}

/// Reads a list of servers; `None` if it is invalid.
fn servers(value: &Value) -> Option<Vec<&str>> {
    let servers: Option<Vec<&str>> = value.as_array()?.iter().map(Value::as_str).collect();
    servers.filter(|servers| servers.iter().all(|id| !id.is_empty() && !id.contains('/')))
}

impl<'a> Replication1Collection<'a> {
    /// Finds a collection with replication version 1.
    pub fn find(tree: &'a Tree, database: &'a str, id: &'a str) -> Option<Self> {
        let value = tree.get(&format!("{PLAN}/{database}/{id}"))?;
        let has_logs = tree.uses_replication2(database) || has_group(value);
        (!has_logs).then_some(Self { database, id, value })
    }

    /// The collection whose shard distribution this one copies.
    pub fn distribute_shards_like(&self) -> Option<&'a str> {
        let prototype = self.value.get("distributeShardsLike")?.as_str();
        prototype.filter(|prototype| !prototype.is_empty())
    }

    /// The number of replicas of each shard; 0 for satellite collections, which have one on each DB-server.
    pub fn replication_factor(&self) -> Option<u64> {
        match self.value.get("replicationFactor")? {
            Value::Int(number) => u64::try_from(*number).ok(),
            Value::String(string) if &**string == "satellite" => Some(0),
            _ => None,
        }
    }

    /// Returns whether each DB-server has a replica.
    pub fn is_satellite(&self) -> bool {
        self.replication_factor() == Some(0)
    }

    /// All shards with a valid list of servers, the leader first.
    pub fn shards(&self) -> Vec<(&'a str, Vec<&'a str>)> {
        let shards = self.value.get("shards").and_then(Value::as_object);
        let all = shards.into_iter().flat_map(Object::iter).filter(|(name, _)| !name.is_empty());
        all.filter_map(|(name, list)| Some((&**name, servers(list)?))).collect()
    }

    /// The planned servers of a shard, the leader first.
    pub fn planned_servers(&self, shard: &str) -> Option<Vec<&'a str>> {
        servers(self.value.get("shards")?.get(shard)?)
    }

    /// Path of the planned servers of a shard.
    pub fn plan_path(&self, shard: &str) -> String {
        format!("{PLAN}/{}/{}/shards/{shard}", self.database, self.id)
    }

    /// The servers with an up-to-date replica, the leader first; empty if nothing is reported.
    pub fn current_servers(&self, tree: &'a Tree, shard: &str) -> Vec<&'a str> {
        let (database, id) = (self.database, self.id);
        let path = format!("/arango/Current/Collections/{database}/{id}/{shard}/servers");
        tree.get(&path).and_then(servers).unwrap_or_default()
    }

    /// A shard and the corresponding ones of all collections that are distributed like this one.
    pub fn colocated_shards(&self, tree: &'a Tree, shard: &'a str) -> Vec<(Self, &'a str)> {
        let index = self.shard_names().iter().position(|name| *name == shard);
        let id = self.id;
        let followers = collections_of(tree, self.database)
            .filter(|other| other.distribute_shards_like() == Some(id));
        let theirs = followers.filter_map(|other| Some((other, *other.shard_names().get(index?)?)));
        std::iter::once((*self, shard)).chain(theirs).collect()
    }

    /// The names of the shards, ordered by their numbers.
    fn shard_names(&self) -> Vec<&'a str> {
        let mut names: Vec<_> = self.shards().into_iter().map(|(name, _)| name).collect();
        names.sort_by_key(|name| (name.len(), *name));
        names
    }
}

impl Transaction {
    /// Plans the servers of a shard and its colocated ones. Requires that their planned servers have not changed.
    pub fn plan_servers(
        self,
        tree: &Tree,
        shard: &Replication1Shard<'_>,
        servers: &[&str],
    ) -> Self {
        let shards = shard.collection.colocated_shards(tree, shard.name);
        let changed = shards.iter().fold(self, |transaction, (collection, shard)| {
            let path = collection.plan_path(shard);
            let before = collection.planned_servers(shard).unwrap_or_default();
            transaction.when_equal(path.as_str(), before).set(path, servers)
        });
        changed.increment(paths::PLAN_VERSION)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn tree() -> Tree {
        Tree::from(json!({"arango": {
            "Plan": {
                "Databases": {"one": {}, "two": {"replicationVersion": "2"}},
                "Collections": {
                    "one": {
                        "7": {"replicationFactor": 2,
                            "shards": {"s9": ["PRMR-a", "PRMR-b"], "s10": ["_PRMR-b", "PRMR-a"]}},
                        "8": {"replicationFactor": "satellite", "distributeShardsLike": "7",
                            "shards": {"s11": ["PRMR-a"], "s12": ["PRMR-b"], "s13": "invalid"}},
                        "9": "invalid",
                    },
                    "two": {"17": {"shards": {"s18": ["PRMR-c"]}}},
                },
            },
            "Current": {"Collections": {"one": {"7": {"s9": {"servers": ["PRMR-a"]}}}}},
        }}))
    }

    #[test]
    fn collections_with_logs_and_invalid_ones_are_ignored() {
        let tree = tree();
        let ids: Vec<_> = collections(&tree).map(|collection| collection.id).collect();
        assert_eq!(ids, ["7", "8", "9"]);
        assert!(has_shards(&tree, "PRMR-b") && !has_shards(&tree, "PRMR-c"));
        assert!(Replication1Collection::find(&tree, "two", "17").is_none());
        let invalid = Replication1Collection::find(&tree, "one", "9").unwrap();
        assert_eq!((invalid.replication_factor(), invalid.shards()), (None, vec![]));
    }

    #[test]
    fn c6_2_collections_of_groups_are_omitted_whatever_their_database_is() {
        let tree = Tree::from(json!({"arango": {"Plan": {
            "Databases": {"one": {"replicationVersion": 2}},
            "Collections": {
                "one": {"7": {"groupId": 5, "shards": {"s8": ["PRMR-a"]}}, "9": {}},
                "dropped": {"17": {"groupId": 5, "shards": {"s18": ["PRMR-a"]}}},
            },
        }}}));
        let ids: Vec<_> = collections(&tree).map(|collection| collection.id).collect();
        assert_eq!(ids, ["9"]);
        assert!(
            Replication1Collection::find(&tree, "one", "7").is_none()
                && !has_shards(&tree, "PRMR-a")
        );
    }

    #[test]
    fn shards_are_matched_by_their_order() {
        let tree = tree();
        let prototype = Replication1Collection::find(&tree, "one", "7").unwrap();
        assert_eq!(prototype.replication_factor(), Some(2));
        assert_eq!(prototype.planned_servers("s10"), Some(vec!["_PRMR-b", "PRMR-a"]));
        assert_eq!(prototype.current_servers(&tree, "s9"), ["PRMR-a"]);
        let paths = |shard| {
            let shards = prototype.colocated_shards(&tree, shard);
            shards.iter().map(|(c, s)| c.plan_path(s)).collect::<Vec<_>>()
        };
        let path =
            |id: u32, shard: &str| format!("/arango/Plan/Collections/one/{id}/shards/{shard}");
        assert_eq!(paths("s9"), [path(7, "s9"), path(8, "s11")]);
        assert_eq!(paths("s10"), [path(7, "s10"), path(8, "s12")]);
    }
}
