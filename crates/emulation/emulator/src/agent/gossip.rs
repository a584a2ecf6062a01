//! Gossip before Raft starts: agents that know only each other's addresses exchange ids and endpoints
//! until the pool is complete (agency-protocol.md §1.8).
//!
//! In each round, `discover` sends all that it knows to every address that it knows, and merges the responses.
//! Meanwhile a temporary HTTP server merges and answers the messages of the others. Once Raft runs,
//! `api::legacy_peers` answers them instead.
//!
//! `announce_endpoint` uses the same message to tell a complete pool that an agent has moved.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agencysh_client::http::to_url;
use axum::body::{self, Body};
use axum::http::request::Parts;
use axum::http::{Method, Request, StatusCode};
use axum::response::Response;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use tokio::net::TcpListener;
use tokio::time::Instant;

use super::AgentConfig;
use crate::tasks::BackgroundTasks;
use crate::web::peer_client::{PeerClient, PeerError};
use crate::web::{ApiError, ApiResult, ListenerConfig, ServerLimits, auth, listener, response};
use crate::{ARANGODB_VERSION, environment, lock};

const GOSSIP_ROUTE: &str = "/_api/agency_priv/gossip";
/// Time between two rounds of requests.
const ROUND_INTERVAL: Duration = Duration::from_millis(100);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// Delay before missing agents are first logged, and the interval between later messages.
const FIRST_REPORT_DELAY: Duration = Duration::from_secs(1);
const REPORT_INTERVAL: Duration = Duration::from_secs(5);
/// Time between two announcements of a new endpoint.
const ANNOUNCEMENT_INTERVAL: Duration = Duration::from_secs(1);
const MAX_MESSAGE_BYTES: usize = 1 << 20;

/// Reason why the pool cannot be completed.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum GossipError {
    /// There are more agents than the configured agency size.
    #[error("{found} agents want to join an agency of {size}: {pool}")]
    TooMany { found: usize, size: usize, pool: String },
}

/// The agents that gossip has found.
#[derive(Clone, Debug, Default)]
pub struct DiscoveredPool {
    /// Endpoints by agent id.
    pub members: BTreeMap<String, String>,
    /// See [`AgentConfig::incarnations`].
    pub incarnations: BTreeMap<String, String>,
    /// True if these agents have committed entries already, so that this agent must have lost its data.
    pub is_in_use: bool,
}

/// A gossip message, or the response to it.
#[derive(Debug, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct GossipMessage {
    pub(super) id: String,
    pub(super) endpoint: String,
    /// Known endpoints by agent id.
    pub(super) pool: BTreeMap<String, String>,
    /// See [`AgentConfig::incarnations`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) incarnations: BTreeMap<String, String>,
    /// Sent only by agents that have already found each other, and only to an agent that was not among them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) commit_index: Option<u64>,
}

/// The state that the sending and the receiving side of `discover` share.
struct GossipState {
    config: AgentConfig,
    known: Mutex<DiscoveredPool>,
    /// The number of agents that the pool should have.
    size: usize,
    /// True once an agency that is complete without this agent has refused it.
    is_rejected: AtomicBool,
}

impl GossipState {
    /// The state of an agent that knows only itself, under a new incarnation.
    fn new(config: &AgentConfig, size: usize) -> Self {
        let incarnation = environment::uuid().to_string();
        let known = DiscoveredPool {
            members: BTreeMap::from([(config.id.clone(), config.endpoint.clone())]),
            incarnations: BTreeMap::from([(config.id.clone(), incarnation)]),
            is_in_use: false,
        };
        Self {
            config: config.clone(),
            known: Mutex::new(known),
            size,
            is_rejected: AtomicBool::new(false),
        }
    }

    fn message(&self) -> GossipMessage {
        let known = lock(&self.known).clone();
        GossipMessage {
            id: self.config.id.clone(),
            endpoint: self.config.endpoint.clone(),
            pool: known.members,
            incarnations: known.incarnations,
            commit_index: None,
        }
    }

    /// The response to `GET /_api/agency/config` of an agent that belongs to no agency.
    fn describe(&self) -> Json {
        let restarted = false;
        let version = 1;
        let mut configuration = self.config.to_json(restarted, version);
        configuration["pool"] = json!(lock(&self.known).members);
        configuration["active"] = json!([]);
        configuration["agency size"] = json!(self.size);
        configuration["pool size"] = json!(self.size);

        json!({
            "term": 0,
            "leaderId": "",
            "commitIndex": 0,
            "lastCompactionAt": 0,
            "nextCompactionAfter": self.config.compaction.step,
            "configuration": configuration,
            "engine": "rocksdb",
            "version": ARANGODB_VERSION,
        })
    }

    /// Adds the agents in another agent's message.
    fn merge(&self, mut message: GossipMessage) {
        message.pool.insert(message.id, message.endpoint);
        // This agent's own entries have priority.
        message.pool.remove(&self.config.id);
        message.incarnations.remove(&self.config.id);

        let mut known = lock(&self.known);
        known.members.append(&mut message.pool);
        known.incarnations.append(&mut message.incarnations);
        if message.commit_index.is_some_and(|index| index > 0) {
            known.is_in_use = true;
        }
    }
}

/// Exchanges gossip with the agents at `peers` until `size` agents are known, and returns them. Like arangod, an agent
/// that a complete agency refuses keeps running, and never gets further.
///
/// # Errors
/// [`GossipError`].
pub async fn discover(
    listener: &TcpListener,
    config: &AgentConfig,
    peers: &[String],
    size: usize,
) -> Result<DiscoveredPool, GossipError> {
    let state = Arc::new(GossipState::new(config, size));

    tokio::select! {
        biased;
        () = find_agents(&state, peers) => {}
        never = serve(listener, &state) => match never {},
    }

    let known = lock(&state.known).clone();
    let found = known.members.len();
    if found > size {
        let pool: Vec<_> = known
            .members
            .iter()
            .map(|(id, endpoint)| format!("{id} at {endpoint}"))
            .collect();
        return Err(GossipError::TooMany {
            found,
            size,
            pool: pool.join(", "),
        });
    }

    Ok(known)
}

/// Announces this agent's endpoint to the others until each of them knows it.
pub async fn announce_endpoint(config: AgentConfig, peers: Vec<String>) {
    let client = PeerClient::new(config.authentication.as_ref());
    let mut urls = urls_of_others(&config, config.pool.iter().map(|(_, endpoint)| endpoint).chain(&peers));
    let pool = BTreeMap::from([(config.id.clone(), config.endpoint.clone())]);
    let message = json!({ "id": config.id, "endpoint": config.endpoint, "pool": pool });

    let mut informed = BTreeSet::new();
    let other_agents = config.size() - 1;
    while informed.len() < other_agents {
        for url in urls.clone() {
            let Ok(GossipReply::Message(response)) = send_gossip(&client, &url, &message).await else {
                continue;
            };
            // Others may have moved, too.
            urls.append(&mut urls_of_others(&config, response.pool.values()));
            // An old endpoint may still lead to this agent.
            if response.id != config.id && response.pool.get(&config.id) == Some(&config.endpoint) {
                informed.insert(response.id);
            }
        }
        tokio::time::sleep(ANNOUNCEMENT_INTERVAL).await;
    }
}

/// URLs of endpoints, except this agent's own.
fn urls_of_others<'a>(config: &AgentConfig, endpoints: impl Iterator<Item = &'a String>) -> BTreeSet<String> {
    let mut urls: BTreeSet<String> = endpoints.map(|endpoint| to_url(endpoint)).collect();
    urls.remove(&to_url(&config.endpoint));
    urls
}

/// Returns when the pool is complete.
async fn find_agents(state: &GossipState, peers: &[String]) {
    let size = state.size;
    let client = PeerClient::new(state.config.authentication.as_ref());
    let mut report_at = Instant::now() + FIRST_REPORT_DELAY;
    while lock(&state.known).members.len() < size {
        let message = state.message();
        let mut outcomes = Vec::new();
        for url in urls_of_others(&state.config, message.pool.values().chain(peers)) {
            let outcome = gossip_with(state, &client, &url, &message).await;
            outcomes.push(format!("{url}: {outcome}"));
        }

        let known = lock(&state.known).members.len();
        if known >= size {
            break;
        }

        if Instant::now() >= report_at {
            report_at = Instant::now() + REPORT_INTERVAL;
            let outcomes = if outcomes.is_empty() {
                "--agency.endpoint names no other agent".to_owned()
            } else {
                outcomes.join("; ")
            };
            log_warn!("waiting for the other agents, {known} of {size} are known ({outcomes})");
        }

        tokio::time::sleep(ROUND_INTERVAL).await;
    }
}

/// Exchanges gossip with one agent, and merges its response. Returns a description of the outcome for the log.
async fn gossip_with(state: &GossipState, client: &PeerClient, url: &str, message: &GossipMessage) -> String {
    match send_gossip(client, url, message).await {
        Ok(GossipReply::Message(response)) => {
            state.merge(response);
            "responds".to_owned()
        }
        Ok(GossipReply::Status(StatusCode::FORBIDDEN)) => {
            let was_rejected = state.is_rejected.swap(true, Ordering::Relaxed);
            if !was_rejected {
                log_error!(
                    "the agency of {url} is complete and does not know this agent, {}; to restart one of its \
                     agents, use that agent's data directory, or if that is lost, \
                     --agency.disaster-recovery-id with that agent's id",
                    state.config.id
                );
            }
            "does not know this agent".to_owned()
        }
        Ok(GossipReply::Status(StatusCode::UNAUTHORIZED)) => "has another JWT secret".to_owned(),
        Ok(GossipReply::Status(status)) => format!("responds with {status}"),
        Err(PeerError::Timeout { .. }) => "timeout".to_owned(),
        Err(error) => root_cause(&error),
    }
}

fn root_cause(error: &(dyn std::error::Error + 'static)) -> String {
    let causes = std::iter::successors(Some(error), |error| error.source());
    causes.last().unwrap_or(error).to_string()
}

/// Another agent's response to gossip.
enum GossipReply {
    Message(GossipMessage),
    /// The body is not gossip, as after an error.
    Status(StatusCode),
}

/// Sends the known agents to another agent.
async fn send_gossip(client: &PeerClient, url: &str, message: &impl Serialize) -> Result<GossipReply, PeerError> {
    let response = client.send_json(url, Method::POST, GOSSIP_ROUTE, Some(message), REQUEST_TIMEOUT);
    let (status, body): (_, Json) = response.await?;

    // A refusal is sent with status 500, and only its body distinguishes it from other errors.
    if body["code"] == StatusCode::FORBIDDEN.as_u16() {
        return Ok(GossipReply::Status(StatusCode::FORBIDDEN));
    }
    match serde_json::from_value(body) {
        Ok(message) => Ok(GossipReply::Message(message)),
        Err(_) => Ok(GossipReply::Status(status)),
    }
}

/// Handles requests while the pool is incomplete.
async fn serve(listener: &TcpListener, state: &Arc<GossipState>) -> std::convert::Infallible {
    let authenticated = Arc::clone(state);
    let config = ListenerConfig {
        handler: listener::handler(state, handle),
        is_peer: Arc::new(move |head| require_gossip_request(&authenticated, head).is_ok()),
        limits: ServerLimits::default(),
        statistics: Arc::default(),
        certificate: state.config.certificate.clone(),
    };
    listener::accept(listener, config, &BackgroundTasks::default()).await;
    std::future::pending().await
}

/// Fails if a request is not authenticated, or with `ApiError::Starting` if it is anything but gossip.
fn require_gossip_request(state: &GossipState, head: &Parts) -> ApiResult<()> {
    auth::authenticate(state.config.authentication.as_ref(), None, head)?;
    if head.method == Method::POST && head.uri.path() == GOSSIP_ROUTE {
        Ok(())
    } else {
        Err(ApiError::Starting)
    }
}

/// Merges another agent's gossip, and responds with all that this agent knows.
async fn handle(state: Arc<GossipState>, request: Request<Body>) -> Response {
    let (head, body) = request.into_parts();
    if let Err(error) = require_gossip_request(&state, &head) {
        if matches!(error, ApiError::Starting) && state.is_rejected.load(Ordering::Relaxed) {
            return response::encode_json(respond_as_rejected(&state, &head));
        }
        return response::encode_json(Err(error));
    }

    // A body that cannot be read counts as empty, which is a bad parameter below.
    let body = body::to_bytes(body, MAX_MESSAGE_BYTES).await.unwrap_or_default();
    let Ok(message) = serde_json::from_slice(&body) else {
        return response::encode_json(Err(ApiError::BadParameter));
    };

    state.merge(message);
    response::encode_json(Ok(response::ok(&json!(state.message()))))
}

/// An agent that was refused shows its configuration, so that a coordinator reports it as GOOD, but it has no leader.
fn respond_as_rejected(state: &GossipState, head: &Parts) -> ApiResult {
    match head.uri.path().strip_prefix("/_api/agency/") {
        Some("config") if head.method == Method::GET => Ok(response::ok(&state.describe())),
        Some(_) => Err(ApiError::NoLeader),
        None => Err(ApiError::Starting),
    }
}
