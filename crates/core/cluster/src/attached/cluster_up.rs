//! Servers that a `cluster up` owns, and controls on request.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};

use agencysh_client::ConnectionSettings;
use agencysh_control::RunControl;
use agencysh_os::lock;

use super::Attachment;
use crate::processes::{ControlRequest, ServerStatus, log_tail, send_request};
use crate::{Action, ClusterError, Crash, Result, Server, State, Topology};

impl Attachment {
    /// Reads a topology file.
    ///
    /// # Errors
    /// It is missing or invalid, or has a single server that is not running.
    pub fn from_topology(path: &Path) -> Result<Self> {
        let topology = Topology::read(path)?;
        topology.check_single_server(path)?;
        let servers = topology
            .servers()
            .map(|server| Server {
                state: State::Unknown,
                ..ServerStatus::running(server.clone()).into()
            })
            .collect();

        // The servers can be controlled only through the control socket.
        let owner = if topology.control.is_some() {
            Some(Arc::new(ClusterUp {
                path: path.to_owned(),
                topology: topology.clone(),
                last_report: Mutex::default(),
                final_statuses: OnceLock::new(),
                crashes: Mutex::default(),
                earlier_crashes: OnceLock::new(),
            }))
        } else {
            None
        };

        Ok(Self {
            servers,
            settings: ConnectionSettings::default().or_files(topology.jwt_secret_file, topology.ca_file),
            owner,
            launch: topology.launch,
        })
    }
}

/// The `cluster up` process as an owner of servers. It is reached through the control socket in its topology file.
pub(super) struct ClusterUp {
    path: PathBuf,
    /// The content that the file had at first.
    topology: Topology,
    /// The servers in its last response.
    last_report: Mutex<Option<Arc<[Server]>>>,
    /// The response to the shutdown, after which there is no `cluster up` to ask.
    final_statuses: OnceLock<Vec<ServerStatus>>,
    /// The crashes so far. `cluster up` reports one only until the server is restarted.
    crashes: Mutex<Vec<Crash>>,
    /// The process ids of the servers that had crashed according to its first response.
    earlier_crashes: OnceLock<Vec<i64>>,
}

impl ClusterUp {
    /// Sends a request, unless the file has been replaced by that of another cluster.
    fn send(&self, request: &ControlRequest, control: &RunControl) -> Result<Vec<ServerStatus>> {
        let current = Topology::read(&self.path)?;
        // A cluster that is started again on its data has another socket, but the same ids.
        let is_known = |id: &str| !id.is_empty() && self.topology.servers().any(|server| server.id == id);
        if current.control != self.topology.control && !current.servers().any(|server| is_known(&server.id)) {
            let path = self.path.display();
            return Err(ClusterError::NotOurs(format!(
                "'{path}' has become the topology of another cluster"
            )));
        }

        // After a failure, such as that of a restart, the former report may be wrong.
        let response = send_request(&self.path, request, control);
        let statuses = response.as_ref().ok();
        *lock(&self.last_report) = statuses.map(|all| all.iter().cloned().map(Server::from).collect());
        response
    }

    pub(super) fn last_report(&self) -> Option<Arc<[Server]>> {
        lock(&self.last_report).clone()
    }

    fn statuses(&self, control: &RunControl) -> Result<Vec<ServerStatus>> {
        if let Some(statuses) = self.final_statuses.get() {
            return Ok(statuses.clone());
        }

        let statuses = self.send(&ControlRequest::Status, control)?;
        self.earlier_crashes.get_or_init(|| {
            let crashed = statuses.iter().filter(|status| status.state == State::Crashed);
            crashed.map(|status| status.server.pid.into()).collect()
        });
        self.record_crashes(&statuses);
        Ok(statuses)
    }

    fn record_crashes(&self, statuses: &[ServerStatus]) {
        let mut crashes = lock(&self.crashes);
        for status in statuses.iter().filter(|status| status.state == State::Crashed) {
            if !crashes.iter().any(|known| known.pid == i64::from(status.server.pid)) {
                crashes.push(status.clone().into_exit(log_tail(&status.server.log)));
            }
        }
    }

    pub(super) fn is_earlier_crash(&self, crash: &Crash) -> bool {
        self.earlier_crashes.get().is_some_and(|pids| pids.contains(&crash.pid))
    }

    pub(super) fn servers(&self, control: &RunControl) -> Result<Vec<Server>> {
        let mut servers: Vec<_> = self.statuses(control)?.into_iter().map(Server::from).collect();
        servers.sort_by_key(|server| server.role);
        Ok(servers)
    }

    pub(super) fn check_action(&self, action: &Action) -> Result<()> {
        // `cluster up` would wait forever for a server that survives its signal
        if matches!(action, Action::Kill(_)) && *action != Action::KILL {
            return Err(ClusterError::Unsupported("`cluster up` supports only signal 9"));
        }
        Ok(())
    }

    pub(super) fn act(&self, server: &str, action: &Action, control: &RunControl) -> Result<()> {
        let server = server.to_owned();
        // A restart has its own request, which unlike `Act` waits until the server is ready.
        let request = match action.clone() {
            Action::Restart(arguments) => {
                self.crashes(control)?;
                ControlRequest::Restart { server, arguments }
            }
            action => ControlRequest::Act { server, action },
        };
        self.send(&request, control).map(drop)
    }

    pub(super) fn crashes(&self, control: &RunControl) -> Result<Vec<Crash>> {
        self.statuses(control)?;
        Ok(lock(&self.crashes).clone())
    }

    /// `cluster up` applies its own timeout to the servers.
    pub(super) fn shutdown(&self, control: &RunControl) -> Result<()> {
        let statuses = self.send(&ControlRequest::Down, control)?;
        self.record_crashes(self.final_statuses.get_or_init(|| statuses));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixListener;
    use std::time::Duration;

    use super::*;
    use crate::Cluster;

    /// A cluster whose `cluster up` has the socket `control` in `folder`.
    fn attach(folder: &Path, control: RunControl) -> Cluster {
        let path = folder.join("topology.json");
        let topology = serde_json::json!({
            "agents": [], "dbservers": [], "coordinators": [], "control": folder.join("control"),
        });
        std::fs::write(&path, topology.to_string()).unwrap();
        Attachment::from_topology(&path)
            .unwrap()
            .attach(Default::default(), control)
    }

    #[test]
    fn crashes_are_unknown_without_cluster_up() {
        let folder = tempfile::tempdir().unwrap();
        let cluster = attach(folder.path(), RunControl::default());

        assert_eq!(cluster.crashes().unwrap_err().kind(), "cluster.nobody_there");
    }

    #[test]
    fn the_deadline_ends_a_request_to_a_stuck_cluster_up() {
        let folder = tempfile::tempdir().unwrap();
        let _never_accepts = UnixListener::bind(folder.path().join("control")).unwrap();
        let cluster = attach(folder.path(), RunControl::after(Some(Duration::from_millis(10))));

        assert_eq!(cluster.servers().unwrap_err().kind(), "deadline.reached");
    }
}
