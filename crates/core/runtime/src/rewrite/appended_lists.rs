//! Lets `array += list` append the elements of a tree or a handle, as it does those of an array.
//!
//! If the target of `+=` is an array, Rhai pushes any value but an array as one element, without looking for a
//! registered operator. So a list has to be an array by the time that the operator gets it. Any other target gets the
//! list itself, and the registered operators decide what that means.
//!
//! The type of the target is only known at run time, so a node around the value checks it. It does so only after the
//! value has turned out to be a list, and it reads the target by reference: a copy would make `text += line` quadratic.

use rhai::{Dynamic, EvalContext, Expr, Stmt, Token};

use super::member_path::MemberPath;
use super::node::{self, evaluate};
use super::visit::{self, ChainStep, Part};
use crate::data_handle::open_list;
use crate::prelude::*;

pub(super) fn apply(part: Part<'_>) {
    let Part::Statement(Stmt::Assignment(parts)) = part else {
        return;
    };
    let (operator, sides) = &mut **parts;
    let is_addition = matches!(operator.get_op_assignment_info(), Some((_, _, Token::PlusAssign, ..)));
    if !is_addition || !may_be_list(node::inner(&sides.rhs)) {
        return;
    }

    // Looking at the target evaluates its indexes a second time, which must have no effect.
    let is_repeatable = visit::steps(&sides.lhs).iter().all(ChainStep::is_repeatable);
    let target = if is_repeatable {
        MemberPath::of(&sides.lhs)
    } else {
        None
    };
    node::wrap(&mut sides.rhs, move |context, value| {
        let value = evaluate(context, value)?;
        if let Some(array) = open_list(&value)
            && may_be_array(context, target.as_ref())?
        {
            return Ok(array);
        }
        Ok(value)
    });
}

/// Literals and operators only give Rhai's own types, so `count += 1` needs no node.
fn may_be_list(value: &Expr) -> bool {
    match value {
        Expr::Array(..) | Expr::Map(..) | Expr::InterpolatedString(..) => false,
        Expr::FnCall(call, _) => !call.is_operator_call(),
        _ => !value.is_constant(),
    }
}

/// Checks the type of the target. One that cannot be read without calling a function or a getter may be an array.
fn may_be_array(context: &mut EvalContext, target: Option<&MemberPath>) -> EngineResult<bool> {
    let Some(target) = target else {
        return Ok(true);
    };
    let keys = target.keys(context)?;
    Ok(target.read(context, &keys, &Dynamic::is_array).unwrap_or(true))
}
