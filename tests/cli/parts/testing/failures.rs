//! The complete reports of ten kinds of failed tests.
//!
//! `SNAPSHOTS=overwrite` updates `failures/ten.txt`; review the changes before you commit them.

use std::path::Path;

use crate::snapshot;
use crate::support::{Folder, test};

#[test]
fn failures_are_reported_with_the_expected_text() {
    let folder = Folder::new();
    folder.file("ten_test.rhai", include_str!("failures/ten_test.rhai"));
    let result = test(&folder, &["--no-dump"]);
    assert_eq!(result.code, Some(1), "{result:?}");

    // Durations, seeds and the summary vary, or are the subject of other tests.
    let reports = result.stdout.lines().take_while(|line| *line != "failures:");
    let reports: String = reports
        .filter(|line| line.starts_with("  "))
        .flat_map(|line| [line, "\n"])
        .collect();

    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cli/parts/testing/failures/ten.txt");
    snapshot::assert_matches(&reports, &file);
}
