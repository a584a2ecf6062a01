//! Adds advice to the errors of a run.

use agencysh_runtime::script::ScriptError;
use agencysh_runtime::script::interpreter::Interpreter;
use rhai::{EvalAltResult, Position};

use crate::certain::with_other_errors;
use crate::diagnostic::Source;
use crate::names::Names;
use crate::semantic::Script;
use crate::{Linter, hints};

/// The [`Adviser`](agencysh_natives::explain::Adviser) of hosts that have the linter.
pub fn advise(interpreter: &Interpreter, error: &EvalAltResult, name: &str, position: Position) -> ScriptError {
    let linter = Linter::new(interpreter);
    let sources = &interpreter.sources;
    let source = Source::new(name, sources.text(name).as_deref().unwrap_or_default());
    let mut names = Names::new(&linter, &source);
    for (name, text) in sources.earlier_repl_inputs(name) {
        names.add_declarations(&Source::new(name, &*text));
    }

    let offset = (!position.is_none()).then(|| source.offset(position));
    let mut diagnostic = hints::explain(error, offset.unwrap_or(source.index.text.len()), &names);
    if matches!(error, EvalAltResult::ErrorFunctionNotFound(..))
        && let Ok(ast) = linter.parse(&source.index.text)
    {
        diagnostic = with_other_errors(diagnostic, &Script::new(&source, &ast), &names);
    }
    let mut explained = diagnostic.error;
    if offset.is_none() || source.index.text.is_empty() {
        explained.location = sources.location(name, position);
    }
    explained
}
