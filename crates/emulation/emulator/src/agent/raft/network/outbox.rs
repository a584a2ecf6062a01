//! Log entries for the other agents, at most one message in flight to each.
//!
//! A leader sends its entries while it still writes them to its own disk (Ongaro's dissertation, §10.2.1). openraft
//! requests their replication only after the write, by which time the message is in flight or has been answered. The
//! leader's own copy still counts only once it is written.
//!
//! So a message starts either in `Outboxes::replicate_early` or, if the agent was not ready for it then, in
//! `Outbox::append_entries`. A task sends it and records the result in the `ReplicationState`, from which
//! `append_entries` answers openraft. The outbox also skips heartbeats that closely follow a response, and delays their
//! commit position in the hope that the next entries will carry it.
//!
//! As in openraft, a log position is an `Option<LogId>`. `None` is the position before the first entry, and compares as
//! less than any other.

use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::body::Bytes;
use openraft::raft::AppendEntriesResponse;
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;

use super::{APPEND_ROUTE, PeerConnection, RaftAppendResult};
use crate::agent::raft::{AppendRequest, LogId, Vote};
use crate::environment::boxed;
use crate::web::peer_client::PeerError;
use crate::{environment, lock};

/// An agent needs no heartbeat within this time after its last response.
const HEARTBEAT_SKIP_TIME: Duration = Duration::from_millis(10);

/// The commit index is sent with the next entries, or on its own if there are none for this long.
const COMMIT_DELAY: Duration = Duration::from_millis(2);

/// What the leader knows about one other agent's log, and what it is sending there.
#[derive(Default)]
struct ReplicationState {
    /// Identifies the leadership. When it changes, all knowledge about the agent is reset.
    vote: Option<Vote>,
    /// The last entry that the agent is known to have.
    match_log_id: Option<LogId>,
    /// Result of the last message with entries.
    last_succeeded: bool,
    /// The commit position that the agent has received.
    known_commit: Option<LogId>,
    /// The newest commit position, which the agent has to receive.
    commit: Option<LogId>,
    /// True if a task is about to send the commit position.
    has_commit_task: bool,
    last_append: Option<Instant>,
    /// The message in flight. A failed one stays here until openraft has received its result.
    in_flight: Option<InFlightAppend>,
    /// Numbers the messages across leaderships, so that a late result is not taken for that of a newer message.
    append_count: u64,
}

impl ReplicationState {
    /// Resets the state if it belongs to another leadership.
    fn reset_for(&mut self, vote: Vote) {
        if self.vote != Some(vote) {
            *self = Self {
                vote: Some(vote),
                has_commit_task: self.has_commit_task,
                append_count: self.append_count,
                ..Self::default()
            };
        }
    }

    /// Registers a message as in flight, which cancels the previous one. The caller has to send it.
    fn start_append(&mut self, message: &AppendRequest, was_requested: bool) -> OutgoingAppend {
        let (cancel, cancelled) = oneshot::channel();
        let sent = Instant::now();
        self.last_append = Some(sent);
        self.append_count += 1;
        self.in_flight = Some(InFlightAppend {
            number: self.append_count,
            first: message.entries.first().map(|entry| entry.log_id),
            was_requested,
            failure: None,
            _cancel: cancel,
        });

        OutgoingAppend {
            number: self.append_count,
            sent,
            vote: message.vote,
            commit: message.leader_commit,
            last: message.entries.last().map(|entry| entry.log_id).or(message.prev_log_id),
            cancelled,
        }
    }

    /// The result for openraft, if the agent already has some of these entries.
    fn known_result(&self, first: Option<LogId>, last: Option<LogId>) -> Option<RaftAppendResult> {
        match self.match_log_id {
            known if known >= last => Some(Ok(AppendEntriesResponse::Success)),
            known if known >= first => Some(Ok(AppendEntriesResponse::PartialSuccess(known))),
            _ => None,
        }
    }
}

/// A message in flight, which is cancelled when this is dropped.
struct InFlightAppend {
    number: u64,
    first: Option<LogId>,
    /// True once openraft has waited for this message.
    was_requested: bool,
    failure: Option<RaftAppendResult>,
    _cancel: oneshot::Sender<()>,
}

/// The sending task's counterpart of the `InFlightAppend` with the same number.
struct OutgoingAppend {
    number: u64,
    sent: Instant,
    vote: Vote,
    commit: Option<LogId>,
    last: Option<LogId>,
    cancelled: oneshot::Receiver<()>,
}

/// The status of the entries that openraft wants to send.
enum AppendStatus {
    /// The agent already has some or all of them.
    Known(RaftAppendResult),
    /// They are in the message with this number. It is slow if openraft has waited for it before.
    InFlight { number: u64, is_slow: bool },
}

/// Log entries for one other agent.
pub(super) struct Outbox {
    pub(super) connection: Arc<PeerConnection>,
    state: Mutex<ReplicationState>,
    result_received: Notify,
}

impl Outbox {
    /// Starts early replication, if the agent has all earlier entries and no message is in flight.
    fn try_start_early(&self, message: &AppendRequest) -> Option<OutgoingAppend> {
        let mut state = lock(&self.state);
        let is_ready = state.vote == Some(message.vote)
            && state.last_succeeded
            && state.match_log_id == message.prev_log_id
            && state.in_flight.is_none();
        if !is_ready {
            return None;
        }
        let was_requested = false;
        Some(state.start_append(message, was_requested))
    }

    /// Sends entries, unless the agent has them or they are in flight. openraft waits only for one
    /// heartbeat interval, and then requests the same entries and later ones; `on_slow_response` is called
    /// in that case.
    pub(super) async fn append_entries(
        self: &Arc<Self>,
        message: AppendRequest,
        on_slow_response: impl FnOnce(),
    ) -> RaftAppendResult {
        let vote = message.vote;
        let first = message.entries.first().map(|entry| entry.log_id);
        let last = message.entries.last().map(|entry| entry.log_id);

        let (number, is_slow) = match self.start_or_join(message, first, last) {
            AppendStatus::InFlight { number, is_slow } => (number, is_slow),
            AppendStatus::Known(result) => return result,
        };
        if is_slow {
            on_slow_response();
        }

        loop {
            // The notification is enabled before the check, so that no result is missed.
            let mut result_received = pin!(self.result_received.notified());
            result_received.as_mut().enable();
            if let Some(result) = self.take_result(number, vote, first, last) {
                return result;
            }
            result_received.await;
        }
    }

    /// The result for the entries from `first` to `last`, or `None` while message `number` is still in flight. Taking
    /// a failure frees the outbox for the next message.
    fn take_result(
        &self,
        number: u64,
        vote: Vote,
        first: Option<LogId>,
        last: Option<LogId>,
    ) -> Option<RaftAppendResult> {
        let mut state = lock(&self.state);
        if state.vote == Some(vote)
            && let Some(known) = state.known_result(first, last)
        {
            return Some(known);
        }

        match &mut state.in_flight {
            Some(in_flight) if in_flight.number == number => {
                let failure = in_flight.failure.take()?;
                state.in_flight = None;
                Some(failure)
            }
            // Another leadership has begun.
            _ => Some(Err(self.connection.timeout_error())),
        }
    }

    /// Starts to send a message, unless its result is known or its first entry is already in flight.
    fn start_or_join(
        self: &Arc<Self>,
        message: AppendRequest,
        first: Option<LogId>,
        last: Option<LogId>,
    ) -> AppendStatus {
        let mut state = lock(&self.state);
        state.reset_for(message.vote);
        if let Some(known) = state.known_result(first, last) {
            return AppendStatus::Known(known);
        }

        if let Some(in_flight) = &mut state.in_flight
            && in_flight.first == first
            && in_flight.failure.is_none()
        {
            let is_slow = in_flight.was_requested;
            in_flight.was_requested = true;
            return AppendStatus::InFlight {
                number: in_flight.number,
                is_slow,
            };
        }

        let was_requested = true;
        let append = state.start_append(&message, was_requested);
        // The sending task needs the lock to record its result.
        drop(state);

        let number = append.number;
        let outbox = Arc::clone(self);
        environment::spawn(boxed(async move {
            let body = outbox.connection.encode(&message);
            // Only the encoded copy has to stay in memory during the request.
            drop(message);
            outbox.send(append, body).await;
        }));
        AppendStatus::InFlight { number, is_slow: false }
    }

    /// Posts a message, records its result and wakes those who wait for it. A cancelled message has no result.
    async fn send(&self, mut append: OutgoingAppend, body: Result<Bytes, PeerError>) {
        self.connection.peers.record_append(self.connection.target);
        let post = async { self.connection.post(APPEND_ROUTE, body?).await };
        let result = tokio::select! {
            biased;
            result = post => result,
            _ = &mut append.cancelled => return,
        };
        self.record_result(&append, result);
        self.result_received.notify_waiters();
    }

    /// Records the contact with the agent and, unless the leadership has changed, the result. A success advances the
    /// known positions and frees the outbox. A failure is kept for `append_entries` to hand to openraft.
    fn record_result(&self, append: &OutgoingAppend, result: RaftAppendResult) {
        let PeerConnection { peers, target, .. } = &*self.connection;
        let is_success = matches!(result, Ok(AppendEntriesResponse::Success));
        match &result {
            Ok(AppendEntriesResponse::Success) => {
                peers.record_response(*target, append.sent, append.last.map(|last| last.index));
            }
            Ok(AppendEntriesResponse::HigherVote(_)) | Err(_) => {}
            // A conflict also shows that the agent accepts this leader.
            Ok(_) => peers.record_response(*target, append.sent, None),
        }

        let mut state = lock(&self.state);
        if state.vote != Some(append.vote) {
            return;
        }

        state.last_succeeded = is_success;
        if is_success {
            state.match_log_id = state.match_log_id.max(append.last);
            state.known_commit = state.known_commit.max(append.commit);
        }

        if let Some(in_flight) = &mut state.in_flight
            && in_flight.number == append.number
        {
            if is_success {
                state.in_flight = None;
            } else {
                in_flight.failure = Some(result);
            }
        }
    }

    /// Called when the agent lacks an entry that it once had, which means that it has lost its disk.
    pub(super) fn reset_match_position(&self) {
        lock(&self.state).match_log_id = None;
    }

    /// Returns true if a heartbeat need not be sent, because the agent is caught up and has responded recently. The
    /// outbox then takes over the heartbeat's commit position, and starts a task to send it if necessary.
    pub(super) fn try_skip_heartbeat(self: &Arc<Self>, message: &AppendRequest) -> bool {
        let contact = self.connection.peers.contact(self.connection.target);
        let recent = HEARTBEAT_SKIP_TIME.min(self.connection.heartbeat_interval / 4);
        let mut state = lock(&self.state);
        let is_caught_up =
            state.vote == Some(message.vote) && state.last_succeeded && state.match_log_id >= message.prev_log_id;
        if !is_caught_up || contact.last_response.is_none_or(|at| at.elapsed() > recent) {
            return false;
        }

        state.commit = state.commit.max(message.leader_commit);
        if state.known_commit < state.commit && !state.has_commit_task {
            state.has_commit_task = true;
            let outbox = Arc::clone(self);
            environment::spawn(async move { outbox.send_commit().await });
        }
        true
    }

    /// Ends the delay of the commit position, so that a later one needs a new task. Returns the message that carries
    /// it, or `None` if the agent has received it meanwhile or its log is unknown.
    fn take_commit_message(&self) -> Option<AppendRequest> {
        let mut state = lock(&self.state);
        state.has_commit_task = false;
        let vote = state.vote?;
        let last = state.match_log_id?;
        if state.known_commit >= state.commit {
            return None;
        }
        Some(AppendRequest {
            vote,
            prev_log_id: Some(last),
            entries: Vec::new(),
            leader_commit: state.commit,
        })
    }

    /// Sends the commit position when no entries were sent for a while.
    async fn send_commit(&self) {
        // Every append during the sleep extends the wait.
        loop {
            let send_at = lock(&self.state).last_append.map(|at| at + COMMIT_DELAY);
            match send_at {
                Some(at) if at > Instant::now() => tokio::time::sleep_until(at).await,
                _ => break,
            }
        }

        let Some(message) = self.take_commit_message() else {
            return;
        };
        // After a failure the next heartbeat sends it.
        if let Ok(AppendEntriesResponse::Success) = self.connection.send_heartbeat(&message).await {
            let mut state = lock(&self.state);
            if state.vote == Some(message.vote) {
                state.known_commit = state.known_commit.max(message.leader_commit);
            }
        }
    }
}

/// The outboxes for all other agents. Clones share them.
#[derive(Clone, Default, derive_more::Debug)]
pub struct Outboxes(#[debug(skip)] Arc<Mutex<Vec<Arc<Outbox>>>>);

impl Outboxes {
    /// The outbox of an agent; a new one if there is none, or its endpoint has changed.
    pub(super) fn for_peer(&self, connection: PeerConnection) -> Arc<Outbox> {
        let mut outboxes = lock(&self.0);
        let known = outboxes
            .iter()
            .position(|outbox| outbox.connection.target == connection.target);
        if let Some(position) = known {
            if outboxes[position].connection.endpoint == connection.endpoint {
                return Arc::clone(&outboxes[position]);
            }
            outboxes.remove(position);
        }

        let outbox = Arc::new(Outbox {
            connection: Arc::new(connection),
            state: Mutex::default(),
            result_received: Notify::new(),
        });
        outboxes.push(Arc::clone(&outbox));
        outbox
    }

    /// Sends new entries of the leader to every agent that is ready for them.
    pub fn replicate_early(&self, message: AppendRequest) {
        let outboxes = lock(&self.0);
        let mut started = Vec::new();
        for outbox in outboxes.iter() {
            if let Some(append) = outbox.try_start_early(&message) {
                started.push((Arc::clone(outbox), append));
            }
        }
        drop(outboxes);
        if started.is_empty() {
            return;
        }

        environment::spawn(boxed(async move {
            // The message is encoded once for all agents.
            let body = serde_json::to_vec(&message).map(Bytes::from);
            drop(message);
            for (outbox, append) in started {
                let body = match &body {
                    Ok(body) => Ok(body.clone()),
                    Err(_) => Err(outbox.connection.timeout_error()),
                };
                environment::spawn(async move { outbox.send(append, body).await });
            }
        }));
    }
}

#[cfg(test)]
mod tests {
    use agencysh_client::http::to_url;
    use axum::http::Response;
    use openraft::{CommittedLeaderId, Entry, EntryPayload};
    use tokio::sync::mpsc;

    use super::*;
    use crate::agent::pool::AgentPool;
    use crate::agent::raft::types::TypeConfig;
    use crate::environment::{Environment, simulate};
    use crate::web::Listener;
    use crate::web::peer_client::PeerClient;

    type Received = mpsc::UnboundedReceiver<AppendRequest>;

    fn log_id(index: u64) -> LogId {
        LogId::new(CommittedLeaderId::new(1, 7), index)
    }

    /// The message of a leader that appends entry `index`.
    fn message(index: u64) -> AppendRequest {
        AppendRequest {
            vote: Vote::new_committed(1, 7),
            prev_log_id: index.checked_sub(1).map(log_id),
            entries: vec![Entry::<TypeConfig> {
                log_id: log_id(index),
                payload: EntryPayload::Blank,
            }],
            leader_commit: index.checked_sub(1).map(log_id),
        }
    }

    /// Outboxes for one agent that accepts every message, and a receiver of these messages.
    fn one_agent(environment: &Environment) -> (Outboxes, Arc<Outbox>, Received) {
        let (sender, received) = mpsc::unbounded_channel();
        let address = environment.reserve_address().unwrap();
        let Ok(Listener::Simulated(mut requests)) = environment.listen(&address) else {
            panic!("not in a simulation");
        };
        environment::spawn(async move {
            let success = serde_json::to_vec(&AppendEntriesResponse::<u64>::Success).unwrap();
            while let Some((request, client)) = requests.recv().await {
                let _ = sender.send(serde_json::from_slice(request.body()).unwrap());
                let _ = client.send(Response::new(success.clone().into()));
            }
        });

        let outboxes = Outboxes::default();
        let outbox = outboxes.for_peer(PeerConnection {
            client: PeerClient::new(None),
            heartbeat_interval: Duration::from_millis(250),
            peers: Arc::default(),
            pool: AgentPool::new(Vec::new()),
            target: 8,
            endpoint: to_url(address.endpoint()),
            address: String::new(),
        });
        (outboxes, outbox, received)
    }

    fn never_slow() {
        panic!("openraft has requested the message before");
    }

    #[test]
    fn entries_sent_early_are_not_sent_again() {
        simulate(async |environment| {
            let (outboxes, outbox, mut received) = one_agent(&environment);
            assert!(matches!(
                outbox.append_entries(message(0), never_slow).await,
                Ok(AppendEntriesResponse::Success)
            ));

            outboxes.replicate_early(message(1));
            assert_eq!(received.recv().await.unwrap().entries[0].log_id, log_id(0));
            assert_eq!(received.recv().await.unwrap().entries[0].log_id, log_id(1));
            assert!(matches!(
                outbox.append_entries(message(1), never_slow).await,
                Ok(AppendEntriesResponse::Success)
            ));

            assert!(outbox.append_entries(message(2), never_slow).await.is_ok());
            assert_eq!(received.recv().await.unwrap().entries[0].log_id, log_id(2));
        });
    }

    #[test]
    fn entries_are_not_sent_early_to_an_agent_that_lacks_earlier_ones() {
        simulate(async |environment| {
            let (outboxes, outbox, mut received) = one_agent(&environment);
            outboxes.replicate_early(message(1));
            assert!(outbox.append_entries(message(0), never_slow).await.is_ok());
            outboxes.replicate_early(message(2));
            assert!(outbox.append_entries(message(1), never_slow).await.is_ok());

            let first = received.recv().await.unwrap().entries[0].log_id;
            let second = received.recv().await.unwrap().entries[0].log_id;
            assert_eq!((first, second), (log_id(0), log_id(1)));
        });
    }

    #[test]
    fn the_commit_index_follows_soon_after_a_skipped_heartbeat() {
        simulate(async |environment| {
            let (_outboxes, outbox, mut received) = one_agent(&environment);
            let mut heartbeat = message(1);
            heartbeat.entries.clear();
            assert!(!outbox.try_skip_heartbeat(&heartbeat), "no response yet");

            assert!(outbox.append_entries(message(0), never_slow).await.is_ok());
            received.recv().await.unwrap();
            assert!(outbox.try_skip_heartbeat(&heartbeat));

            let commit = received.recv().await.unwrap();
            assert_eq!(commit.leader_commit, Some(log_id(0)));
            assert!(commit.entries.is_empty());
        });
    }
}
