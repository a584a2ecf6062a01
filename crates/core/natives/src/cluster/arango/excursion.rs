//! Refuses the connection of a test or suite that has ended on another cluster than it began on.
//!
//! The hooks and tests after it may mean either cluster, so neither staying nor returning would be safe.

use std::sync::Arc;

use agencysh_client::connection::Connection;
use agencysh_cluster::processes::INSTANCE_INFO_VARIABLE;
use agencysh_control::RunControl;
use agencysh_runtime::prelude::*;

use super::{ArangoTarget, membership};

/// A move to another cluster that has outlasted its test or suite. The next selection of a connection ends it.
#[derive(Clone)]
pub(super) struct Excursion {
    /// The connection from before; `None` if the run had not used its first one.
    origin: Option<Arc<Connection>>,
}

/// Runs a test or suite. A reconnect within a cluster, or to servers that the run has started, lasts as in arangosh.
pub(crate) fn watch<T>(run: &Run, tests: impl FnOnce() -> T) -> T {
    watch_unless(run, tests, |_| false)
}

/// As [`watch`], for a hook. If it `has_passed`, it has chosen the cluster for its tests.
pub(crate) fn watch_unless<T>(run: &Run, tests: impl FnOnce() -> T, has_passed: impl FnOnce(&T) -> bool) -> T {
    // ArangoDB's framework starts all servers that its suites move between.
    if run.is_arangosh && std::env::var_os(INSTANCE_INFO_VARIABLE).is_some_and(|servers| !servers.is_empty()) {
        return tests();
    }

    let target = run.extension::<ArangoTarget>();
    // A connection that is refused is no place to return to.
    let unfinished = lock(&target.excursion).clone();
    let origin = unfinished.map_or_else(|| target.existing(), |excursion| excursion.origin);

    let result = tests();

    let is_refused = lock(&target.excursion).is_some();
    if let Some(current) = target.existing().filter(|_| target.has_reconnected() && !is_refused)
        && !has_passed(&result)
        && !membership::has_stayed(run, origin.as_deref(), &current).unwrap_or(false)
    {
        *lock(&target.excursion) = Some(Excursion { origin });
    }
    result
}

impl ArangoTarget {
    /// As [`Self::current`], for whatever sends to the server or passes its address on.
    ///
    /// # Errors
    /// Also `usage.target` after an [`Excursion`].
    pub(crate) fn usable(&self, control: &RunControl) -> Result<Arc<Connection>> {
        let current = self.current(control)?;
        if lock(&self.excursion).is_none() {
            return Ok(current);
        }

        let url = current.endpoint().url();
        let message = format!("a test has left arango at {url}, which may be another cluster; reconnect first");
        Err(NativeError::plain("usage.target", message))
    }
}
