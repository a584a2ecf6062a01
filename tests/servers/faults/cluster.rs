//! The agents of a scenario and the links between them.

use std::time::Duration;

use agencysh::cluster::{ServerRole, ServerSettings};
use agencysh::emulator::agent::agent_id;
use agencysh::http::Endpoint;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::faults::agent::{Agent, home_folder, is_leader};
use crate::faults::links::Link;
use crate::server::reserve_ports;
use crate::wait::wait_for;

#[derive(Clone, Copy)]
pub struct ClusterOptions<'a> {
    pub agents: usize,
    /// Set when agents connect through [`Link`]s, which can be partitioned.
    pub has_links: bool,
    /// Minimum and maximum.
    pub election_timeout: (Duration, Duration),
    /// Additional command-line arguments of the agents.
    pub arguments: &'a [&'a str],
}

impl Default for ClusterOptions<'_> {
    fn default() -> Self {
        Self {
            agents: 3,
            has_links: false,
            election_timeout: (Duration::from_millis(300), Duration::from_secs(1)),
            arguments: &[],
        }
    }
}

/// Agents in their own processes, which are killed on drop.
pub struct Cluster {
    pub agents: Vec<Agent>,
    /// By sender and receiver.
    links: Vec<((usize, usize), Link)>,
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
        let mut links = Vec::new();
        if options.has_links {
            for from in indexes.clone() {
                for to in indexes.clone().filter(|to| *to != from) {
                    links.push(((from, to), Link::start(&addresses[to])));
                }
            }
        }
        let data: Vec<_> =
            indexes.clone().map(|n| home_folder(folder.path(), n).join("data")).collect();
        let ids: Vec<String> = data.iter().map(|data| agent_id(data).unwrap()).collect();
        if options.has_links {
            for from in indexes.clone() {
                // agents take the endpoints of the others from this file
                let pool: Vec<(&String, String)> = indexes
                    .clone()
                    .map(|to| {
                        let link = links.iter().find(|(ends, _)| *ends == (from, to));
                        let at = link.map_or(&*addresses[to], |(_, link)| link.address());
                        (&ids[to], format!("tcp://{at}"))
                    })
                    .collect();
                std::fs::write(data[from].join("pool.json"), json!(pool).to_string()).unwrap();
            }
        }
        let start = |number: usize| {
            let agent = ServerSettings {
                role: ServerRole::Agent,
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
        let cluster = Self { agents, links, _folder: folder };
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
        self.leader_among(&self.all())
    }

    /// Returns the index of a leader among these agents; waits until a majority of all agents follows one.
    pub fn leader_among(&self, indexes: &[usize]) -> usize {
        wait_for("a leader", || {
            let responsive = indexes.iter().copied().filter(|n| self.agents[*n].is_responsive());
            let configs: Vec<(usize, Value)> =
                responsive.filter_map(|n| Some((n, self.agents[n].config()?))).collect();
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

    /// Separates these agents from the others by a network partition.
    pub fn isolate(&self, indexes: &[usize]) {
        for ((from, to), link) in &self.links {
            if indexes.contains(from) != indexes.contains(to) {
                link.partition();
            }
        }
    }

    /// Restores all links.
    pub fn heal(&self) {
        for (_, link) in &self.links {
            link.heal();
        }
    }
}
