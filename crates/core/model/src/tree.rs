//! Typed access to snapshots of the agency's tree, and differences between them.
//!
//! Besides the data, a `Tree` keeps track of four things:
//!
//! * **What was read.** A *recording* tree notes each path that is read from it. A caller that decides on a write can
//!   turn these reads into preconditions, so that the write fails if the basis of the decision has changed.
//! * **What was left out.** An *excerpt*, such as a dump of the Plan alone, lacks parts that the agency has. Finding
//!   nothing there does not prove that there is nothing, so such a read is marked as uncertain.
//! * **What was missed.** A tree that was read [within](Tree::within) a [`Scope`] notes each look outside of it.
//! * **Indexes** for reverse look-ups, such as from a shard to its job. They are built on first use and shared between
//!   copies of the tree. The `reuse_` methods carry them over to a later snapshot.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use agencysh_store::{Object, OperationError, Store, Value, absolute_path, from_value, segments};
use serde::Deserialize;
use serde_json::Value as Json;

use crate::index::TreeIndex;
use crate::parts::MissingParts;
use crate::scope::Coverage;
use crate::{LivenessReport, Node, Scope, ServerId, Transaction, paths};

/// Snapshot of the whole tree, in which `arango` is a child of the root. Clones share the data.
///
/// Methods that take a path start at the root, even without a leading slash: `/arango/Plan`. The exception is
/// [`Tree::node`], which resolves `Plan` to `/arango/Plan`.
#[derive(Clone, Debug, Default)]
pub struct Tree {
    root: Value,
    missing: Arc<MissingParts>,
    /// `None` unless the tree is limited to a scope.
    coverage: Option<Arc<Coverage>>,
    pub(crate) index: Arc<TreeIndex>,
    /// `None` unless the tree is recording.
    reads: Option<Arc<Mutex<Reads>>>,
    exemptions: Exemptions,
    liveness: Arc<LivenessReport>,
}

/// Whether a recording tree skips the reads that a rule exempts, such as those of an [`Node::unrecorded`] name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Exemptions {
    #[default]
    Honored,
    Ignored,
}

impl Tree {
    /// Creates a tree that holds the complete contents of the agency.
    pub fn new(root: Value) -> Self {
        Self {
            root,
            ..Self::default()
        }
    }

    /// A tree that may be incomplete, for example one read from a dump.
    pub fn excerpt(root: Value) -> Self {
        Self {
            missing: Arc::new(MissingParts::of(&root)),
            ..Self::new(root)
        }
    }

    /// Returns a copy that knows that only `scope` was read. It and its clones note their [misses](Self::misses).
    pub fn within(&self, scope: &Scope) -> Self {
        let coverage = if paths::CLUSTER.iter().all(|path| scope.covers(path)) {
            None
        } else {
            Some(Arc::new(Coverage::new(scope.clone())))
        };
        Self {
            coverage,
            ..self.clone()
        }
    }

    /// Returns a copy with the same scope, which has not missed anything yet.
    pub fn without_misses(&self) -> Self {
        match &self.coverage {
            Some(coverage) => self.within(&coverage.scope),
            None => self.clone(),
        }
    }

    /// The absolute paths outside of the tree's scope that have been looked at, in that order.
    pub fn misses(&self) -> Vec<String> {
        let coverage = self.coverage.as_ref();
        coverage.map(|coverage| coverage.misses().clone()).unwrap_or_default()
    }

    /// The last of [`Self::misses`].
    pub fn last_miss(&self) -> Option<String> {
        self.coverage.as_ref()?.misses().last().cloned()
    }

    /// Returns the result of a rule that reads this tree, or `None` if it has looked outside of the tree's scope.
    pub fn known<T>(&self, rule: impl FnOnce() -> T) -> Option<T> {
        let count = || self.coverage.as_ref().map(|coverage| coverage.misses().len());
        let before = count();
        let result = rule();
        if count() == before { Some(result) } else { None }
    }

    /// Notes a miss if the scope lacks an absolute path. `exists` says whether the read has found a value.
    pub(crate) fn check_scope(&self, path: impl FnOnce() -> String, read: Read, exists: bool) {
        if self.coverage.is_none() {
            return;
        }
        let path = path();
        let Some(coverage) = self.coverage_lacking(&path, read, exists) else {
            return;
        };

        coverage.misses().push(path);
        if let Some(reads) = &self.reads {
            reads.lock().unwrap_or_else(PoisonError::into_inner).is_uncertain = true;
        }
    }

    /// Returns the tree's coverage if a read of an absolute path is a miss.
    fn coverage_lacking(&self, path: &str, read: Read, exists: bool) -> Option<&Coverage> {
        let coverage = self.coverage.as_deref()?;
        // A response includes the parents of its paths, so these are known to exist.
        let is_known = (exists && read == Read::Presence) || coverage.scope.covers(path);
        if is_known { None } else { Some(coverage) }
    }

    /// Returns whether the tree has the whole value at an absolute path, as far as its scope is concerned.
    pub(crate) fn covers(&self, path: &str) -> bool {
        self.coverage
            .as_ref()
            .is_none_or(|coverage| coverage.scope.covers(path))
    }

    /// Returns a copy whose servers are judged by this report as well as by their health records.
    pub fn with_liveness(&self, report: LivenessReport) -> Self {
        Self {
            liveness: Arc::new(report),
            ..self.clone()
        }
    }

    /// The result of checking the servers. It is empty if they were not checked.
    pub fn liveness(&self) -> &LivenessReport {
        &self.liveness
    }

    /// The root of the agency.
    pub fn root(&self) -> &Value {
        &self.root
    }

    /// The sections, such as `Current`, and standard keys, such as `Plan/Databases`, that the tree does not include.
    pub fn missing_parts(&self) -> &[String] {
        &self.missing.paths
    }

    /// Returns whether the tree is complete: whatever it lacks is missing from the agency too.
    pub fn is_whole(&self) -> bool {
        !self.is_excerpt() && self.coverage.is_none()
    }

    /// Returns whether the tree lacks parts that no further read can add.
    pub(crate) fn is_excerpt(&self) -> bool {
        !self.missing.is_empty()
    }

    /// Returns a copy that records the reads from it and from its clones on which a decision depends.
    pub fn recording(&self) -> Self {
        Self {
            reads: Some(Arc::default()),
            exemptions: Exemptions::Honored,
            ..self.clone()
        }
    }

    /// As [`Self::recording`], but also records what a rule reads for a message, and each value that a search meets.
    /// This is for a caller that passes the answers on, and cannot know which of their parts will matter.
    pub fn recording_all(&self) -> Self {
        Self {
            exemptions: Exemptions::Ignored,
            ..self.recording()
        }
    }

    pub(crate) fn is_recording_all(&self) -> bool {
        self.exemptions == Exemptions::Ignored
    }

    /// Returns a copy for reads that no decision depends on. It records nothing, unless this tree records all.
    pub fn without_recording(&self) -> Self {
        if self.is_recording_all() {
            return self.clone();
        }
        Self {
            reads: None,
            ..self.clone()
        }
    }

    /// Returns what was read since the last call.
    pub fn take_reads(&self) -> Reads {
        let Some(reads) = &self.reads else {
            return Reads::default();
        };
        std::mem::take(&mut *reads.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Sets [`Reads::is_uncertain`], and returns what it was. A tree that is not recording is never uncertain.
    pub fn replace_uncertainty(&self, is_uncertain: bool) -> bool {
        let Some(reads) = &self.reads else { return false };
        let mut reads = reads.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::replace(&mut reads.is_uncertain, is_uncertain)
    }

    /// Forgets the recorded reads at and below an absolute path.
    pub(crate) fn forget_reads(&self, path: &str) {
        let Some(reads) = &self.reads else { return };
        let mut reads = reads.lock().unwrap_or_else(PoisonError::into_inner);
        reads
            .paths
            .retain(|read, _| read != path && !paths::ancestors(read).any(|parent| parent == path));
    }

    pub(crate) fn is_recording(&self) -> bool {
        self.reads.is_some()
    }

    /// Notes a read of an absolute path, if the tree is recording. `exists` says whether the read has found a value.
    pub(crate) fn record(&self, path: String, read: Read, exists: bool) {
        let Some(reads) = &self.reads else { return };
        let mut reads = reads.lock().unwrap_or_else(PoisonError::into_inner);
        if !exists && !self.missing.is_absence_certain(&self.root, &path) {
            reads.is_uncertain = true;
        }

        match self.coverage_lacking(&path, read, exists) {
            None => reads.add(path, read),
            // The reader has seen only those parts of the value that are in the scope.
            Some(coverage) => {
                for part in coverage.scope.paths_below(&path) {
                    reads.add(part.to_owned(), Read::Value);
                }
            }
        }
    }

    /// The tree after the operations of a transaction; its preconditions are not checked.
    ///
    /// # Errors
    /// An operation is invalid.
    pub fn after(&self, transaction: &Transaction) -> Result<Self, OperationError> {
        let mut store = Store::from_value(self.root.clone());
        let operations = Value::from(Json::Object(transaction.operations().clone()));
        store.apply(&operations.as_object().cloned().unwrap_or_default())?;

        let after = Self {
            root: store.root().clone(),
            missing: Arc::clone(&self.missing),
            coverage: self.coverage.clone(),
            index: Arc::default(),
            reads: None,
            exemptions: Exemptions::default(),
            liveness: Arc::clone(&self.liveness),
        };

        // Otherwise, repairing many shards would rebuild the indexes for every shard.
        after.reuse_indexes(self);
        after.reuse_collection_names(self);
        Ok(after)
    }

    /// The node at a path, which is relative to `/arango` unless it begins with a slash.
    pub fn node<'a>(&'a self, path: impl Into<Cow<'a, str>>) -> Node<'a> {
        Node::new(self, path.into())
    }

    /// Returns the value at an absolute path.
    pub fn get(&self, path: &str) -> Option<&Value> {
        self.look_up(path, Read::Value)
    }

    fn look_up(&self, path: &str, read: Read) -> Option<&Value> {
        let value = segments(path).try_fold(&self.root, Value::get);
        self.check_scope(|| absolute_path(path), read, value.is_some());
        if self.is_recording() {
            self.record(absolute_path(path), read, value.is_some());
        }
        value
    }

    /// Returns the children of the object at an absolute path. Skips an empty key, which cannot be part of a path.
    pub fn children(&self, path: &str) -> impl Iterator<Item = (&str, &Value)> + use<'_> {
        self.get(path).into_iter().flat_map(members)
    }

    /// Returns the database, id and value of each entry in an object that is keyed by database and then by id.
    pub fn database_entries(&self, path: &str) -> impl Iterator<Item = (&str, &str, &Value)> + use<'_> {
        let databases = self.children(path);
        databases.flat_map(|(database, entries)| members(entries).map(move |(id, entry)| (database, id, entry)))
    }

    /// Returns the string at an absolute path.
    pub fn string(&self, path: &str) -> Option<&str> {
        self.get(path).and_then(Value::as_str)
    }

    /// Returns the strings in the array at an absolute path; none if there is no array.
    pub fn strings(&self, path: &str) -> impl Iterator<Item = &str> + use<'_> {
        self.elements(path).iter().filter_map(Value::as_str)
    }

    pub(crate) fn elements(&self, path: &str) -> &[Value] {
        self.get(path).and_then(Value::as_array).unwrap_or_default()
    }

    /// Returns the unsigned integer at an absolute path.
    pub fn number(&self, path: &str) -> Option<u64> {
        from_value(self.get(path)?).ok()
    }

    /// Returns whether an absolute path exists.
    pub fn has(&self, path: &str) -> bool {
        self.look_up(path, Read::Presence).is_some()
    }

    /// The registered endpoint of a server.
    pub fn endpoint(&self, server: &str) -> Option<&str> {
        self.string(&paths::endpoint(server))
    }

    /// Returns whether the cluster is read-only.
    pub fn is_read_only(&self) -> bool {
        self.read::<bool>(paths::READ_ONLY)
            .is_ok_and(|value| value == Some(true))
    }

    /// Returns whether shards of a database are replicated by logs (replication version 2).
    pub fn uses_replication2(&self, database: &str) -> bool {
        self.string(&paths::replication_version(database)) == Some("2")
    }

    /// Version of the Target to which a log or group has converged; `current` is its path in Current.
    pub fn target_version(&self, current: &str) -> Option<u64> {
        self.number(&format!("{current}/supervision/targetVersion"))
    }

    /// The leader of a log in the Plan.
    pub fn planned_leader(&self, database: &str, log: impl Display) -> Option<&str> {
        let plan = paths::plan_log(database, log);
        self.string(&format!("{plan}/currentTerm/leader/serverId"))
    }

    /// Deserializes the value at a path; `None` if it does not exist.
    ///
    /// # Errors
    /// The value does not match the type.
    pub fn read<'de, T: Deserialize<'de>>(&'de self, path: &str) -> Result<Option<T>, UnreadableValue> {
        let value = self.get(path).map(from_value).transpose();
        value.map_err(|reason| UnreadableValue {
            path: path.to_owned(),
            reason,
        })
    }

    /// Returns whether nothing was written at or below these paths between two snapshots. Does not compare the values.
    pub fn is_same_at(&self, other: &Self, paths: &[&str]) -> bool {
        paths.iter().all(|path| match (self.get(path), other.get(path)) {
            (Some(a), Some(b)) => a.ptr_eq(b),
            (a, b) => a.is_none() && b.is_none(),
        })
    }
}

impl PartialEq for Tree {
    fn eq(&self, other: &Self) -> bool {
        self.root == other.root
    }
}

impl From<serde_json::Value> for Tree {
    fn from(json: serde_json::Value) -> Self {
        Self::new(json.into())
    }
}

/// How much of a node a reader has looked at. The variants are ordered from less to more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Read {
    /// Only whether it exists.
    Presence,
    /// Its value, including the whole subtree.
    Value,
}

/// The read set of a [recording](Tree::recording) tree.
#[derive(Clone, Debug, Default)]
pub struct Reads {
    /// The result of reading each absolute path.
    pub paths: BTreeMap<String, Read>,
    /// True if a read touched a part that is not included in the tree, which makes its result meaningless.
    pub is_uncertain: bool,
}

impl Reads {
    /// Adds the paths of another read set.
    pub fn extend(&mut self, other: Self) {
        for (path, read) in other.paths {
            self.add(path, read);
        }
    }

    /// Adds a read of an absolute path. If the path was read before, a read of its value outranks one of its presence.
    pub fn add(&mut self, path: String, read: Read) {
        let known = self.paths.entry(path).or_insert(read);
        *known = read.max(*known);
    }
}

/// A value in the tree that does not match the type that it is read as.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
#[error("{path} is unreadable: {reason}")]
pub struct UnreadableValue {
    path: String,
    reason: agencysh_store::DeserializeError,
}

/// The members of an object, except one with an empty key, which no path can address. Other values have no members.
pub(crate) fn members(object: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let all = object.as_object().into_iter().flat_map(Object::iter);
    all.map(|(key, value)| (&**key, value))
        .filter(|(key, _)| !key.is_empty())
}

/// Returns the string with this key in an object.
pub fn child_str<'a>(value: &'a Value, key: &str) -> Option<&'a str> {
    value.get(key)?.as_str()
}

/// Returns whether a string can be a key in a path.
pub fn is_valid_key(string: &str) -> bool {
    !string.is_empty() && !string.contains('/')
}

/// The members that differ between two objects, with both values.
pub fn diff<'a>(
    before: Option<&'a Value>,
    after: Option<&'a Value>,
) -> impl Iterator<Item = (&'a Arc<str>, Option<&'a Value>, Option<&'a Value>)> {
    static EMPTY: LazyLock<Object> = LazyLock::new(Object::new);
    let object = |value: Option<&'a Value>| value.and_then(Value::as_object).unwrap_or(&EMPTY);
    object(before).diff(object(after))
}

/// The keys of the object at `path` whose values differ.
pub fn changed_keys(before: &Tree, after: &Tree, path: &str) -> Vec<Arc<str>> {
    diff(before.get(path), after.get(path))
        .map(|(key, ..)| key.clone())
        .collect()
}

/// As [`changed_keys`], but two levels deep: pairs of a database and an id.
pub fn changed_database_entries(before: &Tree, after: &Tree, path: &str) -> Vec<(Arc<str>, Arc<str>)> {
    let changed = diff(before.get(path), after.get(path))
        .flat_map(|(key, before, after)| diff(before, after).map(move |(inner, ..)| (key.clone(), inner.clone())));
    changed.collect()
}

/// The reboot ids of all servers.
pub fn reboot_ids(tree: &Tree) -> BTreeMap<ServerId, u64> {
    let servers = tree.children(paths::KNOWN_SERVERS).map(|(id, _)| id);
    servers
        .filter_map(|id| Some((id.into(), tree.number(&paths::reboot_id(id))?)))
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_differences_are_found() {
        let mut before = Tree::from(json!({"a": {"x": {"1": {}, "2": {}}, "y": {"3": {}}, "z": {}}}));
        let mut now = before.clone();
        let set = |tree: &mut Tree, outer: &str, inner: &str| {
            let object = tree.root.ensure_object().child_mut("a").ensure_object();
            object
                .child_mut(outer)
                .ensure_object()
                .insert(inner.into(), json!({"v": 1}).into());
        };
        assert!(changed_database_entries(&before, &now, "/a").is_empty());

        set(&mut now, "x", "2");
        set(&mut now, "z", "9");
        set(&mut before, "y", "4");
        let changed = changed_database_entries(&before, &now, "/a");
        let changed: Vec<_> = changed.iter().map(|(outer, inner)| (&**outer, &**inner)).collect();
        assert_eq!(changed, [("x", "2"), ("y", "4"), ("z", "9")]);
        assert_eq!(changed_keys(&Tree::default(), &now, "/a").len(), 3);
    }

    #[test]
    fn one_changed_log_among_thousands_is_found() {
        let logs = (0..10_000).map(|id| (id.to_string(), json!({"id": id})));
        let before = Tree::from(json!({"logs": {"d": logs.collect::<serde_json::Map<_, _>>()}}));
        let mut now = before.clone();
        let logs = now
            .root
            .ensure_object()
            .child_mut("logs")
            .ensure_object()
            .child_mut("d")
            .ensure_object();
        logs.insert("7".into(), json!({}).into());
        logs.insert("x".into(), json!({}).into());
        logs.remove("9999");

        let changed = changed_database_entries(&before, &now, "/logs");
        let changed: Vec<_> = changed.iter().map(|(_, id)| &**id).collect();
        assert_eq!(changed, ["7", "9999", "x"]);
    }

    #[test]
    fn servers_with_an_invalid_reboot_id_are_ignored() {
        let known = json!({"PRMR-a": {"rebootId": 3}, "PRMR-b": {}, "PRMR-c": "x",
            "PRMR-d": {"rebootId": "1"}});
        let tree = Tree::from(json!({"arango": {"Current": {"ServersKnown": known}}}));
        assert_eq!(reboot_ids(&tree), BTreeMap::from([("PRMR-a".into(), 3)]));
    }
}
