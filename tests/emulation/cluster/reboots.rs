//! New reboot ids (cluster-model.md, S21 to S23).

use std::time::Duration;

use serde_json::json;

use crate::cluster::recorder::Recorder;
use crate::cluster::support::{Baseline, TestCluster, names};
use crate::simulated::sleep;

/// Increments the reboot id of a server in the agency, and returns the new one.
fn bump(cluster: &TestCluster, server: &str) -> u64 {
    cluster
        .client
        .increment(&format!("Current/ServersKnown/{server}/rebootId"), 1)
        .unwrap();
    cluster.reboot_id(server)
}

/// Spec: S21
#[test]
fn a_leader_with_a_new_reboot_id_loses_its_term() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let before = Baseline::new(&log.wait_established());
    let leader = log.leader();

    let reboot_id = bump(&cluster, &leader);
    let state = log.wait("a new leader", |state| state.term() >= 3 && state.is_established());
    assert_eq!(
        before.changes_to(&state),
        (2, 1, names(&["WriteEmptyTerm", "LeaderElection"]))
    );

    let leading = state.leader().unwrap();
    assert_eq!(
        state.plan["currentTerm"]["leader"]["rebootId"],
        cluster.reboot_id(leading)
    );

    let state = log.wait_established();
    assert_eq!(state.current["localStatus"][&leader]["rebootId"], reboot_id);
}

/// Spec: S22
#[test]
fn a_follower_with_a_new_reboot_id_changes_no_term() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let before = Baseline::new(&log.wait_established());
    let follower = log.follower();
    let plan = log.state().plan;
    let recorder = Recorder::start(&cluster.client);

    let reboot_id = bump(&cluster, &follower);
    let state = log.wait("the new safe reboot id", |state| {
        state.current["safeRebootIds"][&follower] == reboot_id
            && state.is_operational(&follower)
            && state.current["localStatus"][&follower]["rebootId"] == reboot_id
    });
    assert_eq!(before.changes_to(&state), (0, 0, names(&[])));
    assert_eq!(log.wait_established().plan, plan);
    for server in cluster.dbservers() {
        assert_eq!(state.current["safeRebootIds"][&server], cluster.reboot_id(&server));
    }

    let path = format!("{}/localStatus/{follower}/state", log.path("Current"));
    let states = recorder.values(&path);
    assert_eq!(
        states,
        [
            json!("ServiceOperational"),
            json!("Connecting"),
            json!("ServiceOperational")
        ]
    );
}

/// Spec: S23
#[test]
fn the_reboot_ids_of_others_change_nothing() {
    let cluster = TestCluster::with_members(4, 0);
    let servers = cluster.dbservers();
    let log = cluster.create_log(&servers[..3], |_| {});
    log.wait_established();
    let before = log.wait("the reboot ids of all participants", |state| {
        state.current["safeRebootIds"]
            .as_object()
            .is_some_and(|ids| ids.len() == 3)
    });
    bump(&cluster, &servers[3]);

    // A later log with the same servers is complete.
    cluster.create_log(&servers, |_| {}).wait_established();
    cluster.control.suspend(&servers[3]).unwrap();
    cluster.wait_status(&servers[3], "FAILED");
    sleep(Duration::from_secs(5));

    let after = log.state();
    assert_eq!((after.plan, after.current), (before.plan, before.current));
}
