//! Configuration, state and health of the agents.
//!
//! Nearly everything here comes from `GET /_api/agency/config`, which any agent answers, even without a leader. It has
//! that agent's view of the leader and the term, and the *pool*: the ids and addresses of all members.

use std::time::Duration;

use agencysh_model::{AgentState, paths};
use serde::Serialize;
use serde_json::{Value, json};

use super::error::bad_argument;
use super::members::REPORT_PATH;
use super::retry::{ApiCall, AttemptError, to_json};
use super::route::{Contact, GivenAgents};
use super::write::WRITE_PATH;
use super::{AgencyClient, ClientError, Result, finish};
use crate::agent_config::{Agent, CONFIG_PATH, MAX_AGENTS, leader_id, own_id, parse_agents};
use crate::http::{Endpoint, HttpError, Identity, Response};

pub(super) const STATE_PATH: &str = "/_api/agency/state";
pub(super) const LEADER_STATE_PATH: &str = "/_api/agency/state?redirectToLeader=true";

/// Timeout of a health check of one agent.
pub(super) const HEALTH_TIMEOUT: Duration = Duration::from_secs(2);

/// Health of one agent.
#[derive(Debug, Clone, Serialize)]
pub struct AgentHealth {
    /// The agent.
    #[serde(flatten)]
    pub agent: Agent,
    /// True if it responds.
    pub reachable: bool,
    /// Id of the leader according to this agent.
    pub leader_id: Option<String>,
    /// Raft term.
    pub term: Option<u64>,
    /// Raft commit index.
    pub commit_index: Option<u64>,
    /// Error message if it is unreachable.
    pub error: Option<String>,
    /// Its response to `GET /_api/agency/config`.
    #[serde(skip)]
    pub(super) config: Value,
}

/// Health of the agency.
#[derive(Debug, Clone, Serialize)]
pub struct Health {
    /// Every agent responds and all report the same leader.
    pub healthy: bool,
    /// Id of the leader that a majority reports.
    pub leader_id: Option<String>,
    /// Each agent.
    pub agents: Vec<AgentHealth>,
}

impl AgencyClient {
    /// The leader and its Raft term according to the first agent that responds; does not wait for an election.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn leader_and_term(&self) -> Result<(Option<Agent>, Option<u64>)> {
        let config = self.first_contact()?.config;
        let leader = parse_agents(&config).into_iter().find(|agent| agent.is_leader);
        Ok((leader, config.get("term").and_then(Value::as_u64)))
    }

    /// Configuration of the given agent, or of the likely leader.
    ///
    /// # Errors
    /// [`ClientError::UnknownAgent`] and others.
    pub fn config(&self, agent: Option<&str>) -> Result<Value> {
        self.get_from(agent, CONFIG_PATH)?.json()
    }

    /// Tree and log of the given agent, or of the leader; can be very large.
    ///
    /// # Errors
    /// [`ClientError::UnknownAgent`] and others.
    pub fn state(&self, agent: Option<&str>) -> Result<Value> {
        self.send_state_request(agent)?.json()
    }

    pub(super) fn send_state_request(&self, agent: Option<&str>) -> Result<Response> {
        let target = if agent.is_none() { LEADER_STATE_PATH } else { STATE_PATH };
        self.get_from(agent, target)
    }

    /// Sends a GET request to the given agent, or to the likely leader.
    fn get_from(&self, agent: Option<&str>, target: &str) -> Result<Response> {
        let call = ApiCall::get(target);
        match agent {
            Some(id) => {
                let call = ApiCall {
                    recipient: Identity::Agent(id.to_owned()),
                    ..call
                };
                let endpoint = self.agent_endpoint(id)?;
                match finish(self.request_agent(&endpoint, &call)) {
                    Err(ClientError::ConnectionReset { .. }) => finish(self.request_agent(&endpoint, &call)),
                    response => response,
                }
            }
            None => finish(self.request(&call, &self.budget())),
        }
    }

    /// The leader; waits for an election. Later requests go to it first.
    ///
    /// # Errors
    /// [`ClientError::NoLeader`] and others.
    pub fn leader(&self) -> Result<Agent> {
        let endpoints = &self.inner.endpoints;
        let budget = self.budget();
        loop {
            let leader = match finish(self.request(&ApiCall::get(CONFIG_PATH), &budget)) {
                Ok(response) => {
                    let contact = Contact {
                        config: response.json()?,
                        endpoint: response.endpoint,
                    };
                    let is_replaced = self.is_replaced_leader(&contact.config, &contact.endpoint, budget.remaining());
                    // Its successor is now the current endpoint.
                    if is_replaced && finish(budget.backoff())? {
                        continue;
                    }
                    self.leader_named_by(&contact, budget.remaining())?
                }
                Err(error) => self
                    .states_at_coordinator(error)?
                    .iter()
                    .map(to_agent)
                    .find(|agent| agent.is_leader),
            };
            if let Some(leader) = leader {
                return Ok(leader);
            }

            // This agent knows no leader, or one that does not confirm it, so the next agent is asked.
            endpoints.rotate(&endpoints.current());
            if !finish(budget.backoff())? {
                return Err(self.give_up(AttemptError::NoLeader(None), &budget));
            }
        }
    }

    /// Returns the leader that an agent knows, if that one confirms it within `timeout`.
    fn leader_named_by(&self, contact: &Contact, timeout: Duration) -> Result<Option<Agent>> {
        let Some(leader) = parse_agents(&contact.config).into_iter().find(|agent| agent.is_leader) else {
            return Ok(None);
        };
        // If this agent is the leader, keep the endpoint at which it responded, which may be a forwarded port.
        if own_id(&contact.config) == Some(&leader.id) {
            self.log_leader(&contact.endpoint);
            return Ok(Some(leader));
        }

        let Ok(mut endpoint) = self.pool_endpoint(&leader) else {
            return Ok(None);
        };
        let given = &self.options().endpoints;
        let may_have_other_address = given.len() > 1 && !given.contains(&endpoint);
        if may_have_other_address || self.http.check_host(&endpoint).is_err() {
            endpoint = self.address_of(&leader, &self.given_agents(contact)?)?;
        }
        if !self.confirms_leadership(&endpoint, &leader.id, HEALTH_TIMEOUT.min(timeout))? {
            return Ok(None);
        }
        self.log_leader(&endpoint);
        self.adopt(endpoint);
        Ok(Some(leader))
    }

    /// Returns whether the agent at `endpoint` confirms that it leads. The others may not know yet that it has stopped.
    ///
    /// # Errors
    /// Fails if sending the credentials to this agent is not allowed. Any other failure counts as `false`.
    fn confirms_leadership(&self, endpoint: &Endpoint, id: &str, timeout: Duration) -> Result<bool> {
        match finish(self.fetch_config(endpoint, timeout)) {
            Err(error @ ClientError::Http(HttpError::PlaintextAuth { .. })) => Err(error),
            config => Ok(config.is_ok_and(|config| leader_id(&config) == Some(id))),
        }
    }

    pub(super) async fn fetch_config(&self, endpoint: &Endpoint, timeout: Duration) -> Result<Value> {
        let call = ApiCall::get_within(CONFIG_PATH, timeout);
        self.request_agent(endpoint, &call).await?.json()
    }

    /// The members of the agency, sorted by id.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn agents(&self) -> Result<Vec<Agent>> {
        match self.first_contact() {
            Ok(first) => self.agents_in(&first.config),
            Err(error) => Ok(self.states_at_coordinator(error)?.iter().map(to_agent).collect()),
        }
    }

    /// The members in a configuration. An oversized pool is rejected, because a health check takes a thread for each.
    pub(super) fn agents_in(&self, config: &Value) -> Result<Vec<Agent>> {
        let agents = parse_agents(config);
        if agents.len() > MAX_AGENTS {
            return Err(ClientError::InvalidResponse {
                endpoint: self.endpoints().join(", "),
                reason: format!("the pool has {} agents, more than {MAX_AGENTS}", agents.len()),
            });
        }
        Ok(agents)
    }

    /// Checks all agents in parallel.
    ///
    /// # Errors
    /// [`ClientError`] if no agent returns the members.
    pub fn health(&self) -> Result<Health> {
        self.health_where(|_| true)
    }

    /// As [`Self::health`], but asks only the agents whose ids are wanted, so that no other one can delay it. A
    /// coordinator reports on all of them.
    ///
    /// # Errors
    /// As for [`Self::health`].
    pub fn health_where(&self, is_wanted: impl Fn(&str) -> bool) -> Result<Health> {
        let first = match self.first_contact() {
            Ok(first) => first,
            Err(error) => return self.health_at_coordinator(error),
        };
        let mut members = self.agents_in(&first.config)?;
        members.retain(|member| is_wanted(&member.id));
        self.health_of(members, &self.given_agents(&first)?)
    }

    /// Commits a log entry that changes nothing, and returns its index. An agent that reaches this index has been in
    /// touch with the leader since. Returns `None` if this client may not write.
    ///
    /// The entry does no harm if it is applied twice, so it is sent like a read.
    ///
    /// # Errors
    /// The agency does not commit it in time, its key exists, or the run was stopped.
    pub fn commit_empty_entry(&self) -> Result<Option<u64>> {
        if self.read_only {
            return Ok(None);
        }

        let key = paths::SIGN_OF_LIFE;
        let body = to_json(&json!([[{ key: { "op": "delete" } }, { key: { "oldEmpty": true } }]]))?;
        let call = ApiCall::post(WRITE_PATH, &body);
        let Some(response) = super::mirror::if_offered(finish(self.request(&call, &self.budget())))? else {
            return Ok(None);
        };
        if response.status == 412 {
            return Err(bad_argument(format!(
                "a wait for agents deletes the key {key}, which exists; remove it"
            )));
        }
        Ok(response.json()?["results"][0].as_u64().filter(|index| *index > 0))
    }

    /// Returns the agents behind a coordinator, if `error` says that the endpoint is not an agent itself.
    fn states_at_coordinator(&self, error: ClientError) -> Result<Vec<AgentState>> {
        if !matches!(error, ClientError::NotAnAgent { .. }) {
            return Err(error);
        }
        let reported = self.agents_of_coordinator(error)?.agents;
        if reported.is_empty() {
            return Err(self.give_up(AttemptError::NoLeader(None), &self.budget()));
        }
        Ok(reported)
    }

    fn health_at_coordinator(&self, error: ClientError) -> Result<Health> {
        let budget = self.budget();
        let reported = self.states_at_coordinator(error)?;
        // Only the report could tell whether such an agent is healthy.
        if reported.iter().any(AgentState::is_unknown) {
            return Err(ClientError::Timeout {
                after: Duration::from_secs(budget.elapsed().as_secs()),
                endpoints: self.inner.endpoints.current().url() + REPORT_PATH,
                source: None,
            });
        }

        let agents = reported.into_iter().map(|state| AgentHealth {
            agent: to_agent(&state),
            reachable: state.reachable,
            leader_id: state.leader_id,
            term: None,
            commit_index: None,
            error: state.error,
            config: Value::Null,
        });
        Ok(Health::of(agents.collect()))
    }

    /// Asks the members that have not responded at a given endpoint already.
    pub(super) fn health_of(&self, members: Vec<Agent>, given: &GivenAgents) -> Result<Health> {
        let environment = self.control().environment();
        let agents = environment.map_concurrently(members, |agent| self.agent_health(agent, given));
        Ok(Health::of(agents.into_iter().collect::<Result<_>>()?))
    }

    /// Checks one agent. A failure to reach it is part of the result; a stopped run and a missing permission are
    /// errors.
    fn agent_health(&self, agent: Agent, given: &GivenAgents) -> Result<AgentHealth> {
        let config = match given.contact(&agent) {
            Some(contact) => Ok(contact.config.clone()),
            None => {
                let call = ApiCall {
                    recipient: Identity::Agent(agent.id.clone()),
                    ..ApiCall::get_within(CONFIG_PATH, HEALTH_TIMEOUT)
                };
                self.address_of(&agent, given)
                    .and_then(|endpoint| finish(self.request_agent(&endpoint, &call))?.json())
            }
        };

        let (config, error) = match config {
            Err(error @ (ClientError::Stopped(_) | ClientError::Http(HttpError::HostNotAllowed { .. }))) => {
                return Err(error);
            }
            Err(error) => (Value::Null, Some(error.to_string())),
            Ok(config) => (config, None),
        };
        Ok(AgentHealth {
            agent,
            reachable: error.is_none(),
            leader_id: leader_id(&config).map(str::to_owned),
            term: config.get("term").and_then(Value::as_u64),
            commit_index: config.get("commitIndex").and_then(Value::as_u64),
            error,
            config,
        })
    }

    pub(super) fn agent_endpoint(&self, id: &str) -> Result<Endpoint> {
        let first = self.first_contact()?;
        let agents = self.agents_in(&first.config)?;
        let agent = agents.iter().find(|agent| agent.id == id);
        let agent = agent.ok_or_else(|| ClientError::UnknownAgent { id: id.to_owned() })?;
        self.address_of(agent, &self.given_agents(&first)?)
    }

    /// Endpoint of an agent in the agency's pool. Unix sockets must be among the configured endpoints.
    pub fn pool_endpoint(&self, agent: &Agent) -> Result<Endpoint> {
        let invalid = |reason: &str| ClientError::InvalidResponse {
            endpoint: agent.endpoint.clone(),
            reason: format!("the pool's endpoint of {}: {reason}", agent.id),
        };
        let endpoint = Endpoint::parse(&agent.endpoint).map_err(|error| invalid(&error.to_string()))?;

        // A server must not direct the client to a socket on this machine.
        if matches!(endpoint, Endpoint::Unix { .. }) && !self.inner.options.endpoints.contains(&endpoint) {
            return Err(invalid("a Unix socket that is not among the configured endpoints"));
        }
        Ok(endpoint)
    }
}

impl AgentHealth {
    /// Returns whether the agent has responded itself, as one of several members.
    pub fn has_peers(&self) -> bool {
        parse_agents(&self.config).len() > 1
    }
}

impl Health {
    fn of(mut agents: Vec<AgentHealth>) -> Self {
        let leader_id = majority_leader(&agents);
        for member in &mut agents {
            member.agent.is_leader = leader_id.as_ref() == Some(&member.agent.id);
        }
        let healthy = leader_id.is_some() && agents.iter().all(|member| member.leader_id == leader_id);
        Self {
            healthy,
            leader_id,
            agents,
        }
    }
}

/// The leader that more than half of the agents know.
fn majority_leader(agents: &[AgentHealth]) -> Option<String> {
    let named: Vec<&String> = agents.iter().filter_map(|member| member.leader_id.as_ref()).collect();
    for &candidate in &named {
        let votes = named.iter().filter(|id| **id == candidate).count();
        if votes * 2 > agents.len() {
            return Some(candidate.clone());
        }
    }
    None
}

fn to_agent(state: &AgentState) -> Agent {
    Agent {
        id: state.id.clone(),
        endpoint: state.endpoint.clone(),
        is_leader: state.leading,
    }
}
