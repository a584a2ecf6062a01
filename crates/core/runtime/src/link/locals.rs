//! Copies of the names that code can see, for the REPL of a [pause](crate::script::debugger).

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use rhai::{Dynamic, EvalContext, Module, Scope};

use super::current_line::identify;
use super::{Imports, Linker, SCRIPT, file_number};
use crate::failures::ErrorId;
use crate::{EngineResult, lock};

/// The variables and imports at one place in a script. By default, that is the start of the running script.
#[derive(Debug, Default)]
pub(crate) struct Locals {
    variables: BTreeMap<String, Dynamic>,
    imports: Imports,
    /// The number of the file; `None` stands for the running script.
    file: Option<usize>,
}

impl Locals {
    pub(crate) fn of(context: &EvalContext) -> Self {
        let global = context.global_runtime_state();
        let imports = global.scan_imports_raw();
        let mut locals = Self {
            variables: BTreeMap::new(),
            imports: imports.map(|(alias, module)| (alias.clone(), module.clone())).collect(),
            file: file_number(global),
        };
        locals.add_outer(context.scope());
        locals
    }

    /// Adds the variables whose names are still free.
    fn add_outer(&mut self, scope: &Scope<'_>) {
        // A later declaration hides an earlier one.
        for (name, _, value) in Vec::from_iter(scope.iter_raw()).into_iter().rev() {
            self.variables
                .entry(name.to_owned())
                .or_insert_with(|| value.flatten_clone());
        }
    }
}

/// Everything that code can name at one place in a script.
#[derive(Debug, Default)]
pub struct VisibleNames {
    /// Copies of the constants of the file and of the local variables.
    pub variables: Scope<'static>,
    /// The imported modules.
    pub imports: Imports,
    /// Gateways to the functions of the file.
    pub functions: Module,
}

impl Linker {
    /// Completes `locals` with the names of their file.
    pub(crate) fn visible_names(&self, locals: Locals) -> VisibleNames {
        let file = lock(&self.files).get(locals.file.unwrap_or(SCRIPT)).cloned();
        let mut names = file.map(|file| file.visible_names()).unwrap_or_default();

        names.imports.extend(locals.imports);
        for (name, value) in locals.variables {
            names.variables.push(name, value);
        }
        names
    }
}

/// The variables of the code that errors have left.
///
/// Whether an error is caught is known only when its variables are gone. So tracked code copies them for every error,
/// and drops the copy as soon as some code around it succeeds.
#[derive(Debug, Default)]
pub struct FailedLocals {
    is_enabled: AtomicBool,
    /// There are several errors if a cleanup fails, for example.
    pub(super) errors: Mutex<Vec<(Option<ErrorId>, Locals)>>,
}

impl FailedLocals {
    /// Starts to copy variables, and lets failures pause the run.
    pub fn enable(&self) {
        self.is_enabled.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_enabled(&self) -> bool {
        self.is_enabled.load(Ordering::Relaxed)
    }

    /// Calls `evaluate`, and copies the variables if it fails. `is_try_block` says that it is the block of a `try`.
    pub(super) fn observe(
        &self,
        context: &mut EvalContext,
        is_try_block: bool,
        evaluate: impl FnOnce(&mut EvalContext) -> EngineResult<Dynamic>,
    ) -> EngineResult<Dynamic> {
        // The errors that are already listed belong to the code around this one, and stay whatever happens here.
        let earlier = lock(&self.errors).len();
        let mut result = evaluate(context);

        let will_be_caught = is_try_block && result.as_ref().is_err_and(|error| error.is_catchable());
        match &mut result {
            // Rhai implements `return`, `break` and `continue` as pseudo errors.
            Err(error) if !error.is_pseudo_error() && !will_be_caught => {
                self.add(identify(context, error), earlier, context.scope(), || {
                    Locals::of(context)
                });
            }
            _ => lock(&self.errors).truncate(earlier),
        }
        result
    }

    /// Adds the variables that the top level of the script has left behind with an error.
    pub fn add_top_level(&self, error: Option<ErrorId>, scope: &Scope<'_>) {
        if self.is_enabled() {
            self.add(error, 0, scope, Locals::default);
        }
    }

    /// Records `error`, and drops all others except the first `earlier` ones.
    ///
    /// An error is added again at each level that it leaves. The first time, `new` creates its copy of the variables.
    /// Later, that copy only gains the names of `scope` that it lacks, so the innermost variable of a name wins.
    fn add(&self, error: Option<ErrorId>, earlier: usize, scope: &Scope<'_>, new: impl FnOnce() -> Locals) {
        let mut errors = lock(&self.errors);
        let earlier = earlier.min(errors.len());
        let inner = errors.drain(earlier..).rfind(|(known, _)| *known == error);

        let mut locals = inner.map_or_else(new, |(_, locals)| locals);
        locals.add_outer(scope);
        errors.push((error, locals));
    }

    /// Returns whether no running code has failed. This is the case after a syntax error, too.
    pub fn is_empty(&self) -> bool {
        lock(&self.errors).is_empty()
    }

    /// Drops all copies, which may keep servers running.
    pub fn clear(&self) {
        lock(&self.errors).clear();
    }

    pub(crate) fn take_latest(&self) -> Locals {
        lock(&self.errors).pop().map(|(_, locals)| locals).unwrap_or_default()
    }

    /// Runs `work`, and forgets its errors.
    pub(crate) fn suspend_during<T>(&self, work: impl FnOnce() -> T) -> T {
        let outer = std::mem::take(&mut *lock(&self.errors));
        let result = work();
        *lock(&self.errors) = outer;
        result
    }
}
