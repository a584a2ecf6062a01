//! Background tasks of a server.

use std::any::Any;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::task::{AbortHandle, JoinError, JoinSet};
use tokio_util::sync::CancellationToken;

use crate::{environment, lock};

/// [`environment::spawn_blocking`] with one type of task for all callers, see [`environment::boxed`].
///
/// # Errors
/// `work` panics, or the runtime shuts down before it starts.
pub(crate) async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, JoinError> {
    let work: Box<dyn FnOnce() -> Box<dyn Any + Send> + Send> = Box::new(|| Box::new(work()));
    let result = environment::spawn_blocking(work).await?;
    Ok(*result.downcast().expect("the task returns the result of `work`"))
}

/// Background tasks of a server; clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct BackgroundTasks {
    /// Cancelled at the server's shutdown.
    pub(crate) shutdown: CancellationToken,
    pub(crate) tasks: Arc<Mutex<JoinSet<()>>>,
}

impl BackgroundTasks {
    /// Spawns a task that is dropped at the shutdown.
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) -> AbortHandle {
        let shutdown = self.shutdown.clone();
        self.spawn_graceful(async move {
            shutdown.run_until_cancelled(task).await;
        })
    }

    /// Spawns a task that ends by itself after the start of the shutdown.
    pub(crate) fn spawn_graceful(&self, task: impl Future<Output = ()> + Send + 'static) -> AbortHandle {
        let mut tasks = lock(&self.tasks);
        // The set keeps finished tasks until they are joined.
        while tasks.try_join_next().is_some() {}
        environment::spawn_in(&mut tasks, task)
    }

    /// Waits for the end of all tasks and aborts those that run longer than `timeout`.
    pub(crate) async fn join_or_abort(&self, timeout: Duration) {
        let mut tasks = std::mem::take(&mut *lock(&self.tasks));
        let all = async { while tasks.join_next().await.is_some() {} };
        if tokio::time::timeout(timeout, all).await.is_err() {
            tasks.shutdown().await;
        }
    }
}
