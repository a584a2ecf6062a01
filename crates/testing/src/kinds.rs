//! The kinds of errors of this crate, with their exit codes, and those of the crates below it.

pub use agencysh_js::kinds::*;
pub use agencysh_natives::kinds::*;

agencysh_os::error_kinds! {
    ASSERT_THROWS = "assert.throws" => Failed,
    CLUSTER_SANITIZER = "cluster.sanitizer" => Failed,
    TEST_BAD_FUNCTION = "test.bad_function" => Failed,
    TEST_BAD_OPTIONS = "test.bad_options" => Failed,
    TEST_CHECK_FAILED = "test.check_failed" => Failed,
    TEST_EXIT = "test.exit" => Failed,
    TEST_LEFT_BEHIND = "test.left_behind" => Failed,
    TEST_PANICKED = "test.panicked" => Failed,
    TEST_PROTOCOL = "test.protocol" => Failed,
    TEST_RETURNED_FALSE = "test.returned_false" => Failed,
    TEST_SETUP_FAILED = "test.setup_failed" => Failed,
    TEST_UNEXPECTED_PASS = "test.unexpected_pass" => Failed,
}
