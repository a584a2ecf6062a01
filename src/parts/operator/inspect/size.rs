//! `size`: what makes an agency large.

use agencysh_doctor::{Subtree, TreeSize, tree_size};
use agencysh_model::words::count;
use agencysh_model::{Snapshot, Tree, advice, paths};
use agencysh_natives::{NativeResult, source_error};
use clap::Args;
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::{CommandContext, ExitCode, SourceArgs};

const AFTER_HELP: &str = "Sizes are those of compact JSON.

Examples:
  agencysh size --endpoint http://127.0.0.1:8531
  agencysh size dump.zip --path Plan/Collections

Exit codes:
    0  done
    1  the path does not exist
    2  the dump cannot be read
    3  no server can be reached, or the leader's tree cannot be read";

/// A subtree gets advice if it makes up at least this percentage of the tree.
const MIN_ADVISED_PERCENT: usize = 10;

/// Size below which a tree needs no advice.
const MIN_ADVISED_BYTES: usize = 1_000_000;

#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct SizeArgs {
    #[command(flatten)]
    source: SourceArgs,
    /// Measure the children of this key
    #[arg(long)]
    path: Option<String>,
    /// Number of subtrees to list
    #[arg(long, value_name = "NUMBER", default_value_t = 12)]
    limit: usize,
}

/// The agency's log, as an agent reports it. Reading the log itself would burden an agency that is too large already.
#[derive(Serialize)]
struct LogLength {
    commit_index: u64,
    /// The entries since the last compaction, plus the older ones that the compaction kept.
    entries: u64,
    keep_size: u64,
}

pub(super) fn run(context: &CommandContext<'_>, args: &SizeArgs) -> NativeResult<ExitCode> {
    let source = context.source(&args.source)?;
    // Read from the root: a snapshot has only the cluster's keys, and the large ones may be elsewhere.
    let (root, gap) = source.read(&["/"]).map_err(source_error)?;
    let Some(mut size) = tree_size(&Tree::new(root), args.path.as_deref()) else {
        context.note(format!("key not found: '{}'", args.path.as_deref().unwrap_or("/")));
        return Ok(context.report_gaps(&gap, ExitCode::FAILED));
    };
    let omitted = size.subtrees.split_off(args.limit.min(size.subtrees.len()));

    // The log is only reported for the whole tree. That takes the states of the agents, so one small key is enough.
    let snapshot = match args.path {
        Some(_) => None,
        None => Some(source.snapshot_of(&[paths::PLAN_VERSION]).map_err(source_error)?),
    };
    let log = snapshot.as_ref().and_then(log_length);

    context.emit(json!({ "bytes": size.bytes, "subtrees": size.subtrees, "log": log }))?;
    context.say(format!(
        "{} has {}",
        args.path.as_deref().unwrap_or("the tree"),
        bytes(size.bytes)
    ));
    match &log {
        Some(log) => show_log(context, log),
        None if args.path.is_none() => context.say("the length of the log is unknown, as no agent has reported it"),
        None => {}
    }
    show_subtrees(context, &size, &omitted)?;

    let gaps = gap.iter().chain(snapshot.iter().flat_map(|snapshot| &snapshot.gaps));
    Ok(context.report_gaps(gaps, ExitCode::OK))
}

/// Estimates the length from the configuration of the leader, or else of any agent that has reported a commit index.
fn log_length(snapshot: &Snapshot) -> Option<LogLength> {
    let agents = &snapshot.agents;
    let agent = agents
        .leader()
        .into_iter()
        .chain(&agents.agents)
        .find(|agent| agent.commit_index.is_some())?;
    let keep_size = agent.config.number("/configuration/compaction keep size")?;
    let first = agent.config.number("/lastCompactionAt")?.saturating_sub(keep_size);
    let commit_index = agent.commit_index?;
    Some(LogLength {
        commit_index,
        entries: commit_index.saturating_sub(first),
        keep_size,
    })
}

fn show_log(context: &CommandContext<'_>, log: &LogLength) {
    let LogLength { entries, keep_size, .. } = log;
    context.say(format!(
        "the log has about {entries} entries; a compaction keeps {keep_size} (--agency.compaction-keep-size)"
    ));
}

fn show_subtrees(context: &CommandContext<'_>, size: &TreeSize, omitted: &[Subtree]) -> NativeResult<()> {
    if !size.subtrees.is_empty() {
        context.say("");
        let columns = ["path", "size", "%", "entries", "largest_child"];
        let rows = size.subtrees.iter().map(|subtree| subtree_row(subtree, size));
        context.say_table(&columns, rows.collect())?;
    }
    if !omitted.is_empty() {
        let rest = bytes(omitted.iter().map(|subtree| subtree.bytes).sum());
        context.say(format!("and {} more with {rest}", omitted.len()));
    }

    if size.bytes >= MIN_ADVISED_BYTES {
        show_advice(context, size);
    }
    Ok(())
}

fn percent(subtree: &Subtree, whole: &TreeSize) -> usize {
    subtree.bytes * 100 / whole.bytes.max(1)
}

fn subtree_row(subtree: &Subtree, whole: &TreeSize) -> Json {
    let entries = match subtree.entries {
        0 => None,
        entries => Some(count(entries, subtree.noun)),
    };
    json!({
        "path": subtree.path, "size": bytes(subtree.bytes), "%": percent(subtree, whole),
        "entries": entries,
        "largest_child": subtree.largest.as_ref().map(|(key, size)| format!("{key} ({})", bytes(*size))),
    })
}

/// Prints the advice for the large subtrees, each text once.
fn show_advice(context: &CommandContext<'_>, size: &TreeSize) {
    let mut given = Vec::new();
    for subtree in &size.subtrees {
        if percent(subtree, size) >= MIN_ADVISED_PERCENT
            && let Some(advice) = &subtree.advice
            && !given.contains(&advice)
        {
            context.say("");
            context.say_wrapped(advice![&subtree.path, ": ", advice], 4);
            given.push(advice);
        }
    }
}

/// Such as `1.5 MB`.
fn bytes(number: usize) -> String {
    let units = [(1e9, "GB"), (1e6, "MB"), (1e3, "kB")];
    match units.into_iter().find(|(size, _)| number as f64 >= *size) {
        Some((size, unit)) => format!("{:.1} {unit}", number as f64 / size),
        None => format!("{number} B"),
    }
}
