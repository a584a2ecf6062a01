//! A cluster whose servers only send heartbeats.

use std::collections::BTreeSet;
use std::time::SystemTime;

use agencysh_model::timestamp::timestamp;
use agencysh_model::{Transaction, paths};
use serde_json::{Value as Json, json};

use super::agency::TestAgency;

const JOB_STATES: [&str; 4] = ["ToDo", "Pending", "Finished", "Failed"];

/// An agency with registered servers.
pub(in crate::supervision) struct SimulatedCluster {
    pub(in crate::supervision) agency: TestAgency,
    servers: Vec<String>,
    suspended: BTreeSet<String>,
    /// Start of the test.
    pub(in crate::supervision) started: SystemTime,
    /// True if logs converge at once, without DB-servers.
    pub(in crate::supervision) logs_converge: bool,
}

impl SimulatedCluster {
    /// A cluster with the servers `PRMR-a`, `PRMR-b` … and `CRDN-a` ….
    pub(in crate::supervision) fn with_servers(db_servers: usize, coordinators: usize) -> Self {
        let agency = TestAgency::bootstrapped();
        let mut cluster = Self {
            started: agency.now,
            agency,
            servers: Vec::new(),
            suspended: BTreeSet::new(),
            logs_converge: true,
        };

        for (prefix, count) in [("PRMR", db_servers), ("CRDN", coordinators)] {
            for letter in ('a'..='z').take(count) {
                cluster.register(&format!("{prefix}-{letter}"));
            }
        }
        cluster
    }

    /// Registers a new or restarted server.
    pub(in crate::supervision) fn register(&mut self, id: &str) {
        let (role, name) = if id.starts_with("PRMR") {
            ("DBServers", "DBServer")
        } else {
            ("Coordinators", "Coordinator")
        };
        if !self.servers.iter().any(|known| known == id) {
            self.servers.push(id.to_owned());
        }

        let number = self.servers.len();
        self.agency.apply(
            Transaction::new()
                .set(format!("/arango/Plan/{role}/{id}"), "none")
                .set(format!("/arango/Current/{role}/{id}"), "none")
                .set(
                    format!("/arango/Target/MapUniqueToShortID/{id}"),
                    json!({"TransactionID": number, "ShortName": format!("{name}{number:04}")}),
                )
                .set(
                    format!("/arango/Current/ServersRegistered/{id}"),
                    json!({"endpoint": format!("tcp://{id}:1"), "host": "h", "engine": "rocksdb",
                        "advertisedEndpoint": "", "version": 31206, "versionString": "3.12.6"}),
                )
                .increment(paths::reboot_id(id)),
        );
        self.suspended.remove(id);
    }

    /// Stops the heartbeats of a server.
    pub(in crate::supervision) fn suspend(&mut self, id: &str) {
        self.suspended.insert(id.to_owned());
    }

    /// Continues the heartbeats of a server.
    pub(in crate::supervision) fn resume(&mut self, id: &str) {
        self.suspended.remove(id);
    }

    /// Sends a heartbeat from each running server.
    pub(in crate::supervision) fn send_heartbeats(&mut self) {
        let time = timestamp(self.agency.now);
        for id in &self.servers {
            if !self.suspended.contains(id) {
                self.agency.set_transient(
                    &format!("/arango/Sync/ServerStates/{id}"),
                    json!({"status": "SERVING", "time": time}),
                );
            }
        }
    }

    /// Runs for a time, with two heartbeats and rounds per second.
    pub(in crate::supervision) fn run(&mut self, seconds: f64) {
        self.step(0.5, seconds);
    }

    /// Runs for a time, with one heartbeat and round per step.
    pub(in crate::supervision) fn step(&mut self, step: f64, seconds: f64) {
        let mut passed = 0.0;
        while passed < seconds {
            self.send_heartbeats();
            self.agency.round();
            if self.logs_converge {
                self.converge();
            }
            self.agency.pass(step);
            passed += step;
        }
    }

    /// Runs until a condition holds, for at most a minute.
    pub(in crate::supervision) fn until(&mut self, holds: impl Fn(&Self) -> bool) {
        for _ in 0..120 {
            if holds(self) {
                return;
            }
            self.run(0.5);
        }
        panic!(
            "the condition did not become true: {:#}",
            self.agency.get("/arango").unwrap_or_default()
        );
    }

    /// Makes all logs converge whose requested leader is a `GOOD` participant.
    fn converge(&mut self) {
        let tree = self.agency.tree();
        for (database, _) in tree.children("/arango/Target/ReplicatedLogs") {
            for (id, target) in tree.children(&format!("/arango/Target/ReplicatedLogs/{database}")) {
                let target = Json::from(target);
                let participants = target["participants"].as_object().cloned().unwrap_or_default();
                let leader = target["leader"].as_str();
                let can_lead = |leader| participants.contains_key(leader) && self.status(leader) == "GOOD";
                if !leader.is_none_or(can_lead) {
                    continue;
                }

                let target_version = format!("{}/supervision/targetVersion", paths::current_log(database, id));
                let mut converged = Transaction::new().set(target_version, &target["version"]);
                if let Some(leader) = leader {
                    converged = converged.set(
                        format!("{}/currentTerm/leader/serverId", paths::plan_log(database, id)),
                        leader,
                    );
                }

                self.agency.apply(converged);
            }
        }
    }

    /// Creates a log in database `d`, which has replication version 2.
    pub(in crate::supervision) fn create_log(&mut self, id: u64, leader: &str, servers: &[&str]) {
        let participants: serde_json::Map<String, Json> =
            servers.iter().map(|server| ((*server).to_owned(), json!({}))).collect();
        self.agency.set(
            "/arango/Plan/Databases/d",
            json!({"id": "2", "name": "d", "replicationVersion": "2"}),
        );
        if self.agency.get("/arango/Plan/Collections/d").is_none() {
            self.agency.set("/arango/Plan/Collections/d", json!({}));
        }

        self.agency.set(
            &paths::target_log("d", id),
            json!({"id": id, "version": 1, "leader": leader, "participants": participants,
                "config": {"writeConcern": 1, "waitForSync": false},
                "properties": {"implementation": {"type": "black-hole"}}}),
        );
    }

    /// Returns the mode of the supervision.
    pub(in crate::supervision) fn mode(&self) -> String {
        self.agency.string("/arango/Supervision/State/Mode").unwrap_or_default()
    }

    /// Returns the persisted status of a server.
    pub(in crate::supervision) fn status(&self, id: &str) -> String {
        self.agency
            .string(&format!("{}/Status", paths::health(id)))
            .unwrap_or_default()
    }

    /// Returns the reboot id of a server.
    pub(in crate::supervision) fn reboot_id(&self, id: &str) -> u64 {
        self.agency.tree().number(&paths::reboot_id(id)).unwrap_or_default()
    }

    /// Returns the state of a job and its entry.
    pub(in crate::supervision) fn job(&self, id: &str) -> (&'static str, Json) {
        let entries: Vec<_> = JOB_STATES
            .into_iter()
            .filter_map(|state| Some((state, self.agency.get(&paths::job(state, id))?)))
            .collect();
        assert!(entries.len() < 2, "{entries:?}");
        entries.into_iter().next().unwrap_or(("missing", Json::Null))
    }

    /// Returns state and entry of all jobs of a type.
    pub(in crate::supervision) fn jobs(&self, kind: &str) -> Vec<(&'static str, Json)> {
        let tree = self.agency.tree();
        let mut jobs = Vec::new();
        for state in JOB_STATES {
            for (_, job) in tree.children(&format!("/arango/Target/{state}")) {
                let job = Json::from(job);
                if job["type"] == kind {
                    jobs.push((state, job));
                }
            }
        }
        jobs
    }

    /// Returns the Target of a log.
    pub(in crate::supervision) fn target(&self, id: u64) -> Json {
        self.agency.get(&paths::target_log("d", id)).unwrap_or_default()
    }
}
