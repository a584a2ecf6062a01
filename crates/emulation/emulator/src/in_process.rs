//! A server inside this process, embedded or simulated, with the controls that a process has.
//!
//! All functions are called by tasks of [`EnvironmentDriver::run`](crate::environment::EnvironmentDriver::run).

use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde_json::Value as Json;
use tokio::task::JoinSet;

use crate::agent::{self, AgentConfig, AgentGuard, Storage, SupervisionHandle};
use crate::environment::{self, Address, Environment, ServerNode};
use crate::member::{self, MemberConfig, MemberError, MemberHandle, ShutdownMode};
use crate::web::{BoxFuture, Listener, LogControl};
use crate::{initial_tree, lock, supervision};

/// Timeout until a member is registered in the agency.
const REGISTRATION_TIMEOUT: Duration = Duration::from_secs(60);

/// Reason why a server inside this process does not start.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum StartError {
    /// Its port cannot be bound.
    #[error("cannot listen on a loopback port")]
    Port(#[source] std::io::Error),
    /// An agent cannot be started.
    #[error("cannot start an agent")]
    Agent(#[from] agent::AgentError),
    /// A DB-server or coordinator cannot be started.
    #[error("cannot start a cluster member")]
    Member(#[source] Arc<MemberError>),
    /// A DB-server or coordinator did not register in time.
    #[error("{id} did not register in the agency within {} s", REGISTRATION_TIMEOUT.as_secs())]
    NotRegistered { id: String },
    /// The server has panicked.
    #[error("the server ended while it was starting")]
    Ended,
}

/// Configuration of any server.
#[derive(Clone, Debug)]
pub enum ServerConfig {
    /// The configuration of an agent.
    Agent(Box<AgentConfig>),
    /// The configuration of a DB-server or coordinator.
    Member(Box<MemberConfig>),
}

impl ServerConfig {
    /// The place where the server keeps its data.
    pub fn storage(&self) -> &Storage {
        match self {
            Self::Agent(config) => &config.storage,
            Self::Member(config) => &config.storage,
        }
    }

    fn log(&self) -> &LogControl {
        match self {
            Self::Agent(config) => &config.log,
            Self::Member(config) => &config.log,
        }
    }
}

/// A running server of any role.
enum RunningServer {
    Agent(AgentGuard),
    Member(MemberHandle),
}

impl RunningServer {
    /// Starts a server of the configured role.
    async fn start(listener: Listener, config: ServerConfig) -> Result<Self, StartError> {
        match config {
            ServerConfig::Agent(config) => {
                log_info!("agent {} serves at {}", config.id, config.endpoint);
                Ok(Self::Agent(agent::start(listener, *config).await?))
            }
            ServerConfig::Member(config) => Self::start_member(listener, *config).await,
        }
    }

    /// Starts a DB-server or coordinator, and waits for its registration.
    async fn start_member(listener: Listener, config: MemberConfig) -> Result<Self, StartError> {
        let member = member::start(listener, config).await;
        let member = member.map_err(|error| StartError::Member(Arc::new(error)))?;

        let serving = tokio::time::timeout(REGISTRATION_TIMEOUT, member.wait_serving()).await;
        let serving = serving.map_err(|_| StartError::NotRegistered {
            id: member.id().to_owned(),
        })?;
        serving.map_err(StartError::Member)?;
        Ok(Self::Member(member))
    }

    /// Waits until a client requests a shutdown; `None` if the server ends first.
    fn shutdown_requested(&self) -> BoxFuture<'static, Option<ShutdownMode>> {
        match self {
            Self::Agent(agent) => {
                let requested = agent.shutdown_requested();
                Box::pin(async {
                    if requested.await {
                        Some(ShutdownMode::KeepRegistered)
                    } else {
                        None
                    }
                })
            }
            Self::Member(member) => Box::pin(member.shutdown_requested()),
        }
    }

    fn id(&self) -> &str {
        match self {
            Self::Agent(agent) => agent.id(),
            Self::Member(member) => member.id(),
        }
    }
}

/// Kills a server if the future that starts it is dropped.
struct Starting(Option<Arc<ServerNode>>);

impl Starting {
    /// Lets the server outlive this guard.
    fn disarm(mut self) {
        self.0 = None;
    }
}

impl Drop for Starting {
    fn drop(&mut self) {
        if let Some(node) = &self.0 {
            node.begin_kill();
        }
    }
}

/// One run of a server, from its start to its end. Clones refer to the same one.
#[derive(Clone, derive_more::Debug)]
#[debug("InProcessServer({id})")]
pub struct InProcessServer {
    id: Arc<str>,
    node: Arc<ServerNode>,
    storage: Storage,
    /// `None` once the server is ending.
    handle: Arc<Mutex<Option<RunningServer>>>,
}

impl InProcessServer {
    /// Starts a server; a member has registered in the agency when this returns. The server also ends when a client
    /// requests a shutdown. An agent's supervision is started by [`Self::supervise`].
    ///
    /// # Errors
    /// Fails with a [`StartError`]. After an error, or if this future is dropped, no part of the server keeps running.
    pub async fn start(environment: &Environment, address: &Address, config: ServerConfig) -> Result<Self, StartError> {
        let listener = environment.listen(address).map_err(StartError::Port)?;
        let node = ServerNode::new(environment.clone(), address.port());
        node.log.get_or_init(|| config.log().clone());
        let storage = config.storage().clone();

        let starting = Starting(Some(Arc::clone(&node)));
        let started = node.spawn(RunningServer::start(listener, config)).await;
        starting.disarm();
        let handle = match started.unwrap_or(Err(StartError::Ended)) {
            Ok(handle) => handle,
            Err(error) => {
                node.kill().await;
                return Err(error);
            }
        };

        let requested = handle.shutdown_requested();
        let server = Self {
            id: handle.id().into(),
            node,
            storage,
            handle: Arc::new(Mutex::new(Some(handle))),
        };

        // This task carries out a client's request for a shutdown, or releases the handle if the server ends first.
        // It must not be a task of the server, because it could not wait for its own end.
        let watched = server.clone();
        environment::spawn(async move {
            tokio::select! {
                biased;
                () = watched.node.ended() => drop(lock(&watched.handle).take()),
                Some(mode) = requested => watched.shut_down(mode).await,
            }
        });
        Ok(server)
    }

    /// The server's id, such as `PRMR-…`.
    pub fn id(&self) -> &str {
        &self.id
    }

    /// Returns whether the server has been stopped or killed, or has panicked.
    pub fn has_ended(&self) -> bool {
        self.node.has_ended()
    }

    /// The message of the panic that has ended the server.
    pub fn panic(&self) -> Option<String> {
        self.node.panic()
    }

    /// Returns whether the server has killed itself, as a client can request.
    pub fn has_killed_itself(&self) -> bool {
        self.node.has_killed_itself()
    }

    /// Returns whether the server is suspended.
    pub fn is_suspended(&self) -> bool {
        self.node.is_suspended()
    }

    /// Starts the supervision of an agent, which works while it is the leader.
    pub fn supervise(&self) {
        if let Some(agent) = self.agent() {
            self.node.spawn(supervision::run(agent));
        }
    }

    fn agent(&self) -> Option<SupervisionHandle> {
        match &*lock(&self.handle) {
            Some(RunningServer::Agent(agent)) => Some(agent.supervision_handle()),
            _ => None,
        }
    }

    /// Suspends the server, like SIGSTOP: it sends nothing, and requests to it wait.
    pub fn suspend(&self) {
        self.node.suspend();
    }

    /// Ends a suspension.
    pub fn resume(&self) {
        self.node.resume();
    }

    /// Shuts the server down like SIGTERM, even if it is suspended. A member unregisters from the agency.
    pub async fn stop(&self) {
        self.shut_down(ShutdownMode::KeepRegistered).await;
    }

    /// Runs the graceful shutdown as a task of the server, which is why a suspended server is resumed first. Then kills
    /// whatever tasks remain.
    async fn shut_down(&self, mode: ShutdownMode) {
        self.node.resume();
        let Some(handle) = lock(&self.handle).take() else {
            // Another task is already stopping the server.
            return self.node.ended().await;
        };

        let stopping = self.node.spawn(async move {
            match handle {
                RunningServer::Agent(agent) => agent.shutdown().await,
                RunningServer::Member(member) => member.shutdown(mode).await,
            }
        });
        // It may be killed meanwhile.
        let _ = stopping.await;
        self.node.kill().await;
    }

    /// Ends the server at once, like SIGKILL.
    pub async fn kill(&self) {
        self.node.kill().await;
        drop(lock(&self.handle).take());
    }

    /// As [`Self::kill`], and its emulated disk loses what has not been synced, as after a crash of the machine.
    pub async fn power_off(&self) {
        self.kill().await;
        if let Storage::Emulated(disk) = &self.storage {
            disk.logs.lose_unsynced();
            disk.shards.lose_unsynced();
        }
    }

    /// Waits until these agents have a leader, and writes `tree` below `/arango` unless the agency has contents.
    pub async fn initialize_agency(agents: &[Self], tree: Option<&Json>) {
        loop {
            let mut elections = JoinSet::new();
            for agent in agents.iter().filter_map(Self::agent) {
                environment::spawn_in(&mut elections, async move { agent.wait_for_leadership().await });
            }

            let Some(Ok(Some(leadership))) = elections.join_next().await else {
                return;
            };
            let Some(tree) = tree else { return };

            // If the leadership ends before the commit, the next leader gets the tree.
            if initial_tree::write(&leadership, tree).await.is_some() {
                return;
            }
        }
    }
}

/// Starts an agency of one agent with the initial tree.
#[cfg(test)]
pub(crate) async fn test_agency(environment: &Environment) -> (InProcessServer, agencysh_client::AsyncAgencyClient) {
    let id = agent::new_agent_id();
    let address = environment.reserve_address().unwrap();
    let endpoint = address.endpoint().to_owned();
    let config = AgentConfig::new(&id, &endpoint, vec![(id.clone(), endpoint.clone())]);
    let agent = InProcessServer::start(environment, &address, ServerConfig::Agent(config.into()))
        .await
        .unwrap();
    InProcessServer::initialize_agency(std::slice::from_ref(&agent), Some(&crate::initial_tree())).await;

    let config = MemberConfig::new(crate::MemberRole::DbServer, "", vec![endpoint]);
    (agent, member::connect(&config).await.unwrap())
}
