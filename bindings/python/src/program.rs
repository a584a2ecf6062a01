//! The command line, and the program for server processes.

use std::ffi::OsString;
use std::io::Write;
use std::path::PathBuf;

use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;

use crate::exit::ExitGuard;

/// The installed console script, if there is one: it starts the servers, as the current executable is Python.
pub(crate) fn server_program(py: Python<'_>) -> PyResult<Option<PathBuf>> {
    static PROGRAM: PyOnceLock<Option<PathBuf>> = PyOnceLock::new();
    let _guard = ExitGuard::new()?;
    PROGRAM
        .get_or_try_init(py, || {
            py.import("agencysh._program")?.getattr("program")?.call0()?.extract()
        })
        .cloned()
}

/// Runs a command line, including the program name; returns the exit code.
#[pyfunction]
pub(crate) fn command_line(py: Python<'_>, argv: Vec<OsString>) -> u8 {
    py.detach(|| {
        let code = agencysh::run_command_line(argv);
        // Rust does not flush at exit of a Python process; a closed output is not an error
        let _ = std::io::stdout().flush();
        code
    })
}
