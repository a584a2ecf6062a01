//! Readiness checks: the members must be registered and healthy, and the system collections must exist.

use std::time::Duration;

use agencysh_client::http::{HttpClient, HttpError, HttpOptions, Request, Response};
use agencysh_client::{AgencyClient, ClientAuth};
use agencysh_control::RunControl;
use agencysh_model::bootstrap::{BOOTSTRAP_PATHS, is_bootstrapped, system_collections_leader};
use agencysh_model::{Tree, paths};
use serde_json::Value;

use super::Result;
use super::server::ServerProcess;
use crate::readiness::member_problem;
use crate::{Role, ServerAccess};

/// Timeout of one request.
pub(super) const PROBE_TIMEOUT: Duration = Duration::from_secs(2);
const MAX_PROBE_BYTES: u64 = 1 << 20;

/// Asks starting servers and their agency whether they are ready. The caller repeats a check until it passes.
pub(super) struct ReadinessProbe {
    http: HttpClient,
    auth: ClientAuth,
    /// `None` for a single server.
    agency: Option<AgencyClient>,
    /// Whether a supervision writes health records.
    is_supervised: bool,
}

impl ReadinessProbe {
    pub(super) fn new(
        agency: Option<AgencyClient>,
        is_supervised: bool,
        ServerAccess { auth, tls, .. }: ServerAccess,
    ) -> Result<Self> {
        let options = HttpOptions {
            timeout: PROBE_TIMEOUT,
            tls,
            ..HttpOptions::default()
        };
        let http = HttpClient::new(options).map_err(agencysh_client::ClientError::from)?;
        Ok(Self {
            http,
            auth,
            agency,
            is_supervised,
        })
    }

    /// Returns why a member is not ready, or `None` if it is.
    ///
    /// The agency knows a member only by its id, which is empty in a new `process`. So this first asks the server for
    /// its id, and stores it there.
    pub(super) fn problem(&self, process: &mut ServerProcess) -> Option<String> {
        if process.status.server.id.is_empty() {
            process.status.server.id = match self.server_id(process) {
                Ok(Some(id)) => id,
                Ok(None) => return Some("has no server id yet".to_owned()),
                Err(error) => return Some(error.to_string()),
            };
        }
        let server = &process.status.server;
        member_problem(self.agency.as_ref()?, server.role, &server.id, self.is_supervised)
    }

    /// Returns why the system collections are not ready, or `None` if they exist or these servers cannot create them.
    pub(super) fn bootstrap_problem(&self, processes: &[ServerProcess]) -> Option<String> {
        let tree = match self.agency.as_ref()?.read(&BOOTSTRAP_PATHS) {
            Ok(tree) => Tree::from(tree),
            Err(error) => return Some(error.to_string()),
        };

        // A dump may have planned them on a server that is not running and so will never report them.
        let is_leader_missing = system_collections_leader(&tree)
            .is_some_and(|leader| processes.iter().all(|process| process.status.server.id != leader));
        if is_bootstrapped(&tree) || is_leader_missing {
            return None;
        }
        Some("the system collections do not exist yet".to_owned())
    }

    /// Returns whether the HTTP server responds. After a restart with another secret, it rejects our credentials.
    pub(super) fn responds(&self, process: &ServerProcess) -> bool {
        self.get(process, "/_api/version")
            .is_ok_and(|response| matches!(response.status, 200 | 401))
    }

    /// Reboot id of a member in the agency.
    pub(super) fn reboot_id(&self, process: &ServerProcess) -> Option<i64> {
        if matches!(process.status.server.role, Role::Agent | Role::Single) {
            return None;
        }
        let path = paths::reboot_id(&process.status.server.id);
        let reboot_id = self.agency.as_ref()?.get(&path).ok()?;
        reboot_id?.as_i64()
    }

    fn server_id(&self, process: &ServerProcess) -> Result<Option<String>, HttpError> {
        let response = self.get(process, "/_admin/server/id")?;
        let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        Ok(body.get("id").and_then(Value::as_str).map(str::to_owned))
    }

    fn get(&self, process: &ServerProcess, path: &str) -> Result<Response, HttpError> {
        let request = Request::new("GET", format!("{}{path}", process.status.server.url))
            .auth(self.auth.header().ok().flatten())
            .max_body_bytes(MAX_PROBE_BYTES);
        self.http.send(request, &RunControl::default())
    }
}
