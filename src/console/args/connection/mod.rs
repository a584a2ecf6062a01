//! Options that select the servers and the credentials for them.
//!
//! clap fills [`ConnectionArgs`], of which [`ServerOptions`] is made once.
//!
//! * `choice` finds the setting that names the servers, and `target` makes a target of it.
//! * `credentials` adds what a client of running servers needs.

mod choice;
mod credentials;
mod target;

use std::path::PathBuf;
use std::time::Duration;

use agencysh_client::CredentialFile;
use agencysh_control::{long_random_seed, random_seed};
use agencysh_logging::secrets::mask_endpoint;
use clap::builder::{PathBufValueParser, TypedValueParser};
use clap::{ArgMatches, Args, ValueHint};

use super::argv::RewrittenArgs;
use super::cluster_size::{AGENTS_ONLY, ClusterSize, parse_servers, servers_json};
use super::front_end::ConnectionDefaults;
use super::password::TypedSecrets;
use super::seconds::parse_seconds;
use crate::host::target_choice::{RunKind, Servers, TargetChoice, TargetConflict, TargetSetting, choose_target};

pub(crate) use target::TargetSummary;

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
}

impl ConnectionArgs {
    pub(crate) fn is_simulated(&self) -> bool {
        self.simulated.is_some()
    }
}

/// What a command line says about its servers.
#[derive(Debug)]
pub(crate) struct ServerOptions {
    args: ConnectionArgs,
    /// The options and variables that name servers.
    settings: Vec<TargetSetting>,
    /// The servers of the run. A conflict is reported only by a command that needs them.
    choice: Result<TargetChoice, TargetConflict>,
    defaults: ConnectionDefaults,
    /// The database, if a configuration file names it.
    configured_database: Option<String>,
    /// Whether the target may have any certificate. Unlike --insecure, this never applies to other servers.
    trusts_target: bool,
    /// The options of the route that variables give, with their values.
    route_variables: Vec<(&'static str, String)>,
    /// The seed of scripts, and of the simulation that --simulated selects.
    pub(crate) script_seed: u64,
    typed: TypedSecrets,
}

impl std::ops::Deref for ServerOptions {
    type Target = ConnectionArgs;

    fn deref(&self) -> &ConnectionArgs {
        &self.args
    }
}

impl ServerOptions {
    /// Chooses the servers. `of_tests` has the settings that only `test` has, if that is the command.
    pub(crate) fn new(
        mut args: ConnectionArgs,
        matches: &ArgMatches,
        rewritten: &RewrittenArgs,
        of_tests: Option<Vec<TargetSetting>>,
    ) -> Self {
        args.register_secrets();
        args.prefer_command_line(matches);

        let defaults = rewritten.settings.connection.clone();
        let kind = if of_tests.is_some() {
            RunKind::Test
        } else {
            RunKind::Script
        };
        let settings = [of_tests.unwrap_or_default(), args.target_settings(rewritten)].concat();
        let choice = choose_target(kind, &settings, defaults.servers_of(kind));

        // Runs on real servers rely on random names being unique, which a seed that is easy to type would not ensure.
        let new_seed = if args.is_simulated() {
            random_seed
        } else {
            long_random_seed
        };
        let is_database_configured = rewritten.has_configured("--server.database");
        Self {
            settings,
            configured_database: if is_database_configured {
                args.database.clone()
            } else {
                None
            },
            trusts_target: defaults.trusts_target && !args.names_authority(choice.as_ref().ok()),
            route_variables: args.route_variables(matches),
            script_seed: args.seed.unwrap_or_else(new_seed),
            typed: TypedSecrets::default(),
            choice,
            defaults,
            args,
        }
    }

    /// The members of `env::options()` that change if `url` replaces the target.
    pub(crate) fn members_for(url: &str) -> serde_json::Map<String, serde_json::Value> {
        let unset = ["topology", "embedded", "simulated", "processes", "arangod", "database"];
        let mut members = serde_json::Map::from_iter(unset.map(|name| (name.to_owned(), serde_json::Value::Null)));
        members.insert("endpoint".to_owned(), vec![mask_endpoint(url)].into());
        members.insert("has-target".to_owned(), true.into());
        members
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
}

fn credential_file() -> impl TypedValueParser<Value = CredentialFile> {
    PathBufValueParser::new().map(CredentialFile::from)
}
