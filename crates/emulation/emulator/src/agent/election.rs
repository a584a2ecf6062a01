//! This agent's role in Raft, and the start and end of its leadership.
//!
//! A new leader commits an entry with its id (the `.agency` key), clears the transient store, and resets the spearhead
//! (the tree that includes uncommitted writes) to the committed tree. Requests wait until it has done so. A leader that
//! has had no contact with a majority for longer than the maximum ping interval stops serving requests.
//!
//! Reads are linearizable because a leader responds only while it holds a lease (`Agent::holds_lease`). It holds one if
//! a majority has responded to messages that were *sent* within the last half of the maximum ping interval, during
//! which these agents vote for no other candidate. The time of sending counts, because a leader that was suspended
//! finds old responses in its sockets. A restarted agent respects the last leader's lease, measured from its own start.
//! All of this assumes that clocks run at the same speed.

use std::sync::Arc;
use std::time::Duration;

use openraft::ServerState;
use openraft::raft::VoteRequest;

use super::Agent;
use super::raft::{LogId, NO_NODE, NodeId, RaftCommand, Vote};

/// Lower limit of the interval at which a leader checks that it has a majority.
const MIN_CHECK_INTERVAL: Duration = Duration::from_millis(5);

/// Raft role of an agent.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum RaftRole {
    /// No leader is known.
    Leaderless,
    /// Another agent is the leader, named by its agency id; if it is not in the pool, the id is empty and `endpoint`
    /// is absent.
    Follower { leader: String, endpoint: Option<String> },
    /// This agent was elected for a term, but does not serve clients yet.
    Preparing { term: u64 },
    /// This agent is the leader of a term and serves clients.
    Leader { term: u64 },
}

impl RaftRole {
    /// Id of the known leader, or `""`.
    pub fn leader_id<'a>(&'a self, own_id: &'a str) -> &'a str {
        match self {
            Self::Leaderless => "",
            Self::Follower { leader, .. } => leader,
            Self::Preparing { .. } | Self::Leader { .. } => own_id,
        }
    }

    /// The term, if this agent is the leader.
    pub fn leader_term(&self) -> Option<u64> {
        match self {
            Self::Preparing { term } | Self::Leader { term } => Some(*term),
            Self::Leaderless | Self::Follower { .. } => None,
        }
    }
}

/// Updates the agent's [`RaftRole`] from openraft's state, until openraft ends.
///
/// While openraft considers this agent the leader, there are three cases. If the agent has resigned in this term,
/// openraft is asked to step down until it does. If the leadership is new, it is prepared in another task. Otherwise
/// the agent resigns once it has lost its majority; no event announces that, so the loop also runs on a timer.
pub(super) async fn track_role(agent: Arc<Agent>) {
    let mut metrics = agent.raft.server_metrics();
    let mut resigned = agent.resigned_term.subscribe();
    let interval = agent.config.heartbeat().max(MIN_CHECK_INTERVAL);
    let mut clock = tokio::time::interval(interval);
    clock.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);

    loop {
        let (state, term, leader) = {
            let current = metrics.borrow_and_update();
            (current.state, current.vote.leader_id().term, current.current_leader)
        };
        let is_leader = state == ServerState::Leader && leader == Some(agent.node_id);

        if is_leader && *resigned.borrow_and_update() == Some(term) {
            agent.set_role(RaftRole::Leaderless);
            step_down(&agent, term).await;
        } else if is_leader {
            if agent.role().leader_term() != Some(term) {
                agent.set_role(RaftRole::Preparing { term });
                agent.peers.reset();
                let new_leader = agent.clone();
                agent.tasks.spawn(async move { prepare(&new_leader, term).await });
            } else if !agent.has_majority() {
                agent.resign(term);
                // The agent steps down without waiting for the next tick.
                continue;
            }
        } else {
            agent.set_role(non_leader_role(&agent, leader));
        }

        tokio::select! {
            biased;
            changed = metrics.changed() => if changed.is_err() {
                agent.set_role(RaftRole::Leaderless);
                return;
            },
            _ = clock.tick() => {}
            _ = resigned.changed() => {}
        }
    }
}

/// The role of an agent that does not lead, given the leader that openraft reports.
fn non_leader_role(agent: &Agent, leader: Option<NodeId>) -> RaftRole {
    let Some(leader) = leader.filter(|leader| *leader != agent.node_id) else {
        return RaftRole::Leaderless;
    };
    match agent.pool.member(leader) {
        Some((id, endpoint)) => RaftRole::Follower {
            leader: id,
            endpoint: Some(endpoint),
        },
        None => RaftRole::Follower {
            leader: String::new(),
            endpoint: None,
        },
    }
}

/// Logs the new leadership. Its commit also commits all earlier entries, so the agent can serve then.
async fn prepare(agent: &Arc<Agent>, term: u64) {
    let command = RaftCommand::Lead {
        term,
        entry: Arc::new(agent.leadership_entry(term)),
    };
    match agent.raft.client_write(command).await {
        Ok(_) => agent.start_serving(term),
        Err(error) => log_debug!("leadership was not logged error={error} term={term:?}"),
    }
}

/// Makes openraft step down, which it never does by itself, by voting for a nonexistent node in the next term. openraft
/// rejects that vote during the leader's own lease, so the caller has to retry.
async fn step_down(agent: &Agent, term: u64) {
    // A vote is granted only to a candidate whose log is up to date.
    let beyond_any_log = LogId {
        leader_id: openraft::CommittedLeaderId::new(u64::MAX, NO_NODE),
        index: u64::MAX,
    };
    let request = VoteRequest {
        vote: Vote::new(term + 1, NO_NODE),
        last_log_id: Some(beyond_any_log),
    };
    if let Err(error) = agent.raft.vote(request).await {
        log_debug!("leadership was not given up error={error} term={term:?}");
    }
}
