//! Assignments that may extend a string again and again. `text = js::add(text, line)` would copy it each time.
//!
//! To keep a loop of such assignments linear, they become `text += js::appended(text, line)` for a variable, and
//! `js::append_member` for a member. These forms are harder to read, so they are used only where the statement may run
//! many times on a string.

use super::Emitter;
use super::jumps::FrameKind;
use crate::operator::BinaryOp;
use crate::rhai::{self, Link, StmtKind, js};
use crate::scopes::{BindingId, Parent};
use crate::syntax::{Expr, ExprKind, Part, Pattern};
use crate::types::Kinds;

impl<'a> Emitter<'a> {
    /// Returns whether `target += value` needs [`Self::push_append`] to take linear time.
    pub(super) fn needs_append(&self, target: &Expr, value: &Expr) -> bool {
        // Rhai's `+=` extends the string in a variable in place, unless the library `js` has indexed that string.
        let is_in_place = self.scopes.binding_of(target).is_some_and(|id| {
            self.types.expr(target).is(Kinds::STRING)
                && self.is_variable(id)
                && !self.is_changed_by(id, value.span)
                && !self.has_member_reads(id)
        });
        !is_in_place && self.may_grow(target, value)
    }

    fn has_member_reads(&self, id: BindingId) -> bool {
        let search = || self.scopes.bindings[id].uses().any(|name| self.starts_link(name));
        *self.uses[id].has_member_reads.get_or_init(search)
    }

    /// Returns whether an expression is the `a` of `a.b`, `a[b]` or `a(b)`.
    pub(super) fn starts_link(&self, expr: &Expr) -> bool {
        matches!(
            self.scopes.parent(expr),
            Parent::Expr(user) if user.link().is_some_and(|(object, _)| std::ptr::eq(object, expr))
        )
    }

    /// Returns whether the current statement may append to the same string many times.
    ///
    /// A statement counts as repeated in any loop, and in a function if the string outlives the call.
    fn may_grow(&self, target: &Expr, suffix: &Expr) -> bool {
        // In a session, the object may be a map of Rhai, which only Rhai's own assignment can change.
        if self.scopes.session.is_some() && target.link().is_some() {
            return false;
        }

        let frames = &self.at.frames;
        let is_local = self
            .scopes
            .binding_of(target)
            .is_some_and(|id| self.is_variable(id) && !self.is_captured(id));
        let is_repeated = frames.iter().any(|frame| match frame.kind {
            FrameKind::Function { .. } => !is_local,
            FrameKind::Loop(_) | FrameKind::Callback => true,
            _ => false,
        });

        // `total += 1` is a counter, whatever is known about its type.
        let may_be_text = self.types.expr(target).may_be(Kinds::STRING) && !matches!(suffix.kind, ExprKind::Number(_));
        is_repeated && may_be_text && !self.is_accessor(target)
    }

    /// Translates `target = target + …` and its form with a template string. Returns `None` for other assignments.
    ///
    /// The parts are added from left to right, as in JavaScript. Only the last addition assigns to the target.
    pub(super) fn assign_sum(&mut self, target: &'a Pattern, sum: &'a Expr) -> Option<()> {
        // `a + b + c` is `(a + b) + c`, so this ends with `a` in `first`, and the other summands in reverse order.
        let mut first = sum;
        let mut summands = Vec::new();
        while let ExprKind::Binary(BinaryOp::Add, left, right) = &first.kind {
            summands.push(&**right);
            first = left;
        }
        let (read, parts) = template_start(first).unwrap_or((first, &[]));

        let has_suffix = !parts.is_empty() || !summands.is_empty();
        if !has_suffix || !self.reads_target(read, target) || !self.may_grow(read, summands.first().unwrap_or(&sum)) {
            return None;
        }

        let place = self.place(read, Some(sum))?;
        self.check_assignable(read);
        let old = if std::ptr::eq(read, first) {
            self.old_value(read, &place, sum)
        } else {
            // The target begins a template, which converts it to a string.
            js("text", [place.clone()])
        };

        let mut suffixes = Vec::new();
        for part in parts {
            match part {
                Part::Str(text) => suffixes.push(rhai::Expr::string(text)),
                Part::Value(value) => suffixes.push(self.text(value)),
            }
        }
        suffixes.extend(summands.into_iter().rev().map(|summand| self.operand(summand)));

        let last = suffixes.pop()?;
        let old = suffixes
            .into_iter()
            .fold(old, |old, suffix| js("appended", [old, suffix]));
        self.push_append(place, old, last);
        Some(())
    }

    /// Returns whether `read` is the variable or member that is assigned to. Members are compared by their source text.
    fn reads_target(&self, read: &Expr, target: &'a Pattern) -> bool {
        if let Pattern::Target(target) = target {
            let is_same = self.source.of(read.span) == self.source.of(target.span);
            return is_same && target.is_simple() && !self.has_effects(target);
        }
        self.scopes
            .variable_of(target)
            .is_some_and(|id| self.scopes.binding_of(read) == Some(id))
    }

    /// Reads a target before `value` is evaluated. Rhai would read a variable after the other arguments of a call.
    pub(super) fn old_value(&self, target: &Expr, place: &rhai::Expr, value: &Expr) -> rhai::Expr {
        match self.scopes.binding_of(target) {
            Some(id) if self.is_variable(id) && self.is_changed_by(id, value.span) => js("handle", [place.clone()]),
            _ => place.clone(),
        }
    }

    /// `place = old + value;`
    pub(super) fn push_append(&mut self, place: rhai::Expr, old: rhai::Expr, value: rhai::Expr) {
        let (object, key) = match place {
            rhai::Expr::Link {
                object,
                link: Link::Member(name),
                ..
            } => (*object, rhai::Expr::Str(name)),
            rhai::Expr::Link {
                object,
                link: Link::Index(key),
                ..
            } => (*object, *key),
            target => {
                let value = js("appended", [old, value]);
                return self.push(StmtKind::Assign {
                    target,
                    operator: "+=",
                    value,
                });
            }
        };
        self.push_unit_effect(js("append_member", [object, key, old, value]));
    }
}

/// Splits a template string that begins with a value into that value and the remaining parts.
fn template_start(expr: &Expr) -> Option<(&Expr, &[Part])> {
    let ExprKind::Template(parts) = &expr.kind else {
        return None;
    };
    match parts.as_slice() {
        [Part::Value(first), rest @ ..] => Some((first, rest)),
        [Part::Str(text), Part::Value(first), rest @ ..] if text.is_empty() => Some((first, rest)),
        _ => None,
    }
}
