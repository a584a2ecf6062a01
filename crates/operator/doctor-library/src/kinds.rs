//! The kinds of errors of this crate, with their exit codes, and those of the crates below it.

pub use agencysh_natives::kinds::*;

agencysh_runtime::error_kinds! {
    DOCTOR_NO_LOG = "doctor.no_log" => Failed,
}
