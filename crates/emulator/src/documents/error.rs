//! Why an operation on one document fails.

use std::sync::Arc;

use agencysh_agency::Value;
use agencysh_agency::error_codes::error_code;
use axum::http::StatusCode;
use serde::{Deserialize, Serialize};

use super::MAX_DEPTH;
use crate::web::{ApiError, response};

/// Why an operation on one document fails; in a list, the others go on.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub(crate) enum DocumentError {
    NotFound,
    KeyExists(Arc<str>),
    /// The document has another revision than the expected one. With its `_id`, `_key` and `_rev`.
    Conflict(Value),
    NotAnObject,
    TooDeep,
    InvalidKey,
    /// Neither a key, nor an id, nor an object with one.
    InvalidSelector,
    /// An id of another collection.
    OtherCollection,
    /// The collection generates all keys.
    UnexpectedKey,
    /// A key was given, but the collection has other shard keys.
    KeyWithShardKeys,
    ShardKeyChanged,
    InvalidEdge,
    FailurePoint,
}

impl DocumentError {
    /// The HTTP status if it is the only document, and ArangoDB's error number.
    pub(crate) fn status_and_number(&self) -> (StatusCode, u32) {
        match self {
            Self::NotFound => (StatusCode::NOT_FOUND, 1202),
            Self::KeyExists(_) => (StatusCode::CONFLICT, 1210),
            Self::Conflict(_) => (StatusCode::PRECONDITION_FAILED, 1200),
            Self::NotAnObject => (StatusCode::BAD_REQUEST, 1227),
            Self::TooDeep => (StatusCode::BAD_REQUEST, 10),
            Self::InvalidKey => (StatusCode::BAD_REQUEST, 1221),
            Self::InvalidSelector => (StatusCode::BAD_REQUEST, 1205),
            Self::OtherCollection => (StatusCode::BAD_REQUEST, 1213),
            Self::UnexpectedKey => (StatusCode::BAD_REQUEST, 1222),
            Self::KeyWithShardKeys => (StatusCode::BAD_REQUEST, 1466),
            Self::ShardKeyChanged => (StatusCode::BAD_REQUEST, 1469),
            Self::InvalidEdge => (StatusCode::BAD_REQUEST, 1233),
            Self::FailurePoint => (StatusCode::INTERNAL_SERVER_ERROR, 22),
        }
    }

    fn message(&self) -> String {
        let standard = error_code(self.status_and_number().1).map_or("", |error| error.message);
        match self {
            Self::KeyExists(key) => {
                format!("{standard} - in index primary of type primary over '_key'; conflicting key: {key}")
            }
            Self::TooDeep => format!("a document is nested more than {MAX_DEPTH} levels deep"),
            _ => standard.to_owned(),
        }
    }

    /// `{error, errorNum, errorMessage}`, and no more: drivers take an element of a list with `_id` for a success.
    pub(crate) fn to_value(&self) -> Value {
        response::object([
            ("error", Value::Bool(true)),
            ("errorNum", u64::from(self.status_and_number().1).into()),
            ("errorMessage", self.message().as_str().into()),
        ])
    }
}

impl From<DocumentError> for ApiError {
    fn from(error: DocumentError) -> Self {
        let (status, number) = error.status_and_number();
        Self::numbered(status, number, error.message())
    }
}
