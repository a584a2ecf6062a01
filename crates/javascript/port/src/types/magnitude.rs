//! Upper bounds for integers.
//!
//! JavaScript rounds a number beyond 2^53, and Rhai does not. A sum of integers hardly ever gets there, but the product
//! in a generator of random numbers does at once. So a product is an integer of Rhai only if it has a small bound.
//!
//! A bound of infinity means that nothing is known.

use super::Types;
use crate::numbers;
use crate::operator::{BinaryOp, UnaryOp};
use crate::scopes::ValueSource;
use crate::syntax::{Expr, ExprKind};

/// The largest exact product. It leaves room for adding another one.
const MAX_PRODUCT: f64 = (1_u64 << 52) as f64;

/// The bound of a length, an index, and the result of a bitwise operator.
const MAX_LENGTH: f64 = (1_u64 << 32) as f64;

/// More steps than a counter makes in several days.
const MAX_STEPS: f64 = (1_u64 << 41) as f64;

/// Maximum number of variables through which a value is followed.
const MAX_VARIABLES: usize = 3;

impl Types<'_> {
    /// Returns whether `left * right` or `left ** right` of two integers is certain to be the same in both languages.
    pub(super) fn is_exact(&self, operator: BinaryOp, left: &Expr, right: &Expr) -> bool {
        self.bound_of_operation(operator, left, right, MAX_VARIABLES) <= MAX_PRODUCT
    }

    fn bound_of_operation(&self, operator: BinaryOp, left: &Expr, right: &Expr, variables_left: usize) -> f64 {
        let bound = |operand| self.bound(operand, variables_left);
        match operator {
            BinaryOp::Add | BinaryOp::Sub => bound(left) + bound(right),
            BinaryOp::Mul => bound(left).max(1.0) * bound(right).max(1.0),
            BinaryOp::Pow => bound(left).powf(bound(right)),
            BinaryOp::Rem => bound(right),
            BinaryOp::BitAnd | BinaryOp::BitOr | BinaryOp::BitXor => MAX_LENGTH,
            _ => f64::INFINITY,
        }
    }

    /// The largest absolute value that an expression can have if it is an integer.
    fn bound(&self, expr: &Expr, variables_left: usize) -> f64 {
        match &expr.kind {
            ExprKind::Number(literal) => numbers::value(literal).unwrap_or(f64::INFINITY),
            ExprKind::Unary(UnaryOp::Minus, value) => self.bound(value, variables_left),
            ExprKind::Binary(operator, left, right) => self.bound_of_operation(*operator, left, right, variables_left),
            ExprKind::Member { name, .. } if name == "length" => MAX_LENGTH,
            _ => match self.scopes.binding_of(expr) {
                Some(id) if variables_left > 0 => self.bounds.get(id, variables_left, || {
                    let sources = self.scopes.bindings[id].sources.iter();
                    // The bounds are summed, because `+=` adds to what the other sources have assigned.
                    sources
                        .map(|source| self.bound_of_source(*source, variables_left - 1))
                        .sum()
                }),
                _ => f64::INFINITY,
            },
        }
    }

    /// Returns how much one declaration or assignment can contribute to the absolute value of its variable.
    fn bound_of_source(&self, source: ValueSource<'_>, variables_left: usize) -> f64 {
        match source {
            ValueSource::Value(value) => self.bound(value, variables_left),
            ValueSource::Uninitialized => 0.0,
            ValueSource::Compound(BinaryOp::Add | BinaryOp::Sub, step) => {
                MAX_STEPS * step.map_or(1.0, |step| self.bound(step, variables_left))
            }
            // The second parameter of a callback, as in `list.map((item, index) => …)`, is an index.
            ValueSource::Argument(callback, 1) if self.receiver_of(callback).is_some() => MAX_LENGTH,
            // Any other parameter is bounded by its largest argument, if all calls are known.
            ValueSource::Argument(function, at) => {
                let calls = self.scopes.functions[function]
                    .function
                    .and_then(|function| self.scopes.calls(function));
                let bound = |args: &[Expr]| {
                    args.get(at)
                        .map_or(f64::INFINITY, |arg| self.bound(arg, variables_left))
                };
                calls.map_or(f64::INFINITY, |calls| calls.into_iter().map(bound).fold(0.0, f64::max))
            }
            _ => f64::INFINITY,
        }
    }
}
