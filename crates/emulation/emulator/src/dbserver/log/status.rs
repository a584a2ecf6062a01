//! The status of a participant: reports to `Current/ReplicatedLogs`, and the HTTP API.

use std::time::Duration;

use agencysh_model::{CurrentLeader, LocalStatus, LogName, ServerId, TermIndex, Transaction, paths};
use agencysh_store::{Value, from_value};
use serde::de::Deserialize;
use serde_json::{Map, Value as Json, json};
use tokio::time::Instant;

use super::leader::LeaderState;
use super::participant::{Participant, ParticipantRole};

impl Participant {
    /// The result of `GET /_api/log/<id>/local-status`. *Spearhead* is ArangoDB's term for the last entry of a log.
    pub(crate) fn status(&self) -> Json {
        let mut status = match &self.role {
            ParticipantRole::Leader(leader) => self.status_of_leader(leader),
            ParticipantRole::Follower(follower) => {
                let snapshot_available = self.persisted.snapshot_available();
                let mut status = json!({ "role": "follower", "snapshotAvailable": snapshot_available });
                if let Some(leader) = &follower.leader {
                    status["leader"] = json!(leader);
                }
                status
            }
        };

        let recovering = self.leader().is_some_and(|leader| !leader.is_established());
        status["term"] = json!(self.term);
        // In this field, ArangoDB reports the last entry that all participants have.
        status["lowestIndexToKeep"] = json!(self.lowest_index_to_keep().saturating_sub(1));
        status["local"] = json!({
            "spearhead": self.persisted.last(),
            "commitIndex": self.commit_index,
            "firstIndex": self.persisted.last_compacted().index.saturating_add(1),
            "releaseIndex": self.persisted.released_index(),
            "syncIndex": self.synced_index(),
            "appliedIndex": if recovering { 0 } else { self.commit_index },
        });
        status
    }

    fn status_of_leader(&self, leader: &LeaderState) -> Json {
        let leader_has_snapshot = true;
        let own = replica_status(
            self.persisted.last(),
            self.commit_index,
            leader_has_snapshot,
            "up-to-date",
        );
        let mut followers = Map::from_iter([(self.me.server_id.to_string(), own)]);
        for (id, progress) in &leader.followers {
            let has_snapshot = progress.snapshot_available;
            let status = replica_status(
                progress.acknowledged,
                progress.commit_index,
                has_snapshot,
                progress.state(),
            );
            followers.insert(id.to_string(), status);
        }

        // With `waitForSync`, everything that is committed is on disk.
        let sync_commit_index = if leader.active.config.config.wait_for_sync {
            self.commit_index
        } else {
            self.commit_index.min(self.synced_index())
        };

        let mut status = json!({
            "role": "leader",
            "leadershipEstablished": leader.is_established(),
            "follower": followers,
            "activeParticipantsConfig": leader.active.config,
            "lastCommitStatus": self.commit_status(),
            "syncCommitIndex": sync_commit_index,
        });
        if let Some(committed) = &leader.committed {
            status["committedParticipantsConfig"] = json!(committed.config);
            status["safeRebootIds"] = json!(committed.reboot_ids);
        }
        status
    }

    /// The servers that are in sync, the leader first; `None` unless this is an established leader.
    pub(crate) fn in_sync(&self) -> Option<Vec<ServerId>> {
        let leader = self.leader().filter(|leader| leader.is_established())?;
        let followers = leader.followers.iter();
        let in_sync = followers.filter(|(_, progress)| progress.has_acknowledged && progress.snapshot_available);
        let mut servers = vec![self.me.server_id.clone()];
        servers.extend(in_sync.map(|(id, _)| id.clone()));
        Some(servers)
    }

    /// Updates the log's entry in Current, unless the term in the Plan has changed. Returns `None`
    /// if `current` is up to date. Reports the commit status if an entry is uncommitted for longer than
    /// `warning_delay`.
    pub(crate) fn report(
        &self,
        log: &LogName,
        current: Option<&Value>,
        warning_delay: Duration,
        now: Instant,
    ) -> Option<Transaction> {
        let path = log.current();
        let mut report = Transaction::new();
        let local = self.local_status();
        let reported: Option<LocalStatus> = read_at(current, &["localStatus", &self.me.server_id]);

        // A new last entry (`spearhead`) alone is not worth a report, but a new reboot id is: a wrong id would block
        // elections.
        let is_reported = reported.is_some_and(|reported| {
            reported.term == local.term
                && reported.state == local.state
                && reported.snapshot_available == local.snapshot_available
                && reported.reboot_id == local.reboot_id
        });
        if !is_reported {
            report = report.set(format!("{path}/localStatus/{}", self.me.server_id), local);
        }

        if let Some(leader) = self.leader_report(warning_delay, now)
            && read_at(current, &["leader"]).as_ref() != Some(&leader)
        {
            report = report.set(format!("{path}/leader"), leader);
        }

        // These are the reboot ids of servers that have all committed entries.
        if let Some(committed) = self.leader().and_then(|leader| leader.committed.as_ref())
            && read_at(current, &["safeRebootIds"]).as_ref() != Some(&committed.reboot_ids)
        {
            report = report.set(format!("{path}/safeRebootIds"), &committed.reboot_ids);
        }

        if report.is_empty() {
            return None;
        }

        let term = format!("{}/currentTerm/term", log.plan());
        Some(report.increment(paths::CURRENT_VERSION).when_equal(term, self.term))
    }

    /// The value for `leader` in Current; `None` for a follower. It has a commit status only while an entry is overdue,
    /// so that ordinary inserts cause no writes to the agency.
    fn leader_report(&self, warning_delay: Duration, now: Instant) -> Option<CurrentLeader> {
        let leader = self.leader()?;
        let overdue = leader
            .uncommitted_since()
            .is_some_and(|since| since + warning_delay <= now);
        let commit_status = if overdue {
            Some(serde_json::to_value(self.commit_status()).unwrap_or_default().into())
        } else {
            None
        };

        Some(CurrentLeader {
            server_id: self.me.server_id.clone(),
            term: self.term,
            leadership_established: leader.is_established(),
            committed_participants_config: leader.committed.as_ref().map(|committed| committed.config.clone()),
            commit_status,
        })
    }
}

/// An element of `follower` in the status of a leader.
fn replica_status(last: TermIndex, commit_index: u64, has_snapshot: bool, state: &str) -> Json {
    json!({
        "spearhead": last,
        "commitIndex": commit_index,
        "snapshotAvailable": has_snapshot,
        "state": { "state": state },
    })
}

/// Reads a value below the log's entry in Current.
fn read_at<'a, T: Deserialize<'a>>(current: Option<&'a Value>, path: &[&str]) -> Option<T> {
    from_value(path.iter().try_fold(current?, |value, key| value.get(key))?).ok()
}
