//! Which shard has a document.

use std::sync::Arc;

use agencysh_store::{Value, json};

use super::not_emulated;
use crate::coordinator::collections::PlannedCollection;
use crate::documents::{ShardName, shard_key};
use crate::web::{ApiError, ApiResult, unsupported};

/// 2^64 divided by the golden ratio, as used in Fibonacci hashing.
const HASH_MULTIPLIER: u64 = 0x9e37_79b9_7f4a_7c15;

/// Records that a response reveals how documents are spread over shards, since our hash differs from arangod's.
pub(super) fn note_other_hash() {
    unsupported::note("ArangoDB's distribution of documents over shards");
}

/// The shards of a collection, and the attributes that choose among them.
pub(in crate::coordinator) struct Sharding {
    /// In the order of their numbers; at least one.
    pub(super) shards: Vec<ShardName>,
    pub(super) keys: Vec<Arc<str>>,
}

impl Sharding {
    pub(in crate::coordinator) fn of(collection: &PlannedCollection) -> ApiResult<Self> {
        let shards = collection.shards().into_iter().map(|shard| ShardName {
            database: collection.database.as_str().into(),
            collection: collection.id.as_str().into(),
            shard: shard.name.into(),
        });
        let shards: Vec<_> = shards.collect();
        if shards.is_empty() {
            let message = format!("the Plan has no shards for collection '{}'", collection.name);
            return Err(ApiError::internal(message));
        }

        let keys = collection
            .entry
            .get("shardKeys")
            .and_then(Value::as_array)
            .unwrap_or_default();
        let mut keys: Vec<Arc<str>> = keys.iter().filter_map(Value::as_str).map(Arc::from).collect();
        if keys.is_empty() {
            keys.push("_key".into());
        }

        let is_partial = |key: &str| key.contains('.') || key.starts_with(':') || key.ends_with(':');
        if keys.iter().any(|key| is_partial(key)) {
            return Err(not_emulated("shard keys that are sub-attributes or parts of a value"));
        }
        Ok(Self { shards, keys })
    }

    /// Returns whether `_key` is the only shard key.
    pub(in crate::coordinator) fn is_by_key(&self) -> bool {
        matches!(&self.keys[..], [key] if **key == *"_key")
    }

    /// Returns whether a document has a value for each shard key.
    pub(in crate::coordinator) fn has_all_keys(&self, document: &Value) -> bool {
        self.keys.iter().all(|name| document.get(name).is_some())
    }

    /// The name of a document's shard.
    pub(in crate::coordinator) fn shard_of(&self, document: &Value) -> &str {
        &self.shards[self.position(None, document)].shard
    }

    /// The position of a document's shard; `key` replaces its `_key`. Equal values of the shard keys give the same
    /// position in all collections with the same number of shards. The hash differs from arangod's.
    pub(super) fn position(&self, key: Option<&Arc<str>>, document: &Value) -> usize {
        let mut text = Vec::new();
        for name in &self.keys {
            match key {
                Some(key) if **name == *"_key" => json::write(&Value::String(key.clone()), &mut text),
                _ => json::write(shard_key(document, name), &mut text),
            }
        }

        // A checksum is linear in its input; the multiplication spreads similar keys evenly.
        let hash = u64::from(crc32fast::hash(&text)).wrapping_mul(HASH_MULTIPLIER) >> 32;
        hash as usize % self.shards.len()
    }

    /// The shards with these names, or all if there is no name.
    pub(super) fn select(mut self, names: &[String]) -> Vec<ShardName> {
        self.shards
            .retain(|shard| names.is_empty() || names.iter().any(|name| **name == *shard.shard));
        self.shards
    }
}
