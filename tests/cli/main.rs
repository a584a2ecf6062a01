//! Tests of the program: stdout, stderr and exit codes.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

// tests start in alphabetical order: these wait longest, while the others compute
#[cfg(feature = "emulator")]
mod aborted_tests;
#[cfg(feature = "emulator")]
mod access;
mod arangosh;
#[cfg(feature = "emulator")]
mod browser;
mod check;
#[cfg(feature = "emulator")]
mod cluster;
#[cfg(feature = "emulator")]
mod cluster_members;
#[cfg(feature = "emulator")]
mod commands_page;
#[cfg(feature = "emulator")]
mod crashes;
mod doc;
mod dump;
mod errors;
#[cfg(feature = "emulator")]
mod events;
mod failed_tests;
#[cfg(feature = "emulator")]
mod failures;
#[path = "../support/files.rs"]
mod files;
mod fmt;
mod foreign_data;
mod help;
#[cfg(feature = "emulator")]
mod init;
#[cfg(feature = "emulator")]
mod inspect;
#[cfg(feature = "emulator")]
mod installations;
mod invalid_input;
mod javascript;
mod lsp;
#[cfg(feature = "emulator")]
mod maintenance;
mod mistakes;
mod options;
mod port;
#[cfg(feature = "emulator")]
mod port_cases;
mod processes;
mod project;
mod readme;
mod repl;
mod repl_commands;
mod repl_editing;
mod repl_page;
#[cfg(feature = "emulator")]
mod replay;
mod restrictions;
mod run;
#[cfg(feature = "emulator")]
mod script_commands;
#[path = "../support/server.rs"]
mod server;
#[cfg(feature = "emulator")]
mod simulation;
mod support;
mod terminal;
#[cfg(feature = "emulator")]
mod test_options;
#[cfg(feature = "emulator")]
mod testing;
#[cfg(feature = "emulator")]
mod tls;
mod tour;
#[cfg(feature = "emulator")]
mod ui;
#[path = "../support/wait.rs"]
mod wait;
mod watch;
