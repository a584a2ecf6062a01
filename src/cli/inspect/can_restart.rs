//! `can-restart`: whether servers can restart without an outage.

use std::time::Duration;

use agencysh_doctor::words::{listed, names};
use agencysh_doctor::{Verdict, can_restart};
use agencysh_model::{AgentState, Snapshot};
use clap::Args;
use serde_json::json;

use super::{ExitCode, Session, SourceOptions, usage_error};
use crate::client::AgencyClient;
use crate::natives::NativeResult;
use crate::source::Source;

/// Time in which a supervision with the default settings notices that a server has died.
const DETECTION_TIME: Duration = Duration::from_secs(7);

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
pub(in crate::cli) struct CanRestartArgs {
    /// Ids, names, short names or endpoints of the servers and agents, such as all of one machine; a dump file, or `-`
    /// for stdin, may precede or follow them
    #[arg(required = true, value_name = "SERVER")]
    servers: Vec<String>,
    #[command(flatten)]
    source: SourceOptions,
}

pub(super) fn run(session: &Session<'_>, args: &CanRestartArgs) -> NativeResult<ExitCode> {
    let (source, given) = args.source.split(&args.servers);
    let given: &[String] = &given.iter().map(|name| session.agency_name(name)).collect::<Vec<_>>();
    if given.is_empty() {
        return Err(usage_error("arguments", "name at least one server"));
    }

    let source = session.source(&source)?;
    let snapshot = source.snapshot()?;

    let mut ids = Vec::new();
    for name in given {
        let agent = snapshot
            .agents
            .agents
            .iter()
            .find(|agent| [&agent.id, &agent.endpoint].contains(&name));
        match agent
            .map(|agent| &*agent.id)
            .or_else(|| snapshot.tree.find_server(name).map(|server| server.id))
        {
            Some(id) => ids.push(id),
            // It may be in the part that was not read.
            None if !snapshot.tree.is_whole() && snapshot.tree.known_servers().is_empty() => ids.push(name),
            None => {
                let servers = snapshot.tree.known_servers().into_iter().map(|server| server.name());
                let known: Vec<&str> = servers
                    .chain(snapshot.agents.agents.iter().map(|agent| &*agent.id))
                    .collect();
                session.note(&format!(
                    "unknown server '{name}', expected one of {}",
                    known.join(", ")
                ));
                return Ok(ExitCode::FAILED);
            }
        }
    }

    let verdict = match &source {
        Source::Dump(_) => recorded_verdict(&snapshot, &ids),
        Source::Live(client) => live_verdict(session, client, &snapshot, &ids)?,
    };
    report(session, &listed(given), &ids, &verdict)?;

    let code = if verdict == Verdict::Yes {
        ExitCode::OK
    } else {
        ExitCode::FINDINGS
    };
    Ok(session.report_gaps(&snapshot.gaps, code))
}

/// The verdict by the tree alone; a tree that may be stale allows no restart.
fn recorded_verdict(snapshot: &Snapshot, ids: &[&str]) -> Verdict {
    match (can_restart(snapshot, ids, &[]), snapshot.gaps.first()) {
        (Verdict::Yes, Some(gap)) => Verdict::Unknown(format!("{} cannot be read", gap.what)),
        (verdict, _) => verdict,
    }
}

/// Asks the servers first: a health record stays `GOOD` for some seconds after its server has died.
fn live_verdict(
    session: &Session<'_>,
    client: &AgencyClient,
    snapshot: &Snapshot,
    ids: &[&str],
) -> NativeResult<Verdict> {
    let agents = &snapshot.agents;
    let is_agent = |id: &&str| agents.agents.iter().any(|agent| agent.id == *id);
    let by_records = recorded_verdict(snapshot, ids);

    // Others notice the death of an agent only when something is written.
    let is_unasked = |agent: &&AgentState| agent.term.is_none() && agent.error.is_none();
    let unasked = agents
        .agents
        .iter()
        .filter(is_unasked)
        .find(|agent| !ids.contains(&&*agent.id));
    if let Some(agent) = unasked.filter(|_| agents.is_indirect && ids.iter().any(is_agent)) {
        let reason = format!(
            "{} cannot be asked from here; give an --endpoint for each agent",
            agent.id
        );
        return Ok(Verdict::Unknown(reason));
    }
    if by_records != Verdict::Yes || ids.iter().all(is_agent) {
        return Ok(by_records);
    }

    let silent = client.silent_servers(&snapshot.tree)?;
    if agents.is_indirect && !silent.is_empty() {
        return verdict_of_supervision(session, client, snapshot, ids);
    }

    for (id, reason) in &silent {
        session.note(&format!(
            "{} counts as GOOD, but does not respond: {reason}",
            names(snapshot, [&**id])
        ));
    }
    let silent: Vec<&str> = silent.iter().map(|(id, _)| &**id).collect();

    // Either it has just died, and its failover is still to come, or nothing can be reached from this machine.
    if let Some(id) = ids.iter().find(|id| silent.contains(id)) {
        return Ok(Verdict::Unknown(format!(
            "{} itself does not respond",
            names(snapshot, [*id])
        )));
    }
    Ok(can_restart(snapshot, ids, &silent))
}

/// Where the addresses of the servers are internal, waits until the supervision would have noticed a death.
fn verdict_of_supervision(
    session: &Session<'_>,
    client: &AgencyClient,
    snapshot: &Snapshot,
    ids: &[&str],
) -> NativeResult<Verdict> {
    let setting = |key: &str| {
        let config = &snapshot.agents.leader()?.config;
        let seconds = config
            .read::<f64>(&format!("/configuration/supervision {key}"))
            .ok()??;
        Duration::try_from_secs_f64(seconds).ok()
    };
    let configured = setting("ok threshold").zip(setting("frequency"));
    let wait = configured.map_or(DETECTION_TIME, |(threshold, round)| {
        threshold.saturating_add(round.saturating_mul(2))
    });

    session.note(&format!(
        "not all servers can be asked from here; waiting {:.0} s for the supervision to check them",
        wait.as_secs_f64()
    ));
    client.deadline().sleep(wait)?;

    let later = client.snapshot(&[])?;
    Ok(match later.gaps.first() {
        Some(gap) => Verdict::Unknown(gap.to_string()),
        None => can_restart(&later, ids, &[]),
    })
}

fn report(session: &Session<'_>, who: &str, ids: &[&str], verdict: &Verdict) -> NativeResult<()> {
    let mut result = json!({ "servers": ids, "can_restart": *verdict == Verdict::Yes, "losses": [], "unknown": null });
    match verdict {
        Verdict::Yes => session.say(&format!("{who} can restart")),
        Verdict::No(obstacles) => {
            session.say(&format!("{who} cannot restart without an outage:"));
            session.say_some(
                obstacles.iter().map(|obstacle| format!("  {}", obstacle.explanation)),
                "obstacles",
            );
            result["losses"] = json!(obstacles);
        }

        Verdict::Unknown(reason) => {
            session.say_wrapped(&format!("no verdict about a restart of {who}: {reason}"), 4);
            result["unknown"] = json!(reason);
        }
    }

    session.emit(result)
}
