//! One server's copy of a shard.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

use agencysh_store::{Object, Value};
use serde::{Deserialize, Serialize};

use super::unique::UniqueEntries;

/// Number of writes that a replica recognizes when they are sent again.
const REMEMBERED_WRITES: usize = 256;

/// Keys with their documents, in the order in which they are written; `None` removes one.
pub(crate) type NewVersions = Vec<(Arc<str>, Option<Value>)>;

/// New versions of documents. Applying it to equal replicas gives equal replicas.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ShardChange {
    /// Id of the write that has caused it; `None` for a part of a copy.
    pub(crate) write_id: Option<u64>,
    pub(crate) documents: NewVersions,
    /// The new [`Replica::last_key`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) last_key: Option<u64>,
    /// The new [`Replica::revision`].
    #[serde(default)]
    pub(crate) revision: u64,
}

impl ShardChange {
    /// The change that turns a set of documents into a replica. Fast if one is a modified clone of the other.
    pub(crate) fn between(before: &Object, after: &Replica) -> Self {
        let documents = before
            .diff(&after.documents)
            .map(|(key, _, new)| (key.clone(), new.cloned()));
        Self {
            write_id: None,
            documents: documents.collect(),
            last_key: after.last_key,
            revision: after.revision,
        }
    }

    /// Applies this change and returns the one that undoes it.
    fn apply_to(&self, replica: &mut Replica) -> Self {
        let documents = &mut replica.documents;
        let mut undo = Vec::with_capacity(self.documents.len());
        for (key, document) in &self.documents {
            let previous = match document {
                Some(document) => documents.insert(key.clone(), document.clone()),
                None => documents.remove(key),
            };
            undo.push((key.clone(), previous));
        }

        // A key may occur several times, and its oldest version has to be restored last.
        undo.reverse();
        Self {
            write_id: self.write_id,
            documents: undo,
            last_key: std::mem::replace(&mut replica.last_key, self.last_key),
            revision: std::mem::replace(&mut replica.revision, self.revision),
        }
    }
}

/// The documents of a shard on one server.
#[derive(Clone, Debug, Default)]
pub(crate) struct Replica {
    /// By key.
    pub(crate) documents: Object,
    /// The highest number among the keys so far, if the collection has a [`super::KeySequence`].
    pub(super) last_key: Option<u64>,
    /// The number that the leader has given to the last write. It grows with each write.
    pub(crate) revision: u64,
    /// A cache, which clones share.
    pub(super) unique_entries: Arc<Mutex<UniqueEntries>>,
    /// The changes that undo the latest writes. A coordinator that got no response sends a write again, perhaps to
    /// another leader; these changes let it get the same result without a second effect.
    recent: VecDeque<Arc<ShardChange>>,
}

impl Replica {
    pub(crate) fn apply(&mut self, change: &ShardChange) {
        let undo = change.apply_to(self);
        if change.write_id.is_some() {
            self.recent.push_front(Arc::new(undo));
            self.recent.truncate(REMEMBERED_WRITES);
        }
    }

    fn undo_of(&self, write_id: u64) -> Option<&Arc<ShardChange>> {
        self.recent.iter().find(|undo| undo.write_id == Some(write_id))
    }

    /// Returns whether a write is one of the latest.
    pub(crate) fn has_applied(&self, write_id: u64) -> bool {
        self.undo_of(write_id).is_some()
    }

    /// The part of the replica that an applied write depended on, as it was before that write.
    pub(super) fn before(&self, write_id: u64) -> Option<Self> {
        let undo = self.undo_of(write_id)?;
        let mut before = Self::default();
        undo.apply_to(&mut before);
        Some(before)
    }
}
