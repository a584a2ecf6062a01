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
        let mut transaction = Transaction::new()
            .when_exists(target_group.as_str())
            .when_unchanged(format!("{target_group}/version"), group.version);

        match self {
            Self::RemoveGroup { logs } => {
                for log in logs {
                    transaction = transaction.delete(paths::target_log(database, *log));
                }
                transaction
                    .delete(target_group)
                    .delete(plan_group)
                    .delete(current_group)
            }
            Self::CreateGroup {
                plan,
                logs,
                collections,
            } => {
                transaction = transaction.set(plan_group, plan);
                for log in logs {
                    transaction = transaction.set(paths::target_log(database, log.id), log);
                }
                for (id, collection) in collections {
                    transaction = transaction.set(paths::plan_collection(database, id), collection);
                }
                transaction
            }
            Self::ChangeLogs(changes) => {
                for [before, after] in changes {
                    transaction = transaction.change_log_target(database, before, after);
                }
                transaction
            }
            Self::Converge { version } => {
                let current = json!({ "supervision": { "targetVersion": version } });
                transaction.set(current_group, current)
            }
            Self::SetAttributes(attributes) => transaction
                .set(format!("{plan_group}/attributes/mutable"), attributes)
                .increment(paths::PLAN_VERSION),
            Self::AddCollection { id, collection } => transaction
                .set(paths::plan_collection(database, id), collection)
                .set(format!("{plan_group}/collections/{id}"), json!({}))
                .increment(paths::PLAN_VERSION),
            Self::DropCollection { id, is_reported } => {
                transaction = transaction
                    .delete(paths::plan_collection(database, id))
                    .delete(format!("{plan_group}/collections/{id}"));
                if *is_reported {
                    transaction = transaction
                        .delete(paths::current_collection(database, id))
                        .increment(paths::CURRENT_VERSION);
                }
                transaction.increment(paths::PLAN_VERSION)
            }
            Self::ChangeCollections(changes) => {
                for (id, [before, after]) in changes {
                    let path = paths::plan_collection(database, id);
                    transaction = transaction.when_exists(&*path).update(&path, before, after);
                }
                transaction.increment(paths::PLAN_VERSION)
            }
        }
    }
}
