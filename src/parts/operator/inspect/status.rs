//! `status`: is anything unavailable, since when, why, and what to do.
//!
//! The report is the `Overview` of `agencysh_doctor`: a headline, the worst problems, and a summary of the cluster.
//! The agency's log is only read if it is needed to tell when a problem began.

use std::collections::{BTreeMap, HashSet};
use std::io::IsTerminal;
use std::time::Duration;

use agencysh_doctor::{DatedFinding, EventRecorder, Impact, JobSummary, Overview, overview};
use agencysh_dump::source::Source;
use agencysh_model::words::{count, listed, names};
use agencysh_model::{Advice, AgentState, Role, Snapshot, advice, paths};
use agencysh_natives::{NativeResult, source_error};
use clap::Args;
use serde_json::{Value as Json, json};

use super::layout::{DETAIL_INDENT, date_and_time, time_and_age};
use super::{CommandContext, ExitCode, SourceArgs};
use crate::console::output::CLEAR_SCREEN;

const AFTER_HELP: &str = "Examples:
  agencysh status --endpoint http://127.0.0.1:8531
  agencysh status --watch
  agencysh status dump.zip --at 15:09:23

Exit codes:
    0  nothing is unavailable, blocked or degraded
    2  the dump cannot be read
    3  no server can be reached, or the leader's tree cannot be read
    5  problems found, or the dump has only a part of the tree";

/// Maximum number of problems, and of open jobs, to show. `doctor` and `jobs` list all of them.
const MAX_PROBLEMS: usize = 4;
const MAX_JOBS: usize = 3;

/// Width of `supervision  `.
const SUMMARY_INDENT: usize = 13;

const WATCH_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    source: SourceArgs,
    /// Refresh every 2 seconds until Ctrl-C; if the output is a pipe, print only when something has changed
    #[arg(short, long, conflicts_with_all = ["file", "dump", "at"])]
    watch: bool,
}

pub(super) fn run(context: &CommandContext<'_>, args: &StatusArgs) -> NativeResult<ExitCode> {
    let source = context.source(&args.source)?;
    if args.watch {
        return watch(context, &source);
    }

    let snapshot = source.checked_snapshot().map_err(source_error)?;
    let mut overview = overview(&snapshot, &[]);
    if overview.needs_events() {
        overview.date_problems(&snapshot, &record_events(context, &source)?.events());
    }
    show(context, &snapshot, &overview)?;

    let unasked = &snapshot.tree.liveness().unasked;
    if !unasked.is_empty() {
        let coordinators = names(&snapshot, unasked.iter().map(String::as_str));
        context.note(format!(
            "note: cannot tell whether the DB-servers can be reached from {coordinators}, which cannot be queried"
        ));
    }

    let code = if has_problems(&snapshot, &overview) {
        ExitCode::FINDINGS
    } else {
        ExitCode::OK
    };
    Ok(context.report_gaps(&snapshot.gaps, code))
}

fn has_problems(snapshot: &Snapshot, overview: &Overview) -> bool {
    overview.problems.iter().any(DatedFinding::is_harmful) || !snapshot.tree.is_whole()
}

/// Reads the log. If that fails, the start of some problems is shown as unknown, but the report is still valid.
fn record_events(context: &CommandContext<'_>, source: &Source) -> NativeResult<EventRecorder> {
    let mut recorder = EventRecorder::default();
    let read = source.history(&mut |revision| recorder.observe(revision));
    let is_complete = read.is_ok_and(|gap| gap.is_none());
    if !is_complete {
        // An interrupt or the deadline must not be swallowed with the other errors.
        context.run.control.check()?;
        // With a truncated log, a problem could get the start time of an earlier one.
        return Ok(EventRecorder::default());
    }
    Ok(recorder)
}

/// Repeats the report until the run is stopped.
///
/// A terminal is redrawn in every round, so that the ages advance. Other output only gets a report when the
/// `fingerprint` has changed, and only such a change makes it worth reading the log again.
fn watch(context: &CommandContext<'_>, source: &Source) -> NativeResult<ExitCode> {
    let redraws = context.is_text() && std::io::stdout().is_terminal();
    let mut shown = None;
    let mut events = Vec::new();
    loop {
        let read = source.checked_snapshot().map_err(source_error).map(|snapshot| {
            let overview = overview(&snapshot, &[]);
            (snapshot, overview)
        });
        context.run.control.check()?;

        // All errors have the same fingerprint, so that a pipe gets one report for an outage.
        let state = read
            .as_ref()
            .map_or(Json::Null, |(snapshot, overview)| fingerprint(snapshot, overview));
        let is_first = shown.is_none();
        let has_changed = shown.as_ref() != Some(&state);
        shown = Some(state);

        match read {
            // Retrying will not fix a wrong endpoint or password.
            Err(error) if is_first => return Err(error),
            _ if !has_changed && !redraws => {}
            Err(error) => {
                let headline = format!("Cannot tell whether anything is unavailable: {}", error.message());
                begin_report(context, redraws, is_first);
                context.say(&headline);
                context.emit(json!({ "headline": headline, "healthy": false }))?;
            }
            Ok((snapshot, mut overview)) => {
                if has_changed && overview.needs_events() {
                    events = record_events(context, source)?.events().to_vec();
                }
                overview.date_problems(&snapshot, &events);
                begin_report(context, redraws, is_first);
                show(context, &snapshot, &overview)?;
                context.report_gaps(&snapshot.gaps, ExitCode::OK);
            }
        }
        context.run.control.sleep(WATCH_INTERVAL)?;
    }
}

/// Separates a report of `--watch` from the one before it.
fn begin_report(context: &CommandContext<'_>, redraws: bool, is_first: bool) {
    if redraws {
        context.run.write(CLEAR_SCREEN);
    } else if !is_first {
        context.say("");
    }
}

/// The part of the report that is compared to detect a change. It omits ages and log indexes, which always grow.
fn fingerprint(snapshot: &Snapshot, overview: &Overview) -> Json {
    let findings = overview.problems.iter().map(|problem| &problem.finding);
    let findings: Json = findings
        .map(|finding| json!([finding.id, finding.impact, finding.paths]))
        .collect();
    let agents: Json = snapshot.agents.agents.iter().map(|agent| agent.reachable).collect();
    let servers: Json = overview
        .servers
        .iter()
        .map(|server| json!([server.id, server.status]))
        .collect();
    let jobs: Json = open_jobs(overview).map(|job| json!([job.id, job.state])).collect();

    json!([
        overview.headline,
        overview.supervision,
        snapshot.agents.leader_id,
        findings,
        agents,
        servers,
        jobs
    ])
}

fn open_jobs(overview: &Overview) -> impl Iterator<Item = &JobSummary> {
    overview.jobs.iter().filter(|job| job.waiting.is_some())
}

fn show(context: &CommandContext<'_>, snapshot: &Snapshot, overview: &Overview) -> NativeResult<()> {
    if !context.is_text() {
        return context.emit(report(snapshot, overview));
    }
    context.keep_result(|context| show(context, snapshot, overview))?;
    context.say(&overview.headline);

    let harmful = overview.problems.iter().filter(|problem| problem.is_harmful());
    let shown: Vec<&DatedFinding> = harmful.clone().take(MAX_PROBLEMS).collect();
    for problem in &shown {
        context.say("");
        show_problem(context, snapshot, problem);
    }

    let harmful_count = harmful.count();
    let mut others = Vec::new();
    if harmful_count > shown.len() {
        others.push(count(harmful_count - shown.len(), "more problem"));
    }
    if overview.problems.len() > harmful_count {
        others.push(count(overview.problems.len() - harmful_count, "notice"));
    }
    if !others.is_empty() {
        context.say("");
        context.say(advice![listed(others), ": ", Advice::inspection("doctor")]);
    }

    context.say("");
    for SummaryLine { label, text } in summary(snapshot, overview) {
        context.say_wrapped(advice![format!("{label:SUMMARY_INDENT$}"), text], SUMMARY_INDENT + 2);
    }
    Ok(())
}

fn show_problem(context: &CommandContext<'_>, snapshot: &Snapshot, problem: &DatedFinding) {
    let since = match (problem.since, problem.after) {
        (Some(since), _) => time_and_age(snapshot, since),
        (None, Some(after)) => {
            format!(
                "not recorded; after the last event, at {}",
                time_and_age(snapshot, after)
            )
        }
        (None, None) => "unknown".to_owned(),
    };

    // Indent wrapped lines further than the details, or a long name could be mistaken for a detail.
    let finding = &problem.finding;
    let label = format!("{}: ", finding.impact.label());
    context.say_wrapped(format!("{label}{}", finding.consequence), label.len());
    context.say(format!("    since: {since}"));
    context.say_wrapped(format!("    cause: {}", finding.cause), DETAIL_INDENT);
    context.say_wrapped(advice!["    next:  ", &finding.next_step], DETAIL_INDENT);
}

/// A line of the summary below the problems, such as `agents  3 of 3 respond`.
struct SummaryLine {
    label: &'static str,
    text: Advice,
}

impl SummaryLine {
    fn new(label: &'static str, text: impl Into<Advice>) -> Self {
        let text = text.into();
        Self { label, text }
    }
}

/// The lines about the agency, the servers, the collections and the jobs.
fn summary(snapshot: &Snapshot, overview: &Overview) -> Vec<SummaryLine> {
    let mut lines = Vec::new();
    if let Some(time) = overview.time {
        lines.push(SummaryLine::new("as of", format!("{} UTC", date_and_time(time))));
    }

    // A dump of the tree alone has no agents.
    if !snapshot.agents.agents.is_empty() {
        lines.push(SummaryLine::new("leader", leader_line(snapshot)));
        lines.push(SummaryLine::new("agents", agents_line(snapshot)));
    }
    if let Some(state) = &overview.supervision {
        lines.push(SummaryLine::new("supervision", state.clone()));
    }
    for (label, role) in [
        ("DB-servers", Role::DbServer),
        ("coordinators", Role::Coordinator),
        ("servers", Role::Single),
    ] {
        if let Some(text) = servers_line(overview, role) {
            lines.push(SummaryLine::new(label, text));
        }
    }
    if let Some(text) = collections_line(overview) {
        lines.push(SummaryLine::new("collections", text));
    }

    lines.extend(job_lines(overview));
    lines
}

/// A line for each of the first open jobs, and one with the total if there are more.
fn job_lines(overview: &Overview) -> Vec<SummaryLine> {
    let mut lines = Vec::new();
    // Skip sub-jobs, because the line of their parent says what they wait for.
    let open: HashSet<&String> = open_jobs(overview).map(|job| &job.id).collect();
    let mut jobs = open_jobs(overview).filter(|job| !job.parent.as_ref().is_some_and(|id| open.contains(id)));
    for job in jobs.by_ref().take(MAX_JOBS) {
        let reason = job.waiting.as_deref().unwrap_or_default();
        let title = format!("{} {} {}", job.id, job.kind, job.subject);
        lines.push(SummaryLine::new("job", format!("{}: {reason}", title.trim_end())));
    }
    if jobs.next().is_some() {
        lines.push(SummaryLine::new(
            "jobs",
            advice![
                format!("{} are open: ", open_jobs(overview).count()),
                Advice::inspection("jobs")
            ],
        ));
    }
    lines
}

fn leader_line(snapshot: &Snapshot) -> String {
    let mut line = snapshot.agents.leader_id.clone().unwrap_or_else(|| "none".to_owned());
    let progress = snapshot
        .agents
        .leader()
        .and_then(|leader| leader.term.zip(leader.commit_index));
    if let Some((term, index)) = progress {
        line += &format!(", term {term}, commit index {index}");
    }
    line
}

fn agents_line(snapshot: &Snapshot) -> String {
    let agents = &snapshot.agents.agents;

    // Another agent has only old evidence of one that could not be asked. A coordinator asks them all.
    let is_through_agent = agents.iter().any(|agent| agent.term.is_some());
    let is_unasked =
        |agent: &AgentState| agent.is_unknown() || (is_through_agent && agent.reachable && agent.term.is_none());

    let working = agents
        .iter()
        .filter(|agent| agent.reachable && !is_unasked(agent))
        .count();
    let line = format!("{working} of {} respond", agents.len());
    match agents.iter().filter(|agent| is_unasked(agent)).count() {
        0 => line,
        unknown => format!("{line}; {unknown} cannot be queried from here"),
    }
}

fn servers_line(overview: &Overview, role: Role) -> Option<String> {
    let all: Vec<_> = overview
        .servers
        .iter()
        .filter(|server| server.role == Some(role))
        .collect();
    if all.is_empty() {
        return None;
    }

    let others = all.iter().filter(|server| server.status != "GOOD");
    let others: Vec<_> = others
        .map(|server| format!("{} is {}", server.name, server.status))
        .collect();

    let is_stale = overview.supervision.as_ref().is_some_and(|state| state != "running");
    let doubt = if is_stale { " when last checked" } else { "" };
    let mut line = format!("{} of {} GOOD{doubt}", all.len() - others.len(), all.len());
    if !others.is_empty() {
        line += &format!("; {}", listed(others));
    }
    Some(line)
}

fn collections_line(overview: &Overview) -> Option<Advice> {
    let all = &overview.collections;
    if all.is_empty() {
        return None;
    }

    let system = all.iter().filter(|collection| collection.is_system).count();
    let line = format!("{} ({system} system)", all.len());

    let harmed: Vec<_> = harm_counts(overview)
        .iter()
        .map(|(harm, number)| format!("{number} {}", harm.label()))
        .collect();
    if harmed.is_empty() {
        return Some(line.into());
    }
    Some(advice![
        line,
        format!("; {}: ", harmed.join(", ")),
        Advice::inspection("shards")
    ])
}

fn harm_counts(overview: &Overview) -> BTreeMap<Impact, usize> {
    let mut counts = BTreeMap::new();
    for harm in overview.collections.iter().filter_map(|collection| collection.harm) {
        *counts.entry(harm).or_default() += 1;
    }
    counts
}

/// The machine-readable report.
fn report(snapshot: &Snapshot, overview: &Overview) -> Json {
    let mut servers: BTreeMap<&str, BTreeMap<&str, usize>> = BTreeMap::new();
    for server in &overview.servers {
        let role = match server.role {
            Some(Role::DbServer) => "dbservers",
            Some(Role::Single) => "singles",
            _ => "coordinators",
        };
        *servers.entry(role).or_default().entry(&server.status).or_default() += 1;
    }

    let leader = snapshot.agents.leader();
    let time = overview
        .time
        .and_then(|time| time.duration_since(std::time::UNIX_EPOCH).ok());
    json!({
        "headline": overview.headline,
        "healthy": !has_problems(snapshot, overview) && snapshot.gaps.is_empty(),
        "impact": overview.impact,
        "time": time.map(|time| time.as_secs()),
        "problems": overview.problems,
        "gaps": snapshot.gaps,
        "leader": snapshot.agents.leader_id,
        "term": leader.and_then(|leader| leader.term),
        "commit_index": leader.and_then(|leader| leader.commit_index),
        "agents": snapshot.agents.agents,
        "supervision": overview.supervision,
        "plan_version": snapshot.tree.node(paths::PLAN_VERSION).number(),
        "current_version": snapshot.tree.node(paths::CURRENT_VERSION).number(),
        "servers": servers,
        "harmed_collections": harm_counts(overview),
        "open_jobs": open_jobs(overview).collect::<Vec<_>>(),
    })
}
