//! openraft's messages between agents, as JSON over HTTP or HTTPS.
//!
//! This file has openraft's traits; `outbox` sends the entries of the log.
//!
//! Each message names its agency and its recipient in a header, so that an agent on a reused port rejects messages for
//! its predecessor. The scheme of an endpoint decides whether TLS is used. As in `arangod`, certificates are not
//! verified: TLS protects against eavesdropping, and the token in each message authenticates the sender.
//!
//! openraft waits only one heartbeat interval for a response. The request then continues in the background, so that it
//! still succeeds on a busy machine. A request with entries runs until they are stored, and a heartbeat runs for a few
//! intervals.

mod outbox;

use std::sync::Arc;
use std::time::Duration;

use agencysh_client::http::to_url;
use axum::body::Bytes;
use axum::http::{HeaderName, Method, StatusCode};
use openraft::error::{Fatal, RPCError, RaftError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use tokio::task::{JoinError, JoinHandle};
use tokio::time::Instant;

use super::{
    AgentNode, AppendRequest, CommittedState, LogId, NodeId, PeerContacts, RaftTrace, Snapshot, SnapshotMeta,
    TypeConfig, Vote, decode_any_depth, encode_state,
};
use crate::agent::{AgentConfig, AgentPool};
use crate::environment;
use crate::tasks::run_blocking;
use crate::web::peer_client::{PeerClient, PeerError, PeerRequest};
use outbox::Outbox;

pub use outbox::Outboxes;

/// Path prefix of all agent-to-agent endpoints.
pub const PRIVATE_PREFIX: &str = "/_api/agency_priv/";
/// Endpoint for log entries and heartbeats.
pub const APPEND_ROUTE: &str = "raft-append";
/// Endpoint for vote requests.
pub const VOTE_ROUTE: &str = "raft-vote";
/// Endpoint for the position of an agent's last log entry.
pub const LAST_LOG_ROUTE: &str = "raft-last-log";
/// Endpoint for snapshots.
pub const SNAPSHOT_ROUTE: &str = "raft-snapshot";

/// Header with the [`raft_address`] of the recipient.
pub static RAFT_ADDRESS: HeaderName = HeaderName::from_static("x-agency-raft-address");

/// Timeout of a heartbeat in heartbeat intervals; the next one uses another connection.
const HEARTBEAT_TIMEOUT_INTERVALS: u32 = 4;
/// Base timeout for log entries and snapshots. After it expires, they are sent again over another connection.
const MESSAGE_TIMEOUT: Duration = Duration::from_secs(30);
/// The slowest expected transfer rate, from which the extra timeout for large messages is computed.
const MIN_BYTES_PER_SECOND: usize = 4 << 20;
/// Responses contain neither entries nor snapshots.
const MAX_RESPONSE_BYTES: usize = 1 << 20;

/// Identifies one agent of the agency with this pool.
pub fn raft_address(pool: &[(String, String)], target: NodeId) -> String {
    let mut ids: Vec<&str> = pool.iter().map(|(id, _)| id.as_str()).collect();
    ids.sort_unstable();
    let agency = Sha256::digest(ids.join("\n"));
    format!("{}/{target:016x}", hex::encode(&agency[..8]))
}

/// The first line of a snapshot message, as JSON.
#[derive(Debug, Serialize, Deserialize)]
pub struct SnapshotHeader {
    /// The leader's vote.
    pub vote: Vote,
    /// openraft's metadata of the snapshot.
    pub meta: SnapshotMeta,
}

/// openraft's network to the other agents.
#[derive(Clone)]
pub struct AgentNetwork {
    client: PeerClient,
    heartbeat_interval: Duration,
    peers: Arc<PeerContacts>,
    pool: AgentPool,
    outboxes: Outboxes,
    trace: RaftTrace,
}

impl AgentNetwork {
    /// The network of one agent.
    pub fn new(
        peers: Arc<PeerContacts>,
        outboxes: Outboxes,
        pool: AgentPool,
        trace: RaftTrace,
        config: &AgentConfig,
    ) -> Self {
        let client = PeerClient::new(config.authentication.as_ref());
        Self {
            client,
            heartbeat_interval: config.heartbeat(),
            peers,
            pool,
            outboxes,
            trace,
        }
    }
}

impl RaftNetworkFactory<TypeConfig> for AgentNetwork {
    type Network = RaftPeer;

    async fn new_client(&mut self, target: NodeId, node: &AgentNode) -> RaftPeer {
        let outbox = self.outboxes.for_peer(PeerConnection {
            client: self.client.clone(),
            heartbeat_interval: self.heartbeat_interval,
            peers: self.peers.clone(),
            pool: self.pool.clone(),
            target,
            endpoint: node.endpoint.clone(),
            address: raft_address(&self.pool.members(), target),
        });
        RaftPeer {
            outbox,
            heartbeat: None,
            trace: self.trace.clone(),
        }
    }
}

/// A heartbeat that runs in its own task. On a busy machine it takes longer than openraft waits, but it still has to
/// arrive.
struct PendingHeartbeat {
    vote: Vote,
    prev_log_id: Option<LogId>,
    response: JoinHandle<RaftAppendResult>,
}

impl PendingHeartbeat {
    /// Returns whether its response also answers `message`.
    fn matches(&self, message: &AppendRequest) -> bool {
        self.vote == message.vote && self.prev_log_id == message.prev_log_id
    }
}

/// Connection to one other agent for one of openraft's replication streams.
pub struct RaftPeer {
    outbox: Arc<Outbox>,
    heartbeat: Option<PendingHeartbeat>,
    trace: RaftTrace,
}

impl RaftPeer {
    /// Sends log entries. While a large message is in flight, an empty append without preconditions keeps
    /// the leadership alive on both sides.
    async fn send_entries(&mut self, message: AppendRequest) -> RaftAppendResult {
        let keep_alive = AppendRequest {
            vote: message.vote,
            prev_log_id: None,
            entries: Vec::new(),
            leader_commit: None,
        };

        let outbox = Arc::clone(&self.outbox);
        let on_slow_response = || {
            let is_in_flight = self
                .heartbeat
                .as_ref()
                .is_some_and(|heartbeat| !heartbeat.response.is_finished());
            if !is_in_flight {
                self.heartbeat = Some(self.start_heartbeat(keep_alive));
            }
        };
        outbox.append_entries(message, on_slow_response).await
    }

    /// Returns the response to a heartbeat. If openraft has stopped waiting for an equivalent heartbeat, the response
    /// to that one counts, so that an agent that always responds late does not appear unreachable.
    async fn send_heartbeat(&mut self, message: AppendRequest) -> RaftAppendResult {
        if self.outbox.try_skip_heartbeat(&message) {
            return Ok(AppendEntriesResponse::Success);
        }

        let response = self.join_or_start_heartbeat(message).await;
        // A task ends without a response only at shutdown.
        response.unwrap_or_else(|_| Err(self.outbox.connection.timeout_error()))
    }

    /// Waits for the previous heartbeat if it is equivalent to `message`, and for a new one otherwise.
    async fn join_or_start_heartbeat(&mut self, message: AppendRequest) -> Result<RaftAppendResult, JoinError> {
        let equivalent = self.heartbeat.take().filter(|heartbeat| heartbeat.matches(&message));
        match equivalent {
            // The response came too late for the previous call, so use it for this one.
            Some(finished) if finished.response.is_finished() => {
                self.heartbeat = Some(self.start_heartbeat(message));
                finished.response.await
            }
            Some(running) => self.wait_for_heartbeat(running).await,
            None => {
                let started = self.start_heartbeat(message);
                self.wait_for_heartbeat(started).await
            }
        }
    }

    /// Keeps the heartbeat in `self` during the wait, so that it survives if openraft drops this future.
    async fn wait_for_heartbeat(&mut self, heartbeat: PendingHeartbeat) -> Result<RaftAppendResult, JoinError> {
        let stored = self.heartbeat.insert(heartbeat);
        let response = (&mut stored.response).await;
        self.heartbeat = None;
        response
    }

    fn start_heartbeat(&self, message: AppendRequest) -> PendingHeartbeat {
        let connection = Arc::clone(&self.outbox.connection);
        let vote = message.vote;
        let prev_log_id = message.prev_log_id;
        let response = environment::spawn(async move { connection.send_heartbeat(&message).await });
        PendingHeartbeat {
            vote,
            prev_log_id,
            response,
        }
    }
}

/// Encodes the body of a snapshot message on a blocking thread.
async fn encode_snapshot(
    connection: &PeerConnection,
    header: SnapshotHeader,
    state: Arc<CommittedState>,
) -> Result<Bytes, PeerError> {
    let task = run_blocking(move || encode_state(Vec::new(), &header, &state));
    match task.await {
        Ok(Ok(body)) => Ok(body.into()),
        Ok(Err(source)) => Err(connection.codec_error(source)),
        // The runtime is shutting down.
        Err(_) => Err(connection.timeout_error()),
    }
}

type RaftPeerError = RPCError<NodeId, AgentNode, RaftError<NodeId>>;

/// Reports a failure as `Unreachable`, which makes openraft back off before it retries.
fn unreachable_error(error: PeerError) -> RaftPeerError {
    RPCError::Unreachable(Unreachable::new(&error))
}

impl RaftNetwork<TypeConfig> for RaftPeer {
    async fn append_entries(
        &mut self,
        message: AppendRequest,
        _option: RPCOption,
    ) -> Result<AppendEntriesResponse<NodeId>, RaftPeerError> {
        let previous = message.prev_log_id;
        let last = message.entries.last().map(|entry| entry.log_id);
        let response = if last.is_none() {
            self.send_heartbeat(message).await
        } else {
            self.send_entries(message).await
        };

        if let Ok(response) = &response {
            self.trace
                .append_answered(self.outbox.connection.target, previous, last, response);
        }
        if matches!(response, Ok(AppendEntriesResponse::Conflict)) {
            self.outbox.reset_match_position();
        }
        response.map_err(unreachable_error)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<NodeId>, StreamingError<TypeConfig, Fatal<NodeId>>> {
        let last = snapshot.meta.last_log_id;
        let header = SnapshotHeader {
            vote,
            meta: snapshot.meta,
        };

        let connection = &self.outbox.connection;
        let sent = Instant::now();
        let post = async {
            let body = encode_snapshot(connection, header, *snapshot.snapshot).await?;
            connection.post::<SnapshotResponse<NodeId>>(SNAPSHOT_ROUTE, body).await
        };
        let response = tokio::select! {
            biased;
            closed = cancel => return Err(StreamingError::Closed(closed)),
            response = post => response,
        };
        let response = response.map_err(|error| StreamingError::Unreachable(Unreachable::new(&error)))?;

        // An agent with a higher vote follows another leader.
        if response.vote == vote {
            self.trace.snapshot_sent(connection.target, last);
            connection.peers.record_response(connection.target, sent, None);
        }
        Ok(response)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<NodeId>,
        _option: RPCOption,
    ) -> Result<VoteResponse<NodeId>, RaftPeerError> {
        let body = self.outbox.connection.encode(&request).map_err(unreachable_error)?;
        self.outbox
            .connection
            .post(VOTE_ROUTE, body)
            .await
            .map_err(unreachable_error)
    }

    fn backoff(&self) -> Backoff {
        Backoff::new(std::iter::repeat(self.outbox.connection.heartbeat_interval))
    }
}

/// Result of sending log entries or a heartbeat.
type RaftAppendResult = Result<AppendEntriesResponse<NodeId>, PeerError>;

/// Connection to one other agent.
struct PeerConnection {
    client: PeerClient,
    heartbeat_interval: Duration,
    peers: Arc<PeerContacts>,
    pool: AgentPool,
    target: NodeId,
    /// The endpoint that openraft knows; the pool may have a newer one.
    endpoint: String,
    /// Value of the header [`RAFT_ADDRESS`].
    address: String,
}

impl PeerConnection {
    fn url(&self) -> String {
        let known = self.pool.member(self.target);
        to_url(known.as_ref().map_or(&self.endpoint, |(_, endpoint)| endpoint))
    }

    /// Posts a message that may be large.
    async fn post<T: DeserializeOwned>(&self, route: &str, body: Bytes) -> Result<T, PeerError> {
        let extension = Duration::from_secs((body.len() / MIN_BYTES_PER_SECOND) as u64);
        self.post_within(MESSAGE_TIMEOUT + extension, route, body).await
    }

    async fn post_within<T: DeserializeOwned>(
        &self,
        timeout: Duration,
        route: &str,
        body: Bytes,
    ) -> Result<T, PeerError> {
        let endpoint = self.url();
        let request = PeerRequest {
            method: Method::POST,
            endpoint: &endpoint,
            target: &format!("{PRIVATE_PREFIX}{route}"),
            header: Some((&RAFT_ADDRESS, &self.address)),
            body,
            timeout,
            max_response_bytes: MAX_RESPONSE_BYTES,
        };

        let (status, bytes) = self.client.send(request).await?;
        if status != StatusCode::OK {
            return Err(PeerError::Status { endpoint, status });
        }
        decode_any_depth(&bytes).map_err(|source| self.codec_error(source))
    }

    fn encode(&self, message: &impl Serialize) -> Result<Bytes, PeerError> {
        let encoded = serde_json::to_vec(message);
        encoded.map(Bytes::from).map_err(|source| self.codec_error(source))
    }

    fn codec_error(&self, source: serde_json::Error) -> PeerError {
        PeerError::Codec {
            endpoint: self.url(),
            source: source.into(),
        }
    }

    fn timeout_error(&self) -> PeerError {
        PeerError::Timeout { endpoint: self.url() }
    }

    /// Sends a message without log entries.
    async fn send_heartbeat(&self, message: &AppendRequest) -> RaftAppendResult {
        let body = self.encode(message)?;
        let sent = Instant::now();
        let timeout = HEARTBEAT_TIMEOUT_INTERVALS * self.heartbeat_interval;
        let response = self.post_within(timeout, APPEND_ROUTE, body).await?;

        // An agent with a higher vote follows another leader.
        if !matches!(response, AppendEntriesResponse::HigherVote(_)) {
            self.peers.record_response(self.target, sent, None);
        }
        Ok(response)
    }
}
