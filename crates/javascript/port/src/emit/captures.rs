//! Variables that closures capture. Rhai differs from JavaScript in three ways:
//!
//! * it locks such a variable while a getter or an assignment to a member runs, and any use of a locked variable is a
//!   "data race", even passing on a closure that has captured it (for a method call, the runtime avoids the lock);
//! * it reads a variable that is the first argument of a function after the other arguments;
//! * all iterations of a `for` loop share one variable.
//!
//! This module finds the places where one of these could be observed, so that only they get a longer translation. The
//! answers err on the safe side: a closure whose callers are unknown may be called by any code.

use std::cell::OnceCell;

use super::Emitter;
use crate::operator::BinaryOp;
use crate::rhai;
use crate::scopes::{BindingId, BindingKind, FunctionId, Parent};
use crate::syntax::{Expr, ExprKind, Property, Span};
use crate::types::Kinds;

/// Built-in methods that call their argument before they return, and do not keep it.
pub(super) const CALLBACK_METHODS: &[&str] = &[
    "every",
    "filter",
    "find",
    "findIndex",
    "findLast",
    "findLastIndex",
    "flatMap",
    "forEach",
    "map",
    "reduce",
    "reduceRight",
    "replace",
    "replaceAll",
    "some",
    "sort",
];

/// Built-in methods that call no function.
const SIMPLE_METHODS: &[&str] = &[
    "add",
    "at",
    "charAt",
    "charCodeAt",
    "clear",
    "concat",
    "delete",
    "endsWith",
    "entries",
    "exec",
    "fill",
    "flat",
    "get",
    "getTime",
    "has",
    "hasOwnProperty",
    "includes",
    "indexOf",
    "join",
    "keys",
    "lastIndexOf",
    "localeCompare",
    "padEnd",
    "padStart",
    "pop",
    "push",
    "repeat",
    "reverse",
    "search",
    "set",
    "shift",
    "slice",
    "splice",
    "startsWith",
    "substr",
    "substring",
    "test",
    "toFixed",
    "toISOString",
    "toLowerCase",
    "toString",
    "toUpperCase",
    "trim",
    "unshift",
    "values",
];

/// Caches what follows from all uses of a variable, since each single use asks for it.
#[derive(Clone, Default)]
pub(super) struct VariableUses {
    writes: OnceCell<Offsets>,
    is_written_by_closure: OnceCell<bool>,
    /// See [`Emitter::entry_points`].
    entry_points: OnceCell<Option<Offsets>>,
    pub(super) has_member_reads: OnceCell<bool>,
}

/// Places in the source, in ascending order.
#[derive(Clone)]
struct Offsets(Vec<usize>);

impl Offsets {
    fn new(offsets: impl Iterator<Item = usize>) -> Self {
        let mut offsets: Vec<usize> = offsets.collect();
        offsets.sort_unstable();
        Self(offsets)
    }

    fn has_any_in(&self, span: Span) -> bool {
        let first = self.0.partition_point(|at| *at < span.start);
        self.0.get(first).is_some_and(|at| span.contains(*at))
    }
}

impl<'a> Emitter<'a> {
    /// Returns whether a closure captures a variable. Callbacks that become loops do not count, nor does a `fn`.
    pub(super) fn is_captured(&self, id: BindingId) -> bool {
        if let Some(known) = self.captured[id].get() {
            return known;
        }

        // Store a provisional answer to stop the recursion: deciding if a callback becomes a loop may ask again.
        self.captured[id].set(Some(true));
        let binding = &self.scopes.bindings[id];
        let is_captured = binding.references.iter().any(|reference| {
            let mut functions = self.scopes.functions_between(reference.function, binding.function);
            !functions.clone().any(|function| self.is_named_function(function))
                && functions.any(|function| !self.is_loop_body(function))
        });
        self.captured[id].set(Some(is_captured));
        is_captured
    }

    /// Returns whether each iteration of a loop has its own copy of a variable, and a closure may keep that copy.
    pub(super) fn outlives_iteration(&self, id: BindingId) -> bool {
        let binding = &self.scopes.bindings[id];
        binding.kind != BindingKind::Var
            && binding.references.iter().any(|reference| {
                !self
                    .scopes
                    .functions_between(reference.function, binding.function)
                    .all(|function| self.is_called_at_once(function))
            })
    }

    /// Returns whether a variable must be read with `js::handle(name)`, which reads it immediately without locking it.
    pub(super) fn needs_copy(&self, expr: &'a Expr, id: BindingId) -> bool {
        let is_changed = self
            .later_operands(expr)
            .is_some_and(|later| self.is_changed_by(id, later));
        is_changed || (self.is_captured(id) && self.chain_races(expr, Some(id)))
    }

    /// As [`Self::needs_copy`], for the variable in which arrow functions find their `this`.
    pub(super) fn needs_copy_of_this(&self, expr: &'a Expr) -> bool {
        self.chain_races(expr, None)
    }

    /// Returns whether the value in `object.member = value` may be a closure that has captured the locked variable.
    pub(super) fn assignment_races(&mut self, target: &'a Expr, value: &Expr) -> bool {
        let Some(root) = target.root() else { return false };
        let variable = self.scopes.binding_of(root);
        if !self.may_hold_closure(value, variable) {
            return false;
        }

        match variable {
            Some(id) => self.is_variable(id) && self.is_captured(id) && self.entry_points(id).is_none(),
            None => matches!(root.kind, ExprKind::This) && self.this() != rhai::Expr::name("this"),
        }
    }

    /// Returns whether the code in a part of the source may assign to a variable.
    pub(super) fn is_changed_by(&self, id: BindingId, span: Span) -> bool {
        let binding = &self.scopes.bindings[id];
        if binding.is_constant() {
            return false;
        }

        // Code outside of this file can assign to a shared variable, so any call may change it.
        if self.scopes.shared.contains(&id) && self.scopes.calls_in(span).next().is_some() {
            return true;
        }

        let uses = &self.uses[id];
        let writes = uses
            .writes
            .get_or_init(|| Offsets::new(self.writes(id).map(|write| write.at)));
        if writes.has_any_in(span) {
            return true;
        }

        // A write in another function happens here only if this code calls that function.
        let search = || self.writes(id).any(|write| write.function != binding.function);
        *uses.is_written_by_closure.get_or_init(search) && self.may_call_user_of(id, span)
    }

    /// Returns whether the code in a part of the source may run a function that uses a variable.
    fn may_call_user_of(&self, id: BindingId, span: Span) -> bool {
        // Functions reach a variable by capturing it, or as a member of the file's state.
        (self.is_captured(id) || !self.is_variable(id))
            && (self.has_implicit_calls() || self.scopes.calls_in(span).any(|call| self.may_run_script(call)))
            && self.is_reached_from(id, span)
    }

    /// The span of the operands after `expr`, which Rhai may evaluate before it.
    ///
    /// For `a` in `a + f()`, `g(a, f())` or `a.g(f())`, it covers `f()`. It is `None` unless `expr` is the first
    /// operand, and for `&&`, `||` and `??`, which keep their order.
    fn later_operands(&self, expr: &Expr) -> Option<Span> {
        let user = self.scopes.parent_expr(expr)?;

        let (first, end) = match &user.kind {
            ExprKind::Call { callee, args, .. } | ExprKind::New { callee, args } => {
                let is_callee = std::ptr::eq(&**callee, expr);
                let first = if is_callee { expr } else { args.first()? };
                (first, user.span.end)
            }
            ExprKind::Member { object, .. } | ExprKind::Index { object, .. } if self.scopes.is_written(user) => {
                let assignment = self.scopes.parent_expr(user)?;
                (&**object, assignment.span.end)
            }
            ExprKind::Binary(BinaryOp::And | BinaryOp::Or | BinaryOp::Coalesce, ..) => return None,
            ExprKind::Binary(_, first, _) => (&**first, user.span.end),
            ExprKind::Member { object, .. } => {
                let (call, ..) = self.scopes.call_of(user)?;
                (&**object, call.span.end)
            }
            _ => return None,
        };

        if !std::ptr::eq(first, expr) {
            return None;
        }
        Some(Span {
            start: expr.span.end,
            end,
        })
    }

    /// Returns whether a getter in the chain after `link` may use the variable that the chain has locked.
    ///
    /// `None` stands for a variable that any closure may have captured.
    fn chain_races(&self, link: &'a Expr, variable: Option<BindingId>) -> bool {
        let Parent::Expr(user) = self.scopes.parent(link) else {
            return false;
        };

        // For a method call, the runtime avoids the lock.
        if self.scopes.call_of(user).is_some() {
            return false;
        }

        // With these functions, the file can define a getter of any name.
        let has_any_getter = ["defineProperties", "defineProperty"]
            .iter()
            .any(|name| self.scopes.member_names.contains(name));
        let may_be_getter = match &user.kind {
            ExprKind::Member { name, .. } => has_any_getter || self.scopes.accessors.contains(name),
            ExprKind::Index { object, index, .. } if std::ptr::eq(&**object, link) => {
                (has_any_getter || !self.scopes.accessors.is_empty()) && !self.types.expr(index).is(Kinds::INT)
            }
            _ => return false,
        };
        let link_races = may_be_getter && variable.is_none_or(|id| self.entry_points(id).is_none());
        link_races || self.chain_races(user, variable)
    }

    /// Returns whether a variable may be used by the functions that the code in `span` contains or calls.
    fn is_reached_from(&self, id: BindingId, span: Span) -> bool {
        self.entry_points(id).is_none_or(|places| places.has_any_in(span))
    }

    /// The places where a function that uses a variable begins or is called; `None` if any code might call one.
    fn entry_points(&self, id: BindingId) -> Option<&Offsets> {
        let search = || {
            let bindings = &self.scopes.bindings;
            let users = self.known_users(id)?.into_iter();
            let calls = users.flat_map(|user| &bindings[user].references).map(|call| call.at);

            let references = bindings[id].references.iter();
            let functions = references.filter_map(|reference| self.scopes.functions[reference.function].function);
            Some(Offsets::new(functions.map(|function| function.span.start).chain(calls)))
        };
        self.uses[id].entry_points.get_or_init(search).as_ref()
    }

    /// Follows the closures that capture a variable, then the closures that capture those closures, and so on.
    ///
    /// Returns the functions that use the variable, directly or through each other, and are only ever called by name.
    /// It is `None` if one of the closures escapes as a value, so that any code might call it.
    fn known_users(&self, variable: BindingId) -> Option<Vec<BindingId>> {
        let mut functions = Vec::new();
        let mut pending = vec![variable];
        while let Some(binding) = pending.pop().map(|id| &self.scopes.bindings[id]) {
            let references = binding.references.iter();
            let closures =
                references.flat_map(|reference| self.scopes.functions_between(reference.function, binding.function));

            for closure in closures.filter(|closure| !self.is_called_at_once(*closure)) {
                let function = self.scopes.functions[closure].function?;
                // The calls are known only if the function is never used as a value.
                self.scopes.call_exprs(function)?;

                let name = self.scopes.name_of(function)?;
                if !functions.contains(&name) {
                    functions.push(name);
                    pending.push(name);
                }
            }
        }

        Some(functions)
    }

    /// Returns whether a function is passed to a built-in function that calls it immediately and does not keep it.
    fn is_called_at_once(&self, function: FunctionId) -> bool {
        let Some((callee, _)) = self.scopes.call_with(function) else {
            return false;
        };
        let Some(path) = self.scopes.path(callee) else {
            return self.is_built_in_method(callee, CALLBACK_METHODS);
        };
        path.builtin()
            .is_some_and(|name| name.starts_with("lodash.") || name == "Array.from")
    }

    /// Returns whether a call may run a function defined in this file or in another file.
    fn may_run_script(&self, call: &Expr) -> bool {
        let (ExprKind::Call { callee, args, .. } | ExprKind::New { callee, args }) = &call.kind else {
            return false;
        };
        match self.scopes.path(callee) {
            Some(path) => {
                let is_user_code = path.builtin().is_none() && path.library_member().is_none();
                is_user_code || args.iter().any(|arg| self.may_hold_closure(arg, None))
            }
            None if self.is_built_in_method(callee, CALLBACK_METHODS) => {
                // The calls in a callback that is written here are looked at like all others.
                let mut others = args.iter().filter(|arg| arg.function().is_none());
                others.any(|arg| self.types.expr(arg).may_be(Kinds::FUNCTION))
            }
            None => !self.is_built_in_method(callee, SIMPLE_METHODS),
        }
    }

    /// Returns whether a value may be a closure that has captured a variable, or a literal that contains one.
    ///
    /// `None` stands for any variable. Rhai does not look into objects of `js`.
    fn may_hold_closure(&self, value: &Expr, variable: Option<BindingId>) -> bool {
        match &value.kind {
            ExprKind::Array(items) => items.iter().flatten().any(|item| self.may_hold_closure(item, variable)),
            ExprKind::Object(properties) => properties.iter().any(|property| match property {
                Property::Value { value, .. } => self.may_hold_closure(value, variable),
                Property::Spread(_) => false,
            }),
            ExprKind::Function(function) => variable.is_none_or(|id| self.scopes.info(function).free.contains(&id)),
            ExprKind::Assign { value, .. } => self.may_hold_closure(value, variable),
            _ => self.types.expr(value).may_be(Kinds::FUNCTION),
        }
    }

    /// Returns whether a function becomes a `fn`.
    pub(super) fn is_named_function(&self, id: FunctionId) -> bool {
        let name = self.scopes.functions[id]
            .function
            .and_then(|function| self.scopes.name_of(function));
        name.is_some_and(|name| self.plan.functions.contains_key(&name))
    }
}
