//! The seeds for faults and clients. `AGENCYSH_FAULTS_SEED` is the first one, and `AGENCYSH_FAULTS_ROUNDS` their
//! number.

use rand::SeedableRng;
use rand::rngs::StdRng;

fn variable(name: &str) -> Option<u64> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name} must be a number")))
}

fn seeds_from(first: u64, rounds: u64) -> impl Iterator<Item = u64> {
    let first = variable("AGENCYSH_FAULTS_SEED").unwrap_or(first);
    let rounds = variable("AGENCYSH_FAULTS_ROUNDS").unwrap_or(rounds);
    (0..rounds).map(move |round| first.wrapping_add(round))
}

/// For processes; by default one random seed.
pub fn seeds() -> impl Iterator<Item = u64> {
    seeds_from(u64::from(rand::random::<u32>()), 1)
}

/// For simulations; by default the first ones, so that the test has the same result each time.
pub fn fixed(rounds: u64) -> impl Iterator<Item = u64> {
    seeds_from(1, rounds)
}

/// Returns a generator for a seed. Each client uses its own stream, so that its choices are reproducible.
pub fn rng(seed: u64, stream: u64) -> StdRng {
    // The multiplier spreads consecutive seeds, so that their streams do not coincide.
    StdRng::seed_from_u64(seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) ^ stream)
}
