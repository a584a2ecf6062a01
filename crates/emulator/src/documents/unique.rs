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
        let is_secondary = definition.get("type").and_then(Value::as_str) != Some("primary");
        (is_secondary && is_true(definition, "unique")).then(|| from_value(definition).ok())?
    }

    /// The unique indexes in a collection's Plan entry.
    pub(crate) fn all_of(collection: &Value) -> Vec<Self> {
        indexes(collection).iter().filter_map(Self::read).collect()
    }

    /// Fails if some of the documents conflict.
    pub(crate) fn check(&self, documents: &[Value]) -> Result<(), DocumentError> {
        let mut seen = BTreeSet::new();
        for document in documents {
            if !self.entries(document).into_iter().all(|entry| seen.insert(entry)) {
                return Err(self.violation(document.get("_key").and_then(Value::as_str).unwrap_or_default()));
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
            Some(None) if self.fields[0].contains("[*]") => &[],
            _ => &[Value::Null],
        };

        let mut entries = Vec::new();
        for element in elements {
            let values = self.fields.iter().map(|field| match field.split_once("[*]") {
                Some((_, rest)) => attribute(element, rest),
                None => attribute(document, field),
            });
            let values: Vec<Value> = values.cloned().collect();
            if !(self.sparse && values.contains(&Value::Null)) {
                entries.push(json::to_string(&values.into()));
            }
        }

        entries.sort();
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
    /// Position of the index, indexed values, and key of the document.
    entries: BTreeSet<(usize, String, Arc<str>)>,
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
            if entries.windows(2).any(|pair| pair[0] == pair[1]) {
                return Err(index.violation(key));
            }
            for entry in entries {
                let following = self.entries.range((position, entry.clone(), Arc::from(""))..);
                let mut equal = following.take_while(|(other, values, _)| *other == position && *values == entry);
                if let Some((.., owner)) = equal.find(|(.., owner)| **owner != *key) {
                    return Err(index.violation(owner));
                }
            }
        }
        Ok(())
    }

    /// Updates the entries. Fast if the documents are a modified clone of the previous ones.
    fn update(&mut self, documents: &Object) {
        for (key, old, new) in self.documents.diff(documents) {
            for (position, index) in self.indexes.iter().enumerate() {
                for entry in old.into_iter().flat_map(|old| index.entries(old)) {
                    self.entries.remove(&(position, entry, key.clone()));
                }
                for entry in new.into_iter().flat_map(|new| index.entries(new)) {
                    self.entries.insert((position, entry, key.clone()));
                }
            }
        }
        self.documents = documents.clone();
    }
}
