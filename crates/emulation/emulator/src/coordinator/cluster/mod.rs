//! Cluster administration: `/_admin/cluster` and `/_api/cluster` (cluster-model.md §8).
//!
//! * `cluster_info`: Plan and Current of collections, for scripts
//! * `jobs`: jobs for the supervision
//! * `maintenance`: maintenance modes
//! * `overview`: health of all servers, coordinator endpoints, agency dump, unique ids
//! * `rebalance`: computes and starts moves of shards
//! * `remove_server`: removes failed servers
//! * `shards`: where the shards are

mod cluster_info;
mod jobs;
mod maintenance;
mod overview;
mod rebalance;
mod remove_server;
mod shards;

use axum::http::Method;

use super::Coordinator;
use crate::coordinator::http_json::{not_found, unavailable};
use crate::coordinator::lookup::server_id;
use crate::web::routes::not_implemented;
use crate::web::{ApiError, ApiRequest, ApiResult, Routes, response};

const STATISTICS: &str = "/_admin/statistics";

/// The endpoints below `/_admin/cluster` and `/_api/cluster`.
pub(super) fn routes() -> Routes<Coordinator> {
    cluster_info::routes()
        .get("/_admin/cluster/health", async |this, _| this.health().await)
        .post("/_admin/cluster/removeServer", Coordinator::remove_server)
        .post("/_admin/cluster/cleanOutServer", Coordinator::clean_out_server)
        .post("/_admin/cluster/resignLeadership", Coordinator::resign_leadership)
        .post("/_admin/cluster/moveShard", Coordinator::move_shard)
        .get("/_admin/cluster/queryAgencyJob", Coordinator::query_job)
        .post("/_admin/cluster/cancelAgencyJob", Coordinator::cancel_job)
        .get("/_admin/cluster/numberOfServers", async |this, _| {
            this.number_of_servers()
        })
        .put("/_admin/cluster/numberOfServers", Coordinator::set_number_of_servers)
        .get("/_admin/cluster/maintenance", async |this, _| this.supervision_mode())
        .put("/_admin/cluster/maintenance", Coordinator::set_supervision_mode)
        .get("/_admin/cluster/maintenance/{server}", Coordinator::server_maintenance)
        .put(
            "/_admin/cluster/maintenance/{server}",
            Coordinator::set_server_maintenance,
        )
        .put("/_admin/cluster/uniqId", Coordinator::allocate_ids)
        .get("/_admin/cluster/nodeVersion", async |this, request| {
            this.forward_to_server(&request, "ServerID", "/_api/version").await
        })
        .get("/_admin/cluster/nodeEngine", async |this, request| {
            this.forward_to_server(&request, "ServerID", "/_api/engine").await
        })
        .get("/_admin/cluster/nodeStatistics", async |this, request| {
            this.forward_to_server(&request, "ServerID", STATISTICS).await
        })
        .get("/_admin/cluster/statistics", async |this, request| {
            this.forward_to_server(&request, "DBserver", STATISTICS).await
        })
        .get("/_admin/cluster/shardDistribution", Coordinator::shard_distribution)
        .get("/_admin/cluster/collectionShardDistribution", not_implemented)
        .put(
            "/_admin/cluster/collectionShardDistribution",
            Coordinator::shards_of_collection,
        )
        .get("/_admin/cluster/shardStatistics", Coordinator::shard_statistics)
        .get("/_admin/cluster/rebalance", async |this, _| this.show_imbalance())
        .post("/_admin/cluster/rebalance", Coordinator::rebalance)
        .put("/_admin/cluster/rebalance", Coordinator::rebalance)
        .post("/_admin/cluster/rebalance/execute", Coordinator::execute_moves)
        .get("/_api/cluster/endpoints", async |this, _| this.endpoints())
        .get("/_api/cluster/agency-dump", async |this, _| this.agency_dump().await)
}

impl Coordinator {
    /// Forwards a `GET` of `target` to the server that the query parameter `parameter` names.
    async fn forward_to_server(&self, request: &ApiRequest, parameter: &str, target: &str) -> ApiResult {
        let name = request.parameter(parameter);
        let name = name.ok_or_else(|| ApiError::invalid_request(format!("'{parameter}' is missing")))?;

        let tree = self.view().tree();
        let endpoint = tree.endpoint(&server_id(&tree, &name));
        let endpoint = endpoint.ok_or_else(|| not_found(format!("server '{name}' not found")))?;

        let timeout = self.timing.probe_timeout;
        let response = self.backend.send(endpoint, &Method::GET, target, None, timeout).await;
        let (status, body) = response.map_err(|error| unavailable(&error))?;
        Ok(response::value(status, &body))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::coordinator::tests::TestCluster;

    /// Spec: cluster-model.md §8
    #[tokio::test(start_paused = true)]
    async fn wrong_methods_and_unknown_paths_are_rejected() {
        let cluster = TestCluster::bootstrapped();
        let coordinator = cluster.coordinator("CRDN-1");

        for (request, status) in [
            ("POST /_admin/cluster/health", 405),
            ("GET /_admin/cluster/removeServer", 405),
            ("PUT /_admin/cluster/cleanOutServer", 405),
            ("DELETE /_admin/cluster/resignLeadership", 405),
            ("GET /_admin/cluster/moveShard", 405),
            ("POST /_admin/cluster/queryAgencyJob", 405),
            ("GET /_admin/cluster/cancelAgencyJob", 405),
            ("POST /_admin/cluster/numberOfServers", 405),
            ("DELETE /_admin/cluster/maintenance", 405),
            ("POST /_admin/cluster/maintenance/PRMR-a", 405),
            ("GET /_admin/cluster/uniqId", 405),
            ("POST /_api/cluster/endpoints", 405),
            ("PUT /_api/cluster/agency-dump", 405),
            ("GET /_admin/cluster", 400),
            ("GET /_admin/cluster/nope", 400),
            ("GET /_admin/cluster/health/x", 400),
            ("POST /_admin/cluster/rebalanceShards", 501),
            ("GET /_admin/cluster/collectionShardDistribution", 501),
            ("GET /_api/cluster/agency-cache", 501),
            ("GET /_api/cluster/cluster-info", 501),
            ("GET /_api/cluster/nope", 404),
            ("GET /_db/nope/_admin/cluster/health", 404),
        ] {
            let (code, body) = coordinator.send(request, None).await;
            assert_eq!((code, &body["error"]), (status, &json!(true)), "{request}");
        }
    }
}
