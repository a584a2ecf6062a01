//! Unique indexes. Their entries are derived from the documents, and are neither stored nor replicated.

use std::collections::BTreeSet;
use std::sync::Arc;

use agencysh_model::collection::{indexes, is_true};
use agencysh_store::{Object, Value, from_value, json};
use serde::{Deserialize, Serialize};

use super::DocumentError;

/// The part of an index definition that decides which documents conflict.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(default)]
pub(crate) struct UniqueIndex {
    name: String,
    #[serde(rename = "type")]
    kind: String,
    fields: Vec<String>,
    sparse: bool,
    deduplicate: Option<bool>,
}

impl UniqueIndex {
    /// Reads a definition; `None` for the primary index and for one that is not unique.
    pub(crate) fn read(definition: &Value) -> Option<Self> {
        let is_primary = definition.get("type").and_then(Value::as_str) == Some("primary");
        if is_primary || !is_true(definition, "unique") {
            return None;
        }
        from_value(definition).ok()
    }

    /// The unique indexes in a collection's Plan entry.
    pub(crate) fn all_of(collection: &Value) -> Vec<Self> {
        indexes(collection).iter().filter_map(Self::read).collect()
    }

    /// Fails if some of the documents conflict.
    pub(crate) fn check(&self, documents: &[Value]) -> Result<(), DocumentError> {
        let mut seen = BTreeSet::new();
        for document in documents {
            for entry in self.entries(document) {
                if !seen.insert(entry) {
                    // Every stored document has a key.
                    return Err(self.violation(document.get("_key").and_then(Value::as_str).unwrap_or_default()));
                }
            }
        }
        Ok(())
    }

    /// The indexed values of a document as JSON, sorted. An array that is expanded with `[*]` gives one entry for each
    /// element; all fields of an index expand the same array.
    fn entries(&self, document: &Value) -> Vec<String> {
        let expanded = self.fields.iter().find_map(|field| field.split_once("[*]"));
        let elements = match expanded.map(|(array, _)| attribute(document, array).as_array()) {
            Some(Some(elements)) => elements,
            // The first field expands an attribute that is not an array: the document is not indexed.
            Some(None) if self.fields[0].contains("[*]") => &[],
            // There is nothing to expand, so a placeholder element yields the document's only entry.
            _ => &[Value::Null],
        };

        let mut entries = Vec::new();
        for element in elements {
            let values = self.fields.iter().map(|field| match field.split_once("[*]") {
                Some((_, rest)) => attribute(element, rest),
                None => attribute(document, field),
            });
            let values: Vec<Value> = values.cloned().collect();
            let is_left_out = self.sparse && values.contains(&Value::Null);
            if !is_left_out {
                entries.push(json::to_string(&values.into()));
            }
        }

        entries.sort();
        // `deduplicate` is true by default.
        if self.deduplicate != Some(false) {
            entries.dedup();
        }
        entries
    }

    fn violation(&self, key: &str) -> DocumentError {
        DocumentError::NotUnique {
            index: format!("{} of type {} over '{}'", self.name, self.kind, self.fields.join(", ")),
            key: key.into(),
        }
    }
}

/// The value at a path such as `a.b`; null if it is missing.
fn attribute<'a>(value: &'a Value, path: &str) -> &'a Value {
    let mut names = path.split('.').filter(|name| !name.is_empty());
    names.try_fold(value, Value::get).unwrap_or(&Value::Null)
}

/// The entries of a shard's unique indexes, kept between writes so that a write need not visit all documents.
#[derive(Debug, Default)]
pub(super) struct UniqueEntries {
    indexes: Vec<UniqueIndex>,
    /// The documents that the entries belong to.
    documents: Object,
    entries: BTreeSet<IndexEntry>,
}

/// The order of the fields makes entries that conflict adjacent in a sorted set.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct IndexEntry {
    /// Position in [`UniqueEntries::indexes`].
    index: usize,
    /// The indexed values as JSON.
    values: String,
    /// The key of the document.
    key: Arc<str>,
}

impl IndexEntry {
    fn new(index: usize, values: String, key: Arc<str>) -> Self {
        Self { index, values, key }
    }
}

impl UniqueEntries {
    /// Fails if storing `new` under `key` among `documents` would violate one of the indexes.
    pub(super) fn check(
        &mut self,
        indexes: &[UniqueIndex],
        documents: &Object,
        key: &str,
        new: &Value,
    ) -> Result<(), DocumentError> {
        if self.indexes != indexes {
            *self = Self {
                indexes: indexes.to_vec(),
                ..Self::default()
            };
        }
        if !indexes.is_empty() {
            self.update(documents);
        }

        for (position, index) in indexes.iter().enumerate() {
            let entries = index.entries(new);
            // Without `deduplicate`, equal elements of an array make a document conflict with itself.
            if entries.windows(2).any(|pair| pair[0] == pair[1]) {
                return Err(index.violation(key));
            }
            for values in entries {
                if let Some(owner) = self.documents_with(position, &values).find(|owner| *owner != key) {
                    return Err(index.violation(owner));
                }
            }
        }
        Ok(())
    }

    /// The keys of the documents that have these values in an index.
    fn documents_with(&self, index: usize, values: &str) -> impl Iterator<Item = &str> {
        // The empty key sorts before all others.
        let start = IndexEntry::new(index, values.to_owned(), "".into());
        self.entries
            .range(start..)
            .take_while(move |entry| entry.index == index && entry.values == values)
            .map(|entry| &*entry.key)
    }

    /// Updates the entries. Fast if the documents are a modified clone of the previous ones.
    fn update(&mut self, documents: &Object) {
        for (key, old, new) in self.documents.diff(documents) {
            for (position, index) in self.indexes.iter().enumerate() {
                if let Some(old) = old {
                    for values in index.entries(old) {
                        self.entries.remove(&IndexEntry::new(position, values, key.clone()));
                    }
                }
                if let Some(new) = new {
                    for values in index.entries(new) {
                        self.entries.insert(IndexEntry::new(position, values, key.clone()));
                    }
                }
            }
        }
        self.documents = documents.clone();
    }
}
