//! `Shell`: runs scripts.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use agencysh::unstable::kinds;
use agencysh::unstable::{Glob, OwnerProcess, Selection, TestSettings, call_function, list_tests, lock, run_tests};
use agencysh::{AgencyClient, Host, HostError, Script};
use pyo3::exceptions::PyRuntimeError;
use pyo3::prelude::*;
use pyo3::pyclass::{PyTraverseError, PyVisit};
use pyo3::types::{PyDict, PyTuple};
use rhai::{Dynamic, Scope};

use crate::agency::Agency;
use crate::callbacks::Callbacks;
use crate::errors;
use crate::exit::ExitGuard;
use crate::handles::ScriptValue;
use crate::open_shell::OpenShell;
use crate::settings::ShellSettings;
use crate::test_run::{self, EventCallback, TestRun};
use crate::values::{dynamic, from_json, strings};

#[doc = include_str!("../docs/shell.txt")]
#[pyclass(frozen, subclass, weakref, module = "agencysh")]
#[derive(Default)]
pub(crate) struct Shell {
    owner: OwnerProcess,
    open: Mutex<Option<Arc<OpenShell>>>,
    /// Takes the calls of handles while another thread uses this shell.
    spare: OnceLock<Py<Self>>,
}

impl Shell {
    pub(crate) fn open(&self, py: Python<'_>) -> PyResult<Arc<OpenShell>> {
        errors::check_owner(py, self.owner)?;
        lock(&self.open).clone().ok_or_else(|| errors::closed(py, "shell"))
    }

    /// Returns a second shell on the same cluster; `None` if this one knows only endpoints.
    ///
    /// A shell runs one call at a time, so a thread that waits for a failover would hold up the thread that is to cause
    /// it. If the spare shell is busy as well, it has a spare of its own.
    fn spare(&self, py: Python<'_>, open: &OpenShell) -> PyResult<Option<&Self>> {
        if let Some(spare) = self.spare.get() {
            return Ok(Some(spare.get()));
        }
        let Some(builder) = open.with_host(py, agencysh::unstable::spare_builder)?.flatten() else {
            return Ok(None);
        };

        let spare = Bound::new(py, Self::default())?;
        let callbacks = Arc::new(Callbacks::new(Arc::clone(&open.callbacks.handles.recorder)));
        callbacks.handles.set_shell(&spare)?;
        let host = py
            .detach(|| builder.build())
            .map_err(|error| errors::from_host(py, &error))?;
        *lock(&spare.get().open) = Some(Arc::new(OpenShell::new(host, callbacks, open.deadline)));

        // A shell that was closed in the meantime would never close its spare.
        self.open(py)?;
        Ok(Some(self.spare.get_or_init(|| spare.unbind()).get()))
    }

    fn run_script<'py>(&self, py: Python<'py>, script: Script, timeout: Option<f64>) -> PyResult<Bound<'py, PyAny>> {
        self.open(py)?.run(py, timeout, |host, timeout| {
            let script = match timeout {
                Some(timeout) => script.deadline(timeout),
                None => script,
            };
            Ok(host.run(script)?.value)
        })
    }
}

#[pymethods]
impl Shell {
    /// The settings are arguments of `__init__`, so that subclasses can have others.
    // The signature must list the public keywords that `ShellSettings` accepts.
    #[new]
    #[pyo3(
        signature = (*_arguments, **_settings),
        text_signature = "(*, launch=None, endpoints=None, coordinator=None, topology=None, \
                          cluster=None, deadline=None, timeout=None, connect_timeout=None, backoff=None, \
                          discovery=None, database=None, \
                          arguments=None, permissions=None, limits=None, seed=None, log_levels=None, modules=None, \
                          module_folders=None, jwt_secret=None, jwt_secret_file=None, jwt_token=None, \
                          username=None, password=None, ca_file=None, client_cert=None, client_key=None, \
                          insecure=None, proxy=None, connect_to=None, temp_dir=None, pretty=None, \
                          color=None, functions=None, output=None)"
    )]
    fn new(_arguments: &Bound<'_, PyTuple>, _settings: Option<&Bound<'_, PyDict>>) -> Self {
        Self::default()
    }

    #[pyo3(signature = (**settings))]
    fn __init__(slf: &Bound<'_, Self>, py: Python<'_>, settings: Option<&Bound<'_, PyDict>>) -> PyResult<()> {
        let settings = ShellSettings::new(settings)?;
        if lock(&slf.get().open).is_some() {
            return Err(PyRuntimeError::new_err("the shell has already been initialized"));
        }

        // An invalid value is ignored here, as the settings report it.
        let seconds = settings.get("deadline").and_then(|seconds| seconds.extract().ok());
        let run_timeout = seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());

        let callbacks = Arc::new(Callbacks::new(settings.recorder_slot(py)?));
        callbacks.handles.set_shell(slf)?;
        let builder = settings.builder(py, &callbacks)?;
        let host = py
            .detach(|| builder.build())
            .map_err(|error| errors::from_host(py, &error))?;

        *lock(&slf.get().open) = Some(Arc::new(OpenShell::new(host, callbacks, run_timeout)));
        Ok(())
    }

    /// Runs code and returns the value of its last expression.
    ///
    /// ``timeout`` is the time limit of this call in seconds, in place of the ``deadline`` of the shell. After it, the
    /// call raises `DeadlineExceeded`.
    ///
    /// `call` can call the functions that it defines. Errors: a `ScriptError` or another `AgencyshError`; `ScriptExit`
    /// if it calls ``exit`` with a code other than 0; `AssertionFailed` if a jsunity suite fails; exceptions of your
    /// Python functions; TypeError if the value cannot be converted to Python::
    ///
    ///     assert shell.eval("[1, 2.5, #{ a: () }]") == [1, 2.5, {"a": None}]
    #[pyo3(signature = (code, *, timeout=None))]
    fn eval<'py>(&self, py: Python<'py>, code: &str, timeout: Option<f64>) -> PyResult<Bound<'py, PyAny>> {
        self.run_script(py, Script::snippet(code), timeout)
    }

    /// Runs a script file and returns the value of its last expression.
    ///
    /// ``arguments`` are those of ``env::args()``; default: those of the shell. Errors: see `eval`::
    ///
    ///     report = shell.run("maintenance/report.rhai", "--all")
    #[pyo3(signature = (path, *arguments, timeout=None))]
    fn run<'py>(
        &self,
        py: Python<'py>,
        path: PathBuf,
        arguments: Vec<String>,
        timeout: Option<f64>,
    ) -> PyResult<Bound<'py, PyAny>> {
        self.run_script(py, Script::file(path).arguments(arguments), timeout)
    }

    /// Runs the source of a script like `run`; ``name`` is its name in errors, and ``*.js`` means JavaScript::
    ///
    ///     assert shell.run_text("env::args()[0]", "one") == "one"
    #[pyo3(signature = (text, *arguments, name="<text>", timeout=None))]
    fn run_text<'py>(
        &self,
        py: Python<'py>,
        text: &str,
        arguments: Vec<String>,
        name: &str,
        timeout: Option<f64>,
    ) -> PyResult<Bound<'py, PyAny>> {
        self.run_script(py, Script::text(name, text).arguments(arguments), timeout)
    }

    /// Calls a function of the last script that has defined it, and returns its value.
    ///
    /// The function can use modules that the script imports, but not its variables. Errors: see `eval`; TypeError for
    /// unsupported arguments::
    ///
    ///     shell.eval("fn twice(n) { 2 * n }")
    ///     assert shell.call("twice", 21) == 42
    #[pyo3(signature = (function, *arguments, timeout=None))]
    fn call<'py>(
        &self,
        py: Python<'py>,
        function: &str,
        arguments: &Bound<'py, PyTuple>,
        timeout: Option<f64>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let open = self.open(py)?;
        let arguments = script_arguments(arguments, &open)?;
        open.run(py, timeout, |host, timeout| {
            Ok(call_function(host, function, arguments, timeout)?.value)
        })
    }

    /// Imports a module as scripts do, and returns a Python module whose attributes are its functions.
    ///
    /// They run in this shell, with its deadline, and their doc comments are their help. If the file has changed,
    /// another call loads it again. Errors: an `AgencyshError` of the kind ``import.not_found``; those of the module::
    ///
    ///     with agencysh.Shell(modules={"helpers": "fn twice(n) { 2 * n }"}) as other:
    ///         assert other.module("helpers").twice(21) == 42
    fn module<'py>(slf: &Bound<'py, Self>, py: Python<'py>, name: &str) -> PyResult<Bound<'py, PyAny>> {
        let mut description = serde_json::Value::Null;
        slf.get().open(py)?.run(py, None, |host, _| {
            description = agencysh::unstable::import_module(host, name)?;
            Ok(Dynamic::UNIT)
        })?;

        let _guard = ExitGuard::new()?;
        let create = py.import("agencysh._script_module")?.getattr("create")?;
        create.call1((slf, name, from_json(py, &description)?))
    }

    /// For `module`: calls one of its functions.
    #[pyo3(name = "_call_in_module")]
    fn call_in_module<'py>(
        &self,
        py: Python<'py>,
        module: &str,
        function: &str,
        arguments: &Bound<'py, PyTuple>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let open = self.open(py)?;
        let arguments = script_arguments(arguments, &open)?;
        open.run(py, None, |host, _| {
            Ok(agencysh::unstable::call_in_module(host, module, function, arguments)?.value)
        })
    }

    /// Sets a variable for all later scripts and evaluations. What they assign to it is kept.
    ///
    /// In Rhai it is a variable of the top level, which functions do not see. In JavaScript it is a global. Tests do
    /// not get it. Errors: TypeError for an unsupported value::
    ///
    ///     shell.set_variable("shards", ["s1"])
    ///     shell.eval('shards.push("s2")')
    fn set_variable<'py>(&self, py: Python<'py>, name: &str, value: &Bound<'py, PyAny>) -> PyResult<Bound<'py, PyAny>> {
        let open = self.open(py)?;
        let value = dynamic(value, &open.callbacks).map_err(|error| error.into_error(name))?;
        open.run(py, None, |host, _| {
            agencysh::unstable::set_variable(host, name, value).map(Into::into)
        })
    }

    /// Returns the current value of a variable of `set_variable`.
    ///
    /// Errors: an `AgencyshError` of the kind ``host.unknown_variable``::
    ///
    ///     assert shell.variable("shards") == ["s1", "s2"]
    fn variable<'py>(&self, py: Python<'py>, name: &str) -> PyResult<Bound<'py, PyAny>> {
        self.open(py)?
            .run(py, None, |host, _| agencysh::unstable::variable(host, name))
    }

    /// Like `eval`, for asyncio: runs on another thread, as do Python functions; cancelling it ends this call alone::
    ///
    ///     leader = await shell.eval_async("agency::leader()")
    fn eval_async<'py>(slf: &Bound<'py, Self>, code: &str) -> PyResult<Bound<'py, PyAny>> {
        awaitable(slf, "eval", &PyTuple::new(slf.py(), [code])?)
    }

    /// Like `run`, for asyncio; see `eval_async`::
    ///
    ///     report = await shell.run_async("maintenance/report.rhai", "--all")
    #[pyo3(signature = (path, *arguments))]
    fn run_async<'py>(
        slf: &Bound<'py, Self>,
        path: Bound<'py, PyAny>,
        arguments: &Bound<'py, PyTuple>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let all = std::iter::once(path).chain(arguments.iter()).collect::<Vec<_>>();
        awaitable(slf, "run", &PyTuple::new(slf.py(), all)?)
    }

    /// Like `call`, for asyncio; see `eval_async`::
    ///
    ///     assert await shell.call_async("twice", 21) == 42
    #[pyo3(signature = (function, *arguments))]
    fn call_async<'py>(
        slf: &Bound<'py, Self>,
        function: Bound<'py, PyAny>,
        arguments: &Bound<'py, PyTuple>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let all = std::iter::once(function).chain(arguments.iter()).collect::<Vec<_>>();
        awaitable(slf, "call", &PyTuple::new(slf.py(), all)?)
    }

    /// Runs the tests in script files and folders as ``agencysh test`` does, and returns the results of a successful
    /// run.
    ///
    /// With ``launch`` each file gets its own servers; otherwise the files run one at a time on those of the shell.
    ///
    /// * ``filter``: patterns with ``*`` and ``?`` for whole names, ``file::test`` or the name of the test; a string or
    ///   several
    /// * ``only``: exact names, ``file::test``
    /// * ``timeout``: seconds for each test and hook (900)
    /// * ``jobs``: number of parallel files (number of processors)
    /// * ``retries`` of a failed test
    /// * ``strict``: also fail files that leave something behind in their own servers
    /// * ``dumps``: folder for dumps of the agency, one for each failed test
    ///
    /// ``on_event`` is called with a dict for each event, from several threads. Its ``event`` is one of these:
    ///
    /// * ``run_began``, with the numbers ``files`` and ``tests``
    /// * ``file_began``, with ``file``
    /// * ``test_began``, with ``file`` and ``test``; if the function returns False, the test is skipped
    /// * ``test_ended``, with ``file`` and the members of a test of `TestRun`
    /// * ``file_ended``, with the members of a file of `TestRun`
    ///
    /// An exception of ``on_event`` aborts the run and is passed on.
    ///
    /// Errors: `TestsFailed` if the run is no success, with the results as ``run``; an `AgencyshError` of the kind
    /// ``test.not_found`` for a path that does not exist::
    ///
    ///     run = shell.test("tests/", filter="test_leader*")
    #[pyo3(signature = (
        *paths, filter=None, only=None, timeout=None, jobs=None, retries=0, strict=false, dumps=None, on_event=None,
    ))]
    #[expect(clippy::too_many_arguments, reason = "keyword arguments in Python")]
    fn test<'py>(
        &self,
        py: Python<'py>,
        paths: Vec<PathBuf>,
        filter: Option<Bound<'py, PyAny>>,
        only: Option<Bound<'py, PyAny>>,
        timeout: Option<f64>,
        jobs: Option<usize>,
        retries: u32,
        strict: bool,
        dumps: Option<PathBuf>,
        on_event: Option<Py<PyAny>>,
    ) -> PyResult<TestRun> {
        let open = self.open(py)?;
        let settings = TestSettings {
            retries,
            strict,
            dumps,
            ..test_run::settings(timeout, jobs)?
        };

        let filters = filter.as_ref().map(strings).transpose()?.unwrap_or_default();
        let only = only.as_ref().map(strings).transpose()?;
        let selection = Selection {
            filters: filters.iter().map(|text| Glob::parse(text)).collect(),
            only: only.map(|names| names.into_iter().collect()),
            ..Selection::default()
        };

        let observer = EventCallback {
            function: on_event,
            callbacks: Arc::clone(&open.callbacks),
        };
        let run = open.with_host(py, |host| run_tests(host, &paths, settings, &selection, &observer))?;
        if let Some(exception) = open.callbacks.take_uncaught() {
            return Err(exception);
        }

        let run = run.ok_or_else(|| errors::closed(py, "shell"))?;
        let run = run.map_err(|error| open.callbacks.exception_of_run(py, &error))?;
        if let Err(error) = agencysh::unstable::check_test_run(&run) {
            return Err(errors::with_attribute(
                py,
                "TestsFailed",
                error.message().to_owned(),
                "run",
                TestRun(run),
            ));
        }
        Ok(TestRun(run))
    }

    /// For asyncio: fails inside of a run of this shell, and in a forked child.
    #[pyo3(name = "_check_idle")]
    fn check_idle(&self, py: Python<'_>) -> PyResult<()> {
        if self.open(py)?.is_busy() {
            return Err(errors::busy());
        }
        Ok(())
    }

    /// For handles and modules: evaluates an expression with variables, within the deadline of ``receiver``.
    #[pyo3(name = "_evaluate", signature = (expression, variables, receiver=None))]
    fn evaluate<'py>(
        &self,
        py: Python<'py>,
        expression: &str,
        variables: &Bound<'py, PyDict>,
        receiver: Option<Bound<'py, ScriptValue>>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let open = self.open(py)?;
        let mut scope = Scope::new();
        for (name, value) in variables {
            let name: String = name.extract()?;
            let value = dynamic(&value, &open.callbacks).map_err(|error| error.into_error(&name))?;
            scope.push_dynamic(name, value);
        }

        // Rather than wait for another thread, pass the call to the spare shell. That shell runs on this shell's
        // cluster, so the receiver must belong to the same one.
        let guard = open.run_lock.try_lock_for(Duration::ZERO);
        let is_used_by_other_thread = guard.is_none() && !open.run_lock.is_held_by_this_thread();
        if is_used_by_other_thread
            && let Some(cluster) = receiver.as_ref().and_then(|receiver| receiver.get().cluster())
            && let Some(spare) = self.spare(py, &open)?
            && open.with_host(py, agencysh::unstable::cluster_of_scripts)?.flatten() == Some(cluster)
        {
            return spare.evaluate(py, expression, variables, receiver);
        }

        let deadline = receiver.and_then(|receiver| receiver.get().deadline);
        open.evaluate(py, guard, expression, scope, deadline)
    }

    /// For the pytest plugin: the result of a file in which all tests are skipped, with `lines` and
    /// `allows_unsupported`.
    #[pyo3(name = "_list_tests")]
    fn list_tests<'py>(&self, py: Python<'py>, path: PathBuf) -> PyResult<Bound<'py, PyAny>> {
        let listed = self.open(py)?.with_host(py, |host| list_tests(host, path))?;
        let listed = listed.ok_or_else(|| errors::closed(py, "shell"))?;
        let listed = listed.map_err(|error| errors::from_host(py, &error))?;

        let file = from_json(py, &listed.to_json())?;
        file.set_item("lines", listed.lines)?;
        file.set_item("listing_note", listed.listing_note)?;
        file.set_item("allows_unsupported", listed.allows_unsupported)?;
        Ok(file)
    }

    /// For the pytest plugin: a number that all shells on the same servers have; None if the shell is closed.
    #[pyo3(name = "_servers_key")]
    fn servers_key(&self, py: Python<'_>) -> Option<usize> {
        Some(Arc::as_ptr(&self.open(py).ok()?.callbacks.handles.recorder).addr())
    }

    /// For the pytest plugin: interrupts the running test, but not its run.
    #[pyo3(name = "_interrupt_test")]
    fn interrupt_test(&self, py: Python<'_>) -> PyResult<()> {
        agencysh::unstable::interrupt_running_tests(&self.open(py)?.interrupts);
        Ok(())
    }

    /// For the pytest plugin: what emulated servers have lacked since the last call; nothing if the shell is closed.
    #[pyo3(name = "_take_unsupported")]
    fn take_unsupported(&self, py: Python<'_>) -> PyResult<Vec<String>> {
        let Ok(open) = self.open(py) else { return Ok(Vec::new()) };
        Ok(open.with_host(py, Host::take_unsupported)?.unwrap_or_default())
    }

    /// Interrupts running scripts, tests and operations of `agency`, which raise `Interrupted`.
    ///
    /// May be called from any thread::
    ///
    ///     threading.Timer(5, shell.interrupt).start()
    fn interrupt(&self) {
        if !self.owner.is_current() {
            return;
        }

        let open = lock(&self.open).clone();
        if let Some(open) = open {
            open.interrupt();
        }
        if let Some(spare) = self.spare.get() {
            spare.get().interrupt();
        }
    }

    /// Interrupts everything and stops the servers of this shell.
    ///
    /// Calling it again has no effect, nor has it in a forked child::
    ///
    ///     shell.close()
    fn close(&self, py: Python<'_>) -> PyResult<()> {
        if !self.owner.is_current() {
            return Ok(());
        }

        let Some(open) = lock(&self.open).clone() else {
            return Ok(());
        };
        if open.is_busy() {
            return Err(errors::busy());
        }

        drop(lock(&self.open).take());
        if let Some(spare) = self.spare.get() {
            spare.get().close(py)?;
        }
        open.close(py)
    }

    /// The agency of this shell. Starts its servers if necessary.
    ///
    /// Errors: an `AgencyshError` of the kind ``agency.no_target`` if the shell has none::
    ///
    ///     shell.agency.set("Target/Jobs/1", {"type": "moveShard"})
    #[getter]
    fn agency(slf: &Bound<'_, Self>, py: Python<'_>) -> PyResult<Agency> {
        let open = slf.get().open(py)?;
        let value = ScriptValue::current_agency(slf.clone().unbind());
        if let Some(clients) = open.clients.get() {
            return Ok(Agency::new(Arc::clone(clients), value));
        }

        let client = if open.callbacks.is_in_callback() {
            // The script that called this function holds the run lock.
            open.with_host(py, agency_during_run)?
        } else {
            let _guard = open.lock_run(py, None)?;
            open.with_host(py, Host::agency)?
        };
        let client = client.ok_or_else(|| errors::closed(py, "shell"))?;
        let client = client.map_err(|error| match error.kind() {
            kinds::HOST_BUSY => errors::busy(),
            _ => open.callbacks.exception_of_run(py, &error),
        })?;

        let servers = open.with_host(py, |host| host.cluster().ok())?.flatten();
        let clients = open
            .clients
            .get_or_init(|| open.callbacks.handles.new_pool(client.into(), servers.map(Into::into)));
        Ok(Agency::new(Arc::clone(clients), value))
    }

    /// The cluster of this shell, which is ``cluster::current()`` in scripts. Its servers are started on first use.
    ///
    /// Errors: an `AgencyshError` if the shell has no servers::
    ///
    ///     shell.cluster.leader().kill()
    #[getter]
    fn cluster<'py>(&self, py: Python<'py>) -> PyResult<Bound<'py, PyAny>> {
        let open = self.open(py)?;
        let guard = open.run_lock.try_lock_for(Duration::ZERO);
        let is_used_by_other_thread = guard.is_none() && !open.run_lock.is_held_by_this_thread();
        if is_used_by_other_thread && let Some(spare) = self.spare(py, &open)? {
            return spare.cluster(py);
        }
        open.evaluate(py, guard, "cluster::current()", Scope::new(), None)
    }

    /// Python functions are often methods of the object that contains the shell.
    fn __traverse__(&self, visit: PyVisit<'_>) -> Result<(), PyTraverseError> {
        visit.call(self.spare.get())?;
        match self.open.try_lock().as_deref() {
            Ok(Some(open)) => open.callbacks.traverse(&visit),
            _ => Ok(()),
        }
    }

    fn __clear__(&self) {
        let open = lock(&self.open).take();
        // The shell is dropped after unlocking, as this stops the servers.
        drop(open);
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
        self.close(py)
    }
}

/// Converts the arguments of a call.
fn script_arguments(arguments: &Bound<'_, PyTuple>, open: &OpenShell) -> PyResult<Vec<Dynamic>> {
    let converted = arguments.iter().enumerate().map(|(index, argument)| {
        dynamic(&argument, &open.callbacks).map_err(|error| error.into_error(&format!("argument {}", index + 1)))
    });
    converted.collect()
}

/// Client for a Python function that a script calls.
///
/// While a script runs, [`Host::agency`] cannot start the servers, but their cluster can.
fn agency_during_run(host: &Host) -> Result<AgencyClient, HostError> {
    match host.agency() {
        Err(busy) if busy.kind() == kinds::HOST_BUSY => host.cluster().map_err(|_| busy)?.agency(),
        result => result,
    }
}

/// Coroutine that calls a method on another thread.
fn awaitable<'py>(
    shell: &Bound<'py, Shell>,
    method: &str,
    arguments: &Bound<'py, PyTuple>,
) -> PyResult<Bound<'py, PyAny>> {
    let _guard = ExitGuard::new()?;
    let call = shell.py().import("agencysh._asynchronous")?.getattr("call")?;
    call.call1((shell, shell.getattr(method)?, arguments))
}
