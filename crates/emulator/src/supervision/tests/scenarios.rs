//! Scenarios with all stages of a round and DB-servers.

use agencysh_model::paths;
use serde_json::{Value as Json, json};

use super::{DbServers, SimulatedCluster};

const SERVERS: [&str; 4] = ["PRMR-a", "PRMR-b", "PRMR-c", "PRMR-d"];

/// The simulated time between two runs of the DB-servers' maintenance.
const STEP_SECONDS: f64 = 0.5;

/// How many steps a scenario waits for a condition.
const MAX_STEPS: usize = 240;

/// Servers with heartbeats and logs.
struct Cluster {
    base: SimulatedCluster,
    db_servers: DbServers,
}

impl Cluster {
    /// A cluster of four servers with log 7 on the first three.
    fn with_log(leader: Option<&str>) -> Self {
        let mut base = SimulatedCluster::with_servers(SERVERS.len(), 1);
        base.logs_converge = false;
        let db_servers = DbServers::register(&mut base.agency, &SERVERS);
        let mut cluster = Self { base, db_servers };

        cluster.create(7, leader, &["PRMR-a", "PRMR-b", "PRMR-c"]);
        cluster.run(5.0);
        assert!(cluster.get("Current", 7)["leader"]["leadershipEstablished"] == true);
        cluster
    }

    fn create(&mut self, id: u64, leader: Option<&str>, servers: &[&str]) {
        self.base.create_log(id, leader.unwrap_or("PRMR-a"), servers);
        let target = paths::target_log("d", id);
        let config = json!({"writeConcern": 2, "softWriteConcern": 2, "waitForSync": false});
        self.base.agency.set(&format!("{target}/config"), config);
        if leader.is_none() {
            self.run(5.0);
            self.base.agency.delete(&format!("{target}/leader"));
        }
    }

    fn run(&mut self, seconds: f64) {
        let mut passed = 0.0;
        while passed < seconds {
            self.base.run(STEP_SECONDS);
            self.db_servers.maintain(&mut self.base.agency);
            passed += STEP_SECONDS;
        }
    }

    fn until(&mut self, description: &str, holds: impl Fn(&Self) -> bool) {
        for _ in 0..MAX_STEPS {
            if holds(self) {
                return;
            }
            self.run(STEP_SECONDS);
        }
        panic!(
            "{description}: {:#}",
            self.base.agency.get("/arango").unwrap_or_default()
        );
    }

    fn suspend(&mut self, id: &str) {
        self.base.suspend(id);
        self.db_servers.suspend(id);
    }

    fn resume(&mut self, id: &str) {
        self.base.resume(id);
        self.db_servers.resume(id);
    }

    fn get(&self, tree: &str, log: u64) -> Json {
        let path = format!("/arango/{tree}/ReplicatedLogs/d/{log}");
        self.base.agency.get(&path).unwrap_or_default()
    }

    fn term(&self, log: u64) -> u64 {
        self.get("Plan", log)["currentTerm"]["term"]
            .as_u64()
            .unwrap_or_default()
    }

    fn leader(&self, log: u64) -> String {
        let leader = &self.get("Plan", log)["currentTerm"]["leader"]["serverId"];
        leader.as_str().unwrap_or_default().to_owned()
    }

    fn has_leader(&self, log: u64, server: &str) -> bool {
        let leader = &self.get("Current", log)["leader"];
        self.leader(log) == server
            && leader["serverId"] == server
            && leader["term"] == self.term(log)
            && leader["leadershipEstablished"] == true
    }

    fn participants(&self, tree: &str, log: u64) -> Vec<String> {
        let log = self.get(tree, log);
        let map = match tree {
            "Plan" => &log["participantsConfig"]["participants"],
            _ => &log["participants"],
        };
        map.as_object()
            .map(|map| map.keys().cloned().collect())
            .unwrap_or_default()
    }

    fn create_job(&mut self, id: &str, mut job: Json) {
        job["jobId"] = json!(id);
        job["creator"] = json!("CRDN-a");
        self.base.agency.set(&format!("/arango/Target/ToDo/{id}"), job);
    }

    fn reconfigure(&mut self, id: &str, operations: &[(&str, &str)]) {
        let operations: Vec<_> = operations
            .iter()
            .map(|(operation, server)| json!({"operation": operation, "participant": server}))
            .collect();
        let job = json!({"type": "reconfigureReplicatedLog", "database": "d", "logId": 7,
            "operations": operations});
        self.create_job(id, job);
    }
}

#[test]
fn s25_a_suspended_leader_is_replaced_in_the_round_that_detects_the_failure() {
    let mut cluster = Cluster::with_log(None);
    let leader = cluster.leader(7);
    let term = cluster.term(7);

    cluster.suspend(&leader);
    cluster.until("suspended", |cluster| cluster.base.status(&leader) == "BAD");
    assert_eq!(cluster.term(7), term);

    while cluster.base.status(&leader) != "FAILED" {
        cluster.base.run(STEP_SECONDS);
    }

    assert_eq!((cluster.term(7), cluster.leader(7)), (term + 1, String::new()));
    assert_eq!(cluster.base.jobs("failedServer")[0].0, "Finished");
    assert_eq!(cluster.base.reboot_id(&leader), 2);

    cluster.until("new leader", |cluster| {
        let new = cluster.leader(7);
        new != leader && !new.is_empty() && cluster.has_leader(7, &new)
    });
    assert_eq!(cluster.term(7), term + 2);
    assert!(cluster.participants("Plan", 7).contains(&leader));

    // S27
    cluster.resume(&leader);
    cluster.run(5.0);
    assert_eq!(
        (cluster.base.status(&leader), cluster.term(7)),
        ("GOOD".to_owned(), term + 2)
    );

    let status = &cluster.get("Current", 7)["localStatus"][&leader];
    assert_eq!(
        (&status["state"], &status["rebootId"]),
        (&json!("ServiceOperational"), &json!(2))
    );
}

#[test]
fn s44_a_job_waits_until_its_log_can_commit_again() {
    let mut cluster = Cluster::with_log(Some("PRMR-a"));
    for id in ["PRMR-b", "PRMR-c", "PRMR-d"] {
        cluster.suspend(id);
    }

    cluster.until("failed", |cluster| cluster.base.status("PRMR-d") == "FAILED");
    cluster.reconfigure("9001", &[("add-participant", "PRMR-d")]);
    cluster.run(60.0);
    assert_eq!(cluster.base.job("9001").0, "Pending");

    cluster.resume("PRMR-d");
    cluster.until("finished", |cluster| cluster.base.job("9001").0 == "Finished");
    assert!(cluster.participants("Plan", 7).contains(&"PRMR-d".to_owned()));
}
