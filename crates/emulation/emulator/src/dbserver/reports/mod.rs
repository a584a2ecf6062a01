//! Reports databases and shards of a DB-server to Current.
//!
//! A *report* is an agency transaction that brings one path in Current up to date. To avoid comparing everything after
//! each change, the engine *marks* what may be outdated, and `pending_reports` checks only that.
//!
//! * `collections`: `Current/Collections`
//! * `databases`: `Current/Databases`, and entries that dropped databases leave in Current

mod collections;
mod databases;

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use agencysh_model::tree::changed_database_entries;
use agencysh_model::{LogName, ServerId, Transaction, Tree, paths};

pub(super) use collections::shard_entry;

/// Database and id of a collection.
type CollectionKey = (Arc<str>, Arc<str>);

/// Term of a log whose established leader is this server, and the servers that are in sync.
pub(crate) type InSyncServers = (u64, Vec<ServerId>);

/// Tracks which reports are due, and which are being written.
#[derive(Debug, Default)]
pub(super) struct ReportTracker {
    me: ServerId,
    /// True if databases may have changed.
    databases: bool,
    /// Collections that may have changed.
    collections: BTreeSet<CollectionKey>,
    /// The collections with shards in a log.
    by_log: BTreeMap<LogName, BTreeSet<CollectionKey>>,
    /// Paths of reports that are not yet visible in the local tree.
    in_progress: BTreeSet<String>,
}

impl ReportTracker {
    pub(super) fn new(me: ServerId) -> Self {
        Self { me, ..Self::default() }
    }

    /// Marks everything that differs between two trees for a check.
    pub(super) fn mark_changes(&mut self, before: &Tree, after: &Tree) {
        self.databases |= databases::are_affected(before, after);

        for path in [paths::PLAN_COLLECTIONS, paths::CURRENT_COLLECTIONS] {
            self.collections.extend(changed_database_entries(before, after, path));
        }
        for (database, group) in changed_database_entries(before, after, paths::PLAN_GROUPS) {
            let members = paths::plan_group_members(&database, &group);
            let members = after.children(&members).map(|(id, _)| (database.clone(), id.into()));
            self.collections.extend(members);
        }
    }

    /// Marks the databases and all collections that have logs for a check, and forgets dropped collections.
    pub(super) fn refresh(&mut self, tree: &Tree) {
        self.by_log.clear();
        self.databases = true;
        for (database, _) in tree.children(paths::PLAN_COLLECTIONS) {
            if tree.uses_replication2(database) {
                let planned = tree.children(&format!("{}/{database}", paths::PLAN_COLLECTIONS));
                self.collections
                    .extend(planned.map(|(id, _)| (database.into(), id.into())));
            }
        }
    }

    /// Marks the collections with shards in a log for a check.
    pub(super) fn mark_log(&mut self, log: &LogName) {
        self.collections
            .extend(self.by_log.get(log).into_iter().flatten().cloned());
    }

    /// Checks everything that is marked. Returns the reports to write, with their paths.
    pub(super) fn pending_reports(
        &mut self,
        tree: &Tree,
        in_sync: impl Fn(&LogName) -> Option<InSyncServers>,
    ) -> Vec<(String, Transaction)> {
        let mut reports = Vec::new();
        if std::mem::take(&mut self.databases) {
            reports.extend(databases::reports(tree, &self.me));
        }

        for (database, id) in std::mem::take(&mut self.collections) {
            // Remember the logs of this collection for `mark_log`.
            for (_, log) in tree.shard_logs(&database, &id) {
                let log = LogName {
                    database: database.clone(),
                    log,
                };
                self.by_log
                    .entry(log)
                    .or_default()
                    .insert((database.clone(), id.clone()));
            }
            reports.extend(collections::reports(tree, &database, &id, &self.me, &in_sync));
        }

        // Each path has only one write at a time: see `report_completed`.
        reports.retain(|(path, _)| self.in_progress.insert(path.clone()));
        reports
    }

    /// Handles a report that is visible in the local tree, or was not applied. It is marked for a check, because the
    /// reports that became due while it was being written have been skipped.
    pub(super) fn report_completed(&mut self, path: &str) {
        self.in_progress.remove(path);
        match path.split('/').collect::<Vec<_>>()[..] {
            ["", "arango", "Current", "Collections", database, id, ..] => {
                self.collections.insert((database.into(), id.into()));
            }
            _ => self.databases = true,
        }
    }
}
