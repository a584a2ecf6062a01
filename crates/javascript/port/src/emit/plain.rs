//! Decides which array and object literals become Rhai's arrays and maps.
//!
//! Rhai copies these, and their methods differ from JavaScript's. So a literal stays plain only if it is used on the
//! spot, or through one local variable, in the few ways that are the same in both languages.

use super::Emitter;
use crate::scopes::{BindingId, Parent};
use crate::syntax::{Expr, ExprKind, Key, Property, Span, StmtKind};
use crate::types::{Kinds, Type};

/// A use that Rhai's arrays or maps support.
enum PlainUse<'a> {
    Read,
    /// A loop. Rhai iterates over a copy.
    Loop(Span),
    Push(&'a Expr),
    /// `join`. Rhai formats floats and missing values differently.
    Join,
    /// A search for an element. Rhai compares floats with a tolerance, and cannot compare functions.
    Search,
}

impl<'a> Emitter<'a> {
    /// Returns whether an array or object literal can become a Rhai array or map.
    pub(super) fn is_plain(&self, literal: &'a Expr) -> bool {
        let Some(values) = flat_values(literal) else {
            return false;
        };

        let references = match self.only_variable(literal) {
            Some(id) => self.scopes.bindings[id]
                .references
                .iter()
                .map(|reference| reference.expr)
                .collect(),
            None => vec![Some(literal)],
        };
        let uses = references.into_iter().map(|expr| self.plain_use(expr?, literal));
        let Some(uses) = uses.collect::<Option<Vec<_>>>() else {
            return false;
        };

        // Whether `join` and a search are safe depends on all elements, including those that are pushed later.
        let pushed = uses.iter().filter_map(|usage| match usage {
            PlainUse::Push(value) => Some(*value),
            _ => None,
        });
        let elements = values.into_iter().chain(pushed.clone());
        let elements: Type = elements.map(|value| self.types.expr(value)).collect();

        uses.iter().all(|usage| match usage {
            PlainUse::Read | PlainUse::Push(_) => true,
            PlainUse::Loop(span) => !pushed.clone().any(|value| span.contains(value.span.start)),
            PlainUse::Join => elements.is_plain_text(),
            PlainUse::Search => elements.is(Kinds::STRING),
        })
    }

    /// Returns whether an expression becomes a Rhai array, or is a variable that holds one.
    pub(super) fn is_plain_list(&self, expr: &'a Expr) -> bool {
        let literal = self
            .scopes
            .binding_of(expr)
            .and_then(|id| self.scopes.value_of(id))
            .unwrap_or(expr);
        matches!(literal.kind, ExprKind::Array(_)) && self.is_plain(literal)
    }

    /// The variable that a literal initializes, if the variable is never reassigned and only one function sees it.
    fn only_variable(&self, literal: &Expr) -> Option<BindingId> {
        let id = self.scopes.initialized_by(literal)?;
        let is_local = !self.plan.is_global(id) && !self.is_captured(id);
        if !is_local || !self.scopes.bindings[id].is_constant() {
            return None;
        }
        Some(id)
    }

    /// Classifies what the surrounding code does with `expr`, which is `literal` or a use of its variable. Returns
    /// `None` if that needs a JavaScript array or object.
    fn plain_use(&self, expr: &'a Expr, literal: &Expr) -> Option<PlainUse<'a>> {
        let is_list = matches!(literal.kind, ExprKind::Array(_));
        let user = match self.scopes.parent(expr) {
            Parent::Stmt(stmt) if is_list && matches!(stmt.kind, StmtKind::ForEach { of: true, .. }) => {
                return Some(PlainUse::Loop(stmt.span));
            }
            Parent::Expr(user) => user,
            _ => return None,
        };

        match (&user.kind, self.scopes.call_of(user)) {
            (ExprKind::Spread(_), _) if is_list => Some(PlainUse::Read),
            (ExprKind::Member { optional: true, .. }, _) => None,
            (ExprKind::Member { name, .. }, Some((call, args))) if is_list => self.plain_method_use(call, name, args),
            (ExprKind::Member { name, .. }, None) if has_member(literal, name) && !self.scopes.is_written(user) => {
                Some(PlainUse::Read)
            }
            (ExprKind::Call { .. }, _) if is_list && self.loop_of(user).is_some() => Some(PlainUse::Loop(user.span)),
            (ExprKind::Call { callee, .. }, _) if is_list => match self.scopes.builtin(callee)?.as_str() {
                "print" | "JSON.stringify" | "assertions.assertEqual" => Some(PlainUse::Read),
                _ => None,
            },
            _ => None,
        }
    }

    /// Like `plain_use`, for a call of the array's method `name`.
    fn plain_method_use(&self, call: &'a Expr, name: &str, args: &'a [Expr]) -> Option<PlainUse<'a>> {
        if args.iter().any(Expr::is_spread) {
            return None;
        }
        let allows_effects = matches!(name, "forEach" | "push");
        if !allows_effects && args.iter().any(|arg| self.has_effects(arg)) {
            return None;
        }

        match (name, args) {
            ("forEach", _) if self.loop_of(call).is_some() => Some(PlainUse::Loop(call.span)),
            // Rhai's `push` does not return the length
            ("push", [value]) if self.is_statement(call) => Some(PlainUse::Push(value)),
            ("join", []) => Some(PlainUse::Join),
            ("join", [separator]) if self.types.expr(separator).is(Kinds::STRING) => Some(PlainUse::Join),
            ("includes" | "indexOf", [value]) if self.types.expr(value).is(Kinds::STRING) => Some(PlainUse::Search),
            _ => None,
        }
    }
}

/// Returns the elements or members of a literal, or `None` if one of them requires a `js` object as its container.
fn flat_values(literal: &Expr) -> Option<Vec<&Expr>> {
    let values: Option<Vec<&Expr>> = match &literal.kind {
        ExprKind::Array(items) => items.iter().map(Option::as_ref).collect(),
        _ => Some(literal.fields()?.into_iter().map(|(_, value)| value).collect()),
    };

    values.filter(|values| !values.iter().any(|value| is_nested(value)))
}

/// Returns whether a literal has an own member. Any other is inherited or `undefined`, and a Rhai map has neither.
fn has_member(literal: &Expr, name: &str) -> bool {
    let is_member =
        |property: &Property| matches!(property, Property::Value { key: Key::Name(key), .. } if key == name);
    match &literal.kind {
        ExprKind::Object(properties) => name != "length" && properties.iter().any(is_member),
        _ => name == "length",
    }
}

fn is_nested(value: &Expr) -> bool {
    matches!(
        value.kind,
        ExprKind::Array(_) | ExprKind::Object(_) | ExprKind::Spread(_)
    )
}
