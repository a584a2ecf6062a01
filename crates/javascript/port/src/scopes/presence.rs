//! Finds the values whose presence a file tests. The author expects that such a value may be missing.

use super::{BindingId, Parent, Scopes};
use crate::operator::{BinaryOp, UnaryOp};
use crate::syntax::{Expr, ExprKind, Pattern, StmtKind};

/// Functions that test their argument, by the last part of their names.
const TESTING_FUNCTIONS: [&str; 9] = [
    "Boolean",
    "assertFalse",
    "assertUndefined",
    "isArray",
    "isFunction",
    "isNil",
    "isObject",
    "isString",
    "isUndefined",
];

/// Methods that test the result of their callback.
const TESTING_METHODS: [&str; 6] = ["every", "filter", "find", "findIndex", "reject", "some"];

impl Scopes<'_> {
    /// Returns whether a value is tested, at once or through the variable that receives it.
    pub(crate) fn is_tested(&self, value: &Expr) -> bool {
        let value = self.enclosing_choice(value);
        let variable = match self.parent_expr(value).map(|user| &user.kind) {
            Some(ExprKind::Assign { target, .. }) => self.variable_of(target),
            _ => self.initialized_by(value),
        };
        self.is_operand_of_test(value) || variable.is_some_and(|id| self.is_variable_tested(id))
    }

    /// Returns whether the value that a part of a pattern receives is tested, or has a default.
    pub(crate) fn is_part_tested(&self, part: &Pattern) -> bool {
        matches!(part, Pattern::Default(..)) || self.variable_of(part).is_some_and(|id| self.is_variable_tested(id))
    }

    fn is_variable_tested(&self, id: BindingId) -> bool {
        self.bindings[id]
            .uses()
            .any(|usage| self.is_operand_of_test(self.enclosing_choice(usage)))
    }

    /// Returns the outermost expression that passes a value on, as `a || value` and `a ? value : b` do.
    fn enclosing_choice<'e>(&'e self, mut value: &'e Expr) -> &'e Expr {
        while let Some(user) = self.parent_expr(value) {
            match &user.kind {
                ExprKind::Binary(BinaryOp::And | BinaryOp::Or | BinaryOp::Coalesce, test, _)
                | ExprKind::Conditional(test, ..)
                    if !std::ptr::eq(&**test, value) =>
                {
                    value = user
                }
                _ => break,
            }
        }
        value
    }

    /// Returns whether a result of [`Self::enclosing_choice`] is tested directly by its parent.
    fn is_operand_of_test(&self, value: &Expr) -> bool {
        match self.parent(value) {
            Parent::Expr(user) => is_test_of(user, value),
            Parent::Stmt(stmt) if let StmtKind::Switch { cases, .. } = &stmt.kind => {
                cases.iter().any(|case| case.test.as_ref().is_some_and(is_nullish))
            }
            Parent::Stmt(stmt) => matches!(
                stmt.kind,
                StmtKind::If { .. } | StmtKind::For { .. } | StmtKind::While { .. } | StmtKind::DoWhile { .. }
            ),
            Parent::Result(function) => self
                .call_with(function)
                .is_some_and(|(callee, _)| is_one_of(callee, &TESTING_METHODS)),
            _ => false,
        }
    }
}

/// Returns whether `user`, the parent of `value`, tests it, as `!value` and `value === undefined` do.
fn is_test_of(user: &Expr, value: &Expr) -> bool {
    use BinaryOp::{And, Coalesce, Eq, Instanceof, Ne, Or, StrictEq, StrictNe};

    // An optional link, as in `value?.name`, tests its object.
    if let Some((object, true)) = user.link() {
        return std::ptr::eq(object, value);
    }
    match &user.kind {
        ExprKind::Unary(UnaryOp::Not | UnaryOp::Typeof, _) => true,
        ExprKind::Conditional(test, ..) | ExprKind::Binary(And | Or | Coalesce | Instanceof, test, _) => {
            std::ptr::eq(&**test, value)
        }
        ExprKind::Binary(Eq | Ne | StrictEq | StrictNe, left, right) => is_nullish(left) || is_nullish(right),
        ExprKind::Call { callee, .. } => is_one_of(callee, &TESTING_FUNCTIONS),
        _ => false,
    }
}

fn is_nullish(expr: &Expr) -> bool {
    matches!(
        expr.kind,
        ExprKind::Null | ExprKind::Undefined | ExprKind::Unary(UnaryOp::Void, _)
    )
}

fn is_one_of(callee: &Expr, names: &[&str]) -> bool {
    match &callee.kind {
        ExprKind::Name(name) | ExprKind::Member { name, .. } => names.contains(&name.as_str()),
        _ => false,
    }
}
