//! Jobs after the failure of a server.

use agencysh_model::paths;
use serde_json::{Value as Json, json};

use crate::supervision::tests::SimulatedCluster;

fn create_job(cluster: &mut SimulatedCluster, id: &str, server: &str) {
    let job = json!({"type": "failedServer", "jobId": id, "creator": "supervision",
        "server": server, "failedLeaderAddsFollower": true, "timeCreated": "2027-01-15T08:00:00Z"});
    cluster.agency.set(&format!("/arango/Target/ToDo/{id}"), job);
}

/// Spec: cluster-model.md §7.4
#[test]
fn a_server_that_has_not_failed_is_not_failed_over() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.run(2.0);
    create_job(&mut cluster, "1", "PRMR-a");
    create_job(&mut cluster, "2", "PRMR-x");
    cluster.run(0.5);
    assert_eq!((cluster.job("1").0, cluster.job("2").0), ("Failed", "Failed"));
    assert_eq!(cluster.reboot_id("PRMR-a"), 1);
    assert!(!cluster.agency.tree().has("/arango/Current/ServersKnown/PRMR-x"));
}

/// Spec: cluster-model.md §7.4
#[test]
fn the_failover_of_a_locked_server_waits_for_the_lock() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.run(2.0);
    cluster.agency.set("/arango/Supervision/DBServers/PRMR-b", json!("odd"));
    cluster.suspend("PRMR-b");
    cluster.until(|cluster| cluster.status("PRMR-b") == "FAILED");
    cluster.run(5.0);
    assert_eq!(
        (cluster.jobs("failedServer")[0].0, cluster.reboot_id("PRMR-b")),
        ("ToDo", 1)
    );

    cluster.agency.delete("/arango/Supervision/DBServers/PRMR-b");
    cluster.run(0.5);
    assert_eq!(
        (cluster.jobs("failedServer")[0].0, cluster.reboot_id("PRMR-b")),
        ("Finished", 2)
    );
}

/// Spec: cluster-model.md §7.4
#[test]
fn other_jobs_wait_for_the_round_after_one_that_failed_something_over() {
    let mut cluster = SimulatedCluster::with_servers(3, 1);
    cluster.create_log(7, "PRMR-a", &["PRMR-a", "PRMR-b"]);
    cluster.run(2.0);
    cluster.suspend("PRMR-c");
    cluster.until(|cluster| cluster.status("PRMR-c") == "FAILED");

    let set_leader = json!([{"operation": "set-leader", "participant": "PRMR-b"}]);
    let job = json!({"type": "reconfigureReplicatedLog", "jobId": "202", "database": "d",
        "logId": 7, "operations": set_leader});
    cluster.agency.set("/arango/Target/ToDo/202", job);
    create_job(&mut cluster, "201", "PRMR-c");

    cluster.agency.round();
    assert_eq!((cluster.job("201").0, cluster.job("202").0), ("Finished", "ToDo"));

    cluster.agency.round();
    assert_eq!(cluster.job("202").0, "Pending");
}

/// Spec: S49
#[test]
fn the_preconditions_of_a_removal_hold_after_the_failover() {
    let mut cluster = SimulatedCluster::with_servers(3, 1);
    cluster.run(2.0);
    cluster.suspend("PRMR-b");
    cluster.until(|cluster| cluster.status("PRMR-b") == "FAILED");
    assert!(!cluster.agency.tree().has("/arango/Supervision/DBServers/PRMR-b"));

    // The deleted entries are not written again, although the process sends heartbeats.
    let gone = [
        "Plan/DBServers",
        "Current/ServersRegistered",
        "Current/DBServers",
        "Current/ServersKnown",
        "Supervision/Health",
        "Target/MapUniqueToShortID",
    ];
    for path in gone {
        cluster.agency.delete(&format!("/arango/{path}/PRMR-b"));
    }

    cluster.resume("PRMR-b");
    cluster.run(20.0);
    for path in gone {
        assert!(!cluster.agency.tree().has(&format!("/arango/{path}/PRMR-b")), "{path}");
    }

    cluster.register("PRMR-b");
    cluster.run(1.0);
    assert_eq!(cluster.status("PRMR-b"), "GOOD");
}

fn planned(cluster: &SimulatedCluster, shard: &str) -> Json {
    cluster
        .agency
        .get(&format!("/arango/Plan/Collections/_system/5/shards/{shard}"))
        .unwrap()
}

/// Executes the Plan of a shard, like DB-servers.
fn execute_plan(cluster: &mut SimulatedCluster, shard: &str) {
    let servers = planned(cluster, shard);
    cluster.agency.set(
        &format!("/arango/Current/Collections/_system/5/{shard}"),
        json!({"servers": servers}),
    );
}

fn with_shards(replication_factor: Json, servers: &[&str]) -> SimulatedCluster {
    let mut cluster = SimulatedCluster::with_servers(4, 1);
    cluster.agency.set(
        "/arango/Plan/Collections/_system/5",
        json!({"id": "5", "replicationFactor": replication_factor, "shards": {"s6": servers}}),
    );
    execute_plan(&mut cluster, "s6");
    cluster.run(2.0);
    cluster
}

/// Spec: cluster-model.md §7.4
#[test]
fn a_follower_in_sync_replaces_a_failed_leader() {
    let mut cluster = with_shards(json!(2), &["PRMR-a", "PRMR-b"]);
    let version = cluster.agency.tree().number(paths::PLAN_VERSION).unwrap();
    cluster.suspend("PRMR-a");
    cluster.until(|cluster| cluster.status("PRMR-a") == "FAILED");
    let parent = cluster.jobs("failedServer")[0].1["jobId"].as_str().unwrap().to_owned();
    let child = format!("{parent}-0");
    assert_eq!((cluster.job(&parent).0, cluster.job(&child).0), ("Pending", "ToDo"));

    cluster.run(0.5);
    let (state, job) = cluster.job(&child);
    assert_eq!((state, &job["toServer"]), ("Pending", &json!("PRMR-b")));
    assert_eq!(
        (&job["type"], &job["addsFollower"]),
        (&json!("failedLeader"), &json!(true))
    );
    assert_eq!(cluster.agency.get("/arango/Supervision/Shards/s6"), Some(json!(child)));
    let servers = planned(&cluster, "s6");
    assert_eq!((&servers[0], &servers[1]), (&json!("PRMR-b"), &json!("PRMR-a")));
    assert!(["PRMR-c", "PRMR-d"].contains(&servers[2].as_str().unwrap()));
    assert_eq!(cluster.agency.tree().number(paths::PLAN_VERSION), Some(version + 1));

    execute_plan(&mut cluster, "s6");
    cluster.run(1.0);
    assert_eq!(
        (cluster.job(&child).0, cluster.job(&parent).0),
        ("Finished", "Finished")
    );
    assert_eq!(cluster.agency.get("/arango/Supervision/Shards"), Some(json!({})));

    // Otherwise the failed server could never be removed (S49).
    cluster.until(|cluster| planned(cluster, "s6") == json!([servers[0], servers[2]]));
}

/// Spec: cluster-model.md §7.4
#[test]
fn no_other_job_starts_while_a_failover_waits() {
    for (server, lock, kind) in [
        ("PRMR-a", "/arango/Supervision/DBServers/PRMR-a", "failedServer"),
        ("PRMR-a", "/arango/Supervision/Shards/s6", "failedLeader"),
        ("PRMR-b", "/arango/Supervision/Shards/s6", "failedFollower"),
    ] {
        let mut cluster = with_shards(json!(2), &["PRMR-a", "PRMR-b"]);
        cluster.agency.set(lock, json!("9001"));
        cluster.suspend(server);
        cluster.until(|cluster| cluster.status(server) == "FAILED");

        let job = json!({"type": "resignLeadership", "jobId": "202", "creator": "x", "server": "PRMR-d"});
        cluster.agency.set("/arango/Target/ToDo/202", job);
        cluster.run(5.0);
        assert_eq!(states(&cluster, kind), ["ToDo"], "{kind}");
        assert_eq!(cluster.job("202").0, "ToDo", "{kind}");

        cluster.agency.delete(lock);
        cluster.until(|cluster| cluster.job("202").0 == "Finished");
    }
}

/// Spec: cluster-model.md §7.4
#[test]
fn without_a_follower_in_sync_the_shard_waits_for_77_minutes() {
    let mut cluster = with_shards(json!(2), &["PRMR-a", "PRMR-b"]);
    cluster
        .agency
        .set("/arango/Current/Collections/_system/5/s6/servers", json!(["PRMR-a"]));
    cluster.suspend("PRMR-a");
    cluster.until(|cluster| cluster.status("PRMR-a") == "FAILED");
    cluster.step(30.0, 76.0 * 60.0);
    assert_eq!(cluster.jobs("failedLeader")[0].0, "ToDo");

    cluster.step(30.0, 120.0);
    assert_eq!(cluster.jobs("failedLeader")[0].0, "Failed");
    assert_eq!(cluster.jobs("failedServer")[0].0, "Finished");
}

/// Spec: cluster-model.md §7.4
#[test]
fn another_server_replaces_a_failed_follower() {
    let mut cluster = with_shards(json!(2), &["PRMR-a", "PRMR-b"]);
    cluster.suspend("PRMR-b");
    cluster.until(|cluster| cluster.status("PRMR-b") == "FAILED");
    cluster.run(1.0);
    let jobs = cluster.jobs("failedFollower");
    assert_eq!((jobs.len(), jobs[0].0), (1, "Finished"));
    let job = &jobs[0].1;
    assert_eq!(job["timeStarted"], job["timeFinished"]);
    assert_eq!(job["notBefore"], "1970-01-01T00:00:00Z");

    cluster.run(5.0);
    assert_eq!(planned(&cluster, "s6"), json!(["PRMR-a", job["toServer"], "PRMR-b"]));

    execute_plan(&mut cluster, "s6");
    cluster.run(1.0);
    assert_eq!(planned(&cluster, "s6"), json!(["PRMR-a", job["toServer"]]));
    for kind in ["failedServer", "addFollower", "removeFollower"] {
        assert_eq!(states(&cluster, kind), ["Finished"], "{kind}");
    }
}

fn states(cluster: &SimulatedCluster, kind: &str) -> Vec<&'static str> {
    cluster.jobs(kind).iter().map(|(state, _)| *state).collect()
}

/// Spec: cluster-model.md §7.4
#[test]
fn without_a_free_server_the_failover_ends_and_add_follower_waits() {
    for (server, kind, state) in [
        ("PRMR-a", "failedLeader", "Finished"),
        ("PRMR-b", "failedFollower", "Failed"),
    ] {
        let mut cluster = with_shards(json!(4), &["PRMR-a", "PRMR-b", "PRMR-c", "PRMR-d"]);
        cluster.suspend(server);
        cluster.until(|cluster| cluster.status(server) == "FAILED");
        cluster.run(1.0);
        execute_plan(&mut cluster, "s6");
        cluster.run(5.0);
        assert_eq!(states(&cluster, kind), [state]);
        assert_eq!(states(&cluster, "failedServer"), ["Finished"]);
        assert_eq!(states(&cluster, "addFollower"), ["ToDo"]);

        cluster.resume(server);
        cluster.run(5.0);
        assert_eq!(states(&cluster, "addFollower"), ["Finished"]);
    }
}

/// Spec: cluster-model.md §7.4
#[test]
fn the_replacement_of_a_follower_can_be_delayed() {
    let mut cluster = with_shards(json!(2), &["PRMR-a", "PRMR-b"]);
    cluster.agency.settings.delay_failed_follower = 30;
    cluster.agency.settings.delay_add_follower = 30;
    cluster.suspend("PRMR-b");
    cluster.until(|cluster| cluster.status("PRMR-b") == "FAILED");
    cluster.run(25.0);
    assert_eq!(planned(&cluster, "s6"), json!(["PRMR-a", "PRMR-b"]));

    cluster.run(10.0);
    assert_ne!(planned(&cluster, "s6"), json!(["PRMR-a", "PRMR-b"]));
}

/// Spec: cluster-model.md §7.4
#[test]
fn shards_with_one_copy_are_not_failed_over() {
    let mut cluster = with_shards(json!(1), &["PRMR-b"]);
    cluster.suspend("PRMR-b");
    cluster.until(|cluster| cluster.status("PRMR-b") == "FAILED");
    assert_eq!(cluster.jobs("failedServer")[0].0, "Finished");
    assert!(cluster.jobs("failedLeader").is_empty() && cluster.jobs("failedFollower").is_empty());

    cluster.run(5.0);
    assert_eq!(planned(&cluster, "s6"), json!(["PRMR-b"]));
}
