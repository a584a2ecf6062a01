//! Threads that are not joined, and blocking calls that cannot be interrupted, such as name resolution.

use std::io;
use std::sync::mpsc::{RecvTimeoutError, sync_channel};
use std::sync::{Arc, Mutex};
use std::thread::Builder;
use std::time::Duration;

use crate::{POLL_INTERVAL, fiber, lock};

/// Starts a thread that nobody joins. Use this instead of dropping the `JoinHandle` of a thread that may end soon:
/// glibc's `pthread_detach` reads freed memory if the thread ends during the call (glibc bug 19951).
///
/// # Errors
/// The thread cannot be started.
pub fn spawn_detached(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    spawn_detached_with(Builder::new().name(name.to_owned()), work)
}

/// As [`spawn_detached`], with custom thread settings.
///
/// # Errors
/// The thread cannot be started.
pub fn spawn_detached_with(thread: Builder, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    // The channel keeps the thread from ending before its handle has been dropped.
    let (detaching, detached) = sync_channel::<()>(0);
    let handle = thread.spawn(move || {
        // This returns when `detaching` is dropped.
        let _ = detached.recv();
        work();
    })?;

    drop(handle);
    drop(detaching);
    Ok(())
}

/// Finds out whether this many further threads can run at the same time, for a library that would panic otherwise.
///
/// # Errors
/// The system refuses one of them.
pub fn check_room_for_threads(count: usize, stack_bytes: usize) -> io::Result<()> {
    let gate = Mutex::new(());
    std::thread::scope(|scope| {
        let closed = lock(&gate);
        let start = |_| {
            Builder::new()
                .stack_size(stack_bytes)
                .spawn_scoped(scope, || drop(lock(&gate)))
        };
        let started = Vec::from_iter((0..count).map(start));
        drop(closed);

        // Only a thread that has been joined has given back its stack.
        let joined = Vec::from_iter(
            started
                .into_iter()
                .map(|thread| thread.map(|thread| drop(thread.join()))),
        );
        let result: io::Result<()> = joined.into_iter().collect();
        result.map_err(|error| io::Error::new(error.kind(), format!("the system allows no further thread: {error}")))
    })
}

/// Runs a blocking call on its own thread. When `remaining` fails the thread is detached and its result dropped.
///
/// # Errors
/// Returns any error from `remaining`. If `work` panics, returns the error that `failed` creates.
pub fn run_detached<T: Send + 'static, E>(
    name: &str,
    work: impl FnOnce() -> T + Send + 'static,
    remaining: impl Fn() -> Result<Duration, E>,
    failed: impl Fn(io::Error) -> E,
) -> Result<T, E> {
    // The work is shared, so that it can be taken back if the thread does not start.
    let work = Arc::new(Mutex::new(Some(work)));
    let shared = Arc::clone(&work);
    let (sender, receiver) = sync_channel(1);

    let run = move || {
        let work = lock(&shared).take();
        if let Some(work) = work {
            // The caller may have stopped waiting.
            let _ = sender.send(work());
        }
    };

    if spawn_detached(name, run).is_err() {
        // Without a new thread the work runs on this one.
        let unsent = lock(&work).take();
        if let Some(work) = unsent {
            return Ok(work());
        }
    }

    loop {
        match fiber::recv_timeout(&receiver, remaining()?.min(POLL_INTERVAL)) {
            Ok(result) => return Ok(result),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => {
                return Err(failed(io::Error::other(format!("the thread {name} panicked"))));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_result_arrives_unless_there_is_no_time_left() {
        let hour = || Ok::<_, io::Error>(Duration::from_secs(3600));
        assert_eq!(run_detached("test", || 7, hour, |error| error).unwrap(), 7);

        let late = || Err(io::Error::from(io::ErrorKind::TimedOut));
        let error = run_detached("test", std::thread::park, late, |error| error).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }

    #[test]
    fn a_panic_is_an_error() {
        let hour = || Ok::<_, io::Error>(Duration::from_secs(3600));
        let work = || -> u8 { panic!("as it should") };
        let error = run_detached("test", work, hour, |error| error).unwrap_err();
        assert!(error.to_string().contains("panicked"), "{error}");
    }
}
