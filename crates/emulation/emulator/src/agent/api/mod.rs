//! The agent's HTTP API.
//!
//! Requests are routed here; each group of endpoints has its own file. Errors are turned into responses by
//! `web::error`.

mod config;
mod leadership;
mod legacy_peers;
mod peers;
mod state;
mod transactions;

use std::sync::{Arc, LazyLock};

use agencysh_store::ErrorCode;
use axum::body::Body;
use axum::http::Request;
use axum::response::Response;
use serde_json::json;

use super::Agent;
use super::metrics::agent_metrics;
use super::raft::network::{APPEND_ROUTE, LAST_LOG_ROUTE, PRIVATE_PREFIX, SNAPSHOT_ROUTE, VOTE_ROUTE};
use crate::ARANGODB_VERSION;
use crate::web::analyzers::built_in_analyzers;
use crate::web::async_jobs::NextHandler;
use crate::web::routes::Segments;
use crate::web::server_info::{self, MonitoredServer, ServerInfo};
use crate::web::statistics::Metric;
use crate::web::{ApiError, ApiRequest, ApiResult, Routes, async_jobs, response, service};

pub(super) use peers::is_peer;

static ROUTES: LazyLock<Routes<Agent>> = LazyLock::new(|| {
    server_info::routes()
        .merge(server_routes())
        .merge(database_routes())
        .merge(agency_routes())
        .merge(peer_routes())
        .fallback(async |_, request| {
            Err(match request.path.segments()[..] {
                ["_api", "agency" | "agency_priv", ..] => ApiError::NotFound,
                _ if request.is_for_coordinators() => ApiError::only_on_coordinators(),
                _ => request.not_implemented(),
            })
        })
});

pub(super) async fn respond(agent: Arc<Agent>, request: Request<Body>) -> Response {
    let jobs = Arc::clone(&agent.async_jobs);
    let unsupported = agent.config.unsupported.clone();
    let next: NextHandler = Box::new(|request| Box::pin(respond_authenticated(agent, request)));
    async_jobs::authenticate_and_run(jobs, unsupported, request, next).await
}

async fn respond_authenticated(agent: Arc<Agent>, request: Request<Body>) -> Response {
    let known_methods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];
    if !known_methods.contains(&request.method().as_str()) {
        return response::reject(request, ApiError::UnknownMethod);
    }

    let max_body_bytes = agent.config.limits.max_body_bytes;
    service::respond(request, max_body_bytes, |request| handle(agent, request)).await
}

async fn handle(agent: Arc<Agent>, request: ApiRequest) -> ApiResult {
    if request.database != "_system" {
        return Err(ApiError::DatabaseNotFound);
    }
    if agent.tasks.shutdown.is_cancelled() {
        return Err(ApiError::ShuttingDown);
    }
    ROUTES.respond(agent, Segments::Raw, request).await
}

/// The endpoints about the agent itself.
fn server_routes() -> Routes<Agent> {
    let mode = async |_, _| Ok(response::ok(&json!({ "error": false, "code": 200, "mode": "default" })));
    Routes::<Agent>::new()
        .delete("/_admin/shutdown", async |agent, _| Ok(shut_down(&agent)))
        .any("/_api/version", async |agent, request| {
            Ok(agent.info().version(&request))
        })
        .get_only("/_admin/status", async |agent, _| Ok(status(&agent)))
        .get_only("/_admin/server/availability", mode)
        .get_only("/_admin/server/mode", mode)
        // Only cluster members have an id.
        .get_only("/_admin/server/id", async |_, _| {
            Err(ApiError::new(ErrorCode::HttpServerError, "an agent has no server id"))
        })
}

/// The endpoints of the database `_system` that a harness reads to check that a test has left nothing behind.
fn database_routes() -> Routes<Agent> {
    let database = json!({ "id": "1", "name": "_system", "isSystem": true, "path": "none" });
    let current_database = json!({ "error": false, "code": 200, "result": database });
    let analyzers = json!({ "error": false, "code": 200, "result": built_in_analyzers() });

    constant_route("/_api/analyzer", analyzers)
        .merge(constant_route("/_api/database/current", current_database))
        .merge(constant_route("/_api/transaction", json!({ "transactions": [] })))
}

/// A route that responds to every read with the same body.
fn constant_route(path: &str, body: serde_json::Value) -> Routes<Agent> {
    // A write is valid but not implemented, so it must not get status 405.
    Routes::<Agent>::new().any(path, move |_, request| {
        let result = if request.is_read() {
            Ok(response::ok(&body))
        } else {
            Err(request.not_implemented())
        };
        std::future::ready(result)
    })
}

/// The endpoints below `/_api/agency`.
fn agency_routes() -> Routes<Agent> {
    Routes::<Agent>::new()
        .post("/_api/agency/read", transactions::read)
        .post("/_api/agency/write", transactions::write)
        .post("/_api/agency/transact", transactions::transact)
        .post("/_api/agency/transient", transactions::transient)
        .post("/_api/agency/inquire", transactions::inquire)
        .post("/_api/agency/store", state::store)
        .get_only("/_api/agency/poll", state::poll)
        .get_only("/_api/agency/state", state::state)
        .get_only("/_api/agency/stores", async |agent, _| Ok(state::stores(&agent)))
        .get_only("/_api/agency/config", config::config)
        .put("/_api/agency/config", config::config)
        .post("/_api/agency/config", config::config)
}

/// The endpoints below `/_api/agency_priv`: some carry this emulator's Raft messages, the others belong to arangod's
/// protocol.
fn peer_routes() -> Routes<Agent> {
    let path = |name: &str| format!("{PRIVATE_PREFIX}{name}");
    Routes::<Agent>::new()
        .post(&path(APPEND_ROUTE), peers::append_entries)
        .post(&path(VOTE_ROUTE), peers::request_vote)
        .get_only(&path(LAST_LOG_ROUTE), async |agent, _| peers::last_log_id(&agent))
        .post(&path(SNAPSHOT_ROUTE), peers::install_snapshot)
        .post(&path("appendEntries"), legacy_peers::append_entries)
        .post(&path("gossip"), legacy_peers::gossip)
        .post(&path("inform"), legacy_peers::inform)
        .post(&path("notifyAll"), legacy_peers::notify_all)
        .get_only(&path("activeAgents"), async |agent, _| {
            Ok(legacy_peers::active_agents(&agent))
        })
        .any(&path("requestVote"), async |agent, request| {
            Ok(legacy_peers::request_vote(&agent, &request))
        })
}

impl MonitoredServer for Agent {
    fn info(&self) -> ServerInfo<'_> {
        ServerInfo {
            role: "AGENT",
            id: &self.config.id,
            version: ARANGODB_VERSION,
            log: &self.config.log,
            statistics: &self.statistics,
            jobs: &self.async_jobs,
            failure_points: &self.failure_points,
            unsupported: &self.config.unsupported,
        }
    }

    fn metrics(&self) -> Vec<Metric> {
        agent_metrics(self)
    }
}

fn status(agent: &Agent) -> Response {
    let role = agent.role();
    let mut status = agent.info().status("in wait", false);
    status["agent"] = json!({
        "term": agent.term(),
        "id": agent.config.id,
        "endpoint": agent.endpoint(),
        "leaderId": role.leader_id(&agent.config.id),
        "leading": role.leader_term().is_some(),
    });
    response::ok(&status)
}

/// Requests the shutdown, which begins after this response.
fn shut_down(agent: &Agent) -> Response {
    log_info!("shutdown of agent {} requested", agent.config.id);
    agent.shutdown_requested.send_replace(true);
    response::ok(&json!("OK"))
}
