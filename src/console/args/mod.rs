//! Reads the command line, the environment and the configuration files.
//!
//! `tokens` splits the arguments, and a `front_end` rewrites them as `argv` describes before clap parses them.
//! `options`, `connection` and `restrictions` then configure the host. `shared_options` says which of these options
//! each command takes.

mod advised;
pub(crate) mod argv;
mod cluster_size;
pub(crate) mod config_file;
pub(crate) mod connection;
pub(crate) mod front_end;
pub(crate) mod option_checks;
pub(crate) mod options;
pub(crate) mod origins;
mod password;
pub(crate) mod restrictions;
pub(crate) mod seconds;
pub(crate) mod secrets;
pub(crate) mod shared_options;
pub(crate) mod source;
pub(crate) mod tokens;
pub(crate) mod usage;
pub(crate) mod values;

/// Makes a path on the command line absolute, for a process that has another working directory.
pub(crate) fn absolute_path(path: &std::path::Path) -> std::path::PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}
