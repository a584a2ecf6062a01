//! `Math`, and lodash's rounding.

use std::cmp::Ordering;

use agencysh_macros::natives;
use agencysh_runtime::NativeResult;
use agencysh_runtime::prelude::Run;
use agencysh_runtime::random::with_generator;
use rand::RngExt;
use rand::rngs::StdRng;
use rhai::{Dynamic, FLOAT, INT};

use crate::values::coercion::{to_integer, to_number};
use crate::values::convert::from_number;
use crate::{Call, Optional, Rest, Result};

/// Floats have no more decimals than this.
const MAX_DECIMALS: INT = 292;

/// Rounds halves up, even for negative numbers.
fn round_half_up(number: f64) -> f64 {
    let floor = number.floor();
    if number - floor >= 0.5 { floor + 1.0 } else { floor }
}

fn apply(ctx: &Call, value: &Dynamic, function: fn(f64) -> f64) -> Result {
    to_number(ctx, value).map(function).map(from_number)
}

/// `Math.max` if `wanted` is `Greater`, and `Math.min` if it is `Less`. Without numbers, the result is the infinity at
/// the opposite end.
fn extreme(ctx: &Call, numbers: &[Dynamic], wanted: Ordering) -> Result {
    let mut best = if wanted.is_gt() {
        f64::NEG_INFINITY
    } else {
        f64::INFINITY
    };

    for number in numbers {
        let number = to_number(ctx, number)?;
        // Every comparison with NaN fails, so once the result is NaN it stays NaN.
        if number.is_nan() || number.partial_cmp(&best) == Some(wanted) {
            best = number;
        }
    }

    Ok(from_number(best))
}

/// Rounds to a number of decimals with `round`, which rounds to an integer. With -2 decimals, it rounds to hundreds.
fn to_decimals(ctx: &Call, number: &Dynamic, decimals: Optional, round: fn(f64) -> f64) -> Result {
    let decimals = to_integer(ctx, &decimals.unwrap_or_default())?.clamp(-MAX_DECIMALS, MAX_DECIMALS);
    let rounded = round(shift_point(to_number(ctx, number)?, decimals));
    Ok(from_number(shift_point(rounded, -decimals)))
}

/// Multiplies by a power of ten by moving the decimal point in the string, since `1.005 * 100` is less than 100.5.
fn shift_point(number: f64, places: INT) -> f64 {
    // Only NaN and the infinities fail to parse, and they stay as they are.
    format!("{number}e{places}").parse().unwrap_or(number)
}

#[natives("js")]
pub mod natives {
    /// Rounds a number down.
    ///
    /// `js::floor(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.floor(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::floor(-3.5), -4);
    /// ```
    fn floor(ctx: &Call, number: Dynamic) -> Result {
        apply(ctx, &number, f64::floor)
    }

    /// Rounds a number up.
    ///
    /// `js::ceil(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.ceil(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::ceil(3.2), 4);
    /// ```
    fn ceil(ctx: &Call, number: Dynamic) -> Result {
        apply(ctx, &number, f64::ceil)
    }

    /// Rounds a number; halves are rounded up.
    ///
    /// `js::round(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.round(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::round(2.5), 3);
    /// assert::equal(js::round(-2.5), -2);
    /// ```
    fn round(ctx: &Call, number: Dynamic) -> Result {
        apply(ctx, &number, round_half_up)
    }

    /// Removes the fraction of a number.
    ///
    /// `js::trunc(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.trunc(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::trunc(-3.5), -3);
    /// ```
    fn trunc(ctx: &Call, number: Dynamic) -> Result {
        apply(ctx, &number, f64::trunc)
    }

    /// Rounds a number down to a number of decimals.
    ///
    /// `js::floor_to(number: any, decimals?: any) -> number`
    ///
    /// `decimals` is 0 by default, and can be negative.
    /// arangosh equivalent: `_.floor(number, decimals)`.
    ///
    /// ```rhai
    /// assert::equal(js::floor_to(1290, -2), 1200);
    /// ```
    fn floor_to(ctx: &Call, number: Dynamic, decimals: Optional) -> Result {
        to_decimals(ctx, &number, decimals, f64::floor)
    }

    /// Rounds a number up to a number of decimals.
    ///
    /// `js::ceil_to(number: any, decimals?: any) -> number`
    ///
    /// `decimals` is 0 by default, and can be negative.
    /// arangosh equivalent: `_.ceil(number, decimals)`.
    ///
    /// ```rhai
    /// assert::equal(js::ceil_to(6.004, 2), 6.01);
    /// ```
    fn ceil_to(ctx: &Call, number: Dynamic, decimals: Optional) -> Result {
        to_decimals(ctx, &number, decimals, f64::ceil)
    }

    /// Rounds a number to a number of decimals.
    ///
    /// `js::round_to(number: any, decimals?: any) -> number`
    ///
    /// `decimals` is 0 by default, and can be negative.
    /// arangosh equivalent: `_.round(number, decimals)`.
    ///
    /// ```rhai
    /// assert::equal(js::round_to(1.005, 2), 1.01);
    /// ```
    fn round_to(ctx: &Call, number: Dynamic, decimals: Optional) -> Result {
        to_decimals(ctx, &number, decimals, round_half_up)
    }

    /// Returns the absolute value of a number.
    ///
    /// `js::abs(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.abs(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::abs(-3), 3);
    /// ```
    fn abs(ctx: &Call, number: Dynamic) -> Result {
        apply(ctx, &number, f64::abs)
    }

    /// Returns 1 for a positive number, -1 for a negative one, and 0 for 0.
    ///
    /// `js::sign(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.sign(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::sign(-3), -1);
    /// assert::equal(js::sign(0), 0);
    /// ```
    fn sign(ctx: &Call, number: Dynamic) -> Result {
        // `signum` is 1 for 0
        apply(ctx, &number, |number| if number == 0.0 { 0.0 } else { number.signum() })
    }

    /// Returns the greatest of several numbers.
    ///
    /// `js::max(number…: any) -> number`
    ///
    /// The result is NaN if one of them is.
    /// arangosh equivalent: `Math.max(a, b)`.
    ///
    /// ```rhai
    /// assert::equal(js::max(3, 9, 4), 9);
    /// ```
    fn max(ctx: &Call, numbers: Rest) -> Result {
        extreme(ctx, &numbers.0, Ordering::Greater)
    }

    /// Returns the least of several numbers.
    ///
    /// `js::min(number…: any) -> number`
    ///
    /// The result is NaN if one of them is.
    /// arangosh equivalent: `Math.min(a, b)`.
    ///
    /// ```rhai
    /// assert::equal(js::min(3, 9, 4), 3);
    /// ```
    fn min(ctx: &Call, numbers: Rest) -> Result {
        extreme(ctx, &numbers.0, Ordering::Less)
    }

    /// Returns the square root of a number.
    ///
    /// `js::sqrt(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.sqrt(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::sqrt(81), 9);
    /// ```
    fn sqrt(ctx: &Call, number: Dynamic) -> Result {
        apply(ctx, &number, f64::sqrt)
    }

    /// Raises Euler's number to a power.
    ///
    /// `js::exp(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.exp(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::exp(0), 1);
    /// ```
    fn exp(ctx: &Call, number: Dynamic) -> Result {
        apply(ctx, &number, f64::exp)
    }

    /// Returns the natural logarithm of a number.
    ///
    /// `js::log(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.log(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::log(1), 0);
    /// ```
    fn log(ctx: &Call, number: Dynamic) -> Result {
        apply(ctx, &number, f64::ln)
    }

    /// Returns the logarithm of a number to base 2.
    ///
    /// `js::log2(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.log2(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::log2(8), 3);
    /// ```
    fn log2(ctx: &Call, number: Dynamic) -> Result {
        apply(ctx, &number, f64::log2)
    }

    /// Returns the logarithm of a number to base 10.
    ///
    /// `js::log10(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.log10(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::log10(1000), 3);
    /// ```
    fn log10(ctx: &Call, number: Dynamic) -> Result {
        apply(ctx, &number, f64::log10)
    }

    /// Returns the sine of an angle in radians.
    ///
    /// `js::sin(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.sin(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::sin(0), 0);
    /// ```
    fn sin(ctx: &Call, number: Dynamic) -> Result {
        apply(ctx, &number, f64::sin)
    }

    /// Returns the cosine of an angle in radians.
    ///
    /// `js::cos(number: any) -> number`
    ///
    /// arangosh equivalent: `Math.cos(number)`.
    ///
    /// ```rhai
    /// assert::equal(js::cos(0), 1);
    /// ```
    fn cos(ctx: &Call, number: Dynamic) -> Result {
        apply(ctx, &number, f64::cos)
    }

    /// Returns the angle of a point in radians.
    ///
    /// `js::atan2(y: any, x: any) -> number`
    ///
    /// arangosh equivalent: `Math.atan2(y, x)`.
    ///
    /// ```rhai
    /// assert::equal(js::atan2(0, -1), js::builtin("Math.PI"));
    /// ```
    fn atan2(ctx: &Call, y: Dynamic, x: Dynamic) -> Result {
        Ok(from_number(to_number(ctx, &y)?.atan2(to_number(ctx, &x)?)))
    }

    /// Returns a random number from 0 up to, but not including, 1.
    ///
    /// `js::random() -> float`
    ///
    /// arangosh equivalent: `Math.random()`.
    ///
    /// ```rhai
    /// assert(js::random() < 1.0);
    /// ```
    fn random(run: &Run) -> NativeResult<FLOAT> {
        with_generator(run, StdRng::random)
    }
}
