//! Dumps of the agency after failed tests.

use std::path::Path;
use std::time::Duration;

use super::test_host::TestHost;
use crate::deadline::Stop;
use crate::dump::{
    DumpDestination, DumpOptions, cluster_dump_stem, discover_agents, dump_agency,
    failure_dump_timeout,
};
use crate::natives::NativeError;

/// Timeout for the state of the servers.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Dumps the agency. Returns a note with the path or the error; `None` without an agency.
pub(super) fn dump(host: &TestHost, folder: &Path, test: &str, limit: Duration) -> Option<String> {
    let client = host.probe_agency(limit)?;
    let folder = match host.host.context.permitted_host_path(folder) {
        Ok(folder) => folder,
        Err(error) => return Some(format!("cannot dump the agency: {}", error.message())),
    };
    let cluster = host.cluster();
    let number = cluster.as_ref().and_then(|cluster| u64::try_from(cluster.number()).ok());
    let destination = DumpDestination::Folder {
        folder: folder.into(),
        stem: cluster_dump_stem(number.unwrap_or(1)),
    };
    let options = DumpOptions {
        number,
        total_timeout: failure_dump_timeout(limit).max(PROBE_TIMEOUT),
        reason: "test_failed".to_owned(),
        test: Some(test.to_owned()),
        ..DumpOptions::new(destination)
    };
    let check = || if host.is_cancelled() { Err(Stop::Interrupted) } else { Ok(()) };
    let agents = cluster.and_then(|cluster| cluster.dump_targets().ok());
    let agents = agents.unwrap_or_else(|| discover_agents(&client, PROBE_TIMEOUT));
    let dump = dump_agency(&client, &agents, Vec::new(), &options, &check, &mut |_| {})
        .map_err(NativeError::from);
    Some(match dump {
        Ok(dump) => format!("the agency's dump is {}", dump.archive.display()),
        Err(error) => format!("cannot dump the agency: {}", error.message()),
    })
}
