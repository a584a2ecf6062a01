//! Limits the number of operations of clients.

use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use crate::wait::TIMEOUT;

#[derive(Default)]
struct BudgetState {
    granted: u64,
    started: u64,
    completed: u64,
    closed: bool,
}

/// A semaphore for operations, to which the scenario adds permits.
#[derive(Default)]
pub struct OperationBudget {
    state: Mutex<BudgetState>,
    changed: Condvar,
}

impl OperationBudget {
    fn state(&self) -> MutexGuard<'_, BudgetState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for permission to start an operation; returns false after `close`.
    pub fn acquire(&self) -> bool {
        let mut state = self.state();
        while !state.closed && state.started == state.granted {
            state = self.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }

        if state.closed {
            return false;
        }

        state.started += 1;
        drop(state);
        self.changed.notify_all();
        true
    }

    pub fn complete(&self) {
        self.state().completed += 1;
        self.changed.notify_all();
    }

    /// Permits more operations.
    pub fn grant(&self, operations: u64) {
        self.state().granted += operations;
        self.changed.notify_all();
    }

    /// Waits until at most `remaining` permitted operations have not started yet.
    #[track_caller]
    pub fn wait_remaining(&self, remaining: u64) {
        self.wait("start of operations", |state| {
            state.granted - state.started <= remaining
        });
    }

    /// Waits until all permitted operations have completed.
    #[track_caller]
    pub fn wait_completed(&self) {
        self.wait("completion of operations", |state| state.completed == state.granted);
    }

    /// Permits no further operations.
    pub fn close(&self) {
        self.state().closed = true;
        self.changed.notify_all();
    }

    #[track_caller]
    fn wait(&self, condition: &str, is_met: impl Fn(&BudgetState) -> bool) {
        let deadline = Instant::now() + TIMEOUT;
        let mut state = self.state();
        while !is_met(&state) {
            let remaining = deadline.saturating_duration_since(Instant::now());
            assert!(
                !remaining.is_zero(),
                "timeout after {TIMEOUT:?}: {condition}: {} permitted, {} started, {} completed",
                state.granted,
                state.started,
                state.completed
            );

            let waited = self.changed.wait_timeout(state, remaining);
            state = waited.unwrap_or_else(PoisonError::into_inner).0;
        }
    }
}
