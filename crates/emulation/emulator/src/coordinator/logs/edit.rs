//! Creates, changes and deletes replicated logs, each time with one transaction on their Target.

use std::sync::Arc;

use agencysh_model::{
    LogImplementation, LogProperties, LogTarget, LogTargetConfig, ParticipantFlags, ServerId, Transaction, Tree, paths,
};
use agencysh_store::{ErrorCode, Value, from_value};
use axum::http::StatusCode;
use rand::seq::SliceRandom;
use serde_json::json;

use super::server_key;
use crate::coordinator::Coordinator;
use crate::coordinator::http_json::{self, JsonBody, bad_request, ok, precondition_failed};
use crate::coordinator::lookup::check_server_count;
use crate::dbserver::log_name;
use crate::environment;
use crate::web::{ApiError, ApiRequest, ApiResult};

/// The Target version of a new log. The log is ready once the supervision reports this version in Current.
const FIRST_VERSION: u64 = 1;

/// The number of servers of a new log, if the cluster has that many.
const DEFAULT_NUMBER_OF_SERVERS: u64 = 3;

const DEFAULT_WRITE_CONCERN: u64 = 2;

/// The members of a request to create a log.
const LOG_MEMBERS: [&str; 7] = [
    "id",
    "config",
    "leader",
    "servers",
    "numberOfServers",
    "spec",
    "waitForReady",
];

impl Coordinator {
    /// `POST /_api/log`.
    pub(super) async fn create_log(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let server_error = |code: ErrorCode, message: &str| {
            ApiError::numbered(StatusCode::INTERNAL_SERVER_ERROR, code.number(), message)
        };
        if !self.view().tree().uses_replication2(&request.database) {
            let message = "only databases of replication version 2 have replicated logs";
            return Err(server_error(ErrorCode::HttpForbidden, message));
        }

        let body = JsonBody::read_or_empty(&request).await?;
        if let Some(name) = body.0.keys().find(|name| !LOG_MEMBERS.contains(&name.as_str())) {
            let message = format!("unexpected attribute '{name}': a log has {}", LOG_MEMBERS.join(", "));
            return Err(server_error(ErrorCode::Deserialize, &message));
        }

        let (servers, leader) = choose_servers(&body, &self.view().tree())?;
        let id = match body.number("id")? {
            Some(id) => id,
            None => self.unique_id().await?,
        };
        let wait_for_ready = body.bool("waitForReady")?.unwrap_or(true);

        let path = paths::target_log(&request.database, id);
        let transaction = Transaction::new()
            .set(&*path, log_target(&body, id, &servers, leader)?)
            .increment(paths::TARGET_VERSION)
            .when_missing(&*path)
            .when_exists(paths::plan_database(&request.database));
        if !self.write(transaction).await? {
            return Err(precondition_failed(format!("replicated log {id} already exists")));
        }

        if wait_for_ready {
            self.wait_for_new_log(&request.database, id).await?;
        }

        http_json::result(json!({ "id": id, "servers": servers }))
    }

    /// Waits until the supervision reports that a new log is ready.
    async fn wait_for_new_log(&self, database: &str, id: u64) -> ApiResult<()> {
        let message = format!("timeout: replicated log {id} is not ready");
        let current = paths::current_log(database, id);
        self.wait_until(message, |tree| {
            tree.target_version(&current)
                .is_some_and(|reached| reached >= FIRST_VERSION)
        })
        .await
    }

    /// `DELETE /_api/log/<id>`.
    pub(super) async fn delete_log(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let log = log_name(&request)?;
        self.write(Transaction::new().delete_log(&log)).await?;
        ok(json!({}))
    }

    /// `POST /_api/log/<id>/leader/<server>`.
    pub(super) async fn set_leader(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let log = log_name(&request)?;
        let server = request.path_parameter("server");
        let server = server_key(&self.view().tree(), server)?;
        let target = log.target();
        let transaction = Transaction::new()
            .set(format!("{target}/leader"), &*server)
            .increment(paths::TARGET_VERSION)
            .when_exists(format!("{target}/participants/{server}"));
        if self.write(transaction).await? {
            return http_json::result(json!({}));
        }

        Err(precondition_failed(format!(
            "'{server}' is not a participant of log {}",
            log.log
        )))
    }

    /// `DELETE /_api/log/<id>/leader`.
    pub(super) async fn unset_leader(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let log = log_name(&request)?;
        let leader = format!("{}/leader", log.target());
        self.write(Transaction::new().delete(leader).increment(paths::TARGET_VERSION))
            .await?;
        http_json::result(json!({}))
    }

    /// `POST /_api/log/<id>/participant/<old>/replace-with/<new>`.
    pub(super) async fn replace_participant(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let log = log_name(&request)?;
        let old = request.path_parameter("old");
        let new = request.path_parameter("new");
        let tree = self.view().tree();
        let old = server_key(&tree, old)?;
        let new = server_key(&tree, new)?;
        let target = log.target();

        // This is the requested leader, or its absence, on which the last rejected transaction was based.
        let mut rejected = None;
        loop {
            let index = self.view().index();
            let leader = self.view().tree().get(&format!("{target}/leader")).cloned();
            // Retries only if the rejected transaction was based on an outdated leader.
            if rejected.as_ref() == Some(&leader) {
                return Err(precondition_failed(format!(
                    "'{old}' is not a participant of log {}, '{new}' is, or the leader changed",
                    log.log
                )));
            }

            if self.write(replacement(&target, leader.as_ref(), &old, &new)).await? {
                return http_json::result(json!({}));
            }

            rejected = Some(leader);
            self.wait_for_newer_tree(index).await;
        }
    }
}

/// Builds the transaction that replaces a participant, including in its role as the requested leader. If `old` is the
/// leader, or if there is no leader, it requires that this is still the case.
fn replacement(target: &str, leader: Option<&Value>, old: &str, new: &str) -> Transaction {
    let path = format!("{target}/leader");
    let transaction = Transaction::new()
        .delete(format!("{target}/participants/{old}"))
        .set(format!("{target}/participants/{new}"), json!({}))
        .increment(paths::TARGET_VERSION)
        .when_exists(format!("{target}/participants/{old}"))
        .when_missing(format!("{target}/participants/{new}"));
    match leader {
        None => transaction.when_missing(path),
        Some(leader) if leader.as_str() == Some(old) => transaction.set(&*path, new).when_equal(path, old),
        Some(_) => transaction,
    }
}

/// Reads the servers of a new log; those that the client leaves open are chosen at random. Returns
/// the requested leader, too.
///
/// The listed `servers` and the `leader` always take part, even if they exceed `numberOfServers`. That number defaults
/// to the length of the list, if there is one.
fn choose_servers(body: &JsonBody, tree: &Tree) -> ApiResult<(Vec<ServerId>, Option<ServerId>)> {
    let mut servers = listed_servers(body, tree)?;

    let mut requested = body.number("numberOfServers")?;
    if requested.is_none() && !servers.is_empty() {
        requested = Some(servers.len() as u64);
    }

    let leader = body.string("leader")?.map(|name| server_key(tree, name)).transpose()?;
    if let Some(leader) = &leader
        && !servers.contains(leader)
    {
        servers.push(leader.clone());
    }

    let others = tree
        .children(paths::CURRENT_DB_SERVERS)
        .map(|(id, _)| ServerId::from(id));
    let mut others: Vec<ServerId> = others.filter(|id| !servers.contains(id)).collect();
    others.shuffle(&mut environment::rng());

    let available = servers.len() + others.len();
    let number = requested.unwrap_or(DEFAULT_NUMBER_OF_SERVERS.min(available as u64));
    check_server_count(number, available)?;

    others.truncate((number as usize).saturating_sub(servers.len()));
    servers.extend(others);
    if servers.is_empty() {
        return Err(bad_request("a replicated log needs at least one server"));
    }
    Ok((servers, leader))
}

/// Resolves the names in `servers` to ids, without duplicates.
fn listed_servers(body: &JsonBody, tree: &Tree) -> ApiResult<Vec<ServerId>> {
    let mut servers = Vec::new();
    for name in body.strings("servers")?.unwrap_or_default() {
        let id = server_key(tree, name)?;
        if !servers.contains(&id) {
            servers.push(id);
        }
    }
    Ok(servers)
}

/// The Target entry of a new log.
fn log_target(body: &JsonBody, id: u64, servers: &[ServerId], leader: Option<ServerId>) -> ApiResult<LogTarget> {
    let config = body.object("config")?.unwrap_or_default();
    let number = servers.len() as u64;
    let write_concern = config.number("writeConcern")?;
    let soft_write_concern = config.number("softWriteConcern")?.unwrap_or(number);

    let spec = body.get("spec").cloned();
    let spec = Value::from(spec.unwrap_or_else(|| json!({"type": LogImplementation::BLACK_HOLE})));
    let implementation: LogImplementation =
        from_value(&spec).map_err(|error| bad_request(format!("invalid 'spec': {error}")))?;

    Ok(LogTarget {
        id,
        version: Some(FIRST_VERSION),
        leader,
        owner: None,
        participants: servers
            .iter()
            .map(|id| (id.clone(), ParticipantFlags::default()))
            .collect(),
        config: LogTargetConfig {
            write_concern: write_concern.unwrap_or(DEFAULT_WRITE_CONCERN.min(number)),
            soft_write_concern: Some(soft_write_concern),
            wait_for_sync: config.bool("waitForSync")?.unwrap_or(false),
        },
        properties: LogProperties { implementation },
        supervision: None,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};

    use super::super::testing::{cluster, plan};
    use crate::coordinator::tests::TestCluster;

    const TARGET: &str = "/arango/Target/ReplicatedLogs/d/4";

    fn target(leader: Option<&str>) -> Json {
        let mut target = json!({
            "id": 4, "version": 5, "participants": {"PRMR-a": {}, "PRMR-b": {"forced": true}},
            "config": {"writeConcern": 2, "softWriteConcern": 2, "waitForSync": false},
            "properties": {"implementation": {"type": "black-hole"}},
        });
        if let Some(leader) = leader {
            target["leader"] = json!(leader);
        }
        target
    }

    /// Returns the status, the Target of the log afterwards, and by how much the three versions have grown.
    async fn edited(cluster: &TestCluster, request: &str) -> (u16, Json, [u64; 3]) {
        let before = cluster.versions();
        let (status, body) = cluster.coordinator("CRDN-1").send(request, None).await;
        let grown = [0, 1, 2].map(|index| cluster.versions()[index] - before[index]);
        if status == 200 {
            assert_eq!(body, json!({"error": false, "code": 200, "result": {}}), "{request}");
        }
        (status, cluster.json(TARGET), grown)
    }

    /// Spec: S61
    #[tokio::test(start_paused = true)]
    async fn calls_change_the_target_at_once_or_not_at_all() {
        let with = |leader: Option<&str>, participants: Json| {
            let mut target = target(leader);
            target["participants"] = participants;
            target
        };
        let a = Some("PRMR-a");
        let b = json!({"forced": true});

        for (request, before, status, after) in [
            (
                "POST /_db/d/_api/log/4/leader/PRMR-b",
                None,
                200,
                target(Some("PRMR-b")),
            ),
            (
                "POST /_db/d/_api/log/4/leader/DBServer0002",
                a,
                200,
                target(Some("PRMR-b")),
            ),
            ("POST /_db/d/_api/log/4/leader/PRMR-c", a, 412, target(a)),
            ("DELETE /_db/d/_api/log/4/leader", a, 200, target(None)),
            ("DELETE /_db/d/_api/log/4/leader", None, 200, target(None)),
            (
                "POST /_db/d/_api/log/4/participant/PRMR-a/replace-with/PRMR-c",
                a,
                200,
                with(Some("PRMR-c"), json!({"PRMR-b": b, "PRMR-c": {}})),
            ),
            (
                "POST /_db/d/_api/log/4/participant/DBServer0002/replace-with/DBServer0003",
                a,
                200,
                with(a, json!({"PRMR-a": {}, "PRMR-c": {}})),
            ),
            (
                "POST /_db/d/_api/log/4/participant/PRMR-a/replace-with/PRMR-c",
                None,
                200,
                with(None, json!({"PRMR-b": b, "PRMR-c": {}})),
            ),
            (
                "POST /_db/d/_api/log/4/participant/PRMR-c/replace-with/PRMR-d",
                a,
                412,
                target(a),
            ),
            (
                "POST /_db/d/_api/log/4/participant/PRMR-a/replace-with/PRMR-b",
                a,
                412,
                target(a),
            ),
            (
                "POST /_db/d/_api/log/4/participant/PRMR-a/replace-with/PRMR-a",
                a,
                412,
                target(a),
            ),
            ("POST /_db/d/_api/log/4/leader/x%2Fy", a, 400, target(a)),
            (
                "POST /_db/d/_api/log/4/participant/PRMR-a/replace-with/x%2Fy",
                a,
                400,
                target(a),
            ),
        ] {
            let cluster = cluster();
            cluster.set(TARGET, target(before));

            let (code, seen, grown) = edited(&cluster, request).await;
            assert_eq!((code, seen), (status, after), "{request}");
            assert_eq!(grown, if status == 200 { [1, 0, 0] } else { [0, 0, 0] }, "{request}");
        }
    }

    /// Spec: S61
    #[tokio::test(start_paused = true)]
    async fn a_leader_that_changed_meanwhile_is_not_overwritten() {
        for (before, meanwhile) in [
            (Some("PRMR-a"), Some("PRMR-b")),
            (None, Some("PRMR-a")),
            (Some("PRMR-a"), None),
        ] {
            let cluster = cluster();
            cluster.set(TARGET, target(before));
            cluster.freeze();

            cluster.set(TARGET, target(meanwhile));
            let request = "POST /_db/d/_api/log/4/participant/PRMR-a/replace-with/PRMR-c";
            let (status, after, _) = edited(&cluster, request).await;
            assert_eq!((status, after), (412, target(meanwhile)));
        }
    }

    /// Spec: S61
    #[tokio::test(start_paused = true)]
    async fn replacing_a_participant_sees_a_leader_that_was_just_requested() {
        let cluster = cluster();
        cluster.set(TARGET, target(None));
        cluster.freeze();
        cluster.set(TARGET, target(Some("PRMR-a")));

        let coordinator = cluster.coordinator("CRDN-1");
        let request = "POST /_db/d/_api/log/4/participant/PRMR-a/replace-with/PRMR-c";
        let thawing = async {
            tokio::task::yield_now().await;
            cluster.thaw();
        };
        let ((status, _), ()) = tokio::join!(coordinator.send(request, None), thawing);
        let after = cluster.json(TARGET);
        assert_eq!((status, &after["leader"]), (200, &json!("PRMR-c")));
    }

    /// Spec: cluster-model.md §4.11
    #[tokio::test(start_paused = true)]
    async fn a_missing_log_cannot_be_edited() {
        let cluster = cluster();
        assert_eq!(edited(&cluster, "POST /_db/d/_api/log/4/leader/PRMR-b").await.0, 412);
        let replace = "POST /_db/d/_api/log/4/participant/PRMR-a/replace-with/PRMR-b";
        assert_eq!(edited(&cluster, replace).await.0, 412);
        assert!(!cluster.has("/arango/Target/ReplicatedLogs"));
    }

    /// Spec: S12
    #[tokio::test(start_paused = true)]
    async fn a_log_is_deleted_everywhere_at_once() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.set(TARGET, target(None));
        cluster.set("/arango/Plan/ReplicatedLogs/d/4", plan(Some("PRMR-a")));
        cluster.set("/arango/Current/ReplicatedLogs/d/4", json!({"localStatus": {}}));

        for _ in 0..2 {
            let before = cluster.versions();
            let response = coordinator.send("DELETE /_db/d/_api/log/4", None).await;
            assert_eq!(response, (200, json!({"error": false, "code": 200})));
            for key in ["Target", "Plan", "Current"] {
                assert!(!cluster.has(&format!("/arango/{key}/ReplicatedLogs/d/4")), "{key}");
            }
            assert_eq!(cluster.versions(), before.map(|version| version + 1));
        }
    }
}

#[cfg(test)]
mod create_tests {
    use serde_json::Value as Json;

    use super::super::testing::cluster;
    use super::*;
    use crate::coordinator::tests::TestCluster;

    const CREATE: &str = "POST /_db/d/_api/log";

    /// Reports the first version of each new log.
    fn supervision(tree: &Tree) -> Option<Transaction> {
        let logs = tree.children("/arango/Target/ReplicatedLogs/d");
        let version = |id| format!("{}/supervision/targetVersion", paths::current_log("d", id));
        let path = logs.map(|(id, _)| version(id)).find(|path| !tree.has(path))?;
        Some(Transaction::new().set(path, 1))
    }

    async fn create(cluster: &TestCluster, body: Json) -> (u16, Json) {
        let coordinator = cluster.coordinator("CRDN-1");
        cluster
            .simulating(supervision, coordinator.send(CREATE, Some(body)))
            .await
    }

    /// Spec: S60
    #[tokio::test(start_paused = true)]
    async fn creation_returns_when_the_log_is_ready() {
        let cluster = cluster();
        let coordinator = cluster.impatient_coordinator("CRDN-1");
        let [target, plan, current] = cluster.versions();
        let body = json!({"id": 12});
        assert_eq!(coordinator.status(CREATE, Some(body)).await, 408);
        assert_eq!(cluster.versions(), [target + 1, plan, current]);

        let (status, body) = create(&cluster, json!({})).await;
        let id = body["result"]["id"].as_u64().unwrap();
        assert_eq!(
            (status, &body["error"], &body["code"]),
            (200, &json!(false), &json!(200))
        );

        let mut servers: Vec<String> = serde_json::from_value(body["result"]["servers"].clone()).unwrap();
        servers.sort();
        assert_eq!(servers, ["PRMR-a", "PRMR-b", "PRMR-c"]);

        let flags = json!({"forced": false, "allowedInQuorum": true, "allowedAsLeader": true});
        assert_eq!(
            cluster.json(&paths::target_log("d", id)),
            json!({
                "id": id, "version": 1,
                "participants": {"PRMR-a": flags, "PRMR-b": flags, "PRMR-c": flags},
                "config": {"writeConcern": 2, "softWriteConcern": 3, "waitForSync": false},
                "properties": {"implementation": {"type": "black-hole"}},
            })
        );
    }

    /// Spec: cluster-model.md §4.11
    #[tokio::test(start_paused = true)]
    async fn creation_does_not_wait_if_it_need_not() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        let body = json!({"id": 7, "waitForReady": false});
        let (status, response) = coordinator.send(CREATE, Some(body.clone())).await;
        assert_eq!((status, &response["result"]["id"]), (200, &json!(7)));

        let before = cluster.json("/arango/Target");
        assert_eq!(coordinator.status(CREATE, Some(body)).await, 412);
        assert_eq!(cluster.json("/arango/Target"), before);
    }

    /// Spec: cluster-model.md §4.11
    #[tokio::test(start_paused = true)]
    async fn the_options_of_a_new_log_determine_its_target() {
        for (body, participants, config, leader) in [
            (json!({"numberOfServers": 1}), None, [1, 1], None),
            (json!({"numberOfServers": 2}), None, [2, 2], None),
            (json!({"servers": ["PRMR-a"]}), Some(vec!["PRMR-a"]), [1, 1], None),
            (
                json!({"servers": ["DBServer0002", "PRMR-b", "PRMR-x"]}),
                Some(vec!["PRMR-b", "PRMR-x"]),
                [2, 2],
                None,
            ),
            (
                json!({"leader": "DBServer0003"}),
                Some(vec!["PRMR-a", "PRMR-b", "PRMR-c"]),
                [2, 3],
                Some("PRMR-c"),
            ),
            (
                json!({"leader": "PRMR-c", "servers": ["PRMR-a"]}),
                Some(vec!["PRMR-a", "PRMR-c"]),
                [2, 2],
                Some("PRMR-c"),
            ),
            (
                json!({"leader": "PRMR-c", "servers": ["PRMR-a"], "numberOfServers": 1}),
                Some(vec!["PRMR-a", "PRMR-c"]),
                [2, 2],
                Some("PRMR-c"),
            ),
            (
                json!({"leader": "PRMR-c", "numberOfServers": 3}),
                Some(vec!["PRMR-a", "PRMR-b", "PRMR-c"]),
                [2, 3],
                Some("PRMR-c"),
            ),
            (
                json!({"config": {"writeConcern": 3, "softWriteConcern": 3, "waitForSync": true}}),
                Some(vec!["PRMR-a", "PRMR-b", "PRMR-c"]),
                [3, 3],
                None,
            ),
            (
                json!({"config": {"writeConcern": 1}, "spec": {"type": "document"}}),
                Some(vec!["PRMR-a", "PRMR-b", "PRMR-c"]),
                [1, 3],
                None,
            ),
        ] {
            let cluster = cluster();
            let (status, response) = create(&cluster, body.clone()).await;
            assert_eq!(status, 200, "{body} {response}");

            let id = response["result"]["id"].as_u64().unwrap();
            let tree = cluster.tree();
            let target: LogTarget = tree.read(&paths::target_log("d", id)).unwrap().unwrap();
            if let Some(participants) = participants {
                let ids: Vec<&str> = target.participants.keys().map(|id| &**id).collect();
                assert_eq!(ids, participants, "{body}");
            }

            assert_eq!(Some(config[1]), target.config.soft_write_concern, "{body}");
            assert_eq!(target.config.write_concern, config[0], "{body}");
            assert_eq!(target.leader.as_deref(), leader, "{body}");

            let wanted = body["config"]["waitForSync"].as_bool().unwrap_or(false);
            assert_eq!(target.config.wait_for_sync, wanted, "{body}");
            let kind = body["spec"]["type"].as_str().unwrap_or("black-hole");
            assert_eq!(target.properties.implementation.kind, kind, "{body}");
        }
    }

    /// Spec: cluster-model.md §4.11
    #[tokio::test(start_paused = true)]
    async fn creation_rejects_invalid_specifications() {
        let cluster = cluster();
        let before = cluster.json("/arango/Target");
        let coordinator = cluster.coordinator("CRDN-1");

        for body in [
            json!([]),
            json!("x"),
            json!({"id": "7"}),
            json!({"id": -7}),
            json!({"config": 3}),
            json!({"config": {"writeConcern": "2"}}),
            json!({"config": {"waitForSync": 1}}),
            json!({"servers": "PRMR-a"}),
            json!({"servers": [1]}),
            json!({"servers": ["a/b"]}),
            json!({"servers": [""]}),
            json!({"leader": 1}),
            json!({"leader": "x/y"}),
            json!({"numberOfServers": "3"}),
            json!({"numberOfServers": 0}),
            json!({"spec": "black-hole"}),
            json!({"spec": {}}),
            json!({"spec": {"type": "document", "x": 1}}),
            json!({"waitForReady": "no"}),
        ] {
            assert_eq!(coordinator.status(CREATE, Some(body.clone())).await, 400, "{body}");
        }

        assert_eq!(cluster.json("/arango/Target"), before);
        let empty = TestCluster::bootstrapped();
        empty.add_database("d", "2");
        assert_eq!(empty.coordinator("CRDN-1").status(CREATE, None).await, 400);
    }
}
