//! Discovers the agents of a client.

use std::time::Duration;

use agencysh_client::{AgencyClient, AgencyRequest, Agent, MAX_AGENTS, has_complete_pool, parse_agents};

use super::options::DumpTarget;

/// Maximum duration of the discovery.
const DISCOVERY_TIMEOUT: Duration = Duration::from_secs(5);

/// The agency's members as the first responding member lists them, or else the client's endpoints. Takes at most 5 s.
pub fn discover_agents(client: &AgencyClient, timeout: Duration) -> Vec<DumpTarget> {
    let endpoints = client.endpoints();
    // The endpoints are asked in turn, so each gets an equal share of the time.
    let attempt_timeout = timeout.min(DISCOVERY_TIMEOUT).div_f64(endpoints.len().max(1) as f64);
    let probe = client.probe(attempt_timeout);

    let members = endpoints.iter().find_map(|url| pool_members(&probe, url));
    let mut agents = Vec::new();
    for member in members.into_iter().flatten() {
        if let Ok(endpoint) = client.pool_endpoint(&member) {
            agents.push(target(Some(member.id), endpoint.url()));
        }
    }

    if agents.is_empty() {
        agents = endpoints.into_iter().map(|url| target(None, url)).collect();
    } else if let Ok(forwarded) = probe.forwarded_agents()
        && !forwarded.is_empty()
    {
        // Behind forwarded ports, the addresses in the pool are unreachable.
        agents = forwarded.into_iter().map(|(id, url)| target(Some(id), url)).collect();
    }

    // Agents are numbered in the order of the client's endpoints. Those that it was not given come last.
    agents.sort_by_key(|agent| client.endpoint_index(&agent.url).unwrap_or(usize::MAX));
    for (index, agent) in agents.iter_mut().enumerate() {
        agent.name = format!("agent{}", index + 1);
    }
    agents
}

/// The members in the configuration of one agent; `None` without a plausible and complete list.
fn pool_members(probe: &AgencyClient, url: &str) -> Option<Vec<Agent>> {
    let request = AgencyRequest {
        method: "GET",
        target: "/_api/agency/config",
        body: None,
        headers: &[],
    };
    let config = probe.send_to_agent(url, &request).ok()?.body;
    let config = serde_json::from_slice(&config).ok()?;
    let members = parse_agents(&config);
    if !has_complete_pool(&config) || members.is_empty() || members.len() > MAX_AGENTS {
        return None;
    }
    Some(members)
}

fn target(id: Option<String>, url: String) -> DumpTarget {
    DumpTarget {
        id,
        url,
        ..DumpTarget::default()
    }
}
