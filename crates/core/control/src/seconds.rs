//! Time limits that are given as numbers.

use std::time::Duration;

/// Converts a time limit that a program in another language has given in seconds.
///
/// # Errors
/// Fails unless the value is finite and above 0. The message starts with `setting`.
pub fn positive_seconds(setting: &str, value: f64) -> Result<Duration, String> {
    match Duration::try_from_secs_f64(value) {
        Ok(duration) if !duration.is_zero() => Ok(duration),
        _ => Err(format!("{setting}: {value} is not a number of seconds above 0")),
    }
}

/// The seconds of a duration for a message, with at most three decimals.
pub fn rounded_seconds(duration: &Duration) -> f64 {
    (duration.as_secs_f64() * 1000.0).round() / 1000.0
}
