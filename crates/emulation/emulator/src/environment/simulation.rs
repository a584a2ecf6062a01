//! A simulation: one tokio runtime on one thread, whose paused clock jumps to the next timer when all tasks are idle.
//!
//! The runtime runs only while a caller waits for it, so that the speed of a script has no effect on the servers.
//!
//! Requests reach the servers' handlers through channels, without being encoded as HTTP. To keep runs reproducible, no
//! order may come from a hash map or from an unbiased `select!`. openraft 0.9 has one such `select!`, in its backoff,
//! but both branches lead to the same step.
//!
//! We don't use turmoil. It steps a runtime for each host through every millisecond instead of jumping to the next
//! timer, and it cannot suspend a host. With its sockets, the embedded backend would also need separate code for the
//! same faults.

use std::any::Any;
use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, mpsc};
use std::task::{Wake, Waker};
use std::time::{Duration, Instant, SystemTime};

use agencysh_client::AsyncTransport;
use agencysh_client::http::{HttpError, HttpPhase};
use agencysh_client::simulation::{SimulatedClient, SimulatedNetwork};
use agencysh_control::{RunControl, Stop};
use agencysh_os::detached::spawn_detached_with;
use agencysh_os::fiber::{self, Clock, Waiter};
use axum::http;
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::sync::{Notify, oneshot};

use super::network::{Ports, SimulatedError};
use super::{ElectionRecord, Environment, Network, ServerNode, receive};
use crate::web::BoxFuture;
use crate::web::peer_client::PeerClient;
use crate::{STACK_BYTES, lock};

/// Unix time at which every simulation starts, 2025-01-01, so that timestamps are reproducible too.
const START_TIME: Duration = Duration::from_secs(1_735_689_600);

/// The state that the tasks of a simulation share.
pub(super) struct World {
    start: tokio::time::Instant,
    random: Mutex<StdRng>,
    pub(super) next_task: AtomicU64,
    pub(super) wakes: Arc<WakeOrder>,
    pub(super) ports: Ports,
}

impl World {
    pub(super) fn system_now(&self) -> SystemTime {
        SystemTime::UNIX_EPOCH + START_TIME + self.start.elapsed()
    }

    pub(super) fn random(&self) -> u64 {
        lock(&self.random).next_u64()
    }
}

/// Delivers the wake-ups caused by one step of a task, ordered by the numbers of the woken tasks.
///
/// Tokio wakes the receivers of a `watch` channel in a random order, and its generator can be seeded only in builds
/// with `--cfg tokio_unstable`, which a library cannot ask of its users. For the same reason each `select!` is
/// `biased`.
#[derive(Default)]
pub(super) struct WakeOrder {
    /// `Some` during a step.
    woken: Mutex<Option<BTreeMap<u64, Waker>>>,
}

impl WakeOrder {
    pub(super) fn waker(self: &Arc<Self>, task: u64, waker: &Waker) -> Waker {
        Arc::new(OrderedWaker {
            order: Arc::clone(self),
            task,
            waker: waker.clone(),
        })
        .into()
    }

    /// Holds wake-ups back until the result is dropped.
    pub(super) fn collect(&self) -> CollectedWakes<'_> {
        let mut woken = lock(&self.woken);
        if woken.is_some() {
            return CollectedWakes(None);
        }
        *woken = Some(BTreeMap::new());
        CollectedWakes(Some(self))
    }
}

/// Delivers the collected wake-ups when dropped. `None` in a nested step, where the outer step delivers them.
pub(super) struct CollectedWakes<'a>(Option<&'a WakeOrder>);

impl Drop for CollectedWakes<'_> {
    fn drop(&mut self) {
        let Some(order) = self.0 else { return };
        let woken = lock(&order.woken).take();
        woken.unwrap_or_default().into_values().for_each(Waker::wake);
    }
}

/// Wraps tokio's waker of a task. During a step it leaves the wake-up to `WakeOrder`; otherwise it wakes at once.
struct OrderedWaker {
    order: Arc<WakeOrder>,
    task: u64,
    waker: Waker,
}

impl Wake for OrderedWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if let Some(woken) = &mut *lock(&self.order.woken) {
            woken.entry(self.task).or_insert_with(|| self.waker.clone());
            return;
        }
        self.waker.wake_by_ref();
    }
}

/// A caller's request to run the simulation until `until` is ready.
struct Turn {
    until: BoxFuture<'static, ()>,
    /// Closed when the caller gives up.
    is_wanted: oneshot::Receiver<()>,
    ended: mpsc::Sender<()>,
}

impl Turn {
    /// Lets the tasks of `runtime` run, and publishes the virtual time since `start` before the caller goes on.
    fn run(self, runtime: &Runtime, start: tokio::time::Instant, elapsed: &Mutex<Duration>) {
        let Self {
            until,
            is_wanted,
            ended,
        } = self;
        runtime.block_on(async {
            tokio::select! {
                biased;
                () = until => {}
                _ = is_wanted => {}
            }
            *lock(elapsed) = start.elapsed();
        });
        // The caller may have stopped waiting.
        let _ = ended.send(());
    }
}

/// What the thread of a simulation reports once it is ready for turns.
struct StartedRuntime {
    runtime: Handle,
    start: tokio::time::Instant,
}

/// The thread of a simulation: builds the runtime, reports it to `sender`, and runs turns until `queue` is closed.
fn run_turns(
    queue: mpsc::Receiver<Turn>,
    sender: &mpsc::Sender<io::Result<StartedRuntime>>,
    elapsed: &Mutex<Duration>,
) {
    let runtime = match Builder::new_current_thread().enable_time().start_paused(true).build() {
        Ok(runtime) => runtime,
        Err(error) => {
            let _ = sender.send(Err(error));
            return;
        }
    };
    let start = runtime.block_on(async { tokio::time::Instant::now() });
    // Without a receiver the queue is closed, too, and the thread ends.
    let _ = sender.send(Ok(StartedRuntime {
        runtime: runtime.handle().clone(),
        start,
    }));

    for turn in queue {
        turn.run(&runtime, start, elapsed);
    }
}

/// Virtual time, a network in memory and seeded randomness, for any number of clusters and one script. With the same
/// seed, the same calls have the same effects.
///
/// It is the [environment](agencysh_control::Environment) of that script, too.
#[derive(derive_more::Debug)]
#[debug("Simulation(seed: {seed})")]
pub struct Simulation {
    seed: u64,
    runtime: Handle,
    world: Arc<World>,
    /// Virtual time at the end of the last turn.
    elapsed: Arc<Mutex<Duration>>,
    /// The thread ends when this is dropped.
    turns: mpsc::Sender<Turn>,
    /// Notified when the wait of a fiber is over.
    fiber_woken: Arc<Notify>,
}

impl Simulation {
    /// Starts a simulation without servers.
    ///
    /// # Errors
    /// Its thread cannot be started.
    pub fn start(seed: u64) -> io::Result<Arc<Self>> {
        let (turns, queue) = mpsc::channel::<Turn>();
        let (sender, started) = mpsc::channel();
        let elapsed = Arc::<Mutex<Duration>>::default();

        // The simulation has its own thread, because callers may be within another runtime, or have a small stack.
        let published = Arc::clone(&elapsed);
        let thread = std::thread::Builder::new()
            .name("simulation".to_owned())
            .stack_size(STACK_BYTES);
        spawn_detached_with(thread, move || run_turns(queue, &sender, &published))?;

        let StartedRuntime { runtime, start } = started.recv().map_err(io::Error::other)??;
        let world = World {
            start,
            random: Mutex::new(StdRng::seed_from_u64(seed)),
            next_task: AtomicU64::default(),
            wakes: Arc::default(),
            ports: Ports::default(),
        };
        Ok(Arc::new(Self {
            seed,
            runtime,
            world: Arc::new(world),
            elapsed,
            turns,
            fiber_woken: Arc::default(),
        }))
    }

    /// The simulation in which the waits under `control` take place, if there is one.
    pub fn of(control: &RunControl) -> Option<Arc<Self>> {
        let simulation: Arc<dyn Any + Send + Sync> = Arc::clone(control.environment().simulation()?) as _;
        simulation.downcast().ok()
    }

    /// Starts a client that runs concurrently whenever the caller lets time pass. It may use tokio's timers and
    /// channels, and [`Self::transport`]; for the run to be repeatable, its `select!`s have to be `biased`.
    pub fn spawn(&self, client: impl Future<Output = ()> + Send + 'static) {
        ServerNode::outside(self.environment()).spawn(client);
    }

    /// The network for the requests of [such a client](Self::spawn). It also works with an
    /// [`AsyncAgencyClient`](agencysh_client::AsyncAgencyClient).
    pub fn transport(&self) -> Arc<dyn AsyncTransport> {
        Arc::new(PeerClient::simulated())
    }

    pub(super) fn environment(&self) -> Environment {
        Environment {
            runtime: self.runtime.clone(),
            network: Network::default(),
            elections: ElectionRecord::default(),
            world: Some(Arc::clone(&self.world)),
        }
    }

    /// Lets all tasks run until `until` is ready, or until `control` stops the run.
    pub(super) fn drive(
        &self,
        until: impl Future<Output = ()> + Send + 'static,
        control: &RunControl,
    ) -> Result<(), Stop> {
        if let Some(waiter) = Waiter::on(Clock::Simulated(std::ptr::from_ref(self).addr())) {
            return self.switch_until(&waiter, until, control);
        }

        // No other fiber may run while the servers do.
        let _pinned = fiber::pin();
        let (wanted, is_wanted) = oneshot::channel();
        let (ended, has_ended) = mpsc::channel();
        // If the thread has ended, `receive` reports that.
        let _ = self.turns.send(Turn {
            until: Box::pin(until),
            is_wanted,
            ended,
        });

        let result = receive(&has_ended, control);
        if result.is_err() {
            // This ends the turn and waits until it is over, so that no server runs after this function returns.
            drop(wanted);
            let _ = has_ended.recv();
        }
        result
    }

    /// As [`Self::drive`] in a fiber, whose scheduler lets the servers run once all of its fibers wait.
    fn switch_until(
        &self,
        waiter: &Waiter,
        until: impl Future<Output = ()> + Send + 'static,
        control: &RunControl,
    ) -> Result<(), Stop> {
        let (mut ready, mut is_ready) = oneshot::channel();
        let waker = waiter.waker().clone();
        let fiber_woken = Arc::clone(&self.fiber_woken);
        self.spawn(async move {
            tokio::select! {
                biased;
                () = ready.closed() => return,
                () = until => {}
            }
            // The receiver was still there, and its thread is waiting.
            let _ = ready.send(());
            waker.wake();
            fiber_woken.notify_one();
        });

        loop {
            waiter.park();
            if is_ready.try_recv().is_ok() {
                return Ok(());
            }
            control.check_run()?;
        }
    }
}

impl agencysh_control::Simulation for Simulation {
    fn seed(&self) -> u64 {
        self.seed
    }

    fn now(&self) -> Instant {
        self.world.start.into_std() + *lock(&self.elapsed)
    }

    fn system_now(&self) -> SystemTime {
        SystemTime::UNIX_EPOCH + START_TIME + *lock(&self.elapsed)
    }

    fn random(&self) -> u64 {
        self.world.random()
    }

    fn run_until_wake(&self, control: &RunControl) {
        let fiber_woken = Arc::clone(&self.fiber_woken);
        // The caller checks the control again.
        let _ = self.drive(async move { fiber_woken.notified().await }, control);
    }

    fn sleep(&self, duration: Duration, control: &RunControl) {
        // The caller checks the deadline again.
        let _ = self.drive(async move { tokio::time::sleep(duration).await }, control);
    }
}

impl SimulatedNetwork for Simulation {
    fn spawn_client(&self, client: SimulatedClient) -> io::Result<()> {
        self.spawn(client(self.transport()));
        Ok(())
    }

    fn send(
        &self,
        request: http::Request<Vec<u8>>,
        timeout: Duration,
        control: &RunControl,
    ) -> Result<http::Response<Vec<u8>>, HttpError> {
        let endpoint = endpoint_of(request.uri());

        let (sender, result) = mpsc::channel();
        // The request runs as a task of the simulation, which is driven until that task ends. The response comes back
        // through the channel, unless this caller has been stopped by then.
        let (running, has_ended) = tokio::sync::watch::channel(());
        let is_ended_by_client = agencysh_client::simulation::check_silence()?.is_some();
        ServerNode::outside(self.environment()).spawn(async move {
            let response = tokio::select! {
                biased;
                response = Ports::request(request.map(Into::into)) => Some(response),
                () = running.closed(), if is_ended_by_client => None,
                () = tokio::time::sleep(timeout), if !is_ended_by_client => None,
            };
            drop(sender.send(response));
        });
        while has_ended.has_changed().is_ok() {
            let next_check = agencysh_client::simulation::check_silence()?.unwrap_or(Duration::MAX);
            let mut has_ended = has_ended.clone();
            let turn = async move { drop(tokio::time::timeout(next_check, has_ended.changed()).await) };
            self.drive(turn, control).map_err(HttpError::Stopped)?;
        }

        match receive(&result, control).map_err(HttpError::Stopped)? {
            Some(Ok(response)) => Ok(response.map(Into::into)),
            Some(Err(SimulatedError::Outside)) => Err(HttpError::OutsideSimulation { endpoint }),
            Some(Err(SimulatedError::Refused)) => Err(HttpError::Unreachable {
                endpoint,
                source: io::ErrorKind::ConnectionRefused.into(),
            }),
            Some(Err(SimulatedError::Closed)) => Err(HttpError::Closed { endpoint }),
            None => Err(HttpError::Timeout {
                endpoint,
                after: timeout,
                phase: HttpPhase::Read,
            }),
        }
    }
}

/// The endpoint that a URL addresses, such as `tcp://host:8531`.
fn endpoint_of(url: &http::Uri) -> String {
    let authority = url.authority().map_or("", |authority| authority.as_str());
    let scheme = if url.scheme_str() == Some("https") {
        "ssl"
    } else {
        "tcp"
    };
    format!("{scheme}://{authority}")
}

/// Runs a test as a task of a new simulation.
#[cfg(test)]
pub(crate) fn simulate<F: Future<Output = ()> + Send + 'static>(test: impl FnOnce(Environment) -> F) {
    let driver = Environment::simulated(Simulation::start(1).unwrap());
    let test = test(driver.environment().clone());
    let result = driver.run(async { super::spawn(test).await }, &RunControl::default());
    if let Err(error) = result.unwrap() {
        std::panic::resume_unwind(error.into_panic());
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::watch;

    use super::*;
    use crate::environment::spawn;

    #[test]
    fn the_receivers_of_a_watch_channel_run_in_the_order_of_their_start() {
        simulate(async |_| {
            let (sender, receiver) = watch::channel(());
            let order = Arc::new(Mutex::new(Vec::new()));
            for number in 0..50 {
                let mut receiver = receiver.clone();
                let order = Arc::clone(&order);
                spawn(async move {
                    receiver.changed().await.unwrap();
                    lock(&order).push(number);
                });
            }

            tokio::time::sleep(Duration::from_secs(1)).await;
            sender.send_replace(());
            tokio::time::sleep(Duration::from_secs(1)).await;
            assert_eq!(*lock(&order), Vec::from_iter(0..50));
        });
    }

    #[test]
    fn time_passes_only_while_a_caller_waits() {
        let environment = agencysh_client::simulation::environment(Simulation::start(1).unwrap());
        let control = RunControl::in_environment(environment.clone());
        let start = environment.now();
        assert_eq!(environment.system_now(), SystemTime::UNIX_EPOCH + START_TIME);

        let week = Duration::from_secs(7 * 24 * 3600);
        control.sleep(week).unwrap();
        assert_eq!(environment.since(start), week);
        assert_eq!(environment.system_now(), SystemTime::UNIX_EPOCH + START_TIME + week);
    }
}
