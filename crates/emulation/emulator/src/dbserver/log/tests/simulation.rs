//! Randomized simulation of a replicated log.
//!
//! Servers are suspended, become FAILED, restart, and lose unsynced data. Messages are delayed, lost
//! and duplicated. The configuration changes. The supervision is the real one.
//!
//! Invariants:
//! * A committed entry never changes, unless all participants that had it lost it in crashes. Synced
//!   entries are never lost.
//! * An entry is committed only after its quorum has stored it.
//! * Entries are committed as long as the planned leader and a quorum run. With all servers, all logs
//!   become equal.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use agencysh_model::tree::reboot_ids;
use agencysh_model::{
    CurrentSupervision, LogName, LogPlan, LogTarget, ParticipantFlags, ServerId, ServerInstance, Transaction, Tree,
    paths,
};
use agencysh_store::store::transaction;
use agencysh_store::{Store, Value};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::json;
use tokio::time::Instant;

use super::super::message::{AppendEntries, AppendResponse};
use super::super::participant::{Participant, PlannedConfig};
use super::super::persistent_state::{LogChange, PersistentState};
use crate::dbserver::log::message::{EntryContent, ReplicatedLogEntry};
use crate::supervision::InMemoryLogSupervision;

const SERVERS: [&str; 4] = ["a", "b", "c", "d"];
const DATABASE: &str = "db";
const LOG: &str = "1";
const STEPS: usize = 600;
const REQUEST_TIMEOUT_MS: u64 = 300;
const COMMIT_TIMEOUT: Duration = Duration::from_secs(20);

/// A message in the network, or a timer.
#[derive(Clone, Debug)]
enum Packet {
    Request {
        from: ServerId,
        to: ServerId,
        message: Box<AppendEntries>,
    },
    Response {
        from: ServerId,
        to: ServerId,
        response: AppendResponse,
    },
    Timeout {
        at: ServerId,
        to: ServerId,
        term: u64,
        sequence: u64,
    },
    Report {
        from: ServerId,
        number: u64,
        report: Transaction,
    },
}

/// The disk of a server. A restart loses nothing; a crash of the machine may lose unsynced records.
#[derive(Default)]
struct Disk {
    written: PersistentState,
    synced: PersistentState,
    /// The records after the last sync; `None` removes the log.
    unsynced: Vec<Option<Vec<LogChange>>>,
}

impl Disk {
    fn write(&mut self, record: Option<Vec<LogChange>>, sync: bool) {
        if record.as_ref().is_some_and(Vec::is_empty) {
            return;
        }
        replay(&mut self.written, &record);
        self.unsynced.push(record);
        if sync {
            self.unsynced.clear();
            self.synced = self.written.clone();
        }
    }

    /// Loses all but the first unsynced records.
    fn crash(&mut self, survivors: usize) {
        for record in self.unsynced.drain(..).take(survivors) {
            replay(&mut self.synced, &record);
        }
        self.written = self.synced.clone();
    }

    fn has(&self, entry: &ReplicatedLogEntry) -> bool {
        let dropped = self.written.last_compacted().index >= entry.index;
        dropped || self.written.get(entry.index).is_some_and(|own| **own == *entry)
    }
}

fn replay(log: &mut PersistentState, record: &Option<Vec<LogChange>>) {
    match record {
        Some(changes) => assert!(changes.iter().all(|change| log.apply(change))),
        None => *log = PersistentState::default(),
    }
}

/// The last indices of a term that a server has ever written and ever synced.
#[derive(Clone, Copy, Default)]
struct StoredIndices {
    written: u64,
    synced: u64,
}

#[derive(Default)]
struct Server {
    participant: Option<Participant>,
    disk: Disk,
    suspended: bool,
    /// Packets that arrived while it was suspended.
    backlog: Vec<Packet>,
    /// Number of the report that the agency has not received yet.
    pending_report: Option<u64>,
    /// By term.
    stored: BTreeMap<u64, StoredIndices>,
    /// Term and commit index that were checked last.
    checked: (u64, u64),
}

struct Simulation {
    seed: u64,
    /// True if `waitForSync` stays true. Participants may be excluded from leadership then.
    always_syncs: bool,
    random: StdRng,
    start: Instant,
    now_ms: u64,
    /// By time of arrival, then in the order of scheduling.
    packets: BTreeMap<(u64, u64), Packet>,
    packet_count: u64,
    servers: BTreeMap<ServerId, Server>,
    agency: InMemoryLogSupervision,
    committed: BTreeMap<u64, Arc<ReplicatedLogEntry>>,
    leaders: BTreeMap<u64, ServerInstance>,
    faults: bool,
    /// Number of committed entries whose last copy was lost in a crash.
    total_losses: u64,
}

impl Drop for Simulation {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("failed with AGENCYSH_TEST_SEED={}", self.seed);
        }
    }
}

fn status_path(id: &str) -> String {
    format!("{}/Status", paths::health(id))
}

fn target(wait_for_sync: bool) -> serde_json::Value {
    json!({
        "id": 1, "participants": {"a": {}, "b": {}, "c": {}},
        "config": {"writeConcern": 2, "waitForSync": wait_for_sync},
        "properties": {"implementation": {"type": "black-hole"}},
    })
}

/// An object with the same value for each server.
fn for_all_servers(value: &serde_json::Value) -> serde_json::Value {
    SERVERS.iter().map(|id| ((*id).to_owned(), value.clone())).collect()
}

impl Simulation {
    fn new(seed: u64) -> Self {
        let always_syncs = seed % 2 == 1;
        let tree = json!({"arango": {
            "Plan": {"Version": 1, "DBServers": for_all_servers(&json!("none"))},
            "Current": {"Version": 1, "ServersKnown": for_all_servers(&json!({"rebootId": 1}))},
            "Supervision": {"Health": for_all_servers(&json!({"Status": "GOOD"}))},
            "Target": {"ReplicatedLogs": {DATABASE: {LOG: target(always_syncs)}}},
        }});

        Self {
            seed,
            always_syncs,
            random: StdRng::seed_from_u64(seed),
            start: Instant::now(),
            now_ms: 0,
            packets: BTreeMap::new(),
            packet_count: 0,
            servers: SERVERS.iter().map(|id| ((*id).into(), Server::default())).collect(),
            agency: InMemoryLogSupervision::new(Store::from_value(tree.into())),
            committed: BTreeMap::new(),
            leaders: BTreeMap::new(),
            faults: true,
            total_losses: 0,
        }
    }

    fn now(&self) -> Instant {
        self.start + Duration::from_millis(self.now_ms)
    }

    fn one_in(&mut self, count: u32) -> bool {
        self.random.random_range(0..count) == 0
    }

    fn any_server(&mut self) -> ServerId {
        (*SERVERS.choose(&mut self.random).unwrap()).into()
    }

    fn server(&mut self, id: &str) -> &mut Server {
        self.servers.get_mut(id).unwrap()
    }

    fn tree(&mut self) -> Tree {
        Tree::new(self.agency.tree().root().clone())
    }

    fn write(&mut self, transaction: &Transaction) {
        transaction::apply(self.agency.tree(), &transaction.to_value());
    }

    fn plan(&mut self) -> Option<LogPlan> {
        self.tree().read(&paths::plan_log(DATABASE, LOG)).unwrap()
    }

    fn last_committed_index(&self) -> u64 {
        self.committed.last_key_value().map_or(0, |(index, _)| *index)
    }

    /// Returns whether all committed entries are on the disks of their quorums (`assumedWaitForSync`).
    fn is_synced(&mut self) -> bool {
        let path = format!("{}/supervision/assumedWaitForSync", paths::current_log(DATABASE, LOG));
        self.tree().get(&path) == Some(&Value::Bool(true))
    }

    fn schedule(&mut self, delay_ms: u64, packet: Packet) {
        self.packet_count += 1;
        self.packets.insert((self.now_ms + delay_ms, self.packet_count), packet);
    }

    fn delay_ms(&mut self) -> u64 {
        if self.one_in(20) {
            self.random.random_range(0..2000)
        } else {
            self.random.random_range(1..30)
        }
    }

    /// Sends a packet that may be lost or duplicated.
    fn send(&mut self, packet: Packet) {
        if self.faults && self.one_in(10) {
            return;
        }
        if self.faults && self.one_in(10) {
            let delay = self.delay_ms();
            self.schedule(delay, packet.clone());
        }
        let delay = self.delay_ms();
        self.schedule(delay, packet);
    }

    /// Lets a server follow the Plan and report.
    fn follow_plan(&mut self, id: &ServerId) {
        let tree = self.tree();
        let now = self.now();
        let reboot_ids = reboot_ids(&tree);
        let Some(plan) = self.plan() else { return };
        let server = self.server(id);
        let config = &plan.participants_config;

        if !config.participants.contains_key(id) {
            if server.participant.take().is_some() {
                server.disk.write(None, false);
            }
            return;
        }

        let term = plan.current_term.as_ref().unwrap();
        let plan = PlannedConfig {
            term,
            config,
            reboot_ids: &reboot_ids,
        };
        let me = ServerInstance {
            server_id: id.clone(),
            reboot_id: reboot_ids[id],
        };

        match &mut server.participant {
            Some(running) if !running.must_restart(&me, plan) => running.configure(plan, now),
            old => {
                let commit_index = old.as_ref().map_or(0, |participant| participant.commit_index);
                let log = server.disk.written.clone();
                *old = Some(Participant::start(me, plan, log, commit_index, now));
            }
        }

        self.store_and_send(id);
        self.report(id, &tree);
    }

    fn report(&mut self, id: &ServerId, tree: &Tree) {
        let now = self.now();
        let number = self.packet_count;
        let server = self.server(id);
        let participant = server.participant.as_ref().unwrap();
        let current = tree.get(&paths::current_log(DATABASE, LOG));
        let log = LogName {
            database: DATABASE.into(),
            log: 1,
        };

        if server.pending_report.is_none()
            && let Some(report) = participant.report(&log, current, COMMIT_TIMEOUT, now)
        {
            server.pending_report = Some(number);
            let delay = self.delay_ms();
            self.schedule(
                delay,
                Packet::Report {
                    from: id.clone(),
                    number,
                    report,
                },
            );
        }
    }

    /// Stores and checks changes, then sends requests.
    fn store_and_send(&mut self, id: &ServerId) {
        let now = self.now();
        let server = self.servers.get_mut(id).unwrap();
        let Some(participant) = &mut server.participant else {
            return;
        };

        let (changes, sync) = participant.take_changes();
        let copies = |disk: &Disk| self.committed.values().filter(|entry| disk.has(entry)).count();
        let before = copies(&server.disk);
        server.disk.write(Some(changes), sync);
        assert!(copies(&server.disk) >= before, "{id} removes committed entries");
        assert_eq!(server.disk.written, participant.persisted);

        let written = server.disk.written.last();
        let synced = server.disk.synced.last();
        let stored = server.stored.entry(written.term).or_default();
        stored.written = stored.written.max(written.index);
        let stored = server.stored.entry(synced.term).or_default();
        stored.synced = stored.synced.max(synced.index);

        participant.start_state_machine();
        let due = participant.followers_due(now);
        let messages = due.into_iter().filter_map(|to| {
            let message = participant.next_append_entries(&to, now)?;
            Some((to, Box::new(message)))
        });
        let messages: Vec<_> = messages.collect();
        self.check(id);

        for (to, message) in messages {
            let term = message.term;
            let sequence = message.sequence;
            let timeout = Packet::Timeout {
                at: id.clone(),
                to: to.clone(),
                term,
                sequence,
            };
            self.schedule(REQUEST_TIMEOUT_MS, timeout);
            self.send(Packet::Request {
                from: id.clone(),
                to,
                message,
            });
        }
    }

    /// Checks the committed entries of a leader.
    fn check(&mut self, id: &ServerId) {
        let server = &self.servers[id];
        let participant = server.participant.as_ref().unwrap();
        let Some(leader) = participant.leader() else { return };
        let term = participant.term;
        let known = self.leaders.entry(term).or_insert_with(|| participant.me.clone());
        assert_eq!(*known, participant.me, "two leaders in term {term}");

        let Some(committed) = participant.commit_state() else {
            return;
        };
        let index = committed.commit_index;
        if server.checked == (term, index) {
            return;
        }

        let config = &leader.active.config;
        let is_synced = config.config.wait_for_sync
            && leader
                .committed
                .as_ref()
                .is_some_and(|committed| committed.config == *config);
        let has_stored = |id: &ServerId| {
            let StoredIndices { written, synced } = self.servers[id].stored.get(&term).copied().unwrap_or_default();
            index <= if is_synced { synced } else { written }
        };

        let counted = config.participants.iter().filter(|(_, flags)| flags.allowed_in_quorum);
        let quorum = counted.filter(|(id, _)| has_stored(id)).count() as u64;
        assert!(
            quorum >= config.config.effective_write_concern,
            "{index} lacks its quorum"
        );
        let mut forced = config.participants.iter().filter(|(_, flags)| flags.forced);
        assert!(
            forced.all(|(id, _)| has_stored(id)),
            "{index} is not on forced participants"
        );

        let log = &participant.persisted;
        for index in log.last_compacted().index + 1..=index {
            let entry = log.get(index).unwrap();
            let known = self.committed.entry(index).or_insert_with(|| entry.clone());
            assert_eq!(known, entry, "a committed entry has changed");
        }

        let is_newest = self.leaders.last_key_value().is_some_and(|(newest, _)| *newest == term);
        let last = self.last_committed_index();
        assert!(
            !is_newest || last <= index,
            "the leader lacks committed entries up to {last}"
        );
        self.server(id).checked = (term, index);
    }

    fn deliver(&mut self, packet: Packet) {
        let now = self.now();
        let receiver = match &packet {
            Packet::Request { to, .. } | Packet::Response { to, .. } => to.clone(),
            Packet::Timeout { at, .. } => at.clone(),
            Packet::Report { from, number, report } => {
                self.write(report);
                let server = self.server(from);
                server.pending_report = server.pending_report.filter(|waiting| waiting != number);
                return;
            }
        };

        let server = self.server(&receiver);
        if server.suspended {
            server.backlog.push(packet);
            return;
        }
        let Some(participant) = &mut server.participant else {
            return;
        };

        match packet {
            Packet::Request { from, to, message } => {
                let response = participant.append(&message);
                self.store_and_send(&to);
                self.send(Packet::Response {
                    from: to,
                    to: from,
                    response,
                });
                return;
            }
            Packet::Response { from, response, .. } => {
                participant.handle_response(&from, response, now);
            }
            Packet::Timeout { to, term, sequence, .. } => {
                participant.request_failed(&to, term, sequence, now);
            }
            Packet::Report { .. } => {}
        }

        self.store_and_send(&receiver);
    }

    fn resume(&mut self, id: &ServerId) {
        let server = self.server(id);
        server.suspended = false;
        let backlog = std::mem::take(&mut server.backlog);
        self.write(&Transaction::new().set(status_path(id), "GOOD"));
        for packet in backlog {
            self.deliver(packet);
        }
    }

    /// Ends the process and starts another one.
    fn restart(&mut self, id: &ServerId) {
        let server = self.server(id);
        let disk = std::mem::take(&mut server.disk);
        let stored = std::mem::take(&mut server.stored);
        *server = Server {
            disk,
            stored,
            ..Server::default()
        };
        let registration = Transaction::new().increment(paths::reboot_id(id));
        self.write(&registration.set(status_path(id), "GOOD"));
    }

    /// Crashes the machine, which loses unsynced records, and restarts the server.
    fn crash(&mut self, id: &ServerId) {
        let unsynced = self.servers[id].disk.unsynced.len();
        let survivors = self.random.random_range(0..=unsynced);
        self.server(id).disk.crash(survivors);
        self.restart(id);

        let participants = self.plan().map(|plan| plan.participants_config.participants);
        let participants = participants.unwrap_or_default();

        let mut lost = 0;
        while let Some(last) = self.committed.last_entry()
            && !participants.keys().any(|id| self.servers[id].disk.has(last.get()))
        {
            last.remove();
            lost += 1;
        }

        assert!(
            lost == 0 || !self.is_synced(),
            "a crash removes {lost} committed, synced entries"
        );
        self.total_losses += lost;
    }

    /// Runs a round of the supervision. Suspended servers become FAILED, which increments their reboot
    /// ids.
    ///
    /// Without `waitForSync`, none becomes FAILED during an election: by cluster-model.md §4.6, a
    /// FAILED server that has confirmed the term counts as attending. The others could then elect a
    /// leader that lacks an entry which only the FAILED server has.
    fn supervise(&mut self) {
        let tree = self.tree();
        let is_election = self.plan().is_some_and(|plan| plan.leader().is_none());
        let may_fail = !is_election || self.is_synced();

        let mut failed = Vec::new();
        for id in SERVERS {
            let is_good = tree.string(&status_path(id)) == Some("GOOD");
            if is_good && self.servers[id].suspended && may_fail && self.one_in(10) {
                self.write(&Transaction::new().set(status_path(id), "FAILED"));
                failed.push(id);
            }
        }

        self.agency.round();
        for id in failed {
            self.write(&Transaction::new().increment(paths::reboot_id(id)));
        }
    }

    fn change_target(&mut self) {
        let path = paths::target_log(DATABASE, LOG);
        let mut target: LogTarget = self.tree().read(&path).unwrap().unwrap();
        let id = self.any_server();

        match self.random.random_range(0..6) {
            0 => target.config.write_concern = self.random.random_range(2..=3),
            1 => target.config.soft_write_concern = Some(self.random.random_range(2..=3)),
            2 => target.config.wait_for_sync = self.always_syncs || self.random.random(),
            3 => target.leader = if self.random.random() { Some(id) } else { None },
            4 => {
                let forced = self.random.random();
                let allowed_as_leader = !self.always_syncs || self.random.random();
                let flags = ParticipantFlags {
                    forced,
                    allowed_as_leader,
                    ..ParticipantFlags::default()
                };
                target.participants.insert(id, flags);
            }
            _ if target.participants.len() > 2 => drop(target.participants.remove(&id)),
            _ => {}
        }

        self.write(&Transaction::new().set(path, target));
    }

    fn insert(&mut self, id: &ServerId) {
        let now = self.now();
        let payload = EntryContent::Payload(self.packet_count.into());
        let server = self.server(id);
        if let Some(participant) = &mut server.participant
            && !server.suspended
            && participant.insert(vec![payload], false, now).is_some()
        {
            self.store_and_send(id);
        }
    }

    fn compact(&mut self, id: &ServerId) {
        let server = self.server(id);
        if let Some(participant) = &mut server.participant
            && !server.suspended
        {
            // Fails on followers, which get the released index from the leader.
            let _ = participant.release(participant.commit_index.saturating_sub(3));
            participant.compact();
            self.store_and_send(id);
        }
    }

    fn disturb(&mut self) {
        let id = self.any_server();
        match self.random.random_range(0..100) {
            0..2 => self.server(&id).suspended = true,
            2..6 => self.resume(&id),
            6 => self.restart(&id),
            7 => self.crash(&id),
            8 => self.change_target(),
            10..40 => self.insert(&id),
            40..46 => self.compact(&id),
            _ => {}
        }
    }

    fn step(&mut self) {
        self.now_ms += self.random.random_range(1..10);
        while let Some(entry) = self.packets.first_entry().filter(|entry| entry.key().0 <= self.now_ms) {
            let packet = entry.remove();
            self.deliver(packet);
        }

        if self.faults {
            self.disturb();
        }
        if self.one_in(4) {
            self.supervise();
        }

        let id = self.any_server();
        if !self.servers[&id].suspended {
            self.follow_plan(&id);
        }
    }

    /// Ends all faults except for one suspended server. Entries must still be committed if the planned
    /// leader and a quorum run.
    fn run_without_one(&mut self) {
        self.faults = false;
        let target = target(self.always_syncs);
        self.write(&Transaction::new().set(paths::target_log(DATABASE, LOG), target));
        let absent = self.any_server();
        for id in SERVERS {
            self.resume(&id.into());
        }

        self.server(&absent).suspended = true;
        let before = self.last_committed_index();
        for _ in 0..800 {
            self.step();
            let id = self.any_server();
            self.insert(&id);
            if self.last_committed_index() > before + 5 {
                return;
            }
        }

        let plan = self.plan().unwrap();
        let config = &plan.participants_config;
        let running = config.participants.iter().filter(|(id, _)| **id != absent);
        let running = running.filter(|(_, flags)| flags.allowed_in_quorum).count() as u64;
        let has_leader = plan.leader().is_some_and(|leader| leader.server_id != absent);
        let is_forced = config.participants.get(&absent).is_some_and(|flags| flags.forced);
        let can_commit = has_leader && !is_forced && running >= config.config.effective_write_concern;
        assert!(!can_commit, "nothing is committed without {absent}: {plan:?}");
    }

    /// Resumes all servers and waits until all participants have the same log.
    fn heal(&mut self) {
        for id in SERVERS {
            self.resume(&id.into());
        }

        for _ in 0..5000 {
            self.step();
            if self.is_healed() {
                return;
            }
        }

        // Participants without a snapshot and those excluded from leadership have no vote.
        let plan = self.plan().unwrap();
        let path = format!("{}/supervision", paths::current_log(DATABASE, LOG));
        let supervision: CurrentSupervision = self.tree().read(&path).unwrap().unwrap();
        let participants = &plan.participants_config.participants;
        let voters = participants
            .iter()
            .filter(|(id, flags)| flags.allowed_as_leader && self.servers[*id].disk.written.snapshot_available());
        let voters = voters.count() as u64;
        let write_concern = supervision.assumed_write_concern;
        let required = (participants.len() as u64 + 1).saturating_sub(write_concern);
        let may_be_leaderless = plan.leader().is_none() && (required == 0 || voters < required);
        assert!(may_be_leaderless, "the logs never become equal: {:?}", self.tree());
    }

    fn is_healed(&mut self) -> bool {
        let plan = self.plan().unwrap();
        let ids = plan.participants_config.participants.keys();
        let participants = ids.map(|id| self.servers[id].participant.as_ref());
        let Some(participants) = participants.collect::<Option<Vec<_>>>() else {
            return false;
        };

        let has_leader = participants
            .iter()
            .any(|participant| participant.commit_state().is_some());
        let all_committed = participants
            .iter()
            .all(|participant| participant.commit_index == participant.persisted.last().index);

        // Participants compact independently, so only the entries that all still have are compared.
        let compacted = participants
            .iter()
            .map(|participant| participant.persisted.last_compacted().index)
            .max()
            .unwrap_or(0);
        let mut logs = BTreeSet::new();
        for participant in &participants {
            let log = &participant.persisted;
            let entries: Vec<_> = log
                .entries_from(compacted + 1)
                .map(|entry| entry.term_index())
                .collect();
            logs.insert((participant.term, log.last(), entries));
        }

        has_leader && all_committed && logs.len() == 1
    }
}

#[test]
fn committed_entries_are_never_lost_and_commits_continue() {
    let seeds = agencysh_test_setup::seeds(30);
    let runs = seeds.end - seeds.start;
    let mut entries = 0;
    let mut terms = 0;
    let mut losses = 0;

    for seed in seeds {
        let mut simulation = Simulation::new(seed);
        for _ in 0..STEPS {
            simulation.step();
        }
        simulation.run_without_one();
        simulation.heal();

        entries += simulation.committed.len() as u64;
        terms += simulation.leaders.len() as u64;
        losses += simulation.total_losses;
    }

    eprintln!("{runs} runs, {entries} entries, {terms} terms, {losses} entries lost in all copies");
    let is_lively = entries > 20 * runs && terms > 2 * runs;
    assert!(is_lively || runs < 20, "too little happens to show anything");
}
