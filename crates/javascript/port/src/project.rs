//! Translates files for `port`.
//!
//! Each file is translated as it is for running. A `require` becomes an `import` if its module is ported, now or
//! earlier, and if that has the same effect. All other modules stay JavaScript. They are read nevertheless, because
//! they may declare global variables, replace members of modules, or close a cycle.
//!
//! The files to port are the *roots*. `Graph` first discovers all files that they reach. Each file then becomes a
//! `LinkedUnit`, which fixes what it exports. Finally `PortProject` collects what all files assign to, and translates
//! the roots with that knowledge.

use std::path::{Path as FilePath, PathBuf};
use std::sync::Arc;

use agencysh_js::loader::lookup::{Importer, Lookup, SourceFiles, script_path, without_js};
use agencysh_js::loader::translation::Form;
use agencysh_js::loader::{FoundModules, globals};
use agencysh_runtime::script::paths::{Search, has_extension, is_file_path};
use foldhash::{HashMap, HashSet};

use crate::emit::{self, Audience};
use crate::exports::Cycle;
use crate::global_uses::runs_dynamic_code;
use crate::interface::{Interface, Module};
use crate::plan::Plan;
use crate::requires::{self, RequireCall, RequireTarget, Required};
use crate::scopes::Scopes;
use crate::source::JsSource;
use crate::unit::{Assignments, Unit};
use crate::{FileToPort, Finding, TranslateError, TranslatedFile, Translation};

/// An index into `Graph::paths`, and into the lists that parallel it. The roots come first.
type FileId = usize;

pub(crate) fn translate(roots: &[FileToPort], search: &Search, files: &dyn SourceFiles) -> Vec<TranslatedFile> {
    let finder = Finder {
        search,
        files,
        found: FoundModules::default(),
    };
    let mut graph = Graph::default();
    for root in roots {
        let id = graph.add(root.source.clone());
        if root.is_loaded || has_extension(&root.source, "inc") {
            graph.loaded.insert(id);
        }
    }
    let sources = graph.discover(&finder);

    let lines: Vec<usize> = sources
        .iter()
        .map(|source| source.as_ref().map_or(0, |source| source.text.lines().count()))
        .collect();
    let units = sources
        .into_iter()
        .enumerate()
        .map(|(id, source)| LinkedUnit::new(source?, id, &graph))
        .collect();
    let mut project = PortProject {
        roots,
        finder,
        graph,
        units,
        assignments: Assignments::default(),
        replaced_globals: HashMap::default(),
    };
    project.find_assignments();

    let translations: Vec<_> = (0..roots.len()).map(|id| project.translate(id)).collect();
    let outcomes = project.units.into_iter().zip(translations).enumerate();
    outcomes
        .map(|(id, (unit, translation))| TranslatedFile {
            is_loaded: project.graph.loaded.contains(&id),
            lines: lines[id],
            result: unit.map(|_| translation.expect("each unit has a translation")),
        })
        .collect()
}

/// Resolves the calls of `require` and `internal.load` in a file to other files.
struct Finder<'a> {
    search: &'a Search,
    files: &'a dyn SourceFiles,
    found: FoundModules,
}

impl Finder<'_> {
    fn lookup<'f>(&'f self, graph: &'f Graph, id: FileId) -> Lookup<'f> {
        let file = &graph.paths[id];
        Lookup {
            search: self.search,
            files: self.files,
            found: &self.found,
            folder: file.parent().unwrap_or(file),
            target_folder: None,
            importer: Importer {
                is_rhai: false,
                is_in_rhai_run: false,
                is_module: graph.form(id) == Form::Module,
            },
        }
    }

    fn requests<'a>(&self, graph: &Graph, id: FileId, scopes: &Scopes<'a>) -> Vec<RequireCall<'a>> {
        let mut requests = requires::requests(&self.lookup(graph, id), scopes);

        // Prefer our test support, which can be imported. ArangoDB's own loads most of its test framework.
        for request in &mut requests {
            if let Some(module) = request.sufficient_fallback(scopes) {
                request.target = RequireTarget::Library(module);
            }
        }
        requests
    }
}

/// Records that the file `user`, while it is still loading, uses the exports of `module`.
struct EarlyUse {
    user: FileId,
    module: FileId,
}

/// The dependencies between the files.
#[derive(Default)]
struct Graph {
    paths: Vec<PathBuf>,
    ids: HashMap<PathBuf, FileId>,
    /// For each file, the files that it requires or loads directly.
    needs: Vec<Vec<FileId>>,
    /// Files that `internal.load` runs.
    loaded: HashSet<FileId>,
    /// Files that compute the path of a module, or that may load a file in another way than by a direct call.
    run_unknown_files: HashSet<FileId>,
    early_uses: Vec<EarlyUse>,
}

impl Graph {
    /// Returns the id of a file, and adds the file if it is new.
    fn add(&mut self, path: PathBuf) -> FileId {
        *self.ids.entry(path).or_insert_with_key(|path| {
            self.paths.push(path.clone());
            self.paths.len() - 1
        })
    }

    /// Reads the files that have been added, and adds their dependencies.
    ///
    /// `paths` is also the work queue, so `sources.len()` is the id of the file that is being read. The result has one
    /// entry for each file.
    fn discover(&mut self, finder: &Finder<'_>) -> Vec<Result<JsSource, TranslateError>> {
        let mut sources = Vec::new();
        while let Some(path) = self.paths.get(sources.len()).cloned() {
            let text = finder.files.read(&path).map_err(TranslateError::Read);
            let source = text.and_then(|text| JsSource::parse(&text));

            let needs = match &source {
                Ok(source) => self.add_dependencies(finder, sources.len(), source),
                Err(_) => Vec::new(),
            };
            self.needs.push(needs);
            sources.push(source);
        }

        sources
    }

    /// Adds the files that `user` requires or loads, records how it uses them, and returns their ids.
    fn add_dependencies(&mut self, finder: &Finder<'_>, user: FileId, source: &JsSource) -> Vec<FileId> {
        let mut needs = Vec::new();
        let scopes = Scopes::of(&source.program.body);
        if runs_dynamic_code(&scopes) || scopes.member_names.contains("load") {
            self.run_unknown_files.insert(user);
        }
        for request in finder.requests(self, user, &scopes) {
            let is_early = request.is_used_at_once(&scopes);
            let files = match request.target {
                RequireTarget::File { file, .. } => vec![file],
                RequireTarget::AtRunTime(files) => {
                    self.run_unknown_files.insert(user);
                    files
                }
                _ => continue,
            };
            for file in files {
                let id = self.add(file);
                if request.is_load {
                    self.loaded.insert(id);
                }
                if is_early {
                    self.early_uses.push(EarlyUse { user, module: id });
                }
                needs.push(id);
            }
        }
        needs
    }

    /// Returns how a file is run, judging by how the other files refer to it.
    fn form(&self, id: FileId) -> Form {
        if self.loaded.contains(&id) {
            Form::Script
        } else if self.needs.iter().any(|needs| needs.contains(&id)) {
            Form::Module
        } else {
            Form::Main
        }
    }

    /// Returns whether a file depends on itself, and whether a file in that cycle uses its exports while loading.
    fn cycle(&self, id: FileId) -> Cycle {
        let is_used_early = self
            .early_uses
            .iter()
            .any(|early| early.module == id && self.reaches(id, early.user));
        if is_used_early {
            Cycle::UsedWhileLoading
        } else if self.reaches(id, id) {
            Cycle::UsedByFunctions
        } else {
            Cycle::None
        }
    }

    /// Returns whether `from` depends on `to`, directly or indirectly.
    fn reaches(&self, from: FileId, to: FileId) -> bool {
        self.with_dependencies(self.needs[from].clone()).contains(&to)
    }

    /// Returns some files, and all that they depend on.
    fn with_dependencies(&self, mut pending: Vec<FileId>) -> HashSet<FileId> {
        let mut seen = HashSet::default();
        while let Some(id) = pending.pop() {
            if seen.insert(id) {
                pending.extend(&self.needs[id]);
            }
        }
        seen
    }

    /// Returns the files that may be in one run with `id`.
    fn run_with(&self, id: FileId) -> HashSet<FileId> {
        let all = 0..self.paths.len();
        let users = Vec::from_iter(all.clone().filter(|user| *user == id || self.reaches(*user, id)));
        if users.iter().any(|user| self.run_unknown_files.contains(user)) {
            return all.collect();
        }
        self.with_dependencies(users)
    }
}

/// A file, with what the others have to know about it.
struct LinkedUnit {
    unit: Unit,
    /// `None` if others cannot import it.
    interface: Option<Arc<Interface>>,
}

impl LinkedUnit {
    fn new(source: JsSource, id: FileId, graph: &Graph) -> Result<Self, TranslateError> {
        let unit = Unit::new(source, graph.form(id), &graph.paths[id], graph.cycle(id))?;
        let scopes = unit.scopes();
        let interface = Plan::of(&scopes, &unit.exports, unit.suite.as_ref())
            .interface(&scopes, &unit.exports)
            .map(Arc::new);
        Ok(Self { unit, interface })
    }
}

struct PortProject<'a> {
    /// The files to port. The index of each is also its `FileId`.
    roots: &'a [FileToPort],
    finder: Finder<'a>,
    graph: Graph,
    units: Vec<Result<LinkedUnit, TranslateError>>,
    assignments: Assignments,
    /// For each file, the built-in names that a file of its run may replace. One script's own `db` is no reason for
    /// an unrelated script to look that name up.
    replaced_globals: HashMap<FileId, HashSet<String>>,
}

impl PortProject<'_> {
    /// Stores in `assignments` the global variables and the members of modules that any file assigns to.
    fn find_assignments(&mut self) {
        let mut all = Assignments::default();
        let mut replaced_globals = HashMap::<_, HashSet<_>>::default();
        for id in 0..self.units.len() {
            let Some((_, scopes)) = self.scopes(id) else { continue };
            let names = scopes.shared_names().chain(scopes.known_globals.iter().cloned());
            let (built_in, own): (Vec<_>, Vec<_>) = names.partition(|name| globals::is_built_in(name));
            all.globals.extend(own);
            all.members.extend(scopes.assigned_members);

            if !built_in.is_empty() {
                for other in self.graph.run_with(id) {
                    replaced_globals
                        .entry(other)
                        .or_default()
                        .extend(built_in.iter().cloned());
                }
            }
        }
        self.assignments = all;
        self.replaced_globals = replaced_globals;
    }

    /// The scopes of a file, including what is known about the other files.
    fn scopes(&self, id: FileId) -> Option<(&Unit, Scopes<'_>)> {
        let unit = &self.units[id].as_ref().ok()?.unit;
        let mut scopes = unit.scopes();

        let requests = self.finder.requests(&self.graph, id, &scopes);
        let requires = requests
            .iter()
            .filter_map(|request| Some((request.call.span, self.required(id, request, &scopes)?)));
        scopes.requires = requires.collect();
        let replaced = self.replaced_globals.get(&id).into_iter().flatten();
        scopes.known_globals.extend(replaced.cloned());

        let lookup = self.finder.lookup(&self.graph, id);
        unit.complete(&mut scopes, &lookup, &requests, Some(&self.assignments));
        Some((unit, scopes))
    }

    /// Decides how a `require` or `load` in the file `id` is translated. `None` leaves its argument as it is.
    fn required(&self, id: FileId, request: &RequireCall<'_>, scopes: &Scopes<'_>) -> Option<Required> {
        // Only a module with an interface can be imported.
        let (interface, path) = match &request.target {
            RequireTarget::File { file, import_path } if self.is_root(file) => {
                (self.importable(id, file), import_path.clone())
            }
            // Ported by itself, a file may keep its names to itself. With the extension, `load` takes the original.
            RequireTarget::File { file, import_path } if request.is_load => {
                (None, self.path_from_script(id, file, import_path))
            }
            RequireTarget::File { file, import_path } => (
                self.importable(id, file),
                self.path_from_script(id, &without_js(file), import_path),
            ),
            RequireTarget::Script { file, import_path } => {
                let interface = self.script_interface(file).map(Arc::new);
                (
                    interface,
                    self.path_from_script(id, &file.with_extension(""), import_path),
                )
            }
            RequireTarget::Library(module) => return Some(Required::Module(module.clone())),
            RequireTarget::AtRunTime(_) => return None,
            RequireTarget::Missing(name) => return Some(Required::Missing(name.clone())),
        };

        if request.is_load {
            return Some(Required::Object(path, None));
        }

        // An import runs the module at once, so it can only replace a `require` that is certain to be reached.
        Some(match interface {
            Some(interface) if request.is_top_level(scopes) => Required::Module(Module { path, interface }),
            interface => Required::Object(path, interface),
        })
    }

    fn is_root(&self, file: &FilePath) -> bool {
        self.graph.ids.get(file).is_some_and(|id| *id < self.roots.len())
    }

    /// Returns whether a JavaScript file is being ported, or has a script beside it that can be imported.
    fn is_ported(&self, file: &FilePath) -> bool {
        self.is_root(file) || self.script_interface(&script_path(file)).is_some()
    }

    fn script_interface(&self, script: &FilePath) -> Option<Interface> {
        if !self.finder.files.is_file(script) {
            return None;
        }
        Interface::of_script(&self.finder.files.read(script).ok()?)
    }

    /// Returns the path by which the script of `importer` reaches a module that stays where it is. `from_source` is the
    /// path by which its source does.
    fn path_from_script(&self, importer: FileId, module: &FilePath, from_source: &str) -> String {
        match self.roots.get(importer) {
            Some(root) if is_file_path(from_source) => requires::relative_import_path(module, &root.script_directory),
            _ => from_source.to_owned(),
        }
    }

    /// The interface of `file`, if `importer` can import it: imports must not form a cycle.
    fn importable(&self, importer: FileId, file: &FilePath) -> Option<Arc<Interface>> {
        let id = *self.graph.ids.get(file)?;
        if !self.is_ported(file) || self.graph.reaches(id, importer) {
            return None;
        }
        self.units[id].as_ref().ok()?.interface.clone()
    }

    /// Reports where a file enumerates a module whose members, or their order, differ from the original.
    fn member_order_findings(&self, id: FileId, unit: &Unit) -> Vec<Finding> {
        let scopes = Scopes::of(&unit.source.program.body);

        let mut findings = Vec::new();
        for request in self.finder.requests(&self.graph, id, &scopes) {
            if let RequireTarget::File { file, import_path } = &request.target
                && self.interface_of(file).is_some_and(|interface| interface.is_reordered)
                && request.is_enumerated(&scopes)
                && self.is_ported(file)
            {
                findings.push(Finding {
                    line: unit.source.line_of(request.call.span.start),
                    construct: format!("the order of the members of {import_path}"),
                    advice: "it is that of their declarations, not of their exports; sort them if that matters"
                        .to_owned(),
                });
            }
        }
        findings
    }

    fn interface_of(&self, file: &FilePath) -> Option<&Interface> {
        let id = *self.graph.ids.get(file)?;
        self.units[id].as_ref().ok()?.interface.as_deref()
    }

    /// Translates a root. Returns `None` exactly if its entry in `units` is an error.
    fn translate(&self, id: FileId) -> Option<Translation> {
        let (unit, scopes) = self.scopes(id)?;
        let findings = self.member_order_findings(id, unit);
        Some(emit::script(unit, &scopes, findings, Audience::Reader))
    }
}
