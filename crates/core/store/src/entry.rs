//! Entries of the agency's Raft log.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Value;

/// An applied transaction in the Raft log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LogEntry {
    /// The operations as submitted.
    pub request: Value,
    /// Client id of the transaction.
    pub client_id: Option<Arc<str>>,
    /// Time on the leader, in milliseconds since 1970.
    pub epoch_millis: i64,
}
