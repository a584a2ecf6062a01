//! Errors and warnings of queries.

use agencysh_store::ErrorCode;

pub(crate) type Result<T> = std::result::Result<T, QueryError>;

/// Why a query fails, or a warning.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    /// Valid AQL outside the subset; has the name of the construct.
    #[error("AQL: not implemented in the emulator: {0}")]
    Unsupported(String),
    /// The query is too large, or needs too many rows or too much memory.
    #[error("AQL: resource limit exceeded: {0}")]
    ResourceLimit(String),
    /// A write got an `_id` instead of a key.
    #[error("AQL: document not found: '{0}' is not a key")]
    IdAsKey(String),
    /// An object that selects a document has no string `_key`.
    #[error("AQL: missing document key")]
    KeyMissing,
    /// A write got something other than an object or a key.
    #[error("AQL: invalid document type")]
    DocumentType,
    /// The text is not AQL.
    #[error("AQL: syntax error, {problem} at position {line}:{column}")]
    Syntax {
        /// What was found, and what was expected.
        problem: String,
        /// Counted from 1.
        line: usize,
        /// In characters, counted from 1.
        column: usize,
    },
    /// The text is empty.
    #[error("AQL: query is empty")]
    Empty,
    /// An offset or count is negative or not a number.
    #[error("AQL: number out of range: LIMIT needs numbers that are not negative")]
    InvalidLimit,
    /// A variable is bound twice.
    #[error("AQL: variable '{0}' is assigned multiple times")]
    VariableRedeclared(String),
    /// A variable is not in scope here, so ArangoDB treats its name as a collection.
    #[error("AQL: collection or view not found: {0}; no variable of this name is bound here")]
    UnknownVariable(String),
    /// Expressions or values have more levels than this.
    #[error("AQL: too much nesting: more than {0} levels")]
    TooMuchNesting(usize),
    /// An option of a write has an invalid value.
    #[error("AQL: bad parameter: invalid value of the option '{0}'")]
    InvalidOption(String),
    /// Only a warning: a write has no option of this name.
    #[error("unknown OPTIONS attribute '{0}'")]
    UnknownOption(String),
    /// A function is called with too few or too many arguments.
    #[error("AQL: invalid number of arguments for function '{0}()'")]
    ArgumentCount(String),
    /// The query uses a bind parameter that has no value.
    #[error("AQL: no value specified for declared bind parameter '{0}'")]
    ParameterMissing(String),
    /// The query does not use a bind parameter that has a value.
    #[error("AQL: bind parameter '{0}' was not declared in the query")]
    ParameterUnused(String),
    /// A bind parameter cannot be used as the name of a collection or attribute.
    #[error("AQL: bind parameter '{0}' has an invalid value or type")]
    ParameterType(String),
    /// Only a warning: the result is null.
    #[error("division by zero")]
    DivisionByZero,
    /// The source of a loop is neither a collection nor an array.
    #[error("AQL: collection or array expected as operand to FOR loop")]
    ArrayExpected,
    /// A collection is used where a value is expected.
    #[error("AQL: collection '{0}' used as expression operand")]
    CollectionAsOperand(String),
    /// A collection is used after the query has written to it.
    #[error("AQL: access after data-modification of collection '{0}'")]
    AccessAfterWrite(String),
}

impl QueryError {
    /// ArangoDB's error code.
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::Unsupported(_) => ErrorCode::NotImplemented,
            Self::InvalidOption(_) => ErrorCode::BadParameter,
            Self::UnknownOption(_) => ErrorCode::QueryInvalidOptionsAttribute,
            Self::ResourceLimit(_) => ErrorCode::ResourceLimit,
            Self::IdAsKey(_) => ErrorCode::ArangoDocumentNotFound,
            Self::KeyMissing => ErrorCode::ArangoDocumentKeyBad,
            Self::DocumentType => ErrorCode::ArangoDocumentTypeInvalid,
            Self::Syntax { .. } => ErrorCode::QueryParse,
            Self::Empty => ErrorCode::QueryEmpty,
            Self::InvalidLimit => ErrorCode::QueryNumberOutOfRange,
            Self::VariableRedeclared(_) => ErrorCode::QueryVariableRedeclared,
            Self::UnknownVariable(_) => ErrorCode::ArangoDataSourceNotFound,
            Self::TooMuchNesting(_) => ErrorCode::QueryTooMuchNesting,
            Self::ArgumentCount(_) => ErrorCode::QueryFunctionArgumentNumberMismatch,
            Self::ParameterMissing(_) => ErrorCode::QueryBindParameterMissing,
            Self::ParameterUnused(_) => ErrorCode::QueryBindParameterUndeclared,
            Self::ParameterType(_) => ErrorCode::QueryBindParameterType,
            Self::DivisionByZero => ErrorCode::QueryDivisionByZero,
            Self::ArrayExpected => ErrorCode::QueryArrayExpected,
            Self::CollectionAsOperand(_) => ErrorCode::QueryCollectionUsedInExpression,
            Self::AccessAfterWrite(_) => ErrorCode::QueryAccessAfterModification,
        }
    }

    /// A syntax error at a byte offset of the query.
    pub(crate) fn syntax(query: &str, offset: usize, problem: impl Into<String>) -> Self {
        let before = &query[..offset];
        let line = before.matches('\n').count() + 1;
        let column = before.chars().rev().take_while(|&character| character != '\n').count() + 1;
        Self::Syntax {
            problem: problem.into(),
            line,
            column,
        }
    }
}

pub(crate) fn unsupported<T>(construct: impl Into<String>) -> Result<T> {
    Err(QueryError::Unsupported(construct.into()))
}
