//! The surroundings of a run: the clock, the randomness and the network of the system, or those of a simulation.

use std::any::Any;
use std::io;
use std::panic::resume_unwind;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use ureq::http;

use crate::client::BoxFuture;
use crate::http::HttpError;
use crate::{AsyncTransport, Deadline};

/// Creates the task of a client, given the clock and network of its simulation.
pub type SimulatedClient = Box<dyn FnOnce(Arc<dyn AsyncTransport>) -> BoxFuture<'static, ()>>;

/// Servers in virtual time, as a client sees them. The clock advances only during the methods that wait.
pub trait Simulation: Any + Send + Sync {
    /// The number that determines everything that happens.
    fn seed(&self) -> u64;

    /// Monotonic time.
    fn now(&self) -> Instant;

    /// Wall-clock time.
    fn system_now(&self) -> SystemTime;

    /// The next random number.
    fn random(&self) -> u64;

    /// Lets the servers run for `duration`, or until the run of `deadline` must end.
    fn sleep(&self, duration: Duration, deadline: &Deadline);

    /// Sends a request to a simulated server and lets the servers run until it responds.
    ///
    /// # Errors
    /// [`HttpError::OutsideSimulation`] for other servers, and the errors of a real network.
    fn send(
        &self,
        request: http::Request<Vec<u8>>,
        timeout: Duration,
        deadline: &Deadline,
    ) -> Result<http::Response<Vec<u8>>, HttpError>;

    /// Starts a client that runs beside the caller, whenever that lets time pass.
    ///
    /// # Errors
    /// The simulation has no tasks, like a mock that only responds to requests.
    fn spawn_client(&self, _client: SimulatedClient) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

/// A seed for a new simulation, which is short enough to be typed.
pub fn random_seed() -> u64 {
    rand::random_range(0..1_000_000)
}

/// Clock, randomness and network of a run; by default those of the system. Every [`Deadline`] has one, and all waits
/// and requests under that deadline take place in it.
#[derive(Clone, Default, derive_more::Debug)]
#[debug("Environment(seed: {:?})", self.simulation().map(|simulation| simulation.seed()))]
pub struct Environment(Option<Arc<dyn Simulation>>);

impl Environment {
    /// The environment in a simulation.
    pub fn simulated(simulation: Arc<dyn Simulation>) -> Self {
        Self(Some(simulation))
    }

    /// The simulation, unless this is the environment of the system.
    pub fn simulation(&self) -> Option<&Arc<dyn Simulation>> {
        self.0.as_ref()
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

    /// Calls `work` for all items, each on its own thread; in a simulation one after the other, because the order of
    /// threads cannot be repeated.
    pub fn map_concurrently<T: Send, R: Send>(
        &self,
        items: impl IntoIterator<Item = T>,
        work: impl Fn(T) -> R + Sync,
    ) -> Vec<R> {
        if self.simulation().is_some() {
            return items.into_iter().map(work).collect();
        }

        std::thread::scope(|scope| {
            // collected, so that all threads run before the first one is joined
            let threads: Vec<_> = items.into_iter().map(|item| scope.spawn(|| work(item))).collect();
            let results = threads.into_iter().map(|thread| thread.join());
            results
                .map(|result| result.unwrap_or_else(|panic| resume_unwind(panic)))
                .collect()
        })
    }
}

#[cfg(test)]
impl Environment {
    /// Virtual time without servers.
    pub(crate) fn virtual_time() -> Self {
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

            fn sleep(&self, duration: Duration, _: &Deadline) {
                *agencysh_os::lock(&self.0) += duration;
            }

            fn send(
                &self,
                request: http::Request<Vec<u8>>,
                _: Duration,
                _: &Deadline,
            ) -> Result<http::Response<Vec<u8>>, HttpError> {
                Err(HttpError::OutsideSimulation {
                    endpoint: request.uri().to_string(),
                })
            }
        }

        Self::simulated(Arc::new(VirtualTime(Instant::now().into())))
    }
}
