//! Lets a failed `assert(a > b)` know the values of `a` and `b`.
//!
//! A function only gets the result of its argument, and Rhai does not let us change the syntax tree of a function. So
//! if a script's assertions contain comparisons, it is parsed a second time, with each of these comparisons replaced by
//! a custom operator of the same precedence. The custom operator applies Rhai's operator and notes the operands if the
//! comparison fails. Positions stay as they are, and each operand is evaluated once, in the same order.
//!
//! Rhai passes a variable by reference only as the first argument. In `key in map`, the two tokens therefore change
//! places, so that the map is not copied.

use std::any::TypeId;
use std::collections::{HashMap, HashSet};
use std::sync::Mutex;

use rhai::{AST, ASTNode, Engine, Expr, FuncRegistration, Module, Position, RhaiFunc, Shared, Stmt, Token};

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

/// The context in which a comparison occurs. Each Rhai operator has one custom operator for each context.
#[derive(Debug, Clone, Copy)]
struct Usage {
    /// The result that the assertion expects: `false` below a `!`.
    expected: bool,
    /// Whether the operands have changed places.
    is_swapped: bool,
}

impl Usage {
    /// Name of the custom operator that stands for `operator`.
    ///
    /// If the name is an identifier, Rhai calls the operator as a function and passes the first operand by reference.
    /// For any other name, Rhai evaluates both operands from left to right, as it does for its own operators.
    fn custom_name(self, operator: &Token) -> String {
        let (symbol, expected) = (operator.literal_syntax(), self.expected);
        if self.is_swapped {
            format!("__noted_{}_{expected}", symbol.replace('!', "not_"))
        } else {
            format!("noted${symbol}${expected}")
        }
    }
}

fn custom_operators() -> Vec<(Token, Usage)> {
    let in_order = OPERATORS.map(|operator| (operator, false));
    let mut all = Vec::new();
    for (operator, is_swapped) in in_order.into_iter().chain([(Token::In, true), (Token::NotIn, true)]) {
        all.extend([true, false].map(|expected| (operator.clone(), Usage { expected, is_swapped })));
    }
    all
}

/// What takes the place of a token when a script is parsed the second time.
#[derive(Debug)]
enum Replacement {
    Operator(Usage),
    Operand(Token),
}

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
    /// The tokens to replace, while a script is parsed the second time.
    replaced: Mutex<HashMap<Position, Replacement>>,
    /// Pairs of positions: a replaced token, and the assertion that contains it.
    places: Mutex<HashSet<(Position, Position)>>,
    /// The failed comparisons since the last assertion.
    notes: Mutex<Vec<Note>>,
}

impl Operands {
    /// Returns the failed comparisons in the condition of the assertion `call`, in the order of their evaluation.
    ///
    /// If the condition calls a function that has assertions of its own, the comparisons before that call are lost.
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
        // A condition is evaluated from left to right, so any other notes are left over from a different condition.
        notes.retain(|note| note.source == source && note.position < position);
        notes.push(Note {
            source,
            position,
            comparison,
        });
    }

    /// Returns `ast` unchanged, or the result of parsing the same text again with the custom operators.
    pub(super) fn prepare<E>(&self, ast: AST, parse: impl FnOnce() -> Result<AST, E>) -> Result<AST, E> {
        let mut replaced = HashMap::new();
        for (assertion, replacements) in assertions(&ast) {
            lock(&self.places).extend(replacements.iter().map(|(position, _)| (*position, assertion)));
            replaced.extend(replacements);
        }
        if replaced.is_empty() {
            return Ok(ast);
        }

        *lock(&self.replaced) = replaced;
        let parsed = parse();
        lock(&self.replaced).clear();
        parsed
    }

    /// For `Engine::on_parse_token`.
    #[inline]
    pub(super) fn token(&self, token: Token, position: Position) -> Token {
        let is_operator = OPERATORS.contains(&token);
        if !is_operator && !matches!(token, Token::Identifier(_) | Token::StringConstant(_)) {
            return token;
        }

        match lock(&self.replaced).get(&position) {
            Some(Replacement::Operator(usage)) if is_operator => {
                Token::Custom(Box::new(usage.custom_name(&token).into()))
            }
            Some(Replacement::Operand(other)) => other.clone(),
            _ => token,
        }
    }
}

/// Lets `engine` parse the custom operators.
pub(super) fn declare(engine: &mut Engine) {
    for (operator, usage) in custom_operators() {
        let precedence = operator.precedence().map_or(0, std::num::NonZeroU8::get);
        engine
            .register_custom_operator(usage.custom_name(&operator), precedence)
            .expect("comparisons have a precedence, and the name is no symbol of Rhai");
    }
}

/// Adds the functions of the custom operators.
pub(crate) fn register(module: &mut Module) {
    for (token, usage) in custom_operators() {
        let operator = token.literal_syntax();
        let compare = move |call: Option<Call>, operands: &mut [&mut Dynamic]| {
            let (Some(call), [first, second]) = (call, operands) else {
                return Ok(Dynamic::UNIT);
            };
            let (left, right) = if usage.is_swapped {
                (second, first)
            } else {
                (first, second)
            };
            apply_and_note(&call, left, operator, right, usage.expected)
        };

        // for anything but a method, Rhai would copy the first argument
        let function = RhaiFunc::Method {
            func: Shared::new(compare),
            has_context: true,
            is_pure: true,
            is_volatile: true,
        };
        let registration = FuncRegistration::new(usage.custom_name(&token));
        registration.set_into_module_raw(module, [TypeId::of::<Dynamic>(); 2], function);
    }
}

fn apply_and_note(
    call: &Call,
    left: &mut Dynamic,
    operator: &'static str,
    right: &mut Dynamic,
    expected: bool,
) -> EngineResult<Dynamic> {
    let value = apply(call, left, operator, right)?;
    if value.as_bool() == Ok(!expected)
        && let Ok(run) = Run::of(call)
    {
        let comparison = Comparison {
            left: left.flatten_clone(),
            operator,
            right: right.flatten_clone(),
            result: !expected,
        };
        run.extension::<Operands>().note(call, comparison);
    }
    Ok(value)
}

/// Evaluates a comparison as Rhai does, keeping both operands. A call consumes its second argument, so that is cloned.
fn apply(call: &Call, left: &mut Dynamic, operator: &str, right: &mut Dynamic) -> EngineResult<Dynamic> {
    match operator {
        "in" => call.call_fn_raw(CONTAINS, true, false, &mut [right, &mut left.clone()]),
        "!in" => call.call_native_fn_raw("!", false, &mut [&mut apply(call, left, "in", right)?]),
        _ => call.call_native_fn_raw(operator, true, &mut [left, &mut right.clone()]),
    }
}

/// Returns the position of each assertion, with the replacements in its condition.
///
/// Assertions are recognized by name only. That is harmless for an unrelated `assert`, whose arguments do not change.
fn assertions(ast: &AST) -> Vec<(Position, Vec<(Position, Replacement)>)> {
    // If the script defines `contains`, it must make the call itself, so that its imports and constants are visible.
    let has_own_contains = ast.iter_fn_def().any(|function| function.name == CONTAINS);

    let mut places = Vec::new();
    ast.walk(&mut |nodes| {
        if let Some(ASTNode::Expr(Expr::FnCall(call, position)) | ASTNode::Stmt(Stmt::FnCall(call, position))) =
            nodes.last()
            && call.name == "assert"
            && !call.is_qualified()
            && let Some(condition) = call.args.first()
        {
            places.push((*position, replacements(condition, true, has_own_contains)));
        }
        true
    });
    places
}

/// Returns the replacements for the comparisons in a condition, looking inside `&&`, `||` and `!`.
fn replacements(condition: &Expr, expected: bool, has_own_contains: bool) -> Vec<(Position, Replacement)> {
    let (call, position) = match condition {
        Expr::And(parts, _) | Expr::Or(parts, _) => {
            return parts
                .iter()
                .flat_map(|part| replacements(part, expected, has_own_contains))
                .collect();
        }
        Expr::FnCall(call, position) if !call.is_qualified() => (call, *position),
        _ => return Vec::new(),
    };

    let operator = |is_swapped| (position, Replacement::Operator(Usage { expected, is_swapped }));

    match (call.name.as_str(), &call.args[..]) {
        // `!in` is one token, of which Rhai makes two calls at the same position
        ("!", [operand @ Expr::FnCall(_, inner)]) if *inner == position => {
            replacements(operand, expected, has_own_contains)
        }
        ("!", [operand]) => replacements(operand, !expected, has_own_contains),
        // The item comes first only in `item in container`, not in an explicit call of `contains(…)`.
        (CONTAINS, [container, item]) if !has_own_contains && item.start_position() < position => {
            if let (Some(container_token), Some(item_token)) = (single_token(container), single_token(item)) {
                return vec![
                    (item.position(), Replacement::Operand(container_token)),
                    operator(true),
                    (container.position(), Replacement::Operand(item_token)),
                ];
            }

            // Rhai evaluates the container first unless it is a variable; a custom operator evaluates it last
            let has_same_meaning = matches!(container, Expr::Variable(..))
                || item.is_constant()
                || only_reads(container) && only_reads(item);
            if has_same_meaning {
                vec![operator(false)]
            } else {
                Vec::new()
            }
        }
        _ if call.op_token.as_ref().is_some_and(|token| OPERATORS.contains(token)) => vec![operator(false)],
        _ => Vec::new(),
    }
}

/// Returns the token of a string literal or a local variable. Neither can fail, so its position does not matter.
///
/// The engine does not optimize, so a constant string is always one literal.
fn single_token(operand: &Expr) -> Option<Token> {
    match operand {
        Expr::StringConstant(text, _) => Some(Token::StringConstant(Box::new(text.as_str().into()))),
        Expr::Variable(variable, Some(_), _) => Some(Token::Identifier(Box::new(variable.1.as_str().into()))),
        _ => None,
    }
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
