//! Skipping tests by the features of the cluster.

fn cluster() { #{ agents: 1 } }

fn test_an_unknown_feature_is_an_error() {
    assert::throws(|| test::skip_without("fault"), "argument.invalid");
}
