//! Refuses the target of a REPL session while `arango` is connected to another cluster.
//!
//! After a reconnect, the prompt names the new server, but `agency`, `cluster` and the commands still lead to the
//! target. A script has no prompt that could mislead, and may work on both.

use std::sync::{Arc, Mutex, Weak};

use agencysh_client::connection::Connection;
use agencysh_runtime::prelude::*;

use super::{ArangoTarget, membership};

/// Has no effect until a session enables it.
#[derive(Default)]
pub struct TargetGuard(Mutex<Option<GuardState>>);

#[derive(Clone)]
struct GuardState {
    /// Ends the message of the error.
    remedy: &'static str,
    /// The connection from before, which a paused script may have chosen.
    inherited: Weak<Connection>,
    /// The connection that was last examined, and whether it leads to the target.
    examined: Option<(Weak<Connection>, bool)>,
}

impl TargetGuard {
    /// Guards the present target from the next reconnect on. `remedy` tells the user how to go on.
    pub fn enable(run: &Run, remedy: &'static str) {
        let current = run.extension::<ArangoTarget>().existing();
        *lock(&run.extension::<Self>().0) = Some(GuardState {
            remedy,
            inherited: current.as_ref().map(Arc::downgrade).unwrap_or_default(),
            examined: None,
        });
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
        let (Some(mut state), Some(current)) = (state, target.existing()) else {
            return Ok(());
        };
        let weak = Arc::downgrade(&current);
        if !target.has_reconnected() || state.inherited.ptr_eq(&weak) {
            return Ok(());
        }

        let is_in_target = match &state.examined {
            Some((examined, is_in_target)) if examined.ptr_eq(&weak) => *is_in_target,
            _ => membership::leads_to_target(run, &current)?,
        };
        let remedy = state.remedy;
        state.examined = Some((weak, is_in_target));
        *lock(&guard.0) = Some(state);
        if is_in_target {
            return Ok(());
        }

        let url = current.endpoint().url();
        let message = format!("arango is connected to {url}, which is not known to belong to the target; {remedy}");
        Err(NativeError::plain("usage.target", message))
    }
}
