//! Notices attached servers that disappear, for the tests that use them.
//!
//! We cannot see how the process of another owner ends. But a server that has responded, and no longer does although
//! nobody has asked for that, has crashed or hangs. One that has a new process has crashed and been brought back. The
//! servers are probed before and after each test. A test may restart such a server before it ends, so the cluster also
//! probes it before each action.
//!
//! The `Expectations` belong to the cluster, and not to a watch. So a loss between two tests is reported by the second
//! one, whichever handle or test framework that uses.

use std::time::Duration;

use agencysh_client::ClientAuth;
use agencysh_client::http::{Endpoint, HttpClient, HttpError, HttpOptions, Request, Response};
use agencysh_model::paths;

use crate::observation::{MAX_PROBE_TIMEOUT, SECOND_PROBE_TIMEOUT};
use crate::process_identity::ProcessIdentity;
use crate::{Action, BackendKind, Cluster, ClusterError, Crash, Result, Role, Server, State};

/// The time to look for servers that have joined the cluster. Those that are known are checked in any case.
const LISTING_TIMEOUT: Duration = Duration::from_secs(10);

/// Compares the states of attached servers with what their cluster expects of them.
#[derive(Debug)]
pub struct ServerWatch {
    cluster: Cluster,
    /// The names of the servers that are not probed, because their addresses may not work from here.
    out_of_reach: Vec<String>,
}

impl ServerWatch {
    /// Starts to watch the servers of a cluster. From now on, those that respond are expected to run.
    pub fn start(cluster: &Cluster) -> Self {
        let watch = Self::of(cluster);
        watch.check_all();
        watch
    }

    /// Lets the tests on a cluster do anything to its servers, until the result is dropped. A server that is already
    /// lost is still reported by the next test that is watched.
    pub fn pause(cluster: &Cluster) -> WatchPause {
        let watch = Self::of(cluster);
        watch.cluster.check_servers(watch.expected_servers(), &[]);
        cluster.expectations().is_paused = true;
        WatchPause(watch)
    }

    fn of(cluster: &Cluster) -> Self {
        cluster.expectations().is_tested = true;
        Self {
            // The deadline of a test must not end a check, and a watch must not keep servers running.
            cluster: cluster.with_control(cluster.control().independent()).borrowed(),
            out_of_reach: Vec::new(),
        }
    }

    /// Stops probing the servers that were probed in vain. This is for a cluster whose addresses need not all work from
    /// here, where each such probe would cost its whole timeout.
    pub fn keep_responding(&mut self) {
        let servers = self.own_servers();
        let expectations = self.cluster.expectations();
        let silent = servers
            .into_iter()
            .filter(|server| expectations.state_of(server).is_none());
        self.out_of_reach = silent.map(|server| server.name).collect();
    }

    /// Returns a message for each server that has stopped responding, although nobody has asked for that or has
    /// announced it. Each loss is returned once, by one of the watches of the cluster.
    pub fn lost_servers(&self) -> Vec<String> {
        self.check_all();
        self.cluster.expectations().take_losses()
    }

    /// See [`Cluster::end_announcements`].
    pub fn end_announcements(&self) {
        self.cluster.end_announcements();
    }

    /// As [`Self::lost_servers`], followed by [`Self::end_announcements`].
    pub fn end_test(&self) -> Vec<String> {
        let lost = self.lost_servers();
        self.end_announcements();
        lost
    }

    fn check_all(&self) {
        let cluster = &self.cluster;
        if cluster.backend().kind() != BackendKind::Attached || cluster.check_owner().is_err() {
            return;
        }

        if let Ok(listed) = cluster.control().with_timeout(LISTING_TIMEOUT, || cluster.servers()) {
            let mut expectations = cluster.expectations();
            listed.iter().for_each(|server| expectations.add(server));
        }

        let (out_of_reach, in_reach): (Vec<_>, Vec<_>) = self
            .own_servers()
            .into_iter()
            .partition(|server| self.out_of_reach.contains(&server.name));
        cluster.check_servers(in_reach, &out_of_reach);
    }

    /// The servers that are expected to be alive, and whose loss only a probe would show.
    fn expected_servers(&self) -> Vec<Server> {
        let mut servers = self.cluster.expectations().servers();
        servers.retain(|server| self.cluster.needs_probe(server));
        servers
    }

    /// The servers of the record, apart from those that belong to another cluster.
    fn own_servers(&self) -> Vec<Server> {
        let servers = self.cluster.expectations().servers();
        // A probe changes nothing, and a false alarm is better than an unnoticed crash.
        self.cluster.without_foreign(servers.clone()).unwrap_or(servers)
    }
}

/// See [`ServerWatch::pause`].
#[derive(Debug)]
#[must_use]
pub struct WatchPause(ServerWatch);

/// Ends the pause as if the stops of all servers had been announced for it.
impl Drop for WatchPause {
    fn drop(&mut self) {
        let Self(watch) = self;
        watch.cluster.expectations().end_pause();
        for server in watch.expected_servers() {
            watch.cluster.expectations().announce_stop(&server);
        }
        watch.end_announcements();
    }
}

impl Cluster {
    /// The servers that have ended unasked, and that no handle of the cluster has taken so far. This leaves out those
    /// that had crashed before the cluster was first asked, since they were never seen running.
    pub fn take_new_crashes(&self) -> Vec<Crash> {
        // If `cluster up` is gone, nothing records crashes. A watch reports its servers as lost instead.
        let exits = self
            .check_owner()
            .and_then(|()| self.backend().unexpected_exits(self.control()));
        let mut crashes = exits.unwrap_or_default();
        crashes.retain(|crash| !self.backend().is_earlier_crash(crash));
        self.expectations().new_crashes(crashes)
    }

    /// Has the backend perform an action, after looking for a crash that it would hide.
    pub(crate) fn act_watched(&self, server: &Server, action: &Action) -> Result<()> {
        // A probe would prolong a suspension. If the server has died meanwhile, it will be missing afterwards.
        let is_suspended = self.expectations().state_of(server) == Some(State::Suspended);
        let ends_suspension = is_suspended && *action == Action::Resume;
        // Resuming hides no crash, only a hang. It takes seconds to prove one, and only a test would report it.
        let may_hide_loss = *action != Action::Resume || (!is_suspended && self.expectations().is_tested);
        let needs_probe = may_hide_loss && self.needs_probe(server);

        if needs_probe {
            self.check_servers(vec![server.clone()], &[]);
        }
        if let Err(error) = self.backend().act(&server.name, action, self.control()) {
            // The action may or may not have taken the server down, so this starts afresh.
            if needs_probe {
                self.expectations().forget(server);
                self.check_servers(vec![server.clone()], &[]);
            }
            return Err(error);
        }

        match action {
            Action::Kill(_) | Action::PowerOff | Action::Stop => self.expectations().expect(server, State::Stopped),
            Action::Suspend => self.expectations().expect(server, State::Suspended),
            // An owner may accept this for a server that is dead.
            Action::Resume if !ends_suspension => drop(self.observe(server.clone())),
            Action::Resume => self.expectations().expect(server, State::Running),
            Action::Restart(_) => {
                // An announcement was about the former process.
                self.expectations().end_announcement(server);
                self.expectations().forget(server);
                self.expectations().expect(server, State::Running);
                self.learn_process(server);
            }
        }
        Ok(())
    }

    /// Returns whether a server may be lost without our knowledge.
    fn needs_probe(&self, server: &Server) -> bool {
        self.backend().kind() == BackendKind::Attached && self.expectations().is_expected_alive(server)
    }

    /// Looks for a crash that a stop would hide.
    pub(crate) fn look_for_loss(&self, server: &Server) {
        if self.needs_probe(server) {
            self.check_servers(vec![server.clone()], &[]);
        }
    }

    /// Records the process of a server that has just come back, so that the same test notices its end.
    pub(crate) fn learn_process(&self, server: &Server) {
        let is_tested = self.expectations().is_tested;
        if is_tested {
            self.look_for_loss(server);
        }
    }

    /// Probes servers, and notes the results. Of those `out_of_reach`, only the agency tells anything. The deadline of
    /// the caller does not apply, since a probe that is cut short proves nothing.
    pub(crate) fn check_servers(&self, servers: Vec<Server>, out_of_reach: &[Server]) {
        let cluster = self.with_control(self.control().independent());
        let environment = cluster.control().environment();
        let checked = environment.map_concurrently(servers, |server| cluster.check_server(server));

        let mut seen: Vec<_> = checked
            .into_iter()
            .filter(|(server, _)| !server.state.is_down())
            .collect();
        seen.extend(
            out_of_reach
                .iter()
                .map(|server| (server.clone(), ProcessIdentity::default())),
        );

        let needs_agency = |(server, process): &(Server, ProcessIdentity)| {
            matches!(server.role, Role::DbServer | Role::Coordinator) && !process.is_conclusive()
        };
        let is_owner_watching = self.backend().reports_crashes();
        let is_tested = self.expectations().is_tested;
        if is_tested
            && !is_owner_watching
            && seen.iter().any(needs_agency)
            && let Some(tree) = cluster.look_up(&[paths::REGISTERED_SERVERS])
        {
            for (server, process) in seen.iter_mut().filter(|entry| needs_agency(entry)) {
                process.registration = ProcessIdentity::registration_in(&tree, server);
            }
        }
        for (server, process) in seen {
            self.expectations().note_process(&server, process);
        }
    }

    /// Probes a server and notes its state. Returns it with that state, and its process.
    fn check_server(&self, mut server: Server) -> (Server, ProcessIdentity) {
        let listed = self.as_owner_sees(&server);
        match &listed {
            Some(listed) if listed.state != State::Running => server.state = listed.state,
            _ => {
                server.state = self.probe(&server, MAX_PROBE_TIMEOUT);
                if self.expectations().is_lost(&server) {
                    server.state = self.probe(&server, SECOND_PROBE_TIMEOUT);
                }
            }
        }

        // The owner's report of a crash says more than that of a loss.
        if listed.is_some() {
            let known_pid = self.expectations().pid_of(&server);
            let crashes = self.crashes().unwrap_or_default();
            let has_crashed =
                server.state == State::Crashed || crashes.iter().any(|crash| Some(crash.pid) == known_pid);
            if has_crashed && !self.is_stop_intended(&server) {
                self.expectations().forget(&server);
            }
        }
        self.expectations().note_probe(&server);

        // Only a test would report a restart.
        let is_tested = self.expectations().is_tested;
        let process = match listed {
            Some(listed) => ProcessIdentity::of_pid(listed.pid),
            None if is_tested && server.state == State::Running => self.ask_for_process(&server),
            None => ProcessIdentity::default(),
        };
        (server, process)
    }

    /// A server with its present state and pid, if it has an owner that sees its process.
    fn as_owner_sees(&self, server: &Server) -> Option<Server> {
        if !self.backend().reports_crashes() {
            return None;
        }
        self.find(&server.name).ok()
    }

    /// Unlike [`Self::observe`], this accepts the response of a server that cannot show its id to us.
    fn probe(&self, server: &Server, timeout: Duration) -> State {
        let auth = self.backend().access().map(|access| access.auth);
        let may_be_user = matches!(auth, Ok(ClientAuth::Basic { .. } | ClientAuth::Token { .. }));

        let request = Request::new("GET", "/_api/version").timeout(timeout);
        let result = match self.send_to(server, request) {
            Ok(response) => Ok(response),
            Err(ClusterError::Request { source, .. }) => match source {
                // Agents and DB-servers do not show their ids to a user. One that refuses anybody else is not ours.
                HttpError::Unidentified { answer, .. } if may_be_user => Ok(*answer),
                HttpError::HostNotAllowed { .. } => self.probe_anonymously(server, timeout).unwrap_or(Err(source)),
                _ => Err(source),
            },
            Err(_) => return State::Unknown,
        };
        self.state_after(result, server).unwrap_or(State::Unknown)
    }

    /// Probes a server that scripts may not reach. A script may have registered its address, so it gets no credentials.
    /// Returns `None` if the address may not be used at all, as when discovery is off.
    fn probe_anonymously(&self, server: &Server, timeout: Duration) -> Option<Result<Response, HttpError>> {
        let agency = self.backend().given_agency()?;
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
        Some(HttpClient::new(options).and_then(|http| http.send(request, self.control())))
    }
}
