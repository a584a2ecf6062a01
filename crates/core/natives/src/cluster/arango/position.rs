//! Tells whether `arango` has moved to another cluster since code has looked at the present one.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use agencysh_client::connection::Connection;
use agencysh_runtime::prelude::*;

use super::{ArangoTarget, membership};

/// Where `arango` was at some time.
#[derive(Clone)]
pub struct Position {
    /// `None` if the run had not used its first connection.
    connection: Option<Arc<Connection>>,
    /// How often the target had been replaced.
    replacements: u32,
}

impl Position {
    /// Returns the present one.
    pub fn current(run: &Run) -> Self {
        let target = run.extension::<ArangoTarget>();
        Self {
            connection: target.existing(),
            replacements: target.replacements.load(Ordering::Relaxed),
        }
    }

    /// Returns whether the target has been replaced since, or `arango` has turned to other running servers.
    pub fn is_left(&self, run: &Run) -> bool {
        let now = Self::current(run);
        if now.replacements != self.replacements {
            return true;
        }
        let Some(later) = now.connection.filter(|_| !membership::is_in_framework(run)) else {
            return false;
        };
        !membership::has_stayed(run, self.connection.as_deref(), &later).unwrap_or(false)
    }
}

impl ArangoTarget {
    /// Returns a number that changes whenever a script chooses a server, or asks for the present server or cluster.
    pub fn use_number(&self) -> u32 {
        self.uses.load(Ordering::Relaxed)
    }

    /// Changes the [`Self::use_number`].
    pub fn record_use(&self) {
        self.uses.fetch_add(1, Ordering::Relaxed);
    }
}
