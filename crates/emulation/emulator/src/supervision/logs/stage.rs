//! The stage of a round that supervises the logs.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_model::tree::changed_database_entries;
use agencysh_model::{LogName, Transaction, Tree, paths};

use super::action::{removal_transaction, transactions};
use super::{ReplicatedLog, TARGET_OWNER, decide};
use crate::supervision::{HealthMap, InvalidEntry, Round, RoundResult};

/// Supervises all logs. It remembers the previous round so that it can skip logs for which nothing has changed.
#[derive(Debug, Default)]
pub(crate) struct LogSupervisor {
    /// The tree of the last round.
    tree: Tree,
    /// The health in the last round.
    health: HealthMap,
    /// Logs for which a transaction failed because of its preconditions.
    retries: BTreeSet<LogName>,
    /// The errors already logged for unreadable replicated logs.
    errors: BTreeMap<LogName, InvalidEntry>,
}

impl LogSupervisor {
    /// Takes at most one action for each log, and removes logs without a Target.
    pub(crate) fn supervise(&mut self, round: &mut Round<'_>) -> RoundResult {
        let tree = round.tree()?;
        let health = HealthMap::read(&tree);

        // `names[i]` is the log that `writes[i]` belongs to.
        let mut names = Vec::new();
        let mut writes = Vec::new();
        for name in self.logs_to_check(&tree, &health) {
            writes.extend(self.check(&tree, &name, &health, round));
            names.resize(writes.len(), name);
        }

        let results = round.agency.write(&writes)?;
        let failed = names.into_iter().zip(results).filter(|(_, is_applied)| !is_applied);
        self.retries = failed.map(|(name, _)| name).collect();
        self.tree = tree;
        self.health = health;
        Ok(())
    }

    /// Returns the logs that have changed, whose last transaction failed, or that use a server with a changed health.
    pub(super) fn logs_to_check(&mut self, tree: &Tree, health: &HealthMap) -> BTreeSet<LogName> {
        let mut logs = changed_logs(&self.tree, tree);
        logs.append(&mut self.retries);
        let servers = self.health.changed_servers(health);
        if !servers.is_empty() {
            // Compared with an empty tree, every log has changed.
            let all = changed_logs(&Tree::default(), tree).into_iter();
            logs.extend(all.filter(|log| servers.iter().any(|id| uses_server(tree, log, id))));
        }
        logs
    }

    /// Returns the transactions for a log.
    fn check(&mut self, tree: &Tree, name: &LogName, health: &HealthMap, round: &mut Round<'_>) -> Vec<Transaction> {
        let log = match ReplicatedLog::read(tree, name) {
            Ok(log) => log,
            Err(error) => {
                if self.errors.get(name) != Some(&error) {
                    log_error!("skipping a replicated log log={name} error={error}");
                    self.errors.insert(name.clone(), error);
                }
                return Vec::new();
            }
        };

        self.errors.remove(name);
        let Some(log) = log else {
            // Remove only logs that came from Target. Those that a script wrote directly to the Plan stay.
            let owner = tree.string(&format!("{}/owner", name.plan()));
            if owner == Some(TARGET_OWNER) {
                return vec![removal_transaction(name)];
            }
            return Vec::new();
        };

        let decision = decide(&log, health, round.random);
        if let Some(action) = &decision.action {
            log_debug!("replicated log log={name} action={action:?}");
        }
        transactions(&log, &decision, &round.timestamp())
    }
}

/// Returns whether a server is a participant or the leader of a log, in Target or Plan.
fn uses_server(tree: &Tree, log: &LogName, server: &str) -> bool {
    let target = log.target();
    let plan = log.plan();
    tree.has(&format!("{target}/participants/{server}"))
        || tree.has(&format!("{plan}/participantsConfig/participants/{server}"))
        || tree.string(&format!("{target}/leader")) == Some(server)
        || tree.planned_leader(&log.database, log.log) == Some(server)
}

/// Returns the logs that differ between two trees. The cost depends on the number of changes, not of logs.
pub(super) fn changed_logs(old: &Tree, new: &Tree) -> BTreeSet<LogName> {
    let paths = ["Target", "Plan", "Current"].map(|part| paths::in_section(part, "ReplicatedLogs"));
    let changed = paths.iter().flat_map(|path| changed_database_entries(old, new, path));
    changed
        .filter_map(|(database, id)| LogName::parse(&database, &id))
        .collect()
}
