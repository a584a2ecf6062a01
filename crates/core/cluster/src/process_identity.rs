//! Tells the processes of an attached server apart, so that a restart shows even if the server is back already.
//!
//! The pid does not suffice, since it is always the same in a container. A reboot id proves nothing, since the
//! supervision and tests raise it too.

use std::time::Instant;

use agencysh_client::http::{Endpoint, Request};
use agencysh_model::{Tree, paths};

use crate::observation::MAX_PROBE_TIMEOUT;
use crate::{Cluster, Role, Server};

/// The uptime of a server that has no `/_admin/statistics`.
const UPTIME_METRIC: &str = "arangodb_server_statistics_server_uptime_total";

/// What is known about the process of a server. Which parts are depends on its version and on our credentials.
#[derive(Debug, Clone, Default)]
pub(crate) struct ProcessIdentity {
    pub(crate) pid: Option<i64>,
    uptime: Option<Uptime>,
    /// The time at which it has registered in the agency.
    pub(crate) registration: Option<String>,
}

/// An uptime, which was measured between two moments.
#[derive(Debug, Clone, Copy)]
struct Uptime {
    seconds: f64,
    asked_at: Instant,
    answered_at: Instant,
}

impl ProcessIdentity {
    pub(crate) fn of_pid(pid: Option<i64>) -> Self {
        Self { pid, ..Self::default() }
    }

    /// The registration of a DB-server or coordinator in a tree that has [`paths::REGISTERED_SERVERS`].
    pub(crate) fn registration_in(tree: &Tree, server: &Server) -> Option<String> {
        let entry = tree.get(paths::REGISTERED_SERVERS)?.get(server.id.as_deref()?)?;
        Some(entry.get("timestamp")?.as_str()?.to_owned())
    }

    /// Returns whether every restart would show without a look at the agency.
    pub(crate) fn is_conclusive(&self) -> bool {
        self.pid.is_some() && self.uptime.is_some()
    }

    /// Returns whether this is certainly another process than one that was seen `earlier`.
    pub(crate) fn replaces(&self, earlier: &Self) -> bool {
        let is_younger = self.uptime.zip(earlier.uptime).is_some_and(|(now, then)| {
            // The same process has run for at least as long as has passed since.
            let passed = now.asked_at.saturating_duration_since(then.answered_at);
            now.seconds < then.seconds.max(passed.as_secs_f64())
        });
        is_younger
            || differs(self.pid, earlier.pid)
            || differs(self.registration.as_ref(), earlier.registration.as_ref())
    }

    /// Adds what was seen `earlier` of the same process, but not this time.
    pub(crate) fn or(self, earlier: Self) -> Self {
        Self {
            pid: self.pid.or(earlier.pid),
            uptime: self.uptime.or(earlier.uptime),
            registration: self.registration.or(earlier.registration),
        }
    }
}

fn differs<T: PartialEq>(now: Option<T>, earlier: Option<T>) -> bool {
    now.zip(earlier).is_some_and(|(now, earlier)| now != earlier)
}

impl Cluster {
    /// Asks a server for its pid and its uptime.
    pub(crate) fn ask_for_process(&self, server: &Server) -> ProcessIdentity {
        let status = self.get_json(server, "/_admin/status").unwrap_or_default();
        let pid = status["pid"].as_i64();
        if pid.is_none() {
            return ProcessIdentity::default();
        }

        // Behind a load balancer, each request may reach another server, and only the status says which.
        if self.may_be_load_balancer(server) {
            let is_own = status["serverInfo"]["persistedId"].as_str() == server.id.as_deref();
            return ProcessIdentity::of_pid(if is_own { pid } else { None });
        }

        let clock = self.control().environment();
        let asked_at = clock.now();
        let uptime = self.ask_for_uptime(server).map(|seconds| Uptime {
            seconds,
            asked_at,
            answered_at: clock.now(),
        });
        ProcessIdentity {
            pid,
            uptime,
            registration: None,
        }
    }

    fn ask_for_uptime(&self, server: &Server) -> Option<f64> {
        let statistics = self.get_json(server, "/_admin/statistics")?;
        if let Some(seconds) = statistics["server"]["uptime"].as_f64() {
            return Some(seconds);
        }

        let request = Request::new("GET", "/_admin/metrics").timeout(MAX_PROBE_TIMEOUT);
        let response = self.send_to(server, request).ok()?;
        let metrics = String::from_utf8_lossy(&response.body);
        let uptime = crate::metric_samples(&metrics).find(|sample| sample.name == UPTIME_METRIC)?;
        Some(uptime.value)
    }

    /// Returns whether a server is a coordinator at an endpoint that the user has given.
    fn may_be_load_balancer(&self, server: &Server) -> bool {
        let Some(agency) = self.backend().given_agency() else {
            return false;
        };
        let is_given = Endpoint::parse(&server.url).is_ok_and(|address| agency.known_servers().is_given(&address));
        server.role == Role::Coordinator && !server.is_of_harness() && is_given
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_process_with_the_same_pid_is_new_if_it_is_too_young() {
        let start = Instant::now();
        let seen = |at: u64, seconds: f64| ProcessIdentity {
            pid: Some(1),
            uptime: Some(Uptime {
                seconds,
                asked_at: start + Duration::from_secs(at),
                answered_at: start + Duration::from_secs(at + 1),
            }),
            registration: None,
        };

        for (at, seconds, is_new) in [(5, 14.0, false), (5, 3.0, true), (60, 69.0, false), (60, 30.0, true)] {
            assert_eq!(seen(at, seconds).replaces(&seen(0, 10.0)), is_new, "{at} {seconds}");
        }
        assert!(ProcessIdentity::of_pid(Some(2)).replaces(&seen(0, 10.0)));
        assert!(!ProcessIdentity::default().replaces(&seen(0, 10.0)));
    }
}
