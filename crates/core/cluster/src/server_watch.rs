//! Notices attached servers that disappear during a test.
//!
//! We cannot see how the process of another owner ends. But a server that responded before a test, and no longer does
//! although nobody has asked for that, has crashed or hangs. A test may restart such a server before it ends, so the
//! cluster has the same check made before each action.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use agencysh_client::http::Request;
use agencysh_os::lock;

use crate::{Action, BackendKind, Cluster, Result, Server, State};

/// The time that a server gets to show that it was only slow.
const SECOND_PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// The URLs of the servers that their owner is going to stop. They are kept for the whole process, because a test, its
/// harness and the runner may each have their own handle of the same servers.
static EXPECTED_DOWN: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());

/// The watches of all running tests. An action may come through any handle, so these belong to the process too.
static WATCHES: Mutex<Vec<Weak<Watch>>> = Mutex::new(Vec::new());

fn all_watches() -> Vec<Arc<Watch>> {
    lock(&WATCHES).iter().filter_map(Weak::upgrade).collect()
}

/// Tells the watches that a server has responded. Its owner may have brought it back.
pub(crate) fn note_running(url: &str) {
    for watch in all_watches() {
        if let Some(server) = watch.server_at(url) {
            watch.record(server, State::Running);
        }
    }
}

/// Runs `act`, which performs an action on the server at `url`, and tells the watches of that server.
pub(crate) fn watch_action(url: &str, action: &Action, act: impl FnOnce() -> Result<()>) -> Result<()> {
    let mut watches = all_watches();
    watches.retain(|watch| {
        watch.server_at(url).is_some() || watch.cluster.backend().known_urls().iter().any(|known| known == url)
    });

    for watch in &watches {
        watch.before_action(url, action);
    }
    let result = act();
    for watch in &watches {
        watch.after_action(url, action, result.is_ok());
    }
    result
}

/// Compares the states of attached servers with those that it has last seen.
#[derive(Debug)]
pub struct ServerWatch(Arc<Watch>);

impl ServerWatch {
    /// Starts to watch the servers of a cluster, unless its backend sees their processes itself.
    pub fn start(cluster: &Cluster) -> Self {
        let watch = Arc::new(Watch {
            cluster: cluster.with_control(cluster.control().independent()),
            servers: Mutex::default(),
            lost: Mutex::default(),
        });
        watch.check_all();

        if cluster.backend().kind() == BackendKind::Attached {
            let mut watches = lock(&WATCHES);
            watches.retain(|watch| watch.strong_count() > 0);
            watches.push(Arc::downgrade(&watch));
        }
        Self(watch)
    }

    /// Accepts that a server is down at the end of the current test, or of the next one if none is running.
    pub fn expect_down(server: &Server) {
        lock(&EXPECTED_DOWN).insert(server.url.clone());
    }

    /// Returns a message for each server that has stopped responding since the last call, although nobody has asked
    /// for that or has announced it.
    pub fn lost_servers(&mut self) -> Vec<String> {
        self.0.check_all();
        std::mem::take(&mut lock(&self.0.lost))
    }

    /// As [`Self::lost_servers`], and ends the effect of [`Self::expect_down`].
    pub fn end_test(&mut self) -> Vec<String> {
        let lost = self.lost_servers();
        let servers = lock(&self.0.servers);
        lock(&EXPECTED_DOWN).retain(|url| servers.values().all(|server| server.url != *url));
        lost
    }
}

/// The part of a [`ServerWatch`] that actions update.
#[derive(Debug)]
struct Watch {
    cluster: Cluster,
    /// The servers by their names, with the states in which they were last seen, or which an action has given them.
    servers: Mutex<BTreeMap<String, Server>>,
    /// The messages that have not been returned yet.
    lost: Mutex<Vec<String>>,
}

impl Watch {
    fn server_at(&self, url: &str) -> Option<Server> {
        lock(&self.servers).values().find(|server| server.url == url).cloned()
    }

    /// Looks for a crash, which the action would hide.
    fn before_action(&self, url: &str, action: &Action) {
        let Some(server) = self.server_at(url) else {
            // `cluster up` sees this process. The cluster remembers the crashes that it reports.
            drop(self.cluster.crashes());
            return;
        };

        // A probe would prolong a suspension. If the server has died meanwhile, it will be missing afterwards.
        let needs_probe = match server.state {
            State::Running => true,
            State::Suspended => *action != Action::Resume,
            _ => false,
        };
        if needs_probe && !is_expected_down(&server) {
            let state = self.state_of(server.clone());
            self.record(server, state);
        }
    }

    /// Notes the state that a server should have from now on.
    fn after_action(&self, url: &str, action: &Action, has_succeeded: bool) {
        let Some(mut server) = self.server_at(url) else { return };
        server.state = match (action, has_succeeded) {
            (Action::Kill(_) | Action::PowerOff | Action::Stop, true) => State::Stopped,
            (Action::Suspend, true) => State::Suspended,
            (Action::Restart(_), true) => State::Running,
            (Action::Resume, true) if server.state == State::Suspended => State::Running,
            (Action::Resume, false) => return,
            // The action may or may not have had an effect.
            _ => self.state_of(Server {
                state: State::Unknown,
                ..server.clone()
            }),
        };
        lock(&self.servers).insert(server.name.clone(), server);
    }

    /// Checks all servers, including those that have joined the cluster since the last call.
    fn check_all(&self) {
        if self.cluster.backend().kind() != BackendKind::Attached {
            return;
        }
        for server in self.cluster.servers().unwrap_or_default() {
            if server.state == State::Unknown {
                lock(&self.servers).entry(server.name.clone()).or_insert(server);
            }
        }

        let servers: Vec<_> = lock(&self.servers).values().cloned().collect();
        let environment = self.cluster.control().environment();
        let states = environment.map_concurrently(servers.clone(), |server| self.state_of(server));
        for (server, state) in servers.into_iter().zip(states) {
            self.record(server, state);
        }
    }

    /// Replaces the last state of a server, and notes if it is lost.
    fn record(&self, server: Server, state: State) {
        if server.state == State::Suspended && state == State::Unreachable {
            return;
        }
        let was_alive = matches!(server.state, State::Running | State::Suspended);
        if was_alive && state.is_down() && !is_expected_down(&server) {
            lock(&self.lost).push(format!(
                "{} was {} and then {state}, although nobody has asked for that; if the test or its harness \
                 stops it on purpose, call `server.expect_down()`",
                server.name, server.state
            ));
        }
        lock(&self.servers).insert(server.name.clone(), Server { state, ..server });
    }

    fn state_of(&self, mut server: Server) -> State {
        let was_running = std::mem::replace(&mut server.state, State::Unknown) == State::Running;
        let Ok(server) = self.cluster.observe(server) else {
            return State::Unknown;
        };

        if was_running && server.state == State::Unreachable {
            let request = Request::new("GET", "/_api/version").timeout(SECOND_PROBE_TIMEOUT);
            let response = self.cluster.send_to(&server, request);
            if response.is_ok_and(|response| response.status < 500) {
                return State::Running;
            }
        }
        server.state
    }
}

fn is_expected_down(server: &Server) -> bool {
    lock(&EXPECTED_DOWN).contains(&server.url)
}
