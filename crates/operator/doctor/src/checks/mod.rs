//! The checks: a function for each finding, and a table in each file that says what each function looks at.
//!
//! A check looks at one entry, such as a shard, and returns its problems. `findings.md` explains each finding to users.
//! A warning or an error needs evidence of harm, which that page names. A state that is transient, or that ArangoDB
//! fixes by itself, is a notice without a fix.
//!
//! When a fix is built, every key that its check reads becomes a precondition of the transaction. A check reads through
//! `unrecorded` or `without_recording` where a concurrent change should not invalidate the fix.

/// Builds a table of checks: the id of the finding, its [`CheckScope`] with an optional condition, a function that
/// returns any number of problems, and its [`Tag`]s.
///
/// For example, this row calls `without_leader` for each log that satisfies `has_database`:
///
/// ```text
/// "log-without-leader": Logs if has_database => without_leader, Replicas;
/// ```
macro_rules! checks {
    ($(
        $id:tt: $scope:ident $([$($parent:expr),+])? $(if $condition:ident)? => $function:ident $(, $tag:ident)*;
    )*) => {
        pub(super) const CHECKS: &[super::Check] = &[$(super::Check {
            id: $id,
            tags: &[$(super::Tag::$tag),*],
            scope: super::CheckScope::$scope $((&[$($parent),+]))?,
            function: |snapshot, subject| match subject {
                super::CheckSubject::$scope(subject) $(if $condition(subject))? => {
                    $function(snapshot, subject).into_iter().collect()
                }
                _ => Vec::new(),
            },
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

use agencysh_model::{AgentState, Collection, Job, JobState, Log, Node, Server, Shard, Snapshot, Tree};

use crate::cache::CachedSnapshot;
use crate::finding::Problem;
pub(crate) use agents::AGENCY_WITHOUT_LEADER;
pub(crate) use jobs::named_servers;
pub(crate) use locks::{LOCK_STALE, SERVER_MAINTENANCE, SUPERVISION_MAINTENANCE};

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
    pub(crate) tags: &'static [Tag],
    pub(crate) scope: CheckScope,
    /// Returns the problems of one entry in the check's scope.
    function: fn(&CachedSnapshot<'_>, &CheckSubject<'_>) -> Vec<Problem>,
}

impl Check {
    /// Runs the check on an entry. Unless a problem names its own subject, it is about the database, collection, shard
    /// or log that was examined.
    pub(crate) fn examine(&self, snapshot: &CachedSnapshot<'_>, subject: &CheckSubject<'_>) -> Vec<Problem> {
        let problems = (self.function)(snapshot, subject).into_iter();
        let named = problems.map(|problem| {
            if problem.has_subject() {
                return problem;
            }
            match subject {
                CheckSubject::Databases(database) => problem.about(databases::subject(database.key)),
                CheckSubject::Collections(collection) => problem.of_collection(collection),
                CheckSubject::Shards(shard) => problem.of_shard(shard),
                CheckSubject::Logs(log) => problem.of_log(log),
                _ => problem,
            }
        });
        named.collect()
    }

    /// Returns whether the check looks at keys that servers create one by one during the first start of a cluster.
    pub(crate) fn needs_started_cluster(&self) -> bool {
        let tables = [servers::CHECKS, databases::CHECKS, shards::CHECKS, indexes::CHECKS];
        tables.into_iter().flatten().any(|check| check.id == self.id)
    }
}

/// What the findings of a check mean for the overview.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tag {
    /// There may be an outage that the tree does not show, as when the health records are out of date.
    HealthUncertain,
    /// The finding is about the replicas of a shard, so the events of the collection tell when it started.
    Replicas,
    /// The finding is about the term of a log. If that log is in a stall, the stall says which logs need a new term.
    Term,
}

/// The entries that a check examines, one at a time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CheckScope {
    Cluster,
    /// The agents, by position, as their ids may not be unique.
    Agents,
    /// The children of these paths.
    Entries(&'static [&'static str]),
    /// The entries of each database below these paths.
    DatabaseEntries(&'static [&'static str]),
    /// DB-servers and coordinators in the Plan.
    Servers,
    /// Databases that are not being created.
    Databases,
    /// Collections that are not being created.
    Collections,
    /// Shards that may have a problem, in collections that are not being created.
    Shards,
    /// Replicated logs in the Plan.
    Logs,
    /// Jobs in `ToDo` and `Pending`.
    OpenJobs,
}

impl CheckScope {
    /// The keys of all entries that may be in this scope.
    pub(crate) fn keys(self, snapshot: &Snapshot) -> Vec<EntryKeys> {
        let tree = &snapshot.tree;
        let agents = &snapshot.agents.agents;
        match self {
            Self::Cluster => vec![EntryKeys::default()],
            Self::Agents => (0..agents.len()).map(|at| keys(&at.to_string(), "", "")).collect(),
            Self::Entries(parents) => child_keys(tree, parents),
            Self::DatabaseEntries(parents) => database_entry_keys(tree, parents),
            Self::Servers => child_keys(tree, &["Plan/DBServers", "Plan/Coordinators"]),
            Self::Databases => child_keys(tree, &["Plan/Databases"]),
            Self::Collections => database_entry_keys(tree, &["Plan/Collections"]),
            Self::Shards => shards::suspects(tree)
                .map(|shard| keys(shard.collection.database, shard.collection.id, shard.name))
                .collect(),
            Self::Logs => tree.logs().map(|log| keys(log.database, &log.id, "")).collect(),
            Self::OpenJobs => child_keys(tree, &["Target/ToDo", "Target/Pending"]),
        }
    }

    /// The entry with these keys, if it exists and is in this scope.
    pub(crate) fn subject<'a>(
        self,
        snapshot: &'a Snapshot,
        [first, second, third]: &'a EntryKeys,
    ) -> Option<CheckSubject<'a>> {
        let tree = &snapshot.tree;
        let agents = &snapshot.agents.agents;
        let entry = || TreeEntry::find(tree, first, second);
        let created_collection = |database, id| {
            tree.collection(database, id)
                .filter(|collection| !collection.is_building())
        };

        match self {
            Self::Cluster => Some(CheckSubject::Cluster(tree)),
            Self::Agents => agents.get(first.parse::<usize>().ok()?).map(CheckSubject::Agents),
            Self::Entries(_) => entry().map(CheckSubject::Entries),
            Self::DatabaseEntries(_) => {
                TreeEntry::find_in_database(tree, first, second, third).map(CheckSubject::DatabaseEntries)
            }
            Self::Servers => entry().map(|entry| CheckSubject::Servers(tree.server(entry.key))),
            Self::Databases => entry()
                .filter(|entry| entry.node.is_object() && !entry.node.at("isBuilding").is_true())
                .map(CheckSubject::Databases),
            Self::Collections => created_collection(second, third).map(CheckSubject::Collections),
            Self::Shards => created_collection(first, second)?
                .shard(third)
                .map(CheckSubject::Shards),
            Self::Logs => tree.log(first, second.into()).map(CheckSubject::Logs),
            Self::OpenJobs => {
                let state = if first.ends_with("ToDo") {
                    JobState::ToDo
                } else {
                    JobState::Pending
                };
                Job::find(tree, state, second).map(|job| CheckSubject::OpenJobs(Box::new(job)))
            }
        }
    }
}

/// One entry of the [`CheckScope`] with the same name.
pub(crate) enum CheckSubject<'a> {
    Cluster(&'a Tree),
    Agents(&'a AgentState),
    Entries(TreeEntry<'a>),
    DatabaseEntries(TreeEntry<'a>),
    Servers(Server<'a>),
    Databases(TreeEntry<'a>),
    Collections(Collection<'a>),
    Shards(Shard<'a>),
    Logs(Log<'a>),
    OpenJobs(Box<Job>),
}

/// A child of a path.
pub(crate) struct TreeEntry<'a> {
    /// The path that the check has asked for.
    parent: &'a str,
    /// The name of the database, for [`CheckScope::DatabaseEntries`].
    database: &'a str,
    key: &'a str,
    node: Node<'a>,
}

impl<'a> TreeEntry<'a> {
    /// The child of `parent` with this key, if it exists.
    fn find(tree: &'a Tree, parent: &'a str, key: &'a str) -> Option<Self> {
        let node = tree.node(parent).child(key);
        if !node.exists() {
            return None;
        }

        Some(Self {
            parent,
            database: key,
            key,
            node,
        })
    }

    /// The entry `parent/database/key`, if it exists.
    fn find_in_database(tree: &'a Tree, parent: &'a str, database: &'a str, key: &'a str) -> Option<Self> {
        let node = tree.node(parent).child(database).child(key);
        if !node.exists() {
            return None;
        }

        Some(Self {
            parent,
            database,
            key,
            node,
        })
    }
}

/// The keys that identify an entry in any version of the tree. Keys that the scope does not need are empty.
///
/// ```text
/// scope                                   first       second          third
/// Cluster
/// Agents                                  position
/// Entries, Servers, Databases, OpenJobs   parent      key
/// DatabaseEntries, Collections            parent      database        key
/// Shards                                  database    collection id   shard name
/// Logs                                    database    log id
/// ```
pub(crate) type EntryKeys = [String; 3];

fn keys(first: &str, second: &str, third: &str) -> EntryKeys {
    [first, second, third].map(str::to_owned)
}

fn child_keys(tree: &Tree, parents: &[&'static str]) -> Vec<EntryKeys> {
    let mut entries = Vec::new();
    for &parent in parents {
        let children = tree.node(parent).keys();
        entries.extend(children.into_iter().map(|key| keys(parent, key, "")));
    }
    entries
}

fn database_entry_keys(tree: &Tree, parents: &[&'static str]) -> Vec<EntryKeys> {
    let mut entries = Vec::new();
    for [parent, database, _] in &child_keys(tree, parents) {
        let ids = tree.node(parent).child(database).keys();
        entries.extend(ids.into_iter().map(|id| keys(parent, database, id)));
    }
    entries
}

/// Consequences that several checks share.
pub(crate) const NO_ACCESS: &str = "cannot be read or written";
pub(crate) const NO_WRITES: &str = "cannot be written";
const NOT_AS_REQUESTED: &str = "may not be in the requested state yet";
const REDUCED_REDUNDANCY: &str = "can tolerate fewer server failures than intended";

/// The reason why the restoration of a database or collection cannot be undone.
const IN_USE_AT_ONCE: &str = "clients may write to it at once, and undoing this deletes their data";
