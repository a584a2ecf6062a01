//! Markers in the agency with begin and end of tests: `Testing/<name>/Begin` and `End`.

use std::time::Duration;

use agencysh_client::Transaction;
use agencysh_client::dump::utc_time;
use serde_json::json;

use crate::test_host::TestHost;

const MARKER_TIMEOUT: Duration = Duration::from_secs(5);

/// Key of a test below `Testing`.
pub(crate) fn marker_key(test: &str) -> String {
    test.replace('/', "~")
}

/// Writes the begin of a test, and removes the end of an earlier run. Returns the error message.
pub(crate) fn write_begin_marker(host: &TestHost, test: &str) -> Result<(), String> {
    let path = format!("/arango/Testing/{}", marker_key(test));
    let operations = json!({
        (format!("{path}/Begin")): {"op": "set", "new": now(host)},
        (format!("{path}/End")): {"op": "delete"},
    });
    write(host, operations)
}

/// Writes the end of a test.
pub(crate) fn write_end_marker(host: &TestHost, test: &str) -> Result<(), String> {
    let path = format!("/arango/Testing/{}/End", marker_key(test));
    write(host, json!({(path): {"op": "set", "new": now(host)}}))
}

fn now(host: &TestHost) -> String {
    utc_time(host.context().deadline.environment().system_now())
}

fn write(host: &TestHost, operations: serde_json::Value) -> Result<(), String> {
    let environment = host.context().deadline.environment();
    let begin = environment.now();
    let written = host.write(&Transaction::new(operations), MARKER_TIMEOUT);
    written.map_err(|problem| {
        if environment.since(begin) < MARKER_TIMEOUT {
            format!("cannot write the test marker to the agency: {problem}")
        } else {
            format!(
                "cannot write the test marker to the agency within {} s",
                MARKER_TIMEOUT.as_secs()
            )
        }
    })
}
