//! Copies the error that ends a run into its log files, which would otherwise look like those of a good run.

use std::sync::Mutex;

use agencysh_logging::secrets::mask;
use agencysh_os::lock;
use agencysh_runtime::log::error_record;
use clap::ColorChoice;

use super::LogOutput;

/// The error that was last reported.
static LAST_ERROR: Mutex<Option<String>> = Mutex::new(None);

/// Keeps an error that is being reported, since it may be the last one.
pub(crate) fn remember(text: &str) {
    *lock(&LAST_ERROR) = Some(mask(text));
}

pub(crate) fn forget() {
    *lock(&LAST_ERROR) = None;
}

/// Writes the last error to the files among the values of `--log-output`. The terminal has shown it already.
pub(crate) fn write_to_files(destinations: &[String], json: bool) {
    let Some(text) = lock(&LAST_ERROR).take() else { return };
    // A file that cannot be opened may be that very error.
    let mut outputs = LogOutput::open_all(destinations, ColorChoice::Never).unwrap_or_default();
    outputs.retain(|output| output.file.is_some());
    super::log(&error_record(text), json, &outputs);
}
