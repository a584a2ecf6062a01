//! The stops that a run asks for by other means than an [`Action`](crate::Action): a request, a signal or an
//! announcement. Neither such a stop nor the restart after it is a crash.
//!
//! A request or a signal excuses the end of one process, however long that takes. An announcement lasts for one test.

use std::cell::LazyCell;

use agencysh_client::http::{AfterRequest, Endpoint, Request, RequestOutcome};
use agencysh_os::foreign_process::listening_ports;
use nix::sys::signal::Signal;

use crate::{BackendKind, Cluster, Result, Server, State};

impl Cluster {
    /// Announces that a server is going to be stopped by other means than this cluster. This holds for the current
    /// test, or for the next one if none is running. A restart through this cluster ends it. It does not excuse a
    /// server that is gone already.
    ///
    /// # Errors
    /// As [`Self::find`].
    pub fn expect_down(&self, server: &str) -> Result<()> {
        let server = self.find(server)?;
        self.look_for_loss(&server);

        let mut expectations = self.expectations();
        expectations.announce_stop(&server);
        if server.state.is_alive() {
            expectations.excuse_crash(&server);
        }
        Ok(())
    }

    /// Ends the effect of [`Self::expect_down`]. The servers that are down by now may stay so.
    pub fn end_announcements(&self) {
        let announced = self.expectations().announced();
        if self.backend().kind() == BackendKind::Attached {
            self.check_servers(announced.clone(), &[]);
        }

        for server in &announced {
            let has_survived = self.backend().reports_crashes()
                && self
                    .find(&server.name)
                    .is_ok_and(|now| now.pid == server.pid && now.state.is_alive());
            let mut expectations = self.expectations();
            expectations.end_announcement(server);
            if has_survived {
                expectations.withdraw_excuse(server);
            }
        }
    }

    /// Returns whether this program has stopped a server, or has requested or announced its stop.
    pub fn is_stop_intended(&self, server: &Server) -> bool {
        self.expectations().is_stop_intended(server)
    }

    /// Looks at a request that is about to be sent. If it asks a server of this cluster to end, the result has to be
    /// called with its outcome.
    pub fn observe_request(&self, request: &Request) -> Option<AfterRequest> {
        if !matches!(request.method.as_str(), "DELETE" | "PUT") {
            return None;
        }
        let (address, target) = Endpoint::split_url(&request.url).ok()?;
        let route = target.split('?').next()?.trim_end_matches('/');
        if !route.ends_with("/_admin/shutdown") && !route.ends_with("/_admin/debug/crash") {
            return None;
        }

        let mut servers = self.current_servers();
        servers.retain(|server| {
            Endpoint::parse(&server.url).is_ok_and(|own| own.serves(&request.url) || own.is_local_alias_of(&address))
        });
        for server in &servers {
            self.look_for_loss(server);
        }

        let cluster = self.borrowed();
        Some(Box::new(move |outcome| {
            let is_refused = matches!(
                outcome,
                RequestOutcome::NotSent
                    | RequestOutcome::NotSentInTime
                    | RequestOutcome::Response { status: 300.., .. }
            );
            if !is_refused {
                servers
                    .iter()
                    .for_each(|server| cluster.expectations().request_stop(server));
            }
        }))
    }

    /// Notes a signal that is about to be sent to a process, which may be a server of this cluster. `is_fatal` says
    /// whether it usually ends one.
    pub fn observe_signal(&self, pid: i64, signal: Signal, is_fatal: bool) {
        let ports = LazyCell::new(|| listening_ports(pid));
        for server in self.current_servers() {
            let known_pid = self
                .expectations()
                .pid_of(&server)
                .or(server.process_id().map(i64::from));
            let is_recipient = match Endpoint::parse(&server.url) {
                _ if server.pid == Some(pid) || known_pid == Some(pid) => true,
                // A DB-server does not tell a user its pid.
                Ok(Endpoint::Tcp { port, .. }) if known_pid.is_none() => ports.contains(&port),
                _ => false,
            };
            if !is_recipient {
                continue;
            }
            if signal != Signal::SIGCONT {
                self.look_for_loss(&server);
            }

            let mut expectations = self.expectations();
            match (signal, expectations.state_of(&server)) {
                _ if is_fatal => expectations.request_stop(&server),
                (Signal::SIGSTOP | Signal::SIGTSTP, Some(State::Running)) => {
                    expectations.expect(&server, State::Suspended)
                }
                (Signal::SIGCONT, Some(State::Suspended)) => expectations.expect(&server, State::Running),
                _ => {}
            }
        }
    }

    /// The servers that may be alive, as far as they are known without starting one or asking the agency.
    fn current_servers(&self) -> Vec<Server> {
        if !self.backend().reports_crashes() {
            return self.expectations().servers();
        }
        if !self.backend().is_started() {
            return Vec::new();
        }

        let mut servers = self.servers().unwrap_or_default();
        servers.retain(|server| server.state.is_alive());
        servers
    }
}
