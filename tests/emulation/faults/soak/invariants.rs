//! Invariants that are checked after each entry of the agency's log, and after the last fault.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use agencysh::Role;
use agencysh_client::PollResult;
use agencysh_cluster::Cluster;
use agencysh_store::{Store, Value as Node};
use serde_json::{Value, json};

use super::workload::{APPLIED, Acknowledged, DATABASE, LOGS, Workload, log_path, record_read};
use crate::faults::history::{Event, Outcome};
use crate::faults::{audit, linearizability};

/// Time for a cluster without faults to repair itself.
const RECOVERY_SECONDS: u32 = 120;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

const MAX_REPORTED_LOSSES: usize = 3;

/// Follows the agency's log. Terms and generations of replicated logs never decrease, and no term has two leaders.
#[derive(Default)]
pub struct LogObserver {
    tree: Store,
    /// Index of the last entry; `None` before the first tree.
    index: Option<u64>,
    /// Term and generation by log.
    latest: BTreeMap<u64, (u64, u64)>,
    /// By log and term.
    leaders: BTreeMap<(u64, u64), Value>,
    violations: Vec<String>,
}

impl LogObserver {
    pub fn next_index(&self) -> u64 {
        self.index.map_or(0, |index| index + 1)
    }

    pub fn apply(&mut self, poll: PollResult) {
        if let Some(snapshot) = poll.snapshot {
            self.tree = Store::from_value(Node::from(snapshot));
            self.index = Some(poll.commit_index);
            self.check();
        }

        for entry in poll.log {
            if let Node::Object(operations) = Node::from(entry.operations) {
                self.tree.apply(&operations).unwrap();
            }
            self.index = Some(entry.index);
            self.check();
        }
    }

    /// The value at `rest` below the entry of a log in `Plan` or `Current`.
    fn log_value(&self, part: &str, id: u64, rest: &str) -> Option<Value> {
        self.tree
            .get(&format!("{}/{rest}", log_path(part, id)))
            .map(Value::from)
    }

    fn log_number(&self, part: &str, id: u64, rest: &str) -> Option<u64> {
        self.log_value(part, id, rest)?.as_u64()
    }

    fn check(&mut self) {
        for log in LOGS {
            if let Some(term) = self.log_number("Plan", log.id, "currentTerm/term") {
                self.check_progress(log.id, term);
                self.check_leaders(log.id, term);
            }
        }
    }

    fn check_progress(&mut self, id: u64, term: u64) {
        let generation = self.log_number("Plan", id, "participantsConfig/generation").unwrap();
        let after = (term, generation);

        let before = self.latest.insert(id, after).unwrap_or_default();
        if term < before.0 || generation < before.1 {
            self.violations
                .push(format!("log {id} went from {before:?} to {after:?}"));
        }
    }

    fn check_leaders(&mut self, id: u64, planned_term: u64) {
        let planned = Some(planned_term).zip(self.log_value("Plan", id, "currentTerm/leader/serverId"));
        let reported_term = self.log_number("Current", id, "leader/term");
        let reported = reported_term.zip(self.log_value("Current", id, "leader/serverId"));

        for (term, leader) in planned.into_iter().chain(reported) {
            let first = self.leaders.entry((id, term)).or_insert_with(|| leader.clone());
            if *first != leader {
                self.violations
                    .push(format!("log {id} has the leaders {first} and {leader} in term {term}"));
            }
        }
    }
}

/// Tree and log of each agent.
pub fn states(cluster: &Cluster) -> Vec<Value> {
    let agency = cluster.agency().unwrap();
    let agents = cluster.servers_with(Role::Agent).unwrap();
    agents
        .iter()
        .map(|agent| agency.state(agent.id.as_deref()).unwrap())
        .collect()
}

/// Returns all that is wrong with a cluster that has recovered, whose agents have these `states`. After
/// `has_lost_data`, a log without `waitForSync` may have lost entries.
pub fn violations(cluster: &Cluster, states: &[Value], workload: &Workload, has_lost_data: bool) -> Vec<String> {
    let begin = workload.history.now();
    let tree = cluster.agency().unwrap().read(&["/faults", APPLIED]).unwrap();
    record_read(&workload.history, 0, &tree, begin);
    let events = workload.history.events();

    let mut violations = audit::violations(states, &events);

    let (whole_log, events) = renumber(tree.pointer(APPLIED).and_then(Value::as_array), events);
    violations.extend(audit::violations(&whole_log, &events));
    let resolved = audit::with_known_outcomes(&whole_log, &events);
    violations.extend(linearizability::violations(&resolved));

    let has_acknowledged_write = events
        .iter()
        .any(|event| event.id.is_some() && matches!(event.outcome, Outcome::Applied(_)));
    if !has_acknowledged_write {
        violations.push("the agency has acknowledged no write".to_owned());
    }

    violations.append(&mut workload.observer.lock().unwrap().violations);

    let acknowledged = workload.acknowledged.lock().unwrap();
    let durable = acknowledged
        .iter()
        .filter(|entry| entry.log.wait_for_sync || !has_lost_data);
    violations.extend(
        durable
            .filter_map(|entry| loss(cluster, entry))
            .take(MAX_REPORTED_LOSSES),
    );
    violations
}

/// Makes the list of applied writes a log without compaction, and gives the acknowledged events their indexes in that.
fn renumber(applied: Option<&Vec<Value>>, mut events: Vec<Event>) -> ([Value; 1], Vec<Event>) {
    let numbered = || applied.into_iter().flatten().zip(1_u64..);

    for event in events.iter_mut().filter(|event| event.index.is_some()) {
        event.index = numbered()
            .find(|(id, _)| id.as_str() == event.id.as_deref())
            .map(|(_, index)| index);
    }

    let log: Value = numbered()
        .map(|(id, index)| json!({ "_key": index.to_string(), "term": 1, "clientId": id }))
        .collect();
    ([json!({ "log": log })], events)
}

/// Describes the loss if an acknowledged entry cannot be read back.
fn loss(cluster: &Cluster, Acknowledged { log, index, payload }: &Acknowledged) -> Option<String> {
    let path = format!("/_db/{DATABASE}/_api/log/{}/entry/{index}", log.id);
    let response = cluster.request("coordinator1", "GET", &path, None, REQUEST_TIMEOUT);
    let body: Value = response.map_or(Value::Null, |response| serde_json::from_slice(&response.body).unwrap());
    if body["result"]["payload"] == *payload {
        return None;
    }
    Some(format!("entry {index} of log {} was {payload}: {body}", log.id))
}

/// Returns what is still wrong after the time for a recovery.
pub fn wait_recovered(cluster: &Cluster) -> Option<String> {
    let agency = cluster.agency().unwrap();
    let mut problem = None;
    for _ in 0..RECOVERY_SECONDS {
        problem = Some(remaining_problem(&agency.read(&["/arango"]).unwrap())?);
        cluster.control().sleep(Duration::from_secs(1)).unwrap();
    }
    problem.map(|problem| format!("no recovery within {RECOVERY_SECONDS} s: {problem}"))
}

/// Returns the first sign that the cluster has not recovered yet.
fn remaining_problem(tree: &Value) -> Option<String> {
    let at = |path: &str| tree.pointer(path).unwrap_or(&Value::Null);

    let mut servers = members(at("/arango/Supervision/Health"));
    if let Some((id, health)) = servers.find(|(_, health)| health["Status"] != "GOOD") {
        return Some(format!("{id} is {health}"));
    }

    let mut open_jobs = members(at("/arango/Target/ToDo")).chain(members(at("/arango/Target/Pending")));
    if let Some((_, job)) = open_jobs.next() {
        return Some(format!("the job {job} has not ended"));
    }

    for database in ["_system", DATABASE] {
        for (id, collection) in members(&at("/arango/Plan/Collections")[database]) {
            for (shard, planned) in members(&collection["shards"]) {
                let current = at(&format!("/arango/Current/Collections/{database}/{id}/{shard}/servers"));
                if current[0] != planned[0] || server_set(current) != server_set(planned) {
                    return Some(format!("{shard} is planned on {planned}, and is on {current}"));
                }
            }
        }
    }

    for log in &LOGS {
        let [target, plan, current] = ["Target", "Plan", "Current"].map(|part| at(&log_path(part, log.id)));
        if !has_converged(target, plan, current) {
            return Some(format!("target {target}\nplan {plan}\ncurrent {current}"));
        }
    }
    None
}

fn server_set(list: &Value) -> BTreeSet<&str> {
    list.as_array()
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .collect()
}

fn has_converged(target: &Value, plan: &Value, current: &Value) -> bool {
    let term = &plan["currentTerm"];
    let participants = &plan["participantsConfig"]["participants"];
    let is_operational = |id: &String| {
        let status = &current["localStatus"][id];
        status["term"] == term["term"] && status["state"] == "ServiceOperational"
    };

    current["supervision"]["targetVersion"] == target["version"]
        && current["leader"]["term"] == term["term"]
        && current["leader"]["leadershipEstablished"] == true
        && target
            .get("leader")
            .is_none_or(|leader| *leader == term["leader"]["serverId"])
        && members(participants).count() == members(&target["participants"]).count()
        && members(&target["participants"]).all(|(id, _)| participants.get(id).is_some() && is_operational(id))
}

fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}
