//! Locks that survive a panic, and that keep their fiber from switching.

use std::ops::{Deref, DerefMut};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::fiber::{self, Pinned};

/// Locks a mutex, even if a thread panicked while holding it. Until it is released, waits do not [switch](fiber).
pub fn lock<T>(mutex: &Mutex<T>) -> LockGuard<'_, T> {
    LockGuard {
        guard: mutex.lock().unwrap_or_else(PoisonError::into_inner),
        pinned: fiber::pin(),
    }
}

/// Releases a [`lock`] when it is dropped.
#[must_use = "the lock is released at once otherwise"]
pub struct LockGuard<'a, T> {
    guard: MutexGuard<'a, T>,
    pinned: Pinned,
}

impl<T> LockGuard<'_, T> {
    /// Releases the lock, blocks the thread until `condition` is notified or the timeout passes, and locks it again.
    pub fn wait_timeout(self, condition: &Condvar, timeout: Duration) -> Self {
        let Self { guard, pinned } = self;
        let (guard, _) = condition
            .wait_timeout(guard, timeout)
            .unwrap_or_else(PoisonError::into_inner);
        Self { guard, pinned }
    }
}

impl<T> Deref for LockGuard<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.guard
    }
}

impl<T> DerefMut for LockGuard<'_, T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.guard
    }
}

/// Exchanges the values of two different mutexes.
pub fn swap_contents<T>(first: &Mutex<T>, second: &Mutex<T>) {
    std::mem::swap(&mut *lock(first), &mut *lock(second));
}
