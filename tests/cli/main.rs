//! Tests of the program: stdout, stderr and exit codes.
//!
//! The directories follow the commands, and `parts` matches `src/parts`. `connections` covers proxies and TLS,
//! `docs` replays the book, and `support` runs the program. Tests that need other programs, such as a browser or a
//! debugger, are in `tests/tools`.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "tests prepare files and start programs")]

mod args;
mod cluster;
mod connections;
mod docs;
mod keys;
mod limits;
mod output_files;
mod parts;
mod repl;
mod saved_files;
mod scripting;
mod support;
mod terminal;

use agencysh_test_support::{files, markdown, page, running_cluster, server, snapshot, wait, walkthrough};

/// The allocator of the program, with which embedded servers and replays take less time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
