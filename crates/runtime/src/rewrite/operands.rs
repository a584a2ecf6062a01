//! Lets a failed `assert(a > b)` know the values of `a` and `b`.
//!
//! A function only gets the result of its argument. So each comparison in the condition becomes a node, which applies
//! Rhai's operator and notes the operands if the comparison fails. Each operand is evaluated once, in the same order.
//! A comparison that holds without evidence counts as failed.

use std::sync::Mutex;

use rhai::{EvalContext, Expr, FnCallExpr, Position, Token};

use super::evidence::{self, Operand, Seen, are_alike};
use super::membership::Membership;
use super::node;
use crate::prelude::*;
use crate::tree::open_tree;

pub(super) const OPERATORS: [Token; 6] = [
    Token::EqualsTo,
    Token::NotEqualsTo,
    Token::LessThan,
    Token::LessThanEqualsTo,
    Token::GreaterThan,
    Token::GreaterThanEqualsTo,
];

/// A comparison that has failed in the condition of an assertion.
#[derive(Debug, Clone)]
pub struct Comparison {
    /// The operand before the operator.
    pub left: Dynamic,
    /// `==`, `!=`, `<`, `<=`, `>`, `>=`, `in` or `!in`.
    pub operator: &'static str,
    /// The operand after the operator.
    pub right: Dynamic,
    /// The result of the operator.
    pub result: bool,
    /// Set if the result is the expected one, but only for this reason: a value is missing or of another type.
    pub vacuous_because: Option<String>,
    /// Whether an operand was read under a secret name.
    pub is_secret: bool,
}

/// The place of an expression in the condition of an assertion.
#[derive(Debug, Clone, Copy)]
pub(super) struct Claim {
    /// The position of the assertion.
    pub(super) assertion: Position,
    /// The result that the assertion expects: `false` below a `!`.
    pub(super) expected: bool,
    /// False if `()` is written in the assertion, and in code that is not the user's Rhai.
    pub(super) needs_evidence: bool,
}

/// A comparison with the place at which it is written.
#[derive(Debug)]
struct Note {
    source: Option<String>,
    assertion: Position,
    /// Position of the operator.
    position: Position,
    comparison: Comparison,
}

/// The failed comparisons of a host since its last assertion.
#[derive(Debug, Default)]
pub struct Operands(Mutex<Vec<Note>>);

impl Operands {
    /// Returns the failed comparisons in the condition of the assertion `call`, in the order of their evaluation.
    ///
    /// If the condition calls a function that has assertions of its own, the comparisons before that call are lost.
    pub fn take(&self, call: &Call) -> Vec<Comparison> {
        let mut notes = std::mem::take(&mut *lock(&self.0));
        notes.retain(|note| note.source.as_deref() == call.call_source() && note.assertion == call.call_position());
        notes.into_iter().map(|note| note.comparison).collect()
    }
}

/// A comparison by one of the [`OPERATORS`].
pub(super) struct Operation {
    pub(super) left: Operand,
    pub(super) operator: &'static str,
    pub(super) right: Operand,
    pub(super) position: Position,
    /// Whether unlike values are an error.
    pub(super) needs_alike: bool,
}

impl Operation {
    pub(super) fn into_node(self, claim: Option<Claim>) -> Expr {
        node::new(self.position, move |context| {
            let (mut left, right) = (self.left.evaluate(context)?, self.right.evaluate(context)?);
            if self.needs_alike
                && !are_alike(&left.value, &right.value)
                && let Some(error) = evidence::unlike_order(context, (&left, self.operator, &right), self.position)
            {
                return Err(error);
            }

            let value = self.apply(context, &mut left.value, &right.value)?;
            let (Some(claim), Ok(result)) = (claim, value.as_bool()) else {
                return Ok(value);
            };
            let is_vacuous = result == claim.expected && claim.needs_evidence && self.is_vacuous(&left, &right, result);
            if result == claim.expected && !is_vacuous {
                return Ok(value);
            }

            let comparison = Comparison {
                vacuous_because: is_vacuous.then(|| evidence::explain(context, &left, &right)),
                is_secret: self.left.keys.has_secret(context) || self.right.keys.has_secret(context),
                left: left.value,
                operator: self.operator,
                right: right.value,
                result,
            };
            claim.note(context, self.position, comparison);
            Ok((!claim.expected).into())
        })
    }

    fn apply(&self, context: &EvalContext, left: &mut Dynamic, right: &Dynamic) -> EngineResult<Dynamic> {
        // The loops of a test would otherwise look up the operator in each iteration.
        match (left.as_int(), self.operator, right.as_int()) {
            (Ok(left), "<", Ok(right)) => Ok((left < right).into()),
            (Ok(left), "<=", Ok(right)) => Ok((left <= right).into()),
            (Ok(left), ">", Ok(right)) => Ok((left > right).into()),
            (Ok(left), ">=", Ok(right)) => Ok((left >= right).into()),
            // A call consumes its second argument.
            _ => node::call_at(context, self.operator, self.position).call_native_fn_raw(
                self.operator,
                true,
                &mut [left, &mut right.clone()],
            ),
        }
    }

    fn is_vacuous(&self, left: &Seen<'_>, right: &Seen<'_>, result: bool) -> bool {
        let are_equal = matches!((self.operator, result), ("==", true) | ("!=", false));
        if are_equal {
            return left.value.is_unit() && right.value.is_unit();
        }

        // A key that has come or gone is a real change.
        let has_changed = matches!(self.operator, "==" | "!=")
            && left.value.is_unit() != right.value.is_unit()
            && !(left.operand.is_literal || right.operand.is_literal);
        !has_changed && !are_alike(&left.value, &right.value)
    }
}

impl Claim {
    /// Returns the replacement of the second argument of `assert::equal`. If that is missing, it notes why the
    /// assertion is vacuous in case that the first is missing, too.
    pub(super) fn expected_value(self, actual: Operand, expected: Operand) -> Expr {
        let position = expected.expression.position();
        node::new(position, move |context| {
            let seen = expected.evaluate(context)?;
            if seen.value.is_unit() {
                let comparison = Comparison {
                    vacuous_because: Some(evidence::explain(context, &actual.with_value(Dynamic::UNIT), &seen)),
                    left: Dynamic::UNIT,
                    operator: "==",
                    right: Dynamic::UNIT,
                    result: true,
                    is_secret: false,
                };
                self.note(context, position, comparison);
            }
            Ok(seen.value)
        })
    }

    /// Returns the replacement of the call of `contains` that `in` or `!in` stands for.
    pub(super) fn membership(self, test: Membership, operand: Operand, is_negated: bool, position: Position) -> Expr {
        node::new(position, move |context| {
            let failed = std::cell::OnceCell::new();
            let observe = |item: &Dynamic, container: &Dynamic, result: &Dynamic| {
                let Ok(result) = result.as_bool() else { return };
                if result != self.expected || self.needs_evidence && is_vacuous_search(item, container, result) {
                    failed.get_or_init(|| (item.clone(), container.clone(), result));
                }
            };

            let value = test.test(context, Some(&observe))?;
            Ok(match failed.into_inner() {
                Some((item, container, result)) => self.fail_search(
                    context,
                    &operand.with_value(item),
                    container,
                    (result, is_negated),
                    position,
                ),
                None => value,
            })
        })
    }

    /// Returns the replacement of `container.contains(item)`.
    pub(super) fn search_by_method(
        self,
        container: Expr,
        call: Box<FnCallExpr>,
        item: Operand,
        position: Position,
    ) -> Expr {
        node::new(position, move |context| {
            let item = item.evaluate(context)?;
            let container = node::evaluate(context, &container)?.flatten();
            let mut call = call.clone();
            call.args[0] = node::constant(position, item.value.clone());

            let value = evidence::member_of(context, &container, Expr::MethodCall(call, position))?;
            Ok(match value.as_bool() {
                Ok(false) if is_vacuous_search(&item.value, &container, false) => {
                    self.fail_search(context, &item, container, (false, false), position)
                }
                _ => value,
            })
        })
    }

    /// Notes a search that has had the wrong result or is vacuous, and returns the result that fails the claim.
    fn fail_search(
        self,
        context: &mut EvalContext,
        item: &Seen<'_>,
        container: Dynamic,
        (result, is_negated): (bool, bool),
        position: Position,
    ) -> Dynamic {
        let vacuous_because = (result == self.expected).then(|| {
            let clause = item.describe(context);
            if item.value.is_unit() {
                format!("{clause}\n  {}", evidence::DEFAULT_VALUE)
            } else {
                format!("{clause}, and no element is\n  {}", evidence::CONVERSION)
            }
        });
        let comparison = Comparison {
            left: item.value.clone(),
            operator: if is_negated { "!in" } else { "in" },
            right: container,
            result: result != is_negated,
            vacuous_because,
            is_secret: item.operand.keys.has_secret(context),
        };
        self.note(context, position, comparison);
        (!self.expected).into()
    }

    fn note(self, context: &EvalContext, position: Position, comparison: Comparison) {
        let Some(run) = Run::in_tag(context.tag()) else { return };
        let source = context.source().map(str::to_owned);

        // A condition is evaluated from left to right, so any other notes are left over from a different condition.
        let operands = run.extension::<Operands>();
        let mut notes = lock(&operands.0);
        notes.retain(|note| note.source == source && note.position < position);
        notes.push(Note {
            source,
            assertion: self.assertion,
            position,
            comparison,
        });
    }
}

/// Returns whether a search has found a missing item, or has had no element to compare the item with.
fn is_vacuous_search(item: &Dynamic, container: &Dynamic, is_found: bool) -> bool {
    let lacks_alike = |container: &Dynamic| {
        let elements = container.as_array_ref();
        elements.is_ok_and(|all| !all.is_empty() && !all.iter().any(|element| are_alike(item, element)))
    };
    match container {
        _ if is_found => item.is_unit(),
        _ if container.is::<crate::tree::ArrayTree>() => lacks_alike(&open_tree(container.clone())),
        _ => lacks_alike(container),
    }
}
