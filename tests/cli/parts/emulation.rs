//! The emulator gives the responses that were recorded from ArangoDB.
//!
//! `tests/recordings/exchanges/README.md` describes the files.

use agencysh_test_support::parallel::check_all;

use crate::support::agencysh;

const RECORDINGS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/recordings/exchanges");

#[test]
fn the_emulator_differs_from_arangodb_only_by_the_listed_exceptions() {
    let player = format!("{RECORDINGS}/play.rhai");
    let subjects: Vec<String> = std::fs::read_dir(RECORDINGS)
        .unwrap()
        .filter_map(|file| Some(file.unwrap().file_name().to_str()?.strip_suffix(".jsonl")?.to_owned()))
        .collect();
    assert!(!subjects.is_empty());

    // On a busy machine, one run for all subjects would exceed the time limit of a command.
    check_all(2, &subjects, |subject| {
        let result = agencysh(&["run", "--simulated=1", "--seed=1", &player, "--filter", subject]);
        match result.code {
            Some(0) => Ok(()),
            _ => Err(format!("{subject}:\n{}{}", result.stdout, result.stderr)),
        }
    });
}
