//! Waits for servers that a harness has started. Their responses are all that we can see of them.
//!
//! An agent is ready when it knows a leader. A DB-server or coordinator has to be registered in the agency, and GOOD if
//! there is a supervision. In a cluster with DB-servers, a coordinator also needs the system collections. Without an
//! agent that accepts our credentials, it is enough that a server responds and has joined the cluster.

use std::time::{Duration, Instant};

use agencysh_client::http::{Endpoint, Request};
use agencysh_client::{AgencyClient, ClientAuth};
use agencysh_control::RunControl;
use agencysh_model::{BOOTSTRAP_DONE_SUFFIX, paths};
use agencysh_os::with_causes;
use serde_json::Value;

use crate::discovered::DiscoveredCluster;
use crate::process_identity::ProcessIdentity;
use crate::readiness::member_problem;
use crate::{Backend, Cluster, ClusterError, Result, Role, Server};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
const LISTING_TIMEOUT: Duration = Duration::from_secs(4);
/// The time for an action to take effect after the harness has returned. It may only have sent a signal.
const EFFECT_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const VERSION: &str = "/_api/version";
/// A cheap request that a server refuses while it starts.
const CURRENT_DATABASE: &str = "/_api/database/current";
const AGENT_CONFIG: &str = "/_api/agency/config";

/// A value, or else why the server is not ready, such as "is not registered".
type Readiness<T> = Result<T, String>;

/// The id of a server, and how it was found.
struct Identified {
    id: String,
    /// True if the server does not respond, so that the id comes from the agency.
    is_down: bool,
}

/// Polls the servers of a harness until they are ready, after their first start or a restart.
pub(super) struct HarnessProbe {
    /// The cluster without its harness.
    pub(super) cluster: Cluster,
    timeout: Duration,
}

impl HarnessProbe {
    pub(super) fn new(client: AgencyClient, timeout: Duration) -> Self {
        let cluster = Cluster::of_agency(client);
        Self { cluster, timeout }
    }

    pub(super) fn with_control(&self, control: &RunControl) -> Self {
        Self {
            cluster: self.cluster.with_control(control.clone()),
            timeout: self.timeout,
        }
    }

    /// Waits until each listed server is ready or known to be down, and sets their ids. Returns their cluster.
    pub(super) fn wait_for_start(&self, listed: &mut [Server]) -> Result<DiscoveredCluster> {
        let _wait = self.cluster.control().services().begin_wait("the servers to start");
        let start = Instant::now();
        match listed {
            [single] if single.role == Role::Single => self.wait(single, start, || self.check_serving(single))?,
            // Agents and DB-servers have no users.
            [first, ..] if first.role == Role::Agent && !self.has_user() => self.ask_each(listed, start)?,
            _ => {
                for server in &mut *listed {
                    server.id = Some(self.wait(server, start, || self.ask_cluster_about(server))?);
                }
            }
        }

        let connect = || -> Result<_> {
            let backend = DiscoveredCluster::new(self.cluster.agency()?, listed.to_vec()).connect(None)?;
            backend.servers(self.cluster.control())?;
            Ok(backend)
        };
        let control = self.cluster.control();
        loop {
            let remaining = self.timeout.saturating_sub(start.elapsed());
            match control.with_timeout(remaining.max(REQUEST_TIMEOUT), connect) {
                Err(ClusterError::Agency(error)) if error.is_temporary() && start.elapsed() < self.timeout => {
                    control.sleep(POLL_INTERVAL)?;
                }
                result => return result,
            }
        }
    }

    /// Waits for servers that accept our credentials. The agents must come first.
    fn ask_each(&self, servers: &mut [Server], start: Instant) -> Result<()> {
        let agency = self.agency()?;
        let has_dbservers = servers.iter().any(|server| server.role == Role::DbServer);

        // The agents tell us this, which is why they must come before the other servers.
        let mut is_supervised = false;
        for server in servers {
            let Identified { id, is_down } =
                self.wait(server, start, || self.identify(&agency, server, is_supervised))?;
            server.id = Some(id.clone());
            if is_down {
                continue;
            }

            if server.role == Role::Agent {
                is_supervised = self.wait(server, start, || self.is_supervised(server))?;
            } else {
                self.wait(server, start, || {
                    member_problem(&agency, server.role, &id, is_supervised).map_or(Ok(()), Err)
                })?;
                if server.role == Role::Coordinator && has_dbservers {
                    self.wait(server, start, || check_bootstrap(&agency))?;
                }
            }
        }
        Ok(())
    }

    /// Returns the id of a server that may not tell it to us, but has joined the cluster.
    fn ask_cluster_about(&self, server: &Server) -> Readiness<String> {
        if !self.refuses_our_user(server) {
            let agency = self.agency().map_err(|error| error.to_string())?;
            let is_supervised = true;
            return Ok(self.identify(&agency, server, is_supervised)?.id);
        }

        let limited = self.cluster.control().independent_after(LISTING_TIMEOUT);
        let found = self.cluster.with_control(limited).servers();
        let mut found = found
            .map_err(|error| format!("cannot be looked up: {}", with_causes(&error)))?
            .into_iter();
        let same = found.find(|other| other.url == server.url || other.id == server.id);
        let problem = "is not registered at this endpoint: if it has another one, give its `id`";
        same.and_then(|same| same.id).ok_or(problem.to_owned())
    }

    fn has_user(&self) -> bool {
        self.cluster
            .backend()
            .access()
            .is_ok_and(|access| matches!(access.auth, ClientAuth::Basic { .. }))
    }

    /// Agents and DB-servers have no users, so their refusal is all that a user sees of them.
    fn refuses_our_user(&self, server: &Server) -> bool {
        let request = Request::new("GET", VERSION).timeout(REQUEST_TIMEOUT);
        self.has_user()
            && !server.role.is_frontend()
            && self
                .cluster
                .send_to(server, request)
                .is_ok_and(|response| response.status == 401)
    }

    /// Asks a server for its id, and falls back to the agency in case the server is down.
    fn identify(&self, agency: &AgencyClient, server: &Server, is_supervised: bool) -> Readiness<Identified> {
        match self.request_id(server) {
            Ok(id) => Ok(Identified { id, is_down: false }),
            Err(problem) => match self.id_if_down(agency, server, is_supervised) {
                Some(id) => Ok(Identified { id, is_down: true }),
                None => Err(problem),
            },
        }
    }

    /// Returns the id of a server that has been part of the cluster, and is down now.
    ///
    /// From outside, such a server looks like one that is still starting, or that has failed to start. Only the agency
    /// can tell them apart, because a server that has never started is not registered there.
    fn id_if_down(&self, agency: &AgencyClient, server: &Server, is_supervised: bool) -> Option<String> {
        let is_this_server = |id: &str, endpoint: &str| match &server.id {
            Some(given) => given == id,
            None => Endpoint::parse(endpoint).is_ok_and(|endpoint| endpoint.url() == server.url),
        };

        let id = if server.role == Role::Agent {
            let mut agents = agency.agents().ok()?.into_iter();
            agents.find(|agent| is_this_server(&agent.id, &agent.endpoint))?.id
        } else {
            let tree = agency
                .read(&[paths::REGISTERED_SERVERS, paths::HEALTH, paths::MAINTENANCE])
                .ok()?;
            let mut registered = tree.pointer(paths::REGISTERED_SERVERS)?.as_object()?.iter();
            let (id, _) =
                registered.find(|(id, entry)| is_this_server(id, entry["endpoint"].as_str().unwrap_or_default()))?;

            // A server registers before it serves requests, so the supervision has to agree, if it is active.
            if is_supervised && tree.pointer(paths::MAINTENANCE).is_none() {
                let status = &tree.pointer(&paths::health(id))?["Status"];
                if status != "BAD" && status != "FAILED" {
                    return None;
                }
            }
            id.clone()
        };

        // The server may have come up while we were asking the agency.
        if !self.cluster.observe(server.clone()).ok()?.state.is_down() {
            return None;
        }
        Some(id)
    }

    /// Waits until a server responds with its old id, and has registered again if it had a `reboot_id`.
    pub(super) fn wait_for_restart(&self, server: &Server, reboot_id: Option<i64>) -> Result<()> {
        self.wait(server, Instant::now(), || {
            // A single server has no id.
            if server.role == Role::Single {
                return self.check_serving(server);
            }

            if !self.refuses_our_user(server) {
                let id = self.request_id(server)?;
                if server.id.as_ref() != Some(&id) {
                    return Err(format!("has the new id {id}: restart it with its old data"));
                }
            }
            if let Some(before) = reboot_id
                && self.reboot_id(server).is_none_or(|current| current <= before)
            {
                return Err("is not registered again".to_owned());
            }
            Ok(())
        })
    }

    /// The process that serves requests for a server; `None` if there is none, or it does not say.
    pub(super) fn process(&self, server: &Server) -> Option<ProcessIdentity> {
        Some(self.cluster.ask_for_process(server)).filter(ProcessIdentity::is_conclusive)
    }

    /// Waits for a process to stop serving requests, and returns whether it has.
    pub(super) fn wait_until_gone(&self, server: &Server, process: &ProcessIdentity) -> Result<bool> {
        let control = self.cluster.control();
        let is_gone = || self.process(server).is_none_or(|now| now.replaces(process));
        let has_gone = control.poll_until(POLL_INTERVAL, EFFECT_TIMEOUT, is_gone)?;
        control.check()?;
        Ok(has_gone)
    }

    /// With `--server.early-connections`, a server tells its version while it still refuses all work.
    fn check_serving(&self, server: &Server) -> Readiness<()> {
        self.get(server, VERSION)?;
        if server.role.is_frontend() {
            let response = self
                .cluster
                .send_to(server, Request::new("GET", CURRENT_DATABASE).timeout(REQUEST_TIMEOUT));
            if !response.is_ok_and(|response| response.status != 503) {
                return Err("does not serve requests yet".to_owned());
            }
        }
        Ok(())
    }

    /// The reboot id of a DB-server or coordinator, if the agency responds.
    pub(super) fn reboot_id(&self, server: &Server) -> Option<i64> {
        if server.role == Role::Agent {
            return None;
        }

        let id = server.id.as_deref()?;
        let agency = self.agency().ok()?;
        let reboot_id = agency.get(&paths::reboot_id(id)).ok()?;
        reboot_id?.as_i64()
    }

    /// Repeats `check` until it succeeds, or fails with its last problem. The timeout counts from `start`, so that
    /// several waits can share it.
    fn wait<T>(&self, server: &Server, start: Instant, check: impl Fn() -> Readiness<T>) -> Result<T> {
        let control = self.cluster.control();
        let mut problem = String::new();
        let value = control.poll(POLL_INTERVAL, self.timeout.saturating_sub(start.elapsed()), || {
            let value = check().map_err(|seen| {
                problem = format!("{} {seen}", server.name);
                control.services().note_seen(|| problem.clone());
            });
            Ok::<_, ClusterError>(value.ok())
        })?;

        let seconds = self.timeout.as_secs();
        value.ok_or(ClusterError::NotReady { seconds, problem })
    }

    fn agency(&self) -> Result<AgencyClient> {
        Ok(self.cluster.agency()?.probe(REQUEST_TIMEOUT))
    }

    fn request_id(&self, server: &Server) -> Readiness<String> {
        // A starting server may reveal its id before it serves other requests.
        self.check_serving(server)?;

        let (path, pointer) = match server.role {
            Role::Agent => (AGENT_CONFIG, "/configuration/id"),
            _ => ("/_admin/server/id", "/id"),
        };
        match self.get(server, path)?.pointer(pointer).and_then(Value::as_str) {
            None | Some("") => Err("has no server id yet".to_owned()),
            Some(id) => Ok(id.to_owned()),
        }
    }

    /// Returns whether an agent runs the supervision, once it knows a leader.
    fn is_supervised(&self, agent: &Server) -> Readiness<bool> {
        let config = self.get(agent, AGENT_CONFIG)?;
        if config["leaderId"].as_str().is_none_or(str::is_empty) {
            return Err("knows no leader".to_owned());
        }

        Ok(config["configuration"]["supervision"] == true)
    }

    /// Sends a GET request and returns the body of a successful response, or null if that is not JSON.
    fn get(&self, server: &Server, path: &str) -> Readiness<Value> {
        let response = match self
            .cluster
            .send_to(server, Request::new("GET", path).timeout(REQUEST_TIMEOUT))
        {
            Ok(response) => response,
            Err(ClusterError::Request { source, .. }) => {
                return Err(format!("does not respond: {}", with_causes(&source)));
            }
            Err(error) => return Err(format!("cannot be queried: {}", with_causes(&error))),
        };
        match response.status {
            200 => Ok(serde_json::from_slice(&response.body).unwrap_or_default()),
            401 => {
                let cause = "the JWT secret, the token or the password is missing or wrong, or the clocks differ";
                Err(format!("rejects our credentials: {cause}"))
            }
            status => Err(format!("responds to {path} with status {status}")),
        }
    }
}

fn check_bootstrap(agency: &AgencyClient) -> Readiness<()> {
    match agency.get(paths::BOOTSTRAP) {
        Ok(Some(Value::String(state))) if state.ends_with(BOOTSTRAP_DONE_SUFFIX) => Ok(()),
        _ => Err("has not created the system collections".to_owned()),
    }
}
