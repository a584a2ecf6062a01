//! Jobs that change a log.

use agencysh_model::paths;
use serde_json::{Value as Json, json};

use crate::supervision::tests::SimulatedCluster;

/// A cluster of four servers with log 7 on the first three.
fn cluster() -> SimulatedCluster {
    let mut cluster = SimulatedCluster::with_servers(4, 1);
    cluster.create_log(7, "PRMR-a", &["PRMR-a", "PRMR-b", "PRMR-c"]);
    cluster.run(2.0);
    cluster
}

fn reconfigure(id: &str, operations: &[(&str, &str)]) -> Json {
    let operations: Vec<_> = operations
        .iter()
        .map(|(operation, participant)| json!({"operation": operation, "participant": participant}))
        .collect();
    json!({"type": "reconfigureReplicatedLog", "jobId": id, "database": "d", "logId": 7,
        "operations": operations})
}

fn create_job(cluster: &mut SimulatedCluster, job: Json) {
    let path = format!("/arango/Target/ToDo/{}", job["jobId"].as_str().unwrap());
    cluster.agency.set(&path, job);
}

/// Spec: S41
#[test]
fn a_target_without_a_version_counts_as_the_first() {
    let mut cluster = cluster();
    cluster
        .agency
        .delete(&format!("{}/version", paths::target_log("d", "7")));
    create_job(&mut cluster, reconfigure("1", &[("set-leader", "PRMR-b")]));
    cluster.until(|cluster| cluster.job("1").0 == "Finished");
    assert_eq!(cluster.job("1").1["expectedVersion"], 2);
}

/// Spec: S42
#[test]
fn operations_are_applied_in_their_order_and_in_one_step() {
    let mut cluster = cluster();
    cluster.logs_converge = false;
    let operations = [
        ("add-participant", "PRMR-d"),
        ("remove-participant", "PRMR-a"),
        ("set-leader", "PRMR-d"),
    ];
    create_job(&mut cluster, reconfigure("1", &operations));

    let written = cluster.agency.memory.written.len();
    cluster.agency.round();
    let steps = cluster.agency.memory.written[written..]
        .iter()
        .map(|step| step.operations());
    let steps: Vec<_> = steps
        .filter(|step| step.keys().any(|path| path.contains("Target")))
        .collect();
    assert_eq!(steps.len(), 1, "{steps:?}");
    assert!(steps[0].contains_key("/arango/Target/Pending/1"));

    let target = cluster.target(7);
    let servers: Vec<_> = target["participants"].as_object().unwrap().keys().collect();
    assert_eq!(servers, ["PRMR-b", "PRMR-c", "PRMR-d"]);
    assert_eq!((&target["leader"], &target["version"]), (&json!("PRMR-d"), &json!(2)));

    let flags = json!({"forced": false, "allowedInQuorum": true, "allowedAsLeader": true});
    assert_eq!(target["participants"]["PRMR-b"], flags);

    cluster.logs_converge = true;
    cluster.until(|cluster| cluster.job("1").0 == "Finished");
}

/// Spec: cluster-model.md §7.4
#[test]
fn removing_the_target_leader_leaves_none_and_added_participants_keep_their_flags() {
    let mut cluster = cluster();
    let flags = json!({"forced": true, "allowedInQuorum": true, "allowedAsLeader": true});
    cluster.agency.set(
        &format!("{}/participants/PRMR-b", paths::target_log("d", "7")),
        flags.clone(),
    );

    let operations = [("remove-participant", "PRMR-a"), ("add-participant", "PRMR-b")];
    create_job(&mut cluster, reconfigure("1", &operations));
    cluster.until(|cluster| cluster.job("1").0 == "Finished");
    let target = cluster.target(7);
    assert!(target.get("leader").is_none() && target["participants"].get("PRMR-a").is_none());
    assert_eq!(target["participants"]["PRMR-b"], flags);
}

/// Spec: S13
#[test]
fn a_job_for_a_log_that_cannot_be_read_waits() {
    let mut cluster = cluster();
    cluster.agency.set(
        &format!("{}/config/replicationFactor", paths::target_log("d", "7")),
        json!(3),
    );
    create_job(&mut cluster, reconfigure("1", &[("set-leader", "PRMR-b")]));
    cluster.run(5.0);
    assert_eq!(cluster.job("1").0, "ToDo");

    cluster
        .agency
        .delete(&format!("{}/config/replicationFactor", paths::target_log("d", "7")));
    cluster.until(|cluster| cluster.job("1").0 == "Finished");
}

/// Spec: S45
#[test]
fn the_previous_leader_gets_the_leadership_back_if_requested() {
    let mut cluster = cluster();
    let mut job = reconfigure("1", &[("set-leader", "PRMR-b")]);
    job["undoSetLeader"] = json!(true);
    create_job(&mut cluster, job);
    cluster.until(|cluster| cluster.job("1").0 == "Finished");
    let entry = cluster.agency.get("/arango/Target/ReturnLeadership/7").unwrap();
    assert_eq!(
        entry["reconfigureReplicatedLog"],
        json!({"database": "d", "server": "PRMR-a"})
    );
    assert_eq!(entry["rebootId"], 1);

    cluster.run(5.0);
    assert!(has_undo_entry(&cluster));

    cluster.register("PRMR-a");
    cluster.until(|cluster| cluster.target(7)["leader"] == "PRMR-a");
    cluster.until(|cluster| !has_undo_entry(cluster));
    assert_eq!(cluster.jobs("reconfigureReplicatedLog").len(), 2);

    cluster.run(5.0);
    assert_eq!(cluster.jobs("reconfigureReplicatedLog").len(), 2);
}

/// A cluster in which PRMR-b leads log 7, and an undo entry returns the leadership to PRMR-a.
fn with_undo_entry() -> SimulatedCluster {
    let mut cluster = cluster();
    let mut job = reconfigure("1", &[("set-leader", "PRMR-b")]);
    job["undoSetLeader"] = json!("PRMR-a");
    create_job(&mut cluster, job);
    cluster.until(|cluster| cluster.job("1").0 == "Finished");
    cluster
}

fn has_undo_entry(cluster: &SimulatedCluster) -> bool {
    cluster.agency.tree().has("/arango/Target/ReturnLeadership/7")
}

/// Spec: cluster-model.md §7.4
#[test]
fn an_undo_entry_goes_when_its_time_is_over_or_there_is_nothing_to_return() {
    let mut cluster = with_undo_entry();
    cluster.step(10.0, 1190.0);
    assert!(has_undo_entry(&cluster));
    cluster.step(10.0, 20.0);
    assert!(!has_undo_entry(&cluster));

    let changes: [(&str, Json); 4] = [
        ("Target/ReplicatedLogs/d", json!({})),
        ("Target/ReplicatedLogs/d/7/participants", json!({"PRMR-b": {}})),
        ("Target/ReplicatedLogs/d/7/leader", json!("PRMR-a")),
        ("Plan/DBServers", json!({"PRMR-b": "none"})),
    ];
    for (path, value) in changes {
        let mut cluster = with_undo_entry();
        assert!(has_undo_entry(&cluster));
        cluster.agency.set(&format!("/arango/{path}"), value);
        cluster.run(1.0);
        assert!(!has_undo_entry(&cluster), "{path}");
        assert_eq!(cluster.jobs("reconfigureReplicatedLog").len(), 1);
    }
}

/// Adds a collection with two shards; the second one has log 7.
fn with_collection(mut cluster: SimulatedCluster) -> SimulatedCluster {
    cluster.agency.set(
        "/arango/Plan/Collections/d/20",
        json!({"id": "20", "groupId": 19, "shardsR2": ["s21", "s22"],
            "shards": {"s21": ["PRMR-a"], "s22": ["PRMR-a"]}}),
    );
    cluster.agency.set(
        "/arango/Plan/CollectionGroups/d/19",
        json!({"id": 19, "shardSheaves": [{"replicatedLog": 6}, {"replicatedLog": 7}]}),
    );
    cluster
}

fn move_shard(id: &str, from: &str, to: &str, is_leader: bool) -> Json {
    json!({"type": "moveShard", "jobId": id, "creator": "CRDN-a", "database": "d",
        "collection": "20", "shard": "s22", "fromServer": from, "toServer": to,
        "isLeader": is_leader, "remainsFollower": false, "tryUndo": false})
}

/// Spec: cluster-model.md §7.4
#[test]
fn a_shard_with_a_log_moves_to_a_new_server() {
    let mut cluster = with_collection(cluster());
    cluster.logs_converge = false;
    create_job(&mut cluster, move_shard("1", "PRMR-a", "PRMR-d", true));
    cluster.run(0.5);
    let (state, job) = cluster.job("1");
    assert_eq!((state, &job["expectedTargetVersion"]), ("Pending", &json!(2)));
    assert_eq!(cluster.agency.get("/arango/Supervision/Shards/s22"), Some(json!("1")));
    assert_eq!(
        cluster.agency.get("/arango/Supervision/DBServers/PRMR-d"),
        Some(json!(["1"]))
    );

    let target = cluster.target(7);
    let servers: Vec<_> = target["participants"].as_object().unwrap().keys().collect();
    assert_eq!(servers, ["PRMR-b", "PRMR-c", "PRMR-d"]);
    assert_eq!(target["leader"], "PRMR-d");

    // The shard is locked.
    create_job(&mut cluster, move_shard("2", "PRMR-b", "PRMR-a", false));
    cluster.run(1.0);
    assert_eq!(cluster.job("2").0, "ToDo");

    cluster.logs_converge = true;
    cluster.until(|cluster| cluster.job("1").0 == "Finished" && cluster.job("2").0 == "Finished");
    assert_eq!(cluster.agency.get("/arango/Supervision/Shards"), Some(json!({})));
    assert_eq!(cluster.agency.get("/arango/Supervision/DBServers"), Some(json!({})));
    assert!(cluster.agency.get("/arango/Target/ReturnLeadership").is_none());
}

/// Spec: cluster-model.md §7.4
#[test]
fn leader_and_follower_of_a_log_change_places_and_change_back() {
    let mut cluster = with_collection(cluster());
    let mut job = move_shard("1", "PRMR-a", "PRMR-b", true);
    job["tryUndo"] = json!(true);
    create_job(&mut cluster, job);
    cluster.until(|cluster| cluster.job("1").0 == "Finished");
    let target = cluster.target(7);
    assert_eq!(
        (&target["leader"], target["participants"].as_object().unwrap().len()),
        (&json!("PRMR-b"), 3)
    );
    assert!(
        cluster
            .agency
            .tree()
            .has("/arango/Target/ReturnLeadership/s22/moveShard")
    );

    cluster.register("PRMR-a");
    cluster.until(|cluster| cluster.target(7)["leader"] == "PRMR-a");
    cluster.until(|cluster| !cluster.agency.tree().has("/arango/Target/ReturnLeadership/s22"));
}

/// Spec: cluster-model.md §7.4
#[test]
fn a_move_that_makes_no_sense_fails_and_one_that_cannot_begin_waits() {
    for (from, to, is_leader, state) in [
        ("PRMR-a", "PRMR-a", true, "ToDo"),
        ("PRMR-a", "PRMR-b", false, "Failed"),
        ("PRMR-d", "PRMR-x", false, "Failed"),
        ("PRMR-d", "PRMR-e", false, "Failed"),
        ("PRMR-a", "PRMR-e", true, "Finished"),
    ] {
        let mut cluster = with_collection(cluster());
        cluster.register("PRMR-e");
        cluster.run(2.0);
        create_job(&mut cluster, move_shard("1", from, to, is_leader));
        cluster.run(2.0);
        assert_eq!(
            cluster.job("1").0,
            state,
            "{from} {to} {is_leader}: {}",
            cluster.job("1").1
        );
    }

    let mut cluster = with_collection(cluster());
    cluster.suspend("PRMR-d");
    cluster.until(|cluster| cluster.status("PRMR-d") == "BAD");
    create_job(&mut cluster, move_shard("1", "PRMR-a", "PRMR-d", true));
    cluster.run(1.0);
    assert_eq!(cluster.job("1").0, "ToDo");

    cluster.until(|cluster| cluster.status("PRMR-d") == "FAILED");
    cluster.run(0.5);
    assert_eq!(cluster.job("1").0, "Failed");
}

/// Spec: cluster-model.md §7.1
#[test]
fn a_move_is_given_up_on_request() {
    let mut cluster = with_collection(cluster());
    cluster.logs_converge = false;
    create_job(&mut cluster, move_shard("1", "PRMR-a", "PRMR-d", true));
    cluster.run(0.5);
    cluster.agency.set("/arango/Target/Pending/1/abort", json!(true));
    cluster.run(0.5);
    assert_eq!(cluster.job("1").0, "Failed");
    assert_eq!(cluster.agency.get("/arango/Supervision/DBServers"), Some(json!({})));

    let mut todo = move_shard("2", "PRMR-b", "PRMR-a", false);
    todo["abort"] = json!(true);
    create_job(&mut cluster, todo);
    cluster.run(0.5);
    assert_eq!(cluster.job("2").0, "Failed");
}
