//! Tests of the program: stdout, stderr and exit codes.
//!
//! There is a file for each command or subject; `support` runs the program. Tests that need other programs, such as a
//! browser or a debugger, are in `tests/tools`.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_methods, reason = "tests prepare files and start programs")]

// Tests start in alphabetical order: these wait longest, while the others compute.
#[cfg(feature = "emulator")]
mod aborted_tests;
#[cfg(feature = "emulator")]
mod access;
mod arangosh;
mod check;
#[cfg(feature = "emulator")]
mod cluster;
#[cfg(feature = "emulator")]
mod cluster_members;
#[cfg(feature = "emulator")]
mod commands_page;
#[cfg(feature = "emulator")]
mod debugging;
#[cfg(feature = "emulator")]
mod deployments;
mod doc;
mod dump;
#[cfg(all(feature = "emulator", target_os = "linux"))]
mod endings;
mod errors;
#[cfg(feature = "emulator")]
mod events;
#[cfg(feature = "emulator")]
mod evidence;
#[cfg(feature = "emulator")]
mod exchanges;
mod failed_tests;
#[cfg(feature = "emulator")]
mod failures;
mod fmt;
mod foreign_data;
mod help;
#[cfg(feature = "emulator")]
mod howto_pages;
#[cfg(feature = "emulator")]
mod init;
#[cfg(feature = "emulator")]
mod inspect;
#[cfg(feature = "emulator")]
mod installations;
mod invalid_input;
mod javascript;
mod javascript_limits;
mod javascript_loading;
mod javascript_natives;
mod javascript_suites;
mod lsp;
#[cfg(feature = "emulator")]
mod maintenance;
mod mistakes;
#[cfg(feature = "emulator")]
mod networks;
#[cfg(feature = "emulator")]
mod observation;
mod options;
mod plain_rhai_page;
mod port;
#[cfg(feature = "emulator")]
mod port_cases;
mod processes;
mod project;
#[cfg(feature = "emulator")]
mod readme;
mod recordings;
#[cfg(feature = "emulator")]
mod reference_pages;
mod repl;
mod repl_arangosh;
mod repl_commands;
mod repl_editing;
mod repl_page;
#[cfg(feature = "emulator")]
mod replay;
mod restrictions;
mod run;
#[cfg(feature = "emulator")]
mod script_commands;
mod scripts_page;
#[cfg(feature = "emulator")]
mod secrets;
#[cfg(feature = "emulator")]
mod simulation;
mod support;
mod terminal;
#[cfg(feature = "emulator")]
mod test_options;
#[cfg(feature = "emulator")]
mod test_outcomes;
#[cfg(feature = "emulator")]
mod testing;
#[cfg(feature = "emulator")]
mod tls;
mod tour;
#[cfg(feature = "emulator")]
mod trust;
#[cfg(feature = "emulator")]
mod tutorials;
#[cfg(feature = "emulator")]
mod ui;
#[cfg(feature = "emulator")]
mod unit_tests;
mod watch;

use agencysh_test_support::{files, page, running_cluster, server, snapshot, wait, walkthrough};
