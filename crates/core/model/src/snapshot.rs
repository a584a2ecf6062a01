//! A cluster at one moment: its tree, its agents, and the time.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use agencysh_store::Value;
use serde::{Deserialize, Serialize};

use crate::{Gap, Tree, paths};

/// The attributes that hold times of past events, by parent path. Other times, such as a lock's end, are in the future.
const PAST_TIMESTAMPS: [(&str, &[&str]); 7] = [
    (paths::SUPERVISION, &["Timestamp"]),
    (paths::HEALTH, &["Timestamp", "LastAckedTime"]),
    (paths::REGISTERED_SERVERS, &["timestamp"]),
    (paths::TODO_JOBS, &["timeCreated"]),
    (paths::PENDING_JOBS, &["timeCreated", "timeStarted"]),
    (paths::FINISHED_JOBS, &["timeFinished"]),
    (paths::FAILED_JOBS, &["timeFinished"]),
];

/// A live cluster or a dump, as it was read.
#[derive(Clone, Debug, Default)]
pub struct Snapshot {
    /// The tree.
    pub tree: Tree,
    /// When the tree was read, on the clock of the cluster; `None` if that is unknown.
    pub now: Option<SystemTime>,
    /// The time of this machine at that moment; `None` for a dump.
    pub local_time: Option<SystemTime>,
    /// The agents; none if they are not known, as for a dump of the tree alone.
    pub agents: Agents,
    /// The log index of the tree, if it is known.
    pub index: Option<u64>,
    /// What could not be read.
    pub gaps: Vec<Gap>,
    /// The times of the restarts in the log, oldest first, by server id. Empty unless the log has been read.
    pub restarts: BTreeMap<String, Vec<SystemTime>>,
    /// When the leader was elected. It is `None` unless the log has been read, and shows an election.
    pub elected: Option<SystemTime>,
    /// An id that the reader has taken from `Sync/LatestID` for a new job.
    pub reserved_id: Option<u64>,
}

/// The members of the agency.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct Agents {
    /// The id of the leader, as reported by a majority or by the agents reachable through a forwarded port.
    pub leader_id: Option<String>,
    /// Each agent.
    pub agents: Vec<AgentState>,
    /// True if access is through a forwarded port or a coordinator, so the addresses in the tree may be unreachable.
    pub is_indirect: bool,
}

/// The state that an agent reports.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct AgentState {
    /// Such as `AGNT-` and a UUID.
    pub id: String,
    /// Its endpoint in the pool.
    pub endpoint: String,
    /// True if it has responded, or if another server reports it as working. See also [`AgentState::is_unknown`].
    pub reachable: bool,
    /// True if a majority reports it as the leader.
    pub leading: bool,
    /// The id of the leader according to this agent.
    pub leader_id: Option<String>,
    /// Its Raft term.
    pub term: Option<u64>,
    /// Its Raft commit index.
    pub commit_index: Option<u64>,
    /// Why it has not responded.
    pub error: Option<String>,
    /// Its response to `GET /_api/agency/config`.
    #[serde(skip)]
    pub config: Tree,
}

impl AgentState {
    /// Reads the response of an agent to `GET /_api/agency/config`, or the reason why there is none.
    pub fn new(id: String, endpoint: String, config: Result<Value, String>) -> Self {
        let error = config.as_ref().err().cloned();
        let config = Tree::new(config.unwrap_or_default());
        Self {
            id,
            endpoint,
            reachable: error.is_none(),
            leading: false,
            leader_id: config
                .string("/leaderId")
                .filter(|id| !id.is_empty())
                .map(str::to_owned),
            term: config.number("/term"),
            commit_index: config.number("/commitIndex"),
            error,
            config,
        }
    }

    /// The state of an agent that is unreachable from here, as another server reports it: working, or with a `problem`.
    pub fn reported(id: String, endpoint: String, leader_id: Option<String>, problem: Option<String>) -> Self {
        let reachable = problem.is_none();
        let leader_id = if reachable { leader_id } else { None };
        Self {
            id,
            endpoint,
            reachable,
            leader_id,
            error: problem,
            ..Self::default()
        }
    }

    /// Returns whether the agent is unreachable from here and no server reports on it. It may well be working.
    pub fn is_unknown(&self) -> bool {
        !self.reachable && self.error.is_none()
    }
}

impl Agents {
    /// Describes an agency whose agents were queried directly. The leader is the one that more than half of all agents
    /// name, where those that have not responded count towards the total.
    pub fn new(agents: Vec<AgentState>) -> Self {
        let votes: Vec<&String> = agents.iter().filter_map(|agent| agent.leader_id.as_ref()).collect();
        let winner = votes.iter().find(|id| {
            let votes_for_id = votes.iter().filter(|vote| vote == id).count();
            votes_for_id * 2 > agents.len()
        });
        let leader_id = winner.map(|id| id.to_string());

        Self {
            is_indirect: false,
            ..Self::indirect(agents, leader_id)
        }
    }

    /// Describes an agency in which only some agents can be queried. The leader is the one that they report.
    pub fn indirect(mut agents: Vec<AgentState>, leader_id: Option<String>) -> Self {
        for agent in &mut agents {
            agent.leading = leader_id.as_ref() == Some(&agent.id);
        }
        Self {
            leader_id,
            agents,
            is_indirect: true,
        }
    }

    /// The leader.
    pub fn leader(&self) -> Option<&AgentState> {
        self.agents.iter().find(|agent| agent.leading)
    }

    /// Returns whether the leader was started without a supervision.
    pub fn is_supervision_disabled(&self) -> bool {
        self.leader()
            .is_some_and(|leader| leader.config.node("/configuration/supervision").boolean() == Some(false))
    }
}

impl Snapshot {
    /// The snapshot of a dump. If the dump does not say when it was `taken`, its latest event counts as the present.
    pub fn of_dump(root: Value, taken: Option<SystemTime>, agents: Agents) -> Self {
        let tree = Tree::excerpt(root);
        let now = taken.or_else(|| latest_event(&tree));
        Self {
            tree,
            now,
            agents,
            ..Self::default()
        }
    }

    /// The time since an event; `None` if the event is in the future, or if a time is unknown.
    pub fn since(&self, time: Option<SystemTime>) -> Option<Duration> {
        self.now?.duration_since(time?).ok()
    }

    /// The time until an event; `None` if it has passed, or if a time is unknown.
    pub fn until(&self, time: Option<SystemTime>) -> Option<Duration> {
        time?.duration_since(self.now?).ok()
    }
}

/// Returns the latest of all `PAST_TIMESTAMPS` in the tree. The dump cannot have been taken before that time.
fn latest_event(tree: &Tree) -> Option<SystemTime> {
    let mut times = Vec::new();
    for (parent, keys) in PAST_TIMESTAMPS {
        for (_, entry) in tree.node(parent).children() {
            times.extend(keys.iter().filter_map(|key| entry.at(key).time()));
        }
    }
    times.into_iter().max()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_time_of_a_dump_is_that_of_its_latest_event_and_never_the_end_of_a_lock() {
        let root = json!({"arango": {
            "Supervision": {"State": {"Timestamp": "1970-01-01T00:01:00Z"}, "Maintenance": "2999-01-01T00:00:00Z"},
            "Target": {"HotBackup": {"Create": "2999-01-01T00:00:00Z"},
                "Failed": {"1": {"timeFinished": "1970-01-01T00:02:00Z"}}},
        }});
        let now = Snapshot::of_dump(root.into(), None, Agents::default()).now;
        assert_eq!(now, Some(SystemTime::UNIX_EPOCH + Duration::from_secs(120)));
        assert_eq!(Snapshot::of_dump(Value::Null, None, Agents::default()).now, None);
    }
}
