//! Side effects of expressions, which decide whether the translation may change the order of evaluation.

use super::Emitter;
use super::captures::CALLBACK_METHODS;
use crate::operator::UnaryOp;
use crate::scopes::{BindingId, NameUse};
use crate::syntax::{Body, Expr, ExprKind, Key, Part, Property};
use crate::types::Kinds;

/// Built-in methods that change nothing, unless their callback does.
pub(super) const READING_METHODS: &[&str] = &[
    "at",
    "charAt",
    "charCodeAt",
    "concat",
    "endsWith",
    "entries",
    "every",
    "filter",
    "find",
    "findIndex",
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
    "map",
    "match",
    "padEnd",
    "padStart",
    "reduce",
    "repeat",
    "replace",
    "slice",
    "some",
    "split",
    "startsWith",
    "substr",
    "substring",
    "toFixed",
    "toLowerCase",
    "toString",
    "toUpperCase",
    "trim",
    "values",
];

/// Name prefixes of the built-in functions that have no side effects.
const READING_FUNCTIONS: &[&str] = &[
    "Array",
    "Boolean",
    "Error",
    "JSON.",
    "Math.",
    "Number",
    "Object.entries",
    "Object.keys",
    "Object.values",
    "String",
    "lodash.is",
    "lodash.size",
    "parse",
];

impl<'a> Emitter<'a> {
    /// Returns whether an expression may have side effects.
    ///
    /// Any construct that is not known to be harmless counts as having them. A wrong `true` only makes the translation
    /// longer.
    pub(super) fn has_effects(&self, expr: &Expr) -> bool {
        if expr.is_inert() || self.scopes.path(expr).is_some() {
            return false;
        }
        if self.is_accessor(expr) {
            return true;
        }

        match &expr.kind {
            ExprKind::This => false,
            ExprKind::Member { object, .. } => self.has_effects(object),
            ExprKind::Index {
                object: left,
                index: right,
                ..
            }
            | ExprKind::Binary(_, left, right) => self.has_effects(left) || self.has_effects(right),
            ExprKind::Unary(operator, value) => *operator == UnaryOp::Delete || self.has_effects(value),
            ExprKind::Spread(value) => self.has_effects(value),
            ExprKind::Conditional(test, then, otherwise) => {
                self.has_effects(test) || self.has_effects(then) || self.has_effects(otherwise)
            }
            ExprKind::Template(parts) => parts
                .iter()
                .any(|part| matches!(part, Part::Value(value) if self.has_effects(value))),
            ExprKind::Array(items) => items.iter().flatten().any(|item| self.has_effects(item)),
            ExprKind::Object(properties) => properties.iter().any(|property| self.property_has_effects(property)),
            ExprKind::Call { callee, args, .. } => self.call_has_effects(callee, args),
            _ => true,
        }
    }

    pub(super) fn property_has_effects(&self, property: &Property) -> bool {
        match property {
            Property::Value {
                key: Key::Computed(key),
                value,
                ..
            } => self.has_effects(key) || self.has_effects(value),
            Property::Value { value, .. } | Property::Spread(value) => self.has_effects(value),
        }
    }

    /// A call is free of effects only if it is of a reading built-in, and neither its arguments nor its callback have
    /// any.
    fn call_has_effects(&self, callee: &Expr, args: &[Expr]) -> bool {
        let is_reading = match self.scopes.builtin(callee) {
            Some(path) => READING_FUNCTIONS.iter().any(|start| path.starts_with(start)),
            None => self.is_built_in_method(callee, READING_METHODS) && !self.has_effects(callee),
        };
        !is_reading
            || args.iter().any(|arg| self.has_effects(arg))
            || self
                .callback_of(callee, args)
                .is_some_and(|callback| self.calls_back_with_effects(callback))
    }

    /// The argument that a built-in function or method calls, if that argument is a function.
    pub(super) fn callback_of<'e>(&self, callee: &Expr, args: &'e [Expr]) -> Option<&'e Expr> {
        let is_second = matches!(
            self.scopes.builtin(callee).as_deref(),
            Some("Array.from" | "JSON.parse" | "JSON.stringify")
        );
        if is_second || self.is_built_in_method(callee, &["replace", "replaceAll"]) {
            return args.get(1);
        }
        if self.is_built_in_method(callee, CALLBACK_METHODS) {
            return args.first();
        }
        None
    }

    /// Returns whether the file defines a getter or setter with this member's name.
    pub(super) fn is_accessor(&self, member: &Expr) -> bool {
        member
            .member()
            .is_some_and(|(_, name)| self.scopes.accessors.contains(name))
    }

    /// Returns whether calling `argument` may have side effects. Only the body of `x => expression` is inspected.
    fn calls_back_with_effects(&self, argument: &Expr) -> bool {
        match argument.function().map(|function| &function.body) {
            Some(Body::Expr(result)) => self.has_effects(result),
            _ => self.types.expr(argument).may_be(Kinds::FUNCTION),
        }
    }

    /// Returns whether a callee is one of the listed methods, and the file defines no method of that name.
    pub(super) fn is_built_in_method(&self, callee: &Expr, names: &[&str]) -> bool {
        callee
            .member()
            .is_some_and(|(object, name)| names.contains(&name) && self.types.has_built_in(object, name))
            && self.scopes.path(callee).is_none()
    }

    /// Returns whether an expression has the same value whenever it is evaluated.
    pub(super) fn is_fixed(&self, expr: &Expr) -> bool {
        match &expr.kind {
            ExprKind::This | ExprKind::Function(_) | ExprKind::Regex { .. } => true,
            ExprKind::Unary(UnaryOp::Minus, value) => value.is_literal(),
            ExprKind::Array(items) => items.iter().flatten().all(|item| self.is_fixed(item)),
            ExprKind::Object(properties) => properties.iter().all(
                |property| matches!(property, Property::Value { key: Key::Name(_), value, .. } if self.is_fixed(value)),
            ),
            _ => expr.is_literal() || self.is_constant_name(expr) || self.scopes.path(expr).is_some(),
        }
    }

    pub(super) fn is_constant_name(&self, expr: &Expr) -> bool {
        self.scopes
            .binding_of(expr)
            .is_some_and(|id| self.scopes.bindings[id].is_constant())
    }

    /// Returns whether evaluating `second` before `first` could change the behavior.
    pub(super) fn order_matters(&self, first: &Expr, second: &Expr) -> bool {
        self.is_affected_by(first, second) || self.is_affected_by(second, first)
    }

    /// Returns whether the value of `read` may depend on whether `code` has been evaluated.
    fn is_affected_by(&self, read: &Expr, code: &Expr) -> bool {
        match self.scopes.binding_of(read) {
            Some(id) => self.is_changed_by(id, code.span),
            None if self.is_fixed(read) => false,
            None => self.has_effects(code) && !self.is_stable(read, code.span),
        }
    }

    /// The places that assign to a variable, except its declaration.
    pub(super) fn writes(&self, id: BindingId) -> impl Iterator<Item = &NameUse<'a>> {
        let references = self.scopes.bindings[id].references.iter();
        references.filter(|reference| reference.expr.is_none_or(|expr| self.scopes.is_written(expr)))
    }
}
