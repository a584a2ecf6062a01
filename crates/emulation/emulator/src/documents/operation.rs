//! Reads and writes of a shard, and their evaluation.
//!
//! Evaluating an operation leaves the replica's documents as they are. It yields the *outcomes*, which are the results
//! for the client, and for a write a *change*, which the caller replicates and applies.

use std::sync::Arc;

use agencysh_aql::{OverwriteMode, WriteKind};
use agencysh_store::{Object, Value};
use serde::{Deserialize, Serialize};

use super::unique::UniqueEntries;
use super::{DocumentError, DocumentResult, KeySequence, Replica, ShardChange, UniqueIndex, is_valid_key};
use crate::lock;

/// The attributes that the server sets.
const META: [&str; 3] = ["_id", "_key", "_rev"];

/// An operation that a coordinator requests of a shard.
#[derive(Debug, Deserialize, Serialize)]
pub(crate) enum ShardOperation {
    /// Gives one outcome, the number of documents.
    Count,
    /// Gives each document.
    All,
    /// Gives an outcome for each item.
    Read(Vec<DocumentItem>),
    /// Gives an outcome for each item.
    Write(DocumentWrite),
    /// Gives one outcome, which has no content.
    Truncate { write_id: u64, wait_for_sync: bool },
    /// Gives no outcome. After it, each write is either visible to reads, or will be checked against the unique indexes
    /// of a Plan that is at least as new as the coordinator's.
    Barrier,
}

impl ShardOperation {
    /// Returns whether the operation is a read, which need not wait for writes in progress.
    pub(crate) fn is_read(&self) -> bool {
        matches!(self, Self::Count | Self::All | Self::Read(_))
    }

    /// Replaces the unique indexes of a write. A leader does so when the write has its turn.
    pub(crate) fn set_unique_indexes(&mut self, indexes: Vec<UniqueIndex>) {
        if let Self::Write(write) = self {
            write.unique_indexes = indexes;
        }
    }

    /// The id of a write; `None` for other operations.
    pub(crate) fn write_id(&self) -> Option<u64> {
        match self {
            Self::Write(write) => Some(write.id),
            Self::Truncate { write_id, .. } => Some(*write_id),
            Self::Count | Self::All | Self::Read(_) | Self::Barrier => None,
        }
    }

    /// Returns whether its change has to be on disk before the response.
    pub(crate) fn waits_for_sync(&self) -> bool {
        match self {
            Self::Write(write) => write.options.wait_for_sync,
            Self::Truncate { wait_for_sync, .. } => *wait_for_sync,
            Self::Count | Self::All | Self::Read(_) | Self::Barrier => false,
        }
    }

    /// The name of the failure point that makes it fail.
    pub(crate) fn failure_point(&self) -> Option<&'static str> {
        match self {
            Self::Count | Self::All | Self::Barrier => None,
            Self::Read(_) => Some("LogicalCollection::read"),
            Self::Truncate { .. } => Some("LogicalCollection::truncate"),
            Self::Write(write) => Some(match write.kind {
                WriteKind::Insert => "LogicalCollection::insert",
                WriteKind::Replace => "LogicalCollection::replace",
                WriteKind::Update => "LogicalCollection::update",
                WriteKind::Remove => "LogicalCollection::remove",
            }),
        }
    }

    /// The outcomes if its failure point is set.
    pub(crate) fn failed(&self) -> Vec<DocumentResult> {
        let count = match self {
            Self::Read(items) | Self::Write(DocumentWrite { items, .. }) => items.len(),
            Self::Count | Self::All | Self::Truncate { .. } => 1,
            Self::Barrier => 0,
        };
        vec![Err(DocumentError::FailurePoint); count]
    }

    /// Returns the outcomes, and the change to replicate if there is one. A write that the replica has applied gets the
    /// same outcomes as before.
    pub(crate) fn evaluate(&self, replica: &Replica) -> (Vec<DocumentResult>, Option<ShardChange>) {
        let documents = &replica.documents;
        let mut change = ShardChange {
            write_id: self.write_id(),
            documents: Vec::new(),
            last_key: replica.last_key,
            revision: replica.revision.saturating_add(1),
        };
        let outcomes = match self {
            Self::Barrier => Vec::new(),
            Self::Count => return (vec![Ok((documents.len() as u64).into())], None),
            Self::All => {
                return (documents.iter().map(|(_, stored)| Ok(stored.clone())).collect(), None);
            }
            Self::Read(items) => {
                return (items.iter().map(|item| item.find(documents).cloned()).collect(), None);
            }
            Self::Truncate { .. } => {
                change.documents.extend(documents.keys().map(|key| (key.clone(), None)));
                vec![Ok(Value::Null)]
            }
            Self::Write(write) => {
                // A retried write is evaluated on the documents that its first attempt found.
                let original = replica.before(write.id);
                write.evaluate(original.as_ref().unwrap_or(replica), &mut change)
            }
        };

        if change.documents.is_empty() || change.write_id.is_some_and(|id| replica.has_applied(id)) {
            return (outcomes, None);
        }
        (outcomes, Some(change))
    }
}

/// One document of a request.
#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct DocumentItem {
    /// Empty for a new document that gets its key from [`DocumentWrite::key_sequence`].
    pub(crate) key: Arc<str>,
    /// The revision that the stored document must have.
    pub(crate) revision: Option<Arc<str>>,
    /// The new document or the patch; null for a read or a removal.
    pub(crate) body: Value,
}

impl DocumentItem {
    /// The stored document, if it has the expected revision.
    fn find<'a>(&self, documents: &'a Object) -> Result<&'a Value, DocumentError> {
        let stored = documents.get(&self.key).ok_or(DocumentError::NotFound)?;
        match &self.revision {
            Some(expected) if stored.get("_rev").and_then(Value::as_str) != Some(expected) => {
                Err(DocumentError::Conflict(meta(stored)))
            }
            _ => Ok(stored),
        }
    }
}

/// The options of the HTTP API, with its defaults.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(crate) struct DocumentWriteOptions {
    pub(crate) overwrite_mode: OverwriteMode,
    pub(crate) keep_null: bool,
    pub(crate) merge_objects: bool,
    /// True if the `_rev` of an element is a precondition.
    pub(crate) check_revisions: bool,
    pub(crate) return_new: bool,
    pub(crate) return_old: bool,
    pub(crate) wait_for_sync: bool,
    /// True to compute the outcomes without changing anything.
    pub(crate) dry_run: bool,
}

impl Default for DocumentWriteOptions {
    fn default() -> Self {
        Self {
            overwrite_mode: OverwriteMode::Conflict,
            keep_null: true,
            merge_objects: true,
            check_revisions: false,
            return_new: false,
            return_old: false,
            wait_for_sync: false,
            dry_run: false,
        }
    }
}

/// A document before and after a write.
struct Versions {
    old: Option<Value>,
    new: Option<Value>,
}

/// The working copy of a shard during a write, in which each item sees the effects of the earlier ones.
struct Draft {
    documents: Object,
    last_key: Option<u64>,
    /// The keys that go into the change. They include those that make an item fail, because a retried write must find
    /// these documents as the first attempt did.
    keys: Vec<Arc<str>>,
    /// True once an item has been written.
    has_effect: bool,
}

/// A write of some documents. Its result depends only on itself and on the stored documents.
#[derive(Debug, Deserialize, Serialize)]
pub(crate) struct DocumentWrite {
    /// Unique in the cluster, and the same for each attempt. The new revisions are derived from it.
    pub(crate) id: u64,
    /// Name of the collection.
    pub(crate) collection: Arc<str>,
    pub(crate) has_edges: bool,
    pub(crate) shard_keys: Vec<Arc<str>>,
    pub(crate) unique_indexes: Vec<UniqueIndex>,
    /// Only for an insert.
    pub(crate) key_sequence: Option<KeySequence>,
    pub(crate) kind: WriteKind,
    pub(crate) options: DocumentWriteOptions,
    pub(crate) items: Vec<DocumentItem>,
}

impl DocumentWrite {
    /// Returns the outcomes, and puts the effect into `change`.
    fn evaluate(&self, replica: &Replica, change: &mut ShardChange) -> Vec<DocumentResult> {
        let mut draft = Draft {
            documents: replica.documents.clone(),
            last_key: replica.last_key,
            keys: Vec::new(),
            has_effect: false,
        };
        let mut unique_entries = lock(&replica.unique_entries);

        let mut outcomes = Vec::with_capacity(self.items.len());
        for (position, item) in self.items.iter().enumerate() {
            outcomes.push(self.write_item(item, position, &mut draft, &mut unique_entries));
        }

        if draft.has_effect && !self.options.dry_run {
            change.documents = draft
                .keys
                .iter()
                .map(|key| (key.clone(), draft.documents.get(key).cloned()))
                .collect();
            change.last_key = draft.last_key;
        }
        outcomes
    }

    /// Applies the item at `position` of the request to `draft`. An item that fails changes no document.
    fn write_item(
        &self,
        item: &DocumentItem,
        position: usize,
        draft: &mut Draft,
        unique_entries: &mut UniqueEntries,
    ) -> DocumentResult {
        let item = self.assign_key(item.clone(), &mut draft.last_key)?;
        draft.keys.push(item.key.clone());

        let ignores_existing = self.kind == WriteKind::Insert && self.options.overwrite_mode == OverwriteMode::Ignore;
        if ignores_existing && let Some(stored) = draft.documents.get(&item.key) {
            return Ok(meta(stored));
        }

        let versions = self.versions(&item, position, &draft.documents)?;
        if let Some(new) = &versions.new {
            if let Err(error) = unique_entries.check(&self.unique_indexes, &draft.documents, &item.key, new) {
                if let DocumentError::NotUnique { key, .. } = &error {
                    draft.keys.push(key.clone());
                }
                return Err(error);
            }
            draft.documents.insert(item.key, new.clone());
        } else {
            draft.documents.remove(&item.key);
        }
        draft.has_effect = true;
        Ok(self.response(versions))
    }

    /// Gives the sequence's next key to a new document without one. An explicit key advances the sequence too.
    fn assign_key(&self, mut item: DocumentItem, last_key: &mut Option<u64>) -> Result<DocumentItem, DocumentError> {
        if let Some(sequence) = self.key_sequence {
            if item.key.is_empty() {
                let next = sequence.after(last_key.unwrap_or(0));
                item.key = next.ok_or(DocumentError::OutOfKeys)?.into();
            }
            if let Some(number) = sequence.number(&item.key)
                && last_key.is_none_or(|last| number > last)
            {
                *last_key = Some(number);
            }
        }
        Ok(item)
    }

    /// Evaluates the item at `position` of the request.
    fn versions(&self, item: &DocumentItem, position: usize, documents: &Object) -> Result<Versions, DocumentError> {
        // An insert that may overwrite a stored document becomes a replacement or an update.
        let (kind, old) = match (self.kind, documents.get(&item.key), self.options.overwrite_mode) {
            (WriteKind::Insert, None, _) => (WriteKind::Insert, None),
            (WriteKind::Insert, old, OverwriteMode::Replace) => (WriteKind::Replace, old),
            (WriteKind::Insert, old, OverwriteMode::Update) => (WriteKind::Update, old),
            (WriteKind::Insert, ..) => return Err(DocumentError::KeyExists(item.key.clone())),
            (kind, ..) => (kind, Some(item.find(documents)?)),
        };

        let mut new = match (kind, old) {
            (WriteKind::Remove, _) => {
                return Ok(Versions {
                    old: old.cloned(),
                    new: None,
                });
            }
            (WriteKind::Update, _) if is_empty_patch(&item.body) => {
                return Ok(Versions {
                    old: old.cloned(),
                    new: old.cloned(),
                });
            }
            (WriteKind::Update, Some(old)) => self.merged(old, &item.body),
            _ => item.body.clone(),
        };

        self.set_meta(&mut new, item, position);

        self.check(old, &new)?;
        Ok(Versions {
            old: old.cloned(),
            new: Some(new),
        })
    }

    /// Sets `_id`, `_key` and `_rev`. The revision depends only on the request, so a retry produces the same one.
    fn set_meta(&self, new: &mut Value, item: &DocumentItem, position: usize) {
        let id = format!("{}/{}", self.collection, item.key);
        let revision = format!("_{:x}-{position:x}", self.id);
        let attributes = new.ensure_object();
        attributes.insert("_id".into(), id.as_str().into());
        attributes.insert("_key".into(), Value::String(item.key.clone()));
        attributes.insert("_rev".into(), revision.as_str().into());
    }

    /// Applies the patch of an update.
    fn merged(&self, stored: &Value, patch: &Value) -> Value {
        let Value::Object(patch) = patch else {
            return patch.clone();
        };

        let mut merged = stored.as_object().cloned().unwrap_or_default();
        for (name, value) in patch.iter() {
            if *value == Value::Null && !self.options.keep_null {
                merged.remove(name);
            } else {
                // Merging into null replaces the stored value, but still applies `keep_null` to nested objects.
                let base = match merged.get(name) {
                    Some(stored) if self.options.merge_objects => stored,
                    _ => &Value::Null,
                };
                merged.insert(name.clone(), self.merged(base, value));
            }
        }
        Value::Object(merged)
    }

    /// Checks the attributes of an edge, and that the shard keys stay the same.
    fn check(&self, old: Option<&Value>, new: &Value) -> Result<(), DocumentError> {
        if self.has_edges && !(has_document_id(new, "_from") && has_document_id(new, "_to")) {
            return Err(DocumentError::InvalidEdge);
        }
        if let Some(old) = old
            && self
                .shard_keys
                .iter()
                .any(|name| shard_key(old, name) != shard_key(new, name))
        {
            return Err(DocumentError::ShardKeyChanged);
        }
        Ok(())
    }

    /// The result of the HTTP API for a written document.
    fn response(&self, Versions { old, new }: Versions) -> Value {
        let mut response = new.as_ref().or(old.as_ref()).map(meta).unwrap_or_default();

        if new.is_some()
            && let Some(old) = &old
            && let Some(revision) = old.get("_rev")
        {
            response.ensure_object().insert("_oldRev".into(), revision.clone());
        }
        if self.options.return_old
            && let Some(old) = old
        {
            response.ensure_object().insert("old".into(), old);
        }
        if self.options.return_new
            && let Some(new) = new
        {
            response.ensure_object().insert("new".into(), new);
        }
        response
    }
}

/// Returns whether a patch only identifies its document, in which case the revision stays the same.
fn is_empty_patch(patch: &Value) -> bool {
    patch
        .as_object()
        .is_some_and(|patch| patch.keys().all(|name| **name == *"_key"))
}

/// Returns whether the attribute `name` has the form `COLLECTION/KEY`.
fn has_document_id(document: &Value, name: &str) -> bool {
    let parts = document
        .get(name)
        .and_then(Value::as_str)
        .and_then(|id| id.split_once('/'));
    parts.is_some_and(|(collection, key)| !collection.is_empty() && is_valid_key(key))
}

/// The value of a shard key; null if it is missing.
pub(crate) fn shard_key<'a>(document: &'a Value, name: &str) -> &'a Value {
    document.get(name).unwrap_or(&Value::Null)
}

/// `{_id, _key, _rev}` of a document.
fn meta(document: &Value) -> Value {
    let attributes = document.as_object().into_iter().flat_map(Object::iter);
    let meta = attributes.filter(|(name, _)| META.contains(&&***name));
    Value::Object(meta.map(|(name, value)| (name.clone(), value.clone())).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(id: u64, kind: WriteKind, keys: &[&str]) -> ShardOperation {
        let item = |key: &&str| DocumentItem {
            key: (*key).into(),
            revision: None,
            body: Value::Object(Object::new()),
        };
        ShardOperation::Write(DocumentWrite {
            id,
            collection: "c".into(),
            has_edges: false,
            shard_keys: Vec::new(),
            unique_indexes: Vec::new(),
            key_sequence: None,
            kind,
            options: DocumentWriteOptions::default(),
            items: keys.iter().map(item).collect(),
        })
    }

    /// Spec: DS6, DS20
    #[test]
    fn generated_keys_and_conflicts_survive_a_repetition_and_a_copy() {
        let insert = |id| {
            let mut operation = write(id, WriteKind::Insert, &["", ""]);
            if let ShardOperation::Write(write) = &mut operation {
                let index = serde_json::json!({"fields": ["a"], "unique": true});
                write.unique_indexes.extend(UniqueIndex::read(&index.into()));
                write.key_sequence = Some(KeySequence::Autoincrement {
                    offset: 10,
                    increment: 5,
                });
                write.items[0].body.ensure_object().insert("a".into(), id.into());
            }
            operation
        };
        let mut replica = Replica::default();
        replica.apply(&insert(1).evaluate(&replica).1.unwrap());
        let (first, change) = insert(2).evaluate(&replica);
        assert!(matches!(&first[..], [Ok(_), Err(DocumentError::NotUnique { key, .. })] if **key == *"15"));
        replica.apply(&change.unwrap());

        replica.apply(&write(3, WriteKind::Remove, &["15", "20"]).evaluate(&replica).1.unwrap());
        assert_eq!(insert(2).evaluate(&replica), (first, None));

        let mut copy = Replica::default();
        copy.apply(&ShardChange::between(&Object::new(), &replica));
        for replica in [replica, copy] {
            let (outcomes, _) = insert(4).evaluate(&replica);
            assert_eq!(outcomes[1].as_ref().unwrap().get("_key"), Some(&"35".into()));
        }
    }

    /// Spec: DS46
    #[test]
    fn a_repeated_list_has_its_first_outcomes_whatever_was_written_since() {
        let mut replica = Replica::default();
        let mut execute = |operation: &ShardOperation| {
            let (outcomes, change) = operation.evaluate(&replica);
            change.inspect(|change| replica.apply(change));
            outcomes
        };

        execute(&write(1, WriteKind::Insert, &["a"]));
        let list = write(2, WriteKind::Insert, &["a", "b"]);
        let first = execute(&list);
        assert_eq!(first[0], Err(DocumentError::KeyExists("a".into())));

        execute(&write(3, WriteKind::Remove, &["a"]));
        assert_eq!(execute(&list), first);
    }
}
