//! `Agency`: access to an agency without a script.

use std::sync::{Arc, Mutex};

use agencysh::unstable::{
    AgencyClient, ClientError, RunControl, absolute_path, index_of, json_excerpt, lock, segments,
};
use pyo3::exceptions::PyValueError;
use pyo3::prelude::*;
use pyo3::pyclass::{PyTraverseError, PyVisit};
use pyo3::types::PyDict;
use serde_json::Value;

use crate::absent::Absent;
use crate::changes::Changes;
use crate::clients::{ClientPool, Lease};
use crate::errors::{self, Failure};
use crate::exit::attach_unless_exiting;
use crate::handles::ScriptValue;
use crate::signals::run_interruptible;
use crate::timeouts::{MAX_TIMEOUT, deadline_within, parse_timeout, remaining, seconds};
use crate::transactions;
use crate::values::{self, from_json};

#[doc = include_str!("../docs/agency.txt")]
#[pyclass(frozen, weakref, module = "agencysh")]
pub(crate) struct Agency {
    clients: Arc<ClientPool>,
    /// Absolute path that prefixes all others; empty for the whole agency.
    #[pyo3(get, name = "_prefix")]
    prefix: String,
    /// The handle that scripts get for this agency. Its deadline applies to all operations.
    value: ScriptValue,
}

impl Agency {
    pub(crate) fn new(clients: Arc<ClientPool>, value: ScriptValue) -> Self {
        Self {
            clients,
            prefix: String::new(),
            value,
        }
    }

    /// Puts the prefix before a path of the user. Different paths stay different.
    fn with_prefix(&self, path: &str) -> String {
        if self.prefix.is_empty() {
            return path.to_owned();
        }
        format!("{}/{path}", self.prefix)
    }

    /// Converts a path of the user to an absolute one.
    fn path(&self, path: &str) -> String {
        absolute_path(&self.with_prefix(path))
    }

    /// As [`Self::path`], but refuses an empty key, which that function would drop.
    fn writable_path(&self, py: Python<'_>, path: &str) -> PyResult<String> {
        // Below a prefix, no path begins at the root.
        let slash = if self.prefix.is_empty() || path.starts_with('/') {
            ""
        } else {
            "/"
        };
        AgencyClient::writable_path(&format!("{slash}{path}")).map_err(|error| errors::from_client(py, error))?;
        Ok(self.path(path))
    }

    /// Takes a client for one operation.
    ///
    /// # Errors
    /// The agency is closed, or belongs to the parent process.
    fn lease(&self, py: Python<'_>) -> PyResult<Lease<'_>> {
        errors::check_owner(py, self.clients.owner())?;
        self.clients.lease().ok_or_else(|| errors::closed(py, "agency"))
    }

    /// Runs an operation without the GIL and with its own client. `timeout` covers all its requests.
    ///
    /// # Errors
    /// The exception of the operation.
    fn run<T: Send, E: Into<Failure> + Send>(
        &self,
        py: Python<'_>,
        timeout: Option<f64>,
        work: impl FnOnce(&AgencyClient) -> Result<T, E> + Send,
    ) -> PyResult<T> {
        let timeout = timeout.map(|timeout| seconds("timeout", timeout)).transpose()?;
        let lease = self.lease(py)?;
        let client = &lease.client;
        let control = client.control().clone();
        if self.value.deadline.is_some() {
            control.set_run_timeout(remaining(self.clients.environment(), self.value.deadline));
        }

        let _secrets = control.services().credentials().enter();
        let handle = control.clone();
        let limited = || match timeout {
            Some(timeout) => control.with_timeout(timeout, || work(&client.clone().with_timeout(timeout))),
            None => work(client),
        };
        let result = run_interruptible(py, move || handle.interrupt(), limited);
        // The client returns to the pool, and its next operation may have no deadline.
        if self.value.deadline.is_some() {
            control.set_run_timeout(None);
        }

        result?.map_err(|error| match error.into() {
            // Closing the pool interrupts its operations.
            Failure::Client(ClientError::Stopped(_)) if self.clients.is_closed() => errors::closed(py, "agency"),
            Failure::Client(error) => errors::from_client(py, error),
            Failure::Python(error) => error,
        })
    }
}

#[pymethods]
impl Agency {
    /// Returns the value at a path, or ``default`` if the key does not exist.
    ///
    /// Use `ABSENT` as ``default`` to distinguish a missing key from null::
    ///
    ///     agency.get("Plan/Version", 0)
    #[pyo3(signature = (path, default=None, *, timeout=None))]
    fn get<'py>(
        &self,
        py: Python<'py>,
        path: &str,
        default: Option<Bound<'py, PyAny>>,
        timeout: Option<f64>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let path = self.path(path);
        match self.run(py, timeout, |client| client.get(&path))? {
            Some(value) => from_json(py, &value),
            None => Ok(default.unwrap_or_else(|| py.None().into_bound(py))),
        }
    }

    /// Returns whether a key exists, even with the value null, ``{}`` or ``[]``::
    ///
    ///     agency.exists("Plan/Version")
    #[pyo3(signature = (path, *, timeout=None))]
    fn exists(&self, py: Python<'_>, path: &str, timeout: Option<f64>) -> PyResult<bool> {
        let path = self.path(path);
        self.run(py, timeout, |client| client.exists(&path))
    }

    /// Replaces the value at a path and returns the log index.
    ///
    /// Errors: TypeError for unsupported values; ``agency.operation_failed`` for keys with ``/``;
    /// ``agency.type_error`` for a path that points into a list::
    ///
    ///     agency.set("Target/Jobs/1", {"type": "moveShard", "shard": "s1"})
    #[pyo3(signature = (path, value, *, timeout=None))]
    fn set(&self, py: Python<'_>, path: &str, value: &Bound<'_, PyAny>, timeout: Option<f64>) -> PyResult<u64> {
        let path = self.writable_path(py, path)?;
        let value = argument("value", value)?;
        self.run(py, timeout, |client| client.set(&path, value))
    }

    /// Removes a key, if it exists, and returns the log index::
    ///
    ///     agency.remove("Target/Jobs/1")
    #[pyo3(signature = (path, *, timeout=None))]
    fn remove(&self, py: Python<'_>, path: &str, timeout: Option<f64>) -> PyResult<u64> {
        let path = self.writable_path(py, path)?;
        self.run(py, timeout, |client| client.remove(&path))
    }

    /// Compare and swap: sets ``new`` if the value at a path equals ``old``.
    ///
    /// None and `ABSENT` stand for no value: as ``old`` they match a missing key or null, and as ``new`` they remove
    /// the key. Returns False if the key has another value::
    ///
    ///     if agency.cas("Target/Leader", None, "A"):
    ///         ...
    #[pyo3(signature = (path, old, new, *, timeout=None))]
    fn cas(
        &self,
        py: Python<'_>,
        path: &str,
        old: &Bound<'_, PyAny>,
        new: &Bound<'_, PyAny>,
        timeout: Option<f64>,
    ) -> PyResult<bool> {
        let path = self.writable_path(py, path)?;
        let old = optional_argument("old", old)?;
        let new = optional_argument("new", new)?;
        self.run(py, timeout, |client| client.cas(&path, old, new))
    }

    /// Read-modify-write: sets the result of ``fn(value)``, with retries if another client wrote in between.
    ///
    /// Returns the final value. ``fn`` gets None if the key does not exist; if it returns None, nothing is written. Its
    /// exceptions are passed on. Errors: ``agency.type_error`` if a list or dict would get another type, also as a
    /// member of the value; `PreconditionFailed` after too many retries::
    ///
    ///     agency.update("Target/Counter", lambda n: (n or 0) + 1)
    #[pyo3(signature = (path, r#fn, *, timeout=None))]
    fn update<'py>(
        &self,
        py: Python<'py>,
        path: &str,
        r#fn: Py<PyAny>,
        timeout: Option<f64>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let path = self.writable_path(py, path)?;
        let value = self.run(py, timeout, |client| {
            client.update(&path, |old: Option<&Value>| {
                attach_unless_exiting(|py| updated_value(r#fn.bind(py), old))?
            })
        })?;
        optional(py, value.as_ref())
    }

    /// Adds ``step`` to the integer at a path, or to 0 if it is missing or null, and returns the new value.
    ///
    /// No two clients get the same result. Errors: ``agency.type_error`` for a value that is not a 64-bit integer;
    /// `PreconditionFailed` if other clients keep changing it::
    ///
    ///     agency.increment("Plan/Version")
    #[pyo3(signature = (path, step=1, *, timeout=None))]
    fn increment(&self, py: Python<'_>, path: &str, step: i64, timeout: Option<f64>) -> PyResult<i64> {
        let path = self.writable_path(py, path)?;
        self.run(py, timeout, |client| client.increment(&path, step))
    }

    /// Appends to the array at a path and returns the log index.
    ///
    /// Errors: ``agency.type_error`` for a value that is neither a list nor null::
    ///
    ///     agency.push("Shop/queue", "Ada")
    #[pyo3(signature = (path, value, *, timeout=None))]
    fn push(&self, py: Python<'_>, path: &str, value: &Bound<'_, PyAny>, timeout: Option<f64>) -> PyResult<u64> {
        let path = self.writable_path(py, path)?;
        let value = argument("value", value)?;
        self.run(py, timeout, |client| client.push(&path, value))
    }

    /// Reads one or several paths and returns one tree with the values.
    ///
    /// The tree begins at the root of the agency, or at the path of `prefix`::
    ///
    ///     agency.read(["Plan/Version", "Current/Version"])["arango"]["Plan"]["Version"]
    #[pyo3(signature = (paths, *, timeout=None))]
    fn read<'py>(
        &self,
        py: Python<'py>,
        paths: &Bound<'py, PyAny>,
        timeout: Option<f64>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let paths: Vec<String> = values::strings(paths)?.iter().map(|path| self.path(path)).collect();
        if paths.is_empty() {
            return Err(PyValueError::new_err("paths: at least one is needed"));
        }

        let paths: Vec<&str> = paths.iter().map(String::as_str).collect();
        let tree = self.run(py, timeout, |client| client.find(&paths))?;
        subtree(py, &tree, &self.prefix)
    }

    /// Runs transactions in order and returns a result for each.
    ///
    /// A transaction is ``[operations, preconditions, client id]``, of which the last two are optional. ``operations``
    /// maps paths to values or to operators such as ``{"op": "increment", "step": 2}``; ``preconditions`` maps paths to
    /// conditions such as ``{"old": 1}`` or ``{"oldEmpty": True}``. The result is the log index. A list of paths is a
    /// read; its result is a tree, as for `read`.
    ///
    /// Errors: `PreconditionFailed` if a precondition failed; its ``outcomes`` are the results, with 0 for rejected
    /// transactions. `PermissionDenied` and ``agency.operation_failed`` have them, too. `ConnectionFailed` of the kind
    /// ``agency.unknown_outcome`` if the result is unknown::
    ///
    ///     increment = [{"Plan/Version": {"op": "increment"}}, {"Target/Leader": {"old": "A"}}]
    ///     index, tree = agency.transact([increment, ["Plan/Version"]])
    #[pyo3(signature = (transactions, *, timeout=None))]
    fn transact<'py>(
        &self,
        py: Python<'py>,
        transactions: &Bound<'py, PyAny>,
        timeout: Option<f64>,
    ) -> PyResult<Vec<Bound<'py, PyAny>>> {
        let items = argument("transactions", transactions)?;
        let items = transactions::items(&items, |path| self.with_prefix(path))
            .map_err(|error| errors::from_client(py, error))?;

        let outcome = self.run(py, timeout, |client| transactions::run(client, &items))?;

        let mut results = Vec::new();
        for (result, item) in outcome.results.iter().zip(&items) {
            results.push(if transactions::is_read(item) {
                subtree(py, result, &self.prefix)?
            } else {
                from_json(py, result)?
            });
        }

        match outcome.rejection(&items) {
            None => Ok(results),
            Some(rejection) => Err(rejection.into_exception(py, results)),
        }
    }

    /// Returns an iterator of `Change`: the current value, then each new one.
    ///
    /// It ends after ``timeout`` seconds (None: never). Several quick changes may be reported as one. Close the
    /// iterator, or use it in a ``with`` block, to stop early. Iterating raises errors::
    ///
    ///     for change in agency.watch("Current/Version", timeout=5):
    ///         print(change.value)
    #[pyo3(signature = (path, timeout=None))]
    fn watch(&self, py: Python<'_>, path: &str, timeout: Option<f64>) -> PyResult<Changes> {
        let timeout = parse_timeout(timeout)?;
        let until_deadline = remaining(self.clients.environment(), self.value.deadline).unwrap_or(MAX_TIMEOUT);
        let timeout = timeout.min(until_deadline);

        // The watch outlives this call and the lease, so it needs a deadline of its own.
        let lease = self.lease(py)?;
        let environment = lease.client.control().environment().clone();
        let client = lease.client.with_control(RunControl::in_environment(environment));
        Changes::start(Arc::clone(&self.clients), client, self.path(path), timeout)
    }

    /// Waits until a condition holds for the value at a path and returns that value.
    ///
    /// ``predicate`` is a function of the value (None if the key does not exist), or the expected value; `ABSENT` waits
    /// until the key does not exist. Exceptions of the function are passed on. Errors: `DeadlineExceeded` after
    /// ``timeout`` seconds (None: no timeout)::
    ///
    ///     agency.wait_until("Current/Version", lambda version: version is not None and version >= 3, timeout=10)
    #[pyo3(signature = (path, predicate, timeout=30.0))]
    fn wait_until<'py>(
        &self,
        py: Python<'py>,
        path: &str,
        predicate: Py<PyAny>,
        timeout: Option<f64>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let path = self.path(path);
        let timeout = parse_timeout(timeout)?;
        let wait = Wait::new(&path, predicate.bind(py));

        let result = self.run(py, None, |client| {
            client
                .wait_until(&path, timeout, |value: Option<&Value>| wait.check(value))
                .map_err(|failure| wait.add_expected(failure))
        });

        let value = result.inspect_err(|error| wait.explain_deadline(py, error, &path))?;
        optional(py, value.as_ref())
    }

    /// Returns the same agency with a path prefix for all operations, even for paths that begin with ``/``::
    ///
    ///     own = agency.prefix("Tests/mine")
    ///     own.set("x", 1)              # at /arango/Tests/mine/x
    ///
    /// As in a write, an empty key is an error. Only an agency without a prefix accepts ``"/"``, for the root.
    fn prefix(&self, py: Python<'_>, path: &str) -> PyResult<Self> {
        let prefix = if path == "/" && self.prefix.is_empty() {
            path.to_owned()
        } else {
            self.writable_path(py, path)?
        };
        Ok(Self {
            clients: Arc::clone(&self.clients),
            prefix,
            value: self.receiver(py),
        })
    }

    /// Returns the same agency with a deadline ``seconds`` from now: operations that have not finished by then, and all
    /// later ones, raise `DeadlineExceeded`; `watch` ends::
    ///
    ///     agency.within(10).wait_until("Current/Version", 3, timeout=None)
    fn within(&self, py: Python<'_>, seconds: f64) -> PyResult<Self> {
        let deadline = deadline_within(self.clients.environment(), self.value.deadline, seconds)?;
        Ok(Self {
            clients: Arc::clone(&self.clients),
            prefix: self.prefix.clone(),
            value: self.value.with_deadline(py, deadline),
        })
    }

    /// For the methods that `_manager.py` adds: applies the prefix to a path.
    fn _path(&self, py: Python<'_>, path: &str, is_written: bool) -> PyResult<String> {
        if is_written {
            self.writable_path(py, path)
        } else {
            Ok(self.path(path))
        }
    }

    /// For the methods that `_manager.py` adds: applies the prefix to the items of `transact`.
    fn _items<'py>(&self, items: &Bound<'py, PyAny>) -> PyResult<Bound<'py, PyAny>> {
        let py = items.py();
        let items = argument("transactions", items)?;
        let items = transactions::items(&items, |path| self.with_prefix(path))
            .map_err(|error| errors::from_client(py, error))?;
        from_json(py, &items.into())
    }

    /// The receiver of the methods that `_manager.py` adds. It has no prefix.
    #[getter(_receiver)]
    fn receiver(&self, py: Python<'_>) -> ScriptValue {
        self.value.with_deadline(py, self.value.deadline)
    }

    #[getter(_script_value)]
    fn script_value(&self, py: Python<'_>) -> PyResult<ScriptValue> {
        if !self.prefix.is_empty() {
            let prefix = &self.prefix;
            return Err(PyValueError::new_err(format!(
                "this call would ignore the prefix {prefix}: use an agency without one"
            )));
        }
        Ok(self.receiver(py))
    }

    fn __traverse__(&self, visit: PyVisit<'_>) -> Result<(), PyTraverseError> {
        visit.call(&self.value.shell)
    }

    fn __repr__(&self) -> String {
        match self.prefix.as_str() {
            "" => "<Agency>".to_owned(),
            prefix => format!("<Agency below {prefix}>"),
        }
    }
}

/// The condition of one call of `Agency.wait_until`, and the details for its errors.
struct Wait {
    /// A function, `ABSENT`, or the expected value.
    predicate: Py<PyAny>,
    is_function: bool,
    /// The condition as messages show it; `None` for a function without a name.
    expected: Option<String>,
    /// `None` before the first check; `Some(None)` if the key did not exist.
    last_value: Mutex<Option<Option<Value>>>,
}

impl Wait {
    fn new(path: &str, predicate: &Bound<'_, PyAny>) -> Self {
        let is_function = predicate.is_callable();
        let expected = if is_function {
            predicate.getattr("__name__").ok().map(|name| format!("{name}(value)"))
        } else if predicate.is_instance_of::<Absent>() {
            Some("no value".to_owned())
        } else {
            match values::json(predicate) {
                Ok(value) => Some(json_excerpt(path, &value)),
                Err(_) => Some(predicate.to_string()),
            }
        };

        Self {
            predicate: predicate.clone().unbind(),
            is_function,
            expected,
            last_value: Mutex::new(None),
        }
    }

    /// Records a value and returns whether the condition holds for it. The caller does not hold the GIL.
    fn check(&self, value: Option<&Value>) -> Result<bool, Failure> {
        *lock(&self.last_value) = Some(value.cloned());
        Ok(attach_unless_exiting(|py| self.holds(py, value))??)
    }

    fn holds(&self, py: Python<'_>, value: Option<&Value>) -> PyResult<bool> {
        let predicate = self.predicate.bind(py);
        if predicate.is_instance_of::<Absent>() {
            return Ok(value.is_none());
        }

        let value = optional(py, value)?;
        if self.is_function {
            let result = predicate.call1((value,))?;
            if result.hasattr("__await__")? {
                return Err(pyo3::exceptions::PyTypeError::new_err(
                    "the predicate must not be async",
                ));
            }
            result.is_truthy()
        } else {
            predicate.eq(value)
        }
    }

    /// Names the condition in the error of a timeout; the client knows it only as a closure.
    fn add_expected(&self, mut failure: Failure) -> Failure {
        if let Failure::Client(ClientError::WaitTimeout { expected: text, .. }) = &mut failure
            && let Some(expected) = &self.expected
        {
            text.clone_from(expected);
        }
        failure
    }

    /// Adds the last and the expected value to an exception, if the deadline of `within` came before the timeout.
    fn explain_deadline(&self, py: Python<'_>, error: &PyErr, path: &str) {
        let exception = error.value(py);
        let is_deadline = exception
            .getattr("kind")
            .is_ok_and(|kind| kind.to_string().starts_with("deadline."));

        if is_deadline && let (Some(last), Some(expected)) = (&*lock(&self.last_value), &self.expected) {
            let last = match last {
                Some(value) => json_excerpt(path, value),
                None => "absent".to_owned(),
            };
            // A failure to add this detail must not hide the exception itself.
            let _ = exception.setattr("causes", [format!("'{path}' is {last}, expected {expected}")]);
        }
    }
}

/// Calls the function of `Agency.update`; `None` if nothing is to be written.
fn updated_value(function: &Bound<'_, PyAny>, old: Option<&Value>) -> Result<Option<Value>, Failure> {
    let new = function.call1((optional(function.py(), old)?,))?;
    if new.is_none() {
        return Ok(None);
    }
    Ok(Some(argument("the new value", &new)?))
}

/// Converts the part of a tree below `prefix` to Python; an empty dict if there is none.
fn subtree<'py>(py: Python<'py>, tree: &Value, prefix: &str) -> PyResult<Bound<'py, PyAny>> {
    match segments(prefix).try_fold(tree, |tree, step| match tree {
        Value::Array(elements) => elements.get(index_of(step)?),
        other => other.get(step),
    }) {
        Some(subtree) => from_json(py, subtree),
        None => Ok(PyDict::new(py).into_any()),
    }
}

/// Converts an argument to JSON.
fn argument(name: &str, value: &Bound<'_, PyAny>) -> PyResult<Value> {
    values::json(value).map_err(|error| error.into_error(name))
}

/// Converts an argument to JSON; `ABSENT` becomes `None`.
fn optional_argument(name: &str, value: &Bound<'_, PyAny>) -> PyResult<Option<Value>> {
    if value.is_instance_of::<Absent>() {
        return Ok(None);
    }
    argument(name, value).map(Some)
}

/// Converts a value to Python; a missing one becomes None.
fn optional<'py>(py: Python<'py>, value: Option<&Value>) -> PyResult<Bound<'py, PyAny>> {
    from_json(py, value.unwrap_or(&Value::Null))
}
