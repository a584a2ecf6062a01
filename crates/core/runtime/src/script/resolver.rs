//! Resolves imports: standard library, modules of the host, files beside the importing script, module directories.
//!
//! An import has two steps. `Resolver::locate` turns its path into a `ModuleSource` and checks that the run may read
//! it; the result of the search is cached for the run. `Resolver::load_once` then compiles and runs the module, whose
//! exports are cached across runs. A stack of the modules that are being loaded reveals import cycles.

mod instances;
mod lazy;
mod reloading;

use std::collections::{HashMap, HashSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use agencysh_os::atomic_file::parent_folder;
use rhai::{Engine, EvalAltResult, GlobalRuntimeState, Module, ModuleResolver, ParseError, Position, Scope, Shared};

use super::ScriptError;
use super::engine::ReplInput;
use super::exit::{ExitReason, ExitRequest};
use super::parser::Parser;
use super::paths::{Search, has_extension, is_file_path, normalized, shortest_path, suffixed};
use super::{breakpoints, script_text};
use crate::kinds;
use crate::library::{self, Catalogue};
use crate::link::{File, Linker, Prepared, SourceRole};
use crate::prelude::Call;
use crate::source::Sources;
use crate::{EngineResult, NativeContext, NativeError, lock, with_causes};

pub(crate) use lazy::add_library_functions;

/// Called with an importing script and a file.
pub type ImportHook = Arc<dyn Fn(&Path, &Path) + Send + Sync>;

/// The places where modules are found, besides the standard library and the directory of the importing script.
#[derive(Default)]
pub struct ModuleSearch {
    /// Source texts by module name.
    pub host_modules: HashMap<String, Arc<str>>,
    /// The namespaces of functions that the embedding program has added. Rhai needs no import for them.
    pub native_modules: HashMap<String, Shared<Module>>,
    /// The module directories, which are searched after all other places.
    pub folders: Vec<PathBuf>,
    /// Called for each candidate file of a module, before the file is read.
    pub on_import: Option<ImportHook>,
    /// The working directory for the paths of modules; by default that of the process.
    pub working_dir: Option<PathBuf>,
}

/// The lookups of the current run. Failures are not kept, because a script may create a file that was missing.
#[derive(Default)]
struct RunCache {
    number: u64,
    canonical_paths: HashMap<PathBuf, PathBuf>,
    imports: HashMap<ImportKey, ModuleSource>,
}

/// Identifies an import. The same path may mean different modules in different scripts.
#[derive(PartialEq, Eq, Hash)]
struct ImportKey {
    /// The name of the script or module that contains the import.
    importer: String,
    /// The path as it is written there.
    path: String,
}

/// Origin of the source text of a module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModuleSource {
    /// Name in error locations.
    pub name: String,
    /// Unique key; for files the canonical path.
    pub id: String,
    /// Text of a module of the standard library or the host; `None` for files.
    text: Option<Arc<str>>,
    /// Empty unless the module is a file.
    pub path: PathBuf,
}

impl ModuleSource {
    fn text(name: String, text: &str) -> Self {
        Self {
            id: name.clone(),
            name,
            text: Some(text.into()),
            path: PathBuf::new(),
        }
    }
}

/// The modules of a host, loaded on their first import.
///
/// A run loads a module at most once. Later runs share it, until [`Self::drop_changed_modules`] drops it.
pub struct Resolver {
    /// Keeps the names of the script and of each module apart.
    pub linker: Arc<Linker>,
    /// Parses the script and its modules.
    pub parser: Parser,
    /// The texts that have been compiled.
    pub sources: Arc<Sources>,
    /// The places where modules are found.
    pub search: ModuleSearch,
    /// The context of the host's runs.
    pub context: Arc<NativeContext>,
    /// The modules that have run to their end, by `ModuleSource::id`.
    loaded: Mutex<HashMap<String, Shared<Module>>>,
    used: Mutex<reloading::UsedModules>,
    /// Scripts being loaded, outermost first.
    loading: Mutex<Vec<ModuleSource>>,
    run: Mutex<RunCache>,
    instances: Mutex<instances::Instances>,
    /// The name of the last script, if that is a symbolic link, and the directory of its target.
    linked_script: Mutex<Option<(String, PathBuf)>>,
}

impl Resolver {
    pub(super) fn new(search: ModuleSearch, context: Arc<NativeContext>, repl_input: ReplInput) -> Self {
        let linker = Arc::new(Linker::new(&context));
        let parser = Parser::new(&context, repl_input);
        for name in context.catalogue.namespaces() {
            parser.declare_module(name);
        }

        Self {
            linker,
            parser,
            sources: context.extension(),
            search,
            context,
            loaded: Mutex::default(),
            used: Mutex::default(),
            loading: Mutex::default(),
            run: Mutex::default(),
            instances: Mutex::default(),
            linked_script: Mutex::default(),
        }
    }

    /// Parses a text and prepares it for the linker. Its source and functions are stored for error reports.
    pub(super) fn compile(
        &self,
        engine: &Engine,
        scope: &Scope<'_>,
        name: &str,
        text: &str,
        role: SourceRole<'_>,
    ) -> Result<Prepared, ParseError> {
        // Store the text first, so that a syntax error can show its line.
        self.sources.add_text(name, text);

        let prepare = || {
            let mut tree = match role {
                SourceRole::Library => self.parser.parse(scope, &without_comment_lines(text))?,
                _ => self.parser.parse(scope, text)?,
            };
            if let SourceRole::Input(functions) = role {
                tree.analysis.add_session(functions);
            }
            breakpoints::apply(&mut tree);
            Ok(self.linker.prepare(engine, &self.context, tree, name, role))
        };
        let prepared = if matches!(role, SourceRole::Library) {
            self.context.catalogue.prepared_once(name, prepare)?
        } else {
            prepare()?
        };

        self.linker.require_nesting(prepared.nesting);
        self.sources.add_names(name, &prepared.ast, &prepared.names);
        Ok(prepared)
    }

    /// Returns the namespace of built-in functions that an import of `path` gives, if any.
    fn built_in_module(&self, path: &str) -> Option<Shared<Module>> {
        let namespace = library::imported_namespace(path)?;
        self.context.catalogue.namespace_module(namespace).cloned()
    }

    /// Starts a run. The script counts as being loaded, so that importing it is a cycle.
    pub fn begin_run(&self, script: Option<&Path>) {
        if let Some(script) = script {
            self.context.permissions.pin_script(script);
        }

        // The test runner calls each test separately, but they all belong to the run of their file.
        if script.is_some() || !self.linker.runs_tests() {
            lock(&self.instances).forget_substitutes();
            let mut run = lock(&self.run);
            *run = RunCache {
                number: run.number + 1,
                ..RunCache::default()
            };
        }

        let mut loading = lock(&self.loading);
        loading.clear();
        if let Some(script) = script {
            loading.push(self.file_source(script.to_owned()));
        }
    }

    /// Identifies the current run. What has been found out about files is valid until this number changes.
    pub fn run_number(&self) -> u64 {
        lock(&self.run).number
    }

    /// Returns the canonical path that a file or directory had when the run first found it.
    fn canonical_path(&self, path: &Path) -> Option<PathBuf> {
        let known = &mut lock(&self.run).canonical_paths;
        if !known.contains_key(path) {
            known.insert(path.to_owned(), path.canonicalize().ok()?);
        }
        known.get(path).cloned()
    }

    fn file_source(&self, path: PathBuf) -> ModuleSource {
        let canonical = self.canonical_path(&path).unwrap_or_else(|| path.clone());
        ModuleSource {
            name: path.to_string_lossy().into_owned(),
            id: canonical.to_string_lossy().into_owned(),
            text: None,
            path,
        }
    }

    /// Returns the module that `importer` imports as `path`, if it has been loaded.
    pub fn loaded_module(&self, importer: &str, path: &str) -> Option<Shared<Module>> {
        if let Some(module) = self.built_in_module(path) {
            return Some(module);
        }

        let module = self.instance_of(self.locate(importer, path).ok()?).ok()?;
        lock(&self.loaded)
            .get(&module.id)
            .map(|loaded| self.linker.view(loaded))
    }

    /// Returns the name and source text of the module that `importer` imports as `path`.
    ///
    /// # Errors
    /// It is not found, or cannot be read.
    pub fn read_module(&self, importer: &str, path: &str) -> Result<(String, String), NativeError> {
        let module = self.locate(importer, path)?;
        let text = self.read(&module)?;
        Ok((module.name, text))
    }

    /// As [`Self::read_module`], for `js::require`. `None` if the module has no code, or the host no such function.
    ///
    /// # Errors
    /// It is not found, or cannot be read.
    pub fn read_required(&self, importer: &str, path: &str) -> Result<Option<(String, String)>, NativeError> {
        match self.context.catalogue.language() {
            Some(language) => language.read_required(self, importer, path),
            None => Ok(None),
        }
    }

    /// Recursively checks one of `importer`'s imports for cycles.
    /// `imports` returns the top-level imports in the text of a module.
    ///
    /// Ignores modules that cannot be found or read.
    pub fn check_import_cycles(
        &self,
        importer: &str,
        path: &str,
        imports: &dyn Fn(&str) -> Vec<String>,
        seen: &mut HashSet<String>,
    ) -> Result<(), NativeError> {
        let Ok(module) = self.locate(importer, path) else {
            return Ok(());
        };

        self.check_not_loading(&module)?;
        // Modules of the standard library import only each other, without cycles.
        if module.name.starts_with(library::SOURCE_PREFIX) || !seen.insert(module.id.clone()) {
            return Ok(());
        }
        let Ok(text) = self.read(&module) else {
            return Ok(());
        };

        let name = module.name.clone();
        lock(&self.loading).push(module);
        let inner = imports(&text);
        let checked = inner
            .iter()
            .try_for_each(|path| self.check_import_cycles(&name, path, imports, seen));
        lock(&self.loading).pop();
        checked
    }

    /// Finds the module of an import: in the standard library, among the host's, or in a file.
    ///
    /// # Errors
    /// The module is not found or is ambiguous, or the run must not read it.
    pub fn locate(&self, importer: &str, path: &str) -> Result<ModuleSource, NativeError> {
        let key = ImportKey {
            importer: importer.to_owned(),
            path: path.to_owned(),
        };
        let known = lock(&self.run).imports.get(&key).cloned();
        if let Some(module) = known {
            // The caller may read the file, which a script may have replaced with a link meanwhile.
            if module.text.is_none() {
                self.check_readable(&module.path, self.context.invocation().script.as_deref())?;
            }
            return Ok(module);
        }

        let module = self.search_module(importer, path)?;
        lock(&self.run).imports.insert(key, module.clone());
        Ok(module)
    }

    /// Searches without the cache. If nothing is found, the error tells a needless import from a missing module.
    fn search_module(&self, importer: &str, path: &str) -> Result<ModuleSource, NativeError> {
        if let Some(module) = self.embedded_module(importer, path)? {
            return Ok(module);
        }
        let candidates = self.candidates(importer, path);
        if let Some(file) = self.find_file(importer, &candidates) {
            return self.permitted_source(&file);
        }

        let name = library::module_name(path);
        let catalogue = self.context.catalogue;
        if catalogue.namespaces().any(|namespace| namespace == name) {
            let message = format!("'{name}' needs no import: {name}::… can be called directly");
            return Err(NativeError::plain(kinds::IMPORT_NOT_NEEDED, message).with_context("module", path.to_owned()));
        }

        Err(not_found(catalogue, path, &candidates))
    }

    /// Returns the module path and the working directory as canonical paths.
    pub fn directories(&self) -> Search {
        let working_dir = self.search.working_dir.as_deref().unwrap_or(Path::new("."));
        let folders = self.search.folders.iter();
        let host_modules = self.search.host_modules.keys().chain(self.search.native_modules.keys());
        Search {
            host_modules: host_modules.cloned().collect(),
            module_path: folders.filter_map(|folder| self.canonical_path(folder)).collect(),
            working_dir: self.canonical_path(working_dir).unwrap_or_else(|| "/".into()),
            catalogue: self.context.catalogue,
            has_startup_directory: self.context.has_startup_directory,
        }
    }

    /// Returns the absolute directory to which the paths in the source called `name` are relative. For a link, that is
    /// the directory of the link itself.
    pub fn directory_of(&self, name: &str) -> PathBuf {
        // A name in angle brackets is not a file.
        if name.starts_with('<') {
            return self.directories().working_dir;
        }

        let folder = parent_folder(Path::new(name));
        let absolute = self.canonical_path(folder).or_else(|| std::path::absolute(folder).ok());
        absolute.unwrap_or_else(|| folder.to_owned())
    }

    /// Lets a script also find the modules beside `target`, the file that it is a link to, after all others.
    pub fn set_link_target(&self, script: &Path, target: Option<&Path>) {
        // A test file only knows the place of its link.
        if self.linker.runs_tests() {
            return;
        }
        let name = script.to_string_lossy().into_owned();
        *lock(&self.linked_script) = target.map(|target| (name, parent_folder(target).to_owned()));
    }

    /// Returns the directory of the [link target](Self::set_link_target) of the source called `name`.
    pub fn target_directory_of(&self, name: &str) -> Option<PathBuf> {
        let (script, directory) = lock(&self.linked_script).clone()?;
        if script == name { Some(directory) } else { None }
    }

    /// Returns the files that an import may mean, the preferred one first.
    fn candidates(&self, importer: &str, path: &str) -> Vec<PathBuf> {
        let mut bases = self.bases(importer, path);
        bases.extend(self.target_directory_of(importer));
        self.candidates_in(&bases, importer, path)
    }

    /// Returns the directories in which an import is searched, apart from that of a link's target.
    fn bases(&self, importer: &str, path: &str) -> Vec<PathBuf> {
        let mut bases = vec![self.directory_of(importer)];
        if !is_file_path(path) {
            bases.extend(self.directories().module_path);
        }
        bases
    }

    fn candidates_in(&self, bases: &[PathBuf], importer: &str, path: &str) -> Vec<PathBuf> {
        let mut candidates = Vec::new();
        for base in bases {
            let file = normalized(&base.join(path));
            if has_extension(&file, "rhai") {
                candidates.push(file);
            } else if let Some(language) = self.context.catalogue.language() {
                candidates.extend(language.module_files(&file, self.sources.is_translated(importer)));
            } else {
                candidates.push(suffixed(&file, ".rhai"));
            }
        }
        candidates
    }

    /// Returns the first candidate that exists, and reports the search to the import hook.
    fn find_file(&self, importer: &str, candidates: &[PathBuf]) -> Option<PathBuf> {
        let found = candidates.iter().find(|file| file.is_file());
        self.report_search(importer, candidates, found);
        found.cloned()
    }

    /// Tells [`ModuleSearch::on_import`] of the file that a search has found, and of the candidates that would be
    /// found in its place if they existed.
    pub fn report_search(&self, importer: &str, candidates: &[PathBuf], found: Option<&PathBuf>) {
        let Some(hook) = &self.search.on_import else { return };
        let preferred = candidates.iter().take_while(|candidate| Some(*candidate) != found);
        for file in preferred.chain(found) {
            hook(Path::new(importer), &shortest_path(file));
        }
    }

    /// Returns a file that has been found as a module.
    ///
    /// # Errors
    /// The run must not read it.
    pub fn permitted_source(&self, file: &Path) -> Result<ModuleSource, NativeError> {
        self.check_readable(file, self.context.invocation().script.as_deref())?;
        Ok(self.file_source(shortest_path(file)))
    }

    /// Returns the module of the host or of the standard library that `path` names, if any.
    ///
    /// An internal module is found only under its full name, such as `<stdlib>/output`, so that it never takes the
    /// place of a user's file.
    ///
    /// # Errors
    /// The name is also that of a file, which a public module would hide.
    pub fn embedded_module(&self, importer: &str, path: &str) -> Result<Option<ModuleSource>, NativeError> {
        let host_name = path.strip_suffix(".rhai").unwrap_or(path);
        if let Some((name, text)) = self.search.host_modules.get_key_value(host_name) {
            return Ok(Some(ModuleSource::text(format!("<{name}>"), text)));
        }

        let name = library::module_name(path);
        if is_file_path(name) {
            return Ok(None);
        }
        let Some(text) = self.context.catalogue.module_source(name) else {
            return Ok(None);
        };
        let has_library_prefix = path.starts_with(library::SOURCE_PREFIX);
        if self.context.catalogue.is_internal(name) && !has_library_prefix {
            return Ok(None);
        }

        let may_mean_file = !has_library_prefix && !importer.starts_with(library::SOURCE_PREFIX);
        if may_mean_file && let Some(hidden) = self.hidden_file(importer, path, text) {
            return Err(ambiguous_import(path, name, &hidden));
        }
        Ok(Some(ModuleSource::text(library::source_name(name), text)))
    }

    /// Returns the file that an import would find if the standard library had no module of that name. Neither the
    /// importer itself nor an exact copy of the library's module counts.
    fn hidden_file(&self, importer: &str, path: &str, library_text: &str) -> Option<ModuleSource> {
        // A file beside the target of a link comes last, and so is not hidden.
        let candidates = self.candidates_in(&self.bases(importer, path), importer, path);
        let file = self.find_file(importer, &candidates)?;
        let source = self.permitted_source(&file).ok()?;
        let is_importer = source.id == self.file_source(importer.into()).id;
        if is_importer || read_file(&source).is_ok_and(|text| text == library_text) {
            return None;
        }
        Some(source)
    }

    /// Decides whether `import`, `require` or `load` may read a file. They may wherever the run has file access. Beside
    /// the running `script` and in module directories they may read code, but no other data.
    ///
    /// # Errors
    /// The run must not read the file.
    pub fn check_readable(&self, file: &Path, script: Option<&Path>) -> Result<(), NativeError> {
        let module_folders = self.search.folders.iter().map(PathBuf::as_path);
        let folders = script.map(parent_folder).into_iter().chain(module_folders);
        let pinned = folders.map(|folder| self.context.permissions.pin(folder));
        self.context.check_module_path(file, pinned)
    }

    /// Returns the Rhai code of a module, which is translated first if necessary.
    ///
    /// # Errors
    /// The file cannot be read or translated.
    pub fn read(&self, module: &ModuleSource) -> Result<String, NativeError> {
        if let Some(text) = &module.text {
            return Ok(text.to_string());
        }
        match self.context.catalogue.language() {
            Some(language) if !has_extension(&module.path, "rhai") => language.translate_module(self, &module.path),
            _ => read_file(module),
        }
    }

    /// Fails if a Rhai file that is about to run is a port whose source has changed since. The test runner lets such a
    /// file run, and fails it afterwards.
    ///
    /// # Errors
    /// `test.outdated_translation`
    pub fn check_port(&self, file: &Path, text: &str) -> Result<(), Box<ScriptError>> {
        if self.linker.runs_tests() || file.as_os_str().is_empty() {
            return Ok(());
        }
        let language = self.context.catalogue.language();
        match language.and_then(|language| language.outdated_error(file, text)) {
            Some(error) => Err(error.into()),
            None => Ok(()),
        }
    }

    /// As [`Self::check_port`] during a run, which ends even if there is a `catch` for a module that may be missing.
    ///
    /// # Errors
    /// As [`Self::check_port`].
    pub fn check_loaded_port(&self, file: &Path, text: &str) -> EngineResult<()> {
        self.check_port(file, text).map_err(|error| {
            let thrown = NativeError::plain(&error.kind, error.message.clone());
            self.context
                .extension::<ExitRequest>()
                .request(ExitReason::Error(error));
            thrown.into_engine_error(Position::NONE)
        })
    }

    /// Fails if `module` is being loaded already.
    fn check_not_loading(&self, module: &ModuleSource) -> Result<(), NativeError> {
        let loading = lock(&self.loading);
        let Some(first) = loading.iter().position(|source| source.id == module.id) else {
            return Ok(());
        };

        let mut chain: Vec<&str> = loading[first..].iter().map(|source| source.name.as_str()).collect();
        chain.push(&module.name);
        let message = format!("import cycle: {}", chain.join(" -> "));
        Err(NativeError::plain(kinds::IMPORT_CYCLE, message))
    }

    /// Reads, parses and runs a module, and returns its exports.
    fn load(&self, engine: &Engine, module: &ModuleSource) -> EngineResult<Shared<Module>> {
        let text = self
            .read(module)
            .map_err(|error| error.into_engine_error(Position::NONE))?;
        self.check_loaded_port(&module.path, &text)?;

        // A file can be named like a module of the standard library, but only the real module has an embedded text.
        let is_library = module.name.starts_with(library::SOURCE_PREFIX) && module.text.is_some();
        let role = if is_library {
            SourceRole::Library
        } else {
            SourceRole::Module
        };
        // A module does not see the variables of the importing script.
        let Prepared { ast, .. } = self.compile(engine, &Scope::new(), &module.name, &text, role)?;

        // Another task would take the unfinished module for a cycle.
        let _pinned = agencysh_os::fiber::pin();
        lock(&self.loading).push(module.clone());
        let exports = self.linker.load_module(engine, &ast);
        lock(&self.loading).pop();
        exports
    }

    /// Returns the exports of the module that `importer` imports as `path`, which is loaded first if necessary.
    ///
    /// # Errors
    /// The module is not found, cannot be read, is part of a cycle, or throws.
    pub fn exports(
        &self,
        engine: &Engine,
        importer: &str,
        path: &str,
        position: Position,
    ) -> EngineResult<Shared<Module>> {
        let at_import = |error: NativeError| error.into_engine_error(position);
        let source = self.locate(importer, path).map_err(at_import)?;
        if let Some(module) = self.built_in_module(path) {
            return Ok(module);
        }

        let source = self.instance_of(source).map_err(at_import)?;
        self.record_use(importer, &source);
        self.check_not_loading(&source).map_err(at_import)?;
        Ok(self.linker.view(&self.load_once(engine, source, position)?))
    }

    /// Returns the linked file of a module, and loads it unless it has been loaded or is being loaded. Unlike an
    /// import, this allows cycles.
    ///
    /// # Errors
    /// The module cannot be read, or throws.
    pub fn linked_file(&self, call: &Call, importer: &str, source: ModuleSource) -> EngineResult<Arc<File>> {
        // The script is never loaded as a module, not even when only its functions are called, as in tests.
        if let Some(script) = self.linker.script()
            && source.text.is_none()
            && self.file_source(script.name().into()).id == source.id
        {
            return Ok(script);
        }

        // JavaScript often has a `catch` around a `require`, for a module that may be missing.
        let source = self.instance_of(source);
        let source = source.map_err(|error| super::abort(call, error.kind(), error.message()))?;
        self.record_use(importer, &source);

        // A file keeps the name under which it was first found.
        let loading = lock(&self.loading)
            .iter()
            .find(|loading| loading.id == source.id)
            .cloned();
        let file = match loading {
            Some(loading) => self.linker.module(&loading.name),
            None => {
                let exports = self.load_once(call.engine(), source, call.call_position())?;
                exports.id().and_then(|name| self.linker.module(name))
            }
        };
        file.ok_or_else(|| {
            NativeError::internal(kinds::IMPORT_CYCLE, "the module has not begun")
                .into_engine_error(call.call_position())
        })
    }

    /// Runs Rhai code that is neither the script nor a module, and returns its value. `prepare` gets the linked code
    /// before it runs.
    ///
    /// # Errors
    /// The code has a syntax error, or throws.
    pub fn run_text(
        &self,
        call: &Call,
        name: &str,
        text: &str,
        prepare: impl FnOnce(&File),
    ) -> EngineResult<rhai::Dynamic> {
        self.compile(call.engine(), &Scope::new(), name, text, SourceRole::Text)
            .map_err(Into::into)
            .and_then(|text| self.linker.run_text(call, &text.ast, prepare))
            .map_err(|error| EvalAltResult::ErrorInModule(name.to_owned(), error, call.call_position()).into())
    }

    /// Makes the functions in [self-contained texts](File::is_self_contained_text) of an earlier host callable in this
    /// new one, without running the texts again. Errors can quote all sources of that host.
    ///
    /// # Errors
    /// A module that they import does not load.
    pub fn adopt_texts(&self, engine: &Engine, earlier: &Self, texts: &[Arc<File>]) -> EngineResult<()> {
        self.sources.inherit(&earlier.sources);
        self.linker.adopt(&earlier.linker, texts)?;

        let mut loaded = Vec::new();
        for text in texts {
            let mut imports = Vec::new();
            for (alias, former) in text.visible_names().imports {
                let path = former.id().unwrap_or_default();
                imports.push((alias, self.exports(engine, text.name(), path, Position::NONE)?));
            }
            loaded.push((text, imports));
        }
        // The earlier host stays usable if a module fails.
        for (text, imports) in loaded {
            text.move_to(engine, imports);
        }
        Ok(())
    }

    /// Returns the cached exports of a module, or loads it.
    fn load_once(&self, engine: &Engine, source: ModuleSource, position: Position) -> EngineResult<Shared<Module>> {
        if let Some(module) = lock(&self.loaded).get(&source.id) {
            return Ok(Arc::clone(module));
        }

        let module = self
            .load(engine, &source)
            .map_err(|error| EvalAltResult::ErrorInModule(source.name.clone(), error, position))?;
        lock(&self.loaded).insert(source.id.clone(), Arc::clone(&module));
        Ok(module)
    }
}

#[expect(clippy::disallowed_methods, reason = "`permitted_source` has checked the file")]
fn read_file(module: &ModuleSource) -> Result<String, NativeError> {
    script_text::read(&module.path).map_err(|error| {
        NativeError::plain(error.kind(), with_causes(&error)).with_context("path", module.name.clone())
    })
}

/// The error for an import that may mean either the standard library's module `name` or a file.
fn ambiguous_import(path: &str, name: &str, file: &ModuleSource) -> NativeError {
    let message = format!(
        "'{path}' is both a module of the standard library and the file '{}'; \
         write \"{}{name}\" for the module, or a path that begins with ./ for the file",
        file.name,
        library::SOURCE_PREFIX
    );
    NativeError::plain(kinds::IMPORT_AMBIGUOUS, message).with_context("module", path.to_owned())
}

/// The error for a module that is in none of the files that were tried.
fn not_found(catalogue: &Catalogue, path: &str, tried: &[PathBuf]) -> NativeError {
    let scripts = tried.iter().filter(|file| has_extension(file, "rhai"));
    let mut tried: Vec<String> = scripts
        .map(|file| format!("'{}'", shortest_path(file).display()))
        .collect();
    tried.dedup();

    let files = tried.join(" or ");
    let message = if is_file_path(path) {
        format!("module '{path}' not found: there is no file {files}")
    } else if let Some(missing) = catalogue.missing_feature(library::module_name(path)) {
        missing
    } else if let Some(similar) = catalogue.similar_module(path) {
        format!("module '{path}' not found: there is no file {files}; did you mean '{similar}'?")
    } else {
        format!("module '{path}' not found: it is not in the standard library, and there is no file {files}")
    };
    NativeError::plain(kinds::IMPORT_NOT_FOUND, message).with_context("module", path.to_owned())
}

/// Empties the lines that begin with a comment. They are half of the standard library, and slow for Rhai to read.
fn without_comment_lines(text: &str) -> String {
    let lines = text.split_inclusive('\n');
    lines
        .map(|line| if line.starts_with("//") { "\n" } else { line })
        .collect()
}

/// The resolver as the engine owns it.
pub(super) struct ResolverHandle(pub(super) Arc<Resolver>);

impl ModuleResolver for ResolverHandle {
    fn resolve(
        &self,
        engine: &Engine,
        importer: Option<&str>,
        path: &str,
        position: Position,
    ) -> EngineResult<Shared<Module>> {
        self.0.exports(engine, importer.unwrap_or("<eval>"), path, position)
    }

    fn resolve_raw(
        &self,
        engine: &Engine,
        global: &mut GlobalRuntimeState,
        _: &mut Scope,
        path: &str,
        position: Position,
    ) -> EngineResult<Shared<Module>> {
        let module = self.resolve(engine, global.source(), path, position)?;
        // The importer needs the gateways of the modules that have just been loaded.
        self.0.linker.refresh(global);
        Ok(module)
    }
}
