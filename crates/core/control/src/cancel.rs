//! Cancels the calls that one thread makes for one piece of work.
//!
//! An interrupt applies to a host or a client, and stops whatever it is doing at that moment. A token applies to one
//! piece of work instead. Cancelling only sets a flag, which the working thread polls while it waits. So it cannot stop
//! another thread's run on the same host, and it is not lost if the work has not started yet.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

thread_local! {
    /// The tokens under which this thread works, the innermost last.
    static TOKENS: RefCell<Vec<CancelToken>> = const { RefCell::new(Vec::new()) };
}

/// Cancels one piece of work from any thread, even before it has begun. Clones are the same token.
#[derive(Debug, Clone, Default)]
pub struct CancelToken(Arc<AtomicBool>);

impl CancelToken {
    /// Runs `work` on this thread. Once the token is cancelled, its scripts, test runs, and operations on agencies and
    /// clusters fail as after an interrupt. Other calls of the same hosts and clients are not affected.
    pub fn run<T>(&self, work: impl FnOnce() -> T) -> T {
        /// Removes the token again, even after a panic.
        struct Entered;
        impl Drop for Entered {
            fn drop(&mut self) {
                TOKENS.with_borrow_mut(Vec::pop);
            }
        }

        TOKENS.with_borrow_mut(|tokens| tokens.push(self.clone()));
        let _entered = Entered;
        work()
    }

    /// Cancels the work permanently, and returns without waiting for it to stop.
    pub fn cancel(&self) {
        self.0.store(true, Ordering::SeqCst);
    }

    /// Returns whether [`Self::cancel`] has been called.
    pub fn is_cancelled(&self) -> bool {
        self.0.load(Ordering::SeqCst)
    }
}

/// The reaction of a [`RunControl`](crate::RunControl) when a thread with cancelled work checks it.
#[derive(Debug, Clone, Copy)]
pub enum OnCancel {
    /// The run ends with its cleanups. This is for a host, which one thread uses at a time.
    EndRun,
    /// Only that check fails. This is for a client, which threads share.
    FailCall,
}

/// Returns whether this thread works under a token that has been cancelled.
pub fn is_work_cancelled() -> bool {
    has_token(CancelToken::is_cancelled)
}

/// Returns a function that makes a new thread work under the tokens of this one, for the rest of its life.
pub(crate) fn inherit_tokens() -> impl Fn() + Sync {
    let tokens = TOKENS.try_with(|tokens| tokens.borrow().clone()).unwrap_or_default();
    move || TOKENS.set(tokens.clone())
}

/// Returns whether this thread works under any token. Its sleeps have to poll then, as cancelling wakes nobody.
pub(crate) fn is_work_cancellable() -> bool {
    has_token(|_| true)
}

fn has_token(test: impl Fn(&CancelToken) -> bool) -> bool {
    // A host may be dropped while the variables of its thread are being destroyed.
    TOKENS
        .try_with(|tokens| tokens.borrow().iter().any(test))
        .unwrap_or(false)
}
