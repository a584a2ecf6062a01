//! Lets `array += list` append the elements of a tree or a handle, as it does those of an array.
//!
//! Rhai's evaluator pushes a value of any other type as one element, without looking for a registered `+=`. So the
//! value has to be an array by the time that the operator gets it. Rhai's own types are not affected.

use std::collections::HashSet;

use rhai::{Dynamic, Expr, ImmutableString, Stmt, Token};

use super::analysis::{Analysis, variable_name};
use super::member_path::MemberPath;
use super::node::{self, evaluate};
use super::visit::{self, ChainStep, Code, Part};
use crate::data_handle::open_list;

pub(super) fn apply(code: &mut Code, analysis: &Analysis) {
    let sums = sums(code, analysis);
    code.walk_up(&mut |part| convert_value(part, &sums));
}

/// Returns the variables that only ever begin with a number, as `let total = 0` does. They are the usual targets of
/// `+=` in a loop, and never become arrays.
fn sums(code: &mut Code, analysis: &Analysis) -> HashSet<ImmutableString> {
    let mut sums = HashSet::new();
    // Code that is not in this source could assign anything.
    if analysis.is_session_input || analysis.has_dynamic_names {
        return sums;
    }

    // Scopes are ignored: a name is ruled out if it may get another value anywhere, for example as a parameter.
    let mut others: HashSet<_> = code
        .functions
        .iter()
        .flat_map(|function| &function.params)
        .cloned()
        .collect();
    code.walk_up(&mut |part| match part {
        Part::Statement(Stmt::Var(declaration, ..)) => {
            let (variable, value, _) = &**declaration;
            if matches!(value, Expr::IntegerConstant(..) | Expr::FloatConstant(..)) {
                sums.insert(variable.name.clone());
            } else {
                others.insert(variable.name.clone());
            }
        }
        Part::Statement(Stmt::For(parts, _)) => {
            others.insert(parts.0.name.clone());
        }
        Part::Statement(Stmt::Assignment(parts)) if !parts.0.is_op_assignment() => {
            others.extend(variable_name(&parts.1.lhs))
        }
        _ => {}
    });
    &sums - &others
}

/// Wraps the right side of a `+=` in a node that turns a tree or a handle into an array, if it is a list.
fn convert_value(part: Part<'_>, sums: &HashSet<ImmutableString>) {
    let Part::Statement(Stmt::Assignment(parts)) = part else {
        return;
    };
    let (operator, sides) = &mut **parts;
    let is_addition = matches!(operator.get_op_assignment_info(), Some((_, _, Token::PlusAssign, ..)));

    let is_sum = variable_name(&sides.lhs).is_some_and(|name| sums.contains(&name));
    if is_addition && !is_sum && may_be_list(node::inner(&sides.rhs)) {
        // The node looks at the target, which evaluates its indexes a second time. That must have no effect.
        let is_repeatable = visit::steps(&sides.lhs).iter().all(ChainStep::is_repeatable);
        let target = if is_repeatable {
            MemberPath::of(&sides.lhs)
        } else {
            None
        };
        node::wrap(&mut sides.rhs, move |context, value| {
            let value = evaluate(context, value)?;
            let Some(array) = open_list(&value) else {
                return Ok(value);
            };

            // A string gets the text of the list itself, as it does with `+`.
            if let Some(target) = &target {
                let keys = target.keys(context)?;
                if target.read(context, &keys, &Dynamic::is_string) == Some(true) {
                    return Ok(value);
                }
            }
            Ok(array)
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
