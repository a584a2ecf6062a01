//! Probes attached servers for their state and capabilities, which their backend does not know.
//!
//! Their owner may stop or restart them at any time, so nothing is cached. Asking a suspended server takes time, which
//! is why [`Cluster::servers`] does not ask, and leaves their state [unknown](State::Unknown).

use std::io::ErrorKind;
use std::time::Duration;

use agencysh_client::connection::{PATH_SEGMENT, with_database};
use agencysh_client::http::{Endpoint, HttpError, Request, Response};
use percent_encoding::utf8_percent_encode;
use serde_json::Value;

use crate::{Capabilities, Cluster, ClusterError, Result, Role, Server, State};

/// The time that a server gets to respond. It is less if the caller's timeout is near.
pub(crate) const MAX_PROBE_TIMEOUT: Duration = Duration::from_secs(1);
const MIN_PROBE_TIMEOUT: Duration = Duration::from_millis(200);

/// The time that a server gets to show that it was only slow.
pub(crate) const SECOND_PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// The limits of a question that the agency can answer too, only at a higher cost.
const COORDINATOR_TIMEOUT: Duration = Duration::from_millis(500);
const MAX_ASKED_COORDINATORS: usize = 2;

impl Cluster {
    /// As [`Self::servers`], with the states that the servers have now.
    ///
    /// # Errors
    /// As [`Self::servers`].
    pub fn observed_servers(&self) -> Result<Vec<Server>> {
        self.observe_where(|_| true)
    }

    fn observe_where(&self, is_wanted: impl Fn(&Server) -> bool + Sync) -> Result<Vec<Server>> {
        let servers = self.servers()?;
        if servers
            .iter()
            .all(|server| server.state != State::Unknown || !is_wanted(server))
        {
            return Ok(servers);
        }
        let observe = |server| {
            if is_wanted(&server) {
                self.observe(server)
            } else {
                Ok(server)
            }
        };
        self.control()
            .environment()
            .map_concurrently(servers, observe)
            .into_iter()
            .collect()
    }

    /// As [`Self::observed_servers`], but discovered servers are not asked. Their addresses need not work from here,
    /// so a missing response would say nothing about the cluster.
    ///
    /// # Errors
    /// As [`Self::servers`].
    pub fn servers_for_diagnosis(&self) -> Result<Vec<Server>> {
        let are_all_given = self.backend().given_agency().is_none();
        self.observe_where(|server| are_all_given || server.is_of_harness())
    }

    /// Asks the coordinators for the properties of a collection. Returns `None` unless one of them responds promptly.
    ///
    /// A coordinator may lag behind the agency, so the caller has to check them against the Plan.
    ///
    /// # Errors
    /// As [`Self::servers`].
    pub fn probe_collection(&self, database: &str, name: &str) -> Result<Option<Value>> {
        let path = format!(
            "/_api/collection/{}/properties",
            utf8_percent_encode(name, PATH_SEGMENT)
        );
        let path = with_database(database, &path);

        for coordinator in self.likely_coordinators()?.iter().take(MAX_ASKED_COORDINATORS) {
            // Most of the time has to remain for the search in the Plan.
            let remaining = self.control().operation_remaining().unwrap_or(Duration::MAX);
            let timeout = COORDINATOR_TIMEOUT.min(self.control().clamp(remaining) / 4);
            if let Ok(response) = self.send_to(coordinator, Request::new("GET", &path).timeout(timeout))
                && response.status < 500
            {
                return Ok(serde_json::from_slice(&response.body).ok());
            }
        }
        Ok(None)
    }

    /// Lists the coordinators that are worth asking. If all were running at the last report, that is guess enough.
    fn likely_coordinators(&self) -> Result<Vec<Server>> {
        if let Some(report) = self.backend().last_report() {
            let coordinators = report.iter().filter(|server| server.role == Role::Coordinator);
            if coordinators.clone().all(|server| server.state == State::Running) {
                return Ok(coordinators.cloned().collect());
            }
        }

        let mut coordinators = self.servers_with(Role::Coordinator)?;
        coordinators.retain(|server| !server.state.is_down());
        Ok(coordinators)
    }

    /// Asks a server for its state, unless the backend knows it.
    ///
    /// # Errors
    /// The run was stopped.
    pub fn observe(&self, server: Server) -> Result<Server> {
        if server.state != State::Unknown {
            return Ok(server);
        }
        self.observe_within(server, self.probe_timeout())
    }

    fn observe_within(&self, mut server: Server, timeout: Duration) -> Result<Server> {
        let result = self.send_to(&server, Request::new("GET", "/_api/version").timeout(timeout));
        self.control().check()?;
        server.state = match result {
            Ok(response) => self.state_after(Ok(response), &server)?,
            Err(ClusterError::Request { source, .. }) => self.state_after(Err(source), &server)?,
            Err(error) => return Err(error),
        };

        if server.state == State::Running {
            let was_expected = self.expectations().state_of(&server).is_some_and(State::is_alive);
            self.expectations().expect(&server, State::Running);
            if !was_expected {
                self.learn_process(&server);
            }
        }
        Ok(server)
    }

    /// Concludes the state of a server from a probe.
    ///
    /// Only a refused connection proves that it has stopped. Errors that say nothing about the server, such as our own
    /// lack of time, leave the state unknown. After any other error it counts as unreachable.
    pub(crate) fn state_after(&self, probe: Result<Response, HttpError>, server: &Server) -> Result<State> {
        Ok(match probe {
            // Bad Gateway and Gateway Timeout come from a proxy, not from the server.
            Ok(response) if matches!(response.status, 502 | 504) => State::Unreachable,
            Ok(_) => State::Running,
            Err(HttpError::Unreachable { source, .. }) if source.kind() == ErrorKind::ConnectionRefused => {
                // A learnt or mapped address may not lead to the machine of the server at all.
                let access = self.backend().access()?;
                let finds_servers = self.backend().given_agency().is_some();
                let is_learnt = finds_servers && !access.known.is_given(&Endpoint::parse(&server.url)?);
                if is_learnt || access.routing.is_custom() {
                    State::Unreachable
                } else {
                    State::Stopped
                }
            }
            Err(HttpError::Unidentified { .. } | HttpError::NoTimeLeft { .. }) => State::Unknown,
            Err(error) if error.is_permanent() => State::Unknown,
            Err(_) => State::Unreachable,
        })
    }

    /// Returns whether a request to the agency has to fail, because most agents or all our endpoints are down. An
    /// agency that holds an election is not down.
    pub(crate) fn is_agency_down(&self, servers: &[Server]) -> Result<bool> {
        let endpoints = self.agent_urls()?;
        let agents = servers.iter().filter(|server| server.role == Role::Agent).count();
        let is_outage = |down: &[Server]| {
            let down_agents = down.iter().filter(|server| server.role == Role::Agent).count();
            let is_down = |url: &String| down.iter().any(|server| server.url == *url);
            (down_agents > 0 && 2 * down_agents >= agents) || endpoints.iter().all(is_down)
        };

        // The other addresses need not work from here.
        let mut asked = servers.to_vec();
        asked
            .retain(|server| endpoints.contains(&server.url) || (server.role == Role::Agent && server.is_of_harness()));

        // The first round is short, so that one suspended agent does not hold up each listing.
        let suspects = self.down_among(asked, MIN_PROBE_TIMEOUT)?;
        if !is_outage(&suspects) {
            return Ok(false);
        }

        // A server that is merely silent may be behind a slow link. It counts only after a complete second probe.
        let (mut down, silent): (Vec<_>, Vec<_>) = suspects
            .into_iter()
            .partition(|server| server.state == State::Stopped || self.expectations().is_down_on_purpose(server));
        let remaining = self.control().operation_remaining().unwrap_or(Duration::MAX);
        if !is_outage(&down) && remaining > SECOND_PROBE_TIMEOUT {
            down.extend(self.down_among(silent, SECOND_PROBE_TIMEOUT)?);
        }
        Ok(is_outage(&down))
    }

    /// Probes these servers at the same time, and returns those that are down.
    fn down_among(&self, servers: Vec<Server>, timeout: Duration) -> Result<Vec<Server>> {
        let environment = self.control().environment();
        let observed = environment.map_concurrently(servers, |server| self.observe_within(server, timeout));
        let mut down = observed.into_iter().collect::<Result<Vec<_>>>()?;
        down.retain(|server| server.state.is_down());
        Ok(down)
    }

    /// The attached servers that are down, apart from those that were taken down through this cluster.
    ///
    /// # Errors
    /// As [`Self::servers`].
    pub fn missing_servers(&self) -> Result<Vec<Server>> {
        if self.backend().kind() != crate::BackendKind::Attached {
            return Ok(Vec::new());
        }
        let mut unknown = self.servers()?;
        unknown.retain(|server| server.state == State::Unknown);

        let mut missing = self.down_among(unknown, self.probe_timeout())?;
        missing.retain(|server| !self.expectations().is_down_on_purpose(server));
        Ok(missing)
    }

    /// The capabilities of the backend, completed with what the servers say about themselves.
    pub fn capabilities(&self) -> Capabilities {
        // A discovered cluster has the capabilities of the servers that it has last listed, so it lists them first.
        let listed = self.backend().given_agency().map(|_| self.servers());
        let mut capabilities = self.backend().capabilities();
        capabilities.control &= self.may_control();
        capabilities.partitions &= self.may_control();
        if self.backend().is_single() {
            capabilities.supervision = Some(false);
        }
        if capabilities.real_servers.is_some() && capabilities.supervision.is_some() {
            return capabilities;
        }

        // The first server that answers a question settles it. If none does, the capability stays unknown.
        for server in listed.unwrap_or_else(|| self.servers()).unwrap_or_default() {
            if capabilities.real_servers.is_none() {
                let Some(version) = self.get_json(&server, "/_api/version?details=true") else {
                    continue;
                };
                // Only the emulator lists `agencysh-version` among its details.
                let details = version["details"].as_object();
                capabilities.real_servers = details.map(|details| !details.contains_key("agencysh-version"));
            }
            if capabilities.supervision.is_none()
                && server.role == Role::Agent
                && let Some(config) = self.get_json(&server, "/_api/agency/config")
            {
                capabilities.supervision = config["configuration"]["supervision"].as_bool();
            }
        }
        capabilities
    }

    pub(crate) fn get_json(&self, server: &Server, path: &str) -> Option<Value> {
        let request = Request::new("GET", path).timeout(self.probe_timeout());
        let response = self.send_to(server, request).ok()?;
        serde_json::from_slice(&response.body).ok()
    }

    /// A quarter of the caller's remaining time, within fixed bounds.
    fn probe_timeout(&self) -> Duration {
        let share = self
            .control()
            .operation_remaining()
            .map_or(MAX_PROBE_TIMEOUT, |remaining| remaining / 4);
        share.clamp(MIN_PROBE_TIMEOUT, MAX_PROBE_TIMEOUT)
    }
}
