//! Assigns the findings to collections and shards.

use std::collections::HashMap;

use agencysh_model::{Collection, Shard, Snapshot, Tree};

use super::{CollectionHealth, Problem, Replica, ReplicaState, ShardHealth};
use crate::Impact;
use crate::finding::Affected;

/// The index of the worst problem of each harmed thing. Problems are sorted, so that a lower index is worse.
#[derive(Default)]
struct Harms<'a> {
    /// By database, collection id and shard; without a shard, the collection as a whole.
    collections: HashMap<(&'a str, &'a str, Option<&'a str>), usize>,
    /// By database and log id.
    logs: HashMap<(&'a str, u64), usize>,
}

impl<'a> Harms<'a> {
    fn of(problems: &'a [Problem]) -> Self {
        let mut harms = Self::default();
        for (index, problem) in problems.iter().enumerate().filter(|(_, problem)| problem.is_harmful()) {
            for affected in &problem.finding.affected {
                match affected {
                    Affected::Collection { database, id, shard } => {
                        harms
                            .collections
                            .entry((database, id, shard.as_deref()))
                            .or_insert(index);
                    }
                    Affected::Log { database, id } => {
                        let Ok(id) = id.parse() else { continue };
                        harms.logs.entry((database, id)).or_insert(index);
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
    problems: &'a [Problem],
    harms: Harms<'a>,
    /// By id, the name of a server and whether it is lost.
    servers: HashMap<&'a str, (&'a str, bool)>,
    has_current: bool,
    has_running_jobs: bool,
}

pub(super) fn collections(snapshot: &Snapshot, problems: &[Problem]) -> Vec<CollectionHealth> {
    let tree = &snapshot.tree;
    let mut reader = ShardReader {
        tree,
        problems,
        harms: Harms::of(problems),
        servers: HashMap::new(),
        has_current: tree.node("Current/Collections").exists(),
        has_running_jobs: !tree.node("Target/Pending").is_empty(),
    };

    let visible = tree.collections().filter(|collection| !collection.is_building());
    let mut collections: Vec<_> = visible.map(|collection| reader.collection(&collection)).collect();
    collections.sort_by(|a, b| collection_rank(a).cmp(&collection_rank(b)));
    collections
}

/// The worst first, then the users' own, then by name.
fn collection_rank(collection: &CollectionHealth) -> (bool, Option<Impact>, bool, &str) {
    (
        collection.harm.is_none(),
        collection.harm,
        collection.is_system,
        &collection.name,
    )
}

/// The worst first, then by number: of two names such as `s99` and `s100`, the shorter has the lower one.
fn shard_rank(shard: &ShardHealth) -> (bool, Option<Impact>, usize, &str) {
    (shard.harm.is_none(), shard.harm, shard.name.len(), &shard.name)
}

impl<'a> ShardReader<'a> {
    fn collection(&mut self, collection: &Collection<'a>) -> CollectionHealth {
        let Collection { database, id, .. } = *collection;
        let logs = if self.harms.logs.is_empty() {
            Vec::new()
        } else {
            self.tree.shard_logs(database, id)
        };
        let logs: HashMap<&str, u64> = logs.into_iter().collect();

        let mut shards: Vec<ShardHealth> = collection
            .shards()
            .map(|shard| self.shard(&shard, logs.get(shard.name)))
            .collect();
        shards.sort_by(|a, b| shard_rank(a).cmp(&shard_rank(b)));

        let own = self.harms.collections.get(&(database, id, None)).copied();
        let problem = shards.iter().filter_map(|shard| shard.problem).chain(own).min();
        CollectionHealth {
            name: collection.full_name(),
            database: database.to_owned(),
            id: id.to_owned(),
            is_system: collection.name().is_some_and(|name| name.starts_with('_')),
            replication_factor: collection.replication_factor(),
            write_concern: collection.write_concern(),
            harm: problem.map(|index| self.problems[index].finding.impact),
            problem,
            shards,
        }
    }

    fn shard(&mut self, shard: &Shard<'a>, log: Option<&u64>) -> ShardHealth {
        let Collection { database, id, .. } = shard.collection;
        let own = self.harms.collections.get(&(database, id, Some(shard.name)));
        let of_log = log.and_then(|log| self.harms.logs.get(&(database, *log)));
        let of_collection = self.harms.collections.get(&(database, id, None));
        let problem = [own, of_log, of_collection].into_iter().flatten().min().copied();

        let in_sync = shard.in_sync();
        let replicas = shard
            .planned()
            .into_iter()
            .map(|id| self.replica(id, &in_sync))
            .collect();
        let job = if self.has_running_jobs {
            shard.running_job()
        } else {
            None
        };

        ShardHealth {
            name: shard.name.to_owned(),
            harm: problem.map(|index| self.problems[index].finding.impact),
            problem,
            replicas,
            job: job.map(str::to_owned),
        }
    }

    fn replica(&mut self, id: &'a str, in_sync: &[&str]) -> Replica {
        let server = self.tree.server(id);
        let (name, is_lost) = *self
            .servers
            .entry(id)
            .or_insert_with(|| (server.name(), server.is_lost()));

        let state = if !self.has_current {
            ReplicaState::Unknown
        } else if is_lost {
            ReplicaState::Lost
        } else if in_sync.contains(&id) {
            ReplicaState::InSync
        } else {
            ReplicaState::Behind
        };
        Replica {
            server: name.to_owned(),
            state,
        }
    }
}
