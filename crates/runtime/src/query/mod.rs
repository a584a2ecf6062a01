//! jq programs on script values, interpreted by jaq.
//!
//! Programs work on the values of the agency, so that a tree needs no conversion. Wherever a program can run long, it
//! checks the deadline.
//!
//! * `value`: the value type, its order and its serialization; `arithmetic`, `access`: its other operations
//! * `filters`: filters that jaq lacks or that need limits
//! * `program`: parses, compiles and runs programs
//! * `budget`: deadline, stack and size limits

mod access;
mod arithmetic;
mod budget;
mod filters;
mod program;
#[cfg(test)]
mod tests;
mod value;

use rhai::{Array, Dynamic};

use crate::{NativeContext, NativeError, NativeResult};

/// Stack size of the query thread; deeper recursion is an error.
const STACK_BYTES: usize = 128 << 20;

/// Creates the error of a program that fails.
fn failed(reason: impl Into<String>) -> NativeError {
    NativeError::arango("query.failed", 10, reason)
}

/// Returns all results of a jq program on a value. Its steps count as operations of the run.
///
/// # Errors
/// `query.syntax`, `query.failed`, `limit.size`; the run or its script has to end.
pub fn query(run: &NativeContext, value: &Dynamic, program: &str) -> NativeResult<Array> {
    // only on its own thread the remaining stack is known
    std::thread::scope(|scope| {
        let thread = std::thread::Builder::new()
            .name("query".to_owned())
            .stack_size(STACK_BYTES);
        let thread = thread.spawn_scoped(scope, || {
            budget::begin(&run.limits, &run.deadline);
            let results = program::run(value, program);
            run.deadline.count_memory();
            results
        });
        let thread = thread.map_err(|error| failed(error.to_string()))?;
        thread.join().unwrap_or_else(|_| Err(failed("the interpreter failed")))
    })
}
