//! Lexical scope across modules: each name is resolved in the file that contains it.
//!
//! Rhai looks up functions, imports and `global::` constants where code is *called*. The environments that it binds to
//! closures and to the functions of modules only add to those of the caller (docs/explanation/dependencies.md). The
//! linker therefore never lets a file run in another file's state. The functions that a module exports, and the
//! closures and function pointers that leave a file, are *gateways*. A gateway has the same parameters as the real
//! function; it switches to the state of that function's file and calls the function there.
//!
//! In a linked file, Rhai's stack of libraries is always: the functions of the file, the gateways of all files, and
//! the functions of the file again. Rhai takes closures from the first entry, and searches names from the last.
//! A script that cannot load modules is not linked at all, unless its [`CurrentLine`] is tracked or one of its
//! functions would hide the method of a handle.
//!
//! A source passes through three steps. `Linker::prepare` rewrites its syntax tree. Linking creates its `File`, and
//! inserts statements that report its imports and exports. When it runs, the first of these sets up the stack of
//! libraries. Files are identified by number: the script is 0, and modules and *texts* (code that is evaluated from a
//! string) count from 1.

mod call_stack;
mod current_line;
mod file;
mod function;
mod hidden_methods;
mod inputs;
mod locals;
mod pointers;

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use rhai::{
    AST, ASTFlags, Dynamic, Engine, EvalAltResult, EvalContext, FnPtr, GlobalRuntimeState, ImmutableString, Module,
    NativeCallContext, Position, Scope, Shared, Stmt,
};

use crate::library::Catalogue;
use crate::rewrite::node::{self, Purpose};
use crate::rewrite::{Names, SyntaxTree, TextKind};
use crate::source::Sources;
use crate::{EngineResult, NativeContext, lock};
use current_line::Tracker;
use file::FILE_NUMBER;

pub use call_stack::{Site, TrackedCode};
pub use current_line::{CurrentLine, ScriptLine};
pub use file::{Export, File, is_gateway_name, written_name};
pub use function::{LinkedFunction, call_new_gateway};
pub(crate) use locals::Locals;
pub use locals::{FailedLocals, VisibleNames};
pub use pointers::{closure_name, function_name};

/// The number of the running script among the files.
const SCRIPT: usize = 0;

/// The number of calls that [`Linker::run_text`] counts as, because it takes that much more of the native stack.
const LEVELS_PER_TEXT: usize = 4;

/// The call depth at which a script or an input begins if it runs during a pause.
const PAUSED_TEXT_LEVEL: usize = 0;

/// Name of the script's functions as a sub-module of the gateways.
const SCRIPT_MODULE: &str = "script";

const NOT_RUN: &str = "the file of this function has not been run";

/// Imported modules with their aliases.
pub type Imports = Vec<(ImmutableString, Shared<Module>)>;

/// An outdated version of the gateways of all files. It is brought up to date and reused once no code holds it.
struct FormerGateways {
    gateways: Shared<Module>,
    /// How many of the linked modules it covers.
    module_count: usize,
}

#[derive(Default)]
struct LinkedFiles {
    script: Option<Arc<File>>,
    /// The module with the number `n` is at index `n - 1`.
    modules: Vec<Arc<File>>,
    /// The modules and texts whose statements are running, outermost first.
    running: Vec<Arc<File>>,
    gateways: Shared<Module>,
    /// Former versions of `gateways`, oldest first.
    former_gateways: Vec<FormerGateways>,
    /// The number of the file for each name in `gateways`.
    owners: HashMap<ImmutableString, usize>,
}

impl LinkedFiles {
    fn add_gateways(&mut self, file: &File) {
        if file.gateways.is_empty() {
            return;
        }
        Arc::make_mut(&mut self.gateways).merge(&file.gateways);
        self.owners
            .extend(file.overloads.keys().map(|name| (name.clone(), file.number)));
    }

    /// Prepares the gateways for the addition of the next module.
    ///
    /// The code that loads a module holds the present gateways, so they cannot be changed in place, and a copy for each
    /// module takes quadratic time. A former version that nobody holds any more only lacks the latest modules. So there
    /// are only about as many copies as loads are nested.
    fn unshare_gateways(&mut self) {
        let is_unused = |gateways: &Shared<Module>| Arc::strong_count(gateways) == 1;
        if is_unused(&self.gateways) {
            return;
        }
        self.former_gateways.push(FormerGateways {
            gateways: Shared::clone(&self.gateways),
            module_count: self.modules.len(),
        });

        let reusable = self
            .former_gateways
            .iter()
            .rposition(|former| is_unused(&former.gateways));
        let Some(index) = reusable else { return };
        let FormerGateways {
            mut gateways,
            module_count,
        } = self.former_gateways.remove(index);
        for file in self.modules.iter().skip(module_count) {
            Arc::make_mut(&mut gateways).merge(&file.gateways);
        }
        self.gateways = gateways;
    }

    /// Makes `script` the running script. The gateways are rebuilt, leaving out the previous script's gateways.
    fn replace_script(&mut self, script: &Arc<File>) {
        self.script = Some(Arc::clone(script));

        let mut gateways = Module::new();
        gateways.set_sub_module(SCRIPT_MODULE, Shared::clone(&script.library));
        self.gateways = gateways.into();
        self.former_gateways.clear();
        self.owners.clear();

        for file in self.all().cloned().collect::<Vec<_>>() {
            // The caches may hold gateways of the former script.
            file.clear_caches();
            self.add_gateways(&file);
        }
    }

    fn get(&self, number: usize) -> Option<&Arc<File>> {
        match number {
            SCRIPT => self.script.as_ref(),
            _ => self.modules.get(number - 1),
        }
    }

    /// The file that has the gateway `name`, and the numbers of its overloads there.
    fn owner(&self, name: &str) -> Option<(&Arc<File>, &[usize])> {
        let file = self.get(*self.owners.get(name)?)?;
        Some((file, file.overloads.get(name)?))
    }

    /// The file that was loaded last under the id of `exports`.
    fn module_with_id(&self, exports: &Module) -> Option<&Arc<File>> {
        self.modules
            .iter()
            .rev()
            .find(|file| !file.is_text() && exports.id() == Some(&file.name))
    }

    fn all(&self) -> impl Iterator<Item = &Arc<File>> {
        self.script.iter().chain(&self.modules)
    }
}

/// The purpose for which a source is compiled.
#[derive(Clone, Copy)]
pub(crate) enum SourceRole<'a> {
    Script,
    /// The next input of a session that has these functions.
    Input(&'a Module),
    Module,
    /// A module of the standard library.
    Library,
    /// Code that is evaluated from a string at run time, by [`Linker::run_text`].
    Text,
}

/// A syntax tree to which the rules of [`crate::rewrite`] have been applied.
#[derive(Clone)]
pub(crate) struct Prepared {
    pub(crate) ast: AST,
    /// See [`Linker::require_nesting`].
    pub(crate) nesting: usize,
    /// Whether the code has to be linked. If not, a script runs `ast` directly.
    pub(crate) needs_linking: bool,
    pub(crate) names: Arc<Names>,
}

/// An event in a file, which a statement of [`with_records`] reports.
enum FileEvent {
    /// The file is about to start, and inherits these imports.
    Begin(Imports),
    Import,
    Export {
        variable: ImmutableString,
        alias: ImmutableString,
        position: Position,
    },
}

/// The block-level imports of the unfinished calls of a task, for each file that has any.
#[derive(Default)]
pub(crate) struct BlockImports(Vec<(Arc<File>, Vec<Imports>)>);

/// The linked files of an engine.
#[derive(Default)]
pub struct Linker {
    files: Mutex<LinkedFiles>,
    /// The address of [`LinkedFiles::gateways`], used to check without locking whether a run has the latest gateways.
    gateways_address: AtomicUsize,
    /// The deepest level of sub-modules that any file refers to, such as 1 for `a::b::f()`.
    nesting: AtomicUsize,
    /// Set while the script is paused. Other scripts and inputs are then linked as texts, and do not replace it.
    is_paused: AtomicBool,
    /// Set in the hosts of the test runner.
    runs_tests: AtomicBool,
    catalogue: &'static Catalogue,
    current_line: Arc<CurrentLine>,
    sources: Arc<Sources>,
}

impl Linker {
    /// Creates the linker of a context. Its files keep the [`CurrentLine`] up to date once line tracking is enabled.
    pub(crate) fn new(context: &NativeContext) -> Self {
        Self {
            catalogue: context.catalogue,
            current_line: context.extension(),
            sources: context.extension(),
            ..Self::default()
        }
    }

    /// Applies the rules for tests to the user's Rhai files that are compiled from now on.
    pub fn prepare_for_tests(&self) {
        self.runs_tests.store(true, Ordering::Relaxed);
    }

    pub(crate) fn runs_tests(&self) -> bool {
        self.runs_tests.load(Ordering::Relaxed)
    }

    /// Returns the script and all modules.
    pub fn files(&self) -> Vec<Arc<File>> {
        lock(&self.files).all().cloned().collect()
    }

    /// Returns the block-level imports with which a task begins.
    pub(crate) fn block_imports(&self) -> BlockImports {
        let innermost = |file: &Arc<File>| Some((Arc::clone(file), vec![file.innermost_block_imports()?]));
        BlockImports(lock(&self.files).all().filter_map(innermost).collect())
    }

    /// Exchanges the block-level imports of all files with those of a task.
    pub(crate) fn swap_block_imports(&self, task: &mut BlockImports) {
        let incoming = std::mem::take(&mut task.0);
        for file in lock(&self.files).all() {
            let entries = file.replace_block_imports(Vec::new());
            if !entries.is_empty() {
                task.0.push((Arc::clone(file), entries));
            }
        }
        for (file, entries) in incoming {
            file.replace_block_imports(entries);
        }
    }

    /// Rewrites a syntax tree, and adds the functions that its library needs.
    pub(crate) fn prepare(
        &self,
        engine: &Engine,
        run: &NativeContext,
        mut tree: SyntaxTree,
        name: &str,
        role: SourceRole<'_>,
    ) -> Prepared {
        let is_text = match role {
            SourceRole::Text => true,
            SourceRole::Script | SourceRole::Input(_) => self.is_paused(),
            SourceRole::Module | SourceRole::Library => false,
        };
        if let Some(language) = self.catalogue.language() {
            language.apply_first_rules(&mut tree);
        }
        tree.rewrite(self.text_kind(name, role));

        // Evaluated strings may share a name, as do the versions of a reloaded module, and the closures of earlier ones
        // can still be called. The number keeps the names of their closures distinct.
        let has_number = is_text || matches!(role, SourceRole::Module);
        let number = if has_number { self.next_number() } else { 0 };
        pointers::apply(&mut tree, (name, number));

        // The inputs of a session share their functions, so each of them has to be ordinary Rhai.
        let translation = match role {
            SourceRole::Input(_) => None,
            _ => self.sources.translation(name),
        };
        let tracker = Tracker::new(&self.current_line, name, translation);
        tracker.apply(&mut tree.code);
        if let Some(language) = self.catalogue.language() {
            language.apply_last_rules(engine, run, &mut tree, self.sources.is_translated(name));
        }
        if matches!(role, SourceRole::Input(_)) {
            inputs::keep_source(&mut tree.code, name);
        }

        let (mut ast, analysis) = tree.into_parts();
        ast.set_source(name);
        let hides_methods = hidden_methods::find(self.catalogue, &ast).next().is_some();
        Prepared {
            ast,
            nesting: analysis.nesting,
            needs_linking: tracker.is_enabled() || analysis.meets_other_files() || hides_methods,
            names: Arc::new(analysis.names),
        }
    }

    /// Classifies the source `name`, which decides the rules that are applied to it.
    fn text_kind(&self, name: &str, role: SourceRole<'_>) -> TextKind {
        if matches!(role, SourceRole::Library) {
            return TextKind::Library;
        }
        if self.sources.is_translated(name) {
            return TextKind::Translated;
        }
        if !self.sources.is_users_rhai(name) {
            return TextKind::Library;
        }
        if self.runs_tests() {
            TextKind::Test
        } else {
            TextKind::Script
        }
    }

    /// Makes imports include this many levels of sub-modules; see [`Self::view`].
    pub(crate) fn require_nesting(&self, levels: usize) {
        self.nesting.fetch_max(levels, Ordering::Relaxed);
    }

    /// Links a script that has been prepared. When it starts, the constants in its scope become `global::` constants.
    pub fn link_script(&self, ast: &AST) -> EngineResult<AST> {
        let file = if self.is_paused() {
            self.add_file(ast, Some(PAUSED_TEXT_LEVEL))?
        } else {
            Arc::new(File::new(SCRIPT, ast, &self.sources, self.catalogue)?)
        };
        Ok(with_records(ast, &file, Imports::new()))
    }

    /// Links the next input of a session like a script. It continues the former input, with the `inherited` imports.
    pub fn link_input(&self, ast: &AST, inherited: Imports) -> EngineResult<AST> {
        if self.is_paused() {
            let file = self.add_file(ast, Some(PAUSED_TEXT_LEVEL))?;
            return Ok(with_records(ast, &file, inherited));
        }

        let mut file = File::new(SCRIPT, ast, &self.sources, self.catalogue)?;
        if let Some(former) = self.script() {
            file.extension = Arc::clone(&former.extension);
        }
        Ok(with_records(ast, &Arc::new(file), inherited))
    }

    /// Returns whether the script is paused, at a breakpoint or a failure.
    pub fn is_paused(&self) -> bool {
        self.is_paused.load(Ordering::Relaxed)
    }

    pub(crate) fn set_paused(&self, is_paused: bool) {
        self.is_paused.store(is_paused, Ordering::Relaxed);
    }

    /// The linked script that was started most recently.
    pub(crate) fn script(&self) -> Option<Arc<File>> {
        lock(&self.files).script.clone()
    }

    /// The module that has been loaded last under `name`, or is being loaded.
    pub fn module(&self, name: &str) -> Option<Arc<File>> {
        lock(&self.files)
            .modules
            .iter()
            .rev()
            .find(|file| !file.is_text() && file.name == name)
            .cloned()
    }

    /// Returns the file in which a function is defined.
    pub fn file_of(&self, function: &rhai::FnPtr) -> Option<Arc<File>> {
        let files = lock(&self.files);
        let file = files
            .modules
            .iter()
            .rfind(|file| file.overloads.contains_key(function.fn_name()));
        file.cloned()
    }

    /// Takes over texts from an earlier linker, before any file has been linked here. They keep their numbers, which
    /// are part of the names in function pointers.
    pub(crate) fn adopt(&self, earlier: &Self, texts: &[Arc<File>]) -> EngineResult<()> {
        self.require_nesting(earlier.nesting.load(Ordering::Relaxed));

        let count = texts.iter().map(|text| text.number).max().unwrap_or_default();
        let mut files = lock(&self.files);
        for number in 1..=count {
            let file = match texts.iter().find(|text| text.number == number) {
                Some(text) => Arc::clone(text),
                None => {
                    let mut unused = File::new(number, &AST::empty(), &self.sources, self.catalogue)?;
                    unused.text_level = Some(0);
                    Arc::new(unused)
                }
            };
            files.add_gateways(&file);
            files.modules.push(file);
        }
        self.publish(&files);
        Ok(())
    }

    /// Runs a module that has been prepared. Returns its exports, for [`Self::view`].
    pub fn load_module(&self, engine: &Engine, ast: &AST) -> EngineResult<Shared<Module>> {
        let file = self.add_file(ast, None)?;

        // No lock is held while the module runs, because its imports load further modules.
        let mut scope = Scope::new();
        self.run_statements(ast, &file, |ast| engine.run_ast_with_scope(&mut scope, ast))?;

        // As in Rhai, the imports of a module are its sub-modules.
        let files = lock(&self.files);
        Ok(file.finish(scope, |import| files.module_with_id(import)?.exports()))
    }

    /// Runs code that is neither the script nor a module, and returns its value. `prepare` gets it before that.
    pub(crate) fn run_text(
        &self,
        call: &NativeCallContext,
        ast: &AST,
        prepare: impl FnOnce(&File),
    ) -> EngineResult<Dynamic> {
        let engine = call.engine();
        let level = call.call_level() + LEVELS_PER_TEXT;
        if level > engine.max_call_levels() {
            return Err(EvalAltResult::ErrorStackOverflow(Position::NONE).into());
        }
        let file = self.add_file(ast, Some(level))?;
        prepare(&file);

        let result = self.run_statements(ast, &file, |ast| engine.eval_ast(ast));

        // Nothing can refer to a text without functions, so `eval` in a loop need not use up memory.
        if file.gateways.is_empty() {
            lock(&self.files).modules.pop_if(|last| Arc::ptr_eq(last, &file));
        }
        result.map(Dynamic::flatten)
    }

    /// Calls `run` with the linked statements of a module or text.
    fn run_statements<T>(&self, ast: &AST, file: &Arc<File>, run: impl FnOnce(&AST) -> T) -> T {
        lock(&self.files).running.push(Arc::clone(file));
        let result = run(&with_records(ast, file, Imports::new()));
        lock(&self.files).running.pop();
        result
    }

    /// The number that the next module or text gets.
    pub fn next_number(&self) -> usize {
        lock(&self.files).modules.len() + 1
    }

    /// Links a module or a text under the next number, and makes its gateways available to all files. `text_level` is
    /// the call depth at which a text begins, and `None` for a module.
    fn add_file(&self, ast: &AST, text_level: Option<usize>) -> EngineResult<Arc<File>> {
        let mut file = File::new(self.next_number(), ast, &self.sources, self.catalogue)?;
        file.text_level = text_level;
        let file = Arc::new(file);

        let mut files = lock(&self.files);
        // The idle frames refer to the present gateways, and would keep each version of them alive.
        if !file.gateways.is_empty() {
            files.all().for_each(|file| file.release_gateways());
            files.unshare_gateways();
        }
        files.modules.push(Arc::clone(&file));
        files.add_gateways(&file);
        self.publish(&files);
        Ok(file)
    }

    /// Returns the exports of a module for an import, pruned to the levels of sub-modules that some file refers to.
    ///
    /// Rhai indexes every path through all sub-modules, which takes time exponential in the depth of the imports.
    pub fn view(&self, exports: &Shared<Module>) -> Shared<Module> {
        let nesting = self.nesting.load(Ordering::Relaxed);
        let files = lock(&self.files);
        files
            .module_with_id(exports)
            .and_then(|file| file.view(nesting))
            .unwrap_or_else(|| Shared::clone(exports))
    }

    /// Updates a run with the gateways of any modules that have been loaded since the last update.
    #[inline]
    pub fn refresh(&self, global: &mut GlobalRuntimeState) {
        if let [_, gateways, _] = &mut global.lib[..]
            && Arc::as_ptr(gateways).addr() != self.gateways_address.load(Ordering::Relaxed)
        {
            *gateways = Shared::clone(&lock(&self.files).gateways);
        }
    }

    /// For `Engine::on_var`: returns a pointer if `name` refers to a function of a linked file rather than a variable.
    #[inline]
    pub fn variable(&self, name: &str, index: usize, context: &mut EvalContext) -> Option<Dynamic> {
        let global = context.global_runtime_state_mut();
        // Only a linked file has three libraries.
        if global.lib.len() < 3 {
            return None;
        }

        // A callback runs in a copy of the state, so that its imports are unknown to its caller.
        self.refresh(global);
        // An index means that the parser has found a declaration of the variable.
        if index > 0 || context.scope().contains(name) {
            return None;
        }
        context.global_runtime_state().lib[0].get_var(name)
    }

    /// Lets `refresh` notice new gateways. It must be called after each change of `files.gateways`.
    fn publish(&self, files: &LinkedFiles) {
        self.gateways_address
            .store(Arc::as_ptr(&files.gateways).addr(), Ordering::Relaxed);
    }

    /// Executes a statement of [`with_records`], which publishes the file's exports and imports up to this point.
    fn record(&self, context: &mut EvalContext, file: &Arc<File>, event: &FileEvent) -> EngineResult<()> {
        match event {
            FileEvent::Begin(inherited) => self.begin(context, file, inherited),
            FileEvent::Import => {}
            FileEvent::Export {
                variable,
                alias,
                position,
            } => {
                // The variable may be missing if the script has been reduced to its functions.
                if let Some(value) = context.scope().get(variable).map(Dynamic::flatten_clone) {
                    file.add_variable(Export {
                        name: alias.clone(),
                        value,
                        is_function: false,
                        position: *position,
                    });
                }
                return Ok(());
            }
        }

        let global = context.global_runtime_state_mut();
        self.refresh(global);
        file.set_state(global);
        match self.catalogue.language() {
            Some(language) => language.check_imports(&node::call_at(context, "import", Position::NONE), file),
            None => Ok(()),
        }
    }

    /// The first statement of a file: gives the run its constants, imports and stack of libraries.
    fn begin(&self, context: &mut EvalContext, file: &Arc<File>, inherited: &Imports) {
        let mut files = lock(&self.files);
        if file.number == SCRIPT && !files.script.as_ref().is_some_and(|old| Arc::ptr_eq(old, file)) {
            files.replace_script(file);
            self.publish(&files);
        }

        let variables = context.scope().iter_raw().filter(|(_, is_constant, _)| *is_constant);
        let constants = variables.map(|(name, _, value)| (name.into(), value.flatten_clone()));
        let constants = rhai::Locked::new(constants.collect());

        let global = context.global_runtime_state_mut();
        global.constants = Some(Arc::new(constants));
        global.level = file.text_level.unwrap_or(global.level);
        global.extend(inherited.iter().cloned());
        global.lib.clear();
        global
            .lib
            .extend([&file.library, &files.gateways, &file.searched_library].map(Shared::clone));
    }

    /// Executes the body of a gateway to a function of a file. Both are given by their numbers.
    fn enter(&self, context: &mut EvalContext, file: usize, function: usize) -> EngineResult<Dynamic> {
        let global = context.global_runtime_state();
        let caller = file_number(global);

        let files = lock(&self.files);
        let caller = caller.and_then(|number| files.get(number)).cloned();
        let file = files.get(file).cloned();
        let gateways = Shared::clone(&files.gateways);
        // The function may call other gateways or load modules, both of which take this lock.
        drop(files);

        let file = file.ok_or(NOT_RUN)?;
        let result = match caller {
            Some(caller) => {
                let imports = caller.block_imports(global);
                caller.with_block_imports(imports, || file.call(function, gateways, context))
            }
            None => file.call(function, gateways, context),
        };
        // The call may have loaded modules.
        self.refresh(context.global_runtime_state_mut());
        result
    }
}

/// Returns the linker of the run in which a node is evaluated.
fn linker_of(context: &EvalContext) -> EngineResult<Arc<Linker>> {
    NativeContext::linker_in(context.tag()).ok_or_else(|| NativeContext::missing().into_engine_error(Position::NONE))
}

/// The number of the file whose code runs in `global`, if it is linked.
fn file_number(global: &GlobalRuntimeState) -> Option<usize> {
    global.lib.first()?.get_var(FILE_NUMBER)?.as_int().ok()?.try_into().ok()
}

/// Returns the file in which the call of a built-in function is written, if it is linked.
pub fn calling_file(call: &NativeCallContext) -> Option<Arc<File>> {
    let number = file_number(call.global_runtime_state())?;
    let linker = NativeContext::linker_in(call.tag()?)?;
    lock(&linker.files).get(number).cloned()
}

/// Inserts a statement that records the state of a file at its start, and after its exports and imports.
fn with_records(ast: &AST, file: &Arc<File>, inherited: Imports) -> AST {
    let mut statements = vec![record_statement(file, FileEvent::Begin(inherited))];
    // Recording copies the state, so consecutive imports share one record. Any other statement is a run of its own.
    for run in ast
        .statements()
        .chunk_by(|a, b| matches!((a, b), (Stmt::Import(..), Stmt::Import(..))))
    {
        statements.extend_from_slice(run);
        if let Some(event) = event_of(&run[0]) {
            statements.push(record_statement(file, event));
        }
    }

    let mut linked = AST::new(statements, Shared::clone(&file.library));
    linked.set_source(file.name.clone());
    linked
}

fn record_statement(file: &Arc<File>, event: FileEvent) -> Stmt {
    let file = Arc::clone(file);
    Stmt::Expr(Box::new(node::with_purpose(
        Purpose::Link,
        Position::NONE,
        Vec::new(),
        move |context, _| {
            linker_of(context)?.record(context, &file, &event)?;
            Ok(Dynamic::UNIT)
        },
    )))
}

/// Returns the event to record after an `import` or `export` statement.
fn event_of(statement: &Stmt) -> Option<FileEvent> {
    let (variable, alias) = match statement {
        Stmt::Import(..) => return Some(FileEvent::Import),
        Stmt::Var(declaration, flags, _) if flags.intersects(ASTFlags::EXPORTED) => {
            let (variable, ..) = &**declaration;
            (variable, variable)
        }
        Stmt::Export(names, _) => {
            let (variable, alias) = &**names;
            // In `export x;` without `as`, Rhai leaves the alias empty.
            (variable, if alias.name.is_empty() { variable } else { alias })
        }
        _ => return None,
    };

    let position = statement.position();
    Some(FileEvent::Export {
        variable: variable.name.clone(),
        alias: alias.name.clone(),
        position,
    })
}

/// Returns the functions of the running script, whichever file has called a built-in function.
pub fn script_functions<'a>(call: &'a NativeCallContext) -> Option<&'a Module> {
    script_library(call.namespaces())
}

/// Returns the functions of the innermost module or text that is being loaded, if any.
pub fn loading_functions(call: &NativeCallContext) -> Option<Shared<Module>> {
    let linker = NativeContext::linker_in(call.tag()?)?;
    lock(&linker.files)
        .running
        .last()
        .map(|file| Shared::clone(&file.library))
}

/// Finds the script's functions in a stack of libraries. In a linked file, which has three, they are attached to the
/// gateways. Otherwise, they are the first library.
fn script_library(libraries: &[Shared<Module>]) -> Option<&Module> {
    match libraries {
        [_, gateways, _] => gateways.get_sub_module(SCRIPT_MODULE),
        libraries => libraries.first().map(AsRef::as_ref),
    }
}

/// Returns the result of `Fn(name)` in code that has this stack of libraries.
fn named_pointer(libraries: &[Shared<Module>], name: &str) -> EngineResult<FnPtr> {
    if let Some(own_library) = libraries.first()
        && let Some(pointer) = own_library.get_var_value(name)
    {
        return Ok(pointer);
    }

    // As in Rhai, a module can point to a function of the script by its name.
    match script_library(libraries) {
        Some(library) => pointer_to(library, name),
        None => FnPtr::new(name),
    }
}

/// Returns a pointer to a function of `library` that any file can call.
pub fn pointer_to(library: &Module, name: &str) -> EngineResult<FnPtr> {
    library.get_var_value(name).map_or_else(|| FnPtr::new(name), Ok)
}

/// Adds the functions that linked files need.
pub(crate) fn register_functions(module: &mut Module) {
    // Scripts see the function's name, not the gateway's.
    for formatter in ["to_string", "to_debug", "debug"] {
        module.set_native_fn(formatter, |pointer: FnPtr| {
            Ok(format!("Fn({})", written_name(pointer.fn_name())))
        });
    }
    for getter in ["name", "get$name"] {
        module.set_native_fn(getter, |pointer: FnPtr| {
            Ok(ImmutableString::from(written_name(pointer.fn_name())))
        });
    }
}
