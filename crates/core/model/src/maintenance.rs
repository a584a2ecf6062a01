//! States that affect the whole cluster: supervision maintenance, hot backups and incoming replication.

use std::time::SystemTime;

use agencysh_store::Value;

use crate::timestamp::parse_timestamp;
use crate::{Tree, paths};

/// A shorter value, such as `on`, is not a timestamp and never expires.
const MIN_TIMESTAMP_LENGTH: usize = 18;

/// The state of a key whose value is the time at which it expires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lease {
    /// The key does not exist.
    Absent,
    /// The key is in force.
    Active {
        /// When it expires; `None` if it lasts until it is removed.
        until: Option<SystemTime>,
    },
    /// The key exists, but no longer has any effect.
    Expired {
        /// When it expired; `None` for an invalid timestamp.
        since: Option<SystemTime>,
    },
}

impl Lease {
    /// If the current time is unknown, nothing counts as expired.
    fn until(end: Option<SystemTime>, now: Option<SystemTime>) -> Self {
        if end.zip(now).is_some_and(|(end, now)| end < now) {
            return Self::Expired { since: end };
        }
        Self::Active { until: end }
    }

    /// Returns whether it is in force.
    pub fn is_active(self) -> bool {
        matches!(self, Self::Active { .. })
    }
}

impl Tree {
    /// The supervision's maintenance mode, during which health is not monitored, nothing fails over and no job runs.
    pub fn maintenance(&self, now: Option<SystemTime>) -> Lease {
        let Some(value) = self.get(paths::MAINTENANCE) else {
            return Lease::Absent;
        };
        let Some(end) = value.as_str().filter(|end| end.len() >= MIN_TIMESTAMP_LENGTH) else {
            return Lease::Active { until: None };
        };

        match parse_timestamp(end) {
            Some(end) => Lease::until(Some(end), now),
            None => Lease::Expired { since: None },
        }
    }

    /// The lock of a hot backup that is being created. The backup keeps the supervision in maintenance meanwhile.
    pub fn hot_backup_lock(&self, now: Option<SystemTime>) -> Lease {
        match self.get(paths::HOT_BACKUP_LOCK).map(Value::as_str) {
            None => Lease::Absent,
            Some(end) => Lease::until(end.and_then(parse_timestamp), now),
        }
    }

    /// Returns whether the cluster is the target of replication from another data centre, and is thus read-only.
    pub fn is_replication_target(&self) -> bool {
        let state = self.node(paths::REPLICATION_STATE).at("incoming/state");
        state.string().is_some_and(|state| !matches!(state, "" | "inactive"))
    }
}
