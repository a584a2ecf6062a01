//! The selection of events.

use std::ops::{Bound, RangeBounds};
use std::time::SystemTime;

use super::occurrence::{Affected, Occurrence};

/// Selects occurrences before they are grouped into events. With a filter for one collection, a line therefore names
/// only that collection, even if many others were affected too. The default selects everything.
#[derive(Clone, Debug)]
pub struct EventFilter {
    /// The range of log indexes.
    pub indexes: (Bound<u64>, Bound<u64>),
    /// The time range. If it has a limit, entries without a timestamp are excluded.
    pub times: (Bound<SystemTime>, Bound<SystemTime>),
    /// Server ids, at least one of which must be involved. An empty list selects everything.
    pub servers: Vec<String>,
    /// Full collection names, at least one of which must be involved. An empty list selects everything.
    pub collections: Vec<String>,
}

impl Default for EventFilter {
    fn default() -> Self {
        Self {
            indexes: (Bound::Unbounded, Bound::Unbounded),
            times: (Bound::Unbounded, Bound::Unbounded),
            servers: Vec::new(),
            collections: Vec::new(),
        }
    }
}

impl EventFilter {
    pub(super) fn matches(&self, index: u64, time: Option<SystemTime>, occurrence: &Occurrence) -> bool {
        self.indexes.contains(&index)
            && self.matches_time(time)
            && self.matches_servers(occurrence)
            && self.matches_collections(occurrence)
    }

    fn matches_time(&self, time: Option<SystemTime>) -> bool {
        match time {
            Some(time) => self.times.contains(&time),
            None => self.times == (Bound::Unbounded, Bound::Unbounded),
        }
    }

    fn matches_servers(&self, occurrence: &Occurrence) -> bool {
        self.servers.is_empty() || self.servers.iter().any(|id| occurrence.servers.contains(id))
    }

    fn matches_collections(&self, occurrence: &Occurrence) -> bool {
        let collection = occurrence.affected.as_ref().and_then(Affected::collection_name);
        self.collections.is_empty() || self.collections.iter().any(|name| collection == Some(name))
    }
}
