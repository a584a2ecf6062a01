//! Tests of the program that need other programs, or permissions that not every machine grants.
//!
//! Each file begins with a table of its tests and their requirements, which `machine` defines. A test whose requirement
//! is missing is reported as ignored, with the reason; with `--include-ignored` it fails.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "tests prepare files and start programs")]

mod arangosh;
mod browser;
mod commands_page;
mod crashes;
mod machine;
mod neovim;
mod node;
mod privileges;
mod proxies;
mod ui;
mod ui_outages;

use std::process::ExitCode;

use agencysh_test_support::{page, program, relay, requirements, running_cluster, server, wait, walkthrough};

fn main() -> ExitCode {
    requirements::run(&[
        arangosh::TESTS,
        commands_page::TESTS,
        crashes::TESTS,
        neovim::TESTS,
        node::TESTS,
        privileges::TESTS,
        proxies::TESTS,
        ui::TESTS,
        ui_outages::TESTS,
    ])
}
