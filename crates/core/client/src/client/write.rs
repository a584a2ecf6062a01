//! Writes. Every transaction has a client id, so that the client can look up its outcome if the response is lost.
//!
//! This file validates transactions, assigns the ids and interprets the results; `once` does the sending. The exception
//! is the transient store, which has no log, so a write whose response is lost there has an unknown outcome.

use agencysh_store::store::transaction::is_reserved_path;
use agencysh_store::{Object, OperationError, Store};
use serde::Deserialize;
use serde_json::{Value, json};

use super::once::{IdOrigin, WriteCall};
use super::retry::{ApiCall, to_json};
use super::{AgencyClient, ClientError, Result, RetryBudget, Runtime, Transaction, WRONG_RESULT_COUNT, finish};
use crate::http::Response;

pub(super) const WRITE_PATH: &str = "/_api/agency/write";
pub(super) const TRANSACT_PATH: &str = "/_api/agency/transact";
pub(super) const INQUIRE_PATH: &str = "/_api/agency/inquire";

/// Agents process a request in chunks of at least this many transactions (agency-protocol.md §3.8).
const MIN_CHUNK_SIZE: usize = 25;

impl AgencyClient {
    /// Sends transactions in one request and returns their outcomes.
    ///
    /// Each transaction is applied at most once, and none after a later one. If a response is lost, the client asks the
    /// agency what was applied. It resends a transaction only if the first request can no longer be applied, for
    /// example because the term has changed. A client id given by the caller may have been used before, but not by a
    /// request that is still under way.
    ///
    /// # Errors
    /// After [`UnknownOutcome`](ClientError::UnknownOutcome) or [`Stopped`](ClientError::Stopped), a transaction may
    /// have been applied, or may still be applied later. After any other error, nothing was applied.
    pub fn write(&self, transactions: &[Transaction]) -> Result<WriteOutcome> {
        finish(self.send_write(transactions))
    }

    pub(super) async fn send_write(&self, transactions: &[Transaction]) -> Result<WriteOutcome> {
        self.check_writable()?;
        // A malformed transaction in the last position merely fails, so that one is not checked.
        transactions.iter().rev().skip(1).try_for_each(check_syntax)?;

        let mut origin = IdOrigin::Client;
        let mut client_ids = Vec::with_capacity(transactions.len());
        let mut items = Vec::with_capacity(transactions.len());
        for transaction in transactions {
            let id = match transaction.client_id() {
                // Agents do not store empty ids.
                None | Some("") => new_client_id(self.runtime()),
                Some(id) => {
                    origin = IdOrigin::Caller;
                    id.to_owned()
                }
            };
            items.push(json!([transaction.operations(), transaction.preconditions(), id]));
            client_ids.push(id);
        }

        let (status, results) = self.send_once(WriteCall::Write, &items, origin).await?;
        let results: Vec<u64> = results.iter().map(|index| index.as_u64().unwrap_or(0)).collect();
        Ok(WriteOutcome {
            status: status_of_all_chunks(status, transactions, &results),
            results,
            client_ids,
        })
    }

    /// Runs reads and writes in one request on the leader's newest state; returns status and one result per item.
    ///
    /// Items are `["/path", …]` or `[operations, preconditions, id]` with absolute paths. A log index among the results
    /// is committed, and so is all that the items before it have read. Later reads may see uncommitted writes.
    ///
    /// # Errors
    /// As for [`Self::write`]. The outcome is also unknown if the results of reads were lost with the response.
    /// [`ClientError::Forbidden`] for a write to `/.agency`.
    pub fn transact(&self, items: &[Value]) -> Result<(u16, Vec<Value>)> {
        finish(self.send_transact(items))
    }

    pub(super) async fn send_transact(&self, items: &[Value]) -> Result<(u16, Vec<Value>)> {
        // Reads are safe to repeat, so they need no client ids.
        if items.iter().all(is_read) {
            let response = self.post_json(TRANSACT_PATH, items, &self.budget()).await?;
            return Ok((response.status, results(&response, items.len())?));
        }
        self.check_writable()?;

        // Each write is `[operations, preconditions, id]`, and gets an id unless the caller has chosen one.
        let mut items = items.to_vec();
        let mut origin = IdOrigin::Client;
        for item in items.iter_mut().filter(|item| !is_read(item)) {
            if item[2].as_str().is_some_and(|id| !id.is_empty()) {
                origin = IdOrigin::Caller;
            } else if let Value::Array(parts) = item {
                // The id is the third element, so missing preconditions become `{}`.
                parts.resize(parts.len().max(3), json!({}));
                parts[2] = new_client_id(self.runtime()).into();
            }
            check_transact_write(item)?;
        }
        self.send_once(WriteCall::Transact, &items, origin).await
    }

    /// Runs reads and writes on the leader's transient store. Returns a boolean for each write and a tree for each
    /// read.
    ///
    /// # Errors
    /// [`ClientError::UnknownOutcome`] if the response to a write is lost, and others.
    pub fn transient(&self, items: &[Value]) -> Result<Vec<Value>> {
        finish(self.send_transient(items))
    }

    pub(super) async fn send_transient(&self, items: &[Value]) -> Result<Vec<Value>> {
        let is_idempotent = items.iter().all(is_read);
        if !is_idempotent {
            self.check_writable()?;
        }

        let body = to_json(items)?;
        let call = ApiCall {
            is_idempotent,
            ..ApiCall::post("/_api/agency/transient", &body)
        };
        let response = self.request(&call, &self.budget()).await?;
        results(&response, items.len())
    }

    /// Log index of the transaction with each client id; 0 if none was applied.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn inquire(&self, client_ids: &[String]) -> Result<Vec<u64>> {
        finish(self.inquire_with_budget(client_ids, &self.budget()))
    }

    pub(super) async fn inquire_with_budget(
        &self,
        client_ids: &[String],
        budget: &RetryBudget<'_>,
    ) -> Result<Vec<u64>> {
        let response = self.post_json(INQUIRE_PATH, client_ids, budget).await?;
        log_indices(&response, client_ids.len())
    }
}

/// Returns whether an item of a request is a list of paths.
fn is_read(item: &Value) -> bool {
    item.as_array().is_some_and(|parts| parts.iter().all(Value::is_string))
}

/// A UUID from the randomness of the runtime, so that a simulation repeats it.
fn new_client_id(runtime: Runtime<'_>) -> String {
    let random = u128::from(runtime.random()) << 64 | u128::from(runtime.random());
    format!(
        "agencysh:{}",
        uuid::Builder::from_random_bytes(random.to_le_bytes()).into_uuid()
    )
}

/// Rejects a transaction at which an agent would abandon the request. ArangoDB then never logs the preceding
/// transactions, but keeps their effects in the tree that it uses to check preconditions (agency-protocol.md §3.2).
fn check_syntax(transaction: &Transaction) -> Result<()> {
    for (path, operation) in transaction.operations() {
        let alone = Object::from_iter([(path.as_str().into(), operation.clone().into())]);
        if let Err(error @ OperationError::Structural { .. }) = Store::default().apply(&alone) {
            let reason = format!("the operation on '{path}' is malformed, so nothing was sent: {error}");
            return Err(ClientError::BadArgument { reason });
        }
    }
    Ok(())
}

/// Rejects what ArangoDB refuses in `write`, but logs in `transact`: empty operations, surplus elements, and changes of
/// the agency's own configuration (agency-protocol.md §6.1).
fn check_transact_write(item: &Value) -> Result<()> {
    check_syntax(&AgencyClient::parse_transaction(item)?)?;

    let mut operations = item[0].as_object().into_iter().flatten();
    match operations.find(|(path, _)| is_reserved_path(path)) {
        Some((path, _)) => Err(ClientError::Forbidden { path: path.clone() }),
        None => Ok(()),
    }
}

/// An agent derives the status from the last chunk of a request alone. If the request may have had several chunks, a
/// failed transaction that has preconditions is assumed to have failed because of them.
fn status_of_all_chunks(status: u16, transactions: &[Transaction], indices: &[u64]) -> u16 {
    if transactions.len() <= MIN_CHUNK_SIZE {
        return status;
    }

    let mut status = status;
    for (failed, _) in transactions.iter().zip(indices).filter(|(_, index)| **index == 0) {
        if failed.operations().keys().any(|path| is_reserved_path(path)) {
            return 403;
        }
        if !failed.preconditions().is_empty() {
            status = 412;
        }
    }
    status
}

/// The log indices in `{"results":[…]}`.
pub(super) fn log_indices(response: &Response, expected: usize) -> Result<Vec<u64>> {
    let body = response.json()?;
    let results = body
        .get("results")
        .and_then(|results| Vec::<u64>::deserialize(results).ok());
    results
        .filter(|results| results.len() == expected)
        .ok_or_else(|| response.rejected_or_invalid(WRONG_RESULT_COUNT))
}

/// Parses the response of `transact` or `transient`: an array with one result for each of the `expected` items.
pub(super) fn results(response: &Response, expected: usize) -> Result<Vec<Value>> {
    match response.json()? {
        Value::Array(items) if items.len() == expected => Ok(items),
        _ => Err(response.rejected_or_invalid(WRONG_RESULT_COUNT)),
    }
}

/// Outcome of one transaction; all but `Applied` changed nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum Outcome {
    /// The transaction was applied and has this Raft log index.
    Applied { index: u64 },
    /// A precondition failed.
    PreconditionFailed,
    /// The transaction writes to a reserved path.
    Forbidden,
    /// An operation failed.
    OperationFailed,
}

/// Outcome of the transactions of one request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WriteOutcome {
    /// HTTP status: 200, 412 after a failed precondition, 403 for a reserved path.
    pub status: u16,
    /// One log index per transaction; 0 if it was not applied.
    pub results: Vec<u64>,
    /// Ids for [`AgencyClient::inquire`](super::AgencyClient::inquire).
    pub client_ids: Vec<String>,
}

impl WriteOutcome {
    /// Outcome of the transaction at `position`. If its index is 0, the status of the whole request gives the reason.
    pub fn outcome(&self, position: usize) -> Outcome {
        match (self.results.get(position), self.status) {
            (Some(&index), _) if index > 0 => Outcome::Applied { index },
            (_, 412) => Outcome::PreconditionFailed,
            (_, 403) => Outcome::Forbidden,
            _ => Outcome::OperationFailed,
        }
    }

    /// Returns whether every transaction was applied.
    pub fn all_applied(&self) -> bool {
        self.results.iter().all(|index| *index > 0)
    }
}
