//! The history of one document of a writer, and the anomalies in it.
//!
//! A key is inserted once, each update adds an attribute of its own, and no write follows a removal that may have been
//! applied. So a document shows which writes it has received, in whatever order they took effect.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_store::ErrorCode;
use serde::{Serialize, Serializer};
use serde_json::Value;

/// The kind of a request for a document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum RequestKind {
    Insert,
    Update,
    Remove,
    Read,
}

/// What the client knows about the effect of a request. The strings are error messages.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase", tag = "outcome", content = "error")]
pub(super) enum RequestOutcome {
    Acknowledged,
    /// The request has certainly had no effect.
    Failed(String),
    /// The request may have been applied, or may still be.
    Unknown(String),
}

/// The state of a document, as a response has shown it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum DocumentState {
    Missing,
    /// The document exists, and has the updates with these numbers.
    Updates(BTreeSet<u64>),
}

/// An update sets the attribute whose name is this prefix and the update's number.
pub(super) const UPDATE_PREFIX: &str = "update_";

impl DocumentState {
    /// Interprets a document or an error. Returns `None` if it says nothing about the document with this key.
    pub(super) fn of(key: &str, value: &Value) -> Option<Self> {
        if value["error"] == true {
            let is_not_found = value["errorNum"] == i64::from(ErrorCode::ArangoDocumentNotFound);
            return if is_not_found { Some(Self::Missing) } else { None };
        }
        if value["_key"] != key {
            return None;
        }

        let names = value.as_object()?.keys();
        let updates = names.filter_map(|name| name.strip_prefix(UPDATE_PREFIX)?.parse().ok());
        Some(Self::Updates(updates.collect()))
    }
}

impl Serialize for DocumentState {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Missing => serializer.serialize_str("missing"),
            Self::Updates(numbers) => numbers.serialize(serializer),
        }
    }
}

/// One request for a document.
#[derive(Debug, Clone, Serialize)]
pub(super) struct RecordedRequest {
    /// The position among all requests of the writer, from 1.
    pub number: u64,
    /// Seconds from the start of the writer to the start of the request.
    pub time: f64,
    pub operation: RequestKind,
    #[serde(flatten)]
    pub outcome: RequestOutcome,
    /// The document before the operation, if the response has shown it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub found: Option<DocumentState>,
}

impl RecordedRequest {
    pub(super) fn may_have_removed(&self) -> bool {
        self.operation == RequestKind::Remove && !matches!(self.outcome, RequestOutcome::Failed(_))
    }

    /// Returns whether a later state of its document includes this write; `None` if that cannot be determined.
    ///
    /// `may_be_removed` says that a removal may have come before that state, which would explain a missing document.
    /// Without one, a missing document is blamed on the insert alone, and not on each of its updates.
    fn is_applied_in(&self, found: &DocumentState, may_be_removed: bool) -> Option<bool> {
        match (self.operation, found) {
            (RequestKind::Insert, DocumentState::Missing) if !may_be_removed => Some(false),
            (RequestKind::Read, _) | (_, DocumentState::Missing) => None,
            (RequestKind::Insert, DocumentState::Updates(_)) => Some(true),
            (RequestKind::Update, DocumentState::Updates(numbers)) => Some(numbers.contains(&self.number)),
            (RequestKind::Remove, DocumentState::Updates(_)) => Some(false),
        }
    }

    /// Compares the outcome of this write with its actual effect. An unknown outcome is consistent with anything.
    fn contradiction(&self, is_applied: bool) -> Option<AnomalyKind> {
        match (&self.outcome, is_applied) {
            (RequestOutcome::Acknowledged, false) if self.operation == RequestKind::Remove => {
                Some(AnomalyKind::Resurrected)
            }
            (RequestOutcome::Acknowledged, false) => Some(AnomalyKind::Lost),
            (RequestOutcome::Failed(_), true) => Some(AnomalyKind::Unexpected),
            _ => None,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum AnomalyKind {
    /// An acknowledged insert or update is missing in the end.
    Lost,
    /// A response has lacked an acknowledged insert or update that a later one had.
    StaleRead,
    /// A document exists after its acknowledged removal.
    Resurrected,
    /// A failed insert or update exists.
    Unexpected,
}

/// A write whose outcome contradicts a later state of its document.
#[derive(Debug, Clone, Serialize)]
pub struct Anomaly {
    kind: AnomalyKind,
    key: String,
    operation: RequestKind,
    pub(super) number: u64,
    history: Vec<RecordedRequest>,
}

/// Compares each state in the history of a key with the writes before it. A write is reported at most once.
pub(super) fn anomalies(key: &str, history: &[RecordedRequest]) -> Vec<Anomaly> {
    let mut anomalies = BTreeMap::new();
    for (position, event) in history.iter().enumerate() {
        let Some(found) = &event.found else { continue };
        let earlier = &history[..position];
        let may_be_removed = earlier.iter().any(RecordedRequest::may_have_removed);

        for write in earlier {
            let Some(is_applied) = write.is_applied_in(found, may_be_removed) else {
                continue;
            };
            if let Some(kind) = write.contradiction(is_applied) {
                let anomaly = Anomaly {
                    kind,
                    key: key.to_owned(),
                    operation: write.operation,
                    number: write.number,
                    history: history.to_vec(),
                };
                anomalies.insert(write.number, anomaly);
            } else if let Some(anomaly) = anomalies.get_mut(&write.number)
                && anomaly.kind == AnomalyKind::Lost
            {
                // The write has reappeared, so it was not lost: the earlier response was out of date.
                anomaly.kind = AnomalyKind::StaleRead;
            }
        }
    }
    anomalies.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_document_is_lost_only_if_it_is_missing_in_the_end() {
        let event = |number, operation, found| RecordedRequest {
            number,
            time: 0.0,
            operation,
            outcome: RequestOutcome::Acknowledged,
            found,
        };
        let mut history = vec![event(1, RequestKind::Insert, None)];

        for (found, expected) in [
            (DocumentState::Missing, AnomalyKind::Lost),
            (DocumentState::Updates(BTreeSet::new()), AnomalyKind::StaleRead),
            (DocumentState::Missing, AnomalyKind::Lost),
        ] {
            history.push(event(history.len() as u64 + 1, RequestKind::Read, Some(found)));
            let kinds: Vec<_> = anomalies("key", &history).iter().map(|anomaly| anomaly.kind).collect();
            assert_eq!(kinds, [expected]);
        }
    }
}
