//! Expressions.

use tree_sitter::Node;

use super::{Reader, is_comment, method_kind, named, span};
use crate::syntax::{Expr, ExprKind, Key, MemberKind, Part, Property, Span};

impl Reader<'_> {
    pub(super) fn optional(&self, node: Option<Node<'_>>) -> Expr {
        node.map_or(
            Expr {
                kind: ExprKind::Undefined,
                span: Span::default(),
            },
            |node| self.expr(node),
        )
    }

    pub(super) fn expr(&self, node: Node<'_>) -> Expr {
        if node.kind() == "parenthesized_expression" {
            let inner = self.optional(named(node).into_iter().next());
            // in `(a?.b).c`, the parentheses end the chain that `?.` skips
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
            return inner;
        }
        Expr {
            kind: self.expr_kind(node),
            span: span(node),
        }
    }

    pub(super) fn expr_kind(&self, node: Node<'_>) -> ExprKind {
        let field = |name| self.optional(node.child_by_field_name(name));
        let boxed = |name| Box::new(field(name));
        let optional = node.child_by_field_name("optional_chain").is_some();

        match node.kind() {
            "identifier" | "shorthand_property_identifier" => match self.text(node) {
                name if name == "undefined" => ExprKind::Undefined,
                name => ExprKind::Name(name),
            },
            "undefined" => ExprKind::Undefined,
            "this" => ExprKind::This,
            "super" => ExprKind::Super,
            "null" => ExprKind::Null,
            "true" => ExprKind::Bool(true),
            "false" => ExprKind::Bool(false),
            "number" => ExprKind::Number(self.text(node)),
            "string" => ExprKind::Str(self.string(node)),
            "template_string" => ExprKind::Template(self.template(node, false)),
            "regex" => ExprKind::Regex {
                pattern: node
                    .child_by_field_name("pattern")
                    .map(|part| self.text(part))
                    .unwrap_or_default(),
                flags: node
                    .child_by_field_name("flags")
                    .map(|part| self.text(part))
                    .unwrap_or_default(),
            },
            "array" => ExprKind::Array(
                with_holes(node)
                    .into_iter()
                    .map(|item| item.map(|item| self.expr(item)))
                    .collect(),
            ),
            "object" => ExprKind::Object(named(node).into_iter().map(|child| self.property(child)).collect()),
            "function_expression" | "arrow_function" | "generator_function" => {
                ExprKind::Function(Box::new(self.function(node)))
            }
            "class" => ExprKind::Class(Box::new(self.class(node))),
            "unary_expression" => ExprKind::Unary(operator(node), boxed("argument")),
            "binary_expression" => ExprKind::Binary(operator(node), boxed("left"), boxed("right")),
            "ternary_expression" => {
                ExprKind::Conditional(boxed("condition"), boxed("consequence"), boxed("alternative"))
            }
            "update_expression" => ExprKind::Update {
                by: if operator(node) == "++" { 1 } else { -1 },
                prefix: node.child(0).is_some_and(|first| !first.is_named()),
                target: boxed("argument"),
            },
            "assignment_expression" => {
                let left = node.child_by_field_name("left");
                let target = left.map_or_else(|| self.no_pattern(node), |left| self.pattern(left));
                ExprKind::Assign {
                    target: Box::new(target),
                    value: boxed("right"),
                }
            }
            "augmented_assignment_expression" => ExprKind::Compound {
                operator: operator(node).strip_suffix('=').unwrap_or_default(),
                target: boxed("left"),
                value: boxed("right"),
            },
            "member_expression" => ExprKind::Member {
                object: boxed("object"),
                name: node
                    .child_by_field_name("property")
                    .map(|name| self.text(name))
                    .unwrap_or_default(),
                optional,
            },
            "subscript_expression" => ExprKind::Index {
                object: boxed("object"),
                index: boxed("index"),
                optional,
            },
            "call_expression" => {
                let args = node.child_by_field_name("arguments");
                if let Some(template) = args.filter(|args| args.kind() == "template_string") {
                    return self.tagged_template(boxed("function"), template);
                }
                ExprKind::Call {
                    callee: boxed("function"),
                    args: self.args(args),
                    optional,
                }
            }
            "new_expression" => ExprKind::New {
                callee: boxed("constructor"),
                args: self.args(node.child_by_field_name("arguments")),
            },
            "spread_element" => ExprKind::Spread(Box::new(self.optional(named(node).into_iter().next()))),
            "sequence_expression" => {
                ExprKind::Sequence(named(node).into_iter().map(|child| self.expr(child)).collect())
            }
            "await_expression" => ExprKind::Unsupported("await"),
            "yield_expression" => ExprKind::Unsupported("yield"),
            _ => ExprKind::Unsupported("this expression"),
        }
    }

    pub(super) fn args(&self, node: Option<Node<'_>>) -> Vec<Expr> {
        node.map(named)
            .unwrap_or_default()
            .into_iter()
            .map(|arg| self.expr(arg))
            .collect()
    }

    pub(super) fn property(&self, node: Node<'_>) -> Property {
        let span = span(node);
        match node.kind() {
            "spread_element" => Property::Spread(self.optional(named(node).into_iter().next())),
            "method_definition" => {
                let (kind, _) = method_kind(node);
                let key = node
                    .child_by_field_name("name")
                    .map_or(Key::Name(String::new()), |key| self.key(key));
                let value = Expr {
                    kind: ExprKind::Function(Box::new(self.function(node))),
                    span,
                };
                Property::Value { key, kind, value, span }
            }
            "pair" => {
                let key = node
                    .child_by_field_name("key")
                    .map_or(Key::Name(String::new()), |key| self.key(key));
                let value = self.optional(node.child_by_field_name("value"));
                Property::Value {
                    key,
                    kind: MemberKind::Field,
                    value,
                    span,
                }
            }
            _ => {
                let key = Key::Name(self.text(node));
                Property::Value {
                    key,
                    kind: MemberKind::Field,
                    value: self.expr(node),
                    span,
                }
            }
        }
    }

    pub(super) fn string(&self, node: Node<'_>) -> String {
        let mut cursor = node.walk();
        node.named_children(&mut cursor)
            .map(|part| match part.kind() {
                "escape_sequence" => unescape(&self.text(part)),
                _ => self.text(part),
            })
            .collect()
    }

    /// `` tag`a${b}c` `` is a call: `tag(["a", "c"], b)`.
    fn tagged_template(&self, tag: Box<Expr>, template: Node<'_>) -> ExprKind {
        if matches!(tag.member(), Some((object, "raw")) if object.name() == Some("String")) {
            return ExprKind::Template(self.template(template, true));
        }
        let expr = |kind| Expr {
            kind,
            span: span(template),
        };
        let (mut strings, mut values) = (vec![String::new()], Vec::new());
        for part in self.template(template, false) {
            match (part, strings.last_mut()) {
                (Part::Str(text), Some(last)) => *last = text,
                (Part::Value(value), _) => {
                    values.push(value);
                    strings.push(String::new());
                }
                _ => {}
            }
        }
        let strings = strings
            .into_iter()
            .map(|text| Some(expr(ExprKind::Str(text))))
            .collect();
        values.insert(0, expr(ExprKind::Array(strings)));
        ExprKind::Call {
            callee: tag,
            args: values,
            optional: false,
        }
    }

    /// `raw`: escape sequences stay as they are written.
    pub(super) fn template(&self, node: Node<'_>, raw: bool) -> Vec<Part> {
        let mut parts = Vec::new();
        let mut cursor = node.walk();
        for part in node.named_children(&mut cursor) {
            let text = match part.kind() {
                "template_substitution" => {
                    parts.push(Part::Value(self.optional(named(part).into_iter().next())));
                    continue;
                }
                "escape_sequence" if !raw => unescape(&self.text(part)),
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

/// The operator of an expression; its kind is a static word of the grammar.
fn operator(node: Node<'_>) -> &'static str {
    node.child_by_field_name("operator")
        .map_or("", |operator| operator.kind())
}

/// The elements of a list, `None` for holes.
pub(super) fn with_holes<'t>(node: Node<'t>) -> Vec<Option<Node<'t>>> {
    let mut items = Vec::new();
    let mut pending = true;
    let mut cursor = node.walk();
    for child in node.children(&mut cursor) {
        if is_comment(child) {
        } else if child.is_named() {
            items.push(Some(child));
            pending = false;
        } else if child.kind() == "," {
            if pending {
                items.push(None);
            }
            pending = true;
        }
    }

    items
}

/// The characters of an escape sequence.
fn unescape(sequence: &str) -> String {
    let rest = sequence.strip_prefix('\\').unwrap_or(sequence);
    let code = |digits: &str, radix| u32::from_str_radix(digits, radix).ok().and_then(char::from_u32);
    let hex = |digits: &str| {
        code(digits.trim_matches(['{', '}']), 16)
            .unwrap_or('\u{fffd}')
            .to_string()
    };
    match rest.chars().next() {
        Some('n') => "\n".to_owned(),
        Some('t') => "\t".to_owned(),
        Some('r') => "\r".to_owned(),
        Some('b') => "\u{8}".to_owned(),
        Some('f') => "\u{c}".to_owned(),
        Some('v') => "\u{b}".to_owned(),
        Some('u' | 'x') => hex(&rest[1..]),
        Some('0'..='7') => code(rest, 8).unwrap_or('\0').to_string(),
        Some('\n' | '\r' | '\u{2028}' | '\u{2029}') => String::new(),
        _ => rest.to_owned(),
    }
}
