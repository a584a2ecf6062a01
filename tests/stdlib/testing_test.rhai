//! Skipping tests by the features of the cluster.

import "testing" as testing;

fn cluster() { #{ agents: 1 } }

fn test_only_missing_features_skip_a_test() {
    assert::throws(|| testing::skip_without("fault"), "argument.invalid");
    if cluster::current().backend != "simulated" {
        return;
    }

    for feature in ["faults", "failure_points", "replication2"] {
        try {
            testing::skip_without(feature);
        } catch (error) {
            assert::fail(error.message);
        }
    }
}
