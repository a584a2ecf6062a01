//! The files of a failed test: a dump of the agency, and the timeline.

use std::path::{Path, PathBuf};
use std::time::Duration;

use agencysh_client::AgencyClient;
use agencysh_control::Stop;
use agencysh_dump::{DumpDestination, DumpOptions, discover_agents, dump_agency, failure_dump_timeout};
use agencysh_natives::{NativeError, dump_error};
use agencysh_os::atomic_file;

use crate::TestResult;
use crate::cluster_checks::PROBE_TIMEOUT;
use crate::test_host::TestHost;

/// Maximum length of a file name or test name within a dump's name. Mocha titles can be whole sentences.
const MAX_NAME_CHARS: usize = 80;

/// Takes the place of `zip` in the name of the dump.
const TIMELINE_EXTENSION: &str = "timeline.txt";

/// `FILE-TEST`, in characters that need no quotes in a shell.
pub(crate) fn dump_stem(file: &Path, test: &str) -> String {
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

/// Writes a test's dump and timeline to `folder`, and adds their paths or any errors to the test's result.
pub(crate) fn write_files(host: &TestHost, folder: &Path, stem: String, limit: Duration, result: &mut TestResult) {
    let mut timeline_file = folder.join(&stem).with_extension(TIMELINE_EXTENSION);
    // If the runner cannot use the agents, a coordinator still serves the tree.
    let client = host.probe_agency(limit).or_else(|| host.deployment()?.agency().ok());
    if let Some(client) = client {
        let note = match dump(host, &client, folder, stem, &result.name, limit) {
            Ok(archive) => {
                // The name of the dump has a number appended if an earlier dump has the same name.
                timeline_file = folder
                    .join(archive.file_name().unwrap_or_default())
                    .with_extension(TIMELINE_EXTENSION);
                format!("the agency dump is in {}", archive.display())
            }
            Err(error) => format!("cannot dump the agency: {}", error.message()),
        };
        result.notes.push(note);
    }

    if !result.timeline.entries.is_empty() {
        match write_timeline(host, &timeline_file, result) {
            Ok(()) => result.timeline.file = Some(timeline_file),
            Err(problem) => result.notes.push(format!("cannot write the timeline: {problem}")),
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "`permitted_host_path` comes first")]
fn write_timeline(host: &TestHost, file: &Path, result: &TestResult) -> Result<(), String> {
    let permitted = host.context().permitted_host_path(file);
    let file = permitted.map_err(|error| error.message().to_owned())?;

    // The notes say, for example, whether events are missing.
    let notes: String = result.notes.iter().map(|note| format!("note: {note}\n")).collect();
    std::fs::create_dir_all(atomic_file::parent_folder(&file))
        .and_then(|()| atomic_file::replace(&file, format!("{}{notes}", result.timeline)))
        .map_err(|error| error.to_string())
}

/// Dumps the agency, and returns the path of the archive.
#[expect(clippy::disallowed_methods, reason = "`permitted_host_path` comes first")]
fn dump(
    host: &TestHost,
    client: &AgencyClient,
    folder: &Path,
    stem: String,
    test: &str,
    limit: Duration,
) -> Result<PathBuf, NativeError> {
    let folder = host.context().permitted_host_path(folder)?;

    let cluster = host.cluster();
    let number = cluster
        .as_ref()
        .and_then(|cluster| u64::try_from(cluster.number()).ok());
    let destination = DumpDestination::Folder {
        folder: folder.into(),
        stem,
    };
    let options = DumpOptions {
        number,
        total_timeout: failure_dump_timeout(limit).max(PROBE_TIMEOUT),
        reason: "test_failed".to_owned(),
        test: Some(test.to_owned()),
        ..DumpOptions::new(destination)
    };

    let check_cancelled = || {
        if host.is_cancelled() {
            Err(Stop::Interrupted)
        } else {
            Ok(())
        }
    };

    let agents = cluster.and_then(|cluster| cluster.dump_targets(PROBE_TIMEOUT).ok());
    let agents = agents.unwrap_or_else(|| discover_agents(client, PROBE_TIMEOUT));
    let dump = dump_agency(client, &agents, &options, &check_cancelled, &mut |_| {}).map_err(dump_error)?;
    Ok(dump.archive)
}
