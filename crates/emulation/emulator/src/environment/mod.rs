//! Everything that a server takes from its surroundings: tasks, clock, randomness, network and disk.
//!
//! Server code calls the functions of this module, and tokio's timers, and so runs unchanged in three places:
//!
//! | Place | Tasks | Clock, randomness | Network |
//! |---|---|---|---|
//! | a process of its own | tokio's | the system's | TCP |
//! | [`Environment::embedded`] | in a `ServerNode`, on several threads | the system's | loopback TCP, with faults |
//! | [`Environment::simulated`] | in a `ServerNode`, on one thread | virtual, seeded | channels, with faults |
//!
//! Like tokio's runtime, the current environment is implicit in the running task. This crate's `clippy.toml` forbids
//! the calls that would bypass this module.
//!
//! * `node`: the tasks of one server, which can be suspended and killed together
//! * `network`: faults, and the ports of a simulation
//! * `disk`: the data that a server in this process keeps over a restart
//! * `elections`: a record of the agents' candidacies
//! * `simulation`: the thread and the clock of a simulation

#![allow(clippy::disallowed_methods, reason = "this module is the way to the system")]

mod disk;
mod elections;
mod network;
mod node;
mod simulation;

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError, SendError};
use std::time::{Duration, SystemTime};

use agencysh_control::{RunControl, Stop};
use agencysh_model::Candidacy;
use agencysh_os::detached::spawn_detached;
use agencysh_os::port_reservation::{PortReservation, loopback};
use agencysh_os::{POLL_INTERVAL, fiber};
use nix::sys::signal::{Signal, raise};
use rand::SeedableRng;
use rand::rngs::StdRng;
use tokio::runtime::{Handle, Runtime};
use tokio::task::{AbortHandle, JoinHandle, JoinSet};

use crate::web::{Listener, LogControl};
use simulation::World;

pub use disk::EmulatedDisk;
pub(crate) use elections::ElectionRecord;
pub use network::{Address, Network};
pub(crate) use network::{Delivery, Ports, SimulatedError, deliver, transmit};
pub(crate) use node::ServerNode;
pub use simulation::Simulation;
#[cfg(test)]
pub(crate) use simulation::simulate;

/// In a simulation, a message or a synced write takes between 1 and this many milliseconds.
const MAX_LATENCY_MILLIS: u64 = 3;

/// Wall-clock time. Monotonic time comes from [`tokio::time::Instant`].
pub(crate) fn system_now() -> SystemTime {
    with_world(World::system_now).unwrap_or_else(SystemTime::now)
}

/// A new random generator.
pub(crate) fn rng() -> StdRng {
    let simulated = with_world(|world| StdRng::seed_from_u64(world.random()));
    simulated.unwrap_or_else(|| StdRng::from_rng(&mut rand::rng()))
}

pub(crate) fn random() -> u64 {
    with_world(World::random).unwrap_or_else(rand::random)
}

pub(crate) fn uuid() -> uuid::Uuid {
    let random = u128::from(random()) << 64 | u128::from(random());
    uuid::Builder::from_random_bytes(random.to_le_bytes()).into_uuid()
}

/// Returns whether this task belongs to a simulation.
pub(crate) fn is_simulated() -> bool {
    with_world(|_| ()).is_some()
}

/// Waits for the simulated duration of a message or a synced write. Does nothing outside a simulation.
pub(crate) async fn latency() {
    if is_simulated() {
        tokio::time::sleep(Duration::from_millis(1 + random() % MAX_LATENCY_MILLIS)).await;
    }
}

/// Reads the simulation of the running task; `None` outside of one.
fn with_world<T>(read: impl FnOnce(&World) -> T) -> Option<T> {
    ServerNode::with_current(|node| node.environment().world.as_deref().map(read)).flatten()
}

/// Calls `write` with the log of the current server, unless that has a process of its own.
pub(crate) fn with_own_log(write: impl FnOnce(&LogControl)) {
    ServerNode::with_current(|node| node.log.get().map(write));
}

/// Set in a process that runs a single server, like `arangod`.
static IS_SERVER_PROCESS: AtomicBool = AtomicBool::new(false);

/// Declares that this process exists for one server, so that [`crash`] may end it.
pub(crate) fn dedicate_process() {
    IS_SERVER_PROCESS.store(true, Ordering::Relaxed);
}

/// Ends the current server at once, as by SIGKILL. Returns only if it has neither a node nor a process of its own.
pub(crate) async fn crash() {
    if let Some(node) = ServerNode::current() {
        node.kill_itself();
    } else {
        if !IS_SERVER_PROCESS.load(Ordering::Relaxed) {
            return;
        }
        let Ok(()) = raise(Signal::SIGKILL) else { return };
    }
    // The caller must not continue, so block until its task is dropped.
    std::future::pending::<()>().await;
}

/// Starts a task of the current server.
pub(crate) fn spawn<T: Send + 'static>(task: impl Future<Output = T> + Send + 'static) -> JoinHandle<T> {
    match ServerNode::current() {
        Some(node) => node.spawn(task),
        None => tokio::spawn(boxed(task)),
    }
}

/// As [`spawn`], as a member of a set.
pub(crate) fn spawn_in<T: Send + 'static>(
    set: &mut JoinSet<T>,
    task: impl Future<Output = T> + Send + 'static,
) -> AbortHandle {
    match ServerNode::current() {
        Some(node) => node.spawn_in(set, task),
        None => set.spawn(boxed(task)),
    }
}

/// Starts work that blocks or computes for long. In a simulation it takes no time, so that it needs no thread.
pub(crate) fn spawn_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
    if is_simulated() {
        return spawn(async { work() });
    }

    // The work may log.
    let node = ServerNode::current();
    tokio::task::spawn_blocking(move || match node {
        Some(node) => node.enter(work),
        None => work(),
    })
}

/// Starts hyper's tasks as tasks of the current server.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Executor;

impl<F: Future<Output: Send> + Send + 'static> hyper::rt::Executor<F> for Executor {
    fn execute(&self, task: F) {
        spawn(task);
    }
}

/// The environment that the in-process servers of one cluster run in. Clones share it.
#[derive(Clone, derive_more::Debug)]
#[debug("Environment(simulated: {})", self.world.is_some())]
pub struct Environment {
    runtime: Handle,
    network: Network,
    elections: ElectionRecord,
    /// The clock, randomness and ports of a simulation; `None` in an embedded environment.
    world: Option<Arc<World>>,
}

impl Environment {
    /// Creates an environment with real time and loopback ports, which runs on its own threads.
    ///
    /// # Errors
    /// The threads cannot be started.
    pub fn embedded() -> io::Result<EnvironmentDriver> {
        agencysh_os::open_files::raise_limit();
        let runtime = crate::runtime("embedded-servers", crate::WORKER_THREADS)?;
        let environment = Self {
            runtime: runtime.handle().clone(),
            network: Network::default(),
            elections: ElectionRecord::default(),
            world: None,
        };
        Ok(EnvironmentDriver {
            environment,
            threads: Threads::Own(Some(runtime)),
        })
    }

    /// Creates an environment within a simulation, with its own set of network faults.
    pub fn simulated(simulation: Arc<Simulation>) -> EnvironmentDriver {
        EnvironmentDriver {
            environment: simulation.environment(),
            threads: Threads::Simulation(simulation),
        }
    }

    /// The network faults between the servers.
    pub fn network(&self) -> &Network {
        &self.network
    }

    /// The latest attempts of agents to become the leader, the oldest first.
    pub fn candidacies(&self) -> Vec<Candidacy> {
        self.elections.candidacies()
    }

    /// Reserves an address for a server.
    ///
    /// # Errors
    /// There is no free port.
    pub fn reserve_address(&self) -> io::Result<Address> {
        if let Some(world) = &self.world {
            return world.ports.reserve();
        }

        let reservation = PortReservation::any()?;
        let endpoint = format!("tcp://{}", loopback(reservation.port()));
        Ok(Address {
            port: reservation.port(),
            endpoint,
            reservation: Some(Arc::new(reservation)),
        })
    }

    /// Listens on a reserved address. Must be called by a task of this environment.
    pub(crate) fn listen(&self, address: &Address) -> io::Result<Listener> {
        match (&self.world, &address.reservation) {
            (Some(world), _) => Ok(Listener::Simulated(world.ports.listen(address.port))),
            (None, Some(port)) => tokio::net::TcpListener::from_std(port.listen()?).map(Listener::Tcp),
            (None, None) => Err(io::ErrorKind::AddrNotAvailable.into()),
        }
    }
}

/// An [`Environment`] with the threads that run it. They end when it is dropped.
#[derive(Debug)]
pub struct EnvironmentDriver {
    environment: Environment,
    threads: Threads,
}

#[derive(Debug)]
enum Threads {
    /// `None` only while it is dropped.
    Own(Option<Runtime>),
    Simulation(Arc<Simulation>),
}

impl EnvironmentDriver {
    /// The environment.
    pub fn environment(&self) -> &Environment {
        &self.environment
    }

    /// Runs a task that belongs to no server, and blocks until it has ended; can be called within another runtime.
    ///
    /// # Errors
    /// `control` stops the run. The task continues without a caller, so that it does not leave its work half done.
    pub fn run<T: Send + 'static>(
        &self,
        task: impl Future<Output = T> + Send + 'static,
        control: &RunControl,
    ) -> Result<T, Stop> {
        let node = ServerNode::outside(self.environment.clone());
        let (sender, result) = mpsc::channel();
        // Sending fails only if the caller has stopped waiting.
        let task = node.spawn(async move { drop(sender.send(task.await)) });

        // A simulation runs only while it is driven.
        if let Threads::Simulation(simulation) = &self.threads {
            simulation.drive(async { drop(task.await) }, control)?;
        }
        receive(&result, control)
    }
}

impl Drop for EnvironmentDriver {
    /// Does not block, so that the driver can be dropped within another runtime: another thread joins the runtime's
    /// threads. `shutdown_background` would detach them while they end, which can crash: see [`spawn_detached`].
    fn drop(&mut self) {
        let Threads::Own(runtime) = &mut self.threads else {
            return;
        };

        let (sender, receiver) = mpsc::channel();
        let _ = spawn_detached("embedded-shutdown", move || drop(receiver.recv()));
        // If that thread failed to start, the failed send returns the runtime.
        if let Err(SendError(Some(runtime))) = sender.send(runtime.take()) {
            runtime.shutdown_background();
        }
    }
}

/// Waits for the result of another thread.
fn receive<T>(result: &mpsc::Receiver<T>, control: &RunControl) -> Result<T, Stop> {
    loop {
        match fiber::recv_timeout(result, POLL_INTERVAL) {
            Ok(result) => return Ok(result),
            Err(RecvTimeoutError::Timeout) => control.check_run()?,
            // The other thread has panicked, and has reported that.
            Err(RecvTimeoutError::Disconnected) => return Err(Stop::Interrupted),
        }
    }
}

/// Erases the type of a task. Tokio compiles several hundred functions for each type that is spawned.
pub(crate) fn boxed<T>(task: impl Future<Output = T> + Send + 'static) -> Pin<Box<dyn Future<Output = T> + Send>> {
    Box::pin(task)
}
