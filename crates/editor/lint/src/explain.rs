//! Adds advice to the errors of a run.

use agencysh_runtime::script::ScriptError;
use agencysh_runtime::script::interpreter::Interpreter;
use rhai::{EvalAltResult, Position};

use crate::certain::with_other_errors;
use crate::diagnostic::IndexedSource;
use crate::names::KnownNames;
use crate::semantic::AnalyzedScript;
use crate::{Linter, hints};

/// The [`Adviser`](agencysh_natives::errors::explain::Adviser) of hosts that have the linter.
///
/// `name` is the source in which the error occurred. If its text is unknown, it is treated as empty, so the advice
/// rests on the error alone.
pub fn advise(interpreter: &Interpreter, error: &EvalAltResult, name: &str, position: Position) -> ScriptError {
    let linter = Linter::new(interpreter);
    let sources = &interpreter.sources;
    let source = IndexedSource::new(name, sources.text(name).as_deref().unwrap_or_default());
    let mut names = KnownNames::new(&linter, &source);
    for (name, text) in sources.earlier_repl_inputs(name) {
        names.add_declarations(&IndexedSource::new(name, &*text));
    }

    let mut diagnostic = hints::explain(error, source.offset(position), &names);
    if matches!(error, EvalAltResult::ErrorFunctionNotFound(..))
        && let Ok(ast) = linter.parse(&source.index.text)
    {
        diagnostic = with_other_errors(
            diagnostic,
            &AnalyzedScript::new(linter.catalogue(), &source, &ast),
            &names,
        );
    }

    let mut explained = diagnostic.error;
    // Without a position or a text, the location computed above is merely the end of the text.
    if position.is_none() || source.index.text.is_empty() {
        explained.location = sources.location(name, position);
    }
    explained
}
