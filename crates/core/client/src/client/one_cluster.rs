//! Checks that the endpoints of a client belong to one cluster.
//!
//! A client stays with the agency that it first reaches. But somebody who appends an endpoint to an old command line
//! means the last one, and the first one must not get the requests.

use std::time::Duration;

use serde_json::Value;

use super::members::{REPORT_PATH, ServerList, reported_servers};
use super::retry::ApiCall;
use super::{AgencyClient, ClientAuth, ClientError, ClientOptions, Result, finish};
use crate::agent_config::{Agent, CONFIG_PATH, has_complete_pool, parse_agents, used_agents};
use crate::http::{Endpoint, HttpError, Request};
use crate::{Membership, ServerIdentity, membership};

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
        let mut rejecting = Vec::new();
        let is_listed = |endpoint: &Endpoint, servers: &ServerList| {
            membership(&ServerIdentity::at(endpoint.clone()), &servers.into()) == Membership::Member
        };
        for endpoint in endpoints {
            if first.as_ref().is_some_and(|(_, servers)| is_listed(endpoint, servers)) {
                continue;
            }
            let shown = self.servers_shown_at(endpoint);
            self.control().check()?;

            match (shown, &first) {
                (Err(error), _) if error.status() == Some(401) => rejecting.push(endpoint),
                (Err(_), _) => {}
                (Ok(servers), _) if servers.agents.is_empty() => {}
                (Ok(servers), None) => first = Some((endpoint, servers)),
                (Ok(servers), Some((first, known))) => {
                    let server = ServerIdentity::at(endpoint.clone()).with_agents(&servers.agents);
                    if membership(&server, &known.into()) == Membership::Foreign {
                        return Err(two_clusters(first, endpoint));
                    }
                }
            }
        }

        // All servers of a cluster accept the same credentials, except that only coordinators know users.
        let Some((first, known)) = first else { return Ok(()) };
        let may_be_coordinator = !known.members.is_empty() || known.agents.iter().any(|agent| agent.id.is_empty());
        let may_be_user = may_be_coordinator && matches!(self.auth(), ClientAuth::Basic { .. } | ClientAuth::Token(_));
        match rejecting.into_iter().find(|endpoint| !is_listed(endpoint, &known)) {
            Some(other) if !may_be_user => Err(two_clusters(first, other)),
            _ => Ok(()),
        }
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

    /// Fails if this agency is a copy whose original is running: a server that it lists works with another agency.
    ///
    /// # Errors
    /// [`HttpError::WrongServer`]. Servers that do not respond are passed over.
    pub fn check_not_a_copy(&self) -> Result<()> {
        let members = self.servers().map(|list| list.members).unwrap_or_default();
        let endpoints = members
            .iter()
            .filter_map(|member| Endpoint::parse(member.endpoint.as_ref()?).ok());
        for endpoint in endpoints.filter(|endpoint| self.may_use(endpoint)) {
            let request = Request::to(&endpoint, "GET", "/_api/version").timeout(PROBE_TIMEOUT);
            if let Err(
                error @ HttpError::WrongServer {
                    has_other_agency: true, ..
                },
            ) = self.http().send(request, self.control())
            {
                return Err(ClientError::Http(error));
            }
        }
        Ok(())
    }

    /// Sends a request from which this client learns nothing.
    fn peek_at(&self, endpoint: &Endpoint, path: &'static str) -> Result<Value> {
        let mut options = ClientOptions {
            endpoints: vec![endpoint.clone()],
            ..self.options().clone()
        };
        options.access.known = options.access.known.fork();
        let client = Self::new(options, self.control().clone())?;
        finish(client.request_agent(endpoint, &ApiCall::get_within(path, PROBE_TIMEOUT)))?.json()
    }

    /// The pool of an agent, the servers in the report of a coordinator, or else the agents that a server works with.
    fn servers_shown_at(&self, endpoint: &Endpoint) -> Result<ServerList> {
        match self.peek_at(endpoint, CONFIG_PATH) {
            Ok(config) if has_complete_pool(&config) => Ok(ServerList {
                agents: parse_agents(&config),
                members: Vec::new(),
            }),
            Ok(_) => Ok(ServerList::default()),
            Err(ClientError::NotAnAgent { .. }) => match self.peek_at(endpoint, REPORT_PATH) {
                Ok(report) => Ok(reported_servers(&report)),
                Err(_) => self.agents_used_at(endpoint),
            },
            Err(error) => Err(error),
        }
    }

    /// A DB-server has no report, and only administrators get that of a coordinator. These agents have no ids.
    fn agents_used_at(&self, endpoint: &Endpoint) -> Result<ServerList> {
        let status = self.peek_at(endpoint, "/_admin/status")?;
        let agents = used_agents(&status).map(|address| Agent {
            id: String::new(),
            endpoint: address.to_owned(),
            is_leader: false,
        });
        Ok(ServerList {
            agents: agents.collect(),
            members: Vec::new(),
        })
    }
}

fn two_clusters(first: &Endpoint, second: &Endpoint) -> ClientError {
    let error = HttpError::TwoClusters {
        first: first.url(),
        second: second.url(),
    };
    error.into()
}
