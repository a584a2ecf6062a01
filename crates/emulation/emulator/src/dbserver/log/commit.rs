//! The commit rule, and reasons why entries are not committed.
//!
//! An entry that a follower has acknowledged in a term counts towards commits for as long as the follower is a
//! participant and does not report missing entries, even if it is FAILED or has a new reboot id. A restart can lose
//! committed entries that were not synced, so `safeRebootIds` decides who may vote and who may become leader. A reboot
//! id is added there when an entry that names it is committed, which takes a write quorum that has all previous
//! entries.

use std::collections::BTreeMap;

use agencysh_model::{ParticipantFlags, ServerId, TermIndex};
use serde::Serialize;

/// A participant with the properties that matter for the commit rule.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Voter {
    pub(crate) flags: ParticipantFlags,
    /// The last entry that the participant acknowledged. For the leader, its own last entry.
    pub(crate) acknowledged: TermIndex,
    pub(crate) snapshot_available: bool,
}

/// Decides which entries are committed.
///
/// An entry is committed once `write_concern` *eligible* participants, and all participants with the flag `forced`,
/// have acknowledged it. A participant is eligible unless an `IneligibleReason` applies to it.
#[derive(Clone, Debug)]
pub(crate) struct CommitRule {
    /// The term of the leader.
    pub(crate) term: u64,
    /// Number of participants that must acknowledge an entry.
    pub(crate) write_concern: u64,
    pub(crate) voters: BTreeMap<ServerId, Voter>,
}

/// Commit status of the newest entry, as in ArangoDB's API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "reason", rename_all_fields = "camelCase")]
pub(crate) enum CommitStatus {
    NothingToCommit,
    /// Enough servers are eligible, but not all of them have the newest entry.
    QuorumSizeNotReached {
        /// Servers that do not count for the newest entry.
        who: BTreeMap<ServerId, LaggingParticipant>,
        /// The newest entry.
        spearhead: TermIndex,
    },
    /// A server with the flag `forced` lags behind.
    ForcedParticipantNotInQuorum {
        who: ServerId,
    },
    /// Too few servers are eligible.
    NonEligibleServerRequiredForQuorum {
        candidates: BTreeMap<ServerId, IneligibleReason>,
    },
    FewerParticipantsThanWriteConcern {
        effective_write_concern: u64,
        num_participants: u64,
    },
}

/// A server that does not count for the newest entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LaggingParticipant {
    is_allowed_in_quorum: bool,
    snapshot_available: bool,
    last_acknowledged: TermIndex,
}

/// Reason for excluding a server from all quorums.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum IneligibleReason {
    NotAllowedInQuorum,
    /// It has acknowledged no entry of this term.
    WrongTerm,
    SnapshotMissing,
}

impl CommitRule {
    fn ineligible_reason(&self, voter: &Voter) -> Option<IneligibleReason> {
        if !voter.flags.allowed_in_quorum {
            Some(IneligibleReason::NotAllowedInQuorum)
        } else if voter.acknowledged.term != self.term {
            Some(IneligibleReason::WrongTerm)
        } else if !voter.snapshot_available {
            Some(IneligibleReason::SnapshotMissing)
        } else {
            None
        }
    }

    fn eligible(&self) -> impl Iterator<Item = (&ServerId, &Voter)> {
        self.voters
            .iter()
            .filter(|(_, voter)| self.ineligible_reason(voter).is_none())
    }

    fn forced(&self) -> impl Iterator<Item = (&ServerId, &Voter)> {
        self.voters.iter().filter(|(_, voter)| voter.flags.forced)
    }

    /// The write concern, but at least 1.
    fn required_count(&self) -> usize {
        usize::try_from(self.write_concern.max(1)).unwrap_or(usize::MAX)
    }

    /// The last entry that a quorum has, regardless of forced servers.
    fn quorum_index(&self) -> Option<u64> {
        let mut indices: Vec<u64> = self.eligible().map(|(_, voter)| voter.acknowledged.index).collect();
        // The n-th highest index is the last one that n servers have: of 9, 7 and 4, two servers have entry 7.
        indices.sort_unstable_by(|a, b| b.cmp(a));
        indices.get(self.required_count() - 1).copied()
    }

    /// The last entry that may be committed.
    pub(crate) fn committable_index(&self) -> Option<u64> {
        let mut index = self.quorum_index()?;

        // An entry that a quorum has still waits for all forced servers.
        for (_, voter) in self.forced() {
            if voter.acknowledged.term != self.term {
                return None;
            }
            index = index.min(voter.acknowledged.index);
        }
        Some(index)
    }

    /// A quorum for an entry, of minimum size. Prefers forced servers, then the leader.
    pub(crate) fn quorum(&self, index: u64, leader: &ServerId) -> Vec<ServerId> {
        let mut servers: Vec<_> = self
            .eligible()
            .filter(|(_, voter)| voter.acknowledged.index >= index)
            .collect();
        // `false` sorts first, which is why both preferences are negated.
        servers.sort_by_key(|(id, voter)| (!voter.flags.forced, *id != leader));
        let servers = servers.into_iter().take(self.required_count());
        let mut quorum: Vec<_> = servers.map(|(id, _)| id.clone()).collect();
        quorum.sort_unstable();
        quorum
    }

    /// Explains why `newest` is not committed. Called only for an uncommitted entry.
    pub(crate) fn commit_status(&self, newest: TermIndex) -> CommitStatus {
        let eligible = self.eligible().count();
        if eligible == self.voters.len() && eligible < self.required_count() {
            return CommitStatus::FewerParticipantsThanWriteConcern {
                effective_write_concern: self.write_concern,
                num_participants: eligible as u64,
            };
        }

        let quorum_index = self.quorum_index().unwrap_or(0);
        let lags = |last: TermIndex| last.term != self.term || last.index < quorum_index;
        if let Some((who, _)) = self.forced().find(|(_, voter)| lags(voter.acknowledged)) {
            return CommitStatus::ForcedParticipantNotInQuorum { who: who.clone() };
        }

        if eligible >= self.required_count() {
            return CommitStatus::QuorumSizeNotReached {
                who: self.lagging_participants(newest.index),
                spearhead: newest,
            };
        }

        let candidates = self.voters.iter();
        let candidates = candidates.filter_map(|(id, voter)| Some((id.clone(), self.ineligible_reason(voter)?)));
        CommitStatus::NonEligibleServerRequiredForQuorum {
            candidates: candidates.collect(),
        }
    }

    /// The servers that do not count for the entry at `index`, because they lack it or are not eligible.
    fn lagging_participants(&self, index: u64) -> BTreeMap<ServerId, LaggingParticipant> {
        let mut lagging = BTreeMap::new();
        for (id, voter) in &self.voters {
            if self.ineligible_reason(voter).is_some() || voter.acknowledged.index < index {
                let participant = LaggingParticipant {
                    is_allowed_in_quorum: voter.flags.allowed_in_quorum,
                    snapshot_available: voter.snapshot_available,
                    last_acknowledged: voter.acknowledged,
                };
                lagging.insert(id.clone(), participant);
            }
        }
        lagging
    }
}
