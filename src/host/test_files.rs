//! Refuses a test file as a script, since that run would succeed without running any of its tests.

use std::path::Path;

use agencysh_runtime::script::read_script_bytes;
use agencysh_syntax::index::ScriptIndex;
use agencysh_syntax::test_file::{has_test_name, may_define_tests};

use super::{Host, HostError, ScriptError};

/// The kind of the error.
pub(crate) const TEST_FILE_KIND: &str = "run.test_file";

impl Host {
    /// Fails if a file is meant for the test runner. One that cannot be read is left to the run.
    pub(super) fn refuse_test_file(&self, file: &Path) -> Result<(), HostError> {
        if self.reads_as_javascript(file) || self.context.check_script_path(file).is_err() || !is_test_file(file) {
            return Ok(());
        }

        let message = format!("'{}' is a test file, and `run` does not run its tests", file.display());
        let mut error = ScriptError::new(TEST_FILE_KIND, message).with_hint("pass it to the test runner instead");
        error.prevented_start = true;
        Err(error.into())
    }
}

#[expect(clippy::disallowed_methods, reason = "the host names the script")]
fn is_test_file(file: &Path) -> bool {
    // A pipe can be read only once.
    if !file.is_file() {
        return false;
    }
    let Ok(bytes) = read_script_bytes(file) else {
        return false;
    };
    // Indexing a long script takes time, and no deadline applies yet.
    let text = String::from_utf8_lossy(&bytes);
    if !may_define_tests(&text) {
        return false;
    }
    let index = ScriptIndex::new(text.into_owned());

    // A ported suite runs its tests itself, as in arangosh. But `jsunity::run` omits a function that was added later.
    #[cfg(feature = "testing")]
    if agencysh_testing::is_ported_suite(file) {
        return index.has_test_functions() && !index.runs_own_tests();
    }
    // A file with another name is an ordinary script, unless it has no top-level call.
    index.defines_tests() && (has_test_name(file) || !index.has_top_level_call())
}
