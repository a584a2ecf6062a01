//! Recognizes the uses of cells.
//!
//! A cell often comes from a parameter or another file. But no other built-in type has `get()` without arguments, or
//! `modify`, so such a call counts as a cell's unless the script has a method of that name.

use super::{Node, NodeKind};

impl Node<'_> {
    /// Returns whether this is a call of a cell's `get`.
    pub(crate) fn reads_cell(self) -> bool {
        self.calls_cell("get", 0)
    }

    /// Returns whether this is the result of a cell's `get`, or a part of it.
    pub(crate) fn is_copy_from_cell(self) -> bool {
        match self.kind() {
            NodeKind::Member(_) | NodeKind::Index => self.child(0).is_copy_from_cell(),
            _ => self.reads_cell(),
        }
    }

    /// Returns whether this calls a method of a cell with so many arguments.
    pub(crate) fn calls_cell(self, method: &str, arguments: usize) -> bool {
        if self.method() != Some(method) || self.arguments().len() != arguments {
            return false;
        }
        let may_be_own = self.callee().is_some() || self.script.may_have_key(method);
        !may_be_own || self.child(0).created_with().is_some()
    }

    /// Returns whether this reads a part of a cell that was a literal array or map when the cell was created.
    pub(super) fn begins_as_container(self) -> bool {
        let first = self.first_value_in_cell().map(Node::kind);
        matches!(first, Some(NodeKind::Array | NodeKind::Map(_)))
    }

    /// For `state.get().list`, returns the `[]` in `cell::create(#{ list: [] })`.
    fn first_value_in_cell(self) -> Option<Self> {
        if self.reads_cell() {
            return self.child(0).created_with();
        }

        let NodeKind::Member(key) = self.kind() else {
            return None;
        };
        let map = self.child(0).first_value_in_cell()?;
        let NodeKind::Map(keys) = map.kind() else { return None };
        Some(map.child(keys.iter().position(|(known, _)| known == key)?))
    }

    /// If this names a variable or `global::` constant that is declared as a cell, returns its first value.
    fn created_with(self) -> Option<Self> {
        let variable = match self.kind() {
            NodeKind::ModuleVariable { module, name } if module == "global" => {
                let mut variables = self.script.nodes().flat_map(Node::declared);
                variables.find(|variable| variable.name() == *name && variable.is_top_level())
            }
            _ => self.variable(),
        };
        let value = variable?.initial_value()?;
        if value.built_in_call() != Some((Some("cell"), "create")) {
            return None;
        }
        value.arguments().next()
    }
}
