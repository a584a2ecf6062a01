//! The current server and database of a task.

use std::sync::atomic::Ordering;
use std::sync::{Mutex, Weak};

use agencysh_client::connection::{Connection, SavedConnections};
use agencysh_os::swap_contents;
use agencysh_runtime::prelude::*;

use super::excursion::Excursion;
use super::{ArangoConnector, ArangoTarget, TargetGuard};

/// All that `arango::reconnect` and `arango::set_database` change in the [`ArangoTarget`], whose fields these are.
///
/// The connections themselves stay shared, with their sockets and logins.
pub(crate) struct TaskConnections {
    connections: SavedConnections,
    first: Option<ArangoConnector>,
    has_reconnected: bool,
    excursion: Option<Excursion>,
    moves: (u32, Option<String>),
    selected: Vec<Weak<Connection>>,
    guard: TargetGuard,
}

impl TaskConnections {
    /// Copies those of the running code.
    pub(crate) fn inherit(run: &Run) -> Self {
        let target = run.extension::<ArangoTarget>();
        Self {
            connections: target.connections.save(),
            first: lock(&target.first).clone(),
            has_reconnected: target.has_reconnected(),
            excursion: lock(&target.excursion).clone(),
            moves: lock(&target.moves).clone(),
            selected: lock(&target.selected).clone(),
            guard: TargetGuard(Mutex::new(lock(&run.extension::<TargetGuard>().0).clone())),
        }
    }

    /// Exchanges them with those of the run.
    pub(crate) fn swap(&mut self, run: &Run) {
        let target = run.extension::<ArangoTarget>();
        target.connections.swap(&mut self.connections);
        std::mem::swap(&mut *lock(&target.first), &mut self.first);
        self.has_reconnected = target.has_reconnected.swap(self.has_reconnected, Ordering::Relaxed);
        std::mem::swap(&mut *lock(&target.excursion), &mut self.excursion);
        std::mem::swap(&mut *lock(&target.moves), &mut self.moves);
        std::mem::swap(&mut *lock(&target.selected), &mut self.selected);
        swap_contents(&run.extension::<TargetGuard>().0, &self.guard.0);
    }
}
