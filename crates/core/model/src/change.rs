//! A change to a cluster: decided on one snapshot, and sent as one transaction.
//!
//! A repair never writes its own preconditions. It reads from a tree that records the reads, and lists its edits.
//! Everything that it has read becomes a precondition, both of the change and of its undo.
//!
//! The id of the cluster and the parents of the written paths are preconditions too. A search through a section, such
//! as for the collections that are distributed like another, is recorded as the version of that section. For a fix of
//! `doctor`, the check runs again on a recording tree, so the reasons for the finding become the preconditions. The
//! same records show whether a check has read a part that a dump lacks, in which case its result is dropped.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_store::Value;
use serde::Serialize;
use serde_json::json;

use crate::paths::ancestors;
use crate::{Advice, Job, JobKind, Node, Read, Reads, Snapshot, Transaction, Tree, paths};

/// Sections whose version the servers watch.
const VERSIONED_SECTIONS: [&str; 2] = [paths::PLAN, paths::CURRENT];

/// The reason why a change is not made.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// An argument names something that the cluster does not have.
    #[error("{}", .0.without_target())]
    UnknownName(Advice),
    /// In the present state of the cluster the change would do harm, or could not succeed.
    #[error("{}", .0.without_target())]
    WrongState(Advice),
    /// The supervision has to take a step first, after which the change can be decided again.
    #[error("waiting until {until}, in order to {action}")]
    NotYet {
        /// Such as `job 7 has started`.
        until: String,
        /// The [action](Step::action) that has to wait.
        action: String,
    },
}

impl Refusal {
    /// The message, with the commands that it recommends.
    pub fn advice(&self) -> Advice {
        match self {
            Self::UnknownName(advice) | Self::WrongState(advice) => advice.clone(),
            Self::NotYet { .. } => self.to_string().into(),
        }
    }
}

/// One decision, such as the removal of a lock.
#[derive(Clone, Debug)]
#[must_use]
pub struct Step {
    /// A regular verb, such as `remove`.
    verb: &'static str,
    object: String,
    edits: Transaction,
    /// Warnings that are shown before the user is asked to confirm, such as one about data loss.
    pub warnings: Vec<Advice>,
    /// The reason why the step cannot be undone, if it cannot.
    pub irreversible: Option<&'static str>,
    /// The id of the job that does the work. The step is complete when that job has finished.
    pub job: Option<String>,
    /// The type of the job and the id of its server, if it queues one that [vacates a server](JobKind::vacates_server).
    pub(crate) server_job: Option<(JobKind, String)>,
}

impl Step {
    /// A step without edits, such as `remove` and `the lock of s17`.
    pub fn new(verb: &'static str, object: impl Into<String>) -> Self {
        Self {
            verb,
            object: object.into(),
            edits: Transaction::new(),
            warnings: Vec::new(),
            irreversible: None,
            job: None,
            server_job: None,
        }
    }

    /// A step that deletes a node.
    pub fn removal(object: impl Into<String>, node: &Node<'_>) -> Self {
        Self::new("remove", object).delete(node)
    }

    /// A step that gives a node another value.
    pub fn replacement(node: &Node<'_>, value: impl Serialize) -> Self {
        let verb = if node.exists() { "change" } else { "add" };
        Self::new(verb, node.short_path()).set(node, value)
    }

    /// Adds the write of a value.
    pub fn set(self, node: &Node<'_>, value: impl Serialize) -> Self {
        Self {
            edits: self.edits.set(node.path(), value),
            ..self
        }
    }

    /// Adds the deletion of a node.
    pub fn delete(self, node: &Node<'_>) -> Self {
        Self {
            edits: self.edits.delete(node.path()),
            ..self
        }
    }

    /// Adds the removal of an element from an array, if it is there.
    pub fn erase(self, node: &Node<'_>, element: &Value) -> Self {
        if !node.elements().contains(element) {
            return self;
        }
        let others: Vec<_> = node.elements().iter().filter(|other| *other != element).collect();
        self.set(node, others)
    }

    /// Adds 1 to a version or another counter. An undo adds 1 again, because servers expect it never to decrease.
    pub fn raise(self, node: &Node<'_>) -> Self {
        Self {
            edits: self.edits.increment(node.path()),
            ..self
        }
    }

    /// Adds a warning.
    pub fn warn(mut self, warning: impl Into<Advice>) -> Self {
        self.warnings.push(warning.into());
        self
    }

    /// Marks the step as one that cannot be undone.
    pub fn irreversible(self, reason: &'static str) -> Self {
        Self {
            irreversible: Some(reason),
            ..self
        }
    }

    /// Describes the step before it is made, such as `remove the lock of s17`.
    pub fn action(&self) -> String {
        format!("{} {}", self.verb, self.object)
    }

    /// Describes the completed step, such as `removed the lock of s17`.
    pub fn result(&self) -> String {
        format!("{}ed {}", self.verb.trim_end_matches('e'), self.object)
    }
}

/// A path that gets another value.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Edit {
    /// The absolute path.
    pub path: String,
    /// Its value before; `None` if it does not exist.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub before: Option<Value>,
    /// Its value afterwards; `None` if it is removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<Value>,
}

/// Steps that are applied together or not at all. Each step is decided on the result of the earlier ones.
#[derive(Clone, Debug)]
pub struct Change {
    before: Tree,
    after: Snapshot,
    steps: Vec<Step>,
    /// The paths that become preconditions.
    reads: Reads,
    /// The paths that the steps set or delete.
    written: BTreeSet<String>,
    /// The amount by which each counter grows.
    counters: BTreeMap<String, u64>,
}

impl Change {
    /// A change without steps.
    pub fn new(snapshot: &Snapshot) -> Self {
        let mut reads = Reads::default();
        // This ties the change, and its undo, to this cluster.
        reads.add(paths::CLUSTER_ID.to_owned(), Read::Value);

        Self {
            before: snapshot.tree.clone(),
            after: snapshot.clone(),
            steps: Vec::new(),
            reads,
            written: BTreeSet::new(),
            counters: BTreeMap::new(),
        }
    }

    /// A change with one step.
    ///
    /// # Errors
    /// As for [`Self::add`].
    pub fn of(snapshot: &Snapshot, decide: impl FnOnce(&Snapshot) -> Result<Step, Refusal>) -> Result<Self, Refusal> {
        let mut change = Self::new(snapshot);
        change.add(decide)?;
        Ok(change)
    }

    /// Decides on another step.
    ///
    /// # Errors
    /// `decide` refuses, or needs a part of the tree that the snapshot lacks. The change stays as it was.
    pub fn add(&mut self, decide: impl FnOnce(&Snapshot) -> Result<Step, Refusal>) -> Result<(), Refusal> {
        let recording = Snapshot {
            tree: self.after.tree.recording(),
            ..self.after.clone()
        };
        let step = decide(&recording)?;
        // The id is read only to be recorded, like the reads of the step itself.
        recording.tree.get(paths::CLUSTER_ID);
        let reads = recording.tree.take_reads();
        if reads.is_uncertain {
            return Err(Refusal::WrongState(
                "this needs the whole tree, and the dump has only a part".into(),
            ));
        }

        let after = self.after.tree.after(&step.edits);
        self.after.tree = after.map_err(|error| Refusal::WrongState(error.to_string().into()))?;

        self.reads.extend(reads);
        self.record_writes(&step.edits);
        self.steps.push(step);
        Ok(())
    }

    /// Notes the paths that a step writes, and the preconditions that these writes need.
    fn record_writes(&mut self, edits: &Transaction) {
        // A value that is overwritten must not have changed meanwhile. An increment needs no such precondition.
        for (path, operation) in edits.operations() {
            if operation["op"] == "increment" {
                *self.counters.entry(path.clone()).or_default() += 1;
            } else {
                self.written.insert(path.clone());
                self.reads.add(path.clone(), Read::Value);
            }
            self.require_parent(path);
        }
    }

    /// A write creates the missing parents of its path, which could restore what another client has just dropped.
    ///
    /// So the presence of each parent becomes a precondition, up to the nearest one that exists.
    fn require_parent(&mut self, path: &str) {
        for parent in ancestors(path) {
            self.reads.add(parent.to_owned(), Read::Presence);
            if self.before.has(parent) {
                return;
            }
        }
    }

    /// The steps in their order.
    pub fn steps(&self) -> &[Step] {
        &self.steps
    }

    /// The id of the first job that its steps create or resume.
    pub fn job(&self) -> Option<&str> {
        self.steps.iter().find_map(|step| step.job.as_deref())
    }

    /// The cluster as it will be right after the change.
    pub fn result(&self) -> &Snapshot {
        &self.after
    }

    /// The paths that get other values, except for versions.
    pub fn edits(&self) -> Vec<Edit> {
        let outermost = self.written.iter().filter(|path| !self.is_below_written(path));
        let edits = outermost.map(|path| Edit {
            path: path.clone(),
            before: self.before.get(path).cloned(),
            after: self.after.tree.get(path).cloned(),
        });
        edits.filter(|edit| edit.before != edit.after).collect()
    }

    fn is_below_written(&self, path: &str) -> bool {
        ancestors(path).any(|parent| self.written.contains(parent))
    }

    /// The transaction that makes the change; `None` if there is nothing to write.
    pub fn transaction(&self) -> Option<Transaction> {
        let edits = self.edits();
        if edits.is_empty() {
            return None;
        }

        let values = edits.iter().map(|edit| (&*edit.path, edit.after.as_ref()));
        Some(self.reads.add_preconditions(self.operations(values), &self.before))
    }

    /// The paths of the lists of jobs that are preconditions as a whole, although most jobs in them do not matter. On a
    /// busy cluster, they are soon out of date, so a change that has any is sent as [`Self::transaction_for_queue`].
    pub fn required_job_lists(&self) -> Vec<String> {
        let states = self.server_jobs().flat_map(|(kind, _)| kind.blocking_states());
        states.map(|state| state.path()).collect()
    }

    fn server_jobs(&self) -> impl Iterator<Item = &(JobKind, String)> {
        self.steps.iter().filter_map(|step| step.server_job.as_ref())
    }

    /// As [`Self::transaction`], but takes the [lists of jobs](Self::required_job_lists) from a more recent tree, which
    /// must also have the locks of servers. Returns `None` if a job for which the change has to wait has appeared since
    /// the decision, or if one for the same server has already left the queue again.
    pub fn transaction_for_queue(&self, recent: &Tree) -> Option<Transaction> {
        for (kind, server) in self.server_jobs() {
            if recent.server(server).is_locked_exclusively() || Job::blocking(recent, *kind).is_some() {
                return None;
            }
        }

        let mut queue = Reads::default();
        for path in self.required_job_lists() {
            queue.add(path, Read::Value);
        }
        Some(queue.add_preconditions(self.transaction()?, recent))
    }

    /// The transaction that undoes the change. It applies only if everything that the change has read still has the
    /// value that it had right after the change.
    ///
    /// # Errors
    /// The reason why the change cannot be undone.
    pub fn undo(&self) -> Result<Transaction, &'static str> {
        if let Some(reason) = self.steps.iter().find_map(|step| step.irreversible) {
            return Err(reason);
        }
        // `self.after` would not do here: it lacks the increments of the sections' versions.
        let after = self.transaction().and_then(|change| self.before.after(&change).ok());
        let after = after.ok_or("nothing changes")?;

        let edits = self.edits();
        let values = edits.iter().map(|edit| (&*edit.path, edit.before.as_ref()));
        Ok(self.reads.add_preconditions(self.operations(values), &after))
    }

    /// Writes values, and raises the counters and the versions of the sections concerned.
    fn operations<'a>(&self, values: impl Iterator<Item = (&'a str, Option<&'a Value>)>) -> Transaction {
        let mut transaction = Transaction::new();
        let mut counters = self.counters.clone();
        for (path, value) in values {
            transaction = match value {
                Some(value) => transaction.set(path, value),
                None => transaction.delete(path),
            };
            let sections = ancestors(path).filter(|parent| VERSIONED_SECTIONS.contains(parent));
            counters.extend(sections.map(|section| (format!("{section}/Version"), 1)));
        }

        // An increment must not interfere with a value that the change writes itself.
        counters.retain(|path, _| !self.written.contains(path) && !self.is_below_written(path));
        for (path, step) in counters {
            transaction = match step {
                1 => transaction.increment(path),
                _ => transaction.operation(path, json!({ "op": "increment", "step": step })),
            };
        }
        transaction
    }
}

impl Reads {
    /// Adds a precondition for each path that was read: it must have the same value as in `tree`.
    pub fn add_preconditions(&self, mut transaction: Transaction, tree: &Tree) -> Transaction {
        let paths = &self.paths;
        // A precondition on the value of a parent, or on its absence, covers everything below it.
        let is_fixed = |parent: &str| match paths.get(parent) {
            Some(Read::Value) => true,
            Some(Read::Presence) => !tree.has(parent),
            None => false,
        };

        for (path, read) in paths.iter().filter(|(path, _)| !ancestors(path).any(is_fixed)) {
            // The value is not looked at here, since it may be large and would have to be read.
            if *read == Read::Presence && tree.has(path) {
                transaction = transaction.when_exists(path);
                continue;
            }
            transaction = match tree.get(path) {
                None => transaction.when_missing(path),
                // The agency treats a missing key as equal to `{}`.
                Some(Value::Object(object)) if object.is_empty() => {
                    transaction.when(path, json!({ "old": {}, "oldEmpty": false }))
                }
                Some(value) => transaction.when_equal(path, value),
            };
        }

        transaction
    }
}
