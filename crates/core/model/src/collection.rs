//! Entries of collections, and of collection groups, whose members share their replicated logs.
//!
//! Deserialization is strict, except that properties which are not interpreted here are kept unchanged.

use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_store::Value;
use serde::{Deserialize, Serialize};

use super::ServerId;

/// The id of a collection: a decimal number.
pub type CollectionId = Arc<str>;
/// The id of a shard: `s` and a decimal number.
pub type ShardId = Arc<str>;
/// The servers of each shard, the leader first.
pub type Shards = BTreeMap<ShardId, Vec<ServerId>>;

/// The names of the system collections that a database has, `_graphs` first.
pub fn system_collection_names(database: &str) -> impl Iterator<Item = &'static str> + use<> {
    let common = [
        "_graphs",
        "_analyzers",
        "_appbundles",
        "_apps",
        "_aqlfunctions",
        "_frontend",
        "_jobs",
        "_queues",
    ];
    let additional: &[&str] = if database == "_system" { &["_users"] } else { &[] };
    common.into_iter().chain(additional.iter().copied())
}

/// The values of `shardingStrategy`.
pub const SHARDING_STRATEGIES: [&str; 7] = [
    "hash",
    "community-compat",
    "enterprise-compat",
    "enterprise-smart-edge-compat",
    "enterprise-hash-smart-edge",
    "enterprise-hash-smart-vertex",
    "enterprise-hex-smart-vertex",
];

/// `type` of edge collections.
pub const EDGE_COLLECTION: u64 = 3;

/// The entry of a collection: `Target|Plan/Collections/<database>/<id>`.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct CollectionEntry {
    /// Its collection group; only with replication version 2.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group_id: Option<u64>,
    /// Its id.
    pub id: CollectionId,
    /// Its name.
    pub name: Arc<str>,
    /// 2 for documents, 3 for edges.
    #[serde(rename = "type")]
    pub kind: u64,
    /// Its indexes.
    #[serde(default)]
    pub indexes: Vec<Value>,
    /// Its shards in the order of the group's shard sheaves; in the Plan only.
    #[serde(rename = "shardsR2", skip_serializing_if = "Option::is_none")]
    pub shard_order: Option<Vec<ShardId>>,
    /// The servers of its shards; in the Plan only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shards: Option<Shards>,
    /// All other properties.
    #[serde(flatten)]
    pub rest: BTreeMap<Arc<str>, Value>,
}

impl CollectionEntry {
    /// Returns whether the shards belong to hidden collections rather than this one, as with smart edge collections.
    pub fn is_virtual(&self) -> bool {
        let shadows = self.rest.get("shadowCollections").and_then(Value::as_array);
        self.kind == EDGE_COLLECTION
            && self.rest.get("isSmart") == Some(&Value::Bool(true))
            && shadows.is_some_and(|ids| !ids.is_empty())
    }
}

/// Distributes replicas round-robin, so that each server gets about the same number of shards and leaderships. Returns
/// the servers of each shard, the leader first.
pub fn distribute(servers: &[ServerId], shards: usize, replicas: usize) -> Vec<Vec<ServerId>> {
    (0..shards)
        .map(|shard| {
            let from_leader = servers.iter().cycle().skip(shard % servers.len().max(1));
            from_leader.take(replicas.min(servers.len())).cloned().collect()
        })
        .collect()
}

/// Returns the indexes of a collection, or of a shard in Current.
pub fn indexes(object: &Value) -> &[Value] {
    object.get("indexes").and_then(Value::as_array).unwrap_or_default()
}

/// Returns whether a shard, as its leader reports it in Current, has an index without an error.
pub fn has_index(shard: &Value, id: &str) -> bool {
    indexes(shard)
        .iter()
        .any(|index| index_id(index) == Some(id) && !is_true(index, "error"))
}

/// Returns the id of an index.
pub fn index_id(index: &Value) -> Option<&str> {
    index.get("id")?.as_str()
}

/// Returns whether an attribute of an object is `true`.
pub fn is_true(object: &Value, attribute: &str) -> bool {
    object.get(attribute) == Some(&Value::Bool(true))
}

/// Entry of a collection in its group; has no attributes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct GroupMember {}

/// The collections of a group.
pub type GroupMembers = BTreeMap<CollectionId, GroupMember>;

/// The requested state: `Target/CollectionGroups/<database>/<id>`.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct GroupTarget {
    /// The id of the group.
    pub id: u64,
    /// The collection that the group was created with; may be empty.
    pub leader: CollectionId,
    /// Version that is reported in Current once the group has converged to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<u64>,
    /// Its collections.
    #[serde(default)]
    pub collections: GroupMembers,
    /// Properties that its collections share.
    pub attributes: GroupAttributes,
    /// Servers on which no log is placed when the group is created.
    #[serde(default, rename = "avoidServers", skip_serializing_if = "Vec::is_empty")]
    pub avoid_servers: Vec<ServerId>,
}

/// The planned state: `Plan/CollectionGroups/<database>/<id>`.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct GroupPlan {
    /// The id of the group.
    pub id: u64,
    /// The collection that the group was created with; may be empty.
    pub leader: CollectionId,
    /// Its collections.
    #[serde(default)]
    pub collections: GroupMembers,
    /// Properties that its collections share.
    pub attributes: GroupAttributes,
    /// Its logs: the log at index `n` replicates shard `n` of every collection.
    #[serde(default)]
    pub shard_sheaves: Vec<ShardSheaf>,
}

/// Shards with the same index in all collections of a group; they share a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ShardSheaf {
    /// The id of the log.
    pub replicated_log: u64,
}

/// Properties that the collections of a group share.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct GroupAttributes {
    /// Properties that can be changed.
    pub mutable: MutableAttributes,
    /// Properties that are fixed at creation.
    pub immutable: ImmutableAttributes,
}

/// Properties that can be changed.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct MutableAttributes {
    /// Number of replicas that must acknowledge a write.
    pub write_concern: u64,
    /// Number of replicas; 0 for satellite collections, which have one on each DB-server.
    pub replication_factor: u64,
    /// True if a write is acknowledged only once it is on disk.
    pub wait_for_sync: bool,
}

impl MutableAttributes {
    /// Returns whether the group has satellite collections.
    pub fn is_satellite(&self) -> bool {
        self.replication_factor == 0
    }
}

/// Properties that are fixed at creation.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ImmutableAttributes {
    /// Number of shards of each collection.
    pub number_of_shards: u64,
    /// All other properties.
    #[serde(flatten)]
    pub rest: BTreeMap<Arc<str>, Value>,
}

#[cfg(test)]
mod tests {
    use agencysh_store::from_value;
    use serde_json::{Value as Json, json};

    use super::*;

    fn collection(json: Json) -> CollectionEntry {
        from_value(&Value::from(json)).unwrap()
    }

    /// Spec: cluster-model.md §6.2
    #[test]
    fn a_collection_is_written_as_it_was_read() {
        let json = json!({
            "groupId": 1999, "id": "2000", "name": "c", "type": 2, "isSystem": false, "schema": null,
            "indexes": [{"id": "0", "type": "primary", "fields": ["_key"]}], "shardKeys": ["_key"],
            "keyOptions": {"type": "traditional", "allowUserKeys": true, "x": [1, -2, 1.0, u64::MAX]},
            "shardsR2": ["s2011", "s2012"],
            "shards": {"s2011": ["PRMR-a", "PRMR-b"], "s2012": ["PRMR-b", "PRMR-c"]},
        });
        assert_eq!(serde_json::to_value(collection(json.clone())).unwrap(), json);
        let target = json!({"id": "1", "name": "d", "type": 3, "indexes": []});
        assert_eq!(serde_json::to_value(collection(target.clone())).unwrap(), target);
    }

    /// Spec: cluster-model.md §6.5
    #[test]
    fn smart_edges_are_virtual_and_their_children_are_not() {
        let is_virtual = |rest: Json| {
            let mut json = json!({"id": "1", "name": "e", "type": 3});
            json.as_object_mut().unwrap().extend(rest.as_object().unwrap().clone());
            collection(json).is_virtual()
        };
        assert!(is_virtual(json!({"isSmart": true, "shadowCollections": [2, 3, 4]})));
        assert!(!is_virtual(json!({"isSmart": true, "isSmartChild": true})));
        assert!(!is_virtual(json!({"isSmart": true, "shadowCollections": []})));
        assert!(!is_virtual(
            json!({"isSmart": true, "type": 2, "shadowCollections": [2]})
        ));
        assert!(!is_virtual(json!({})));
    }

    #[test]
    fn an_index_with_an_error_does_not_count() {
        let shard = json!({"indexes": [{"id": "0"}, {"id": "7", "error": true}, "invalid"]});
        let shard = Value::from(shard);
        assert_eq!(["0", "7", "8"].map(|id| has_index(&shard, id)), [true, false, false]);
    }
}

#[cfg(test)]
mod group_tests {
    use agencysh_store::{DeserializeError, from_value};
    use serde_json::json;

    use super::*;

    fn target(json: serde_json::Value) -> Result<GroupTarget, DeserializeError> {
        from_value(&Value::from(json))
    }

    /// Spec: cluster-model.md §6.3
    #[test]
    fn a_group_is_written_as_it_was_read() {
        let json = json!({
            "id": 1999, "leader": "2000", "version": 1, "collections": {"2000": {}, "2001": {}},
            "attributes": {
                "mutable": {"writeConcern": 1, "replicationFactor": 2, "waitForSync": false},
                "immutable": {"numberOfShards": 2, "shardingStrategy": "hash"},
            },
        });
        let read = target(json.clone()).unwrap();
        assert!(!read.attributes.mutable.is_satellite());
        assert_eq!(serde_json::to_value(read).unwrap(), json);
    }

    #[test]
    fn an_unknown_or_missing_attribute_makes_a_group_unreadable() {
        let attributes = json!({
            "mutable": {"writeConcern": 1, "replicationFactor": 2, "waitForSync": false},
            "immutable": {"numberOfShards": 2},
        });
        let good = json!({"id": 1, "leader": "", "attributes": attributes});
        assert!(target(good.clone()).is_ok());

        let mut surplus = good.clone();
        surplus["shardSheaves"] = json!([]);
        assert!(target(surplus).unwrap_err().to_string().contains("shardSheaves"));

        let mut missing = good;
        missing["attributes"]["mutable"]
            .as_object_mut()
            .unwrap()
            .remove("waitForSync");
        assert!(target(missing).unwrap_err().to_string().contains("waitForSync"));
    }
}
