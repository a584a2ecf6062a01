//! openraft's messages from other agents.

use std::sync::Arc;

use axum::http::HeaderMap;
use axum::http::request::Parts;
use openraft::raft::{AppendEntriesRequest, VoteRequest};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::agent::Agent;
use crate::agent::raft::network::{PRIVATE_PREFIX, RAFT_ADDRESS, SnapshotHeader};
use crate::agent::raft::{NodeId, Snapshot, TypeConfig, decode_any_depth, decode_state};
use crate::web::auth::{self, AccessRights};
use crate::web::{ApiError, ApiRequest, ApiResult, body, response};

/// Log entries or a heartbeat from the leader.
pub(super) async fn append_entries(agent: Arc<Agent>, request: ApiRequest) -> ApiResult {
    let message: AppendEntriesRequest<TypeConfig> = decode(&agent, request).await?;
    respond(agent.append_entries(message).await)
}

/// A candidate's vote request. An agent that has lost its data may have to abstain; see `rejoin`.
pub(super) async fn request_vote(agent: Arc<Agent>, request: ApiRequest) -> ApiResult {
    let message: VoteRequest<NodeId> = decode(&agent, request).await?;
    if !agent.may_vote(message.last_log_id).await {
        return Err(ApiError::Starting);
    }

    let response = agent.raft.vote(message.clone()).await;
    respond(response.inspect(|response| agent.trace.vote_requested(&message, response)))
}

/// The position of the last log entry, for an agent that has lost its data.
pub(super) fn last_log_id(agent: &Agent) -> ApiResult {
    respond(Ok::<_, std::convert::Infallible>(agent.raft_log.last_log_id()))
}

/// A complete snapshot: a line of JSON with its metadata, then the state.
pub(super) async fn install_snapshot(agent: Arc<Agent>, request: ApiRequest) -> ApiResult {
    check_address(&agent, &request)?;
    let decoded = body::decode(request.body()?, decode_state::<SnapshotHeader>).await?;
    let (header, state) = decoded.map_err(|_| ApiError::BadParameter)?;

    let snapshot = Snapshot {
        meta: header.meta,
        snapshot: Box::new(Arc::new(state)),
    };
    respond(agent.raft.install_full_snapshot(header.vote, snapshot).await)
}

/// Returns whether a request comes from another agent of this agency.
pub(in crate::agent) fn is_peer(agent: &Agent, head: &Parts) -> bool {
    head.uri.path().starts_with(PRIVATE_PREFIX)
        && is_addressed_to(agent, &head.headers)
        && auth::authenticate(agent.config.authentication.as_ref(), None, head) == Ok(AccessRights::Superuser)
}

fn is_addressed_to(agent: &Agent, headers: &HeaderMap) -> bool {
    headers
        .get(&RAFT_ADDRESS)
        .is_some_and(|address| address.as_bytes() == agent.raft_address.as_bytes())
}

/// Ports are reused, so a message may be meant for an agent that no longer exists.
fn check_address(agent: &Agent, request: &ApiRequest) -> ApiResult<()> {
    if is_addressed_to(agent, &request.headers) {
        Ok(())
    } else {
        Err(ApiError::WrongRecipient)
    }
}

/// Checks that a message is meant for this agent, and parses its body.
async fn decode<T: DeserializeOwned + Send + 'static>(agent: &Agent, request: ApiRequest) -> ApiResult<T> {
    check_address(agent, &request)?;
    let decoded = body::decode(request.body()?, |bytes| decode_any_depth(bytes)).await?;
    decoded.map_err(|_| ApiError::BadParameter)
}

fn respond<T: Serialize, E: std::fmt::Display>(result: Result<T, E>) -> ApiResult {
    let response = result.map_err(|error| ApiError::internal(error.to_string()))?;
    let body = serde_json::to_vec(&response).map_err(|error| ApiError::internal(error.to_string()))?;
    Ok(response::raw_json(body))
}
