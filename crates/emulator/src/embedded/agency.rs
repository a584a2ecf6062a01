//! An agency inside this process, in memory or with data directories.

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::Value as Json;
use tokio::task::JoinSet;

use super::running_agent::RunningAgent;
use super::servers::{RunningServer, ServerConfig, Servers};
use super::{Result, reserve_free_port};
use crate::agent::{self, AgentConfig, RaftRole, Storage, SupervisionHandle};
use crate::member::ShutdownMode;
use crate::{EmulatorError, Network, initial_tree};

/// Election timeouts: short, but long enough to prevent elections on a busy machine.
const MIN_PING: Duration = Duration::from_millis(400);
const MAX_PING: Duration = Duration::from_millis(1200);

/// Timeout for the first election.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(10);

/// Contents of a new embedded agency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AgencyContents {
    /// Only the agents' own `.agency`.
    Empty,
    /// The initial tree of a new cluster.
    Initial,
    /// The initial tree with another heartbeat interval for the members.
    InitialWithHeartbeat(Duration),
}

impl AgencyContents {
    fn tree(self) -> Option<Json> {
        let mut tree = initial_tree();
        match self {
            Self::Empty => return None,
            Self::Initial => {}
            Self::InitialWithHeartbeat(interval) => {
                let millis = u64::try_from(interval.as_millis()).unwrap_or(u64::MAX).max(1);
                tree["Sync"]["HeartbeatIntervalMs"] = millis.into();
            }
        }
        Some(tree)
    }
}

/// Agents in this process. They end when it is dropped.
#[derive(Debug)]
pub struct EmbeddedAgency {
    pub(super) servers: Servers,
    /// The network between the servers.
    pub(super) network: Network,
}

impl EmbeddedAgency {
    /// Starts an agency of `agents` agents, waits for a leader and writes the initial tree.
    ///
    /// # Errors
    /// The number of agents is even, a port cannot be bound, or there is no leader within ten seconds.
    pub fn start(agents: usize) -> Result<Self> {
        Self::start_configured(agents, AgencyContents::Initial, |_| {})
    }

    /// As [`Self::start`], with other contents. The closure can change the configuration of each agent.
    ///
    /// # Errors
    /// As [`Self::start`].
    pub fn start_configured(
        agents: usize,
        contents: AgencyContents,
        configure: impl Fn(&mut AgentConfig),
    ) -> Result<Self> {
        let ids = (0..agents).map(|_| format!("AGNT-{}", uuid::Uuid::new_v4()));
        Self::start_agents(ids.collect(), contents, configure)
    }

    /// As [`Self::start_configured`], with data directories below `directory`. A later start there with the
    /// same number of agents continues with their data, on other ports.
    ///
    /// # Errors
    /// As [`Self::start`], or a directory cannot be used.
    pub fn start_in(
        directory: &Path,
        agents: usize,
        contents: AgencyContents,
        configure: impl Fn(&mut AgentConfig),
    ) -> Result<Self> {
        let directories = (1..=agents).map(|n| directory.join(format!("agent-{n}")));
        let agents = directories.map(|directory| Ok((agent::agent_id(&directory)?, directory)));
        let agents: Vec<(String, PathBuf)> = agents.collect::<Result<_>>()?;
        let ids = agents.iter().map(|(id, _)| id.clone()).collect();
        Self::start_agents(ids, contents, |config| {
            if let Some((_, directory)) = agents.iter().find(|(id, _)| *id == config.id) {
                config.storage = Storage::Disk(directory.clone());
                config.wait_for_sync = true;
            }
            configure(config);
        })
    }

    fn start_agents(
        ids: Vec<String>,
        contents: AgencyContents,
        configure: impl Fn(&mut AgentConfig),
    ) -> Result<Self> {
        if ids.len().is_multiple_of(2) {
            return Err(EmulatorError::PoolSize { agents: ids.len() });
        }
        let agency = Self { servers: Servers::new()?, network: Network::default() };
        let (mut listeners, mut pool) = (Vec::new(), Vec::new());
        for id in ids {
            let (port, endpoint) = reserve_free_port()?;
            listeners.push((port.listen().map_err(EmulatorError::Port)?, port));
            pool.push((id, endpoint));
        }
        // the first agent calls the election, so it starts last
        for (index, (listener, port)) in listeners.into_iter().enumerate().rev() {
            let (id, endpoint) = &pool[index];
            let mut config = AgentConfig::new(id, endpoint, pool.clone());
            config.min_ping = MIN_PING;
            config.max_ping = MAX_PING;
            config.wait_for_sync = false;
            config.link = agency.network.link_from(endpoint);
            configure(&mut config);
            let agent = agency.servers.run(RunningAgent::start(listener, config.clone()))??;
            let (name, config) = (format!("agent{}", index + 1), ServerConfig::Agent(config));
            agency.servers.add(name, config, port, RunningServer::Agent(agent));
        }
        let agents = agency.servers.agents(|agent| agent.handle.supervision_handle());
        let initialized = initialize(agents, contents.tree());
        agency
            .servers
            .run(async move { tokio::time::timeout(ELECTION_TIMEOUT, initialized).await })?
            .map_err(|_| EmulatorError::NoLeader { after: ELECTION_TIMEOUT })?;
        agency.servers.agents(RunningAgent::supervise);
        Ok(agency)
    }

    /// The URLs of the running agents.
    pub fn endpoints(&self) -> Vec<String> {
        self.servers.agents(|agent| agent.handle.url().to_owned())
    }

    /// The ids of the running agents, in the order of [`Self::endpoints`].
    pub fn agent_ids(&self) -> Vec<String> {
        self.servers.agents(|agent| agent.handle.id().to_owned())
    }

    /// The id of the current leader.
    pub fn leader_id(&self) -> Option<String> {
        let leaders = self.servers.agents(|agent| match agent.handle.role() {
            RaftRole::Leader { term } => Some((term, agent.handle.id().to_owned())),
            _ => None,
        });
        leaders.into_iter().flatten().max().map(|(_, id)| id)
    }

    /// Stops an agent and waits for its end.
    ///
    /// # Errors
    /// No running agent has this id.
    pub fn stop_agent(&self, id: &str) -> Result<()> {
        self.servers.stop(id, Some(ShutdownMode::KeepRegistered))
    }

    /// Restarts an agent with its data directory and port; a running one is stopped before.
    ///
    /// # Errors
    /// Unknown agent, no data directory, its port is in use, or it does not start.
    pub fn restart_agent(&self, id: &str) -> Result<()> {
        self.servers.restart(id)
    }

    /// Stops all agents and waits for their end.
    pub fn shutdown(self) {
        drop(self);
    }
}

/// Waits for a leader and writes the initial tree through it, unless the agency has one.
async fn initialize(agents: Vec<SupervisionHandle>, tree: Option<Json>) {
    loop {
        let elections =
            agents.iter().cloned().map(|agent| async move { agent.wait_for_leadership().await });
        let mut elections: JoinSet<_> = elections.collect();
        let Some(Ok(Some(leadership))) = elections.join_next().await else { continue };
        match &tree {
            Some(tree) if initial_tree::write(&leadership, tree).await.is_none() => {}
            _ => return,
        }
    }
}
