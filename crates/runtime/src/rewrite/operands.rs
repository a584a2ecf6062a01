//! Lets a failed `assert(a > b)` know the values of `a` and `b`.
//!
//! A function only gets the result of its argument. So each comparison in the condition becomes a node, which applies
//! Rhai's operator and notes the operands if the comparison fails. Each operand is evaluated once, in the same order.

use std::sync::Mutex;

use rhai::{EvalContext, Expr, Position, Token};

use super::membership::Membership;
use super::node::{self, evaluate};
use crate::prelude::*;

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
    /// What the operator has returned.
    pub result: bool,
}

/// The place of an expression in the condition of an assertion.
#[derive(Debug, Clone, Copy)]
pub(super) struct Claim {
    /// The position of the assertion.
    pub(super) assertion: Position,
    /// The result that the assertion expects: `false` below a `!`.
    pub(super) expected: bool,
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

impl Claim {
    /// Returns the replacement of `left operator right`.
    pub(super) fn comparison(self, left: Expr, operator: &'static str, right: Expr, position: Position) -> Expr {
        node::new(position, move |context| {
            let mut left = evaluate(context, &left)?.flatten();
            let right = evaluate(context, &right)?.flatten();

            // A call consumes its second argument.
            let call = node::call_at(context, operator, position);
            let result = call.call_native_fn_raw(operator, true, &mut [&mut left, &mut right.clone()])?;
            if result.as_bool() == Ok(!self.expected) {
                let comparison = Comparison {
                    left,
                    operator,
                    right,
                    result: !self.expected,
                };
                self.note(context, position, comparison);
            }
            Ok(result)
        })
    }

    /// Returns the replacement of the call of `contains` that `in` or `!in` stands for.
    pub(super) fn membership(self, test: Membership, is_negated: bool, position: Position) -> Expr {
        node::new(position, move |context| {
            let failed = std::cell::OnceCell::new();
            let observe = |item: &Dynamic, container: &Dynamic, result: &Dynamic| {
                if result.as_bool() == Ok(!self.expected) {
                    failed.get_or_init(|| Comparison {
                        left: item.clone(),
                        operator: if is_negated { "!in" } else { "in" },
                        right: container.clone(),
                        result: self.expected == is_negated,
                    });
                }
            };

            let result = test.test(context, Some(&observe))?;
            if let Some(comparison) = failed.into_inner() {
                self.note(context, position, comparison);
            }
            Ok(result)
        })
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
