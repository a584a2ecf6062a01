//! Removes a failed server from the cluster: `/_admin/cluster/removeServer` (cluster-model.md §8.1).

use std::sync::Arc;

use agencysh_model::timestamp::timestamp;
use agencysh_model::{Transaction, Tree, child_str, paths};
use agencysh_store::{Object, Value};
use axum::body::Body;
use axum::response::Response;

use crate::coordinator::Coordinator;
use crate::coordinator::collections::server_ids;
use crate::coordinator::http_json::{bad_request, not_found, precondition_failed, read_json};
use crate::coordinator::lookup::{child_at, server_id};
use crate::environment;
use crate::web::{ApiRequest, ApiResult};

impl Coordinator {
    /// `POST removeServer`: retries while the server has shards, is the leader of a log or has not failed.
    pub(super) async fn remove_server(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let body = read_json(&request).await?.unwrap_or_default();
        let name = body.as_str().or_else(|| body.get("server")?.as_str());
        let name = name.ok_or_else(|| bad_request("the body must name a server"))?;
        let server = server_id(&self.view().tree(), name);

        for attempt in 0..self.timing.max_removal_attempts {
            if attempt > 0 {
                tokio::time::sleep(self.timing.removal_retry_delay).await;
            }

            let tree = self.view().tree();
            if child_at(&tree, paths::HEALTH, &server).is_none() {
                return Err(not_found(format!("server '{name}' not found")));
            }
            if let Some(removal) = removal(&tree, &server)
                && self.write(removal).await?
            {
                return Ok(Response::new(Body::empty()));
            }
        }

        let message = format!("server '{name}' is still responsible for data, or has not failed");
        Err(precondition_failed(message))
    }
}

/// Builds the transaction that removes a server, provided that it has failed and the Plan has not changed. Returns
/// `None` if the server is still responsible for data, or if there is no Plan.
fn removal(tree: &Tree, server: &str) -> Option<Transaction> {
    if is_responsible(tree, server) {
        return None;
    }

    // With another Plan version, the server may have been given a shard or a log.
    let plan_version = tree.get(paths::PLAN_VERSION)?;
    let transaction = Transaction::new()
        .delete_server(server)
        .set(paths::removed_server(server), timestamp(environment::system_now()))
        .when_equal(paths::health_status(server), "FAILED")
        .when_missing(paths::server_lock(server))
        .when_equal(paths::PLAN_VERSION, plan_version);
    Some(transaction)
}

/// Returns whether the cluster still needs the server: it has a shard, or is the leader of a replicated log.
pub(super) fn is_responsible(tree: &Tree, server: &str) -> bool {
    has_shard(tree, server) || leads_log(tree, server)
}

fn values(object: &Value) -> impl Iterator<Item = &Value> {
    object
        .as_object()
        .into_iter()
        .flat_map(Object::iter)
        .map(|(_, value)| value)
}

/// The collections below `path`, in every database that does not use replicated logs.
fn replication1_collections<'a>(tree: &'a Tree, path: &'a str) -> impl Iterator<Item = &'a Value> {
    tree.children(path)
        .filter(|(database, _)| !tree.uses_replication2(database))
        .flat_map(|(_, collections)| values(collections))
}

/// Returns whether the server has a shard in Plan or Current. Ignores databases that use replicated logs.
fn has_shard(tree: &Tree, server: &str) -> bool {
    let planned = replication1_collections(tree, paths::PLAN_COLLECTIONS)
        .filter_map(|collection| collection.get("shards"))
        .flat_map(values);
    let current = replication1_collections(tree, paths::CURRENT_COLLECTIONS)
        .flat_map(values)
        .filter_map(|shard| shard.get("servers"));

    planned
        .chain(current)
        .any(|servers| server_ids(servers).iter().any(|id| **id == *server))
}

/// Returns whether the server is the leader of a log, in Plan or Current, or may be elected.
fn leads_log(tree: &Tree, server: &str) -> bool {
    let logs = |path| tree.children(path).flat_map(|(_, logs)| values(logs));
    let mut current_leaders = logs(paths::CURRENT_LOGS).filter_map(|log| log.get("leader"));

    logs(paths::PLAN_LOGS).any(|log| is_leader_or_candidate(log, server))
        || current_leaders.any(|leader| child_str(leader, "serverId") == Some(server))
}

fn is_leader_or_candidate(planned_log: &Value, server: &str) -> bool {
    let Some(term) = planned_log.get("currentTerm") else {
        return false;
    };
    if let Some(leader) = term.get("leader") {
        return child_str(leader, "serverId") == Some(server);
    }

    // In a term without a leader, any participant may win the election.
    let config = planned_log.get("participantsConfig");
    let participants = config.and_then(|config| config.get("participants"));
    participants.is_some_and(|participants| participants.get(server).is_some())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::*;
    use crate::coordinator::tests::TestCluster;

    const REMOVE: &str = "POST /_admin/cluster/removeServer";

    fn cluster() -> TestCluster {
        TestCluster::with_servers(&["PRMR-a", "PRMR-b"], &["CRDN-1", "CRDN-2"])
    }

    fn fail(cluster: &TestCluster, id: &str) {
        cluster.set(&format!("/arango/Supervision/Health/{id}/Status"), json!("FAILED"));
    }

    /// Spec: S51
    #[tokio::test(start_paused = true)]
    async fn a_removed_coordinator_is_no_endpoint_any_more() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        let endpoints = || coordinator.send("GET /_api/cluster/endpoints", None);
        assert_eq!(endpoints().await.1["endpoints"].as_array().unwrap().len(), 2);

        fail(&cluster, "CRDN-2");
        let versions = cluster.versions();
        let response = coordinator.send(REMOVE, Some(json!("Coordinator0002"))).await;
        assert_eq!(response, (200, Json::Null));
        assert_eq!(cluster.versions(), versions);
        assert_eq!(
            endpoints().await.1["endpoints"],
            json!([{"endpoint": "tcp://CRDN-1:1"}])
        );
        assert!(!cluster.has("/arango/Plan/Coordinators/CRDN-2"));
        assert!(!cluster.has("/arango/Current/Coordinators/CRDN-2"));
    }

    /// Spec: cluster-model.md §8.1
    #[tokio::test(start_paused = true)]
    async fn a_locked_server_is_not_removed_and_bodies_must_name_a_server() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        fail(&cluster, "PRMR-a");
        cluster.set("/arango/Supervision/DBServers/PRMR-a", json!("job"));
        assert_eq!(coordinator.status(REMOVE, Some(json!("PRMR-a"))).await, 412);

        for body in [
            None,
            Some(json!(7)),
            Some(json!(["PRMR-a"])),
            Some(json!({})),
            Some(json!({"server": 7})),
        ] {
            assert_eq!(coordinator.status(REMOVE, body.clone()).await, 400, "{body:?}");
        }

        assert_eq!(coordinator.status(REMOVE, Some(json!("a/../PRMR-a"))).await, 404);
        assert!(cluster.has("/arango/Plan/DBServers/PRMR-a"));
    }

    fn responsible(path: &str, value: Json) -> bool {
        let databases = json!({"one": {"replicationVersion": "1"}, "two": {"replicationVersion": "2"}});
        let mut tree = json!({"Plan": {"Databases": databases}, "Current": {}});
        let mut node = &mut tree;
        for key in path.split('/') {
            node = &mut node[key];
        }
        *node = value;
        is_responsible(&Tree::from(json!({ "arango": tree })), "PRMR-x")
    }

    fn log(leader: Option<&str>) -> Json {
        let mut term = json!({"term": 3});
        if let Some(leader) = leader {
            term["leader"] = json!({"serverId": leader, "rebootId": 1});
        }
        let participants = json!({"PRMR-x": {}, "PRMR-y": {}});
        json!({"currentTerm": term, "participantsConfig": {"participants": participants}})
    }

    /// Spec: cluster-model.md §8.1
    #[test]
    fn a_server_with_a_shard_or_the_leader_of_a_log_is_responsible() {
        let planned = |servers: Json| json!({"7": {"shards": {"s1": servers}}});
        let current = |servers: Json| json!({"7": {"s1": {"servers": servers}}});

        for (path, value, expected) in [
            ("Plan/Collections/one", planned(json!(["PRMR-y", "PRMR-x"])), true),
            ("Plan/Collections/one", planned(json!(["_PRMR-x", "PRMR-y"])), true),
            ("Plan/Collections/one", planned(json!(["PRMR-y"])), false),
            ("Plan/Collections/gone", planned(json!(["PRMR-x"])), true),
            ("Plan/Collections/two", planned(json!(["PRMR-x"])), false),
            ("Current/Collections/one", current(json!(["PRMR-x"])), true),
            ("Current/Collections/two", current(json!(["PRMR-x"])), false),
            ("Plan/ReplicatedLogs/two", json!({"1": log(Some("PRMR-x"))}), true),
            ("Plan/ReplicatedLogs/two", json!({"1": log(Some("PRMR-y"))}), false),
            ("Plan/ReplicatedLogs/two", json!({"1": log(None)}), true),
            (
                "Plan/ReplicatedLogs/two",
                json!({"1": {"participantsConfig":
                {"participants": {"PRMR-x": {}}}}}),
                false,
            ),
            (
                "Current/ReplicatedLogs/two",
                json!({"1": {"leader": {"serverId": "PRMR-x"}}}),
                true,
            ),
            (
                "Current/ReplicatedLogs/two",
                json!({"1": {"leader": {"serverId": "PRMR-y"},
                "localStatus": {"PRMR-x": {}}}}),
                false,
            ),
        ] {
            assert_eq!(responsible(path, value.clone()), expected, "{path} {value}");
        }
    }

    #[test]
    fn invalid_values_in_the_tree_make_no_server_responsible() {
        for path in [
            "Plan/Collections",
            "Current/Collections",
            "Plan/ReplicatedLogs",
            "Current/ReplicatedLogs",
            "Plan/Collections/one",
            "Plan/ReplicatedLogs/two",
        ] {
            for garbage in [
                json!(1),
                json!("PRMR-x"),
                json!([["PRMR-x"]]),
                json!({"7": 1}),
                json!({"7": {"shards": 1, "leader": 1, "currentTerm": []}}),
                json!({"7": {"shards": {"s": {"PRMR-x": 1}}, "s1": {"servers": "PRMR-x"}}}),
            ] {
                assert!(!responsible(path, garbage.clone()), "{path} {garbage}");
            }
        }
    }
}
