//! `port`: the differential tests in `tests/javascript/port`; the README there describes them.

use std::process::Command;

use crate::machine::{NODE, NPM};
use crate::program::Folder;
use crate::requirements::{Test, tests};

pub(crate) const TESTS: &[Test] = tests! {
    generated_programs_do_the_same_as_under_node: [NODE];
    our_lodash_does_the_same_as_the_real_one: [NODE, NPM];
};

/// The version that arangosh 3.12 includes.
const LODASH_PACKAGE: &str = "lodash@4.17.21";

fn generated_programs_do_the_same_as_under_node() {
    assert_succeeds(
        Command::new("node")
            .arg(concat!(
                env!("CARGO_MANIFEST_DIR"),
                "/tests/javascript/port/differential/run.js"
            ))
            .arg(env!("CARGO_BIN_EXE_agencysh"))
            .args(["--from", &agencysh_test_setup::seed().to_string(), "--count", "200"]),
    );
}

fn our_lodash_does_the_same_as_the_real_one() {
    let folder = Folder::new();
    assert_succeeds(
        Command::new("npm")
            .envs(agencysh_test_setup::REMOVED_VARIABLES.clone())
            .args(["install", "--no-audit", "--no-fund", "--prefer-offline", LODASH_PACKAGE])
            .arg("--prefix")
            .arg(folder.path()),
    );

    let script = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/javascript/port/differential/lodash/run.js"
    );
    assert_succeeds(
        Command::new("node")
            .args([script, env!("CARGO_BIN_EXE_agencysh")])
            .arg(folder.path().join("node_modules/lodash")),
    );
}

pub(crate) fn assert_succeeds(command: &mut Command) {
    let output = command.output().unwrap();
    assert!(
        output.status.success(),
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}
