//! The library in a program that embeds it.
//!
//! There is a file for each subject of the host, and a directory for each optional part.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "tests prepare files and start programs")]

mod attached_servers;
mod attaching;
mod caller;
mod cancellation;
mod clusters;
mod emulation;
mod errors;
mod host;
#[cfg(target_os = "linux")]
mod leaks;
mod natives;
mod operations;
mod panics;
mod process_state;
mod run;
mod settings;
mod shared;
mod tasks;
mod testing;
mod threads;
mod values;
mod velocypack;
mod verdicts;
mod waits;

use std::sync::{Arc, Mutex};

use agencysh::Host;
use agencysh_test_support::wait::{self, TIMEOUT, wait_until};

/// Lines captured by a sink of a host.
#[derive(Clone, Default)]
struct CapturedLines(Arc<Mutex<Vec<String>>>);

impl CapturedLines {
    fn push(&self, text: &str) {
        self.0.lock().unwrap().push(text.to_owned());
    }

    fn all(&self) -> Vec<String> {
        self.0.lock().unwrap().clone()
    }
}

fn eval_json(host: &Host, code: &str) -> serde_json::Value {
    host.eval(code)
        .unwrap_or_else(|error| panic!("{}", error.report()))
        .to_json()
        .unwrap()
}

/// Starts the agents of a host, and returns their endpoints.
fn endpoints_of(host: &Host) -> Vec<String> {
    let agents = host.agency().unwrap().agents().unwrap();
    agents.into_iter().map(|agent| agent.endpoint).collect()
}
