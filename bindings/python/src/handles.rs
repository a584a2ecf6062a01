//! The handles of scripts that Python refers to. Their classes are in `_handles.py`.

use std::sync::{Arc, Mutex, OnceLock, Weak};
use std::time::Instant;

use agencysh::unstable::handle::{self, HandleType};
use agencysh::unstable::{AgencyClient, Cluster, RecorderSlot, cluster_of_scripts, lock, rebind_handle};
use pyo3::exceptions::{PyTypeError, PyValueError};
use pyo3::prelude::*;
use pyo3::pyclass::{PyTraverseError, PyVisit};
use pyo3::types::PyWeakrefReference;
use rhai::Dynamic;

use crate::agency::Agency;
use crate::clients::ClientPool;
use crate::errors;
use crate::exit::ExitGuard;
use crate::harness::SharedServers;
use crate::shell::Shell;
use crate::signals::drop_detached;
use crate::timeouts::deadline_within;

/// Holds a handle until its shell is closed. After that, the handle must not keep the servers running.
type Slot = Mutex<Option<Dynamic>>;

/// The handles and agencies that one shell has passed to Python.
pub(crate) struct Handles {
    /// Shared by all shells on the same servers.
    pub(crate) recorder: Arc<RecorderSlot>,
    shell: OnceLock<Py<PyWeakrefReference>>,
    slots: Mutex<Vec<Weak<Slot>>>,
    pools: Mutex<Vec<Weak<ClientPool>>>,
}

impl Handles {
    pub(crate) fn new(recorder: Arc<RecorderSlot>) -> Self {
        Self {
            recorder,
            shell: OnceLock::new(),
            slots: Mutex::default(),
            pools: Mutex::default(),
        }
    }

    /// Sets the shell that runs the methods of the handles.
    pub(crate) fn set_shell(&self, shell: &Bound<'_, Shell>) -> PyResult<()> {
        let shell = PyWeakrefReference::new(shell.as_any())?.unbind();
        self.shell.get_or_init(|| shell);
        Ok(())
    }

    fn shell<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, Shell>> {
        let shell = self.shell.get().and_then(|shell| shell.bind(py).upgrade());
        Ok(shell.ok_or_else(|| errors::closed(py, "shell"))?.cast_into()?)
    }

    /// Creates the Python object for a handle. `deadline` applies to its methods.
    pub(crate) fn wrap<'py>(
        &self,
        py: Python<'py>,
        handle_type: &HandleType,
        handle: Dynamic,
        deadline: Option<Instant>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let shell = self.shell(py)?.unbind();

        let client = handle.clone().try_cast::<AgencyClient>();
        let cluster_number = handle::cluster_of(&handle).map(|cluster| cluster.number());
        let slot = track(&self.slots, Mutex::new(Some(handle)));
        let value = ScriptValue {
            shell,
            slot: Some(slot),
            cluster_number,
            deadline,
        };
        if let Some(client) = client {
            return Ok(Bound::new(py, Agency::new(self.new_pool(client, None), value))?.into_any());
        }

        let _guard = ExitGuard::new()?;
        py.import("agencysh")?
            .getattr(handle_type.name)?
            .call_method1("_of", (value,))
    }

    /// Returns the handle behind a Python object, if there is one, with the limits of this shell.
    ///
    /// # Errors
    /// It belongs to another cluster.
    pub(crate) fn accept(&self, object: &Bound<'_, PyAny>) -> PyResult<Option<Dynamic>> {
        let _guard = ExitGuard::new()?;
        let Some(value) = object.getattr_opt("_script_value")? else {
            return ScriptValue::handle_of(object);
        };

        let py = object.py();
        let value = value.cast::<ScriptValue>()?.get();
        let given = value.handle(py)?;
        let shell = self.shell(py)?;
        if shell.is(&value.shell) {
            return Ok(Some(given));
        }

        // The handle comes from another shell, so it has to be bound to this shell's host.
        let from = match handle::cluster_of(&given) {
            Some(cluster) => Some(cluster),
            None => value.shell.get().open(py)?.with_host(py, cluster_of_scripts)?.flatten(),
        };
        if let Some(from) = from {
            let rebound = shell
                .get()
                .open(py)?
                .with_host(py, |host| rebind_handle(host, &given, &from))?;
            let rebound = rebound.ok_or_else(|| errors::closed(py, "shell"))?;
            if let Some(rebound) = rebound.map_err(|error| errors::from_host(py, &error))? {
                return Ok(Some(rebound));
            }
        }

        let name = object.get_type().name()?;
        Err(PyValueError::new_err(format!(
            "this {name} belongs to another cluster: get it from the shell that receives it"
        )))
    }

    /// Creates the clients of an agency, which are interrupted and closed with the shell.
    pub(crate) fn new_pool(&self, client: AgencyClient, servers: Option<Cluster>) -> Arc<ClientPool> {
        track(
            &self.pools,
            ClientPool::new(client, servers, Arc::clone(&self.recorder)),
        )
    }

    /// The clients of all agencies that are in use.
    pub(crate) fn pools(&self) -> Vec<Arc<ClientPool>> {
        lock(&self.pools).iter().filter_map(Weak::upgrade).collect()
    }

    /// Takes all handles away from their Python objects.
    pub(crate) fn take_all(&self) -> Vec<Dynamic> {
        let slots = std::mem::take(&mut *lock(&self.slots));
        slots
            .iter()
            .filter_map(Weak::upgrade)
            .filter_map(|slot| lock(&*slot).take())
            .collect()
    }
}

/// Shares a value and adds it to a list. Values that have been dropped are removed before the list grows.
fn track<T>(list: &Mutex<Vec<Weak<T>>>, value: T) -> Arc<T> {
    let value = Arc::new(value);
    let mut list = lock(list);
    if list.len() == list.capacity() {
        list.retain(|entry| entry.strong_count() > 0);
    }
    list.push(Arc::downgrade(&value));
    value
}

/// A handle with the shell that runs its methods. Python objects have it as their attribute `_script_value`.
#[pyclass(frozen, module = "agencysh._agencysh")]
pub(crate) struct ScriptValue {
    #[pyo3(get)]
    pub(crate) shell: Py<Shell>,
    /// `None` stands for the agency of the shell.
    slot: Option<Arc<Slot>>,
    cluster_number: Option<i64>,
    /// Applies to its methods, and to those of the handles that they return.
    pub(crate) deadline: Option<Instant>,
}

impl Drop for ScriptValue {
    fn drop(&mut self) {
        // This may be the last reference to a cluster.
        drop_detached(self.slot.take());
    }
}

impl ScriptValue {
    /// Refers to `agency::current()`, which has the permissions of scripts, without waiting for the shell.
    pub(crate) fn current_agency(shell: Py<Shell>) -> Self {
        Self {
            shell,
            slot: None,
            cluster_number: None,
            deadline: None,
        }
    }

    /// Returns the handle behind a Python object, if there is one.
    ///
    /// # Errors
    /// Its shell is closed, or belongs to the parent process.
    pub(crate) fn handle_of(object: &Bound<'_, PyAny>) -> PyResult<Option<Dynamic>> {
        let _guard = ExitGuard::new()?;
        let value = object.getattr_opt("_script_value")?.unwrap_or_else(|| object.clone());
        let Ok(script_value) = value.cast::<Self>() else {
            return Ok(None);
        };
        let handle = script_value.get().handle(object.py())?;
        Ok(Some(handle))
    }

    pub(crate) fn with_deadline(&self, py: Python<'_>, deadline: Option<Instant>) -> Self {
        Self {
            shell: self.shell.clone_ref(py),
            slot: self.slot.clone(),
            cluster_number: self.cluster_number,
            deadline,
        }
    }

    /// The cluster that the handle names, if it names one.
    pub(crate) fn cluster(&self) -> Option<Cluster> {
        let slot = lock(self.slot.as_deref()?);
        handle::cluster_of(slot.as_ref()?)
    }

    fn handle(&self, py: Python<'_>) -> PyResult<Dynamic> {
        let open = self.shell.get().open(py)?;
        let handle = match &self.slot {
            Some(slot) => lock(&**slot).clone(),
            None => {
                let agency = open.evaluate(py, None, "agency::current()", rhai::Scope::new(), self.deadline)?;
                Self::handle_of(&agency)?
            }
        };
        handle.ok_or_else(|| errors::closed(py, "shell"))
    }
}

#[pymethods]
impl ScriptValue {
    /// The number of the cluster that the handle names. It is still known when the shell has been closed.
    #[getter]
    fn cluster_number(&self) -> Option<i64> {
        self.cluster_number
    }

    /// Returns the same cluster with a deadline on its clock.
    fn within(slf: &Bound<'_, Self>, seconds: f64) -> PyResult<Self> {
        let cluster = cluster_of(slf.as_any())?;
        let deadline = deadline_within(cluster.control().environment(), slf.get().deadline, seconds)?;
        Ok(slf.get().with_deadline(slf.py(), deadline))
    }

    fn __traverse__(&self, visit: PyVisit<'_>) -> Result<(), PyTraverseError> {
        visit.call(&self.shell)
    }
}

/// Returns the servers behind an `agencysh.Cluster`.
pub(crate) fn cluster_of(object: &Bound<'_, PyAny>) -> PyResult<Cluster> {
    if let Ok(shared) = object.cast::<SharedServers>() {
        return Ok(shared.get().0.clone());
    }

    let cluster = ScriptValue::handle_of(object)?.and_then(Dynamic::try_cast::<Cluster>);
    cluster.ok_or_else(|| PyTypeError::new_err("cluster must be an agencysh.Cluster"))
}
