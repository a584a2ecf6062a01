//! Conditions and comparisons.

use super::Emitter;
use crate::rhai::{self, js};
use crate::syntax::{Expr, ExprKind};
use crate::types::{ARRAY, BOOL, FLOAT, FUNCTION, INT, NULL, NUMBER, OBJECT, OTHER, STRING, Type, UNDEFINED};

impl<'a> Emitter<'a> {
    /// An expression as a boolean: JavaScript's truthiness.
    pub(super) fn condition(&mut self, expr: &'a Expr) -> rhai::Expr {
        match &expr.kind {
            ExprKind::Unary("!", value) => self.condition(value).negated(),
            ExprKind::Binary(operator @ ("&&" | "||"), left, right) => {
                let (first, second) = (self.condition(left), self.condition(right));
                self.infix((left, first), operator, (right, second))
            }
            ExprKind::Binary("===", left, right) => self.equality(left, right, true),
            ExprKind::Binary("!==", left, right) => self.equality(left, right, true).negated(),
            ExprKind::Binary("==", left, right) => self.equality(left, right, false),
            ExprKind::Binary("!=", left, right) => self.equality(left, right, false).negated(),
            ExprKind::Binary(operator @ ("<" | ">" | "<=" | ">="), left, right) => {
                self.comparison(operator, left, right)
            }
            ExprKind::Binary("in", key, object) => self
                .has_global(object, key)
                .unwrap_or_else(|| self.operator_call("in_object", key, object)),
            ExprKind::Binary("instanceof", value, class) => {
                js("instance_of", [self.operand(value), self.class_value(class)])
            }
            _ => truth(self.operand(expr), self.types.expr(expr)),
        }
    }

    fn equality(&mut self, left: &'a Expr, right: &'a Expr, is_strict: bool) -> rhai::Expr {
        let types = (self.types.expr(left), self.types.expr(right));
        let converts = !is_strict
            && ![BOOL, NUMBER, STRING]
                .into_iter()
                .any(|kind| types.0.or(types.1).is(kind));
        if !converts {
            let (first, second) = (self.value(left), self.value(right));
            return self.strict_equality((left, first), (right, second));
        }

        match (&left.kind, &right.kind) {
            (_, ExprKind::Null | ExprKind::Undefined) => is_nullish(self.value(left), types.0),
            (ExprKind::Null | ExprKind::Undefined, _) => is_nullish(self.value(right), types.1),
            _ => self.operator_call("same", left, right),
        }
    }

    /// `left === right`
    pub(super) fn strict_equality(&self, left: (&Expr, rhai::Expr), right: (&Expr, rhai::Expr)) -> rhai::Expr {
        // Rhai's `==` has a tolerance for floats, is wrong for NaN and infinity, and throws for two functions
        let types = (self.types.expr(left.0), self.types.expr(right.0));
        let may_both_be = |kinds: u16| types.0.may_be(kinds) && types.1.may_be(kinds);
        let differs = may_both_be(FUNCTION) || may_both_be(NUMBER) && (types.0.may_be(FLOAT) || types.1.may_be(FLOAT));
        if differs {
            js("identical", [left.1, right.1])
        } else {
            self.infix(left, "==", right)
        }
    }

    fn comparison(&mut self, operator: &'static str, left: &'a Expr, right: &'a Expr) -> rhai::Expr {
        // Rhai compares floats with a tolerance, and values of different types are neither less nor greater
        let types = (self.types.expr(left), self.types.expr(right));
        if [INT, STRING]
            .into_iter()
            .any(|kind| types.0.is(kind) && types.1.is(kind))
        {
            let (first, second) = (self.operand(left), self.operand(right));
            return self.infix((left, first), operator, (right, second));
        }

        let function = match operator {
            "<" => "less",
            ">" => "greater",
            "<=" => "at_most",
            _ => "at_least",
        };
        self.operator_call(function, left, right)
    }
}

/// Whether a value of a type is `null` or `undefined`.
pub(super) fn is_nullish(value: rhai::Expr, of: Type) -> rhai::Expr {
    if of.may_be(NULL) {
        js("is_nil", [value])
    } else {
        value.binary("==", rhai::Expr::Unit)
    }
}

/// The truthiness of a value of a type.
pub(super) fn truth(value: rhai::Expr, of: Type) -> rhai::Expr {
    if of.is(BOOL) {
        return value;
    }
    for (kind, falsy) in [(INT, rhai::Expr::integer(0)), (STRING, rhai::Expr::string(""))] {
        if of.is(kind) {
            return value.binary("!=", falsy);
        }
    }

    let objects = ARRAY | OBJECT | FUNCTION | OTHER;
    for (kind, falsy) in [(UNDEFINED, rhai::Expr::Unit), (NULL, rhai::Expr::null())] {
        if of.is(objects | kind) && of.may_be(kind) {
            return value.binary("!=", falsy);
        }
    }
    js("truthy", [value])
}
