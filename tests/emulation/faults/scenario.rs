//! A scenario: agents with faults, clients, and checks of their results at the end.

use std::sync::Arc;
use std::time::Duration;

use rand::rngs::StdRng;

use super::{audit, linearizability, seeds};
use crate::faults::clients::{ClientGroup, Clients, connect, keys};
use crate::faults::cluster::{Cluster, ClusterOptions};
use crate::faults::history::{Event, History, Operation, Outcome};
use crate::faults::journal::Journal;
use crate::faults::raft_monitor::RaftMonitor;
use crate::wait::{TIMEOUT, wait_for};

/// Longer than an election.
pub const LONG_TIMEOUT: Duration = Duration::from_secs(8);

/// Clients with this timeout give up during an election, so that the outcome of their writes is unknown.
const SHORT_TIMEOUT: Duration = Duration::from_millis(400);

/// Prints seed, injected faults and logs when it is dropped by a panic.
pub struct Scenario {
    pub cluster: Cluster,
    pub monitor: RaftMonitor,
    pub journal: Journal,
    pub random: StdRng,
    pub history: Arc<History>,
    seed: u64,
    clients: u64,
}

/// Runs a scenario once per seed, each time with new agents.
pub fn run(options: &ClusterOptions<'_>, body: impl Fn(&mut Scenario)) {
    for seed in agencysh_test_setup::seeds(1) {
        let mut scenario = Scenario::new(options, seed);
        body(&mut scenario);
        scenario.verify();
    }
}

impl Scenario {
    fn new(options: &ClusterOptions<'_>, seed: u64) -> Self {
        let journal = Journal::default();
        let cluster = Cluster::start(options);
        journal.log("all agents are running");

        let monitor = RaftMonitor::start(cluster.agents.iter().map(|agent| agent.address.clone()));
        Self {
            cluster,
            monitor,
            journal,
            random: seeds::rng(seed, 0),
            history: Arc::default(),
            seed,
            clients: 0,
        }
    }

    /// Starts clients of all agents, with long and short timeouts.
    pub fn clients(&mut self) -> Clients {
        let endpoints = self.cluster.endpoints(&self.cluster.all());
        let timeouts = vec![LONG_TIMEOUT, LONG_TIMEOUT, LONG_TIMEOUT, SHORT_TIMEOUT, SHORT_TIMEOUT];
        self.start_clients(&ClientGroup { endpoints, timeouts })
    }

    pub fn start_clients(&mut self, group: &ClientGroup) -> Clients {
        let first = self.clients + 1;
        self.clients += group.timeouts.len() as u64;
        Clients::start(&self.history, group, first, &mut self.random)
    }

    /// Returns the number of writes that began after a logical time and have completed, with any outcome.
    pub fn completed_writes(&self, after: u64) -> usize {
        let events = self.history.events();
        events
            .iter()
            .filter(|event| event.id.is_some() && event.begin > after)
            .count()
    }

    /// Returns the successful writes of these clients that began after a logical time.
    pub fn acknowledged(&self, after: u64, clients: &Clients) -> Vec<Event> {
        let mut events = self.history.events();
        events.retain(|event| {
            let is_own = event.begin > after && clients.numbers.contains(&event.client);
            is_own && event.id.is_some() && matches!(event.outcome, Outcome::Applied(_))
        });
        events
    }

    pub fn kill(&mut self, agents: &[usize]) {
        self.journal.log(format!("kill {agents:?}"));
        for agent in agents {
            self.monitor.process_changed(*agent);
            self.cluster.agents[*agent].send_kill();
        }
        // The agents are reaped only after all signals, so that they die at once.
        for agent in agents {
            self.cluster.agents[*agent].reap();
        }
    }

    pub fn restart(&mut self, agents: &[usize]) {
        self.journal.log(format!("restart {agents:?}"));
        for agent in agents {
            self.monitor.process_changed(*agent);
            self.cluster.agents[*agent].restart();
        }
    }

    /// Waits until the agents are in sync, reads all keys, and checks the results of all clients.
    fn verify(&self) {
        self.cluster.wait_in_sync();
        self.journal.log("all agents are in sync");
        self.read_all();

        let agents = self.cluster.agents.iter();
        let states: Vec<_> = agents.map(|agent| wait_for("a state", || agent.state())).collect();
        let events = self.history.events();

        let mut violations = self.monitor.violations();
        violations.extend(audit::violations(&states, &events));
        let resolved = audit::with_known_outcomes(&states, &events);
        violations.extend(linearizability::violations(&resolved));
        assert!(violations.is_empty(), "{}", violations.join("\n"));
    }

    /// Reads all keys and adds the results to the history.
    fn read_all(&self) {
        let client = connect(self.cluster.endpoints(&self.cluster.all()), TIMEOUT);
        let begin = self.history.now();
        let tree = client.read(&["/faults"]).unwrap();
        let end = self.history.now();

        for key in keys() {
            let value = Some(key.content_in(&tree));
            self.history.add(Event {
                client: 0,
                key,
                operation: Operation::Read,
                outcome: Outcome::Applied(value),
                id: None,
                index: None,
                begin,
                end,
            });
        }
    }
}

impl Drop for Scenario {
    #[allow(clippy::print_stderr, reason = "the harness shows it with the failure")]
    fn drop(&mut self) {
        if !std::thread::panicking() {
            return;
        }

        eprintln!("AGENCYSH_TEST_SEED={}\n{}", self.seed, self.journal.text());
        for (number, agent) in self.cluster.agents.iter().enumerate() {
            let sample = self.monitor.last_sample(number);
            eprintln!("agent {number}, {}: {sample}\n{}", agent.id, agent.tail());
        }
    }
}
