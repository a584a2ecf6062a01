//! The simulation of a test. It begins with the test's first simulated cluster and ends with its last one; meanwhile
//! the waits of this module take place in virtual time, otherwise in real time.

use std::cell::RefCell;
use std::sync::mpsc::{self, TryRecvError};
use std::sync::{Arc, Weak};
use std::time::Duration;

use agencysh_client::AsyncTransport;
use agencysh_cluster::{Cluster, LaunchOptions};
use agencysh_control::RunControl;
use agencysh_emulator::environment::Simulation;
use agencysh_in_process::EmulatorSettings;

/// Virtual time after which a wait fails.
const TIMEOUT: Duration = Duration::from_secs(120);

/// Virtual time between two checks of a condition.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Longest time that a request and its response are on their ways.
const ROUND_TRIP: Duration = Duration::from_millis(6);

thread_local! {
    static CURRENT: RefCell<Weak<Simulation>> = const { RefCell::new(Weak::new()) };
}

fn current() -> Option<Arc<Simulation>> {
    CURRENT.with_borrow(Weak::upgrade)
}

/// Options of a simulated cluster with the seed of most tests.
pub(crate) fn options(agents: usize, dbservers: usize, coordinators: usize) -> LaunchOptions {
    let options = LaunchOptions::simulated(agents, dbservers, coordinators);
    LaunchOptions {
        seed: Some(1),
        ..options
    }
}

/// Starts a cluster in the simulation of this test, or in a new one.
pub(crate) fn launch(options: LaunchOptions, settings: EmulatorSettings) -> Cluster {
    let simulation = current().unwrap_or_else(|| Simulation::start(options.seed.unwrap()).unwrap());
    CURRENT.set(Arc::downgrade(&simulation));

    let cluster = agencysh_in_process::prepare(options, settings, control()).unwrap();
    // A prepared cluster starts on its first use.
    cluster.servers().unwrap();
    cluster
}

/// A `RunControl` without a deadline, in the environment of this test.
pub(crate) fn control() -> RunControl {
    let environment = current().map(|simulation| agencysh_client::simulation::environment(simulation));
    RunControl::in_environment(environment.unwrap_or_default())
}

pub(crate) fn sleep(duration: Duration) {
    control().sleep(duration).unwrap();
}

/// Returns the result of `work` and the time that it has taken.
pub(crate) fn timed<T>(work: impl FnOnce() -> T) -> (T, Duration) {
    let environment = control().environment().clone();
    let begin = environment.now();
    (work(), environment.since(begin))
}

/// Checks that a server holds a request for exactly this time, and returns the response.
#[track_caller]
pub(crate) fn responds_after<T>(expected: Duration, request: impl FnOnce() -> T) -> T {
    let (response, elapsed) = timed(request);
    assert!(
        (expected..=expected + ROUND_TRIP).contains(&elapsed),
        "{elapsed:?} for {expected:?}"
    );
    response
}

/// Polls in virtual time until the closure returns a value; `None` after the timeout.
pub(crate) fn try_wait_for<T>(interval: Duration, mut poll: impl FnMut() -> Option<T>) -> Option<T> {
    let environment = control().environment().clone();
    let begin = environment.now();
    while environment.since(begin) < TIMEOUT {
        if let Some(value) = poll() {
            return Some(value);
        }
        sleep(interval);
    }
    None
}

/// Polls until the closure returns a value; panics with `condition` after the timeout.
#[track_caller]
pub(crate) fn wait_for<T>(condition: &str, poll: impl FnMut() -> Option<T>) -> T {
    if current().is_none() {
        return crate::wait::wait_for(condition, poll);
    }

    let Some(value) = try_wait_for(POLL_INTERVAL, poll) else {
        panic!("timeout after {TIMEOUT:?}: {condition}")
    };
    value
}

/// Polls until the condition is true; panics with its description after the timeout.
#[track_caller]
pub(crate) fn wait_until(condition: &str, mut is_met: impl FnMut() -> bool) {
    wait_for(condition, || is_met().then_some(()));
}

/// The network for the requests of a [`Task`].
pub(crate) fn transport() -> Arc<dyn AsyncTransport> {
    current().unwrap().transport()
}

/// A client that runs beside the test, whenever the test lets virtual time pass.
pub(crate) struct Task<T>(mpsc::Receiver<T>);

impl<T: Send + 'static> Task<T> {
    pub(crate) fn spawn(client: impl Future<Output = T> + Send + 'static) -> Self {
        let (sender, result) = mpsc::channel();
        current().unwrap().spawn(async move { drop(sender.send(client.await)) });
        Self(result)
    }

    #[track_caller]
    pub(crate) fn assert_pending(&self) {
        assert!(
            matches!(self.0.try_recv(), Err(TryRecvError::Empty)),
            "the task has ended"
        );
    }

    /// Waits for the result.
    #[track_caller]
    pub(crate) fn join(self) -> T {
        let result = wait_for("the end of a task", || match self.0.try_recv() {
            Err(TryRecvError::Empty) => None,
            result => Some(result),
        });
        result.unwrap_or_else(|_| panic!("the task has panicked"))
    }
}
