//! Finds out where a script was when the deadline of its run ended it.
//!
//! Rhai collects no stack trace for the error that terminates a script, and overwrites its position in each caller
//! (`docs/explanation/dependencies.md`). So the deadline is raised as an ordinary error first: by the function that
//! waited, and by each use of a variable, which also ends a `catch` block. After a few operations the script is
//! terminated as usual.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

use agencysh_control::Stop;
use agencysh_os::swap_contents;
use rhai::{EvalAltResult, Position};

use super::Location;
use crate::prelude::{Call, lock};
use crate::source::Sources;
use crate::{NativeContext, NativeError};

/// Operations allowed after the deadline, enough to reach a variable in each of many nested `catch` blocks.
const MAX_LATE_OPERATIONS: u32 = 256;

/// State of a run whose timeouts get a location and a stack trace. Off until [`Self::begin_run`] is called.
#[derive(Debug, Default)]
pub struct TimeoutTrace {
    is_enabled: AtomicBool,
    late_operations: AtomicU32,
    call: Mutex<Option<WaitingCall>>,
}

/// A call to a built-in function that was cut short by the deadline.
#[derive(Debug, Clone)]
pub struct WaitingCall {
    /// Name of the function, such as `time::sleep`.
    pub function: String,
    /// Location of the call.
    pub location: Option<Location>,
}

impl TimeoutTrace {
    /// Traces the timeout of the next run.
    pub fn begin_run(&self) {
        self.is_enabled.store(true, Ordering::Relaxed);
        self.late_operations.store(0, Ordering::Relaxed);
        *lock(&self.call) = None;
    }

    /// The built-in function that was waiting when the deadline passed, or `None` if the script was computing.
    pub fn waiting_call(&self) -> Option<WaitingCall> {
        lock(&self.call).clone()
    }

    /// Returns whether `stop` is raised as an ordinary error.
    pub(crate) fn traces(&self, stop: &Stop) -> bool {
        *stop == Stop::Deadline && self.is_enabled.load(Ordering::Relaxed)
    }

    /// Counts an operation after `stop`, and returns whether it may run.
    pub(crate) fn allows_operation(&self, stop: &Stop) -> bool {
        // The counter stops at the limit, so that it cannot wrap around.
        self.traces(stop)
            && self.late_operations.load(Ordering::Relaxed) < MAX_LATE_OPERATIONS
            && self.late_operations.fetch_add(1, Ordering::Relaxed) < MAX_LATE_OPERATIONS
    }

    /// Records the call that the deadline has interrupted, unless an earlier one is already recorded.
    pub(crate) fn record(&self, run: &NativeContext, call: &Call, function: &str) {
        let sources = run.extension::<Sources>();
        let location = call
            .call_source()
            .and_then(|name| sources.location(name, call.call_position()))
            .map(|location| sources.original_location(location));
        lock(&self.call).get_or_insert(WaitingCall {
            function: function.to_owned(),
            location,
        });
    }

    /// Exchanges what belongs to one task.
    pub(super) fn swap(&self, other: &Self) {
        let operations = other.late_operations.load(Ordering::Relaxed);
        let operations = self.late_operations.swap(operations, Ordering::Relaxed);
        other.late_operations.store(operations, Ordering::Relaxed);
        swap_contents(&self.call, &other.call);
    }

    /// Records the interrupted call of a task, unless an earlier one is already recorded.
    pub(super) fn adopt_call(&self, task: &Self) {
        if let Some(call) = task.waiting_call() {
            lock(&self.call).get_or_insert(call);
        }
    }

    /// The deadline as an ordinary error.
    pub(crate) fn error(position: Position) -> Box<EvalAltResult> {
        let error = NativeError::from(Stop::Deadline).to_map();
        Box::new(EvalAltResult::ErrorRuntime(error.into(), position))
    }
}
