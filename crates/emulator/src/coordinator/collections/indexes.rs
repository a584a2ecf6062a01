//! Indexes of collections: `/_api/index`. The emulator lists them, as it has no documents to index.

use agencysh_agency::{ErrorCode, Value};
use agencysh_model::{Transaction, Tree, paths};
use axum::http::StatusCode;
use serde_json::{Map, Value as Json, json};

use super::find::{PlannedCollection, find_collection};
use crate::coordinator::Coordinator;
use crate::coordinator::http_json::{JsonBody, bad_request, object, ok, success};
use crate::web::server_info::INDEX_TYPES;
use crate::web::{ApiError, ApiRequest, ApiResult, Routes};

fn indexes(collection: &PlannedCollection) -> Vec<Json> {
    let indexes = collection
        .entry
        .get("indexes")
        .and_then(Value::as_array)
        .unwrap_or_default();
    indexes.iter().map(Json::from).collect()
}

/// The list that a change begins with. With replication version 2 it is that in Target, which is ahead of the Plan.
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

/// The index that a client wants to create, without an id.
fn parse(body: &JsonBody) -> ApiResult<Json> {
    let kind = body.required_string("type")?;
    if matches!(kind, "primary" | "edge") || !INDEX_TYPES.contains(&kind) {
        return Err(bad_request(format!("an index of type '{kind}' cannot be created")));
    }

    let fields = body
        .get("fields")
        .and_then(Json::as_array)
        .filter(|fields| !fields.is_empty());
    if fields.is_none() {
        return Err(bad_request("'fields' must be an array that is not empty"));
    }

    let mut index = body.0.clone();
    for ignored in ["id", "inBackground", "isNewlyCreated"] {
        index.remove(ignored);
    }

    for name in ["unique", "sparse"] {
        index.insert(name.to_owned(), json!(body.bool(name)?.unwrap_or(false)));
    }
    Ok(index.into())
}

/// Returns whether two indexes are the same apart from id and name.
fn is_same(left: &Json, right: &Json) -> bool {
    ["type", "fields", "unique", "sparse"]
        .iter()
        .all(|name| left[name] == right[name])
}

/// The endpoints below `/_api/index`.
pub(super) fn routes() -> Routes<Coordinator> {
    Routes::<Coordinator>::new()
        .get("/_api/index", async |this, request| {
            this.list_indexes(&request, &collection_parameter(&request)?)
        })
        .post("/_api/index", async |this, request| {
            this.create_index(&request, &collection_parameter(&request)?).await
        })
        .get("/_api/index/{collection}/{id}", async |this, request| {
            let collection = request.path_parameter("collection");
            this.show_index(&request, collection, request.path_parameter("id"))
        })
        .delete("/_api/index/{collection}/{id}", async |this, request| {
            let collection = request.path_parameter("collection");
            this.drop_index(&request, collection, request.path_parameter("id"))
                .await
        })
}

fn collection_parameter(request: &ApiRequest) -> ApiResult<String> {
    request
        .parameter("collection")
        .ok_or_else(|| bad_request("'collection' is missing"))
}

impl Coordinator {
    fn list_indexes(&self, request: &ApiRequest, name: &str) -> ApiResult {
        let collection = find_collection(&self.view().tree(), &request.database, name)?;

        let mut by_id = Map::new();
        for index in indexes(&collection) {
            let index = to_response(&collection, &index);
            by_id.insert(index["id"].as_str().unwrap_or_default().to_owned(), index);
        }

        let indexes: Vec<&Json> = by_id.values().collect();
        ok(json!({ "indexes": indexes, "identifiers": by_id }))
    }

    fn show_index(&self, request: &ApiRequest, name: &str, id: &str) -> ApiResult {
        let collection = find_collection(&self.view().tree(), &request.database, name)?;
        let index = indexes(&collection).into_iter().find(|index| has_id_or_name(index, id));
        let index = index.ok_or_else(|| ApiError::from(ErrorCode::ArangoIndexNotFound))?;
        ok(to_response(&collection, &index))
    }

    async fn create_index(&self, request: &ApiRequest, name: &str) -> ApiResult {
        let mut new = parse(&JsonBody::read(request).await?)?;
        let id = self.unique_id().await?.to_string();
        if !new["name"].is_string() {
            new["name"] = json!(format!("idx_{id}"));
        }
        new["id"] = json!(id);

        let (collection, index) = self
            .change_indexes(request, name, |indexes| {
                if let Some(known) = indexes.iter().find(|index| is_same(index, &new)) {
                    return Ok(known.clone());
                }
                if indexes.iter().any(|index| index["name"] == new["name"]) {
                    return Err(ErrorCode::ArangoDuplicateName.into());
                }
                indexes.push(new.clone());
                Ok(new.clone())
            })
            .await?;

        let is_new = index["id"] == new["id"];
        let mut fields = object(to_response(&collection, &index));
        fields.insert("isNewlyCreated".to_owned(), json!(is_new));
        let status = if is_new { StatusCode::CREATED } else { StatusCode::OK };
        Ok(success(status, fields.into()))
    }

    async fn drop_index(&self, request: &ApiRequest, name: &str, id: &str) -> ApiResult {
        let (collection, index) = self
            .change_indexes(request, name, |indexes| {
                let position = indexes.iter().position(|index| has_id_or_name(index, id));
                let position = position.ok_or_else(|| ApiError::from(ErrorCode::ArangoIndexNotFound))?;
                if matches!(indexes[position]["type"].as_str(), Some("primary" | "edge")) {
                    return Err(ErrorCode::Forbidden.into());
                }
                Ok(indexes.remove(position))
            })
            .await?;
        ok(json!({ "id": to_response(&collection, &index)["id"] }))
    }

    /// Changes the list of indexes and waits until the Plan has or lacks the index that `change` returns.
    async fn change_indexes(
        &self,
        request: &ApiRequest,
        name: &str,
        change: impl Fn(&mut Vec<Json>) -> ApiResult<Json>,
    ) -> ApiResult<(PlannedCollection, Json)> {
        let database = &*request.database;
        let (collection, index, should_exist) = self
            .read_and_write(|tree| {
                let collection = find_collection(tree, database, name)?;
                let old = requested_indexes(tree, &collection);
                let mut new = old.clone();
                let index = change(&mut new)?;
                let should_exist = contains_index(&new, &index);

                let transaction = replace_indexes(tree, &collection, old, &new);
                Ok((transaction, (collection, index, should_exist)))
            })
            .await?;

        let message = format!("timeout: the indexes of '{name}' have not changed");
        self.wait_until(message, |tree| {
            let planned = find_collection(tree, database, &collection.id);
            planned.is_ok_and(|planned| contains_index(&indexes(&planned), &index) == should_exist)
        })
        .await?;
        Ok((collection, index))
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
    async fn ds20_indexes_are_created_listed_and_dropped() {
        let cluster = TestCluster::with_servers(&["PRMR-a"], &["CRDN-1"]);
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.add_database("d", "1");
        let primary = json!({"id": "0", "type": "primary", "name": "primary", "fields": ["_key"]});
        cluster.set(
            "/arango/Plan/Collections/d/7",
            json!({"name": "c", "indexes": [primary]}),
        );
        let create = "POST /_db/d/_api/index?collection=c";
        let list = "GET /_db/d/_api/index?collection=c";

        let index = json!({"type": "persistent", "fields": ["x"], "name": "by_x", "unique": true});
        let (status, created) = coordinator.send(create, Some(index.clone())).await;
        assert_eq!(
            (status, &created["isNewlyCreated"], &created["name"]),
            (201, &json!(true), &json!("by_x"))
        );

        let (status, again) = coordinator.send(create, Some(index)).await;
        assert_eq!(
            (status, &again["isNewlyCreated"], &again["id"]),
            (200, &json!(false), &created["id"])
        );

        let (_, listed) = coordinator.send(list, None).await;
        assert_eq!(listed["indexes"].as_array().unwrap().len(), 2);
        let id = created["id"].as_str().unwrap();
        assert_eq!(
            coordinator.status(&format!("GET /_db/d/_api/index/{id}"), None).await,
            200
        );
        assert_eq!(
            coordinator
                .status(&format!("DELETE /_db/d/_api/index/{id}"), None)
                .await,
            200
        );

        for (request, body, status, number) in [
            ("DELETE /_db/d/_api/index/c/by_x", json!(null), 404, 1212),
            ("DELETE /_db/d/_api/index/c/0", json!(null), 403, 11),
            ("GET /_db/d/_api/index?collection=x", json!(null), 404, 1203),
            (create, json!({"type": "edge", "fields": ["x"]}), 400, 10),
            (create, json!({"type": "persistent", "fields": []}), 400, 10),
        ] {
            let (code, response) = coordinator.send(request, Some(body)).await;
            assert_eq!((code, &response["errorNum"]), (status, &json!(number)), "{request}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn requests_wait_for_their_own_index_while_others_are_created() {
        let cluster = TestCluster::with_servers(&["PRMR-a"], &["CRDN-1"]);
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.add_database("d", "1");
        cluster.set("/arango/Plan/Collections/d/7", json!({"name": "c", "indexes": []}));
        // reserves ids, which needs a current tree
        coordinator.unique_id().await.unwrap();

        let index = json!({"type": "persistent", "fields": ["x"], "name": "by_x"});
        for (request, body, expected) in [
            ("POST /_db/d/_api/index?collection=c", Some(index), 201),
            ("DELETE /_db/d/_api/index/c/by_x", None, 200),
        ] {
            // the coordinator sees its own change only together with another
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
        let (plan, target) = (paths::plan_collection("d", "7"), paths::target_collection("d", "7"));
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
