//! Responses of request handlers, encoded as JSON or VelocyPack as the request's headers ask.
//!
//! Handlers do not know the format. Functions such as `ok` and `value` leave the body empty, and attach the value to
//! the response as an extension. `encode` turns it into the body afterwards, so such a response must pass through it.

use std::sync::Arc;

use agencysh_store::{Object, Value, json, vpack};
use axum::body::Body;
use axum::http::{HeaderValue, Method, Request, StatusCode, header};
use axum::response::Response;

use super::ApiError;

/// Most responses fit into a buffer of this size, which then need not grow.
const TYPICAL_BODY_BYTES: usize = 1024;

/// Result of a request handler.
pub(crate) type ApiResult<T = Response> = Result<T, ApiError>;

/// Response extension: the body before it is encoded. `None` sets the content type, but no body.
#[derive(Clone)]
struct UnencodedBody(Option<Value>);

/// Encodes the body of a response, unless it is encoded already.
pub(crate) fn encode(mut response: Response, format: BodyFormat) -> Response {
    let Some(UnencodedBody(value)) = response.extensions_mut().remove() else {
        return response;
    };
    if let Some(value) = value {
        *response.body_mut() = Body::from(format.encode(&value));
    }
    response
        .headers_mut()
        .insert(header::CONTENT_TYPE, format.content_type());
    response
}

/// Encodes the result of a request handler as JSON, whatever the request accepts.
pub(crate) fn encode_json(result: ApiResult) -> Response {
    encode(result.unwrap_or_else(ApiError::into_response), BodyFormat::Json)
}

/// A response without a body and content type.
pub(crate) fn empty(status: StatusCode) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = status;
    response
}

fn with_content(status: StatusCode, content: Option<Value>) -> Response {
    let mut response = empty(status);
    response.extensions_mut().insert(UnencodedBody(content));
    response
}

/// A response with a content type, but an empty body.
pub(crate) fn empty_with_content_type(status: StatusCode) -> Response {
    with_content(status, None)
}

/// A response with an agency value as its body.
pub(crate) fn value(status: StatusCode, value: &Value) -> Response {
    with_content(status, Some(value.clone()))
}

/// A response with a small body.
pub(crate) fn json(status: StatusCode, body: &serde_json::Value) -> Response {
    value(status, &Value::from(body.clone()))
}

/// Status 200 with a small body.
pub(crate) fn ok(body: &serde_json::Value) -> Response {
    json(StatusCode::OK, body)
}

/// A response between servers, which is JSON whatever the request accepts.
pub(crate) fn raw_json(body: Vec<u8>) -> Response {
    let mut response = Response::new(Body::from(body));
    response
        .headers_mut()
        .insert(header::CONTENT_TYPE, BodyFormat::Json.content_type());
    response
}

pub(crate) fn object<const N: usize>(members: [(&str, Value); N]) -> Value {
    let members = members.into_iter().map(|(name, value)| (Arc::from(name), value));
    Value::Object(members.collect::<Object>())
}

/// Encoding of a request or response body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BodyFormat {
    Json,
    VelocyPack,
}

impl BodyFormat {
    /// The format of a media type. As in `arangod`, VelocyPack is recognized only by an exact match.
    pub(super) fn named(media_type: Option<&HeaderValue>) -> Self {
        match media_type {
            Some(media_type) if media_type == Self::VelocyPack.content_type() => Self::VelocyPack,
            _ => Self::Json,
        }
    }

    pub(super) fn content_type(self) -> HeaderValue {
        HeaderValue::from_static(match self {
            Self::Json => "application/json; charset=utf-8",
            Self::VelocyPack => "application/x-velocypack",
        })
    }

    pub(super) fn encode(self, value: &Value) -> Vec<u8> {
        match self {
            Self::Json => {
                let mut body = Vec::with_capacity(TYPICAL_BODY_BYTES);
                json::write(value, &mut body);
                body
            }
            Self::VelocyPack => vpack::encode(value),
        }
    }
}

/// Requested response format.
#[derive(Clone, Copy)]
pub(crate) struct ResponseFormat {
    body: BodyFormat,
    is_head_request: bool,
}

impl ResponseFormat {
    pub(crate) fn requested(request: &Request<Body>) -> Self {
        Self {
            body: BodyFormat::named(request.headers().get(header::ACCEPT)),
            is_head_request: request.method() == Method::HEAD,
        }
    }

    /// Encodes the result of a request handler.
    pub(crate) fn encode(self, result: ApiResult) -> Response {
        let response = result.unwrap_or_else(ApiError::into_response);
        let mut response = encode(response, self.body);
        if self.is_head_request {
            *response.body_mut() = Body::empty();
        }
        response
    }
}

/// Responds with an error; the request's body is dropped unread.
pub(crate) fn reject(request: Request<Body>, error: ApiError) -> Response {
    ResponseFormat::requested(&request).encode(Err(error))
}
