//! Notices attached servers that disappear during a test.
//!
//! We cannot see how the process of another owner ends. But a server that responded before a test, and no longer does
//! although nobody has asked for that, has crashed or hangs. A test may restart such a server before it ends, so the
//! cluster has the same check made before each action.
//!
//! A watch remembers only which servers were running. Which ones are down on purpose is known to its cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use agencysh_client::ClientAuth;
use agencysh_client::http::{Endpoint, HttpClient, HttpError, HttpOptions, Request, Response};
use agencysh_os::lock;

use crate::observation::{MAX_PROBE_TIMEOUT, SECOND_PROBE_TIMEOUT};
use crate::{Action, BackendKind, Cluster, ClusterError, Result, Server, State};

/// The time to look for servers that have joined the cluster. Those that are known are checked in any case.
const LISTING_TIMEOUT: Duration = Duration::from_secs(10);

/// The servers that their owner is going to stop. They are kept for the whole process, because a test, its harness and
/// the runner may each have their own handle of the same servers.
static EXPECTED_DOWN: Mutex<Vec<Server>> = Mutex::new(Vec::new());

/// The watches of all running tests. An action may come through any handle, so these belong to the process too.
static WATCHES: Mutex<Vec<Weak<Watch>>> = Mutex::new(Vec::new());

fn all_watches() -> Vec<Arc<Watch>> {
    lock(&WATCHES).iter().filter_map(Weak::upgrade).collect()
}

impl Cluster {
    /// Notes that a server is running, or that it is in another state on purpose, and tells the watches.
    pub(crate) fn note_state(&self, server: &Server, state: State) {
        self.set_intended_state(&server.name, state);
        if self.backend().kind() != BackendKind::Attached {
            return;
        }

        for watch in all_watches() {
            if let Some(server) = watch.find(server) {
                watch.cluster.set_intended_state(&server.name, state);
                if state == State::Running {
                    lock(&watch.were_running).insert(server.name);
                }
            }
        }
    }

    pub(crate) fn set_intended_state(&self, name: &str, state: State) {
        if state == State::Running {
            lock(&self.taken_down).remove(name);
        } else {
            lock(&self.taken_down).insert(name.to_owned(), state);
        }
    }

    /// Returns whether a server is in its observed state on request. A suspended one looks unreachable.
    pub(crate) fn is_down_on_purpose(&self, server: &Server) -> bool {
        match lock(&self.taken_down).get(&server.name) {
            Some(State::Suspended) => server.state == State::Unreachable,
            intended => intended.is_some(),
        }
    }

    /// Has the backend perform an action, after the watches have looked for a crash that it would hide.
    pub(crate) fn act_watched(&self, server: &Server, action: &Action) -> Result<()> {
        let is_attached = self.backend().kind() == BackendKind::Attached;
        let watches = if is_attached { all_watches() } else { Vec::new() };

        // A probe would prolong a suspension. If the server has died meanwhile, it will be missing afterwards.
        let is_suspended = lock(&self.taken_down).get(&server.name) == Some(&State::Suspended);
        let ends_suspension = is_suspended && *action == Action::Resume;
        if !ends_suspension {
            for watch in &watches {
                watch.before_action(server);
            }
        }

        if let Err(error) = self.backend().act(&server.name, action, self.control()) {
            if !ends_suspension {
                for watch in &watches {
                    watch.after_failed_action(server);
                }
            }
            return Err(error);
        }

        match action {
            Action::Kill(_) | Action::PowerOff | Action::Stop => self.note_state(server, State::Stopped),
            Action::Suspend => self.note_state(server, State::Suspended),
            // An owner may accept this for a server that is dead.
            Action::Resume if !ends_suspension => drop(self.observe(server.clone())),
            Action::Resume => self.note_state(server, State::Running),
            Action::Restart(_) => {
                // An announcement was about the former process.
                lock(&EXPECTED_DOWN).retain(|other| !is_same(server, other));
                self.note_state(server, State::Running);
            }
        }
        Ok(())
    }
}

/// Compares the states of attached servers with those that it has last seen.
#[derive(Debug)]
pub struct ServerWatch {
    watch: Arc<Watch>,
    /// Whether each check looks for servers that have joined the cluster.
    finds_servers: bool,
}

impl ServerWatch {
    /// Starts to watch the servers of a cluster, unless its backend sees their processes itself.
    pub fn start(cluster: &Cluster) -> Self {
        let watch = Arc::new(Watch {
            cluster: cluster.with_control(cluster.control().independent()),
            servers: Mutex::default(),
            were_running: Mutex::default(),
            lost: Mutex::default(),
        });

        if cluster.backend().kind() == BackendKind::Attached {
            let mut watches = lock(&WATCHES);
            watches.retain(|watch| watch.strong_count() > 0);
            watches.push(Arc::downgrade(&watch));
        }
        watch.add_new_servers();
        watch.check_all();
        Self {
            watch,
            finds_servers: true,
        }
    }

    /// Watches only those servers that have responded so far. This is for a cluster whose other addresses may not work
    /// from here, where each probe would cost its whole timeout.
    pub fn keep_responding(&mut self) {
        let were_running = lock(&self.watch.were_running).clone();
        lock(&self.watch.servers).retain(|name, _| were_running.contains(name));
        self.finds_servers = false;
    }

    /// Accepts that a server is down during the current test, or the next one if none is running. A restart through its
    /// cluster ends that.
    pub fn expect_down(server: &Server) {
        lock(&EXPECTED_DOWN).push(server.clone());
    }

    /// Keeps the calls of [`Self::expect_down`] so far from applying to the next test. This is for a framework whose
    /// cleanup follows [`Self::end_test`]. Those servers may stay down until they are seen running.
    pub fn end_cleanup() {
        let announced = std::mem::take(&mut *lock(&EXPECTED_DOWN));
        for watch in all_watches() {
            for server in announced.iter().filter_map(|server| watch.find(server)) {
                watch.cluster.set_intended_state(&server.name, State::Stopped);
            }
        }
    }

    /// Returns a message for each server that has stopped responding since the last call, although nobody has asked
    /// for that or has announced it.
    pub fn lost_servers(&mut self) -> Vec<String> {
        if self.finds_servers {
            self.watch.add_new_servers();
        }
        self.watch.check_all();
        std::mem::take(&mut lock(&self.watch.lost))
    }

    /// As [`Self::lost_servers`], and ends the effect of [`Self::expect_down`].
    pub fn end_test(&mut self) -> Vec<String> {
        let lost = self.lost_servers();
        lock(&EXPECTED_DOWN).retain(|server| self.watch.find(server).is_none());
        lost
    }
}

/// The part of a [`ServerWatch`] that actions update.
#[derive(Debug)]
struct Watch {
    cluster: Cluster,
    /// The servers whose processes the backend does not see, by their names.
    servers: Mutex<BTreeMap<String, Server>>,
    /// The names of the servers that have been seen running, and have not been lost since.
    were_running: Mutex<BTreeSet<String>>,
    /// The messages that have not been returned yet.
    lost: Mutex<Vec<String>>,
}

impl Watch {
    /// Finds our entry for the server of any handle. That may be a server which has joined during the test.
    fn find(&self, other: &Server) -> Option<Server> {
        if let Some(listed) = self.cluster.backend().cached_server(&other.name)
            && is_same(&listed, other)
        {
            self.add(listed);
        }
        lock(&self.servers)
            .values()
            .find(|server| is_same(server, other))
            .cloned()
    }

    fn before_action(&self, server: &Server) {
        if let Some(server) = self.find(server) {
            self.check(server);
        } else if self.cluster.backend().known_urls().contains(&server.url) {
            // `cluster up` sees this process. The cluster remembers the crashes that it reports.
            drop(self.cluster.crashes());
        }
    }

    /// The action may or may not have taken the server down, so this starts afresh.
    fn after_failed_action(&self, server: &Server) {
        if let Some(server) = self.find(server) {
            lock(&self.were_running).remove(&server.name);
            self.check(server);
        }
    }

    /// Adds the servers that have joined the cluster since the last call, and updates the addresses of the others.
    fn add_new_servers(&self) {
        if self.cluster.backend().kind() != BackendKind::Attached {
            return;
        }
        let control = self.cluster.control();
        let listed = control.with_timeout(LISTING_TIMEOUT, || self.cluster.servers());
        let Ok(listed) = listed else { return };

        for server in listed {
            if server.state == State::Unknown {
                self.add(server);
            }
        }
    }

    fn add(&self, server: Server) {
        lock(&self.servers).insert(server.name.clone(), server);
    }

    fn check_all(&self) {
        let servers: Vec<_> = lock(&self.servers).values().cloned().collect();
        // A probe changes nothing, and a false alarm is better than an unnoticed crash.
        let servers = self.cluster.without_foreign(servers.clone()).unwrap_or(servers);
        let environment = self.cluster.control().environment();
        environment.map_concurrently(servers, |server| self.check(server));
    }

    /// Probes a server, and notes if it is lost.
    fn check(&self, mut server: Server) {
        let is_missing = |server: &Server| server.state.is_down() && !self.cluster.is_down_on_purpose(server);
        let is_expected_down = lock(&EXPECTED_DOWN).iter().any(|other| is_same(&server, other));
        let has_to_run = lock(&self.were_running).contains(&server.name) && !is_expected_down;

        server.state = self.probe(&server, MAX_PROBE_TIMEOUT);
        if has_to_run && is_missing(&server) {
            server.state = self.probe(&server, SECOND_PROBE_TIMEOUT);
        }

        if server.state == State::Running {
            self.cluster.note_state(&server, State::Running);
        } else if is_missing(&server) && is_expected_down {
            // The announcement ends with the first watch of a test, so the others have to hear of its outcome.
            self.cluster.note_state(&server, State::Stopped);
        } else if is_missing(&server) {
            lock(&self.were_running).remove(&server.name);
            if has_to_run {
                lock(&self.lost).push(format!(
                    "{} was running and then {}, although nobody has asked for that; if the test or its harness \
                     stops it on purpose, call `server.expect_down()`",
                    server.name, server.state
                ));
            }
        }
    }

    /// Unlike [`Cluster::observe`], this accepts the response of a server that cannot show its id to us.
    fn probe(&self, server: &Server, timeout: Duration) -> State {
        let auth = self.cluster.backend().access().map(|access| access.auth);
        let may_be_user = matches!(auth, Ok(ClientAuth::Basic { .. } | ClientAuth::Token { .. }));

        let request = Request::new("GET", "/_api/version").timeout(timeout);
        let result = match self.cluster.send_to(server, request) {
            Ok(response) => Ok(response),
            Err(ClusterError::Request { source, .. }) => match source {
                // Agents and DB-servers do not show their ids to a user. One that refuses anybody else is not ours.
                HttpError::Unidentified { answer, .. } if may_be_user => Ok(*answer),
                HttpError::HostNotAllowed { .. } => self.probe_anonymously(server, timeout).unwrap_or(Err(source)),
                _ => Err(source),
            },
            Err(_) => return State::Unknown,
        };
        self.cluster.state_after(result, server).unwrap_or(State::Unknown)
    }

    /// Probes a server that scripts may not reach. A script may have registered its address, so it gets no credentials.
    /// Returns `None` if the whole run may not use the address, as under `--no-net`.
    fn probe_anonymously(&self, server: &Server, timeout: Duration) -> Option<Result<Response, HttpError>> {
        let agency = self.cluster.backend().given_agency()?;
        let address = Endpoint::parse(&server.url).ok()?;
        if !agency.may_use(&address) || agency.http().check_host(&address).is_err() {
            return None;
        }

        let options = HttpOptions {
            // It has the credentials for requests that ask for an id.
            known: Default::default(),
            ..agency.options().access.http_options()
        };
        let request = Request::new("GET", format!("{}/_api/version", server.url)).timeout(timeout);
        Some(HttpClient::new(options).and_then(|http| http.send(request, self.cluster.control())))
    }
}

/// Two handles may have different names and addresses for a server, and need not know its id.
fn is_same(server: &Server, other: &Server) -> bool {
    match (&server.id, &other.id) {
        (Some(id), Some(other_id)) => id == other_id,
        _ => server.url == other.url,
    }
}
