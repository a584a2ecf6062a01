//! A cluster inside this process: agents with a supervision, DB-servers and coordinators.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tempfile::TempDir;

use super::agency::{AgencyContents, EmbeddedAgency};
use super::servers::{RunningServer, ServerConfig};
use super::{EmbeddedServerStatus, Result, reserve_free_port};
use crate::agent::{Storage, SupervisionConfig};
use crate::coordinator::system_replication_factor;
use crate::member::{MemberConfig, MemberRole, MemberTiming, ShutdownMode};
use crate::partition::port_of;
use crate::{EmulatorError, temporary_folder};

/// Number of servers by role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClusterSize {
    /// Agents; the number has to be odd.
    pub agents: usize,
    /// DB-servers.
    pub dbservers: usize,
    /// Coordinators.
    pub coordinators: usize,
}

impl ClusterSize {
    /// An agency without a cluster.
    pub const fn agents(agents: usize) -> Self {
        Self { agents, dbservers: 0, coordinators: 0 }
    }

    /// Returns whether there are DB-servers or coordinators.
    pub const fn has_members(self) -> bool {
        self.dbservers + self.coordinators > 0
    }
}

/// Configuration of an embedded cluster.
#[derive(Clone, Debug)]
pub struct ClusterConfig {
    /// Supervision; its field `enabled` is ignored.
    pub supervision: SupervisionConfig,
    /// Enables the supervision; by default it is enabled if there are members.
    pub supervised: Option<bool>,
    /// True if agents have data directories, so that they can be restarted.
    pub persistent_agents: bool,
    /// Heartbeat interval of the members.
    pub heartbeat: Duration,
    /// Delays of the members.
    pub timing: MemberTiming,
}

impl Default for ClusterConfig {
    fn default() -> Self {
        Self {
            supervision: SupervisionConfig::default(),
            supervised: None,
            persistent_agents: false,
            heartbeat: Duration::from_secs(1),
            timing: MemberTiming::default(),
        }
    }
}

/// Servers in this process. They end when it is dropped.
pub struct EmbeddedCluster {
    agency: EmbeddedAgency,
    timing: MemberTiming,
    /// Replication factor of the system collections of `_system`.
    system_replication_factor: usize,
    /// Number of DB-servers started so far, for their names.
    dbservers: AtomicUsize,
    /// Contains the data directories.
    data: TempDir,
}

impl EmbeddedCluster {
    /// Starts the servers. Returns when the agency has a leader and its initial contents, all members are
    /// registered and, if there are DB-servers and coordinators, `_system` has its system collections. Without
    /// members there is no supervision.
    ///
    /// # Errors
    /// The number of agents is even, a port cannot be bound, or one of these steps takes more than ten
    /// seconds.
    pub fn start(size: ClusterSize) -> Result<Self> {
        Self::start_configured(size, ClusterConfig::default())
    }

    /// As [`Self::start`], with another configuration.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub fn start_configured(size: ClusterSize, config: ClusterConfig) -> Result<Self> {
        let enabled = config.supervised.unwrap_or(size.has_members());
        let data = temporary_folder::create("").map_err(EmulatorError::DataDirectory)?;
        let contents = AgencyContents::InitialWithHeartbeat(config.heartbeat);
        let agency = EmbeddedAgency::start_configured(size.agents, contents, |agent| {
            if config.persistent_agents {
                agent.storage = Storage::Disk(data.path().join(&agent.id));
            }
            agent.supervision = SupervisionConfig { enabled, ..config.supervision.clone() };
        })?;

        let cluster = Self {
            agency,
            timing: config.timing,
            system_replication_factor: system_replication_factor(size.dbservers),
            dbservers: AtomicUsize::new(0),
            data,
        };
        let dbservers = (0..size.dbservers).map(|_| cluster.next_dbserver());
        let coordinators =
            (1..=size.coordinators).map(|n| (format!("coordinator{n}"), MemberRole::Coordinator));
        let members: Vec<_> = dbservers.chain(coordinators).collect();
        cluster.start_members(members)?;

        if size.dbservers > 0 && size.coordinators > 0 {
            cluster.agency.servers.wait_bootstrapped()?;
        }
        Ok(cluster)
    }

    fn next_dbserver(&self) -> (String, MemberRole) {
        let number = self.dbservers.fetch_add(1, Ordering::Relaxed) + 1;
        (format!("dbserver{number}"), MemberRole::DbServer)
    }

    /// Starts new members at the same time and returns their ids.
    fn start_members(&self, members: Vec<(String, MemberRole)>) -> Result<Vec<String>> {
        let servers = &self.agency.servers;
        let mut starting = Vec::new();
        for (name, role) in members {
            let (port, endpoint) = reserve_free_port()?;
            let listener = port.listen().map_err(EmulatorError::Port)?;
            let mut config = MemberConfig::new(role, endpoint, self.agency.endpoints());
            config.directory = Some(self.data.path().join(&name));
            config.timing = self.timing;
            config.system_replication_factor = Some(self.system_replication_factor);
            config.link = self.agency.network.link_from(&config.endpoint);
            let config = ServerConfig::Member(config);
            let start = servers.runtime.spawn(RunningServer::start(listener, config.clone()));
            starting.push((name, config, port, start));
        }
        let started = starting.into_iter().map(|(name, config, port, start)| {
            let member = servers.run(start)?.map_err(|_| EmulatorError::Stopped)??;
            Ok(servers.add(name, config, port, member))
        });
        // waits for all, even if one fails
        let started: Vec<_> = started.collect();
        started.into_iter().collect()
    }

    /// Starts another DB-server and returns its id.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub fn add_dbserver(&self) -> Result<String> {
        let ids = self.start_members(vec![self.next_dbserver()])?;
        ids.into_iter().next().ok_or(EmulatorError::Stopped)
    }

    /// The agents.
    pub fn agency(&self) -> &EmbeddedAgency {
        &self.agency
    }

    /// All servers, including stopped ones.
    pub fn servers(&self) -> Vec<EmbeddedServerStatus> {
        self.agency.servers.status()
    }

    /// The URLs of the running agents.
    pub fn endpoints(&self) -> Vec<String> {
        self.agency.endpoints()
    }

    /// The URLs of the coordinators.
    pub fn coordinators(&self) -> Vec<String> {
        let coordinators = self.servers().into_iter().filter(|one| one.role == "coordinator");
        coordinators.map(|one| one.url).collect()
    }

    /// Suspends a server, given by id or name, as SIGSTOP does for a process.
    ///
    /// # Errors
    /// Unknown server, or it is not running.
    pub fn suspend(&self, server: &str) -> Result<()> {
        self.agency.servers.suspend(server)
    }

    /// The former name of [`Self::suspend`].
    #[doc(hidden)]
    pub fn pause(&self, server: &str) -> Result<()> {
        self.suspend(server)
    }

    /// Resumes a suspended server.
    ///
    /// # Errors
    /// Unknown server, or it is not suspended.
    pub fn resume(&self, server: &str) -> Result<()> {
        self.agency.servers.resume(server)
    }

    /// Ends a server at once, as SIGKILL does for a process. An agent without a data directory cannot be
    /// restarted after that.
    ///
    /// # Errors
    /// Unknown server, or it is stopped.
    pub fn kill(&self, server: &str) -> Result<()> {
        self.agency.servers.stop(server, None)
    }

    /// Shuts a server down; a member unregisters from the agency.
    ///
    /// # Errors
    /// Unknown server, or it is stopped.
    pub fn stop(&self, server: &str) -> Result<()> {
        self.agency.servers.stop(server, Some(ShutdownMode::KeepRegistered))
    }

    /// Restarts a server with the same id and port; a running one is stopped before. Returns when it serves
    /// clients.
    ///
    /// # Errors
    /// Unknown server, an agent without a data directory, or the server does not start within ten seconds.
    pub fn restart(&self, server: &str) -> Result<()> {
        self.agency.servers.restart(server)
    }

    /// Ends all servers and waits for them.
    pub fn shutdown(self) {
        drop(self);
    }

    /// Partitions the network between groups of servers, which are given by id or name and may be stopped.
    /// All other servers, including later ones, form one more group. An earlier partition is replaced.
    /// Clients outside the cluster reach every server.
    ///
    /// Requests between groups get no response until their timeout.
    ///
    /// # Errors
    /// A server is unknown or named twice; the network does not change then.
    pub fn partition(&self, groups: &[Vec<String>]) -> Result<()> {
        let servers = self.servers();
        let mut named = BTreeSet::new();
        let mut port = |name: &String| {
            let server = servers.iter().find(|server| server.id == *name || server.name == *name);
            let port = server.and_then(|server| port_of(&server.url));
            let port = port.ok_or_else(|| EmulatorError::UnknownServer { id: name.clone() })?;
            match named.insert(port) {
                true => Ok(port),
                false => Err(EmulatorError::DuplicateServer { id: name.clone() }),
            }
        };
        let ports = groups.iter().map(|group| group.iter().map(&mut port).collect());
        let ports = ports.collect::<Result<Vec<Vec<u16>>, _>>()?;
        self.agency.network.partition(ports);
        Ok(())
    }

    /// Ends the partition.
    pub fn heal(&self) {
        self.agency.network.heal();
    }
}
