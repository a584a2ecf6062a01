//! `Cluster`: servers without a script.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Instant;

use agencysh::{Cluster as Servers, ClusterError, Fault, Host, HostError};
use agencysh_os::OwnerProcess;
use pyo3::exceptions::PyTypeError;
use pyo3::prelude::*;
use pyo3::types::{PyDict, PyString};

use crate::agency::Agency;
use crate::clients::ClientPool;
use crate::cluster_json::{crash_json, server_json};
use crate::cluster_options::launch_options;
use crate::signals::{check_signals, drop_detached, run_detached, run_interruptible};
use crate::timeouts::{self, deadline_within, remaining};
use crate::values::from_json;
use crate::{errors, program};

#[doc = include_str!("../docs/cluster.txt")]
#[pyclass(frozen, subclass, weakref, module = "agencysh")]
pub(crate) struct Cluster {
    process: OwnerProcess,
    servers: Mutex<Option<Servers>>,
    owner: Owner,
    /// Deadline of all operations.
    deadline: Option<Instant>,
    clients: OnceLock<Arc<ClientPool>>,
}

/// Owner of the servers, who stops them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Owner {
    /// This object.
    This,
    /// The shell that started them.
    Shell,
    /// Another object or process.
    Other,
}

impl Drop for Cluster {
    fn drop(&mut self) {
        let servers = self.servers.get_mut().unwrap_or_else(PoisonError::into_inner).take();
        if let Some(servers) = servers {
            drop_detached(servers);
        }
    }
}

impl Cluster {
    pub(crate) fn of(servers: Servers, owner: Owner) -> Self {
        Self {
            process: OwnerProcess::default(),
            servers: Mutex::new(Some(servers)),
            owner,
            deadline: None,
            clients: OnceLock::new(),
        }
    }

    /// Another handle for the same servers.
    ///
    /// # Errors
    /// The cluster is closed.
    pub(crate) fn handle(&self, py: Python<'_>) -> PyResult<Servers> {
        errors::check_owner(py, self.process)?;
        self.lock().clone().ok_or_else(|| errors::closed(py, "cluster"))
    }

    fn lock(&self) -> MutexGuard<'_, Option<Servers>> {
        self.servers.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs an operation without the GIL; after Ctrl-C its thread is detached.
    ///
    /// # Errors
    /// The exception of the operation.
    fn run<T: Send + 'static>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&Servers) -> Result<T, ClusterError> + Send + 'static,
    ) -> PyResult<T> {
        let servers = self.handle(py)?;
        let control = servers.control().independent();
        control.set_wait_hook(Arc::new(check_signals));
        control.set_run_timeout(remaining(control.environment(), self.deadline));

        let handle = control.clone();
        let result = run_interruptible(
            py,
            move || handle.interrupt(),
            || {
                let servers = servers.with_control(control.clone());
                control.run_detached(move || work(&servers))
            },
        )?;

        let result = result.map_err(|stop| errors::of_native(py, stop.into()))?;
        result.map_err(|error| errors::of_host(py, &HostError::from(error)))
    }
}

#[pymethods]
impl Cluster {
    #[new]
    #[pyo3(signature = (
        agents=3, dbservers=0, coordinators=0, backend="embedded", arangod=None, **launch
    ))]
    fn new(
        py: Python<'_>,
        agents: usize,
        dbservers: usize,
        coordinators: usize,
        backend: &str,
        arangod: Option<PathBuf>,
        launch: Option<Bound<'_, PyDict>>,
    ) -> PyResult<Self> {
        let options = launch_options(py, agents, dbservers, coordinators, backend, arangod, launch)?;

        // the host prepares the cluster; the first operation starts the servers, so that Ctrl-C can interrupt it
        let mut host = Host::builder().target(options);
        if let Some(program) = program::server_program(py)? {
            host = host.server_program(program);
        }

        let cluster = py.detach(|| host.build()?.cluster());
        let servers = cluster.map_err(|error| errors::of_host(py, &error))?;
        let cluster = Self::of(servers, Owner::This);
        cluster.run(py, |servers| servers.agency().map(drop))?;
        Ok(cluster)
    }

    /// Connects to the cluster of a topology file, which ``agencysh cluster up`` writes, on first use.
    ///
    /// Errors: an `AgencyshError` of the kind ``cluster.topology``::
    ///
    ///     cluster = agencysh.Cluster.adopt("topology.json")
    #[staticmethod]
    fn adopt(py: Python<'_>, topology: PathBuf) -> PyResult<Self> {
        let adopted = py.detach(|| Servers::adopt(topology));

        let servers = adopted.map_err(|error| errors::of_host(py, &error.into()))?;
        Ok(Self::of(servers, Owner::Other))
    }

    /// ``"simulated"``, ``"embedded"``, ``"processes"`` or ``"attached"``.
    #[getter]
    fn backend(&self, py: Python<'_>) -> PyResult<String> {
        Ok(self.handle(py)?.backend().kind().to_string())
    }

    /// The seed of a simulated cluster, or None.
    #[getter]
    fn seed(&self, py: Python<'_>) -> PyResult<Option<u64>> {
        Ok(self.handle(py)?.seed())
    }

    /// Folder with data and logs (a Path), or None.
    #[getter]
    fn root<'py>(&self, py: Python<'py>) -> PyResult<Option<Bound<'py, PyAny>>> {
        let servers = self.handle(py)?;
        let root = py.detach(move || servers.backend().root());
        root.map(|root| path(py, root)).transpose()
    }

    /// The agency of the cluster::
    ///
    ///     cluster.agency.set("Plan/Version", 1)
    #[getter]
    fn agency(&self, py: Python<'_>) -> PyResult<Agency> {
        // fails for a closed cluster, even if it has clients
        self.handle(py)?;

        if self.clients.get().is_none() {
            let client = self.run(py, Servers::agency)?;
            // the controls of all operations are copies of this one, which checks for signals
            let control = client.control().independent();
            control.set_wait_hook(Arc::new(check_signals));
            let client = client.with_control(control);

            // objects of `within` are not closed with their shell, which has to stop the servers
            let servers = match self.owner {
                Owner::This | Owner::Shell => Some(self.handle(py)?),
                Owner::Other => None,
            };
            self.clients.get_or_init(|| Arc::new(ClientPool::new(client, servers)));
        }

        let clients = self.clients.get().ok_or_else(|| errors::closed(py, "cluster"))?;
        Ok(Agency::new(Arc::clone(clients)).with_deadline(self.deadline))
    }

    /// Returns all servers, agents first, then DB-servers and coordinators, each in start order.
    ///
    /// Each is a dict with ``name`` (such as ``agent1``), ``role`` (``agent``, ``dbserver``, ``coordinator``), ``id``,
    /// ``pid``, ``url``, ``endpoint``, ``state`` (``running``, ``suspended``, ``stopped``, ``crashed``), ``exit``
    /// (None, or a dict with ``code`` and ``signal``), ``data_dir``, ``log_file``, ``arguments``::
    ///
    ///     [server["name"] for server in cluster.servers() if server["state"] == "running"]
    fn servers<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        let servers = self.run(py, Servers::servers)?;
        from_json(py, &servers.iter().map(server_json).collect())
    }

    /// Returns the name of the leader, such as ``agent2``; waits for an election::
    ///
    ///     cluster.kill(cluster.leader())
    fn leader(&self, py: Python<'_>) -> PyResult<String> {
        self.run(py, |servers| {
            let id = servers.agency()?.leader()?.id;
            Ok(servers.find(&id).map_or(id, |leader| leader.name))
        })
    }

    /// Kills a server like a crash. ``name`` is a name, short name, id, URL or endpoint.
    ///
    /// Errors: an `AgencyshError` of the kind ``cluster.unknown_server``, ``cluster.wrong_state``, or
    /// ``cluster.unsupported``::
    ///
    ///     cluster.kill("agent1")
    fn kill(&self, py: Python<'_>, name: String) -> PyResult<()> {
        self.run(py, move |servers| servers.kill(&name))
    }

    /// Suspends a server like SIGSTOP: it sends nothing, and requests wait. Errors: see `kill`::
    ///
    ///     cluster.suspend("agent1")
    fn suspend(&self, py: Python<'_>, name: String) -> PyResult<()> {
        self.run(py, move |servers| servers.suspend(&name))
    }

    /// Resumes a suspended server. Errors: see `kill`::
    ///
    ///     cluster.resume("agent1")
    fn resume(&self, py: Python<'_>, name: String) -> PyResult<()> {
        self.run(py, move |servers| servers.resume(&name))
    }

    /// Shuts down a server. Errors: see `kill`::
    ///
    ///     cluster.stop("dbserver1")
    fn stop(&self, py: Python<'_>, name: String) -> PyResult<()> {
        self.run(py, move |servers| servers.stop(&name))
    }

    /// Restarts a server with the same id and endpoint; a running one is stopped first.
    ///
    /// Errors: see `kill`; ``cluster.start``::
    ///
    ///     cluster.restart("agent1")
    fn restart(&self, py: Python<'_>, name: String) -> PyResult<()> {
        self.run(py, move |servers| servers.restart(&name))
    }

    /// Partitions the network: servers of different groups cannot connect to each other; servers without a group form
    /// another one. Replaces an earlier partition. Clients can still connect to all servers.
    ///
    /// Errors: an `AgencyshError` of the kind ``cluster.unsupported`` unless the servers are in this process;
    /// ``cluster.unknown_server``; and others if a server is in two groups::
    ///
    ///     cluster.partition([[cluster.leader()]])
    fn partition(&self, py: Python<'_>, groups: &Bound<'_, PyAny>) -> PyResult<()> {
        let mut names = Vec::new();
        for group in groups.try_iter()? {
            let group = group?;
            // a string is iterable too, and would become a group of its letters
            if group.is_instance_of::<PyString>() {
                return Err(PyTypeError::new_err("groups: each must be a list of names"));
            }
            let group = group.try_iter()?.map(|name| name?.extract::<String>());
            names.push(group.collect::<PyResult<Vec<_>>>()?);
        }

        self.run(py, move |servers| servers.partition(&names))
    }

    /// Drops all that ``sender`` sends to ``receiver``, until `heal`; the opposite direction works.
    ///
    /// Errors: see `partition`::
    ///
    ///     cluster.cut("agent1", "agent2")
    fn cut(&self, py: Python<'_>, sender: String, receiver: String) -> PyResult<()> {
        self.run(py, move |servers| {
            servers.inject(Fault::Cut {
                from: sender,
                to: receiver,
            })
        })
    }

    /// Delays every request and response of a server by ``seconds``, until `heal`. Errors: see `partition`::
    ///
    ///     cluster.delay("agent1", 0.05)
    fn delay(&self, py: Python<'_>, name: String, seconds: f64) -> PyResult<()> {
        let delay = timeouts::seconds("seconds", seconds)?;
        self.run(py, move |servers| servers.inject(Fault::Delay { server: name, delay }))
    }

    /// Lets a server execute requests and then, with this probability, close the connection without a response, until
    /// `heal`. Errors: see `partition`::
    ///
    ///     cluster.lose_responses("agent1", 0.1)
    #[pyo3(signature = (name, probability=1.0))]
    fn lose_responses(&self, py: Python<'_>, name: String, probability: f64) -> PyResult<()> {
        self.run(py, move |servers| {
            servers.inject(Fault::LoseResponses {
                server: name,
                probability,
            })
        })
    }

    /// Kills a server like a crash of its machine: it loses what it has not synced.
    ///
    /// Errors: see `kill` and `partition`::
    ///
    ///     cluster.power_off("agent1")
    fn power_off(&self, py: Python<'_>, name: String) -> PyResult<()> {
        self.run(py, move |servers| servers.power_off(&name))
    }

    /// Waits for ``seconds`` on the clock of the cluster. A simulated one stands still during ``time.sleep``::
    ///
    ///     cluster.sleep(0.1)
    fn sleep(&self, py: Python<'_>, seconds: f64) -> PyResult<()> {
        let duration = timeouts::seconds("seconds", seconds)?;
        self.run(py, move |servers| Ok(servers.control().sleep(duration)?))
    }

    /// Ends all network faults; does nothing with servers in other processes::
    ///
    ///     cluster.heal()
    fn heal(&self, py: Python<'_>) -> PyResult<()> {
        self.run(py, Servers::heal)
    }

    /// Starts another DB-server and returns its name. Errors: see `kill`; ``cluster.start``::
    ///
    ///     assert cluster.add_dbserver() == "dbserver2"
    fn add_dbserver(&self, py: Python<'_>) -> PyResult<String> {
        self.run(py, |servers| Ok(servers.add_dbserver()?.name))
    }

    /// Dumps the state of all agents into a zip archive in ``folder`` and returns its path.
    ///
    /// Errors: an `AgencyshError` if it cannot be written::
    ///
    ///     print(cluster.dump("out"))
    fn dump<'py>(&self, py: Python<'py>, folder: PathBuf) -> PyResult<Bound<'py, PyAny>> {
        let archive = self.run(py, move |servers| servers.dump(folder))?;
        path(py, archive)
    }

    /// Returns the crashes so far.
    ///
    /// Each is a dict with ``server`` (the name), ``pid``, ``code``, ``signal``, ``end`` (a description), ``log``
    /// (its last lines), ``files`` (core files and sanitizer reports)::
    ///
    ///     assert not cluster.crashes()
    fn crashes<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        let crashes = self.run(py, Servers::crashes)?;
        from_json(py, &crashes.iter().map(crash_json).collect())
    }

    /// Returns the same cluster with a deadline ``seconds`` from now.
    ///
    /// Later operations, also of its `agency`, raise `DeadlineExceeded`. This object still owns the servers::
    ///
    ///     cluster.within(10).agency.wait_until("Current/Version", 3)
    fn within(&self, py: Python<'_>, seconds: f64) -> PyResult<Self> {
        let servers = self.handle(py)?;
        let deadline = deadline_within(servers.control().environment(), self.deadline, seconds)?;
        let mut same = Self::of(servers, Owner::Other);
        same.deadline = deadline;
        Ok(same)
    }

    /// Shuts down all servers, even if others use the cluster.
    ///
    /// Calling it again has no effect, nor has it in a forked child. Errors: an `AgencyshError` if the servers cannot
    /// be controlled from this process::
    ///
    ///     cluster.shutdown()
    fn shutdown(&self, py: Python<'_>) -> PyResult<()> {
        if !self.process.is_current() || self.lock().is_none() {
            return Ok(());
        }

        self.run(py, Servers::shutdown)?;
        self.drop_handle(py)
    }

    fn __enter__(slf: Bound<'_, Self>) -> Bound<'_, Self> {
        slf
    }

    #[pyo3(signature = (kind, error, trace, /))]
    fn __exit__(
        &self,
        py: Python<'_>,
        kind: Option<Py<PyAny>>,
        error: Option<Py<PyAny>>,
        trace: Option<Py<PyAny>>,
    ) -> PyResult<()> {
        drop((kind, error, trace));
        match self.owner {
            Owner::This => self.shutdown(py),
            Owner::Shell => Ok(()),
            Owner::Other => self.drop_handle(py),
        }
    }
}

impl Cluster {
    /// Releases the servers if a shell owns them, which is being closed.
    ///
    /// # Errors
    /// The exception of a signal handler.
    pub(crate) fn close_with_shell(&self, py: Python<'_>) -> PyResult<()> {
        if self.owner == Owner::Shell {
            self.drop_handle(py)
        } else {
            Ok(())
        }
    }

    /// Drops the handle; the last one stops the servers.
    fn drop_handle(&self, py: Python<'_>) -> PyResult<()> {
        if !self.process.is_current() {
            return Ok(());
        }

        if let Some(clients) = self.clients.get() {
            clients.close();
        }
        let servers = self.lock().take();
        run_detached(py, move || drop(servers)).map(drop)
    }
}

/// Converts to a `pathlib.Path`.
fn path(py: Python<'_>, path: PathBuf) -> PyResult<Bound<'_, PyAny>> {
    path.into_pyobject(py).map(Bound::into_any)
}
