//! Timeouts and deadlines, which Python passes as seconds.

use std::time::{Duration, Instant};

use agencysh::unstable::Environment;
use pyo3::exceptions::PyValueError;
use pyo3::prelude::*;

/// A hundred years, which is used where the caller wants no timeout.
pub(crate) const MAX_TIMEOUT: Duration = Duration::from_secs(100 * 365 * 86_400);

/// Converts a number of seconds.
///
/// # Errors
/// It is not above 0.
pub(crate) fn seconds(name: &str, number: f64) -> PyResult<Duration> {
    agencysh::unstable::positive_seconds(name, number).map_err(PyValueError::new_err)
}

/// Converts a timeout in seconds; None means no timeout.
pub(crate) fn parse_timeout(timeout: Option<f64>) -> PyResult<Duration> {
    let Some(timeout) = timeout else { return Ok(MAX_TIMEOUT) };
    match Duration::try_from_secs_f64(timeout) {
        Ok(duration) => Ok(duration.min(MAX_TIMEOUT)),
        Err(_) => Err(PyValueError::new_err(format!(
            "timeout: {timeout} is not a number of seconds"
        ))),
    }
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
    let Some(requested) = environment.now().checked_add(self::seconds("seconds", seconds)?) else {
        // A time that cannot be represented is never reached.
        return Ok(deadline);
    };
    match deadline {
        Some(deadline) => Ok(Some(deadline.min(requested))),
        None => Ok(Some(requested)),
    }
}

/// Time until a deadline.
pub(crate) fn remaining(environment: &Environment, deadline: Option<Instant>) -> Option<Duration> {
    deadline.map(|deadline| deadline.saturating_duration_since(environment.now()))
}
