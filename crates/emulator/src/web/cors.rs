//! Cross-origin requests of web pages (CORS).

use axum::extract::Request;
use axum::http::{HeaderValue, Method, header};
use axum::response::Response;

/// Response headers that web pages may read.
const EXPOSED_HEADERS: &str = "content-length, location, x-arango-async-id";

/// Lifetime of the response to a preflight request in the browser's cache.
const MAX_AGE_SECONDS: &str = "1800";

/// Middleware that allows requests of all origins, but without cookies, as arangod does.
pub(crate) async fn allow_origin<F: Future<Output = Response>>(
    request: Request,
    next: impl FnOnce(Request) -> F,
) -> Response {
    let [origin, requested] = [header::ORIGIN, header::ACCESS_CONTROL_REQUEST_HEADERS]
        .map(|name| request.headers().get(name).cloned());
    let is_preflight = request.method() == Method::OPTIONS;
    let mut response = next(request).await;
    let Some(origin) = origin else { return response };
    let headers = response.headers_mut();
    let mut add = |name, value| drop(headers.insert(name, HeaderValue::from_static(value)));
    add(header::ACCESS_CONTROL_ALLOW_CREDENTIALS, "false");
    add(header::ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED_HEADERS);
    if is_preflight {
        add(header::ACCESS_CONTROL_ALLOW_METHODS, "DELETE, GET, HEAD, OPTIONS, PATCH, POST, PUT");
        add(header::ACCESS_CONTROL_MAX_AGE, MAX_AGE_SECONDS);
        if let Some(requested) = requested {
            headers.insert(header::ACCESS_CONTROL_ALLOW_HEADERS, requested);
        }
    }
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    response
}
