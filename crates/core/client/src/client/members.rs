//! Lists the servers of a cluster, and decides which of their addresses a client may use.
//!
//! An agent has its pool and the Plan. A coordinator has a health report, for which it asks each agent. While one of
//! them hangs, a real coordinator needs two minutes for that report, but serves the agency's tree at once. The tree
//! names the servers too. It is only the fallback, because a coordinator always sends all of it.

use std::time::Duration;

use agencysh_model::{AgentState, Agents, Role, Tree, paths};
use agencysh_os::lock;
use agencysh_store::recorded::extract_tree;
use serde_json::{Value as Json, json};

use super::retry::ApiCall;
use super::route::{ROLE_PATH, Route};
use super::status::HEALTH_TIMEOUT;
use super::{AgencyClient, Agent, ClientError, Discovery, Result, finish};
use crate::agent_config::CONFIG_PATH;
use crate::http::{Endpoint, Identity};

pub(super) const REPORT_PATH: &str = "/_admin/cluster/health";

/// The longest wait for a health report. With a dead agent, it takes up to three seconds.
const REPORT_TIMEOUT: Duration = Duration::from_secs(5);

/// The wait of a listing if the last one got no report. The agent probably still hangs, and a test needs many listings.
const SHORT_REPORT_TIMEOUT: Duration = Duration::from_millis(500);

const SERVER_PATHS: [&str; 5] = [
    paths::PLAN_DB_SERVERS,
    paths::PLAN_COORDINATORS,
    paths::REGISTERED_SERVERS,
    paths::HEALTH,
    paths::SHORT_IDS,
];

/// The servers of a cluster, with the addresses that they use among themselves.
#[derive(Debug, Default)]
pub struct ServerList {
    /// The agents, sorted by id.
    pub agents: Vec<Agent>,
    /// The DB-servers and coordinators.
    pub members: Vec<Member>,
}

/// A DB-server or coordinator.
#[derive(Debug)]
pub struct Member {
    /// Its role.
    pub role: Role,
    /// Its id, such as `PRMR-…`.
    pub id: String,
    /// Its endpoint. A server that has shut down may have none.
    pub endpoint: Option<String>,
    /// Its short name, such as `DBServer0001`.
    pub short_name: Option<String>,
}

/// The source in which a coordinator has named the servers.
enum CoordinatorAnswer {
    Report(Json),
    Tree(Tree),
}

impl AgencyClient {
    /// Lists the servers that the cluster has now. The endpoints may be those of agents or of coordinators.
    ///
    /// # Errors
    /// As for [`AgencyClient::read`].
    pub fn servers(&self) -> Result<ServerList> {
        let not_an_agent = match self.first_contact() {
            Err(error @ ClientError::NotAnAgent { .. }) => error,
            first => {
                return Ok(ServerList {
                    agents: self.agents_in(&first?.config)?,
                    members: planned_members(&Tree::new(self.read_value(&SERVER_PATHS)?)),
                });
            }
        };

        let lacks_report = &self.inner.endpoints.lacks_report;
        let report_timeout = if *lock(lacks_report) {
            SHORT_REPORT_TIMEOUT
        } else {
            REPORT_TIMEOUT
        };
        let answer = self.ask_coordinator(not_an_agent, report_timeout)?;
        *lock(lacks_report) = matches!(answer, CoordinatorAnswer::Tree(_));

        let list = match answer {
            CoordinatorAnswer::Report(report) => reported_servers(&report),
            CoordinatorAnswer::Tree(tree) => ServerList {
                agents: self.pool_in(&tree)?,
                members: planned_members(&tree),
            },
        };
        self.known_servers().learn_pool(&list.agents);
        for member in &list.members {
            if let Some(endpoint) = &member.endpoint {
                self.known_servers().learn_server(&member.id, endpoint);
            }
        }
        Ok(list)
    }

    /// Returns whether reads and writes may go to this server: the user has given it, or discovery is on. The cluster
    /// must not be able to direct the credentials to a socket, or away from TLS.
    ///
    /// The permitted hosts are not checked here, so that a request fails with an error that names the host.
    pub fn may_use(&self, address: &Endpoint) -> bool {
        if self.known_servers().is_given(address) {
            return true;
        }
        let is_safe = matches!(address, Endpoint::Tcp { .. }) && !self.is_downgrade(address);
        is_safe && self.options().discovery != Discovery::Off
    }

    /// The states of the agents behind a coordinator; none if it does not name them with their leader. `not_an_agent`
    /// is the error for other servers.
    pub(super) fn agents_of_coordinator(&self, not_an_agent: ClientError) -> Result<Agents> {
        let report = match self.ask_coordinator(not_an_agent, REPORT_TIMEOUT)? {
            CoordinatorAnswer::Report(report) => report,
            CoordinatorAnswer::Tree(tree) => return self.ask_pool(self.pool_in(&tree)?),
        };

        let agents = reported_servers(&report).agents;
        // The coordinator got the tree from a leader, so a report that names no leader is incomplete.
        let Some(leader) = leader_among(&agents) else {
            return Ok(Agents::indirect(Vec::new(), None));
        };
        let states = agents
            .iter()
            .map(|agent| reported_agent(&agent.id, &report["Health"][&agent.id], &leader));
        Ok(Agents::indirect(states.collect(), Some(leader)))
    }

    fn ask_coordinator(&self, not_an_agent: ClientError, report_timeout: Duration) -> Result<CoordinatorAnswer> {
        // Half of the time has to remain for the tree.
        let timeout = report_timeout.min(self.control().clamp(self.budget().remaining()) / 2);
        let call = ApiCall::get_within(REPORT_PATH, timeout);
        let report_error = match finish(self.request_agent(&self.inner.endpoints.current(), &call)) {
            Ok(response) => return Ok(CoordinatorAnswer::Report(response.json()?)),
            Err(ClientError::NotAnAgent { .. }) => return Err(not_an_agent),
            Err(error @ ClientError::Stopped(_)) => return Err(error),
            Err(error) => error,
        };

        // A DB-server or a single server refuses the report.
        if matches!(report_error.status(), Some(400 | 403))
            && self
                .server_report(ROLE_PATH)
                .is_ok_and(|server| server["role"] != "COORDINATOR")
        {
            return Err(not_an_agent);
        }

        match self.state_by(&Route::Coordinator) {
            Ok(state) => Ok(CoordinatorAnswer::Tree(Tree::new(
                extract_tree(&state).ok_or(report_error)?,
            ))),
            // Only administrators may read the tree. Other users have to wait for the report.
            Err(error) if error.status() == Some(403) && report_error.is_temporary() => {
                Ok(CoordinatorAnswer::Report(self.server_report(REPORT_PATH)?))
            }
            Err(error) => Err(error),
        }
    }

    /// The agents in a tree. Each new leader writes its id and its pool there (agency-protocol.md §9.2).
    fn pool_in(&self, tree: &Tree) -> Result<Vec<Agent>> {
        let entry = tree.get("/.agency").map(Json::from).unwrap_or_default();
        self.agents_in(&json!({ "leaderId": entry["id"], "configuration": entry }))
    }

    /// Asks the agents themselves, in place of a coordinator that has just got the tree from their leader.
    fn ask_pool(&self, pool: Vec<Agent>) -> Result<Agents> {
        self.known_servers().learn_pool(&pool);
        let environment = self.control().environment();
        let configs = environment.map_concurrently(pool.clone(), |agent| self.config_in_pool(&agent));
        self.control().check()?;

        // Silence says something about an agent only if the addresses of the pool work from here. Agents have no
        // users, so even a refusal shows that.
        let is_pool_reachable = configs.iter().flatten().any(|config| match config {
            Ok(_) => true,
            Err(error) => error.status() == Some(401),
        });

        let leader = leader_among(&pool);
        let mut states = Vec::new();
        for (
            Agent {
                id,
                endpoint,
                is_leader,
            },
            config,
        ) in pool.into_iter().zip(configs)
        {
            states.push(match config {
                Some(Ok(config)) => AgentState::new(id, endpoint, Ok(config.into())),
                _ if is_leader => AgentState::reported(id, endpoint, leader.clone(), None),
                Some(Err(error)) if is_pool_reachable && error.is_temporary() => {
                    AgentState::new(id, endpoint, Err(error.to_string()))
                }
                _ => AgentState {
                    id,
                    endpoint,
                    ..AgentState::default()
                },
            });
        }
        Ok(Agents::indirect(states, leader))
    }

    /// Asks an agent for its configuration at its address in the pool; `None` if this client may not use that.
    fn config_in_pool(&self, agent: &Agent) -> Option<Result<Json>> {
        let address = self.pool_endpoint(agent).ok().filter(|address| self.may_use(address))?;
        let call = ApiCall {
            recipient: Identity::Agent(agent.id.clone()),
            ..ApiCall::get_within(CONFIG_PATH, HEALTH_TIMEOUT)
        };
        Some(finish(self.request_agent(&address, &call)).and_then(|response| response.json()))
    }
}

fn leader_among(agents: &[Agent]) -> Option<String> {
    agents
        .iter()
        .find(|agent| agent.is_leader)
        .map(|agent| agent.id.clone())
}

fn planned_members(tree: &Tree) -> Vec<Member> {
    let mut members = Vec::new();
    for role in Role::IN_CLUSTER {
        members.extend(tree.planned_servers(role).map(|server| Member {
            role,
            id: server.id.to_owned(),
            endpoint: server.endpoint().map(str::to_owned),
            short_name: server.short_name().map(str::to_owned),
        }));
    }
    members
}

pub(super) fn reported_servers(report: &Json) -> ServerList {
    let mut list = ServerList::default();
    for (id, health) in report["Health"].as_object().into_iter().flatten() {
        let text = |key: &str| health[key].as_str().map(str::to_owned);
        let member = |role| Member {
            role,
            id: id.clone(),
            endpoint: text("Endpoint"),
            short_name: text("ShortName"),
        };
        match health["Role"].as_str() {
            Some("Agent") => list.agents.push(Agent {
                id: id.clone(),
                endpoint: text("Endpoint").unwrap_or_default(),
                is_leader: health["Leading"] == true,
            }),
            Some("DBServer") => list.members.push(member(Role::DbServer)),
            Some("Coordinator") => list.members.push(member(Role::Coordinator)),
            _ => {}
        }
    }
    list.agents.sort_by(|a, b| a.id.cmp(&b.id));
    list
}

/// Converts the entry of an agent in a coordinator's health report.
fn reported_agent(id: &str, health: &Json, leader: &str) -> AgentState {
    let endpoint = health["Endpoint"].as_str().unwrap_or_default().to_owned();
    let problem = match health["Status"].as_str().unwrap_or("unknown") {
        "GOOD" => None,
        status => Some(format!("the coordinator reports it as {status}")),
    };
    // An agent that follows no leader is GOOD too, with an empty `Leader`.
    let followed = if health["Leader"] == "" {
        None
    } else {
        Some(leader.to_owned())
    };
    AgentState::reported(id.to_owned(), endpoint, followed, problem)
}
