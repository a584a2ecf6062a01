//! Runs a translation on a thread with a large stack, and cancels it when the run is stopped.
//!
//! The passes have no results that could carry an error. Like rust-analyzer, they call [`check`] now and then, which
//! unwinds the thread.

use std::cell::{Cell, OnceCell};
use std::panic::resume_unwind;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;

use agencysh_control::{RunControl, Stop};

/// The translator is recursive. This stack size is enough for the deepest nesting that the parser accepts.
const STACK_BYTES: usize = 256 << 20;

/// The interval at which the calling thread looks at the deadline.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The number of calls of [`check`] between two measurements of the memory, each of which takes a system call.
const CHECKS_PER_MEASUREMENT: u32 = 1024;

thread_local! {
    static CONTROL: OnceCell<RunControl> = const { OnceCell::new() };
    static CHECKS: Cell<u32> = const { Cell::new(0) };
}

/// The payload with which a cancelled translation unwinds.
struct Cancelled;

/// Returns the result of `translate`, or the reason why the run has ended before.
pub(crate) fn run<T: Send>(control: &RunControl, translate: impl Fn() -> T + Send + Copy) -> Result<T, Stop> {
    // Nothing is sent. The end of the thread drops the sender.
    let (running, ended) = channel::<()>();
    let work = move || {
        let _running = running;
        CONTROL.with(|own| own.get_or_init(|| control.clone()).count_memory());
        translate()
    };

    std::thread::scope(|scope| {
        let builder = std::thread::Builder::new().stack_size(STACK_BYTES);
        let Ok(thread) = builder.spawn_scoped(scope, work) else {
            // Without a thread, the caller's stack has to do. Only deeply nested code needs more.
            return Ok(translate());
        };

        // The translation only looks whether the run is stopped, so this thread has to watch the deadline.
        while ended.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            if control.check_run().is_err() {
                break;
            }
        }
        thread.join().map_err(|payload| match control.check_run() {
            Err(stop) if payload.is::<Cancelled>() => stop,
            // In the REPL, the interrupt may have been cleared meanwhile.
            Ok(()) if payload.is::<Cancelled>() => Stop::Interrupted,
            _ => resume_unwind(payload),
        })
    })
}

/// Returns whether the translation has to end.
pub(crate) fn is_due() -> bool {
    CONTROL.with(|control| {
        control.get().is_some_and(|control| {
            control.count_memory();
            control.is_stopped()
        })
    })
}

/// Unwinds the translation if it has to end. This is cheap enough for each node of a tree.
pub(crate) fn check() {
    let checks = CHECKS.replace(CHECKS.get().wrapping_add(1));
    if checks.is_multiple_of(CHECKS_PER_MEASUREMENT) && is_due() {
        unwind();
    }
}

/// Ends the translation. Unlike a panic, this prints no message.
pub(crate) fn unwind() -> ! {
    resume_unwind(Box::new(Cancelled))
}
