//! Code that the integration tests of several packages share.
//!
//! Only the tests of the package `agencysh` can use [`program`], [`page`], [`running_cluster`] and [`walkthrough`],
//! because Cargo builds the binary for those tests alone.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(missing_docs, clippy::new_without_default, reason = "only tests use this crate")]

pub mod agents;
pub mod engine;
pub mod files;
pub mod markdown;
pub mod mocks;
pub mod page;
pub mod parallel;
pub mod program;
pub mod relay;
pub mod requirements;
pub mod running_cluster;
pub mod server;
pub mod snapshot;
pub mod stop_cause;
pub mod tls;
pub mod wait;
pub mod walkthrough;

use agencysh_test_setup as _;
