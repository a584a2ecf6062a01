//! Options of arangod: those that the emulator supports, and those that it ignores.
//!
//! An ignored option is also recorded as an unsupported feature, since a test may rely on its effect. The exceptions
//! are listed in `ROUTINE_OPTIONS` and `LOG_FORMAT_OPTIONS`.

use std::any::TypeId;
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use clap::builder::BoolishValueParser;
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, Args, Command, FromArgMatches, value_parser};

use super::StartupResult;
use super::arguments::{OptionNames, normalize_args};
use crate::console::args::origins::OptionOrigins;
use crate::console::args::seconds::parse_seconds;
use crate::console::args::values::ValueKind;

/// The options of arangod, one per line. The first line describes the table.
const KNOWN_OPTIONS: &str = include_str!("known_options.txt");

/// Ignored options that are not reported as unsupported, because harnesses pass them to every server. They tune the
/// server, or permit a feature that is reported when it is used. If a value is listed, any other value is reported.
const ROUTINE_OPTIONS: &[(&str, Option<&str>)] = &[
    ("dump-env", None),
    ("foxx.allow-install-from-remote", Some("true")),
    ("foxx.force-update-on-startup", Some("true")),
    ("foxx.queues", None),
    ("http.compress-response-threshold", None),
    ("http.trusted-origin", Some("all")),
    ("javascript.allow-admin-execute", Some("true")),
    ("javascript.allow-external-process-control", Some("true")),
    ("javascript.allow-port-testing", Some("true")),
    ("javascript.app-path", None),
    ("javascript.copy-installation", Some("false")),
    ("javascript.module-directory", None),
    ("javascript.startup-directory", None),
    ("network.compress-request-threshold", None),
    ("network.compression-method", None),
    ("rocksdb.block-cache-jemalloc-allocator", None),
    ("server.allow-use-database", Some("true")),
    ("server.telemetrics-api", Some("false")),
    ("temp.intermediate-results-path", None),
    ("temp.path", None),
];

/// Ignored options that are not reported as unsupported, because they only change how log lines look or are written.
const LOG_FORMAT_OPTIONS: &[&str] = &[
    "log.color",
    "log.escape",
    "log.escape-control-chars",
    "log.escape-unicode-chars",
    "log.force-direct",
    "log.foreground-tty",
    "log.hostname",
    "log.ids",
    "log.line-number",
    "log.max-entry-length",
    "log.max-queued-entries",
    "log.prefix",
    "log.process",
    "log.request-parameters",
    "log.role",
    "log.shorten-filenames",
    "log.structured-param",
    "log.thread",
    "log.thread-name",
    "log.time-format",
    "log.tty",
    "log.use-json-format",
    "log.use-local-time",
    "log.use-microtime",
];

/// Supported options, with arangod's names.
#[derive(Debug, Clone, Args)]
pub(super) struct ArangodOptions {
    /// The names of the ignored options that are not routine.
    #[arg(skip)]
    pub(super) unsupported: Vec<String>,
    /// How the options were written.
    #[arg(skip)]
    pub(super) origins: OptionOrigins,
    /// Run an agent
    #[arg(long = "agency.activate")]
    pub(super) agency_activate: bool,
    /// Number of agents in the agency
    #[arg(long = "agency.size", value_name = "N", default_value_t = 1)]
    pub(super) agency_size: usize,
    /// Endpoint of an agent; repeatable
    #[arg(long = "agency.endpoint", value_name = "ENDPOINT")]
    pub(super) agency_endpoint: Vec<String>,
    /// Endpoint for other agents [default: --server.endpoint]
    #[arg(long = "agency.my-address", value_name = "ENDPOINT")]
    pub(super) agency_my_address: Option<String>,
    /// Id to use if the data directory is empty, so that an agent that has lost its data can return with its old id
    #[arg(long = "agency.disaster-recovery-id", value_name = "ID")]
    pub(super) recovery_id: Option<String>,
    /// Minimum election timeout
    #[arg(long = "agency.election-timeout-min", value_name = "SECONDS", default_value = "1")]
    #[arg(value_parser = parse_seconds)]
    pub(super) election_timeout_min: Duration,
    /// Maximum election timeout
    #[arg(long = "agency.election-timeout-max", value_name = "SECONDS", default_value = "5")]
    #[arg(value_parser = parse_seconds)]
    pub(super) election_timeout_max: Duration,
    /// Limit the size of transaction batches as if the agent waited for its disk
    #[arg(long = "agency.wait-for-sync", default_value = "true")]
    pub(super) wait_for_sync: bool,
    /// Number of log entries between snapshots
    #[arg(long = "agency.compaction-step-size", value_name = "N", default_value_t = 1000)]
    pub(super) compaction_step_size: u64,
    /// Number of log entries retained before a snapshot
    #[arg(long = "agency.compaction-keep-size", value_name = "N", default_value_t = 50_000)]
    pub(super) compaction_keep_size: u64,
    /// Run the supervision
    #[arg(long = "agency.supervision")]
    pub(super) supervision: bool,
    /// Interval of the supervision
    #[arg(long = "agency.supervision-frequency", value_name = "SECONDS", default_value_t = 1.0)]
    pub(super) supervision_frequency: f64,
    /// Time without a heartbeat before a server is considered failed
    #[arg(long = "agency.supervision-grace-period", value_name = "SECONDS")]
    #[arg(default_value_t = 10.0)]
    pub(super) supervision_grace_period: f64,
    /// Time after a heartbeat during which a server is considered good
    #[arg(
        long = "agency.supervision-ok-threshold",
        value_name = "SECONDS",
        default_value_t = 5.0
    )]
    pub(super) supervision_ok_threshold: f64,
    /// Time until a removed server is forgotten
    #[arg(long = "agency.supervision-expired-servers-grace-period", value_name = "SECONDS")]
    #[arg(default_value_t = 3600.0)]
    pub(super) supervision_expired_servers_grace_period: f64,
    /// Delay before a missing follower is added
    #[arg(long = "agency.supervision-delay-add-follower", value_name = "SECONDS")]
    #[arg(default_value_t = 0)]
    pub(super) supervision_delay_add_follower: u64,
    /// Delay before a failed follower is replaced
    #[arg(long = "agency.supervision-delay-failed-follower", value_name = "SECONDS")]
    #[arg(default_value_t = 0)]
    pub(super) supervision_delay_failed_follower: u64,
    /// Add a follower when a failed leader is replaced
    #[arg(long = "agency.supervision-failed-leader-adds-follower", default_value = "true")]
    pub(super) supervision_failed_leader_adds_follower: bool,
    /// Role of a server other than an agent: DBSERVER (or PRIMARY), or COORDINATOR
    #[arg(long = "cluster.my-role", value_name = "ROLE")]
    pub(super) cluster_my_role: Option<String>,
    /// Endpoint for other servers [default: --server.endpoint]
    #[arg(long = "cluster.my-address", value_name = "ENDPOINT")]
    pub(super) cluster_my_address: Option<String>,
    /// Endpoint for clients outside the cluster
    #[arg(long = "cluster.my-advertised-endpoint", value_name = "ENDPOINT")]
    pub(super) cluster_my_advertised_endpoint: Option<String>,
    /// Endpoint of an agent; one is enough, repeatable
    #[arg(long = "cluster.agency-endpoint", value_name = "ENDPOINT")]
    pub(super) cluster_agency_endpoint: Vec<String>,
    /// Replicas of the system collections; a new cluster waits for as many DB-servers [default: 2, or 1
    /// with a single DB-server]
    #[arg(long = "cluster.system-replication-factor", value_name = "N")]
    pub(super) cluster_system_replication_factor: Option<usize>,
    /// Replication factor of new databases and of new collections in _system [default: the minimum]
    #[arg(long = "cluster.default-replication-factor", value_name = "N")]
    pub(super) default_replication_factor: Option<u64>,
    /// Smallest replication factor of new databases and collections
    #[arg(long = "cluster.min-replication-factor", value_name = "N", default_value_t = 1)]
    #[arg(value_parser = value_parser!(u64).range(1..))]
    pub(super) min_replication_factor: u64,
    /// Largest replication factor of new databases and collections; 0 for no limit
    #[arg(long = "cluster.max-replication-factor", value_name = "N", default_value_t = 10)]
    pub(super) max_replication_factor: u64,
    /// Largest number of shards of a new collection; 0 for the emulator's limit of 10000
    #[arg(long = "cluster.max-number-of-shards", value_name = "N", default_value_t = 1000)]
    pub(super) max_number_of_shards: u64,
    /// Write concern of new databases and of new collections in _system
    #[arg(long = "cluster.write-concern", value_name = "N", default_value_t = 1)]
    #[arg(value_parser = value_parser!(u64).range(1..))]
    pub(super) write_concern: u64,
    /// HTTP status of a write while too few replicas are in sync: 403 or 503
    #[arg(long = "cluster.failed-write-concern-status-code", value_name = "STATUS")]
    #[arg(default_value_t = 403)]
    pub(super) failed_write_concern_status: u16,
    /// Give each new collection one shard, on the servers of the system collections
    #[arg(long = "cluster.force-one-shard")]
    pub(super) force_one_shard: bool,
    /// Make collection creation wait until its followers are in sync
    #[arg(long = "cluster.create-waits-for-sync-replication", default_value = "true")]
    pub(super) create_waits_for_sync_replication: bool,
    /// Endpoint to listen on: tcp://HOST:PORT, or ssl://HOST:PORT for TLS; if repeated, the last one with a port is
    /// used
    #[arg(long = "server.endpoint", value_name = "ENDPOINT")]
    #[arg(default_value = "tcp://127.0.0.1:8529")]
    pub(super) server_endpoint: Vec<String>,
    /// Let a DB-server or coordinator respond while it is still starting
    #[arg(long = "server.early-connections", default_value = "false")]
    pub(super) early_connections: bool,
    /// Require a JWT
    #[arg(long = "server.authentication", default_value = "true")]
    pub(super) server_authentication: bool,
    /// JWT secret; visible in the process list
    #[arg(long = "server.jwt-secret", value_name = "SECRET")]
    #[arg(conflicts_with_all = ["jwt_secret_keyfile", "jwt_secret_folder"])]
    pub(super) jwt_secret: Option<String>,
    /// File with the JWT secret
    #[arg(long = "server.jwt-secret-keyfile", value_name = "FILE")]
    #[arg(conflicts_with = "jwt_secret_folder")]
    pub(super) jwt_secret_keyfile: Option<PathBuf>,
    /// Directory with JWT secrets: the first one signs, all are accepted
    #[arg(long = "server.jwt-secret-folder", value_name = "DIR")]
    pub(super) jwt_secret_folder: Option<PathBuf>,
    /// PEM file with certificate, chain and private key, for an ssl:// endpoint; also --tls.keyfile
    #[arg(long = "ssl.keyfile", value_name = "FILE")]
    pub(super) ssl_keyfile: Option<PathBuf>,
    /// Rejected: client certificates are not verified
    #[arg(long = "ssl.cafile", value_name = "FILE", hide = true)]
    pub(super) ssl_cafile: Option<PathBuf>,
    /// Rejected unless false
    #[arg(long = "ssl.require-peer-certificate", hide = true)]
    pub(super) ssl_require_peer_certificate: bool,
    /// Print the emulated version and exit
    #[arg(long)]
    pub(super) version: bool,
    /// Print the emulated version as JSON and exit
    #[arg(long)]
    pub(super) version_json: bool,
    /// Check the options and exit
    #[arg(long)]
    pub(super) check_configuration: bool,
    /// Change to this user after the port is bound
    #[arg(long, value_name = "USER")]
    pub(super) uid: Option<String>,
    /// Change to this group after the port is bound
    #[arg(long, value_name = "GROUP")]
    pub(super) gid: Option<String>,
    /// Run in the background once the port is bound
    #[arg(long)]
    pub(super) daemon: bool,
    /// Write the process id to this file
    #[arg(long, value_name = "FILE")]
    pub(super) pid_file: Option<PathBuf>,
    /// Data directory [default: none, nothing is persisted]
    #[arg(long = "database.directory", value_name = "DIR")]
    pub(super) database_directory: Option<PathBuf>,
    /// Exit as arangod does after an upgrade; the emulator has nothing to upgrade
    #[arg(long = "database.auto-upgrade")]
    pub(super) auto_upgrade: bool,
    /// Exit as arangod does after checking the data version; the emulator has only one
    #[arg(long = "database.check-version")]
    pub(super) check_version: bool,
    /// Replication version of new databases
    #[arg(long = "database.default-replication-version", value_name = "VERSION")]
    #[arg(default_value_t = 1, value_parser = value_parser!(u8).range(1..=2))]
    pub(super) default_replication_version: u8,
    /// Largest number of databases, including _system [default: no limit]
    #[arg(long = "database.max-databases", value_name = "N")]
    pub(super) max_databases: Option<u64>,
    /// Default of waitForSync for new collections
    #[arg(long = "database.wait-for-sync")]
    pub(super) database_wait_for_sync: bool,
    /// Log level: TOPIC=LEVEL, all=LEVEL, or LEVEL for the topic general
    #[arg(long = "log.level", value_name = "SPEC")]
    pub(super) log_level: Vec<String>,
    /// Log destination: - for stdout, + for stderr or file://PATH, optionally as TOPIC=DEST or DEST;TOPIC=LEVEL,…
    #[arg(long = "log.output", value_name = "DEST", allow_hyphen_values = true)]
    pub(super) log_output: Vec<String>,
    /// Log file [default: stderr]
    #[arg(long = "log.file", value_name = "FILE")]
    pub(super) log_file: Option<PathBuf>,
}

/// Lets a flag have a value, as in `--agency.supervision false`.
fn with_boolean_value(arg: Arg) -> Arg {
    if !matches!(arg.get_action(), ArgAction::SetTrue) {
        return arg;
    }

    let arg = match arg.get_default_values() {
        [] => arg.default_value("false"),
        _ => arg,
    };
    let arg = arg.action(ArgAction::Set).num_args(0..=1).value_name("BOOL");
    arg.value_parser(BoolishValueParser::new())
}

/// The command with the options that the emulator supports.
pub(crate) fn supported_command() -> Command {
    let configuration = Arg::new("configuration")
        .short('c')
        .long("configuration")
        .value_name("FILE")
        .help("Read options from this file; `none` for no file");
    let command = Command::new("agencysh arangod")
        .no_binary_name(true)
        .override_usage("agencysh arangod [OPTIONS] [DATABASE-DIRECTORY]")
        .max_term_width(100)
        .args_override_self(true)
        .arg(configuration);

    ArangodOptions::augment_args(command)
        // This must follow `augment_args`, which sets the description to the doc comment of `ArangodOptions`.
        .about("Run one emulated server: an agent, a DB-server or a coordinator")
        .after_help(crate::console::help::examples(super::EXAMPLES))
        .mut_args(with_boolean_value)
}

/// Derives the kind of a supported option from the type of its field.
fn value_kind(arg: &Arg) -> ValueKind {
    let integers = [
        TypeId::of::<u8>(),
        TypeId::of::<u16>(),
        TypeId::of::<u64>(),
        TypeId::of::<usize>(),
    ];
    let decimals = [TypeId::of::<f64>(), TypeId::of::<Duration>()];
    let parsed = arg.get_value_parser().type_id();

    if parsed == TypeId::of::<bool>() {
        ValueKind::Boolean
    } else if integers.into_iter().any(|integer| parsed == integer) {
        ValueKind::Integer
    } else if decimals.into_iter().any(|decimal| parsed == decimal) {
        ValueKind::Decimal
    } else {
        ValueKind::Text
    }
}

/// Parses the arguments after `arangod`; returns the options and the names of ignored ones.
pub(super) fn parse(args: Vec<OsString>) -> StartupResult<(ArangodOptions, Vec<String>)> {
    let mut command = supported_command();
    let mut names: OptionNames = command
        .get_arguments()
        .filter_map(|arg| Some((arg.get_long()?.to_owned(), value_kind(arg))))
        .collect();

    // arangod's other options are accepted as hidden arguments, so that its command lines work unchanged.
    let mut ignored = Vec::new();
    for line in KNOWN_OPTIONS.lines().skip(1) {
        let (name, kind) = match line.strip_suffix(" flag") {
            Some(name) => (name, ValueKind::Boolean),
            None => (line, ValueKind::Text),
        };
        if !names.contains_key(name) {
            names.insert(name.to_owned(), kind);
            ignored.push(name);
            let argument = Arg::new(name).long(name).action(ArgAction::Append).hide(true);
            command = command.arg(argument.allow_hyphen_values(true));
        }
    }

    let given = normalize_args(args, &names)?;
    let matches = command
        .try_get_matches_from(&given.args)
        .map_err(|error| given.origins.rename_in_error(error))?;
    ignored.retain(|name| matches.value_source(name) == Some(ValueSource::CommandLine));
    let mut ignored: Vec<String> = ignored.into_iter().map(str::to_owned).collect();

    let mut options = ArangodOptions::from_arg_matches(&matches)?;
    for name in &ignored {
        let mut values = matches.get_many::<String>(name).into_iter().flatten();
        if !LOG_FORMAT_OPTIONS.contains(&name.as_str()) && !values.all(|value| is_routine(name, value)) {
            options.unsupported.push(name.clone());
        }
    }

    options.unsupported.extend(given.unlisted.iter().cloned());
    ignored.extend(given.unlisted);
    options.origins = given.origins;
    Ok((options, ignored))
}

fn is_routine(name: &str, value: &str) -> bool {
    ROUTINE_OPTIONS
        .iter()
        .any(|&(routine, usual)| routine == name && usual.is_none_or(|usual| usual == value))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(line: &str) -> StartupResult<(ArangodOptions, Vec<String>)> {
        parse(line.split_whitespace().map(OsString::from).collect())
    }

    #[test]
    fn the_examples_parse() {
        for line in super::super::EXAMPLES {
            let (_, ignored) = parsed(line.strip_prefix("arangod ").unwrap()).unwrap();
            assert!(ignored.is_empty(), "{line}");
        }
    }

    #[test]
    fn options_are_read_in_both_forms() {
        let (options, ignored) = parsed(
            "--agency.activate true --agency.size=3 --agency.endpoint tcp://a:1 --agency.endpoint=tcp://b:2 \
             --server.authentication false --agency.supervision --temp.path /tmp/x --foxx.queues=false \
             --agency.election-timeout-min 0.5 --log.output - --log.output=+;all=error",
        )
        .unwrap();

        assert!(options.agency_activate && options.supervision && !options.server_authentication);
        assert_eq!(options.agency_size, 3);
        assert_eq!(options.agency_endpoint, ["tcp://a:1", "tcp://b:2"]);
        assert_eq!(options.election_timeout_min, Duration::from_millis(500));
        assert_eq!(options.log_output, ["-", "+;all=error"]);
        assert_eq!(ignored, ["foxx.queues", "temp.path"]);
    }

    #[test]
    fn a_routine_option_with_another_value_is_unsupported() {
        let line = "--http.trusted-origin x --query.tracking --server.telemetrics-api false --temp.path /t --log.ids";
        let (options, _) = parsed(line).unwrap();
        assert_eq!(options.unsupported, ["http.trusted-origin", "query.tracking"]);
    }

    #[test]
    fn a_permission_is_routine_but_a_prohibition_is_not() {
        let line = "--javascript.allow-admin-execute true --javascript.allow-port-testing false \
                    --network.compression-method auto";
        assert_eq!(parsed(line).unwrap().0.unsupported, ["javascript.allow-port-testing"]);
    }

    #[test]
    fn numbers_and_placeholders_follow_the_conventions_of_arangod() {
        let line = "--agency.compaction-keep-size 2KiB --agency.size 3#odd --agency.supervision-frequency 0.5#s \
                    --agency.election-timeout-min 2#s --log.file a@PID@.log --server.jwt-secret 1k#2";
        let (options, _) = parsed(line).unwrap();

        assert_eq!((options.compaction_keep_size, options.agency_size), (2048, 3));
        assert_eq!(options.supervision_frequency, 0.5);
        assert_eq!(options.election_timeout_min, Duration::from_secs(2));
        let log_file = PathBuf::from(format!("a{}.log", std::process::id()));
        assert_eq!(options.log_file, Some(log_file));
        assert_eq!(options.jwt_secret.as_deref(), Some("1k#2"));
    }

    #[test]
    fn an_unlisted_option_is_ignored_unless_it_is_a_typo_or_protects() {
        let (options, ignored) = parsed("--rocksdb.invented 3 --brand-new.flag --agency.size 3 data").unwrap();
        assert_eq!(ignored, ["brand-new.flag", "rocksdb.invented"]);
        assert_eq!(options.unsupported, ignored);
        assert_eq!(options.agency_size, 3);
        assert_eq!(options.database_directory, Some(PathBuf::from("data")));

        for name in [
            "--agncy.sise",
            "--ssl.invented",
            "--tls.invented",
            "--server.jwt-invented",
            "--server.authorize-nobody",
            "--invented",
        ] {
            let error = parsed(&format!("{name} 1")).unwrap_err().to_string();
            assert!(error.contains(name), "{error}");
        }
    }

    #[test]
    fn an_unknown_option_names_the_nearest_known_one() {
        let text = parsed("--agency.sizes 3").unwrap_err().to_string();
        assert!(
            text.contains("--agency.sizes") && text.contains("--agency.size"),
            "{text}"
        );
        assert!(parsed("--agency.election-timeout-min 0").is_err());
        assert!(parsed("--server.jwt-secret a --server.jwt-secret-keyfile b").is_err());
    }
}
