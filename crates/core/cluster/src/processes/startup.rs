//! Startup of a cluster: first the agents, then the initial content of the agency, then the members.
//!
//! The *members* are the DB-servers and coordinators. Each group of servers goes through the same steps: reserve the
//! ports, spawn the processes, and poll with `wait_ready` until no problem is left. The topology file is written last,
//! so that other programs find it only when the cluster can be used.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::mpsc::Sender;
use std::time::{Duration, Instant};

use agencysh_client::http::Endpoint;
use agencysh_client::{AgencyClient, ClientError, ClientOptions, JwtSecret};
use agencysh_control::RunControl;
use agencysh_model::{copy, paths};
use agencysh_os::atomic_file;
use agencysh_os::directory_lock::{DirectoryLock, LOCK_FILE, LockError};
use agencysh_os::poll;
use agencysh_os::port_reservation::PortReservation;
use serde_json::Value;

use super::certificates::{self, CA_FILE};
use super::control::{ControlSocket, PendingRequest};
use super::installation::Installation;
use super::options::ClusterOptions;
use super::process_cluster::ProcessCluster;
use super::readiness::{PROBE_TIMEOUT, ReadinessProbe};
use super::server::{ServerProcess, UnexpectedExit};
use super::topology::TOPOLOGY_FILE;
use super::{POLL_INTERVAL, ProcessClusterError, Result, control, file_error, import, ports, topology};
use crate::{Role, ServerAccess, TopologyServer, layout};

/// Time limit for the agents, and again for the members, to become ready.
pub(super) const START_TIMEOUT: Duration = Duration::from_secs(60);
/// Time limit for members if the agency lists other members that are not running: the supervision waits almost a
/// minute for them.
const START_TIMEOUT_WITH_MISSING_MEMBERS: Duration = Duration::from_secs(120);
/// Timeout of one write of the initial content.
const IMPORT_TIMEOUT: Duration = Duration::from_secs(60);
/// Retry time of a request while no agent accepts a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// Number of attempts if another process listens on a port between its reservation and the start.
const MAX_START_ATTEMPTS: usize = 3;

impl ProcessCluster {
    /// Starts all servers. Returns when all agents know the leader, the initial content has been written, all
    /// members are ready and the system collections exist; the topology file is written last. Control requests are
    /// sent to `requests`. Ends early when `run` is stopped.
    ///
    /// # Errors
    /// Fails with a [`ProcessClusterError`], after stopping all servers.
    pub(super) fn start(options: ClusterOptions, requests: Sender<PendingRequest>, run: &RunControl) -> Result<Self> {
        let _wait = run.services().begin_wait("the servers to start");
        let mut cluster = Self::prepare(options, requests)?;
        cluster.inspect_arangod(run)?;
        if cluster.options.launch.single {
            cluster.start_single(run)?;
        } else {
            cluster.start_all(run)?;
        }
        Ok(cluster)
    }

    /// Checks files and directories, and creates lock, control socket and certificates.
    fn prepare(mut options: ClusterOptions, requests: Sender<PendingRequest>) -> Result<Self> {
        check_topology_path(&options.topology)?;
        if let Some(file) = &mut options.launch.jwt_secret_file {
            // An unusable secret is reported before any server starts.
            *file = JwtSecret::key_file(file)?;
            JwtSecret::from_file(file)?;
            // The servers have other working directories.
            *file = std::path::absolute(&*file).map_err(file_error(file))?;
        }

        let data = &options.data;
        let lock = DirectoryLock::acquire(data, LOCK_FILE).map_err(|error| match error {
            LockError::InUse { directory } => ProcessClusterError::InUse { data: directory },
            LockError::Io { path, source, .. } => ProcessClusterError::File { path, source },
        })?;

        // The agents have persisted each other's endpoints, which include the protocol.
        let tls = data.join(CA_FILE).exists();
        if ports::are_saved(data) && tls != options.launch.tls {
            return Err(ProcessClusterError::TlsMismatch {
                data: options.data,
                tls,
            });
        }

        let control = ControlSocket::listen(requests)?;
        if options.launch.tls {
            certificates::create(data)?;
        }
        Ok(Self {
            options,
            installation: Installation::default(),
            processes: Vec::new(),
            exits: Vec::new(),
            control,
            _lock: lock,
        })
    }

    /// Finds the program, the version and the directories of a real arangod.
    fn inspect_arangod(&mut self, run: &RunControl) -> Result<()> {
        let Some(arangod) = &self.options.launch.arangod else {
            return Ok(());
        };

        // If the binary is not found, starting it anyway yields the system's error message.
        let found = layout::find_program(arangod, std::env::var_os("PATH").as_deref());
        let program = found.unwrap_or_else(|| arangod.clone());
        self.installation = Installation::inspect(&program, &self.options.launch, run)?;
        // The topology names it for programs with another working directory or another PATH.
        self.options.launch.arangod = Some(std::path::absolute(&program).unwrap_or_else(|_| program.clone()));
        self.options.program = vec![program.into()];
        Ok(())
    }

    fn start_single(&mut self, run: &RunControl) -> Result<()> {
        let servers = [(Role::Single, 1)];
        let fixed = self.options.port_base.map(|port| vec![port]);
        let readiness = self.readiness()?;

        self.retry_if_port_taken(fixed.is_some(), |cluster| {
            let reserved = ports::reserve(&cluster.options, &servers, fixed.as_deref())?;
            cluster.start_servers(&servers, reserved, &[])?;
            cluster.wait_ready(0..1, START_TIMEOUT, run, |processes| {
                let single = &processes[0];
                if readiness.responds(single) {
                    return None;
                }
                Some(format!("{} does not respond", single.name()))
            })
        })?;
        self.write_first_topology()
    }

    fn start_all(&mut self, run: &RunControl) -> Result<()> {
        let has_contents = self.options.contents.is_some();
        if has_contents && (1..=self.options.launch.agents).any(|number| self.agent_has_data(number)) {
            return Err(self.not_empty_error());
        }
        // A dump, or the data of an earlier run, may list members that are not started now.
        let may_miss_members = has_contents || self.agent_has_data(1);

        let may_be_copy = self.agent_has_data(1);

        self.start_agents(run)?;
        if may_be_copy && self.client(IMPORT_TIMEOUT)?.check_not_a_copy().is_err() {
            let data = self.options.data.clone();
            return Err(ProcessClusterError::CopyOfRunning { data });
        }
        // The tree is moved out, but the option stays `Some`, because the coordinators' arguments depend on that.
        if let Some(mut contents) = self.options.contents.as_mut().map(std::mem::take) {
            let client = self.client(IMPORT_TIMEOUT)?;
            if !import::is_agency_empty(&client)? {
                return Err(self.not_empty_error());
            }
            copy::move_addresses(&mut contents);
            copy::mark_cluster_id(&mut contents);
            import::write_tree(&client, &contents)?;
        }

        if self.options.member_count() > 0 {
            let timeout = if may_miss_members {
                START_TIMEOUT_WITH_MISSING_MEMBERS
            } else {
                START_TIMEOUT
            };
            // Real servers take too long to be started one after the other.
            let in_order = !may_miss_members && self.options.launch.arangod.is_none();
            self.start_members(in_order, timeout, run)?;
        }

        if self.options.launch.dbservers > 0 && self.options.launch.coordinators > 0 {
            self.wait_bootstrapped(run)?;
        }
        self.write_first_topology()
    }

    /// Another cluster may have taken the file during the start.
    fn write_first_topology(&self) -> Result<()> {
        let path = &self.options.topology;
        let _turn = lock_folder_of(path);
        check_topology_path(path)?;
        self.write_topology()
    }

    fn agent_has_data(&self, number: usize) -> bool {
        import::has_files(&self.options.data_directory(Role::Agent, number))
    }

    fn not_empty_error(&self) -> ProcessClusterError {
        ProcessClusterError::NotEmpty {
            data: self.options.data.clone(),
        }
    }

    fn start_agents(&mut self, run: &RunControl) -> Result<()> {
        let fixed = ports::fixed_agent_ports(&self.options)?;
        let numbers = 1..=self.options.launch.agents;
        let servers: Vec<_> = numbers.map(|number| (Role::Agent, number)).collect();

        self.retry_if_port_taken(fixed.is_some(), |cluster| {
            let reserved = ports::reserve(&cluster.options, &servers, fixed.as_deref())?;
            let ports: Vec<u16> = reserved.iter().map(PortReservation::port).collect();
            let agents: Vec<String> = ports.iter().map(|port| cluster.options.endpoint(*port)).collect();
            cluster.start_servers(&servers, reserved, &agents)?;
            cluster.wait_leader(run)?;
            ports::save(&cluster.options.data, &ports)
        })
    }

    /// Starts the members and waits until they are ready. With `in_order`, each one starts only when the previous one
    /// of its role has a short name, so that the numbers in both kinds of names agree.
    ///
    /// Unlike agents, members may get new ports each time, because they register their endpoints in the agency.
    fn start_members(&mut self, in_order: bool, timeout: Duration, run: &RunControl) -> Result<()> {
        let servers = self.options.launch.members();
        let offset = self.options.launch.agents;
        let fixed = self
            .options
            .port_base
            .map(|base| ports::consecutive_ports(base, offset, servers.len()));

        self.retry_if_port_taken(fixed.is_some(), |cluster| {
            let reserved = ports::reserve(&cluster.options, &servers, fixed.as_deref())?;
            for (&(role, number), port) in servers.iter().zip(reserved) {
                if in_order && number > 1 {
                    cluster.wait_short_name(role, number - 1, run)?;
                }
                cluster.start_server((role, number), port, &cluster.agents())?;
            }
            let first_process = 0;
            cluster.wait_members(first_process, timeout, run)
        })
    }

    /// Waits until a member has taken its short name, so that the next one, say `dbserver2`, becomes `DBServer0002`.
    fn wait_short_name(&mut self, role: Role, number: usize, run: &RunControl) -> Result<()> {
        let path = match role {
            Role::DbServer => paths::latest_short_id("DBServer"),
            Role::Coordinator => paths::latest_short_id("Coordinator"),
            Role::Agent | Role::Single => return Ok(()),
        };

        let client = self.client(PROBE_TIMEOUT)?;
        self.wait_ready(0..self.processes.len(), START_TIMEOUT, run, |_| {
            let taken = client.wait_until(&path, POLL_INTERVAL, |latest| {
                let latest = latest.and_then(Value::as_u64);
                Ok::<_, ClientError>(latest.is_some_and(|latest| latest >= number as u64))
            });
            match taken {
                Ok(_) => None,
                Err(_) => Some(format!("{role}{number} is not registered")),
            }
        })
    }

    /// Repeats `start` with other ports if a port was taken, unless the ports are fixed.
    fn retry_if_port_taken(&mut self, has_fixed_ports: bool, start: impl Fn(&mut Self) -> Result<()>) -> Result<()> {
        let first = self.processes.len();
        // The last attempt follows the loop, as its error is returned in any case.
        for _ in 1..MAX_START_ATTEMPTS {
            match start(self) {
                Err(ProcessClusterError::PortTaken { .. }) if !has_fixed_ports => {
                    self.remove_processes_from(first);
                }
                result => return result,
            }
        }
        start(self)
    }

    /// Starts the processes of servers, given by role and number, each on its port.
    pub(super) fn start_servers(
        &mut self,
        servers: &[(Role, usize)],
        ports: Vec<PortReservation>,
        agents: &[String],
    ) -> Result<()> {
        for (server, port) in servers.iter().zip(ports) {
            self.start_server(*server, port, agents)?;
        }
        Ok(())
    }

    /// Spawns one server without waiting for it. `agents` are the endpoints of all agents, whether started yet or not.
    fn start_server(&mut self, server: (Role, usize), port: PortReservation, agents: &[String]) -> Result<()> {
        let endpoint = self.options.endpoint(port.port());
        let mut command = self
            .options
            .server_command(&self.installation, server, &endpoint, agents);

        let servers = self.servers_known_to(&command.server, agents);
        let supervision = self.options.launch.is_supervised();
        let info = topology::instance_info(&self.options.data, &servers, supervision);
        command
            .environment
            .push((topology::INSTANCE_INFO_VARIABLE, info.into()));

        self.processes.push(ServerProcess::start(command, port)?);
        Ok(())
    }

    /// Lists the servers for the variable `INSTANCEINFO` of a new server: all agents, and the members up to this one.
    fn servers_known_to(&self, new: &TopologyServer, agents: &[String]) -> Vec<TopologyServer> {
        let mut servers: Vec<TopologyServer> = Vec::new();
        for (endpoint, number) in agents.iter().zip(1..) {
            servers.push(self.options.topology_server((Role::Agent, number), endpoint));
        }
        for member in self.processes.iter().filter(|process| !process.is_agent()) {
            servers.push(member.command.server.clone());
        }
        if new.role != Role::Agent {
            servers.push(new.clone());
        }
        servers
    }

    /// Waits until `find_problem` returns `None` for these processes. Fails if one of them ends, after the timeout, or
    /// if the start is interrupted.
    pub(super) fn wait_ready(
        &mut self,
        processes: Range<usize>,
        timeout: Duration,
        run: &RunControl,
        mut find_problem: impl FnMut(&mut [ServerProcess]) -> Option<String>,
    ) -> Result<()> {
        let processes = &mut self.processes[processes];
        let begin = Instant::now();
        let mut problem = String::new();
        let check = || {
            if let Some(exit) = processes.iter_mut().find_map(ServerProcess::poll_unexpected_exit) {
                return Err(start_error(exit));
            }
            if run.check().is_err() {
                return Err(ProcessClusterError::Interrupted);
            }

            let Some(latest) = find_problem(processes) else {
                return Ok(Some(()));
            };
            run.services().note_seen(|| latest.clone());
            problem = latest;
            Ok(None)
        };

        let is_ready = poll::blocking(POLL_INTERVAL, timeout, check)?;
        let seconds = begin.elapsed().as_secs();
        is_ready.ok_or(ProcessClusterError::NotReady { seconds, problem })
    }

    /// Waits until all agents report the same leader, and sets their server ids.
    fn wait_leader(&mut self, run: &RunControl) -> Result<()> {
        let client = self.client(PROBE_TIMEOUT)?;
        self.wait_ready(0..self.processes.len(), START_TIMEOUT, run, |processes| {
            let health = match client.health() {
                Ok(health) if health.healthy && health.agents.len() == processes.len() => health,
                Ok(health) => {
                    let count = health.agents.len();
                    return Some(format!("{count} agents respond, without a common leader"));
                }
                Err(error) => return Some(error.to_string()),
            };

            for ServerProcess { status, .. } in processes {
                let mut agents = health.agents.iter().map(|member| &member.agent);
                let agent = agents.find(|agent| agent.endpoint == status.server.endpoint);
                status.server.id = agent.map(|agent| agent.id.clone()).unwrap_or_default();
            }
            None
        })
    }

    /// Waits until the members from index `first` on are ready, and sets their server ids.
    pub(super) fn wait_members(&mut self, first: usize, timeout: Duration, run: &RunControl) -> Result<()> {
        let readiness = self.readiness()?;
        self.wait_ready(first..self.processes.len(), timeout, run, |processes| {
            let mut members = processes.iter_mut().filter(|process| !process.is_agent());
            members.find_map(|process| {
                let problem = readiness.problem(process)?;
                Some(format!("{} {problem}", process.name()))
            })
        })
    }

    fn wait_bootstrapped(&mut self, run: &RunControl) -> Result<()> {
        let readiness = self.readiness()?;
        self.wait_ready(0..self.processes.len(), START_TIMEOUT, run, |processes| {
            readiness.bootstrap_problem(processes)
        })
    }

    pub(super) fn readiness(&self) -> Result<ReadinessProbe> {
        let agency = if self.options.launch.single {
            None
        } else {
            Some(self.client(PROBE_TIMEOUT)?)
        };
        ReadinessProbe::new(agency, self.options.launch.is_supervised(), self.access()?)
    }

    /// The endpoints of the agents that have been started.
    pub(super) fn agents(&self) -> Vec<String> {
        let agents = self.processes.iter().filter(|process| process.is_agent());
        agents.map(|agent| agent.status.server.endpoint.clone()).collect()
    }

    fn access(&self) -> Result<ServerAccess> {
        let secret = self.options.launch.jwt_secret_file.as_deref().map(JwtSecret::from_file);
        Ok(ServerAccess::new(secret.transpose()?, self.ca_file()))
    }

    fn client(&self, timeout: Duration) -> Result<AgencyClient> {
        let agents = self.agents();
        let options = ClientOptions {
            endpoints: agents.iter().filter_map(|text| Endpoint::parse(text).ok()).collect(),
            access: self.access()?,
            timeout,
            connect_timeout: CONNECT_TIMEOUT,
            ..ClientOptions::default()
        };
        Ok(AgencyClient::new(options, RunControl::default())?)
    }

    /// Certificate of the authority that signed the server certificates.
    pub(super) fn ca_file(&self) -> Option<PathBuf> {
        if !self.options.launch.tls {
            return None;
        }
        Some(self.options.data.join(CA_FILE))
    }
}

/// Checks that the directory of the topology file exists, and that no running cluster uses the file.
fn check_topology_path(path: &Path) -> Result<()> {
    if atomic_file::is_stream(path) {
        return Ok(());
    }

    // The parent of a bare file name is empty, and stands for the working directory.
    if let Some(folder) = path.parent()
        && !folder.as_os_str().is_empty()
        && !folder.is_dir()
    {
        return Err(ProcessClusterError::NoFolder { path: path.to_owned() });
    }
    if let Err(source) = TOPOLOGY_FILE.check(path) {
        let path = path.to_owned();
        return Err(ProcessClusterError::TopologyOutput { path, source });
    }
    if control::is_running(path) {
        return Err(ProcessClusterError::TopologyInUse { path: path.to_owned() });
    }
    Ok(())
}

/// Locks the directory of a file. Gives up after a second, since other programs may lock it for their own purposes.
fn lock_folder_of(path: &Path) -> Option<std::fs::File> {
    let folder = std::fs::File::open(agencysh_os::atomic_file::parent_folder(path)).ok()?;
    let is_locked = poll::until(Duration::from_secs(1), || folder.try_lock().is_ok());
    if is_locked { Some(folder) } else { None }
}

/// Explains why a server has ended during its start. A port in use has its own error, which allows a retry.
fn start_error(exit: UnexpectedExit) -> ProcessClusterError {
    let UnexpectedExit { status, log } = exit;
    let name = status.server.name;
    let exit = status.exit.unwrap_or_default();
    match port_problem(&log) {
        Some(problem) => ProcessClusterError::PortTaken { name, problem },
        None => ProcessClusterError::EndedAtStart { name, exit, log },
    }
}

/// Searches the end of a server's log for a message that a port is in use.
fn port_problem(log: &str) -> Option<String> {
    let last = log.lines().next_back()?;
    last.find("cannot listen on").map(|start| last[start..].to_owned())
}
