//! Tests of the HTTP client and the agency client against mock servers.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod hostile;
mod http;
mod networks;
mod retries;
mod silence;
mod writes;

use agencysh_test_support::{agents, mocks, server, tls, wait};
