//! Refuses the connection of a test that has ended on another cluster than it began on.
//!
//! Its `tear_down` and the later tests may mean either cluster, so neither staying nor returning would be safe.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use agencysh_client::connection::Connection;
use agencysh_control::RunControl;
use agencysh_runtime::prelude::*;

use super::{ArangoTarget, membership};

/// Runs a test. A reconnect within a cluster, or to servers that the run has started, lasts as it does in arangosh.
pub(crate) fn watch_test<T>(run: &Run, test: impl FnOnce() -> T) -> T {
    let target = run.extension::<ArangoTarget>();
    let earlier = target.existing();

    let result = test();

    if let Some(current) = target.existing().filter(|_| target.has_reconnected())
        && membership::has_left_cluster(run, earlier.as_deref(), &current)
    {
        target.is_abandoned.store(true, Ordering::Relaxed);
    }
    result
}

impl ArangoTarget {
    /// As [`Self::current`], but fails with `usage.target` if a test has left the connection behind.
    pub(super) fn current_for_request(&self, control: &RunControl) -> Result<Arc<Connection>> {
        let current = self.current(control)?;
        if !self.is_abandoned.load(Ordering::Relaxed) {
            return Ok(current);
        }

        let url = current.endpoint().url();
        let message =
            format!("a test has left arango at {url}, in another cluster; reconnect to the one that is meant");
        Err(NativeError::plain("usage.target", message))
    }
}
