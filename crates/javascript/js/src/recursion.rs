//! Bounds the recursion in Rust, which the engine's limit on the depth of calls does not see.
//!
//! A script can overflow the stack without any recursion of its own, in two ways:
//!
//! * A built-in function follows a deeply nested value, as `join` does. Such a function holds a `Level` for each step,
//!   and the run is aborted if there are too many.
//! * The head of a long linked list is dropped, and each destructor calls the next. A destructor cannot fail, so
//!   `release` sets the deep parts aside, and drops them when the stack has unwound.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::mem::ManuallyDrop;

use crate::{Call, Result, error};

/// Maximum number of [`Level`]s at a time. Each call of a script's function can take several.
const MAX_LEVELS: usize = 2000;

/// The depth from which [`release`] defers its work.
const MAX_DROP_DEPTH: usize = 32;

type Deferred = Vec<Box<dyn Any>>;

thread_local! {
    static LEVELS: Cell<usize> = const { Cell::new(0) };
    static DROP_DEPTH: Cell<usize> = const { Cell::new(0) };
    /// It has no destructor, because the destructors of other thread-locals use it. It is empty between releases.
    static DEFERRED: ManuallyDrop<RefCell<Deferred>> = const { ManuallyDrop::new(RefCell::new(Vec::new())) };
}

/// One level of a recursion whose depth the script controls. All recursions share one limit, since they can nest.
pub(crate) struct Level(());

impl Level {
    /// Aborts the run if there are too many levels.
    pub(crate) fn enter(ctx: &Call) -> Result<Self> {
        if LEVELS.get() >= MAX_LEVELS {
            let message =
                format!("values or built-in calls are nested over {MAX_LEVELS} levels deep: look for a cycle");
            return Err(error::unsupported(ctx, &message));
        }
        LEVELS.set(LEVELS.get() + 1);
        Ok(Self(()))
    }
}

impl Drop for Level {
    fn drop(&mut self) {
        LEVELS.set(LEVELS.get().saturating_sub(1));
    }
}

/// Sets the number of [`Level`]s when the thread turns to another stack, and returns the former one.
pub(crate) fn replace_levels(levels: usize) -> usize {
    LEVELS.replace(levels)
}

/// Drops a value that may begin a long chain of objects or closures. The outermost call drops the deep parts.
pub(crate) fn release(value: impl Any) {
    let depth = DROP_DEPTH.get();
    if depth >= MAX_DROP_DEPTH {
        DEFERRED.with(|deferred| deferred.borrow_mut().push(Box::new(value)));
        return;
    }

    DROP_DEPTH.set(depth + 1);
    drop(value);
    if depth == 0 {
        // Dropping a batch can defer further values. So it is taken out of the cell first, and the cell checked again.
        while DEFERRED.with(|deferred| !deferred.borrow().is_empty()) {
            drop(DEFERRED.with(|deferred| deferred.take()));
        }
    }
    DROP_DEPTH.set(depth);
}
