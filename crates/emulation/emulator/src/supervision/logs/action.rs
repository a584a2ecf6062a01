//! The supervision's actions and their effects on Plan and Current. Also defines `StatusReport`, and the transactions
//! that write actions and reports.
//!
//! The checks of a log yield a `LogDecision`: at most one `LogAction`, and reports that explain what the log is waiting
//! for. `transactions` applies the decision to copies of the Plan and of `supervision` in Current, and writes the
//! differences. If the Target asks for it, the action is also appended to the trace, a list of the latest actions in
//! Current. See `checks` for the effective and the assumed values.

use agencysh_model::{
    CurrentSupervision, LogName, LogPlan, LogPlanConfig, LogProperties, LogTerm, ParticipantFlags, Participants,
    ParticipantsConfig, ServerId, ServerInstance, StatusReportEntry, Transaction, paths,
};
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::ReplicatedLog;
use super::election::Election;

/// The owner of logs that were created from a Target.
pub(super) const TARGET_OWNER: &str = "target";

/// A change of a log. Its serialized form appears in the trace.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(tag = "type", rename_all_fields = "camelCase")]
pub(super) enum LogAction {
    /// Waits for servers and suppresses all later checks of the round.
    NoAction,
    AddLogToPlan {
        id: u64,
        participants: Participants,
        #[serde(skip_serializing_if = "Option::is_none")]
        leader: Option<ServerInstance>,
        config: LogPlanConfig,
        #[serde(skip)]
        properties: LogProperties,
    },
    LeaderElection {
        election: Election,
        elected_leader: ServerInstance,
        #[serde(skip)]
        effective_write_concern: u64,
        #[serde(skip)]
        assumed_write_concern: u64,
    },
    /// Begins a term without a leader, later than `min_term`.
    WriteEmptyTerm {
        min_term: u64,
    },
    SwitchLeader {
        leader: ServerInstance,
    },
    UpdateParticipantFlags {
        participant: ServerId,
        flags: ParticipantFlags,
    },
    AddParticipantToPlan {
        participant: ServerId,
        flags: ParticipantFlags,
    },
    RemoveParticipantFromPlan {
        participant: ServerId,
    },
    UpdateEffectiveAndAssumedWriteConcern {
        new_effective_write_concern: u64,
        new_assumed_write_concern: u64,
    },
    UpdateWaitForSync {
        new_wait_for_sync: bool,
        new_assumed_wait_for_sync: bool,
    },
    SetAssumedWriteConcern {
        new_assumed_write_concern: u64,
    },
    SetAssumedWaitForSync {
        /// ArangoDB uses this misleading key.
        #[serde(rename = "newAssumedWriteConcern")]
        new_assumed_wait_for_sync: bool,
    },
    ConvergedToTarget {
        version: u64,
    },
}

impl LogAction {
    /// Returns the `desc` of the action in the trace, where all types end in `Action`.
    pub(super) fn description(&self) -> Json {
        let mut description = json!(self);
        // serde writes the tag for every variant.
        let kind = description["type"].as_str().unwrap_or_default();
        description["type"] = json!(format!("{kind}Action"));
        description
    }

    /// Returns the Plan after the action; `None` if it does not change.
    pub(super) fn apply_to_plan(&self, plan: Option<&LogPlan>) -> Option<LogPlan> {
        if let Self::AddLogToPlan {
            id,
            participants,
            leader,
            config,
            properties,
        } = self
        {
            return Some(LogPlan {
                id: *id,
                owner: Some(TARGET_OWNER.to_owned()),
                current_term: Some(LogTerm {
                    term: 1,
                    leader: leader.clone(),
                }),
                participants_config: ParticipantsConfig {
                    generation: 1,
                    config: *config,
                    participants: participants.clone(),
                },
                properties: properties.clone(),
            });
        }

        self.change_existing_plan(plan?.clone())
    }

    /// Applies the action to a log that is already planned; `None` if the action does not concern the Plan.
    fn change_existing_plan(&self, mut plan: LogPlan) -> Option<LogPlan> {
        // Terms start at 1, so a log without a term gets that one next.
        let term = plan.term().unwrap_or(0);
        let planned = &mut plan.participants_config;

        match self {
            // These two actions do not change the configuration.
            Self::WriteEmptyTerm { min_term } => {
                plan.current_term = term_after(*min_term, None);
                return Some(plan);
            }
            Self::SwitchLeader { leader } => {
                plan.current_term = term_after(term, Some(leader.clone()));
                return Some(plan);
            }
            Self::LeaderElection {
                elected_leader,
                effective_write_concern,
                ..
            } => {
                plan.current_term = term_after(term, Some(elected_leader.clone()));
                planned.config.effective_write_concern = *effective_write_concern;
            }
            Self::UpdateParticipantFlags { participant, flags } | Self::AddParticipantToPlan { participant, flags } => {
                planned.participants.insert(participant.clone(), *flags);
            }
            Self::RemoveParticipantFromPlan { participant } => {
                planned.participants.remove(participant);
            }
            Self::UpdateEffectiveAndAssumedWriteConcern {
                new_effective_write_concern,
                ..
            } => {
                planned.config.effective_write_concern = *new_effective_write_concern;
            }
            Self::UpdateWaitForSync { new_wait_for_sync, .. } => {
                planned.config.wait_for_sync = *new_wait_for_sync;
            }
            _ => return None,
        }

        // The leader reports which generation it has committed, so each change of the configuration needs a new one.
        planned.generation = planned.generation.saturating_add(1);
        Some(plan)
    }

    /// Changes the state of the supervision in Current.
    pub(super) fn apply_to_supervision(&self, supervision: &mut CurrentSupervision) {
        match self {
            Self::AddLogToPlan { config, .. } => {
                supervision.assumed_write_concern = config.effective_write_concern;
                supervision.assumed_wait_for_sync = config.wait_for_sync;
            }
            Self::LeaderElection {
                assumed_write_concern: assumed,
                ..
            }
            | Self::UpdateEffectiveAndAssumedWriteConcern {
                new_assumed_write_concern: assumed,
                ..
            }
            | Self::SetAssumedWriteConcern {
                new_assumed_write_concern: assumed,
            } => {
                supervision.assumed_write_concern = *assumed;
            }
            Self::UpdateWaitForSync {
                new_assumed_wait_for_sync: assumed,
                ..
            }
            | Self::SetAssumedWaitForSync {
                new_assumed_wait_for_sync: assumed,
            } => {
                supervision.assumed_wait_for_sync = *assumed;
            }
            Self::ConvergedToTarget { version } => supervision.target_version = Some(*version),
            _ => {}
        }
    }
}

fn term_after(term: u64, leader: Option<ServerInstance>) -> Option<LogTerm> {
    Some(LogTerm {
        term: term.saturating_add(1),
        leader,
    })
}

/// An element of the report; the variants are named as in ArangoDB.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(tag = "type", content = "detail")]
pub(super) enum StatusReport {
    /// There are too few participants for the write concern.
    TargetNotEnoughParticipants,
    /// The requested leader is not a participant, or is unknown.
    TargetLeaderInvalid,
    /// The requested leader has `allowedAsLeader: false`.
    TargetLeaderExcluded,
    /// The requested leader has no snapshot in the current term.
    TargetLeaderSnapshotMissing,
    /// The requested leader has failed.
    TargetLeaderFailed,
    /// The assumed write concern exceeds the number of participants.
    LeaderElectionImpossible,
    /// No participant can be elected.
    LeaderElectionOutOfBounds,
    /// Too few clean participants confirmed the term.
    LeaderElectionQuorumNotReached { election: Election },
    /// A leader was elected.
    LeaderElectionSuccess { election: Election },
    /// The leader is no longer in the Target, and no other participant can become the leader.
    SwitchLeaderFailed,
    /// The leader has not committed the planned configuration.
    WaitingForConfigCommitted,
}

impl StatusReport {
    /// Converts the element to its form in Current.
    pub(super) fn entry(&self) -> StatusReportEntry {
        let json = json!(self);
        StatusReportEntry {
            kind: json["type"].as_str().unwrap_or_default().to_owned(),
            detail: json.get("detail").cloned().unwrap_or_else(|| json!({})).into(),
        }
    }
}

/// Result of a round for a log.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct LogDecision {
    pub(super) action: Option<LogAction>,
    /// In the order of the checks.
    pub(super) reports: Vec<StatusReport>,
}

/// Returns the transactions for a decision in their order: the entry in the trace, then the changes. Empty if nothing
/// changes.
pub(super) fn transactions(log: &ReplicatedLog, decision: &LogDecision, now: &str) -> Vec<Transaction> {
    let action = decision.action.as_ref();
    let mut change = preconditions(log, action);
    if let Some(plan) = action.and_then(|action| action.apply_to_plan(log.plan.as_ref())) {
        change = change.increment(paths::PLAN_VERSION);
        change = match &log.plan {
            Some(before) => change.update(&log.name.plan(), before, plan),
            None => change.set(log.name.plan(), plan),
        };
    }

    change = write_supervision(change, log, decision, now);
    if change.is_empty() {
        return Vec::new();
    }

    match action.and_then(|action| trace(log, action, now)) {
        Some(trace) => vec![trace, change],
        None => vec![change],
    }
}

/// Removes a log whose Target was deleted.
pub(super) fn removal_transaction(name: &LogName) -> Transaction {
    Transaction::new()
        .delete_log(name)
        .when_missing(name.target())
        .when_equal(format!("{}/owner", name.plan()), TARGET_OWNER)
}

/// Returns an empty transaction with the preconditions of an action: the Target exists, and neither the Plan nor the
/// assumed write concern has changed.
fn preconditions(log: &ReplicatedLog, action: Option<&LogAction>) -> Transaction {
    let name = &log.name;
    let mut guarded = Transaction::new().when_exists(name.target());
    if action.is_none() {
        return guarded;
    }
    let Some(plan) = &log.raw_plan else {
        return guarded.when_missing(name.plan());
    };

    for part in ["currentTerm", "participantsConfig"] {
        guarded = guarded.when_unchanged(format!("{}/{part}", name.plan()), plan.get(part));
    }

    let supervision = log.current.as_ref().and_then(|current| current.supervision.as_ref());
    match supervision.map_or(1, |supervision| supervision.assumed_write_concern) {
        // A missing attribute also reads as 1, so this value cannot be required.
        1 => guarded,
        assumed => guarded.when_equal(format!("{}/supervision/assumedWriteConcern", name.current()), assumed),
    }
}

/// Writes the attributes of `supervision` in Current that differ.
fn write_supervision(change: Transaction, log: &ReplicatedLog, decision: &LogDecision, now: &str) -> Transaction {
    let before = log.current.as_ref().and_then(|current| current.supervision.as_ref());
    if decision.action.is_none() && decision.reports.is_empty() && before.is_none() {
        return change;
    }

    let mut after = before.cloned().unwrap_or(CurrentSupervision {
        assumed_write_concern: 1,
        ..CurrentSupervision::default()
    });
    if let Some(action) = &decision.action {
        action.apply_to_supervision(&mut after);
        after.last_time_modified = Some(now.to_owned());
    }

    let reports: Vec<_> = decision.reports.iter().map(StatusReport::entry).collect();
    after.status_report = if reports.is_empty() { None } else { Some(reports) };
    if decision.action.is_none() && before == Some(&after) {
        return change;
    }

    let path = format!("{}/supervision", log.name.current());
    change.increment(paths::CURRENT_VERSION).update(&path, before, after)
}

/// Appends an action to `actions` in Current, with the same preconditions as the action.
fn trace(log: &ReplicatedLog, action: &LogAction, now: &str) -> Option<Transaction> {
    let length = log.target.supervision.as_ref()?.max_actions_trace_length;
    if length == 0 {
        return None;
    }

    let entry = json!({ "time": now, "desc": action.description() });
    let push = json!({ "op": "push-queue", "new": entry, "len": length });
    Some(preconditions(log, Some(action)).operation(format!("{}/actions", log.name.current()), push))
}
