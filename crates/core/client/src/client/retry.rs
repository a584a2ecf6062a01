//! Sends requests with retries, until an agent has responded.
//!
//! There are three levels. An *operation* is one call of the client, and has a `RetryBudget` for its time. It sends one
//! or more *requests*, each described by an `ApiCall`. A request takes one or more *attempts*, each of which is an HTTP
//! exchange with the endpoint that an `EndpointSelector` has chosen.
//!
//! A request that is not idempotent is repeated only if it has certainly not been executed. Otherwise it ends with an
//! unknown outcome, which `once` tries to resolve.

use std::fmt;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use agencysh_logging::secrets::is_secret_name;
use agencysh_os::lock;
use serde::Serialize;
use serde_json::Value;

use super::discovery::AGENCY_API;
use super::error::{bad_argument, unknown_outcome};
use super::selection::{Choice, EndpointSelector};
use super::silence::{Leadership, OnSilence};
use super::status::HEALTH_TIMEOUT;
use super::write::{TRANSACT_PATH, WRITE_PATH};
use super::{AgencyClient, ClientAuth, ClientError, Discovery, Result, Runtime, classify, velocypack};
use crate::agent_config::CONFIG_PATH;
use crate::http::{Endpoint, HttpError, Identity, Request, Response, recorded_path};
use crate::log;
use agencysh_control::Stop;

pub(super) const READ_PATH: &str = "/_api/agency/read";

/// Minimum timeout of one attempt, unless the operation has less time left.
pub(super) const MIN_ATTEMPT_TIMEOUT: Duration = Duration::from_secs(2);

/// Maximum time for one agent to accept a connection: others may be faster.
const MAX_CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// Maximum size of an agent's response: parsed, it takes several times as much memory.
const MAX_RESPONSE_BYTES: u64 = 256 << 20;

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
    /// Has several transactions, so that an agent may refuse the request after it has executed a part.
    pub(super) is_batch: bool,
    /// The server that has to respond.
    pub(super) recipient: Identity,
    /// Limits one attempt. By default, an attempt ends if the agent is silent for a third of the operation's timeout.
    pub(super) attempt_timeout: Option<Duration>,
    pub(super) on_silence: OnSilence,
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
            is_batch: false,
            recipient: Identity::AnyAgent,
            attempt_timeout: None,
            on_silence: OnSilence::TimeOut,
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

    /// Returns whether the call writes, so that status 412, a failed precondition, is a result rather than an error.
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

/// The result of one attempt, classified by what may be done next.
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

/// How a request goes on after an attempt.
enum NextStep {
    Return(Response),
    /// Another endpoint can be tried at once.
    Continue,
    BackOff {
        endpoint: Endpoint,
        reason: &'static str,
    },
}

/// The reason for a failed attempt. It becomes a `ClientError` only when the client gives up.
pub(super) enum AttemptError {
    /// There is no leader. The error is set if the agents name a leader that cannot be reached.
    NoLeader(Option<HttpError>),
    RedirectLoop,
    Http(HttpError),
    Status(ClientError),
}

impl AttemptError {
    /// Describes the error for the log, without any text from the request or the response.
    fn summary(&self) -> &'static str {
        match self {
            Self::NoLeader(None) => "no leader",
            Self::RedirectLoop => "too many redirects",
            Self::NoLeader(Some(error)) | Self::Http(error) => error.kind(),
            Self::Status(error) => error.kind(),
        }
    }

    /// Returns whether the request cannot have reached the agent.
    pub(super) fn is_unreachable(&self) -> bool {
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
        let accepts_coordinator = matches!(call.target, READ_PATH | CONFIG_PATH);
        let mut selector = EndpointSelector::new(&self.inner.endpoints, budget, accepts_coordinator);
        let mut wait = None;
        loop {
            self.inner.control.check()?;
            self.try_other_members(budget).await?;
            if let Some(error) = selector.final_rejection(self.known_servers().has_pool()) {
                return Err(error);
            }

            let (endpoint, reason) = match self.try_next_endpoint(call, &mut selector, budget).await? {
                NextStep::Return(response) => return Ok(response),
                NextStep::Continue => continue,
                NextStep::BackOff { endpoint, reason } => (endpoint, reason),
            };
            // A long poll is expected to take its time, even after it has been repeated.
            if call.poll_until.is_none() {
                wait.get_or_insert_with(|| self.control().services().begin_wait("the agency"));
                self.control()
                    .services()
                    .note_seen(|| format!("{reason} at {}", endpoint.url()));
            }
            if selector.is_hopeless(self.inner.options.connect_timeout) || !budget.backoff().await? {
                return Err(self.give_up(selector.into_error(), budget));
            }
            log::agency(self.control(), || {
                format!("retrying {call}, which failed at {}: {reason}", endpoint.url())
            });
        }
    }

    /// Makes one attempt at the endpoint that `selector` chooses, and records the result in it.
    async fn try_next_endpoint(
        &self,
        call: &ApiCall<'_>,
        selector: &mut EndpointSelector<'_>,
        budget: &RetryBudget<'_>,
    ) -> Result<NextStep> {
        let mut choice = selector.choose();
        let on_silence = if !call.is_idempotent || !call.target.starts_with(AGENCY_API) {
            call.on_silence
        } else if selector.was_silent(&choice.endpoint) && call.poll_until.is_none() {
            OnSilence::StayOpen
        } else {
            OnSilence::AskOthers
        };
        let call = &ApiCall {
            on_silence,
            ..call.clone()
        };

        let is_cut_short = budget.remaining() < self.attempt_timeout(call);
        let attempt = self.attempt_with_discovery(call, &mut choice.endpoint, budget).await?;
        let endpoint = choice.endpoint.clone();

        match attempt {
            Attempt::Done(response) => {
                selector.succeeded(&endpoint);
                if call.needs_leader() {
                    self.log_leader(&endpoint);
                }
                Ok(NextStep::Return(response))
            }
            Attempt::Redirected(location) => Ok(self.record_redirect(call, selector, choice, location).await),
            Attempt::MaybeExecuted(error) if !call.is_idempotent => {
                log::agency(self.control(), || {
                    format!("{} may have executed {call}: {}", endpoint.url(), error.summary())
                });
                selector.leave(&endpoint, &error);
                Err(unknown_outcome(Vec::new(), self.give_up(error, budget)))
            }
            Attempt::MaybeExecuted(error) | Attempt::Retry(error) => {
                if let Some(problem) = self.forwarding_problem(&choice, &error).await {
                    return Ok(rule_out_endpoint(selector, choice, problem));
                }
                let reason = error.summary();
                selector.failed(&choice, error, is_cut_short);
                Ok(NextStep::BackOff { endpoint, reason })
            }
            Attempt::Rejected(error) if self.is_worth_another_endpoint(call, &endpoint, &error) => {
                Ok(rule_out_endpoint(selector, choice, error))
            }
            Attempt::Rejected(error) => Err(error),
        }
    }

    /// Tells `selector` that the chosen endpoint has redirected to `location`. If the client may not go there, that
    /// counts as a rejection by the chosen endpoint.
    async fn record_redirect(
        &self,
        call: &ApiCall<'_>,
        selector: &mut EndpointSelector<'_>,
        choice: Choice,
        location: Endpoint,
    ) -> NextStep {
        log::agency(self.control(), || {
            format!("{} redirects {call} to {}", choice.endpoint.url(), location.url())
        });
        let leader = match self.redirect_target(call, &choice.endpoint, location).await {
            Ok(leader) => leader,
            Err(error) => return rule_out_endpoint(selector, choice, error),
        };

        let may_follow = selector.redirected(choice.endpoint.clone(), leader);
        if may_follow {
            return NextStep::Continue;
        }
        NextStep::BackOff {
            endpoint: choice.endpoint,
            reason: AttemptError::RedirectLoop.summary(),
        }
    }

    /// Returns whether a rejection is about the endpoint, rather than about the request.
    fn is_worth_another_endpoint(&self, call: &ApiCall<'_>, endpoint: &Endpoint, error: &ClientError) -> bool {
        match error {
            ClientError::Http(HttpError::BadUrl { .. } | HttpError::BadRequest { .. }) => false,
            ClientError::Http(HttpError::TooLarge { .. } | HttpError::Sink { .. }) => false,
            // The caller will read the tree through this coordinator, as it did last time.
            ClientError::NotAnAgent { .. } if call.target == READ_PATH => {
                !self.inner.endpoints.is_coordinator(endpoint)
            }
            // A gateway may have passed a write on before it sent this response.
            ClientError::InvalidResponse { .. } => call.is_idempotent,
            // These are Forbidden, Method Not Allowed, Misdirected Request and Too Many Requests.
            ClientError::Rejected { status, .. } => matches!(status, 403 | 405 | 421 | 429),
            _ => true,
        }
    }

    /// The error for a leader that cannot be reached because the follower that has named it is behind a forwarded port.
    async fn forwarding_problem(&self, choice: &Choice, error: &AttemptError) -> Option<ClientError> {
        if !error.is_unreachable() || self.inner.options.endpoints.contains(&choice.endpoint) {
            return None;
        }
        self.leader_out_of_reach(choice.follower.as_ref()?).await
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

    /// Returns where to send a request that `from` has redirected.
    async fn redirect_target(&self, call: &ApiCall<'_>, from: &Endpoint, location: Endpoint) -> Result<Endpoint> {
        if let Some(known) = self.inner.endpoints.find(&location) {
            return Ok(known);
        }
        let is_allowed = match self.inner.options.discovery {
            Discovery::Off => false,
            Discovery::Redirects => true,
            Discovery::Full => {
                let is_unverified = location.is_tls() && self.inner.options.access.tls.insecure;
                let needs_trust = is_unverified || self.has_credentials(call);
                !needs_trust || self.is_host_of_agency(from, &location).await
            }
        };
        if !is_allowed {
            return Err(ClientError::RedirectUnknown {
                endpoint: from.url(),
                location: location.url(),
                known: self.endpoints().join(", "),
            });
        }
        if self.is_downgrade(&location) {
            let endpoint = location.to_string();
            return Err(HttpError::PlaintextAuth { endpoint }.into());
        }
        Ok(location)
    }

    /// Returns whether a server that gets this call can see credentials or a client certificate.
    fn has_credentials(&self, call: &ApiCall<'_>) -> bool {
        let access = &self.inner.options.access;
        let has_secret_header = call.headers.iter().any(|(name, _)| is_secret_name(name));
        !matches!(access.auth, ClientAuth::None) || access.tls.client_cert.is_some() || has_secret_header
    }

    /// Returns whether `from` has redirected to its own host, or to one of the cluster. A gateway may name any other.
    async fn is_host_of_agency(&self, from: &Endpoint, location: &Endpoint) -> bool {
        let known = self.known_servers();
        if from.has_same_host(location) || known.has_host_of(location) {
            return true;
        }

        // The leader may have joined since the pool was read. The check of identity takes the pool from the response.
        self.fetch_config(from, HEALTH_TIMEOUT).await.is_ok() && known.has_host_of(location)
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

        let request = self.http_request(call, endpoint, budget)?;
        let mut result = match &self.transport {
            Some(transport) => transport.send(request).await,
            None => self.http.send(request, &self.inner.control),
        };
        if self.uses_velocypack {
            result = result.and_then(velocypack::decode_response);
        }

        if call.target == CONFIG_PATH
            && let Ok(response) = &result
            && let Some(claim) = Leadership::claimed_in(&response.json().unwrap_or_default(), endpoint)
        {
            self.inner.endpoints.record_leadership(claim);
        }
        self.classify_result(call, endpoint, result)
    }

    /// Builds the request of one attempt, with its credentials and timeouts.
    fn http_request(&self, call: &ApiCall<'_>, endpoint: &Endpoint, budget: &RetryBudget<'_>) -> Result<Request> {
        let remaining = budget.remaining();
        let mut timeout = self.attempt_timeout(call);
        let mut path = call.target.to_owned();
        if let Some(end) = call.poll_until {
            let wait = end.saturating_duration_since(self.runtime().now());
            // The wait is rounded up to milliseconds, so that the poll does not end early.
            let seconds = (wait.as_secs_f64() * 1000.0).ceil() / 1000.0;
            path.push_str(&format!("&timeout={seconds}"));
            timeout += wait;
        }

        let mut request = Request::to(endpoint, call.method, &path)
            .auth(self.auth().header()?)
            .max_body_bytes(MAX_RESPONSE_BYTES)
            .timeout(timeout.min(remaining))
            .connect_timeout(self.inner.options.connect_timeout.min(MAX_CONNECT_TIMEOUT));
        request.recipient = self.recipient_of(call, endpoint);
        request.silence_check = self.silence_check(call, endpoint, remaining);

        // A large tree may take long to arrive, and would take as long again from another agent. So only silence ends
        // an attempt early. An asynchronous transport does not report its progress.
        let may_be_large = call.attempt_timeout.is_none() || call.poll_until.is_some();
        if may_be_large && self.transport.is_none() {
            request.timeout = Some(remaining);
            if call.on_silence != OnSilence::StayOpen {
                request.idle_timeout = Some(timeout);
            }
        }

        if self.uses_velocypack {
            request = velocypack::encode_request(request, call.body);
        } else if !call.body.is_empty() {
            request = request.header("content-type", "application/json").body(call.body);
        }

        // The caller's headers replace ours, including the credentials.
        for (name, value) in call.headers {
            request.headers.retain(|(known, _)| !known.eq_ignore_ascii_case(name));
            request.headers.push((name.clone(), value.clone()));
        }
        if request.has_header("authorization") {
            request.auth = None;
        }

        Ok(request)
    }

    /// Decides whether the result of an HTTP exchange is final, and if not, whether a retry is safe.
    fn classify_result(
        &self,
        call: &ApiCall<'_>,
        endpoint: &Endpoint,
        result: Result<Response, HttpError>,
    ) -> Result<Attempt> {
        Ok(match result {
            Ok(mut response) => {
                // The HTTP client cannot tell the prefix from the rest of the path.
                response.endpoint = endpoint.clone();
                classify(call, self.auth(), response)
            }
            Err(HttpError::Stopped(stop)) => return Err(stop.into()),
            // Only the request for the server's id was sent, so the call itself cannot have been executed.
            Err(HttpError::Unanswered(cause)) => match *cause {
                HttpError::Protocol { .. } => Attempt::Rejected((*cause).into()),
                _ => Attempt::Retry(AttemptError::Http(*cause)),
            },
            // For an endpoint that the user has given, report the cause: a wrong secret or the wrong kind of server.
            Err(HttpError::Unidentified { answer, .. })
                if answer.status >= 400 && self.known_servers().is_given(endpoint) =>
            {
                match classify(&ApiCall::get(CONFIG_PATH), self.auth(), *answer) {
                    Attempt::MaybeExecuted(error) => Attempt::Retry(error),
                    other => other,
                }
            }
            Err(error) if error.is_permanent() => Attempt::Rejected(error.into()),
            Err(error @ (HttpError::Protocol { .. } | HttpError::TooLarge { .. } | HttpError::Sink { .. }))
                if call.is_idempotent =>
            {
                Attempt::Rejected(error.into())
            }
            Err(error) if error.may_have_arrived() => Attempt::MaybeExecuted(AttemptError::Http(error)),
            Err(error) => Attempt::Retry(AttemptError::Http(error)),
        })
    }

    /// The limit of one attempt. The default is a third of the operation's timeout, which leaves time for other agents.
    pub(super) fn attempt_timeout(&self, call: &ApiCall<'_>) -> Duration {
        call.attempt_timeout
            .unwrap_or_else(|| (self.runtime().request_timeout(self.timeout()) / 3).max(MIN_ATTEMPT_TIMEOUT))
    }

    /// Builds the final error of a request, which names all endpoints as tried.
    pub(super) fn give_up(&self, error: AttemptError, budget: &RetryBudget<'_>) -> ClientError {
        no_response(error, budget, self.endpoints().join(", "))
    }
}

/// Tells `selector` of an error that rules out the chosen endpoint, but not the others.
fn rule_out_endpoint(selector: &mut EndpointSelector<'_>, choice: Choice, rejection: ClientError) -> NextStep {
    let endpoint = choice.endpoint.clone();
    let reason = rejection.kind();
    let may_continue_at_once = selector.rejected(choice, rejection);
    if may_continue_at_once {
        return NextStep::Continue;
    }
    NextStep::BackOff { endpoint, reason }
}

pub(super) fn to_json(value: &(impl Serialize + ?Sized)) -> Result<Vec<u8>> {
    serde_json::to_vec(value).map_err(bad_argument)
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
        HttpError::Protocol { .. }
        | HttpError::TooLarge { .. }
        | HttpError::WrongServer { .. }
        | HttpError::Unidentified { .. } => source.into(),
        _ if !source.may_have_arrived() => ClientError::Unreachable { endpoints, source },
        HttpError::Timeout { .. } => ClientError::Timeout {
            after,
            endpoints,
            source: Some(source),
        },
        _ => ClientError::ConnectionReset { endpoints, source },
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
