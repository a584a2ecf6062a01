//! ArangoDB's client tools, such as `arangodump`, connected to a cluster.
//!
//! `Cluster::start_tool` takes a `ToolCall`, picks the server, finds the program and adds the options for connecting.
//! The resulting `ToolProcess` collects the output, and ensures that the tool does not outlive this process.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use agencysh_client::http::{Endpoint, Request};

use crate::process_guard::ProcessGuard;
use crate::{BackendKind, Cluster, ClusterError, Exit, Result, Server, layout};

const TOOLS: [&str; 5] = [
    "arangobench",
    "arangodump",
    "arangoexport",
    "arangoimport",
    "arangorestore",
];

/// The tools that have the option `--server.jwt-secret-keyfile`, according to the manuals of 3.11 to 4.x.
const TOOLS_WITH_SECRET: [&str; 2] = ["arangodump", "arangorestore"];

/// The tools that change no data.
const READING_TOOLS: [&str; 2] = ["arangodump", "arangoexport"];

/// Directories of the tools, relative to arangod's directory.
const TOOL_FOLDERS: [&str; 2] = [".", "../bin"];

/// The tools expand `@NAME@` in an option to this variable, which keeps the password out of the process list.
const PASSWORD_VARIABLE: &str = "AGENCYSH_TOOL_PASSWORD";

/// If the output is longer than this, only its end is returned.
const MAX_OUTPUT_BYTES: u64 = 16 << 20;

/// A call of a client tool.
#[derive(Clone, Default)]
pub struct ToolCall {
    /// Name such as `arangodump`, or the path of such a program.
    pub tool: String,
    /// Arguments of the tool; they replace connection options of the same names.
    pub arguments: Vec<String>,
    /// Any name of the server to connect to; by default the first running coordinator.
    pub server: Option<String>,
    /// User; by default the superuser where the tool accepts the JWT secret, else `root`.
    pub username: Option<String>,
    /// Password of the user; by default the empty one of a new cluster.
    pub password: Option<String>,
    /// All environment variables of the tool; its `PATH` is searched for the tool.
    pub environment: BTreeMap<OsString, OsString>,
}

impl ToolCall {
    fn has_argument(&self, option: &str) -> bool {
        self.arguments
            .iter()
            .any(|argument| argument.split('=').next() == Some(option))
    }

    /// Fails if a configuration file may name another server, which the endpoint of the cluster would replace.
    fn check_configuration(&self) -> Result<()> {
        let words: Vec<&str> = self
            .arguments
            .iter()
            .flat_map(|argument| argument.splitn(2, '='))
            .collect();
        let is_file = |pair: &[&str]| ["-c", "--config", "--configuration"].contains(&pair[0]) && pair[1] != "none";
        if !words.windows(2).any(is_file) || self.server.is_some() || self.has_argument("--server.endpoint") {
            return Ok(());
        }
        Err(ClusterError::InvalidArgument(
            "the tool would not use an endpoint in its configuration file: pass --server.endpoint, or the \
             option 'server'"
                .to_owned(),
        ))
    }

    /// Returns the options for the endpoint and the credentials. Credentials in the call take precedence. Without any,
    /// the tool uses `secret_file`, or else logs in as `root` with an empty password.
    fn connection_options(&self, server: &Server, secret_file: Option<PathBuf>) -> Vec<(&'static str, OsString)> {
        let mut options = vec![("--server.endpoint", OsString::from(&server.endpoint))];
        if !self.has_argument("-c") {
            // This machine's configuration files may have the credentials of another deployment.
            options.push(("--configuration", "none".into()));
            // Without its configuration file, a tool logs only to a terminal.
            options.push(("--log.file", "-".into()));
        }

        // The tools reject a user together with a secret or token.
        if self.has_argument("--server.jwt-secret-keyfile") || self.has_argument("--server.jwt-token") {
            return options;
        }

        let has_user = self.username.is_some()
            || self.password.is_some()
            || self.has_argument("--server.username")
            || self.has_argument("--server.password");
        if let Some(file) = secret_file
            && !has_user
        {
            options.push(("--server.jwt-secret-keyfile", file.into()));
            return options;
        }

        // Without a password, even an empty one, the tool would prompt for it.
        let password = match self.password.as_deref() {
            None | Some("") => String::new(),
            Some(_) => format!("@{PASSWORD_VARIABLE}@"),
        };
        // A single `@` would start the name of a variable.
        let username = self.username.as_deref().unwrap_or("root").replace('@', "@@");
        options.push(("--server.username", username.into()));
        options.push(("--server.password", password.into()));
        options
    }
}

/// Reason why a client tool does not start.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum ToolError {
    /// No client tool has this name.
    #[error("'{tool}' is not a client tool; expected one of {}", TOOLS.join(", "))]
    Unknown { tool: String },
    /// The tool is not installed.
    #[error("'{tool}' is neither beside arangod nor on the PATH: install ArangoDB's client tools, or give the path")]
    NotFound { tool: String },
    /// The system does not start the program.
    #[error("cannot start '{}': {error}", .program.display())]
    Start { program: PathBuf, error: io::Error },
    /// The cluster has no server for the tool.
    #[error(transparent)]
    Cluster(#[from] ClusterError),
}

impl Cluster {
    /// Starts a client tool with the endpoint and the credentials of this cluster, and returns at once.
    ///
    /// # Errors
    /// The tool is unknown or not installed, the cluster is simulated, or it has no running coordinator. A read-only
    /// handle runs only `arangodump` and `arangoexport`.
    pub fn start_tool(&self, call: &ToolCall) -> Result<ToolProcess, ToolError> {
        let name = Path::new(&call.tool).file_name().unwrap_or_default();
        let Some(tool) = TOOLS.into_iter().find(|known| name == *known) else {
            return Err(ToolError::Unknown {
                tool: call.tool.clone(),
            });
        };
        if !READING_TOOLS.contains(&tool) {
            self.check_writable(&format!("run {tool}"))?;
        }
        call.check_configuration()?;
        let server = self.tool_server(call)?;
        self.check_tool_route(&server)?;
        let program = self.find_tool(call).ok_or_else(|| ToolError::NotFound {
            tool: call.tool.clone(),
        })?;

        let mut command = Command::new(&program);
        command
            .env_clear()
            .envs(layout::data_variables(&program))
            .envs(&call.environment);
        if let Some(password) = &call.password {
            command.env(PASSWORD_VARIABLE, password);
        }

        let secret_file = if TOOLS_WITH_SECRET.contains(&tool) {
            self.backend().jwt_secret_file()
        } else {
            None
        };
        for (name, value) in call.connection_options(&server, secret_file) {
            if !call.has_argument(name) {
                command.arg(name).arg(value);
            }
        }
        command.args(&call.arguments);

        ToolProcess::start(command).map_err(|error| ToolError::Start { program, error })
    }

    /// A tool makes its own connections. They must not bypass a proxy, or reach the wrong server at a discovered
    /// address.
    fn check_tool_route(&self, server: &Server) -> Result<()> {
        let access = self.backend().access()?;
        if access.routing.is_custom() {
            return Err(ClusterError::InvalidArgument(
                "client tools cannot use a proxy or mapped addresses: run them in the network of the cluster"
                    .to_owned(),
            ));
        }

        // The client verifies the server's id as part of any request.
        if access.known.recipient_at(&Endpoint::parse(&server.url)?).is_some() {
            self.send(&server.name, Request::new("GET", "/_api/version"))?;
        }
        Ok(())
    }

    /// Chooses the server to connect to: the one in the call, or the first coordinator or single server that is not
    /// down.
    fn tool_server(&self, call: &ToolCall) -> Result<Server> {
        if self.backend().kind() == BackendKind::Simulated {
            return Err(ClusterError::Unsupported(
                "client tools cannot reach a simulated cluster: choose the backend embedded or processes",
            ));
        }
        if let Some(name) = &call.server {
            return self.find(name);
        }

        let mut servers = self.observed_servers()?.into_iter();
        let running = servers.find(|server| server.role.is_frontend() && !server.state.is_down());
        running.ok_or(ClusterError::Unsupported(
            "client tools need a running coordinator: start one, or name another server with the option 'server'",
        ))
    }

    /// The tools beside arangod come first, because they have its version.
    fn find_tool(&self, call: &ToolCall) -> Option<PathBuf> {
        let search_path = call.environment.get(OsStr::new("PATH")).map(OsString::as_os_str);
        let options = self.backend().options();
        let arangod = options.get("arangod").and_then(|path| path.as_str());
        let arangod = arangod.and_then(|path| layout::find_program(path.as_ref(), search_path));

        let is_path = call.tool.contains('/');
        if let Some(arangod) = arangod
            && !is_path
        {
            for folder in layout::program_folders(&arangod) {
                let paths = TOOL_FOLDERS.map(|relative| folder.join(relative).join(&call.tool));
                if let Some(path) = paths.into_iter().find(|path| layout::is_executable(path)) {
                    return Some(path);
                }
            }
        }
        layout::find_program(call.tool.as_ref(), search_path)
    }
}

/// A program whose output is collected. It is killed, with the processes that it has started, when this is dropped or
/// this process ends, even by SIGKILL.
#[derive(Debug)]
pub struct ToolProcess {
    child: Child,
    guard: ProcessGuard,
    /// Stdout and stderr; a file, because a pipe that nobody reads would block a tool in the background.
    output: File,
}

impl ToolProcess {
    pub(crate) fn start(mut command: Command) -> io::Result<Self> {
        let output = tempfile::tempfile()?;
        command
            .stdin(Stdio::null())
            .stdout(output.try_clone()?)
            .stderr(output.try_clone()?);

        let (child, guard) = ProcessGuard::spawn(&mut command)?;
        Ok(Self { child, guard, output })
    }

    /// Process id.
    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    /// Exit code or signal; `None` while the program is running.
    ///
    /// # Errors
    /// Another part of this process has waited for the program.
    pub fn exit(&mut self) -> io::Result<Option<Exit>> {
        let status = self.child.try_wait()?;
        Ok(status.map(|status| Exit {
            code: status.code(),
            signal: status.signal(),
        }))
    }

    /// Sends SIGINT, unless the program has ended. The tools block SIGTERM.
    pub fn interrupt(&mut self) {
        if matches!(self.child.try_wait(), Ok(None)) {
            // This fails if the process ends at this moment.
            let _ = kill(Pid::from_raw(self.child.id().cast_signed()), Signal::SIGINT);
        }
    }

    /// Kills the program and the processes that it has started, and waits for its end.
    pub fn kill(&mut self) {
        self.guard.kill_all();
        // Errors mean that it has ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }

    /// Stdout and stderr so far, at most the last 16 MiB; invalid UTF-8 is replaced.
    ///
    /// # Errors
    /// The temporary file cannot be read.
    pub fn output(&self) -> io::Result<String> {
        let length = self.output.metadata()?.len();
        let start = length.saturating_sub(MAX_OUTPUT_BYTES);
        let mut bytes = vec![0; usize::try_from(length - start).map_err(io::Error::other)?];
        self.output.read_exact_at(&mut bytes, start)?;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }
}

impl Drop for ToolProcess {
    fn drop(&mut self) {
        self.kill();
    }
}
