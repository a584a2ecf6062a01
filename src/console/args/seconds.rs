//! Durations on the command line.

use std::time::Duration;

/// Why a string is not a valid duration.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SecondsError {
    #[error("expected a number of seconds above 0")]
    NotPositive,
    #[error("{0} seconds are too many")]
    TooMany(f64),
}

/// Parses a positive number of seconds.
pub(crate) fn parse_seconds(text: &str) -> Result<Duration, SecondsError> {
    let seconds: f64 = text.trim().parse().map_err(|_| SecondsError::NotPositive)?;
    match Duration::try_from_secs_f64(seconds) {
        Ok(duration) if !duration.is_zero() => Ok(duration),
        Err(_) if seconds > 0.0 => Err(SecondsError::TooMany(seconds)),
        _ => Err(SecondsError::NotPositive),
    }
}
