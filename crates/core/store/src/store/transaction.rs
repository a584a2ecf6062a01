//! Transactions: `[operations, preconditions, clientId]`.

use std::sync::Arc;

use super::{OperationError, Store};
use crate::{Object, Value};

/// Outcome of a transaction; all but `Applied` leave the store unchanged.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum TransactionOutcome {
    /// The transaction was applied, and its operations must be logged as submitted. An empty client id is `None`.
    Applied {
        operations: Value,
        client_id: Option<Arc<str>>,
    },
    /// The preconditions of these paths failed.
    PreconditionFailed { paths: Vec<String> },
    /// The transaction writes to `.agency`, which is reserved for agents.
    Forbidden,
    /// An operator failed, or the transaction has more than three elements.
    OperationFailed,
    /// The transaction is malformed. If it is the last one of a request, it merely counts as failed.
    Structural { message: String },
    /// The transaction and its whole request are malformed; the response has this message.
    Malformed { message: String },
}

/// Error message for anything but an array.
const SYNTAX_MESSAGE: &str = "Transaction syntax is [{<operations>}, {<preconditions>}, \"clientId\"]";

/// Applies one transaction of a write request.
pub fn apply(store: &mut Store, transaction: &Value) -> TransactionOutcome {
    try_apply(store, transaction).unwrap_or_else(|failed| failed)
}

/// Returns all outcomes but `Applied` as errors.
fn try_apply(store: &mut Store, transaction: &Value) -> Result<TransactionOutcome, TransactionOutcome> {
    // The order of the checks decides which of several defects is reported.
    let elements = transaction.as_array().ok_or_else(|| malformed(SYNTAX_MESSAGE))?;
    let operations = match elements.first() {
        Some(Value::Object(operations)) => operations,
        Some(_) => return Err(structural("the operations are not an object")),
        None => return Err(structural("the transaction is empty")),
    };
    if elements.len() > 3 {
        return Err(TransactionOutcome::OperationFailed);
    }
    if has_reserved_path(operations) {
        return Err(TransactionOutcome::Forbidden);
    }

    match elements.get(1) {
        None => {}
        Some(Value::Object(preconditions)) => check(store, preconditions)?,
        Some(_) => return Err(structural("the preconditions are not an object")),
    }

    // Unlike a failed precondition, this fails the whole request; the message is ArangoDB's.
    if operations.is_empty() {
        return Err(malformed("Index out of bounds"));
    }

    let client_id = match elements.get(2) {
        None => None,
        Some(Value::String(id)) if id.is_empty() => None,
        Some(Value::String(id)) => Some(Arc::clone(id)),
        Some(_) => return Err(malformed("Expecting type String")),
    };

    store.apply(operations).map_err(|error| match error {
        OperationError::Failed { .. } => TransactionOutcome::OperationFailed,
        OperationError::Structural { message } => TransactionOutcome::Structural { message },
    })?;

    Ok(TransactionOutcome::Applied {
        operations: Value::Object(operations.clone()),
        client_id,
    })
}

fn check(store: &Store, preconditions: &Object) -> Result<(), TransactionOutcome> {
    let paths = match store.check(preconditions) {
        Ok(paths) if paths.is_empty() => return Ok(()),
        Ok(paths) => paths,
        // An invalid argument fails the transaction without naming a path.
        Err(_) => Vec::new(),
    };
    Err(TransactionOutcome::PreconditionFailed { paths })
}

/// Returns whether one of the operations has a [reserved path](is_reserved_path).
pub fn has_reserved_path(operations: &Object) -> bool {
    operations.keys().any(|path| is_reserved_path(path))
}

/// Returns whether a path begins with `.agency`, optionally after a slash or any other character.
pub fn is_reserved_path(path: &str) -> bool {
    matches!(path.find(".agency"), Some(0 | 1))
}

fn structural(message: &str) -> TransactionOutcome {
    TransactionOutcome::Structural {
        message: message.to_owned(),
    }
}

fn malformed(message: &str) -> TransactionOutcome {
    TransactionOutcome::Malformed {
        message: message.to_owned(),
    }
}
