//! Looks up names in the cluster for completion.
//!
//! Each Tab sends a new request from a thread. An agency cannot list keys without their values, so the response may be
//! large. A small request therefore comes first: Tab waits for a server that has responded to it, and only briefly for
//! one that is silent. A late response is used by the next Tab.

use std::cell::RefCell;
use std::collections::HashMap;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use agencysh_client::ClientError;
use agencysh_model::{Node, Tree, paths};
use agencysh_os::detached::spawn_detached;
use serde_json::Value;

use crate::host::TargetProbe;

/// The longest time that Tab waits for a sign of life. This allows for a new connection to a distant server.
const MAX_WAIT: Duration = Duration::from_millis(300);

/// The longest time that Tab then waits for the names.
const MAX_DOWNLOAD_WAIT: Duration = Duration::from_secs(5);

/// Timeout of the requests in the background.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The kind of name to complete.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum NameKind {
    /// The keys below an agency path. A key that has children ends in a slash.
    Keys(String),
    Databases,
    /// The collections of the database that `db` uses.
    Collections,
    /// The collections of all databases.
    PlannedCollections,
    Shards,
    Servers,
}

impl NameKind {
    /// Returns the kind of name that a function parameter or command argument takes. `typed` is the input so far.
    pub(super) fn of_parameter(name: &str, typed: &str) -> Option<Self> {
        Some(match name {
            "key" | "path" | "paths" => Self::Keys(typed.rfind('/').map_or("", |slash| &typed[..=slash]).to_owned()),
            "database" => Self::Databases,
            "collection" => Self::Collections,
            "shard" => Self::Shards,
            "server" | "servers" | "from" | "to" => Self::Servers,
            _ => return None,
        })
    }

    /// Returns the text that precedes each name in a complete argument.
    pub(super) fn parent(&self) -> &str {
        match self {
            Self::Keys(parent) => parent,
            _ => "",
        }
    }
}

/// A message from the thread of a lookup.
enum LookupProgress {
    ServerResponds,
    Done(Vec<String>),
}

/// The latest names of one kind, and the request for newer ones.
#[derive(Default)]
struct NameLookup {
    names: Vec<String>,
    pending: Option<Receiver<LookupProgress>>,
}

impl NameLookup {
    /// Takes the result of the pending request, if it arrives in time. A server that responds gets the `extension`.
    fn wait(&mut self, timeout: Duration, extension: Duration) {
        match self.pending.as_ref().map(|pending| pending.recv_timeout(timeout)) {
            Some(Ok(LookupProgress::ServerResponds)) => self.wait(extension, Duration::ZERO),
            Some(Ok(LookupProgress::Done(names))) => *self = Self { names, pending: None },
            Some(Err(RecvTimeoutError::Disconnected)) => self.pending = None,
            Some(Err(RecvTimeoutError::Timeout)) | None => {}
        }
    }
}

/// Looks up names without keeping the user waiting.
pub(super) struct ClusterNames {
    probe: TargetProbe,
    /// Keyed by the kind of name, and by the server and database that the session was using.
    lookups: RefCell<HashMap<(NameKind, String), NameLookup>>,
}

impl ClusterNames {
    pub(super) fn new(probe: TargetProbe) -> Self {
        Self {
            probe,
            lookups: RefCell::default(),
        }
    }

    /// Returns the names of one kind. If the lookup fails or is late, returns the last successful result.
    pub(super) fn get(&self, kind: &NameKind) -> Vec<String> {
        let mut lookups = self.lookups.borrow_mut();
        let lookup = lookups.entry(self.key(kind)).or_default();

        // Collect a late response to the previous Tab. At most one request is pending for each lookup.
        lookup.wait(Duration::ZERO, Duration::ZERO);
        if lookup.pending.is_none() {
            let (sender, receiver) = channel();
            let probe = self.probe.clone();
            let kind = kind.clone();
            let request = move || {
                if responds(&probe, &kind) {
                    let _ = sender.send(LookupProgress::ServerResponds);
                }
                if let Some(names) = fetch(&probe, &kind) {
                    let _ = sender.send(LookupProgress::Done(names));
                }
            };
            lookup.pending = spawn_detached("agencysh-completion", request).ok().map(|_| receiver);
        }

        lookup.wait(MAX_WAIT, MAX_DOWNLOAD_WAIT);
        lookup.names.clone()
    }

    /// Returns whether the response for a kind of name has yet to arrive.
    pub(super) fn is_pending(&self, kind: &NameKind) -> bool {
        let lookups = self.lookups.borrow();
        lookups
            .get(&self.key(kind))
            .is_some_and(|lookup| lookup.pending.is_some())
    }

    /// Returns the key in `lookups`. Its second part is empty while the session has no connection.
    fn key(&self, kind: &NameKind) -> (NameKind, String) {
        let connection = self.probe.connection();
        let place = connection.map(|connection| format!("{}/{}", connection.endpoint(), connection.database()));
        (kind.clone(), place.unwrap_or_default())
    }
}

/// Returns whether the server that has these names answers a small request promptly.
fn responds(probe: &TargetProbe, kind: &NameKind) -> bool {
    if *kind == NameKind::Collections {
        return probe.get("/_api/version", MAX_WAIT).is_some();
    }
    match probe.client(MAX_WAIT).map(|client| client.config(None)) {
        Some(Ok(config)) => config["leaderId"] != "",
        Some(Err(error)) => matches!(error, ClientError::NotAnAgent { .. }),
        None => false,
    }
}

/// Requests names from the cluster, and blocks until they arrive. Completion shows no errors, so a failure is `None`.
fn fetch(probe: &TargetProbe, kind: &NameKind) -> Option<Vec<String>> {
    // A simulation skips to the end of a wait, which must not be long enough for a failover.
    let timeout = if probe.is_simulated() {
        MAX_WAIT
    } else {
        REQUEST_TIMEOUT
    };
    let read = |path| Some(Tree::new(probe.client(timeout)?.read_value(&[path]).ok()?));
    let list = |path| match probe.get(path, timeout)?.get_mut("result")?.take() {
        Value::Array(items) => Some(items),
        _ => None,
    };

    Some(match kind {
        NameKind::Keys(parent) => {
            let tree = read(parent.as_str())?;
            tree.node(parent)
                .children()
                .map(|(key, child)| key_name(key, &child))
                .collect()
        }
        // A single server has no agency, and an agent no databases of its own.
        NameKind::Databases => match read(paths::PLAN_DATABASES) {
            Some(tree) => owned(tree.children(paths::PLAN_DATABASES).map(|(name, _)| name)),
            None => owned(list("/_api/database/user")?.iter().filter_map(Value::as_str)),
        },
        NameKind::Collections => {
            let collections = list("/_api/collection")?;
            owned(collections.iter().filter_map(|collection| collection["name"].as_str()))
        }
        NameKind::PlannedCollections => {
            let tree = read(paths::PLAN_COLLECTIONS)?;
            owned(tree.collections().filter_map(|collection| collection.name()))
        }
        NameKind::Shards => owned(read(paths::PLAN_COLLECTIONS)?.shards().map(|shard| shard.name)),
        NameKind::Servers => {
            let tree = read(paths::SHORT_IDS).unwrap_or_default();
            let short_names = tree
                .children(paths::SHORT_IDS)
                .filter_map(|(id, _)| tree.server(id).short_name());
            [owned(short_names), probe.server_names(timeout)].concat()
        }
    })
}

fn key_name(key: &str, node: &Node<'_>) -> String {
    format!("{key}{}", if node.is_empty() { "" } else { "/" })
}

fn owned<'a>(names: impl Iterator<Item = &'a str>) -> Vec<String> {
    names.map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::sync_channel;

    use super::*;

    #[test]
    fn a_lookup_outlasts_its_timeout_once_the_server_has_responded() {
        // The names cannot be sent before the first message has been received.
        let (sender, receiver) = sync_channel(1);
        sender.send(LookupProgress::ServerResponds).unwrap();
        let mut lookup = NameLookup {
            names: Vec::new(),
            pending: Some(receiver),
        };

        std::thread::scope(|threads| {
            threads.spawn(|| sender.send(LookupProgress::Done(vec!["Plan/".to_owned()])).unwrap());
            lookup.wait(Duration::ZERO, Duration::MAX);
        });
        assert_eq!(lookup.names, ["Plan/"]);
    }
}
