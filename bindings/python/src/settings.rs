//! Keyword arguments of `Shell`.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;

use agencysh::unstable::target_choice::{self, RunKind, TargetSetting};
use agencysh::unstable::{ConnectionSettings, RecorderSlot, decode_document, share_cluster, with_project_modules};
use agencysh::{HostBuilder, LaunchOptions};
use pyo3::exceptions::{PyTypeError, PyValueError};
use pyo3::prelude::*;
use pyo3::types::PyDict;
use serde_json::{Map, Value};

use crate::callbacks::Callbacks;
use crate::exit::ExitGuard;
use crate::handles::cluster_of;
use crate::shell::Shell;
use crate::{errors, functions, program, signals, sinks, values};

/// The settings for [`HostBuilder::from_json`], apart from those of [`ConnectionSettings`].
const HOST_SETTINGS: &[&str] = &[
    "launch",
    "endpoints",
    "coordinator",
    "topology",
    "deadline",
    "backoff",
    "database",
    "arguments",
    "permissions",
    "limits",
    "seed",
    "log_levels",
    "modules",
    "module_folders",
    "temp_dir",
    "pretty",
    "color",
];

fn json_settings() -> impl Iterator<Item = &'static str> {
    HOST_SETTINGS.iter().copied().chain(ConnectionSettings::NAMES)
}

/// The settings whose values are Python objects. Only the pytest plugin uses the last two. `_cluster_of` is another
/// shell with the same `endpoints` or `topology`, whose cluster this one shares. `_project_of` is a file whose
/// `agencysh.toml` says where modules are.
const OBJECT_SETTINGS: &[&str] = &["cluster", "functions", "output", "_cluster_of", "_project_of"];

/// Keyword arguments of `Shell`.
pub(crate) struct ShellSettings<'py>(HashMap<String, Bound<'py, PyAny>>);

impl<'py> ShellSettings<'py> {
    /// Rejects an unknown keyword, as a Python function does.
    pub(crate) fn new(keywords: Option<&Bound<'py, PyDict>>) -> PyResult<Self> {
        let mut settings = HashMap::new();
        for (name, value) in keywords.into_iter().flatten() {
            let name: String = name.extract()?;
            if !json_settings().any(|known| known == name) && !OBJECT_SETTINGS.contains(&name.as_str()) {
                let problem = format!("Shell.__init__() got an unexpected keyword argument '{name}'");
                return Err(PyTypeError::new_err(problem));
            }
            settings.insert(name, value);
        }
        Ok(Self(settings))
    }

    /// Returns a setting, unless it is missing or None.
    pub(crate) fn get(&self, name: &str) -> Option<Bound<'py, PyAny>> {
        self.0.get(name).filter(|value| !value.is_none()).cloned()
    }

    /// Returns the slot for a recorder that the shell shares with the one whose servers it gets, or else a new one.
    pub(crate) fn recorder_slot(&self, py: Python<'py>) -> PyResult<Arc<RecorderSlot>> {
        let _guard = ExitGuard::new()?;
        let mut other = self.get("_cluster_of");
        if let Some(cluster) = self.get("cluster")
            && let Some(value) = cluster.getattr_opt("_script_value")?
        {
            other = Some(value.getattr("shell")?);
        }
        match other {
            Some(other) => Ok(Arc::clone(
                &other.cast::<Shell>()?.get().open(py)?.callbacks.handles.recorder,
            )),
            None => Ok(Arc::default()),
        }
    }

    /// Creates the host builder.
    ///
    /// # Errors
    /// A setting is invalid.
    pub(crate) fn builder(self, py: Python<'_>, callbacks: &Arc<Callbacks>) -> PyResult<HostBuilder> {
        let _guard = ExitGuard::new()?;

        let mut settings = Map::new();
        for name in json_settings() {
            if let Some(value) = self.get(name) {
                settings.insert(name.to_owned(), setting(name, &value)?);
            }
        }
        let mut builder =
            HostBuilder::from_json(&Value::Object(settings)).map_err(|error| errors::from_host(py, &error))?;

        if let Some(program) = program::server_program(py)? {
            builder = builder.server_program(program);
        }
        if let Some(cluster) = self.get("cluster") {
            if let Some(other) = ["launch", "endpoints", "topology"]
                .into_iter()
                .find(|name| self.get(name).is_some())
            {
                return Err(PyTypeError::new_err(format!("cluster cannot be used with {other}")));
            }
            builder = builder.target(cluster_of(&cluster)?);
        }
        if let Some(other) = self.get("_cluster_of") {
            let other = other.cast::<Shell>()?.get().open(py)?;
            let sharing = other.with_host(py, |host| share_cluster(builder, host))?;
            builder = sharing.ok_or_else(|| errors::closed(py, "shell"))?;
        }
        if let Some(file) = self.get("_project_of") {
            builder = with_project_modules(builder, &file.extract::<PathBuf>()?)
                .map_err(|error| errors::from_host(py, &error))?;
        }
        if let Some(functions) = self.get("functions") {
            for (name, module) in functions::modules(&functions, callbacks)? {
                builder = builder.module(name, module);
            }
        }

        builder = sinks::connect(builder, self.get("output").map(Bound::unbind), callbacks);
        Ok(builder.while_waiting(signals::check_signals))
    }
}

/// Converts a setting; `endpoints` may be a single string.
fn setting(name: &str, value: &Bound<'_, PyAny>) -> PyResult<Value> {
    let value = values::json(value).map_err(|error| error.into_error(name))?;
    if value.is_string() && name == "endpoints" {
        return Ok(Value::Array(vec![value]));
    }
    Ok(value)
}

/// Checks the options of a cluster without starting it.
#[pyfunction]
pub(crate) fn check_launch(options: &Bound<'_, PyDict>) -> PyResult<()> {
    let _guard = ExitGuard::new()?;
    let checked = LaunchOptions::from_json(&setting("launch", options.as_any())?);
    checked
        .map(drop)
        .map_err(|error| errors::from_host(options.py(), &error))
}

/// Decodes the content of a password file. Bytes that are not text are a ValueError.
#[pyfunction]
pub(crate) fn decode_text(content: &[u8]) -> PyResult<String> {
    decode_document(content.to_vec()).map_err(|error| PyValueError::new_err(error.to_string()))
}

/// Chooses the servers of a pytest session. The settings and the choice are JSON; a conflict is a ValueError.
#[pyfunction]
pub(crate) fn choose_target(settings: &str) -> PyResult<String> {
    let choose = || -> Result<String, Box<dyn std::error::Error>> {
        let settings: Vec<TargetSetting> = serde_json::from_str(settings)?;
        let choice = target_choice::choose_target(RunKind::Pytest, &settings, None)?;
        Ok(serde_json::to_string(&choice)?)
    };
    choose().map_err(|error| PyValueError::new_err(error.to_string()))
}
