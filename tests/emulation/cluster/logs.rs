//! Creation and removal of replicated logs (cluster-model.md, S4 to S13).

use agencysh_client::Transaction;
use serde_json::{Value, json};

use crate::cluster::support::{DATABASE, LogState, ReplicatedLog, TestCluster, names, wait_for};
use crate::simulated;

/// Spec: S4
#[test]
fn a_target_becomes_a_plan_with_an_established_leader() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    let state = log.wait_established();
    assert_eq!((state.term(), state.generation()), (1, 1));
    assert_eq!(state.plan["owner"], "target");
    assert_eq!(state.effective_write_concern(), 2);
    assert!(state.participants().contains(state.leader().unwrap()));
    assert_eq!(state.trace(), ["AddLogToPlan", "ConvergedToTarget"]);
    log.wait("no status report", |state| state.reports().is_empty());

    for id in state.participants() {
        assert_eq!(state.current["localStatus"][&id]["term"], 1);
        assert_eq!(state.current["localStatus"][&id]["snapshotAvailable"], true);
    }
}

/// Spec: S5
#[test]
fn the_leader_in_target_is_the_first_leader() {
    let cluster = TestCluster::with_members(3, 0);
    let servers = cluster.dbservers();
    cluster.control.restart(&servers[1]).unwrap();
    assert_eq!(cluster.reboot_id(&servers[1]), 2);

    for leader in &servers {
        let log = cluster.create_log(&servers, |target| target["leader"] = json!(leader));
        let state = log.wait_established();
        assert_eq!(state.term(), 1);
        let planned = json!({ "serverId": leader, "rebootId": cluster.reboot_id(leader) });
        assert_eq!(state.plan["currentTerm"]["leader"], planned);
    }
}

/// Spec: S6
#[test]
fn the_target_version_is_reported_when_it_is_reached() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |target| target["version"] = json!(1));
    let state = log.wait_established();
    assert_eq!(state.trace().last().unwrap(), "ConvergedToTarget");

    let state = log.edit_and_wait(|_| {});
    assert_eq!(state.current["supervision"]["targetVersion"], 2);

    let unversioned = cluster.request_log(&cluster.dbservers(), |target| {
        target.as_object_mut().unwrap().remove("version");
    });
    let state = unversioned.wait_established();
    assert!(state.current["supervision"].get("targetVersion").is_none(), "{state:?}");
    assert_eq!(state.trace(), ["AddLogToPlan"]);
}

/// Spec: S7
#[test]
fn the_effective_write_concern_reaches_the_soft_write_concern() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.request_log(&cluster.dbservers(), |target| {
        target["config"]["softWriteConcern"] = json!(3)
    });
    let reached = |state: &LogState| {
        state.is_established()
            && state.effective_write_concern() == 3
            && state.current["supervision"]["assumedWriteConcern"] == 3
            && state.current["supervision"]["targetVersion"] == 1
    };

    let state = log.wait("write concern 3", reached);
    assert_eq!(state.term(), 1);

    let updates = state
        .trace()
        .iter()
        .filter(|action| *action == "UpdateEffectiveAndAssumedWriteConcern")
        .count();
    assert_eq!(state.generation(), 1 + updates as u64);
    assert!(updates == 0 || updates == 2, "{:?}", state.trace());

    // The same state is reached again after a new term.
    log.empty_term();
    log.wait("write concern 3 again", |state| state.term() > 2 && reached(state));
}

/// Spec: S8
#[test]
fn too_few_participants_are_reported_or_establish_no_leader() {
    let cluster = TestCluster::with_members(3, 0);
    let servers = cluster.dbservers();
    let log = cluster.request_log(&servers[..1], |target| target["config"]["writeConcern"] = json!(3));
    let state = log.wait("a status report", |state| !state.reports().is_empty());
    assert_eq!(state.reports(), names(&["TargetNotEnoughParticipants"]));
    assert_eq!(state.plan, Value::Null);
    assert!(state.trace().is_empty());

    let supervision = &state.current["supervision"];
    assert_eq!(supervision["assumedWriteConcern"], 1);
    assert_eq!(supervision["assumedWaitForSync"], false);
    assert_eq!(supervision.get("lastTimeModified"), None);

    log.edit_target(|target| target["participants"][&servers[1]] = json!({}));
    let state = log.wait("a leader that is not established", |state| {
        state.current["leader"]["leadershipEstablished"] == false
            && state
                .participants()
                .iter()
                .all(|id| state.current["localStatus"][id]["term"] == 1)
    });
    assert_eq!(state.term(), 1);
    assert_eq!(state.trace(), ["AddLogToPlan"]);
    assert_eq!(state.current["supervision"]["assumedWriteConcern"], 3);
    log.wait("no status report", |state| state.reports().is_empty());

    // A third participant is sufficient.
    log.edit_and_wait(|target| target["participants"][&servers[2]] = json!({}));
}

/// Spec: S9
#[test]
fn an_unknown_leader_in_target_causes_an_election_and_a_report() {
    let cluster = TestCluster::with_members(3, 0);
    let servers = cluster.dbservers();
    let log = cluster.request_log(&servers, |target| target["leader"] = json!("PRMR-unknown"));
    let state = log.wait("a new leader", |state| {
        state.is_established() && state.reports() == names(&["TargetLeaderInvalid"])
    });
    assert_eq!(state.term(), 2);
    assert_eq!(state.trace()[..2], names(&["AddLogToPlan", "LeaderElection"]));

    log.edit_target(|target| target["leader"] = json!(servers[0]));
    let state = log.wait("the corrected leader", |state| {
        state.leader() == Some(&servers[0]) && state.is_established() && state.reports().is_empty()
    });
    assert!(state.current["supervision"].get("StatusReport").is_none());
}

/// Writes a log on all DB-servers to Plan, without a target.
fn plan_log<'a>(cluster: &'a TestCluster, leader: Option<&str>) -> ReplicatedLog<'a> {
    let id = cluster.unique();
    let mut term = json!({ "term": 1 });
    if let Some(leader) = leader {
        term["leader"] = json!({ "serverId": leader, "rebootId": cluster.reboot_id(leader) });
    }

    let participants: serde_json::Map<String, Value> = cluster
        .dbservers()
        .into_iter()
        .map(|server| (server, json!({})))
        .collect();
    let plan = json!({
        "id": id, "currentTerm": term, "participantsConfig": {
            "generation": 1, "participants": participants,
            "config": { "effectiveWriteConcern": 2, "waitForSync": false },
        },
        "properties": { "implementation": { "type": "black-hole", "parameters": {} } },
    });

    let log = ReplicatedLog { cluster, id };
    cluster.write(
        Transaction::new()
            .set(log.path("Plan"), plan)
            .increment("/arango/Plan/Version"),
    );
    log
}

/// Spec: S10
#[test]
fn a_log_without_target_is_executed_and_not_supervised() {
    let cluster = TestCluster::with_members(3, 0);
    let servers = cluster.dbservers();
    let log = plan_log(&cluster, Some(&servers[0]));
    let state = log.wait_established();
    assert_eq!(state.current.get("supervision"), None);

    // Flags set by a script are not reverted.
    let path = format!("participantsConfig/participants/{}/allowedInQuorum", servers[1]);
    log.edit_plan(&[
        (&path, json!({ "op": "set", "new": false })),
        ("participantsConfig/generation", json!({ "op": "increment" })),
    ]);
    let state = log.wait("a commit", LogState::is_established);
    assert_eq!(state.generation(), 2);

    cluster.write(
        Transaction::new()
            .delete(log.path("Plan"))
            .increment("/arango/Plan/Version"),
    );
    for server in &servers {
        let response = wait_for("removal of the log from the server", || {
            let response = cluster.send_to(server, "GET", &log.url("/local-status"), None);
            if response.status == 404 { Some(response) } else { None }
        });
        response.assert_error(404, 1418);
    }
    assert_ne!(log.state().current["localStatus"], Value::Null);

    let leaderless = plan_log(&cluster, None);
    leaderless.wait("all participants without a leader", |state| {
        servers
            .iter()
            .all(|id| state.current["localStatus"][id]["state"] == "Connecting")
    });
}

fn is_removed(state: &LogState) -> bool {
    state.target.is_null() && state.plan.is_null() && state.current.is_null()
}

/// Spec: S11
#[test]
fn deleting_a_target_removes_the_log_for_good() {
    let cluster = TestCluster::with_members(3, 0);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    log.wait_established();
    let versions = |tree: &Value| ["Plan", "Current", "Target"].map(|part| tree[part]["Version"].as_u64().unwrap());
    let before = versions(&cluster.tree());

    cluster.client.remove(&log.path("Target")).unwrap();
    log.wait("removal of the log", is_removed);
    let after = versions(&cluster.tree());
    assert!(
        before.iter().zip(after).all(|(before, after)| *before < after),
        "{before:?} {after:?}"
    );

    // Late reports do not restore it.
    let other = cluster.create_log(&cluster.dbservers(), |_| {});
    other.wait_established();
    assert!(is_removed(&log.state()));
}

/// Spec: S12
#[test]
fn a_log_is_deleted_immediately_by_a_request() {
    let cluster = TestCluster::with_members(3, 1);
    let log = cluster.create_log(&cluster.dbservers(), |_| {});
    for _ in 0..2 {
        let response = cluster.send_to_coordinator("DELETE", &log.url(""), None);
        assert_eq!(
            (response.status, &response.body["error"]),
            (200, &json!(false)),
            "{response:?}"
        );
        assert!(is_removed(&log.state()));
    }
}

/// Spec: S13
#[test]
fn an_invalid_target_is_skipped_and_other_logs_are_not_affected() {
    let cluster = TestCluster::with_members(3, 0);
    let invalid = cluster.request_log(&cluster.dbservers(), |target| {
        target["config"]["replicationFactor"] = json!(3)
    });
    let invalid_targets = [json!("text"), json!(null), json!([1]), json!({ "id": "x" })];
    for value in invalid_targets {
        let path = format!("Target/ReplicatedLogs/{DATABASE}/{}", cluster.unique());
        cluster.client.set(&path, value).unwrap();
    }

    let good = cluster.create_log(&cluster.dbservers(), |_| {});
    good.wait_established();
    let state = invalid.state();
    assert!(state.plan.is_null() && state.current.is_null(), "{state:?}");
}

/// Spec: S6
#[test]
fn targets_are_reached_despite_leader_changes_of_the_agency() {
    let cluster = TestCluster::start(simulated::options(5, 3, 0));
    let servers = cluster.dbservers();
    let logs: Vec<_> = (0..8).map(|_| cluster.request_log(&servers, |_| {})).collect();

    for round in 0..2 {
        let versions: Vec<u64> = logs
            .iter()
            .enumerate()
            .map(|(index, log)| log.edit_target(|target| target["leader"] = json!(servers[(index + round) % 3])))
            .collect();

        cluster.control.stop(&cluster.agency_leader()).unwrap();
        for (index, (log, version)) in logs.iter().zip(versions).enumerate() {
            log.wait_converged(version);
            assert_eq!(log.wait_established().leader(), Some(&*servers[(index + round) % 3]));
        }
    }
}
