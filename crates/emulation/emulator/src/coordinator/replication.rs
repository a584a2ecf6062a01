//! `GET /_api/replication/clusterInventory`: the planned collections of a database.

use std::sync::Arc;

use agencysh_model::{Tree, paths};
use agencysh_store::{Object, Value};
use serde_json::{Value as Json, json};

use super::Coordinator;
use super::collections::{PlannedCollection, all_collections, properties};
use super::http_json::object;
use super::lookup::child_at;
use crate::web::{ApiRequest, ApiResult, response};

impl Coordinator {
    pub(super) async fn inventory(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let tree = self.view().tree();
        let mut collections = all_collections(&tree, &request.database);
        if !request.flag("includeSystem", true) {
            collections.retain(|collection| !collection.name.starts_with('_'));
        }

        collections.sort_by(|a, b| a.name.cmp(&b.name));
        let collections: Vec<Json> = collections
            .iter()
            .map(|collection| describe(&tree, collection))
            .collect();

        let views = child_at(&tree, paths::PLAN_VIEWS, &request.database);
        let views = views.and_then(Value::as_object).into_iter().flat_map(Object::iter);

        Ok(response::ok(&json!({
            "properties": self.current_database(&request)?,
            "collections": collections,
            "views": views.map(|(_, view)| view.into()).collect::<Vec<Json>>(),
            "tick": self.view().index().to_string(),
            "state": "unused",
        })))
    }
}

/// Builds the inventory's entry for a collection from its Plan entry and its properties.
///
/// The collection is *ready* if each shard has at least one server in sync, and *all in sync* if every planned server
/// is.
fn describe(tree: &Tree, collection: &PlannedCollection) -> Json {
    let mut parameters = object(Json::from(&collection.entry));
    let mut indexes = parameters.remove("indexes").unwrap_or_else(|| json!([]));
    // The inventory has only the indexes that a client has created.
    if let Some(indexes) = indexes.as_array_mut() {
        indexes.retain(|index| !matches!(index["type"].as_str(), Some("primary" | "edge")));
    }

    parameters.extend(properties(tree, collection));
    parameters.retain(|name, _| !matches!(name.as_str(), "statusString" | "shardsR2"));
    parameters.insert("planId".to_owned(), json!(collection.id));
    parameters.entry("shards").or_insert_with(|| json!({}));
    parameters.insert("deleted".to_owned(), json!(false));

    let mut is_ready = true;
    let mut all_in_sync = true;
    for shard in collection.shards() {
        let in_sync = collection.in_sync_servers(tree, &shard.name);
        is_ready &= !in_sync.is_empty();
        all_in_sync &= shard.servers.iter().all(|server| in_sync.contains(server));
    }

    json!({
        "parameters": parameters,
        "indexes": indexes,
        "planVersion": tree.number(paths::PLAN_VERSION),
        "isReady": is_ready,
        "allInSync": all_in_sync,
    })
}
