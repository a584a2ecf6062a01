//! Cross-origin requests of web pages (CORS).
//!
//! tower-http's `CorsLayer` cannot give arangod's responses: it answers every `OPTIONS` request itself, without the
//! `Allow` header, and never sends `Access-Control-Allow-Credentials: false`.

use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, header};
use axum::response::Response;
use url::{Host, Url};

use super::service::ALLOWED_METHODS;

/// Response headers that web pages may read.
const EXPOSED_HEADERS: &str = "content-length, location, x-arango-async-id";

/// Lifetime of the response to a preflight request in the browser's cache.
const MAX_AGE_SECONDS: &str = "1800";

/// Middleware that allows requests of all origins, but without cookies, as arangod does.
pub(crate) async fn allow_origin<F: Future<Output = Response>>(
    request: Request,
    next: impl FnOnce(Request) -> F,
) -> Response {
    let origin = request.headers().get(header::ORIGIN).cloned();
    let requested = request.headers().get(header::ACCESS_CONTROL_REQUEST_HEADERS).cloned();
    let is_preflight = request.method() == Method::OPTIONS;

    let mut response = next(request).await;
    let Some(origin) = origin else { return response };

    let headers = response.headers_mut();
    headers.insert(
        header::ACCESS_CONTROL_ALLOW_CREDENTIALS,
        HeaderValue::from_static("false"),
    );
    headers.insert(
        header::ACCESS_CONTROL_EXPOSE_HEADERS,
        HeaderValue::from_static(EXPOSED_HEADERS),
    );
    if is_preflight {
        headers.insert(
            header::ACCESS_CONTROL_ALLOW_METHODS,
            HeaderValue::from_static(ALLOWED_METHODS),
        );
        headers.insert(
            header::ACCESS_CONTROL_MAX_AGE,
            HeaderValue::from_static(MAX_AGE_SECONDS),
        );
        if let Some(requested) = requested {
            headers.insert(header::ACCESS_CONTROL_ALLOW_HEADERS, requested);
        }
    }

    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    response
}

/// Returns whether a browser sends this request for a page served by another machine, with a method that may write.
///
/// Browsers send `Origin` with all such methods, even where they need no preflight request. `Origin` is not compared
/// with `Host`: after DNS rebinding to this machine's address, both would have the page's host name.
pub(super) fn is_foreign_write(head: &Parts) -> bool {
    if matches!(head.method, Method::GET | Method::HEAD | Method::OPTIONS) {
        return false;
    }
    match head.headers.get(header::ORIGIN) {
        Some(origin) => !is_loopback(origin),
        None => head.headers.get("sec-fetch-site").is_some_and(|site| site != "none"),
    }
}

fn is_loopback(origin: &HeaderValue) -> bool {
    let url = origin.to_str().ok().and_then(|origin| Url::parse(origin).ok());
    match url.as_ref().and_then(Url::host) {
        Some(Host::Domain(name)) => name == "localhost",
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        None => false,
    }
}
