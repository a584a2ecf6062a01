//! The commands that run and format Rhai scripts.

mod children;
#[cfg(target_os = "linux")]
mod endings;
mod errors;
mod fmt;
mod links;
mod processes;
mod run;
mod simulation;
mod status_line;
mod verdicts;
mod watch;
