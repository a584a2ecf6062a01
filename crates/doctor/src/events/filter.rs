//! The selection of events.

use std::ops::{Bound, RangeBounds};
use std::time::SystemTime;

use super::occurrence::{Affected, Occurrence};

/// Selects what events are made of, so that the line about one collection names that one, not the many others that had
/// the same fate. The default selects all.
#[derive(Clone, Debug)]
pub struct EventFilter {
    /// The entries of the log.
    pub indexes: (Bound<u64>, Bound<u64>),
    /// Their times; a limit excludes the entries that have none.
    pub times: (Bound<SystemTime>, Bound<SystemTime>),
    /// Ids of servers, of which one must be concerned unless there are none.
    pub servers: Vec<String>,
    /// Full names of collections, of which one must be concerned unless there are none.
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
        let has_time_limit = self.times != (Bound::Unbounded, Bound::Unbounded);
        let collection = occurrence.affected.as_ref().and_then(Affected::collection_name);

        self.indexes.contains(&index)
            && time.map_or(!has_time_limit, |time| self.times.contains(&time))
            && (self.servers.is_empty() || self.servers.iter().any(|id| occurrence.servers.contains(id)))
            && (self.collections.is_empty() || self.collections.iter().any(|name| collection == Some(name)))
    }
}
