//! The kinds of errors of this crate, with their exit codes, and those of the crates below it.

pub use agencysh_runtime::kinds::*;

agencysh_os::error_kinds! {
    AGENCY_PRECONDITION_FAILED = "agency.precondition_failed" => Failed,
    ASSERT_EXPECT = "assert.expect" => Failed,
    CLUSTER_NOBODY_SELECTED = "cluster.nobody_selected" => Failed,
    IMPORT_UNUSABLE_MANAGER = "import.unusable_manager" => Failed,
    JS_REGEX_FAILED = "js.regex_failed" => Failed,
    RECOVERY_COLLECTION_NOT_FOUND = "recovery.collection_not_found" => Failed,
    TEST_OUTDATED_TRANSLATION = "test.outdated_translation" => Failed,
    USAGE_LOG_ID = "usage.log_id" => Failed,
}
