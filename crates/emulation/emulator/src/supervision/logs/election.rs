//! Elections for terms without a leader, and the end of a leadership: the leader has failed, is no longer in the
//! Target, or the Target requests another one.
//!
//! A new leader must have every committed entry. There are two ways to find one:
//!
//! * After a failure, the supervision plans a term without a leader. The participants confirm it and report their
//!   *spearhead*, the last entry that they have. Given enough votes, one with the latest spearhead is elected.
//! * While the old leader works, its successor is first *forced*, that is, required in every commit. Once that flag is
//!   committed, the successor has all entries and takes over without an election.

use std::collections::BTreeMap;

use agencysh_model::{LocalStatus, ParticipantFlags, ServerId, ServerInstance, TermIndex, required_votes};
use rand::seq::IndexedRandom;
use serde::Serialize;

use super::{LogAction, LogContext, StatusReport};

/// Details of an election, as part of the report and the action.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Election {
    /// The term without a leader.
    term: u64,
    /// The latest entry among the participants with the verdict ELECTABLE.
    best_term_index: TermIndex,
    /// Number of votes that are required.
    participants_required: u64,
    /// Number of participants that have reported in the term.
    participants_attending: u64,
    /// Number of votes.
    participants_voting: u64,
    all_participants_attending: bool,
    details: BTreeMap<ServerId, ElectionVerdict>,
    #[serde(rename = "electibleLeaderSet")]
    electable: Vec<ServerInstance>,
}

/// Whether a participant can be elected, or why not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct ElectionVerdict {
    code: u8,
    message: &'static str,
}

/// Code of participants that can be elected.
const ELECTABLE: u8 = 0;

impl ElectionVerdict {
    /// `status` is the participant's report in the term of the election. The first blocker decides.
    fn new(is_healthy: bool, flags: ParticipantFlags, status: Option<&LocalStatus>) -> Self {
        let (code, message) = if !is_healthy {
            (1, "the server has failed")
        } else if !flags.allowed_as_leader {
            (3, "the server is not allowed as leader")
        } else {
            match status {
                None => (2, "the server has not confirmed the term"),
                Some(status) if !status.snapshot_available => (4, "the server has no snapshot"),
                Some(_) => (ELECTABLE, "the server can be elected"),
            }
        };
        Self { code, message }
    }
}

/// Elects a leader if the term has none. A log without a leader takes no other action.
pub(super) fn elect_leader(log: &mut LogContext<'_>) -> Option<LogAction> {
    let planned_term = log.plan.current_term.as_ref()?;
    if planned_term.leader.is_some() || log.supervision().is_none() {
        return None;
    }

    let participants = log.participants().count() as u64;
    let required = required_votes(participants, log.assumed_write_concern());
    if required == 0 {
        return log.wait(StatusReport::LeaderElectionImpossible);
    }

    let election = hold_election(log, planned_term.term, required);
    let Some(elected_leader) = election.electable.choose(log.random).cloned() else {
        return log.wait(StatusReport::LeaderElectionOutOfBounds);
    };
    if election.participants_voting < required {
        return log.wait(StatusReport::LeaderElectionQuorumNotReached { election });
    }

    log.reports.push(StatusReport::LeaderElectionSuccess {
        election: election.clone(),
    });
    let effective_write_concern = log.effective_write_concern();
    Some(LogAction::LeaderElection {
        election,
        elected_leader,
        effective_write_concern,
        assumed_write_concern: effective_write_concern.min(log.assumed_write_concern()),
    })
}

/// Counts the votes and finds the candidates with the latest spearhead. The caller decides whether the votes suffice.
///
/// A participant *attends* if it has reported in the term. It *votes* if it can be elected and is *clean*, which means
/// that it cannot have lost acknowledged entries in a restart. If all participants attend, there is no better one to
/// wait for, so the unclean ones vote too.
fn hold_election(log: &LogContext<'_>, term: u64, participants_required: u64) -> Election {
    let mut details = BTreeMap::new();
    let mut eligible = Vec::new();
    let mut attending = 0;
    for (id, flags) in log.participants() {
        let status = log.status_in_term(id);
        let verdict = ElectionVerdict::new(log.health.is_ok(id), flags, status);
        if let Some(status) = status {
            // Participants that cannot be elected attend, too (cluster-model.md §4.6, step 3). With waitForSync=false,
            // unclean servers may thus outvote the only one that has a committed entry, if that one is FAILED or
            // excluded from leadership.
            attending += 1;
            if verdict.code == ELECTABLE {
                eligible.push((id, status));
            }
        }
        details.insert(id.clone(), verdict);
    }

    let all_participants_attending = attending == details.len();
    let voting = eligible
        .iter()
        .filter(|(id, status)| all_participants_attending || log.has_acknowledged_entries(id, status.reboot_id))
        .count();

    let best = eligible.iter().map(|(_, status)| status.spearhead).max();
    let electable = eligible.iter().filter(|(_, status)| Some(status.spearhead) == best);

    Election {
        term,
        best_term_index: best.unwrap_or_default(),
        participants_required,
        participants_attending: attending as u64,
        participants_voting: voting as u64,
        all_participants_attending,
        electable: electable
            .map(|(id, status)| ServerInstance {
                server_id: (*id).clone(),
                reboot_id: status.reboot_id,
            })
            .collect(),
        details,
    }
}

/// Begins a term without a leader if the planned one has failed or restarted.
pub(super) fn end_term_of_failed_leader(log: &LogContext<'_>) -> Option<LogAction> {
    let current = log.current?;
    let term = log.plan.term()?;
    let leader = log.plan.leader()?;
    if log.health.is_ok(&leader.server_id) && log.health.reboot_id(&leader.server_id) == Some(leader.reboot_id) {
        return None;
    }

    // The new term has to be later than every entry's term, even if the Plan was edited.
    let terms = current.local_status.values().map(|status| status.spearhead.term);
    Some(LogAction::WriteEmptyTerm {
        min_term: terms.fold(term, u64::max),
    })
}

/// Replaces a leader that is no longer in the Target.
pub(super) fn replace_removed_leader(log: &mut LogContext<'_>) -> Option<LogAction> {
    let leader = &log.plan.leader()?.server_id;
    let target = &log.target.participants;
    if target.contains_key(leader) {
        return None;
    }

    let committed = match &log.reported_leader()?.committed_participants_config {
        Some(committed) if log.is_committed() => committed,
        _ => return log.wait(StatusReport::WaitingForConfigCommitted),
    };

    if can_requested_leader_lead(log) {
        // The next check switches to the requested leader.
        return None;
    }

    let mut candidates = Vec::new();
    for (id, flags) in &committed.participants {
        let can_lead = id != leader && flags.allowed_as_leader && log.has_snapshot(id);
        // Skip participants that are not in the Target either, since they would have to be replaced too.
        if !can_lead || !target.contains_key(id) {
            continue;
        }
        let Some(reboot_id) = log.health.reboot_id(id) else {
            continue;
        };
        if flags.forced {
            return switch(log, id, reboot_id);
        }
        candidates.push((id, *flags));
    }

    force_one_of(log, &candidates)
}

/// Returns whether the Target requests a leader that is healthy and that the Plan allows to lead.
fn can_requested_leader_lead(log: &LogContext<'_>) -> bool {
    let Some(requested) = &log.target.leader else {
        return false;
    };
    log.health.is_ok(requested)
        && log
            .planned_flags(requested)
            .is_some_and(|flags| flags.allowed_as_leader)
}

/// Forces a random candidate, preferably a healthy one, so that a later round can make it the leader.
fn force_one_of(log: &mut LogContext<'_>, candidates: &[(&ServerId, ParticipantFlags)]) -> Option<LogAction> {
    let healthy: Vec<_> = candidates.iter().filter(|(id, _)| log.health.is_ok(id)).collect();
    let chosen = healthy
        .choose(log.random)
        .copied()
        .or_else(|| candidates.choose(log.random));
    let Some((id, flags)) = chosen else {
        return report_blocker(log, StatusReport::SwitchLeaderFailed);
    };
    Some(force(id, *flags))
}

/// Switches to the leader that the Target requests.
pub(super) fn switch_to_requested_leader(log: &mut LogContext<'_>) -> Option<LogAction> {
    let requested = log.target.leader.as_ref()?;
    // Without Current, nothing is known about the participants yet.
    log.current?;

    let Some(flags) = log.planned_flags(requested) else {
        return report_blocker(log, StatusReport::TargetLeaderInvalid);
    };
    if !log.health.is_ok(requested) {
        return report_blocker(log, StatusReport::TargetLeaderFailed);
    }
    if log.plan.leader()?.server_id == *requested {
        return None;
    }
    if !log.has_snapshot(requested) {
        return report_blocker(log, StatusReport::TargetLeaderSnapshotMissing);
    }
    if !flags.allowed_as_leader {
        return report_blocker(log, StatusReport::TargetLeaderExcluded);
    }

    // The switch takes several rounds: force the participant, wait for the commit, then begin its term.
    if !flags.forced {
        return Some(force(requested, flags));
    }
    if !log.is_committed() {
        return log.wait(StatusReport::WaitingForConfigCommitted);
    }
    match log.health.reboot_id(requested) {
        Some(reboot_id) => switch(log, requested, reboot_id),
        None => report_blocker(log, StatusReport::TargetLeaderInvalid),
    }
}

/// Reports why the leader cannot change. Unlike `LogContext::wait`, this lets the remaining checks run.
fn report_blocker(log: &mut LogContext<'_>, blocker: StatusReport) -> Option<LogAction> {
    log.reports.push(blocker);
    None
}

/// Makes a forced participant the leader. The participant may have lost committed entries in a restart. So this waits
/// until the current leader has committed the participant's new reboot id, and has thus sent it all entries. A failed
/// participant just causes an election.
fn switch(log: &mut LogContext<'_>, server: &ServerId, reboot_id: u64) -> Option<LogAction> {
    if log.health.is_ok(server) && !log.has_acknowledged_entries(server, reboot_id) {
        return log.wait(StatusReport::WaitingForConfigCommitted);
    }
    let leader = ServerInstance {
        server_id: server.clone(),
        reboot_id,
    };
    Some(LogAction::SwitchLeader { leader })
}

/// Requires a participant in every commit. Once that setting is committed, the participant has all entries.
fn force(participant: &ServerId, flags: ParticipantFlags) -> LogAction {
    let flags = ParticipantFlags { forced: true, ..flags };
    LogAction::UpdateParticipantFlags {
        participant: participant.clone(),
        flags,
    }
}
