//! Numbers: parsing and formatting.

use agencysh_macros::natives;
use agencysh_runtime::decimals::{self, fixed};
use rhai::Dynamic;

use crate::text::locale::check_format;
use crate::values::coercion::{as_number, to_number, to_string};
use crate::values::convert::from_number;
use crate::{Call, MethodResult, Optional, Result, arg, error};

/// Returns whether `trim` and the conversion to numbers skip a character.
pub(crate) fn is_white_space(letter: char) -> bool {
    // Unlike in Unicode, the byte order mark is white space in JavaScript, and "next line" is not.
    match letter {
        '\u{feff}' => true,
        '\u{85}' => false,
        _ => letter.is_whitespace(),
    }
}

/// Converts digits to a number. Returns NaN if the string is empty or contains an invalid digit.
fn from_digits(digits: &str, radix: u32) -> f64 {
    if digits.is_empty() || !digits.chars().all(|digit| digit.is_digit(radix)) {
        return f64::NAN;
    }
    if radix == 10 {
        return digits.parse().unwrap_or(f64::NAN);
    }
    let values = digits.chars().filter_map(|digit| digit.to_digit(radix));
    values.fold(0.0, |number, digit| number * f64::from(radix) + f64::from(digit))
}

/// `Number(text)`
pub(crate) fn parse_number(text: &str) -> f64 {
    let text = text.trim_matches(is_white_space);
    let radix = match text.get(..2) {
        Some("0x" | "0X") => 16,
        Some("0o" | "0O") => 8,
        Some("0b" | "0B") => 2,
        _ => 10,
    };

    match text {
        "" => 0.0,
        "Infinity" | "+Infinity" => f64::INFINITY,
        "-Infinity" => f64::NEG_INFINITY,
        _ if radix != 10 => from_digits(&text[2..], radix),
        // Rust also parses "inf" and "nan"
        _ if text.ends_with(|last: char| last.is_ascii_digit() || last == '.') => text.parse().unwrap_or(f64::NAN),
        _ => f64::NAN,
    }
}

/// `parseInt(text, radix)`; a radix of 0 is the default.
pub(crate) fn parse_int(text: &str, radix: f64) -> f64 {
    let text = text.trim_start_matches(is_white_space);
    let digits = text.strip_prefix(['+', '-']).unwrap_or(text);
    let hexadecimal = digits.strip_prefix("0x").or_else(|| digits.strip_prefix("0X"));
    let (digits, radix) = match hexadecimal {
        Some(digits) if matches!(radix, 0.0 | 16.0) => (digits, 16.0),
        _ => (digits, if radix == 0.0 { 10.0 } else { radix }),
    };
    // The search checks the range and converts the float to an integer in one step.
    let Some(radix) = (2..=36).find(|valid| f64::from(*valid) == radix) else {
        return f64::NAN;
    };

    let end = digits
        .find(|digit: char| !digit.is_digit(radix))
        .unwrap_or(digits.len());
    let number = from_digits(&digits[..end], radix);
    if text.starts_with('-') { -number } else { number }
}

/// Maximum number of characters that `parseFloat` reads.
const MAX_FLOAT_LENGTH: usize = 400;

/// `parseFloat(text)`
pub(crate) fn parse_float(text: &str) -> f64 {
    let text = text.trim_start_matches(is_white_space);
    if let Some(rest) = text.trim_start_matches(['+', '-']).strip_prefix("Infinity") {
        let signed_infinity = &text[..text.len() - rest.len()];
        return parse_number(signed_infinity);
    }

    let end = text
        .find(|letter: char| !letter.is_ascii_digit() && !"+-.eE".contains(letter))
        .unwrap_or(text.len())
        .min(MAX_FLOAT_LENGTH);

    // This finds the longest prefix that is a number, such as "1" of "1-2".
    (1..=end)
        .rev()
        .find_map(|end| text[..end].parse().ok())
        .unwrap_or(f64::NAN)
}

/// `String(number)`
pub(crate) fn number_to_string(number: f64) -> String {
    ryu_js::Buffer::new().format(number).to_owned()
}

/// Converts `1e21` to `1e+21`.
fn with_signed_exponent(text: &str) -> String {
    match text.split_once('e') {
        Some((digits, exponent)) if !exponent.starts_with('-') => format!("{digits}e+{exponent}"),
        _ => text.to_owned(),
    }
}

/// The argument of `method` as an integer from `min` to `max`; `()` is 0.
fn argument_in_range(ctx: &Call, method: &str, argument: &Dynamic, min: u32, max: u32) -> Result<u32> {
    let given = if argument.is_unit() {
        0.0
    } else {
        to_number(ctx, argument)?.trunc()
    };
    let valid = (min..=max).find(|valid| f64::from(*valid) == given);
    valid.ok_or_else(|| error::range_error(ctx, &format!("the argument of {method}() must be from {min} to {max}")))
}

/// Calls a method of numbers; `None` if there is none of this name.
pub(crate) fn call(ctx: &Call, number: f64, name: &str, args: &[Dynamic]) -> MethodResult {
    let first = arg(args, 0);
    let in_range = |min: u32, max: u32| argument_in_range(ctx, name, first, min, max);

    let text = match name {
        "valueOf" => return Ok(Some(from_number(number))),
        // NaN and the infinities look the same in every format.
        _ if !number.is_finite() && name.starts_with("to") => number_to_string(number),
        "toString" | "toPrecision" if first.is_unit() => number_to_string(number),
        "toString" => in_radix(number, in_range(2, 36)?),
        "toFixed" => ryu_js::Buffer::new()
            .format_to_fixed(number, in_range(0, 100)? as u8)
            .to_owned(),
        "toExponential" if first.is_unit() => with_signed_exponent(&format!("{number:e}")),
        "toExponential" => exponential(number, in_range(0, 100)? as usize),
        "toPrecision" => precise(number, in_range(1, 100)? as usize),
        "toLocaleString" => {
            check_format(ctx, args)?;
            let digits = if number.fract() == 0.0 {
                number.to_string()
            } else {
                fixed(number, 3)
            };
            with_separators(&digits)
        }
        _ => return Ok(None),
    };
    Ok(Some(text.into()))
}

fn exponential(number: f64, digits: usize) -> String {
    with_signed_exponent(&decimals::exponential(number, digits))
}

/// `number.toPrecision(digits)`: with an exponent if the digits end before the point, or the number is below 1e-6.
fn precise(number: f64, digits: usize) -> String {
    // One digit stands before the point. The exponent is read from the rounded text, because rounding can raise it:
    // 99.9 with two digits is 1.0e+2.
    let text = exponential(number, digits - 1);
    let exponent = text
        .split_once('e')
        .and_then(|(_, exponent)| exponent.parse::<i32>().ok());
    let exponent = exponent.unwrap_or_default();

    // This is negative if the digits end before the point.
    let decimal_places = i32::try_from(digits).unwrap_or(i32::MAX) - 1 - exponent;
    match usize::try_from(decimal_places) {
        Ok(places) if exponent >= -6 => fixed(number, places),
        _ => text,
    }
}

/// Converts `1234567.500` to `1,234,567.5`.
fn with_separators(text: &str) -> String {
    let (integer, fraction) = text.split_once('.').unwrap_or((text, ""));
    let mut grouped = String::new();
    for (index, digit) in integer.chars().enumerate() {
        if index > 0 && (integer.len() - index).is_multiple_of(3) && !grouped.ends_with('-') {
            grouped.push(',');
        }
        grouped.push(digit);
    }

    let fraction = fraction.trim_end_matches('0');
    if fraction.is_empty() {
        grouped
    } else {
        format!("{grouped}.{fraction}")
    }
}

/// Writes a number in another radix, with as many digits of the fraction as distinguish it from other floats.
fn in_radix(number: f64, radix: u32) -> String {
    if radix == 10 {
        return number_to_string(number);
    }

    let base = f64::from(radix);
    let mut integer = number.abs().trunc();
    let mut fraction = number.abs().fract();

    // Half the distance to the next float. Smaller digits are not significant.
    let mut precision = (number.abs().next_up() - number.abs()) / 2.0;
    let mut decimals = Vec::new();
    // Each multiplication moves one digit of the fraction before the point. This comes before the integer part,
    // because rounding the last digit may carry into that.
    while fraction >= precision && fraction > 0.0 {
        fraction *= base;
        precision *= base;
        decimals.push(fraction.trunc());
        fraction = fraction.fract();
        if fraction > 0.5 && fraction + precision > 1.0 {
            // This rounds up; a digit that overflows is carried to the one before.
            while decimals.pop_if(|last| *last + 1.0 == base).is_some() {}
            match decimals.last_mut() {
                Some(last) => *last += 1.0,
                None => integer += 1.0,
            }
            break;
        }
    }

    let sign = if number < 0.0 { "-" } else { "" };
    let integer_digits = integer_in_radix(integer, radix);
    let point = if decimals.is_empty() { "" } else { "." };
    let fraction_digits: String = decimals.into_iter().map(|value| to_digit(value, radix)).collect();
    format!("{sign}{integer_digits}{point}{fraction_digits}")
}

/// Writes a whole number that is not negative.
fn integer_in_radix(mut integer: f64, radix: u32) -> String {
    let base = f64::from(radix);
    // Division gives the digits of the integer part from the lowest to the highest. Zero has one digit, too.
    let mut digits = Vec::new();
    while integer >= 1.0 || digits.is_empty() {
        digits.push(to_digit(integer % base, radix));
        integer = (integer / base).trunc();
    }
    digits.into_iter().rev().collect()
}

fn to_digit(value: f64, radix: u32) -> char {
    char::from_digit(value as u32, radix).unwrap_or('0')
}

#[natives("js")]
pub mod natives {
    /// Returns the integer at the start of a string; NaN if there is none.
    ///
    /// `js::parse_int(text: any, radix?: integer) -> number`
    ///
    /// arangosh equivalent: `parseInt(text, radix)`.
    ///
    /// ```rhai
    /// assert::equal(js::parse_int("42abc"), 42);
    /// assert::equal(js::parse_int("ff", 16), 255);
    /// ```
    fn parse_int(ctx: &Call, text: Dynamic, radix: Optional) -> Result {
        let radix = to_number(ctx, &radix.unwrap_or_default())?.trunc();
        let radix = if radix.is_nan() { 0.0 } else { radix };
        Ok(from_number(super::parse_int(&to_string(ctx, &text)?, radix)))
    }

    /// Returns the number at the start of a string; NaN if there is none.
    ///
    /// `js::parse_float(text: any) -> number`
    ///
    /// arangosh equivalent: `parseFloat(text)`.
    ///
    /// ```rhai
    /// assert::equal(js::parse_float("2.50 s"), 2.5);
    /// ```
    fn parse_float(ctx: &Call, text: Dynamic) -> Result {
        Ok(from_number(super::parse_float(&to_string(ctx, &text)?)))
    }

    /// Returns whether the conversion of a value to a number gives NaN.
    ///
    /// `js::is_nan(value: any) -> boolean`
    ///
    /// arangosh equivalent: `isNaN(value)`.
    ///
    /// ```rhai
    /// assert(js::is_nan("a"));
    /// assert(!js::is_nan("1"));
    /// ```
    fn is_nan(ctx: &Call, value: Dynamic) -> Result<bool> {
        Ok(to_number(ctx, &value)?.is_nan())
    }

    /// Returns whether a value is NaN, without a conversion.
    ///
    /// `js::is_exactly_nan(value: any) -> boolean`
    ///
    /// arangosh equivalent: `Number.isNaN(value)`.
    ///
    /// ```rhai
    /// assert(js::is_exactly_nan(js::number("a")));
    /// assert(!js::is_exactly_nan("a"));
    /// ```
    fn is_exactly_nan(value: Dynamic) -> bool {
        as_number(&value).is_some_and(f64::is_nan)
    }

    /// Returns whether a value is a number without a fraction.
    ///
    /// `js::is_integer(value: any) -> boolean`
    ///
    /// arangosh equivalent: `Number.isInteger(value)`.
    ///
    /// ```rhai
    /// assert(js::is_integer(5.0));
    /// assert(!js::is_integer(5.5));
    /// ```
    fn is_integer(value: Dynamic) -> bool {
        as_number(&value).is_some_and(|number| number.fract() == 0.0)
    }

    /// Returns whether a number is neither infinite nor NaN.
    ///
    /// `js::is_finite(value: any) -> boolean`
    ///
    /// arangosh equivalent: `isFinite(value)`.
    ///
    /// ```rhai
    /// assert(!js::is_finite(js::div(1, 0)));
    /// ```
    fn is_finite(ctx: &Call, value: Dynamic) -> Result<bool> {
        Ok(to_number(ctx, &value)?.is_finite())
    }

    /// Returns whether a value is a finite number, without a conversion.
    ///
    /// `js::is_finite_number(value: any) -> boolean`
    ///
    /// arangosh equivalent: `Number.isFinite(value)`.
    ///
    /// ```rhai
    /// assert(js::is_finite_number(1.5));
    /// assert(!js::is_finite_number("1"));
    /// ```
    fn is_finite_number(value: Dynamic) -> bool {
        as_number(&value).is_some_and(f64::is_finite)
    }
}
