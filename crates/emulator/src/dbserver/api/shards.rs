//! Shards: requests of coordinators and of leaders, and what a test asks about this server's copy.

use std::sync::Arc;

use agencysh_agency::{Value, from_value};
use agencysh_model::{LogName, Tree, paths};
use axum::http::StatusCode;
use serde::de::DeserializeOwned;
use serde_json::json;

use super::internal::check_receiver;
use crate::dbserver::DbServer;
use crate::dbserver::shards::LeaderMessage;
use crate::documents::{Refusal, Replica, ShardName, ShardRequest, ShardResponse, to_value};
use crate::environment;
use crate::web::{ApiError, ApiRequest, ApiResult, response};

async fn message<T: DeserializeOwned>(request: &ApiRequest) -> ApiResult<T> {
    let body = request.value().await?.unwrap_or_default();
    from_value(&body).map_err(|error| ApiError::invalid_request(format!("invalid body: {error}")))
}

/// A coordinator's request to the leader of a shard.
pub(super) async fn execute(server: &DbServer, request: &ApiRequest) -> ApiResult {
    check_receiver(server, &request.parameter("to").unwrap_or_default().into())?;
    let index = request.number("index")?.unwrap_or_default();
    let request: ShardRequest = message(request).await?;

    let response = match (
        request.shard.log(&server.member.view.tree()),
        server.shards.get(&request.shard),
    ) {
        (Some(log), _) => execute_in_log(server, log, request).await,
        (None, Some(shard)) => {
            // a task of its own, which goes on if the connection closes
            let executing = environment::spawn(async move { shard.execute(&request.operation, index).await });
            executing.await.unwrap_or(Err(Refusal::NotLeader))
        }
        (None, None) => Err(Refusal::NotLeader),
    };
    Ok(response::value(StatusCode::OK, &to_value(&response)))
}

async fn execute_in_log(server: &DbServer, log: LogName, request: ShardRequest) -> ShardResponse {
    let ShardRequest { shard, operation } = request;
    if operation
        .failure_point()
        .is_some_and(|name| server.member.failure_points.is_set(name))
    {
        return Ok(operation.failed());
    }

    let has_write_concern = has_write_concern(&server.member.view.tree(), &log);
    let executing = server.engine.with_log(log, move |log| {
        Ok(log.execute(shard.shard, &operation, has_write_concern))
    });
    let (outcomes, commit) = executing.await.map_err(|_| Refusal::NotLeader)??;

    if let Some(commit) = commit
        && !matches!(commit.await, Ok(Ok(_)))
    {
        return Err(Refusal::NotLeader);
    }
    Ok(outcomes)
}

/// Returns whether enough participants of a log have not failed.
fn has_write_concern(tree: &Tree, log: &LogName) -> bool {
    let required = tree.number(&format!(
        "{}/config/writeConcern",
        paths::target_log(&log.database, log.log)
    ));
    let participants = tree.children(&format!("{}/participantsConfig/participants", log.plan()));
    participants.filter(|(id, _)| !tree.server(id).is_failed()).count() as u64 >= required.unwrap_or(1)
}

/// A leader's message to a follower.
pub(super) async fn follow(server: &DbServer, request: &ApiRequest) -> ApiResult {
    let message: LeaderMessage = message(request).await?;
    check_receiver(server, &message.to)?;

    // a new follower may not have seen its Plan yet
    let (view, name) = (&server.member.view, message.shard.clone());
    let knows_leader = |tree: &Tree| {
        name.leader(tree) == Some(&message.leader) && tree.strings(&name.planned_servers()).any(|id| *id == *message.to)
    };
    if message.is_catch_up() || !knows_leader(&view.tree()) {
        view.catch_up(message.index).await;
    }

    let accepted = match server.shards.get(&name) {
        Some(shard) => environment::spawn(async move { shard.follow(message).await })
            .await
            .ok()
            .flatten(),
        None => None,
    };
    Ok(response::ok(&json!(accepted.is_some())))
}

/// This server's copy of the shard that the path names, as leader or follower.
async fn own_copy(server: &DbServer, request: &ApiRequest) -> ApiResult<Replica> {
    let (tree, shard) = (
        server.member.view.tree(),
        Arc::<str>::from(request.path_parameter("shard")),
    );
    let not_found = || ApiError::standard_with_detail(StatusCode::NOT_FOUND, 1203, request.path_parameter("shard"));

    let mut collections = tree.children(&format!("/arango/Plan/Collections/{}", request.database));
    let found = collections.find(|(_, entry)| entry.get("shards").is_some_and(|shards| shards.get(&shard).is_some()));
    let (collection, _) = found.ok_or_else(not_found)?;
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
pub(super) async fn count(server: &DbServer, request: &ApiRequest) -> ApiResult {
    let count = own_copy(server, request).await?.documents.len();
    Ok(response::ok(
        &json!({ "error": false, "code": 200, "name": request.path_parameter("shard"), "count": count }),
    ))
}

/// `GET /_api/collection/<shard>/checksum`: of the keys, and as requested of revisions and contents.
pub(super) async fn checksum(server: &DbServer, request: &ApiRequest) -> ApiResult {
    let (with_revisions, with_data) = (request.flag("withRevisions", false), request.flag("withData", false));
    let mut checksum = crc32fast::Hasher::new();

    for (_, document) in own_copy(server, request).await?.documents.iter() {
        let attributes = document.as_object().into_iter().flat_map(|document| document.iter());
        let included = attributes.filter(|(name, _)| match &***name {
            "_key" => true,
            "_id" => false,
            "_rev" => with_revisions,
            _ => with_data,
        });

        let mut text = Vec::new();
        let included = included.map(|(name, value)| (name.clone(), value.clone()));
        agencysh_agency::json::write(&Value::Object(included.collect()), &mut text);
        checksum.update(&text);
    }

    let (name, checksum) = (request.path_parameter("shard"), checksum.finalize().to_string());
    Ok(response::ok(
        &json!({ "error": false, "code": 200, "name": name, "checksum": checksum }),
    ))
}
