//! The kinds of errors of this crate, with their exit codes, and those of the crates below it.

pub use agencysh_natives::kinds::*;

agencysh_os::error_kinds! {
    HOST_BUSY = "host.busy" => Failed,
    HOST_CLOSED = "host.closed" => Failed,
    HOST_NAME_TAKEN = "host.name_taken" => Failed,
    HOST_NOTHING_TO_CALL = "host.nothing_to_call" => Failed,
    HOST_PANIC = "host.panic" => Failed,
    HOST_SETTINGS = "host.settings" => Failed,
    HOST_STACK = "host.stack" => Failed,
    HOST_THREAD = "host.thread" => Failed,
    HOST_UNKNOWN_VARIABLE = "host.unknown_variable" => Failed,
    NATIVE_FAILED = "native.failed" => Failed,
    PYTHON_ENDED = "python.ended" => Failed,
    RUN_TEST_FILE = "run.test_file" => Failed,
    SCRIPT_EXIT = "script.exit" => Failed,
    TEST_NOT_FOUND = "test.not_found" => Failed,
    TEST_RUN_FAILED = "test.run_failed" => Failed,
    TEST_RUNNER = "test.runner" => Failed,
    USAGE_FIX = "usage.fix" => Usage,
    USAGE_FORCE = "usage.force" => Usage,
    USAGE_MOMENT = "usage.moment" => Usage,
    USAGE_PROJECT = "usage.project" => Usage,
    USAGE_TRANSACTIONS = "usage.transactions" => Usage,
    USAGE_UNDO = "usage.undo" => Usage,
    USAGE_VALUE = "usage.value" => Usage,
}

/// The tables of the core and of this crate. The parts add only kinds with the exit code 1.
pub const TABLES: &[&[agencysh_os::ErrorKind]] = &[
    agencysh_os::kinds::TABLE,
    agencysh_store::kinds::TABLE,
    agencysh_control::kinds::TABLE,
    agencysh_client::kinds::TABLE,
    agencysh_dump::kinds::TABLE,
    agencysh_cluster::kinds::TABLE,
    agencysh_runtime::kinds::TABLE,
    agencysh_natives::kinds::TABLE,
    agencysh_stdlib::kinds::TABLE,
    TABLE,
];
