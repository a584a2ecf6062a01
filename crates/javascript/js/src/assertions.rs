//! jsunity's assertions. They compare exactly as the originals do, so a test that passes in arangosh passes here.
//!
//! These assertions and chai's report differences in the same way as the `assert` namespace.

use std::collections::HashMap;

use agencysh_macros::natives;
use agencysh_runtime::difference::{Differences, LONG_VALUE_CHARS, abbreviated, brief};
use agencysh_runtime::masked;
use agencysh_runtime::read_secrets::without_strings;
use agencysh_runtime::rewrite::is_assertion_secret;
use rhai::{Array, Dynamic, EvalAltResult};

use crate::collections::collection::own_entries;
use crate::functions::function::call;
use crate::objects::class::is_instance;
use crate::objects::handles::handle_in;
use crate::objects::methods::call_method;
use crate::objects::object::JsObject;
use crate::values::coercion::{to_number, to_string, truthy, type_of};
use crate::values::convert::{is_function, printable, to_js};
use crate::values::deep::is_equal;
use crate::values::equality::is_strictly_equal;
use crate::values::null::is_null;
use crate::{Call, Optional, Result, error, run_of};

/// Maximum depth of the values that are compared.
const MAX_DEPTH: usize = 500;

/// The string that `assertEqual` compares: the sorted keys and the values at all depths, separated by `#`.
///
/// For example, both `{ b: [7], a: 1 }` and `{ a: "1", b: { 0: 7 } }` give `a#1#b#0#7`. An object that occurs again is
/// written as `&` and its serial number, which also ends cycles.
#[derive(Default)]
struct FlatText {
    text: String,
    /// The objects visited so far and their serial numbers, by object id. Holding them prevents reuse of an id.
    visited: HashMap<usize, (usize, JsObject)>,
}

impl FlatText {
    fn of(ctx: &Call, value: &Dynamic) -> Result<String> {
        let mut flat = Self::default();
        flat.add(ctx, value, 0)?;
        Ok(flat.text)
    }

    fn add(&mut self, ctx: &Call, value: &Dynamic, depth: usize) -> Result<()> {
        // A wrapper has no keys, so all would be equal.
        if let Some(handle) = handle_in(value) {
            return self.add(ctx, &handle, depth);
        }
        let Some(object) = JsObject::of(value) else {
            // A function is an object without keys.
            if !is_function(value) {
                self.text.push_str(&to_string(ctx, value)?);
            }
            return Ok(());
        };

        if let Some((number, _)) = self.visited.get(&object.id()) {
            self.text.push_str(&format!("&{number}"));
            return Ok(());
        }
        if depth > MAX_DEPTH {
            return Err(error::range_error(ctx, "the value is nested too deeply to be compared"));
        }
        self.visited.insert(object.id(), (self.visited.len(), object));

        let mut entries = own_entries(ctx, value)?;
        entries.sort_by(|(a, _), (b, _)| a.as_str().cmp(b.as_str()));
        for (index, (key, member)) in entries.iter().enumerate() {
            if index > 0 {
                self.text.push('#');
            }
            self.text.push_str(key);
            self.text.push('#');
            self.add(ctx, member, depth + 1)?;
        }

        Ok(())
    }
}

fn is_flatly_equal(ctx: &Call, a: &Dynamic, b: &Dynamic) -> Result<bool> {
    Ok(has_same_primitives(a, b) || FlatText::of(ctx, a)? == FlatText::of(ctx, b)?)
}

/// Returns whether two values are the same primitive, or plain arrays of the same primitives.
///
/// This fast path saves most assertions from building a [`FlatText`].
fn has_same_primitives(a: &Dynamic, b: &Dynamic) -> bool {
    let is_same = |a: &Dynamic, b: &Dynamic| !a.is_variant() && is_strictly_equal(a, b);
    match plain_elements(a).zip(plain_elements(b)) {
        Some((a, b)) => a.len() == b.len() && a.iter().zip(&b).all(|(a, b)| is_same(a, b)),
        None => is_same(a, b),
    }
}

/// Returns the elements of an array that has neither holes nor other properties.
fn plain_elements(value: &Dynamic) -> Option<Vec<Dynamic>> {
    let array = JsObject::of(value)?;
    if array.has_own_keys() || array.has_holes() {
        return None;
    }
    array.elements()
}

fn is_match(ctx: &Call, pattern: &Dynamic, text: &Dynamic) -> Result<bool> {
    Ok(truthy(&call_method(ctx, pattern, "test", std::slice::from_ref(text))?))
}

fn has_type(name: &Dynamic, value: &Dynamic) -> bool {
    is_strictly_equal(name, &type_of(value).into())
}

/// Formats a value that is shown on a line of its own.
fn shown(value: &Dynamic) -> String {
    abbreviated(&printable(value.clone()), LONG_VALUE_CHARS)
}

/// Formats a value briefly, so that two fit on one line.
fn shown_briefly(value: &Dynamic) -> String {
    brief(&printable(value.clone()))
}

/// Returns a value for the report of a failure, without its strings if an operand has a secret's name in it.
fn reported(ctx: &Call, value: Dynamic) -> Result {
    if !is_assertion_secret(&*run_of(ctx)?) {
        return Ok(value);
    }
    Ok(without_strings(&value).map_or(value, to_js))
}

/// Appends the paths at which two values differ to the message of a failed assertion.
fn with_differences(
    headline: &str,
    [actual, expected]: [&Dynamic; 2],
    mut is_equal: impl FnMut(&Dynamic, &Dynamic) -> bool,
) -> String {
    Differences::between(actual, expected, &mut is_equal).below(headline)
}

/// Builds the error of the assertion `name`, with the same kind and `values` keys as in the `assert` namespace.
fn failure(
    ctx: &Call,
    name: &str,
    message: Optional,
    problem: &str,
    values: &[(&str, &Dynamic)],
) -> Box<EvalAltResult> {
    let text = match message.filter(truthy).map(to_js) {
        None => problem.to_owned(),
        Some(message) if message.is_string() => format!("{message}: {problem}"),
        Some(message) => format!("{}: {problem}", masked(&printable(message))),
    };

    let failure = error::create(ctx, "Error", &text);
    failure.insert("kind", format!("assert.{name}").into());
    for (key, value) in values {
        failure.insert(*key, Dynamic::clone(value));
    }
    error::throw(ctx, failure)
}

/// Throws `assert.<name>` unless `holds` accepts the value. The error reads `<actual> <problem>`, as in "0 is not
/// true". An omitted value is `undefined`.
fn check(
    ctx: &Call,
    name: &str,
    problem: &str,
    [actual, message]: [Optional; 2],
    holds: impl Fn(&Dynamic) -> Result<bool>,
) -> Result<()> {
    let actual = to_js(actual.unwrap_or_default());
    if holds(&actual)? {
        return Ok(());
    }

    let actual = reported(ctx, actual)?;
    let problem = format!("{} {problem}", shown(&actual));
    Err(failure(ctx, name, message, &problem, &[("actual", &actual)]))
}

/// Throws `assert.<name>` unless `holds(expected, actual)`. The error reads `<actual> <problem> <expected>`; for the
/// two assertions of equality, the paths at which the values differ follow.
fn compare(
    ctx: &Call,
    name: &str,
    problem: &str,
    [expected, actual, message]: [Optional; 3],
    holds: impl Fn(&Dynamic, &Dynamic) -> Result<bool>,
) -> Result<()> {
    let [expected, actual] = [expected, actual].map(|value| to_js(value.unwrap_or_default()));
    if holds(&expected, &actual)? {
        return Ok(());
    }

    let expected = reported(ctx, expected)?;
    let actual = reported(ctx, actual)?;
    let headline = format!("{} {problem} {}", shown_briefly(&actual), shown_briefly(&expected));
    let problem = match name {
        "equal" => with_differences(&headline, [&actual, &expected], |a, b| {
            is_flatly_equal(ctx, a, b).unwrap_or(false)
        }),
        "identical" => with_differences(&headline, [&actual, &expected], is_equal),
        _ => headline,
    };

    Err(failure(
        ctx,
        name,
        message,
        &problem,
        &[("actual", &actual), ("expected", &expected)],
    ))
}

#[natives("js")]
pub mod natives {
    /// Throws unless two values have the same keys and values when compared as strings.
    ///
    /// `js::assert_equal(expected?: any, actual?: any, message?: any) -> ()`
    ///
    /// As in jsunity, neither types nor nesting count: 1 equals "1", and an empty list equals an empty object.
    /// `js::is_equal` is exact.
    /// Errors: `assert.equal` with both values, after `message`.
    /// arangosh equivalent: `assertEqual(expected, actual, message)`.
    ///
    /// ```rhai
    /// js::assert_equal(#{ shards: 3 }, #{ shards: "3" });
    /// ```
    fn assert_equal(ctx: &Call, expected: Optional, actual: Optional, message: Optional) -> Result<()> {
        compare(
            ctx,
            "equal",
            "is not the expected",
            [expected, actual, message],
            |a, b| is_flatly_equal(ctx, a, b),
        )
    }

    /// Throws if two values are equal, as `js::assert_equal` compares them.
    ///
    /// `js::assert_not_equal(expected?: any, actual?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.not_equal` with both values, after `message`.
    /// arangosh equivalent: `assertNotEqual(expected, actual, message)`.
    ///
    /// ```rhai
    /// js::assert_not_equal(js::NULL, ());
    /// ```
    fn assert_not_equal(ctx: &Call, expected: Optional, actual: Optional, message: Optional) -> Result<()> {
        compare(ctx, "not_equal", "is equal to", [expected, actual, message], |a, b| {
            Ok(!is_flatly_equal(ctx, a, b)?)
        })
    }

    /// Throws unless two values are strictly equal.
    ///
    /// `js::assert_identical(expected?: any, actual?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.identical` with both values, after `message`.
    /// arangosh equivalent: `assertIdentical(expected, actual, message)`.
    ///
    /// ```rhai
    /// js::assert_identical(2, 1 + 1);
    /// ```
    fn assert_identical(ctx: &Call, expected: Optional, actual: Optional, message: Optional) -> Result<()> {
        compare(
            ctx,
            "identical",
            "is not identical to",
            [expected, actual, message],
            |a, b| Ok(is_strictly_equal(a, b)),
        )
    }

    /// Throws if two values are strictly equal.
    ///
    /// `js::assert_not_identical(expected?: any, actual?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.not_identical` with both values, after `message`.
    /// arangosh equivalent: `assertNotIdentical(expected, actual, message)`.
    ///
    /// ```rhai
    /// js::assert_not_identical(1, "1");
    /// ```
    fn assert_not_identical(ctx: &Call, expected: Optional, actual: Optional, message: Optional) -> Result<()> {
        compare(
            ctx,
            "not_identical",
            "is identical to",
            [expected, actual, message],
            |a, b| Ok(!is_strictly_equal(a, b)),
        )
    }

    /// Throws unless a value is truthy.
    ///
    /// `js::assert_true(value?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.true` with the value, after `message`.
    /// arangosh equivalent: `assertTrue(value, message)`.
    ///
    /// ```rhai
    /// js::assert_true("leader");
    /// ```
    fn assert_true(ctx: &Call, actual: Optional, message: Optional) -> Result<()> {
        check(ctx, "true", "is not true", [actual, message], |value| Ok(truthy(value)))
    }

    /// Throws if a value is truthy.
    ///
    /// `js::assert_false(value?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.false` with the value, after `message`.
    /// arangosh equivalent: `assertFalse(value, message)`.
    ///
    /// ```rhai
    /// js::assert_false(0);
    /// ```
    fn assert_false(ctx: &Call, actual: Optional, message: Optional) -> Result<()> {
        check(ctx, "false", "is not false", [actual, message], |value| {
            Ok(!truthy(value))
        })
    }

    /// Throws unless a value is `js::NULL`.
    ///
    /// `js::assert_null(value?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.null` with the value, after `message`.
    /// arangosh equivalent: `assertNull(value, message)`.
    ///
    /// ```rhai
    /// js::assert_null(js::parse("null"));
    /// ```
    fn assert_null(ctx: &Call, actual: Optional, message: Optional) -> Result<()> {
        check(ctx, "null", "is not null", [actual, message], |value| {
            Ok(is_null(value))
        })
    }

    /// Throws if a value is `js::NULL`.
    ///
    /// `js::assert_not_null(value?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.not_null` with the value, after `message`.
    /// arangosh equivalent: `assertNotNull(value, message)`.
    ///
    /// ```rhai
    /// js::assert_not_null(());
    /// ```
    fn assert_not_null(ctx: &Call, actual: Optional, message: Optional) -> Result<()> {
        check(ctx, "not_null", "was not expected", [actual, message], |value| {
            Ok(!is_null(value))
        })
    }

    /// Throws unless a value is `()`.
    ///
    /// `js::assert_undefined(value?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.undefined` with the value, after `message`.
    /// arangosh equivalent: `assertUndefined(value, message)`.
    ///
    /// ```rhai
    /// js::assert_undefined(js::object().missing);
    /// ```
    fn assert_undefined(ctx: &Call, actual: Optional, message: Optional) -> Result<()> {
        check(ctx, "undefined", "is not undefined", [actual, message], |value| {
            Ok(value.is_unit())
        })
    }

    /// Throws if a value is `()`.
    ///
    /// `js::assert_not_undefined(value?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.not_undefined` with the value, after `message`.
    /// arangosh equivalent: `assertNotUndefined(value, message)`.
    ///
    /// ```rhai
    /// js::assert_not_undefined(js::NULL);
    /// ```
    fn assert_not_undefined(ctx: &Call, actual: Optional, message: Optional) -> Result<()> {
        check(ctx, "not_undefined", "was not expected", [actual, message], |value| {
            Ok(!value.is_unit())
        })
    }

    /// Throws unless the conversion of a value to a number gives NaN.
    ///
    /// `js::assert_nan(value?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.nan` with the value, after `message`.
    /// arangosh equivalent: `assertNaN(value, message)`.
    ///
    /// ```rhai
    /// js::assert_nan("many");
    /// ```
    fn assert_nan(ctx: &Call, actual: Optional, message: Optional) -> Result<()> {
        check(ctx, "nan", "is not NaN", [actual, message], |value| {
            Ok(to_number(ctx, value)?.is_nan())
        })
    }

    /// Throws if the conversion of a value to a number gives NaN.
    ///
    /// `js::assert_not_nan(value?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.not_nan` with the value, after `message`.
    /// arangosh equivalent: `assertNotNaN(value, message)`.
    ///
    /// ```rhai
    /// js::assert_not_nan("3");
    /// ```
    fn assert_not_nan(ctx: &Call, actual: Optional, message: Optional) -> Result<()> {
        check(ctx, "not_nan", "is not a number", [actual, message], |value| {
            Ok(!to_number(ctx, value)?.is_nan())
        })
    }

    /// Throws unless a string matches a regular expression.
    ///
    /// `js::assert_match(pattern?: any, text?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.match` with both values, after `message`.
    /// arangosh equivalent: `assertMatch(pattern, text, message)`.
    ///
    /// ```rhai
    /// js::assert_match(js::regex("^a"), "abc");
    /// ```
    fn assert_match(ctx: &Call, expected: Optional, actual: Optional, message: Optional) -> Result<()> {
        compare(
            ctx,
            "match",
            "does not match",
            [expected, actual, message],
            |pattern, text| is_match(ctx, pattern, text),
        )
    }

    /// Throws if a string matches a regular expression.
    ///
    /// `js::assert_not_match(pattern?: any, text?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.not_match` with both values, after `message`.
    /// arangosh equivalent: `assertNotMatch(pattern, text, message)`.
    ///
    /// ```rhai
    /// js::assert_not_match(js::regex("^b"), "abc");
    /// ```
    fn assert_not_match(ctx: &Call, expected: Optional, actual: Optional, message: Optional) -> Result<()> {
        compare(
            ctx,
            "not_match",
            "matches",
            [expected, actual, message],
            |pattern, text| Ok(!is_match(ctx, pattern, text)?),
        )
    }

    /// Throws unless a value has the given type.
    ///
    /// `js::assert_type_of(type?: any, value?: any, message?: any) -> ()`
    ///
    /// `type` as returned by `js::typeof`.
    /// Errors: `assert.type_of` with both values, after `message`.
    /// arangosh equivalent: `assertTypeOf(type, value, message)`.
    ///
    /// ```rhai
    /// js::assert_type_of("string", "abc");
    /// ```
    fn assert_type_of(ctx: &Call, expected: Optional, actual: Optional, message: Optional) -> Result<()> {
        compare(
            ctx,
            "type_of",
            "is not of type",
            [expected, actual, message],
            |name, value| Ok(has_type(name, value)),
        )
    }

    /// Throws if a value has the given type.
    ///
    /// `js::assert_not_type_of(type?: any, value?: any, message?: any) -> ()`
    ///
    /// `type` as returned by `js::typeof`.
    /// Errors: `assert.not_type_of` with both values, after `message`.
    /// arangosh equivalent: `assertNotTypeOf(type, value, message)`.
    ///
    /// ```rhai
    /// js::assert_not_type_of("number", "1");
    /// ```
    fn assert_not_type_of(ctx: &Call, expected: Optional, actual: Optional, message: Optional) -> Result<()> {
        compare(
            ctx,
            "not_type_of",
            "is of type",
            [expected, actual, message],
            |name, value| Ok(!has_type(name, value)),
        )
    }

    /// Throws unless a value is an instance of the given class.
    ///
    /// `js::assert_instance_of(class?: any, value?: any, message?: any) -> ()`
    ///
    /// `class` as for `js::instance_of`.
    /// Errors: `assert.instance_of` with both values, after `message`.
    /// arangosh equivalent: `assertInstanceOf(class, value, message)`.
    ///
    /// ```rhai
    /// js::assert_instance_of("Error", js::error("x"));
    /// ```
    fn assert_instance_of(ctx: &Call, expected: Optional, actual: Optional, message: Optional) -> Result<()> {
        compare(
            ctx,
            "instance_of",
            "is no instance of",
            [expected, actual, message],
            |class, value| is_instance(ctx, value, class),
        )
    }

    /// Throws if a value is an instance of the given class.
    ///
    /// `js::assert_not_instance_of(class?: any, value?: any, message?: any) -> ()`
    ///
    /// `class` as for `js::instance_of`.
    /// Errors: `assert.not_instance_of` with both values, after `message`.
    /// arangosh equivalent: `assertNotInstanceOf(class, value, message)`.
    ///
    /// ```rhai
    /// js::assert_not_instance_of("Array", #{});
    /// ```
    fn assert_not_instance_of(ctx: &Call, expected: Optional, actual: Optional, message: Optional) -> Result<()> {
        compare(
            ctx,
            "not_instance_of",
            "is an instance of",
            [expected, actual, message],
            |class, value| Ok(!is_instance(ctx, value, class)?),
        )
    }

    /// Throws unless a function throws.
    ///
    /// `js::assert_exception(action?: any, message?: any) -> ()`
    ///
    /// Errors: `assert.exception` if `action` returns normally or is not a function.
    /// arangosh equivalent: `assertException(action, message)`.
    ///
    /// ```rhai
    /// js::assert_exception(|| { throw js::error("x"); });
    /// ```
    fn assert_exception(ctx: &Call, action: Optional, message: Optional) -> Result<()> {
        let outcome = action
            .filter(is_function)
            .map(|action| call(ctx, &action, None, Vec::new()));
        match outcome {
            // An error that ends the run, such as a timeout, does not count as a thrown exception.
            Some(Err(problem)) if !crate::error::can_catch(&problem) => Err(problem),
            Some(Err(_)) => Ok(()),
            _ => Err(failure(ctx, "exception", message, "nothing was thrown", &[])),
        }
    }

    /// Returns the message for a failed chai assertion, with abbreviated values.
    ///
    /// `js::expectation_text(subject: any, claim: string, operands: array) -> string`
    ///
    /// The claims "to equal" and "to deeply equal" get a line for each path at which the subject differs from the
    /// operand.
    ///
    /// ```rhai
    /// assert::equal(js::expectation_text(3, "to be above", [5]), "expected 3 to be above 5");
    /// ```
    fn expectation_text(ctx: &Call, subject: Dynamic, claim: Dynamic, operands: Dynamic) -> Result {
        let claim = to_string(ctx, &claim)?;
        let subject = reported(ctx, subject)?;
        let operands = own_entries(ctx, &to_js(operands))?.into_iter();
        let operands: Array = operands.map(|(_, value)| reported(ctx, value)).collect::<Result<_>>()?;

        let mut words = vec!["expected".to_owned(), brief(&subject), claim.to_string()];
        words.extend(operands.iter().map(brief));
        let text = match (claim.as_str(), &operands[..]) {
            ("to equal" | "to deeply equal", [expected]) => {
                with_differences(&words.join(" "), [&subject, expected], is_equal)
            }
            _ => words.join(" "),
        };
        Ok(text.into())
    }

    /// Throws an error.
    ///
    /// `js::fail(message?: any) -> never`
    ///
    /// Errors: `assert.fail` always.
    /// arangosh equivalent: `fail(message)`.
    ///
    /// ```rhai
    /// js::assert_exception(|| js::fail("no leader"));
    /// ```
    fn fail(ctx: &Call, message: Optional) -> Result<()> {
        let message = message.filter(truthy).unwrap_or_else(|| "fail() was called".into());
        Err(failure(ctx, "fail", None, &to_string(ctx, &message)?, &[]))
    }
}
