//! `Agency`: access to an agency without a script.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use agencysh::AgencyClient;
use agencysh::agency::path::{absolute_path, segments};
use agencysh::client::{Agent, ClientError, json_excerpt};
use agencysh::deadline::Deadline;
use agencysh::environment::Environment;
use pyo3::exceptions::PyValueError;
use pyo3::prelude::*;
use pyo3::types::PyString;
use serde_json::{Map, Value, json};

use crate::absent::Absent;
use crate::changes::Changes;
use crate::clients::ClientPool;
use crate::errors::{self, Failure};
use crate::exit::attach_unless_exiting;
use crate::signals::run_interruptible;
use crate::tests;
use crate::transactions;
use crate::values::{self, from_json};

/// Stands for no timeout.
pub(crate) const MAX_TIMEOUT: Duration = Duration::from_secs(100 * 365 * 86_400);

#[doc = include_str!("../docs/agency.txt")]
#[pyclass(frozen, weakref, module = "agencysh")]
pub(crate) struct Agency {
    clients: Arc<ClientPool>,
    /// Absolute path that prefixes all others; empty for the whole agency.
    prefix: String,
    /// Deadline of all operations.
    deadline: Option<Instant>,
}

impl Agency {
    pub(crate) fn new(clients: Arc<ClientPool>) -> Self {
        Self {
            clients,
            prefix: String::new(),
            deadline: None,
        }
    }

    pub(crate) fn with_deadline(self, deadline: Option<Instant>) -> Self {
        Self { deadline, ..self }
    }

    /// Converts a path of the user to an absolute one.
    fn path(&self, path: &str) -> String {
        match self.prefix.as_str() {
            "" => absolute_path(path),
            prefix => segments(path).fold(prefix.to_owned(), |path, step| path + "/" + step),
        }
    }

    /// Runs an operation without the GIL and with its own client.
    ///
    /// # Errors
    /// The exception of the operation.
    fn run<T: Send, E: Into<Failure> + Send>(
        &self,
        py: Python<'_>,
        work: impl FnOnce(&AgencyClient) -> Result<T, E> + Send,
    ) -> PyResult<T> {
        errors::check_owner(py, self.clients.owner())?;
        let lease = self.clients.lease().ok_or_else(|| errors::closed(py, "agency"))?;
        let (client, deadline) = (&lease.client, lease.client.deadline().clone());
        if self.deadline.is_some() {
            deadline.set_run_timeout(remaining(self.clients.environment(), self.deadline));
        }

        let handle = deadline.clone();
        let result = run_interruptible(py, move || handle.interrupt(), || work(client));
        if self.deadline.is_some() {
            deadline.set_run_timeout(None);
        }
        let result = result?;
        result.map_err(|error| match error.into() {
            Failure::Client(ClientError::Stopped(_)) if self.clients.is_closed() => errors::closed(py, "agency"),
            failure => failure.into_exception(py),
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
    #[pyo3(signature = (path, default=None))]
    fn get<'py>(&self, py: Python<'py>, path: &str, default: Option<Bound<'py, PyAny>>) -> PyResult<Bound<'py, PyAny>> {
        let path = self.path(path);
        match self.run(py, |client| client.get(&path))? {
            Some(value) => from_json(py, &value),
            None => Ok(default.unwrap_or_else(|| py.None().into_bound(py))),
        }
    }

    /// Returns whether a key exists, also with the value null, ``{}`` or ``[]``::
    ///
    ///     agency.exists("Plan/Version")
    fn exists(&self, py: Python<'_>, path: &str) -> PyResult<bool> {
        let path = self.path(path);
        self.run(py, |client| client.exists(&path))
    }

    /// Replaces the value at a path and returns the log index.
    ///
    /// Errors: TypeError for unsupported values; ``agency.operation_failed`` for keys with ``/``::
    ///
    ///     agency.set("Target/Jobs/1", {"type": "moveShard", "shard": "s1"})
    fn set(&self, py: Python<'_>, path: &str, value: &Bound<'_, PyAny>) -> PyResult<u64> {
        let (path, value) = (self.path(path), argument("value", value)?);
        self.run(py, |client| client.set(&path, value))
    }

    /// Removes a key, if it exists, and returns the log index::
    ///
    ///     agency.remove("Target/Jobs/1")
    fn remove(&self, py: Python<'_>, path: &str) -> PyResult<u64> {
        let path = self.path(path);
        self.run(py, |client| client.remove(&path))
    }

    /// Compare and swap: sets ``new`` if the value at a path equals ``old``; None and `ABSENT` mean that the key does not exist.
    ///
    /// Returns False if the key has another value::
    ///
    ///     if agency.cas("Target/Leader", None, "A"):
    ///         ...
    fn cas(&self, py: Python<'_>, path: &str, old: &Bound<'_, PyAny>, new: &Bound<'_, PyAny>) -> PyResult<bool> {
        let is_absent = old.is_none() || old.is_instance_of::<Absent>();
        let old = if is_absent { None } else { Some(argument("old", old)?) };
        let (path, new) = (self.path(path), argument("new", new)?);
        self.run(py, |client| client.cas(&path, old, new))
    }

    /// Read-modify-write: sets the result of ``fn(value)``, with retries if another client wrote in between. Returns the final value.
    ///
    /// ``fn`` gets None if the key does not exist; if it returns None, nothing is written. Its exceptions are passed on. Errors:
    /// `PreconditionFailed` after too many retries::
    ///
    ///     agency.update("Target/Counter", lambda n: (n or 0) + 1)
    #[pyo3(signature = (path, r#fn))]
    fn update<'py>(&self, py: Python<'py>, path: &str, r#fn: Py<PyAny>) -> PyResult<Bound<'py, PyAny>> {
        let path = self.path(path);
        let change = |old: Option<&Value>| {
            attach_unless_exiting(|py| -> Result<_, Failure> {
                let new = r#fn.bind(py).call1((optional(py, old)?,))?;
                Ok(if new.is_none() {
                    None
                } else {
                    Some(argument("the new value", &new)?)
                })
            })?
        };
        let value = self.run(py, |client| client.update(&path, change))?;
        optional(py, value.as_ref())
    }

    /// Adds ``step`` to the number at a path, or to 0 if the key does not exist, and returns the log index::
    ///
    ///     agency.increment("Plan/Version")
    #[pyo3(signature = (path, step=1))]
    fn increment(&self, py: Python<'_>, path: &str, step: i64) -> PyResult<u64> {
        let path = self.path(path);
        self.run(py, |client| client.increment(&path, step))
    }

    /// Appends to the array at a path and returns the log index::
    ///
    ///     agency.push("Target/Todo", "s1")
    fn push(&self, py: Python<'_>, path: &str, value: &Bound<'_, PyAny>) -> PyResult<u64> {
        let (path, value) = (self.path(path), argument("value", value)?);
        self.run(py, |client| client.push(&path, value))
    }

    /// Reads one or several paths and returns one tree with the values, from the root of the agency or from the path of `prefix`::
    ///
    ///     agency.read(["Plan/Version", "Current/Version"])["arango"]["Plan"]["Version"]
    fn read<'py>(&self, py: Python<'py>, paths: &Bound<'py, PyAny>) -> PyResult<Bound<'py, PyAny>> {
        let paths: Vec<String> = match paths.cast::<PyString>() {
            Ok(path) => vec![self.path(&path.to_cow()?)],
            Err(_) => paths
                .try_iter()?
                .map(|path| Ok(self.path(&path?.extract::<String>()?)))
                .collect::<PyResult<_>>()?,
        };
        if paths.is_empty() {
            return Err(PyValueError::new_err("paths: at least one is needed"));
        }

        let paths: Vec<&str> = paths.iter().map(String::as_str).collect();
        let tree = self.run(py, |client| client.read(&paths))?;
        let subtree = segments(&self.prefix).try_fold(&tree, |tree, step| tree.get(step));
        from_json(py, subtree.unwrap_or(&Value::Object(Map::new())))
    }

    /// Runs transactions in order and returns a result for each.
    ///
    /// A transaction is ``[operations, preconditions, client id]``, of which the last two are optional: ``operations`` maps paths to values or to
    /// operators such as ``{"op": "increment", "step": 2}``; ``preconditions`` maps paths to conditions such as ``{"old": 1}`` or
    /// ``{"oldEmpty": True}``. The result is the log index. A list of paths is a read; its result is a tree, as for `read`.
    ///
    /// Errors: `PreconditionFailed` if a precondition failed; its ``outcomes`` are the results, with 0 for rejected
    /// transactions. `PermissionDenied` and ``agency.operation_failed`` have them, too. `ConnectionFailed` of the kind
    /// ``agency.unknown_outcome`` if the result is unknown::
    ///
    ///     agency.transact([[{"Plan/Version": {"op": "increment"}}, {"Target/Leader": {"old": "A"}}], ["Plan/Version"]])
    fn transact<'py>(&self, py: Python<'py>, transactions: &Bound<'py, PyAny>) -> PyResult<Vec<Bound<'py, PyAny>>> {
        let items = argument("transactions", transactions)?;
        let items =
            transactions::items(&items, |path| self.path(path)).map_err(|error| errors::of_client(py, error))?;

        let outcome = self.run(py, |client| transactions::run(client, &items))?;
        let results = outcome.results.iter().zip(&items).map(|(result, item)| {
            let prefix = if transactions::is_read(item) {
                self.prefix.as_str()
            } else {
                ""
            };
            let subtree = segments(prefix).try_fold(result, |tree, step| tree.get(step));
            from_json(py, subtree.unwrap_or(&Value::Object(Map::new())))
        });
        let results = results.collect::<PyResult<Vec<_>>>()?;
        match outcome.rejection(&items) {
            None => Ok(results),
            Some(rejection) => Err(rejection.into_exception(py, results)),
        }
    }

    /// Returns an iterator of `Change`: the current value, then each new one, until ``timeout`` seconds have passed (None: without end).
    ///
    /// Several quick changes may be reported as one. Close the iterator, or use it in a ``with`` block, to stop early. Iterating raises errors::
    ///
    ///     for change in agency.watch("Current/Version", timeout=5):
    ///         print(change.value)
    #[pyo3(signature = (path, timeout=None))]
    fn watch(&self, py: Python<'_>, path: &str, timeout: Option<f64>) -> PyResult<Changes> {
        let timeout = parse_timeout(timeout)?;
        let timeout = timeout.min(remaining(self.clients.environment(), self.deadline).unwrap_or(MAX_TIMEOUT));
        errors::check_owner(py, self.clients.owner())?;
        let lease = self.clients.lease().ok_or_else(|| errors::closed(py, "agency"))?;
        let environment = lease.client.deadline().environment().clone();
        let client = lease.client.with_deadline(Deadline::in_environment(environment));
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
        let (path, timeout) = (self.path(path), parse_timeout(timeout)?);
        let is_function = predicate.bind(py).is_callable();
        let last_value = Mutex::new(None);
        let last = || last_value.lock().unwrap_or_else(PoisonError::into_inner);
        let holds = |value: Option<&Value>| {
            *last() = Some(value.cloned());
            attach_unless_exiting(|py| -> Result<bool, Failure> {
                let predicate = predicate.bind(py);
                if predicate.is_instance_of::<Absent>() {
                    return Ok(value.is_none());
                }
                let value = optional(py, value)?;
                Ok(if is_function {
                    predicate.call1((value,))?.is_truthy()?
                } else {
                    predicate.eq(value)?
                })
            })?
        };
        let expected = match predicate.bind(py) {
            value if is_function => value.getattr("__name__").map(|name| format!("{name}(value)")),
            value if value.is_instance_of::<Absent>() => Ok("no value".to_owned()),
            value => Ok(values::json(value).map_or_else(|_| value.to_string(), |value| json_excerpt(&value))),
        };
        let add_expected = |mut error| {
            if let Failure::Client(ClientError::WaitTimeout { expected: text, .. }) = &mut error
                && let Ok(expected) = &expected
            {
                text.clone_from(expected);
            }
            error
        };
        let wait = |client: &AgencyClient| client.wait_until(&path, timeout, holds).map_err(add_expected);
        let value = self.run(py, wait).inspect_err(|error| {
            // the deadline of `within` has come before the timeout
            let is_stopped = error
                .value(py)
                .getattr("kind")
                .is_ok_and(|kind| kind.to_string().starts_with("deadline."));
            if is_stopped && let (Some(last), Ok(expected)) = (&*last(), &expected) {
                let last = last.as_ref().map_or_else(|| "absent".to_owned(), json_excerpt);
                let _ = error
                    .value(py)
                    .setattr("causes", [format!("'{path}' is {last}, expected {expected}")]);
            }
        })?;
        optional(py, value.as_ref())
    }

    /// Returns the id of the leader, such as ``AGNT-…``; waits for an election.
    ///
    /// Errors: `ConnectionFailed`::
    ///
    ///     agency.leader()
    fn leader(&self, py: Python<'_>) -> PyResult<String> {
        self.run(py, |client| client.leader().map(|agent| agent.id))
    }

    /// Returns the agents, sorted by id: a list of dicts with ``id``, ``endpoint`` and ``leading``::
    ///
    ///     [agent["endpoint"] for agent in agency.agents()]
    fn agents<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        let agents = self.run(py, AgencyClient::agents)?;
        from_json(py, &agents.iter().map(agent_json).collect())
    }

    /// Queries all agents and returns a dict with ``healthy`` (all respond and agree on the leader), ``leader_id`` (the leader according to a
    /// majority) and ``agents``: a list of dicts with ``id``, ``endpoint``, ``leading``, ``reachable``, ``leader_id``, ``term``, ``commit_index``,
    /// ``error``::
    ///
    ///     agency.health()["healthy"]
    fn health<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        let health = self.run(py, AgencyClient::health)?;

        let agents = health.agents.iter().map(|member| {
            let mut agent = agent_json(&member.agent);
            agent["reachable"] = member.reachable.into();
            agent["leader_id"] = member.leader_id.clone().into();
            agent["term"] = member.term.into();
            agent["commit_index"] = member.commit_index.into();
            agent["error"] = member.error.clone().into();
            agent
        });
        let agents: Value = agents.collect();
        let (healthy, leader_id) = (health.healthy, health.leader_id);
        from_json(
            py,
            &json!({"healthy": healthy, "leader_id": leader_id, "agents": agents}),
        )
    }

    /// Returns the configuration of the agent with this id, or else of the probable leader: the response of ``/_api/agency/config``::
    ///
    ///     agency.config()["configuration"]["pool"]
    #[pyo3(signature = (agent=None))]
    fn config<'py>(&self, py: Python<'py>, agent: Option<&str>) -> PyResult<Bound<'py, PyAny>> {
        let config = self.run(py, |client| client.config(agent))?;
        from_json(py, &config)
    }

    /// Returns tree and log of the agent with this id, or else of the leader: the response of ``/_api/agency/state``, which can be very large::
    ///
    ///     agency.state(agency.leader())
    #[pyo3(signature = (agent=None))]
    fn state<'py>(&self, py: Python<'py>, agent: Option<&str>) -> PyResult<Bound<'py, PyAny>> {
        let state = self.run(py, |client| client.state(agent))?;
        from_json(py, &state)
    }

    /// Returns the same agency with a path prefix for all operations, also for paths that begin with ``/``::
    ///
    ///     own = agency.prefix("Tests/mine")
    ///     own.set("x", 1)              # at /arango/Tests/mine/x
    fn prefix(&self, path: &str) -> Self {
        let (clients, prefix) = (Arc::clone(&self.clients), self.path(path));
        Self {
            clients,
            prefix,
            deadline: self.deadline,
        }
    }

    /// Returns the same agency with a deadline ``seconds`` from now: operations that have not finished by then, and all
    /// later ones, raise `DeadlineExceeded`; `watch` ends::
    ///
    ///     agency.within(10).wait_until("Current/Version", 3, timeout=None)
    fn within(&self, seconds: f64) -> PyResult<Self> {
        let deadline = deadline_within(self.clients.environment(), self.deadline, seconds)?;
        let (clients, prefix) = (Arc::clone(&self.clients), self.prefix.clone());
        Ok(Self {
            clients,
            prefix,
            deadline,
        })
    }

    fn __repr__(&self) -> String {
        match self.prefix.as_str() {
            "" => "<Agency>".to_owned(),
            prefix => format!("<Agency below {prefix}>"),
        }
    }
}

/// Converts an argument to JSON.
fn argument(name: &str, value: &Bound<'_, PyAny>) -> PyResult<Value> {
    values::json(value).map_err(|error| error.into_error(name))
}

/// Converts a value to Python; a missing one becomes None.
fn optional<'py>(py: Python<'py>, value: Option<&Value>) -> PyResult<Bound<'py, PyAny>> {
    from_json(py, value.unwrap_or(&Value::Null))
}

/// Converts a timeout in seconds; None means no timeout.
fn parse_timeout(timeout: Option<f64>) -> PyResult<Duration> {
    let Some(timeout) = timeout else { return Ok(MAX_TIMEOUT) };
    let time = Duration::try_from_secs_f64(timeout).map(|time| time.min(MAX_TIMEOUT));
    time.map_err(|_| PyValueError::new_err(format!("timeout: {timeout} is not a number of seconds")))
}

/// The earlier of a deadline and the time `seconds` from now, on the clock of the servers.
///
/// # Errors
/// `seconds` is not above 0.
pub(crate) fn deadline_within(
    environment: &Environment,
    deadline: Option<Instant>,
    seconds: f64,
) -> PyResult<Option<Instant>> {
    let own = environment.now().checked_add(tests::seconds("seconds", seconds)?);
    Ok(own.into_iter().chain(deadline).min())
}

/// Time until a deadline.
pub(crate) fn remaining(environment: &Environment, deadline: Option<Instant>) -> Option<Duration> {
    deadline.map(|deadline| deadline.saturating_duration_since(environment.now()))
}

fn agent_json(agent: &Agent) -> Value {
    json!({"id": agent.id, "endpoint": agent.endpoint, "leading": agent.is_leader})
}
