//! Writes that never destroy an array or a map by accident.
//!
//! An agent overwrites a value of the wrong type: `push` replaces a map by an array, `increment` replaces one by a
//! number, and a write to `servers/0` replaces the array `servers` by a map. So a checked write has preconditions on
//! these types, which hold against other clients and need no request. The values are read only if the write fails.
//!
//! A precondition on `servers/0` takes the element for missing, so it is refused in the same way.
//!
//! No precondition holds for all numbers and no map. So a counter is read first, and must not change in between.

use std::collections::BTreeSet;

use agencysh_model::paths::{self, ancestors};
use agencysh_store::{Object, Store, Value};
use serde_json::{Value as Json, json};

use super::paths::index_parents;
use super::{AgencyClient, ClientError, Result, Transaction, finish};

/// The counters of the servers. These change all the time, so requiring their value would make most writes start over.
const VERSIONS: [&str; 3] = [paths::PLAN_VERSION, paths::CURRENT_VERSION, paths::TARGET_VERSION];

/// `notin` holds only for a missing key, and for an array that lacks the given element.
const UNUSED_ELEMENT: &str = "agencysh:no such element";

/// The result of [`AgencyClient::write_checked`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum CheckedWrite {
    /// The transaction was applied and has this log index.
    Applied { index: u64 },
    /// The caller's preconditions fail at these paths. The list is empty if one of them is malformed.
    PreconditionFailed { paths: Vec<String> },
}

/// What an operation needs to find at its path. A missing key and null suit every operation.
#[derive(Clone, Copy, PartialEq)]
enum Operand {
    /// It replaces or deletes whatever is there.
    Any,
    Array,
    Number,
    /// The agent checks this itself, and rejects an unknown operator.
    Other,
}

impl Operand {
    fn of(operation: &Json) -> Self {
        match operation["op"].as_str() {
            None | Some("set" | "delete") => Self::Any,
            Some("push" | "prepend" | "pop" | "shift" | "erase" | "replace" | "push-queue") => Self::Array,
            Some("increment" | "decrement") => Self::Number,
            Some(_) => Self::Other,
        }
    }
}

impl AgencyClient {
    /// Applies a transaction with absolute paths, unless one of them passes through an array, or an operator does not
    /// suit its value.
    ///
    /// # Errors
    /// [`ClientError::PathThroughArray`], [`ClientError::NotAnArray`], [`ClientError::NotAnInteger`], and as for
    /// [`Self::set`].
    pub fn write_checked(&self, transaction: &Transaction) -> Result<CheckedWrite> {
        self.check_writable()?;
        let budget = self.budget();
        let written = Vec::from_iter(transaction.operations().keys().map(String::as_str)).join(", ");

        let mut client = self.clone();
        let mut seen = Store::default();
        let counters = counters_to_read(transaction);
        if !counters.is_empty() {
            seen = Store::from_value(self.read(&counters)?.into());
            client = self.with_remaining_time(&budget);
        }

        check_condition_paths(transaction, &seen)?;

        let mut tries = 0;
        loop {
            check_types(transaction, &seen)?;
            if let Some(index) = client.apply(&written, with_type_preconditions(transaction, &seen))? {
                return Ok(CheckedWrite::Applied { index });
            }

            // After the first failure there is no pause, since its cause is usually a value and not another client.
            tries += 1;
            if tries > 1 && !finish(budget.backoff())? {
                return Err(ClientError::CasExhausted {
                    path: written,
                    tries,
                    last: None,
                });
            }

            // The response does not say which precondition has failed.
            let transactions = std::slice::from_ref(transaction);
            seen = self.with_remaining_time(&budget).read_affected(transactions)?;
            check_condition_paths(transaction, &seen)?;
            match seen.check(&to_object(transaction.preconditions())) {
                Ok(paths) if paths.is_empty() => client = self.with_remaining_time(&budget),
                failed => {
                    let paths = failed.unwrap_or_default();
                    return Ok(CheckedWrite::PreconditionFailed { paths });
                }
            }
        }
    }
}

/// Adds preconditions under which a transaction destroys nothing. `seen` has the values that are known so far.
pub(super) fn with_type_preconditions(transaction: &Transaction, seen: &Store) -> Transaction {
    let counters = BTreeSet::from_iter(counters_to_read(transaction));

    let mut checked = transaction.clone();
    for (path, operation) in transaction.operations() {
        // What is stored below a replaced value does not matter.
        if ancestors(path).any(|parent| is_replaced(transaction, parent)) {
            continue;
        }
        for parent in ancestors(path) {
            checked = also_require(checked, parent, "isArray", json!(false));
        }

        let (operator, argument) = match (Operand::of(operation), seen.get(path)) {
            (Operand::Any | Operand::Other, _) => continue,
            (Operand::Number, _) if !counters.contains(path.as_str()) => ("isArray", json!(false)),
            (Operand::Number, None) => ("oldEmpty", json!(true)),
            (Operand::Array, None) => ("notin", json!(UNUSED_ELEMENT)),
            (Operand::Array, Some(Value::Array(_))) => ("isArray", json!(true)),
            (_, Some(value)) => ("old", json!(value)),
        };
        checked = also_require(checked, path, operator, argument);
    }

    for parent in transaction.preconditions().keys().flat_map(|path| index_parents(path)) {
        checked = also_require(checked, parent, "isArray", json!(false));
    }
    checked
}

/// Returns whether a precondition only checks the type of a value, as those of a checked write do.
pub fn is_type_check(condition: &Json) -> bool {
    let checks_type = |(operator, argument): (&String, &Json)| operator == "isArray" || argument == UNUSED_ELEMENT;
    condition
        .as_object()
        .is_some_and(|operators| operators.iter().all(checks_type))
}

fn is_replaced(transaction: &Transaction, path: &str) -> bool {
    transaction.operations().get(path).map(Operand::of) == Some(Operand::Any)
}

/// Adds an operator to the precondition of a path, unless it has that operator already.
fn also_require(transaction: Transaction, path: &str, operator: &str, argument: Json) -> Transaction {
    let mut condition = match transaction.preconditions().get(path) {
        None => json!({}),
        Some(operators @ Json::Object(_)) => operators.clone(),
        Some(value) => json!({ "old": value }),
    };
    if condition.get(operator).is_none() {
        condition[operator] = argument;
    }
    transaction.when(path, condition)
}

/// The counters of a transaction whose type only a read can show.
fn counters_to_read(transaction: &Transaction) -> Vec<&str> {
    let mut counters = Vec::new();
    for (path, operation) in transaction.operations() {
        let condition = transaction.preconditions().get(path);
        let is_known = condition.is_some_and(|condition| {
            condition.is_number() || condition["old"].is_number() || condition["oldEmpty"] == true
        });
        if Operand::of(operation) == Operand::Number && !is_known && !VERSIONS.contains(&path.as_str()) {
            counters.push(path.as_str());
        }
    }
    counters
}

/// Fails if a precondition points into an array: one in `seen`, or one that the transaction requires.
fn check_condition_paths(transaction: &Transaction, seen: &Store) -> Result<()> {
    let conditions = transaction.preconditions();
    for path in conditions.keys() {
        let is_array = |parent: &&str| {
            let is_required = conditions
                .get(*parent)
                .is_some_and(|condition| condition["isArray"] == true);
            is_required || matches!(seen.get(parent), Some(Value::Array(_)))
        };
        if let Some(array) = index_parents(path).find(is_array) {
            return Err(ClientError::PathThroughArray {
                path: path.clone(),
                array: array.to_owned(),
            });
        }
    }
    Ok(())
}

/// Fails if a transaction would destroy one of the values in `seen`, or one that it writes itself.
fn check_types(transaction: &Transaction, seen: &Store) -> Result<()> {
    // An agent applies the operations in the order of their paths, and so a parent before its children.
    let mut operations = Vec::from_iter(transaction.operations());
    operations.sort_by_key(|(path, _)| *path);
    let parents = BTreeSet::from_iter(operations.iter().flat_map(|(path, _)| ancestors(path)));

    let mut store = seen.clone();
    for (path, operation) in operations {
        let is_array = |parent: &&str| {
            let condition = transaction.preconditions().get(*parent);
            let is_required = condition.is_some_and(|condition| condition["isArray"] == true);
            (is_required && !is_replaced(transaction, parent)) || matches!(store.get(parent), Some(Value::Array(_)))
        };
        if let Some(array) = ancestors(path).find(is_array) {
            return Err(ClientError::PathThroughArray {
                path: path.clone(),
                array: array.to_owned(),
            });
        }

        match (Operand::of(operation), store.get(path)) {
            (Operand::Any | Operand::Other, _)
            | (_, None | Some(Value::Null))
            | (Operand::Array, Some(Value::Array(_)))
            | (Operand::Number, Some(Value::Int(_) | Value::UInt(_) | Value::Double(_))) => {}
            (Operand::Array, _) => return Err(ClientError::NotAnArray { path: path.clone() }),
            (Operand::Number, _) => return Err(ClientError::NotAnInteger { path: path.clone() }),
        }

        if parents.contains(path.as_str()) {
            // If the operation is invalid, the agent rejects the whole transaction.
            let _ = store.apply(&to_object([(path, operation)]));
        }
    }
    Ok(())
}

fn to_object<'a>(members: impl IntoIterator<Item = (&'a String, &'a Json)>) -> Object {
    let members = members.into_iter();
    Object::from_iter(members.map(|(key, value)| (key.as_str().into(), value.clone().into())))
}
