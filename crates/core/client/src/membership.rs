//! Decides whether a server belongs to a cluster.
//!
//! Neither an id nor an address proves that alone. The copy of a data directory has the ids of the original, but its
//! agents are at other addresses. Behind a tunnel, a cluster lists addresses at which other servers listen here.

use agencysh_model::copy;
use serde_json::Value;

use crate::agent_config::{Agent, used_agents};
use crate::client::ServerList;
use crate::http::Endpoint;

/// Whether a server belongs to a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Membership {
    /// It does.
    Member,
    /// It belongs to another one.
    Foreign,
    /// Too little is known of the server or of the cluster.
    Unknown,
}

/// Returns whether a server belongs to a cluster. This sends no request.
pub fn membership(server: &ServerIdentity, cluster: &ClusterMembers) -> Membership {
    let is_of_cluster = |agent: &ServerName| cluster.agents.iter().any(|known| known.is_same(agent));
    if !server.agents.is_empty() && !cluster.agents.is_empty() && !server.agents.iter().any(is_of_cluster) {
        return Membership::Foreign;
    }

    if cluster.servers.iter().any(|known| known.is_same(&server.name)) {
        Membership::Member
    } else if cluster.is_complete && server.name.id.is_some() {
        Membership::Foreign
    } else if cluster.servers.iter().any(|known| known.has_address_of(&server.name)) {
        // A load balancer has several servers behind one address.
        Membership::Member
    } else {
        Membership::Unknown
    }
}

/// The id and the address of a server, as far as they are known.
#[derive(Debug, Clone)]
struct ServerName {
    id: Option<String>,
    address: Option<Endpoint>,
}

impl ServerName {
    fn at(address: Endpoint) -> Self {
        Self {
            id: None,
            address: Some(address),
        }
    }

    fn of_agent(agent: &Agent) -> Self {
        Self {
            id: Some(agent.id.clone()).filter(|id| !id.is_empty()),
            address: Endpoint::parse(&agent.endpoint).ok(),
        }
    }

    fn is_same(&self, other: &Self) -> bool {
        match (&self.id, &other.id) {
            (Some(own), Some(other)) => own == other,
            _ => self.has_address_of(other),
        }
    }

    fn has_address_of(&self, other: &Self) -> bool {
        let addresses = self.address.as_ref().zip(other.address.as_ref());
        addresses.is_some_and(|(own, other)| own == other || own.is_local_alias_of(other))
    }
}

/// What is known of one server: its address, its id, and the agents that it works with.
#[derive(Debug, Clone)]
pub struct ServerIdentity {
    name: ServerName,
    agents: Vec<ServerName>,
}

impl ServerIdentity {
    /// A server of which only the address is known.
    pub fn at(address: Endpoint) -> Self {
        Self {
            name: ServerName::at(address),
            agents: Vec::new(),
        }
    }

    /// Reads the response of a server to `/_admin/status`.
    pub fn of_status(address: Endpoint, status: &Value) -> Self {
        let id = status["serverInfo"]["persistedId"].as_str().map(str::to_owned);
        Self::at(address).with_id(id).with_agents_at(used_agents(status))
    }

    /// Sets its id.
    #[must_use]
    pub fn with_id(mut self, id: Option<String>) -> Self {
        self.name.id = id;
        self
    }

    /// Sets the addresses of its agents. Invalid ones are ignored.
    #[must_use]
    pub fn with_agents_at(mut self, addresses: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let endpoints = addresses.into_iter().flat_map(|text| Endpoint::parse(text.as_ref()));
        self.agents = endpoints.map(ServerName::at).collect();
        self
    }

    /// Sets its agents, with their ids.
    #[must_use]
    pub(crate) fn with_agents(mut self, agents: &[Agent]) -> Self {
        self.agents = agents.iter().map(ServerName::of_agent).collect();
        self
    }

    /// Its id, if it has shown one.
    pub fn id(&self) -> Option<&str> {
        self.name.id.as_deref()
    }

    /// The addresses of its agents.
    pub fn agents(&self) -> Vec<Endpoint> {
        self.agents.iter().filter_map(|agent| agent.address.clone()).collect()
    }
}

/// The servers that a cluster is known to have.
#[derive(Debug, Clone, Default)]
pub struct ClusterMembers {
    /// Those of all roles.
    servers: Vec<ServerName>,
    agents: Vec<ServerName>,
    /// Whether the cluster has listed them, so that it has no others.
    is_complete: bool,
}

impl ClusterMembers {
    /// A cluster of which only some addresses are known.
    pub fn at(addresses: impl IntoIterator<Item = Endpoint>) -> Self {
        Self {
            servers: addresses.into_iter().map(ServerName::at).collect(),
            ..Self::default()
        }
    }

    /// A cluster of which only the addresses of the agents are known.
    pub(crate) fn with_agents_at(addresses: impl IntoIterator<Item = Endpoint>) -> Self {
        Self {
            agents: addresses.into_iter().map(ServerName::at).collect(),
            ..Self::default()
        }
    }
}

/// The cluster of one server.
impl From<&ServerIdentity> for ClusterMembers {
    fn from(server: &ServerIdentity) -> Self {
        Self {
            servers: vec![server.name.clone()],
            agents: server.agents.clone(),
            is_complete: false,
        }
    }
}

impl From<&ServerList> for ClusterMembers {
    fn from(list: &ServerList) -> Self {
        let agents: Vec<_> = list.agents.iter().map(ServerName::of_agent).collect();
        let mut servers = agents.clone();
        for member in &list.members {
            let endpoint = member.endpoint.as_deref();
            // The copy of a dump only names the servers of its original.
            if !endpoint.is_some_and(copy::is_moved) {
                servers.push(ServerName {
                    id: Some(member.id.clone()),
                    address: endpoint.and_then(|text| Endpoint::parse(text).ok()),
                });
            }
        }
        Self {
            servers,
            agents,
            is_complete: true,
        }
    }
}

#[cfg(test)]
mod tests {
    use agencysh_model::Role;

    use super::Membership::{Foreign, Member, Unknown};
    use super::*;

    fn server(address: &str, id: Option<&str>, agents: &[&str]) -> ServerIdentity {
        let server = ServerIdentity::at(Endpoint::parse(address).unwrap());
        server.with_id(id.map(str::to_owned)).with_agents_at(agents)
    }

    #[test]
    fn a_server_is_recognized_by_its_agents_then_by_its_id_and_then_by_its_address() {
        let listed = ClusterMembers::from(&ServerList {
            agents: vec![Agent {
                id: "AGNT-1".to_owned(),
                endpoint: "tcp://agent:1".to_owned(),
                is_leader: true,
            }],
            members: vec![crate::Member {
                role: Role::Coordinator,
                id: "CRDN-1".to_owned(),
                endpoint: Some("tcp://127.0.0.1:2".to_owned()),
                short_name: None,
            }],
        });
        let one_server = ClusterMembers::from(&server("127.0.0.1:2", Some("CRDN-1"), &["agent:1"]));

        for (case, server, expected) in [
            ("forwarded", server("port:9", Some("CRDN-1"), &["agent:1"]), [Member; 2]),
            (
                "cloned",
                server("127.0.0.1:2", Some("CRDN-1"), &["other:1"]),
                [Foreign; 2],
            ),
            ("down", server("localhost:2", None, &[]), [Member; 2]),
            ("silent", server("port:9", None, &[]), [Unknown; 2]),
            (
                "agent",
                server("port:9", Some("AGNT-1"), &["agent:1"]),
                [Member, Unknown],
            ),
            (
                "twin",
                server("port:9", Some("CRDN-2"), &["agent:1"]),
                [Foreign, Unknown],
            ),
            (
                "replaced",
                server("127.0.0.1:2", Some("CRDN-2"), &["agent:1"]),
                [Foreign, Member],
            ),
        ] {
            let found = [&listed, &one_server].map(|cluster| membership(&server, cluster));
            assert_eq!(found, expected, "{case}");
        }
    }
}
