//! Decides where a script may use a key that a map lacks.
//!
//! The engine runs with Rhai's setting `fail_on_invalid_map_property`, under which every read of a
//! [missing key](crate::missing_key) is an error, and no assignment is. This rule makes the exceptions:
//!
//! | Form | If a key is missing |
//! |---|---|
//! | `m.a.k ?? 0`, `m.a.k == ()`, `m.a.k != ()`, `assert::equal(m.a.k, ())` | `k` is `()`; `a` is an error |
//! | `m?.a.k`, `m.a?["k"]` | any key of the chain is `()` |
//! | `m.a?.k = 1` | without `a`, nothing is assigned |
//! | `m.k += 1`, and the other compound assignments | it is an error, whereas Rhai would create `k` |
//!
//! A *chain* is an expression such as `m.a[i].f()`, and `.a`, `[i]` and `.f()` are its *steps*. A *node* is an
//! expression that runs Rust code, and may wrap another expression.
//!
//! To allow a missing key, a node wraps the chain and catches the error, whose position tells which step has failed.
//! Rhai still evaluates the chain, so nothing is copied, and methods work in place. To reject a missing key in a
//! compound assignment, a node looks the key up just before Rhai assigns.

use rhai::{BinaryExpr, EvalAltResult, EvalContext, Expr, FnCallExpr, Position, Stmt, StmtBlock, Token};

use super::member_path::MemberPath;
use super::node::{self, evaluate};
use super::visit::{self, ChainStep, Part};
use crate::missing_key::{ExpectedValue, MissingKey, first_keys};
use crate::prelude::*;

/// The assignments that this rule changes.
enum AssignmentForm {
    /// The target has `?.` or `?[`, as in `m.a?.k = 1`.
    Optional,
    /// A compound assignment to a key, whose indexes can be evaluated twice: `m[name] += 1`.
    Compound,
    /// A compound assignment to a key, with an index that may have a side effect: `m[next_name()] += 1`.
    CompoundWithSideEffects,
}

/// Rewrites one statement or expression, without its children.
pub(super) fn apply(part: Part<'_>) {
    match part {
        Part::Statement(statement) => match assignment_form(statement) {
            Some(AssignmentForm::Optional) => wrap_assignment(statement, assign_if_present),
            Some(AssignmentForm::Compound) => require_key_after_value(statement),
            Some(AssignmentForm::CompoundWithSideEffects) => wrap_assignment(statement, assign_evaluating_once),
            None => {}
        },
        Part::Expression(Expr::Coalesce(operands, _)) => {
            if let [values @ .., _default] = &mut operands[..] {
                values.iter_mut().for_each(allow_last_key);
            }
        }
        Part::Expression(Expr::FnCall(call, _)) => {
            if let Some(operand) = operand_compared_with_unit(call) {
                allow_last_key(operand);
            }
        }
        Part::Expression(chain) if has_optional_step(chain) => allow_all_keys(chain),
        _ => {}
    }
}

/// Returns `None` for a statement that stays as it is.
fn assignment_form(statement: &Stmt) -> Option<AssignmentForm> {
    let Stmt::Assignment(assignment) = statement else {
        return None;
    };
    let (operator, sides) = &**assignment;
    let target = &sides.lhs;

    if has_optional_step(target) {
        Some(AssignmentForm::Optional)
    } else if !operator.is_op_assignment() || !ends_with_key(target) {
        None
    } else if visit::steps(target).iter().all(ChainStep::is_repeatable) {
        Some(AssignmentForm::Compound)
    } else {
        Some(AssignmentForm::CompoundWithSideEffects)
    }
}

/// Returns whether an expression is a chain with `?.` or `?[`.
fn has_optional_step(chain: &Expr) -> bool {
    visit::steps(chain).iter().any(ChainStep::is_optional)
}

/// Returns the `x` of `x == ()`, `x != ()` or `assert::equal(x, ())`. The `()` may also come first.
fn operand_compared_with_unit(call: &mut FnCallExpr) -> Option<&mut Expr> {
    let is_equality_operator = matches!(call.op_token, Some(Token::EqualsTo | Token::NotEqualsTo));
    let is_equality_assertion = call.name == "equal" && call.is_qualified();
    if !is_equality_operator && !is_equality_assertion {
        return None;
    }

    match &mut call.args[..] {
        [Expr::Unit(_), operand, ..] | [operand, Expr::Unit(_), ..] => Some(operand),
        _ => None,
    }
}

fn ends_with_key(chain: &Expr) -> bool {
    visit::steps(chain).last().is_some_and(ChainStep::may_be_key)
}

/// Returns the index of the step that has raised `error`, if that is a missing key of this very chain.
///
/// The position distinguishes it from a key in the chain's indexes or arguments. The error of a called function is
/// never mistaken for it, because Rhai wraps that in another error.
pub(super) fn failed_step(steps: &[ChainStep<'_>], error: &EvalAltResult) -> Option<usize> {
    let EvalAltResult::ErrorPropertyNotFound(key, position) = error else {
        return None;
    };
    steps.iter().position(|step| {
        // A map reports the position of the key, and a JSON tree that of the dot or bracket.
        let is_at_position = *position == step.operand.start_position() || *position == step.link.position();
        // Positions are not unique in a very large source, so the key is compared as well.
        is_at_position && may_read_key(step, key)
    })
}

/// Returns whether a step names this key, or has a computed index.
fn may_read_key(step: &ChainStep<'_>, key: &str) -> bool {
    match step.operand {
        Expr::Property(property, _) => {
            let (_getter, _setter, name) = &**property;
            name.as_str() == key
        }
        Expr::StringConstant(name, _) => name.as_str() == key,
        _ => step.may_be_key(),
    }
}

/// Makes a chain give `()` if its last key is missing. In `m.a.b ?? 0`, a missing `a` remains an error.
fn allow_last_key(chain: &mut Expr) {
    if !ends_with_key(chain) {
        return;
    }
    node::wrap(chain, |context, chain| {
        evaluate(context, chain).or_else(|error| {
            let steps = visit::steps(node::inner(chain));
            match failed_step(&steps, &error) {
                Some(failed_index) if failed_index + 1 == steps.len() => Ok(Dynamic::UNIT),
                _ => Err(error),
            }
        })
    });
}

/// Makes a chain read each of its missing keys as `()`. Any other expression stays as it is.
pub fn allow_all_keys(chain: &mut Expr) {
    if visit::steps(chain).iter().any(ChainStep::may_be_key) {
        node::wrap(chain, evaluate_allowing_keys);
    }
}

/// Evaluates a chain, and reads each of its missing keys as `()`.
///
/// # Errors
/// Any other error of the chain.
pub fn evaluate_allowing_keys(context: &mut EvalContext, chain: &Expr) -> EngineResult<Dynamic> {
    let error = match evaluate(context, chain) {
        Ok(value) => return Ok(value),
        Err(error) => error,
    };
    let steps = visit::steps(node::inner(chain));
    let Some(failed_index) = failed_step(&steps, &error) else {
        return Err(error);
    };

    // The missing key is the result if the chain ends there, or if a `?.` skips the rest.
    let remaining_steps = &steps[failed_index + 1..];
    let next_step = match remaining_steps.first() {
        Some(step) if !step.is_optional() => step,
        _ => return Ok(Dynamic::UNIT),
    };

    // The chain goes on with `()`, which fails unless it calls a method such as `to_string`. Rhai has evaluated all
    // arguments already, so the missing key stays an error if evaluating them again could repeat a side effect.
    if !remaining_steps.iter().all(ChainStep::is_repeatable) {
        return Err(error);
    }
    // The link of a step is itself a chain: the key that has failed, followed by the remaining steps.
    let mut remaining_chain = next_step.link.clone();
    *visit::chain(&mut remaining_chain)[0] = Expr::Unit(error.position());
    evaluate_allowing_keys(context, &remaining_chain)
}

/// Replaces an assignment by a node that calls `execute`. A node can only wrap an expression, so `execute` gets a block
/// whose only statement is the assignment.
fn wrap_assignment(statement: &mut Stmt, execute: fn(&mut EvalContext, &Expr) -> EngineResult<Dynamic>) {
    let position = statement.position();
    let mut block = Expr::Stmt(Box::new(StmtBlock::new([statement.take()], position, position)));
    node::wrap(&mut block, execute);
    *statement = Stmt::Expr(Box::new(block));
}

/// Executes a block with an assignment such as `m.a?.k = 1`, which does nothing if `a` is missing.
fn assign_if_present(context: &mut EvalContext, block: &Expr) -> EngineResult<Dynamic> {
    let result = evaluate(context, block);
    if let Err(error) = &result
        && let Expr::Stmt(block) = block
        && let [Stmt::Assignment(assignment)] = block.statements()
    {
        let (_operator, sides) = &**assignment;
        let steps = visit::steps(&sides.lhs);
        let next_step = failed_step(&steps, error).and_then(|failed_index| steps.get(failed_index + 1));
        if next_step.is_some_and(ChainStep::is_optional) {
            return Ok(Dynamic::UNIT);
        }
    }
    result
}

/// Makes `m[name] += value` fail if the key is missing.
///
/// The check wraps the value and runs after it, because Rhai evaluates the value before the target, and the value may
/// create the key.
fn require_key_after_value(statement: &mut Stmt) {
    let Stmt::Assignment(assignment) = statement else {
        return;
    };
    let (_operator, sides) = &mut **assignment;
    let Some(target) = CompoundTarget::of(&sides.lhs) else {
        return;
    };

    node::wrap(&mut sides.rhs, move |context, value| {
        let value = evaluate(context, value)?;
        target.require_key(context)?;
        Ok(value)
    });
}

/// Executes a block with an assignment such as `m[next_name()] += 1`, and fails if the key is missing.
///
/// Both the check and the assignment need the index, but `next_name` must be called only once. So they work on a copy
/// of the assignment in which the operands are constants.
fn assign_evaluating_once(context: &mut EvalContext, block: &Expr) -> EngineResult<Dynamic> {
    let mut copy = block.clone();
    if let Expr::Stmt(block) = &mut copy
        && let [Stmt::Assignment(assignment)] = &mut block.statements_mut()[..]
    {
        let (_operator, sides) = &mut **assignment;
        replace_operands_by_constants(context, sides)?;
        if let Some(target) = CompoundTarget::of(&sides.lhs) {
            target.require_key(context)?;
        }
    }
    evaluate(context, &copy)
}

/// Evaluates the value of an assignment and then the indexes of its target, and replaces each by its result.
fn replace_operands_by_constants(context: &mut EvalContext, sides: &mut BinaryExpr) -> EngineResult<()> {
    let mut operands = vec![&mut sides.rhs];
    // The first part of the chain is the variable that is assigned to.
    operands.extend(visit::chain(&mut sides.lhs).into_iter().skip(1));

    for operand in operands {
        if !matches!(operand, Expr::Property(..) | Expr::MethodCall(..)) {
            let value = evaluate(context, operand)?.flatten();
            *operand = node::constant(operand.start_position(), value);
        }
    }
    Ok(())
}

/// The left side of a compound assignment.
struct CompoundTarget {
    path: MemberPath,
    /// The position of the last key, at which the error is reported.
    key_position: Position,
}

impl CompoundTarget {
    /// Returns `None` for a target that cannot be looked up, such as one with a method call.
    fn of(chain: &Expr) -> Option<Self> {
        Some(Self {
            path: MemberPath::of(chain)?,
            key_position: visit::steps(chain).last()?.operand.start_position(),
        })
    }

    /// Fails if the target is a key that its map lacks. All other mistakes are left to the assignment.
    fn require_key(&self, context: &mut EvalContext) -> EngineResult<()> {
        // The embedding program may have allowed missing keys everywhere.
        if !context.engine().fail_on_invalid_map_property() {
            return Ok(());
        }

        let keys = self.path.keys(context)?;
        let Some((last_key, keys_to_map)) = keys.split_last() else {
            return Ok(());
        };
        let Ok(key) = last_key.as_immutable_string_ref() else {
            return Ok(());
        };

        let lacks_key = |container: &Dynamic| container.as_map_ref().is_ok_and(|map| !map.contains_key(key.as_str()));
        // A map behind a getter cannot be read here, and so is not checked.
        let is_missing = self.path.read(context, keys_to_map, &lacks_key).unwrap_or(false);
        if !is_missing {
            return Ok(());
        }

        let missing = MissingKey {
            key: &key,
            known_keys: self.path.read(context, keys_to_map, &first_keys).flatten(),
            expected: ExpectedValue::Any,
        };
        Err(missing.to_error().into_engine_error(self.key_position))
    }
}
