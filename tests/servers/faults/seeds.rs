//! Seeds of the random choices of faults and clients.

use rand::SeedableRng;
use rand::rngs::StdRng;

/// `AGENCYSH_FAULTS_SEED`, or a random number.
fn first_seed() -> u64 {
    match std::env::var("AGENCYSH_FAULTS_SEED") {
        Ok(text) => text.parse().expect("AGENCYSH_FAULTS_SEED is a number"),
        Err(_) => u64::from(rand::random::<u32>()),
    }
}

/// `AGENCYSH_FAULTS_ROUNDS`, or 1.
fn rounds() -> u64 {
    match std::env::var("AGENCYSH_FAULTS_ROUNDS") {
        Ok(text) => text.parse().expect("AGENCYSH_FAULTS_ROUNDS is a number"),
        Err(_) => 1,
    }
}

/// Returns one seed per round.
pub fn seeds() -> impl Iterator<Item = u64> {
    let first = first_seed();
    (0..rounds()).map(move |round| first.wrapping_add(round))
}

/// Returns a generator for a seed. Each thread uses its own stream, so that its choices are reproducible.
pub fn rng(seed: u64, stream: u64) -> StdRng {
    StdRng::seed_from_u64(seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) ^ stream)
}
