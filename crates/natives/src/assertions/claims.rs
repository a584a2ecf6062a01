//! Decides whether the claim of an assertion holds. Each function returns the failure, if any.

use std::cmp::Ordering;

use agencysh_runtime::difference::{Differences, LONG_VALUE_CHARS, abbreviated, brief, without_middle};
use agencysh_runtime::prelude::*;
use agencysh_runtime::script::operands::{Comparison, Operands};
use agencysh_runtime::{into_plain, nearest, to_plain};
use rhai::EvalAltResult;

use super::Failure;
use crate::errors::natives::normalize;
use crate::test::natives::is_found;

/// Whether an assertion claims a property or its opposite, as `contains` and its negation do.
#[derive(Clone, Copy, Debug)]
pub(super) enum Claim {
    Positive,
    Negated,
}

impl Claim {
    fn holds(self, has_property: bool) -> bool {
        match self {
            Self::Positive => has_property,
            Self::Negated => !has_property,
        }
    }
}

/// Formats a value that is the only one in its line.
fn shown(value: &Dynamic) -> String {
    abbreviated(value, LONG_VALUE_CHARS)
}

/// The failure of a claim about one value; `problem` follows the value in its text.
fn rejected(actual: &Dynamic, problem: &str) -> Failure {
    Failure::new(format!("{} {problem}", shown(actual))).with("actual", actual)
}

/// A claim about one value; `problem` is the one of [`rejected`].
pub(super) fn about(actual: &Dynamic, holds: bool, problem: &str) -> Option<Failure> {
    (!holds).then(|| rejected(actual, problem))
}

/// Applies one of Rhai's comparison operators.
fn apply(ctx: &Call, left: &Dynamic, operator: &str, right: &Dynamic) -> EngineResult<bool> {
    let [mut left, mut right] = [left, right].map(to_plain);

    // Rhai's tolerance for floats makes all comparisons with an infinity false, and NaN equal to 0
    if let (Some(left), Some(right)) = (as_number(&left), as_number(&right))
        && !(left.is_finite() && right.is_finite())
    {
        let sign = left.partial_cmp(&right).map(|order| match order {
            Ordering::Less => '<',
            Ordering::Equal => '=',
            Ordering::Greater => '>',
        });
        return Ok(sign.is_some_and(|sign| operator.contains(sign)));
    }

    let result = ctx.call_native_fn_raw(operator, false, &mut [&mut left, &mut right])?;
    Ok(result.as_bool() == Ok(true))
}

#[allow(clippy::cast_precision_loss, reason = "as in all conversions to floats")]
fn as_number(value: &Dynamic) -> Option<FLOAT> {
    value.as_float().ok().or_else(|| Some(value.as_int().ok()? as FLOAT))
}

pub(super) fn is_nan(value: &Dynamic) -> bool {
    value.as_float().is_ok_and(FLOAT::is_nan)
}

/// Compares with Rhai's `==` at any depth, except that NaN equals NaN.
///
/// # Errors
/// Two parts are of a type that has no `==`.
fn differences(ctx: &Call, actual: &Dynamic, expected: &Dynamic) -> EngineResult<Differences> {
    let mut error = None;
    let differences = Differences::between(actual, expected, &mut |left, right| {
        if is_nan(left) && is_nan(right) {
            return true;
        }
        // this callback cannot fail, so its error is raised afterwards
        apply(ctx, left, "==", right).unwrap_or_else(|failure| {
            error = Some(failure);
            false
        })
    });
    error.map_or(Ok(differences), Err)
}

pub(super) fn equal(ctx: &Call, actual: &Dynamic, expected: &Dynamic) -> Result<Option<Failure>> {
    let differences = differences(ctx, actual, expected)?;
    if differences.is_empty() {
        return Ok(None);
    }

    let headline = format!("{} is not the expected {}", brief(actual), brief(expected));
    let failure = Failure::new(differences.below(&headline));
    Ok(Some(failure.with("actual", actual).with("expected", expected)))
}

pub(super) fn not_equal(ctx: &Call, actual: &Dynamic, unexpected: &Dynamic) -> Result<Option<Failure>> {
    if !differences(ctx, actual, unexpected)?.is_empty() {
        return Ok(None);
    }

    let failure = Failure::new(format!("both values are {}", shown(actual)));
    Ok(Some(failure.with("actual", actual)))
}

/// `relation` is `operator` in words.
pub(super) fn order(
    ctx: &Call,
    actual: &Dynamic,
    [operator, relation]: [&str; 2],
    limit: &Dynamic,
) -> Result<Option<Failure>> {
    let holds = apply(ctx, actual, operator, limit)?;
    let failure = about(actual, holds, &format!("is not {relation} {}", brief(limit)));
    Ok(failure.map(|failure| failure.with("expected", limit)))
}

pub(super) fn close(actual: &Dynamic, expected: &Dynamic, tolerance: &Dynamic) -> Result<Option<Failure>> {
    let (Some(center), Some(radius)) = (as_number(expected), as_number(tolerance)) else {
        return Err(NativeError::wrong_type(
            "the expected value and the tolerance must be numbers",
        ));
    };
    ensure!(radius >= 0.0, "the tolerance must be 0 or more, not {radius}");
    let Some(number) = as_number(actual) else {
        return Ok(Some(rejected(actual, "is not a number")));
    };

    // large ids differ by less than a float can tell
    let distance = if let (Ok(actual), Ok(expected)) = (actual.as_int(), expected.as_int()) {
        actual.abs_diff(expected) as f64
    } else if number.total_cmp(&center).is_eq() && !number.is_nan() {
        // the difference of equal infinities would be NaN
        0.0
    } else {
        (number - center).abs()
    };

    let problem = format!("is not the expected {expected} ± {tolerance}: it is off by {distance}");
    Ok(about(actual, distance <= radius, &problem).map(|failure| failure.with("expected", expected)))
}

/// The condition of `is_true` and `is_false`; the failure shows the comparisons that were evaluated in it.
pub(super) fn condition(ctx: &Call, run: &Run, actual: &Dynamic, claim: Claim) -> Option<Failure> {
    let wanted = matches!(claim, Claim::Positive);
    let comparisons = run.extension::<Operands>().take(ctx);
    let mut failure = about(actual, actual.as_bool() == Ok(wanted), &format!("is not {wanted}"))?;

    let mut described = comparisons.iter().map(|comparison| describe(ctx, comparison));
    match &comparisons[..] {
        [] if actual.is_bool() => failure.text = format!("the condition is {actual}"),
        [] => {}
        [only] if only.result != wanted => failure.text = described.next()?,
        _ => {
            let lines: Vec<String> = described.map(|text| text.replace('\n', "\n  ")).collect();
            failure.text = format!("the condition is {actual}\n  {}", lines.join("\n  "));
        }
    }
    Some(failure)
}

/// Formats a comparison with its operands and result, and with the differences of unequal operands.
fn describe(ctx: &Call, comparison: &Comparison) -> String {
    let Comparison {
        left,
        operator,
        right,
        result,
    } = comparison;
    let second = if operator.ends_with("in") {
        shown(right)
    } else {
        brief(right)
    };
    let headline = format!("{} {operator} {second} is {result}", brief(left));

    let are_unequal = matches!((*operator, *result), ("!=", true) | ("==", false));
    if are_unequal && let Ok(differences) = differences(ctx, left, right) {
        return differences.below(&headline);
    }
    headline
}

/// The index of the first element that equals `item`.
fn position(ctx: &Call, elements: &[Dynamic], item: &Dynamic) -> EngineResult<Option<usize>> {
    for (index, element) in elements.iter().enumerate() {
        if differences(ctx, element, item)?.is_empty() {
            return Ok(Some(index));
        }
    }
    Ok(None)
}

/// The negated claim is that `container` lacks `item`.
pub(super) fn contains(ctx: &Call, container: &Dynamic, item: &Dynamic, claim: Claim) -> Result<Option<Failure>> {
    let index = if let Some(elements) = container.read_lock::<Array>() {
        position(ctx, &elements, item)?
    } else if let Some(text) = container.read_lock::<ImmutableString>() {
        if !item.is_string() && !item.is_char() {
            let message = format!("a string contains only strings, not {}", brief(item));
            return Err(NativeError::wrong_type(message));
        }
        text.find(&item.to_string())
            .map(|offset| text[..offset].chars().count())
    } else {
        let remedy = if container.is_map() {
            "; `has_key` is for maps"
        } else {
            ""
        };
        let problem = format!("is neither an array nor a string{remedy}");
        return Ok(Some(rejected(container, &problem)));
    };

    let problem = match index {
        Some(index) => format!("contains {} at index {index}", brief(item)),
        None => format!("does not contain {}", brief(item)),
    };
    Ok(about(container, claim.holds(index.is_some()), &problem).map(|failure| failure.with("item", item)))
}

/// The negated claim is that `actual` lacks the key.
pub(super) fn has_key(actual: &Dynamic, key: &str, claim: Claim) -> Option<Failure> {
    let Some(map) = actual.read_lock::<Map>() else {
        return Some(rejected(actual, "is not a map"));
    };
    if claim.holds(map.contains_key(key)) {
        return None;
    }

    let name = brief(&key.into());
    let problem = if let Some(value) = map.get(key) {
        format!("has the key {name}\n  its value is {}", shown(value))
    } else {
        let keys: Array = map.keys().map(|key| key.as_str().into()).collect();
        let near = nearest(key, map.keys().map(|key| key.as_str()));
        let hint = near.map(|near| format!("\n  did you mean {}?", brief(&near.into())));
        format!(
            "has no key {name}\n  its keys are {}{}",
            shown(&keys.into()),
            hint.unwrap_or_default()
        )
    };
    Some(rejected(actual, &problem))
}

/// The length of an array, a map, a blob, or of a string in characters.
fn length_of(value: &Dynamic) -> Option<usize> {
    if let Some(elements) = value.read_lock::<Array>() {
        Some(elements.len())
    } else if let Some(map) = value.read_lock::<Map>() {
        Some(map.len())
    } else if let Some(blob) = value.read_lock::<Blob>() {
        Some(blob.len())
    } else {
        Some(value.read_lock::<ImmutableString>()?.chars().count())
    }
}

/// `holds` judges the length of an array, a map, a string or a blob; `expected` says it in words.
pub(super) fn length(actual: &Dynamic, holds: impl Fn(usize) -> bool, expected: &str) -> Option<Failure> {
    let Some(length) = length_of(actual) else {
        return Some(rejected(actual, "has no length"));
    };

    let problem = format!("has length {length}, expected {expected}");
    about(actual, holds(length), &problem)
}

/// The negated claim is that the pattern matches nowhere.
pub(super) fn matches(actual: &Dynamic, pattern: &str, claim: Claim) -> Result<Option<Failure>> {
    let Some(text) = actual.read_lock::<ImmutableString>() else {
        return Ok(Some(rejected(actual, "is not a string")));
    };

    let verb = match claim {
        Claim::Positive => "does not match",
        Claim::Negated => "matches",
    };
    let problem = format!("{verb} {}", without_middle(pattern, LONG_VALUE_CHARS));
    let failure = about(actual, claim.holds(is_found(&text, pattern)?), &problem);
    Ok(failure.map(|failure| failure.with("pattern", &pattern.into())))
}

/// The negated claim is that `actual` has another type.
pub(super) fn has_type(ctx: &Call, actual: &Dynamic, name: &str, claim: Claim) -> Option<Failure> {
    let type_name = ctx.engine().map_type_name(actual.type_name());
    let expected = match claim {
        Claim::Positive => format!(", not {name}"),
        Claim::Negated => String::new(),
    };
    let problem = format!("is of type {type_name}{expected}");
    about(actual, claim.holds(type_name == name), &problem)
}

/// Calls a function of the script. Returns its result, or its error as `errors::normalize` has it.
///
/// # Errors
/// The run ends, which no script can catch.
pub(super) fn attempt(ctx: &Call, action: &FnPtr) -> Result<Result<Dynamic, Map>> {
    let mut error = match action.call_within_context::<Dynamic>(ctx, ()) {
        Ok(value) => return Ok(Ok(value)),
        Err(error) if !error.unwrap_inner().is_catchable() => return Err(error.into()),
        Err(error) => error,
    };
    if let EvalAltResult::ErrorRuntime(value, _) = error.unwrap_inner() {
        return Ok(Err(normalize(into_plain(value.flatten_clone()))));
    }

    // the map that `catch` makes of an error of the engine
    let variant = format!("{:?}", error.unwrap_inner());
    let variant = variant.split('(').next().unwrap_or_default();
    let position = error.take_position();
    let caught = map_of([
        ("error", variant.into()),
        ("message", error.to_string().into()),
        ("source", ctx.call_source().map_or(Dynamic::UNIT, Into::into)),
        ("line", int_or_zero(position.line())),
        ("position", int_or_zero(position.position())),
    ]);
    Ok(Err(normalize(caught.into())))
}

fn int_or_zero(number: Option<usize>) -> Dynamic {
    INT::try_from(number.unwrap_or(0)).unwrap_or(0).into()
}

/// Returns the error that `action` throws if it is of this kind, or else the failure.
pub(super) fn throws(ctx: &Call, action: &Dynamic, kind: Option<&str>) -> Result<Result<Map, Failure>> {
    let Some(function) = action.read_lock::<FnPtr>().map(|function| function.clone()) else {
        let text = format!("{} is not a function", shown(action));
        return Ok(Err(Failure::new(text).with("actual", action)));
    };

    let instead = kind.map(|kind| format!(", not {kind}")).unwrap_or_default();
    let failure = match attempt(ctx, &function)? {
        Ok(value) if value.is_unit() => Failure::new(format!("nothing was thrown{instead}")),
        Ok(value) => Failure::new(format!(
            "nothing was thrown{instead}\n  the function returned {}",
            shown(&value)
        )),
        Err(error) => {
            let [thrown, message] = ["kind", "message"].map(|key| error.get(key).cloned().unwrap_or_default());
            if kind.is_none_or(|kind| thrown.to_string() == kind) {
                return Ok(Ok(error));
            }
            Failure::new(format!("{thrown} was thrown{instead}: {message}")).with("actual", &thrown)
        }
    };
    Ok(Err(failure.with("expected", &kind.map_or(Dynamic::UNIT, Into::into))))
}
