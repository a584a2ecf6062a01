//! Options that select the servers and the credentials for them.
//!
//! The selected servers are the *target*. They either run already (`--endpoint`, `--topology`), or are our *own*, which
//! this process starts (`--embedded`, `--simulated`, `--processes`, `--arangod`). An option takes precedence over
//! `AGENCYSH_ENDPOINT`, and that over `AGENCYSH_TOPOLOGY`. These two variables are read here and not by clap, so the
//! fields `endpoint` and `topology` only hold what an option has given.
//!
//! The seed is here too, because scripts share it with a simulated target.

use std::io::{BufRead, BufReader, IsTerminal, Write};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, Once, OnceLock};
use std::time::Duration;

use agencysh_client::http::{Endpoint, TlsOptions};
use agencysh_cluster::{BackendKind, LaunchOptions, Topology};
use agencysh_control::{long_random_seed, random_seed};
use agencysh_logging::secrets::mask_endpoint;
use agencysh_natives::ParentTarget;
use agencysh_natives::with_causes;
use agencysh_runtime::lock;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args};
use nix::sys::termios::{LocalFlags, SetArg, tcgetattr, tcsetattr};

use super::seconds::parse_seconds;
use super::secrets::without_credentials;
use crate::cli::{CommandResult, UsageError, output};
use crate::host::{Frontend, HostSettings, SettingsError, Target};

/// The server that arangosh connects to without `--server.endpoint`.
const ARANGOSH_ENDPOINT: &str = "tcp://127.0.0.1:8529";

/// Size of the agency unless an option says otherwise.
const DEFAULT_AGENTS: usize = 3;

/// The servers of a run unless an option gives their numbers.
const DEFAULT_SIZE: ClusterSize = ClusterSize {
    agents: DEFAULT_AGENTS,
    dbservers: 3,
    coordinators: 1,
};

/// Heading of these options in the help.
pub(crate) const HELP_HEADING: &str = "Connection";

#[derive(Debug, Args)]
#[command(next_help_heading = HELP_HEADING)]
pub(crate) struct ConnectionArgs {
    /// An agent, such as http://127.0.0.1:8531, or a coordinator for reads and tests; repeatable
    /// [env: AGENCYSH_ENDPOINT, separated by commas]
    #[arg(long, value_name = "URL", alias = "server.endpoint")]
    endpoint: Vec<String>,
    /// Read and write only at the given endpoints, and do not discover the other agents
    #[arg(long, env = "AGENCYSH_NO_DISCOVERY")]
    no_discovery: bool,
    /// File that lists the servers, as `cluster up` writes it [env: AGENCYSH_TOPOLOGY]
    #[arg(long, value_name = "FILE")]
    topology: Option<PathBuf>,
    /// Start servers in this process; give the number of agents, AGENTS,DBSERVERS,COORDINATORS, or numbers by role such
    /// as dbservers=3 [default of `run`, `eval` and the REPL: 3,3,1, each started when it is used]
    #[arg(long, value_name = "SERVERS", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "3", value_parser = parse_servers)]
    embedded: Option<ClusterSize>,
    /// Start servers in simulated time, where waiting takes no time and runs are repeatable; takes the same value as
    /// --embedded [default of tests]
    #[arg(long, value_name = "SERVERS", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "3", value_parser = parse_servers)]
    simulated: Option<ClusterSize>,
    /// Seed of `random` and of the simulation [default: a random one]
    #[arg(long, value_name = "N", env = "AGENCYSH_SEED")]
    pub(crate) seed: Option<u64>,
    /// The seed that was chosen without --seed
    #[arg(skip)]
    chosen_seed: OnceLock<u64>,
    /// The seed, once a script has depended on it
    #[arg(skip)]
    used_seed: Arc<Mutex<Option<u64>>>,
    /// Start servers as child processes, which stop when the run ends; takes the same value as --embedded
    #[arg(long, value_name = "SERVERS", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "3", value_parser = parse_servers)]
    processes: Option<ClusterSize>,
    /// Binary to start instead of the emulator, such as a real arangod; implies --processes=3,3,1
    #[arg(long, value_name = "PROGRAM")]
    pub(crate) arangod: Option<PathBuf>,
    /// File with the JWT secret of the servers, or a directory whose first file is used
    #[arg(long, value_name = "FILE", env = "AGENCYSH_JWT_SECRET_FILE")]
    #[arg(alias = "server.jwt-secret-keyfile")]
    pub(crate) jwt_secret_file: Option<PathBuf>,
    /// Signed JWT
    #[arg(long, value_name = "TOKEN", env = "AGENCYSH_JWT_TOKEN", hide_env_values = true)]
    #[arg(alias = "server.jwt-token")]
    jwt_token: Option<String>,
    /// User name, for a coordinator; agents have no users
    #[arg(long, value_name = "NAME", env = "AGENCYSH_USERNAME", alias = "server.username")]
    username: Option<String>,
    /// File with the user's password
    #[arg(long, value_name = "FILE", env = "AGENCYSH_PASSWORD_FILE")]
    password_file: Option<PathBuf>,
    /// The user's password; visible in the process list
    #[arg(long = "server.password", value_name = "PASSWORD", hide = true)]
    #[arg(allow_hyphen_values = true)]
    password: Option<String>,
    /// The password that was read from the terminal
    #[arg(skip)]
    typed_password: OnceLock<Option<String>>,
    /// CA or self-signed certificates to trust instead of the machine's CAs, as PEM
    #[arg(long, value_name = "FILE", env = "AGENCYSH_CA_FILE", alias = "ssl.cafile")]
    ca_file: Option<PathBuf>,
    /// Client certificate for servers that require one, as PEM; the file may contain the key, too
    #[arg(long, value_name = "FILE", env = "AGENCYSH_CLIENT_CERT")]
    client_cert: Option<PathBuf>,
    /// Private key of --client-cert, as PEM
    #[arg(long, value_name = "FILE", env = "AGENCYSH_CLIENT_KEY")]
    client_key: Option<PathBuf>,
    /// Accept any certificate
    #[arg(long, env = "AGENCYSH_INSECURE")]
    insecure: bool,
    /// Reach all servers of the target through this proxy: http://HOST:PORT or socks5://HOST:PORT, optionally with
    /// USER:PASSWORD@ before the host
    #[arg(long, value_name = "URL", env = "AGENCYSH_PROXY", hide_env_values = true)]
    proxy: Option<String>,
    /// Connect to a server at a different address, given as HOST:PORT:TO_HOST:TO_PORT; TLS still checks HOST;
    /// repeatable
    #[arg(long, value_name = "MAPPING", env = "AGENCYSH_CONNECT_TO", value_delimiter = ',')]
    connect_to: Vec<String>,
    /// --proxy or --connect-to, if it is on the command line
    #[arg(skip)]
    routing_option: Option<&'static str>,
    /// Take the target from the script that has started this process
    #[arg(long, hide = true)]
    inherit_target: bool,
    /// Database of the `arango` functions
    #[arg(long, value_name = "NAME", env = "AGENCYSH_DATABASE", alias = "server.database")]
    #[arg(value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(crate) database: Option<String>,
    /// Make the `arango` functions send and accept JSON instead of VelocyPack
    #[arg(long, env = "AGENCYSH_FORCE_JSON")]
    pub(crate) force_json: bool,
    /// Timeout for connecting to a server [default: 5]
    #[arg(long, value_name = "SECONDS", env = "AGENCYSH_CONNECT_TIMEOUT")]
    #[arg(value_parser = parse_seconds, allow_negative_numbers = true)]
    #[arg(alias = "server.connection-timeout")]
    connect_timeout: Option<Duration>,
    /// Timeout for one agency operation including retries, and for one `arango` request [default: 30 and 1200]
    #[arg(long, value_name = "SECONDS", env = "AGENCYSH_TIMEOUT", value_parser = parse_seconds)]
    #[arg(alias = "server.request-timeout", allow_negative_numbers = true)]
    pub(crate) timeout: Option<Duration>,
    /// Whether the command line was written for arangosh, and so expects its default endpoint
    #[arg(skip)]
    pub(crate) has_arangosh_options: bool,
    /// Whether a terminal is asked for root's password if there are no credentials
    #[arg(skip)]
    pub(crate) asks_for_root: bool,
    #[arg(skip = Once::new())]
    announced: Once,
}

impl ConnectionArgs {
    /// Drops the values of environment variables that contradict an option on the command line, and records a
    /// routing option for `reject_routing`.
    pub(crate) fn prefer_command_line(&mut self, matches: &ArgMatches) {
        let is_given = |id: &str| matches.value_source(id) == Some(ValueSource::CommandLine);
        let has_token = is_given("jwt_secret_file") || is_given("jwt_token");
        let has_user = is_given("username") || is_given("password") || is_given("password_file");

        // Credentials of different kinds exclude each other. But a variable may complete an option of its own kind,
        // as AGENCYSH_PASSWORD_FILE does for --username.
        if has_token || has_user {
            if !is_given("jwt_secret_file") {
                self.jwt_secret_file = None;
            }
            if !is_given("jwt_token") {
                self.jwt_token = None;
            }
        }
        if has_token && !is_given("username") {
            self.username = None;
        }
        if (has_token || is_given("password")) && !is_given("password_file") {
            self.password_file = None;
        }
        if is_given("ca_file") && !is_given("insecure") {
            self.insecure = false;
        }

        if is_given("proxy") {
            self.routing_option = Some("--proxy");
        } else if is_given("connect_to") {
            self.routing_option = Some("--connect-to");
        } else {
            // An empty variable counts as unset.
            self.proxy.take_if(|url| url.is_empty());
            self.connect_to.retain(|mapping| !mapping.is_empty());
        }
    }

    /// Fails if the command line has a route, for a run without running servers that it could lead to.
    pub(crate) fn reject_routing(&self) -> CommandResult<()> {
        match self.routing_option {
            Some(option) => Err(UsageError::Needs(
                option,
                "running servers: --endpoint URL or --topology FILE",
            )),
            None => Ok(()),
        }
    }

    /// Accepts any certificate, unless an option or the topology names a CA.
    pub(crate) fn trust_like_arangosh(&mut self) {
        if self.ca_file.is_some() {
            return;
        }

        if let Some(file) = self.topology_file()
            && self.endpoints().is_none()
        {
            // An unreadable topology is reported when the target is selected.
            let Ok(topology) = Topology::read(&file) else { return };
            if topology.ca_file.is_some() {
                return;
            }
        }
        self.insecure = true;
    }

    /// The topology file, from the command line or the environment.
    fn topology_file(&self) -> Option<PathBuf> {
        self.topology
            .clone()
            .or_else(|| variable("AGENCYSH_TOPOLOGY").map(PathBuf::from))
    }

    /// The topology file for the `cluster` command, which ignores endpoints. Says on stderr if a variable selected it.
    pub(crate) fn announced_topology_file(&self) -> Option<PathBuf> {
        let file = self.topology_file()?;
        if self.topology.is_none() {
            announce(&format!("AGENCYSH_TOPOLOGY={}", file.display()));
        }
        Some(file)
    }

    /// Returns whether an option selects the servers, in which case environment variables do not select them.
    pub(crate) fn is_explicit(&self) -> bool {
        !self.endpoint.is_empty() || self.topology.is_some() || self.backend().is_some() || self.arangod.is_some()
    }

    /// Returns whether an option or a variable selects the servers.
    pub(crate) fn has_target(&self) -> bool {
        self.is_explicit() || self.endpoints().is_some() || self.topology_file().is_some()
    }

    /// The variable that selects the servers, as `NAME=VALUE`.
    pub(crate) fn target_variable(&self) -> Option<String> {
        if self.is_explicit() {
            return None;
        }
        ["AGENCYSH_ENDPOINT", "AGENCYSH_TOPOLOGY"].into_iter().find_map(|name| {
            let shown = without_credentials(&variable(name)?, name == "AGENCYSH_ENDPOINT");
            Some(format!("{name}={shown}"))
        })
    }

    /// Says once on stderr that the environment has selected the target, since an `export` is easily forgotten.
    pub(crate) fn announce_target(&self) {
        if let Some(assignment) = self.target_variable() {
            self.announced.call_once(|| announce(&assignment));
        }
    }

    pub(crate) fn tls_options(&self) -> TlsOptions {
        TlsOptions {
            insecure: self.insecure,
            ca_file: if self.insecure { None } else { self.ca_file.clone() },
            client_cert: self.client_cert.clone(),
            client_key: self.client_key.clone(),
            verify_depth: None,
        }
    }

    /// The seed of scripts, and of the simulation that --simulated selects.
    pub(crate) fn script_seed(&self) -> u64 {
        // Runs on real servers rely on random names being unique, which a seed that is easy to type would not ensure.
        let choose: fn() -> u64 = if self.simulated.is_some() {
            random_seed
        } else {
            long_random_seed
        };
        self.seed.unwrap_or_else(|| *self.chosen_seed.get_or_init(choose))
    }

    /// Records whether a script, which may have ended with an `error`, has depended on [`Self::script_seed`].
    pub(crate) fn record_seed_use(&self, host: &crate::host::Host, error: Option<&crate::host::HostError>) {
        let seed = self.script_seed();
        // A script may generate code from random numbers, and then even a syntax error depends on the seed.
        let has_drawn = host.has_drawn_from(seed);

        if !has_drawn && error.is_some_and(|error| error.error.is_source_error()) {
            *lock(&self.used_seed) = None;
        } else if has_drawn || host.is_simulated_with(seed) {
            *lock(&self.used_seed) = Some(seed);
        }
    }

    /// The seed that a failure has to name. A simulation has it from the start, and other runs once they have used it.
    pub(crate) fn used_seed(&self) -> Arc<Mutex<Option<u64>>> {
        if self.simulated.is_some() {
            *lock(&self.used_seed) = Some(self.script_seed());
        }
        Arc::clone(&self.used_seed)
    }

    /// The backend selected by --processes, --embedded or --simulated.
    pub(crate) fn backend(&self) -> Option<BackendKind> {
        self.own_servers().map(|(backend, _)| backend)
    }

    /// The backend and size from --processes, --embedded or --simulated. `target_of_options` reports a conflict.
    fn own_servers(&self) -> Option<(BackendKind, ClusterSize)> {
        match (self.processes, self.embedded, self.simulated) {
            (Some(size), _, _) => Some((BackendKind::Processes, size)),
            (_, Some(size), _) => Some((BackendKind::Embedded, size)),
            (_, _, Some(size)) => Some((BackendKind::Simulated, size)),
            (None, None, None) => None,
        }
    }

    /// The cluster size given to --processes, --embedded or --simulated; `None` if it is the default.
    pub(crate) fn cluster_size(&self) -> Option<ClusterSize> {
        let (_, size) = self.own_servers()?;
        let is_default = size.agents == DEFAULT_AGENTS && !size.has_members();
        if is_default { None } else { Some(size) }
    }

    /// Says how to get servers that support the features that the emulator lacks.
    pub(crate) fn advice_for_unsupported(&self) -> String {
        let Some((backend, size)) = self.own_servers() else {
            let condition = if self.has_target() {
                " in place of the target"
            } else {
                ""
            };
            return format!("use --arangod PROGRAM{condition} for real servers");
        };

        let ClusterSize {
            agents,
            dbservers,
            coordinators,
        } = size;
        if coordinators == 0 {
            return format!(
                "these servers have no coordinator: use --{backend}={agents},3,1 for documents and queries"
            );
        }
        format!("for real servers, use --processes={agents},{dbservers},{coordinators} --arangod PROGRAM instead")
    }

    /// Running servers selected by options or environment; `None` if servers have to be started.
    pub(crate) fn existing_target(&self) -> CommandResult<Option<Target>> {
        if self.arangod.is_some() {
            if self.topology.is_some() {
                return Err(UsageError::Conflict("--arangod", "--topology"));
            }
            if !self.endpoint.is_empty() {
                return Err(UsageError::Conflict("--arangod", "--endpoint"));
            }
            return Ok(None);
        }

        let target = self.selected_target()?;
        Ok(target.filter(|target| !matches!(target, Target::Launched(_))))
    }

    /// Members of `env::options()` that describe the connection; no secrets.
    pub(crate) fn to_json(&self) -> serde_json::Value {
        serde_json::json!({
            "endpoint": self.endpoint.iter().map(|url| mask_endpoint(url)).collect::<Vec<_>>(),
            "topology": self.topology,
            "embedded": self.embedded.map(servers_json),
            "simulated": self.simulated.map(servers_json),
            "processes": self.processes.map(servers_json),
            "arangod": self.arangod,
            "has-target": self.has_target(),
            "timeout": self.timeout.as_ref().map(Duration::as_secs_f64),
            "database": self.database,
            "username": self.username,
            "force-json": self.force_json,
            "insecure": self.insecure,
        })
    }

    /// The endpoints, with the option or variable that contains them.
    fn endpoints(&self) -> Option<(&'static str, Vec<String>)> {
        if !self.endpoint.is_empty() {
            return Some(("--endpoint", self.endpoint.clone()));
        }
        if let Some(endpoints) = variable("AGENCYSH_ENDPOINT")
            && self.topology.is_none()
        {
            return Some(("AGENCYSH_ENDPOINT", endpoints.split(',').map(str::to_owned).collect()));
        }

        // A health check written for arangosh must not pass against an agency of our own.
        if self.has_arangosh_options && self.topology_file().is_none() {
            return Some(("--server.endpoint", vec![ARANGOSH_ENDPOINT.to_owned()]));
        }
        None
    }

    /// The servers that options or environment select.
    pub(crate) fn selected_target(&self) -> CommandResult<Option<Target>> {
        if self.inherit_target {
            return inherited_target().map(Some);
        }

        let target = self.target_of_options()?;
        if !matches!(target, Some(Target::Running { .. })) {
            self.reject_routing()?;
        }
        Ok(target)
    }

    /// Selects the target by the precedence that the module describes. Fails if several options select one.
    fn target_of_options(&self) -> CommandResult<Option<Target>> {
        let selections = [
            ("--endpoint", !self.endpoint.is_empty()),
            ("--topology", self.topology.is_some()),
            ("--embedded", self.embedded.is_some()),
            ("--simulated", self.simulated.is_some()),
            ("--processes", self.processes.is_some()),
        ];
        HostSettings::at_most_one(selections).map_err(UsageError::of)?;

        if let Some(size) = self.processes {
            return self.processes_target(size).map(Some);
        }
        if self.arangod.is_some() {
            if let Some((option, _)) = selections.into_iter().find(|(_, is_given)| *is_given) {
                return Err(UsageError::Conflict("--arangod", option));
            }
            return self.processes_target(DEFAULT_SIZE).map(Some);
        }
        if let Some(size) = self.simulated {
            return self.simulated_target(size).map(Some);
        }
        if let Some(servers) = self.embedded {
            return embedded_target(servers).map(Some);
        }
        if let Some((option, endpoints)) = self.endpoints() {
            return self.endpoints_target(option, &endpoints).map(Some);
        }
        let Some(file) = self.topology_file() else {
            return Ok(None);
        };

        let option = if self.topology.is_some() {
            "--topology"
        } else {
            "AGENCYSH_TOPOLOGY"
        };
        let servers = HostSettings {
            topology: Some(file),
            ..HostSettings::default()
        };
        self.running_target(option, servers).map(Some)
    }

    fn processes_target(&self, size: ClusterSize) -> CommandResult<Target> {
        let options = LaunchOptions {
            agents: size.agents,
            dbservers: size.dbservers,
            coordinators: size.coordinators,
            arangod: self.arangod.clone(),
            jwt_secret_file: self
                .jwt_secret_file
                .as_deref()
                .map(crate::cli::servers::cluster::absolute_path),
            ..LaunchOptions::default()
        };

        options
            .check()
            .map_err(|error| UsageError::option("--processes", error))?;
        Ok(Target::Launched(Box::new(options)))
    }

    fn simulated_target(&self, size: ClusterSize) -> CommandResult<Target> {
        let mut options = LaunchOptions::simulated(size.agents, size.dbservers, size.coordinators);
        options
            .check()
            .map_err(|error| UsageError::option("--simulated", error))?;

        options.seed = Some(self.script_seed());
        Ok(Target::Launched(Box::new(options)))
    }

    /// The selected servers. The default is an embedded cluster. If a script uses only the agency, only the agents of
    /// that cluster are started.
    pub(crate) fn target(&self) -> CommandResult<Target> {
        let default = LaunchOptions {
            defer_members: true,
            ..LaunchOptions::embedded(DEFAULT_SIZE.agents, DEFAULT_SIZE.dbservers, DEFAULT_SIZE.coordinators)
        };
        Ok(self.selected_target()?.unwrap_or_else(|| default.into()))
    }

    pub(crate) fn target_summary(&self) -> CommandResult<TargetSummary> {
        let mut summary = TargetSummary {
            user: self.username.clone(),
            database: self.database.clone(),
            ..TargetSummary::default()
        };

        match self.target()? {
            Target::Launched(options) => {
                summary.name = Some(options.backend.to_string());
                summary.agents = (1..=options.agents).map(|number| format!("agent{number}")).collect();
            }
            Target::Running {
                topology: Some(file),
                agency,
                ..
            } => {
                let name = file.file_stem().unwrap_or_default().to_string_lossy();
                summary.name = Some(name.into_owned());
                let agents = Topology::read(&file).map(|topology| topology.agents);
                summary.agents = agents.into_iter().flatten().map(|agent| agent.name).collect();
                summary.endpoint = agency.endpoints.first().map(Endpoint::url);
                summary.exists = true;
            }
            Target::Running { .. } => {
                let given = self.endpoints().and_then(|(_, all)| all.into_iter().next());
                summary.endpoint = given.map(|endpoint| mask_endpoint(endpoint.trim()));
                summary.exists = true;
            }
            _ => {}
        }

        Ok(summary)
    }

    /// Registers the credentials as secrets. The run may have no target that would do so.
    pub(crate) fn register_secrets(&self) {
        // A pipe can be read only once.
        let files = [&self.jwt_secret_file, &self.password_file].into_iter().flatten();
        let texts = files
            .filter(|file| file.is_file())
            .filter_map(|file| std::fs::read_to_string(file).ok());
        for secret in texts.chain(self.jwt_token.clone()).chain(self.password.clone()) {
            agencysh_logging::secrets::register(secret.trim());
        }
    }

    /// The agents at one endpoint, with the credentials of the command line.
    pub(crate) fn target_from_url(&self, url: &str) -> CommandResult<Target> {
        self.endpoints_target(":target", &[url.to_owned()])
    }

    /// The servers at `endpoints`, or no servers for the endpoint `none`. Errors name `option` as their source.
    fn endpoints_target(&self, option: &str, endpoints: &[String]) -> CommandResult<Target> {
        if endpoints.iter().all(|endpoint| endpoint == "none") {
            return Ok(Target::None);
        }
        if endpoints.iter().any(|endpoint| endpoint == "none") {
            let problem = "'none' selects no agent: it cannot be combined with other endpoints";
            return Err(UsageError::option(option, problem));
        }

        let endpoints = endpoints.iter().map(|text| text.trim().to_owned()).collect();
        let servers = HostSettings {
            endpoints: Some(endpoints),
            ..HostSettings::default()
        };
        self.running_target(option, servers)
    }

    /// The servers that `option` names, with the credentials and timeouts of the command line.
    fn running_target(&self, option: &str, servers: HostSettings) -> CommandResult<Target> {
        self.reject_conflicting_credentials()?;
        let username = self.username_for(&servers);
        let password = self.obtain_password(username.as_deref())?;

        let settings = HostSettings {
            username,
            password,
            jwt_token: self.jwt_token.clone(),
            jwt_secret_file: self.jwt_secret_file.clone(),
            ca_file: self.ca_file.clone(),
            client_cert: self.client_cert.clone(),
            client_key: self.client_key.clone(),
            insecure: self.insecure,
            timeout: self.timeout.as_ref().map(Duration::as_secs_f64),
            connect_timeout: self.connect_timeout.as_ref().map(Duration::as_secs_f64),
            discovery: Some(!self.no_discovery),
            proxy: self.proxy.clone(),
            connect_to: self.connect_to.clone(),
            ..servers
        };

        settings.target().map_err(|error| blame_option(error, option))
    }

    fn reject_conflicting_credentials(&self) -> CommandResult<()> {
        HostSettings::at_most_one([
            ("--jwt-secret-file", self.jwt_secret_file.is_some()),
            ("--jwt-token", self.jwt_token.is_some()),
            ("--username", self.username.is_some()),
        ])
        .map_err(UsageError::of)?;

        if self.password.is_some() && self.password_file.is_some() {
            return Err(UsageError::Conflict("--server.password", "--password-file"));
        }
        Ok(())
    }

    /// Returns the user to log in as. Like arangosh, this assumes root if there is a password but no user name.
    fn username_for(&self, servers: &HostSettings) -> Option<String> {
        let has_token = self.jwt_secret_file.is_some() || self.jwt_token.is_some();
        let may_ask = self.asks_for_root && servers.topology.is_none() && std::io::stdin().is_terminal();
        let assumes_root = !has_token && (self.password.is_some() || may_ask);
        match &self.username {
            None if assumes_root => Some("root".to_owned()),
            given => given.clone(),
        }
    }

    /// Takes the password from --password-file or --server.password, or else asks the terminal for it. The answer is
    /// kept, because a run may select its target several times.
    fn obtain_password(&self, username: Option<&str>) -> CommandResult<Option<String>> {
        match (username, &self.password_file) {
            (Some(_), Some(file)) => {
                let text = std::fs::read_to_string(file)
                    .map_err(|error| UsageError::option("--password-file", format!("'{}': {error}", file.display())))?;
                Ok(Some(text.trim_end_matches(['\r', '\n']).to_owned()))
            }
            (None, Some(_)) if self.jwt_token.is_none() => Err(UsageError::Needs("--password-file", "--username")),
            (Some(name), None) if self.password.is_none() => {
                Ok(self.typed_password.get_or_init(|| read_password(name)).clone())
            }
            _ => Ok(self.password.clone()),
        }
    }
}

/// Attributes an error to the option that has caused it. `option` is the one that has selected the servers.
fn blame_option(error: SettingsError, option: &str) -> UsageError {
    match &error {
        SettingsError::Endpoint { source, .. } => UsageError::option(option, source),
        SettingsError::Topology { .. } => UsageError::option(option, with_causes(&error)),
        SettingsError::JwtSecret(_) => UsageError::option("--jwt-secret-file", with_causes(&error)),
        SettingsError::Proxy(source) => UsageError::option("--proxy", source),
        SettingsError::ConnectTo(source) => UsageError::option("--connect-to", source),
        SettingsError::ClientCert(source) => UsageError::option("--client-cert", with_causes(source)),
        _ => UsageError::option("--ca-file", with_causes(&error)),
    }
}

/// Description of the target for the prompt and `:target`.
#[derive(Debug, Clone, Default)]
pub(crate) struct TargetSummary {
    /// `None` when only endpoints were given.
    pub(crate) name: Option<String>,
    /// Names of the agents, in the order of the client's endpoint list.
    pub(crate) agents: Vec<String>,
    /// The first endpoint.
    pub(crate) endpoint: Option<String>,
    pub(crate) user: Option<String>,
    /// The initial database of `arango` and `db`, unless it is `_system`.
    pub(crate) database: Option<String>,
    /// Set if the servers are already running, so that connecting starts nothing.
    pub(crate) exists: bool,
}

/// The target that `process::start_script` has passed to this process.
fn inherited_target() -> CommandResult<Target> {
    let text = variable(ParentTarget::VARIABLE).unwrap_or_default();
    let parent: ParentTarget = serde_json::from_str(&text)
        .map_err(|_| UsageError::Needs("--inherit-target", "a parent with the same version of agencysh"))?;
    Ok(Target::Running {
        agency: Box::new(parent.agency),
        frontend: Frontend::Inherited(Box::new(parent.connection)),
        topology: parent.topology,
    })
}

/// Tells the user that an environment variable has selected the servers.
pub(crate) fn announce(assignment: &str) {
    output::eprintln(&format!("note: using {assignment}"));
}

/// Asks for the password of a user; `None` without a terminal.
fn read_password(user: &str) -> Option<String> {
    let terminal = std::fs::File::options().read(true).write(true).open("/dev/tty").ok()?;
    if !std::io::stdin().is_terminal() || !std::io::stderr().is_terminal() {
        return None;
    }

    let settings = tcgetattr(&terminal).ok()?;
    let mut hidden = settings.clone();
    hidden.local_flags.remove(LocalFlags::ECHO);
    hidden.local_flags.insert(LocalFlags::ECHONL);

    // The password can still be entered if the prompt cannot be written.
    let _ = write!(&terminal, "password of {user}: ");
    tcsetattr(&terminal, SetArg::TCSAFLUSH, &hidden).ok()?;
    let mut line = String::new();
    let read = BufReader::new(&terminal).read_line(&mut line);

    // Restore the echo even if reading has failed.
    let restored = tcsetattr(&terminal, SetArg::TCSAFLUSH, &settings);
    if read.is_err() || restored.is_err() {
        return None;
    }
    Some(line.trim_end_matches(['\r', '\n']).to_owned())
}

/// The value of an environment variable; an empty one counts as unset.
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Larger agencies elect no leader in reasonable time.
const MAX_AGENTS: usize = 99;

/// Maximum number of DB-servers and of coordinators in this process.
const MAX_MEMBERS: usize = 50;

const SIZE_SYNTAX: &str = "AGENTS,DBSERVERS,COORDINATORS or agents=A,dbservers=D,coordinators=C";

/// Number of servers by role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ClusterSize {
    pub(crate) agents: usize,
    pub(crate) dbservers: usize,
    pub(crate) coordinators: usize,
}

impl ClusterSize {
    /// Returns whether there are servers besides the agents.
    fn has_members(self) -> bool {
        self.dbservers + self.coordinators > 0
    }
}

/// Why a string is not a valid [`ClusterSize`].
#[derive(Debug, thiserror::Error)]
enum ClusterSizeError {
    #[error("'{0}' is not valid: expected {SIZE_SYNTAX}")]
    UnknownRole(String),
    #[error("'{0}' is given twice")]
    RepeatedRole(String),
    #[error("'{0}' is not a number")]
    NotANumber(String),
}

/// Parses `3`, `3,3,1` or `agents=3,dbservers=3,coordinators=1`; each number is optional.
fn parse_servers(text: &str) -> Result<ClusterSize, ClusterSizeError> {
    let roles = ["agents", "dbservers", "coordinators"];
    let mut servers = ClusterSize {
        agents: DEFAULT_AGENTS,
        dbservers: 0,
        coordinators: 0,
    };

    let mut seen = Vec::new();
    for (index, part) in text.split(',').enumerate() {
        // A number without a name has the role of its position.
        let (role, number) = match (part.split_once('='), roles.get(index)) {
            (Some((role, number)), _) => (role.trim(), number),
            (None, Some(role)) => (*role, part),
            (None, None) => return Err(ClusterSizeError::UnknownRole(part.to_owned())),
        };
        let count = match role {
            "agents" => &mut servers.agents,
            "dbservers" => &mut servers.dbservers,
            "coordinators" => &mut servers.coordinators,
            _ => return Err(ClusterSizeError::UnknownRole(part.to_owned())),
        };
        if seen.contains(&role) {
            return Err(ClusterSizeError::RepeatedRole(role.to_owned()));
        }

        *count = number
            .trim()
            .parse()
            .map_err(|_| ClusterSizeError::NotANumber(number.to_owned()))?;
        seen.push(role);
    }

    Ok(servers)
}

/// The value in `env::options()`; a number when there are only agents.
fn servers_json(servers: ClusterSize) -> serde_json::Value {
    let ClusterSize {
        agents,
        dbservers,
        coordinators,
    } = servers;
    if servers.has_members() {
        format!("agents={agents},dbservers={dbservers},coordinators={coordinators}").into()
    } else {
        agents.into()
    }
}

/// Servers in this process.
fn embedded_target(servers: ClusterSize) -> CommandResult<Target> {
    let ClusterSize {
        agents,
        dbservers,
        coordinators,
    } = servers;
    if agents.is_multiple_of(2) || agents > MAX_AGENTS {
        let problem = format!("the number of agents must be odd and at most {MAX_AGENTS}, not {agents}");
        return Err(UsageError::option("--embedded", problem));
    }
    if dbservers > MAX_MEMBERS || coordinators > MAX_MEMBERS {
        let problem = format!("at most {MAX_MEMBERS} DB-servers and {MAX_MEMBERS} coordinators are possible");
        return Err(UsageError::option("--embedded", problem));
    }

    Ok(LaunchOptions::embedded(agents, dbservers, coordinators).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn server_counts_are_given_in_order_or_by_role() {
        for (text, numbers) in [
            ("1", [1, 0, 0]),
            ("3,3,1", [3, 3, 1]),
            ("5, 2", [5, 2, 0]),
            ("agents=3,dbservers=3,coordinators=1", [3, 3, 1]),
            ("dbservers=2", [3, 2, 0]),
            ("coordinators=1,agents=1", [1, 0, 1]),
        ] {
            let servers = parse_servers(text).unwrap();
            assert_eq!(
                [servers.agents, servers.dbservers, servers.coordinators],
                numbers,
                "{text}"
            );
        }

        for text in [
            "",
            "x",
            "1,2,3,4",
            "agent=1",
            "agents=1,agents=1",
            "1,agents=3",
            "-1",
            "=1",
        ] {
            assert!(parse_servers(text).is_err(), "{text}");
        }
    }
}
