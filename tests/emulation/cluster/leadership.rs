//! Leaders and elections (cluster-model.md, S14 to S20).

use serde_json::json;

use crate::cluster::recorder::Recorder;
use crate::cluster::support::{Baseline, TestCluster, names};

/// Spec: S14
#[test]
fn a_new_leader_in_target_takes_over() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    log.wait_established();
    let follower = log.follower();
    let before = Baseline::new(&log.state());

    let state = log.edit_and_wait(|target| target["leader"] = json!(follower));
    assert_eq!(state.leader(), Some(&*follower));

    let expected = [
        "UpdateParticipantFlags",
        "SwitchLeader",
        "UpdateParticipantFlags",
        "ConvergedToTarget",
    ];
    assert_eq!(before.changes_to(&state), (1, 2, names(&expected)));
    assert_eq!(
        state.plan["participantsConfig"]["participants"][&follower]["forced"],
        false
    );
}

/// Spec: S15
#[test]
fn an_invalid_leader_in_target_is_reported() {
    let cluster = TestCluster::with_members(4, 0);
    let servers = cluster.dbservers();
    let log = cluster.create_log(&servers[..3], |_| {});
    log.wait_established();
    let non_participant = servers[3].clone();
    let follower = log.follower();
    let before = log.state().plan;

    log.edit_target(|target| target["leader"] = json!(non_participant));
    let state = log.wait("a status report", |state| {
        state.reports() == names(&["TargetLeaderInvalid"])
    });
    assert_eq!(state.plan, before);

    // Leaders are changed before flags: with both at once it would become leader first.
    log.edit_and_wait(|target| {
        target.as_object_mut().unwrap().remove("leader");
        target["participants"][&follower] = json!({ "allowedAsLeader": false });
    });

    log.edit_target(|target| target["leader"] = json!(follower));
    let excluded = log.wait("another status report", |state| {
        state.is_established() && state.reports() == names(&["TargetLeaderExcluded"])
    });
    assert_eq!(excluded.leader(), state.leader());

    let state = log.edit_and_wait(|target| target["participants"][&follower] = json!({}));
    assert_eq!(state.leader(), Some(&*follower));
    log.wait("no status report", |state| state.reports().is_empty());
}

/// Spec: S16
#[test]
fn a_term_without_a_leader_causes_an_election() {
    let cluster = TestCluster::with_members(3, 0);
    let servers = cluster.dbservers();
    let log = cluster.create_log(&servers, |_| {});
    log.wait_established();
    let before = Baseline::new(&log.state());
    let recorder = Recorder::start(&cluster.client);

    log.empty_term();
    let state = log.wait("a new leader", |state| state.term() >= 3 && state.is_established());
    assert_eq!(before.changes_to(&state), (2, 1, names(&["LeaderElection"])));

    log.wait_established();
    // A quorum acknowledged the empty term first; the last server may be too late.
    let attended = servers.iter().filter(|server| {
        let values = recorder.values(&format!("{}/localStatus/{server}", log.path("Current")));
        values
            .iter()
            .any(|status| status["term"] == 2 && status["state"] == "Connecting")
    });
    assert!(attended.count() >= 2);

    // The leader in Target takes over after the election.
    let new_leader = log.follower();
    let version = log.edit_target(|target| target["leader"] = json!(new_leader));
    log.wait_converged(version);
    let before = Baseline::new(&log.wait_established());

    let other = log.follower();
    log.edit_target(|target| target["leader"] = json!(other));
    log.empty_term();
    let state = log.wait("the leader from Target", |state| {
        state.leader() == Some(&*other) && state.is_established()
    });
    let (terms, ..) = before.changes_to(&state);
    assert!((2..=4).contains(&terms), "{terms}");
}

/// Spec: cluster-model.md §5.1
#[test]
fn an_overwritten_term_leaves_the_log_without_a_leader_until_it_is_planned_again() {
    let cluster = TestCluster::with_members(3, 0);
    let servers = cluster.dbservers();
    let log = cluster.create_log(&servers, |_| {});
    log.wait_established();

    // No server may be elected, so that the new term stays until it is overwritten.
    log.forbid_leaders();
    let former = log.state();
    let term = former.term() + 1;
    log.empty_term();
    log.wait("all participants in the new term", |state| {
        servers
            .iter()
            .all(|id| state.current["localStatus"][id]["term"] == term)
    });
    log.edit_plan(&[("currentTerm", json!({ "op": "set", "new": former.plan["currentTerm"] }))]);

    // A server that runs a later log has seen that Plan.
    cluster.create_log(&servers, |_| {}).wait_established();
    assert_eq!(log.state().term(), former.term());
    for server in &servers {
        let response = cluster.send_to(server, "GET", &log.url("/local-status"), None);
        assert_eq!(response.body["result"]["term"], term);
        assert_eq!(response.body["result"]["role"], "follower");
    }

    log.empty_term();
    log.allow_leaders(&servers);
    assert_eq!(log.wait_established().term(), term + 1);
}

/// Spec: S17
#[test]
fn a_term_with_a_chosen_leader_needs_no_election() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    log.wait_established();
    let chosen = log.follower();
    let before = Baseline::new(&log.state());

    let leader = json!({ "serverId": chosen, "rebootId": cluster.reboot_id(&chosen) });
    let term = json!({ "term": log.state().term() + 5, "leader": leader });
    log.edit_plan(&[("currentTerm", json!({ "op": "set", "new": term }))]);
    let state = log.wait_established();
    assert_eq!(state.leader(), Some(&*chosen));
    assert_eq!(before.changes_to(&state), (5, 0, names(&[])));
}

/// Spec: S18
#[test]
fn an_excluded_server_is_never_elected() {
    let cluster = TestCluster::with_members(3, 0);
    let servers = cluster.dbservers();
    let log = cluster.create_log(&servers, |target| {
        target["participants"][&servers[0]] = json!({ "allowedAsLeader": false });
    });

    for _ in 0..4 {
        let term = log.wait_established().term();
        log.empty_term();
        let state = log.wait("a new leader", |state| {
            state.term() >= term + 2 && state.is_established()
        });
        assert_ne!(state.leader(), Some(&*servers[0]));
    }

    let state = log.wait_established();
    let actions = state.current["actions"].as_array().unwrap();
    let election = actions
        .iter()
        .rev()
        .map(|action| &action["desc"])
        .find(|description| description["type"] == "LeaderElectionAction");
    let details = &election.unwrap()["election"]["details"];
    assert_eq!(
        (&details[&servers[0]]["code"], &details[&servers[2]]["code"]),
        (&json!(3), &json!(0))
    );
}

/// Spec: S19
#[test]
fn changes_of_target_wait_for_a_leader() {
    let cluster = TestCluster::with_members(4, 0);
    let servers = cluster.dbservers();

    // No server may be elected, so that there is no leader.
    let log = cluster.create_log(&servers[..3], |_| {});
    log.wait_established();
    log.forbid_leaders();
    log.empty_term();
    log.wait("the failed election", |state| {
        state.reports() == names(&["LeaderElectionOutOfBounds"])
    });

    let before = log.state().plan;
    let version = log.edit_target(|target| {
        target["participants"][&servers[3]] = json!({});
        target["config"]["waitForSync"] = json!(true);
    });

    // Another log goes through several rounds in the meantime.
    let other = cluster.create_log(&servers[..3], |_| {});
    other.wait_established();
    assert_eq!(log.state().plan, before);

    log.allow_leaders(&servers[..2]);
    let state = log.wait("the change after the election", |state| {
        state.current["supervision"]["targetVersion"] == version && state.is_established()
    });
    assert!(state.participants().contains(&servers[3]));
    assert_eq!(state.plan["participantsConfig"]["config"]["waitForSync"], true);
}

/// Spec: S20
#[test]
fn a_leader_stays_after_losing_allowed_as_leader() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let before = Baseline::new(&log.wait_established());
    let leader = log.leader();

    let state = log.edit_and_wait(|target| {
        target["participants"][&leader] = json!({ "allowedAsLeader": false });
    });
    assert_eq!(state.leader(), Some(&*leader));
    assert_eq!(
        before.changes_to(&state),
        (0, 1, names(&["UpdateParticipantFlags", "ConvergedToTarget"]))
    );
    let flags = &state.plan["participantsConfig"]["participants"][&leader];
    assert_eq!(flags["allowedAsLeader"], false);
    log.wait_established();
}
