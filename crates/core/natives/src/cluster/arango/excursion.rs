//! Ends a test's visit to another cluster, so that the hooks and tests after it do not change that cluster.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use agencysh_runtime::prelude::*;

use super::{ArangoTarget, membership};

/// Runs `step`. If that leaves `arango` at a server of another cluster, the earlier connection becomes current again.
///
/// A reconnect within the target, or to servers that the run has started, lasts as it does in arangosh.
pub(crate) fn undo_excursion<T>(run: &Run, step: impl FnOnce() -> T) -> T {
    let target = run.extension::<ArangoTarget>();
    let connector = lock(&target.first).clone();
    let earlier = target.existing();
    let had_reconnected = target.has_reconnected();

    let result = step();

    let Some(current) = target.existing().filter(|_| target.has_reconnected()) else {
        return result;
    };
    let has_moved = !earlier.as_ref().is_some_and(|earlier| Arc::ptr_eq(earlier, &current));
    if !has_moved || membership::launched_cluster(run, &current).is_some() {
        return result;
    }
    // After a timeout nothing can be asked, and the earlier connection is the safe choice.
    if membership::is_in_target(run, &current).is_ok_and(|verdict| verdict == Some(true)) {
        return result;
    }

    match earlier {
        Some(earlier) => target.connections.set_current(earlier),
        None => target.connections.unset_current(),
    }
    *lock(&target.first) = connector;
    target.has_reconnected.store(had_reconnected, Ordering::Relaxed);
    target.record_selection();
    result
}
