//! A parsed query. Bind parameters have been replaced by constants, and variables by their positions in a row.
//!
//! A *row* holds one value for each variable in scope, in the order of their declaration. In `FOR a IN 1..2 LET b = a *
//! 10 RETURN b`, the rows are `[1, 10]` and `[2, 20]`, and `b` is position 1.

use std::collections::BTreeSet;
use std::sync::Arc;

use agencysh_store::Value;
use serde::{Deserialize, Serialize};

use crate::error::QueryError;

/// A query with the values of its bind parameters.
#[derive(Debug, Default)]
pub struct Query {
    pub(crate) operations: Vec<Operation>,
    /// The operand of RETURN; `None` if the query ends with a write.
    pub(crate) projection: Option<Projection>,
    pub(crate) read_collections: BTreeSet<String>,
    pub(crate) written_collections: BTreeSet<String>,
    /// The first name that is used as a value but is not a variable. The right error depends on whether a collection
    /// has this name, so it is reported only when the query is executed.
    pub(crate) collection_operand: Option<String>,
    /// Whether the query contains `LENGTH(collection)`.
    pub(crate) counts_collection: bool,
    /// The warnings of the parser.
    pub(crate) warnings: Vec<QueryError>,
}

impl Query {
    /// Names of the collections whose documents [`Query::execute`] needs.
    pub fn read_collections(&self) -> &BTreeSet<String> {
        &self.read_collections
    }

    /// Names of the collections that the query writes to.
    pub fn written_collections(&self) -> &BTreeSet<String> {
        &self.written_collections
    }

    /// Returns whether the query uses collections only as the sources of loops.
    pub fn only_scans(&self) -> bool {
        self.written_collections.is_empty() && !self.counts_collection
    }
}

/// A step of a query, which turns the rows of the previous step into new rows.
#[derive(Debug)]
pub(crate) enum Operation {
    /// Appends a document to each copy of a row.
    ForCollection(String),
    /// Appends an element to each copy of a row.
    ForArray(Expression),
    Filter(Expression),
    /// Appends a value to each row.
    Let(Expression),
    Sort(Vec<SortKey>),
    Limit {
        offset: usize,
        count: usize,
    },
    /// Replaces all rows with a single row that holds their count.
    Count,
    /// Appends `OLD` and `NEW` to each row.
    Write(Write),
}

#[derive(Debug)]
pub(crate) struct Projection {
    pub(crate) value: Expression,
    pub(crate) is_distinct: bool,
}

#[derive(Debug)]
pub(crate) struct SortKey {
    pub(crate) value: Expression,
    pub(crate) is_descending: bool,
}

#[derive(Debug)]
pub(crate) struct Write {
    pub(crate) kind: WriteKind,
    pub(crate) collection: String,
    /// The operand of the keyword: a document, or a key.
    pub(crate) subject: Expression,
    /// The operand of WITH.
    pub(crate) content: Option<Expression>,
    pub(crate) options: WriteOptions,
}

/// An operation that changes documents.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum WriteKind {
    /// `INSERT`.
    Insert,
    /// `UPDATE`.
    Update,
    /// `REPLACE`.
    Replace,
    /// `REMOVE`.
    Remove,
}

/// What `INSERT` does if the key exists.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum OverwriteMode {
    /// Fails.
    Conflict,
    /// Keeps the stored document.
    Ignore,
    /// Replaces the stored document.
    Replace,
    /// Updates the stored document.
    Update,
}

impl OverwriteMode {
    /// The mode with this name in AQL and in the HTTP API.
    pub fn named(name: &str) -> Option<Self> {
        match name {
            "conflict" => Some(Self::Conflict),
            "ignore" => Some(Self::Ignore),
            "replace" => Some(Self::Replace),
            "update" => Some(Self::Update),
            _ => None,
        }
    }
}

/// The `OPTIONS` of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WriteOptions {
    /// A document that cannot be written does not end the query.
    pub ignore_errors: bool,
    /// `overwriteMode`, or the mode that the `overwrite` option implies.
    pub overwrite_mode: OverwriteMode,
    /// An update stores null instead of deleting the attribute.
    pub keep_null: bool,
    /// An update recurses into objects.
    pub merge_objects: bool,
    /// `_rev` is not a precondition.
    pub ignore_revisions: bool,
    /// `waitForSync`.
    pub wait_for_sync: bool,
}

impl Default for WriteOptions {
    fn default() -> Self {
        Self {
            ignore_errors: false,
            overwrite_mode: OverwriteMode::Conflict,
            keep_null: true,
            merge_objects: true,
            ignore_revisions: true,
            wait_for_sync: false,
        }
    }
}

/// Chains of operators and accessors are stored as lists, so that a long chain does not cause deep recursion.
#[derive(Debug)]
pub(crate) enum Expression {
    Constant(Value),
    /// A position in the row.
    Variable(usize),
    Array(Vec<Expression>),
    Object(Vec<(Arc<str>, Expression)>),
    Access(Box<Expression>, Vec<Accessor>),
    Unary(UnaryOperator, Box<Expression>),
    /// The first operand, and the operators that are applied to it from left to right.
    Binary(Box<Expression>, Vec<(BinaryOperator, Expression)>),
    /// The condition, the value if it is true, and the value otherwise.
    Ternary(Box<[Expression; 3]>),
    Length(Box<Expression>),
    CollectionLength(String),
    Concat(Vec<Expression>),
    Random,
}

impl Expression {
    pub(crate) fn as_constant(&self) -> Option<&Value> {
        match self {
            Self::Constant(value) => Some(value),
            _ => None,
        }
    }

    /// The bounds, if this is `from..to`.
    pub(crate) fn as_range(&self) -> Option<(&Self, &Self)> {
        let Self::Binary(from, rest) = self else { return None };
        let [(BinaryOperator::Range, to)] = &rest[..] else {
            return None;
        };
        Some((from, to))
    }
}

#[derive(Debug)]
pub(crate) enum Accessor {
    /// `.name`
    Attribute(String),
    /// `[index]`
    Index(Expression),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum UnaryOperator {
    Not,
    Plus,
    Minus,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BinaryOperator {
    Or,
    And,
    Equal,
    NotEqual,
    In,
    NotIn,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    Range,
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
}

impl BinaryOperator {
    /// A greater number binds tighter.
    pub(crate) fn precedence(self) -> u8 {
        match self {
            Self::Or => 1,
            Self::And => 2,
            Self::Equal | Self::NotEqual => 3,
            Self::In | Self::NotIn => 4,
            Self::Less | Self::LessOrEqual | Self::Greater | Self::GreaterOrEqual => 5,
            Self::Range => 6,
            Self::Add | Self::Subtract => 7,
            Self::Multiply | Self::Divide | Self::Remainder => 8,
        }
    }
}
