//! Where the values of statements and expressions go.
//!
//! `is_used` and `is_dropped` are not opposites, since each is true only if it is certain. The result of a function
//! that this script never calls, for example, is neither.

use super::{Node, NodeKind};

/// Maximum number of calls through which a function result is traced. The limit also stops recursion.
const MAX_CALLS: usize = 2;

/// Methods whose result is built from the results of their callback.
const COLLECTING_METHODS: &[&str] = &["map", "reduce", "reduce_rev", "zip"];

impl Node<'_> {
    /// Returns whether the script certainly uses the value of this node.
    pub(crate) fn is_used(self) -> bool {
        self.is_used_within(MAX_CALLS)
    }

    /// Follows a value outwards until something consumes it, through at most `calls` function results.
    ///
    /// The first child of a branch or loop is its condition or subject, which is always used. The value of a branch is
    /// used only if that of the whole statement is.
    fn is_used_within(self, calls: usize) -> bool {
        let Some(parent) = self.parent() else { return false };
        let is_first = self.is_first_child();

        match parent.kind() {
            NodeKind::Block => parent.children().next_back() == Some(self) && parent.is_used_within(calls),
            NodeKind::If | NodeKind::Switch | NodeKind::Case => is_first || parent.is_used_within(calls),
            NodeKind::Loop | NodeKind::For => is_first,
            // Rhai drops the value of a `catch` block.
            NodeKind::Try => is_first && parent.is_used_within(calls),
            NodeKind::Function { .. } => {
                let collects = |call: &Self| call.method().is_some_and(|name| COLLECTING_METHODS.contains(&name));
                let mut users = parent.callers().chain(parent.parent().filter(collects));
                calls > 0 && users.any(|call| call.is_used_within(calls - 1))
            }
            _ => true,
        }
    }

    /// Returns whether the value of this node is certainly thrown away. The last statement gives its block a value.
    pub(crate) fn is_dropped(self) -> bool {
        let Some(parent) = self.parent() else { return false };
        match parent.kind() {
            NodeKind::Block => parent.children().next_back() != Some(self) || parent.is_dropped(),
            NodeKind::If | NodeKind::Switch | NodeKind::Case => !self.is_first_child() && parent.is_dropped(),
            NodeKind::Loop | NodeKind::For => *self.kind() == NodeKind::Block && !self.is_first_child(),
            NodeKind::Try => parent.is_dropped(),
            NodeKind::Operator(name) if name == "&&" || name == "||" => {
                parent.children().next_back() == Some(self) && parent.is_dropped()
            }
            _ => false,
        }
    }

    /// Returns whether this node is in the action of an `assert::throws` that expects an error of the script itself.
    pub(crate) fn is_expected_to_fail(self) -> bool {
        self.ancestors().any(|call| {
            let kind = call.arguments().nth(1).map(Self::kind);
            matches!(call.kind(), NodeKind::Call { module: Some(_), name } if name == "throws")
                && matches!(kind, Some(NodeKind::String(kind)) if kind.starts_with("script."))
        })
    }

    /// Returns the expressions and statements that may give this block or `if` its value.
    pub(crate) fn tails(self) -> Vec<Self> {
        match self.kind() {
            NodeKind::Block => self.children().next_back().map(Self::tails).unwrap_or_default(),
            NodeKind::If => self.children().skip(1).flat_map(Self::tails).collect(),
            _ => vec![self],
        }
    }

    /// Returns the expressions that this function may return.
    pub(crate) fn results(self) -> Vec<Self> {
        let returns = self.descendants().filter(|node| *node.kind() == NodeKind::Return);
        let returned = returns
            .filter(|node| node.function() == Some(self))
            .flat_map(Self::children);

        let mut results = self.child(0).tails();
        results.retain(|tail| !matches!(tail.kind(), NodeKind::Return | NodeKind::Throw));
        results.extend(returned);
        results
    }
}
