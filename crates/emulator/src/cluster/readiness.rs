//! Readiness checks: the members must be registered and healthy, and the system collections must exist.

use std::time::Duration;

use serde_json::Value;

use super::Result;
use super::server::Process;
use crate::coordinator::{BOOTSTRAP_PATHS, is_bootstrapped, system_collections_leader};
use agencysh_client::http::{HttpClient, HttpError, HttpOptions, Request, Response, TlsOptions};
use agencysh_client::{AgencyClient, ClientAuth, Deadline};
use agencysh_model::{MAINTENANCE, Tree};

/// Timeout of one request.
pub(super) const PROBE_TIMEOUT: Duration = Duration::from_secs(2);
const MAX_PROBE_BYTES: u64 = 1 << 20;

/// Clients for the checks.
pub(super) struct ReadinessProbe {
    http: HttpClient,
    auth: ClientAuth,
    agency: AgencyClient,
}

impl ReadinessProbe {
    pub(super) fn new(agency: AgencyClient, auth: ClientAuth, tls: TlsOptions) -> Result<Self> {
        let options = HttpOptions { timeout: PROBE_TIMEOUT, tls, ..HttpOptions::default() };
        let http = HttpClient::new(options).map_err(agencysh_client::ClientError::from)?;
        Ok(Self { http, auth, agency })
    }

    /// Reason why a member is not ready, or `None`. Sets its server id.
    pub(super) fn problem(&self, process: &mut Process) -> Option<String> {
        if process.status.server.id.is_empty() {
            process.status.server.id = match self.server_id(process) {
                Ok(Some(id)) => id,
                Ok(None) => return Some("has no server id yet".to_owned()),
                Err(error) => return Some(error.to_string()),
            };
        }
        let id = &process.status.server.id;
        let list = process.status.server.role.member_role()?.agency_list_key();
        let current = format!("/arango/Current/{list}/{id}");
        let registered = format!("/arango/Current/ServersRegistered/{id}");
        let health = format!("/arango/Supervision/Health/{id}");
        match self.agency.read(&[&current, &registered, &health, MAINTENANCE]) {
            Ok(tree) => registration_problem(&tree, [&current, &registered, &health]),
            Err(error) => Some(error.to_string()),
        }
    }

    /// Reason why these servers are still expected to create the system collections, or `None`.
    pub(super) fn bootstrap_problem(&self, processes: &[Process]) -> Option<String> {
        let tree = match self.agency.read(&BOOTSTRAP_PATHS) {
            Ok(tree) => Tree::from(tree),
            Err(error) => return Some(error.to_string()),
        };

        // a dump may have planned them on a server that does not run, and so never reports them
        let is_leader_missing = system_collections_leader(&tree).is_some_and(|leader| {
            processes.iter().all(|process| process.status.server.id != *leader)
        });
        let is_pending = !is_bootstrapped(&tree) && !is_leader_missing;
        is_pending.then(|| "the system collections do not exist yet".to_owned())
    }

    /// Returns whether the HTTP server responds.
    pub(super) fn responds(&self, process: &Process) -> bool {
        self.get(process, "/_api/version").is_ok_and(|response| response.status == 200)
    }

    /// Reboot id of a member in the agency.
    pub(super) fn reboot_id(&self, process: &Process) -> Option<i64> {
        process.status.server.role.member_role()?;
        let path = format!("Current/ServersKnown/{}/rebootId", process.status.server.id);
        self.agency.get(&path).ok().flatten().as_ref().and_then(Value::as_i64)
    }

    fn server_id(&self, process: &Process) -> Result<Option<String>, HttpError> {
        let response = self.get(process, "/_admin/server/id")?;
        let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        Ok(body.get("id").and_then(Value::as_str).map(str::to_owned))
    }

    fn get(&self, process: &Process, path: &str) -> Result<Response, HttpError> {
        let request = Request::new("GET", format!("{}{path}", process.status.server.url))
            .auth(self.auth.header().ok().flatten())
            .max_body_bytes(MAX_PROBE_BYTES);
        self.http.send(request, &Deadline::default())
    }
}

fn registration_problem(tree: &Value, [current, registered, health]: [&str; 3]) -> Option<String> {
    if tree.pointer(registered).is_none() || tree.pointer(current).is_none() {
        return Some("is not registered".to_owned());
    }
    // during maintenance the supervision does not check the health of servers
    if tree.pointer(MAINTENANCE).is_some() {
        return None;
    }
    let field = |key: &str| tree.pointer(health)?.get(key)?.as_str();
    match (field("SyncStatus"), field("Status")) {
        (Some("SERVING"), Some("GOOD")) => None,
        (None, _) => Some("is not supervised".to_owned()),
        (Some(sync), status) => Some(format!("is {sync} and {}", status.unwrap_or("UNCLEAR"))),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn s1_a_member_is_ready_when_it_is_registered_and_in_good_health() {
        let mut tree = json!({ "arango": {
            "Current": { "DBServers": { "x": "none" }, "ServersRegistered": { "x": {} } },
            "Supervision": { "Health": { "x": { "Status": "GOOD", "SyncStatus": "SERVING" } } },
        } });
        let paths = [
            "/arango/Current/DBServers/x",
            "/arango/Current/ServersRegistered/x",
            "/arango/Supervision/Health/x",
        ];
        let problem = |tree: &Value| registration_problem(tree, paths).unwrap_or_default();
        assert_eq!(problem(&tree), "");
        tree["arango"]["Supervision"]["Health"]["x"]["Status"] = json!("BAD");
        assert_eq!(problem(&tree), "is SERVING and BAD");
        tree["arango"]["Supervision"]["Health"]["x"] = json!(7);
        assert_eq!(problem(&tree), "is not supervised");
        tree["arango"]["Supervision"]["Maintenance"] = json!("on");
        assert_eq!(problem(&tree), "", "nobody will supervise it");
        tree["arango"]["Current"]["DBServers"] = json!({});
        assert_eq!(problem(&tree), "is not registered");
        assert_eq!(problem(&json!(null)), "is not registered");
    }
}
