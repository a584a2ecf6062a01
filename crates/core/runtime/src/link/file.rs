//! A linked script or module: its functions, their gateways, and the state in which they run.
//!
//! A *gateway* is a stand-in with the signature of a function, through which other files call it. It runs the real body
//! in a *frame*: a copy of the imports and constants that the file has recorded at its top level. Once a module has run
//! to its end, its public gateways and exported variables become its *exports*, which importers get.

use std::any::Any;
use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use rhai::{
    AST, Caches, Dynamic, Engine, EvalContext, Expr, FnAccess, FnPtr, GlobalRuntimeState, ImmutableString, Module,
    Position, Scope, ScriptFuncDef, ScriptFuncPayload, Shared, Span,
};

use super::{Imports, NOT_RUN, VisibleNames, hidden_methods, linker_of};
use crate::language::Translation;
use crate::library::{Catalogue, SOURCE_PREFIX};
use crate::rewrite::{CLOSURE_PREFIX, Names, node};
use crate::source::Sources;
use crate::{EngineResult, lock};

/// The name of the library variable that holds the number of its file. It is not a valid identifier in scripts.
pub(super) const FILE_NUMBER: &str = "file$";

/// The position of the gateways in Rhai's stack of libraries; see the documentation of [`super`].
const GATEWAYS_INDEX: usize = 1;

/// In the name of a gateway for pointers, separates the function name from the file number.
const IN_FILE: &str = "__in_file_";

/// Returns the name of a function as written in its file, given a gateway name from a pointer or stack trace.
pub fn written_name(name: &str) -> &str {
    name.rsplit_once(IN_FILE).map_or(name, |(name, _)| name)
}

/// Returns whether `name` refers to a gateway for pointers.
pub fn is_gateway_name(name: &str) -> bool {
    name.starts_with(CLOSURE_PREFIX) || name.contains(IN_FILE)
}

/// A public function, with all its overloads, or an exported variable.
#[derive(Clone)]
pub struct Export {
    /// The name under which it is exported.
    pub name: ImmutableString,
    /// The value of a variable, or the pointer to a function.
    pub value: Dynamic,
    /// Whether it is declared with `fn`.
    pub is_function: bool,
    pub(super) position: Position,
}

struct FileFunction {
    definition: Shared<ScriptFuncDef>,
    /// Has the same name and parameters, and runs the definition in the state of its file.
    gateway: Shared<ScriptFuncDef>,
}

/// The state in which the functions of a file run.
#[derive(Default)]
struct FileEnvironment {
    /// Its imports and constants; `None` before its first statement.
    state: Option<GlobalRuntimeState>,
    /// A stack with an entry for each unfinished call into another file: the block-level imports in scope at that call.
    block_imports: Vec<Imports>,
    /// Frames of finished calls, kept for reuse: creating one takes longer than running most functions.
    #[expect(clippy::vec_box, reason = "frames are large, and move twice for each call")]
    idle_frames: Vec<Box<CallFrame>>,
}

/// A copy of a file's state, plus a function cache. Only one call uses it at a time.
pub(super) struct CallFrame {
    global: GlobalRuntimeState,
    caches: Caches,
}

/// The exports of a module, pruned and indexed for an import.
struct ExportsView {
    /// How many levels of sub-modules are included.
    levels: usize,
    module: Shared<Module>,
}

/// A linked script or module.
pub struct File {
    pub(super) number: usize,
    pub(super) name: ImmutableString,
    pub(super) translation: Option<Arc<dyn Translation>>,
    /// The names that its code uses.
    pub names: Arc<Names>,
    /// For code that is evaluated from a string, the call depth at which it begins; otherwise `None`.
    pub(super) text_level: Option<usize>,
    /// The file's functions and, for each function name, a variable that holds a pointer to its gateway.
    pub(super) library: Shared<Module>,
    /// The library in which calls are resolved, with the additions of [`hidden_methods`]. Those must not be in
    /// `library`, where Rhai also finds functions by their name alone.
    pub(super) searched_library: Shared<Module>,
    /// Gateways to all its functions, under names that no other file has.
    pub(super) gateways: Module,
    /// The file's functions, indexed by number.
    functions: Vec<FileFunction>,
    /// The body of each function as an expression, made on the first call through its gateway.
    bodies: Vec<OnceLock<Expr>>,
    /// Maps the name in a function pointer to the numbers of its overloads, sorted by parameter count.
    pub(super) overloads: HashMap<ImmutableString, Vec<usize>>,
    environment: Mutex<FileEnvironment>,
    /// The number of imports in [`FileEnvironment::state`], cached because every call that leaves the file needs it.
    top_level_imports: AtomicUsize,
    /// Set once a module has been run.
    exports: OnceLock<Shared<Module>>,
    /// The exports as they were last imported.
    view: Mutex<Option<ExportsView>>,
    /// The variables that it has exported so far.
    variables: Mutex<Vec<Export>>,
    /// Called after each change of `variables`.
    observer: OnceLock<fn(&Self)>,
    /// See [`Self::extension`]; the inputs of a session share it.
    pub(super) extension: Arc<OnceLock<Box<dyn Any + Send + Sync>>>,
}

impl File {
    /// Creates the gateways for the functions of `ast`. They can be called once `set_state` has run.
    ///
    /// Each gateway exists under two names. The written one is for the exports. A unique one, such as `f__in_file_3`,
    /// is for function pointers, which are looked up among the gateways of all files.
    pub(super) fn new(number: usize, ast: &AST, sources: &Sources, catalogue: &Catalogue) -> EngineResult<Self> {
        let name = ImmutableString::from(ast.source().unwrap_or_default());
        let mut library = Module::clone(ast.shared_lib());
        library.set_id(name.clone());
        library.set_var(FILE_NUMBER, rhai::INT::try_from(number).unwrap_or_default());

        let mut gateways = Module::new();
        let mut functions = Vec::new();
        let mut overloads = HashMap::<_, Vec<usize>>::new();
        for (index, function) in ast.iter_fn_def().enumerate() {
            let enter = move |context: &mut EvalContext| linker_of(context)?.enter(context, number, index);
            let gateway = with_body(function, node::body(Span::NONE, enter));

            // The names of closures are unique already.
            let mut unique = gateway.clone();
            if !FnPtr::from(Shared::clone(function)).is_anonymous() {
                unique.name = format!("{}{IN_FILE}{number}", function.name).into();
                library.set_var(function.name.as_str(), FnPtr::new(unique.name.clone())?);
            }

            if function.this_type.is_none() {
                overloads.entry(unique.name.clone()).or_default().push(index);
            }
            gateways.set_script_fn(unique);
            functions.push(FileFunction {
                definition: Shared::clone(function),
                gateway: gateway.into(),
            });
        }
        for numbers in overloads.values_mut() {
            numbers.sort_by_key(|number| functions[*number].definition.params.len());
        }

        let library = Shared::new(library);
        Ok(Self {
            number,
            translation: sources.translation(&name),
            names: sources.names_in(&name),
            name,
            text_level: None,
            searched_library: hidden_methods::restore(catalogue, ast, Shared::clone(&library)),
            library,
            gateways,
            bodies: vec![OnceLock::new(); functions.len()],
            functions,
            overloads,
            environment: Mutex::default(),
            top_level_imports: AtomicUsize::new(0),
            exports: OnceLock::new(),
            view: Mutex::default(),
            variables: Mutex::default(),
            observer: OnceLock::new(),
            extension: Arc::default(),
        })
    }

    /// Returns the name by which error locations refer to this file.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The translation that it was compiled from, if any.
    pub fn translation(&self) -> Option<&dyn Translation> {
        self.translation.as_deref()
    }

    /// Returns a pointer to one of its functions that any file can call.
    pub(crate) fn pointer_to(&self, function: &str) -> Option<FnPtr> {
        self.library.get_var_value(function)
    }

    /// Returns the number of a public function. Unlike [`Self::overloads`], this includes the methods for one type.
    pub(super) fn public_function(&self, pointer: &FnPtr, parameters: usize) -> Option<usize> {
        let name = written_name(pointer.fn_name());
        self.functions.iter().position(|FileFunction { definition, .. }| {
            definition.params.len() == parameters && definition.access == FnAccess::Public && definition.name == name
        })
    }

    /// Returns its public functions and the variables that it has exported so far, in the order of its text.
    pub fn declared_exports(&self) -> Vec<Export> {
        let functions = self
            .overloads
            .values()
            .filter_map(|numbers| self.function_export(numbers));
        let mut exports = lock(&self.variables).clone();
        exports.extend(functions);
        exports.sort_by_key(|export| export.position);
        exports
    }

    /// The export for the overloads of a function, at the position of the first public one.
    fn function_export(&self, numbers: &[usize]) -> Option<Export> {
        let overloads = numbers.iter().map(|number| self.function(*number));
        let public = overloads.filter(|function| function.access == FnAccess::Public);
        let first = public.min_by_key(|function| function.body.start_position())?;

        // The library has no variables for closures.
        let value = self.library.get_var(&first.name)?;
        Some(Export {
            name: first.name.clone(),
            value,
            is_function: true,
            position: first.body.start_position(),
        })
    }

    /// Returns the public functions with a name, the one with the fewest parameters first.
    pub fn public_overloads(&self, name: &str) -> Vec<&ScriptFuncDef> {
        let definitions = self.functions.iter().map(|function| &*function.definition);
        let public = definitions.filter(|definition| definition.access == FnAccess::Public && definition.name == name);
        let mut overloads: Vec<_> = public.collect();
        overloads.sort_by_key(|definition| definition.params.len());
        overloads
    }

    /// Calls `observer` whenever [`Self::declared_exports`] has changed. Only the first observer counts.
    pub fn observe_exports(&self, observer: fn(&Self)) {
        self.observer.get_or_init(|| observer);
    }

    /// Returns the state that a namespace keeps for this file, created on first use; `None` if it has another type.
    pub fn extension<T: Default + Any + Send + Sync>(&self) -> Option<&T> {
        self.extension.get_or_init(|| Box::new(T::default())).downcast_ref()
    }

    /// Records a variable that has just been exported.
    pub(super) fn add_variable(&self, variable: Export) {
        let mut variables = lock(&self.variables);
        variables.retain(|known| known.name != variable.name);
        variables.push(variable);

        // The observer reads the variables.
        drop(variables);
        self.notify_observer();
    }

    fn notify_observer(&self) {
        if let Some(observer) = self.observer.get() {
            observer(self);
        }
    }

    /// Returns a function by its number, as listed in [`Self::overloads`].
    pub(super) fn function(&self, number: usize) -> &ScriptFuncDef {
        &self.functions[number].definition
    }

    /// Records the imports and constants with which its functions run.
    pub(super) fn set_state(&self, global: &GlobalRuntimeState) {
        self.top_level_imports.store(global.num_imports(), Ordering::Relaxed);
        *lock(&self.environment) = FileEnvironment {
            state: Some(global.clone()),
            ..FileEnvironment::default()
        };
    }

    /// Returns the aliases under which it has imported the file `module` at its top level.
    pub fn aliases_of(&self, module: &str) -> Vec<ImmutableString> {
        let environment = lock(&self.environment);
        let imports = environment.state.iter().flat_map(|state| state.scan_imports_raw());
        let of_module = imports.filter(|(_, import)| import.id() == Some(module));
        of_module.map(|(alias, _)| alias.clone()).collect()
    }

    /// Returns whether it is code that was evaluated from a string, and imports only modules of the standard library.
    pub fn is_self_contained_text(&self) -> bool {
        let is_of_library = |import: &Module| import.id().is_some_and(|id| id.starts_with(SOURCE_PREFIX));
        self.is_text()
            && self
                .visible_names()
                .imports
                .iter()
                .all(|(_, import)| is_of_library(import))
    }

    /// Lets its functions run in another engine, with the modules that this has for its imports.
    pub(crate) fn move_to(&self, engine: &Engine, imports: Imports) {
        let FileEnvironment { state, idle_frames, .. } = &mut *lock(&self.environment);
        idle_frames.clear();
        if let Some(state) = state {
            state.tag = engine.default_tag().clone();
            state.truncate_imports(0);
            state.extend(imports);
        }
    }

    /// Returns the values that outlast its top level: its constants and its exported variables.
    pub fn kept_values(&self) -> Vec<Dynamic> {
        let constants = self.visible_names().variables;
        let mut values: Vec<Dynamic> = constants.iter().map(|(.., value)| value).collect();
        values.extend(lock(&self.variables).iter().map(|export| export.value.flatten_clone()));
        values
    }

    /// Returns the constants, imports and functions that all its code can use.
    pub(crate) fn visible_names(&self) -> VisibleNames {
        let mut names = VisibleNames::default();
        for FileFunction { gateway, .. } in &self.functions {
            if !gateway.name.starts_with(CLOSURE_PREFIX) {
                names.functions.set_script_fn(Shared::clone(gateway));
            }
        }

        let environment = lock(&self.environment);
        let Some(state) = &environment.state else { return names };
        for (alias, module) in state.scan_imports_raw() {
            names.imports.push((alias.clone(), Shared::clone(module)));
        }
        if let Some(Ok(constants)) = state.constants.as_ref().map(|constants| constants.read()) {
            for (name, value) in constants.iter() {
                names
                    .variables
                    .push_constant_dynamic(name.as_str(), value.flatten_clone());
            }
        }
        names
    }

    /// Returns the imports that the running code has made in its enclosing blocks and functions, not at the top level.
    pub(super) fn block_imports(&self, global: &GlobalRuntimeState) -> Imports {
        let top_level = self.top_level_imports.load(Ordering::Relaxed);
        if global.num_imports() <= top_level {
            return Imports::new();
        }
        let imports = global.scan_imports_raw().skip(top_level);
        imports
            .map(|(alias, module)| (alias.clone(), Shared::clone(module)))
            .collect()
    }

    /// Runs a call into another file. If the callee calls a closure from this file, the closure sees `imports`.
    pub(super) fn with_block_imports<T>(&self, imports: Imports, call: impl FnOnce() -> T) -> T {
        if imports.is_empty() {
            return call();
        }
        lock(&self.environment).block_imports.push(imports);
        let result = call();
        lock(&self.environment).block_imports.pop();
        result
    }

    /// The innermost entry that [`Self::with_block_imports`] has made.
    pub(super) fn innermost_block_imports(&self) -> Option<Imports> {
        lock(&self.environment).block_imports.last().cloned()
    }

    /// Replaces all those entries, and returns them.
    pub(super) fn replace_block_imports(&self, entries: Vec<Imports>) -> Vec<Imports> {
        std::mem::replace(&mut lock(&self.environment).block_imports, entries)
    }

    /// Drops the references to the gateways of all files. [`Self::frame`] sets them again.
    pub(super) fn release_gateways(&self) {
        let FileEnvironment { state, idle_frames, .. } = &mut *lock(&self.environment);
        if let Some(global) = state {
            // The slot cannot be empty, so the file's own library serves as a placeholder.
            global.lib[GATEWAYS_INDEX] = Shared::clone(&self.library);
        }
        for frame in idle_frames {
            frame.global.lib[GATEWAYS_INDEX] = Shared::clone(&self.library);
        }
    }

    /// Forgets which functions earlier calls have resolved to, by dropping the frames that hold those caches.
    pub(super) fn clear_caches(&self) {
        lock(&self.environment).idle_frames.clear();
    }

    /// Runs the body of a function in the state of this file, as the body of its gateway, which runs in `caller`.
    ///
    /// The gateway has the same parameters, so its scope and its `this` are those that the body expects. Rhai's call of
    /// the gateway also takes care of `return` and of the entry in the stack trace.
    pub(super) fn call(
        &self,
        function: usize,
        gateways: Shared<Module>,
        caller: &mut EvalContext,
    ) -> EngineResult<Dynamic> {
        let body = self.bodies.get(function).ok_or(NOT_RUN)?.get_or_init(|| {
            let block = crate::rewrite::visit::body(self.function(function));
            Expr::Stmt(Box::new(block.clone()))
        });
        let mut frame = self.frame(gateways, caller.call_level()).ok_or(NOT_RUN)?;

        // The scope is moved out and back, because `caller` cannot lend both it and `this` at once.
        let mut scope = std::mem::take(caller.scope_mut());
        let CallFrame { global, caches } = &mut *frame;
        let mut context = EvalContext::new(caller.engine(), global, caches, &mut scope, caller.this_ptr_mut());
        let result = node::evaluate(&mut context, body);
        *caller.scope_mut() = scope;
        self.release(frame);

        // The entry in the stack trace gets the current source. `return` is an error, too.
        if result.as_ref().is_err_and(|error| !error.is_pseudo_error()) {
            caller.global_runtime_state_mut().source = Some(self.name.clone());
        }
        result
    }

    /// Returns a frame for a call at depth `level`, or `None` if the file has not run its first statement yet.
    pub(super) fn frame(&self, gateways: Shared<Module>, level: usize) -> Option<Box<CallFrame>> {
        let mut environment = lock(&self.environment);
        let mut frame = match environment.idle_frames.pop() {
            Some(frame) => frame,
            None => Box::new(CallFrame {
                global: environment.state.clone()?,
                caches: Caches::new(),
            }),
        };

        if let Some(imports) = environment.block_imports.last() {
            frame.global.extend(imports.iter().cloned());
        }
        frame.global.lib[GATEWAYS_INDEX] = gateways;
        frame.global.level = level;
        Some(frame)
    }

    /// Runs one of its functions in a [`Self::frame`].
    pub(super) fn run(
        &self,
        engine: &Engine,
        mut frame: Box<CallFrame>,
        scope: &mut Scope<'_>,
        function: &ScriptFuncDef,
        this: Option<&mut Dynamic>,
        arguments: &mut [Dynamic],
    ) -> EngineResult<Dynamic> {
        // Rhai takes `this` as the first argument, with two flags: that it is a reference, and that it is the receiver.
        let is_method = this.is_some();
        let mut arguments: Vec<&mut Dynamic> = this.into_iter().chain(arguments).collect();

        let CallFrame { global, caches } = &mut *frame;
        let mut context = EvalContext::new(engine, global, caches, scope, None);
        let result = context.call_fn_raw(&function.name, is_method, is_method, &mut arguments);

        self.release(frame);
        result
    }

    /// Keeps a frame for another call, without the imports of the one that has ended.
    fn release(&self, mut frame: Box<CallFrame>) {
        frame
            .global
            .truncate_imports(self.top_level_imports.load(Ordering::Relaxed));
        lock(&self.environment).idle_frames.push(frame);
    }

    /// Completes a module with the variables that its run has left, and returns its exports.
    ///
    /// `exports_of` maps an import to the full exports of its file, if it has one. These become sub-modules.
    pub(super) fn finish(
        &self,
        scope: Scope<'_>,
        exports_of: impl Fn(&Module) -> Option<Shared<Module>>,
    ) -> Shared<Module> {
        let mut exports = self.own_exports(scope);

        // A variable may have been assigned since its `export` statement recorded it.
        for variable in lock(&self.variables).iter_mut() {
            variable.value = exports.get_var(&variable.name).unwrap_or_default().flatten();
        }
        self.notify_observer();

        let environment = lock(&self.environment);
        for (alias, import) in environment.state.iter().flat_map(|state| state.scan_imports_raw()) {
            if let Some(inner) = exports_of(import) {
                exports.set_sub_module(alias.as_str(), inner);
            }
        }

        Shared::clone(self.exports.get_or_init(|| exports.into()))
    }

    /// Builds a module from the gateways of the public functions, and from the exported variables in `scope`.
    fn own_exports(&self, scope: Scope<'_>) -> Module {
        let mut exports = Module::new();
        exports.set_id(self.name.clone());

        for FileFunction { gateway, .. } in &self.functions {
            let is_closure = FnPtr::from(Shared::clone(gateway)).is_anonymous();
            if gateway.access == FnAccess::Public && !is_closure {
                exports.set_script_fn(Shared::clone(gateway));
            }
        }

        for (_, value, aliases) in scope {
            // Unshare constants. A shared one would be locked while one of its own closures runs as its method.
            let value = if value.is_read_only() { value.flatten() } else { value };
            for alias in aliases {
                exports.set_var(alias.as_str(), value.clone());
            }
        }
        exports
    }

    /// Returns whether it is code that was evaluated from a string. The name of such code need not be unique.
    pub fn is_text(&self) -> bool {
        self.text_level.is_some()
    }

    /// Returns whether it is a module that has run to its end.
    pub fn is_loaded(&self) -> bool {
        self.exports.get().is_some()
    }

    pub(super) fn exports(&self) -> Option<Shared<Module>> {
        self.exports.get().cloned()
    }

    /// Returns the indexed exports with some levels of sub-modules.
    pub(super) fn view(&self, levels: usize) -> Option<Shared<Module>> {
        let mut view = lock(&self.view);
        if view.as_ref().is_none_or(|cached| cached.levels != levels) {
            let mut module = pruned(self.exports.get()?, levels);
            module.build_index();
            *view = Some(ExportsView {
                levels,
                module: module.into(),
            });
        }
        view.as_ref().map(|cached| Shared::clone(&cached.module))
    }
}

/// Returns a function with the signature of another one.
pub(super) fn with_body(function: &ScriptFuncDef, body: ScriptFuncPayload) -> ScriptFuncDef {
    ScriptFuncDef {
        body,
        name: function.name.clone(),
        access: function.access,
        this_type: function.this_type.clone(),
        params: function.params.clone(),
        comments: Default::default(),
    }
}

/// Moves an argument out of the scope of a gateway. A constant cannot be moved, and is copied.
pub(super) fn take_argument(scope: &mut Scope<'_>, name: &str) -> Dynamic {
    match scope.get_mut(name) {
        Some(value) => value.take(),
        None => scope.get(name).cloned().unwrap_or_default(),
    }
}

/// A copy of a module with only `levels` levels of sub-modules.
fn pruned(module: &Module, levels: usize) -> Module {
    let mut copy = Module::new();
    copy.set_id(module.id().unwrap_or_default());

    for (.., function) in module.iter_script_fn_info() {
        copy.set_script_fn(Shared::clone(function));
    }
    for (name, value) in module.iter_var() {
        copy.set_var(name, value.clone());
    }
    if let Some(below) = levels.checked_sub(1) {
        for (name, inner) in module.iter_sub_modules() {
            copy.set_sub_module(name, pruned(inner, below));
        }
    }
    copy
}
