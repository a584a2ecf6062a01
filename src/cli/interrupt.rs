//! Ctrl-C: the first one interrupts the script, the second one exits. A call that ignores an interrupt or the deadline
//! ends with the process.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::sync::{Mutex, Once};
use std::time::{Duration, Instant};

use agencysh_os::lock;

use super::exit::ExitCode;
use super::report::Reporter;
use crate::host::InterruptHandle;

/// Time that a script has to end after an interrupt or its deadline.
const GRACE_PERIOD: Duration = Duration::from_secs(3);

/// Interval at which [`run_script`] checks for the end of the run.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// Set when the next Ctrl-C exits the process.
static EXITS_ON_NEXT: AtomicBool = AtomicBool::new(false);

/// Lets the next Ctrl-C exit the process.
pub(super) fn exit_on_next() {
    EXITS_ON_NEXT.store(true, Ordering::SeqCst);
}

/// Lets the next Ctrl-C interrupt the script.
pub(super) fn reset() {
    EXITS_ON_NEXT.store(false, Ordering::SeqCst);
}

/// Returns whether Ctrl-C has been pressed, unless one of the other functions has been called since.
pub(super) fn is_pressed() -> bool {
    EXITS_ON_NEXT.load(Ordering::SeqCst)
}

/// Lets Ctrl-C interrupt the scripts of a host.
pub(super) fn on_ctrl_c(handle: InterruptHandle) {
    on_first_ctrl_c(move || handle.interrupt());
}

/// The action for the first Ctrl-C. The signal handler itself can be installed only once.
static HANDLER: Mutex<Option<Box<dyn Fn() + Send>>> = Mutex::new(None);

/// Sets the handler for the first Ctrl-C, in place of an earlier one; the second Ctrl-C exits the process.
pub(super) fn on_first_ctrl_c(handler: impl Fn() + Send + 'static) {
    static INSTALL: Once = Once::new();

    *lock(&HANDLER) = Some(Box::new(handler));

    // fails only if the calling program has a handler of its own
    INSTALL.call_once(|| drop(ctrlc::set_handler(handle_ctrl_c)));
}

fn handle_ctrl_c() {
    if EXITS_ON_NEXT.swap(true, Ordering::SeqCst) {
        std::process::exit(i32::from(ExitCode::INTERRUPTED.0));
    }
    if let Some(handler) = &*lock(&HANDLER) {
        handler();
    }
}

/// Runs a script of a host until it ends, or until Ctrl-C or the deadline. Exits the process if a single call continues
/// after that.
pub(super) fn run_script<T>(handle: InterruptHandle, reporter: Reporter, run: impl FnOnce() -> T) -> T {
    on_ctrl_c(handle.clone());

    // nothing is sent: dropping `running` ends the watchdog
    let (running, ended) = channel::<()>();
    std::thread::spawn(move || {
        let mut stopped = None;
        while ended.recv_timeout(CHECK_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            let Some(reason) = handle.stop_reason() else { continue };
            if stopped.get_or_insert_with(Instant::now).elapsed() >= GRACE_PERIOD {
                let waited = GRACE_PERIOD.as_secs();
                let message = format!("{reason}, but a built-in function has not returned within {waited} s; exiting");
                reporter.message(&message, None);
                std::process::exit(i32::from(ExitCode::of_stop(&reason).0));
            }
        }
    });

    let result = run();
    drop(running);
    result
}
