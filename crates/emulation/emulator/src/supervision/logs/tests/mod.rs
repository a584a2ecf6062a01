//! Tests of the supervision of logs.
//!
//! * `case`: a converged log for table tests; `cluster`: an agency with simulated DB-servers
//! * `creation`, `elections`, `leaders`, `participants`, `write_concerns`, `convergence`, `transactions`: table tests
//!   of the checks
//! * `stage`: which logs a round checks
//! * `lifecycle`, `failures`: scenarios
//! * `random_events`: invariants

mod case;
mod cluster;
mod convergence;
mod creation;
mod elections;
mod failures;
mod leaders;
mod lifecycle;
mod participants;
mod random_events;
mod stage;
mod transactions;
mod write_concerns;
