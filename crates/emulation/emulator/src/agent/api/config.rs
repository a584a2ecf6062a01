//! `/_api/agency/config`.
//!
//! Every method responds with the agent's configuration and Raft state, and the leader adds the progress of each agent.
//! Changed supervision settings apply to this agent only, whereas the leader replicates a new endpoint through the log.

use std::sync::Arc;
use std::time::Duration;

use agencysh_model::SupervisionConfig;
use agencysh_store::{LogEntry, Value};
use axum::http::Method;
use serde_json::{Map, Value as Json, json};
use tokio::time::Instant;

use crate::agent::{Agent, RaftRole, node_id, now_millis};
use crate::web::service::{ApiRequest, is_agent_endpoint};
use crate::web::{ApiError, ApiResult, response};
use crate::{ARANGODB_VERSION, lock};

/// Responds with the configuration. `PUT` first changes the supervision settings, and `POST` an agent's endpoint.
pub(super) async fn config(agent: Arc<Agent>, mut request: ApiRequest) -> ApiResult {
    if request.method != Method::GET {
        let body = request
            .parse_body()
            .await?
            .map_err(|error| ApiError::internal(error.to_string()))?
            .unwrap_or_default();
        if request.method == Method::PUT {
            change_supervision(&agent, body)?;
        } else {
            post_endpoint(&agent, &body).await?;
        }
    }

    Ok(response::ok(&describe(&agent)))
}

/// Handles the body of `PUT`; anything but an object is ignored.
fn change_supervision(agent: &Agent, body: Value) -> ApiResult<()> {
    if body.as_object().is_some() {
        let mut settings = lock(&agent.supervision);
        *settings = with_changes(&settings, &body.into())?;
    }
    Ok(())
}

/// Handles the body of `POST`: `{ID: ENDPOINT}`.
async fn post_endpoint(agent: &Agent, body: &Value) -> ApiResult<()> {
    let change = body.as_object().and_then(|pairs| pairs.iter().next());
    let Some((id, Value::String(endpoint))) = change else {
        let message = "expecting an object with the id and the endpoint of an agent";
        return Err(ApiError::internal(message));
    };

    // A follower learns the endpoint from the log. Only the agent that moved announces it to everyone, by gossip.
    if matches!(agent.role(), RaftRole::Follower { .. }) {
        return Ok(());
    }
    change_endpoint(agent, id, endpoint).await
}

/// Applies known settings of the right type and ignores others.
fn with_changes(old: &SupervisionConfig, changes: &Json) -> ApiResult<SupervisionConfig> {
    let adds_follower = changes["failedLeaderAddsFollower"].as_bool();
    Ok(SupervisionConfig {
        ok_threshold: changes["okThreshold"].as_f64().unwrap_or(old.ok_threshold),
        grace_period: changes["gracePeriod"].as_f64().unwrap_or(old.grace_period),
        delay_add_follower: delay(changes, "delayAddFollower")?.unwrap_or(old.delay_add_follower),
        delay_failed_follower: delay(changes, "delayFailedFollower")?.unwrap_or(old.delay_failed_follower),
        failed_leader_adds_follower: adds_follower.unwrap_or(old.failed_leader_adds_follower),
        ..old.clone()
    })
}

/// The setting `key` in whole seconds, if it is a number.
fn delay(changes: &Json, key: &str) -> ApiResult<Option<u64>> {
    match changes[key].as_f64() {
        Some(seconds) if seconds < 0.0 => Err(ApiError::internal(format!("{key} must not be negative"))),
        // The cast saturates.
        seconds => Ok(seconds.map(|seconds| seconds as u64)),
    }
}

/// Changes the endpoint of an agent; unknown agents are ignored. The leader also logs it for agents that are not
/// available.
pub(super) async fn change_endpoint(agent: &Agent, id: &str, endpoint: &str) -> ApiResult<()> {
    if agent.pool.member(node_id(id)).is_none() {
        return Ok(());
    }
    if !is_agent_endpoint(endpoint) {
        let message = "an endpoint begins with tcp:// or ssl:// and has a port";
        return Err(ApiError::internal(message));
    }

    agent.pool.update_endpoints(&json!({ "pool": { id: endpoint } }));
    let RaftRole::Leader { term } = agent.role() else {
        return Ok(());
    };

    // The log lacks the endpoint after a failed attempt, or if this agent was not the leader when it adopted it.
    let committed = agent.machine.read(|state| state.store());
    if committed.get("/.agency/pool").map(Json::from) == Some(agent.pool.to_json()) {
        return Ok(());
    }

    let logged = agent.write_speculatively(term, |store, _| {
        // The configuration is read here, so that the last of several announcements has all endpoints.
        let configuration = agent.current_config().to_json(agent.restarted, agent.pool.version());
        let request = Value::from(json!({ ".agency": configuration }));
        if let Value::Object(operations) = &request {
            // Setting a plain value cannot fail.
            let _ = store.apply(operations);
        }

        let entry = LogEntry {
            request,
            client_id: None,
            epoch_millis: now_millis(),
        };
        Ok((vec![entry], ()))
    })?;

    agent.wait_for_commit(logged.depends_on_index, Some(term)).await?;
    Ok(())
}

/// The response body of all methods.
fn describe(agent: &Agent) -> Json {
    let role = agent.role();
    let (commit_index, last_compaction_at, next_compaction_after) = agent.machine.read(|state| {
        (
            state.commit_index(),
            state.last_compaction_at(),
            state.next_compaction_after(),
        )
    });

    let mut body = json!({
        "term": agent.term(),
        "leaderId": agent.reported_leader(&role),
        "commitIndex": commit_index,
        "lastCompactionAt": last_compaction_at,
        "nextCompactionAfter": next_compaction_after,
        "configuration": agent.current_config().to_json(agent.restarted, agent.pool.version()),
        "engine": "rocksdb",
        "version": ARANGODB_VERSION,
    });
    if role.leader_term().is_some() {
        body["lastAcked"] = Json::Object(last_acked(agent, commit_index));
    }
    body
}

/// Seconds since the last response of each agent, and how much of the log it has.
fn last_acked(agent: &Agent, commit_index: u64) -> Map<String, Json> {
    let leadership_age = agent.peers.leadership_age();
    let mut acked = Map::new();
    for (id, _) in &agent.config.pool {
        let progress = if *id == agent.config.id {
            json!({ "lastAckedTime": 0.0, "lastAckedIndex": commit_index })
        } else {
            let contact = agent.peers.contact(node_id(id));
            json!({
                "lastAckedTime": seconds_since(contact.last_acknowledgement, leadership_age),
                "lastAckedIndex": agent.machine.to_agency_index(contact.match_index),
                "lastAppend": seconds_since(contact.last_append, leadership_age),
            })
        };
        acked.insert(id.clone(), progress);
    }
    acked
}

/// Seconds since a contact, to the millisecond; since the start of the leadership if there was none.
fn seconds_since(contact: Option<Instant>, leadership_age: Duration) -> f64 {
    let age = contact.map_or(leadership_age, |contact| contact.elapsed());
    age.as_millis() as f64 / 1000.0
}
