//! Decides what the declarations of a file become in Rhai, and what they are called.
//!
//! Functions of the top level become `fn`. These see no variables, only constants (`global::NAME`); so the variables
//! that they share become members of one constant object.

use std::collections::{BTreeSet, HashMap, HashSet};

use crate::exports::Exports;
use crate::interface::{self, Interface, Member};
use crate::names::{export_name, rhai_name};
use crate::scopes::{BindingId, BindingKind, FILE, Parent, Scopes, Source};
use crate::suites::Suite;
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
    /// Functions that become `fn`, with the numbers of parameters of their overloads.
    pub(crate) functions: HashMap<BindingId, BTreeSet<usize>>,
    /// Variables that become constants of the file.
    pub(crate) constants: HashSet<BindingId>,
    /// Variables that become members of the object `state_name`.
    pub(crate) state: BTreeSet<BindingId>,
    pub(crate) state_name: String,
    /// The variable in which closures find the `this` of the function around them.
    pub(crate) this_name: String,
    names: Vec<String>,
    taken: HashSet<String>,
}

impl Plan {
    pub(crate) fn of(scopes: &Scopes<'_>, exports: &Exports, suite: Option<&Suite>) -> Self {
        let mut plan = Self::default();
        let ids = || 0..scopes.bindings.len();
        for id in ids() {
            if let Some(function) = plain_function(scopes, exports, id) {
                plan.functions.insert(id, overloads(scopes, id, function));
            }
        }

        for id in ids().filter(|id| !plan.functions.contains_key(id) && scopes.alias(*id).is_none()) {
            let binding = &scopes.bindings[id];
            let is_seen_by_fn = binding.function == FILE
                && binding.references.iter().any(|reference| {
                    let outermost = scopes.functions_between(reference.function, FILE).last();
                    let function = outermost.and_then(|outermost| scopes.functions[outermost].function);
                    function
                        .and_then(|function| scopes.name_of(function))
                        .is_some_and(|id| plan.functions.contains_key(&id))
                });

            let is_constant = scopes.is_top_level(id) && binding.is_constant();
            if is_constant && (binding.is_captured() || scopes.is_exported(id) || is_literal(scopes, id)) {
                plan.constants.insert(id);
            } else if is_seen_by_fn {
                plan.state.insert(id);
            }
        }

        plan.choose_names(scopes, suite);
        plan
    }

    /// Names stay, unless Rhai would misread them. Different names stay different.
    fn choose_names(&mut self, scopes: &Scopes<'_>, suite: Option<&Suite>) {
        self.taken = scopes.bindings.iter().map(|binding| binding.name.clone()).collect();
        let mut renamed: HashMap<(&str, bool), String> = HashMap::new();
        let function_names: HashSet<&str> = self
            .functions
            .keys()
            .map(|id| scopes.bindings[*id].name.as_str())
            .collect();

        for (id, binding) in scopes.bindings.iter().enumerate() {
            let name = binding.name.as_str();
            let is_function = self.functions.contains_key(&id);
            let is_misread = if is_function {
                IMPLICIT_CALLS.contains(&name) || suite.is_some_and(|suite| suite.would_run(name))
            } else {
                // closures do not capture a variable that has the name of a function
                function_names.contains(name)
            };

            let written = if rhai_name(name) == name && !is_misread {
                name.to_owned()
            } else if let Some(known) = renamed.get(&(name, is_function)) {
                known.clone()
            } else {
                let unused = self.unused_name(&if is_function && is_misread {
                    format!("own_{name}")
                } else {
                    rhai_name(name)
                });
                renamed.insert((name, is_function), unused.clone());
                unused
            };
            self.names.push(written);
        }

        self.state_name = self.unused_name("state");
        self.this_name = self.unused_name("self");
    }

    fn unused_name(&mut self, wanted: &str) -> String {
        let mut name = wanted.to_owned();
        while !self.taken.insert(name.clone()) {
            name.push('_');
        }
        name
    }

    pub(crate) fn name(&self, id: BindingId) -> &str {
        &self.names[id]
    }

    /// Returns whether a `fn` has this name, and any or this number of parameters.
    pub(crate) fn has_function(&self, name: &str, params: Option<usize>) -> bool {
        let mut named = self.functions.iter().filter(|(id, _)| self.names[**id] == name);
        named.any(|(_, counts)| params.is_none_or(|params| counts.contains(&params)))
    }

    /// Returns whether closures reach a variable without capturing it.
    pub(crate) fn is_global(&self, id: BindingId) -> bool {
        self.constants.contains(&id) || self.state.contains(&id)
    }

    /// What other files can import.
    pub(crate) fn interface(&self, scopes: &Scopes<'_>, exports: &Exports) -> Option<Interface> {
        let Exports::Declared(names) = exports else { return None };
        let declared_at = |local: &str| {
            scopes
                .bindings_named(local)
                .find(|binding| binding.block.start == 0)
                .map(|binding| binding.at)
        };
        let is_reordered = !names.iter().map(|(_, local)| declared_at(local)).is_sorted()
            // a file without exports is taken for a script, whose functions are public
            || names.is_empty() && !self.functions.is_empty();

        let mut interface = Interface {
            is_reordered,
            ..Interface::default()
        };
        for id in (0..scopes.bindings.len()).filter(|id| scopes.is_exported(*id)) {
            for name in exports.names_of(&scopes.bindings[id].name) {
                let written = export_name(name)?;
                let member = match self.functions.get(&id) {
                    Some(counts) => Member::Function(interface::Function {
                        name: written,
                        counts: counts.iter().copied().collect(),
                        ..interface::Function::default()
                    }),
                    None => Member::Value(written),
                };
                interface.members.insert(name.to_owned(), member);
            }
        }
        Some(interface)
    }
}

fn is_literal(scopes: &Scopes<'_>, id: BindingId) -> bool {
    let binding = &scopes.bindings[id];
    binding.kind == BindingKind::Const && matches!(binding.sources[0], Source::Value(value) if value.is_literal())
}

/// The function of a declaration, if it can be a `fn`.
fn plain_function<'a>(scopes: &Scopes<'a>, exports: &Exports, id: BindingId) -> Option<&'a Function> {
    let function = scopes.function_of(id).filter(|_| scopes.is_top_level(id))?;
    let name = &scopes.bindings[id].name;

    // a `fn` is exported under its own name
    let keeps_name = |export: &str| {
        let written = rhai_name(name);
        export_name(export).as_ref() == Some(&written)
            && !IMPLICIT_CALLS.contains(&name.as_str())
            && (written == *name || scopes.bindings_named(&written).next().is_none())
    };
    (scopes.is_called_plainly(id) && exports.names_of(name).all(keeps_name)).then_some(function)
}

/// The numbers of arguments that a `fn` takes: those of its calls, and those that other files are meant to pass.
fn overloads(scopes: &Scopes<'_>, id: BindingId, function: &Function) -> BTreeSet<usize> {
    let params = function.params.len();
    let calls = scopes.bindings[id]
        .references
        .iter()
        .filter_map(|reference| scopes.call_of(reference.expr?));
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
    counts.extend(
        if scopes.is_exported(id) {
            params - optional
        } else {
            params
        }..=params,
    );
    counts
}

/// Returns whether a function expects that an argument may be missing.
fn is_optional(scopes: &Scopes<'_>, param: &Pattern) -> bool {
    let is_test = |expr: &Expr| match scopes.parent(expr) {
        Parent::Stmt(stmt) => matches!(stmt.kind, StmtKind::If { .. }),
        Parent::Expr(user) => match &user.kind {
            ExprKind::Binary("||" | "??", first, _) | ExprKind::Conditional(first, ..) => std::ptr::eq(&**first, expr),
            ExprKind::Binary(_, _, other) => matches!(other.kind, ExprKind::Undefined),
            ExprKind::Unary(operator, _) => matches!(*operator, "!" | "typeof"),
            _ => false,
        },
        _ => false,
    };

    match param {
        Pattern::Default(..) => true,
        Pattern::Name(name) => scopes.binding_at(name.span.start).is_some_and(|id| {
            scopes.bindings[id]
                .references
                .iter()
                .filter_map(|reference| reference.expr)
                .any(is_test)
        }),
        _ => false,
    }
}
