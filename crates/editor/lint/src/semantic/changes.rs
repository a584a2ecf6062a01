//! Changes of variables and their parts.

use super::{Node, NodeKind, Variable};
use crate::in_place;

/// An assignment, or a call of a method that changes its receiver.
#[derive(Clone, Copy)]
pub(crate) struct Mutation<'a> {
    pub(crate) node: Node<'a>,
    /// How deep the change is inside the variable: 0 for `a = 1`, and 1 for `a.b = 1` and `a.push(1)`.
    pub(crate) depth: usize,
}

impl<'a> Mutation<'a> {
    /// Returns the value that the change may store in the variable.
    ///
    /// That is the right side of an assignment, or the last argument of a method. The first child is the target.
    pub(super) fn stored_value(self) -> Option<Node<'a>> {
        self.node.children().skip(1).next_back()
    }
}

impl<'a> Node<'a> {
    /// Returns the assignment or mutating call whose target starts with this use of a variable.
    pub(crate) fn change(self) -> Option<Mutation<'a>> {
        // Climb from `a` through `a.b` to `a.b[0]`. The climb ends if `a` is only an index or an argument.
        let mut target = self;
        for depth in 0.. {
            if !target.is_first_child() {
                break;
            }

            let node = target.parent()?;
            match node.kind() {
                NodeKind::Member(_) | NodeKind::Index => target = node,
                NodeKind::Assignment { .. } => return Some(Mutation { node, depth }),
                NodeKind::Method(name) if node.changes_receiver(name) => {
                    return Some(Mutation { node, depth: depth + 1 });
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
    pub(crate) fn changes(self) -> impl Iterator<Item = Mutation<'a>> {
        self.uses().filter_map(Node::change)
    }
}
