//! Describes how two values differ, for the errors of assertions and waits.

use agencysh_runtime::difference::{Differences, LONG_VALUE_CHARS, abbreviated, brief};
use agencysh_runtime::prelude::*;
use agencysh_runtime::read_secrets::without_strings;
use agencysh_runtime::rewrite::{CONVERSION, FailedComparison};
use agencysh_runtime::to_plain;

/// Formats a value that is shown on a line of its own.
pub(crate) fn shown(value: &Dynamic) -> String {
    abbreviated(value, LONG_VALUE_CHARS)
}

/// Ends a message with the result of [`masked_operands`].
pub(crate) const MASKING_NOTE: &str = "strings that are compared with a secret are masked";

/// Formats values without their strings; `None` if none of them has one.
pub(crate) fn masked_operands<const N: usize>(values: [&Dynamic; N]) -> Option<[String; N]> {
    let masked = values.map(without_strings);
    if masked.iter().all(Option::is_none) {
        return None;
    }
    Some(std::array::from_fn(|at| {
        brief(masked[at].as_ref().unwrap_or(values[at]))
    }))
}

/// Applies Rhai's `==`.
fn is_equal(ctx: &Call, left: &Dynamic, right: &Dynamic) -> EngineResult<bool> {
    let [mut left, mut right] = [left, right].map(to_plain);
    let is_first_by_reference = false;
    let result = ctx.call_native_fn_raw("==", is_first_by_reference, &mut [&mut left, &mut right])?;
    Ok(result.as_bool() == Ok(true))
}

fn is_nan(value: &Dynamic) -> bool {
    value.as_float().is_ok_and(FLOAT::is_nan)
}

/// Compares with Rhai's `==` at any depth, except that NaN equals NaN.
///
/// # Errors
/// Two parts are of a type that has no `==`.
pub(crate) fn differences(ctx: &Call, actual: &Dynamic, expected: &Dynamic) -> EngineResult<Differences> {
    let mut error = None;
    let differences = Differences::between(actual, expected, &mut |left, right| {
        if is_nan(left) && is_nan(right) {
            return true;
        }
        // This callback cannot fail, so its error is raised afterwards.
        is_equal(ctx, left, right).unwrap_or_else(|failure| {
            error = Some(failure);
            false
        })
    });
    match error {
        Some(error) => Err(error),
        None => Ok(differences),
    }
}

/// Formats a comparison with its operands and result, and with the differences of unequal operands.
pub(crate) fn describe(ctx: &Call, comparison: &FailedComparison) -> String {
    let FailedComparison {
        left,
        operator,
        right,
        result,
        rests_on_digits,
        is_secret,
    } = comparison;
    if *is_secret && let Some([left, right]) = masked_operands([left, right]) {
        return format!("{left} {operator} {right} is {result}; {MASKING_NOTE}");
    }

    // The right operand of `in` and `!in` is the container, of which the user needs to see more.
    let second = if operator.ends_with("in") {
        shown(right)
    } else {
        brief(right)
    };
    let headline = format!("{} {operator} {second} is {result}", brief(left));
    if *rests_on_digits {
        return format!("{headline} only because a number differs from the string of its digits\n  {CONVERSION}");
    }

    let are_unequal = matches!((*operator, *result), ("!=", true) | ("==", false));
    if are_unequal && let Ok(differences) = differences(ctx, left, right) {
        return differences.below(&headline);
    }
    headline
}
