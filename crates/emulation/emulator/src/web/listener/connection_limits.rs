//! Limits the number of connections, and selects which to close when a limit is reached.
//!
//! Clients must not be able to lock out the other agents (peers), so the two have separate limits. But only a request
//! shows who has connected. A new connection therefore starts as a client if there is room, and otherwise as pending.
//! A peer's request turns it into a peer connection. If it is still pending after its first request, that request is
//! rejected and the connection ends.
//!
//! The limiter never touches a socket. It cancels the `closing` token of a connection, which from then on no longer
//! counts, and the task that serves the connection ends it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::UNAUTHENTICATED_TIMEOUT;
use crate::lock;
use crate::web::ServerLimits;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum ConnectionKind {
    /// Accepted while all clients were busy; the first request shows whether it is a peer's.
    #[default]
    Pending,
    Client,
    /// Opened by another agent.
    Peer,
}

#[derive(Debug)]
struct ConnectionState {
    kind: ConnectionKind,
    /// Requests begun so far.
    requests: u64,
    active_requests: usize,
    /// Active requests whose body is incomplete.
    incomplete_bodies: usize,
    has_unread_body: bool,
    is_authenticated: bool,
    /// The start or end of the last request.
    last_activity: Instant,
    closing: CancellationToken,
}

impl ConnectionState {
    fn is_idle(&self) -> bool {
        self.active_requests == 0
    }

    /// A new connection has a moment to send its first request before it counts as unauthenticated.
    fn is_unauthenticated(&self) -> bool {
        if self.is_authenticated {
            return false;
        }
        !self.is_idle() || self.last_activity.elapsed() > UNAUTHENTICATED_TIMEOUT
    }

    /// Returns whether all its requests have been waiting for their bodies for longer than `timeout`.
    fn is_stalled(&self, timeout: Duration) -> bool {
        self.active_requests == self.incomplete_bodies && self.last_activity.elapsed() > timeout
    }
}

#[derive(Debug, Default)]
struct ConnectionMap {
    by_id: BTreeMap<u64, ConnectionState>,
}

impl ConnectionMap {
    /// The connections of a kind that are not being closed.
    fn open(&self, kind: ConnectionKind) -> impl Iterator<Item = &ConnectionState> {
        self.by_id
            .values()
            .filter(move |state| state.kind == kind && !state.closing.is_cancelled())
    }

    fn count(&self, kind: ConnectionKind) -> usize {
        self.open(kind).count()
    }

    /// Closes the matching connection with the longest inactivity; false if there is none.
    fn close_one(&self, kind: ConnectionKind, matches: impl Fn(&ConnectionState) -> bool) -> bool {
        let candidates = self.open(kind).filter(|state| matches(state));
        let Some(inactive) = candidates.min_by_key(|state| state.last_activity) else {
            return false;
        };
        inactive.closing.cancel();
        true
    }
}

/// Connections of one listener.
#[derive(Debug)]
pub(super) struct ConnectionLimiter {
    limits: ServerLimits,
    /// Closes all connections.
    shutdown: CancellationToken,
    connections: Mutex<ConnectionMap>,
}

impl ConnectionLimiter {
    pub(super) fn new(limits: ServerLimits, shutdown: CancellationToken) -> Arc<Self> {
        Arc::new(Self {
            limits,
            shutdown,
            connections: Mutex::default(),
        })
    }

    /// Registers a new connection; closes another one if necessary.
    pub(super) fn accept(self: &Arc<Self>) -> Arc<TrackedConnection> {
        let mut connections = lock(&self.connections);
        let kind = self.make_room_for_new(&connections);

        let id = connections.by_id.last_key_value().map_or(0, |(last, _)| last + 1);
        let closing = self.shutdown.child_token();
        let state = ConnectionState {
            kind,
            requests: 0,
            active_requests: 0,
            incomplete_bodies: 0,
            has_unread_body: false,
            is_authenticated: false,
            last_activity: Instant::now(),
            closing: closing.clone(),
        };

        connections.by_id.insert(id, state);
        Arc::new(TrackedConnection {
            id,
            closing,
            limiter: self.clone(),
        })
    }

    /// Makes room for a new connection, among the clients if possible, and returns the kind that it starts with.
    fn make_room_for_new(&self, connections: &ConnectionMap) -> ConnectionKind {
        if self.make_room_for_client(connections) {
            return ConnectionKind::Client;
        }
        if connections.count(ConnectionKind::Pending) >= self.limits.max_pending.max(1) {
            let any_state = |_: &ConnectionState| true;
            connections.close_one(ConnectionKind::Pending, any_state);
        }
        ConnectionKind::Pending
    }

    /// Returns the kind that a connection has from this request on, and closes another one if that makes room for it.
    /// A peer beyond `max_peers` is treated as a client.
    fn promote(&self, connections: &ConnectionMap, current: ConnectionKind, is_peer: bool) -> ConnectionKind {
        if current != ConnectionKind::Peer && is_peer && self.make_room_for_peer(connections) {
            return ConnectionKind::Peer;
        }
        if current == ConnectionKind::Pending && self.make_room_for_client(connections) {
            return ConnectionKind::Client;
        }
        current
    }

    /// Closes a client connection if that is necessary and possible. Returns whether there is room for another one.
    fn make_room_for_client(&self, connections: &ConnectionMap) -> bool {
        connections.count(ConnectionKind::Client) < self.limits.max_clients || self.close_client(connections)
    }

    /// Closes an idle peer connection if necessary. Connections from an agent whose machine crashed would otherwise
    /// stay open forever.
    fn make_room_for_peer(&self, connections: &ConnectionMap) -> bool {
        connections.count(ConnectionKind::Peer) < self.limits.max_peers
            || connections.close_one(ConnectionKind::Peer, ConnectionState::is_idle)
    }

    /// Closes a client connection: one without a token, else an idle one, else one that is stalled.
    fn close_client(&self, connections: &ConnectionMap) -> bool {
        // A slow body is tolerated, but not while other clients wait for a connection.
        let stall_timeout = self.limits.stall_timeout;
        connections.close_one(ConnectionKind::Client, ConnectionState::is_unauthenticated)
            || connections.close_one(ConnectionKind::Client, ConnectionState::is_idle)
            || connections.close_one(ConnectionKind::Client, |state| state.is_stalled(stall_timeout))
    }

    /// Closes a client connection when the process is out of file descriptors.
    pub(super) fn free_file_descriptor(&self) {
        self.close_client(&lock(&self.connections));
    }
}

/// A registered connection; dropping it removes the registration.
#[derive(Debug)]
pub(crate) struct TrackedConnection {
    id: u64,
    /// Cancelled when the connection has to end.
    pub(super) closing: CancellationToken,
    limiter: Arc<ConnectionLimiter>,
}

impl TrackedConnection {
    /// Registers a request; `is_peer` checks whether it is another agent's.
    pub(super) fn begin_request(self: &Arc<Self>, is_peer: impl FnOnce() -> bool) -> ActiveRequest {
        // The callback runs outside the lock, and not at all for a known peer.
        let is_peer = self.with_state(|state| state.kind) == ConnectionKind::Peer || is_peer();

        let limiter = &self.limiter;
        let mut connections = lock(&limiter.connections);
        let current = connections
            .by_id
            .get(&self.id)
            .map_or(ConnectionKind::Pending, |state| state.kind);
        let kind = limiter.promote(&connections, current, is_peer);

        let is_rejected = kind == ConnectionKind::Pending;
        if let Some(state) = connections.by_id.get_mut(&self.id) {
            state.kind = kind;
            state.requests += 1;
            state.active_requests += 1;
            state.last_activity = Instant::now();
            if is_rejected {
                // The connection ends after the response.
                state.closing.cancel();
            }
        }

        ActiveRequest {
            is_rejected,
            connection: self.clone(),
        }
    }

    /// Requests begun so far.
    pub(super) fn request_count(&self) -> u64 {
        self.with_state(|state| state.requests)
    }

    pub(super) fn has_active_request(&self) -> bool {
        self.with_state(|state| !state.is_idle())
    }

    pub(super) fn begin_body(&self) {
        self.with_state(|state| state.incomplete_bodies += 1);
    }

    pub(super) fn end_body(&self, is_complete: bool) {
        self.with_state(|state| {
            state.incomplete_bodies -= 1;
            if !is_complete {
                state.has_unread_body = true;
            }
        });
    }

    /// Set if a response was sent before the request body was fully read. Over HTTP/1, no other request can follow.
    pub(super) fn has_unread_body(&self) -> bool {
        self.with_state(|state| state.has_unread_body)
    }

    /// Called for a request with a valid token, or if none is needed. Unauthenticated connections are closed
    /// first when there are too many.
    pub(crate) fn set_authenticated(&self) {
        self.with_state(|state| state.is_authenticated = true);
    }

    pub(super) fn is_authenticated(&self) -> bool {
        self.with_state(|state| state.is_authenticated)
    }

    /// Reads or changes the state of this connection. The default is never used, because only `drop` removes the state.
    fn with_state<T: Default>(&self, access: impl FnOnce(&mut ConnectionState) -> T) -> T {
        lock(&self.limiter.connections)
            .by_id
            .get_mut(&self.id)
            .map(access)
            .unwrap_or_default()
    }
}

impl Drop for TrackedConnection {
    fn drop(&mut self) {
        lock(&self.limiter.connections).by_id.remove(&self.id);
    }
}

/// Held until a request has its response.
#[derive(Debug)]
pub(super) struct ActiveRequest {
    /// Set when there is no room for this client.
    pub(super) is_rejected: bool,
    connection: Arc<TrackedConnection>,
}

impl Drop for ActiveRequest {
    fn drop(&mut self) {
        self.connection.with_state(|state| {
            state.active_requests -= 1;
            state.last_activity = Instant::now();
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limiter(max_clients: usize, max_pending: usize) -> Arc<ConnectionLimiter> {
        let limits = ServerLimits {
            max_clients,
            max_pending,
            stall_timeout: Duration::ZERO,
            max_peers: 1,
            ..ServerLimits::default()
        };
        ConnectionLimiter::new(limits, CancellationToken::new())
    }

    fn accept(limiter: &Arc<ConnectionLimiter>) -> Arc<TrackedConnection> {
        let connection = limiter.accept();
        connection.set_authenticated();
        connection
    }

    fn is_closing(connection: &TrackedConnection) -> bool {
        connection.closing.is_cancelled()
    }

    #[test]
    fn the_connection_with_the_longest_inactivity_is_closed() {
        let limiter = limiter(3, 1);
        let all = [accept(&limiter), accept(&limiter), accept(&limiter)];
        drop(all[0].begin_request(|| false));
        let busy = all[1].begin_request(|| false);

        let _new = accept(&limiter);
        assert_eq!(
            all.each_ref().map(|connection| is_closing(connection)),
            [false, false, true]
        );

        let _newer = accept(&limiter);
        assert!(is_closing(&all[0]) && !is_closing(&all[1]));
        drop(busy);
    }

    #[test]
    fn clients_without_a_token_make_room_first_even_when_they_are_busy() {
        let limiter = limiter(2, 1);
        let idle = accept(&limiter);
        let unauthenticated = limiter.accept();
        let _busy = unauthenticated.begin_request(|| false);
        let new = accept(&limiter);
        assert!(is_closing(&unauthenticated) && !is_closing(&idle));
        assert!(!new.begin_request(|| false).is_rejected);
    }

    #[test]
    fn a_further_client_is_rejected_while_all_are_busy_but_an_agent_is_not() {
        let limiter = limiter(1, 2);
        let client = accept(&limiter);
        let busy = client.begin_request(|| false);
        let second = accept(&limiter);
        let agent = accept(&limiter);
        assert!(second.begin_request(|| false).is_rejected && is_closing(&second));
        assert!(!agent.begin_request(|| true).is_rejected && !is_closing(&agent));

        drop(busy);
        // The first client is idle again.
        let third = accept(&limiter);
        assert!(!third.begin_request(|| false).is_rejected && is_closing(&client));
        assert!(!agent.begin_request(|| false).is_rejected, "known as an agent");
    }

    #[test]
    fn connections_of_agents_are_limited_too() {
        let limiter = limiter(1, 8);
        let client = accept(&limiter);
        let _busy = client.begin_request(|| false);
        let first = accept(&limiter);
        let second = accept(&limiter);
        let third = accept(&limiter);

        let busy = first.begin_request(|| true);
        assert!(!busy.is_rejected);
        assert!(second.begin_request(|| true).is_rejected);

        drop(busy);
        // An idle connection may belong to an agent whose machine crashed.
        assert!(!third.begin_request(|| true).is_rejected && is_closing(&first));
    }

    #[test]
    fn pending_connections_are_limited() {
        let limiter = limiter(1, 2);
        let client = accept(&limiter);
        let _busy = client.begin_request(|| false);
        let pending = [accept(&limiter), accept(&limiter), accept(&limiter)];
        assert_eq!(
            pending.each_ref().map(|connection| is_closing(connection)),
            [true, false, false]
        );
    }

    #[test]
    fn a_connection_with_a_slow_body_is_closed() {
        let limiter = limiter(1, 1);
        let slow = accept(&limiter);
        let _active = slow.begin_request(|| false);
        slow.begin_body();
        std::thread::yield_now();
        let next = accept(&limiter);
        assert!(is_closing(&slow) && !is_closing(&next));

        slow.end_body(false);
        let _active = next.begin_request(|| false);
        next.begin_body();
        next.end_body(true);
        let _third = accept(&limiter);
        assert!(!is_closing(&next), "its body is complete");
    }

    #[test]
    fn dropped_connections_are_removed() {
        let limiter = limiter(2, 1);
        for _ in 0..10 {
            let connection = accept(&limiter);
            drop(connection.begin_request(|| false));
        }
        drop(accept(&limiter));
        assert!(lock(&limiter.connections).by_id.is_empty());
    }
}
