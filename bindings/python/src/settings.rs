//! Keyword arguments of `Shell`.

use std::sync::Arc;

use agencysh::{HostBuilder, LaunchOptions};
use pyo3::prelude::*;
use pyo3::types::PyDict;
use serde_json::{Map, Value};

use crate::callbacks::Callbacks;
use crate::exit::ExitGuard;
use crate::handles::cluster_of;
use crate::{errors, functions, program, signals, sinks, values};

/// Keyword arguments of `Shell`.
pub(crate) struct ShellSettings<'py> {
    /// The settings for [`HostBuilder::from_json`].
    pub(crate) host: Vec<(&'static str, Option<Bound<'py, PyAny>>)>,
    pub(crate) cluster: Option<Bound<'py, PyAny>>,
    pub(crate) functions: Option<Bound<'py, PyAny>>,
    pub(crate) output: Option<Bound<'py, PyAny>>,
}

impl ShellSettings<'_> {
    /// Creates the host builder.
    ///
    /// # Errors
    /// A setting is invalid.
    pub(crate) fn builder(self, py: Python<'_>, callbacks: &Arc<Callbacks>) -> PyResult<HostBuilder> {
        let _guard = ExitGuard::new()?;

        let given = self.host.into_iter().filter_map(|(name, value)| Some((name, value?)));
        let settings = given
            .map(|(name, value)| Ok((name.to_owned(), setting(name, &value)?)))
            .collect::<PyResult<Map<String, Value>>>()?;
        let mut builder =
            HostBuilder::from_json(&Value::Object(settings)).map_err(|error| errors::of_host(py, &error))?;

        if let Some(program) = program::server_program(py)? {
            builder = builder.server_program(program);
        }
        if let Some(cluster) = self.cluster {
            builder = builder.target(cluster_of(&cluster)?);
        }
        if let Some(functions) = self.functions {
            for (name, module) in functions::modules(&functions, callbacks)? {
                builder = builder.module(name, module);
            }
        }

        builder = sinks::connect(builder, self.output.map(Bound::unbind), callbacks);
        Ok(builder.while_waiting(signals::check_signals))
    }
}

/// Converts a setting; `endpoints` may be a single string.
fn setting(name: &str, value: &Bound<'_, PyAny>) -> PyResult<Value> {
    let value = values::normalize(value)?;
    let value = values::json(&value).map_err(|error| error.into_error(name))?;
    Ok(match value {
        endpoint @ Value::String(_) if name == "endpoints" => Value::Array(vec![endpoint]),
        value => value,
    })
}

/// Checks the options of a cluster without starting it.
#[pyfunction]
pub(crate) fn check_launch(options: &Bound<'_, PyDict>) -> PyResult<()> {
    let _guard = ExitGuard::new()?;
    let checked = LaunchOptions::from_json(&setting("launch", options.as_any())?);
    checked.map(drop).map_err(|error| errors::of_host(options.py(), &error))
}
