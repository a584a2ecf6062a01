//! Polls all agents: terms never decrease, nor do commit indexes while a process runs.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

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
        let (violations, is_stopped) = (Arc::default(), Arc::<AtomicBool>::default());
        let monitor = |address| {
            Arc::new(MonitoredAgent {
                address,
                process_count: AtomicU64::new(0),
                last: Mutex::default(),
            })
        };
        let agents: Vec<Arc<MonitoredAgent>> = addresses.map(monitor).collect();
        let spawn = |agent: &Arc<MonitoredAgent>| {
            let (agent, violations) = (Arc::clone(agent), Arc::clone(&violations));
            let is_stopped = Arc::clone(&is_stopped);
            thread::spawn(move || {
                while !is_stopped.load(Ordering::Relaxed) {
                    agent.sample(&violations);
                    thread::sleep(POLL_INTERVAL);
                }
            })
        };
        let threads = agents.iter().map(spawn).collect();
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
        self.violations.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub fn last_sample(&self, agent: usize) -> String {
        let last = self.agents[agent].last.lock().unwrap_or_else(PoisonError::into_inner);
        last.as_ref()
            .map_or_else(|| "no response".to_owned(), |sample| sample.text.clone())
    }
}

impl MonitoredAgent {
    fn sample(&self, violations: &Mutex<Vec<String>>) {
        let process_count = self.process_count.load(Ordering::SeqCst);
        let Some(config) = fetch_config(&self.address) else {
            return;
        };
        if self.process_count.load(Ordering::SeqCst) != process_count {
            return;
        }
        let number = |what: &str| config[what].as_u64().unwrap_or_default();
        let (term, commit_index) = (number("term"), number("commitIndex"));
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
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(before) = &*last {
            let commit_index_decreased =
                before.process_count == now.process_count && now.commit_index < before.commit_index;
            if now.term < before.term || commit_index_decreased {
                let text = format!(
                    "term or commit index of {} decreased: {before:?}, then {now:?}",
                    self.address
                );
                violations.lock().unwrap_or_else(PoisonError::into_inner).push(text);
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
