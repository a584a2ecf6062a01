//! Corrects Rhai's setting that makes a [missing key](crate::missing_key) an error, in two ways.
//!
//! The setting knows no form that allows a key to be missing. We have `m.k ?? default` and the comparison with a
//! literal `()`, which allow the last key, and `?.` and `?[`, which allow all keys of their chain. Such a chain gets a
//! node that catches the error. Rhai still evaluates the chain, so nothing is copied, and methods work in place.
//!
//! And the setting lets `m.k += 1` create its key, as `m.k = 1` does. So the key is looked up first.

use std::collections::HashSet;

use rhai::{EvalAltResult, EvalContext, Expr, Position, Stmt, StmtBlock, Token};

use super::member_path::MemberPath;
use super::node::{self, evaluate};
use super::visit::{self, ChainStep, Part};
use crate::missing_key::{MissingKey, first_keys};
use crate::prelude::*;
use crate::shared_map::SharedMap;

pub(super) struct MissingKeyRule<'a> {
    /// The positions of the tokens `?[`. Rhai's parser forgets that one is optional if a dot follows its index.
    pub(super) optional_indexes: &'a HashSet<Position>,
}

impl MissingKeyRule<'_> {
    pub(super) fn apply(&self, part: Part<'_>) {
        match part {
            Part::Statement(statement) => self.rewrite_assignment(statement),
            Part::Expression(Expr::Coalesce(operands, _)) => {
                if let [values @ .., _default] = &mut operands[..] {
                    values.iter_mut().for_each(allow_last_key);
                }
            }
            Part::Expression(Expr::FnCall(call, _)) => {
                // `m.k == ()`, `m.k != ()` and `assert::equal(m.k, ())` ask whether the key is there.
                let is_operator = matches!(call.op_token, Some(Token::EqualsTo | Token::NotEqualsTo));
                let is_assertion = call.name == "equal" && call.is_qualified();
                if let [Expr::Unit(_), other, ..] | [other, Expr::Unit(_), ..] = &mut call.args[..]
                    && (is_operator || is_assertion)
                {
                    allow_last_key(other);
                }
            }
            Part::Expression(chain) if self.is_optional(chain) => allow_all_keys(chain),
            _ => {}
        }
    }

    /// Returns whether an expression is a chain with `?.` or `?[`.
    fn is_optional(&self, chain: &Expr) -> bool {
        visit::steps(chain)
            .iter()
            .any(|step| step.is_optional() || self.optional_indexes.contains(&step.link.position()))
    }

    /// Lets `m.a?.b = 1` tolerate a missing `a`, and makes `m.k += 1` fail without `k`. Other statements are unchanged.
    fn rewrite_assignment(&self, statement: &mut Stmt) {
        let Stmt::Assignment(parts) = statement else { return };
        let (operator, sides) = &mut **parts;
        if self.is_optional(&sides.lhs) {
            return wrap_assignment(statement, assign_if_present);
        }
        if !operator.is_op_assignment() || !ends_with_key(&sides.lhs) {
            return;
        }
        if !visit::steps(&sides.lhs).iter().all(ChainStep::is_repeatable) {
            return wrap_assignment(statement, assign_with_fixed_indexes);
        }

        // Rhai evaluates the value before the target, and the value may create the key.
        let Some(target) = AssignedKey::of(&sides.lhs) else {
            return;
        };
        node::wrap(&mut sides.rhs, move |context, value| {
            let value = evaluate(context, value)?;
            target.require_key(context)?;
            Ok(value)
        });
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
        // A map fails at the key, and a tree at the dot or bracket.
        let is_here = *position == step.operand.start_position() || *position == step.link.position();
        // Positions repeat beyond `MAX_POSITION`, so the key is compared as well.
        match step.operand {
            Expr::Property(names, _) => is_here && names.2 == *key,
            Expr::StringConstant(name, _) => is_here && name == key,
            _ => is_here && step.may_be_key(),
        }
    })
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
                Some(failed) if failed + 1 == steps.len() => Ok(Dynamic::UNIT),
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
    let Some(failed) = failed_step(&steps, &error) else {
        return Err(error);
    };

    let remaining = &steps[failed + 1..];
    let next = match remaining.first() {
        Some(next) if !next.is_optional() => next,
        _ => return Ok(Dynamic::UNIT),
    };

    // The chain goes on with `()`, which fails unless it calls a method such as `to_string`. Rhai has evaluated all
    // arguments already, so the missing key stays an error if evaluating them again could repeat an effect.
    if !remaining.iter().all(ChainStep::is_repeatable) {
        return Err(error);
    }
    let mut rest = next.link.clone();
    *visit::chain(&mut rest)[0] = Expr::Unit(error.position());
    evaluate_allowing_keys(context, &rest)
}

/// Replaces an assignment by a node that passes it to `execute`, as the only statement of a block.
fn wrap_assignment(statement: &mut Stmt, execute: fn(&mut EvalContext, &Expr) -> EngineResult<Dynamic>) {
    let position = statement.position();
    let mut block = Expr::Stmt(Box::new(StmtBlock::new([statement.take()], position, position)));
    node::wrap(&mut block, execute);
    *statement = Stmt::Expr(Box::new(block));
}

/// Executes an assignment such as `m.a?.b = 1`, which does nothing if `a` is missing.
fn assign_if_present(context: &mut EvalContext, assignment: &Expr) -> EngineResult<Dynamic> {
    let result = evaluate(context, assignment);
    if let Err(error) = &result
        && let Expr::Stmt(block) = assignment
        && let [Stmt::Assignment(parts)] = block.statements()
    {
        let steps = visit::steps(&parts.1.lhs);
        let next = failed_step(&steps, error).and_then(|failed| steps.get(failed + 1));
        if next.is_some_and(ChainStep::is_optional) {
            return Ok(Dynamic::UNIT);
        }
    }
    result
}

/// Executes an assignment such as `m[next_key()] += 1`. Its indexes are needed twice, so it runs as a copy in which
/// they are replaced by their values.
fn assign_with_fixed_indexes(context: &mut EvalContext, assignment: &Expr) -> EngineResult<Dynamic> {
    let mut copy = assignment.clone();
    if let Expr::Stmt(block) = &mut copy
        && let [Stmt::Assignment(parts)] = &mut block.statements_mut()[..]
    {
        let sides = &mut parts.1;
        let steps = visit::chain(&mut sides.lhs).into_iter().skip(1);
        for operand in [&mut sides.rhs].into_iter().chain(steps) {
            if !matches!(operand, Expr::Property(..) | Expr::MethodCall(..)) {
                *operand = node::constant(operand.start_position(), evaluate(context, operand)?.flatten());
            }
        }
        if let Some(target) = AssignedKey::of(&sides.lhs) {
            target.require_key(context)?;
        }
    }
    evaluate(context, &copy)
}

/// The left side of `+=` or the like.
struct AssignedKey {
    place: MemberPath,
    last_key: Position,
}

impl AssignedKey {
    fn of(chain: &Expr) -> Option<Self> {
        Some(Self {
            place: MemberPath::of(chain)?,
            last_key: visit::steps(chain).last()?.operand.start_position(),
        })
    }

    /// Fails if the target is a key that its map lacks. All other mistakes are left to the assignment.
    fn require_key(&self, context: &mut EvalContext) -> EngineResult<()> {
        if !context.engine().fail_on_invalid_map_property() {
            return Ok(());
        }

        let keys = self.place.keys(context)?;
        let Some((key, path)) = keys.split_last() else {
            return Ok(());
        };
        let Ok(key) = key.as_immutable_string_ref() else {
            return Ok(());
        };
        let lacks_key = |container: &Dynamic| match SharedMap::of(container) {
            Some(map) => !map.contains(&key),
            None => container.as_map_ref().is_ok_and(|map| !map.contains_key(key.as_str())),
        };
        if self.place.read(context, path, &lacks_key) != Some(true) {
            return Ok(());
        }

        let missing = MissingKey {
            key: &key,
            known_keys: self.place.read(context, path, &first_keys).flatten(),
            is_condition: false,
        };
        Err(missing.to_error().into_engine_error(self.last_key))
    }
}
