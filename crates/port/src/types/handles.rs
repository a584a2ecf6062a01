//! The kinds of arangosh's objects, such as collections, servers and chai's expectations.
//!
//! Each kind is a module of the standard library, and the signature of a function says which kind it returns.

use super::Types;
use crate::interface::{Function, Member, Module};
use crate::paths::{Path, is_inherited};
use crate::scopes::Source;
use crate::syntax::{Expr, ExprKind};

/// Maximum number of variables through which a value is followed.
const MAX_VARIABLES: usize = 8;

/// The type of a result in a signature.
#[derive(PartialEq)]
enum Kind {
    Handle(Module),
    ListOf(Module),
}

impl Types<'_> {
    /// Returns the kind of a handle, unless the file itself may have assigned the member `name` to it.
    pub(crate) fn handle_without_own(&self, object: &Expr, name: &str) -> Option<Module> {
        let Kind::Handle(module) = self.kind_of(object, MAX_VARIABLES)? else {
            return None;
        };
        (!self.scopes.written_names.contains(name) && !is_inherited(name)).then_some(module)
    }

    fn kind_of(&self, expr: &Expr, variables: usize) -> Option<Kind> {
        if let Some(Path::Member(module, name)) = self.scopes.path(expr) {
            return match module.member(&name) {
                Some(Member::Getter(getter)) => result_of(getter),
                Some(_) => None,
                None => result_of(module.interface.other_members.as_ref()?),
            };
        }

        match &expr.kind {
            ExprKind::Index { object, .. } => self.element_of(object, variables),
            ExprKind::Call { callee, .. } => match (self.scopes.path(callee), callee.member()) {
                (Some(Path::Member(module, name)), _) => match module.member(&name)? {
                    Member::Function(function) => result_of(function),
                    _ => None,
                },
                (_, Some((list, "filter" | "slice"))) => self
                    .kind_of(list, variables)
                    .filter(|kind| matches!(kind, Kind::ListOf(_))),
                (_, Some((list, "find"))) => self.element_of(list, variables),
                (_, Some((object, name))) => match self.member_of(object, name, variables)? {
                    Member::Function(function) | Member::Getter(function) => result_of(&function),
                    _ => None,
                },
                _ => None,
            },
            ExprKind::Member { object, name, .. } => match self.member_of(object, name, variables)? {
                Member::Getter(getter) => result_of(&getter),
                _ => None,
            },
            _ => self.kind_of_variable(expr, variables.checked_sub(1)?),
        }
    }

    /// The declaration of a member of a handle.
    fn member_of(&self, object: &Expr, name: &str, variables: usize) -> Option<Member> {
        let Kind::Handle(module) = self.kind_of(object, variables)? else {
            return None;
        };
        module.member(name).cloned()
    }

    /// The kind that all values of a variable have.
    fn kind_of_variable(&self, name: &Expr, variables: usize) -> Option<Kind> {
        let id = self.scopes.binding_of(name)?;
        let mut kinds = self.scopes.bindings[id]
            .sources
            .iter()
            .filter_map(|source| match source {
                Source::Uninitialized => None,
                Source::Value(value) if value.is_literal() => None,
                Source::Value(value) => Some(self.kind_of(value, variables)),
                Source::Element(list) => Some(self.element_of(list, variables)),
                Source::Argument(callback, 0) => Some(
                    self.receiver_of(*callback)
                        .and_then(|list| self.element_of(list, variables)),
                ),
                _ => Some(None),
            });

        let first = kinds.next()??;
        let is_whole = !self.scopes.part_keys.contains_key(&id);
        (is_whole && kinds.all(|kind| kind.as_ref() == Some(&first))).then_some(first)
    }

    fn element_of(&self, list: &Expr, variables: usize) -> Option<Kind> {
        match self.kind_of(list, variables)? {
            Kind::ListOf(module) => Some(Kind::Handle(module)),
            Kind::Handle(_) => None,
        }
    }
}

/// The result kind in a function's signature: `collection`, or `[collection]` for a list.
fn result_of(function: &Function) -> Option<Kind> {
    let element = function
        .main_result()
        .strip_prefix('[')
        .and_then(|result| result.strip_suffix(']'));
    match element {
        Some(element) => Module::library(element).map(Kind::ListOf),
        None => Module::library(function.main_result()).map(Kind::Handle),
    }
}
