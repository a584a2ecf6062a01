//! Scenarios: creation and deletion of logs.

use agencysh_model::paths;
use serde_json::{Value as Json, json};

use super::cluster::{Cluster, DATABASE, target};

const SERVERS: [&str; 3] = ["a", "b", "c"];

fn with_soft_write_concern(soft_write_concern: u64) -> Json {
    let mut requested = target(&SERVERS);
    requested["config"]["softWriteConcern"] = json!(soft_write_concern);
    requested
}

#[test]
fn s7_a_soft_write_concern_dips_until_the_servers_have_acknowledged() {
    let mut cluster = Cluster::new(&SERVERS);
    cluster.set_target(with_soft_write_concern(3));
    cluster.round();
    let planned = "participantsConfig/config/effectiveWriteConcern";
    assert_eq!(cluster.number("Plan", planned), 3);

    cluster.round();
    assert_eq!((cluster.number("Plan", planned), cluster.generation()), (2, 2));

    cluster.settle();
    assert_eq!((cluster.number("Plan", planned), cluster.generation()), (3, 3));
    assert_eq!(cluster.number("Current", "supervision/assumedWriteConcern"), 3);

    let update = "UpdateEffectiveAndAssumedWriteConcern";
    assert_eq!(
        cluster.trace(),
        ["AddLogToPlan", update, update, "SetAssumedWriteConcern"]
    );
    cluster.assert_established(&SERVERS);
}

#[test]
fn s7_the_write_concern_dips_after_a_change_of_the_term_as_well() {
    let mut cluster = Cluster::with_log(&SERVERS, with_soft_write_concern(3));
    let generation = cluster.generation();
    let term = cluster.term() + 1;
    cluster.set(
        "Plan",
        "currentTerm",
        json!({"term": term, "leader": {"serverId": "b", "rebootId": 1}}),
    );
    cluster.settle();
    let update = "UpdateEffectiveAndAssumedWriteConcern";
    assert_eq!(cluster.trace(), [update, update, "SetAssumedWriteConcern"]);
    assert_eq!(cluster.generation(), generation + 2);
}

#[test]
fn s9_an_unknown_target_leader_causes_an_election_and_is_reported() {
    let mut cluster = Cluster::new(&SERVERS);
    let mut requested = target(&SERVERS);
    requested["leader"] = json!("unknown");
    cluster.set_target(requested);
    cluster.round();
    assert_eq!((cluster.term(), cluster.leader()), (1, None));

    cluster.servers.maintain(&mut cluster.agency);
    for server in SERVERS {
        let state = cluster.get("Current", &format!("localStatus/{server}/state"));
        assert_eq!(state, json!("Connecting"));
    }

    cluster.settle();
    assert_eq!(cluster.term(), 2);
    assert_eq!(cluster.trace(), ["AddLogToPlan", "LeaderElection"]);
    cluster.assert_established(&SERVERS);
    assert_eq!(cluster.reports(), ["TargetLeaderInvalid"]);

    let leader = cluster.leader().unwrap();
    cluster.set("Target", "leader", json!(leader));
    cluster.settle();
    assert!(cluster.reports().is_empty());
    assert_eq!(cluster.get("Current", "supervision/StatusReport"), Json::Null);
}

fn planned(leader: Option<&str>) -> Json {
    let mut plan = json!({
        "id": 1, "currentTerm": {"term": 1},
        "participantsConfig": {"generation": 1,
            "participants": {"a": {}, "b": {}, "c": {"allowedAsLeader": false}},
            "config": {"effectiveWriteConcern": 2, "waitForSync": false}},
        "properties": {"implementation": {"type": "black-hole", "parameters": {}}},
    });
    if let Some(leader) = leader {
        plan["currentTerm"]["leader"] = json!({"serverId": leader, "rebootId": 1});
    }
    plan
}

#[test]
fn s10_a_log_that_only_a_script_planned_is_none_of_the_supervisions_business() {
    let mut cluster = Cluster::new(&SERVERS);
    cluster.set("Plan", "", planned(Some("b")));
    cluster.settle();
    assert_eq!(cluster.get("Current", "leader/leadershipEstablished"), json!(true));
    assert_eq!(cluster.get("Current", "supervision"), Json::Null);

    cluster.status("b", "FAILED");
    cluster.reboot("c");
    cluster.settle();
    assert_eq!(cluster.term(), 1);

    cluster.delete("Plan", "");
    cluster.settle();
    assert!(cluster.get("Current", "").is_object());
}

#[test]
fn s10_participants_of_a_log_without_leader_stay_connecting_for_good() {
    let mut cluster = Cluster::new(&SERVERS);
    cluster.set("Plan", "", planned(None));
    cluster.settle();
    for server in SERVERS {
        let state = cluster.get("Current", &format!("localStatus/{server}/state"));
        assert_eq!(state, json!("Connecting"));
    }
    assert_eq!(cluster.get("Plan", ""), planned(None));
    assert_eq!(cluster.get("Current", "supervision"), Json::Null);
}

fn versions(cluster: &Cluster) -> [u64; 3] {
    let tree = cluster.agency.tree();
    [paths::PLAN_VERSION, paths::TARGET_VERSION, paths::CURRENT_VERSION].map(|path| tree.number(path).unwrap())
}

#[test]
fn s11_a_log_without_target_disappears_and_stays_away() {
    let mut cluster = Cluster::with_log(&SERVERS, target(&SERVERS));
    let before = versions(&cluster);

    cluster.agency.delete(&paths::target_log(DATABASE, "1"));
    cluster.round();
    assert_eq!(versions(&cluster), before.map(|version| version + 1));

    for _ in 0..3 {
        for tree in ["Target", "Plan", "Current"] {
            assert_eq!(cluster.get(tree, ""), Json::Null, "{tree}");
        }
        cluster.servers.maintain(&mut cluster.agency);
        cluster.round();
    }
}

#[test]
fn s11_a_target_that_comes_back_in_between_keeps_its_log() {
    let mut cluster = Cluster::with_log(&SERVERS, target(&SERVERS));
    let requested = cluster.get("Target", "");
    let plan = cluster.get("Plan", "");
    cluster.agency.delete(&paths::target_log(DATABASE, "1"));
    cluster.set_target(requested);
    cluster.settle();
    assert_eq!(cluster.get("Plan", ""), plan);
}

#[test]
fn c4_3_the_trace_drops_its_oldest_entries() {
    let mut cluster = Cluster::with_log(&SERVERS, target(&SERVERS));
    cluster.set("Target", "supervision/maxActionsTraceLength", json!(2));
    for version in 1..=4 {
        cluster.set("Target", "version", json!(version));
        cluster.settle();
    }

    let actions = cluster.get("Current", "actions");
    let versions: Vec<_> = actions
        .as_array()
        .unwrap()
        .iter()
        .map(|action| action["desc"]["version"].clone())
        .collect();
    assert_eq!(versions, [json!(3), json!(4)]);
    assert!(actions[0]["time"].as_str().unwrap().ends_with('Z'));
}
