//! Runs of a host as futures, for any async runtime.

use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::thread;

use agencysh_control::CancelToken;
use agencysh_os::detached::spawn_detached;
use tokio::sync::oneshot;

use super::{Host, HostError};

/// Result of [`Host::run_async`]. Dropping it cancels the work.
struct HostFuture<T> {
    result: oneshot::Receiver<thread::Result<T>>,
    token: CancelToken,
}

impl Host {
    /// Runs `work` on a new thread, for programs that must not block. Added functions and callbacks run on that thread,
    /// too. The runs of one host take place one after the other. Dropping the future cancels the work as a
    /// [`CancelToken`] does, and does not wait for its end.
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
        let token = CancelToken::default();
        let host = Arc::clone(self);
        let work_token = token.clone();
        let run = move || {
            let result = catch_unwind(AssertUnwindSafe(|| work_token.run(|| work(&host))));
            // The caller may expect to have the last reference.
            drop(host);
            // This fails if the future has been dropped.
            let _ = sender.send(result);
        };

        spawn_detached("agencysh-async", run).map_err(HostError::no_thread)?;
        Ok(HostFuture { result, token })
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
        self.token.cancel();
    }
}
