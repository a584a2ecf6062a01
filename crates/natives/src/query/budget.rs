//! Deadline, stack and size limits of a query.
//!
//! jaq passes no context to values, so the budget is thread-local: each query runs on its own thread.

use std::cell::RefCell;

use agencysh_control::RunControl;
use agencysh_runtime::{Limits, NativeError, NativeResult, too_large};

use super::{STACK_BYTES, failed};

/// Steps between two deadline checks.
const STEPS_BETWEEN_CHECKS: u64 = 16;

/// Stack reserved for the deepest call.
const STACK_RESERVE: usize = 4 << 20;

#[derive(Default)]
struct Budget {
    control: RunControl,
    limits: Limits,
    /// Address of the stack when the query begins.
    stack_top: usize,
    /// The first error that has stopped the query.
    error: Option<NativeError>,
}

thread_local! {
    static BUDGET: RefCell<Budget> = RefCell::default();
}

/// Sets the limits of this thread, whose stack is nearly empty.
pub(super) fn begin(limits: &Limits, control: &RunControl) {
    BUDGET.set(Budget {
        control: control.clone(),
        limits: limits.clone(),
        stack_top: stack_pointer(),
        error: None,
    });
}

/// An address on the stack, near its current end.
#[inline(never)]
fn stack_pointer() -> usize {
    let marker = 0_u8;
    std::ptr::from_ref(std::hint::black_box(&marker)).addr()
}

/// Counts a step; returns false when the query must stop. Called wherever a program can run long.
pub(super) fn count_step() -> bool {
    let stack_pointer = stack_pointer();
    BUDGET.with_borrow_mut(|budget| {
        let steps = budget.control.count_operation();
        if (budget.control.is_stopped() || steps.is_multiple_of(STEPS_BETWEEN_CHECKS))
            && let Err(stop) = budget.control.check()
        {
            budget.error.get_or_insert_with(|| stop.into());
        }

        if budget.stack_top.abs_diff(stack_pointer) > STACK_BYTES - STACK_RESERVE {
            budget
                .error
                .get_or_insert_with(|| failed("the program calls itself too deep"));
        }
        budget.error.is_none()
    })
}

/// Stops the query with an error that its program cannot catch.
pub(super) fn fail(error: NativeError) {
    BUDGET.with_borrow_mut(|budget| {
        budget.error.get_or_insert(error);
    });
}

/// Returns the error that has stopped the query, if any.
pub(super) fn check() -> NativeResult<()> {
    BUDGET.with_borrow_mut(|budget| budget.error.take()).map_or(Ok(()), Err)
}

/// Returns the deadline of the query.
pub(super) fn current_control() -> RunControl {
    BUDGET.with_borrow(|budget| budget.control.clone())
}

/// Returns the maximum length of arrays.
pub(super) fn max_array() -> usize {
    BUDGET.with_borrow(|budget| budget.limits.array_size.unwrap_or(usize::MAX))
}

/// Stops the query if a value exceeds its size limit.
pub(super) fn check_size(subject: &str, size: usize, limit: fn(&Limits) -> Option<usize>) {
    let limit = BUDGET.with_borrow(|budget| limit(&budget.limits));
    if let Some(limit) = limit.filter(|limit| size > *limit) {
        fail(too_large(subject, limit));
    }
}
