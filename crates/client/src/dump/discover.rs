//! Discovers the agents of a client.

use std::time::Duration;

use super::options::DumpTarget;
use crate::{AgencyClient, AgencyRequest, Agent, MAX_AGENTS, parse_agents};

/// Maximum duration of the discovery.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(5);

/// The members of the agency according to the first agent that responds, else the client's endpoints. Takes at most 5 s.
pub fn discover_agents(client: &AgencyClient, timeout: Duration) -> Vec<DumpTarget> {
    let endpoints = client.endpoints();
    let attempt_timeout = timeout.min(DISCOVERY_TIMEOUT).div_f64(endpoints.len().max(1) as f64);
    let probe = client.probe(attempt_timeout);
    let request = AgencyRequest {
        method: "GET",
        target: "/_api/agency/config",
        body: None,
    };
    let members = endpoints.iter().find_map(|url| {
        let config = probe.send_to_agent(url, &request).ok()?.body;
        let members = parse_agents(&serde_json::from_slice(&config).ok()?);
        (1..=MAX_AGENTS).contains(&members.len()).then_some(members)
    });
    let target = |agent: Agent| {
        let url = client.pool_endpoint(&agent).ok()?.url();
        Some(DumpTarget {
            id: Some(agent.id),
            url,
            ..DumpTarget::default()
        })
    };
    let mut agents: Vec<_> = members.into_iter().flatten().filter_map(target).collect();

    // Behind forwarded ports, the addresses in the pool lead nowhere.
    let forwarded = if agents.is_empty() {
        Vec::new()
    } else {
        probe.forwarded_agents().unwrap_or_default()
    };
    if !forwarded.is_empty() {
        let target = |(id, url)| DumpTarget {
            id: Some(id),
            url,
            ..DumpTarget::default()
        };
        agents = forwarded.into_iter().map(target).collect();
    }
    if agents.is_empty() {
        let target = |url| DumpTarget {
            url,
            ..DumpTarget::default()
        };
        agents = endpoints.into_iter().map(target).collect();
    }
    agents.sort_by_key(|agent| client.endpoint_index(&agent.url).unwrap_or(usize::MAX));
    for (index, agent) in agents.iter_mut().enumerate() {
        agent.name = format!("agent{}", index + 1);
    }
    agents
}
