//! The random generators for faults and clients.

use rand::SeedableRng;
use rand::rngs::StdRng;

/// Returns a generator for a seed. Each client uses its own stream, so that its choices are reproducible.
pub fn rng(seed: u64, stream: u64) -> StdRng {
    // The multiplier spreads consecutive seeds, so that their streams do not coincide.
    StdRng::seed_from_u64(seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) ^ stream)
}
