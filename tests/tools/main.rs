//! Tests of the program that need other programs, or permissions that not every machine grants.
//!
//! Each file begins with a table of its tests and their requirements, which `machine` defines. A test whose requirement
//! is missing is reported as ignored, with the reason; with `--include-ignored` it fails.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod browser;
mod commands_page;
mod crashes;
mod machine;
mod neovim;
mod node;
#[path = "../support/page.rs"]
#[allow(dead_code, reason = "shared with tests/cli")]
mod page;
#[path = "../support/requirements.rs"]
mod requirements;
#[path = "../support/running_cluster.rs"]
#[allow(dead_code, reason = "shared with tests/cli")]
mod running_cluster;
#[path = "../cli/support.rs"]
#[allow(dead_code, reason = "shared with tests/cli")]
mod support;
mod ui;
#[path = "../support/wait.rs"]
mod wait;
#[path = "../support/walkthrough.rs"]
mod walkthrough;

use std::process::ExitCode;

fn main() -> ExitCode {
    requirements::run(&[
        commands_page::TESTS,
        crashes::TESTS,
        neovim::TESTS,
        node::TESTS,
        ui::TESTS,
    ])
}
