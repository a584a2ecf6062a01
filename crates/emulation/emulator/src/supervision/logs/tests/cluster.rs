//! An agency in which the supervision of logs and DB-servers take turns.

use agencysh_model::paths;
use serde_json::{Value as Json, json};

use crate::supervision::logs::LogSupervisor;
use crate::supervision::tests::{DbServers, TestAgency};

/// The database of all logs.
pub(super) const DATABASE: &str = "shop";

/// Agency, DB-servers and supervision.
pub(super) struct Cluster {
    pub(super) agency: TestAgency,
    pub(super) servers: DbServers,
    pub(super) logs: LogSupervisor,
}

/// The Target of log 1, with a trace.
pub(super) fn target(participants: &[&str]) -> Json {
    let flags = participants.iter().map(|id| ((*id).to_owned(), json!({})));
    json!({
        "id": 1, "participants": flags.collect::<serde_json::Map<_, _>>(),
        "config": {"writeConcern": 2, "softWriteConcern": 2, "waitForSync": false},
        "properties": {"implementation": {"type": "black-hole", "parameters": {}}},
        "supervision": {"maxActionsTraceLength": 1000},
    })
}

impl Cluster {
    /// A cluster without logs.
    pub(super) fn new(servers: &[&str]) -> Self {
        let mut agency = TestAgency::bootstrapped();
        let servers = DbServers::register(&mut agency, servers);
        Self {
            agency,
            servers,
            logs: LogSupervisor::default(),
        }
    }

    /// A cluster with log 1, whose leader is `a`, and an empty trace.
    pub(super) fn with_log(servers: &[&str], mut target: Json) -> Self {
        let mut cluster = Self::new(servers);
        let leader = target.as_object_mut().and_then(|target| target.remove("leader"));
        target["leader"] = json!("a");
        cluster.set_target(target);
        cluster.settle();

        match leader {
            Some(leader) => cluster.set("Target", "leader", leader),
            None => cluster.delete("Target", "leader"),
        }
        cluster.delete("Current", "actions");
        cluster
    }

    pub(super) fn set_target(&mut self, target: Json) {
        self.agency.set(&paths::target_log(DATABASE, "1"), target);
    }

    /// Sets an attribute of log 1 in Target, Plan or Current.
    pub(super) fn set(&mut self, tree: &str, path: &str, value: Json) {
        self.agency.set(&at(tree, path), value);
    }

    pub(super) fn delete(&mut self, tree: &str, path: &str) {
        self.agency.delete(&at(tree, path));
    }

    /// Returns an attribute of log 1; `null` if it is missing.
    pub(super) fn get(&self, tree: &str, path: &str) -> Json {
        self.agency.get(&at(tree, path)).unwrap_or_default()
    }

    pub(super) fn number(&self, tree: &str, path: &str) -> u64 {
        self.get(tree, path).as_u64().unwrap_or_default()
    }

    pub(super) fn term(&self) -> u64 {
        self.number("Plan", "currentTerm/term")
    }

    pub(super) fn generation(&self) -> u64 {
        self.number("Plan", "participantsConfig/generation")
    }

    /// Returns the planned leader.
    pub(super) fn leader(&self) -> Option<String> {
        self.get("Plan", "currentTerm/leader/serverId")
            .as_str()
            .map(str::to_owned)
    }

    /// Returns the planned participants.
    pub(super) fn participants(&self) -> Vec<String> {
        self.get("Plan", "participantsConfig/participants")
            .as_object()
            .map(|participants| participants.keys().cloned().collect())
            .unwrap_or_default()
    }

    /// Returns the names of the actions so far.
    pub(super) fn trace(&self) -> Vec<String> {
        let actions = self.get("Current", "actions");
        let actions = actions.as_array().into_iter().flatten();
        let types = actions.map(|action| action["desc"]["type"].as_str().unwrap());
        types
            .map(|name| name.strip_suffix("Action").unwrap().to_owned())
            .collect()
    }

    /// Returns the types of the reports.
    pub(super) fn reports(&self) -> Vec<String> {
        let reports = self.get("Current", "supervision/StatusReport");
        let reports = reports.as_array().into_iter().flatten();
        reports
            .map(|report| report["type"].as_str().unwrap().to_owned())
            .collect()
    }

    /// Runs the supervision once.
    pub(super) fn round(&mut self) {
        let Self { agency, logs, .. } = self;
        agency.stage(|round| logs.supervise(round)).unwrap();
    }

    /// Alternates between the supervision and the DB-servers until nothing changes.
    pub(super) fn settle(&mut self) {
        for _ in 0..200 {
            let before = self.agency.tree();
            self.round();
            self.servers.maintain(&mut self.agency);
            if self.agency.tree() == before {
                return;
            }
        }
        panic!("it does not settle: {:?} {:?}", self.trace(), self.get("Current", ""));
    }

    /// Sets the status of a server.
    pub(super) fn status(&mut self, server: &str, status: &str) {
        self.agency
            .set(&format!("{}/Status", paths::health(server)), json!(status));
    }

    /// Increments the reboot id of a server.
    pub(super) fn reboot(&mut self, server: &str) {
        let path = paths::reboot_id(server);
        let reboot_id = self.agency.tree().number(&path).unwrap();
        self.agency.set(&path, json!(reboot_id + 1));
    }

    /// Suspends a server until it is FAILED; the `failedServer` job increments its reboot id.
    pub(super) fn fail(&mut self, server: &str) {
        self.servers.suspend(server);
        self.status(server, "FAILED");
        self.round();
        self.reboot(server);
    }

    /// Resumes a failed server.
    pub(super) fn recover(&mut self, server: &str) {
        self.servers.resume(server);
        self.status(server, "GOOD");
    }

    /// Asserts that the planned leader has committed the configuration, and that these servers are operational in its
    /// term.
    #[track_caller]
    pub(super) fn assert_established(&self, servers: &[&str]) {
        let plan = self.get("Plan", "");
        let current = self.get("Current", "");
        let reported = &current["leader"];
        assert_eq!(reported["serverId"], plan["currentTerm"]["leader"]["serverId"]);
        assert_eq!(reported["term"], plan["currentTerm"]["term"]);
        assert_eq!(reported["leadershipEstablished"], json!(true));
        assert_eq!(reported["committedParticipantsConfig"], plan["participantsConfig"]);

        for server in servers {
            let status = &current["localStatus"][server];
            assert_eq!(status["term"], plan["currentTerm"]["term"], "{server}");
            assert_eq!(status["state"], json!("ServiceOperational"), "{server}");
        }
    }
}

pub(super) fn at(tree: &str, path: &str) -> String {
    format!("/arango/{tree}/ReplicatedLogs/{DATABASE}/1/{path}")
}
