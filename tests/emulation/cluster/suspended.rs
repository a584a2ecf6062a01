//! Suspended and resumed servers (cluster-model.md, S24 to S31).

use std::time::Duration;

use serde_json::{Value, json};

use crate::cluster::recorder::Recorder;
use crate::cluster::support::{Baseline, LogState, TestCluster, names};
use crate::simulated::{sleep, timed};

fn finished_failed_server_job(tree: &Value, server: &str) -> bool {
    let finished = tree["Target"]["Finished"].as_object();
    let mut jobs = finished.into_iter().flat_map(|jobs| jobs.values());
    jobs.any(|job| job["type"] == "failedServer" && job["server"] == server)
}

/// Suspends servers, and waits until they have failed and their jobs are finished.
fn fail(cluster: &TestCluster, servers: &[&String]) {
    for server in servers {
        cluster.control.suspend(server).unwrap();
    }
    cluster.wait_until("failure of the servers", |tree| {
        let failed = |server: &&String| {
            tree["Supervision"]["Health"][server]["Status"] == "FAILED" && finished_failed_server_job(tree, server)
        };
        servers.iter().all(failed)
    });
}

fn resume(cluster: &TestCluster, server: &str) {
    cluster.control.resume(server).unwrap();
    cluster.wait_status(server, "GOOD");
}

/// Spec: S24
#[test]
fn a_suspended_server_becomes_bad_and_then_failed() {
    let cluster = TestCluster::with_members(2, 0);
    let server = cluster.dbservers()[0].clone();
    let recorder = Recorder::start(&cluster.client);
    cluster.control.suspend(&server).unwrap();

    // The status changes in the first rounds more than 5 s and 10 s after the one that saw the last heartbeat.
    let ((), until_bad) = timed(|| cluster.wait_status(&server, "BAD"));
    let ((), until_failed) = timed(|| cluster.wait_status(&server, "FAILED"));
    assert_eq!(
        [until_bad, until_failed].map(|time| time.as_secs_f64().round()),
        [6.0, 5.0]
    );

    cluster.wait_until("the end of its job", |tree| finished_failed_server_job(tree, &server));
    let tree = cluster.tree();
    assert_eq!(tree["Target"]["FailedServers"][&server], json!([]));
    assert_eq!(cluster.reboot_id(&server), 2);

    let values = recorder.values(&format!("/arango/Supervision/Health/{server}/Status"));
    assert_eq!(values, ["GOOD", "BAD", "FAILED"]);

    resume(&cluster, &server);
    assert_eq!(
        cluster.client.get(&format!("Target/FailedServers/{server}")).unwrap(),
        None
    );
}

/// Spec: S24
#[test]
fn requests_to_a_suspended_server_wait_until_it_is_resumed() {
    let cluster = TestCluster::with_members(0, 1);
    cluster.control.suspend(&cluster.coordinator()).unwrap();
    let clients: Vec<_> = (0..300)
        .map(|_| cluster.spawn_request("GET", "/_api/version", Value::Null, None))
        .collect();

    sleep(Duration::from_secs(30));
    clients.iter().for_each(|client| client.assert_pending());

    cluster.control.resume(&cluster.coordinator()).unwrap();
    for client in clients {
        assert_eq!(client.join().unwrap().status, 200);
    }
}

/// Spec: S25
#[test]
fn a_failed_leader_is_replaced() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let before = Baseline::new(&log.wait_established());
    let leader = log.leader();
    let recorder = Recorder::start(&cluster.client);

    cluster.control.suspend(&leader).unwrap();
    cluster.wait_status(&leader, "BAD");
    sleep(Duration::from_secs(1));
    assert_eq!(before.changes_to(&log.state()), (0, 0, Vec::new()));

    cluster.wait_status(&leader, "FAILED");
    let state = log.wait("another leader", |state| {
        state.leader().is_some_and(|id| id != leader) && state.is_established()
    });
    let expected = names(&["WriteEmptyTerm", "LeaderElection"]);
    assert_eq!(before.changes_to(&state), (2, 1, expected));
    assert_ne!(state.current["leader"]["serverId"], leader);
    assert!(state.target_participants().contains(&leader) && state.participants().contains(&leader));
    assert_eq!(state.current["localStatus"][&leader]["term"], 1);

    let terms = recorder.values(&format!("{}/currentTerm/term", log.path("Plan")));
    assert_eq!(terms, [json!(1), json!(2), json!(3)]);

    // S27: its return changes nothing in Plan
    resume(&cluster, &leader);
    let resumed = log.wait_established();
    assert_eq!(resumed.plan, state.plan);
    assert_eq!(resumed.current["localStatus"][&leader]["rebootId"], 2);
}

/// Spec: S26
#[test]
fn a_failed_follower_lowers_the_effective_write_concern() {
    let cluster = TestCluster::with_members(3, 0);
    let servers = cluster.dbservers();
    let strict = cluster.create_log(&servers, |_| {});
    let soft = cluster.create_log(&servers, |target| {
        target["config"]["softWriteConcern"] = json!(3);
        target["leader"] = strict.wait_established().leader().into();
    });
    soft.wait("write concern 3", |state| {
        state.effective_write_concern() == 3 && state.is_established()
    });

    let follower = strict.follower();
    let plan = strict.wait_established().plan;
    fail(&cluster, &[&follower]);
    let state = soft.wait("write concern 2", |state| state.effective_write_concern() == 2);
    assert_eq!(state.term(), 1);
    assert_eq!(strict.state().plan, plan);
    assert_eq!(state.current["supervision"]["assumedWriteConcern"], 2);

    resume(&cluster, &follower);
    soft.wait("write concern 3 again", |state| {
        state.effective_write_concern() == 3 && state.current["supervision"]["assumedWriteConcern"] == 3
    });
    soft.wait_established();
}

/// Spec: S27
#[test]
fn a_resumed_server_becomes_a_follower() {
    let cluster = TestCluster::with_members(3, 0);
    let servers = cluster.dbservers();
    let log = cluster.create_log(&servers, |target| target["config"]["softWriteConcern"] = json!(3));
    log.wait("write concern 3", |state| {
        state.effective_write_concern() == 3 && state.is_established()
    });
    let leader = log.leader();

    fail(&cluster, &[&leader]);
    let state = log.wait("another leader", |state| {
        state.leader().is_some_and(|id| id != leader) && state.is_established()
    });
    let second = state.leader().unwrap().to_owned();
    let term = state.term();

    resume(&cluster, &leader);
    let state = log.wait("the new follower", |state| {
        state.is_operational(&leader) && state.effective_write_concern() == 3 && state.is_established()
    });
    assert_eq!((state.leader(), state.term()), (Some(&*second), term));
    assert_eq!(
        cluster.client.get(&format!("Target/FailedServers/{leader}")).unwrap(),
        None
    );

    // A server that returns does lead again if Target names it as the leader.
    fail(&cluster, &[&second]);
    let third = log.wait("a third leader", |state| {
        state.leader().is_some_and(|id| id != second) && state.is_established()
    });
    assert!(third.term() > term);

    log.edit_target(|target| target["leader"] = json!(second));
    let reported = log.wait("a status report", |state| {
        state.reports() == names(&["TargetLeaderFailed"])
    });
    assert_eq!(reported.plan, third.plan);

    resume(&cluster, &second);
    log.wait("the former leader", |state| {
        state.leader() == Some(&*second) && state.is_established()
    });
    assert_eq!(log.wait_established().term(), third.term() + 1);
}

/// Spec: S28
#[test]
fn an_election_needs_a_quorum_of_clean_participants_or_all_participants() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let state = log.wait_established();
    let leader = log.leader();
    let others: Vec<String> = state.participants().into_iter().filter(|id| *id != leader).collect();

    fail(&cluster, &[&leader, &others[0]]);
    let lacks_quorum = |state: &LogState| state.reports() == names(&["LeaderElectionQuorumNotReached"]);
    log.wait("a missing quorum", |state| {
        state.term() == 2 && state.leader().is_none() && lacks_quorum(state)
    });

    // One of the two is back, but may lack committed entries.
    resume(&cluster, &others[0]);
    log.wait("its participation in the election", |state| {
        state.current["localStatus"][&others[0]]["term"] == 2 && lacks_quorum(state)
    });
    assert_eq!(log.state().term(), 2);

    resume(&cluster, &leader);
    let state = log.wait("participation of all servers", |state| {
        state.term() == 3 && state.is_established()
    });
    assert_eq!(state.trace().last().map(String::as_str), Some("LeaderElection"));
}

/// Spec: S29
#[test]
fn a_new_leader_without_a_quorum_is_not_established() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |target| {
        target["config"] = json!({ "writeConcern": 3, "softWriteConcern": 3, "waitForSync": false });
    });
    let before = Baseline::new(&log.wait_established());
    let leader = log.leader();

    fail(&cluster, &[&leader]);
    let state = log.wait("the commit status", |state| {
        state.commit_status() == Some("NonEligibleServerRequiredForQuorum")
    });
    assert_eq!(state.current["leader"]["leadershipEstablished"], false);
    assert_ne!(state.leader(), Some(&*leader));

    let candidates = &state.current["leader"]["commitStatus"]["candidates"];
    assert_eq!(candidates[&leader], "wrongTerm");

    resume(&cluster, &leader);
    let state = log.wait("an established leader", |state| {
        state.is_established() && state.commit_status().is_none()
    });
    assert_eq!(state.term(), 3);
    assert_eq!(
        before.changes_to(&log.wait_established()).2,
        ["WriteEmptyTerm", "LeaderElection"]
    );
}

/// Spec: S30
#[test]
fn a_leader_without_a_quorum_stays() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let before = log.wait_established();
    let leader = log.leader();
    let others: Vec<String> = before.participants().into_iter().filter(|id| *id != leader).collect();

    fail(&cluster, &[&others[0], &others[1]]);
    log.edit_target(|target| target["participants"][&others[0]] = json!({ "allowedAsLeader": false }));
    let state = log.wait("the commit status", |state| state.commit_status().is_some());
    assert_eq!((state.leader(), state.term()), (Some(&*leader), before.term()));
    assert!(!state.is_established());
    assert_eq!(state.generation(), before.generation() + 1);

    resume(&cluster, &others[0]);
    log.wait("a commit", |state| {
        state.is_established() && state.is_operational(&others[0]) && state.commit_status().is_none()
    });
}

/// Spec: S31
#[test]
fn maintenance_mode_postpones_all_actions() {
    let cluster = TestCluster::with_members(4, 1);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    log.wait_established();
    let leader = log.leader();

    let on = cluster.send_to_coordinator("PUT", "/_admin/cluster/maintenance", Some(json!("on")));
    assert_eq!(on.status, 200, "{on:?}");
    let mode = cluster.send_to_coordinator("GET", "/_admin/cluster/maintenance", None);
    assert_eq!(*mode.result(), "Maintenance");

    cluster.control.suspend(&leader).unwrap();
    let other = log.follower();
    let plan = log.state().plan;
    log.edit_target(|target| target["participants"][&other] = json!({ "allowedInQuorum": false }));

    // This is longer than the grace period.
    sleep(Duration::from_secs(30));
    assert_eq!((cluster.status(&leader).as_str(), log.state().plan), ("GOOD", plan));

    let off = cluster.send_to_coordinator("PUT", "/_admin/cluster/maintenance", Some(json!("off")));
    assert_eq!(off.status, 200, "{off:?}");
    log.wait("the postponed changes", |state| {
        let flags = &state.plan["participantsConfig"]["participants"][&other];
        state.health[&leader]["Status"] == "FAILED"
            && state.leader().is_some_and(|id| id != leader)
            && flags["allowedInQuorum"] == false
            && state.is_established()
    });
}
