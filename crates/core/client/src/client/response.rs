//! Responses of agents and their classification.
//!
//! `classify` tells the retry loop what a status means: the request is done, goes to another agent, can be repeated, or
//! has failed for good. The rest of this file parses bodies within limits, and quotes them in errors. An *error object*
//! is the body with which ArangoDB reports a failure; it has `errorNum` and `errorMessage`.

use std::marker::PhantomData;

use agencysh_store::json::{self, JsonComplexity, has_too_many_values};
use agencysh_store::{ErrorCode, Store};
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::retry::{ApiCall, Attempt, AttemptError, to_json};
use super::write::{INQUIRE_PATH, WRITE_PATH};
use super::{ClientAuth, ClientError, Result};
use crate::http::{Endpoint, HttpError, Response};
use crate::temporary::is_temporary_status;

/// Maximum nesting of arrays and objects in responses. This depth fits into the stack of any thread. Agents accept
/// values of up to 200 levels at paths of any length.
pub const MAX_RESPONSE_DEPTH: usize = 500;

/// Maximum size of a body that is parsed as an error object.
const MAX_ERROR_BYTES: usize = 1 << 20;
/// Maximum length of a server's error message.
const MAX_MESSAGE_CHARS: usize = 4096;
/// Maximum length of a body that a message quotes.
const MAX_EXCERPT_CHARS: usize = 80;

impl Response {
    /// The response that an agent with this tree gives to a read of absolute paths.
    pub(super) fn of_read(endpoint: Endpoint, tree: agencysh_store::Value, paths: &[String]) -> Result<Self> {
        let paths: Vec<&str> = paths.iter().map(String::as_str).collect();
        let body = to_json(&[Store::from_value(tree).read(&paths)])?;
        Ok(Self {
            status: 200,
            message: "OK".to_owned(),
            headers: Vec::new(),
            body,
            url: endpoint.url(),
            endpoint,
        })
    }

    pub(super) fn json(&self) -> Result<Value> {
        self.check_value_count()?;
        parse(&self.body).map_err(|error| self.invalid(&error.to_string()))
    }

    /// Checks that the parsed body will fit into memory.
    ///
    /// # Errors
    /// [`HttpError::TooManyValues`].
    pub(super) fn check_value_count(&self) -> Result<()> {
        if has_too_many_values(&self.body) {
            let endpoint = self.endpoint.to_string();
            return Err(HttpError::TooManyValues { endpoint }.into());
        }
        Ok(())
    }

    fn invalid(&self, reason: &str) -> ClientError {
        let reason = format!("{reason} in {}", excerpt(&self.body));
        ClientError::InvalidResponse {
            endpoint: self.endpoint.url(),
            reason,
        }
    }

    /// The server's error if the body is an error object, else [`ClientError::InvalidResponse`] with `reason`.
    pub(super) fn rejected_or_invalid(&self, reason: &str) -> ClientError {
        if self.has_key("errorNum") {
            self.rejection()
        } else {
            self.invalid(reason)
        }
    }

    fn rejection(&self) -> ClientError {
        ClientError::Rejected {
            endpoint: self.endpoint.url(),
            status: self.status,
            error_num: self.error_object().get("errorNum").and_then(Value::as_i64),
            message: self.server_message().unwrap_or_else(|| excerpt(&self.body)),
        }
    }

    /// The message of an error object, or the beginning of any other body.
    fn server_message(&self) -> Option<String> {
        let object = self.error_object();
        let text = object.get("errorMessage").or_else(|| object.get("message"));
        match text.and_then(Value::as_str) {
            Some(text) => Some(truncated(text, MAX_MESSAGE_CHARS)),
            None if self.body.is_empty() => None,
            None => Some(excerpt(&self.body)),
        }
    }

    /// Returns whether the body is an object with this key.
    fn has_key(&self, key: &str) -> bool {
        self.error_object().get(key).is_some()
    }

    /// The parsed body, or null if it is not JSON or is too large for an error object.
    pub(super) fn error_object(&self) -> Value {
        if self.body.len() > MAX_ERROR_BYTES {
            return Value::Null;
        }
        serde_json::from_slice(&self.body).unwrap_or_default()
    }
}

/// Parses JSON of up to [`MAX_RESPONSE_DEPTH`] levels.
pub(super) fn parse<T: DeserializeOwned>(text: &[u8]) -> serde_json::Result<T> {
    if JsonComplexity::measure(text).depth > MAX_RESPONSE_DEPTH {
        let message = format!("more than {MAX_RESPONSE_DEPTH} levels of nesting");
        return Err(serde::de::Error::custom(message));
    }
    json::deserialize(text, PhantomData)
}

/// Classifies a response (agency-protocol.md §13.2).
pub(super) fn classify(call: &ApiCall<'_>, auth: &ClientAuth, response: Response) -> Attempt {
    let status = response.status;
    let endpoint = response.endpoint.url();
    let is_final = match status {
        200..=299 => true,
        _ if (call.accepts_status)(status) => true,
        // These carry results: a failed precondition, a reserved path, or client ids that are not found.
        412 => call.is_write(),
        403 => call.target == WRITE_PATH,
        404 => call.target == INQUIRE_PATH && response.has_key("results"),
        _ => false,
    };
    if is_final {
        return Attempt::Done(response);
    }

    // Only this exact message shows that an agent has refused the request. Any other 503 may come from a gateway that
    // has already passed the request on.
    let has_no_leader = status == 503 && response.error_object()["message"] == "No leader";
    // An agent that loses its leadership in the middle of a batch responds as a follower does.
    if call.is_batch && (has_no_leader || matches!(status, 307 | 308)) {
        return Attempt::MaybeExecuted(AttemptError::NoLeader(None));
    }

    match status {
        307 | 308 => match response.header("location").and_then(parse_leader_location) {
            Some(leader) => Attempt::Redirected(leader),
            None => {
                let reason = "redirect without a valid Location header".to_owned();
                let error = ClientError::InvalidResponse { endpoint, reason };
                Attempt::Retry(AttemptError::Status(error))
            }
        },
        300..=399 => {
            let location = response.header("location").unwrap_or_default();
            let reason = format!("status {status} with location '{location}'");
            Attempt::Rejected(ClientError::InvalidResponse { endpoint, reason })
        }
        401 => {
            let reason = auth.rejection_reason();
            Attempt::Rejected(ClientError::Unauthorized {
                endpoint,
                reason,
                message: response.server_message(),
            })
        }
        404 | 501 => {
            // ArangoDB only says that it does not know the path; a proxy may say more
            let message = if response.has_key("errorNum") {
                None
            } else {
                response.server_message()
            };
            Attempt::Rejected(ClientError::NotAnAgent {
                endpoint,
                status,
                message,
            })
        }
        _ if has_no_leader => Attempt::Retry(AttemptError::NoLeader(None)),
        _ if is_temporary_status(status) => Attempt::MaybeExecuted(temporary_failure(&response)),
        _ => Attempt::Rejected(response.rejection()),
    }
}

/// The error for a response with a temporary status. Recognizes that of an agent that has lost its leadership.
fn temporary_failure(response: &Response) -> AttemptError {
    match response.rejection() {
        ClientError::Rejected {
            error_num: Some(number),
            message,
            ..
        } if number == i64::from(ErrorCode::HttpServiceUnavailable) && message.eq_ignore_ascii_case("no leader") => {
            AttemptError::NoLeader(None)
        }
        other => AttemptError::Status(other),
    }
}

/// The leader in a `Location` header; it must be an absolute URL.
fn parse_leader_location(location: &str) -> Option<Endpoint> {
    if !location.contains("://") {
        return None;
    }
    match Endpoint::of_api_url(location) {
        Ok(leader @ Endpoint::Tcp { .. }) => Some(leader),
        _ => None,
    }
}

/// The first `max_chars` characters, with an ellipsis if there are more.
pub fn truncated(text: &str, max_chars: usize) -> String {
    match text.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

/// The beginning of a body, quoted for messages.
pub(crate) fn excerpt(body: &[u8]) -> String {
    if body.is_empty() {
        return "an empty body".to_owned();
    }
    // A character has up to four bytes.
    let beginning = String::from_utf8_lossy(&body[..body.len().min(4 * MAX_EXCERPT_CHARS)]);
    format!("'{}'", truncated(&beginning, MAX_EXCERPT_CHARS).escape_debug())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nested(levels: usize) -> String {
        format!("{}\"[\\\"[\"{}", "[".repeat(levels), "]".repeat(levels))
    }

    #[test]
    fn values_are_parsed_up_to_the_maximum_depth() {
        for levels in [1, 127, 128, 129, 200, MAX_RESPONSE_DEPTH] {
            assert!(parse::<Value>(nested(levels).as_bytes()).is_ok(), "{levels}");
        }
        for levels in [MAX_RESPONSE_DEPTH + 1, 1_000_000] {
            let error = parse::<Value>(nested(levels).as_bytes()).unwrap_err();
            assert_eq!(error.to_string(), "more than 500 levels of nesting");
        }
        assert!(parse::<Value>(format!("{} invalid", nested(200)).as_bytes()).is_err());
    }

    #[test]
    fn an_invalid_location_has_no_leader() {
        for location in [
            "",
            "garbage",
            "/_api/agency/read",
            "ftp://h/",
            "unix:///tmp/x",
            "http://",
        ] {
            assert_eq!(parse_leader_location(location), None, "{location}");
        }
        assert!(parse_leader_location("https://h:1/_api/agency/read").is_some());
    }
}
