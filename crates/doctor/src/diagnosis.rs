//! Runs the checks, merges their problems into findings, and turns their fixes into a change.
//!
//! A fix is not taken from the run that found the problem. The check runs again on a recording tree, so that the
//! reasons for the finding become the preconditions of its fix.

use std::collections::{BTreeMap, HashMap};

use agencysh_model::Snapshot;
use serde_json::Value as Json;

use crate::checks::{self, Check, Keys, Scope};
use crate::finding::Problem;
use crate::{Change, Finding, Refusal};

/// The meaning of each finding, under its id as a heading.
const FINDINGS_PAGE: &str = include_str!("../findings.md");

/// Number of times that [`fix`] looks for further fixes in its own result.
const MAX_FIX_ROUNDS: usize = 4;

/// A problem with the check and the entry that it comes from.
struct Found {
    check: &'static Check,
    keys: Keys,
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
    let found = find(snapshot, only);

    let mut positions = HashMap::new();
    let mut groups: BTreeMap<_, Vec<&Found>> = BTreeMap::new();
    for one in &found {
        let Problem {
            impact,
            consequence,
            cause,
            ..
        } = &one.problem;
        let next = positions.len();
        let position = *positions
            .entry((one.check.id, impact, consequence, cause))
            .or_insert(next);
        groups.entry((*impact, position)).or_default().push(one);
    }

    let finding = |group: Vec<&Found>| {
        let mut change = Change::new(snapshot);
        add_fixes(&mut change, group.iter().copied());
        let body = change
            .transaction()
            .map(|transaction| Json::Array(vec![transaction.to_value().into()]));
        let problems: Vec<&Problem> = group.iter().map(|one| &one.problem).collect();
        Finding::new(snapshot, group[0].check.id, problems[0], &problems, body)
    };
    groups.into_values().map(finding).collect()
}

/// The change that fixes all findings with these ids that have a fix.
pub fn fix(snapshot: &Snapshot, ids: &[&str]) -> Change {
    let mut change = Change::new(snapshot);
    // One fix may make another safe, or reveal its problem.
    for _ in 0..MAX_FIX_ROUNDS {
        let steps = change.steps().len();
        let found = find(change.result(), ids);
        add_fixes(&mut change, found.iter());
        if change.steps().len() == steps {
            break;
        }
    }

    change
}

fn find(snapshot: &Snapshot, only: &[&str]) -> Vec<Found> {
    // In an excerpt, a problem counts only if its check has found all that it looked for.
    let tree = if snapshot.tree.is_whole() {
        snapshot.tree.clone()
    } else {
        snapshot.tree.recording()
    };
    let watched = Snapshot {
        tree,
        ..snapshot.clone()
    };
    let was_uncertain = || watched.tree.take_reads().is_uncertain;

    // There may be many thousand entries, so that each is looked up once for all checks of its scope.
    let mut by_scope: BTreeMap<Scope, Vec<(usize, &Check)>> = BTreeMap::new();
    for (rank, check) in checks::all().enumerate() {
        if only.is_empty() || only.contains(&check.id) {
            by_scope.entry(check.scope).or_default().push((rank, check));
        }
    }

    let mut found = Vec::new();
    for (scope, checks) in by_scope {
        for keys in scope.keys(&snapshot.tree) {
            let subject = scope.subject(&watched.tree, &keys);
            let (false, Some(subject)) = (was_uncertain(), subject) else {
                continue;
            };

            for &(rank, check) in &checks {
                let problems = (check.examine)(&watched, &subject);
                if !was_uncertain() {
                    let one = |problem| {
                        (
                            rank,
                            Found {
                                check,
                                keys: keys.clone(),
                                problem,
                            },
                        )
                    };
                    found.extend(problems.into_iter().map(one));
                }
            }
        }
    }
    found.sort_by_key(|(rank, _)| *rank);
    found.into_iter().map(|(_, one)| one).collect()
}

fn add_fixes<'a>(change: &mut Change, found: impl Iterator<Item = &'a Found>) {
    for Found { check, keys, problem } in found.filter(|one| one.problem.fix.is_some()) {
        // An earlier step may have solved this problem, too; then there is nothing to add.
        let _ = change.add(|snapshot| {
            let is_same = |again: &Problem| again.consequence == problem.consequence && again.cause == problem.cause;
            let subject = check.scope.subject(&snapshot.tree, keys);
            let problems = subject.map(|subject| (check.examine)(snapshot, &subject));
            let fix = problems
                .into_iter()
                .flatten()
                .filter(is_same)
                .find_map(|again| again.fix);
            fix.ok_or_else(|| Refusal::WrongState("the problem is gone".to_owned()))
        });
    }
}
