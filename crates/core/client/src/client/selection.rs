//! Chooses the endpoint for each attempt of one request, and decides when there is none left to try.
//!
//! An attempt can *fail*, as during an election, so that it is worth repeating. Or the endpoint *rejects* it, for
//! example with a bad certificate. That says nothing about the other endpoints, so a rejection becomes the result of
//! the request only if none of them does better. What matters to later requests is kept in [`Endpoints`].

use std::collections::HashSet;
use std::time::Duration;

use super::retry::{AttemptError, RetryBudget};
use super::{ClientError, Endpoints};
use crate::http::{Endpoint, HttpError};
use crate::kinds;

/// An agent that knows no leader for longer than an election takes may be cut off from the others.
const ELECTION_TIME: Duration = Duration::from_secs(5);

/// Where an attempt goes.
pub(super) struct Choice {
    pub(super) endpoint: Endpoint,
    /// The agent that has redirected the request there.
    pub(super) follower: Option<Endpoint>,
}

/// The state of one request's search for an agent that serves it.
pub(super) struct EndpointSelector<'a> {
    endpoints: &'a Endpoints,
    budget: &'a RetryBudget<'a>,
    /// The time that earlier requests of the operation have taken.
    elapsed_before: Duration,
    /// Whether the caller can turn to a coordinator if it learns that an endpoint is not an agent.
    accepts_coordinator: bool,
    /// The target of a redirect that has not been followed yet.
    redirect: Option<Choice>,
    /// The number of attempts in a row that were redirected.
    redirects: usize,
    max_redirects: usize,
    /// The endpoints whose latest attempt was rejected, in the order of their first rejections.
    rejections: Vec<(Endpoint, ClientError)>,
    /// The endpoints whose latest attempt got no response.
    silent: HashSet<Endpoint>,
    evidence: Evidence,
    last_failure: Option<AttemptError>,
}

/// The most that the attempts have shown about the agency.
///
/// The variants go from the least to the most informative, and the evidence of a request only ever rises: no connection
/// was accepted, some server was reached, or an agent has shown that there is no usable leader.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    Unreachable,
    Reached,
    Leaderless,
}

impl<'a> EndpointSelector<'a> {
    pub(super) fn new(endpoints: &'a Endpoints, budget: &'a RetryBudget<'a>, accepts_coordinator: bool) -> Self {
        Self {
            accepts_coordinator,
            endpoints,
            budget,
            elapsed_before: budget.elapsed(),
            redirect: None,
            redirects: 0,
            // Redirects add endpoints, which must not raise the limit.
            max_redirects: endpoints.all().len() + 2,
            rejections: Vec::new(),
            silent: HashSet::new(),
            evidence: Evidence::Unreachable,
            last_failure: None,
        }
    }

    /// Returns the target of the last redirect, or else the likely leader.
    pub(super) fn choose(&mut self) -> Choice {
        self.redirect.take().unwrap_or_else(|| Choice {
            endpoint: self.endpoints.current(),
            follower: None,
        })
    }

    /// Records a final response. This is when the target of a redirect becomes an endpoint of the client.
    pub(super) fn succeeded(&self, endpoint: &Endpoint) {
        if !self.endpoints.contains(endpoint) {
            self.endpoints.promote(endpoint.clone());
        }
        self.endpoints.record_success(endpoint);
    }

    /// Makes `leader` the next choice. Returns false if the agents keep redirecting to each other.
    pub(super) fn redirected(&mut self, follower: Endpoint, leader: Endpoint) -> bool {
        if self.endpoints.contains(&leader) {
            self.endpoints.promote(leader.clone());
        }
        self.evidence = self.evidence.max(Evidence::Reached);
        self.silent.remove(&follower);
        self.redirect = Some(Choice {
            endpoint: leader,
            follower: Some(follower),
        });

        self.redirects += 1;
        if self.redirects <= self.max_redirects {
            return true;
        }
        self.redirects = 0;
        self.last_failure = Some(AttemptError::RedirectLoop);
        false
    }

    /// Switches from an endpoint that has failed to the next one, also for later requests.
    pub(super) fn leave(&self, endpoint: &Endpoint, error: &AttemptError) {
        self.endpoints.rotate(endpoint);

        let elapsed = self.budget.elapsed();
        // An agent that responds during what may be an election does not count as failed. Otherwise every election
        // would start a search for further members.
        let may_be_electing = elapsed < ELECTION_TIME.min(self.budget.remaining());
        if matches!(error, AttemptError::Http(_)) || !may_be_electing {
            self.endpoints.record_failure(endpoint, elapsed);
        }

        // The agent has probably ended. If it comes back, a redirect or the pool leads to it again.
        if matches!(error, AttemptError::Http(cause) if cause.kind() != kinds::HTTP_TIMEOUT) {
            self.endpoints.forget(endpoint);
        }
    }

    /// Records an attempt that may succeed later. `is_cut_short` means that it had less time than usual.
    pub(super) fn failed(&mut self, choice: &Choice, mut error: AttemptError, is_cut_short: bool) {
        self.redirects = 0;
        self.leave(&choice.endpoint, &error);
        self.rejections.retain(|(endpoint, _)| *endpoint != choice.endpoint);
        if matches!(error, AttemptError::Http(_)) {
            self.silent.insert(choice.endpoint.clone());
        } else {
            self.silent.remove(&choice.endpoint);
        }

        if is_cut_short {
            error = more_specific(self.last_failure.take(), error);
        }
        let error = match error {
            // Other agents have named this one as the leader.
            AttemptError::Http(source) if choice.follower.is_some() && !source.may_have_arrived() => {
                AttemptError::NoLeader(Some(source))
            }
            other => other,
        };

        if matches!(error, AttemptError::NoLeader(_)) {
            self.evidence = Evidence::Leaderless;
        } else if !error.is_unreachable() {
            self.evidence = self.evidence.max(Evidence::Reached);
        }
        self.last_failure = Some(error);
    }

    /// Records an attempt that would fail again. Returns whether this is the first rejection of its endpoint.
    pub(super) fn rejected(&mut self, choice: Choice, error: ClientError) -> bool {
        self.redirects = 0;
        self.endpoints.rotate(&choice.endpoint);
        self.endpoints.forget(&choice.endpoint);

        // A follower is of no use either while it redirects there.
        let endpoint = choice.follower.unwrap_or(choice.endpoint);
        self.endpoints.rotate(&endpoint);
        self.endpoints.record_failure(&endpoint, self.budget.elapsed());

        // The error of a learnt address that has been dropped is not one that the user could do anything about.
        let is_first = self.endpoints.contains(&endpoint) && !self.has_rejected(&endpoint);
        if is_first {
            self.rejections.push((endpoint, error));
        } else {
            self.last_failure.get_or_insert(AttemptError::Status(error));
        }
        is_first
    }

    /// Returns whether the latest attempt at an endpoint got no response.
    pub(super) fn was_silent(&self, endpoint: &Endpoint) -> bool {
        self.silent.contains(endpoint)
    }

    fn has_rejected(&self, endpoint: &Endpoint) -> bool {
        self.rejections.iter().any(|(rejecting, _)| rejecting == endpoint)
    }

    /// The index of a rejection by a server that is not an agent. It may be a coordinator, which can serve reads.
    fn possible_coordinator(&self) -> Option<usize> {
        self.rejections
            .iter()
            .position(|(_, error)| matches!(error, ClientError::NotAnAgent { .. }))
    }

    /// Returns the error of the request if rejections have left no endpoint that is worth another attempt.
    pub(super) fn final_rejection(&mut self, has_seen_agents: bool) -> Option<ClientError> {
        if self.rejections.is_empty() {
            return None;
        }

        // In a list of coordinators, one that is down must not be waited for as if it were an agent.
        let waits_for_silent = has_seen_agents || self.possible_coordinator().is_none();
        for endpoint in self.endpoints.all() {
            let is_given_up = !waits_for_silent && self.silent.contains(&endpoint);
            if !self.has_rejected(&endpoint) && !is_given_up {
                return None;
            }
        }
        Some(self.take_rejection())
    }

    /// Removes and returns the rejection to report; there must be at least one.
    ///
    /// If the caller can use a coordinator, a server that may be one wins, and becomes the current endpoint.
    fn take_rejection(&mut self) -> ClientError {
        if self.accepts_coordinator
            && let Some(index) = self.possible_coordinator()
        {
            let (endpoint, error) = self.rejections.remove(index);
            self.endpoints.promote(endpoint);
            return error;
        }

        // The error of an agent takes precedence over the error that another server is not an agent.
        let of_agent = self
            .rejections
            .iter()
            .position(|(_, error)| !matches!(error, ClientError::NotAnAgent { .. }));
        self.rejections.remove(of_agent.unwrap_or(0)).1
    }

    /// Returns whether no agent has accepted a connection within `connect_timeout`.
    pub(super) fn is_hopeless(&self, connect_timeout: Duration) -> bool {
        self.evidence == Evidence::Unreachable && self.budget.elapsed() - self.elapsed_before >= connect_timeout
    }

    /// Returns the most informative error of a request whose time is up.
    pub(super) fn into_error(mut self) -> AttemptError {
        if self.evidence != Evidence::Leaderless && !self.rejections.is_empty() {
            return AttemptError::Status(self.take_rejection());
        }

        match self.last_failure {
            // Without a quorum, it is mere chance whether the last attempt went to one of the agents that are down.
            Some(error) if self.evidence == Evidence::Leaderless && error.is_unreachable() => {
                AttemptError::NoLeader(None)
            }
            Some(error) => error,
            None => AttemptError::NoLeader(None),
        }
    }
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
