//! Tests of the program: stdout, stderr and exit codes.
//!
//! There is a file for each command or subject; `support` runs the program. Tests that need other programs, such as a
//! browser or a debugger, are in `tests/tools`.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "tests prepare files and start programs")]

mod aborted_tests;
mod access;
mod arangosh;
mod check;
mod cluster;
mod cluster_members;
mod commands_page;
mod debugging;
mod deployments;
mod doc;
mod dump;
#[cfg(target_os = "linux")]
mod endings;
mod errors;
mod events;
mod evidence;
mod exchanges;
mod failed_tests;
mod failures;
mod fmt;
mod foreign_data;
mod help;
mod howto_pages;
mod init;
mod inspect;
mod installations;
mod invalid_input;
mod javascript;
mod javascript_limits;
mod javascript_loading;
mod javascript_natives;
mod javascript_suites;
mod lsp;
mod maintenance;
mod mistakes;
mod networks;
mod observation;
mod options;
mod plain_rhai_page;
mod port;
mod port_cases;
mod processes;
mod project;
mod readme;
mod recordings;
mod reference_pages;
mod repl;
mod repl_arangosh;
mod repl_commands;
mod repl_editing;
mod repl_page;
mod replay;
mod restrictions;
mod run;
mod script_commands;
mod scripts_page;
mod secrets;
mod simulation;
mod support;
mod terminal;
mod test_options;
mod test_outcomes;
mod testing;
mod tls;
mod tour;
mod trust;
mod tutorials;
mod ui;
mod unit_tests;
mod watch;

use agencysh_test_support::{files, page, running_cluster, server, snapshot, wait, walkthrough};
