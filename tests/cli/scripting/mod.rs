//! The commands that run, check and format Rhai scripts.

mod check;
mod children;
#[cfg(target_os = "linux")]
mod endings;
mod errors;
mod fmt;
mod init;
mod links;
mod lsp;
mod mistakes;
mod processes;
mod run;
mod simulation;
mod watch;
