//! Calls the functions of scripts that have run, and evaluates expressions for the bindings.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use agencysh_natives::errors::explain::stop_error;
use agencysh_natives::{Invocation, NativeContext, NativeError, from_json, to_json};
use agencysh_os::lock;
use agencysh_runtime::rewrite::CLOSURE_PREFIX;
use agencysh_runtime::script::CallState;
use agencysh_runtime::script::interpreter::{Interpreter, without_top_level_code};
use rhai::{AST, CallFnOptions, Dynamic, EvalAltResult, FnPtr, Position, Scope};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::outcome::{RunResult, ScriptOutcome, from_result};
use super::run::without_objects;
use super::{Host, HostError};
use crate::host::kinds;

/// A script that has run, and whose functions can still be called.
#[derive(Clone)]
pub(super) struct CallableScript {
    ast: Arc<AST>,
    text: Arc<str>,
}

/// A function of an earlier script, or a closure of the last one.
pub(crate) enum Callee<'a> {
    Name(&'a str),
    Closure(FnPtr),
}

impl Host {
    /// Calls a function of the last script that has defined it. An array contains the arguments; any other value is the
    /// only argument. Modules that the script imports are available, its variables and constants are not. Returns null
    /// if the function calls `exit(0)`.
    ///
    /// ```
    /// use serde_json::json;
    /// let host = agencysh::Host::builder().build()?;
    /// host.eval("fn plan(db, n) { #{ db: db, shards: n } }")?;
    /// assert_eq!(host.call("plan", json!(["shop", 2]))?, json!({"db": "shop", "shards": 2}));
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    ///
    /// # Errors
    /// There is no such function, it fails, or its result cannot be represented in JSON.
    pub fn call(&self, function: &str, arguments: Value) -> Result<Value, HostError> {
        let arguments = match arguments {
            Value::Array(arguments) => arguments.into_iter().map(from_json).collect(),
            argument => vec![from_json(argument)],
        };
        let outcome = call_function(self, function, arguments, None)?;
        to_json(&outcome.value).map_err(|error| self.result_error(error))
    }

    /// As [`Self::call`], but with Rust types for the arguments and the result. Pass the arguments as a tuple or `()`.
    ///
    /// ```
    /// let host = agencysh::Host::builder().build()?;
    /// host.eval("fn add(a, b) { a + b }")?;
    /// assert_eq!(host.call_as::<i64>("add", (40, 2))?, 42);
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    ///
    /// # Errors
    /// As [`Self::call`]. Also fails if the arguments cannot be converted to JSON, or the result has another type.
    pub fn call_as<T: DeserializeOwned>(&self, function: &str, arguments: impl Serialize) -> Result<T, HostError> {
        let arguments = serde_json::to_value(arguments)
            .map_err(|error| NativeError::wrong_type(format!("the arguments: {error}")))?;
        let arguments = if arguments.is_null() {
            Value::Array(Vec::new())
        } else {
            arguments
        };
        from_result(self.call(function, arguments)?)
    }

    /// Turns the failure to convert a function's result into an error of the last script.
    fn result_error(&self, error: NativeError) -> HostError {
        let name = self
            .lock_run()
            .ok()
            .and_then(|_running| Some(self.last_script()?.source()?.to_owned()));
        let error = error.into_engine_error(Position::NONE);
        self.explain_error(&error, &name.unwrap_or_default())
    }

    /// Compiles the text of a script file without running it, so that its functions can be called.
    pub(crate) fn load(&self, path: &Path, text: &str) -> Result<AST, HostError> {
        let _running = self.lock_run()?;
        let name = path.to_string_lossy();
        self.context.set_invocation(Invocation {
            script: Some(path.to_owned()),
            arguments: Vec::new(),
        });
        self.start_run(Some(path), self.timeout);

        let ast = self
            .compile(&name, text)?
            .map_err(|error| self.explain_error(&error, &name))?;
        self.keep_functions(without_top_level_code(&ast, &Scope::new()), text);
        Ok(ast)
    }

    /// Makes the functions of a script callable, in place of earlier ones with the same signatures.
    pub(super) fn keep_functions(&self, ast: AST, text: &str) {
        let script = CallableScript {
            ast: Arc::new(ast),
            text: text.into(),
        };
        for function in script.ast.iter_functions() {
            if !function.name.starts_with(CLOSURE_PREFIX) {
                lock(&self.functions).insert((function.name.to_owned(), function.params.len()), script.clone());
            }
        }
        *lock(&self.last_script) = Some(script.ast);
    }

    /// Returns the script in which to call a function. That is the last one if none has defined it.
    fn script_with(&self, function: &str, parameters: usize) -> Result<Option<Arc<AST>>, HostError> {
        let Some(script) = lock(&self.functions).get(&(function.to_owned(), parameters)).cloned() else {
            return Ok(self.last_script());
        };

        // Errors quote the text that was last compiled under a name, and all evaluations have the same name.
        let name = script.ast.source().unwrap_or_default();
        if self.interpreter.sources.text(name).as_ref() != Some(&script.text) {
            drop(self.compile(name, &script.text)?);
        }
        Ok(Some(script.ast))
    }

    /// Calls a function or a closure.
    pub(crate) fn call_in_script(
        &self,
        callee: Callee<'_>,
        arguments: Vec<Dynamic>,
        timeout: Option<Duration>,
    ) -> RunResult {
        let _running = self.lock_run()?;
        let function = match &callee {
            Callee::Name(name) => (*name).to_owned(),
            Callee::Closure(closure) => closure.fn_name().to_owned(),
        };
        self.start_run(None, timeout);
        self.interpreter.resolver.drop_changed_modules();
        let Some(script) = self.script_with(&function, arguments.len())? else {
            let message = format!("no script has been run that could define '{function}'");
            return Err(HostError::new(kinds::HOST_NOTHING_TO_CALL, message));
        };

        let ast = Arc::clone(&script);
        let is_translated = self.interpreter.sources.is_translated(ast.source().unwrap_or_default());
        let result = match callee {
            Callee::Name(_) => self.run_on_script_stack(move |Interpreter { engine, context, .. }| {
                let arguments = in_language(context, is_translated, arguments);
                let options = CallFnOptions::new().eval_ast(true).in_all_namespaces(false);
                let result = engine.call_fn_with_options(options, &mut Scope::new(), &ast, function, arguments);
                result.map(without_objects)
            }),
            Callee::Closure(closure) => self.run_on_script_stack(move |Interpreter { engine, .. }| {
                let mut scope = Scope::new();
                // The closure is passed as a variable, because as a constant it would lose its environment.
                scope.push("closure", closure);
                scope.push("arguments", arguments);
                let call = engine.compile_with_scope(&scope, "js::apply(closure, (), arguments)")?;
                let mut script = ast.merge(&call);
                // Imports are relative to the script.
                script.set_source(ast.source().unwrap_or_default());
                engine.eval_ast_with_scope(&mut scope, &script).map_err(|mut error| {
                    // The position of that call is not one in the script.
                    if matches!(*error, EvalAltResult::ErrorInFunctionCall(..)) {
                        error.set_position(Position::NONE);
                    }
                    error
                })
            }),
        };
        self.to_outcome(script.source().unwrap_or_default(), result?)
    }

    /// Calls a function in the state of the script that has paused. That run holds the lock of this host.
    pub(crate) fn call_during_pause(
        &self,
        function: FnPtr,
        arguments: Vec<Dynamic>,
        state: CallState,
        timeout: Option<Duration>,
    ) -> RunResult {
        self.reset_limits(timeout);

        let name = state.source().to_owned();
        let result =
            self.run_on_script_stack(move |Interpreter { engine, .. }| state.call(engine, &function, arguments))?;
        self.to_outcome(&name, result)
    }
}

/// Converts data to the values of JavaScript, if it is for a function that has been translated.
pub(super) fn in_language(context: &NativeContext, is_translated: bool, values: Vec<Dynamic>) -> Vec<Dynamic> {
    match context.catalogue.language() {
        Some(language) if is_translated => {
            let values = values.into_iter();
            values.map(|value| language.convert_data(context, value)).collect()
        }
        _ => values,
    }
}

/// As [`Host::call`], with Rhai values. `timeout` replaces the deadline of the host.
///
/// # Errors
/// As [`Host::call`].
pub fn call_function(
    host: &Host,
    function: &str,
    arguments: Vec<Dynamic>,
    timeout: Option<Duration>,
) -> Result<ScriptOutcome, HostError> {
    host.call_in_script(Callee::Name(function), arguments, timeout.or(host.timeout))
}

/// Evaluates an expression with variables, which is how a binding uses handles. The last script stays callable.
///
/// `deadline` is a time on the clock of the host, and applies besides its own. Inside a function that a script of
/// the host has called, the expression is part of that run, and the limits of that run apply too.
///
/// # Errors
/// The expression fails.
pub fn eval_with(
    host: &Host,
    expression: &str,
    variables: Scope<'static>,
    deadline: Option<Instant>,
) -> Result<ScriptOutcome, HostError> {
    host.owner.check()?;
    if host.run_lock.is_held_by_this_thread() {
        return eval_in_callback(host, expression, variables, deadline).map_err(without_location);
    }

    let _running = host.lock_run()?;
    let shortest_timeout = [time_until(host, deadline), host.timeout].into_iter().flatten().min();
    host.start_run(None, shortest_timeout);
    host.interpreter.resolver.drop_changed_modules();
    let outcome = evaluate(host, "<call>", expression, variables).and_then(|result| host.to_outcome("<call>", result));

    // Handles share the control of the host, and may be passed to another host after the deadline.
    host.reset_limits(None);
    outcome.map_err(without_location)
}

/// Evaluates an expression within the run that has called back. It neither takes the lock again nor resets the limits.
fn eval_in_callback(host: &Host, expression: &str, variables: Scope<'static>, deadline: Option<Instant>) -> RunResult {
    let control = &host.context.control;
    // A sleep ends at a script timeout without an error, so the deadline needs a check of its own.
    let check_deadline = || match time_until(host, deadline) {
        Some(Duration::ZERO) => control.check(),
        _ => Ok(()),
    };

    let timeout = time_until(host, deadline).unwrap_or(Duration::MAX);
    control.with_script_timeout(timeout, || -> RunResult {
        check_deadline().map_err(stop_error)?;
        let result = evaluate(host, "<callback>", expression, variables)?;
        let outcome = host.outcome_of_script("<callback>", result)?;
        check_deadline().map_err(stop_error)?;
        host.check_exit_code(outcome)
    })
}

/// Compiles and evaluates an expression that errors call `name`. The outer error means that it could not be started.
fn evaluate(
    host: &Host,
    name: &'static str,
    expression: &str,
    mut variables: Scope<'static>,
) -> Result<Result<Dynamic, Box<EvalAltResult>>, HostError> {
    host.context.control.check_run().map_err(stop_error)?;
    let expression = expression.to_owned();
    host.run_on_script_stack(move |interpreter| {
        let ast = interpreter.compile(&variables, name, &expression)?;
        interpreter
            .engine
            .eval_ast_with_scope(&mut variables, &ast)
            .map(without_objects)
    })
}

/// The time that is left until `deadline`, by the clock of the host.
fn time_until(host: &Host, deadline: Option<Instant>) -> Option<Duration> {
    deadline.map(|deadline| deadline.saturating_duration_since(host.context.control.environment().now()))
}

/// Removes the references to code that the user has not written.
fn without_location(mut error: HostError) -> HostError {
    error.error.location = None;
    error.error.trace.clear();
    error
}
