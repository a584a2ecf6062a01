//! Recognizes the uses of cells.
//!
//! A cell often comes from a parameter or another file. But no other built-in type has `get()` without arguments, or
//! `modify`, so such a call counts as a cell's unless the script has a method of that name.

use super::{Node, NodeKind};

impl Node<'_> {
    /// Returns whether this is the value of a cell: the result of `get`, or `this` in `modify`.
    pub(super) fn is_cell_value(self) -> bool {
        self.cell_of_value().is_some()
    }

    fn cell_of_value(self) -> Option<Self> {
        if self.calls_cell("get", 0) {
            return Some(self.child(0));
        }
        if *self.kind() != NodeKind::This {
            return None;
        }
        let call = self.function()?.parent()?;
        if call.calls_cell("modify", 1) {
            Some(call.child(0))
        } else {
            None
        }
    }

    /// Returns whether this is the value of a cell or a part of it, possibly passed on by a function of the script.
    pub(crate) fn comes_from_cell(self) -> bool {
        let whole = self.whole();
        match (whole.kind(), whole.callee()) {
            (NodeKind::Call { .. }, Some(function)) => function.result_from_cell().is_some(),
            _ => whole.is_cell_value(),
        }
    }

    /// Returns the result of a function that returns the value of a cell or a part of it, and nothing else.
    pub(crate) fn result_from_cell(self) -> Option<Self> {
        match self.results()[..] {
            [result] if result.whole().is_cell_value() => Some(result),
            _ => None,
        }
    }

    /// Returns the value of which this selects a part: the `a` of `a.list.find(…)`.
    fn whole(self) -> Self {
        match self.kind() {
            NodeKind::Member(_) | NodeKind::Index => self.child(0).whole(),
            NodeKind::Method(name) if (name == "find" || name == "get") && self.arguments().len() == 1 => {
                self.child(0).whole()
            }
            _ => self,
        }
    }

    /// Returns whether the script uses `js`, and stores the result of a function that may return one of its objects.
    pub(super) fn may_have_js_in_cells(self) -> bool {
        let mut stores = self
            .script
            .nodes()
            .filter(|call| call.is_cell_creation() || call.calls_cell("set", 1) || call.calls_cell("modify", 1));
        let may_return_object = |node: Self| match node.kind() {
            NodeKind::Call {
                module: Some(module), ..
            } => module == "js",
            NodeKind::Call { module: None, .. } => node.callee().is_some(),
            _ => false,
        };
        self.script.uses_js() && stores.any(|call| call.descendants().any(may_return_object))
    }

    fn is_cell_creation(self) -> bool {
        self.built_in_call() == Some((Some("cell"), "create"))
    }

    /// Returns whether this calls a method of a cell with so many arguments.
    pub(crate) fn calls_cell(self, method: &str, arguments: usize) -> bool {
        if self.method() != Some(method) || self.arguments().len() != arguments {
            return false;
        }
        let may_be_own = self.callee().is_some() || self.script.may_have_key(method);
        !may_be_own || self.child(0).cell_creation().is_some()
    }

    /// Returns whether this reads a part of a cell in which the script stores a literal array or map.
    pub(super) fn is_container_in_cell(self) -> bool {
        let mut values = self.values_in_cell().into_iter();
        values.any(|value| matches!(value.kind(), NodeKind::Array | NodeKind::Map(_)))
    }

    /// For `state.get().list`, returns the `[]` in `cell::create(#{ list: [] })` and in `state.set(#{ list: [] })`.
    fn values_in_cell(self) -> Vec<Self> {
        if let Some(creation) = self.cell_of_value().and_then(Node::cell_creation) {
            let is_store = |call: &Self| call.calls_cell("set", 1) && call.child(0).cell_creation() == Some(creation);
            let stores = self.script.nodes().filter(is_store).chain([creation]);
            return stores.flat_map(Node::arguments).collect();
        }

        let NodeKind::Member(key) = self.kind() else {
            return Vec::new();
        };
        let member = |map: Self| {
            let NodeKind::Map(keys) = map.kind() else { return None };
            Some(map.child(keys.iter().position(|(known, _)| known == key)?))
        };
        self.child(0).values_in_cell().into_iter().filter_map(member).collect()
    }

    /// If this names a variable or `global::` constant that is declared as a cell, returns its `cell::create`.
    fn cell_creation(self) -> Option<Self> {
        let variable = match self.kind() {
            NodeKind::ModuleVariable { module, name } if module == "global" => {
                let mut variables = self.script.nodes().flat_map(Node::declared);
                variables.find(|variable| variable.name() == *name && variable.is_top_level())
            }
            _ => self.variable(),
        };
        variable?.initial_value().filter(|value| value.is_cell_creation())
    }
}
