//! Runs a script in a child agencysh that has the same target and the same connection as this one.
//!
//! Such a *second client* must not fail unnoticed. So it belongs to the test or file that has started it, and the
//! runner calls `end_scripts` at the end of that.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use agencysh_client::connection::ConnectionOptions;
use agencysh_client::http::{Endpoint, Routing};
use agencysh_client::{ClientOptions, ClusterMembers, Membership, ServerIdentity, membership};
use agencysh_cluster::{Attachment, program_from_environment};
use agencysh_os::{POLL_INTERVAL, poll};
use agencysh_runtime::prelude::*;
use agencysh_runtime::run_target::rules;
use serde::{Deserialize, Serialize};

use super::spawn::SpawnRequest;
use super::{Child, ChildState, Children, Communication, unknown_process};
use crate::cluster_error;
use crate::kinds;
use crate::test_registry::TestRegistry;

/// A longer error of a child is cut off.
const MAX_ERROR_BYTES: usize = 4096;

/// The target that a child inherits. It includes the known servers, so that both use the same agency.
#[derive(Clone, Serialize, Deserialize)]
pub struct ParentTarget {
    /// The target of the run.
    pub agency: ClientOptions,
    /// The route of the run. That of `agency` is direct if the run has started the servers.
    pub route: Routing,
    /// The topology file of the target.
    pub topology: Option<PathBuf>,
    /// The current connection of `arango`, which may lead to another server.
    pub connection: ConnectionOptions,
    /// Whether a reconnect to another cluster blocks the target.
    pub is_guarded: bool,
}

impl ParentTarget {
    /// Describes the target of a run for a child. Without an agency, as for a single server, the server of `connection`
    /// takes its place.
    fn of(run: &Run, connection: ConnectionOptions) -> Result<Self> {
        let cluster = run.target.clusters.current().ok();
        let client = if cluster.is_some_and(|cluster| cluster.backend().is_single()) {
            None
        } else {
            run.target.agency.client(&run.control)?
        };

        let mut agency = match client {
            Some(client) => client.options().clone(),
            None => ClientOptions {
                endpoints: vec![connection.endpoint.clone()],
                access: connection.access.clone(),
                ..ClientOptions::default()
            },
        };
        agency.access.known = agency.access.known.fork();
        let urls = cluster.iter().flat_map(|cluster| cluster.backend().known_urls());
        let addresses: Result<Vec<_>, _> = urls.map(|url| Endpoint::parse(&url)).collect();
        let addresses = addresses.map_err(|error| cluster_error(error.into()))?;
        agency.access.record_given(&addresses);

        let topology = run.target.settings.topology.clone();
        let topology = topology.filter(|path| !lists_other_servers(path, &ClusterMembers::at(addresses)));
        Ok(Self {
            agency,
            route: run.target.settings.route.clone(),
            // The child may have another working directory.
            topology: topology.map(|path| std::path::absolute(&path).unwrap_or(path)),
            connection,
            is_guarded: run.target.is_guarded,
        })
    }
}

/// Returns whether a topology file has been replaced by that of a cluster that has none of these `members`.
fn lists_other_servers(topology: &Path, members: &ClusterMembers) -> bool {
    #[expect(clippy::disallowed_methods, reason = "the host names the file")]
    let Ok(listed) = Attachment::from_topology(topology) else {
        return false;
    };
    let mut addresses = listed.servers.iter().flat_map(|server| Endpoint::parse(&server.url));
    !addresses.any(|address| membership(&ServerIdentity::at(address), members) == Membership::Member)
}

/// A private file with the [`ParentTarget`]. Credentials in an argument would show in the list of processes, and those
/// in a variable would reach every program that the child starts.
///
/// The child deletes the file when it has read it. Otherwise it is deleted when this is dropped.
///
/// Both keep the deleted file open, and the child appends the error with which its script fails. Unlike a pipe or a
/// file with a name, this needs no cleanup, and works whichever of the two ends first.
pub(super) struct TargetFile {
    path: PathBuf,
    error_file: ErrorFile,
    _folder: tempfile::TempDir,
}

impl TargetFile {
    #[expect(clippy::disallowed_methods, reason = "no script chooses this path")]
    fn write(target: &ParentTarget) -> std::io::Result<Self> {
        let folder = agencysh_os::temporary_folder::create("")?;
        let path = folder.path().join("target.json");
        let contents = serde_json::to_vec(target)?;
        agencysh_os::atomic_file::write(&path, &contents, 0o600)?;

        let error_file = ErrorFile {
            file: Arc::new(File::open(&path)?),
            offset: contents.len() as u64,
        };
        Ok(Self {
            path,
            error_file,
            _folder: folder,
        })
    }

    /// Waits until the child has taken the file, or has ended. This run may end right afterwards, before its child.
    pub(super) fn hand_over(self, run: &Run, pid: INT) -> Result<()> {
        let children = run.extension::<Children>();
        let is_done =
            || !self.path.exists() || children.with_child(pid, |child| child.state.has_ended()) != Some(false);
        let waited = run.control.poll_until(POLL_INTERVAL, poll::FOREVER, is_done);
        waited.inspect_err(|_| children.terminate(&[pid]))?;
        Ok(())
    }
}

/// The settings of `process::start_script`, which the host adds to the context.
#[derive(Debug, Default)]
pub struct ChildShell {
    /// The `agencysh` binary, if the host has named one.
    pub program: Option<PathBuf>,
    /// The directories in which the host looks for modules.
    pub module_folders: Vec<PathBuf>,
}

/// Returns the path of the `agencysh` binary.
pub(super) fn program(run: &Run) -> Result<String> {
    let program = program_from_environment().or_else(|| run.extension::<ChildShell>().program.clone());
    let Some(program) = program else {
        bail!("the path of agencysh is unknown: set AGENCYSH_PROGRAM");
    };
    Ok(program.to_string_lossy().into_owned())
}

/// Adds the arguments with which agencysh runs `file` on the current connection.
pub(super) fn configure(run: &Run, request: &mut SpawnRequest, file: &str) -> Result<TargetFile> {
    let path = request.directory.clone().unwrap_or_default().join(file);
    if !path.is_file() {
        let message = format!(
            "there is no script '{}'; a file beside this script is `fs::join(env::script_dir(), name)`",
            path.display()
        );
        return Err(NativeError::arango(
            kinds::PROCESS_NOT_FOUND,
            ErrorCode::FileNotFound,
            message,
        ));
    }

    rules::check_target(run)?;
    let connection = run.target.connections.current(&run.control)?;
    if run.control.environment().simulation().is_some() {
        let entry = agencysh_client::unsupported::without_backend("a shell in the background", "embedded");
        agencysh_client::unsupported::add(&run.control, entry);
        let message = "another process cannot reach simulated servers: use embedded servers or processes";
        return Err(NativeError::arango(
            kinds::PROCESS_SIMULATED,
            ErrorCode::NotImplemented,
            message,
        ));
    }

    let inherited = TargetFile::write(&ParentTarget::of(run, connection.to_options())?)
        .map_err(|error| NativeError::bad_parameter(format!("the target cannot be passed on: {error}")))?;

    let arguments = &mut request.arguments;
    arguments.push(format!("--inherit-target={}", inherited.path.display()));
    if run.require(Permission::AgencyWrites).is_err() {
        arguments.push("--read-only".to_owned());
    }
    // Scripts can read these two with `env::options()`.
    arguments.push(format!("--endpoint={}", connection.configured_address()));
    arguments.push(format!("--database={}", connection.database()));
    for folder in &run.extension::<ChildShell>().module_folders {
        arguments.push(format!("--module-path={}", folder.display()));
    }
    // Without `--` before the file, the child refuses an option such as `--endpoint` among the script's arguments.
    let prefix = if file.starts_with('-') { "./" } else { "" };
    arguments.extend(["run".to_owned(), format!("{prefix}{file}")]);
    Ok(inherited)
}

/// The owner of a second client. The client is stopped when its owner ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ScriptOwner {
    /// The running test, with its `set_up` and `tear_down`.
    Test,
    /// The test file.
    File,
}

#[derive(Debug)]
pub(super) struct StartedScript {
    /// Its file and process id, for messages.
    name: String,
    owner: ScriptOwner,
    pub(super) is_failure_accepted: bool,
    /// Open until the script has ended.
    error_file: Option<ErrorFile>,
    /// The error that it has reported by then; empty if there is none.
    error: String,
}

impl StartedScript {
    /// Takes the error of a script that has ended, and closes its file. A run may start thousands of scripts.
    pub(super) fn close(&mut self) {
        if let Some(file) = self.error_file.take() {
            self.error = file.read();
        }
    }
}

/// The part of a [`TargetFile`] after the target.
#[derive(Debug, Clone)]
struct ErrorFile {
    file: Arc<File>,
    offset: u64,
}

impl ErrorFile {
    fn read(&self) -> String {
        let mut bytes = vec![0; MAX_ERROR_BYTES];
        let length = self.file.read_at(&mut bytes, self.offset).unwrap_or(0);
        let text = bytes[..length].utf8_chunks().next().map_or("", |chunk| chunk.valid());
        if length == MAX_ERROR_BYTES {
            format!("{text}…; see its stderr")
        } else {
            text.to_owned()
        }
    }
}

/// Marks a child as a second client.
pub(super) fn register(run: &Run, pid: INT, file: &str, target: &TargetFile) {
    let script = StartedScript {
        name: format!("the script '{file}' (process {pid})"),
        owner: match run.extension::<TestRegistry>().name() {
            Some(_) => ScriptOwner::Test,
            None => ScriptOwner::File,
        },
        is_failure_accepted: false,
        error_file: Some(target.error_file.clone()),
        error: String::new(),
    };
    run.extension::<Children>().with_child(pid, |child| {
        child.script = Some(script);
        if child.state.has_ended() {
            child.close_pipes();
        }
    });
}

/// The error for a script that has ended without success. It counts as reported afterwards.
fn take_failure(child: &mut Child) -> Option<NativeError> {
    let script = child.script.as_ref()?;
    let name = &script.name;
    let failed = |how: &str| NativeError::plain(kinds::PROCESS_SCRIPT_FAILED, format!("{name} {how}"));
    let error = match child.state {
        ChildState::Running | ChildState::Stopped | ChildState::Exited(0) => return None,
        ChildState::Exited(code) => {
            let how = match script.error.as_str() {
                "" => format!("has failed with exit code {code}; see its stderr"),
                error => format!("has failed with exit code {code}: {error}"),
            };
            failed(&how).with_context("exit", INT::from(code))
        }
        ChildState::Signaled(signal) => {
            failed(&format!("was ended by signal {signal}")).with_context("signal", INT::from(signal))
        }
        ChildState::Unknown => failed("has ended, but another part of this program has taken its exit code"),
    };
    child.accept_failure();
    Some(error.with_context("pid", INT::from(child.pid)))
}

/// The body of `process::wait_for_script`.
pub(super) fn wait(run: &Run, pid: INT, timeout: Option<Duration>) -> Result<()> {
    let children = run.extension::<Children>();
    let name = children.with_child(pid, |child| Some(child.script.as_ref()?.name.clone()));
    let Some(name) = name.ok_or_else(|| unknown_process(pid))? else {
        bail!("process {pid} is not a script: wait for it with `process::status`");
    };

    Communication::default().wait_for_end(run, pid, timeout)?;
    if children.with_child(pid, |child| child.state.has_ended()) != Some(true) {
        run.control.check()?;
        let message = format!("{name} is still running after the timeout");
        return Err(NativeError::plain(kinds::PROCESS_TIMEOUT, message).with_context("pid", pid));
    }
    children.with_child(pid, take_failure).flatten().map_or(Ok(()), Err)
}

/// The result of [`end_scripts`].
#[derive(Debug, Default)]
pub struct EndedScripts {
    /// The failures that no script has caused or seen.
    pub failures: Vec<NativeError>,
    /// The scripts that were still running.
    pub unfinished: Vec<String>,
}

/// Ends the second clients of a test or of a file, and waits for that.
pub fn end_scripts(run: &Run, owner: ScriptOwner) -> EndedScripts {
    let children = run.extension::<Children>();
    let mut ended = EndedScripts::default();
    let mut running = Vec::new();
    for child in children.lock().iter() {
        let Some(script) = child.script.as_ref().filter(|script| script.owner == owner) else {
            continue;
        };
        if !child.state.has_ended() {
            ended.unfinished.push(script.name.clone());
            running.push(INT::from(child.pid));
        } else if !script.is_failure_accepted {
            ended.failures.extend(take_failure(child));
        }
    }

    children.terminate(&running);
    for pid in running {
        poll::until(poll::FOREVER, || {
            children.with_child(pid, |child| child.state.has_ended()) != Some(false)
        });
    }
    ended
}
