//! The actions of the group supervision and their transactions.

use std::collections::BTreeMap;

use agencysh_model::collection::{CollectionEntry, CollectionId};
use agencysh_model::{GroupPlan, GroupTarget, LogTarget, MutableAttributes, Transaction, paths};
use serde_json::json;

/// A change of a group.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum GroupAction {
    /// Removes the group with its logs.
    RemoveGroup { logs: Vec<u64> },
    /// Adds the group, its logs and its collections to the Plan.
    CreateGroup {
        plan: GroupPlan,
        logs: Vec<LogTarget>,
        collections: BTreeMap<CollectionId, CollectionEntry>,
    },
    /// Changes the attributes of the group in the Plan.
    SetAttributes(MutableAttributes),
    /// The Targets of logs before and after the change.
    ChangeLogs(Vec<[LogTarget; 2]>),
    /// Adds a collection to the Plan.
    AddCollection {
        id: CollectionId,
        collection: CollectionEntry,
    },
    /// Removes a collection from the Plan and, if reported there, from Current.
    DropCollection { id: CollectionId, is_reported: bool },
    /// Collections in the Plan before and after the change.
    ChangeCollections(BTreeMap<CollectionId, [CollectionEntry; 2]>),
    /// Reports that the group has this version of its Target.
    Converge { version: u64 },
}

impl GroupAction {
    /// Returns the transaction. Requires that the Target of the group has not changed.
    pub(super) fn transaction(&self, database: &str, group: &GroupTarget) -> Transaction {
        let target_group = paths::target_group(database, group.id);
        let plan_group = paths::plan_group(database, group.id);
        let current_group = paths::current_group(database, group.id);
        let target_log = |log: u64| paths::target_log(database, log);
        let plan = |collection: &str| paths::plan_collection(database, collection);
        let transaction = Transaction::new()
            .when_exists(target_group.as_str())
            .when_unchanged(format!("{target_group}/version"), group.version);
        let changed_plan = match self {
            Self::RemoveGroup { logs } => {
                let deleted = logs.iter().fold(transaction, |it, log| it.delete(target_log(*log)));
                return deleted.delete(target_group).delete(plan_group).delete(current_group);
            }
            Self::CreateGroup {
                plan: group,
                logs,
                collections,
            } => {
                let created = transaction.set(plan_group, group);
                let created = logs.iter().fold(created, |it, log| it.set(target_log(log.id), log));
                return collections.iter().fold(created, |it, (id, new)| it.set(plan(id), new));
            }
            Self::ChangeLogs(changes) => {
                return changes.iter().fold(transaction, |it, [before, after]| {
                    it.change_log_target(database, before, after)
                });
            }
            Self::Converge { version } => {
                let current = json!({ "supervision": { "targetVersion": version } });
                return transaction.set(current_group, current);
            }
            Self::SetAttributes(attributes) => transaction.set(format!("{plan_group}/attributes/mutable"), attributes),
            Self::AddCollection { id, collection } => transaction
                .set(plan(id), collection)
                .set(format!("{plan_group}/collections/{id}"), json!({})),
            Self::DropCollection { id, is_reported } => {
                let dropped = transaction
                    .delete(plan(id))
                    .delete(format!("{plan_group}/collections/{id}"));
                match is_reported {
                    true => dropped
                        .delete(paths::current_collection(database, id))
                        .increment(paths::CURRENT_VERSION),
                    false => dropped,
                }
            }
            Self::ChangeCollections(changes) => changes.iter().fold(transaction, |it, (id, [before, after])| {
                it.when_exists(plan(id)).update(&plan(id), before, after)
            }),
        };
        changed_plan.increment(paths::PLAN_VERSION)
    }
}
