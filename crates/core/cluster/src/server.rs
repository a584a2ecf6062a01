//! The model: servers, their states, and the actions and faults that change them.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use agencysh_client::http::Identity;
use serde::{Deserialize, Serialize};

use crate::{ClusterError, Result};

/// The first pseudo process id for servers inside this process. No real process has an id this high.
pub const FIRST_PSEUDO_PID: i64 = 1 << 31;

/// The servers that a harness lists get pseudo process ids, so that `suspendExternal(server.pid)` reaches the harness.
///
/// Their range lies above that of in-process servers, so that the two do not collide.
pub(crate) const FIRST_HARNESS_PID: i64 = 2 * FIRST_PSEUDO_PID;

/// Role of a server. Its name is also the prefix of the names of servers, as in `dbserver1`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Holds the agency.
    Agent,
    /// Stores the data.
    DbServer,
    /// Handles client requests.
    Coordinator,
    /// Does all the work in a deployment without a cluster. Only a real arangod can have this role.
    Single,
}

impl Role {
    /// All roles, in the order in which servers start.
    pub const ALL: [Self; 4] = [Self::Agent, Self::DbServer, Self::Coordinator, Self::Single];

    /// Returns whether clients send their requests to servers of this role.
    pub fn is_frontend(self) -> bool {
        matches!(self, Self::Coordinator | Self::Single)
    }
}

impl fmt::Display for Role {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(formatter)
    }
}

impl FromStr for Role {
    type Err = ClusterError;

    fn from_str(name: &str) -> Result<Self> {
        Self::ALL
            .into_iter()
            .find(|role| role.to_string() == name)
            .ok_or_else(|| {
                ClusterError::InvalidArgument(format!(
                    "a role must be agent, dbserver, coordinator or single, not '{name}'"
                ))
            })
    }
}

/// The state of a server as its owner sees it, or as a request shows it. This is independent of the health that the
/// supervision records.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum State {
    /// Running.
    #[default]
    Running,
    /// Suspended, as by SIGSTOP.
    Suspended,
    /// Stopped or killed, or ended without an error. For an attached server, its port refuses connections.
    Stopped,
    /// Ended with an error, or by a signal from another process.
    Crashed,
    /// An attached server does not respond. It may be suspended, cut off, or have ended.
    Unreachable,
    /// An attached server has not been asked, or cannot be, for example because its certificate is not trusted.
    Unknown,
}

impl State {
    /// Returns whether the server may still exist, suspended or not.
    pub fn is_alive(self) -> bool {
        !matches!(self, Self::Stopped | Self::Crashed)
    }

    /// Returns whether the server is known not to serve requests.
    pub fn is_down(self) -> bool {
        !matches!(self, Self::Running | Self::Unknown)
    }
}

impl fmt::Display for State {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(formatter)
    }
}

/// Exit code of a server, or the signal that ended it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exit {
    /// Exit code, unless a signal ended it.
    #[serde(rename = "exit")]
    pub code: Option<i32>,
    /// Signal that ended it.
    pub signal: Option<i32>,
}

impl fmt::Display for Exit {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.code, self.signal) {
            (Some(code), _) => write!(formatter, "exit status {code}"),
            (None, Some(number)) => match nix::sys::signal::Signal::try_from(number) {
                Ok(signal) => write!(formatter, "signal {number} ({signal})"),
                Err(_) => write!(formatter, "signal {number}"),
            },
            (None, None) => formatter.write_str("unknown exit status"),
        }
    }
}

/// Properties and state of one server at one moment. It is deserialized from arangosh's `getStructure()`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Server {
    /// Name in the cluster, such as `dbserver1`.
    pub name: String,
    /// Role.
    #[serde(rename = "instanceRole")]
    pub role: Role,
    /// Server id, such as `PRMR-…`, once it is known.
    pub id: Option<String>,
    /// Process id; from 2147483648 on for servers inside this process, and for a harness's servers.
    pub pid: Option<i64>,
    /// Base URL.
    pub url: String,
    /// Endpoint, such as `tcp://127.0.0.1:8529`.
    pub endpoint: String,
    /// Current state.
    #[serde(skip)]
    pub state: State,
    /// Exit code or signal, once it has ended.
    #[serde(rename = "exitStatus")]
    pub exit: Option<Exit>,
    /// Data directory.
    pub data_dir: Option<PathBuf>,
    /// Log file.
    pub log_file: Option<PathBuf>,
    /// Command-line arguments.
    #[serde(default, rename = "args")]
    pub arguments: Vec<String>,
    /// Set when it did not stop in time and was killed.
    #[serde(skip)]
    pub was_killed: bool,
    /// Core files and sanitizer reports.
    #[serde(skip)]
    pub crash_files: Vec<PathBuf>,
}

impl Server {
    /// A server of which only these facts are known; `url` is a base URL.
    pub fn new(name: String, role: Role, url: String) -> Self {
        Self {
            name,
            role,
            id: None,
            pid: None,
            endpoint: url.replacen("http://", "tcp://", 1).replacen("https://", "ssl://", 1),
            url,
            state: State::Unknown,
            exit: None,
            data_dir: None,
            log_file: None,
            arguments: Vec::new(),
            was_killed: false,
            crash_files: Vec::new(),
        }
    }

    /// Its name, followed by its short name if their numbers differ, as in `dbserver1/DBServer0003`.
    pub fn label(&self, short_name: Option<&str>) -> String {
        match short_name {
            Some(short) if number_in(short) != number_in(&self.name) => format!("{}/{short}", self.name),
            _ => self.name.clone(),
        }
    }

    /// The identity to verify when the server's address was discovered rather than given by the user.
    pub(crate) fn identity(&self) -> Option<Identity> {
        let id = self.id.clone()?;
        Some(if self.role == Role::Agent {
            Identity::Agent(id)
        } else {
            Identity::Server(vec![id])
        })
    }

    /// Returns whether a harness has listed it, with an address that works from here.
    pub(crate) fn is_of_harness(&self) -> bool {
        self.pid.is_some_and(|pid| pid >= FIRST_HARNESS_PID)
    }

    /// The id of its process, unless it runs inside another one.
    pub fn process_id(&self) -> Option<u32> {
        let pid = self.pid?;
        if pid >= FIRST_PSEUDO_PID {
            return None;
        }
        u32::try_from(pid).ok()
    }
}

/// The number in a name such as `dbserver2` or `DBServer0002`.
pub(crate) fn number_in(name: &str) -> Option<usize> {
    let number: u32 = name.trim_start_matches(char::is_alphabetic).parse().ok()?;
    number.try_into().ok()
}

/// A change of the state of a server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    /// Suspend, as SIGSTOP does: the server sends nothing, and requests to it wait.
    Suspend,
    /// Continue after `Suspend`.
    Resume,
    /// End at once, with this signal. All that the server has written is kept.
    Kill(i32),
    /// End at once, and lose what has not been synced to the disk, as in a crash of the machine.
    PowerOff,
    /// Shut down gracefully.
    Stop,
    /// Start again, after a stop if necessary; these arguments replace options with the same names.
    Restart(Vec<String>),
}

impl Action {
    /// Kill with SIGKILL.
    pub const KILL: Self = Self::Kill(9);

    /// The actions that a harness can provide.
    pub const BASIC: [Self; 5] = [
        Self::KILL,
        Self::Stop,
        Self::Restart(Vec::new()),
        Self::Suspend,
        Self::Resume,
    ];

    /// The name of its method in scripts, such as `kill`.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Suspend => "suspend",
            Self::Resume => "resume",
            Self::Kill(_) => "kill",
            Self::PowerOff => "power_off",
            Self::Stop => "stop",
            Self::Restart(_) => "restart",
        }
    }

    /// Fails unless this is possible for the server `name` in `state`.
    pub(crate) fn check(&self, name: &str, state: State) -> Result<()> {
        let (is_possible, action) = match self {
            Self::Suspend => (state == State::Running, "suspended"),
            Self::Resume => (state == State::Suspended, "resumed"),
            Self::Kill(_) | Self::PowerOff => (state.is_alive(), "killed"),
            Self::Stop => (state.is_alive(), "stopped"),
            Self::Restart(_) => (true, "restarted"),
        };
        // An attached server that has not responded may be in any state, so its owner gets to try the action.
        if is_possible || matches!(state, State::Unreachable | State::Unknown) {
            Ok(())
        } else {
            Err(ClusterError::WrongState {
                name: name.to_owned(),
                action,
                state,
            })
        }
    }
}

/// A network fault, which lasts until [`Fault::Heal`]. Servers are given by their names.
#[derive(Debug, Clone, PartialEq)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum Fault {
    /// Groups of servers cannot reach each other. Unlisted servers form one more group. Replaces an earlier partition.
    Partition(Vec<Vec<String>>),
    /// The requests and responses of one server do not reach another; the opposite direction works.
    Cut { from: String, to: String },
    /// Every request and response of a server is delayed. A delay of zero ends the fault.
    Delay { server: String, delay: Duration },
    /// With this probability, a server executes a request and closes the connection without a response.
    LoseResponses { server: String, probability: f64 },
    /// Ends all faults.
    Heal,
}

/// Returns the servers that a fault names. This is a function, because the methods of [`Fault`] are public API.
pub fn servers_in(fault: &mut Fault) -> Vec<&mut String> {
    match fault {
        Fault::Partition(groups) => groups.iter_mut().flatten().collect(),
        Fault::Cut { from, to } => vec![from, to],
        Fault::Delay { server, .. } | Fault::LoseResponses { server, .. } => vec![server],
        Fault::Heal => Vec::new(),
    }
}

/// A crashed server.
#[derive(Debug, Clone, PartialEq, Eq, derive_more::Display)]
#[display("{server} (process {pid}) crashed: {exit}")]
pub struct Crash {
    /// Name of the server.
    pub server: String,
    /// Process id.
    pub pid: i64,
    /// Exit code or signal.
    pub exit: Exit,
    /// Last lines of its log.
    pub log: String,
    /// Core files and sanitizer reports.
    pub files: Vec<PathBuf>,
    /// Executable of its process, which a debugger needs for the core file.
    pub program: Option<PathBuf>,
}
