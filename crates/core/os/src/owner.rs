//! The process that owns connections, threads, files and servers.

/// The process that created an object. A forked child has a copy of the object's memory, but not its threads, and its
/// connections, files and servers still belong to the parent.
#[derive(Debug, Clone, Copy)]
pub struct OwnerProcess(u32);

/// An object of the parent was used in a forked child.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("this belongs to process {owner}, from which this process was forked: create a new one here")]
pub struct ForkedError {
    /// Process id of the owner.
    pub owner: u32,
}

impl Default for OwnerProcess {
    fn default() -> Self {
        Self(std::process::id())
    }
}

impl OwnerProcess {
    /// Fails in any process other than the owner.
    pub fn check(self) -> Result<(), ForkedError> {
        if self.is_current() {
            Ok(())
        } else {
            Err(ForkedError { owner: self.0 })
        }
    }

    /// Returns whether this is the owner.
    pub fn is_current(self) -> bool {
        self.0 == std::process::id()
    }
}
