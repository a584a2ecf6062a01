//! Compares the program with the recorded answers of the real arangosh, in `tests/recordings/arangosh`.

use std::process::Command;

use crate::machine::PYTHON;
use crate::node::assert_succeeds;
use crate::requirements::{Test, tests};

pub(crate) const TESTS: &[Test] = tests! {
    the_probes_get_the_answers_of_the_real_shell: [PYTHON];
};

fn the_probes_get_the_answers_of_the_real_shell() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/recordings/arangosh/compare.py");
    assert_succeeds(Command::new("python3").args([script, env!("CARGO_BIN_EXE_agencysh")]));
}
