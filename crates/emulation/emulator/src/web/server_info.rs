//! Endpoints of all servers for monitoring and about the server itself.

use std::sync::Arc;
use std::time::UNIX_EPOCH;

use axum::body::Body;
use axum::http::{HeaderValue, header};
use axum::response::Response;
use serde_json::{Map, Value as Json, json};

use super::async_jobs::{self, AsyncJobs};
use super::failure_points::{self, FailurePoints};
use super::routes::not_implemented;
use super::statistics::{Metric, ServerStatistics};
use super::{ApiRequest, ApiResult, LogControl, Routes, UnsupportedRecorder, log, response, unsupported};
use crate::environment;

/// Types of indexes that a collection may have.
const INDEX_TYPES: [&str; 11] = [
    "primary",
    "edge",
    "persistent",
    "hash",
    "skiplist",
    "ttl",
    "geo",
    "fulltext",
    "inverted",
    "zkd",
    "mdi",
];

/// Maximum size of the data in the Community Edition.
const MAX_DATA_BYTES: u64 = 100 << 30;
/// The time allowed to get below that size before the server refuses writes, and again before it shuts down.
const DATA_GRACE_SECONDS: u64 = 2 * 24 * 3600;

/// A server that has the endpoints of [`routes`].
pub(crate) trait MonitoredServer: Send + Sync + 'static {
    fn info(&self) -> ServerInfo<'_>;

    /// The metrics of its role.
    fn metrics(&self) -> Vec<Metric> {
        Vec::new()
    }
}

pub(crate) struct ServerInfo<'a> {
    /// `AGENT`, `PRIMARY` or `COORDINATOR`.
    pub(crate) role: &'static str,
    pub(crate) id: &'a str,
    pub(crate) version: &'a str,
    pub(crate) log: &'a LogControl,
    pub(crate) statistics: &'a Arc<ServerStatistics>,
    pub(crate) jobs: &'a AsyncJobs,
    pub(crate) failure_points: &'a FailurePoints,
    pub(crate) unsupported: &'a UnsupportedRecorder,
}

impl ServerInfo<'_> {
    fn job(&self, request: &ApiRequest) -> ApiResult {
        let path: Vec<&str> = request.path_parameter("rest").split_terminator('/').collect();
        async_jobs::respond(self.jobs, request, &path)
    }

    /// Handles `/_api/version`.
    pub(crate) fn version(&self, request: &ApiRequest) -> Response {
        let mut body = json!({ "server": "arango", "license": "community", "version": self.version });
        if request.flag("details", false) {
            body["details"] = json!({
                "role": self.role,
                "mode": "server",
                "host": self.id,
                "replication2-enabled": "true",
                "server-version": self.version,
                "agencysh-version": env!("CARGO_PKG_VERSION"),
            });
        }

        response::ok(&body)
    }

    /// The common part of `/_admin/status`.
    pub(crate) fn status(&self, phase: &str, read_only: bool) -> Json {
        json!({
            "server": "arango",
            "license": "community",
            "version": self.version,
            "pid": std::process::id(),
            "mode": "server",
            "operationMode": "server",
            "foxxApi": false,
            "host": self.id,
            "serverInfo": {
                "progress": { "phase": phase, "feature": "", "recoveryTick": 0 },
                "role": self.role,
                "persistedId": self.id,
                "maintenance": false,
                "readOnly": read_only,
                "writeOpsEnabled": !read_only,
            },
        })
    }
}

/// The endpoints that all servers have.
pub(crate) fn routes<S: MonitoredServer>() -> Routes<S> {
    failure_points::routes::<S>()
        .any("/_api/job", async |server, request| server.info().job(&request))
        .any("/_api/job/{*rest}", async |server, request| server.info().job(&request))
        .any("/_admin/log/level", async |server, request| {
            log::respond(server.info().log, &request).await
        })
        .any("/_admin/echo", async |_, request| ok(echo(&request)))
        .any("/_admin/time", async |_, _| {
            let now = environment::system_now().duration_since(UNIX_EPOCH).unwrap_or_default();
            ok(json!({ "error": false, "code": 200, "time": now.as_secs_f64() }))
        })
        .get("/_admin/version", async |server, request| {
            Ok(server.info().version(&request))
        })
        .get("/_admin/server/role", async |server, _| {
            ok(json!({ "error": false, "code": 200, "role": server.info().role, "mode": "default" }))
        })
        .get("/_admin/statistics", async |server, _| {
            ok(server.info().statistics.to_json())
        })
        .get("/_admin/statistics-description", async |server, _| {
            ok(server.info().statistics.descriptions())
        })
        .get("/_admin/metrics", metrics)
        .get("/_admin/metrics/v2", metrics)
        .get("/_admin/license", async |_, _| ok(license()))
        .put("/_admin/license", not_implemented)
        // The emulator has neither RocksDB nor Foxx services, so there is nothing to do.
        .put("/_admin/compact", async |_, _| ok(json!({})))
        .post("/_admin/routing/reload", async |_, _| {
            ok(json!({ "error": false, "code": 200 }))
        })
        .get("/_admin/log", async |server, request| {
            server.info().log.messages().entries_as_columns(&request)
        })
        .get("/_admin/log/entries", async |server, request| {
            server.info().log.messages().entries(&request)
        })
        .delete("/_admin/log", not_implemented)
        .delete("/_admin/log/entries", not_implemented)
        .get("/_admin/database/target-version", async |server, _| {
            let version = version_number(server.info().version).to_string();
            ok(json!({ "error": false, "code": 200, "version": version }))
        })
        .get("/_api/engine", async |_, _| ok(engine()))
}

fn ok(body: Json) -> ApiResult {
    Ok(response::ok(&body))
}

async fn metrics<S: MonitoredServer>(server: Arc<S>, request: ApiRequest) -> ApiResult {
    // Only the client knows which metric it failed to find, so it tells us. arangod ignores this parameter.
    if let Some(name) = request.parameter("missing") {
        unsupported::note(&format!("the metric {name:?}"));
    }

    let info = server.info();
    Ok(text(info.statistics.to_prometheus(info.role, server.metrics())))
}

fn engine() -> Json {
    json!({
        "name": "rocksdb",
        "supports": {
            "indexes": INDEX_TYPES,
            "aliases": { "indexes": { "skiplist": "persistent", "hash": "persistent" } },
        },
    })
}

/// Converts `3.12.7` to 31207. Each part gets two digits; a missing or invalid one counts as 0.
pub(crate) fn version_number(version: &str) -> u64 {
    let part = |index: usize| {
        let digits = version.split(['.', '-']).nth(index).unwrap_or("0");
        digits.parse::<u64>().unwrap_or(0).min(99)
    };
    part(0) * 10_000 + part(1) * 100 + part(2)
}

/// A response in the text format of Prometheus.
fn text(body: String) -> Response {
    let mut response = Response::new(Body::from(body));
    let content_type = HeaderValue::from_static("text/plain; version=0.0.4; charset=utf-8");
    response.headers_mut().insert(header::CONTENT_TYPE, content_type);
    response
}

/// The license of a Community Edition without data.
fn license() -> Json {
    json!({
        "upgrading": false,
        "diskUsage": {
            "bytesUsed": 0,
            "bytesLimit": MAX_DATA_BYTES,
            "limitReached": false,
            "secondsUntilReadOnly": DATA_GRACE_SECONDS,
            "secondsUntilShutDown": 2 * DATA_GRACE_SECONDS,
            "status": "good",
        },
    })
}

/// The request as the server has received it.
fn echo(request: &ApiRequest) -> Json {
    let headers: Map<String, Json> = request
        .headers
        .iter()
        .filter(|(name, _)| **name != header::AUTHORIZATION)
        .map(|(name, value)| (name.to_string(), Json::from(String::from_utf8_lossy(value.as_bytes()))))
        .collect();
    let query = request.query.as_deref().unwrap_or_default();
    let parameters: Map<String, Json> = url::form_urlencoded::parse(query.as_bytes())
        .map(|(name, value)| (name.into_owned(), Json::from(value.into_owned())))
        .collect();
    let body = request.body().unwrap_or_default();

    json!({
        "authorized": true,
        "user": request.user.as_deref(),
        "isAdminUser": request.user.is_none(),
        "database": request.database,
        "url": request.path.text,
        "protocol": "http",
        "headers": headers,
        "requestType": request.method.as_str(),
        "requestBody": String::from_utf8_lossy(&body),
        "parameters": parameters,
    })
}
