//! Dumps of the agency after failed tests.

use std::path::Path;
use std::time::Duration;

use agencysh_client::Stop;
use agencysh_dump::{DumpDestination, DumpOptions, discover_agents, dump_agency, failure_dump_timeout};
use agencysh_natives::NativeError;

use crate::test_host::TestHost;

/// Timeout for the state of the servers.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// Maximum length of the name of a file or test in that of a dump; titles of mocha are whole sentences.
const MAX_NAME_CHARS: usize = 80;

/// `FILE-TEST`, in characters that need no quotes in a shell.
fn dump_stem(file: &Path, test: &str) -> String {
    let file = file.file_stem().unwrap_or_default().to_string_lossy();
    format!("{}-{}", plain_name(&file), plain_name(test))
}

/// Joins the words of a name with `_`, and shortens it.
fn plain_name(name: &str) -> String {
    let words: Vec<&str> = name
        .split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_' && letter != '-')
        .filter(|word| !word.is_empty())
        .collect();
    words.join("_").chars().take(MAX_NAME_CHARS).collect()
}

/// Dumps the agency. Returns a note with the path or the error; `None` without an agency.
pub(crate) fn dump(host: &TestHost, folder: &Path, file: &Path, test: &str, limit: Duration) -> Option<String> {
    let client = host.probe_agency(limit)?;
    let folder = match host.context().permitted_host_path(folder) {
        Ok(folder) => folder,
        Err(error) => return Some(format!("cannot dump the agency: {}", error.message())),
    };

    let cluster = host.cluster();
    let number = cluster
        .as_ref()
        .and_then(|cluster| u64::try_from(cluster.number()).ok());
    let destination = DumpDestination::Folder {
        folder: folder.into(),
        stem: dump_stem(file, test),
    };
    let options = DumpOptions {
        number,
        total_timeout: failure_dump_timeout(limit).max(PROBE_TIMEOUT),
        reason: "test_failed".to_owned(),
        test: Some(test.to_owned()),
        ..DumpOptions::new(destination)
    };

    let check = || {
        if host.is_cancelled() {
            Err(Stop::Interrupted)
        } else {
            Ok(())
        }
    };

    let agents = cluster.and_then(|cluster| cluster.dump_targets().ok());
    let agents = agents.unwrap_or_else(|| discover_agents(&client, PROBE_TIMEOUT));
    let dump = dump_agency(&client, &agents, Vec::new(), &options, &check, &mut |_| {}).map_err(NativeError::from);
    Some(match dump {
        Ok(dump) => format!("the agency's dump is {}", dump.archive.display()),
        Err(error) => format!("cannot dump the agency: {}", error.message()),
    })
}
