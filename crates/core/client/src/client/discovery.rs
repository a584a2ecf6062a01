//! Learns the other agents from the first one that responds, so that one endpoint is enough.
//!
//! Every agent lists the members of its agency, the *pool*, with their ids and addresses. Those are the addresses that
//! the agents use among themselves. Behind a forwarded port or a proxy they lead nowhere, or to another agency that
//! happens to use the same ports. So each request names its recipient, whose id the HTTP client checks. An address
//! becomes an endpoint of the client once a member has responded there.
//!
//! The addresses of DB-servers and coordinators are learnt here too, from reads of the tree that contain them.

use std::time::Duration;

use agencysh_model::{Tree, paths};
use agencysh_store::{absolute_path, overlap};
use serde::Deserialize;
use serde_json::Value;

use super::retry::{ApiCall, Attempt, RetryBudget};
use super::silence::OnSilence;
use super::status::HEALTH_TIMEOUT;
use super::{AgencyClient, ClientError, Discovery, Result};
use crate::agent_config::{CONFIG_PATH, has_complete_pool, own_id, parse_agents};
use crate::http::{Endpoint, Identity, Recipient, Response};
use crate::log;

pub(super) const AGENCY_API: &str = "/_api/agency/";

/// The least time that an address in the pool gets to respond.
const MIN_PROBE_TIMEOUT: Duration = Duration::from_millis(100);

/// The parts of a tree that have the addresses of servers. Parsing skips the rest, which may be large.
#[derive(Deserialize)]
struct ServerLists {
    arango: Sections,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Sections {
    current: ServerSection,
    supervision: ServerSection,
}

/// `Current` or `Supervision`. Both have a map of servers by id, under different keys.
#[derive(Default, Deserialize)]
struct ServerSection {
    #[serde(default, rename = "ServersRegistered", alias = "Health")]
    servers: Value,
}

impl AgencyClient {
    /// Returns the server that is expected at `endpoint`, or `None` if this client does not check ids.
    pub fn recipient(&self, endpoint: &Endpoint, identity: Identity) -> Option<Recipient> {
        if self.inner.options.discovery == Discovery::Redirects {
            return None;
        }

        Some(Recipient {
            endpoint: endpoint.clone(),
            identity,
        })
    }

    /// Learns the addresses in the response to a read of `read_paths`, because a script may send requests there.
    pub(super) fn learn_servers(&self, read_paths: &[&str], response: &Response) {
        let includes = |list: &str| read_paths.iter().any(|path| overlap(&absolute_path(path), list));
        let has_addresses = includes(paths::REGISTERED_SERVERS) || includes(paths::HEALTH);
        if !has_addresses || !self.learns_addresses() || response.check_value_count().is_err() {
            return;
        }

        let Ok([ServerLists { arango }]) = serde_json::from_slice::<[_; 1]>(&response.body) else {
            return;
        };
        self.learn_addresses(&arango.current.servers, "endpoint");
        self.learn_addresses(&arango.supervision.servers, "Endpoint");
    }

    /// As [`Self::learn_servers`], for a tree that is parsed already.
    pub(super) fn learn_servers_in(&self, root: &agencysh_store::Value) {
        if !self.learns_addresses() {
            return;
        }
        let tree = Tree::new(root.clone());
        for (list, address_key) in [(paths::REGISTERED_SERVERS, "endpoint"), (paths::HEALTH, "Endpoint")] {
            if let Some(servers) = tree.get(list) {
                self.learn_addresses(&servers.into(), address_key);
            }
        }
    }

    fn learns_addresses(&self) -> bool {
        self.inner.options.discovery != Discovery::Redirects && self.recorded.is_none()
    }

    /// Records the addresses in `servers`, which maps each id to an object with an `address_key`.
    fn learn_addresses(&self, servers: &Value, address_key: &str) {
        let Some(servers) = servers.as_object() else { return };
        for (id, server) in servers {
            if let Some(address) = server[address_key].as_str() {
                self.known_servers().learn_server(id, address);
            }
        }
    }

    /// Returns the server that must be found at `endpoint` before `call` is sent there; `None` if any will do.
    pub(super) fn recipient_of(&self, call: &ApiCall<'_>, endpoint: &Endpoint) -> Option<Recipient> {
        let known = self.known_servers();
        if call.recipient == Identity::AnyAgent {
            let learnt = known.recipient_at(endpoint);
            // A script may have made this client from the learnt address of a coordinator.
            if learnt.is_some() && self.inner.options.endpoints.contains(endpoint) {
                return learnt;
            }
            // No agency is known yet and this is not an agency request, so there is no membership to check.
            if !known.has_pool() && !call.target.starts_with(AGENCY_API) {
                return learnt;
            }
        }
        self.recipient(endpoint, call.recipient.clone())
    }

    /// Makes one attempt at `endpoint`, and reads the pool first if that is due. If this reveals the leader, it
    /// replaces `endpoint`.
    pub(super) async fn attempt_with_discovery(
        &self,
        call: &ApiCall<'_>,
        endpoint: &mut Endpoint,
        budget: &RetryBudget<'_>,
    ) -> Result<Attempt> {
        let endpoints = &self.inner.endpoints;
        let reads_pool = self.inner.options.discovery == Discovery::Full && call.target.starts_with(AGENCY_API);
        if !reads_pool || !endpoints.is_pool_stale(self.runtime().now()) {
            return self.attempt(call, endpoint, budget).await;
        }

        // This call fetches the pool anyway, so no extra request is needed.
        if call.target == CONFIG_PATH {
            let attempt = self.attempt(call, endpoint, budget).await?;
            if matches!(attempt, Attempt::Done(_)) {
                endpoints.record_pool_read(self.runtime().now());
            }
            return Ok(attempt);
        }

        // The check of identity takes the pool from the response.
        let config_call = ApiCall {
            attempt_timeout: Some(self.attempt_timeout(call).max(HEALTH_TIMEOUT)),
            on_silence: OnSilence::AskOthers,
            ..ApiCall::get(CONFIG_PATH)
        };
        match self.attempt(&config_call, endpoint, budget).await? {
            Attempt::Done(response) => {
                // A body that is not JSON becomes null, which names no leader.
                let config = response.json().unwrap_or_default();
                if call.needs_leader()
                    && let Some(leader) = self.find_leader(&config, budget).await?
                {
                    *endpoint = leader;
                }
            }
            // The call itself has not been sent, so it is safe to retry.
            Attempt::Retry(error) | Attempt::MaybeExecuted(error) => return Ok(Attempt::Retry(error)),
            Attempt::Rejected(ClientError::Http(error)) if error.is_permanent() => {
                return Ok(Attempt::Rejected(error.into()));
            }
            // A coordinator has no pool, and a proxy may pass on only some requests.
            Attempt::Redirected(_) | Attempt::Rejected(_) => {}
        }
        endpoints.record_pool_read(self.runtime().now());
        self.attempt(call, endpoint, budget).await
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
        if is_new && has_complete_pool(config) && self.probe_address(&address, budget.elapsed(), budget).await? {
            return Ok(Some(address));
        }
        Ok(None)
    }

    /// Once all endpoints have failed, tries the members of the pool that have no endpoint yet, and makes the first
    /// that responds the current one.
    pub(super) async fn try_other_members(&self, budget: &RetryBudget<'_>) -> Result<()> {
        let endpoints = &self.inner.endpoints;
        if self.inner.options.discovery != Discovery::Full {
            return Ok(());
        }
        let Some(waited) = endpoints.take_failed_round() else {
            return Ok(());
        };

        for agent in self.known_servers().pool() {
            if let Ok(address) = self.pool_endpoint(&agent)
                && endpoints.find(&address).is_none()
                && self.probe_address(&address, waited, budget).await?
            {
                break;
            }
        }
        Ok(())
    }

    /// Makes an address the current endpoint if a member of the agency responds there, and returns whether one does.
    ///
    /// A firewall may drop the packets to it, so it gets only as much time as the client has `waited` elsewhere. A
    /// setup that works is then hardly delayed, while a distant agent gets more time with each round of failures.
    async fn probe_address(&self, address: &Endpoint, waited: Duration, budget: &RetryBudget<'_>) -> Result<bool> {
        if self.is_downgrade(address) {
            return Ok(false);
        }

        let timeout = waited
            .min(budget.remaining() / 3)
            .clamp(MIN_PROBE_TIMEOUT, HEALTH_TIMEOUT);
        let call = ApiCall::get_within(CONFIG_PATH, timeout);
        if let Attempt::Done(response) = self.attempt(&call, address, budget).await?
            && response.json().is_ok_and(|config| has_complete_pool(&config))
        {
            self.inner.endpoints.promote(address.clone());
            return Ok(true);
        }

        log::agency(self.control(), || format!("no agent responds at {}", address.url()));
        Ok(false)
    }

    /// Makes the address of an agent the current endpoint, if the options allow it. The agent has confirmed its id.
    pub(super) fn adopt(&self, address: Endpoint) {
        let endpoints = &self.inner.endpoints;
        if let Some(known) = endpoints.find(&address) {
            endpoints.promote(known);
        } else if self.may_use(&address) {
            endpoints.promote(address);
        }
    }

    /// Returns whether an address that a server has named lacks the TLS that a given endpoint has.
    pub(super) fn is_downgrade(&self, address: &Endpoint) -> bool {
        !address.is_tls() && self.inner.options.endpoints.iter().any(Endpoint::is_tls)
    }
}
