//! Clusters of other processes: those of `cluster up`, which can be controlled, and servers of which only the
//! endpoints are known.

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Deserialize;
use serde_json::{Map as JsonMap, Value};

use super::{agency_client, check_servers, cluster_error, crash, instance_status, secret_auth};
use crate::auth::JwtSecret;
use crate::client::AgencyClient;
use crate::cluster::{
    ControlCommand, ControlRequest, ServerStatus, Topology, log_tail, send_request,
};
use crate::deadline::Deadline;
use crate::http::{Endpoint, TlsOptions};
use crate::natives::cluster::{
    Capabilities, ClusterProvider, ClusterSource, Crash, InstanceAction, InstanceStatus,
    ServerAccess,
};
use crate::natives::{FinalSymlink, NativeContext, NativeError, NativeResult};

/// A cluster that another process has started.
pub(in crate::host) struct AttachedCluster {
    instances: Vec<InstanceStatus>,
    /// Topology file of a `cluster up` that accepts control requests.
    topology: Option<PathBuf>,
    access: ServerAccess,
    operation_timeout: Option<Duration>,
}

/// Argument of `cluster::adopt`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct ClusterDescription {
    agents: Vec<ServerDescription>,
    #[serde(default)]
    dbservers: Vec<ServerDescription>,
    #[serde(default)]
    coordinators: Vec<ServerDescription>,
    #[serde(default)]
    jwt_secret_file: Option<PathBuf>,
    #[serde(default)]
    ca_file: Option<PathBuf>,
    #[serde(default)]
    insecure: bool,
}

#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum ServerDescription {
    Endpoint(String),
    Server {
        endpoint: String,
        #[serde(default)]
        id: Option<String>,
        #[serde(default)]
        name: Option<String>,
        #[serde(default)]
        pid: Option<i64>,
    },
}

impl ServerDescription {
    fn status(self, role: &str, number: usize) -> NativeResult<InstanceStatus> {
        let (endpoint, id, name, pid) = match self {
            Self::Endpoint(endpoint) => (endpoint, None, None, None),
            Self::Server { endpoint, id, name, pid } => (endpoint, id, name, pid),
        };
        let url = Endpoint::parse(&endpoint)
            .map_err(|error| NativeError::arango(error.kind(), 10, error.to_string()))?
            .url();
        Ok(InstanceStatus {
            name: name.unwrap_or_else(|| format!("{role}{number}")),
            role: role.to_owned(),
            id: id.filter(|id| !id.is_empty()),
            pid,
            endpoint: url.replacen("http://", "tcp://", 1).replacen("https://", "ssl://", 1),
            url,
            ..InstanceStatus::default()
        })
    }
}

impl AttachedCluster {
    /// Without a run there are no restrictions.
    pub(in crate::host) fn new(
        run: Option<&NativeContext>,
        source: &ClusterSource,
        operation_timeout: Option<Duration>,
    ) -> NativeResult<Self> {
        let (instances, topology, mut secret_file, mut tls) = match source {
            ClusterSource::File(path) => Self::read_topology(path)?,
            ClusterSource::Map(map) => Self::read_description(map)?,
        };
        if let Some(run) = run {
            check_servers(run, instances.iter().map(|instance| instance.url.as_str()))?;
            for file in [&mut secret_file, &mut tls.ca_file].into_iter().flatten() {
                *file = run.permitted_path(file, FinalSymlink::Follow)?.into();
            }
            for log in instances.iter().filter_map(|instance| instance.log_file.as_ref()) {
                run.permitted_path(log, FinalSymlink::Follow)?;
            }
        }
        let auth = secret_auth(secret_file.map(|file| JwtSecret::from_file(&file)))?;
        Ok(Self { instances, topology, access: ServerAccess { auth, tls }, operation_timeout })
    }

    fn read_topology(path: &Path) -> NativeResult<AttachedParts> {
        let topology = Topology::read(path).map_err(cluster_error)?;
        let status = |server| instance_status(ServerStatus::running(server));
        let instances = topology.servers().cloned().map(status).collect();
        let tls = TlsOptions { insecure: false, ca_file: topology.ca_file };
        let control = topology.control.map(|_| path.to_owned());
        Ok((instances, control, topology.jwt_secret_file, tls))
    }

    fn read_description(map: &JsonMap<String, Value>) -> NativeResult<AttachedParts> {
        let description: ClusterDescription =
            serde_json::from_value(map.clone().into()).map_err(|error| {
                let message = format!("invalid description of a cluster: {error}");
                NativeError::arango("usage.options", 10, message)
            })?;
        if description.agents.is_empty() {
            return Err(NativeError::bad_parameter("a cluster has at least one agent"));
        }
        let mut instances = Vec::new();
        for (role, servers) in [
            ("agent", description.agents),
            ("dbserver", description.dbservers),
            ("coordinator", description.coordinators),
        ] {
            for (server, number) in servers.into_iter().zip(1..) {
                instances.push(server.status(role, number)?);
            }
        }
        let ClusterDescription { jwt_secret_file, ca_file, insecure, .. } = description;
        Ok((instances, None, jwt_secret_file, TlsOptions { insecure, ca_file }))
    }

    fn control_file(&self) -> NativeResult<&Path> {
        self.topology.as_deref().ok_or_else(|| {
            let message = "these servers cannot be controlled: only their endpoints are known";
            NativeError::arango("cluster.not_ours", 11, message)
        })
    }

    fn send(&self, action: ControlCommand, names: &[&str]) -> NativeResult<Vec<ServerStatus>> {
        let topology = self.control_file()?;
        let names = names.iter().map(|name| (*name).to_owned()).collect();
        send_request(topology, &ControlRequest { action, names }).map_err(cluster_error)
    }
}

/// Instances, topology file for control requests, JWT secret file and TLS settings.
type AttachedParts = (Vec<InstanceStatus>, Option<PathBuf>, Option<PathBuf>, TlsOptions);

impl ClusterProvider for AttachedCluster {
    fn backend(&self) -> &'static str {
        "adopted"
    }

    fn capabilities(&self) -> Capabilities {
        let can_control = self.topology.is_some();
        Capabilities {
            coordinator_api: self.instances.iter().any(|one| one.role == "coordinator"),
            supervision: self.instances.iter().any(|one| one.role != "agent"),
            signals: can_control,
            control: can_control,
            ..Capabilities::default()
        }
    }

    fn agency(&self, deadline: &Deadline) -> NativeResult<AgencyClient> {
        let agents = self.instances.iter().filter(|one| one.role == "agent");
        let urls = agents.map(|one| one.url.clone());
        agency_client(urls, &self.access, self.operation_timeout, deadline)
    }

    fn access(&self) -> NativeResult<ServerAccess> {
        Ok(self.access.clone())
    }

    fn instances(&self, _deadline: &Deadline) -> NativeResult<Vec<InstanceStatus>> {
        if self.topology.is_none() {
            return Ok(self.instances.clone());
        }
        Ok(self.send(ControlCommand::Status, &[])?.into_iter().map(instance_status).collect())
    }

    fn act(&self, instance: &str, action: InstanceAction, _: &Deadline) -> NativeResult<()> {
        let action = match action {
            InstanceAction::Suspend => ControlCommand::Suspend,
            InstanceAction::Resume => ControlCommand::Resume,
            InstanceAction::Kill(9) => ControlCommand::Kill,
            InstanceAction::Restart(arguments) if arguments.is_empty() => ControlCommand::Restart,
            InstanceAction::Stop => ControlCommand::Stop,
            InstanceAction::Kill(_) | InstanceAction::Restart(_) => {
                let message = "`cluster up` supports only signal 9, and restarts without arguments";
                return Err(NativeError::arango("cluster.unsupported", 9, message));
            }
        };
        self.send(action, &[instance]).map(drop)
    }

    fn crashes(&self) -> Vec<Crash> {
        let servers = self.send(ControlCommand::Status, &[]).unwrap_or_default().into_iter();
        let crash = |status: ServerStatus| {
            let log = log_tail(&status.server.log);
            crash(status, log)
        };
        servers.filter_map(crash).collect()
    }

    fn check_shutdown_allowed(&self) -> NativeResult<()> {
        self.control_file().map(drop)
    }

    fn shutdown(&self, _timeout: Duration, _deadline: &Deadline) -> NativeResult<()> {
        self.send(ControlCommand::Down, &[]).map(drop)
    }
}
