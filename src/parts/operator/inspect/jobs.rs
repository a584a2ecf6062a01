//! `jobs`: the jobs of the supervision, and why they wait.

use std::collections::HashMap;

use agencysh_doctor::{JobSummary, job_summaries};
use agencysh_model::Snapshot;
use agencysh_model::words::count;
use agencysh_model::{Advice, advice};
use agencysh_natives::{NativeResult, source_error};
use clap::Args;
use serde_json::{Value as Json, json};

use super::layout::{DETAIL_INDENT, date_and_time};
use super::{CommandContext, ExitCode, SourceArgs, SourceOptions};

const AFTER_HELP: &str = "Examples:
  agencysh jobs --state ToDo --state Pending
  agencysh jobs --kind moveShard --server DBServer0001
  agencysh jobs dump.zip 9001

Exit codes:
    0  done
    1  job not found
    2  the dump cannot be read
    3  no server can be reached, or the leader's tree cannot be read
    5  the dump lacks the jobs of a state";

const STATES: [&str; 4] = ["ToDo", "Pending", "Failed", "Finished"];

/// Number of jobs of each state in the text, unless `--limit` is given.
const DEFAULT_LIMIT: usize = 20;

#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct JobsArgs {
    /// Jobs to show in detail; a dump, or `-` for stdin, may precede or follow them
    #[arg(value_name = "ID")]
    arguments: Vec<String>,
    #[command(flatten)]
    source: SourceOptions,
    /// Only jobs in this state
    #[arg(short, long, value_parser = STATES)]
    state: Vec<String>,
    /// Only jobs of this type, such as moveShard
    #[arg(short, long, value_name = "TYPE")]
    kind: Vec<String>,
    /// Only jobs that involve this server
    #[arg(long)]
    server: Option<String>,
    /// Maximum number per state, newest first [default: 20 for text output, otherwise all]
    #[arg(long, value_name = "NUMBER")]
    limit: Option<usize>,
}

pub(super) fn run(context: &CommandContext<'_>, args: &JobsArgs) -> NativeResult<ExitCode> {
    let (source, ids) = SourceArgs::split(&args.source, &args.arguments);
    let snapshot = context.source(&source)?.snapshot().map_err(source_error)?;
    let jobs = job_summaries(&snapshot);

    let code = if ids.is_empty() {
        list(context, &snapshot, jobs, args)?
    } else {
        show_details(context, &snapshot, &jobs, ids)?
    };
    Ok(context.report_gaps(&snapshot.gaps, code))
}

/// Prints the jobs that the options select. The exit code says whether a partial dump may have hidden some.
fn list(
    context: &CommandContext<'_>,
    snapshot: &Snapshot,
    mut jobs: Vec<JobSummary>,
    args: &JobsArgs,
) -> NativeResult<ExitCode> {
    if let Some(name) = &args.server {
        // Old jobs may name a server that has left the cluster.
        let is_named = jobs.iter().any(|job| job.servers.contains(name));
        let id = if is_named {
            name
        } else {
            context.named_server(snapshot, name, None)?.id
        };
        jobs.retain(|job| job.servers.iter().any(|server| server == id));
    }
    jobs.retain(|job| is_wanted(&args.state, &job.state) && is_wanted(&args.kind, &job.kind));

    let matching = jobs.len();
    if let Some(limit) = args.limit {
        truncate_each_state(&mut jobs, limit);
    }
    context.keep_result(|context| context.emit(json!(jobs)))?;

    if context.is_text() {
        truncate_each_state(&mut jobs, args.limit.unwrap_or(DEFAULT_LIMIT));
        show_list(context, &jobs, matching)?;
    } else {
        context.emit(json!(jobs))?;
    }

    let states = STATES.iter().filter(|state| is_wanted(&args.state, state));
    let paths: Vec<String> = states.map(|state| format!("Target/{state}")).collect();
    let paths: Vec<&str> = paths.iter().map(String::as_str).collect();
    let is_incomplete = context.note_missing(snapshot, &paths);
    Ok(if is_incomplete {
        ExitCode::FINDINGS
    } else {
        ExitCode::OK
    })
}

/// Keeps the first `limit` jobs of each state.
fn truncate_each_state(jobs: &mut Vec<JobSummary>, limit: usize) {
    let mut counts = HashMap::new();
    jobs.retain(|job| {
        let number = counts.entry(job.state.clone()).or_insert(0);
        *number += 1;
        *number <= limit
    });
}

/// Returns whether a value matches a repeatable filter option. Every value matches if the option is absent.
fn is_wanted(wanted: &[String], value: &str) -> bool {
    wanted.is_empty() || wanted.iter().any(|choice| choice == value)
}

/// Open jobs get a paragraph each, the others a row. `matching` is the number of jobs before `--limit` was applied.
fn show_list(context: &CommandContext<'_>, jobs: &[JobSummary], matching: usize) -> NativeResult<()> {
    let (open, ended): (Vec<_>, Vec<_>) = jobs.iter().partition(|job| job.waiting.is_some());
    for (position, job) in open.iter().enumerate() {
        show_job(context, job);
        if position + 1 < jobs.len() {
            context.say("");
        }
    }

    if !ended.is_empty() {
        let columns = ["id", "state", "ended_(utc)", "kind", "subject", "reason"];
        context.say_table(&columns, ended.into_iter().map(ended_row).collect())?;
    }

    if matching == 0 {
        context.say("no jobs");
    } else if matching > jobs.len() {
        let older = count(matching - jobs.len(), "older job");
        context.say(format!("and {older}; --limit {matching} shows all"));
    }
    Ok(())
}

fn ended_row(job: &JobSummary) -> Json {
    json!({
        "id": job.id, "state": job.state, "kind": job.kind, "subject": job.subject,
        "ended_(utc)": job.finished.map(date_and_time), "reason": job.reason,
    })
}

fn show_job(context: &CommandContext<'_>, job: &JobSummary) {
    let since = job
        .finished
        .or(job.started)
        .or(job.created)
        .map(|time| format!(" since {} UTC", date_and_time(time)))
        .unwrap_or_default();
    let title = format!("job {}: {} {}", job.id, job.kind, job.subject);
    context.say_wrapped(title.trim_end(), DETAIL_INDENT);
    context.say(format!("    state: {}{since}", job.state));

    show_field(context, "waits:", job.waiting.as_deref());
    show_field(context, "next:", job.next_step.as_ref());
    show_field(context, "cause:", job.reason.as_deref());
}

fn show_field(context: &CommandContext<'_>, label: &str, text: Option<impl Into<Advice>>) {
    if let Some(text) = text {
        context.say_wrapped(advice![format!("    {label:6} "), text], DETAIL_INDENT);
    }
}

/// Prints each of these jobs with its raw entry in `Target`. An unknown id fails the command, but does not end it.
fn show_details(
    context: &CommandContext<'_>,
    snapshot: &Snapshot,
    jobs: &[JobSummary],
    ids: &[String],
) -> NativeResult<ExitCode> {
    // In reverse, so that the first entry remains of a job that is in several states.
    let by_id: HashMap<&String, &JobSummary> = jobs.iter().rev().map(|job| (&job.id, job)).collect();

    let mut code = ExitCode::OK;
    for id in ids {
        let Some(&job) = by_id.get(id) else {
            context.note(format!("job not found: '{id}'"));
            code = ExitCode::FAILED;
            continue;
        };
        let entry = snapshot.tree.node("Target").child(&job.state).child(id).value();
        let entry = entry.map(Json::from).unwrap_or_default();

        show_job(context, job);
        for line in format!("{entry:#}").lines() {
            context.say(line);
        }

        let mut record = json!(job);
        record["job"] = entry;
        context.emit(record)?;
    }

    Ok(code)
}
