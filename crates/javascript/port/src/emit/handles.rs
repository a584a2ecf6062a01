//! Checks the members of arangosh's objects, such as collections, servers and chai's expectations.
//!
//! If the kind of a value is unknown, a missing method is not reported here; calling it aborts the script.
//!
//! Such an object is a *handle*, and its members are declared by a module of the standard library. Each check returns
//! the aborting call that replaces the expression, or `None` if there is nothing to report.

use super::Emitter;
use crate::interface::ModuleMember;
use crate::rhai;
use crate::syntax::{Expr, ExprKind};

impl<'a> Emitter<'a> {
    /// Reports the call of a method that a handle lacks, or that would ignore an argument.
    pub(super) fn check_handle_call(
        &mut self,
        call: &Expr,
        object: &Expr,
        name: &str,
        arguments: usize,
    ) -> Option<rhai::Expr> {
        let module = self.types.handle_without_own(object, name)?;
        match module.member(name) {
            Some(ModuleMember::Function(function)) if function.lacks_parameter(&module, name, arguments) => {
                Some(self.surplus_arguments(call.span, &module, name, function))
            }
            Some(_) => None,
            None if self.is_found_when_run(&module, name) => None,
            None => Some(self.missing_member(call.span, &module, name)),
        }
    }

    /// Reports a property that a handle lacks, and that would silently be undefined.
    pub(super) fn missing_handle_member(&mut self, member: &Expr, object: &Expr, name: &str) -> Option<rhai::Expr> {
        if name == "should" && self.library_calls(("chai", "should")).next().is_some() {
            return Some(self.unsupported(member.span, "chai's should", "use expect"));
        }

        let module = self.types.handle_without_own(object, name)?;
        let is_missing = module.member(name).is_none()
            && module.interface.other_members.is_none()
            && !self.is_found_when_run(&module, name);
        if !is_missing || self.is_added_to_chai(name) {
            return None;
        }
        Some(self.missing_member(member.span, &module, name))
    }

    /// Returns whether the file adds this word to chai's expectations.
    fn is_added_to_chai(&self, word: &str) -> bool {
        let mut names = self
            .library_calls(("assertion", "addProperty"))
            .filter_map(<[Expr]>::first);
        names.any(|name| matches!(&name.kind, ExprKind::Str(name) if name == word))
    }

    /// The arguments of each call to an arangosh function, given as module and name.
    fn library_calls(&self, function: (&str, &str)) -> impl Iterator<Item = &'a [Expr]> {
        self.scopes.all_calls().filter_map(move |call| {
            let (callee, args) = call.call()?;
            let path = self.scopes.path(callee)?;
            if path.library_member()? != function {
                return None;
            }
            Some(args)
        })
    }
}
