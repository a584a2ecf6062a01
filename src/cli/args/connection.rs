//! Options that select the servers and the credentials for them.
//!
//! The options and variables that name servers are collected as settings, from which [`choose_target`] picks the
//! *target*. This module then adds the credentials, or the numbers of servers to start.
//!
//! The seed is here too, because scripts share it with a simulated target.

use std::io::IsTerminal;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, Once, OnceLock};
use std::time::Duration;

use agencysh_client::http::{Endpoint, Routing, TlsOptions};
use agencysh_client::{ConnectionSettings, ConnectionSettingsError, CredentialFile};
use agencysh_cluster::processes::INSTANCE_INFO_VARIABLE;
use agencysh_cluster::{BackendKind, LaunchOptions, Topology};
use agencysh_control::{long_random_seed, random_seed};
use agencysh_logging::secrets::mask_endpoint;
use agencysh_natives::system::env::{ENDPOINT_VARIABLE, TARGET_VARIABLES, TOPOLOGY_VARIABLE};
use agencysh_natives::with_causes;
use agencysh_os::text::{decode, decode_document};
use agencysh_runtime::lock;
use clap::builder::{PathBufValueParser, TypedValueParser};
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, ValueHint};

use super::argv::RewrittenArgs;
use super::cluster_size::{AGENTS_ONLY, ClusterSize, DEFAULT_SIZE, parse_servers, servers_json};
use super::password::{read_password, read_token};
use super::seconds::parse_seconds;
use super::secrets::without_credentials;
use crate::cli::parent;
use crate::cli::{CommandResult, UsageError, output};
use crate::host::target_choice::{
    ArangoshUsage, RunKind, Servers, SettingOrigin, TargetChoice, TargetSetting, choose_target,
};
use crate::host::{Frontend, HostSettings, SettingsError, Target};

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
    #[arg(value_parser = parse_servers)]
    embedded: Option<Option<ClusterSize>>,
    /// Start servers in simulated time, where waiting takes no time and runs are repeatable; takes the same value as
    /// --embedded [default of tests]
    #[arg(long, value_name = "SERVERS", num_args = 0..=1, require_equals = true)]
    #[arg(value_parser = parse_servers)]
    simulated: Option<Option<ClusterSize>>,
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
    #[arg(value_parser = parse_servers)]
    processes: Option<Option<ClusterSize>>,
    /// Binary to start instead of the emulator, such as a real arangod; implies --processes=3,3,1
    #[arg(long, value_name = "PROGRAM")]
    pub(crate) arangod: Option<PathBuf>,
    /// File with the JWT secret of the servers, or a directory whose first file is used
    #[arg(long, value_name = "FILE", env = "AGENCYSH_JWT_SECRET_FILE")]
    #[arg(alias = "server.jwt-secret-keyfile")]
    #[arg(value_parser = credential_file(), value_hint = ValueHint::AnyPath)]
    pub(crate) jwt_secret_file: Option<CredentialFile>,
    /// Signed JWT; - reads it from the terminal, or from the first line of stdin
    #[arg(long, value_name = "TOKEN", env = "AGENCYSH_JWT_TOKEN", hide_env_values = true)]
    #[arg(alias = "server.jwt-token")]
    jwt_token: Option<String>,
    /// The token that was read for `--jwt-token -`
    #[arg(skip)]
    typed_token: OnceLock<String>,
    /// Whether the tokens that the secret signs have no end
    #[arg(skip)]
    pub(crate) omits_expiry: bool,
    /// User name, for a coordinator; agents have no users
    #[arg(long, value_name = "NAME", env = "AGENCYSH_USERNAME", alias = "server.username")]
    username: Option<String>,
    /// File with the user's password
    #[arg(long, value_name = "FILE", env = "AGENCYSH_PASSWORD_FILE")]
    #[arg(value_parser = credential_file(), value_hint = ValueHint::AnyPath)]
    password_file: Option<CredentialFile>,
    /// The user's password; visible in the process list
    #[arg(long = "server.password", value_name = "PASSWORD", hide = true)]
    #[arg(allow_hyphen_values = true)]
    password: Option<String>,
    /// The password that was read from the terminal
    #[arg(skip)]
    typed_password: OnceLock<Option<String>>,
    /// CA or self-signed certificates to trust instead of the machine's CAs, as PEM
    #[arg(long, value_name = "FILE", env = "AGENCYSH_CA_FILE", alias = "ssl.cafile")]
    #[arg(value_parser = credential_file(), value_hint = ValueHint::AnyPath)]
    ca_file: Option<CredentialFile>,
    /// Client certificate for servers that require one, as PEM; the file may contain the key, too
    #[arg(long, value_name = "FILE", env = "AGENCYSH_CLIENT_CERT")]
    #[arg(value_parser = credential_file(), value_hint = ValueHint::AnyPath)]
    client_cert: Option<CredentialFile>,
    /// Private key of --client-cert, as PEM
    #[arg(long, value_name = "FILE", env = "AGENCYSH_CLIENT_KEY")]
    #[arg(value_parser = credential_file(), value_hint = ValueHint::AnyPath)]
    client_key: Option<CredentialFile>,
    /// Accept any certificate
    #[arg(long, env = "AGENCYSH_INSECURE")]
    insecure: bool,
    /// Reach all servers that the run has not started through this proxy: http://HOST:PORT or socks5://HOST:PORT,
    /// optionally with USER:PASSWORD@ before the host
    #[arg(long, value_name = "URL", env = "AGENCYSH_PROXY", hide_env_values = true)]
    proxy: Option<String>,
    /// Connect to a server at a different address, given as HOST:PORT:TO_HOST:TO_PORT; TLS still checks HOST;
    /// repeatable
    #[arg(long, value_name = "MAPPING", env = "AGENCYSH_CONNECT_TO", value_delimiter = ',')]
    connect_to: Vec<String>,
    /// Take the target from the script that has started this process
    #[arg(long, hide = true)]
    inherit_target: Option<PathBuf>,
    /// Database of the `arango` functions
    #[arg(long, value_name = "NAME", env = "AGENCYSH_DATABASE", alias = "server.database")]
    #[arg(value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(crate) database: Option<String>,
    /// Make the `arango` functions request responses in JSON instead of VelocyPack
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
    /// The options and variables that name servers
    #[arg(skip)]
    settings: Vec<TargetSetting>,
    /// The database, if a configuration file names it
    #[arg(skip)]
    configured_database: Option<String>,
    /// Whether the latest script has ended on another connection or database than these options select
    #[arg(skip)]
    pub(crate) has_switched: AtomicBool,
    #[arg(skip)]
    pub(crate) arangosh: ArangoshUsage,
    /// Whether a terminal is asked for root's password if there are no credentials
    #[arg(skip)]
    pub(crate) asks_for_root: bool,
    /// Whether the target may have any certificate. Unlike --insecure, this never applies to other servers.
    #[arg(skip)]
    trusts_target: bool,
    #[arg(skip = Once::new())]
    announced: Once,
    /// The options of the route that variables give, with their values
    #[arg(skip)]
    route_variables: Vec<(&'static str, String)>,
    #[arg(skip = Once::new())]
    announced_route: Once,
}

impl ConnectionArgs {
    /// Collects the settings that name servers.
    pub(crate) fn collect_settings(&mut self, rewritten: &RewrittenArgs) {
        let mut settings = Vec::new();
        let mut add = |name: &str, origin, servers| {
            let name = name.to_owned();
            settings.push(TargetSetting { name, origin, servers });
        };

        if self.inherit_target.is_some() {
            add("--inherit-target", SettingOrigin::Parent, Servers::Shared);
        }
        if !self.endpoint.is_empty() {
            let servers = Servers::Endpoints(self.endpoint.clone());
            if !rewritten.has_configured("--server.endpoint") {
                add("--endpoint", SettingOrigin::Argument, servers);
            } else if let Some(file) = &rewritten.default_config_file {
                let name = format!("server.endpoint in '{}'", file.display());
                add(&name, SettingOrigin::Variable, servers);
            } else {
                add("--endpoint", SettingOrigin::ArangoshFile, servers);
            }
        }
        if let Some(file) = &self.topology {
            add("--topology", SettingOrigin::Argument, Servers::Topology(file.clone()));
        }
        for (name, is_given, backend) in [
            ("--arangod", self.arangod.is_some(), BackendKind::Processes),
            ("--embedded", self.embedded.is_some(), BackendKind::Embedded),
            ("--simulated", self.simulated.is_some(), BackendKind::Simulated),
            ("--processes", self.processes.is_some(), BackendKind::Processes),
        ] {
            if is_given {
                add(name, SettingOrigin::Argument, Servers::Started(backend));
            }
        }

        // clap does not read these two, because it could not tell their precedence.
        if let Some(text) = std::env::var_os(ENDPOINT_VARIABLE) {
            let endpoints = text.to_string_lossy().split(',').map(str::to_owned).collect();
            add(
                ENDPOINT_VARIABLE,
                SettingOrigin::Variable,
                Servers::Endpoints(endpoints),
            );
        }
        if let Some(file) = std::env::var_os(TOPOLOGY_VARIABLE) {
            add(
                TOPOLOGY_VARIABLE,
                SettingOrigin::Variable,
                Servers::Topology(file.into()),
            );
        }

        self.settings = settings;
        self.arangosh = rewritten.arangosh.clone();
        if rewritten.has_configured("--server.database") {
            self.configured_database.clone_from(&self.database);
        }
    }

    /// The options that name what variables and configuration files have chosen of the target, without credentials. A
    /// later command needs them, because a variable or a placeholder may have another value by then.
    pub(crate) fn configured_target(&self, kind: RunKind, further: &[TargetSetting]) -> Vec<String> {
        let mut words = Vec::new();
        let setting = self.choose(kind, further).ok().and_then(|choice| choice.setting);
        let setting = setting.filter(|chosen| chosen.origin > SettingOrigin::Argument);
        match setting.map(|chosen| chosen.servers) {
            Some(Servers::Endpoints(endpoints)) => {
                for endpoint in endpoints {
                    words.extend(["--endpoint".to_owned(), without_credentials(endpoint.trim(), true)]);
                }
            }
            Some(Servers::Topology(file)) => words.extend(["--topology".to_owned(), file.display().to_string()]),
            _ => {}
        }
        for (option, value) in &self.route_variables {
            words.extend([format!("--{option}"), value.clone()]);
        }
        if let Some(name) = &self.configured_database {
            words.extend(["--database".to_owned(), name.clone()]);
        }
        words
    }

    /// Chooses the servers of a run. `further` are the settings that only its command has.
    pub(crate) fn choose(&self, kind: RunKind, further: &[TargetSetting]) -> CommandResult<TargetChoice> {
        choose_target(kind, &[further, &self.settings].concat(), &self.arangosh).map_err(UsageError::of)
    }

    /// The servers that do not depend on the kind of the run. A conflict is reported when the target is made.
    pub(crate) fn named_servers(&self) -> Servers {
        self.choose(RunKind::Command, &[])
            .map_or(Servers::None, |choice| choice.servers)
    }

    /// Drops the values of environment variables that contradict an option on the command line.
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
    }

    /// Records which parts of the route come from the environment.
    pub(crate) fn collect_route_variables(&mut self, matches: &ArgMatches) {
        let is_variable = |id: &str| matches.value_source(id) == Some(ValueSource::EnvVariable);
        if let Some(proxy) = &self.proxy
            && is_variable("proxy")
        {
            self.route_variables.push(("proxy", mask_endpoint(proxy)));
        }
        if is_variable("connect_to") {
            self.route_variables.push(("connect-to", self.connect_to.join(",")));
        }
    }

    /// Returns whether an option gives a part of the route, which child processes therefore lack.
    pub(crate) fn has_typed_route(&self) -> bool {
        let parts = usize::from(self.proxy.is_some()) + usize::from(!self.connect_to.is_empty());
        parts > self.route_variables.len()
    }

    /// Says once on stderr what else than the command line and the target's variables decides where requests go.
    fn announce_route(&self, choice: &TargetChoice) {
        self.announced_route.call_once(|| {
            if let Some(setting) = &choice.setting
                && is_from_default_file(setting)
            {
                announce(&setting.name);
            }
            let origin = choice.setting.as_ref().map(|setting| setting.origin);
            if origin == Some(SettingOrigin::ArangoshFile) && self.has_outranked_variable() {
                announce("server.endpoint of the configuration file, and not the servers in the environment");
            }
            for (option, value) in &self.route_variables {
                announce(&format!("AGENCYSH_{}={value}", option.to_uppercase().replace('-', "_")));
            }
        });
    }

    /// The route of the run.
    pub(crate) fn route(&self) -> CommandResult<Routing> {
        if self.inherit_target.is_some() {
            return Ok(parent::target(self.inherit_target.as_deref())?.route);
        }
        let route = self.connection_settings().route();
        Ok(route.map_err(|error| blame_setting(&error))?.unwrap_or_default())
    }

    /// Accepts any certificate of the target, unless an option or the topology names a CA.
    pub(crate) fn trust_like_arangosh(&mut self) {
        if self.ca_file.is_some() {
            return;
        }

        if let Servers::Topology(file) = self.named_servers() {
            // An unreadable topology is reported when the target is selected.
            let Ok(topology) = Topology::read(&file) else { return };
            if topology.ca_file.is_some() {
                return;
            }
        }
        self.trusts_target = true;
    }

    /// The topology file for the `cluster` command, which ignores endpoints. Says on stderr if a variable selected it.
    pub(crate) fn announced_topology_file(&self) -> Option<PathBuf> {
        let mut settings = self.settings.clone();
        settings.retain(|setting| matches!(setting.servers, Servers::Topology(_)));
        let choice = choose_target(RunKind::Command, &settings, &self.arangosh).ok()?;
        if let Some(assignment) = variable_of(&choice) {
            announce(&assignment);
        }
        match choice.servers {
            Servers::Topology(file) => Some(file),
            _ => None,
        }
    }

    /// Returns whether an option, a variable or the name of the program selects the servers.
    pub(crate) fn has_target(&self) -> bool {
        self.arangosh.replaces_arangosh
            || self
                .choose(RunKind::Command, &[])
                .is_ok_and(|choice| choice.setting.is_some())
    }

    /// Returns whether a script that reconnects to another cluster has to be kept from the target.
    ///
    /// The servers of a test framework are exempt, like those that the run starts. Its suites for replication rely on
    /// `instanceManager` while they are connected to a second instance.
    pub(crate) fn needs_guard(&self) -> CommandResult<bool> {
        Ok(match self.named_servers() {
            Servers::Endpoints(endpoints) => {
                let of_framework = std::env::var(INSTANCE_INFO_VARIABLE).unwrap_or_default();
                !endpoints.iter().any(|url| of_framework.contains(&format!("\"{url}\"")))
            }
            Servers::Topology(_) => true,
            Servers::Shared => parent::target(self.inherit_target.as_deref())?.is_guarded,
            Servers::Started(_) | Servers::None | Servers::Missing(_) => false,
        })
    }

    /// The variable that selects the servers, as `NAME=VALUE`.
    pub(crate) fn target_variable(&self) -> Option<String> {
        variable_of(&self.choose(RunKind::Command, &[]).ok()?)
    }

    /// Returns whether a variable names other servers than those of the run.
    pub(crate) fn has_outranked_variable(&self) -> bool {
        let chosen = self.named_servers();
        let mut settings = self.settings.iter();
        settings
            .any(|setting| TARGET_VARIABLES.contains(&setting.name.as_str()) && !setting.servers.is_same_as(&chosen))
    }

    /// Fails if a variable selects the servers. Tests remove data, so a forgotten `export` must not choose for them.
    pub(crate) fn refuse_variable_for_tests(&self) -> CommandResult<()> {
        let Some(assignment) = self.target_variable() else {
            return Ok(());
        };
        Err(UsageError::Other(format!(
            "tests do not run on the servers of {assignment}: name them with --endpoint or --topology, \
             or use `agencysh test`"
        )))
    }

    /// Says once on stderr that the environment has selected the target, since an `export` is easily forgotten.
    pub(crate) fn announce_target(&self) {
        if let Some(assignment) = self.target_variable() {
            self.announced.call_once(|| announce(&assignment));
        }
    }

    pub(crate) fn tls_options(&self) -> TlsOptions {
        let mut tls = self.connection_settings().tls(TlsOptions::default());
        if tls.insecure {
            tls.ca_file = None;
        }
        tls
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

    /// The value of --processes, --embedded or --simulated, which exclude each other. Each can be given without one.
    fn size_option(&self) -> Option<Option<ClusterSize>> {
        self.processes.or(self.embedded).or(self.simulated)
    }

    /// The numbers of servers that the user has given.
    pub(crate) fn cluster_size(&self) -> Option<ClusterSize> {
        self.size_option().flatten()
    }

    /// The servers that one of these options starts for a script.
    fn script_size(&self) -> Option<ClusterSize> {
        self.size_option().map(|size| size.unwrap_or(AGENTS_ONLY))
    }

    /// Says how to get servers that support the features that the emulator lacks.
    pub(crate) fn advice_for_unsupported(&self) -> String {
        let (Servers::Started(backend), Some(size)) = (self.named_servers(), self.script_size()) else {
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

    /// Members of `env::options()` that describe the connection; no secrets.
    pub(crate) fn to_json(&self) -> serde_json::Value {
        // An option may have overridden the endpoint of a configuration file.
        let endpoints = match self.named_servers() {
            Servers::Started(_) | Servers::Topology(_) => &[],
            _ => &self.endpoint[..],
        };
        serde_json::json!({
            "endpoint": endpoints.iter().map(|url| mask_endpoint(url)).collect::<Vec<_>>(),
            "topology": self.topology,
            "embedded": self.embedded.map(|size| servers_json(size.unwrap_or(AGENTS_ONLY))),
            "simulated": self.simulated.map(|size| servers_json(size.unwrap_or(AGENTS_ONLY))),
            "processes": self.processes.map(|size| servers_json(size.unwrap_or(AGENTS_ONLY))),
            "arangod": self.arangod,
            "has-target": self.has_target(),
            "timeout": self.timeout.as_ref().map(Duration::as_secs_f64),
            "database": self.database,
            "username": self.username,
            "force-json": self.force_json,
            "insecure": self.insecure || self.trusts_target,
        })
    }

    /// The target of a script.
    pub(crate) fn target(&self) -> CommandResult<Target> {
        self.target_of(self.choose(RunKind::Script, &[])?)
    }

    /// Completes the chosen servers with the other options. This reads the files that they name.
    pub(crate) fn target_of(&self, choice: TargetChoice) -> CommandResult<Target> {
        // This also happens if the servers need no token, which would otherwise be taken for a line of the script.
        self.ask_for_token()?;

        let option = match &choice.setting {
            // The report of the error adds the file and the line.
            Some(setting) if is_from_default_file(setting) => "--endpoint",
            Some(setting) => setting.name.as_str(),
            None => "--server.endpoint",
        };
        let size = self.script_size().unwrap_or(DEFAULT_SIZE);
        if matches!(choice.servers, Servers::Endpoints(_) | Servers::Topology(_)) {
            self.announce_route(&choice);
        }

        match choice.servers {
            Servers::Endpoints(endpoints) => {
                let settings = self.client_settings(self.asks_for_root)?;
                settings
                    .target_of_endpoints(&endpoints)
                    .map_err(|error| blame_option(error, option))
            }
            Servers::Topology(file) => {
                // The file names the secret, so nobody is asked for root's password.
                let settings = self.client_settings(false)?;
                settings
                    .target_of_topology(&file)
                    .map_err(|error| blame_option(error, option))
            }
            // By default, a script that uses only the agency starts only the agents.
            Servers::Started(backend) if choice.setting.is_none() => Ok(Target::from(LaunchOptions {
                defer_members: true,
                ..LaunchOptions::new(backend, size.agents, size.dbservers, size.coordinators)
            })),
            Servers::Started(BackendKind::Embedded) => embedded_target(size),
            Servers::Started(BackendKind::Simulated) => self.simulated_target(size),
            Servers::Started(_) => self.processes_target(size),
            Servers::Shared => {
                let parent = parent::target(self.inherit_target.as_deref())?;
                Ok(Target::Running {
                    agency: Box::new(parent.agency),
                    frontend: Frontend::Inherited(Box::new(parent.connection)),
                    topology: parent.topology,
                    cluster: None,
                })
            }
            Servers::None => Ok(Target::None),
            Servers::Missing(message) => Ok(Target::Missing(message)),
        }
    }

    /// Reads the token if it is given as `-`. It is kept, because a run may select its target several times.
    fn ask_for_token(&self) -> CommandResult<()> {
        if self.jwt_token.as_deref() != Some("-") || self.typed_token.get().is_some() {
            return Ok(());
        }

        let token = read_token().map_err(|error| UsageError::option("--jwt-token", error))?;
        agencysh_logging::secrets::register(&token);
        self.typed_token.get_or_init(|| token);
        Ok(())
    }

    fn processes_target(&self, size: ClusterSize) -> CommandResult<Target> {
        let options = LaunchOptions {
            agents: size.agents,
            dbservers: size.dbservers,
            coordinators: size.coordinators,
            arangod: self.arangod.clone(),
            jwt_secret_file: self.jwt_secret_file.as_deref().map(super::absolute_path),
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
                if let Servers::Endpoints(given) = self.named_servers() {
                    summary.endpoint = given.first().map(|endpoint| mask_endpoint(endpoint));
                }
                summary.exists = true;
            }
            _ => {}
        }

        Ok(summary)
    }

    /// Registers the credentials as secrets. The run may have no target that would do so.
    pub(crate) fn register_secrets(&self) {
        // Reading a pipe may block, so that waits until a target needs it.
        let files = [&self.jwt_secret_file, &self.password_file].into_iter().flatten();
        let texts = files
            .filter(|file| file.is_file())
            .filter_map(|file| decode(file.read().ok()?).ok());
        for secret in texts.chain(self.jwt_token.clone()).chain(self.password.clone()) {
            agencysh_logging::secrets::register(secret.trim());
        }
    }

    /// The agents at one endpoint, with the credentials of the command line.
    pub(crate) fn target_from_url(&self, url: &str) -> CommandResult<Target> {
        let setting = TargetSetting::argument(":target", Servers::Endpoints(vec![url.to_owned()]));
        self.target_of(choose_target(RunKind::Script, &[setting], &self.arangosh).map_err(UsageError::of)?)
    }

    /// The settings for running servers, without a password that has to be read first.
    fn connection_settings(&self) -> ConnectionSettings {
        ConnectionSettings {
            // A secret on the command line would be visible in the process list.
            jwt_secret: None,
            jwt_secret_file: self.jwt_secret_file.clone(),
            jwt_token: self.typed_token.get().or(self.jwt_token.as_ref()).cloned(),
            username: self.username.clone(),
            password: self.password.clone(),
            ca_file: self.ca_file.clone(),
            client_cert: self.client_cert.clone(),
            client_key: self.client_key.clone(),
            insecure: Some(self.insecure),
            proxy: self.proxy.clone(),
            connect_to: self.connect_to.clone(),
            timeout: self.timeout,
            connect_timeout: self.connect_timeout,
            discovery: Some(!self.no_discovery),
            omits_expiry: self.omits_expiry,
        }
    }

    /// As [`Self::connection_settings`], with the user's password.
    fn client_settings(&self, asks_for_root: bool) -> CommandResult<HostSettings> {
        let mut connection = self.connection_settings();
        connection.username = self.user(asks_for_root);
        connection.insecure = Some(self.insecure || self.trusts_target);

        // Nobody should have to type a password that is then rejected.
        connection.check_credentials().map_err(|error| blame_setting(&error))?;
        if self.password.is_some() && self.password_file.is_some() {
            return Err(UsageError::Conflict("--server.password", "--password-file"));
        }

        connection.password = self.obtain_password(connection.username.as_deref())?;
        Ok(HostSettings {
            connection,
            ..HostSettings::default()
        })
    }

    /// Returns the user to log in as. Like arangosh, this assumes root if there is a password but no user name.
    fn user(&self, asks_for_root: bool) -> Option<String> {
        let has_token = self.jwt_secret_file.is_some() || self.jwt_token.is_some();
        let may_ask = asks_for_root && std::io::stdin().is_terminal();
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
                let text = file
                    .read()
                    .and_then(|bytes| decode_document(bytes).map_err(std::io::Error::from))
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
        SettingsError::Connection(error) => blame_setting(error),
        _ => UsageError::option(option, with_causes(&error)),
    }
}

/// Describes an error of the connection settings with the names of their options.
fn blame_setting(error: &ConnectionSettingsError) -> UsageError {
    use ConnectionSettingsError::{ClientCert, Conflict, ConnectTo, JwtSecret, Needs, Proxy};

    let option = |setting: &str| match setting {
        "password" => "--server.password".to_owned(),
        _ => format!("--{}", setting.replace('_', "-")),
    };
    match error {
        Conflict(first, second) => {
            UsageError::Other(format!("{} cannot be used with {}", option(first), option(second)))
        }
        Needs(setting, needed) => UsageError::Other(format!("{} needs {}", option(setting), option(needed))),
        JwtSecret(_) => UsageError::option("--jwt-secret-file", with_causes(error)),
        Proxy(source) => UsageError::option("--proxy", source),
        ConnectTo(source) => UsageError::option("--connect-to", source),
        ClientCert(source) => UsageError::option("--client-cert", with_causes(source)),
        _ => UsageError::option("--ca-file", with_causes(error)),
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

fn credential_file() -> impl TypedValueParser<Value = CredentialFile> {
    PathBufValueParser::new().map(CredentialFile::from)
}

/// Returns whether this is the endpoint of a configuration file that no option has named.
fn is_from_default_file(setting: &TargetSetting) -> bool {
    setting.origin == SettingOrigin::Variable && !TARGET_VARIABLES.contains(&setting.name.as_str())
}

/// The variable that has named the chosen servers, as `NAME=VALUE`.
fn variable_of(choice: &TargetChoice) -> Option<String> {
    let setting = choice
        .setting
        .as_ref()
        .filter(|setting| setting.origin == SettingOrigin::Variable)?;
    let shown = without_credentials(&std::env::var(&setting.name).ok()?, setting.name == ENDPOINT_VARIABLE);
    Some(format!("{}={shown}", setting.name))
}

/// Tells the user that an environment variable has selected the servers.
pub(crate) fn announce(assignment: &str) {
    output::eprintln(&format!("note: using {assignment}"));
}

/// Larger agencies elect no leader in reasonable time.
const MAX_AGENTS: usize = 99;

/// Maximum number of DB-servers and of coordinators in this process.
const MAX_MEMBERS: usize = 50;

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
