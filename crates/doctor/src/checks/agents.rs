//! The agents: their leader, their progress and their settings.

use std::collections::BTreeMap;

use agencysh_model::{AgentState, Node, Snapshot, Tree};

use crate::Impact::{Blocked, Degraded};
use crate::finding::Problem;
use crate::words::{count, listed, shown};

checks! {
    "agency-without-leader": Cluster => agency_without_leader;
    "agent-unreachable": Cluster => agent_unreachable;
    "agent-astray": Cluster => agent_astray;
    "agent-lagging": Cluster => agent_lagging;
    "agent-term-mismatch": Cluster => agent_term_mismatch;
    "agent-log-not-compacted": Cluster => agent_log_not_compacted;
    "agent-settings-mismatch": Cluster => agent_settings_mismatch;
    "agent-pool-mismatch": Cluster => agent_pool_mismatch;
    "agent-timeouts-invalid": Cluster => agent_timeouts_invalid;
    "supervision-disabled": Cluster => supervision_disabled;
}

/// Number of log entries that an agent may be behind the leader.
const MAX_LAG: u64 = 500;

/// Settings that differ between healthy agents, or that another check compares.
const OWN_SETTINGS: [&str; 7] = ["id", "endpoint", "pool", "active", "startup", "timeoutMult", "version"];

const ONE_AGENT_LESS: &str = "the agency tolerates one failure less";

fn location<'a>(tree: &'a Tree, agent: &'a AgentState) -> Node<'a> {
    tree.node("/.agency/pool").child(&agent.id)
}

fn settings(agent: &AgentState) -> Node<'_> {
    agent.config.node("/configuration")
}

/// The agents that have told their settings.
fn configured(snapshot: &Snapshot) -> impl Iterator<Item = &AgentState> {
    snapshot
        .agents
        .agents
        .iter()
        .filter(|agent| settings(agent).is_object())
}

/// The agent that the others are compared with: the leader, or else the first.
fn reference(snapshot: &Snapshot) -> Option<&AgentState> {
    configured(snapshot)
        .find(|agent| agent.leading)
        .or_else(|| configured(snapshot).next())
}

fn agency_without_leader(snapshot: &Snapshot, tree: &Tree) -> Option<Problem> {
    let agents = &snapshot.agents.agents;
    if agents.is_empty() || snapshot.agents.leader_id.is_some() {
        return None;
    }

    let reachable = agents.iter().filter(|agent| agent.reachable).count();
    let unknown = agents.iter().filter(|agent| agent.is_unknown()).count();
    let cause = if unknown == 0 {
        format!(
            "{reachable} of {} agents are reachable, and no majority agrees on a leader",
            agents.len()
        )
    } else {
        let asked = agents.iter().filter(|agent| agent.reachable).map(|agent| &*agent.id);
        format!(
            "no leader is known to {}; the other {unknown} of {} agents could not be asked",
            listed(asked.collect::<Vec<_>>()),
            agents.len()
        )
    };

    let consequence = "nothing fails over, and no database or collection can be created or dropped";
    Some(
        Blocked
            .at(&tree.node("/_api/agency/config"), consequence, cause)
            .next("start the missing agents"),
    )
}

fn agent_unreachable(snapshot: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let has_leader = snapshot.agents.leader_id.is_some();
    let consequence = if has_leader {
        ONE_AGENT_LESS
    } else {
        "the agency lacks a vote for a leader"
    };

    let problem = |agent: &AgentState| {
        let cause = format!(
            "{} at {} is unreachable: {}",
            agent.id,
            agent.endpoint,
            agent.error.as_ref()?
        );
        Some(
            Degraded
                .at(&location(tree, agent), consequence, cause)
                .next(format!("start {} again", agent.id)),
        )
    };
    snapshot.agents.agents.iter().filter_map(problem).collect()
}

fn agent_astray(snapshot: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let Some(leader) = &snapshot.agents.leader_id else {
        return Vec::new();
    };
    let astray = snapshot
        .agents
        .agents
        .iter()
        .filter(|one| one.reachable && one.leader_id.as_ref() != Some(leader));
    let problem = |agent: &AgentState| {
        let followed = agent.leader_id.as_deref().unwrap_or("no leader");
        let cause = format!("{} follows {followed}, the majority follows {leader}", agent.id);
        Degraded.at(&location(tree, agent), ONE_AGENT_LESS, cause)
    };
    astray.map(problem).collect()
}

fn agent_lagging(snapshot: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let problem = |agent: &AgentState| {
        let leader = snapshot.agents.leader()?;
        let acknowledged = leader
            .config
            .node("/lastAcked")
            .child(&agent.id)
            .at("lastAckedIndex")
            .number();
        let index = acknowledged.into_iter().chain(agent.commit_index).min()?;
        let behind = leader
            .commit_index?
            .checked_sub(index)
            .filter(|behind| *behind > MAX_LAG)?;
        let cause = format!(
            "{} has the log up to index {index}, {behind} entries behind the leader",
            agent.id
        );
        Some(Degraded.at(
            &location(tree, agent),
            "writes to the agency would wait if another agent failed",
            cause,
        ))
    };
    snapshot.agents.agents.iter().filter_map(problem).collect()
}

fn agent_term_mismatch(snapshot: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let problem = |agent: &AgentState| {
        let leader = reference(snapshot).filter(|leader| leader.leader_id == agent.leader_id)?;
        let (term, leaders_term) = agent.term.zip(leader.term).filter(|(own, leaders)| own != leaders)?;

        let cause = format!("the term of {} is {term}, that of the leader {leaders_term}", agent.id);
        Some(Degraded.at(&location(tree, agent), ONE_AGENT_LESS, cause))
    };
    configured(snapshot).filter_map(problem).collect()
}

fn agent_log_not_compacted(snapshot: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let problem = |agent: &AgentState| {
        let keep = settings(agent).at("compaction keep size").number()?;
        let due = agent.config.number("/nextCompactionAfter")?;
        let index = agent
            .commit_index
            .filter(|index| index.saturating_sub(due) > keep.saturating_mul(2))?;
        let cause = format!(
            "{} should have compacted its log at index {due}, and is at {index}",
            agent.id
        );
        Some(Degraded.at(
            &location(tree, agent),
            "the log of an agent fills its disk, and a restart takes long",
            cause,
        ))
    };
    configured(snapshot).filter_map(problem).collect()
}

fn agent_settings_mismatch(snapshot: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let problem = |agent: &AgentState| {
        let leader = reference(snapshot)?;
        let mut pairs = vec![("version", agent.config.get("/version"), leader.config.get("/version"))];
        let compared = settings(agent)
            .children()
            .filter(|(key, _)| !OWN_SETTINGS.contains(key));
        pairs.extend(compared.map(|(key, own)| (key, own.value(), settings(leader).child(key).value())));

        let differing = pairs.into_iter().filter(|(_, own, leaders)| own != leaders);
        let differing: Vec<_> = differing
            .map(|(key, own, leaders)| format!("{key} {} ({})", shown(own), shown(leaders)))
            .collect();
        let cause = format!(
            "{} has other settings than {}: {}",
            agent.id,
            leader.id,
            differing.join(", ")
        );
        let consequence = "the agency changes its behaviour with its leader";
        (!differing.is_empty()).then(|| Degraded.at(&location(tree, agent), consequence, cause))
    };
    configured(snapshot).filter_map(problem).collect()
}

fn agent_pool_mismatch(snapshot: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let Some(leader) = reference(snapshot) else {
        return Vec::new();
    };
    let mut problems = Vec::new();

    // Each agent knows its own endpoint best.
    let mut endpoints = pool(leader);
    let mut ids = Vec::new();
    for agent in configured(snapshot) {
        endpoints.extend(
            settings(agent)
                .at("endpoint")
                .string()
                .map(|endpoint| (&*agent.id, endpoint)),
        );
        let Some(id) = settings(agent).at("id").string() else {
            continue;
        };
        if ids.contains(&id) {
            let cause = format!("several agents have the id {id}, as after a copy of the data directory");
            problems.push(Blocked.at(&location(tree, agent), "the agency may lose writes", cause));
        }
        ids.push(id);
    }

    for agent in configured(snapshot) {
        let consequence = format!("{} cannot reach all agents, for elections or as the leader", agent.id);
        let differences = pool_differences(agent, &endpoints).into_iter();
        problems.extend(differences.map(|cause| Blocked.at(&location(tree, agent), &consequence, cause)));

        let (known, active) = (
            pool(agent).len() as u64,
            settings(agent).at("active").strings().len() as u64,
        );
        let size = settings(agent).at("agency size").number();
        if let Some(size) = size.filter(|size| known != *size || active != 0 && active != *size) {
            let known = count(known, "agent");
            let cause = format!(
                "the agency size is {size}, but {} has {known} in its pool, {active} active",
                agent.id
            );
            problems.push(Degraded.at(&location(tree, agent), "the agency tolerates fewer failures", cause));
        }
    }
    problems
}

/// The endpoints of the agents that an agent knows, by id.
fn pool(agent: &AgentState) -> BTreeMap<&str, &str> {
    let entries = settings(agent).at("pool").children();
    entries
        .map(|(id, endpoint)| (id, endpoint.string().unwrap_or_default()))
        .collect()
}

fn pool_differences(agent: &AgentState, endpoints: &BTreeMap<&str, &str>) -> Vec<String> {
    let pool = pool(agent);
    let mut differences = Vec::new();
    for (id, actual) in endpoints {
        match pool.get(id) {
            None => differences.push(format!("its pool lacks {id}")),
            Some(known) if known != actual => {
                differences.push(format!(
                    "its pool has {known} as the endpoint of {id}, which is {actual}"
                ));
            }
            Some(_) => {}
        }
    }

    let surplus = pool.keys().filter(|id| !endpoints.contains_key(*id));
    differences.extend(surplus.map(|id| format!("its pool has {id}, which the leader does not know")));

    let mut active = settings(agent).at("active").strings();
    active.retain(|id| !pool.contains_key(id));
    if !active.is_empty() {
        differences.push(format!(
            "it has active agents that are not in its pool: {}",
            listed(active)
        ));
    }
    differences
}

fn agent_timeouts_invalid(snapshot: &Snapshot, tree: &Tree) -> Option<Problem> {
    let leader = reference(snapshot)?;
    let seconds = |key: &str| {
        leader
            .config
            .read::<f64>(&format!("/configuration/{key}"))
            .ok()
            .flatten()
    };
    let (min, max) = seconds("min ping")
        .zip(seconds("max ping"))
        .filter(|(min, max)| min >= max)?;
    let cause = format!("\"min ping\" of {} is {min} s, \"max ping\" {max} s", leader.id);
    Some(Blocked.at(
        &tree.node("/_api/agency/config"),
        "an election of the agency's leader may never end",
        cause,
    ))
}

fn supervision_disabled(snapshot: &Snapshot, tree: &Tree) -> Option<Problem> {
    if !snapshot.agents.is_supervision_disabled() || tree.node("Plan/DBServers").is_empty() {
        return None;
    }

    let cause = format!("the supervision of {} is disabled", snapshot.agents.leader()?.id);
    let problem = Blocked.at(
        &tree.node("/_api/agency/config"),
        "nothing fails over, and no job runs",
        cause,
    );
    Some(problem.next("restart the agents with --agency.supervision true, unless this is a copy of a dump"))
}
