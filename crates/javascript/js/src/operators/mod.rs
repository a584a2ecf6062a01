//! JavaScript's operators for values of any type.
//!
//! * this file: arithmetic, comparisons, logical operators and conversions
//! * `append`: `+=` that extends a string without copying it
//! * [`bitwise`]: the bitwise operators and shifts, on 32-bit integers

pub(crate) mod append;
pub mod bitwise;

use std::cmp::Ordering;

use agencysh_macros::natives;
use agencysh_runtime::to_plain;
use rhai::{Dynamic, INT, ImmutableString};

use crate::builtins::date;
use crate::objects::handles;
use crate::operators::append::{Sum, check_not_rhai_data};
use crate::values::coercion::{self, as_number, to_number, to_primitive, to_string};
use crate::values::convert::{from_data, from_number, to_js};
use crate::values::equality::{compare, is_loosely_equal, is_strictly_equal};
use crate::{Call, JsObject, Result};

type OperatorFn = fn(&Call, &Dynamic, &Dynamic) -> Result;

/// Operators that Rhai applies to objects, such as dates.
pub(crate) const OPERATORS: [(&str, OperatorFn); 9] = [
    ("+", crate::collections::rhai_collections::add),
    ("-", |ctx, a, b| calculate(ctx, a, b, |a, b| a - b)),
    ("*", |ctx, a, b| calculate(ctx, a, b, |a, b| a * b)),
    ("/", |ctx, a, b| calculate(ctx, a, b, |a, b| a / b)),
    ("%", |ctx, a, b| calculate(ctx, a, b, |a, b| a % b)),
    ("<", |ctx, a, b| has_order(ctx, a, b, Ordering::is_lt)),
    (">", |ctx, a, b| has_order(ctx, a, b, Ordering::is_gt)),
    ("<=", |ctx, a, b| has_order(ctx, a, b, Ordering::is_le)),
    (">=", |ctx, a, b| has_order(ctx, a, b, Ordering::is_ge)),
];

/// A comparison; false if an operand is NaN.
fn has_order(ctx: &Call, a: &Dynamic, b: &Dynamic, is_wanted: fn(Ordering) -> bool) -> Result {
    Ok(compare(ctx, a, b)?.is_some_and(is_wanted).into())
}

/// Converts an operand of `+`. A date becomes a string here, and a number for all other operators.
pub(crate) fn to_summand(ctx: &Call, value: &Dynamic) -> Result {
    match JsObject::of(value).and_then(|date| date::time_of(&date)) {
        Some(time) => Ok(date::to_string(time).into()),
        None => to_primitive(ctx, value),
    }
}

/// `a + b`
pub(crate) fn add(ctx: &Call, a: &Dynamic, b: &Dynamic) -> Result {
    if let (Some(a), Some(b)) = (as_number(a), as_number(b)) {
        return Ok(from_number(a + b));
    }

    let a = to_summand(ctx, a)?;
    let b = to_summand(ctx, b)?;
    if a.is_string() || b.is_string() {
        return Ok(format!("{}{}", to_string(ctx, &a)?, to_string(ctx, &b)?).into());
    }
    calculate(ctx, &a, &b, |a, b| a + b)
}

/// Exponentiation. Unlike in C, `1 ** NaN` is NaN, and so are `1 ** Infinity` and `(-1) ** Infinity`.
fn power(base: f64, exponent: f64) -> f64 {
    if base.abs() == 1.0 && !exponent.is_finite() {
        f64::NAN
    } else {
        base.powf(exponent)
    }
}

fn calculate(ctx: &Call, a: &Dynamic, b: &Dynamic, operation: fn(f64, f64) -> f64) -> Result {
    Ok(from_number(operation(to_number(ctx, a)?, to_number(ctx, b)?)))
}

#[natives("js")]
pub mod natives {
    /// Returns whether a value is truthy: whether it counts as true in a condition.
    ///
    /// `js::truthy(value: any) -> boolean`
    ///
    /// `()`, `js::NULL`, false, 0, NaN and "" do not; empty lists and objects do.
    /// arangosh equivalent: `if (value)`, `!!value`.
    ///
    /// ```rhai
    /// assert(js::truthy("a"));
    /// assert(js::truthy([]));
    /// assert(!js::truthy(0));
    /// ```
    fn truthy(value: Dynamic) -> bool {
        coercion::truthy(&value)
    }

    /// Returns the first value if it is truthy, else the second.
    ///
    /// `js::or(a: any, b: any) -> any`
    ///
    /// Both are evaluated, unlike in JavaScript.
    /// arangosh equivalent: `a || b`.
    ///
    /// ```rhai
    /// assert::equal(js::or("", "none"), "none");
    /// ```
    fn or(a: Dynamic, b: Dynamic) -> Dynamic {
        to_js(if coercion::truthy(&a) { a } else { b })
    }

    /// Returns the second value if the first is truthy, else the first.
    ///
    /// `js::and(a: any, b: any) -> any`
    ///
    /// Both are evaluated, unlike in JavaScript.
    /// arangosh equivalent: `a && b`.
    ///
    /// ```rhai
    /// assert::equal(js::and(1, "b"), "b");
    /// ```
    fn and(a: Dynamic, b: Dynamic) -> Dynamic {
        to_js(if coercion::truthy(&a) { b } else { a })
    }

    /// Converts a value to a string.
    ///
    /// `js::text(value: any) -> string`
    ///
    /// If the argument is written as a template, each value in it is converted in this way.
    /// Errors: what the value's own `toString` throws.
    /// arangosh equivalent: `String(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::text([1, [2, ()]]), "1,2,");
    /// assert::equal(js::text(4.0), "4");
    /// assert::equal(js::text(`${4.0} and ${()}`), "4 and undefined");
    /// ```
    fn text(ctx: &Call, value: Dynamic) -> Result<ImmutableString> {
        to_string(ctx, &value)
    }

    /// Converts a value to a number.
    ///
    /// `js::number(value: any) -> number`
    ///
    /// `()`, and strings that contain no number, become NaN; `js::NULL` becomes 0.
    /// arangosh equivalent: `Number(value)`, `+value`.
    ///
    /// ```rhai
    /// assert::equal(js::number("8.5"), 8.5);
    /// ```
    fn number(ctx: &Call, value: Dynamic) -> Result {
        to_number(ctx, &value).map(from_number)
    }

    /// Adds two numbers, or concatenates two strings.
    ///
    /// `js::add(a: any, b: any) -> any`
    ///
    /// The result is a string unless both values are numbers, booleans, `js::NULL` or `()`.
    /// arangosh equivalent: `a + b`.
    ///
    /// ```rhai
    /// assert::equal(js::add(1, 2), 3);
    /// assert::equal(js::add("a", 1), "a1");
    /// ```
    fn add(ctx: &Call, a: Dynamic, b: Dynamic) -> Result {
        super::add(ctx, &a, &b)
    }

    /// Adds two values like `js::add`, for `+=` to store in a variable without copying a string.
    ///
    /// `js::appended(old: any, value: any) -> any`
    ///
    /// `text += js::appended(text, value)` means `text = js::add(text, value)`, but a loop of it takes linear time. The
    /// only other use of the result is as `old`, here or in `js::append_member`.
    /// Errors: the run ends if `old` is an array or map of Rhai.
    /// arangosh equivalent: `text += value`.
    ///
    /// ```rhai
    /// let text = "s";
    /// text += js::appended(text, 1);
    /// assert::equal(text, "s1");
    /// ```
    fn appended(ctx: &Call, old: Dynamic, value: Dynamic) -> Result {
        check_not_rhai_data(ctx, &old)?;
        Sum::of(ctx, old, &value).map(Dynamic::from)
    }

    /// Sets a property or element to the sum of two values, without copying a string.
    ///
    /// `js::append_member(object: any, key: any, old: any, value: any) -> ()`
    ///
    /// It means `object[key] = js::add(old, value)`, but a loop of it takes linear time if `old` is `object[key]`.
    /// Errors: `TypeError` if `object` is frozen or is not an object. The run ends if it is an array or map of Rhai.
    /// arangosh equivalent: `object[key] += value`.
    ///
    /// ```rhai
    /// let report = js::object(#{ text: "s" });
    /// js::append_member(report, "text", report.text, 1);
    /// assert::equal(report.text, "s1");
    /// ```
    fn append_member(ctx: &Call, object: Dynamic, key: Dynamic, old: Dynamic, value: Dynamic) -> Result<()> {
        Sum::of(ctx, old, &value)?.assign_to_member(ctx, &object, &key)
    }

    /// Adds 1 to a number.
    ///
    /// `js::increment(value: any) -> number`
    ///
    /// Strings, booleans and dates are converted.
    /// arangosh equivalent: `++value`.
    ///
    /// ```rhai
    /// assert::equal(js::increment("5"), 6);
    /// ```
    fn increment(ctx: &Call, value: Dynamic) -> Result {
        calculate(ctx, &value, &Dynamic::ONE, |a, b| a + b)
    }

    /// Returns the end of the range of all integers that are less than a value.
    ///
    /// `js::range_end(limit: any) -> integer`
    ///
    /// The range is empty if the value is NaN or `()`.
    /// arangosh equivalent: `i < limit`.
    ///
    /// ```rhai
    /// let last = 0;
    /// for i in 0..js::range_end("2.5") { last = i; }
    /// assert::equal(last, 2);
    /// ```
    fn range_end(ctx: &Call, limit: Dynamic) -> Result<INT> {
        let limit = to_number(ctx, &limit)?;
        Ok(if limit.is_nan() { INT::MIN } else { limit.ceil() as INT })
    }

    /// Subtracts a number from another.
    ///
    /// `js::sub(a: any, b: any) -> number`
    ///
    /// Strings, booleans and dates are converted.
    /// arangosh equivalent: `a - b`.
    ///
    /// ```rhai
    /// assert::equal(js::sub("5", 2), 3);
    /// ```
    fn sub(ctx: &Call, a: Dynamic, b: Dynamic) -> Result {
        calculate(ctx, &a, &b, |a, b| a - b)
    }

    /// Changes the sign of a number.
    ///
    /// `js::negate(value: any) -> number`
    ///
    /// Strings, booleans and dates are converted. There is no negative zero.
    /// arangosh equivalent: `-value`.
    ///
    /// ```rhai
    /// assert::equal(js::negate("5"), -5);
    /// ```
    fn negate(ctx: &Call, value: Dynamic) -> Result {
        Ok(from_number(-to_number(ctx, &value)?))
    }

    /// Multiplies two numbers.
    ///
    /// `js::mul(a: any, b: any) -> number`
    ///
    /// Strings, booleans and dates are converted.
    /// arangosh equivalent: `a * b`.
    ///
    /// ```rhai
    /// assert::equal(js::mul("3", "4"), 12);
    /// ```
    fn mul(ctx: &Call, a: Dynamic, b: Dynamic) -> Result {
        calculate(ctx, &a, &b, |a, b| a * b)
    }

    /// Divides a number by another.
    ///
    /// `js::div(a: any, b: any) -> number`
    ///
    /// The quotient of two integers can have a fraction; a division by 0 gives infinity or NaN.
    /// arangosh equivalent: `a / b`.
    ///
    /// ```rhai
    /// assert::equal(js::div(7, 2), 3.5);
    /// assert::equal(js::div(6, 2), 3);
    /// ```
    fn div(ctx: &Call, a: Dynamic, b: Dynamic) -> Result {
        calculate(ctx, &a, &b, |a, b| a / b)
    }

    /// Returns the remainder of a division.
    ///
    /// `js::rem(a: any, b: any) -> number`
    ///
    /// arangosh equivalent: `a % b`.
    ///
    /// ```rhai
    /// assert::equal(js::rem(-7, 3), -1);
    /// ```
    fn rem(ctx: &Call, a: Dynamic, b: Dynamic) -> Result {
        calculate(ctx, &a, &b, |a, b| a % b)
    }

    /// Raises a number to a power.
    ///
    /// `js::pow(base: any, exponent: any) -> number`
    ///
    /// arangosh equivalent: `base ** exponent`, `Math.pow(base, exponent)`.
    ///
    /// ```rhai
    /// assert::equal(js::pow(2, -1), 0.5);
    /// ```
    fn pow(ctx: &Call, base: Dynamic, exponent: Dynamic) -> Result {
        calculate(ctx, &base, &exponent, power)
    }

    /// Returns whether a value is less than another.
    ///
    /// `js::less(a: any, b: any) -> boolean`
    ///
    /// Two strings are compared alphabetically, all other values as numbers.
    /// arangosh equivalent: `a < b`.
    ///
    /// ```rhai
    /// assert(js::less("10", "9"));
    /// assert(js::less("9", 10));
    /// ```
    fn less(ctx: &Call, a: Dynamic, b: Dynamic) -> Result<bool> {
        Ok(compare(ctx, &a, &b)? == Some(Ordering::Less))
    }

    /// Returns whether a value is greater than another.
    ///
    /// `js::greater(a: any, b: any) -> boolean`
    ///
    /// They are compared as by `js::less`.
    /// arangosh equivalent: `a > b`.
    ///
    /// ```rhai
    /// assert(js::greater("10", 9));
    /// assert(!js::greater((), 9));
    /// ```
    fn greater(ctx: &Call, a: Dynamic, b: Dynamic) -> Result<bool> {
        Ok(compare(ctx, &a, &b)? == Some(Ordering::Greater))
    }

    /// Returns whether a value is less than another, or equal to it.
    ///
    /// `js::at_most(a: any, b: any) -> boolean`
    ///
    /// They are compared as by `js::less`; false if one is NaN or `()`.
    /// arangosh equivalent: `a <= b`.
    ///
    /// ```rhai
    /// assert(js::at_most("7", 7));
    /// assert(!js::at_most((), 7));
    /// ```
    fn at_most(ctx: &Call, a: Dynamic, b: Dynamic) -> Result<bool> {
        Ok(compare(ctx, &a, &b)?.is_some_and(Ordering::is_le))
    }

    /// Returns whether a value is greater than another, or equal to it.
    ///
    /// `js::at_least(a: any, b: any) -> boolean`
    ///
    /// They are compared as by `js::less`; false if one is NaN or `()`.
    /// arangosh equivalent: `a >= b`.
    ///
    /// ```rhai
    /// assert(js::at_least("7", 7));
    /// assert(!js::at_least((), 7));
    /// ```
    fn at_least(ctx: &Call, a: Dynamic, b: Dynamic) -> Result<bool> {
        Ok(compare(ctx, &a, &b)?.is_some_and(Ordering::is_ge))
    }

    /// Returns whether two values are strictly equal.
    ///
    /// `js::identical(a: any, b: any) -> boolean`
    ///
    /// Unlike Rhai's `==`, it has no tolerance for floats, and compares functions.
    /// arangosh equivalent: `a === b`.
    ///
    /// ```rhai
    /// assert(js::identical(1, 1.0));
    /// assert(!js::identical(0.1 + 0.2, 0.3));
    /// ```
    fn identical(a: Dynamic, b: Dynamic) -> bool {
        is_strictly_equal(&to_js(a), &to_js(b))
    }

    /// Returns whether two values are loosely equal: equal after type conversion.
    ///
    /// `js::same(a: any, b: any) -> boolean`
    ///
    /// arangosh equivalent: `a == b`.
    ///
    /// ```rhai
    /// assert(js::same("1", 1));
    /// assert(!js::same([1], [1]));
    /// ```
    fn same(ctx: &Call, a: Dynamic, b: Dynamic) -> Result<bool> {
        is_loosely_equal(ctx, &to_js(a), &to_js(b))
    }

    /// Returns the type of a value as JavaScript names it.
    ///
    /// `js::typeof(value: any) -> string`
    ///
    /// One of "undefined", "boolean", "number", "string", "function", "object"; `js::NULL` is an "object".
    /// arangosh equivalent: `typeof value`.
    ///
    /// ```rhai
    /// assert::equal(js::typeof(1.5), "number");
    /// ```
    #[rhai_fn(name = "typeof")]
    pub fn type_of(value: Dynamic) -> ImmutableString {
        coercion::type_of(&value).into()
    }

    /// Returns the current value of a variable; lists and objects are not copied.
    ///
    /// `js::handle(value: any) -> any`
    ///
    /// Calling a method on the result does not lock the variable, so a callback can still use the variable. As a first
    /// argument, `js::handle(x)` is evaluated before the other arguments, whereas a plain `x` would be read last.
    /// arangosh equivalent: `_.identity(value)`.
    ///
    /// ```rhai
    /// let list = js::list([1, 2, 3]);
    /// assert::equal(js::handle(list).filter(|n| n < list.len).len, 2);
    /// ```
    fn handle(value: Dynamic) -> Dynamic {
        value
    }

    /// Converts lists and objects to arrays and maps.
    ///
    /// `js::plain(value: any) -> any`
    ///
    /// Members that are functions or `()` are omitted; `js::NULL` becomes `()`. A `Set` becomes an array. A `Map`
    /// becomes a map, or an array of pairs unless all its keys are strings. A regular expression, a getter and a
    /// circular reference have no plain form, and are refused when the result is stored or sent.
    ///
    /// ```rhai
    /// assert::equal(js::plain(js::object(#{ list: [1] })), #{ list: [1] });
    /// ```
    fn plain(value: Dynamic) -> Dynamic {
        to_plain(&value)
    }

    /// Converts a value as if the agency manager had returned it to JavaScript.
    ///
    /// `js::to_javascript(value: any) -> any`
    ///
    /// Internal: the REPL uses it for `:language`.
    /// Arrays and maps become lists and objects. A handle, such as a server, becomes an object whose methods take and
    /// return JavaScript's values. `js::plain` gives the handle back.
    ///
    /// ```rhai
    /// let leader = js::to_javascript(cluster::leader());
    /// assert::equal([type_of(leader), type_of(js::plain(leader))], ["Object", "Server"]);
    /// ```
    fn to_javascript(ctx: &Call, value: Dynamic) -> Result {
        handles::from_rhai(ctx, value)
    }

    /// Converts arrays and maps to lists and objects, which all variables share instead of copying them.
    ///
    /// `js::value(value: any) -> any`
    ///
    /// This is for data from JSON: `()` inside of an array or map becomes `js::NULL`.
    ///
    /// ```rhai
    /// let a = js::value(#{ list: [] });
    /// let b = a;
    /// b.list.push(1);
    /// assert::equal(a.list.len, 1);
    /// ```
    fn value(value: Dynamic) -> Dynamic {
        from_data(value)
    }
}
