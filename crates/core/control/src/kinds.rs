//! The kinds of errors of this crate, with their exit codes, and those of the crates below it.

pub use agencysh_os::kinds::*;

agencysh_os::error_kinds! {
    DEADLINE_REACHED = "deadline.reached" => Deadline,
    DEADLINE_SCRIPT = "deadline.script" => Failed,
    LIMIT_MEMORY = "limit.memory" => Failed,
    LIMIT_OPERATIONS = "limit.operations" => Failed,
    LIMIT_OUTPUT = "limit.output" => Failed,
    RUN_INTERRUPTED = "run.interrupted" => Interrupted,
    TASK_CANCELLED = "task.cancelled" => Failed,
    WAIT_TIMEOUT = "wait.timeout" => Failed,
}
