//! The assertions, as scripts call them.

use agencysh_runtime::failures::Failures;
use agencysh_runtime::prelude::*;

use super::{FailedClaim, Message, claims, conclude, is_called_by_user};
use crate::errors::attempt::attempt;
use crate::errors::unused_function;
use crate::testing::test::record_failure;

#[natives("assert")]
pub(crate) mod natives {
    /// Fails unless two values are equal; numbers are compared by value, maps and arrays by content.
    ///
    /// `assert::equal(actual: any, expected: any, message?: string) -> ()`
    ///
    /// A failure shows the paths at which they differ. `message` is prepended to the failure message. For any other
    /// comparison, write `assert(condition, message?)`: a failed `assert(a < b)` shows both operands.
    /// Two missing values are equal only if `()` is written in the call; otherwise compare `[a]` with `[b]`.
    /// Errors: `assert.equal`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertEqual`.
    ///
    /// ```rhai
    /// assert::equal(#{ a: [1, 2] }, #{ a: [1, 2.0] });
    /// ```
    fn equal(ctx: &Call, actual: Dynamic, expected: Dynamic, message: Message) -> Result<()> {
        conclude(ctx, message, claims::equal(ctx, &actual, &expected)?)
    }

    /// Fails if two values have the same content, even if they are different lists or objects of `js`.
    ///
    /// `assert::not_equal(actual: any, other: any, message?: string) -> ()`
    ///
    /// Values are compared as by `assert::equal`. It also fails if they differ only as `17` does from `"17"`.
    /// Errors: `assert.not_equal`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertNotEqual`.
    ///
    /// ```rhai
    /// assert::not_equal(["A", "B"], ["B", "A"]);
    /// ```
    fn not_equal(ctx: &Call, actual: Dynamic, other: Dynamic, message: Message) -> Result<()> {
        conclude(ctx, message, claims::not_equal(ctx, &actual, &other)?)
    }

    /// Fails unless a number differs from the expected one by at most a tolerance.
    ///
    /// `assert::close(actual: number, expected: number, tolerance: number, message?: string) -> ()`
    ///
    /// `tolerance` is absolute. `message` is prepended to the failure message.
    /// Errors: `assert.close`; `argument.type`; `argument.invalid` for a negative tolerance.
    ///
    /// ```rhai
    /// assert::close(2.0 / 3.0, 0.667, 0.001);
    /// ```
    fn close(ctx: &Call, actual: Dynamic, expected: Dynamic, tolerance: Dynamic, message: Message) -> Result<()> {
        conclude(ctx, message, claims::close(&actual, &expected, &tolerance)?)
    }

    /// Fails unless an array has an element, a map has a key, or a string has a substring.
    ///
    /// `assert::contains(container: any, item: any, message?: string) -> ()`
    ///
    /// Elements are compared as by `assert::equal`. `message` is prepended to the failure message.
    /// Errors: `assert.contains`; `argument.type` if anything but a string is searched in a map or a string.
    ///
    /// ```rhai
    /// assert::contains(["DB1", "DB2"], "DB2");
    /// ```
    fn contains(ctx: &Call, container: Dynamic, item: Dynamic, message: Message) -> Result<()> {
        conclude(ctx, message, claims::contains(ctx, &container, &item)?)
    }

    /// Fails unless a regular expression matches a part of a string.
    ///
    /// `assert::matches(actual: string, pattern: string, message?: string) -> ()`
    ///
    /// `pattern` is as for `regex::is_match`. `message` is prepended to the failure message.
    /// Errors: `assert.matches`; `regex.syntax` for an invalid regular expression.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertMatch(pattern, actual)`.
    ///
    /// ```rhai
    /// assert::matches("PRMR-17", "^PRMR-[0-9]+$");
    /// ```
    fn matches(ctx: &Call, run: &Run, actual: Dynamic, pattern: &str, message: Message) -> Result<()> {
        conclude(ctx, message, claims::matches(run, &actual, pattern)?)
    }

    /// Fails unless a function throws.
    ///
    /// `assert::throws(action: function, kind?: string) -> map`
    ///
    /// `action` is called without arguments. `kind` is the expected error kind, such as `fs.not_found`. Returns the
    /// error, in the form that `errors::normalize` returns. A failed assertion, or a mistake such as an unknown
    /// function or option or an argument of the wrong type, is accepted only if `kind` names it.
    /// Errors: `assert.throws`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertException`.
    ///
    /// ```rhai
    /// assert::throws(|| fs::read("/no/such/file"), "fs.not_found");
    /// ```
    fn throws(ctx: &Call, run: &Run, action: Dynamic, kind: Option<Dynamic>) -> Result<Dynamic> {
        let kind = kind.filter(|kind| !kind.is_unit()).map(|kind| kind.to_string());
        claims::throws(ctx, run, &action, kind.as_deref())?.map_err(|failure| failure.into_error("throws", None))
    }

    /// Fails with a message.
    ///
    /// `assert::fail(message: string) -> never`
    ///
    /// The test or script fails even if it catches the error, except by an `assert::throws` or a wait that names its
    /// kind.
    /// Errors: `assert.fail`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.fail`.
    ///
    /// ```rhai
    /// assert::throws(|| assert::fail("no leader"), "assert.fail");
    /// ```
    fn fail(ctx: &Call, run: &Run, message: &str) -> Result<()> {
        let error = FailedClaim::new(message).into_error("fail", None);
        if !is_called_by_user(ctx, run) {
            return Err(error);
        }
        Err(run
            .extension::<Failures>()
            .record_even_if_caught(run, error, ctx.call_source(), ctx.call_position()))
    }

    /// Calls a function, and records its error as a failure of the running test, which continues.
    ///
    /// `assert::soft(action: function) -> boolean`
    ///
    /// `action` takes no arguments and may contain any assertions and waits. It also fails by returning `false`.
    /// Returns whether it succeeded.
    /// Errors: `test.unused_predicate` if `action` returns a function; outside of tests, those of `action`, and
    /// `assert.soft`.
    ///
    /// ```rhai
    /// for key in ["Plan", "Current", "Target"] {
    ///     assert::soft(|| assert(agency::exists(key), key));
    /// }
    /// ```
    fn soft(ctx: &Call, run: &Run, action: FnPtr) -> Result<bool> {
        let failures = run.extension::<Failures>();
        let recorded_before = failures.count();

        let error = match attempt(ctx, &action)? {
            Ok(result) if result.as_bool() == Ok(false) => {
                // The action may end with a soft check of its own, whose failure must not count twice.
                if failures.count() > recorded_before {
                    return Ok(false);
                }
                let text = "the check returned false\n  write assert(…) in it to see the operands";
                FailedClaim::new(text).into_error("soft", None).to_map().into()
            }
            Ok(result) => return unused_function::checked("the check", result).map(|_| true),
            Err(thrown) => thrown.into_value(),
        };
        record_failure(ctx, error)?;
        Ok(false)
    }
}
