//! The changes that one entry of the log makes to the tree.

use std::cell::OnceCell;

use agencysh_model::tree::diff;
use agencysh_model::{Tree, is_valid_key};
use agencysh_store::Value;

/// A key whose value may have changed, with its value before and after.
#[derive(Clone, Copy)]
pub(super) struct Changed<'a> {
    pub(super) key: &'a str,
    pub(super) before: Option<&'a Value>,
    pub(super) after: Option<&'a Value>,
}

impl<'a> Changed<'a> {
    /// The children that may have changed; the cost depends on their number, not on the size of the object.
    pub(super) fn children(self) -> impl Iterator<Item = Self> {
        diff(self.before, self.after)
            .map(|(key, before, after)| Self { key, before, after })
            .filter(|child| is_valid_key(child.key))
    }

    /// One child, changed or not.
    pub(super) fn child(self, key: &'a str) -> Self {
        Self {
            key,
            before: self.before.and_then(|value| value.get(key)),
            after: self.after.and_then(|value| value.get(key)),
        }
    }
}

/// A changed key two levels below `/arango`, such as `Plan/Collections`. Several observers look at the same part, so
/// its differences are cached.
struct ChangedPart<'a> {
    section: &'a str,
    change: Changed<'a>,
    children: OnceCell<Vec<Changed<'a>>>,
    database_entries: OnceCell<Vec<(&'a str, Changed<'a>)>>,
}

/// The trees before and after an entry of the log.
pub(super) struct EntryDiff<'a> {
    pub(super) before: &'a Tree,
    pub(super) after: &'a Tree,
    /// The changed parts. Most log entries change only one or two.
    parts: Vec<ChangedPart<'a>>,
}

impl<'a> EntryDiff<'a> {
    pub(super) fn new(before: &'a Tree, after: &'a Tree) -> Self {
        let root = Changed {
            key: "",
            before: Some(before.root()),
            after: Some(after.root()),
        };

        let mut parts = Vec::new();
        for section in root.child("arango").children() {
            parts.extend(section.children().map(|change| ChangedPart {
                section: section.key,
                change,
                children: OnceCell::new(),
                database_entries: OnceCell::new(),
            }));
        }

        Self { before, after, parts }
    }

    fn part(&self, section: &str, key: &str) -> Option<&ChangedPart<'a>> {
        self.parts
            .iter()
            .find(|part| part.change.key == key && part.section == section)
    }

    /// Returns whether a part may have changed.
    pub(super) fn touches(&self, section: &str, key: &str) -> bool {
        self.part(section, key).is_some()
    }

    /// The changed children of a part.
    pub(super) fn children(&self, section: &str, key: &str) -> &[Changed<'a>] {
        let Some(part) = self.part(section, key) else {
            return &[];
        };
        part.children.get_or_init(|| part.change.children().collect())
    }

    /// The changed entries of a part that is keyed by database. Each entry is paired with its database name.
    pub(super) fn database_entries(
        &self,
        section: &str,
        key: &str,
    ) -> impl Iterator<Item = (&'a str, Changed<'a>)> + use<'a, '_> {
        let entries = self.part(section, key).map(|part| {
            part.database_entries.get_or_init(|| {
                let mut entries = Vec::new();
                for database in part.change.children() {
                    entries.extend(database.children().map(|entry| (database.key, entry)));
                }
                entries
            })
        });
        entries.into_iter().flatten().copied()
    }

    /// The changed children of any of these parts, each key once.
    pub(super) fn keys(&self, parts: &[(&str, &str)]) -> Vec<&'a str> {
        let children = parts.iter().flat_map(|(section, key)| self.children(section, key));
        let mut keys: Vec<&str> = children.map(|child| child.key).collect();
        keys.sort_unstable();
        keys.dedup();
        keys
    }
}
