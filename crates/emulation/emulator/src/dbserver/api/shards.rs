//! Shards: requests from coordinators and leaders, and the size and checksum of this server's copy.

use std::sync::Arc;

use agencysh_model::{LogName, Tree, paths};
use agencysh_store::{ErrorCode, Value, from_value};
use axum::http::StatusCode;
use serde::de::DeserializeOwned;
use serde_json::json;

use super::internal::check_receiver;
use crate::dbserver::DbServer;
use crate::dbserver::shards::LeaderMessage;
use crate::documents::{Replica, ShardName, ShardOperation, ShardRefusal, ShardRequest, ShardResponse, to_value};
use crate::environment;
use crate::web::{ApiError, ApiRequest, ApiResult, response};

async fn read_body<T: DeserializeOwned>(request: &ApiRequest) -> ApiResult<T> {
    let body = request.value().await?.unwrap_or_default();
    from_value(&body).map_err(|error| ApiError::invalid_request(format!("invalid body: {error}")))
}

/// Handles a coordinator's request to the leader of a shard, with either replication version.
///
/// The parameter `to` is the intended receiver, and `index` is the log index of the coordinator's copy of the agency's
/// tree. If the shard refuses the request, the status is still 200, and the refusal is in the body.
pub(super) async fn execute(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    check_receiver(&server, &request.parameter("to").unwrap_or_default().into())?;
    let index = request.number("index")?.unwrap_or_default();
    let mut request: ShardRequest = read_body(&request).await?;

    // Unique indexes come from this server's Plan, which must therefore have every index that the coordinator knows.
    let view = &server.member.view;
    let needs_plan = match &request.operation {
        ShardOperation::Write(write) => write.unique_indexes != request.shard.unique_indexes(&view.tree()),
        operation => matches!(operation, ShardOperation::Barrier),
    };
    if needs_plan {
        view.wait_for_index(index).await;
    }

    let log = request.shard.log(&server.member.view.tree());
    let response = match (log, server.shards.get(&request.shard)) {
        (Some(log), _) => execute_in_log(&server, log, request).await,
        (None, Some(shard)) => {
            // Use a separate task, so that the work continues if the connection closes.
            let executing = environment::spawn(async move { shard.execute(&mut request.operation, index).await });
            executing.await.unwrap_or(Err(ShardRefusal::NotLeader))
        }
        (None, None) => Err(ShardRefusal::NotLeader),
    };
    Ok(response::value(StatusCode::OK, &to_value(&response)))
}

/// Executes a request with replication version 2. After every failure, the coordinator looks for the leader again.
async fn execute_in_log(server: &DbServer, log: LogName, request: ShardRequest) -> ShardResponse {
    let ShardRequest { shard, mut operation } = request;
    if let Some(name) = operation.failure_point()
        && server.member.failure_points.is_set(name)
    {
        return Ok(operation.failed());
    }

    let has_write_concern = has_write_concern(&server.member.view.tree(), &log);
    let view = server.member.view.clone();
    let executing = server.engine.with_log(log, move |log| {
        operation.set_unique_indexes(shard.unique_indexes(&view.tree()));
        Ok(log.execute(shard.shard, &operation, has_write_concern))
    });
    let (outcomes, commit) = executing.await.map_err(|_| ShardRefusal::NotLeader)??;

    // The outcomes of a write are valid only once its entry is committed.
    if let Some(commit) = commit
        && !matches!(commit.await, Ok(Ok(_)))
    {
        return Err(ShardRefusal::NotLeader);
    }
    Ok(outcomes)
}

/// Returns whether enough participants of a log have not failed.
fn has_write_concern(tree: &Tree, log: &LogName) -> bool {
    let target = paths::target_log(&log.database, log.log);
    let required = tree.number(&format!("{target}/config/writeConcern")).unwrap_or(1);

    let participants = tree.children(&format!("{}/participantsConfig/participants", log.plan()));
    let available = participants.filter(|(id, _)| !tree.server(id).is_failed()).count();
    available as u64 >= required
}

/// A leader's message to a follower.
pub(super) async fn follow(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let message: LeaderMessage = read_body(&request).await?;
    check_receiver(&server, &message.to)?;

    // A new follower may not have seen its Plan yet.
    let view = &server.member.view;
    if message.is_catch_up() || !is_planned(&view.tree(), &message) {
        view.catch_up(message.index).await;
    }

    let accepted = match server.shards.get(&message.shard) {
        Some(shard) => {
            // Use a separate task, so that the work continues if the connection closes.
            let following = environment::spawn(async move { shard.follow(message).await });
            matches!(following.await, Ok(Some(())))
        }
        None => false,
    };
    Ok(response::ok(&json!(accepted)))
}

/// Returns whether the Plan has the sender of a message as the leader, and its receiver as a server of the shard.
fn is_planned(tree: &Tree, message: &LeaderMessage) -> bool {
    let shard = &message.shard;
    shard.leader(tree) == Some(&message.leader) && tree.strings(&shard.planned_servers()).any(|id| *id == *message.to)
}

/// This server's copy of the shard that the path names, as leader or follower.
async fn own_copy(server: &DbServer, request: &ApiRequest) -> ApiResult<Replica> {
    let tree = server.member.view.tree();
    let shard = Arc::<str>::from(request.path_parameter("shard"));
    let not_found = || ApiError::with_detail(ErrorCode::ArangoDataSourceNotFound, request.path_parameter("shard"));

    let mut collections = tree.children(&paths::plan_collections(&request.database));
    let owner = collections.find(|(_, entry)| entry.get("shards").is_some_and(|shards| shards.get(&shard).is_some()));
    let (collection, _) = owner.ok_or_else(not_found)?;
    let name = ShardName {
        database: request.database.as_str().into(),
        collection: collection.into(),
        shard,
    };

    let copy = match name.log(&tree) {
        Some(log) => server
            .engine
            .with_log(log, move |log| Ok(log.committed_replica(&name.shard)))
            .await
            .ok(),
        None => server.shards.get(&name).and_then(|shard| shard.copy()),
    };
    copy.ok_or_else(not_found)
}

/// `GET /_api/collection/<shard>/count`.
pub(super) async fn count(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let count = own_copy(&server, &request).await?.documents.len();
    Ok(response::ok(
        &json!({ "error": false, "code": 200, "name": request.path_parameter("shard"), "count": count }),
    ))
}

/// `GET /_api/collection/<shard>/checksum`. It covers the keys, and on request the revisions and contents.
pub(super) async fn checksum(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let with_revisions = request.flag("withRevisions", false);
    let with_data = request.flag("withData", false);
    let mut checksum = crc32fast::Hasher::new();

    let copy = own_copy(&server, &request).await?;
    for (_, document) in copy.documents.iter() {
        let attributes = document.as_object().into_iter().flat_map(|document| document.iter());
        let included = attributes.filter(|(name, _)| match &***name {
            "_key" => true,
            "_id" => false,
            "_rev" => with_revisions,
            _ => with_data,
        });

        let mut text = Vec::new();
        let included = included.map(|(name, value)| (name.clone(), value.clone()));
        agencysh_store::json::write(&Value::Object(included.collect()), &mut text);
        checksum.update(&text);
    }

    let name = request.path_parameter("shard");
    let checksum = checksum.finalize().to_string();
    let revision = copy.revision.to_string();
    Ok(response::ok(
        &json!({ "error": false, "code": 200, "name": name, "checksum": checksum, "revision": revision }),
    ))
}
