//! The kinds of errors of this crate, with their exit codes, and those of the crates below it.

pub use agencysh_natives::kinds::*;

agencysh_runtime::error_kinds! {
    SCRIPT_LOST_CHANGE = "script.lost_change" => Failed,
    SCRIPT_UNKNOWN_OPTION = "script.unknown_option" => Failed,
    SCRIPT_UNKNOWN_PROPERTY = "script.unknown_property" => Failed,
}
