//! Tells a file's own faults and maintenance from those of others, on servers that the runner has not started.
//!
//! Whichever function a test calls, its change ends in a request or in an action on a server. So this module looks at
//! each request of the run. Around one that may change the maintenance, it reads the keys, because a coordinator does
//! not say what it has written. The requests of other processes are not seen, so their changes count as foreign.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, OnceLock};

use agencysh_client::AgencyClient;
use agencysh_client::http::{AfterRequest, Endpoint, Request, add_request_observer};
use agencysh_cluster::{BackendKind, Cluster, Server};
use agencysh_model::paths;
use agencysh_natives::activity::DisturbedServers;
use agencysh_os::lock;
use agencysh_store::overlap;
use serde_json::Value;

use crate::cluster_checks::PROBE_TIMEOUT;
use crate::healing::{MAINTENANCE_PATHS, MaintenanceKeys, read_maintenance};
use crate::test_host::TestHost;

/// What one file has done to running servers.
pub(crate) struct OwnChanges {
    agency: Option<AgencyClient>,
    disturbed: Arc<DisturbedServers>,
    /// For each key, its value before the file's latest series of changes, and then the result of each of them. A
    /// change by another client ends the series.
    maintenance: Mutex<BTreeMap<String, Vec<Option<Value>>>>,
    failure_points: Mutex<BTreeSet<String>>,
    /// The URLs of the servers that a failure point may have ended.
    endangered: Mutex<BTreeSet<String>>,
}

#[derive(Default)]
struct OwnChangesSlot(OnceLock<Arc<OwnChanges>>);

impl OwnChanges {
    /// Starts to record what the scripts of a host do.
    pub(crate) fn observe(host: &TestHost) {
        let context = host.context();
        let changes = Arc::new(Self {
            agency: host.probe_agency(PROBE_TIMEOUT),
            disturbed: context.control.services().extension(),
            maintenance: Mutex::default(),
            failure_points: Mutex::default(),
            endangered: Mutex::default(),
        });
        context.extension::<OwnChangesSlot>().0.get_or_init(|| changes.clone());
        add_request_observer(&context.control, move |request| changes.before_request(request));
    }

    /// Returns `None` for servers that the runner has started, on which all changes are the file's.
    pub(crate) fn of(host: &TestHost) -> Option<Arc<Self>> {
        host.context().extension::<OwnChangesSlot>().0.get().cloned()
    }

    /// Returns whether the file may be the reason why a server is down.
    pub(crate) fn has_disturbed(&self, cluster: &Cluster, server: &Server) -> bool {
        // The embedding program lends its servers to the run, so one that goes down counts as the test's doing.
        cluster.backend().has_harness()
            || cluster.backend().kind() != BackendKind::Attached
            || self.disturbed.contains(server)
            || cluster.is_stop_intended(server)
            || lock(&self.endangered).contains(&server.url)
    }

    pub(crate) fn has_set_failure_point(&self, point: &str) -> bool {
        lock(&self.failure_points).contains(point)
    }

    /// Returns the value that a key had before the file changed it to `now`, which is `now` if it has not done so.
    /// If the key has had the value `before` in between, the changes up to then stay.
    pub(crate) fn undone(&self, path: &str, now: Option<&Value>, before: Option<&Value>) -> Option<Value> {
        let series = lock(&self.maintenance).get(path).cloned().unwrap_or_default();
        if series.last().is_none_or(|last| last.as_ref() != now) {
            return now.cloned();
        }

        let has_had_before = series.iter().any(|value| value.as_ref() == before);
        if has_had_before {
            before.cloned()
        } else {
            series[0].clone()
        }
    }

    /// Records that this run has changed a key.
    pub(crate) fn note_change(&self, path: &str, old: Option<&Value>, new: Option<&Value>) {
        let mut maintenance = lock(&self.maintenance);
        let series = maintenance.entry(path.to_owned()).or_default();
        if series.last().is_none_or(|last| last.as_ref() != old) {
            *series = vec![old.cloned()];
        }
        series.push(new.cloned());
    }

    fn before_request(self: &Arc<Self>, request: &Request) -> Option<AfterRequest> {
        let (endpoint, target) = Endpoint::split_url(&request.url).ok()?;
        let path = target.split('?').next()?;

        if request.method == "PUT"
            && let Some((_, point)) = path.split_once("/_admin/debug/failat/")
        {
            let point = percent_encoding::percent_decode_str(point).decode_utf8_lossy();
            lock(&self.failure_points).insert(point.into_owned());
            lock(&self.endangered).insert(endpoint.url());
        }

        let written = written_maintenance(request, path);
        if written.is_empty() {
            return None;
        }
        let old = read_maintenance(self.agency.as_ref()?).ok()?;
        let changes = Arc::clone(self);
        let is_batch = true;
        Some(Box::new(move |outcome| {
            if outcome.may_have_applied(is_batch) {
                changes.note_differences(&written, &old);
            }
        }))
    }

    /// Records the keys at or below the `written` paths that differ from `old` now.
    fn note_differences(&self, written: &[String], old: &MaintenanceKeys) {
        let Some(Ok(new)) = self.agency.as_ref().map(read_maintenance) else {
            return;
        };
        let keys: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
        for key in keys {
            if old.get(key) != new.get(key) && written.iter().any(|path| overlap(path, key)) {
                self.note_change(key, old.get(key), new.get(key));
            }
        }
    }
}

/// Returns the paths at which a request may change the maintenance. `path` is that of its URL.
fn written_maintenance(request: &Request, path: &str) -> Vec<String> {
    if request.method == "PUT"
        && let Some((_, server)) = path.split_once("/_admin/cluster/maintenance")
    {
        return vec![match server.trim_matches('/') {
            "" => paths::MAINTENANCE.to_owned(),
            id if id.starts_with("PRMR-") => paths::target_server_maintenance(id),
            _short_name => paths::TARGET_SERVER_MAINTENANCE.to_owned(),
        }];
    }
    if !path.ends_with("/_api/agency/write") && !path.ends_with("/_api/agency/transact") {
        return Vec::new();
    }

    let body = request.decoded_body().unwrap_or_default();
    let transactions = body.as_array().into_iter().flatten();
    let operations = transactions.filter_map(|transaction| transaction[0].as_object());
    let is_maintenance = |path: &&String| MAINTENANCE_PATHS.iter().any(|key| overlap(path, key));
    operations
        .flat_map(|operations| operations.keys())
        .filter(is_maintenance)
        .cloned()
        .collect()
}
