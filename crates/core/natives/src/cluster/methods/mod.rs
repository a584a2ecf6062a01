//! Methods of `Cluster`. This file has what they share.

pub mod agent_settings;
pub mod faults;
pub mod lifecycle;
pub mod lookup;

use std::time::Duration;

use agencysh_client::http::{HttpError, Request};
use agencysh_runtime::prelude::*;
use agencysh_store::json::has_too_many_values;
use serde_json::Value;

use crate::cluster::{Cluster, Role, ServerHandle};
use crate::cluster_error;
use crate::kinds;

/// Timeout of a request to one server.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Checks the permission to control the processes of a cluster. Servers inside this process need none, and a harness
/// permits an action by providing it.
pub(super) fn require_control(run: &Run, cluster: &Cluster) -> Result<()> {
    if cluster.backend().kind().is_in_process() || cluster.backend().has_harness() {
        return Ok(());
    }
    run.require(Permission::Processes)
}

fn running_servers(cluster: &Cluster, role: Option<Role>) -> Result<Vec<ServerHandle>> {
    let mut servers = cluster.servers_for_diagnosis().map_err(cluster_error)?;
    servers.retain(|server| !server.state.is_down() && role.is_none_or(|role| server.role == role));
    Ok(servers
        .iter()
        .map(|server| ServerHandle::new(cluster, server))
        .collect())
}

/// Sends an idempotent request to a server, again if the connection breaks, and returns the JSON body of the response.
///
/// # Errors
/// `cluster.refused` for any status but 200, and `json.malformed` if the body cannot be parsed.
pub(super) fn send(server: &ServerHandle, method: &str, path: &str, body: Option<&Value>, run: &Run) -> Result<Value> {
    run.check_server_control(&Request::new(method, path))?;
    let attempt = || {
        server
            .cluster()
            .request(server.name(), method, path, body, REQUEST_TIMEOUT)
    };
    let response = match attempt() {
        Err(error)
            if matches!(
                error.kind(),
                kinds::HTTP_BROKEN | kinds::HTTP_CLOSED | kinds::HTTP_TRUNCATED
            ) =>
        {
            attempt()
        }
        response => response,
    };
    let response = response.map_err(cluster_error)?;

    if response.status != 200 {
        let name = server.name();
        let status = response.status;
        let body = String::from_utf8_lossy(&response.body);
        let message = format!("{name} responded with status {status}: {}", body.trim());
        return Err(
            NativeError::arango(kinds::CLUSTER_REFUSED, ErrorCode::Forbidden, message).with_code(status.into()),
        );
    }

    if has_too_many_values(&response.body) {
        let error = HttpError::TooManyValues { endpoint: response.url };
        return Err(NativeError::arango(
            error.kind(),
            ErrorCode::SimpleClientUnknownError,
            error.to_string(),
        ));
    }

    serde_json::from_slice(&response.body).map_err(|error| {
        let message = format!(
            "the response of {} to {method} {path} is not JSON: {error}",
            server.name()
        );
        NativeError::arango(kinds::JSON_MALFORMED, ErrorCode::MalformedJson, message)
    })
}
