//! The semantic model that all rules share: Rhai's syntax tree as it is written, with resolved variables and calls.
//!
//! Rhai's own tree is made for evaluation. It nests `a.b[0].c()` to the right, keeps closures apart from the place
//! where they are written, and does not say which declaration a variable belongs to.
//!
//! `lowering` builds the model, and this file navigates it. The other modules add queries to `Node`: the type of a
//! value (`types`, `handles`), where it comes from (`origin`), whether it is used (`values`), and what modifies it
//! (`changes`).

mod cells;
mod changes;
mod handles;
mod lowering;
mod origin;
mod types;
mod values;

use std::collections::{HashMap, HashSet};
use std::ops::Range;

use agencysh_runtime::library::Catalogue;
use rhai::{AST, INT, ImmutableString, Position};

use crate::diagnostic::{Diagnostic, IndexedSource};

pub(crate) use changes::Mutation;
pub(crate) use types::RhaiType;

type Name = ImmutableString;
type NodeId = usize;
type VariableId = usize;

/// A statement or an expression. The comment on each variant lists the children of such a node.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum NodeKind {
    Integer(INT),
    String(Name),
    /// Any other literal without parts.
    Literal(RhaiType),
    /// The parts of a string with interpolations.
    Template,
    /// The elements.
    Array,
    /// The values of these keys.
    Map(Vec<(Name, Position)>),
    Variable(VariableId),
    /// `module::NAME`
    ModuleVariable {
        module: Name,
        name: Name,
    },
    This,
    /// The value before the dot.
    Member(Name),
    /// The indexed value and the index.
    Index,
    /// The receiver and the arguments.
    Method(Name),
    /// The arguments. `module` is the whole path, such as `a::b`.
    Call {
        module: Option<Name>,
        name: Name,
    },
    /// The operands.
    Operator(Name),
    /// The body. Closures have no name.
    Function {
        name: Option<Name>,
    },
    /// The statements.
    Block,
    /// The value of a variable or constant.
    Let,
    /// Target and value; `+=` has the operator `+`.
    Assignment {
        operator: Option<&'static str>,
    },
    /// The condition and two blocks.
    If,
    /// The subject and the cases.
    Switch,
    /// Guard and value.
    Case,
    /// Condition and body of `while`, `do` or `loop`.
    Loop,
    /// The iterated value and the body.
    For,
    /// The blocks of `try` and `catch`.
    Try,
    /// The value, if any.
    Return,
    /// The value, if any.
    Throw,
    /// The value, if any.
    Break,
    /// Anything that no rule looks at.
    Other,
}

struct NodeEntry {
    kind: NodeKind,
    position: Position,
    parent: Option<NodeId>,
    children: Vec<NodeId>,
    /// Nodes are numbered in post-order, so a node's descendants have the ids from this value up to the node's id.
    first_descendant: NodeId,
    /// The variables that it declares.
    variables: Vec<VariableId>,
}

struct VariableEntry {
    name: Name,
    declaration: NodeId,
    uses: Vec<NodeId>,
    /// The type that all values assigned to the variable share, if there is one.
    value_type: Option<RhaiType>,
}

/// Owns all nodes and variables of a script. Their ids are indexes into its vectors.
pub(crate) struct AnalyzedScript<'a> {
    /// The libraries that it can use.
    pub(crate) catalogue: &'static Catalogue,
    pub(crate) source: &'a IndexedSource,
    /// True for an entry of the REPL, whose variables later entries may read.
    pub(crate) is_entry: bool,
    nodes: Vec<NodeEntry>,
    variables: Vec<VariableEntry>,
    functions: HashMap<Name, Vec<NodeId>>,
    /// The calls to each function or closure.
    callers: HashMap<NodeId, Vec<NodeId>>,
    /// All names that may be keys of maps.
    keys: HashSet<Name>,
}

impl<'a> AnalyzedScript<'a> {
    /// Analyzes a script. `ast` must have been compiled without optimization.
    pub(crate) fn new(catalogue: &'static Catalogue, source: &'a IndexedSource, ast: &AST) -> Self {
        let mut script = lowering::lower(catalogue, source, ast);

        let calls = script.nodes().filter_map(|call| Some((call.callee()?.id, call.id)));
        for (function, call) in calls.collect::<Vec<_>>() {
            script.callers.entry(function).or_default().push(call);
        }

        script.infer_types();
        script
    }

    pub(crate) fn nodes(&self) -> impl Iterator<Item = Node<'_>> {
        (0..self.nodes.len()).map(|id| Node { script: self, id })
    }

    pub(crate) fn functions_named(&self, name: &str) -> impl Iterator<Item = Node<'_>> {
        self.functions
            .get(name)
            .into_iter()
            .flatten()
            .map(|id| Node { script: self, id: *id })
    }

    /// Returns whether `value.name()` may call a function of the script, or a closure in one of its maps.
    pub(crate) fn may_define(&self, method: &str) -> bool {
        self.may_have_key(method) || self.functions.contains_key(method)
    }

    /// Returns whether the script calls a function of the library `js`.
    pub(crate) fn uses_js(&self) -> bool {
        self.nodes()
            .any(|node| matches!(node.kind(), NodeKind::Call { module: Some(module), .. } if module == "js"))
    }

    pub(crate) fn may_have_key(&self, name: &str) -> bool {
        self.keys.contains(name)
    }
}

/// A reference to a statement or an expression. Only nodes of the same script can be compared.
#[derive(Clone, Copy)]
pub(crate) struct Node<'a> {
    pub(crate) script: &'a AnalyzedScript<'a>,
    id: NodeId,
}

impl PartialEq for Node<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id
    }
}

impl<'a> Node<'a> {
    fn entry(self) -> &'a NodeEntry {
        &self.script.nodes[self.id]
    }

    fn at(self, id: NodeId) -> Self {
        Self { id, ..self }
    }

    pub(crate) fn kind(self) -> &'a NodeKind {
        &self.entry().kind
    }

    pub(crate) fn parent(self) -> Option<Self> {
        self.entry().parent.map(|id| self.at(id))
    }

    /// Returns the enclosing nodes, innermost first.
    pub(crate) fn ancestors(self) -> impl Iterator<Item = Self> {
        std::iter::successors(self.parent(), |node| node.parent())
    }

    pub(crate) fn children(self) -> impl DoubleEndedIterator<Item = Self> + ExactSizeIterator {
        self.entry().children.iter().map(move |id| self.at(*id))
    }

    /// Returns the child at this index. Every node of this [`NodeKind`] must have such a child.
    pub(crate) fn child(self, number: usize) -> Self {
        self.at(self.entry().children[number])
    }

    pub(crate) fn is_first_child(self) -> bool {
        self.parent().is_some_and(|parent| parent.child(0) == self)
    }

    pub(crate) fn descendants(self) -> impl Iterator<Item = Self> {
        (self.entry().first_descendant..self.id).map(move |id| self.at(id))
    }

    /// Returns whether another node is this one or a part of it.
    pub(crate) fn contains(self, other: Self) -> bool {
        (self.entry().first_descendant..=self.id).contains(&other.id)
    }

    /// Returns whether this node ends after `other`, which is in the same function.
    pub(crate) fn is_after(self, other: Self) -> bool {
        self.id > other.id
    }

    /// Returns the innermost enclosing function or closure.
    pub(crate) fn function(self) -> Option<Self> {
        self.ancestors()
            .find(|node| matches!(node.kind(), NodeKind::Function { .. }))
    }

    /// Returns the variable that this node names.
    pub(crate) fn variable(self) -> Option<Variable<'a>> {
        match self.kind() {
            NodeKind::Variable(id) => Some(Variable {
                script: self.script,
                id: *id,
            }),
            _ => None,
        }
    }

    /// Returns the variables that a `let`, a loop, a function or a `catch` declares.
    pub(crate) fn declared(self) -> impl ExactSizeIterator<Item = Variable<'a>> {
        self.entry().variables.iter().map(move |id| Variable {
            script: self.script,
            id: *id,
        })
    }

    /// Returns the value with which a chain such as `a.b[0].c()` begins.
    pub(crate) fn root(self) -> Self {
        match self.kind() {
            NodeKind::Member(_) | NodeKind::Index | NodeKind::Method(_) => self.child(0).root(),
            _ => self,
        }
    }

    /// Returns the name of the variable or constant with which a chain begins.
    pub(crate) fn holder(self) -> Option<&'a str> {
        match self.root().kind() {
            NodeKind::ModuleVariable { name, .. } => Some(name),
            _ => Some(self.root().variable()?.name()),
        }
    }

    /// Returns the name of the called method.
    pub(crate) fn method(self) -> Option<&'a str> {
        match self.kind() {
            NodeKind::Method(name) => Some(name),
            _ => None,
        }
    }

    pub(crate) fn operator(self) -> Option<&'a str> {
        match self.kind() {
            NodeKind::Operator(name) => Some(name),
            _ => None,
        }
    }

    /// Returns operator and operands of `a + b`, or of `a += b`.
    pub(crate) fn binary(self) -> Option<(&'a str, Self, Self)> {
        let operator = match self.kind() {
            NodeKind::Assignment { operator } => (*operator)?,
            _ => self.operator()?,
        };
        if self.children().len() != 2 {
            return None;
        }
        Some((operator, self.child(0), self.child(1)))
    }

    /// Returns the arguments of a call, without the receiver of a method.
    pub(crate) fn arguments(self) -> impl ExactSizeIterator<Item = Self> {
        let first_argument = if self.method().is_some() { 1 } else { 0 };
        self.children().skip(first_argument)
    }

    /// Returns this node if it is a closure, or the closure that this variable always holds.
    pub(crate) fn closure(self) -> Option<Self> {
        let value = self.variable().map_or(Some(self), Variable::only_value)?;
        if !matches!(value.kind(), NodeKind::Function { .. }) {
            return None;
        }
        Some(value)
    }

    /// Returns the function or closure of this script that a call calls.
    pub(crate) fn callee(self) -> Option<Self> {
        match self.kind() {
            NodeKind::Method(name) if name == "call" => self.child(0).closure(),
            NodeKind::Method(name) | NodeKind::Call { module: None, name } => {
                let mut overloads = self.script.functions.get(name)?.iter().map(|id| self.at(*id));
                overloads.find(|function| function.declared().len() == self.arguments().len())
            }
            _ => None,
        }
    }

    /// Returns the calls of a function or closure.
    pub(crate) fn callers(self) -> impl Iterator<Item = Self> {
        self.script
            .callers
            .get(&self.id)
            .into_iter()
            .flatten()
            .map(move |id| self.at(*id))
    }

    /// Returns the offset of the node's main token: the name of a call, an operator or a keyword.
    pub(crate) fn offset(self) -> usize {
        self.script.source.offset(self.entry().position)
    }

    /// Returns the byte range of the node's main token.
    pub(crate) fn range(self) -> Range<usize> {
        self.script.source.range_at(self.offset())
    }

    pub(crate) fn diagnostic(self, kind: &str, message: impl Into<String>) -> Diagnostic {
        self.script.source.diagnostic(kind, self.offset(), message)
    }
}

/// A variable, constant or parameter.
#[derive(Clone, Copy)]
pub(crate) struct Variable<'a> {
    script: &'a AnalyzedScript<'a>,
    id: VariableId,
}

impl PartialEq for Variable<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id
    }
}

impl<'a> Variable<'a> {
    fn entry(self) -> &'a VariableEntry {
        &self.script.variables[self.id]
    }

    pub(crate) fn name(self) -> &'a str {
        &self.entry().name
    }

    /// Returns the `let`, loop, function or `try` that declares the variable.
    pub(crate) fn declaration(self) -> Node<'a> {
        Node {
            script: self.script,
            id: self.entry().declaration,
        }
    }

    /// Returns whether it is declared by `let` or `const` outside of all blocks.
    pub(crate) fn is_top_level(self) -> bool {
        *self.declaration().kind() == NodeKind::Let && self.declaration().ancestors().count() == 1
    }

    /// Returns the variable's index among the parameters of its function or the variables of its loop.
    ///
    /// A declaration always lists its variables, so the search cannot fail.
    pub(crate) fn position(self) -> usize {
        self.declaration()
            .declared()
            .position(|variable| variable == self)
            .unwrap_or_default()
    }

    pub(crate) fn uses(self) -> impl Iterator<Item = Node<'a>> {
        self.entry().uses.iter().map(move |id| Node {
            script: self.script,
            id: *id,
        })
    }

    /// Returns the value in its `let`.
    pub(crate) fn initial_value(self) -> Option<Node<'a>> {
        let declaration = self.declaration();
        if *declaration.kind() != NodeKind::Let {
            return None;
        }
        Some(declaration.child(0))
    }

    /// Returns the value in the variable's `let`, if nothing changes the variable.
    pub(crate) fn only_value(self) -> Option<Node<'a>> {
        let value = self.initial_value()?;
        if self.changes().next().is_some() {
            return None;
        }
        Some(value)
    }
}
