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

/// Spec: S28
#[test]
fn of_two_followers_that_failed_one_after_the_other_the_first_is_clean() {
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
