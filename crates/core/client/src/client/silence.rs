//! The rule for an agent that does not respond.
//!
//! Silence alone says little: a leader may need many seconds for a large tree, and would need them again for a second
//! request. So the read stays open, while the other agents are asked who leads. It is abandoned for a leader of a
//! later term. Bytes that arrive postpone the question.
//!
//! The request itself may also have been lost, so it is sent once more before its operation ends. That happens after a
//! third of the timeout if nobody confirms that the agent leads, and otherwise only when nearly all of it has passed.
//!
//! A write is abandoned only if it has a fence, and another agent leads in a later term than that. It can then no
//! longer be applied, so an inquiry is conclusive; see `once`. The second paragraph does not apply to writes.

use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;

use super::retry::ApiCall;
use super::{AgencyClient, Discovery, finish};
use crate::agent_config::{has_complete_pool, leader_id, own_id, parse_agents};
use crate::http::{Endpoint, SilenceCheck, SilenceVerdict};

/// The silence after which the other agents are asked, and the time that they have to respond.
const INTERVAL: Duration = Duration::from_secs(1);

/// The same silence for a long poll, in which it is normal.
const POLL_INTERVAL: Duration = Duration::from_secs(3);

/// The share of the remaining time for which a read stays open at a confirmed leader.
const IDLE_TIMEOUT_SHARE: f64 = 0.9;

/// The policy of an attempt whose agent does not respond.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OnSilence {
    /// The attempt ends by its timeout.
    TimeOut,
    /// It also ends when another agent leads.
    AskOthers,
    /// It ends only then, or with its operation.
    StayOpen,
    /// It ends by its timeout, or when another agent leads in a term after this one.
    WaitWhileInTerm(u64),
}

/// An agent that has said that it leads.
#[derive(Clone, Debug)]
pub(super) struct Leadership {
    pub(super) endpoint: Endpoint,
    pub(super) term: u64,
}

impl Leadership {
    /// Reads the configuration that the agent at `endpoint` has sent.
    pub(super) fn claimed_in(config: &Value, endpoint: &Endpoint) -> Option<Self> {
        if own_id(config)? != leader_id(config)? || !has_complete_pool(config) {
            return None;
        }
        Some(Self {
            endpoint: endpoint.clone(),
            term: config["term"].as_u64()?,
        })
    }
}

impl AgencyClient {
    /// Returns the check for an attempt at `endpoint`, unless the call has to stay with that agent.
    pub(super) fn silence_check(
        &self,
        call: &ApiCall<'_>,
        endpoint: &Endpoint,
        remaining: Duration,
    ) -> Option<SilenceCheck> {
        let fenced_term = match call.on_silence {
            OnSilence::TimeOut => return None,
            OnSilence::AskOthers | OnSilence::StayOpen => None,
            OnSilence::WaitWhileInTerm(term) => Some(term),
        };

        // A leader ends a long poll on time, however busy it is.
        let (interval, idle_limit) = if call.poll_until.is_some() {
            (POLL_INTERVAL, Duration::ZERO)
        } else if fenced_term.is_some() {
            (INTERVAL, Duration::ZERO)
        } else {
            (INTERVAL, remaining.mul_f64(IDLE_TIMEOUT_SHARE))
        };
        let client = self.clone();
        let silent = endpoint.clone();
        let ask = Arc::new(move |timeout: Duration| {
            client.ask_who_leads(&silent, fenced_term, timeout.min(INTERVAL), idle_limit)
        });
        Some(SilenceCheck { interval, ask })
    }

    /// Returns whether an agent whose `config` says that it leads has a successor, which then becomes the current
    /// endpoint.
    ///
    /// A leader that is cut off steps down only after a while, and writes may have followed its successor by then. No
    /// election starts before `min ping` has passed, so the others need not be asked while a majority keeps answering.
    pub(super) fn is_replaced_leader(&self, config: &Value, endpoint: &Endpoint, timeout: Duration) -> bool {
        let (Some(claim), Some(acknowledged), Some(min_ping)) = (
            Leadership::claimed_in(config, endpoint),
            config["lastAcked"].as_object(),
            config["configuration"]["min ping"].as_f64(),
        ) else {
            return false;
        };

        let ages = acknowledged
            .values()
            .filter_map(|agent| agent["lastAckedTime"].as_f64());
        let recent = ages.filter(|seconds| *seconds < min_ping / 2.0).count();
        if recent * 2 > acknowledged.len() {
            return false;
        }
        let verdict = self.ask_who_leads(endpoint, Some(claim.term), timeout.min(INTERVAL), Duration::ZERO);
        matches!(verdict, SilenceVerdict::GiveUp)
    }

    /// Asks the other agents who leads. If one of them does, it becomes the current endpoint.
    fn ask_who_leads(
        &self,
        silent: &Endpoint,
        fenced_term: Option<u64>,
        timeout: Duration,
        idle_limit: Duration,
    ) -> SilenceVerdict {
        // A former leader may not know yet that it has been replaced, and an agent may have two addresses.
        let known = self.inner.endpoints.latest_leadership();
        let own_term = known
            .as_ref()
            .filter(|known| known.endpoint == *silent)
            .map(|known| known.term);
        let mut min_term = match own_term.max(fenced_term) {
            Some(term) => term.saturating_add(1),
            None => known.map_or(0, |known| known.term),
        };

        let environment = self.control().environment();
        let answers = environment.map_concurrently(self.agents_other_than(silent), |endpoint| {
            let config = finish(self.fetch_config(&endpoint, timeout)).ok()?;
            Some((config, endpoint))
        });

        let mut claims = Vec::new();
        let mut is_confirmed = false;
        for (config, endpoint) in answers.iter().flatten() {
            // An agent that is cut off raises its term without finding a leader.
            let Some(leader) = parse_agents(config).into_iter().find(|agent| agent.is_leader) else {
                continue;
            };
            let term = config["term"].as_u64().unwrap_or(0);
            min_term = min_term.max(term);
            is_confirmed |= own_term == Some(term) || self.pool_endpoint(&leader).is_ok_and(|at| at == *silent);
            claims.extend(Leadership::claimed_in(config, endpoint));
        }

        match claims.into_iter().find(|claim| claim.term >= min_term) {
            Some(successor) => {
                self.adopt(successor.endpoint);
                SilenceVerdict::GiveUp
            }
            None if is_confirmed => SilenceVerdict::WaitUpTo(idle_limit),
            None => SilenceVerdict::Unknown,
        }
    }

    /// The endpoints of this client, and the addresses in the pool that it may use.
    fn agents_other_than(&self, silent: &Endpoint) -> Vec<Endpoint> {
        let endpoints = &self.inner.endpoints;
        let mut others = endpoints.all();
        if self.inner.options.discovery == Discovery::Full {
            let pool = self.known_servers().pool();
            let addresses = pool.iter().flat_map(|agent| self.pool_endpoint(agent));
            others.extend(addresses.filter(|address| endpoints.find(address).is_none() && !self.is_downgrade(address)));
        }
        others.retain(|other| other != silent);
        others
    }
}
