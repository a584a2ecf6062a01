//! Failure points, with which tests make a server misbehave: the endpoints below `/_admin/debug`.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use agencysh_store::ErrorCode;
use percent_encoding::percent_decode_str;
use serde_json::json;

use super::server_info::MonitoredServer;
use super::{ApiError, ApiRequest, ApiResult, Routes, response};
use crate::{environment, lock};

/// The failure points that have an effect, all of them on DB-servers.
const DB_SERVER_POINTS: [&str; 9] = [
    "LogicalCollection::insert",
    "LogicalCollection::update",
    "LogicalCollection::replace",
    "LogicalCollection::remove",
    "LogicalCollection::truncate",
    "LogicalCollection::read",
    "replicateOperations::skip",
    "SynchronizeShard::disable",
    "Maintenance::doNotRemoveUnPlannedFollowers",
];

/// The failure points that are set on one server. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct FailurePoints(Arc<Mutex<BTreeSet<String>>>);

impl FailurePoints {
    pub(crate) fn is_set(&self, name: &str) -> bool {
        lock(&self.0).contains(name)
    }

    pub(crate) fn set(&self, name: &str) {
        lock(&self.0).insert(name.to_owned());
    }

    pub(crate) fn remove(&self, name: &str) {
        lock(&self.0).remove(name);
    }
}

pub(super) fn routes<S: MonitoredServer>() -> Routes<S> {
    Routes::<S>::new()
        .get("/_admin/debug/failat", async |_, _| respond_true())
        .delete("/_admin/debug/failat", async |server, _| {
            let names = lock(&server.info().failure_points.0).clone();
            for name in &names {
                remove(&*server, name);
            }
            respond_true()
        })
        .get("/_admin/debug/failat/{name}", async |server, request| {
            list(&*server, &request)
        })
        .put("/_admin/debug/failat/{name}", async |server, request| {
            set(&*server, &request)
        })
        .delete("/_admin/debug/failat/{name}", async |server, request| {
            remove(&*server, &name(&request));
            respond_true()
        })
        // The emulator has no race control, so there is none to reset.
        .delete("/_admin/debug/raceControl", async |_, _| respond_true())
        .put("/_admin/debug/crash", async |server, _| {
            log_warn!("{} crashes, as a client has requested", server.info().id);
            environment::crash().await;

            let message = "this server cannot crash without ending the program that it is a part of";
            Err(ApiError::new(ErrorCode::NotImplemented, message))
        })
}

/// Handles `GET failat/all`, which lists the failure points that are set.
fn list(server: &impl MonitoredServer, request: &ApiRequest) -> ApiResult {
    if name(request) != "all" {
        return Err(ApiError::NotFound);
    }
    Ok(response::ok(&json!(*lock(&server.info().failure_points.0))))
}

fn set(server: &impl MonitoredServer, request: &ApiRequest) -> ApiResult {
    let info = server.info();
    let name = name(request);
    // Tests often set a point on all servers, so a point for DB-servers is no problem on the other roles.
    if !DB_SERVER_POINTS.contains(&name.as_str()) {
        info.unsupported.activate(&unsupported_entry(&name));
        log_warn!(
            "the failure point {name:?} has no effect on the emulated server {}",
            info.id
        );
    }

    info.failure_points.set(&name);
    respond_true()
}

fn remove(server: &impl MonitoredServer, name: &str) {
    let info = server.info();
    info.failure_points.remove(name);
    info.unsupported.deactivate(&unsupported_entry(name));
}

fn unsupported_entry(name: &str) -> String {
    format!("the failure point {name:?}")
}

fn name(request: &ApiRequest) -> String {
    percent_decode_str(request.path_parameter("name"))
        .decode_utf8_lossy()
        .into_owned()
}

fn respond_true() -> ApiResult {
    Ok(response::ok(&json!(true)))
}
