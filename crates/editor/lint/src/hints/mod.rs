//! Messages and advice for the errors of the engine.
//!
//! This file dispatches by error kind to `syntax`, `variables`, `functions` or `values`. `javascript`
//! recognizes JavaScript habits. The rules of `check` give the same advice for what they find before a run.

pub(crate) mod functions;
pub(crate) mod handles;
pub(crate) mod javascript;
mod syntax;
mod values;
pub(crate) mod variables;

use agencysh_natives::errors::explain::describe;
use agencysh_natives::handle::type_named;
use rhai::{EvalAltResult, ParseErrorType};

use crate::diagnostic::{Diagnostic, Hint};
use crate::kinds;
use crate::names::KnownNames;

/// Explains an error at an offset of a script. `error` must be the innermost one, not a call or import wrapper.
pub(crate) fn explain(error: &EvalAltResult, offset: usize, names: &KnownNames<'_>) -> Diagnostic {
    let source = names.source;
    // This is the error as the host describes it without the linter.
    let described = || source.locate(describe(names.linter.interpreter, error), offset);

    let diagnostic = match error {
        // These errors keep their own message and hint, even in JavaScript.
        EvalAltResult::ErrorRuntime(..)
        | EvalAltResult::ErrorTerminated(..)
        | EvalAltResult::ErrorPropertyNotFound(..) => return described(),
        EvalAltResult::ErrorParsing(ParseErrorType::VariableUndefined(name), _)
        | EvalAltResult::ErrorVariableNotFound(name, _) => variables::unknown(name, offset, names),
        EvalAltResult::ErrorParsing(ParseErrorType::ModuleUndefined(name), _)
        | EvalAltResult::ErrorModuleNotFound(name, _) => match names.catalogue().missing_feature(name) {
            Some(_) => described(),
            None => variables::unknown_module(name, offset, names),
        },
        EvalAltResult::ErrorParsing(error, _) => syntax::explain(error, offset, source),
        EvalAltResult::ErrorFunctionNotFound(signature, _) => functions::explain(signature, offset, names),
        EvalAltResult::ErrorMismatchDataType(expected, actual, _)
            if expected == "string"
                && let Some(handle) = type_named(names.linter.interpreter.engine.map_type_name(actual)) =>
        {
            let message = format!("a key must be a string, not {}", handle.noun);
            source
                .diagnostic(kinds::SCRIPT_FAILED, offset, message)
                .with_hint(handles::key_hint(handle))
        }
        other if let Some((message, hint)) = values::member_of_unit(other, offset, &source.index) => {
            source.diagnostic(kinds::SCRIPT_FAILED, offset, message).with_hint(hint)
        }
        other => described().with_hint(values::hint(other, offset, names)),
    };

    // Advice about Rhai is of no use to the author of JavaScript.
    if names.linter.interpreter.sources.is_translated(&source.name) {
        return diagnostic.with_hint(Hint::new("this file runs as its translation into Rhai"));
    }
    if source.name.ends_with(".js") {
        let hint = Hint::new(format!("this is a Rhai host: {}", javascript::PORT_ADVICE));
        return diagnostic.with_hint(hint);
    }
    diagnostic
}
