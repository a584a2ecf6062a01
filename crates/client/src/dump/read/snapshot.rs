//! Reads a dump into the model.

use std::time::{Duration, SystemTime};

use agencysh_agency::{CancelCheck, Value};
use agencysh_model::timestamp::parse_timestamp;
use agencysh_model::{AgentState, Agents, Snapshot};

use super::{Dump, DumpError, Result};
use crate::replay::RecordedEntry;

impl Dump {
    /// The tree of the dump with its agents. The present is the time at which the dump was taken: according to its
    /// manifest, to the last entry of its log, or else to the latest event in its tree.
    ///
    /// # Errors
    /// The dump has no tree, or one of its files is malformed.
    pub fn snapshot(&self, cancel: CancelCheck<'_>) -> Result<Snapshot> {
        let tree = self.tree(None, cancel)?;
        if tree.get("arango").and_then(Value::as_object).is_none() {
            return Err(self.missing("tree of a cluster, below `agency` or `arango`"));
        }

        let mut agents = Vec::new();
        for agent in self.agents.iter().filter(|agent| !agent.is_coordinator()) {
            let config = if_present(self.config(Some(&agent.name), cancel))?.ok_or_else(|| {
                agent
                    .skipped
                    .clone()
                    .unwrap_or_else(|| "the dump does not have its configuration".to_owned())
            });
            let id = agent.id.clone().unwrap_or_else(|| agent.name.clone());
            agents.push(AgentState::new(id, agent.url.clone(), config));
        }
        Ok(Snapshot::of_dump(tree, self.time_taken(cancel)?, Agents::new(agents)))
    }

    fn time_taken(&self, cancel: CancelCheck<'_>) -> Result<Option<SystemTime>> {
        if let Some(ended) = self.manifest().and_then(|manifest| parse_timestamp(&manifest.ended)) {
            return Ok(Some(ended));
        }
        let log = if_present(self.log(None, cancel))?;
        let last =
            log.as_ref().and_then(|log| RecordedEntry::from_element(log.as_array()?.last()?).ok());
        let millis =
            last.and_then(|entry| u64::try_from(entry.millis?).ok()).filter(|millis| *millis > 0);
        Ok(millis
            .and_then(|millis| SystemTime::UNIX_EPOCH.checked_add(Duration::from_millis(millis))))
    }
}

fn if_present<T>(part: Result<T>) -> Result<Option<T>> {
    match part {
        Err(DumpError::Missing { .. }) => Ok(None),
        other => other.map(Some),
    }
}
