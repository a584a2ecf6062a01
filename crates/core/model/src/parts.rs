//! The parts that the tree of every cluster has, and which of them an excerpt lacks.

use agencysh_store::{Value, segments};

/// The sections below `/arango`, each with the keys that every cluster from 3.6 to 3.12 has in it.
pub const SECTIONS: [(&str, &[&str]); 5] = [
    (
        "Plan",
        &["Version", "Collections", "Coordinators", "DBServers", "Databases"],
    ),
    (
        "Current",
        &[
            "Version",
            "Collections",
            "Coordinators",
            "DBServers",
            "Databases",
            "ServersRegistered",
        ],
    ),
    (
        "Target",
        &[
            "Version",
            "CleanedServers",
            "Failed",
            "FailedServers",
            "Finished",
            "Pending",
            "ToBeCleanedServers",
            "ToDo",
        ],
    ),
    ("Supervision", &["DBServers", "Health", "Shards"]),
    ("Sync", &["LatestID", "UserVersion"]),
];

/// Keys that nobody reads individually. If a tree has one of them, all of `/arango` must have been read.
const KEYS_OF_A_WHOLE_READ: [&str; 4] = ["Agency", "Bootstrap", "ClusterUpgradeVersion", "InitDone"];

/// The parts that are not included in a tree. A key that is missing from such a part may still exist in the agency.
#[derive(Debug, Default)]
pub(crate) struct MissingParts {
    /// Sections such as `Current`, and standard keys such as `Plan/Databases`.
    pub(crate) paths: Vec<String>,
    /// True if the single keys directly below `/arango` were not read.
    lacks_top_level: bool,
}

impl MissingParts {
    /// Determines which parts are missing from a tree that may be an excerpt.
    pub(crate) fn of(root: &Value) -> Self {
        let get = |key: &str| root.get("arango")?.get(key);
        let lacks_top_level = KEYS_OF_A_WHOLE_READ.iter().all(|key| get(key).is_none());

        let mut paths = Vec::new();
        for (name, keys) in SECTIONS {
            match get(name) {
                None => paths.push(name.to_owned()),
                Some(section) if lacks_top_level => {
                    let missing = keys.iter().filter(|key| section.get(key).is_none());
                    paths.extend(missing.map(|key| format!("{name}/{key}")));
                }
                // If everything was read, a missing key is really missing from the cluster.
                Some(_) => {}
            }
        }
        Self { paths, lacks_top_level }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.paths.is_empty() && !self.lacks_top_level
    }

    /// Returns whether an absolute path that is missing from the tree is certainly missing from the agency too.
    pub(crate) fn is_absence_certain(&self, root: &Value, path: &str) -> bool {
        let keys: Vec<&str> = segments(path).collect();
        let ["arango", section, below @ ..] = &keys[..] else {
            return true;
        };
        if SECTIONS.iter().all(|(name, _)| name != section) {
            return !self.lacks_top_level;
        }

        let is_section_complete = self
            .paths
            .iter()
            .all(|missing| segments(missing).next() != Some(section));
        if is_section_complete {
            return true;
        }

        // An excerpt may be as small as one server, database or collection, but each of those is complete.
        // The path of a collection, such as `arango/Plan/Collections/shop/7`, has five keys; the others have four.
        let depth = if below.first() == Some(&"Collections") { 5 } else { 4 };
        keys.len() > depth && keys[..depth].iter().try_fold(root, |node, key| node.get(key)).is_some()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn absence_is_certain_only_in_what_was_read() {
        let root = Value::from(json!({"arango": {
            "Supervision": {"DBServers": {}, "Health": {}, "Shards": {}},
            "Plan": {"Collections": {"d": {"7": {"name": "c"}}}},
        }}));
        let missing = MissingParts::of(&root);
        assert!(
            ["Current", "Plan/Version"]
                .iter()
                .all(|path| missing.paths.contains(&path.to_string()))
        );

        for (path, expected) in [
            ("/arango/Supervision/Maintenance", true),
            ("/arango/Plan/Collections/d/7/isBuilding", true),
            ("/arango/Plan/Collections/d/8/name", false),
            ("/arango/Plan/Views/d", false),
            ("/arango/Current/Collections/d/7/s8/servers", false),
            ("/arango/Readonly", false),
        ] {
            assert_eq!(missing.is_absence_certain(&root, path), expected, "{path}");
        }
    }

    #[test]
    fn a_whole_read_lacks_whole_sections_only() {
        let root = json!({"arango": {"InitDone": true, "Plan": {}, "Target": {}, "Supervision": {}, "Sync": {}}});
        assert_eq!(MissingParts::of(&root.into()).paths, ["Current"]);
    }
}
