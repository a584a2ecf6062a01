//! Reads the configuration of an agent, in which it shows its id, its leader and the members of its agency.

use serde::{Deserialize, Serialize};
use serde_json::Value;

pub(crate) const CONFIG_PATH: &str = "/_api/agency/config";

/// Maximum size of an agency; health checks use one thread per agent.
pub const MAX_AGENTS: usize = 100;

/// A member of the agency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Agent {
    /// Server id, such as `AGNT-…`.
    pub id: String,
    /// Endpoint in the agency's pool.
    pub endpoint: String,
    /// True if it is the leader.
    #[serde(rename = "leading")]
    pub is_leader: bool,
}

/// The id of the agent that has sent a configuration.
pub(crate) fn own_id(config: &Value) -> Option<&str> {
    config.pointer("/configuration/id")?.as_str()
}

/// The leader in a configuration; agents report an empty id while they know none.
pub(crate) fn leader_id(config: &Value) -> Option<&str> {
    config
        .get("leaderId")
        .and_then(Value::as_str)
        .filter(|id| !id.is_empty())
}

/// Returns the addresses of the agents that a coordinator or DB-server names in its `/_admin/status`.
pub(crate) fn used_agents(status: &Value) -> impl Iterator<Item = &str> {
    let used = status["agency"]["agencyComm"]["endpoints"].as_array();
    used.into_iter().flatten().filter_map(Value::as_str)
}

/// Returns whether an agent's configuration lists all members. An agent that has lost its data knows only itself.
pub fn has_complete_pool(config: &Value) -> bool {
    let size = config["configuration"]["agency size"].as_u64();
    size.is_none_or(|size| parse_agents(config).len() as u64 >= size)
}

/// The members of the agency in a configuration, sorted by id.
pub fn parse_agents(config: &Value) -> Vec<Agent> {
    let leader = leader_id(config);
    let pool = config.pointer("/configuration/pool").and_then(Value::as_object);
    let mut agents: Vec<Agent> = pool
        .into_iter()
        .flatten()
        .map(|(id, endpoint)| Agent {
            id: id.clone(),
            endpoint: endpoint.as_str().unwrap_or_default().to_owned(),
            is_leader: leader == Some(id),
        })
        .collect();
    agents.sort_by(|a, b| a.id.cmp(&b.id));
    agents
}
