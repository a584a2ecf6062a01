//! What is expected of the servers of a cluster. All handles of the cluster share this record.
//!
//! A server is expected to run once it has been seen running. That ends if it is stopped through the cluster, or goes
//! down after a stop was requested or announced. It also ends when its loss has been noted, so that each loss is
//! reported once. A new process in the place of the known one is a loss too.
//!
//! This module only keeps the record. `server_watch` probes the servers.

use std::collections::{BTreeMap, BTreeSet};

use crate::process_identity::ProcessIdentity;
use crate::{Crash, Server, State};

/// How a message about a lost server ends.
const UNASKED: &str =
    "although nobody has asked for that; if the test or its harness stops it on purpose, call `server.expect_down()`";

#[derive(Debug, Default)]
pub(crate) struct Expectations {
    /// Set once a test has used the servers.
    pub(crate) is_tested: bool,
    /// Set while tests may do anything to the servers, so that none counts as lost.
    pub(crate) is_paused: bool,
    /// By the names of the servers.
    servers: BTreeMap<String, Expectation>,
    /// The messages about lost servers that no test has reported yet.
    losses: Vec<String>,
    /// The name and the process id of each crashed server that has been reported.
    known_crashes: BTreeSet<(String, i64)>,
    /// The same for the processes that are meant to end.
    excused_crashes: BTreeSet<(String, i64)>,
}

#[derive(Debug)]
struct Expectation {
    /// The server as it was last listed. It has to be probed also while its agency is down.
    server: Server,
    /// The state that it should have: running, or stopped or suspended on purpose. `None` if nothing is expected.
    state: Option<State>,
    /// Whether its owner is going to stop it.
    is_stop_announced: bool,
    /// Whether its present process has been asked to end, by a request or a signal.
    is_stop_requested: bool,
    /// That process.
    process: ProcessIdentity,
    /// The registration of a process that has ended. It stays in the agency until the next one has come that far.
    former_registration: Option<String>,
}

impl Expectation {
    /// Accepts whichever process is seen next.
    fn forget_process(&mut self) {
        let former = std::mem::take(&mut self.process);
        self.former_registration = former.registration.or(self.former_registration.take());
        self.is_stop_requested = false;
    }

    fn is_stop_excused(&self) -> bool {
        self.is_stop_announced || self.is_stop_requested
    }
}

impl Expectations {
    /// Adds a server of which nothing is expected yet, or updates the address of a known one.
    pub(crate) fn add(&mut self, server: &Server) {
        self.entry(server).server = server.clone();
    }

    fn entry(&mut self, server: &Server) -> &mut Expectation {
        self.servers.entry(server.name.clone()).or_insert_with(|| Expectation {
            server: server.clone(),
            state: None,
            is_stop_announced: false,
            is_stop_requested: false,
            process: ProcessIdentity::default(),
            former_registration: None,
        })
    }

    pub(crate) fn servers(&self) -> Vec<Server> {
        self.servers.values().map(|entry| entry.server.clone()).collect()
    }

    /// The state that a server should have.
    pub(crate) fn state_of(&self, server: &Server) -> Option<State> {
        self.servers.get(&server.name)?.state
    }

    /// Notes that a server has been seen running, or has been put into another state on purpose.
    pub(crate) fn expect(&mut self, server: &Server, state: State) {
        let entry = self.entry(server);
        entry.state = Some(state);
        if state == State::Stopped {
            entry.forget_process();
        }
    }

    pub(crate) fn pid_of(&self, server: &Server) -> Option<i64> {
        self.servers.get(&server.name)?.process.pid
    }

    /// Expects nothing of a server until it is seen running. One that was stopped on purpose remains so.
    pub(crate) fn forget(&mut self, server: &Server) {
        let entry = self.entry(server);
        entry.state.take_if(|state| *state != State::Stopped);
        entry.forget_process();
    }

    /// Ends a pause, during which any server may have been restarted.
    pub(crate) fn end_pause(&mut self) {
        self.is_paused = false;
        self.servers.values_mut().for_each(Expectation::forget_process);
    }

    /// Returns whether a server is in its observed state on purpose. A suspended one looks unreachable.
    pub(crate) fn is_down_on_purpose(&self, server: &Server) -> bool {
        match self.state_of(server) {
            Some(State::Suspended) => matches!(server.state, State::Unreachable | State::Suspended),
            expected => expected == Some(State::Stopped),
        }
    }

    /// Returns whether the end of a server would be a loss.
    pub(crate) fn is_expected_alive(&self, server: &Server) -> bool {
        let is_expected = |entry: &Expectation| entry.state.is_some_and(State::is_alive) && !entry.is_stop_excused();
        !self.is_paused && self.servers.get(&server.name).is_some_and(is_expected)
    }

    /// Returns whether the observed state of a server means that it is lost.
    pub(crate) fn is_lost(&self, server: &Server) -> bool {
        server.state.is_down() && !self.is_down_on_purpose(server) && self.is_expected_alive(server)
    }

    /// Notes the state in which a probe has found a server.
    pub(crate) fn note_probe(&mut self, server: &Server) {
        if server.state == State::Running {
            self.expect(server, State::Running);
        } else if self.is_lost(server) {
            self.forget(server);
            let Server { name, state, .. } = server;
            self.losses
                .push(format!("{name} was running and then {state}, {UNASKED}"));
        } else if server.state.is_down() && !self.is_down_on_purpose(server) && self.entry(server).is_stop_excused() {
            // It may stay down after the announcement has ended.
            self.expect(server, State::Stopped);
        }
    }

    /// Notes the process that a server has now.
    pub(crate) fn note_process(&mut self, server: &Server, mut process: ProcessIdentity) {
        let is_paused = self.is_paused;
        let entry = self.entry(server);
        if entry.state == Some(State::Stopped) {
            return;
        }
        if process.registration == entry.former_registration {
            process.registration = None;
        }
        if !process.replaces(&entry.process) {
            entry.process = process.or(std::mem::take(&mut entry.process));
            return;
        }

        let is_loss = !is_paused && !entry.is_stop_excused();
        entry.forget_process();
        entry.process = process;
        if is_loss {
            self.losses
                .push(format!("{} has been restarted, {UNASKED}", server.name));
        }
    }

    /// Notes that the present process of a server has been asked to end.
    pub(crate) fn request_stop(&mut self, server: &Server) {
        self.entry(server).is_stop_requested = true;
        self.excuse_crash(server);
    }

    pub(crate) fn is_stop_intended(&self, server: &Server) -> bool {
        let is_intended = |entry: &Expectation| entry.is_stop_excused() || entry.state == Some(State::Stopped);
        self.servers.get(&server.name).is_some_and(is_intended)
    }

    /// Keeps the end of a server's present process from counting as a crash.
    pub(crate) fn excuse_crash(&mut self, server: &Server) {
        self.excused_crashes
            .extend(server.pid.map(|pid| (server.name.clone(), pid)));
    }

    /// Reverts [`Self::excuse_crash`], unless that process has been asked to end.
    pub(crate) fn withdraw_excuse(&mut self, server: &Server) {
        if let Some(pid) = server.pid
            && !self.entry(server).is_stop_requested
        {
            self.excused_crashes.remove(&(server.name.clone(), pid));
        }
    }

    pub(crate) fn announce_stop(&mut self, server: &Server) {
        self.add(server);
        self.entry(server).is_stop_announced = true;
    }

    pub(crate) fn end_announcement(&mut self, server: &Server) {
        self.entry(server).is_stop_announced = false;
    }

    /// The servers whose stop is announced.
    pub(crate) fn announced(&self) -> Vec<Server> {
        let entries = self.servers.values().filter(|entry| entry.is_stop_announced);
        entries.map(|entry| entry.server.clone()).collect()
    }

    pub(crate) fn take_losses(&mut self) -> Vec<String> {
        std::mem::take(&mut self.losses)
    }

    /// Returns those of the crashes that nobody has asked for, and that no earlier call was given.
    pub(crate) fn new_crashes(&mut self, mut crashes: Vec<Crash>) -> Vec<Crash> {
        crashes.retain(|crash| {
            let process = (crash.server.clone(), crash.pid);
            !self.excused_crashes.contains(&process) && self.known_crashes.insert(process)
        });
        crashes
    }
}
