//! `can-restart`: whether servers can restart without an outage.

use std::path::{Path, PathBuf};

use agencysh_doctor::words::{listed, names};
use agencysh_doctor::{Verdict, can_restart};
use agencysh_model::Snapshot;
use clap::Args;
use serde_json::json;

use super::{AdminSession, ExitCode, usage_error};
use crate::natives::NativeResult;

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
    /// Ids, names, short names or endpoints of the servers and agents, such as all of one machine; a dump file, or `-` for
    /// stdin, may precede or follow them
    #[arg(required = true, value_name = "SERVER")]
    pub(super) servers: Vec<String>,
    /// Read this dump instead of a live agency
    #[arg(short, long, value_name = "FILE")]
    dump: Option<PathBuf>,
}

/// Returns whether an argument names a dump; names of servers never have these forms.
fn is_dump(argument: &str) -> bool {
    let has_extension = [".json", ".gz", ".zip"].iter().any(|end| argument.ends_with(end));
    argument == "-"
        || has_extension
        || argument.contains(['/', '.']) && Path::new(argument).exists()
}

pub(super) fn run(session: &AdminSession<'_>, args: &CanRestartArgs) -> NativeResult<ExitCode> {
    let (dump, given) = match (&args.dump, &args.servers[..]) {
        (None, [first, others @ ..]) if is_dump(first) => (Some(Path::new(first)), others),
        (None, [others @ .., last]) if is_dump(last) => (Some(Path::new(last)), others),
        (dump, all) => (dump.as_deref(), all),
    };
    if given.is_empty() {
        return Err(usage_error("arguments", "name at least one server"));
    }
    let snapshot = session.snapshot(dump)?;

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
            None if !snapshot.tree.is_whole() && snapshot.tree.known_servers().is_empty() => {
                ids.push(name)
            }
            None => {
                let servers = snapshot.tree.known_servers().into_iter().map(|server| server.name());
                let known: Vec<&str> =
                    servers.chain(snapshot.agents.agents.iter().map(|agent| &*agent.id)).collect();
                session.note(&format!(
                    "unknown server '{name}', expected one of {}",
                    known.join(", ")
                ));
                return Ok(ExitCode::FAILED);
            }
        }
    }

    let verdict = match dump {
        Some(_) => can_restart(&snapshot, &ids, &[]),
        None => live_verdict(session, &snapshot, &ids)?,
    };
    report(session, &listed(given), &ids, &verdict)?;
    Ok(if verdict == Verdict::Yes { ExitCode::OK } else { ExitCode::FINDINGS })
}

/// Asks the servers first: a health record stays `GOOD` for some seconds after its server has died.
fn live_verdict(
    session: &AdminSession<'_>,
    snapshot: &Snapshot,
    ids: &[&str],
) -> NativeResult<Verdict> {
    let by_records = can_restart(snapshot, ids, &[]);
    let are_agents =
        ids.iter().all(|id| snapshot.agents.agents.iter().any(|agent| agent.id == *id));
    if by_records != Verdict::Yes || are_agents {
        return Ok(by_records);
    }

    let silent = session.client()?.silent_servers(&snapshot.tree)?;
    for (id, reason) in &silent {
        session.note(&format!(
            "{} counts as GOOD, but does not respond: {reason}",
            names(snapshot, [&**id])
        ));
    }
    let silent: Vec<&str> = silent.iter().map(|(id, _)| &**id).collect();

    // Either it has just died, and its failover is still to come, or nothing can be reached from this machine.
    if let Some(id) = ids.iter().find(|id| silent.contains(id)) {
        return Ok(Verdict::Unknown(format!("{} itself does not respond", names(snapshot, [*id]))));
    }
    Ok(can_restart(snapshot, ids, &silent))
}

fn report(
    session: &AdminSession<'_>,
    who: &str,
    ids: &[&str],
    verdict: &Verdict,
) -> NativeResult<()> {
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
