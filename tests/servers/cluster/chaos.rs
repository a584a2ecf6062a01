//! Servers are killed, suspended and partitioned, targets edited and terms emptied at random. Afterwards, with all
//! servers back, every log matches its target and no committed entry is lost.
//!
//! `AGENCYSH_CHAOS_SEED` repeats the choices of a run, `AGENCYSH_CHAOS_STEPS` sets its length.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rand::rngs::StdRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use crate::cluster::recorder::Recorder;
use crate::cluster::support::{DATABASE, ReplicatedLog, TestCluster};

const LOGS: usize = 20;
const SERVERS: usize = 5;
/// Maximal number of servers that are down at once.
const MAX_DOWN: usize = 2;

fn number(variable: &str) -> Option<u64> {
    std::env::var(variable).ok()?.parse().ok()
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum ServerState {
    Running,
    Suspended,
    Killed,
    Partitioned,
}

struct Chaos<'a> {
    cluster: &'a TestCluster,
    servers: Vec<(String, ServerState)>,
    logs: Vec<ReplicatedLog<'a>>,
    /// Acknowledged entries: index of the log, index of the entry, payload.
    committed: Vec<(usize, u64, Value)>,
    inserted: u64,
    random: StdRng,
}

impl Chaos<'_> {
    fn step(&mut self) {
        match self.random.random_range(0..10) {
            0 => self.take_down(ServerState::Suspended),
            1 => self.take_down(ServerState::Killed),
            2 => self.take_down(ServerState::Partitioned),
            3 | 4 => self.bring_back(),
            5 => self.edit_target(),
            6 => self.empty_term(),
            _ => self.insert(),
        }
    }

    fn take_down(&mut self, how: ServerState) {
        let down = self.servers.iter().filter(|(_, state)| *state != ServerState::Running).count();
        let at = self.random.random_range(0..self.servers.len());
        let (id, state) = &mut self.servers[at];
        if down == MAX_DOWN || *state != ServerState::Running {
            return;
        }
        *state = how;
        match how {
            ServerState::Killed => self.cluster.embedded.kill(id).unwrap(),
            ServerState::Partitioned => self.partition(),
            _ => self.cluster.embedded.suspend(id).unwrap(),
        }
    }

    fn bring_back(&mut self) {
        let at = self.random.random_range(0..self.servers.len());
        self.bring_back_one(at);
    }

    fn bring_back_one(&mut self, at: usize) {
        let (id, state) = &mut self.servers[at];
        match std::mem::replace(state, ServerState::Running) {
            ServerState::Running => {}
            ServerState::Suspended => self.cluster.embedded.resume(id).unwrap(),
            ServerState::Killed => self.cluster.embedded.restart(id).unwrap(),
            ServerState::Partitioned => self.partition(),
        }
    }

    /// Partitioned servers can reach each other.
    fn partition(&self) {
        let isolated = self.servers.iter().filter(|(_, state)| *state == ServerState::Partitioned);
        self.cluster.embedded.partition(&[isolated.map(|(id, _)| id.clone()).collect()]).unwrap();
    }

    fn edit_target(&mut self) {
        let log = &self.logs[self.random.random_range(0..LOGS)];
        let mut all: Vec<&String> = self.servers.iter().map(|(id, _)| id).collect();
        all.shuffle(&mut self.random);
        let chosen = self.random.random_range(0..5);
        let (value, soft) = (self.random.random_bool(0.5), self.random.random_range(2..4));
        log.edit_target(|target| match chosen {
            0 => {
                let participants = target["participants"].as_object().unwrap();
                let leader = all.iter().find(|id| participants.contains_key(**id));
                target["leader"] = json!(leader);
            }
            1 => {
                target.as_object_mut().unwrap().remove("leader");
            }
            2 => {
                target.as_object_mut().unwrap().remove("leader");
                target["participants"] = all[..3]
                    .iter()
                    .map(|id| ((*id).clone(), json!({})))
                    .collect::<serde_json::Map<_, _>>()
                    .into();
            }
            3 => target["config"]["waitForSync"] = json!(value),
            _ => target["config"]["softWriteConcern"] = json!(soft),
        });
    }

    fn empty_term(&mut self) {
        let log = &self.logs[self.random.random_range(0..LOGS)];
        if log.state().term() > 0 {
            log.empty_term();
        }
    }

    fn insert(&mut self) {
        let at = self.random.random_range(0..LOGS);
        self.inserted += 1;
        let payload = json!({ "number": self.inserted });
        // an insert that would have to wait gets no response in time: it may be committed or not
        let leader = self.logs[at].state();
        let Some(leader) = leader.leader() else { return };
        if self.servers.iter().any(|(id, state)| id == leader && *state != ServerState::Running) {
            return;
        }
        let url = self.logs[at].url("/insert");
        let response = self.cluster.send_to_coordinator_within(
            "POST",
            &url,
            payload.clone(),
            Duration::from_millis(500),
        );
        if let Some(response) = response
            && response.status == 201
        {
            self.committed.push((at, response.result()["index"].as_u64().unwrap(), payload));
        }
    }
}

#[test]
fn all_logs_recover_from_random_faults() {
    let seed = number("AGENCYSH_CHAOS_SEED").unwrap_or(1);
    let steps = number("AGENCYSH_CHAOS_STEPS").unwrap_or(90);
    println!("AGENCYSH_CHAOS_SEED={seed}");
    let cluster = TestCluster::with_members(SERVERS, 1);
    let servers = cluster.dbservers();
    let recorder = Recorder::start(&cluster.client);
    let mut random = StdRng::seed_from_u64(seed);
    let logs: Vec<ReplicatedLog<'_>> = (0..LOGS)
        .map(|_| {
            let chosen: Vec<String> = servers.sample(&mut random, 3).cloned().collect();
            cluster.request_log(&chosen, |_| {})
        })
        .collect();
    for log in &logs {
        log.wait_converged(1);
    }
    let servers = servers.into_iter().map(|id| (id, ServerState::Running)).collect();
    let mut chaos =
        Chaos { cluster: &cluster, servers, logs, committed: Vec::new(), inserted: 0, random };
    for _ in 0..steps {
        chaos.step();
        let pause = chaos.random.random_range(0..100);
        std::thread::sleep(Duration::from_millis(pause));
    }
    for at in 0..SERVERS {
        chaos.bring_back_one(at);
    }
    let Chaos { logs, committed, .. } = chaos;
    // every target is reachable now
    for log in &logs {
        log.edit_target(|target| target["config"]["softWriteConcern"] = json!(2));
    }
    for log in &logs {
        log.wait("the target", |state| {
            state.is_established()
                && state.participants() == state.target_participants()
                && state.current["supervision"]["targetVersion"] == state.target["version"]
                && state.target_participants().iter().all(|id| state.is_operational(id))
                && state.target.get("leader").is_none_or(|id| id.as_str() == state.leader())
        });
    }
    assert!(!committed.is_empty());
    for (at, index, payload) in committed {
        let entry =
            cluster.send_to_coordinator("GET", &logs[at].url(&format!("/entry/{index}")), None);
        assert_eq!(entry.result()["payload"], payload, "{entry:?}");
    }
    check_history(&recorder, &logs);
}

/// Checks that terms and generations only increase, and that no term has two leaders.
fn check_history(recorder: &Recorder<'_>, logs: &[ReplicatedLog<'_>]) {
    let mut last: BTreeMap<u64, (u64, u64)> = BTreeMap::new();
    let mut leaders: BTreeMap<(u64, u64), BTreeSet<String>> = BTreeMap::new();
    recorder.replay(|tree| {
        for log in logs {
            let at = |part: &str, rest: &str| {
                tree.get(&format!("/arango/{part}/ReplicatedLogs/{DATABASE}/{}/{rest}", log.id))
                    .map(Value::from)
            };
            let number = |value: Option<Value>| value.and_then(|value| value.as_u64());
            let Some(term) = number(at("Plan", "currentTerm/term")) else { continue };
            let generation = number(at("Plan", "participantsConfig/generation")).unwrap();
            let (terms, generations) = last.insert(log.id, (term, generation)).unwrap_or_default();
            assert!(terms <= term && generations <= generation, "log {}", log.id);
            let reported = number(at("Current", "leader/term"));
            for (term, path) in [
                (Some(term), ("Plan", "currentTerm/leader/serverId")),
                (reported, ("Current", "leader/serverId")),
            ] {
                if let (Some(term), Some(Value::String(id))) = (term, at(path.0, path.1)) {
                    leaders.entry((log.id, term)).or_default().insert(id);
                }
            }
        }
    });
    for ((log, term), leaders) in leaders {
        assert_eq!(leaders.len(), 1, "log {log}, term {term}: {leaders:?}");
    }
}
