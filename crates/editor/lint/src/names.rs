//! The functions and modules that a script can name.
//!
//! *Host functions* are registered in the engine, by Rhai or by us. They are the same for all scripts, so the `Linter`
//! collects them once. *Scripted functions* are those that a script defines or imports. `KnownNames` combines both for
//! one script.

use std::any::TypeId;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use agencysh_runtime::DataHandle;
use agencysh_runtime::library::{self, Catalogue};
use agencysh_runtime::tree::{ArrayTree, MapTree};
use agencysh_syntax::index::{Declaration, DeclarationKind, NameTarget};
use rhai::{Dynamic, Engine, FnNamespace, FuncInfo};

use crate::Linter;
use crate::diagnostic::IndexedSource;

/// Functions that the engine treats specially. Its metadata omits them, or lists only some of their forms.
const KEYWORD_FUNCTIONS: &[&str] = &[
    "Fn",
    "call",
    "curry",
    "debug",
    "eval",
    "is_def_fn",
    "is_def_var",
    "is_shared",
    "print",
    "type_of",
];

/// Makes the engine list Rhai's own functions in addition to the host's.
const INCLUDE_STANDARD_PACKAGES: bool = true;

/// The parameter counts of Rhai's and the host's functions, keyed by the name under which scripts call them.
pub(crate) type HostFunctions = BTreeMap<String, BTreeSet<usize>>;

/// Collects the functions of the engine whose name or namespace satisfies `is_wanted`.
fn host_functions(engine: &Engine, is_wanted: impl Fn(&str) -> bool) -> HostFunctions {
    let wanted = |info: FuncInfo<'_>| {
        if !is_wanted(&info.metadata.name) && !is_wanted(&info.namespace) {
            return None;
        }
        registered_function(info)
    };

    let mut functions = HostFunctions::new();
    for function in engine.collect_fn_metadata(None, wanted, INCLUDE_STANDARD_PACKAGES) {
        if let Some(name) = function.global_name {
            functions.entry(name).or_default().insert(function.parameters);
        }
        if let Some(name) = function.qualified_name {
            functions.entry(name).or_default().insert(function.parameters);
        }
    }
    functions
}

/// One overload of a function in the engine.
struct RegisteredFunction {
    /// Its name, if scripts can call it without a namespace.
    global_name: Option<String>,
    /// `namespace::name`, if it is in a namespace.
    qualified_name: Option<String>,
    parameters: usize,
}

/// Returns the names of an overload, or `None` if it is a catch-all that would make a wrong call look valid.
fn registered_function(info: FuncInfo<'_>) -> Option<RegisteredFunction> {
    let metadata = info.metadata;
    let name = &metadata.name;

    // Skip catch-all functions: `js` objects accept any method, and trees have stubs that reject changes.
    let ignored_receivers = [
        TypeId::of::<DataHandle>(),
        TypeId::of::<MapTree>(),
        TypeId::of::<ArrayTree>(),
    ];
    let is_ignored = metadata
        .param_types
        .first()
        .is_some_and(|first| ignored_receivers.contains(first));
    if is_ignored && !["to_array", "to_map"].contains(&name.as_str()) {
        return None;
    }

    let is_global = info.namespace.is_empty() || metadata.namespace == FnNamespace::Global;
    let global_name = if is_global { Some(name.to_string()) } else { None };
    let qualified_name = if info.namespace.is_empty() {
        None
    } else {
        Some(format!("{}::{name}", info.namespace))
    };
    Some(RegisteredFunction {
        global_name,
        qualified_name,
        parameters: metadata.num_params,
    })
}

impl Linter<'_> {
    /// Returns whether Rhai or the host has a function of this name.
    pub fn has_function(&self, name: &str) -> bool {
        KEYWORD_FUNCTIONS.contains(&name) || self.host_functions().contains_key(name)
    }

    /// Returns whether the engine has a function that values of a type can call as a method, such as `to_string`.
    pub(crate) fn has_method(&self, receiver: TypeId, name: &str, arguments: usize) -> bool {
        let receivers = [receiver, TypeId::of::<Dynamic>()];
        let fitting = |info: FuncInfo<'_>| {
            let metadata = info.metadata;
            let is_global = info.namespace.is_empty() || metadata.namespace == FnNamespace::Global;
            let takes_call = metadata.num_params == arguments + 1 && receivers.contains(metadata.param_types.first()?);
            if is_global && metadata.name == name && takes_call {
                Some(())
            } else {
                None
            }
        };
        let engine = &self.interpreter.engine;
        let overloads = engine.collect_fn_metadata(None, fitting, INCLUDE_STANDARD_PACKAGES);
        !overloads.is_empty()
    }

    /// Returns a linter that knows only the host's functions and namespaces of these names.
    pub(crate) fn knowing_only(&self, names: BTreeSet<&str>) -> Self {
        let functions = host_functions(&self.interpreter.engine, |name| names.contains(name));
        Self {
            interpreter: self.interpreter,
            host_functions: OnceLock::from(functions),
        }
    }

    pub(crate) fn host_functions(&self) -> &HostFunctions {
        self.host_functions
            .get_or_init(|| host_functions(&self.interpreter.engine, |_| true))
    }
}

/// The names that one script can use.
pub(crate) struct KnownNames<'a> {
    pub(crate) linter: &'a Linter<'a>,
    pub(crate) source: &'a IndexedSource,
    /// Imported modules that can be read, with their aliases.
    modules: Vec<(String, IndexedSource)>,
    /// The parameter lists of each script function. Functions from imported modules have the key `alias::name`.
    scripted: BTreeMap<String, Vec<Vec<String>>>,
}

impl<'a> KnownNames<'a> {
    pub(crate) fn new(linter: &'a Linter<'a>, source: &'a IndexedSource) -> Self {
        let mut names = Self {
            linter,
            source,
            modules: Vec::new(),
            scripted: BTreeMap::new(),
        };
        names.add_declarations(source);
        names
    }

    /// Adds the functions and imports of source code that belongs to the script, such as an earlier REPL input.
    pub(crate) fn add_declarations(&mut self, source: &IndexedSource) {
        for declaration in &source.index.declarations {
            self.add_function("", declaration);

            let DeclarationKind::Import { path } = &declaration.kind else {
                continue;
            };
            if let Some(namespace) = library::imported_namespace(path) {
                self.add_namespace(namespace, &declaration.name);
            }
            if let Ok((name, text)) = self.linter.interpreter.resolver.read_module(&source.name, path) {
                let module = IndexedSource::new(name, text);
                let prefix = format!("{}::", declaration.name);
                for export in module.index.exports() {
                    self.add_function(&prefix, export);
                }
                self.modules.push((declaration.name.clone(), module));
            }
        }
    }

    /// Adds the functions of a built-in namespace, which a script has imported under this alias.
    fn add_namespace(&mut self, namespace: &str, alias: &str) {
        let docs = self.catalogue().built_in_reference();
        for doc in docs.iter().filter(|doc| doc.namespace == namespace) {
            let parameters = doc.signature.parameters.iter();
            let names: Vec<String> = parameters.map(|parameter| parameter.name.clone()).collect();

            let counts = self.host_functions().get(&doc.full_name()).into_iter().flatten();
            // Optional parameters come last, so each overload takes a prefix of the documented ones.
            let overloads = counts.map(|count| names.iter().take(*count).cloned().collect());
            self.scripted
                .entry(format!("{alias}::{}", doc.name))
                .or_default()
                .extend(overloads);
        }
    }

    /// Records a declaration if it is a function. `prefix` is `alias::` for an import, and empty for the script itself.
    fn add_function(&mut self, prefix: &str, declaration: &Declaration) {
        if let DeclarationKind::Function { parameters, .. } = &declaration.kind {
            let overloads = self
                .scripted
                .entry(format!("{prefix}{}", declaration.name))
                .or_default();
            overloads.push(parameters.clone());
        }
    }

    pub(crate) fn catalogue(&self) -> &'static Catalogue {
        self.linter.catalogue()
    }

    pub(crate) fn host_functions(&self) -> &'a HostFunctions {
        self.linter.host_functions()
    }

    /// Returns the parameter counts of a built-in function, unless an import shadows its namespace.
    pub(crate) fn host_function(&self, name: &str) -> Option<&'a BTreeSet<usize>> {
        let namespace = name.split_once("::").map(|(namespace, _)| namespace);
        let mut imports = self
            .source
            .index
            .declarations
            .iter()
            .filter(|declaration| declaration.is_import());
        let is_hidden = imports.any(|import| import.is_global && namespace == Some(&import.name));
        if is_hidden {
            return None;
        }
        self.host_functions().get(name)
    }

    /// Returns the parameters of each function of this name in the script or its modules.
    pub(crate) fn scripted(&self, name: &str) -> &[Vec<String>] {
        self.scripted.get(name).map_or(&[], Vec::as_slice)
    }

    /// Returns whether an imported module defines a method for a type, as in `fn Log.term()`.
    pub(crate) fn imports_method(&self, type_name: &str, name: &str) -> bool {
        let head = ["fn", type_name, ".", name];
        self.modules.iter().any(|(_, module)| module.index.has_tokens(&head))
    }

    /// Returns the names of all functions that the script can call, possibly with repetitions.
    pub(crate) fn functions(&self) -> impl Iterator<Item = &str> {
        let of_host = self
            .host_functions()
            .keys()
            .filter(|name| self.host_function(name).is_some());
        let names = self.scripted.keys().chain(of_host).map(String::as_str);
        // Skip getters and setters, whose names contain a `$`.
        names
            .filter(|name| !name.contains('$'))
            .chain(KEYWORD_FUNCTIONS.iter().copied())
    }

    /// Returns the argument counts that a function accepts, not counting a receiver; `None` if they are not known.
    pub(crate) fn arities(&self, name: &str, is_method: bool) -> Option<BTreeSet<usize>> {
        if KEYWORD_FUNCTIONS.contains(&name) {
            return None;
        }

        // Script functions get their receiver as `this`; other functions get it as their first argument.
        let of_host = self.host_function(name).into_iter().flatten();
        let receivers = if is_method { 1 } else { 0 };
        let of_host = of_host.filter_map(|count| count.checked_sub(receivers));
        Some(self.scripted(name).iter().map(Vec::len).chain(of_host).collect())
    }

    /// Returns the aliases of modules and the namespaces of the host.
    pub(crate) fn modules(&self) -> BTreeSet<&str> {
        self.functions()
            .filter_map(|name| Some(name.split_once("::")?.0))
            .collect()
    }

    /// Returns whether all functions of a module or namespace are known.
    pub(crate) fn has_module(&self, module: &str) -> bool {
        if self.source.aliases.contains(module) {
            return self.modules.iter().any(|(alias, _)| alias == module);
        }

        // The names are sorted, so if any has the prefix, the first one at or after the prefix does.
        let prefix = format!("{module}::");
        let next = self.host_functions().range(prefix.clone()..).next();
        next.is_some_and(|(name, _)| name.starts_with(&prefix))
    }

    /// Returns the variables that a module or namespace exports; `None` if they are not known.
    pub(crate) fn variables_of(&self, module: &str) -> Option<Vec<String>> {
        let mut imported = self.modules.iter().filter(|(alias, _)| alias == module).peekable();
        if imported.peek().is_none() {
            return self.catalogue().constants(module);
        }

        let variables = imported.flat_map(|(_, source)| source.index.exported_variables());
        Some(variables.map(str::to_owned).collect())
    }

    /// Returns whether an imported module assigns to `exports`, which only `js::require` sees.
    pub(crate) fn has_module_object(&self, module: &str) -> bool {
        let mut imported = self.modules.iter().filter(|(alias, _)| alias == module);
        imported.any(|(_, source)| source.index.has_tokens(&["js", "::", "current_module"]))
    }

    /// Returns whether an imported module has a map key or function of this name, which may be called as a method.
    pub(crate) fn is_in_module(&self, method: &str) -> bool {
        let mut names = self.modules.iter().flat_map(|(_, source)| &source.index.names);
        names.any(|name| matches!(&name.target, NameTarget::Key(name) | NameTarget::Function(name) if name == method))
    }
}
