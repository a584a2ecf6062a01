//! One shard on this server, and its task.
//!
//! The task sleeps until the shard is woken. It then deletes a copy that is no longer needed or, as leader, reports to
//! Current and starts a catch-up for each follower that needs one. Reads and writes do not go through this task.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use agencysh_model::{ServerId, Tree, server_id};
use tokio::sync::{Mutex, Notify, mpsc};
use tokio::task::JoinSet;

use super::follower::Following;
use super::leader::ShardLeadership;
use crate::dbserver::store::{ReplicaChange, ShardRecord, ShardStore, StoreError};
use crate::documents::{Replica, ShardName, ShardRefusal};
use crate::environment;
use crate::member::{Member, MemberTiming};
use crate::web::statistics::Counter;

/// Delay after a follower has failed to catch up.
const CATCH_UP_RETRY_DELAY: Duration = Duration::from_millis(500);

/// State that is shared by all shards of a server.
pub(super) struct Context {
    pub(super) member: Arc<Member>,
    pub(super) store: ShardStore,
    pub(super) timing: MemberTiming,
    /// Followers that have not confirmed a write.
    pub(super) dropped_followers: Counter,
    /// Storage errors are sent here, and shut the server down.
    pub(super) failures: mpsc::UnboundedSender<StoreError>,
}

/// The planned servers of a shard.
pub(super) struct Placement {
    /// The leader first; empty if the shard is not planned, or has a replicated log.
    pub(super) servers: Vec<ServerId>,
    /// True if the leader has to resign.
    pub(super) is_resigning: bool,
}

impl Placement {
    pub(super) fn read(tree: &Tree, name: &ShardName) -> Self {
        let planned: Vec<&str> = if tree.uses_replication2(&name.database) {
            Vec::new()
        } else {
            tree.strings(&name.planned_servers()).collect()
        };
        Self {
            is_resigning: planned.first().is_some_and(|leader| leader.starts_with('_')),
            servers: planned.into_iter().map(|server| server_id(server).into()).collect(),
        }
    }

    pub(super) fn has(&self, server: &ServerId) -> bool {
        self.servers.contains(server)
    }

    pub(super) fn is_led_by(&self, server: &ServerId) -> bool {
        self.servers.first() == Some(server)
    }

    /// Returns whether a server takes the requests of coordinators.
    pub(super) fn is_served_by(&self, server: &ServerId) -> bool {
        self.is_led_by(server) && !self.is_resigning
    }
}

/// This server's role for a shard. It is lost in a restart, after which all followers catch up.
pub(super) enum ShardRole {
    Leader(ShardLeadership),
    Follower(Following),
}

impl Default for ShardRole {
    fn default() -> Self {
        Self::Follower(Following::default())
    }
}

pub(in crate::dbserver) struct LocalShard {
    pub(super) name: ShardName,
    pub(super) context: Arc<Context>,
    /// Held during every change of the copy or of the lists in Current. Reads do not wait for it.
    pub(super) role: Mutex<ShardRole>,
    changed: Notify,
}

impl LocalShard {
    pub(super) fn new(name: ShardName, context: Arc<Context>) -> Self {
        Self {
            name,
            context,
            role: Mutex::default(),
            changed: Notify::new(),
        }
    }

    pub(super) fn me(&self) -> &ServerId {
        &self.context.member.id
    }

    pub(super) fn tree(&self) -> Tree {
        self.context.member.view.tree()
    }

    pub(super) fn placement(&self, tree: &Tree) -> Placement {
        Placement::read(tree, &self.name)
    }

    /// The servers in one of the lists of its entry in Current.
    pub(super) fn listed(&self, tree: &Tree, list: &str) -> Vec<ServerId> {
        let listed = tree.strings(&format!("{}/{list}", self.name.current()));
        listed.map(|server| server_id(server).into()).collect()
    }

    /// The stored copy; one that was never written is empty.
    pub(super) fn replica(&self) -> Replica {
        self.context.store.get(&self.name).unwrap_or_default()
    }

    /// Returns this server's copy of the shard; `None` if it neither has one nor should have one.
    pub(in crate::dbserver) fn copy(&self) -> Option<Replica> {
        let stored = self.context.store.get(&self.name);
        if stored.is_none() && self.placement(&self.tree()).has(self.me()) {
            return Some(Replica::default());
        }
        stored
    }

    /// Changes the copy. The caller must hold the lock on `role`.
    pub(super) async fn store(&self, change: ReplicaChange, sync: bool) -> Result<(), ShardRefusal> {
        let record = ShardRecord {
            shard: self.name.clone(),
            change,
        };
        self.context.store.write(vec![record], sync).await.map_err(|error| {
            // Without a receiver, the server is ending anyway.
            let _ = self.context.failures.send(error);
            ShardRefusal::NotLeader
        })
    }

    /// Makes the task check the shard.
    pub(super) fn wake(&self) {
        self.changed.notify_one();
    }

    /// Keeps the shard as planned, until its collection has been dropped.
    pub(super) async fn run(self: Arc<Self>) {
        let collection = self.name.planned_collection();
        let mut copies = JoinSet::new();
        let mut catching_up = BTreeSet::new();

        loop {
            // This is read first, so that the task ends only after an attempt to delete the copy has seen the drop.
            let exists = self.tree().has(&collection);
            self.delete_unneeded_copy().await;
            if !exists {
                return;
            }

            for follower in self.check_followers().await {
                if catching_up.insert(follower.clone()) {
                    environment::spawn_in(&mut copies, Arc::clone(&self).attempt_catch_up(follower));
                }
            }

            tokio::select! {
                biased;
                Some(Ok(follower)) = copies.join_next() => {
                    catching_up.remove(&follower);
                }
                () = self.changed.notified() => {}
            }
        }
    }

    /// Tries once to get a follower in sync, and returns its id either way. A failure delays the return, because `run`
    /// starts the next attempt right afterwards.
    async fn attempt_catch_up(self: Arc<Self>, follower: ServerId) -> ServerId {
        if self.catch_up(&follower).await.is_none() {
            log_debug!("the follower {follower} has not caught up shard={}", self.name.shard);
            tokio::time::sleep(CATCH_UP_RETRY_DELAY).await;
        }
        follower
    }

    /// Deletes the copy of a shard that is not planned here, but not while Current still lists this server.
    async fn delete_unneeded_copy(&self) {
        let mut role = self.role.lock().await;
        let tree = self.tree();
        if self.placement(&tree).has(self.me()) {
            return;
        }

        let is_listed = |list| self.listed(&tree, list).contains(self.me());
        let collection_exists = tree.has(&self.name.planned_collection());
        if collection_exists && (is_listed("servers") || is_listed("failoverCandidates")) {
            return;
        }

        *role = ShardRole::default();
        if self.context.store.get(&self.name).is_some() {
            let sync = false;
            // `store` has already reported any error, which shuts the server down.
            let _ = self.store(ReplicaChange::Delete, sync).await;
        }
    }
}
