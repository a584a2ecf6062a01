//! Indexes of collections: `/_api/index`. Queries do not use indexes; only unique indexes have an effect.

use std::sync::Arc;

use agencysh_model::{Transaction, Tree, paths};
use agencysh_store::ErrorCode;
use axum::http::StatusCode;
use serde_json::{Map, Value as Json, json};

use super::find::{PlannedCollection, find_collection};
use super::index_definition;
use crate::coordinator::Coordinator;
use crate::coordinator::documents::{CollectionAccess, not_emulated};
use crate::coordinator::http_json::{JsonBody, object, ok, success};
use crate::documents::{ShardOperation, UniqueIndex};
use crate::web::routes::not_implemented;
use crate::web::{ApiError, ApiRequest, ApiResult, Routes, unsupported};

/// The endpoints below `/_api/index`.
pub(super) fn routes() -> Routes<Coordinator> {
    Routes::<Coordinator>::new()
        .get("/_api/index", Coordinator::list_indexes)
        .post("/_api/index", Coordinator::create_index)
        .post("/_api/index/sync-caches", not_implemented)
        .get("/_api/index/selectivity", async |_, _| {
            Err(not_emulated("selectivity estimates"))
        })
        .get("/_api/index/{collection}", async |_, _| Err(missing_id()))
        .delete("/_api/index/{collection}", async |_, _| Err(missing_id()))
        .delete("/_api/index", async |_, _| Err(missing_id()))
        .get("/_api/index/{collection}/{id}", Coordinator::show_index)
        .delete("/_api/index/{collection}/{id}", async |this, request| {
            let collection = request.path_parameter("collection");
            this.drop_index(&request, collection, request.path_parameter("id"))
                .await
        })
}

fn indexes(collection: &PlannedCollection) -> Vec<Json> {
    let indexes = agencysh_model::collection::indexes(&collection.entry);
    indexes.iter().map(Json::from).collect()
}

/// The indexes that a change starts from. With replication version 2 they come from Target, which is ahead of the Plan.
fn requested_indexes(tree: &Tree, collection: &PlannedCollection) -> Vec<Json> {
    let target = tree.get(&paths::target_collection(&collection.database, &collection.id));
    match target.and_then(|entry| entry.get("indexes")?.as_array()) {
        Some(requested) => requested.iter().map(Json::from).collect(),
        None => indexes(collection),
    }
}

/// An index with the id that clients use, `COLLECTION/ID`.
fn to_response(collection: &PlannedCollection, index: &Json) -> Json {
    let mut response = index.clone();
    let id = index["id"].as_str().unwrap_or_default();
    response["id"] = json!(format!("{}/{id}", collection.name));
    response
}

/// The indexes as clients see them, with the Plan's two edge indexes merged into one. Hidden indexes are those that are
/// still being built.
fn visible_indexes(collection: &PlannedCollection, with_hidden: bool) -> Vec<Json> {
    let mut indexes = indexes(collection);
    indexes.retain(|index| index.is_object() && (with_hidden || index["isBuilding"] != true));
    // The edge index on `_from` is dropped, and the one on `_to` stands for both.
    indexes.retain(|index| index["type"] != "edge" || index["fields"] != json!(["_from"]));

    for index in &mut indexes {
        if index["type"] == "edge" {
            index["name"] = json!("edge");
            index["fields"] = json!(["_from", "_to"]);
        }
        if index["type"] == "edge" || index["unique"] == true || index["estimates"] == true {
            index["selectivityEstimate"] = json!(1);
        }
    }
    indexes
}

fn missing_id() -> ApiError {
    ApiError::new(
        ErrorCode::HttpBadParameter,
        "the path must be /_api/index/COLLECTION/INDEX",
    )
}

fn collection_parameter(request: &ApiRequest) -> ApiResult<String> {
    request
        .parameter("collection")
        .ok_or_else(|| ApiError::with_detail(ErrorCode::ArangoDataSourceNotFound, "'collection' is missing"))
}

/// An index that a request has added to a collection, found in it, or dropped from it.
struct IndexChange {
    collection: PlannedCollection,
    index: Json,
    /// False if the index was dropped.
    should_exist: bool,
}

impl IndexChange {
    /// Returns whether the change has taken effect in the Plan.
    fn is_complete(&self, tree: &Tree) -> bool {
        let Ok(planned) = find_collection(tree, &self.collection.database, &self.collection.id) else {
            return false;
        };
        // A new index must be fully built. A dropped one must be gone even from the hidden indexes.
        let with_hidden = !self.should_exist;
        contains_index(&visible_indexes(&planned, with_hidden), &self.index) == self.should_exist
    }
}

impl Coordinator {
    async fn list_indexes(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let name = &collection_parameter(&request)?;
        let collection = find_collection(&self.view().tree(), &request.database, name)?;

        if request.flag("withStats", false) {
            unsupported::note("figures of indexes");
        }

        let mut by_id = Map::new();
        for index in visible_indexes(&collection, request.flag("withHidden", false)) {
            let index = to_response(&collection, &index);
            by_id.insert(index["id"].as_str().unwrap_or_default().to_owned(), index);
        }

        let indexes: Vec<&Json> = by_id.values().collect();
        ok(json!({ "indexes": indexes, "identifiers": by_id }))
    }

    async fn show_index(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let name = request.path_parameter("collection");
        let id = request.path_parameter("id");
        let collection = find_collection(&self.view().tree(), &request.database, name)?;
        let with_hidden = false;
        let index = visible_indexes(&collection, with_hidden)
            .into_iter()
            .find(|index| has_id_or_name(index, id));
        let index = index.ok_or_else(|| ApiError::from(ErrorCode::ArangoIndexNotFound))?;
        ok(to_response(&collection, &index))
    }

    /// `POST /_api/index`: adds an index, or responds with an identical one that exists. For a unique index, the
    /// documents are checked both before and after it is added, and it is dropped again if the second check fails.
    async fn create_index(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let name = &collection_parameter(&request)?;
        let collection = self.known_collection(&request.database, name).await?;
        self.authorize_documents(&request, &collection.name, CollectionAccess::Write)?;
        let id = self.unique_id().await?;
        let new = index_definition::parse(&JsonBody::read(&request).await?, id)?;
        index_definition::check_shard_keys(&collection, &new)?;

        // Try the change on a copy of the list, so that the documents are scanned only for an index that is new.
        let would_be_added = index_definition::ensure(&mut indexes(&collection), &new).is_ok_and(|index| index == new);
        if would_be_added {
            self.check_duplicates(&collection, &new).await?;
        }

        let ensure = |indexes: &mut Vec<Json>| index_definition::ensure(indexes, &new);
        let IndexChange { collection, index, .. } = self.change_indexes(&request, name, ensure).await?;
        let is_new = index["id"] == new["id"];

        // A duplicate may have been written before the index took effect.
        if is_new && let Err(error) = self.check_duplicates(&collection, &new).await {
            self.drop_index(&request, name, &id.to_string()).await?;
            return Err(error);
        }

        let mut fields = object(to_response(&collection, &index));
        fields.insert("isNewlyCreated".to_owned(), json!(is_new));
        let status = if is_new { StatusCode::CREATED } else { StatusCode::OK };
        Ok(success(status, fields.into()))
    }

    /// Fails if the index is unique and any documents violate it, even documents that are still being written.
    async fn check_duplicates(&self, collection: &PlannedCollection, index: &Json) -> ApiResult<()> {
        let Some(index) = UniqueIndex::read(&index.clone().into()) else {
            return Ok(());
        };
        self.ask_all_shards(collection, || ShardOperation::Barrier).await?;
        let checked = index.check(&self.scan(collection, &[]).await?);
        checked.map_err(|error| index_definition::refusal(ErrorCode::ArangoUniqueConstraintViolated, error.message()))
    }

    async fn drop_index(&self, request: &ApiRequest, name: &str, id: &str) -> ApiResult {
        let IndexChange { collection, .. } = self
            .change_indexes(request, name, |indexes| {
                let position = indexes.iter().position(|index| has_id_or_name(index, id));
                let position = position.ok_or_else(|| ApiError::from(ErrorCode::ArangoIndexNotFound))?;
                if matches!(indexes[position]["type"].as_str(), Some("primary" | "edge")) {
                    return Err(ErrorCode::Forbidden.into());
                }
                Ok(indexes.remove(position))
            })
            .await?;
        ok(json!({ "id": format!("{}/{id}", collection.name) }))
    }

    /// Changes the list of indexes and waits until the index that `change` returns appears in the Plan, or disappears
    /// from it.
    async fn change_indexes(
        &self,
        request: &ApiRequest,
        name: &str,
        change: impl Fn(&mut Vec<Json>) -> ApiResult<Json>,
    ) -> ApiResult<IndexChange> {
        let database = &*request.database;
        let written = self
            .read_and_write(|tree| {
                let collection = find_collection(tree, database, name)?;
                self.authorize_documents(request, &collection.name, CollectionAccess::Write)?;
                let old = requested_indexes(tree, &collection);
                let mut new = old.clone();
                let index = change(&mut new)?;
                let should_exist = contains_index(&new, &index);

                let transaction = replace_indexes(tree, &collection, old, &new);
                Ok((
                    transaction,
                    IndexChange {
                        collection,
                        index,
                        should_exist,
                    },
                ))
            })
            .await?;

        let message = format!("timeout: the indexes of '{name}' have not changed");
        self.wait_until(message, |tree| written.is_complete(tree)).await?;
        Ok(written)
    }
}

/// Writes to Target with replication version 2, otherwise to the Plan.
fn replace_indexes(tree: &Tree, collection: &PlannedCollection, old: Vec<Json>, new: &[Json]) -> Transaction {
    if old == new {
        return Transaction::new();
    }
    if let Some(group) = collection.group(tree) {
        let (transaction, _) = group.update(&[], &[("indexes", json!(new))], &[&collection.id]);
        return transaction;
    }

    let path = format!(
        "{}/indexes",
        paths::plan_collection(&collection.database, &collection.id)
    );
    Transaction::new()
        .set(&*path, new)
        .increment(paths::PLAN_VERSION)
        .when_equal(path, old)
}

fn contains_index(indexes: &[Json], index: &Json) -> bool {
    indexes.iter().any(|known| known["id"] == index["id"])
}

fn has_id_or_name(index: &Json, name: &str) -> bool {
    index["id"] == name || index["name"] == name
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::coordinator::tests::TestCluster;

    #[tokio::test(start_paused = true)]
    async fn requests_wait_for_their_own_index_while_others_are_created() {
        let cluster = TestCluster::with_servers(&["PRMR-a"], &["CRDN-1"]);
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.add_database("d", "1");
        cluster.set("/arango/Plan/Collections/d/7", json!({"name": "c", "indexes": []}));
        // This reserves ids, which needs a current tree.
        coordinator.unique_id().await.unwrap();

        let index = json!({"type": "persistent", "fields": ["x"], "name": "by_x"});
        for (request, body, expected) in [
            ("POST /_db/d/_api/index?collection=c", Some(index), 201),
            ("DELETE /_db/d/_api/index/c/by_x", None, 200),
        ] {
            // The coordinator sees its own change only together with another.
            cluster.freeze();
            let create_another = async {
                tokio::time::sleep(Duration::from_secs(1)).await;
                let path = "/arango/Plan/Collections/d/7/indexes";
                let mut indexes = cluster.json(path);
                indexes.as_array_mut().unwrap().push(json!({ "id": request }));
                cluster.set(path, indexes);
                cluster.thaw();
            };
            let (status, ()) = tokio::join!(coordinator.status(request, body), create_another);
            assert_eq!(status, expected, "{request}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_index_that_the_plan_does_not_have_yet_is_kept_when_another_is_created() {
        let cluster = TestCluster::with_servers(&["PRMR-a"], &["CRDN-1"]);
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.add_database("d", "2");
        let plan = paths::plan_collection("d", "7");
        let target = paths::target_collection("d", "7");
        cluster.set(&paths::target_group("d", 5), json!({"version": 1}));
        cluster.set(&plan, json!({"name": "c", "groupId": 5, "indexes": []}));
        cluster.set(&target, json!({"indexes": [{"id": "1", "name": "by_x"}]}));

        let index = json!({"type": "persistent", "fields": ["y"], "name": "by_y"});
        let create = coordinator.status("POST /_db/d/_api/index?collection=c", Some(index));
        let supervise = async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            cluster.set(&format!("{plan}/indexes"), cluster.json(&format!("{target}/indexes")));
        };
        let (status, ()) = tokio::join!(create, supervise);

        let planned = cluster.json(&format!("{plan}/indexes"));
        assert_eq!(status, 201);
        assert_eq!([&planned[0]["name"], &planned[1]["name"]], ["by_x", "by_y"]);
    }
}
