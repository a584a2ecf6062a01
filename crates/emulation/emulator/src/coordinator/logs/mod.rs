//! Replicated logs: `/_api/log` (cluster-model.md §4.11, §4.12).
//!
//! * `edit`: creates and deletes logs, changes leader and participants
//! * `forward`: forwards requests to the leader of a log
//! * `status`: status of a log on all participants, and of all logs of a collection

mod edit;
mod forward;
mod status;

use std::sync::Arc;

use agencysh_model::{LogName, LogPlan, ServerId, Tree, is_valid_key, paths};
use agencysh_store::{ErrorCode, Value, from_value};
use serde_json::Value as Json;

use self::status::PlanSource;
use super::http_json::{self, bad_request};
use super::lookup::server_id;
use super::{Coordinator, unknown_path};
use crate::dbserver::log_name;
use crate::web::{ApiError, ApiRequest, ApiResult, Routes};

/// Calls below `/_api/log/<id>` that are forwarded to the leader, besides `entry/<index>`.
const LEADER_CALLS: [&str; 9] = [
    "head",
    "tail",
    "slice",
    "poll",
    "insert",
    "multi-insert",
    "ping",
    "release",
    "compact",
];

/// The endpoints below `/_api/log`.
pub(super) fn routes() -> Routes<Coordinator> {
    Routes::<Coordinator>::new()
        .get("/_api/log/{log}", async |this, request| {
            let log = log_name(&request)?;
            http_json::result(this.global_status(&log, PlanSource::RemoteAgency).await?)
        })
        .delete("/_api/log/{log}", Coordinator::delete_log)
        .get("/_api/log/{log}/global-status", async |this, request| {
            let source = if request.flag("useLocalCache", false) {
                PlanSource::LocalCache
            } else {
                PlanSource::RemoteAgency
            };
            http_json::result(this.global_status(&log_name(&request)?, source).await?)
        })
        .post("/_api/log/{log}/leader/{server}", Coordinator::set_leader)
        .delete("/_api/log/{log}/leader", Coordinator::unset_leader)
        .post(
            "/_api/log/{log}/participant/{old}/replace-with/{new}",
            Coordinator::replace_participant,
        )
        // An invalid id is reported first.
        .other_methods(async |_, request| log_name(&request).and(Err(ApiError::MethodNotSupported)))
        .any("/_api/log/{log}/entry/{index}", async |this, request| {
            this.forward(&request, &log_name(&request)?, "entry").await
        })
        .any("/_api/log/{log}/{*call}", async |this, request| {
            let log = log_name(&request)?;
            match request.path_parameter("call") {
                call if LEADER_CALLS.contains(&call) => this.forward(&request, &log, call).await,
                "entry" => Err(ApiError::invalid_request("expecting /_api/log/<id>/entry/<index>")),
                "local-status" => {
                    let message = "only DB-servers have a local status";
                    Err(ApiError::new(ErrorCode::NotImplemented, message))
                }
                _ => Err(unknown_path(&request.path.text)),
            }
        })
        .get("/_api/log", Coordinator::list_logs)
        .post("/_api/log", Coordinator::create_log)
        .delete("/_api/log", async |_, request| Err(unknown_path(&request.path.text)))
        .get("/_api/log/collection-status/{name}", Coordinator::collection_status)
}

impl Coordinator {
    /// `GET /_api/log`: the participants of each log.
    async fn list_logs(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let tree = self.view().tree();
        let path = paths::plan_logs(&request.database);
        let servers = tree.children(&path).filter_map(|(id, plan)| {
            let plan: LogPlan = from_value(plan).ok()?;
            Some((id.to_owned(), participant_ids(&plan)))
        });
        http_json::result(servers.collect::<serde_json::Map<String, Json>>())
    }
}

/// The participants of a log, the planned leader first.
fn participant_ids(plan: &LogPlan) -> Json {
    let leader = plan.leader().map(|leader| &leader.server_id);
    let participants = plan.participants_config.participants.keys();
    let followers = participants.filter(|id| Some(*id) != leader);

    let mut ids = Vec::new();
    if let Some(leader) = leader {
        ids.push(Json::from(&**leader));
    }
    ids.extend(followers.map(|id| Json::from(&**id)));
    Json::Array(ids)
}

/// Resolves a short name. Fails if the result cannot be a key of the tree.
fn server_key(tree: &Tree, name: &str) -> ApiResult<ServerId> {
    let id = server_id(tree, name);
    if is_valid_key(&id) {
        Ok(id)
    } else {
        Err(bad_request(format!("invalid server '{name}'")))
    }
}

fn no_leader() -> ApiError {
    ApiError::from(ErrorCode::ReplicationReplicatedLogLeaderResigned)
}

/// The path of a request to another server.
fn database_path(database: &str, path: &str) -> String {
    let database = percent_encoding::utf8_percent_encode(database, percent_encoding::NON_ALPHANUMERIC);
    format!("/_db/{database}{path}")
}

/// The entry of a log in the Plan.
fn planned_log<'a>(tree: &'a Tree, log: &LogName) -> ApiResult<&'a Value> {
    let planned = tree.get(&log.plan());
    planned.ok_or_else(|| {
        ApiError::new(
            ErrorCode::ReplicationReplicatedLogNotFound,
            format!("replicated log {} not found", log.log),
        )
    })
}

#[cfg(test)]
mod testing {
    use serde_json::{Value as Json, json};

    use crate::coordinator::tests::TestCluster;

    /// A cluster with the database `d` of logs.
    pub(super) fn cluster() -> TestCluster {
        let cluster = TestCluster::with_servers(&["PRMR-a", "PRMR-b", "PRMR-c"], &["CRDN-1"]);
        cluster.add_database("d", "2");
        cluster
    }

    /// An entry of `Plan/ReplicatedLogs` for log 4.
    pub(super) fn plan(leader: Option<&str>) -> Json {
        let mut term = json!({"term": 3});
        if let Some(leader) = leader {
            term["leader"] = json!({"serverId": leader, "rebootId": 1});
        }

        json!({
            "id": 4, "owner": "target", "currentTerm": term,
            "participantsConfig": {
                "generation": 1, "config": {"effectiveWriteConcern": 2, "waitForSync": false},
                "participants": {"PRMR-a": {}, "PRMR-b": {}, "PRMR-c": {}},
            },
            "properties": {"implementation": {"type": "black-hole", "parameters": {}}},
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::testing::{cluster, plan};

    /// Spec: cluster-model.md §4.12
    #[tokio::test(start_paused = true)]
    async fn logs_are_listed_with_their_leaders_first() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        let list = "GET /_db/d/_api/log";
        assert_eq!(coordinator.send(list, None).await.1["result"], json!({}));

        cluster.set("/arango/Plan/ReplicatedLogs/d/4", plan(Some("PRMR-b")));
        cluster.set("/arango/Plan/ReplicatedLogs/d/5", plan(None));
        cluster.set("/arango/Plan/ReplicatedLogs/d/6", json!({"garbage": true}));
        let (status, body) = coordinator.send(list, None).await;
        assert_eq!(status, 200);

        let lists = json!({"4": ["PRMR-b", "PRMR-a", "PRMR-c"], "5": ["PRMR-a", "PRMR-b", "PRMR-c"]});
        assert_eq!(body, json!({"error": false, "code": 200, "result": lists}));
    }

    /// Spec: cluster-model.md §4.11
    #[tokio::test(start_paused = true)]
    async fn logs_need_a_database_that_has_them() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.add_database("one", "1");
        cluster.add_database("making", "2");
        cluster.set("/arango/Plan/Databases/making/isBuilding", json!(true));

        for (request, status, number) in [
            ("POST /_db/one/_api/log", 500, 403),
            ("GET /_db/nope/_api/log", 404, 1228),
            ("POST /_db/making/_api/log", 404, 1228),
            ("GET /_db/d%2Fx/_api/log", 404, 1228),
            ("GET /_db/d/_api/log/x", 404, 1418),
            ("DELETE /_db/d/_api/log/-1", 404, 1418),
            ("POST /_db/d/_api/log/4x/leader/PRMR-a", 404, 1418),
            ("PUT /_db/d/_api/log", 405, 405),
            ("PUT /_db/d/_api/log/4", 405, 405),
            ("GET /_db/d/_api/log/4/leader/PRMR-a", 405, 405),
            ("POST /_db/d/_api/log/4/leader", 405, 405),
            ("GET /_db/d/_api/log/4/participant/a/replace-with/b", 405, 405),
            ("POST /_db/d/_api/log/4/global-status", 405, 405),
            ("POST /_db/d/_api/log/collection-status/c", 405, 405),
            ("GET /_db/d/_api/log/4/local-status", 501, 9),
            ("GET /_db/d/_api/log/4/nope", 404, 404),
            ("GET /_db/d/_api/log/4", 404, 1418),
            ("GET /_db/d/_api/log/4/head", 404, 1418),
        ] {
            let (code, body) = coordinator.send(request, Some(json!({}))).await;
            assert_eq!((code, &body["errorNum"]), (status, &json!(number)), "{request}");
        }
    }
}
