//! A running cluster: the thread that monitors it, and the requests that other programs send to `cluster up`. Each
//! exchange is one line of JSON in each direction over a Unix socket.
//!
//! `send_request` is the client. In `cluster up`, the `ControlSocket` reads each connection on a thread of its own, and
//! queues a `PendingRequest`. The thread of the `WatchedCluster` handles these one at a time, and checks in between
//! whether a server has ended.

use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, Mutex, TryLockError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use agencysh_client::http::Endpoint;
use agencysh_control::RunControl;
use agencysh_os::detached::spawn_detached;
use agencysh_os::fiber::{self, Clock};
use agencysh_os::{LockGuard, lock, temporary_folder};
use nix::poll::{PollFd, PollFlags};
use serde::{Deserialize, Serialize};

use super::options::ClusterOptions;
use super::process_cluster::ProcessCluster;
use super::server::UnexpectedExit;
use super::{Exit, POLL_INTERVAL, ProcessClusterError, Result, State, file_error};
use crate::{Action, Crash, Server, Topology, TopologyServer};

const MAX_REQUEST_BYTES: u64 = 1 << 16;

/// Timeout of a request to `cluster up`; longer than the slowest one, which stops all servers.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(120);

/// Time that a request gets even after the deadline, so that a run that has timed out can still report its servers.
const GRACE_PERIOD: Duration = Duration::from_secs(1);

/// A request to `cluster up`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum ControlRequest {
    /// Return the state of all servers.
    Status,
    /// Change the state of the server with this name. A restart does not wait until it is ready.
    Act { server: String, action: Action },
    /// Restart the server with this name, and wait until it is ready; the arguments replace options with the same
    /// names.
    Restart { server: String, arguments: Vec<String> },
    /// Stop the cluster.
    Down,
}

/// State of one server process.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerStatus {
    /// Entry in the topology file.
    #[serde(flatten)]
    pub server: TopologyServer,
    /// State of the process.
    pub state: State,
    /// Exit code or signal, once the process has ended.
    pub exit: Option<Exit>,
    /// Set when the process did not stop in time and was killed.
    pub was_killed: bool,
    /// Core files and sanitizer reports.
    pub crash_files: Vec<PathBuf>,
    /// Executable of the process.
    pub program: Option<PathBuf>,
    /// Command line of the process.
    pub arguments: Vec<String>,
}

impl ServerStatus {
    /// Status of a running server.
    pub fn running(server: TopologyServer) -> Self {
        Self {
            server,
            state: State::Running,
            exit: None,
            was_killed: false,
            crash_files: Vec::new(),
            program: None,
            arguments: Vec::new(),
        }
    }

    /// The crash, if the server has crashed; `log` has the last lines of its log.
    pub(crate) fn into_crash(self, log: String) -> Option<Crash> {
        if self.state != State::Crashed {
            return None;
        }
        Some(self.into_exit(log))
    }

    /// As [`Self::into_crash`], however the server has ended.
    pub(crate) fn into_exit(self, log: String) -> Crash {
        Crash {
            server: self.server.name,
            pid: i64::from(self.server.pid),
            exit: self.exit.unwrap_or_default(),
            log,
            files: self.crash_files,
            program: self.program,
        }
    }
}

impl From<ServerStatus> for Server {
    fn from(status: ServerStatus) -> Self {
        let ServerStatus {
            server,
            state,
            exit,
            was_killed,
            crash_files,
            arguments,
            ..
        } = status;
        Self {
            name: server.name,
            role: server.role,
            // A topology entry has an empty id and the pid 0 until they are known.
            id: if server.id.is_empty() { None } else { Some(server.id) },
            pid: if server.pid == 0 { None } else { Some(server.pid.into()) },
            url: server.url,
            endpoint: server.endpoint,
            state,
            exit,
            data_dir: Some(server.data),
            log_file: Some(server.log),
            arguments,
            was_killed,
            crash_files,
        }
    }
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum ControlResponse {
    Done(Vec<ServerStatus>),
    Refused(String),
}

/// A request that is waiting for its response.
pub(super) struct PendingRequest {
    pub(super) request: ControlRequest,
    pub(super) response: Sender<ControlResponse>,
    /// Disconnects when the response has been written to the socket.
    pub(super) written: Receiver<()>,
}

/// The socket for control requests, in a temporary directory. Its thread ends when it is dropped.
#[derive(Debug)]
pub(super) struct ControlSocket {
    pub(super) path: PathBuf,
    is_closed: Arc<AtomicBool>,
    _folder: tempfile::TempDir,
}

impl ControlSocket {
    /// Forwards the requests of all connections to `requests`.
    pub(super) fn listen(requests: Sender<PendingRequest>) -> Result<Self> {
        let folder = temporary_folder::create("").map_err(file_error(&std::env::temp_dir()))?;
        let path = folder.path().join("control");
        let listener = UnixListener::bind(&path).map_err(file_error(&path))?;

        let is_closed = Arc::new(AtomicBool::new(false));
        let closed = Arc::clone(&is_closed);
        spawn_detached("cluster-control", move || accept(&listener, &closed, &requests))
            .map_err(ProcessClusterError::Thread)?;
        Ok(Self {
            path,
            is_closed,
            _folder: folder,
        })
    }
}

impl Drop for ControlSocket {
    fn drop(&mut self) {
        self.is_closed.store(true, Ordering::SeqCst);
        // This wakes the thread.
        let _ = UnixStream::connect(&self.path);
    }
}

/// Accepts connections until the socket is closed.
fn accept(listener: &UnixListener, is_closed: &AtomicBool, requests: &Sender<PendingRequest>) {
    for stream in listener.incoming() {
        if is_closed.load(Ordering::SeqCst) {
            return;
        }
        let Ok(stream) = stream else { continue };
        let requests = requests.clone();
        // Each connection has its own thread, so that a slow client blocks no other.
        let _ = spawn_detached("cluster-request", move || serve(&stream, &requests));
    }
}

/// Reads the request of one connection, passes it to the cluster's thread, and writes the response.
fn serve(mut stream: &UnixStream, requests: &Sender<PendingRequest>) {
    let mut line = String::new();
    if BufReader::new(stream.take(MAX_REQUEST_BYTES))
        .read_line(&mut line)
        .is_err()
    {
        return;
    }

    // The sender is dropped at the end of this function, which signals that the response has been written.
    let (_written, written) = mpsc::channel();
    let response = match serde_json::from_str(&line) {
        Err(error) => ControlResponse::Refused(format!("invalid request: {error}")),
        Ok(request) => forward(request, written, requests),
    };

    if let Ok(text) = serde_json::to_string(&response) {
        // The client may have disconnected.
        let _ = writeln!(stream, "{text}");
    }
}

/// Passes a request to the cluster's thread and waits for its response. If that thread has ended, it is refused.
fn forward(request: ControlRequest, written: Receiver<()>, requests: &Sender<PendingRequest>) -> ControlResponse {
    let (sender, receiver) = mpsc::channel();
    let sent = requests.send(PendingRequest {
        request,
        response: sender,
        written,
    });
    let response = sent.ok().and_then(|()| receiver.recv().ok());
    response.unwrap_or_else(|| ControlResponse::Refused("the cluster is shutting down".to_owned()))
}

/// Sends a request to the `cluster up` of a topology file. Returns the state of all servers.
///
/// # Errors
/// Fails if the topology file is missing or invalid, or if the deadline passes. Also fails if `cluster up` is not
/// running, rejects the request or does not respond. A request may still take effect after the wait for it has ended.
pub fn send_request(
    topology: &Path,
    request: &ControlRequest,
    control: &RunControl,
) -> crate::Result<Vec<ServerStatus>> {
    let known = Topology::read(topology)?;
    let statuses = exchange(topology, &known, &ControlRequest::Status, control)?;

    // A file that has been copied and edited may list the servers of one cluster, and the socket of another.
    let port = |url: &str| match Endpoint::parse(url) {
        Ok(Endpoint::Tcp { port, .. }) => Some(port),
        _ => None,
    };
    let is_owned = |listed: &TopologyServer| {
        let mut owned = statuses.iter().map(|status| &status.server);
        listed.id.is_empty() || owned.any(|own| own.id == listed.id && port(&own.url) == port(&listed.url))
    };
    if let Some(foreign) = known.servers().find(|server| !is_owned(server)) {
        let (path, name) = (topology.display(), &foreign.name);
        return Err(crate::ClusterError::NotOurs(format!(
            "'{path}' has the control socket of a cluster to which its {name} does not belong"
        )));
    }

    if *request == ControlRequest::Status {
        return Ok(statuses);
    }
    exchange(topology, &known, request, control)
}

/// Sends one request to the socket in `known`, which has been read from the file `topology`.
fn exchange(
    topology: &Path,
    known: &Topology,
    request: &ControlRequest,
    control: &RunControl,
) -> crate::Result<Vec<ServerStatus>> {
    let not_running = |source| ProcessClusterError::NotRunning {
        topology: topology.to_owned(),
        source,
    };
    let socket = known
        .control
        .as_ref()
        .ok_or_else(|| not_running(ErrorKind::NotFound.into()))?;

    let stream = UnixStream::connect(socket).map_err(not_running)?;
    let text = serde_json::to_string(request).map_err(|error| not_running(error.into()))?;
    writeln!(&stream, "{text}").map_err(not_running)?;
    stream.set_nonblocking(true).map_err(not_running)?;

    // Each wait is short, so that the deadline can be checked. `line` keeps what has arrived so far.
    let sent = Instant::now();
    let mut reader = BufReader::new(&stream);
    let mut line = Vec::new();
    while let Err(error) = reader.read_until(b'\n', &mut line) {
        if error.kind() != ErrorKind::WouldBlock {
            return Err(not_running(error).into());
        }
        let mut watched = [PollFd::new(stream.as_fd(), PollFlags::POLLIN)];
        fiber::poll(&mut watched, POLL_INTERVAL).map_err(|error| not_running(error.into()))?;
        if sent.elapsed() >= GRACE_PERIOD {
            control.check()?;
        }
        if sent.elapsed() >= REQUEST_TIMEOUT {
            let seconds = REQUEST_TIMEOUT.as_secs();
            return Err(ProcessClusterError::NoResponse { seconds }.into());
        }
    }

    match serde_json::from_slice(&line).map_err(|error| not_running(error.into()))? {
        ControlResponse::Done(status) => Ok(status),
        ControlResponse::Refused(message) => Err(ProcessClusterError::Refused { message }.into()),
    }
}

/// Returns whether the cluster of a topology file is running.
pub(super) fn is_running(topology: &Path) -> bool {
    let control = Topology::read(topology).ok().and_then(|known| known.control);
    control.is_some_and(|socket| UnixStream::connect(socket).is_ok())
}

/// The state that a `WatchedCluster` shares with its thread.
struct WatchedState {
    cluster: Mutex<ProcessCluster>,
    on_exit: Box<dyn Fn(&UnexpectedExit) + Send + Sync>,
}

impl WatchedState {
    /// Monitors the servers and handles requests, until a request stops the cluster.
    fn watch(&self, queue: &Receiver<PendingRequest>) {
        loop {
            let request = queue.recv_timeout(POLL_INTERVAL);
            // This also runs without a request, so that crashes are noticed.
            let mut cluster = self.cluster();
            let Ok(request) = request else { continue };
            let has_stopped = cluster.handle_request(&request);
            if has_stopped {
                return;
            }
        }
    }

    /// Locks the cluster, and records the unexpected exits of servers.
    fn cluster(&self) -> LockGuard<'_, ProcessCluster> {
        let mut cluster = lock(&self.cluster);
        cluster.check_processes().iter().for_each(&self.on_exit);
        cluster
    }
}

/// A cluster with a thread that monitors the servers and handles control requests. Dropping it stops the servers.
pub struct WatchedCluster {
    shared: Arc<WatchedState>,
    requests: Sender<PendingRequest>,
    /// Ends when the cluster has been stopped by a request.
    thread: Option<JoinHandle<()>>,
}

impl WatchedCluster {
    /// Starts all servers. Returns when all agents know the leader, the initial content has been written and all
    /// members are ready; the topology file is written last. Ends early when `run` is stopped. `on_exit` is
    /// called soon after a server has ended unexpectedly.
    ///
    /// # Errors
    /// Fails with a [`ProcessClusterError`], after stopping all servers.
    pub fn start(
        options: ClusterOptions,
        run: &RunControl,
        on_exit: Box<dyn Fn(&UnexpectedExit) + Send + Sync>,
    ) -> Result<Self> {
        let (requests, queue) = mpsc::channel();
        let cluster = Mutex::new(ProcessCluster::start(options, requests.clone(), run)?);
        let shared = Arc::new(WatchedState { cluster, on_exit });

        let state = Arc::clone(&shared);
        let thread = std::thread::Builder::new()
            .name("cluster-watch".to_owned())
            .spawn(move || state.watch(&queue));
        Ok(Self {
            shared,
            requests,
            thread: Some(thread.map_err(ProcessClusterError::Thread)?),
        })
    }

    /// Locks the cluster. Monitoring pauses until the guard is dropped.
    pub fn cluster(&self) -> LockGuard<'_, ProcessCluster> {
        // An action holds the lock for seconds, during which other tasks go on.
        while fiber::can_switch(Clock::Real) && matches!(self.shared.cluster.try_lock(), Err(TryLockError::WouldBlock))
        {
            fiber::sleep(fiber::THREAD_POLL_INTERVAL);
        }
        self.shared.cluster()
    }

    /// Returns whether `cluster down` has stopped the cluster.
    pub fn is_down(&self) -> bool {
        self.thread.as_ref().is_none_or(JoinHandle::is_finished)
    }
}

impl Drop for WatchedCluster {
    fn drop(&mut self) {
        // Nobody waits for the response: both channels are disconnected from the start.
        let (response, _) = mpsc::channel();
        let (_, written) = mpsc::channel();
        let down = PendingRequest {
            request: ControlRequest::Down,
            response,
            written,
        };

        // This fails if the cluster is down already.
        let _ = self.requests.send(down);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}
