//! Assignments.
//!
//! Rhai evaluates the value before the target, assigns only to members of variables, and locks the variable meanwhile.
//! Where the difference could be observed, the assignment becomes a call of `js::set_member`.

use agencysh_js::loader::globals::PERMANENT_NAMES;

use super::Emitter;
use super::calls::needs_list;
use super::conditions::{is_nullish, truth};
use super::operators::operator_function;
use crate::operator::BinaryOp;
use crate::paths::Path;
use crate::rhai::{self, StmtKind, js};
use crate::syntax::{Expr, ExprKind, Mode, Name, Pattern, Span};
use crate::types::{Kinds, arithmetic};

impl<'a> Emitter<'a> {
    /// `target = value;`
    pub(super) fn assign(&mut self, target: &'a Pattern, value: &'a Expr) {
        if self.scopes.repeats_value(target, value) || self.assign_sum(target, value).is_some() {
            return;
        }

        match target {
            Pattern::Target(target) => self.assign_to(target, value),
            _ => self.destructure_expr(target, value, Mode::Assign),
        }
    }

    /// `target = value` as an expression.
    pub(super) fn assignment_value(&mut self, target: &'a Pattern, value: &'a Expr) -> rhai::Expr {
        if let Pattern::Target(target) = target
            && let Some((object, key)) = self.object_and_key(target)
        {
            return js("set_member", [object, key, self.operand(value)]);
        }

        self.block_value(|this| {
            if let Some(id) = this.scopes.variable_of(target) {
                this.assign(target, value);
                return this.variable(id);
            }

            let value = this.value(value);
            let value = this.temporary("value", value);
            this.destructure(target, value.clone(), Mode::Assign);
            value
        })
    }

    /// Assigns an already translated value to a name. An undeclared name is a member of the global object.
    ///
    /// If the assignment has to throw, the value is still evaluated first.
    pub(super) fn assign_name(&mut self, name: &Name, value: rhai::Expr) {
        if let Some(throw) = self.assignment_error(name.span.start) {
            self.push_effect(value);
            return self.push(throw);
        }

        match self.scopes.binding_at(name.span.start) {
            Some(id) => self.push_assign(self.variable(id), value),
            None if PERMANENT_NAMES.contains(&name.text.as_str()) => self.reject_assignment(name.span, value),
            None => self.push_member_assignment(js("globals", []), rhai::Expr::string(&name.text), value),
        }
    }

    /// Assigns an already translated value to a member.
    pub(super) fn assign_member(&mut self, target: &'a Expr, value: rhai::Expr) {
        match self.object_and_key(target) {
            Some((object, key)) => self.push_effect(js("set_member", [object, key, value])),
            None => self.reject_assignment(target.span, value),
        }
    }

    /// Translates `object.key = value;`, with Rhai's own assignment if that behaves like JavaScript's.
    fn assign_to(&mut self, target: &'a Expr, value: &'a Expr) {
        let Some((object, key)) = self.object_and_key(target) else {
            let value = self.value(value);
            return self.reject_assignment(target.span, value);
        };

        if let Some(args) = self.concat_arguments(target, value) {
            let args = self.operands(value, args).after([object, key]);
            return self.push_unit_effect(js("concat_member", args));
        }

        // Rhai would call the setter of every member along the target's path
        let has_accessor = target.link().is_some_and(|(object, _)| self.has_effects(object));
        let can_use_rhai_assignment =
            !has_accessor && !self.target_depends_on(target, value) && !self.assignment_races(target, value);

        // Assignment to a member converts Rhai's arrays and maps, so a plain operand is enough.
        let value = self.operand(value);
        if can_use_rhai_assignment {
            self.push_member_assignment(object, key, value)
        } else {
            self.push_effect(js("set_member", [object, key, value]))
        }
    }

    /// Returns the arguments in `a.list = a.list.concat(…)`, if evaluating them has no side effects.
    fn concat_arguments(&self, target: &Expr, value: &'a Expr) -> Option<&'a [Expr]> {
        let (callee, args) = value.call()?;
        let (list, "concat") = callee.member()? else {
            return None;
        };

        let concatenates_target = target.is_simple() && self.source.of(list.span) == self.source.of(target.span);
        let has_effects = self.has_effects(target) || args.iter().any(|arg| self.has_effects(arg));
        if !concatenates_target || has_effects || needs_list(args) {
            return None;
        }
        Some(args)
    }

    /// Adds `object[key] = value;`, or a call of `js::set_member` if Rhai cannot assign to a member of `object`.
    fn push_member_assignment(&mut self, object: rhai::Expr, key: rhai::Expr, value: rhai::Expr) {
        if object.is_place() {
            return self.push_assign(object.index(key), value);
        }
        self.push_effect(js("set_member", [object, key, value]));
    }

    /// Reports an assignment as unsupported. Its value is kept, so that the script can be completed by hand.
    fn reject_assignment(&mut self, target: Span, value: rhai::Expr) {
        self.reject_change(target);
        self.temporary("new_value", value);
    }

    pub(super) fn reject_change(&mut self, target: Span) {
        let construct = format!("a new value for {}", self.excerpt(target));
        self.push_unsupported(target, &construct, "use a variable or function of your own instead");
    }

    /// Translates the object and the key of a member that is assigned to.
    ///
    /// Returns `None` if the target is no member, or is resolved at translation time, like `Math.floor`.
    pub(super) fn object_and_key(&mut self, target: &'a Expr) -> Option<(rhai::Expr, rhai::Expr)> {
        // The global object checks a change itself.
        let is_global = |(object, _)| self.scopes.path(object) == Some(Path::Global);
        let path = self.scopes.path(target);
        if path.is_some_and(|path| !matches!(path, Path::Missing(_))) && !target.member().is_some_and(is_global) {
            return None;
        }

        match &target.kind {
            ExprKind::Member { object, name, .. } => Some((self.value(object), rhai::Expr::string(name))),
            ExprKind::Index { object, index, .. } => Some((self.value(object), self.operand(index))),
            _ => None,
        }
    }

    /// Returns whether the object and the key of a target must be evaluated before `value`, and in that order.
    fn target_depends_on(&self, target: &Expr, value: &Expr) -> bool {
        match &target.kind {
            ExprKind::Index { object, index, .. } => {
                self.order_matters(object, index)
                    || self.order_matters(object, value)
                    || self.order_matters(index, value)
            }
            _ => target
                .link()
                .is_some_and(|(object, _)| self.order_matters(object, value)),
        }
    }

    /// Translates a target that is both read and assigned to. Its object and key are evaluated once, before `value`.
    ///
    /// The result can be used any number of times, because the parts that cannot are put into temporaries. `None` means
    /// that the target cannot be changed, which the caller has to report.
    pub(super) fn place(&mut self, target: &'a Expr, value: Option<&Expr>) -> Option<rhai::Expr> {
        if let Some(id) = self.scopes.binding_of(target) {
            return Some(self.variable(id));
        }

        let (object, key) = match self.scopes.global_name(target) {
            Some(name) if !PERMANENT_NAMES.contains(&name) => {
                // Reading a name that does not exist throws.
                let read = self.operand(target);
                self.push_effect(read);
                (js("globals", []), rhai::Expr::string(name))
            }
            _ => self.object_and_key(target)?,
        };

        let is_repeatable = target.is_simple()
            && target.link().is_none_or(|(object, _)| !self.has_effects(object))
            && value.is_none_or(|value| !self.target_depends_on(target, value));
        let object = if is_repeatable && object.is_place() {
            object
        } else {
            self.temporary("target", object)
        };
        let key = if is_repeatable || matches!(key, rhai::Expr::Str(_)) {
            key
        } else {
            self.temporary("key", key)
        };

        Some(object.index(key))
    }

    /// Translates compound assignments such as `target += value;`. Returns the new value.
    pub(super) fn compound(&mut self, operator: BinaryOp, target: &'a Expr, value: &'a Expr) -> rhai::Expr {
        let Some(place) = self.place(target, Some(value)) else {
            let value = self.value(value);
            self.reject_assignment(target.span, value);
            return rhai::Expr::Unit;
        };

        let Some(function) = operator_function(operator) else {
            self.logical_assignment(operator, target, &place, value);
            return place;
        };
        let target_type = self.types.expr(target);
        let value_type = self.types.expr(value);

        self.check_assignable(target);

        let old = self.old_value(target, &place, value);
        if operator == BinaryOp::Add && self.needs_append(target, value) {
            let value = self.operand(value);
            self.push_append(place.clone(), old, value);
            return place;
        }

        // Rhai's `+=` reads the target after the value
        let value_may_change_target = self
            .scopes
            .binding_of(target)
            .is_none_or(|id| self.is_changed_by(id, value.span));
        let appends_to_string = operator == BinaryOp::Add && target_type.is(Kinds::STRING);
        let yields_integer = arithmetic(operator, target_type, value_type).is(Kinds::INT);
        if let Some(operator) = rhai_compound(operator)
            && !value_may_change_target
            && (appends_to_string || yields_integer)
        {
            let value = if appends_to_string {
                self.text(value)
            } else {
                self.operand(value)
            };
            self.push(StmtKind::Assign {
                target: place.clone(),
                operator,
                value,
            });
            return place;
        }

        let value = js(function, [old, self.operand(value)]);
        self.store(target, place, value)
    }

    /// Translates `??=`, `||=` and `&&=`, which evaluate the value only if they assign it.
    fn logical_assignment(&mut self, operator: BinaryOp, target: &'a Expr, place: &rhai::Expr, value: &'a Expr) {
        let target_type = self.types.expr(target);
        let test = match operator {
            BinaryOp::Coalesce => is_nullish(place.clone(), target_type),
            BinaryOp::Or => truth(place.clone(), target_type).negated(),
            _ => truth(place.clone(), target_type),
        };
        let value = self.value(value);
        self.push_if(test, |this| {
            this.check_assignable(target);
            this.push_assign(place.clone(), value);
        });
    }

    /// Adds a `throw` if the target is a variable that cannot be assigned to.
    pub(super) fn check_assignable(&mut self, target: &Expr) {
        if target.name().is_some()
            && let Some(throw) = self.assignment_error(target.span.start)
        {
            self.push(throw);
        }
    }

    /// `target++;` and `target--;`
    pub(super) fn count(&mut self, target: &'a Expr, by: i8) {
        match self.place(target, None) {
            // A statement has no use for the new value.
            Some(place) => drop(self.step(target, place.clone(), place, by)),
            None => self.reject_change(target.span),
        }
    }

    /// `++target` and `target++` as expressions.
    pub(super) fn count_value(&mut self, target: &'a Expr, by: i8, is_prefix: bool) -> rhai::Expr {
        self.block_value(|this| {
            let Some(place) = this.place(target, None) else {
                this.reject_change(target.span);
                return rhai::Expr::Unit;
            };
            if is_prefix {
                return this.step(target, place.clone(), place, by);
            }

            if this.types.expr(target).is(Kinds::INT) {
                // For an integer, compute the old value from the new one instead of saving it in a temporary.
                let undo = if by > 0 { "-" } else { "+" };
                return this
                    .step(target, place.clone(), place, by)
                    .binary(undo, rhai::Expr::integer(1));
            }

            let before = this.temporary("before", js("number", [place.clone()]));
            this.step(target, place, before.clone(), by);
            before
        })
    }

    /// Assigns `old` plus or minus one to the target. Returns the new value.
    fn step(&mut self, target: &Expr, place: rhai::Expr, old: rhai::Expr, by: i8) -> rhai::Expr {
        self.check_assignable(target);
        if self.types.expr(target).is(Kinds::INT) {
            self.push(StmtKind::Assign {
                target: place.clone(),
                operator: if by > 0 { "+=" } else { "-=" },
                value: rhai::Expr::integer(1),
            });
            return place;
        }

        let new = if by > 0 {
            js("increment", [old])
        } else {
            js("sub", [old, rhai::Expr::integer(1)])
        };
        self.store(target, place, new)
    }

    /// Assigns a value, and returns an expression that yields this value without calling a getter.
    fn store(&mut self, target: &Expr, place: rhai::Expr, value: rhai::Expr) -> rhai::Expr {
        if !self.is_accessor(target) {
            self.push_assign(place.clone(), value);
            return place;
        }

        let value = self.temporary("value", value);
        self.push_assign(place, value.clone());
        value
    }
}

/// Returns Rhai's compound assignment operator, if it has the same meaning for integers as JavaScript's.
fn rhai_compound(operator: BinaryOp) -> Option<&'static str> {
    match operator {
        BinaryOp::Add => Some("+="),
        BinaryOp::Sub => Some("-="),
        _ => None,
    }
}
