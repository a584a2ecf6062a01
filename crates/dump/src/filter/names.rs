//! Names that are secret only in certain parts of an agency's tree.

/// Returns whether a member holds the licence, the emulator's users, or documents from ArangoDB's `_users`.
pub(super) fn holds_credentials(name: &[u8]) -> bool {
    segments(name).any(|segment| matches!(segment, b".license" | b"Users" | b"authData"))
}

/// Returns whether a member of the licence or of a user is secret. Elsewhere, the same name could belong to a database.
pub(super) fn is_credential(name: &[u8]) -> bool {
    segments(name)
        .next_back()
        .is_some_and(|last| matches!(last, b"license" | b"hash" | b"salt"))
}

fn segments(name: &[u8]) -> impl DoubleEndedIterator<Item = &[u8]> {
    name.split(|byte| *byte == b'/').filter(|segment| !segment.is_empty())
}
