//! Answers a question from the parts of the tree that it needs.
//!
//! No rule has a list of its paths, which could disagree with its code. Instead, a rule runs on the paths that have
//! been read so far, its [`Scope`], and the tree notes each look outside of them as a *miss*. A result with misses is
//! dropped. The scope grows by what was missed, is read again in one request, and the rule runs again. So a result
//! always rests on one state of the agency, and never takes a part that was not read for a missing one.
//!
//! To save requests, the scope grows by whole *subjects*: a look at the term of a log adds its Target, Plan and
//! Current.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

use agencysh_store::{absolute_path, segments};

use crate::paths::{self, ancestors};
use crate::{JobState, Tree};

/// After this many rounds, a question gets the whole tree. A rule that finds one further subject in each round would
/// otherwise send a request for each.
const MAX_ROUNDS: usize = 10;

/// Small values that are read together with the state of the servers.
const SETTINGS: [&str; 6] = [
    paths::CLUSTER_ID,
    paths::HOT_BACKUP_LOCK,
    paths::LATEST_ID,
    paths::MAINTENANCE,
    paths::PLAN_VERSION,
    paths::REMOVED_SERVERS,
];

/// The keys below Target, Plan and Current that are keyed by database and then by id.
const KINDS_BY_DATABASE: [&str; 3] = ["Collections", "CollectionGroups", "ReplicatedLogs"];

/// The absolute paths that are read for a question. None of them is below another.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scope(BTreeSet<String>);

impl Scope {
    /// A scope with these paths, which are relative to `/arango` unless they begin with a slash.
    pub fn of(paths: impl IntoIterator<Item: AsRef<str>>) -> Self {
        let mut scope = Self::default();
        scope.add(paths);
        scope
    }

    /// All that belongs to a cluster.
    pub fn whole() -> Self {
        Self::of(paths::CLUSTER)
    }

    /// The state of all servers, and the settings of the cluster.
    pub fn servers() -> Self {
        Self::of(paths::SERVER_STATE.into_iter().chain(SETTINGS))
    }

    /// Adds paths, given as for [`Self::of`].
    pub fn add(&mut self, paths: impl IntoIterator<Item: AsRef<str>>) {
        let mut all = std::mem::take(&mut self.0);
        all.extend(paths.into_iter().map(|path| absolute_path(path.as_ref())));
        // A path sorts before those below it.
        for path in all {
            if !self.covers(&path) {
                self.0.insert(path);
            }
        }
    }

    /// Its paths.
    pub fn paths(&self) -> Vec<&str> {
        self.0.iter().map(String::as_str).collect()
    }

    /// Returns whether it includes the whole value at an absolute path.
    pub fn covers(&self, path: &str) -> bool {
        ancestors(path).chain([path, "/"]).any(|outer| self.0.contains(outer))
    }

    /// Those of its paths that are below an absolute path.
    pub(crate) fn paths_below(&self, path: &str) -> impl Iterator<Item = &str> {
        let prefix = format!("{}/", path.trim_end_matches('/'));
        let later = self.0.range(prefix.clone()..).map(String::as_str);
        later.take_while(move |inner| inner.starts_with(&prefix))
    }

    /// Returns the result of `rule` for a tree that has all that it looks at, and keeps those paths.
    ///
    /// `read` reads a scope in one request, and may enlarge it. `rule` also runs on trees that lack something, so it
    /// must change nothing.
    ///
    /// # Errors
    /// Those of `read`.
    pub fn evaluate<T, E>(
        &mut self,
        mut read: impl FnMut(&mut Self) -> Result<Tree, E>,
        mut rule: impl FnMut(&Tree) -> T,
    ) -> Result<T, E> {
        let mut rounds = 0;
        loop {
            let tree = if self.0.is_empty() {
                Tree::default()
            } else {
                read(self)?
            };
            let tree = tree.within(self);
            let result = rule(&tree);
            let misses = tree.misses();
            if misses.is_empty() {
                return Ok(result);
            }

            rounds += 1;
            if rounds < MAX_ROUNDS {
                self.add_missed(&misses);
            } else {
                self.add(paths::CLUSTER);
            }
        }
    }

    /// Adds the subjects of these paths. A search is put off while anything else is lacking: the rule may have begun it
    /// only for that reason, and each further round would read the large part again.
    fn add_missed(&mut self, misses: &[String]) {
        let mut subjects = Vec::new();
        let mut first_search = None;
        for path in misses {
            match Need::of(path) {
                Need::Subject(paths) => subjects.extend(paths),
                Need::Search(paths) => first_search = first_search.or(Some(paths)),
            }
        }

        match first_search {
            Some(search) if subjects.is_empty() => self.add(search),
            _ => self.add(subjects),
        }
    }
}

/// The paths to read after a miss.
enum Need {
    /// Their size does not depend on the number of collections, logs and finished jobs.
    Subject(Vec<String>),
    /// They hold all collections and logs of a database, or the whole cluster.
    Search(Vec<String>),
}

impl Need {
    fn of(path: &str) -> Self {
        let is_listed = |outer| paths::SERVER_STATE.contains(&outer) || SETTINGS.contains(&outer);
        if ancestors(path).chain([path]).any(is_listed) {
            return Self::Subject(Vec::from_iter(Scope::servers().0));
        }

        let in_each_section =
            |path: String| ["Target", "Plan", "Current"].map(|section| paths::in_section(section, &path));
        match Vec::from_iter(segments(paths::short(path)))[..] {
            ["Target" | "Plan" | "Current", kind, database, id, ..] if KINDS_BY_DATABASE.contains(&kind) => {
                let mut subject = vec![paths::plan_database(database)];
                subject.extend(in_each_section(format!("{kind}/{database}/{id}")));
                Self::Subject(subject)
            }
            ["Target" | "Plan" | "Current", kind, database] if KINDS_BY_DATABASE.contains(&kind) => {
                let mut search = vec![paths::plan_database(database), paths::SHARD_LOCKS.to_owned()];
                for kind in KINDS_BY_DATABASE {
                    search.extend(in_each_section(format!("{kind}/{database}")));
                }
                Self::Search(search)
            }
            [_, kind] if KINDS_BY_DATABASE.contains(&kind) => Self::Search(Vec::from_iter(Scope::whole().0)),
            ["arango" | "Target" | "Plan" | "Current"] => Self::Search(Vec::from_iter(Scope::whole().0)),
            ["Target", "ToDo" | "Pending" | "Finished" | "Failed", id, ..] => {
                Self::Subject(JobState::ALL.map(|state| paths::job(state, id)).into())
            }
            _ => Self::Subject(vec![path.to_owned()]),
        }
    }
}

/// The scope in which a tree was read, and the looks outside of it.
#[derive(Debug)]
pub(crate) struct Coverage {
    pub(crate) scope: Scope,
    misses: Mutex<Vec<String>>,
}

impl Coverage {
    pub(crate) fn new(scope: Scope) -> Self {
        Self {
            scope,
            misses: Mutex::default(),
        }
    }

    pub(crate) fn misses(&self) -> MutexGuard<'_, Vec<String>> {
        self.misses.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use agencysh_store::Store;
    use serde_json::json;

    use super::*;

    /// Checks that a rule has the same result as for the whole tree. Returns the number of reads, and the last scope.
    fn evaluate<T: PartialEq + std::fmt::Debug>(rule: impl Fn(&Tree) -> T) -> (usize, Scope) {
        let whole = Tree::from(json!({"arango": {
            "Plan": {
                "Databases": {"d": {"replicationVersion": "2"}, "e": {}},
                "Collections": {
                    "d": {"1": {"groupId": 2, "shards": {"s3": ["A"]}, "shardsR2": ["s3"]}},
                    "e": {"5": {"shards": {"s6": ["A"]}}, "7": {"distributeShardsLike": "5", "shards": {"s8": ["A"]}}},
                },
                "CollectionGroups": {"d": {"2": {"shardSheaves": [{"replicatedLog": 4}]}}},
                "ReplicatedLogs": {"d": {"4": {"currentTerm": {"leader": {"serverId": "B"}}}}},
            },
            "Chain": serde_json::Map::from_iter((0..50).map(|key| (key.to_string(), json!(true)))),
        }}));
        let store = Store::from_value(whole.root().clone());

        let mut reads = 0;
        let read = |scope: &mut Scope| {
            reads += 1;
            Ok::<_, Infallible>(Tree::new(store.read(&scope.paths())))
        };
        let mut scope = Scope::default();
        assert_eq!(scope.evaluate(read, &rule), Ok(rule(&whole)));
        (reads, scope)
    }

    #[test]
    fn a_rule_gets_the_subjects_that_it_looks_at() {
        let (reads, scope) =
            evaluate(|tree| Some(tree.collection("d", "1")?.shard("s3")?.intended_leader()?.to_owned()));
        assert_eq!(reads, 3, "the collection, its group and its log");
        assert!(!scope.covers(&paths::plan_collections("d")));

        assert_eq!(evaluate(|tree| tree.collection("d", "9").is_some()).0, 1);
    }

    #[test]
    fn a_search_gets_all_that_it_could_find() {
        let (_, scope) = evaluate(|tree| Some(tree.collection("e", "5")?.shard("s6")?.group().shards().len()));
        assert!(!scope.covers(&paths::plan_collections("d")));

        evaluate(|tree| (tree.collection("e", "5").is_some(), tree.shards().count()));
    }

    #[test]
    fn a_search_that_is_only_due_to_a_miss_is_not_read() {
        let (_, scope) = evaluate(|tree| tree.collection("e", "5").is_some() || tree.find_shard("s6").is_some());
        assert!(!scope.covers(paths::PLAN_COLLECTIONS));
    }

    #[test]
    fn the_number_of_requests_is_bounded() {
        let (reads, _) = evaluate(|tree| (0..99).find(|key| !tree.has(&format!("/arango/Chain/{key}"))));
        assert_eq!(reads, MAX_ROUNDS);
    }
}
