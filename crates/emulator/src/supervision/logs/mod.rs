//! Replicated logs: brings each log from its current state to its Target.
//!
//! In each round at most one action per log is taken. It follows from Target, Plan, Current and the health of the
//! servers.
//!
//! * `stage`: the stage of a round; finds the logs that have to be checked
//! * `checks`: the checks of a log in their order; `election`: those of leaders
//! * `action`: the actions, their effects and transactions, and `StatusReport`

mod action;
mod checks;
mod election;
mod stage;

#[cfg(test)]
mod tests;

use action::{LogAction, StatusReport, TARGET_OWNER};
use checks::{Decision, LogContext, decide};
pub(super) use stage::LogSupervisor;
use stage::ReplicatedLog;
