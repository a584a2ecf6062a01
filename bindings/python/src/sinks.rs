//! Output and log records of scripts in Python.

use std::sync::Arc;

use agencysh::{HostBuilder, LogLevel, LogRecord};
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;

use crate::callbacks::Callbacks;

/// Connects output to `output`, or else to the current `sys.stdout`, and log records to Python's `logging`.
pub(crate) fn connect(builder: HostBuilder, output: Option<Py<PyAny>>, callbacks: &Arc<Callbacks>) -> HostBuilder {
    let output = output.map(|function| callbacks.share(function));
    let prints = Arc::clone(callbacks);
    let notes = Arc::clone(callbacks);
    let logs = Arc::clone(callbacks);

    builder
        .output(move |text| {
            prints.notify(|py| match &output {
                Some(output) => output.call1(py, (text,)).map(drop),
                None => write(py, "stdout", text),
            });
        })
        .notes(move |line| notes.notify(|py| write(py, "stderr", &format!("{line}\n"))))
        .log_sink(move |record| logs.notify(|py| log(py, record)))
}

/// Writes to the current stream of `sys`, which may be None.
fn write(py: Python<'_>, stream: &str, text: &str) -> PyResult<()> {
    let stream = py.import("sys")?.getattr(stream)?;
    if !stream.is_none() {
        stream.call_method1("write", (text,))?;
    }
    Ok(())
}

fn log(py: Python<'_>, record: &LogRecord) -> PyResult<()> {
    static GET_LOGGER: PyOnceLock<Py<PyAny>> = PyOnceLock::new();
    let name = format!("agencysh.{}", record.topic);
    let logger = GET_LOGGER.import(py, "logging", "getLogger")?.call1((name,))?;
    // The message is passed as an argument, since it may contain `%`.
    logger.call_method1("log", (level(record.level), "%s", &record.message))?;
    Ok(())
}

/// The numeric level in `logging`.
fn level(level: LogLevel) -> u8 {
    match level {
        LogLevel::Fatal => 50,
        LogLevel::Error => 40,
        LogLevel::Warning => 30,
        LogLevel::Default | LogLevel::Info => 20,
        LogLevel::Debug => 10,
        LogLevel::Trace => 5,
    }
}
