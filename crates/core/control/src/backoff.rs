//! The policy for the pauses between attempts.

use std::time::Duration;

/// A shorter pause would not advance the clock of a simulation, so that a wait would never time out.
const MIN_PAUSE: Duration = Duration::from_millis(1);

/// Exponential backoff with an upper bound. The agency client and all waits of a run use the same policy.
///
/// The jitter is the "equal jitter" of Marc Brooker's *Exponential Backoff And Jitter* (2015). No pause is shorter than
/// a millisecond.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Backoff {
    /// The first pause; 10 ms by default.
    pub initial: Duration,
    /// Each pause is this many times as long as the one before; 2 by default.
    pub factor: f64,
    /// The longest pause; 500 ms by default, which is about half as long as an election.
    pub max: Duration,
    /// Whether each pause is shortened at random by up to a half; true by default. A simulation repeats the jitter.
    pub jitter: bool,
}

impl Default for Backoff {
    fn default() -> Self {
        Self {
            initial: Duration::from_millis(10),
            factor: 2.0,
            max: Duration::from_millis(500),
            jitter: true,
        }
    }
}

impl Backoff {
    /// Returns the pause that follows `retries` earlier ones. `random` is drawn evenly from all values of its type.
    pub fn pause(&self, retries: u32, random: u64) -> Duration {
        let seconds = self.initial.as_secs_f64() * self.factor.powf(retries.into());
        // After many retries the product no longer fits a `Duration`, which also means the longest pause.
        let full = Duration::try_from_secs_f64(seconds).map_or(self.max, |pause| pause.min(self.max));

        if !self.jitter {
            return full.max(MIN_PAUSE);
        }

        let fraction = random as f64 / u64::MAX as f64;
        let jitter = full.mul_f64(fraction / 2.0);
        full.saturating_sub(jitter).max(MIN_PAUSE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_a_maximum_minus_jitter_of_up_to_a_half() {
        let backoff = Backoff::default();
        assert_eq!(backoff.pause(0, 0), Duration::from_millis(10));
        assert_eq!(backoff.pause(3, 0), Duration::from_millis(80));
        assert_eq!(backoff.pause(3, u64::MAX), Duration::from_millis(40));
        assert_eq!(backoff.pause(u32::MAX, 0), backoff.max);
    }

    #[test]
    fn an_absurd_policy_still_pauses() {
        for factor in [f64::NAN, f64::INFINITY, -1.0, 0.0] {
            let backoff = Backoff {
                factor,
                max: Duration::MAX,
                ..Backoff::default()
            };
            assert!(backoff.pause(3, u64::MAX) >= MIN_PAUSE);
        }
    }
}
