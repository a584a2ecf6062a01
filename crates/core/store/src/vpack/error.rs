//! Errors of VelocyPack input.

use std::sync::Arc;

use super::head;
use crate::allocation::OutOfMemory;
use crate::json::MAX_VALUES;
use crate::kinds;

/// Invalid VelocyPack; all offsets are in bytes.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages name the fields")]
pub enum VpackError {
    /// An invalid value; `head` is its first byte, or `None` at the end of the input.
    #[error("{} at offset {offset} {problem}", head::describe(*head))]
    Invalid {
        offset: usize,
        head: Option<u8>,
        problem: VpackProblem,
    },
    /// Trailing bytes after the value.
    #[error("trailing bytes after the value at offset {offset}")]
    Trailing { offset: usize },
    /// Duplicate attribute.
    #[error("the object at offset {offset} has a duplicate attribute \"{name}\"")]
    DuplicateName { offset: usize, name: Arc<str> },
    /// More values than fit into memory: a value can be a single byte.
    #[error("more than {MAX_VALUES} values")]
    TooManyValues,
    /// The values do not fit into the process.
    #[error(transparent)]
    OutOfMemory(#[from] OutOfMemory),
}

/// Defects of invalid VelocyPack.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum VpackProblem {
    /// The value extends past the end of the input, or of its array or object.
    #[error("is truncated")]
    Truncated,
    /// Its type has no JSON equivalent.
    #[error("has no JSON form")]
    NoJsonForm,
    /// Wrong length.
    #[error("has a wrong length")]
    WrongLength,
    /// Wrong number of members.
    #[error("has a wrong number of members")]
    WrongCount,
    /// An attribute name is neither a string nor a known number.
    #[error("is not an attribute name")]
    WrongName,
    /// Too many levels of arrays and objects.
    #[error("is nested too deeply")]
    TooDeep,
}

impl VpackError {
    /// Stable dotted name.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Invalid { problem, .. } => match problem {
                VpackProblem::Truncated => kinds::VPACK_TRUNCATED,
                VpackProblem::NoJsonForm => kinds::VPACK_NO_JSON_FORM,
                VpackProblem::WrongLength => kinds::VPACK_WRONG_LENGTH,
                VpackProblem::WrongCount => kinds::VPACK_WRONG_COUNT,
                VpackProblem::WrongName => kinds::VPACK_WRONG_NAME,
                VpackProblem::TooDeep => kinds::VPACK_TOO_DEEP,
            },
            Self::Trailing { .. } => kinds::VPACK_TRAILING,
            Self::DuplicateName { .. } => kinds::VPACK_DUPLICATE_NAME,
            Self::TooManyValues => kinds::VPACK_TOO_MANY_VALUES,
            Self::OutOfMemory(_) => kinds::LIMIT_ADDRESS_SPACE,
        }
    }
}
