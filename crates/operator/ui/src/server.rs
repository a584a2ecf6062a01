//! Serves the page, and its data and the changes to that data as JSON.
//!
//! The page polls for changes, and no response is held open: a browser has only six connections for all its tabs.
//!
//! All routes are read-only, but they expose the agency's tree, so each request passes `guard`. On a loopback address
//! it checks the `Host` header to prevent DNS rebinding. On any other address it requires a random token in the URL.

use std::io;
use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use axum::Router;
use axum::extract::{Query, Request, State};
use axum::http::header::{
    CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HOST, REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderValue, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{Html, IntoResponse, Response};
use axum::routing::get;
use serde::Deserialize;
use tokio::runtime::Runtime;

use super::feed::Feed;
use super::model::{PageModel, PagePosition};
use super::page::HtmlPage;

/// The response header with the id of the model that the data is from.
const MODEL_HEADER: &str = "x-agencysh-model";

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

async fn updates(State(state): State<Arc<ServerState>>, Query(position): Query<PagePosition>) -> Response {
    document(&state, move |model| serde_json::to_vec(&model.update_since(&position))).await
}

/// Responds with a part of the model as JSON. A large tree or a diagnosis takes a while, and gets its own thread.
async fn document(
    state: &ServerState,
    write: impl FnOnce(&PageModel) -> serde_json::Result<Vec<u8>> + Send + 'static,
) -> Response {
    let feed = Arc::clone(&state.feed);
    let written = tokio::task::spawn_blocking(move || {
        let model = feed.model();
        write(&model).map(|text| (model.id.to_string(), text))
    });

    match written.await {
        Ok(Ok((id, text))) => ([(CONTENT_TYPE, "application/json")], [(MODEL_HEADER, id)], text).into_response(),
        _ => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}
