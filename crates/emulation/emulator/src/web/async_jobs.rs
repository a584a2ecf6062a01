//! Async jobs: requests with the header `x-arango-async`, and `/_api/job`.
//!
//! Such a request gets status 202 at once and runs in the background. With the value `true`, its response is dropped.
//! With `store`, the client gets a job id, and the response stays in the `JobTable` until it is fetched or deleted,
//! expires, or has to make room for newer ones.
//!
//! Ordinary requests pass through this file too: `authenticate_and_run` authenticates a request before it decides how
//! to run it, because only authenticated clients may start jobs, and a job belongs to its user.

use std::any::Any;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::{Arc, Mutex, OnceLock};
use std::task::Poll;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use axum::body::{Body, Bytes};
use axum::http::{self, HeaderName, HeaderValue, Request, StatusCode};
use axum::response::Response;
use http_body_util::BodyExt;
use serde_json::json;
use tokio::sync::Semaphore;
use tokio::task::AbortHandle;

use super::auth::{self, AccessRights};
use super::service::{ASYNC_HEADER, AuthenticatedUser};
use super::unsupported::{RequestEntries, UnsupportedRecorder};
use super::{
    ApiError, ApiRequest, ApiResult, BoxFuture, JwtSecrets, ResponseFormat, ServerLimits, TrackedConnection,
    UserDirectory, body, response,
};
use crate::tasks::BackgroundTasks;
use crate::{environment, lock};

static ASYNC_ID_HEADER: HeaderName = HeaderName::from_static("x-arango-async-id");

/// Maximum time between two checks for expired results.
const MAX_CLEANUP_INTERVAL: Duration = Duration::from_secs(60);
/// Number of ids in a list of jobs, unless the request has a `count`.
const DEFAULT_LIST_LENGTH: usize = 100;

/// Response extension that is dropped when the response is ready, or stored as the result of a job.
#[derive(Clone)]
pub(crate) struct ResponseGuard {
    _guard: Arc<dyn Any + Send + Sync>,
}

impl ResponseGuard {
    pub(crate) fn new(guard: impl Any + Send + Sync) -> Self {
        Self {
            _guard: Arc::new(guard),
        }
    }
}

#[derive(Debug, Default)]
struct JobTable {
    last_id: u64,
    jobs: BTreeMap<u64, AsyncJob>,
    /// The users that have started jobs; absent for jobs of superusers.
    owners: BTreeMap<u64, Arc<str>>,
    /// Number of jobs that are `Done`.
    results: usize,
    /// Total size of their response bodies.
    result_bytes: usize,
}

impl JobTable {
    fn insert(&mut self) -> u64 {
        self.last_id += 1;
        self.jobs.insert(self.last_id, AsyncJob::Running(None));
        self.last_id
    }

    /// Records the task that runs a job, unless the job has finished or been cancelled in the meantime.
    fn attach_task(&mut self, id: u64, task: AbortHandle) {
        if let Some(AsyncJob::Running(handle)) = self.jobs.get_mut(&id) {
            *handle = Some(task);
        }
    }

    /// Stores the result of a job, unless it was cancelled. Drops the oldest results beyond the limits,
    /// but never this one.
    fn finish(&mut self, id: u64, result: http::Response<Bytes>, limits: &ServerLimits) {
        let Some(job @ AsyncJob::Running(_)) = self.jobs.get_mut(&id) else {
            return;
        };

        self.results += 1;
        self.result_bytes += result.body().len();
        *job = AsyncJob::Done {
            result: Box::new(result),
            since: environment::system_now(),
        };

        while self.results > limits.max_job_results || self.result_bytes > limits.max_job_result_bytes {
            let oldest = self
                .jobs
                .iter()
                .find(|(candidate, job)| **candidate != id && job.is_done());
            let Some((&oldest, _)) = oldest else { return };
            self.remove(oldest);
        }
    }

    fn remove(&mut self, id: u64) -> Option<AsyncJob> {
        self.owners.remove(&id);
        let job = self.jobs.remove(&id);
        if let Some(AsyncJob::Done { result, .. }) = &job {
            self.results -= 1;
            self.result_bytes -= result.body().len();
        }
        job
    }

    /// Returns whether a user may access a job. Superusers, who have no name, may access all jobs.
    fn is_visible(&self, id: u64, user: Option<&Arc<str>>) -> bool {
        user.is_none() || self.owners.get(&id) == user
    }

    /// Removes the expired results that a user may access.
    fn remove_done(&mut self, user: Option<&Arc<str>>, expired: impl Fn(SystemTime) -> bool) {
        let done = self.jobs.iter().filter_map(|(id, job)| match job {
            AsyncJob::Done { since, .. } if expired(*since) && self.is_visible(*id, user) => Some(*id),
            _ => None,
        });
        for id in done.collect::<Vec<u64>>() {
            self.remove(id);
        }
    }
}

#[derive(Debug)]
enum AsyncJob {
    /// Without a handle until the job has a task of its own.
    Running(Option<AbortHandle>),
    Done {
        result: Box<http::Response<Bytes>>,
        since: SystemTime,
    },
}

impl AsyncJob {
    fn is_done(&self) -> bool {
        matches!(self, Self::Done { .. })
    }
}

pub(crate) struct JobCounts {
    pub(crate) pending: usize,
    /// Jobs whose result is stored.
    pub(crate) done: usize,
}

/// Async jobs of one server and their stored results.
#[derive(Debug)]
pub(crate) struct AsyncJobs {
    limits: ServerLimits,
    /// `None` if every request is allowed.
    authentication: Option<JwtSecrets>,
    /// Set if the server has users.
    users: OnceLock<Arc<dyn UserDirectory>>,
    table: Mutex<JobTable>,
    /// Each running job holds one permit, which enforces `max_jobs`.
    permits: Arc<Semaphore>,
    tasks: BackgroundTasks,
}

impl AsyncJobs {
    pub(crate) fn new(
        limits: &ServerLimits,
        authentication: Option<&JwtSecrets>,
        tasks: &BackgroundTasks,
    ) -> Arc<Self> {
        let jobs = Arc::new(Self {
            limits: limits.clone(),
            authentication: authentication.cloned(),
            users: OnceLock::new(),
            table: Mutex::default(),
            permits: Arc::new(Semaphore::new(limits.max_jobs.min(Semaphore::MAX_PERMITS))),
            tasks: tasks.clone(),
        });
        tasks.spawn(jobs.clone().remove_expired_results());
        jobs
    }

    pub(crate) fn counts(&self) -> JobCounts {
        let table = lock(&self.table);
        JobCounts {
            pending: table.jobs.len() - table.results,
            done: table.results,
        }
    }

    /// Makes all future job ids greater than this one.
    pub(crate) fn skip_ids_to(&self, id: u64) {
        let mut table = lock(&self.table);
        table.last_id = table.last_id.max(id);
    }

    /// Allows users to authenticate.
    pub(crate) fn set_users(&self, users: Arc<dyn UserDirectory>) {
        // The users are set once, when the server is registered.
        let _ = self.users.set(users);
    }

    /// Registers a job whose result will be stored, and returns its id.
    fn register(&self, user: Option<Arc<str>>) -> u64 {
        let mut table = lock(&self.table);
        let id = table.insert();
        if let Some(user) = user {
            table.owners.insert(id, user);
        }
        id
    }

    async fn store_result(&self, id: u64, mut response: Response) {
        let guard = response.extensions_mut().remove::<ResponseGuard>();
        let (head, body) = response.into_parts();
        let body = match body.collect().await {
            Ok(collected) => collected.to_bytes(),
            Err(_) => Bytes::new(),
        };
        lock(&self.table).finish(id, http::Response::from_parts(head, body), &self.limits);

        // Drop the guard only now: writers that wait for a poll expect its result to be available.
        drop(guard);
    }

    /// Drops results that were not fetched in time.
    async fn remove_expired_results(self: Arc<Self>) {
        let lifetime = self.limits.job_result_lifetime;
        loop {
            tokio::time::sleep(lifetime.min(MAX_CLEANUP_INTERVAL)).await;
            let superuser = None;
            lock(&self.table).remove_done(superuser, |since| since + lifetime < environment::system_now());
        }
    }
}

/// Handles an authenticated request.
pub(crate) type NextHandler = Box<dyn FnOnce(Request<Body>) -> BoxFuture<'static, Response> + Send>;

/// Middleware that authenticates a request and runs it, at once or as an async job.
pub(crate) async fn authenticate_and_run(
    jobs: Arc<AsyncJobs>,
    unsupported: UnsupportedRecorder,
    request: Request<Body>,
    next: NextHandler,
) -> Response {
    let format = ResponseFormat::requested(&request);
    let (mut head, body) = request.into_parts();
    let users = jobs.users.get().map(|users| &**users);
    let access = auth::authenticate(jobs.authentication.as_ref(), users, &head);
    let connection = head.extensions.remove::<Arc<TrackedConnection>>();
    if let Ok(AccessRights::User(user)) = &access {
        head.extensions.insert(AuthenticatedUser(Arc::clone(user)));
    }

    let request = Request::from_parts(head, body);
    // The futures of the rare cases are boxed, because their size would slow every request down.
    match access {
        Ok(AccessRights::Superuser | AccessRights::User(_)) => {
            if let Some(connection) = connection {
                connection.set_authenticated();
            }
        }
        // A public request is never async: the result could not be fetched without a token.
        Ok(AccessRights::Public) => {
            return match Box::pin(body::limit_public_request(request, users.is_some())).await {
                Ok(request) => respond_now(next, request).await,
                Err(error) => format.encode(Err(error)),
            };
        }
        Err(error) => return format.encode(Err(error)),
    }

    let entries = RequestEntries::new(unsupported);
    let next = Arc::clone(&entries).around(next);
    let store_result = match request.headers().get(&ASYNC_HEADER).map(HeaderValue::as_bytes) {
        Some(b"store") => true,
        Some(b"true") => false,
        _ => return respond_now(next, request).await,
    };
    let accepted = Box::pin(start_job(jobs, request, next, store_result)).await;
    // The client may never fetch the result, so this response reports the unsupported features that are known so far.
    entries.with_header(format.encode(accepted))
}

/// Runs a request that is not an async job.
async fn respond_now(next: NextHandler, request: Request<Body>) -> Response {
    let mut response = next(request).await;
    response.extensions_mut().remove::<ResponseGuard>();
    response
}

/// Starts an async job, and responds with status 202.
async fn start_job(jobs: Arc<AsyncJobs>, request: Request<Body>, next: NextHandler, store_result: bool) -> ApiResult {
    let permit = jobs
        .permits
        .clone()
        .try_acquire_owned()
        .map_err(|_| ApiError::QueueFull)?;

    let request = buffer_body(request, &jobs.limits).await?;

    let user = request
        .extensions()
        .get::<AuthenticatedUser>()
        .map(|AuthenticatedUser(name)| Arc::clone(name));
    let id = if store_result { Some(jobs.register(user)) } else { None };

    let owner = jobs.clone();
    let job: BoxFuture<'static, ()> = Box::pin(async move {
        let format = ResponseFormat::requested(&request);
        let response = tokio::time::timeout(owner.limits.job_timeout, next(request)).await;
        let response = response.unwrap_or_else(|_| format.encode(Err(ApiError::JobTimeout)));
        if let Some(id) = id {
            owner.store_result(id, response).await;
        }
        // This moves the permit into the future, so that the job counts as running until it ends or is cancelled.
        drop(permit);
    });

    let mut response = response::empty(StatusCode::ACCEPTED);
    if let Some(job) = poll_once(job).await {
        let task = jobs.tasks.spawn(job);
        if let Some(id) = id {
            lock(&jobs.table).attach_task(id, task);
        }
    }

    if let Some(id) = id {
        response.headers_mut().insert(&ASYNC_ID_HEADER, HeaderValue::from(id));
    }
    Ok(response)
}

/// Reads the body of a job's request into memory, because the connection continues with the next request.
async fn buffer_body(request: Request<Body>, limits: &ServerLimits) -> ApiResult<Request<Body>> {
    let (head, body) = request.into_parts();
    let body = match body::receive(&head.headers, body, limits.max_body_bytes).await {
        // The handler rejects the request, and the client gets that as the result.
        Err(ApiError::UnsupportedEncoding { .. }) => Bytes::new(),
        received => received?,
    };
    Ok(Request::from_parts(head, Body::from(body)))
}

/// Runs a job until it has to wait; `None` if it is finished.
///
/// This matters for a long poll of the agency: it is registered before its client gets the job id, so no later write
/// of this client can precede it.
async fn poll_once(mut job: BoxFuture<'static, ()>) -> Option<BoxFuture<'static, ()>> {
    let first = poll_fn(|context| Poll::Ready(job.as_mut().poll(context))).await;
    match first {
        Poll::Pending => Some(job),
        Poll::Ready(()) => None,
    }
}

/// Handles the endpoints below `/_api/job`.
pub(crate) fn respond(jobs: &AsyncJobs, request: &ApiRequest, path: &[&str]) -> ApiResult {
    let mut table = lock(&jobs.table);
    let user = request.user.as_ref();
    if let [id, ..] = path
        && let Ok(id) = id.parse()
        && !table.is_visible(id, user)
    {
        return Err(ApiError::NotFound);
    }

    match (request.method.as_str(), path) {
        ("GET", [list @ ("done" | "pending")]) => Ok(list_ids(&table, list, request)),
        ("GET", [id]) => match table.jobs.get(&id.parse().map_err(|_| ApiError::BadParameter)?) {
            Some(AsyncJob::Running(_)) => Ok(response::empty(StatusCode::NO_CONTENT)),
            Some(AsyncJob::Done { .. }) => Ok(response::empty(StatusCode::OK)),
            None => Err(ApiError::NotFound),
        },
        ("PUT", [id]) => fetch_result(&mut table, parse_id(id)?),
        ("DELETE", ["all"]) => {
            table.remove_done(user, |_| true);
            acknowledge()
        }
        ("DELETE", ["expired"]) => {
            let stamp = request.parameter("stamp").and_then(|text| text.parse::<f64>().ok());
            let stamp = stamp.ok_or(ApiError::BadParameter)?;
            table.remove_done(user, |since| unix_seconds(since) < stamp);
            acknowledge()
        }
        ("PUT", [id, "cancel"]) | ("DELETE", [id]) => {
            match table.remove(parse_id(id)?) {
                Some(AsyncJob::Running(Some(task))) => task.abort(),
                Some(_) => {}
                None => return Err(ApiError::NotFound),
            }
            acknowledge()
        }
        ("GET" | "PUT" | "DELETE", _) => Err(ApiError::BadParameter),
        _ => Err(ApiError::MethodNotSupported),
    }
}

/// Parses a job id. A string that is not a number matches no job.
fn parse_id(id: &str) -> ApiResult<u64> {
    id.parse().map_err(|_| ApiError::NotFound)
}

fn acknowledge() -> ApiResult {
    Ok(response::ok(&json!({ "result": true })))
}

/// Whole seconds since 1970.
fn unix_seconds(at: SystemTime) -> f64 {
    at.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs() as f64
}

/// Responds with the result of a job and removes it; with status 204 while the job runs.
fn fetch_result(table: &mut JobTable, id: u64) -> ApiResult {
    if let Some(AsyncJob::Running(_)) = table.jobs.get(&id) {
        return Ok(response::empty(StatusCode::NO_CONTENT));
    }
    let Some(AsyncJob::Done { result, .. }) = table.remove(id) else {
        return Err(ApiError::NotFound);
    };

    let mut response = result.map(Body::from);
    response.headers_mut().insert(&ASYNC_ID_HEADER, HeaderValue::from(id));
    Ok(response)
}

fn list_ids(table: &JobTable, list: &str, request: &ApiRequest) -> Response {
    let count = request.parameter("count").and_then(|text| text.parse().ok());
    let wants_done = list == "done";
    let user = request.user.as_ref();

    let ids: Vec<String> = table
        .jobs
        .iter()
        .filter(|(id, job)| job.is_done() == wants_done && table.is_visible(**id, user))
        .take(count.unwrap_or(DEFAULT_LIST_LENGTH))
        .map(|(id, _)| id.to_string())
        .collect();
    response::json(StatusCode::OK, &json!(ids))
}

#[cfg(test)]
mod tests {
    use super::*;

    const MAX_RESULTS: usize = 100;
    const MAX_RESULT_BYTES: usize = 1 << 20;

    fn finish(table: &mut JobTable, id: u64, bytes: usize) {
        let limits = ServerLimits {
            max_job_results: MAX_RESULTS,
            max_job_result_bytes: MAX_RESULT_BYTES,
            ..ServerLimits::default()
        };
        table.finish(id, http::Response::new(Bytes::from(vec![0; bytes])), &limits);
    }

    fn ids(table: &JobTable) -> Vec<u64> {
        table.jobs.keys().copied().collect()
    }

    #[test]
    fn results_that_are_not_fetched_are_dropped_beyond_the_limits() {
        let mut table = JobTable::default();
        let running = table.insert();
        for _ in 0..MAX_RESULTS + 10 {
            let id = table.insert();
            finish(&mut table, id, 1);
        }

        assert_eq!(ids(&table).len(), MAX_RESULTS + 1);
        assert_eq!(ids(&table)[..2], [running, 12]);

        let large = table.insert();
        finish(&mut table, large, MAX_RESULT_BYTES + 1);
        assert_eq!(ids(&table), [running, large]);

        table.remove_done(None, |_| true);
        assert_eq!((table.results, table.result_bytes), (0, 0));
    }

    #[test]
    fn users_access_only_their_own_jobs() {
        let mut table = JobTable::default();
        let other = table.insert();
        let own = table.insert();
        let (a, b): (Arc<str>, Arc<str>) = ("a".into(), "b".into());
        table.owners.insert(own, Arc::clone(&a));
        finish(&mut table, other, 1);
        finish(&mut table, own, 1);
        assert!(table.is_visible(own, Some(&a)) && !table.is_visible(other, Some(&a)));
        assert!(!table.is_visible(own, Some(&b)) && table.is_visible(own, None));

        table.remove_done(Some(&b), |_| true);
        assert_eq!(ids(&table), [other, own]);
        table.remove_done(Some(&a), |_| true);
        assert_eq!(ids(&table), [other]);
    }

    #[test]
    fn the_result_of_a_cancelled_job_is_not_stored() {
        let mut table = JobTable::default();
        let id = table.insert();
        table.remove(id);
        finish(&mut table, id, 1);
        assert_eq!((ids(&table).len(), table.results), (0, 0));
    }
}
