//! `replay`: applies the raft log in a dump again.

use std::path::PathBuf;

use agencysh_agency::path::absolute_path;
use agencysh_agency::{TreeChange, timestamp};
use agencysh_dump::replay::{RecordedLog, ReplayError, ReplayResult};
use agencysh_natives::{escape_control_characters, with_causes};
use clap::Args;

use super::dump::short_json;
use super::{ExitCode, GlobalOptions, output};

#[derive(Debug, Args)]
pub(super) struct ReplayArgs {
    /// Dump by `agencysh dump`, response of GET /_api/agency/state, or a file with `log` and `agency`
    dump: PathBuf,
    /// Agent whose log to replay, by id, name, process id or URL [default: the leader]
    #[arg(long, value_name = "AGENT")]
    agent: Option<String>,
    /// Compare with the recorded tree; default without --at and --get
    #[arg(long)]
    verify: bool,
    /// Stop after this log index, or after the last entry up to this time, such as "2026-11-28 11:43:12.5"; UTC without
    /// a time zone
    #[arg(long, value_name = "TIME|INDEX", value_parser = parse_position)]
    at: Option<LogPosition>,
    /// Print the value at a path as JSON; relative to /arango unless it begins with `/`
    #[arg(long, value_name = "PATH")]
    get: Option<String>,
}

#[derive(Debug, Clone, Copy)]
enum LogPosition {
    Index(u64),
    /// Milliseconds since the Unix epoch.
    Time(i64),
}

#[derive(Debug, thiserror::Error)]
#[error("expected an index or a time such as `2026-11-28 11:43:12`")]
struct PositionError;

fn parse_position(text: &str) -> Result<LogPosition, PositionError> {
    let index = text.parse().ok().map(LogPosition::Index);
    let position = index.or_else(|| timestamp::parse_millis(text).map(LogPosition::Time));
    position.ok_or(PositionError)
}

/// Replays a dump; returns exit code 5 if the result differs from the recorded tree.
pub(super) fn run(options: &GlobalOptions, replay: &ReplayArgs) -> ExitCode {
    try_run(replay)
        .unwrap_or_else(|error| options.fail(&escape_control_characters(&with_causes(&error)), ExitCode::USAGE))
}

fn try_run(replay: &ReplayArgs) -> Result<ExitCode, ReplayError> {
    let dump = RecordedLog::read(&replay.dump, replay.agent.as_deref())?;
    let at = match replay.at {
        None => None,
        Some(LogPosition::Index(index)) => Some(index),
        Some(LogPosition::Time(millis)) => Some(dump.index_at_time(millis)?),
    };
    let replayed = dump.replay(at)?;
    for failed in &replayed.failed {
        output::note(&format!("entry {} has no effect: {}", failed.index, failed.error));
    }

    let mut code = ExitCode::OK;
    if let Some(path) = &replay.get {
        code = get(&replayed, path);
    }

    let is_partial = replay.at.is_some() || replay.get.is_some();
    if replay.verify || !is_partial {
        if at.is_none()
            && let Some(index) = dump.lagging_tree_index()
        {
            return Ok(verify_follower(&dump, &replayed, index)?.unwrap_or(code));
        }
        return Ok(verify(&dump, &replayed)?.unwrap_or(code));
    }
    if replay.get.is_none() {
        output::write(&format!("{}\n", summary(&replayed)));
    }
    Ok(code)
}

fn summary(replayed: &ReplayResult) -> String {
    format!("{} entries applied, up to index {}", replayed.entries, replayed.index)
}

fn get(replayed: &ReplayResult, path: &str) -> ExitCode {
    match replayed.store.get(&absolute_path(path)) {
        Some(value) => {
            output::write(&format!("{}\n", output::json_text(&value.into())));
            ExitCode::OK
        }
        None => {
            output::eprintln(&format!("key not found: '{path}'"));
            ExitCode::FAILED
        }
    }
}

/// As [`verify`], for a recorded tree that is that of an earlier `index`.
fn verify_follower(dump: &RecordedLog, whole: &ReplayResult, index: u64) -> Result<Option<ExitCode>, ReplayError> {
    if index == 0 {
        output::write_line(&format!("nothing to compare: {}", summary(whole)));
        output::note("the recorded tree is empty, as that of a follower is before its first compaction");
        return Ok(None);
    }

    output::note(&format!(
        "the recorded tree is that of index {index}, as at a follower; later entries, up to {}, cannot be verified",
        whole.index
    ));
    verify(dump, &dump.replay(Some(index))?)
}

/// Prints the differences; returns an exit code if there are any.
fn verify(dump: &RecordedLog, replayed: &ReplayResult) -> Result<Option<ExitCode>, ReplayError> {
    let differences = replayed.differences(dump)?;
    for difference in &differences {
        output::write_line(&line(difference));
    }

    let summary = summary(replayed);
    if differences.is_empty() {
        output::write(&format!("equal: {summary}\n"));
        return Ok(None);
    }

    output::write(&format!("{} differences: {summary}\n", differences.len()));
    Ok(Some(ExitCode::FINDINGS))
}

fn line(change: &TreeChange) -> String {
    let recorded = change
        .before
        .as_ref()
        .map(|value| format!("recorded {}", short_json(value)));
    let replayed = change
        .after
        .as_ref()
        .map(|value| format!("replayed {}", short_json(value)));
    let kind = match (&recorded, &replayed) {
        (Some(_), None) => "missing",
        (None, _) => "additional",
        _ => "different",
    };

    let sides: Vec<String> = recorded.into_iter().chain(replayed).collect();
    format!("{kind:10} {}: {}", change.path, sides.join(", "))
}
