//! JavaScript, from `crates/javascript`: the translator for runs and for the REPL, `port`, and arangosh's way to name
//! scripts on the command line.

#[cfg(feature = "cli")]
#[expect(clippy::disallowed_methods, reason = "a program opens what its user names")]
pub(crate) mod commands;
pub(super) mod translator;

// for the REPL and for `run`
pub(crate) use agencysh_js::loader::lookup::script_path;
pub(crate) use agencysh_js::member_name;
pub(crate) use agencysh_js::output::inspection;
pub(crate) use agencysh_port::{SessionNames, global_entry, has_open_end, is_valid, join_entries, split_entries};
pub(crate) use translator::TranslatedEntry;
