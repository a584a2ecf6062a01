//! Notices attached servers that disappear during a test.
//!
//! We cannot see how the process of another owner ends. But a server that responded before a test, and no longer does
//! although nobody has asked for that, has crashed or hangs.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::time::Duration;

use agencysh_client::http::Request;
use agencysh_os::lock;

use crate::{BackendKind, Cluster, Server, State};

/// The time that a server gets to show that it was only slow.
const SECOND_PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// The URLs of the servers that their owner is going to stop. They are kept for the whole process, because a test, its
/// harness and the runner may each have their own handle of the same servers.
static EXPECTED_DOWN: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// Compares the states of attached servers with those that it has last seen.
#[derive(Debug)]
pub struct ServerWatch {
    cluster: Cluster,
    /// The servers with their last states.
    servers: Vec<Server>,
}

impl ServerWatch {
    /// Starts to watch the servers of a cluster, unless its backend sees their processes itself.
    pub fn start(cluster: &Cluster) -> Self {
        let cluster = cluster.with_control(cluster.control().independent());
        let mut servers = Vec::new();
        if cluster.backend().kind() == BackendKind::Attached {
            servers = cluster.servers().unwrap_or_default();
            servers.retain(|server| server.state == State::Unknown);
        }

        let mut watch = Self { cluster, servers };
        watch.lost_servers();
        watch
    }

    /// Accepts that a server is down at the end of the current test, or of the next one if none is running.
    pub fn expect_down(server: &Server) {
        lock(&EXPECTED_DOWN).insert(server.url.clone());
    }

    /// Returns a message for each server that has stopped responding since the last call, although nobody has asked
    /// for that or has announced it.
    pub fn lost_servers(&mut self) -> Vec<String> {
        let environment = self.cluster.control().environment();
        let states = environment.map_concurrently(self.servers.clone(), |server| self.state_of(server));

        let mut lost = Vec::new();
        for (server, state) in self.servers.iter_mut().zip(states) {
            let is_intended =
                lock(&self.cluster.taken_down).contains(&server.name) || lock(&EXPECTED_DOWN).contains(&server.url);
            if server.state == State::Running && state.is_down() && !is_intended {
                lost.push(format!(
                    "{} was running and is {state} now, although nobody has asked for that; if the test or its \
                     harness stops it on purpose, call `server.expect_down()`",
                    server.name
                ));
            }
            server.state = state;
        }
        lost
    }

    /// As [`Self::lost_servers`], and ends the effect of [`Self::expect_down`].
    pub fn end_test(&mut self) -> Vec<String> {
        let lost = self.lost_servers();
        lock(&EXPECTED_DOWN).retain(|url| self.servers.iter().all(|server| server.url != *url));
        lost
    }

    fn state_of(&self, mut server: Server) -> State {
        let was_running = std::mem::replace(&mut server.state, State::Unknown) == State::Running;
        let Ok(server) = self.cluster.observe(server) else {
            return State::Unknown;
        };

        if was_running && server.state == State::Unreachable && !lock(&self.cluster.taken_down).contains(&server.name) {
            let request = Request::new("GET", "/_api/version").timeout(SECOND_PROBE_TIMEOUT);
            let response = self.cluster.send_to(&server, request);
            if response.is_ok_and(|response| response.status < 500) {
                return State::Running;
            }
        }
        server.state
    }
}
