//! A flat copy of tree-sitter's tree, made in one walk.
//!
//! tree-sitter caches no lookups on its nodes. It searches the names of all fields for a child, and descends
//! from the root for a parent. Reading a file that way takes longer than parsing it.

use std::ops::Range;
use std::sync::LazyLock;

use tree_sitter::Language;

use super::errors::{self, SyntaxError};
use crate::cancel;

/// Maximum nesting, since the tree is traversed recursively.
const MAX_DEPTH: usize = 400;

/// The names in the grammar, by their ids.
struct Grammar {
    /// Each kind of node, and whether it is a rule of the grammar rather than a token such as `,`.
    kinds: Vec<(&'static str, bool)>,
    fields: Vec<&'static str>,
}

static GRAMMAR: LazyLock<Grammar> = LazyLock::new(|| {
    let language = Language::from(tree_sitter_javascript::LANGUAGE);
    let kind = |id| {
        (
            language.node_kind_for_id(id).unwrap_or_default(),
            language.node_kind_is_named(id),
        )
    };
    let field = |id| language.field_name_for_id(id).unwrap_or_default();
    Grammar {
        kinds: (0..).take(language.node_kind_count()).map(kind).collect(),
        // Field ids start at 1. Id 0 means "no field", and gets an empty name.
        fields: (0..).take(language.field_count() + 1).map(field).collect(),
    }
});

/// The nodes of source code without errors. Each is followed by its descendants.
pub(super) struct FlatTree(Vec<FlatEntry>);

struct FlatEntry {
    kind: u16,
    /// Its field in the parent; 0 if it has none.
    field: u16,
    bytes: Range<usize>,
    /// The index of its parent. The root, at index 0, refers to itself.
    parent: usize,
    /// The index after its last descendant.
    end: usize,
}

impl FlatTree {
    /// Copies a tree without recursion, and checks it for syntax errors and excessive nesting.
    pub(super) fn of(tree: &tree_sitter::Tree, source: &str) -> Result<Self, SyntaxError> {
        let has_error = tree.root_node().has_error();
        let mut cursor = tree.walk();
        let mut entries: Vec<FlatEntry> = Vec::new();
        let mut ancestors = Vec::new();
        loop {
            cancel::check();
            let node = cursor.node();
            if has_error && (node.is_error() || node.is_missing()) {
                return Err(errors::first_error(super::new_parser(), source, node.start_byte()));
            }
            if ancestors.len() > MAX_DEPTH {
                return Err(SyntaxError {
                    offset: node.start_byte(),
                    message: format!("The code is nested over {MAX_DEPTH} levels deep"),
                });
            }
            entries.push(FlatEntry {
                kind: node.kind_id(),
                field: cursor.field_id().map_or(0, u16::from),
                bytes: node.byte_range(),
                parent: ancestors.last().copied().unwrap_or(0),
                // This is right for a leaf. For other nodes it is corrected when the walk leaves them.
                end: entries.len() + 1,
            });

            if cursor.goto_first_child() {
                ancestors.push(entries.len() - 1);
                continue;
            }
            while !cursor.goto_next_sibling() {
                let Some(parent) = ancestors.pop() else {
                    return Ok(Self(entries));
                };
                cursor.goto_parent();
                entries[parent].end = entries.len();
            }
        }
    }

    pub(super) fn root(&self) -> FlatNode<'_> {
        FlatNode {
            entries: &self.0,
            index: 0,
        }
    }

    /// Returns all nodes in the order of the text.
    pub(super) fn nodes(&self) -> impl Iterator<Item = FlatNode<'_>> {
        (0..self.0.len()).map(|index| self.root().at(index))
    }
}

/// A node of a [`FlatTree`]. Its methods mirror tree-sitter's API.
#[derive(Clone, Copy)]
pub(super) struct FlatNode<'t> {
    entries: &'t [FlatEntry],
    index: usize,
}

impl<'t> FlatNode<'t> {
    fn at(self, index: usize) -> Self {
        Self { index, ..self }
    }

    fn entry(self) -> &'t FlatEntry {
        &self.entries[self.index]
    }

    pub(super) fn kind(self) -> &'static str {
        GRAMMAR.kinds[usize::from(self.entry().kind)].0
    }

    pub(super) fn is_named(self) -> bool {
        GRAMMAR.kinds[usize::from(self.entry().kind)].1
    }

    pub(super) fn field_name(self) -> &'static str {
        GRAMMAR.fields[usize::from(self.entry().field)]
    }

    pub(super) fn byte_range(self) -> Range<usize> {
        self.entry().bytes.clone()
    }

    pub(super) fn parent(&self) -> Option<Self> {
        if self.index == 0 {
            return None;
        }
        Some(self.at(self.entry().parent))
    }

    pub(super) fn next_sibling(&self) -> Option<Self> {
        let next = self.entry().end;
        if next >= self.parent()?.entry().end {
            return None;
        }
        Some(self.at(next))
    }

    /// Returns the previous sibling if that has no children.
    pub(super) fn previous_leaf(self) -> Option<Self> {
        let previous = self.at(self.index.checked_sub(1)?);
        if previous.entry().parent != self.entry().parent {
            return None;
        }
        Some(previous)
    }

    fn first_child(self) -> Option<Self> {
        let first = self.index + 1;
        if first >= self.entry().end {
            return None;
        }
        Some(self.at(first))
    }

    pub(super) fn children(self) -> impl Iterator<Item = Self> {
        std::iter::successors(self.first_child(), Self::next_sibling)
    }

    pub(super) fn child_by_field_name(self, name: &str) -> Option<Self> {
        self.children().find(|child| child.field_name() == name)
    }
}
