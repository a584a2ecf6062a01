//! Messages and advice for the errors of the engine.
//!
//! This file dispatches by error kind to `syntax`, `variables`, `functions`, `values` or `thrown`. `javascript`
//! recognizes JavaScript habits. The rules of `check` give the same advice for what they find before a run.

pub(crate) mod functions;
pub(crate) mod handles;
pub(crate) mod javascript;
mod syntax;
pub(crate) mod thrown;
mod values;
pub(crate) mod variables;

use agencysh_control::Stop;
use agencysh_natives::handle::type_named;
use agencysh_runtime::script::ScriptError;
use rhai::{EvalAltResult, ParseErrorType, Position};

use crate::diagnostic::{Diagnostic, Hint};
use crate::names::Names;

pub(crate) const DATA_RACE_HINT: &str = "a closure may only read the variable with which its chain of methods begins, \
    and only if it is written in that chain and the chain changes nothing\n\
    store what the closure needs in another variable first, or use a `for` loop\n\
    a closure that is stored in a map reaches that map as `this`";

/// Explains an error at an offset of a script. `error` must be the innermost one, not a call or import wrapper.
pub(crate) fn explain(error: &EvalAltResult, offset: usize, names: &Names<'_>) -> Diagnostic {
    let source = names.source;
    let simple = |kind, message: &str, hint| source.diagnostic(kind, offset, message).with_hint(Hint::new(hint));

    let diagnostic = match error {
        EvalAltResult::ErrorRuntime(value, _) => {
            return source.locate(thrown::explain(value), offset);
        }
        EvalAltResult::ErrorTerminated(token, _) => {
            let stopped = token.clone().try_cast::<Stop>().map(stop_error);
            let error = stopped.unwrap_or_else(|| ScriptError::new("run.ended", "the run was ended"));
            return source.locate(error, offset);
        }
        EvalAltResult::ErrorParsing(ParseErrorType::VariableUndefined(name), _)
        | EvalAltResult::ErrorVariableNotFound(name, _) => variables::unknown(name, offset, names),
        EvalAltResult::ErrorParsing(ParseErrorType::ModuleUndefined(name), _)
        | EvalAltResult::ErrorModuleNotFound(name, _) => variables::unknown_module(name, offset, names),
        EvalAltResult::ErrorParsing(error, _) => syntax::explain(error, offset, source),
        EvalAltResult::ErrorFunctionNotFound(signature, _) => functions::explain(signature, offset, names),
        EvalAltResult::ErrorDataRace(..) => simple(
            "script.data_race",
            "a closure uses a variable that is locked",
            DATA_RACE_HINT,
        ),
        EvalAltResult::ErrorStackOverflow(_) => {
            let limits = &names.linter.interpreter.context.limits;
            let levels = limits.call_depth.min(agencysh_runtime::MAX_CALL_DEPTH);
            let message = format!("functions call each other more than {levels} levels deep");
            simple("script.stack_overflow", &message, "is there an infinite recursion?")
        }
        EvalAltResult::ErrorDataTooLarge(part, _) => simple(
            "limit.size",
            &format!("a value became too large: {}", part.to_lowercase()),
            "the run's limits can be raised",
        ),
        EvalAltResult::ErrorUnboundThis(_) => simple(
            "script.unbound_this",
            "'this' has no value here",
            "call the function as a method: value.function(); a closure does not get the `this` around it",
        ),
        EvalAltResult::ErrorMismatchDataType(expected, actual, _)
            if expected == "string"
                && let Some(handle) = type_named(names.linter.interpreter.engine.map_type_name(actual)) =>
        {
            let message = format!("a key must be a string, not {}", handle.noun);
            source
                .diagnostic("script.failed", offset, message)
                .with_hint(handles::key_hint(handle))
        }
        other if let Some((message, hint)) = values::member_of_unit(other, offset, &source.index) => {
            source.diagnostic("script.failed", offset, message).with_hint(hint)
        }
        other => {
            let hint = values::hint(other, offset, names);
            source
                .diagnostic("script.failed", offset, message_of(other))
                .with_hint(hint)
        }
    };

    // Advice about Rhai is of no use to the author of JavaScript.
    if names.linter.interpreter.sources.is_translated(&source.name) {
        return diagnostic.with_hint(Hint::new("this file runs as its translation into Rhai"));
    }
    if source.name.ends_with(".js") {
        let hint = Hint::new(format!("this is a host of Rhai: {}", javascript::PORT_ADVICE));
        return diagnostic.with_hint(hint);
    }
    diagnostic
}

/// Rebuilds an error from its message, which is all that a `catch` block received.
pub(crate) fn from_message(message: String) -> EvalAltResult {
    match message.strip_prefix("Function not found: ") {
        Some(signature) => EvalAltResult::ErrorFunctionNotFound(signature.to_owned(), Position::NONE),
        None if message.contains(" property '") => EvalAltResult::ErrorDotExpr(message, Position::NONE),
        None if let Some(types) = message.strip_prefix("Indexer unavailable: ") => {
            EvalAltResult::ErrorIndexingType(types.to_owned(), Position::NONE)
        }
        None => EvalAltResult::ErrorSystem(String::new(), message.into()),
    }
}

/// Returns the error of a run that a deadline, a limit or an interrupt has ended.
pub fn stop_error(stop: Stop) -> ScriptError {
    let (kind, hint) = match &stop {
        Stop::Interrupted => ("run.interrupted", None),
        Stop::TooManyOperations { .. } => (
            "limit.operations",
            Some("is there an infinite loop? the run's limits can be raised"),
        ),
        Stop::TooMuchMemory { .. } => ("limit.memory", Some("the run's limits can be raised")),
        Stop::TooMuchOutput { .. } => ("limit.output", Some("print less, or raise the run's limits")),
        Stop::ScriptDeadline { .. } => (stop.kind(), None),
        _ => (
            "deadline.reached",
            Some("give the run a later deadline, or find what it waits for"),
        ),
    };

    let mut error = ScriptError::new(kind, stop.to_string());
    error.hint = hint.map(str::to_owned);
    error.stop = Some(stop);
    error
}

/// Returns the engine's message without the position at its end.
fn message_of(error: &EvalAltResult) -> String {
    let text = error.to_string();
    let end = text.rfind(" (line ").filter(|_| !error.position().is_none());
    text[..end.unwrap_or(text.len())].trim_end().to_owned()
}
