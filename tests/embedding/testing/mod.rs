//! The test runner in the embedding program.

mod harness;
pub(crate) mod test_runs;
