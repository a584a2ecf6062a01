//! Combines the runs of a file with several seeds into one result.

use crate::{FileResult, TestResult, Verdict};

/// Returns whether a result is final, so that the next seed must not be tried.
pub(crate) fn ends_search(result: &FileResult) -> bool {
    result.has_failed_once() || !result.succeeded()
}

/// Returns whether the seed of this run counts as passed.
pub(crate) fn has_passed(result: &FileResult) -> bool {
    let is_supported = result.results().all(|test| test.verdict != Verdict::Unsupported);
    is_supported && !ends_search(result) && result.count(Verdict::Passed) > 0
}

/// Adds the seed to the notes of each unsupported test, since the combined result has only the last seed.
pub(crate) fn note_seed(result: &mut FileResult) {
    let Some(seed) = result.seed else { return };
    for test in result.tests.iter_mut().chain(&mut result.unsupported_phases) {
        if test.verdict == Verdict::Unsupported {
            test.notes.push(format!("this is the result with the seed {seed}"));
        }
    }
}

/// Adds to the result of the latest seed what only earlier seeds have shown.
pub(crate) fn merge(latest: &mut FileResult, earlier: FileResult) {
    if earlier.skip_reason.is_none() {
        latest.skip_reason = None;
    }
    merge_tests(&mut latest.tests, earlier.tests);
    merge_tests(&mut latest.unsupported_phases, earlier.unsupported_phases);
}

fn merge_tests(latest: &mut Vec<TestResult>, earlier: Vec<TestResult>) {
    for old in earlier {
        let Some(new) = latest.iter_mut().find(|test| test.name == old.name) else {
            latest.push(old);
            continue;
        };

        // An earlier seed has no failures, as they end the search.
        match (old.verdict, new.verdict) {
            (Verdict::Unsupported, Verdict::Unsupported) => {
                new.unsupported.extend(old.unsupported);
                new.unsupported.sort();
                new.unsupported.dedup();
            }
            (Verdict::Unsupported, Verdict::Passed | Verdict::Skipped) | (Verdict::Passed, Verdict::Skipped) => {
                *new = old;
            }
            (Verdict::Unsupported, _) => {
                let note = old
                    .unsupported_message()
                    .map(|message| format!("with an earlier seed: {message}"));
                new.notes.extend(note);
            }
            _ => {}
        }
    }
}
