//! Participants, flags and configuration (cluster-model.md, S32 to S40).

use serde_json::{Value, json};

use crate::cluster::recorder::Recorder;
use crate::cluster::support::{Baseline, LogState, TestCluster, names};

const ADD: &str = "AddParticipantToPlan";
const FLAGS: &str = "UpdateParticipantFlags";
const REMOVE: &str = "RemoveParticipantFromPlan";

fn committed_flags(state: &LogState, server: &str) -> Value {
    state.current["leader"]["committedParticipantsConfig"]["participants"][server].clone()
}

/// Whether Plan has the participants of the target, and the target's version is reached.
fn has_reached_target(state: &LogState) -> bool {
    state.participants() == state.target_participants()
        && state.is_established()
        && state.current["supervision"]["targetVersion"] == state.target["version"]
}

/// Spec: S32
#[test]
fn a_participant_is_added() {
    let cluster = TestCluster::with_members(4, 0);
    let servers = cluster.dbservers();
    let log = cluster.create_log(&servers[..3], |_| {});
    let before = Baseline::new(&log.wait_established());

    let flags = json!({ "forced": false, "allowedInQuorum": true, "allowedAsLeader": false });
    let state = log.edit_and_wait(|target| target["participants"][&servers[3]] = json!({ "allowedAsLeader": false }));
    assert_eq!(before.changes_to(&state), (0, 1, names(&[ADD, "ConvergedToTarget"])));
    assert_eq!(state.plan["participantsConfig"]["participants"][&servers[3]], flags);
    assert_eq!(committed_flags(&state, &servers[3]), flags);

    // The first report of a new participant can come after the convergence.
    log.wait_established();
}

/// Spec: S33
#[test]
fn a_follower_is_removed_with_two_generations() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let before = Baseline::new(&log.wait_established());
    let follower = log.follower();

    let state = log.edit_and_wait(|target| {
        target["participants"].as_object_mut().unwrap().remove(&follower);
    });
    let expected = [FLAGS, REMOVE, "ConvergedToTarget"];
    assert_eq!(before.changes_to(&state), (0, 2, names(&expected)));
    assert_eq!(state.participants(), state.target_participants());
    assert!(state.current["localStatus"].get(&follower).is_some());
    log.wait_established();
}

/// Spec: S34
#[test]
fn a_leader_is_removed() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let before = Baseline::new(&log.wait_established());
    let leader = log.leader();

    log.edit_target(|target| {
        target["participants"].as_object_mut().unwrap().remove(&leader);
    });
    let state = log.wait("the target", has_reached_target);
    let (terms, generations, mut trace) = before.changes_to(&log.wait_established());
    assert_eq!((terms, generations), (1, 4));
    trace[2..].sort();
    assert_eq!(
        trace,
        [FLAGS, "SwitchLeader", "ConvergedToTarget", REMOVE, FLAGS, FLAGS]
    );

    let participants = state.plan["participantsConfig"]["participants"].as_object().unwrap();
    assert!(
        participants.values().all(|flags| flags["forced"] == false),
        "{participants:?}"
    );
}

/// Spec: S35
#[test]
fn all_participants_are_replaced_with_a_quorum_at_all_times() {
    let cluster = TestCluster::with_members(6, 0);
    let servers = cluster.dbservers();
    let log = cluster.create_log(&servers[..3], |_| {});
    let before = Baseline::new(&log.wait_established());
    let recorder = Recorder::start(&cluster.client);

    log.edit_target(|target| {
        target["participants"] = servers[3..6]
            .iter()
            .map(|id| (id.clone(), json!({})))
            .collect::<serde_json::Map<_, _>>()
            .into();
    });
    log.wait("the new participants", has_reached_target);

    let (.., trace) = before.changes_to(&log.wait_established());
    assert_eq!(trace[..3], [ADD; 3]);
    assert_eq!(trace[3..9], [FLAGS, REMOVE, FLAGS, REMOVE, FLAGS, "SwitchLeader"]);
    assert_eq!(trace.last().unwrap(), "ConvergedToTarget");
    assert_eq!(trace.iter().filter(|action| *action == REMOVE).count(), 3);

    let values = recorder.values(&format!("{}/participantsConfig", log.path("Plan")));
    for config in &values {
        let participants = config["participants"].as_object().unwrap().values();
        let in_quorum = participants.filter(|flags| flags["allowedInQuorum"] == true);
        let needed = config["config"]["effectiveWriteConcern"].as_u64().unwrap() as usize;
        assert!(in_quorum.count() >= needed, "{config}");
    }

    let sizes: Vec<usize> = values
        .iter()
        .map(|config| config["participants"].as_object().unwrap().len())
        .collect();
    assert_eq!(
        (sizes[0], *sizes.iter().max().unwrap(), *sizes.last().unwrap()),
        (3, 6, 3)
    );
}

/// Spec: S36
#[test]
fn flags_of_the_target_are_committed() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let before = Baseline::new(&log.wait_established());
    let follower = log.follower();

    let flags = json!({ "forced": true, "allowedInQuorum": true, "allowedAsLeader": false });
    let requested = json!({ "forced": true, "allowedAsLeader": false });
    let state = log.edit_and_wait(|target| target["participants"][&follower] = requested.clone());
    assert_eq!(before.changes_to(&state), (0, 1, names(&[FLAGS, "ConvergedToTarget"])));
    assert_eq!(state.plan["participantsConfig"]["participants"][&follower], flags);
    assert_eq!(committed_flags(&state, &follower), flags);
}

/// Spec: S37
#[test]
fn flags_in_plan_are_reverted_to_target() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let before = Baseline::new(&log.wait_established());
    let follower = log.follower();

    let path = format!("participantsConfig/participants/{follower}/allowedInQuorum");
    log.edit_plan(&[
        (&path, json!({ "op": "set", "new": false })),
        ("participantsConfig/generation", json!({ "op": "increment" })),
    ]);
    let state = log.wait("the reverted flag", |state| {
        state.generation() == before.generation + 2 && state.is_established()
    });
    assert_eq!(before.changes_to(&state), (0, 2, names(&[FLAGS])));
    assert_eq!(committed_flags(&state, &follower)["allowedInQuorum"], true);
    log.wait_established();
}

/// Spec: S38
#[test]
fn the_write_concern_is_increased_and_decreased() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let before = Baseline::new(&log.wait_established());
    let concern = |number: u64| json!({ "writeConcern": number, "softWriteConcern": number, "waitForSync": false });

    let version = log.edit_target(|target| target["config"] = concern(3));
    let assumed = |state: &LogState| state.current["supervision"]["assumedWriteConcern"].clone();
    let state = log.wait("write concern 3", |state| {
        assumed(state) == 3 && state.current["supervision"]["targetVersion"] == version
    });
    let expected = [
        "UpdateEffectiveAndAssumedWriteConcern",
        "SetAssumedWriteConcern",
        "ConvergedToTarget",
    ];
    assert_eq!(before.changes_to(&state), (0, 1, names(&expected)));

    let actions = state.current["actions"].as_array().unwrap();
    let action = &actions[actions.len() - expected.len()]["desc"];
    assert_eq!(
        (&action["newEffectiveWriteConcern"], &action["newAssumedWriteConcern"]),
        (&json!(3), &json!(2))
    );

    let before = Baseline::new(&state);
    let state = log.edit_and_wait(|target| target["config"] = concern(2));
    let expected = ["UpdateEffectiveAndAssumedWriteConcern", "ConvergedToTarget"];
    assert_eq!(before.changes_to(&state), (0, 1, names(&expected)));
    assert_eq!(assumed(&state), 2);

    let version = log.edit_target(|target| target["config"] = concern(4));
    let state = log.wait("the commit status", |state| {
        state.commit_status() == Some("FewerParticipantsThanWriteConcern")
    });
    let status = &state.current["leader"]["commitStatus"];
    assert_eq!(
        (&status["effectiveWriteConcern"], &status["numParticipants"]),
        (&json!(4), &json!(3))
    );
    assert!(!state.is_established());
    assert_eq!((state.effective_write_concern(), assumed(&state)), (4, json!(2)));
    assert_eq!(state.current["supervision"]["targetVersion"], version - 1);

    let state = log.edit_and_wait(|target| target["config"] = concern(2));
    assert_eq!(state.commit_status(), None);
    assert_eq!((state.effective_write_concern(), assumed(&state)), (2, json!(2)));
}

/// Spec: S39
#[test]
fn wait_for_sync_is_enabled_and_disabled() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let before = Baseline::new(&log.wait_established());
    let assumed = |state: &LogState| state.current["supervision"]["assumedWaitForSync"].clone();

    let state = log.edit_and_wait(|target| target["config"]["waitForSync"] = json!(true));
    let state = log.wait("the assumed value", |latest| {
        assumed(latest) == true && latest.generation() == state.generation()
    });
    let (terms, generations, trace) = before.changes_to(&state);
    assert_eq!((terms, generations, &trace[0]), (0, 1, &"UpdateWaitForSync".to_owned()));
    assert!(trace.contains(&"SetAssumedWaitForSync".to_owned()), "{trace:?}");

    let before = Baseline::new(&state);
    let state = log.edit_and_wait(|target| target["config"]["waitForSync"] = json!(false));
    assert_eq!(assumed(&state), false);
    assert_eq!(
        before.changes_to(&state),
        (0, 1, names(&["UpdateWaitForSync", "ConvergedToTarget"]))
    );
}

/// Spec: S40
#[test]
fn a_suspended_forced_participant_blocks_commits() {
    force_a_suspended_participant("GOOD");
}

/// Spec: S40
#[test]
fn a_failed_forced_participant_blocks_commits() {
    force_a_suspended_participant("FAILED");
}

fn force_a_suspended_participant(status: &str) {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let before = log.wait_established();
    let follower = log.follower();

    cluster.control.suspend(&follower).unwrap();
    cluster.wait_status(&follower, status);
    let version = log.edit_target(|target| target["participants"][&follower] = json!({ "forced": true }));
    let state = log.wait("the commit status", |state| {
        state.commit_status() == Some("ForcedParticipantNotInQuorum")
    });
    assert_eq!(state.current["leader"]["commitStatus"]["who"], follower);
    assert!(state.generation() == before.generation() + 1 && !state.is_established());

    cluster.control.resume(&follower).unwrap();
    let state = log.wait_converged(version);
    assert_eq!(state.commit_status(), None);
    assert_eq!(log.wait_established().generation(), before.generation() + 1);
}
