//! Jobs for the supervision: creation, status, cancellation (cluster-model.md §7, §8.2).

use std::sync::Arc;

use agencysh_model::timestamp::timestamp;
use agencysh_model::{JobKind, JobState, Transaction, Tree, paths};
use agencysh_store::Value;
use axum::http::StatusCode;
use serde_json::{Value as Json, json};

use crate::coordinator::Coordinator;
use crate::coordinator::collections::find_collection;
use crate::coordinator::http_json::{self, JsonBody, bad_request, not_found, object, precondition_failed};
use crate::coordinator::lookup::{child_at, db_server_id, server_id};
use crate::environment;
use crate::web::{ApiError, ApiRequest, ApiResult, response};

/// The states of jobs, in the order of the search.
const JOB_STATES: [JobState; 4] = [JobState::Pending, JobState::Failed, JobState::Finished, JobState::ToDo];

impl Coordinator {
    /// `POST cleanOutServer`.
    pub(super) async fn clean_out_server(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let body = JsonBody::read(&request).await?;
        let server = server_id(&self.view().tree(), body.required_string("server")?);
        self.create_job(json!({ "type": JobKind::CleanOutServer, "server": &*server }))
            .await
    }

    /// `POST resignLeadership`.
    pub(super) async fn resign_leadership(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let body = JsonBody::read(&request).await?;
        let server = server_id(&self.view().tree(), body.required_string("server")?);
        let mut job = json!({ "type": JobKind::ResignLeadership, "server": &*server });
        if let Some(undo) = body.bool("undoMoves")? {
            job["undoMoves"] = json!(undo);
        }
        self.create_job(job).await
    }

    /// Adds jobs to `Target/ToDo` and returns the id of the first one.
    pub(super) async fn create_jobs(&self, jobs: Vec<Json>) -> ApiResult<String> {
        let first = self.unique_ids(jobs.len() as u64).await?;

        let mut transaction = Transaction::new();
        for (id, mut job) in (first..).zip(jobs) {
            job["jobId"] = json!(id.to_string());
            job["creator"] = json!(&*self.id);
            job["timeCreated"] = json!(timestamp(environment::system_now()));
            let path = paths::job(JobState::ToDo, id.to_string());
            transaction = transaction.set(&*path, job).when_missing(path);
        }

        if self.write(transaction).await? {
            Ok(first.to_string())
        } else {
            Err(precondition_failed(format!("job {first} already exists")))
        }
    }

    /// Creates a job and responds with its id.
    async fn create_job(&self, job: Json) -> ApiResult {
        let id = self.create_jobs(vec![job]).await?;
        Ok(http_json::success(StatusCode::ACCEPTED, json!({ "id": id })))
    }

    /// `GET queryAgencyJob`.
    pub(super) async fn query_job(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let id = request.parameter("id").ok_or_else(|| bad_request("'id' is missing"))?;
        let tree = self.view().tree();
        let (state, job) = find_job(&tree, &id)?;

        let mut body = object(job.into());
        body.extend(object(
            json!({ "error": false, "job": id, "status": state.to_string() }),
        ));
        Ok(response::ok(&body.into()))
    }

    /// `POST cancelAgencyJob`.
    pub(super) async fn cancel_job(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let body = JsonBody::read(&request).await?;
        let id = body.required_string("id")?;

        let tree = self.view().tree();
        let (state, job) = find_job(&tree, id)?;
        if !JobKind::of(job).is_some_and(JobKind::is_cancellable) {
            return Err(bad_request("only moveShard and cleanOutServer jobs can be cancelled"));
        }
        if !JobState::OPEN.contains(&state) {
            return Err(bad_request(format!("job {id} has ended: it is in {state}")));
        }

        let path = paths::job(state, id);
        // The supervision may have moved the job on, and the write must not recreate it in its old state.
        let transaction = Transaction::new().set(format!("{path}/abort"), true).when_exists(path);
        if !self.write(transaction).await? {
            return Err(precondition_failed(format!("job {id} is no longer in {state}")));
        }

        Ok(response::ok(&json!({ "error": false, "job": id, "status": "aborted" })))
    }

    /// `POST moveShard`.
    pub(super) async fn move_shard(self: Arc<Self>, request: ApiRequest) -> ApiResult {
        let body = JsonBody::read(&request).await?;
        let database = body.string("database")?.unwrap_or(&request.database);
        let name = body.required_string("collection")?;
        let shard = body.required_string("shard")?;

        let tree = self.view().tree();
        let from = db_server_id(&tree, body.required_string("fromServer")?)?;
        let to = db_server_id(&tree, body.required_string("toServer")?)?;
        let remains_follower = body.bool("remainsFollower")?;
        let try_undo = body.bool("tryUndo")?;

        let collection = self
            .check_database(database)
            .and_then(|()| find_collection(&tree, database, name));
        let collection = collection.map_err(|error| not_found(error.to_string()))?;
        let shards = collection.entry.get("shards");
        let servers = shards.and_then(|shards| shards.get(shard)).and_then(Value::as_array);
        let Some(servers) = servers else {
            return Err(not_found(format!("collection '{name}' has no shard '{shard}'")));
        };

        if collection.distribute_shards_like(&tree).is_some() {
            let message = format!("'{name}' has distributeShardsLike: move the other collection");
            return Err(ApiError::forbidden(message));
        }

        // A leader that has to resign has the prefix `_`. It still has the shard, but does not count as its leader.
        let mut planned = servers.iter().filter_map(Value::as_str);
        if !planned.any(|id| id.trim_start_matches('_') == &*from) {
            return Err(not_found(format!("shard '{shard}' is not on the server '{from}'")));
        }

        let is_leader = servers.first().and_then(Value::as_str) == Some(&*from);
        self.create_job(json!({
            "type": JobKind::MoveShard,
            "database": database,
            "collection": collection.id,
            "shard": shard,
            "fromServer": &*from,
            "toServer": &*to,
            "isLeader": is_leader,
            "remainsFollower": remains_follower.unwrap_or(is_leader),
            "tryUndo": try_undo.unwrap_or(false),
        }))
        .await
    }
}

/// Returns the state and the entry of a job.
fn find_job<'a>(tree: &'a Tree, id: &str) -> ApiResult<(JobState, &'a Value)> {
    JOB_STATES
        .into_iter()
        .find_map(|state| Some((state, child_at(tree, &paths::jobs(state), id)?)))
        .ok_or_else(|| not_found(format!("job '{id}' not found")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::tests::TestCluster;

    fn cluster() -> TestCluster {
        TestCluster::with_servers(&["PRMR-a", "PRMR-b"], &["CRDN-1"])
    }

    /// Spec: S45
    #[tokio::test(start_paused = true)]
    async fn resign_leadership_creates_a_job() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        for (undo, name) in [(None, "PRMR-a"), (Some(false), "DBServer0001")] {
            let mut body = json!({ "server": name });
            if let Some(undo) = undo {
                body["undoMoves"] = json!(undo);
            }

            let request = "POST /_admin/cluster/resignLeadership";
            let (status, response) = coordinator.send(request, Some(body)).await;
            let id = response["id"].as_str().unwrap();
            assert_eq!(
                (status, &response),
                (202, &json!({"error": false, "code": 202, "id": id}))
            );

            let mut job = cluster.json(&format!("/arango/Target/ToDo/{id}"));
            assert_eq!(job.as_object_mut().unwrap().remove("undoMoves"), undo.map(Json::from));
            let created = job["timeCreated"].take();
            assert!(agencysh_model::timestamp::parse_timestamp(created.as_str().unwrap()).is_some());
            assert_eq!(
                job,
                json!({
                    "type": "resignLeadership", "jobId": id, "creator": "CRDN-1", "timeCreated": null,
                    "server": "PRMR-a",
                })
            );
        }
    }

    /// Spec: S41
    #[tokio::test(start_paused = true)]
    async fn a_job_is_searched_in_all_four_states() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        let query = "GET /_admin/cluster/queryAgencyJob?id=7";
        assert_eq!(coordinator.status(query, None).await, 404);

        for state in ["ToDo", "Finished", "Failed", "Pending"] {
            let job = json!({"type": "reconfigureReplicatedLog", "jobId": "7", "logId": 1});
            cluster.set(&format!("/arango/Target/{state}/7"), job);
            assert_eq!(coordinator.send(query, None).await.1["status"], state);
        }

        assert_eq!(
            coordinator.status("GET /_admin/cluster/queryAgencyJob", None).await,
            400
        );

        cluster.set("/arango/Target/ToDo/9", json!("garbage"));
        let (status, body) = coordinator.send("GET /_admin/cluster/queryAgencyJob?id=9", None).await;
        assert_eq!(
            (status, body),
            (200, json!({"error": false, "job": "9", "status": "ToDo"}))
        );

        let inside = "GET /_admin/cluster/queryAgencyJob?id=7/type";
        assert_eq!(coordinator.status(inside, None).await, 404);
    }

    /// Spec: cluster-model.md §8.2
    #[tokio::test(start_paused = true)]
    async fn jobs_that_are_under_way_can_be_cancelled() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        for (state, kind, status) in [
            ("ToDo", "moveShard", 200),
            ("Pending", "cleanOutServer", 200),
            ("Pending", "resignLeadership", 400),
            ("Finished", "moveShard", 400),
            ("Failed", "cleanOutServer", 400),
        ] {
            let job = json!({"type": kind, "jobId": "7"});
            cluster.set("/arango/Target", json!({ state: { "7": job } }));

            let cancel = "POST /_admin/cluster/cancelAgencyJob";
            let (code, body) = coordinator.send(cancel, Some(json!({"id": "7"}))).await;

            assert_eq!(code, status, "{state} {kind}");
            let aborted = cluster.json(&format!("/arango/Target/{state}/7/abort"));
            assert_eq!(aborted == json!(true), status == 200, "{state} {kind}");
            if status == 200 {
                assert_eq!(body, json!({"error": false, "job": "7", "status": "aborted"}));
            }
        }

        let cancel = "POST /_admin/cluster/cancelAgencyJob";
        assert_eq!(coordinator.status(cancel, Some(json!({"id": "8"}))).await, 404);
        assert_eq!(coordinator.status(cancel, Some(json!({"id": "7/type"}))).await, 404);

        for body in [None, Some(json!([])), Some(json!({})), Some(json!({"id": 7}))] {
            assert_eq!(coordinator.status(cancel, body).await, 400);
        }
    }

    /// Spec: cluster-model.md §8.2
    #[tokio::test(start_paused = true)]
    async fn a_job_that_moved_on_meanwhile_is_not_cancelled() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        cluster.set("/arango/Target/ToDo/7", json!({"type": "moveShard", "jobId": "7"}));
        cluster.freeze();
        cluster.delete("/arango/Target/ToDo/7");

        let cancel = "POST /_admin/cluster/cancelAgencyJob";
        assert_eq!(coordinator.status(cancel, Some(json!({"id": "7"}))).await, 412);
        assert!(!cluster.has("/arango/Target/ToDo/7"));
    }

    /// Spec: cluster-model.md §8.2
    #[tokio::test(start_paused = true)]
    async fn clean_out_and_resign_requests_must_name_a_server() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        for request in ["cleanOutServer", "resignLeadership"] {
            for body in [
                None,
                Some(json!("PRMR-a")),
                Some(json!({})),
                Some(json!({"server": 1})),
                Some(json!({"server": null})),
            ] {
                let request = format!("POST /_admin/cluster/{request}");
                assert_eq!(
                    coordinator.status(&request, body.clone()).await,
                    400,
                    "{request} {body:?}"
                );
            }
        }

        let body = json!({"server": "PRMR-a", "undoMoves": "yes"});
        let resign = "POST /_admin/cluster/resignLeadership";
        assert_eq!(coordinator.status(resign, Some(body)).await, 400);
        assert_eq!(cluster.json("/arango/Target/ToDo"), json!({}));
    }
}

#[cfg(test)]
mod move_shard_tests {
    use serde_json::{Value as Json, json};

    use crate::coordinator::tests::TestCluster;

    fn cluster() -> TestCluster {
        let cluster = TestCluster::with_servers(&["PRMR-a", "PRMR-b", "PRMR-c"], &["CRDN-1"]);
        cluster.add_database("d", "1");
        let entry = |name: &str| json!({"id": "7", "name": name, "type": 2, "shards": {"s1": ["PRMR-a", "PRMR-b"]}});
        cluster.set("/arango/Plan/Collections/d/7", entry("c"));

        let mut follower = entry("like");
        follower["id"] = json!("8");
        follower["distributeShardsLike"] = json!("7");
        cluster.set("/arango/Plan/Collections/d/8", follower);
        cluster
    }

    fn request_body(change: Json) -> Json {
        let mut body = json!({"database": "d", "collection": "c", "shard": "s1",
            "fromServer": "DBServer0001", "toServer": "PRMR-c"});
        body.as_object_mut()
            .unwrap()
            .extend(change.as_object().unwrap().clone());
        body
    }

    const MOVE: &str = "POST /_admin/cluster/moveShard";

    /// Spec: cluster-model.md §8.2
    #[tokio::test(start_paused = true)]
    async fn move_shard_creates_a_job() {
        for (change, is_leader, remains, undo) in [
            (json!({}), true, true, false),
            (json!({"fromServer": "PRMR-b", "collection": "7"}), false, false, false),
            (json!({"remainsFollower": false, "tryUndo": true}), true, false, true),
        ] {
            let cluster = cluster();
            let (status, body) = cluster
                .coordinator("CRDN-1")
                .send(MOVE, Some(request_body(change.clone())))
                .await;

            assert_eq!(status, 202, "{change} {body}");
            let job = cluster.json(&format!("/arango/Target/ToDo/{}", body["id"].as_str().unwrap()));
            assert_eq!((&job["type"], &job["database"]), (&json!("moveShard"), &json!("d")));
            assert_eq!((&job["collection"], &job["shard"]), (&json!("7"), &json!("s1")));

            let from = change.get("fromServer").cloned().unwrap_or(json!("PRMR-a"));
            assert_eq!((&job["fromServer"], &job["toServer"]), (&from, &json!("PRMR-c")));
            assert_eq!(
                (&job["isLeader"], &job["remainsFollower"], &job["tryUndo"]),
                (&json!(is_leader), &json!(remains), &json!(undo))
            );
        }
    }

    /// Spec: cluster-model.md §8.2
    #[tokio::test(start_paused = true)]
    async fn move_shard_rejects_unknown_names_and_invalid_parameters() {
        let cluster = cluster();
        let coordinator = cluster.coordinator("CRDN-1");
        for (change, status) in [
            (json!({"database": "nope"}), 404),
            (json!({"database": null}), 404),
            (json!({"collection": "nope"}), 404),
            (json!({"shard": "s2"}), 404),
            (json!({"shard": "s1/x"}), 404),
            (json!({"fromServer": "PRMR-x"}), 404),
            (json!({"toServer": "CRDN-1"}), 404),
            (json!({"collection": "like"}), 403),
            (json!({"shard": 1}), 400),
            (json!({"collection": null}), 400),
            (json!({"tryUndo": 1}), 400),
        ] {
            assert_eq!(
                coordinator.status(MOVE, Some(request_body(change.clone()))).await,
                status,
                "{change}"
            );
        }

        assert_eq!(cluster.json("/arango/Target/ToDo"), json!({}));
    }
}
