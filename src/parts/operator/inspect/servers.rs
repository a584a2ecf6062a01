//! `servers`: the health of agents, DB-servers and coordinators, and what they hold.
//!
//! Each server has two forms: a *record* with all its data for JSON and YAML, and a *row* for the table.

use agencysh_doctor::{ReplicaCounts, ServerHealth, server_health};
use agencysh_model::{AgentState, Agents};
use agencysh_natives::{NativeResult, source_error};
use clap::Args;
use serde_json::{Value as Json, json};

use super::layout::date_and_time;
use super::{CommandContext, ExitCode, SourceArgs};

const AFTER_HELP: &str = "SHARDS and LOGS are the numbers of leaders + followers on a server.

Examples:
  agencysh servers --endpoint http://127.0.0.1:8531
  agencysh servers --role dbserver --format json
  agencysh servers dump.zip

Exit codes:
    0  all listed servers are GOOD
    2  the dump cannot be read
    3  no server can be reached, or the leader's tree cannot be read
    5  a listed server is not GOOD, or the dump has no health records";

const COLUMNS: [&str; 9] = [
    "name", "role", "status", "shards", "logs", "endpoint", "version", "id", "notes",
];

#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct ServersArgs {
    #[command(flatten)]
    source: SourceArgs,
    /// Only servers of this role
    #[arg(short, long, value_parser = ["agent", "dbserver", "coordinator", "single"])]
    role: Vec<String>,
}

pub(super) fn run(context: &CommandContext<'_>, args: &ServersArgs) -> NativeResult<ExitCode> {
    let snapshot = context.source(&args.source)?.checked_snapshot().map_err(source_error)?;
    let is_wanted = |row: &Json| args.role.is_empty() || args.role.iter().any(|role| row["role"] == **role);

    let servers = server_health(&snapshot);
    let agents = &snapshot.agents;
    let agent_records: Vec<Json> = agents.agents.iter().map(|agent| agent_record(agents, agent)).collect();
    let records: Vec<Json> = servers
        .iter()
        .map(|server| json!(server))
        .chain(agent_records.iter().cloned())
        .filter(is_wanted)
        .collect();
    let rows = servers
        .iter()
        .map(server_row)
        .chain(agent_records.into_iter().map(agent_row));
    show_table(context, rows.filter(is_wanted).collect())?;

    // An agent that cannot be reached through a forwarded port may still be working.
    let is_healthy = records
        .iter()
        .all(|record| record["status"] == "GOOD" || record["status"] == "UNKNOWN");
    context.emit(Json::Array(records))?;

    let lacks_agents = snapshot.agents.agents.is_empty() && args.role.iter().any(|role| role == "agent");
    if lacks_agents {
        context.note("the state of the agents is not known; only a dump of agents has it, and only without --at");
    }
    let mut lacks_health = false;
    if args.role != ["agent"] {
        context.note_stale_health(&snapshot);
        lacks_health = context.note_missing(&snapshot, &["Supervision/Health"]);
    }

    let is_known = !lacks_agents && !lacks_health;
    let code = if is_healthy && is_known {
        ExitCode::OK
    } else {
        ExitCode::FINDINGS
    };
    Ok(context.report_gaps(&snapshot.gaps, code))
}

/// Prints the rows, and a legend for those columns of replica counts that appear.
fn show_table(context: &CommandContext<'_>, rows: Vec<Json>) -> NativeResult<()> {
    if rows.is_empty() {
        context.say("no servers");
        return Ok(());
    }

    let count_columns: Vec<String> = ["shards", "logs"]
        .into_iter()
        .filter(|column| rows.iter().any(|row| !row[*column].is_null()))
        .map(str::to_uppercase)
        .collect();
    context.say_table(&COLUMNS, rows)?;
    if context.is_text() && !count_columns.is_empty() {
        context.note(format!("{}: as leader + as follower", count_columns.join(", ")));
    }
    Ok(())
}

/// Leaders and followers, such as `3 + 5`; `None` if there are neither.
fn counts(counts: ReplicaCounts) -> Option<String> {
    if counts.led + counts.followed == 0 {
        return None;
    }
    Some(format!("{} + {}", counts.led, counts.followed))
}

fn server_row(server: &ServerHealth) -> Json {
    let mut notes = Vec::new();
    if let Some(time) = server.since {
        notes.push(format!("since {} UTC", date_and_time(time)));
    }
    notes.extend(server.notes.clone());
    let notes = if notes.is_empty() { None } else { Some(notes.join("; ")) };
    json!({
        "name": server.name, "role": server.role, "status": server.status, "shards": counts(server.shards),
        "logs": counts(server.logs), "endpoint": server.endpoint, "version": server.version, "id": server.id,
        "notes": notes,
    })
}

/// Derives the status of an agent, and a note on it, from its own response. It is GOOD if it leads, or follows the
/// agency's leader.
fn agent_status(agents: &Agents, agent: &AgentState) -> (&'static str, String) {
    if agent.is_unknown() {
        return ("UNKNOWN", "cannot be queried from here".to_owned());
    }
    if let Some(error) = &agent.error {
        return ("BAD", format!("unreachable: {error}"));
    }
    if agent.leading {
        return ("GOOD", "leader".to_owned());
    }
    match &agent.leader_id {
        Some(_) if agent.leader_id == agents.leader_id => ("GOOD", "follower".to_owned()),
        Some(leader) => ("BAD", format!("responds, but follows {leader} without a majority")),
        None => ("BAD", "responds, but knows no leader".to_owned()),
    }
}

/// The record of an agent, which always has exactly one note.
fn agent_record(agents: &Agents, agent: &AgentState) -> Json {
    let (status, note) = agent_status(agents, agent);
    json!({
        "id": agent.id, "name": agent.id, "role": "agent", "status": status, "endpoint": agent.endpoint,
        "version": agent.config.string("/version"), "leading": agent.leading, "term": agent.term,
        "commit_index": agent.commit_index, "notes": [note],
    })
}

/// Turns the result of [`agent_record`] into a row of the table.
fn agent_row(mut record: Json) -> Json {
    let mut notes = record["notes"][0].as_str().unwrap_or_default().to_owned();
    if let Some((term, index)) = record["term"].as_u64().zip(record["commit_index"].as_u64()) {
        notes += &format!("; term {term}, commit index {index}");
    }
    record["notes"] = json!(notes);
    // Agents have no short names, and their ids would make the first column wide.
    record["name"] = json!("-");
    record
}
