//! The stage of a round that supervises the groups.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use agencysh_model::tree::changed_database_entries;
use agencysh_model::{ServerId, Tree, paths};

use super::{ClusterServers, CollectionGroup, decide};
use crate::supervision::{HealthMap, IdPool, InvalidEntry, Round, RoundResult};

/// Database and id of a group.
type GroupName = (Arc<str>, Arc<str>);

/// Supervises all groups. Between rounds it keeps what is needed to check only the groups for which something has
/// changed.
#[derive(Debug, Default)]
pub(crate) struct GroupSupervisor {
    /// The tree of the last round.
    tree: Tree,
    /// The health in the last round.
    health: HealthMap,
    /// Groups that wait for ids.
    waiting: BTreeSet<GroupName>,
    /// The errors already logged for unreadable entries.
    errors: BTreeMap<GroupName, Vec<InvalidEntry>>,
}

impl GroupSupervisor {
    /// Takes at most one action for each group.
    pub(crate) fn supervise(&mut self, round: &mut Round<'_>, ids: &mut IdPool) -> RoundResult {
        let tree = round.tree()?;
        let cleaned = [paths::CLEANED_SERVERS, paths::TO_BE_CLEANED_SERVERS]
            .into_iter()
            .flat_map(|path| tree.strings(path).map(ServerId::from))
            .collect();
        let servers = ClusterServers {
            health: HealthMap::read(&tree),
            cleaned,
        };

        // All groups may depend on the health of the servers.
        // When it changes, comparing with an empty tree makes every group count as changed.
        let before = if servers.health == self.health {
            &self.tree
        } else {
            &Tree::default()
        };
        let mut groups = changed_groups(before, &tree);
        groups.append(&mut self.waiting);

        let mut transactions = Vec::new();
        for name in groups {
            let Some(group) = self.read(&tree, &name) else { continue };
            if !ids.reserve(round, group.max_new_ids())? {
                self.waiting.insert(name);
                continue;
            }

            let (database, id) = name;
            if let Some(action) = decide(&database, &group, &servers, ids, round.random) {
                log_debug!("collection group database={database} group={id} action={action:?}");
                transactions.push(action.transaction(&database, &group.target));
            }
        }

        // A precondition fails only if the group has changed, in which case the group is checked again.
        round.apply_all(&transactions)?;
        self.tree = tree;
        self.health = servers.health;
        Ok(())
    }

    /// Reads a group and logs new errors; `None` if it has no readable Target.
    fn read(&mut self, tree: &Tree, name: &GroupName) -> Option<CollectionGroup> {
        let (database, id) = name;
        let mut errors = Vec::new();
        let group = CollectionGroup::read(tree, database, id, &mut errors);

        let known = self.errors.remove(name).unwrap_or_default();
        for error in errors.iter().filter(|error| !known.contains(error)) {
            log_error!("{error} database={database} group={id}");
        }
        if !errors.is_empty() {
            self.errors.insert(name.clone(), errors);
        }
        group
    }
}

/// The sections of collections and logs, each with the attribute that names their group.
const MEMBERS: [(&str, &str); 2] = [
    ("Collections", "groupId"),
    ("ReplicatedLogs", "properties/implementation/parameters/groupId"),
];

/// Returns the groups that differ between two trees, including groups in which only a collection or log differs. The
/// cost depends on the number of changes only.
pub(super) fn changed_groups(old: &Tree, new: &Tree) -> BTreeSet<GroupName> {
    let mut groups = BTreeSet::new();
    for part in ["Target", "Plan", "Current"] {
        let changed = |kind: &str| changed_database_entries(old, new, &paths::in_section(part, kind));
        groups.extend(changed("CollectionGroups"));
        for (kind, attribute) in MEMBERS {
            for (database, id) in changed(kind) {
                let version = |tree: &Tree| tree.target_version(&paths::current_log(&database, &id));
                // Reports of DB-servers about logs do not matter for groups.
                if kind == "ReplicatedLogs" && part == "Current" && version(old) == version(new) {
                    continue;
                }

                // A member may have moved to another group, so both trees count.
                let path = format!("{kind}/{database}/{id}/{attribute}");
                for group in group_ids(old, &path).chain(group_ids(new, &path)) {
                    groups.insert((database.clone(), group.to_string().into()));
                }
            }
        }
    }

    groups
}

/// The group ids that Target and Plan have at a relative path.
fn group_ids(tree: &Tree, path: &str) -> impl Iterator<Item = u64> {
    ["Target", "Plan"]
        .into_iter()
        .filter_map(move |part| tree.number(&paths::in_section(part, path)))
}

#[cfg(test)]
mod tests {
    use agencysh_store::Value;
    use serde_json::json;

    use super::*;

    #[test]
    fn changes_are_found_by_group_and_reports_of_servers_are_ignored() {
        let log = json!({"properties": {"implementation": {"parameters": {"groupId": 1}}}});
        let base = json!({"arango": {
            "Target": {
                "CollectionGroups": {"shop": {"1": {}, "2": {}}},
                "Collections": {"shop": {"3": {"groupId": 2}}},
            },
            "Plan": {
                "Collections": {"shop": {"3": {"groupId": 2}}}, "ReplicatedLogs": {"shop": {"4": log}},
            },
            "Current": {"ReplicatedLogs": {"shop": {"4": {
                "supervision": {"targetVersion": 1}, "leader": {},
            }}}},
        }});
        let base = Value::from(base);
        let log = "Current/ReplicatedLogs/shop/4";

        for (path, value, groups) in [
            ("Target/CollectionGroups/shop/2/x", json!(1), &["2"][..]),
            ("Target/CollectionGroups/shop", json!("x"), &["1", "2"]),
            ("Current/CollectionGroups/shop/2", json!({}), &["2"]),
            ("Plan/Collections/shop/5", json!({"groupId": 7}), &["7"]),
            ("Target/Collections/shop/3", json!({"groupId": 7}), &["2", "7"]),
            ("Current/Collections/shop/3/s1", json!({}), &["2"]),
            ("Plan/ReplicatedLogs/shop/4/x", json!(1), &["1"]),
            ("Plan/ReplicatedLogs/shop/4", json!({}), &["1"]),
            (&format!("{log}/supervision/targetVersion"), json!(2), &["1"]),
            (log, json!({}), &["1"]),
            (&format!("{log}/supervision/x"), json!(2), &[]),
            (&format!("{log}/leader/term"), json!(2), &[]),
            ("Plan/Databases/shop", json!({}), &[]),
            ("Target/CollectionGroups/other/1", json!({}), &["other/1"]),
        ] {
            let mut changed = base.clone();
            let mut node = changed.ensure_object().child_mut("arango");
            for key in path.split('/') {
                node = node.ensure_object().child_mut(key);
            }
            *node = Value::from(value);

            let names = changed_groups(&Tree::new(base.clone()), &Tree::new(changed));
            let names = names.iter().map(|(database, id)| match &**database {
                "shop" => id.to_string(),
                _ => format!("{database}/{id}"),
            });
            assert_eq!(names.collect::<Vec<_>>(), groups, "{path}");
        }
    }
}
