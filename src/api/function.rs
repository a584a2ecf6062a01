//! Support for the functions that a program adds with [`HostBuilder::module`](crate::HostBuilder::module).

use std::time::Duration;

use agencysh_natives::Permission;
use rhai::{Dynamic, EvalAltResult, NativeCallContext};
use serde_json::Value;

use crate::HostError;

/// Runs the body of the added function `name`, such as `stock::take`.
///
/// Its error reaches the script as the usual error map, with the location of the call and with `name` as
/// `context.func`. A deadline or interrupt error aborts the run. No other task of the script runs meanwhile, so the
/// body may hold a lock while it waits.
pub fn native_call<T>(
    call: &NativeCallContext<'_>,
    name: &'static str,
    body: impl FnOnce(NativeContext<'_>) -> Result<T, HostError>,
) -> Result<T, Box<EvalAltResult>> {
    let _pinned = agencysh_os::fiber::pin();
    agencysh_natives::call(call, name, |run| {
        body(NativeContext(run)).map_err(|error| error.into_script_error().into())
    })
}

/// The run that has called an added function.
#[derive(Clone, Copy, derive_more::Debug)]
#[debug("NativeContext")]
pub struct NativeContext<'a>(&'a agencysh_natives::NativeContext);

impl NativeContext<'_> {
    /// Fails if the run has been interrupted or a deadline has passed. A function that takes long has to call this.
    pub fn check(self) -> Result<(), HostError> {
        Ok(self.0.control.check()?)
    }

    /// Sleeps on the clock of the run. A deadline or an interrupt ends the sleep.
    pub fn sleep(self, duration: Duration) -> Result<(), HostError> {
        Ok(self.0.control.sleep(duration)?)
    }

    /// Returns the time until the next deadline, if there is one.
    pub fn remaining(self) -> Option<Duration> {
        self.0.control.remaining()
    }

    /// Fails unless the run has some permission of this kind.
    pub fn require(self, permission: Permission) -> Result<(), HostError> {
        Ok(self.0.require(permission)?)
    }

    /// Writes to the [output](crate::HostBuilder::output) of the run.
    pub fn write(self, text: &str) {
        self.0.write(text);
    }

    /// Adds a line to the [notes](crate::HostBuilder::notes) of the run.
    pub fn note(self, line: &str) {
        self.0.note(line);
    }
}

/// Converts a value of a script to JSON. `()` becomes null, and a blob becomes an array of its bytes.
///
/// # Errors
/// Functions and custom types have no JSON form.
pub fn to_json(value: &Dynamic) -> Result<Value, HostError> {
    Ok(agencysh_natives::to_json(value)?)
}
