//! Why an operation on one document fails.

use std::sync::Arc;

use agencysh_store::{ErrorCode, Value};
use axum::http::StatusCode;
use serde::{Deserialize, Serialize};

use super::MAX_DEPTH;
use crate::web::{ApiError, response};

/// Why an operation on one document fails. In a list, the other documents are still processed.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub(crate) enum DocumentError {
    NotFound,
    KeyExists(Arc<str>),
    /// The document with this key has the same values in the described index.
    NotUnique {
        index: String,
        key: Arc<str>,
    },
    OutOfKeys,
    /// The document's revision is not the expected one. Holds its `_id`, `_key` and `_rev`.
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
    /// The HTTP status if it is the only document, and ArangoDB's error code.
    pub(crate) fn status_and_code(&self) -> (StatusCode, ErrorCode) {
        match self {
            Self::NotFound => (StatusCode::NOT_FOUND, ErrorCode::ArangoDocumentNotFound),
            Self::OutOfKeys => (StatusCode::INTERNAL_SERVER_ERROR, ErrorCode::ArangoOutOfKeys),
            Self::KeyExists(_) | Self::NotUnique { .. } => {
                (StatusCode::CONFLICT, ErrorCode::ArangoUniqueConstraintViolated)
            }
            Self::Conflict(_) => (StatusCode::PRECONDITION_FAILED, ErrorCode::ArangoConflict),
            Self::NotAnObject => (StatusCode::BAD_REQUEST, ErrorCode::ArangoDocumentTypeInvalid),
            Self::TooDeep => (StatusCode::BAD_REQUEST, ErrorCode::BadParameter),
            Self::InvalidKey => (StatusCode::BAD_REQUEST, ErrorCode::ArangoDocumentKeyBad),
            Self::InvalidSelector => (StatusCode::BAD_REQUEST, ErrorCode::ArangoDocumentHandleBad),
            Self::OtherCollection => (StatusCode::BAD_REQUEST, ErrorCode::ArangoCrossCollectionRequest),
            Self::UnexpectedKey => (StatusCode::BAD_REQUEST, ErrorCode::ArangoDocumentKeyUnexpected),
            Self::KeyWithShardKeys => (StatusCode::BAD_REQUEST, ErrorCode::ClusterMustNotSpecifyKey),
            Self::ShardKeyChanged => (
                StatusCode::BAD_REQUEST,
                ErrorCode::ClusterMustNotChangeShardingAttributes,
            ),
            Self::InvalidEdge => (StatusCode::BAD_REQUEST, ErrorCode::ArangoInvalidEdgeAttribute),
            Self::FailurePoint => (StatusCode::INTERNAL_SERVER_ERROR, ErrorCode::Debug),
        }
    }

    pub(crate) fn message(&self) -> String {
        let standard = self.status_and_code().1.message();
        match self {
            Self::KeyExists(key) => {
                format!("{standard} - in index primary of type primary over '_key'; conflicting key: {key}")
            }
            Self::NotUnique { index, key } => format!("{standard} - in index {index}; conflicting key: {key}"),
            Self::TooDeep => format!("a document is nested more than {MAX_DEPTH} levels deep"),
            _ => standard.to_owned(),
        }
    }

    /// Returns only `{error, errorNum, errorMessage}`, because drivers treat a list element with `_id` as a success.
    pub(crate) fn to_value(&self) -> Value {
        response::object([
            ("error", Value::Bool(true)),
            ("errorNum", u64::from(self.status_and_code().1.number()).into()),
            ("errorMessage", self.message().as_str().into()),
        ])
    }
}

impl From<DocumentError> for ApiError {
    fn from(error: DocumentError) -> Self {
        let (status, code) = error.status_and_code();
        Self::numbered(status, code.number(), error.message())
    }
}
