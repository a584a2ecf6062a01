//! Decides whether this agent may serve a request: only the leader does, and for most requests it needs the lease.

use agencysh_client::http::to_url;

use crate::agent::{Agent, RaftRole};
use crate::web::{ApiError, ApiRequest, ApiResult};

/// The term of a leader. Other agents redirect the request for `path` to the leader, if they know it.
fn term_or_redirect(role: &RaftRole, path: &str) -> ApiResult<u64> {
    match role {
        RaftRole::Leader { term } | RaftRole::Preparing { term } => Ok(*term),
        RaftRole::Follower {
            endpoint: Some(endpoint),
            ..
        } => Err(ApiError::Redirect {
            location: format!("{}{path}", to_url(endpoint)),
        }),
        RaftRole::Follower { .. } | RaftRole::Leaderless => Err(ApiError::NoLeader),
    }
}

/// The term in which this agent is the leader, even if it does not serve clients yet.
pub(super) fn leader_term(agent: &Agent, request: &ApiRequest) -> ApiResult<u64> {
    term_or_redirect(&agent.role(), &request.path.text)
}

/// The term in which this agent is the leader and no other agent can be. Waits while a new leader
/// prepares, and until a majority has confirmed the lease. A leader without a majority resigns.
pub(super) async fn serving_term(agent: &Agent, request: &ApiRequest) -> ApiResult<u64> {
    let mut role = agent.role.subscribe();
    loop {
        let current = role.borrow_and_update().clone();
        let term = term_or_redirect(&current, &request.path.text)?;
        if current == (RaftRole::Leader { term }) {
            if agent.holds_lease(term) {
                return Ok(term);
            }
            if !agent.has_majority() {
                agent.resign(term);
                return Err(ApiError::NoLeader);
            }
        }

        // No event reports the loss of the majority, so a timer is needed.
        tokio::select! {
            biased;
            _ = role.changed() => {}
            () = agent.peers.wait_for_response() => {}
            () = tokio::time::sleep(agent.config.heartbeat()) => {}
            () = agent.tasks.shutdown.cancelled() => return Err(ApiError::ShuttingDown),
        }
    }
}
