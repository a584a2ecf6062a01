//! Declares the names of functions and blocks before their code is read.

use foldhash::HashMap;

use super::{BlockScope, Walker};
use crate::scopes::{Binding, BindingId, BindingKind, ValueSource};
use crate::syntax::{DeclKind, Name, Pattern, Span, Stmt, StmtKind, for_each_child};

impl<'a> Walker<'a> {
    /// Enters a scope that covers `span`.
    pub(super) fn open_scope(&mut self, span: Span) {
        self.blocks.push(BlockScope {
            names: HashMap::default(),
            span,
            assigned_before: self.assigned.len(),
        });
        self.block = span;
    }

    /// Leaves the innermost scope, and forgets its assignments, since they may not have run.
    pub(super) fn close_scope(&mut self) {
        if let Some(block) = self.blocks.pop() {
            self.assigned.truncate(block.assigned_before);
        }
        self.block = self.blocks.last().map(|block| block.span).unwrap_or_default();
    }

    /// Declares a name in the innermost block; a second declaration there is the same binding.
    pub(super) fn declare(&mut self, name: &Name, kind: BindingKind) -> BindingId {
        // The file's scope is never closed, so there always is a block.
        let Some(block) = self.blocks.last_mut() else { return 0 };
        let known = block.names.get(&name.text).copied();
        let id = known.unwrap_or_else(|| {
            let id = self.scopes.bindings.len();
            block.names.insert(name.text.clone(), id);
            self.scopes.bindings.push(Binding {
                name: name.text.clone(),
                kind,
                function: self.function,
                at: name.span.start,
                block: self.block,
                sources: Vec::new(),
                references: Vec::new(),
                is_assigned_before_use: true,
            });
            id
        });

        self.scopes.by_offset.insert(name.span.start, id);
        id
    }

    /// Declares the `var`s of a function, which belong to all of it.
    pub(super) fn hoist_vars(&mut self, body: &'a [Stmt]) {
        for stmt in body {
            self.hoist_var(stmt, self.block);
        }
    }

    /// Declares the names of a `var` for the whole function, and notes the block of their first declaration.
    fn declare_var(&mut self, pattern: &Pattern, block: Span) {
        for name in pattern.names() {
            let next_id = self.scopes.bindings.len();
            let id = self.declare(name, BindingKind::Var);
            if id == next_id {
                self.scopes.bindings[id].block = block;
            }
        }
    }

    /// Declares the `var`s in a statement at any depth, except in functions. `block` is the innermost block around the
    /// statement; the body of an `if` or a loop counts as one even without braces.
    fn hoist_var(&mut self, stmt: &'a Stmt, block: Span) {
        match &stmt.kind {
            StmtKind::Declare(DeclKind::Var, declarators) => {
                for declarator in declarators {
                    self.declare_var(&declarator.pattern, block);
                }
            }
            StmtKind::For { init: Some(init), .. } => self.hoist_var(init, stmt.span),
            StmtKind::ForEach { kind, left, .. } if *kind == Some(DeclKind::Var) => self.declare_var(left, stmt.span),
            _ => {}
        }

        for_each_child(stmt, &mut |child| match stmt.kind {
            StmtKind::Labeled(..) => self.hoist_var(child, block),
            StmtKind::Block(_) | StmtKind::Switch { .. } => self.hoist_var(child, stmt.span),
            _ => self.hoist_var(child, child.span),
        });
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
                        self.scopes.bindings[id].sources.push(ValueSource::Function(function));
                    }
                }
                StmtKind::Class(class) => {
                    if let Some(name) = &class.name {
                        let id = self.declare(name, BindingKind::Class);
                        self.scopes.bindings[id].sources.push(ValueSource::Class);
                    }
                }
                _ => {}
            }
        }
    }
}
