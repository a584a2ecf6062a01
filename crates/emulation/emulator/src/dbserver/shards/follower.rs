//! The follower of a shard, and the messages that it receives from the leader.
//!
//! A follower gets in sync by a *catch-up*: one or more `Copy` messages, which it stages in memory, and a `Join`, which
//! makes the staged copy its own. After that it gets a `Write` for each change. All these messages carry the same
//! random *session* number.

use std::sync::Arc;

use agencysh_model::ServerId;
use serde::{Deserialize, Serialize};

use super::shard::{LocalShard, ShardRole};
use crate::dbserver::store::ReplicaChange;
use crate::documents::{ShardChange, ShardName};

pub(in crate::dbserver) const MESSAGE_PATH: &str = "/_api/shard/internal/replicate";

/// Message from a leader to a follower. The response says whether it was accepted.
#[derive(Debug, Deserialize, Serialize)]
pub(in crate::dbserver) struct LeaderMessage {
    /// The receiver. Another server may reuse its port.
    pub(in crate::dbserver) to: ServerId,
    pub(in crate::dbserver) shard: ShardName,
    /// The log index of the leader's copy of the agency's tree.
    pub(in crate::dbserver) index: u64,
    pub(in crate::dbserver) leader: ServerId,
    /// Identifies one catch-up and the writes after it, so that older messages have no effect.
    pub(super) session: u64,
    pub(super) step: ReplicationStep,
}

impl LeaderMessage {
    pub(in crate::dbserver) fn is_catch_up(&self) -> bool {
        matches!(self.step, ReplicationStep::Copy { .. } | ReplicationStep::Join(_))
    }
}

#[derive(Debug, Deserialize, Serialize)]
pub(super) enum ReplicationStep {
    /// A part of the leader's documents, which the follower stages until the copy is complete.
    Copy { is_first: bool, part: ShardChange },
    /// The changes since the copy started. The follower applies them to the copy, which then replaces its documents.
    Join(ShardChange),
    /// A write, with the failure point of its operation.
    Write {
        /// Grows with each write of a session, and is the same when the message is repeated.
        number: u64,
        change: Arc<ShardChange>,
        failure_point: Option<Arc<str>>,
        wait_for_sync: bool,
    },
}

/// The state of a follower. It is not stored, so a restarted follower refuses writes until it has caught up again.
#[derive(Default)]
pub(super) struct Following {
    /// The session of the last complete catch-up.
    session: Option<u64>,
    /// The number of the last write that was applied in that session.
    last_write: u64,
    /// The session and the documents of the catch-up in progress. The old documents stay until it ends, as this server
    /// may be a failover candidate.
    staged: Option<(u64, ShardChange)>,
}

impl LocalShard {
    /// Handles a message from a leader. Returns `None` to refuse it.
    pub(in crate::dbserver) async fn follow(&self, message: LeaderMessage) -> Option<()> {
        let mut role = self.role.lock().await;
        let placement = self.placement(&self.tree());
        if !placement.is_led_by(&message.leader) || !placement.has(self.me()) {
            return None;
        }

        // With an older Plan, this server could still decide to delete the copy that it is about to confirm.
        if message.is_catch_up() && self.context.member.view.index() < message.index {
            return None;
        }

        // The Plan names the sender as the leader, so any leadership of this server is over.
        if matches!(*role, ShardRole::Leader(_)) {
            *role = ShardRole::default();
        }

        let ShardRole::Follower(following) = &mut *role else {
            return None;
        };
        let failure_points = &self.context.member.failure_points;
        match message.step {
            ReplicationStep::Copy { .. } if failure_points.is_set("SynchronizeShard::disable") => None,
            ReplicationStep::Copy { is_first: true, part } => {
                following.staged = Some((message.session, part));
                Some(())
            }
            ReplicationStep::Copy { part, .. } => {
                let (_, staged) = following
                    .staged
                    .as_mut()
                    .filter(|(session, _)| *session == message.session)?;
                staged.documents.extend(part.documents);
                Some(())
            }
            ReplicationStep::Join(rest) => {
                let (_, mut copy) = following.staged.take_if(|(session, _)| *session == message.session)?;
                copy.documents.extend(rest.documents);
                copy.last_key = rest.last_key;
                copy.revision = rest.revision;
                following.session = Some(message.session);
                following.last_write = 0;

                // The leader counts this follower as in sync from now on, so the copy has to survive a crash.
                let wait_for_sync = true;
                self.store(ReplicaChange::Replace(Arc::new(copy)), wait_for_sync)
                    .await
                    .ok()
            }
            ReplicationStep::Write {
                number,
                change,
                failure_point,
                wait_for_sync,
            } => {
                let fails = failure_point.is_some_and(|name| failure_points.is_set(&name));
                if fails || following.session != Some(message.session) {
                    return None;
                }
                // A repeated message is confirmed again, but applied only once.
                if number > following.last_write {
                    self.store(ReplicaChange::Apply(change), wait_for_sync).await.ok()?;
                    following.last_write = number;
                }
                Some(())
            }
        }
    }
}
