//! Which replicated log a shard has, with replication version 2.
//!
//! A *sheaf* is the set of a collection group's shards that share a log. The n-th shard in a collection's `shardsR2` is
//! in the n-th of the group's `shardSheaves`.

use std::cmp::Ordering;

use agencysh_store::{Object, Value, from_value};

use crate::shard::by_number;
use crate::{Tree, paths};

/// The entries in the Plan that pair the shards of a collection with their logs.
enum Pairing<'a> {
    /// In ArangoDB versions without collection groups, a log's id is the number of its shard.
    ByNumber(&'a Object),
    BySheaf {
        shards: &'a [Value],
        sheaves: &'a [Value],
    },
}

impl Tree {
    fn pairing(&self, database: &str, collection: &str) -> Option<Pairing<'_>> {
        if !self.uses_replication2(database) {
            return None;
        }

        let planned = paths::plan_collection(database, collection);
        let Some(group) = self.number(&format!("{planned}/groupId")) else {
            return self
                .get(&format!("{planned}/shards"))?
                .as_object()
                .map(Pairing::ByNumber);
        };

        let sheaves = self.elements(&format!("{}/shardSheaves", paths::plan_group(database, group)));
        let shards = self.elements(&format!("{planned}/shardsR2"));
        Some(Pairing::BySheaf { shards, sheaves })
    }

    /// Returns the shards of a collection with the ids of their logs; none with replication version 1.
    pub fn shard_logs(&self, database: &str, collection: &str) -> Vec<(&str, u64)> {
        match self.pairing(database, collection) {
            None => Vec::new(),
            Some(Pairing::ByNumber(shards)) => shards
                .keys()
                .filter_map(|shard| Some((&**shard, shard_number(shard)?)))
                .collect(),
            Some(Pairing::BySheaf { shards, sheaves }) => shards
                .iter()
                .zip(sheaves)
                .filter_map(|(shard, sheaf)| Some((shard.as_str()?, log_of_sheaf(sheaf)?)))
                .collect(),
        }
    }

    /// The id of the log of one shard.
    pub(crate) fn log_of_shard(&self, database: &str, collection: &str, shard: &str) -> Option<u64> {
        match self.pairing(database, collection)? {
            Pairing::ByNumber(shards) => shard_number(shards.get_key(shard)?),
            Pairing::BySheaf { shards, sheaves } => {
                let wanted = Some(by_number(shard));
                let position = find_position(shards, |name| name.as_str().map(by_number).cmp(&wanted))?;
                log_of_sheaf(sheaves.get(position)?)
            }
        }
    }

    /// The name of the shard that a collection has in a log.
    pub(crate) fn shard_of_log(&self, database: &str, collection: &str, log: u64) -> Option<&str> {
        match self.pairing(database, collection)? {
            Pairing::ByNumber(shards) => shards.get_key(&format!("s{log}")).map(|name| &**name),
            Pairing::BySheaf { shards, sheaves } => {
                let position = find_position(sheaves, |sheaf| log_of_sheaf(sheaf).cmp(&Some(log)))?;
                shards.get(position)?.as_str()
            }
        }
    }
}

fn shard_number(name: &str) -> Option<u64> {
    name.strip_prefix('s')?.parse().ok()
}

fn log_of_sheaf(sheaf: &Value) -> Option<u64> {
    from_value(sheaf.get("replicatedLog")?).ok()
}

/// Finds the element that `compare` calls equal. Shards and logs get ascending ids, so a binary search usually finds
/// it, but nothing guarantees that order.
fn find_position(elements: &[Value], compare: impl Fn(&Value) -> Ordering) -> Option<usize> {
    let likely = elements.partition_point(|element| compare(element).is_lt());
    if elements.get(likely).is_some_and(|element| compare(element).is_eq()) {
        return Some(likely);
    }
    elements.iter().position(|element| compare(element).is_eq())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn shards_and_logs_find_each_other_in_any_order() {
        let sheaves = |logs: [u64; 3]| logs.map(|id| json!({ "replicatedLog": id }));
        let tree = Tree::from(json!({"arango": {"Plan": {
            "Databases": {"d": {"replicationVersion": "2"}},
            "CollectionGroups": {"d": {
                "1": {"shardSheaves": sheaves([4, 5, 6])},
                "2": {"shardSheaves": sheaves([9, 7, 8])},
            }},
            "Collections": {"d": {
                "sorted": {"groupId": 1, "shardsR2": ["s98", "s99", "s100"]},
                "unsorted": {"groupId": 2, "shardsR2": ["s23", "s22", "s21"]},
                "ungrouped": {"shards": {"s31": [], "s32": [], "s33": []}},
            }},
        }}}));

        for (collection, pairs) in [
            ("sorted", [("s98", 4), ("s99", 5), ("s100", 6)]),
            ("unsorted", [("s23", 9), ("s22", 7), ("s21", 8)]),
            ("ungrouped", [("s31", 31), ("s32", 32), ("s33", 33)]),
        ] {
            assert_eq!(tree.shard_logs("d", collection), pairs);
            for (shard, log) in pairs {
                assert_eq!(tree.log_of_shard("d", collection, shard), Some(log));
                assert_eq!(tree.shard_of_log("d", collection, log), Some(shard));
            }
            assert_eq!(tree.log_of_shard("d", collection, "s50"), None);
            assert_eq!(tree.shard_of_log("d", collection, 50), None);
        }
    }
}
