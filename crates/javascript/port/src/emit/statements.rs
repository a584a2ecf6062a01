//! Statements.
//!
//! `statements` translates a block in source order, and then moves the declarations that JavaScript hoists. `statement`
//! puts the comments around one statement, and `statement_code` dispatches on its kind. `effect` handles expressions
//! that are used as statements, where `a && b()` can become an `if`.
//!
//! The `Tail` that is passed down says which construct ends with the statement, so that a final `return` or `break` can
//! be left out.

use super::Emitter;
use super::declarations::{EarlyVariable, Hoisting};
use super::jumps::Tail;
use crate::names::BREAKPOINT;
use crate::operator::{BinaryOp, UnaryOp};
use crate::rhai::{self, Block};
use crate::syntax::{Expr, ExprKind, Span, Stmt, StmtKind};
use crate::types::Kinds;

/// The order of the code that hoisting puts at one position of a block.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum HoistingOrder {
    Variable,
    MovedFunction,
    OwnStatement,
}

impl<'a> Emitter<'a> {
    /// Adds the statements of a block.
    pub(super) fn statements(&mut self, body: &'a [Stmt], tail: Tail) {
        self.declare_groups(body);
        let mut hoisting = self.hoisting(body);
        self.out
            .declared
            .extend(hoisting.variables.iter().map(|variable| variable.id));

        // Functions after a `return` are moved before it, if they are needed.
        let last_code = body
            .iter()
            .rposition(|stmt| !matches!(stmt.kind, StmtKind::Function(_) | StmtKind::Empty));
        let last = last_code.filter(|last| hoisting.is_last(*last));
        let is_top_level = std::ptr::eq(body, self.source.program.body.as_slice());
        if is_top_level
            && tail == Tail::Function
            && let Some(last) = last
        {
            // The value of a script has no semicolon, so not even a `fn` may follow it.
            for position in &mut hoisting.positions[last..] {
                *position = last.min(*position);
            }
        }

        let mut parts: Vec<Block> = Vec::with_capacity(body.len());
        for (at, stmt) in body.iter().enumerate() {
            let tail = if Some(at) == last { tail } else { Tail::Nothing };
            let mut part = self.block(|this| this.statement(stmt, tail));
            if is_top_level {
                // The functions that were lifted out of this statement go before it.
                part.splice(0..0, std::mem::take(&mut self.out.lifted));
            } else {
                self.lift_functions(&mut part);
            }
            parts.push(part);
        }

        self.push_in_hoisted_order(parts, hoisting);
    }

    /// Adds `parts`, the translation of each statement of a block, along with the declarations that `hoisting` needs.
    fn push_in_hoisted_order(&mut self, parts: Vec<Block>, hoisting: Hoisting) {
        let mut ordered: Vec<((usize, HoistingOrder), Block)> = Vec::with_capacity(parts.len());
        for EarlyVariable { id, before } in &hoisting.variables {
            let declaration = self.block(|this| this.push_let(this.plan.name(*id), rhai::Expr::Unit));
            ordered.push(((*before, HoistingOrder::Variable), declaration));
        }
        for (at, (part, position)) in parts.into_iter().zip(hoisting.positions).enumerate() {
            let rank = if position == at {
                HoistingOrder::OwnStatement
            } else {
                HoistingOrder::MovedFunction
            };
            ordered.push(((position, rank), part));
        }

        ordered.sort_by_key(|(place, _)| *place);
        self.out.block.extend(ordered.into_iter().flat_map(|(_, part)| part));
    }

    /// Takes each `fn` out of a translated inner statement: Rhai allows `fn` only at the top level.
    fn lift_functions(&mut self, code: &mut Block) {
        if !code.iter().any(|stmt| fn_name(stmt).is_some()) {
            return;
        }
        let functions: Block = code
            .extract_if(.., |stmt| fn_name(stmt).is_some() || !stmt.is_code())
            .collect();

        // Avoid duplicates: some code is translated twice, such as the update of a loop that has a `continue`.
        let first = functions.iter().find_map(fn_name);
        if !self.out.lifted.iter().any(|stmt| fn_name(stmt) == first) {
            let blank = self.block(|this| this.push(rhai::StmtKind::Blank));
            self.out.lifted.extend([blank.clone(), functions, blank].concat());
        }
    }

    /// The statements between braces, including any comments before the closing brace.
    pub(super) fn braces(&mut self, body: &'a [Stmt], span: Span, tail: Tail) {
        self.statements(body, tail);
        self.comments_before(span.end);
    }

    /// Adds the body of a condition or loop.
    pub(super) fn body(&mut self, stmt: &'a Stmt, tail: Tail) {
        match &stmt.kind {
            StmtKind::Block(body) => self.braces(body, stmt.span, tail),
            _ => self.statements(std::slice::from_ref(stmt), tail),
        }
    }

    /// Adds a statement with its comments.
    pub(super) fn statement(&mut self, stmt: &'a Stmt, tail: Tail) {
        crate::cancel::check();
        self.at.line = self.source.line_of(stmt.span.start);
        self.comments_before(stmt.span.start);
        self.blank_before(stmt.span.start);

        let temporaries = self.at.temporaries.len();
        let outer_marks = self.out.marks.len();
        let mut code = self.block(|this| this.statement_code(stmt, tail));
        self.at.temporaries.truncate(temporaries);

        // Comments inside expressions, and the comments that mark findings, go before the statement.
        let mut comments = self.comment_lines(stmt.span.end);
        comments.extend(self.out.marks.drain(outer_marks..));
        comments.dedup();
        for text in comments.iter().flat_map(|text| text.split(['\n', '\r'])) {
            self.push(rhai::StmtKind::Comment(text.to_owned()));
        }

        if let Some(last) = code.last_mut().filter(|last| last.comment.is_none()) {
            last.comment = self.comment_after(stmt.span.end);
        }
        self.out.block.append(&mut code);
    }

    fn statement_code(&mut self, stmt: &'a Stmt, tail: Tail) {
        match &stmt.kind {
            StmtKind::Expr(expr) => self.effect(expr),
            StmtKind::Declare(kind, declarators) => {
                for declarator in declarators {
                    self.declarator(*kind, declarator);
                }
            }
            StmtKind::Function(function) => self.function_declaration(function),
            StmtKind::Class(class) => {
                let value = self.class(class);
                if let Some(name) = &class.name {
                    self.declare(name, value);
                }
            }
            StmtKind::Return(value) => self.return_statement(value.as_ref(), tail),
            StmtKind::Throw(value) => {
                let value = self.value(value);
                self.push(rhai::StmtKind::Throw(value));
            }
            StmtKind::If { test, then, otherwise } => self.if_statement(test, then, otherwise.as_deref(), tail),
            StmtKind::For { .. } | StmtKind::ForEach { .. } | StmtKind::While { .. } | StmtKind::DoWhile { .. } => {
                self.loop_statement(stmt, Vec::new());
            }
            StmtKind::Labeled(..) => self.labeled(stmt, Vec::new()),
            StmtKind::Switch { value, cases } => self.switch(stmt, value, cases),
            StmtKind::Try {
                body,
                handler,
                finalizer,
            } => self.try_statement(body, handler.as_ref(), finalizer.as_deref()),
            StmtKind::Break(label) => self.break_statement(stmt.span, label.as_deref(), tail),
            StmtKind::Continue(label) => self.continue_statement(stmt.span, label.as_deref(), tail),
            StmtKind::Block(body) => {
                let body = self.block(|this| this.braces(body, stmt.span, tail));
                self.push(rhai::StmtKind::Block(body));
            }
            StmtKind::Empty => {}
            StmtKind::Debugger => self.push_effect(rhai::Expr::call(BREAKPOINT, [])),
            StmtKind::Unsupported(construct) => {
                self.push_unsupported(
                    stmt.span,
                    construct,
                    "rewrite it with require, exports or plain statements",
                );
            }
        }
    }

    fn if_statement(&mut self, test: &'a Expr, then: &'a Stmt, otherwise: Option<&'a Stmt>, tail: Tail) {
        // Without an `else`, keep the explicit `return`: a bare value would be easy to overlook.
        let tail = if tail == Tail::Function && otherwise.is_none() {
            Tail::Nothing
        } else {
            tail
        };
        let test = self.condition(test);
        let then = self.block(|this| this.body(then, tail));
        let otherwise = self.block(|this| otherwise.into_iter().for_each(|stmt| this.body(stmt, tail)));
        self.push(rhai::StmtKind::If { test, then, otherwise });
    }

    /// Adds an expression whose value is not used.
    pub(super) fn effect(&mut self, expr: &'a Expr) {
        match &expr.kind {
            ExprKind::Assign { target, value } => self.assign(target, value),
            ExprKind::Compound {
                operator,
                target,
                value,
            } => {
                // This adds the assignment. The new value, which it returns, is not needed.
                self.compound(*operator, target, value);
            }
            ExprKind::Update { by, target, .. } => self.count(target, *by),
            ExprKind::Binary(operator @ (BinaryOp::And | BinaryOp::Or), left, right) => {
                let test = self.condition(left);
                let test = if *operator == BinaryOp::And {
                    test
                } else {
                    test.negated()
                };
                self.push_if(test, |this| this.effect(right));
            }
            ExprKind::Conditional(test, then, otherwise) => {
                let test = self.condition(test);
                let then = self.block(|this| this.effect(then));
                let otherwise = self.block(|this| this.effect(otherwise));
                self.push(rhai::StmtKind::If { test, then, otherwise });
            }
            ExprKind::Sequence(items) => items.iter().for_each(|item| self.effect(item)),
            ExprKind::Unary(UnaryOp::Void | UnaryOp::Not, value) => self.effect(value),
            // A literal has no effect. This also drops "use strict".
            _ if expr.is_literal() => {}
            _ => self.discard_value(expr),
        }
    }

    /// Adds a statement that evaluates an expression, typically a call, and ignores its value.
    fn discard_value(&mut self, expr: &'a Expr) {
        // `require(…)` may become an import, and `list.forEach(…)` a loop.
        let is_emitted = self.import(expr) || self.callback_loop(expr);
        if is_emitted {
            return;
        }

        // The translation of a function whose result no caller uses may return any value.
        let calls_translated_function = expr
            .callee()
            .is_some_and(|callee| self.scopes.function_in(callee).is_some());
        let is_unit = !calls_translated_function && self.types.expr(expr).is(Kinds::UNDEFINED);
        let expr = self.operand(expr);
        self.push(rhai::StmtKind::Effect { expr, is_unit });
    }
}

fn fn_name(stmt: &rhai::Stmt) -> Option<&str> {
    match &stmt.kind {
        rhai::StmtKind::Function { name, .. } => Some(name),
        _ => None,
    }
}
