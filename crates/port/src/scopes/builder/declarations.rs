//! Declares the names of functions and blocks before their code is read.

use std::collections::HashMap;

use super::{Block, Walker};
use crate::scopes::{Binding, BindingId, BindingKind, Source};
use crate::syntax::{DeclKind, Name, Pattern, Span, Stmt, StmtKind};

impl<'a> Walker<'a> {
    pub(super) fn open(&mut self, span: Span) {
        self.blocks.push(Block {
            names: HashMap::new(),
            span,
        });
        self.block = span;
    }

    pub(super) fn close(&mut self) {
        self.blocks.pop();
        self.block = self.blocks.last().map(|block| block.span).unwrap_or_default();
    }

    pub(super) fn declare(&mut self, name: &Name, kind: BindingKind) -> BindingId {
        let Some(block) = self.blocks.last_mut() else { return 0 };
        let known = block.names.get(&name.text).copied();
        let id = known.unwrap_or_else(|| {
            let id = self.scopes.bindings.len();
            block.names.insert(name.text.clone(), id);
            let function = self.function;
            let (at, block) = (name.span.start, self.block);
            let (sources, references) = (Vec::new(), Vec::new());
            self.scopes.bindings.push(Binding {
                name: name.text.clone(),
                kind,
                function,
                at,
                block,
                sources,
                references,
            });
            id
        });

        self.scopes.by_offset.insert(name.span.start, id);
        id
    }

    /// Declares the `var`s of a function, which belong to all of it.
    pub(super) fn hoist_vars(&mut self, body: &'a [Stmt]) {
        let block = self.block;
        for stmt in body {
            self.hoist_var(stmt, block);
        }
    }

    fn hoist_var(&mut self, stmt: &'a Stmt, block: Span) {
        let mut declare = |pattern: &'a Pattern, block| {
            for name in pattern.names() {
                let before = self.scopes.bindings.len();
                let id = self.declare(name, BindingKind::Var);
                if id == before {
                    self.scopes.bindings[id].block = block;
                }
            }
        };
        match &stmt.kind {
            StmtKind::Declare(DeclKind::Var, declarators) => {
                declarators.iter().for_each(|one| declare(&one.pattern, block));
            }
            StmtKind::If { then, otherwise, .. } => {
                self.hoist_var(then, then.span);
                if let Some(otherwise) = otherwise {
                    self.hoist_var(otherwise, otherwise.span);
                }
            }
            StmtKind::For { init, body, .. } => {
                if let Some(init) = init {
                    self.hoist_var(init, stmt.span);
                }
                self.hoist_var(body, body.span);
            }
            StmtKind::ForEach { kind, left, body, .. } => {
                if *kind == Some(DeclKind::Var) {
                    declare(left, stmt.span);
                }
                self.hoist_var(body, body.span);
            }
            StmtKind::While { body, .. } | StmtKind::DoWhile { body, .. } => self.hoist_var(body, body.span),
            StmtKind::Labeled(_, body) => self.hoist_var(body, block),
            StmtKind::Switch { cases, .. } => {
                for inner in cases.iter().flat_map(|case| &case.body) {
                    self.hoist_var(inner, stmt.span);
                }
            }
            StmtKind::Try {
                body,
                handler,
                finalizer,
                body_span,
                finalizer_span,
            } => {
                body.iter().for_each(|inner| self.hoist_var(inner, *body_span));
                if let Some(handler) = handler {
                    handler
                        .body
                        .iter()
                        .for_each(|inner| self.hoist_var(inner, handler.span));
                }
                finalizer
                    .iter()
                    .flatten()
                    .for_each(|inner| self.hoist_var(inner, *finalizer_span));
            }
            StmtKind::Block(body) => body.iter().for_each(|inner| self.hoist_var(inner, stmt.span)),
            _ => {}
        }
    }

    /// Declares the variables, functions and classes of a block.
    pub(super) fn hoist_block(&mut self, body: &'a [Stmt]) {
        for stmt in body {
            match &stmt.kind {
                StmtKind::Declare(kind, declarators) if *kind != DeclKind::Var => {
                    let kind = if *kind == DeclKind::Const {
                        BindingKind::Const
                    } else {
                        BindingKind::Let
                    };
                    for declarator in declarators {
                        for name in declarator.pattern.names() {
                            self.declare(name, kind);
                        }
                    }
                }
                StmtKind::Function(function) => {
                    if let Some(name) = &function.name {
                        let id = self.declare(name, BindingKind::Function);
                        self.scopes.bindings[id].sources.push(Source::Function(function));
                    }
                }
                StmtKind::Class(class) => {
                    if let Some(name) = &class.name {
                        let id = self.declare(name, BindingKind::Class);
                        self.scopes.bindings[id].sources.push(Source::Class);
                    }
                }
                _ => {}
            }
        }
    }
}
