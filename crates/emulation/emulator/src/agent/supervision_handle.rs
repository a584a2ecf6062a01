//! The supervision's access to the agent in whose process it runs.

use std::sync::Arc;
use std::time::Duration;

use agencysh_model::{SupervisionConfig, Transaction, Tree};
use agencysh_store::Value;
use agencysh_store::store::transaction::{self, TransactionOutcome};
use serde_json::Value as Json;
use tokio::sync::watch;

use super::raft::AgencyLogPosition;
use super::{Agent, AgentGuard, RaftRole, TransactionResult};
use crate::lock;
use crate::supervision::{AgencyAccess, RoundResult};
use crate::web::ApiError;

/// An agent that may become the leader.
#[derive(Clone)]
pub(crate) struct SupervisionHandle {
    agent: Arc<Agent>,
}

/// The leadership of one term.
#[derive(Clone)]
pub(crate) struct Leadership {
    agent: Arc<Agent>,
    term: u64,
}

#[derive(Debug)]
pub(crate) struct LeadershipLost;

impl AgentGuard {
    pub(crate) fn supervision_handle(&self) -> SupervisionHandle {
        SupervisionHandle {
            agent: Arc::clone(&self.agent),
        }
    }
}

impl SupervisionHandle {
    /// Waits until the agent is the leader and serves clients; `None` if the agent shuts down.
    pub(crate) async fn wait_for_leadership(&self) -> Option<Leadership> {
        let mut role = self.agent.role.subscribe();
        let elected = role.wait_for(|role| matches!(role, RaftRole::Leader { .. }));
        let role = self.agent.tasks.shutdown.run_until_cancelled(elected).await?.ok()?;
        Some(Leadership {
            agent: Arc::clone(&self.agent),
            term: role.leader_term()?,
        })
    }
}

impl AgencyAccess for Leadership {
    fn tree(&self) -> RoundResult<Tree> {
        let snapshot = lock(&self.agent.spearhead).snapshot(self.term);
        let (store, _) = snapshot.ok_or(LeadershipLost)?;
        Ok(Tree::new(store.root().clone()))
    }

    fn transient(&self) -> Tree {
        Tree::new(lock(&self.agent.transient).root().clone())
    }

    fn write(&mut self, transactions: &[Transaction]) -> RoundResult<Vec<bool>> {
        let mut applied = Vec::with_capacity(transactions.len());
        for chunk in transactions.chunks(self.agent.config.transactions_per_batch()) {
            let chunk: Vec<_> = chunk.iter().map(with_plain_values).collect();
            match self.agent.write_chunk(self.term, &chunk) {
                Ok(evaluated) => {
                    let results = evaluated.results.iter();
                    applied.extend(results.map(|result| matches!(result, TransactionResult::Applied(_))));
                }
                Err(ApiError::LeadershipLost) => return Err(LeadershipLost),
                Err(error) => {
                    log_error!("malformed transaction of the supervision error={error}");
                    applied.resize(applied.len() + chunk.len(), false);
                }
            }
        }

        Ok(applied)
    }

    fn write_transient(&mut self, transaction: &Transaction) -> bool {
        let transient = &mut lock(&self.agent.transient);
        let outcome = transaction::apply(transient, &transaction.to_value());
        matches!(outcome, TransactionOutcome::Applied { .. })
    }

    fn count_failed_server(&self) {
        self.agent.counters.failed_servers.increment();
    }
}

/// Returns whether ArangoDB's supervision writes to this path without the operator `set`.
fn takes_plain_value(path: &str) -> bool {
    // Skip the prefix `/arango`.
    let segments: Vec<_> = path.split('/').skip(2).collect();
    match segments[..] {
        ["Supervision", ..] | ["Plan", "Collections", _, _, "shards", _] => true,
        ["Target", part, ..] => matches!(
            part,
            "ToDo" | "Pending" | "Finished" | "Failed" | "FailedServers" | "ReturnLeadership"
        ),
        _ => false,
    }
}

/// The transaction in the form that readers of ArangoDB's log see; the effect is the same.
fn with_plain_values(transaction: &Transaction) -> Value {
    let operations = transaction.operations().iter().map(|(path, operation)| {
        let value = &operation["new"];
        // A value with one of these members would be mistaken for an operation.
        let is_ambiguous = value.get("op").is_some() || value.get("new").is_some();
        let is_plain = operation["op"] == "set" && !is_ambiguous && takes_plain_value(path);
        let logged = if is_plain { value } else { operation };
        (path.clone(), logged.clone())
    });
    let parts = [operations.collect(), transaction.preconditions().clone()];
    Json::from(parts.map(Json::Object)).into()
}

impl Leadership {
    /// Waits for the commit of all entries written so far.
    pub(crate) async fn wait_for_commit(&self) -> RoundResult {
        loop {
            let snapshot = lock(&self.agent.spearhead).snapshot(self.term);
            let (_, last_index) = snapshot.ok_or(LeadershipLost)?;
            match self.agent.wait_for_commit(last_index, Some(self.term)).await {
                Ok(()) => return Ok(()),
                // Either the leadership ends soon, or the other agents come back.
                Err(ApiError::CommitTimeout) => {}
                Err(_) => return Err(LeadershipLost),
            }
        }
    }

    /// Receives commits from now on, for [`Self::next_commit`].
    pub(crate) fn subscribe_to_commits(&self) -> watch::Receiver<AgencyLogPosition> {
        self.agent.machine.subscribe_to_commits()
    }

    /// Waits for commits since the last call.
    pub(crate) async fn next_commit(&self, commits: &mut watch::Receiver<AgencyLogPosition>) -> RoundResult {
        let mut role = self.agent.role.subscribe();
        tokio::select! {
            biased;
            _ = role.wait_for(|role| role.leader_term() != Some(self.term)) => Err(LeadershipLost),
            changed = commits.changed() => changed.map_err(|_| LeadershipLost),
            () = self.agent.tasks.shutdown.cancelled() => Err(LeadershipLost),
        }
    }

    /// Time since the election.
    pub(crate) fn age(&self) -> Duration {
        self.agent.peers.leadership_age()
    }

    pub(crate) fn settings(&self) -> SupervisionConfig {
        lock(&self.agent.supervision).clone()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn jobs_and_shards_are_logged_as_plain_values() {
        for (path, value, is_plain) in [
            ("/arango/Target/Pending/1", json!({ "type": "moveShard" }), true),
            ("/arango/Plan/Collections/shop/1/shards/s2", json!(["A"]), true),
            ("/arango/Target/Failed/1", json!({ "op": "delete" }), false),
            ("/arango/Plan/ReplicatedLogs/shop/1", json!({ "id": 1 }), false),
        ] {
            let guarded = Transaction::new().when_missing(path);
            let set = guarded.clone().set(path, &value);
            let plain = guarded.operation(path, value);
            let expected = if is_plain { &plain } else { &set };
            assert_eq!(with_plain_values(&set), expected.to_value(), "{path}");
        }
    }
}
