//! Participants with a simulated network.

mod commit;
mod lifecycle;
mod replication;
mod simulation;

use std::collections::BTreeMap;
use std::time::Duration;

use agencysh_model::{LogPlanConfig, LogTerm, ParticipantFlags, ParticipantsConfig, ServerId, ServerInstance};
use agencysh_store::Value;
use tokio::time::Instant;

use super::message::{AppendEntries, EntryContent};
use super::participant::{Participant, PlannedConfig};

/// A configuration of servers with default flags.
pub(super) fn config(generation: u64, write_concern: u64, servers: &[&str]) -> ParticipantsConfig {
    let participants = servers
        .iter()
        .map(|id| (ServerId::from(*id), ParticipantFlags::default()));
    ParticipantsConfig {
        generation,
        config: LogPlanConfig {
            effective_write_concern: write_concern,
            wait_for_sync: false,
        },
        participants: participants.collect(),
    }
}

/// A term; the leader is given by id and reboot id.
pub(super) fn term(term: u64, leader: Option<(&str, u64)>) -> LogTerm {
    let leader = leader.map(|(id, reboot_id)| ServerInstance {
        server_id: id.into(),
        reboot_id,
    });
    LogTerm { term, leader }
}

/// All participants of a log. Messages between running servers always arrive.
pub(super) struct Group {
    pub(super) now: Instant,
    pub(super) term: LogTerm,
    pub(super) config: ParticipantsConfig,
    pub(super) reboot_ids: BTreeMap<ServerId, u64>,
    pub(super) servers: BTreeMap<ServerId, Participant>,
    /// Servers that neither receive nor send messages.
    pub(super) suspended: Vec<&'static str>,
}

impl Group {
    /// A new log with the first server as its leader.
    pub(super) fn new(write_concern: u64, servers: &[&'static str]) -> Self {
        let mut group = Self {
            now: Instant::now(),
            term: term(1, Some((servers[0], 1))),
            config: config(1, write_concern, servers),
            reboot_ids: servers.iter().map(|id| ((*id).into(), 1)).collect(),
            servers: BTreeMap::new(),
            suspended: Vec::new(),
        };
        group.follow_plan();
        group
    }

    /// Lets all running servers follow the Plan.
    pub(super) fn follow_plan(&mut self) {
        let plan = PlannedConfig {
            term: &self.term,
            config: &self.config,
            reboot_ids: &self.reboot_ids,
        };

        for id in self.config.participants.keys() {
            if self.suspended.iter().any(|suspended| **suspended == **id) {
                continue;
            }

            let me = ServerInstance {
                server_id: id.clone(),
                reboot_id: self.reboot_ids[id],
            };

            match self.servers.get_mut(id) {
                Some(running) if !running.must_restart(&me, plan) => {
                    running.configure(plan, self.now);
                }
                old => {
                    let (persisted, commit) = old
                        .map(|old| (old.persisted.clone(), old.commit_index))
                        .unwrap_or_default();
                    let started = Participant::start(me, plan, persisted, commit, self.now);
                    self.servers.insert(id.clone(), started);
                }
            }
        }

        self.servers.retain(|id, _| self.config.participants.contains_key(id));
    }

    fn is_running(&self, id: &str) -> bool {
        self.servers.contains_key(id) && !self.suspended.contains(&id)
    }

    /// Exchanges messages until none is due.
    pub(super) fn exchange_messages(&mut self) {
        for _ in 0..1000 {
            let mut silent = true;
            for from in self.servers.keys().cloned().collect::<Vec<_>>() {
                if self.is_running(&from) {
                    silent &= !self.send_from(&from);
                }
            }
            if silent {
                return;
            }
        }
        panic!("the exchange of messages does not end");
    }

    /// Delivers the due requests of a server and their responses. Returns whether anything happened.
    fn send_from(&mut self, from: &str) -> bool {
        let now = self.now;
        let mut has_sent = false;
        for to in self.servers[from].followers_due(now) {
            let Some(message) = self.at(from).next_append_entries(&to, now) else {
                continue;
            };

            if self.is_running(&to) {
                has_sent = true;
                let response = self.at(&to).append(&message);
                self.at(from).handle_response(&to, response, now);
            } else {
                let AppendEntries { term, sequence, .. } = message;
                self.at(from).request_failed(&to, term, sequence, now);
            }
        }

        let has_started = self.at(from).start_state_machine();
        has_sent || has_started
    }

    /// Inserts an entry on the leader and returns its index.
    pub(super) fn insert_entry(&mut self, leader: &str) -> u64 {
        let now = self.now;
        let contents = vec![EntryContent::Payload(Value::Null)];
        self.at(leader).insert(contents, false, now).unwrap()[0]
    }

    pub(super) fn advance_seconds(&mut self, seconds: u64) {
        self.now += Duration::from_secs(seconds);
    }

    /// Follows the Plan and exchanges messages.
    pub(super) fn converge(&mut self) {
        self.follow_plan();
        self.exchange_messages();
    }

    pub(super) fn at(&mut self, id: &str) -> &mut Participant {
        self.servers.get_mut(id).unwrap()
    }
}
