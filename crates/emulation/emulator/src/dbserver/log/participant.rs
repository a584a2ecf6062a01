//! The role of a server in a term of a log.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_model::{LocalStatus, LogTerm, ParticipantState, ParticipantsConfig, ServerId, ServerInstance};
use tokio::time::Instant;

use super::follower::FollowerState;
use super::leader::LeaderState;
use super::message::{CommitState, EntryContent, ReplicatedLogEntry};
use super::persistent_state::{LogChange, PersistentState};

/// Planned configuration of a log, and the known reboot ids.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PlannedConfig<'a> {
    pub(crate) term: &'a LogTerm,
    pub(crate) config: &'a ParticipantsConfig,
    pub(crate) reboot_ids: &'a BTreeMap<ServerId, u64>,
}

/// A participant of a log in a term.
#[derive(Clone, Debug)]
pub(crate) struct Participant {
    pub(crate) me: ServerInstance,
    pub(crate) term: u64,
    pub(crate) persisted: PersistentState,
    pub(crate) commit_index: u64,
    pub(super) role: ParticipantRole,
    /// True if the Plan had an earlier term at the start, and so could not tell who leads this one.
    is_unconfigured: bool,
    /// Changes of `persisted` that are not stored yet.
    changes: Vec<LogChange>,
    /// True if `changes` must be synced to disk.
    sync: bool,
    /// The last entry that is synced to disk.
    synced: u64,
}

#[derive(Clone, Debug)]
pub(super) enum ParticipantRole {
    Leader(Box<LeaderState>),
    Follower(FollowerState),
}

impl Participant {
    /// Starts as the leader if the Plan names this server with this reboot id, else as a follower.
    /// `commit_index` is the last known commit index.
    ///
    /// If the stored term is later than the planned one, the participant stays in it, and follows nobody.
    pub(crate) fn start(
        me: ServerInstance,
        plan: PlannedConfig<'_>,
        persisted: PersistentState,
        commit_index: u64,
        now: Instant,
    ) -> Self {
        let term = plan.term.term.max(persisted.term());
        let is_unconfigured = term > plan.term.term;
        let leader = if is_unconfigured {
            None
        } else {
            plan.term.leader.as_ref()
        };
        let is_leader = leader == Some(&me);
        let leader = leader.map(|leader| leader.server_id.clone());
        // Only committed entries are compacted, so the log itself gives a lower bound.
        let commit_index = commit_index.clamp(persisted.last_compacted().index, persisted.last().index);

        let mut participant = Self {
            me,
            term,
            persisted,
            commit_index,
            role: ParticipantRole::Follower(FollowerState {
                leader,
                knows_commit: false,
            }),
            is_unconfigured,
            changes: Vec::new(),
            sync: false,
            synced: 0,
        };

        participant.apply(LogChange::Term(term));
        if is_leader {
            participant.become_leader(plan, now);
        }
        participant
    }

    /// Applies and records a change. Returns false if it is inconsistent with the current state.
    pub(super) fn apply(&mut self, change: LogChange) -> bool {
        let fits = self.persisted.apply(&change);
        if fits {
            self.changes.push(change);
            // The change may have removed entries.
            let last = self.persisted.last().index;
            self.synced = self.synced.min(last);
            self.commit_index = self.commit_index.min(last);
        }
        fits
    }

    /// The last entry that is synced to disk once the recorded changes are stored.
    pub(super) fn synced_index(&self) -> u64 {
        if self.sync {
            self.persisted.last().index
        } else {
            self.synced
        }
    }

    /// Appends an entry and returns its index.
    pub(super) fn push(&mut self, content: EntryContent) -> u64 {
        let index = self.persisted.last().index.saturating_add(1);
        let entry = ReplicatedLogEntry {
            index,
            term: self.term,
            content,
        };
        self.apply(LogChange::Append(entry.into()));
        index
    }

    /// Requires that the recorded changes are synced to disk.
    pub(super) fn require_sync(&mut self) {
        self.sync = true;
    }

    /// Takes the recorded changes, and whether they must be synced to disk. They must be stored
    /// before any message or report that depends on them is sent.
    pub(crate) fn take_changes(&mut self) -> (Vec<LogChange>, bool) {
        let sync = std::mem::take(&mut self.sync);
        if sync {
            self.synced = self.persisted.last().index;
        }
        (std::mem::take(&mut self.changes), sync)
    }

    /// Allows the committed entries before an index to be compacted. Returns `None` if this is not the leader.
    pub(crate) fn release(&mut self, index: u64) -> Option<()> {
        self.leader()?;
        let index = index.min(self.commit_index);
        if index > self.persisted.released_index() {
            self.apply(LogChange::Release(index));
        }
        Some(())
    }

    /// Removes released entries that no participant needs.
    pub(crate) fn compact(&mut self) {
        let first_kept = self.lowest_index_to_keep().min(self.persisted.released_index());
        let up_to = first_kept.saturating_sub(1).min(self.commit_index);
        if up_to > self.persisted.last_compacted().index {
            self.apply(LogChange::Compact(up_to));
        }
    }

    /// The first entry that a participant may still need.
    pub(crate) fn lowest_index_to_keep(&self) -> u64 {
        let uncommitted = self.commit_index.saturating_add(1);
        match self.leader() {
            Some(leader) => leader.lowest_acknowledged().saturating_add(1).min(uncommitted),
            None => uncommitted,
        }
    }

    pub(super) fn leader(&self) -> Option<&LeaderState> {
        match &self.role {
            ParticipantRole::Leader(leader) => Some(leader),
            ParticipantRole::Follower(_) => None,
        }
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.leader().is_some()
    }

    /// Returns whether the term has no leader, or its leader is an earlier instance of this server.
    pub(crate) fn is_leaderless(&self) -> bool {
        match &self.role {
            ParticipantRole::Leader(_) => false,
            ParticipantRole::Follower(follower) => follower
                .leader
                .as_ref()
                .is_none_or(|leader| *leader == self.me.server_id),
        }
    }

    /// The followers of this leader.
    pub(crate) fn followers(&self) -> Vec<ServerId> {
        match self.leader() {
            Some(leader) => leader.followers.keys().cloned().collect(),
            None => Vec::new(),
        }
    }

    /// Commit index and quorum; `None` until this leader has committed an entry.
    pub(crate) fn commit_state(&self) -> Option<CommitState> {
        let leader = self.leader().filter(|leader| leader.is_established())?;
        Some(CommitState {
            commit_index: self.commit_index,
            quorum: leader.quorum.clone(),
        })
    }

    pub(crate) fn state(&self) -> ParticipantState {
        match &self.role {
            ParticipantRole::Leader(leader) => leader.state(),
            ParticipantRole::Follower(follower) if !follower.knows_commit => ParticipantState::Connecting,
            ParticipantRole::Follower(_) if !self.persisted.snapshot_available() => ParticipantState::AcquiringSnapshot,
            ParticipantRole::Follower(_) => ParticipantState::ServiceOperational,
        }
    }

    /// The status for `localStatus` in Current.
    pub(crate) fn local_status(&self) -> LocalStatus {
        LocalStatus {
            term: self.term,
            spearhead: self.persisted.last(),
            state: self.state(),
            snapshot_available: self.persisted.snapshot_available(),
            reboot_id: self.me.reboot_id,
        }
    }

    /// Returns whether the Plan has gone back to an earlier term. The participant then ignores it.
    pub(crate) fn is_ahead_of(&self, plan: PlannedConfig<'_>) -> bool {
        self.term > plan.term.term
    }

    /// Returns whether the Plan requires starting a new participant instead of configuring this one.
    pub(crate) fn must_restart(&self, me: &ServerInstance, plan: PlannedConfig<'_>) -> bool {
        if self.me != *me {
            return true;
        }
        if self.is_ahead_of(plan) {
            return false;
        }

        let generation = self.leader().map(|leader| leader.active.config.generation);
        self.term < plan.term.term
            || self.is_unconfigured
            // The log was deleted and created again with the same id, or an earlier Plan was written back.
            || generation.is_some_and(|active| active > plan.config.generation)
    }

    /// Returns whether this is a leader and one of the servers is a participant.
    pub(crate) fn leads_any_of(&self, servers: &BTreeSet<ServerId>) -> bool {
        let active = self.leader().map(|leader| &leader.active.config.participants);
        active.is_some_and(|active| servers.iter().any(|id| active.contains_key(id)))
    }
}
