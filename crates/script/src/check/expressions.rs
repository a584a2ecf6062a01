//! Warnings about expressions that have another value than in JavaScript, or one that nothing uses.

use std::ops::{Range, RangeInclusive};

use rhai::{AST, ASTNode, Expr, FnCallExpr, INT, Position, Stmt};

use super::names::Names;
use super::source_text::{closing_parenthesis, position};
use super::warnings::Warnings;
use crate::ast_path::path_parts;
use crate::diagnosis::{corrected_line, is_foreign_type, with_grouped_bits, with_type_names};
use crate::tokens::{Token, TokenKind, tokenize};

/// Functions of strings that take plain text, and what does the same with a regular expression.
const TEXT_FUNCTIONS: &[(&str, &str)] = &[
    ("contains", "regex::is_match"),
    ("replace", "regex::replace"),
    ("replaced", "regex::replace"),
    ("split", "regex::split"),
];

pub(super) const COMPARISONS: &[&str] = &["!=", "<", "<=", "==", ">", ">="];

pub(super) struct SuspiciousExpression {
    pub(super) kind: &'static str,
    pub(super) position: Position,
    pub(super) message: String,
    pub(super) hint: Hint,
}

/// Returns a call for the code of its value and its arguments.
pub(super) type CorrectedCall = Box<dyn Fn(&str, &str) -> String>;

pub(super) enum Hint {
    /// The line with one text replaced by another.
    Replace(String, String),
    /// The line with another call in place of the one whose value begins at this position.
    Call(Position, CorrectedCall),
    /// The line with the names of types that `type_of` returns.
    TypeNames,
    /// The line with parentheses around a bit operation.
    GroupedBits,
    /// The line without constructs of other languages; this text if there are none.
    Construct(&'static str),
    /// Advice without a line.
    Text(&'static str),
}

impl Warnings<'_> {
    /// Expressions with a surprising value.
    pub(super) fn expressions(&mut self, ast: &AST, names: &Names) {
        let mut found: Vec<SuspiciousExpression> = Vec::new();
        ast.walk(&mut |nodes| {
            found.extend(type_name(nodes));
            found.extend(empty_range(nodes));
            found.extend(format_specifier(nodes));
            found.extend(regular_expression(nodes));
            found.extend(negative_length(nodes));
            found.extend(names.index_in_list(nodes));
            found.extend(bits_of_comparison(nodes));
            found.extend(conversion_to_int32(nodes));
            found.extend(names.decimal_logarithm(nodes));
            found.extend(names.text_after_list(nodes));
            found.extend(names.change_of_result(nodes));
            found.extend(names.length_of_map(nodes));
            found.extend(names.last_element(nodes));
            found.extend(names.change_of_last_element(nodes));
            found.extend(names.change_of_copy(nodes));
            true
        });
        for SuspiciousExpression { kind, position, message, hint } in found {
            let position = self.original_position(position);
            let Some(line) = self.line(position) else { continue };
            let column = position.position().unwrap_or(1) - 1;
            let corrected = match hint {
                Hint::Replace(old, new) => Ok(line.replacen(&old, &new, 1)),
                Hint::Text(hint) => Err(hint),
                Hint::TypeNames => Ok(with_type_names(line)),
                Hint::GroupedBits => match with_grouped_bits(line, column) {
                    Some(corrected) => Ok(corrected),
                    None => continue,
                },
                Hint::Call(start, call) => {
                    let start = self.original_position(start);
                    // the value may begin in an earlier line
                    let start = start.position().filter(|_| start.line() == position.line());
                    start.and_then(|start| with_call(line, start - 1, column, call)).ok_or(
                        match kind {
                            "empty_range" => "write a range: list.extract(0..list.len() - 1)",
                            _ => "see `agencysh doc regex`",
                        },
                    )
                }
                Hint::Construct(hint) => {
                    corrected_line(line, column, self.has_directive).ok_or(hint)
                }
            };
            let hint = match corrected {
                Ok(corrected) => format!("write: {}", corrected.trim()),
                Err(hint) => hint.to_owned(),
            };
            self.add(kind, position, message, hint);
        }
    }

    /// `if x { "a" }` before another statement or in a loop, where `return` is missing. The compiler removes such values.
    pub(super) fn unused_values(&mut self, text: &str) {
        let tokens: Vec<Token> =
            tokenize(text).into_iter().filter(|token| !token.is_trivia()).collect();
        let word = |index: usize| tokens.get(index).map_or("", |token| token.text(text));
        // around the current token
        let mut open = vec![OpenBracket { is_block: true, ..OpenBracket::default() }];
        let mut unused = Vec::new();
        for index in 0..tokens.len() {
            let Some(innermost) = open.last_mut() else { return };
            match tokens[index].kind {
                TokenKind::Open => open.push(OpenBracket {
                    is_block: word(index) == "{",
                    statement: index + 1,
                    values: Vec::new(),
                }),
                TokenKind::Close => {
                    let mut block = open.pop().unwrap_or_default();
                    let Some(outer) =
                        open.last_mut().filter(|outer| block.is_block && outer.is_block)
                    else {
                        continue;
                    };
                    let last = &tokens[block.statement..index];
                    if !last.is_empty()
                        && last.iter().all(|token| is_value(token.text(text), token))
                    {
                        block.values.push((last[0].start, last[last.len() - 1].end));
                    }
                    let next = word(index + 1);
                    match word(outer.statement) {
                        "if" => outer.values.append(&mut block.values),
                        // not `for x in if a { b } else { c } {`
                        "do" | "for" | "loop" | "while" if !["else", "{"].contains(&next) => {
                            unused.append(&mut block.values);
                        }
                        _ => {}
                    }
                    if !["", "else", "{", "}", ")", ";", ",", "."].contains(&next) {
                        unused.append(&mut outer.values);
                        outer.statement = index + 1;
                    }
                }
                _ if word(index) == ";" => {
                    innermost.values.clear();
                    innermost.statement = index + 1;
                }
                _ => {}
            }
        }
        for (start, end) in unused {
            let (before, value) = (&text[..start], &text[start..end]);
            let line_start = before.rfind('\n').map_or(0, |at| at + 1);
            let after = text[end..].lines().next().unwrap_or_default();
            let hint =
                format!("write: {}return {value};{after}", before[line_start..].trim_start());
            let column = before[line_start..].chars().count() + 1;
            let at = position(before.matches('\n').count() + 1, column);
            self.add("unused_value", at, "nothing uses this value".to_owned(), hint);
        }
    }
}

/// A bracket that is not closed yet.
#[derive(Default)]
struct OpenBracket {
    is_block: bool,
    /// Index of the first token of the current statement.
    statement: usize,
    /// Ranges of the values of the current statement: those at the end of its blocks.
    values: Vec<(usize, usize)>,
}

/// Returns whether a token may be part of a value without calls.
fn is_value(text: &str, token: &Token) -> bool {
    match token.kind {
        TokenKind::Word => !["break", "continue", "return", "throw"].contains(&text),
        TokenKind::Operator => {
            ["+", "-", "*", ".", ",", ":", "::", "==", "!=", "&&", "||", "??", "?."].contains(&text)
        }
        TokenKind::Open => text != "(" && text != "{",
        _ => true,
    }
}

/// `type_of(x) == "number"`
fn type_name(nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
    let ASTNode::Expr(Expr::FnCall(comparison, position)) = nodes.last()? else { return None };
    let [Expr::FnCall(call, _), Expr::StringConstant(name, _)] = comparison.args.as_slice() else {
        return None;
    };
    let is_wrong =
        COMPARISONS.contains(&&*comparison.name) && call.name == "type_of" && is_foreign_type(name);
    is_wrong.then(|| SuspiciousExpression {
        kind: "type_name",
        position: *position,
        message: format!("'type_of' never returns \"{name}\""),
        hint: Hint::TypeNames,
    })
}

/// `print("%s", name)`
fn format_specifier(nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
    let (ASTNode::Stmt(Stmt::FnCall(call, position)) | ASTNode::Expr(Expr::FnCall(call, position))) =
        nodes.last()?
    else {
        return None;
    };
    let [Expr::StringConstant(format, _), _, ..] = call.args.as_slice() else { return None };
    let specifier =
        ["%s", "%d", "%i", "%f", "%o", "%j"].into_iter().find(|one| format.contains(one))?;
    (call.name == "print").then(|| SuspiciousExpression {
        kind: "format_specifier",
        position: *position,
        message: format!("'print' does not replace {specifier}"),
        hint: Hint::Construct("write the values in back-quotes: `${name}`"),
    })
}

/// Returns a line with another call in place of the one whose value begins at `start`, and whose function at `column`.
fn with_call(
    line: &str,
    start: usize,
    column: usize,
    call: impl Fn(&str, &str) -> String,
) -> Option<String> {
    let part = |from: usize, to: usize| line.chars().skip(from).take(to - from).collect::<String>();
    let code = part(column, usize::MAX);
    let open = column + code.chars().position(|letter| letter == '(')? + 1;
    let close = open + closing_parenthesis(&part(open, usize::MAX))?;
    let value = part(start.min(column), column - 1);
    // not behind a parenthesis
    (start < column && value.matches('(').count() == value.matches(')').count()).then(|| {
        format!(
            "{}{}{}",
            part(0, start),
            call(&value, &part(open, close)),
            part(close + 1, usize::MAX)
        )
    })
}

/// Returns the method call at the end of a path, its position, and that of the value before it.
fn method_call<'a>(nodes: &[ASTNode<'a>]) -> Option<(&'a FnCallExpr, Position, Position)> {
    let Some(ASTNode::Expr(Expr::MethodCall(call, position))) = nodes.last() else { return None };
    let is_path =
        |node: &&ASTNode<'_>| matches!(node, ASTNode::Expr(Expr::Dot(..) | Expr::Index(..)));
    let Some(ASTNode::Expr(path)) = nodes.iter().rev().skip(1).take_while(is_path).last() else {
        return None;
    };
    Some((call, *position, path_parts(path).0.start_position()))
}

/// ``text.contains(`\d+`)``
fn regular_expression(nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
    let (call, position, start) = method_call(nodes)?;
    let (name, function) = TEXT_FUNCTIONS.iter().find(|(name, _)| *name == call.name)?;
    let Some(Expr::StringConstant(text, _)) = call.args.first() else { return None };
    // not `C:\data`
    let is_class = |after: &str| {
        after.starts_with(['b', 'd', 's', 'w', 'D', 'S', 'W'])
            && !after[1..].starts_with(char::is_alphanumeric)
    };
    let is_expression = text.split('\\').skip(1).any(is_class)
        || ["[0-9", "[A-Z", "[a-z", ".*"].iter().any(|part| text.contains(part))
        || *name == "split" && text.starts_with("\\.");
    is_expression.then(|| SuspiciousExpression {
        kind: "regular_expression",
        position,
        message: format!("'{name}' takes plain text, '{function}' a regular expression"),
        hint: Hint::Call(
            start,
            Box::new(move |value, arguments| format!("{function}({value}, {arguments})")),
        ),
    })
}

/// `list.extract(0, -1)`
fn negative_length(nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
    let (call, position, start) = method_call(nodes)?;
    let [Expr::IntegerConstant(first, _), Expr::IntegerConstant(length, _)] = call.args.as_slice()
    else {
        return None;
    };
    let (first, length) = (*first, *length);
    let is_wrong = ["crop", "extract", "sub_string"].contains(&&*call.name) && length < 0;
    let name = call.name.to_string();
    is_wrong.then(|| SuspiciousExpression {
        kind: "empty_range",
        position,
        message: "the second number is a length: this range is empty".to_owned(),
        hint: Hint::Call(
            start,
            Box::new(move |value, _| {
                format!("{value}.{name}({first}..{value}.len() - {})", length.unsigned_abs())
            }),
        ),
    })
}

/// `x & 1 != 0`, whose comparison the compiler has evaluated
fn bits_of_comparison(nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
    let ASTNode::Expr(Expr::FnCall(call, position)) = nodes.last()? else { return None };
    let is_wrong = call.is_operator_call()
        && ["&", "|", "^"].contains(&&*call.name)
        && call.args.iter().any(|operand| matches!(operand, Expr::BoolConstant(..)));
    is_wrong.then(|| SuspiciousExpression {
        kind: "precedence",
        position: *position,
        message: format!("comparisons are calculated before '{}'", call.name),
        hint: Hint::GroupedBits,
    })
}

/// `x | 0`
fn conversion_to_int32(nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
    let (ASTNode::Expr(Expr::FnCall(call, position)) | ASTNode::Stmt(Stmt::FnCall(call, position))) =
        nodes.last()?
    else {
        return None;
    };
    let is_conversion =
        call.name == "|" && matches!(call.args.as_slice(), [_, Expr::IntegerConstant(0, _)]);
    is_conversion.then(|| SuspiciousExpression {
        kind: "int32",
        position: *position,
        message: "'| 0' does not convert to an integer of 32 bits".to_owned(),
        hint: Hint::Text("js::int32(x) does that"),
    })
}

/// `3..0`, `text.extract(1..-1)`
fn empty_range(nodes: &[ASTNode<'_>]) -> Option<SuspiciousExpression> {
    let ASTNode::Expr(range) = nodes.last()? else { return None };
    let (start, end, is_inclusive, position) = match range {
        Expr::DynamicConstant(value, position) => {
            if let Some(range) = value.read_lock::<Range<INT>>() {
                (Some(range.start), range.end, false, *position)
            } else {
                let range = value.read_lock::<RangeInclusive<INT>>()?;
                (Some(*range.start()), *range.end(), true, *position)
            }
        }
        Expr::FnCall(call, position) => {
            let [start, Expr::IntegerConstant(end, _)] = call.args.as_slice() else { return None };
            let start = match start {
                Expr::IntegerConstant(start, _) => Some(*start),
                _ => None,
            };
            let is_inclusive = call.name == "..=";
            (is_inclusive || call.name == "..").then_some((start, *end, is_inclusive, *position))?
        }
        _ => return None,
    };
    let is_argument = matches!(nodes, [.., ASTNode::Expr(Expr::MethodCall(..)), _]);
    let (message, hint) = match start {
        _ if end < 0 && (is_argument || start.is_none_or(|start| start > end)) => (
            "the end of a range is never counted from the end: this one is empty",
            Hint::Construct("write the length minus the number of elements"),
        ),
        Some(start) if start > end => {
            let (dots, last) = if is_inclusive { ("..=", end - 1) } else { ("..", end) };
            let old = format!("{start}{dots}{end}");
            (
                "this range is empty: it only counts up",
                Hint::Replace(old, format!("range({start}, {last}, -1)")),
            )
        }
        // `list.len() - 1..0`
        None if end == 0 => {
            ("this range is empty: it only counts up", Hint::Construct("use range(start, end, -1)"))
        }
        _ => return None,
    };
    Some(SuspiciousExpression { kind: "empty_range", position, message: message.to_owned(), hint })
}
