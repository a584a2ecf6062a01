//! Skipping tests by the features of the cluster.

fn cluster() { #{ agents: 1 } }

fn test_only_missing_features_skip_a_test() {
    assert::throws(|| test::skip_without("fault"), "argument.invalid");
    if cluster::current().backend != "simulated" {
        return;
    }

    for feature in ["faults", "failure_points", "replication2"] {
        try {
            test::skip_without(feature);
        } catch (error) {
            assert::fail(error.message);
        }
    }
}
