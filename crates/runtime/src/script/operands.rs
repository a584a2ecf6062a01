//! Lets a failed `assert(a > b)` know the values of `a` and `b`.
//!
//! A function only gets the result of its argument, and Rhai does not let us change the syntax tree of a function. So a
//! script with comparisons in the conditions of assertions is parsed a second time, with a custom operator of the same
//! precedence for each of them, which applies Rhai's operator and notes the operands. Positions stay as they are, and
//! each operand is evaluated once, in the same order.

use std::any::TypeId;
use std::collections::HashSet;
use std::sync::Mutex;

use rhai::{AST, ASTNode, Engine, Expr, FnCallExpr, FuncRegistration, Module, Position, Stmt, Token};

use crate::dispatch::add_function;
use crate::prelude::*;

const OPERATORS: [Token; 8] = [
    Token::EqualsTo,
    Token::NotEqualsTo,
    Token::LessThan,
    Token::LessThanEqualsTo,
    Token::GreaterThan,
    Token::GreaterThanEqualsTo,
    Token::In,
    Token::NotIn,
];

/// Rhai turns `item in container` into a call of this function.
const CONTAINS: &str = "contains";

/// Name of the custom operator that stands for `operator`. Scripts cannot write it.
fn custom_name(operator: &Token) -> String {
    format!("noted${}", operator.literal_syntax())
}

/// A comparison that was evaluated in the condition of an assertion.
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

/// A comparison with the place at which it is written.
#[derive(Debug)]
struct Note {
    source: Option<String>,
    /// Position of the operator.
    position: Position,
    comparison: Comparison,
}

/// The comparisons in the assertions of a host.
#[derive(Debug, Default)]
pub struct Operands {
    /// Positions of the operators to replace, while a script is parsed the second time.
    replaced: Mutex<HashSet<Position>>,
    /// The position of each replaced operator with that of its assertion.
    places: Mutex<HashSet<(Position, Position)>>,
    /// The comparisons since the last assertion.
    notes: Mutex<Vec<Note>>,
}

impl Operands {
    /// Returns the comparisons in the condition of the assertion `call`, in the order of their evaluation.
    ///
    /// Those before a call of a function that has assertions of its own are missing.
    pub fn take(&self, call: &Call) -> Vec<Comparison> {
        let mut notes = std::mem::take(&mut *lock(&self.notes));
        let places = lock(&self.places);
        notes.retain(|note| {
            note.source.as_deref() == call.call_source() && places.contains(&(note.position, call.call_position()))
        });
        notes.into_iter().map(|note| note.comparison).collect()
    }

    fn note(&self, call: &Call, comparison: Comparison) {
        let (source, position) = (call.call_source().map(str::to_owned), call.call_position());
        let mut notes = lock(&self.notes);
        // a condition is evaluated from left to right: all others are left over from another one
        notes.retain(|note| note.source == source && note.position < position);
        notes.push(Note {
            source,
            position,
            comparison,
        });
    }

    /// Returns `ast`, or what `parse` makes of the same text with the custom operators.
    pub(super) fn prepare<E>(&self, ast: AST, parse: impl FnOnce() -> Result<AST, E>) -> Result<AST, E> {
        let places = operators_in_assertions(&ast);
        if places.is_empty() {
            return Ok(ast);
        }

        *lock(&self.replaced) = places.iter().map(|(operator, _)| *operator).collect();
        let parsed = parse();
        lock(&self.replaced).clear();
        lock(&self.places).extend(places);
        parsed
    }

    /// For `Engine::on_parse_token`.
    #[inline]
    pub(super) fn token(&self, token: Token, position: Position) -> Token {
        if OPERATORS.contains(&token) && lock(&self.replaced).contains(&position) {
            Token::Custom(Box::new(custom_name(&token).into()))
        } else {
            token
        }
    }
}

/// Lets `engine` parse the custom operators.
pub(super) fn declare(engine: &mut Engine) {
    for operator in &OPERATORS {
        let precedence = operator.precedence().map_or(0, std::num::NonZeroU8::get);
        engine
            .register_custom_operator(custom_name(operator), precedence)
            .expect("comparisons have a precedence, and the name is no symbol of Rhai");
    }
}

/// Adds the functions of the custom operators.
pub(crate) fn register(module: &mut Module) {
    for token in &OPERATORS {
        let registration = FuncRegistration::new(custom_name(token));
        let operator = token.literal_syntax();
        add_function(
            module,
            registration,
            [TypeId::of::<Dynamic>(); 2],
            move |call, operands| {
                let (Some(call), [left, right]) = (call, operands) else {
                    return Ok(Dynamic::UNIT);
                };
                apply_and_note(&call, left.flatten_clone(), operator, right.flatten_clone())
            },
        );
    }
}

fn apply_and_note(call: &Call, left: Dynamic, operator: &'static str, right: Dynamic) -> EngineResult<Dynamic> {
    let value = apply(call, left.clone(), operator, right.clone())?;
    if let (Ok(result), Ok(run)) = (value.as_bool(), Run::of(call)) {
        let comparison = Comparison {
            left,
            operator,
            right,
            result,
        };
        run.extension::<Operands>().note(call, comparison);
    }
    Ok(value)
}

/// Evaluates a comparison as Rhai does.
fn apply(call: &Call, mut left: Dynamic, operator: &str, mut right: Dynamic) -> EngineResult<Dynamic> {
    match operator {
        "in" => call.call_fn_raw(CONTAINS, true, false, &mut [&mut right, &mut left]),
        "!in" => call.call_native_fn_raw("!", false, &mut [&mut apply(call, left, "in", right)?]),
        _ => call.call_native_fn_raw(operator, false, &mut [&mut left, &mut right]),
    }
}

/// Returns the position of each comparison in the condition of an assertion, with that of the assertion.
fn operators_in_assertions(ast: &AST) -> Vec<(Position, Position)> {
    // a function of the script has to be called by the script, which gives it its imports and constants
    let has_own_contains = ast.iter_fn_def().any(|function| function.name == CONTAINS);

    let mut places = Vec::new();
    ast.walk(&mut |nodes| {
        if let Some(ASTNode::Expr(Expr::FnCall(call, position)) | ASTNode::Stmt(Stmt::FnCall(call, position))) =
            nodes.last()
            && is_assertion(call)
            && let Some(condition) = call.args.first()
        {
            let operators = comparisons(condition, has_own_contains).into_iter();
            places.extend(operators.map(|operator| (operator, *position)));
        }
        true
    });
    places
}

/// Goes by the name alone. That is harmless for another function of such a name, whose arguments stay the same.
fn is_assertion(call: &FnCallExpr) -> bool {
    if call.is_qualified() {
        ["is_true", "is_false"].contains(&call.name.as_str())
    } else {
        call.name == "assert"
    }
}

/// Returns the positions of the comparisons that `&&`, `||` and `!` join to a condition.
fn comparisons(condition: &Expr, has_own_contains: bool) -> Vec<Position> {
    let (call, position) = match condition {
        Expr::And(parts, _) | Expr::Or(parts, _) => {
            return parts
                .iter()
                .flat_map(|part| comparisons(part, has_own_contains))
                .collect();
        }
        Expr::FnCall(call, position) if !call.is_qualified() => (call, *position),
        _ => return Vec::new(),
    };

    let is_comparison = match (call.name.as_str(), &call.args[..]) {
        ("!", [operand]) => return comparisons(operand, has_own_contains),
        // Rhai evaluates the container first unless it is a variable; a custom operator evaluates it last
        (CONTAINS, [container, item]) => {
            let has_same_meaning = matches!(container, Expr::Variable(..))
                || item.is_constant()
                || only_reads(container) && only_reads(item);
            has_same_meaning && !has_own_contains
        }
        _ => call.op_token.as_ref().is_some_and(|token| OPERATORS.contains(token)),
    };
    if is_comparison { vec![position] } else { Vec::new() }
}

/// Returns whether an expression consists of constants, arrays, variables, properties and indexes.
fn only_reads(expression: &Expr) -> bool {
    match expression {
        Expr::Dot(parts, ..) | Expr::Index(parts, ..) => only_reads(&parts.lhs) && only_reads(&parts.rhs),
        Expr::Array(elements, _) => elements.iter().all(only_reads),
        Expr::Variable(..) | Expr::Property(..) => true,
        other => other.is_constant(),
    }
}
