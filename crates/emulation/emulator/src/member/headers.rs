//! The headers of all responses of a coordinator. Other servers do not send them.

use axum::body::Body;
use axum::http::{HeaderValue, Request, Version, header};
use axum::response::Response;

const STANDARD_HEADERS: [(&str, &str); 8] = [
    ("server", "ArangoDB"),
    (
        "cache-control",
        "no-cache, no-store, must-revalidate, pre-check=0, post-check=0, max-age=0, s-maxage=0",
    ),
    ("content-security-policy", "frame-ancestors 'self'; form-action 'self';"),
    ("expires", "0"),
    ("pragma", "no-cache"),
    ("strict-transport-security", "max-age=31536000 ; includeSubDomains"),
    ("x-content-type-options", "nosniff"),
    ("x-arango-queue-time-seconds", "0.000000"),
];

/// Middleware that adds the headers.
pub(super) async fn with_standard_headers<F: Future<Output = Response>>(
    request: Request<Body>,
    next: impl FnOnce(Request<Body>) -> F,
) -> Response {
    let connection = connection_header(&request);

    let mut response = next(request).await;
    // A forwarded response still has the `Connection` header of the connection to the other server.
    response.headers_mut().remove(header::CONNECTION);
    for (name, value) in STANDARD_HEADERS {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    if let Some(value) = connection {
        response.headers_mut().insert(header::CONNECTION, value);
    }
    response
}

/// The `Connection` header of the response to a request. Only HTTP/1.1 gets one.
fn connection_header(request: &Request<Body>) -> Option<HeaderValue> {
    if request.version() != Version::HTTP_11 {
        return None;
    }
    let value = match request.headers().get(header::CONNECTION) {
        Some(requested) if requested.as_bytes().eq_ignore_ascii_case(b"close") => "Close",
        _ => "Keep-Alive",
    };
    Some(HeaderValue::from_static(value))
}
