//! Runs of a host as futures, for any async runtime.

use std::cell::RefCell;
use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};
use std::thread::{self, ThreadId};

use agencysh_os::detached::spawn_detached;
use tokio::sync::oneshot;
use tokio::sync::oneshot::error::TryRecvError;

use super::{Host, HostError};

thread_local! {
    /// If this thread works for a future, the flag that says whether the future has been dropped.
    static FUTURE_DROPPED: RefCell<Option<Arc<AtomicBool>>> = const { RefCell::new(None) };
}

/// Returns whether this thread works for a future that has been dropped.
pub(super) fn is_dropped() -> bool {
    FUTURE_DROPPED.with_borrow(|dropped| dropped.as_ref().is_some_and(|flag| flag.load(Ordering::SeqCst)))
}

/// Result of [`Host::run_async`]. Dropping it interrupts the run.
struct HostFuture<T> {
    result: oneshot::Receiver<thread::Result<T>>,
    host: Weak<Host>,
    thread: ThreadId,
    dropped: Arc<AtomicBool>,
}

impl Host {
    /// Runs `work` on a new thread, for programs that must not block. Added functions and callbacks run on that thread,
    /// too. The runs of one host take place one after the other. Dropping the future interrupts the run.
    ///
    /// ```
    /// # use std::sync::Arc;
    /// # use agencysh::{Host, HostError};
    /// async fn shards(host: &Arc<Host>) -> Result<i64, HostError> {
    ///     host.run_async(|host| host.eval_as("6 * 7"))?.await
    /// }
    /// # let host = Arc::new(Host::builder().build()?);
    /// # let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    /// # assert_eq!(runtime.block_on(shards(&host))?, 42);
    /// # Ok::<(), HostError>(())
    /// ```
    ///
    /// # Errors
    /// The thread cannot be started.
    pub fn run_async<T: Send + 'static, F: FnOnce(&Self) -> T + Send + 'static>(
        self: &Arc<Self>,
        work: F,
    ) -> Result<impl Future<Output = T> + Send + Unpin + use<T, F>, HostError> {
        let (sender, result) = oneshot::channel();
        let dropped = Arc::new(AtomicBool::new(false));
        let host = Arc::clone(self);
        let dropped_flag = Arc::clone(&dropped);
        let run = move || {
            FUTURE_DROPPED.set(Some(dropped_flag));
            let result = catch_unwind(AssertUnwindSafe(|| work(&host)));
            // The caller may expect to have the last reference.
            drop(host);
            // This fails if the future has been dropped.
            let _ = sender.send(result);
        };

        let thread = spawn_detached("agencysh-async", run).map_err(HostError::no_thread)?;
        Ok(HostFuture {
            result,
            host: Arc::downgrade(self),
            thread,
            dropped,
        })
    }
}

impl<T> Future for HostFuture<T> {
    type Output = T;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<T> {
        Pin::new(&mut self.result).poll(context).map(|result| {
            let result = result.expect("the thread sends its result before it ends");
            result.unwrap_or_else(|panic| resume_unwind(panic))
        })
    }
}

impl<T> Drop for HostFuture<T> {
    fn drop(&mut self) {
        if matches!(self.result.try_recv(), Err(TryRecvError::Empty)) {
            // A run that starts later sees this flag.
            self.dropped.store(true, Ordering::SeqCst);
            // The host may be running the work of another thread, which must not be interrupted.
            if let Some(host) = self.host.upgrade().filter(|host| host.run_lock.is_held_by(self.thread)) {
                host.interrupt_handle().interrupt();
            }
        }
    }
}
