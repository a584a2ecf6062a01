//! Assigns the findings to collections and shards.
//!
//! The harmful findings are first indexed by what they affect. A shard then gets the worst problem of itself, its
//! collection and the cluster, and a collection the worst of itself and its shards.

use std::collections::HashMap;

use agencysh_model::{Collection, Log, Shard, Snapshot, Tree};

use super::{CollectionHealth, DatedFinding, ReplicaHealth, ReplicaState, ShardHealth};
use crate::Impact;
use crate::finding::AffectedData;

/// For each harmed thing, the index of its worst problem. Problems are sorted, so that a lower index is worse.
#[derive(Default)]
struct Harms<'a> {
    /// Indexed by database, collection id and shard. A key without a shard stands for the whole collection.
    collections: HashMap<(&'a str, &'a str, Option<&'a str>), usize>,
    /// The problem that harms all collections, such as the read-only mode.
    cluster: Option<usize>,
}

impl<'a> Harms<'a> {
    fn of(problems: &'a [DatedFinding]) -> Self {
        let mut harms = Self::default();
        for (index, problem) in problems.iter().enumerate().filter(|(_, problem)| problem.is_harmful()) {
            for affected in &problem.finding.affected {
                match affected {
                    AffectedData::Collection { database, id, shard } => {
                        harms
                            .collections
                            .entry((database, id, shard.as_deref()))
                            .or_insert(index);
                    }
                    AffectedData::Cluster => {
                        harms.cluster.get_or_insert(index);
                    }
                }
            }
        }

        harms
    }
}

/// The context that all shards of a tree share.
struct ShardReader<'a> {
    tree: &'a Tree,
    problems: &'a [DatedFinding],
    harms: Harms<'a>,
    /// The name of each server and whether it is down, by id.
    servers: HashMap<&'a str, (&'a str, bool)>,
    has_current: bool,
    has_running_jobs: bool,
}

/// The health of each collection that clients see. `problems` must be sorted with the worst first.
pub(super) fn collections(snapshot: &Snapshot, problems: &[DatedFinding]) -> Vec<CollectionHealth> {
    let tree = &snapshot.tree;
    let mut reader = ShardReader {
        tree,
        problems,
        harms: Harms::of(problems),
        servers: HashMap::new(),
        has_current: tree.node("Current/Collections").exists(),
        has_running_jobs: !tree.node("Target/Pending").is_empty(),
    };

    let visible = tree
        .collections()
        .filter(|collection| !collection.is_building() && collection.user_facing().id == collection.id);
    let mut collections: Vec<_> = visible.map(|collection| reader.collection(&collection)).collect();
    collections.sort_by(|a, b| collection_rank(a).cmp(&collection_rank(b)));
    collections
}

/// Sorts the worst first, then user collections before system collections, then by name.
///
/// The leading flag puts healthy collections last, as `None` alone would sort before every impact.
fn collection_rank(collection: &CollectionHealth) -> (bool, Option<Impact>, bool, &str) {
    (
        collection.harm.is_none(),
        collection.harm,
        collection.is_system,
        &collection.name,
    )
}

/// Sorts the worst first, then by number. Comparing lengths first puts `s99` before `s100`.
fn shard_rank(shard: &ShardHealth) -> (bool, Option<Impact>, usize, &str) {
    (shard.harm.is_none(), shard.harm, shard.name.len(), &shard.name)
}

impl<'a> ShardReader<'a> {
    fn collection(&mut self, collection: &Collection<'a>) -> CollectionHealth {
        let Collection { database, id, .. } = *collection;
        let parts = collection.parts();

        let mut shards = Vec::new();
        for part in parts.iter().chain([collection]) {
            let logs: HashMap<&str, u64> = self.tree.shard_logs(database, part.id).into_iter().collect();
            for shard in part.shards() {
                let log = logs
                    .get(shard.name)
                    .and_then(|id| self.tree.log(database, id.to_string().into()));
                shards.push(self.shard(&shard, log));
            }
        }
        shards.sort_by(|a, b| shard_rank(a).cmp(&shard_rank(b)));

        let ids = parts.iter().map(|part| part.id).chain([id]);
        let own = ids.filter_map(|id| self.harms.collections.get(&(database, id, None)).copied());
        let problem = shards.iter().filter_map(|shard| shard.problem).chain(own).min();
        CollectionHealth {
            name: collection.full_name(),
            database: database.to_owned(),
            id: id.to_owned(),
            is_system: collection.is_system(),
            replication_factor: collection.replication_factor(),
            write_concern: collection.write_concern(),
            harm: problem.map(|index| self.problems[index].finding.impact),
            problem,
            shards,
        }
    }

    fn shard(&mut self, shard: &Shard<'a>, log: Option<Log<'a>>) -> ShardHealth {
        let Collection { database, id, .. } = shard.collection;
        let own = self.harms.collections.get(&(database, id, Some(shard.name)));
        let of_collection = self.harms.collections.get(&(database, id, None));
        let problem = [own, of_collection, self.harms.cluster.as_ref()]
            .into_iter()
            .flatten()
            .min()
            .copied();

        let (leader, mut servers, in_sync) = match log {
            Some(log) => {
                let in_sync = log.participants().into_iter().filter(|id| log.is_in_sync(id));
                (log.leader(), log.participants(), in_sync.collect())
            }
            None => (shard.leader(), shard.planned(), shard.in_sync()),
        };
        // This moves the leader to the front and keeps the order of the followers.
        servers.sort_by_key(|id| Some(*id) != leader);
        let replicas = servers.into_iter().map(|id| self.replica(id, &in_sync)).collect();
        // Usually no job is running, which saves a lookup for each shard.
        let job = if self.has_running_jobs {
            shard.running_job()
        } else {
            None
        };

        ShardHealth {
            name: shard.name.to_owned(),
            harm: problem.map(|index| self.problems[index].finding.impact),
            problem,
            has_leader: leader.is_some(),
            replicas,
            job: job.map(str::to_owned),
        }
    }

    fn replica(&mut self, id: &'a str, in_sync: &[&str]) -> ReplicaHealth {
        let server = self.tree.server(id);
        let (name, is_down) = *self
            .servers
            .entry(id)
            .or_insert_with(|| (server.name(), server.is_down()));

        let state = if !self.has_current {
            ReplicaState::Unknown
        } else if is_down {
            ReplicaState::Lost
        } else if in_sync.contains(&id) {
            ReplicaState::InSync
        } else {
            ReplicaState::Behind
        };
        ReplicaHealth {
            server: name.to_owned(),
            state,
        }
    }
}
