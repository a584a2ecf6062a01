//! Finds collections in the Plan, lists them and shows their properties: `GET /_api/collection`.
//!
//! A collection that is still being created (`isBuilding`) is not found. Its name counts as taken, however, and
//! `creation_state` tells from Current how far the DB-servers have come with its shards.

use std::sync::Arc;

use agencysh_model::collection::is_true;
use agencysh_model::{ServerId, Shard, Tree, child_str, paths};
use agencysh_store::{ErrorCode, Object, Value, from_value};
use serde_json::{Map, Value as Json, json};

use super::create_request::DOCUMENT_COLLECTION;
use super::replication2::TargetGroup;
use crate::coordinator::Coordinator;
use crate::coordinator::http_json::{self, object, ok};
use crate::coordinator::lookup::{child_at, combined_result};
use crate::web::{ApiError, ApiRequest, ApiResult};

/// `status` of a loaded collection.
const STATUS_LOADED: u64 = 3;

/// Properties that are copied from the Plan.
const PLAN_PROPERTIES: [&str; 16] = [
    "cacheEnabled",
    "computedValues",
    "isDisjoint",
    "isSmart",
    "isSmartChild",
    "keyOptions",
    "schema",
    "shadowCollections",
    "shardKeys",
    "shardingStrategy",
    "smartGraphAttribute",
    "smartJoinAttribute",
    "syncByRevision",
    "internalValidatorType",
    "usesRevisionsAsDocumentIds",
    "groupId",
];

/// A collection of the Plan.
#[derive(Clone, Debug)]
pub(crate) struct PlannedCollection {
    pub(crate) id: String,
    pub(crate) name: String,
    /// Its properties in the Plan.
    pub(crate) entry: Value,
    pub(crate) database: String,
}

impl PlannedCollection {
    /// `None` if the entry is invalid, or the collection is being created.
    fn new(database: &str, id: &str, entry: &Value) -> Option<Self> {
        if is_true(entry, "isBuilding") {
            return None;
        }

        let name = child_str(entry, "name")?.to_owned();
        Some(Self {
            id: id.to_owned(),
            name,
            entry: entry.clone(),
            database: database.to_owned(),
        })
    }

    pub(crate) fn group_id(&self) -> Option<u64> {
        from_value(self.entry.get("groupId")?).ok()
    }

    /// Its collection group; `None` with replication version 1.
    pub(super) fn group<'a>(&'a self, tree: &'a Tree) -> Option<TargetGroup<'a>> {
        let database = &*self.database;
        let id = self.group_id()?;
        if !tree.uses_replication2(database) {
            return None;
        }
        Some(TargetGroup {
            database,
            id,
            target: tree.get(&paths::target_group(database, id))?,
        })
    }

    pub(super) fn is_system(&self) -> bool {
        is_true(&self.entry, "isSystem")
    }

    /// Its shards in the order of their numbers.
    pub(crate) fn shards(&self) -> Vec<PlannedShard> {
        let entries = self.entry.get("shards").and_then(Value::as_object);
        let mut shards: Vec<PlannedShard> = entries
            .into_iter()
            .flat_map(Object::iter)
            .map(|(name, servers)| PlannedShard {
                name: name.to_string(),
                servers: server_ids(servers),
            })
            .collect();

        // As strings, `s10` would precede `s9`. Malformed names go last.
        shards.sort_by_key(|shard| shard.name.trim_start_matches('s').parse().unwrap_or(u64::MAX));
        shards
    }

    /// The servers that have a shard in sync, the leader first.
    pub(crate) fn in_sync_servers(&self, tree: &Tree, shard: &str) -> Vec<ServerId> {
        let current = paths::current_collection(&self.database, &self.id);
        tree.get(&format!("{current}/{shard}/servers"))
            .map(server_ids)
            .unwrap_or_default()
    }

    /// Ids of the hidden collections that have the shards of a smart edge collection.
    pub(super) fn shadow_collections(&self) -> Vec<&str> {
        let shadows = self.entry.get("shadowCollections").and_then(Value::as_array);
        shadows.unwrap_or_default().iter().filter_map(Value::as_str).collect()
    }

    /// Id of the other collection whose distribution of shards this one follows.
    pub(crate) fn distribute_shards_like(&self, tree: &Tree) -> Option<String> {
        let like = match self.group(tree) {
            Some(group) => child_str(group.target, "leader")?,
            None => self.entry.get("distributeShardsLike")?.as_str()?,
        };
        // The leader of a group names itself, and a smart edge collection may name one of its hidden collections.
        let names_itself = like.is_empty() || like == self.id || self.shadow_collections().contains(&like);
        if names_itself { None } else { Some(like.to_owned()) }
    }
}

/// A shard with its planned servers, the leader first.
pub(crate) struct PlannedShard {
    pub(crate) name: String,
    pub(crate) servers: Vec<ServerId>,
}

/// The servers of a shard. A leader that has to resign has the prefix `_`, which is omitted here.
pub(crate) fn server_ids(servers: &Value) -> Vec<ServerId> {
    let ids = servers.as_array().unwrap_or_default().iter().filter_map(Value::as_str);
    ids.map(|id| id.trim_start_matches('_').into()).collect()
}

/// All collections of a database, except those that are being created.
pub(crate) fn all_collections(tree: &Tree, database: &str) -> Vec<PlannedCollection> {
    let planned = child_at(tree, paths::PLAN_COLLECTIONS, database).and_then(Value::as_object);
    planned
        .into_iter()
        .flat_map(Object::iter)
        .filter_map(|(id, entry)| PlannedCollection::new(database, id, entry))
        .collect()
}

/// The collection with this name, or else with this id.
pub(crate) fn find_collection(tree: &Tree, database: &str, name: &str) -> ApiResult<PlannedCollection> {
    let planned = child_at(tree, paths::PLAN_COLLECTIONS, database);
    let mut ids = tree.collection_ids(database, name).chain([name]);
    let found = ids.find_map(|id| PlannedCollection::new(database, id, planned?.get(id)?));
    found.ok_or_else(|| {
        let message = format!("collection or view not found: {name}");
        ApiError::new(ErrorCode::ArangoDataSourceNotFound, message)
    })
}

/// Returns whether a name is in use, even by a collection that is being created.
pub(crate) fn is_name_taken(tree: &Tree, database: &str, name: &str) -> bool {
    let reserved_names = child_at(tree, paths::TARGET_NAMES, database);
    let is_reserved = tree.uses_replication2(database) && reserved_names.is_some_and(|names| names.get(name).is_some());
    is_reserved || tree.collection_ids(database, name).next().is_some()
}

/// How far the creation of collections has come.
#[derive(Debug)]
pub(crate) enum Creation {
    /// Current lacks some of their shards.
    Pending,
    /// Current has all shards, but not all planned followers are in sync.
    Reported,
    InSync,
    Failed(ApiError),
}

/// The creation state of the collections with these ids. If there are several errors, only the first is reported.
pub(crate) fn creation_state(tree: &Tree, database: &str, ids: &[&str]) -> Creation {
    let mut shards = Vec::new();
    for id in ids {
        let Some(collection) = tree.collection(database, id) else {
            return Creation::Failed(ApiError::internal("the collection was dropped during its creation"));
        };
        shards.extend(collection.shards());
    }

    match combined_result(shards.iter().map(|shard| shard.current().value())) {
        None => Creation::Pending,
        Some(Err(error)) => Creation::Failed(error),
        Some(Ok(())) if shards.iter().all(|shard| is_in_sync(tree, shard)) => Creation::InSync,
        Some(Ok(())) => Creation::Reported,
    }
}

fn is_in_sync(tree: &Tree, shard: &Shard<'_>) -> bool {
    let in_sync = shard.in_sync();
    // Do not wait for a failed server: that is the supervision's job, and it may have no replacement.
    shard
        .planned()
        .iter()
        .all(|id| in_sync.contains(id) || tree.server(id).is_failed())
}

impl Coordinator {
    /// `GET /_api/collection`.
    pub(super) async fn list_collections(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let exclude_system = request.flag("excludeSystem", false);
        let mut collections = all_collections(&self.view().tree(), &request.database);
        if exclude_system {
            collections.retain(|collection| !collection.is_system());
        }
        collections.sort_by(|a, b| a.name.cmp(&b.name));
        http_json::result(collections.iter().map(summary).collect::<Vec<_>>())
    }

    /// `GET /_api/collection/<name>`.
    pub(in crate::coordinator) fn show_collection(&self, request: &ApiRequest, name: &str) -> ApiResult {
        ok(summary(&find_collection(&self.view().tree(), &request.database, name)?))
    }

    /// `GET /_api/collection/<name>/properties`.
    pub(super) async fn show_properties(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let name = request.path_parameter("name");
        let tree = self.view().tree();
        ok(properties(&tree, &find_collection(&tree, &request.database, name)?).into())
    }

    /// `GET /_api/collection/<name>/shards`.
    pub(super) async fn show_shards(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let name = request.path_parameter("name");
        let tree = self.view().tree();
        let collection = find_collection(&tree, &request.database, name)?;

        let shards = object(collection.entry.get("shards").map(Json::from).unwrap_or_default());
        let shards = if request.flag("details", false) {
            Json::Object(shards)
        } else {
            shards.into_iter().map(|(shard, _)| shard).collect()
        };

        let mut properties = properties(&tree, &collection);
        properties.insert("shards".to_owned(), shards);
        ok(properties.into())
    }
}

fn summary(collection: &PlannedCollection) -> Json {
    json!({
        "id": collection.id,
        "name": collection.name,
        "status": STATUS_LOADED,
        "type": collection.entry.get("type").map_or(json!(DOCUMENT_COLLECTION), Json::from),
        "isSystem": collection.is_system(),
        "globallyUniqueId": format!("c{}/", collection.id),
    })
}

/// The body of `GET /_api/collection/<name>/properties`.
pub(crate) fn properties(tree: &Tree, collection: &PlannedCollection) -> Map<String, Json> {
    let mut properties = object(summary(collection));
    properties.insert("statusString".to_owned(), json!("loaded"));

    for name in PLAN_PROPERTIES {
        if let Some(value) = collection.entry.get(name) {
            properties.insert(name.to_owned(), value.into());
        }
    }
    add_shard_properties(&mut properties, tree, collection);

    convert_to_api_form(&mut properties);

    // The agency has the id of the other collection, but clients get its name if it can be found.
    if let Some(like) = collection.distribute_shards_like(tree) {
        let name = child_at(tree, paths::PLAN_COLLECTIONS, &collection.database)
            .and_then(|planned| PlannedCollection::new(&collection.database, &like, planned.get(&like)?))
            .map(|prototype| prototype.name);
        properties.insert("distributeShardsLike".to_owned(), json!(name.unwrap_or(like)));
    }

    properties
}

/// Adds the properties that describe the shards. With replication version 2, they come from the collection group.
fn add_shard_properties(properties: &mut Map<String, Json>, tree: &Tree, collection: &PlannedCollection) {
    let group = collection.group(tree);
    let group_attributes = |kind: &str| group?.target.get("attributes")?.get(kind);

    let source = group_attributes("mutable").unwrap_or(&collection.entry);
    for name in ["writeConcern", "replicationFactor", "waitForSync"] {
        if let Some(value) = source.get(name) {
            properties.insert(name.to_owned(), value.into());
        }
    }

    // A collection with hidden collections has `numberOfShards: 0` in its own entry.
    let own_number = collection.entry.get("numberOfShards");
    if let Some(number) = own_number.or_else(|| group_attributes("immutable")?.get("numberOfShards")) {
        properties.insert("numberOfShards".to_owned(), number.into());
    }
}

/// Rewrites the properties that clients see in another form than the agency stores.
fn convert_to_api_form(properties: &mut Map<String, Json>) {
    properties.entry("schema").or_insert(Json::Null);
    if let Some(Json::Object(options)) = properties.get_mut("keyOptions")
        && options.get("type").is_some_and(|generator| generator == "traditional")
    {
        options.shift_remove("lastValue");
    }
    if properties.get("replicationFactor") == Some(&json!(0)) {
        properties.insert("replicationFactor".to_owned(), json!("satellite"));
    }
    // `minReplicationFactor` is the old name of `writeConcern`
    if let Some(write_concern) = properties.get("writeConcern").cloned() {
        properties.insert("minReplicationFactor".to_owned(), write_concern);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn tree() -> Tree {
        Tree::from(json!({ "arango": {
            "Plan": {
                "Databases": {"d": {"replicationVersion": "2"}},
                "Collections": {"d": {
                    "1": {"name": "a", "groupId": 9}, "2": {"name": "b", "groupId": 9},
                    "3": {"name": "c", "isBuilding": true}, "4": "garbage", "5": {"name": 5},
                    "6": {"name": "1"}, "7": {"name": "like", "distributeShardsLike": "6"},
                    "8": {"name": "e", "groupId": 9, "shadowCollections": ["1", 7]},
                }},
            },
            "Target": {
                "CollectionGroups": {"d": {"9": {"leader": "1"}}},
                "CollectionNames": {"d": {"soon": {}}},
            },
        }}))
    }

    #[test]
    fn collections_are_found_by_name_first_and_then_by_id() {
        let tree = tree();
        let id = |name: &str| find_collection(&tree, "d", name).map(|collection| collection.id).ok();
        for (name, expected) in [
            ("a", Some("1")),
            ("1", Some("6")),
            ("2", Some("2")),
            ("c", None),
            ("4", None),
            ("5", None),
            ("x", None),
            ("1/name", None),
        ] {
            assert_eq!(id(name).as_deref(), expected, "{name}");
        }

        assert!(find_collection(&tree, "nope", "a").is_err());
    }

    #[test]
    fn names_of_unfinished_collections_are_taken() {
        let tree = tree();
        for (name, taken) in [("a", true), ("c", true), ("soon", true), ("later", false)] {
            assert_eq!(is_name_taken(&tree, "d", name), taken, "{name}");
        }
    }

    #[test]
    fn distribute_shards_like_comes_from_the_group_or_the_collection() {
        let tree = tree();
        let like = |name: &str| find_collection(&tree, "d", name).unwrap().distribute_shards_like(&tree);
        assert_eq!(like("a"), None);
        assert_eq!(like("b").as_deref(), Some("1"));
        assert_eq!(like("like").as_deref(), Some("6"));
        assert_eq!(like("e"), None);
    }
}

#[cfg(test)]
mod show_tests {
    use super::*;
    use crate::coordinator::tests::simulated_servers::cluster;

    /// Spec: cluster-model.md §6.2
    #[tokio::test(start_paused = true)]
    async fn unfinished_and_invalid_collections_are_not_listed() {
        let cluster = cluster("2");
        let coordinator = cluster.coordinator("CRDN-1");
        let planned = json!({
            "7": {"id": "7", "name": "c", "type": 3, "isSystem": false},
            "8": {"id": "8", "name": "_s", "type": 2, "isSystem": true},
            "9": {"id": "9", "name": "making", "isBuilding": true},
            "10": "garbage",
        });
        cluster.set("/arango/Plan/Collections/d", planned);

        let (_, body) = coordinator.send("GET /_db/d/_api/collection", None).await;

        let listed = body["result"].as_array().unwrap();
        let names: Vec<_> = listed.iter().map(|entry| entry["name"].as_str().unwrap()).collect();
        assert_eq!(names, ["_s", "c"]);
        assert_eq!(listed[1]["globallyUniqueId"], "c7/");
    }

    /// Spec: cluster-model.md §6
    #[tokio::test(start_paused = true)]
    async fn missing_operations_are_rejected_with_a_clear_message() {
        let cluster = cluster("1");
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.set("/arango/Plan/Collections/d/7", json!({"name": "c"}));

        for (request, status, number) in [
            ("GET /_db/d/_api/collection/c/figures", 501, 9),
            ("GET /_db/d/_api/collection/x/count", 404, 1203),
            ("GET /_db/d/_api/collection/x", 404, 1203),
            ("GET /_db/d/_api/collection/x/properties", 404, 1203),
            ("GET /_db/d/_api/collection/x/shards", 404, 1203),
            ("DELETE /_db/d/_api/collection/c/properties", 405, 405),
            ("POST /_db/d/_api/explain", 501, 9),
        ] {
            let (code, body) = coordinator.send(request, None).await;
            assert_eq!((code, &body["errorNum"]), (status, &json!(number)), "{request}");
            let text = body["errorMessage"].as_str().unwrap();
            assert!(status != 501 || text.contains("only the basic operations"), "{text}");
        }
    }
}
