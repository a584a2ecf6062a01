//! Conditions and comparisons.
//!
//! Rhai's conditions must be booleans, and its comparisons do not follow JavaScript's conversions. Rhai's operators are
//! used where the inferred types show that the result is the same, and functions of `js` elsewhere. For example,
//! `if (count)` becomes `count != 0` for an integer, and `js::truthy(count)` for an unknown type.

use super::Emitter;
use crate::operator::{BinaryOp, UnaryOp};
use crate::rhai::{self, Fact, js};
use crate::scopes::PREDICATES;
use crate::syntax::{Expr, ExprKind};
use crate::types::{Kinds, Type};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum EqualityOp {
    /// `===`
    Strict,
    /// `==`
    Loose,
}

impl<'a> Emitter<'a> {
    /// An expression as a boolean: JavaScript's truthiness.
    pub(super) fn condition(&mut self, expr: &'a Expr) -> rhai::Expr {
        match &expr.kind {
            ExprKind::Unary(UnaryOp::Not, value) => self.condition(value).negated(),
            ExprKind::Binary(operator @ (BinaryOp::And | BinaryOp::Or), left, right) => {
                self.infix(left, *operator, right, Self::condition)
            }
            ExprKind::Binary(BinaryOp::StrictEq, left, right) => self.equality(left, right, EqualityOp::Strict),
            ExprKind::Binary(BinaryOp::StrictNe, left, right) => {
                self.equality(left, right, EqualityOp::Strict).negated()
            }
            ExprKind::Binary(BinaryOp::Eq, left, right) => self.equality(left, right, EqualityOp::Loose),
            ExprKind::Binary(BinaryOp::Ne, left, right) => self.equality(left, right, EqualityOp::Loose).negated(),
            ExprKind::Binary(operator @ (BinaryOp::Lt | BinaryOp::Gt | BinaryOp::Le | BinaryOp::Ge), left, right) => {
                self.comparison(*operator, left, right)
            }
            ExprKind::Binary(BinaryOp::In, key, object) => self.operator_call("in_object", key, object),
            // `js::instance_of` would take the string for the name of a built-in class.
            ExprKind::Binary(BinaryOp::Instanceof, _, class) if self.types.expr(class).is(Kinds::STRING) => {
                self.unsupported(expr.span, "instanceof with a string", "name a class")
            }
            ExprKind::Binary(BinaryOp::Instanceof, value, class) => {
                js("instance_of", [self.operand(value), self.class_value(class)])
            }
            ExprKind::Call { callee, .. } if self.is_predicate(callee) && !self.types.expr(expr).is(Kinds::BOOL) => {
                js("truthy", [self.operand(expr)]).with_fact(Fact::BuiltInPredicate)
            }
            _ => truth(self.operand(expr), self.types.expr(expr)),
        }
    }

    /// Returns whether a method is named like one of JavaScript's predicates, and like no method of the file.
    fn is_predicate(&self, callee: &Expr) -> bool {
        callee
            .member()
            .is_some_and(|(_, name)| PREDICATES.contains(&name) && !self.scopes.methods.contains(name))
    }

    /// Translates `left === right` or `left == right`. The latter matches both `null` and `undefined` if one side is
    /// either.
    fn equality(&mut self, left: &'a Expr, right: &'a Expr, equality: EqualityOp) -> rhai::Expr {
        let left_type = self.types.expr(left);
        let right_type = self.types.expr(right);

        // `==` converts nothing between two values of the same primitive type
        let either = left_type.or(right_type);
        let is_same_type = [Kinds::BOOL, Kinds::NUMBER, Kinds::STRING]
            .into_iter()
            .any(|kind| either.is(kind));
        if equality == EqualityOp::Strict || is_same_type {
            let left_value = self.value(left);
            return self.strict_equality(left, left_value, right);
        }

        match (&left.kind, &right.kind) {
            (_, ExprKind::Null | ExprKind::Undefined) => is_nullish(self.value(left), left_type),
            (ExprKind::Null | ExprKind::Undefined, _) => is_nullish(self.value(right), right_type),
            _ => self.operator_call("same", left, right),
        }
    }

    /// `left === right`
    pub(super) fn strict_equality(&mut self, left: &Expr, left_value: rhai::Expr, right: &'a Expr) -> rhai::Expr {
        // Rhai's `==` has a tolerance for floats, and throws for two functions
        let left_type = self.types.expr(left);
        let right_type = self.types.expr(right);
        let may_be_functions = left_type.may_be(Kinds::FUNCTION) && right_type.may_be(Kinds::FUNCTION);
        let may_be_numbers = left_type.may_be(Kinds::NUMBER) && right_type.may_be(Kinds::NUMBER);
        let may_have_float = left_type.may_be(Kinds::FLOAT) || right_type.may_be(Kinds::FLOAT);

        if may_be_functions || (may_be_numbers && may_have_float) {
            js("identical", [left_value, self.value(right)])
        } else {
            left_value.binary("==", self.value(right))
        }
    }

    /// Translates `<`, `>`, `<=` or `>=`.
    fn comparison(&mut self, operator: BinaryOp, left: &'a Expr, right: &'a Expr) -> rhai::Expr {
        // Rhai compares floats with a tolerance, and values of different types are neither less nor greater
        let left_type = self.types.expr(left);
        let right_type = self.types.expr(right);
        if [Kinds::INT, Kinds::STRING]
            .into_iter()
            .any(|kind| left_type.is(kind) && right_type.is(kind))
        {
            return self.infix(left, operator, right, Self::operand);
        }

        let function = match operator {
            BinaryOp::Lt => "less",
            BinaryOp::Gt => "greater",
            BinaryOp::Le => "at_most",
            _ => "at_least",
        };
        self.operator_call(function, left, right)
    }
}

/// Builds the test for `null` or `undefined`, given the inferred type of the value.
pub(super) fn is_nullish(value: rhai::Expr, value_type: Type) -> rhai::Expr {
    if value_type.may_be(Kinds::NULL) {
        js("is_nil", [value])
    } else {
        value.binary("==", rhai::Expr::Unit)
    }
}

/// Builds the test for truthiness, given the inferred type of the value.
pub(super) fn truth(value: rhai::Expr, value_type: Type) -> rhai::Expr {
    if value_type.is(Kinds::BOOL) {
        return value;
    }
    if value_type.is(Kinds::INT) {
        return value.binary("!=", rhai::Expr::integer(0));
    }
    if value_type.is(Kinds::STRING) {
        return value.binary("!=", rhai::Expr::string(""));
    }

    // Objects are always truthy, so only the missing value needs a test.
    let objects = Kinds::ARRAY | Kinds::OBJECT | Kinds::FUNCTION | Kinds::OTHER;
    if value_type.is(objects | Kinds::UNDEFINED) && value_type.may_be(Kinds::UNDEFINED) {
        return value.binary("!=", rhai::Expr::Unit);
    }
    if value_type.is(objects | Kinds::NULL) && value_type.may_be(Kinds::NULL) {
        return value.binary("!=", rhai::Expr::null());
    }
    js("truthy", [value])
}
