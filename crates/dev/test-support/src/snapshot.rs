//! Compares output with files in the repository. `SNAPSHOTS=overwrite` updates the files instead.

use std::path::Path;

use snapbox::assert::{Action, DEFAULT_ACTION_ENV};
use snapbox::data::DataFormat;
use snapbox::{Assert, Data};

/// Compares a string with a file, byte for byte. Returns the message of a mismatch.
pub fn mismatch(actual: &str, file: &Path) -> Option<String> {
    let assert = Assert::new().action_env(DEFAULT_ACTION_ENV);
    let compare = |actual, format| assert.try_eq(None, actual, Data::read_from(file, Some(format)).raw());

    // A comparison of texts shows a diff, but ignores line endings, so the bytes decide.
    let error = compare(Data::binary(actual), DataFormat::Binary).err()?;
    let diff = compare(Data::text(actual), DataFormat::Text).err();
    Some(diff.unwrap_or(error).to_string())
}

/// Panics if there is a [`mismatch`].
#[track_caller]
pub fn assert_matches(actual: &str, file: &Path) {
    if let Some(message) = mismatch(actual, file) {
        panic!("{message}");
    }
}

/// Returns whether snapshots are being updated, for tests that compare more than one string with one file.
pub fn is_overwriting() -> bool {
    Action::with_env_var(DEFAULT_ACTION_ENV) == Some(Action::Overwrite)
}
