//! `/_api/agency/state`, `stores`, `store` and `poll`: the trees and the log of an agent.
//!
//! An agent that does not lead shows a *frozen* tree in `state` and `stores`: the one from its start or from the end of
//! its last leadership. See `spearhead`.

use std::sync::Arc;
use std::time::Duration;

use agencysh_store::Value;
use agencysh_store::timestamp::format_utc_millis;
use axum::http::StatusCode;
use axum::response::Response;
use tokio::time::Instant;

use super::leadership::{leader_term, serving_term};
use crate::agent::Agent;
use crate::agent::raft::{AgencySnapshot, CommittedEntry, CommittedState};
use crate::lock;
use crate::web::{ApiError, ApiRequest, ApiResult, response};

/// Default of the parameter `timeout` of a poll.
const DEFAULT_POLL_SECONDS: f64 = 60.0;
/// Maximum `timeout` of a poll. Disconnected clients are not detected, so a poll must not wait forever.
const MAX_POLL_SECONDS: f64 = 600.0;

/// `GET state`: the committed tree (stale at a follower), the retained log and the oldest snapshot.
pub(super) async fn state(agent: Arc<Agent>, request: ApiRequest) -> ApiResult {
    let needs_leader = request.parameter("redirectToLeader").as_deref() == Some("true");
    if needs_leader && agent.config.size() > 1 {
        leader_term(&agent, &request)?;
    }

    let term = agent.term();
    let frozen = lock(&agent.spearhead).frozen_tree();
    let (index, tree, entries, snapshot) = agent.machine.read(|state| {
        let first = state.first_index();
        let oldest = state.snapshots().find(|snapshot| snapshot.index >= first).cloned();
        let entries: Vec<CommittedEntry> = state.entries_from(0).cloned().collect();
        (state.commit_index(), state.store().root().clone(), entries, oldest)
    });

    let mut body = response::object([
        ("index", index.into()),
        ("term", term.into()),
        ("agency", frozen.unwrap_or(tree)),
        ("log", entries.iter().map(log_document).collect::<Vec<_>>().into()),
    ]);
    if let Some(snapshot) = snapshot {
        body.ensure_object()
            .insert("compaction".into(), snapshot_document(&snapshot));
    }
    Ok(response::value(StatusCode::OK, &body))
}

/// The document key of a log index, padded so that keys sort like indices.
fn key(index: u64) -> Value {
    Value::String(format!("{index:020}").into())
}

/// A document revision; its value has no meaning.
fn revision(index: u64) -> Value {
    Value::String(format!("_d{index:09x}").into())
}

fn log_document(entry: &CommittedEntry) -> Value {
    let CommittedEntry { index, term, entry } = entry;
    response::object([
        ("_key", key(*index)),
        ("_rev", revision(*index)),
        ("term", (*term).into()),
        ("request", entry.request.clone()),
        ("clientId", Value::String(entry.client_id.clone().unwrap_or_default())),
        ("timestamp", Value::String(timestamp(entry.epoch_millis).into())),
        ("epoch_millis", Value::Int(entry.epoch_millis)),
    ])
}

/// The UTC time without fractions of a second.
fn timestamp(epoch_millis: i64) -> String {
    let time = format_utc_millis(epoch_millis).unwrap_or_default();
    let seconds = time.split('.').next().unwrap_or_default();
    format!("{seconds} UTC")
}

fn snapshot_document(snapshot: &AgencySnapshot) -> Value {
    response::object([
        ("_key", key(snapshot.index)),
        ("_rev", revision(snapshot.index)),
        ("readDB", vec![snapshot.tree.clone()].into()),
        ("term", snapshot.term.into()),
        ("version", Value::Int(2)),
    ])
}

/// `GET stores`: the speculative, the committed and the transient tree.
pub(super) fn stores(agent: &Agent) -> Response {
    let frozen = lock(&agent.spearhead).frozen_tree();
    let committed = frozen.unwrap_or_else(|| agent.machine.read(|state| state.store().root().clone()));
    let speculative = lock(&agent.spearhead).tree();
    let transient = lock(&agent.transient).root().clone();
    let body = response::object([
        ("spearhead", vec![speculative].into()),
        ("read_db", vec![committed].into()),
        ("transient", vec![transient].into()),
    ]);
    response::value(StatusCode::OK, &body)
}

/// `POST store`: the tree at a log index.
pub(super) async fn store(agent: Arc<Agent>, mut request: ApiRequest) -> ApiResult {
    // Without a valid index, respond with the current tree, which any index beyond the commit index selects.
    let index = match request.parse_body().await? {
        Ok(Some(Value::Int(index))) => u64::try_from(index).unwrap_or(u64::MAX),
        Ok(_) => u64::MAX,
        Err(_) => return Err(ApiError::InternalWithoutBody),
    };
    let store = agent.machine.read(|state| state.tree_at(index));
    Ok(response::value(StatusCode::OK, &store.read(&["/"])))
}

/// Responds with the entries from an index on; waits for the first one.
pub(super) async fn poll(agent: Arc<Agent>, request: ApiRequest) -> ApiResult {
    let term = serving_term(&agent, &request).await?;
    let index: u64 = request
        .parameter("index")
        .and_then(|text| text.parse().ok())
        .unwrap_or(0);
    let timeout = poll_timeout(&request);

    // The poll is registered before the first check, so that no commit is missed.
    let guard = agent.polls.register(index);
    let mut progress = agent.machine.subscribe_to_commits();
    let mut role = agent.role.subscribe();
    let deadline = Instant::now() + timeout;
    loop {
        let commit_index = progress.borrow_and_update().index;
        if index <= commit_index {
            let mut response = entries_from(&agent, index);
            // Writers wait until this guard is dropped with the response.
            response.extensions_mut().insert(guard);
            return Ok(response);
        }
        if agent.polls.is_full() {
            return Err(ApiError::TooManyPolls);
        }
        if role.borrow_and_update().leader_term() != Some(term) {
            return Err(ApiError::LeaderResigned);
        }

        tokio::select! {
            biased;
            _ = progress.changed() => {}
            _ = role.changed() => {}
            () = tokio::time::sleep_until(deadline) => {
                return Ok(log_response(commit_index, None, Vec::new()));
            }
            () = agent.tasks.shutdown.cancelled() => return Err(ApiError::LeaderResigned),
        }
    }
}

fn poll_timeout(request: &ApiRequest) -> Duration {
    let seconds = request
        .parameter("timeout")
        .and_then(|text| text.parse::<f64>().ok())
        .filter(|seconds| seconds.is_finite())
        .unwrap_or(DEFAULT_POLL_SECONDS);
    Duration::from_secs_f64(seconds.clamp(0.0, MAX_POLL_SECONDS))
}

/// The log from `index` on, or the whole tree if `index` is 0 or the log does not reach back that far.
fn entries_from(agent: &Agent, index: u64) -> Response {
    agent.machine.read(|state| {
        if index == 0 || index < state.first_retained_index() {
            return tree_response(state);
        }
        let entries = state
            .entries_from(index)
            .map(|entry| response::object([("index", entry.index.into()), ("query", entry.entry.request.clone())]));
        log_response(state.commit_index(), Some(index), entries.collect())
    })
}

fn tree_response(state: &CommittedState) -> Response {
    let result = response::object([
        ("commitIndex", state.commit_index().into()),
        ("firstIndex", 0.into()),
        ("readDB", state.store().root().clone()),
    ]);
    response::value(StatusCode::OK, &response::object([("result", result)]))
}

fn log_response(commit_index: u64, first_index: Option<u64>, log: Vec<Value>) -> Response {
    let mut result = response::object([("commitIndex", commit_index.into()), ("log", log.into())]);
    if let Some(index) = first_index {
        result.ensure_object().insert("firstIndex".into(), index.into());
    }

    let body = response::object([
        ("error", Value::Bool(false)),
        ("code", Value::Int(200)),
        ("result", result),
    ]);
    response::value(StatusCode::OK, &body)
}
