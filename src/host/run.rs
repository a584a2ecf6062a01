//! Runs of scripts and calls of their functions.
//!
//! A run takes the lock of the host, starts the deadline, reads or translates the code, compiles and checks it, and
//! evaluates it on the script stack. Its functions are kept for later calls.
//!
//! The engine's result alone does not decide whether a run has succeeded. `to_outcome` also considers limits, `exit`,
//! recorded failures, failed cleanups and failed suites.

use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use agencysh_control::Stop;
use agencysh_natives::errors::explain::{Explainer, stop_error};
use agencysh_natives::testing::test::TestRegistry;
use agencysh_natives::{Invocation, NativeError, from_json, into_plain, to_json};
use agencysh_os::lock;
use agencysh_runtime::failures::Failures;
use agencysh_runtime::language::{Language, missing_translator};
use agencysh_runtime::link::CurrentLine;
use agencysh_runtime::rewrite::CLOSURE_PREFIX;
use agencysh_runtime::script::interpreter::{CompileResult, Interpreter, without_top_level_code};
use agencysh_runtime::script::{CallState, read_script};
use rhai::{AST, CallFnOptions, Dynamic, EvalAltResult, FnPtr, Position, Scope};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::error::RunEnding;
use super::{Host, HostError, Script, ScriptError, ScriptKind, script_error};
use crate::parts;

/// The result of a script that has succeeded. Every other ending is a [`HostError`].
#[derive(Debug, Clone)]
pub struct ScriptOutcome {
    /// Value of its last expression; `()` after `exit(0)`.
    pub value: Dynamic,
    /// Whether the script has called `exit(0)`, which also ends a session.
    pub(crate) has_exited: bool,
}

impl ScriptOutcome {
    /// The value as JSON. `()` becomes null, and a blob becomes an array of its bytes.
    ///
    /// # Errors
    /// Functions and custom types have no JSON form.
    pub fn to_json(&self) -> Result<Value, HostError> {
        crate::to_json(&self.value)
    }

    /// The value, converted to a Rust type.
    ///
    /// # Errors
    /// The value has another type, or no JSON form.
    pub fn deserialize<T: DeserializeOwned>(&self) -> Result<T, HostError> {
        from_result(self.to_json()?)
    }
}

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

/// Converts objects of the `js` library to arrays and maps, because they do not outlive the host.
pub(super) fn without_objects(value: Dynamic) -> Dynamic {
    into_plain(value.flatten())
}

/// Result of a run, or the error that ended it.
pub(crate) type RunResult = Result<ScriptOutcome, HostError>;

pub(super) fn from_result<T: DeserializeOwned>(result: Value) -> Result<T, HostError> {
    serde_json::from_value(result)
        .map_err(|error| NativeError::wrong_type(format!("the result has an unexpected type: {error}")).into())
}

/// Maximum number of values that [`leak_data`] looks at: a shared value counts each time it is visited.
const MAX_LEAKED_VALUES: usize = 1_000_000;

/// Drops variables, but leaks the memory of plain data, because freeing it can take as long as reading a dump.
fn leak_data(scope: Scope<'_>) {
    let mut budget = MAX_LEAKED_VALUES;
    for (_, value, _) in scope {
        if is_data(&value, &mut budget) {
            std::mem::forget(value);
        }
    }
}

/// Returns whether a value is plain data. A cluster is not, for example, because dropping it stops its servers.
///
/// Each visited value uses up one unit of `budget`. Once none is left, the answer is false, so the value is dropped.
pub(super) fn is_data(value: &Dynamic, budget: &mut usize) -> bool {
    *budget = budget.saturating_sub(1);
    if *budget == 0 {
        return false;
    }
    if let Ok(items) = value.as_array_ref() {
        return items.iter().all(|item| is_data(item, budget));
    }
    if let Ok(members) = value.as_map_ref() {
        return members.values().all(|member| is_data(member, budget));
    }
    value.is_int() || value.is_string() || value.is_unit() || value.is_bool() || value.is_float()
}

/// Removes the references to code that the user has not written.
fn without_location(mut error: HostError) -> HostError {
    error.error.location = None;
    error.error.trace.clear();
    error
}

/// Errors have their kind, location and trace in every build. The linter adds advice.
pub(crate) fn explainer(interpreter: &Interpreter) -> Explainer<'_> {
    Explainer {
        interpreter,
        adviser: parts::ADVISER,
    }
}

impl Host {
    /// Runs a script. Its variables are unknown to later runs, but [`Self::call`] finds its functions.
    ///
    /// # Errors
    /// The file cannot be read or translated, or the script fails. It also fails if it calls `exit` with a code other
    /// than 0 (`script.exit`), or if it ends without `exit` after a jsunity suite has failed (`test.suite_failed`).
    pub fn run(&self, mut script: Script) -> Result<ScriptOutcome, HostError> {
        if script.kind == ScriptKind::File {
            script = self.script_to_run(script)?;
        }
        self.run_pausing(script, || ())
    }

    /// Runs [a script file](Script::file), with the arguments and the deadline of the host.
    ///
    /// # Errors
    /// As [`Self::run`].
    /// A test file fails with `run.test_file`, because its tests would not run.
    pub fn run_file(&self, path: impl AsRef<Path>) -> Result<ScriptOutcome, HostError> {
        self.run(Script::file(path.as_ref()))
    }

    /// Returns the Rhai code of a script file outside of a run. Translating it has the limits of one.
    pub(crate) fn script_text(&self, path: &Path) -> Result<String, HostError> {
        let _running = self.lock_run()?;
        self.reset_limits(self.timeout);
        self.read_code(path)
    }

    /// Returns a script file as it is written.
    #[expect(clippy::disallowed_methods, reason = "the host names the script")]
    pub(crate) fn source_text(&self, path: &Path) -> Result<String, HostError> {
        self.context.check_script_path(path).map_err(ScriptError::from)?;
        Ok(read_script(path)?)
    }

    /// Returns the Rhai code of a script file: its text, or the translation of its JavaScript.
    #[expect(clippy::disallowed_methods, reason = "the host names the script")]
    fn read_code(&self, path: &Path) -> Result<String, HostError> {
        let permitted = self.context.check_script_path(path);
        permitted.map_err(ScriptError::from)?;

        // A missing file has the same error in both languages.
        if self.builder.reads_as_javascript(path) && path.exists() {
            let language = self.language_for(&path.to_string_lossy())?;
            let translated = language.translate_script(&self.interpreter.resolver, path);
            return Ok(translated.map_err(ScriptError::from)?);
        }
        Ok(read_script(path)?)
    }

    /// Returns the language that translates the JavaScript called `name`. Fails in a build without it.
    fn language_for(&self, name: &str) -> Result<&'static dyn Language, HostError> {
        let language = self.context.catalogue.language();
        language.ok_or_else(|| ScriptError::from(missing_translator(name)).into())
    }

    /// Runs code without any check or warning. Errors call it `<eval>`.
    ///
    /// ```
    /// let host = agencysh::Host::builder().build()?;
    /// assert_eq!(host.eval("[1, 2, 3].filter(|n| n > 1)")?.to_json()?, serde_json::json!([2, 3]));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    /// The code fails.
    pub fn eval(&self, code: &str) -> Result<ScriptOutcome, HostError> {
        self.run(Script::snippet(code))
    }

    /// As [`Self::eval`], but converts the value to a Rust type.
    ///
    /// ```
    /// #[derive(serde::Deserialize, PartialEq, Debug)]
    /// struct Shard { name: String, replicas: u32 }
    ///
    /// let host = agencysh::Host::builder().build()?;
    /// let shards: Vec<Shard> = host.eval_as("[#{ name: \"s1\", replicas: 2 }]")?;
    /// assert_eq!(shards, [Shard { name: "s1".into(), replicas: 2 }]);
    /// # Ok::<(), agencysh::HostError>(())
    /// ```
    ///
    /// # Errors
    /// The code fails, or its value has another type.
    pub fn eval_as<T: DeserializeOwned>(&self, code: &str) -> Result<T, HostError> {
        self.eval(code)?.deserialize()
    }

    /// Returns the name and source text of the module that the script `importer` imports as `path`; `None` if it cannot
    /// be read.
    pub(crate) fn module_text(&self, importer: impl AsRef<Path>, path: &str) -> Option<(String, String)> {
        self.interpreter
            .resolver
            .read_module(&importer.as_ref().to_string_lossy(), path)
            .ok()
    }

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

    fn explain_error(&self, error: &EvalAltResult, name: &str) -> HostError {
        explainer(&self.interpreter).explain_run(error, name).into()
    }

    /// A control without a deadline, for clients that write to the log of this host.
    #[cfg(feature = "cli")]
    pub(crate) fn independent_control(&self) -> agencysh_control::RunControl {
        self.context.control.independent()
    }

    /// Runs Rust code like a script: with the agency, the output, the permissions and the `RunControl` of a run.
    #[cfg(feature = "cli")]
    pub(crate) fn run_native<T>(
        &self,
        work: impl FnOnce(&Arc<agencysh_natives::NativeContext>) -> Result<T, NativeError>,
    ) -> Result<T, HostError> {
        let _running = self.lock_run()?;
        self.start_run(None, self.timeout);
        let result = work(&self.context);
        agencysh_runtime::log::log_queued_lines(&self.context);
        result.map_err(|error| ScriptError::from(error).into())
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
    fn keep_functions(&self, ast: AST, text: &str) {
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
            return Err(HostError::new("host.nothing_to_call", message));
        };

        let ast = Arc::clone(&script);
        let is_translated = self.interpreter.sources.is_translated(ast.source().unwrap_or_default());
        let result = match callee {
            Callee::Name(_) => self.run_on_script_stack(move |Interpreter { engine, context, .. }| {
                let arguments: Vec<Dynamic> = match context.catalogue.language() {
                    Some(language) if is_translated => {
                        let values = arguments.into_iter();
                        values.map(|value| language.convert_data(context, value)).collect()
                    }
                    _ => arguments,
                };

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
                engine.eval_ast_with_scope(&mut scope, &script)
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

    /// As [`Self::run`]; `on_pause` runs whenever the script waits for the test runner.
    pub(crate) fn run_pausing(&self, script: Script, on_pause: impl FnMut()) -> RunResult {
        let kind = script.kind;
        let file = match kind {
            ScriptKind::File => Some(script.name.as_path()),
            _ => None,
        };
        let name = &*script.name.to_string_lossy();

        let _running = self.lock_run()?;
        self.context.set_invocation(Invocation {
            script: file.map(Path::to_owned),
            arguments: script.arguments.unwrap_or_else(|| self.builder.arguments.clone()),
        });
        if let Some(file) = file {
            self.interpreter.resolver.forget_instances();
            self.follow_link(file);
        }
        self.start_run(file, script.timeout.or(self.timeout));
        self.interpreter.resolver.drop_changed_modules();

        let text = &match script.text {
            Some(text) if kind == ScriptKind::JavaScript => {
                let translated = self
                    .language_for(name)?
                    .translate_entry(&self.interpreter.resolver, name, &text);
                translated.map_err(ScriptError::from)?
            }
            Some(text) => text,
            None => self.read_code(&script.name)?,
        };

        if let Some(file) = file {
            self.interpreter
                .resolver
                .check_port(file, text)
                .map_err(|error| *error)?;
        }

        let ast = match self.compile(name, text)? {
            Ok(ast) => ast,
            Err(error) => return self.to_outcome(name, Err(error)),
        };
        self.check_before_run(kind, name, text)?;

        // Store the functions now, so that `call` finds them even after a panic.
        if ast.has_functions() {
            self.keep_functions(without_top_level_code(&ast, &Scope::new()), text);
        }

        self.run_compiled(name, text, ast, on_pause)
    }

    /// Evaluates a compiled script, and keeps its functions and the shared variables. The caller holds the run lock.
    fn run_compiled(&self, name: &str, text: &str, ast: AST, on_pause: impl FnMut()) -> RunResult {
        let mut variables = lock(&self.variables).clone();
        let is_translated = self.interpreter.sources.is_translated(name);
        let leaks_data = self.builder.leaks_data;
        let work = move |interpreter: &Interpreter| {
            let Interpreter { engine, context, .. } = interpreter;
            let mut scope = variables.scope();
            let result = if is_translated {
                variables.as_globals(interpreter, || engine.eval_ast_with_scope(&mut scope, &ast))
            } else {
                let result = engine.eval_ast_with_scope(&mut scope, &ast);
                variables.read_scope(&scope);
                result
            };
            if let Err(error) = &result {
                context
                    .extension::<CurrentLine>()
                    .failed_locals
                    .add_top_level(context.extension::<Failures>().id_of(error), &scope);
            }
            let callable = without_top_level_code(&ast, &scope);
            if leaks_data {
                leak_data(scope);
            }
            (result, callable, variables)
        };
        let (result, callable, variables) = self.run_with_pauses(work, on_pause)?;

        *lock(&self.variables) = variables;
        self.keep_functions(callable, text);
        if self.builder.keeps_objects {
            return self.to_outcome(name, result);
        }
        self.to_outcome(name, result.map(without_objects))
    }

    /// Compiles a script with the shared variables in scope. The outer error means that there is no stack to compile it
    /// on, and the inner one is an error in the script.
    pub(super) fn compile(&self, name: &str, text: &str) -> Result<CompileResult, HostError> {
        let name = name.to_owned();
        let text = text.to_owned();
        let scope = lock(&self.variables).scope();
        self.run_on_script_stack(move |interpreter| interpreter.compile(&scope, &name, &text))
    }

    /// Decides the verdict of a run, for the command line and for all bindings.
    pub(super) fn to_outcome(&self, name: &str, result: Result<Dynamic, Box<EvalAltResult>>) -> RunResult {
        let outcome = self.outcome_with_failures(name, result);
        let failed_suite = self.take_failed_suite();

        let outcome = self.check_exit_code(outcome?)?;
        match failed_suite {
            // A script that calls `exit` has looked at the results of its suites, and has decided by itself.
            Some(error) if !outcome.has_exited => Err(error.with_ending(RunEnding::FailedSuite(outcome.value))),
            _ => Ok(outcome),
        }
    }

    fn check_exit_code(&self, outcome: ScriptOutcome) -> RunResult {
        match self.exit.exit_code() {
            None | Some(0) => Ok(outcome),
            Some(code) => Err(HostError::exit(code)),
        }
    }

    /// Removes the failures of the suites that this run has run by itself, and returns the first.
    fn take_failed_suite(&self) -> Option<HostError> {
        // They belong to the test or to the paused script that is still running.
        if self.is_paused() || self.context.extension::<TestRegistry>().name().is_some() {
            return None;
        }

        let failures = self.context.extension::<Failures>().take(|failure| failure.is_suite);
        let first = failures.first()?;
        Some(
            explainer(&self.interpreter)
                .explain(&first.thrown(), &first.source)
                .into(),
        )
    }

    /// Adds recorded failures and failed cleanups to the result of a script. They are errors even after `exit(0)`.
    fn outcome_with_failures(&self, name: &str, result: Result<Dynamic, Box<EvalAltResult>>) -> RunResult {
        let recorded = self
            .context
            .extension::<TestRegistry>()
            .take_failure(&self.context.extension());
        let outcome = match (self.outcome_of_script(name, result), recorded) {
            (Ok(_), Some(failure)) => Err(explainer(&self.interpreter)
                .explain(&failure.thrown(), &failure.source)
                .into()),
            (outcome, _) => outcome,
        };

        match (outcome, self.exit.failed_cleanups()) {
            (Ok(_), Some(failure)) => Err(HostError::from(ScriptError::new("cleanup.failed", failure))),
            (Err(error), Some(failure)) if script_error(&error).is_some() => {
                let mut error = error.into_script_error();
                error.message = format!("{}; {failure}", error.message);
                error.context.insert("cleanup".to_owned(), failure.into());
                Err(error.into())
            }
            (outcome, _) => outcome,
        }
    }

    /// Returns the limit or interrupt that fails a script although the engine has not reported it.
    ///
    /// The last statement may have exceeded the output limit, or an added function may have run past the deadline.
    /// After `exit`, only the output limit counts.
    fn unnoticed_stop(&self, result: &Result<Dynamic, Box<EvalAltResult>>) -> Option<Stop> {
        let control = &self.context.control;
        let is_over = control.is_stopped() || control.run_remaining() == Some(Duration::ZERO);
        if !is_over {
            return None;
        }
        if result.is_ok() {
            return control.check_run().err();
        }
        if self.exit.exit_code().is_some()
            && let Err(stop @ Stop::TooMuchOutput { .. }) = control.check_run()
        {
            return Some(stop);
        }
        None
    }

    /// Converts the result of a script, including `exit`.
    fn outcome_of_script(&self, name: &str, result: Result<Dynamic, Box<EvalAltResult>>) -> RunResult {
        if let Some(stop) = self.unnoticed_stop(&result) {
            return Err(HostError::from(stop_error(stop)));
        }

        if let Some(mut error) = self.exit.error() {
            // The engine's error has a better location, unless it comes from a `catch` block that was refused.
            let traced = result
                .err()
                .map(|last| explainer(&self.interpreter).explain_run(&last, name));
            let traced = traced.filter(|traced| traced.kind == error.kind || error.location.is_none());
            if let Some(traced) = traced {
                error.location = traced.location;
                error.trace = traced.trace;
            } else {
                error = self.interpreter.sources.with_original_locations(error);
            }
            return Err(HostError::from(error));
        }

        if self.exit.exit_code().is_some() {
            return Ok(ScriptOutcome {
                value: Dynamic::UNIT,
                has_exited: true,
            });
        }

        match result {
            Ok(value) => Ok(ScriptOutcome {
                value: value.flatten(),
                has_exited: false,
            }),
            Err(error) => Err(self.explain_error(&error, name)),
        }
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
