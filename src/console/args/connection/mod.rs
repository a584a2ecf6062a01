//! Options that select the servers and the credentials for them.
//!
//! * `choice` finds the setting that names the servers, and `target` makes a target of it.
//! * `credentials` adds what a client of running servers needs.
//! * `seed` is here too, because scripts share it with a simulated target.

mod choice;
mod credentials;
mod seed;
mod target;

use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, Once, OnceLock};
use std::time::Duration;

use agencysh_client::CredentialFile;
use agencysh_logging::secrets::mask_endpoint;
use clap::builder::{PathBufValueParser, TypedValueParser};
use clap::{Args, ValueHint};

use super::cluster_size::{AGENTS_ONLY, ClusterSize, parse_servers, servers_json};
use super::front_end::ConnectionDefaults;
use super::seconds::parse_seconds;
use crate::host::target_choice::{Servers, TargetSetting};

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
    defaults: ConnectionDefaults,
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
