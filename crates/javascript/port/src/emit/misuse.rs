//! Uses of names that Rhai would accept silently, although JavaScript throws or does something else.

use super::Emitter;
use crate::paths::Path;
use crate::rhai::{self, StmtKind, js};
use crate::scopes::{BindingId, BindingKind, FILE};
use crate::syntax::{Expr, ExprKind};

/// The functions of `Object` and lodash that change their first argument.
const CHANGING_FUNCTIONS: &[&str] = &[
    "assign",
    "assignIn",
    "defaults",
    "defineProperties",
    "defineProperty",
    "extend",
    "merge",
    "set",
    "setPrototypeOf",
];

impl Emitter<'_> {
    /// The `throw` for a variable that is used at `offset`, if its declaration cannot have run by then.
    pub(super) fn early_use_error(&self, id: BindingId, offset: usize) -> Option<StmtKind> {
        let binding = &self.scopes.bindings[id];
        // The statements of a suite have been moved, and a session may already have the variable.
        let is_uncertain = binding.function == FILE && (self.suite.is_some() || self.scopes.session.is_some());
        if is_uncertain || !self.scopes.early_uses.contains(&offset) {
            return None;
        }

        let message = format!("Cannot access '{}' before initialization", binding.name);
        Some(throw("ReferenceError", &message))
    }

    /// The `throw` for an assignment to the name at `offset`, if JavaScript refuses it.
    pub(super) fn assignment_error(&self, offset: usize) -> Option<StmtKind> {
        let id = self.scopes.binding_at(offset)?;
        if let Some(error) = self.early_use_error(id, offset) {
            return Some(error);
        }
        if self.scopes.bindings[id].kind == BindingKind::Const {
            return Some(throw("TypeError", "Assignment to constant variable."));
        }
        None
    }

    /// Reports a built-in prototype that the code around it changes. Our values do not inherit from these objects.
    pub(super) fn changed_prototype(&mut self, expr: &Expr, path: &Path) -> Option<rhai::Expr> {
        let prototype = path.builtin().filter(|path| path.ends_with(".prototype"))?;
        let user = self.scopes.parent_expr(expr)?;

        let is_changed = match &user.kind {
            ExprKind::Call { callee, args, .. } => {
                std::ptr::eq(args.first()?, expr) && CHANGING_FUNCTIONS.contains(&callee.member()?.1)
            }
            _ => self.scopes.is_written(user),
        };
        if !is_changed {
            return None;
        }

        let advice = "write a function that takes the value as an argument";
        Some(self.unsupported(user.span, &format!("a change of {prototype}"), advice))
    }
}

fn throw(class: &str, message: &str) -> StmtKind {
    StmtKind::Throw(js("error", [message, class].map(rhai::Expr::string)))
}
