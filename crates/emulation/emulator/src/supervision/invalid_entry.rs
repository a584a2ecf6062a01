//! Entries of logs and collection groups that the supervision has to skip.

use agencysh_model::UnreadableValue;

/// Why an entry is skipped. The stages remember these errors, to log each of them once.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub(super) enum InvalidEntry {
    #[error(transparent)]
    Unreadable(#[from] UnreadableValue),
    #[error("{path} has the id {id}")]
    WrongId { path: String, id: u64 },
    #[error("{path} is missing or belongs to another group")]
    NotInGroup { path: String },
    #[error("{path} has a shard whose name contains a slash")]
    SlashInShardName { path: String },
    #[error("{path} would have too many shards")]
    TooManyShards { path: String },
}
