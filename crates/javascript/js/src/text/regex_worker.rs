//! The thread for the searches that may take long. A search cannot be interrupted, but the wait for it can.

use std::fmt::Display;
use std::sync::Mutex;
use std::sync::mpsc::{RecvTimeoutError, SyncSender, sync_channel};

use agencysh_os::detached::spawn_detached;
use agencysh_os::{POLL_INTERVAL, lock};
use agencysh_runtime::{NativeContext, NativeError};

use crate::kinds;

/// The queue of a thread, which ends when the queue is dropped.
type Worker = SyncSender<Box<dyn FnOnce() + Send>>;

/// The worker of a run between two searches.
#[derive(Default)]
struct IdleWorker(Mutex<Option<Worker>>);

/// Runs a search on the worker thread. If the deadline passes, that thread is left behind and not used again.
pub(crate) fn run<T: Send + 'static>(
    context: &NativeContext,
    search: impl FnOnce() -> T + Send + 'static,
) -> Result<T, NativeError> {
    let idle = context.extension::<IdleWorker>();
    let Some(worker) = lock(&idle.0).take().or_else(start_worker) else {
        // No thread could be started. A search without a deadline is better than none.
        return Ok(search());
    };

    let (sender, results) = sync_channel(1);
    // The result cannot be sent if the caller has stopped waiting.
    let job = move || drop(sender.send(search()));
    worker.send(Box::new(job)).map_err(search_failed)?;

    loop {
        context.control.check()?;
        match results.recv_timeout(POLL_INTERVAL) {
            Ok(result) => {
                *lock(&idle.0) = Some(worker);
                return Ok(result);
            }
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return Err(search_failed("its thread panicked")),
        }
    }
}

/// Returns `None` if the system refuses another thread.
fn start_worker() -> Option<Worker> {
    let (worker, jobs): (Worker, _) = sync_channel(1);
    let work = move || {
        for job in jobs {
            job();
        }
    };
    spawn_detached("regex", work).ok().map(|_| worker)
}

fn search_failed(problem: impl Display) -> NativeError {
    NativeError::internal(kinds::JS_REGEX_FAILED, format!("the search failed: {problem}"))
}
