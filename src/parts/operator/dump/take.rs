//! Takes a dump.
//!
//! The agents come from the topology file of a running `cluster up`, or are discovered through the given endpoints.
//! An agent that fails does not prevent the dump: the manifest records its errors, and `report` derives the exit code
//! from them.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::time::Duration;

use agencysh_client::{AgencyClient, Agent, ClientOptions};
use agencysh_cluster::Cluster;
use agencysh_control::RunControl;
use agencysh_dump::{
    self as dump, AgentProcessState, CompletedDump, DumpDestination, DumpError, DumpFormat, DumpOptions, DumpTarget,
    Manifest, discover_agents, dump_agency, timestamped_dump_stem,
};

use super::{ArchiveFormat, DumpArgs, report_error};
use crate::console::{CommandResult, ExitCode, GlobalOptions, UsageError, interrupt, output};
use crate::host::Target;

/// Timeout for requesting the agency's member list from an agent that has just responded.
const MEMBERS_TIMEOUT: Duration = Duration::from_secs(1);

pub(super) fn is_for_stdout(args: &DumpArgs) -> bool {
    args.output.as_ref().is_some_and(|path| path.as_os_str() == "-")
}

/// Fails unless the dump is a single file, and stdout can take binary data.
fn check_stdout(format: ArchiveFormat) -> CommandResult<()> {
    if format == ArchiveFormat::Folder {
        return Err(UsageError::Conflict("--output -", "--pack folder"));
    }
    if std::io::stdout().is_terminal() {
        return Err(UsageError::option(
            "--output",
            "stdout is a terminal: redirect it to a file or a pipe",
        ));
    }
    Ok(())
}

pub(super) fn run(options: &GlobalOptions, args: &DumpArgs) -> CommandResult {
    if is_for_stdout(args) {
        check_stdout(args.pack)?;
    }

    let Target::Running { agency, topology, .. } = options.connection.target()? else {
        let needed = "a running agency: --endpoint URL or --topology FILE";
        return Err(UsageError::Needs("dump", needed));
    };
    let known = topology.as_deref().map(topology_agents).unwrap_or_default();
    options.connection.announce_target();

    let dump_options = dump_options(options, args);
    let host = options.offline_host()?;
    let control = host.independent_control();
    interrupt::set_deadline(options.deadline);
    let handle = control.clone();
    interrupt::on_first_ctrl_c(move || handle.interrupt());

    Ok(match take(args, *agency, known, &dump_options, &control) {
        Ok(TakenDump { dump, lacks_leader }) => match report(options, &dump) {
            ExitCode::OK if lacks_leader => ExitCode::UNREACHABLE,
            code => code,
        },
        Err(error) => report_error(options, &error),
    })
}

struct TakenDump {
    dump: CompletedDump,
    /// Whether the leader is missing from the dump because it was unreachable.
    lacks_leader: bool,
}

/// Selects the agents and dumps them. `known` has the agents of the topology; if it is empty, they are discovered.
fn take(
    args: &DumpArgs,
    client: ClientOptions,
    known: Vec<DumpTarget>,
    dump_options: &DumpOptions,
    control: &RunControl,
) -> Result<TakenDump, DumpError> {
    let client = AgencyClient::new(client, control.clone())?;
    client.check_endpoints()?;
    let is_discovered = known.is_empty();
    let mut agents = if is_discovered {
        discover_agents(&client, dump_options.total_timeout)
    } else {
        known
    };

    let is_whole_agency = args.agent.is_empty() && is_discovered;
    let missing = if is_whole_agency {
        agents_out_of_reach(&client, &agents)
    } else {
        Vec::new()
    };
    for agent in &missing {
        note_out_of_reach(agent);
    }
    select_agents(&mut agents, &args.agent)?;

    Ok(TakenDump {
        dump: download(&client, &agents, dump_options, control)?,
        lacks_leader: missing.iter().any(|agent| agent.is_leader),
    })
}

/// Dumps the agents while reporting the progress as a wait.
fn download(
    client: &AgencyClient,
    agents: &[DumpTarget],
    dump_options: &DumpOptions,
    control: &RunControl,
) -> Result<CompletedDump, DumpError> {
    let wait = control.services().begin_wait("the dump");
    let check = || control.check();
    let dump = dump_agency(client, agents, dump_options, &check, &mut |state| {
        control.services().note_seen(|| received_amounts(state))
    });
    drop(wait);
    // The agents were read by other threads, whose log lines are still queued.
    if let Some(log) = control.services().log() {
        log.flush();
    }

    dump
}

fn note_out_of_reach(agent: &Agent) {
    let advice = if agent.is_leader {
        "; it is the leader: forward its port"
    } else {
        ""
    };
    output::note(&format!(
        "{} ({}) is unreachable and missing from the dump{advice}",
        agent.id, agent.endpoint
    ));
}

/// Keeps the agents that `--agent` names, or all of them without that option.
fn select_agents(agents: &mut Vec<DumpTarget>, names: &[String]) -> Result<(), DumpError> {
    for name in names {
        if !agents.iter().any(|agent| has_name(agent, name)) {
            let known = agents.iter().map(|agent| &*agent.name).collect::<Vec<_>>().join(", ");
            return Err(DumpError::UnknownAgent {
                agent: name.clone(),
                known,
            });
        }
    }

    agents.retain(|agent| names.is_empty() || names.iter().any(|name| has_name(agent, name)));
    Ok(())
}

fn has_name(agent: &DumpTarget, name: &str) -> bool {
    agent.name == name || agent.id.as_deref() == Some(name)
}

/// Returns the agents that cannot be dumped because the given endpoints are forwarded ports.
fn agents_out_of_reach(client: &AgencyClient, targets: &[DumpTarget]) -> Vec<Agent> {
    let are_all_given = targets
        .iter()
        .all(|target| target.id.is_some() && client.endpoint_index(&target.url).is_some());
    if !are_all_given {
        return Vec::new();
    }

    let mut agents = client.probe(MEMBERS_TIMEOUT).agents().unwrap_or_default();
    agents.retain(|agent| targets.iter().all(|target| target.id.as_ref() != Some(&agent.id)));
    agents
}

fn dump_options(options: &GlobalOptions, args: &DumpArgs) -> DumpOptions {
    let format = match args.pack {
        ArchiveFormat::Zip => DumpFormat::Zip,
        ArchiveFormat::Gzip => DumpFormat::Gzip,
        ArchiveFormat::Folder => DumpFormat::Folder,
    };
    let destination = match &args.output {
        Some(_) if is_for_stdout(args) => DumpDestination::Memory,
        Some(path) => DumpDestination::of_output(path.clone(), timestamped_dump_stem()),
        None => DumpDestination::Folder {
            folder: PathBuf::new(),
            stem: timestamped_dump_stem(),
        },
    };

    let defaults = DumpOptions::new(destination);
    DumpOptions {
        format,
        reason: args.reason.clone(),
        request_timeout: options.connection.timeout.unwrap_or(defaults.request_timeout),
        total_timeout: options.deadline.unwrap_or(defaults.total_timeout),
        ..defaults
    }
}

/// Prints the dump or its path, and what is missing in it.
fn report(options: &GlobalOptions, dump: &CompletedDump) -> ExitCode {
    let agents = &dump.manifest.agents;
    for agent in agents {
        if let Some(reason) = &agent.skipped {
            output::note(&format!("{} was skipped: {reason}", agent.name));
        }
        for error in &agent.errors {
            output::note(&format!("{}: no {}: {}", agent.name, error.file, error.message));
        }
    }

    // Only a dump for stdout has its content in memory.
    if dump.content.is_empty() {
        let path = dump.archive.display().to_string();
        output::write(&format!("{path}\n"));
        report_failure(options, dump, &path)
    } else {
        output::write_bytes(&dump.content);
        report_failure(options, dump, "the manifest of the dump")
    }
}

/// Prints an error if the dump was cut short or has no data at all, and returns the exit code. The error refers the
/// user to `archive` for the details.
fn report_failure(options: &GlobalOptions, dump: &CompletedDump, archive: &str) -> ExitCode {
    let agents = &dump.manifest.agents;
    let fail = |problem: &str, hint, code| {
        options.reporter().message(&format!("{problem}; see {archive}"), hint);
        code
    };

    let mut errors = agents.iter().flat_map(|agent| &agent.errors);
    let mut files = agents.iter().flat_map(|agent| &agent.files);
    if errors.any(agencysh_dump::ErrorRecord::is_timeout) {
        return fail(
            "the deadline has passed, the dump is incomplete",
            None,
            ExitCode::DEADLINE,
        );
    }

    let has_data = files.any(|file| !file.name.ends_with(".error.json"));
    if has_data {
        return ExitCode::OK;
    }
    if is_unauthorized(&dump.manifest) {
        let hint = "--jwt-secret-file names the agents' secret, --ca-file their CA";
        return fail("authentication failed", Some(hint), ExitCode::UNAUTHORIZED);
    }

    let problem = match dump.responding_agents {
        0 => "no agent responded",
        _ => "no agent returned data",
    };
    fail(problem, None, ExitCode::UNREACHABLE)
}

/// Returns whether all errors concern credentials or certificates.
fn is_unauthorized(manifest: &Manifest) -> bool {
    let mut errors = manifest.agents.iter().flat_map(|agent| &agent.errors).peekable();
    errors.peek().is_some() && errors.all(|error| matches!(error.status, Some(401 | 403)) || error.kind.contains("tls"))
}

/// The agents of a cluster that `cluster up` started, with the states of their processes; empty after shutdown.
fn topology_agents(file: &Path) -> Vec<DumpTarget> {
    Cluster::adopt(file)
        .and_then(|cluster| cluster.dump_targets(MEMBERS_TIMEOUT))
        .unwrap_or_default()
}

/// Says how much each agent has sent so far.
fn received_amounts(progress: dump::DumpProgress<'_>) -> String {
    let agents = progress.agents.iter().zip(progress.received);
    let alive = agents.filter(|(agent, _)| agent.state == AgentProcessState::Alive);
    let parts: Vec<String> = alive
        .map(|(agent, bytes)| format!("{} {}", agent.name, megabytes(*bytes)))
        .collect();
    parts.join(", ")
}

#[allow(clippy::cast_precision_loss, reason = "one digit behind the point is shown")]
fn megabytes(bytes: u64) -> String {
    format!("{:.1} MB", bytes as f64 / 1e6)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn agent(name: &str, state: AgentProcessState) -> DumpTarget {
        DumpTarget {
            name: name.to_owned(),
            state,
            ..DumpTarget::default()
        }
    }

    #[test]
    fn requested_agents_are_shown_with_their_responses() {
        let agents = [
            agent("a", AgentProcessState::Alive),
            agent("b", AgentProcessState::Suspended),
            agent("c", AgentProcessState::Alive),
        ];
        let shown = received_amounts(dump::DumpProgress {
            agents: &agents,
            received: &[1_250_000, 0, 40],
        });
        assert_eq!(shown, "a 1.2 MB, c 0.0 MB");
    }
}
