//! Where the shards are: `/_admin/cluster/shardDistribution`, `collectionShardDistribution` and `shardStatistics`.

use std::collections::BTreeSet;
use std::sync::Arc;

use agencysh_model::{ServerId, Tree, paths};
use agencysh_store::ErrorCode;
use serde_json::{Map, Value as Json, json};

use crate::coordinator::Coordinator;
use crate::coordinator::collections::{PlannedCollection, all_collections, find_collection};
use crate::coordinator::http_json::{self, JsonBody, bad_request};
use crate::coordinator::lookup::{SYSTEM_DATABASE, db_server_id, short_names};
use crate::web::{ApiRequest, ApiResult};

fn leader_and_followers(tree: &Tree, servers: &[ServerId]) -> Json {
    let names = short_names(tree, servers);
    json!({ "leader": names.first(), "followers": names.get(1..).unwrap_or_default() })
}

/// The leader and the followers of each shard, both as planned and as currently in sync.
fn distribution(tree: &Tree, collection: &PlannedCollection) -> Json {
    let mut plan = Map::new();
    let mut current = Map::new();
    for shard in collection.shards() {
        let in_sync = collection.in_sync_servers(tree, &shard.name);
        plan.insert(shard.name.clone(), leader_and_followers(tree, &shard.servers));
        current.insert(shard.name, leader_and_followers(tree, &in_sync));
    }
    json!({ "Plan": plan, "Current": current })
}

impl Coordinator {
    /// `GET shardDistribution`: planned and current servers of each shard, by their short names.
    pub(super) async fn shard_distribution(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let tree = self.view().tree();
        let collections = all_collections(&tree, &request.database).into_iter();
        let results = collections.map(|collection| (collection.name.clone(), distribution(&tree, &collection)));
        http_json::ok(json!({ "results": results.collect::<Map<String, Json>>() }))
    }

    /// `PUT collectionShardDistribution`: as `shardDistribution`, for one collection.
    pub(super) async fn shards_of_collection(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let body = JsonBody::read(&request).await?;
        let tree = self.view().tree();
        let collection = find_collection(&tree, &request.database, body.required_string("collection")?)?;
        let distribution = distribution(&tree, &collection);
        http_json::ok(json!({ "results": { collection.name: distribution } }))
    }

    /// `GET shardStatistics`: numbers of shards and leaders, for one server, for `all` of them, or in total. With
    /// `details`, they are listed by database.
    pub(super) async fn shard_statistics(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        if *request.database != *SYSTEM_DATABASE {
            return Err(ErrorCode::Forbidden.into());
        }
        let tree = self.view().tree();
        let keys = |path| tree.children(path).map(|(key, _)| key);
        if request.parameter("DBserver").as_deref() == Some("all") {
            let by_server = keys(paths::PLAN_DB_SERVERS).map(|id| (id, statistics(&tree, None, Some(id))));
            return http_json::result(by_server.collect::<Json>());
        }

        let server = requested_server(&tree, &request)?;
        let server = server.as_deref();
        if request.flag("details", false) {
            let by_database = keys(paths::PLAN_DATABASES).map(|name| (name, statistics(&tree, Some(name), server)));
            return http_json::result(by_database.collect::<Json>());
        }

        http_json::result(statistics(&tree, None, server))
    }

    /// `GET /_api/database/shardStatistics`: the same numbers for the database of the request.
    pub(in crate::coordinator) fn database_shard_statistics(&self, request: &ApiRequest) -> ApiResult {
        let tree = self.view().tree();
        let server = requested_server(&tree, request)?;
        http_json::result(statistics(&tree, Some(&request.database), server.as_deref()))
    }
}

/// The server that the query parameter `DBserver` names.
fn requested_server(tree: &Tree, request: &ApiRequest) -> ApiResult<Option<ServerId>> {
    let name = request.parameter("DBserver").filter(|name| !name.is_empty());
    let server = name.map(|name| db_server_id(tree, &name)).transpose();
    server.map_err(|error| bad_request(error.to_string()))
}

/// Counts the replicas of shards, optionally restricted to one database or server.
///
/// Databases, collections and servers count if they have one of these replicas. `realLeaders` omits the leaders of
/// collections with `distributeShardsLike`, whose place another collection determines.
pub(super) fn statistics(tree: &Tree, only_database: Option<&str>, only_server: Option<&str>) -> Json {
    let is_counted = |id: &ServerId| only_server.is_none_or(|server| *server == **id);
    let mut databases = BTreeSet::new();
    let mut collections = BTreeSet::new();
    let mut servers = BTreeSet::new();
    let mut leaders = 0;
    let mut real_leaders = 0;
    let mut followers = 0;

    let names = tree.children(paths::PLAN_DATABASES).map(|(name, _)| name);
    for database in names.filter(|name| only_database.is_none_or(|database| database == *name)) {
        for collection in all_collections(tree, database) {
            let is_independent = collection.distribute_shards_like(tree).is_none();
            for shard in collection.shards() {
                if !shard.servers.iter().any(is_counted) {
                    continue;
                }

                databases.insert(database);
                collections.insert(collection.id.clone());
                servers.extend(shard.servers.iter().filter(|id| is_counted(id)).cloned());

                followers += shard.servers.iter().skip(1).filter(|id| is_counted(id)).count();
                if shard.servers.first().is_some_and(is_counted) {
                    leaders += 1;
                    if is_independent {
                        real_leaders += 1;
                    }
                }
            }
        }
    }

    json!({
        "databases": databases.len(), "collections": collections.len(), "shards": leaders + followers,
        "leaders": leaders, "realLeaders": real_leaders, "followers": followers, "servers": servers.len(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::tests::simulated_servers::cluster;

    /// Spec: cluster-model.md §8.2
    #[tokio::test(start_paused = true)]
    async fn shard_statistics_count_replicas() {
        let cluster = cluster("1");
        let shards = json!({"s8": ["PRMR-a", "PRMR-b"], "s9": ["PRMR-c", "PRMR-a"]});
        cluster.set(
            "/arango/Plan/Collections/d",
            json!({"7": {"id": "7", "name": "c", "shards": shards}}),
        );
        let coordinator = cluster.coordinator("CRDN-1");

        for (path, pointer, expected) in [
            ("/_db/d/_api/database/shardStatistics", "/result/shards", 4),
            (
                "/_db/d/_api/database/shardStatistics?DBserver=PRMR-b",
                "/result/shards",
                1,
            ),
            ("/_admin/cluster/shardStatistics?details=true", "/result/d/leaders", 2),
            ("/_admin/cluster/shardStatistics?DBserver=CRDN-1", "/code", 400),
            ("/_db/d/_admin/cluster/shardStatistics", "/code", 403),
        ] {
            let (_, body) = coordinator.send(&format!("GET {path}"), None).await;
            assert_eq!(body.pointer(pointer), Some(&json!(expected)), "{path}");
        }
    }
}
