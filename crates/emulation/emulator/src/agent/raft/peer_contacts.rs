//! Responses of the other agents to this leader.

use std::collections::HashMap;
use std::sync::Mutex;
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;

use super::NodeId;
use crate::lock;

/// Last contacts with the other agents during a leadership.
#[derive(Debug, Default)]
pub struct PeerContacts {
    leadership: Mutex<LeadershipContacts>,
    response_received: Notify,
}

#[derive(Debug, Default)]
struct LeadershipContacts {
    since: Option<Instant>,
    contacts: HashMap<NodeId, PeerContact>,
}

/// Last contact with one agent.
#[derive(Clone, Copy, Debug, Default)]
pub struct PeerContact {
    /// The send time of the last message that got a response, including heartbeats. The time of the response would be
    /// wrong, because a process that was suspended reads outdated responses.
    pub last_response: Option<Instant>,
    /// When log entries were last sent.
    pub last_append: Option<Instant>,
    /// When log entries were last acknowledged.
    pub last_acknowledgement: Option<Instant>,
    /// Highest index of openraft's log that the agent is known to have.
    pub match_index: u64,
}

impl PeerContacts {
    /// Called before log entries are sent to `peer`.
    pub fn record_append(&self, peer: NodeId) {
        lock(&self.leadership).contacts.entry(peer).or_default().last_append = Some(Instant::now());
    }

    /// Records the response of `peer` to a message that was sent at `sent`. `acknowledged` is the last log index in the
    /// message; absent for a heartbeat.
    pub fn record_response(&self, peer: NodeId, sent: Instant, acknowledged: Option<u64>) {
        let mut leadership = lock(&self.leadership);
        let contact = leadership.contacts.entry(peer).or_default();
        contact.last_response = contact.last_response.max(Some(sent));
        if let Some(index) = acknowledged {
            contact.last_acknowledgement = Some(Instant::now());
            contact.match_index = contact.match_index.max(index);
        }
        drop(leadership);
        self.response_received.notify_waiters();
    }

    /// Waits for the next response of any agent.
    pub async fn wait_for_response(&self) {
        self.response_received.notified().await;
    }

    /// Called at the start of a leadership.
    pub fn reset(&self) {
        let since = Some(Instant::now());
        *lock(&self.leadership) = LeadershipContacts {
            since,
            contacts: HashMap::new(),
        };
    }

    /// Time since the start of the last leadership.
    pub fn leadership_age(&self) -> Duration {
        lock(&self.leadership)
            .since
            .map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Last contact with `peer`.
    pub fn contact(&self, peer: NodeId) -> PeerContact {
        lock(&self.leadership).contacts.get(&peer).copied().unwrap_or_default()
    }

    /// Number of other agents that responded to a message sent within the last `period`.
    pub fn count_responding_within(&self, period: Duration) -> usize {
        lock(&self.leadership)
            .contacts
            .values()
            .filter(|contact| contact.last_response.is_some_and(|at| at.elapsed() <= period))
            .count()
    }
}
