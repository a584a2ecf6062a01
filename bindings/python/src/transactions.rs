//! Transactions of `Agency.transact`.

use agencysh::unstable::{AgencyClient, ClientError, Transaction};
use pyo3::prelude::*;
use serde_json::{Map, Value};

use crate::errors;

/// Response to several transactions.
pub(crate) struct TransactOutcome {
    status: u16,
    /// For each transaction its log index, 0 if it was rejected; for a read the tree.
    pub(crate) results: Vec<Value>,
}

/// Reason why a transaction was rejected.
pub(crate) enum Rejection {
    Precondition,
    Other(ClientError),
}

/// Converts all paths to absolute ones.
///
/// # Errors
/// An item is neither a transaction nor a list of paths.
pub(crate) fn items(given: &Value, path: impl Fn(&str) -> String) -> Result<Vec<Value>, ClientError> {
    let Some(given) = given.as_array().filter(|items| !items.is_empty()) else {
        return Err(ClientError::BadArgument {
            reason: "a list with at least one transaction is needed".to_owned(),
        });
    };

    given
        .iter()
        .map(|item| AgencyClient::parse_transact_request_item(&with_paths(item, &path)))
        .collect()
}

/// Converts the paths of one item; leaves malformed parts to the validation.
fn with_paths(item: &Value, path: &impl Fn(&str) -> String) -> Value {
    let Some(parts) = item.as_array() else {
        return item.clone();
    };

    let is_read = is_read(item);
    let parts = parts.iter().map(|part| match part {
        Value::String(relative) if is_read => path(relative).into(),
        Value::Object(members) => {
            let members = members.iter().map(|(relative, value)| (path(relative), value.clone()));
            Value::Object(members.collect::<Map<_, _>>())
        }
        _ => part.clone(),
    });
    parts.collect()
}

/// Returns whether an item is a list of paths to read.
pub(crate) fn is_read(item: &Value) -> bool {
    item.as_array().is_some_and(|parts| parts.iter().all(Value::is_string))
}

/// Sends all items in one request.
///
/// # Errors
/// The request failed, or its outcome is unknown.
pub(crate) fn run(client: &AgencyClient, items: &[Value]) -> Result<TransactOutcome, ClientError> {
    if items.iter().any(is_read) {
        let (status, mut results) = client.transact(items)?;
        for (result, item) in results.iter_mut().zip(items) {
            // The agency returns the actual value if a precondition failed.
            if !is_read(item) && result.as_u64().is_none() {
                *result = 0.into();
            }
        }
        return Ok(TransactOutcome { status, results });
    }

    let transactions: Result<Vec<Transaction>, _> = items.iter().map(AgencyClient::parse_transaction).collect();
    let outcome = client.write(&transactions?)?;
    let results = outcome.results.into_iter().map(Value::from).collect();
    Ok(TransactOutcome {
        status: outcome.status,
        results,
    })
}

impl TransactOutcome {
    /// The reason why a transaction was rejected, if any was.
    pub(crate) fn rejection(&self, items: &[Value]) -> Option<Rejection> {
        let mut writes = self.results.iter().zip(items).filter(|(_, item)| !is_read(item));
        let (_, rejected) = writes.find(|(result, _)| result.as_u64() == Some(0))?;

        let operations = rejected.get(0).and_then(Value::as_object);
        let path = operations.and_then(|operations| operations.keys().next());
        let path = path.cloned().unwrap_or_default();

        Some(match self.status {
            412 => Rejection::Precondition,
            403 => Rejection::Other(ClientError::Forbidden { path }),
            _ => Rejection::Other(ClientError::OperationFailed { path }),
        })
    }
}

impl Rejection {
    /// Creates the exception, with the results as `outcomes`.
    pub(crate) fn into_exception(self, py: Python<'_>, results: Vec<Bound<'_, PyAny>>) -> PyErr {
        match self {
            Self::Precondition => {
                let message = "precondition failed".to_owned();
                errors::with_attribute(py, "PreconditionFailed", message, "outcomes", results)
            }
            Self::Other(error) => {
                let error = errors::from_client(py, error);
                match error.value(py).setattr("outcomes", results) {
                    Ok(()) => error,
                    Err(failure) => failure,
                }
            }
        }
    }
}
