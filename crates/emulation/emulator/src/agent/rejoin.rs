//! An agent that comes back under its old id without its data.
//!
//! It has forgotten its votes and the entries that it acknowledged, so its vote could elect a leader that lacks
//! committed entries. Until it has everything that is committed, it does not stand for election, and votes only for a
//! candidate whose log is the newest among all agents.
//!
//! The agent learns of its loss through gossip, in which running agents report their commit index. The file `rejoining`
//! in its directory preserves this state across restarts.

use std::sync::Mutex;
use std::time::Duration;

use axum::http::Method;
use openraft::error::RaftError;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse};
use tokio::sync::watch;
use tokio::time::Instant;

use super::Agent;
use super::raft::network::{LAST_LOG_ROUTE, PRIVATE_PREFIX};
use super::raft::{LogId, NodeId, TypeConfig};
use crate::lock;

/// Timeout of a request for the last log entry of another agent.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

/// Progress of an agent that is catching up.
pub(super) struct Rejoin {
    finished: watch::Sender<bool>,
    /// The time when a message from the leader first showed that no committed entry is missing.
    first_contact: Mutex<Option<Instant>>,
}

impl Rejoin {
    pub(super) fn new(rejoins: bool) -> Self {
        Self {
            finished: watch::Sender::new(!rejoins),
            first_contact: Mutex::default(),
        }
    }

    fn is_finished(&self) -> bool {
        *self.finished.borrow()
    }

    /// Waits until the agent has caught up; forever if it stops before that.
    pub(super) fn finished(&self) -> impl Future<Output = ()> + Send + 'static {
        let mut finished = self.finished.subscribe();
        async move {
            // The sender was dropped: the agent stopped before it caught up.
            if finished.wait_for(|finished| *finished).await.is_err() {
                std::future::pending().await
            }
        }
    }
}

impl Agent {
    /// Passes a message from the leader to openraft. The agent has caught up when it has all entries that the leader
    /// has committed, and the leader has received all acknowledgements from before the loss.
    pub(super) async fn append_entries(
        &self,
        message: AppendEntriesRequest<TypeConfig>,
    ) -> Result<AppendEntriesResponse<NodeId>, RaftError<NodeId>> {
        let last = message.entries.last().map(|entry| entry.log_id).or(message.prev_log_id);
        let has_everything = match (last, message.leader_commit) {
            (Some(last), Some(committed)) => last >= committed,
            _ => false,
        };
        *lock(&self.leader_heard_at) = Instant::now();
        let response = self.raft.append_entries(message).await?;

        if !self.rejoin.is_finished() && response == AppendEntriesResponse::Success && has_everything {
            // Acknowledgements from before the loss get the duration of a lease to reach the leader.
            let first = *lock(&self.rejoin.first_contact).get_or_insert_with(Instant::now);
            if first.elapsed() >= self.config.lease() {
                log_info!("agent {} has caught up after the loss of its data", self.config.id);
                self.raft.runtime_config().elect(true);
                self.rejoin.finished.send_replace(true);
            }
        }

        Ok(response)
    }

    /// Returns whether the agent may vote for a candidate with this last log entry.
    pub(super) async fn may_vote(&self, candidate_last: Option<LogId>) -> bool {
        if self.rejoin.is_finished() {
            return true;
        }

        let target = format!("{PRIVATE_PREFIX}{LAST_LOG_ROUTE}");
        for (id, endpoint) in self.pool.members() {
            if id == self.config.id {
                continue;
            }
            let response = self
                .peer_client
                .send_json::<Option<LogId>>(&endpoint, Method::GET, &target, None::<&()>, REQUEST_TIMEOUT)
                .await;
            // An agent that does not respond may have a newer log.
            let Ok((status, last)) = response else {
                return false;
            };
            let is_candidate_up_to_date = status.is_success() && last <= candidate_last;
            if !is_candidate_up_to_date {
                return false;
            }
        }

        true
    }
}
