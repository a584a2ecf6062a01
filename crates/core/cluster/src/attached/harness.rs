//! Servers that the embedding harness owns, and controls on our request.
//!
//! A harness is a test framework that embeds this library and starts the servers itself. It implements `ServerControl`,
//! which covers only the bare actions. This module adds the steps around them, such as resuming a server before it is
//! stopped, and waiting until it is ready after a restart.

use std::error::Error;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientOptions};
use agencysh_control::RunControl;
use serde_json::{Map, Value};

use super::ClusterDescription;
use super::probe::HarnessProbe;
use crate::server::FIRST_HARNESS_PID;
use crate::{Action, Cluster, ClusterError, Result, Server, State};

/// How a harness kills, stops, restarts, suspends, resumes and separates its own servers. See [`Cluster::attach`].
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

    /// Returns whether the harness provides [`Self::partition`] and [`Self::heal`]. It is asked once.
    fn supports_partitions(&self) -> bool {
        false
    }

    /// Keeps the servers in different groups from reaching each other, even after a restart. This process still has to
    /// reach all of them. Each listed server is in exactly one group, and an earlier partition has been healed.
    ///
    /// # Errors
    /// As [`Self::act`]. [`Self::heal`] is still called later.
    fn partition(&self, _groups: &[Vec<String>]) -> Result<(), Box<dyn Error + Send + Sync>> {
        Err("the harness does not provide `partition`".into())
    }

    /// Ends the partition. It is called only if there is one.
    ///
    /// # Errors
    /// As [`Self::act`].
    fn heal(&self) -> Result<(), Box<dyn Error + Send + Sync>> {
        Err("the harness does not provide `heal`".into())
    }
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
pub fn listed_servers(lists: &Value) -> Result<Vec<Server>> {
    let lists: Map<String, Value> = serde_json::from_value(lists.clone()).map_err(ClusterError::Description)?;
    let mut servers = ClusterDescription::parse(&lists)?.take_servers()?;
    // The working directory may change before a log is read.
    for log in servers.iter_mut().filter_map(|server| server.log_file.as_mut()) {
        *log = std::path::absolute(&*log)
            .map_err(|error| ClusterError::InvalidArgument(format!("log_file '{}': {error}", log.display())))?;
    }
    Ok(servers)
}

impl Cluster {
    /// Attaches to servers that a harness has started, and lets `harness` perform all actions on the `listed` ones.
    /// They keep running when the cluster is dropped, and [`Self::shutdown`] is refused.
    ///
    /// Otherwise this is the cluster that [`Self::discover`] finds with `options`. Returns when each listed server is
    /// ready, or is one that the agency knows to be down. `start_timeout` limits that wait, and the wait after each
    /// restart.
    ///
    /// # Errors
    /// A server is not ready in time.
    pub fn attach(
        mut listed: Vec<Server>,
        options: ClientOptions,
        jwt_secret_file: Option<PathBuf>,
        harness: impl ServerControl + 'static,
        start_timeout: Duration,
    ) -> Result<Self> {
        for (server, pid) in listed.iter_mut().zip(FIRST_HARNESS_PID..) {
            server.pid = Some(pid);
            options.access.record_given(&[Endpoint::parse(&server.url)?]);
        }
        let control = RunControl::default();
        control.obey_cancellation(agencysh_control::OnCancel::FailCall);
        let client = AgencyClient::new(options, control)?;

        let mut backend = HarnessProbe::new(client, start_timeout).wait_for_start(&mut listed)?;
        let mut initial_urls: Vec<_> = backend.last_servers().into_iter().map(|server| server.url).collect();
        initial_urls.retain(|url| Endpoint::parse(url).is_ok_and(|address| backend.agency.may_use(&address)));
        backend.harness = Some(Harness {
            actions: Action::BASIC
                .into_iter()
                .filter(|action| harness.supports(action))
                .collect(),
            has_partitions: harness.supports_partitions(),
            is_partitioned: AtomicBool::new(false),
            control: Box::new(harness),
            listed,
            probe: HarnessProbe::new(backend.agency.clone(), start_timeout),
            initial_urls,
            jwt_secret_file,
        });

        // Servers that were down from the beginning must not be reported as missing later.
        let cluster = Self::from(backend);
        for server in cluster.missing_servers()? {
            cluster.expectations().expect(&server, State::Stopped);
        }
        Ok(cluster)
    }
}

/// The additions of a harness to the cluster of its endpoints.
pub(crate) struct Harness {
    control: Box<dyn ServerControl>,
    /// The actions that the harness supports.
    actions: Vec<Action>,
    pub(crate) has_partitions: bool,
    is_partitioned: AtomicBool,
    /// The servers that it controls.
    listed: Vec<Server>,
    probe: HarnessProbe,
    /// The servers that the cluster had when it was attached. Scripts need no permission to reach them. That does not
    /// hold for later ones, because a script could register any address.
    pub(crate) initial_urls: Vec<String>,
    /// ArangoDB's client tools need the secret as a file.
    pub(crate) jwt_secret_file: Option<PathBuf>,
}

impl Harness {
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

        // The harness may hold locks of its own while it waits.
        let pinned = agencysh_os::fiber::pin();
        self.control.act(&server.name, action).map_err(failed)?;
        drop(pinned);
        if let Some(process) = before
            && !probe.wait_until_gone(server, &process)?
        {
            let problem = format!(
                "the action has returned, but process {} still serves requests",
                process.pid.unwrap_or_default()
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

    pub(crate) fn has_actions(&self) -> bool {
        !self.actions.is_empty()
    }

    pub(crate) fn check_action(&self, action: &Action) -> Result<()> {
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

    /// To the harness, a name that we have made up may mean another server.
    fn listed_server(&self, name: &str) -> Result<&Server> {
        let listed = self.listed.iter().find(|server| server.name == name);
        listed.ok_or_else(|| {
            ClusterError::NotOurs(format!(
                "the harness has not listed {name}: pass its endpoint to `attach`"
            ))
        })
    }

    /// Replaces the partition. The listed servers that are in none of the `groups` form one of their own.
    pub(crate) fn partition(&self, groups: &[Vec<String>]) -> Result<()> {
        for name in groups.iter().flatten() {
            self.listed_server(name)?;
        }
        let names = self.listed.iter().map(|server| server.name.clone());
        let others = names.filter(|name| !groups.iter().any(|group| group.contains(name)));
        let mut groups = [groups, &[others.collect()]].concat();
        groups.retain(|group| !group.is_empty());

        self.heal()?;
        if groups.len() < 2 {
            return Ok(());
        }
        // A partition that fails may have had a part of its effect.
        self.is_partitioned.store(true, Ordering::Relaxed);
        change_network("partition", || self.control.partition(&groups))
    }

    pub(crate) fn heal(&self) -> Result<()> {
        if self.is_partitioned.load(Ordering::Relaxed) {
            change_network("heal", || self.control.heal())?;
            self.is_partitioned.store(false, Ordering::Relaxed);
        }
        Ok(())
    }

    pub(crate) fn act(&self, name: &str, action: &Action, control: &RunControl) -> Result<()> {
        control.check()?;
        let server = self.listed_server(name)?;
        let probe = self.probe.with_control(control);
        match action {
            Action::Stop => self.stop(server, &probe),
            Action::Restart(_) => {
                // This is read first, because only a higher id proves that the new process has registered.
                let reboot_id = probe.reboot_id(server);
                control.check()?;

                self.stop(server, &probe)?;
                self.perform(server, action, &probe)?;
                probe.wait_for_restart(server, reboot_id)
            }
            _ => self.perform(server, action, &probe),
        }
    }
}

/// Calls the method of a harness that has the name `action`.
fn change_network(action: &'static str, call: impl FnOnce() -> Result<(), Box<dyn Error + Send + Sync>>) -> Result<()> {
    let _pinned = agencysh_os::fiber::pin();
    call().map_err(|source| ClusterError::Harness {
        server: "the network".to_owned(),
        action,
        source,
    })
}
