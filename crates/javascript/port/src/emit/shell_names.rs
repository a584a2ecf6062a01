//! Reports what the shell's names lack, where they are read from the global object.
//!
//! Other code may have replaced such a name, so `fs.readDecrypt` aborts the script only while `fs` is ours.

use agencysh_js::loader::globals;

use super::Emitter;
use crate::paths::Path;
use crate::rhai::{self, js};
use crate::syntax::Expr;

impl<'a> Emitter<'a> {
    /// Adds the abort for a use of `name` that its initial value does not support.
    pub(super) fn check_shell_name(&mut self, name: &'a Expr) {
        let Some(text) = self.scopes.shell_name(name) else {
            return;
        };
        let abort = self.block(|this| this.check_use(name));
        if abort.is_empty() {
            return;
        }

        let is_replaced = js("is_replaced", [globals::MODULE, text].map(rhai::Expr::string));
        self.push_if(is_replaced.negated(), |this| this.out.block.extend(abort));
    }

    /// Follows the members after `expr` up to the first one that has no translation, or up to a call.
    fn check_use(&mut self, expr: &'a Expr) {
        let Some(path) = self.scopes.expected_path(expr) else {
            return;
        };

        if self.scopes.is_written(expr) {
            if expr.member().is_some() && path.builtin().is_some() {
                self.reject_change(expr.span);
            }
        } else if path.is_missing() {
            if !matches!(&path, Path::Member(module, name) if self.is_found_when_run(module, name)) {
                let read = self.path_value(&path, expr.span);
                self.push_effect(read);
            }
        } else if let Some((call, args)) = self.scopes.call_of(expr) {
            if let Some(abort) = self.reject_arguments(&path, call, args) {
                self.push_unit_effect(abort);
            }
        } else if let Some(member) = self.scopes.member_of(expr) {
            self.check_use(member);
        }
    }
}
