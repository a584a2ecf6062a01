//! `port`: the differential test in `tests/port`; the README there describes it.

use std::process::Command;

use crate::machine::NODE;
use crate::requirements::{Test, tests};

pub(crate) const TESTS: &[Test] = tests! {
    generated_programs_do_the_same_as_under_node: [NODE];
};

fn generated_programs_do_the_same_as_under_node() {
    let output = Command::new("node")
        .arg(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/port/differential/run.js"))
        .arg(env!("CARGO_BIN_EXE_agencysh"))
        .args(["--from", "1", "--count", "200"])
        .output()
        .unwrap();
    assert!(
        output.status.success(),
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}
