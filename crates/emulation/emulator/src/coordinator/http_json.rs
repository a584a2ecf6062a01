//! JSON bodies of requests, responses and errors.

use std::error::Error;

use agencysh_os::with_causes;
use agencysh_store::{ErrorCode, Value, from_value};
use axum::http::StatusCode;
use axum::response::Response;
use serde_json::{Map, Value as Json, json};

use crate::web::{ApiError, ApiRequest, ApiResult, response};

/// The fields of a `json!({…})` literal; empty for other values.
pub(super) fn object(value: Json) -> Map<String, Json> {
    match value {
        Json::Object(fields) => fields,
        _ => Map::new(),
    }
}

/// `{error:false, code, …}` with more fields.
pub(super) fn success(status: StatusCode, fields: Json) -> Response {
    let mut body = object(json!({ "error": false, "code": status.as_u16() }));
    body.extend(object(fields));
    response::json(status, &body.into())
}

/// `{error:false, code:200, …}` with more fields.
pub(super) fn ok(fields: Json) -> ApiResult {
    Ok(success(StatusCode::OK, fields))
}

/// `{error:false, code:200, result}`.
pub(super) fn result(result: impl Into<Json>) -> ApiResult {
    ok(json!({ "result": result.into() }))
}

pub(super) fn bad_request(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::BadParameter, message)
}

pub(super) fn not_found(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::HttpNotFound, message)
}

pub(super) fn precondition_failed(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::HttpPreconditionFailed, message)
}

pub(super) fn request_timeout(message: impl Into<String>) -> ApiError {
    ApiError::new(ErrorCode::HttpRequestTimeout, message)
}

/// Status 503 for an agency that does not respond; the message has all causes.
pub(super) fn unavailable(error: &dyn Error) -> ApiError {
    ApiError::new(ErrorCode::HttpServiceUnavailable, with_causes(error))
}

/// The object in the body of a request; a field that is `null` counts as absent.
#[derive(Clone, Debug, Default)]
pub(super) struct JsonBody(pub(super) Map<String, Json>);

impl JsonBody {
    pub(super) async fn read(request: &ApiRequest) -> ApiResult<Self> {
        match read_json(request).await? {
            Some(Json::Object(fields)) => Ok(Self(fields)),
            _ => Err(bad_request("the body must be an object")),
        }
    }

    /// As [`Self::read`], but an empty body counts as an empty object.
    pub(super) async fn read_or_empty(request: &ApiRequest) -> ApiResult<Self> {
        if request.body()?.is_empty() {
            Ok(Self::default())
        } else {
            Self::read(request).await
        }
    }

    pub(super) fn get(&self, name: &str) -> Option<&Json> {
        self.0.get(name).filter(|value| !value.is_null())
    }

    /// The names of the fields that are not `null`.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.0
            .keys()
            .map(String::as_str)
            .filter(|name| self.get(name).is_some())
    }

    /// Returns whether the field exists, even if it is `null`.
    pub(super) fn has_field(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    pub(super) fn string(&self, name: &str) -> ApiResult<Option<&str>> {
        self.get_as(name, "a string", Json::as_str)
    }

    pub(super) fn number(&self, name: &str) -> ApiResult<Option<u64>> {
        self.get_as(name, "a number that is whole and not negative", as_unsigned)
    }

    pub(super) fn bool(&self, name: &str) -> ApiResult<Option<bool>> {
        self.get_as(name, "a bool", Json::as_bool)
    }

    pub(super) fn strings(&self, name: &str) -> ApiResult<Option<Vec<&str>>> {
        self.get_as(name, "an array of strings", |value| {
            value.as_array()?.iter().map(Json::as_str).collect()
        })
    }

    pub(super) fn object(&self, name: &str) -> ApiResult<Option<Self>> {
        self.get_as(name, "an object", |value| value.as_object().cloned().map(Self))
    }

    pub(super) fn required_string(&self, name: &str) -> ApiResult<&str> {
        self.string(name)?
            .ok_or_else(|| bad_request(format!("'{name}' is missing")))
    }

    /// Converts an optional field. If `convert` rejects its value, the error says that it must be `expected`.
    fn get_as<'a, T>(
        &'a self,
        name: &str,
        expected: &str,
        convert: impl FnOnce(&'a Json) -> Option<T>,
    ) -> ApiResult<Option<T>> {
        let Some(value) = self.get(name) else { return Ok(None) };
        convert(value)
            .map(Some)
            .ok_or_else(|| bad_request(format!("'{name}' must be {expected}")))
    }
}

/// An unsigned integer; JavaScript clients may send it with a fraction, such as `3.0`.
pub(super) fn as_unsigned(value: &Json) -> Option<u64> {
    from_value(&Value::from(value.clone())).ok()
}

/// Reads the body; `None` if it is empty.
pub(super) async fn read_json(request: &ApiRequest) -> ApiResult<Option<Json>> {
    Ok(request.value().await?.map(Json::from))
}
