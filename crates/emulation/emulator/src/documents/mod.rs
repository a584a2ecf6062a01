//! Documents in a shard, and the requests that coordinators send to its leader. This module does no I/O.
//!
//! The emulator has documents so that a failover has something to lose. Both replication versions share this model: the
//! leader evaluates a [`ShardOperation`] on its [`Replica`], and the resulting [`ShardChange`] is replicated.
//!
//! The coordinator chooses the keys and an id for a write beforehand, and revisions are derived from that id, so the
//! evaluation is a pure function. A replica remembers how to undo its latest writes. If a write is sent again, it is
//! evaluated on the documents that it found the first time, so it has the same outcomes and no second effect.
//!
//! * `error`: why an operation on one document fails
//! * `keys`: key generators that run on the leader
//! * `operation`: reads and writes, and their evaluation
//! * `replica`: one server's copy of a shard
//! * `unique`: unique indexes

mod error;
mod keys;
mod operation;
mod replica;
mod unique;

use std::sync::Arc;

use agencysh_model::{LogName, Tree, paths, server_id};
use agencysh_store::Value;
use serde::{Deserialize, Serialize};

pub(crate) use error::DocumentError;
pub(crate) use keys::{KeySequence, padded_key};
pub(crate) use operation::{DocumentItem, DocumentWrite, DocumentWriteOptions, ShardOperation, shard_key};
pub(crate) use replica::{Replica, ShardChange};
pub(crate) use unique::UniqueIndex;

/// The path at which a DB-server accepts a [`ShardRequest`]. The parameter `to` names the server, as another one may
/// reuse its port. `index` is the log index of the coordinator's copy of the agency.
pub(crate) const REQUEST_PATH: &str = "/_api/shard/internal/request";

/// Maximum nesting of a document or a log entry. Messages and journals add some levels.
pub(crate) const MAX_DEPTH: usize = 180;

const MAX_KEY_BYTES: usize = 254;

/// The result for one document.
pub(crate) type DocumentResult = Result<Value, DocumentError>;

/// The response to a [`ShardRequest`].
pub(crate) type ShardResponse = Result<Vec<DocumentResult>, ShardRefusal>;

/// Request from a coordinator to the leader of a shard.
#[derive(Debug, Deserialize, Serialize)]
pub(crate) struct ShardRequest {
    pub(crate) shard: ShardName,
    pub(crate) operation: ShardOperation,
}

/// Why a server does not execute a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub(crate) enum ShardRefusal {
    /// The server is not currently the leader. A write may have taken effect, but sending it again is safe.
    NotLeader,
    /// Fewer servers are in sync than the write concern.
    WriteConcern,
}

/// A shard, with the database and the id of its collection.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
pub(crate) struct ShardName {
    pub(crate) database: Arc<str>,
    pub(crate) collection: Arc<str>,
    pub(crate) shard: Arc<str>,
}

impl ShardName {
    /// Path of its collection in the Plan.
    pub(crate) fn planned_collection(&self) -> String {
        paths::plan_collection(&self.database, &self.collection)
    }

    /// Path of its planned servers.
    pub(crate) fn planned_servers(&self) -> String {
        format!("{}/shards/{}", self.planned_collection(), self.shard)
    }

    /// Path of its entry in Current.
    pub(crate) fn current(&self) -> String {
        let collection = paths::current_collection(&self.database, &self.collection);
        format!("{collection}/{}", self.shard)
    }

    /// The planned unique indexes of its collection.
    pub(crate) fn unique_indexes(&self, tree: &Tree) -> Vec<UniqueIndex> {
        tree.get(&self.planned_collection())
            .map(UniqueIndex::all_of)
            .unwrap_or_default()
    }

    /// Its replicated log; `None` with replication version 1.
    pub(crate) fn log(&self, tree: &Tree) -> Option<LogName> {
        let mut logs = tree.shard_logs(&self.database, &self.collection).into_iter();
        let (_, log) = logs.find(|(shard, _)| **shard == *self.shard)?;
        Some(LogName {
            database: self.database.clone(),
            log,
        })
    }

    /// Its planned leader, even one that has to resign.
    pub(crate) fn leader<'a>(&self, tree: &'a Tree) -> Option<&'a str> {
        if tree.uses_replication2(&self.database) {
            return tree.planned_leader(&self.database, self.log(tree)?.log);
        }
        tree.strings(&self.planned_servers()).next().map(server_id)
    }
}

/// Converts a message to a value.
pub(crate) fn to_value(message: &impl Serialize) -> Value {
    // This cannot fail: all keys of the messages are strings.
    serde_json::to_value(message).unwrap_or_default().into()
}

/// Returns whether arrays and objects are nested more than `levels` deep.
pub(crate) fn is_deeper(value: &Value, levels: usize) -> bool {
    let is_child_deeper = |child: &Value| levels == 0 || is_deeper(child, levels - 1);
    match value {
        Value::Array(elements) => elements.iter().any(is_child_deeper),
        Value::Object(object) => object.iter().any(|(_, child)| is_child_deeper(child)),
        _ => false,
    }
}

/// Returns whether a string may be the key of a document.
pub(crate) fn is_valid_key(key: &str) -> bool {
    (1..=MAX_KEY_BYTES).contains(&key.len())
        && key
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"_-:.@()+,=;$!*'%".contains(&byte))
}
