//! Keyword arguments of `Cluster`.

use std::path::PathBuf;

use agencysh::{HostError, LaunchOptions};
use pyo3::prelude::*;
use pyo3::types::PyDict;
use serde_json::{Map, Value, json};

use crate::errors;
use crate::exit::ExitGuard;
use crate::values::{self, normalize};

/// Converts the arguments of `Cluster`.
///
/// # Errors
/// An option is invalid.
pub(crate) fn launch_options(
    py: Python<'_>,
    agents: usize,
    dbservers: usize,
    coordinators: usize,
    backend: &str,
    arangod: Option<PathBuf>,
    launch: Option<Bound<'_, PyDict>>,
) -> PyResult<LaunchOptions> {
    let _guard = ExitGuard::new()?;

    let mut options = Map::new();
    if let Some(launch) = launch {
        let keywords = values::json(&normalize(&launch)?).map_err(|error| error.into_error("launch"))?;
        if let Value::Object(keywords) = keywords {
            options = keywords;
        }
    }

    let known = json!({
        "agents": agents, "dbservers": dbservers, "coordinators": coordinators,
        "backend": backend, "arangod": arangod,
    });
    if let Value::Object(known) = known {
        options.extend(known);
    }

    LaunchOptions::from_map(&options).map_err(|error| errors::of_host(py, &HostError::from(error)))
}

/// Checks the arguments of `Cluster` without starting it; raises the same exceptions.
#[pyfunction]
#[pyo3(signature = (
    agents=3, dbservers=0, coordinators=0, backend="embedded", arangod=None, **launch
))]
pub(crate) fn check_launch(
    py: Python<'_>,
    agents: usize,
    dbservers: usize,
    coordinators: usize,
    backend: &str,
    arangod: Option<PathBuf>,
    launch: Option<Bound<'_, PyDict>>,
) -> PyResult<()> {
    launch_options(py, agents, dbservers, coordinators, backend, arangod, launch).map(drop)
}
