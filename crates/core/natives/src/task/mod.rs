//! `task`: closures that take turns on the script's thread whenever one of them waits.
//!
//! Each task is a [fiber](agencysh_os::fiber), and has its limits in the run's `RunControl`.
//!
//! * `scheduler`: gives the tasks their turns, and cancels them
//! * `state`: all else that a task has for itself
//! * `captures`: the copies of the variables that it has captured
//! * `failure`: the error that the caller gets

mod captures;
mod failure;
mod scheduler;
mod state;

use agencysh_runtime::prelude::*;

pub use failure::CAPTURE_HINT;

#[natives("task")]
pub(crate) mod natives {
    /// Calls closures concurrently, and returns their results in order.
    ///
    /// `task::all(closures: array) -> array`
    ///
    /// Each closure is a *task*. Tasks take turns on the script's thread: one runs until it sleeps, sends a request, or
    /// waits for the cluster or a process. In a simulation, the seed decides the order, and delays starts and some
    /// requests by up to 0.13 s. A task may call `task::all` itself. A run can have 5,000 tasks at a time.
    ///
    /// A task gets constant copies of the variables that it captures, so share state through a `cell`. A closure that
    /// it takes from a cell or a `global::` constant keeps the original variables. A task inherits the caller's
    /// connection, database, deadlines and backoff, but its changes of these end with it. It has its own random
    /// numbers. Actions on the servers of one cluster, such as restarts, take turns.
    ///
    /// Once a task has ended with an error, the others are cancelled, which they cannot catch. Each first awaits the
    /// end of an action or a write that it has begun, for at most its timeout; a query counts as a write. Its cleanups
    /// of `errors::finally` run to their end. Then the call throws the error that was raised first, with the number of
    /// its task, from 1, as `task` in the context. The message and `cleanup` in the context report further errors,
    /// failed cleanups and unknown outcomes. Neither `test::skip` nor `exit` in another task hides any of these.
    ///
    /// No other task runs while one computes, loads a module, is inside a cell's `modify`, reads the standard input,
    /// calls a function of the embedding program, or pauses at a breakpoint. The same holds for starting a cluster, as
    /// the first request of a run may, for shutting it down, and for `dump::if_not_yet`. In a simulation it also holds
    /// for waits in real time, such as those for a file.
    /// Errors: the first one of a task; `test.unused_predicate` if a task returns a function, which has then not run;
    /// `argument.type` (10); `limit.tasks`; `limit.address_space`.
    ///
    /// ```rhai
    /// agency::set("Shop/stock", 3);
    /// let buy = || agency::update("Shop/stock", |stock| stock - 1);
    /// task::all([buy, buy]);
    /// assert::equal(agency::get("Shop/stock"), 1);
    /// ```
    fn all(ctx: &Call, run: &Run, closures: Array) -> Result<Array> {
        scheduler::run_all(ctx, run, closures)
    }
}
