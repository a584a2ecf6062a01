//! Errors of clusters of processes.

use std::path::{Path, PathBuf};

use agencysh_store::ErrorCode;

use crate::Exit;
use crate::kinds;

fn with_or_without(tls: bool) -> &'static str {
    if tls { "with" } else { "without" }
}

/// Converts an I/O error of a file or directory, for `map_err`.
pub(crate) fn file_error(path: &Path) -> impl FnOnce(std::io::Error) -> ProcessClusterError {
    let path = path.to_owned();
    move |source| ProcessClusterError::File { path, source }
}

/// Errors of clusters of processes.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum ProcessClusterError {
    /// A file or directory of the cluster cannot be read or written.
    #[error("cannot use '{}'", .path.display())]
    File { path: PathBuf, source: std::io::Error },
    /// The topology file is invalid.
    #[error("'{}' is not a topology file", .path.display())]
    Topology { path: PathBuf, source: serde_json::Error },
    /// The topology file does not exist.
    #[error("no topology file '{}': `cluster up` writes it and removes it on exit", .path.display())]
    NoTopology { path: PathBuf },
    /// The directory of the topology file does not exist.
    #[error("the directory of the topology file '{}' does not exist", .path.display())]
    NoFolder { path: PathBuf },
    /// The topology file would replace a file with other content.
    #[error("cannot write the topology to '{}'", .path.display())]
    TopologyOutput { path: PathBuf, source: std::io::Error },
    /// The topology file belongs to a running cluster.
    #[error(
        "'{}' belongs to a running cluster: stop it with `agencysh cluster down --topology {}`, or use another file",
        .path.display(),
        agencysh_model::words::path_word(.path)
    )]
    TopologyInUse { path: PathBuf },
    /// The data directory belongs to a running cluster.
    #[error("'{}' is used by a running cluster: stop it, or use another directory", .data.display())]
    InUse { data: PathBuf },
    /// The agency in the data directory lists servers that work with another agency.
    #[error(
        "'{}' is a copy of a running cluster, and would use its servers: start from a dump of it instead",
        .data.display()
    )]
    CopyOfRunning { data: PathBuf },
    /// The persisted agents have other ports, or their number differs.
    #[error(
        "the {} agents in '{}' have persisted the ports {ports:?}: start all of them without a port base, \
         or use another directory",
        .ports.len(),
        .data.display()
    )]
    AgentsMismatch { data: PathBuf, ports: Vec<u16> },
    /// The persisted agents use TLS and the new ones do not, or the reverse.
    #[error(
        "the agents in '{}' have persisted endpoints {} TLS: start them {} TLS, or use another directory",
        .data.display(),
        with_or_without(*.tls),
        with_or_without(*.tls)
    )]
    TlsMismatch { data: PathBuf, tls: bool },
    /// The start was interrupted.
    #[error("interrupted while the cluster was starting")]
    Interrupted,
    /// The options name no binary for the servers.
    #[error(
        "no program is named for the servers: set the option 'arangod' to the path of an arangod, or the option \
         'program' or the variable AGENCYSH_PROGRAM to the path of agencysh"
    )]
    NoProgram,
    /// The binary of the servers cannot be started.
    #[error("cannot start '{program}'")]
    Start { program: String, source: std::io::Error },
    /// The binary of the servers does not report its version.
    #[error("'{} --version' fails, so this is not a working arangod: {problem}", .program.display())]
    NoVersion { program: PathBuf, problem: String },
    /// The scripts that a coordinator with V8 needs are missing.
    #[error(
        "cannot find the directory 'js' of '{}', neither in ../share/arangodb3 nor among its sources: name the arangod \
         inside its installation, work in the top directory of its sources, or give coordinators the argument \
         --javascript.startup-directory",
        .program.display()
    )]
    NoJavaScript { program: PathBuf },
    /// The monitoring thread cannot be started.
    #[error("cannot start a thread to monitor the cluster")]
    Thread(#[source] std::io::Error),
    /// There are no free ports.
    #[error("cannot listen on a loopback port")]
    Port(#[source] std::io::Error),
    /// A server exited while the cluster was starting.
    #[error("{name} exited while the cluster was starting ({exit}); the end of its log:\n{log}")]
    EndedAtStart { name: String, exit: Exit, log: String },
    /// The port of a server is in use.
    #[error("{name} {problem}: stop the process that uses the port, such as a server left over from another cluster")]
    PortTaken { name: String, problem: String },
    /// The servers did not become ready in time.
    #[error("the cluster is not ready within {seconds} s: {problem}")]
    NotReady { seconds: u64, problem: String },
    /// The initial content can only be written into an empty agency.
    #[error("'{}' already contains an agency: use another directory to start with initial content", .data.display())]
    NotEmpty { data: PathBuf },
    /// The agency rejects a part of the initial content.
    #[error("the agency rejects the initial content at {paths}")]
    ImportRejected { paths: String },
    /// There is no server with this name.
    #[error("unknown server '{name}'")]
    UnknownServer { name: String },
    /// `cluster up` is not running any more.
    #[error("no `cluster up` runs for '{}': start the cluster again", .topology.display())]
    NotRunning { topology: PathBuf, source: std::io::Error },
    /// `cluster up` accepted the connection, but is stuck or suspended.
    #[error("`cluster up` has not responded within {seconds} s")]
    NoResponse { seconds: u64 },
    /// `cluster up` rejected the request.
    #[error("{message}")]
    Refused { message: String },
    /// Certificates cannot be created.
    #[error("cannot create TLS certificates")]
    Certificates(#[from] rcgen::Error),
    /// The options for requests to the agents are invalid.
    #[error("cannot create a client for the agents")]
    Client(#[from] agencysh_client::ClientError),
    /// The JWT secret file is invalid.
    #[error("cannot use the JWT secret")]
    JwtSecret(#[from] agencysh_client::auth::JwtSecretError),
}

impl ProcessClusterError {
    /// Error kind, such as `cluster.port_taken`.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::File { .. } => kinds::CLUSTER_FILE,
            Self::Topology { .. } | Self::TopologyOutput { .. } => kinds::CLUSTER_TOPOLOGY,
            Self::NoTopology { .. } => kinds::CLUSTER_NO_TOPOLOGY,
            Self::NoFolder { .. } => kinds::CLUSTER_NO_FOLDER,
            Self::TopologyInUse { .. } => kinds::CLUSTER_TOPOLOGY_IN_USE,
            Self::InUse { .. } => kinds::CLUSTER_IN_USE,
            Self::CopyOfRunning { .. } => kinds::CLUSTER_COPY_OF_RUNNING,
            Self::AgentsMismatch { .. } => kinds::CLUSTER_OTHER_AGENTS,
            Self::TlsMismatch { .. } => kinds::CLUSTER_OTHER_TLS,
            Self::Interrupted => kinds::CLUSTER_INTERRUPTED,
            Self::NoProgram | Self::Start { .. } | Self::NoVersion { .. } | Self::NoJavaScript { .. } => {
                kinds::CLUSTER_START
            }
            Self::Thread(_) => kinds::CLUSTER_NO_THREAD,
            Self::Port(_) => kinds::CLUSTER_PORT,
            Self::EndedAtStart { .. } => kinds::CLUSTER_ENDED_AT_START,
            Self::PortTaken { .. } => kinds::CLUSTER_PORT_TAKEN,
            Self::NotReady { .. } => kinds::CLUSTER_NOT_READY,
            Self::NotEmpty { .. } => kinds::CLUSTER_NOT_EMPTY,
            Self::ImportRejected { .. } => kinds::CLUSTER_NOT_TAKEN,
            Self::UnknownServer { .. } => kinds::CLUSTER_UNKNOWN_SERVER,
            Self::NotRunning { .. } | Self::NoResponse { .. } => kinds::CLUSTER_NOBODY_THERE,
            Self::Refused { .. } => kinds::CLUSTER_REFUSED,
            Self::Certificates(_) => kinds::CLUSTER_CERTIFICATES,
            Self::Client(error) => error.kind(),
            Self::JwtSecret(error) => error.kind(),
        }
    }

    pub(crate) fn error_code(&self) -> ErrorCode {
        match self {
            Self::UnknownServer { .. } | Self::Topology { .. } | Self::NoTopology { .. } => ErrorCode::BadParameter,
            Self::File { .. } => ErrorCode::SysError,
            Self::Refused { .. } | Self::NotRunning { .. } => ErrorCode::Forbidden,
            _ => ErrorCode::Internal,
        }
    }
}
