//! Operators. For integers, Rhai's own operators are used wherever they mean the same as JavaScript's.

use super::Emitter;
use super::conditions::truth;
use crate::operator::{BinaryOp, UnaryOp};
use crate::rhai::{self, js};
use crate::syntax::{Expr, ExprKind};
use crate::types::Kinds;

impl<'a> Emitter<'a> {
    pub(super) fn unary(&mut self, expr: &'a Expr, operator: UnaryOp, value: &'a Expr) -> rhai::Expr {
        match operator {
            UnaryOp::Not => self.condition(expr),
            UnaryOp::Minus if matches!(value.kind, ExprKind::Number(_)) || self.types.expr(value).is(Kinds::INT) => {
                rhai::Expr::Unary("-", Box::new(self.operand(value)))
            }
            UnaryOp::Minus => js("negate", [self.operand(value)]),
            UnaryOp::Plus => js("number", [self.operand(value)]),
            UnaryOp::BitNot => js("bit_not", [self.operand(value)]),
            UnaryOp::Typeof => js("typeof", [self.operand(value)]),
            UnaryOp::Void => self.block_value(|this| {
                this.effect(value);
                rhai::Expr::Unit
            }),
            UnaryOp::Delete => match self.object_and_key(value) {
                Some((object, key)) => js("delete", [object, key]),
                None => self.unsupported(expr.span, &self.excerpt(expr.span), "only members can be deleted"),
            },
        }
    }

    /// Translates `expr`, which is `left operator right`. The inferred types decide between Rhai's operator and a `js`
    /// function that applies JavaScript's conversions.
    pub(super) fn binary(&mut self, expr: &'a Expr, operator: BinaryOp, left: &'a Expr, right: &'a Expr) -> rhai::Expr {
        let result_type = self.types.expr(expr);
        match (operator, operator_function(operator)) {
            (BinaryOp::And | BinaryOp::Or, _) => self.logical(expr, operator, left, right),
            (BinaryOp::Coalesce, _) => {
                let value = self.value(left);
                // Rhai's `??` replaces only `()`, so `null` has to become that first.
                let value = if self.types.expr(left).may_be(Kinds::NULL) {
                    js("defined", [value])
                } else {
                    value
                };
                value.binary("??", self.value(right))
            }
            (BinaryOp::Add, _) if result_type.is(Kinds::STRING) => self.concatenation(expr),
            (BinaryOp::Add | BinaryOp::Sub | BinaryOp::Mul | BinaryOp::Rem | BinaryOp::Pow, _)
                if result_type.is(Kinds::INT) =>
            {
                self.infix(left, operator, right, Self::operand)
            }
            (_, Some(function)) => self.operator_call(function, left, right),
            // Only the relations are left, such as `<` and `instanceof`.
            (_, None) => self.condition(expr),
        }
    }

    /// Emits `left operator right`, using the Rhai operator with the same symbol. Keeps a line break if the source has
    /// one between the operands.
    pub(super) fn infix(
        &mut self,
        left: &'a Expr,
        operator: BinaryOp,
        right: &'a Expr,
        translate: fn(&mut Self, &'a Expr) -> rhai::Expr,
    ) -> rhai::Expr {
        rhai::Expr::Binary {
            operator: operator.symbol(),
            left: Box::new(translate(self, left)),
            right: Box::new(translate(self, right)),
            starts_line: self.source.breaks(left.span.end, right.span.start),
        }
    }

    pub(super) fn operator_call(&mut self, function: &str, left: &'a Expr, right: &'a Expr) -> rhai::Expr {
        js(function, [self.operand(left), self.operand(right)])
    }

    /// `a || b` and `a && b` as values.
    ///
    /// JavaScript yields one of the operands, while Rhai's operators take only booleans. The general form of `a || b`
    /// is therefore an `if` that tests `a` and yields `a` or `b`. Three shorter forms are tried first.
    fn logical(&mut self, expr: &'a Expr, operator: BinaryOp, left: &'a Expr, right: &'a Expr) -> rhai::Expr {
        let left_type = self.types.expr(left);
        if left_type.is(Kinds::BOOL) && self.types.expr(right).is(Kinds::BOOL) {
            return self.condition(expr);
        }
        // If `undefined` is the only falsy value that the left side can have, `||` is the same as `??`.
        if operator == BinaryOp::Or && !left_type.may_be(Kinds::BOOL | Kinds::NUMBER | Kinds::STRING | Kinds::NULL) {
            return self.value(left).binary("??", self.value(right));
        }
        // A function call evaluates both operands, so it can be used only if that is harmless.
        let may_throw = self.scopes.global_name(right).is_some() || self.scopes.early_uses.contains(&right.span.start);
        if right.is_inert() && !may_throw && !self.order_matters(left, right) {
            let function = if operator == BinaryOp::Or { "or" } else { "and" };
            return self.operator_call(function, left, right);
        }

        self.block_value(|this| {
            let value = this.value(left);
            let (test, value) = if left_type.is(Kinds::BOOL) {
                // A boolean that is the result must be `true` for `||` and `false` for `&&`, so it needs no variable.
                (value, rhai::Expr::Bool(operator == BinaryOp::Or))
            } else {
                let is_repeatable = left.is_simple() && !this.has_effects(left);
                let value = if is_repeatable {
                    value
                } else {
                    this.temporary("value", value)
                };
                (truth(value.clone(), left_type), value)
            };

            let right = this.value(right);
            if operator == BinaryOp::Or {
                rhai::Expr::choice(test, value, right)
            } else {
                rhai::Expr::choice(test, right, value)
            }
        })
    }
}

/// Returns the `js` function for an arithmetic or bitwise operator.
pub(super) fn operator_function(operator: BinaryOp) -> Option<&'static str> {
    Some(match operator {
        BinaryOp::Add => "add",
        BinaryOp::Sub => "sub",
        BinaryOp::Mul => "mul",
        BinaryOp::Div => "div",
        BinaryOp::Rem => "rem",
        BinaryOp::Pow => "pow",
        BinaryOp::BitAnd => "bit_and",
        BinaryOp::BitOr => "bit_or",
        BinaryOp::BitXor => "bit_xor",
        BinaryOp::Shl => "shift_left",
        BinaryOp::Shr => "shift_right",
        BinaryOp::UnsignedShr => "shift_right_unsigned",
        _ => return None,
    })
}
