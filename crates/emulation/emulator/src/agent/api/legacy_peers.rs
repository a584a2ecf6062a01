//! Agent-to-agent endpoints of the original protocol.
//!
//! The emulated agents use only `gossip`; their Raft messages go to `peers`. A client of the other endpoints is a
//! foreign agent: it gets valid responses, but no vote and no log entries, and is not added to the pool.

use std::sync::Arc;

use axum::http::StatusCode;
use axum::response::Response;
use serde_json::{Value as Json, json};

use crate::agent::Agent;
use crate::agent::gossip::GossipMessage;
use crate::web::{ApiError, ApiRequest, ApiResult, response};

/// The agent's identity, which most responses contain.
fn identity(agent: &Agent) -> Json {
    json!({ "id": agent.config.id, "endpoint": agent.endpoint() })
}

fn has_parameters(request: &ApiRequest, names: &[&str]) -> bool {
    names.iter().all(|name| request.parameter(name).is_some())
}

async fn parse_json(request: &mut ApiRequest) -> ApiResult<Json> {
    let body = request.parse_body().await?.map_err(|_| ApiError::BadParameter)?;
    Ok(body.map_or(Json::Null, Json::from))
}

fn deny_vote(agent: &Agent) -> Response {
    let mut body = identity(agent);
    body["term"] = agent.term().into();
    body["voteGranted"] = false.into();
    response::ok(&body)
}

/// Foreign agents get no vote.
pub(super) fn request_vote(agent: &Agent, request: &ApiRequest) -> Response {
    if has_parameters(request, &["term", "candidateId", "prevLogIndex", "prevLogTerm"]) {
        deny_vote(agent)
    } else {
        response::ok(&identity(agent))
    }
}

/// A candidate's vote request to the whole pool.
pub(super) async fn notify_all(agent: Arc<Agent>, request: ApiRequest) -> ApiResult {
    if has_parameters(&request, &["term", "agencyId"]) {
        Ok(deny_vote(&agent))
    } else {
        Err(ApiError::BadParameter)
    }
}

/// Rejects the entries of a foreign leader.
pub(super) async fn append_entries(agent: Arc<Agent>, mut request: ApiRequest) -> ApiResult {
    let parameters = ["term", "leaderId", "prevLogIndex", "prevLogTerm", "leaderCommit"];
    if !has_parameters(&request, &parameters) {
        return Err(ApiError::BadParameter);
    }
    let Json::Array(entries) = parse_json(&mut request).await? else {
        return Err(ApiError::BadParameter);
    };

    let sent_at = request
        .parameter("senderTimeStamp")
        .and_then(|text| text.parse::<u64>().ok());
    let mut body = if entries.is_empty() {
        json!({})
    } else {
        identity(&agent)
    };
    body["success"] = false.into();
    body["term"] = agent.term().into();
    body["senderTimeStamp"] = sent_at.unwrap_or(0).into();
    Ok(response::ok(&body))
}

/// Members of the pool receive its endpoints, and can announce a new endpoint of their own. Others are rejected,
/// because the pool is complete from the start. The commit index tells an agent with no data that it has lost its data,
/// so the index is not sent to an agent that is still starting for the first time.
pub(super) async fn gossip(agent: Arc<Agent>, mut request: ApiRequest) -> ApiResult {
    let message = serde_json::from_value(parse_json(&mut request).await?);
    let GossipMessage {
        id,
        endpoint,
        incarnations,
        ..
    } = message.map_err(|_| ApiError::BadParameter)?;
    if !agent.config.pool.iter().any(|(member, _)| *member == id) {
        // arangod sends the body of a 403 with status 500.
        let mut refusal = ApiError::forbidden("agency pool is complete").into_response();
        *refusal.status_mut() = StatusCode::INTERNAL_SERVER_ERROR;
        return Ok(refusal);
    }

    super::config::change_endpoint(&agent, &id, &endpoint).await?;

    // An incarnation is the random id of one run of an agent. If it is unchanged, the sender has not been restarted.
    let incarnation = agent.config.incarnations.get(&id);
    let is_starting = incarnation.is_some() && incarnations.get(&id) == incarnation;
    let commit_index = if is_starting {
        None
    } else {
        Some(agent.machine.read(|state| state.commit_index()))
    };

    Ok(response::ok(&json!(GossipMessage {
        id: agent.config.id.clone(),
        endpoint: agent.endpoint(),
        pool: agent.pool.members().into_iter().collect(),
        incarnations: Default::default(),
        commit_index,
    })))
}

/// Checks and ignores a foreign leader's configuration.
pub(super) async fn inform(agent: Arc<Agent>, mut request: ApiRequest) -> ApiResult {
    type TypeCheck = fn(&Json) -> bool;

    let message = parse_json(&mut request).await?;
    let members: [(&str, TypeCheck); 7] = [
        ("id", Json::is_string),
        ("term", Json::is_number),
        ("active", Json::is_array),
        ("pool", Json::is_object),
        ("min ping", Json::is_number),
        ("max ping", Json::is_number),
        ("timeoutMult", Json::is_number),
    ];
    match members.iter().find(|(name, has_type)| !has_type(&message[*name])) {
        Some((name, _)) => Err(ApiError::invalid_request(format!("message has no valid {name}"))),
        None => Ok(response::ok(&identity(&agent))),
    }
}

/// Responds with the pool if there is a leader.
pub(super) fn active_agents(agent: &Agent) -> Response {
    let mut body = identity(agent);
    if !agent.role().leader_id(&agent.config.id).is_empty() {
        body["active"] = agent.pool.to_json();
    }
    response::ok(&body)
}
