//! Takes a dump: requests the data of all agents in parallel and packs it.
//!
//! A dump has three stages. The responses of each agent are streamed into *parts*, the future files of the archive.
//! Then the DB-servers and coordinators are checked, and finally the parts and the manifest are assembled. Requests run
//! on worker threads, so that the calling thread can report progress and notice a cancellation.
//!
//! This module also names dumps, and keeps the same failure from being dumped twice.

use std::collections::HashSet;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use agencysh_client::AgencyClient;
use agencysh_control::{RunControl, Stop};
use agencysh_logging::secrets::{DATA_MASK, mask_with};
use agencysh_os::{POLL_INTERVAL, fiber, lock};
use time::OffsetDateTime;
use time::macros::format_description;

use super::fetch::{AgentToFetch, FetchedAgent, Fetcher};
use super::liveness::record_liveness;
use super::manifest::{self, Manifest};
use super::options::{DumpDestination, DumpOptions, DumpTarget};
use super::pack::{DumpWriter, NamedPart};
use super::{DumpError, Result};

/// Maximum duration of a dump after a failure.
const MAX_FAILURE_DUMP_TIMEOUT: Duration = Duration::from_secs(90);

/// A dump that has been written.
#[derive(Debug, Clone)]
pub struct CompletedDump {
    /// Path of the dump; empty if it is in memory.
    pub archive: PathBuf,
    /// The bytes of a dump in memory; empty if it is on disk.
    pub content: Vec<u8>,
    /// The manifest.
    pub manifest: Manifest,
    /// Number of agents that responded to any request.
    pub responding_agents: usize,
}

/// Progress of a dump.
#[derive(Debug, Clone, Copy)]
pub struct DumpProgress<'a> {
    /// The agents.
    pub agents: &'a [DumpTarget],
    /// Bytes received from each agent.
    pub received: &'a [u64],
}

/// Takes a dump of these agents, using a client's connections and credentials.
///
/// `check` is called every few milliseconds; if it returns an error, the dump is cancelled. After
/// [`DumpOptions::total_timeout`] the data received so far is kept.
///
/// # Errors
/// [`DumpError::Unwritable`], [`DumpError::Exists`], [`DumpError::Stopped`]. Errors of agents are in the manifest.
pub fn dump_agency(
    client: &AgencyClient,
    agents: &[DumpTarget],
    options: &DumpOptions,
    check: &dyn Fn() -> Result<(), Stop>,
    on_progress: &mut dyn FnMut(DumpProgress<'_>),
) -> Result<CompletedDump> {
    check()?;

    let StagingLocation {
        temporary_folder,
        shown_path,
    } = StagingLocation::of(&options.destination)?;
    let unwritable = |source: io::Error| write_error(&shown_path, source);

    let archive = DumpWriter::new_in(temporary_folder, options.format).map_err(unwritable)?;
    let started = utc_time(client.control().environment().system_now());
    let fetcher = Fetcher {
        client,
        // The dump has its own timeout, regardless of how much time the client has left.
        control: client.control().independent_after(options.total_timeout),
        request_timeout: options.request_timeout,
        archive: &archive,
    };

    let fetched = fetch_all(&fetcher, agents, check, on_progress)?;
    let ended = utc_time(client.control().environment().system_now());
    let mut manifest = new_manifest(options, started, ended);

    let mut parts = Vec::new();
    let mut responding_agents = 0;
    for agent in fetched {
        let agent = agent.map_err(unwritable)?;
        if agent.responded {
            responding_agents += 1;
        }
        manifest.agents.push(agent.record);
        parts.extend(agent.parts);
    }

    // Even this single task gets a thread, so that `check` can cancel it.
    let client = client.with_control(fetcher.control.clone());
    let task = || record_liveness(&client, options.request_timeout, &mut manifest);
    for spawn_result in run_tasks([task], &fetcher.control, check)? {
        spawn_result.map_err(unwritable)?;
    }

    check()?;
    parts.push(write_manifest(&archive, &manifest).map_err(unwritable)?);

    let (final_path, content) = archive.finish(parts, &options.destination).map_err(unwritable)?;
    Ok(CompletedDump {
        archive: final_path,
        content,
        manifest,
        responding_agents,
    })
}

/// Where a dump is put together.
struct StagingLocation<'a> {
    /// `None` for a dump in memory.
    temporary_folder: Option<&'a Path>,
    /// The path in error messages. The final name is only chosen at the end.
    shown_path: PathBuf,
}

impl<'a> StagingLocation<'a> {
    /// Fails if the destination is an exact path that is taken.
    fn of(destination: &'a DumpDestination) -> Result<Self> {
        match destination {
            DumpDestination::Folder { folder, stem } => Ok(Self {
                temporary_folder: Some(folder.as_path()),
                shown_path: folder.join(stem),
            }),
            // Unlike `exists`, this also finds a dangling link.
            DumpDestination::Exactly(path) if path.symlink_metadata().is_ok() => {
                Err(DumpError::Exists { path: path.clone() })
            }
            DumpDestination::Exactly(path) => Ok(Self {
                temporary_folder: Some(path.parent().unwrap_or(Path::new("."))),
                shown_path: path.clone(),
            }),
            DumpDestination::Memory => Ok(Self {
                temporary_folder: None,
                shown_path: PathBuf::new(),
            }),
        }
    }
}

/// A manifest that lists no agents yet.
fn new_manifest(options: &DumpOptions, started: String, ended: String) -> Manifest {
    Manifest {
        version: 1,
        program: concat!("agencysh ", env!("CARGO_PKG_VERSION")).to_owned(),
        cluster: options.number,
        reason: mask_with(&options.reason, DATA_MASK),
        test: options.test.clone(),
        started,
        ended,
        ..Manifest::default()
    }
}

fn write_manifest(archive: &DumpWriter, manifest: &Manifest) -> io::Result<NamedPart> {
    let json = serde_json::to_value(manifest)?;
    let packed = archive.write_part(format!("{json:#}\n").as_bytes())?;
    Ok(NamedPart {
        name: manifest::MANIFEST_FILE.to_owned(),
        is_json: true,
        packed,
    })
}

fn write_error(path: &Path, source: io::Error) -> DumpError {
    let path = path.to_owned();
    match source.kind() {
        ErrorKind::AlreadyExists => DumpError::Exists { path },
        _ => DumpError::Unwritable { path, source },
    }
}

/// Fetches the data of each agent on its own thread.
fn fetch_all(
    fetcher: &Fetcher<'_>,
    agents: &[DumpTarget],
    check: &dyn Fn() -> Result<(), Stop>,
    on_progress: &mut dyn FnMut(DumpProgress<'_>),
) -> Result<Vec<io::Result<FetchedAgent>>> {
    let labels = unique_labels(agents);
    let received: Vec<AtomicU64> = agents.iter().map(|_| AtomicU64::new(0)).collect();
    let sources = agents.iter().zip(&labels).zip(&received);
    let sources = sources.map(|((target, label), received)| AgentToFetch {
        target,
        label,
        received,
    });

    let tasks = sources.map(|source| move || fetcher.fetch_agent(&source));
    let fetched = run_tasks(tasks, &fetcher.control, || {
        let counts: Vec<u64> = received.iter().map(|count| count.load(Ordering::Relaxed)).collect();
        on_progress(DumpProgress {
            agents,
            received: &counts,
        });
        check()
    })?;
    Ok(fetched.into_iter().map(|spawn_result| spawn_result?).collect())
}

/// Runs each task on its own thread, and calls `poll` every few milliseconds. If that fails, `control` is stopped.
/// A task has an error if its thread could not be started.
fn run_tasks<T: Send>(
    tasks: impl IntoIterator<Item = impl FnOnce() -> T + Send>,
    control: &RunControl,
    poll: impl FnMut() -> Result<(), Stop>,
) -> Result<Vec<io::Result<T>>> {
    // A simulation must be repeatable, but the order in which threads run is not.
    if control.environment().simulation().is_some() {
        return Ok(tasks.into_iter().map(|task| Ok(task())).collect());
    }

    // Nothing is sent: the channel disconnects when the last thread has ended.
    let (running, all_finished) = channel::<()>();
    std::thread::scope(|scope| {
        let mut threads = Vec::new();
        for task in tasks {
            let running = running.clone();
            let credentials = agencysh_logging::credentials::Credentials::current();
            let work = move || {
                let _secrets = credentials.enter();
                // The sender is dropped when the thread ends, even by a panic.
                let _running = running;
                task()
            };
            let thread = std::thread::Builder::new().name("agencysh-dump".to_owned());
            threads.push(thread.spawn_scoped(scope, work));
        }
        // The channel could never disconnect while this thread holds a sender.
        drop(running);

        let stopped = poll_until_finished(&all_finished, control, poll);
        let results = threads
            .into_iter()
            .map(|thread| Ok(thread?.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))))
            .collect();
        match stopped {
            Some(stop) => Err(stop.into()),
            None => Ok(results),
        }
    })
}

/// Calls `poll` until `all_finished` disconnects. If `poll` fails, this stops `control`, still waits for the threads,
/// and returns the reason.
fn poll_until_finished(
    all_finished: &Receiver<()>,
    control: &RunControl,
    mut poll: impl FnMut() -> Result<(), Stop>,
) -> Option<Stop> {
    let mut stopped = None;
    loop {
        if stopped.is_none()
            && let Err(stop) = poll()
        {
            control.stop_run(stop.clone());
            stopped = Some(stop);
        }
        if fiber::recv_timeout(all_finished, POLL_INTERVAL) == Err(RecvTimeoutError::Disconnected) {
            return stopped;
        }
    }
}

/// Suffixes for the file names of each agent: its process id, or its name.
fn unique_labels(agents: &[DumpTarget]) -> Vec<String> {
    let mut used = HashSet::new();
    let mut labels = Vec::new();
    for agent in agents {
        let name = match agent.pid {
            Some(pid) => pid.to_string(),
            None => agent.name.clone(),
        };
        let base: String = name.chars().map(file_name_character).collect();

        let mut label = base.clone();
        let mut number = 1_u32;
        while !used.insert(label.clone()) {
            number += 1;
            label = format!("{base}_{number}");
        }
        labels.push(label);
    }
    labels
}

fn file_name_character(character: char) -> char {
    match character {
        'a'..='z' | 'A'..='Z' | '0'..='9' | '-' | '_' | '.' => character,
        _ => '_',
    }
}

/// A time in ISO 8601: UTC, with milliseconds.
pub fn utc_time(time: std::time::SystemTime) -> String {
    let format = format_description!("[year]-[month]-[day]T[hour]:[minute]:[second].[subsecond digits:3]Z");
    OffsetDateTime::from(time).format(&format).unwrap_or_default()
}

/// Default file name of a dump, without extension: `agencydump_` and the current time.
pub fn timestamped_dump_stem() -> String {
    let format = format_description!("[year][month][day]T[hour][minute][second]Z");
    let time = OffsetDateTime::now_utc().format(&format).unwrap_or_default();
    format!("agencydump_{time}")
}

/// File name of the dumps of a cluster, without extension.
pub fn cluster_dump_stem(number: u64) -> String {
    format!("agencydump_{number}")
}

/// Returns the timeout for the dump taken after a test fails: a tenth of the test's timeout, and at most 90 seconds.
pub fn failure_dump_timeout(test: Duration) -> Duration {
    (test / 10).min(MAX_FAILURE_DUMP_TIMEOUT)
}

/// Prevents a second dump for the same reason.
#[derive(Debug, Default)]
pub struct DumpDeduplicator {
    dumped: Mutex<HashSet<[String; 3]>>,
}

impl DumpDeduplicator {
    /// Calls `dump` unless it has already succeeded for this key (cluster, reason and test). Concurrent calls wait.
    ///
    /// # Errors
    /// The error of `dump`.
    pub fn dump_once<T, E>(&self, key: [&str; 3], dump: impl FnOnce() -> Result<T, E>) -> Result<Option<T>, E> {
        let mut dumped = lock(&self.dumped);
        let key = key.map(str::to_owned);
        if dumped.contains(&key) {
            return Ok(None);
        }

        let done = dump()?;
        dumped.insert(key);
        Ok(Some(done))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Spec: MD102
    #[test]
    fn there_is_one_dump_for_each_reason_and_a_failure_does_not_count() {
        let reasons = DumpDeduplicator::default();
        let once = |reason: &str, test: &str, works: bool| {
            reasons.dump_once(["1", reason, test], || if works { Ok(7) } else { Err("no") })
        };
        assert_eq!(once("forced", "", false), Err("no"));
        assert_eq!(once("forced", "", true), Ok(Some(7)));
        assert_eq!(once("forced", "", true), Ok(None));
        assert_eq!(once("test_failed", "a", true), Ok(Some(7)));
        assert_eq!(once("test_failed", "b", true), Ok(Some(7)));
        assert_eq!(once("test_failed", "a", true), Ok(None));
        assert_eq!(reasons.dump_once(["2", "forced", ""], || Ok::<_, ()>(7)), Ok(Some(7)));
    }
}
