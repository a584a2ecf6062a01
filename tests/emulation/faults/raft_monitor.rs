//! Polls all agents: terms never decrease, nor do commit indexes while a process runs.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use agencysh_os::lock;

use crate::faults::agent::fetch_config;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

struct MonitoredAgent {
    address: String,
    /// Incremented when the process is killed or started; samples taken during a change are dropped.
    process_count: AtomicU64,
    last: Mutex<Option<Sample>>,
}

#[derive(Clone, Debug)]
struct Sample {
    process_count: u64,
    term: u64,
    commit_index: u64,
    text: String,
}

/// Polls each agent on its own thread until it is dropped.
pub struct RaftMonitor {
    agents: Vec<Arc<MonitoredAgent>>,
    violations: Arc<Mutex<Vec<String>>>,
    is_stopped: Arc<AtomicBool>,
    threads: Vec<JoinHandle<()>>,
}

impl RaftMonitor {
    pub fn start(addresses: impl Iterator<Item = String>) -> Self {
        let agents: Vec<_> = addresses.map(MonitoredAgent::new).map(Arc::new).collect();
        let violations = Arc::<Mutex<Vec<String>>>::default();
        let is_stopped = Arc::<AtomicBool>::default();

        let mut threads = Vec::new();
        for agent in &agents {
            let agent = Arc::clone(agent);
            let violations = Arc::clone(&violations);
            let is_stopped = Arc::clone(&is_stopped);
            threads.push(thread::spawn(move || {
                while !is_stopped.load(Ordering::Relaxed) {
                    agent.sample(&violations);
                    thread::sleep(POLL_INTERVAL);
                }
            }));
        }

        Self {
            agents,
            violations,
            is_stopped,
            threads,
        }
    }

    /// Must be called before an agent is killed or started.
    pub fn process_changed(&self, agent: usize) {
        self.agents[agent].process_count.fetch_add(1, Ordering::SeqCst);
    }

    pub fn violations(&self) -> Vec<String> {
        lock(&self.violations).clone()
    }

    pub fn last_sample(&self, agent: usize) -> String {
        let last = lock(&self.agents[agent].last);
        last.as_ref()
            .map_or_else(|| "no response".to_owned(), |sample| sample.text.clone())
    }
}

impl MonitoredAgent {
    fn new(address: String) -> Self {
        Self {
            address,
            process_count: AtomicU64::new(0),
            last: Mutex::default(),
        }
    }

    /// Reads the term and commit index, and compares them with the last sample.
    fn sample(&self, violations: &Mutex<Vec<String>>) {
        let process_count = self.process_count.load(Ordering::SeqCst);
        let Some(config) = fetch_config(&self.address) else {
            return;
        };
        if self.process_count.load(Ordering::SeqCst) != process_count {
            return;
        }

        let term = config["term"].as_u64().unwrap_or_default();
        let commit_index = config["commitIndex"].as_u64().unwrap_or_default();
        let text = format!(
            "term {term}, commit index {commit_index}, leader {}",
            config["leaderId"].as_str().unwrap_or_default()
        );
        let now = Sample {
            process_count,
            term,
            commit_index,
            text,
        };

        let mut last = lock(&self.last);
        if let Some(before) = &*last {
            let commit_index_decreased =
                before.process_count == now.process_count && now.commit_index < before.commit_index;
            if now.term < before.term || commit_index_decreased {
                let text = format!(
                    "term or commit index of {} decreased: {before:?}, then {now:?}",
                    self.address
                );
                lock(violations).push(text);
            }
        }

        *last = Some(now);
    }
}

impl Drop for RaftMonitor {
    fn drop(&mut self) {
        self.is_stopped.store(true, Ordering::Relaxed);
        for thread in self.threads.drain(..) {
            let _ = thread.join();
        }
    }
}
