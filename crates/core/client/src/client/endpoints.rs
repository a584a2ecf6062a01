//! Endpoints of the agents, the likely leader first, and what earlier operations have found there.
//!
//! The order of the list says where a client looks for the leader: `promote` moves an endpoint to the front, and
//! `rotate` moves one that has failed to the back. Failures are also collected across operations. Once every endpoint
//! has failed, a *round* is over, and discovery tries the other members of the agency (the *pool*).

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use agencysh_os::lock;

use super::silence::Leadership;
use crate::http::Endpoint;

/// Maximum number of endpoints that were not configured.
const MAX_LEARNT_ENDPOINTS: usize = 16;

/// After this time, the pool is read again before the next request.
const MAX_POOL_AGE: Duration = Duration::from_secs(60);

/// The endpoints of one agency; never empty.
#[derive(Debug)]
pub(super) struct Endpoints {
    /// The configured endpoints, and the learnt addresses at which an agent has responded.
    list: Mutex<Vec<Endpoint>>,
    configured: Vec<Endpoint>,
    /// The endpoints whose last attempt has failed, each with the time that its operation had taken by then.
    failed: Mutex<HashMap<Endpoint, Duration>>,
    /// The coordinator through which the tree was last read.
    coordinator: Mutex<Option<Endpoint>>,
    /// The leader with the highest term that has sent its configuration.
    leadership: Mutex<Option<Leadership>>,
    /// When the pool was last read. This is shared with forks.
    pool_read_at: Arc<Mutex<Option<Instant>>>,
    /// Whether the last listing of the servers got no health report from the coordinator. This is shared too.
    pub(super) lacks_report: Arc<Mutex<bool>>,
    /// The last answer of `AgencyClient::is_standalone`. This is shared too.
    pub(super) is_standalone: Arc<Mutex<Option<bool>>>,
}

impl Endpoints {
    pub(super) fn new(mut configured: Vec<Endpoint>) -> Self {
        let mut known = HashSet::new();
        configured.retain(|endpoint| known.insert(endpoint.clone()));
        Self {
            list: Mutex::new(configured.clone()),
            configured,
            failed: Mutex::default(),
            coordinator: Mutex::default(),
            leadership: Mutex::default(),
            pool_read_at: Arc::default(),
            lacks_report: Arc::default(),
            is_standalone: Arc::default(),
        }
    }

    /// Returns a copy that has a likely leader of its own.
    pub(super) fn fork(&self) -> Self {
        Self {
            list: Mutex::new(self.all()),
            configured: self.configured.clone(),
            failed: Mutex::new(lock(&self.failed).clone()),
            coordinator: Mutex::new(lock(&self.coordinator).clone()),
            leadership: Mutex::new(self.latest_leadership()),
            pool_read_at: Arc::clone(&self.pool_read_at),
            lacks_report: Arc::clone(&self.lacks_report),
            is_standalone: Arc::clone(&self.is_standalone),
        }
    }

    pub(super) fn record_leadership(&self, claim: Leadership) {
        let mut latest = lock(&self.leadership);
        if latest.as_ref().is_none_or(|latest| latest.term < claim.term) {
            *latest = Some(claim);
        }
    }

    pub(super) fn latest_leadership(&self) -> Option<Leadership> {
        lock(&self.leadership).clone()
    }

    pub(super) fn record_success(&self, endpoint: &Endpoint) {
        lock(&self.failed).remove(endpoint);
    }

    /// Counts `endpoint` as failed in this round. `waited` is the time that the operation has taken so far.
    pub(super) fn record_failure(&self, endpoint: &Endpoint, waited: Duration) {
        if self.contains(endpoint) {
            lock(&self.failed).insert(endpoint.clone(), waited);
        }
    }

    /// If every endpoint has failed, begins a new round, and returns the longest time that an operation has waited.
    pub(super) fn take_failed_round(&self) -> Option<Duration> {
        let mut failed = lock(&self.failed);
        if !lock(&self.list).iter().all(|endpoint| failed.contains_key(endpoint)) {
            return None;
        }
        std::mem::take(&mut *failed).into_values().max()
    }

    pub(super) fn set_coordinator(&self, endpoint: Option<Endpoint>) {
        *lock(&self.coordinator) = endpoint;
    }

    pub(super) fn is_coordinator(&self, endpoint: &Endpoint) -> bool {
        lock(&self.coordinator).as_ref() == Some(endpoint)
    }

    /// Records that a server has been asked for the members of the agency.
    pub(super) fn record_pool_read(&self, now: Instant) {
        *lock(&self.pool_read_at) = Some(now);
    }

    pub(super) fn is_pool_stale(&self, now: Instant) -> bool {
        let read_at = *lock(&self.pool_read_at);
        read_at.is_none_or(|read_at| now.saturating_duration_since(read_at) >= MAX_POOL_AGE)
    }

    pub(super) fn contains(&self, endpoint: &Endpoint) -> bool {
        lock(&self.list).contains(endpoint)
    }

    pub(super) fn is_configured(&self, endpoint: &Endpoint) -> bool {
        self.configured.contains(endpoint)
    }

    /// Removes an endpoint unless it is configured.
    pub(super) fn forget(&self, endpoint: &Endpoint) {
        if !self.is_configured(endpoint) {
            lock(&self.list).retain(|known| known != endpoint);
        }
    }

    /// The likely leader.
    pub(super) fn current(&self) -> Endpoint {
        lock(&self.list)
            .first()
            .expect("a client has at least one endpoint")
            .clone()
    }

    /// All of them, the likely leader first.
    pub(super) fn all(&self) -> Vec<Endpoint> {
        lock(&self.list).clone()
    }

    /// Moves `failed` to the end if it is still first: several threads may report the same failure.
    pub(super) fn rotate(&self, failed: &Endpoint) {
        let mut list = lock(&self.list);
        if list.first() == Some(failed) {
            list.rotate_left(1);
        }
    }

    /// Moves or adds `leader` to the front. Removes the oldest learnt endpoint if their number exceeds
    /// [`MAX_LEARNT_ENDPOINTS`].
    pub(super) fn promote(&self, leader: Endpoint) {
        let mut list = lock(&self.list);
        list.retain(|known| *known != leader);

        let is_full = list.len() >= self.configured.len() + MAX_LEARNT_ENDPOINTS;
        if is_full
            && !self.configured.contains(&leader)
            && let Some(oldest) = list.iter().rposition(|known| !self.configured.contains(known))
        {
            list.remove(oldest);
        }

        list.insert(0, leader);
    }

    /// The known endpoint with the scheme, host and port of `location`. If only one endpoint has that port, loopback
    /// names are equivalent, and `location` may lack the path prefix, which agents do not know.
    pub(super) fn find(&self, location: &Endpoint) -> Option<Endpoint> {
        let list = lock(&self.list);
        if let Some(known) = list.iter().find(|known| *known == location) {
            return Some(known.clone());
        }
        let Endpoint::Tcp {
            host,
            port,
            tls,
            prefix,
            ..
        } = location
        else {
            return None;
        };

        // There is no exact match. Another spelling, such as `localhost` for `127.0.0.1`, counts only if it is
        // unambiguous.
        let same_port: Vec<&Endpoint> = list
            .iter()
            .filter(|known| matches!(known, Endpoint::Tcp { port: known_port, .. } if known_port == port))
            .filter(|known| prefix.is_empty() || matches!(known, Endpoint::Tcp { prefix: own, .. } if own == prefix))
            .collect();
        let [
            known @ Endpoint::Tcp {
                host: known_host,
                tls: known_tls,
                ..
            },
        ] = same_port[..]
        else {
            return None;
        };
        let are_both_loopback = is_loopback(known_host) && is_loopback(host);
        let is_same_host = known_host == host || are_both_loopback;
        if !is_same_host || known_tls != tls {
            return None;
        }
        Some(known.clone())
    }
}

fn is_loopback(host: &str) -> bool {
    ["localhost", "127.0.0.1", "[::1]"].contains(&host)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn endpoint(port: u16) -> Endpoint {
        Endpoint::parse(&format!("tcp://h:{port}")).unwrap()
    }

    #[test]
    fn a_failure_rotates_once_however_often_it_is_reported() {
        let endpoints = Endpoints::new(vec![endpoint(1), endpoint(2), endpoint(1)]);
        assert_eq!(endpoints.all().len(), 2);
        endpoints.rotate(&endpoint(1));
        endpoints.rotate(&endpoint(1));
        assert_eq!(endpoints.current(), endpoint(2));
    }

    #[test]
    fn a_leader_that_was_unknown_is_learnt() {
        let endpoints = Endpoints::new(vec![endpoint(1)]);
        endpoints.promote(endpoint(9));
        assert_eq!(endpoints.all(), [endpoint(9), endpoint(1)]);
    }

    #[test]
    fn configured_endpoints_are_never_removed_however_many_are_learnt() {
        let endpoints = Endpoints::new(vec![endpoint(1), endpoint(2)]);
        for port in 3..1000 {
            endpoints.promote(endpoint(port));
        }
        let all = endpoints.all();
        assert_eq!(all.len(), 2 + MAX_LEARNT_ENDPOINTS);
        assert!(all.contains(&endpoint(1)) && all.contains(&endpoint(2)));
        assert_eq!(all[0], endpoint(999));
    }

    /// Spec: M21
    #[test]
    fn locations_are_compared_by_scheme_host_and_port() {
        let known = |list: &[&str], location: &str| {
            let list = list.iter().map(|text| Endpoint::parse(text).unwrap()).collect();
            Endpoints::new(list)
                .find(&Endpoint::parse(location).unwrap())
                .map(|endpoint| endpoint.url())
        };

        assert_eq!(known(&["tcp://h:40010"], "http://h:4001"), None);
        assert_eq!(known(&["tcp://h:4001"], "http://h:40010"), None);
        assert_eq!(known(&["tcp://h:4001"], "https://h:4001"), None);
        assert_eq!(known(&["tcp://h:1/a"], "http://h:1").unwrap(), "http://h:1/a");
        assert_eq!(known(&["tcp://h:1/a"], "http://h:1/b"), None);
        assert_eq!(known(&["tcp://a.b:1"], "http://axb:1"), None);
        assert_eq!(known(&["tcp://[2001:db8::1]:1"], "http://[2001:db8::2]:1"), None);
        assert_eq!(known(&["tcp://h:4001"], "http://h:4001").unwrap(), "http://h:4001");

        for name in ["http://localhost:1", "http://127.0.0.1:1", "http://[::1]:1"] {
            assert_eq!(known(&["tcp://127.0.0.1:1"], name).unwrap(), "http://127.0.0.1:1");
            assert_eq!(known(&["tcp://h:1"], name), None, "{name}");
        }

        assert_eq!(known(&["tcp://127.0.0.1:1", "tcp://h:1"], "http://localhost:1"), None);
        assert_eq!(known(&["ssl://127.0.0.1:1"], "http://localhost:1"), None);
    }
}
