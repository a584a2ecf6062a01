//! Starts, configures and drops logs as planned.
//!
//! Each new tree is compared with the previous one, and only the logs that the difference may affect are looked at. A
//! log runs on this server while its Plan has a term and lists the server as a participant. If the Plan goes back to
//! an earlier term, the participant stays in its own until the Plan has reached that again.

use std::collections::BTreeSet;
use std::collections::btree_map::Entry;

use agencysh_model::paths::PLAN_LOGS;
use agencysh_model::tree::{changed_database_entries, changed_keys, reboot_ids};
use agencysh_model::{LogName, LogPlan, ServerId, ServerInstance, Tree, paths};
use agencysh_store::{DeserializeError, from_value};
use tokio::time::Instant;

use super::{LogEngine, ReplicatedLogError, RunningLog};
use crate::dbserver::log::participant::{Participant, PlannedConfig};
use crate::dbserver::log::persistent_state::{LogChange, PersistentState};
use crate::dbserver::store::ReplicatedLogRecord;

impl LogEngine {
    /// Adopts the latest tree and handles its changes.
    pub(super) fn apply_tree_changes(&mut self, now: Instant) {
        self.tree_index = self.member.view.index();
        let tree = self.member.view.tree();
        // Without a tree, every log would seem to be dropped; without a reboot id, none can start.
        if self.tree_index == 0 || self.member.reboot_id() == 0 {
            return;
        }

        let rebooted = self.update_reboot_ids(&tree);
        if let Some(own_reboot_id) = self.reboot_ids.get(&self.member.id) {
            self.member.adopt_reboot_id(*own_reboot_id);
        }

        let is_first = self.reboot_id == 0;
        let is_restarted = self.member.reboot_id() != self.reboot_id;
        self.reboot_id = self.member.reboot_id();
        let before = std::mem::replace(&mut self.tree, tree);

        let mut affected = self.logs_with_changed_plan(&before);
        affected.extend(self.logs_affected_by_reboots(is_restarted, &rebooted));
        // A stored log that was dropped while this server was down does not show up as a change of the Plan.
        if is_first {
            affected.extend(self.store.names());
        }

        // A log whose entry in Current has changed may have to report again. If it is ahead of the Plan, it may also
        // have been created again with that very Plan.
        let reported = changed_database_entries(&before, &self.tree, paths::CURRENT_LOGS).into_iter();
        for name in reported.filter_map(|(database, id)| LogName::parse(&database, &id)) {
            if self.logs.get(&name).is_some_and(|running| running.is_ahead_of_plan) {
                affected.insert(name.clone());
            }
            self.dirty.insert(name);
        }

        for name in affected {
            self.apply_plan(&name, now);
        }
        self.reports.mark_changes(&before, &self.tree);
    }

    /// Adopts the reboot ids of a newer tree; returns the servers whose ids have changed.
    fn update_reboot_ids(&mut self, tree: &Tree) -> BTreeSet<ServerId> {
        if tree.is_same_at(&self.tree, &[paths::KNOWN_SERVERS]) {
            return BTreeSet::new();
        }

        let before = std::mem::replace(&mut self.reboot_ids, reboot_ids(tree));
        let ids = before.keys().chain(self.reboot_ids.keys());
        ids.filter(|id| before.get(*id) != self.reboot_ids.get(*id))
            .cloned()
            .collect()
    }

    /// The logs whose Plan entry, or whose database's replication version, has changed since `before`.
    fn logs_with_changed_plan(&self, before: &Tree) -> BTreeSet<LogName> {
        let mut changed = BTreeSet::new();
        for (database, id) in changed_database_entries(before, &self.tree, PLAN_LOGS) {
            match LogName::parse(&database, &id) {
                Some(log) => {
                    changed.insert(log);
                }
                None => log_error!("invalid log id in the Plan database={database} id={id}"),
            }
        }

        for database in changed_keys(before, &self.tree, paths::PLAN_DATABASES) {
            if before.uses_replication2(&database) != self.tree.uses_replication2(&database) {
                let planned = self.tree.children(&format!("{PLAN_LOGS}/{database}"));
                changed.extend(planned.filter_map(|(id, _)| LogName::parse(&database, id)));
                let running = self.logs.keys().filter(|name| name.database == database);
                changed.extend(running.cloned());
            }
        }
        changed
    }

    /// All logs if this server has a new reboot id, otherwise the logs that it leads and in which a participant has
    /// rebooted.
    fn logs_affected_by_reboots(&self, is_restarted: bool, rebooted: &BTreeSet<ServerId>) -> Vec<LogName> {
        if !is_restarted && rebooted.is_empty() {
            return Vec::new();
        }

        self.logs
            .iter()
            .filter(|(_, running)| is_restarted || running.participant.leads_any_of(rebooted))
            .map(|(name, _)| name.clone())
            .collect()
    }

    /// Starts, restarts, configures or drops one log. An invalid Plan leaves the log unchanged.
    fn apply_plan(&mut self, name: &LogName, now: Instant) {
        let plan = match read_plan(&self.tree, name) {
            Ok(plan) => plan,
            Err(error) => {
                if self.invalid_plans.insert(name.clone()) {
                    log_error!("invalid log in the Plan log={name} error={:?}", error.to_string());
                }
                return;
            }
        };

        self.invalid_plans.remove(name);

        let Some(plan) = plan.filter(|plan| plan.participants_config.participants.contains_key(&self.member.id)) else {
            return self.drop_log(name);
        };
        let Some(term) = &plan.current_term else {
            return self.drop_log(name);
        };

        // Record the changes first, or they would be lost if the participant is replaced below.
        self.record_changes(name);
        let planned = PlannedConfig {
            term,
            config: &plan.participants_config,
            reboot_ids: &self.reboot_ids,
        };
        let me = ServerInstance {
            server_id: self.member.id.clone(),
            reboot_id: self.reboot_id,
        };
        self.dirty.insert(name.clone());

        // This server may have missed that the log was dropped and created again with the same id. Unlike a Plan that
        // is written back, that removes its report from Current. The terms of the former log do not bind it then.
        let is_new_log = !self
            .tree
            .has(&format!("{}/localStatus/{}", name.current(), me.server_id));
        let start = |mut persisted: PersistentState, commit_index: u64| {
            if is_new_log {
                persisted.apply(&LogChange::Term(0));
            }
            Participant::start(me.clone(), planned, persisted, commit_index, now)
        };

        let running = match self.logs.entry(name.clone()) {
            Entry::Vacant(entry) => {
                // The commit index is not stored, so the participant has to learn it again.
                let commit_index = 0;
                let participant = start(self.store.get(name).unwrap_or_default(), commit_index);
                let is_writable = plan.properties.implementation.accepts_client_entries();
                entry.insert(RunningLog::new(participant, is_writable))
            }
            Entry::Occupied(entry) => {
                let running = entry.into_mut();
                let old = &running.participant;
                if old.must_restart(&me, planned) || (is_new_log && old.is_ahead_of(planned)) {
                    let new = start(old.persisted.clone(), old.commit_index);
                    running.replace_participant(new);
                } else {
                    running.participant.configure(planned, now);
                }
                running
            }
        };

        let was_ahead = std::mem::replace(&mut running.is_ahead_of_plan, running.participant.is_ahead_of(planned));
        if was_ahead {
            // The reports of its shards have been held back.
            self.reports.mark_log(name);
        }
    }

    /// Stops a log and deletes it from the store. Does nothing if it is neither running nor stored.
    fn drop_log(&mut self, name: &LogName) {
        if let Some(mut running) = self.logs.remove(name) {
            running.fail_waiters(ReplicatedLogError::NoLeader);
        } else if self.store.get(name).is_none() {
            return;
        }

        self.reports.mark_log(name);
        self.records.push(ReplicatedLogRecord {
            log: name.clone(),
            changes: None,
        });
    }
}

/// Reads the Plan of a log; `None` if it is not planned, or if its database does not use replicated logs.
fn read_plan(tree: &Tree, name: &LogName) -> Result<Option<LogPlan>, DeserializeError> {
    let Some(planned) = tree.get(&name.plan()) else {
        return Ok(None);
    };
    if !tree.uses_replication2(&name.database) {
        return Ok(None);
    }

    let plan: LogPlan = from_value(planned)?;
    if plan.id != name.log {
        return Err(serde::de::Error::custom(format!("its id is {}", plan.id)));
    }
    Ok(Some(plan))
}
