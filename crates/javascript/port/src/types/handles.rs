//! The kinds of arangosh's objects, such as collections, servers and chai's expectations.
//!
//! Each kind is a module of the standard library, and the signature of a function says which kind it returns.

use super::Types;
use crate::interface::{Module, ModuleFunction, ModuleMember};
use crate::paths::{Path, is_inherited};
use crate::scopes::{BindingId, ValueSource};
use crate::syntax::{Expr, ExprKind};

/// Maximum number of variables through which a value is followed.
const MAX_VARIABLES: usize = 8;

/// The type of a result in a signature.
#[derive(Clone, PartialEq)]
pub(super) enum HandleKind {
    Handle(Module),
    ListOf(Module),
}

impl Types<'_> {
    /// Returns the kind of a handle, unless the file itself may have assigned the member `name` to it.
    pub(crate) fn handle_without_own(&self, object: &Expr, name: &str) -> Option<Module> {
        let HandleKind::Handle(module) = self.kind_of(object, MAX_VARIABLES)? else {
            return None;
        };
        if self.scopes.written_names.contains(name) || is_inherited(name) {
            return None;
        }
        Some(module)
    }

    /// Returns the kind of handle that an expression yields, if the signatures on the way to it tell. At most
    /// `variables_left` variables are followed, which also ends cycles.
    fn kind_of(&self, expr: &Expr, variables_left: usize) -> Option<HandleKind> {
        if let Some(Path::Member(module, name)) = self.scopes.expected_path(expr) {
            return match module.member(&name) {
                Some(ModuleMember::Getter(getter)) => result_of(getter),
                Some(_) => None,
                None => result_of(module.interface.other_members.as_ref()?),
            };
        }

        match &expr.kind {
            ExprKind::Index { object, .. } => self.element_of(object, variables_left),
            ExprKind::Call { callee, .. } => match (self.scopes.expected_path(callee), callee.member()) {
                (Some(Path::Member(module, name)), _) => match module.member(&name)? {
                    ModuleMember::Function(function) => result_of(function),
                    _ => None,
                },
                (_, Some((list, "filter" | "slice"))) => self
                    .kind_of(list, variables_left)
                    .filter(|kind| matches!(kind, HandleKind::ListOf(_))),
                (_, Some((list, "find"))) => self.element_of(list, variables_left),
                (_, Some((object, name))) => match self.member_of(object, name, variables_left)? {
                    ModuleMember::Function(function) | ModuleMember::Getter(function) => result_of(&function),
                    _ => None,
                },
                _ => None,
            },
            ExprKind::Member { object, name, .. } => match self.member_of(object, name, variables_left)? {
                ModuleMember::Getter(getter) => result_of(&getter),
                _ => None,
            },
            _ => {
                let id = self.scopes.binding_of(expr)?;
                let variables_left = variables_left.checked_sub(1)?;
                self.handle_kinds
                    .get(id, variables_left, || self.kind_of_variable(id, variables_left))
            }
        }
    }

    /// The declaration of a member of a handle.
    fn member_of(&self, object: &Expr, name: &str, variables_left: usize) -> Option<ModuleMember> {
        let HandleKind::Handle(module) = self.kind_of(object, variables_left)? else {
            return None;
        };
        module.member(name).cloned()
    }

    /// The kind that all values of a variable have.
    ///
    /// Literals are ignored, so that `let c = null; c = db._create("c");` counts as a collection.
    fn kind_of_variable(&self, id: BindingId, variables_left: usize) -> Option<HandleKind> {
        if self.scopes.part_keys.contains_key(&id) {
            return None;
        }

        let mut common = None;
        for source in &self.scopes.bindings[id].sources {
            let kind = match source {
                ValueSource::Uninitialized => continue,
                ValueSource::Value(value) if value.is_literal() => continue,
                ValueSource::Value(value) => self.kind_of(value, variables_left)?,
                ValueSource::Element(list) => self.element_of(list, variables_left)?,
                // The first parameter of a callback, as in `servers.forEach(server => …)`, is an element.
                ValueSource::Argument(callback, 0) => self.element_of(self.receiver_of(*callback)?, variables_left)?,
                _ => return None,
            };
            match &common {
                None => common = Some(kind),
                Some(first) if *first != kind => return None,
                Some(_) => {}
            }
        }
        common
    }

    fn element_of(&self, list: &Expr, variables_left: usize) -> Option<HandleKind> {
        match self.kind_of(list, variables_left)? {
            HandleKind::ListOf(module) => Some(HandleKind::Handle(module)),
            HandleKind::Handle(_) => None,
        }
    }
}

/// The result kind in a function's signature: `collection`, or `[collection]` for a list.
fn result_of(function: &ModuleFunction) -> Option<HandleKind> {
    let element = function
        .main_result()
        .strip_prefix('[')
        .and_then(|result| result.strip_suffix(']'));
    match element {
        Some(element) => Module::library(element).map(HandleKind::ListOf),
        None => Module::library(function.main_result()).map(HandleKind::Handle),
    }
}
