//! Adds a similar key and the right remedy to the error of a [missing key](crate::missing_key).
//!
//! Rhai's error lacks the map, and the variables are gone by the time that it is reported. So each expression of a
//! statement that reads a key gets a node, which does nothing unless that read fails. It then finds the map again if a
//! variable leads there. The result of a call is lost, so `read().key` gets no proposal.

use rhai::{EvalAltResult, EvalContext, Expr, Stmt};

use super::member_path::MemberPath;
use super::missing_keys::failed_step;
use super::node;
use super::visit::{self, ChainStep, Part};
use crate::missing_key::{ExpectedValue, MissingKey, first_keys};

pub(super) fn apply(part: Part<'_>) {
    let Part::Statement(statement) = part else { return };
    let expected = match statement {
        Stmt::If(..) | Stmt::While(..) | Stmt::Do(..) => ExpectedValue::Boolean,
        _ => ExpectedValue::Any,
    };

    Part::Statement(statement).children(&mut |child| {
        if let Part::Expression(expression) = child
            && reads_key(expression)
        {
            node::wrap_at(expression.position(), expression, move |context, expression| {
                node::evaluate(context, expression).map_err(|error| with_advice(context, expression, expected, error))
            });
        }
    });
}

/// Returns whether an expression may read a key. The statements in it do not count, as they have nodes of their own.
fn reads_key(expression: &mut Expr) -> bool {
    let mut is_found = visit::steps(expression).iter().any(ChainStep::may_be_key);
    Part::Expression(expression).children(&mut |child| {
        if let Part::Expression(child) = child {
            is_found = is_found || reads_key(child);
        }
    });
    is_found
}

/// Replaces Rhai's error for a missing key by ours, and returns any other error as it is.
///
/// The position in the error identifies the chain of `expression` that has failed, and the step in it. The steps before
/// that one lead to the map, whose keys are needed for the proposal.
#[cold]
fn with_advice(
    context: &mut EvalContext,
    expression: &Expr,
    expected: ExpectedValue,
    error: Box<EvalAltResult>,
) -> Box<EvalAltResult> {
    let EvalAltResult::ErrorPropertyNotFound(key, position) = &*error else {
        return error;
    };

    let mut missing = MissingKey {
        key,
        ..MissingKey::default()
    };
    for_each_expression(&mut expression.clone(), expected, &mut |chain, expected| {
        let steps = visit::steps(chain);
        if let Some(failed) = failed_step(&steps, &error) {
            missing.known_keys = keys_at(context, visit::root(chain), &steps[..failed]);
            // Only the last step gives the value of the chain.
            let is_last = failed + 1 == steps.len();
            missing.expected = if is_last { expected } else { ExpectedValue::Any };
        }
    });
    missing.to_error().into_engine_error(*position)
}

/// Calls `visit` for an expression and for those in it, and tells it the kind of value that each has to give.
fn for_each_expression(expression: &mut Expr, expected: ExpectedValue, visit: &mut dyn FnMut(&Expr, ExpectedValue)) {
    let expression = node::unwrapped(expression);
    visit(expression, expected);

    // So many leading children are needed as booleans. The message of `assert`, for example, is not.
    let mut conditions = match expression {
        Expr::And(operands, _) | Expr::Or(operands, _) => operands.len(),
        Expr::FnCall(call, _) if call.name == "!" || call.name == "assert" => 1,
        _ => 0,
    };
    Part::Expression(expression).children(&mut |child| {
        if let Part::Expression(child) = child {
            let expected = if conditions > 0 {
                ExpectedValue::Boolean
            } else {
                ExpectedValue::Any
            };
            for_each_expression(child, expected, visit);
            conditions = conditions.saturating_sub(1);
        }
    });
}

/// Returns the keys of the map to which some steps lead, if they can be followed again without any effect.
fn keys_at(context: &mut EvalContext, root: &Expr, steps: &[ChainStep<'_>]) -> Option<Vec<String>> {
    if !steps.iter().all(ChainStep::is_repeatable) {
        return None;
    }
    let place = MemberPath::new(root, steps)?;
    let path = place.keys(context).ok()?;
    place.read(context, &path, &first_keys)?
}
