//! The seed, which scripts share with a simulated target.

use std::sync::{Arc, Mutex};

use agencysh_control::{long_random_seed, random_seed};
use agencysh_runtime::lock;

use super::ConnectionArgs;

impl ConnectionArgs {
    /// The seed of scripts, and of the simulation that --simulated selects.
    pub(crate) fn script_seed(&self) -> u64 {
        // Runs on real servers rely on random names being unique, which a seed that is easy to type would not ensure.
        let choose: fn() -> u64 = if self.simulated.is_some() {
            random_seed
        } else {
            long_random_seed
        };
        self.seed.unwrap_or_else(|| *self.chosen_seed.get_or_init(choose))
    }

    /// Records whether a script, which may have ended with an `error`, has depended on [`Self::script_seed`].
    pub(crate) fn record_seed_use(&self, host: &crate::host::Host, error: Option<&crate::host::HostError>) {
        let seed = self.script_seed();
        // A script may generate code from random numbers, and then even a syntax error depends on the seed.
        let has_drawn = host.has_drawn_from(seed);

        if !has_drawn && error.is_some_and(|error| error.error.is_source_error()) {
            *lock(&self.used_seed) = None;
        } else if has_drawn || host.is_simulated_with(seed) {
            *lock(&self.used_seed) = Some(seed);
        }
    }

    /// The seed that a failure has to name. A simulation has it from the start, and other runs once they have used it.
    pub(crate) fn used_seed(&self) -> Arc<Mutex<Option<u64>>> {
        if self.simulated.is_some() {
            *lock(&self.used_seed) = Some(self.script_seed());
        }
        Arc::clone(&self.used_seed)
    }
}
