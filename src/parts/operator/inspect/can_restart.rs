//! `can-restart`: whether servers can restart without an outage.
//!
//! `agencysh_doctor::can_restart` answers that for a snapshot. This file decides whether the snapshot can be trusted:
//! the agency learns of a crash only after some seconds, and a wrong yes would cause an outage. So the servers of a
//! live cluster are checked first, and whatever cannot be confirmed turns a yes into "unknown".

use std::time::Duration;

use agencysh_client::AgencyClient;
use agencysh_doctor::{RestartVerdict, can_restart};
use agencysh_dump::source::Source;
use agencysh_model::words::{listed, names};
use agencysh_model::{Snapshot, advice};
use agencysh_natives::{NativeResult, source_error};
use clap::Args;
use serde_json::json;

use super::{CommandContext, ExitCode, SourceArgs, SourceOptions, usage_error};
use crate::host::kinds;

/// Time in which a supervision with the default settings notices that a server has died.
const DEFAULT_DETECTION_TIME: Duration = Duration::from_secs(7);

const AFTER_HELP: &str = "Examples:
  agencysh can-restart DBServer0001
  agencysh can-restart DBServer0002 Coordinator0002 AGNT-2 --format json
  agencysh can-restart DBServer0001 dump.json

Exit codes:
    0  they can
    1  a server is unknown
    2  the dump cannot be read
    5  they cannot, or there is too little data to tell";

#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct CanRestartArgs {
    /// Ids, names, short names or endpoints of the servers and agents, for example all those on one machine; a dump
    /// file, or `-` for stdin, may precede or follow them
    #[arg(required = true, value_name = "SERVER")]
    servers: Vec<String>,
    #[command(flatten)]
    source: SourceOptions,
}

pub(super) fn run(context: &CommandContext<'_>, args: &CanRestartArgs) -> NativeResult<ExitCode> {
    let (source, given) = SourceArgs::split(&args.source, &args.servers);
    let given: &[String] = &given.iter().map(|name| context.agency_name(name)).collect::<Vec<_>>();
    if given.is_empty() {
        return Err(usage_error(kinds::USAGE_ARGUMENTS, "name at least one server"));
    }

    let source = context.source(&source)?;
    let mut snapshot = source.snapshot().map_err(source_error)?;
    let unchecked = match &source {
        Source::Live(client) => client.check_servers(&mut snapshot)?,
        Source::Dump(_) => Vec::new(),
    };

    let mut ids = Vec::new();
    for name in given {
        let Some(id) = find_id(&snapshot, name) else {
            let known = known_names(&snapshot).join(", ");
            context.note(format!("unknown server '{name}', expected one of {known}"));
            return Ok(ExitCode::FAILED);
        };
        ids.push(id);
    }

    for (id, evidence) in &snapshot.tree.liveness().silent {
        context.note(format!("{} {evidence}", snapshot.tree.server(id).name()));
    }

    let verdict = match &source {
        Source::Dump(_) => recorded_verdict(&snapshot, &ids),
        Source::Live(client) => live_verdict(context, client, &snapshot, &ids, &unchecked)?,
    };
    report(context, &listed(given), &ids, &verdict)?;

    let code = if verdict == RestartVerdict::Yes {
        ExitCode::OK
    } else {
        ExitCode::FINDINGS
    };
    Ok(context.report_gaps(&snapshot.gaps, code))
}

/// The id of an agent or another server.
fn find_id<'a>(snapshot: &'a Snapshot, name: &'a str) -> Option<&'a str> {
    let mut agents = snapshot.agents.agents.iter();
    if let Some(agent) = agents.find(|agent| agent.id == name || agent.endpoint == name) {
        return Some(&agent.id);
    }

    // A host name is ambiguous if an agent shares the host with another server.
    let agents = snapshot.agents.agents.iter();
    let mut on_host = agents.filter(|agent| agencysh_model::is_host_or_pod(name, &agent.id, &agent.endpoint));
    if let Some(agent) = on_host.next() {
        let others = snapshot.tree.known_servers();
        let is_shared = on_host.next().is_some() || others.iter().any(|server| server.runs_on(name));
        return if is_shared { None } else { Some(&agent.id) };
    }

    if let Some(server) = snapshot.tree.find_server(name) {
        return Some(server.id);
    }

    // The server may be in the part of the tree that could not be read.
    let lacks_servers = !snapshot.tree.is_whole() && snapshot.tree.known_servers().is_empty();
    if lacks_servers { Some(name) } else { None }
}

fn known_names(snapshot: &Snapshot) -> Vec<&str> {
    let servers = snapshot.tree.known_servers().into_iter().map(|server| server.name());
    let agents = snapshot.agents.agents.iter().map(|agent| &*agent.id);
    servers.chain(agents).collect()
}

/// Decides from the snapshot alone. If it may be stale, no restart is allowed.
fn recorded_verdict(snapshot: &Snapshot, ids: &[&str]) -> RestartVerdict {
    // The server has only just died, so its failover has not happened yet.
    if let Some(id) = ids.iter().find(|id| snapshot.tree.server(id).probe_failure().is_some()) {
        return RestartVerdict::Unknown(format!("{} itself is down", names(snapshot, [*id])).into());
    }

    match (can_restart(snapshot, ids), snapshot.gaps.first()) {
        (RestartVerdict::Yes, Some(gap)) => RestartVerdict::Unknown(format!("{} cannot be read", gap.what).into()),
        (verdict, _) => verdict,
    }
}

/// Also considers the `unchecked` servers: a health record stays `GOOD` for some seconds after its server has died.
///
/// These are the servers that could be checked neither by a request nor by their heartbeats. They only matter if the
/// records allow the restart, and if it concerns more than agents.
fn live_verdict(
    context: &CommandContext<'_>,
    client: &AgencyClient,
    snapshot: &Snapshot,
    ids: &[&str],
    unchecked: &[String],
) -> NativeResult<RestartVerdict> {
    let agents = &snapshot.agents;
    let is_agent = |id: &&str| agents.agents.iter().any(|agent| agent.id == *id);
    let by_records = recorded_verdict(snapshot, ids);

    // The other agents notice that an agent has died only when something is written.
    let unasked = agents
        .agents
        .iter()
        .find(|agent| agent.term.is_none() && agent.error.is_none() && !ids.contains(&&*agent.id));
    if let Some(agent) = unasked
        && agents.is_indirect
        && ids.iter().any(is_agent)
    {
        let reason = format!(
            "{} cannot be queried from here; give an --endpoint for each agent",
            agent.id
        );
        return Ok(RestartVerdict::Unknown(reason.into()));
    }
    if by_records != RestartVerdict::Yes || ids.iter().all(is_agent) || unchecked.is_empty() {
        return Ok(by_records);
    }

    // The supervision can check them in our place, but not while it is in maintenance.
    let silent = &snapshot.tree.liveness().silent;
    if agents.is_indirect && silent.is_empty() && !snapshot.tree.maintenance(snapshot.now).is_active() {
        return verdict_of_supervision(context, client, snapshot, ids);
    }
    Ok(RestartVerdict::Unknown(
        format!(
            "{} cannot be queried from here, and no heartbeats can be read; try again at the leading agent",
            names(snapshot, unchecked.iter().map(String::as_str))
        )
        .into(),
    ))
}

/// If neither the servers nor their heartbeats can be reached, waits until the supervision would have noticed a crash.
fn verdict_of_supervision(
    context: &CommandContext<'_>,
    client: &AgencyClient,
    snapshot: &Snapshot,
    ids: &[&str],
) -> NativeResult<RestartVerdict> {
    let wait = detection_time(snapshot).unwrap_or(DEFAULT_DETECTION_TIME);
    context.note(format!(
        "not all servers can be queried from here; waiting {:.0} s for the supervision to check them",
        wait.as_secs_f64()
    ));
    client.control().sleep(wait)?;

    let later = Source::Live(client.clone()).snapshot().map_err(source_error)?;
    Ok(match later.gaps.first() {
        Some(gap) => RestartVerdict::Unknown(gap.to_string().into()),
        None => can_restart(&later, ids),
    })
}

/// Time in which the supervision notices that a server has died, according to the settings of the leader.
fn detection_time(snapshot: &Snapshot) -> Option<Duration> {
    let threshold = supervision_setting(snapshot, "ok threshold")?;
    let round = supervision_setting(snapshot, "frequency")?;
    Some(threshold.saturating_add(round.saturating_mul(2)))
}

fn supervision_setting(snapshot: &Snapshot, key: &str) -> Option<Duration> {
    let config = &snapshot.agents.leader()?.config;
    let seconds = config
        .read::<f64>(&format!("/configuration/supervision {key}"))
        .ok()??;
    Duration::try_from_secs_f64(seconds).ok()
}

fn report(context: &CommandContext<'_>, subject: &str, ids: &[&str], verdict: &RestartVerdict) -> NativeResult<()> {
    let mut result =
        json!({ "servers": ids, "can_restart": *verdict == RestartVerdict::Yes, "losses": [], "unknown": null });
    match verdict {
        RestartVerdict::Yes => context.say(format!("{subject} can restart")),
        RestartVerdict::No(blockers) => {
            context.say(format!("{subject} cannot restart without an outage:"));
            context.say_some(
                blockers.iter().map(|blocker| advice!["  ", &blocker.explanation]),
                "obstacles",
            );
            result["losses"] = json!(blockers);
        }

        RestartVerdict::Unknown(reason) => {
            context.say_wrapped(advice![format!("cannot assess a restart of {subject}: "), reason], 4);
            result["unknown"] = json!(reason);
        }
    }

    context.emit(result)
}
