//! `POST /_api/agency/write`, `transact`, `transient`, `read` and `inquire`: reads and writes of the tree.
//!
//! A client that got no response to a write makes an *inquiry*: it asks whether the client id of its transaction is in
//! the log.
//!
//! If an inquiry finds nothing in a later term, the client sends its transaction again. That answer therefore needs the
//! same lease as a read, and a new leader gives it only after it has caught up. Requests that are waiting for this
//! leader count as in progress, and the inquiry waits for them.

use std::sync::Arc;
use std::time::Duration;

use agencysh_store::store::transaction::has_reserved_path;
use agencysh_store::{LogEntry, Object, OperationError, Store, Value};
use axum::http::StatusCode;

use super::leadership::{leader_term, serving_term};
use crate::agent::{Agent, PATH_TOO_DEEP, TransactionResult, client_id, has_too_deep_path, now_millis};
use crate::lock;
use crate::web::{ApiError, ApiRequest, ApiResult, response};

/// Number of items of `transact` after which the task yields to other requests.
const ITEMS_PER_YIELD: usize = 250;
/// Time between two chunks of a write. It lets other requests run, and gives a simulation a moment for a fault.
const CHUNK_PAUSE: Duration = Duration::from_millis(1);
/// Time between two checks whether a write request in progress has been logged.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Response mode of a write whose entries are in the log.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum WaitMode {
    /// Waits until the highest index is committed.
    Committed,
    /// Does not wait, and sends an empty response.
    NoWait,
    /// Does not wait, but sends a complete response.
    Sequenced,
}

impl WaitMode {
    /// Reads the header `x-arangodb-agency-mode`.
    pub(super) fn from_request(request: &ApiRequest) -> Self {
        match request
            .headers
            .get("x-arangodb-agency-mode")
            .map(|value| value.as_bytes())
        {
            None | Some(b"waitForCommitted") => Self::Committed,
            Some(b"noWait") => Self::NoWait,
            Some(_) => Self::Sequenced,
        }
    }
}

/// Parses the body of `write`, `transact` and `transient`: a non-empty array.
pub(super) async fn parse_transactions(request: &mut ApiRequest) -> ApiResult<Arc<Vec<Value>>> {
    let body = request.parse_body().await?;
    match body.map_err(|error| ApiError::agency_bad_request(error.to_string()))? {
        Some(Value::Array(elements)) if elements.is_empty() => Err(ApiError::agency_bad_request("Empty request")),
        Some(Value::Array(elements)) => Ok(elements),
        _ => Err(ApiError::agency_bad_request(
            "Expecting array of arrays as body for writes",
        )),
    }
}

/// Runs transactions. Waits for the commit of everything that their results depend on, as a
/// precondition may fail because of a write that is never committed.
pub(super) async fn write(agent: Arc<Agent>, mut request: ApiRequest) -> ApiResult {
    let transactions = parse_transactions(&mut request).await?;
    let in_progress = agent.writes_in_progress.register(&transactions);
    let term = agent.counters.writes.count(serving_term(&agent, &request).await)?;

    let mut results = Vec::with_capacity(transactions.len());
    let mut depends_on_index = 0;
    for chunk in transactions.chunks(agent.config.transactions_per_batch()) {
        // As in ArangoDB, an agent that has lost its leadership meanwhile responds as if it had never had it, although
        // the earlier chunks may be committed (agency-protocol.md §3.8).
        if !results.is_empty() {
            tokio::time::sleep(CHUNK_PAUSE).await;
            if serving_term(&agent, &request).await? != term {
                return Err(ApiError::NoLeader);
            }
        }
        let evaluated = agent.write_chunk(term, chunk)?;
        results.extend(evaluated.results);
        depends_on_index = evaluated.depends_on_index;
    }
    // All entries are logged, so an inquiry finds their client ids.
    drop(in_progress);

    let mode = WaitMode::from_request(&request);
    if mode == WaitMode::NoWait {
        return Ok(response::ok(&serde_json::json!({})));
    }

    // Whether a transaction is forbidden depends on no other write.
    let all_forbidden = results.iter().all(|result| *result == TransactionResult::Forbidden);
    if mode == WaitMode::Committed && !all_forbidden {
        agent.wait_for_commit(depends_on_index, Some(term)).await?;
    }

    let status = write_status(&results, agent.config.transactions_per_batch());

    let indices: Vec<Value> = results.iter().map(|result| result.index().into()).collect();
    let body = response::object([("results", indices.into())]);
    Ok(response::value(status, &body))
}

/// The status of the response to a write. As in ArangoDB, only the last chunk determines it.
fn write_status(results: &[TransactionResult], chunk_size: usize) -> StatusCode {
    let last_chunk = results.chunks(chunk_size).next_back().unwrap_or_default();
    if last_chunk.contains(&TransactionResult::Forbidden) {
        StatusCode::FORBIDDEN
    } else if last_chunk.contains(&TransactionResult::PreconditionFailed) {
        StatusCode::PRECONDITION_FAILED
    } else {
        StatusCode::OK
    }
}

/// An element of the body of `transact` or `transient`.
enum TransactItem<'a> {
    /// A read of these paths.
    Read(&'a [Value]),
    Write(WriteItem<'a>),
    /// Neither a read nor a write; has no result.
    Ignored,
}

impl<'a> TransactItem<'a> {
    fn parse(transaction: &'a Value) -> ApiResult<Self> {
        match transaction.as_array() {
            None => Err(ApiError::agency_bad_request("Expecting type Array")),
            Some([]) => Err(ApiError::agency_bad_request("Index out of bounds")),
            Some(paths @ [Value::String(_), ..]) => Ok(Self::Read(paths)),
            Some([Value::Object(operations), trailing @ ..]) => Ok(Self::Write(WriteItem {
                operations,
                transaction,
                trailing,
            })),
            Some(_) => Ok(Self::Ignored),
        }
    }
}

/// A transaction of the form `[operations, preconditions, client id]`, of which the last two are optional.
struct WriteItem<'a> {
    operations: &'a Object,
    transaction: &'a Value,
    /// The elements after the operations, not validated yet.
    trailing: &'a [Value],
}

impl WriteItem<'_> {
    /// Applies the write. If that fails, the store does not change, and the result for the client is
    /// returned: the current values of the failed preconditions, or `{}` after another failure.
    fn apply(&self, store: &mut Store) -> ApiResult<Option<Value>> {
        if self.trailing.len() > 2 {
            return Err(ApiError::agency_bad_request("Too many elements in transaction"));
        }
        if self.operations.is_empty() {
            return Err(ApiError::agency_bad_request("Index out of bounds"));
        }
        if has_too_deep_path(self.operations) {
            return Err(ApiError::agency_bad_request(PATH_TOO_DEEP));
        }

        if let Some(preconditions) = self.trailing.first() {
            let preconditions = preconditions.as_object();
            let preconditions = preconditions.ok_or_else(|| ApiError::agency_bad_request("Expecting Object slice"))?;
            let failed = store
                .check(preconditions)
                .map_err(|error| ApiError::agency_bad_request(error.to_string()))?;
            if !failed.is_empty() {
                let paths: Vec<&str> = failed.iter().map(String::as_str).collect();
                return Ok(Some(store.read(&paths)));
            }
        }

        match store.apply(self.operations) {
            Ok(()) => Ok(None),
            Err(OperationError::Failed { .. }) => Ok(Some(Value::Object(Object::new()))),
            Err(invalid) => Err(ApiError::agency_bad_request(invalid.to_string())),
        }
    }

    fn log_entry(&self) -> LogEntry {
        LogEntry {
            request: Value::Object(self.operations.clone()),
            client_id: client_id(self.transaction),
            epoch_millis: now_millis(),
        }
    }
}

fn writes_reserved_path(element: &Value) -> bool {
    matches!(TransactItem::parse(element), Ok(TransactItem::Write(write)) if has_reserved_path(write.operations))
}

/// Runs reads and writes on the speculative tree. A request with writes waits for the commit of
/// everything that its results depend on. As in ArangoDB, the response is the same if that wait fails.
pub(super) async fn transact(agent: Arc<Agent>, mut request: ApiRequest) -> ApiResult {
    let elements = parse_transactions(&mut request).await?;
    let in_progress = agent.writes_in_progress.register(&elements);
    let term = serving_term(&agent, &request).await?;
    if elements.iter().any(writes_reserved_path) {
        return Err(ApiError::forbidden("forbidden"));
    }

    let mut outcome = TransactOutcome::default();
    for (position, element) in elements.iter().enumerate() {
        if position % ITEMS_PER_YIELD == ITEMS_PER_YIELD - 1 {
            tokio::task::yield_now().await;
        }

        match TransactItem::parse(element)? {
            TransactItem::Ignored => {}
            TransactItem::Read(paths) => outcome.run_read(&agent, term, paths)?,
            TransactItem::Write(write) => outcome.run_write(&agent, term, &write)?,
        }
    }
    // All entries are logged, so an inquiry finds their client ids.
    drop(in_progress);

    if outcome.has_writes {
        let _ = agent.wait_for_commit(outcome.depends_on_index, Some(term)).await;
    }
    let status = if outcome.has_failed_write {
        StatusCode::PRECONDITION_FAILED
    } else {
        StatusCode::OK
    };
    Ok(response::value(status, &outcome.results.into()))
}

/// What the items of a `transact` request have yielded so far.
#[derive(Default)]
struct TransactOutcome {
    results: Vec<Value>,
    /// The last log entry that any of the results depends on.
    depends_on_index: u64,
    has_writes: bool,
    has_failed_write: bool,
}

impl TransactOutcome {
    fn run_read(&mut self, agent: &Agent, term: u64, paths: &[Value]) -> ApiResult<()> {
        let (store, last_index) = lock(&agent.spearhead).snapshot(term).ok_or(ApiError::LeadershipLost)?;
        self.add_result(run_query(&store, paths)?, last_index);
        Ok(())
    }

    /// The result of a successful write is the index of its log entry.
    fn run_write(&mut self, agent: &Agent, term: u64, write: &WriteItem<'_>) -> ApiResult<()> {
        self.has_writes = true;
        let evaluated = agent.write_speculatively(term, |store, _| match write.apply(store)? {
            Some(failure) => Ok((Vec::new(), Some(failure))),
            None => Ok((vec![write.log_entry()], None)),
        })?;

        let index = evaluated.depends_on_index;
        match evaluated.results {
            Some(failure) => {
                self.has_failed_write = true;
                self.add_result(failure, index);
            }
            None => self.add_result(index.into(), index),
        }
        Ok(())
    }

    fn add_result(&mut self, result: Value, depends_on_index: u64) {
        self.results.push(result);
        self.depends_on_index = self.depends_on_index.max(depends_on_index);
    }
}

/// Runs reads and writes on the leader's transient tree.
pub(super) async fn transient(agent: Arc<Agent>, mut request: ApiRequest) -> ApiResult {
    let elements = parse_transactions(&mut request).await?;
    serving_term(&agent, &request).await?;

    let mut results = Vec::new();
    let mut transient = lock(&agent.transient);
    for element in elements.iter() {
        match TransactItem::parse(element)? {
            TransactItem::Ignored => {}
            TransactItem::Read(paths) => results.push(run_query(&transient, paths)?),
            TransactItem::Write(write) => {
                let failure = write.apply(&mut transient)?;
                results.push(Value::Bool(failure.is_none()));
            }
        }
    }
    // Other requests need not wait while the response is built.
    drop(transient);

    Ok(response::value(StatusCode::OK, &results.into()))
}

/// Responds with one committed tree per query.
pub(super) async fn read(agent: Arc<Agent>, mut request: ApiRequest) -> ApiResult {
    let body = request.parse_body().await?;
    let body = body.map_err(|error| ApiError::agency_bad_request(error.to_string()))?;
    agent.counters.reads.count(serving_term(&agent, &request).await)?;

    let Some(Value::Array(queries)) = body else {
        return Err(ApiError::agency_bad_request(
            "Expecting array of arrays as body for reads",
        ));
    };
    // A query that is not an array is an error only if it is the only one. Otherwise it is skipped below.
    if let [query] = queries.as_slice()
        && query.as_array().is_none()
    {
        return Err(ApiError::NotAQuery);
    }

    let store = agent.machine.read(|state| state.store());
    let queries = queries.iter().filter_map(Value::as_array);
    let results: Result<Vec<Value>, _> = queries.map(|paths| run_query(&store, paths)).collect();
    Ok(response::value(StatusCode::OK, &Value::from(results?)))
}

/// Reads the paths of one query; fails if one is not a string.
fn run_query(store: &Store, paths: &[Value]) -> ApiResult<Value> {
    let paths: Option<Vec<&str>> = paths.iter().map(Value::as_str).collect();
    let paths = paths.ok_or_else(|| ApiError::agency_bad_request("Expecting type String"))?;
    Ok(store.read(&paths))
}

/// Responds with the log index of each client id, 0 for unknown ones.
pub(super) async fn inquire(agent: Arc<Agent>, mut request: ApiRequest) -> ApiResult {
    let body = request.parse_body().await?.map_err(|_| ApiError::BadParameter)?;
    let term = leader_term(&agent, &request)?;
    let Some(Value::Array(ids)) = body else {
        return Err(ApiError::agency_internal_error("Expecting Array slice"));
    };
    let ids: Option<Vec<&str>> = ids.iter().map(Value::as_str).collect();
    let ids = ids.ok_or_else(|| ApiError::agency_internal_error("Expecting type String"))?;

    wait_until_logged(&agent, &request, term, &ids).await?;
    let waits = WaitMode::from_request(&request) == WaitMode::Committed;

    let mut indices = agent.indices_of_clients(&ids);
    if waits && indices.contains(&0) {
        // The client repeats a write whose index is 0. Before reporting 0, make sure that entries accepted by an
        // earlier leader are really lost, and that there is no later leader.
        if serving_term(&agent, &request).await? != term {
            return Err(ApiError::LeadershipLost);
        }
        // The write may have arrived meanwhile.
        wait_until_logged(&agent, &request, term, &ids).await?;
        indices = agent.indices_of_clients(&ids);
    }

    let highest = indices.iter().copied().max().unwrap_or(0);
    let is_uncommitted = highest > agent.machine.read(|state| state.commit_index());
    if waits {
        // The entries may stem from an earlier leader.
        let any_term = None;
        agent.wait_for_commit(highest, any_term).await?;
        // Another leader may have replaced the entries.
        if is_uncommitted && agent.role().leader_term() != Some(term) {
            return Err(ApiError::LeadershipLost);
        }
    }

    let is_ongoing = is_uncommitted && !waits;
    inquiry_response(indices, is_ongoing)
}

/// The response to an inquiry. `is_ongoing` tells the client that some of the entries are not committed yet.
fn inquiry_response(indices: Vec<u64>, is_ongoing: bool) -> ApiResult {
    let status = if indices.contains(&0) {
        StatusCode::NOT_FOUND
    } else {
        StatusCode::OK
    };

    let results = indices.into_iter().map(Value::from).collect::<Vec<_>>().into();
    let mut body = response::object([("results", results), ("inquired", Value::Bool(true))]);
    if is_ongoing {
        body.ensure_object().insert("ongoing".into(), Value::Bool(true));
    }
    Ok(response::value(status, &body))
}

/// Waits until no write request with one of these client ids is in progress.
async fn wait_until_logged(agent: &Agent, request: &ApiRequest, term: u64, ids: &[&str]) -> ApiResult<()> {
    while ids.iter().any(|id| agent.writes_in_progress.contains(id)) {
        tokio::time::sleep(POLL_INTERVAL).await;
        if leader_term(agent, request)? != term {
            return Err(ApiError::LeadershipLost);
        }
    }
    Ok(())
}
