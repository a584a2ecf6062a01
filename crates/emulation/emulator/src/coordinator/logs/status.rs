//! Status of a replicated log on all participants, and of all logs of a collection.

use std::sync::Arc;

use agencysh_model::{LogName, LogPlan, Tree};
use agencysh_store::{ErrorCode, from_value};
use serde::Serialize;
use serde_json::{Map, Value as Json, json};

use super::{database_path, planned_log};
use crate::coordinator::collections::{all_collections, find_collection};
use crate::coordinator::{Coordinator, PeerResponse, ProbeResult, http_json};
use crate::member::PeerError;
use crate::web::{ApiError, ApiRequest, ApiResult};

/// The origin of the Plan that a status reports. It is only a label: the Plan always comes from the cache.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) enum PlanSource {
    LocalCache,
    RemoteAgency,
}

impl Coordinator {
    /// Returns the Plan of a log, the supervision's status, and each participant's status.
    pub(super) async fn global_status(&self, log: &LogName, source: PlanSource) -> ApiResult<Json> {
        let tree = self.view().tree();
        let planned = planned_log(&tree, log)?;

        // An invalid entry is part of the status, too.
        let plan: Option<LogPlan> = from_value(planned).ok();
        let mut status = json!({
            "specification": { "source": source, "plan": Json::from(planned) },
            "supervision": { "connection": { "errorCode": 0 } },
        });
        if let Some(supervision) = tree.get(&format!("{}/supervision", log.current())) {
            status["supervision"]["response"] = Json::from(supervision);
        }
        if let Some(leader) = plan.as_ref().and_then(LogPlan::leader) {
            status["leaderId"] = json!(&*leader.server_id);
        }

        let participants = match &plan {
            Some(plan) => self.participant_statuses(&tree, log, plan).await,
            None => Map::new(),
        };
        status["participants"] = participants.into();
        Ok(status)
    }

    /// Requests the local status of each participant, and returns the results by server id.
    async fn participant_statuses(&self, tree: &Tree, log: &LogName, plan: &LogPlan) -> Map<String, Json> {
        let mut participants = Map::new();
        let mut servers = Vec::new();
        for id in plan.participants_config.participants.keys() {
            match tree.endpoint(id) {
                Some(endpoint) => servers.push((id.to_string(), endpoint.to_owned())),
                None => {
                    let status = failure(ErrorCode::ClusterConnectionLost.into(), "the server is not registered");
                    participants.insert(id.to_string(), status);
                }
            }
        }

        let target = database_path(&log.database, &format!("/_api/log/{}/local-status", log.log));
        for ProbeResult { id, response, .. } in self.probe_all(servers, &target).await {
            participants.insert(id, participant_status(response));
        }

        participants
    }

    /// `GET /_api/log/collection-status/<collection>`: the status of the log of each shard. The collections of a group
    /// share their logs, so each log is listed with its shards from the whole group.
    pub(super) async fn collection_status(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let name = request.path_parameter("name");
        let tree = self.view().tree();
        let database = &*request.database;
        let collection = find_collection(&tree, database, name)?;
        let Some(group) = collection.group_id() else {
            let message = format!("'{name}' has no group");
            return Err(ApiError::new(ErrorCode::ArangoDataSourceNotFound, message));
        };

        let mut members = all_collections(&tree, database);
        members.retain(|member| member.group_id() == Some(group));
        members.sort_by(|a, b| a.name.cmp(&b.name));
        let shard_logs = tree.shard_logs(database, &collection.id);

        let mut logs = Map::new();
        for (_, id) in &shard_logs {
            let log = LogName {
                database: database.into(),
                log: *id,
            };

            // Fails if the log was deleted meanwhile.
            let Ok(status) = self.global_status(&log, PlanSource::RemoteAgency).await else {
                continue;
            };

            let shards = members.iter().flat_map(|member| tree.shard_logs(database, &member.id));
            let shards = shards.filter(|(_, shard_log)| shard_log == id).map(|(shard, _)| shard);
            let entry = json!({
                "globalStatus": status,
                "snapshots": snapshots(&tree, &log),
                "shards": shards.collect::<Vec<_>>(),
            });
            logs.insert(id.to_string(), entry);
        }

        let numbers = shard_logs
            .iter()
            .filter_map(|(shard, _)| shard.strip_prefix('s')?.parse::<u64>().ok());
        http_json::result(json!({
            "groupId": group,
            "allCollectionsInGroup": members.iter().map(|member| &member.name).collect::<Vec<_>>(),
            "collectionShards": numbers.collect::<Vec<_>>(),
            "logs": logs,
        }))
    }
}

/// The entry of one participant. The error code 0 means success, so an error without a positive number is reported as
/// a lost connection.
fn participant_status(response: PeerResponse) -> Json {
    match response {
        Ok((status, body)) if status.is_success() => {
            let status = body.get("result").map(Json::from).unwrap_or_default();
            json!({ "connection": { "errorCode": 0 }, "response": status })
        }
        Ok((_, body)) => {
            let body = Json::from(body);
            let number = body["errorNum"].as_i64().filter(|number| *number > 0);
            let message = body["errorMessage"].as_str().unwrap_or_default();
            failure(number.unwrap_or(ErrorCode::ClusterConnectionLost.into()), message)
        }
        Err(error) => {
            let code = match error {
                PeerError::Timeout { .. } => ErrorCode::ClusterTimeout,
                _ => ErrorCode::ClusterConnectionLost,
            };
            failure(code.into(), &error.to_string())
        }
    }
}

fn failure(error_code: i64, message: &str) -> Json {
    json!({ "connection": { "errorCode": error_code, "errorMessage": message } })
}

/// Availability of the snapshot of each participant, as reported in Current.
fn snapshots(tree: &Tree, log: &LogName) -> Map<String, Json> {
    tree.children(&format!("{}/localStatus", log.current()))
        .filter_map(|(id, status)| {
            let available = Json::from(status.get("snapshotAvailable")?);
            Some((id.to_owned(), json!({ "snapshotAvailable": available })))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::coordinator::logs::testing::{cluster, plan};

    /// Spec: cluster-model.md §4.12
    #[tokio::test(start_paused = true)]
    async fn the_global_status_contains_the_status_of_each_participant() {
        let cluster = cluster();
        cluster.set("/arango/Plan/ReplicatedLogs/d/4", plan(Some("PRMR-a")));
        let supervision = json!({"assumedWriteConcern": 2, "assumedWaitForSync": false});
        cluster.set("/arango/Current/ReplicatedLogs/d/4/supervision", supervision.clone());
        let local = json!({"role": "leader", "term": 3});
        let response = json!({"error": false, "code": 200, "result": local});
        cluster.serve("tcp://PRMR-a:1", move |_, _| (200, response.clone()));
        let gone = json!({"error": true, "code": 404, "errorNum": 1418, "errorMessage": "no log"});
        cluster.serve("tcp://PRMR-b:1", move |_, _| (404, gone.clone()));
        let coordinator = cluster.coordinator("CRDN-1");

        for (request, source) in [
            ("GET /_db/d/_api/log/4", "RemoteAgency"),
            ("GET /_db/d/_api/log/4/global-status", "RemoteAgency"),
            ("GET /_db/d/_api/log/4/global-status?useLocalCache=true", "LocalCache"),
        ] {
            let (status, mut body) = coordinator.send(request, None).await;
            assert_eq!(status, 200);
            let silent = &mut body["result"]["participants"]["PRMR-c"]["connection"];
            assert!(silent["errorMessage"].take().is_string());
            let expected = json!({
                "leaderId": "PRMR-a",
                "specification": {"source": source, "plan": plan(Some("PRMR-a"))},
                "supervision": {"connection": {"errorCode": 0}, "response": supervision},
                "participants": {
                    "PRMR-a": {"connection": {"errorCode": 0}, "response": local},
                    "PRMR-b": {"connection": {"errorCode": 1418, "errorMessage": "no log"}},
                    "PRMR-c": {"connection": {"errorCode": 1457, "errorMessage": null}},
                },
            });
            assert_eq!(body["result"], expected, "{request}");
        }

        let sent = "tcp://PRMR-b:1 GET /_db/d/_api/log/4/local-status";
        assert!(cluster.sent().iter().any(|request| request == sent));
    }

    /// Spec: cluster-model.md §4.12
    #[tokio::test(start_paused = true)]
    async fn a_log_without_a_leader_or_a_valid_plan_still_has_a_status() {
        let cluster = cluster();
        cluster.set("/arango/Plan/ReplicatedLogs/d/4", plan(None));
        cluster.set("/arango/Plan/ReplicatedLogs/d/5", json!({"id": "x"}));
        cluster.delete("/arango/Current/ServersRegistered/PRMR-c");
        let coordinator = cluster.coordinator("CRDN-1");

        let (status, body) = coordinator.send("GET /_db/d/_api/log/4", None).await;
        assert_eq!((status, body["result"].get("leaderId")), (200, None));
        assert_eq!(body["result"]["supervision"], json!({"connection": {"errorCode": 0}}));

        let unknown = &body["result"]["participants"]["PRMR-c"]["connection"];
        assert_eq!(unknown["errorCode"], 1465);
        let (status, body) = coordinator.send("GET /_db/d/_api/log/5", None).await;
        assert_eq!((status, &body["result"]["participants"]), (200, &json!({})));
    }

    /// Spec: cluster-model.md §4.12
    #[tokio::test(start_paused = true)]
    async fn the_logs_of_a_collection_are_those_of_its_group() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        let request = "GET /_db/d/_api/log/collection-status/c";
        assert_eq!(coordinator.status(request, None).await, 404);

        for (id, name, shards) in [("10", "c", ["s1", "s2"]), ("11", "e", ["s3", "s4"])] {
            let entry = json!({"id": id, "groupId": 9, "name": name, "type": 2, "shardsR2": shards});
            cluster.set(&format!("/arango/Plan/Collections/d/{id}"), entry);
        }
        cluster.set(
            "/arango/Plan/Collections/d/12",
            json!({"id": "12", "name": "other", "type": 2}),
        );
        let sheaves = json!([{"replicatedLog": 4}, {"replicatedLog": 5}, "garbage"]);
        cluster.set(
            "/arango/Plan/CollectionGroups/d/9",
            json!({"id": 9, "shardSheaves": sheaves}),
        );
        cluster.set("/arango/Plan/ReplicatedLogs/d/4", plan(Some("PRMR-a")));
        cluster.set(
            "/arango/Current/ReplicatedLogs/d/4/localStatus",
            json!({"PRMR-a": {"snapshotAvailable": true}, "PRMR-b": 3}),
        );

        let (status, body) = coordinator.send(request, None).await;
        assert_eq!(status, 200);

        let result = &body["result"];
        assert_eq!(
            (&result["groupId"], &result["collectionShards"]),
            (&json!(9), &json!([1, 2]))
        );
        assert_eq!(result["allCollectionsInGroup"], json!(["c", "e"]));
        assert_eq!(result["logs"].as_object().unwrap().keys().collect::<Vec<_>>(), ["4"]);
        assert_eq!(result["logs"]["4"]["shards"], json!(["s1", "s3"]));
        assert_eq!(
            result["logs"]["4"]["snapshots"],
            json!({"PRMR-a": {"snapshotAvailable": true}})
        );
        assert_eq!(result["logs"]["4"]["globalStatus"]["leaderId"], "PRMR-a");

        let without_group = "GET /_db/d/_api/log/collection-status/other";
        assert_eq!(coordinator.status(without_group, None).await, 404);
    }
}
