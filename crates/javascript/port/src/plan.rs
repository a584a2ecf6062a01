//! Decides what the declarations of a file become in Rhai, and what they are called.
//!
//! Top-level functions become `fn`. A `fn` sees only the file's constants (`global::NAME`), not its variables, so
//! shared variables become members of one constant object. An inner function stays where it is, as a closure. Only
//! a recursive one is lifted to the top level if it needs nothing else, since it reads much better as a `fn`.

use std::collections::BTreeSet;

use foldhash::{HashMap, HashSet};

use crate::exports::Exports;
use crate::interface::{Interface, ModuleFunction, ModuleMember};
use crate::names::{export_name, rhai_name};
use crate::operator::{BinaryOp, UnaryOp};
use crate::recursion;
use crate::scopes::{BindingId, BindingKind, FILE, Parent, Scopes, ValueSource};
use crate::suites::{FlattenedSuite, is_called_by_runner};
use crate::syntax::{Expr, ExprKind, Function, Pattern, StmtKind};

/// Functions that Rhai or the translation call without a namespace. A `fn` of that name would be called instead.
const IMPLICIT_CALLS: &[&str] = &[
    "contains",
    "index_of",
    "join",
    "push",
    "to_debug",
    "to_string",
    "values",
];

#[derive(Debug, Default)]
pub(crate) struct Plan {
    /// Functions that become `fn`, with the parameter count of each overload.
    pub(crate) functions: HashMap<BindingId, BTreeSet<usize>>,
    /// Variables that become constants of the file.
    pub(crate) constants: HashSet<BindingId>,
    /// Variables that become members of the object `state_name`, or of `shared_name` if other files share them.
    pub(crate) state: BTreeSet<BindingId>,
    pub(crate) state_name: String,
    pub(crate) shared_name: String,
    /// The variable in which closures find the `this` of the function around them.
    pub(crate) this_name: String,
    /// For each recursive closure, the variable of its group. See [`recursion`].
    pub(crate) groups: HashMap<BindingId, String>,
    /// The name in Rhai of each binding.
    names: Vec<String>,
    /// The names of the source and all names chosen so far, which a new name has to avoid.
    taken: HashSet<String>,
}

impl Plan {
    /// Plans a file. The order of the steps matters: the `fn`s decide which variables must be global, the globals
    /// decide which inner functions can be lifted, and the names depend on the final set of `fn`s.
    pub(crate) fn of(scopes: &Scopes<'_>, exports: &Exports, suite: Option<&FlattenedSuite>) -> Self {
        let mut plan = Self::default();
        for id in 0..scopes.bindings.len() {
            if let Some(function) = plain_function(scopes, exports, id) {
                plan.functions.insert(id, overloads(scopes, id, function));
            }
        }

        plan.choose_globals(scopes);

        // In a session, a `fn` would replace a function of the same name from an earlier entry.
        if scopes.session.is_none() {
            plan.lift_functions(scopes);
        }
        plan.choose_names(scopes, suite);
        plan.group_recursive_closures(scopes);
        plan
    }

    /// Decides which variables become constants of the file, and which become members of its state object.
    fn choose_globals(&mut self, scopes: &Scopes<'_>) {
        for id in 0..scopes.bindings.len() {
            if self.functions.contains_key(&id) || scopes.alias(id).is_some() {
                continue;
            }

            let binding = &scopes.bindings[id];
            let is_constant = scopes.is_top_level(id) && binding.is_constant();
            if is_constant && (binding.is_captured() || scopes.is_exported(id) || is_literal_constant(scopes, id)) {
                self.constants.insert(id);
            } else if scopes.shared.contains(&id) || self.is_used_by_fn(scopes, id) {
                self.state.insert(id);
            }
        }
    }

    /// Names the group of each recursive function that stays a closure. The first member of a group is visited first,
    /// and the others take the name from it.
    fn group_recursive_closures(&mut self, scopes: &Scopes<'_>) {
        let closures = (0..scopes.bindings.len()).filter(|id| !self.functions.contains_key(id) && !self.is_global(*id));
        for (id, first) in recursion::groups(scopes, closures) {
            let known = self.groups.get(&first).cloned();
            let group = known.unwrap_or_else(|| self.reserve_name(&format!("{}_group", self.name(id))));
            self.groups.insert(id, group);
        }
    }

    /// Adds the recursive inner functions that use only what a `fn` can reach.
    fn lift_functions(&mut self, scopes: &Scopes<'_>) {
        let mut lifted: HashMap<BindingId, &Function> = recursion::groups(scopes, 0..scopes.bindings.len())
            .into_keys()
            .filter_map(|id| Some((id, inner_helper(scopes, id)?)))
            .collect();

        // If a function cannot be lifted, neither can the functions that call it.
        while let Some(staying) = lifted.keys().copied().find(|id| {
            let mut free = scopes.info(lifted[id]).free.iter();
            free.any(|used| !lifted.contains_key(used) && !self.is_visible_in_fn(scopes, *used))
        }) {
            lifted.remove(&staying);
        }

        for (id, function) in lifted {
            self.functions.insert(id, overloads(scopes, id, function));
        }
    }

    fn is_visible_in_fn(&self, scopes: &Scopes<'_>, id: BindingId) -> bool {
        self.functions.contains_key(&id) || self.is_global(id) || scopes.alias(id).is_some()
    }

    /// Returns whether a variable of the file is used inside of a function that becomes a `fn`.
    fn is_used_by_fn(&self, scopes: &Scopes<'_>, id: BindingId) -> bool {
        let binding = &scopes.bindings[id];
        binding.function == FILE
            && binding.references.iter().any(|reference| {
                let outermost = scopes.functions_between(reference.function, FILE).last();
                let function = outermost.and_then(|outermost| scopes.functions[outermost].function);
                let name = function.and_then(|function| scopes.name_of(function));
                name.is_some_and(|name| self.functions.contains_key(&name))
            })
    }

    /// Chooses the Rhai names. A name is kept unless Rhai would misread it, and distinct names stay distinct.
    fn choose_names(&mut self, scopes: &Scopes<'_>, suite: Option<&FlattenedSuite>) {
        self.taken = scopes.bindings.iter().map(|binding| binding.name.clone()).collect();
        // The key is the JavaScript name and whether it is a `fn`. Namesakes get the same new name, so that they still
        // shadow each other.
        let mut renamed: HashMap<(&str, bool), String> = HashMap::default();
        let function_names: HashSet<&str> = self
            .functions
            .keys()
            .filter(|id| !needs_number(scopes, **id))
            .map(|id| scopes.bindings[*id].name.as_str())
            .collect();

        for (id, binding) in scopes.bindings.iter().enumerate() {
            let name = binding.name.as_str();
            let is_function = self.functions.contains_key(&id);
            let is_misread = if is_function {
                IMPLICIT_CALLS.contains(&name) || suite.is_some_and(|suite| suite.would_run(name))
            } else {
                // Closures do not capture a variable that has the name of a function.
                function_names.contains(name)
            };

            let written = if is_function && needs_number(scopes, id) {
                self.reserve_numbered_name(&rhai_name(name))
            } else if rhai_name(name) == name && !is_misread {
                name.to_owned()
            } else if let Some(known) = renamed.get(&(name, is_function)) {
                known.clone()
            } else {
                let wanted = if is_function && is_misread {
                    format!("own_{name}")
                } else {
                    rhai_name(name)
                };
                let unused = self.reserve_name(&wanted);
                renamed.insert((name, is_function), unused.clone());
                unused
            };
            self.names.push(written);
        }

        self.state_name = self.reserve_name("state");
        self.shared_name = self.reserve_name("globals");
        self.this_name = self.reserve_name("self");
    }

    /// Returns the first free one of `stem1`, `stem2`, …, and marks it as taken.
    fn reserve_numbered_name(&mut self, stem: &str) -> String {
        let mut number = 1;
        while !self.taken.insert(format!("{stem}{number}")) {
            number += 1;
        }
        format!("{stem}{number}")
    }

    /// Appends `_` to `wanted` until the name is free, and marks it as taken.
    fn reserve_name(&mut self, wanted: &str) -> String {
        let mut name = wanted.to_owned();
        while !self.taken.insert(name.clone()) {
            name.push('_');
        }
        name
    }

    pub(crate) fn name(&self, id: BindingId) -> &str {
        &self.names[id]
    }

    /// Returns whether a `fn` has this name and, if `params` is given, that number of parameters.
    pub(crate) fn has_function(&self, name: &str, params: Option<usize>) -> bool {
        let mut named = self.functions.iter().filter(|(id, _)| self.names[**id] == name);
        named.any(|(_, counts)| params.is_none_or(|params| counts.contains(&params)))
    }

    /// Returns whether closures reach a variable without capturing it.
    pub(crate) fn is_global(&self, id: BindingId) -> bool {
        self.constants.contains(&id) || self.state.contains(&id)
    }

    /// The members that other files can import; `None` if they have to use the module as an object.
    pub(crate) fn interface(&self, scopes: &Scopes<'_>, exports: &Exports) -> Option<Interface> {
        let Exports::Declared(names) = exports else { return None };
        let is_in_declaration_order = names
            .iter()
            .map(|export| top_level_offset(scopes, &export.local))
            .is_sorted();
        // A file without exports is treated as a script, all of whose functions are public.
        let has_implicit_exports = names.is_empty() && !self.functions.is_empty();
        let is_reordered = !is_in_declaration_order || has_implicit_exports;

        let mut interface = Interface {
            is_reordered,
            ..Interface::default()
        };
        for id in (0..scopes.bindings.len()).filter(|id| scopes.is_exported(*id)) {
            for name in exports.names_of(&scopes.bindings[id].name) {
                let written = export_name(name)?;
                let member = match self.functions.get(&id) {
                    Some(counts) => ModuleMember::Function(ModuleFunction {
                        name: written,
                        counts: counts.iter().copied().collect(),
                        ..ModuleFunction::default()
                    }),
                    None => ModuleMember::Value(written),
                };
                interface.members.insert(name.to_owned(), member);
            }
        }
        Some(interface)
    }
}

/// The offset at which the file declares a name outside of functions and blocks.
fn top_level_offset(scopes: &Scopes<'_>, name: &str) -> Option<usize> {
    let binding = scopes.bindings_named(name).find(|binding| binding.block.start == 0)?;
    Some(binding.at)
}

/// Returns whether a variable is a `const` with a primitive literal as its value.
pub(crate) fn is_literal_constant(scopes: &Scopes<'_>, id: BindingId) -> bool {
    let binding = &scopes.bindings[id];
    binding.kind == BindingKind::Const && matches!(binding.sources[0], ValueSource::Value(value) if value.is_literal())
}

/// The function of a declaration, if it can be a `fn`.
fn plain_function<'a>(scopes: &Scopes<'a>, exports: &Exports, id: BindingId) -> Option<&'a Function> {
    let function = scopes.function_of(id)?;
    if !scopes.is_top_level(id) || !scopes.is_called_plainly(id) {
        return None;
    }
    let name = &scopes.bindings[id].name;

    // A `fn` is exported under its own name.
    let keeps_name = exports.names_of(name).all(|export| is_written_as(scopes, name, export));
    if keeps_name { Some(function) } else { None }
}

/// Returns the inner function that `id` declares, if it is a candidate for lifting. The caller still has to check the
/// function's free variables.
fn inner_helper<'a>(scopes: &Scopes<'a>, id: BindingId) -> Option<&'a Function> {
    let binding = &scopes.bindings[id];
    let function = scopes.function_of(id)?;
    if binding.function == FILE || !scopes.is_called_plainly(id) {
        return None;
    }

    // If it is used as a value, each call of the outer function has to create a distinct function object.
    let is_only_called = scopes.name_of(function) == Some(id) && scopes.call_exprs(function).is_some();
    let has_good_name = !is_called_by_runner(&rhai_name(&binding.name));
    let mut outer = scopes.functions_between(binding.function, FILE);
    let may_share_arguments = function.arrow && outer.any(|outer| scopes.functions[outer].uses_arguments);

    if !is_only_called || !has_good_name || may_share_arguments {
        return None;
    }
    Some(function)
}

/// Returns whether an inner function shares its name with another declaration, and so cannot keep it as a `fn`.
fn needs_number(scopes: &Scopes<'_>, id: BindingId) -> bool {
    !scopes.is_top_level(id) && scopes.bindings_named(&scopes.bindings[id].name).count() > 1
}

/// Returns whether the function `name` is certain to get the same Rhai name as `export`.
fn is_written_as(scopes: &Scopes<'_>, name: &str, export: &str) -> bool {
    let written = rhai_name(name);
    export_name(export).as_ref() == Some(&written)
        && !IMPLICIT_CALLS.contains(&name)
        && (written == name || scopes.bindings_named(&written).next().is_none())
}

/// The argument counts for which a `fn` needs an overload. They cover the calls in this file and, if the function is
/// exported, calls that omit optional arguments.
fn overloads(scopes: &Scopes<'_>, id: BindingId, function: &Function) -> BTreeSet<usize> {
    let params = function.params.len();
    let calls = scopes.bindings[id].uses().filter_map(|name| scopes.call_of(name));
    let counts = calls
        .filter(|(_, args)| !args.iter().any(Expr::is_spread))
        .map(|(_, args)| args.len());
    let mut counts: BTreeSet<usize> = counts.filter(|count| *count < params).collect();

    let optional = function
        .params
        .iter()
        .rev()
        .take_while(|param| is_optional(scopes, param))
        .count();
    let fewest = if scopes.is_exported(id) {
        params - optional
    } else {
        params
    };
    counts.extend(fewest..=params);
    counts
}

/// Returns whether a function expects that an argument may be missing.
fn is_optional(scopes: &Scopes<'_>, param: &Pattern) -> bool {
    match scopes.variable_of(param) {
        Some(id) => scopes.bindings[id].uses().any(|expr| is_tested(scopes, expr)),
        None => matches!(param, Pattern::Default(..)),
    }
}

/// Returns whether the code around an expression tests it for a missing value.
fn is_tested(scopes: &Scopes<'_>, expr: &Expr) -> bool {
    match scopes.parent(expr) {
        Parent::Stmt(stmt) => matches!(stmt.kind, StmtKind::If { .. }),
        Parent::Expr(user) => match &user.kind {
            ExprKind::Binary(BinaryOp::Or | BinaryOp::Coalesce, first, _) | ExprKind::Conditional(first, ..) => {
                std::ptr::eq(&**first, expr)
            }
            ExprKind::Binary(_, _, right) => matches!(right.kind, ExprKind::Undefined),
            ExprKind::Unary(operator, _) => matches!(*operator, UnaryOp::Not | UnaryOp::Typeof),
            _ => false,
        },
        _ => false,
    }
}
