//! `check::passes`, which turns any error into a recorded failure.

use agencysh_runtime::prelude::*;

use super::claims::attempt;
use crate::test::record_failure;

#[natives("check")]
pub(crate) mod natives {
    /// Checks that a function ends without an error, and records its error otherwise.
    ///
    /// `check::passes(action: function) -> boolean`
    ///
    /// `action` takes no arguments and may contain any assertions and waits. Returns whether it succeeded.
    /// Errors: outside of tests, those of `action`.
    ///
    /// ```rhai
    /// assert(check::passes(|| agency::current().leader()));
    /// ```
    fn passes(ctx: &Call, action: FnPtr) -> Result<bool> {
        let Err(error) = attempt(ctx, &action)? else {
            return Ok(true);
        };
        record_failure(ctx, error)?;
        Ok(false)
    }
}
