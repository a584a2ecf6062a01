//! Locks of servers and shards, which jobs hold.

use agencysh_store::Value;
use serde_json::json;

use super::{Node, Transaction, Tree};
use crate::paths::{SERVER_LOCKS, SHARD_LOCKS};

/// The jobs that hold a lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Lock<'a> {
    /// No job holds the lock.
    Free,
    /// Held together by jobs that move shards to a server.
    Shared(Vec<&'a str>),
    /// Held by one job. If the lock's entry is invalid, the id is empty.
    Exclusive(&'a str),
}

impl<'a> Lock<'a> {
    /// Reads an entry of `Supervision/DBServers` or `Supervision/Shards`.
    pub fn read(entry: &Node<'a>) -> Self {
        match entry.value() {
            None => Self::Free,
            Some(Value::String(job)) => Self::Exclusive(job),
            Some(Value::Array(jobs)) => Self::Shared(jobs.iter().filter_map(Value::as_str).collect()),
            Some(Value::Object(object)) if object.is_empty() => Self::Free,
            // An invalid entry blocks all jobs.
            Some(_) => Self::Exclusive(""),
        }
    }

    /// The holder of an [exclusive](Self::Exclusive) lock. Unlike [`Self::read`], this takes no time for a shared one.
    pub fn exclusive_holder(entry: &Node<'a>) -> Option<&'a str> {
        if entry.value()?.as_array().is_some() {
            return None;
        }
        Self::read(entry).holders().first().copied()
    }

    /// The ids of the jobs that hold the lock.
    pub fn holders(&self) -> &[&'a str] {
        match self {
            Self::Free => &[],
            Self::Shared(jobs) => jobs,
            Self::Exclusive(job) => std::slice::from_ref(job),
        }
    }
}

impl Transaction {
    /// Releases the locks that a job holds on servers, and on any of these shards.
    pub fn release_locks<'a>(mut self, tree: &Tree, job: &str, shards: impl IntoIterator<Item = &'a str>) -> Self {
        for (id, _) in tree.children(SERVER_LOCKS) {
            self = self.release_lock(tree, format!("{SERVER_LOCKS}/{id}"), job);
        }
        for name in shards {
            self = self.release_lock(tree, format!("{SHARD_LOCKS}/{name}"), job);
        }
        self
    }

    /// Releases the lock at `path` if the job holds it.
    fn release_lock(self, tree: &Tree, path: String, job: &str) -> Self {
        match tree.get(&path) {
            Some(Value::String(holder)) if **holder == *job => self.delete(path),
            // Other jobs may hold the lock, too.
            Some(Value::Array(holders)) if holders.iter().any(|holder| holder.as_str() == Some(job)) => {
                self.operation(path, json!({ "op": "read-unlock", "by": job }))
            }
            _ => self,
        }
    }

    /// Locks a server exclusively.
    pub fn lock_server(self, server: &str, job: &str) -> Self {
        self.lock(format!("{SERVER_LOCKS}/{server}"), job, "write")
    }

    /// Locks a server together with other jobs.
    pub fn lock_server_shared(self, server: &str, job: &str) -> Self {
        self.lock(format!("{SERVER_LOCKS}/{server}"), job, "read")
    }

    /// Locks a shard exclusively.
    pub fn lock_shard(self, shard: &str, job: &str) -> Self {
        self.lock(format!("{SHARD_LOCKS}/{shard}"), job, "write")
    }

    /// Takes a lock, on the precondition that it is available. `mode` is `read` for shared and `write` for exclusive.
    fn lock(self, path: String, job: &str, mode: &str) -> Self {
        self.when(path.as_str(), json!({ format!("can-{mode}-lock"): job }))
            .operation(path, json!({ "op": format!("{mode}-lock"), "by": job }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_releases_its_own_locks_only() {
        let tree = Tree::from(json!({"arango": {"Supervision": {
            "DBServers": {"A": "7", "B": ["7", "8"], "C": "8", "D": ["8"], "E": 7},
            "Shards": {"s1": "7", "s2": "70"},
        }}}));
        let released = Transaction::new().release_locks(&tree, "7", ["s1", "s2"]);
        assert_eq!(
            json!(released.operations()),
            json!({
                "/arango/Supervision/DBServers/A": {"op": "delete"},
                "/arango/Supervision/DBServers/B": {"op": "read-unlock", "by": "7"},
                "/arango/Supervision/Shards/s1": {"op": "delete"},
            })
        );
    }
}
