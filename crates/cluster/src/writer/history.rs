//! The history of one document of a writer, and the anomalies in it.
//!
//! A key is inserted once, each update adds an attribute of its own, and no write follows a removal that may have been
//! applied. So a document shows which writes it has received, in whatever order they took effect.

use std::collections::{BTreeMap, BTreeSet};

use agencysh_store::ErrorCode;
use serde::{Serialize, Serializer};
use serde_json::Value;

/// What a writer does with a document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Operation {
    Insert,
    Update,
    Remove,
    Read,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase", tag = "outcome", content = "error")]
pub(super) enum Outcome {
    Acknowledged,
    Failed(String),
    Unknown(String),
}

/// The state of a document, as a response has shown it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Found {
    Missing,
    /// The document exists, and has the updates with these numbers.
    Updates(BTreeSet<u64>),
}

/// An update sets the attribute whose name is this prefix and the update's number.
pub(super) const UPDATE_PREFIX: &str = "update_";

impl Found {
    /// Interprets a document or an error. Returns `None` if it says nothing about the document with this key.
    pub(super) fn of(key: &str, value: &Value) -> Option<Self> {
        if value["error"] == true {
            return (value["errorNum"] == i64::from(ErrorCode::ArangoDocumentNotFound)).then_some(Self::Missing);
        }

        let names = value.as_object()?.keys();
        let updates = names.filter_map(|name| name.strip_prefix(UPDATE_PREFIX)?.parse().ok());
        (value["_key"] == key).then(|| Self::Updates(updates.collect()))
    }
}

impl Serialize for Found {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Missing => serializer.serialize_str("missing"),
            Self::Updates(numbers) => numbers.serialize(serializer),
        }
    }
}

/// One request for a document.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Event {
    /// The position among all requests of the writer, from 1.
    pub number: u64,
    /// Seconds from the start of the writer to the start of the request.
    pub time: f64,
    pub operation: Operation,
    #[serde(flatten)]
    pub outcome: Outcome,
    /// The document before the operation, if the response has shown it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub found: Option<Found>,
}

impl Event {
    pub(super) fn may_have_removed(&self) -> bool {
        self.operation == Operation::Remove && !matches!(self.outcome, Outcome::Failed(_))
    }

    /// Compares this write with a later state of its document.
    fn contradiction(&self, found: &Found, may_be_removed: bool) -> Option<AnomalyKind> {
        let is_applied = match (self.operation, found) {
            (Operation::Insert, Found::Missing) if !may_be_removed => false,
            (Operation::Read, _) | (_, Found::Missing) => return None,
            (Operation::Insert, Found::Updates(_)) => true,
            (Operation::Update, Found::Updates(numbers)) => numbers.contains(&self.number),
            (Operation::Remove, Found::Updates(_)) => false,
        };

        match (&self.outcome, is_applied) {
            (Outcome::Acknowledged, false) if self.operation == Operation::Remove => Some(AnomalyKind::Resurrected),
            (Outcome::Acknowledged, false) => Some(AnomalyKind::Lost),
            (Outcome::Failed(_), true) => Some(AnomalyKind::Unexpected),
            _ => None,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum AnomalyKind {
    /// An acknowledged insert or update is missing.
    Lost,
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
    operation: Operation,
    pub(super) number: u64,
    history: Vec<Event>,
}

/// Compares each state in the history of a key with the writes before it. A write is reported at most once.
pub(super) fn anomalies(key: &str, history: &[Event]) -> Vec<Anomaly> {
    let mut anomalies = BTreeMap::new();
    for (position, event) in history.iter().enumerate() {
        let Some(found) = &event.found else { continue };
        let earlier = &history[..position];
        let may_be_removed = earlier.iter().any(Event::may_have_removed);

        for write in earlier {
            if let Some(kind) = write.contradiction(found, may_be_removed) {
                anomalies.entry(write.number).or_insert_with(|| Anomaly {
                    kind,
                    key: key.to_owned(),
                    operation: write.operation,
                    number: write.number,
                    history: history.to_vec(),
                });
            }
        }
    }
    anomalies.into_values().collect()
}
