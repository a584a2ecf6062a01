//! Raft as observed by clients (agency-protocol.md).

use agencysh_emulator::agent::CompactionRule;
use serde_json::json;

use crate::protocol::support::{Agency, assert_leadership_timeout, committed_tree, config, send, wait_for, wait_until};
use crate::simulated::timed;

/// Spec: RF1
#[test]
fn the_first_entry_of_each_term_sets_the_agency_key() {
    let agency = Agency::simulated(3);
    let leader = agency.leader_id();
    let first = agency.read("/.agency")[".agency"].clone();
    assert_eq!(first["term"], config(&agency.leader())["term"]);
    assert_eq!(first["id"], json!(leader));
    assert_eq!(first["size"], json!(3));
    assert_eq!(first["timeoutMult"], json!(1));
    assert_eq!(first["active"].as_array().map(Vec::len), Some(3));
    assert_eq!(first["pool"].as_object().map(|pool| pool.len()), Some(3));
    assert_eq!(agency.read("/"), json!({}), "hidden");
    assert_eq!(agency.write(json!([[{ "f1": 1 }]])), [2], "1 is the configuration");

    agency.cluster.stop(&leader).unwrap();
    agency.write(json!([[{ "f1": 2 }]]));
    let state = agency.get("/_api/agency/state?redirectToLeader=true").json();
    let second = &state["agency"][".agency"];
    let log = &state["log"];
    assert_ne!(second["id"], json!(leader));

    let mut term = 0;
    for entry in log.as_array().unwrap() {
        let changed = entry["term"].as_u64() > Some(term);
        assert_eq!(entry["request"].get(".agency").is_some(), changed, "{entry}");
        term = entry["term"].as_u64().unwrap();
    }
    assert_eq!(second["term"], json!(term));
}

/// Spec: RF2
#[test]
fn committed_entries_survive_the_loss_of_the_leader() {
    let agency = Agency::simulated(3);
    let mut written = Vec::new();
    for n in 0..50 {
        written.push(agency.write(json!([[{ format!("f2/{n}"): n }]]))[0]);
    }

    let old_term = config(&agency.leader())["term"].as_u64();
    let old = agency.leader_id();
    agency.cluster.stop(&old).unwrap();
    let tree = agency.read("/f2");
    assert_eq!(tree["f2"].as_object().map(|object| object.len()), Some(50));

    let shown = config(&agency.leader());
    assert_ne!(shown["leaderId"], json!(old));
    assert!(shown["term"].as_u64() > old_term);

    let next = agency.write(json!([[{ "f2/more": 1 }]]));
    assert_eq!(next, [written[49] + 2], "the new leader has appended one entry");
}

/// Spec: RF3
#[test]
fn a_leader_without_a_majority_steps_down() {
    let agency = Agency::simulated(3);
    let url = agency.leader();
    agency.stop_all_but(&url);

    let read = || send("POST", &format!("{url}/_api/agency/read"), &[], b"[[\"/\"]]");
    let (rejected, elapsed) = timed(|| {
        wait_for("resignation of the leader", || {
            Some(read()).filter(|response| response.status != 200)
        })
    });
    rejected.assert_message(503, "No leader");
    assert_leadership_timeout(elapsed);

    assert_eq!(config(&url)["leaderId"], json!(""));
    let write = format!("{url}/_api/agency/write");
    send("POST", &write, &[], b"[[{\"f3\":1}]]").assert_message(503, "No leader");

    // It has stepped down: the term increases.
    wait_until("another term", || config(&url)["term"].as_u64() > Some(1));
}

/// Spec: RF5
#[test]
fn compaction_keeps_the_tree_and_recent_client_ids() {
    let agency = Agency::simulated_with(3, |config| {
        config.compaction.step = 10;
        config.compaction.keep = 5;
    });
    for n in 0..32 {
        let counter = json!({ "op": "increment" });
        agency.write(json!([[{ "f5/counter": counter, format!("f5/{n}"): n }, {}, format!("f5-{n}")]]));
    }

    let tree = agency.read("/f5")["f5"].clone();
    assert_eq!(tree["counter"], json!(32));
    assert_eq!(tree.as_object().map(|object| object.len()), Some(33));

    let shown = config(&agency.leader());
    let compacted = shown["lastCompactionAt"].as_u64().unwrap();
    assert_eq!(compacted, 30, "{shown}");
    assert_eq!(shown["nextCompactionAfter"], json!(compacted + 10));
    assert_eq!(agency.post("inquire", &json!(["f5-31"])).status, 200);
    assert_eq!(agency.post("inquire", &json!(["f5-0"])).results(), [0]);

    let log = agency.get("/_api/agency/state").json()["log"].clone();
    assert_eq!(log[0]["_key"], json!(format!("{:020}", compacted - 5)));
}

/// An agent that returns after a compaction gets a snapshot.
#[test]
fn a_lagging_agent_gets_a_snapshot() {
    let agency = Agency::simulated_with(3, |config| config.compaction = CompactionRule { step: 10, keep: 20 });
    let url = agency.leader();
    let late = agency.follower();
    agency.cluster.stop(&late).unwrap();
    for n in 0..100 {
        agency.write(json!([[{ format!("late/{n}"): { "n": n, "d": 0.5 } }, {}, format!("late-{n}")]]));
    }

    agency.cluster.restart(&late).unwrap();
    wait_until("the agent in sync", || config(&late)["commitIndex"] == 101);
    let get = |url: &str, what: &str| send("GET", &format!("{url}/_api/agency/{what}"), &[], b"").json();
    assert_eq!(committed_tree(&late), committed_tree(&url));
    assert_eq!(get(&late, "state")["log"], get(&url, "state")["log"]);

    // It has a longer log than the third agent, so that it becomes the leader.
    let (third, _) = agency
        .members()
        .into_iter()
        .find(|(other, _)| ![&url, &late].contains(&other))
        .unwrap();
    agency.cluster.stop(&third).unwrap();
    agency.write(json!([[{ "late/more": 1 }]]));
    agency.cluster.stop(&url).unwrap();
    agency.cluster.restart(&third).unwrap();
    assert_eq!(agency.leader(), late);

    // It knows the client ids from the snapshot.
    assert_eq!(agency.post("inquire", &json!(["late-99"])).results(), [101]);
}
