//! HTTP requests and responses.

use std::sync::Arc;
use std::time::Duration;

use agencysh_logging::secrets;
use base64::prelude::{BASE64_STANDARD, Engine as _};

use super::{Endpoint, HttpClient, Recipient, Result};

/// Credentials of a request. [`Request::on_redirect`] says where they go after a redirect.
#[derive(Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize, derive_more::Debug)]
#[allow(missing_docs, reason = "the variants describe their fields")]
pub enum Auth {
    /// `Authorization: bearer <token>`.
    #[debug("Bearer(…)")]
    Bearer(String),
    /// `Authorization: Basic …`.
    #[debug("Basic(…)")]
    Basic { username: String, password: String },
}

impl Auth {
    /// The value of the header `Authorization`.
    pub(super) fn header_value(&self) -> String {
        let (scheme, credential) = match self {
            Self::Bearer(token) => ("bearer", token.clone()),
            Self::Basic { username, password } => {
                secrets::register(password);
                ("Basic", BASE64_STANDARD.encode(format!("{username}:{password}")))
            }
        };

        // A server may quote the header in its response.
        secrets::register(&credential);
        format!("{scheme} {credential}")
    }

    /// ArangoDB's default, the user `root` with an empty password. A server without authentication notes the name.
    pub fn default_user() -> Self {
        Self::Basic {
            username: "root".to_owned(),
            password: String::new(),
        }
    }
}

/// Default and maximum size of a decompressed response body.
pub const MAX_BODY_BYTES: u64 = 1 << 30;

/// How a request goes on after a redirect.
pub struct Redirect {
    /// The client with the route and the trust settings for the new URL.
    pub client: HttpClient,
    /// Whether the new URL gets the credentials of the request.
    pub keeps_credentials: bool,
}

type RedirectPolicy = Arc<dyn Fn(&str) -> Result<Redirect> + Send + Sync>;

/// A question that a request asks at intervals for as long as no byte is sent or received.
#[derive(derive_more::Debug, Clone)]
pub struct SilenceCheck {
    pub(crate) interval: Duration,
    /// Its argument is the time that it may take.
    #[debug(skip)]
    pub(crate) ask: Arc<dyn Fn(Duration) -> SilenceVerdict + Send + Sync>,
}

/// The answer of a [`SilenceCheck`].
pub(crate) enum SilenceVerdict {
    /// The request ends as if it had timed out.
    GiveUp,
    /// The request goes on with this idle timeout, if it has one.
    WaitUpTo(Duration),
    Unknown,
}

/// An HTTP request.
#[derive(derive_more::Debug, Clone)]
pub struct Request {
    /// HTTP method in upper case.
    pub method: String,
    /// URL with scheme `http` or `https`; see [`Endpoint::url`](super::Endpoint::url) for Unix sockets.
    pub url: String,
    /// The server in that URL, if the request was made [for one](Self::to). Its URL must then stay as it is.
    pub(super) server: Option<Endpoint>,
    /// Additional headers; `Content-Length` is ignored.
    pub headers: Vec<(String, String)>,
    /// Body; empty for none.
    pub body: Vec<u8>,
    /// Credentials.
    pub auth: Option<Auth>,
    /// Called with the URL of each redirect. Without it, the client and the credentials stay the same.
    #[debug(skip)]
    pub on_redirect: Option<RedirectPolicy>,
    /// The server that has to show its id first. The default is the one for which the address was learnt, if any.
    pub recipient: Option<Recipient>,
    /// Limits the time in which no byte is sent or received.
    pub idle_timeout: Option<Duration>,
    /// May end the request before its timeouts do.
    pub silence_check: Option<SilenceCheck>,
    /// Timeout of the whole request; default: the client's.
    pub timeout: Option<Duration>,
    /// Connect timeout; defaults to the timeout of the whole request.
    pub connect_timeout: Option<Duration>,
    /// Maximum number of redirects (301, 302, 307); 0 returns the redirect itself.
    pub max_redirects: u32,
    /// Maximum size of the decompressed response body; at most [`MAX_BODY_BYTES`].
    pub max_body_bytes: u64,
}

/// The headers that replace the method of a request, if a server has `--http.allow-method-override`.
const METHOD_HEADERS: [&str; 3] = ["x-http-method", "x-http-method-override", "x-method-override"];

/// The methods that a server may take a request to have: its own, and those in headers that override it.
pub fn possible_methods<'a>(method: &'a str, headers: &'a [(String, String)]) -> impl Iterator<Item = &'a str> {
    let overrides = headers
        .iter()
        .filter(|(name, _)| METHOD_HEADERS.contains(&name.to_ascii_lowercase().as_str()));
    overrides.map(|(_, method)| method.as_str()).chain([method])
}

impl Request {
    /// Returns whether this request to an ArangoDB server [changes nothing](crate::is_read_only_request), whichever of
    /// its [methods](possible_methods) applies.
    pub fn is_read_only(&self) -> bool {
        possible_methods(&self.method, &self.headers).all(|method| crate::is_read_only_request(method, &self.url))
    }

    /// As [`Self::new`], for a path on a server. The path begins with a slash, and may have a query.
    pub fn to(server: &Endpoint, method: impl Into<String>, path: &str) -> Self {
        Self {
            server: Some(server.origin()),
            ..Self::new(method, server.url() + path)
        }
    }

    /// The server to which it goes, without a prefix.
    pub(super) fn server(&self) -> Result<Endpoint> {
        if let Some(server) = &self.server {
            return Ok(server.clone());
        }
        let (server, _) = Endpoint::split_url(&self.url).map_err(|error| super::HttpError::BadUrl {
            url: self.url.clone(),
            reason: error.to_string(),
        })?;
        Ok(server)
    }

    /// Creates a request with no headers and no body. It does not follow redirects.
    pub fn new(method: impl Into<String>, url: impl Into<String>) -> Self {
        Self {
            method: method.into(),
            url: url.into(),
            server: None,
            headers: Vec::new(),
            body: Vec::new(),
            auth: None,
            on_redirect: None,
            recipient: None,
            idle_timeout: None,
            silence_check: None,
            timeout: None,
            connect_timeout: None,
            max_redirects: 0,
            max_body_bytes: MAX_BODY_BYTES,
        }
    }

    /// Adds a header.
    pub fn header(mut self, name: impl Into<String>, value: impl Into<String>) -> Self {
        self.headers.push((name.into(), value.into()));
        self
    }

    /// Sets the body.
    pub fn body(mut self, body: impl Into<Vec<u8>>) -> Self {
        self.body = body.into();
        self
    }

    /// Returns whether it has a header with this name, ignoring case.
    pub fn has_header(&self, name: &str) -> bool {
        self.headers.iter().any(|(known, _)| known.eq_ignore_ascii_case(name))
    }

    /// Sets the credentials.
    pub fn auth(mut self, auth: Option<Auth>) -> Self {
        self.auth = auth;
        self
    }

    /// Sets the timeout of the whole request.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// Sets the connect timeout.
    pub fn connect_timeout(mut self, timeout: Duration) -> Self {
        self.connect_timeout = Some(timeout);
        self
    }

    /// Follows up to `limit` redirects.
    pub fn max_redirects(mut self, limit: u32) -> Self {
        self.max_redirects = limit;
        self
    }

    /// Lowers the maximum size of the response body.
    pub fn max_body_bytes(mut self, limit: u64) -> Self {
        self.max_body_bytes = limit.min(MAX_BODY_BYTES);
        self
    }

    /// Returns whether the request carries secrets: credentials, cookies, or a body, which may be a login.
    pub(super) fn is_confidential(&self) -> bool {
        let has_secret_header = self.headers.iter().any(|(name, _)| secrets::is_secret_name(name));
        self.auth.is_some() || !self.body.is_empty() || has_secret_header
    }
}

/// An HTTP response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Response {
    /// HTTP status.
    pub status: u16,
    /// Reason phrase of the status.
    pub message: String,
    /// Names in lower case, in the order of arrival.
    pub headers: Vec<(String, String)>,
    /// Decompressed body.
    pub body: Vec<u8>,
    /// URL after redirects.
    pub url: String,
    /// Server that sent the response.
    pub endpoint: Endpoint,
}

impl Response {
    /// Value of the last header with this lower-case name.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers
            .iter()
            .rev()
            .find(|(known, _)| known == name)
            .map(|(_, value)| value.as_str())
    }
}
