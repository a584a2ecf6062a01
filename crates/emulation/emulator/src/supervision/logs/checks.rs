//! The checks of a log, in order. The first check that returns an action wins.
//!
//! `decide` lists them. Each compares one aspect of Target, Plan and Current, and returns `None` to pass on to the next
//! check. A change that needs several actions, such as the removal of a participant, takes several rounds.
//!
//! The checks use these terms:
//!
//! * The *configuration* consists of the participants, their flags, the write concern and waitForSync. Each change gets
//!   a new *generation*, which is *committed* once the leader reports it as such in Current.
//! * The *effective* write concern is the one in the Plan. It follows the number of usable participants, between the
//!   write concern and the soft write concern of the Target.
//! * The *assumed* write concern and waitForSync are what an election may rely on for all committed entries. While a
//!   change is not committed, they are the weaker of the old and the new value.

use agencysh_model::{
    CurrentLeader, CurrentSupervision, LocalStatus, LogCurrent, LogPlan, LogPlanConfig, LogTarget, LogTargetConfig,
    ParticipantFlags, ParticipantState, ServerId, ServerInstance,
};
use rand::rngs::StdRng;

use super::{LogAction, LogDecision, ReplicatedLog, StatusReport, election};
use crate::supervision::HealthMap;

/// The inputs for checking a log that has both a Target and a Plan, and the reports that the checks produce.
pub(super) struct LogContext<'a> {
    pub(super) target: &'a LogTarget,
    pub(super) plan: &'a LogPlan,
    pub(super) current: Option<&'a LogCurrent>,
    pub(super) health: &'a HealthMap,
    pub(super) random: &'a mut StdRng,
    pub(super) reports: Vec<StatusReport>,
}

impl<'a> LogContext<'a> {
    /// Reports a reason to wait, and suppresses the remaining checks.
    pub(super) fn wait(&mut self, reason: StatusReport) -> Option<LogAction> {
        self.reports.push(reason);
        Some(LogAction::NoAction)
    }

    /// The state that the supervision has written to Current.
    pub(super) fn supervision(&self) -> Option<&'a CurrentSupervision> {
        self.current?.supervision.as_ref()
    }

    /// The latest report of a leader, maybe from an earlier term.
    pub(super) fn reported_leader(&self) -> Option<&'a CurrentLeader> {
        self.current?.leader.as_ref()
    }

    /// The flags of a participant in the Plan.
    pub(super) fn planned_flags(&self, server: &str) -> Option<ParticipantFlags> {
        self.plan.participants_config.participants.get(server).copied()
    }

    /// The participants in the Plan, ordered by id.
    pub(super) fn participants(&self) -> impl Iterator<Item = (&'a ServerId, ParticipantFlags)> + use<'a> {
        self.plan
            .participants_config
            .participants
            .iter()
            .map(|(id, flags)| (id, *flags))
    }

    /// The report of a participant, if it belongs to the planned term or if no term is planned.
    pub(super) fn status_in_term(&self, server: &str) -> Option<&'a LocalStatus> {
        let status = self.current?.local_status.get(server)?;
        match self.plan.term() {
            Some(term) if status.term != term => None,
            _ => Some(status),
        }
    }

    /// Returns whether a participant has reported in the planned term that its snapshot is available.
    pub(super) fn has_snapshot(&self, server: &str) -> bool {
        self.status_in_term(server)
            .is_some_and(|status| status.snapshot_available)
    }

    /// Returns whether a participant can take part in commits.
    pub(super) fn is_usable(&self, server: &str) -> bool {
        self.health.is_ok(server) && self.has_snapshot(server)
    }

    /// The effective write concern with the usable participants.
    pub(super) fn effective_write_concern(&self) -> u64 {
        let usable = self.participants().filter(|(id, _)| self.is_usable(id)).count();
        effective_write_concern(&self.target.config, usable)
    }

    /// Lower bound of the write concern with which all committed entries were written.
    pub(super) fn assumed_write_concern(&self) -> u64 {
        self.supervision()
            .map_or(1, |supervision| supervision.assumed_write_concern)
    }

    /// Returns whether all committed entries were written with waitForSync.
    pub(super) fn assumed_wait_for_sync(&self) -> bool {
        self.supervision()
            .is_some_and(|supervision| supervision.assumed_wait_for_sync)
    }

    /// Returns whether a participant with this reboot id still has all entries that it acknowledged: they were written
    /// with waitForSync, or it has not restarted since a leader reported its reboot id as safe.
    pub(super) fn has_acknowledged_entries(&self, server: &str, reboot_id: u64) -> bool {
        let safe = self.current.and_then(|current| current.safe_reboot_ids.as_ref());
        self.assumed_wait_for_sync() || safe.and_then(|safe| safe.get(server)) == Some(&reboot_id)
    }

    /// Returns whether the planned generation of the configuration is committed.
    pub(super) fn is_committed(&self) -> bool {
        let committed = self
            .reported_leader()
            .and_then(|leader| leader.committed_participants_config.as_ref());
        committed.is_some_and(|config| config.generation == self.plan.participants_config.generation)
    }
}

/// Chooses the action for a log. The first action wins; `NoAction` suppresses the remaining checks.
pub(super) fn decide(log: &ReplicatedLog, health: &HealthMap, random: &mut StdRng) -> LogDecision {
    let ReplicatedLog {
        target, plan, current, ..
    } = log;
    let Some(plan) = plan else {
        return create_log(target, health);
    };

    let mut log = LogContext {
        target,
        plan,
        current: current.as_ref(),
        health,
        random,
        reports: Vec::new(),
    };

    let action = election::elect_leader(&mut log)
        .or_else(|| election::end_term_of_failed_leader(&log))
        .or_else(|| update_planned_config(&log))
        .or_else(|| update_assumed_config(&log))
        .or_else(|| add_participant(&log))
        .or_else(|| remove_participant(&mut log))
        .or_else(|| election::replace_removed_leader(&mut log))
        .or_else(|| election::switch_to_requested_leader(&mut log))
        .or_else(|| update_flags(&log))
        .or_else(|| converge(&log));
    let action = action.filter(|action| *action != LogAction::NoAction);
    LogDecision {
        action,
        reports: log.reports,
    }
}

/// Adds a log to the Plan, unless it could never commit an entry.
fn create_log(target: &LogTarget, health: &HealthMap) -> LogDecision {
    if (target.participants.len() as u64).saturating_add(1) < target.config.write_concern {
        let reports = vec![StatusReport::TargetNotEnoughParticipants];
        return LogDecision { action: None, reports };
    }

    let healthy = target.participants.keys().filter(|id| health.is_ok(id)).count();
    let action = LogAction::AddLogToPlan {
        id: target.id,
        participants: target.participants.clone(),
        leader: first_leader(target, health),
        config: LogPlanConfig {
            effective_write_concern: effective_write_concern(&target.config, healthy),
            wait_for_sync: target.config.wait_for_sync,
        },
        properties: target.properties.clone(),
    };

    LogDecision {
        action: Some(action),
        reports: Vec::new(),
    }
}

/// Returns the leader of the first term: the requested one, or else one that is allowed as leader. Its health does not
/// matter, as a later check replaces failed leaders.
fn first_leader(target: &LogTarget, health: &HealthMap) -> Option<ServerInstance> {
    if let Some(requested) = &target.leader {
        return server_instance(requested, health);
    }

    let allowed = target.participants.iter().filter(|(_, flags)| flags.allowed_as_leader);
    let allowed: Vec<ServerInstance> = allowed.filter_map(|(id, _)| server_instance(id, health)).collect();

    // Choosing by the id of the log spreads the leaders over the servers.
    let index = target.id.checked_rem(allowed.len() as u64)?;
    allowed.into_iter().nth(usize::try_from(index).ok()?)
}

/// A server with its reboot id; `None` if it is unknown.
fn server_instance(server_id: &ServerId, health: &HealthMap) -> Option<ServerInstance> {
    Some(ServerInstance {
        server_id: server_id.clone(),
        reboot_id: health.reboot_id(server_id)?,
    })
}

/// Adds a participant to the Plan.
fn add_participant(log: &LogContext<'_>) -> Option<LogAction> {
    let mut participants = log.target.participants.iter();
    let (participant, flags) = participants.find(|(id, _)| log.planned_flags(id).is_none())?;
    Some(LogAction::AddParticipantToPlan {
        participant: participant.clone(),
        flags: *flags,
    })
}

/// Plans the flags of the Target.
fn update_flags(log: &LogContext<'_>) -> Option<LogAction> {
    let mut participants = log.target.participants.iter();
    let (participant, flags) =
        participants.find(|(id, flags)| log.planned_flags(id).is_some_and(|planned| planned != **flags))?;
    Some(LogAction::UpdateParticipantFlags {
        participant: participant.clone(),
        flags: *flags,
    })
}

/// Reports the version of the Target. Any remaining work would have caused an action in an earlier check.
fn converge(log: &LogContext<'_>) -> Option<LogAction> {
    let version = log.target.version?;
    let reported = log.supervision().and_then(|supervision| supervision.target_version);
    if reported == Some(version) || !is_settled(log) {
        return None;
    }
    Some(LogAction::ConvergedToTarget { version })
}

/// Returns whether the configuration is committed and all participants are operational. Participants without a report
/// do not count, except for the requested leader, which will become the leader as soon as it can.
fn is_settled(log: &LogContext<'_>) -> bool {
    let (Some(reported), Some(_)) = (log.reported_leader(), log.plan.leader()) else {
        return false;
    };

    let has_leader = Some(reported.term) == log.plan.term() || reported.leadership_established;
    if !has_leader || !log.is_committed() {
        return false;
    }

    let requested = log.target.leader.as_ref().filter(|id| log.health.is_ok(id));
    log.participants().all(|(id, _)| {
        let status = log.current.and_then(|current| current.local_status.get(id));
        match status {
            Some(status) => log.status_in_term(id).is_some() && status.state == ParticipantState::ServiceOperational,
            None => requested != Some(id),
        }
    })
}

/// Takes the next step to remove a participant that is no longer in the Target: first it is excluded from the quorum,
/// then removed. It stays while the others are too few for the write concern.
fn remove_participant(log: &mut LogContext<'_>) -> Option<LogAction> {
    let reported = log.reported_leader()?;
    // Nothing is removed before a leader has committed a configuration.
    reported.committed_participants_config.as_ref()?;
    let target = &log.target.participants;
    // `add_participant` runs first, so the Plan has all participants of the Target, and counting them suffices.
    if log.plan.participants_config.participants.len() == target.len() {
        return None;
    }

    let Some(leaving) = dispensable_participants(log) else {
        let readmitted = readmit_to_quorum(log);
        if readmitted.is_none() {
            log.reports.push(StatusReport::TargetNotEnoughParticipants);
        }
        return readmitted;
    };

    // A participant that was about to leave but is wanted again was counted above. Readmit it to the quorum, or it
    // might be impossible to commit any configuration.
    let returning = log
        .participants()
        .find(|(id, flags)| !flags.allowed_in_quorum && target.get(*id).is_some_and(|wanted| wanted.allowed_in_quorum));
    if let Some((participant, flags)) = returning {
        // ArangoDB's tests count the actions, so one change of the Target's flags must not become two.
        let flags = ParticipantFlags {
            forced: flags.forced,
            ..*target.get(participant)?
        };
        return Some(LogAction::UpdateParticipantFlags {
            participant: participant.clone(),
            flags,
        });
    }

    if !log.is_committed() {
        return log.wait(StatusReport::WaitingForConfigCommitted);
    }

    // The leader is removed after another participant has become the leader.
    let (participant, flags) = leaving.into_iter().find(|(id, _)| **id != reported.server_id)?;
    Some(if flags.allowed_in_quorum {
        set_allowed_in_quorum(participant, flags, false)
    } else {
        LogAction::RemoveParticipantFromPlan {
            participant: participant.clone(),
        }
    })
}

/// The planned participants that neither the Target nor the write concern needs. `None` if the write concern cannot be
/// met even with those that are no longer in the Target.
fn dispensable_participants<'a>(log: &LogContext<'a>) -> Option<Vec<(&'a ServerId, ParticipantFlags)>> {
    let target = &log.target.participants;
    let (staying, leaving): (Vec<_>, Vec<_>) = log.participants().partition(|(id, _)| target.contains_key(*id));
    let needed = log.plan.participants_config.config.effective_write_concern;
    let mut usable = staying.iter().filter(|(id, _)| log.is_usable(id)).count() as u64;

    let mut dispensable = Vec::new();
    for (id, flags) in leaving {
        if usable < needed && log.is_usable(id) && flags.allowed_in_quorum {
            usable += 1;
        } else {
            dispensable.push((id, flags));
        }
    }
    if usable < needed { None } else { Some(dispensable) }
}

/// Allows a participant in the quorum again, unless the Target excludes it.
fn readmit_to_quorum(log: &LogContext<'_>) -> Option<LogAction> {
    let target = &log.target.participants;
    let (participant, flags) = log.participants().find(|(id, flags)| {
        !flags.allowed_in_quorum && target.get(*id).is_none_or(|wanted| wanted.allowed_in_quorum)
    })?;
    Some(set_allowed_in_quorum(participant, flags, true))
}

fn set_allowed_in_quorum(participant: &ServerId, flags: ParticipantFlags, allowed_in_quorum: bool) -> LogAction {
    let flags = ParticipantFlags {
        allowed_in_quorum,
        ..flags
    };
    LogAction::UpdateParticipantFlags {
        participant: participant.clone(),
        flags,
    }
}

/// Returns the soft write concern, limited by the number of servers, but at least the write concern.
fn effective_write_concern(target: &LogTargetConfig, servers: usize) -> u64 {
    agencysh_model::log::effective_write_concern(target.write_concern, target.soft_write_concern, servers)
}

/// Plans the effective write concern, then waitForSync.
fn update_planned_config(log: &LogContext<'_>) -> Option<LogAction> {
    // The actions below build on the assumed values, so those have to be in Current.
    log.supervision()?;
    let planned = log.plan.participants_config.config;
    let effective = log.effective_write_concern();

    // The assumed values are lower bounds: they fall at once, and rise only after the commit, in
    // `update_assumed_config`.
    if effective != planned.effective_write_concern {
        return Some(LogAction::UpdateEffectiveAndAssumedWriteConcern {
            new_effective_write_concern: effective,
            new_assumed_write_concern: effective.min(log.assumed_write_concern()),
        });
    }

    let wait_for_sync = log.target.config.wait_for_sync;
    if wait_for_sync == planned.wait_for_sync {
        return None;
    }
    Some(LogAction::UpdateWaitForSync {
        new_wait_for_sync: wait_for_sync,
        new_assumed_wait_for_sync: wait_for_sync && log.assumed_wait_for_sync(),
    })
}

/// Assumes the planned values once they are committed.
fn update_assumed_config(log: &LogContext<'_>) -> Option<LogAction> {
    if !log.is_committed() {
        return None;
    }

    let planned = log.plan.participants_config.config;
    if planned.effective_write_concern != log.assumed_write_concern() {
        return Some(LogAction::SetAssumedWriteConcern {
            new_assumed_write_concern: planned.effective_write_concern,
        });
    }

    let wait_for_sync = planned.wait_for_sync;
    if wait_for_sync == log.assumed_wait_for_sync() {
        return None;
    }
    Some(LogAction::SetAssumedWaitForSync {
        new_assumed_wait_for_sync: wait_for_sync,
    })
}
