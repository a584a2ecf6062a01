//! Plan and Current of collections as a coordinator sees them: `/_api/cluster/cluster-info`.

use std::sync::Arc;
use std::time::Duration;

use agencysh_model::{Tree, paths};
use agencysh_store::{ErrorCode, Value};
use serde_json::{Map, Value as Json, json};

use crate::coordinator::Coordinator;
use crate::coordinator::collections::{DOCUMENT_COLLECTION, find_collection, properties};
use crate::coordinator::documents::Sharding;
use crate::coordinator::http_json::{bad_request, object, read_json, request_timeout};
use crate::coordinator::lookup::{child_at, complete_database, short_names};
use crate::web::{ApiError, ApiRequest, ApiResult, Routes, response};

/// Delay between two requests for the commit index.
const FLUSH_RETRY_DELAY: Duration = Duration::from_millis(100);

/// Properties of `/_api/collection` that the planned collection does not show.
const OMITTED_PROPERTIES: [&str; 4] = [
    "numberOfShards",
    "distributeShardsLike",
    "keyOptions",
    "globallyUniqueId",
];

fn path(endpoint: &str) -> String {
    format!("/_api/cluster/cluster-info/{endpoint}")
}

pub(super) fn routes() -> Routes<Coordinator> {
    Routes::<Coordinator>::new()
        .put(&path("flush"), async |this, _| this.flush().await)
        .get(&path("get_collection_info/{database}/{name}"), async |this, request| {
            planned_collection(&this.view().tree(), &request)
        })
        .get(
            &path("get_collection_info_current/{database}/{name}/{shard}"),
            async |this, request| current_shard(&this.view().tree(), &request),
        )
        .post(&path("get_responsible_servers"), async |this, request| {
            let body = read_json(&request).await?.unwrap_or_default();
            responsible_servers(&this.view().tree(), &body)
        })
        .post(
            &path("get_responsible_shard/{database}/{name}/{complete}"),
            async |this, request| {
                let document = request.value().await?.unwrap_or_default();
                responsible_shard(&this.view().tree(), &request, &document)
            },
        )
        .get(&path("get_analyzers_revision/{database}"), async |this, request| {
            analyzers_revision(&this.view().tree(), request.path_parameter("database"))
        })
        .get(
            &path("wait_for_plan_version/{version}"),
            Coordinator::wait_for_plan_version,
        )
        .get(&path("get_max_number_of_shards"), async |this, _| {
            plain_response(json!({ "maxNumberOfShards": this.policy.max_number_of_shards }))
        })
        // The lowercase `f` matches arangod.
        .get(&path("get_max_replication_factor"), async |this, _| {
            plain_response(json!({ "maxReplicationfactor": this.policy.max_replication_factor }))
        })
        .get(&path("get_min_replication_factor"), async |this, _| {
            plain_response(json!({ "minReplicationfactor": this.policy.min_replication_factor }))
        })
}

/// Status 200, without `error` and `code` in the body.
fn plain_response(body: Json) -> ApiResult {
    Ok(response::ok(&body))
}

impl Coordinator {
    /// Waits until the local tree has everything that is committed now. Other requests fall back to an older tree while
    /// the agency does not respond.
    async fn flush(&self) -> ApiResult {
        let catch_up = async {
            loop {
                match self.backend.commit_index().await {
                    Ok(index) => return self.view().wait_for_index(index).await,
                    Err(_) => tokio::time::sleep(FLUSH_RETRY_DELAY).await,
                }
            }
        };

        let result = tokio::time::timeout(self.timing.completion_timeout, catch_up).await;
        result.map_err(|_| request_timeout("timeout: the agency does not respond"))?;
        plain_response(json!({ "OK": true }))
    }

    async fn wait_for_plan_version(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let version: u64 = match request.path_parameter("version") {
            // arangosh sends `undefined` if a script names no version, and expects a success.
            "undefined" => 0,
            text => text.parse().map_err(|_| bad_request("the version must be a number"))?,
        };

        let message = format!("timeout: the Plan has not reached version {version}");
        self.wait_until(message, |tree| {
            tree.number(paths::PLAN_VERSION)
                .is_some_and(|current| current >= version)
        })
        .await?;
        plain_response(json!({ "OK": true }))
    }
}

/// `GET get_collection_info`: the properties, indexes and shards of a collection in the Plan.
fn planned_collection(tree: &Tree, request: &ApiRequest) -> ApiResult {
    let database = request.path_parameter("database");
    let name = request.path_parameter("name");
    let collection = find_collection(tree, database, name)?;
    let mut body = properties(tree, &collection);
    body.retain(|name, _| !OMITTED_PROPERTIES.contains(&name.as_str()));

    let mut shards = Map::new();
    let mut shard_short_names = Map::new();
    for shard in collection.shards() {
        // Report the servers as the Plan has them, including the `_` of a leader that should resign.
        let planned = collection
            .entry
            .get("shards")
            .and_then(|shards| shards.get(&shard.name));
        shards.insert(shard.name.clone(), planned.map(Json::from).unwrap_or_default());
        shard_short_names.insert(shard.name, json!(short_names(tree, &shard.servers)));
    }

    body.extend(object(json!({
        "deleted": false,
        "indexes": collection.entry.get("indexes").map_or_else(|| json!([]), Json::from),
        "shards": shards,
        "shardShorts": shard_short_names,
    })));
    plain_response(body.into())
}

/// Returns whether a name is `s` followed by digits, such as `s10042`.
fn is_shard_name(name: &str) -> bool {
    let Some(number) = name.strip_prefix('s') else {
        return false;
    };
    !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit())
}

/// `GET get_collection_info_current`: a shard's entry in Current. Without an entry, the lists are empty.
fn current_shard(tree: &Tree, request: &ApiRequest) -> ApiResult {
    let database = request.path_parameter("database");
    let name = request.path_parameter("name");
    let shard = request.path_parameter("shard");
    if !is_shard_name(shard) {
        return Err(bad_request(format!("'{shard}' is not the name of a shard")));
    }

    let collection = find_collection(tree, database, name)?;
    let report = tree
        .node(paths::CURRENT_COLLECTIONS)
        .child(database)
        .child(&*collection.id)
        .child(shard);
    let indexes: Vec<Json> = report.at("indexes").elements().iter().map(Json::from).collect();
    let has_error = report.at("error").is_true();

    let mut body = json!({
        "id": collection.id,
        "name": collection.name,
        "type": collection.entry.get("type").map_or(json!(DOCUMENT_COLLECTION), Json::from),
        "currentVersion": tree.number(paths::CURRENT_VERSION),
        "indexes": indexes,
        "error": has_error,
        "servers": report.at("servers").strings(),
        "shorts": short_names(tree, &collection.in_sync_servers(tree, shard)),
        "failoverCandidates": report.at("failoverCandidates").strings(),
    });

    if has_error {
        body["errorNum"] = json!(report.at("errorNum").number());
        body["errorMessage"] = json!(report.at("errorMessage").string());
    }
    plain_response(body)
}

/// `POST get_responsible_servers`: the leader of each shard that the body lists.
fn responsible_servers(tree: &Tree, body: &Json) -> ApiResult {
    let names = match body.as_array() {
        Some(names) if !names.is_empty() => names,
        _ => return Err(bad_request("the body must be an array of one or more shards")),
    };

    let mut leaders = Map::new();
    for name in names {
        // ArangoDB's tests match this message
        let name = name
            .as_str()
            .ok_or_else(|| bad_request("VPack error: Expecting type String"))?;
        let message = format!("no shard found with ID '{name}'");
        if !is_shard_name(name) {
            return Err(bad_request(message));
        }

        let leader = tree.find_shard(name).and_then(|shard| shard.leader());
        let leader = leader.ok_or_else(|| ApiError::new(ErrorCode::ArangoDataSourceNotFound, message))?;
        leaders.insert(name.to_owned(), json!(leader));
    }

    plain_response(leaders.into())
}

/// In a complete document, a missing shard key counts as null; in a partial one, its value is unknown.
fn responsible_shard(tree: &Tree, request: &ApiRequest, document: &Value) -> ApiResult {
    let database = request.path_parameter("database");
    let name = request.path_parameter("name");
    let is_complete: bool = request
        .path_parameter("complete")
        .parse()
        .map_err(|_| bad_request("the path must end with true or false"))?;
    if document.as_object().is_none() {
        return Err(bad_request("the body must be an object"));
    }

    let sharding = Sharding::of(&find_collection(tree, database, name)?)?;
    if !is_complete && !sharding.has_all_keys(document) {
        return Err(bad_request("the document lacks a shard key"));
    }

    plain_response(json!({
        "shardId": sharding.shard_of(document),
        "usesDefaultShardingAttributes": sharding.is_by_key(),
    }))
}

fn analyzers_revision(tree: &Tree, database: &str) -> ApiResult {
    if complete_database(tree, database).is_none() {
        return Err(bad_request(format!("database '{database}' not found")));
    }

    // A database without an entry has never had an analyzer.
    let entry = child_at(tree, paths::PLAN_ANALYZERS, database).map(Json::from);
    plain_response(entry.unwrap_or_else(|| json!({ "revision": 0, "buildingRevision": 0 })))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::tests::TestCluster;
    use crate::coordinator::tests::simulated_servers::cluster;

    fn cluster_with_collection() -> TestCluster {
        let cluster = cluster("1");
        let planned = json!({"id": "7", "name": "c", "type": 2, "numberOfShards": 2, "replicationFactor": 2,
            "keyOptions": {}, "shards": {"s8": ["_PRMR-a", "PRMR-b"], "s9": ["PRMR-c", "PRMR-a"]}});
        cluster.set("/arango/Plan/Collections/d/7", planned);
        cluster
    }

    async fn send(cluster: &TestCluster, request: &str, body: Option<Json>) -> (u16, Json) {
        let request = request.replacen(' ', " /_api/cluster/cluster-info/", 1);
        cluster.coordinator("CRDN-1").send(&request, body).await
    }

    /// Spec: DS58
    #[tokio::test(start_paused = true)]
    async fn the_planned_collection_has_ids_and_short_names_of_its_servers() {
        let cluster = cluster_with_collection();
        for name in ["c", "7"] {
            let (_, body) = send(&cluster, &format!("GET get_collection_info/d/{name}"), None).await;

            assert_eq!((&body["id"], &body["replicationFactor"]), (&json!("7"), &json!(2)));
            assert_eq!(body["shards"]["s8"], json!(["_PRMR-a", "PRMR-b"]));
            assert_eq!(body["shardShorts"]["s8"], json!(["DBServer0001", "DBServer0002"]));
            for absent in ["error", "code", "numberOfShards", "keyOptions"] {
                assert!(body.get(absent).is_none(), "{absent}");
            }
        }
    }

    /// Spec: DS59
    #[tokio::test(start_paused = true)]
    async fn a_shard_is_shown_as_current_has_it() {
        let cluster = cluster_with_collection();
        let request = "GET get_collection_info_current/d/c/s8";
        let mut expected = json!({"id": "7", "name": "c", "type": 2, "currentVersion": 1, "indexes": [],
            "error": false, "servers": [], "shorts": [], "failoverCandidates": []});
        assert_eq!(send(&cluster, request, None).await, (200, expected.clone()));

        let report = json!({"error": true, "errorNum": 28, "errorMessage": "disk full",
            "indexes": [{"id": "0"}], "servers": ["_PRMR-a"], "failoverCandidates": ["PRMR-a", "PRMR-b"]});
        cluster.set("/arango/Current/Collections/d/7/s8", report.clone());
        expected.as_object_mut().unwrap().extend(object(report));
        expected["shorts"] = json!(["DBServer0001"]);
        assert_eq!(send(&cluster, request, None).await, (200, expected));
    }

    /// Spec: DS57
    #[tokio::test(start_paused = true)]
    async fn the_responsible_shard_is_that_of_the_collection_api() {
        let cluster = cluster_with_collection();
        for key in 0..8 {
            let document = Some(json!({"_key": key.to_string()}));
            let request = "PUT /_db/d/_api/collection/c/responsibleShard";
            let (_, body) = cluster.coordinator("CRDN-1").send(request, document.clone()).await;

            let expected = json!({"shardId": body["shardId"], "usesDefaultShardingAttributes": true});
            assert_eq!(
                send(&cluster, "POST get_responsible_shard/d/c/false", document).await,
                (200, expected)
            );
        }
    }

    /// Spec: DS57
    #[tokio::test(start_paused = true)]
    async fn simple_lookups_succeed_and_invalid_requests_fail() {
        let cluster = cluster_with_collection();
        let servers = "POST get_responsible_servers";
        for (request, body, expected) in [
            (
                servers,
                Some(json!(["s8", "s9"])),
                json!({"s8": "PRMR-a", "s9": "PRMR-c"}),
            ),
            ("GET wait_for_plan_version/1", None, json!({"OK": true})),
            (
                "GET get_min_replication_factor",
                None,
                json!({"minReplicationfactor": 1}),
            ),
        ] {
            assert_eq!(send(&cluster, request, body).await, (200, expected), "{request}");
        }

        for (request, body, status, number) in [
            ("GET flush", None, 405, 405),
            ("GET nope", None, 404, 404),
            ("GET get_collection_info/d/nope", None, 404, 1203),
            ("GET get_collection_info/nope/c", None, 404, 1203),
            ("GET get_collection_info_current/d/c/8", None, 400, 10),
            (servers, Some(json!([])), 400, 10),
            (servers, Some(json!([8])), 400, 10),
            (servers, Some(json!(["S8"])), 400, 10),
            (servers, Some(json!(["s77"])), 404, 1203),
            ("POST get_responsible_shard/d/c/false", Some(json!({"a": 1})), 400, 10),
            ("POST get_responsible_shard/d/c/true", Some(json!([])), 400, 10),
            ("GET get_analyzers_revision/nope", None, 400, 10),
            ("GET wait_for_plan_version/x", None, 400, 10),
            ("GET wait_for_plan_version/99", None, 408, 408),
        ] {
            let (code, body) = send(&cluster, request, body).await;
            assert_eq!((code, &body["errorNum"]), (status, &json!(number)), "{request}");
        }
    }
}
