//! The checks: a function for each finding, and a table in each file that says what it looks at.
//!
//! A check looks at one entry, such as a shard, and returns its problems. `findings.md` explains each finding to users.

/// Builds a table of checks: the id of the finding, its [`Scope`], and a function that returns any number of problems.
macro_rules! checks {
    ($($id:literal: $scope:ident $([$($parent:expr),+])? => $function:ident;)*) => {
        pub(super) const CHECKS: &[super::Check] = &[$(super::Check {
            id: $id,
            scope: super::Scope::$scope(
                $(&[$($parent),+],)?
                |snapshot, subject| $function(snapshot, subject).into_iter().collect(),
            ),
        }),*];
    };
}

mod agents;
mod collections;
mod databases;
mod deployment;
mod groups;
mod indexes;
mod jobs;
mod keys;
mod locks;
mod logs;
mod servers;
mod shards;

use std::borrow::Cow;

use agencysh_model::{Collection, Job, JobState, Log, Node, Role, Server, Shard, Snapshot, Tree};

use crate::finding::Problem;

/// All checks. Findings with the same impact are reported in this order.
pub(crate) fn all() -> impl Iterator<Item = &'static Check> {
    let tables = [
        deployment::CHECKS,
        agents::CHECKS,
        shards::CHECKS,
        logs::CHECKS,
        servers::CHECKS,
        locks::CHECKS,
        databases::CHECKS,
        groups::CHECKS,
        collections::CHECKS,
        indexes::CHECKS,
        jobs::CHECKS,
        keys::CHECKS,
    ];
    tables.into_iter().flatten()
}

/// A check of one kind of entry.
pub(crate) struct Check {
    /// The id of its finding.
    pub(crate) id: &'static str,
    scope: Scope,
}

/// What a check looks at, one at a time.
enum Scope {
    /// The cluster as a whole.
    Cluster(fn(&Snapshot, &Tree) -> Vec<Problem>),
    /// The children of these paths.
    Entries(&'static [&'static str], fn(&Snapshot, &Entry<'_>) -> Vec<Problem>),
    /// The entries of each database below these paths.
    DatabaseEntries(&'static [&'static str], fn(&Snapshot, &Entry<'_>) -> Vec<Problem>),
    /// DB-servers and coordinators in the Plan.
    Servers(fn(&Snapshot, &Server<'_>) -> Vec<Problem>),
    /// Databases that are not being created.
    Databases(fn(&Snapshot, &Entry<'_>) -> Vec<Problem>),
    /// Collections that are not being created.
    Collections(fn(&Snapshot, &Collection<'_>) -> Vec<Problem>),
    /// Their shards.
    Shards(fn(&Snapshot, &Shard<'_>) -> Vec<Problem>),
    /// Their shards, unless a job is changing them.
    IdleShards(fn(&Snapshot, &Shard<'_>) -> Vec<Problem>),
    /// Replicated logs in the Plan.
    Logs(fn(&Snapshot, &Log<'_>) -> Vec<Problem>),
    /// Jobs in `ToDo` and `Pending`.
    OpenJobs(fn(&Snapshot, &Job) -> Vec<Problem>),
}

/// A child of a path.
struct Entry<'a> {
    /// The path that the check has asked for.
    parent: &'a str,
    /// The name of the database, for [`Scope::DatabaseEntries`].
    database: &'a str,
    key: &'a str,
    node: Node<'a>,
}

/// The keys that lead to an entry in any version of the tree; those that its scope does not need are empty.
pub(crate) type Keys = [String; 3];

fn keys(first: &str, second: &str, third: &str) -> Keys {
    [first, second, third].map(str::to_owned)
}

/// The entries of which there may be many thousands, listed once for all checks.
pub(crate) struct Subjects {
    collections: Vec<Keys>,
    /// Only those that may have a problem.
    shards: Vec<Keys>,
    logs: Vec<Keys>,
}

impl Subjects {
    pub(crate) fn of(snapshot: &Snapshot) -> Self {
        let tree = &snapshot.tree;
        let shards = shards::suspects(tree);
        Self {
            collections: tree.collections().map(|one| keys(one.database, one.id, "")).collect(),
            shards: shards
                .map(|one| keys(one.collection.database, one.collection.id, one.name))
                .collect(),
            logs: tree.logs().map(|log| keys(log.database, &log.id, "")).collect(),
        }
    }
}

impl Check {
    /// The entries to run this check for.
    pub(crate) fn subjects<'a>(
        &self,
        snapshot: &Snapshot,
        listed: &'a Subjects,
    ) -> Cow<'a, [Keys]> {
        let tree = &snapshot.tree;
        let children = |parents: &[&'static str]| -> Vec<Keys> {
            let of = |parent: &'static str| {
                tree.node(parent).keys().into_iter().map(move |key| keys(parent, key, ""))
            };
            parents.iter().copied().flat_map(of).collect()
        };
        match self.scope {
            Scope::Cluster(_) => vec![Keys::default()].into(),
            Scope::Entries(parents, _) => children(parents).into(),
            Scope::DatabaseEntries(parents, _) => {
                let mut entries = Vec::new();
                for [parent, database, _] in &children(parents) {
                    let ids = tree.node(parent).child(database).keys();
                    entries.extend(ids.into_iter().map(|id| keys(parent, database, id)));
                }
                entries.into()
            }
            Scope::Servers(_) => children(&["Plan/DBServers", "Plan/Coordinators"]).into(),
            Scope::Databases(_) => children(&["Plan/Databases"]).into(),
            Scope::Collections(_) => listed.collections.as_slice().into(),
            Scope::Shards(_) | Scope::IdleShards(_) => listed.shards.as_slice().into(),
            Scope::Logs(_) => listed.logs.as_slice().into(),
            Scope::OpenJobs(_) => children(&["Target/ToDo", "Target/Pending"]).into(),
        }
    }

    /// The problems of an entry; none if it does not exist any more.
    pub(crate) fn run(&self, snapshot: &Snapshot, [first, second, third]: &Keys) -> Vec<Problem> {
        let tree = &snapshot.tree;
        let entry = || {
            let node = tree.node(first).child(second);
            node.exists().then_some(Entry { parent: first, database: second, key: second, node })
        };
        let collection = || tree.collection(first, second).filter(|found| !found.is_building());
        let shard = || collection()?.shard(third);

        let problems = match self.scope {
            Scope::Cluster(check) => Some(check(snapshot, tree)),
            Scope::Entries(_, check) => entry().map(|entry| check(snapshot, &entry)),
            Scope::DatabaseEntries(_, check) => {
                let node = tree.node(first).child(second).child(third);
                let entry = Entry { parent: first, database: second, key: third, node };
                entry.node.exists().then(|| check(snapshot, &entry))
            }
            Scope::Servers(check) => entry().map(|entry| check(snapshot, &tree.server(entry.key))),
            Scope::Databases(check) => {
                let is_complete = |entry: &Entry<'_>| {
                    entry.node.is_object() && !entry.node.at("isBuilding").is_true()
                };
                entry().filter(is_complete).map(|entry| check(snapshot, &entry))
            }
            Scope::Collections(check) => {
                collection().map(|collection| check(snapshot, &collection))
            }
            Scope::Shards(check) => shard().map(|shard| check(snapshot, &shard)),
            Scope::IdleShards(check) => shard()
                .filter(|shard| shard.running_job().is_none())
                .map(|shard| check(snapshot, &shard)),
            Scope::Logs(check) => tree.log(first, second.into()).map(|log| check(snapshot, &log)),
            Scope::OpenJobs(check) => {
                let state =
                    if first.ends_with("ToDo") { JobState::ToDo } else { JobState::Pending };
                Job::find(tree, state, second).map(|job| check(snapshot, &job))
            }
        };
        problems.unwrap_or_default()
    }
}

/// The number of DB-servers that should have a replica of each satellite collection.
fn satellite_replicas(tree: &Tree) -> u64 {
    tree.planned_servers(Role::DbServer).filter(|server| !server.is_cleaned()).count() as u64
}

/// Consequences that several checks share.
const NO_ACCESS: &str = "cannot be read or written";
const REPLICA_LESS: &str = "can survive one failure less than intended";

/// The reason why the completion of a database or collection cannot be undone.
const IN_USE_AT_ONCE: &str =
    "clients may write to it at once, and taking it back would delete their data";
