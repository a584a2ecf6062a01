//! The bitwise operators. They convert their operands to 32-bit integers, and use the low five bits of a shift count.

use agencysh_macros::natives;
use rhai::{Dynamic, INT};

use crate::values::coercion::to_int32;
use crate::{Call, Result};

fn combine<T: Into<INT>>(ctx: &Call, a: &Dynamic, b: &Dynamic, operation: fn(i32, i32) -> T) -> Result<INT> {
    Ok(operation(to_int32(ctx, a)?, to_int32(ctx, b)?).into())
}

#[natives("js")]
pub mod natives {
    /// Returns the bitwise AND of two 32-bit integers.
    ///
    /// `js::bit_and(a: any, b: any) -> integer`
    ///
    /// arangosh equivalent: `a & b`.
    ///
    /// ```rhai
    /// assert::equal(js::bit_and("6", 3), 2);
    /// ```
    fn bit_and(ctx: &Call, a: Dynamic, b: Dynamic) -> Result<INT> {
        combine(ctx, &a, &b, |a, b| a & b)
    }

    /// Returns the bitwise OR of two 32-bit integers.
    ///
    /// `js::bit_or(a: any, b: any) -> integer`
    ///
    /// arangosh equivalent: `a | b`.
    ///
    /// ```rhai
    /// assert::equal(js::bit_or(-3.5, 0), -3);
    /// assert::equal(js::bit_or(4294967297, 2), 3);
    /// ```
    fn bit_or(ctx: &Call, a: Dynamic, b: Dynamic) -> Result<INT> {
        combine(ctx, &a, &b, |a, b| a | b)
    }

    /// Returns the bitwise XOR of two 32-bit integers.
    ///
    /// `js::bit_xor(a: any, b: any) -> integer`
    ///
    /// arangosh equivalent: `a ^ b`.
    ///
    /// ```rhai
    /// assert::equal(js::bit_xor(6, 3), 5);
    /// ```
    fn bit_xor(ctx: &Call, a: Dynamic, b: Dynamic) -> Result<INT> {
        combine(ctx, &a, &b, |a, b| a ^ b)
    }

    /// Inverts the bits of a 32-bit integer.
    ///
    /// `js::bit_not(value: any) -> integer`
    ///
    /// arangosh equivalent: `~value`.
    ///
    /// ```rhai
    /// assert::equal(js::bit_not(-1), 0);
    /// ```
    fn bit_not(ctx: &Call, value: Dynamic) -> Result<INT> {
        Ok((!to_int32(ctx, &value)?).into())
    }

    /// Shifts a 32-bit integer to the left.
    ///
    /// `js::shift_left(a: any, b: any) -> integer`
    ///
    /// arangosh equivalent: `a << b`.
    ///
    /// ```rhai
    /// assert::equal(js::shift_left(1, 31), -2147483648);
    /// assert::equal(js::shift_left(1, 33), 2);
    /// ```
    fn shift_left(ctx: &Call, a: Dynamic, b: Dynamic) -> Result<INT> {
        combine(ctx, &a, &b, |a, b| a.wrapping_shl(b.cast_unsigned()))
    }

    /// Shifts a 32-bit integer to the right, keeping its sign.
    ///
    /// `js::shift_right(a: any, b: any) -> integer`
    ///
    /// arangosh equivalent: `a >> b`.
    ///
    /// ```rhai
    /// assert::equal(js::shift_right(-8, 1), -4);
    /// ```
    fn shift_right(ctx: &Call, a: Dynamic, b: Dynamic) -> Result<INT> {
        combine(ctx, &a, &b, |a, b| a.wrapping_shr(b.cast_unsigned()))
    }

    /// Shifts an unsigned 32-bit integer to the right.
    ///
    /// `js::shift_right_unsigned(a: any, b: any) -> integer`
    ///
    /// arangosh equivalent: `a >>> b`.
    ///
    /// ```rhai
    /// assert::equal(js::shift_right_unsigned(-1, 0), 4294967295);
    /// ```
    fn shift_right_unsigned(ctx: &Call, a: Dynamic, b: Dynamic) -> Result<INT> {
        combine(ctx, &a, &b, |a, b| a.cast_unsigned().wrapping_shr(b.cast_unsigned()))
    }

    /// Multiplies two signed 32-bit integers; the product wraps around.
    ///
    /// `js::imul(a: any, b: any) -> integer`
    ///
    /// arangosh equivalent: `Math.imul(a, b)`.
    ///
    /// ```rhai
    /// assert::equal(js::imul(2166136228, 16777619), -468965076);
    /// ```
    fn imul(ctx: &Call, a: Dynamic, b: Dynamic) -> Result<INT> {
        combine(ctx, &a, &b, i32::wrapping_mul)
    }
}
