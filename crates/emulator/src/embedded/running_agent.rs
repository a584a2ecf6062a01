//! A running agent with its own threads.

use std::net::TcpListener as StdListener;
use std::sync::{Mutex, mpsc};
use std::time::{Duration, Instant};

use tokio::net::TcpListener;

use super::Result;
use super::runtime::BackgroundRuntime;
use crate::agent::{self, AgentConfig, AgentGuard};
use crate::{EmulatorError, lock, supervision};

/// An agent and its runtime.
#[derive(Debug)]
pub(super) struct RunningAgent {
    pub(super) handle: AgentGuard,
    pub(super) threads: AgentThreads,
}

impl RunningAgent {
    pub(super) async fn start(listener: StdListener, config: AgentConfig) -> Result<Self> {
        let threads = AgentThreads::start()?;
        let starting = threads.runtime.spawn(async move {
            let listener = TcpListener::from_std(listener).map_err(EmulatorError::Port)?;
            Ok::<_, EmulatorError>(agent::start(listener, config).await?)
        });
        let handle = starting.await.map_err(|_| EmulatorError::Stopped)??;
        Ok(Self { handle, threads })
    }

    /// Shuts the agent down, even if it is suspended, and waits for its end.
    pub(super) async fn shutdown(self) {
        let Self { handle, threads } = self;
        handle.begin_shutdown();
        threads.resume();
        handle.shutdown().await;
        drop(threads);
    }

    /// Starts the supervision, which works while the agent is the leader.
    pub(super) fn supervise(&self) {
        self.threads.runtime.spawn(supervision::run(self.handle.supervision_handle()));
    }
}

/// Timeout until all threads are suspended: each first completes what a task does between two awaits.
const SUSPEND_TIMEOUT: Duration = Duration::from_secs(10);

/// Enough worker threads that heartbeats continue while one handles a large value.
const WORKER_THREADS: usize = 3;

/// The runtime of an agent. While it is suspended, the operating system accepts connections, but there is
/// no response.
#[derive(Debug)]
pub(super) struct AgentThreads {
    runtime: BackgroundRuntime,
    /// While the agent is suspended, each thread waits until one of these is dropped.
    suspension: Mutex<Vec<mpsc::Sender<()>>>,
}

impl AgentThreads {
    pub(super) fn start() -> Result<Self> {
        let runtime = BackgroundRuntime::start("embedded-agent", WORKER_THREADS)?;
        Ok(Self { runtime, suspension: Mutex::default() })
    }

    pub(super) fn is_suspended(&self) -> bool {
        !lock(&self.suspension).is_empty()
    }

    /// Suspends all threads; returns when they are blocked.
    pub(super) fn suspend(&self) -> Result<()> {
        let (blocked, blocked_threads) = mpsc::channel();
        for _ in 0..WORKER_THREADS {
            let (resume, resumed) = mpsc::channel();
            lock(&self.suspension).push(resume);
            let blocked = blocked.clone();
            self.runtime.spawn(async move {
                let _ = blocked.send(());
                // blocks the thread
                let _ = resumed.recv();
            });
        }
        let deadline = Instant::now() + SUSPEND_TIMEOUT;
        for _ in 0..WORKER_THREADS {
            let timeout = deadline.saturating_duration_since(Instant::now());
            if blocked_threads.recv_timeout(timeout).is_err() {
                self.resume();
                return Err(EmulatorError::NotSuspended { after: SUSPEND_TIMEOUT });
            }
        }
        Ok(())
    }

    /// Ends the suspension.
    pub(super) fn resume(&self) {
        lock(&self.suspension).clear();
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    #[test]
    fn suspended_threads_pause_until_they_are_resumed() {
        let threads = AgentThreads::start().unwrap();
        let count = Arc::new(AtomicU64::new(0));
        for _ in 0..8 {
            let count = Arc::clone(&count);
            let counting = async move {
                loop {
                    count.fetch_add(1, Ordering::SeqCst);
                    tokio::time::sleep(Duration::from_millis(1)).await;
                }
            };
            threads.runtime.spawn(counting);
        }
        for _ in 0..3 {
            threads.suspend().unwrap();
            assert!(threads.is_suspended());
            let before = count.load(Ordering::SeqCst);
            std::thread::sleep(Duration::from_millis(20));
            assert_eq!(count.load(Ordering::SeqCst), before);
            threads.resume();
            while count.load(Ordering::SeqCst) == before {
                std::thread::yield_now();
            }
        }
        threads.suspend().unwrap();
        // does not wait for suspended threads
        drop(threads);
    }
}
