//! The laws of the agency manager, which `stdlib/agency/README.md` states.
//!
//! Each law is one test over the table in `table`, so a new operation gets all of them by adding a row. A law runs an
//! operation in a simulated cluster (`world`), and can intercept any of its requests (`gate`). `runner` chooses between
//! a fixed sample and all combinations; `docs/CONTRIBUTING.md` has the commands.
//!
//! Each write of an operation is disturbed in turn. A read that it repeats is disturbed only twice: the first time, and
//! the first time after a write.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "tests read their environment")]

mod gate;
mod operation;
mod runner;
mod table;
mod world;

mod cheap;
mod checked;
mod once;
mod progress;
mod ready;
mod slips;
mod timeouts;

/// The allocator of the program, with which simulations take less time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
