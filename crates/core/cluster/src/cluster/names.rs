//! Lists the servers of a cluster, and resolves their various names to the one that the `Backend` knows.

use std::time::Duration;

use agencysh_client::http::Endpoint;
use agencysh_model::{Role as MemberRole, Tree, copy, is_host_or_pod, paths};
use agencysh_os::lock;
use serde_json::Value;

use super::Cluster;
use crate::{ClusterError, Result, Role, Server, State};

/// Timeout of a read from the agency whose result is not essential.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(2);

impl Cluster {
    /// All servers: agents, DB-servers and coordinators, each in start order. For the states of attached servers, use
    /// [`Self::observed_servers`].
    ///
    /// # Errors
    /// [`ClusterError::Forked`], the servers do not start, their owner or agency does not respond, or the deadline
    /// passes. The cluster of a harness returns its last list while the agency is unusable because listed servers are
    /// down.
    pub fn servers(&self) -> Result<Vec<Server>> {
        self.check_owner()?;
        // A test that has taken the quorum away still needs the servers, to bring them back.
        if let Some(last) = self.backend.last_list()
            && self.is_agency_down(&last)?
        {
            return Ok(last);
        }
        match self.backend.given_agency() {
            Some(_) => self.backend.servers_through(&self.client()?),
            None => self.backend.servers(&self.control),
        }
    }

    /// The agents. Unlike [`Self::servers`], this needs no quorum.
    ///
    /// # Errors
    /// [`ClusterError::Forked`], the servers do not start, neither their owner nor any agent responds, or the deadline
    /// passes.
    pub fn agents(&self) -> Result<Vec<Server>> {
        let mut servers = match self.backend.given_agency() {
            Some(_) => self.backend.agents_through(&self.agency()?)?,
            None => self.servers()?,
        };
        servers.retain(|server| server.role == Role::Agent);
        Ok(servers)
    }

    /// The servers with one role, in start order.
    ///
    /// # Errors
    /// As [`Self::servers`].
    pub fn servers_with(&self, role: Role) -> Result<Vec<Server>> {
        self.check_owner()?;
        // A test needs the agents during an election too. If its harness has listed them all, they cannot change.
        if role == Role::Agent
            && let Some(mut agents) = self.backend.last_list()
        {
            agents.retain(|server| server.role == Role::Agent);
            if agents.iter().all(Server::is_of_harness) {
                return Ok(agents);
            }
        }
        Ok(self
            .servers()?
            .into_iter()
            .filter(|server| server.role == role)
            .collect())
    }

    /// The server that clients talk to: the first coordinator or the single server, or else the first agent.
    ///
    /// # Errors
    /// As [`Self::servers`]. Also fails if there are no servers.
    pub fn frontend(&self) -> Result<Server> {
        let mut servers = self.servers()?;
        if self.backend.given_agency().is_some() {
            let client = self.client()?;
            let is_usable = |address| client.may_use(&address) && client.http().check_host(&address).is_ok();
            servers.retain(|server| server.role == Role::Agent || Endpoint::parse(&server.url).is_ok_and(is_usable));
        }
        if let Some(index) = servers.iter().position(|server| server.role.is_frontend()) {
            return Ok(servers.swap_remove(index));
        }
        let first_agent = servers.into_iter().next();
        first_agent.ok_or(ClusterError::Unsupported("the cluster has no servers"))
    }

    /// Omits the servers that are down and were removed from the Plan. If the agency does not respond, it omits none.
    pub fn without_removed(&self, mut servers: Vec<Server>) -> Vec<Server> {
        let is_down = |server: &Server| {
            let expected = self.expectations().state_of(server);
            let was_taken_down = server.state == State::Unknown && expected.is_some_and(State::is_down);
            server.role != Role::Agent && (was_taken_down || !server.state.is_alive())
        };
        if servers.iter().any(is_down)
            && let Some(tree) = self.look_up(&[paths::PLAN_DB_SERVERS, paths::PLAN_COORDINATORS])
        {
            let planned = MemberRole::IN_CLUSTER
                .into_iter()
                .flat_map(|role| tree.planned_servers(role));
            let ids: Vec<&str> = planned.map(|server| server.id).collect();
            servers.retain(|server| !is_down(server) || server.id.as_deref().is_none_or(|id| ids.contains(&id)));
        }
        servers
    }

    /// Omits the servers that the tree names although they belong to another cluster: those of the dump from which the
    /// agency was started, and all members of an agency that is
    /// [standalone](agencysh_client::AgencyClient::is_standalone). A test runner must neither watch nor clean up such
    /// servers.
    ///
    /// # Errors
    /// The agency has never said whether it has members.
    pub fn without_foreign(&self, mut servers: Vec<Server>) -> Result<Vec<Server>> {
        servers.retain(|server| !copy::is_moved(&server.url));

        let is_member = |server: &Server| matches!(server.role, Role::DbServer | Role::Coordinator);
        if servers.iter().any(is_member) && self.backend.has_foreign_members(&self.control)? {
            servers.retain(|server| !is_member(server));
        }
        Ok(servers)
    }

    /// The [labels](Server::label) of servers. Falls back to their names if the agency does not respond.
    pub fn labels(&self, servers: &[Server]) -> Vec<String> {
        // Skip the agency lookup for in-process servers. They register in start order, so their short names have the
        // same numbers as their names. The lookup would also advance simulated time.
        let has_members = servers.iter().any(|server| server.role != Role::Agent);
        let may_differ = has_members && !self.backend.kind().is_in_process();
        let tree = if may_differ {
            self.look_up(&[paths::SHORT_IDS])
        } else {
            None
        };

        servers
            .iter()
            .map(|server| match (&tree, &server.id) {
                (Some(tree), Some(id)) => server.label(tree.server(id).short_name()),
                _ => server.label(None),
            })
            .collect()
    }

    /// Reads paths that the caller can do without. Gives up after a short timeout, and returns `None` on any error.
    pub(crate) fn look_up(&self, paths: &[&str]) -> Option<Tree> {
        let agency = self.agency().ok()?.with_timeout(LOOKUP_TIMEOUT);
        agency.read_value(paths).ok().map(Tree::new)
    }

    /// Finds a server by its name (`dbserver1`), id (`PRMR-…`), short name (`DBServer0001`), URL or endpoint, or by a
    /// host or pod on which no other server runs. The case of names does not matter.
    ///
    /// # Errors
    /// [`ClusterError::UnknownServer`] if no server matches, and [`ClusterError::AmbiguousServer`] if several run on
    /// that host or pod. Also fails if the servers do not start, or the agency does not respond to the lookup of a
    /// short name.
    pub fn find(&self, name: &str) -> Result<Server> {
        self.check_owner()?;
        if let Some(server) = self.backend.cached_server(name) {
            return Ok(server);
        }

        let mut servers = self.servers()?;
        let mut position = servers.iter().position(|server| is_listed_name(server, name));

        // Short names are tried last, because they cost a request to the agency.
        if position.is_none() && is_short_name(name) && servers.iter().any(|server| server.role != Role::Agent) {
            let names = self.agency()?.get(paths::SHORT_IDS)?.unwrap_or_default();
            position = servers
                .iter()
                .position(|server| short_name(&names, server).is_some_and(|short| short.eq_ignore_ascii_case(name)));
        }

        if let Some(index) = position {
            return Ok(servers.swap_remove(index));
        }

        only_server_on(name, servers)
    }

    /// As [`Self::find`], for a caller that needs only the name, role and id. These do not change, so the owner of the
    /// servers is not asked again. All other properties of the result may be outdated.
    ///
    /// # Errors
    /// As [`Self::find`].
    pub fn identify(&self, name: &str) -> Result<Server> {
        let is_wanted = |server: &&Server| server.id.as_deref().is_some_and(|id| id == name || server.name == name);
        if let Some(report) = self.backend.last_report()
            && let Some(server) = report.iter().find(is_wanted)
        {
            self.check_owner()?;
            return Ok(server.clone());
        }
        self.find(name)
    }

    /// Returns whether `name` is one of the names by which [`Self::find`] finds a server.
    ///
    /// # Errors
    /// As [`Self::short_name`] for a short name, and as [`Self::servers`] for a host.
    pub fn is_name_of(&self, server: &Server, name: &str) -> Result<bool> {
        if is_listed_name(server, name) {
            return Ok(true);
        }
        if is_short_name(name) {
            // A short name of another role can be ruled out without a request to the agency.
            if !name.to_ascii_lowercase().starts_with(&server.role.to_string()) {
                return Ok(false);
            }
            let short_name = self.short_name(server)?;
            return Ok(short_name.is_some_and(|short| short.eq_ignore_ascii_case(name)));
        }

        // A host or pod identifies a server only if no other server runs there.
        if !runs_on(server, name) {
            return Ok(false);
        }
        let servers_on_host = self.servers()?.iter().filter(|other| runs_on(other, name)).count();
        Ok(servers_on_host == 1)
    }

    /// The short name of a server, such as `DBServer0001`; `None` unless it is a registered DB-server or coordinator.
    ///
    /// # Errors
    /// The agency does not respond. It is not asked for the name of a DB-server that has been read before.
    pub fn short_name(&self, server: &Server) -> Result<Option<String>> {
        if !matches!(server.role, Role::DbServer | Role::Coordinator) {
            return Ok(None);
        }
        let Some(id) = &server.id else {
            return Ok(None);
        };

        // A real coordinator takes a new short name at each start.
        if server.role == Role::Coordinator || !lock(&self.short_names).contains_key(id) {
            let names = self.agency()?.get(paths::SHORT_IDS)?.unwrap_or_default();
            let entries = names.as_object().into_iter().flatten();
            let names = entries.filter_map(|(id, entry)| Some((id.clone(), entry["ShortName"].as_str()?.to_owned())));
            lock(&self.short_names).extend(names);
        }
        Ok(lock(&self.short_names).get(id).cloned())
    }
}

/// Returns whether a name has the form of `DBServer0001` or `Coordinator0001`.
fn is_short_name(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let number = name
        .strip_prefix("dbserver")
        .or_else(|| name.strip_prefix("coordinator"));
    number.is_some_and(|number| number.len() >= 4 && number.bytes().all(|byte| byte.is_ascii_digit()))
}

/// Returns whether `name` is the name, id, URL or endpoint of a server.
fn is_listed_name(server: &Server, name: &str) -> bool {
    server.name.eq_ignore_ascii_case(name)
        || server.id.as_deref() == Some(name)
        || Endpoint::parse(name).is_ok_and(|endpoint| endpoint.url() == server.url)
}

/// Returns the server on the host or pod `name`. Fails unless there is exactly one.
fn only_server_on(name: &str, servers: Vec<Server>) -> Result<Server> {
    let (mut on_host, others): (Vec<_>, Vec<_>) = servers.into_iter().partition(|server| runs_on(server, name));
    match on_host.len() {
        0 => Err(ClusterError::UnknownServer {
            name: name.to_owned(),
            known: others.into_iter().map(|server| server.name).collect(),
        }),
        1 => Ok(on_host.remove(0)),
        _ => Err(ClusterError::AmbiguousServer {
            name: name.to_owned(),
            servers: on_host.into_iter().map(|server| server.name).collect(),
        }),
    }
}

/// Returns whether a server runs on this host or Kubernetes pod. Without an id, only its host can match.
fn runs_on(server: &Server, host_or_pod: &str) -> bool {
    is_host_or_pod(host_or_pod, server.id.as_deref().unwrap_or_default(), &server.endpoint)
}

/// Looks a server up in the value of [`paths::SHORT_IDS`].
fn short_name<'a>(names: &'a Value, server: &Server) -> Option<&'a str> {
    names[server.id.as_deref()?]["ShortName"].as_str()
}
