//! Servers over HTTP: the agency's protocol and its client, emulated clusters, and agents with faults.
//!
//! `protocol` has the statements about the agency, `cluster` those about DB-servers and coordinators, `faults` the
//! tests with injected faults. The files `client_…` test the agency client together with other crates.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "tests prepare files and start programs")]
#![allow(unreachable_pub, reason = "a test program has no public API")]

#[cfg(feature = "emulator")]
mod client_discovery;
mod client_operations;
#[cfg(feature = "emulator")]
mod cluster;
#[cfg(all(feature = "emulator", target_os = "linux"))]
mod faults;
#[cfg(feature = "emulator")]
mod protocol;
#[cfg(feature = "emulator")]
mod simulated;

use agencysh_test_support::{agents, mocks, server, wait};

/// The allocator of the program, with which simulations take less time.
#[cfg(feature = "cli")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
