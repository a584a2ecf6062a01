//! `last-failed.json` in the output directory: the tests that failed in their last run, as `file::test`. Files that
//! could not be loaded or failed outside tests are listed as `file`: all their tests run again. Each entry has the
//! seeds with which it has failed.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use agencysh_natives::NativeContext;
use serde_json::{Value, json};

use super::report::{check_path, write_file};
use crate::console::UsageError;
use crate::parts::testing::{TestRun, Verdict};

/// The seeds of each failed test or file.
pub(super) type LastFailed = BTreeMap<String, BTreeSet<u64>>;

/// Returns the seeds with which anything in each of `files` has failed.
pub(super) fn seeds(failed: &LastFailed, files: &[PathBuf]) -> BTreeMap<PathBuf, BTreeSet<u64>> {
    let mut by_file = BTreeMap::new();
    for file in files {
        let entries = failed.iter().filter(|(name, _)| is_in_file(name, file));
        let seeds: BTreeSet<u64> = entries.flat_map(|(_, seeds)| seeds).copied().collect();
        if !seeds.is_empty() {
            by_file.insert(file.clone(), seeds);
        }
    }
    by_file
}

/// Returns whether an entry names this file or one of its tests.
fn is_in_file(name: &str, file: &Path) -> bool {
    let rest = name.strip_prefix(&*file.to_string_lossy());
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

fn path(folder: &Path) -> PathBuf {
    folder.join("last-failed.json")
}

fn load(folder: &Path) -> io::Result<LastFailed> {
    let mut last: Value = serde_json::from_slice(&std::fs::read(path(folder))?)?;
    let failed = last.get_mut("failed").map(Value::take).unwrap_or_default();
    Ok(serde_json::from_value(failed)?)
}

/// The failed tests and files.
pub(super) fn read(folder: &Path) -> Result<LastFailed, UsageError> {
    let path = path(folder);
    load(folder).map_err(|error| {
        let problem = match error.kind() {
            io::ErrorKind::NotFound => format!("no failed tests: there is no '{}'", path.display()),
            _ => format!("'{}': {error}", path.display()),
        };
        UsageError::option("--failed", problem)
    })
}

/// Records the results of this run; other tests keep their state.
pub(super) fn update(folder: &Path, run: &TestRun, restrictions: &NativeContext) -> io::Result<()> {
    check_path(&path(folder), restrictions)?;

    let last = load(folder);
    let existed = last.is_ok();
    let mut failed = last.unwrap_or_default();

    let mut passed_now = BTreeSet::new();
    let mut failed_now = LastFailed::new();
    for file in &run.files {
        for test in &file.tests {
            let name = format!("{}::{}", file.name(), test.name);
            match test.verdict {
                Verdict::Failed => failed_now.entry(name).or_default().insert(file.seed),
                Verdict::Passed | Verdict::Flaky => passed_now.insert(name),
                Verdict::Skipped if test.has_failed_as_expected() => passed_now.insert(name),
                Verdict::Unsupported | Verdict::Skipped => continue,
            };
            // Once a file's tests have run, drop its own entry, unless it has again failed outside its tests.
            passed_now.insert(file.name());
        }
        if file.failures_outside_tests().next().is_some() {
            failed_now.entry(file.name()).or_default().insert(file.seed);
        }
    }

    // A test counts as failed if it failed with any seed.
    failed.retain(|name, _| !passed_now.contains(name));
    failed.append(&mut failed_now);

    if !failed.is_empty() {
        write_file(
            &path(folder),
            &format!("{:#}\n", json!({"failed": failed})),
            restrictions,
        )
    } else if existed {
        std::fs::remove_file(path(folder))
    } else {
        Ok(())
    }
}
