//! Refuses the target of a run while `arango` is connected to another cluster.
//!
//! After a reconnect, `db` and the prompt have moved on, but `agency`, `cluster` and the commands would still lead to
//! the target. Handles from before the reconnect stay usable, so that a script can work on both clusters.

use std::sync::{Arc, Mutex, Weak};

use agencysh_client::connection::Connection;
use agencysh_runtime::prelude::*;

use super::{ArangoTarget, membership};

/// Has no effect until the command line or a session enables it.
#[derive(Default)]
pub struct TargetGuard(pub(super) Mutex<Option<GuardState>>);

#[derive(Clone)]
pub(super) struct GuardState {
    /// Ends the message of the error.
    remedy: &'static str,
    /// The connection that needs no further examination.
    examined: Weak<Connection>,
    /// The URL of the one that was last examined, unless it leads to the target.
    foreign_url: Option<String>,
}

impl TargetGuard {
    /// Guards the target from the next reconnect on. `remedy` tells the user how to go on.
    ///
    /// Returns false and changes nothing if it is guarded already.
    pub fn enable(run: &Run, remedy: &'static str) -> bool {
        let guard = run.extension::<Self>();
        let mut state = lock(&guard.0);
        if state.is_some() {
            return false;
        }

        // A paused script may have chosen the present connection.
        let current = run.extension::<ArangoTarget>().existing();
        *state = Some(GuardState {
            remedy,
            examined: current.as_ref().map(Arc::downgrade).unwrap_or_default(),
            foreign_url: None,
        });
        true
    }

    pub(crate) fn is_enabled(run: &Run) -> bool {
        lock(&run.extension::<Self>().0).is_some()
    }

    /// Returns whether [`Self::check`] refuses the target.
    pub(crate) fn is_left(run: &Run) -> bool {
        Self::check(run).is_err()
    }

    /// Ends the effect of [`Self::enable`].
    pub fn disable(run: &Run) {
        *lock(&run.extension::<Self>().0) = None;
    }

    /// Checks that the user has not left the target. An address that it does not know costs requests, once.
    ///
    /// # Errors
    /// `usage.target`. Also fails if the run has to end.
    pub fn check(run: &Run) -> Result<()> {
        let guard = run.extension::<Self>();
        let target = run.extension::<ArangoTarget>();
        let state = lock(&guard.0).clone();
        let Some(mut state) = state else { return Ok(()) };
        // After a reconnect that has failed, the connection is still that of the target.
        if !target.has_reconnected() {
            return target.check_excursion();
        }

        // Closing a connection is no return to the target, so the last verdict stands without a current one.
        if let Some(current) = target.existing()
            && !state.examined.ptr_eq(&Arc::downgrade(&current))
        {
            let verdict = membership::is_in_target(run, &current)?;
            // Without a verdict, the next use asks again, since an outage of the target may pass.
            state.examined = verdict.map_or(Weak::new(), |_| Arc::downgrade(&current));
            state.foreign_url = (verdict != Some(true)).then(|| current.endpoint().url());
            *lock(&guard.0) = Some(state.clone());
        }

        let Some(url) = state.foreign_url else {
            return target.check_excursion();
        };
        let remedy = state.remedy;
        let message = format!("arango has moved to {url}, which is not known to belong to the target; {remedy}");
        Err(NativeError::plain("usage.target", message))
    }
}
