//! What is expected of the servers of a cluster. All handles of the cluster share this record.
//!
//! A server is expected to run once it has been seen running. That ends if it is stopped through the cluster, or goes
//! down while a stop is announced. It also ends when its loss has been noted, so that each loss is reported once.
//!
//! This module only keeps the record. `server_watch` probes the servers.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Crash, Server, State};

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
}

#[derive(Debug)]
struct Expectation {
    /// The server as it was last listed. It has to be probed also while its agency is down.
    server: Server,
    /// The state that it should have: running, or stopped or suspended on purpose. `None` if nothing is expected.
    state: Option<State>,
    /// Whether its owner is going to stop it.
    is_stop_announced: bool,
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
        self.entry(server).state = Some(state);
    }

    /// Expects nothing of a server until it is seen running. One that was stopped on purpose remains so.
    pub(crate) fn forget(&mut self, server: &Server) {
        self.entry(server).state.take_if(|state| *state != State::Stopped);
    }

    /// Returns whether a server is in its observed state on purpose. A suspended one looks unreachable.
    pub(crate) fn is_down_on_purpose(&self, server: &Server) -> bool {
        match self.state_of(server) {
            Some(State::Suspended) => server.state == State::Unreachable,
            expected => expected == Some(State::Stopped),
        }
    }

    /// Returns whether the end of a server would be a loss.
    pub(crate) fn is_expected_alive(&self, server: &Server) -> bool {
        let is_expected = |entry: &Expectation| entry.state.is_some_and(State::is_alive) && !entry.is_stop_announced;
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
            self.losses.push(format!(
                "{} was running and then {}, although nobody has asked for that; if the test or its harness stops it \
                 on purpose, call `server.expect_down()`",
                server.name, server.state
            ));
        } else if server.state.is_down() && !self.is_down_on_purpose(server) && self.entry(server).is_stop_announced {
            // It may stay down after the announcement has ended.
            self.expect(server, State::Stopped);
        }
    }

    pub(crate) fn announce_stop(&mut self, server: &Server) {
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

    /// Returns those of the crashes that no earlier call was given.
    pub(crate) fn new_crashes(&mut self, mut crashes: Vec<Crash>) -> Vec<Crash> {
        crashes.retain(|crash| self.known_crashes.insert((crash.server.clone(), crash.pid)));
        crashes
    }
}
