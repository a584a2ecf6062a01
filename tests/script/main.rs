//! Built-in functions, the standard library, permissions and limits, tested with scripts.
//!
//! There is a file or folder for each subject. `bundled_tests` runs the tests that are written in Rhai, such as
//! those in `tests/stdlib`, and `examples` runs those in the doc comments.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "tests prepare files and start programs")]

// Tests start in alphabetical order: these wait longest, while the others compute.
#[cfg(feature = "emulator")]
mod bundled_tests;
mod cleanup;
#[cfg(feature = "emulator")]
mod client_log;
mod cluster;
mod deadlines;
mod dump;
mod examples;
mod http;
mod javascript;
mod language;
mod libraries;
mod manager_http;
mod mock_network;
mod modules;
mod natives;
mod restrictions;
mod simulation;
mod stdlib;
#[cfg(feature = "emulator")]
mod tasks;
mod tree;
mod waits;

use agencysh_test_support::{agents, engine, files, markdown, server, stop_cause, tls, wait};

/// The allocator of the program, with which simulations take less time.
#[cfg(feature = "cli")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
