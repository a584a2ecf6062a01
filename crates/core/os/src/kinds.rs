//! The kinds of errors of this crate, with their exit codes.

crate::error_kinds! {
    HOST_FORKED = "host.forked" => Failed,
}
