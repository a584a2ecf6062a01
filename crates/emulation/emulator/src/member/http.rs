//! HTTP server of a member. The endpoints that all members share are here; the role-specific ones are in `service`.
//!
//! A request enters at `respond`, passes through `authenticate` and `respond_authenticated`, and ends in
//! `RunningMember::handle`, which forwards or routes it.

use std::sync::{Arc, LazyLock, OnceLock};

use agencysh_client::Outcome;
use agencysh_model::{STATUS_SERVING, ServerId, Transaction, paths};
use agencysh_store::ErrorCode;
use axum::body::Body;
use axum::http::{HeaderValue, Request, header};
use axum::response::Response;
use serde_json::{Value as Json, json};
use tokio::sync::watch;
use url::form_urlencoded;

use super::forwarding::{FORWARD_TIMEOUT, forward_to_owner};
use super::headers::with_standard_headers;
use super::heartbeat::HeartbeatSender;
use super::metrics::shard_metrics;
use super::service::MemberService;
use super::{Member, MemberConfig, MemberError, MemberRole};
use crate::tasks::BackgroundTasks;
use crate::web::async_jobs::{self, AsyncJobs, NextHandler};
use crate::web::peer_client::PeerRequest;
use crate::web::routes::Segments;
use crate::web::server_info::{self, MonitoredServer, ServerInfo};
use crate::web::statistics::{Metric, ServerStatistics};
use crate::web::{ApiError, ApiRequest, ApiResult, FailurePoints, Routes, cors, response, service};

const MAX_FORWARDED_BYTES: usize = 16 << 20;

/// The endpoints of all members; other paths belong to the role.
static ROUTES: LazyLock<Routes<RunningMember>> = LazyLock::new(|| {
    server_info::routes::<RunningMember>()
        // Scripts use POST to check whether a server is up.
        .any("/_api/version", async |member, request| {
            Ok(member.info().version(&request))
        })
        .get("/_admin/shutdown", async |member, _| member.shutdown_progress())
        .delete("/_admin/shutdown", async |member, request| {
            Ok(member.shut_down(&request))
        })
        .get("/_admin/status", async |member, _| Ok(member.status()))
        .get("/_admin/server/availability", async |member, _| member.mode())
        .get("/_admin/server/mode", async |member, _| member.mode())
        .put("/_admin/server/mode", async |member, request| {
            member.set_mode(&request).await
        })
        .get("/_admin/server/id", async |member, _| {
            Ok(response::ok(&json!({ "error": false, "code": 200, "id": &*member.id })))
        })
        .fallback(async |member, request| member.registered()?.service.handle(request).await)
});

/// Effect of a graceful shutdown on the registration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ShutdownMode {
    /// The member may come back.
    KeepRegistered,
    /// Removed from the cluster, as by `remove_from_cluster=true`.
    RemoveFromCluster,
}

/// The parts of a member that exist only after its registration.
#[derive(Clone)]
pub(super) struct RegisteredMember {
    pub(super) member: Arc<Member>,
    pub(super) service: MemberService,
    pub(super) heartbeats: Arc<HeartbeatSender>,
}

/// `None` while the member is starting.
type MemberStartResult = Option<Result<(), Arc<MemberError>>>;

/// State of a member from its start on.
pub(super) struct RunningMember {
    id: ServerId,
    pub(super) config: MemberConfig,
    pub(super) started: watch::Sender<MemberStartResult>,
    /// Set after the registration.
    pub(super) registered: OnceLock<RegisteredMember>,
    /// Set once the member serves its API. For a coordinator, the system collections have to exist.
    pub(super) is_ready: watch::Sender<bool>,
    /// Set when a client requests a shutdown.
    pub(super) shutdown_requested: watch::Sender<Option<ShutdownMode>>,
    pub(super) jobs: Arc<AsyncJobs>,
    pub(super) statistics: Arc<ServerStatistics>,
    pub(super) failure_points: FailurePoints,
    pub(super) tasks: BackgroundTasks,
}

impl RunningMember {
    pub(super) fn new(id: ServerId, config: MemberConfig) -> Self {
        let tasks = BackgroundTasks::default();
        Self {
            started: watch::Sender::new(None),
            registered: OnceLock::new(),
            is_ready: watch::Sender::new(false),
            shutdown_requested: watch::Sender::new(None),
            jobs: AsyncJobs::new(&config.limits, config.authentication.as_ref(), &tasks),
            statistics: Arc::default(),
            failure_points: FailurePoints::default(),
            id,
            config,
            tasks,
        }
    }

    /// Checks the user's rights and the database, and then routes a request. A coordinator instead forwards a request
    /// that names another server in `serverId`, or that concerns a cursor or job of another coordinator.
    async fn handle(self: Arc<Self>, mut request: ApiRequest) -> ApiResult {
        if let Some(registered) = self.registered.get() {
            registered.service.authorize(&request)?;
        }

        let is_log = matches!(request.path.segments().as_slice(), ["_api", "log", ..]);
        // The handlers of `/_api/log` check the database themselves.
        if request.database != "_system" && !is_log {
            self.registered()?.service.check_database(&request.database).await?;
        }

        // The forwarded request carries a superuser token. Forwarding is therefore limited to `/_admin`, where
        // `authorize` has checked that the user may name another server.
        if let Some(server) = request.parameter("serverId")
            && matches!(request.path.segments().as_slice(), ["_admin", ..])
            && self.config.role == MemberRole::Coordinator
            && *server != *self.id
        {
            return self.forward(&request, &server).await;
        }

        if self.config.role == MemberRole::Coordinator
            && let Some(registered) = self.registered.get()
            && let Some(response) = forward_to_owner(&registered.member, &mut request).await
        {
            return response;
        }

        ROUTES.respond(self, Segments::Raw, request).await
    }

    /// Forwards a request to the server that it names, and returns that server's response.
    async fn forward(&self, request: &ApiRequest, server: &str) -> ApiResult {
        let member = &self.registered()?.member;
        let tree = member.view.tree();
        let Some(endpoint) = tree.endpoint(server) else {
            let detail = format!("server '{server}'");
            return Err(ApiError::with_detail(ErrorCode::HttpNotFound, &detail));
        };

        let query = forwarded_query(request);
        let forwarded = PeerRequest {
            method: request.method.clone(),
            endpoint,
            target: &format!("{}?{query}", request.path.text),
            header: None,
            body: request.body()?,
            timeout: FORWARD_TIMEOUT,
            max_response_bytes: MAX_FORWARDED_BYTES,
        };

        let (status, body) = member
            .peers
            .send(forwarded)
            .await
            .map_err(|error| ApiError::with_detail(ErrorCode::HttpServiceUnavailable, &error.to_string()))?;

        let mut response = response::raw_json(body.into());
        *response.status_mut() = status;
        if request.path.text.contains("/metrics") {
            let text = HeaderValue::from_static("text/plain");
            response.headers_mut().insert(header::CONTENT_TYPE, text);
        }
        Ok(response)
    }

    /// Fails while the member is starting.
    fn registered(&self) -> ApiResult<&RegisteredMember> {
        self.registered.get().ok_or_else(|| {
            let message = "the server is starting: it is not registered in the agency yet";
            ApiError::new(ErrorCode::HttpServiceUnavailable, message)
        })
    }

    /// `GET /_admin/status`. It also works before the registration, and then reports the configured agents and the
    /// reboot id 0.
    fn status(&self) -> Response {
        let member = self.registered.get().map(|registered| &registered.member);
        let agents = member.map(|member| member.agency.client.endpoints());
        let read_only = member.is_some_and(|member| is_read_only(member));
        let phase = if member.is_some() { "in wait" } else { "in start" };

        let mut status = self.info().status(phase, read_only);
        let server = &mut status["serverInfo"];
        server["state"] = json!(if member.is_some() { STATUS_SERVING } else { "STARTUP" });
        server["address"] = json!(self.config.endpoint);
        server["serverId"] = json!(&*self.id);
        server["rebootId"] = json!(member.map_or(0, |member| member.reboot_id()));

        let endpoints = agents.as_ref().unwrap_or(&self.config.agency);
        status["agency"] = json!({ "agencyComm": { "endpoints": endpoints } });
        response::ok(&status)
    }

    fn mode(&self) -> ApiResult {
        let read_only = is_read_only(&self.registered()?.member);
        let mode = if read_only { "readonly" } else { "default" };
        Ok(response::ok(&json!({ "error": false, "code": 200, "mode": mode })))
    }

    /// Makes the cluster read-only, or writable again.
    async fn set_mode(&self, request: &ApiRequest) -> ApiResult {
        let mode = request.value().await?.map(Json::from).unwrap_or_default()["mode"].clone();
        let read_only = match mode.as_str() {
            Some("readonly") => true,
            Some("default") => false,
            _ => {
                let message = "'mode' must be \"default\" or \"readonly\"";
                return Err(ApiError::invalid_request(message));
            }
        };

        let member = &self.registered()?.member;
        let transaction = Transaction::new().set(paths::READ_ONLY, read_only);
        let written = member.agency.write(transaction).await;
        match written.map_err(|error| ApiError::internal(error.to_string()))? {
            Outcome::Applied { index } => member.view.catch_up(index).await,
            _ => return Err(ApiError::internal("the agency rejected the transaction")),
        }
        Ok(response::ok(&json!({ "error": false, "code": 200, "mode": mode })))
    }

    /// Returns the progress of a soft shutdown, which only coordinators support.
    fn shutdown_progress(&self) -> ApiResult {
        if self.config.role != MemberRole::Coordinator {
            return Err(ApiError::MethodNotSupported);
        }

        let jobs = self.jobs.counts();
        Ok(response::ok(&json!({
            "softShutdownOngoing": false,
            "AQLcursors": 0,
            "transactions": 0,
            "pendingJobs": jobs.pending,
            "doneJobs": jobs.done,
            "pregelConductors": 0,
            "lowPrioOngoingRequests": 0,
            "lowPrioQueuedRequests": 0,
            "allClear": jobs.pending + jobs.done == 0,
        })))
    }

    /// Requests the shutdown, which begins after this response.
    fn shut_down(&self, request: &ApiRequest) -> Response {
        let leave = request.flag("remove_from_cluster", false);
        log_info!("shutdown of {} requested leave={leave:?}", self.id);
        let mode = if leave {
            ShutdownMode::RemoveFromCluster
        } else {
            ShutdownMode::KeepRegistered
        };
        self.shutdown_requested.send_replace(Some(mode));
        response::ok(&Json::from("OK"))
    }
}

impl MonitoredServer for RunningMember {
    fn info(&self) -> ServerInfo<'_> {
        ServerInfo {
            role: self.config.role.api_name(),
            id: &self.id,
            version: &self.config.version,
            log: &self.config.log,
            statistics: &self.statistics,
            jobs: &self.jobs,
            failure_points: &self.failure_points,
            unsupported: &self.config.unsupported,
        }
    }

    fn metrics(&self) -> Vec<Metric> {
        let Some(RegisteredMember {
            member,
            service,
            heartbeats,
        }) = self.registered.get()
        else {
            return Vec::new();
        };

        let mut metrics = vec![Metric {
            name: "arangodb_heartbeat_failures_total",
            help: "Failed heartbeats",
            value: heartbeats.failures() as f64,
        }];
        if let MemberService::DbServer(server) = service {
            metrics.push(server.dropped_followers_metric());
            metrics.extend(shard_metrics(&member.view.tree(), &member.id));
        }
        metrics
    }
}

/// The query of a request without `serverId`, so that the receiver does not forward it again.
fn forwarded_query(request: &ApiRequest) -> String {
    let pairs = form_urlencoded::parse(request.query.as_deref().unwrap_or_default().as_bytes());
    form_urlencoded::Serializer::new(String::new())
        .extend_pairs(pairs.filter(|(name, _)| name != "serverId"))
        .finish()
}

/// Handles a request to `member`.
pub(super) async fn respond(member: Arc<RunningMember>, request: Request<Body>) -> Response {
    match member.config.role {
        MemberRole::Coordinator => with_standard_headers(request, |request| authenticate(member, request)).await,
        MemberRole::DbServer => authenticate(member, request).await,
    }
}

/// Wraps `respond_authenticated` in the layers for CORS, authentication and async jobs.
async fn authenticate(member: Arc<RunningMember>, request: Request<Body>) -> Response {
    let jobs = Arc::clone(&member.jobs);
    let unsupported = member.config.unsupported.clone();
    let next: NextHandler = Box::new(|request| Box::pin(respond_authenticated(member, request)));
    cors::allow_origin(request, |request| {
        async_jobs::authenticate_and_run(jobs, unsupported, request, next)
    })
    .await
}

async fn respond_authenticated(member: Arc<RunningMember>, request: Request<Body>) -> Response {
    let max_body_bytes = member.config.limits.max_body_bytes;
    service::respond(request, max_body_bytes, |request| member.handle(request)).await
}

fn is_read_only(member: &Member) -> bool {
    member.view.tree().is_read_only()
}
