//! Inserts, releases and compacts entries.

use std::sync::Arc;
use std::time::Duration;

use agencysh_model::log::MAX_INSERT_BYTES;
use agencysh_model::timestamp::timestamp;
use agencysh_model::{LogName, ServerId};
use agencysh_store::{ErrorCode, Value};
use axum::http::{Method, StatusCode};
use serde_json::{Map, Value as Json, json};

use super::{await_commit, internal, log_name, result};
use crate::dbserver::DbServer;
use crate::dbserver::engine::ReplicatedLogError;
use crate::dbserver::log::message::{EntryContent, MetaPayload};
use crate::documents::{MAX_DEPTH, is_deeper};
use crate::environment;
use crate::web::peer_client::PeerError;
use crate::web::{ApiError, ApiRequest, ApiResult, response};

const COMPACT_TIMEOUT: Duration = Duration::from_secs(5);

/// Parses the body, unless it is too large or too deeply nested for a log entry.
async fn read_body(request: &ApiRequest) -> ApiResult<Option<Value>> {
    // The size is checked before parsing: values take many times the memory of their text.
    if request.body()?.len() > MAX_INSERT_BYTES {
        return Err(ApiError::BodyTooLarge);
    }

    let value = request.value().await?;
    if value.as_ref().is_some_and(|value| is_deeper(value, MAX_DEPTH)) {
        let message = format!("an entry is nested more than {MAX_DEPTH} levels deep");
        return Err(ApiError::invalid_request(message));
    }
    Ok(value)
}

pub(super) async fn insert(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let log = log_name(&request)?;
    let payload = read_body(&request).await?;
    let payload = payload.ok_or_else(|| ApiError::invalid_request("the body is missing"))?;
    check_writable(&server, &log).await?;
    let contents = vec![EntryContent::Payload(payload)];
    append(&server, &request, log, contents, single_index).await
}

pub(super) async fn multi_insert(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let log = log_name(&request)?;
    let payloads = match read_body(&request).await? {
        Some(Value::Array(payloads)) if !payloads.is_empty() => payloads,
        _ => {
            return Err(ApiError::new(
                ErrorCode::BadParameter,
                "the body must be an array of entries",
            ));
        }
    };

    check_writable(&server, &log).await?;
    let contents = payloads.iter().cloned().map(EntryContent::Payload).collect();
    append(&server, &request, log, contents, |indices| ("indexes", json!(indices))).await
}

/// Appends an entry without a payload.
pub(super) async fn ping(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let log = log_name(&request)?;
    let body = read_body(&request).await?;
    let message = body
        .as_ref()
        .and_then(Value::as_object)
        .and_then(|body| body.get("message"));
    let ping = MetaPayload::Ping {
        message: message.cloned(),
        time: timestamp(environment::system_now()),
    };
    append(&server, &request, log, vec![EntryContent::Meta(ping)], single_index).await
}

/// The name and value of the response's field for a request that appends exactly one entry.
fn single_index(indices: &[u64]) -> (&'static str, Json) {
    ("index", json!(indices.first()))
}

/// Fails if clients may not insert entries into the log.
async fn check_writable(server: &DbServer, log: &LogName) -> ApiResult<()> {
    let check = server.engine.with_log(log.clone(), |running| {
        if running.is_writable {
            Ok(())
        } else {
            Err(ReplicatedLogError::NotWritable)
        }
    });
    Ok(check.await?)
}

/// Appends entries and, unless the request has `dontWaitForCommit`, waits until they are committed.
///
/// `index_field` turns the indices of the new entries into the name and value of a field of the response.
async fn append(
    server: &DbServer,
    request: &ApiRequest,
    log: LogName,
    contents: Vec<EntryContent>,
    index_field: impl FnOnce(&[u64]) -> (&'static str, Json),
) -> ApiResult {
    let sync = request.flag("waitForSync", false);
    let inserting = server
        .engine
        .with_log(log, move |running| running.insert(contents, sync));
    let (inserted, commit) = inserting.await?;
    let (name, indices) = index_field(&inserted);

    if request.flag("dontWaitForCommit", false) {
        return result(StatusCode::ACCEPTED, json!({ name: indices }));
    }

    let committed = await_commit(server, commit).await?;
    result(StatusCode::CREATED, json!({ name: indices, "result": committed }))
}

/// Allows the entries before an index to be compacted.
pub(super) async fn release(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let log = log_name(&request)?;
    let index = request.number("index")?;
    let index = index.ok_or_else(|| ApiError::invalid_request("'index' is missing"))?;

    check_writable(&server, &log).await?;
    server
        .engine
        .with_log(log, move |running| running.release(index))
        .await?;
    Ok(response::json(
        StatusCode::ACCEPTED,
        &json!({ "error": false, "code": 202 }),
    ))
}

/// Compacts the log on this server. If this server is the leader, all followers compact their logs too.
pub(super) async fn compact(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let log = log_name(&request)?;
    internal::compact(&server, log.clone()).await?;

    let followers = server
        .engine
        .with_log(log.clone(), |running| Ok(running.participant.followers()));
    let mut requests = tokio::task::JoinSet::new();
    for follower in followers.await? {
        let request = compact_follower(&server, follower.clone(), log.clone());
        environment::spawn_in(&mut requests, async move { (follower, request.await) });
    }

    let mut outcomes = requests.join_all().await;
    outcomes.push((server.member.id.clone(), Ok(())));

    let mut results = Map::new();
    for (id, outcome) in outcomes {
        let outcome = match outcome {
            Ok(()) => json!({ "result": "ok" }),
            Err(error) => json!({ "result": "error", "errorMessage": error.to_string() }),
        };
        results.insert(id.to_string(), outcome);
    }
    result(StatusCode::ACCEPTED, Json::Object(results))
}

/// Why a follower has not compacted its log.
#[derive(Debug, thiserror::Error)]
enum CompactionError {
    #[error("the server is not registered")]
    NotRegistered,
    #[error(transparent)]
    Request(#[from] PeerError),
    /// With the message of the follower.
    #[error("{0}")]
    Refused(String),
    #[error("the server responded with {0}")]
    Status(StatusCode),
}

/// Asks a follower to compact its log. The future does not borrow `server`, so that it can be spawned.
fn compact_follower(
    server: &DbServer,
    to: ServerId,
    log: LogName,
) -> impl Future<Output = Result<(), CompactionError>> + Send + use<> {
    let endpoint = server.member.view.tree().endpoint(&to).map(str::to_owned);
    let peers = server.member.peers.clone();
    let request = internal::CompactRequest { to, log };

    async move {
        let endpoint = endpoint.ok_or(CompactionError::NotRegistered)?;
        let path = internal::COMPACT_PATH;
        let (status, body): (_, Json) = peers
            .send_json(&endpoint, Method::POST, path, Some(&request), COMPACT_TIMEOUT)
            .await?;

        match (status, body["errorMessage"].as_str()) {
            (StatusCode::OK, _) => Ok(()),
            (_, Some(message)) => Err(CompactionError::Refused(message.to_owned())),
            (_, None) => Err(CompactionError::Status(status)),
        }
    }
}
