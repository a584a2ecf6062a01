//! The agents of a scenario.

use std::time::Duration;

use agencysh::cluster::Role;
use agencysh::cluster::processes::{Installation, ServerSettings};
use agencysh::emulator::agent::agent_id;
use agencysh::http::Endpoint;
use serde_json::Value;
use tempfile::TempDir;

use crate::faults::agent::{Agent, home_folder, is_leader};
use crate::server::reserve_ports;
use crate::wait::wait_for;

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
        let address = |_| format!("127.0.0.1:{}", reserve_ports(1));
        let addresses: Vec<String> = (0..options.agents).map(address).collect();
        let endpoints: Vec<String> = addresses.iter().map(|at| format!("tcp://{at}")).collect();
        let indexes = 0..options.agents;
        let data: Vec<_> = indexes
            .clone()
            .map(|n| home_folder(folder.path(), n).join("data"))
            .collect();
        let ids: Vec<String> = data.iter().map(|data| agent_id(data).unwrap()).collect();
        let start = |number: usize| {
            let agent = ServerSettings {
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
            Agent::start(ids[number].clone(), &addresses[number], &agent, options.arguments)
        };
        let agents = indexes.map(start).collect();
        let cluster = Self {
            agents,
            _folder: folder,
        };
        cluster.wait_in_sync();
        cluster
    }

    pub fn endpoints(&self, indexes: &[usize]) -> Vec<Endpoint> {
        let endpoint = |n: &usize| Endpoint::parse(&format!("tcp://{}", self.agents[*n].address));
        indexes.iter().map(|n| endpoint(n).unwrap()).collect()
    }

    /// Returns the indexes of all agents.
    pub fn all(&self) -> Vec<usize> {
        (0..self.agents.len()).collect()
    }

    /// Returns the index of the leader; waits until a majority follows one.
    pub fn leader(&self) -> usize {
        wait_for("a leader", || {
            let responsive = self.all().into_iter().filter(|n| self.agents[*n].is_running());
            let configs: Vec<(usize, Value)> = responsive.filter_map(|n| Some((n, self.agents[n].config()?))).collect();
            let (leader, config) = configs.iter().find(|(_, config)| is_leader(config))?;
            let follow = |(_, other): &&(usize, Value)| other["leaderId"] == config["leaderId"];
            let followers = configs.iter().filter(follow).count();
            (followers * 2 > self.agents.len()).then_some(*leader)
        })
    }

    /// Waits until all agents have the same leader, term and commit index.
    pub fn wait_in_sync(&self) {
        wait_for("all agents in sync", || {
            let configs: Option<Vec<Value>> = self.agents.iter().map(Agent::config).collect();
            let configs = configs?;
            let same = |what: &str| configs.iter().all(|c| c[what] == configs[0][what]);
            let is_in_sync = same("leaderId") && same("commitIndex") && same("term");
            (is_in_sync && configs.iter().any(is_leader)).then_some(())
        });
    }
}
