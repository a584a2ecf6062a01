//! `Agency.watch`: iterator over the changes of a value.

use std::ops::ControlFlow;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use agencysh::Stop;
use agencysh::unstable::{AgencyClient, ClientError, OwnerProcess, RunControl, lock};
use pyo3::prelude::*;
use serde_json::Value;

use crate::absent::absent;
use crate::clients::ClientPool;
use crate::errors;
use crate::signals::{drop_detached, poll_until};
use crate::values::from_json;

/// A new value: ``path``, absolute, and ``value``, which is `ABSENT` if the key does not exist.
#[pyclass(frozen, get_all, module = "agencysh")]
pub(crate) struct Change {
    /// The watched path, absolute.
    path: Py<PyAny>,
    /// The new value; `ABSENT` if the key does not exist.
    value: Py<PyAny>,
}

#[pymethods]
impl Change {
    fn __repr__(&self, py: Python<'_>) -> PyResult<String> {
        let path = self.path.bind(py).repr()?;
        let value = self.value.bind(py).repr()?;
        Ok(format!("Change(path={path}, value={value})"))
    }
}

/// An iterator of `Change`, made by `Agency.watch`.
#[pyclass(frozen, module = "agencysh")]
pub(crate) struct Changes {
    path: String,
    clients: Arc<ClientPool>,
    watcher: Mutex<Option<Arc<Watcher>>>,
}

/// Message of the watcher thread.
enum Update {
    /// The thread continues when this is received.
    Paused,
    Value(Option<Value>),
    /// The error that ended the thread.
    Failed(ClientError),
}

/// Result of waiting for the next change.
enum Next {
    Value(Option<Value>),
    Failed(ClientError),
    Ended,
    AgencyClosed,
}

/// Thread that watches the agency.
struct Watcher {
    owner: OwnerProcess,
    control: RunControl,
    updates: Mutex<Option<Receiver<Update>>>,
    thread: Option<JoinHandle<()>>,
}

impl Drop for Watcher {
    fn drop(&mut self) {
        let updates = self.updates.get_mut().unwrap_or_else(PoisonError::into_inner).take();
        if !self.owner.is_current() {
            // The thread exists in the parent process only, and may have held the lock of the channel.
            std::mem::forget(updates);
            return;
        }

        self.control.interrupt();
        // The thread may be blocked in `send`.
        drop(updates);
        drop_detached(JoinOnDrop(self.thread.take()));
    }
}

/// Joins a thread when dropped.
struct JoinOnDrop(Option<JoinHandle<()>>);

impl Drop for JoinOnDrop {
    fn drop(&mut self) {
        if let Some(thread) = self.0.take() {
            // The panic hook has already reported any panic.
            let _ = thread.join();
        }
    }
}

impl Changes {
    /// Starts watching a value.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub(crate) fn start(
        clients: Arc<ClientPool>,
        client: AgencyClient,
        path: String,
        timeout: Duration,
    ) -> PyResult<Self> {
        // Without a buffer, changes during a blocked `send` are reported as one.
        let (sender, updates) = sync_channel(0);
        let control = client.control().clone();
        let watched = path.clone();
        let thread = std::thread::Builder::new()
            .name("agencysh-watch".to_owned())
            .spawn(move || watch(&client, &watched, timeout, &sender))?;

        let watcher = Arc::new(Watcher {
            owner: OwnerProcess::default(),
            control,
            updates: Mutex::new(Some(updates)),
            thread: Some(thread),
        });
        Ok(Self {
            path,
            clients,
            watcher: Mutex::new(Some(watcher)),
        })
    }

    fn watcher(&self) -> Option<Arc<Watcher>> {
        lock(&self.watcher).clone()
    }

    /// Waits up to `interval` for an update. `interrupts` is the number of interrupts at the beginning of the wait.
    fn poll(&self, watcher: &Watcher, interrupts: u64, interval: Duration) -> Option<Next> {
        if self.clients.is_closed() {
            return Some(Next::AgencyClosed);
        }
        if self.clients.interrupts() != interrupts {
            return Some(Next::Failed(Stop::Interrupted.into()));
        }

        let updates = lock(&watcher.updates);
        let Some(receiver) = updates.as_ref() else {
            return Some(Next::Ended);
        };
        match receiver.recv_timeout(interval) {
            Ok(Update::Paused) => None,
            Ok(Update::Value(value)) => Some(Next::Value(value)),
            Ok(Update::Failed(error)) => Some(Next::Failed(error)),
            // Keep waiting, unless another thread has closed the iterator.
            Err(RecvTimeoutError::Timeout) if self.watcher().is_some() => None,
            Err(_) => Some(Next::Ended),
        }
    }
}

/// Sends each change until the receiver is dropped.
fn watch(client: &AgencyClient, path: &str, timeout: Duration, sender: &SyncSender<Update>) {
    // A wait lets simulated time pass, so it may only take place while the program waits for the next change.
    let is_simulated = client.control().environment().simulation().is_some();
    let may_continue = || !is_simulated || sender.send(Update::Paused).is_ok();
    if !may_continue() {
        return;
    }

    let result = client.watch(path, timeout, |value| {
        let continues = sender.send(Update::Value(value.cloned())).is_ok() && may_continue();
        Ok(if continues {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        })
    });
    if let Err(error) = result {
        // This fails after `close`.
        let _ = sender.send(Update::Failed(error));
    }
}

#[pymethods]
impl Changes {
    fn __iter__(slf: Bound<'_, Self>) -> Bound<'_, Self> {
        slf
    }

    fn __next__(&self, py: Python<'_>) -> PyResult<Option<Change>> {
        let Some(watcher) = self.watcher() else { return Ok(None) };
        errors::check_owner(py, watcher.owner)?;

        let interrupts = self.clients.interrupts();
        let next = poll_until(py, |interval| self.poll(&watcher, interrupts, interval))?;

        match next.unwrap_or(Next::Ended) {
            Next::Value(value) => {
                let value = match value {
                    Some(value) => from_json(py, &value)?.unbind(),
                    None => absent(py)?.into_any(),
                };
                let path = self.path.as_str().into_pyobject(py)?.into_any().unbind();
                Ok(Some(Change { path, value }))
            }
            Next::Failed(error) => {
                // The iterator stays usable after an interrupt.
                if !matches!(error, ClientError::Stopped(_)) {
                    self.close();
                }
                Err(errors::from_client(py, error))
            }
            Next::AgencyClosed => {
                self.close();
                Err(errors::closed(py, "agency"))
            }
            Next::Ended => {
                self.close();
                Ok(None)
            }
        }
    }

    /// Stops watching; the iterator ends.
    fn close(&self) {
        let watcher = lock(&self.watcher).take();
        // The watcher is dropped after unlocking, as this waits for the thread.
        drop(watcher);
    }

    fn __enter__(slf: Bound<'_, Self>) -> Bound<'_, Self> {
        slf
    }

    #[pyo3(signature = (kind, error, trace, /))]
    fn __exit__(&self, kind: Option<Py<PyAny>>, error: Option<Py<PyAny>>, trace: Option<Py<PyAny>>) {
        drop((kind, error, trace));
        self.close();
    }
}
