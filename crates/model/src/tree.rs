//! Typed access to snapshots of the agency's tree, and differences between them.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::{Arc, LazyLock};

use serde::{Deserialize, Serialize};

use super::{ServerId, paths};
use agencysh_agency::{Object, Value, from_value, segments};

/// Snapshot of the whole tree, in which `arango` is a child of the root. Clones share the data.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Tree(pub Value);

impl Tree {
    /// Returns the value at a path.
    pub fn get(&self, path: &str) -> Option<&Value> {
        segments(path).try_fold(&self.0, Value::get)
    }

    /// Returns the children of an object, except one with an empty key, which no path can name.
    pub fn children(&self, path: &str) -> impl Iterator<Item = (&str, &Value)> + use<'_> {
        self.get(path).into_iter().flat_map(members)
    }

    /// Returns database, id and value of all entries below an object that has an object for each database.
    pub fn database_entries(
        &self,
        path: &str,
    ) -> impl Iterator<Item = (&str, &str, &Value)> + use<'_> {
        let databases = self.children(path);
        databases.flat_map(|(database, entries)| {
            members(entries).map(move |(id, entry)| (database, id, entry))
        })
    }

    /// Returns the string at a path.
    pub fn string(&self, path: &str) -> Option<&str> {
        self.get(path).and_then(Value::as_str)
    }

    /// Returns the strings in the array at a path; none if there is no array.
    pub fn strings(&self, path: &str) -> impl Iterator<Item = &str> + use<'_> {
        let elements = self.get(path).and_then(Value::as_array).unwrap_or_default();
        elements.iter().filter_map(Value::as_str)
    }

    /// Returns the unsigned integer at a path.
    pub fn number(&self, path: &str) -> Option<u64> {
        from_value(self.get(path)?).ok()
    }

    /// Returns whether a path exists.
    pub fn has(&self, path: &str) -> bool {
        self.get(path).is_some()
    }

    /// The registered endpoint of a server.
    pub fn endpoint(&self, server: &str) -> Option<&str> {
        self.string(&format!("/arango/Current/ServersRegistered/{server}/endpoint"))
    }

    /// Returns whether the cluster is read-only.
    pub fn is_read_only(&self) -> bool {
        self.read::<bool>("/arango/Readonly").is_ok_and(|value| value == Some(true))
    }

    /// Returns whether shards of a database are replicated by logs (replication version 2).
    pub fn uses_replication2(&self, database: &str) -> bool {
        self.string(&format!("/arango/Plan/Databases/{database}/replicationVersion")) == Some("2")
    }

    /// Returns the shards of a collection with the ids of their logs; none with replication version 1.
    pub fn shard_logs(&self, database: &str, collection: &str) -> Vec<(&str, u64)> {
        if !self.uses_replication2(database) {
            return Vec::new();
        }
        let planned = paths::plan_collection(database, collection);
        let Some(group) = self.number(&format!("{planned}/groupId")) else {
            // versions without groups: the log has the number of the shard
            let shards = self.children(&format!("{planned}/shards"));
            let log = |shard: &str| shard.strip_prefix('s')?.parse().ok();
            return shards.filter_map(|(shard, _)| Some((shard, log(shard)?))).collect();
        };
        let array = |path: String| self.get(&path).and_then(Value::as_array).unwrap_or_default();
        let sheaves = array(format!("{}/shardSheaves", paths::plan_group(database, group)));
        let shards = array(format!("{planned}/shardsR2")).iter().zip(sheaves);
        let log = |sheaf: &Value| from_value(sheaf.get("replicatedLog")?).ok();
        shards.filter_map(|(shard, sheaf)| Some((shard.as_str()?, log(sheaf)?))).collect()
    }

    /// Version of the Target to which a log or group has converged; `current` is its path in Current.
    pub fn target_version(&self, current: &str) -> Option<u64> {
        self.number(&format!("{current}/supervision/targetVersion"))
    }

    /// The leader of a log in the Plan.
    pub fn planned_leader(&self, database: &str, log: impl Display) -> Option<&str> {
        let plan = paths::plan_log(database, log);
        self.string(&format!("{plan}/currentTerm/leader/serverId"))
    }

    /// Deserializes the value at a path; `None` if it does not exist.
    ///
    /// # Errors
    /// The value is invalid; the message names the path.
    pub fn read<'de, T: Deserialize<'de>>(&'de self, path: &str) -> Result<Option<T>, String> {
        let value = self.get(path).map(from_value).transpose();
        value.map_err(|error| format!("{path} is unreadable: {error}"))
    }

    /// Returns whether nothing was written at or below these paths between two snapshots. Does not compare the values.
    pub fn is_same_at(&self, other: &Self, paths: &[&str]) -> bool {
        paths.iter().all(|path| match (self.get(path), other.get(path)) {
            (Some(a), Some(b)) => a.ptr_eq(b),
            (a, b) => a.is_none() && b.is_none(),
        })
    }
}

impl From<serde_json::Value> for Tree {
    fn from(json: serde_json::Value) -> Self {
        Self(json.into())
    }
}

fn members(object: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let all = object.as_object().into_iter().flat_map(Object::iter);
    all.map(|(key, value)| (&**key, value)).filter(|(key, _)| !key.is_empty())
}

/// Returns the string with this key in an object.
pub fn child_str<'a>(value: &'a Value, key: &str) -> Option<&'a str> {
    value.get(key)?.as_str()
}

/// Returns whether a string can be a key in a path.
pub fn is_valid_key(string: &str) -> bool {
    !string.is_empty() && !string.contains('/')
}

/// Returns whether a DB-server is in maintenance.
pub fn in_maintenance(tree: &Tree, id: &str) -> bool {
    tree.has(&format!("/arango/Current/MaintenanceDBServers/{id}"))
}

/// Health status, by the time since the last heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum HealthStatus {
    /// At most `okThreshold`.
    Good,
    /// At most `gracePeriod`.
    Bad,
    /// More than `gracePeriod`, or no heartbeat at all.
    Failed,
}

impl HealthStatus {
    /// Reads the persisted status of a server.
    pub fn read(tree: &Tree, id: &str) -> Option<Self> {
        from_value(tree.get(&paths::health_status(id))?).ok()
    }
}

/// The members that differ between two objects, with both values.
fn diff<'a>(
    before: Option<&'a Value>,
    after: Option<&'a Value>,
) -> impl Iterator<Item = (&'a Arc<str>, Option<&'a Value>, Option<&'a Value>)> {
    static EMPTY: LazyLock<Object> = LazyLock::new(Object::new);
    let object = |value: Option<&'a Value>| value.and_then(Value::as_object).unwrap_or(&EMPTY);
    object(before).diff(object(after))
}

/// The keys of the object at `path` whose values differ.
pub fn changed_keys(before: &Tree, after: &Tree, path: &str) -> Vec<Arc<str>> {
    diff(before.get(path), after.get(path)).map(|(key, ..)| key.clone()).collect()
}

/// As [`changed_keys`], but two levels deep: pairs of a database and an id.
pub fn changed_database_entries(
    before: &Tree,
    after: &Tree,
    path: &str,
) -> Vec<(Arc<str>, Arc<str>)> {
    let changed = diff(before.get(path), after.get(path)).flat_map(|(key, before, after)| {
        diff(before, after).map(move |(inner, ..)| (key.clone(), inner.clone()))
    });
    changed.collect()
}

/// The reboot ids of all servers.
pub fn reboot_ids(tree: &Tree) -> BTreeMap<ServerId, u64> {
    let servers = tree.children("/arango/Current/ServersKnown").map(|(id, _)| id);
    servers.filter_map(|id| Some((id.into(), tree.number(&paths::reboot_id(id))?))).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_differences_are_found() {
        let mut before =
            Tree::from(json!({"a": {"x": {"1": {}, "2": {}}, "y": {"3": {}}, "z": {}}}));
        let mut now = before.clone();
        let set = |tree: &mut Tree, outer: &str, inner: &str| {
            let object = tree.0.ensure_object().child_mut("a").ensure_object();
            object.child_mut(outer).ensure_object().insert(inner.into(), json!({"v": 1}).into());
        };
        assert!(changed_database_entries(&before, &now, "/a").is_empty());
        set(&mut now, "x", "2");
        set(&mut now, "z", "9");
        set(&mut before, "y", "4");
        let changed = changed_database_entries(&before, &now, "/a");
        let changed: Vec<_> = changed.iter().map(|(outer, inner)| (&**outer, &**inner)).collect();
        assert_eq!(changed, [("x", "2"), ("y", "4"), ("z", "9")]);
        assert_eq!(changed_keys(&Tree::default(), &now, "/a").len(), 3);
    }

    #[test]
    fn one_changed_log_among_thousands_is_found() {
        let logs = (0..10_000).map(|id| (id.to_string(), json!({"id": id})));
        let before = Tree::from(json!({"logs": {"d": logs.collect::<serde_json::Map<_, _>>()}}));
        let mut now = before.clone();
        let logs =
            now.0.ensure_object().child_mut("logs").ensure_object().child_mut("d").ensure_object();
        logs.insert("7".into(), json!({}).into());
        logs.insert("x".into(), json!({}).into());
        logs.remove("9999");
        let changed = changed_database_entries(&before, &now, "/logs");
        let changed: Vec<_> = changed.iter().map(|(_, id)| &**id).collect();
        assert_eq!(changed, ["7", "9999", "x"]);
    }

    #[test]
    fn servers_with_an_invalid_reboot_id_are_ignored() {
        let known = json!({"PRMR-a": {"rebootId": 3}, "PRMR-b": {}, "PRMR-c": "x",
            "PRMR-d": {"rebootId": "1"}});
        let tree = Tree::from(json!({"arango": {"Current": {"ServersKnown": known}}}));
        assert_eq!(reboot_ids(&tree), BTreeMap::from([("PRMR-a".into(), 3)]));
    }
}
