//! Decides whether the claim of an assertion holds. Each function returns the failure, if any.
//!
//! A claim that does not hold yields a `FailedClaim`. An `Err` means that it could not be checked, for example because
//! an argument has the wrong type.

use agencysh_logging::secrets::mask;
use agencysh_runtime::argument::as_float;
use agencysh_runtime::difference::{LONG_VALUE_CHARS, brief, without_middle};
use agencysh_runtime::failures::Failures;
use agencysh_runtime::handle::HandleType;
use agencysh_runtime::prelude::*;
use agencysh_runtime::rewrite::{CONVERSION, Operands, differ_only_in_form};
use agencysh_runtime::{nearest, to_plain};

use super::{FailedClaim, is_called_by_user};
use crate::data::regex::cached_regex;
use crate::errors::attempt::{ActionError, attempt};
use crate::errors::comparison::{describe, differences, shown};

/// Builds the failure of a claim about one value. The message is the value followed by `problem`.
fn rejected(actual: &Dynamic, problem: &str) -> FailedClaim {
    FailedClaim::new(format!("{} {problem}", shown(actual))).with("actual", actual)
}

/// Checks a claim about one value. If it does not hold, `problem` is passed to [`rejected`].
fn reject_unless(actual: &Dynamic, holds: bool, problem: &str) -> Option<FailedClaim> {
    if holds { None } else { Some(rejected(actual, problem)) }
}

pub(super) fn equal(ctx: &Call, actual: &Dynamic, expected: &Dynamic) -> Result<Option<FailedClaim>> {
    let differences = differences(ctx, actual, expected)?;
    if differences.is_empty() {
        return Ok(None);
    }

    let headline = format!("{} is not the expected {}", brief(actual), brief(expected));
    let failure = FailedClaim::new(differences.below(&headline));
    Ok(Some(failure.with("actual", actual).with("expected", expected)))
}

pub(super) fn not_equal(ctx: &Call, actual: &Dynamic, other: &Dynamic) -> Result<Option<FailedClaim>> {
    if differences(ctx, actual, other)?.is_empty() {
        return Ok(Some(rejected(
            actual,
            "is equal to the value that it should differ from",
        )));
    }
    let problem = format!(
        "differs from {} only as a number does from a string; {CONVERSION}",
        brief(other)
    );
    Ok(reject_unless(
        actual,
        !differ_only_in_form(&to_plain(actual), &to_plain(other)),
        &problem,
    ))
}

pub(super) fn close(actual: &Dynamic, expected: &Dynamic, tolerance: &Dynamic) -> Result<Option<FailedClaim>> {
    let (Some(center), Some(radius)) = (as_float(expected), as_float(tolerance)) else {
        return Err(NativeError::wrong_type(
            "the expected value and the tolerance must be numbers",
        ));
    };
    ensure!(radius >= 0.0, "the tolerance must be 0 or more, not {radius}");
    let Some(number) = as_float(actual) else {
        return Ok(Some(rejected(actual, "is not a number")));
    };

    // Large ids can differ by less than the precision of a float.
    let distance = if let (Ok(actual), Ok(expected)) = (actual.as_int(), expected.as_int()) {
        actual.abs_diff(expected) as f64
    } else if number.total_cmp(&center).is_eq() && !number.is_nan() {
        // The difference of equal infinities would be NaN.
        0.0
    } else {
        (number - center).abs()
    };

    let problem = format!("is not the expected {expected} ± {tolerance}: it is off by {distance}");
    Ok(reject_unless(actual, distance <= radius, &problem).map(|failure| failure.with("expected", expected)))
}

/// The condition of `assert`; the failure shows the comparisons in it that have failed.
pub(super) fn condition(ctx: &Call, run: &Run, actual: &Dynamic) -> Option<FailedClaim> {
    let comparisons = run.extension::<Operands>().take(ctx);
    if actual.as_bool() == Ok(true) {
        return None;
    }

    let text = if let [only] = &comparisons[..] {
        describe(ctx, only)
    } else {
        let mut lines = vec!["the condition is false".to_owned()];
        lines.extend(comparisons.iter().map(|comparison| describe(ctx, comparison)));
        lines.join("\n").replace('\n', "\n  ")
    };
    Some(FailedClaim::new(text).with("actual", actual))
}

/// Looks for an element of an array, a substring of a string, or a key of a map. A handle, such as a `Server`, is
/// looked up in a map with the `contains` function that is registered for its type.
pub(super) fn contains(ctx: &Call, container: &Dynamic, item: &Dynamic) -> Result<Option<FailedClaim>> {
    let failure = |problem: &str| Some(rejected(container, problem).with("item", item));

    if let Some(elements) = container.read_lock::<Array>() {
        for element in elements.iter() {
            if differences(ctx, element, item)?.is_empty() {
                return Ok(None);
            }
        }
    } else if let Some(text) = container.read_lock::<ImmutableString>() {
        if text.contains(&searched_text(item)?) {
            return Ok(None);
        }
    } else if container.is_map() && HandleType::of(item).is_some() {
        if ctx.call_native_fn("contains", (container.clone(), item.clone()))? {
            return Ok(None);
        }
    } else if let Some(map) = container.read_lock::<Map>() {
        return Ok(missing_key(&map, &searched_text(item)?).and_then(|problem| failure(&problem)));
    } else {
        return Ok(failure("is not an array, a map or a string"));
    }

    Ok(failure(&format!("does not contain {}", brief(item))))
}

/// Returns an item as the key or substring to search for. Only strings and characters qualify.
fn searched_text(item: &Dynamic) -> Result<String> {
    if item.is_string() || item.is_char() {
        return Ok(item.to_string());
    }
    let message = format!("a key or a substring must be a string, not {}", brief(item));
    Err(NativeError::wrong_type(message))
}

/// Says that `map` lacks the key, and which keys it has instead; `None` if it has the key.
fn missing_key(map: &Map, key: &str) -> Option<String> {
    if map.contains_key(key) {
        return None;
    }

    let keys: Array = map.keys().map(|key| key.as_str().into()).collect();
    let near = nearest(key, map.keys().map(|key| key.as_str()));
    let hint = near.map(|near| format!("\n  did you mean {}?", brief(&near.into())));
    Some(format!(
        "has no key {}\n  its keys are {}{}",
        brief(&key.into()),
        shown(&keys.into()),
        hint.unwrap_or_default()
    ))
}

pub(super) fn matches(run: &Run, actual: &Dynamic, pattern: &str) -> Result<Option<FailedClaim>> {
    let Some(text) = actual.read_lock::<ImmutableString>() else {
        return Ok(Some(rejected(actual, "is not a string")));
    };

    let problem = format!("does not match {}", without_middle(pattern, LONG_VALUE_CHARS));
    let failure = reject_unless(actual, cached_regex(run, pattern)?.is_match(&text), &problem);
    Ok(failure.map(|failure| failure.with("pattern", &pattern.into())))
}

/// Returns the error that `action` throws if it is of this kind, or else the failure.
///
/// Without a `kind`, any error is accepted, except a mistake in the user's own script. Otherwise a misspelled function
/// name in `action` would make the assertion pass.
pub(super) fn throws(
    ctx: &Call,
    run: &Run,
    action: &Dynamic,
    kind: Option<&str>,
) -> Result<Result<Dynamic, FailedClaim>> {
    let Some(function) = action.read_lock::<FnPtr>().map(|function| function.clone()) else {
        return Ok(Err(rejected(action, "is not a function")));
    };

    let is_expected = |error: &ActionError| match kind {
        Some(kind) => error.map.get("kind").cloned().unwrap_or_default().to_string() == kind,
        None => !error.is_mistake || !is_called_by_user(ctx, run),
    };
    match attempt(ctx, &function)? {
        Err(error) if is_expected(&error) => {
            // A recorded failure is withdrawn only if the caller has named its kind.
            let expected_id = if kind.is_some() { error.id } else { None };
            run.extension::<Failures>().withdraw(expected_id);
            Ok(Ok(error.into_value()))
        }
        unexpected => Ok(Err(unexpected_outcome(unexpected, kind))),
    }
}

/// Describes what an action has returned or thrown in place of the error that `throws` expects.
fn unexpected_outcome(outcome: Result<Dynamic, ActionError>, kind: Option<&str>) -> FailedClaim {
    let instead = kind.map(|kind| format!(", not {kind}")).unwrap_or_default();
    let failure = match outcome {
        Ok(value) if value.is_unit() => FailedClaim::new(format!("nothing was thrown{instead}")),
        Ok(value) => FailedClaim::new(format!(
            "nothing was thrown{instead}\n  the function returned {}",
            shown(&value)
        )),
        Err(error) => {
            let [thrown, message] = ["kind", "message"].map(|key| error.map.get(key).cloned().unwrap_or_default());
            let message = mask(&message.to_string());
            let text = match kind {
                Some(_) => format!("{thrown} was thrown{instead}: {message}"),
                None => format!(
                    "{thrown} was thrown, which shows a mistake in the test: {message}\n  \
                     if this error is expected, write assert::throws(action, \"{thrown}\")"
                ),
            };
            let failure = FailedClaim::new(text).with("actual", &thrown);
            if error.is_mistake && !thrown.to_string().starts_with("assert.") {
                failure.with("mistake", &Dynamic::TRUE)
            } else {
                failure
            }
        }
    };
    failure.with("expected", &kind.map_or(Dynamic::UNIT, Into::into))
}
