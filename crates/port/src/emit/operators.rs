//! Operators. Rhai's own are written for integers, where they mean the same.

use super::Emitter;
use super::conditions::truth;
use crate::rhai::{self, js};
use crate::syntax::{Expr, ExprKind};
use crate::types::{BOOL, INT, NULL, NUMBER, STRING};

impl<'a> Emitter<'a> {
    pub(super) fn unary(&mut self, expr: &'a Expr, operator: &str, value: &'a Expr) -> rhai::Expr {
        match operator {
            "!" => self.condition(expr),
            "-" if matches!(value.kind, ExprKind::Number(_)) || self.types.expr(value).is(INT) => {
                rhai::Expr::Unary("-", Box::new(self.operand(value)))
            }
            "-" => js("negate", [self.operand(value)]),
            "+" => js("number", [self.operand(value)]),
            "~" => js("bit_not", [self.operand(value)]),
            "typeof" => self
                .type_of_path(value)
                .unwrap_or_else(|| js("typeof", [self.operand(value)])),
            "void" => self.block_value(|this| {
                this.effect(value);
                rhai::Expr::Unit
            }),
            _ => match self.object_and_key(value) {
                Some((object, key)) => js("delete", [object, key]),
                None => self.unsupported(expr.span, &self.excerpt(expr.span), "only members can be deleted"),
            },
        }
    }

    pub(super) fn binary(
        &mut self,
        expr: &'a Expr,
        operator: &'static str,
        left: &'a Expr,
        right: &'a Expr,
    ) -> rhai::Expr {
        let of = self.types.expr(expr);
        match (operator, operator_function(operator)) {
            ("&&" | "||", _) => self.logical(expr, operator, left, right),
            ("??", _) => {
                let value = self.value(left);
                let value = if self.types.expr(left).may_be(NULL) {
                    js("defined", [value])
                } else {
                    value
                };
                value.binary("??", self.value(right))
            }
            ("+", _) if of.is(STRING) => self.concatenation(expr),
            ("+" | "-" | "*" | "%" | "**", _) if of.is(INT) => {
                let (first, second) = (self.operand(left), self.operand(right));
                self.infix((left, first), operator, (right, second))
            }
            (_, Some(function)) => self.operator_call(function, left, right),
            (_, None) => self.condition(expr),
        }
    }

    /// `left operator right`, with the line break that the source has between them.
    pub(super) fn infix(
        &self,
        left: (&Expr, rhai::Expr),
        operator: &'static str,
        right: (&Expr, rhai::Expr),
    ) -> rhai::Expr {
        let starts_line = self.source.breaks(left.0.span.end, right.0.span.start);
        rhai::Expr::Binary {
            operator,
            left: Box::new(left.1),
            right: Box::new(right.1),
            starts_line,
        }
    }

    pub(super) fn operator_call(&mut self, function: &str, left: &'a Expr, right: &'a Expr) -> rhai::Expr {
        js(function, [self.operand(left), self.operand(right)])
    }

    /// `a || b` and `a && b` as values.
    fn logical(&mut self, expr: &'a Expr, operator: &str, left: &'a Expr, right: &'a Expr) -> rhai::Expr {
        let of = self.types.expr(left);
        if of.is(BOOL) && self.types.expr(right).is(BOOL) {
            return self.condition(expr);
        }
        if operator == "||" && !of.may_be(BOOL | NUMBER | STRING | NULL) {
            return self.value(left).binary("??", self.value(right));
        }
        // a call evaluates both sides
        if right.is_inert() && self.scopes.global_name(right).is_none() && !self.order_matters(left, right) {
            return self.operator_call(if operator == "||" { "or" } else { "and" }, left, right);
        }

        self.block_value(|this| {
            let value = this.value(left);
            let (test, value) = if of.is(BOOL) {
                (value, rhai::Expr::Bool(operator == "||"))
            } else {
                let is_repeatable = left.is_simple() && !this.has_effects(left);
                let value = if is_repeatable {
                    value
                } else {
                    this.temporary("value", value)
                };
                (truth(value.clone(), of), value)
            };

            let other = this.value(right);
            if operator == "||" {
                rhai::Expr::choice(test, value, other)
            } else {
                rhai::Expr::choice(test, other, value)
            }
        })
    }
}

/// The function of `js` for an operator that calculates.
pub(super) fn operator_function(operator: &str) -> Option<&'static str> {
    Some(match operator {
        "+" => "add",
        "-" => "sub",
        "*" => "mul",
        "/" => "div",
        "%" => "rem",
        "**" => "pow",
        "&" => "bit_and",
        "|" => "bit_or",
        "^" => "bit_xor",
        "<<" => "shift_left",
        ">>" => "shift_right",
        ">>>" => "shift_right_unsigned",
        _ => return None,
    })
}
