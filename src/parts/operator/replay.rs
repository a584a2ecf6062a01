//! `replay`: applies the raft log in a dump again.
//!
//! The result has to equal the tree that the same agent has recorded in the dump. A follower's tree may lag behind its
//! log, and is then compared with a replay that ends at the index of that tree.

use std::path::PathBuf;

use agencysh_control::RunControl;
use agencysh_dump::replay::{RecordedLog, ReplayError, ReplayProblem, ReplayResult};
use agencysh_natives::{escape_control_characters, with_causes};
use agencysh_store::TreeChange;
use clap::Args;
use serde_json::json;

use super::dump::{print_changes, short_json};
use crate::console::{ExitCode, GlobalOptions, output};

#[derive(Debug, Args)]
pub(crate) struct ReplayArgs {
    /// A dump from `agencysh dump`, a response of GET /_api/agency/state, or a file with `log` and `agency`
    dump: PathBuf,
    /// Agent whose log to replay, by id, name, process id or URL [default: the leader]
    #[arg(long, value_name = "AGENT")]
    agent: Option<String>,
    /// Compare with the recorded tree, which is also the default
    #[arg(long)]
    verify: bool,
}

/// Replays a dump; returns exit code 5 if the result differs from the recorded tree.
pub(crate) fn run(options: &GlobalOptions, replay: &ReplayArgs) -> ExitCode {
    try_run(options, replay)
        .unwrap_or_else(|error| options.fail(&escape_control_characters(&with_causes(&error)), ExitCode::USAGE))
}

fn try_run(options: &GlobalOptions, replay: &ReplayArgs) -> Result<ExitCode, ReplayError> {
    let control = options.memory_control();
    let dump = RecordedLog::read(&replay.dump, replay.agent.as_deref(), &control)?;
    let replayed = dump.replay(None)?;
    for failed in &replayed.failed {
        output::note(&format!("entry {} has no effect: {}", failed.index, failed.error));
    }

    match dump.lagging_tree_index() {
        Some(index) => verify_follower(options, &dump, &replayed, index, &control),
        None => verify(options, &dump, &replayed, &control),
    }
}

fn summary(replayed: &ReplayResult) -> String {
    format!("{} entries applied, up to index {}", replayed.entries, replayed.index)
}

/// As [`verify`], for a tree that was recorded at an earlier `index`.
fn verify_follower(
    options: &GlobalOptions,
    dump: &RecordedLog,
    whole: &ReplayResult,
    index: u64,
    control: &RunControl,
) -> Result<ExitCode, ReplayError> {
    if index == 0 {
        let code = output::print_data(options, json!([]), || {
            vec![format!("nothing to compare: {}", summary(whole))]
        });
        output::note("the recorded tree is empty, as that of a follower that started without a snapshot");
        return Ok(code);
    }

    output::note(&format!(
        "the recorded tree is that of index {index}, as at a follower; later entries, up to {}, cannot be verified",
        whole.index
    ));
    verify(options, dump, &dump.replay(Some(index))?, control)
}

/// Prints the differences between the replayed tree and the recorded one.
fn verify(
    options: &GlobalOptions,
    dump: &RecordedLog,
    replayed: &ReplayResult,
    control: &RunControl,
) -> Result<ExitCode, ReplayError> {
    let differences = replayed.differences(dump)?;
    let verdict = match differences.len() {
        0 => format!("equal: {}", summary(replayed)),
        count => format!("{count} differences: {}", summary(replayed)),
    };

    let lines = || differences.iter().map(line).chain([verdict]).collect();
    let printed = print_changes(options, &differences, lines, control);
    printed.map_err(|error| ReplayError::new(&dump.file, ReplayProblem::Dump(error)))
}

fn line(change: &TreeChange) -> String {
    let path = &change.path;
    let recorded = change.before.as_ref().map(short_json);
    let replayed = change.after.as_ref().map(short_json);
    match (recorded, replayed) {
        (Some(recorded), Some(replayed)) => format!("different  {path}: recorded {recorded}, replayed {replayed}"),
        (Some(recorded), None) => format!("missing    {path}: recorded {recorded}"),
        (None, replayed) => format!("additional {path}: replayed {}", replayed.unwrap_or_default()),
    }
}
