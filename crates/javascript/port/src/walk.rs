//! Visits everything in a syntax tree.

use foldhash::HashSet;

use crate::syntax::{Body, Class, Expr, ExprKind, Function, Key, Name, Part, Pattern, Property, Stmt, StmtKind};

/// Called for each node, inner ones first.
pub(crate) trait Visitor {
    fn expr(&mut self, _expr: &Expr) {}
    /// A name that is declared or assigned to in a pattern.
    fn name(&mut self, _name: &Name) {}
    fn function(&mut self, _function: &Function) {}
    fn class(&mut self, _class: &Class) {}
    /// `target = value` in a declaration, an assignment or a default.
    fn assignment(&mut self, _target: &Pattern, _value: &Expr) {}
}

pub(crate) fn stmt(node: &Stmt, visitor: &mut impl Visitor) {
    match &node.kind {
        StmtKind::Expr(value) | StmtKind::Throw(value) | StmtKind::Return(Some(value)) => expr(value, visitor),
        StmtKind::Declare(_, declarators) => {
            for declarator in declarators {
                pattern(&declarator.pattern, visitor);
                if let Some(init) = &declarator.init {
                    expr(init, visitor);
                    visitor.assignment(&declarator.pattern, init);
                }
            }
        }
        StmtKind::Function(node) => function(node, visitor),
        StmtKind::Class(node) => class(node, visitor),
        StmtKind::If { test, then, otherwise } => {
            expr(test, visitor);
            stmt(then, visitor);
            if let Some(otherwise) = otherwise {
                stmt(otherwise, visitor);
            }
        }
        StmtKind::For {
            init,
            test,
            update,
            body,
        } => {
            if let Some(init) = init {
                stmt(init, visitor);
            }
            test.iter().chain(update).for_each(|part| expr(part, visitor));
            stmt(body, visitor);
        }
        StmtKind::ForEach { left, right, body, .. } => {
            pattern(left, visitor);
            expr(right, visitor);
            stmt(body, visitor);
        }
        StmtKind::While { test, body } | StmtKind::DoWhile { body, test } => {
            expr(test, visitor);
            stmt(body, visitor);
        }
        StmtKind::Switch { value, cases } => {
            expr(value, visitor);
            for case in cases {
                if let Some(test) = &case.test {
                    expr(test, visitor);
                }
                all(&case.body, visitor);
            }
        }
        StmtKind::Try {
            body,
            handler,
            finalizer,
        } => {
            stmt(body, visitor);
            if let Some(handler) = handler {
                if let Some(param) = &handler.param {
                    pattern(param, visitor);
                }
                stmt(&handler.body, visitor);
            }
            if let Some(body) = finalizer {
                stmt(body, visitor);
            }
        }
        StmtKind::Labeled(_, body) => stmt(body, visitor),
        StmtKind::Block(body) => all(body, visitor),
        _ => {}
    }
}

pub(crate) fn all(body: &[Stmt], visitor: &mut impl Visitor) {
    for node in body {
        stmt(node, visitor);
    }
}

fn pattern(node: &Pattern, visitor: &mut impl Visitor) {
    match node {
        Pattern::Name(name) => visitor.name(name),
        Pattern::Object { entries, rest, .. } => {
            for entry in entries {
                key(&entry.key, visitor);
                pattern(&entry.value, visitor);
            }
            if let Some(rest) = rest {
                pattern(rest, visitor);
            }
        }
        Pattern::Array { items, rest, .. } => {
            items.iter().flatten().for_each(|item| pattern(item, visitor));
            if let Some(rest) = rest {
                pattern(rest, visitor);
            }
        }
        Pattern::Default(inner, default) => {
            pattern(inner, visitor);
            expr(default, visitor);
            visitor.assignment(inner, default);
        }
        Pattern::Target(target) => expr(target, visitor),
    }
}

fn key(node: &Key, visitor: &mut impl Visitor) {
    if let Key::Computed(value) = node {
        expr(value, visitor);
    }
}

fn function(node: &Function, visitor: &mut impl Visitor) {
    if let Some(name) = &node.name {
        visitor.name(name);
    }
    node.params
        .iter()
        .chain(node.rest.as_deref())
        .for_each(|param| pattern(param, visitor));
    match &node.body {
        Body::Expr(value) => expr(value, visitor),
        Body::Block(body, _) => all(body, visitor),
    }
    visitor.function(node);
}

fn class(node: &Class, visitor: &mut impl Visitor) {
    if let Some(name) = &node.name {
        visitor.name(name);
    }
    if let Some(parent) = &node.parent {
        expr(parent, visitor);
    }
    for member in &node.members {
        key(&member.key, visitor);
        if let Some(value) = &member.value {
            expr(value, visitor);
        }
    }
    visitor.class(node);
}

pub(crate) fn expr(node: &Expr, visitor: &mut impl Visitor) {
    crate::cancel::check();
    match &node.kind {
        ExprKind::Template(parts) => {
            for part in parts {
                if let Part::Value(value) = part {
                    expr(value, visitor);
                }
            }
        }
        ExprKind::Array(items) => items.iter().flatten().for_each(|item| expr(item, visitor)),
        ExprKind::Object(properties) => properties.iter().for_each(|member| property(member, visitor)),
        ExprKind::Function(node) => function(node, visitor),
        ExprKind::Class(node) => class(node, visitor),
        ExprKind::Unary(_, value) | ExprKind::Spread(value) => expr(value, visitor),
        ExprKind::Update { target, .. } => expr(target, visitor),
        ExprKind::Binary(_, left, right) => {
            expr(left, visitor);
            expr(right, visitor);
        }
        ExprKind::Conditional(test, then, otherwise) => {
            expr(test, visitor);
            expr(then, visitor);
            expr(otherwise, visitor);
        }
        ExprKind::Assign { target, value } => {
            pattern(target, visitor);
            expr(value, visitor);
            visitor.assignment(target, value);
        }
        ExprKind::Compound { target, value, .. } => {
            expr(target, visitor);
            expr(value, visitor);
        }
        ExprKind::Member { object, .. } => expr(object, visitor),
        ExprKind::Index { object, index, .. } => {
            expr(object, visitor);
            expr(index, visitor);
        }
        ExprKind::Call { callee, args, .. } | ExprKind::New { callee, args } => {
            expr(callee, visitor);
            for arg in args {
                expr(arg, visitor);
            }
        }
        ExprKind::Sequence(items) => items.iter().for_each(|item| expr(item, visitor)),
        _ => {}
    }

    visitor.expr(node);
}

fn property(node: &Property, visitor: &mut impl Visitor) {
    match node {
        Property::Spread(value) => expr(value, visitor),
        Property::Value { key: name, value, .. } => {
            key(name, visitor);
            expr(value, visitor);
        }
    }
}

/// The identifiers of a piece of code.
#[derive(Default)]
pub(crate) struct Identifiers {
    pub(crate) names: HashSet<String>,
    /// The identifiers that are read.
    pub(crate) uses: HashSet<String>,
}

impl Identifiers {
    pub(crate) fn of(body: &[Stmt]) -> Self {
        let mut identifiers = Self::default();
        all(body, &mut identifiers);
        identifiers
    }
}

impl Visitor for Identifiers {
    fn expr(&mut self, expr: &Expr) {
        self.names.extend(expr.name().map(str::to_owned));
        self.uses.extend(expr.name().map(str::to_owned));
    }

    fn name(&mut self, name: &Name) {
        self.names.insert(name.text.clone());
    }
}
