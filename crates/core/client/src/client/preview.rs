//! The effect of transactions, without writing them.
//!
//! The affected parts of the tree are read into a local `Store`, and the transactions are applied to that. Comparing
//! the store before and after yields the changes, the data that would be overwritten unseen, and two new transactions:
//! a *guarded* one, which fails if the values have changed since the preview, and one that undoes the changes.

use std::collections::BTreeSet;
use std::mem::discriminant;

use agencysh_model::paths;
use agencysh_store::store::transaction::{TransactionOutcome, apply};
use agencysh_store::{Store, TreeChange, Value};
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::paths::index_parents;
use super::{AgencyClient, Result, Transaction};

/// Counters that servers compare, and which therefore must never decrease.
const VERSIONS: [&str; 2] = [paths::PLAN_VERSION, paths::CURRENT_VERSION];

/// A query returns hidden keys only if one of its paths is hidden. This path has that effect, and need not exist.
const HIDDEN_PATH: &str = "/.hidden";

/// A step quotes the values that it changes, so the steps of many pushes to one array would take quadratic space.
const MAX_STEPS: usize = 100;

/// Preview of transactions against the current tree.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct Preview {
    /// For each transaction whether it would be applied.
    pub applied: Vec<bool>,
    /// Paths whose preconditions fail.
    pub failed: Vec<String>,
    /// Reasons why transactions would be rejected although their preconditions hold.
    pub rejected: Vec<String>,
    /// Changes by all transactions together, sorted by path.
    pub changes: Vec<TreeChange>,
    /// Paths of data that would be lost although no precondition mentions it. This covers the contents of objects and
    /// arrays, values on the way to a path, and values whose type does not fit the operator.
    pub lost: Vec<String>,
    /// The first transaction, with further preconditions that hold while the values that it replaces are unchanged.
    pub guarded: Option<Json>,
    /// The transaction that restores the old values. It applies only to this cluster, and only while the new values are
    /// unchanged. `None` if nothing changes.
    pub undo: Option<Json>,
    /// A step for each of the first 100 transactions, for sending them one by one.
    pub steps: Vec<PreviewStep>,
}

/// Preview of one transaction against the result of those before it.
#[derive(Debug, Clone, Default, PartialEq, Serialize)]
pub struct PreviewStep {
    /// As [`Preview::guarded`]. `None` if its own preconditions fail.
    pub guarded: Option<Json>,
    /// As [`Preview::undo`].
    pub undo: Option<Json>,
}

impl Preview {
    /// Applies one transaction to the local copy `store`, and records its outcome.
    fn apply_and_record(&mut self, transaction: &Transaction, store: &mut Store) {
        let previous = store.clone();
        let outcome = apply(store, &transaction.to_value());
        self.applied.push(matches!(outcome, TransactionOutcome::Applied { .. }));

        if self.steps.len() < MAX_STEPS {
            self.steps.push(match outcome {
                TransactionOutcome::PreconditionFailed { .. } => PreviewStep::default(),
                _ => PreviewStep {
                    guarded: Some(guarded_transaction(transaction, &previous)),
                    undo: undo_transaction(&exact_changes(&previous, store), store),
                },
            });
        }

        match outcome {
            TransactionOutcome::Applied { .. } => {
                self.lost.extend(lost_paths(transaction, &previous, store));
            }
            TransactionOutcome::PreconditionFailed { paths } => self.failed.extend(paths),
            TransactionOutcome::Forbidden => self.rejected.push("reserved path".into()),
            TransactionOutcome::OperationFailed => {
                self.rejected.push("an operator is unknown or has failed".into());
            }
            TransactionOutcome::Structural { message } | TransactionOutcome::Malformed { message } => {
                self.rejected.push(message)
            }
        }
    }
}

impl AgencyClient {
    /// Applies transactions to a copy of the values that they concern.
    ///
    /// # Errors
    /// As for [`AgencyClient::read`].
    pub fn preview(&self, transactions: &[Transaction]) -> Result<Preview> {
        let before = self.read_affected(transactions)?;
        let mut preview = Preview::default();

        let mut store = before.clone();
        for transaction in transactions {
            preview.apply_and_record(transaction, &mut store);
        }

        preview.changes = exact_changes(&before, &store);
        preview.guarded = transactions.first().map(|first| guarded_transaction(first, &before));
        preview.undo = undo_transaction(&preview.changes, &store);
        Ok(preview)
    }

    /// Reads all values that transactions depend on or replace, from one state of the agency.
    ///
    /// A write to `/a/b` also replaces `/a` if that is not an object, which a read of `/a/b` does not reveal. Such
    /// parents are added to the paths, and everything is read again, so that the result comes from a single request.
    pub(super) fn read_affected(&self, transactions: &[Transaction]) -> Result<Store> {
        let written = || transactions.iter().flat_map(Transaction::operations);
        let checked = || transactions.iter().flat_map(Transaction::preconditions);
        let mut paths: BTreeSet<String> = written().chain(checked()).map(|(path, _)| path.clone()).collect();
        paths.extend([paths::CLUSTER_ID, HIDDEN_PATH].map(str::to_owned));

        loop {
            let is_covered = |path: &str| parents(path).any(|parent| paths.contains(parent));
            let query: Vec<&str> = paths
                .iter()
                .map(String::as_str)
                .filter(|path| !is_covered(path))
                .collect();
            let store = Store::from_value(Value::from(self.read(&query)?));

            // For a missing path, the agency returns `{}` at the last existing level, even for an array or a string.
            let mut unknown = Vec::new();
            let of_conditions = checked().flat_map(|(path, _)| index_parents(path));
            for parent in written().flat_map(|(path, _)| parents(path)).chain(of_conditions) {
                let keys = store.get(parent).and_then(Value::as_object);
                let is_empty = keys.is_some_and(|keys| keys.is_empty());
                if is_empty && !paths.contains(parent) && !is_covered(parent) {
                    unknown.push(parent.to_owned());
                }
            }

            if unknown.is_empty() {
                return Ok(store);
            }
            paths.extend(unknown);
        }
    }
}

fn members(object: &Json) -> impl Iterator<Item = (&String, &Json)> {
    object.as_object().into_iter().flatten()
}

/// The paths above an absolute path, from the top, without the root.
fn parents(path: &str) -> impl Iterator<Item = &str> {
    path.match_indices('/')
        .map(|(end, _)| &path[..end])
        .filter(|parent| !parent.is_empty())
}

/// The node that a write to `path` replaces: the first ancestor that is missing or not an object, else `path` itself.
fn replaced_node<'a>(store: &Store, path: &'a str) -> &'a str {
    parents(path)
        .find(|parent| store.get(parent).and_then(Value::as_object).is_none())
        .unwrap_or(path)
}

fn exact_changes(before: &Store, after: &Store) -> Vec<TreeChange> {
    let mut changes = Vec::new();
    add_exact_changes("", Some(before.root()), Some(after.root()), &mut changes);
    changes
}

/// Appends the differences at and below `path`, which is empty for the root. `None` stands for a missing key.
///
/// Unlike `diff_trees`, this distinguishes `1` from `1.0`, and yields only paths that can be written to.
fn add_exact_changes(path: &str, before: Option<&Value>, after: Option<&Value>, changes: &mut Vec<TreeChange>) {
    match (before, after) {
        // An empty key cannot be addressed by a path.
        (Some(Value::Object(before)), Some(Value::Object(after))) if before.get("") == after.get("") => {
            for (key, before, after) in before.diff(after) {
                add_exact_changes(&format!("{path}/{key}"), before, after, changes);
            }
        }
        _ if before == after => {}
        _ => changes.push(TreeChange {
            path: if path.is_empty() { "/" } else { path }.to_owned(),
            before: before.cloned(),
            after: after.cloned(),
        }),
    }
}

/// The paths that one applied transaction adds to [`Preview::lost`].
fn lost_paths(transaction: &Transaction, before: &Store, after: &Store) -> BTreeSet<String> {
    let mut lost = BTreeSet::new();
    for (path, operation) in transaction.operations() {
        let node = replaced_node(before, path);
        let Some(old) = before.get(node) else { continue };
        let new = after.get(node);

        let is_replacement = operation.get("op").is_none_or(|name| name == "set" || name == "delete");
        if node == path && is_replacement {
            add_lost_contents(node, old, new, &mut lost);
        } else if new.is_some_and(|new| discriminant(old) != discriminant(new)) {
            // The old value had the wrong type and was discarded, as by a `push` to a string or a write below a number.
            lost.insert(node.to_owned());
        }
    }

    lost.retain(|path| {
        !states_old_value(transaction, path) && !parents(path).any(|parent| states_old_value(transaction, parent))
    });
    lost
}

/// Returns whether a precondition states the value at `path`, so that its author knows what is replaced.
fn states_old_value(transaction: &Transaction, path: &str) -> bool {
    let condition = transaction.preconditions().get(path);
    condition.is_some_and(|condition| !condition.is_object() || condition.get("old").is_some())
}

/// Adds the keys and arrays whose contents are missing from `new`. A changed scalar does not count as a loss.
fn add_lost_contents(path: &str, old: &Value, new: Option<&Value>, lost: &mut BTreeSet<String>) {
    if let Some(children) = old.as_object() {
        for (key, child) in children.iter() {
            let path = format!("{path}/{key}");
            match new.and_then(Value::as_object).and_then(|new| new.get(key)) {
                Some(new) => add_lost_contents(&path, child, Some(new), lost),
                None => {
                    lost.insert(path);
                }
            }
        }
    } else if let Some(old) = old.as_array() {
        let new = new.and_then(Value::as_array).unwrap_or_default();
        // An element that has only moved is not lost.
        let loses_element = old
            .iter()
            .zip(new)
            .any(|(element, replacement)| loses_contents(element, replacement) && !new.contains(element));
        if new.len() < old.len() || loses_element {
            lost.insert(path.to_owned());
        }
    }
}

/// Returns whether `add_lost_contents` finds anything. The paths are discarded, so their prefix does not matter.
fn loses_contents(old: &Value, new: &Value) -> bool {
    let mut lost = BTreeSet::new();
    add_lost_contents("", old, Some(new), &mut lost);
    !lost.is_empty()
}

/// The precondition that a node has this value.
fn equality_precondition(node: Option<&Value>) -> Json {
    // The agency ignores hidden keys when it compares, just as a query omits them. It treats a missing key as equal to
    // `{}`.
    match node.map(|node| Store::from_value(node.clone()).read(&["/"])) {
        None => json!({ "oldEmpty": true }),
        Some(Value::Object(keys)) if keys.is_empty() => json!({ "old": {}, "oldEmpty": false }),
        Some(visible) => json!({ "old": visible }),
    }
}

/// Returns whether an operation only raises a version, which other clients do all the time.
fn raises_version(path: &str, operation: &Json) -> bool {
    VERSIONS.contains(&path) && operation["op"] == "increment"
}

/// Adds preconditions that each replaced node still has its value from `before`. The author's own take precedence.
fn guarded_transaction(transaction: &Transaction, before: &Store) -> Json {
    let mut preconditions = transaction.preconditions().clone();
    for (path, operation) in transaction.operations() {
        if raises_version(path, operation) {
            continue;
        }
        let node = replaced_node(before, path);
        // A condition that is not an object already states the value.
        if let Json::Object(condition) = preconditions.entry(node).or_insert_with(|| json!({})) {
            for (operator, argument) in members(&equality_precondition(before.get(node))) {
                condition.entry(operator.clone()).or_insert_with(|| argument.clone());
            }
        }
    }

    json!([
        transaction.operations(),
        preconditions,
        transaction.client_id().unwrap_or_default()
    ])
}

fn is_raised_version(change: &TreeChange) -> bool {
    match (&change.before, &change.after) {
        (Some(Value::Int(old)), Some(Value::Int(new))) => old < new && VERSIONS.contains(&&*change.path),
        _ => false,
    }
}

/// Builds the transaction that reverts `changes`, provided that the new values and the cluster's id are as in `after`.
fn undo_transaction(changes: &[TreeChange], after: &Store) -> Option<Json> {
    if changes.is_empty() {
        return None;
    }

    // If a version was raised to announce other changes, the undo has to raise it again.
    let has_other_changes = !changes.iter().all(is_raised_version);

    let mut undo = Transaction::new();
    for change in changes {
        let path = &change.path;
        if has_other_changes && is_raised_version(change) {
            undo = undo.increment(path);
            continue;
        }

        undo = match &change.before {
            Some(value) => undo.set(path, value),
            None => undo.delete(path),
        };
        undo = undo.when(path, equality_precondition(change.after.as_ref()));
    }

    let undo = undo.when(paths::CLUSTER_ID, equality_precondition(after.get(paths::CLUSTER_ID)));
    Some(json!([undo.operations(), undo.preconditions()]))
}
