//! Refuses the connection after a test or hook that has turned to another cluster than it began on.
//!
//! The hooks and tests after it may mean either cluster, so neither staying nor returning would be safe. Nor may they
//! rely on a hook to leave running servers: a filter, a skip or a failure would let them run there.

use std::sync::Arc;

use agencysh_client::connection::Connection;
use agencysh_client::http::Endpoint;
use agencysh_control::RunControl;
use agencysh_runtime::prelude::*;

use super::{ArangoTarget, TargetGuard, membership};
use crate::cluster::target::TargetAccess;

/// A move to another cluster that has outlasted its test or hook. The next selection of a connection ends it.
#[derive(Clone)]
pub(super) struct Excursion {
    /// The connection from before; `None` if the run had not used its first one.
    origin: Option<Arc<Connection>>,
    /// The endpoint to which it has led, or was meant to.
    destination: String,
}

/// Runs a suite. A reconnect within a cluster, or to servers that the run has started, lasts as in arangosh.
pub(crate) fn watch_suite<T>(run: &Run, suite: impl FnOnce() -> T) -> T {
    // The statements of its file are like a hook.
    let target = run.extension::<ArangoTarget>();
    if target.excursion().is_none()
        && let Some(current) = target.existing()
        && membership::is_running(run, Some(&current))
        && TargetGuard::is_left(run)
    {
        target.refuse(None, current.endpoint().url());
    }

    watch_step(run, suite, |_, _| moved_to_current(run))
}

/// As [`watch_suite`], for a test that returns whether it has passed.
pub(crate) fn watch_test(run: &Run, test: impl FnOnce() -> bool) {
    watch_step(run, test, |has_passed, origin| any_move(run, *has_passed, origin));
}

/// As [`watch_test`]. A hook that `has_passed` may choose the cluster for its tests, unless it leaves running servers.
pub(crate) fn watch_hook<T>(run: &Run, hook: impl FnOnce() -> T, has_passed: impl FnOnce(&T) -> bool) -> T {
    watch_step(run, hook, |result, origin| {
        if has_passed(result) && !membership::is_running(run, origin) {
            return None;
        }
        // Its tests would run on those servers even if it has caught the failure of a reconnect.
        any_move(run, false, origin)
    })
}

/// Where a step has taken the connection.
enum Move {
    To(Arc<Connection>),
    /// A reconnect to this endpoint has failed.
    Failed(String),
}

fn moved_to_current(run: &Run) -> Option<Move> {
    let target = run.extension::<ArangoTarget>();
    target.existing().filter(|_| target.has_reconnected()).map(Move::To)
}

/// A step that has failed to leave running servers counts as having left them, since its cleanup is not for those.
fn any_move(run: &Run, has_passed: bool, origin: Option<&Connection>) -> Option<Move> {
    let pending = lock(&run.extension::<ArangoTarget>().pending_reconnect).take();
    let Some(endpoint) = pending.filter(|_| !has_passed && membership::is_running(run, origin)) else {
        return moved_to_current(run);
    };

    let is_known = Endpoint::parse(&endpoint).is_ok_and(|address| {
        origin.is_some_and(|origin| origin.endpoint().url() == address.url())
            || TargetAccess::lists_alias(run, &address).unwrap_or(false)
    });
    if is_known {
        moved_to_current(run)
    } else {
        Some(Move::Failed(endpoint))
    }
}

/// `find_move` gets the result of the step, and the connection on which it began.
fn watch_step<T>(
    run: &Run,
    step: impl FnOnce() -> T,
    find_move: impl FnOnce(&T, Option<&Connection>) -> Option<Move>,
) -> T {
    if membership::is_in_framework(run) {
        return step();
    }

    let target = run.extension::<ArangoTarget>();
    // A connection that is refused is no place to return to.
    let unfinished = lock(&target.excursion).clone();
    let origin = unfinished.map_or_else(|| target.existing(), |excursion| excursion.origin);

    *lock(&target.pending_reconnect) = None;
    let result = step();
    if lock(&target.excursion).is_some() {
        return result;
    }

    // The step may have used up its time.
    let destination = run.control.clean_up(|| match find_move(&result, origin.as_deref())? {
        Move::To(current) => {
            let has_stayed = membership::has_stayed(run, origin.as_deref(), &current).unwrap_or(false);
            if has_stayed {
                None
            } else {
                Some(current.endpoint().url())
            }
        }
        Move::Failed(endpoint) => Some(endpoint),
    });
    *lock(&target.excursion) = destination.map(|destination| Excursion { origin, destination });
    result
}

impl ArangoTarget {
    /// Records an [`Excursion`].
    pub(super) fn refuse(&self, origin: Option<Arc<Connection>>, destination: String) {
        *lock(&self.excursion) = Some(Excursion { origin, destination });
    }

    /// Returns the endpoint to which a test or hook has turned, if the connection is refused for that reason.
    pub fn excursion(&self) -> Option<String> {
        lock(&self.excursion).clone().map(|excursion| excursion.destination)
    }

    /// As [`Self::current`], for whatever sends to the server or passes its address on.
    ///
    /// # Errors
    /// Also `usage.target` after an [`Excursion`].
    pub(crate) fn usable(&self, control: &RunControl) -> Result<Arc<Connection>> {
        self.check_excursion()?;
        self.current(control)
    }

    /// # Errors
    /// `usage.target` after an [`Excursion`].
    pub(super) fn check_excursion(&self) -> Result<()> {
        let Some(destination) = self.excursion() else {
            return Ok(());
        };
        let message = format!(
            "an earlier test, hook or statement has turned to '{destination}', which may be another cluster; reconnect \
             first, or make that the target"
        );
        Err(NativeError::plain("usage.target", message))
    }
}
