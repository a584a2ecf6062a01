//! Sends a request so that each of its writes is applied at most once, and in the given order.
//!
//! Agents do not detect a repeated transaction, and a request whose response is missing may only be late. So each write
//! gets a *fence*: the precondition that the agency is still in the term in which it was sent. Once the agency is in a
//! later term, that request cannot apply any more, so the client can ask which writes were applied (an *inquiry*), rely
//! on the answer, and resend the rest. It need not wait for a silent agent any longer, either.
//!
//! A redirect or "no leader" proves that a single transaction was not applied. But an agent works through a *batch* of
//! them in chunks of unknown size, and can lose its leadership in between. So a refused batch needs an inquiry, too.
//!
//! A leader responds to `transact` with log indices even if it could not commit them, so an inquiry confirms them.
//!
//! A request is a list of *items*: writes, and for `transact` also reads. The agency handles them in order, so the
//! items whose results are final (*decided*) are always a prefix. `send_once` resends the rest until none is left.

use std::time::{Duration, Instant};

use agencysh_os::lock;
use serde_json::{Value, json};

use super::error::unknown_outcome;
use super::retry::{ApiCall, AttemptError, MIN_ATTEMPT_TIMEOUT, to_json};
use super::silence::OnSilence;
use super::write::{TRANSACT_PATH, WRITE_PATH};
use super::write::{log_indices, results};
use super::{AgencyClient, ClientError, Result, RetryBudget};
use crate::agent_config::{CONFIG_PATH, leader_id, own_id};
use crate::http::Response;

/// Each leader sets this key before it serves requests (agency-protocol.md §9.2).
const TERM_PATH: &str = "/.agency/term";

/// How long to wait for a late request to arrive or for the term to change, before the outcome counts as unknown.
const LATE_REQUEST_WAIT: Duration = Duration::from_secs(2);

/// A batch is sent only with a fence that the leader has confirmed this recently.
const MAX_FENCE_AGE: Duration = Duration::from_secs(1);

/// The state of the agency's log as this client last observed it.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Fence {
    /// The term, or `None` if the agency does not report it.
    term: Option<u64>,
    /// A committed index: all later writes of the client have higher ones.
    index: u64,
    /// When the leader has reported that index; `None` if it comes from a follower.
    confirmed_at: Option<Instant>,
}

/// The two calls that write.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum WriteCall {
    Write,
    Transact,
}

impl WriteCall {
    fn path(self) -> &'static str {
        match self {
            Self::Write => WRITE_PATH,
            Self::Transact => TRANSACT_PATH,
        }
    }
}

/// The origin of the client ids of a request.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum IdOrigin {
    /// The client has generated all of them, so that they are new.
    Client,
    /// The log may have earlier transactions with these ids, as when a file is sent every night.
    Caller,
}

/// A request that has been sent, and what the client knew before.
struct SentWrite<'a> {
    call: WriteCall,
    items: &'a [Value],
    fence: Fence,
    /// The log index that each client id already had; empty if the ids are new.
    earlier_indices: Vec<u64>,
}

impl SentWrite<'_> {
    /// Returns whether it is too late for the request to take effect. `cause` is the error with which it has ended.
    fn can_no_longer_apply(&self, current_term: Option<u64>, cause: &ClientError) -> bool {
        // An error object comes from the agent itself, so the agent has finished with the request.
        let is_answered = matches!(
            cause,
            ClientError::NoLeader { .. } | ClientError::Rejected { error_num: Some(_), .. }
        );
        match (self.fence.term, current_term) {
            (Some(sent_in), Some(current)) if current == sent_in => is_answered,
            (Some(sent_in), Some(current)) => current > sent_in,
            (Some(_), None) => false,
            // Without a fence, a late request can apply in any term.
            (None, _) => is_answered,
        }
    }

    /// Sets the results of an inquiry to 0 where they belong to earlier requests. Returns `None` if an index cannot be
    /// attributed to one transaction.
    fn own_indices(&self, client_ids: &[String], mut indices: Vec<u64>) -> Option<Vec<u64>> {
        for (index, &earlier) in indices.iter_mut().zip(&self.earlier_indices) {
            if *index <= earlier {
                *index = 0;
            } else if *index <= self.fence.index {
                // This leader remembers a use of the id that the previous one had forgotten.
                return None;
            }
        }

        // Transactions with the same id share one index.
        for (position, &index) in indices.iter().enumerate() {
            if index > 0 && client_ids[..position].contains(&client_ids[position]) {
                return None;
            }
        }
        Some(indices)
    }
}

/// The final results of the first items of a request.
struct DecidedResults {
    status: u16,
    results: Vec<Value>,
}

/// The client id of `[operations, preconditions, id]`; `None` for a read.
fn client_id(item: &Value) -> Option<&str> {
    item.get(0)?.as_object()?;
    item.get(2)?.as_str()
}

fn client_ids(items: &[Value]) -> Vec<String> {
    items.iter().filter_map(client_id).map(str::to_owned).collect()
}

/// An applied write has its log index as its result. A failed one has 0, or a tree in the case of `transact`.
fn is_applied(result: &Value) -> bool {
    result.as_u64().is_some_and(|index| index > 0)
}

/// The number of results up to the last applied write: the agency has decided on all of them.
fn decided_count(results: &[Value]) -> usize {
    results.iter().rposition(is_applied).map_or(0, |last| last + 1)
}

/// Adds the fence to all writes; `None` if one of them cannot have it.
fn add_fence(items: &[Value], term: u64) -> Option<Vec<Value>> {
    let mut items = items.to_vec();
    for item in items.iter_mut().filter(|item| client_id(item).is_some()) {
        let preconditions = item[1].as_object_mut()?;
        // A path has one precondition, and the caller's must not be replaced.
        if preconditions.contains_key(TERM_PATH) {
            return None;
        }
        preconditions.insert(TERM_PATH.to_owned(), json!({ "old": term }));
    }
    Some(items)
}

impl AgencyClient {
    /// Returns the status and one result for each item. All writes among the items must have client ids.
    pub(super) async fn send_once(
        &self,
        call: WriteCall,
        items: &[Value],
        origin: IdOrigin,
    ) -> Result<(u16, Vec<Value>)> {
        let result = self.send_until_decided(call, items, origin).await;
        self.control().note_outcome(|| match &result {
            Err(error @ ClientError::UnknownOutcome { .. }) => Some(error.to_string()),
            _ => None,
        });
        result
    }

    async fn send_until_decided(
        &self,
        call: WriteCall,
        items: &[Value],
        origin: IdOrigin,
    ) -> Result<(u16, Vec<Value>)> {
        let budget = self.budget();
        let mut done = DecidedResults {
            status: 200,
            results: Vec::new(),
        };

        loop {
            let pending = &items[done.results.len()..];
            let step = match self.attempt_once(call, pending, origin, &budget).await {
                Ok(step) => step,
                Err(ClientError::UnknownOutcome { source, .. }) => {
                    return Err(unknown_outcome(client_ids(items), *source));
                }
                Err(error) if done.results.is_empty() => return Err(error),
                // Earlier items may have been applied.
                Err(error) => return Err(unknown_outcome(client_ids(items), error)),
            };

            // The first status other than 200 becomes the status of the whole request.
            if done.status == 200 {
                done.status = step.status;
            }
            done.results.extend(step.results);
            if done.results.len() == items.len() {
                return Ok((done.status, done.results));
            }
            crate::log::agency(self.control(), || "retrying a write that was not applied".to_owned());
        }
    }

    /// Sends the items once. Those without a result have certainly not been applied, and never will be.
    async fn attempt_once(
        &self,
        call: WriteCall,
        items: &[Value],
        origin: IdOrigin,
        budget: &RetryBudget<'_>,
    ) -> Result<DecidedResults> {
        let is_batch = items.len() > 1 && self.inner.options.fence_writes;
        let mut fence = if is_batch {
            self.recent_fence(budget).await?
        } else {
            self.fence(budget).await?
        };
        let with_fence = fence.term.and_then(|term| add_fence(items, term));
        // If the request goes out without a fence, a change of the term proves nothing about it.
        if with_fence.is_none() {
            fence.term = None;
        }

        let earlier_indices = match origin {
            IdOrigin::Client => Vec::new(),
            IdOrigin::Caller => self.inquire_with_budget(&client_ids(items), budget).await?,
        };

        let body = to_json(with_fence.as_deref().unwrap_or(items))?;
        let request = ApiCall {
            is_idempotent: false,
            is_batch,
            on_silence: fence.term.map_or(OnSilence::TimeOut, OnSilence::WaitWhileInTerm),
            ..ApiCall::post(call.path(), &body)
        };

        let response = self.request(&request, budget).await;
        // A task that has been cancelled still has to learn the outcome.
        let _shield = self.control().shield();

        // A clear success or failure returns here. What remains is the reason why the outcome is in doubt.
        let cause = match response {
            Ok(response) => match parse_results(call, &response, items.len()) {
                Ok(received) if call == WriteCall::Transact && !self.is_committed(items, &received, budget).await? => {
                    // This is what `write` reports when its leader is deposed before the commit.
                    self.give_up(AttemptError::NoLeader(None), budget)
                }
                Ok(received) => return self.drop_fence_failures(items, received, fence, budget).await,
                Err(error @ ClientError::InvalidResponse { .. }) => error,
                Err(error) => return Err(error),
            },
            Err(ClientError::UnknownOutcome { source, .. }) => *source,
            // An agent stops at a malformed item, but keeps the effects of those before it.
            Err(error @ ClientError::Rejected { status: 400, .. }) if items.len() > 1 => {
                return Err(unknown_outcome_of_attempt(error));
            }
            Err(error) => return Err(error),
        };

        let sent = SentWrite {
            call,
            items,
            fence,
            earlier_indices,
        };
        self.resolve_doubt(&sent, cause, budget).await
    }

    /// Determines the results of a request whose outcome is in doubt because of `cause`. Pauses before returning if
    /// some items have to be sent again.
    async fn resolve_doubt(
        &self,
        sent: &SentWrite<'_>,
        cause: ClientError,
        budget: &RetryBudget<'_>,
    ) -> Result<DecidedResults> {
        let item_count = sent.items.len();
        match self.inquire_after_loss(sent, &cause, budget).await {
            // Either all items are decided, or there is time to resend the rest after a pause.
            Ok(Some(progress)) if progress.results.len() == item_count || budget.backoff().await? => Ok(progress),
            // The time is up, but nothing was applied, so this is an ordinary failure.
            Ok(Some(progress)) if progress.results.is_empty() => Err(cause),
            Err(ClientError::Stopped(stop)) if stop.ends_run() => Err(stop.into()),
            _ => Err(unknown_outcome_of_attempt(cause)),
        }
    }

    /// Returns whether the log indices in a response are committed. An inquiry waits for the commit, and if the last
    /// entry is committed, so are all earlier ones.
    async fn is_committed(&self, items: &[Value], received: &DecidedResults, budget: &RetryBudget<'_>) -> Result<bool> {
        let mut results = items.iter().zip(&received.results);
        let last = results.rfind(|(_, result)| is_applied(result));
        let Some((id, index)) = last.and_then(|(item, index)| client_id(item).zip(index.as_u64())) else {
            return Ok(true);
        };

        let budget = budget.extended_to(MIN_ATTEMPT_TIMEOUT.min(self.timeout()));
        match self.inquire_with_budget(&[id.to_owned()], &budget).await {
            Ok(indices) => Ok(indices == [index]),
            Err(ClientError::Stopped(stop)) if stop.ends_run() => Err(stop.into()),
            Err(error) => Err(unknown_outcome_of_attempt(error)),
        }
    }

    /// Drops the results of writes that may have failed only because of their fence.
    ///
    /// The status is the same whether the fence or a precondition of the caller has failed, so this reads the term. If
    /// it has changed, the items after the last applied write lose their results, and are therefore sent again. The
    /// client's fence is brought up to date along the way.
    async fn drop_fence_failures(
        &self,
        items: &[Value],
        mut received: DecidedResults,
        fence: Fence,
        budget: &RetryBudget<'_>,
    ) -> Result<DecidedResults> {
        if let Some(highest @ 1..) = received.results.iter().filter_map(Value::as_u64).max() {
            self.update_fence(|fence| {
                fence.index = fence.index.max(highest);
                fence.confirmed_at = Some(self.runtime().now());
            });
        }

        // An applied write shows that the fence still held for all writes before it.
        let decided = decided_count(&received.results);
        let last_write_failed = items[decided..].iter().any(|item| client_id(item).is_some());
        if received.status == 200 || !last_write_failed || fence.term.is_none() {
            return Ok(received);
        }

        let term = match self.read_term(budget).await {
            Err(error) if decided > 0 => return Err(unknown_outcome_of_attempt(error)),
            term => term?,
        };
        if term != fence.term {
            received.results.truncate(decided);
            if !has_failed_write(items, &received.results) {
                received.status = 200;
            }
        }
        Ok(received)
    }

    /// Asks the agency about a request that got no response; `None` if its outcome cannot be known.
    ///
    /// A write that the agency does not know may still be on its way. So the inquiry is repeated until it finds the
    /// last write, or until the request can no longer apply, for at most `LATE_REQUEST_WAIT`.
    async fn inquire_after_loss(
        &self,
        sent: &SentWrite<'_>,
        cause: &ClientError,
        budget: &RetryBudget<'_>,
    ) -> Result<Option<DecidedResults>> {
        let SentWrite { call, items, fence, .. } = *sent;
        let ids = client_ids(items);
        let budget = budget.extended_to(self.min_inquiry_time(cause));
        let mut waits_since = None;

        loop {
            // An inquiry is final only if the request could no longer be applied by then, so the term is read first.
            // Unlike an inquiry, this read also waits until a new leader has settled its predecessor's entries.
            let term = if self.inner.options.fence_writes {
                self.read_term(&budget).await?
            } else {
                None
            };
            let is_final = sent.can_no_longer_apply(term, cause);
            let Some(indices) = sent.own_indices(&ids, self.inquire_with_budget(&ids, &budget).await?) else {
                return Ok(None);
            };

            let mut results: Vec<Value> = indices.into_iter().map(Value::from).collect();
            results.truncate(decided_count(&results));
            let has_failed = !results.iter().all(is_applied);
            // `transact` would have returned trees for its reads and for its failed writes
            let lacks_trees = has_failed || ids.len() < items.len();
            if call == WriteCall::Transact && !results.is_empty() && lacks_trees {
                return Ok(None);
            }

            let is_complete = results.len() == ids.len();
            if is_complete || is_final {
                // A write that the inquiry does not find may have been applied, and compacted since.
                let has_found_all = is_complete && !has_failed;
                if !has_found_all && !self.retains_log_from(fence.index, &budget).await? {
                    return Ok(None);
                }
                let status = if has_failed { 412 } else { 200 };
                return Ok(Some(DecidedResults { status, results }));
            }

            let now = budget.elapsed();
            let waited = now - *waits_since.get_or_insert(now);
            if waited >= LATE_REQUEST_WAIT || !budget.backoff().await? {
                return Ok(None);
            }
        }
    }

    /// The time that the inquiry about a lost response gets, even if the write has used up its own timeout.
    fn min_inquiry_time(&self, cause: &ClientError) -> Duration {
        // If the agent was silent, more time rarely helps.
        let is_silent = matches!(cause, ClientError::Timeout { .. });
        let min_timeout = if is_silent {
            Duration::ZERO
        } else {
            MIN_ATTEMPT_TIMEOUT.min(self.timeout())
        };

        // A longer operation around this write could not repeat it either, so its time is best spent on the inquiry.
        min_timeout.max(self.control().operation_remaining().unwrap_or_default())
    }

    /// Returns whether the leader still has its log from an index on. It knows no client ids of earlier entries.
    async fn retains_log_from(&self, index: u64, budget: &RetryBudget<'_>) -> Result<bool> {
        let client = self.clone().with_timeout(budget.remaining());
        let poll = client
            .send_poll::<serde::de::IgnoredAny>(index.max(1), Duration::ZERO)
            .await?;
        Ok(poll.snapshot.is_none())
    }

    /// Returns the fence for the next write. Before the client's first write, fetches the fence from any agent.
    async fn fence(&self, budget: &RetryBudget<'_>) -> Result<Fence> {
        if !self.inner.options.fence_writes {
            return Ok(Fence::default());
        }
        let known = *lock(&self.inner.fence);
        if let Some(fence) = known {
            return Ok(fence);
        }

        // A wrong term only makes the write fail once.
        self.fetch_fence(budget).await
    }

    /// Returns a fence that the leader has just confirmed, and so finds the leader before a batch is sent.
    ///
    /// Otherwise a mere redirect could end in an unknown outcome: the inquiry would fail if there is no leader, and
    /// prove nothing if the log has been compacted since the fence's index.
    async fn recent_fence(&self, budget: &RetryBudget<'_>) -> Result<Fence> {
        let known = *lock(&self.inner.fence);
        if let Some(fence) = known
            && let Some(confirmed_at) = fence.confirmed_at
            && self.runtime().now() < confirmed_at + MAX_FENCE_AGE
        {
            return Ok(fence);
        }

        let fence = self.fetch_fence(budget).await?;
        if fence.confirmed_at.is_some() {
            return Ok(fence);
        }
        // Unlike the configuration, a read comes from the leader, and the next request goes there.
        self.read_term(budget).await?;
        self.fetch_fence(budget).await
    }

    async fn fetch_fence(&self, budget: &RetryBudget<'_>) -> Result<Fence> {
        let config = self.get_json(CONFIG_PATH, budget).await?;
        let is_leader = leader_id(&config) == own_id(&config);
        let confirmed_at = if is_leader { Some(self.runtime().now()) } else { None };
        Ok(*lock(&self.inner.fence).insert(Fence {
            term: config["term"].as_u64(),
            index: config["commitIndex"].as_u64().unwrap_or(0),
            confirmed_at,
        }))
    }

    fn update_fence(&self, update: impl FnOnce(&mut Fence)) {
        if let Some(fence) = lock(&self.inner.fence).as_mut() {
            update(fence);
        }
    }

    /// Reads the term that fences are compared with, and keeps it for later writes.
    async fn read_term(&self, budget: &RetryBudget<'_>) -> Result<Option<u64>> {
        let term = self
            .get_with_budget(TERM_PATH, budget)
            .await?
            .and_then(|term| term.as_u64());
        self.update_fence(|fence| fence.term = term);
        Ok(term)
    }
}

fn parse_results(call: WriteCall, response: &Response, count: usize) -> Result<DecidedResults> {
    let results = match call {
        WriteCall::Write => log_indices(response, count)?.into_iter().map(Value::from).collect(),
        WriteCall::Transact => results(response, count)?,
    };
    Ok(DecidedResults {
        status: response.status,
        results,
    })
}

/// An unknown outcome that lacks its client ids. An attempt may see only some of the items, so `send_once` adds them.
fn unknown_outcome_of_attempt(cause: ClientError) -> ClientError {
    unknown_outcome(Vec::new(), cause)
}

fn has_failed_write(items: &[Value], results: &[Value]) -> bool {
    items
        .iter()
        .zip(results)
        .any(|(item, result)| client_id(item).is_some() && !is_applied(result))
}
