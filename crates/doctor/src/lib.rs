//! Diagnosis and repairs of a cluster, on the [model](agencysh_model) of its agency's tree; no I/O.
//!
//! * [`diagnose`] returns the [`Finding`]s of a snapshot; [`explain`] says what one means.
//! * [`fix`] and the functions in [`repair`] decide on a [`Change`]: one transaction whose preconditions are all that
//!   the decision has read.
//! * [`can_restart`] tells whether servers can go down without an outage.

mod change;
mod checks;
mod diagnosis;
mod finding;
pub mod repair;
mod restart;
#[cfg(test)]
mod tests;
pub mod words;

pub use change::{Change, Edit, Refusal, Step};
pub use diagnosis::{diagnose, explain, finding_ids, fix};
pub use finding::{Finding, Impact, Severity};
pub use restart::{Obstacle, Verdict, can_restart};
