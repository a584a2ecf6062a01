//! Records all changes of an agency from a certain index.

use std::time::Duration;

use agencysh_client::AgencyClient;
use agencysh_emulator::agent::store::Store;
use agencysh_store::value::Value as Node;
use serde_json::Value;

/// Keeps the tree at its start, and replays the agency's log from there on demand.
pub(crate) struct Recorder<'a> {
    client: &'a AgencyClient,
    index: u64,
    tree: Store,
}

impl<'a> Recorder<'a> {
    pub(crate) fn start(client: &'a AgencyClient) -> Self {
        // A poll from index 0 returns a snapshot.
        let poll = client.poll(0, Duration::ZERO).unwrap();
        let tree = Store::from_value(Node::from(poll.snapshot.unwrap()));
        Self {
            client,
            index: poll.commit_index,
            tree,
        }
    }

    /// Calls `visit` with the tree after each entry.
    fn replay(&self, mut visit: impl FnMut(&Store)) {
        let mut store = self.tree.clone();
        visit(&store);

        let poll = self.client.poll(self.index + 1, Duration::from_millis(10)).unwrap();
        assert!(poll.snapshot.is_none(), "the log has been compacted");
        for entry in poll.log {
            let Node::Object(operations) = Node::from(entry.operations) else {
                continue;
            };
            store.apply(&operations).unwrap();
            visit(&store);
        }
    }

    /// Returns all values of a path in order, `null` for none, without consecutive duplicates.
    pub(crate) fn values(&self, path: &str) -> Vec<Value> {
        let mut values = Vec::new();
        self.replay(|store| {
            let value = store.get(path).map_or(Value::Null, Value::from);
            if values.last() != Some(&value) {
                values.push(value);
            }
        });
        values
    }
}
