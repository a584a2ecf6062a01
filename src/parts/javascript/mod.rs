//! JavaScript, from `crates/javascript`: the translator for runs, the language of the `prompt`, `port`, and
//! arangosh's command line.

#[cfg(feature = "cli")]
#[expect(clippy::disallowed_methods, reason = "a program opens what its user names")]
pub(crate) mod commands;
#[cfg(feature = "cli")]
pub(crate) mod prompt;
pub(super) mod translator;

// for `run --watch`
pub(crate) use agencysh_js::loader::lookup::script_path;
