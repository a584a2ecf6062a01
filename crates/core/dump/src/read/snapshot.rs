//! Reads a dump into the model.

use std::time::SystemTime;

use agencysh_client::client::agents_of_pool;
use agencysh_model::timestamp::parse_timestamp;
use agencysh_model::{AgentState, Agents, Gap, Snapshot};
use agencysh_store::{CancelCheck, Value};

use super::{Dump, DumpError, Result};
use crate::entry::RecordedEntry;

/// Responses that people save instead of a dump. Each has its route and the members by which it is recognized.
const OTHER_RESPONSES: [(&str, &[&str]); 6] = [
    ("/_admin/cluster/health", &["Health"]),
    ("/_admin/status", &["serverInfo"]),
    ("/_admin/support-info", &["deployment"]),
    ("/_api/agency/config", &["configuration", "term"]),
    ("/_api/cluster/endpoints", &["endpoints"]),
    ("/_api/version", &["server", "version"]),
];

impl Dump {
    /// The tree of the dump with its agents. The snapshot's time is when the dump was taken. It comes from the
    /// manifest, or else from the last log entry, or else from the latest event in the tree.
    ///
    /// # Errors
    /// The dump has no tree, or one of its files is malformed.
    pub fn snapshot(&self, cancel: CancelCheck<'_>) -> Result<Snapshot> {
        let (tree, gap) = self.best_tree(None, cancel)?;
        if tree.get("arango").and_then(Value::as_object).is_none() {
            return Err(self.missing(&format!("tree of a cluster: {}", explain_missing_tree(&tree, gap))));
        }

        let mut snapshot = Snapshot::of_dump(tree, self.time_taken(cancel)?, self.agency(cancel)?);
        // If the agents had no leader, no better tree can be had, and the snapshot says so by itself.
        let answered = || snapshot.agents.agents.iter().filter(|agent| agent.reachable);
        let is_leaderless = answered().next().is_some() && answered().all(|agent| agent.leader_id.is_none());
        let gap = gap.filter(|gap| !is_leaderless || *gap != follower_gap(None));
        snapshot.gaps.extend(gap);
        if let Some(report) = self.manifest().and_then(|manifest| manifest.liveness.clone()) {
            snapshot.add_liveness(report);
        }
        Ok(snapshot)
    }

    /// Says so if the dump lacks the leader's data, so that a follower's tree and log are read by default.
    ///
    /// # Errors
    /// The configuration of an agent is malformed.
    pub fn leader_gap(&self, cancel: CancelCheck<'_>) -> Result<Option<Gap>> {
        if self.is_leader(None) != Some(false) {
            return Ok(None);
        }
        Ok(Some(follower_gap(self.agency(cancel)?.leader())))
    }

    /// The best list of the agents is a coordinator's report, then the pool, then just those that were asked.
    fn agency(&self, cancel: CancelCheck<'_>) -> Result<Agents> {
        let asked = self.agent_states(cancel)?;
        let reported = self.manifest().and_then(|manifest| manifest.reported_agents.clone());
        Ok(reported
            .or_else(|| agents_of_pool(&asked))
            .unwrap_or_else(|| Agents::new(asked)))
    }

    /// The agents that the dump lists, sorted by id. Each has its configuration, or the reason why that is missing.
    fn agent_states(&self, cancel: CancelCheck<'_>) -> Result<Vec<AgentState>> {
        let mut states = Vec::new();
        for agent in self.agents.iter().filter(|agent| !agent.is_coordinator()) {
            let config = if_present(self.config(Some(&agent.name), cancel))?;
            let config = config.ok_or_else(|| match &agent.skipped {
                Some(reason) => reason.clone(),
                None => "the dump does not have its configuration".to_owned(),
            });
            let id = agent.id.clone().unwrap_or_else(|| agent.name.clone());
            states.push(AgentState::new(id, agent.url.clone(), config));
        }

        states.sort_by(|a, b| a.id.cmp(&b.id));
        Ok(states)
    }

    /// The time at which the dump was complete, if it has a manifest.
    pub(crate) fn time_ended(&self) -> Option<SystemTime> {
        let manifest = self.manifest()?;
        parse_timestamp(manifest.cluster_time.as_ref().unwrap_or(&manifest.ended))
    }

    fn time_taken(&self, cancel: CancelCheck<'_>) -> Result<Option<SystemTime>> {
        if let Some(ended) = self.time_ended() {
            return Ok(Some(ended));
        }

        let log = if_present(self.log(None, cancel))?;
        let last = log.as_ref().and_then(Value::as_array).and_then(<[Value]>::last);
        Ok(last.and_then(|last| RecordedEntry::from_element(last).ok()?.time()))
    }
}

/// The warning that comes with the data of a follower, which may not have received the latest writes.
pub(super) fn follower_gap(leader: Option<&AgentState>) -> Gap {
    let next_step = match leader {
        Some(AgentState { id, endpoint, .. }) => format!("take a dump at {id} ({endpoint}), or at a coordinator"),
        None => "take a dump that includes the leader".to_owned(),
    };
    Gap {
        what: "the leader's tree".to_owned(),
        reason: "the dump has a follower's copy, which may be stale".to_owned(),
        next_step,
    }
}

/// Explains what a file contains instead of a cluster's tree, and how to get the tree.
fn explain_missing_tree(content: &Value, gap: Option<Gap>) -> String {
    let response = OTHER_RESPONSES
        .iter()
        .find(|(_, members)| members.iter().all(|member| content.get(member).is_some()));
    let found = if let Some(gap) = gap {
        gap.reason
    } else if let Some((route, _)) = response {
        format!("it looks like a response of {route}")
    } else if let Some(message) = content.get("errorMessage").and_then(Value::as_str) {
        format!("it is the error response {message:?}")
    } else {
        "there is no key `arango`".to_owned()
    };
    format!(
        "{found}; take a dump with `agencysh dump --endpoint URL`, or save a coordinator's response to \
         /_api/cluster/agency-dump"
    )
}

/// Turns the error for a missing part into `None`.
pub(super) fn if_present<T>(part: Result<T>) -> Result<Option<T>> {
    match part {
        Err(DumpError::Missing { .. }) => Ok(None),
        other => other.map(Some),
    }
}
