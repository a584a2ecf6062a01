//! `/_api/agency/state` and `/_api/agency/stores` (agency-protocol.md).

use serde_json::{Value, json};

use crate::protocol::support::{Agency, config, send, unique, wait_for, wait_until};

/// Spec: ST1
#[test]
fn state_has_the_tree_and_the_log_from_index_0() {
    let agency = Agency::simulated(3);
    let index = agency.write(json!([[{ "s1": { "a": 1 } }, {}, "s1-id"]]))[0];
    let follower = agency.follower();
    let follower_state = wait_for("the follower in sync", || {
        let response = send("GET", &format!("{follower}/_api/agency/state"), &[], b"");
        let state = response.json();
        if state["index"].as_u64() >= Some(index) {
            Some(state)
        } else {
            None
        }
    });

    let leader_state = agency.get("/_api/agency/state").json();
    assert_eq!(leader_state["agency"]["s1"], json!({ "a": 1 }));
    assert!(leader_state["agency"][".agency"].is_object());
    assert_eq!(follower_state["agency"], json!({}));

    for state in [leader_state, follower_state] {
        assert_eq!(state["index"], json!(index));
        assert!(state["term"].as_u64().unwrap() >= 1);

        let log = state["log"].as_array().unwrap();
        assert_eq!(log.len() as u64, index + 1);
        for (position, entry) in log.iter().enumerate() {
            assert_eq!(entry["_key"], json!(format!("{position:020}")));
            assert!(entry["request"].is_object());
            assert!(entry["term"].is_u64());
            assert!(entry["timestamp"].is_string());
            assert!(entry["epoch_millis"].is_i64());
        }

        assert_eq!(log[0]["request"], json!({}));
        assert_eq!(log[0]["term"], json!(0));
        assert!(log[1]["request"][".agency"].is_object());

        let last = log.last().unwrap();
        assert_eq!(last["request"], json!({ "s1": { "a": 1 } }));
        assert_eq!(last["clientId"], json!("s1-id"));
        assert_eq!(log[1]["clientId"], json!(""));
        assert!(state.get("compaction").is_none());
    }
}

/// Spec: ST1
#[test]
fn a_follower_serves_the_snapshot_that_it_started_with() {
    let agency = Agency::simulated_with(3, |config| config.compaction.step = 10);
    let follower = agency.follower();
    for index in 2..=15 {
        agency.write(json!([[{ "index": index }]]));
    }
    wait_until("the follower in sync", || config(&follower)["commitIndex"] == 15);
    let stores = || send("GET", &format!("{follower}/_api/agency/stores"), &[], b"").json();
    assert_eq!(stores()["read_db"], json!([{}]));

    agency.cluster.stop(&follower).unwrap();
    agency.cluster.restart(&follower).unwrap();
    assert_eq!(stores()["read_db"][0]["index"], 10);
}

/// Spec: ST2
#[test]
fn compaction_appears_with_the_first_snapshot() {
    let agency = Agency::simulated_with(1, |config| {
        config.compaction.step = 10;
        config.compaction.keep = 5;
    });
    let state = || agency.get("/_api/agency/state").json();
    assert!(state().get("compaction").is_none());

    while agency.commit_index() < 9 {
        agency.write(json!([[{ "s2": { "op": "increment" } }]]));
    }

    assert!(state().get("compaction").is_none());

    agency.write(json!([[{ "s2": { "op": "increment" } }]]));
    let after = state();
    let compaction = &after["compaction"];
    assert_eq!(compaction["_key"], json!(format!("{:020}", 10)));
    assert_eq!(compaction["readDB"], json!([after["agency"]]));
    assert_eq!(compaction["version"], json!(2));
    assert!(compaction["term"].is_u64());
    assert_eq!(after["log"][0]["_key"], json!(format!("{:020}", 5)));
}

/// Spec: ST3
#[test]
fn stores_and_the_tree_at_an_index_can_be_read() {
    let agency = Agency::simulated(3);
    let key = unique("s3");
    let indexes = agency.write(json!([[{ &key: 1 }], [{ &key: 2 }]]));
    let stores = agency.get("/_api/agency/stores").json();
    for store in ["spearhead", "read_db", "transient"] {
        let trees = stores[store].as_array().unwrap();
        assert_eq!(trees.len(), 1, "{store}");
        assert!(trees[0].is_object());
    }
    assert_eq!(stores["read_db"][0][&key], json!(2));
    assert_eq!(stores["spearhead"][0][&key], json!(2));
    assert!(stores["read_db"][0][".agency"].is_object());

    let tree_at = |body: &str| -> Value {
        let response = agency.post_raw("store", body);
        assert_eq!(response.status, 200);
        response.json()
    };
    assert_eq!(tree_at(&indexes[0].to_string())[&key], json!(1));
    assert_eq!(tree_at(&indexes[1].to_string())[&key], json!(2));
    assert_eq!(tree_at("0"), json!({}));
    for latest in ["", "[]", "\"x\"", "99999999", "-1", "1.5"] {
        let tree = tree_at(latest);
        assert_eq!(tree[&key], json!(2), "{latest}");
        assert!(tree.get(".agency").is_none());
    }

    let broken = agency.post_raw("store", "{");
    assert_eq!((broken.status, broken.body.len()), (500, 0));
}

/// Spec: ST2
#[test]
fn state_has_the_oldest_snapshot_within_the_log() {
    let agency = Agency::simulated_with(1, |config| {
        config.compaction.step = 10;
        config.compaction.keep = 25;
    });
    while agency.commit_index() < 40 {
        agency.write(json!([[{ "s2": { "op": "increment" } }]]));
    }

    let state = agency.get("/_api/agency/state").json();
    assert_eq!(state["log"][0]["_key"], json!(format!("{:020}", 15)));

    // There are snapshots at 30 and 40 as well; the one at 10 is older than the log.
    assert_eq!(state["compaction"]["_key"], json!(format!("{:020}", 20)));
    assert_eq!(
        state["compaction"]["readDB"][0]["s2"],
        json!(19),
        "entry 1 is the leader's"
    );

    let shown = config(&agency.leader());
    assert_eq!(shown["lastCompactionAt"], json!(40));
    assert_eq!(shown["nextCompactionAfter"], json!(50));
}
