//! The backend `processes`: servers that are started on first use, and stopped with their cluster.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::JwtSecret;
use agencysh_control::RunControl;
use agencysh_os::{lock, temporary_folder};
use serde_json::{Map, Value};

use super::launch::SECRET_FILE;
use super::{ProcessClusterError, UnexpectedExit, WatchedCluster};
use crate::{
    Action, Backend, BackendKind, Capabilities, ClusterError, Crash, LaunchOptions, OnCrash, Result, Server,
    ServerAccess,
};

/// The phase of a cluster. Before its first use, neither `running` nor `ended` is set; afterwards exactly one is.
#[derive(Default)]
struct LaunchState {
    /// Declared before the directory, so that the servers are stopped first.
    running: Option<Arc<WatchedCluster>>,
    ended: Option<EndedCluster>,
    root: Option<PathBuf>,
    /// Deletes `root` when it is dropped. This is `None` if the user has chosen the directory.
    temporary: Option<tempfile::TempDir>,
}

impl LaunchState {
    /// Returns the directory of the cluster, which is created on the first call.
    fn ensure_root(&mut self, options: &LaunchOptions) -> Result<PathBuf> {
        if let Some(root) = &self.root {
            return Ok(root.clone());
        }
        let (root, temporary) = options.create_root()?;
        self.temporary = temporary;
        self.root = Some(root.clone());
        Ok(root)
    }
}

/// The last status and the crashes of a cluster that has been shut down.
struct EndedCluster {
    servers: Vec<Server>,
    crashes: Vec<Crash>,
}

/// Adapts a `WatchedCluster` to the trait `Backend`, and owns its temporary directory.
pub(crate) struct Processes {
    options: LaunchOptions,
    state: Mutex<LaunchState>,
}

impl Processes {
    pub(crate) fn new(options: LaunchOptions) -> Self {
        Self {
            options,
            state: Mutex::default(),
        }
    }

    /// The servers. They are started first if they are not running yet.
    fn ensure_running(&self, control: &RunControl) -> Result<Arc<WatchedCluster>> {
        let mut state = lock(&self.state);
        if let Some(running) = &state.running {
            return Ok(Arc::clone(running));
        }
        if state.ended.is_some() {
            return Err(ClusterError::ShutDown);
        }

        let root = state.ensure_root(&self.options)?;
        let options = self.options.cluster_options(&root)?;
        let on_exit = self.on_exit(control);
        let started = WatchedCluster::start(options, control, on_exit);

        if let Err(ProcessClusterError::Interrupted) = started {
            // The next start would mistake the incomplete data for an initialized cluster.
            if state.temporary.take().is_some() {
                state.root = None;
            }
            control.check()?;
        }

        let running = Arc::new(started?);
        Ok(Arc::clone(state.running.insert(running)))
    }

    /// Ends the script after a crash if the options say so.
    fn on_exit(&self, control: &RunControl) -> Box<dyn Fn(&UnexpectedExit) + Send + Sync> {
        if self.options.on_crash == OnCrash::Report {
            return Box::new(|_| {});
        }
        let control = control.clone();
        Box::new(move |exit| {
            if let Some(crash) = exit.status.clone().into_crash(exit.log.clone()) {
                control.expire_script(crash.to_string());
            }
        })
    }

    fn recorded_crashes(&self) -> Vec<Crash> {
        if let Some(running) = self.running() {
            return crashes(&running);
        }
        let state = lock(&self.state);
        state
            .ended
            .as_ref()
            .map(|ended| ended.crashes.clone())
            .unwrap_or_default()
    }

    /// The servers, if they are running. The state is not locked while the caller waits for them.
    fn running(&self) -> Option<Arc<WatchedCluster>> {
        lock(&self.state).running.clone()
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        self.close();
    }
}

fn servers(running: &WatchedCluster) -> Vec<Server> {
    running.cluster().status().into_iter().map(Server::from).collect()
}

fn crashes(running: &WatchedCluster) -> Vec<Crash> {
    let exits = running.cluster().exits.clone();
    exits
        .into_iter()
        .filter_map(|exit| exit.status.into_crash(exit.log))
        .collect()
}

/// Returns the deadline, timeout or interrupt that has ended a start, or else its own error.
fn stop_or(error: super::ProcessClusterError, control: &RunControl) -> ClusterError {
    match control.check() {
        Err(stop) => stop.into(),
        Ok(()) => error.into(),
    }
}

impl Backend for Processes {
    fn kind(&self) -> BackendKind {
        BackendKind::Processes
    }

    fn is_single(&self) -> bool {
        self.options.single
    }

    fn is_started(&self) -> bool {
        lock(&self.state).running.is_some()
    }

    fn root(&self) -> Option<PathBuf> {
        lock(&self.state).root.clone()
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities {
            signals: true,
            ..Capabilities::of_launch(&self.options)
        }
    }

    fn options(&self) -> Map<String, Value> {
        self.options.to_map()
    }

    fn jwt_secret(&self) -> Option<String> {
        let text = std::fs::read_to_string(self.jwt_secret_file()?).ok()?;
        Some(text.trim().to_owned())
    }

    fn jwt_secret_file(&self) -> Option<PathBuf> {
        if self.options.jwt_secret.is_some() {
            return Some(self.root()?.join(SECRET_FILE));
        }
        self.options.jwt_secret_file.clone()
    }

    fn agent_urls(&self, control: &RunControl) -> Result<Vec<String>> {
        let topology = self.ensure_running(control)?.cluster().topology();
        Ok(topology.agents.into_iter().map(|agent| agent.url).collect())
    }

    fn known_urls(&self) -> Vec<String> {
        let topology = match self.running() {
            Some(running) => running.cluster().topology(),
            None => return Vec::new(),
        };
        topology.servers().map(|server| server.url.clone()).collect()
    }

    fn access(&self) -> Result<ServerAccess> {
        let secret = self.jwt_secret_file().map(|file| JwtSecret::from_path(&file));
        let ca_file = self.running().and_then(|running| running.cluster().ca_file());
        Ok(ServerAccess::new(secret.transpose()?, ca_file))
    }

    fn servers(&self, control: &RunControl) -> Result<Vec<Server>> {
        if let Some(EndedCluster { servers, .. }) = &lock(&self.state).ended {
            return Ok(servers.clone());
        }
        Ok(servers(&*self.ensure_running(control)?))
    }

    fn act(&self, server: &str, action: &Action, control: &RunControl) -> Result<()> {
        let running = self.ensure_running(control)?;
        let environment = control.environment();
        let Action::Restart(arguments) = action else {
            return environment.unblock(|| running.cluster().act(server, action));
        };

        let restarted = environment.unblock(|| running.cluster().restart(server, arguments, control));
        restarted.map_err(|error| stop_or(error, control))
    }

    fn add_dbserver(&self, control: &RunControl) -> Result<String> {
        if self.options.single {
            return Err(ClusterError::Unsupported(
                "a single server cannot have DB-servers: use a cluster",
            ));
        }

        let running = self.ensure_running(control)?;
        let added = control
            .environment()
            .unblock(|| running.cluster().add_dbserver(control));
        added.map_err(|error| stop_or(error, control))
    }

    fn crashes(&self, _control: &RunControl) -> Result<Vec<Crash>> {
        Ok(self.recorded_crashes())
    }

    fn unexpected_exits(&self, _control: &RunControl) -> Result<Vec<Crash>> {
        let Some(running) = self.running() else {
            return Ok(self.recorded_crashes());
        };
        let exits = running.cluster().exits.clone();
        Ok(exits.into_iter().map(|exit| exit.status.into_exit(exit.log)).collect())
    }

    fn is_shut_down(&self) -> bool {
        lock(&self.state).ended.is_some()
    }

    fn close(&self) {
        let crashes = self.recorded_crashes();
        let mut state = lock(&self.state);
        // This stops the servers, before their directory is kept or deleted.
        state.running = None;
        if let Some(folder) = state.temporary.take()
            && (!crashes.is_empty() || !self.options.cleanup)
        {
            // Logs and data are needed to find the cause.
            temporary_folder::keep(folder);
        }
        state.ended.get_or_insert(EndedCluster {
            servers: Vec::new(),
            crashes,
        });
    }

    fn shutdown(&self, timeout: Duration, control: &RunControl) -> Result<()> {
        if self.is_shut_down() {
            return Ok(());
        }

        let running = self.ensure_running(control)?;
        running.cluster().shutdown(timeout);

        let servers = servers(&running);
        let crashes = crashes(&running);
        let mut state = lock(&self.state);
        state.ended = Some(EndedCluster { servers, crashes });
        state.running = None;
        Ok(())
    }
}
