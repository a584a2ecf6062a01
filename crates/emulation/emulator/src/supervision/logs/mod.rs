//! Replicated logs: brings each log from its current state to its Target.
//!
//! In each round at most one action per log is taken. It follows from Target, Plan, Current and the health of the
//! servers.
//!
//! A round checks only the logs that have changed, and those of a server whose health has changed. Two versions of the
//! tree share their unchanged children, so a round over ten thousand idle logs costs almost nothing.
//!
//! * `stage`: the stage of a round; finds the logs that have to be checked
//! * `log`: reads Target, Plan and Current of a log
//! * `checks`: the checks of a log in their order; `election`: the checks that concern its leader
//! * `action`: the actions, their effects and transactions, and `StatusReport`
//!
//! Start with `checks`. `election` holds more checks, and its result is part of an `action`, so the three refer to each
//! other.

mod action;
mod checks;
mod election;
mod log;
mod stage;

#[cfg(test)]
mod tests;

use action::{LogAction, LogDecision, StatusReport, TARGET_OWNER};
use checks::{LogContext, decide};
use log::ReplicatedLog;

pub(super) use stage::LogSupervisor;
