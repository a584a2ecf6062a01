//! `GET /_api/replication/clusterInventory`: the planned collections of a database.

use agencysh_agency::{Object, Value};
use agencysh_model::{Tree, paths};
use serde_json::{Value as Json, json};

use super::Coordinator;
use super::collections::{PlannedCollection, PlannedShard, all_collections, properties};
use super::http_json::object;
use super::lookup::child_at;
use crate::web::{ApiRequest, ApiResult, response};

impl Coordinator {
    pub(super) fn inventory(&self, request: &ApiRequest) -> ApiResult {
        let tree = self.view().tree();
        let mut collections = all_collections(&tree, &request.database);
        if !request.flag("includeSystem", true) {
            collections.retain(|collection| !collection.name.starts_with('_'));
        }

        collections.sort_by(|a, b| a.name.cmp(&b.name));
        let collections: Vec<Json> = collections.iter().map(|it| describe(&tree, it)).collect();
        let views = child_at(&tree, "/arango/Plan/Views", &request.database);
        let views = views.and_then(Value::as_object).into_iter().flat_map(Object::iter);
        let database = child_at(&tree, "/arango/Plan/Databases", &request.database).map(Json::from);
        Ok(response::ok(&json!({
            "properties": database,
            "collections": collections,
            "views": views.map(|(_, view)| view.into()).collect::<Vec<Json>>(),
            "tick": self.view().index().to_string(),
            "state": "unused",
        })))
    }
}

fn describe(tree: &Tree, collection: &PlannedCollection) -> Json {
    let mut parameters = object(Value::Object(collection.entry.clone()).into());
    let mut indexes = parameters.remove("indexes").unwrap_or_else(|| json!([]));
    if let Some(indexes) = indexes.as_array_mut() {
        indexes.retain(|index| !matches!(index["type"].as_str(), Some("primary" | "edge")));
    }

    parameters.extend(properties(tree, collection));
    parameters.insert("planId".to_owned(), json!(collection.id));
    parameters.entry("shards").or_insert_with(|| json!({}));
    parameters.insert("deleted".to_owned(), json!(false));
    let shards = collection.shards();
    let current = |shard: &PlannedShard| collection.in_sync_servers(tree, &shard.name);
    let is_in_sync = |shard: &PlannedShard| {
        let current = current(shard);
        shard.servers.iter().all(|server| current.contains(server))
    };
    json!({
        "parameters": parameters,
        "indexes": indexes,
        "planVersion": tree.number(paths::PLAN_VERSION),
        "isReady": shards.iter().all(|shard| !current(shard).is_empty()),
        "allInSync": shards.iter().all(is_in_sync),
    })
}
