//! `model`: the typed view of a cluster, for scripts.
//!
//! * `read` makes a [`Model`], and `queries` asks it. `rows` has its lists, and `progress` the signs of life in a wait.
//! * `apply` changes a cluster.
//! * `source` opens what a command reads.

pub mod apply;
mod progress;
pub mod queries;
pub mod read;
mod rows;
pub mod source;

use std::sync::{Arc, Mutex};

use agencysh_model::{LivenessReport, Reads, Scope, Snapshot, Tree, paths};
use agencysh_runtime::prelude::*;
use agencysh_store::segments;

use crate::kinds;

/// A cluster at one moment.
#[derive(Clone, Debug)]
pub struct Model {
    snapshot: Arc<Snapshot>,
    /// The tree that answers the script's questions: that of `snapshot`, but it may know of more servers that are down.
    tree: Tree,
    /// The paths that the script has asked for. The tree may have more, which their rules have needed.
    wanted: Arc<Scope>,
    /// The paths that the script has looked at, through any copy of this model.
    reads: Arc<Mutex<Reads>>,
}

impl Model {
    fn new(snapshot: Snapshot, wanted: &Scope) -> Self {
        Self {
            tree: snapshot.tree.clone(),
            snapshot: Arc::new(snapshot),
            wanted: Arc::new(wanted.clone()),
            reads: Arc::default(),
        }
    }

    /// Marks the servers that a backend knows to be down. The diagnosis ignores this, as the commands cannot know it.
    fn with_down_servers(mut self, known: LivenessReport) -> Self {
        let mut report = self.tree.liveness().clone();
        report.unverified.retain(|id| !known.silent.contains_key(id));
        report.silent.extend(known.silent);
        self.tree = self.tree.with_liveness(report);
        self
    }

    /// The snapshot for a diagnosis, which depends on all that was read.
    pub fn snapshot(&self) -> Snapshot {
        self.ask(|tree| paths::CLUSTER.map(|path| tree.get(path).is_some()));
        Snapshot {
            tree: self.snapshot.tree.without_misses(),
            ..Snapshot::clone(&self.snapshot)
        }
    }

    /// Returns the answer to a question, and records all that it has looked at. Every answer comes from here.
    fn ask<T>(&self, question: impl FnOnce(&Tree) -> T) -> T {
        let tree = self.tree.without_misses().recording_all();
        let answer = question(&tree);
        lock(&self.reads).extend(tree.take_reads());
        answer
    }

    /// Returns the result of a rule, and fails if that depends on a part that was not read.
    fn evaluate<T>(&self, rule: impl FnOnce(&Tree) -> T) -> Result<T> {
        self.ask(|tree| {
            let result = rule(tree);
            match tree.misses().first() {
                Some(path) => Err(not_read(path)),
                None => Ok(result),
            }
        })
    }

    /// Fails unless the script has asked for a whole entry of a list. `entry` is its path there; `*` is any key.
    fn require_some_of(&self, list: &str, entry: &str) -> Result<()> {
        let includes_entry = |path: &str| {
            let mut pattern = segments(list).chain(segments(entry));
            segments(path).all(|key| pattern.next().is_some_and(|next| next == "*" || next == key))
        };
        if self.wanted.paths().into_iter().any(includes_entry) {
            Ok(())
        } else {
            Err(not_read(list))
        }
    }
}

fn not_read(path: &str) -> NativeError {
    let message = format!("{} was not read; add it to the paths of the model", paths::short(path));
    NativeError::plain(kinds::MODEL_NOT_READ, message)
}
