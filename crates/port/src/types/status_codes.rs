//! HTTP statuses and error numbers. They may be missing, but are never floats, so Rhai's `==` is exact for them.
//!
//! The name of a member does not suffice: its object has to be a response or a caught error.

use std::collections::HashSet;

use super::{Kinds, Types};
use crate::paths::Path;
use crate::scopes::{BindingId, Source};
use crate::syntax::{Expr, ExprKind};

/// Members of responses and errors that hold a status or an error number.
const CODE_MEMBERS: &[&str] = &["code", "errorNum", "status", "statusCode"];

impl Types<'_> {
    /// Returns whether a value may be a fraction, NaN or infinity.
    pub(crate) fn may_be_float(&self, expr: &Expr) -> bool {
        let is_code = expr.member().is_some_and(|(object, name)| {
            CODE_MEMBERS.contains(&name) && !self.is_member_written(name) && self.has_codes(object, &mut HashSet::new())
        });
        !is_code && self.expr(expr).may_be(Kinds::FLOAT)
    }

    pub(super) fn is_member_written(&self, name: &str) -> bool {
        let mut written = self.scopes.written_members.iter().filter_map(|member| member.member());
        written.any(|(_, written)| written == name)
    }

    /// Returns whether a value is a response, an error or empty. `seen` holds the variables already visited.
    fn has_codes(&self, expr: &Expr, seen: &mut HashSet<BindingId>) -> bool {
        match &expr.kind {
            ExprKind::Null | ExprKind::Undefined => true,
            ExprKind::Object(properties) => properties.is_empty(),
            ExprKind::Call { callee, .. } => match self.scopes.path(callee) {
                Some(path) => sends_request(&path),
                None => self
                    .scopes
                    .binding_of(callee)
                    .is_some_and(|id| self.returns_codes(id, seen)),
            },
            _ => self
                .scopes
                .binding_of(expr)
                .is_some_and(|id| self.holds_codes(id, seen)),
        }
    }

    fn returns_codes(&self, id: BindingId, seen: &mut HashSet<BindingId>) -> bool {
        self.scopes.function_of(id).is_some_and(|function| {
            let mut results = self.scopes.info(function).returns.iter().flatten();
            !seen.insert(id) || results.all(|result| self.has_codes(result, seen))
        })
    }

    fn holds_codes(&self, id: BindingId, seen: &mut HashSet<BindingId>) -> bool {
        if !seen.insert(id) {
            return true;
        }

        self.scopes.bindings[id].sources.iter().all(|source| match source {
            Source::Uninitialized => true,
            Source::Value(value) => self.has_codes(value, seen),
            Source::Caught => self
                .scopes
                .thrown
                .iter()
                .all(|value| self.is_ordinary_error(value, seen)),
            _ => false,
        })
    }

    /// Returns whether a thrown value is free of status codes or error numbers that the file itself has set.
    fn is_ordinary_error(&self, value: &Expr, seen: &mut HashSet<BindingId>) -> bool {
        let is_new_error = matches!(&value.kind, ExprKind::Call { callee, .. } | ExprKind::New { callee, .. }
            if self.scopes.builtin(callee).as_deref() == Some("Error"));
        is_new_error || self.expr(value).is(Kinds::PRIMITIVE) || self.has_codes(value, seen)
    }
}

/// Returns whether a function returns a whole response. `arango.GET` returns only the body, which may be any document.
fn sends_request(function: &Path) -> bool {
    match function {
        Path::Module(module) => module.path == "arangosh/request",
        Path::Member(module, name) => match module.path.as_str() {
            "arangosh/arango" => name.ends_with("_RAW"),
            "arangosh/internal" => name == "download",
            "arangosh/request" => true,
            _ => false,
        },
        _ => false,
    }
}
