//! Functions that benchmarks share.

#![allow(dead_code, clippy::unwrap_used, reason = "no benchmark uses all of them; they panic")]

use std::time::Instant;

/// The first argument that is a number, or `default`.
pub(crate) fn number_argument(default: usize) -> usize {
    std::env::args()
        .skip(1)
        .find_map(|argument| argument.parse().ok())
        .unwrap_or(default)
}

/// Seconds that `work` takes, without the drop of its result.
pub(crate) fn seconds<T>(work: impl FnOnce() -> T) -> f64 {
    let start = Instant::now();
    let _result = std::hint::black_box(work());
    start.elapsed().as_secs_f64()
}

/// Results of `measure`, which gets the number of the round, in ascending order.
pub(crate) fn sorted(rounds: usize, measure: impl FnMut(usize) -> f64) -> Vec<f64> {
    let mut values: Vec<f64> = (0..rounds).map(measure).collect();
    values.sort_by(f64::total_cmp);
    values
}

/// Sorts the values; 0 without any.
pub(crate) fn median(values: &mut [f64]) -> f64 {
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(0.0)
}
