//! The part of AQL that the emulator serves; no I/O.
//!
//! [`Query::parse`] checks a query, inserts its bind parameters, and names the collections that it uses. The caller
//! reads these collections and calls [`Query::execute`], which runs until the query ends or has something to write. The
//! caller does the write and calls [`PendingWrite::resume`]. No step waits, so each can run on a thread for blocking
//! work.
//!
//! * `lexer`, `parser`: from text to the operations and expressions of `ast`
//! * `values`: the order of values and their conversions
//! * `evaluator`: the value of an expression in a row
//! * `execution`: operations, each of which maps all rows to new rows
//! * `budget`: limits of rows, memory and nesting

mod ast;
mod budget;
mod error;
mod evaluator;
mod execution;
mod lexer;
mod parser;
mod values;

#[cfg(test)]
mod tests;

pub use ast::{OverwriteMode, Query, WriteKind, WriteOptions};
pub use error::QueryError;
pub use evaluator::{Collections, MAX_WARNINGS, Random};
pub use execution::{PendingWrite, QueryProgress, QueryResult, QueryStatistics};
