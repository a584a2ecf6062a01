//! Invariants of the supervision during random events.

use std::collections::BTreeSet;

use agencysh_model::{LogPlan, LogTarget, paths};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value as Json, json};

use super::cluster::{Cluster, at, target};
use crate::supervision::logs::checks::LogContext;
use crate::supervision::round::HealthMap;

const SERVERS: [&str; 5] = ["a", "b", "c", "d", "e"];

struct Walk {
    cluster: Cluster,
    random: StdRng,
    /// All events so far, for error messages.
    history: Vec<String>,
}

/// State before or after a round.
struct LogMetrics {
    term: u64,
    generation: u64,
    actions: usize,
    effective: u64,
    usable: Vec<String>,
}

impl Walk {
    fn new(seed: u64) -> Self {
        let mut cluster = Cluster::new(&SERVERS);
        cluster.set_target(target(&SERVERS[..3]));
        Self {
            cluster,
            random: StdRng::seed_from_u64(seed),
            history: Vec::new(),
        }
    }

    fn server(&mut self) -> &'static str {
        SERVERS.choose(&mut self.random).unwrap()
    }

    /// Executes a random event.
    fn random_event(&mut self) {
        let server = self.server();
        let flag_value = self.random.random_bool(0.5);
        let event = self.random.random_range(0..14);
        self.history.push(format!("{event} {server} {flag_value}"));
        let cluster = &mut self.cluster;
        let requested = format!("participants/{server}");

        match event {
            0 | 1 => cluster.set("Target", &requested, json!({})),
            2 | 3 => cluster.delete("Target", &requested),
            4 => {
                let flag = ["forced", "allowedInQuorum", "allowedAsLeader"];
                let flag = flag.choose(&mut self.random).unwrap();
                cluster.set("Target", &format!("{requested}/{flag}"), json!(flag_value));
            }
            5 if flag_value => cluster.set("Target", "leader", json!(server)),
            5 => cluster.delete("Target", "leader"),
            6 => {
                let write_concern = self.random.random_range(1..4);
                let soft = self.random.random_range(1..5);
                let config = json!({"writeConcern": write_concern, "softWriteConcern": soft,
                    "waitForSync": flag_value});
                cluster.set("Target", "config", config);
            }
            7 => {
                let version = cluster.number("Target", "version");
                cluster.set("Target", "version", json!(version + 1));
            }
            8 => cluster.reboot(server),
            9 => {
                cluster.servers.suspend(server);
                cluster.status(server, "FAILED");
            }
            10 | 11 => cluster.recover(server),
            12 if cluster.term() > 0 => {
                let term = cluster.term() + 1;
                cluster.set("Plan", "currentTerm", json!({ "term": term }));
            }
            13 if cluster.participants().contains(&server.to_owned()) => {
                let generation = cluster.generation() + 1;
                cluster.set("Plan", "participantsConfig/generation", json!(generation));
                let flag = format!("participantsConfig/participants/{server}/allowedAsLeader");
                cluster.set("Plan", &flag, json!(flag_value));
            }
            _ => {}
        }
    }

    fn snapshot(&self) -> LogMetrics {
        let tree = self.cluster.agency.tree();
        let plan = self.cluster.get("Plan", "");
        let health = HealthMap::read(&tree);
        let usable = usable(&self.cluster, &health).unwrap_or_default();
        LogMetrics {
            term: self.cluster.term(),
            generation: self.cluster.generation(),
            actions: self.cluster.trace().len(),
            effective: plan["participantsConfig"]["config"]["effectiveWriteConcern"]
                .as_u64()
                .unwrap_or(0),
            usable,
        }
    }

    fn round(&mut self) {
        let before = self.snapshot();
        self.cluster.round();
        let after = self.snapshot();
        let details = || format!("{:?} {:?}", self.history, self.cluster.trace());
        assert!(after.term >= before.term, "a term went back: {}", details());
        assert!(
            after.generation >= before.generation,
            "a generation went back: {}",
            details()
        );
        assert!(
            after.actions - before.actions <= 1,
            "two actions in a round: {}",
            details()
        );

        let last = self.cluster.get("Current", "actions");
        let last = last
            .as_array()
            .and_then(|actions| actions.last())
            .cloned()
            .unwrap_or_default();
        if after.actions > before.actions && last["desc"]["type"] == json!("RemoveParticipantFromPlanAction") {
            let gone = last["desc"]["participant"].as_str().unwrap();
            let remaining = before.usable.iter().filter(|id| *id != gone).count() as u64;
            assert!(
                remaining >= before.effective,
                "too few are remaining without {gone}: {}",
                details()
            );
        }
    }

    fn run(&mut self, steps: usize) {
        for _ in 0..steps {
            match self.random.random_range(0..3) {
                0 => self.random_event(),
                1 => self.cluster.servers.maintain(&mut self.cluster.agency),
                _ => self.round(),
            }
        }

        // All servers recover.
        for server in SERVERS {
            self.cluster.recover(server);
        }

        self.history.push("settle".to_owned());
        self.cluster.settle();
    }

    /// If no leader can be elected, a script writes one.
    fn write_leader(&mut self) {
        if self.cluster.leader().is_some() {
            return;
        }

        let reports = self.cluster.reports();
        assert!(
            reports.iter().all(|report| report.starts_with("LeaderElection")),
            "{reports:?}"
        );

        let server = self
            .cluster
            .participants()
            .into_iter()
            .next()
            .expect("a planned log has some");
        let reboot_id = self.cluster.agency.get(&paths::reboot_id(&server));
        let term = self.cluster.term() + 1;
        let leader = json!({"serverId": server, "rebootId": reboot_id});
        self.cluster
            .set("Plan", "currentTerm", json!({"term": term, "leader": leader}));
        self.cluster.settle();
    }

    /// Allows all participants in the quorum. If too many are excluded, nothing can be committed, and only a script can
    /// change the Plan.
    fn allow_all_in_quorum(&mut self) {
        let participants = self.cluster.participants();
        let participants: Vec<&str> = participants.iter().map(String::as_str).collect();
        let plain = target(&participants);
        self.cluster.set_target(plain.clone());
        self.cluster.settle();

        let committed = "leader/committedParticipantsConfig/generation";
        if self.cluster.number("Current", committed) < self.cluster.generation() {
            let generation = self.cluster.generation() + 1;
            let plain = plain["participants"].clone();
            self.cluster.set("Plan", "participantsConfig/participants", plain);
            self.cluster
                .set("Plan", "participantsConfig/generation", json!(generation));
            self.cluster.settle();
        }
    }

    /// Asserts that the log converges to a Target that can be reached.
    fn assert_convergence(&mut self) {
        self.write_leader();
        self.allow_all_in_quorum();

        let mut requested = target(&SERVERS[1..4]);
        requested["version"] = json!(1_000_000);
        requested["leader"] = json!("c");
        self.cluster.set_target(requested);
        self.cluster.settle();

        let details = format!(
            "{:?} {:?} {} {}",
            self.history,
            self.cluster.trace(),
            self.cluster.get("Plan", ""),
            self.cluster.get("Current", "leader")
        );
        let reached = self.cluster.number("Current", "supervision/targetVersion");
        assert_eq!((reached, self.cluster.reports()), (1_000_000, vec![]), "{details}");
        assert_eq!(self.cluster.leader().as_deref(), Some("c"), "{details}");
        assert_eq!(self.cluster.participants(), SERVERS[1..4], "{details}");
        self.cluster.assert_established(&SERVERS[1..4]);
    }
}

/// Returns the usable participants in the Plan.
fn usable(cluster: &Cluster, health: &HealthMap) -> Option<Vec<String>> {
    let tree = cluster.agency.tree();
    let target: LogTarget = tree.read(&at("Target", "")).ok()??;
    let plan: LogPlan = tree.read(&at("Plan", "")).ok()??;
    let current = tree.read(&at("Current", "")).ok().flatten();
    let log = LogContext {
        target: &target,
        plan: &plan,
        current: current.as_ref(),
        health,
        random: &mut StdRng::seed_from_u64(1),
        reports: Vec::new(),
    };

    let usable = log.participants().filter(|(id, _)| log.is_usable(id));
    Some(usable.map(|(id, _)| id.to_string()).collect())
}

/// Spec: S35
#[test]
fn terms_increase_and_logs_converge_after_random_events() {
    let mut seen = BTreeSet::new();
    for seed in agencysh_test_setup::seeds(20) {
        let mut walk = Walk::new(seed);
        walk.run(120);
        assert_ne!(walk.cluster.get("Plan", ""), Json::Null);
        walk.assert_convergence();
        seen.extend(walk.cluster.trace());
    }
    assert_eq!(seen.len(), 12, "every action has its turn: {seen:?}");
}
