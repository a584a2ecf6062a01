//! Clusters that belong to other processes, as described by a script's `snapshot()`, or by `getStructure()` in
//! ArangoDB's test framework. Their servers can be sent requests and signals, but cannot be restarted.
//!
//! The framework's format is converted to ours when it is parsed. Since a snapshot may be out of date, the state of a
//! server is looked up in the operating system each time that it is needed.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use agencysh_client::http::{HttpClient, Request};
use agencysh_client::{ClientOptions, JwtSecret};
use agencysh_control::RunControl;
use agencysh_os::foreign_process::{ForeignProcess, ForeignStatus};
use agencysh_os::poll;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::backend::no_faults;
use crate::processes::parse_signal;
use crate::topology::known_servers;
use crate::{Action, Backend, Capabilities, Cluster, ClusterError, Result, Role, Server, ServerAccess, State};

/// Time limit for the end of a server after a signal.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);

/// Time limit for asking an agent for its id.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Result of `snapshot()` in scripts. Its files have not been read yet, so a caller can check them first.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClusterSnapshot {
    /// The number of the cluster in the process that has started it. `None` marks a description from the framework.
    instance_count: Option<i64>,
    #[serde(default)]
    options: Map<String, Value>,
    #[serde(default)]
    root_dir: Option<PathBuf>,
    /// The certificate of the authority, if the servers use TLS.
    pub ca_file: Option<PathBuf>,
    arangods: Vec<InstanceSnapshot>,
}

impl ClusterSnapshot {
    /// Reads a result of `snapshot()` in scripts, or of `instanceManager.getStructure()`.
    ///
    /// # Errors
    /// The snapshot is invalid.
    pub fn parse(snapshot: &Map<String, Value>) -> Result<Self> {
        let mut description = Value::from(snapshot.clone());
        let is_from_framework = !snapshot.contains_key("instanceCount");
        if is_from_framework {
            description = from_framework(&description);
        }
        serde_json::from_value(description).map_err(ClusterError::Description)
    }

    /// Returns whether a server has a process id.
    pub fn has_processes(&self) -> bool {
        self.arangods.iter().any(|instance| instance.process().is_some())
    }

    /// The base URLs of the servers.
    pub fn urls(&self) -> Vec<String> {
        self.arangods
            .iter()
            .map(|instance| instance.status.url.clone())
            .collect()
    }

    /// The files and directories that the cluster may read.
    pub fn paths_mut(&mut self) -> impl Iterator<Item = &mut PathBuf> {
        let files = self
            .arangods
            .iter_mut()
            .flat_map(|instance| [&mut instance.status.log_file, &mut instance.jwt_secret_file]);
        files.chain([&mut self.root_dir, &mut self.ca_file]).flatten()
    }

    /// Returns the credentials and trust settings that are named here.
    ///
    /// # Errors
    /// The secret is invalid.
    pub fn access(&self) -> Result<ServerAccess> {
        let secret = self.arangods.iter().find_map(|instance| instance.jwt.as_deref());
        let file = self
            .arangods
            .iter()
            .find_map(|instance| instance.jwt_secret_file.as_deref());

        let secret = match secret {
            // The secret is redacted in snapshots without `with_secrets`.
            Some(secret) if secret != agencysh_logging::secrets::DATA_MASK => Some(JwtSecret::new(secret.as_bytes())?),
            _ => file.map(JwtSecret::from_file).transpose()?,
        };
        Ok(ServerAccess::new(secret, self.ca_file.clone()))
    }

    /// Creates the cluster, without any request to its servers.
    /// Its clients have `options`, apart from the endpoints.
    pub fn attach(self, mut options: ClientOptions, control: RunControl) -> Cluster {
        let number = self.instance_count;
        // The processes that we have started may be gone, and others may have their ports.
        if number.is_some() && self.has_processes() {
            options.access.known = known_servers(self.arangods.iter().map(|instance| &instance.status));
        } else if number.is_some() {
            // An agency may have listed these servers, and it may be the copy of another one.
            let servers = self.arangods.iter().map(|instance| &instance.status);
            let (agents, members): (Vec<_>, Vec<_>) = servers.partition(|server| server.role == Role::Agent);
            options.access.known = known_servers(agents);
            for member in members.into_iter().filter(|member| member.role != Role::Single) {
                if let Some(id) = &member.id {
                    options.access.known.learn_server(id, &member.url);
                }
            }
        }

        let backend = Arc::new(SnapshotCluster {
            snapshot: self,
            options,
        });
        match number {
            Some(number) => Cluster::numbered(backend, control, number),
            None => Cluster::new(backend, control),
        }
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct InstanceSnapshot {
    #[serde(flatten)]
    status: Server,
    up_and_running: bool,
    #[serde(default, rename = "JWT")]
    jwt: Option<String>,
    jwt_secret_file: Option<PathBuf>,
    /// The id that an agent has reported. ArangoDB's test framework does not record the ids of agents.
    #[serde(skip)]
    reported_id: OnceLock<String>,
}

impl InstanceSnapshot {
    /// Process id, unless the server runs inside another process.
    fn process(&self) -> Option<Pid> {
        // A signal to 0 would reach our own process group.
        let pid = i32::try_from(self.status.process_id()?).ok()?;
        if pid > 0 { Some(Pid::from_raw(pid)) } else { None }
    }

    /// The state of its process. If that has gone, the owner may have started another one since the snapshot.
    fn state(&self) -> State {
        if !self.up_and_running {
            return State::Unknown;
        }
        let Some(process) = self.process().and_then(ForeignProcess::find) else {
            return State::Unknown;
        };
        // Another process may have got the pid. The server has its data directory on its command line.
        let data_dir = self.status.data_dir.as_deref();
        if data_dir.and_then(|directory| process.has_argument(directory)) == Some(false) {
            return State::Unknown;
        }

        match process.status() {
            None => State::Unknown,
            Some(ForeignStatus::Stopped) => State::Suspended,
            Some(ForeignStatus::Running) => State::Running,
        }
    }

    fn status(&self) -> Server {
        Server {
            state: self.state(),
            id: self.status.id.as_ref().or(self.reported_id.get()).cloned(),
            ..self.status.clone()
        }
    }
}

/// Converts the description of ArangoDB's test framework to a snapshot. Its names contain ports, as in `agent - 8531`,
/// so the servers get the names that they have in any other cluster, such as `agent1`.
fn from_framework(structure: &Value) -> Value {
    // The supervision counts as enabled unless it is turned off, by a boolean or by a string.
    let supervision = &structure["agencyConfig"]["supervision"];
    let is_supervised = *supervision != json!(false) && supervision != "false";
    let servers = structure["arangods"].as_array().map(Vec::as_slice);
    json!({
        "rootDir": structure["rootDir"],
        "options": {"supervision": is_supervised},
        "arangods": servers.map(servers_from_framework),
    })
}

/// Converts the framework's `arangods`, and numbers the servers of each role from 1.
fn servers_from_framework(servers: &[Value]) -> Vec<Value> {
    let mut counts = HashMap::new();
    let mut converted = Vec::new();
    for server in servers {
        // A missing role is reported later, when the snapshot is deserialized.
        let role = server["instanceRole"].as_str().unwrap_or_default();
        let number = counts.entry(role).or_insert(0);
        *number += 1;
        converted.push(server_from_framework(server, &format!("{role}{number}")));
    }
    converted
}

/// Converts one element of the framework's `arangods`.
fn server_from_framework(server: &Value, name: &str) -> Value {
    const COPIED_KEYS: [&str; 8] = [
        "instanceRole",
        "id",
        "pid",
        "url",
        "endpoint",
        "dataDir",
        "logFile",
        "JWT",
    ];

    // The framework does not keep its own `upAndRunning` up to date.
    let has_ended = server["exitStatus"]["status"]
        .as_str()
        .is_some_and(|status| !["RUNNING", "STOPPED"].contains(&status));
    let mut converted = json!({
        "name": name,
        "upAndRunning": !has_ended && server.get("pid") != Some(&Value::Null),
        "jwtSecretFile": server["args"]["server.jwt-secret-keyfile"],
    });

    for key in COPIED_KEYS {
        if server[key] != "" {
            converted[key] = server[key].clone();
        }
    }
    converted
}

/// The backend for the servers of a snapshot.
struct SnapshotCluster {
    snapshot: ClusterSnapshot,
    options: ClientOptions,
}

impl SnapshotCluster {
    /// Returns the current status of a server. A running agent without a known id is asked for it, until it has told
    /// us.
    fn status(&self, instance: &InstanceSnapshot, control: &RunControl) -> Server {
        let mut server = instance.status();
        let is_running = server.state == State::Running && instance.process().is_some();
        if server.role == Role::Agent && server.id.is_none() && is_running {
            let id = self.request_agent_id(&server, control);
            server.id = id.map(|id| instance.reported_id.get_or_init(|| id).clone());
        }
        server
    }

    /// Returns `None` if the agent does not respond. It must still be listed then, so that it can get signals.
    fn request_agent_id(&self, agent: &Server, control: &RunControl) -> Option<String> {
        let url = format!("{}/_api/agency/config", agent.url);
        let mut request = Request::new("GET", url.as_str()).timeout(PROBE_TIMEOUT);
        request.auth = self.options.access.auth.header().ok()?;

        let response = HttpClient::new(self.options.access.http_options())
            .ok()?
            .send(request, control)
            .ok()?;
        let config: Value = serde_json::from_slice(&response.body).ok()?;
        config["configuration"]["id"].as_str().map(str::to_owned)
    }

    fn process(&self, instance: &str) -> Result<Pid> {
        let instances = &self.snapshot.arangods;
        let running = instances
            .iter()
            .find(|server| server.status.name == instance && server.state() != State::Unknown);
        running.and_then(InstanceSnapshot::process).ok_or_else(|| {
            not_ours(&format!(
                "{instance} is not a running process, so it cannot get a signal"
            ))
        })
    }
}

/// Waits until the process of a server has ended, for at most `STOP_TIMEOUT`.
fn wait_for_end(name: &str, process: ForeignProcess, control: &RunControl) -> Result<()> {
    let has_ended = || process.status().is_none();
    if !poll::until(STOP_TIMEOUT, || has_ended() || control.check().is_err()) {
        return Err(ClusterError::NotEnded {
            name: name.to_owned(),
            seconds: STOP_TIMEOUT.as_secs(),
        });
    }
    if !has_ended() {
        control.check()?;
    }
    Ok(())
}

fn no_restart() -> ClusterError {
    not_ours("only the process that started a server can restart it")
}

fn not_ours(message: &str) -> ClusterError {
    ClusterError::NotOurs(message.to_owned())
}

impl Backend for SnapshotCluster {
    fn root(&self) -> Option<PathBuf> {
        self.snapshot.root_dir.clone()
    }

    fn is_single(&self) -> bool {
        self.snapshot
            .arangods
            .iter()
            .any(|instance| instance.status.role == Role::Single)
    }

    fn known_urls(&self) -> Vec<String> {
        self.snapshot.urls()
    }

    fn jwt_secret(&self) -> Option<String> {
        self.snapshot.arangods.iter().find_map(|instance| instance.jwt.clone())
    }

    fn capabilities(&self) -> Capabilities {
        let option = |key: &str| self.snapshot.options.get(key);
        let instances = &self.snapshot.arangods;
        let has_processes = self.snapshot.has_processes();
        // ArangoDB's test framework always starts an arangod.
        let is_from_framework = self.snapshot.instance_count.is_none();
        let real_servers = if is_from_framework {
            Some(true)
        } else {
            option("arangod").map(|program| !program.is_null())
        };
        Capabilities {
            real_servers,
            supervision: option("supervision").and_then(Value::as_bool),
            signals: has_processes,
            control: has_processes,
            ..Capabilities::of_roles(|role| instances.iter().any(|instance| instance.status.role == role))
        }
    }

    fn options(&self) -> Map<String, Value> {
        self.snapshot.options.clone()
    }

    fn access(&self) -> Result<ServerAccess> {
        Ok(self.options.access.clone())
    }

    fn client_options(&self) -> Result<ClientOptions> {
        Ok(self.options.clone())
    }

    fn servers(&self, control: &RunControl) -> Result<Vec<Server>> {
        Ok(self
            .snapshot
            .arangods
            .iter()
            .map(|instance| self.status(instance, control))
            .collect())
    }

    fn check_action(&self, action: &Action) -> Result<()> {
        match action {
            Action::Restart(_) => Err(no_restart()),
            _ => Ok(()),
        }
    }

    fn act(&self, instance: &str, action: &Action, control: &RunControl) -> Result<()> {
        let pid = self.process(instance)?;
        let (signal, ends_process) = match action {
            Action::Suspend => (Signal::SIGSTOP, false),
            Action::Resume => (Signal::SIGCONT, false),
            Action::Stop => (Signal::SIGTERM, true),
            Action::Kill(number) => (parse_signal(*number)?, true),
            Action::PowerOff => return Err(no_faults()),
            Action::Restart(_) => return Err(no_restart()),
        };

        // The process is looked up first, as it may be gone right after the signal.
        let process = ForeignProcess::find(pid);
        kill(pid, signal).map_err(|error| not_ours(&format!("{instance} cannot get a signal: {error}")))?;

        if ends_process && let Some(process) = process {
            wait_for_end(instance, process, control)?;
        }
        Ok(())
    }

    fn check_shutdown_allowed(&self) -> Result<()> {
        Err(not_ours("only the process that started the cluster can shut it down"))
    }

    fn shutdown(&self, _timeout: Duration, _control: &RunControl) -> Result<()> {
        self.check_shutdown_allowed()
    }
}
