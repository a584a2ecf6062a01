//! Changes of variables and their parts.

use super::{Kind, Node, Variable};
use crate::in_place;

/// An assignment, or a call of a method that changes its receiver.
#[derive(Clone, Copy)]
pub(crate) struct Change<'a> {
    pub(crate) node: Node<'a>,
    /// How deep the change is inside the variable: 0 for `a = 1`, and 1 for `a.b = 1` and `a.push(1)`.
    pub(crate) depth: usize,
}

impl<'a> Change<'a> {
    /// Returns the value that the change may store in the variable.
    pub(super) fn stored_value(self) -> Option<Node<'a>> {
        self.node.children().skip(1).next_back()
    }
}

impl<'a> Node<'a> {
    /// Returns the assignment or mutating call whose target starts with this use of a variable.
    pub(crate) fn change(self) -> Option<Change<'a>> {
        let mut target = self;
        for depth in 0.. {
            let node = target.parent().filter(|_| target.is_first_child())?;
            match node.kind() {
                Kind::Member(_) | Kind::Index => target = node,
                Kind::Assignment { .. } => return Some(Change { node, depth }),
                Kind::Method(name) if node.changes_receiver(name) => {
                    return Some(Change { node, depth: depth + 1 });
                }
                _ => break,
            }
        }

        None
    }

    fn changes_receiver(self, method: &str) -> bool {
        in_place::changes_receiver(method, self.arguments().len()) && !self.script.may_define(method)
    }
}

impl<'a> Variable<'a> {
    pub(crate) fn changes(self) -> impl Iterator<Item = Change<'a>> {
        self.uses().filter_map(Node::change)
    }
}
