//! Pauses a run at a breakpoint or a failure, so that the host can run other code in the same engine.
//!
//! The deadlines, counters and random numbers of the run are set aside, so that it goes on as if it had not paused.

use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use agencysh_control::Stop;

use super::interpreter::Interpreter;
use super::runtime_checks::RuntimeChecks;
use super::{ExitRequest, Location, ScriptError};
use crate::link::{CurrentLine, Locals, VisibleNames};
use crate::random::with_named_stream;
use crate::{NativeContext, lock};

/// Why a run has paused.
#[derive(Debug, Clone, Copy)]
pub enum PauseReason<'a> {
    /// The script has called `breakpoint()`.
    Breakpoint(Option<&'a Location>),
    /// The script has not caught this error.
    Failure(&'a ScriptError),
}

/// How a run goes on after a pause.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AfterPause {
    /// As if there had been no pause.
    Continue,
    /// It ends as interrupted.
    Interrupt,
}

/// Called on the thread of the script. The pause lasts until it returns.
pub type PauseHandler = Box<dyn Fn(Arc<Interpreter>, PauseReason<'_>, VisibleNames) -> AfterPause + Send + Sync>;

/// The pauses of a host. Without a handler there are none.
#[derive(Default)]
pub struct Debugger {
    /// Set by the host.
    pub handler: OnceLock<PauseHandler>,
    pub(super) checks: OnceLock<Arc<RuntimeChecks>>,
    time_paused: Mutex<Duration>,
}

impl Debugger {
    /// The real time that all pauses so far have taken.
    pub fn time_paused(&self) -> Duration {
        *lock(&self.time_paused)
    }

    /// Starts an input during a pause. Its operations do not add up with earlier ones to advance a simulation.
    pub fn begin_input(&self) {
        if let Some(checks) = self.checks.get() {
            checks.replace_progress(Default::default());
        }
    }
}

/// Pauses with the variables of the latest error, if the host pauses at failures and `error` returns one.
pub fn pause_at_failure(run: &NativeContext, error: impl FnOnce() -> Option<ScriptError>) {
    let failed = &run.extension::<CurrentLine>().failed_locals;
    if failed.is_enabled()
        && let Some(error) = error()
        && error.stop != Some(Stop::Interrupted)
    {
        pause(run, PauseReason::Failure(&error), || failed.take_latest());
    }
}

/// Calls the host's handler with the names that are visible at `locals`, and restores the state of the run afterwards.
/// Does nothing if there is no handler, or if the run is paused already.
pub(crate) fn pause(run: &NativeContext, reason: PauseReason<'_>, locals: impl FnOnce() -> Locals) {
    let debugger = run.extension::<Debugger>();
    let Some((handler, checks)) = debugger.handler.get().zip(debugger.checks.get()) else {
        return;
    };
    let Some(interpreter) = Interpreter::of(run).upgrade() else {
        return;
    };
    let linker = Arc::clone(&interpreter.resolver.linker);
    // An input may call a function that has a breakpoint.
    if linker.is_paused() {
        return;
    }

    let _pinned = agencysh_os::fiber::pin();
    let names = linker.visible_names(locals());
    let invocation = run.invocation();
    let progress = checks.replace_progress(Default::default());
    linker.set_paused(true);

    // Each layer saves one part of the run's state, and restores it when the handler returns.
    let work = || with_named_stream(run, "pause", || handler(interpreter, reason, names));
    let work = || run.extension::<ExitRequest>().suspend_during(work);
    let work = || run.extension::<CurrentLine>().failed_locals.suspend_during(work);
    let start = Instant::now();
    let next = run.control.suspend_during(work);
    *lock(&debugger.time_paused) += start.elapsed();

    linker.set_paused(false);
    checks.replace_progress(progress);
    run.set_invocation(invocation);
    if next == AfterPause::Interrupt {
        run.control.stop_run(Stop::Interrupted);
    }
}
