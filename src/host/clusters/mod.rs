//! Backends of clusters: `in_process` and `processes` start servers, `attached` and `snapshot` use those of others.

mod attached;
mod in_process;
mod processes;
mod snapshot;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use processes::LaunchedCluster;
use serde_json::{Map as JsonMap, Value};
use snapshot::SnapshotCluster;

use crate::auth::{JwtSecret, JwtSecretError};
use crate::client::{AgencyClient, ClientAuth, ClientOptions};
use crate::cluster::{
    Backend, LaunchError, LaunchOptions, ProcessClusterError, ProcessExit, ProcessState,
    ServerStatus, program_from_environment,
};
use crate::connection::ConnectionOptions;
use crate::deadline::Deadline;
use crate::host::target::SharedTargetSettings;
use crate::http::{Endpoint, TlsOptions};
use crate::natives::agency::AgencyTarget;
use crate::natives::arango::ArangoTarget;
use crate::natives::cluster::{
    Cluster, ClusterLauncher, ClusterProvider, ClusterSource, Clusters, Crash, InstanceExit,
    InstanceState, InstanceStatus, ServerAccess,
};
use crate::natives::{
    FinalSymlink, NativeContext, NativeContextBuilder, NativeError, NativeResult, Permission,
    with_causes,
};

pub(super) use attached::AttachedCluster;
pub(super) use in_process::InProcessCluster;

impl SharedTargetSettings {
    /// Creates a cluster; its servers are started on first use.
    pub(super) fn create_cluster(&self, mut options: LaunchOptions) -> Arc<dyn ClusterProvider> {
        if options.program.is_none() && program_from_environment().is_none() {
            options.program.clone_from(&self.server_program);
        }
        let timeout = self.operation_timeout;
        match options.backend {
            Backend::Embedded => Arc::new(InProcessCluster::new(options, timeout)),
            Backend::Processes => Arc::new(LaunchedCluster::new(options, timeout)),
        }
    }
}

impl ClusterLauncher for SharedTargetSettings {
    fn launch(
        &self,
        run: &NativeContext,
        options: &JsonMap<String, Value>,
    ) -> NativeResult<Arc<dyn ClusterProvider>> {
        let mut options = LaunchOptions::from_map(options).map_err(|error| {
            let number = if matches!(error, LaunchError::Unsupported { .. }) { 9 } else { 10 };
            NativeError::arango(error.kind(), number, with_causes(&error))
        })?;
        restrict_launch(run, &mut options)?;
        Ok(self.create_cluster(options))
    }

    fn adopt(
        &self,
        run: &NativeContext,
        source: &ClusterSource,
    ) -> NativeResult<Arc<dyn ClusterProvider>> {
        Ok(match source {
            ClusterSource::Map(map) if map.contains_key("arangods") => {
                Arc::new(SnapshotCluster::new(run, map, self.operation_timeout)?)
            }
            source => Arc::new(AttachedCluster::new(Some(run), source, self.operation_timeout)?),
        })
    }
}

/// Applies the restrictions of a run to options that a script has chosen, by `cluster::launch` or in a test file.
pub(super) fn restrict_launch(
    run: &NativeContext,
    options: &mut LaunchOptions,
) -> NativeResult<()> {
    // without `..`: whoever adds an option has to decide whether it needs a permission
    let LaunchOptions {
        backend,
        arangod,
        program,
        arguments,
        jwt_secret_file,
        root,
        output_directory,
        hidden_variables,
        agents: _,
        dbservers: _,
        coordinators: _,
        supervision: _,
        supervision_grace_period: _,
        supervision_ok_threshold: _,
        supervision_frequency: _,
        wait_for_sync: _,
        tls: _,
        name: _,
        ports: _,
        dump_agency_on_error: _,
        dump_agency_on_shutdown: _,
        cleanup: _,
        on_crash: _,
        memory: _,
    } = options;

    // the servers read and write these paths, and follow any link in them
    let has_paths = jwt_secret_file.is_some() || root.is_some();
    let has_command = arangod.is_some() || program.is_some() || !arguments.is_empty();
    if *backend == Backend::Embedded && !has_command && !has_paths {
        return Ok(());
    }
    run.require(Permission::Processes)?;

    let has_output = *output_directory != LaunchOptions::default().output_directory;
    let paths = [jwt_secret_file.as_ref(), root.as_ref(), has_output.then_some(&*output_directory)];
    for path in paths.into_iter().flatten() {
        run.permitted_path(path, FinalSymlink::Follow)?;
    }

    let names = std::env::vars_os().map(|(name, _)| name);
    *hidden_variables =
        names.filter(|name| !run.can_read_variable(&name.to_string_lossy())).collect();
    Ok(())
}

fn cluster_error(error: ProcessClusterError) -> NativeError {
    let number = match error {
        ProcessClusterError::UnknownServer { .. }
        | ProcessClusterError::WrongState { .. }
        | ProcessClusterError::Topology { .. }
        | ProcessClusterError::NoTopology { .. } => 10,
        ProcessClusterError::File { .. } => 2,
        ProcessClusterError::Refused { .. } | ProcessClusterError::NotRunning { .. } => 11,
        _ => 4,
    };
    NativeError::arango(error.kind(), number, with_causes(&error))
}

/// Creates a client for agents with these URLs or endpoints.
fn agency_client(
    endpoints: impl IntoIterator<Item = String>,
    access: &ServerAccess,
    operation_timeout: Option<Duration>,
    deadline: &Deadline,
) -> NativeResult<AgencyClient> {
    let endpoints: Result<Vec<_>, _> =
        endpoints.into_iter().map(|endpoint| Endpoint::parse(&endpoint)).collect();
    let endpoints =
        endpoints.map_err(|error| NativeError::arango(error.kind(), 10, error.to_string()))?;
    let defaults = ClientOptions::default();
    let timeout = operation_timeout.unwrap_or(defaults.timeout);
    let (auth, tls) = (access.auth.clone(), access.tls.clone());
    let options = ClientOptions { endpoints, timeout, auth, tls, ..defaults };
    Ok(AgencyClient::new(options, deadline.clone())?)
}

/// Fails with number 11 if the run may not connect to one of the servers.
fn check_servers<'a>(run: &NativeContext, urls: impl Iterator<Item = &'a str>) -> NativeResult<()> {
    let hosts = run.hosts()?;
    for url in urls {
        let endpoint = Endpoint::parse(url)
            .map_err(|error| NativeError::arango(error.kind(), 10, error.to_string()))?;
        if hosts.as_ref().is_some_and(|hosts| !hosts.contains_endpoint(&endpoint)) {
            return Err(Permission::Network.denied(Some(url)));
        }
    }
    Ok(())
}

/// Authentication with a JWT secret, or none without a secret.
fn secret_auth(secret: Option<Result<JwtSecret, JwtSecretError>>) -> NativeResult<ClientAuth> {
    match secret {
        Some(Ok(secret)) => Ok(ClientAuth::secret(secret)),
        Some(Err(error)) => Err(NativeError::arango(error.kind(), 10, with_causes(&error))),
        None => Ok(ClientAuth::None),
    }
}

/// The options that are set, as a JSON object.
fn options_json(options: &LaunchOptions) -> JsonMap<String, Value> {
    let json = serde_json::to_value(options).unwrap_or_default();
    let mut options = json.as_object().cloned().unwrap_or_default();
    options.retain(|_, value| !value.is_null());
    options
}

fn shut_down_error() -> NativeError {
    NativeError::arango("cluster.wrong_state", 10, "the cluster has been shut down")
}

fn instance_status(status: ServerStatus) -> InstanceStatus {
    let ServerStatus { server, state, exit, was_killed, crash_files } = status;
    InstanceStatus {
        name: server.name,
        role: server.role.to_string(),
        id: Some(server.id).filter(|id| !id.is_empty()),
        pid: Some(i64::from(server.pid)).filter(|pid| *pid != 0),
        url: server.url,
        endpoint: server.endpoint,
        state: instance_state(state),
        exit: exit.map(instance_exit),
        data_dir: Some(server.data),
        log_file: Some(server.log),
        arguments: Vec::new(),
        was_killed,
        crash_files,
    }
}

fn instance_state(state: ProcessState) -> InstanceState {
    match state {
        ProcessState::Running => InstanceState::Running,
        ProcessState::Suspended => InstanceState::Suspended,
        ProcessState::Killed | ProcessState::Ended => InstanceState::Stopped,
        ProcessState::Crashed => InstanceState::Crashed,
    }
}

fn instance_exit(exit: ProcessExit) -> InstanceExit {
    InstanceExit { code: exit.code, signal: exit.signal }
}

/// Converts the status of a crashed server; `None` for others.
fn crash(status: ServerStatus, log: String) -> Option<Crash> {
    let exit = status.exit.unwrap_or_default();
    (status.state == ProcessState::Crashed).then(|| Crash {
        instance: status.server.name,
        pid: i64::from(status.server.pid),
        exit: instance_exit(exit),
        end: exit.to_string(),
        log,
        files: status.crash_files,
    })
}

/// The clusters of a run: the target and those that scripts launch.
pub(super) fn clusters_of_run(
    current: Option<Cluster>,
    settings: &SharedTargetSettings,
) -> Clusters {
    let current = current.map(|cluster| cluster.restrict_hosts(settings.hosts.clone()));
    Clusters::new(current, Arc::new(settings.clone()))
}

/// The clusters of a run whose target is the cluster of a topology file.
pub(super) fn attached_clusters(topology: &Path, settings: &SharedTargetSettings) -> Clusters {
    let source = ClusterSource::File(topology.to_owned());
    let attached = AttachedCluster::new(None, &source, settings.operation_timeout);
    // without the file the agents can still be used, but not the cluster
    clusters_of_run(attached.ok().map(|one| Cluster::new(Arc::new(one))), settings)
}

/// Registers a cluster as the target.
pub(super) fn register(
    context: NativeContextBuilder,
    settings: SharedTargetSettings,
    cluster: Cluster,
) -> NativeContextBuilder {
    let shared = settings.connection_settings();
    let clusters = clusters_of_run(Some(cluster.clone()), &settings);
    let first = {
        let cluster = cluster.clone();
        move |deadline: &_| Ok(settings.with_database(first_server(&cluster, deadline)?))
    };
    let tls = TlsOptions { insecure: true, ca_file: None };
    let connector = Arc::new(move |deadline: &_| cluster.agency(deadline));
    context
        .extension(Arc::new(AgencyTarget::lazy(connector)))
        .extension(Arc::new(ArangoTarget::lazy(Arc::new(first), shared, tls)))
        .extension(Arc::new(clusters))
}

/// The first coordinator, or the first agent if there is none.
fn first_server(cluster: &Cluster, deadline: &Deadline) -> NativeResult<ConnectionOptions> {
    let servers = cluster.provider().instances(deadline)?;
    let first = |role| servers.iter().find(move |server| server.role == role);
    let server = first("coordinator").or_else(|| first("agent"));
    let url = server.map(|server| server.url.clone()).unwrap_or_default();
    let endpoint = Endpoint::parse(&url)
        .map_err(|error| NativeError::internal("cluster.start", error.to_string()))?;
    let auth = cluster.provider().access()?.auth;
    Ok(ConnectionOptions { auth, ..ConnectionOptions::new(endpoint) })
}
