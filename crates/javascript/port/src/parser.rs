//! Source text to syntax tree, by tree-sitter.
//!
//! Parsing takes three steps. tree-sitter builds a concrete tree, with a node for every token. `tree` copies it into a
//! form that is faster to read, and rejects it if it has an error, which `errors` describes, or one of the
//! `early_errors`. `AstBuilder` then converts the copy to the types of `syntax`: statements, patterns, functions and
//! classes here, and the rest in `expressions` and `identifiers`.
//!
//! The strings in these modules come from the grammar, tree-sitter-javascript. A node has a *kind*, such as
//! `if_statement`, and may fill a *field* of its parent, such as `condition`. It is *named* if it stands for a rule of
//! the grammar, and not for a keyword or punctuation.
//!
//! `has_open_end` is separate from all this: it examines incomplete input, to tell whether another line must follow.

mod early_errors;
mod errors;
mod expressions;
mod identifiers;
mod tree;

use std::ops::ControlFlow;

use agencysh_js::ITERATOR_KEY;
use errors::SyntaxError;
use expressions::with_holes;
use tree::{FlatNode, FlatTree};
use tree_sitter::{ParseOptions, ParseState, Parser, Tree};

use crate::syntax::{
    Body, Case, Class, Comment, DeclKind, Declarator, Expr, ExprKind, Function, Handler, Intrinsic, Key, Member,
    MemberKind, Name, Pattern, PatternEntry, Program, Span, Stmt, StmtKind,
};
use crate::{cancel, wrapper};

/// Parses text by the grammar alone, or returns its first error. The text may be several scripts, such as the lines of
/// a session, which can declare a name again.
pub(crate) fn parse(source: &str) -> Result<Program, SyntaxError> {
    let tree = run_tree_sitter(source, None);
    build(&FlatTree::of(&tree, source)?, source)
}

/// Parses one script, and also returns tree-sitter's tree.
///
/// The unchanged parts of an `edited` tree are reused. Only a text without one is the user's, and has its early errors
/// reported.
pub(crate) fn parse_script(source: &str, edited: Option<&Tree>) -> Result<(Program, Tree), SyntaxError> {
    let tree = run_tree_sitter(source, edited);
    let flat = FlatTree::of(&tree, source)?;
    if edited.is_none() {
        early_errors::check(flat.root(), source)?;
    }
    Ok((build(&flat, source)?, tree))
}

fn build(flat: &FlatTree, source: &str) -> Result<Program, SyntaxError> {
    let mut comments = Vec::new();
    for node in flat.nodes() {
        if is_comment(node) {
            let text = source[node.byte_range()].to_owned();
            comments.push(Comment { span: span(node), text });
        }
        // The grammar accepts a `try` that has neither `catch` nor `finally`, so that its block is its only child.
        if node.kind() == "try_statement" && named_children(node).len() < 2 {
            let offset = node.byte_range().end;
            let message = "Missing catch or finally after try".to_owned();
            return Err(SyntaxError { offset, message });
        }
    }

    let builder = AstBuilder {
        source,
        comments: &comments,
    };
    let body = builder.statements(flat.root());
    Ok(Program { body, comments })
}

fn new_parser() -> Parser {
    let mut parser = Parser::new();
    let language = tree_sitter_javascript::LANGUAGE.into();
    parser
        .set_language(&language)
        .expect("the grammar fits this version of tree-sitter");
    parser
}

/// Runs tree-sitter. Invalid code also yields a tree, with error nodes. Unwinds if the translation is cancelled.
fn run_tree_sitter(source: &str, edited: Option<&Tree>) -> Tree {
    let mut progress = |_: &ParseState| {
        if cancel::is_due() {
            ControlFlow::Break(())
        } else {
            ControlFlow::Continue(())
        }
    };
    let options = ParseOptions::new().progress_callback(&mut progress);
    // tree-sitter takes an empty slice for the end of the text.
    let mut read = |offset: usize, _| source.as_bytes().get(offset..).unwrap_or_default();
    let tree = new_parser().parse_with_options(&mut read, edited, Some(options));
    tree.unwrap_or_else(|| cancel::unwind())
}

/// Returns whether source code ends inside brackets or a template, so that it continues on the next line.
pub fn has_open_end(source: &str) -> bool {
    // Without this line, the words of an unfinished comment would count as tokens.
    let tree = run_tree_sitter(&format!("{source}\n/**/"), None);

    let mut depth = 0;
    let mut is_in_string = false;
    let mut is_in_template = false;
    let mut pending = vec![tree.root_node()];
    while let Some(node) = pending.pop() {
        // A missing token is one that tree-sitter has made up to recover from an error.
        if node.is_missing() {
            continue;
        }
        match node.kind() {
            "(" | "[" | "{" | "${" => depth += 1,
            ")" | "]" | "}" => depth -= 1,
            "`" => is_in_template = !is_in_template,
            "\"" | "'" => is_in_string = !is_in_string,
            // A node without errors is balanced, so only the others are searched.
            _ if node.has_error() => pending.extend(node.children(&mut node.walk())),
            _ => {}
        }
    }

    // An open string continues only after a backslash. In an open template, the quote may be mere text.
    if is_in_string && !is_in_template {
        return source.trim_end().ends_with('\\');
    }
    depth > 0 || is_in_template
}

/// Returns the span of a node. Nearly every conversion needs one, so this is also where cancellation is checked.
fn span(node: FlatNode<'_>) -> Span {
    cancel::check();
    Span {
        start: node.byte_range().start,
        end: node.byte_range().end,
    }
}

/// Returns the named children, without comments.
fn named_children<'t>(node: FlatNode<'t>) -> Vec<FlatNode<'t>> {
    node.children()
        .filter(|child| child.is_named() && !is_comment(*child))
        .collect()
}

fn first_named(node: FlatNode<'_>) -> Option<FlatNode<'_>> {
    named_children(node).into_iter().next()
}

fn is_comment(node: FlatNode<'_>) -> bool {
    matches!(node.kind(), "comment" | "html_comment")
}

/// Converts the nodes of a tree without errors.
///
/// The conversion cannot fail. Syntax without a translation becomes an `Unsupported` node, which the emitter reports. A
/// tree without errors has every field that the grammar requires, so the fallbacks for such a field (an empty name, an
/// empty statement, `undefined`) only serve to avoid a panic.
struct AstBuilder<'s> {
    source: &'s str,
    /// All comments of the source, in order.
    comments: &'s [Comment],
}

impl AstBuilder<'_> {
    fn text(&self, node: FlatNode<'_>) -> String {
        self.source[node.byte_range()].to_owned()
    }

    fn name(&self, node: FlatNode<'_>) -> Name {
        Name {
            text: self.identifier(node),
            span: span(node),
        }
    }

    fn statements(&self, node: FlatNode<'_>) -> Vec<Stmt> {
        named_children(node)
            .into_iter()
            .filter(|child| child.kind() != "hash_bang_line")
            .map(|child| self.statement(child))
            .collect()
    }

    fn statement(&self, node: FlatNode<'_>) -> Stmt {
        // The node of a statement that lacks its semicolon includes the comments after it.
        let mut span = span(node);
        while let Ok(last) = self
            .comments
            .binary_search_by_key(&span.end, |comment| comment.span.end)
        {
            span.end = self.source[..self.comments[last].span.start].trim_end().len();
        }

        let kind = self.statement_kind(node);
        Stmt { kind, span }
    }

    fn boxed_statement(&self, node: FlatNode<'_>) -> Box<Stmt> {
        Box::new(self.statement(node))
    }

    fn statement_kind(&self, node: FlatNode<'_>) -> StmtKind {
        let field = |name| node.child_by_field_name(name);

        match node.kind() {
            "expression_statement" => StmtKind::Expr(self.expr_or_undefined(first_named(node))),
            "variable_declaration" | "lexical_declaration" => self.declaration(node),
            "function_declaration" | "generator_function_declaration" => StmtKind::Function(self.function(node)),
            "class_declaration" => StmtKind::Class(self.class(node)),
            "return_statement" => StmtKind::Return(first_named(node).map(|value| self.expr(value))),
            "throw_statement" => StmtKind::Throw(self.expr_or_undefined(first_named(node))),
            "if_statement" => StmtKind::If {
                test: self.expr_or_undefined(field("condition")),
                then: self.statement_field(node, "consequence"),
                otherwise: field("alternative")
                    .and_then(first_named)
                    .map(|child| self.boxed_statement(child)),
            },
            "for_statement" => self.for_statement(node),
            "for_in_statement" => StmtKind::ForEach {
                of: field("operator").is_some_and(|operator| self.text(operator) == "of"),
                kind: field("kind").map(|kind| decl_kind(&self.text(kind))),
                left: self.pattern_field(node, "left"),
                right: self.expr_or_undefined(field("right")),
                body: self.statement_field(node, "body"),
            },
            "while_statement" => StmtKind::While {
                test: self.expr_or_undefined(field("condition")),
                body: self.statement_field(node, "body"),
            },
            "do_statement" => StmtKind::DoWhile {
                body: self.statement_field(node, "body"),
                test: self.expr_or_undefined(field("condition")),
            },
            "switch_statement" => StmtKind::Switch {
                value: self.expr_or_undefined(field("value")),
                cases: field("body")
                    .map(|body| named_children(body).into_iter().map(|case| self.case(case)).collect())
                    .unwrap_or_default(),
            },
            "try_statement" => self.try_statement(node),
            "break_statement" => StmtKind::Break(field("label").map(|label| self.identifier(label))),
            "continue_statement" => StmtKind::Continue(field("label").map(|label| self.identifier(label))),
            "labeled_statement" => {
                let label = field("label").map(|label| self.identifier(label)).unwrap_or_default();
                StmtKind::Labeled(label, self.statement_field(node, "body"))
            }
            "statement_block" => StmtKind::Block(self.statements(node)),
            "empty_statement" => StmtKind::Empty,
            "debugger_statement" => StmtKind::Debugger,
            "import_statement" => StmtKind::Unsupported("import"),
            "export_statement" => StmtKind::Unsupported("export"),
            "with_statement" => StmtKind::Unsupported("with"),
            _ => StmtKind::Unsupported("this statement"),
        }
    }

    /// The statement in a field of a node; an empty one if the field is missing.
    fn statement_field(&self, node: FlatNode<'_>, field: &str) -> Box<Stmt> {
        match node.child_by_field_name(field) {
            Some(child) => self.boxed_statement(child),
            None => Box::new(Stmt {
                kind: StmtKind::Empty,
                span: span(node),
            }),
        }
    }

    fn for_statement(&self, node: FlatNode<'_>) -> StmtKind {
        // The grammar has an empty statement for a part that is left out.
        let init = node
            .child_by_field_name("initializer")
            .filter(|init| init.kind() != "empty_statement");
        let test = node
            .child_by_field_name("condition")
            .filter(|test| test.kind() != "empty_statement");

        StmtKind::For {
            init: init.map(|init| self.loop_initializer(init)),
            test: test.map(|test| self.expr(test)),
            update: node.child_by_field_name("increment").map(|update| self.expr(update)),
            body: self.statement_field(node, "body"),
        }
    }

    /// Converts the first part of `for (…; …; …)`, which is a declaration or a bare expression, to a statement.
    fn loop_initializer(&self, node: FlatNode<'_>) -> Box<Stmt> {
        if node.kind().ends_with("_declaration") {
            return self.boxed_statement(node);
        }
        Box::new(Stmt {
            kind: StmtKind::Expr(self.expr(node)),
            span: span(node),
        })
    }

    fn try_statement(&self, node: FlatNode<'_>) -> StmtKind {
        let block_of = |clause: FlatNode<'_>| {
            let block = clause.child_by_field_name("body");
            Box::new(Stmt {
                kind: block.map_or(StmtKind::Empty, |block| self.statement_kind(block)),
                span: block.map(span).unwrap_or_default(),
            })
        };

        StmtKind::Try {
            body: block_of(node),
            handler: node.child_by_field_name("handler").map(|clause| Handler {
                param: clause.child_by_field_name("parameter").map(|param| self.pattern(param)),
                body: block_of(clause),
            }),
            finalizer: node.child_by_field_name("finalizer").map(block_of),
        }
    }

    fn declaration(&self, node: FlatNode<'_>) -> StmtKind {
        // The grammar has this field only for `let` and `const`.
        let kind = node
            .child_by_field_name("kind")
            .map_or(DeclKind::Var, |kind| decl_kind(&self.text(kind)));
        let declarators = named_children(node)
            .into_iter()
            .filter(|child| child.kind() == "variable_declarator");
        StmtKind::Declare(kind, declarators.map(|child| self.declarator(child)).collect())
    }

    fn declarator(&self, node: FlatNode<'_>) -> Declarator {
        Declarator {
            pattern: self.pattern_field(node, "name"),
            init: node.child_by_field_name("value").map(|value| self.expr(value)),
            span: span(node),
        }
    }

    fn case(&self, node: FlatNode<'_>) -> Case {
        let body = node
            .children()
            .filter(|child| child.field_name() == "body" && child.is_named() && !is_comment(*child));
        Case {
            test: node.child_by_field_name("value").map(|value| self.expr(value)),
            body: body.map(|child| self.statement(child)).collect(),
            span: span(node),
        }
    }

    fn unsupported_pattern(&self, node: FlatNode<'_>) -> Pattern {
        let kind = ExprKind::Unsupported("this pattern");
        Pattern::Target(Box::new(Expr { kind, span: span(node) }))
    }

    /// The pattern in a field of a node; an unsupported one if the field is missing.
    fn pattern_field(&self, node: FlatNode<'_>, field: &str) -> Pattern {
        match node.child_by_field_name(field) {
            Some(child) => self.pattern(child),
            None => self.unsupported_pattern(node),
        }
    }

    /// Converts what a declaration, a parameter or an assignment binds: a name, a destructuring pattern or a member.
    fn pattern(&self, node: FlatNode<'_>) -> Pattern {
        match node.kind() {
            "identifier" | "shorthand_property_identifier_pattern" => Pattern::Name(self.name(node)),
            "assignment_pattern" | "object_assignment_pattern" => {
                let left = self.pattern_field(node, "left");
                let default = self.expr_or_undefined(node.child_by_field_name("right"));
                Pattern::Default(Box::new(left), Box::new(default))
            }
            "object_pattern" => self.object_pattern(node),
            "array_pattern" => self.array_pattern(node),
            "parenthesized_expression" => match named_children(node).first() {
                Some(inner) => self.pattern(*inner),
                None => self.unsupported_pattern(node),
            },
            _ => Pattern::Target(Box::new(self.expr(node))),
        }
    }

    fn object_pattern(&self, node: FlatNode<'_>) -> Pattern {
        let mut entries = Vec::new();
        let mut rest = None;
        for child in named_children(node) {
            match child.kind() {
                "rest_pattern" => rest = self.rest_pattern(child),
                "pair_pattern" => {
                    let key = self.key_field(child, "key");
                    let value = self.pattern_field(child, "value");
                    entries.push(PatternEntry { key, value });
                }
                _ => {
                    let value = self.pattern(child);
                    let key = Key::Name(shorthand_key(&value));
                    entries.push(PatternEntry { key, value });
                }
            }
        }

        Pattern::Object { entries, rest }
    }

    fn array_pattern(&self, node: FlatNode<'_>) -> Pattern {
        let mut items = Vec::new();
        let mut rest = None;
        for child in with_holes(node) {
            match child {
                Some(child) if child.kind() == "rest_pattern" => rest = self.rest_pattern(child),
                Some(child) => items.push(Some(self.pattern(child))),
                None => items.push(None),
            }
        }

        Pattern::Array { items, rest }
    }

    /// The pattern after `...`.
    fn rest_pattern(&self, node: FlatNode<'_>) -> Option<Box<Pattern>> {
        first_named(node).map(|inner| Box::new(self.pattern(inner)))
    }

    /// The key in a field of a node; an empty name if the field is missing.
    fn key_field(&self, node: FlatNode<'_>, field: &str) -> Key {
        node.child_by_field_name(field)
            .map_or(Key::Name(String::new()), |key| self.key(key))
    }

    /// Converts the key of a member. Different spellings of a constant key, such as `a`, `"a"` and `["a"]`, all become
    /// the same name.
    fn key(&self, node: FlatNode<'_>) -> Key {
        match node.kind() {
            "string" => Key::Name(self.string(node)),
            "computed_property_name" => match first_named(node).map(|inner| self.expr(inner)) {
                // `["name"]` is known without running anything
                Some(Expr {
                    kind: ExprKind::Str(text),
                    ..
                }) => Key::Name(text),
                Some(inner) if is_iterator_symbol(&inner) => Key::Name(ITERATOR_KEY.to_owned()),
                Some(inner) => Key::Computed(Box::new(inner)),
                None => Key::Name(String::new()),
            },
            "number" => Key::Name(crate::numbers::key(&self.text(node))),
            _ => Key::Name(self.member_name(node)),
        }
    }

    /// Converts the parameters of a function. Returns the ordinary ones, and the one after `...` if there is one.
    fn parameters(&self, node: FlatNode<'_>) -> (Vec<Pattern>, Option<Box<Pattern>>) {
        let mut params = Vec::new();
        let mut rest = None;
        // In `x => …`, the parameter has no parentheses and is in a field of its own.
        if let Some(single) = node.child_by_field_name("parameter") {
            params.push(self.pattern(single));
        }

        let list = node.child_by_field_name("parameters");
        for param in list.map(named_children).unwrap_or_default() {
            if param.kind() == "rest_pattern" {
                rest = self.rest_pattern(param);
            } else {
                params.push(self.pattern(param));
            }
        }

        (params, rest)
    }

    /// Converts a function declaration, a function expression, an arrow function or a method.
    fn function(&self, node: FlatNode<'_>) -> Function {
        let (params, rest) = self.parameters(node);
        let mut body = match node.child_by_field_name("body") {
            Some(body) if body.kind() == "statement_block" => Body::Block(self.statements(body), span(body)),
            body => Body::Expr(Box::new(self.expr_or_undefined(body))),
        };

        // Keywords are tokens, whose kind is their text. `*` marks a generator.
        let has_word = |word| node.children().any(|child| child.kind() == word);
        let mut unsupported = None;
        if has_word("async") {
            unsupported = Some("an async function");
        }
        if has_word("*")
            && let Body::Block(statements, span) = &body
        {
            // The statements move into a closure, where `var x` would hide the parameter `x` instead of naming it.
            if redeclares_parameter(statements, &params) {
                unsupported = Some("a generator that declares its parameter again");
            }
            let span = *span;
            body = generator_body(body, span);
        }

        // The name of a method is a key, not an identifier, and declares no variable.
        let name = node
            .child_by_field_name("name")
            .filter(|name| name.kind() == "identifier");

        Function {
            name: name.map(|name| self.name(name)),
            params,
            rest,
            body,
            arrow: node.kind() == "arrow_function",
            unsupported,
            span: span(node),
        }
    }

    fn class(&self, node: FlatNode<'_>) -> Class {
        let heritage = named_children(node)
            .into_iter()
            .find(|child| child.kind() == "class_heritage");
        let parent = heritage.and_then(first_named);
        let members = node.child_by_field_name("body").map(named_children).unwrap_or_default();
        Class {
            name: node.child_by_field_name("name").map(|name| self.name(name)),
            parent: parent.map(|parent| Box::new(self.expr(parent))),
            members: members.into_iter().filter_map(|member| self.member(member)).collect(),
            span: span(node),
        }
    }

    /// Converts a method, an accessor, a field or a static block of a class.
    fn member(&self, node: FlatNode<'_>) -> Option<Member> {
        match node.kind() {
            "method_definition" => self.class_method(node),
            "field_definition" => self.class_field(node),
            _ => Some(Self::static_block(node)),
        }
    }

    fn class_method(&self, node: FlatNode<'_>) -> Option<Member> {
        let (kind, is_static) = method_kind(node);
        let key = self.key(node.child_by_field_name("name")?);
        let function = Expr {
            kind: ExprKind::Function(Box::new(self.function(node))),
            span: span(node),
        };
        Some(Member {
            key,
            kind,
            is_static,
            value: Some(function),
            span: span(node),
        })
    }

    fn class_field(&self, node: FlatNode<'_>) -> Option<Member> {
        let (_, is_static) = method_kind(node);
        let key = self.key(node.child_by_field_name("property")?);
        let value = node.child_by_field_name("value").map(|value| self.expr(value));
        let value = value.map(|value| {
            if is_static || value.is_literal() {
                value
            } else {
                field_initializer(value)
            }
        });

        Some(Member {
            key,
            kind: MemberKind::Field,
            is_static,
            value,
            span: span(node),
        })
    }

    /// A static block has no translation. It becomes a static field with a made-up name, so that the emitter reports it
    /// when it reaches the value.
    fn static_block(node: FlatNode<'_>) -> Member {
        let value = Some(Expr {
            kind: ExprKind::Unsupported("a static block"),
            span: span(node),
        });
        let key = Key::Name("block".to_owned());
        Member {
            key,
            kind: MemberKind::Field,
            is_static: true,
            value,
            span: span(node),
        }
    }
}

/// The key of `{ name }` or `{ name = default }` in a pattern.
fn shorthand_key(pattern: &Pattern) -> String {
    match pattern {
        Pattern::Name(name) => name.text.clone(),
        Pattern::Default(inner, _) if let Pattern::Name(name) = &**inner => name.text.clone(),
        _ => String::new(),
    }
}

/// Wraps the value of a class field in a function, since it is evaluated anew for each instance.
fn field_initializer(value: Expr) -> Expr {
    let span = value.span;
    // In a field, `this` is the instance, so the function needs a `this` of its own.
    let is_arrow = false;
    closure(Body::Expr(Box::new(value)), is_arrow, span)
}

/// Returns whether the body of a function declares a name that is also among its `params`.
fn redeclares_parameter(body: &[Stmt], params: &[Pattern]) -> bool {
    let variables = wrapper::top_level_names(body);
    params
        .iter()
        .flat_map(Pattern::names)
        .any(|name| variables.contains(&name.text))
}

/// Wraps the body of a `function*` in a call of `Intrinsic::Generator`.
fn generator_body(body: Body, span: Span) -> Body {
    // An arrow function shares `this` and `arguments` with the generator function.
    let is_arrow = true;
    let kind = intrinsic(Intrinsic::Generator, span, closure(body, is_arrow, span));
    Body::Expr(Box::new(Expr { kind, span }))
}

/// A function without parameters that the source does not have.
fn closure(body: Body, arrow: bool, span: Span) -> Expr {
    let function = Function {
        name: None,
        params: Vec::new(),
        rest: None,
        body,
        arrow,
        unsupported: None,
        span,
    };

    Expr {
        kind: ExprKind::Function(Box::new(function)),
        span,
    }
}

/// Builds the call that stands for `yield`, `yield*` or the body of a generator.
fn intrinsic(intrinsic: Intrinsic, span: Span, argument: Expr) -> ExprKind {
    let callee = Expr {
        kind: ExprKind::Intrinsic(intrinsic),
        span: Span::at(span.start),
    };
    ExprKind::Call {
        callee: Box::new(callee),
        args: vec![argument],
        optional: false,
    }
}

/// Returns whether a computed key is `Symbol.iterator`, the only symbol that has a translation.
fn is_iterator_symbol(key: &Expr) -> bool {
    matches!(key.member(), Some((object, "iterator")) if object.name() == Some("Symbol"))
}

fn decl_kind(word: &str) -> DeclKind {
    match word {
        "var" => DeclKind::Var,
        "const" => DeclKind::Const,
        _ => DeclKind::Let,
    }
}

/// The kind of a member, and whether it is static, from the keywords before its name.
fn method_kind(node: FlatNode<'_>) -> (MemberKind, bool) {
    let words: Vec<&str> = node
        .children()
        .take_while(|child| !child.is_named())
        .map(|child| child.kind())
        .collect();

    let kind = if words.contains(&"get") {
        MemberKind::Getter
    } else if words.contains(&"set") {
        MemberKind::Setter
    } else {
        MemberKind::Method
    };
    (kind, words.contains(&"static"))
}
