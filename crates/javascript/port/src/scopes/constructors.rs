//! Finds the functions that a file may use as constructors.
//!
//! Values are not tracked through objects. Instead, `new lib.table()` counts for every function that is stored under
//! the name `table`. Counting too many functions only makes their translations longer.

use agencysh_js::is_constructor_name;
use foldhash::HashSet;

use super::{Scopes, ValueSource};
use crate::operator::BinaryOp;
use crate::syntax::{Expr, ExprKind, Function, Key, Pattern, Property, Span};

/// Where the constructors of a file come from.
#[derive(Debug, Default)]
pub(super) struct Constructors {
    functions: HashSet<Span>,
    members: HashSet<String>,
    /// Whether one cannot be traced, such as a parameter or `kinds[name]`.
    has_unknown: bool,
}

impl Constructors {
    /// Returns `f` for `new f()`, `x instanceof f` and `f.prototype`.
    pub(super) fn operand_of(expr: &Expr) -> Option<&Expr> {
        match &expr.kind {
            ExprKind::New { callee: class, .. } | ExprKind::Binary(BinaryOp::Instanceof, _, class) => Some(class),
            ExprKind::Member { object, name, .. } if name == "prototype" => Some(object),
            _ => None,
        }
    }

    /// Traces the expressions that are used as constructors back through their variables.
    pub(super) fn of<'a>(scopes: &Scopes<'a>, mut pending: Vec<&'a Expr>) -> Self {
        let mut found = Self::default();
        let mut visited = HashSet::default();

        while let Some(expr) = pending.pop() {
            let Some(id) = scopes.binding_of(expr) else {
                found.add_value(expr);
                continue;
            };
            if !visited.insert(id) {
                continue;
            }

            for source in &scopes.bindings[id].sources {
                match source {
                    ValueSource::Value(value) => pending.push(value),
                    ValueSource::Function(function) => {
                        found.functions.insert(function.span);
                    }
                    ValueSource::Part(_) if let Some(keys) = scopes.part_keys.get(&id) => {
                        found.members.extend(keys.last().cloned());
                    }
                    ValueSource::Class | ValueSource::Uninitialized => {}
                    _ => found.has_unknown = true,
                }
            }
        }
        found
    }

    /// Records a constructor that is no declared variable, and so ends the trace.
    fn add_value(&mut self, value: &Expr) {
        match &value.kind {
            // An undeclared name is a member of the global object.
            ExprKind::Member { name, .. } | ExprKind::Name(name) => {
                self.members.insert(name.clone());
            }
            ExprKind::Function(function) => {
                self.functions.insert(function.span);
            }
            ExprKind::Call { callee, .. } if callee.name() == Some("require") => {}
            ExprKind::Class(_) | ExprKind::Null | ExprKind::Undefined => {}
            _ => self.has_unknown = true,
        }
    }
}

impl<'a> Scopes<'a> {
    /// Returns whether the file may use a function as a constructor, or offers it to other files as one.
    pub(crate) fn may_be_constructed(&self, function: &Function) -> bool {
        if self.constructors.functions.contains(&function.span) {
            return true;
        }
        // The untraced constructor may be any function that is used other than by calling it.
        if self.constructors.has_unknown && !function.arrow {
            return self.call_exprs(function).is_none();
        }

        let mut keys = self.uses_of(function).filter_map(|usage| self.key_of(usage));
        keys.any(|key| is_constructor_name(key) || self.constructors.members.contains(key))
    }

    /// The expressions whose value is a function: the function itself, and the uses of its variable.
    pub(crate) fn uses_of(&self, function: &Function) -> impl Iterator<Item = &'a Expr> {
        let names = self
            .name_of(function)
            .into_iter()
            .flat_map(|id| self.bindings[id].uses());
        self.info(function).expr.into_iter().chain(names)
    }

    /// Returns the name under which an assignment or an object literal stores a value.
    fn key_of(&self, stored: &Expr) -> Option<&'a str> {
        match &self.parent_expr(stored)?.kind {
            ExprKind::Assign { target, .. } => match &**target {
                Pattern::Target(member) => Some(member.member()?.1),
                Pattern::Name(name) => Some(&name.text),
                _ => None,
            },
            ExprKind::Object(properties) => properties.iter().find_map(|property| match property {
                Property::Value {
                    key: Key::Name(key),
                    value,
                    ..
                } if std::ptr::eq(value, stored) => Some(key.as_str()),
                _ => None,
            }),
            _ => None,
        }
    }
}
