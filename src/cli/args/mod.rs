//! Reads the command line, the environment and the configuration files.
//!
//! `tokens` splits the arguments, and `argv` rewrites arangosh's options before clap parses them. `options`,
//! `connection`, `restrictions` and `project` then configure the host. `shared_options` says which of these options
//! each command takes.

pub(super) mod argv;
mod cluster_size;
pub(super) mod config_file;
pub(super) mod connection;
pub(super) mod option_checks;
pub(super) mod options;
mod password;
pub(super) mod profile;
pub(super) mod project;
pub(super) mod restrictions;
pub(super) mod seconds;
pub(super) mod secrets;
pub(super) mod shared_options;
pub(super) mod source;
pub(super) mod tokens;
pub(super) mod usage;

/// Makes a path on the command line absolute, for a process that has another working directory.
pub(crate) fn absolute_path(path: &std::path::Path) -> std::path::PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}
