//! Calls a script's function, and tells an operation that has failed from a mistake in the script.

use agencysh_runtime::failures::ErrorId;
use agencysh_runtime::prelude::*;
use agencysh_runtime::{EngineError, into_plain};
use rhai::EvalAltResult;

use super::error_map;
use crate::kinds;

/// The beginnings of the kinds of thrown errors that count as mistakes.
const MISTAKES: [&str; 5] = [
    kinds::ARGUMENT_TYPE,
    "assert.",
    "script.unknown_",
    kinds::SCRIPT_UNLIKE_VALUES,
    kinds::TEST_SKIPPED,
];

/// The error of a script function.
pub(crate) struct ActionError {
    /// The error in the form that `errors::normalize` returns.
    pub(crate) map: Map,
    pub(crate) id: Option<ErrorId>,
    /// True if it shows a mistake in the script or a failed assertion, rather than an operation that has failed.
    pub(crate) is_mistake: bool,
}

impl ActionError {
    /// Classifies an error; `None` if no script can catch it.
    fn of(ctx: &Call, error: &mut EvalAltResult) -> Option<Self> {
        match error.unwrap_inner() {
            EvalAltResult::ErrorRuntime(value, _) => Some(Self::from_value(value)),
            inner if inner.is_catchable() => Some(Self::from_engine_error(ctx, error)),
            _ => None,
        }
    }

    /// Classifies a value that a script or a built-in function has thrown.
    fn from_value(value: &Dynamic) -> Self {
        let map = error_map(into_plain(value.flatten_clone()));
        let kind = map.get("kind").map(ToString::to_string).unwrap_or_default();
        let context = map.get("context").and_then(|context| context.read_lock::<Map>());
        // The error concerns an option, or the embedding program has classified it.
        let is_marked =
            context.is_some_and(|context| context.contains_key("option") || context.contains_key("mistake"));

        // Once one of Rhai's errors has been caught and thrown again, its cause is no longer known.
        let is_rethrown = kind == kinds::SCRIPT_FAILED && map.get("error_num").is_none_or(Dynamic::is_unit);
        let is_engine_error = EngineError::from_caught(value).is_some() || is_rethrown;
        let is_mistake = is_marked || is_engine_error || MISTAKES.iter().any(|start| kind.starts_with(start));
        Self {
            map,
            id: ErrorId::of(value),
            is_mistake,
        }
    }

    /// Classifies an error that Rhai itself has raised, and builds the map that `catch` would produce for it.
    fn from_engine_error(ctx: &Call, error: &mut EvalAltResult) -> Self {
        // These can happen in a correct script, as when a string is not a number.
        let depends_on_data = matches!(
            error.unwrap_inner(),
            EvalAltResult::ErrorArithmetic(..)
                | EvalAltResult::ErrorArrayBounds(..)
                | EvalAltResult::ErrorStringBounds(..)
                | EvalAltResult::ErrorBitFieldBounds(..)
        );

        // The debug output starts with the name of the variant, as in `ErrorArithmetic(…)`.
        let debug_output = format!("{:?}", error.unwrap_inner());
        let variant = debug_output.split('(').next().unwrap_or_default();
        // Taking the position out first keeps it out of the message.
        let position = error.take_position();
        let caught = map_of([
            ("error", variant.into()),
            ("message", error.to_string().into()),
            ("source", ctx.call_source().map_or(Dynamic::UNIT, Into::into)),
            ("line", int_or_zero(position.line())),
            ("position", int_or_zero(position.position())),
        ]);
        error.set_position(position);
        Self {
            map: error_map(caught.into()),
            id: None,
            is_mistake: !depends_on_data,
        }
    }

    pub(crate) fn into_value(self) -> Dynamic {
        ErrorId::attach(self.id, self.map)
    }
}

/// Calls a script function. Returns its result or its error.
///
/// # Errors
/// The run has been stopped, which scripts cannot catch.
pub(crate) fn attempt(ctx: &Call, action: &FnPtr) -> Result<Result<Dynamic, ActionError>> {
    match action.call_within_context::<Dynamic>(ctx, ()) {
        Ok(value) => Ok(Ok(value)),
        Err(mut error) => ActionError::of(ctx, &mut error).map(Err).ok_or_else(|| error.into()),
    }
}

/// Implements `errors::attempt`.
pub(super) fn outcome_of(ctx: &Call, action: &FnPtr) -> Result<Map> {
    let (is_ok, value, error) = match action.call_within_context::<Dynamic>(ctx, ()) {
        Ok(value) => (true, value, Dynamic::UNIT),
        Err(mut error) => match ActionError::of(ctx, &mut error) {
            Some(failure) if !failure.is_mistake => (false, Dynamic::UNIT, failure.into_value()),
            _ => return Err(error.into()),
        },
    };
    Ok(map_of([("ok", is_ok.into()), ("value", value), ("error", error)]))
}

fn int_or_zero(number: Option<usize>) -> Dynamic {
    INT::try_from(number.unwrap_or(0)).unwrap_or(0).into()
}
