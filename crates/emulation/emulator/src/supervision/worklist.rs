//! The collections that a stage has to check, so that the cost of a round does not grow with the Plan.

use std::collections::BTreeSet;
use std::sync::Arc;

use agencysh_model::tree::{changed_database_entries, changed_keys};
use agencysh_model::{Tree, is_valid_key, paths};

/// Collections that have changed since a stage last found nothing to do for them.
#[derive(Debug, Default)]
pub(crate) struct Worklist {
    /// The tree of the last update.
    tree: Tree,
    /// Database and id of each.
    collections: BTreeSet<(Arc<str>, Arc<str>)>,
}

impl Worklist {
    /// Adds each collection whose database, or whose entry below one of `sections`, has changed. A change at one of
    /// `shared_paths` adds all collections.
    pub(super) fn update(&mut self, tree: &Tree, sections: &[&str], shared_paths: &[&str]) {
        let mut before = std::mem::replace(&mut self.tree, tree.clone());
        if !before.is_same_at(tree, shared_paths) {
            // Compared with an empty tree, every collection has changed.
            before = Tree::default();
        }

        let databases = changed_keys(&before, tree, paths::PLAN_DATABASES);
        for section in sections {
            let mut changed = changed_database_entries(&before, tree, section);
            for database in &databases {
                let entries = tree.children(&format!("{section}/{database}"));
                changed.extend(entries.map(|(id, _)| (database.clone(), id.into())));
            }
            changed.retain(|(database, id)| is_valid_key(database) && is_valid_key(id));
            self.collections.extend(changed);
        }
    }

    /// Calls `needs_work` with database and id of each collection in order, and removes those for which it is false.
    pub(super) fn retain(&mut self, mut needs_work: impl FnMut(&str, &str) -> bool) {
        self.retain_while(|database, id| Some(needs_work(database, id)));
    }

    /// As [`Self::retain`], but stops at the first `None`, and keeps that collection and those after it.
    pub(super) fn retain_while(&mut self, mut needs_work: impl FnMut(&str, &str) -> Option<bool>) {
        let mut done = Vec::new();
        for entry @ (database, id) in &self.collections {
            match needs_work(database, id) {
                Some(true) => {}
                Some(false) => done.push(entry.clone()),
                None => break,
            }
        }

        for entry in done {
            self.collections.remove(&entry);
        }
    }
}

#[cfg(test)]
mod tests {
    use agencysh_model::Transaction;
    use serde_json::json;

    use super::*;

    #[test]
    fn only_changed_and_unfinished_collections_are_checked() {
        let mut tree = Tree::from(json!({}));
        let mut worklist = Worklist::default();
        for (path, value, unfinished, expected) in [
            (
                "Plan/Collections",
                json!({"a": {"1": {}, "2": {}}, "b": {"3": {}}}),
                "",
                "123",
            ),
            ("Plan/Collections/a/2/name", json!("x"), "2", "2"),
            ("Plan/Version", json!(1), "", "2"),
            ("Plan/Version", json!(2), "", ""),
            ("Plan/Databases/b", json!({}), "", "3"),
            ("Supervision/Health/A", json!({}), "", "123"),
        ] {
            tree = tree
                .after(&Transaction::new().set(format!("/arango/{path}"), value))
                .unwrap();
            worklist.update(&tree, &[paths::PLAN_COLLECTIONS], &[paths::HEALTH]);

            let mut checked = String::new();
            worklist.retain(|_, id| {
                checked.push_str(id);
                id == unfinished
            });
            assert_eq!(checked, expected, "{path}");
        }
    }
}
