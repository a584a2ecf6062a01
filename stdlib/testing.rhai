//! Skips tests that the cluster of the run cannot serve.
//!
//!     import "testing" as testing;
//!     testing::skip_without("replication2");

import "agency/servers" as servers;

/// Skips the running test unless the cluster of the run has a feature; outside of functions, it skips the file.
///
/// `testing::skip_without(feature: string) -> ()`
///
/// The features are "faults" (network faults, which only servers inside this process have), "failure_points" and
/// "replication2" (which the releases of ArangoDB lack).
/// Errors: `test.skipped`; `argument.invalid` for an unknown feature; those of `server.request`.
///
/// ```rhai
/// import "testing" as testing;
/// testing::skip_without("replication2");
/// ```
fn skip_without(feature) {
    let cluster = cluster::current();
    switch feature {
        "faults" => if !cluster.capabilities().faults {
            test::skip("faults of the network need simulated or embedded servers");
        },
        "failure_points" => if !servers::has_fail_points(cluster.leader()) {
            test::skip("this arangod is built without failure points");
        },
        "replication2" => {
            let version = json::parse(cluster.leader().request("GET", "/_api/version?details=true").body);
            if version.details["replication2-enabled"] != "true" {
                test::skip("this arangod is built without replication version 2");
            }
        }
        _ => {
            let message = `unknown feature '${feature}', expected faults, failure_points or replication2`;
            throw errors::of_kind("argument.invalid", message);
        }
    }
}
