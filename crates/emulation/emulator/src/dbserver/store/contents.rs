//! The persistent data of a DB-server: its replicated logs, and its copies of shards.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;

use agencysh_model::LogName;
use agencysh_store::Object;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::dbserver::log::persistent_state::{LogChange, PersistentState};
use crate::documents::{Replica, ShardChange, ShardName};

/// A kind of item that a store keeps by name, and that is changed by applying records.
pub(crate) trait Stored: Clone + Debug + Send + 'static {
    type Name: Clone + Debug + Ord + Send;
    type Record: Clone + Debug + DeserializeOwned + Serialize + Send;

    /// Name of the journal and of its lock, without their extensions.
    const FILE_STEM: &str;

    /// Applies a record. Returns false if it is inconsistent with the current state.
    fn apply(contents: &mut StoreContents<Self>, record: Self::Record) -> bool;

    /// The record that creates this from nothing.
    fn record(&self, name: Self::Name) -> Self::Record;
}

pub(crate) type StoreContents<T> = BTreeMap<<T as Stored>::Name, T>;

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub(crate) struct ReplicatedLogRecord {
    #[serde(flatten)]
    pub(crate) log: LogName,
    /// `None` if the log was deleted.
    pub(crate) changes: Option<Vec<LogChange>>,
}

impl Stored for PersistentState {
    type Name = LogName;
    type Record = ReplicatedLogRecord;

    const FILE_STEM: &str = "replicated-logs";

    fn apply(logs: &mut StoreContents<Self>, record: ReplicatedLogRecord) -> bool {
        let Some(changes) = record.changes else {
            logs.remove(&record.log);
            return true;
        };
        let state = logs.entry(record.log).or_default();
        changes.iter().all(|change| state.apply(change))
    }

    fn record(&self, log: LogName) -> ReplicatedLogRecord {
        ReplicatedLogRecord {
            log,
            changes: Some(self.changes()),
        }
    }
}

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct ShardRecord {
    pub(crate) shard: ShardName,
    pub(crate) change: ReplicaChange,
}

#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum ReplicaChange {
    Apply(Arc<ShardChange>),
    /// Like `Apply`, but starts from an empty replica.
    Replace(Arc<ShardChange>),
    Delete,
}

impl Stored for Replica {
    type Name = ShardName;
    type Record = ShardRecord;

    const FILE_STEM: &str = "shards";

    fn apply(shards: &mut StoreContents<Self>, ShardRecord { shard, change }: ShardRecord) -> bool {
        match change {
            ReplicaChange::Apply(change) => shards.entry(shard).or_default().apply(&change),
            ReplicaChange::Replace(change) => {
                shards.remove(&shard);
                shards.entry(shard).or_default().apply(&change);
            }
            ReplicaChange::Delete => {
                shards.remove(&shard);
            }
        }
        true
    }

    fn record(&self, shard: ShardName) -> ShardRecord {
        let all = ShardChange::between(&Object::new(), self);
        ShardRecord {
            shard,
            change: ReplicaChange::Replace(Arc::new(all)),
        }
    }
}
