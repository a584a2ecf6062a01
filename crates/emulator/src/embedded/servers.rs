//! The servers of an embedded agency or cluster.

use std::fmt;
use std::net::TcpListener as StdListener;
use std::sync::{Arc, Mutex, MutexGuard, mpsc};
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::task::JoinSet;

use super::running_agent::RunningAgent;
use super::runtime::BackgroundRuntime;
use super::{EmbeddedServerStatus, Result, ServerState};
use crate::agent::{AgentConfig, Storage};
use crate::member::{self, MemberConfig, MemberHandle, MemberRole, ShutdownMode};
use crate::port_reservation::PortReservation;
use crate::web::{BoxFuture, to_url};
use crate::{EmulatorError, WORKER_THREADS, lock};

/// Timeout until a member is registered in the agency.
const REGISTRATION_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout until registered members have created the system collections.
const BOOTSTRAP_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub(super) enum ServerConfig {
    Agent(AgentConfig),
    Member(MemberConfig),
}

impl ServerConfig {
    fn endpoint(&self) -> &str {
        match self {
            Self::Agent(config) => &config.endpoint,
            Self::Member(config) => &config.endpoint,
        }
    }

    fn role(&self) -> &'static str {
        match self {
            Self::Agent(_) => "agent",
            Self::Member(config) if config.role == MemberRole::DbServer => "dbserver",
            Self::Member(_) => "coordinator",
        }
    }
}

pub(super) enum RunningServer {
    Agent(RunningAgent),
    Member(MemberHandle),
}

impl RunningServer {
    /// Starts a server. Waits until a member is registered.
    pub(super) async fn start(listener: StdListener, config: ServerConfig) -> Result<Self> {
        let config = match config {
            ServerConfig::Agent(config) => {
                return RunningAgent::start(listener, config).await.map(Self::Agent);
            }
            ServerConfig::Member(config) => config,
        };
        let listener = TcpListener::from_std(listener).map_err(EmulatorError::Port)?;
        let member = member::start(listener, config).await;
        let member = member.map_err(|error| EmulatorError::Member(Arc::new(error)))?;
        let error = match tokio::time::timeout(REGISTRATION_TIMEOUT, member.wait_serving()).await {
            Ok(Ok(())) => return Ok(Self::Member(member)),
            Ok(Err(error)) => EmulatorError::Member(error),
            Err(_) => {
                let id = member.id().to_owned();
                EmulatorError::RegistrationTimeout { id, after: REGISTRATION_TIMEOUT }
            }
        };
        member.kill().await;
        Err(error)
    }

    fn id(&self) -> &str {
        match self {
            Self::Agent(agent) => agent.handle.id(),
            Self::Member(member) => member.id(),
        }
    }

    fn state(&self) -> ServerState {
        let is_suspended = match self {
            Self::Agent(agent) => agent.threads.is_suspended(),
            Self::Member(member) => !member.suspension().is_running(),
        };
        if is_suspended { ServerState::Suspended } else { ServerState::Running }
    }

    fn suspend(&self) -> Result<()> {
        match self {
            Self::Agent(agent) => agent.threads.suspend()?,
            Self::Member(member) => member.suspension().suspend(),
        }
        Ok(())
    }

    fn resume(&self) -> Result<()> {
        match self {
            Self::Agent(agent) => agent.threads.resume(),
            Self::Member(member) => member.suspension().resume(),
        }
        Ok(())
    }

    /// Returns when a client requests a shutdown; `None` if the server ends before.
    fn shutdown_requested(&self) -> BoxFuture<'static, Option<ShutdownMode>> {
        match self {
            Self::Agent(agent) => {
                let requested = agent.handle.shutdown_requested();
                Box::pin(async { requested.await.then_some(ShutdownMode::KeepRegistered) })
            }
            Self::Member(member) => Box::pin(member.shutdown_requested()),
        }
    }

    /// Shuts the server down. Without a mode, a member ends at once, as by SIGKILL.
    async fn shutdown(self, mode: Option<ShutdownMode>) {
        match (self, mode) {
            (Self::Agent(agent), _) => agent.shutdown().await,
            (Self::Member(member), Some(mode)) => member.shutdown(mode).await,
            (Self::Member(member), None) => member.kill().await,
        }
    }
}

struct Server {
    id: String,
    name: String,
    config: ServerConfig,
    /// Keeps the port for a restart.
    port: Arc<PortReservation>,
    running: Option<RunningServer>,
}

impl Server {
    fn state(&self) -> ServerState {
        self.running.as_ref().map_or(ServerState::Stopped, RunningServer::state)
    }
}

/// Finds a server by id or name.
fn find<'a>(servers: &'a mut [Server], name: &str) -> Result<&'a mut Server> {
    let server = servers.iter_mut().find(|server| server.id == name || server.name == name);
    server.ok_or_else(|| EmulatorError::UnknownServer { id: name.to_owned() })
}

fn wrong_state(id: &str, action: &'static str, state: ServerState) -> EmulatorError {
    EmulatorError::WrongState { id: id.to_owned(), action, state }
}

/// Servers with a common runtime, running or not. They end when it is dropped.
pub(super) struct Servers {
    pub(super) runtime: BackgroundRuntime,
    servers: Arc<Mutex<Vec<Server>>>,
}

impl Servers {
    pub(super) fn new() -> Result<Self> {
        let runtime = BackgroundRuntime::start("embedded-servers", WORKER_THREADS)?;
        Ok(Self { runtime, servers: Arc::default() })
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Server>> {
        lock(&self.servers)
    }

    /// Adds a running server, or replaces a stopped one, and returns its id. It is shut down when a client
    /// requests that.
    pub(super) fn add(
        &self,
        name: String,
        config: ServerConfig,
        port: Arc<PortReservation>,
        running: RunningServer,
    ) -> String {
        let (id, shutdown_requested) = (running.id().to_owned(), running.shutdown_requested());
        let server = Server { id: id.clone(), name, config, port, running: Some(running) };
        let mut servers = self.lock();
        match servers.iter_mut().find(|known| known.id == id) {
            Some(known) => *known = server,
            // the first agent starts last
            None if matches!(server.config, ServerConfig::Agent(_)) => servers.insert(0, server),
            None => servers.push(server),
        }
        drop(servers);
        let (servers, stopped) = (Arc::clone(&self.servers), id.clone());
        self.runtime.spawn(async move {
            let Some(mode) = shutdown_requested.await else { return };
            let running = find(&mut lock(&servers), &stopped).map(|server| server.running.take());
            if let Ok(Some(running)) = running {
                running.shutdown(Some(mode)).await;
            }
        });
        id
    }

    /// A property of each running agent.
    pub(super) fn agents<T>(&self, property: impl Fn(&RunningAgent) -> T) -> Vec<T> {
        let servers = self.lock();
        let agents = servers.iter().filter_map(|server| match &server.running {
            Some(RunningServer::Agent(agent)) => Some(property(agent)),
            _ => None,
        });
        agents.collect()
    }

    /// Waits until the system collections exist, which needs a coordinator and a DB-server.
    pub(super) fn wait_bootstrapped(&self) -> Result<()> {
        let waiting = self.lock().iter().find_map(|server| match &server.running {
            Some(RunningServer::Member(member)) => member.wait_bootstrapped(),
            _ => None,
        });
        let waiting = waiting.ok_or(EmulatorError::Stopped)?;

        let result = self.run(async { tokio::time::timeout(BOOTSTRAP_TIMEOUT, waiting).await })?;
        result.map_err(|_| EmulatorError::BootstrapTimeout { after: BOOTSTRAP_TIMEOUT })
    }

    /// The status of all servers.
    pub(super) fn status(&self) -> Vec<EmbeddedServerStatus> {
        let status = |server: &Server| EmbeddedServerStatus {
            id: server.id.clone(),
            name: server.name.clone(),
            role: server.config.role(),
            url: to_url(server.config.endpoint()),
            state: server.state(),
        };
        self.lock().iter().map(status).collect()
    }

    pub(super) fn suspend(&self, server: &str) -> Result<()> {
        self.with_state(server, ServerState::Running, "paused", RunningServer::suspend)
    }

    pub(super) fn resume(&self, server: &str) -> Result<()> {
        self.with_state(server, ServerState::Suspended, "resumed", RunningServer::resume)
    }

    fn with_state(
        &self,
        server: &str,
        required: ServerState,
        action: &'static str,
        act: impl FnOnce(&RunningServer) -> Result<()>,
    ) -> Result<()> {
        let mut servers = self.lock();
        let found = find(&mut servers, server)?;
        match &found.running {
            Some(running) if running.state() == required => act(running),
            _ => Err(wrong_state(server, action, found.state())),
        }
    }

    /// Stops a server and waits for its end. Without a mode, a member ends at once, as by SIGKILL.
    pub(super) fn stop(&self, server: &str, mode: Option<ShutdownMode>) -> Result<()> {
        let running = find(&mut self.lock(), server)?.running.take();
        let action = if mode.is_some() { "stopped" } else { "killed" };
        let running = running.ok_or_else(|| wrong_state(server, action, ServerState::Stopped))?;
        self.run(running.shutdown(mode))
    }

    /// Restarts a server with the same id and port; a running one is stopped before.
    pub(super) fn restart(&self, server: &str) -> Result<()> {
        let (name, config, port) = {
            let mut servers = self.lock();
            let server = find(&mut servers, server)?;
            (server.name.clone(), server.config.clone(), Arc::clone(&server.port))
        };
        if let ServerConfig::Agent(AgentConfig { id, storage: Storage::Memory, .. }) = &config {
            return Err(EmulatorError::NotPersistent { id: id.clone() });
        }
        match self.stop(server, Some(ShutdownMode::KeepRegistered)) {
            Ok(()) | Err(EmulatorError::WrongState { .. }) => {}
            Err(error) => return Err(error),
        }
        let listener = port.listen().map_err(EmulatorError::Port)?;
        let running = self.run(RunningServer::start(listener, config.clone()))??;
        if let RunningServer::Agent(agent) = &running {
            agent.supervise();
        }
        self.add(name, config, port, running);
        Ok(())
    }

    /// Runs a future to completion; can be called from within another runtime.
    pub(super) fn run<T: Send + 'static>(
        &self,
        future: impl Future<Output = T> + Send + 'static,
    ) -> Result<T> {
        let (sender, result) = mpsc::channel();
        self.runtime.spawn(async move {
            let _ = sender.send(future.await);
        });
        result.recv().map_err(|_| EmulatorError::Stopped)
    }
}

impl fmt::Debug for Servers {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_list().entries(self.status()).finish()
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        let servers = std::mem::take(&mut *self.lock());
        // members need not unregister, as the agency ends, too
        let running = servers.into_iter().filter_map(|server| server.running);
        let _ = self.run(async move {
            let mut tasks: JoinSet<()> = running.map(|server| server.shutdown(None)).collect();
            while tasks.join_next().await.is_some() {}
        });
    }
}
