//! Log entries, and messages between leader and followers.

use std::collections::BTreeMap;
use std::sync::Arc;

use agencysh_model::{ParticipantsConfig, ServerId, TermIndex};
use agencysh_store::Value;
use serde::{Deserialize, Serialize};

/// Estimated size of an entry as JSON, without its payload.
const ENTRY_OVERHEAD_BYTES: usize = 64;
/// Estimated size of an entry that the log has written itself.
const META_ENTRY_BYTES: usize = 1024;
/// Estimated size of a number, a bool or `null`.
const SCALAR_BYTES: usize = 8;

/// Request from a leader to a follower.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct AppendEntries {
    pub(crate) leader: ServerId,
    pub(crate) term: u64,
    /// The reboot id of the follower according to the leader.
    pub(crate) incarnation: u64,
    /// Lets the leader match the response.
    pub(crate) sequence: u64,
    /// The entry before `entries`.
    pub(crate) previous: TermIndex,
    pub(crate) entries: Vec<Arc<ReplicatedLogEntry>>,
    /// 0 until the leader has committed an entry of its term.
    pub(crate) commit_index: u64,
    /// Entries before this index may be compacted.
    pub(crate) released: u64,
    /// True if the entries must be synced to disk before the response.
    pub(crate) sync: bool,
    /// Replaces compacted entries.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) snapshot: Option<LogSnapshot>,
}

/// A placeholder for compacted entries. It has no content: logs with documents are never compacted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LogSnapshot {
    /// The last entry that it contains.
    pub(crate) last: TermIndex,
    /// True if this is the snapshot itself; otherwise it only announces one.
    pub(crate) complete: bool,
}

/// Response of a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct AppendResponse {
    /// Term of the request.
    pub(crate) term: u64,
    /// Sequence of the request.
    pub(crate) sequence: u64,
    pub(crate) result: AppendResult,
    pub(crate) snapshot_available: bool,
    pub(crate) commit_index: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum AppendResult {
    /// The follower has the same entries as the leader up to this one.
    Stored(TermIndex),
    /// The previous entry is missing or differs. The logs may be equal up to this index.
    Conflict(u64),
    /// The follower does not, or not yet, follow this leader in this term.
    NotFollowing,
}

/// Commit index and the quorum that acknowledged it, as reported to clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct CommitState {
    pub(crate) commit_index: u64,
    pub(crate) quorum: Quorum,
}

/// The servers whose acknowledgements committed an entry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Quorum {
    pub(crate) index: u64,
    pub(crate) term: u64,
    pub(crate) quorum: Vec<ServerId>,
}

/// An entry, in the format of the HTTP API, which the journal uses, too.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
pub(crate) struct ReplicatedLogEntry {
    /// Counted from 1.
    #[serde(rename = "logIndex")]
    pub(crate) index: u64,
    #[serde(rename = "logTerm")]
    pub(crate) term: u64,
    #[serde(flatten)]
    pub(crate) content: EntryContent,
}

impl ReplicatedLogEntry {
    pub(crate) fn term_index(&self) -> TermIndex {
        TermIndex {
            term: self.term,
            index: self.index,
        }
    }

    /// Approximate size as JSON.
    pub(crate) fn approximate_bytes(&self) -> usize {
        match &self.content {
            EntryContent::Payload(value) => ENTRY_OVERHEAD_BYTES + approximate_bytes(value),
            EntryContent::Meta(_) => META_ENTRY_BYTES,
        }
    }
}

/// Approximate size as JSON; the small numbers account for quotes, brackets and separators.
fn approximate_bytes(value: &Value) -> usize {
    match value {
        Value::String(text) => text.len() + 2,
        Value::Array(elements) => {
            let elements = elements.iter().map(|element| approximate_bytes(element) + 1);
            elements.sum::<usize>() + 2
        }
        Value::Object(object) => {
            let members = object
                .iter()
                .map(|(key, value)| key.len() + approximate_bytes(value) + 4);
            members.sum::<usize>() + 2
        }
        _ => SCALAR_BYTES,
    }
}

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum EntryContent {
    /// Inserted by a client.
    Payload(Value),
    /// Written by the log itself.
    Meta(MetaPayload),
}

#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(tag = "type")]
pub(crate) enum MetaPayload {
    FirstEntryOfTerm {
        leader: ServerId,
        participants: ParticipantsConfig,
    },
    /// Configuration or reboot ids have changed within a term.
    #[serde(rename_all = "camelCase")]
    UpdateInnerTermConfig {
        participants: ParticipantsConfig,
        safe_reboot_ids: BTreeMap<ServerId, u64>,
    },
    Ping {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        message: Option<Value>,
        /// A timestamp.
        time: String,
    },
}

#[cfg(test)]
mod tests {
    use agencysh_store::from_value;
    use serde_json::json;

    use super::*;

    #[test]
    fn entries_are_serialized_in_the_format_of_the_http_api() {
        let config = json!({
            "generation": 1, "config": {"effectiveWriteConcern": 2, "waitForSync": false},
            "participants":
                {"PRMR-a": {"forced": false, "allowedInQuorum": true, "allowedAsLeader": true}},
        });
        for entry in [
            json!({"logIndex": 3, "logTerm": 1, "payload": {"a": [1, 2.5, null]}}),
            json!({"logIndex": 3, "logTerm": 1, "payload": null}),
            json!({"logIndex": 1, "logTerm": 1, "meta":
                {"type": "FirstEntryOfTerm", "leader": "PRMR-a", "participants": config}}),
            json!({"logIndex": 2, "logTerm": 1, "meta": {"type": "UpdateInnerTermConfig",
                "participants": config, "safeRebootIds": {"PRMR-a": 1}}}),
            json!({"logIndex": 4, "logTerm": 1, "meta":
                {"type": "Ping", "message": "hi", "time": "2025-01-02T03:04:05Z"}}),
        ] {
            let read: ReplicatedLogEntry = from_value(&Value::from(entry.clone())).unwrap();
            assert_eq!(serde_json::to_value(&read).unwrap(), entry);
        }
    }
}
