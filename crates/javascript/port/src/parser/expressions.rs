//! Expressions.
//!
//! This is the part of `AstBuilder` that converts expressions, and decodes the escapes in strings and templates. The
//! parent module explains the grammar's terms, and the fallbacks for missing fields.

use super::{
    AstBuilder, FlatNode, ITERATOR_KEY, first_named, intrinsic, is_comment, is_iterator_symbol, method_kind,
    named_children, span,
};
use crate::operator::{BinaryOp, UnaryOp};
use crate::syntax::{Expr, ExprKind, Intrinsic, Key, MemberKind, Part, Property, Span};

/// The name in reports for an operator that a later version of the grammar may add.
const UNKNOWN_OPERATOR: &str = "this operator";

/// How the escape sequences in a template string are treated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Escapes {
    Decoded,
    /// They stay as they are written.
    Raw,
}

impl AstBuilder<'_> {
    /// Converts an optional expression. A missing one becomes `undefined`.
    pub(super) fn expr_or_undefined(&self, node: Option<FlatNode<'_>>) -> Expr {
        node.map_or(
            Expr {
                kind: ExprKind::Undefined,
                span: Span::default(),
            },
            |node| self.expr(node),
        )
    }

    pub(super) fn expr(&self, node: FlatNode<'_>) -> Expr {
        if node.kind() == "parenthesized_expression" {
            return self.parenthesized(node);
        }
        Expr {
            kind: self.expr_kind(node),
            span: span(node),
        }
    }

    /// Converts `(inner)`. Our tree has no parentheses; where they matter, a sequence of one item stands for them.
    fn parenthesized(&self, node: FlatNode<'_>) -> Expr {
        let inner = self.expr_or_undefined(first_named(node));

        // In `(a?.b).c`, the parentheses end the chain that `?.` skips.
        let is_continued = node.parent().is_some_and(|parent| {
            matches!(
                parent.kind(),
                "call_expression" | "member_expression" | "subscript_expression"
            )
        });
        if is_continued && inner.is_optional_chain() {
            return Expr {
                kind: ExprKind::Sequence(vec![inner]),
                span: span(node),
            };
        }
        inner
    }

    /// The source of a field of a node; empty if the field is missing.
    fn text_field(&self, node: FlatNode<'_>, field: &str) -> String {
        node.child_by_field_name(field)
            .map(|child| self.text(child))
            .unwrap_or_default()
    }

    pub(super) fn expr_kind(&self, node: FlatNode<'_>) -> ExprKind {
        let operand = |field| Box::new(self.expr_or_undefined(node.child_by_field_name(field)));
        let optional = node.child_by_field_name("optional_chain").is_some();

        match node.kind() {
            "identifier" | "shorthand_property_identifier" => match self.identifier(node) {
                name if name == "undefined" => ExprKind::Undefined,
                name => ExprKind::Name(name),
            },
            "undefined" => ExprKind::Undefined,
            // `#name in object`
            "private_property_identifier" => ExprKind::Str(self.member_name(node)),
            "this" => ExprKind::This,
            "super" => ExprKind::Super,
            "null" => ExprKind::Null,
            "true" => ExprKind::Bool(true),
            "false" => ExprKind::Bool(false),
            "number" => ExprKind::Number(self.text(node)),
            "string" => ExprKind::Str(self.string(node)),
            "template_string" => ExprKind::Template(self.template(node, Escapes::Decoded)),
            "regex" => ExprKind::Regex {
                pattern: self.text_field(node, "pattern"),
                flags: self.text_field(node, "flags"),
            },
            "array" => ExprKind::Array(
                with_holes(node)
                    .into_iter()
                    .map(|item| item.map(|item| self.expr(item)))
                    .collect(),
            ),
            "object" => ExprKind::Object(
                named_children(node)
                    .into_iter()
                    .map(|child| self.property(child))
                    .collect(),
            ),
            "function_expression" | "arrow_function" | "generator_function" => {
                ExprKind::Function(Box::new(self.function(node)))
            }
            "class" => ExprKind::Class(Box::new(self.class(node))),
            "unary_expression" => match UnaryOp::from_symbol(operator(node)) {
                Some(operator) => ExprKind::Unary(operator, operand("argument")),
                None => ExprKind::Unsupported(UNKNOWN_OPERATOR),
            },
            "binary_expression" => match BinaryOp::from_symbol(operator(node)) {
                Some(operator) => ExprKind::Binary(operator, operand("left"), operand("right")),
                None => ExprKind::Unsupported(UNKNOWN_OPERATOR),
            },
            "ternary_expression" => {
                ExprKind::Conditional(operand("condition"), operand("consequence"), operand("alternative"))
            }
            "update_expression" => ExprKind::Update {
                by: if operator(node) == "++" { 1 } else { -1 },
                // The operator is the only child that is not named.
                prefix: node.children().next().is_some_and(|first| !first.is_named()),
                target: operand("argument"),
            },
            "assignment_expression" => ExprKind::Assign {
                target: Box::new(self.pattern_field(node, "left")),
                value: operand("right"),
            },
            "augmented_assignment_expression" => match compound_operator(node) {
                Some(operator) => ExprKind::Compound {
                    operator,
                    target: operand("left"),
                    value: operand("right"),
                },
                None => ExprKind::Unsupported(UNKNOWN_OPERATOR),
            },
            "member_expression" => ExprKind::Member {
                object: operand("object"),
                name: node
                    .child_by_field_name("property")
                    .map(|name| self.member_name(name))
                    .unwrap_or_default(),
                optional,
            },
            "subscript_expression" => Self::subscript(operand("object"), operand("index"), optional),
            "call_expression" => self.call(node, operand("function"), optional),
            "new_expression" => ExprKind::New {
                callee: operand("constructor"),
                args: self.args(node.child_by_field_name("arguments")),
            },
            "spread_element" => ExprKind::Spread(Box::new(self.expr_or_undefined(first_named(node)))),
            "sequence_expression" => {
                ExprKind::Sequence(named_children(node).into_iter().map(|child| self.expr(child)).collect())
            }
            "await_expression" => ExprKind::Unsupported("await"),
            "yield_expression" => self.yield_expression(node),
            _ => ExprKind::Unsupported("this expression"),
        }
    }

    /// Builds `object[index]`. `object[Symbol.iterator]` becomes a member with a reserved name.
    fn subscript(object: Box<Expr>, index: Box<Expr>, optional: bool) -> ExprKind {
        if is_iterator_symbol(&index) {
            let name = ITERATOR_KEY.to_owned();
            return ExprKind::Member { object, name, optional };
        }
        ExprKind::Index {
            object,
            index,
            optional,
        }
    }

    /// Converts a call. In the grammar, a tagged template is a call with a template in place of the arguments.
    fn call(&self, node: FlatNode<'_>, callee: Box<Expr>, optional: bool) -> ExprKind {
        match node.child_by_field_name("arguments") {
            Some(template) if template.kind() == "template_string" => self.tagged_template(callee, template),
            args => ExprKind::Call {
                callee,
                args: self.args(args),
                optional,
            },
        }
    }

    /// Converts `yield` or `yield*` to a call of an intrinsic.
    fn yield_expression(&self, node: FlatNode<'_>) -> ExprKind {
        let delegates = node.children().nth(1).is_some_and(|star| star.kind() == "*");
        let kind = if delegates {
            Intrinsic::Delegate
        } else {
            Intrinsic::Yield
        };
        intrinsic(kind, span(node), self.expr_or_undefined(first_named(node)))
    }

    pub(super) fn args(&self, node: Option<FlatNode<'_>>) -> Vec<Expr> {
        node.map(named_children)
            .unwrap_or_default()
            .into_iter()
            .map(|arg| self.expr(arg))
            .collect()
    }

    /// Converts a member of an object literal: `...a`, `a() {}`, `a: 1`, or else the shorthand `a`.
    pub(super) fn property(&self, node: FlatNode<'_>) -> Property {
        let span = span(node);
        match node.kind() {
            "spread_element" => Property::Spread(self.expr_or_undefined(first_named(node))),
            "method_definition" => {
                let (kind, _) = method_kind(node);
                let key = self.key_field(node, "name");
                let value = Expr {
                    kind: ExprKind::Function(Box::new(self.function(node))),
                    span,
                };
                Property::Value { key, kind, value, span }
            }
            "pair" => {
                let key = self.key_field(node, "key");
                let value = self.expr_or_undefined(node.child_by_field_name("value"));
                Property::Value {
                    key,
                    kind: MemberKind::Field,
                    value,
                    span,
                }
            }
            _ => {
                let key = Key::Name(self.identifier(node));
                Property::Value {
                    key,
                    kind: MemberKind::Field,
                    value: self.expr(node),
                    span,
                }
            }
        }
    }

    pub(super) fn string(&self, node: FlatNode<'_>) -> String {
        node.children()
            .filter(|part| part.is_named())
            .map(|part| match part.kind() {
                "escape_sequence" => self.escape_sequence(part),
                _ => self.text(part),
            })
            .collect()
    }

    /// The text that an escape sequence stands for. A surrogate pair has two nodes but encodes one character, which is
    /// returned for the first node.
    fn escape_sequence(&self, node: FlatNode<'_>) -> String {
        let unit = |node: Option<FlatNode<'_>>| {
            let escape = node.filter(|node| node.kind() == "escape_sequence")?;
            u16::from_str_radix(self.text(escape).strip_prefix("\\u")?, 16).ok()
        };

        if let Some(character) = surrogate_pair(unit(Some(node)), unit(node.next_sibling())) {
            return character.to_string();
        }
        if surrogate_pair(unit(node.previous_leaf()), unit(Some(node))).is_some() {
            return String::new();
        }
        unescape(&self.text(node))
    }

    /// `` tag`a${b}c` `` is a call: `tag(["a", "c"], b)`.
    fn tagged_template(&self, tag: Box<Expr>, template: FlatNode<'_>) -> ExprKind {
        if matches!(tag.member(), Some((object, "raw")) if object.name() == Some("String")) {
            return ExprKind::Template(self.template(template, Escapes::Raw));
        }

        // The tag gets one string before, between and after the values, even where that string is empty.
        let mut strings = vec![String::new()];
        let mut values = Vec::new();
        for part in self.template(template, Escapes::Decoded) {
            match (part, strings.last_mut()) {
                (Part::Str(text), Some(last)) => *last = text,
                (Part::Value(value), _) => {
                    values.push(value);
                    strings.push(String::new());
                }
                _ => {}
            }
        }

        let span = span(template);
        let strings = strings
            .into_iter()
            .map(|text| {
                Some(Expr {
                    kind: ExprKind::Str(text),
                    span,
                })
            })
            .collect();
        values.insert(
            0,
            Expr {
                kind: ExprKind::Array(strings),
                span,
            },
        );
        ExprKind::Call {
            callee: tag,
            args: values,
            optional: false,
        }
    }

    /// Splits a template string into texts and values. Adjacent texts are joined into one part.
    pub(super) fn template(&self, node: FlatNode<'_>, escapes: Escapes) -> Vec<Part> {
        let mut parts = Vec::new();
        for part in node.children().filter(|part| part.is_named()) {
            let text = match part.kind() {
                "template_substitution" => {
                    parts.push(Part::Value(self.expr_or_undefined(first_named(part))));
                    continue;
                }
                "escape_sequence" if escapes == Escapes::Decoded => self.escape_sequence(part),
                "comment" => continue,
                _ => self.text(part),
            };
            match parts.last_mut() {
                Some(Part::Str(last)) => last.push_str(&text),
                _ => parts.push(Part::Str(text)),
            }
        }

        parts
    }
}

/// The operator of an expression. The grammar uses the operator's text as the node kind, which is a static string.
fn operator(node: FlatNode<'_>) -> &'static str {
    node.child_by_field_name("operator")
        .map_or("", |operator| operator.kind())
}

/// The operation of a compound assignment: `+` for `+=`.
fn compound_operator(node: FlatNode<'_>) -> Option<BinaryOp> {
    BinaryOp::from_symbol(operator(node).strip_suffix('=')?)
}

/// The elements of a list, `None` for holes.
pub(super) fn with_holes<'t>(node: FlatNode<'t>) -> Vec<Option<FlatNode<'t>>> {
    let mut items = Vec::new();
    let mut expects_item = true;
    for child in node.children().filter(|child| !is_comment(*child)) {
        if child.is_named() {
            items.push(Some(child));
            expects_item = false;
        } else if child.kind() == "," {
            if expects_item {
                items.push(None);
            }
            expects_item = true;
        }
    }

    items
}

/// The characters of an escape sequence.
pub(super) fn unescape(sequence: &str) -> String {
    let rest = sequence.strip_prefix('\\').unwrap_or(sequence);

    match rest.chars().next() {
        Some('n') => "\n".to_owned(),
        Some('t') => "\t".to_owned(),
        Some('r') => "\r".to_owned(),
        Some('b') => "\u{8}".to_owned(),
        Some('f') => "\u{c}".to_owned(),
        Some('v') => "\u{b}".to_owned(),
        Some('u' | 'x') => {
            let digits = rest[1..].trim_matches(['{', '}']);
            code_point(digits, 16)
                .unwrap_or(char::REPLACEMENT_CHARACTER)
                .to_string()
        }
        Some('0'..='7') => code_point(rest, 8).unwrap_or('\0').to_string(),
        // A backslash at the end of a line continues the string.
        Some('\n' | '\r' | '\u{2028}' | '\u{2029}') => String::new(),
        _ => rest.to_owned(),
    }
}

/// The character that two UTF-16 code units encode together, if they do.
fn surrogate_pair(high: Option<u16>, low: Option<u16>) -> Option<char> {
    let character = char::decode_utf16([high?, low?]).next()?.ok()?;
    if character.len_utf16() != 2 {
        return None;
    }
    Some(character)
}

fn code_point(digits: &str, radix: u32) -> Option<char> {
    u32::from_str_radix(digits, radix).ok().and_then(char::from_u32)
}
