//! The agents: their leader, their progress and their settings.
//!
//! These checks look at what each agent reports about itself in `/_api/agency/config`. That includes its *pool*: the
//! ids and endpoints of all agents that it knows.

use std::collections::BTreeMap;

use agencysh_model::words::{count, listed, shown, word};
use agencysh_model::{AgentState, Node, Snapshot, Tree};

use crate::Impact::{Blocked, Degraded, Note};
use crate::finding::Problem;

// Ids that the overview refers to.
pub(crate) const AGENCY_WITHOUT_LEADER: &str = "agency-without-leader";

checks! {
    AGENCY_WITHOUT_LEADER: Cluster => agency_without_leader, HealthUncertain;
    "agent-unreachable": Agents => agent_unreachable;
    "agent-astray": Agents => agent_astray;
    "agent-lagging": Agents => agent_lagging;
    "agent-term-mismatch": Agents if is_configured => agent_term_mismatch;
    "agent-log-not-compacted": Agents => agent_log_not_compacted;
    "agent-settings-mismatch": Agents if is_configured => agent_settings_mismatch;
    "agent-pool-mismatch": Cluster => agent_pool_mismatch;
    "agent-timeouts-invalid": Cluster => agent_timeouts_invalid;
    "supervision-disabled": Cluster => supervision_disabled, HealthUncertain;
}

/// Number of log entries that an agent may be behind the leader.
const MAX_LAG: u64 = 500;

/// Settings that differ between healthy agents, or that another check compares.
const OWN_SETTINGS: [&str; 7] = ["id", "endpoint", "pool", "active", "startup", "timeoutMult", "version"];

const ONE_AGENT_LESS: &str = "the agency can tolerate fewer agent failures than intended";

/// The path at which the problems of an agent are reported.
fn location<'a>(tree: &'a Tree, agent: &'a AgentState) -> Node<'a> {
    tree.node("/.agency/pool").child(&agent.id)
}

fn settings(agent: &AgentState) -> Node<'_> {
    agent.config.node("/configuration")
}

/// The agents that have reported their configuration.
fn configured(snapshot: &Snapshot) -> impl Iterator<Item = &AgentState> {
    snapshot.agents.agents.iter().filter(|agent| is_configured(agent))
}

fn is_configured(agent: &AgentState) -> bool {
    settings(agent).is_object()
}

/// The agent that the others are compared with: the leader, or else the first.
fn reference(snapshot: &Snapshot) -> Option<&AgentState> {
    configured(snapshot)
        .find(|agent| agent.leading)
        .or_else(|| configured(snapshot).next())
}

/// Reports that the agents have no common leader. A snapshot without agents says nothing about that.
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
            "no leader is known to {}; the other {unknown} of {} agents could not be queried",
            listed(asked.collect::<Vec<_>>()),
            agents.len()
        )
    };

    // An agent that has lost its data knows nothing of the others, which may well have a leader.
    let size = reference(snapshot).and_then(|agent| settings(agent).at("agency size").number());
    let next_step = if size.is_some_and(|size| size > agents.len() as u64) {
        "give the endpoints of the other agents, which this one has not joined; start those that are down"
    } else {
        "start the missing agents"
    };

    let consequence = "nothing fails over, and no database or collection can be created or dropped";
    Some(
        Blocked
            .at(&tree.node("/_api/agency/config"), consequence, cause)
            .next(next_step),
    )
}

fn agent_unreachable(snapshot: &Snapshot, agent: &AgentState) -> Option<Problem> {
    let error = agent.error.as_ref()?;
    let consequence = if snapshot.agents.leader_id.is_some() {
        ONE_AGENT_LESS
    } else {
        "the agency lacks a vote for a leader"
    };

    let cause = format!("{} at {} is unreachable: {error}", agent.id, agent.endpoint);
    let problem = Degraded.at(&location(&snapshot.tree, agent), consequence, cause);
    Some(problem.next(format!("start {} again", agent.id)))
}

/// Reports a running agent that does not follow the leader of the majority, or that has lost its identity.
fn agent_astray(snapshot: &Snapshot, agent: &AgentState) -> Option<Problem> {
    let leader = snapshot.agents.leader_id.as_ref()?;
    if let Some(problem) = agent_without_data(snapshot, agent) {
        return Some(problem);
    }
    if !agent.reachable || agent.leader_id.as_ref() == Some(leader) {
        return None;
    }

    let followed = agent.leader_id.as_deref().unwrap_or("no leader");
    let cause = format!("{} follows {followed}, the majority follows {leader}", agent.id);
    Some(Degraded.at(&location(&snapshot.tree, agent), ONE_AGENT_LESS, cause))
}

/// The problem of an agent that runs at the endpoint of a member, but under an id that the leader does not know.
fn agent_without_data(snapshot: &Snapshot, agent: &AgentState) -> Option<Problem> {
    let members = pool(snapshot.agents.leader()?);
    let new_id = settings(agent).at("id").string()?;
    if members.contains_key(new_id) {
        return None;
    }
    let own_endpoint = settings(agent).at("endpoint").string();
    let (former_id, endpoint) = members
        .into_iter()
        .find(|(id, endpoint)| *id == agent.id || Some(*endpoint) == own_endpoint)?;

    let cause = format!(
        "the agent at {endpoint} runs as {new_id} instead of {former_id}, as after the loss of its data directory"
    );
    let next_step = format!(
        "restart it with its former directory, or with an empty one and --agency.disaster-recovery-id {}",
        word(former_id)
    );
    Some(
        Degraded
            .at(&location(&snapshot.tree, agent), ONE_AGENT_LESS, cause)
            .next(next_step),
    )
}

fn agent_lagging(snapshot: &Snapshot, agent: &AgentState) -> Option<Problem> {
    let leader = snapshot.agents.leader()?;
    let acknowledged = leader.config.node("/lastAcked").child(&agent.id).at("lastAckedIndex");

    // The leader and the agent each have a view of its progress; the lower one counts.
    let index = match (acknowledged.number(), agent.commit_index) {
        (Some(acknowledged), Some(committed)) => acknowledged.min(committed),
        (Some(index), None) | (None, Some(index)) => index,
        (None, None) => return None,
    };
    let behind = leader.commit_index?.checked_sub(index)?;
    if behind <= MAX_LAG {
        return None;
    }

    let consequence = "writes to the agency would wait if another agent failed";
    let cause = format!(
        "{} has the log up to index {index}, {behind} entries behind the leader",
        agent.id
    );
    Some(Note.at(&location(&snapshot.tree, agent), consequence, cause))
}

fn agent_term_mismatch(snapshot: &Snapshot, agent: &AgentState) -> Option<Problem> {
    // An agent that follows another leader is reported by another check.
    let leader = reference(snapshot)?;
    if leader.leader_id != agent.leader_id {
        return None;
    }
    let term = agent.term?;
    let leaders_term = leader.term?;
    if term == leaders_term {
        return None;
    }

    let cause = format!("the term of {} is {term}, that of the leader {leaders_term}", agent.id);
    Some(Note.at(&location(&snapshot.tree, agent), ONE_AGENT_LESS, cause))
}

/// Reports an agent whose compaction is overdue by more than twice the number of entries that a compaction keeps.
fn agent_log_not_compacted(snapshot: &Snapshot, agent: &AgentState) -> Option<Problem> {
    let keep = settings(agent).at("compaction keep size").number()?;
    let due = agent.config.number("/nextCompactionAfter")?;
    let index = agent.commit_index?;
    if index.saturating_sub(due) <= keep.saturating_mul(2) {
        return None;
    }

    let consequence = "the log of an agent may fill its disk";
    let cause = format!(
        "{} should have compacted its log at index {due}, and is at {index}",
        agent.id
    );
    Some(Note.at(&location(&snapshot.tree, agent), consequence, cause))
}

fn agent_settings_mismatch(snapshot: &Snapshot, agent: &AgentState) -> Option<Problem> {
    let leader = reference(snapshot)?;
    let differing = differing_settings(agent, leader).join(", ");
    if differing.is_empty() {
        return None;
    }

    let consequence = "the agency may change its behaviour when its leader changes";
    let cause = format!("{} has different settings from {}: {differing}", agent.id, leader.id);
    Some(Note.at(&location(&snapshot.tree, agent), consequence, cause))
}

/// The settings in which an agent differs from the leader, each as `key value (value of the leader)`.
fn differing_settings(agent: &AgentState, leader: &AgentState) -> Vec<String> {
    let mut differing = Vec::new();
    let mut compare = |key: &str, own, leaders| {
        if own != leaders {
            differing.push(format!("{key} {} ({})", shown(own), shown(leaders)));
        }
    };

    compare("version", agent.config.get("/version"), leader.config.get("/version"));
    for (key, own) in settings(agent).children() {
        if !OWN_SETTINGS.contains(&key) {
            compare(key, own.value(), settings(leader).child(key).value());
        }
    }
    differing
}

/// Reports agents that disagree about who is in the agency. The standard is the pool of the leader, or of the first
/// agent if none leads.
fn agent_pool_mismatch(snapshot: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let Some(leader) = reference(snapshot) else {
        return Vec::new();
    };
    let endpoints = actual_endpoints(snapshot, leader);
    let mut problems = duplicate_ids(snapshot, tree);

    for agent in configured(snapshot) {
        let consequence = format!("{} may not reach all agents, for elections or as the leader", agent.id);
        let differences = pool_differences(agent, &endpoints).into_iter();
        problems.extend(differences.map(|cause| Note.at(&location(tree, agent), &consequence, cause)));

        problems.extend(pool_size_mismatch(tree, agent));
    }
    problems
}

/// The leader's pool, corrected by the endpoint that each agent reports for itself.
fn actual_endpoints<'a>(snapshot: &'a Snapshot, leader: &'a AgentState) -> BTreeMap<&'a str, &'a str> {
    let mut endpoints = pool(leader);
    for agent in configured(snapshot) {
        if let Some(endpoint) = settings(agent).at("endpoint").string() {
            endpoints.insert(&agent.id, endpoint);
        }
    }
    endpoints
}

/// Reports each agent that runs under the same id as an earlier one.
fn duplicate_ids(snapshot: &Snapshot, tree: &Tree) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut ids = Vec::new();
    for agent in configured(snapshot) {
        let Some(id) = settings(agent).at("id").string() else {
            continue;
        };
        if ids.contains(&id) {
            let cause = format!("several agents have the id {id}, as after a copy of the data directory");
            problems.push(Note.at(&location(tree, agent), "the agency may lose writes", cause));
        }
        ids.push(id);
    }
    problems
}

/// Reports a pool or a list of active agents that does not have the configured size. An empty list is accepted.
fn pool_size_mismatch(tree: &Tree, agent: &AgentState) -> Option<Problem> {
    let known = pool(agent).len() as u64;
    let active = settings(agent).at("active").strings().len() as u64;
    let size = settings(agent).at("agency size").number()?;
    if known == size && (active == 0 || active == size) {
        return None;
    }

    let known = count(known, "agent");
    let cause = format!(
        "the agency size is {size}, but {} has {known} in its pool, {active} active",
        agent.id
    );
    Some(Note.at(&location(tree, agent), "the agency may tolerate fewer failures", cause))
}

/// The endpoints of the agents that an agent knows, by id.
fn pool(agent: &AgentState) -> BTreeMap<&str, &str> {
    let entries = settings(agent).at("pool").children();
    entries
        .map(|(id, endpoint)| (id, endpoint.string().unwrap_or_default()))
        .collect()
}

/// The ways in which the pool of an agent differs from the actual `endpoints`, as causes.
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

/// Reports an empty range of election timeouts. Raft needs random timeouts to resolve split votes.
fn agent_timeouts_invalid(snapshot: &Snapshot, tree: &Tree) -> Option<Problem> {
    let leader = reference(snapshot)?;
    let min = seconds_setting(leader, "min ping")?;
    let max = seconds_setting(leader, "max ping")?;
    if min < max {
        return None;
    }

    let consequence = "an election of the agency's leader may never end";
    let cause = format!("\"min ping\" of {} is {min} s, \"max ping\" {max} s", leader.id);
    Some(Note.at(&tree.node("/_api/agency/config"), consequence, cause))
}

/// A duration in the settings of an agent; `None` if it is missing or not a number.
fn seconds_setting(agent: &AgentState, key: &str) -> Option<f64> {
    agent.config.read(&format!("/configuration/{key}")).ok().flatten()
}

fn supervision_disabled(snapshot: &Snapshot, tree: &Tree) -> Option<Problem> {
    // An agency without DB-servers needs no supervision.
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
