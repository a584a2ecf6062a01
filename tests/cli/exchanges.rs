//! The emulator gives the responses that were recorded from ArangoDB.
//!
//! `tests/recordings/exchanges/README.md` describes the files.

use crate::support::agencysh;

const PLAYER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/recordings/exchanges/play.rhai");

#[test]
fn the_emulator_differs_from_arangodb_only_by_the_listed_exceptions() {
    let result = agencysh(&["run", "--simulated=1", "--seed=1", PLAYER]);
    assert_eq!(result.code, Some(0), "\n{}{}", result.stdout, result.stderr);
}
