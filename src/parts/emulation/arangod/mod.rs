//! `arangod`: runs one emulated server, with arangod's options.
//!
//! `arguments` reads the command line and configuration files, `options` interprets them; `log` and `privileges` set up
//! the process.

mod arguments;
mod log;
mod options;
mod privileges;

use std::collections::BTreeMap;
use std::error::Error;
use std::ffi::OsString;
use std::fmt::Display;
use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::time::Duration;

use agencysh_client::{JwtSecret, JwtSecretError};
use agencysh_cluster::processes::parent_lock;
use agencysh_emulator::agent::{AgentConfig, CompactionRule, JwtSecrets, LogControl, ServerCertificate, Storage};
use agencysh_emulator::process::{AgentProcess, MemberProcess, ServerProcessError};
use agencysh_emulator::web::UnsupportedRecorder;
use agencysh_emulator::{ARANGODB_VERSION, CreationPolicy, MemberConfig, MemberRole};
use agencysh_model::SupervisionConfig;
use agencysh_natives::with_causes;
use agencysh_os::output_file::OutputKind;
use clap::ColorChoice;
use options::ArangodOptions;
pub(crate) use options::supported_command;

use crate::console::args::origins::OptionOrigins;
use crate::console::exit::ExitCode;
use crate::console::output;
use crate::console::output::report::Reporter;

/// Time for an orderly shutdown after the parent process has ended.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// Command lines for the help.
pub(crate) const EXAMPLES: &[&str] = &[
    "arangod --agency.activate true --server.jwt-secret-keyfile secret.txt ./agent",
    "arangod --version",
];

type StartupResult<T> = Result<T, Box<dyn Error>>;

#[derive(Debug, thiserror::Error)]
#[error("cannot listen on {0}")]
struct ListenError(String, #[source] std::io::Error);

fn usage_error<T>(message: impl Into<Box<dyn Error>>) -> StartupResult<T> {
    Err(message.into())
}

/// Prefixes an error and its causes with `text`.
fn context<E: Error>(text: impl Display) -> impl FnOnce(E) -> String {
    move |error| format!("{text}: {}", with_causes(&error))
}

#[cfg(target_os = "linux")]
fn move_to_background() -> StartupResult<()> {
    let keep_working_directory = true;
    let keep_standard_streams = false;
    Ok(nix::unistd::daemon(keep_working_directory, keep_standard_streams).map_err(context("--daemon: cannot fork"))?)
}

#[cfg(not(target_os = "linux"))]
fn move_to_background() -> StartupResult<()> {
    Err("--daemon is only available on Linux".into())
}

/// Runs a server until it is stopped.
pub(crate) fn run(args: Vec<OsString>) -> ExitCode {
    let mut origins = OptionOrigins::default();
    let result = options::parse(args).and_then(|(options, ignored)| {
        origins.clone_from(&options.origins);
        serve(&options, &ignored).inspect_err(|error| {
            if options.daemon {
                // In the background, stderr is closed.
                tracing::error!("{}", options.origins.rename_in(&with_causes(&**error)));
            }
        })
    });
    let Err(error) = result else { return ExitCode::OK };

    if let Some(error) = error.downcast_ref::<clap::Error>() {
        // A closed output is not an error.
        let _ = crate::console::args::secrets::print_masked(error);
        return ExitCode(u8::try_from(error.exit_code()).unwrap_or(ExitCode::USAGE.0));
    }

    let is_colored = output::is_colored(ColorChoice::Auto, &std::io::stderr());
    Reporter::new(is_colored).message(&origins.rename_in(&with_causes(&*error)), None);
    if error.is::<ServerProcessError>() || error.is::<ListenError>() {
        ExitCode::FAILED
    } else {
        ExitCode::USAGE
    }
}

/// Names and values that programs read from the output of `--version`.
const VERSION_DETAILS: [(&str, &str); 6] = [
    ("agencysh-version", env!("CARGO_PKG_VERSION")),
    ("architecture", std::env::consts::ARCH),
    ("license", "community"),
    ("platform", std::env::consts::OS),
    ("server-version", ARANGODB_VERSION),
    ("v8-version", "none"),
];

fn version_text() -> String {
    let details = VERSION_DETAILS.map(|(name, value)| format!("{name}: {value}\n"));
    format!("{ARANGODB_VERSION}\n\n{}", details.concat())
}

enum ArangodRole {
    Agent,
    Member(MemberRole),
}

impl ArangodRole {
    /// Reads the role and checks the options that only this role has.
    fn from_options(options: &ArangodOptions) -> StartupResult<Self> {
        match (options.agency_activate, options.cluster_my_role.as_deref()) {
            (true, None | Some("AGENT" | "AGENCY")) => {
                if options.agency_size.is_multiple_of(2) {
                    let size = options.agency_size;
                    return usage_error(format!("--agency.size must be an odd number, not {size}"));
                }
                if options.election_timeout_max <= options.election_timeout_min {
                    return usage_error(
                        "--agency.election-timeout-max must be greater than --agency.election-timeout-min",
                    );
                }
                Ok(Self::Agent)
            }

            (true, Some(_)) => usage_error("--agency.activate cannot be used with --cluster.my-role"),
            (false, Some(role)) if !role.eq_ignore_ascii_case("SINGLE") => {
                let role = role.parse().map_err(context("--cluster.my-role is invalid"))?;
                check_member_options(options)?;
                Ok(Self::Member(role))
            }

            (false, _) => usage_error(
                "a role is needed: --agency.activate true, or --cluster.my-role DBSERVER or COORDINATOR; \
                 there is no single server",
            ),
        }
    }

    /// The configured endpoint at which other servers reach this one.
    fn address<'a>(&self, options: &'a ArangodOptions) -> Option<&'a String> {
        match self {
            Self::Agent => options.agency_my_address.as_ref(),
            Self::Member(_) => options.cluster_my_address.as_ref(),
        }
    }
}

/// Configuration that agents, DB-servers and coordinators have in common.
struct ServerSetup {
    listener: TcpListener,
    /// The endpoint at which other servers reach this one.
    endpoint: String,
    authentication: Option<JwtSecrets>,
    certificate: Option<ServerCertificate>,
    log: LogControl,
}

/// Sets up the process and runs the server, unless an option such as `--version` ends it earlier. `ignored` has the
/// names of the given options that have no effect on the emulator.
fn serve(options: &ArangodOptions, ignored: &[String]) -> StartupResult<()> {
    if options.version {
        output::write(&version_text());
        return Ok(());
    }
    if options.version_json {
        let mut details = BTreeMap::from(VERSION_DETAILS);
        details.insert("version", ARANGODB_VERSION);
        output::write(&format!("{}\n", serde_json::json!(details)));
        return Ok(());
    }

    let role = ArangodRole::from_options(options)?;
    if options.check_configuration {
        return Ok(());
    }

    let setup = setup(options, &role)?;
    prepare_process(options)?;
    if !ignored.is_empty() {
        tracing::info!("the emulator ignores these options: {}", ignored.join(", "));
    }

    if options.auto_upgrade || options.check_version {
        // The starter and the operator wait for this exit before they start the server again.
        let option = if options.auto_upgrade {
            "auto-upgrade"
        } else {
            "check-version"
        };
        tracing::info!("the data is up to date: restart the server without --database.{option}");
        return Ok(());
    }

    stop_with_parent();
    match role {
        ArangodRole::Agent => agent(options, setup).run()?,
        ArangodRole::Member(role) => member_process(options, role, setup).run()?,
    }
    Ok(())
}

const PID_FILE: OutputKind = OutputKind {
    noun: "a file with a process id",
    matches: |start| start.trim().parse::<u32>().is_ok(),
};

/// Applies `--daemon`, `--uid`, `--gid` and `--pid-file`. It may fork, so it has to run before the first thread starts.
fn prepare_process(options: &ArangodOptions) -> StartupResult<()> {
    let cannot_write = |path: &Path| context(format!("cannot write --pid-file '{}'", path.display()));
    // A daemon has no terminal on which it could report this.
    if let Some(path) = &options.pid_file {
        PID_FILE.check(path).map_err(cannot_write(path))?;
    }

    if options.daemon {
        move_to_background()?;
    }
    privileges::switch_user(options.uid.as_deref(), options.gid.as_deref())?;
    if let Some(path) = &options.pid_file {
        let written = PID_FILE.write(path, format!("{}\n", std::process::id()));
        written.map_err(cannot_write(path))?;
    }
    Ok(())
}

/// Starts recording unsupported features, beginning with the ignored options. A cluster that runs this server as a
/// process reads the record from the directory that it has assigned to the server.
fn unsupported_recorder(options: &ArangodOptions) -> UnsupportedRecorder {
    let recorder = match std::env::var_os("ARANGODB_SERVER_DIR") {
        Some(folder) => UnsupportedRecorder::in_folder(folder.into()),
        None => UnsupportedRecorder::default(),
    };
    for name in &options.unsupported {
        recorder.activate(&format!("the server option --{name}"));
    }
    recorder
}

/// Does everything that must happen before privileges are dropped: starts the log, reads the secrets, binds the port.
fn setup(options: &ArangodOptions, role: &ArangodRole) -> StartupResult<ServerSetup> {
    reject_client_certificates(options)?;
    agencysh_os::open_files::raise_limit();
    let log = log::init(&options.log_level, &options.log_output, options.log_file.as_deref())?;
    let authentication = authentication(options).map_err(context("the secret cannot be used"))?;

    let given = listen_endpoint(&options.server_endpoint);
    let Some((address, tls)) = parse_endpoint(given) else {
        return usage_error(format!(
            "--server.endpoint '{given}' is not an endpoint to listen on, \
             such as tcp://127.0.0.1:8531 or ssl://127.0.0.1:8531"
        ));
    };

    let certificate = if tls {
        Some(read_certificate(options, given)?)
    } else {
        None
    };
    if options.server_endpoint.len() > 1 {
        tracing::warn!("the emulator listens on one endpoint only: {given}");
    }

    let listen_error = |source| ListenError(address.to_owned(), source);
    let listener = agencysh_os::port_reservation::listen(address).map_err(listen_error)?;
    let bound = listener.local_addr().map_err(listen_error)?;
    if certificate.is_none() && options.ssl_keyfile.is_some() {
        tracing::info!("--ssl.keyfile is ignored: {given} is not an ssl:// endpoint");
    }

    let endpoint = endpoint_for_peers(role.address(options), given, bound, tls);
    Ok(ServerSetup {
        listener,
        endpoint,
        authentication,
        certificate,
        log,
    })
}

/// Fails if an option asks for the verification of client certificates.
fn reject_client_certificates(options: &ArangodOptions) -> StartupResult<()> {
    let option = if options.ssl_cafile.is_some() {
        "--ssl.cafile"
    } else if options.ssl_require_peer_certificate {
        "--ssl.require-peer-certificate"
    } else {
        return Ok(());
    };
    usage_error(format!(
        "{option} is not supported: the emulator does not verify client certificates"
    ))
}

/// Returns the `configured` endpoint for other servers, or else the address that the server has `bound`. Warns if the
/// configured endpoint differs in TLS from the `given` one, on which the server listens.
fn endpoint_for_peers(configured: Option<&String>, given: &str, bound: SocketAddr, tls: bool) -> String {
    let Some(address) = configured else {
        let scheme = if tls { "ssl" } else { "tcp" };
        return format!("{scheme}://{bound}");
    };
    if parse_endpoint(address).is_some_and(|(_, advertised_tls)| advertised_tls != tls) {
        tracing::warn!(
            "the advertised endpoint {address} and {given} differ in TLS: other servers cannot connect without a proxy"
        );
    }
    address.clone()
}

/// Reads `--ssl.keyfile`, which is required because `endpoint` uses TLS.
fn read_certificate(options: &ArangodOptions, endpoint: &str) -> StartupResult<ServerCertificate> {
    let Some(file) = &options.ssl_keyfile else {
        return usage_error(format!(
            "--server.endpoint '{endpoint}' needs --ssl.keyfile: a PEM file with certificate and private key"
        ));
    };
    Ok(ServerCertificate::from_file(file).map_err(context("--ssl.keyfile cannot be used"))?)
}

/// A server without a database directory keeps its data in memory.
fn storage(options: &ArangodOptions) -> Storage {
    let directory = options.database_directory.clone();
    directory.map_or(Storage::Memory, Storage::Disk)
}

fn agent(options: &ArangodOptions, setup: ServerSetup) -> AgentProcess {
    // The id and the pool are determined at the start.
    let mut config = AgentConfig::new("", setup.endpoint, Vec::new());
    config.storage = storage(options);
    config.authentication = setup.authentication;
    config.certificate = setup.certificate;
    config.min_ping = options.election_timeout_min;
    config.max_ping = options.election_timeout_max;
    config.wait_for_sync = options.wait_for_sync;
    config.compaction = CompactionRule {
        step: options.compaction_step_size,
        keep: options.compaction_keep_size,
    };
    config.log = setup.log;
    config.unsupported = unsupported_recorder(options);
    config.supervision = SupervisionConfig {
        enabled: options.supervision,
        frequency: options.supervision_frequency,
        grace_period: options.supervision_grace_period,
        ok_threshold: options.supervision_ok_threshold,
        expired_servers_grace_period: options.supervision_expired_servers_grace_period,
        delay_add_follower: options.supervision_delay_add_follower,
        delay_failed_follower: options.supervision_delay_failed_follower,
        failed_leader_adds_follower: options.supervision_failed_leader_adds_follower,
    };

    AgentProcess {
        listener: setup.listener,
        peers: options.agency_endpoint.clone(),
        size: options.agency_size,
        recovery_id: options.recovery_id.clone().filter(|id| !id.is_empty()),
        config,
    }
}

/// The accepted JWT secrets, or `None` if authentication is off. The first one is used for signing.
fn authentication(options: &ArangodOptions) -> Result<Option<JwtSecrets>, JwtSecretError> {
    if !options.server_authentication {
        return Ok(None);
    }

    let secrets = if let Some(text) = &options.jwt_secret {
        vec![JwtSecret::new(text.as_bytes())?]
    } else if let Some(file) = &options.jwt_secret_keyfile {
        vec![JwtSecret::from_file(file)?]
    } else if let Some(folder) = &options.jwt_secret_folder {
        JwtSecret::from_folder(folder)?
    } else {
        tracing::warn!(
            "no secret is configured, all requests will be rejected: \
             set --server.jwt-secret-keyfile, or --server.authentication false"
        );
        Vec::new()
    };

    if secrets.first().is_some_and(|active| !active.can_sign()) {
        return Err(JwtSecretError::CannotSign);
    }
    Ok(Some(JwtSecrets::new(secrets)))
}

/// Stops this server when its parent process ends, provided that the parent holds a lock for this purpose.
fn stop_with_parent() {
    let Some(lock) = parent_lock::from_environment() else {
        return;
    };

    let watcher = std::thread::Builder::new().name("parent-watch".to_owned());
    let spawned = watcher.spawn(move || {
        if let Ok(_locked) = parent_lock::lock_after_parent_exit(&lock) {
            tracing::warn!("the parent process has ended: shutting down");
            shut_down();
        }
    });
    if let Err(error) = spawned {
        tracing::warn!("this server may outlive its parent process: {error}");
    }
}

/// Starts an orderly shutdown, and exits if it takes too long: the shutdown may wait for servers that have also ended.
fn shut_down() -> ! {
    let _ = nix::sys::signal::raise(nix::sys::signal::Signal::SIGTERM);
    std::thread::sleep(SHUTDOWN_TIMEOUT);
    crate::console::interrupt::exit_now(ExitCode::FAILED)
}

/// Host with port of an endpoint, and whether it uses TLS. Accepts `tcp://` and `ssl://`, optionally with the prefix
/// `http+`, and URLs.
fn parse_endpoint(endpoint: &str) -> Option<(&str, bool)> {
    let plain = endpoint.strip_prefix("http+").unwrap_or(endpoint);
    let (scheme, rest) = plain.split_once("://")?;
    let tls = match scheme {
        "tcp" | "http" => false,
        "ssl" | "https" => true,
        _ => return None,
    };
    let address = rest.trim_end_matches('/');
    let (host, port) = address.rsplit_once(':')?;
    if host.is_empty() || port.parse::<u16>().is_err() {
        return None;
    }
    Some((address, tls))
}

/// Returns the last endpoint that has a port. A real arangod listens on all endpoints, including Unix sockets.
fn listen_endpoint(given: &[String]) -> &str {
    let with_port = given.iter().rev().find(|endpoint| parse_endpoint(endpoint).is_some());
    with_port.or(given.last()).map_or("", String::as_str)
}

fn check_member_options(options: &ArangodOptions) -> StartupResult<()> {
    if options.cluster_agency_endpoint.is_empty() {
        return usage_error("a DB-server or coordinator needs --cluster.agency-endpoint, the endpoint of an agent");
    }

    for endpoint in &options.cluster_agency_endpoint {
        check_endpoint("--cluster.agency-endpoint", endpoint)?;
    }
    if let Some(endpoint) = &options.cluster_my_address {
        check_endpoint("--cluster.my-address", endpoint)?;
    }
    if let Some(endpoint) = advertised(options) {
        check_endpoint("--cluster.my-advertised-endpoint", endpoint)?;
    }

    let policy = creation_policy(options);
    if !policy.permits_replication_factor(policy.default_replication_factor) {
        return usage_error(
            "--cluster.default-replication-factor must be between --cluster.min-replication-factor \
             and --cluster.max-replication-factor",
        );
    }
    if !matches!(options.failed_write_concern_status, 403 | 503) {
        return usage_error("--cluster.failed-write-concern-status-code must be 403 or 503");
    }
    Ok(())
}

fn check_endpoint(option: &str, given: &str) -> StartupResult<()> {
    if parse_endpoint(given).is_none() {
        return usage_error(format!(
            "{option} '{given}' is not a server endpoint such as tcp://127.0.0.1:8531"
        ));
    }
    Ok(())
}

fn creation_policy(options: &ArangodOptions) -> CreationPolicy {
    let min_replication_factor = options.min_replication_factor;
    CreationPolicy {
        default_replication_factor: options.default_replication_factor.unwrap_or(min_replication_factor),
        min_replication_factor,
        max_replication_factor: options.max_replication_factor,
        max_number_of_shards: options.max_number_of_shards,
        write_concern: options.write_concern,
        force_one_shard: options.force_one_shard,
        wait_for_sync: options.database_wait_for_sync,
        wait_for_sync_replication: options.create_waits_for_sync_replication,
        default_to_replication2: options.default_replication_version == 2,
        max_databases: options.max_databases.unwrap_or(u64::MAX),
    }
}

/// The endpoint for clients outside the cluster; an empty value counts as unset.
fn advertised(options: &ArangodOptions) -> Option<&String> {
    options
        .cluster_my_advertised_endpoint
        .as_ref()
        .filter(|given| !given.is_empty())
}

fn member_process(options: &ArangodOptions, role: MemberRole, setup: ServerSetup) -> MemberProcess {
    let agency = options.cluster_agency_endpoint.clone();
    let mut config = MemberConfig::new(role, setup.endpoint, agency);
    config.advertised_endpoint = advertised(options).cloned().unwrap_or_default();
    config.storage = storage(options);
    config.authentication = setup.authentication;
    config.certificate = setup.certificate;
    config.log = setup.log;
    config.unsupported = unsupported_recorder(options);
    config.system_replication_factor = options.cluster_system_replication_factor;
    config.creation = creation_policy(options);
    config.early_connections = options.early_connections;
    config.failed_write_concern_status = options.failed_write_concern_status;
    MemberProcess {
        listener: setup.listener,
        config,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn policy(arguments: &str) -> StartupResult<CreationPolicy> {
        let line = format!("--cluster.agency-endpoint tcp://a:1 {arguments}");
        let (options, ignored) = options::parse(line.split_whitespace().map(OsString::from).collect())?;
        assert_eq!(ignored, [""; 0]);
        check_member_options(&options).map(|()| creation_policy(&options))
    }

    #[test]
    fn options_for_new_collections_are_read_and_checked() {
        assert_eq!(policy("").unwrap(), CreationPolicy::default());
        assert_eq!(
            policy("--cluster.min-replication-factor 2")
                .unwrap()
                .default_replication_factor,
            2
        );
        for invalid in [
            "--cluster.min-replication-factor 11",
            "--cluster.default-replication-factor 3 --cluster.max-replication-factor 2",
            "--cluster.write-concern 0",
            "--cluster.failed-write-concern-status-code 500",
            "--database.default-replication-version 3",
        ] {
            assert!(policy(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn of_several_endpoints_one_with_a_port_is_used() {
        let endpoints = ["tcp://a:1", "tcp://a:2", "unix:///x"].map(str::to_owned);
        assert_eq!(listen_endpoint(&endpoints), "tcp://a:2");
        assert_eq!(listen_endpoint(&endpoints[2..]), "unix:///x");
    }

    #[test]
    fn endpoints_to_listen_on_name_scheme_host_and_port() {
        for (text, address, tls) in [
            ("tcp://127.0.0.1:8529", "127.0.0.1:8529", false),
            ("http+ssl://[::]:0/", "[::]:0", true),
            ("https://h:1", "h:1", true),
        ] {
            assert_eq!(parse_endpoint(text), Some((address, tls)), "{text}");
        }
        for text in [
            "",
            "h:1",
            "tcp://h",
            "ssl://:1",
            "tcp://h:70000",
            "unix:///x:1",
            "ftp://h:1",
        ] {
            assert_eq!(parse_endpoint(text), None, "{text}");
        }
    }
}
