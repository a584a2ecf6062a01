//! The backend `attached` when only the agency is known: the servers are those that it lists.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientError, Deadline};
use agencysh_model::{Role as MemberRole, Tree, paths};
use agencysh_os::lock;

use crate::server::number_in;
use crate::{Action, Backend, Capabilities, Cluster, ClusterError, Result, Role, Server, ServerAccess, State};

const SERVER_PATHS: [&str; 5] = [
    paths::PLAN_DB_SERVERS,
    paths::PLAN_COORDINATORS,
    paths::REGISTERED_SERVERS,
    paths::HEALTH,
    paths::SHORT_IDS,
];

impl Cluster {
    /// The cluster that an agency belongs to. Its servers can be observed and sent requests, but not controlled.
    ///
    /// # Errors
    /// [`ClusterError::NotOurs`] if the client's endpoint is not an agent; the agency does not respond.
    pub fn of_agency(agency: AgencyClient) -> Result<Self> {
        if let Err(error) = agency.config(None) {
            return Err(match error {
                ClientError::NotAnAgent { endpoint, .. } => ClusterError::NotOurs(format!(
                    "the servers of the cluster are unknown, since {endpoint} is not an agent: connect to an agent"
                )),
                other => other.into(),
            });
        }

        let deadline = agency.deadline().clone();
        let seen = Mutex::default();
        Ok(Self::new(Arc::new(Discovered { agency, seen }), deadline))
    }
}

/// Servers by their role and number.
type Servers = BTreeMap<(Role, usize), Server>;

struct Discovered {
    agency: AgencyClient,
    /// Every server that the agency has listed so far, so that a name never passes to another one.
    seen: Mutex<Servers>,
}

/// Records a server as running. A new one gets the first free number from that of its short name on.
fn record(seen: &mut Servers, role: Role, id: &str, endpoint: Option<&str>, short_name: Option<&str>) {
    let mut number = short_name.and_then(number_in).unwrap_or(1);
    while seen.contains_key(&(role, number)) {
        number += 1;
    }
    let known = seen.iter().find(|(_, server)| server.id.as_deref() == Some(id));
    let number = known.map_or(number, |((_, number), _)| *number);

    // A server that has shut down has no endpoint in the agency.
    let url = endpoint.and_then(|endpoint| Some(Endpoint::parse(endpoint).ok()?.url()));
    let url = url.or_else(|| known.map(|(_, server)| server.url.clone()));
    let server = Server {
        id: Some(id.to_owned()),
        ..Server::new(format!("{role}{number}"), role, url.unwrap_or_default())
    };
    seen.insert((role, number), server);
}

fn no_control() -> ClusterError {
    let message = "these servers cannot be controlled, since only their agency is known: use their topology file";
    ClusterError::NotOurs(message.to_owned())
}

impl Backend for Discovered {
    fn capabilities(&self) -> Capabilities {
        let servers = self.servers(self.agency.deadline()).unwrap_or_default();
        Capabilities {
            coordinator_api: servers.iter().any(|server| server.role == Role::Coordinator),
            supervision: servers.iter().any(|server| server.role != Role::Agent),
            ..Capabilities::default()
        }
    }

    fn given_agency(&self) -> Option<&AgencyClient> {
        Some(&self.agency)
    }

    fn access(&self) -> Result<ServerAccess> {
        Ok(ServerAccess {
            auth: self.agency.auth().clone(),
            ..ServerAccess::default()
        })
    }

    fn servers(&self, _deadline: &Deadline) -> Result<Vec<Server>> {
        let agents = self.agency.agents()?;
        let tree = Tree::new(self.agency.read_value(&SERVER_PATHS)?);

        // Those that the agency no longer lists count as stopped.
        let mut seen = lock(&self.seen);
        for server in seen.values_mut() {
            server.state = State::Stopped;
        }

        for agent in agents {
            record(&mut seen, Role::Agent, &agent.id, Some(&agent.endpoint), None);
        }
        for (role, member_role) in [
            (Role::DbServer, MemberRole::DbServer),
            (Role::Coordinator, MemberRole::Coordinator),
        ] {
            let mut members: Vec<_> = tree.planned_servers(member_role).collect();
            // One without a short name must not take the number of another.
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

    fn agent_urls(&self, _deadline: &Deadline) -> Result<Vec<String>> {
        Ok(self.agency.endpoints())
    }

    fn act(&self, _server: &str, _action: &Action, _deadline: &Deadline) -> Result<()> {
        Err(no_control())
    }

    fn check_shutdown_allowed(&self) -> Result<()> {
        Err(no_control())
    }

    fn shutdown(&self, _timeout: Duration, _deadline: &Deadline) -> Result<()> {
        Err(no_control())
    }
}
