//! Serves the page, its data as JSON, and changes to that data as server-sent events.
//!
//! All routes are read-only, but they expose the agency's tree, so each request passes `guard`. On a loopback address
//! it checks the `Host` header to prevent DNS rebinding. On any other address it requires a random token in the URL.

use std::convert::Infallible;
use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use axum::Router;
use axum::extract::{Query, Request, State};
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HOST, REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::sse::{Event, KeepAlive, Sse};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;
use futures_util::stream::{Stream, unfold};
use serde::{Deserialize, Serialize};
use tokio::runtime::Runtime;

use super::feed::{Feed, Update};
use super::model::PageModel;
use super::page::HtmlPage;

/// A running server; ends when it is dropped.
#[derive(Debug)]
pub struct WebServer {
    _runtime: Runtime,
    access: AccessPolicy,
}

/// Decides which requests are answered.
#[derive(Debug, Clone)]
struct AccessPolicy {
    address: SocketAddr,
    /// Required in the address, unless only this machine can connect.
    token: Option<String>,
}

struct ServerState {
    feed: Arc<Feed>,
    page: HtmlPage,
}

impl WebServer {
    /// Serves the page of a feed. If other machines can connect, requests need the token in [`url`](Self::url).
    ///
    /// # Errors
    /// The listener cannot be used.
    pub fn start(listener: TcpListener, feed: Arc<Feed>) -> io::Result<Self> {
        let address = listener.local_addr()?;
        let is_local = address.ip().is_loopback();
        let token = if is_local {
            None
        } else {
            Some(uuid::Uuid::new_v4().simple().to_string())
        };
        let access = AccessPolicy { address, token };

        let router = Router::new()
            .route("/", get(page))
            .route("/timeline", get(timeline))
            .route("/overview", get(overview))
            .route("/details", get(details))
            .route("/history", get(history))
            .route("/updates", get(updates))
            .with_state(Arc::new(ServerState {
                feed,
                page: HtmlPage::new(),
            }))
            .layer(from_fn_with_state(access.clone(), guard));

        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .thread_name("agencysh-ui")
            .enable_all()
            .build()?;
        listener.set_nonblocking(true)?;
        let listener = {
            // Registering a socket needs the context of a runtime.
            let _context = runtime.enter();
            tokio::net::TcpListener::from_std(listener)?
        };
        runtime.spawn(async move { axum::serve(listener, router).await });

        Ok(Self {
            _runtime: runtime,
            access,
        })
    }

    /// Address of the page.
    pub fn url(&self) -> String {
        let address = self.access.address;
        match &self.access.token {
            Some(token) => format!("http://{address}/?token={token}"),
            None => format!("http://{address}/"),
        }
    }
}

#[derive(Deserialize)]
struct TokenQuery {
    token: Option<String>,
}

/// Rejects requests from foreign pages, whose host name can resolve to this machine, and requests without the token.
async fn guard(State(access): State<AccessPolicy>, request: Request, next: Next) -> Response {
    let is_allowed = match &access.token {
        Some(token) => {
            Query::<TokenQuery>::try_from_uri(request.uri()).is_ok_and(|query| query.token.as_ref() == Some(token))
        }
        None => request.headers().get(HOST).is_some_and(is_this_machine),
    };

    let mut response = if is_allowed {
        next.run(request).await
    } else {
        let problem = "forbidden: open the address that agencysh ui has printed\n";
        (StatusCode::FORBIDDEN, problem).into_response()
    };

    let headers = response.headers_mut();
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("no-referrer"));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert("cross-origin-resource-policy", HeaderValue::from_static("same-origin"));
    response
}

/// Returns whether a `Host` header names this machine. The port can differ behind a tunnel.
fn is_this_machine(host: &HeaderValue) -> bool {
    let host = host.to_str().unwrap_or_default();
    let name = match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => name,
        _ => host,
    };
    ["localhost", "127.0.0.1", "[::1]"].contains(&name)
}

async fn page(State(state): State<Arc<ServerState>>) -> Response {
    // Browsers ignore `frame-ancestors` in a `<meta>` element, so it is not part of the page's own policy.
    let policy = format!("{}; frame-ancestors 'none'", state.page.policy);
    ([(CONTENT_SECURITY_POLICY, policy)], Html(state.page.html.clone())).into_response()
}

#[derive(Deserialize)]
struct ReportQuery {
    /// A log index; without it, the latest state.
    at: Option<u64>,
}

async fn timeline(State(state): State<Arc<ServerState>>) -> Response {
    document(&state, |model| serde_json::to_vec(&model.timeline())).await
}

async fn overview(State(state): State<Arc<ServerState>>, Query(moment): Query<ReportQuery>) -> Response {
    document(&state, move |model| {
        serde_json::to_vec(&model.report_at(moment.at).summary())
    })
    .await
}

async fn details(State(state): State<Arc<ServerState>>, Query(moment): Query<ReportQuery>) -> Response {
    document(&state, move |model| {
        serde_json::to_vec(&model.report_at(moment.at).details())
    })
    .await
}

async fn history(State(state): State<Arc<ServerState>>) -> Response {
    document(&state, |model| serde_json::to_vec(&model.history)).await
}

/// Responds with a part of the model as JSON. A large tree or a diagnosis takes a while, and gets its own thread.
async fn document(
    state: &ServerState,
    write: impl FnOnce(&PageModel) -> serde_json::Result<Vec<u8>> + Send + 'static,
) -> Response {
    let feed = Arc::clone(&state.feed);
    match tokio::task::spawn_blocking(move || write(&feed.model())).await {
        Ok(Ok(text)) => ([(CONTENT_TYPE, "application/json")], text).into_response(),
        _ => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}

#[derive(Deserialize)]
struct UpdatesQuery {
    /// Log index of the browser's tree.
    #[serde(default)]
    after: u64,
}

/// Changes after a log index. A browser that connects again sends the last index that it has received.
async fn updates(
    State(state): State<Arc<ServerState>>,
    Query(position): Query<UpdatesQuery>,
    headers: HeaderMap,
) -> Sse<impl Stream<Item = Result<Event, Infallible>>> {
    let received = headers
        .get("last-event-id")
        .and_then(|id| id.to_str().ok()?.parse().ok());
    let subscription = state.feed.subscribe(received.unwrap_or(position.after));
    let stream = unfold((state, subscription), async |(state, mut subscription)| {
        let update = state.feed.next(&mut subscription).await?;
        Some((Ok(event(&update)), (state, subscription)))
    });
    Sse::new(stream).keep_alive(KeepAlive::default())
}

/// Encodes an update. Only log entries have an id, which a browser sends back as `Last-Event-ID` when it reconnects.
fn event(update: &Update) -> Event {
    match update {
        Update::Entries(entries) => {
            let last = entries.last().map_or(0, |entry| entry.index);
            Event::default()
                .event("entries")
                .id(last.to_string())
                .data(json(entries))
        }
        Update::Events(events) => Event::default().event("events").data(json(events)),
        Update::Diagnosis(number) => Event::default().event("diagnosis").data(json(number)),
        Update::Outage(gap) => Event::default().event("outage").data(json(gap)),
        // Browsers drop an event without data.
        Update::Reload => Event::default().event("reload").data("null"),
    }
}

fn json(value: &impl Serialize) -> String {
    // This never fails, because all keys in the updates are strings.
    serde_json::to_string(value).unwrap_or_default()
}
