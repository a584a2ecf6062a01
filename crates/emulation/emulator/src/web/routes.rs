//! Routing of API requests with an axum [`Router`].
//!
//! Routing comes after authentication, async jobs and the normalization of the path, which apply to unknown paths as
//! well.
//!
//! By then the request has been parsed into an `ApiRequest`, so axum is only used to select the handler. It gets a
//! stand-in request with the method and the normalized path, which carries the server and the real request as an
//! extension. `ErasedHandler` takes them out again, and adds the path parameters that axum has matched.

use std::any::Any;
use std::borrow::Cow;
use std::marker::PhantomData;
use std::sync::Arc;

use axum::Router;
use axum::body::Body;
use axum::extract::{FromRequestParts, RawPathParams, Request};
use axum::handler::Handler;
use axum::http::header;
use axum::response::Response;
use axum::routing::{MethodFilter, any, on};
use hyper::service::Service;
use hyper_util::service::TowerToHyperService;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, PercentEncode, utf8_percent_encode};

use super::{ApiError, ApiRequest, ApiResult, BoxFuture, RequestPath};

/// Characters that are percent-encoded in a path segment; the paths of routes must not contain them.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'_').remove(b'-').remove(b'.').remove(b'~');

/// Percent-encodes one segment of a path.
pub(crate) fn encode_segment(segment: &str) -> PercentEncode<'_> {
    utf8_percent_encode(segment, ENCODED)
}

/// The routes of a server of type `S`, in axum's path syntax.
///
/// A known path with another method gets status 405. The server is passed with each request, so
/// that one table serves all servers of a process.
pub(crate) struct Routes<S> {
    router: Router,
    server: PhantomData<fn(S)>,
}

/// The future of a request handler.
pub(crate) trait ApiFuture: Future<Output = ApiResult> + Send + 'static {}

impl<F: Future<Output = ApiResult> + Send + 'static> ApiFuture for F {}

/// Defines the functions that add a route for one method.
macro_rules! method_routes {
    ($($name:ident => $method:ident),*) => {$(
        #[doc = concat!("Adds a route for `", stringify!($method), "`.")]
        pub(crate) fn $name<F: ApiFuture>(
            self,
            path: &str,
            handler: impl Fn(Arc<S>, ApiRequest) -> F + Send + Sync + 'static,
        ) -> Self {
            self.on(MethodFilter::$method, path, ErasedHandler::new(handler))
        }
    )*};
}

impl<S: Send + Sync + 'static> Routes<S> {
    pub(crate) fn new() -> Self {
        Self {
            router: Router::new(),
            server: PhantomData,
        }
    }

    // `get` handles HEAD as well
    method_routes!(get => GET, post => POST, put => PUT, patch => PATCH, delete => DELETE);

    /// As [`Self::get`], but HEAD gets status 405.
    pub(crate) fn get_only<F: ApiFuture>(
        self,
        path: &str,
        handler: impl Fn(Arc<S>, ApiRequest) -> F + Send + Sync + 'static,
    ) -> Self {
        let head = ErasedHandler::new(method_not_supported::<S>);
        self.get(path, handler).on(MethodFilter::HEAD, path, head)
    }

    fn on(mut self, method: MethodFilter, path: &str, endpoint: ErasedHandler) -> Self {
        self.router = self.router.route(path, on(method, endpoint));
        self
    }

    /// Adds a route for all methods.
    pub(crate) fn any<F: ApiFuture>(
        mut self,
        path: &str,
        handler: impl Fn(Arc<S>, ApiRequest) -> F + Send + Sync + 'static,
    ) -> Self {
        self.router = self.router.route(path, any(ErasedHandler::new(handler)));
        self
    }

    /// Sets the handler for unsupported methods of the paths that have been added so far.
    pub(crate) fn other_methods<F: ApiFuture>(
        mut self,
        handler: impl Fn(Arc<S>, ApiRequest) -> F + Send + Sync + 'static,
    ) -> Self {
        self.router = self.router.method_not_allowed_fallback(ErasedHandler::new(handler));
        self
    }

    pub(crate) fn merge(mut self, other: Self) -> Self {
        self.router = self.router.merge(other.router);
        self
    }

    /// Completes the table with the handler for unknown paths.
    pub(crate) fn fallback<F: ApiFuture>(
        self,
        handler: impl Fn(Arc<S>, ApiRequest) -> F + Send + Sync + 'static,
    ) -> Self {
        let mut routes = self.other_methods(method_not_supported);
        // `with_state` converts the handlers to services once, instead of for each request
        routes.router = routes.router.fallback(ErasedHandler::new(handler)).with_state(());
        routes
    }

    /// Calls the handler for the path of the request. The response is not encoded yet.
    pub(crate) async fn respond(&self, server: Arc<S>, segments: Segments, request: ApiRequest) -> ApiResult {
        call(&self.router, segments, RoutedRequest { server, request }).await
    }
}

/// Which form of the path segments is matched, and passed as path parameters.
#[derive(Clone, Copy)]
pub(crate) enum Segments {
    /// As received.
    Raw,
    /// Percent-decoded.
    Decoded,
}

/// The path that the router matches. Each segment is percent-encoded, which axum undoes for path parameters.
fn router_path(path: &RequestPath, segments: Segments) -> String {
    let segments: Vec<Cow<'_, str>> = match segments {
        Segments::Raw => path.segments().into_iter().map(Cow::Borrowed).collect(),
        Segments::Decoded => path.decoded_segments(),
    };

    let mut uri = String::with_capacity(path.text.len());
    for segment in &segments {
        uri.push('/');
        uri.extend(encode_segment(segment));
    }
    if uri.is_empty() {
        uri.push('/');
    }
    uri
}

/// Sends the stand-in request through the router.
async fn call(router: &Router, segments: Segments, routed: RoutedRequest) -> ApiResult {
    let ApiRequest { method, path, .. } = &routed.request;
    let uri = router_path(path, segments);
    let Ok(mut request) = Request::builder().method(method).uri(uri).body(Body::empty()) else {
        // The path is too long after encoding.
        return Err(routed.request.not_implemented());
    };

    request.extensions_mut().insert(routed);
    let Ok(mut response) = TowerToHyperService::new(router.clone()).call(request).await;

    // axum adds these headers: the length changes with the encoding, and `arangod` does not list the allowed methods.
    response.headers_mut().remove(header::CONTENT_LENGTH);
    if !response.status().is_success() {
        response.headers_mut().remove(header::ALLOW);
    }
    Ok(response)
}

type AnyServer = Arc<dyn Any + Send + Sync>;

/// Request extension: the arguments of the handler.
#[derive(Clone)]
struct RoutedRequest {
    server: AnyServer,
    request: ApiRequest,
}

/// A type-erased handler. axum's generic code is compiled once for this type, instead of once for each endpoint.
#[derive(Clone)]
struct ErasedHandler(Arc<dyn Fn(RoutedRequest) -> Option<BoxFuture<'static, ApiResult>> + Send + Sync>);

impl ErasedHandler {
    fn new<S: Send + Sync + 'static, F: ApiFuture>(
        handler: impl Fn(Arc<S>, ApiRequest) -> F + Send + Sync + 'static,
    ) -> Self {
        Self(Arc::new(move |routed| {
            let server = routed.server.downcast().ok()?;
            Some(Box::pin(handler(server, routed.request)))
        }))
    }

    /// Calls the handler; `None` if the request lacks its arguments.
    async fn respond(self, request: Request) -> Option<ApiResult> {
        let (mut head, _) = request.into_parts();
        let mut routed = head.extensions.remove::<RoutedRequest>()?;
        if let Ok(parameters) = RawPathParams::from_request_parts(&mut head, &()).await {
            let parameters = parameters.iter().map(|(name, value)| (name.into(), value.into()));
            routed.request.path_parameters = parameters.collect();
        }
        Some(self.0(routed)?.await)
    }
}

impl Handler<(), ()> for ErasedHandler {
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, (): ()) -> Self::Future {
        Box::pin(async move {
            // `Routes::respond` always passes the arguments
            let result = self
                .respond(request)
                .await
                .unwrap_or(Err(ApiError::InternalWithoutBody));
            result.unwrap_or_else(ApiError::into_response)
        })
    }
}

/// The handler for a method that ArangoDB supports on a path, but the emulator does not.
pub(crate) async fn not_implemented<S>(_: Arc<S>, request: ApiRequest) -> ApiResult {
    Err(request.not_implemented())
}

async fn method_not_supported<S>(_: Arc<S>, _: ApiRequest) -> ApiResult {
    Err(ApiError::MethodNotSupported)
}

#[cfg(test)]
mod tests {
    use axum::body::Bytes;

    use super::*;
    use crate::web::response;

    /// The status of the response, whose headers must be those of the handler, and its body.
    async fn send(method: &str, path: &str, segments: Segments) -> (u16, Bytes) {
        let routes = Routes::<&str>::new()
            .get("/a/{name}", async |server, request| {
                let body = format!("{server} {}", request.path_parameter("name"));
                Ok(response::raw_json(body.into()))
            })
            .get_only("/b", async |_, _| Ok(response::raw_json(Vec::new())))
            .fallback(async |_, _| Err(ApiError::NotFound));
        let request = ApiRequest::for_test(method, path, Bytes::new());
        let response = routes.respond(Arc::new("server"), segments, request).await.unwrap();
        assert!(response.headers().keys().all(|name| name == header::CONTENT_TYPE));

        let status = response.status().as_u16();
        let body = axum::body::to_bytes(response.into_body(), usize::MAX).await.unwrap();
        (status, body)
    }

    #[tokio::test]
    async fn path_parameters_are_decoded_once_or_not_at_all() {
        for (path, segments, body) in [
            ("//a//x/", Segments::Raw, "server x"),
            ("/a/x%2Fy", Segments::Raw, "server x%2Fy"),
            ("/%61/x%2Fy", Segments::Decoded, "server x/y"),
            ("/a/%252F{*}", Segments::Decoded, "server %2F{*}"),
            ("/a/%ff", Segments::Decoded, "server \u{fffd}"),
        ] {
            assert_eq!(send("GET", path, segments).await, (200, body.into()), "{path}");
        }
    }

    #[tokio::test]
    async fn unsupported_methods_get_405_and_unknown_paths_404() {
        for (method, path, status) in [
            ("HEAD", "/a/x", 200),
            ("HEAD", "/b", 405),
            ("PUT", "/b", 405),
            ("FOO", "/a/x", 405),
            ("GET", "/", 404),
            ("GET", "/%62", 404),
            ("GET", "/a/x/y", 404),
        ] {
            assert_eq!(send(method, path, Segments::Raw).await.0, status, "{method} {path}");
        }
    }
}
