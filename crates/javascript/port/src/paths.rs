//! Resolves the names that are known at translation time: `Math.floor`, `fs.read`, `helper.waitFor`.
//!
//! A variable that only stands for such a name is an *alias*, and has no translation of its own: after
//! `const { time } = require('internal')`, `time` is `internal.time`.

use agencysh_js::loader::lookup::ShellModule;
use agencysh_js::loader::{globals, specs};
use agencysh_js::{Builtin, builtin, lodash_name};

use crate::interface::{Module, ModuleMember};
use crate::requires::Required;
use crate::scopes::{BindingId, BindingKind, Parent, Scopes, ValueSource};
use crate::syntax::{Expr, ExprKind};

/// Maximum length of a chain of aliases. The limit breaks cycles such as `var a = b, b = a`.
const MAX_ALIASES: usize = 16;

/// The built-in name of `internal.load`.
pub(crate) const LOAD: &str = "SYS_LOAD";

/// What a name or a chain of members refers to, if this is known at translation time.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Path {
    /// A name that the library `js` has, such as `Math`, `Math.floor` or `errors.ERROR_FAILED.code`.
    Builtin(String),
    /// `global`
    Global,
    Require,
    Module(Module),
    /// A member of a module, which the module may lack.
    Member(Module, String),
    Missing(Missing),
}

/// Something without a translation, and all its members.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Missing {
    Module(String),
    Builtin(String),
}

impl Path {
    pub(crate) fn builtin(&self) -> Option<&str> {
        match self {
            Self::Builtin(path) => Some(path),
            _ => None,
        }
    }

    /// The names of the module and of the member, for a member of one of arangosh's modules.
    pub(crate) fn library_member(&self) -> Option<(&str, &str)> {
        match self {
            Self::Member(module, name) if module.interface.is_library => Some((module.name(), name)),
            _ => None,
        }
    }

    /// The initial value of a built-in name such as `db` or `Math`.
    pub(crate) fn of_built_in(name: &str) -> Option<Self> {
        match name {
            _ if globals::OWN_NAMES.contains(&name) => Some(Self::Global),
            "require" => Some(Self::Require),
            "ARGUMENTS" => Self::library_module("internal")?.member(name),
            _ => Self::of_shell(globals::initial_value(name)?),
        }
    }

    /// Returns whether a global name has a value before any script assigns to it.
    pub(crate) fn is_predefined(name: &str) -> bool {
        globals::MANAGER_NAMES.contains(&name) || Self::global(name).is_some()
    }

    /// The value that a global name has before any script assigns to it, if that is known at translation time.
    pub(crate) fn global(name: &str) -> Option<Self> {
        if let Some(initial) = Self::of_built_in(name) {
            return Some(initial);
        }

        let module = Module::library(globals::MODULE)?;
        let is_predefined = module.member(name).is_some();
        if is_predefined {
            Self::Module(module).member(name)
        } else {
            None
        }
    }

    fn of_shell(module: ShellModule) -> Option<Self> {
        match module {
            ShellModule::Library(path) => Self::library_module(&path),
            ShellModule::Builtin(name) => Some(Self::Builtin(name)),
        }
    }

    /// Returns whether the path has no translation.
    pub(crate) fn is_missing(&self) -> bool {
        match self {
            Self::Member(module, name) => is_missing(module, name),
            path => matches!(path, Self::Missing(_)),
        }
    }

    fn library_module(name: &str) -> Option<Self> {
        Module::library(name).map(Self::Module)
    }

    /// Returns the path of a member, or `None` if the member belongs to a value that is only known at run time.
    pub(crate) fn member(&self, name: &str) -> Option<Self> {
        match self {
            Self::Builtin(path) if path == "underscore" => builtin_member("lodash", lodash_name(name)),
            Self::Builtin(path) => builtin_member(path, name),
            Self::Global => Self::global(name),
            Self::Module(module) if name.starts_with("ERROR_") && module.path == "arangosh/arangodb" => {
                builtin_member(&format!("errors.{name}"), "code")
            }
            Self::Module(module) => Some(match module.member(name) {
                Some(ModuleMember::Module(path)) => Self::Module(Module::library(path)?),
                Some(ModuleMember::Builtin(path)) => Self::Builtin(path.clone()),
                None if is_inherited(name) => return None,
                _ => Self::Member(module.clone(), name.to_owned()),
            }),
            Self::Member(module, member) if is_missing(module, member) => Some(self.clone()),
            // `it.skip` is `xit`
            Self::Member(module, function) if module.path == "arangosh/mocha" => match name {
                "skip" => Some(Self::Member(module.clone(), format!("x{function}"))),
                _ if is_inherited(name) => None,
                _ => Some(Self::Member(module.clone(), format!("{function}.{name}"))),
            },
            Self::Require => Some(Self::Missing(Missing::Builtin(format!("require.{name}")))),
            Self::Missing(_) => Some(self.clone()),
            Self::Member(..) => None,
        }
    }

    /// Returns whether the path has the same value everywhere, so that a variable that holds it can be an alias.
    fn is_constant(&self) -> bool {
        match self {
            Self::Builtin(path) => !matches!(builtin(path), Some(Builtin::Value)) || path.starts_with("errors."),
            Self::Member(module, name) => matches!(module.member(name), Some(ModuleMember::Function(_))),
            _ => true,
        }
    }
}

/// Returns whether arangosh's module may have the member `name`, while our version of that module lacks it.
fn is_missing(module: &Module, name: &str) -> bool {
    module.interface.is_library && module.interface.other_members.is_none() && module.member(name).is_none()
}

/// Members that all objects or functions have.
pub(crate) fn is_inherited(name: &str) -> bool {
    matches!(
        name,
        "apply" | "bind" | "call" | "hasOwnProperty" | "toString" | "valueOf"
    )
}

/// Resolves a member of the built-in name `path`. One that `js` does not list counts as missing, unless it can be read
/// at run time (`None`): a member of a plain value, an inherited one, or the `name` of a function.
fn builtin_member(path: &str, name: &str) -> Option<Path> {
    let member = format!("{path}.{name}");
    if builtin(&member).is_some() {
        return Some(Path::Builtin(member));
    }

    let is_value = matches!(builtin(path), Some(Builtin::Value));
    if is_value || is_inherited(name) || name == "name" {
        return None;
    }
    Some(Path::Missing(Missing::Builtin(member)))
}

/// Returns whether we allow for scripts that replace a module's members. Calls of jsunity and mocha always stay direct,
/// because the test runner recognizes a suite by them.
fn is_replaceable(module: &Module) -> bool {
    !["jsunity", "mocha"].contains(&module.name())
}

impl Scopes<'_> {
    /// Resolves an expression to a path. The only call that it may contain is `require`.
    pub(crate) fn path(&self, expr: &Expr) -> Option<Path> {
        self.path_within(expr, MAX_ALIASES)
    }

    /// Returns the built-in name, such as `Math.floor`, that an expression refers to.
    pub(crate) fn builtin(&self, expr: &Expr) -> Option<String> {
        match self.path(expr)? {
            Path::Builtin(path) => Some(path),
            _ => None,
        }
    }

    /// The path that a variable is an alias of.
    pub(crate) fn alias(&self, id: BindingId) -> Option<Path> {
        self.alias_within(id, MAX_ALIASES)
    }

    /// Implements `path`, following at most `aliases_left` variables.
    fn path_within(&self, expr: &Expr, aliases_left: usize) -> Option<Path> {
        if let Some((object, name)) = expr.member() {
            return self.member_path(&self.path_within(object, aliases_left)?, name);
        }

        match &expr.kind {
            ExprKind::Name(name) => match self.binding_of(expr) {
                Some(id) => self.alias_within(id, aliases_left.checked_sub(1)?),
                None => self.resolve_global(name),
            },
            ExprKind::Call { callee, args, .. } if self.path_within(callee, aliases_left) == Some(Path::Require) => {
                match (self.requires.get(&expr.span), args.as_slice()) {
                    (Some(Required::Module(module)), _) => Some(Path::Module(module.clone())),
                    (Some(Required::Missing(name)), _) => Some(Path::Missing(Missing::Module(name.clone()))),
                    (None, [arg]) if let ExprKind::Str(name) = &arg.kind => Path::of_shell(ShellModule::named(name)?),
                    _ => None,
                }
            }
            _ => None,
        }
    }

    /// Returns the shell's name that an expression looks up, if the file expects its initial value there.
    pub(crate) fn shell_name<'e>(&self, expr: &'e Expr) -> Option<&'e str> {
        let name = expr
            .name()
            .filter(|name| self.looks_up_shell && globals::is_of_shell(name))?;
        let is_initial = match self.binding_of(expr) {
            Some(id) => self.shell_variables.contains(&id),
            None => !self.known_globals.contains(name),
        };
        if is_initial { Some(name) } else { None }
    }

    /// Like [`Self::path`], but assumes that no other code replaces the shell's names. It only serves for reports.
    pub(crate) fn expected_path(&self, expr: &Expr) -> Option<Path> {
        match (self.shell_name(expr), expr.member()) {
            (Some(name), _) => Path::of_built_in(name),
            (_, Some((object, name))) => self.member_path(&self.expected_path(object)?, name),
            _ => self.path(expr),
        }
    }

    /// Returns the path of a member, unless some file assigns to it, which makes its value unknown.
    pub(crate) fn member_path(&self, object: &Path, name: &str) -> Option<Path> {
        if *object == Path::Global {
            return self.resolve_global(name);
        }
        let member = object.member(name)?;
        let is_assigned = self.assigned_members.contains(&member) || self.assigned_members.contains(object);
        if is_assigned && matches!(member, Path::Member(..)) {
            return None;
        }
        Some(member)
    }

    /// Like [`Self::global_path`], for a use of that name, which is then known to be bound.
    fn resolve_global(&self, name: &str) -> Option<Path> {
        let path = self.global_path(name)?;
        let mut resolved = self.resolved_globals.borrow_mut();
        if !resolved.contains(name) {
            resolved.insert(name.to_owned());
        }
        Some(path)
    }

    /// Returns the path of an undeclared name, unless its value is only known at run time.
    pub(crate) fn global_path(&self, name: &str) -> Option<Path> {
        let is_assigned = self.known_globals.contains(name);
        if self.is_spec && specs::GLOBALS.contains(&name) && !is_assigned {
            Path::library_module("arangosh/mocha")?.member(name)
        } else if globals::PERMANENT_NAMES.contains(&name) {
            Path::of_built_in(name)
        } else if is_assigned || (self.looks_up_shell && globals::is_of_shell(name)) {
            None
        } else if self.binds_late {
            Path::of_built_in(name)
        } else {
            Path::global(name)
        }
    }

    /// Returns whether the members of a module are read from its object, where other code may have replaced them.
    pub(crate) fn is_bound_late(&self, module: &Module) -> bool {
        self.binds_late && is_replaceable(module)
    }

    /// The members of modules that this file assigns to, and the modules that it lets other code change.
    pub(crate) fn own_assigned_members(&self) -> Vec<Path> {
        let written = self.written_members.iter().filter_map(|target| target.member());
        let members = written.filter_map(|(object, name)| match self.path(object)? {
            module @ Path::Module(_) => module.member(name),
            _ => None,
        });
        members.chain(self.escaping_modules()).collect()
    }

    /// The modules that are used as values, as in `stub(internal)` or `internal[name] = f`.
    fn escaping_modules(&self) -> impl Iterator<Item = Path> {
        let is_indexed = |expr: &Expr| match self.parent(expr) {
            Parent::Expr(user) => matches!(user.kind, ExprKind::Index { .. }) && !self.is_written(user),
            _ => false,
        };

        let names = self.bindings.iter().flat_map(|binding| &binding.references);
        let uses = names.filter_map(|usage| usage.expr).chain(self.all_calls());
        uses.filter(|expr| matches!(self.parent(expr), Parent::Expr(_) | Parent::Result(_)))
            .filter(move |expr| self.member_of(expr).is_none() && self.call_of(expr).is_none() && !is_indexed(expr))
            .filter_map(|expr| self.path(expr))
            .filter(|path| matches!(path, Path::Module(module) if is_replaceable(module)))
    }

    /// The path from which a constant has its value, even if the constant is no alias.
    pub(crate) fn initial_path(&self, id: BindingId) -> Option<Path> {
        self.initial_path_within(id, MAX_ALIASES)
    }

    /// Implements `alias`. A variable is an alias only if reading its path again at each use gives the same value.
    fn alias_within(&self, id: BindingId, aliases_left: usize) -> Option<Path> {
        let path = self.initial_path_within(id, aliases_left)?;
        // What is missing is thus reported where it is used, and an unused import does no harm.
        if path.is_missing() {
            return Some(path);
        }

        let may_be_replaced = matches!(&path, Path::Member(module, _) if self.is_bound_late(module));
        if may_be_replaced || !path.is_constant() {
            return None;
        }
        Some(path)
    }

    fn initial_path_within(&self, id: BindingId, aliases_left: usize) -> Option<Path> {
        let binding = &self.bindings[id];
        if !binding.is_constant() || binding.kind == BindingKind::Param || self.is_exported(id) {
            return None;
        }

        // A constant has exactly one source.
        Some(match binding.sources[0] {
            ValueSource::Value(value) => self.path_within(value, aliases_left)?,
            ValueSource::Part(value) => {
                let whole = self.path_within(value, aliases_left)?;
                self.part_keys
                    .get(&id)?
                    .iter()
                    .try_fold(whole, |path, key| self.member_path(&path, key))?
            }
            _ => return None,
        })
    }
}
