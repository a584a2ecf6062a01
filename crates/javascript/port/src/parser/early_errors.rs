//! Finds the common *early errors*: code that fits the grammar, but that JavaScript refuses before any of it runs.
//!
//! tree-sitter is made for editors, and accepts `let a; let a;` or `break` outside of a loop.

use foldhash::{HashMap, HashSet};

use super::errors::SyntaxError;
use super::{FlatNode, first_named, named_children};

type Checked = Result<(), SyntaxError>;

/// Returns the first early error of a tree without other errors.
pub(super) fn check(root: FlatNode<'_>, source: &str) -> Checked {
    let mut checker = FunctionChecker::new(source, false);
    checker.is_strict = checker.has_use_strict(root);
    checker.children(root)
}

fn error(node: FlatNode<'_>, message: impl Into<String>) -> Checked {
    Err(SyntaxError {
        offset: node.byte_range().start,
        message: message.into(),
    })
}

/// The names that a block or a function declares.
#[derive(Default)]
struct Scope<'s> {
    /// Those of `let`, `const`, `class` and a `function` in a block. The value says whether a function may repeat it.
    lexical: HashMap<&'s str, bool>,
    /// The parameters, and each `var` in this scope or in the blocks inside of it.
    variables: HashSet<&'s str>,
}

/// Checks the code of one function, or the top level of a script.
struct FunctionChecker<'s> {
    source: &'s str,
    is_strict: bool,
    /// The scope of the function comes first, and that of the innermost block last.
    scopes: Vec<Scope<'s>>,
    /// The enclosing labels, and whether each names a loop.
    labels: Vec<(&'s str, bool)>,
    loops: usize,
    switches: usize,
}

impl<'s> FunctionChecker<'s> {
    fn new(source: &'s str, is_strict: bool) -> Self {
        Self {
            source,
            is_strict,
            scopes: vec![Scope::default()],
            labels: Vec::new(),
            loops: 0,
            switches: 0,
        }
    }

    fn text(&self, node: FlatNode<'_>) -> &'s str {
        &self.source[node.byte_range()]
    }

    fn has_use_strict(&self, body: FlatNode<'_>) -> bool {
        let statements = named_children(body).into_iter();
        let mut directives = statements
            .filter(|statement| statement.kind() != "hash_bang_line")
            .map_while(|statement| {
                first_named(statement)
                    .filter(|value| statement.kind() == "expression_statement" && value.kind() == "string")
            });
        directives.any(|directive| matches!(self.text(directive), "'use strict'" | "\"use strict\""))
    }

    fn children(&mut self, node: FlatNode<'_>) -> Checked {
        let mut children = node.children().filter(|child| child.is_named());
        children.try_for_each(|child| self.visit(child))
    }

    fn visit(&mut self, node: FlatNode<'_>) -> Checked {
        match node.kind() {
            "function_declaration" | "generator_function_declaration" => {
                self.declare_function(node)?;
                self.function(node)
            }
            "function_expression"
            | "generator_function"
            | "arrow_function"
            | "method_definition"
            | "class_static_block" => self.function(node),
            "class" | "class_declaration" => self.class(node),
            "lexical_declaration" | "variable_declaration" => self.declaration(node),
            "statement_block" => self.in_scope(|this| this.children(node)),
            "catch_clause" => self.in_scope(|this| this.catch_clause(node)),
            "switch_body" => self.in_scope(|this| this.switch_body(node)),
            "labeled_statement" => self.labeled(node),
            "break_statement" | "continue_statement" => self.jump(node),
            _ if is_loop(node) => self.in_scope(|this| this.loop_statement(node)),
            _ => {
                check_form(node, self.source)?;
                if self.is_strict {
                    check_strict_form(node, self.source)?;
                }
                self.children(node)
            }
        }
    }

    fn in_scope(&mut self, check: impl FnOnce(&mut Self) -> Checked) -> Checked {
        self.scopes.push(Scope::default());
        let result = check(self);
        self.scopes.pop();
        result
    }

    fn innermost_scope(&mut self) -> &mut Scope<'s> {
        self.scopes.last_mut().expect("a function has a scope")
    }

    fn already_declared(&self, name: FlatNode<'_>) -> Checked {
        let message = format!("Identifier '{}' has already been declared", self.text(name));
        error(name, message)
    }

    fn declare_lexical(&mut self, name: FlatNode<'_>, is_repeatable: bool) -> Checked {
        let text = self.text(name);
        let scope = self.innermost_scope();
        let earlier = scope.lexical.insert(text, is_repeatable);
        if scope.variables.contains(text) || earlier.is_some_and(|was_repeatable| !was_repeatable || !is_repeatable) {
            return self.already_declared(name);
        }
        Ok(())
    }

    fn declare_var(&mut self, name: FlatNode<'_>) -> Checked {
        let text = self.text(name);
        if self.scopes.iter().any(|scope| scope.lexical.contains_key(text)) {
            return self.already_declared(name);
        }
        for scope in &mut self.scopes {
            scope.variables.insert(text);
        }
        Ok(())
    }

    /// Declares the names of a pattern that follows `keyword`.
    fn declare_pattern(&mut self, keyword: &str, pattern: FlatNode<'_>) -> Checked {
        let is_repeatable = false;
        bound_names(pattern).into_iter().try_for_each(|name| {
            if keyword == "var" {
                self.declare_var(name)
            } else {
                self.declare_lexical(name, is_repeatable)
            }
        })
    }

    fn declare_function(&mut self, function: FlatNode<'_>) -> Checked {
        // In `if (test) function f() {}`, the function has a scope of its own.
        if is_single_statement(function) {
            return Ok(());
        }
        let Some(name) = function.child_by_field_name("name") else {
            return Ok(());
        };
        if self.scopes.len() == 1 {
            self.declare_var(name)
        } else {
            let is_repeatable = !self.is_strict;
            self.declare_lexical(name, is_repeatable)
        }
    }

    fn declaration(&mut self, node: FlatNode<'_>) -> Checked {
        let keyword = node.child_by_field_name("kind").map_or("var", FlatNode::kind);
        if keyword != "var" && is_single_statement(node) {
            return error(node, "Lexical declaration cannot appear in a single-statement context");
        }

        for declarator in named_children(node) {
            let Some(pattern) = declarator.child_by_field_name("name") else {
                continue;
            };
            if declarator.child_by_field_name("value").is_none() {
                if pattern.kind().ends_with("_pattern") {
                    return error(pattern, "Missing initializer in destructuring declaration");
                }
                if keyword == "const" {
                    return error(pattern, "Missing initializer in const declaration");
                }
            }
            self.declare_pattern(keyword, pattern)?;
        }
        self.children(node)
    }

    fn function(&self, node: FlatNode<'_>) -> Checked {
        let body = node.child_by_field_name("body");
        let block = body.filter(|body| body.kind() == "statement_block");
        let is_strict = self.is_strict || block.is_some_and(|block| self.has_use_strict(block));
        let mut inner = Self::new(self.source, is_strict);

        let list = node.child_by_field_name("parameters");
        let has_only_names = list.is_none_or(|list| named_children(list).iter().all(|it| it.kind() == "identifier"));
        let allows_duplicates =
            has_only_names && !is_strict && !matches!(node.kind(), "arrow_function" | "method_definition");
        let parameters = list.or_else(|| node.child_by_field_name("parameter"));
        for name in parameters.map(bound_names).unwrap_or_default() {
            if !inner.innermost_scope().variables.insert(self.text(name)) && !allows_duplicates {
                return error(name, "Duplicate parameter name not allowed in this context");
            }
        }

        // The body has the same scope as the parameters.
        parameters.map_or(Ok(()), |parameters| inner.visit(parameters))?;
        match block {
            Some(block) => inner.children(block),
            None => body.map_or(Ok(()), |value| inner.visit(value)),
        }
    }

    fn class(&mut self, node: FlatNode<'_>) -> Checked {
        if let ("class_declaration", Some(name)) = (node.kind(), node.child_by_field_name("name")) {
            if is_single_statement(node) {
                return error(node, "Unexpected token 'class'");
            }
            self.declare_pattern("class", name)?;
        }

        let members = node.child_by_field_name("body").map(named_children).unwrap_or_default();
        let mut constructors = members.into_iter().filter(|member| {
            // A name at the very start has no keyword such as `static` before it.
            let first = member.children().next();
            member.kind() == "method_definition" && first.is_some_and(|name| self.text(name) == "constructor")
        });
        if let Some(second) = constructors.nth(1) {
            return error(second, "A class may only have one constructor");
        }

        let is_strict = true;
        Self::new(self.source, is_strict).children(node)
    }

    fn catch_clause(&mut self, node: FlatNode<'_>) -> Checked {
        if let Some(parameter) = node.child_by_field_name("parameter") {
            for name in bound_names(parameter) {
                let text = self.text(name);
                self.innermost_scope().variables.insert(text);
            }
            self.visit(parameter)?;
        }
        node.child_by_field_name("body")
            .map_or(Ok(()), |body| self.children(body))
    }

    fn switch_body(&mut self, node: FlatNode<'_>) -> Checked {
        if let Some(second) = node.children().filter(|case| case.kind() == "switch_default").nth(1) {
            return error(second, "More than one default clause in switch statement");
        }

        self.switches += 1;
        let result = self.children(node);
        self.switches -= 1;
        result
    }

    fn loop_statement(&mut self, node: FlatNode<'_>) -> Checked {
        // Only `for … in` and `for … of` have these fields.
        if let (Some(keyword), Some(pattern)) = (node.child_by_field_name("kind"), node.child_by_field_name("left")) {
            self.declare_pattern(keyword.kind(), pattern)?;
        }

        self.loops += 1;
        let result = self.children(node);
        self.loops -= 1;
        result
    }

    fn labeled(&mut self, node: FlatNode<'_>) -> Checked {
        let label = node.child_by_field_name("label").map_or("", |label| self.text(label));
        if self.labels.iter().any(|(known, _)| *known == label) {
            return error(node, format!("Label '{label}' has already been declared"));
        }

        let mut bodies = std::iter::successors(Some(node), |outer| outer.child_by_field_name("body"));
        let named = bodies.find(|body| body.kind() != "labeled_statement");
        self.labels.push((label, named.is_some_and(is_loop)));
        let result = self.children(node);
        self.labels.pop();
        result
    }

    fn jump(&self, node: FlatNode<'_>) -> Checked {
        let is_continue = node.kind() == "continue_statement";
        let Some(name) = node.child_by_field_name("label") else {
            return match (self.loops, self.switches) {
                (0, _) if is_continue => error(node, "Illegal continue statement: no surrounding iteration statement"),
                (0, 0) => error(node, "Illegal break statement"),
                _ => Ok(()),
            };
        };

        let label = self.text(name);
        match self.labels.iter().find(|(known, _)| *known == label) {
            None => error(name, format!("Undefined label '{label}'")),
            Some((_, false)) if is_continue => error(
                name,
                format!("Illegal continue statement: '{label}' does not denote an iteration statement"),
            ),
            Some(_) => Ok(()),
        }
    }
}

fn is_loop(node: FlatNode<'_>) -> bool {
    matches!(
        node.kind(),
        "for_statement" | "for_in_statement" | "while_statement" | "do_statement"
    )
}

/// Returns whether a statement is the body of another one, without braces.
fn is_single_statement(node: FlatNode<'_>) -> bool {
    node.parent().is_some_and(|parent| match parent.kind() {
        "if_statement" | "else_clause" | "labeled_statement" | "with_statement" => true,
        _ => is_loop(parent) && node.field_name() == "body",
    })
}

/// The identifiers that a pattern or a list of parameters declares.
fn bound_names(pattern: FlatNode<'_>) -> Vec<FlatNode<'_>> {
    let of_field = |field| pattern.child_by_field_name(field).map(bound_names).unwrap_or_default();
    match pattern.kind() {
        "identifier" | "shorthand_property_identifier_pattern" => vec![pattern],
        "assignment_pattern" | "object_assignment_pattern" => of_field("left"),
        "pair_pattern" => of_field("value"),
        "array_pattern" | "object_pattern" | "rest_pattern" | "formal_parameters" => {
            pattern.children().flat_map(bound_names).collect()
        }
        _ => Vec::new(),
    }
}

fn operator(node: FlatNode<'_>) -> Option<&'static str> {
    node.child_by_field_name("operator").map(FlatNode::kind)
}

/// Checks the rules that need no more than a node and its children.
fn check_form(node: FlatNode<'_>, source: &str) -> Checked {
    match node.kind() {
        "binary_expression" | "unary_expression" => check_operands(node),
        "assignment_expression" | "augmented_assignment_expression" => check_target(node.child_by_field_name("left")),
        "update_expression" => check_target(node.child_by_field_name("argument")),
        "rest_pattern" => {
            let mut later = std::iter::successors(node.next_sibling(), FlatNode::next_sibling);
            if later.any(|sibling| sibling.kind() == ",") {
                return error(node, "Rest element must be last element");
            }
            Ok(())
        }
        "throw_statement" => {
            let value_start = first_named(node).unwrap_or(node).byte_range().start;
            if source[node.byte_range().start..value_start].contains('\n') {
                return error(node, "Illegal newline after throw");
            }
            Ok(())
        }
        "regex_flags" => {
            let flags = &source[node.byte_range()];
            let is_valid = |flag: char| "dgimsuvy".contains(flag) && flags.matches(flag).count() == 1;
            if !flags.chars().all(is_valid) {
                return error(node, "Invalid regular expression flags");
            }
            Ok(())
        }
        _ => Ok(()),
    }
}

/// Checks the operators whose operands need parentheses.
fn check_operands(node: FlatNode<'_>) -> Checked {
    let outer = operator(node);
    for operand in node.children() {
        match (outer, operand.kind(), operator(operand)) {
            // JavaScript reads `a || b = 1` as an assignment to `a || b`.
            (_, "assignment_expression" | "augmented_assignment_expression", _) => {
                return error(node, "Invalid left-hand side in assignment");
            }
            (Some("**"), "unary_expression", _) if operand.field_name() == "left" => {
                return error(
                    operand,
                    "Unary operator used immediately before exponentiation expression",
                );
            }
            (Some("??"), "binary_expression", Some(other @ ("||" | "&&")))
            | (Some(other @ ("||" | "&&")), "binary_expression", Some("??")) => {
                return error(node, format!("'??' and '{other}' cannot be mixed without parentheses"));
            }
            _ => {}
        }
    }
    Ok(())
}

fn check_target(target: Option<FlatNode<'_>>) -> Checked {
    let Some(target) = target else { return Ok(()) };
    let mut links = std::iter::successors(Some(target), |link| {
        link.child_by_field_name("object")
            .or_else(|| link.child_by_field_name("function"))
    });
    let is_optional = links.any(|link| link.child_by_field_name("optional_chain").is_some());

    match target.kind() {
        "parenthesized_expression" => check_target(first_named(target)),
        // An assignment to a call throws only when it runs.
        "member_expression" | "subscript_expression" | "call_expression" if !is_optional => Ok(()),
        "identifier" | "undefined" | "array_pattern" | "object_pattern" => Ok(()),
        _ => error(target, "Invalid left-hand side in assignment"),
    }
}

fn check_strict_form(node: FlatNode<'_>, source: &str) -> Checked {
    let is_name = |argument: FlatNode<'_>| argument.kind() == "identifier";
    match node.kind() {
        "with_statement" => error(node, "Strict mode code may not include a with statement"),
        "unary_expression" if operator(node) == Some("delete") && first_named(node).is_some_and(is_name) => {
            error(node, "Delete of an unqualified identifier in strict mode")
        }
        "number" if matches!(source[node.byte_range()].as_bytes(), [b'0', b'0'..=b'9', ..]) => {
            error(node, "Numbers with a leading zero are not allowed in strict mode")
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use crate::parser::parse_script;

    #[test]
    fn code_with_an_early_error_is_refused() {
        for (code, message) in [
            ("let a = 1; let a = 2;", "'a' has already"),
            ("const { a, b: [a] } = c;", "'a' has already"),
            ("let a; { var a; }", "'a' has already"),
            ("{ { var a; } class a {} }", "'a' has already"),
            ("function f() {} let f;", "'f' has already"),
            ("(a = 1) => { const a = 2; }", "'a' has already"),
            ("try {} catch (e) { let e; }", "'e' has already"),
            ("for (const a of b) { var a; }", "'a' has already"),
            ("switch (a) { case 1: let b; case 2: let b; }", "'b' has already"),
            ("'use strict'; { function f() {} function f() {} }", "'f' has already"),
            ("const a;", "Missing initializer"),
            ("var [a];", "Missing initializer"),
            ("if (a) const b = 1;", "single-statement"),
            ("null ?? 1 || 2", "without parentheses"),
            ("a && b ?? c", "without parentheses"),
            ("-2 ** 2", "exponentiation"),
            ("break;", "Illegal break"),
            ("for (;;) { f(() => { continue; }); }", "Illegal continue"),
            ("a: { continue a; }", "Illegal continue"),
            ("for (;;) break a;", "Undefined label"),
            ("a: a: ;", "Label 'a'"),
            ("(a + b) = 1", "left-hand side"),
            ("a?.b.c += 1", "left-hand side"),
            ("1++", "left-hand side"),
            ("if (a === 1 || a = 2) ;", "left-hand side"),
            ("!a = 1", "left-hand side"),
            ("(a, a) => 1", "Duplicate parameter"),
            ("function f(a, a) { 'use strict'; }", "Duplicate parameter"),
            ("function f(...a, b) {}", "Rest element"),
            ("class A { constructor() {} constructor() {} }", "one constructor"),
            ("switch (a) { default: default: }", "More than one default"),
            ("/a/gg", "flags"),
            ("class A { f() { delete a; } }", "strict mode"),
            ("'use strict'; 010", "strict mode"),
        ] {
            let error = parse_script(code, None).err().unwrap_or_else(|| panic!("{code}"));
            assert!(error.message.contains(message), "{code}: {}", error.message);
        }
    }

    #[test]
    fn code_that_only_resembles_one_is_accepted() {
        for code in [
            "var a; var a; function a() {}",
            "let a; { let a; } function f() { var a; }",
            "function f(a, a) { var a; function a() {} }",
            "{ function f() {} function f() {} } let f;",
            "let f; if (a) function f() {}",
            "try {} catch (e) { var e; }",
            "for (let a of b) { let a; } for (const a in b) ; for (let a; ;) { let a; }",
            "(function f() { let f; })",
            "(null ?? 1) || (-2) ** -2",
            "a: b: for (;;) { switch (c) { case 1: continue a; default: break; } } a: { break a; }",
            "(a) = (b.c) = [d, ...e] = f(g?.h).i = j[k?.l] = 1",
            "class A { static constructor() {} constructor() {} }",
            "delete a; 010; f('use strict'); 0.5",
            "return;",
        ] {
            assert_eq!(parse_script(code, None).err(), None, "{code}");
        }
    }
}
