//! Cancellation of long operations on values.

use std::ops::ControlFlow;

/// Called regularly during long operations; `Break` cancels them.
pub type CancelCheck<'a> = &'a dyn Fn() -> ControlFlow<()>;
