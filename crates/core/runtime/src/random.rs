//! The random generator of a run; cryptographically secure unless seeded.

use std::sync::{Mutex, OnceLock};

use rand::rngs::{StdRng, SysRng};
use rand::{Rng, SeedableRng};

use crate::kinds;
use crate::prelude::*;

/// Random generator of a run.
#[derive(Default)]
pub(super) struct RandomSource {
    stream: Mutex<RandomStream>,
    /// The first seed that a script has read or drawn numbers from.
    used_seed: OnceLock<u64>,
    /// The result of [`current_seed`] while there is no seed. Callers such as the background writer need a number to
    /// seed their own generators even then. It is chosen once, so that all calls agree, and never seeds `stream`, which
    /// has to stay unpredictable.
    substitute_seed: OnceLock<u64>,
}

/// A sequence of random numbers.
#[derive(Default)]
pub(crate) struct RandomStream {
    /// Without a seed, the system's random source is used.
    seed: Option<u64>,
    /// Distinguishes the streams of one seed; see [`with_named_stream`].
    name_hash: u64,
    /// The number of streams that have been [split](split_stream) off.
    splits: u64,
    /// Created on first use.
    generator: Option<StdRng>,
}

impl RandomSource {
    /// Makes all later numbers reproducible.
    pub(super) fn seed(&self, seed: u64) {
        *lock(&self.stream) = RandomStream {
            seed: Some(seed),
            ..RandomStream::default()
        };
    }

    /// Returns the seed of a stream, and records that the run depends on it.
    fn use_seed(&self, stream: &RandomStream) -> Option<u64> {
        let seed = stream.seed?;
        self.used_seed.get_or_init(|| seed);
        Some(seed)
    }
}

/// Makes all later numbers of a run reproducible.
pub fn seed_generator(run: &Run, seed: u64) {
    run.random.seed(seed);
}

/// Returns the seed of a run. A run without one gets a random number, which does not seed its generator.
pub fn current_seed(run: &Run) -> u64 {
    let seed = run.random.use_seed(&lock(&run.random.stream));
    seed.unwrap_or_else(|| *run.random.substitute_seed.get_or_init(agencysh_control::random_seed))
}

/// The first seed that the run has read or drawn numbers from, if there is one.
pub fn used_seed(run: &Run) -> Option<u64> {
    run.random.used_seed.get().copied()
}

/// Calls `work` with random numbers that depend only on the current seed and on `name`. Afterwards, the run's numbers
/// continue as if `work` had drawn none.
pub fn with_named_stream<T>(run: &Run, name: &str, work: impl FnOnce() -> T) -> T {
    let outer = std::mem::take(&mut *lock(&run.random.stream));
    *lock(&run.random.stream) = RandomStream {
        seed: outer.seed,
        name_hash: name.bytes().map(u64::from).fold(outer.name_hash, mix),
        ..RandomStream::default()
    };

    let result = work();
    *lock(&run.random.stream) = outer;
    result
}

/// Returns the stream for a new task. It depends only on the current one and on the number of earlier tasks.
pub(crate) fn split_stream(run: &Run) -> RandomStream {
    let mut outer = lock(&run.random.stream);
    outer.splits += 1;
    RandomStream {
        seed: outer.seed,
        // The seed is combined with the hash by XOR. Without the last step, task 1 would have the numbers that task 2
        // has with a nearby seed.
        name_hash: mix(mix(outer.name_hash, outer.splits), 0),
        ..RandomStream::default()
    }
}

/// Exchanges the stream of the run with that of a task.
pub(crate) fn swap_stream(run: &Run, stream: &mut RandomStream) {
    std::mem::swap(&mut *lock(&run.random.stream), stream);
}

/// The hashers of `std` may change between versions of Rust, so the generator itself mixes a part into a hash.
fn mix(hash: u64, part: u64) -> u64 {
    StdRng::seed_from_u64(hash).next_u64() ^ part
}

/// Calls `draw` with the generator of the run.
pub fn with_generator<T>(run: &Run, draw: impl FnOnce(&mut StdRng) -> T) -> Result<T> {
    let mut stream = lock(&run.random.stream);
    let seed = run.random.use_seed(&stream).map(|seed| seed ^ stream.name_hash);
    match (&mut stream.generator, seed) {
        (Some(generator), _) => Ok(draw(generator)),
        (unset, Some(seed)) => Ok(draw(unset.insert(StdRng::seed_from_u64(seed)))),
        (unset, None) => Ok(draw(unset.insert(system_generator()?))),
    }
}

/// Creates a generator that is seeded by the operating system.
fn system_generator() -> Result<StdRng> {
    StdRng::try_from_rng(&mut SysRng).map_err(|error| {
        let message = format!("the system's random source failed: {error}");
        NativeError::internal(kinds::RANDOM_UNAVAILABLE, message)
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
