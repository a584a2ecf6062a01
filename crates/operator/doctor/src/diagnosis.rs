//! Runs the checks, merges their problems into findings, and turns their fixes into a change.
//!
//! A fix is not taken from the run that found the problem. The check runs again on a recording tree, so that the
//! reasons for the finding become the preconditions of its fix.

use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use agencysh_model::{Advice, Change, Refusal, Snapshot, Stall, Step};
use serde_json::Value as Json;

use crate::Finding;
use crate::cache::{CachedSnapshot, watched};
use crate::checks::{self, Check, CheckScope, EntryKeys, Tag};
use crate::finding::Problem;

/// The meaning of each finding, under its id as a heading.
const FINDINGS_PAGE: &str = include_str!("../findings.md");

/// Number of times that [`fix`] looks for further fixes in its own result.
const MAX_FIX_ROUNDS: usize = 4;

/// A problem with the check and the entry that it comes from.
struct TracedProblem {
    check: &'static Check,
    keys: EntryKeys,
    problem: Problem,
}

/// The ids of all findings, sorted.
pub fn finding_ids() -> Vec<&'static str> {
    let mut ids: Vec<_> = checks::all().map(|check| check.id).collect();
    ids.sort_unstable();
    ids.dedup();
    ids
}

/// The meaning of a finding, its usual causes, what to do, and what its fix changes, as paragraphs of Markdown.
pub fn explain(id: &str) -> Option<&'static str> {
    let (_, text) = FINDINGS_PAGE.split_once(&format!("\n### {id}\n"))?;
    text.split("\n#").next().map(str::trim)
}

/// Finds the problems of a cluster, the worst first. `only` selects findings by their ids, unless it is empty.
pub fn diagnose(snapshot: &Snapshot, only: &[&str]) -> Vec<Finding> {
    let traced_problems = find(snapshot, only);

    // Groups with the same impact stay in the order in which they first occur.
    let mut positions = HashMap::new();
    let mut groups: BTreeMap<_, Vec<&TracedProblem>> = BTreeMap::new();
    for traced in &traced_problems {
        let problem = &traced.problem;
        let key = (traced.check.id, problem.impact, &problem.consequence, &problem.cause);
        let next = positions.len();
        let position = *positions.entry(key).or_insert(next);
        groups.entry((problem.impact, position)).or_default().push(traced);
    }

    let stalls = snapshot.stalls();
    let mut findings: Vec<Finding> = groups.values().map(|group| merge(snapshot, group, &stalls)).collect();
    findings.sort_by_cached_key(|finding| (finding.impact, finding.is_of_system_collections()));
    findings
}

/// The finding for a non-empty group of problems, with one transaction for all their fixes.
fn merge(snapshot: &Snapshot, group: &[&TracedProblem], stalls: &[Stall]) -> Finding {
    let mut change = Change::new(snapshot);
    add_fixes(&mut change, group.iter().copied());
    let body = change
        .transaction()
        .map(|transaction| Json::Array(vec![transaction.to_value().into()]));

    let problems: Vec<&Problem> = group.iter().map(|traced| &traced.problem).collect();
    let mut finding = Finding::new(snapshot, group[0].check, &problems, body);
    if finding.tags.contains(&Tag::Term)
        && let Some(advice) = stall_advice(stalls, &problems)
    {
        finding.next_step = advice;
    }
    finding
}

/// The advice of the stalls that include the logs of these problems. Neither waiting nor a new term of its own helps a
/// log that another one stalls.
fn stall_advice(stalls: &[Stall], problems: &[&Problem]) -> Option<Advice> {
    let logs: Vec<&String> = problems.iter().filter_map(|problem| problem.log.as_ref()).collect();
    let steps: Vec<Advice> = stalls
        .iter()
        .filter(|stall| logs.iter().any(|log| stall.logs.contains(*log)))
        .map(|stall| stall.advice.clone())
        .collect();
    if steps.is_empty() {
        None
    } else {
        Some(Advice::steps(steps))
    }
}

/// The change that fixes all findings with these ids that have a fix.
pub fn fix(snapshot: &Snapshot, ids: &[&str]) -> Change {
    let mut change = Change::new(snapshot);
    // One fix may make another fix safe, or reveal another problem.
    for _ in 0..MAX_FIX_ROUNDS {
        let steps = change.steps().len();
        let problems = find(change.result(), ids);
        add_fixes(&mut change, problems.iter());
        if change.steps().len() == steps {
            break;
        }
    }

    change
}

/// Runs the checks, and returns their problems in the order of [`checks::all`].
fn find(snapshot: &Snapshot, only: &[&str]) -> Vec<TracedProblem> {
    // In an excerpt, a problem counts only if the excerpt covers everything that the check has read.
    let watched = watched(snapshot);
    let cached = CachedSnapshot::new(&watched);
    // Each call clears the recorded reads, so it answers only for what was read since the previous call.
    let take_uncertainty = || watched.tree.take_reads().is_uncertain;

    let is_starting = snapshot.is_starting();
    let mut ranked = Vec::new();
    for (scope, checks) in checks_by_scope(only) {
        for keys in scope.keys(snapshot) {
            let subject = scope.subject(&watched, &keys);
            if take_uncertainty() {
                continue;
            }
            let Some(subject) = subject else { continue };

            for &(rank, check) in &checks {
                let problems = check.examine(&cached, &subject);
                if take_uncertainty() {
                    continue;
                }
                for mut problem in problems {
                    if is_starting && check.needs_started_cluster() {
                        problem = downgrade_during_startup(problem);
                    }
                    let keys = keys.clone();
                    ranked.push((rank, TracedProblem { check, keys, problem }));
                }
            }
        }
    }

    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, traced)| traced).collect()
}

/// The selected checks, each with its rank, which is its position in `checks::all`.
///
/// There may be thousands of entries, so the checks are grouped to look up each entry only once for its scope.
fn checks_by_scope(only: &[&str]) -> BTreeMap<CheckScope, Vec<(usize, &'static Check)>> {
    let mut by_scope: BTreeMap<CheckScope, Vec<_>> = BTreeMap::new();
    for (rank, check) in checks::all().enumerate() {
        if only.is_empty() || only.contains(&check.id) {
            by_scope.entry(check.scope).or_default().push((rank, check));
        }
    }
    by_scope
}

/// Turns a problem into a notice, because the servers of a new cluster are still creating their keys.
fn downgrade_during_startup(mut problem: Problem) -> Problem {
    // The consequence of a problem without a subject is a whole sentence, which must not be replaced.
    if problem.has_subject() {
        problem = problem.in_progress_if(true);
    }
    problem.downgraded().next("wait: the cluster is still starting")
}

/// Adds the fixes of these problems to `change`. Each is computed anew from the result of the steps before it.
fn add_fixes<'a>(change: &mut Change, problems: impl Iterator<Item = &'a TracedProblem>) {
    for traced in problems.filter(|traced| traced.problem.fix.is_some()) {
        // An earlier step may have solved this problem, too; then there is nothing to add.
        let _ = change
            .add(|snapshot| recheck(snapshot, traced).ok_or_else(|| Refusal::WrongState("the problem is gone".into())));
    }
}

/// Runs the check of a problem again, and returns its fix if the problem is still there.
fn recheck(snapshot: &Snapshot, traced: &TracedProblem) -> Option<Step> {
    let TracedProblem { check, keys, problem } = traced;
    let subject = check.scope.subject(snapshot, keys)?;
    // With an empty cache, all that the check needs is read again, and so becomes a precondition.
    check
        .examine(&CachedSnapshot::new(snapshot), &subject)
        .into_iter()
        .filter(|again| again.consequence == problem.consequence && again.cause == problem.cause)
        .find_map(|again| again.fix)
        .map(Rc::unwrap_or_clone)
}
