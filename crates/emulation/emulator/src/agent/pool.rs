//! Endpoints of the agents. The set of agents is fixed, but an agent can announce a new endpoint
//! (agency-protocol.md §7.3).
//!
//! The leader logs its complete configuration under `.agency`, and all agents apply it. During recovery an agent
//! ignores such entries in its own log, because its command line takes priority.

use std::sync::Arc;

use serde_json::{Map, Value as Json};
use tokio::sync::watch;

use super::raft::{NodeId, node_id};

/// Id and endpoint of every agent.
pub type PoolMembers = Vec<(String, String)>;

/// The pool as `arangod` represents it: an object of ids and endpoints.
pub(super) fn pool_json(members: &[(String, String)]) -> Json {
    let members = members
        .iter()
        .map(|(id, endpoint)| (id.clone(), endpoint.as_str().into()));
    Json::Object(members.collect::<Map<_, _>>())
}

/// This agent's view of the pool. Clones share it.
#[derive(Clone, Debug)]
pub struct AgentPool(Arc<watch::Sender<PoolState>>);

/// The members of the pool at a moment.
#[derive(Clone, Debug)]
pub struct PoolState {
    /// All agents.
    pub members: PoolMembers,
    /// Incremented with every change.
    version: u64,
}

impl AgentPool {
    /// The pool at the start of an agent.
    pub fn new(members: PoolMembers) -> Self {
        Self(Arc::new(watch::Sender::new(PoolState { members, version: 1 })))
    }

    /// All agents.
    pub fn members(&self) -> PoolMembers {
        self.0.borrow().members.clone()
    }

    pub(super) fn to_json(&self) -> Json {
        pool_json(&self.0.borrow().members)
    }

    pub(super) fn version(&self) -> u64 {
        self.0.borrow().version
    }

    /// Id and endpoint of an agent.
    pub fn member(&self, node: NodeId) -> Option<(String, String)> {
        self.0
            .borrow()
            .members
            .iter()
            .find(|(id, _)| node_id(id) == node)
            .cloned()
    }

    /// Adopts the endpoints of a configuration; unknown agents are ignored.
    pub fn update_endpoints(&self, configuration: &Json) {
        let Some(new_pool) = configuration["pool"].as_object() else {
            return;
        };

        self.0.send_if_modified(|state| {
            let mut changed = false;
            for (id, endpoint) in &mut state.members {
                if let Some(new) = new_pool.get(id).and_then(Json::as_str)
                    && new != endpoint
                {
                    new.clone_into(endpoint);
                    changed = true;
                }
            }
            if changed {
                state.version += 1;
            }
            changed
        });
    }

    /// Receives changes from now on.
    pub(super) fn subscribe(&self) -> watch::Receiver<PoolState> {
        self.0.subscribe()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn pool() -> AgentPool {
        let member = |id: &str, endpoint: &str| (id.to_owned(), endpoint.to_owned());
        AgentPool::new(vec![member("a", "tcp://h:1"), member("b", "tcp://h:2")])
    }

    #[test]
    fn endpoints_of_known_agents_change_and_nothing_else() {
        let pool = pool();
        let before = pool.members();
        for configuration in [
            json!({}),
            json!({ "pool": 7 }),
            json!({ "pool": { "c": "tcp://h:3", "a": 7 } }),
            json!({ "pool": { "a": "tcp://h:1" } }),
        ] {
            pool.update_endpoints(&configuration);
            assert_eq!((pool.members(), pool.version()), (before.clone(), 1), "{configuration}");
        }

        pool.update_endpoints(&json!({ "pool": { "c": "tcp://h:3", "b": "tcp://h:9" } }));
        assert_eq!(
            pool.member(node_id("b")),
            Some(("b".to_owned(), "tcp://h:9".to_owned()))
        );
        assert_eq!((pool.members().len(), pool.version()), (2, 2));
    }
}
