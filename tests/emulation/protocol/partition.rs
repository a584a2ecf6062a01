//! Network partitions between agents (agency-protocol.md).

use std::time::Duration;

use agencysh::Fault;
use agencysh_emulator::agent::CompactionRule;
use serde_json::json;

use crate::protocol::support::{Agency, assert_leadership_timeout, committed_tree, config, send, wait_until};
use crate::simulated::timed;

fn commit_index(url: &str) -> u64 {
    config(url)["commitIndex"].as_u64().unwrap()
}

/// With entries, or with a snapshot after a compaction of the log.
///
/// Spec: RF2
#[test]
fn a_follower_catches_up_after_a_partition() {
    for rule in [CompactionRule::default(), CompactionRule { step: 10, keep: 20 }] {
        let agency = Agency::simulated_with(3, move |config| config.compaction = rule);
        let before = agency.write(json!([[{ "before": 1 }]]))[0];
        let isolated = agency.follower();
        agency.cluster.partition(&[[&isolated]]).unwrap();
        for n in 0..100 {
            agency.write(json!([[{ format!("meanwhile/{n}"): n, "counter": { "op": "increment" } }]]));
        }
        assert!(commit_index(&isolated) <= before);

        agency.cluster.heal().unwrap();
        let after = agency.write_once(json!({ "after": 1 }), "after");
        wait_until("all agents in sync", || {
            let commit = agency.commit_index();
            commit >= after && agency.members().iter().all(|(url, _)| commit_index(url) == commit)
        });

        let expected = committed_tree(&agency.leader());
        assert!(agency.members().iter().all(|(url, _)| committed_tree(url) == expected));
        assert_eq!(expected["meanwhile"].as_object().map(|object| object.len()), Some(100));
        assert_eq!(expected["counter"], json!(100));
    }
}

/// The pending write gets a 503; its outcome can be inquired later.
///
/// Spec: W13
#[test]
fn a_leader_without_followers_stops_waiting_for_a_commit() {
    let agency = Agency::simulated(3);
    agency.write(json!([[{ "before": 1 }]]));
    let leader = agency.leader();
    agency.cluster.partition(&[[&leader], [&agency.follower()]]).unwrap();

    let body = json!([[{ "stuck": { "op": "increment" } }, {}, "stuck-id"]]).to_string();
    let write = || send("POST", &format!("{leader}/_api/agency/write"), &[], body.as_bytes());
    let (lost, elapsed) = timed(write);
    assert_leadership_timeout(elapsed);
    lost.assert_error(503, 503);
    assert_eq!(lost.json()["errorMessage"], json!("service unavailable"));
    write().assert_message(503, "No leader");

    agency.cluster.heal().unwrap();
    agency.write_once(json!({ "after": 1 }), "after");
    let is_applied = agency.post("inquire", &json!(["stuck-id"])).results()[0] > 0;
    let read = agency.read("/");
    assert_eq!(read.get("stuck").is_some(), is_applied, "{read}");
    assert_eq!((&read["before"], &read["after"]), (&json!(1), &json!(1)));
}

/// A message that takes longer than openraft's timeout, a heartbeat interval, is not restarted while the log grows.
///
/// Spec: RF2
#[test]
fn large_values_reach_a_follower_while_the_log_grows() {
    let agency = Agency::simulated(3);
    let slow = agency.follower();
    agency.cluster.stop(&slow).unwrap();
    let text = "x".repeat(200_000);
    for n in 0..40 {
        agency.write(json!([[{ format!("big/{n}"): text }]]));
    }

    let missed = agency.commit_index();
    agency.cluster.restart(&slow).unwrap();
    let delay = Fault::Delay {
        server: slow.clone(),
        delay: Duration::from_millis(250),
    };
    agency.cluster.inject(delay).unwrap();

    let mut n = 0;
    wait_until("the follower in sync", || {
        n += 1;
        agency.write(json!([[{ format!("meanwhile/{n}"): "y".repeat(10_000) }]]));
        commit_index(&slow) >= missed
    });
    assert_eq!(committed_tree(&slow)["big"]["39"], json!(text));
}
