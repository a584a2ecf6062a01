//! The seed that the message about a failure has to name.

use std::sync::Mutex;

use agencysh_runtime::lock;

use super::GlobalOptions;
use crate::host::{Host, HostError};

static USED: Mutex<Option<u64>> = Mutex::new(None);

/// Begins a command. A simulation depends on its seed from the start, and other runs once they have used it.
pub(crate) fn reset(options: &GlobalOptions) {
    let connection = &options.connection;
    *lock(&USED) = connection.is_simulated().then_some(connection.script_seed);
}

/// Records whether a script, which may have ended with an `error`, has depended on the seed.
pub(crate) fn record(options: &GlobalOptions, host: &Host, error: Option<&HostError>) {
    let seed = options.connection.script_seed;
    // A script may generate code from random numbers, and then even a syntax error depends on the seed.
    let has_drawn = host.has_drawn_from(seed);

    if !has_drawn && error.is_some_and(|error| error.error.is_source_error()) {
        *lock(&USED) = None;
    } else if has_drawn || host.is_simulated_with(seed) {
        *lock(&USED) = Some(seed);
    }
}

/// Returns the seed, if the command has depended on it.
pub(crate) fn get() -> Option<u64> {
    *lock(&USED)
}
