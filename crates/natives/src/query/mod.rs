//! jq programs on script values, interpreted by jaq.
//!
//! jq programs operate directly on the value type of agency data, so a `Tree` can be queried without converting it.
//! Wherever a program can run long, it checks the deadline.
//!
//! jaq's own value type, in the crate `jaq-json`, does not fit. It is a closed enum that owns its children, so each
//! query would first copy the whole tree. And its operators and filters cannot be interrupted or limited: one step
//! such as `"x" * 10000000000` allocates without bound, and a value can nest until dropping it overflows the stack.
//!
//! * `value`: the value type, its order and its serialization; `arithmetic`, `access`: its other operations
//! * `filters`: filters that jaq lacks or that need limits
//! * `program`: parses, compiles and runs programs; `methods`: `value.query(program)`
//! * `budget`: deadline, stack and size limits

mod access;
mod arithmetic;
mod budget;
mod filters;
pub(crate) mod methods;
mod program;
#[cfg(test)]
mod tests;
mod value;

use agencysh_runtime::{ErrorCode, NativeContext, NativeError, NativeResult};
use rhai::{Array, Dynamic};

/// Stack size of the query thread; deeper recursion is an error.
const STACK_BYTES: usize = 128 << 20;

/// Creates the error of a program that fails.
fn failed(reason: impl Into<String>) -> NativeError {
    NativeError::arango("query.failed", ErrorCode::BadParameter, reason)
}

/// Returns all results of a jq program on a value. Its steps count as operations of the run.
///
/// # Errors
/// Fails with `query.syntax`, `query.failed` or `limit.size`. Also fails if the run is stopped or a deadline passes.
pub(crate) fn query(run: &NativeContext, value: &Dynamic, program: &str) -> NativeResult<Array> {
    // Run the query on its own thread, because only there do we know how much stack is left.
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new()
            .name("query".to_owned())
            .stack_size(STACK_BYTES);
        let thread = thread.spawn_scoped(scope, || {
            budget::begin(&run.limits, &run.control);
            let results = program::run(value, program);
            run.control.count_memory();
            results
        });
        let thread = thread.map_err(|error| failed(error.to_string()))?;
        thread.join().unwrap_or_else(|_| Err(failed("the interpreter failed")))
    })
}
