//! Runs of scripts.
//!
//! A run takes the lock of the host, starts the deadline, reads or translates the code, compiles and checks it, and
//! evaluates it on the script stack. Its functions are kept for later calls.

use std::path::Path;
use std::sync::Arc;

use agencysh_natives::{Invocation, NativeError, into_plain};
use agencysh_os::lock;
use agencysh_runtime::failures::Failures;
use agencysh_runtime::language::{Language, missing_translator};
use agencysh_runtime::link::CurrentLine;
use agencysh_runtime::script::interpreter::{CompileResult, Interpreter, without_top_level_code};
use agencysh_runtime::script::{read_script, read_script_lossy};
use rhai::{AST, Dynamic, Scope};
use serde::de::DeserializeOwned;

use super::outcome::{RunResult, ScriptOutcome};
use super::{Host, HostError, Script, ScriptError, ScriptKind};

/// Converts objects of the `js` library to arrays and maps, because they do not outlive the host.
pub(super) fn without_objects(value: Dynamic) -> Dynamic {
    into_plain(value.flatten())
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
        if self.builder.reads_as_javascript(path) {
            return Ok(read_script_lossy(path)?);
        }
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
        self.checker().check_before_run(self, kind, name, text)?;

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
}
