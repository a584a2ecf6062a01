//! A converged log, to be changed for table tests.

use agencysh_model::{
    CurrentLeader, CurrentSupervision, LocalStatus, LogCurrent, LogName, LogPlan, LogPlanConfig, LogTarget, LogTerm,
    ParticipantFlags, ParticipantState, Participants, ParticipantsConfig, ServerId, ServerInstance, TermIndex,
};
use agencysh_store::{Value, from_value};
use rand::SeedableRng;
use rand::rngs::StdRng;
use serde_json::json;

use crate::supervision::logs::action::{LogAction, LogDecision, StatusReport};
use crate::supervision::logs::checks::decide;
use crate::supervision::logs::log::ReplicatedLog;
use crate::supervision::round::{DbServerHealth, HealthMap};

/// All inputs of a decision.
#[derive(Clone, Debug)]
pub(super) struct Case {
    pub(super) target: LogTarget,
    pub(super) plan: Option<LogPlan>,
    pub(super) current: Option<LogCurrent>,
    pub(super) health: Vec<(&'static str, DbServerHealth)>,
    pub(super) seed: u64,
}

/// Participants with default flags.
pub(super) fn plain(ids: &[&str]) -> Participants {
    ids.iter()
        .map(|id| (ServerId::from(*id), ParticipantFlags::default()))
        .collect()
}

/// A server with its reboot id.
pub(super) fn leader(server_id: &str, reboot_id: u64) -> ServerInstance {
    ServerInstance {
        server_id: server_id.into(),
        reboot_id,
    }
}

impl Case {
    /// A converged log whose first participant is the leader of term 3. Both write concerns are 2.
    pub(super) fn settled(ids: &[&'static str]) -> Self {
        let participants = plain(ids);
        let config = ParticipantsConfig {
            generation: 5,
            config: LogPlanConfig {
                effective_write_concern: 2,
                wait_for_sync: false,
            },
            participants: participants.clone(),
        };

        let status = LocalStatus {
            term: 3,
            spearhead: TermIndex { term: 3, index: 8 },
            state: ParticipantState::ServiceOperational,
            snapshot_available: true,
            reboot_id: 1,
        };

        let target = json!({
            "id": 7, "config": {"writeConcern": 2, "softWriteConcern": 2, "waitForSync": false},
            "properties": {"implementation": {"type": "black-hole"}},
        });
        let mut target: LogTarget = from_value(&Value::from(target)).unwrap();
        target.participants = participants;

        Self {
            plan: Some(LogPlan {
                id: 7,
                owner: Some("target".to_owned()),
                current_term: Some(LogTerm {
                    term: 3,
                    leader: Some(leader(ids[0], 1)),
                }),
                participants_config: config.clone(),
                properties: target.properties.clone(),
            }),
            target,
            current: Some(LogCurrent {
                local_status: ids.iter().map(|id| ((*id).into(), status.clone())).collect(),
                leader: Some(CurrentLeader {
                    server_id: ids[0].into(),
                    term: 3,
                    leadership_established: true,
                    committed_participants_config: Some(config),
                    commit_status: None,
                }),
                safe_reboot_ids: Some(ids.iter().map(|id| ((*id).into(), 1)).collect()),
                supervision: Some(CurrentSupervision {
                    assumed_write_concern: 2,
                    ..CurrentSupervision::default()
                }),
                actions: None,
            }),
            health: ids
                .iter()
                .map(|id| (*id, DbServerHealth { reboot_id: 1, ok: true }))
                .collect(),
            seed: 1,
        }
    }

    /// A log that is not in the Plan.
    pub(super) fn unplanned(ids: &[&'static str]) -> Self {
        Self {
            plan: None,
            current: None,
            ..Self::settled(ids)
        }
    }

    /// A log whose term 3 has no leader.
    pub(super) fn leaderless(ids: &[&'static str]) -> Self {
        let mut case = Self::settled(ids);
        case.plan().current_term = Some(LogTerm { term: 3, leader: None });
        for id in ids {
            case.status(id).state = ParticipantState::Connecting;
            case.status(id).spearhead = TermIndex { term: 2, index: 7 };
        }
        case
    }

    pub(super) fn plan(&mut self) -> &mut LogPlan {
        self.plan.as_mut().unwrap()
    }

    pub(super) fn config(&mut self) -> &mut ParticipantsConfig {
        &mut self.plan().participants_config
    }

    /// Begins a generation that is not committed yet.
    pub(super) fn begin_generation(&mut self) {
        self.config().generation += 1;
    }

    /// Commits the planned configuration.
    pub(super) fn commit(&mut self) {
        let config = self.config().clone();
        let leader = self.current().leader.as_mut().unwrap();
        leader.committed_participants_config = Some(config);
    }

    pub(super) fn current(&mut self) -> &mut LogCurrent {
        self.current.as_mut().unwrap()
    }

    pub(super) fn supervision(&mut self) -> &mut CurrentSupervision {
        self.current().supervision.as_mut().unwrap()
    }

    pub(super) fn status(&mut self, id: &str) -> &mut LocalStatus {
        self.current().local_status.get_mut(id).unwrap()
    }

    pub(super) fn planned_flags(&mut self, id: &str) -> &mut ParticipantFlags {
        self.config().participants.get_mut(id).unwrap()
    }

    pub(super) fn target_flags(&mut self, id: &str) -> &mut ParticipantFlags {
        self.target.participants.get_mut(id).unwrap()
    }

    /// Sets the health of a server to FAILED.
    pub(super) fn fail(&mut self, id: &str) {
        self.server(id).ok = false;
    }

    pub(super) fn server(&mut self, id: &str) -> &mut DbServerHealth {
        &mut self.health.iter_mut().find(|(server, _)| *server == id).unwrap().1
    }

    /// Runs the checks.
    pub(super) fn decide(&self) -> LogDecision {
        let health = self.health.iter().map(|(id, health)| ((*id).into(), *health));
        let health = HealthMap(health.collect());
        let mut random = StdRng::seed_from_u64(self.seed);
        decide(&self.log(), &health, &mut random)
    }

    /// The log as it is read from the tree.
    pub(super) fn log(&self) -> ReplicatedLog {
        ReplicatedLog {
            name: LogName {
                database: "shop".into(),
                log: 7,
            },
            target: self.target.clone(),
            plan: self.plan.clone(),
            current: self.current.clone(),
            raw_plan: self.plan.as_ref().map(|plan| Value::from(json!(plan))),
        }
    }

    /// Returns the action.
    pub(super) fn action(&self) -> Option<LogAction> {
        self.decide().action
    }

    /// Returns the Plan after the action.
    pub(super) fn plan_after(&self) -> LogPlan {
        let action = self.action().expect("something is done");
        action.apply_to_plan(self.plan.as_ref()).expect("the Plan is changed")
    }

    /// Returns the state of the supervision after the action.
    pub(super) fn supervision_after(&self) -> CurrentSupervision {
        let mut supervision = self
            .current
            .clone()
            .and_then(|current| current.supervision)
            .unwrap_or_default();
        self.action()
            .expect("something is done")
            .apply_to_supervision(&mut supervision);
        supervision
    }

    /// Returns the types of the reports.
    pub(super) fn reports(&self) -> Vec<String> {
        self.decide().reports.iter().map(|report| report.entry().kind).collect()
    }

    /// Asserts that there is no action, and these reports.
    #[track_caller]
    pub(super) fn assert_reports(&self, reports: &[StatusReport]) {
        assert_eq!(
            self.decide(),
            LogDecision {
                action: None,
                reports: reports.to_vec()
            }
        );
    }
}

#[test]
fn a_converged_log_needs_no_action() {
    for ids in [&["a", "b", "c"][..], &["a", "b"], &["a", "b", "c", "d", "e"]] {
        Case::settled(ids).assert_reports(&[]);
    }
}
