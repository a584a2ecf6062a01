//! The interface of a module: an arangosh module from the standard library, a user's Rhai module or a translated one.
//!
//! The modules of arangosh are read from their source, so that they are declared once. `js/arangosh/README.md` has
//! the conventions for their properties and variadic functions.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock, OnceLock};

use agencysh_js::builtins::gaps::may_have_more_parameters;
use agencysh_js::member_name;
use agencysh_runtime::library;
use agencysh_syntax::index::{Declaration, DeclarationKind, ScriptIndex};

/// The directory of arangosh's modules in the standard library.
const LIBRARY: &str = "arangosh/";

/// A module as a file refers to it.
#[derive(Debug, Clone)]
pub(crate) struct Module {
    /// The path in its `import`.
    pub(crate) path: String,
    pub(crate) interface: Arc<Interface>,
}

#[derive(Debug, Default)]
pub(crate) struct Interface {
    /// The members, keyed by their JavaScript names.
    pub(crate) members: BTreeMap<String, ModuleMember>,
    /// The function that runs when the module itself is called.
    pub(crate) call: Option<ModuleFunction>,
    /// The function that looks up any other member by name.
    pub(crate) other_members: Option<ModuleFunction>,
    /// Whether it is one of arangosh's modules in the standard library.
    pub(crate) is_library: bool,
    /// Whether the module object lists its members in declaration order, while the original has a different order.
    pub(crate) is_reordered: bool,
}

#[derive(Debug, Clone)]
pub(crate) enum ModuleMember {
    Function(ModuleFunction),
    /// A property that a function computes.
    Getter(ModuleFunction),
    /// An exported variable, with its name in Rhai.
    Value(String),
    /// Another module of arangosh, with its path.
    Module(String),
    /// A built-in JavaScript name.
    Builtin(String),
}

#[derive(Debug, Clone, Default)]
pub(crate) struct ModuleFunction {
    /// Its name in Rhai.
    pub(crate) name: String,
    /// The parameter count of each overload.
    pub(crate) counts: Vec<usize>,
    /// The last parameter is a list of all remaining arguments.
    pub(crate) has_rest: bool,
    /// The result type, as the reference of arangosh's modules gives it. It is empty for all other modules.
    pub(crate) result: String,
}

impl ModuleFunction {
    /// The first of the documented result types, such as `server` for `server | ()`.
    pub(crate) fn main_result(&self) -> &str {
        self.result.split(' ').next().unwrap_or_default()
    }

    /// Returns whether the function would ignore one of this many arguments, which arangosh may use.
    pub(crate) fn lacks_parameter(&self, module: &Module, name: &str, arguments: usize) -> bool {
        !self.has_rest
            && self.counts.iter().all(|count| *count < arguments)
            && may_have_more_parameters(&format!("{}.{name}", module.path))
    }
}

impl PartialEq for Module {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.interface, &other.interface)
    }
}

impl Module {
    /// A module of the standard library, by its name below `arangosh/`.
    pub(crate) fn library(name: &str) -> Option<Self> {
        // Most scripts need only a few modules, so each is read on first use.
        static INTERFACES: LazyLock<BTreeMap<&str, OnceLock<Arc<Interface>>>> = LazyLock::new(|| {
            let modules = agencysh_js::LIBRARY.modules.iter();
            modules.map(|module| (module.name, OnceLock::new())).collect()
        });

        let path = format!("{LIBRARY}{}", name.strip_prefix(LIBRARY).unwrap_or(name));
        let text = agencysh_js::LIBRARY.module(&path)?.text;
        let read = || Arc::new(Interface::of_library(&path, text));
        let interface = Arc::clone(INTERFACES.get(path.as_str())?.get_or_init(read));
        Some(Self { path, interface })
    }

    /// The path with which a script imports the module. Internal modules need a prefix.
    pub(crate) fn import_path(&self) -> String {
        let is_internal = self.interface.is_library && agencysh_js::LIBRARY.is_internal(&self.path);
        format!("{}{}", if is_internal { library::SOURCE_PREFIX } else { "" }, self.path)
    }

    /// The last part of its path.
    pub(crate) fn name(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    pub(crate) fn member(&self, name: &str) -> Option<&ModuleMember> {
        self.interface.members.get(name)
    }
}

impl Interface {
    /// Reads the functions and variables that a script exports; `None` if it exports an object.
    pub(crate) fn of_script(text: &str) -> Option<Self> {
        let index = ScriptIndex::new(text.to_owned());
        let calls = |name| index.has_tokens(&["js", "::", name]);
        if calls("current_module") || calls("module_variable") {
            return None;
        }
        let is_library = false;
        Some(Self::of_index(&index, is_library))
    }

    /// Reads one of arangosh's modules, in which some names have a special meaning: `get_NAME` is the getter of a
    /// property, `member` looks up all other names, and a function named like the module makes the module callable.
    fn of_library(path: &str, text: &str) -> Self {
        let index = ScriptIndex::new(text.to_owned());
        let is_library = true;
        let mut interface = Self::of_index(&index, is_library);

        for (name, member) in std::mem::take(&mut interface.members) {
            let (name, member) = match (member, name.strip_prefix("get_")) {
                (ModuleMember::Function(function), Some(property)) => {
                    (property.to_owned(), ModuleMember::Getter(function))
                }
                (ModuleMember::Function(function), None) if name == "member" => {
                    // Other `member` functions know only a few names, and would keep us from reporting missing ones.
                    if function.main_result().ends_with("collection") {
                        interface.other_members = Some(function);
                    }
                    continue;
                }
                (ModuleMember::Function(function), None) if path.rsplit('/').next() == Some(&name) => {
                    interface.call = Some(function.clone());
                    (name, ModuleMember::Function(function))
                }
                (member, _) => (name, member),
            };
            interface.members.insert(name, member);
        }

        // A constant that only re-exports a module or a built-in name is resolved to it.
        for constant in index.exports().filter(|declaration| !declaration.is_function()) {
            let tokens: Vec<&str> = constant.value.clone().map(|at| index.token(at)).collect();
            let member = match tokens[..] {
                ["js", "::", "require", "(", path, ")"] => {
                    ModuleMember::Module(library::module_name(path.trim_matches('"')).to_owned())
                }
                ["js", "::", "builtin", "(", path, ")"] => ModuleMember::Builtin(path.trim_matches('"').to_owned()),
                _ => continue,
            };
            interface.members.insert(member_name(&constant.name).to_owned(), member);
        }
        interface
    }

    /// Collects the exported variables and functions. The overloads of a function become one member.
    fn of_index(index: &ScriptIndex, is_library: bool) -> Self {
        let variables = index.exported_variables();
        let mut members: BTreeMap<String, ModuleMember> = variables
            .map(|name| (member_name(name).to_owned(), ModuleMember::Value(name.to_owned())))
            .collect();

        for declaration in index.exports() {
            let DeclarationKind::Function { parameters, .. } = &declaration.kind else {
                continue;
            };

            let member = members
                .entry(member_name(&declaration.name).to_owned())
                .or_insert_with(|| {
                    ModuleMember::Function(ModuleFunction {
                        name: declaration.name.clone(),
                        ..ModuleFunction::default()
                    })
                });
            if let ModuleMember::Function(function) = member {
                function.counts.push(parameters.len());
                function.has_rest |= is_library && parameters.last().is_some_and(|last| last == "rest");
                // A user's comment may be wrong, and must not change what the callers do.
                if is_library && let Some(result) = documented_result(declaration) {
                    result.clone_into(&mut function.result);
                }
            }
        }

        Self {
            members,
            is_library,
            ..Self::default()
        }
    }
}

/// `collection` in the signature `` `db::_create(name: string) -> collection` ``.
fn documented_result(function: &Declaration) -> Option<&str> {
    let signature = function
        .comment
        .lines()
        .find_map(|line| line.trim().strip_suffix('`')?.rsplit_once(") -> "))?;
    Some(signature.1)
}
