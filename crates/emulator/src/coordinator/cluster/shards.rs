//! Where the shards are: `/_admin/cluster/shardDistribution`, `collectionShardDistribution` and `shardStatistics`.

use std::collections::BTreeSet;

use agencysh_model::{ServerId, Tree, paths};
use serde_json::{Map, Value as Json, json};

use crate::coordinator::Coordinator;
use crate::coordinator::collections::{PlannedCollection, all_collections, find_collection};
use crate::coordinator::http_json::{self, JsonBody};
use crate::coordinator::lookup::{db_server_id, short_names};
use crate::web::{ApiRequest, ApiResult};

fn leader_and_followers(tree: &Tree, servers: &[ServerId]) -> Json {
    let names = short_names(tree, servers);
    json!({ "leader": names.first(), "followers": names.get(1..).unwrap_or_default() })
}

fn distribution(tree: &Tree, collection: &PlannedCollection) -> Json {
    let (mut plan, mut current) = (Map::new(), Map::new());
    for shard in collection.shards() {
        let in_sync = collection.in_sync_servers(tree, &shard.name);
        plan.insert(shard.name.clone(), leader_and_followers(tree, &shard.servers));
        current.insert(shard.name, leader_and_followers(tree, &in_sync));
    }
    json!({ "Plan": plan, "Current": current })
}

impl Coordinator {
    /// `GET shardDistribution`: planned and current servers of each shard, by their short names.
    pub(super) fn shard_distribution(&self, request: &ApiRequest) -> ApiResult {
        let tree = self.view().tree();
        let collections = all_collections(&tree, &request.database).into_iter();
        let results = collections.map(|collection| (collection.name.clone(), distribution(&tree, &collection)));
        http_json::ok(json!({ "results": results.collect::<Map<String, Json>>() }))
    }

    /// `PUT collectionShardDistribution`: as `shardDistribution`, for one collection.
    pub(super) async fn shards_of_collection(&self, request: &ApiRequest) -> ApiResult {
        let body = JsonBody::read(request).await?;
        let tree = self.view().tree();
        let collection = find_collection(&tree, &request.database, body.required_string("collection")?)?;
        let distribution = distribution(&tree, &collection);
        http_json::ok(json!({ "results": { collection.name: distribution } }))
    }

    /// `GET shardStatistics`: numbers of shards and leaders, for one server, for `all` of them, or in total.
    pub(super) fn shard_statistics(&self, request: &ApiRequest) -> ApiResult {
        let tree = self.view().tree();
        let result = match request.parameter("DBserver").as_deref() {
            None | Some("") => statistics(&tree, None),
            Some("all") => {
                let ids = tree.children(paths::PLAN_DB_SERVERS).map(|(id, _)| id);
                Json::Object(ids.map(|id| (id.to_owned(), statistics(&tree, Some(id)))).collect())
            }
            Some(server) => statistics(&tree, Some(&db_server_id(&tree, server)?)),
        };
        http_json::result(result)
    }
}

/// Counts the shards of all databases, or those of one server.
pub(super) fn statistics(tree: &Tree, server: Option<&str>) -> Json {
    let is_counted = |id: &ServerId| server.is_none_or(|server| *server == **id);
    let mut databases = BTreeSet::new();
    let mut collections = BTreeSet::new();
    let mut servers = BTreeSet::new();
    let (mut shards, mut leaders, mut real_leaders, mut followers) = (0, 0, 0, 0);

    for (database, _) in tree.children(paths::PLAN_DATABASES) {
        for collection in all_collections(tree, database) {
            let is_independent = collection.distribute_shards_like(tree).is_none();
            for shard in collection.shards() {
                if !shard.servers.iter().any(is_counted) {
                    continue;
                }

                databases.insert(database);
                collections.insert(collection.id.clone());
                servers.extend(shard.servers.iter().filter(|id| is_counted(id)).cloned());

                shards += 1;
                followers += shard.servers.iter().skip(1).filter(|id| is_counted(id)).count();
                if shard.servers.first().is_some_and(is_counted) {
                    leaders += 1;
                    real_leaders += u64::from(is_independent);
                }
            }
        }
    }

    let mut statistics = json!({
        "databases": databases.len(), "collections": collections.len(), "shards": shards,
        "leaders": leaders, "realLeaders": real_leaders, "followers": followers,
    });
    if server.is_none() {
        statistics["servers"] = json!(servers.len());
    }
    statistics
}
