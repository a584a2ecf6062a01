//! The leader: replicates and commits entries, activates configurations.
//!
//! A leader begins its term with an entry that contains the configuration, and is *established* once that entry is
//! committed. A configuration is *active*, which means that the commit rule uses it, as soon as it is appended.
//!
//! The caller drives replication: `followers_due` says who needs a request, `next_append_entries` creates it, and
//! `handle_response` or `request_failed` ends it. Each follower has at most one request in flight.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use agencysh_model::{ParticipantState, ParticipantsConfig, ServerId, ServerInstance, TermIndex};
use tokio::time::Instant;

use super::commit::{CommitRule, CommitStatus, Voter};
use super::message::{
    AppendEntries, AppendResponse, AppendResult, EntryContent, LogSnapshot, MetaPayload, Quorum, ReplicatedLogEntry,
};
use super::participant::{Participant, ParticipantRole, PlannedConfig};
use super::persistent_state::LogChange;
use super::progress::{FollowerProgress, InFlight, PublishedIndices};

const MAX_MESSAGE_ENTRIES: usize = 1000;
/// Approximate; a larger entry is sent alone.
const MAX_MESSAGE_BYTES: usize = 1 << 20;
/// A new leader numbers its requests starting at its last log index times this factor.
const SEQUENCE_NUMBERS_PER_ENTRY: u64 = 1 << 20;

/// A configuration in the log, with the reboot ids of its servers.
#[derive(Clone, Debug)]
pub(super) struct Configuration {
    pub(super) config: ParticipantsConfig,
    pub(super) reboot_ids: BTreeMap<ServerId, u64>,
}

impl Configuration {
    /// Adds the participants' reboot ids to the planned configuration. An unknown reboot id is recorded as 0.
    fn new(me: &ServerInstance, plan: PlannedConfig<'_>) -> Self {
        let ids = plan.config.participants.keys().map(|id| {
            let known = plan.reboot_ids.get(id).copied().unwrap_or(0);
            (id.clone(), if *id == me.server_id { me.reboot_id } else { known })
        });
        Self {
            reboot_ids: ids.collect(),
            config: plan.config.clone(),
        }
    }
}

/// A leader in a term.
#[derive(Clone, Debug)]
pub(super) struct LeaderState {
    me: ServerId,
    pub(super) followers: BTreeMap<ServerId, FollowerProgress>,
    /// The configuration in force.
    pub(super) active: Arc<Configuration>,
    /// The last committed configuration.
    pub(super) committed: Option<Arc<Configuration>>,
    /// Uncommitted configurations, with the indices of their entries.
    pending_configurations: VecDeque<(u64, Arc<Configuration>)>,
    /// Uncommitted entries of this term, with the times of their creation.
    uncommitted: VecDeque<(u64, Instant)>,
    /// The servers that committed the last entry.
    pub(super) quorum: Quorum,
    /// True if the state machine is operational.
    recovered: bool,
    sequence: u64,
}

impl LeaderState {
    /// Returns whether it has committed an entry of its term.
    pub(super) fn is_established(&self) -> bool {
        self.committed.is_some()
    }

    pub(super) fn state(&self) -> ParticipantState {
        match (self.is_established(), self.recovered) {
            (false, _) => ParticipantState::Unconfigured,
            (true, false) => ParticipantState::RecoveryInProgress,
            (true, true) => ParticipantState::ServiceOperational,
        }
    }

    /// The last entry that all followers have acknowledged, which limits compaction. A restarted follower counts as 0,
    /// because it may have lost entries. Without followers there is no limit, and the result is `u64::MAX`.
    pub(super) fn lowest_acknowledged(&self) -> u64 {
        self.followers
            .values()
            .map(|progress| {
                if progress.restarted {
                    0
                } else {
                    progress.acknowledged.index
                }
            })
            .min()
            .unwrap_or(u64::MAX)
    }

    /// Creation time of the oldest uncommitted entry.
    pub(super) fn uncommitted_since(&self) -> Option<Instant> {
        self.uncommitted.front().map(|(_, time)| *time)
    }

    /// The commit rule for the active configuration and the followers' progress. `last` is the leader's last entry.
    pub(super) fn commit_rule(&self, term: u64, last: TermIndex) -> CommitRule {
        let config = &self.active.config;
        let voters = config.participants.iter().map(|(id, flags)| {
            let (acknowledged, snapshot_available) = if *id == self.me {
                (last, true)
            } else if let Some(progress) = self.followers.get(id) {
                (progress.acknowledged, progress.snapshot_available)
            } else {
                (TermIndex::default(), false)
            };
            let voter = Voter {
                flags: *flags,
                acknowledged,
                snapshot_available,
            };
            (id.clone(), voter)
        });

        CommitRule {
            term,
            write_concern: config.config.effective_write_concern,
            voters: voters.collect(),
        }
    }

    /// Activates a configuration whose entry is at `index`.
    ///
    /// Followers keep their progress when their reboot id changes: their acknowledgements in this
    /// term count until they report a conflict. So a commit may depend on entries that a restarted
    /// follower has lost. No committed entry is lost in an election. A restarted server may vote only once its new
    /// reboot id is safe, which happens when the entry at `index` is committed. That commit takes a write quorum that
    /// has all earlier entries.
    fn activate(&mut self, configuration: Arc<Configuration>, index: u64) {
        let participants = &configuration.config.participants;
        self.followers.retain(|id, _| participants.contains_key(id));
        for (id, progress) in &mut self.followers {
            progress.restarted |= self.active.reboot_ids.get(id) != configuration.reboot_ids.get(id);
        }

        for id in participants.keys().filter(|id| **id != self.me) {
            self.followers
                .entry(id.clone())
                .or_insert_with(|| FollowerProgress::new(index));
        }

        self.active = Arc::clone(&configuration);
        self.pending_configurations.push_back((index, configuration));
    }
}

/// The part of the log that one request carries: either a snapshot, or the entries after `previous`.
#[derive(Default)]
struct AppendPayload {
    snapshot: Option<LogSnapshot>,
    previous: TermIndex,
    entries: Vec<Arc<ReplicatedLogEntry>>,
}

impl Participant {
    /// Appends entries of clients and returns their indices; `None` if this is not the leader.
    pub(crate) fn insert(&mut self, contents: Vec<EntryContent>, sync: bool, now: Instant) -> Option<Vec<u64>> {
        self.leader()?;
        let indices = contents.into_iter().map(|content| self.propose(content, now)).collect();
        if sync {
            self.require_sync();
        }
        self.advance_commit_index();
        Some(indices)
    }

    /// Takes the leader's role and appends the first entry of the term.
    pub(super) fn become_leader(&mut self, plan: PlannedConfig<'_>, now: Instant) {
        if !self.persisted.snapshot_available() {
            self.apply(LogChange::Snapshot(true));
        }

        let configuration = Arc::new(Configuration::new(&self.me, plan));
        self.role = ParticipantRole::Leader(Box::new(LeaderState {
            me: self.me.server_id.clone(),
            followers: BTreeMap::new(),
            active: Arc::clone(&configuration),
            committed: None,
            pending_configurations: VecDeque::new(),
            uncommitted: VecDeque::new(),
            quorum: Quorum::default(),
            recovered: false,
            // Start at a number that no earlier leader on this server has used in this term.
            sequence: self.persisted.last().index.wrapping_mul(SEQUENCE_NUMBERS_PER_ENTRY),
        }));

        let first = MetaPayload::FirstEntryOfTerm {
            leader: self.me.server_id.clone(),
            participants: plan.config.clone(),
        };
        self.propose_configuration(configuration, first, now);
    }

    /// Proposes the Plan's configuration if this is a leader and the generation or a reboot id has changed.
    pub(crate) fn configure(&mut self, plan: PlannedConfig<'_>, now: Instant) {
        let Some(active) = self.leader().map(|leader| Arc::clone(&leader.active)) else {
            return;
        };
        if self.is_ahead_of(plan) {
            return;
        }

        let is_newer = plan.config.generation > active.config.generation;
        let config = if is_newer { plan.config } else { &active.config };
        let next = Configuration::new(&self.me, PlannedConfig { config, ..plan });
        if !is_newer && next.reboot_ids == active.reboot_ids {
            return;
        }

        let update = MetaPayload::UpdateInnerTermConfig {
            participants: next.config.clone(),
            safe_reboot_ids: next.reboot_ids.clone(),
        };
        self.propose_configuration(Arc::new(next), update, now);
    }

    /// Activates a configuration and appends its entry. The new commit rule may permit a commit at once.
    fn propose_configuration(&mut self, configuration: Arc<Configuration>, entry: MetaPayload, now: Instant) {
        let next = self.persisted.last().index.saturating_add(1);
        if let ParticipantRole::Leader(leader) = &mut self.role {
            leader.activate(configuration, next);
        }
        self.propose(EntryContent::Meta(entry), now);
        self.advance_commit_index();
    }

    /// Appends an entry, tracks it as uncommitted, and returns its index.
    fn propose(&mut self, content: EntryContent, now: Instant) -> u64 {
        let index = self.push(content);
        if let ParticipantRole::Leader(leader) = &mut self.role {
            leader.uncommitted.push_back((index, now));
            if leader.active.config.config.wait_for_sync {
                self.require_sync();
            }
        }
        index
    }

    /// Commits all entries that the commit rule permits.
    pub(super) fn advance_commit_index(&mut self) {
        let last = self.persisted.last();
        let ParticipantRole::Leader(leader) = &mut self.role else {
            return;
        };

        let rule = leader.commit_rule(self.term, last);
        let Some(index) = rule.committable_index() else {
            return;
        };
        if index <= self.commit_index {
            return;
        }

        self.commit_index = index;
        leader.quorum = Quorum {
            index,
            term: self.term,
            quorum: rule.quorum(index, &leader.me),
        };

        // Both queues are ordered by index, so what is now committed is at their fronts.
        while leader.uncommitted.pop_front_if(|(entry, _)| *entry <= index).is_some() {}
        let pending = &mut leader.pending_configurations;
        while let Some((_, configuration)) = pending.pop_front_if(|(entry, _)| *entry <= index) {
            leader.committed = Some(configuration);
        }
    }

    /// Makes the state machine of an established leader operational. Returns false if nothing changed.
    pub(crate) fn start_state_machine(&mut self) -> bool {
        match &mut self.role {
            ParticipantRole::Leader(leader) if leader.is_established() && !leader.recovered => {
                leader.recovered = true;
                true
            }
            _ => false,
        }
    }

    /// The followers that have to get a request now.
    pub(crate) fn followers_due(&self, now: Instant) -> Vec<ServerId> {
        let Some(leader) = self.leader() else { return Vec::new() };
        let followers = leader.followers.iter();
        let due = followers
            .filter(|(_, progress)| progress.retry.is_none_or(|time| time <= now) && self.has_updates_for(progress));
        due.map(|(id, _)| id.clone()).collect()
    }

    /// Returns whether a follower without a request in flight lacks entries or indices, or has yet to acknowledge this
    /// leader. There are no heartbeats: a follower that is up to date gets no requests.
    fn has_updates_for(&self, progress: &FollowerProgress) -> bool {
        if progress.in_flight.is_some() {
            return false;
        }

        let lacks_entries = progress.next <= self.persisted.last().index;
        !progress.has_acknowledged || lacks_entries || progress.known_indices != self.published_indices()
    }

    /// The commit and release index to send to followers. Both are 0 until this leader is established.
    fn published_indices(&self) -> PublishedIndices {
        match self.leader() {
            Some(leader) if leader.is_established() => PublishedIndices {
                committed: self.commit_index,
                released: self.persisted.released_index(),
            },
            _ => PublishedIndices::default(),
        }
    }

    /// Creates the next request for a follower, which counts as sent. `None` if nothing is due.
    pub(crate) fn next_append_entries(&mut self, to: &str, now: Instant) -> Option<AppendEntries> {
        let progress = self.leader()?.followers.get(to)?;
        if progress.retry.is_some_and(|time| time > now) || !self.has_updates_for(progress) {
            return None;
        }

        let indices = self.published_indices();
        let AppendPayload {
            snapshot,
            previous,
            entries,
        } = self.payload_for(progress)?;

        let ParticipantRole::Leader(leader) = &mut self.role else {
            return None;
        };

        leader.sequence = leader.sequence.wrapping_add(1);
        let sequence = leader.sequence;
        let incarnation = leader.active.reboot_ids.get(to).copied().unwrap_or(0);
        let progress = leader.followers.get_mut(to)?;
        progress.in_flight = Some(InFlight { sequence, indices });
        progress.retry = None;

        Some(AppendEntries {
            leader: leader.me.clone(),
            term: self.term,
            incarnation,
            sequence,
            previous,
            entries,
            commit_index: indices.committed,
            released: indices.released,
            sync: leader.active.config.config.wait_for_sync,
            snapshot,
        })
    }

    /// Selects what a follower gets next; `None` if the log lacks the entry that would precede it.
    fn payload_for(&self, progress: &FollowerProgress) -> Option<AppendPayload> {
        let base = self.persisted.last_compacted();
        if progress.next <= base.index {
            // The follower needs entries that have been compacted, so it gets a snapshot instead. The first
            // request only announces it; the snapshot itself follows once the follower counts as having none.
            let snapshot = LogSnapshot {
                last: base,
                complete: !progress.snapshot_available,
            };
            return Some(AppendPayload {
                snapshot: Some(snapshot),
                ..AppendPayload::default()
            });
        }

        let index = progress.next.saturating_sub(1);
        let term = self.persisted.term_at(index)?;
        Some(AppendPayload {
            snapshot: None,
            previous: TermIndex { term, index },
            entries: self.entries_for_message(progress.next),
        })
    }

    /// As many entries from `first` on as fit into a message.
    fn entries_for_message(&self, first: u64) -> Vec<Arc<ReplicatedLogEntry>> {
        let mut entries = Vec::new();
        let mut bytes = 0;
        for entry in self.persisted.entries_from(first).take(MAX_MESSAGE_ENTRIES) {
            bytes += entry.approximate_bytes();
            if bytes > MAX_MESSAGE_BYTES && !entries.is_empty() {
                break;
            }
            entries.push(Arc::clone(entry));
        }
        entries
    }

    /// Handles the response of a follower. Ignores responses to earlier requests: they may be from
    /// before a restart.
    pub(crate) fn handle_response(&mut self, from: &str, response: AppendResponse, now: Instant) {
        let base = self.persisted.last_compacted().index;
        let last = self.persisted.last().index;
        let ParticipantRole::Leader(leader) = &mut self.role else {
            return;
        };
        let Some(progress) = leader.followers.get_mut(from) else {
            return;
        };

        let Some(sent) = progress.in_flight else { return };
        if response.term != self.term || response.sequence != sent.sequence {
            return;
        }

        match response.result {
            AppendResult::Stored(up_to) if up_to.index <= last => {
                progress.finish_request();
                progress.has_acknowledged = true;
                progress.restarted = false;
                progress.acknowledged = up_to;
                progress.next = up_to.index + 1;
                progress.known_indices = sent.indices;
                // A follower that waits for a snapshot keeps its old log.
                progress.snapshot_available = response.snapshot_available && up_to.index >= base;
                progress.commit_index = response.commit_index;
                self.advance_commit_index();
            }
            AppendResult::Conflict(agreed) => {
                progress.finish_request();
                // The leader steps back by at least one entry, so that the search for the common prefix ends.
                progress.next = progress.next.saturating_sub(1).min(agreed.saturating_add(1)).max(1);
                // The follower has lost entries that it had acknowledged.
                if agreed < progress.acknowledged.index {
                    progress.acknowledged = TermIndex::default();
                }
            }
            // An acknowledgement beyond the end of the leader's log is treated like a rejection.
            AppendResult::Stored(_) | AppendResult::NotFollowing => progress.back_off(now),
        }
    }

    /// Schedules a retry after a request without a response.
    pub(crate) fn request_failed(&mut self, to: &str, term: u64, sequence: u64, now: Instant) {
        let ParticipantRole::Leader(leader) = &mut self.role else {
            return;
        };
        if let Some(progress) = leader.followers.get_mut(to)
            && self.term == term
            && progress.in_flight.is_some_and(|sent| sent.sequence == sequence)
        {
            progress.back_off(now);
        }
    }

    /// Commit status of the newest entry.
    pub(super) fn commit_status(&self) -> CommitStatus {
        let last = self.persisted.last();
        match self.leader() {
            Some(leader) if leader.uncommitted_since().is_some() => {
                leader.commit_rule(self.term, last).commit_status(last)
            }
            _ => CommitStatus::NothingToCommit,
        }
    }

    /// Time of the next retry, or when an uncommitted entry exceeds the commit timeout.
    pub(crate) fn next_deadline(&self, commit_timeout: Duration, now: Instant) -> Option<Instant> {
        let leader = self.leader()?;
        let overdue = leader.uncommitted_since().map(|since| since + commit_timeout);
        let retries = leader.followers.values().filter_map(|progress| progress.retry);
        retries.chain(overdue).filter(|time| *time > now).min()
    }
}
