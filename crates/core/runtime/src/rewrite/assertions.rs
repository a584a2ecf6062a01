//! Lets a failed `assert(a > b)` know the values of `a` and `b`.
//!
//! A function only gets the result of its argument. So each comparison in the condition becomes a node, which notes
//! the operands if the comparison fails. The agency has its ids both as numbers and as strings, so a comparison also
//! counts as failed if it holds only because `17` differs from `"17"`.
//!
//! The condition of a wait, as in `wait::poll(|| a > b)`, notes its operands in the same way, for the message of a
//! timeout. Its result always stays as it is.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use rhai::{Expr, FnCallExpr, OP_CONTAINS, Position, Stmt, Token};

use super::analysis::Analysis;
use super::ordering::ComparisonOperator;
use super::secrets::names_secret;
use super::visit::{self, Code, Part};
use super::{membership, node};
use crate::prelude::*;
use crate::{LargeInteger, tree};

/// The functions and methods that call a condition until it holds.
const WAITS: [&str; 3] = ["poll", "wait_for", "wait_until"];

/// A comparison that has failed in the condition of an assertion or a wait.
#[derive(Debug, Clone)]
pub struct FailedComparison {
    /// The operand before the operator.
    pub left: Dynamic,
    /// `==`, `!=`, `<`, `<=`, `>`, `>=`, `in` or `!in`.
    pub operator: &'static str,
    /// The operand after the operator.
    pub right: Dynamic,
    /// The result of the operator.
    pub result: bool,
    /// Whether the result is the expected one, but only because a number differs from the string of its digits.
    pub rests_on_digits: bool,
    /// Whether an operand has a secret's name in it.
    pub is_secret: bool,
}

/// The call that checks a condition.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Checker {
    /// The `assert` at this position.
    Assertion(Position),
    /// Whichever wait calls the condition.
    Wait,
}

/// A comparison with the place at which it is written.
#[derive(Debug)]
struct Note {
    source: Option<String>,
    checker: Checker,
    /// Position of the operator.
    position: Position,
    /// The number of notes before it.
    number: usize,
    comparison: FailedComparison,
}

/// The failed comparisons of a host since its last assertion, or the last attempt of a wait.
#[derive(Debug, Default)]
pub struct Operands {
    notes: Mutex<Vec<Note>>,
    /// The number of notes that have ever been made.
    count: AtomicUsize,
    /// Whether the result of the condition that has just returned has a secret's name in it.
    is_result_secret: AtomicBool,
}

impl Operands {
    /// Returns the failed comparisons in the condition of the assertion `call`, in the order of their evaluation.
    ///
    /// If the condition calls a function that has assertions of its own, the comparisons before that call are lost.
    pub fn take(&self, call: &Call) -> Vec<FailedComparison> {
        let mut notes = std::mem::take(&mut *lock(&self.notes));
        let assertion = Checker::Assertion(call.call_position());
        notes.retain(|note| note.source.as_deref() == call.call_source() && note.checker == assertion);
        notes.into_iter().map(|note| note.comparison).collect()
    }

    /// Exchanges the comparisons with those of a task.
    pub(crate) fn swap(&self, other: &Self) {
        agencysh_os::swap_contents(&self.notes, &other.notes);
    }

    /// Returns whether the condition of a wait has returned a value such as `` `still ${password}` `` since the last
    /// call.
    pub fn take_secret_result(&self) -> bool {
        self.is_result_secret.swap(false, Ordering::Relaxed)
    }

    /// Returns the failed comparisons in the conditions of waits since the last call.
    pub fn take_for_wait(&self) -> Vec<FailedComparison> {
        let mut notes = lock(&self.notes);
        let of_waits = notes.extract_if(.., |note| note.checker == Checker::Wait);
        of_waits.map(|note| note.comparison).collect()
    }
}

/// Rewrites the condition of each call of the built-in `assert`, and of each wait.
pub(super) fn apply(code: &mut Code, analysis: &Analysis, is_in_test: bool) {
    let waited_for = conditions_of_waits(code);
    let mut rule = AssertionRule {
        analysis,
        is_in_test,
        closures: Vec::from_iter(waited_for.iter().map(|name| (name.clone(), Claim::OF_WAIT))),
    };
    code.walk_up(&mut |part| {
        if let Part::Expression(Expr::FnCall(call, assertion)) = part
            && analysis.is_built_in(call, "assert", call.args.len())
            && let Some(condition) = call.args.first_mut()
        {
            rule.rewrite_condition(
                condition,
                Claim {
                    checker: Checker::Assertion(*assertion),
                    expected: true,
                    is_secret: false,
                },
            );
        }
    });

    // A closure's body is a separate function, which the walk could not reach from the assertion. Its last statement
    // continues the condition, and may lead to further closures.
    while let Some((name, claim)) = rule.closures.pop() {
        let Some(closure) = code.functions.iter_mut().find(|function| function.name == name) else {
            continue;
        };
        let statements = visit::body_mut(closure).statements_mut();
        if let Some(Stmt::Expr(result) | Stmt::Return(Some(result), ..)) = statements.last_mut() {
            let is_secret = names_secret(result);
            rule.rewrite_condition(result, claim);
            if waited_for.contains(&name) {
                watch_result(result, is_secret);
            }
        }
    }
}

/// Makes the result of a condition note whether it is a secret, and drop the notes of the statements before it. They
/// may have called the condition of another wait.
fn watch_result(result: &mut Expr, is_secret: bool) {
    node::wrap(result, move |context, result| {
        let Some(operands) = Run::in_tag(context.tag()).map(|run| run.extension::<Operands>()) else {
            return node::evaluate(context, result);
        };
        operands.take_for_wait();
        let value = node::evaluate(context, result);
        operands.is_result_secret.store(is_secret, Ordering::Relaxed);
        value
    });
}

/// Returns the names of the closures and functions that are passed to a wait, directly or in a variable.
fn conditions_of_waits(code: &mut Code) -> BTreeSet<ImmutableString> {
    let mut conditions = BTreeSet::new();
    let mut passed_variables = BTreeSet::new();
    let mut closure_variables = Vec::new();
    code.walk_up(&mut |part| match part {
        Part::Statement(Stmt::Var(declaration, ..)) if let Some((closure, _)) = visit::closure(&declaration.1) => {
            closure_variables.push((declaration.0.name.clone(), closure));
        }
        Part::Expression(Expr::FnCall(call, _) | Expr::MethodCall(call, _)) if WAITS.contains(&call.name.as_str()) => {
            for argument in &call.args {
                match argument {
                    Expr::Variable(variable, ..) => drop(passed_variables.insert(variable.1.clone())),
                    _ => conditions.extend(visit::closure(argument).map(|(name, _)| name)),
                }
            }
        }
        _ => {}
    });

    // A closure of the same name in another scope only makes a note that nobody reads.
    for (variable, closure) in closure_variables {
        if passed_variables.contains(&variable) {
            conditions.insert(closure);
        }
    }
    // Rhai also parses the name of a function as a variable.
    conditions.append(&mut passed_variables);
    conditions
}

struct AssertionRule<'a> {
    analysis: &'a Analysis,
    is_in_test: bool,
    /// The closures whose result is a part of a condition, and that have yet to be visited.
    closures: Vec<(ImmutableString, Claim)>,
}

impl AssertionRule<'_> {
    /// Replaces the comparisons of a condition, also those below `&&`, `||` and `!`.
    fn rewrite_condition(&mut self, condition: &mut Expr, claim: Claim) {
        if let Some(operator) = ComparisonOperator::of(condition, self.is_in_test) {
            return claim.about(condition).replace_comparison(condition, operator);
        }

        match node::unwrapped(condition) {
            Expr::And(parts, _) | Expr::Or(parts, _) => {
                for part in parts.iter_mut() {
                    self.rewrite_condition(part, claim);
                    claim.forget_if_it_holds(part);
                }
            }
            Expr::FnCall(call, _) if call.name == "!" => {
                let expected = !claim.expected;
                self.rewrite_condition(&mut call.args[0], Claim { expected, ..claim });
            }
            Expr::FnCall(call, _) if self.analysis.is_built_in(call, OP_CONTAINS, 2) => {
                *condition = node::unwrapped(condition).take();
                claim.about(condition).replace_membership(condition, self.analysis);
            }
            chain => {
                let claim = claim.about(chain);
                if let Some(Expr::MethodCall(call, _)) = visit::chain(chain).pop() {
                    self.rewrite_method(call, claim);
                }
            }
        }
    }

    /// Handles a condition that ends in a method call: replaces a negated `contains`, or queues the closure of `all` or
    /// `some`.
    fn rewrite_method(&mut self, call: &mut FnCallExpr, claim: Claim) {
        if self.analysis.is_built_in(call, OP_CONTAINS, 1) && !claim.expected && claim.rejects_digits() {
            claim.replace_contains_method(call);
        } else if let ("all" | "some", [argument]) = (call.name.as_str(), &call.args[..]) {
            // The result of `list.all(f)` and `list.some(f)` depends on the results of `f`.
            self.closures
                .extend(visit::closure(argument).map(|(name, _)| (name, claim)));
        }
    }
}

/// The expected truth value of one part of the condition of an assertion or a wait. `assert(a && !b)` claims that `a`
/// is true and `b` is false.
#[derive(Clone, Copy)]
struct Claim {
    checker: Checker,
    /// The result that is expected: `false` below a `!`.
    expected: bool,
    /// Whether an operand has a secret's name in it.
    is_secret: bool,
}

impl Claim {
    const OF_WAIT: Self = Self {
        checker: Checker::Wait,
        expected: true,
        is_secret: false,
    };

    /// Returns the claim for a part of the condition that has operands.
    fn about(self, part: &mut Expr) -> Self {
        let is_secret = self.is_secret || names_secret(part);
        Self { is_secret, ..self }
    }

    /// Returns whether a result that only rests on `17` differing from `"17"` fails the claim.
    fn rejects_digits(self) -> bool {
        self.checker != Checker::Wait
    }

    /// Replaces a comparison by a node that records its operands if the result contradicts this claim, or supports it
    /// only as `17 != "17"` does. In both cases, the node's value fails the claim.
    fn replace_comparison(self, comparison: &mut Expr, operator: ComparisonOperator) {
        operator.replace(comparison, move |context, mut left, right| {
            let value = operator.compare(context, &mut left, right.clone())?;
            let Ok(result) = value.as_bool() else { return Ok(value) };
            let are_unequal = matches!((operator.symbol, result), ("!=", true) | ("==", false));
            let rests_on_digits =
                self.rejects_digits() && result == self.expected && are_unequal && differ_only_in_form(&left, &right);
            if result == self.expected && !rests_on_digits {
                return Ok(value);
            }

            let comparison = FailedComparison {
                left,
                operator: operator.symbol,
                right,
                result,
                rests_on_digits,
                is_secret: self.is_secret,
            };
            Ok(self.record_failure(&node::call_at(context, operator.symbol, operator.position), comparison))
        });
    }

    /// Drops the notes of a part of a condition that supports the claim, as `1 > 5 || 9 > 5` does.
    fn forget_if_it_holds(self, part: &mut Expr) {
        node::wrap(part, move |context, part| {
            let Some(operands) = Run::in_tag(context.tag()).map(|run| run.extension::<Operands>()) else {
                return node::evaluate(context, part);
            };
            let earlier = operands.count.load(Ordering::Relaxed);
            let value = node::evaluate(context, part)?;
            if value.as_bool() == Ok(self.expected) {
                lock(&operands.notes).retain(|note| note.number < earlier);
            }
            Ok(value)
        });
    }

    /// Returns the comparison of a search that has had the wrong result, or has missed `"17"` when looking for `17`.
    fn failed_search(self, item: &Dynamic, container: &Dynamic, is_found: bool) -> Option<FailedComparison> {
        let rests_on_digits =
            self.rejects_digits() && !is_found && !self.expected && contains_in_other_form(container, item);
        if is_found == self.expected && !rests_on_digits {
            return None;
        }

        Some(FailedComparison {
            left: item.clone(),
            operator: "in",
            right: container.clone(),
            result: is_found,
            rests_on_digits,
            is_secret: self.is_secret,
        })
    }

    /// Replaces `item in container` or `item !in container`, which is the negation of a call of `contains`.
    fn replace_membership(self, test: &mut Expr, analysis: &Analysis) {
        let is_negated = matches!(test, Expr::FnCall(call, _) if call.op_token == Some(Token::NotIn));
        let position = test.position();
        membership::replace(test, analysis, move |context, test| {
            // The container is only borrowed during the search, so the observer has to copy it if the claim fails.
            let failed = std::cell::Cell::new(None);
            let observe = |item: &Dynamic, container: &Dynamic, result: &Dynamic| {
                let failure = match result.as_bool() {
                    Ok(is_found) => self.failed_search(item, container, is_found),
                    Err(_) => None,
                };
                failed.set(failure);
            };
            let value = test.test(context, Some(&observe))?;
            let Some(mut comparison) = failed.take() else {
                return Ok(value);
            };

            if is_negated {
                comparison.operator = "!in";
                comparison.result = !comparison.result;
            }
            Ok(self.record_failure(&node::call_at(context, OP_CONTAINS, position), comparison))
        });
    }

    /// Replaces the method in `!container.contains(item)`. Its operands are only shown if they are the same number.
    fn replace_contains_method(self, method: &mut FnCallExpr) {
        node::replace_method(method, move |call, container, item| {
            // As in Rhai, a function that a map stores under this name takes precedence over the built-in one.
            let own = container
                .as_map_ref()
                .ok()
                .and_then(|map| map.get(OP_CONTAINS)?.clone().try_cast::<FnPtr>());
            let value = match own {
                Some(closure) => closure.call_raw(call, Some(container), [item.clone()])?,
                None => call.call_fn_raw(OP_CONTAINS, true, true, &mut [container, &mut item.clone()])?,
            };
            if value.as_bool() == Ok(false)
                && let Some(comparison) = self.failed_search(&item, container, false)
            {
                return Ok(self.record_failure(call, comparison));
            }
            Ok(value)
        });
    }

    /// Notes a comparison, and returns the result that fails the claim.
    fn record_failure(self, call: &Call, comparison: FailedComparison) -> Dynamic {
        if let Ok(run) = Run::of(call) {
            let source = call.call_source().map(str::to_owned);
            let position = call.call_position();
            // A condition is evaluated from left to right, so any other notes are left over from a different one.
            let operands = run.extension::<Operands>();
            let mut notes = lock(&operands.notes);
            // An assertion may call a function that is also the condition of a wait, so each leaves the other's alone.
            let is_of_other = |note: &Note| (note.checker == Checker::Wait) != (self.checker == Checker::Wait);
            notes.retain(|note| is_of_other(note) || (note.source == source && note.position < position));
            notes.push(Note {
                source,
                checker: self.checker,
                position,
                number: operands.count.fetch_add(1, Ordering::Relaxed),
                comparison,
            });
        }
        (!self.expected).into()
    }
}

/// Returns whether two unequal values would be equal if each number were the string of its digits.
pub fn differ_only_in_form(left: &Dynamic, right: &Dynamic) -> bool {
    if let (Ok(left), Ok(right)) = (left.as_array_ref(), right.as_array_ref()) {
        return left.len() == right.len() && left.iter().zip(right.iter()).all(|(a, b)| differ_only_in_form(a, b));
    }
    if let (Ok(left), Ok(right)) = (left.as_map_ref(), right.as_map_ref()) {
        return left.keys().eq(right.keys())
            && left
                .values()
                .zip(right.values())
                .all(|(a, b)| differ_only_in_form(a, b));
    }

    match (left.as_immutable_string_ref(), right.as_immutable_string_ref()) {
        (Ok(left), Ok(right)) => *left == *right,
        _ if left.is_int() && right.is_int() => left.as_int() == right.as_int(),
        // The error of `as_bool` is the name of the type, so `()` equals only `()`.
        _ if left.is_bool() || left.is_unit() => left.as_bool() == right.as_bool(),
        _ => number_or_string_text(left).is_some_and(|left| Some(left) == number_or_string_text(right)),
    }
}

/// Returns whether `container` is a list with an element that [differs only in form](differ_only_in_form) from `item`.
fn contains_in_other_form(container: &Dynamic, item: &Dynamic) -> bool {
    if let Some(json) = tree::of_tree(container) {
        return json.as_array().is_some() && contains_in_other_form(&tree::top_level(&json), item);
    }
    let Ok(elements) = container.as_array_ref() else {
        return false;
    };
    elements.iter().any(|element| differ_only_in_form(item, element))
}

/// Formats a finite number or a string. Returns `None` for all other values.
fn number_or_string_text(value: &Dynamic) -> Option<String> {
    if let Some(large) = LargeInteger::of(value) {
        return Some(large.0.to_string());
    }
    if let Ok(float) = value.as_float()
        && float.is_finite()
    {
        return Some(float.to_string());
    }
    if value.is_int() || value.is_string() {
        return Some(value.to_string());
    }
    None
}
