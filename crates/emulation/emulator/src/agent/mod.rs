//! One agent: its Raft node, its store and its HTTP API.
//!
//! ```text
//! listener -> api -> Agent (election, spearhead, commit, polls) -> raft -> store
//! ```
//!
//! Start with `api`, and follow a write through `spearhead`, `raft` and `commit`. `election` starts and ends a
//! leadership; `gossip`, `pool` and `rejoin` find the other agents. `config` and `pool` use types from `raft`, which in
//! turn depends on both.

mod api;
mod commit;
mod config;
mod election;
mod gossip;
mod metrics;
mod pool;
pub mod raft;
mod rejoin;
mod spearhead;
mod supervision_handle;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::{Duration, UNIX_EPOCH};

use agencysh_model::SupervisionConfig;
use agencysh_store::{LogEntry, Value};
use serde_json::json;
use store::Store;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

use crate::environment;
use crate::lock;
use crate::tasks::{BackgroundTasks, run_blocking};
use crate::web::async_jobs::AsyncJobs;
use crate::web::peer_client::PeerClient;
use crate::web::statistics::ServerStatistics;
use crate::web::{FailurePoints, Listener, ListenerConfig, listener};
use commit::PendingPolls;
use pool::pool_json;
use raft::network::{self, AgentNetwork, Outboxes};
use raft::proposer::{self, Batch};
use raft::storage::OpenedStorage;
use raft::{AgentNode, NodeId, PeerContacts, Raft, RaftLog, RaftTrace, StateMachine, compaction, node_id};
use rejoin::Rejoin;
use spearhead::{PATH_TOO_DEEP, Spearhead, TransactionResult, WritesInProgress, client_id, has_too_deep_path};

pub use agencysh_store::store;

pub use super::web::{
    JwtSecrets, LogControl, LogLevel, LogLevelError, LogMessages, ServerCertificate, ServerLimits, TopicLevels,
};
pub use crate::wal::DataDirectoryError;
pub use config::AgentConfig;
pub use election::RaftRole;
pub use gossip::{DiscoveredPool, GossipError, announce_endpoint, discover};
pub use pool::{AgentPool, PoolMembers, PoolState};
pub use raft::committed_state::CompactionRule;
pub(crate) use raft::disk::agent_id_or_create;
pub use raft::disk::{agent_id, new_agent_id};
pub use raft::storage::Storage;
pub use raft::trace::HostLogs;
pub(crate) use supervision_handle::{Leadership, LeadershipLost, SupervisionHandle};

/// Background tasks that run longer than this after a shutdown are aborted.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);
/// Minimum time that the other agents of a new agency wait for the first one to initialize it.
const MIN_INITIALIZATION_DELAY: Duration = Duration::from_millis(500);

/// Reason why an agent cannot be started.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum AgentError {
    /// The address of the listener is unknown.
    #[error("cannot get the address of the listener")]
    Listener(#[source] std::io::Error),
    /// The Raft timeouts are invalid.
    #[error("invalid Raft timeouts")]
    Timeouts(#[source] Box<openraft::ConfigError>),
    /// The data directory cannot be used.
    #[error("cannot use the agent's data directory")]
    Disk(#[from] DataDirectoryError),
    /// The data directory belongs to an agency of other agents; the pool of an agency is fixed.
    #[error("agent {id} belongs to an agency of {before} agents with another pool")]
    Pool { id: String, before: usize },
    /// openraft does not start.
    #[error("cannot start Raft")]
    Raft(#[source] Box<dyn std::error::Error + Send + Sync>),
}

/// State of a running agent.
pub(crate) struct Agent {
    config: AgentConfig,
    /// Settings that the config endpoint can change.
    supervision: Mutex<SupervisionConfig>,
    pool: AgentPool,
    node_id: NodeId,
    /// Value of the header [`network::RAFT_ADDRESS`] in messages to this agent.
    raft_address: String,
    raft: Raft,
    raft_log: RaftLog,
    trace: RaftTrace,
    /// True if the data directory was in use before.
    restarted: bool,
    machine: StateMachine,
    peers: Arc<PeerContacts>,
    rejoin: Rejoin,
    peer_client: PeerClient,
    role: watch::Sender<RaftRole>,
    /// The last term in which this agent resigned as the leader.
    resigned_term: watch::Sender<Option<u64>>,
    /// When the last message of a leader has arrived, or else when this agent has started.
    leader_heard_at: Mutex<Instant>,
    /// The leader's tree, which includes writes that are not committed yet.
    spearhead: Mutex<Spearhead>,
    /// Sends accepted writes to the task that proposes them to openraft.
    proposals: mpsc::UnboundedSender<Batch>,
    /// The transient tree, which only the leader has.
    transient: Mutex<Store>,
    writes_in_progress: WritesInProgress,
    polls: PendingPolls,
    async_jobs: Arc<AsyncJobs>,
    statistics: Arc<ServerStatistics>,
    counters: metrics::AgentCounters,
    failure_points: FailurePoints,
    /// Set when a client requests a shutdown.
    shutdown_requested: watch::Sender<bool>,
    tasks: BackgroundTasks,
}

impl Agent {
    /// An agent that knows no leader yet, and whose tasks have not been spawned.
    fn new(config: AgentConfig, node: StartedRaft, proposals: mpsc::UnboundedSender<Batch>) -> Self {
        // This is the tree that the agent shows until it becomes the leader.
        let snapshot = node.machine.read(|state| state.tree_at(state.last_compaction_at()));
        let tasks = BackgroundTasks::default();
        Self {
            supervision: Mutex::new(config.supervision.clone()),
            pool: node.pool,
            node_id: node.id,
            raft_address: network::raft_address(&config.pool, node.id),
            raft: node.raft,
            raft_log: node.raft_log,
            trace: node.trace,
            restarted: node.restarted,
            machine: node.machine,
            peers: node.peers,
            rejoin: Rejoin::new(config.rejoins),
            peer_client: PeerClient::new(config.authentication.as_ref()),
            role: watch::Sender::new(RaftRole::Leaderless),
            resigned_term: watch::Sender::new(None),
            leader_heard_at: Mutex::new(Instant::now()),
            spearhead: Mutex::new(Spearhead::frozen(snapshot)),
            proposals,
            transient: Mutex::default(),
            writes_in_progress: WritesInProgress::default(),
            polls: PendingPolls::new(config.limits.max_polls),
            async_jobs: AsyncJobs::new(&config.limits, config.authentication.as_ref(), &tasks),
            statistics: Arc::default(),
            counters: metrics::AgentCounters::default(),
            failure_points: FailurePoints::default(),
            shutdown_requested: watch::Sender::new(false),
            tasks,
            config,
        }
    }

    fn role(&self) -> RaftRole {
        self.role.borrow().clone()
    }

    /// Changes the role and ends the speculative state of an earlier leadership.
    fn set_role(&self, role: RaftRole) {
        let leader_term = role.leader_term();
        self.role.send_if_modified(|current| {
            let has_changed = *current != role;
            *current = role;
            has_changed
        });

        let mut spearhead = lock(&self.spearhead);
        if spearhead.term.is_some() && spearhead.term != leader_term {
            *spearhead = Spearhead::frozen(self.machine.read(|state| state.store()));
        }
    }

    /// Steps down as the leader of `term`.
    fn resign(&self, term: u64) {
        self.resigned_term.send_replace(Some(term));
        if self.role().leader_term() == Some(term) {
            self.trace.resigned(term);
            self.set_role(RaftRole::Leaderless);
        }
    }

    /// The id of the leader that this agent reports in `role`, or `""`.
    ///
    /// A follower gives up a silent leader after the maximum ping interval, and clients rely on that. openraft takes up
    /// to twice as long if it has lost an election to an agent with a longer log.
    fn reported_leader<'a>(&'a self, role: &'a RaftRole) -> &'a str {
        let is_silent = lock(&self.leader_heard_at).elapsed() > self.config.leadership_timeout();
        if is_silent && matches!(role, RaftRole::Follower { .. }) {
            return "";
        }
        role.leader_id(&self.config.id)
    }

    /// Returns whether a majority of the agents responded recently.
    fn has_majority(&self) -> bool {
        let period = self.config.leadership_timeout();
        // A new leader gets a full period to reach the others. Half of the pool plus the leader is a majority.
        self.peers.leadership_age() <= period || self.peers.count_responding_within(period) >= self.config.size() / 2
    }

    /// Returns whether no other agent can have been elected since the leadership of `term` began. That holds if a
    /// majority responded so recently that those agents still refuse to vote, and openraft knows no later term.
    fn holds_lease(&self, term: u64) -> bool {
        let responding = self.peers.count_responding_within(self.config.lease());
        let metrics = self.raft.server_metrics();
        let is_leader = {
            let current = metrics.borrow();
            current.state == openraft::ServerState::Leader && current.vote.leader_id().term == term
        };
        is_leader && responding >= self.config.size() / 2
    }

    /// Starts to serve clients with the committed state, after the leadership of `term` is committed.
    fn start_serving(&self, term: u64) {
        let mut spearhead = lock(&self.spearhead);
        let (store, last) = self.machine.read(|state| (state.store(), state.position()));
        // A later leader has committed an entry meanwhile.
        if last.term != term {
            return;
        }

        *lock(&self.transient) = Store::default();
        self.role.send_if_modified(|role| {
            let is_preparing = *role == RaftRole::Preparing { term };
            if is_preparing {
                log_info!("agent {} is the leader term={term:?}", self.config.id);
                *spearhead = Spearhead::new(term, store, last.index);
                *role = RaftRole::Leader { term };
            }
            is_preparing
        });
    }

    /// The log entry that begins the leadership of `term`.
    fn leadership_entry(&self, term: u64) -> LogEntry {
        LogEntry {
            request: Value::from(json!({ ".agency": self.current_config().leader_configuration(term) })),
            client_id: None,
            epoch_millis: now_millis(),
        }
    }

    /// The configuration with the current endpoints and supervision settings.
    fn current_config(&self) -> AgentConfig {
        AgentConfig {
            pool: self.pool.members(),
            endpoint: self.endpoint(),
            supervision: lock(&self.supervision).clone(),
            ..self.config.clone()
        }
    }

    /// The current advertised endpoint of this agent.
    fn endpoint(&self) -> String {
        match self.pool.member(self.node_id) {
            Some((_, endpoint)) => endpoint,
            None => self.config.endpoint.clone(),
        }
    }

    fn term(&self) -> u64 {
        self.raft.server_metrics().borrow().vote.leader_id().term
    }
}

/// Unix time in milliseconds.
fn now_millis() -> i64 {
    let since = environment::system_now().duration_since(UNIX_EPOCH);
    i64::try_from(since.unwrap_or_default().as_millis()).unwrap_or(i64::MAX)
}

/// Starts an agent on `listener`. With [`Storage::Disk`] it continues with the data of an earlier agent,
/// even if that one crashed.
///
/// # Errors
/// Invalid timeouts, a data directory that cannot be used or has another pool, or an openraft error.
pub async fn start(listener: impl Into<Listener>, config: AgentConfig) -> Result<AgentGuard, AgentError> {
    let listener = listener.into();
    let url = listener
        .url(&config.endpoint, config.certificate.is_some())
        .map_err(AgentError::Listener)?;
    let node = start_raft(&config).await?;

    let (proposals, proposed) = mpsc::unbounded_channel();
    let agent = Arc::new(Agent::new(config, node, proposals));
    spawn_tasks(&agent, listener, proposed);
    Ok(AgentGuard { agent, url })
}

/// A running Raft node, with the parts that it shares with the rest of the agent.
struct StartedRaft {
    id: NodeId,
    pool: AgentPool,
    raft: Raft,
    raft_log: RaftLog,
    trace: RaftTrace,
    /// True if the data directory was in use before.
    restarted: bool,
    machine: StateMachine,
    peers: Arc<PeerContacts>,
}

/// Opens the storage, connects it to the network, and starts openraft on both.
async fn start_raft(config: &AgentConfig) -> Result<StartedRaft, AgentError> {
    let raft_config = config.raft_config().validate();
    let raft_config = raft_config.map_err(|error| AgentError::Timeouts(Box::new(error)))?;

    let peers = Arc::new(PeerContacts::default());
    let own_id = node_id(&config.id);
    let OpenedStorage {
        log: raft_log,
        machine,
        restarted,
    } = open_storage(config).await?;
    let trace = RaftTrace::new(config);
    let raft_log = raft_log.with_trace(trace.clone());
    machine.set_trace(trace.clone());

    let outboxes = Outboxes::default();
    raft_log.enable_early_replication(own_id, outboxes.clone());
    let pool = AgentPool::new(config.pool.clone());
    machine.keep_pool_updated(pool.clone(), &raft_log);
    let network = AgentNetwork::new(peers.clone(), outboxes, pool.clone(), trace.clone(), config);
    let raft_config = Arc::new(raft_config);
    let raft = Raft::new(own_id, raft_config, network, raft_log.clone(), machine.clone());
    let raft = raft.await.map_err(|error| AgentError::Raft(Box::new(error)))?;
    // An agent that lost its data must not become the leader before it has caught up.
    raft.runtime_config().elect(!config.rejoins);

    if restarted {
        machine.forget_before_snapshot();
        if let Err(error) = check_pool(&raft, config).await {
            // Ignore this error: the pool error is the one to report.
            let _ = raft.shutdown().await;
            close_storage(machine, &raft_log).await;
            return Err(error);
        }
    }

    Ok(StartedRaft {
        id: own_id,
        pool,
        raft,
        raft_log,
        trace,
        restarted,
        machine,
        peers,
    })
}

/// Starts the HTTP server and the background tasks of an agent.
fn spawn_tasks(agent: &Arc<Agent>, listener: Listener, proposed: mpsc::UnboundedReceiver<Batch>) {
    let peer_agent = Arc::clone(agent);
    let listener_config = ListenerConfig {
        handler: listener::handler(agent, api::respond),
        is_peer: Arc::new(move |head| api::is_peer(&peer_agent, head)),
        limits: agent.config.limits.clone(),
        statistics: Arc::clone(&agent.statistics),
        certificate: agent.config.certificate.clone(),
    };

    let tasks = &agent.tasks;
    tasks.spawn_graceful(listener::run(listener, listener_config, tasks.shutdown.clone()));
    tasks.spawn(election::track_role(agent.clone()));
    tasks.spawn(proposer::run(agent.raft.clone(), proposed));
    tasks.spawn(compaction::run(agent.raft.clone(), agent.machine.clone()));
    tasks.spawn(initialize_agency(agent.clone()));
}

/// Opens the storage. A data directory is opened on a blocking thread.
async fn open_storage(config: &AgentConfig) -> Result<OpenedStorage, AgentError> {
    let is_directory = matches!(config.storage, Storage::Disk(_));
    let config = config.clone();
    let open = move || config.storage.open(&config.id, config.compaction, config.wait_for_sync);
    if !is_directory {
        return Ok(open()?);
    }

    let opened = run_blocking(open)
        .await
        .map_err(|error| AgentError::Raft(Box::new(error)))?;
    Ok(opened?)
}

/// Closes the storage and releases the data directory.
async fn close_storage(machine: StateMachine, raft_log: &RaftLog) {
    let _ = run_blocking(move || machine.finish_snapshots()).await;
    raft_log.close().await;
}

/// Checks that the pool is the one in the data directory.
async fn check_pool(raft: &Raft, config: &AgentConfig) -> Result<(), AgentError> {
    let before = raft.with_raft_state(|state| {
        state
            .membership_state
            .effective()
            .voter_ids()
            .collect::<BTreeSet<NodeId>>()
    });
    let before = before.await.map_err(|error| AgentError::Raft(Box::new(error)))?;

    let pool: BTreeSet<NodeId> = config.pool.iter().map(|(id, _)| node_id(id)).collect();
    // There are no voters if the agent stopped before the agency was initialized.
    if before.is_empty() || before == pool {
        return Ok(());
    }

    Err(AgentError::Pool {
        id: config.id.clone(),
        before: before.len(),
    })
}

async fn is_initialized(raft: &Raft) -> bool {
    raft.is_initialized().await.unwrap_or(false)
}

/// Initializes Raft in a new agency. The first agent of the pool does so at once, the others only if it has not
/// contacted them within a timeout. Initializing twice is harmless, as all start with the same entry.
async fn initialize_agency(agent: Arc<Agent>) {
    if is_initialized(&agent.raft).await {
        if agent.config.size() == 1 {
            // No other agent can be the leader, so there is no timeout to wait for.
            let _ = agent.raft.trigger().elect().await;
        }
        return;
    }

    if agent.config.rejoins {
        // The leader sends the log.
        return;
    }

    let first_member = agent.config.pool.first();
    if first_member.is_some_and(|(id, _)| *id != agent.config.id) {
        tokio::time::sleep(agent.config.max_ping.max(MIN_INITIALIZATION_DELAY)).await;
        if is_initialized(&agent.raft).await {
            return;
        }
    }

    let members = agent.config.pool.iter().map(|(id, endpoint)| {
        let node = AgentNode {
            agent_id: id.clone(),
            endpoint: endpoint.clone(),
        };
        (node_id(id), node)
    });
    if let Err(error) = agent.raft.initialize(members.collect::<BTreeMap<_, _>>()).await {
        log_debug!("the agency is already initialized error={error}");
    }
}

/// A running agent. Dropping it starts the shutdown, but does not wait for it.
#[derive(derive_more::Debug)]
pub struct AgentGuard {
    #[debug("{}", agent.config.id)]
    agent: Arc<Agent>,
    url: String,
}

impl AgentGuard {
    /// The URL of the listener, such as `http://127.0.0.1:8531`.
    pub fn url(&self) -> &str {
        &self.url
    }

    /// The agent's id.
    pub fn id(&self) -> &str {
        &self.agent.config.id
    }

    /// The current Raft role.
    pub fn role(&self) -> RaftRole {
        self.agent.role()
    }

    /// Receives changes of the agents' endpoints.
    pub fn pool_changes(&self) -> watch::Receiver<PoolState> {
        self.agent.pool.subscribe()
    }

    /// Waits until an agent that lost its data has everything that is committed.
    pub fn caught_up(&self) -> impl Future<Output = ()> + Send + 'static {
        self.agent.rejoin.finished()
    }

    /// Waits until a client requests a shutdown, which the owner of the handle then has to perform. Returns false if
    /// the agent ends first.
    pub fn shutdown_requested(&self) -> impl Future<Output = bool> + Send + 'static {
        let mut requested = self.agent.shutdown_requested.subscribe();
        async move { requested.wait_for(|requested| *requested).await.is_ok() }
    }

    /// Waits until Raft has stopped by itself: after a write error, the agent cannot continue.
    pub(super) fn raft_stopped(&self) -> impl Future<Output = ()> + Send + 'static {
        let mut metrics = self.agent.raft.server_metrics();
        // The channel closes when openraft ends.
        async move { while metrics.changed().await.is_ok() {} }
    }

    /// Starts the shutdown, which [`Self::shutdown`] waits for.
    fn begin_shutdown(&self) {
        self.agent.tasks.shutdown.cancel();
    }

    /// Shuts down: requests in progress get a 503, all tasks end, and the data directory is released.
    pub async fn shutdown(self) {
        self.begin_shutdown();
        if let Err(error) = self.agent.raft.shutdown().await {
            log_debug!("raft ended abnormally error={error}");
        }
        self.agent.tasks.join_or_abort(SHUTDOWN_TIMEOUT).await;
        close_storage(self.agent.machine.clone(), &self.agent.raft_log).await;
    }
}

impl Drop for AgentGuard {
    fn drop(&mut self) {
        self.begin_shutdown();
    }
}
