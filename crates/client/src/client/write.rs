//! Writes. Every transaction has a client id, so that its outcome can be inquired after a lost response.

use std::time::Duration;

use serde::Deserialize;
use serde_json::{Value, json};

use super::retry::{ApiCall, MIN_ATTEMPT_TIMEOUT, to_json};
use super::{AgencyClient, ClientError, Result, RetryBudget};
use crate::http::Response;

impl AgencyClient {
    /// Sends transactions in one request and returns their outcomes.
    ///
    /// After a lost response the client inquires about the outcomes and retries only transactions that were not applied.
    /// Client ids given by the caller must be new. Agents do not deduplicate: a request that a network delivers after
    /// its connection was closed, and after the inquiry, is applied twice.
    ///
    /// # Errors
    /// [`ClientError::UnknownOutcome`] if the inquiry failed, too; after any other error nothing was applied.
    pub fn write(&self, transactions: &[Transaction]) -> Result<WriteOutcome> {
        self.check_writable()?;
        self.write_with_budget(transactions, &self.budget())
    }

    pub(super) fn write_with_budget(
        &self,
        transactions: &[Transaction],
        budget: &RetryBudget<'_>,
    ) -> Result<WriteOutcome> {
        // agents do not store empty ids
        let given = |one: &Transaction| one.client_id.clone().filter(|id| !id.is_empty());
        let client_ids: Vec<String> =
            transactions.iter().map(|one| given(one).unwrap_or_else(new_client_id)).collect();
        let mut results = vec![0; transactions.len()];
        let mut pending: Vec<usize> = (0..transactions.len()).collect();
        loop {
            let envelope = |&at: &usize| transactions[at].envelope(&client_ids[at]);
            let body = to_json(&pending.iter().map(envelope).collect::<Vec<_>>())?;
            let call =
                ApiCall { is_idempotent: false, ..ApiCall::post("/_api/agency/write", &body) };
            let all_pending = pending.len() == transactions.len();
            let cause = match self.request(&call, budget) {
                Ok(response) => match log_indices(&response, pending.len()) {
                    Ok(indices) => {
                        pending.iter().zip(indices).for_each(|(&at, index)| results[at] = index);
                        return Ok(WriteOutcome { status: response.status, results, client_ids });
                    }
                    Err(error @ ClientError::InvalidResponse { .. }) => error,
                    Err(error) => return Err(error),
                },
                Err(ClientError::UnknownOutcome { source, .. }) => *source,
                Err(error) if all_pending => return Err(error),
                Err(error) => return Err(unknown_outcome(client_ids, error)),
            };
            let ids: Vec<String> = pending.iter().map(|&at| client_ids[at].clone()).collect();
            let Some(indices) = self.inquire_outcomes(&ids, &cause, budget)? else {
                return Err(unknown_outcome(client_ids, cause));
            };
            pending.iter().zip(indices).for_each(|(&at, index)| results[at] = index);
            pending.retain(|&at| results[at] == 0);
            if pending.is_empty() {
                return Ok(WriteOutcome { status: 200, results, client_ids });
            }
            if !budget.backoff()? {
                return Err(match pending.len() == transactions.len() {
                    true => cause,
                    false => unknown_outcome(client_ids, cause),
                });
            }
        }
    }

    /// Runs reads and writes in one request on the leader's newest state; returns status and one result per item.
    ///
    /// Items are `["/path", …]` or `[operations, preconditions, id]` with absolute paths.
    ///
    /// # Errors
    /// [`ClientError::UnknownOutcome`] when the response was lost after some writes were applied.
    pub fn transact(&self, items: &[Value]) -> Result<(u16, Vec<Value>)> {
        let mut items = items.to_vec();
        let mut client_ids = Vec::new();
        for item in &mut items {
            if let Some(parts) =
                item.as_array_mut().filter(|parts| parts.first().is_some_and(Value::is_object))
            {
                client_ids.push(ensure_client_id(parts));
            }
        }
        if !client_ids.is_empty() {
            self.check_writable()?;
        }
        let body = to_json(&items)?;
        let call = ApiCall {
            is_idempotent: client_ids.is_empty(),
            ..ApiCall::post("/_api/agency/transact", &body)
        };
        let budget = self.budget();
        loop {
            let cause = match self.request(&call, &budget) {
                Ok(response) => match results(&response, items.len()) {
                    Ok(results) => return Ok((response.status, results)),
                    Err(error @ ClientError::InvalidResponse { .. }) if !client_ids.is_empty() => {
                        error
                    }
                    Err(error) => return Err(error),
                },
                Err(ClientError::UnknownOutcome { source, .. }) => *source,
                Err(error) => return Err(error),
            };
            match self.inquire_outcomes(&client_ids, &cause, &budget)? {
                Some(indices) if indices.iter().all(|index| *index == 0) => {
                    if !budget.backoff()? {
                        return Err(cause);
                    }
                }
                // the results of reads are lost
                Some(indices) if indices.len() == items.len() && !indices.contains(&0) => {
                    return Ok((200, indices.into_iter().map(Value::from).collect()));
                }
                _ => return Err(unknown_outcome(client_ids, cause)),
            }
        }
    }

    /// Runs reads and writes on the leader's transient store; booleans for writes, trees for reads.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn transient(&self, items: &[Value]) -> Result<Vec<Value>> {
        let is_read =
            |item: &Value| item.as_array().is_some_and(|parts| parts.iter().all(Value::is_string));
        if !items.iter().all(is_read) {
            self.check_writable()?;
        }
        let response = self.post_json("/_api/agency/transient", items, &self.budget())?;
        results(&response, items.len())
    }

    /// Log index of the transaction with each client id; 0 if none was applied.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn inquire(&self, client_ids: &[String]) -> Result<Vec<u64>> {
        self.inquire_with_budget(client_ids, &self.budget())
    }

    fn inquire_with_budget(
        &self,
        client_ids: &[String],
        budget: &RetryBudget<'_>,
    ) -> Result<Vec<u64>> {
        let response = self.post_json("/_api/agency/inquire", client_ids, budget)?;
        log_indices(&response, client_ids.len())
    }

    /// Log indices of transactions after a lost response; `None` if they cannot be determined.
    ///
    /// Unless the agent was silent, the inquiry has at least the time of one attempt, even if less is left of the operation:
    /// otherwise the last write of an operation that keeps failing would rarely be known not to have been applied.
    ///
    /// After a timeout the request may still be unread in the agent's socket, so an id that is unknown is inquired again.
    fn inquire_outcomes(
        &self,
        client_ids: &[String],
        cause: &ClientError,
        budget: &RetryBudget<'_>,
    ) -> Result<Option<Vec<u64>>> {
        let inquire = |timeout| {
            let budget = self.budget_for(timeout);
            match self.inquire_with_budget(client_ids, &budget) {
                Ok(indices) => Ok(Some(indices).filter(|found| is_unambiguous(client_ids, found))),
                Err(ClientError::Stopped(stop)) => Err(stop.into()),
                Err(_) => Ok(None),
            }
        };
        let may_be_unread = matches!(cause, ClientError::Timeout { .. });
        let least = if may_be_unread { Duration::ZERO } else { MIN_ATTEMPT_TIMEOUT };
        match inquire(budget.remaining().max(least.min(self.timeout())))? {
            Some(indices) if may_be_unread && indices.contains(&0) => {
                match budget.wait_for_pending_requests()? {
                    true => inquire(budget.remaining()),
                    false => Ok(None),
                }
            }
            indices => Ok(indices),
        }
    }
}

/// Returns whether the indices identify each applied transaction: those with the same id share one index.
fn is_unambiguous(client_ids: &[String], indices: &[u64]) -> bool {
    let is_duplicate = |at: usize| client_ids[..at].contains(&client_ids[at]);
    (0..client_ids.len()).all(|at| indices[at] == 0 || !is_duplicate(at))
}

pub(super) fn unknown_outcome(client_ids: Vec<String>, source: ClientError) -> ClientError {
    ClientError::UnknownOutcome { client_ids, source: Box::new(source) }
}

fn new_client_id() -> String {
    format!("agencysh:{}", uuid::Uuid::new_v4())
}

/// The client id of a write item; sets a new one if it has none.
fn ensure_client_id(parts: &mut Vec<Value>) -> String {
    if let Some(id) = parts.get(2).and_then(Value::as_str).filter(|id| !id.is_empty()) {
        return id.to_owned();
    }
    let id = new_client_id();
    parts.resize(parts.len().max(3), json!({}));
    parts[2] = id.as_str().into();
    id
}

/// The log indices in `{"results":[…]}`.
fn log_indices(response: &Response, expected: usize) -> Result<Vec<u64>> {
    let body = response.json()?;
    let results = body.get("results").and_then(|results| Vec::<u64>::deserialize(results).ok());
    results
        .filter(|results| results.len() == expected)
        .ok_or_else(|| response.rejected_or_invalid("wrong number of results"))
}

/// The elements of a JSON array.
fn results(response: &Response, expected: usize) -> Result<Vec<Value>> {
    match response.json()? {
        Value::Array(items) if items.len() == expected => Ok(items),
        _ => Err(response.rejected_or_invalid("wrong number of results")),
    }
}

/// Operations that are applied atomically if all preconditions hold.
#[derive(Debug, Clone, PartialEq)]
pub struct Transaction {
    /// Maps absolute paths to operators or plain values.
    pub operations: Value,
    /// Maps absolute paths to conditions.
    pub preconditions: Value,
    /// Id for later inquiries; generated when absent.
    pub client_id: Option<String>,
}

impl Transaction {
    /// A transaction without preconditions.
    pub fn new(operations: Value) -> Self {
        Self { operations, preconditions: json!({}), client_id: None }
    }

    /// A transaction with one operation.
    pub fn single(path: &str, operation: Value) -> Self {
        Self::new(json!({ path: operation }))
    }

    /// Adds a precondition.
    pub fn when(mut self, path: &str, condition: Value) -> Self {
        if let Value::Object(preconditions) = &mut self.preconditions {
            preconditions.insert(path.to_owned(), condition);
        }
        self
    }

    /// The transaction as sent to the agency.
    pub(super) fn envelope(&self, client_id: &str) -> Value {
        json!([self.operations, self.preconditions, client_id])
    }
}

impl From<agencysh_model::Transaction> for Transaction {
    fn from(transaction: agencysh_model::Transaction) -> Self {
        Self {
            operations: Value::Object(transaction.operations().clone()),
            preconditions: Value::Object(transaction.preconditions().clone()),
            client_id: None,
        }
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
    /// Outcome of the transaction at `position`; the common status explains an index of 0.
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
