//! Scenarios: suspended and resumed servers.

use serde_json::json;

use super::cluster::{Cluster, target};

const SERVERS: [&str; 3] = ["a", "b", "c"];

fn cluster() -> Cluster {
    Cluster::with_log(&SERVERS, target(&SERVERS))
}

fn empty_term(cluster: &mut Cluster) {
    let term = cluster.term() + 1;
    cluster.set("Plan", "currentTerm", json!({ "term": term }));
}

#[test]
fn s28_one_returning_server_is_enough_if_its_new_incarnation_was_known_to_the_leader() {
    let mut cluster = cluster();
    // The leader commits the new reboot id while `c` is running.
    cluster.fail("b");
    cluster.settle();
    assert_eq!(cluster.get("Current", "safeRebootIds/b"), json!(2));

    cluster.fail("a");
    cluster.settle();
    assert_eq!(cluster.reports(), ["LeaderElectionQuorumNotReached"]);

    cluster.recover("b");
    cluster.settle();
    cluster.assert_established(&["b", "c"]);
}

#[test]
fn s28_of_two_followers_that_failed_one_after_the_other_the_first_is_clean() {
    for (resumed, elected) in [("b", true), ("c", false)] {
        let mut cluster = cluster();
        cluster.fail("b");
        cluster.settle();
        cluster.fail("c");
        cluster.settle();
        assert_eq!(cluster.get("Current", "safeRebootIds"), json!({"a": 1, "b": 2, "c": 1}));

        empty_term(&mut cluster);
        cluster.settle();
        assert_eq!(cluster.reports(), ["LeaderElectionQuorumNotReached"]);

        cluster.recover(resumed);
        cluster.settle();
        assert_eq!(cluster.leader().is_some(), elected, "{resumed}");
    }
}

#[test]
fn c4_6_an_outdated_reboot_id_wastes_a_term_and_no_more() {
    let mut cluster = cluster();
    let term = cluster.term();
    cluster.reboot("a");
    cluster.round();
    cluster.servers.maintain(&mut cluster.agency);

    // All servers restart before the leader is elected.
    for server in SERVERS {
        cluster.reboot(server);
    }

    cluster.round();
    assert_eq!(cluster.term(), term + 2);
    cluster.settle();
    let trace = ["WriteEmptyTerm", "LeaderElection", "WriteEmptyTerm", "LeaderElection"];
    assert_eq!(cluster.trace(), trace);
    assert_eq!(cluster.term(), term + 4);
    cluster.assert_established(&SERVERS);
}
