//! Translates files together with all that they need.

use std::collections::{HashMap, HashSet};
use std::path::{Path as FilePath, PathBuf};
use std::sync::Arc;

use crate::emit::{self, Analysis};
use crate::exports::{self, Cycle, Exports};
use crate::interface::{Interface, Module};
use crate::paths::Path;
use crate::plan::Plan;
use crate::requires::{Finder, Request, Required, Target, normalized};
use crate::scopes::Scopes;
use crate::shared_scope::SharedScope;
use crate::source::Source;
use crate::suites::{self, Suite};
use crate::types::Types;
use crate::{Entry, Files, Finding, Search, TranslateError, TranslatedFile, Translation, entry, specs};

type FileId = usize;

/// The position of an [`Entry`], which takes the place of the first root.
const ENTRY: FileId = 0;

pub(crate) fn translate(
    roots: &[PathBuf],
    entry: Option<Entry<'_>>,
    search: &Search,
    files: &dyn Files,
) -> Vec<TranslatedFile> {
    let finder = Finder { search, files };
    let mut graph = Graph::default();
    for root in roots {
        graph.add(normalized(&search.working_dir.join(root)));
    }
    let root_count = graph.paths.len();
    let sources = graph.discover(&finder, entry);

    let lines: Vec<usize> = sources
        .iter()
        .map(|source| source.as_ref().map_or(0, |source| source.text.lines().count()))
        .collect();
    let mut assigned_globals = HashSet::new();
    let shared_scopes: Vec<_> = (0..sources.len()).map(|id| graph.shared_scope(id, &sources)).collect();
    let units = sources
        .into_iter()
        .enumerate()
        .map(|(id, source)| match &shared_scopes[id] {
            Some(shared) => Unit::new(shared.publish(source?, &mut assigned_globals)?, id, &graph),
            None => Unit::new(source?, id, &graph),
        })
        .collect();
    let mut project = Project {
        finder,
        entry,
        graph,
        units,
        assigned_members: Vec::new(),
        assigned_globals,
    };
    project.find_assignments();

    let translations: Vec<_> = (0..lines.len()).map(|id| project.translate(id)).collect();
    let outcomes = project
        .units
        .into_iter()
        .zip(translations)
        .zip(project.graph.paths)
        .enumerate();
    outcomes
        .map(|(id, ((unit, translation), source))| TranslatedFile {
            source,
            is_root: id < root_count,
            lines: lines[id],
            result: unit.map(|_| translation.expect("each unit has a translation")),
        })
        .collect()
}

/// The dependencies between the files.
#[derive(Default)]
struct Graph {
    paths: Vec<PathBuf>,
    ids: HashMap<PathBuf, FileId>,
    needs: Vec<Vec<FileId>>,
    /// Files that `internal.load` runs.
    loaded: HashSet<FileId>,
    /// Pairs of a file and a module whose exports that file uses while it is still loading.
    early_uses: Vec<(FileId, FileId)>,
}

impl Graph {
    fn add(&mut self, path: PathBuf) -> FileId {
        *self.ids.entry(path).or_insert_with_key(|path| {
            self.paths.push(path.clone());
            self.paths.len() - 1
        })
    }

    /// Reads the files that have been added, and adds their dependencies.
    fn discover(&mut self, finder: &Finder<'_>, entry: Option<Entry<'_>>) -> Vec<Result<Source, TranslateError>> {
        let mut sources = Vec::new();
        while let Some(path) = self.paths.get(sources.len()).cloned() {
            let source = match entry.filter(|_| sources.len() == ENTRY) {
                Some(entry) => entry::as_file(entry.text, entry.session),
                None => {
                    let text = finder.files.read(&path).map_err(TranslateError::Read);
                    text.and_then(|text| Source::parse(&text))
                }
            };
            let is_in_session = sources.len() == ENTRY && entry.is_some_and(|entry| entry.session.is_some());
            let source = if finder.search.is_standalone || is_in_session {
                source.map(Source::standalone)
            } else {
                source
            };

            let mut needs = Vec::new();
            if let Ok(source) = &source {
                let scopes = Scopes::of(&source.program);
                for request in finder.requests(&path, &scopes) {
                    let is_early = request.is_used_at_once(&scopes);
                    let files = match request.target {
                        Target::File { file, .. } => vec![file],
                        Target::AnyOf(files) => files,
                        _ => continue,
                    };
                    let ids: Vec<FileId> = files.into_iter().map(|file| self.add(file)).collect();
                    self.loaded.extend(ids.iter().filter(|_| request.is_load));
                    self.early_uses
                        .extend(ids.iter().filter(|_| is_early).map(|id| (sources.len(), *id)));
                    needs.extend(ids);
                }
            }
            self.needs.push(needs);
            sources.push(source);
        }

        sources
    }

    /// The global scope of a file that is loaded, or that loads others. A module has a scope of its own.
    fn shared_scope(&self, id: FileId, sources: &[Result<Source, TranslateError>]) -> Option<SharedScope> {
        let is_main = |id: &FileId| !self.needs.iter().flatten().any(|needed| needed == id);
        let scripts: Vec<FileId> = if self.loaded.contains(&id) {
            (0..sources.len()).filter(|script| self.reaches(*script, id)).collect()
        } else {
            Some(id).filter(is_main).into_iter().collect()
        };

        let loaded = self
            .loaded
            .iter()
            .filter(|loaded| scripts.iter().any(|script| self.reaches(*script, **loaded)));
        let others: Vec<_> = loaded.chain(&scripts).filter(|other| **other != id).collect();
        (!others.is_empty()).then(|| SharedScope::of(others.iter().filter_map(|other| sources[**other].as_ref().ok())))
    }

    fn cycle(&self, id: FileId) -> Cycle {
        let is_used_early = self
            .early_uses
            .iter()
            .any(|(user, used)| *used == id && self.reaches(id, *user));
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
        let mut seen = HashSet::new();
        let mut pending = self.needs[from].clone();
        while let Some(id) = pending.pop() {
            if seen.insert(id) {
                pending.extend(&self.needs[id]);
            }
        }
        seen.contains(&to)
    }
}

/// A file in the shape of a Rhai file.
struct Unit {
    source: Source,
    exports: Exports,
    suite: Option<Suite>,
    /// `None` if others cannot import it.
    interface: Option<Arc<Interface>>,
    /// Names of the methods of its objects and classes.
    methods: HashSet<String>,
}

impl Unit {
    fn new(source: Source, id: FileId, graph: &Graph) -> Result<Self, TranslateError> {
        let source = if graph.loaded.contains(&id) {
            exports::as_function(&source)?
        } else {
            specs::complete(source, &graph.paths[id])?
        };
        let (mut source, exports) = exports::rewrite(source, graph.cycle(id))?;
        // only the functions of the file that is run can be tests
        let is_required = graph.needs.iter().any(|needs| needs.contains(&id));
        let suite = if exports.is_module() || is_required {
            None
        } else {
            suites::flatten(&mut source.program)
        };

        let scopes = Scopes::of(&source.program).with_exports(&exports);
        let interface = Plan::of(&scopes, &exports, suite.as_ref())
            .interface(&scopes, &exports)
            .map(Arc::new);
        let methods = scopes.methods;

        Ok(Self {
            source,
            exports,
            suite,
            interface,
            methods,
        })
    }
}

struct Project<'a> {
    finder: Finder<'a>,
    entry: Option<Entry<'a>>,
    graph: Graph,
    units: Vec<Result<Unit, TranslateError>>,
    /// Members of modules that any file assigns to.
    assigned_members: Vec<Path>,
    /// Undeclared variables that any file assigns to.
    assigned_globals: HashSet<String>,
}

impl Project<'_> {
    /// Collects the globals and module members that any file assigns to. Their values are unknown in every file.
    fn find_assignments(&mut self) {
        let mut members = Vec::new();
        let mut globals = HashSet::new();
        for id in 0..self.units.len() {
            let Some((_, scopes)) = self.scopes(id) else { continue };
            globals.extend(scopes.assigned_globals());

            for (object, name) in scopes.written_members.iter().filter_map(|target| target.member()) {
                match scopes.path(object) {
                    Some(Path::Global) => drop(globals.insert(name.to_owned())),
                    Some(module @ Path::Module(_)) => {
                        members.extend(module.member(name).filter(|member| matches!(member, Path::Member(..))));
                    }
                    _ => {}
                }
            }
        }

        self.assigned_members = members;
        self.assigned_globals.extend(globals);
    }

    /// The scopes of a file, including what is known about the other files.
    fn scopes(&self, id: FileId) -> Option<(&Unit, Scopes<'_>)> {
        let unit = self.units[id].as_ref().ok()?;
        let mut scopes = Scopes::of(&unit.source.program).with_exports(&unit.exports);
        if let Some(session) = self.entry.filter(|_| id == ENTRY).and_then(|entry| entry.session) {
            scopes.join_session(session);
        }

        let requests = self.finder.requests(&self.graph.paths[id], &scopes);
        let requires = requests
            .iter()
            .map(|request| (request.call.span, self.required(id, request, &scopes)));
        scopes.requires = requires.collect();
        scopes.assigned_members.clone_from(&self.assigned_members);

        // objects from other files can have methods with the same names as built-in methods
        let needed = self.graph.needs[id]
            .iter()
            .filter_map(|needed| self.units[*needed].as_ref().ok());
        scopes
            .methods
            .extend(needed.flat_map(|unit| unit.methods.iter().cloned()));
        Some((unit, scopes))
    }

    fn required(&self, id: FileId, request: &Request<'_>, scopes: &Scopes<'_>) -> Required {
        let (interface, path) = match &request.target {
            Target::File { file, import_path } => (self.importable(id, file), import_path),
            Target::Script { file, import_path } => {
                let text = self.finder.files.read(file).ok();
                let interface = text.and_then(|text| Interface::of_script(&text));
                (interface.map(Arc::new), import_path)
            }
            Target::Library(module) => return Required::Module(module.clone()),
            Target::AnyOf(_) => return Required::Computed,
            Target::Unknown => return Required::Unknown,
            Target::Missing(name) => return Required::Missing(name.clone()),
        };

        // an import runs the module at once, so it can only stand where the `require` is certain to be reached
        match interface.filter(|_| !request.is_load && request.is_top_level(scopes)) {
            Some(interface) => Required::Module(Module {
                path: path.clone(),
                interface,
            }),
            None => Required::Object(path.clone()),
        }
    }

    /// The interface of `file`, if `importer` can import it: imports must not form a cycle.
    fn importable(&self, importer: FileId, file: &FilePath) -> Option<Arc<Interface>> {
        let id = *self.graph.ids.get(file)?;
        if self.graph.reaches(id, importer) {
            return None;
        }
        self.units[id].as_ref().ok()?.interface.clone()
    }

    /// Reports where a file enumerates a module whose members, or their order, differ from the original.
    fn enumerations(&self, id: FileId, unit: &Unit) -> Vec<Finding> {
        let scopes = Scopes::of(&unit.source.program);

        let mut findings = Vec::new();
        for request in self.finder.requests(&self.graph.paths[id], &scopes) {
            if let Target::File { file, import_path } = &request.target
                && self.interface_of(file).is_some_and(|interface| interface.is_reordered)
                && request.is_enumerated(&scopes)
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

    fn translate(&self, id: FileId) -> Option<Translation> {
        let (unit, scopes) = self.scopes(id)?;
        Some(emit::script(Analysis {
            findings: [
                self.enumerations(id, unit),
                entry::renamed_variables(&unit.source, &scopes),
            ]
            .concat(),
            source: &unit.source,
            scopes: &scopes,
            types: &Types::of(&scopes, unit.source.origins.is_none()),
            plan: &Plan::of(&scopes, &unit.exports, unit.suite.as_ref()),
            exports: &unit.exports,
            suite: unit.suite.as_ref(),
            has_value: self.entry.is_some() && id == ENTRY,
            assigned_globals: &self.assigned_globals,
        }))
    }
}
