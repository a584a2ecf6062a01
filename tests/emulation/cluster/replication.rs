//! Documents survive failovers and moves: DS32 to DS56, DS62 to DS64 (documents.md).

use std::time::Duration;

use agencysh::Fault;
use serde_json::{Value, json};

use crate::cluster::documents::{Collection, with_both_versions};
use crate::cluster::support::TestCluster;
use crate::simulated::{self, timed, wait_until};

const SECOND: Duration = Duration::from_secs(1);

fn replicated(cluster: &TestCluster, factor: u64, write_concern: u64) -> Collection<'_> {
    Collection::create(
        cluster,
        "_system",
        json!({ "replicationFactor": factor, "writeConcern": write_concern }),
    )
}

/// For a collection with one shard.
impl Collection<'_> {
    /// The entry of the collection in `Plan` or `Current`.
    fn read(&self, part: &str) -> Value {
        self.cluster
            .client
            .get(&format!("{part}/Collections/{}/{}", self.database, self.id))
            .unwrap()
            .unwrap()
    }

    fn shard(&self) -> String {
        let plan = self.read("Plan");
        plan["shards"].as_object().unwrap().keys().next().unwrap().clone()
    }

    fn planned(&self) -> Vec<String> {
        serde_json::from_value(self.read("Plan")["shards"][self.shard()].take()).unwrap()
    }

    /// The list `servers` or `failoverCandidates` of the shard in Current.
    fn listed(&self, list: &str) -> Vec<String> {
        serde_json::from_value(self.read("Current")[self.shard()][list].take()).unwrap()
    }

    fn spare_server(&self) -> String {
        let planned = self.planned();
        self.cluster
            .dbservers()
            .into_iter()
            .find(|id| !planned.contains(id))
            .unwrap()
    }

    #[track_caller]
    fn insert(&self, key: &str) {
        let response = self.send("POST", "", json!({ "_key": key }));
        assert_eq!(response.status, 202, "{response:?}");
    }

    /// `count` or `checksum` of a server's own copy; null if it has none.
    fn of_copy(&self, server: &str, what: &str) -> Value {
        let path = format!(
            "/_db/{}/_api/collection/{}/{what}?withRevisions=true",
            self.database,
            self.shard()
        );
        self.cluster.send_to(server, "GET", &path, None).body[what].take()
    }

    /// Waits until all planned servers are in sync, and checks that they have the same `count` documents.
    #[track_caller]
    fn assert_replicated(&self, count: u64) {
        wait_until("all planned servers are in sync", || {
            // The leader comes first; the order of the followers does not matter.
            let mut planned = self.planned();
            let mut in_sync = self.listed("servers");
            planned[1..].sort();
            in_sync[1..].sort();
            planned == in_sync
        });

        // The followers of a log learn of a commit with the next message.
        simulated::sleep(SECOND);
        let servers = self.planned();
        for server in &servers {
            assert_eq!(self.of_copy(server, "count"), count, "{server}");
            assert_eq!(self.of_copy(server, "checksum"), self.of_copy(&servers[0], "checksum"));
        }
    }

    /// Returns the id of the job.
    fn start_move(&self, from: &str, to: &str) -> String {
        let body = json!({
            "database": self.database, "collection": self.id, "shard": self.shard(),
            "fromServer": from, "toServer": to, "remainsFollower": false,
        });
        let response = self
            .cluster
            .send_to_coordinator("POST", "/_admin/cluster/moveShard", Some(body));
        response.body["id"].as_str().unwrap().to_owned()
    }

    fn job_is(&self, job: &str, state: &str) -> bool {
        self.cluster
            .client
            .get(&format!("Target/{state}/{job}"))
            .unwrap()
            .is_some()
    }

    /// Sets (`PUT`) or removes (`DELETE`) a failure point.
    fn failure_point(&self, method: &str, server: &str, name: &str) {
        let path = format!("/_admin/debug/failat/{name}");
        assert_eq!(self.cluster.send_to(server, method, &path, None).status, 200);
    }
}

/// Spec: DS17, DS32, DS33
#[test]
fn a_write_is_on_all_followers_when_it_is_acknowledged() {
    let cluster = TestCluster::with_members(4, 1);
    let c = replicated(&cluster, 3, 1);
    let servers = c.planned();
    let slow_follower = Fault::Delay {
        server: servers[2].clone(),
        delay: SECOND,
    };
    cluster.control.inject(slow_follower).unwrap();

    let ((), elapsed) = timed(|| c.insert("a"));
    assert!(elapsed > SECOND);
    for server in &servers {
        assert_eq!(c.of_copy(server, "count"), 1);
    }
    assert_eq!(c.of_copy(&c.spare_server(), "count"), Value::Null);
}

/// Spec: DS34
#[test]
fn a_short_suspension_delays_a_write_but_no_read_and_drops_nobody() {
    let cluster = TestCluster::with_members(2, 1);
    let c = replicated(&cluster, 2, 1);
    let servers = c.planned();
    cluster.control.suspend(&servers[1]).unwrap();

    let write = cluster.spawn_request("POST", &c.path(""), json!({}), None);
    simulated::sleep(3 * SECOND);
    write.assert_pending();
    assert_eq!(c.count(), 0);

    cluster.control.resume(&servers[1]).unwrap();
    assert_eq!(write.join().unwrap().status, 202);
    assert_eq!(c.listed("servers"), servers);
}

/// Spec: DS34, DS36
#[test]
fn a_write_waits_until_a_killed_follower_has_failed_which_returns_as_the_last() {
    let cluster = TestCluster::with_members(3, 1);
    let c = replicated(&cluster, 3, 1);
    let mut servers = c.planned();
    cluster.control.kill(&servers[1]).unwrap();

    c.insert("a");
    assert_eq!(cluster.status(&servers[1]), "FAILED");

    cluster.control.restart(&servers[1]).unwrap();
    c.assert_replicated(1);
    servers.swap(1, 2);
    assert_eq!(c.listed("servers"), servers);
}

/// Spec: DS34
#[test]
fn a_follower_stays_in_sync_until_it_misses_a_write() {
    let cluster = TestCluster::with_members(2, 1);
    let c = replicated(&cluster, 2, 1);
    let servers = c.planned();
    cluster.control.kill(&servers[1]).unwrap();
    simulated::sleep(20 * SECOND);
    assert_eq!(c.listed("servers"), servers);
    assert_eq!(c.listed("failoverCandidates"), servers);

    cluster.control.restart(&servers[1]).unwrap();
    cluster.wait_status(&servers[1], "GOOD");
    c.assert_replicated(0);
    c.insert("a");
    assert_eq!(c.of_copy(&servers[1], "count"), 1);

    cluster.control.stop(&servers[1]).unwrap();
    assert!(timed(|| c.insert("b")).1 < SECOND);
    assert_eq!(c.listed("servers"), servers[..1]);
}

/// Spec: DS34
#[test]
fn a_follower_that_is_killed_in_its_maintenance_blocks_writes() {
    let cluster = TestCluster::with_members(2, 1);
    let c = replicated(&cluster, 2, 1);
    let follower = c.planned().remove(1);
    let path = format!("/_admin/cluster/maintenance/{follower}");
    cluster.send_to_coordinator("PUT", &path, Some(json!({ "mode": "maintenance" })));
    cluster.control.kill(&follower).unwrap();

    let write = cluster.spawn_request("POST", &c.path(""), json!({}), None);
    simulated::sleep(20 * SECOND);
    write.assert_pending();

    cluster.control.restart(&follower).unwrap();
    assert_eq!(write.join().unwrap().status, 202);
}

/// Spec: DS20
#[test]
fn a_unique_index_is_refused_for_a_duplicate_that_is_being_written() {
    with_both_versions(&json!({ "replicationFactor": 2, "writeConcern": 2 }), |c| {
        let follower = c.planned().remove(1);
        c.insert("a");
        c.cluster.control.suspend(&follower).unwrap();
        let write = c.cluster.spawn_request("POST", &c.path(""), json!({}), None);
        simulated::sleep(SECOND);

        let path = format!("/_db/{}/_api/index?collection=c", c.database);
        let index = json!({ "type": "persistent", "fields": ["x"], "unique": true });
        let creation = c.cluster.spawn_request("POST", &path, index, None);
        simulated::sleep(2 * SECOND);
        c.cluster.control.resume(&follower).unwrap();

        assert_eq!(write.join().unwrap().status, 202);
        creation.join().unwrap().assert_error(400, 1210);
    });
}

/// Spec: DS35, DS36
#[test]
fn a_failed_follower_is_dropped_before_the_response_and_catches_up() {
    let cluster = TestCluster::with_members(2, 1);
    let c = replicated(&cluster, 2, 1);
    let servers = c.planned();
    c.insert("removed");
    cluster.control.suspend(&servers[1]).unwrap();

    c.insert("a");
    assert_eq!(
        (c.listed("servers"), c.listed("failoverCandidates")),
        (servers[..1].to_vec(), servers[..1].to_vec())
    );

    c.send("DELETE", "/removed", Value::Null);
    c.insert("b");

    cluster.control.resume(&servers[1]).unwrap();
    c.assert_replicated(2);
}

/// Spec: DS35
#[test]
fn without_the_agency_a_write_that_must_drop_a_follower_waits() {
    let cluster = TestCluster::with_members(2, 1);
    let c = replicated(&cluster, 2, 1);
    let servers = c.planned();
    cluster.control.suspend("agent1").unwrap();
    c.insert("a");

    cluster.control.kill(&servers[1]).unwrap();
    let write = cluster.spawn_request("POST", &c.path(""), json!({}), None);
    simulated::sleep(60 * SECOND);
    write.assert_pending();

    cluster.control.resume("agent1").unwrap();
    assert_eq!(write.join().unwrap().status, 202);
    assert_eq!(c.listed("failoverCandidates"), servers[..1]);
}

/// Spec: DS39, DS56
#[test]
fn writes_are_refused_below_the_write_concern() {
    for database in ["_system", crate::cluster::support::DATABASE] {
        let cluster = TestCluster::with_members(2, 1);
        let c = Collection::create(&cluster, database, json!({ "replicationFactor": 2, "writeConcern": 2 }));
        let follower = c.planned().remove(1);
        c.insert("a");
        cluster.control.kill(&follower).unwrap();
        cluster.wait_status(&follower, "FAILED");
        if database == "_system" {
            // This write makes the leader drop the follower.
            assert_eq!(c.send("PUT", "/a", json!({})).status, 202);
        }

        c.send("POST", "", json!([{ "_key": "a" }])).assert_error(403, 1004);
        assert_eq!(c.send("GET", "/a", Value::Null).status, 200);

        cluster.control.restart(&follower).unwrap();
        cluster.wait_status(&follower, "GOOD");
        c.assert_replicated(1);
        c.insert("b");
    }
}

/// Spec: DS39
#[test]
fn a_new_leader_does_not_wait_for_ever_for_its_followers() {
    let cluster = TestCluster::with_members(3, 1);
    let c = replicated(&cluster, 3, 2);
    let servers = c.planned();
    for server in &servers {
        c.failure_point("PUT", server, "SynchronizeShard::disable");
    }
    cluster.control.suspend(&servers[0]).unwrap();
    wait_until("another server leads", || c.listed("servers")[0] != servers[0]);

    simulated::sleep(25 * SECOND);
    c.send("POST", "", json!({})).assert_error(403, 1004);
}

/// Spec: DS40
#[test]
fn former_candidates_stay_until_the_first_write() {
    let cluster = TestCluster::with_members(3, 1);
    let c = replicated(&cluster, 3, 1);
    let servers = c.planned();
    for server in &servers {
        c.failure_point("PUT", server, "SynchronizeShard::disable");
    }
    cluster.control.suspend(&servers[0]).unwrap();
    wait_until("another server leads", || c.listed("servers")[0] != servers[0]);

    assert_eq!(c.listed("servers").len(), 1);
    assert!(
        servers[1..]
            .iter()
            .all(|server| c.listed("failoverCandidates").contains(server))
    );

    c.insert("a");
    assert_eq!(c.listed("failoverCandidates"), c.listed("servers"));
}

/// Spec: DS37, DS42, DS44
#[test]
fn a_write_is_held_during_a_failover_and_the_old_leader_cannot_repeat_it() {
    with_both_versions(&json!({ "replicationFactor": 3 }), |c| {
        let leader = c.planned().remove(0);
        c.insert("before");
        c.cluster.control.suspend(&leader).unwrap();

        let ((), elapsed) = timed(|| c.insert("held"));
        assert!(elapsed > 9 * SECOND);
        assert_eq!(c.send("DELETE", "/held", Value::Null).status, 202);

        c.cluster.control.resume(&leader).unwrap();
        c.cluster.wait_status(&leader, "GOOD");
        simulated::sleep(30 * SECOND);
        c.assert_replicated(1);
    });
}

/// Spec: DS43, DS55
#[test]
fn killed_servers_keep_their_documents() {
    with_both_versions(&json!({ "replicationFactor": 2 }), |c| {
        c.insert("a");
        let servers = c.planned();
        for server in &servers {
            c.cluster.control.kill(server).unwrap();
        }
        for server in &servers {
            c.cluster.control.restart(server).unwrap();
        }

        c.insert("b");
        c.assert_replicated(2);
    });
}

#[test]
fn a_power_failure_loses_only_writes_without_wait_for_sync() {
    let cluster = TestCluster::with_members(1, 1);
    let c = replicated(&cluster, 1, 1);
    c.send("POST", "?waitForSync=true", json!({}));
    c.insert("unsynced");

    cluster.control.power_off("dbserver1").unwrap();
    cluster.control.restart("dbserver1").unwrap();
    assert_eq!(c.count(), 1);
}

/// Spec: DS44
#[test]
fn requests_for_a_leader_that_has_shut_down_fail_at_once_until_it_is_replaced() {
    with_both_versions(&json!({ "replicationFactor": 2 }), |c| {
        c.insert("a");
        c.cluster.control.stop(&c.planned()[0]).unwrap();
        simulated::sleep(SECOND);

        for (method, path, body) in [
            ("GET", "document/c/a", None),
            ("POST", "document/c", Some(json!([{}, {}]))),
            ("PATCH", "document/c/a", Some(json!({ "n": 1 }))),
            ("DELETE", "document/c/a", None),
            ("GET", "collection/c/count", None),
            ("PUT", "collection/c/truncate", None),
            ("POST", "cursor", Some(json!({ "query": "FOR d IN c RETURN d" }))),
            ("POST", "cursor", Some(json!({ "query": "INSERT {} INTO c" }))),
        ] {
            let path = format!("/_db/{}/_api/{path}", c.database);
            let (response, elapsed) = timed(|| c.cluster.send_to_coordinator(method, &path, body));
            response.assert_error(503, 1478);
            assert!(elapsed < SECOND, "{method} {path}");
        }

        wait_until("a new leader serves", || c.send("GET", "/a", Value::Null).status == 200);
        assert_eq!(c.count(), 1);
    });
}

/// Spec: DS44
#[test]
fn a_list_that_fails_for_one_shard_is_written_to_the_others() {
    let cluster = TestCluster::with_members(3, 1);
    let c = Collection::create(
        &cluster,
        "_system",
        json!({ "numberOfShards": 3, "replicationFactor": 1 }),
    );
    cluster.control.stop("dbserver1").unwrap();
    simulated::sleep(SECOND);

    c.send("POST", "", vec![json!({}); 60].into()).assert_error(503, 1478);

    cluster.control.restart("dbserver1").unwrap();
    simulated::sleep(SECOND);
    assert_ne!(c.count(), 0);
    assert_ne!(c.count(), 60);
}

/// Spec: DS46
#[test]
fn a_write_whose_response_is_lost_takes_effect_once() {
    with_both_versions(&json!({ "replicationFactor": 2 }), |c| {
        let lossy_leader = Fault::LoseResponses {
            server: c.planned().remove(0),
            probability: 0.5,
        };
        c.cluster.control.inject(lossy_leader).unwrap();

        for _ in 0..20 {
            c.insert("a");
            let updated = c.send("PATCH", "/a?returnOld=true", json!({ "n": 1 }));
            assert_eq!(updated.body["old"]["n"], Value::Null, "{updated:?}");
            assert_eq!(c.send("DELETE", "/a", Value::Null).status, 202);
        }
    });
}

/// Spec: DS48
#[test]
fn without_a_leader_a_request_ends_with_an_error() {
    let cluster = TestCluster::with_members(1, 1);
    let c = replicated(&cluster, 1, 1);
    cluster.control.suspend("dbserver1").unwrap();

    simulated::responds_after(300 * SECOND, || c.send("GET", "/a", Value::Null)).assert_error(503, 1478);

    for query in ["FOR d IN c RETURN d", "INSERT {} INTO c"] {
        let body = json!({ "query": query });
        let (response, elapsed) = timed(|| cluster.send_to_coordinator("POST", "/_api/cursor", Some(body)));
        response.assert_error(503, 1478);
        assert!(elapsed < 2 * SECOND, "{query}");
    }
}

/// Spec: DS41, DS45, DS54
#[test]
fn documents_follow_a_moved_leader_without_an_error() {
    with_both_versions(&json!({ "replicationFactor": 2, "writeConcern": 2 }), |c| {
        let from = c.planned().remove(0);
        let to = c.spare_server();
        let job = c.start_move(&from, &to);

        let mut count = 0;
        while !c.job_is(&job, "Finished") {
            c.insert(&format!("k{count}"));
            count += 1;
            assert!(count < 5000, "the job does not finish");
        }

        c.assert_replicated(count);
        assert_eq!(c.planned()[0], to);
        wait_until("the old leader has deleted its copy", || {
            c.of_copy(&from, "count").is_null()
        });
    });
}

/// Spec: DS49, DS50
#[test]
fn a_move_waits_until_the_new_server_has_the_documents() {
    let cluster = TestCluster::with_members(2, 1);
    let c = replicated(&cluster, 1, 1);
    let from = c.planned().remove(0);
    let to = c.spare_server();
    c.failure_point("PUT", &to, "SynchronizeShard::disable");

    let job = c.start_move(&from, &to);
    simulated::sleep(30 * SECOND);
    assert!(c.job_is(&job, "Pending"));

    // The documents come only now, because each refused attempt to copy the shard serializes all of them.
    c.send("POST", "?silent=true", json!(vec![json!({}); 20_000]));
    simulated::sleep(SECOND / 10);
    c.failure_point("DELETE", &to, "SynchronizeShard::disable");
    let ((), elapsed) = timed(|| wait_until("the new server is in sync", || c.listed("servers").contains(&to)));
    assert!(elapsed >= SECOND / 2, "{elapsed:?}");
    wait_until("the job has finished", || c.job_is(&job, "Finished"));
    c.assert_replicated(20_000);
}

/// Spec: DS62, DS63
#[test]
fn a_failure_point_fails_a_write_on_a_leader_and_drops_a_follower() {
    let cluster = TestCluster::with_members(2, 1);
    let c = replicated(&cluster, 2, 1);
    let servers = c.planned();

    c.failure_point("PUT", &servers[1], "LogicalCollection::insert");
    c.failure_point("PUT", &servers[1], "SynchronizeShard::disable");
    c.insert("a");
    assert_eq!(c.listed("servers"), servers[..1]);

    c.failure_point("DELETE", &servers[1], "SynchronizeShard::disable");
    c.assert_replicated(1);

    for (point, method) in [
        ("update", "PATCH"),
        ("replace", "PUT"),
        ("remove", "DELETE"),
        ("read", "GET"),
    ] {
        c.failure_point("PUT", &servers[0], &format!("LogicalCollection::{point}"));
        c.send(method, "/a", json!({})).assert_error(500, 22);
    }
    c.assert_replicated(1);
}

/// Spec: DS64
#[test]
fn a_failure_point_keeps_a_follower_that_is_not_planned() {
    let cluster = TestCluster::with_members(3, 1);
    let c = replicated(&cluster, 2, 1);
    let servers = c.planned();
    let point = "Maintenance::doNotRemoveUnPlannedFollowers";
    c.insert("a");
    c.failure_point("PUT", &servers[0], point);

    let job = c.start_move(&servers[1], &c.spare_server());
    wait_until("the job has finished", || c.job_is(&job, "Finished"));
    simulated::sleep(10 * SECOND);
    assert!(c.listed("failoverCandidates").contains(&servers[1]));
    assert_eq!(c.of_copy(&servers[1], "count"), 1);

    c.failure_point("DELETE", &servers[0], point);
    c.assert_replicated(1);
    assert_eq!(c.of_copy(&servers[1], "count"), Value::Null);
}

/// Spec: cluster-model.md §6.2
#[test]
fn both_edge_indexes_are_planned_with_the_name_edge() {
    with_both_versions(&json!({ "type": 3 }), |c| {
        let indexes = c.read("Plan")["indexes"].take();
        assert_eq!([&indexes[1]["name"], &indexes[2]["name"]], ["edge", "edge"]);
    });
}

/// Spec: cluster-model.md §7.4
#[test]
fn a_satellite_collection_leaves_a_failed_server_and_returns_to_it() {
    let cluster = TestCluster::with_members(3, 1);
    let c = Collection::create(&cluster, "_system", json!({ "replicationFactor": "satellite" }));

    // First a follower fails, and then the leader.
    for (position, count) in [(1, 1), (0, 2)] {
        let server = c.planned().remove(position);
        cluster.control.suspend(&server).unwrap();
        wait_until("the server has left the shard", || !c.planned().contains(&server));
        c.insert(&format!("k{count}"));

        cluster.control.resume(&server).unwrap();
        wait_until("the server is planned again", || c.planned().len() == 3);
        c.assert_replicated(count);
    }
}
