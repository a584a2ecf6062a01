//! `doctor`: the findings, and their fixes.

use std::collections::{BTreeMap, HashSet};

use agencysh_doctor::{Finding, Severity, diagnose, fix};
use agencysh_dump::source::Source;
use agencysh_model::words::count;
use agencysh_model::{Advice, advice};
use agencysh_natives::{NativeResult, source_error};
use clap::{Args, ValueEnum};
use serde_json::json;

use super::layout::DETAIL_INDENT;
use super::{CommandContext, ExitCode, SourceArgs, usage_error};
use crate::host::kinds;
use crate::parts::operator::admin::change::{ChangeOptions, ChangeOutcome};

const AFTER_HELP: &str = "Examples:
  agencysh doctor --endpoint http://127.0.0.1:8531
  agencysh doctor dump.zip --at 15:09:23
  agencysh doctor --only lock-stale --format json
  agencysh doctor --fix lock-stale

Exit codes:
    0  no problems found; with --fix: all fixed, or only shown with --dry-run
    2  the dump cannot be read
    3  no server can be reached, or the leader's tree cannot be read
    5  problems found, or not fixed
    6  the cluster has changed since it was read; nothing is written";

const DUMP_IS_READ_ONLY: &str = "a dump cannot be repaired: use --fix without DUMP and --at, and with --endpoint of \
    the running agency; to try the fix on a copy, start one with `agencysh cluster up --from DUMP`";

#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct DoctorArgs {
    #[command(flatten)]
    source: SourceArgs,
    /// Minimum severity
    #[arg(long, value_enum, default_value_t = MinimumSeverity::Notice, conflicts_with = "fix")]
    severity: MinimumSeverity,
    /// Only findings with this id
    #[arg(long, value_name = "ID", value_parser = finding_id, conflicts_with = "fix")]
    only: Vec<String>,
    /// Fix the findings with this id in a live agency, after showing the change
    #[arg(long, value_name = "ID", value_parser = finding_id)]
    fix: Vec<String>,
    #[command(flatten)]
    change: ChangeOptions,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum MinimumSeverity {
    Error,
    Warning,
    Notice,
}

impl From<MinimumSeverity> for Severity {
    fn from(severity: MinimumSeverity) -> Self {
        match severity {
            MinimumSeverity::Error => Self::Error,
            MinimumSeverity::Warning => Self::Warning,
            MinimumSeverity::Notice => Self::Notice,
        }
    }
}

fn finding_id(id: &str) -> Result<String, agencysh_doctor_library::UnknownFinding> {
    agencysh_doctor_library::check_finding_id(id).map(|()| id.to_owned())
}

fn as_strs(ids: &[String]) -> Vec<&str> {
    ids.iter().map(String::as_str).collect()
}

pub(super) fn run(context: &CommandContext<'_>, args: &DoctorArgs) -> NativeResult<ExitCode> {
    if !args.fix.is_empty() {
        if args.source.dump().is_some() || args.source.options.at.is_some() {
            return Err(usage_error(kinds::USAGE_FIX, DUMP_IS_READ_ONLY));
        }
        return run_fix(context, &as_strs(&args.fix), &args.change);
    }
    if args.change.yes || args.change.undo.is_some() {
        return Err(usage_error(
            kinds::USAGE_FIX,
            "--yes and --undo need --fix ID; without it, doctor changes nothing",
        ));
    }

    let snapshot = context.source(&args.source)?.checked_snapshot().map_err(source_error)?;
    let mut findings = diagnose(&snapshot, &as_strs(&args.only));
    // Severities are ordered with the worst first.
    findings.retain(|finding| finding.severity <= args.severity.into());

    // A filter must not make an incompletely read tree look healthy.
    let is_whole = snapshot.tree.is_whole();
    if !is_whole && findings.iter().all(|finding| finding.id != "tree-incomplete") {
        context.note(advice![
            "only a part of the tree could be read; `",
            Advice::inspection("doctor --only tree-incomplete"),
            "` says which"
        ]);
    }
    context.keep_result(|context| context.emit(json!(findings)))?;
    if context.is_text() {
        show(context, &findings);
    } else {
        context.emit(json!(findings))?;
    }

    let code = if findings.is_empty() {
        ExitCode::OK
    } else {
        ExitCode::FINDINGS
    };
    Ok(context.report_gaps(&snapshot.gaps, code))
}

fn show(context: &CommandContext<'_>, findings: &[Finding]) {
    let mut by_impact = BTreeMap::new();
    for finding in findings {
        show_finding(context, finding);
        context.say("");
        *by_impact.entry(finding.impact).or_insert(0) += 1;
    }

    let impacts: Vec<_> = by_impact
        .iter()
        .map(|(impact, number)| format!("{number} {}", impact.label()))
        .collect();
    match findings.len() {
        0 => context.say("no problems found"),
        total => context.say_wrapped(format!("{}: {}", count(total, "finding"), impacts.join(", ")), 4),
    }
}

fn show_finding(context: &CommandContext<'_>, finding: &Finding) {
    // `paths` includes `path`, which is the one that is shown.
    let others = match finding.paths.len() - 1 {
        0 => String::new(),
        others => format!(" and {others} more"),
    };

    // Indent wrapped lines further than the details, or a long name could be mistaken for a detail.
    let label = format!("{}: ", finding.severity.label());
    context.say_wrapped(format!("{label}{}", finding.consequence), label.len());
    context.say_wrapped(format!("    cause: {}", finding.cause), DETAIL_INDENT);
    context.say_wrapped(advice!["    next:  ", &finding.next_step], DETAIL_INDENT);
    context.say_wrapped(
        format!(
            "    [{}] {}, at {}{others}",
            finding.id,
            finding.impact.label(),
            finding.path
        ),
        DETAIL_INDENT,
    );
}

/// Fixes the findings with these ids in one change. The tree as it would be afterwards is diagnosed again, so that the
/// user learns what will remain before being asked.
fn run_fix(context: &CommandContext<'_>, ids: &[&str], options: &ChangeOptions) -> NativeResult<ExitCode> {
    let client = context.client_with_quorum()?;
    let mut snapshot = Source::Live(client.clone()).snapshot().map_err(source_error)?;
    if !snapshot.gaps.is_empty() || snapshot.agents.is_indirect {
        // A change needs the leading agent: wait for one, or fail as any read does.
        snapshot.tree = client.tree()?;
    }

    let change = fix(&snapshot, ids);
    let before = diagnose(&snapshot, ids);
    let known: HashSet<(&str, &str)> = before
        .iter()
        .flat_map(|old| old.paths.iter().map(move |path| (old.id, path.as_str())))
        .collect();
    let mut remaining = diagnose(change.result(), ids);
    // A notice that first appears with the fix only says that the cluster has not carried out the fix yet.
    remaining
        .retain(|finding| finding.severity != Severity::Notice || known.contains(&(finding.id, finding.path.as_str())));

    for finding in &remaining {
        context.note(advice![
            format!("no safe fix for [{}] {}; next: ", finding.id, finding.explanation),
            &finding.next_step
        ]);
    }
    if change.steps().is_empty() && remaining.is_empty() {
        context.say("no problems found");
    }

    // Even for an empty change, `apply` emits the result that a program expects. In text, all has been said.
    let outcome = if change.steps().is_empty() && context.is_text() {
        ChangeOutcome::Unneeded
    } else {
        context.apply(&client, &change, options)?
    };

    if outcome == ChangeOutcome::Applied {
        context.report_done(&change);
    }
    Ok(match outcome {
        ChangeOutcome::Declined => ExitCode::FINDINGS,
        ChangeOutcome::Applied | ChangeOutcome::Unneeded if !remaining.is_empty() => ExitCode::FINDINGS,
        outcome => outcome.exit_code(),
    })
}
