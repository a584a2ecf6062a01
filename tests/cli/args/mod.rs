//! Options, environment variables and configuration files.

mod arangosh;
mod invalid_input;
mod options;
mod project;
mod restrictions;
mod secrets;
