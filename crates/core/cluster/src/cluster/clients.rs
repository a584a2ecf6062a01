//! Clients of a cluster's agency, and requests to its servers, with the right credentials.

use std::time::Duration;

use agencysh_client::http::{Endpoint, HttpClient, Request, RequestOutcome, Response};
use agencysh_client::{AgencyClient, ClientOptions};
use agencysh_os::lock;
use serde_json::Value;

use super::Cluster;
use crate::{ClusterError, Result, Role, Server};

/// How often a read is sent to a server that keeps losing the connection.
const MAX_READ_ATTEMPTS: usize = 3;

impl Cluster {
    /// Client of its agency; always the same one.
    ///
    /// # Errors
    /// As [`Self::agent_urls`]. Also fails if a URL is invalid, or the credentials or TLS settings cannot be used.
    pub fn agency(&self) -> Result<AgencyClient> {
        self.check_owner()?;
        if self.backend.is_single() {
            return Err(ClusterError::Unsupported(
                "a single server has no agency: use a cluster",
            ));
        }
        self.client()
    }

    /// As [`Self::agency`], but also for a single server.
    pub(super) fn client(&self) -> Result<AgencyClient> {
        let mut agency = lock(&self.agency);
        if let Some(client) = &*agency {
            return Ok(client.clone());
        }

        let given = match &self.hosts {
            Some(hosts) => self.backend.given_agency_within(hosts),
            None => self.backend.given_agency().cloned(),
        };
        let mut client = match given {
            Some(given) => {
                let timeout = self.operation_timeout.unwrap_or(given.timeout());
                given.lend_to(self.control.clone()).with_timeout(timeout)
            }
            None => self.new_agency_client()?,
        };
        let urls = self.backend.known_urls();
        client = client.with_own_servers(urls.iter().filter_map(|url| Endpoint::parse(url).ok()).collect());
        if let Some(hosts) = &self.hosts {
            client = client.restrict_hosts(hosts);
        }
        if self.is_read_only {
            client = client.read_only();
        }
        Ok(agency.insert(client).clone())
    }

    /// Creates a client for all agents.
    fn new_agency_client(&self) -> Result<AgencyClient> {
        let urls = self.agent_urls()?;
        let endpoints = urls.iter().map(|url| Endpoint::parse(url)).collect::<Result<_, _>>()?;
        let defaults = self.backend.client_options()?;
        let options = ClientOptions {
            endpoints,
            timeout: self.operation_timeout.unwrap_or(defaults.timeout),
            ..defaults
        };
        Ok(AgencyClient::new(options, self.control.clone())?)
    }

    /// The URLs of all agents, whatever their states.
    ///
    /// # Errors
    /// [`ClusterError::Forked`], the servers do not start, their owner does not respond, or the deadline passes.
    pub fn agent_urls(&self) -> Result<Vec<String>> {
        self.check_owner()?;
        self.backend.agent_urls(&self.control)
    }

    /// Sends an HTTP request to a server, with the cluster's credentials; redirects are not followed.
    ///
    /// # Errors
    /// There is no such server, or no response.
    pub fn request(
        &self,
        server: &str,
        method: &str,
        path: &str,
        body: Option<&Value>,
        timeout: Duration,
    ) -> Result<Response> {
        let mut request = Request::new(method, path).timeout(timeout);
        if let Some(body) = body {
            request = request
                .header("content-type", "application/json")
                .body(body.to_string());
        }
        self.send(server, request)
    }

    /// As [`Self::request`], for a `GET` without side effects, which is sent again if the connection is lost.
    ///
    /// # Errors
    /// There is no such server, or no response. A server that refuses connections is not waited for.
    pub fn read(&self, server: &str, path: &str, timeout: Duration) -> Result<Response> {
        self.control.with_timeout(timeout, || {
            for _ in 1..MAX_READ_ATTEMPTS {
                match self.request(server, "GET", path, None, timeout) {
                    Err(ClusterError::Request { source, .. }) if source.is_connection_lost() => {}
                    result => return result,
                }
            }
            self.request(server, "GET", path, None, timeout)
        })
    }

    /// As [`Self::request`], with any headers and body. The `url` of the request is a path on the server.
    ///
    /// # Errors
    /// There is no such server, or no response.
    pub fn send(&self, server: &str, request: Request) -> Result<Response> {
        self.send_to(&self.find(server)?, request)
    }

    /// Sends a request to a server that has been looked up already. Adds the cluster's credentials, unless the request
    /// has an `authorization` header.
    ///
    /// A discovered address may lead to another server from here, so the client is told which server to expect.
    pub(crate) fn send_to(&self, server: &Server, mut request: Request) -> Result<Response> {
        request.url = format!("/{}", request.url.trim_start_matches('/'));
        if !request.is_read_only() {
            self.check_writable(&format!("send {} {}", request.method, request.url))?;
        }

        let access = self.backend.access()?;
        request.url.insert_str(0, &server.url);
        if !request.has_header("authorization") {
            request.auth = access.auth.header()?;
        }

        let http = match self.backend.given_agency() {
            Some(agency) => {
                // A coordinator endpoint that the user has given may be a load balancer, so its id is not checked.
                // Neither is that of a harness's server, which may not show it to a user.
                if let Some(identity) = server.identity()
                    && !server.is_of_harness()
                    && let Ok(endpoint) = Endpoint::parse(&server.url)
                    && (server.role != Role::Coordinator || !access.known.is_given(&endpoint))
                {
                    request.recipient = agency.recipient(&endpoint, identity);
                }
                Ok(self.client()?.http().clone())
            }
            // The id is requested once on each connection, so that has to be kept.
            None if Endpoint::parse(&server.url).is_ok_and(|address| access.known.recipient_at(&address).is_some()) => {
                Ok(self.client()?.http().clone())
            }
            None => HttpClient::new(access.http_options()),
        };
        let after_stop = self.observe_request(&request);
        let response = http.and_then(|http| http.send(request, &self.control));
        if let Some(after_stop) = after_stop {
            after_stop(RequestOutcome::of(&response));
        }
        response.map_err(|source| ClusterError::Request {
            server: server.name.clone(),
            source,
        })
    }
}
