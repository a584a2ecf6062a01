//! Jobs for shards with replication version 1.

use serde_json::{Value as Json, json};

use crate::supervision::tests::SimulatedCluster;

/// A cluster of four servers with two collections; the second one is distributed like the first.
fn cluster(replication_factor: u64, servers: &[&str]) -> SimulatedCluster {
    let mut cluster = SimulatedCluster::with_servers(4, 1);
    cluster.agency.set(
        "/arango/Plan/Collections/_system",
        json!({
            "5": {"id": "5", "replicationFactor": replication_factor, "shards": {"s6": servers}},
            "7": {"id": "7", "replicationFactor": replication_factor, "distributeShardsLike": "5",
                "shards": {"s8": servers}},
        }),
    );
    execute_plan(&mut cluster);
    cluster.run(2.0);
    cluster
}

fn planned(cluster: &SimulatedCluster, id: u64, shard: &str) -> Json {
    cluster
        .agency
        .get(&format!("/arango/Plan/Collections/_system/{id}/shards/{shard}"))
        .unwrap()
}

fn leader(cluster: &SimulatedCluster) -> Json {
    planned(cluster, 5, "s6")[0].clone()
}

/// Executes the Plan of all shards, like DB-servers.
fn execute_plan(cluster: &mut SimulatedCluster) {
    for (id, shard) in [(5, "s6"), (7, "s8")] {
        let servers = planned(cluster, id, shard);
        cluster.agency.set(
            &format!("/arango/Current/Collections/_system/{id}/{shard}"),
            json!({"servers": servers}),
        );
    }
}

/// Alternates between rounds and DB-servers, and returns all Plans of the shard.
fn plans(cluster: &mut SimulatedCluster, rounds: usize) -> Vec<Json> {
    let mut seen = vec![planned(cluster, 5, "s6")];
    for _ in 0..rounds {
        cluster.run(0.5);
        assert_eq!(planned(cluster, 5, "s6"), planned(cluster, 7, "s8"));
        execute_plan(cluster);
        if seen.last() != Some(&planned(cluster, 5, "s6")) {
            seen.push(planned(cluster, 5, "s6"));
        }
    }
    seen
}

fn move_shard(cluster: &mut SimulatedCluster, from: &str, to: &str, is_leader: bool) {
    queue_move(cluster, "1", from, to, is_leader);
}

fn queue_move(cluster: &mut SimulatedCluster, id: &str, from: &str, to: &str, is_leader: bool) {
    let job = json!({"type": "moveShard", "jobId": id, "creator": "CRDN-a",
        "database": "_system", "collection": "5", "shard": "s6", "fromServer": from,
        "toServer": to, "isLeader": is_leader, "remainsFollower": false, "tryUndo": false});
    cluster.agency.set(&format!("/arango/Target/ToDo/{id}"), job);
}

/// Sets or removes `remainsFollower` in job 1.
fn set_remains_follower(cluster: &mut SimulatedCluster, remains_follower: Option<bool>) {
    let mut job = cluster.job("1").1;
    job.as_object_mut().unwrap().remove("remainsFollower");
    if let Some(remains_follower) = remains_follower {
        job["remainsFollower"] = json!(remains_follower);
    }
    cluster.agency.set("/arango/Target/ToDo/1", job);
}

/// Spec: cluster-model.md §7.4
#[test]
fn a_leader_and_its_follower_swap_roles_unless_remains_follower_is_false() {
    for (remains_follower, state, servers) in [
        (None, "Finished", ["PRMR-b", "PRMR-a"]),
        (Some(true), "Finished", ["PRMR-b", "PRMR-a"]),
        (Some(false), "Failed", ["PRMR-a", "PRMR-b"]),
    ] {
        let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
        move_shard(&mut cluster, "PRMR-a", "PRMR-b", true);
        set_remains_follower(&mut cluster, remains_follower);
        plans(&mut cluster, 10);

        assert_eq!(cluster.job("1").0, state, "{remains_follower:?}");
        assert_eq!(planned(&cluster, 5, "s6"), json!(servers), "{remains_follower:?}");
        assert_eq!(cluster.agency.get("/arango/Supervision/Shards/s6"), None);
    }
}

/// Spec: cluster-model.md §7.4
#[test]
fn without_remains_follower_only_a_leader_keeps_its_replica() {
    for (from, is_leader, servers, surplus_replicas) in [
        ("PRMR-a", true, ["PRMR-c", "PRMR-b"], 1),
        ("PRMR-b", false, ["PRMR-a", "PRMR-c"], 0),
    ] {
        let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
        move_shard(&mut cluster, from, "PRMR-c", is_leader);
        set_remains_follower(&mut cluster, None);
        plans(&mut cluster, 20);

        assert_eq!(cluster.job("1").0, "Finished", "{from}");
        assert_eq!(cluster.jobs("removeFollower").len(), surplus_replicas, "{from}");
        assert_eq!(planned(&cluster, 5, "s6"), json!(servers), "{from}");
    }
}

/// Spec: cluster-model.md §7.4
#[test]
fn the_second_of_two_moves_loses_no_replica() {
    let leader = |to| ("PRMR-a", to, true);
    let follower = |to| ("PRMR-b", to, false);
    let no_leader = Some("fromServer must be the leader in plan for shard");
    let planned_already = Some("toServer must not be planned for a following shard");
    let has_replica = Some("the new server already has a replica, so remainsFollower must not be false");
    for (first, second, failure) in [
        (leader("PRMR-c"), leader("PRMR-d"), no_leader),
        (leader("PRMR-c"), follower("PRMR-c"), planned_already),
        (follower("PRMR-c"), follower("PRMR-c"), planned_already),
        (follower("PRMR-c"), leader("PRMR-c"), has_replica),
        (follower("PRMR-c"), leader("PRMR-d"), None),
    ] {
        let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
        for (id, (from, to, is_leader)) in [("1", first), ("2", second)] {
            queue_move(&mut cluster, id, from, to, is_leader);
        }
        let plans = plans(&mut cluster, 20);
        assert!(plans.iter().all(|plan| plan[1].is_string()), "{plans:?}");

        let (state, job) = cluster.job("2");
        let expected = if failure.is_some() { "Failed" } else { "Finished" };
        assert_eq!((state, job["reason"].as_str()), (expected, failure));
    }
}

/// Spec: cluster-model.md §7.4
#[test]
fn resignations_that_start_in_one_round_block_each_other_until_a_move_is_aborted() {
    let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
    let servers = json!(["PRMR-b", "PRMR-a"]);
    let other = json!({"id": "9", "replicationFactor": 2, "shards": {"s10": servers}});
    cluster.agency.set("/arango/Plan/Collections/_system/9", other);
    cluster
        .agency
        .set("/arango/Current/Collections/_system/9/s10/servers", servers);
    for (id, server) in [("1", "PRMR-a"), ("2", "PRMR-b")] {
        let job = json!({"type": "resignLeadership", "jobId": id, "creator": "CRDN-a", "server": server});
        cluster.agency.set(&format!("/arango/Target/ToDo/{id}"), job);
    }

    assert_eq!(plans(&mut cluster, 20).len(), 1);
    let states = |cluster: &SimulatedCluster| ["1", "1-0", "2", "2-0"].map(|id| cluster.job(id).0);
    assert_eq!(states(&cluster), ["Pending", "ToDo", "Pending", "ToDo"]);

    cluster.agency.set("/arango/Target/ToDo/2-0/abort", json!(true));
    plans(&mut cluster, 20);
    assert_eq!(states(&cluster), ["Finished", "Finished", "Failed", "Failed"]);
}

/// Spec: cluster-model.md §7.4
#[test]
fn a_leader_moves_and_followers_of_the_collection_with_it() {
    let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
    move_shard(&mut cluster, "PRMR-a", "PRMR-c", true);
    assert_eq!(
        plans(&mut cluster, 10),
        [
            json!(["PRMR-a", "PRMR-b"]),
            json!(["PRMR-a", "PRMR-b", "PRMR-c"]),
            json!(["_PRMR-a", "PRMR-b", "PRMR-c"]),
            json!(["PRMR-c", "PRMR-b", "PRMR-a"]),
            json!(["PRMR-c", "PRMR-b"]),
        ]
    );
    assert_eq!(cluster.job("1").0, "Finished");
    assert_eq!(cluster.agency.get("/arango/Supervision/Shards"), Some(json!({})));
    assert_eq!(cluster.agency.get("/arango/Supervision/DBServers"), Some(json!({})));
    assert!(cluster.jobs("removeFollower").is_empty() && cluster.jobs("addFollower").is_empty());
}

/// Spec: cluster-model.md §7.1
#[test]
fn a_move_that_is_given_up_leaves_the_shard_as_it_was() {
    let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
    move_shard(&mut cluster, "PRMR-a", "PRMR-c", true);
    plans(&mut cluster, 1);
    cluster.run(0.5);
    assert_eq!(planned(&cluster, 5, "s6"), json!(["_PRMR-a", "PRMR-b", "PRMR-c"]));

    cluster.agency.set("/arango/Target/Pending/1/abort", json!(true));
    cluster.run(0.5);
    assert_eq!(cluster.job("1").0, "Failed");
    assert_eq!(planned(&cluster, 5, "s6"), json!(["PRMR-a", "PRMR-b"]));
    assert_eq!(planned(&cluster, 7, "s8"), json!(["PRMR-a", "PRMR-b"]));
}

/// Spec: cluster-model.md §7.4
#[test]
fn moves_of_shards_that_make_no_sense_fail() {
    for (from, to, is_leader) in [
        ("PRMR-c", "PRMR-d", false),
        ("PRMR-b", "PRMR-d", true),
        ("PRMR-a", "PRMR-d", false),
        ("PRMR-b", "PRMR-a", false),
        ("PRMR-b", "PRMR-x", false),
    ] {
        let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
        move_shard(&mut cluster, from, to, is_leader);
        cluster.run(0.5);
        assert_eq!(cluster.job("1").0, "Failed", "{from} {to}");
    }

    let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
    move_shard(&mut cluster, "PRMR-a", "PRMR-d", true);
    cluster.agency.set("/arango/Target/ToDo/1/collection", json!("7"));
    cluster.run(0.5);
    assert_eq!(cluster.job("1").0, "Failed");
}

/// Spec: cluster-model.md §7.4
#[test]
fn as_many_followers_are_added_as_are_missing() {
    let mut cluster = cluster(3, &["PRMR-a"]);
    plans(&mut cluster, 6);
    assert_eq!(planned(&cluster, 5, "s6").as_array().unwrap().len(), 3);

    let jobs = cluster.jobs("addFollower");
    assert_eq!(jobs.len(), 2);
    for (state, job) in jobs {
        assert_eq!((state, &job["notBefore"]), ("Finished", &json!("")));
        assert!(job.get("timeStarted").is_none());
    }

    cluster.run(10.0);
    assert_eq!(cluster.jobs("addFollower").len(), 2);
}

/// Spec: cluster-model.md §7.4
#[test]
fn as_many_followers_are_removed_as_are_too_many() {
    let mut cluster = cluster(2, &["PRMR-a", "PRMR-b", "PRMR-c", "PRMR-d"]);
    plans(&mut cluster, 4);
    assert_eq!(planned(&cluster, 5, "s6"), json!(["PRMR-a", "PRMR-b"]));
    let jobs = cluster.jobs("removeFollower");
    assert_eq!((jobs.len(), jobs[0].0), (1, "Finished"));
}

/// Spec: cluster-model.md §7.4
#[test]
fn no_more_than_50_such_jobs_wait_and_collections_with_logs_have_none() {
    let mut cluster = SimulatedCluster::with_servers(3, 1);
    let shards: serde_json::Map<String, Json> = (0..80).map(|n| (format!("s{n}"), json!(["PRMR-a"]))).collect();
    cluster.agency.set(
        "/arango/Plan/Databases/two",
        json!({"id": "2", "name": "two", "replicationVersion": "2"}),
    );

    for database in ["_system", "two"] {
        cluster.agency.set(
            &format!("/arango/Plan/Collections/{database}/5"),
            json!({"id": "5", "replicationFactor": 2, "shards": shards}),
        );
    }

    cluster.agency.settings.delay_add_follower = 60;
    cluster.run(3.0);
    let jobs = cluster.jobs("addFollower");
    assert_eq!(jobs.len(), 50);
    assert!(
        jobs.iter()
            .all(|(state, job)| *state == "ToDo" && job["database"] == "_system")
    );

    cluster.run(65.0);
    let done = cluster
        .jobs("addFollower")
        .iter()
        .filter(|(state, _)| *state == "Finished")
        .count();
    assert!(done >= 50, "{done}");
}

/// Spec: cluster-model.md §3.5
#[test]
fn a_server_in_maintenance_counts_for_the_replication_factor() {
    let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
    cluster.agency.set(
        "/arango/Target/MaintenanceDBServers/PRMR-b",
        json!({"Mode": "maintenance", "Until": "2100-01-01T00:00:00Z"}),
    );
    cluster.suspend("PRMR-b");
    cluster.run(30.0);
    assert_eq!(cluster.status("PRMR-b"), "FAILED");
    assert!(cluster.jobs("addFollower").is_empty());
    assert_eq!(planned(&cluster, 5, "s6"), json!(["PRMR-a", "PRMR-b"]));
}

/// Spec: S46
#[test]
fn shards_without_logs_leave_a_server_that_is_cleaned_out() {
    let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
    let job = json!({"type": "cleanOutServer", "jobId": "9", "creator": "x", "server": "PRMR-a"});
    cluster.agency.set("/arango/Target/ToDo/9", job);
    plans(&mut cluster, 12);
    assert_eq!((cluster.job("9").0, cluster.job("9-0").0), ("Finished", "Finished"));
    let servers = planned(&cluster, 5, "s6");
    assert_eq!(servers.as_array().unwrap().len(), 2);
    assert!(!servers.as_array().unwrap().contains(&json!("PRMR-a")));
}

/// Spec: S45
#[test]
fn a_server_resigns_the_leadership_of_shards_without_logs() {
    let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
    let job = json!({"type": "resignLeadership", "jobId": "9", "creator": "x", "server": "PRMR-a"});
    cluster.agency.set("/arango/Target/ToDo/9", job);
    plans(&mut cluster, 12);
    assert_eq!(cluster.job("9").0, "Finished");
    assert_eq!(planned(&cluster, 5, "s6"), json!(["PRMR-b", "PRMR-a"]));
    let mut original = cluster.job("9-0").1;
    original.as_object_mut().unwrap().remove("timeFinished");
    let entry = cluster.agency.get("/arango/Target/ReturnLeadership/s6/moveShard");
    assert_eq!(entry, Some(original));

    cluster.register("PRMR-a");
    plans(&mut cluster, 12);
    assert_eq!(planned(&cluster, 5, "s6"), json!(["PRMR-a", "PRMR-b"]));
    assert!(!cluster.agency.tree().has("/arango/Target/ReturnLeadership/s6"));
}

/// The leader of the shards after PRMR-a has failed without a follower in sync.
fn leader_after_failover(candidates_of_s6: &[&str], candidates_of_s8: &[&str]) -> Json {
    let mut cluster = cluster(3, &["PRMR-a", "PRMR-b", "PRMR-c"]);
    for (shard, candidates) in [("5/s6", candidates_of_s6), ("7/s8", candidates_of_s8)] {
        let report = json!({"servers": ["PRMR-a"], "failoverCandidates": candidates});
        cluster
            .agency
            .set(&format!("/arango/Current/Collections/_system/{shard}"), report);
    }

    cluster.suspend("PRMR-a");
    cluster.until(|cluster| cluster.status("PRMR-a") == "FAILED");
    cluster.run(5.0);
    leader(&cluster)
}

/// Spec: cluster-model.md §7.4
#[test]
fn a_failover_chooses_among_the_servers_that_hold_every_write_of_the_group() {
    let all = ["PRMR-a", "PRMR-b", "PRMR-c"];
    assert_eq!(leader_after_failover(&all, &["PRMR-a", "PRMR-c"]), "PRMR-c");
    assert_eq!(leader_after_failover(&["PRMR-a", "PRMR-b"], &all), "PRMR-b");
    assert_eq!(
        leader_after_failover(&["PRMR-a", "PRMR-b"], &["PRMR-a", "PRMR-c"]),
        "PRMR-a"
    );
}

/// Reports the servers in sync and the failover candidates of both shards.
fn report(cluster: &mut SimulatedCluster, servers: &[&str], candidates: &[&str]) {
    for shard in ["5/s6", "7/s8"] {
        let report = json!({"servers": servers, "failoverCandidates": candidates});
        cluster
            .agency
            .set(&format!("/arango/Current/Collections/_system/{shard}"), report);
    }
}

/// Spec: DS51
#[test]
fn a_shard_does_not_move_to_a_candidate_that_is_not_planned() {
    let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
    let candidates = json!(["PRMR-a", "PRMR-b", "PRMR-c"]);
    cluster.agency.set(
        "/arango/Current/Collections/_system/7/s8/failoverCandidates",
        candidates,
    );

    move_shard(&mut cluster, "PRMR-b", "PRMR-c", false);
    cluster.run(0.5);

    assert_eq!(cluster.job("1").0, "Failed");
    assert_eq!(planned(&cluster, 5, "s6"), json!(["PRMR-a", "PRMR-b"]));
}

/// Spec: DS51
#[test]
fn a_candidate_that_is_not_planned_is_not_added_as_a_follower() {
    let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
    report(
        &mut cluster,
        &["PRMR-a", "PRMR-b"],
        &["PRMR-a", "PRMR-b", "PRMR-c", "PRMR-d"],
    );
    cluster
        .agency
        .set("/arango/Plan/Collections/_system/5/replicationFactor", json!(3));
    cluster.run(5.0);
    assert_eq!(planned(&cluster, 5, "s6"), json!(["PRMR-a", "PRMR-b"]));

    report(&mut cluster, &["PRMR-a", "PRMR-b"], &["PRMR-a", "PRMR-b", "PRMR-c"]);
    cluster.run(1.0);
    assert_eq!(planned(&cluster, 5, "s6"), json!(["PRMR-a", "PRMR-b", "PRMR-d"]));
}

/// Spec: DS53
#[test]
fn a_cancelled_change_of_the_leader_keeps_the_follower() {
    let mut cluster = cluster(2, &["PRMR-a", "PRMR-b"]);
    move_shard(&mut cluster, "PRMR-a", "PRMR-b", true);
    set_remains_follower(&mut cluster, Some(true));
    cluster.run(1.0);
    assert_eq!(planned(&cluster, 5, "s6"), json!(["_PRMR-a", "PRMR-b"]));

    cluster.agency.set("/arango/Target/Pending/1/abort", json!(true));
    cluster.run(1.0);

    let (state, job) = cluster.job("1");
    assert_eq!((state, job.get("abort")), ("Failed", None));
    assert_eq!(planned(&cluster, 5, "s6"), json!(["PRMR-a", "PRMR-b"]));
    assert!(cluster.jobs("addFollower").is_empty());
}

/// Spec: DS49
#[test]
fn a_move_waits_for_its_new_server_but_not_for_a_failed_follower() {
    let mut cluster = cluster(3, &["PRMR-a", "PRMR-b", "PRMR-c"]);
    move_shard(&mut cluster, "PRMR-b", "PRMR-d", false);
    cluster.suspend("PRMR-c");
    cluster.until(|cluster| cluster.status("PRMR-c") == "FAILED");
    assert_eq!(cluster.job("1").0, "Pending");

    let in_sync = ["PRMR-a", "PRMR-b", "PRMR-d"];
    report(&mut cluster, &in_sync, &in_sync);
    cluster.run(2.0);
    assert_eq!(cluster.job("1").0, "Finished");
}

/// Spec: DS52
#[test]
fn a_new_leader_that_fails_before_it_takes_over_is_replaced() {
    let mut cluster = cluster(3, &["PRMR-a", "PRMR-b", "PRMR-c"]);
    cluster.suspend("PRMR-a");
    cluster.until(|cluster| leader(cluster) != "PRMR-a");

    let second = leader(&cluster);
    cluster.suspend(second.as_str().unwrap());
    cluster.until(|cluster| leader(cluster) != second);

    assert_eq!(leader(&cluster), if second == "PRMR-b" { "PRMR-c" } else { "PRMR-b" });
}

/// Spec: cluster-model.md §7.4
#[test]
fn a_satellite_collection_leaves_a_server_that_was_cleaned_out() {
    let mut cluster = cluster(0, &["PRMR-a", "PRMR-b", "PRMR-c", "PRMR-d"]);
    cluster.agency.set("/arango/Target/CleanedServers", json!(["PRMR-b"]));
    cluster.until(|cluster| planned(cluster, 7, "s8") == json!(["PRMR-a", "PRMR-c", "PRMR-d"]));
}
