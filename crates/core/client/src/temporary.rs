//! The errors that may go away by themselves, so that another attempt is worthwhile.

use crate::kinds;

const TEMPORARY_KINDS: &[&str] = &[
    kinds::AGENCY_NO_LEADER,
    kinds::AGENCY_REDIRECT_LOOP,
    kinds::AGENCY_RESET,
    kinds::AGENCY_TIMEOUT,
    kinds::AGENCY_UNREACHABLE,
    kinds::ARANGO_NOT_READ,
    kinds::ARANGO_NOT_WRITTEN,
    kinds::ARANGO_TIMEOUT,
    kinds::ARANGO_UNREACHABLE,
    kinds::CLUSTER_NO_LEADER,
    kinds::HTTP_BROKEN,
    kinds::HTTP_CLOSED,
    kinds::HTTP_TIMEOUT,
    kinds::HTTP_TRUNCATED,
    kinds::HTTP_UNREACHABLE,
];

/// Returns whether an error is temporary, given its kind and the status of the response that caused it.
pub fn is_temporary(kind: &str, status: Option<u16>) -> bool {
    // This error has the status of its cause, but another attempt could apply the write twice.
    if kind == kinds::AGENCY_UNKNOWN_OUTCOME {
        return false;
    }
    TEMPORARY_KINDS.contains(&kind) || status.is_some_and(is_temporary_status)
}

/// 501 is not among these, because what a server does not implement now, it never will.
pub(crate) fn is_temporary_status(status: u16) -> bool {
    matches!(status, 408 | 500 | 502..=599)
}
