//! The errors that may go away by themselves, so that another attempt is worthwhile.

const TEMPORARY_KINDS: &[&str] = &[
    "agency.no_leader",
    "agency.redirect_loop",
    "agency.reset",
    "agency.timeout",
    "agency.unreachable",
    "arango.not_read",
    "arango.not_written",
    "arango.timeout",
    "arango.unreachable",
    "cluster.no_leader",
    "http.broken",
    "http.closed",
    "http.timeout",
    "http.truncated",
    "http.unreachable",
];

/// Returns whether an error is temporary, given its kind and the status of the response that caused it.
pub fn is_temporary(kind: &str, status: Option<u16>) -> bool {
    // This error has the status of its cause, but another attempt could apply the write twice.
    if kind == "agency.unknown_outcome" {
        return false;
    }
    TEMPORARY_KINDS.contains(&kind) || status.is_some_and(is_temporary_status)
}

/// 501 is not among these, because what a server does not implement now, it never will.
pub(crate) fn is_temporary_status(status: u16) -> bool {
    matches!(status, 408 | 500 | 502..=599)
}
