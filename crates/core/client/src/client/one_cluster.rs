//! Checks that the endpoints of a client belong to one cluster.
//!
//! A client stays with the agency that it first reaches. But somebody who appends an endpoint to an old command line
//! means the last one, and the first one must not get the requests.

use std::time::Duration;

use super::members::{REPORT_PATH, ServerList, reported_servers};
use super::retry::ApiCall;
use super::{AgencyClient, Agent, ClientError, ClientOptions, Result, finish};
use crate::agent_config::{CONFIG_PATH, has_complete_pool, parse_agents};
use crate::http::{Endpoint, HttpError};

/// How long an endpoint gets to show its cluster. Several are given so that a run outlasts one that hangs.
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);

impl AgencyClient {
    /// Fails if two endpoints lead to different agencies. One that does not show its agency is passed over.
    ///
    /// # Errors
    /// [`HttpError::TwoClusters`], or the run is stopped.
    pub fn check_endpoints(&self) -> Result<()> {
        let endpoints = &self.options().endpoints;
        // Once the agency is known, each connection is checked against it.
        if endpoints.len() < 2 || self.known_servers().has_pool() {
            return Ok(());
        }

        let mut first: Option<(&Endpoint, ServerList)> = None;
        for endpoint in endpoints {
            if first
                .as_ref()
                .is_some_and(|(_, servers)| has_address(servers, endpoint))
            {
                continue;
            }
            let shown = self.servers_shown_at(endpoint);
            self.control().check()?;

            match (&first, shown) {
                (None, Ok(servers)) if !servers.agents.is_empty() => first = Some((endpoint, servers)),
                (Some((first, known)), shown) if is_other_cluster(known, &shown) => {
                    let error = HttpError::TwoClusters {
                        first: first.url(),
                        second: endpoint.url(),
                    };
                    return Err(error.into());
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Gives up the agency that was reached first, and returns a client for the one that the configured endpoints lead
    /// to now. All other clients of the target lose their protection too, so this is only for a program that writes
    /// nothing. Returns `None` if a topology file has named the agents.
    pub fn leave_agency(&self) -> Option<Self> {
        if !self.known_servers().forget_agency() {
            return None;
        }
        self.with_agents(self.options().endpoints.clone()).ok()
    }

    /// The pool of an agent, or the servers in the report of a coordinator. This client learns nothing from them.
    fn servers_shown_at(&self, endpoint: &Endpoint) -> Result<ServerList> {
        let mut options = ClientOptions {
            endpoints: vec![endpoint.clone()],
            ..self.options().clone()
        };
        options.access.known = options.access.known.fork();
        let client = Self::new(options, self.control().clone())?;
        let get = |path| finish(client.request_agent(endpoint, &ApiCall::get_within(path, PROBE_TIMEOUT)))?.json();

        match get(CONFIG_PATH) {
            Ok(config) if has_complete_pool(&config) => Ok(ServerList {
                agents: parse_agents(&config),
                members: Vec::new(),
            }),
            Ok(_) => Ok(ServerList::default()),
            Err(ClientError::NotAnAgent { .. }) => Ok(reported_servers(&get(REPORT_PATH)?)),
            Err(error) => Err(error),
        }
    }
}

fn has_address(servers: &ServerList, endpoint: &Endpoint) -> bool {
    let agents = servers.agents.iter().map(|agent| &agent.endpoint);
    let members = servers.members.iter().flat_map(|member| &member.endpoint);
    agents
        .chain(members)
        .any(|address| Endpoint::parse(address).is_ok_and(|address| address == *endpoint))
}

/// Returns whether an endpoint has none of the `known` agents, or rejects the credentials that their cluster accepts.
fn is_other_cluster(known: &ServerList, shown: &Result<ServerList>) -> bool {
    let is_known = |agent: &Agent| known.agents.iter().any(|other| other.id == agent.id);
    match shown {
        Ok(servers) => !servers.agents.is_empty() && !servers.agents.iter().any(is_known),
        Err(error) => error.status() == Some(401),
    }
}
