//! The tokio runtime of embedded servers.

use std::sync::mpsc::{self, SendError};

use tokio::runtime::{Handle, Runtime};
use tokio::task::JoinHandle;

use super::Result;
use crate::EmulatorError;
use crate::tasks::boxed;
use agencysh_client::detached::spawn_detached;

/// A runtime that can be dropped without blocking, and thus within another runtime.
#[derive(Debug)]
pub(super) struct BackgroundRuntime {
    handle: Handle,
    /// `None` only while it is dropped.
    runtime: Option<Runtime>,
}

impl BackgroundRuntime {
    pub(super) fn start(thread_name: &str, worker_threads: usize) -> Result<Self> {
        let runtime =
            crate::runtime(thread_name, worker_threads).map_err(EmulatorError::Runtime)?;
        Ok(Self { handle: runtime.handle().clone(), runtime: Some(runtime) })
    }

    /// Spawns a task that ends with the runtime.
    pub(super) fn spawn<T: Send + 'static>(
        &self,
        task: impl Future<Output = T> + Send + 'static,
    ) -> JoinHandle<T> {
        self.handle.spawn(boxed(task))
    }
}

impl Drop for BackgroundRuntime {
    /// Another thread joins the runtime's threads. `shutdown_background` would detach them while they end, which can
    /// crash: see [`spawn_detached`].
    fn drop(&mut self) {
        let (sender, runtime) = mpsc::channel();
        let _ = spawn_detached("embedded-shutdown", move || drop(runtime.recv()));
        if let Err(SendError(Some(runtime))) = sender.send(self.runtime.take()) {
            #[expect(clippy::disallowed_methods, reason = "no thread could be started")]
            runtime.shutdown_background();
        }
    }
}
