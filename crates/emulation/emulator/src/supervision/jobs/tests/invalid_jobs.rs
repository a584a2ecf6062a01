//! Invalid and incomplete jobs, and thousands of jobs.

use serde_json::{Map, Value as Json, json};

use crate::supervision::tests::SimulatedCluster;

/// Spec: cluster-model.md §7.1
#[test]
fn invalid_jobs_fail_and_do_not_block_others() {
    for state in ["ToDo", "Pending"] {
        let mut cluster = SimulatedCluster::with_servers(3, 1);
        cluster.run(2.0);
        for (id, entry) in [
            ("1", json!("x")),
            ("2", json!({})),
            ("3", json!({"type": 5, "jobId": "3"})),
            ("4", json!({"type": "failedServer", "jobId": 4})),
            ("5", json!({"type": "failedServer", "jobId": "6"})),
            ("7", json!(null)),
        ] {
            cluster.agency.set(&format!("/arango/Target/{state}/{id}"), entry);
        }

        cluster.suspend("PRMR-b");
        cluster.until(|cluster| cluster.status("PRMR-b") == "FAILED");
        let failovers = cluster.jobs("failedServer");
        assert_eq!(failovers.iter().filter(|(state, _)| *state == "Finished").count(), 1);

        for id in ["1", "2", "3", "4", "5", "7"] {
            let (state, entry) = cluster.job(id);
            assert_eq!(state, "Failed", "{id}");
            assert!(entry["reason"].is_string() && entry["timeFinished"].is_string());
        }
        assert_eq!(cluster.job("1").1["entry"], "x");
    }
}

/// A job for shard `s6` with more attributes.
fn shard_job(kind: &str, attributes: &Json) -> Json {
    let mut job = json!({"type": kind, "jobId": "1", "creator": "x",
        "database": "_system", "collection": "5", "shard": "s6"});
    for (key, value) in attributes.as_object().unwrap() {
        job[key] = value.clone();
    }
    job
}

/// A job of each type with exactly the keys that the type requires.
fn complete_jobs() -> Vec<Json> {
    let time = "2027-01-15T08:00:00Z";
    vec![
        shard_job("addFollower", &json!({"timeCreated": time, "notBefore": ""})),
        shard_job("removeFollower", &json!({})),
        shard_job(
            "failedLeader",
            &json!({"timeCreated": time, "fromServer": "PRMR-a", "addsFollower": true}),
        ),
        shard_job(
            "failedFollower",
            &json!({"timeCreated": time, "fromServer": "PRMR-a", "notBefore": ""}),
        ),
        shard_job(
            "moveShard",
            &json!({"fromServer": "PRMR-a", "toServer": "PRMR-b", "isLeader": true}),
        ),
        json!({"type": "cleanOutServer", "jobId": "1", "creator": "x", "server": "PRMR-x"}),
        json!({"type": "resignLeadership", "jobId": "1", "creator": "x", "server": "PRMR-x"}),
        json!({"type": "failedServer", "jobId": "1", "creator": "x", "server": "PRMR-x",
            "failedLeaderAddsFollower": true}),
        json!({"type": "reconfigureReplicatedLog", "jobId": "1", "database": "d", "logId": 7, "operations": []}),
    ]
}

/// The number of jobs in a state.
fn count(cluster: &SimulatedCluster, state: &str) -> usize {
    let tree = cluster.agency.tree();
    tree.children(&format!("/arango/Target/{state}")).count()
}

/// Spec: cluster-model.md §7.1
#[test]
fn a_job_that_lacks_a_key_its_type_requires_fails() {
    for job in complete_jobs() {
        for key in job.as_object().unwrap().keys() {
            for state in ["ToDo", "Pending"] {
                let mut cluster = SimulatedCluster::with_servers(2, 1);
                cluster.run(1.0);
                let mut partial = job.clone();
                partial.as_object_mut().unwrap().remove(key);
                cluster.agency.set(&format!("/arango/Target/{state}/1"), partial);
                cluster.run(0.5);

                let (state, ended) = cluster.job("1");
                assert_eq!(state, "Failed", "{} without {key}", job["type"]);
                let reason = ended["reason"].as_str().unwrap();
                let about_key = matches!(key.as_str(), "type" | "jobId") || reason.contains(key);
                assert!(about_key, "{} without {key}: {reason}", job["type"]);
            }
        }
    }
}

/// Spec: cluster-model.md §7.1
#[test]
fn jobs_of_unknown_type_are_ignored() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    let job = json!({"type": "brewTea", "jobId": "1"});
    cluster.agency.set("/arango/Target/ToDo/1", job.clone());
    cluster.run(10.0);
    assert_eq!(cluster.job("1"), ("ToDo", job));
}

#[test]
fn invalid_values_in_jobs_and_locks_are_ignored() {
    let values = [
        json!(null),
        json!(-3),
        json!(1.5),
        json!("a/b"),
        json!(""),
        json!("PRMR-a"),
        json!([]),
        json!(["x", {}]),
        json!({}),
        json!({"x": {}}),
        json!(u64::MAX),
    ];

    for job in complete_jobs() {
        let keys = job.as_object().unwrap().keys();
        for key in keys.filter(|key| !matches!(key.as_str(), "type" | "jobId")) {
            let mut cluster = SimulatedCluster::with_servers(2, 1);
            cluster.create_log(7, "PRMR-a", &["PRMR-a", "PRMR-b"]);
            for (n, value) in values.iter().enumerate() {
                cluster.agency.set(
                    "/arango/Plan/Collections/_system/5",
                    json!({"replicationFactor": 2, "shards": {"s6": ["PRMR-a"], "s7": value}}),
                );
                cluster.agency.set("/arango/Supervision/Shards/s6", value.clone());

                for (state, id) in [("ToDo", format!("1{n}")), ("Pending", format!("2{n}"))] {
                    let mut invalid = job.clone();
                    invalid["jobId"] = json!(id);
                    invalid[key] = value.clone();
                    cluster.agency.set(&format!("/arango/Target/{state}/{id}"), invalid);
                }

                let path = format!("/arango/Target/ReturnLeadership/{key}");
                cluster.agency.set(
                    &path,
                    json!({"reconfigureReplicatedLog": value, "rebootId": 0,
                        "removeIfNotStartedBy": value, "jobId": value}),
                );
                cluster.run(1.0);
                assert_eq!(cluster.agency.get(&path), None);
            }
        }
    }
}

/// Spec: cluster-model.md §7.4
#[test]
fn of_more_than_1000_jobs_some_are_drawn_until_all_had_their_turn() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.create_log(7, "PRMR-a", &["PRMR-a", "PRMR-b"]);
    cluster.run(1.0);
    let jobs: Map<String, Json> = (0..1500)
        .map(|n| {
            let id = (100_000 + n).to_string();
            let job = json!({"type": "reconfigureReplicatedLog", "jobId": id, "database": "d",
                "logId": 99, "operations": []});
            (id, job)
        })
        .collect();
    cluster.agency.set("/arango/Target/ToDo", Json::Object(jobs));

    cluster.agency.round();
    assert_eq!((count(&cluster, "ToDo"), count(&cluster, "Failed")), (500, 1000));

    cluster.agency.round();
    assert_eq!((count(&cluster, "ToDo"), count(&cluster, "Failed")), (0, 1500));
}

/// Spec: cluster-model.md §7.1
#[test]
fn old_jobs_are_removed_above_a_maximum_number() {
    let mut cluster = SimulatedCluster::with_servers(2, 1);
    cluster.run(1.0);
    let time = agencysh_model::timestamp::timestamp(cluster.agency.now);
    let jobs: Map<String, Json> = (0..1100)
        .map(|number| {
            let id = number.to_string();
            let job = json!({"type": "x", "jobId": id, "timeCreated": time, "timeFinished": time});
            (id, job)
        })
        .collect();
    cluster.agency.set("/arango/Target/Finished", Json::Object(jobs));

    cluster.step(60.0, 3500.0);
    assert_eq!(count(&cluster, "Finished"), 1100);

    cluster.step(60.0, 200.0);
    assert_eq!(count(&cluster, "Finished"), 1000);
}
