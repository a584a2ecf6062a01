//! `dump`: takes dumps and shows their contents.

mod take;

use std::path::{Path, PathBuf};

use agencysh_client::AgencyClient;
use agencysh_client::truncated;
use agencysh_control::RunControl;
use agencysh_dump::{Dump, DumpError, DumpLogEntry, LoggedOperation, check_room_to_convert, dump_log_entries};
use agencysh_model::Gap;
use agencysh_natives::{escape_control_characters, with_causes};
use agencysh_store::{TreeChange, Value as Tree, diff_trees, timestamp};
use clap::{Args, Subcommand, ValueEnum};
use serde_json::{Value, json};

use super::inspect::report_gaps;
use crate::console::args::shared_options::READS_DUMP;
use crate::console::help::examples;
use crate::console::{CommandResult, ExitCode, GlobalOptions, OutputFormat, output};

/// Longest value in a list, in characters.
const MAX_VALUE_CHARS: usize = 200;

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct DumpArgs {
    #[command(subcommand)]
    read: Option<ReadCommand>,
    /// Archive to create, the directory to create it in, or `-` for stdout; the archive must not exist
    /// [default: agencydump_TIME.zip]
    #[arg(long, short, value_name = "FILE|DIR")]
    output: Option<PathBuf>,
    /// Format of the dump
    #[arg(long, value_enum, value_name = "FORMAT", default_value_t)]
    pack: ArchiveFormat,
    /// Reason for taking the dump, which is stored in its manifest
    #[arg(long, value_name = "TEXT", default_value = "on request")]
    reason: String,
    /// Only this agent, by id or name; repeatable
    #[arg(long, value_name = "AGENT")]
    agent: Vec<String>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
enum ArchiveFormat {
    /// A zip archive
    #[default]
    Zip,
    /// One JSON file, compressed
    Gzip,
    /// A directory of JSON files
    Folder,
}

#[derive(Debug, Subcommand)]
enum ReadCommand {
    /// Compare the trees of two dumps; exit code 5 if they differ
    #[command(after_help = examples(&["dump diff before.zip after.zip"]))]
    #[command(add = READS_DUMP)]
    Diff {
        /// The older dump
        before: PathBuf,
        /// The newer dump
        after: PathBuf,
        #[command(flatten)]
        source: AgentOption,
    },
    /// Show the log: time, client and operations of each write
    #[command(after_help = examples(&[
        "dump log dump.zip",
        "dump log dump.zip Supervision/Health",
    ]))]
    #[command(add = READS_DUMP)]
    Log {
        /// The dump
        file: PathBuf,
        /// Only operations on this path; relative to /arango unless it starts with `/`
        #[arg(value_parser = AgencyClient::literal_path)]
        path: Option<String>,
        #[command(flatten)]
        source: AgentOption,
    },
    /// Show the agents in a dump, with their states and errors
    #[command(after_help = examples(&["dump agents dump.zip"]))]
    #[command(add = READS_DUMP)]
    Agents {
        /// The dump
        file: PathBuf,
    },
}

#[derive(Debug, Args)]
struct AgentOption {
    /// Agent whose state and log to show, by id, name, process id or URL [default: the leader]
    #[arg(long, value_name = "AGENT")]
    agent: Option<String>,
}

pub(crate) fn run(options: &GlobalOptions, args: &DumpArgs) -> CommandResult {
    match &args.read {
        None => {
            if !take::is_for_stdout(args) {
                options.check_output_path(args.output.as_deref().unwrap_or(Path::new(".")))?;
            }
            take::run(options, args)
        }
        Some(command) => {
            // Ctrl-C exits immediately, as there is nothing to clean up.
            let control = options.memory_control();
            let shown = show(options, command, &control);
            Ok(shown.unwrap_or_else(|error| report_error(options, &error.or_stop_of(&control))))
        }
    }
}

fn report_error(options: &GlobalOptions, error: &DumpError) -> ExitCode {
    let code = match error {
        DumpError::Stopped(stop) => ExitCode::of_stop(stop),
        DumpError::Client(_) | DumpError::Unwritable { .. } => ExitCode::FAILED,
        _ => ExitCode::USAGE,
    };
    options.fail(&escape_control_characters(&with_causes(error)), code)
}

fn show(options: &GlobalOptions, command: &ReadCommand, control: &RunControl) -> Result<ExitCode, DumpError> {
    let cancel = &control.cancel_check();
    match command {
        ReadCommand::Diff { before, after, source } => {
            let (before, first_gap) = tree(before, source, control)?;
            let (after, second_gap) = tree(after, source, control)?;
            let code = diff(options, &before, &after, control)?;
            Ok(report_gaps(first_gap.iter().chain(&second_gap), code, output::note))
        }
        ReadCommand::Log { file, path, source } => {
            let dump = open(file, control)?;
            let log = dump.log(source.agent.as_deref(), cancel)?;
            let gap = if source.agent.is_none() {
                dump.leader_gap(cancel)?
            } else {
                None
            };
            let code = show_log(
                options,
                &dump_log_entries(&log, path.as_deref().unwrap_or("/")),
                control,
            )?;
            Ok(report_gaps(&gap, code, output::note))
        }
        ReadCommand::Agents { file } => Ok(show_agents(options, &open(file, control)?)),
    }
}

fn open(file: &Path, control: &RunControl) -> Result<Dump, DumpError> {
    let dump = Dump::open(file, &control.cancel_check())?;
    // Opening skips an agent's configuration that it cannot read, for whatever reason.
    control.check()?;
    Ok(dump)
}

fn tree(file: &Path, source: &AgentOption, control: &RunControl) -> Result<(Tree, Option<Gap>), DumpError> {
    open(file, control)?.tree(source.agent.as_deref(), &control.cancel_check())
}

fn diff(options: &GlobalOptions, before: &Tree, after: &Tree, control: &RunControl) -> Result<ExitCode, DumpError> {
    // The comparison fails only if `control` stops it.
    let changes = diff_trees(before, after, &control.cancel_check()).unwrap_or_default();
    control.check()?;

    print_changes(options, &changes, || changes.iter().map(change_line).collect(), control)
}

/// Prints the differences between two trees, as `lines` if the format is text. Any difference is a finding.
pub(crate) fn print_changes(
    options: &GlobalOptions,
    changes: &[TreeChange],
    lines: impl FnOnce() -> Vec<String>,
    control: &RunControl,
) -> Result<ExitCode, DumpError> {
    let rows = if options.format == OutputFormat::Text {
        Value::Null
    } else {
        let values = changes
            .iter()
            .flat_map(|change| change.before.iter().chain(&change.after));
        check_room_to_convert(values, control)?;
        json!(changes)
    };

    let code = output::print_data(options, rows, lines);
    if code == ExitCode::OK && !changes.is_empty() {
        return Ok(ExitCode::FINDINGS);
    }
    Ok(code)
}

fn change_line(change: &TreeChange) -> String {
    let path = &change.path;
    let before = change.before.as_ref().map(short_json);
    let after = change.after.as_ref().map(short_json);
    match (before, after) {
        (Some(before), Some(after)) => format!("changed  {path}: {before} -> {after}"),
        (Some(before), None) => format!("removed  {path}: {before}"),
        (None, after) => format!("added    {path}: {}", after.unwrap_or_default()),
    }
}

/// A value as JSON, truncated.
pub(crate) fn short_json(value: &Tree) -> String {
    // This never fails, because the value is JSON already.
    truncated(&serde_json::to_string(value).unwrap_or_default(), MAX_VALUE_CHARS)
}

fn show_log(options: &GlobalOptions, entries: &[DumpLogEntry], control: &RunControl) -> Result<ExitCode, DumpError> {
    if options.format != OutputFormat::Text {
        let operations = entries.iter().flat_map(|entry| &entry.operations);
        let null = Tree::Null;
        let values = operations.map(|operation| operation.value.as_ref().unwrap_or(&null));
        check_room_to_convert(values, control)?;
    }

    let value = match options.format {
        OutputFormat::Text => Value::Null,
        OutputFormat::Json => entries.iter().map(entry_json).collect(),
        _ => entries.iter().flat_map(operation_rows).collect(),
    };
    let lines = || entries.iter().flat_map(entry_lines).collect();
    Ok(output::print_data(options, value, lines))
}

fn entry_json(entry: &DumpLogEntry) -> Value {
    json!({
        "index": entry.index, "term": entry.term, "time": time(entry),
        "client_id": entry.client_id, "operations": entry.operations,
    })
}

/// A row for each operation, with short values.
fn operation_rows(entry: &DumpLogEntry) -> impl Iterator<Item = Value> {
    entry.operations.iter().map(move |operation| {
        json!({
            "index": entry.index,
            "time": time(entry),
            "client_id": entry.client_id,
            "op": operation.name,
            "path": operation.path,
            "value": operation.value.as_ref().map(short_json),
        })
    })
}

fn time(entry: &DumpLogEntry) -> Option<String> {
    timestamp::format_utc_millis(entry.millis?)
}

fn entry_lines(entry: &DumpLogEntry) -> Vec<String> {
    let client = if entry.client_id.is_empty() {
        "-"
    } else {
        &entry.client_id
    };
    let time = time(entry).unwrap_or_else(|| "-".to_owned());

    let mut lines = vec![format!("{}  {time}  {client}", entry.index)];
    for LoggedOperation { path, name, value } in &entry.operations {
        let value = value.as_ref().map(|value| format!(" {}", short_json(value)));
        lines.push(format!("    {name} {path}{}", value.unwrap_or_default()));
    }
    lines
}

fn show_agents(options: &GlobalOptions, dump: &Dump) -> ExitCode {
    let value = match dump.manifest() {
        Some(manifest) => serde_json::to_value(manifest).unwrap_or_default(),
        None => serde_json::to_value(dump.agents()).unwrap_or_default(),
    };
    output::print_data(options, value, || agent_lines(dump))
}

fn agent_lines(dump: &Dump) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(manifest) = dump.manifest() {
        lines.push(format!("taken {}: {}", manifest.started, manifest.reason));
    }

    for agent in dump.agents() {
        let id = agent.id.as_deref().unwrap_or("-");
        let role = match agent.leader {
            Some(true) => "leader",
            Some(false) => "follower",
            None => "-",
        };
        lines.push(format!(
            "{:<10} {:<9} {role:<8} {id} {}",
            agent.name, agent.state, agent.url
        ));

        lines.extend(agent.skipped.iter().map(|reason| format!("    {reason}")));
        for error in &agent.errors {
            lines.push(format!("    {}: {}", error.file, error.message));
        }
    }
    lines
}
