//! An agent as a process.
//!
//! Before it can start, an agent needs the *pool*: the ids and endpoints of all agents. It finds them by gossip on its
//! first start, and in its data directory later. An agent without data whose agency is already in use *rejoins*: it
//! gets the data from the others.
//!
//! Throughout this file, `directory` is `None` for an agent without a data directory, for which nothing is saved.

use std::collections::BTreeMap;
use std::io;
use std::net::TcpListener as StdListener;
use std::path::{Path, PathBuf};

use agencysh_os::atomic_file;
use tokio::net::TcpListener;
use tokio::sync::watch;

use super::{ServerProcessError, termination_signal, tokio_listener};
use crate::agent::{
    self, AgentConfig, AgentGuard, PoolMembers, PoolState, Storage, agent_id_or_create, announce_endpoint, discover,
    new_agent_id,
};
use crate::{WORKER_THREADS, environment, runtime, supervision};

/// An agent that finds the other agents, serves clients and ends with a signal.
#[derive(Debug)]
pub struct AgentProcess {
    /// Listener for clients and other agents.
    pub listener: StdListener,
    /// Endpoints of agents; may include its own.
    pub peers: Vec<String>,
    /// Number of agents in the agency.
    pub size: usize,
    /// The id to use if the agent has no data.
    pub recovery_id: Option<String>,
    /// Configuration. Id and pool are determined at the start.
    pub config: AgentConfig,
}

impl AgentProcess {
    /// Serves until SIGTERM, SIGINT or a client's shutdown request, or until the log cannot be written.
    ///
    /// # Errors
    /// [`ServerProcessError`].
    pub fn run(self) -> Result<(), ServerProcessError> {
        environment::dedicate_process();
        let runtime = runtime("agent", WORKER_THREADS).map_err(ServerProcessError::Runtime)?;
        runtime.block_on(self.serve())
    }

    /// Starts the agent and its background tasks, and waits for a reason to shut down. A signal also interrupts the
    /// start, which may be waiting for other agents.
    async fn serve(self) -> Result<(), ServerProcessError> {
        let directory = self.directory().map(Path::to_owned);
        let terminated = termination_signal()?;
        tokio::pin!(terminated);
        let (agent, announcement) = tokio::select! {
            started = self.start() => started?,
            () = &mut terminated => return Ok(()),
        };

        if let Some(announcement) = announcement {
            environment::spawn(ResumableTask::Move.finish(directory.clone(), announcement));
        }
        environment::spawn(ResumableTask::Rejoin.finish(directory.clone(), agent.caught_up()));
        environment::spawn(supervision::run(agent.supervision_handle()));

        let save_pool = keep_pool_saved(directory.as_deref(), agent.pool_changes());
        let result = tokio::select! {
            () = terminated => Ok(()),
            _ = agent.shutdown_requested() => Ok(()),
            () = save_pool => Ok(()),
            () = agent.raft_stopped() => Err(ServerProcessError::RaftStopped),
        };

        log_info!("agent {} shuts down", agent.id());
        agent.shutdown().await;
        result
    }

    fn directory(&self) -> Option<&Path> {
        match &self.config.storage {
            Storage::Disk(directory) => Some(directory),
            Storage::Memory | Storage::Emulated(_) => None,
        }
    }

    /// Takes the id from the data directory; a new agent gets the recovery id or a random one.
    fn determine_id(&mut self, directory: Option<&Path>) -> Result<(), ServerProcessError> {
        let recovery_id = self.recovery_id.take();
        let new_id = recovery_id.clone().unwrap_or_else(new_agent_id);
        self.config.id = match directory {
            Some(directory) => agent_id_or_create(directory, &new_id)?,
            None => new_id,
        };

        if let Some(ignored) = recovery_id.filter(|id| *id != self.config.id) {
            log_warn!(
                "--agency.disaster-recovery-id {ignored} is ignored: the data directory is that of {}",
                self.config.id
            );
        }
        Ok(())
    }

    /// Starts the agent. If the others may know it under an old endpoint, also returns the task that announces the new
    /// one.
    async fn start(
        mut self,
    ) -> Result<(AgentGuard, Option<impl Future<Output = ()> + Send + use<>>), ServerProcessError> {
        let directory = self.directory().map(Path::to_owned);
        self.determine_id(directory.as_deref())?;
        let listener = tokio_listener(self.listener)?;

        let mut config = self.config;
        determine_pool(&mut config, directory.as_deref(), &listener, &self.peers, self.size).await?;
        let has_moved = update_own_endpoint(&mut config);

        // An agent that rejoins cannot tell under which endpoint the others know it, so it always announces its own.
        let must_announce = has_moved || config.rejoins || ResumableTask::Move.exists(directory.as_deref());
        if must_announce {
            ResumableTask::Move.create(directory.as_deref())?;
        }

        let announcement = if must_announce {
            Some(announce_endpoint(config.clone(), self.peers))
        } else {
            None
        };
        let agent = agent::start(listener, config).await?;
        log_info!("agent {} serves at {}", agent.id(), agent.url());
        Ok((agent, announcement))
    }
}

/// Marker file of an unfinished task, which the agent resumes after a restart.
#[derive(Clone, Copy)]
enum ResumableTask {
    /// Getting the lost data from the others.
    Rejoin,
    /// Announcing its new endpoint to the others.
    Move,
}

impl ResumableTask {
    fn path(self, directory: &Path) -> PathBuf {
        directory.join(match self {
            Self::Rejoin => "rejoining",
            Self::Move => "moved",
        })
    }

    fn exists(self, directory: Option<&Path>) -> bool {
        directory.is_some_and(|directory| self.path(directory).exists())
    }

    fn create(self, directory: Option<&Path>) -> Result<(), ServerProcessError> {
        let Some(path) = directory.map(|directory| self.path(directory)) else {
            return Ok(());
        };
        atomic_file::write(&path, &[], 0o600).map_err(|source| ServerProcessError::Pool { path, source })
    }

    /// Deletes the file after the task.
    async fn finish(self, directory: Option<PathBuf>, task: impl Future<Output = ()>) {
        task.await;
        let Some(path) = directory.map(|directory| self.path(&directory)) else {
            return;
        };

        if path.exists()
            && let Err(error) = std::fs::remove_file(&path)
        {
            log_warn!(
                "cannot delete the marker file of a finished task; the next start repeats the task \
                 path={} error={error}",
                path.display()
            );
        }
    }
}

/// The file with the pool. With it, some agents can start while others are not available.
fn pool_path(directory: &Path) -> PathBuf {
    directory.join("pool.json")
}

fn read_pool(directory: &Path) -> Result<Option<PoolMembers>, ServerProcessError> {
    let path = pool_path(directory);
    let read = match std::fs::read(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => Err(error),
        Ok(text) => serde_json::from_slice(&text).map_err(io::Error::from),
    };
    read.map(Some)
        .map_err(|source| ServerProcessError::Pool { path, source })
}

fn write_pool(directory: &Path, pool: &PoolMembers) -> Result<(), ServerProcessError> {
    let path = pool_path(directory);
    let text = serde_json::to_vec_pretty(pool).map_err(io::Error::from);
    text.and_then(|text| atomic_file::write(&path, &text, 0o600))
        .map_err(|source| ServerProcessError::Pool { path, source })
}

/// Saves a pool that gossip has found. If the agent rejoins, its marker file is written first.
fn save_discovered(directory: Option<&Path>, pool: &PoolMembers, rejoins: bool) -> Result<(), ServerProcessError> {
    // Write the marker first: a start that finds the pool does not gossip, so it would not learn of the data loss.
    if rejoins {
        ResumableTask::Rejoin.create(directory)?;
    }
    if let Some(directory) = directory {
        write_pool(directory, pool)?;
    }
    Ok(())
}

/// Saves the pool now and after each change, until the agent ends.
async fn keep_pool_saved(directory: Option<&Path>, mut changes: watch::Receiver<PoolState>) {
    // The file may still have this agent's old endpoint, and others may have announced new ones already.
    changes.mark_changed();
    while changes.changed().await.is_ok() {
        let pool = changes.borrow_and_update().members.clone();
        // A failure is not fatal: the pool is in the log, too.
        if let Some(directory) = directory
            && let Err(error) = write_pool(directory, &pool)
        {
            let error: &dyn std::error::Error = &error;
            log_error!("cannot save the new pool error={error:?}");
        }
    }
}

/// Sets `pool`, `rejoins` and `incarnations` of `config`. Without a saved pool, finds one by gossip and saves it.
async fn determine_pool(
    config: &mut AgentConfig,
    directory: Option<&Path>,
    listener: &TcpListener,
    peers: &[String],
    size: usize,
) -> Result<(), ServerProcessError> {
    let has_unfinished_rejoin = ResumableTask::Rejoin.exists(directory);
    if let Some(directory) = directory
        && let Some(saved) = read_pool(directory)?
    {
        config.pool = saved;
        config.rejoins = has_unfinished_rejoin;
        config.incarnations = BTreeMap::new();
        return Ok(());
    }

    let discovered = discover(listener, config, peers, size).await?;
    if discovered.is_in_use {
        log_warn!(
            "agent {} rejoins its agency and gets the data from the others",
            config.id
        );
    }
    config.pool = discovered.members.into_iter().collect();
    config.rejoins = has_unfinished_rejoin || discovered.is_in_use;
    config.incarnations = discovered.incarnations;
    save_discovered(directory, &config.pool, config.rejoins)
}

/// Writes this agent's endpoint into its entry of the pool. Returns whether the entry had another one.
fn update_own_endpoint(config: &mut AgentConfig) -> bool {
    let Some((_, known)) = config.pool.iter_mut().find(|(id, _)| *id == config.id) else {
        return false;
    };
    if *known == config.endpoint {
        return false;
    }

    log_info!("agent {} has moved from {known} to {}", config.id, config.endpoint);
    known.clone_from(&config.endpoint);
    true
}
