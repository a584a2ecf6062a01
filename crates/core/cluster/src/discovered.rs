//! The backend `attached` when only an endpoint is known: the servers are those that the agency or the coordinator
//! there lists, or the single server itself.
//!
//! An agency is asked anew for each listing, whereas a coordinator is asked only once. Neither knows names such as
//! `dbserver2`, so these are made up here, if possible with the number in the short name (`DBServer0002`).

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, Agent, ClientError};
use agencysh_control::RunControl;
use agencysh_model::{Role as MemberRole, Tree, paths};
use agencysh_os::lock;

use crate::backend::agent_urls;
use crate::server::number_in;
use crate::{Action, Backend, Capabilities, Cluster, ClusterError, Result, Role, Server, ServerAccess, State};

const SERVER_PATHS: [&str; 5] = [
    paths::PLAN_DB_SERVERS,
    paths::PLAN_COORDINATORS,
    paths::REGISTERED_SERVERS,
    paths::HEALTH,
    paths::SHORT_IDS,
];

/// Time for the agents behind a coordinator to respond. In Docker and Kubernetes their addresses are often unreachable.
const AGENT_PROBE_TIMEOUT: Duration = Duration::from_secs(2);

impl Cluster {
    /// The deployment behind a client's endpoint, which may belong to an agent, a coordinator or a single server.
    /// Its servers can be observed and sent requests, but not controlled.
    ///
    /// # Errors
    /// [`ClusterError::NotOurs`] if the server has another role. Also fails if the server does not respond.
    pub fn discover(client: AgencyClient) -> Result<Self> {
        let control = client.control().clone();
        let backend = match client.config(None) {
            Ok(_) => DiscoveredCluster {
                agency: client,
                listed: None,
                seen: Mutex::default(),
            },
            Err(ClientError::NotAnAgent { endpoint, .. }) => DiscoveredCluster::at_frontend(client, &endpoint)?,
            Err(error) => return Err(error.into()),
        };
        Ok(Self::new(Arc::new(backend), control))
    }

    /// As [`Self::discover`] for the client of an agency, and also returns the agents. This needs no quorum.
    ///
    /// # Errors
    /// No agent responds.
    pub fn discover_agents(client: AgencyClient) -> Result<(Self, Vec<Server>)> {
        let mut seen = ServersByRole::new();
        for agent in client.agents()? {
            record_agent(&mut seen, &agent);
        }

        let agents = seen.values().cloned().collect();
        let control = client.control().clone();
        let backend = DiscoveredCluster {
            agency: client,
            listed: None,
            seen: Mutex::new(seen),
        };
        Ok((Self::new(Arc::new(backend), control), agents))
    }
}

/// Servers by their role and number.
type ServersByRole = BTreeMap<(Role, usize), Server>;

struct DiscoveredCluster {
    /// The client of the agents, or of the given endpoint if they cannot be used.
    agency: AgencyClient,
    /// The servers according to a coordinator or a single server, which is asked only once.
    listed: Option<Vec<Server>>,
    /// Every server that the agency has listed so far, so that a name is never reused for another server.
    seen: Mutex<ServersByRole>,
}

impl DiscoveredCluster {
    /// Discovers the servers through the coordinator or single server at `url`. Later requests for the agency go
    /// directly to the agents if they are usable, and otherwise through `client`.
    fn at_frontend(client: AgencyClient, url: &str) -> Result<Self> {
        let servers = match client.server_report("/_admin/server/role")?["role"].as_str() {
            Some("SINGLE") => vec![Server::new(format!("{}1", Role::Single), Role::Single, url.to_owned())],
            Some("COORDINATOR") => servers_of_coordinator(&client, url)?,
            _ => {
                return Err(ClusterError::NotOurs(format!(
                    "{url} does not list the servers: connect to an agent, a coordinator or a single server"
                )));
            }
        };

        learn_addresses(&client, &servers);

        // Agents also reject the credentials of a user. The tree can still be read through the coordinator then.
        let urls = agent_urls(&servers);
        let endpoints = urls.iter().filter_map(|url| Endpoint::parse(url).ok()).collect();
        let agency = match client.with_agents(endpoints) {
            Ok(agents) if agents.probe(AGENT_PROBE_TIMEOUT).config(None).is_ok() => agents,
            _ => client,
        };
        Ok(Self {
            agency,
            listed: Some(servers),
            seen: Mutex::default(),
        })
    }
}

/// The servers in the health report of the coordinator at `url`. That coordinator keeps `url`, and is listed before the
/// other coordinators.
fn servers_of_coordinator(client: &AgencyClient, url: &str) -> Result<Vec<Server>> {
    let own = client.server_report("/_admin/server/id")?;
    let report = client.server_report("/_admin/cluster/health")?;

    let mut seen = ServersByRole::new();
    for (id, health) in report["Health"].as_object().into_iter().flatten() {
        let role = health["Role"].as_str().unwrap_or_default().to_lowercase();
        let Ok(role) = role.parse() else { continue };
        let endpoint = if own["id"] == *id {
            Some(url)
        } else {
            health["Endpoint"].as_str()
        };
        record(&mut seen, role, id, endpoint, health["ShortName"].as_str());
    }

    let mut servers: Vec<Server> = seen.into_values().collect();
    servers.sort_by_key(|server| (server.role, server.url != url));
    Ok(servers)
}

/// Records which server id is expected at each address. All clients of the deployment share this record.
fn learn_addresses(client: &AgencyClient, servers: &[Server]) {
    let mut pool = Vec::new();
    for server in servers {
        let Some(id) = server.id.clone() else { continue };
        if server.role == Role::Agent {
            pool.push(Agent {
                id,
                endpoint: server.url.clone(),
                is_leader: false,
            });
        } else {
            client.known_servers().learn_server(&id, &server.url);
        }
    }
    client.known_servers().learn_pool(&pool);
}

/// Records a server. A new one gets the first free number, starting at the number in its short name.
///
/// This resets its state to unknown. Its URL is empty if no valid endpoint has been seen for it yet.
fn record(seen: &mut ServersByRole, role: Role, id: &str, endpoint: Option<&str>, short_name: Option<&str>) {
    let known = seen.iter().find(|(_, server)| server.id.as_deref() == Some(id));
    let number = match known {
        Some((&(_, number), _)) => number,
        None => first_free_number(seen, role, short_name.and_then(number_in).unwrap_or(1)),
    };

    // A server that has shut down has no endpoint in the agency.
    let url = endpoint.and_then(|endpoint| Some(Endpoint::parse(endpoint).ok()?.url()));
    let url = url.or_else(|| known.map(|(_, server)| server.url.clone()));
    let server = Server {
        id: Some(id.to_owned()),
        ..Server::new(format!("{role}{number}"), role, url.unwrap_or_default())
    };
    seen.insert((role, number), server);
}

fn record_agent(seen: &mut ServersByRole, agent: &Agent) {
    let short_name = None;
    record(seen, Role::Agent, &agent.id, Some(&agent.endpoint), short_name);
}

fn first_free_number(seen: &ServersByRole, role: Role, start: usize) -> usize {
    let mut number = start;
    while seen.contains_key(&(role, number)) {
        number += 1;
    }
    number
}

fn no_control() -> ClusterError {
    let message = "these servers cannot be controlled, since only an endpoint is known: use their topology file";
    ClusterError::NotOurs(message.to_owned())
}

impl Backend for DiscoveredCluster {
    fn capabilities(&self) -> Capabilities {
        match self.servers(self.agency.control()) {
            Ok(servers) => Capabilities::of_roles(|role| servers.iter().any(|server| server.role == role)),
            Err(_) => Capabilities::default(),
        }
    }

    fn is_single(&self) -> bool {
        self.listed.iter().flatten().any(|server| server.role == Role::Single)
    }

    fn given_agency(&self) -> Option<&AgencyClient> {
        Some(&self.agency)
    }

    fn access(&self) -> Result<ServerAccess> {
        Ok(self.agency.options().access.clone())
    }

    fn servers(&self, _control: &RunControl) -> Result<Vec<Server>> {
        if let Some(servers) = &self.listed {
            return Ok(servers.clone());
        }

        let agents = self.agency.agents()?;
        let tree = Tree::new(self.agency.read_value(&SERVER_PATHS)?);

        // Servers that the agency no longer lists count as stopped. All are marked, and `record` resets the others.
        let mut seen = lock(&self.seen);
        for server in seen.values_mut() {
            server.state = State::Stopped;
        }

        for agent in agents {
            record_agent(&mut seen, &agent);
        }
        for (role, member_role) in [
            (Role::DbServer, MemberRole::DbServer),
            (Role::Coordinator, MemberRole::Coordinator),
        ] {
            let mut members: Vec<_> = tree.planned_servers(member_role).collect();
            // A server without a short name must not take the number of one that has a short name.
            members.sort_by_key(|member| member.short_name().is_none());
            for member in members {
                record(&mut seen, role, member.id, member.endpoint(), member.short_name());
            }
        }
        Ok(seen.values().cloned().collect())
    }

    fn cached_server(&self, name: &str) -> Option<Server> {
        lock(&self.seen).values().find(|server| server.name == name).cloned()
    }

    fn agent_urls(&self, _control: &RunControl) -> Result<Vec<String>> {
        Ok(self.agency.endpoints())
    }

    fn check_action(&self, _action: &Action) -> Result<()> {
        Err(no_control())
    }

    fn act(&self, _server: &str, _action: &Action, _control: &RunControl) -> Result<()> {
        Err(no_control())
    }

    fn check_shutdown_allowed(&self) -> Result<()> {
        Err(no_control())
    }

    fn shutdown(&self, _timeout: Duration, _control: &RunControl) -> Result<()> {
        Err(no_control())
    }
}
