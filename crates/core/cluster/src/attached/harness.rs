//! Servers that the embedding harness owns, and controls on our request.
//!
//! A harness is a test framework that embeds this library and starts the servers itself. It implements `ServerControl`,
//! which covers only the bare actions. This module adds the steps around them, such as resuming a server before it is
//! stopped, and waiting until it is ready after a restart.

use std::error::Error;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use agencysh_client::http::Endpoint;
use agencysh_client::{ClientAuth, ClientOptions, Discovery};
use agencysh_control::RunControl;
use serde_json::{Map, Value};

use super::probe::HarnessProbe;
use super::{Attached, ClusterDescription, ServerOwner};
use crate::server::FIRST_PSEUDO_PID;
use crate::{Action, Capabilities, Cluster, ClusterError, Result, Role, Server, State};

/// The servers get pseudo process ids, so that JavaScript's `suspendExternal(server.pid)` reaches the harness.
///
/// Their range lies above that of in-process servers, so that the two do not collide.
const FIRST_PID: i64 = 2 * FIRST_PSEUDO_PID;

/// How a harness kills, stops, restarts, suspends and resumes its own servers. See [`Cluster::attach`].
///
/// It is never asked to power a server off, to send a signal other than SIGKILL, or to restart with arguments.
pub trait ServerControl: Send + Sync {
    /// Returns whether the harness provides this action. It is asked once for each, when the cluster is attached.
    fn supports(&self, action: &Action) -> bool;

    /// Performs a supported action on the server with this name, on the thread that has requested it. No deadline or
    /// interrupt ends it.
    ///
    /// `Kill` and `Stop` return once the server has ended. `Restart` starts it with the same endpoint and data, and
    /// need not wait for it. If the harness supports `Stop`, a running server gets that first; otherwise `Restart` has
    /// to end it. A server that does not respond may be suspended, and gets `Resume` before it is stopped or restarted.
    /// The harness may also restart servers by itself, and `Restart` may then find one running.
    ///
    /// An action other than `Resume` fails if pid and uptime show that the same process still serves 10 s later.
    ///
    /// # Errors
    /// Any error. It becomes the source of the caller's error.
    fn act(&self, server: &str, action: &Action) -> Result<(), Box<dyn Error + Send + Sync>>;
}

/// A harness without any action.
impl ServerControl for () {
    fn supports(&self, _action: &Action) -> bool {
        false
    }

    fn act(&self, _server: &str, action: &Action) -> Result<(), Box<dyn Error + Send + Sync>> {
        Err(format!("there is no harness that provides `{}`", action.name()).into())
    }
}

/// Reads the servers in an object with `single`, or with any of the lists `agents`, `dbservers` and `coordinators`.
///
/// # Errors
/// It has another shape.
pub fn listed_servers(lists: &Map<String, Value>) -> Result<Vec<Server>> {
    ClusterDescription::parse(lists)?.take_servers()
}

impl Cluster {
    /// Attaches to servers that a harness has started, and lets `harness` perform all actions on the `listed` ones.
    /// They keep running when the cluster is dropped, and [`Self::shutdown`] is refused.
    ///
    /// The other servers are found at the endpoints of `client`. Returns when each listed server is ready, or is one
    /// that the agency knows to be down. `start_timeout` limits that wait, and the wait after each restart.
    ///
    /// # Errors
    /// A server is not ready in time.
    pub fn attach(
        listed: Vec<Server>,
        mut client: ClientOptions,
        jwt_secret_file: Option<PathBuf>,
        harness: impl ServerControl + 'static,
        start_timeout: Duration,
    ) -> Result<Self> {
        for server in &listed {
            client.access.record_given(&[Endpoint::parse(&server.url)?]);
        }
        let control = RunControl::default();
        control.obey_cancellation(agencysh_control::OnCancel::FailCall);
        let mut attached = Attached {
            servers: listed,
            owner: None,
            launch: None,
            jwt_secret_file,
            access: client.access.clone(),
            client: Some(client.clone()),
        };

        // The probe only sends requests, so it gets a cluster without an owner.
        let probe = HarnessProbe::new(Self::new(Arc::new(attached.clone()), control.clone()), start_timeout);
        let servers = &mut attached.servers;
        let has_role = |role| servers.iter().any(|server| server.role == role);
        let is_single = has_role(Role::Single);
        // Agents and DB-servers have no users.
        let can_ask_each =
            is_single || (has_role(Role::Agent) && !matches!(client.access.auth, ClientAuth::Basic { .. }));
        let mut down = if can_ask_each {
            probe.wait_for_start(servers)?
        } else {
            Vec::new()
        };
        for (server, pid) in servers.iter_mut().zip(FIRST_PID..) {
            server.pid = Some(pid);
        }

        if !can_ask_each || (!is_single && client.discovery != Discovery::Off) {
            let (found, endpoints) = probe.discover()?;
            if !can_ask_each {
                client.endpoints = endpoints;
            }
            down.extend(probe.add_unlisted(servers, found)?);
        }

        attached.client = Some(client);
        attached.owner = Some(Arc::new(HarnessServers {
            actions: Action::BASIC
                .into_iter()
                .filter(|action| harness.supports(action))
                .collect(),
            harness: Box::new(harness),
            servers: attached.servers.clone(),
            probe,
        }));
        let cluster = Self::new(Arc::new(attached), control);
        // Servers that were down from the beginning must not be reported as missing later.
        agencysh_os::lock(&cluster.taken_down).extend(down);
        Ok(cluster)
    }
}

/// A harness as an owner of servers.
struct HarnessServers {
    harness: Box<dyn ServerControl>,
    /// The actions that the harness supports.
    actions: Vec<Action>,
    /// Their states are unknown, because the harness may change them without us.
    servers: Vec<Server>,
    probe: HarnessProbe,
}

impl HarnessServers {
    fn find(&self, name: &str) -> Result<Server> {
        let servers = &self.servers;
        let found = servers.iter().find(|server| server.name == name).cloned();
        found.ok_or_else(|| ClusterError::UnknownServer {
            name: name.to_owned(),
            known: servers.iter().map(|server| server.name.clone()).collect(),
        })
    }

    /// Has the harness perform an action, and fails if that visibly had no effect.
    fn perform(&self, server: &Server, action: &Action, probe: &HarnessProbe) -> Result<()> {
        let failed = |source| ClusterError::Harness {
            server: server.name.clone(),
            action: action.name(),
            source,
        };
        let before = match action {
            Action::Resume => None,
            _ => probe.process(server),
        };

        self.harness.act(&server.name, action).map_err(failed)?;
        if let Some(process) = before
            && !probe.wait_until_gone(server, &process)?
        {
            let problem = format!(
                "the action has returned, but process {} still serves requests",
                process.pid
            );
            return Err(failed(problem.into()));
        }
        Ok(())
    }

    /// Stops a server as far as the harness supports it.
    fn stop(&self, server: &Server, probe: &HarnessProbe) -> Result<()> {
        let server = probe.cluster.observe(server.clone())?;
        // A suspended process would not handle the request to stop.
        if server.state == State::Unreachable && self.actions.contains(&Action::Resume) {
            // This may fail if the server is unresponsive for another reason.
            drop(self.perform(&server, &Action::Resume, probe));
        }
        if server.state.is_alive() && self.actions.contains(&Action::Stop) {
            self.perform(&server, &Action::Stop, probe)?;
        }
        Ok(())
    }
}

impl ServerOwner for HarnessServers {
    fn capabilities(&self, known: Capabilities) -> Capabilities {
        Capabilities {
            control: !self.actions.is_empty(),
            ..known
        }
    }

    fn is_harness(&self) -> bool {
        true
    }

    fn servers(&self, _control: &RunControl) -> Result<Vec<Server>> {
        Ok(self.servers.clone())
    }

    fn check_action(&self, action: &Action) -> Result<()> {
        if !Action::BASIC.contains(action) {
            return Err(ClusterError::Unsupported(
                "the servers of a harness can be killed only with signal 9, and restarted only without arguments",
            ));
        }
        if !self.actions.contains(action) {
            let name = action.name();
            return Err(ClusterError::NotOurs(format!(
                "this run cannot {name} these servers: their harness has to provide `{name}`"
            )));
        }
        Ok(())
    }

    fn act(&self, server: &str, action: &Action, control: &RunControl) -> Result<()> {
        control.check()?;
        let server = self.find(server)?;
        // Only a listed server has a process id. To the harness, a name that we have made up may mean another server.
        if server.pid.is_none() {
            return Err(ClusterError::NotOurs(format!(
                "the harness has not listed {}: pass its endpoint to `attach`",
                server.name
            )));
        }
        let probe = self.probe.with_control(control);
        match action {
            Action::Stop => self.stop(&server, &probe),
            Action::Restart(_) => {
                // This is read first, because only a higher id proves that the new process has registered.
                let reboot_id = probe.reboot_id(&server);
                control.check()?;

                self.stop(&server, &probe)?;
                self.perform(&server, action, &probe)?;
                probe.wait_for_restart(&server, reboot_id)
            }
            _ => self.perform(&server, action, &probe),
        }
    }

    fn check_shutdown_allowed(&self) -> Result<()> {
        Err(ClusterError::NotOurs(
            "only the harness that started the cluster can shut it down".to_owned(),
        ))
    }

    fn shutdown(&self, _control: &RunControl) -> Result<()> {
        self.check_shutdown_allowed()
    }
}
