//! The stack on which a host runs scripts. It is used on the caller's thread, and fits the deepest scripts.
//!
//! Functions and callbacks of the embedding program thus run on the program's thread, with its locks and thread-locals.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Mutex;

use agencysh_os::{fiber, lock};
use agencysh_runtime::SCRIPT_STACK_BYTES;
use agencysh_runtime::objects::{ObjectHeap, Objects};
use corosensei::stack::DefaultStack;
use corosensei::{Coroutine, CoroutineResult, Yielder};

use super::HostError;
use crate::host::kinds;

type Caller = Yielder<(), ()>;

scoped_tls::scoped_thread_local!(static CALLER: Caller);

thread_local! {
    /// Whether this thread runs on a script stack now.
    static IS_ON_SCRIPT_STACK: Cell<bool> = const { Cell::new(false) };
}

/// The stack of one host; allocated on first use, kept until the host is dropped.
pub(super) struct ScriptStack {
    stack: Mutex<Option<DefaultStack>>,
    /// Owns the objects of the host's scripts, if the build has a language with objects.
    heap: Option<Box<dyn ObjectHeap>>,
}

impl ScriptStack {
    pub(super) fn new(objects: &dyn Objects) -> Self {
        Self {
            stack: Mutex::default(),
            heap: objects.new_heap(),
        }
    }

    /// Runs `work` on the stack. Concurrent or nested work gets its own stack. `on_pause` runs on each [`pause`].
    ///
    /// # Errors
    /// The stack cannot be allocated.
    ///
    /// # Panics
    /// Propagates panics of `work`. The stack remains usable.
    pub(super) fn run<T: 'static>(
        &self,
        work: impl FnOnce() -> T + 'static,
        mut on_pause: impl FnMut(),
    ) -> Result<T, HostError> {
        // A task of another script may have called this. It cannot switch while it is not on its own stack.
        let _pinned = fiber::pin();
        let kept = lock(&self.stack).take();
        let stack = match kept {
            Some(stack) => stack,
            None => DefaultStack::new(SCRIPT_STACK_BYTES).map_err(|error| {
                HostError::new(kinds::HOST_STACK, "cannot allocate a stack for the script").caused_by(&error)
            })?,
        };

        let mut coroutine = Coroutine::with_stack(stack, |caller: &Caller, ()| {
            let _entered = StackSwitch::to_script_stack();
            // A panic is returned as a value, so that the stack can be reused.
            CALLER.set(caller, || catch_unwind(AssertUnwindSafe(work)))
        });
        let result = loop {
            // Objects are collected for one step only, because `on_pause` may run more code of this host.
            let mut result = CoroutineResult::Yield(());
            let mut step = || result = coroutine.resume(());
            match &self.heap {
                Some(heap) => heap.collect_during(&mut step),
                None => step(),
            }

            match result {
                CoroutineResult::Return(result) => break result,
                CoroutineResult::Yield(()) => on_pause(),
            }
        };

        *lock(&self.stack) = Some(coroutine.into_stack());
        result.map_or_else(|panic| resume_unwind(panic), Ok)
    }
}

/// Passes control to the caller of [`ScriptStack::run`], and returns after its `on_pause`.
pub(crate) fn pause() {
    if IS_ON_SCRIPT_STACK.get() {
        let _pinned = fiber::pin();
        let _left = StackSwitch::to_caller_stack();
        CALLER.with(|caller| caller.suspend(()));
    }
}

/// Runs a part of a callback or an added function on the stack from which the program called the host. Scripts have
/// a stack of their own, on which runtimes that check the bounds of their stack, such as Python's, cannot run.
pub fn on_caller_stack<T>(function: impl FnOnce() -> T + Send) -> T {
    let _pinned = fiber::pin();
    if !IS_ON_SCRIPT_STACK.get() {
        return function();
    }
    CALLER.with(|caller| {
        caller.on_parent_stack(|| {
            // The function may run scripts, or call this again.
            let _left = StackSwitch::to_caller_stack();
            function()
        })
    })
}

/// Restores `IS_ON_SCRIPT_STACK` when dropped.
struct StackSwitch(bool);

impl StackSwitch {
    fn to_script_stack() -> Self {
        Self(IS_ON_SCRIPT_STACK.replace(true))
    }

    fn to_caller_stack() -> Self {
        Self(IS_ON_SCRIPT_STACK.replace(false))
    }
}

impl Drop for StackSwitch {
    fn drop(&mut self) {
        IS_ON_SCRIPT_STACK.set(self.0);
    }
}
