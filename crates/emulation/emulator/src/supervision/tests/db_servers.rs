//! Simulated DB-servers with replicated logs: they acknowledge terms, become leaders and commit configurations, unless
//! they are suspended. Their logs hold no data.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_model::{
    CurrentLeader, LocalStatus, LogCurrent, LogPlan, ParticipantState, ParticipantsConfig, ServerId, ServerInstance,
    TermIndex, Transaction, Tree, paths,
};
use agencysh_store::from_value;
use serde_json::json;

use super::agency::TestAgency;

type DatabaseAndId = (String, String);

/// The state of a log on one server.
#[derive(Clone, Debug, PartialEq)]
struct SimulatedParticipant {
    term: u64,
    reboot_id: u64,
    spearhead: TermIndex,
    /// Generation and reboot ids in the last configuration entry of the leader.
    last_configuration: Option<(u64, BTreeMap<ServerId, u64>)>,
}

/// All simulated DB-servers.
#[derive(Debug, Default)]
pub(in crate::supervision) struct DbServers {
    servers: BTreeMap<ServerId, BTreeMap<DatabaseAndId, SimulatedParticipant>>,
    suspended: BTreeSet<ServerId>,
}

impl DbServers {
    /// Registers healthy servers.
    pub(in crate::supervision) fn register(agency: &mut TestAgency, ids: &[&str]) -> Self {
        let mut servers = Self::default();
        for id in ids {
            agency.set(&format!("/arango/Plan/DBServers/{id}"), json!("none"));
            agency.set(&format!("/arango/Current/DBServers/{id}"), json!("none"));
            agency.set(&paths::reboot_id(id), json!(1));
            agency.set(&paths::health(id), json!({"Status": "GOOD", "SyncStatus": "SERVING"}));
            servers.servers.insert((*id).into(), BTreeMap::new());
        }
        servers
    }

    /// Suspends a server.
    pub(in crate::supervision) fn suspend(&mut self, id: &str) {
        self.suspended.insert(id.into());
    }

    /// Resumes a server.
    pub(in crate::supervision) fn resume(&mut self, id: &str) {
        self.suspended.remove(id);
    }

    /// Executes the Plan on each running server.
    pub(in crate::supervision) fn maintain(&mut self, agency: &mut TestAgency) {
        let tree = agency.tree();
        let mut plans: BTreeMap<DatabaseAndId, LogPlan> = BTreeMap::new();
        for (database, logs) in tree.children("/arango/Plan/ReplicatedLogs") {
            for (id, plan) in logs.as_object().into_iter().flat_map(|logs| logs.iter()) {
                if let Ok(plan) = from_value(plan)
                    && !id.is_empty()
                {
                    plans.insert((database.to_owned(), id.to_string()), plan);
                }
            }
        }

        for (server, logs) in &mut self.servers {
            if !self.suspended.contains(server) {
                logs.retain(|id, _| {
                    let participants = plans.get(id).map(|plan| &plan.participants_config.participants);
                    participants.is_some_and(|participants| participants.contains_key(server))
                });
            }
        }

        for (log, plan) in &plans {
            self.maintain_log(agency, log, plan);
        }
    }

    fn maintain_log(&mut self, agency: &mut TestAgency, log: &DatabaseAndId, plan: &LogPlan) {
        let Some(term) = plan.term() else { return };
        let tree = agency.tree();
        let running: Vec<ServerId> = self.running(plan).cloned().collect();

        for server in &running {
            let leads = is_leader(&tree, plan, server);
            if self.start(&tree, log, term, server, leads) {
                let state = if leads {
                    ParticipantState::Unconfigured
                } else {
                    ParticipantState::Connecting
                };
                self.report_status(agency, log, server, state);
            }
        }

        let leader = running.iter().find(|server| is_leader(&tree, plan, server));
        if let Some(leader) = leader {
            self.lead(agency, log, plan, leader);
        }
    }

    fn running(&self, plan: &LogPlan) -> impl Iterator<Item = &ServerId> {
        let participants = &plan.participants_config.participants;
        let running = self.servers.keys().filter(|server| !self.suspended.contains(*server));
        running.filter(|server| participants.contains_key(*server))
    }

    /// Starts a participant in a term; returns false if it is running in this term with the same reboot id.
    fn start(&mut self, tree: &Tree, log: &DatabaseAndId, term: u64, server: &str, leads: bool) -> bool {
        let Some(reboot_id) = tree.number(&paths::reboot_id(server)) else {
            return false;
        };

        let logs = self.servers.get_mut(server).expect("it runs");
        let before = logs.get(log);
        if before.is_some_and(|participant| participant.term == term && participant.reboot_id == reboot_id) {
            return false;
        }

        let mut spearhead = before.map_or(TermIndex::default(), |participant| participant.spearhead);
        if leads {
            spearhead = TermIndex {
                term,
                index: spearhead.index + 1,
            };
        }

        logs.insert(
            log.clone(),
            SimulatedParticipant {
                term,
                reboot_id,
                spearhead,
                last_configuration: None,
            },
        );
        true
    }

    /// Replicates the entries of the leader, and commits them if the quorum is reached.
    fn lead(&mut self, agency: &mut TestAgency, log: &DatabaseAndId, plan: &LogPlan, leader: &ServerId) {
        let tree = agency.tree();
        let Some(term) = plan.term() else { return };
        let config = &plan.participants_config;
        let known = |id: &ServerId| tree.number(&paths::reboot_id(id));
        let reboot_ids: BTreeMap<ServerId, u64> = config
            .participants
            .keys()
            .map(|id| (id.clone(), known(id).unwrap_or(0)))
            .collect();

        let own = self.participant(leader, log);
        let configuration = Some((config.generation, reboot_ids.clone()));
        if own.last_configuration != configuration {
            if own.last_configuration.is_some() {
                own.spearhead.index += 1;
            }
            own.last_configuration = configuration;
        }

        let spearhead = own.spearhead;
        let acknowledged: Vec<ServerId> = self
            .running(plan)
            .filter(|id| {
                let participant = self.servers[*id].get(log);
                participant
                    .is_some_and(|participant| participant.term == term && Some(participant.reboot_id) == known(id))
            })
            .cloned()
            .collect();
        for id in &acknowledged {
            self.participant(id, log).spearhead = spearhead;
        }

        let mut forced = config.participants.iter().filter(|(_, flags)| flags.forced);
        let all_forced = forced.all(|(id, _)| acknowledged.contains(id));
        let counted = config.participants.iter().filter(|(_, flags)| flags.allowed_in_quorum);
        let counted = counted.filter(|(id, _)| acknowledged.contains(*id)).count() as u64;
        let current = self.current(agency, log);
        let own_report = current
            .leader
            .filter(|reported| reported.term == term && reported.server_id == *leader);

        if !all_forced || counted < config.config.effective_write_concern {
            if own_report.is_none() {
                report_leader(agency, log, leader, term, None);
            }
            return;
        }

        if current.safe_reboot_ids.as_ref() != Some(&reboot_ids) {
            let path = format!("{}/safeRebootIds", paths::current_log(&log.0, &log.1));
            report(agency, log, term, Transaction::new().set(path, &reboot_ids));
        }
        if own_report.is_none_or(|reported| reported.committed_participants_config.as_ref() != Some(config)) {
            report_leader(agency, log, leader, term, Some(config.clone()));
        }

        for id in acknowledged {
            self.report_status(agency, log, &id, ParticipantState::ServiceOperational);
        }
    }

    fn participant(&mut self, server: &str, log: &DatabaseAndId) -> &mut SimulatedParticipant {
        let logs = self.servers.get_mut(server).expect("it runs");
        logs.get_mut(log).expect("it has been started")
    }

    fn current(&self, agency: &TestAgency, log: &DatabaseAndId) -> LogCurrent {
        let path = paths::current_log(&log.0, &log.1);
        agency.tree().read(&path).ok().flatten().unwrap_or_default()
    }

    /// Reports the state of a participant if it has changed.
    fn report_status(&mut self, agency: &mut TestAgency, log: &DatabaseAndId, server: &str, state: ParticipantState) {
        let path = format!("{}/localStatus/{server}", paths::current_log(&log.0, &log.1));
        let reported: Option<LocalStatus> = agency.tree().read(&path).ok().flatten();
        let SimulatedParticipant {
            term,
            reboot_id,
            spearhead,
            ..
        } = *self.participant(server, log);

        if reported.is_some_and(|status| (status.term, status.state, status.reboot_id) == (term, state, reboot_id)) {
            return;
        }

        let status = LocalStatus {
            term,
            spearhead,
            state,
            snapshot_available: true,
            reboot_id,
        };
        report(agency, log, term, Transaction::new().set(path, &status));
    }
}

/// Returns whether a server with its current reboot id is the planned leader.
fn is_leader(tree: &Tree, plan: &LogPlan, server: &str) -> bool {
    let Some(reboot_id) = tree.number(&paths::reboot_id(server)) else {
        return false;
    };
    plan.leader()
        == Some(&ServerInstance {
            server_id: server.into(),
            reboot_id,
        })
}

fn report_leader(
    agency: &mut TestAgency,
    log: &DatabaseAndId,
    leader: &ServerId,
    term: u64,
    committed: Option<ParticipantsConfig>,
) {
    let leader = CurrentLeader {
        server_id: leader.clone(),
        term,
        leadership_established: committed.is_some(),
        committed_participants_config: committed,
        commit_status: None,
    };
    let path = format!("{}/leader", paths::current_log(&log.0, &log.1));
    report(agency, log, term, Transaction::new().set(path, &leader));
}

/// Writes a report to Current, if the term is still the planned one.
fn report(agency: &mut TestAgency, log: &DatabaseAndId, term: u64, report: Transaction) {
    let planned = format!("{}/currentTerm/term", paths::plan_log(&log.0, &log.1));
    agency.attempt(report.increment(paths::CURRENT_VERSION).when_equal(planned, term));
}
