//! Results that many checks or jobs need, so that each is computed once for a snapshot.
//!
//! In an excerpt, a result counts only if the excerpt covers everything that it is based on. A cached result therefore
//! keeps its *uncertainty*, and passes it on to each of its users.

use std::cell::RefCell;
use std::collections::{HashMap, HashSet};
use std::ops::Deref;
use std::rc::Rc;

use agencysh_model::{Job, Snapshot, Step, Tree};
use agencysh_store::Value;

use crate::deadlock::Deadlock;
use crate::waiting::WaitReason;

/// A snapshot with the results that were computed for it.
pub(crate) struct CachedSnapshot<'a> {
    snapshot: &'a Snapshot,
    pub(crate) cache: Cache,
}

impl<'a> CachedSnapshot<'a> {
    pub(crate) fn new(snapshot: &'a Snapshot) -> Self {
        let cache = Cache::default();
        Self { snapshot, cache }
    }
}

impl Deref for CachedSnapshot<'_> {
    type Target = Snapshot;

    fn deref(&self) -> &Snapshot {
        self.snapshot
    }
}

/// A set of ids or names that its users share.
pub(crate) type SharedNames = Rc<HashSet<String>>;

#[derive(Default)]
pub(crate) struct Cache {
    /// Maps the id of a job to its deadlock.
    pub(crate) deadlocks: Cached<Rc<HashMap<String, Rc<Deadlock>>>>,
    /// Maps the id of a job to its open sub-jobs.
    pub(crate) subjobs: Cached<Rc<HashMap<String, Vec<Job>>>>,
    /// The queued failover for which all other queued jobs wait.
    pub(crate) failover_ahead: Cached<Option<WaitReason>>,
    /// For each server, the jobs that have locked it.
    pub(crate) server_locks: Cached<Option<WaitReason>>,
    /// For each running job, why it has not ended.
    pub(crate) running_jobs: Cached<WaitReason>,
    /// For each shard group and purpose, the fix of its planned servers.
    pub(crate) group_fixes: Cached<Option<Rc<Step>>>,
    /// The ids of the servers that take part in a replicated log.
    pub(crate) log_participants: Cached<SharedNames>,
    /// The first endpoint that other machines can reach.
    pub(crate) remote_endpoint: Cached<Option<String>>,
    pub(crate) has_any_collection: Cached<bool>,
    /// For each database, the ids of the logs that its collection groups use.
    pub(crate) used_logs: Cached<SharedNames>,
    /// For each database, the `globallyUniqueId` of each view.
    pub(crate) view_ids: Cached<SharedNames>,
    /// For each database, the planned indexes by the name and by the id of their collection.
    pub(crate) planned_indexes: Cached<Rc<HashMap<String, Value>>>,
}

/// The results of one rule with their uncertainty, by the rule's argument.
pub(crate) struct Cached<T>(RefCell<HashMap<String, (T, bool)>>);

impl<T> Default for Cached<T> {
    fn default() -> Self {
        Self(RefCell::default())
    }
}

impl<T: Clone> Cached<T> {
    /// The result of a rule without an argument, which reads `tree`.
    pub(crate) fn get(&self, tree: &Tree, rule: impl FnOnce() -> T) -> T {
        self.get_for(tree, "", rule)
    }

    /// The result of a rule that reads `tree`, for the argument `key`.
    pub(crate) fn get_for(&self, tree: &Tree, key: &str, rule: impl FnOnce() -> T) -> T {
        let known = self.0.borrow().get(key).cloned();
        let (result, is_uncertain) = known.unwrap_or_else(|| {
            let computed = with_uncertainty(tree, rule);
            self.0.borrow_mut().insert(key.to_owned(), computed.clone());
            computed
        });

        if is_uncertain {
            tree.replace_uncertainty(true);
        }
        result
    }
}

/// Returns the result of a rule that reads `tree`, and whether it is uncertain. That does not carry over to the caller.
pub(crate) fn with_uncertainty<T>(tree: &Tree, rule: impl FnOnce() -> T) -> (T, bool) {
    let was_uncertain = tree.replace_uncertainty(false);
    let result = rule();
    (result, tree.replace_uncertainty(was_uncertain))
}

/// Returns a copy of a snapshot whose tree notes any read of a part that it lacks.
pub(crate) fn watched(snapshot: &Snapshot) -> Snapshot {
    let tree = if snapshot.tree.is_whole() {
        snapshot.tree.clone()
    } else {
        snapshot.tree.recording()
    };
    Snapshot {
        tree,
        ..snapshot.clone()
    }
}
