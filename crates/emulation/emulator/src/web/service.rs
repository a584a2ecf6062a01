//! Requests to a server: path, query and body; endpoints of servers.

use std::borrow::Cow;
use std::sync::Arc;

use agencysh_client::http::to_url;
use agencysh_store::path::{segments, with_single_slashes};
use agencysh_store::{ErrorCode, Value};
use axum::body::{Body, Bytes};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, Method, Request, StatusCode, header};
use axum::response::Response;

use super::{ApiError, ApiResult, ResponseFormat, body, response};

/// The methods that responses to `OPTIONS` name.
pub(super) const ALLOWED_METHODS: &str = "DELETE, GET, HEAD, OPTIONS, PATCH, POST, PUT";

/// Asks for a request to run in the background.
pub(super) static ASYNC_HEADER: HeaderName = HeaderName::from_static("x-arango-async");

/// Request extension: the user that has sent the request; absent for superusers.
#[derive(Clone)]
pub(super) struct AuthenticatedUser(pub(super) Arc<str>);

/// An authorized request with its body.
#[derive(Clone, Debug)]
pub(crate) struct ApiRequest {
    pub(crate) method: Method,
    /// Database of the prefix `/_db/<name>`; `_system` without one.
    pub(crate) database: String,
    /// The path without that prefix.
    pub(crate) path: RequestPath,
    /// Names and values of the parameters in the path of the route.
    pub(crate) path_parameters: Vec<(String, String)>,
    pub(crate) query: Option<String>,
    pub(crate) headers: HeaderMap,
    /// The user that has sent the request; `None` for superusers, who may do everything.
    pub(crate) user: Option<Arc<str>>,
    /// The body, or the error from reading it, deferred so that an unknown path or method is reported first.
    pub(crate) body: ApiResult<Bytes>,
}

impl ApiRequest {
    fn new(mut head: Parts, body: ApiResult<Bytes>) -> Self {
        let path = RequestPath::new(head.uri.path());
        let database = path.database.as_deref().unwrap_or("_system");
        let database = percent_encoding::percent_decode_str(database).decode_utf8_lossy();
        Self {
            method: head.method,
            database: database.into_owned(),
            path,
            path_parameters: Vec::new(),
            query: head.uri.query().map(str::to_owned),
            headers: head.headers,
            user: head.extensions.remove::<AuthenticatedUser>().map(|user| user.0),
            body,
        }
    }

    /// A request of a superuser; `target` is the path with the query.
    #[cfg(test)]
    pub(crate) fn for_test(method: &str, target: &str, body: Bytes) -> Self {
        let request = Request::builder().method(method).uri(target).body(()).unwrap();
        Self::new(request.into_parts().0, Ok(body))
    }

    /// Returns whether the method is GET or HEAD.
    pub(crate) fn is_read(&self) -> bool {
        matches!(self.method, Method::GET | Method::HEAD)
    }

    /// Returns whether the path belongs to the administration of the cluster, which only coordinators offer.
    pub(crate) fn is_for_coordinators(&self) -> bool {
        matches!(self.path.segments()[..], ["_admin" | "_api", "cluster", ..])
    }

    /// The error for a path that the server does not serve.
    pub(crate) fn not_implemented(&self) -> ApiError {
        ApiError::NotImplemented {
            path: self.path.text.clone(),
        }
    }

    /// The value of `{name}` in the path of the route; empty if the route has no such parameter.
    pub(crate) fn path_parameter(&self, name: &str) -> &str {
        let parameter = self.path_parameters.iter().find(|(key, _)| key == name);
        parameter.map_or("", |(_, value)| value)
    }

    /// The value of a query parameter.
    pub(crate) fn parameter(&self, name: &str) -> Option<String> {
        query_parameter(self.query.as_deref(), name)
    }

    /// A query parameter that must be an unsigned integer.
    pub(crate) fn number(&self, name: &str) -> ApiResult<Option<u64>> {
        let Some(text) = self.parameter(name) else {
            return Ok(None);
        };
        let number = text.parse().map(Some);
        number.map_err(|_| ApiError::invalid_request(format!("'{name}' must be a number: '{text}'")))
    }

    /// A boolean query parameter.
    pub(crate) fn flag(&self, name: &str, default: bool) -> bool {
        match self.parameter(name).as_deref() {
            Some("true" | "1" | "yes" | "on" | "y") => true,
            Some("false" | "0" | "no" | "off" | "n") => false,
            _ => default,
        }
    }

    /// The body; the clone is O(1).
    pub(crate) fn body(&self) -> ApiResult<Bytes> {
        self.body.clone()
    }

    /// Takes and parses the body; see [`body::parse`].
    pub(crate) async fn parse_body(&mut self) -> ApiResult<Result<Option<Value>, body::MalformedBody>> {
        let body = std::mem::replace(&mut self.body, Ok(Bytes::new()))?;
        body::parse(&self.headers, body).await
    }

    /// The parsed body; `None` if it is empty.
    pub(crate) async fn value(&self) -> ApiResult<Option<Value>> {
        let parsed = body::parse(&self.headers, self.body()?).await?;
        parsed.map_err(|error| {
            let message = format!("the body cannot be parsed: {error}");
            ApiError::new(ErrorCode::HttpCorruptedJson, message)
        })
    }
}

/// Reads the body of an authorized request, calls `handler` and encodes the response.
pub(crate) async fn respond<F: Future<Output = ApiResult>>(
    request: Request<Body>,
    max_body_bytes: usize,
    handler: impl FnOnce(ApiRequest) -> F,
) -> Response {
    let format = ResponseFormat::requested(&request);
    let (head, body) = request.into_parts();

    // The body is read in any case: the connection cannot be used again with an unread body.
    let body = body::read(&head.headers, body, max_body_bytes).await;
    if head.method == Method::OPTIONS {
        return format.encode(Ok(allowed_methods()));
    }
    format.encode(handler(ApiRequest::new(head, body)).await)
}

/// The response to `OPTIONS`.
fn allowed_methods() -> Response {
    let mut response = response::empty(StatusCode::OK);
    response
        .headers_mut()
        .insert(header::ALLOW, header::HeaderValue::from_static(ALLOWED_METHODS));
    response
}

/// A normalised path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RequestPath {
    /// Database of the prefix `/_db/<name>`, which `text` does not contain.
    pub database: Option<String>,
    /// Begins with a slash; repeated slashes are collapsed.
    pub text: String,
}

impl RequestPath {
    pub(crate) fn new(raw: &str) -> Self {
        let text = with_single_slashes(raw).into_owned();
        let Some(rest) = text.strip_prefix("/_db/") else {
            return Self { database: None, text };
        };
        let (database, rest) = rest.split_once('/').unwrap_or((rest, ""));
        Self {
            database: Some(database.to_owned()),
            text: format!("/{rest}"),
        }
    }

    /// The segments; a trailing slash is ignored.
    pub(crate) fn segments(&self) -> Vec<&str> {
        segments(&self.text).collect()
    }

    /// The percent-decoded segments.
    pub(crate) fn decoded_segments(&self) -> Vec<Cow<'_, str>> {
        self.segments()
            .into_iter()
            .map(|segment| percent_encoding::percent_decode_str(segment).decode_utf8_lossy())
            .collect()
    }
}

/// The percent-decoded value of a query parameter.
pub(crate) fn query_parameter(query: Option<&str>, name: &str) -> Option<String> {
    let mut pairs = url::form_urlencoded::parse(query?.as_bytes());
    pairs.find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
}

/// Returns whether a string is an endpoint of an agent: `tcp://` or `ssl://`, host and port.
pub(crate) fn is_agent_endpoint(endpoint: &str) -> bool {
    let plain = endpoint.strip_prefix("http+").unwrap_or(endpoint);
    let has_scheme = plain.starts_with("tcp://") || plain.starts_with("ssl://");
    // Do not take the port from the HTTP URL, which drops the default port of its scheme.
    let has_port = url::Url::parse(plain).is_ok_and(|url| url.port().is_some());
    let url = url::Url::parse(&to_url(endpoint));
    has_scheme && has_port && url.is_ok_and(|url| url.path() == "/" && url.query().is_none())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Spec: E3
    #[test]
    fn slashes_collapse_and_one_may_trail() {
        for raw in ["/a/b", "//a///b", "/a/b/", "a/b"] {
            assert_eq!(RequestPath::new(raw).segments(), ["a", "b"], "{raw}");
        }
        assert!(RequestPath::new("/").segments().is_empty());
    }

    #[test]
    fn a_database_prefix_is_stripped() {
        let path = RequestPath::new("//_db//_system/_api/agency/read");
        assert_eq!(path.database.as_deref(), Some("_system"));
        assert_eq!(path.text, "/_api/agency/read");
        assert_eq!(RequestPath::new("/_db/x").text, "/");
    }

    #[test]
    fn parameters_are_decoded() {
        assert_eq!(query_parameter(Some("a=1&b=%20"), "b").as_deref(), Some(" "));
        assert_eq!(query_parameter(None, "b"), None);
    }

    #[test]
    fn invalid_endpoints_are_detected() {
        for good in ["tcp://h:1", "ssl://[::1]:8531", "http+tcp://10.0.0.7:1"] {
            assert!(is_agent_endpoint(good), "{good}");
        }
        for bad in [
            "",
            "h:1",
            "http://h:1",
            "tcp://h",
            "tcp://:1",
            "tcp://h:1/x",
            "tcp://h:x",
        ] {
            assert!(!is_agent_endpoint(bad), "{bad}");
        }
    }

    #[test]
    fn endpoints_may_have_the_default_ports_of_http() {
        for endpoint in ["tcp://h:80", "ssl://h:443", "http+ssl://[::1]:443/"] {
            assert!(is_agent_endpoint(endpoint), "{endpoint}");
        }
    }
}
