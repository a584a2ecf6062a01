//! Handles requests from the leader.
//!
//! As in Raft, a follower accepts entries only if it has the entry before them. Otherwise it responds with a
//! *conflict*, which tells the leader how far to step back. If the leader has compacted the entries that are needed, it
//! sends a snapshot instead, in two requests: an announcement, and then the snapshot itself.

use agencysh_model::{ServerId, TermIndex};

use super::message::{AppendEntries, AppendResponse, AppendResult, LogSnapshot};
use super::participant::{Participant, ParticipantRole};
use super::persistent_state::LogChange;

/// Rejects snapshots after which the log would run out of indices.
const MAX_SNAPSHOT_INDEX: u64 = u64::MAX / 2;

/// A follower in a term.
#[derive(Clone, Debug)]
pub(super) struct FollowerState {
    /// `None` during an election.
    pub(super) leader: Option<ServerId>,
    /// True if the leader of this term has committed an entry.
    pub(super) knows_commit: bool,
}

impl Participant {
    /// Handles a request from a leader.
    pub(crate) fn append(&mut self, message: &AppendEntries) -> AppendResponse {
        let is_from_leader = match &self.role {
            ParticipantRole::Follower(follower) => follower.leader.as_ref() == Some(&message.leader),
            ParticipantRole::Leader(_) => false,
        };

        // A participant that has not noticed its new reboot id yet will start again, and would
        // forget the entries.
        let is_current = message.incarnation <= self.me.reboot_id;
        let is_acceptable = is_from_leader && is_current && message.term == self.term;

        let result = if is_acceptable {
            match message.snapshot {
                Some(snapshot) if snapshot.last.index >= MAX_SNAPSHOT_INDEX => AppendResult::NotFollowing,
                Some(snapshot) => self.install_snapshot(snapshot),
                None => self.append_entries(message),
            }
        } else {
            AppendResult::NotFollowing
        };
        if let AppendResult::Stored(up_to) = result {
            self.update_indices(message, up_to);
        }

        AppendResponse {
            term: message.term,
            sequence: message.sequence,
            result,
            snapshot_available: self.persisted.snapshot_available(),
            commit_index: self.commit_index,
        }
    }

    /// Replaces the log by a snapshot, unless the log already covers it. An announcement is acknowledged with index 0,
    /// upon which the leader sends the snapshot itself.
    fn install_snapshot(&mut self, snapshot: LogSnapshot) -> AppendResult {
        let is_known = self.persisted.last_compacted().index >= snapshot.last.index
            || self.persisted.term_at(snapshot.last.index) == Some(snapshot.last.term);
        if self.persisted.snapshot_available() && is_known {
            // A delayed message: keeps later entries.
            return AppendResult::Stored(snapshot.last);
        }

        if !snapshot.complete {
            // Keep our entries until the snapshot arrives, because other servers may have lost them.
            if self.persisted.last().index == 0 {
                self.apply(LogChange::Snapshot(false));
            }
            return AppendResult::Stored(TermIndex::default());
        }

        self.apply(LogChange::Reset(snapshot.last));
        self.apply(LogChange::Snapshot(true));
        self.commit_index = snapshot.last.index;
        AppendResult::Stored(snapshot.last)
    }

    /// Appends the leader's entries if the entry before them matches. Entries that are already there are skipped, so
    /// that a repeated request removes nothing.
    fn append_entries(&mut self, message: &AppendEntries) -> AppendResult {
        let previous = message.previous;
        let base = self.persisted.last_compacted();
        let last = self.persisted.last();
        if previous.index > last.index {
            return AppendResult::Conflict(last.index);
        }
        if previous.index >= base.index && self.persisted.term_at(previous.index) != Some(previous.term) {
            return self.handle_conflict(previous.index);
        }

        for entry in &message.entries {
            match self.persisted.term_at(entry.index) {
                Some(term) if term == entry.term => {}
                // Compacted entries were committed, so the leader has the same ones.
                None if entry.index < base.index && entry.term <= base.term => {}
                _ if entry.index <= base.index => return self.reset_log(),
                // An entry of another term is replaced, and all later ones are removed with it.
                Some(_) => {
                    self.apply(LogChange::Truncate(entry.index));
                    self.apply(LogChange::Append(entry.clone()));
                }
                None => {
                    if !self.apply(LogChange::Append(entry.clone())) {
                        return AppendResult::Conflict(self.persisted.last().index);
                    }
                }
            }
        }

        // A log that is replicated from its first entry needs no snapshot.
        if previous.index == 0 && !self.persisted.snapshot_available() {
            self.apply(LogChange::Snapshot(true));
        }
        AppendResult::Stored(message.entries.last().map_or(previous, |entry| entry.term_index()))
    }

    /// Handles an entry at `index` that differs from the leader's, by skipping all entries of its term.
    fn handle_conflict(&mut self, index: u64) -> AppendResult {
        let base = self.persisted.last_compacted().index;
        if index <= base {
            return self.reset_log();
        }

        let term = self.persisted.term_at(index);
        let mut before = index - 1;
        while before > base && self.persisted.term_at(before) == term {
            before -= 1;
        }
        AppendResult::Conflict(before)
    }

    /// Discards the whole log, and makes the leader start from the beginning, because compacted entries differ from the
    /// leader's. That happens only if a user writes a leader into the Plan.
    fn reset_log(&mut self) -> AppendResult {
        self.apply(LogChange::Reset(TermIndex::default()));
        self.apply(LogChange::Snapshot(false));
        AppendResult::Conflict(0)
    }

    /// Adopts the leader's indices for entries up to `up_to`, which are equal in both logs.
    fn update_indices(&mut self, message: &AppendEntries, up_to: TermIndex) {
        let committed = message.commit_index.min(up_to.index).min(self.persisted.last().index);
        self.commit_index = self.commit_index.max(committed);
        if let ParticipantRole::Follower(follower) = &mut self.role {
            follower.knows_commit |= message.commit_index > 0;
        }

        let released = message.released.min(self.commit_index);
        if released > self.persisted.released_index() {
            self.apply(LogChange::Release(released));
        }
        if message.sync {
            self.require_sync();
        }
    }
}
