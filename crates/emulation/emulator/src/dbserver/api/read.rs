//! Status and entries of replicated logs.

use std::sync::Arc;

use agencysh_model::LogName;
use agencysh_store::ErrorCode;
use axum::http::StatusCode;
use serde_json::{Map, Value as Json, json};

use super::{await_commit, log_name, result};
use crate::dbserver::DbServer;
use crate::dbserver::log::message::{EntryContent, ReplicatedLogEntry};
use crate::dbserver::log::persistent_state::PersistentState;
use crate::web::{ApiError, ApiRequest, ApiResult, unsupported};

/// Default number of entries in a response.
const DEFAULT_LIMIT: u64 = 10;

/// Returns the local status of all logs of a database.
pub(super) async fn all_statuses(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let database = request.database.clone();
    let statuses = server
        .engine
        .with_all_logs(database, |running| running.participant.status())
        .await?;

    let by_id: Map<String, Json> = statuses
        .into_iter()
        .map(|(log, status)| (log.to_string(), status))
        .collect();
    result(StatusCode::OK, Json::Object(by_id))
}

pub(super) async fn status(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let log = log_name(&request)?;
    let status = server.engine.with_log(log, |running| Ok(running.participant.status()));
    result(StatusCode::OK, status.await?)
}

/// Responds with the entries that `select` picks.
async fn entries(
    server: &DbServer,
    log: LogName,
    select: impl FnOnce(&PersistentState) -> Vec<Arc<ReplicatedLogEntry>> + Send + 'static,
) -> ApiResult {
    result(StatusCode::OK, json!(selected_entries(server, log, select).await?))
}

/// Runs `select` on the stored entries of a log, committed or not. Reading the writes to a shard this way works, but is
/// noted as unsupported.
async fn selected_entries(
    server: &DbServer,
    log: LogName,
    select: impl FnOnce(&PersistentState) -> Vec<Arc<ReplicatedLogEntry>> + Send + 'static,
) -> ApiResult<Vec<Arc<ReplicatedLogEntry>>> {
    let selected = server.engine.with_log(log, |running| {
        Ok((select(&running.participant.persisted), running.is_writable))
    });
    let (entries, is_writable) = selected.await?;

    // Payloads that no client inserted are writes to shards, in a format that is specific to the emulator.
    let has_payload = |entry: &Arc<ReplicatedLogEntry>| matches!(entry.content, EntryContent::Payload(_));
    if !is_writable && entries.iter().any(has_payload) {
        unsupported::note("ArangoDB's format of the log entries of shards");
    }
    Ok(entries)
}

/// Returns the first `limit` entries that have not been compacted.
pub(super) async fn head(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let log = log_name(&request)?;
    let limit = request.number("limit")?.unwrap_or(DEFAULT_LIMIT);
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    entries(&server, log, move |state| {
        state.entries_from(0).take(limit).cloned().collect()
    })
    .await
}

/// Returns the last `limit` entries.
pub(super) async fn tail(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let log = log_name(&request)?;
    let limit = request.number("limit")?.unwrap_or(DEFAULT_LIMIT);
    entries(&server, log, move |state| {
        let end = state.last().index.saturating_add(1);
        state.entries_from(end.saturating_sub(limit)).cloned().collect()
    })
    .await
}

/// Returns the entries from index `start` up to, but not including, `stop`.
pub(super) async fn slice(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let log = log_name(&request)?;
    let start = request.number("start")?.unwrap_or(0);
    let stop = request
        .number("stop")?
        .unwrap_or(start.saturating_add(DEFAULT_LIMIT + 1));

    entries(&server, log, move |state| {
        state
            .entries_from(start)
            .take_while(|entry| entry.index < stop)
            .cloned()
            .collect()
    })
    .await
}

/// Waits until the entry at `first` is committed, and returns committed entries from there on.
pub(super) async fn poll(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let log = log_name(&request)?;
    let first = request.number("first")?.unwrap_or(0);
    let end = first.saturating_add(request.number("limit")?.unwrap_or(DEFAULT_LIMIT));

    let commit = server
        .engine
        .with_log(log.clone(), move |running| running.wait_for_commit(first));
    let commit_index = await_commit(&server, commit.await?).await?.commit_index;

    entries(&server, log, move |state| {
        let requested = state.entries_from(first).take_while(|entry| entry.index < end);
        requested
            .take_while(|entry| entry.index <= commit_index)
            .cloned()
            .collect()
    })
    .await
}

pub(super) async fn entry(server: Arc<DbServer>, request: ApiRequest) -> ApiResult {
    let log = log_name(&request)?;
    let index = request.path_parameter("index");
    let index: u64 = index
        .parse()
        .map_err(|_| ApiError::new(ErrorCode::HttpNotFound, format!("invalid log index '{index}'")))?;

    let entries = selected_entries(&server, log, move |state| Vec::from_iter(state.get(index).cloned()));
    match entries.await?.pop() {
        Some(entry) => result(StatusCode::OK, json!(entry)),
        None => Err(ApiError::NotFound),
    }
}
