//! Forwards requests for log entries to the leader of the log.

use std::time::Duration;

use agencysh_model::log::MAX_INSERT_BYTES;
use agencysh_model::{LogName, LogPlan};
use agencysh_store::{ErrorCode, Value, from_value};
use axum::http::StatusCode;
use axum::response::Response;
use serde_json::Value as Json;

use super::{database_path, no_leader, planned_log};
use crate::coordinator::Coordinator;
use crate::web::{ApiError, ApiRequest, ApiResult, response};

/// Returns whether a response says that the server is not, or not yet, the leader.
fn is_not_leader(plan: &LogPlan, call: &str, status: StatusCode, body: &Value) -> bool {
    match status {
        StatusCode::NOT_FOUND => body
            .get("errorNum")
            .is_some_and(|number| Json::from(number) == ErrorCode::ReplicationReplicatedLogNotFound.number()),
        // A 403 means "not the leader", unless the log's implementation rejects such calls from clients.
        StatusCode::FORBIDDEN => {
            plan.properties.implementation.accepts_client_entries()
                || !matches!(call, "insert" | "multi-insert" | "release")
        }
        _ => false,
    }
}

impl Coordinator {
    /// Forwards a request to the planned leader and returns its response. `call` is the part of the
    /// path after the id of the log.
    pub(super) async fn forward(&self, request: &ApiRequest, log: &LogName, call: &str) -> ApiResult {
        // Checked before parsing: values take many times the memory of their text.
        if request.body()?.len() > MAX_INSERT_BYTES {
            return Err(ApiError::BodyTooLarge);
        }

        let body = request.value().await?;

        // Inserts skip `catch_up`, which waits for the agency's latest commits, so the local Plan may be stale.
        let cached_plan = planned_log(&self.view().tree(), log).ok().cloned();
        if cached_plan.is_some()
            && let Some(response) = self.send_to_leader(request, log, call, body.as_ref()).await?
        {
            return Ok(response);
        }

        // A second attempt makes sense only if the Plan of the log has changed.
        self.catch_up().await;
        if Some(planned_log(&self.view().tree(), log)?) == cached_plan.as_ref() {
            return Err(no_leader());
        }

        self.send_to_leader(request, log, call, body.as_ref())
            .await?
            .ok_or_else(no_leader)
    }

    /// Sends a request to the leader in the local Plan. Returns `None` if it certainly had no
    /// effect, because there is no leader or that server does not lead.
    async fn send_to_leader(
        &self,
        request: &ApiRequest,
        log: &LogName,
        call: &str,
        body: Option<&Value>,
    ) -> ApiResult<Option<Response>> {
        let tree = self.view().tree();
        let plan: LogPlan = from_value(planned_log(&tree, log)?).map_err(|error| {
            log_warn!("the Plan of a log is malformed error={error} log={log}");
            no_leader()
        })?;
        let Some(leader) = plan.leader().and_then(|leader| tree.endpoint(&leader.server_id)) else {
            return Ok(None);
        };

        let query = request
            .query
            .as_deref()
            .map(|query| format!("?{query}"))
            .unwrap_or_default();
        let target = database_path(&log.database, &format!("{}{query}", request.path.text));

        let timeout = self.timing.forward_timeout;
        // If the term ends first, the request may have had an effect, so it must not be sent again.
        let sending = self.backend.send(leader, &request.method, &target, body, timeout);
        let response = tokio::select! {
            biased;
            response = sending => response,
            () = self.wait_for_end_of_term(log, plan.term()) => return Err(no_leader()),
        };

        match response {
            Ok((status, body)) if is_not_leader(&plan, call, status, &body) => Ok(None),
            Ok((status, body)) => Ok(Some(response::value(status, &body))),
            Err(error) => {
                log_debug!("the leader of a log does not respond error={error} log={log}");
                let detail = format!("the leader of log {log} does not respond");
                Err(ApiError::with_detail(ErrorCode::ClusterBackendUnavailable, &detail))
            }
        }
    }

    /// Waits until the Plan no longer shows `term`. Then waits another `probe_timeout`, to give the old leader time to
    /// respond. A suspended leader never responds.
    async fn wait_for_end_of_term(&self, log: &LogName, term: Option<u64>) {
        let ended = self.wait_for_condition(Duration::MAX, |tree| {
            let plan = planned_log(tree, log).ok().and_then(|plan| from_value(plan).ok());
            plan.as_ref().and_then(LogPlan::term) != term
        });
        if ended.await {
            tokio::time::sleep(self.timing.probe_timeout).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use agencysh_store::ErrorCode;
    use serde_json::json;

    use super::super::testing::{cluster, plan};
    use crate::coordinator::tests::TestCluster;

    const LOG_NOT_FOUND: u32 = ErrorCode::ReplicationReplicatedLogNotFound.number();
    const LEADER_RESIGNED: u32 = ErrorCode::ReplicationReplicatedLogLeaderResigned.number();

    fn cluster_with_log(leader: Option<&str>) -> TestCluster {
        let cluster = cluster();
        cluster.set("/arango/Plan/ReplicatedLogs/d/4", plan(leader));
        cluster
    }

    /// Spec: cluster-model.md §4.12
    #[tokio::test(start_paused = true)]
    async fn calls_for_data_go_to_the_planned_leader_and_back() {
        let cluster = cluster_with_log(Some("PRMR-b"));
        cluster.serve("tcp://PRMR-b:1", |request, body| {
            (
                201,
                json!({"error": false, "code": 201, "result": {"request": request, "body": body}}),
            )
        });
        let coordinator = cluster.coordinator("CRDN-1");

        for (request, body) in [
            ("GET /_api/log/4/head?limit=3", None),
            ("GET /_api/log/4/tail", None),
            ("GET /_api/log/4/slice?start=1&stop=3", None),
            ("GET /_api/log/4/poll?first=2", None),
            ("GET /_api/log/4/entry/7", None),
            ("POST /_api/log/4/insert?waitForSync=true", Some(json!({"x": [1, "y"]}))),
            ("POST /_api/log/4/insert", Some(json!(null))),
            ("POST /_api/log/4/multi-insert", Some(json!([1, 2]))),
            ("POST /_api/log/4/ping", Some(json!({"message": "hello"}))),
            ("POST /_api/log/4/release?index=3", None),
            ("POST /_api/log/4/compact", None),
        ] {
            let request = request.replacen(" /", " /_db/d/", 1);
            let (status, response) = coordinator.send(&request, body.clone()).await;
            assert_eq!(status, 201, "{request}");
            let body = body.unwrap_or_default();
            assert_eq!(response["result"], json!({"request": request, "body": body}));
        }
    }

    /// Spec: S59
    #[tokio::test(start_paused = true)]
    async fn data_requests_fail_without_a_leader() {
        let head = "GET /_db/d/_api/log/4/head";
        let number = async |cluster: &TestCluster| {
            let (status, body) = cluster.coordinator("CRDN-1").send(head, None).await;
            (status, serde_json::from_value::<u32>(body["errorNum"].clone()).unwrap())
        };
        assert_eq!(number(&cluster()).await, (404, LOG_NOT_FOUND));
        assert_eq!(number(&cluster_with_log(None)).await, (503, LEADER_RESIGNED));
        assert_eq!(
            number(&cluster_with_log(Some("PRMR-gone"))).await,
            (503, LEADER_RESIGNED)
        );
        assert_eq!(number(&cluster_with_log(Some("PRMR-a"))).await, (503, 1478));

        let garbage = cluster();
        garbage.set("/arango/Plan/ReplicatedLogs/d/4", json!({"id": "x"}));
        assert_eq!(number(&garbage).await, (503, LEADER_RESIGNED));

        for (response, expected) in [
            ((404, LOG_NOT_FOUND), (503, LEADER_RESIGNED)),
            ((403, 403), (503, LEADER_RESIGNED)),
            ((503, LEADER_RESIGNED), (503, LEADER_RESIGNED)),
            ((400, 10), (400, 10)),
            ((404, 404), (404, 404)),
        ] {
            let cluster = cluster_with_log(Some("PRMR-a"));
            let body = json!({"error": true, "code": response.0, "errorNum": response.1, "errorMessage": "x"});
            cluster.serve("tcp://PRMR-a:1", move |_, _| (response.0, body.clone()));
            assert_eq!(number(&cluster).await, expected);
        }
    }

    /// Sends a request to a coordinator that has not yet seen the next leader; returns the status.
    async fn send_with_stale_plan(old: Option<&str>, new: Option<&str>, request: &str) -> u16 {
        let cluster = cluster_with_log(old);
        // As a follower, the old leader responds to reads and rejects inserts.
        cluster.serve("tcp://PRMR-a:1", |request, _| {
            if request.starts_with("GET") {
                (200, json!({}))
            } else {
                (403, json!({}))
            }
        });
        cluster.serve("tcp://PRMR-b:1", |_, _| (201, json!({})));
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.freeze();
        cluster.set("/arango/Plan/ReplicatedLogs/d/4", plan(new));
        let catching_up = async {
            while cluster.commit_index_reads() == 0 {
                tokio::task::yield_now().await;
            }
            cluster.thaw();
            std::future::pending().await
        };

        tokio::select! {
            biased;
            status = coordinator.status(request, Some(json!(1))) => status,
            () = catching_up => unreachable!(),
        }
    }

    /// Spec: S59
    #[tokio::test(start_paused = true)]
    async fn a_stale_plan_does_not_decide_the_response() {
        let read = "GET /_db/d/_api/log/4/head";
        let insert = "POST /_db/d/_api/log/4/insert";
        for request in [read, insert] {
            assert_eq!(send_with_stale_plan(Some("PRMR-a"), None, request).await, 503);
            assert_eq!(send_with_stale_plan(None, Some("PRMR-b"), request).await, 201);
            assert_eq!(send_with_stale_plan(Some("PRMR-a"), Some("PRMR-b"), request).await, 201);
        }
    }

    /// Spec: S59
    #[tokio::test(start_paused = true)]
    async fn requests_do_not_wait_for_a_suspended_leader_whose_term_is_over() {
        let cluster = cluster_with_log(Some("PRMR-a"));
        cluster.suspend("tcp://PRMR-a:1");
        let coordinator = cluster.coordinator("CRDN-1");
        let polling = coordinator.send("GET /_db/d/_api/log/4/poll", None);
        let failover = async {
            while cluster.sent().is_empty() {
                tokio::task::yield_now().await;
            }
            let mut next = plan(None);
            next["currentTerm"]["term"] = json!(4);
            cluster.set("/arango/Plan/ReplicatedLogs/d/4", next);
        };

        let ((status, body), ()) = tokio::join!(polling, failover);
        assert_eq!((status, &body["errorNum"]), (503, &json!(LEADER_RESIGNED)));
    }

    /// Spec: cluster-model.md §4.12
    #[tokio::test(start_paused = true)]
    async fn entries_that_are_too_large_are_not_forwarded() {
        let cluster = cluster_with_log(Some("PRMR-a"));
        cluster.serve("tcp://PRMR-a:1", |_, _| (201, json!({"code": 201})));
        let coordinator = cluster.coordinator("CRDN-1");
        let insert = "POST /_db/d/_api/log/4/insert";
        let string = |length: usize| json!("x".repeat(length - 2));
        assert_eq!(coordinator.status(insert, Some(string(8 << 20))).await, 201);
        assert_eq!(coordinator.status(insert, Some(string((8 << 20) + 1))).await, 413);
        assert_eq!(cluster.sent().len(), 1);
    }

    /// Spec: cluster-model.md §4.12
    #[tokio::test(start_paused = true)]
    async fn a_leader_may_reject_entries_of_clients() {
        let cluster = cluster();
        let mut documents = plan(Some("PRMR-a"));
        documents["properties"]["implementation"]["type"] = json!("document");
        cluster.set("/arango/Plan/ReplicatedLogs/d/4", documents);
        let body = json!({"error": true, "code": 403, "errorNum": 403, "errorMessage": "x"});
        cluster.serve("tcp://PRMR-a:1", move |_, _| (403, body.clone()));
        let coordinator = cluster.coordinator("CRDN-1");

        for (request, status) in [
            ("POST /_db/d/_api/log/4/insert", 403),
            ("POST /_db/d/_api/log/4/multi-insert", 403),
            ("POST /_db/d/_api/log/4/release?index=1", 403),
            ("GET /_db/d/_api/log/4/poll", 503),
            ("POST /_db/d/_api/log/4/ping", 503),
        ] {
            assert_eq!(coordinator.status(request, Some(json!({}))).await, status, "{request}");
        }
    }
}
