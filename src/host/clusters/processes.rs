//! Clusters of processes that belong to a host: started on first use, stopped with the host.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::lock;
use nix::sys::signal::Signal;
use serde_json::{Map as JsonMap, Value};

use super::{
    agency_client, cluster_error, crash, instance_status, options_json, secret_auth,
    shut_down_error,
};
use crate::auth::JwtSecret;
use crate::client::AgencyClient;
use crate::cluster::{
    ControlCommand, LaunchOptions, OnCrash, ProcessClusterError, UnexpectedExit, WatchedCluster,
};
use crate::deadline::Deadline;
use crate::emulator::temporary_folder;
use crate::http::TlsOptions;
use crate::natives::cluster::{
    Capabilities, ClusterProvider, Crash, InstanceAction, InstanceStatus, ServerAccess,
};
use crate::natives::{NativeError, NativeResult};

/// A cluster of processes.
pub(super) struct LaunchedCluster {
    options: LaunchOptions,
    operation_timeout: Option<Duration>,
    state: Mutex<LaunchState>,
}

#[derive(Default)]
struct LaunchState {
    /// Declared before the folder, so that the servers are stopped first.
    running: Option<Arc<WatchedCluster>>,
    /// Last status and crashes of a cluster that has been shut down.
    ended: Option<(Vec<InstanceStatus>, Vec<Crash>)>,
    root: Option<PathBuf>,
    temporary: Option<tempfile::TempDir>,
}

impl LaunchedCluster {
    pub(super) fn new(options: LaunchOptions, operation_timeout: Option<Duration>) -> Self {
        Self { options, operation_timeout, state: Mutex::default() }
    }

    /// The servers, which are started now unless they run.
    fn start(&self, deadline: &Deadline) -> NativeResult<Arc<WatchedCluster>> {
        let mut state = lock(&self.state);
        if let Some(running) = &state.running {
            return Ok(Arc::clone(running));
        }
        if state.ended.is_some() {
            return Err(shut_down_error());
        }
        let root = match &state.root {
            Some(root) => root.clone(),
            None => {
                let created = self.options.create_root().map_err(cluster_error)?;
                state.temporary = created.1;
                state.root.insert(created.0).clone()
            }
        };
        let options = self.options.cluster_options(&root).map_err(cluster_error)?;
        let on_exit = self.on_exit(deadline);
        let started = WatchedCluster::start(options, &|| deadline.check().is_err(), on_exit);
        if let Err(ProcessClusterError::Interrupted) = started {
            // the next start would take the incomplete data for that of an initialized cluster
            if state.temporary.take().is_some() {
                state.root = None;
            }
            deadline.check()?;
        }
        let running = Arc::new(started.map_err(cluster_error)?);
        Ok(Arc::clone(state.running.insert(running)))
    }

    /// Ends the script after a crash if the options say so.
    fn on_exit(&self, deadline: &Deadline) -> Box<dyn Fn(&UnexpectedExit) + Send + Sync> {
        if self.options.on_crash == OnCrash::Report {
            return Box::new(|_| {});
        }
        let deadline = deadline.clone();
        Box::new(move |exit| {
            if let Some(crash) = crash(exit.status.clone(), exit.log.clone()) {
                deadline.expire_script(crash.to_string());
            }
        })
    }
}

impl Drop for LaunchedCluster {
    fn drop(&mut self) {
        let has_crashed = !self.crashes().is_empty();
        let mut state = lock(&self.state);
        state.running = None;
        if (has_crashed || !self.options.cleanup)
            && let Some(folder) = state.temporary.take()
        {
            // logs and data are needed to find the cause
            temporary_folder::keep(folder);
        }
    }
}

fn instances(running: &WatchedCluster) -> Vec<InstanceStatus> {
    let cluster = running.cluster();
    let with_arguments = |status| {
        let status = instance_status(status);
        let arguments = cluster.arguments(&status.name).unwrap_or_default();
        let arguments = arguments.iter().map(|one| one.to_string_lossy().into_owned()).collect();
        InstanceStatus { arguments, ..status }
    };
    cluster.status().into_iter().map(with_arguments).collect()
}

fn crashes(running: &WatchedCluster) -> Vec<Crash> {
    running.exits().into_iter().filter_map(|exit| crash(exit.status, exit.log)).collect()
}

impl ClusterProvider for LaunchedCluster {
    fn backend(&self) -> &'static str {
        "processes"
    }

    fn is_started(&self) -> bool {
        lock(&self.state).running.is_some()
    }

    fn root(&self) -> Option<PathBuf> {
        lock(&self.state).root.clone()
    }

    fn capabilities(&self) -> Capabilities {
        let real_servers = self.options.arangod.is_some();
        let coordinator_api = self.options.coordinators > 0;
        Capabilities {
            real_servers,
            coordinator_api,
            supervision: self.options.supervision,
            signals: true,
            collections: real_servers && coordinator_api,
            control: true,
            partition: false,
        }
    }

    fn options(&self) -> JsonMap<String, Value> {
        options_json(&self.options)
    }

    fn jwt_secret(&self) -> Option<String> {
        let text = std::fs::read_to_string(self.options.jwt_secret_file.as_ref()?).ok()?;
        Some(text.trim().to_owned())
    }

    fn agency(&self, deadline: &Deadline) -> NativeResult<AgencyClient> {
        let agents = self.start(deadline)?.cluster().topology().agents.into_iter();
        let endpoints = agents.map(|agent| agent.endpoint);
        agency_client(endpoints, &self.access()?, self.operation_timeout, deadline)
    }

    fn access(&self) -> NativeResult<ServerAccess> {
        let secret = self.options.jwt_secret_file.as_ref().map(|file| JwtSecret::from_file(file));
        let ca_file =
            lock(&self.state).running.as_ref().and_then(|one| one.cluster().topology().ca_file);
        let tls = TlsOptions { insecure: false, ca_file };
        Ok(ServerAccess { auth: secret_auth(secret)?, tls })
    }

    fn instances(&self, deadline: &Deadline) -> NativeResult<Vec<InstanceStatus>> {
        if let Some((instances, _)) = &lock(&self.state).ended {
            return Ok(instances.clone());
        }
        Ok(instances(&*self.start(deadline)?))
    }

    fn act(&self, instance: &str, action: InstanceAction, deadline: &Deadline) -> NativeResult<()> {
        let running = self.start(deadline)?;
        let mut cluster = running.cluster();
        match action {
            InstanceAction::Suspend => cluster.control(instance, ControlCommand::Suspend),
            InstanceAction::Resume => cluster.control(instance, ControlCommand::Resume),
            InstanceAction::Stop => cluster.control(instance, ControlCommand::Stop),
            InstanceAction::Kill(number) => cluster.kill(instance, parse_signal(number)?),
            InstanceAction::Restart(arguments) => {
                let arguments: Vec<OsString> = arguments.into_iter().map(Into::into).collect();
                cluster.restart(instance, &arguments, &|| deadline.check().is_err())
            }
        }
        .map_err(cluster_error)
    }

    fn add_dbserver(&self, deadline: &Deadline) -> NativeResult<String> {
        let running = self.start(deadline)?;
        let added = running.cluster().add_dbserver(&|| deadline.check().is_err());
        added.map_err(cluster_error)
    }

    fn crashes(&self) -> Vec<Crash> {
        let state = lock(&self.state);
        match (&state.running, &state.ended) {
            (Some(running), _) => crashes(running),
            (None, Some((_, crashes))) => crashes.clone(),
            (None, None) => Vec::new(),
        }
    }

    fn is_shut_down(&self) -> bool {
        lock(&self.state).ended.is_some()
    }

    fn shutdown(&self, timeout: Duration, deadline: &Deadline) -> NativeResult<()> {
        if self.is_shut_down() {
            return Ok(());
        }
        let running = self.start(deadline)?;
        let crashes = crashes(&running);
        running.cluster().shutdown(timeout);
        let instances = instances(&running);
        let mut state = lock(&self.state);
        state.ended = Some((instances, crashes));
        state.running = None;
        Ok(())
    }
}

pub(super) fn parse_signal(number: i32) -> NativeResult<Signal> {
    Signal::try_from(number)
        .map_err(|_| NativeError::bad_parameter(format!("invalid signal number {number}")))
}
