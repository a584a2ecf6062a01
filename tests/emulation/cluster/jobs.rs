//! Agency jobs (cluster-model.md, S41 to S47).

use std::collections::BTreeSet;

use agencysh_client::Transaction;
use serde_json::{Value, json};

use crate::cluster::recorder::Recorder;
use crate::cluster::support::{DATABASE, ReplicatedLog, TestCluster, wait_until};

/// Returns state and content of a job.
fn job(tree: &Value, id: &str) -> Option<(&'static str, Value)> {
    let states = ["ToDo", "Pending", "Finished", "Failed"];
    states
        .into_iter()
        .find_map(|state| Some((state, tree["Target"][state].get(id)?.clone())))
}

fn wait_job(cluster: &TestCluster, id: &str, state: &str) -> Value {
    cluster.wait(&format!("job {id} is {state}"), |tree| {
        job(tree, id)
            .filter(|(current, _)| *current == state)
            .map(|(_, job)| job)
    })
}

/// Creates a job `reconfigureReplicatedLog`, and returns its id.
fn reconfigure(log: &ReplicatedLog<'_>, log_id: Value, operations: &Value) -> String {
    let cluster = log.cluster;
    let id = cluster.unique().to_string();
    let job = json!({
        "type": "reconfigureReplicatedLog", "jobId": id, "database": DATABASE, "logId": log_id,
        "operations": operations,
    });
    cluster.write(Transaction::new().set(format!("/arango/Target/ToDo/{id}"), job));
    id
}

/// Spec: S41
#[test]
fn a_job_sets_a_leader() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    log.wait_established();
    let follower = log.follower();
    let recorder = Recorder::start(&cluster.client);

    let operations = json!([{ "operation": "set-leader", "participant": follower }]);
    let id = reconfigure(&log, json!(log.id), &operations);
    let done = wait_job(&cluster, &id, "Finished");
    assert_eq!(done["expectedVersion"], 2);

    let state = log.state();
    assert_eq!(
        (&state.target["version"], &state.target["leader"]),
        (&json!(2), &json!(follower))
    );
    assert_eq!((state.leader(), state.term()), (Some(&*follower), 2));
    assert_eq!(state.current["supervision"]["targetVersion"], 2);
    assert!(state.is_established());

    let pending = recorder.values(&format!("/arango/Target/Pending/{id}/expectedVersion"));
    assert_eq!(pending, [json!(null), json!(2), json!(null)]);
    assert!(done["timeStarted"].is_string() && done["timeFinished"].is_string());
}

/// Spec: S42
#[test]
fn a_job_replaces_the_leader() {
    let cluster = TestCluster::with_members(5, 0);
    let servers = cluster.dbservers();
    let log = cluster.create_log(&servers[..3], |_| {});
    log.wait_established();
    let old = log.leader();
    let new = servers[4].clone();

    let operations = json!([
        { "operation": "add-participant", "participant": new },
        { "operation": "remove-participant", "participant": old },
        { "operation": "set-leader", "participant": new },
    ]);
    let id = reconfigure(&log, json!(log.id), &operations);
    wait_job(&cluster, &id, "Finished");

    let state = log.state();
    assert_eq!(state.leader(), Some(&*new));
    assert!(state.is_established());
    let others = servers[..3].iter().filter(|id| **id != old);
    assert_eq!(
        state.participants(),
        others.chain([&new]).cloned().collect::<BTreeSet<_>>()
    );
}

/// Spec: S43
#[test]
fn jobs_for_unknown_logs_fail_and_two_for_one_log_both_finish() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    log.wait_established();
    let leader = log.leader();
    let follower = log.follower();
    let lead = |server: &str| json!([{ "operation": "set-leader", "participant": server }]);

    for id in [json!(1), json!(log.id.to_string())] {
        let id = reconfigure(&log, id, &lead(&follower));
        let failed = wait_job(&cluster, &id, "Failed");
        assert!(failed["reason"].is_string() && failed["timeFinished"].is_string());
    }

    let first = reconfigure(&log, json!(log.id), &lead(&follower));
    let second = reconfigure(&log, json!(log.id), &lead(&leader));
    wait_job(&cluster, &first, "Finished");
    wait_job(&cluster, &second, "Finished");
    assert_eq!(log.state().target["version"], 3);
}

/// Spec: S44
#[test]
fn a_job_stays_pending_until_it_can_finish() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |target| {
        target["config"] = json!({ "writeConcern": 3, "softWriteConcern": 3, "waitForSync": false });
    });
    let state = log.wait_established();
    let leader = log.leader();
    let others: Vec<String> = state.participants().into_iter().filter(|id| *id != leader).collect();
    cluster.control.suspend(&others[0]).unwrap();
    cluster.wait_status(&others[0], "FAILED");

    // The change of flags comes first and needs all three servers.
    let operations = json!([{ "operation": "set-leader", "participant": others[1] }]);
    let id = reconfigure(&log, json!(log.id), &operations);
    log.wait("a pending commit", |state| state.commit_status().is_some());
    assert_eq!(job(&cluster.tree(), &id).map(|(state, _)| state), Some("Pending"));
    assert_eq!(log.leader(), leader);

    cluster.control.resume(&others[0]).unwrap();
    wait_job(&cluster, &id, "Finished");
    log.wait("the new leader", |state| {
        state.leader() == Some(&*others[1]) && state.is_established()
    });
}

/// Spec: S45
#[test]
fn resign_leadership_is_undone_afterwards() {
    let cluster = TestCluster::with_members(3, 1);
    let servers = cluster.dbservers();
    let logs: Vec<_> = (0..2)
        .map(|_| cluster.create_log(&servers, |target| target["leader"] = json!(servers[0])))
        .collect();
    for log in &logs {
        log.wait_established();
    }

    let body = json!({ "server": servers[0] });
    let response = cluster.send_to_coordinator("POST", "/_admin/cluster/resignLeadership", Some(body));
    assert_eq!(response.status, 202, "{response:?}");

    let id = response.body["id"].as_str().unwrap().to_owned();
    wait_job(&cluster, &id, "Finished");
    let job_status = cluster.send_to_coordinator("GET", &format!("/_admin/cluster/queryAgencyJob?id={id}"), None);
    assert_eq!(
        (&job_status.body["status"], &job_status.body["job"]),
        (&json!("Finished"), &json!(id))
    );

    for log in &logs {
        let state = log.state();
        assert_ne!(state.leader(), Some(&*servers[0]));
        assert!(state.is_established());
        let path = format!("Target/ReturnLeadership/{}", log.id);
        assert!(cluster.client.exists(&path).unwrap(), "no {path}");
    }

    for n in 0..2 {
        wait_job(&cluster, &format!("{id}-{n}"), "Finished");
    }

    cluster.control.restart(&servers[0]).unwrap();
    for log in &logs {
        log.wait("the former leader", |state| {
            state.leader() == Some(&*servers[0]) && state.is_established()
        });
    }
    cluster.wait_until("the removal of the undo entries", |tree| {
        tree["Target"]["ReturnLeadership"] == json!({})
    });
}

/// Spec: S46
#[test]
fn a_server_is_cleaned_out() {
    let cluster = TestCluster::with_members(4, 1);
    let servers = cluster.dbservers();
    let cleaned = &servers[0];

    // The server leads the first log, follows in the second, and has no part in the third.
    let logs = [(0..3, 0), (0..3, 1), (1..3, 1)].map(|(participants, leader)| {
        cluster.create_log(&servers[participants], |target| {
            target["leader"] = json!(servers[leader])
        })
    });
    for log in &logs {
        log.wait_established();
    }
    let recorder = Recorder::start(&cluster.client);

    let body = json!({ "server": cleaned });
    let response = cluster.send_to_coordinator("POST", "/_admin/cluster/cleanOutServer", Some(body));
    assert_eq!(response.status, 202, "{response:?}");

    wait_job(&cluster, response.body["id"].as_str().unwrap(), "Finished");
    let tree = cluster.tree();
    assert_eq!(tree["Target"]["CleanedServers"], json!([cleaned]));
    assert_eq!(tree["Supervision"]["DBServers"], json!({}));
    let values = recorder.values("/arango/Target/ToBeCleanedServers");
    assert_eq!(values, [json!([]), json!([cleaned]), json!([])]);

    for log in &logs {
        let state = log.wait("removal of the participant", |state| {
            !state.participants().contains(cleaned)
        });
        assert_eq!(state.participants(), BTreeSet::from_iter(servers[1..3].to_vec()));
        assert_eq!(state.target_participants(), state.participants());
        assert_ne!(state.leader(), Some(cleaned.as_str()));
        assert_ne!(state.target["leader"], *cleaned);
    }

    let numbers = cluster.send_to_coordinator("GET", "/_admin/cluster/numberOfServers", None);
    assert_eq!(numbers.body["cleanedServers"], json!([cleaned]));

    // A server cannot be cleaned out twice.
    let id = cluster.unique().to_string();
    let again = json!({ "type": "cleanOutServer", "jobId": id, "server": cleaned, "creator": "CRDN-test" });
    cluster.client.set(&format!("Target/ToDo/{id}"), again).unwrap();
    wait_job(&cluster, &id, "Failed");
}

/// Spec: S47
#[test]
fn jobs_for_unknown_servers_fail_and_those_for_unhealthy_ones_wait() {
    let cluster = TestCluster::with_members(3, 1);
    let server = cluster.dbservers()[0].clone();
    for job_type in ["cleanOutServer", "resignLeadership"] {
        let id = cluster.unique().to_string();
        let job = json!({
            "type": job_type, "jobId": id, "server": "PRMR-unknown", "creator": "CRDN-test",
            "timeCreated": "2026-01-01T00:00:00Z",
        });
        cluster.client.set(&format!("Target/ToDo/{id}"), job).unwrap();
        wait_job(&cluster, &id, "Failed");
    }

    cluster.control.suspend(&server).unwrap();
    wait_until("a status other than GOOD", || cluster.status(&server) != "GOOD");

    let body = json!({ "server": server });
    let response = cluster.send_to_coordinator("POST", "/_admin/cluster/resignLeadership", Some(body));
    let id = response.body["id"].as_str().unwrap().to_owned();
    cluster.wait_status(&server, "FAILED");
    assert_eq!(job(&cluster.tree(), &id).map(|(state, _)| state), Some("ToDo"));

    cluster.control.resume(&server).unwrap();
    wait_job(&cluster, &id, "Finished");
}
