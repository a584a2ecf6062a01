//! The leader of a shard: writes, dropping followers, and copying the shard to them.
//!
//! The leader sends a change to its followers, removes from Current those that do not confirm it, applies it to its own
//! copy, and only then responds. To catch a follower up, it sends a snapshot, which the follower stages, and then holds
//! writes back while it sends the difference. Each catch-up starts a new *session*, and a follower rejects messages
//! from any other session.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use agencysh_client::Outcome as AgencyOutcome;
use agencysh_model::paths::CURRENT_VERSION;
use agencysh_model::{ServerId, Transaction, Tree};
use agencysh_store::{Object, Value, json};
use axum::http::{Method, StatusCode};
use serde_json::Value as Json;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::follower::{LeaderMessage, MESSAGE_PATH, ReplicationStep};
use super::shard::{LocalShard, Placement, ShardRole};
use crate::dbserver::reports::shard_entry;
use crate::dbserver::store::ReplicaChange;
use crate::documents::{DocumentResult, ShardChange, ShardOperation, ShardRefusal, ShardResponse};
use crate::environment;
use crate::member::PeerError;

/// How long to wait for a follower that does not respond but is not known to be lost, as in arangod.
const FOLLOWER_TIMEOUT: Duration = Duration::from_secs(15 * 60);

/// Delay before a write is sent again after a failed connection.
const WRITE_RETRY_DELAY: Duration = Duration::from_millis(250);

/// Delay after a report that was not applied.
const REPORT_RETRY_DELAY: Duration = Duration::from_millis(50);

/// Time for which a new leader holds writes, rather than refusing them, while the former followers catch up.
const RETURN_TIMEOUT: Duration = Duration::from_secs(30);

/// A copy is split into messages of at most this many documents or bytes.
const COPY_PART_DOCUMENTS: usize = 10_000;
const COPY_PART_BYTES: usize = 8 << 20;

/// Slows copying down, because tests expect to be able to observe the move of a large shard.
const COPY_TIME_PER_DOCUMENT: Duration = Duration::from_micros(25);

/// The state of one period as leader, from this server's appointment until it loses the shard or restarts.
pub(super) struct ShardLeadership {
    /// Index of the agency's log at which it began.
    since: u64,
    began_at: Instant,
    /// The followers in sync, which get each write.
    followers: BTreeMap<ServerId, Follower>,
    /// The followers that have missed a write, the latest last. When they return, Current lists them after the others.
    dropped: Vec<ServerId>,
    /// Number of writes that it has sent to followers.
    writes: u64,
    /// The failover candidates under the previous leader. They have every write until this leader accepts its first.
    former_candidates: Vec<ServerId>,
    /// Log index of the last report; `None` while the lists in Current may not be this leader's.
    reported_at: Option<u64>,
}

impl ShardLeadership {
    fn new(since: u64, former_candidates: Vec<ServerId>) -> Self {
        Self {
            since,
            began_at: Instant::now(),
            followers: BTreeMap::new(),
            dropped: Vec::new(),
            writes: 0,
            former_candidates,
            reported_at: None,
        }
    }

    /// Stops sending writes to a follower, and records it as the most recently dropped one.
    fn drop_follower(&mut self, id: ServerId) {
        self.followers.remove(&id);
        self.dropped.retain(|earlier| *earlier != id);
        self.dropped.push(id);
    }
}

#[derive(Clone, Copy)]
struct Follower {
    session: u64,
    /// The follower's reboot id at the start of its catch-up.
    reboot_id: Option<u64>,
}

impl Follower {
    /// Returns whether the reboot id of the server has changed since its catch-up, so that it needs another one.
    fn is_outdated(self, tree: &Tree, id: &str) -> bool {
        tree.server(id).reboot_id() != self.reboot_id
    }

    /// Returns whether a write should stop waiting for the server: it has shut down or restarted, or its failover has
    /// started. No failover starts for a server that dies during maintenance.
    fn is_lost(self, tree: &Tree, id: &str) -> bool {
        let server = tree.server(id);
        let has_shut_down = tree.endpoint(id).is_none();
        if has_shut_down || self.is_outdated(tree, id) {
            return true;
        }
        server.is_failed() && server.is_listed_as_failed()
    }
}

impl LocalShard {
    /// Executes a request from a coordinator whose copy of the agency was at `index`. A write must not be cancelled.
    pub(in crate::dbserver) async fn execute(
        self: &Arc<Self>,
        operation: &mut ShardOperation,
        index: u64,
    ) -> ShardResponse {
        if operation.is_read() {
            let (outcomes, _) = self.evaluate(operation)?;
            return Ok(outcomes);
        }

        let mut role = self.role.lock().await;
        let leadership = self.update_leadership(&mut role).ok_or(ShardRefusal::NotLeader)?;

        // An attempt that was meant for an earlier leadership has been abandoned, and may have succeeded elsewhere.
        if index < leadership.since.min(self.context.member.view.index()) {
            return Err(ShardRefusal::NotLeader);
        }
        if let Some(write_id) = operation.write_id() {
            self.check_write_concern(leadership, write_id)?;
        }

        operation.set_unique_indexes(self.name.unique_indexes(&self.tree()));
        let (outcomes, change) = self.evaluate(operation)?;
        if matches!(operation, ShardOperation::Barrier) {
            // A barrier waits for its turn like a write, but changes nothing, so the former candidates remain valid.
            return Ok(outcomes);
        }

        let written = self.write(leadership, operation, change).await;
        if written.is_err() {
            // Some followers may have the write.
            *role = ShardRole::default();
            self.wake();
        }
        written.map(|()| outcomes)
    }

    /// Computes the outcomes of an operation and the change that it would make, without applying it. Fails unless this
    /// server is the planned leader and is not resigning.
    fn evaluate(&self, operation: &ShardOperation) -> Result<(Vec<DocumentResult>, Option<ShardChange>), ShardRefusal> {
        if !self.placement(&self.tree()).is_served_by(self.me()) {
            return Err(ShardRefusal::NotLeader);
        }
        if let Some(name) = operation.failure_point()
            && self.context.member.failure_points.is_set(name)
        {
            return Ok((operation.failed(), None));
        }
        Ok(operation.evaluate(&self.replica()))
    }

    /// Returns this server's leadership of the shard, after starting or ending it if necessary.
    fn update_leadership<'a>(&self, role: &'a mut ShardRole) -> Option<&'a mut ShardLeadership> {
        let index = self.context.member.view.index();
        let tree = self.tree();
        if !self.placement(&tree).is_led_by(self.me()) {
            if matches!(role, ShardRole::Leader(_)) {
                *role = ShardRole::default();
            }
            return None;
        }

        // Current is authoritative: another server may have led unnoticed, or a repair may have removed a follower.
        let in_sync = self.listed(&tree, "servers");
        match role {
            // The local tree may not include this leader's last report yet, so its lists prove nothing.
            ShardRole::Leader(leadership) if leadership.reported_at.is_none_or(|reported| reported > index) => {}
            ShardRole::Leader(leadership) if in_sync.first() == Some(self.me()) => {
                leadership.followers.retain(|id, _| in_sync.contains(id));
            }
            _ => {
                // This server was a follower, or Current shows that its earlier leadership was interrupted.
                *role = ShardRole::Leader(ShardLeadership::new(index, self.listed(&tree, "failoverCandidates")));
            }
        }

        match role {
            ShardRole::Leader(leadership) => Some(leadership),
            ShardRole::Follower(_) => None,
        }
    }

    /// Refuses a write if too few servers, counting the leader, are in sync.
    ///
    /// If the shortage is likely to be temporary, the refusal is `NotLeader` rather than `WriteConcern`, because that
    /// makes the coordinator try again.
    fn check_write_concern(&self, leadership: &ShardLeadership, write_id: u64) -> Result<(), ShardRefusal> {
        let tree = self.tree();
        let collection = self.name.planned_collection();
        let required = tree
            .number(&format!("{collection}/writeConcern"))
            .or_else(|| tree.number(&format!("{collection}/minReplicationFactor")))
            .unwrap_or(1);
        let in_sync = 1 + leadership.followers.len() as u64;
        if in_sync >= required {
            return Ok(());
        }

        // Wait for the followers of a new leader to return, so that a move causes no error.
        let placement = self.placement(&tree);
        let returning = leadership.former_candidates.iter().filter(|id| {
            let is_out_of_sync = *id != self.me() && !leadership.followers.contains_key(*id);
            is_out_of_sync && placement.has(id) && !tree.server(id).is_failed()
        });
        let is_recovering =
            leadership.began_at.elapsed() < RETURN_TIMEOUT && in_sync + returning.count() as u64 >= required;
        if is_recovering || !placement.is_served_by(self.me()) {
            return Err(ShardRefusal::NotLeader);
        }

        // The retry of a write that dropped a follower must succeed, in case its first response was lost.
        if self.replica().has_applied(write_id) {
            Ok(())
        } else {
            Err(ShardRefusal::WriteConcern)
        }
    }

    /// Replicates a change, drops the servers that lack it from Current, and applies it. This order ensures that
    /// readers see a write only once all possible successors of this leader have it.
    async fn write(
        self: &Arc<Self>,
        leadership: &mut ShardLeadership,
        operation: &ShardOperation,
        change: Option<ShardChange>,
    ) -> Result<(), ShardRefusal> {
        let change = change.map(Arc::new);
        if let Some(change) = &change {
            self.replicate(leadership, operation, change).await?;
        }

        // Clear the former candidates even if nothing changed: this may be a retried write that only some of them have.
        leadership.former_candidates.clear();
        self.report(leadership).await.ok_or(ShardRefusal::NotLeader)?;

        match change {
            Some(change) => {
                self.store(ReplicaChange::Apply(change), operation.waits_for_sync())
                    .await
            }
            None => Ok(()),
        }
    }

    /// Sends a change to all followers in sync, and drops those that do not confirm it.
    async fn replicate(
        self: &Arc<Self>,
        leadership: &mut ShardLeadership,
        operation: &ShardOperation,
        change: &Arc<ShardChange>,
    ) -> Result<(), ShardRefusal> {
        if self.context.member.failure_points.is_set("replicateOperations::skip") {
            return Ok(());
        }

        leadership.writes += 1;
        let mut confirmations = JoinSet::new();
        for (id, &follower) in &leadership.followers {
            let step = ReplicationStep::Write {
                number: leadership.writes,
                change: Arc::clone(change),
                failure_point: operation.failure_point().map(Arc::from),
                wait_for_sync: operation.waits_for_sync(),
            };
            let shard = Arc::clone(self);
            let id = id.clone();
            environment::spawn_in(&mut confirmations, async move {
                (shard.send(&id, follower, step).await, id)
            });
        }

        while let Some(confirmation) = confirmations.join_next().await {
            let (accepted, id) = confirmation.map_err(|_| ShardRefusal::NotLeader)?;
            if accepted.is_none() {
                log_warn!(
                    "dropping the follower {id}: it has not confirmed a write shard={}",
                    self.name.shard
                );
                leadership.drop_follower(id);
                self.context.dropped_followers.increment();
                self.wake();
            }
        }
        Ok(())
    }

    /// Sends a message, and returns `None` unless the follower accepts it. Waits for a silent follower until it is lost
    /// or no longer planned, or until this server is no longer the leader.
    async fn send(&self, id: &ServerId, follower: Follower, step: ReplicationStep) -> Option<()> {
        let member = &self.context.member;
        let index = member.view.index();
        let tree = self.tree();
        let message = LeaderMessage {
            to: id.clone(),
            shard: self.name.clone(),
            index,
            leader: self.me().clone(),
            session: follower.session,
            step,
        };

        let response = tokio::time::timeout(FOLLOWER_TIMEOUT, self.deliver(tree.endpoint(id)?, &message));
        let abandoned = member.view.wait_until(|tree| {
            let placement = self.placement(tree);
            let has_failed_during_catch_up = message.is_catch_up() && tree.server(id).is_failed();
            let is_lost = follower.is_lost(tree, id) || has_failed_during_catch_up;
            is_lost || !placement.has(id) || !placement.is_led_by(self.me())
        });

        tokio::select! {
            biased;
            () = abandoned => None,
            response = response => match response {
                Ok(true) => Some(()),
                Ok(false) | Err(_) => None,
            },
        }
    }

    /// Returns whether a message is accepted. A write is repeated for as long as the connection fails.
    async fn deliver(&self, endpoint: &str, message: &LeaderMessage) -> bool {
        let peers = &self.context.member.peers;
        loop {
            let response = peers.send_json(endpoint, Method::POST, MESSAGE_PATH, Some(message), FOLLOWER_TIMEOUT);
            match response.await {
                Err(PeerError::Unreachable { .. } | PeerError::Disconnected { .. } | PeerError::Partitioned { .. })
                    if !message.is_catch_up() => {}
                response => return matches!(response, Ok((StatusCode::OK, Json::Bool(true)))),
            }
            tokio::time::sleep(WRITE_RETRY_DELAY).await;
        }
    }

    /// Writes this leader's server lists to Current; `None` if the Plan names another leader.
    async fn report(&self, leadership: &mut ShardLeadership) -> Option<()> {
        let member = &self.context.member;
        loop {
            let index = member.view.index();
            let tree = self.tree();
            let placement = self.placement(&tree);
            if !placement.is_led_by(self.me()) {
                return None;
            }

            let entry = self.entry(leadership, &placement, &tree);
            let path = self.name.current();
            // An older tree may show an entry that this leader has since overwritten.
            let tree_has_last_report = leadership.reported_at.is_some_and(|reported| reported <= index);
            if tree_has_last_report && tree.get(&path) == Some(&entry) {
                return Some(());
            }

            // A delayed report applies only if the entry is unchanged, and `check_followers` then corrects it.
            let planned = self.name.planned_servers();
            let report = Transaction::new().set(&*path, entry).increment(CURRENT_VERSION);
            let report = report
                .when_equal(&*planned, tree.get(&planned))
                .when_unchanged(&*path, tree.get(&path));

            // The write may be applied even if its response is lost.
            leadership.reported_at = None;
            if let Ok(AgencyOutcome::Applied { index }) = member.agency.write(report).await {
                leadership.reported_at = Some(index);
                member.view.catch_up(index).await;
                return Some(());
            }
            tokio::time::sleep(REPORT_RETRY_DELAY).await;
        }
    }

    /// The entry for Current. The servers are in their planned order, except that previously dropped ones come last.
    fn entry(&self, leadership: &ShardLeadership, placement: &Placement, tree: &Tree) -> Value {
        let is_in_sync = |id: &&ServerId| *id == self.me() || leadership.followers.contains_key(*id);
        let is_candidate = |id: &&ServerId| is_in_sync(id) || leadership.former_candidates.contains(id);
        let unplanned = leadership.followers.keys().filter(|id| !placement.has(id));
        let mut all: Vec<&ServerId> = placement.servers.iter().chain(unplanned).collect();
        // `None` sorts first and the sort is stable, so servers that were never dropped keep their order at the front.
        // In particular, the leader stays first.
        all.sort_by_key(|id| leadership.dropped.iter().position(|dropped| dropped == *id));

        let mut servers: Vec<ServerId> = all.iter().copied().filter(is_in_sync).cloned().collect();
        if placement.is_resigning {
            // The prefix confirms that this leader has resigned.
            servers[0] = format!("_{}", servers[0]).into();
        }

        let candidates: Vec<ServerId> = all.into_iter().filter(is_candidate).cloned().collect();
        shard_entry(tree, &self.name.planned_collection(), &servers, &candidates)
    }

    /// As leader, drops the followers that are not planned, and reports to Current. Returns the followers that should
    /// catch up. A follower that is down or has restarted stays in sync until it misses a write.
    pub(super) async fn check_followers(&self) -> Vec<ServerId> {
        let mut role = self.role.lock().await;
        let Some(leadership) = self.update_leadership(&mut role) else {
            return Vec::new();
        };
        let tree = self.tree();
        let placement = self.placement(&tree);

        let failure_points = &self.context.member.failure_points;
        let keeps_unplanned = failure_points.is_set("Maintenance::doNotRemoveUnPlannedFollowers");
        leadership
            .followers
            .retain(|id, _| placement.has(id) || keeps_unplanned);
        leadership.former_candidates.retain(|id| placement.has(id));
        if self.report(leadership).await.is_none() {
            return Vec::new();
        }

        let missing = placement.servers.into_iter().filter(|id| {
            let follower = leadership.followers.get(id);
            id != self.me() && follower.is_none_or(|follower| follower.is_outdated(&tree, id))
        });
        missing.filter(|id| !tree.server(id).is_failed()).collect()
    }

    /// Gives a follower all documents, and lists it as in sync. Writes wait only for the last step.
    pub(super) async fn catch_up(&self, id: &ServerId) -> Option<()> {
        let follower = Follower {
            session: environment::random(),
            reboot_id: self.tree().server(id).reboot_id(),
        };
        let copied = self.replica().documents;

        for (number, part) in copy_parts(&copied).into_iter().enumerate() {
            let duration = COPY_TIME_PER_DOCUMENT * part.documents.len() as u32;
            let is_first = number == 0;
            self.send(id, follower, ReplicationStep::Copy { is_first, part })
                .await?;
            tokio::time::sleep(duration).await;
        }

        let mut role = self.role.lock().await;
        let leadership = self.update_leadership(&mut role)?;
        let rest = ShardChange::between(&copied, &self.replica());
        self.send(id, follower, ReplicationStep::Join(rest)).await?;

        // The follower's old copy is gone, so it is no longer one of the former candidates.
        leadership.former_candidates.retain(|former| former != id);
        leadership.followers.insert(id.clone(), follower);
        self.report(leadership).await
    }
}

/// Splits the documents of a shard into messages. Even an empty shard results in one message.
fn copy_parts(documents: &Object) -> Vec<ShardChange> {
    let mut parts = Vec::new();
    let mut part = ShardChange::default();
    // Serialize `part` only to measure its size.
    let mut text = Vec::new();

    for (key, document) in documents.iter() {
        if part.documents.len() >= COPY_PART_DOCUMENTS || text.len() >= COPY_PART_BYTES {
            parts.push(std::mem::take(&mut part));
            text.clear();
        }
        json::write(document, &mut text);
        part.documents.push((key.clone(), Some(document.clone())));
    }

    parts.push(part);
    parts
}
