//! Lets `array += list` append the elements of a tree or a handle, as it does those of an array.
//!
//! Rhai's evaluator pushes a value of any other type as one element, without looking for a registered `+=`. So the
//! value has to be an array by the time that the operator gets it. Rhai's own types are not affected.

use rhai::{Expr, Stmt, Token};

use super::node::{self, evaluate};
use super::visit::Part;
use crate::data_handle::open_list;

pub(super) fn apply(part: Part<'_>) {
    let Part::Statement(Stmt::Assignment(parts)) = part else {
        return;
    };
    let (operator, sides) = &mut **parts;
    let is_addition = matches!(operator.get_op_assignment_info(), Some((_, _, Token::PlusAssign, ..)));

    if is_addition && may_be_list(node::inner(&sides.rhs)) {
        node::wrap(&mut sides.rhs, |context, value| {
            let value = evaluate(context, value)?;
            Ok(open_list(&value).unwrap_or(value))
        });
    }
}

/// Literals and operators only give Rhai's own types, so a counter does not pay for this rule.
fn may_be_list(value: &Expr) -> bool {
    match value {
        Expr::Array(..) | Expr::Map(..) | Expr::InterpolatedString(..) => false,
        Expr::FnCall(call, _) => !call.is_operator_call(),
        _ => !value.is_constant(),
    }
}
