//! Learns the other agents from the first one that responds, so that one endpoint is enough.
//!
//! Every agent lists the members of its agency, the *pool*, with their ids and addresses. Those are the addresses that
//! the agents use among themselves. Behind a forwarded port or a proxy they lead nowhere, or to another agency that
//! happens to use the same ports. So an address from the pool or from a redirect is only asked for its configuration
//! at first. It becomes an endpoint of the client once the server there has answered with the id of a member.

use std::collections::HashSet;
use std::time::Duration;

use serde_json::Value;

use super::retry::{ApiCall, Attempt, AttemptError, RetryBudget};
use super::status::{CONFIG_PATH, HEALTH_TIMEOUT, MAX_AGENTS, has_complete_pool, own_id, parse_agents};
use super::{AgencyClient, ClientError, Discovery, Result};
use crate::http::{Endpoint, HttpError};
use crate::log;

/// An agent that knows no leader for longer than an election takes may be cut off from the others.
const ELECTION_TIME: Duration = Duration::from_secs(5);

/// The least time that an address in the pool gets to respond.
const MIN_PROBE_TIMEOUT: Duration = Duration::from_millis(100);

impl AgencyClient {
    /// Makes one attempt at `endpoint`, after the requests that discovery needs first. Also returns the endpoint of
    /// the attempt, which is that of the leader if discovery has just found it.
    pub(super) async fn attempt_with_discovery(
        &self,
        call: &ApiCall<'_>,
        mut endpoint: Endpoint,
        budget: &RetryBudget<'_>,
    ) -> Result<(Endpoint, Attempt)> {
        let endpoints = &self.inner.endpoints;
        let reads_pool = self.inner.options.discovery == Discovery::Full && call.target.starts_with("/_api/agency/");
        let config_call = ApiCall {
            attempt_timeout: call.attempt_timeout.map(|timeout| timeout.max(HEALTH_TIMEOUT)),
            ..ApiCall::get(CONFIG_PATH)
        };

        if !endpoints.contains(&endpoint) {
            if let Err(failure) = self.verify(&endpoint, &config_call, budget).await? {
                return Ok((endpoint, failure));
            }
        } else if reads_pool && call.target != CONFIG_PATH && endpoints.is_pool_stale(self.runtime().now()) {
            match self.attempt(&config_call, &endpoint, budget).await? {
                Attempt::Done(response) => {
                    let config = response.json().unwrap_or_default();
                    if let Err(failure) = self.learn_pool(&endpoint, &config) {
                        return Ok((endpoint, failure));
                    }
                    if call.needs_leader() {
                        endpoint = self.find_leader(&config, budget).await?.unwrap_or(endpoint);
                    }
                }
                // The call itself has not been sent, so it is safe to retry.
                Attempt::Retry(error) | Attempt::MaybeExecuted(error) => return Ok((endpoint, Attempt::Retry(error))),
                // A coordinator has no pool, and a proxy may pass on only some requests.
                Attempt::Redirected(_) | Attempt::Rejected(_) => endpoints.set_pool(Vec::new(), self.runtime().now()),
            }
        }

        let attempt = self.attempt(call, &endpoint, budget).await?;
        if let Attempt::Done(response) = &attempt
            && call.target == CONFIG_PATH
            && reads_pool
            && let Err(failure) = self.learn_pool(&endpoint, &response.json().unwrap_or_default())
        {
            return Ok((endpoint, failure));
        }
        Ok((endpoint, attempt))
    }

    /// Keeps the pool in the configuration of a server. Fails if that server is at a learnt address, and is not a
    /// member of the pool that is known.
    fn learn_pool(&self, address: &Endpoint, config: &Value) -> Result<(), Attempt> {
        let endpoints = &self.inner.endpoints;
        let known = endpoints.pool();
        let is_member = known.is_empty() || known.iter().any(|agent| own_id(config) == Some(&agent.id));
        if !is_member && !endpoints.is_configured(address) {
            endpoints.forget(address);
            // It may also be a new member, which the other agents will confirm.
            endpoints.expire_pool();
            return Err(Attempt::Retry(AttemptError::Http(HttpError::Unreachable {
                endpoint: address.to_string(),
                source: std::io::Error::other("the server there is not a member of this agency"),
            })));
        }

        // An agent that has not joined, or has lost its data, does not know the others.
        let mut members = parse_agents(config);
        if !has_complete_pool(config) || members.len() > MAX_AGENTS {
            members.clear();
        }
        endpoints.set_pool(members, self.runtime().now());
        Ok(())
    }

    /// Returns the new endpoint of the leader that a follower names. This saves the request for its redirect.
    async fn find_leader(&self, config: &Value, budget: &RetryBudget<'_>) -> Result<Option<Endpoint>> {
        let Some(leader) = parse_agents(config).into_iter().find(|agent| agent.is_leader) else {
            return Ok(None);
        };
        let Ok(address) = self.pool_endpoint(&leader) else {
            return Ok(None);
        };

        let is_new = own_id(config) != Some(&leader.id) && self.inner.endpoints.find(&address).is_none();
        let is_found = is_new && self.probe_address(&address, budget).await?;
        Ok(is_found.then_some(address))
    }

    /// Adds a failure to the `failed` endpoints of a request. Once all have failed, tries the members of the pool that
    /// have no endpoint yet, and makes the first that responds the current one.
    pub(super) async fn note_failure(
        &self,
        failed: &mut HashSet<Endpoint>,
        endpoint: Endpoint,
        error: &AttemptError,
        budget: &RetryBudget<'_>,
    ) -> Result<()> {
        let endpoints = &self.inner.endpoints;
        let may_be_electing = budget.elapsed() < ELECTION_TIME.min(budget.remaining());
        if matches!(error, AttemptError::Http(_)) || !may_be_electing {
            failed.insert(endpoint);
        }
        if !endpoints.all().iter().all(|known| failed.contains(known)) {
            return Ok(());
        }

        failed.clear();
        for agent in endpoints.pool() {
            if let Ok(address) = self.pool_endpoint(&agent)
                && endpoints.find(&address).is_none()
                && self.probe_address(&address, budget).await?
            {
                break;
            }
        }
        Ok(())
    }

    /// Verifies an address that the operation may not need. Returns whether it has become an endpoint.
    ///
    /// A firewall may drop the packets to it, so it gets only as much time as the operation has taken so far. A setup
    /// that works is then hardly delayed, while a distant agent gets more time with each round of failures.
    async fn probe_address(&self, address: &Endpoint, budget: &RetryBudget<'_>) -> Result<bool> {
        let call = ApiCall::get_within(CONFIG_PATH, budget.elapsed().clamp(MIN_PROBE_TIMEOUT, HEALTH_TIMEOUT));
        let is_verified = self.verify(address, &call, budget).await?.is_ok();
        if !is_verified {
            log::agency(self.control(), || format!("no agent responds at {}", address.url()));
        }
        Ok(is_verified)
    }

    /// Makes an address the current endpoint if a member of the pool responds there. Otherwise returns the failure.
    async fn verify(
        &self,
        address: &Endpoint,
        config_call: &ApiCall<'_>,
        budget: &RetryBudget<'_>,
    ) -> Result<Result<(), Attempt>> {
        let endpoints = &self.inner.endpoints;
        if self.is_downgrade(address) {
            let endpoint = address.to_string();
            return Ok(Err(Attempt::Rejected(HttpError::PlaintextAuth { endpoint }.into())));
        }

        // Without a pool there is no id to expect, and the redirect of a given endpoint has to be believed.
        if endpoints.pool().is_empty() {
            endpoints.promote(address.clone());
            return Ok(Ok(()));
        }

        let config = match self.attempt(config_call, address, budget).await? {
            Attempt::Done(response) => response.json().unwrap_or_default(),
            Attempt::Retry(error) | Attempt::MaybeExecuted(error) => return Ok(Err(Attempt::Retry(error))),
            refusal @ Attempt::Rejected(ClientError::Http(_)) => return Ok(Err(refusal)),
            Attempt::Redirected(_) | Attempt::Rejected(_) => Value::Null,
        };
        Ok(self
            .learn_pool(address, &config)
            .map(|()| endpoints.promote(address.clone())))
    }

    /// Makes the address of an agent the current endpoint, if the options allow it. The agent has confirmed its id.
    pub(super) fn adopt(&self, address: Endpoint) {
        let endpoints = &self.inner.endpoints;
        if let Some(known) = endpoints.find(&address) {
            endpoints.promote(known);
        } else if self.inner.options.discovery != Discovery::Off && !self.is_downgrade(&address) {
            endpoints.promote(address);
        }
    }

    /// Returns whether an address that a server has named lacks the TLS that a given endpoint has.
    pub(super) fn is_downgrade(&self, address: &Endpoint) -> bool {
        !address.is_tls() && self.inner.options.endpoints.iter().any(Endpoint::is_tls)
    }
}
