//! The log lines of each request, and the record that a listener receives. Headers, query and body are left out, as
//! they may hold secrets. Only the records of the agency's writes, and of its reads by tasks, have their bodies, which
//! the listener has to mask.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, SystemTime};

use agencysh_logging::LogLevel;
use agencysh_logging::queue::LogTopic;
use agencysh_model::paths::SIGN_OF_LIFE;
use agencysh_os::lock;
use agencysh_store::vpack;
use serde::Serialize;
use serde_json::Value;

use super::{Endpoint, HttpError, Request, Response, Result};
use crate::{is_read_only_request, log};
use agencysh_control::{RunControl, Task};

/// Longer paths are cut off.
const MAX_PATH_CHARS: usize = 200;

/// A larger body is not searched for an error number.
const MAX_ERROR_BODY_BYTES: usize = 64 * 1024;

/// The bodies of a request to the agency are recorded only if neither is larger than this.
const MAX_RECORDED_BODY_BYTES: usize = 64 * 1024;

/// Called at the end of each request of a run.
#[derive(Default)]
struct RequestListener(OnceLock<Box<dyn Fn(RequestRecord) + Send + Sync>>);

/// Sets the function that is called at the end of each request of a run; a second one is ignored.
pub fn set_request_listener(control: &RunControl, listener: impl Fn(RequestRecord) + Send + Sync + 'static) {
    control
        .services()
        .extension::<RequestListener>()
        .0
        .get_or_init(|| Box::new(listener));
}

/// Called with the outcome of one request.
pub type AfterRequest = Box<dyn FnOnce(RequestOutcome)>;

type BeforeRequest = Arc<dyn Fn(&Request) -> Option<AfterRequest> + Send + Sync>;

#[derive(Default)]
struct RequestObservers(Mutex<Vec<BeforeRequest>>);

/// Adds a function that is called before each request of a run, and may ask to be told its outcome. It can thus see
/// what the request changes.
pub fn add_request_observer(
    control: &RunControl,
    observer: impl Fn(&Request) -> Option<AfterRequest> + Send + Sync + 'static,
) {
    lock(&control.services().extension::<RequestObservers>().0).push(Arc::new(observer));
}

impl Request {
    /// The body, if it is JSON or VelocyPack.
    pub fn decoded_body(&self) -> Option<Value> {
        decode(&self.body)
    }

    /// Returns whether it is known to change nothing.
    pub fn is_read(&self) -> bool {
        Endpoint::split_url(&self.url).is_ok_and(|(_, target)| is_read(self, &recorded_path(target)))
    }
}

/// A request that has ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestRecord {
    /// The base URL of the server.
    pub server: String,
    /// The HTTP method.
    pub method: String,
    /// The path without the query.
    pub path: String,
    /// A hash of method, path, query and body. It is the same if the request is sent again, even to another server.
    pub fingerprint: u64,
    /// The time from its start to its end.
    pub duration: Duration,
    /// How it has ended.
    pub outcome: RequestOutcome,
    /// True if the request is known to change nothing.
    pub is_read: bool,
    /// The bodies, if the request has sent transactions to the agency, or if a task has read from there.
    pub bodies: Option<RecordedBodies>,
}

/// The bodies of a request and its response. They are decoded on demand, because most records are never read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordedBodies {
    request: Vec<u8>,
    response: Vec<u8>,
}

impl RecordedBodies {
    /// Returns `None` if the response is too large to be kept.
    fn new(request: Vec<u8>, result: &Result<Response>) -> Option<Self> {
        let response: &[u8] = match result {
            Ok(response) => &response.body,
            Err(_) => &[],
        };
        if response.len() > MAX_RECORDED_BODY_BYTES {
            return None;
        }
        Some(Self {
            request,
            response: response.to_vec(),
        })
    }

    /// The body of the request, if it is JSON or VelocyPack.
    pub fn request(&self) -> Option<Value> {
        decode(&self.request)
    }

    /// The body of the response, if there was one in JSON or VelocyPack.
    pub fn response(&self) -> Option<Value> {
        decode(&self.response)
    }
}

/// A response that the emulator's network has dropped after the server had executed the request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LostResponse {
    /// When it was dropped, on the clock of the cluster.
    pub time: SystemTime,
    /// The method of the request.
    pub method: String,
    /// The path of the request, without the query.
    pub path: String,
    /// The status of the response.
    pub status: u16,
}

/// The outcome of a request. Unless it is `NotSent` or `NotSentInTime`, the server may have executed the request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[serde(tag = "outcome", rename_all = "kebab-case")]
pub enum RequestOutcome {
    /// The server has responded.
    Response {
        /// The HTTP status.
        status: u16,
        /// ArangoDB's error number, if the body has one.
        error_num: Option<i64>,
    },
    /// The request did not reach the server, for example because the connection was refused.
    NotSent,
    /// The client's time was up before it could send the request. That need not be the fault of the server.
    NotSentInTime,
    /// The client has stopped waiting for the response.
    Timeout,
    /// The connection ended before the response was complete.
    ConnectionClosed,
    /// The response could not be used.
    InvalidResponse,
}

impl RequestOutcome {
    /// Returns whether there was no response, or one with an error status.
    pub fn is_failure(self) -> bool {
        !matches!(self, Self::Response { status: ..400, .. })
    }

    /// Returns whether a write may have had an effect. `is_batch` says that it has several transactions.
    pub fn may_have_applied(self, is_batch: bool) -> bool {
        match self {
            Self::NotSent | Self::NotSentInTime => false,
            // A server's timeout may follow the write.
            Self::Response { status: 408, .. } => true,
            // The precondition that has failed may be that of another transaction.
            Self::Response { status: 412, .. } => is_batch,
            Self::Response { status, .. } => !(300..500).contains(&status),
            _ => true,
        }
    }

    /// Returns whether there was a response, with any status.
    pub fn has_response(self) -> bool {
        matches!(self, Self::Response { .. })
    }

    /// The outcome of a request with this result.
    pub fn of(result: &Result<Response>) -> Self {
        match result {
            Ok(response) => Self::Response {
                status: response.status,
                error_num: error_number(response),
            },
            Err(error @ (HttpError::Timeout { .. } | HttpError::NoTimeLeft { .. } | HttpError::Stopped(_))) => {
                if error.may_have_arrived() {
                    Self::Timeout
                } else {
                    Self::NotSentInTime
                }
            }
            Err(error) if !error.may_have_arrived() => Self::NotSent,
            Err(HttpError::Closed { .. } | HttpError::Truncated { .. } | HttpError::Broken { .. }) => {
                Self::ConnectionClosed
            }
            Err(_) => Self::InvalidResponse,
        }
    }
}

/// Calls `send` with a request, logs it, and notifies the listener of `control` or of its recorder, if there is one.
pub(super) fn recorded(
    request: Request,
    control: &RunControl,
    send: impl FnOnce(Request) -> Result<Response>,
) -> Result<Response> {
    control.check().map_err(HttpError::Stopped)?;
    if !control.admit_request() {
        return Err(HttpError::BadRequest {
            url: request.url,
            reason: "no request is allowed here".to_owned(),
        });
    }
    control.delay_request().map_err(HttpError::Stopped)?;
    let _wait = control.services().begin_request(|| {
        let (endpoint, target) = Endpoint::split_url(&request.url).ok()?;
        // A long poll is expected to take its time.
        if recorded_path(target).ends_with("/_api/agency/poll") {
            return None;
        }
        Some(endpoint.url().to_string())
    });
    // An observer may send requests itself, so the lock is not held.
    let observers_of = |run: &RunControl| lock(&run.services().extension::<RequestObservers>().0).clone();
    let recorder = control.services().recorder();
    let mut observers = observers_of(control);
    observers.extend(recorder.iter().flat_map(observers_of));
    let callbacks: Vec<_> = observers.iter().filter_map(|observer| observer(&request)).collect();
    let send = |request| {
        let result = await_write(request, control, |request| send_and_log(request, control, send));
        for after in callbacks {
            after(RequestOutcome::of(&result));
        }
        result
    };

    let listener = recorder
        .as_ref()
        .unwrap_or(control)
        .services()
        .extension::<RequestListener>();
    let Some(listener) = listener.0.get() else {
        return send(request);
    };
    let Ok((endpoint, target)) = Endpoint::split_url(&request.url) else {
        return send(request);
    };

    // `send` consumes the request, so all that the record needs is taken from it first.
    let fingerprint = fingerprint(&request, target);
    let method = request.method.clone();
    let path = recorded_path(target);
    let is_read = is_read(&request, &path);
    let has_bodies = match path.as_str() {
        "/_api/agency/write" => !is_read,
        "/_api/agency/transact" => !is_read || Task::current().is_some(),
        "/_api/agency/read" => Task::current().is_some(),
        _ => false,
    };
    let body = if has_bodies && request.body.len() <= MAX_RECORDED_BODY_BYTES {
        Some(request.body.clone())
    } else {
        None
    };

    let start = control.environment().now();
    let result = send(request);
    listener(RequestRecord {
        server: endpoint.url(),
        method,
        path,
        fingerprint,
        duration: control.environment().since(start),
        outcome: RequestOutcome::of(&result),
        is_read,
        bodies: body.and_then(|body| RecordedBodies::new(body, &result)),
    });
    result
}

/// Calls `send`. A task that is cancelled meanwhile awaits the end of a write, which its cleanups could overtake.
fn await_write(
    request: Request,
    control: &RunControl,
    send: impl FnOnce(Request) -> Result<Response>,
) -> Result<Response> {
    if Task::current().is_none() {
        return send(request);
    }
    let subject = match Endpoint::split_url(&request.url) {
        Ok((endpoint, target)) if !is_read(&request, &recorded_path(target)) => {
            // Services other than ArangoDB may have a token in their paths, as webhooks do.
            let path = if target.starts_with("/_") { target } else { "" };
            format!("{} {}{}", request.method, endpoint.url(), recorded_path(path))
        }
        _ => return send(request),
    };

    let _shield = control.shield();
    let result = send(request);
    if result.as_ref().is_err_and(HttpError::may_have_arrived) {
        control.note_outcome(|| Some(format!("unknown outcome of {subject}")));
    }
    result
}

/// Hashes a request without its server. `target` is the path and query of its URL.
fn fingerprint(request: &Request, target: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    (&request.method, target, &request.body).hash(&mut hasher);
    hasher.finish()
}

/// Returns whether a request changes nothing. Unlike [`is_read_only_request`], it looks at the body, and is not strict
/// enough to decide on a permission.
fn is_read(request: &Request, path: &str) -> bool {
    if matches!(path, "/_api/agency/transact" | "/_api/agency/transient") {
        // A read is an array of paths, whereas a write begins with an object.
        let body = decode(&request.body).unwrap_or_default();
        return body
            .as_array()
            .is_some_and(|items| items.iter().all(|item| !item[0].is_object()));
    }

    // The entry with which a wait checks the agents.
    if path == "/_api/agency/write" && request.body.len() <= MAX_RECORDED_BODY_BYTES {
        let body = decode(&request.body).unwrap_or_default();
        return body[1].is_null() && body[0][0] == serde_json::json!({ SIGN_OF_LIFE: { "op": "delete" } });
    }

    let is_shard_lookup = path.contains("/_api/collection/") && path.ends_with("/responsibleShard");
    is_shard_lookup || is_read_only_request(&request.method, path)
}

/// Calls `send`, and logs the start of the request at trace level and its result at debug level.
fn send_and_log(
    request: Request,
    control: &RunControl,
    send: impl FnOnce(Request) -> Result<Response>,
) -> Result<Response> {
    if !log::is_enabled(control, LogTopic::HttpClient) {
        return send(request);
    }

    let subject = format!("{} {}", request.method, logged_url(&request.url));
    log::http(control, LogLevel::Trace, || {
        format!("{subject}: sending {} bytes", request.body.len())
    });

    let start = control.environment().now();
    let result = send(request);
    let seconds = control.environment().since(start).as_secs_f64();

    log::http(control, LogLevel::Debug, || match &result {
        Ok(response) => format!("{subject}: status {} after {seconds:.3} s", response.status),
        Err(error) => format!("{subject}: {} after {seconds:.3} s", error.kind()),
    });
    result
}

/// A URL without its credentials and its query.
pub(super) fn logged_url(url: &str) -> String {
    match Endpoint::split_url(url) {
        Ok((endpoint, target)) => format!("{}{}", endpoint.url(), recorded_path(target)),
        Err(_) => "an invalid URL".to_owned(),
    }
}

/// The part of a request's target that may be recorded: its path, up to a maximum length.
pub fn recorded_path(target: &str) -> String {
    let path = target.chars().take_while(|letter| !matches!(letter, '?' | '#'));
    path.take(MAX_PATH_CHARS).collect()
}

fn error_number(response: &Response) -> Option<i64> {
    if response.status < 400 || response.body.len() > MAX_ERROR_BODY_BYTES {
        return None;
    }

    decode(&response.body)?.get("errorNum")?.as_i64()
}

/// Parses a body as JSON, or else as VelocyPack, without regard to its media type.
pub(super) fn decode(body: &[u8]) -> Option<Value> {
    let json = serde_json::from_slice(body).ok();
    json.or_else(|| vpack::decode_lenient(body).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_without_time_left_is_not_blamed_on_the_connection() {
        let error = HttpError::NoTimeLeft { url: String::new() };
        assert_eq!(RequestOutcome::of(&Err(error)), RequestOutcome::NotSentInTime);
    }
}
