//! Sends requests with retries, until an agent has responded.

use std::collections::HashSet;
use std::fmt;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use agencysh_os::lock;
use serde::Serialize;
use serde_json::Value;

use super::error::{bad_argument, unknown_outcome};
use super::write::{TRANSACT_PATH, WRITE_PATH};
use super::{AgencyClient, ClientError, Discovery, Result, Runtime, classify, velocypack};
use crate::http::{Endpoint, HttpError, Request, Response, recorded_path};
use crate::log;
use agencysh_control::Stop;

/// Minimum timeout of one attempt, unless the operation has less time left.
pub(super) const MIN_ATTEMPT_TIMEOUT: Duration = Duration::from_secs(2);

/// Maximum time for one agent to accept a connection: others may be faster.
const MAX_CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// Maximum size of an agent's response: parsed, it takes several times as much memory.
const MAX_RESPONSE_BYTES: u64 = 256 << 20;

/// A request that is not addressed to an endpoint yet.
#[derive(Debug, Clone)]
pub(super) struct ApiCall<'a> {
    pub(super) method: &'a str,
    /// Path with query; the query is kept after redirects.
    pub(super) target: &'a str,
    pub(super) body: &'a [u8],
    pub(super) headers: &'a [(String, String)],
    /// Safe to retry when it may have been executed.
    pub(super) is_idempotent: bool,
    /// Default: a third of the operation's timeout.
    pub(super) attempt_timeout: Option<Duration>,
    /// End of a long poll; sent to the agent as the remaining `timeout`.
    pub(super) poll_until: Option<Instant>,
    /// Returns whether a response with this status is final, in addition to the usual ones.
    pub(super) accepts_status: fn(u16) -> bool,
}

impl<'a> ApiCall<'a> {
    pub(super) fn get(target: &'a str) -> Self {
        Self {
            method: "GET",
            target,
            body: &[],
            headers: &[],
            is_idempotent: true,
            attempt_timeout: None,
            poll_until: None,
            accepts_status: |_| false,
        }
    }

    pub(super) fn get_within(target: &'a str, attempt_timeout: Duration) -> Self {
        Self {
            attempt_timeout: Some(attempt_timeout),
            ..Self::get(target)
        }
    }

    pub(super) fn post(target: &'a str, body: &'a [u8]) -> Self {
        Self {
            method: "POST",
            body,
            ..Self::get(target)
        }
    }

    /// Returns whether 412 is a valid result.
    pub(super) fn is_write(&self) -> bool {
        matches!(self.target, WRITE_PATH | TRANSACT_PATH)
    }

    /// Returns whether a follower would have redirected this call.
    pub(super) fn needs_leader(&self) -> bool {
        let name = self.target.strip_prefix("/_api/agency/");
        matches!(name, Some("read" | "write" | "transact" | "transient" | "inquire")) || self.poll_until.is_some()
    }
}

impl fmt::Display for ApiCall<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.method, recorded_path(self.target))
    }
}

pub(super) enum Attempt {
    Done(Response),
    Redirected(Endpoint),
    /// Not executed; a retry may succeed, on this agent or another.
    Retry(AttemptError),
    /// The request may have been executed; it is retried only if it is idempotent.
    MaybeExecuted(AttemptError),
    /// A retry would fail in the same way.
    Rejected(ClientError),
}

pub(super) enum AttemptError {
    /// There is no leader. The error is set if the agents name a leader that cannot be reached.
    NoLeader(Option<HttpError>),
    RedirectLoop,
    Http(HttpError),
    Status(ClientError),
}

impl AttemptError {
    /// Describes the error for the log, without any text from the request or the response.
    fn summary(&self) -> &str {
        match self {
            Self::NoLeader(None) => "no leader",
            Self::RedirectLoop => "too many redirects",
            Self::NoLeader(Some(error)) | Self::Http(error) => error.kind(),
            Self::Status(error) => error.kind(),
        }
    }

    /// Returns whether the request cannot have reached the agent.
    fn is_unreachable(&self) -> bool {
        matches!(self, Self::Http(error) if !error.may_have_arrived())
    }
}

impl AgencyClient {
    /// Sends an idempotent GET and parses the response.
    pub(super) async fn get_json(&self, target: &str, budget: &RetryBudget<'_>) -> Result<Value> {
        self.request(&ApiCall::get(target), budget).await?.json()
    }

    /// Sends an idempotent POST with a JSON body.
    pub(super) async fn post_json(
        &self,
        target: &str,
        body: &(impl Serialize + ?Sized),
        budget: &RetryBudget<'_>,
    ) -> Result<Response> {
        let body = to_json(body)?;
        self.request(&ApiCall::post(target, &body), budget).await
    }

    /// Sends a request to the leader: follows redirects, tries the next endpoint after a failure, backs off.
    ///
    /// # Errors
    /// [`ClientError::UnknownOutcome`], without client ids, if a request that is not idempotent may have been executed,
    /// or may be executed later.
    pub(super) async fn request(&self, call: &ApiCall<'_>, budget: &RetryBudget<'_>) -> Result<Response> {
        let endpoints = &self.inner.endpoints;
        // Redirects add endpoints, which must not raise the limit.
        let max_redirects = endpoints.all().len() + 2;
        let mut redirects = 0;
        let mut redirect = None;
        let mut failed = HashSet::new();
        let mut forwarded_followers = HashSet::new();
        let mut only_unreachable = true;
        let mut lacks_leader = false;

        // Earlier requests of the operation may have reached an agent.
        let elapsed_before = budget.elapsed();
        let mut previous_error = None;
        loop {
            self.inner.control.check()?;
            let (follower, leader): (Option<Endpoint>, _) = redirect.take().unzip();
            let endpoint = leader.unwrap_or_else(|| endpoints.current());
            let is_cut_short = budget.remaining() < self.attempt_timeout(call);

            let (endpoint, attempt) = self.attempt_with_discovery(call, endpoint, budget).await?;
            let mut error = match attempt {
                Attempt::Done(response) => {
                    if call.needs_leader() {
                        self.log_leader(&endpoint);
                    }
                    return Ok(response);
                }
                Attempt::Rejected(error) => {
                    if matches!(error, ClientError::Http(_)) {
                        // The next request may find another leader.
                        endpoints.rotate(&endpoint);
                    }
                    return Err(error);
                }
                Attempt::Redirected(leader) => {
                    only_unreachable = false;
                    log::agency(self.control(), || {
                        format!("{} redirects {call} to {}", endpoint.url(), leader.url())
                    });
                    redirect = Some((endpoint.clone(), self.follow(&endpoint, leader)?));
                    redirects += 1;
                    if redirects <= max_redirects {
                        continue;
                    }
                    redirects = 0;
                    AttemptError::RedirectLoop
                }
                Attempt::MaybeExecuted(error) if !call.is_idempotent => {
                    log::agency(self.control(), || {
                        format!("{} may have executed {call}: {}", endpoint.url(), error.summary())
                    });
                    self.leave(&endpoint, &error);
                    return Err(unknown_outcome(Vec::new(), self.give_up(error, budget)));
                }
                Attempt::MaybeExecuted(error) | Attempt::Retry(error) => {
                    self.leave(&endpoint, &error);
                    error
                }
            };

            if is_cut_short {
                error = more_specific(previous_error.take(), error);
            }
            only_unreachable &= error.is_unreachable();
            let is_hopeless =
                only_unreachable && budget.elapsed() - elapsed_before >= self.inner.options.connect_timeout;

            error = match error {
                // Other agents named this one as the leader.
                AttemptError::Http(source) if follower.is_some() && !source.may_have_arrived() => {
                    AttemptError::NoLeader(Some(source))
                }
                other => other,
            };

            // Behind forwarded ports, the leader can only be at another given endpoint.
            let given = &self.inner.options.endpoints;
            if let (AttemptError::NoLeader(Some(_)), Some(follower)) = (&error, follower)
                && !given.contains(&endpoint)
                && let Some(out_of_reach) = self.leader_out_of_reach(&follower).await
            {
                endpoints.rotate(&follower);
                forwarded_followers.insert(follower);
                if given.iter().all(|endpoint| forwarded_followers.contains(endpoint)) {
                    return Err(out_of_reach);
                }
            }

            lacks_leader |= matches!(error, AttemptError::NoLeader(_));
            if is_hopeless || !budget.backoff().await? {
                // Without a quorum, it is mere chance whether the last attempt went to one of the agents that are down.
                if lacks_leader && error.is_unreachable() {
                    error = AttemptError::NoLeader(None);
                }
                return Err(self.give_up(error, budget));
            }
            log::agency(self.control(), || {
                format!(
                    "retrying {call}, which failed at {}: {}",
                    endpoint.url(),
                    error.summary()
                )
            });
            self.note_failure(&mut failed, endpoint, &error, budget).await?;
            previous_error = Some(error);
        }
    }

    /// Turns from an endpoint that has failed to the next one.
    fn leave(&self, endpoint: &Endpoint, error: &AttemptError) {
        self.inner.endpoints.rotate(endpoint);

        // If the agent has ended, the next server on its port may belong to another agency.
        if matches!(error, AttemptError::Http(cause) if cause.kind() != "http.timeout") {
            self.inner.endpoints.forget(endpoint);
        }
    }

    /// Logs the leader, unless it is the same as last time.
    pub(super) fn log_leader(&self, leader: &Endpoint) {
        let former = lock(&self.last_leader).replace(leader.clone());
        if former.as_ref() == Some(leader) {
            return;
        }

        log::agency(self.control(), || match &former {
            Some(former) => format!("the leader has changed from {} to {}", former.url(), leader.url()),
            None => format!("the leader is {}", leader.url()),
        });
    }

    /// Returns where to send a request that `from` has redirected. An unknown address has yet to be verified.
    fn follow(&self, from: &Endpoint, location: Endpoint) -> Result<Endpoint> {
        let endpoints = &self.inner.endpoints;
        if let Some(known) = endpoints.find(&location) {
            endpoints.promote(known.clone());
            return Ok(known);
        }
        if self.inner.options.discovery != Discovery::Off {
            return Ok(location);
        }

        // Another agent may name a known leader next time.
        endpoints.rotate(from);
        Err(ClientError::RedirectUnknown {
            endpoint: from.url(),
            location: location.url(),
            known: self.endpoints().join(", "),
        })
    }

    /// Sends a request once to one agent.
    pub(super) async fn request_agent(&self, endpoint: &Endpoint, call: &ApiCall<'_>) -> Result<Response> {
        let budget = self.budget();
        let error = match self.attempt(call, endpoint, &budget).await? {
            Attempt::Done(response) => return Ok(response),
            Attempt::Rejected(error) => return Err(error),
            Attempt::Redirected(_) => AttemptError::NoLeader(None),
            Attempt::Retry(error) | Attempt::MaybeExecuted(error) => error,
        };
        Err(no_response(error, &budget, endpoint.url()))
    }

    /// Performs one HTTP exchange. Fails only if the run is stopped or there are no credentials to send.
    pub(super) async fn attempt(
        &self,
        call: &ApiCall<'_>,
        endpoint: &Endpoint,
        budget: &RetryBudget<'_>,
    ) -> Result<Attempt> {
        self.inner.owner.check()?;
        if self.recorded.is_some() {
            let reason = "this agency is a dump: its tree can be read, and nothing else".to_owned();
            return Err(ClientError::BadArgument { reason });
        }

        let remaining = budget.remaining();
        let mut timeout = self.attempt_timeout(call);
        let mut url = endpoint.url() + call.target;
        if let Some(end) = call.poll_until {
            let wait = end.saturating_duration_since(self.runtime().now());
            // The wait is rounded up to milliseconds, so that the poll does not end early.
            let seconds = (wait.as_secs_f64() * 1000.0).ceil() / 1000.0;
            url.push_str(&format!("&timeout={seconds}"));
            timeout += wait;
        }

        let mut request = Request::new(call.method, url)
            .auth(self.inner.options.auth.header()?)
            .max_body_bytes(MAX_RESPONSE_BYTES)
            .timeout(timeout.min(remaining))
            .connect_timeout(self.inner.options.connect_timeout.min(MAX_CONNECT_TIMEOUT));
        if self.uses_velocypack {
            request = velocypack::encode_request(request, call.body);
        } else if !call.body.is_empty() {
            request = request.header("content-type", "application/json").body(call.body);
        }

        for (name, value) in call.headers {
            request.headers.retain(|(known, _)| !known.eq_ignore_ascii_case(name));
            request.headers.push((name.clone(), value.clone()));
        }
        if request.has_header("authorization") {
            request.auth = None;
        }

        let result = match &self.transport {
            Some(transport) => transport.send(request).await,
            None => self.http.send(request, &self.inner.control),
        };
        let result = if self.uses_velocypack {
            result.and_then(velocypack::decode_response)
        } else {
            result
        };

        Ok(match result {
            Ok(mut response) => {
                // The HTTP client cannot tell the prefix from the rest of the path.
                response.endpoint = endpoint.clone();
                classify(call, &self.inner.options.auth, response)
            }
            Err(HttpError::Stopped(stop)) => return Err(stop.into()),
            Err(error) if error.is_permanent() => Attempt::Rejected(error.into()),
            Err(error @ (HttpError::Protocol { .. } | HttpError::TooLarge { .. })) if call.is_idempotent => {
                Attempt::Rejected(error.into())
            }
            Err(error) if error.may_have_arrived() => Attempt::MaybeExecuted(AttemptError::Http(error)),
            Err(error) => Attempt::Retry(AttemptError::Http(error)),
        })
    }

    fn attempt_timeout(&self, call: &ApiCall<'_>) -> Duration {
        call.attempt_timeout
            .unwrap_or_else(|| (self.runtime().request_timeout(self.timeout()) / 3).max(MIN_ATTEMPT_TIMEOUT))
    }

    /// [`no_response`] from any endpoint.
    pub(super) fn give_up(&self, error: AttemptError, budget: &RetryBudget<'_>) -> ClientError {
        no_response(error, budget, self.endpoints().join(", "))
    }
}

pub(super) fn to_json(value: &(impl Serialize + ?Sized)) -> Result<Vec<u8>> {
    serde_json::to_vec(value).map_err(bad_argument)
}

/// Chooses the error to report when the operation's timeout has cut an attempt short. The earlier error is more
/// informative, unless it was a refused connection and this agent did accept the request.
fn more_specific(earlier: Option<AttemptError>, last: AttemptError) -> AttemptError {
    let is_timeout = matches!(
        last,
        AttemptError::Http(HttpError::Timeout { .. } | HttpError::NoTimeLeft { .. })
    );
    match earlier {
        Some(error) if is_timeout && (last.is_unreachable() || !error.is_unreachable()) => error,
        _ => last,
    }
}

/// The error of a request that will not be retried.
fn no_response(error: AttemptError, budget: &RetryBudget<'_>, endpoints: String) -> ClientError {
    let after = budget.elapsed();
    let source = match error {
        AttemptError::NoLeader(source) => {
            return ClientError::NoLeader {
                after,
                endpoints,
                source,
            };
        }
        AttemptError::RedirectLoop => return ClientError::RedirectLoop { after, endpoints },
        AttemptError::Status(error) => return error,
        AttemptError::Http(source) => source,
    };

    match source {
        HttpError::NoTimeLeft { .. } => ClientError::Timeout {
            after,
            endpoints,
            source: None,
        },
        HttpError::Protocol { .. } | HttpError::TooLarge { .. } => source.into(),
        _ if !source.may_have_arrived() => ClientError::Unreachable { endpoints, source },
        HttpError::Timeout { .. } => ClientError::Timeout {
            after,
            endpoints,
            source: Some(source),
        },
        _ => ClientError::ConnectionReset { endpoints, source },
    }
}

/// The timeout of one operation, and the number of its retries, from which the backoff policy derives the next pause.
pub(super) struct RetryBudget<'a> {
    runtime: Runtime<'a>,
    start: Instant,
    operation_timeout: Duration,
    retries: AtomicU32,
    allows_retries: bool,
}

impl<'a> RetryBudget<'a> {
    pub(super) fn new(runtime: Runtime<'a>, operation_timeout: Duration) -> Self {
        Self {
            runtime,
            start: runtime.now(),
            operation_timeout: runtime.request_timeout(operation_timeout),
            retries: AtomicU32::default(),
            allows_retries: true,
        }
    }

    /// Makes the first failure final, for a caller that wants to know of it.
    pub(super) fn without_retries(mut self) -> Self {
        self.allows_retries = false;
        self
    }

    /// Returns a budget with the remaining time of this one, but at least `minimum`.
    pub(super) fn extended_to(&self, minimum: Duration) -> Self {
        Self::new(self.runtime, self.remaining().max(minimum))
    }

    pub(super) fn elapsed(&self) -> Duration {
        self.runtime.now().saturating_duration_since(self.start)
    }

    pub(super) fn remaining(&self) -> Duration {
        self.operation_timeout.saturating_sub(self.elapsed())
    }

    /// Waits before the next attempt, with exponential backoff; returns false when the timeout has passed.
    ///
    /// # Errors
    /// The run was stopped.
    pub(super) async fn backoff(&self) -> Result<bool, Stop> {
        if !self.allows_retries {
            return Ok(false);
        }

        let retries = self.retries.fetch_add(1, Ordering::Relaxed);
        let delay = self.runtime.backoff().pause(retries, self.runtime.random());
        let remaining = self.remaining();
        self.runtime.sleep(delay.min(remaining)).await?;
        Ok(remaining > delay)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_budget_ends() {
        let control = agencysh_control::RunControl::in_environment(agencysh_control::Environment::virtual_time());
        let budget = RetryBudget::new(Runtime::Blocking(&control), Duration::from_millis(30));
        let mut retries = 0;
        while super::super::finish(budget.backoff()).unwrap() {
            retries += 1;
        }
        assert_eq!((retries, budget.remaining()), (1, Duration::ZERO));
    }
}
