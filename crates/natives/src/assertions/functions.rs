//! The assertions. Each is a function of `assert` and of `check`; `conclude` does what differs between them.

use agencysh_runtime::prelude::*;

use super::claims::Claim;
use super::{Failure, Message, claims, conclude, is_check};

#[natives("assert")]
pub(crate) mod natives {
    /// Fails unless a condition is true.
    ///
    /// `assert::is_true(condition: boolean, message?: string) -> ()`
    ///
    /// A failure shows the operands of the comparisons in the condition. The short form, which throws, is the function
    /// `assert`. `message` is put before the text of the failure.
    /// Errors: `assert.is_true`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertTrue`.
    ///
    /// ```rhai
    /// assert::is_true(1 < 2);
    /// ```
    fn is_true(ctx: &Call, run: &Run, condition: Dynamic, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::condition(ctx, run, &condition, Claim::Positive))
    }

    /// Fails unless a condition is false.
    ///
    /// `assert::is_false(condition: boolean, message?: string) -> ()`
    ///
    /// A failure shows the operands of the comparisons in the condition. `message` is put before the text of the
    /// failure.
    /// Errors: `assert.is_false`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertFalse`.
    ///
    /// ```rhai
    /// assert::is_false(2 < 1);
    /// ```
    fn is_false(ctx: &Call, run: &Run, condition: Dynamic, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::condition(ctx, run, &condition, Claim::Negated))
    }

    /// Fails unless two values are equal; numbers are compared by value, maps and arrays by content.
    ///
    /// `assert::equal(actual: any, expected: any, message?: string) -> ()`
    ///
    /// A failure shows the paths at which they differ. `message` is put before the text of the failure.
    /// Errors: `assert.equal`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertEqual`.
    ///
    /// ```rhai
    /// assert::equal(#{ a: [1, 2] }, #{ a: [1, 2.0] });
    /// ```
    fn equal(ctx: &Call, actual: Dynamic, expected: Dynamic, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::equal(ctx, &actual, &expected)?)
    }

    /// Fails if two values are equal.
    ///
    /// `assert::not_equal(actual: any, unexpected: any, message?: string) -> ()`
    ///
    /// `message` is put before the text of the failure.
    /// Errors: `assert.not_equal`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertNotEqual`.
    ///
    /// ```rhai
    /// assert::not_equal(1, "1");
    /// ```
    fn not_equal(ctx: &Call, actual: Dynamic, unexpected: Dynamic, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::not_equal(ctx, &actual, &unexpected)?)
    }

    /// Fails unless a value is less than a limit.
    ///
    /// `assert::less(actual: any, limit: any, message?: string) -> ()`
    ///
    /// Numbers, strings and timestamps are compared as by `<`. `message` is put before the text of the failure.
    /// Errors: `assert.less`.
    ///
    /// ```rhai
    /// assert::less(1, 2);
    /// ```
    fn less(ctx: &Call, actual: Dynamic, limit: Dynamic, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::order(ctx, &actual, ["<", "less than"], &limit)?)
    }

    /// Fails unless a value is less than or equal to a limit.
    ///
    /// `assert::less_or_equal(actual: any, limit: any, message?: string) -> ()`
    ///
    /// Numbers, strings and timestamps are compared as by `<=`. `message` is put before the text of the failure.
    /// Errors: `assert.less_or_equal`.
    ///
    /// ```rhai
    /// assert::less_or_equal(2, 2);
    /// ```
    fn less_or_equal(ctx: &Call, actual: Dynamic, limit: Dynamic, message: Message) -> Result<Dynamic> {
        let failure = claims::order(ctx, &actual, ["<=", "less than or equal to"], &limit)?;
        conclude(ctx, message, failure)
    }

    /// Fails unless a value is greater than a limit.
    ///
    /// `assert::greater(actual: any, limit: any, message?: string) -> ()`
    ///
    /// Numbers, strings and timestamps are compared as by `>`. `message` is put before the text of the failure.
    /// Errors: `assert.greater`.
    ///
    /// ```rhai
    /// assert::greater(2.5, 2);
    /// ```
    fn greater(ctx: &Call, actual: Dynamic, limit: Dynamic, message: Message) -> Result<Dynamic> {
        let failure = claims::order(ctx, &actual, [">", "greater than"], &limit)?;
        conclude(ctx, message, failure)
    }

    /// Fails unless a value is greater than or equal to a limit.
    ///
    /// `assert::greater_or_equal(actual: any, limit: any, message?: string) -> ()`
    ///
    /// Numbers, strings and timestamps are compared as by `>=`. `message` is put before the text of the failure.
    /// Errors: `assert.greater_or_equal`.
    ///
    /// ```rhai
    /// assert::greater_or_equal("b", "a");
    /// ```
    fn greater_or_equal(ctx: &Call, actual: Dynamic, limit: Dynamic, message: Message) -> Result<Dynamic> {
        let failure = claims::order(ctx, &actual, [">=", "greater than or equal to"], &limit)?;
        conclude(ctx, message, failure)
    }

    /// Fails unless a number differs from the expected one by at most a tolerance.
    ///
    /// `assert::close(actual: number, expected: number, tolerance: number, message?: string) -> ()`
    ///
    /// `tolerance` is absolute. `message` is put before the text of the failure.
    /// Errors: `assert.close`; `argument.type`; `argument.invalid` for a negative tolerance.
    ///
    /// ```rhai
    /// assert::close(2.0 / 3.0, 0.667, 0.001);
    /// ```
    fn close(ctx: &Call, actual: Dynamic, expected: Dynamic, tolerance: Dynamic, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::close(&actual, &expected, &tolerance)?)
    }

    /// Fails unless an array has an element, or a string has a substring.
    ///
    /// `assert::contains(container: any, item: any, message?: string) -> ()`
    ///
    /// Elements are compared as by `assert::equal`. `message` is put before the text of the failure.
    /// Errors: `assert.contains`; `argument.type` if anything but a string is searched in a string.
    ///
    /// ```rhai
    /// assert::contains(["DB1", "DB2"], "DB2");
    /// ```
    fn contains(ctx: &Call, container: Dynamic, item: Dynamic, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::contains(ctx, &container, &item, Claim::Positive)?)
    }

    /// Fails if an array has an element, or a string has a substring.
    ///
    /// `assert::not_contains(container: any, item: any, message?: string) -> ()`
    ///
    /// Elements are compared as by `assert::equal`. `message` is put before the text of the failure.
    /// Errors: `assert.not_contains`, also if `container` is neither; `argument.type` if anything but a string is
    /// searched in a string.
    ///
    /// ```rhai
    /// assert::not_contains("all is well", "FAILED");
    /// ```
    fn not_contains(ctx: &Call, container: Dynamic, item: Dynamic, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::contains(ctx, &container, &item, Claim::Negated)?)
    }

    /// Fails unless a map has a key, whatever its value is.
    ///
    /// `assert::has_key(actual: map, key: string, message?: string) -> ()`
    ///
    /// A failure shows the keys that it has. `message` is put before the text of the failure.
    /// Errors: `assert.has_key`.
    ///
    /// ```rhai
    /// assert::has_key(#{ leader: () }, "leader");
    /// ```
    fn has_key(ctx: &Call, actual: Dynamic, key: &str, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::has_key(&actual, key, Claim::Positive))
    }

    /// Fails if a map has a key.
    ///
    /// `assert::has_no_key(actual: map, key: string, message?: string) -> ()`
    ///
    /// `message` is put before the text of the failure.
    /// Errors: `assert.has_no_key`, also if `actual` is not a map.
    ///
    /// ```rhai
    /// assert::has_no_key(#{ leader: "DB1" }, "error");
    /// ```
    fn has_no_key(ctx: &Call, actual: Dynamic, key: &str, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::has_key(&actual, key, Claim::Negated))
    }

    /// Fails unless an array, a map, a string or a blob has a length.
    ///
    /// `assert::has_length(actual: any, expected: integer, message?: string) -> ()`
    ///
    /// The length of a string is in characters. `message` is put before the text of the failure.
    /// Errors: `assert.has_length`.
    ///
    /// ```rhai
    /// assert::has_length(["DB1", "DB2"], 2);
    /// ```
    fn has_length(ctx: &Call, actual: Dynamic, expected: INT, message: Message) -> Result<Dynamic> {
        let holds = |length| INT::try_from(length) == Ok(expected);
        conclude(ctx, message, claims::length(&actual, holds, &expected.to_string()))
    }

    /// Fails unless an array, a map, a string or a blob is empty.
    ///
    /// `assert::is_empty(actual: any, message?: string) -> ()`
    ///
    /// `message` is put before the text of the failure.
    /// Errors: `assert.is_empty`.
    ///
    /// ```rhai
    /// assert::is_empty([1, 2].filter(|n| n > 2));
    /// ```
    fn is_empty(ctx: &Call, actual: Dynamic, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::length(&actual, |length| length == 0, "0"))
    }

    /// Fails if an array, a map, a string or a blob is empty.
    ///
    /// `assert::not_empty(actual: any, message?: string) -> ()`
    ///
    /// `message` is put before the text of the failure.
    /// Errors: `assert.not_empty`, also if `actual` has no length.
    ///
    /// ```rhai
    /// assert::not_empty([1, 2]);
    /// ```
    fn not_empty(ctx: &Call, actual: Dynamic, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::length(&actual, |length| length > 0, "at least 1"))
    }

    /// Fails unless a regular expression matches a part of a string.
    ///
    /// `assert::matches(actual: string, pattern: string, message?: string) -> ()`
    ///
    /// `pattern` is as for `test::is_found`. `message` is put before the text of the failure.
    /// Errors: `assert.matches`; `test.bad_pattern` for an invalid regular expression.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertMatch(pattern, actual)`.
    ///
    /// ```rhai
    /// assert::matches("PRMR-17", "^PRMR-[0-9]+$");
    /// ```
    fn matches(ctx: &Call, actual: Dynamic, pattern: &str, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::matches(&actual, pattern, Claim::Positive)?)
    }

    /// Fails if a regular expression matches a part of a string.
    ///
    /// `assert::not_matches(actual: string, pattern: string, message?: string) -> ()`
    ///
    /// `pattern` is as for `test::is_found`. `message` is put before the text of the failure.
    /// Errors: `assert.not_matches`, also if `actual` is not a string; `test.bad_pattern` for an invalid regular
    /// expression.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertNotMatch(pattern, actual)`.
    ///
    /// ```rhai
    /// assert::not_matches("PRMR-17", "^AGNT-");
    /// ```
    fn not_matches(ctx: &Call, actual: Dynamic, pattern: &str, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::matches(&actual, pattern, Claim::Negated)?)
    }

    /// Fails unless a value has a type.
    ///
    /// `assert::type_is(actual: any, expected: string, message?: string) -> ()`
    ///
    /// `expected` is a result of `type_of`: `string`, `i64`, `f64`, `bool`, `array`, `map`, `Fn`, `()`, … The objects
    /// and lists of `js` count as maps and arrays. `message` is put before the text of the failure.
    /// Errors: `assert.type_is`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertTypeOf(type, actual)`.
    ///
    /// ```rhai
    /// assert::type_is([1], "array");
    /// ```
    fn type_is(ctx: &Call, actual: Dynamic, expected: &str, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::has_type(ctx, &actual, expected, Claim::Positive))
    }

    /// Fails if a value has a type.
    ///
    /// `assert::type_is_not(actual: any, unexpected: string, message?: string) -> ()`
    ///
    /// `unexpected` is as for `assert::type_is`. `message` is put before the text of the failure.
    /// Errors: `assert.type_is_not`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertNotTypeOf(type, actual)`.
    ///
    /// ```rhai
    /// assert::type_is_not("1", "i64");
    /// ```
    fn type_is_not(ctx: &Call, actual: Dynamic, unexpected: &str, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::has_type(ctx, &actual, unexpected, Claim::Negated))
    }

    /// Fails unless a value is `()`.
    ///
    /// `assert::is_unit(actual: any, message?: string) -> ()`
    ///
    /// `js::NULL` counts as `()`. `message` is put before the text of the failure.
    /// Errors: `assert.is_unit`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertNull`, `assertUndefined`.
    ///
    /// ```rhai
    /// assert::is_unit(agency::current().get("no/such/path"));
    /// ```
    fn is_unit(ctx: &Call, actual: Dynamic, message: Message) -> Result<Dynamic> {
        conclude(ctx, message, claims::about(&actual, actual.is_unit(), "is not ()"))
    }

    /// Fails if a value is `()`.
    ///
    /// `assert::not_unit(actual: any, message?: string) -> ()`
    ///
    /// `js::NULL` counts as `()`. `message` is put before the text of the failure.
    /// Errors: `assert.not_unit`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertNotNull`, `assertNotUndefined`.
    ///
    /// ```rhai
    /// assert::not_unit(#{ leader: "DB1" }.leader);
    /// ```
    fn not_unit(ctx: &Call, actual: Dynamic, message: Message) -> Result<Dynamic> {
        let failure = actual.is_unit().then(|| Failure::new("there is no value"));
        conclude(ctx, message, failure)
    }

    /// Fails unless a value is the float NaN.
    ///
    /// `assert::is_nan(actual: any, message?: string) -> ()`
    ///
    /// `message` is put before the text of the failure.
    /// Errors: `assert.is_nan`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertNaN`.
    ///
    /// ```rhai
    /// assert::is_nan(0.0 / 0.0);
    /// ```
    fn is_nan(ctx: &Call, actual: Dynamic, message: Message) -> Result<Dynamic> {
        let failure = claims::about(&actual, claims::is_nan(&actual), "is not NaN");
        conclude(ctx, message, failure)
    }

    /// Fails if a value is the float NaN.
    ///
    /// `assert::not_nan(actual: any, message?: string) -> ()`
    ///
    /// `message` is put before the text of the failure.
    /// Errors: `assert.not_nan`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertNotNaN`.
    ///
    /// ```rhai
    /// assert::not_nan(1.5);
    /// ```
    fn not_nan(ctx: &Call, actual: Dynamic, message: Message) -> Result<Dynamic> {
        let failure = claims::is_nan(&actual).then(|| Failure::new("the value is NaN"));
        conclude(ctx, message, failure)
    }

    /// Fails unless a function throws.
    ///
    /// `assert::throws(action: function, kind?: string) -> map`
    ///
    /// `action` is called without arguments. `kind` is the expected error kind, such as `fs.not_found`. In the
    /// namespace `assert` it returns the error, as `errors::normalize` has it.
    /// Errors: `assert.throws`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.assertException`.
    ///
    /// ```rhai
    /// assert::throws(|| fs::read("/no/such/file"), "fs.not_found");
    /// ```
    fn throws(ctx: &Call, action: Dynamic, kind: Option<Dynamic>) -> Result<Dynamic> {
        let kind = kind.filter(|kind| !kind.is_unit()).map(|kind| kind.to_string());
        match claims::throws(ctx, &action, kind.as_deref())? {
            Ok(error) if !is_check(ctx) => Ok(error.into()),
            outcome => conclude(ctx, None, outcome.err()),
        }
    }

    /// Fails with a message.
    ///
    /// `assert::fail(message: string) -> never`
    ///
    /// Errors: `assert.fail`.
    /// arangosh equivalent: `jsunity.jsUnity.assertions.fail`.
    ///
    /// ```rhai
    /// assert::throws(|| assert::fail("no leader"), "assert.fail");
    /// ```
    fn fail(ctx: &Call, message: &str) -> Result<Dynamic> {
        conclude(ctx, None, Some(Failure::new(message)))
    }
}
