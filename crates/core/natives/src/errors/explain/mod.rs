//! Converts errors of the engine to script errors with location, stack trace and hint.
//!
//! Rhai wraps an error once for each call and import that it leaves. Removing these wrappers yields the stack trace and
//! the innermost error. That is described by `thrown` if it is a thrown value, and otherwise by the linter's `Adviser`
//! or by `engine`. Finally, the locations are mapped back to the text that the user has written.
//!
//! A *translated* source is JavaScript that was turned into Rhai in order to run it. A *ported* source is a Rhai file
//! of the user that relies on the `js` module.

mod engine;
mod thrown;

use std::sync::Arc;

use agencysh_runtime::library::SOURCE_PREFIX;
use agencysh_runtime::link::{closure_name, written_name};
use agencysh_runtime::rewrite::{CLOSURE_PREFIX, MAX_POSITION};
use agencysh_runtime::script::interpreter::Interpreter;
use agencysh_runtime::script::{Frame, Location, ScriptError};
use agencysh_runtime::{EngineError, ErrorName, NativeError};
use agencysh_syntax::index::ScriptIndex;
use rhai::{EvalAltResult, Position};

use crate::kinds;

pub use engine::{DATA_RACE_HINT, describe, stop_error};
pub use thrown::hint_for;

/// Describes an error at a position of the script with this name, with advice that needs an analysis of that script.
pub type Adviser = fn(&Interpreter, &EvalAltResult, &str, Position) -> ScriptError;

/// The linter's advice, if the host has it. The host adds this to the context.
#[derive(Default)]
pub struct InstalledAdviser(pub Option<Adviser>);

/// Explains the errors of an interpreter.
pub struct Explainer<'a> {
    interpreter: &'a Interpreter,
}

impl<'a> Explainer<'a> {
    /// Creates one for the interpreter that has run the scripts.
    pub fn new(interpreter: &'a Interpreter) -> Self {
        Self { interpreter }
    }

    /// Explains the error that ended a run of the script called `script`.
    pub fn explain_run(&self, error: &EvalAltResult, script: &str) -> ScriptError {
        // The script may have replaced the error that ended the run.
        let stop = self.interpreter.context.control.check_run().err();
        self.explain_as(error, script, stop.map(stop_error))
    }

    /// Adds location, stack trace and hint to an error of the script called `script`.
    pub fn explain(&self, error: &EvalAltResult, script: &str) -> ScriptError {
        self.explain_as(error, script, None)
    }

    /// With a `replacement`, only location and trace are taken from the error.
    fn explain_as(&self, error: &EvalAltResult, script: &str, replacement: Option<ScriptError>) -> ScriptError {
        let (error, mut name, trace) = self.unwind(error, script);

        // A script may have caught an engine error and thrown it again.
        let rethrown = match error {
            EvalAltResult::ErrorRuntime(value, _) => EngineError::from_caught(value),
            _ => None,
        };
        let position = rethrown.as_ref().map_or(error.position(), EngineError::position);
        if let Some(source) = rethrown.as_ref().and_then(|rethrown| rethrown.source.clone()) {
            name = source;
        }

        // Rhai's own wording, by which errors are recognized below. A thrown value has none, and so matches nothing.
        let message = match (&rethrown, error) {
            (Some(rethrown), _) => rethrown.message.clone(),
            (None, EvalAltResult::ErrorRuntime(..)) => String::new(),
            (None, other) => other.to_string(),
        };
        let sources = &self.interpreter.sources;

        // Most errors can be explained without analyzing the script, which is slow for large ones.
        let complete = replacement.or_else(|| match error {
            EvalAltResult::ErrorRuntime(value, _) if rethrown.is_none() => {
                Some(thrown::explain(self.interpreter, value))
            }
            _ => self.javascript_type_error(&message, &name),
        });
        let mut explained = match complete {
            Some(mut complete) => {
                complete.location = sources.location(&name, position);
                complete
            }
            None => {
                let restored = rethrown.map(|rethrown| engine::from_message(rethrown.message));
                self.explain_at(restored.as_ref().unwrap_or(error), &name, position)
            }
        };

        explained.location = user_location(explained.location, &trace);
        explained.trace = trace;
        if let Some(hint) = self.hint_for_origin(&explained, &message, script, &name, position) {
            explained.hint = Some(hint);
        }
        if explained.hint.is_none() {
            explained.hint = self.hint_for_rejection(&explained);
        }
        let explained = explained.with_identity_of(error, &self.interpreter.context);
        sources.with_original_locations(explained)
    }

    /// Names the clock as a possible cause of a status 401, which the server's own message does not.
    fn hint_for_rejection(&self, error: &ScriptError) -> Option<String> {
        if error.code != Some(401) {
            return None;
        }

        let connection = self.interpreter.context.target.connections.existing()?;
        let auth = connection.auth();
        auth.depends_on_clock()
            .then(|| format!("perhaps {}", auth.rejection_reason()))
    }

    /// Returns a better hint than the error's own if it comes from a special place: `eval`, a ported file, or the last
    /// line that Rhai can count. `script` is the script that was run, and `source` the one that has the error.
    fn hint_for_origin(
        &self,
        error: &ScriptError,
        engine_message: &str,
        script: &str,
        source: &str,
        position: Position,
    ) -> Option<String> {
        if error.kind == kinds::SCRIPT_UNKNOWN_KEY {
            if error.trace.last().is_some_and(|frame| frame.function == "eval") {
                return Some("in the text of `eval`, only map.get(key) allows a key to be missing".into());
            }
            // A ported file expects the objects of JavaScript, whose missing members are `()`.
            if source != script && self.is_ported(source) {
                return Some("code that was ported from JavaScript expects js::object(map) in place of a map".into());
            }
        }

        if error.message.ends_with("cannot be called without new") && self.interpreter.sources.is_users_rhai(source) {
            return Some("js::construct(class, …) creates an object of a class".into());
        }

        if let Some(language) = self.interpreter.context.catalogue.language()
            && let Some(exact) = language.exact_form(engine_message)
            && language.type_error_message(engine_message).is_none()
            && self.is_ported(source)
        {
            return Some(match &error.hint {
                Some(hint) => format!("{hint}\n{exact}"),
                None => exact,
            });
        }

        if position.line() == Some(MAX_POSITION) {
            return Some("the error may be in a later line: they are counted only up to here".into());
        }
        None
    }

    /// Returns the `TypeError` that corresponds to a message of the engine, if the source is translated JavaScript.
    fn javascript_type_error(&self, message: &str, source: &str) -> Option<ScriptError> {
        let language = self.interpreter.context.catalogue.language()?;
        let message = language.type_error_message(message)?;
        if !self.interpreter.sources.is_translated(source) {
            return None;
        }
        Some(NativeError::without_number(kinds::SCRIPT_THROWN, ErrorName::TypeError, message).into())
    }

    /// Returns whether a source is a user's Rhai script that uses the `js` module.
    fn is_ported(&self, source: &str) -> bool {
        let sources = &self.interpreter.sources;
        let uses_js = |text: Arc<str>| ScriptIndex::new(text.to_string()).has_tokens(&["js", "::"]);
        sources.is_users_rhai(source) && sources.text(source).is_some_and(uses_js)
    }

    /// Returns the innermost error, the name of its source, and the calls and imports around it.
    fn unwind<'e>(&self, mut error: &'e EvalAltResult, script: &str) -> (&'e EvalAltResult, String, Vec<Frame>) {
        let sources = &self.interpreter.sources;
        let mut source = script.to_owned();
        let mut trace = Vec::new();

        loop {
            let (function, inner, inner_source) = match error {
                EvalAltResult::ErrorInFunctionCall(name, reported, inner, _) => {
                    let reported = if reported.is_empty() { &source } else { reported };
                    let defining = sources.repl_input_defining(reported, written_name(name));
                    let shown = self.name_in_trace(name, reported);
                    (shown.to_owned(), inner, defining.unwrap_or_else(|| reported.clone()))
                }
                EvalAltResult::ErrorInModule(name, inner, _) => (format!("import of {name}"), inner, name.clone()),
                _ => return (error, source, trace),
            };

            // The trace leaves out calls that the user has not written.
            let is_added = matches!(error, EvalAltResult::ErrorInFunctionCall(name, ..)
                if sources.is_added_call(&source, error.position(), name));
            // An entry in JavaScript is run by a line of Rhai that the user has not typed.
            let is_entry = matches!(error, EvalAltResult::ErrorInModule(name, ..)
                if sources.is_translated(name) && !sources.is_translated(&source) && name.starts_with('<'));
            if !is_added && !is_entry {
                let location = sources.location(&source, error.position());
                trace.push(Frame { function, location });
            }
            error = inner;
            source = inner_source;
        }
    }

    /// The name under which a function of `source` appears in a stack trace. Only in JavaScript do closures have names.
    fn name_in_trace<'n>(&self, function: &'n str, source: &str) -> &'n str {
        if !function.starts_with(CLOSURE_PREFIX) {
            return written_name(function);
        }
        if !self.interpreter.sources.is_translated(source) {
            return "a closure";
        }
        match closure_name(function) {
            "" => "an anonymous function",
            name => name,
        }
    }

    /// Describes an engine error at a position of the source `name`, with the linter's advice if it is available.
    fn explain_at(&self, error: &EvalAltResult, name: &str, position: Position) -> ScriptError {
        if let Some(advise) = self.interpreter.context.extension::<InstalledAdviser>().0 {
            return advise(self.interpreter, error, name, position);
        }
        let mut described = describe(self.interpreter, error);
        described.location = self.interpreter.sources.location(name, position);
        described
    }
}

/// Returns the innermost location outside the standard library. If there is none, returns the innermost location.
fn user_location(innermost: Option<Location>, trace: &[Frame]) -> Option<Location> {
    let callers = trace.iter().rev().filter_map(|frame| frame.location.as_ref());
    let locations: Vec<&Location> = innermost.iter().chain(callers).collect();

    let of_user = locations
        .iter()
        .find(|location| !location.source.starts_with(SOURCE_PREFIX));
    of_user.or(locations.first()).copied().cloned()
}
