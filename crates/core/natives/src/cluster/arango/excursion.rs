//! Refuses the connection after a test or hook that has turned to another cluster than it began on, and after a
//! reconnect that has failed to.
//!
//! The code after it may mean either cluster, so neither staying nor returning would be safe. Nor may tests rely on a
//! hook to leave running servers: a filter, a skip or a failure would let them run there.

use std::sync::Arc;

use agencysh_client::connection::Connection;
use agencysh_client::http::Endpoint;
use agencysh_control::RunControl;
use agencysh_runtime::prelude::*;

use super::{ArangoTarget, TargetGuard, membership};

/// A move to another cluster that has failed, or outlasted its test or hook. The next selection of a connection
/// ends it.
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

    watch_step(run, suite)
}

/// As [`watch_step`]. A hook that `has_passed` may choose the cluster for its tests, unless it leaves running servers.
pub(crate) fn watch_hook<T>(run: &Run, hook: impl FnOnce() -> T, has_passed: impl FnOnce(&T) -> bool) -> T {
    watch(run, hook, |result, origin| {
        has_passed(result) && !membership::is_running(run, origin)
    })
}

/// Runs a test or a suite, which has to end in the cluster in which it began.
pub(crate) fn watch_step<T>(run: &Run, step: impl FnOnce() -> T) -> T {
    watch(run, step, |_, _| false)
}

/// `may_move` gets the result of the step, and the connection on which it began.
fn watch<T>(run: &Run, step: impl FnOnce() -> T, may_move: impl FnOnce(&T, Option<&Connection>) -> bool) -> T {
    if membership::is_in_framework(run) {
        return step();
    }

    let target = run.extension::<ArangoTarget>();
    // A connection that is refused is no place to return to.
    let unfinished = lock(&target.excursion).clone();
    let origin = unfinished.map_or_else(|| target.existing(), |excursion| excursion.origin);

    let result = step();
    if !target.has_reconnected() {
        return result;
    }
    let Some(current) = target.existing() else {
        return result;
    };
    // The step may have used up its time.
    run.control.clean_up(|| {
        if target.excursion().is_none()
            && !may_move(&result, origin.as_deref())
            && !membership::has_stayed(run, origin.as_deref(), &current).unwrap_or(false)
        {
            target.refuse(origin, current.endpoint().url());
        }
    });
    result
}

/// Refuses running servers after a failure to leave them for `endpoint`, since a `catch` or a cleanup is not for those.
pub(super) fn record_failed_reconnect(run: &Run, endpoint: Option<&str>) {
    let target = run.extension::<ArangoTarget>();
    if target.excursion().is_some()
        || membership::is_in_framework(run)
        || !membership::is_running(run, target.existing().as_deref())
    {
        return;
    }

    let current = target.current(&run.control).ok();
    let address = endpoint.and_then(|text| Endpoint::parse(text).ok());
    let pair = current.as_deref().zip(address.as_ref());
    if !pair.is_some_and(|(current, address)| membership::has_address(run, current, address)) {
        // Any other value may hold a password.
        let destination = address.map_or_else(|| "(no endpoint)".to_owned(), |address| address.url());
        target.refuse(current, destination);
    }
}

impl ArangoTarget {
    /// Records an [`Excursion`].
    pub(super) fn refuse(&self, origin: Option<Arc<Connection>>, destination: String) {
        *lock(&self.excursion) = Some(Excursion { origin, destination });
    }

    /// Returns the endpoint to which code has turned, or failed to, if the connection is refused for that reason.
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
        let Some(Excursion { origin, destination }) = lock(&self.excursion).clone() else {
            return Ok(());
        };
        let former = origin.map_or_else(|| "the target".to_owned(), |origin| origin.endpoint().url());
        let message = format!(
            "an earlier test, hook or statement has turned to '{destination}', which may be another cluster, or has \
             failed to; reconnect first, there or to {former}, or make it the target"
        );
        Err(NativeError::plain("usage.target", message))
    }
}
