//! Markers in the agency for the start and the end of tests: `Testing/<name>/Begin` and `End`.

use std::time::Duration;

use agencysh_client::{ClientError, Transaction};
use agencysh_dump::utc_time;
use agencysh_model::paths;
use agencysh_runtime::script::ScriptError;

use crate::test_host::TestHost;

const MARKER_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, thiserror::Error)]
pub(crate) enum MarkerError {
    #[error("cannot write the test marker to the agency: {}", .0.message)]
    Connect(Box<ScriptError>),
    #[error("cannot write the test marker to the agency")]
    Write(#[from] ClientError),
    #[error("cannot write the test marker to the agency: the agency rejected the transaction")]
    Rejected,
    #[error("cannot write the test marker to the agency within {} s", MARKER_TIMEOUT.as_secs())]
    Timeout,
}

/// Turns the name of a test into a single key; a slash would begin another level of the tree.
fn marker_key(test: &str) -> String {
    test.replace('/', "~")
}

/// Writes the start marker of a test, and removes the end marker of an earlier run.
pub(crate) fn write_begin_marker(host: &TestHost, test: &str) -> Result<(), MarkerError> {
    let path = paths::test_marker(marker_key(test));
    let transaction = Transaction::new()
        .set(format!("{path}/Begin"), now(host))
        .delete(format!("{path}/End"));
    write(host, &transaction)
}

pub(crate) fn write_end_marker(host: &TestHost, test: &str) -> Result<(), MarkerError> {
    let path = format!("{}/End", paths::test_marker(marker_key(test)));
    write(host, &Transaction::new().set(path, now(host)))
}

fn now(host: &TestHost) -> String {
    utc_time(host.context().control.environment().system_now())
}

/// Writes a marker, if there is an agency. Any error after the time limit is reported as a timeout.
fn write(host: &TestHost, transaction: &Transaction) -> Result<(), MarkerError> {
    let environment = host.context().control.environment();
    let begin = environment.now();

    let written = send(host, transaction);
    if written.is_err() && environment.since(begin) >= MARKER_TIMEOUT {
        return Err(MarkerError::Timeout);
    }
    written
}

fn send(host: &TestHost, transaction: &Transaction) -> Result<(), MarkerError> {
    let Some(client) = host.agency(MARKER_TIMEOUT).map_err(MarkerError::Connect)? else {
        return Ok(());
    };

    let client = client.with_timeout(MARKER_TIMEOUT);
    if !client.write(std::slice::from_ref(transaction))?.all_applied() {
        return Err(MarkerError::Rejected);
    }
    Ok(())
}
