//! The environment of a run: its clock, randomness and network, which are either real or simulated.

use std::any::Any;
use std::panic::resume_unwind;
use std::sync::{Arc, Mutex};
use std::thread::Builder;
use std::time::{Duration, Instant, SystemTime};

use agencysh_os::fiber::{self, Clock, THREAD_POLL_INTERVAL};
use agencysh_os::lock;

use crate::{RunControl, Task, helper_thread};

/// The clock and the randomness of a simulation. The clock advances only during the methods that wait.
pub trait Simulation: Any + Send + Sync {
    /// The number that determines everything that happens.
    fn seed(&self) -> u64;

    /// Monotonic time.
    fn now(&self) -> Instant;

    /// Wall-clock time.
    fn system_now(&self) -> SystemTime;

    /// The next random number.
    fn random(&self) -> u64;

    /// Lets the servers run for `duration`, or until the run of `control` must end.
    fn sleep(&self, duration: Duration, control: &RunControl);

    /// Lets the servers run until the wait of a fiber is over, or until the run of `control` must end. A simulation
    /// whose waits never [switch](fiber) has nothing to do here.
    fn run_until_wake(&self, _control: &RunControl) {}
}

/// A seed for a new simulation or test run. The seed is short enough to type.
///
/// The tests of agencysh replace it through `AGENCYSH_TEST_SEED`, so that they draw the same cases every time. Unlike
/// a seed that the user gives, that changes nothing else, and a variable also reaches the programs that they start.
pub fn random_seed() -> u64 {
    let fixed = std::env::var("AGENCYSH_TEST_SEED").unwrap_or_default();
    fixed.parse().unwrap_or_else(|_| rand::random_range(0..1_000_000))
}

/// A seed that no other run is likely to get. It fits the integers of scripts.
pub fn long_random_seed() -> u64 {
    rand::random::<u64>() >> 1
}

/// The clock, randomness and network of a run. By default, the operating system provides them. Every [`RunControl`] has
/// one, and all waits and requests of that run take place in it.
#[derive(Clone, Default, derive_more::Debug)]
#[debug("Environment(seed: {:?})", self.simulation().map(|simulation| simulation.seed()))]
pub struct Environment(Option<Simulated>);

#[derive(Clone)]
struct Simulated {
    simulation: Arc<dyn Simulation>,
    /// Only the HTTP client knows its type.
    network: Arc<dyn Any + Send + Sync>,
}

impl Environment {
    /// The environment in a simulation. Most callers want `agencysh_client::simulation::environment`, which supplies
    /// the `network`.
    pub fn simulated(simulation: Arc<dyn Simulation>, network: impl Any + Send + Sync) -> Self {
        let network = Arc::new(network);
        Self(Some(Simulated { simulation, network }))
    }

    /// The simulation, unless this is the environment of the system.
    pub fn simulation(&self) -> Option<&Arc<dyn Simulation>> {
        Some(&self.0.as_ref()?.simulation)
    }

    /// The network of the simulation, if it has this type.
    pub fn network<T: Any>(&self) -> Option<&T> {
        self.0.as_ref()?.network.downcast_ref()
    }

    /// The clock on which its waits take place.
    pub fn clock(&self) -> Clock {
        let address = |simulation: &Arc<dyn Simulation>| Arc::as_ptr(simulation).addr();
        self.simulation().map(address).map_or(Clock::Real, Clock::Simulated)
    }

    /// Monotonic time.
    pub fn now(&self) -> Instant {
        self.simulation()
            .map_or_else(Instant::now, |simulation| simulation.now())
    }

    /// Time that has passed since an earlier [`Self::now`].
    pub fn since(&self, earlier: Instant) -> Duration {
        self.now().saturating_duration_since(earlier)
    }

    /// Wall-clock time.
    pub fn system_now(&self) -> SystemTime {
        self.simulation()
            .map_or_else(SystemTime::now, |simulation| simulation.system_now())
    }

    /// A random number; in a simulation, it follows from the seed.
    pub fn random(&self) -> u64 {
        self.simulation()
            .map_or_else(rand::random, |simulation| simulation.random())
    }

    /// Calls `work` for all items, each on its own thread. In a simulation the calls run one after the other, because
    /// the order of threads is not reproducible. So do those for which the system allows no further thread.
    pub fn map_concurrently<T: Send, R: Send>(
        &self,
        items: impl IntoIterator<Item = T>,
        work: impl Fn(T) -> R + Sync,
    ) -> Vec<R> {
        if self.simulation().is_some() {
            return items.into_iter().map(work).collect();
        }

        // Credentials, cancel tokens and the task belong to a thread, so each new one takes over those of the caller.
        let credentials = agencysh_logging::credentials::Credentials::current();
        let inherit_tokens = crate::cancel::inherit_tokens();
        let items = Vec::from_iter(items);
        let become_helper = helper_thread::inherit(items.len() > 1);
        let task = Task::current();
        // An item is shared with its thread, so that it can be taken back if that does not start.
        let items = Vec::from_iter(items.into_iter().map(|item| Mutex::new(Some(item))));
        let work_on = |item: &Mutex<Option<T>>| {
            let item = lock(item).take();
            work(item.expect("each item is taken once"))
        };
        let help_with = |item| {
            inherit_tokens();
            become_helper();
            Task::replace_current(task.clone());
            let _secrets = credentials.enter();
            work_on(item)
        };

        std::thread::scope(|scope| {
            // The threads are collected, so that all of them run before the first one is joined.
            let help_with = &help_with;
            let start = |item| Builder::new().spawn_scoped(scope, move || help_with(item));
            let threads = Vec::from_iter(items.iter().map(start));
            while fiber::can_switch(Clock::Real) && !threads.iter().flatten().all(|thread| thread.is_finished()) {
                fiber::sleep(THREAD_POLL_INTERVAL);
            }

            let results = threads.into_iter().zip(&items).map(|(thread, item)| match thread {
                Ok(thread) => thread.join().unwrap_or_else(|panic| resume_unwind(panic)),
                Err(_) => work_on(item),
            });
            results.collect()
        })
    }

    /// Calls `work`, whose waits cannot switch, such as those under a lock. If other tasks could run meanwhile, it gets
    /// a thread of its own.
    pub fn unblock<R: Send>(&self, work: impl FnOnce() -> R + Send) -> R {
        if !fiber::can_switch(Clock::Real) {
            return work();
        }
        self.map_concurrently([work], |work| work()).swap_remove(0)
    }
}

impl Environment {
    /// Virtual time without servers, for tests that send no requests.
    pub fn virtual_time() -> Self {
        struct VirtualTime(std::sync::Mutex<Instant>);

        impl Simulation for VirtualTime {
            fn seed(&self) -> u64 {
                0
            }

            fn now(&self) -> Instant {
                *agencysh_os::lock(&self.0)
            }

            fn system_now(&self) -> SystemTime {
                SystemTime::UNIX_EPOCH
            }

            fn random(&self) -> u64 {
                0
            }

            fn sleep(&self, duration: Duration, _: &RunControl) {
                *agencysh_os::lock(&self.0) += duration;
            }
        }

        Self::simulated(Arc::new(VirtualTime(Instant::now().into())), ())
    }
}
