//! The kinds and messages of the engine's own errors.

use agencysh_control::Stop;
use agencysh_runtime::script::ScriptError;
use agencysh_runtime::script::interpreter::Interpreter;
use rhai::{EvalAltResult, ParseErrorType, Position};

use super::thrown;
use crate::kinds;

/// The remedy for the error `script.data_race`.
pub const DATA_RACE_HINT: &str = "a closure may only read the variable with which its chain of methods begins, \
    and only if it is written in that chain and the chain changes nothing\n\
    store what the closure needs in another variable first, or use a `for` loop\n\
    a closure that is stored in a map reaches that map as `this`";

/// Describes an error without looking at the script. `error` must be the innermost one, not a call or import wrapper.
pub fn describe(interpreter: &Interpreter, error: &EvalAltResult) -> ScriptError {
    let simple = |kind: &str, message: &str, hint: &str| ScriptError::new(kind, message).with_hint(hint.to_owned());

    match error {
        EvalAltResult::ErrorRuntime(value, _) => thrown::explain(interpreter, value),
        EvalAltResult::ErrorTerminated(token, _) => {
            let stopped = token.clone().try_cast::<Stop>().map(stop_error);
            stopped.unwrap_or_else(|| ScriptError::new(kinds::RUN_ENDED, "the run was ended"))
        }
        EvalAltResult::ErrorParsing(ParseErrorType::ModuleUndefined(name), _)
        | EvalAltResult::ErrorModuleNotFound(name, _) => {
            let missing = interpreter.context.catalogue.missing_feature(name);
            let message = missing.unwrap_or_else(|| format!("unknown module '{name}'"));
            ScriptError::new(kinds::SCRIPT_UNKNOWN_MODULE, message)
        }
        EvalAltResult::ErrorParsing(ParseErrorType::VariableUndefined(_), _)
        | EvalAltResult::ErrorVariableNotFound(..) => {
            ScriptError::new(kinds::SCRIPT_UNKNOWN_VARIABLE, message_of(error))
        }
        EvalAltResult::ErrorParsing(..) => ScriptError::new(kinds::SCRIPT_SYNTAX, message_of(error)),
        EvalAltResult::ErrorFunctionNotFound(..) => ScriptError::new(kinds::SCRIPT_UNKNOWN_FUNCTION, message_of(error)),
        EvalAltResult::ErrorPropertyNotFound(key, _) => agencysh_runtime::missing_key::error(key).into(),
        EvalAltResult::ErrorDataRace(..) => simple(
            kinds::SCRIPT_DATA_RACE,
            "a closure uses a variable that is locked",
            DATA_RACE_HINT,
        ),
        EvalAltResult::ErrorStackOverflow(_) => {
            let limits = &interpreter.context.limits;
            let levels = limits.call_depth.min(agencysh_runtime::MAX_CALL_DEPTH);
            let message = format!("function calls are nested more than {levels} levels deep");
            simple(
                kinds::SCRIPT_STACK_OVERFLOW,
                &message,
                "is there an infinite recursion?",
            )
        }
        EvalAltResult::ErrorDataTooLarge(part, _) => simple(
            kinds::LIMIT_SIZE,
            &format!("a value became too large: {}", part.to_lowercase()),
            "the run's limits can be raised",
        ),
        EvalAltResult::ErrorUnboundThis(_) => simple(
            kinds::SCRIPT_UNBOUND_THIS,
            "'this' has no value here",
            "call the function as a method: value.function(); a closure does not get the `this` around it",
        ),
        // In conditions, the engine names the type as Rust does.
        EvalAltResult::ErrorMismatchDataType(_, actual, _) => {
            let name = interpreter.engine.map_type_name(actual);
            ScriptError::new(kinds::SCRIPT_FAILED, message_of(error).replace(actual, name))
        }
        _ => ScriptError::new(kinds::SCRIPT_FAILED, message_of(error)),
    }
}

/// Rebuilds an error from its message, which is all that a `catch` block received.
///
/// Only three variants are recognized, by Rhai's wording. Any other message becomes an `ErrorSystem` with an empty
/// prefix, which is displayed as the message alone.
pub(super) fn from_message(message: String) -> EvalAltResult {
    if let Some(signature) = message.strip_prefix("Function not found: ") {
        return EvalAltResult::ErrorFunctionNotFound(signature.to_owned(), Position::NONE);
    }
    if message.contains(" property '") {
        return EvalAltResult::ErrorDotExpr(message, Position::NONE);
    }
    if let Some(types) = message.strip_prefix("Indexer unavailable: ") {
        return EvalAltResult::ErrorIndexingType(types.to_owned(), Position::NONE);
    }
    EvalAltResult::ErrorSystem(String::new(), message.into())
}

/// Returns the error of a run that a deadline, a limit or an interrupt has ended.
pub fn stop_error(stop: Stop) -> ScriptError {
    let hint = match &stop {
        Stop::Interrupted | Stop::ScriptDeadline { .. } => None,
        Stop::TooManyOperations { .. } => Some("is there an infinite loop? the run's limits can be raised"),
        Stop::TooMuchMemory { .. } => Some("the run's limits can be raised"),
        Stop::TooMuchOutput { .. } => Some("print less, or raise the run's limits"),
        _ => Some("give the run a later deadline, or find what it waits for"),
    };

    let mut error = ScriptError::new(stop.kind(), stop.to_string());
    error.hint = hint.map(str::to_owned);
    error.stop = Some(stop);
    error
}

/// Returns the engine's message without the position at its end.
fn message_of(error: &EvalAltResult) -> String {
    let mut text = error.to_string();
    if !error.position().is_none()
        && let Some(end) = text.rfind(" (line ")
    {
        text.truncate(end);
    }
    text.trim_end().to_owned()
}
