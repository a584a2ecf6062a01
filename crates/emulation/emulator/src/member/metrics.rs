//! Metrics about the shards of a DB-server, under arangod's names.

use agencysh_model::{Shard, Tree};

use crate::web::statistics::Metric;

/// Counts the shards that are planned for a server. Followers are counted only for the shards that it leads.
pub(super) fn shard_metrics(tree: &Tree, server: &str) -> Vec<Metric> {
    let shards: Vec<_> = tree
        .shards()
        .filter(|shard| shard.planned().contains(&server))
        .collect();
    let led: Vec<_> = shards.iter().filter(|shard| shard.leader() == Some(server)).collect();

    let out_of_sync = led
        .iter()
        .filter(|shard| followers_in_sync(shard) + 1 < shard.servers.len());
    let not_replicated = led.iter().filter(|shard| followers_in_sync(shard) == 0);

    vec![
        Metric {
            name: "arangodb_shards_number",
            help: "Shards on this server",
            value: shards.len() as f64,
        },
        Metric {
            name: "arangodb_shards_leader_number",
            help: "Shards that this server leads",
            value: led.len() as f64,
        },
        Metric {
            name: "arangodb_shards_follower_number",
            help: "Shards that it follows",
            value: (shards.len() - led.len()) as f64,
        },
        Metric {
            name: "arangodb_shards_out_of_sync",
            help: "Led shards with a follower behind",
            value: out_of_sync.count() as f64,
        },
        Metric {
            name: "arangodb_shards_not_replicated",
            help: "Led shards without a follower",
            value: not_replicated.count() as f64,
        },
    ]
}

/// Number of planned followers that are in sync.
fn followers_in_sync(shard: &Shard<'_>) -> usize {
    let in_sync = shard.in_sync();
    shard.planned().iter().skip(1).filter(|id| in_sync.contains(id)).count()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn shards_are_counted_by_role_and_by_their_followers() {
        let tree = Tree::from(json!({"arango": {
            "Plan": {"Collections": {"d": {"7": {"shards": {
                "s1": ["A", "B"], "s2": ["_A", "B", "C"], "s3": ["A", "B"], "s4": ["A"],
                "s5": ["B", "A"], "s6": ["B", "C"], "s7": ["A", "C"],
            }}}}},
            "Current": {"Collections": {"d": {"7": {
                "s1": {"servers": ["A", "B"]}, "s2": {"servers": ["_A", "C"]},
                "s3": {"servers": ["A", "C"]}, "s4": {"servers": ["A"]},
            }}}},
        }}));

        let values: Vec<f64> = shard_metrics(&tree, "A").iter().map(|metric| metric.value).collect();
        assert_eq!(values, [6.0, 5.0, 1.0, 3.0, 3.0]);
    }
}
