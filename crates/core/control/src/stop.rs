//! The reasons to end a run or a call.

use crate::kinds;

/// Reason to end a run, or the script's current call.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum Stop {
    /// The run's deadline has passed; scripts cannot catch this.
    #[error("the run's deadline has passed")]
    Deadline,
    /// The run was interrupted; scripts cannot catch this.
    #[error("interrupted")]
    Interrupted,
    /// The run has reached its maximum number of operations; scripts cannot catch this.
    #[error("the run has reached its limit of {max} operations")]
    TooManyOperations { max: u64 },
    /// The run has reached its maximum output; scripts cannot catch this.
    #[error("the run has reached its limit of {max} bytes of output")]
    TooMuchOutput { max: u64 },
    /// The run has kept growing after it reached its memory limit; scripts cannot catch this.
    #[error("out of memory: the run has exceeded its limit of {max} bytes")]
    TooMuchMemory { max: u64 },
    /// The deadline that the script set for itself has passed; scripts can catch this. `reason` is what
    /// `time::deadline_reason` returns.
    #[error("{reason}")]
    ScriptDeadline { reason: String },
    /// An operation has outlasted its [timeout](crate::RunControl::with_timeout); scripts can catch this.
    #[error("the timeout of the operation has passed")]
    Timeout,
    /// The task has to end, because one beside it has failed; it cannot catch this.
    #[error("the task was cancelled")]
    Cancelled,
}

impl Stop {
    /// Stable dotted name.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Deadline => kinds::DEADLINE_REACHED,
            Self::Interrupted => kinds::RUN_INTERRUPTED,
            Self::TooManyOperations { .. } => kinds::LIMIT_OPERATIONS,
            Self::TooMuchOutput { .. } => kinds::LIMIT_OUTPUT,
            Self::TooMuchMemory { .. } => kinds::LIMIT_MEMORY,
            Self::ScriptDeadline { .. } => kinds::DEADLINE_SCRIPT,
            Self::Timeout => kinds::WAIT_TIMEOUT,
            Self::Cancelled => kinds::TASK_CANCELLED,
        }
    }

    /// Returns whether this ends the run, or the task, even inside `try`.
    pub fn ends_run(&self) -> bool {
        !matches!(self, Self::ScriptDeadline { .. } | Self::Timeout)
    }
}

/// The reason that is reported when the script's deadline has passed.
pub const TIMEOUT_REASON: &str = "execution deadline reached";

/// The reason that is reported when an interrupt has expired the script's deadline.
pub const INTERRUPT_REASON: &str = "interrupted by a signal";
