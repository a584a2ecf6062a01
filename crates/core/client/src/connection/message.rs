//! Requests and responses: bodies, default headers and error objects.

use std::io::Write;

use agencysh_store::json;
use agencysh_store::vpack::{self, VpackError, VpackProblem};
use serde_json::Value as Json;

use super::ConnectionError;
use super::credentials::LOGIN_PATH;
use super::settings::SharedConnectionSettings;
use crate::client::excerpt;
use crate::http::{HttpError, Response};

const JSON: &str = "application/json";
const VELOCYPACK: &str = "application/x-velocypack";

/// The VelocyPack for "no value", with which ArangoDB answers `POST /_admin/log`.
const VELOCYPACK_NONE: [u8; 1] = [0];

/// Bodies from this size on are parsed on a detached thread.
pub(super) const LARGE_BODY_BYTES: usize = 128 * 1024;

/// Body of a request.
#[derive(Debug, Clone, Default)]
pub enum RequestBody {
    /// No body.
    #[default]
    None,
    /// Sent unchanged; `application/json` unless a header says otherwise.
    Text(String),
    /// Sent unchanged, without a default media type.
    Bytes(Vec<u8>),
}

/// An HTTP request to an ArangoDB server.
#[derive(Debug, Clone)]
pub struct ServerRequest {
    pub(super) method: &'static str,
    pub(super) path: String,
    pub(super) headers: Vec<(String, String)>,
    pub(super) body: RequestBody,
    pub(super) agents: Vec<crate::http::Endpoint>,
}

impl ServerRequest {
    /// Returns its method, path and headers.
    pub fn head(&self) -> crate::http::Request {
        let mut head = crate::http::Request::new(self.method, &self.path);
        head.headers.clone_from(&self.headers);
        head
    }

    /// A request without body; the path may have a query and begin with `/_db/NAME`.
    pub fn new(method: &'static str, path: impl Into<String>) -> Self {
        Self {
            method,
            path: path.into(),
            headers: Vec::new(),
            body: RequestBody::None,
            agents: Vec::new(),
        }
    }

    /// Keeps the request from a server that works with none of these agents, unless the list is empty.
    pub fn for_cluster_of(mut self, agents: Vec<crate::http::Endpoint>) -> Self {
        self.agents = agents;
        self
    }

    /// Sets a header.
    pub fn header(mut self, name: &str, value: impl Into<String>) -> Self {
        let name = name.to_ascii_lowercase();
        self.headers.retain(|(known, _)| *known != name);
        self.headers.push((name, value.into()));
        self
    }

    /// Sets the body.
    pub fn body(mut self, body: RequestBody) -> Self {
        self.body = body;
        self
    }

    /// Returns the headers and the body to send. Headers that the caller has set take precedence over the defaults.
    ///
    /// The body is compressed if the settings ask for that at its size, and if it actually gets smaller.
    pub(super) fn encode(self, settings: SharedConnectionSettings) -> (Vec<(String, String)>, Vec<u8>) {
        let accepted = if settings.force_json { JSON } else { VELOCYPACK };
        let (media_type, body) = match self.body {
            RequestBody::None => (None, Vec::new()),
            RequestBody::Text(text) => (Some(JSON), text.into_bytes()),
            RequestBody::Bytes(bytes) => (None, bytes),
        };

        let mut headers = self.headers;
        set_default_header(&mut headers, "accept", accepted);
        // By default the transport requests compressed responses.
        let encodings = if settings.compress == Some(true) {
            "gzip, deflate"
        } else {
            "identity"
        };
        set_default_header(&mut headers, "accept-encoding", encodings);
        if let Some(media_type) = media_type {
            set_default_header(&mut headers, "content-type", media_type);
        }

        let is_encoded = headers.iter().any(|(name, _)| name == "content-encoding");
        // arangod decompresses only the requests of clients that it has authenticated.
        let is_login = self.path.ends_with(LOGIN_PATH);
        let may_compress = settings.compress != Some(false) && settings.compress_from_bytes > 0;
        if may_compress
            && body.len() >= settings.compress_from_bytes
            && !is_encoded
            && !is_login
            && let Some(compressed) = deflate(&body)
            && compressed.len() < body.len()
        {
            set_default_header(&mut headers, "content-encoding", "deflate");
            return (headers, compressed);
        }
        (headers, body)
    }
}

fn deflate(body: &[u8]) -> Option<Vec<u8>> {
    let mut encoder = flate2::write::ZlibEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(body).ok()?;
    encoder.finish().ok()
}

fn set_default_header(headers: &mut Vec<(String, String)>, name: &str, value: &str) {
    if !headers.iter().any(|(known, _)| known == name) {
        headers.push((name.to_owned(), value.to_owned()));
    }
}

/// Body of a response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ResponseContent {
    /// No body.
    Empty,
    /// JSON or text.
    Text(String),
    /// VelocyPack or any other media type.
    Bytes(Vec<u8>),
}

/// A response of an ArangoDB server.
#[derive(Debug, Clone)]
pub struct ServerResponse {
    /// HTTP status.
    pub status: u16,
    /// Reason phrase of the status.
    pub reason: String,
    /// Names in lower case.
    pub headers: Vec<(String, String)>,
    /// The unparsed body.
    pub content: ResponseContent,
    /// The parsed body, if its media type is JSON or VelocyPack.
    pub parsed: Option<Json>,
}

impl ServerResponse {
    /// Parses the body. ArangoDB repeats keys in some responses, such as the plan of a query; the last one counts.
    ///
    /// # Errors
    /// [`ConnectionError::InvalidBody`], [`HttpError::TooManyValues`].
    pub(super) fn new(mut response: Response) -> Result<Self, ConnectionError> {
        let bytes = std::mem::take(&mut response.body);
        let (content, parsed) = Self::decode_body(&response, bytes)?;
        Ok(Self {
            status: response.status,
            reason: response.message,
            headers: response.headers,
            content,
            parsed,
        })
    }

    /// Interprets `bytes` by the media type of `response`. Returns the values of the fields `content` and `parsed`.
    fn decode_body(response: &Response, bytes: Vec<u8>) -> Result<(ResponseContent, Option<Json>), ConnectionError> {
        if bytes.is_empty() {
            return Ok((ResponseContent::Empty, None));
        }
        let media_type = response.header("content-type").unwrap_or_default();
        let media_type = media_type.split(';').next().unwrap_or_default().trim();

        let too_many = || HttpError::TooManyValues {
            endpoint: response.endpoint.to_string(),
        };
        let invalid = |reason: String| ConnectionError::InvalidBody {
            url: response.url.clone(),
            status: response.status,
            media_type: media_type.to_owned(),
            reason,
        };
        Ok(match media_type.to_ascii_lowercase().as_str() {
            name if name == JSON || name.ends_with("+json") => {
                if json::has_too_many_values(&bytes) {
                    return Err(too_many().into());
                }
                let parsed = json::parse_ordered(&bytes);
                let parsed = parsed.map_err(|error| invalid(format!("{error} in {}", excerpt(&bytes))))?;
                (lossy_text(bytes), Some(parsed))
            }
            VELOCYPACK if bytes == VELOCYPACK_NONE => (ResponseContent::Empty, None),
            VELOCYPACK => match vpack::decode_lenient(&bytes) {
                Err(VpackError::TooManyValues) => return Err(too_many().into()),
                // A dump or the write-ahead log is a sequence of values, and may have ArangoDB's own types.
                Err(
                    VpackError::Trailing { .. }
                    | VpackError::Invalid {
                        problem: VpackProblem::NoJsonForm,
                        ..
                    },
                ) => (ResponseContent::Bytes(bytes), None),
                Err(error) => return Err(invalid(error.to_string())),
                Ok(decoded) => (ResponseContent::Bytes(bytes), Some(decoded)),
            },
            name if name.starts_with("text/") => (lossy_text(bytes), None),
            _ => (ResponseContent::Bytes(bytes), None),
        })
    }

    /// Returns whether the body is large enough to be processed on another thread.
    pub fn is_large(&self) -> bool {
        match &self.content {
            ResponseContent::Empty => false,
            ResponseContent::Text(text) => text.len() >= LARGE_BODY_BYTES,
            ResponseContent::Bytes(bytes) => bytes.len() >= LARGE_BODY_BYTES,
        }
    }

    /// Returns whether the media type of the body is VelocyPack.
    pub fn is_velocypack(&self) -> bool {
        let mut headers = self.headers.iter();
        headers.any(|(name, value)| name == "content-type" && value.to_ascii_lowercase().starts_with(VELOCYPACK))
    }

    /// Returns whether the status is 400 or higher.
    pub fn is_error(&self) -> bool {
        self.status >= 400
    }

    /// Describes a redirect or a web page, with which a gateway has answered a request for ArangoDB's API.
    pub fn diversion(&self) -> Option<String> {
        let header = |name: &str| {
            self.headers
                .iter()
                .find(|(known, _)| known.as_str() == name)
                .map(|(_, value)| value.as_str())
        };
        let is_page = header("content-type").is_some_and(|media_type| media_type.contains("html"));
        let answer = match self.status {
            200..300 if is_page => "a web page, such as one for signing in".to_owned(),
            // Not Modified is a regular answer to a conditional request.
            300..400 if self.status != 304 => format!("a redirect to '{}'", header("location").unwrap_or_default()),
            _ => return None,
        };
        Some(format!(
            "the response (status {}) is {answer}; check the scheme of the endpoint, and the gateway there",
            self.status
        ))
    }

    /// `errorNum` of the body, else the status.
    pub fn error_num(&self) -> i64 {
        self.member("errorNum")
            .and_then(Json::as_i64)
            .unwrap_or_else(|| self.status.into())
    }

    /// `errorMessage` of the body, or the `message` of an agent or a proxy, else the reason phrase.
    pub fn error_message(&self) -> &str {
        self.member("errorMessage")
            .or_else(|| self.member("message"))
            .and_then(Json::as_str)
            .unwrap_or(&self.reason)
    }

    /// The string at a JSON pointer into the body; empty if there is none.
    fn string_at(&self, pointer: &str) -> String {
        let member = self.parsed.as_ref().and_then(|body| body.pointer(pointer));
        member.and_then(Json::as_str).unwrap_or_default().to_owned()
    }

    pub(super) fn member(&self, name: &str) -> Option<&Json> {
        self.parsed.as_ref()?.get(name)
    }
}

/// Replaces invalid UTF-8 by U+FFFD.
fn lossy_text(bytes: Vec<u8>) -> ResponseContent {
    let text = String::from_utf8(bytes);
    ResponseContent::Text(text.unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into_owned()))
}

/// Result of `GET /_api/version?details=true`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ServerDetails {
    /// Version, such as `3.12.4`.
    pub version: String,
    /// Role, such as `COORDINATOR`; empty if unknown.
    pub role: String,
    /// Mode, such as `server`; empty if unknown.
    pub mode: String,
}

impl From<&ServerResponse> for ServerDetails {
    fn from(response: &ServerResponse) -> Self {
        Self {
            version: response.string_at("/version"),
            role: response.string_at("/details/role"),
            mode: response.string_at("/details/mode"),
        }
    }
}
