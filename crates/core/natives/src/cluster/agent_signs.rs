//! The evidence of one wait that agents are alive.
//!
//! Idle agents show no sign of life, and one that is cut off goes on naming its leader for up to a minute. So the wait
//! commits an entry that changes nothing, and each agent has to reach its index. A client that may not write has only
//! their agreement on a leader.

use std::cell::Cell;

use agencysh_client::{AgencyClient, AgentHealth, ClientError};

/// Why an agent does not count as healthy yet.
pub(super) struct AgentProblem {
    pub(super) id: String,
    pub(super) reason: String,
}

/// The entry of a wait.
#[derive(Clone, Copy, Default)]
enum Entry {
    #[default]
    NotSent,
    /// `term` is the one that the agents have reported just before.
    Committed {
        index: u64,
        term: Option<u64>,
    },
    NotAllowed,
}

#[derive(Default)]
pub(super) struct AgentSigns(Cell<Entry>);

impl AgentSigns {
    /// Asks the agents with these ids, or all, and returns the problem of the first that is not healthy.
    pub(super) fn problem(
        &self,
        agency: &AgencyClient,
        ids: Option<&[&str]>,
    ) -> Result<Option<AgentProblem>, ClientError> {
        let is_wanted = |id: &str| ids.is_none_or(|ids| ids.contains(&id));
        let needs_majority = matches!(self.0.get(), Entry::NotAllowed);
        let health = agency.health_where(|id| needs_majority || is_wanted(id))?;

        let agents: Vec<&AgentHealth> = health
            .agents
            .iter()
            .filter(|member| is_wanted(&member.agent.id))
            .collect();
        let problem = |id: &str, reason: &str| {
            Ok(Some(AgentProblem {
                id: id.to_owned(),
                reason: reason.to_owned(),
            }))
        };
        for id in ids.unwrap_or_default() {
            if agents.iter().all(|member| member.agent.id != *id) {
                return problem(id, "it is not a member of the agency");
            }
        }
        for member in &agents {
            if member.leader_id.is_none() || member.leader_id != health.leader_id {
                return problem(
                    &member.agent.id,
                    member.error.as_deref().unwrap_or("it does not know the leader"),
                );
            }
        }

        // A single agent cannot be cut off from others, and a coordinator's report has no indexes.
        let Some(first) = agents.iter().find(|member| member.has_peers()) else {
            return Ok(None);
        };
        let lagging = match self.0.get() {
            Entry::NotAllowed => None,
            Entry::Committed { index, term } if term >= first.term => {
                agents.iter().find(|member| member.commit_index < Some(index))
            }
            Entry::NotSent | Entry::Committed { .. } => {
                self.0.set(match agency.commit_empty_entry()? {
                    Some(index) => Entry::Committed {
                        index,
                        term: first.term,
                    },
                    None => Entry::NotAllowed,
                });
                return self.problem(agency, ids);
            }
        };
        match lagging {
            Some(member) => problem(&member.agent.id, "it has not committed a new entry during this wait"),
            None => Ok(None),
        }
    }
}
