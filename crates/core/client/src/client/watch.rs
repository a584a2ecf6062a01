//! Polls the log, watches values, waits for conditions.
//!
//! Each of these builds on the one before. A *poll* is a request that the agent holds until the log has entries from a
//! given index on. A *watch* polls in a loop, and asks its [`Mirror`] for the value whenever an entry may have touched
//! its path. `wait_until` is a watch that ends once the value meets a condition.

use std::ops::ControlFlow;
use std::time::Duration;

use agencysh_logging::secrets::{MASK, mask_json};
use agencysh_store::{absolute_path, overlap};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::response::{parse, truncated};
use super::retry::ApiCall;
use super::{AgencyClient, ClientError, Mirror, Result, RetryBudget, ValueReader, finish};
use crate::log;

/// Maximum duration of a long poll on an agent.
pub(super) const MAX_POLL_TIMEOUT: Duration = Duration::from_secs(60);
/// Extra time for the response to a long poll: agents check their clock once per second.
pub(super) const POLL_GRACE: Duration = Duration::from_secs(3);
/// Extra time for the last poll of a watch, which may end without a response.
pub(super) const WATCH_GRACE: Duration = Duration::from_millis(20);

/// Maximum duration of the polls of a watch, which notices only at their end that an agent hangs.
const WATCH_POLL_TIMEOUT: Duration = Duration::from_secs(5);

/// Time between two reads where the log cannot be polled.
pub const READ_INTERVAL: Duration = Duration::from_secs(1);

/// A poll that returns faster than this did not wait.
const IMMEDIATE_RESPONSE_TIME: Duration = Duration::from_millis(10);

/// Maximum length of a value that a message quotes.
const MAX_EXCERPT_CHARS: usize = 200;

/// An entry of the Raft log.
#[derive(Debug, Clone, PartialEq, Deserialize)]
pub struct PollEntry<V = Value> {
    /// Raft log index.
    pub index: u64,
    /// The operations as submitted.
    #[serde(rename = "query")]
    pub operations: V,
}

/// Result of a poll; `V` is the type of its JSON values.
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PollResult<V = Value> {
    /// Commit index of the agency.
    pub commit_index: u64,
    /// The requested index; 0 with a snapshot; `None` without new entries.
    pub first_index: Option<u64>,
    /// The whole tree, if the requested index was 0 or older than the log.
    #[serde(rename = "readDB")]
    pub snapshot: Option<V>,
    /// Entries from the requested index on.
    #[serde(default = "Vec::new")]
    pub log: Vec<PollEntry<V>>,
}

#[derive(Deserialize)]
struct PollResponse<V> {
    result: PollResult<V>,
}

impl AgencyClient {
    /// Waits up to `timeout` for log entries from `index` on; index 0 requests a snapshot.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn poll(&self, index: u64, timeout: Duration) -> Result<PollResult> {
        finish(self.send_poll(index, timeout))
    }

    pub(super) async fn send_poll<V: DeserializeOwned>(&self, index: u64, timeout: Duration) -> Result<PollResult<V>> {
        let timeout = timeout.min(self.control().operation_remaining().unwrap_or(timeout));
        let wait = self.inner.control.clamp(timeout.min(MAX_POLL_TIMEOUT));
        let limit = self.timeout().max(wait + POLL_GRACE);
        self.poll_within(&self.budget_for(limit), index, wait, POLL_GRACE).await
    }

    /// Polls within `budget`; each attempt may take `slack` longer than `wait`.
    pub(super) async fn poll_within<V: DeserializeOwned>(
        &self,
        budget: &RetryBudget<'_>,
        index: u64,
        wait: Duration,
        slack: Duration,
    ) -> Result<PollResult<V>> {
        let target = format!("/_api/agency/poll?index={index}");
        let call = ApiCall {
            attempt_timeout: Some(slack),
            poll_until: Some(self.runtime().now() + wait),
            ..ApiCall::get(&target)
        };
        let response = self.request(&call, budget).await?;

        response.check_value_count()?;
        if let Ok(PollResponse { result }) = parse(&response.body) {
            return Ok(result);
        }

        // Malformed JSON has a more specific error.
        response.json()?;
        Err(response.rejected_or_invalid("no poll result"))
    }

    /// Calls `changed` with the current value at `path` and after each change, until it breaks or the timeout passes.
    ///
    /// Changes in quick succession may be reported as one. Returns whether `changed` ended the watch. With a timeout of
    /// zero, `changed` is called once. Once it has begun, the watch outlasts the loss of the agency. The log has a
    /// warning when contact is lost, and another one when it is back.
    ///
    /// # Errors
    /// Errors of `changed`, and [`ClientError`].
    pub fn watch<E: From<ClientError>>(
        &self,
        path: &str,
        timeout: Duration,
        mut changed: impl FnMut(Option<&Value>) -> Result<ControlFlow<()>, E>,
    ) -> Result<bool, E> {
        let mut reader = ValueReader::new(path)?;
        let total = self.budget_for(timeout);

        // With a timeout of zero, the value still has to be read once.
        let min_first_timeout = if timeout.is_zero() {
            self.timeout()
        } else {
            Duration::ZERO
        };
        // The index is read before the value, so that no change between the two requests is missed.
        let start = match self.log_position(&self.watch_request_budget(&total, min_first_timeout)) {
            Err(ClientError::NotAnAgent { .. }) => {
                return self.watch_by_reading(reader, &total, changed);
            }
            position => position?,
        };

        let mut mirror = Mirror::default();
        let budget = self.watch_request_budget(&total, min_first_timeout);
        let value = reader.read(|scope| mirror.download(self, scope, Some(start), &budget))?;
        let value = value.map(Value::from);
        if changed(value.as_ref())?.is_break() {
            return Ok(true);
        }

        let next = start.commit_index.saturating_add(1);
        self.watch_by_polling(reader, &total, mirror, next, value, changed)
    }

    /// Continues a watch from the log index `next` on. `value` is the one that `changed` has seen last, and `total` is
    /// the time of the whole watch.
    fn watch_by_polling<E: From<ClientError>>(
        &self,
        mut reader: ValueReader,
        total: &RetryBudget<'_>,
        mut mirror: Mirror,
        mut next: u64,
        mut value: Option<Value>,
        mut changed: impl FnMut(Option<&Value>) -> Result<ControlFlow<()>, E>,
    ) -> Result<bool, E> {
        // This budget paces polls that return nothing. It is replaced on progress, which resets its backoff.
        let mut idle_budget = self.budget_for(total.remaining());
        loop {
            let left = total.remaining();
            if left.is_zero() {
                return Ok(false);
            }

            let poll_timer = self.budget();
            let poll = match self.poll_watched(reader.path(), total, next, left) {
                Err(ClientError::Timeout { .. }) if total.remaining().is_zero() => return Ok(false),
                polled => polled?,
            };

            if poll.commit_index >= next {
                idle_budget = self.budget_for(total.remaining());
            } else if poll_timer.elapsed() < IMMEDIATE_RESPONSE_TIME {
                // The agent has returned at once without new entries, so polling again would be a busy loop.
                let has_time = finish(idle_budget.backoff()).map_err(ClientError::from)?;
                if !has_time {
                    return Ok(false);
                }
            }

            let is_written = may_have_changed(&poll, next, reader.path());
            if is_written {
                reader.note_write();
            }
            let needs_read = is_written || mirror.is_outdated(self);
            // The position moves only past entries that were received, or that the following read covers.
            if needs_read || poll.first_index.is_some() {
                next = poll.commit_index.saturating_add(1);
            }
            if !needs_read {
                continue;
            }

            let budget = || self.watch_request_budget(total, WATCH_GRACE);
            let newer = match self.read_watched(&mut reader, total, &mut mirror, budget) {
                Err(ClientError::Timeout { .. }) if total.remaining().is_zero() => return Ok(false),
                read => read?,
            };

            if newer != value {
                value = newer;
                if changed(value.as_ref())?.is_break() {
                    return Ok(true);
                }
            }
        }
    }

    /// [`Self::watch`] at a coordinator, which has no poll.
    fn watch_by_reading<E: From<ClientError>>(
        &self,
        mut reader: ValueReader,
        total: &RetryBudget<'_>,
        mut changed: impl FnMut(Option<&Value>) -> Result<ControlFlow<()>, E>,
    ) -> Result<bool, E> {
        let mut last = None;
        loop {
            // A failure of the first read is an error. Only later reads wait for the agency to come back.
            let value = match last {
                None => self.get(reader.path())?,
                Some(_) => self.read_watched(&mut reader, total, &mut Mirror::default(), || self.budget())?,
            };
            if last.as_ref() != Some(&value) && changed(value.as_ref())?.is_break() {
                return Ok(true);
            }
            last = Some(value);

            if total.remaining().is_zero() {
                return Ok(false);
            }
            self.control()
                .sleep(READ_INTERVAL.min(total.remaining()))
                .map_err(ClientError::from)?;
        }
    }

    /// Returns the budget for one request of a watch: the time left of `total`, but at least `minimum`, and at most the
    /// usual timeout.
    fn watch_request_budget(&self, total: &RetryBudget<'_>, minimum: Duration) -> RetryBudget<'_> {
        self.budget_for(total.remaining().max(minimum).min(self.timeout()))
    }

    /// Polls from the index `next` on, for a watch that ends after the time `left`. Outlasts a loss of contact.
    fn poll_watched(&self, path: &str, total: &RetryBudget<'_>, next: u64, left: Duration) -> Result<PollResult> {
        // The last poll gets little extra time, so that the watch ends on time.
        let wait = self.inner.control.clamp(left.min(WATCH_POLL_TIMEOUT));
        let slack = POLL_GRACE.min(left.saturating_sub(wait) + WATCH_GRACE);

        // The first attempt has no retries, so that a loss of contact is noticed and reported at once.
        let first = finish(self.poll_within(&self.budget_for(wait + slack).without_retries(), next, wait, slack));
        self.regain_contact(path, total, first, || {
            let budget = self.watch_request_budget(total, WATCH_GRACE);
            finish(self.poll_within(&budget, next, Duration::ZERO, POLL_GRACE))
        })
    }

    /// Reads the value of a watch that has begun, and outlasts a loss of contact. `total` is the time of the whole
    /// watch, and `budget` makes the budget of each read.
    fn read_watched<'a>(
        &self,
        reader: &mut ValueReader,
        total: &RetryBudget<'_>,
        mirror: &mut Mirror,
        budget: impl Fn() -> RetryBudget<'a>,
    ) -> Result<Option<Value>> {
        let path = reader.path().to_owned();
        let value = reader.read(|scope| {
            let first = mirror.read_within(self, scope, &budget().without_retries());
            self.regain_contact(&path, total, first, || mirror.read_within(self, scope, &budget()))
        })?;
        Ok(value.map(Value::from))
    }

    /// Returns `result`, unless it says that contact with the agency is lost. Then `retry` is called until it succeeds
    /// or the watch ends. Without the warnings, an old value would pass for the current one.
    fn regain_contact<T>(
        &self,
        path: &str,
        total: &RetryBudget<'_>,
        mut result: Result<T>,
        mut retry: impl FnMut() -> Result<T>,
    ) -> Result<T> {
        let control = self.control();
        let mut has_warned = false;
        while let Err(error) = &result
            && (error.is_temporary() || matches!(error, ClientError::LeaderOutOfReach { .. }))
            && !control.clamp(total.remaining()).is_zero()
        {
            if has_warned {
                control.sleep(READ_INTERVAL.min(total.remaining()))?;
            } else {
                let kind = error.kind();
                log::warning(
                    control,
                    &format!("the watch of '{path}' has lost contact with the agency: {kind}"),
                );
                has_warned = true;
            }
            result = retry();
        }

        if result.is_err() {
            control.check()?;
        } else if has_warned {
            log::warning(control, &format!("the watch of '{path}' has reconnected to the agency"));
        }
        result
    }

    /// Waits until `predicate` is true for the value at `path`; returns that value.
    ///
    /// # Errors
    /// Returns any error from `predicate`, or [`ClientError::WaitTimeout`] if the condition is not met in time.
    pub fn wait_until<E: From<ClientError>>(
        &self,
        path: &str,
        timeout: Duration,
        mut predicate: impl FnMut(Option<&Value>) -> Result<bool, E>,
    ) -> Result<Option<Value>, E> {
        let mut matching = None;
        let mut last = None;
        self.watch(path, timeout, |value| {
            if !predicate(value)? {
                last = value.cloned();
                return Ok::<_, E>(ControlFlow::Continue(()));
            }
            matching = Some(value.cloned());
            Ok(ControlFlow::Break(()))
        })?;
        if let Some(value) = matching {
            return Ok(value);
        }

        let error = ClientError::WaitTimeout {
            path: absolute_path(path),
            after: timeout,
            last: last.map_or_else(|| "absent".to_owned(), |last| json_excerpt(path, &last)),
            expected: "a value that meets the condition".to_owned(),
        };
        Err(error.into())
    }
}

/// The value at a path as JSON for messages, with at most 200 characters and without secrets.
pub fn json_excerpt(path: &str, value: &Value) -> String {
    let mut value = value.clone();
    mask_json(path, &mut value, MASK);
    truncated(&value.to_string(), MAX_EXCERPT_CHARS)
}

/// Returns whether the value at a path may have changed, given a poll from index `next` on.
pub(super) fn may_have_changed(poll: &PollResult, next: u64, path: &str) -> bool {
    match poll.first_index {
        // This may be a new agency, or a leader that is still catching up.
        None => poll.commit_index.saturating_add(1) < next,
        Some(first) if first == next && has_all_entries(poll, next) => {
            poll.log.iter().any(|entry| affects(entry, path))
        }
        // The response is a snapshot, or entries are missing.
        Some(_) => true,
    }
}

/// Returns whether the poll has every entry from `first` up to its commit index.
pub(super) fn has_all_entries<V>(poll: &PollResult<V>, first: u64) -> bool {
    let indices = poll.log.iter().map(|entry| entry.index);
    !poll.log.is_empty() && indices.eq(first..=poll.commit_index)
}

/// Returns whether an entry writes at, above or below `path`. An entry of an unknown form is assumed to do so.
fn affects(entry: &PollEntry, path: &str) -> bool {
    let operations = entry.operations.as_object();
    operations.is_none_or(|operations| operations.keys().any(|changed| overlap(path, changed)))
}
