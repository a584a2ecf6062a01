//! The random generator of a run; cryptographically secure unless seeded.

use std::sync::Mutex;

use rand::rngs::{StdRng, SysRng};
use rand::{Rng, SeedableRng};

use crate::prelude::*;

/// Random generator of a run.
#[derive(Default)]
pub(super) struct RandomSource {
    /// Created on first use from the system's random source, or by `seed`.
    generator: Mutex<Option<StdRng>>,
    /// The latest seed that was given, or the one that [`current_seed`] has chosen.
    seed: Mutex<Option<u64>>,
}

impl RandomSource {
    /// Makes all later numbers reproducible.
    pub(super) fn seed(&self, seed: u64) {
        *lock(&self.generator) = Some(StdRng::seed_from_u64(seed));
        *lock(&self.seed) = Some(seed);
    }
}

/// Makes all later numbers of a run reproducible.
pub fn seed_generator(run: &Run, seed: u64) {
    run.random.seed(seed);
}

/// Returns the seed of a run. A run without one gets a random number, which does not seed its generator.
pub fn current_seed(run: &Run) -> u64 {
    *lock(&run.random.seed).get_or_insert_with(agencysh_control::random_seed)
}

/// Calls `draw` with the generator of the run.
pub fn with_generator<T>(run: &Run, draw: impl FnOnce(&mut StdRng) -> T) -> Result<T> {
    let mut generator = lock(&run.random.generator);
    match &mut *generator {
        Some(generator) => Ok(draw(generator)),
        unset => Ok(draw(unset.insert(system_generator()?))),
    }
}

/// Creates a generator that is seeded by the operating system.
fn system_generator() -> Result<StdRng> {
    StdRng::try_from_rng(&mut SysRng).map_err(|error| {
        let message = format!("the system's random source failed: {error}");
        NativeError::internal("random.unavailable", message)
    })
}

/// Creates a generator that `random::seed` does not affect. It is unpredictable, unless the run is simulated.
pub fn secure_generator(run: &Run) -> Result<StdRng> {
    match run.control.environment().simulation() {
        Some(simulation) => Ok(StdRng::seed_from_u64(simulation.random())),
        None => system_generator(),
    }
}

/// Returns bytes from [`secure_generator`].
pub fn secure_bytes(run: &Run, length: usize) -> Result<Vec<u8>> {
    let mut bytes = vec![0; length];
    secure_generator(run)?.fill_bytes(&mut bytes);
    Ok(bytes)
}
