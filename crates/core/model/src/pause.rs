//! The pause in the health checks of the supervision after an election (cluster-model.md, "Leadership-change grace").
//!
//! Heartbeats are not replicated. A new leader therefore checks no server until it has had a heartbeat from all of
//! them, or has been the leader for a while. If a server has died together with the former leader, nothing fails over
//! in that time.

use std::time::Duration;

use crate::{Role, Server, Snapshot};

/// The longest time that a new leader waits for heartbeats.
const MAX_PAUSE: Duration = Duration::from_secs(55);

/// A second limit, as a multiple of the grace period of the supervision.
const MAX_PAUSE_GRACE_PERIODS: f64 = 5.5;

const GRACE_PERIOD_PATH: &str = "/configuration/supervision grace period";

/// Returns how long a new leader waits for heartbeats at most, given the grace period in seconds.
pub fn pause_after_election(grace_period: f64) -> Duration {
    let limit = Duration::try_from_secs_f64(MAX_PAUSE_GRACE_PERIODS * grace_period);
    limit.map_or(MAX_PAUSE, |limit| limit.min(MAX_PAUSE))
}

impl Snapshot {
    /// Returns whether a new leader would wait for one of the servers. Only then does its election matter.
    pub fn lacks_heartbeats(&self) -> bool {
        self.monitored_servers().any(|server| server.is_down())
    }

    /// If a new leader is still waiting for heartbeats, returns the time that its pause will last at most.
    pub fn supervision_pause(&self) -> Option<Duration> {
        let elected = self.elected?;
        let leader = self.agents.leader()?;
        let grace_period = leader.config.get(GRACE_PERIOD_PATH);
        let grace_period = grace_period.and_then(|seconds| serde_json::Value::from(seconds).as_f64());
        let pause = grace_period.map_or(MAX_PAUSE, pause_after_election);

        // A health record that this leader has written shows that the pause is over.
        let is_checked = |server: Server<'_>| {
            let written = server.health().at("Timestamp").unrecorded().time();
            written.is_some_and(|written| written > elected)
        };
        if !self.lacks_heartbeats() || self.monitored_servers().any(is_checked) {
            return None;
        }
        self.until(elected.checked_add(pause))
    }

    fn monitored_servers(&self) -> impl Iterator<Item = Server<'_>> {
        let roles = Role::IN_CLUSTER.into_iter();
        roles.flat_map(|role| self.tree.planned_servers(role))
    }
}
