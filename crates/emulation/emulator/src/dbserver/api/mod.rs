//! HTTP API of replicated logs, `/_api/log` (cluster-model.md §4.12), and of shards.
//!
//! * `internal`: requests from other DB-servers
//! * `read`: status and entries
//! * `shards`: requests from coordinators and leaders, and the size of a copy
//! * `write`: inserts, releases and compacts entries

mod internal;
mod read;
mod shards;
mod write;

use std::sync::LazyLock;

use agencysh_model::LogName;
use agencysh_store::ErrorCode;
use axum::http::StatusCode;
use serde_json::{Value as Json, json};

use super::DbServer;
use super::engine::{CommitReceiver, ReplicatedLogError};
use super::log::message::CommitState;
use super::shards::MESSAGE_PATH;
use crate::documents::REQUEST_PATH;
use crate::web::routes::not_implemented;
use crate::web::{ApiError, ApiRequest, ApiResult, Routes, response};

/// The endpoints of a DB-server.
pub(super) static ROUTES: LazyLock<Routes<DbServer>> = LazyLock::new(|| {
    Routes::<DbServer>::new()
        .get("/_api/log/{log}", read::status)
        .get("/_api/log/{log}/local-status", read::status)
        .get("/_api/log/{log}/head", read::head)
        .get("/_api/log/{log}/tail", read::tail)
        .get("/_api/log/{log}/slice", read::slice)
        .get("/_api/log/{log}/poll", read::poll)
        .get("/_api/log/{log}/entry/{index}", read::entry)
        .post("/_api/log/{log}/insert", write::insert)
        .post("/_api/log/{log}/multi-insert", write::multi_insert)
        .post("/_api/log/{log}/ping", write::ping)
        .post("/_api/log/{log}/release", write::release)
        .post("/_api/log/{log}/compact", write::compact)
        // An invalid id is reported first.
        .other_methods(async |_, request| log_name(&request).and(Err(ApiError::MethodNotSupported)))
        .any("/_api/log/{log}/{*rest}", async |_, request| {
            log_name(&request).and(Err(request.not_implemented()))
        })
        .get("/_api/log", read::all_statuses)
        .post("/_api/log/internal/{call}", internal::respond)
        .post(REQUEST_PATH, shards::execute)
        .post(MESSAGE_PATH, shards::follow)
        .get("/_api/collection/{shard}/count", shards::count)
        .get("/_api/collection/{shard}/checksum", shards::checksum)
        .fallback(not_implemented)
});

/// The log that the path names.
pub(crate) fn log_name(request: &ApiRequest) -> ApiResult<LogName> {
    let id = request.path_parameter("log");
    let log = id.parse().map_err(|_| {
        ApiError::new(
            ErrorCode::ReplicationReplicatedLogNotFound,
            format!("invalid log id '{id}'"),
        )
    })?;
    Ok(LogName {
        database: request.database.as_str().into(),
        log,
    })
}

/// Waits for a commit until the timeout.
async fn await_commit(server: &DbServer, commit: CommitReceiver) -> ApiResult<CommitState> {
    match tokio::time::timeout(server.timing.commit_timeout, commit).await {
        // The engine drops a waiter without a result only when it ends.
        Ok(committed) => Ok(committed.unwrap_or(Err(ReplicatedLogError::ShuttingDown))?),
        Err(_) => {
            let message = "timeout: the entry is not committed";
            Err(ApiError::new(ErrorCode::HttpRequestTimeout, message))
        }
    }
}

/// `{error:false, code, result}`.
fn result(status: StatusCode, result: Json) -> ApiResult {
    let body = json!({ "error": false, "code": status.as_u16(), "result": result });
    Ok(response::json(status, &body))
}

impl From<ReplicatedLogError> for ApiError {
    fn from(error: ReplicatedLogError) -> Self {
        let message = error.to_string();
        match error {
            ReplicatedLogError::NotFound => Self::new(ErrorCode::ReplicationReplicatedLogNotFound, message),
            ReplicatedLogError::NoLeader => Self::from(ErrorCode::ReplicationReplicatedLogLeaderResigned),
            ReplicatedLogError::NotLeader => {
                let number = ErrorCode::ReplicationReplicatedLogNotTheLeader.number();
                Self::numbered(StatusCode::FORBIDDEN, number, message)
            }
            ReplicatedLogError::NotWritable => Self::forbidden(message),
            ReplicatedLogError::ShuttingDown => Self::ShuttingDown,
        }
    }
}
