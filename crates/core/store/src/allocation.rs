//! Lets readers fail before an allocation aborts the process, as one does under `ulimit -v`.
//!
//! The memory limit of a run counts the pages in use, and only now and then. It cannot see that the next doubling of a
//! large array finds no address space, and it may be switched off. Only the allocator knows what is left, so it is
//! asked for a block, which is freed without being touched.

use std::cell::Cell;

/// Smaller amounts are not worth asking for: a process that lacks them cannot go on anyway.
const MIN_PROBE_BYTES: usize = 16 << 20;

/// Members of arrays and objects that a parser may add before it asks again.
const MEMBERS_PER_PROBE: usize = 1 << 15;

/// Enough for the small allocations of that many members.
const HEADROOM_BYTES: usize = 32 << 20;

/// The process cannot get the memory for an input.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("out of memory: the system grants too little (see `ulimit -v`)")]
pub struct OutOfMemory;

/// Checks that this many more bytes could be allocated now.
///
/// # Errors
/// [`OutOfMemory`].
pub fn check_available(bytes: usize) -> Result<(), OutOfMemory> {
    if bytes < MIN_PROBE_BYTES {
        return Ok(());
    }

    let mut probe = Vec::<u8>::new();
    probe.try_reserve_exact(bytes).map_err(|_| OutOfMemory)?;
    // The optimizer would remove an allocation that nothing uses.
    std::hint::black_box(&probe);
    Ok(())
}

/// Watches the allocations of one parser. It remembers a failure, because an error of serde has only a message.
#[derive(Debug, Default)]
pub struct MemoryGuard {
    members: Cell<usize>,
    has_failed: Cell<bool>,
}

impl MemoryGuard {
    /// Checks that there is room for two copies: of an input, whose strings are unescaped and then stored, or of the
    /// members of an object, which are sorted and then stored.
    ///
    /// # Errors
    /// [`OutOfMemory`].
    pub fn check_copies<T>(&self, items: &[T]) -> Result<(), OutOfMemory> {
        self.remember(check_available(size_of_val(items).saturating_mul(2)))
    }

    /// Appends a member of an array or object.
    ///
    /// # Errors
    /// [`OutOfMemory`], which leaves room for the caller to report it.
    #[inline]
    pub fn push<T>(&self, members: &mut Vec<T>, member: T) -> Result<(), OutOfMemory> {
        if members.len() == members.capacity() {
            self.remember(members.try_reserve(1).map_err(|_| OutOfMemory))?;
            // A large array may just have taken the last of the address space.
            if members.len() >= MEMBERS_PER_PROBE {
                self.remember(check_available(HEADROOM_BYTES))?;
            }
        }
        members.push(member);

        self.members.set(self.members.get() + 1);
        if self.members.get().is_multiple_of(MEMBERS_PER_PROBE) {
            self.remember(check_available(HEADROOM_BYTES))?;
        }
        Ok(())
    }

    /// Returns the failure of an earlier call, if there was one.
    ///
    /// # Errors
    /// [`OutOfMemory`].
    pub fn result(&self) -> Result<(), OutOfMemory> {
        if self.has_failed.get() {
            Err(OutOfMemory)
        } else {
            Ok(())
        }
    }

    fn remember(&self, result: Result<(), OutOfMemory>) -> Result<(), OutOfMemory> {
        result.inspect_err(|_| self.has_failed.set(true))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn more_than_the_address_space_is_not_available() {
        assert_eq!(check_available(HEADROOM_BYTES), Ok(()));
        assert_eq!(check_available(usize::MAX / 4), Err(OutOfMemory));
    }
}
