//! Finds out where the tree can be read through the given endpoints.
//!
//! In Docker and Kubernetes, these endpoints are forwarded ports. The addresses in the agency's pool, and thus those in
//! redirects, are unreachable. Often only a coordinator is exposed.
//!
//! An endpoint counts as a forwarded port unless its agent also responds, with the same id, at the address listed in
//! the pool. For a forwarded port, no other pool address is tried, and the other agents are known only from the
//! leader's `lastAcked`. A coordinator has no agency API, but it returns the agency's state, from which reads are
//! answered.

use std::time::Duration;

use agencysh_model::{AgentState, Agents, Gap};
use agencysh_store::Value;
use agencysh_store::recorded::extract_tree;
use serde_json::Value as Json;

use super::retry::{ApiCall, AttemptError, RetryBudget};
use super::status::{HEALTH_TIMEOUT, LEADER_STATE_PATH, STATE_PATH};
use super::{AgencyClient, Agent, ClientError, Result, finish};
use crate::agent_config::{CONFIG_PATH, has_complete_pool, leader_id, own_id, parse_agents};
use crate::http::{Endpoint, HttpError, Response};

pub(super) const ROLE_PATH: &str = "/_admin/server/role";
const COORDINATOR_STATE_PATH: &str = "/_api/cluster/agency-dump";

/// Timeout for probing the pool address of an agent that has just responded at another address. A firewall may
/// silently drop the packets to the pool address.
const POOL_PROBE_TIMEOUT: Duration = Duration::from_millis(500);

/// A coordinator that reports no leader is asked again for this long, in case an election is about to end.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(2);

/// A follower that lacks committed entries, and has acknowledged nothing for this long, is out of contact.
const MAX_ACKNOWLEDGEMENT_SECONDS: f64 = 5.0;

/// Where the tree and the log can be read.
#[derive(Clone, Debug)]
pub enum Route {
    /// At the leading agent.
    Leader,
    /// An agent's own copy; the gap says why the leader's cannot be read.
    Copy(Endpoint, Gap),
    /// Through a coordinator, which returns the state of the agency.
    Coordinator,
}

impl Route {
    /// Why the data on this route may be out of date.
    pub fn gap(&self) -> Option<&Gap> {
        match self {
            Self::Copy(_, gap) => Some(gap),
            Self::Leader | Self::Coordinator => None,
        }
    }
}

/// An agent that has responded.
#[derive(Clone)]
pub(super) struct Contact {
    pub(super) endpoint: Endpoint,
    pub(super) config: Json,
}

impl Contact {
    /// `None` if the agent has not responded.
    fn of_agent(agent: &AgentState) -> Option<Self> {
        if !agent.reachable {
            return None;
        }
        Some(Self {
            endpoint: Endpoint::parse(&agent.endpoint).ok()?,
            config: agent.config.root().into(),
        })
    }

    pub(super) fn id(&self) -> Option<&str> {
        own_id(&self.config)
    }

    fn is_leader(&self) -> bool {
        self.id().is_some() && leader_id(&self.config) == self.id()
    }

    fn number(&self, key: &str) -> Option<u64> {
        self.config.get(key)?.as_u64()
    }
}

/// The agents at those given endpoints that the pool does not list.
pub(super) struct GivenAgents {
    contacts: Vec<Contact>,
    /// One of these endpoints that has not responded.
    silent: Option<Endpoint>,
    /// True if the addresses in the pool do not work from here.
    are_forwarded: bool,
}

impl GivenAgents {
    pub(super) fn contact(&self, agent: &Agent) -> Option<&Contact> {
        self.contacts.iter().find(|contact| contact.id() == Some(&agent.id))
    }
}

impl AgencyClient {
    /// The first endpoint that responds as a member of the agency. The response of an agent that has not joined, or of
    /// another kind of server, counts only if no member responds.
    pub(super) fn first_contact(&self) -> Result<Contact> {
        let first = finish(self.request(&ApiCall::get(CONFIG_PATH), &self.budget())).and_then(|response| {
            Ok(Contact {
                config: response.json()?,
                endpoint: response.endpoint,
            })
        });
        let is_outsider = match &first {
            Ok(contact) => !has_complete_pool(&contact.config),
            Err(error) => matches!(error, ClientError::NotAnAgent { .. }),
        };
        if !is_outsider {
            return first;
        }

        let asked = self.inner.endpoints.current();
        let others = self.contacts_at(|endpoint| *endpoint != asked)?;
        let Some(member) = others.into_iter().find(|contact| has_complete_pool(&contact.config)) else {
            return first;
        };
        self.inner.endpoints.promote(member.endpoint.clone());
        Ok(member)
    }

    /// The agents that respond at those given endpoints that `is_wanted` accepts.
    fn contacts_at(&self, is_wanted: impl Fn(&Endpoint) -> bool) -> Result<Vec<Contact>> {
        let wanted = Vec::from_iter(
            self.inner
                .options
                .endpoints
                .iter()
                .filter(|endpoint| is_wanted(endpoint)),
        );
        let environment = self.control().environment();
        let results = environment.map_concurrently(wanted, |endpoint| self.contact(endpoint, HEALTH_TIMEOUT));
        self.control().check()?;
        Ok(results.into_iter().flatten().collect())
    }

    /// Finds out which agents the user has given at other addresses than those in the pool.
    pub(super) fn given_agents(&self, first: &Contact) -> Result<GivenAgents> {
        let members = self.agents_in(&first.config)?;
        let pool = Vec::from_iter(members.iter().flat_map(|agent| self.pool_endpoint(agent)));
        let are_forwarded = self.is_forwarded(first, &members)?;
        let given = &self.inner.options.endpoints;
        // A single endpoint beside a pool that works may be a load balancer, which is the address of no one agent.
        let is_wanted = |endpoint: &Endpoint| are_forwarded || (given.len() > 1 && !pool.contains(endpoint));

        let mut contacts = self.contacts_at(|endpoint| is_wanted(endpoint) && *endpoint != first.endpoint)?;
        if is_wanted(&first.endpoint) {
            contacts.insert(0, first.clone());
        }
        let is_silent =
            |endpoint: &&Endpoint| is_wanted(endpoint) && contacts.iter().all(|contact| contact.endpoint != **endpoint);
        let silent: Vec<&Endpoint> = given.iter().filter(is_silent).collect();
        // With fewer addresses, one of the agents that have not responded was never asked.
        let has_all = contacts.len() + silent.len() >= members.len();
        let first_silent = if has_all { silent.first().copied() } else { None };
        Ok(GivenAgents {
            silent: first_silent.cloned(),
            contacts,
            are_forwarded,
        })
    }

    /// Returns whether an agent has responded at a forwarded port, and cannot be reached at its address in the pool.
    fn is_forwarded(&self, contact: &Contact, members: &[Agent]) -> Result<bool> {
        let member = members.iter().find(|agent| Some(&*agent.id) == contact.id());
        let Some(Ok(address)) = member.map(|member| self.pool_endpoint(member)) else {
            return Ok(false);
        };
        if address == contact.endpoint {
            return Ok(false);
        }

        // On this machine, an internal address may belong to another agency.
        match self.contact(&address, POOL_PROBE_TIMEOUT) {
            Ok(other) => Ok(other.id() != contact.id()),
            Err(error @ ClientError::Stopped(_)) => Err(error),
            Err(_) => Ok(true),
        }
    }

    /// Returns the address at which to ask an agent: the one that was given for it, or else the one in the pool.
    ///
    /// # Errors
    /// The address is invalid, or the client is not permitted to connect to it.
    pub(super) fn address_of(&self, agent: &Agent, given: &GivenAgents) -> Result<Endpoint> {
        if let Some(contact) = given.contact(agent) {
            return Ok(contact.endpoint.clone());
        }
        let address = self.pool_endpoint(agent)?;
        match self.http.check_host(&address) {
            Ok(()) => Ok(address),
            // An agent that is down cannot say that it is the one that was given.
            Err(denied) => given.silent.clone().ok_or(denied.into()),
        }
    }

    /// The error for a redirect to an unreachable address, if the cause is that `follower` is a forwarded port.
    pub(super) async fn leader_out_of_reach(&self, follower: &Endpoint) -> Option<ClientError> {
        let config = self.fetch_config(follower, HEALTH_TIMEOUT).await.ok()?;
        let members = parse_agents(&config);

        // An agent is behind a forwarded port if it does not respond at its own address in the pool.
        let member = members.iter().find(|agent| Some(&*agent.id) == own_id(&config))?;
        let address = self.pool_endpoint(member).ok()?;
        if address == *follower {
            return None;
        }
        let at_address = self.fetch_config(&address, POOL_PROBE_TIMEOUT).await;
        let responds_at_pool_address = own_id(&at_address.unwrap_or_default()) == own_id(&config);
        if responds_at_pool_address || member.is_leader {
            return None;
        }

        let Agent { id, endpoint, .. } = members.into_iter().find(|agent| agent.is_leader)?;
        Some(ClientError::LeaderOutOfReach {
            endpoint: follower.url(),
            leader: id,
            address: endpoint,
        })
    }

    fn contact(&self, endpoint: &Endpoint, timeout: Duration) -> Result<Contact> {
        Ok(Contact {
            endpoint: endpoint.clone(),
            config: finish(self.fetch_config(endpoint, timeout))?,
        })
    }

    /// Returns the id and URL of each agent that was given at another address than in the pool, such as a forwarded
    /// port.
    pub fn forwarded_agents(&self) -> Result<Vec<(String, String)>> {
        let contacts = self.given_agents(&self.first_contact()?)?.contacts;
        Ok(contacts
            .iter()
            .filter_map(|contact| Some((contact.id()?.to_owned(), contact.endpoint.url())))
            .collect())
    }

    /// Asks all agents that can be reached; does not wait for an election.
    pub fn probe_agents(&self) -> Result<(Agents, Route)> {
        match self.first_contact() {
            Err(error @ ClientError::NotAnAgent { .. }) => Ok((self.agents_of_coordinator(error)?, Route::Coordinator)),
            first => self.probe_from(&first?),
        }
    }

    /// Finds the route to the agency without waiting for an election. Asks other agents only if the first one does not
    /// lead.
    pub fn find_route(&self) -> Result<Route> {
        match self.first_contact() {
            Err(ClientError::NotAnAgent { .. }) => Ok(Route::Coordinator),
            Ok(first) if first.is_leader() => Ok(Route::Leader),
            first => self.probe_from(&first?).map(|(_agents, route)| route),
        }
    }

    /// Collects the states of all agents, starting from one that has responded, and chooses the route.
    ///
    /// The route leads to the leader if that has responded itself, in which case it may also become the current
    /// endpoint. Otherwise it leads to the copy with the highest commit index.
    fn probe_from(&self, first: &Contact) -> Result<(Agents, Route)> {
        let members = self.agents_in(&first.config)?;
        let given = self.given_agents(first)?;
        let (agents, contacts) = if given.are_forwarded {
            (agents_behind(&given.contacts, members), given.contacts)
        } else {
            self.probe_pool(members, &given)?
        };

        let leader = contacts
            .iter()
            .find(|contact| contact.is_leader() && contact.id() == agents.leader_id.as_deref());
        if let Some(leader) = leader {
            // A follower may redirect to an internal address, and a deposed leader would serve its stale tree.
            let is_first_deposed = first.is_leader() && first.id() != leader.id();
            if agents.is_indirect || is_first_deposed {
                self.adopt(leader.endpoint.clone());
            }
            return Ok((agents, Route::Leader));
        }

        let newest = contacts.iter().max_by_key(|contact| contact.number("commitIndex"));
        let newest = newest.unwrap_or(first);
        let route = Route::Copy(newest.endpoint.clone(), leader_gap(&agents, newest));
        Ok((agents, route))
    }

    /// Asks each member at its address. Returns the states of all, and the contacts of those that have
    /// responded with the expected id.
    fn probe_pool(&self, members: Vec<Agent>, given: &GivenAgents) -> Result<(Agents, Vec<Contact>)> {
        let mut states = Vec::new();
        let mut contacts = Vec::new();
        for health in self.health_of(members, given)?.agents {
            if own_id(&health.config) == Some(&health.agent.id)
                && let Ok(endpoint) = self.address_of(&health.agent, given)
            {
                contacts.push(Contact {
                    endpoint,
                    config: health.config.clone(),
                });
            }

            let config = match health.error {
                Some(error) => Err(error),
                None => Ok(health.config.into()),
            };
            states.push(AgentState::new(health.agent.id, health.agent.endpoint, config));
        }
        Ok((Agents::new(states), contacts))
    }

    /// The body of the response to a GET request, for an endpoint that is a coordinator or a single server.
    pub fn server_report(&self, path: &str) -> Result<Json> {
        finish(self.get_json(path, &self.budget()))
    }

    /// Tree and log, as `GET /_api/agency/state` returns them. A follower's tree is older than its log.
    pub fn state_by(&self, route: &Route) -> Result<Value> {
        let response = match route {
            Route::Leader => finish(self.request(&self.state_call(LEADER_STATE_PATH), &self.budget())),
            Route::Copy(endpoint, _) => finish(self.request_agent(endpoint, &self.state_call(STATE_PATH))),
            Route::Coordinator => return self.state_of_coordinator(&finish(self.request_state_unless_leaderless())?),
        };
        self.parse_value(&response?)
    }

    /// Parses the state that a coordinator has sent. It lacks the pool, so the cluster's id has to show that the
    /// endpoint still leads to the same agency.
    fn state_of_coordinator(&self, response: &Response) -> Result<Value> {
        let state = self.parse_value(response)?;
        if let Some(tree) = extract_tree(&state)
            && let Some(id) = tree.get("arango").and_then(|root| root.get("Cluster")?.as_str())
            && !self.known_servers().accept_coordinator(&response.endpoint, id)
        {
            return Err(HttpError::OtherAgency {
                endpoint: response.endpoint.url(),
            }
            .into());
        }
        Ok(state)
    }

    /// A request for tree and log. They can be very large, so one attempt may take the whole timeout.
    fn state_call(&self, target: &'static str) -> ApiCall<'static> {
        ApiCall::get_within(target, self.timeout())
    }

    /// Asks a coordinator for the state. The transfer may use the whole timeout, but waiting for a leader may not.
    async fn request_state_unless_leaderless(&self) -> Result<Response> {
        let budget = self.budget();
        let call = self.state_call(COORDINATOR_STATE_PATH);
        loop {
            match self.request_agent(&self.inner.endpoints.current(), &call).await {
                Ok(response) => return Ok(response),
                Err(ClientError::NoLeader { source, .. }) => {
                    if budget.elapsed() >= ELECTION_TIMEOUT || !budget.backoff().await? {
                        return Err(self.give_up(AttemptError::NoLeader(source), &budget));
                    }
                }
                Err(error) if budget.remaining().is_zero() => return Err(error),
                Err(_) => return self.request_coordinator_state(&budget).await,
            }
        }
    }

    /// Asks a coordinator for the agency's state, with retries. A refusal by another kind of server is `NotAnAgent`.
    async fn request_coordinator_state(&self, budget: &RetryBudget<'_>) -> Result<Response> {
        let result = self.request(&self.state_call(COORDINATOR_STATE_PATH), budget).await;

        // A DB-server refuses with the same status that a coordinator returns to a user without rights.
        if let Err(ClientError::Rejected { endpoint, status, .. }) = &result
            && let Ok(server) = self.get_json(ROLE_PATH, budget).await
            && server["role"] != "COORDINATOR"
        {
            return Err(ClientError::NotAnAgent {
                endpoint: endpoint.clone(),
                status: *status,
                message: None,
            });
        }
        result
    }

    /// Answers a read from the agency's state, if the endpoint is a coordinator's; else returns `not_an_agent`.
    pub(super) async fn read_at_coordinator(
        &self,
        paths: &[String],
        budget: &RetryBudget<'_>,
        not_an_agent: ClientError,
    ) -> Result<Response> {
        // The endpoint is remembered as a coordinator only if this read succeeds.
        self.inner.endpoints.set_coordinator(None);
        let response = match self.request_coordinator_state(budget).await {
            Err(ClientError::NotAnAgent { .. }) => return Err(not_an_agent),
            response => response?,
        };
        let tree = extract_tree(&self.state_of_coordinator(&response)?).ok_or(not_an_agent)?;
        self.inner.endpoints.set_coordinator(Some(response.endpoint.clone()));
        Response::of_read(response.endpoint, tree, paths)
    }
}

/// All members of the pool, if these agents have all responded and the pool has further members.
pub fn agents_of_pool(asked: &[AgentState]) -> Option<Agents> {
    let contacts: Vec<Contact> = asked.iter().map(Contact::of_agent).collect::<Option<_>>()?;
    let members = contacts
        .iter()
        .map(|contact| parse_agents(&contact.config))
        .max_by_key(Vec::len)?;
    if members.len() <= asked.len() {
        return None;
    }
    Some(agents_behind(&contacts, members))
}

/// All members of the agency, based on what the reachable agents know about the others.
fn agents_behind(contacts: &[Contact], members: Vec<Agent>) -> Agents {
    // The agent with the most recent knowledge has the highest term, and within that term a leader
    // is preferred. So if both an old and a new leader respond, the new one counts.
    let best_informed = contacts
        .iter()
        .max_by_key(|contact| (contact.number("term"), contact.is_leader()));
    let leader = best_informed
        .and_then(|contact| leader_id(&contact.config))
        .map(str::to_owned);
    let leader_contact = best_informed.filter(|contact| contact.is_leader());

    let states = members.into_iter().map(|Agent { id, endpoint, .. }| {
        if let Some(contact) = find_contact(contacts, &id, &endpoint) {
            return AgentState::new(id, endpoint, Ok(contact.config.clone().into()));
        }
        // This member has not responded. The leader knows how it is doing, whereas a follower only knows who leads.
        match leader_contact {
            Some(contact) => {
                let problem = lost_contact(contact, &id);
                AgentState::reported(id, endpoint, leader.clone(), problem)
            }
            None if leader.as_ref() == Some(&id) => AgentState::reported(id, endpoint, leader.clone(), None),
            None => AgentState {
                id,
                endpoint,
                ..AgentState::default()
            },
        }
    });
    Agents::indirect(states.collect(), leader)
}

/// Finds the response of the member with this id and endpoint.
fn find_contact<'a>(contacts: &'a [Contact], id: &str, endpoint: &str) -> Option<&'a Contact> {
    if let Some(contact) = contacts.iter().find(|contact| contact.id() == Some(id)) {
        return Some(contact);
    }
    // An agent that has lost its data has a new id, but still the endpoint of the member.
    contacts
        .iter()
        .find(|contact| contact.config["configuration"]["endpoint"] == endpoint)
}

/// Evidence that the leader has lost a follower. The time alone proves nothing, as it also grows in an idle agency.
fn lost_contact(leader: &Contact, follower: &str) -> Option<String> {
    let acknowledged = &leader.config["lastAcked"][follower];
    let seconds = acknowledged["lastAckedTime"].as_f64()?;
    let is_behind = acknowledged["lastAckedIndex"].as_u64()? < leader.number("commitIndex")?;
    if !is_behind || seconds <= MAX_ACKNOWLEDGEMENT_SECONDS {
        return None;
    }
    Some(format!(
        "it has not acknowledged the leader's entries for {seconds:.0} s"
    ))
}

/// Explains why an agent's own copy of the tree is shown instead of the leader's.
fn leader_gap(agents: &Agents, copy: &Contact) -> Gap {
    let shown = format!(
        "this is the copy of {}, which may be stale",
        copy.id().unwrap_or("an agent")
    );
    let (reason, next_step) = match agents.leader() {
        Some(AgentState { id, endpoint, .. }) if agents.is_indirect => (
            format!("{} is a follower, and the leader is unreachable", copy.endpoint.url()),
            format!("forward the port of the leader {id} ({endpoint}), or use a coordinator"),
        ),
        Some(AgentState { id, endpoint, .. }) => (
            format!("the leader {id} does not respond at {endpoint}"),
            "try again after the election of a new leader".to_owned(),
        ),
        None => (
            "the agency has no leader".to_owned(),
            "bring a majority of the agents back".to_owned(),
        ),
    };

    Gap {
        what: "the leader's tree".to_owned(),
        reason: format!("{reason}; {shown}"),
        next_step,
    }
}
