//! Handles Ctrl-C. The first one interrupts the script, and the second one exits, except in the REPL. If a call ignores
//! an interrupt or the deadline, the process exits.
//!
//! SIGTERM, SIGHUP and the loss of stdout count as Ctrl-C, so that the cleanups of a run take place, its servers are
//! stopped and its reports are written. SIGHUP stays ignored under `nohup`.
//!
//! One request to stop often arrives twice: a wrapper such as timeout(1) passes on a signal that the whole process
//! group has received, and the reader of a pipe ends at the same signal as its writer. So signals within a second of
//! the first count as one, and the loss of stdout never makes a signal the second.
//!
//! There is one handler at a time, which a background thread calls for each signal. That thread does not listen for
//! SIGPIPE: `SignalKind::pipe()` only tells a handler that the call comes from `raise`.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::sync::{Mutex, Once};
use std::time::{Duration, Instant};

use agencysh_os::detached::spawn_detached;
use agencysh_os::lock;
use nix::sys::termios::{FlushArg, tcflush};
use tokio::signal::unix::{SignalKind, signal};

use super::exit::ExitCode;
use super::{GlobalOptions, Reporter, output};
use crate::host::{Host, InterruptHandle};

/// Time that a script has to end after an interrupt or its deadline.
const GRACE_PERIOD: Duration = Duration::from_secs(3);

/// Interval at which [`run_script`] checks for the end of the run.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// Signals within this time of the first are copies of it.
const DUPLICATE_WINDOW: Duration = Duration::from_secs(1);

/// When the first signal since the last [`reset`] arrived.
static FIRST_SIGNAL: Mutex<Option<Instant>> = Mutex::new(None);

/// Set when the next Ctrl-C exits the process.
static EXITS_ON_NEXT: AtomicBool = AtomicBool::new(false);

/// Set when SIGTERM or SIGHUP has interrupted an entry of the REPL.
static ENDS_REPL: AtomicBool = AtomicBool::new(false);

/// Set while the REPL runs in a paused script. An interrupt then concerns only one of its entries.
static IS_PAUSED: AtomicBool = AtomicBool::new(false);

static HANDLER: Mutex<Option<SignalHandler>> = Mutex::new(None);

/// The deadline of the current run, which also limits its output.
static DEADLINE: Mutex<Option<Instant>> = Mutex::new(None);

/// Notes that a run begins, which has to end within this time.
pub(crate) fn set_deadline(timeout: Option<Duration>) {
    *lock(&DEADLINE) = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
}

/// Returns the exit code if a signal has come or the deadline has passed. Nothing may wait for a reader then.
pub(crate) fn pending_exit() -> Option<ExitCode> {
    if lock(&FIRST_SIGNAL).is_some() {
        return Some(ExitCode::INTERRUPTED);
    }
    if lock(&DEADLINE).is_some_and(|deadline| Instant::now() >= deadline) {
        return Some(ExitCode::DEADLINE);
    }
    None
}

/// Makes the next Ctrl-C exit the process.
pub(crate) fn exit_on_next() {
    EXITS_ON_NEXT.store(true, Ordering::SeqCst);
}

/// Makes the next Ctrl-C interrupt the script.
pub(crate) fn reset() {
    EXITS_ON_NEXT.store(false, Ordering::SeqCst);
    ENDS_REPL.store(false, Ordering::SeqCst);
    *lock(&FIRST_SIGNAL) = None;
}

/// Returns whether Ctrl-C has been pressed, provided that neither `reset` nor `exit_on_next` was called since.
pub(crate) fn is_pressed() -> bool {
    EXITS_ON_NEXT.load(Ordering::SeqCst) || output::failure().is_some()
}

/// Returns whether the signal that has interrupted an entry was meant for the whole REPL.
pub(crate) fn ends_repl() -> bool {
    ENDS_REPL.load(Ordering::SeqCst)
}

/// Stops the run like a first signal, without counting as one. After a signal, the run is ending anyway.
pub(crate) fn raise() {
    if !EXITS_ON_NEXT.load(Ordering::SeqCst) {
        call_handler(SignalKind::pipe());
    }
}

/// Makes Ctrl-C interrupt the scripts of a host.
pub(crate) fn on_ctrl_c(handle: InterruptHandle) {
    let second = handle.clone();
    on_ctrl_c_with_cleanups(move || handle.interrupt(), move || second.abort_cleanup());
}

/// Sets the handlers for the first and the second Ctrl-C. The second exits unless `abort_cleanups` returns true.
pub(crate) fn on_ctrl_c_with_cleanups(
    interrupt: impl Fn() + Send + 'static,
    abort_cleanups: impl Fn() -> bool + Send + 'static,
) {
    let has_interrupted = AtomicBool::new(false);
    on_signal(move |signal| {
        if count_request(signal) == StopRequest::First {
            has_interrupted.store(true, Ordering::SeqCst);
            return interrupt();
        }

        // If a cleanup ends rather than the process, its error says what it leaves behind.
        let has_aborted = has_interrupted.swap(false, Ordering::SeqCst) && abort_cleanups();
        if !has_aborted {
            exit_now(ExitCode::INTERRUPTED);
        }
    });
}

/// Whether the run has been asked to stop before.
#[derive(PartialEq, Eq)]
enum StopRequest {
    First,
    Repeated,
}

/// Counts a signal as a request to stop. A call from `raise` is always a first request, and is not counted.
fn count_request(signal: SignalKind) -> StopRequest {
    if signal == SignalKind::pipe() {
        return StopRequest::First;
    }
    let was_asked = EXITS_ON_NEXT.swap(true, Ordering::SeqCst);
    if was_asked {
        StopRequest::Repeated
    } else {
        StopRequest::First
    }
}

/// Notes the arrival of a signal, and returns whether it is only a copy of the first one.
fn record_arrival() -> bool {
    let mut first = lock(&FIRST_SIGNAL);
    let is_duplicate = first.is_some_and(|first| first.elapsed() < DUPLICATE_WINDOW);
    first.get_or_insert_with(Instant::now);
    is_duplicate
}

/// Makes Ctrl-C stop the entry that is running in the REPL, but never the REPL itself.
pub(crate) fn on_ctrl_c_in_repl(handle: InterruptHandle) {
    on_signal(move |signal| {
        if count_request(signal) == StopRequest::First {
            if signal == SignalKind::terminate() || signal == SignalKind::hangup() {
                ENDS_REPL.store(true, Ordering::SeqCst);
            }
            // The terminal does this itself for Ctrl-C, but not for a signal from another process.
            discard_terminal_input();
            handle.interrupt();
        } else if signal == SignalKind::interrupt() {
            handle.abort();
        } else {
            exit_now(ExitCode::INTERRUPTED);
        }
    });
}

/// Discards what has been typed or pasted, and not read yet.
pub(crate) fn discard_terminal_input() {
    // This fails only if the terminal has gone.
    let _ = tcflush(std::io::stdin(), FlushArg::TCIFLUSH);
}

/// Runs the REPL of a paused script with [`on_ctrl_c_in_repl`], and then restores the handler of the script.
pub(crate) fn during_pause<T>(handle: InterruptHandle, repl: impl FnOnce() -> T) -> T {
    let outer = lock(&HANDLER).take();
    on_ctrl_c_in_repl(handle);
    IS_PAUSED.store(true, Ordering::SeqCst);

    let result = repl();

    IS_PAUSED.store(false, Ordering::SeqCst);
    *lock(&HANDLER) = outer;
    reset();
    result
}

/// Sets the handler for the first Ctrl-C; the second Ctrl-C exits the process.
pub(crate) fn on_first_ctrl_c(handler: impl Fn() + Send + 'static) {
    on_ctrl_c_with_cleanups(handler, || false);
}

/// Ends the process without any cleanup. This is only for a watchdog, and for a second signal.
#[expect(clippy::exit, reason = "the run has not ended when it was told to")]
pub(crate) fn exit_now(code: ExitCode) -> ! {
    std::process::exit(i32::from(code.0))
}

type SignalHandler = Box<dyn Fn(SignalKind) + Send>;

/// Sets the handler for SIGINT, SIGTERM and SIGHUP, in place of an earlier one.
pub(crate) fn on_signal(handler: impl Fn(SignalKind) + Send + 'static) {
    static LISTEN: Once = Once::new();

    *lock(&HANDLER) = Some(Box::new(handler));

    // If this fails for lack of a thread or a file descriptor, a signal ends the process at once.
    LISTEN.call_once(|| drop(listen()));

    // Unlike a signal, the loss of stdout does not end the process while there is no handler.
    if output::failure().is_some() {
        raise();
    }
}

fn call_handler(kind: SignalKind) {
    if let Some(handler) = lock(&HANDLER).as_ref() {
        handler(kind);
    }
}

/// Returns whether this process ignores a signal. Only Linux exposes that to code without `unsafe`.
fn is_ignored(kind: SignalKind) -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status
        .lines()
        .find_map(|line| line.strip_prefix("SigIgn:"))
        .unwrap_or_default();
    // The mask is hexadecimal, and its lowest bit stands for signal 1.
    u128::from_str_radix(mask.trim(), 16).is_ok_and(|mask| mask & (1 << (kind.as_raw_value() - 1)) != 0)
}

/// Starts a thread that calls the handler for each signal.
fn listen() -> std::io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    let handle = runtime.handle().clone();
    spawn_detached("agencysh-signals", move || runtime.block_on(std::future::pending()))?;

    let _entered = handle.enter();
    for kind in [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()] {
        if kind == SignalKind::hangup() && is_ignored(kind) {
            continue;
        }
        let mut signals = signal(kind)?;
        handle.spawn(async move {
            while signals.recv().await.is_some() {
                let is_duplicate = record_arrival();
                if !is_duplicate {
                    call_handler(kind);
                }
            }
        });
    }
    Ok(())
}

/// Runs a script until it ends, Ctrl-C is pressed or the deadline passes. Exits the process if a blocked call keeps the
/// script running after that.
pub(crate) fn run_script<T>(options: &GlobalOptions, host: &Host, run: impl FnOnce() -> T) -> T {
    let handle = host.interrupt_handle();
    let reporter = options.reporter();
    on_ctrl_c(handle.clone());
    set_deadline(options.deadline);

    // Nothing is sent: dropping `running` ends the watchdog.
    let (running, ended) = channel::<()>();
    // Without a thread for it, the script still obeys its deadline and Ctrl-C.
    let _ = spawn_detached("agencysh-watchdog", move || run_watchdog(&handle, reporter, &ended));

    let result = run();
    drop(running);
    result
}

/// Exits the process once the script has had a reason to stop for the whole `GRACE_PERIOD`. Returns when the sender of
/// `ended` is dropped.
fn run_watchdog(handle: &InterruptHandle, reporter: Reporter, ended: &Receiver<()>) {
    let mut stopping_since = None;
    while ended.recv_timeout(CHECK_INTERVAL) == Err(RecvTimeoutError::Timeout) {
        // There is no reason to stop while a cleanup uses its own grace period.
        let reason = match handle.stop_reason() {
            Some(reason) if !IS_PAUSED.load(Ordering::SeqCst) => reason,
            _ => {
                stopping_since = None;
                continue;
            }
        };

        let since = stopping_since.get_or_insert_with(Instant::now);
        if since.elapsed() >= GRACE_PERIOD {
            let waited = GRACE_PERIOD.as_secs();
            let message = format!("{reason}, but a built-in function has not returned within {waited} s; exiting");
            // The blocked call may be a write that holds stderr, so the message gets only a short time.
            let _ = agencysh_control::RunControl::after(Some(CHECK_INTERVAL * 5))
                .run_detached(move || reporter.message(&message, None));
            exit_now(ExitCode::of_stop(&reason));
        }
    }
}
