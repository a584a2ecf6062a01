//! Servers as processes.
//!
//! Start with [`AgentProcess`]. This file has the listener and signals of all roles, and runs the other two roles.

mod agent;

use std::net::TcpListener as StdListener;
use std::path::PathBuf;
use std::sync::Arc;

use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};

use crate::agent::{AgentError, DataDirectoryError, GossipError};
use crate::member::{self, MemberConfig, MemberError, ShutdownMode};
use crate::{WORKER_THREADS, environment, runtime};

pub use agent::AgentProcess;

/// Reason why a server does not start, or ends with an error.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum ServerProcessError {
    /// The tokio runtime cannot be created.
    #[error("cannot start worker threads")]
    Runtime(#[source] std::io::Error),
    /// The listener or the signal handlers cannot be set up.
    #[error("the server cannot listen")]
    Listen(#[source] std::io::Error),
    /// The pool of agents cannot be completed.
    #[error("the agents do not form an agency")]
    Gossip(#[from] GossipError),
    /// The agent does not start.
    #[error("cannot start the agent")]
    Agent(#[from] AgentError),
    /// The data directory cannot be used.
    #[error("the agent cannot use its data directory")]
    Disk(#[from] DataDirectoryError),
    /// The file with the pool cannot be used.
    #[error("cannot use '{}'; if it is damaged, remove it: the agents then find each other again", .path.display())]
    Pool { path: PathBuf, source: std::io::Error },
    /// Raft has stopped, as after a write error.
    #[error("the agent cannot continue: Raft has stopped, for the reason in the log")]
    RaftStopped,
    /// The member does not start or cannot continue.
    #[error("the member cannot serve")]
    Member(#[source] Arc<MemberError>),
}

/// Converts a listener for tokio.
fn tokio_listener(listener: StdListener) -> Result<TcpListener, ServerProcessError> {
    listener.set_nonblocking(true).map_err(ServerProcessError::Listen)?;
    TcpListener::from_std(listener).map_err(ServerProcessError::Listen)
}

/// Waits for SIGTERM or SIGINT. Ignores SIGHUP from now on (arangod would reopen its log files).
fn termination_signal() -> Result<impl Future<Output = ()>, ServerProcessError> {
    // The handler remains when the stream is dropped.
    drop(signal(SignalKind::hangup()).map_err(ServerProcessError::Listen)?);
    let mut terminate = signal(SignalKind::terminate()).map_err(ServerProcessError::Listen)?;
    let mut interrupt = signal(SignalKind::interrupt()).map_err(ServerProcessError::Listen)?;
    Ok(async move {
        tokio::select! { _ = terminate.recv() => {}, _ = interrupt.recv() => {} }
    })
}

/// A member that registers in the agency, serves clients and ends with a signal.
#[derive(Debug)]
pub struct MemberProcess {
    /// Listener for clients and other servers.
    pub listener: StdListener,
    /// Configuration.
    pub config: MemberConfig,
}

impl MemberProcess {
    /// Serves until SIGTERM, SIGINT or a client's shutdown request, or until the data cannot be written. Waits for an
    /// agency that does not run yet.
    ///
    /// # Errors
    /// [`ServerProcessError`].
    pub fn run(self) -> Result<(), ServerProcessError> {
        environment::dedicate_process();
        let runtime = runtime("member", WORKER_THREADS).map_err(ServerProcessError::Runtime)?;
        runtime.block_on(self.serve())
    }

    async fn serve(self) -> Result<(), ServerProcessError> {
        let terminated = termination_signal()?;
        let listener = tokio_listener(self.listener)?;
        let member = member::start(listener.into(), self.config).await;
        let member = member.map_err(|error| ServerProcessError::Member(Arc::new(error)))?;
        log_info!("{} listens at {}", member.id(), member.url());

        let failed = member.failed();
        let shutdown_requested = member.shutdown_requested();
        let mode = tokio::select! {
            () = terminated => ShutdownMode::KeepRegistered,
            mode = shutdown_requested => mode.unwrap_or(ShutdownMode::KeepRegistered),
            error = failed => {
                member.kill().await;
                return Err(ServerProcessError::Member(error));
            }
        };

        log_info!("{} shuts down", member.id());
        member.shutdown(mode).await;
        Ok(())
    }
}
