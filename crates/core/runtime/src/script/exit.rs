//! Ends a run with an exit code or an error, in a way that the script cannot catch.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use agencysh_os::swap_contents;
use rhai::{Engine, EvalAltResult};

use super::ScriptError;
use crate::NativeContext;
use crate::prelude::*;
use crate::source::Sources;

/// How a script has asked to end its run.
///
/// The engine's own termination error is not enough, because scripts can catch it as it propagates through functions.
#[derive(Debug, Default)]
pub struct ExitRequest {
    /// Whether there is an `exit`; it can be read without the lock.
    is_set: AtomicBool,
    exit: Mutex<Option<ExitReason>>,
    failed_cleanups: Mutex<Vec<String>>,
}

#[derive(Debug)]
pub(super) enum ExitReason {
    Code(i64),
    Error(Box<ScriptError>),
}

impl ExitRequest {
    /// Asks the run to end. The first reason wins, unless it is a success.
    pub(super) fn request(&self, exit: ExitReason) {
        // A cleanup may still fail after `exit(0)`.
        let mut requested = lock(&self.exit);
        if matches!(*requested, None | Some(ExitReason::Code(0))) {
            *requested = Some(exit);
        }
        self.is_set.store(true, Ordering::Release);
    }

    /// Returns whether the run has to end. Cheap, as it is called for each operation of a script.
    pub fn is_set(&self) -> bool {
        self.is_set.load(Ordering::Acquire)
    }

    /// The exit code, if a script gave one.
    pub fn exit_code(&self) -> Option<i64> {
        match &*lock(&self.exit) {
            Some(ExitReason::Code(code)) => Some(*code),
            _ => None,
        }
    }

    /// The error of [`abort`], if that has ended the run.
    pub fn error(&self) -> Option<ScriptError> {
        match &*lock(&self.exit) {
            Some(ExitReason::Error(error)) => Some(ScriptError::clone(error)),
            _ => None,
        }
    }

    /// Lets the run go on after an [`abort`] with this kind, and returns its error.
    pub fn recover(&self, kind: &str) -> Option<ScriptError> {
        let error = self.error().filter(|error| error.kind == kind)?;
        *lock(&self.exit) = None;
        self.is_set.store(false, Ordering::Release);
        Some(error)
    }

    /// Ends the run with an error that [`Self::recover`] has returned, whatever has been requested since.
    pub fn resume_abort(&self, error: ScriptError) {
        *lock(&self.exit) = Some(ExitReason::Error(error.into()));
        self.is_set.store(true, Ordering::Release);
    }

    /// Lets `cleanup` run although the script has asked to exit. Afterwards, the earlier request is in force again.
    /// If the script `is_failing`, an `exit(0)` of the cleanup is dropped, so that it cannot hide the failure.
    pub fn postponed<T>(&self, is_failing: bool, cleanup: impl FnOnce() -> T) -> T {
        let had_request = lock(&self.exit).is_some();
        let was_set = self.is_set.swap(false, Ordering::AcqRel);
        let result = cleanup();

        if is_failing && !had_request {
            let dropped = lock(&self.exit).take_if(|exit| matches!(exit, ExitReason::Code(0)));
            if dropped.is_some() {
                self.is_set.store(false, Ordering::Release);
            }
        }
        self.is_set.fetch_or(was_set, Ordering::AcqRel);
        result
    }

    /// Runs `work`, which may start other runs, and then restores the request of this one.
    pub(super) fn suspend_during<T>(&self, work: impl FnOnce() -> T) -> T {
        let was_set = self.is_set.swap(false, Ordering::AcqRel);
        let exit = lock(&self.exit).take();
        let failed_cleanups = std::mem::take(&mut *lock(&self.failed_cleanups));

        let result = work();

        *lock(&self.exit) = exit;
        *lock(&self.failed_cleanups) = failed_cleanups;
        self.is_set.store(was_set, Ordering::Release);
        result
    }

    /// Exchanges the request with that of a task, whose cleanups postpone only its own.
    pub(super) fn swap(&self, other: &Self) {
        let was_set = self.is_set.swap(other.is_set(), Ordering::AcqRel);
        other.is_set.store(was_set, Ordering::Release);
        swap_contents(&self.exit, &other.exit);
        swap_contents(&self.failed_cleanups, &other.failed_cleanups);
    }

    /// Makes the request of a task that has ended apply to the code that has started it.
    pub(super) fn adopt(&self, task: &Self) {
        if let Some(exit) = lock(&task.exit).take() {
            self.request(exit);
        }
    }

    /// Records that a cleanup has failed while the run was ending, when the script can no longer be given an error.
    pub fn add_failed_cleanup(&self, message: String) {
        lock(&self.failed_cleanups).push(message);
    }

    /// Returns the messages of [`Self::add_failed_cleanup`] as one, if there are any.
    pub fn failed_cleanups(&self) -> Option<String> {
        let messages = lock(&self.failed_cleanups);
        if messages.is_empty() {
            None
        } else {
            Some(messages.join("; "))
        }
    }

    /// Resets the request for the next run.
    pub fn clear(&self) {
        self.is_set.store(false, Ordering::Relaxed);
        *lock(&self.exit) = None;
        lock(&self.failed_cleanups).clear();
    }
}

/// Ends the run with an error: no further operation of the script runs, not even in a `catch` block.
///
/// The caller has to return the result. It is an ordinary error, because Rhai collects no stack trace for other kinds.
pub fn abort(call: &Call, kind: &str, message: &str) -> Box<EvalAltResult> {
    let position = call.call_position();
    if let Ok(run) = NativeContext::of(call) {
        let mut error = ScriptError::new(kind, message);
        let sources = run.extension::<Sources>();
        error.location = call.call_source().and_then(|name| sources.location(name, position));
        run.extension::<ExitRequest>().request(ExitReason::Error(error.into()));
    }
    NativeError::plain(kind, message).into_engine_error(position)
}

/// Ends the run with an exit code, as `exit` and `process::exit` do.
///
/// # Errors
/// Always `ErrorTerminated`, which `try` does not catch.
pub fn exit(call: &Call, code: i64) -> EngineResult<Dynamic> {
    if let Ok(run) = NativeContext::of(call) {
        run.extension::<ExitRequest>().request(ExitReason::Code(code));
    }
    Err(EvalAltResult::ErrorTerminated(Dynamic::UNIT, call.call_position()).into())
}

pub(super) fn register_exit(engine: &mut Engine) {
    engine.register_fn("exit", |context: Call| exit(&context, 0));
    // This overrides Rhai's own `exit`, which takes any value and ends the run with success.
    engine.register_fn("exit", |context: Call, code: Dynamic| match code.as_int() {
        Ok(code) => exit(&context, code),
        Err(found) => {
            let message = format!("the exit code must be an integer, not {found}");
            Err(NativeError::bad_parameter(message).into_engine_error(context.call_position()))
        }
    });
}
