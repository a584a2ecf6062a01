//! The numbered statements about built-in functions, tested with scripts. Those that need servers are in
//! `tests/script`.
//!
//! There is a file for each namespace or part of one; each test evaluates scripts in a `TestEngine`.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "tests prepare files and start programs")]

mod arguments;
mod crypto;
mod errors;
mod fs;
mod fs_archives;
mod fs_deadlines;
mod fs_records;
mod fs_trees;
mod jwt_keys;
mod log;
mod misc;
mod process;
mod process_argv;
mod process_waits;
mod time;

use agencysh_test_support::{engine, stop_cause, wait};
