//! `cluster`: starts and controls servers as processes.
//!
//! `cluster up` owns the processes, and writes a topology file. The other subcommands find the cluster through that
//! file, and send their requests to the running `cluster up`.

use std::num::NonZeroU16;
use std::path::{Path, PathBuf};
use std::time::Duration;

use agencysh_cluster::processes::{
    ClusterOptions, ControlRequest, ProcessClusterError, ServerRename, ServerStatus, UnexpectedExit, WatchedCluster,
    rename_servers, send_request,
};
use agencysh_cluster::{Action, Cluster, ClusterError, LaunchOptions, Server, ServerOption, State};
use agencysh_control::{RunControl, Stop};
use agencysh_dump::replay::read_tree;
use agencysh_natives::{escape_control_characters, with_causes};
use agencysh_os::atomic_file;
use agencysh_os::{POLL_INTERVAL, poll};
use clap::builder::RangedU64ValueParser;
use clap::{Args, Subcommand};

use crate::console::args::absolute_path;
use crate::console::args::shared_options::{CLUSTER_STATUS, CLUSTER_UP};
use crate::console::help::examples;
use crate::console::output::{self, option_hints};
use crate::console::{CommandFailure, ExitCode, GlobalOptions, parse_seconds};
use crate::host::target_choice::Servers;

/// Timeout for reading the servers' short names. It is short because the agency itself may be under test.
const SHORT_NAME_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// Start a cluster, print `ready: TOPOLOGY` and run until Ctrl-C or `cluster down`
    #[command(after_help = examples(&[
        "cluster up --dbservers 3 --coordinators 1 --topology t.json",
        "cluster up --from dump.zip --topology t.json",
    ]))]
    #[command(add = CLUSTER_UP)]
    Up(UpArgs),
    /// Stop all servers of a cluster
    #[command(after_help = examples(&["cluster down --topology t.json"]))]
    Down,
    /// Show the state of the servers; exit code 5 if one has crashed
    #[command(after_help = examples(&["cluster status --topology t.json"]))]
    #[command(add = CLUSTER_STATUS)]
    Status,
    /// Kill servers with SIGKILL
    #[command(after_help = examples(&["cluster kill dbserver1 agent2 --topology t.json"]))]
    Kill(ServerArgs),
    /// Stop servers gracefully
    #[command(after_help = examples(&["cluster stop coordinator1 --topology t.json"]))]
    Stop(ServerArgs),
    /// Suspend servers: they keep their connections, but do not respond
    #[command(visible_alias = "pause")]
    #[command(after_help = examples(&["cluster suspend dbserver1 --topology t.json"]))]
    Suspend(ServerArgs),
    /// Resume suspended servers
    #[command(after_help = examples(&["cluster resume dbserver1 --topology t.json"]))]
    Resume(ServerArgs),
    /// Restart servers
    #[command(after_help = examples(&["cluster restart DBServer0001 --topology t.json"]))]
    Restart(ServerArgs),
}

#[derive(Debug, Args)]
pub(crate) struct UpArgs {
    /// Number of agents, must be odd
    #[arg(long, value_name = "N", default_value_t = 3)]
    agents: usize,
    /// Number of DB-servers. If there are neither DB-servers nor coordinators, the supervision is off unless you add
    /// `--server-option agency.supervision=true`
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = member_count())]
    dbservers: usize,
    /// Number of coordinators
    #[arg(long, value_name = "N", default_value_t = 0, value_parser = member_count())]
    coordinators: usize,
    /// Binary to start instead of the emulator, such as a real arangod
    #[arg(long, value_name = "PROGRAM")]
    arangod: Option<PathBuf>,
    /// Start the --arangod binary as a single server instead of a cluster
    #[arg(long, requires = "arangod", conflicts_with_all = ["agents", "dbservers", "coordinators", "from"])]
    single: bool,
    /// arangod option for all servers; repeatable
    #[arg(long, value_name = "NAME=VALUE")]
    server_option: Vec<ServerOption>,
    /// Directory for data and logs [default: a temporary one]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// First port [default: free ports]
    #[arg(long, value_name = "PORT")]
    port_base: Option<NonZeroU16>,
    /// Use TLS, with a generated CA and certificate
    #[arg(long)]
    tls: bool,
    /// Initial content of the agency: a dump, or a tree as JSON. The addresses of its servers are moved below
    /// `.copy.invalid`, so that no client of the copy reaches the original
    #[arg(long, value_name = "DUMP")]
    from: Option<PathBuf>,
    /// New id for a server of the dump; repeatable
    #[arg(long, value_name = "OLD=NEW", requires = "from")]
    rename: Vec<ServerRename>,
    /// Time without a heartbeat before a server is considered failed
    #[arg(long, value_name = "SECONDS", default_value = "10", value_parser = parse_seconds)]
    supervision_grace_period: Duration,
    /// Time after a heartbeat during which a server is considered good [default: 5, or half the grace period]
    #[arg(long, value_name = "SECONDS", value_parser = parse_seconds)]
    supervision_ok_threshold: Option<Duration>,
    /// Interval of the supervision
    #[arg(long, value_name = "SECONDS", default_value = "1", value_parser = parse_seconds)]
    supervision_frequency: Duration,
}

/// Maximum number of DB-servers, and of coordinators.
const MAX_MEMBERS: u64 = 100;

fn member_count() -> RangedU64ValueParser<usize> {
    RangedU64ValueParser::new().range(0..=MAX_MEMBERS)
}

#[derive(Debug, Args)]
pub(crate) struct ServerArgs {
    /// Servers, by name (dbserver1), short name (DBServer0001), id or endpoint
    #[arg(required = true)]
    names: Vec<String>,
}

fn process_failure(error: ProcessClusterError) -> CommandFailure {
    let code = match &error {
        ProcessClusterError::NotRunning { .. }
        | ProcessClusterError::NoResponse { .. }
        | ProcessClusterError::NotReady { .. } => ExitCode::UNREACHABLE,
        ProcessClusterError::Topology { .. }
        | ProcessClusterError::NoTopology { .. }
        | ProcessClusterError::TopologyOutput { .. }
        | ProcessClusterError::NoFolder { .. }
        | ProcessClusterError::CopyOfRunning { .. }
        | ProcessClusterError::AgentsMismatch { .. }
        | ProcessClusterError::TlsMismatch { .. }
        | ProcessClusterError::JwtSecret(_) => ExitCode::USAGE,
        ProcessClusterError::Interrupted => ExitCode::INTERRUPTED,
        _ => ExitCode::FAILED,
    };
    (option_hints::append(error.kind(), &with_causes(&error)), code)
}

pub(crate) fn run(options: &GlobalOptions, command: &ClusterCommand) -> ExitCode {
    let result = match command {
        ClusterCommand::Up(up) => start(options, up),
        ClusterCommand::Down => shut_down(options),
        ClusterCommand::Status => status(options),
        ClusterCommand::Kill(servers) => act(options, servers, &Action::KILL),
        ClusterCommand::Stop(servers) => act(options, servers, &Action::Stop),
        ClusterCommand::Suspend(servers) => act(options, servers, &Action::Suspend),
        ClusterCommand::Resume(servers) => act(options, servers, &Action::Resume),
        ClusterCommand::Restart(servers) => act(options, servers, &Action::Restart(Vec::new())),
    };
    result.unwrap_or_else(|(message, code)| options.fail(&message, code))
}

fn usage(problem: String) -> CommandFailure {
    (problem, ExitCode::USAGE)
}

/// The checked options of the cluster to start.
fn launch_options(options: &GlobalOptions, up: &UpArgs) -> Result<LaunchOptions, CommandFailure> {
    let mut launch = LaunchOptions {
        agents: up.agents,
        dbservers: up.dbservers,
        coordinators: up.coordinators,
        arangod: up.arangod.clone(),
        default_program: std::env::current_exe().ok(),
        jwt_secret_file: options.connection.jwt_secret_file.as_deref().map(absolute_path),
        single: up.single,
        tls: up.tls,
        root: up.data.clone(),
        supervision: up.dbservers + up.coordinators > 0,
        supervision_grace_period: Some(up.supervision_grace_period.as_secs_f64()),
        supervision_ok_threshold: up.supervision_ok_threshold.as_ref().map(Duration::as_secs_f64),
        supervision_frequency: Some(up.supervision_frequency.as_secs_f64()),
        wait_for_sync: true,
        ..LaunchOptions::default()
    };
    launch.add_server_options(&up.server_option);
    launch.check().map_err(|error| usage(error.to_string()))?;
    Ok(launch)
}

/// Returns the value of `--port-base`. Fails unless it leaves a port for each server.
fn port_base(up: &UpArgs) -> Result<Option<u16>, CommandFailure> {
    let Some(base) = up.port_base.map(NonZeroU16::get) else {
        return Ok(None);
    };
    let servers = if up.single {
        1
    } else {
        up.agents + up.dbservers + up.coordinators
    };
    let available_ports = usize::from(u16::MAX - base) + 1;
    if available_ports < servers {
        return Err(usage(format!(
            "--port-base {base} leaves no ports for {servers} servers"
        )));
    }
    Ok(Some(base))
}

/// Starts a cluster and watches it until it is stopped.
fn start(options: &GlobalOptions, up: &UpArgs) -> Result<ExitCode, CommandFailure> {
    let launch = launch_options(options, up)?;

    let port_base = port_base(up)?;

    let reading = options.memory_control();
    let contents = up.from.as_deref().map(|dump| read_tree(dump, &reading)).transpose();
    let (contents, gap) = contents.map_err(|error| usage(with_causes(&error)))?.unzip();
    if let Some(gap) = gap.flatten() {
        output::note(&escape_control_characters(&gap.to_string()));
    }
    let contents = contents.map(|tree| rename_servers(tree, &up.rename)).transpose();
    let contents = contents.map_err(|error| usage(format!("--rename: {error}")))?;

    let control = RunControl::after(options.deadline);
    if let Some(waits) = options.shown_waits() {
        control.services().report_waits(waits);
    }
    let handle = control.clone();
    crate::console::interrupt::on_signal(move |_| handle.interrupt());
    let is_expired = || control.check() == Err(Stop::Deadline);

    // A temporary directory is removed at the end.
    let (data, _temporary) = launch.create_root().map_err(process_failure)?;
    let topology = options.connection.announced_topology_file();
    let topology = absolute_path(&topology.unwrap_or_else(|| data.join("topology.json")));
    let cluster_options = ClusterOptions {
        port_base,
        output: None,
        topology: topology.clone(),
        contents,
        ..launch.cluster_options(&data).map_err(process_failure)?
    };

    let started = WatchedCluster::start(cluster_options, &control, Box::new(report_exit));
    let cluster = started.map_err(|error| match error {
        ProcessClusterError::Interrupted if is_expired() => {
            let message = "the deadline has passed while the cluster was starting";
            (message.to_owned(), ExitCode::DEADLINE)
        }
        error => process_failure(error),
    })?;

    // A pipe is never read.
    if !up.single && !atomic_file::is_stream(&topology) {
        output::note(&format!("supervision: {}", describe_supervision(&topology)));
    }
    output::write(&format!("ready: {}\n", topology.display()));

    // Wait for `cluster down`. A signal or the deadline ends the wait, too.
    let _ = control.poll_until(POLL_INTERVAL, poll::FOREVER, || cluster.is_down());
    Ok(if is_expired() { ExitCode::DEADLINE } else { ExitCode::OK })
}

/// Asks the agents whether they supervise the cluster, since `--server-option` may have overridden the default.
fn describe_supervision(topology: &Path) -> &'static str {
    let agency = Cluster::adopt(topology).and_then(|cluster| cluster.agency());
    let config = agency
        .ok()
        .and_then(|agency| agency.config(None).ok())
        .unwrap_or_default();

    match config["configuration"]["supervision"].as_bool() {
        Some(true) => "on",
        Some(false) => "off, so no job runs; --server-option agency.supervision=true turns it on",
        None => "unknown",
    }
}

/// Reports a server that has ended although this cluster did not stop it.
fn report_exit(UnexpectedExit { status, log }: &UnexpectedExit) {
    let ServerStatus {
        server, state, exit, ..
    } = status;
    let process = format!("{} (process {})", server.name, server.pid);
    let exit = exit.unwrap_or_default();
    output::eprintln(&match state {
        State::Crashed => format!("{process} crashed: {exit}; the end of its log:\n{log}"),
        _ => format!("{process} was stopped by another process: {exit}"),
    });
}

fn cluster_failure(error: ClusterError) -> CommandFailure {
    match error {
        ClusterError::Processes(error) => process_failure(error),
        ClusterError::UnknownServer { .. } | ClusterError::Settings(_) => (with_causes(&error), ExitCode::USAGE),
        _ => (
            option_hints::append(error.kind(), &with_causes(&error)),
            ExitCode::FAILED,
        ),
    }
}

fn shut_down(options: &GlobalOptions) -> Result<ExitCode, CommandFailure> {
    let (cluster, _) = attach(options)?;
    cluster.shutdown().map_err(cluster_failure)?;
    Ok(ExitCode::OK)
}

/// The cluster of a `cluster up`, and its topology file.
fn attach(options: &GlobalOptions) -> Result<(Cluster, PathBuf), CommandFailure> {
    let topology = match options.connection.named_servers() {
        Servers::Missing(problem) => return Err(usage(problem)),
        Servers::Topology(_) => options.connection.announced_topology_file(),
        // An endpoint in the file of `-c` outranks AGENCYSH_TOPOLOGY, which may name another cluster.
        _ => None,
    };
    let Some(topology) = topology else {
        return Err(usage("--topology FILE is needed; `cluster up` prints it".to_owned()));
    };

    let cluster = Cluster::adopt(&topology).map_err(cluster_failure)?;
    if !cluster.backend().capabilities().control {
        let source = std::io::ErrorKind::NotFound.into();
        return Err(process_failure(ProcessClusterError::NotRunning { topology, source }));
    }

    let timeout = options.connection.timeout.unwrap_or(SHORT_NAME_TIMEOUT);
    let permissions = options.permissions().map_err(|error| usage(error.to_string()))?;
    let cluster = cluster.with_read_only(permissions.is_read_only());
    Ok((cluster.with_operation_timeout(Some(timeout)), topology))
}

fn act(options: &GlobalOptions, servers: &ServerArgs, action: &Action) -> Result<ExitCode, CommandFailure> {
    let (cluster, topology) = attach(options)?;
    cluster.check_control(action.name()).map_err(cluster_failure)?;
    // All names are checked before the first action.
    let servers: Result<Vec<Server>, _> = servers.names.iter().map(|name| cluster.find(name)).collect();

    // Unlike `Cluster::act`, this does not wait for a restarted server, which may need the next one to become ready.
    for server in servers.map_err(cluster_failure)? {
        let request = ControlRequest::Act {
            server: server.name,
            action: action.clone(),
        };
        send_request(&topology, &request, cluster.control()).map_err(cluster_failure)?;
    }
    Ok(ExitCode::OK)
}

fn status(options: &GlobalOptions) -> Result<ExitCode, CommandFailure> {
    let (cluster, _) = attach(options)?;
    let servers = cluster.servers().map_err(cluster_failure)?;
    let labelled: Vec<(&Server, String)> = servers.iter().zip(cluster.labels(&servers)).collect();

    let rows = labelled
        .iter()
        .map(|(server, label)| status_row(server, label))
        .collect();
    let code = output::print_data(options, rows, || {
        labelled
            .iter()
            .map(|(server, label)| status_line(server, label))
            .collect()
    });

    let has_crashed = servers.iter().any(|server| server.state == State::Crashed);
    Ok(if has_crashed { ExitCode::FINDINGS } else { code })
}

fn status_row(server: &Server, label: &str) -> serde_json::Value {
    serde_json::json!({
        "name": server.name,
        "label": label,
        "role": server.role,
        "state": server.state,
        "pid": server.pid,
        "url": server.url,
        "id": server.id,
        "exit": server.exit,
    })
}

fn status_line(server: &Server, label: &str) -> String {
    let Server { name, state, url, .. } = server;
    let pid = server.pid.unwrap_or_default();
    let id = server.id.as_deref().unwrap_or_default();

    let mut notes = server.exit.map_or_else(String::new, |exit| format!("  {exit}"));
    if label != name {
        notes += &format!("  ({label})");
    }
    format!("{name:<12} {state:<9} {pid:>8}  {url}  {id}{notes}")
}
