//! Decides whether a value can be read earlier, later or less often than JavaScript reads it.
//!
//! Any object may be aliased, so a member is stable only while no member is written and no script code runs. The one
//! exception is the length of an array that is known to have no alias.

use agencysh_js::ITERATOR_KEY;

use super::Emitter;
use super::effects::READING_METHODS;
use crate::operator::BinaryOp;
use crate::scopes::Parent;
use crate::syntax::{Expr, ExprKind, Span, StmtKind};
use crate::types::Kinds;

/// Built-in functions that always return a new array.
const LIST_FUNCTIONS: &[&str] = &[
    "Array.from",
    "Object.entries",
    "Object.keys",
    "Object.values",
    "lodash.filter",
    "lodash.keys",
    "lodash.map",
    "lodash.range",
    "lodash.sortBy",
    "lodash.values",
];

/// Built-in methods that return a new array.
const LIST_METHODS: &[&str] = &["concat", "filter", "map", "slice", "split"];

/// Built-in methods that reorder an array in place and return it.
const REORDERING_METHODS: &[&str] = &["reverse", "sort"];

impl Emitter<'_> {
    /// Returns whether an expression keeps its value while a part of the source runs.
    pub(super) fn is_stable(&self, expr: &Expr, span: Span) -> bool {
        if let Some(id) = self.scopes.binding_of(expr) {
            return !self.is_changed_by(id, span);
        }

        if expr.is_literal() || self.scopes.path(expr).is_some() {
            return true;
        }
        if self.is_accessor(expr) {
            return false;
        }

        match &expr.kind {
            ExprKind::This => true,
            // An undeclared name is a member of the global object.
            ExprKind::Name(name) => {
                let mut uses = self.scopes.globals.get(name).into_iter().flatten();
                !uses.any(|usage| span.contains(usage.at)) && !self.may_change_members(span)
            }
            ExprKind::Binary(BinaryOp::Add | BinaryOp::Sub | BinaryOp::Mul, left, right) => {
                self.is_stable(left, span) && self.is_stable(right, span)
            }
            ExprKind::Member { object, name, .. } if name == "length" => {
                self.is_stable(object, span) && self.keeps_elements(object, span)
            }
            ExprKind::Member { object, .. } => self.is_stable(object, span) && !self.may_change_members(span),
            ExprKind::Index { object, index, .. } => {
                self.is_stable(object, span) && self.is_stable(index, span) && !self.may_change_members(span)
            }
            _ => false,
        }
    }

    /// Returns whether a collection has the same elements while a part of the source runs.
    pub(super) fn keeps_elements(&self, collection: &Expr, span: Span) -> bool {
        self.types.expr(collection).is(Kinds::STRING)
            || self.is_new_list(collection)
            || self.is_unshared_list(collection, span)
            || !self.may_change_members(span)
    }

    /// Returns whether the code in a part of the source may change any object.
    fn may_change_members(&self, span: Span) -> bool {
        self.has_implicit_calls()
            || self.scopes.written_in(span).next().is_some()
            || self
                .scopes
                .calls_in(span)
                .any(|call| !self.only_reports(call) && self.has_effects(call))
    }

    /// Returns whether the file has functions that run without a visible call: accessors, conversions and iterators.
    pub(super) fn has_implicit_calls(&self) -> bool {
        let mut conversions = ["toJSON", "toString", "valueOf", ITERATOR_KEY].into_iter();
        let mut definitions = ["defineProperties", "defineProperty", ITERATOR_KEY].into_iter();
        !self.scopes.accessors.is_empty()
            || self.scopes.has_generators
            || definitions.any(|name| self.scopes.member_names.contains(name))
            || conversions.any(|name| self.scopes.methods.contains(name))
    }

    /// Returns whether a call only prints or compares its arguments.
    fn only_reports(&self, call: &Expr) -> bool {
        let path = call.callee().and_then(|callee| self.scopes.builtin(callee));
        path.is_some_and(|path| match path.strip_prefix("assertions.assert") {
            Some(name) => matches!(name, "Equal" | "NotEqual" | "True" | "False"),
            None => path == "print" || path.starts_with("console."),
        })
    }

    /// Returns whether an expression creates an array to which nothing else refers.
    fn is_new_list(&self, expr: &Expr) -> bool {
        let ExprKind::Call { callee, .. } = &expr.kind else {
            return matches!(expr.kind, ExprKind::Array(_));
        };
        if self.is_built_in_method(callee, REORDERING_METHODS) {
            return callee.member().is_some_and(|(list, _)| self.is_new_list(list));
        }

        if self.is_built_in_method(callee, LIST_METHODS) {
            return true;
        }
        self.scopes
            .builtin(callee)
            .is_some_and(|path| LIST_FUNCTIONS.contains(&path.as_str()))
    }

    /// Returns whether a variable is the only name of its array, and is not used to change it while `span` runs.
    fn is_unshared_list(&self, name: &Expr, span: Span) -> bool {
        let Some(id) = self.scopes.binding_of(name).filter(|id| !self.scopes.is_exported(*id)) else {
            return false;
        };

        let binding = &self.scopes.bindings[id];
        self.scopes.value_of(id).is_some_and(|value| self.is_new_list(value))
            && binding.references.iter().all(|usage| {
                let may_change = usage.function == binding.function && !span.contains(usage.at);
                usage.expr.is_some_and(|list| self.stays_unshared(list, may_change))
            })
    }

    /// Returns whether a use of an array does not pass it on. It must not change it either, unless it `may_change`.
    fn stays_unshared(&self, list: &Expr, may_change: bool) -> bool {
        let member = match self.scopes.parent(list) {
            Parent::Stmt(stmt) => return matches!(stmt.kind, StmtKind::ForEach { .. }),
            Parent::Expr(user) if matches!(user.kind, ExprKind::Member { .. } | ExprKind::Index { .. }) => user,
            _ => return false,
        };
        let Some((_, args)) = self.scopes.call_of(member) else {
            return may_change || !self.scopes.is_written(member);
        };

        if self.is_built_in_method(member, &["push"]) {
            return may_change;
        }

        let is_reading =
            self.is_built_in_method(member, READING_METHODS) || self.is_built_in_method(member, &["forEach"]);
        if !is_reading {
            return false;
        }
        match self.callback_of(member, args) {
            Some(callback) => !self.may_receive_list(callback),
            None => true,
        }
    }

    /// Returns whether a callback may see the array itself, which is passed after the element and the index.
    fn may_receive_list(&self, callback: &Expr) -> bool {
        let Some(function) = callback.function() else {
            return true;
        };
        function.params.len() > 2 || function.rest.is_some() || self.scopes.info(function).uses_arguments
    }
}
