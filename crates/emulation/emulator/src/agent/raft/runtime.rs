//! openraft's access to tasks, timers and randomness. The timers are tokio's; tasks and randomness come from the
//! server's [`environment`].

use std::time::Duration;

use openraft::{AsyncRuntime, TokioRuntime};
use tokio::time::{Instant, Sleep, Timeout};

use crate::environment;

/// Runs openraft's tasks as tasks of the agent, and derives its election timeouts from a simulation's seed.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct AgentRuntime;

impl AsyncRuntime for AgentRuntime {
    type JoinError = tokio::task::JoinError;
    type JoinHandle<T: Send + 'static> = tokio::task::JoinHandle<T>;
    type Sleep = Sleep;
    type Instant = Instant;
    type TimeoutError = tokio::time::error::Elapsed;
    type Timeout<R, T: Future<Output = R> + Send> = Timeout<T>;
    type ThreadLocalRng = EnvironmentRng;
    type OneshotSender<T: Send> = <TokioRuntime as AsyncRuntime>::OneshotSender<T>;
    type OneshotReceiverError = <TokioRuntime as AsyncRuntime>::OneshotReceiverError;
    type OneshotReceiver<T: Send> = <TokioRuntime as AsyncRuntime>::OneshotReceiver<T>;

    fn spawn<T: Future<Output: Send + 'static> + Send + 'static>(task: T) -> Self::JoinHandle<T::Output> {
        environment::spawn(task)
    }

    fn sleep(duration: Duration) -> Sleep {
        tokio::time::sleep(duration)
    }

    /// The timer of openraft's ticks, which fires up to 10% early. openraft draws its election timeout only once and
    /// checks it at ticks, so two agents whose ticks stay in step could split the vote in every term.
    fn sleep_until(deadline: Instant) -> Sleep {
        let interval = deadline.saturating_duration_since(Instant::now());
        // A random byte is scaled to less than 0.1.
        let early = interval.mul_f64(f64::from(environment::random() as u8) / 2560.0);
        tokio::time::sleep_until(deadline - early)
    }

    fn timeout<R, F: Future<Output = R> + Send>(duration: Duration, future: F) -> Timeout<F> {
        tokio::time::timeout(duration, future)
    }

    fn timeout_at<R, F: Future<Output = R> + Send>(deadline: Instant, future: F) -> Timeout<F> {
        tokio::time::timeout_at(deadline, future)
    }

    fn is_panic(error: &Self::JoinError) -> bool {
        error.is_panic()
    }

    fn thread_rng() -> EnvironmentRng {
        EnvironmentRng
    }

    fn oneshot<T: Send>() -> (Self::OneshotSender<T>, Self::OneshotReceiver<T>) {
        TokioRuntime::oneshot()
    }
}

/// `environment::random` for the version of `rand` that openraft uses.
#[derive(Debug)]
pub struct EnvironmentRng;

impl rand_core::RngCore for EnvironmentRng {
    fn next_u32(&mut self) -> u32 {
        environment::random() as u32
    }

    fn next_u64(&mut self) -> u64 {
        environment::random()
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        rand_core::impls::fill_bytes_via_next(self, bytes);
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), rand_core::Error> {
        self.fill_bytes(bytes);
        Ok(())
    }
}
