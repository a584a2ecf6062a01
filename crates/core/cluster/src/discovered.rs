//! The backend `attached` for the cluster behind some endpoints: the servers are those that the agency or the
//! coordinator there lists, or the single server itself. A harness adds its actions and its names for servers.
//!
//! The cluster is asked anew for each listing. It knows no names such as `dbserver2`, so these are made up here, if
//! possible with the number in the short name (`DBServer0002`).

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::http::{AllowedHosts, Endpoint};
use agencysh_client::{AgencyClient, Agent, ClientError, ServerList};
use agencysh_control::RunControl;
use agencysh_model::Role as MemberRole;
use agencysh_os::lock;

use crate::attached::Harness;
use crate::backend::{agent_urls, no_faults};
use crate::server::number_in;
use crate::{Action, Backend, Capabilities, Cluster, ClusterError, Fault, Result, Role, Server, ServerAccess, State};

/// Time for the agents behind a coordinator to respond. In Docker and Kubernetes their addresses are often unreachable.
const AGENT_PROBE_TIMEOUT: Duration = Duration::from_secs(2);

impl Cluster {
    /// The deployment behind a client's endpoint, which may belong to an agent, a coordinator or a single server.
    /// Its servers can be observed and sent requests, but not controlled.
    ///
    /// It contacts only the given servers and `hosts`; `None` means all. That does not
    /// [restrict](Self::restrict_hosts) the result.
    ///
    /// # Errors
    /// [`ClusterError::NotOurs`] if the server has another role. Also fails if the server does not respond.
    pub fn discover(client: AgencyClient, hosts: Option<&AllowedHosts>) -> Result<Self> {
        Ok(DiscoveredCluster::new(client, Vec::new()).connect(hosts)?.into())
    }

    /// As [`Self::discover`] for the client of an agency, without any request.
    pub fn of_agency(client: AgencyClient) -> Self {
        DiscoveredCluster::new(client, Vec::new()).into()
    }
}

pub(crate) struct DiscoveredCluster {
    /// The client of the agents, or of the given endpoints if the agents cannot be used.
    pub(crate) agency: AgencyClient,
    /// The client of the given coordinators, if `agency` is that of the agents behind them.
    coordinators: Option<AgencyClient>,
    pub(crate) harness: Option<Harness>,
    seen: Mutex<SeenServers>,
}

impl From<DiscoveredCluster> for Cluster {
    fn from(backend: DiscoveredCluster) -> Self {
        let control = backend.agency.control().clone();
        Self::new(Arc::new(backend), control)
    }
}

impl DiscoveredCluster {
    /// Sends no request. The `given` servers keep their names and addresses, and are recognized by their ids.
    pub(crate) fn new(agency: AgencyClient, given: Vec<Server>) -> Self {
        Self {
            agency,
            coordinators: None,
            harness: None,
            seen: Mutex::new(SeenServers {
                given,
                ..SeenServers::default()
            }),
        }
    }

    /// Finds out which kind of server the endpoints lead to. `hosts` is as for [`Cluster::discover`].
    pub(crate) fn connect(mut self, hosts: Option<&AllowedHosts>) -> Result<Self> {
        if self.is_single() {
            return Ok(self);
        }
        let client = match hosts {
            Some(hosts) => self.agency.clone().restrict_hosts(hosts),
            None => self.agency.clone(),
        };
        let url = match client.config(None) {
            Ok(_) => return Ok(self),
            Err(ClientError::NotAnAgent { endpoint, .. }) => endpoint,
            Err(error) => return Err(error.into()),
        };

        match client.server_report("/_admin/server/role")?["role"].as_str() {
            Some("SINGLE") if self.last_servers().is_empty() => {
                let single = Server::new(format!("{}1", Role::Single), Role::Single, url);
                lock(&self.seen).given.push(single);
            }
            Some("COORDINATOR") => {
                let own = client.server_report("/_admin/server/id")?;
                self.servers_through(&client)?;
                lock(&self.seen).keep_address(own["id"].as_str(), url);
                self.switch_to_agents(&client);
            }
            _ => {
                return Err(ClusterError::NotOurs(format!(
                    "{url} does not list the servers: connect to an agent, a coordinator or a single server"
                )));
            }
        }
        Ok(self)
    }

    /// Sends later requests directly to the agents behind a coordinator, if that is allowed and works. Agents reject
    /// the credentials of a user, for example. The tree can still be read through the coordinator then.
    fn switch_to_agents(&mut self, restricted: &AgencyClient) {
        let urls = agent_urls(&self.last_servers());
        let mut endpoints: Vec<_> = urls.iter().filter_map(|url| Endpoint::parse(url).ok()).collect();
        endpoints.retain(|endpoint| restricted.may_use(endpoint) && restricted.http().check_host(endpoint).is_ok());

        if let Ok(agents) = self.agency.with_agents(endpoints)
            && agents.probe(AGENT_PROBE_TIMEOUT).config(None).is_ok()
        {
            self.coordinators = Some(std::mem::replace(&mut self.agency, agents));
        }
    }

    /// The servers of the last listing. Within a role, the given ones come first.
    pub(crate) fn last_servers(&self) -> Vec<Server> {
        let mut servers: Vec<_> = lock(&self.seen).all().cloned().collect();
        servers.sort_by_key(|server| server.role);
        servers
    }

    fn harness(&self) -> Result<&Harness> {
        self.harness.as_ref().ok_or_else(|| {
            let message =
                "these servers cannot be controlled, since only an endpoint is known: use their topology file";
            ClusterError::NotOurs(message.to_owned())
        })
    }
}

/// Every server that the cluster has had so far, so that a name is never reused for another server.
#[derive(Default)]
struct SeenServers {
    /// The servers whose addresses the user has given. The cluster may know them at other addresses.
    given: Vec<Server>,
    /// The others, in the order of their numbers.
    found: Vec<Server>,
}

impl SeenServers {
    fn all(&self) -> impl Iterator<Item = &Server> {
        self.given.iter().chain(&self.found)
    }

    fn update(&mut self, mut list: ServerList) {
        // Servers that are no longer listed count as stopped. All are marked, and `record` resets the others.
        for server in &mut self.found {
            server.state = State::Stopped;
        }

        self.record_agents(&list.agents);
        // A server without a short name must not take the number of one that has a short name.
        list.members.sort_by_key(|member| member.short_name.is_none());
        for member in list.members {
            let role = match member.role {
                MemberRole::Coordinator => Role::Coordinator,
                _ => Role::DbServer,
            };
            let number = member.short_name.as_deref().and_then(number_in).unwrap_or(1);
            self.record(role, &member.id, member.endpoint.as_deref(), number);
        }
        self.found.sort_by_key(|server| number_in(&server.name));
    }

    fn record_agents(&mut self, agents: &[Agent]) {
        for agent in agents {
            self.record(Role::Agent, &agent.id, Some(&agent.endpoint), 1);
        }
    }

    /// Records a server, with an unknown state. A new one gets the first free name from `number` on.
    fn record(&mut self, role: Role, id: &str, endpoint: Option<&str>, number: usize) {
        if self.given.iter().any(|server| server.id.as_deref() == Some(id)) {
            return;
        }

        // A server that has shut down has no endpoint in the agency. It keeps its last URL, or has an empty one.
        let (name, last_url) = match self.take_found(Some(id)) {
            Some(known) => (known.name, known.url),
            None => (self.free_name(role, number), String::new()),
        };
        let url = endpoint.and_then(|endpoint| Some(Endpoint::parse(endpoint).ok()?.url()));
        self.found.push(Server {
            id: Some(id.to_owned()),
            ..Server::new(name, role, url.unwrap_or(last_url))
        });
    }

    /// Makes the server with this id one that was given at `url`.
    fn keep_address(&mut self, id: Option<&str>, url: String) {
        if let Some(server) = self.take_found(id) {
            self.given.push(Server {
                id: server.id,
                ..Server::new(server.name, server.role, url)
            });
        }
    }

    fn take_found(&mut self, id: Option<&str>) -> Option<Server> {
        let index = self.found.iter().position(|server| server.id.as_deref() == id)?;
        Some(self.found.remove(index))
    }

    fn free_name(&self, role: Role, mut number: usize) -> String {
        loop {
            let name = format!("{role}{number}");
            if !self.all().any(|server| server.name.eq_ignore_ascii_case(&name)) {
                return name;
            }
            number += 1;
        }
    }
}

impl Backend for DiscoveredCluster {
    fn capabilities(&self) -> Capabilities {
        let servers = self.last_servers();
        Capabilities {
            control: self.harness.as_ref().is_some_and(Harness::has_actions),
            partitions: self.harness.as_ref().is_some_and(|harness| harness.has_partitions),
            ..Capabilities::of_roles(|role| servers.iter().any(|server| server.role == role))
        }
    }

    fn is_single(&self) -> bool {
        lock(&self.seen).given.iter().any(|server| server.role == Role::Single)
    }

    fn given_agency(&self) -> Option<&AgencyClient> {
        Some(&self.agency)
    }

    fn given_agency_within(&self, hosts: &AllowedHosts) -> Option<AgencyClient> {
        // The scripts of a harness need no permission for its servers.
        let (Some(coordinators), None) = (&self.coordinators, &self.harness) else {
            return Some(self.agency.clone());
        };

        let mut allowed = self.agency.options().endpoints.clone();
        allowed.retain(|agent| hosts.contains_endpoint(agent) || self.agency.known_servers().is_given(agent));
        Some(
            self.agency
                .with_agents(allowed)
                .unwrap_or_else(|_| coordinators.clone()),
        )
    }

    fn has_harness(&self) -> bool {
        self.harness.is_some()
    }

    fn has_foreign_members(&self, control: &RunControl) -> Result<bool> {
        Ok(self.harness.is_none() && self.agency.lend_to(control.clone()).is_standalone()?)
    }

    fn jwt_secret_file(&self) -> Option<PathBuf> {
        self.harness.as_ref()?.jwt_secret_file.clone()
    }

    fn known_urls(&self) -> Vec<String> {
        self.harness
            .as_ref()
            .map(|harness| harness.initial_urls.clone())
            .unwrap_or_default()
    }

    fn access(&self) -> Result<ServerAccess> {
        Ok(self.agency.options().access.clone())
    }

    fn servers(&self, control: &RunControl) -> Result<Vec<Server>> {
        self.servers_through(&self.agency.lend_to(control.clone()))
    }

    fn servers_through(&self, agency: &AgencyClient) -> Result<Vec<Server>> {
        if !self.is_single() {
            let list = agency.servers()?;
            lock(&self.seen).update(list);
        }
        Ok(self.last_servers())
    }

    fn agents_through(&self, agency: &AgencyClient) -> Result<Vec<Server>> {
        let agents = agency.agents()?;
        lock(&self.seen).record_agents(&agents);
        Ok(self.last_servers())
    }

    fn last_list(&self) -> Option<Vec<Server>> {
        if self.harness.is_none() || self.is_single() {
            return None;
        }
        Some(self.last_servers())
    }

    fn cached_server(&self, name: &str) -> Option<Server> {
        let seen = lock(&self.seen);
        let by_name = seen.all().find(|server| server.name == name);
        // The address of a given server does not change, so a new listing would add nothing.
        let by_id = seen.given.iter().find(|server| server.id.as_deref() == Some(name));
        by_name.or(by_id).cloned()
    }

    fn agent_urls(&self, _control: &RunControl) -> Result<Vec<String>> {
        Ok(self.agency.endpoints())
    }

    fn check_action(&self, action: &Action) -> Result<()> {
        self.harness()?.check_action(action)
    }

    fn act(&self, server: &str, action: &Action, control: &RunControl) -> Result<()> {
        self.harness()?.act(server, action, control)
    }

    fn inject(&self, fault: &Fault, control: &RunControl) -> Result<()> {
        control.check()?;
        match fault {
            Fault::Partition(groups) => self.harness()?.partition(groups),
            Fault::Heal => self.harness()?.heal(),
            _ => Err(no_faults()),
        }
    }

    fn check_shutdown_allowed(&self) -> Result<()> {
        self.harness()?;
        Err(ClusterError::NotOurs(
            "only the harness that started the cluster can shut it down".to_owned(),
        ))
    }

    fn shutdown(&self, _timeout: Duration, _control: &RunControl) -> Result<()> {
        self.check_shutdown_allowed()
    }
}
