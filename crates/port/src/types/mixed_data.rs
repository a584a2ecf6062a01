//! Finds the members whose object has an unknown type, and may well be a string or a number.
//!
//! In JavaScript, `(7).name` is undefined; in Rhai it is an error. `js::property` is right for all values, but a script
//! that used it for every member would be unreadable. So it is used only where the code suggests mixed types.
//! JavaScript that is run does not depend on this guess for reading members.

use super::{Kinds, Types};
use crate::operator::{BinaryOp, UnaryOp};
use crate::scopes::{FunctionId, Parent, Source};
use crate::syntax::{Expr, ExprKind, StmtKind};

/// Maximum number of variables through which a value is followed.
const MAX_VARIABLES: usize = 4;

/// Methods that take the result of their callback as a condition.
const TESTING_METHODS: &[&str] = &["every", "filter", "find", "findIndex", "reject", "some"];

/// Functions whose results have elements of any type.
const MIXED_RESULTS: &[&str] = &[
    "JSON.parse",
    "Object.entries",
    "Object.values",
    "lodash.toPairs",
    "lodash.values",
];

impl Types<'_> {
    /// Returns whether the read of a member has to work for an `object` of any type.
    pub(crate) fn expects_any_value(&self, member: &Expr, object: &Expr) -> bool {
        // `a.b.c` fails in JavaScript, too, if `a` is a number
        let is_continued = matches!(
            self.scopes.parent(member),
            Parent::Expr(user) if matches!(user.link(), Some((inner, false)) if std::ptr::eq(inner, member))
        );
        if is_continued || self.scopes.is_written(member) || !self.expr(object).is_unknown() {
            return false;
        }

        // `if (list.length)` tests whether there are elements, not whether the member exists.
        let is_asked_for = self.is_tested(member) && !matches!(member.member(), Some((_, "length")));
        self.is_mixed_data(object) || self.is_character(member) || is_asked_for && self.is_unchecked(object)
    }

    /// Returns whether a value is an arbitrary member of an object, or an arbitrary element of parsed JSON.
    pub(crate) fn is_mixed_data(&self, value: &Expr) -> bool {
        self.is_mixed(value, MAX_VARIABLES)
    }

    fn is_mixed(&self, value: &Expr, variables: usize) -> bool {
        if let ExprKind::Index { object, index, .. } = &value.kind {
            return value.member().is_none() && (self.is_each_key(index) || self.has_mixed_parts(object, variables));
        }
        let Some(variables) = variables.checked_sub(1) else {
            return false;
        };

        self.sources_of(value).iter().any(|source| match *source {
            Source::Value(value) => self.is_mixed(value, variables),
            Source::Element(list) => self.has_mixed_parts(list, variables),
            Source::Argument(callback, 0) if let Some(list) = self.iterated_by(callback) => {
                self.has_mixed_parts(list, variables)
            }
            Source::Argument(function, at) => {
                let function = self.scopes.functions[function].function;
                let name = function.and_then(|function| self.scopes.name_of(function));
                let uses = name.into_iter().flat_map(|id| &self.scopes.bindings[id].references);
                let mut arguments = uses.filter_map(|usage| self.scopes.call_of(usage.expr?)?.1.get(at));
                arguments.any(|argument| self.is_mixed(argument, variables))
            }
            _ => false,
        })
    }

    fn has_mixed_parts(&self, value: &Expr, variables: usize) -> bool {
        if let Some(function) = self.scopes.builtin(value) {
            return MIXED_RESULTS.contains(&function.as_str());
        }
        if let Some((whole, _)) = value.link() {
            return self.has_mixed_parts(whole, variables);
        }
        variables > 0
            && matches!(self.sources_of(value), [Source::Value(value)] if self.has_mixed_parts(value, variables - 1))
    }

    /// Returns whether a variable iterates over the keys of an object.
    fn is_each_key(&self, key: &Expr) -> bool {
        self.sources_of(key).iter().any(|source| match *source {
            Source::Key | Source::Element(_) => true,
            Source::Argument(callback, _) => self.iterated_by(callback).is_some(),
            _ => false,
        }) && self.expr(key).is(Kinds::STRING)
    }

    /// Returns `list` for the callback in `list.map(callback)` or `_.map(list, callback)`.
    fn iterated_by(&self, callback: FunctionId) -> Option<&Expr> {
        match self.scopes.call_with(callback)? {
            (callee, [list, _]) if self.scopes.builtin(callee).is_some() => Some(list),
            _ => self.receiver_of(callback),
        }
    }

    /// Where the values of a variable come from; nothing for other expressions.
    fn sources_of(&self, name: &Expr) -> &[Source<'_>] {
        self.scopes
            .binding_of(name)
            .map_or(&[], |id| &self.scopes.bindings[id].sources)
    }

    /// Returns whether an element is compared with a character, as in `key[0] === "_"`. The string may be empty.
    fn is_character(&self, element: &Expr) -> bool {
        let other = self.compared_with(element).map(|other| &other.kind);
        element.member().is_none() && matches!(other, Some(ExprKind::Str(text)) if text.chars().count() == 1)
    }

    /// The other operand of a comparison.
    fn compared_with(&self, value: &Expr) -> Option<&Expr> {
        let Parent::Expr(user) = self.scopes.parent(value) else {
            return None;
        };
        match &user.kind {
            ExprKind::Binary(operator, left, right) if operator.is_relation() => {
                Some(if std::ptr::eq(&**left, value) { right } else { left })
            }
            _ => None,
        }
    }

    /// Returns whether the code asks if a value exists.
    fn is_tested(&self, value: &Expr) -> bool {
        match self.scopes.parent(value) {
            Parent::Stmt(stmt) => matches!(stmt.kind, StmtKind::If { .. } | StmtKind::While { .. }),
            Parent::Result(callback) => {
                let method = self.scopes.call_with(callback).and_then(|(callee, _)| callee.member());
                method.is_some_and(|(_, name)| TESTING_METHODS.contains(&name))
            }
            Parent::Expr(user) => match &user.kind {
                ExprKind::Unary(UnaryOp::Not | UnaryOp::Typeof, _)
                | ExprKind::Binary(BinaryOp::And | BinaryOp::Or | BinaryOp::Coalesce, ..) => true,
                ExprKind::Conditional(test, ..) => std::ptr::eq(&**test, value),
                ExprKind::Call { callee, .. } => self.scopes.builtin(callee).is_some_and(|name| name.contains(".is")),
                _ => self
                    .compared_with(value)
                    .is_some_and(|other| matches!(other.kind, ExprKind::Undefined | ExprKind::Null)),
            },
            _ => false,
        }
    }

    /// Returns whether nothing shows that a value is an object. For a variable, the first use of a member decides.
    fn is_unchecked(&self, value: &Expr) -> bool {
        let Some(id) = self.scopes.binding_of(value) else {
            return value.link().is_some() && self.scopes.path(value).is_none();
        };
        let mut uses = self.scopes.bindings[id].references.iter();
        let first = uses.find_map(|usage| self.scopes.member_of(usage.expr?));
        first.is_some_and(|member| self.is_tested(member) || self.scopes.call_of(member).is_some())
    }
}
