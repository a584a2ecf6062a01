//! Any request to the leader, or to one agent.
//!
//! These methods are for requests that the caller has composed itself. `is_read_only_request` decides whether such a
//! request may be repeated after a lost response, and whether a read-only client may send it at all.

use percent_encoding::percent_decode_str;

use super::error::bad_argument;
use super::retry::ApiCall;
use super::{AgencyClient, Agent, ClientError, Result, finish};
use crate::http::{Endpoint, Identity, Response, possible_methods};

/// An HTTP request to the agency.
#[derive(Debug, Clone)]
pub struct AgencyRequest<'a> {
    /// HTTP method in upper case.
    pub method: &'a str,
    /// Path with query, such as `/_api/agency/config`.
    pub target: &'a str,
    /// Required for POST, not allowed for GET.
    pub body: Option<&'a [u8]>,
    /// Further headers, which replace those of the client.
    pub headers: &'a [(String, String)],
}

impl AgencyClient {
    /// Sends a request to the leader: follows redirects, retries while there is no leader, returns any other response.
    ///
    /// After a lost response only read-only requests are retried.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn send(&self, request: &AgencyRequest<'_>) -> Result<Response> {
        let call = self.api_call(request)?;
        finish(self.request(&call, &self.budget())).map_err(|error| match error {
            // There are no client ids to inquire with, so the underlying error is more useful.
            ClientError::UnknownOutcome { source, .. } => *source,
            other => other,
        })
    }

    /// Sends a request once to one agent, given by id or endpoint; does not follow redirects.
    ///
    /// # Errors
    /// [`ClientError`].
    pub fn send_to_agent(&self, agent: &str, request: &AgencyRequest<'_>) -> Result<Response> {
        // An invalid request is reported before the agent is looked up.
        self.api_call(request)?;
        if !agent.contains("://") {
            return self.send_once_to(&self.agent_endpoint(agent)?, Identity::Agent(agent.to_owned()), request);
        }

        // Any other server would get the credentials with the question for its id.
        let endpoint = Endpoint::parse(agent).map_err(bad_argument)?;
        let is_at_endpoint = |member: &Agent| self.pool_endpoint(member).is_ok_and(|own| own == endpoint);
        if !self.inner.endpoints.contains(&endpoint) && !self.agents()?.iter().any(is_at_endpoint) {
            return Err(ClientError::UnknownAgent { id: endpoint.url() });
        }
        self.send_once_to(&endpoint, Identity::AnyAgent, request)
    }

    /// Makes a single attempt, which may take the whole timeout, and returns the response whatever its status.
    pub(super) fn send_once_to(
        &self,
        endpoint: &Endpoint,
        recipient: Identity,
        request: &AgencyRequest<'_>,
    ) -> Result<Response> {
        let call = ApiCall {
            recipient,
            attempt_timeout: Some(self.timeout()),
            accepts_status: |_| true,
            ..self.api_call(request)?
        };
        finish(self.request_agent(endpoint, &call))
    }

    /// Validates a request and converts it for the retry loop. Fails if it may write and the client is read-only.
    fn api_call<'a>(&self, request: &AgencyRequest<'a>) -> Result<ApiCall<'a>> {
        let AgencyRequest {
            method,
            target,
            body,
            headers,
        } = *request;
        if !target.starts_with('/') {
            return Err(bad_argument("the path of a request must begin with '/'"));
        }

        match (method, body) {
            ("GET" | "HEAD", Some(_)) => return Err(bad_argument("a GET request must not have a body")),
            ("POST", None) => {
                return Err(bad_argument(
                    "a POST request needs a body: [[\"/\"]] reads the whole tree",
                ));
            }
            ("GET" | "HEAD" | "POST" | "PUT" | "PATCH" | "DELETE", _) => {}
            _ => return Err(bad_argument("the method must be GET, HEAD, POST, PUT, PATCH or DELETE")),
        }

        let is_idempotent = possible_methods(method, headers).all(|method| is_read_only_request(method, target));
        if !is_idempotent {
            self.check_writable()?;
        }

        Ok(ApiCall {
            method,
            body: body.unwrap_or_default(),
            headers,
            is_idempotent,
            // The caller gets every response but a redirect and "no leader".
            accepts_status: |status| !matches!(status, 307 | 503),
            ..ApiCall::get(target)
        })
    }
}

/// Read-only endpoints with method POST.
const READ_ONLY_POSTS: [&str; 5] = [
    "/_api/agency/read",
    "/_api/agency/inquire",
    "/_api/explain",
    "/_api/query",
    "/_open/auth",
];

/// Returns whether a request to an agent, DB-server or coordinator is read-only. `target` is a path or a URL.
///
/// A POST request is never read-only if its path has dots, double slashes or escapes, because servers and proxies
/// normalise those differently.
pub fn is_read_only_request(method: &str, target: &str) -> bool {
    let path = target.split(['?', '#']).next().unwrap_or_default();
    let path = Endpoint::split_url(path).map_or(path, |(_, path)| path);
    match method.to_ascii_uppercase().as_str() {
        // Raft messages between agents (`agency_priv`) change state although they may be GET requests. The name could
        // be disguised with escapes, which servers undo, or with white space, which HTTP clients drop.
        "GET" | "HEAD" | "OPTIONS" => {
            let path = percent_decode_str(path).decode_utf8_lossy();
            !path.replace(|letter| letter <= ' ', "").contains("agency_priv")
        }
        "POST" => READ_ONLY_POSTS.contains(&strip_database(path)),
        _ => false,
    }
}

/// Strips `/_db/NAME`, unless the name has dots, escapes or other special characters.
fn strip_database(path: &str) -> &str {
    if let Some(rest) = path.strip_prefix("/_db/")
        && let Some(end) = rest.find('/')
        && rest[..end]
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
    {
        return &rest[end..];
    }
    path
}

#[cfg(test)]
mod tests {
    use super::is_read_only_request;

    #[test]
    fn a_post_is_read_only_for_known_endpoints() {
        for target in [
            "/_api/agency/read",
            "/_api/agency/inquire?x=1",
            "/_db/shop/_api/explain",
            "http://h:1/_api/agency/read",
        ] {
            assert!(is_read_only_request("post", target), "{target}");
            assert!(!is_read_only_request("PUT", target), "{target}");
        }

        for target in [
            "/_api/agency/config",
            "/_api/agency/write#/_api/agency/read",
            "/_api/agency/write?/_api/agency/read",
            "/_db/a%2F..%2F/_api/agency/read",
            "/_api/cursor",
            "http://h:1",
            "",
        ] {
            assert!(!is_read_only_request("POST", target), "{target}");
        }

        assert!(is_read_only_request("GET", "/_api/agency/config"));
        for path in [
            "/_api/agency_priv/requestVote?term=9",
            "/_api/agency_%70riv",
            "/_api/agency_\tpriv",
        ] {
            assert!(!is_read_only_request("GET", path), "{path}");
        }
    }
}
