//! Servers that an external harness controls. The protocol is in `_harness.py`.

use std::collections::HashMap;
use std::error::Error;

use agencysh::unstable::{Cluster, Crash};
use agencysh::{Action, ServerControl};
use pyo3::prelude::*;

use crate::exit::{ExitGuard, attach_unless_exiting};
use crate::{errors, signals, timeouts, values};

/// The functions of a harness, by the names of their actions.
struct Actions(HashMap<String, Py<PyAny>>);

impl ServerControl for Actions {
    fn supports(&self, action: &Action) -> bool {
        self.0.contains_key(action.name())
    }

    fn act(&self, server: &str, action: &Action) -> Result<(), Box<dyn Error + Send + Sync>> {
        self.call(action.name(), |function| function.call1((server,)).map(drop))
    }

    fn supports_partitions(&self) -> bool {
        self.0.contains_key("partition")
    }

    fn partition(&self, groups: &[Vec<String>]) -> Result<(), Box<dyn Error + Send + Sync>> {
        self.call("partition", |function| function.call1((groups,)).map(drop))
    }

    fn heal(&self) -> Result<(), Box<dyn Error + Send + Sync>> {
        self.call("heal", |function| function.call0().map(drop))
    }
}

impl Actions {
    /// Passes the function of an action to `call`.
    fn call(
        &self,
        action: &str,
        call: impl FnOnce(&Bound<'_, PyAny>) -> PyResult<()> + Send,
    ) -> Result<(), Box<dyn Error + Send + Sync>> {
        let function = self.0.get(action).ok_or("the harness lacks this action")?;
        agencysh::unstable::on_caller_stack(|| attach_unless_exiting(|py| outcome(py, call(function.bind(py)))).ok())
            .ok_or("Python has shut down")?
            .map_err(Into::into)
    }
}

fn outcome(py: Python<'_>, result: PyResult<()>) -> Result<(), HarnessException> {
    let Err(exception) = result else {
        return Ok(());
    };

    // A script must not catch Ctrl-C or `pytest.fail`.
    if errors::ends_run(py, &exception) {
        signals::interrupt_with(exception.clone_ref(py));
    }
    Err(HarnessException {
        message: exception.to_string(),
        exception,
    })
}

/// An exception of the harness. Unlike a `PyErr`, it can be displayed on a script's stack, where Python must not run.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct HarnessException {
    message: String,
    pub(crate) exception: PyErr,
}

/// The servers of a harness, which a shell accepts as its `cluster`.
#[pyclass(frozen, module = "agencysh._agencysh")]
pub(crate) struct SharedServers(pub(crate) Cluster);

#[pymethods]
impl SharedServers {
    #[new]
    fn new(servers: &Bound<'_, PyAny>, actions: HashMap<String, Py<PyAny>>, start_timeout: f64) -> PyResult<Self> {
        let py = servers.py();
        let start_timeout = timeouts::seconds("start_timeout", start_timeout)?;
        let servers = {
            let _guard = ExitGuard::new()?;
            values::json(servers).map_err(|error| error.into_error("servers"))?
        };

        let attached = signals::run_detached(py, move || {
            let (listed, servers) = agencysh::unstable::attach_arguments(&servers)?;
            agencysh::Cluster::attach(&listed, servers, Actions(actions), start_timeout)
        })?;
        let attached = attached.ok_or_else(|| errors::from_host(py, &agencysh::Stop::Interrupted.into()))?;
        attached
            .map(|cluster| Self(cluster.into()))
            .map_err(|error| errors::from_host(py, &error))
    }
}

/// For the pytest plugin: notices the servers of a cluster that crash or disappear.
#[pyclass(frozen, module = "agencysh._agencysh")]
pub(crate) struct ServerWatch {
    watch: agencysh::unstable::ServerWatch,
    cluster: Cluster,
}

#[pymethods]
impl ServerWatch {
    #[new]
    fn new(py: Python<'_>, cluster: &Bound<'_, PyAny>) -> PyResult<Self> {
        let cluster = crate::handles::cluster_of(cluster)?;
        let cluster = cluster.with_control(cluster.control().independent());
        let start = || Self {
            watch: agencysh::unstable::ServerWatch::start(&cluster),
            cluster,
        };
        signals::run_interruptible(py, || (), start)
    }

    /// Returns a message for each server that is gone or has crashed, unless that has been reported before.
    fn lost_servers(&self, py: Python<'_>) -> PyResult<Vec<String>> {
        let check = || {
            let mut messages = self.watch.lost_servers();
            messages.extend(self.cluster.take_new_crashes().iter().map(describe));
            messages
        };
        signals::run_interruptible(py, || (), check)
    }

    /// Keeps the stops that a test and its fixtures have announced from applying to the next test.
    fn end_announcements(&self, py: Python<'_>) -> PyResult<()> {
        signals::run_interruptible(py, || (), || self.watch.end_announcements())
    }
}

/// A crash with the end of the server's log, and the files that it has left.
fn describe(crash: &Crash) -> String {
    let mut lines = vec![crash.to_string()];
    lines.extend(crash.log.lines().map(|line| format!("  {line}")));
    lines.extend(
        crash
            .files
            .iter()
            .map(|file| format!("  left behind: {}", file.display())),
    );
    lines.join("\n")
}
