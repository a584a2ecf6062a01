//! Metrics of an agent, under arangod's names.

use std::sync::Arc;

use agencysh_store::json;

use super::Agent;
use crate::web::statistics::{Counter, Metric};

/// Events since the start of an agent.
#[derive(Debug, Default)]
pub(super) struct AgentCounters {
    pub(super) reads: RequestCounters,
    pub(super) writes: RequestCounters,
    pub(super) failed_servers: Counter,
}

/// Requests of one kind, by whether the agent was the leader.
#[derive(Debug, Default)]
pub(super) struct RequestCounters {
    served: Counter,
    refused: Counter,
}

impl RequestCounters {
    /// Counts a request by the result of its check for leadership, and returns that result.
    pub(super) fn count<T, E>(&self, leadership: Result<T, E>) -> Result<T, E> {
        match leadership {
            Ok(_) => self.served.increment(),
            Err(_) => self.refused.increment(),
        }
        leadership
    }
}

pub(super) fn agent_metrics(agent: &Agent) -> Vec<Metric> {
    let AgentCounters {
        reads,
        writes,
        failed_servers,
    } = &agent.counters;
    let commit_index = agent.machine.read(|state| state.commit_index());

    vec![
        Metric {
            name: "arangodb_agency_term",
            help: "Term of the agent",
            value: agent.term() as f64,
        },
        Metric {
            name: "arangodb_agency_local_commit_index",
            help: "Commit index of the agent",
            value: commit_index as f64,
        },
        Metric {
            name: "arangodb_agency_log_size_bytes",
            help: "Size of the log",
            value: log_bytes(agent) as f64,
        },
        Metric {
            name: "arangodb_agency_read_ok_total",
            help: "Reads served",
            value: reads.served.get() as f64,
        },
        Metric {
            name: "arangodb_agency_read_no_leader_total",
            help: "Reads while not leading",
            value: reads.refused.get() as f64,
        },
        Metric {
            name: "arangodb_agency_write_ok_total",
            help: "Writes served",
            value: writes.served.get() as f64,
        },
        Metric {
            name: "arangodb_agency_write_no_leader_total",
            help: "Writes while not leading",
            value: writes.refused.get() as f64,
        },
        Metric {
            name: "arangodb_agency_supervision_failed_server_total",
            help: "failedServer jobs created",
            value: failed_servers.get() as f64,
        },
    ]
}

/// The size of the transactions in the log, as JSON.
fn log_bytes(agent: &Agent) -> u64 {
    // The entries are measured outside of the lock, which commits need.
    let entries: Vec<_> = agent.machine.read(|state| {
        let retained = state.entries_from(state.first_retained_index());
        retained.map(|committed| Arc::clone(&committed.entry)).collect()
    });

    let mut text = Vec::new();
    let mut bytes = 0;
    for entry in &entries {
        text.clear();
        json::write(&entry.request, &mut text);
        bytes += text.len() as u64;
    }
    bytes
}
