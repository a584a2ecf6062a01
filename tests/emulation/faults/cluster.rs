//! The agents of a scenario.

use std::time::Duration;

use agencysh::Role;
use agencysh_client::http::Endpoint;
use agencysh_cluster::processes::{Installation, ServerSettings};
use agencysh_emulator::agent::agent_id;
use serde_json::Value;
use tempfile::TempDir;

use crate::faults::agent::{Agent, home_folder, is_leader};
use crate::server::reserve_ports;
use crate::wait::{wait_for, wait_until};

#[derive(Clone, Copy)]
pub struct ClusterOptions<'a> {
    pub agents: usize,
    /// Minimum and maximum.
    pub election_timeout: (Duration, Duration),
    /// Additional command-line arguments of the agents.
    pub arguments: &'a [&'a str],
}

impl Default for ClusterOptions<'_> {
    fn default() -> Self {
        Self {
            agents: 3,
            election_timeout: (Duration::from_millis(300), Duration::from_secs(1)),
            arguments: &[],
        }
    }
}

/// Agents in their own processes, which are killed on drop.
pub struct Cluster {
    pub agents: Vec<Agent>,
    _folder: TempDir,
}

impl Cluster {
    /// Starts the agents and waits until all know the same leader.
    pub fn start(options: &ClusterOptions<'_>) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let addresses: Vec<String> = (0..options.agents)
            .map(|_| format!("127.0.0.1:{}", reserve_ports(1)))
            .collect();
        let endpoints: Vec<String> = addresses.iter().map(|address| format!("tcp://{address}")).collect();
        let ids: Vec<String> = (0..options.agents)
            .map(|number| agent_id(&home_folder(folder.path(), number).join("data")).unwrap())
            .collect();

        let mut agents = Vec::new();
        for (number, id) in ids.into_iter().enumerate() {
            let settings = ServerSettings {
                installation: Installation::default(),
                role: Role::Agent,
                endpoint: endpoints[number].clone(),
                agents: endpoints.clone(),
                home: home_folder(folder.path(), number),
                jwt_secret_file: None,
                key_file: None,
                supervision: None,
                wait_for_sync: true,
                election_timeout: options.election_timeout,
            };
            agents.push(Agent::start(id, &addresses[number], &settings, options.arguments));
        }

        let cluster = Self {
            agents,
            _folder: folder,
        };
        cluster.wait_in_sync();
        cluster
    }

    pub fn endpoints(&self, indexes: &[usize]) -> Vec<Endpoint> {
        indexes
            .iter()
            .map(|&index| Endpoint::parse(&format!("tcp://{}", self.agents[index].address)).unwrap())
            .collect()
    }

    /// Returns the indexes of all agents.
    pub fn all(&self) -> Vec<usize> {
        (0..self.agents.len()).collect()
    }

    /// Returns the index of the leader; waits until a majority follows one.
    pub fn leader(&self) -> usize {
        wait_for("a leader", || {
            let running = self.agents.iter().enumerate().filter(|(_, agent)| agent.is_running());
            let configs: Vec<(usize, Value)> = running
                .filter_map(|(index, agent)| Some((index, agent.config()?)))
                .collect();

            let (leader, leader_config) = configs.iter().find(|(_, config)| is_leader(config))?;
            let followers = configs
                .iter()
                .filter(|(_, config)| config["leaderId"] == leader_config["leaderId"])
                .count();
            let has_majority = followers * 2 > self.agents.len();
            if has_majority { Some(*leader) } else { None }
        })
    }

    /// Waits until all agents have the same leader, term and commit index.
    pub fn wait_in_sync(&self) {
        wait_until("all agents in sync", || {
            let configs: Option<Vec<Value>> = self.agents.iter().map(Agent::config).collect();
            let Some(configs) = configs else {
                return false;
            };
            let is_in_sync = ["leaderId", "commitIndex", "term"]
                .into_iter()
                .all(|key| configs.iter().all(|config| config[key] == configs[0][key]));
            is_in_sync && configs.iter().any(is_leader)
        });
    }
}
