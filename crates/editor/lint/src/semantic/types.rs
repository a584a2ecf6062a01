//! Infers the types that are certain. Everything else, parameters in particular, has no type.
//!
//! The types of variables are computed once and stored. The type of an expression is derived from them on demand.

use super::{AnalyzedScript, Node, NodeKind, Variable};

/// A type of Rhai.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RhaiType {
    Unit,
    Bool,
    Integer,
    Float,
    Char,
    String,
    Array,
    Map,
    Range,
    Function,
}

impl RhaiType {
    pub(crate) fn is_number(self) -> bool {
        matches!(self, Self::Integer | Self::Float)
    }

    pub(crate) fn is_text(self) -> bool {
        matches!(self, Self::Char | Self::String)
    }

    /// Returns the name of the type for use in a message.
    pub(crate) fn noun(self) -> &'static str {
        match self {
            Self::Unit => "()",
            Self::Bool => "a boolean",
            Self::Integer => "an integer",
            Self::Float => "a float",
            Self::Char => "a character",
            Self::String => "a string",
            Self::Array => "an array",
            Self::Map => "a map",
            Self::Range => "a range",
            Self::Function => "a function",
        }
    }
}

impl AnalyzedScript<'_> {
    /// Gives each variable the type of its first value, unless it may later be assigned a value of another type.
    pub(super) fn infer_types(&mut self) {
        for id in 0..self.variables.len() {
            self.variables[id].value_type = Variable { script: self, id }.first_type();
        }

        // Repeat until nothing changes: a variable that loses its type may have been assigned to others.
        let mut is_stable = false;
        while !is_stable {
            is_stable = true;
            for id in 0..self.variables.len() {
                if (Variable { script: self, id }).changes_type() {
                    self.variables[id].value_type = None;
                    is_stable = false;
                }
            }
        }
    }
}

impl Variable<'_> {
    /// Returns the type that a variable has at its declaration.
    fn first_type(self) -> Option<RhaiType> {
        let declaration = self.declaration();
        match declaration.kind() {
            NodeKind::Let => declaration.child(0).value_type(),
            NodeKind::For if self.position() == 0 => declaration.child(0).element_type(),
            // The second variable of a loop is the index.
            NodeKind::For => Some(RhaiType::Integer),
            _ => None,
        }
    }

    /// Returns whether the stored type of a variable has to be withdrawn: an assignment may give it another one, or its
    /// first value depends on a variable that has lost its type.
    fn changes_type(self) -> bool {
        let Some(known) = self.entry().value_type else {
            return false;
        };

        let assignments = self.changes().filter(|change| change.depth == 0);
        let mut assigned = assignments.map(|change| match change.node.binary() {
            // `list += x` leaves an array, whatever `x` is.
            Some(("+", ..)) if known == RhaiType::Array => Some(known),
            Some((operator, target, value)) => binary_type(operator, target, value),
            None => change.node.child(1).value_type(),
        });
        self.first_type() != Some(known) || assigned.any(|assigned_type| assigned_type != Some(known))
    }
}

impl Node<'_> {
    /// Returns the type that this expression has in every run, or `None` if that is not certain.
    pub(crate) fn value_type(self) -> Option<RhaiType> {
        match self.kind() {
            NodeKind::Integer(_) => Some(RhaiType::Integer),
            NodeKind::String(_) | NodeKind::Template => Some(RhaiType::String),
            NodeKind::Literal(literal) => Some(*literal),
            NodeKind::Array => Some(RhaiType::Array),
            NodeKind::Map(_) => Some(RhaiType::Map),
            NodeKind::Function { .. } => Some(RhaiType::Function),
            NodeKind::Variable(id) => self.script.variables[*id].value_type,
            NodeKind::Index if self.child(1).value_type()? == RhaiType::Integer => self.child(0).element_type(),
            NodeKind::Member(name) if name == "len" => match self.child(0).value_type()? {
                RhaiType::Array | RhaiType::String => Some(RhaiType::Integer),
                _ => None,
            },
            NodeKind::Operator(operator) => match self.binary() {
                Some((operator, left, right)) => binary_type(operator, left, right),
                None if operator == "-" => self.child(0).value_type().filter(|operand| operand.is_number()),
                None => None,
            },
            _ => self.built_in_result_type(),
        }
    }

    fn built_in_result_type(self) -> Option<RhaiType> {
        match self.built_in_call()? {
            (None, "index_of" | "len" | "parse_int" | "to_int") => Some(RhaiType::Integer),
            (None, "parse_float" | "to_float") | (Some("time"), "now") => Some(RhaiType::Float),
            (None, "sub_string" | "to_lower" | "to_string" | "to_upper" | "trimmed" | "type_of") => {
                // `to_lower` and `to_upper` return a character for a character
                let is_char = self.children().next()?.value_type() == Some(RhaiType::Char);
                if is_char { None } else { Some(RhaiType::String) }
            }
            (Some("fs"), "read") => Some(RhaiType::String),
            _ => None,
        }
    }

    /// Returns the type of the elements obtained by looping over this value or indexing it with an integer.
    fn element_type(self) -> Option<RhaiType> {
        match self.value_type() {
            Some(RhaiType::Range) => return Some(RhaiType::Integer),
            Some(RhaiType::String) => return Some(RhaiType::Char),
            _ => {}
        }

        let list = self.variable().map_or(Some(self), Variable::only_value)?;
        if *list.kind() == NodeKind::Array {
            return common_element_type(list);
        }

        match list.built_in_call()? {
            (Some("env"), "args") | (None, "keys") => Some(RhaiType::String),
            (None, "split") if list.children().next()?.value_type()? == RhaiType::String => Some(RhaiType::String),
            _ => None,
        }
    }
}

impl<'a> Node<'a> {
    /// Returns namespace and name of a called function that neither the script nor one of its imports defines.
    pub(crate) fn built_in_call(self) -> Option<(Option<&'a str>, &'a str)> {
        match self.kind() {
            NodeKind::Method(name) if !self.script.may_define(name) => Some((None, name)),
            NodeKind::Call { module: None, name } if self.callee().is_none() => Some((None, name)),
            NodeKind::Call {
                module: Some(module),
                name,
            } => {
                let is_namespace = self.script.catalogue.is_built_in(module);
                let is_built_in = is_namespace && !self.script.source.aliases.contains(module.as_str());
                if is_built_in { Some((Some(module), name)) } else { None }
            }
            _ => None,
        }
    }
}

/// Returns the type that all elements of an array literal have, provided that none of them has subexpressions.
///
/// Inferring the type of other expressions could require a walk over the whole script.
fn common_element_type(array: Node<'_>) -> Option<RhaiType> {
    let mut types = array.children().map(|element| {
        if element.children().len() == 0 {
            element.value_type()
        } else {
            None
        }
    });
    let first = types.next()?;
    let is_uniform = first.is_some() && types.all(|other| other == first);
    if is_uniform { first } else { None }
}

/// Returns the type of `left operator right`. Only arithmetic depends on the types of the operands.
fn binary_type(operator: &str, left: Node<'_>, right: Node<'_>) -> Option<RhaiType> {
    match operator {
        "==" | "!=" | "<" | "<=" | ">" | ">=" | "&&" | "||" => return Some(RhaiType::Bool),
        ".." | "..=" => return Some(RhaiType::Range),
        "+" | "-" | "*" | "/" | "%" | "**" => {}
        _ => return None,
    }

    match (operator, left.value_type()?, right.value_type()) {
        ("+", RhaiType::String, _) => Some(RhaiType::String),
        (_, RhaiType::Integer, Some(RhaiType::Integer)) => Some(RhaiType::Integer),
        (_, left, Some(right)) if left.is_number() && right.is_number() => Some(RhaiType::Float),
        _ => None,
    }
}
