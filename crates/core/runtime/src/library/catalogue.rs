//! All libraries of a program, and the tables that are derived from them.

use std::collections::BTreeMap;
use std::sync::{Mutex, OnceLock};

use rhai::{Engine, Module, ParseError, Shared};

use super::{IMPORTABLE_NAMESPACES, Library, NativeFunctions, RhaiModule, imported_namespace, module_name};
use crate::dispatch::{add_methods, build_module_with_short_forms};
use crate::handle::HandleType;
use crate::language::Language;
use crate::link::Prepared;
use crate::objects::{NoObjects, Objects};
use crate::options::{self, Declarations};
use crate::reference::ReferenceCache;
use crate::script::resolver::add_library_functions;
use crate::{lock, nearest};

/// Rhai modules, each with the name under which an engine has it.
type NamedModules = Vec<(&'static str, Shared<Module>)>;

/// The libraries of a program. It is a static of that program, so all its hosts share the tables in it. Each table is
/// made on first use.
pub struct Catalogue {
    libraries: &'static [&'static Library],
    missing: &'static [MissingLibrary],
    namespace_modules: OnceLock<NamedModules>,
    prelude_modules: OnceLock<NamedModules>,
    handle_methods: OnceLock<Shared<Module>>,
    /// The modules that have been compiled, by their source names.
    prepared: Mutex<BTreeMap<String, Prepared>>,
    pub(crate) reference: ReferenceCache,
}

/// A library that a build lacks, so that errors can name the remedy.
pub struct MissingLibrary {
    /// The Cargo feature that adds it.
    pub feature: &'static str,
    /// Its built-in namespaces.
    pub namespaces: &'static [&'static str],
    /// The directories of its modules.
    pub directories: &'static [&'static str],
}

/// A context that belongs to no engine needs no libraries.
impl Default for &'static Catalogue {
    fn default() -> Self {
        static EMPTY: Catalogue = Catalogue::new(&[], &[]);
        &EMPTY
    }
}

impl Catalogue {
    /// Joins libraries. Of two global functions with the same signature, that of the later library is called.
    ///
    /// # Panics
    /// A function refers to options that do not exist. For a static, that fails the build.
    pub const fn new(libraries: &'static [&'static Library], missing: &'static [MissingLibrary]) -> Self {
        options::check_references(libraries);
        Self {
            libraries,
            missing,
            namespace_modules: OnceLock::new(),
            prelude_modules: OnceLock::new(),
            handle_methods: OnceLock::new(),
            prepared: Mutex::new(BTreeMap::new()),
            reference: ReferenceCache::new(),
        }
    }

    /// Returns the libraries, in the order in which they were given.
    pub fn libraries(&self) -> &'static [&'static Library] {
        self.libraries
    }

    /// Returns the language that a library adds to Rhai, if any does.
    pub fn language(&self) -> Option<&'static dyn Language> {
        self.libraries.iter().find_map(|library| library.language)
    }

    /// Returns the way to look into the objects of that language.
    pub fn objects(&self) -> &'static dyn Objects {
        self.language().map_or(&NoObjects, Language::objects)
    }

    /// If `name` is a namespace or the path of a module that this build lacks, returns a message with the remedy.
    pub fn missing_feature(&self, name: &str) -> Option<String> {
        let has_name = |library: &&MissingLibrary| match name.split_once('/') {
            Some((directory, _)) => library.directories.contains(&directory),
            None => library.namespaces.contains(&name),
        };
        let MissingLibrary { feature, .. } = self.missing.iter().find(has_name)?;
        Some(format!(
            "agencysh was built without the module '{name}'; enable its Cargo feature `{feature}`"
        ))
    }

    /// Returns all built-in functions, by file.
    pub fn functions(&self) -> impl Iterator<Item = &'static NativeFunctions> + use<> {
        self.libraries.iter().flat_map(|library| library.functions)
    }

    /// Returns the names of the namespaces whose functions are written in Rust.
    pub fn built_in_namespaces(&self) -> impl Iterator<Item = &'static str> + use<> {
        let namespaces = self.libraries.iter().flat_map(|library| namespaces_of(library));
        namespaces.map(|(name, _)| name)
    }

    /// Returns whether `name` is one of the [`Self::built_in_namespaces`].
    pub fn is_built_in(&self, name: &str) -> bool {
        self.functions().any(|functions| functions.namespace == name)
    }

    /// Returns whether the methods in a namespace have [short forms](Library::short_forms).
    pub fn has_short_forms(&self, namespace: &str) -> bool {
        let mut libraries = self.libraries.iter();
        libraries.any(|library| library.short_forms.contains(&namespace))
    }

    /// Returns the purpose of a built-in namespace, in one sentence.
    pub fn summary(&self, namespace: &str) -> Option<&'static str> {
        let mut summaries = self.libraries.iter().flat_map(|library| library.summaries);
        let (_, summary) = summaries.find(|(name, _)| *name == namespace)?;
        Some(summary)
    }

    /// Returns the modules that need no import: the name under which scripts use each, and its path.
    pub fn prelude(&self) -> impl Iterator<Item = (&'static str, &'static str)> + use<> {
        self.libraries.iter().flat_map(|library| library.prelude).copied()
    }

    /// Returns the path of the module that scripts can use as `name` without an import.
    pub fn prelude_module(&self, name: &str) -> Option<&'static str> {
        self.prelude().find(|(known, _)| *known == name).map(|(_, path)| path)
    }

    /// Returns all namespaces that need no import: first the built-in ones, and then those of the prelude.
    pub fn namespaces(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.built_in_namespaces().chain(self.prelude().map(|(name, _)| name))
    }

    /// Returns the options of a function, given by its full name; none if it is unknown.
    pub fn options(&self, function: &str) -> Declarations {
        options::declared(function, self.libraries)
    }

    fn module(&self, name: &str) -> Option<&'static RhaiModule> {
        self.libraries.iter().find_map(|library| library.module(name))
    }

    /// Returns the source text of a module, such as `db`.
    pub fn module_source(&self, name: &str) -> Option<&'static str> {
        // Such a namespace has no file, but an import of it still has to be found.
        if imported_namespace(name).is_some() {
            return Some("//! These functions are built in: `agencysh doc` lists them.\n");
        }

        let module = self.module(name.strip_suffix(".rhai").unwrap_or(name))?;
        Some(module.text)
    }

    /// Returns the name and the number of parameters of each public function of a module, sorted.
    pub fn public_functions(&self, module: &str) -> &'static [(&'static str, usize)] {
        self.module(module).map_or(&[], |module| module.functions)
    }

    /// Returns whether a module only serves other modules or the program.
    pub fn is_internal(&self, module: &str) -> bool {
        self.libraries.iter().any(|library| library.is_internal(module))
    }

    /// Returns the names of all modules, sorted.
    pub fn module_names(&self) -> Vec<&'static str> {
        let modules = self.libraries.iter().flat_map(|library| library.modules);
        let mut names: Vec<&str> = modules.map(|module| module.name).collect();
        names.sort_unstable();
        names
    }

    /// Returns the names of the modules that are meant for scripts, sorted.
    pub fn public_module_names(&self) -> Vec<&'static str> {
        let mut names = self.module_names();
        names.retain(|name| !self.is_internal(name));
        names
    }

    /// Returns the module that an import of `path` may have meant: the path has a typo, or lacks the directory.
    pub(crate) fn similar_module(&self, path: &str) -> Option<String> {
        let name = module_name(path);
        let mut modules = self.public_module_names();
        modules.extend(IMPORTABLE_NAMESPACES);

        let suffix = format!("/{name}");
        let in_directory = modules.iter().copied().find(|module| module.ends_with(&suffix));
        in_directory.or_else(|| nearest(name, &modules)).map(str::to_owned)
    }

    /// Returns the name and the number of arguments of each overload of a handle's methods, in Rust or in Rhai.
    pub fn methods(&self, handle: &HandleType) -> impl Iterator<Item = (&'static str, usize)> {
        let scripted = handle.module.map_or(&[][..], |module| self.public_functions(module));
        handle.built_in_methods.iter().chain(scripted).copied()
    }

    /// Returns whether a handle has a method that takes this number of arguments.
    pub fn has_method(&self, handle: &HandleType, method: &str, arguments: usize) -> bool {
        self.methods(handle).any(|overload| overload == (method, arguments))
    }

    /// Returns the Rhai module of a built-in namespace.
    pub(crate) fn namespace_module(&self, name: &str) -> Option<&Shared<Module>> {
        let (_, module) = self.namespace_modules().iter().find(|(known, _)| *known == name)?;
        Some(module)
    }

    pub(crate) fn namespace_modules(&self) -> &NamedModules {
        self.namespace_modules.get_or_init(|| {
            let mut modules = NamedModules::new();
            for library in self.libraries {
                for (name, functions) in namespaces_of(library) {
                    let mut module = if library.short_forms.contains(&name) {
                        build_module_with_short_forms(name, functions)
                    } else {
                        (library.build_namespace)(name, functions)
                    };
                    module.build_index();
                    modules.push((name, module.into()));
                }
            }
            modules
        })
    }

    /// Registers the built-in functions of all libraries with an engine, and the methods that are in no namespace.
    pub(crate) fn register_functions(&self, engine: &mut Engine) {
        for library in self.libraries {
            (library.register_globals)(engine);
        }
        for (name, module) in self.namespace_modules() {
            engine.register_static_module(*name, Shared::clone(module));
        }

        // This comes last, because a library declares the types of its handles with its globals.
        let methods = self.handle_methods.get_or_init(|| {
            let mut module = Module::new();
            for (name, functions) in self.libraries.iter().flat_map(|library| namespaces_of(library)) {
                if self.has_short_forms(name) {
                    add_methods(&mut module, name, functions);
                }
            }
            for handle in HandleType::all() {
                if let Some(path) = handle.module {
                    add_library_functions(&mut module, path, self.public_functions(path), Some(handle.id));
                }
            }
            module.into()
        });
        engine.register_global_module(Shared::clone(methods));
    }

    /// Makes the modules of the prelude namespaces of an engine. An import with the same alias hides one.
    pub(crate) fn register_prelude(&self, engine: &mut Engine) {
        let modules = self.prelude_modules.get_or_init(|| {
            let modules = self.prelude().map(|(name, path)| {
                let mut module = Module::new();
                add_library_functions(&mut module, path, self.public_functions(path), None);
                module.build_index();
                (name, module.into())
            });
            modules.collect()
        });

        for (name, module) in modules {
            engine.register_static_module(*name, Shared::clone(module));
        }
    }

    /// Compiles the module with this source name, once for all hosts.
    pub(crate) fn prepared_once(
        &self,
        name: &str,
        prepare: impl FnOnce() -> Result<Prepared, ParseError>,
    ) -> Result<Prepared, ParseError> {
        if let Some(prepared) = lock(&self.prepared).get(name) {
            return Ok(prepared.clone());
        }
        let prepared = prepare()?;
        lock(&self.prepared).insert(name.to_owned(), prepared.clone());
        Ok(prepared)
    }
}

/// Returns the name of each namespace of a library, with its functions.
fn namespaces_of(library: &Library) -> impl Iterator<Item = (&'static str, &'static [NativeFunctions])> + use<> {
    let groups = library
        .functions
        .chunk_by(|left, right| left.namespace == right.namespace);
    groups.map(|functions| (functions[0].namespace, functions))
}
