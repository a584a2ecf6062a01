//! Infers the types that are certain. Everything else, parameters in particular, has no type.

use agencysh_natives::NAMESPACES;

use super::{Kind, Node, Script, Variable};

/// A type of Rhai.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Type {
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

impl Type {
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

impl Script<'_> {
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
    fn first_type(self) -> Option<Type> {
        let declaration = self.declaration();
        match declaration.kind() {
            Kind::Let => declaration.child(0).value_type(),
            Kind::For if self.place() == 0 => declaration.child(0).element_type(),
            Kind::For => Some(Type::Integer),
            _ => None,
        }
    }

    fn changes_type(self) -> bool {
        let Some(known) = self.entry().value_type else {
            return false;
        };

        let assignments = self.changes().filter(|change| change.depth == 0);
        let mut assigned = assignments.map(|change| match change.node.binary() {
            Some(("+", ..)) if known == Type::Array => Some(known),
            Some((operator, target, value)) => binary_type(operator, target, value),
            None => change.node.child(1).value_type(),
        });
        self.first_type() != Some(known) || assigned.any(|assigned_type| assigned_type != Some(known))
    }
}

impl Node<'_> {
    pub(crate) fn value_type(self) -> Option<Type> {
        match self.kind() {
            Kind::Integer(_) => Some(Type::Integer),
            Kind::String(_) | Kind::Template => Some(Type::String),
            Kind::Literal(literal) => Some(*literal),
            Kind::Array => Some(Type::Array),
            Kind::Map(_) => Some(Type::Map),
            Kind::Function { .. } => Some(Type::Function),
            Kind::Variable(id) => self.script.variables[*id].value_type,
            Kind::Index if self.child(1).value_type()? == Type::Integer => self.child(0).element_type(),
            Kind::Member(name) if name == "len" => {
                matches!(self.child(0).value_type()?, Type::Array | Type::String).then_some(Type::Integer)
            }
            Kind::Operator(operator) => match self.binary() {
                Some((operator, left, right)) => binary_type(operator, left, right),
                None if operator == "-" => self.child(0).value_type().filter(|operand| operand.is_number()),
                None => None,
            },
            _ => self.built_in_result_type(),
        }
    }

    fn built_in_result_type(self) -> Option<Type> {
        match self.built_in_call()? {
            (None, "index_of" | "len" | "parse_int" | "to_int") => Some(Type::Integer),
            (None, "parse_float" | "to_float") | (Some("time"), "now") => Some(Type::Float),
            (None, "sub_string" | "to_lower" | "to_string" | "to_upper" | "trimmed" | "type_of") => {
                // `to_lower` and `to_upper` return a character for a character
                let is_char = self.children().next()?.value_type() == Some(Type::Char);
                (!is_char).then_some(Type::String)
            }
            (Some("fs"), "read") => Some(Type::String),
            _ => None,
        }
    }

    /// Returns the type of the elements obtained by looping over this value or indexing it with an integer.
    fn element_type(self) -> Option<Type> {
        match self.value_type() {
            Some(Type::Range) => return Some(Type::Integer),
            Some(Type::String) => return Some(Type::Char),
            _ => {}
        }

        let list = self.variable().map_or(Some(self), Variable::only_value)?;
        if *list.kind() == Kind::Array {
            // Inferring the type of other expressions could require a walk over the whole script.
            let mut types = list.children().map(|element| {
                if element.children().len() == 0 {
                    element.value_type()
                } else {
                    None
                }
            });
            let first = types.next()?;
            return first.filter(|_| types.all(|other| other == first));
        }

        match list.built_in_call()? {
            (Some("env"), "args") | (None, "keys") => Some(Type::String),
            (None, "split") if list.children().next()?.value_type()? == Type::String => Some(Type::String),
            _ => None,
        }
    }
}

impl<'a> Node<'a> {
    /// Returns namespace and name of a called function that neither the script nor one of its imports defines.
    pub(crate) fn built_in_call(self) -> Option<(Option<&'a str>, &'a str)> {
        match self.kind() {
            Kind::Method(name) if !self.script.may_define(name) => Some((None, name)),
            Kind::Call { module: None, name } if self.callee().is_none() => Some((None, name)),
            Kind::Call {
                module: Some(module),
                name,
            } => {
                let is_namespace = NAMESPACES.iter().any(|(known, _)| module == known);
                let is_built_in = is_namespace && !self.script.source.aliases.contains(module.as_str());
                is_built_in.then_some((Some(module), name))
            }
            _ => None,
        }
    }
}

fn binary_type(operator: &str, left: Node<'_>, right: Node<'_>) -> Option<Type> {
    match operator {
        "==" | "!=" | "<" | "<=" | ">" | ">=" | "&&" | "||" => return Some(Type::Bool),
        ".." | "..=" => return Some(Type::Range),
        "+" | "-" | "*" | "/" | "%" | "**" => {}
        _ => return None,
    }

    match (operator, left.value_type()?, right.value_type()) {
        ("+", Type::String, _) => Some(Type::String),
        (_, Type::Integer, Some(Type::Integer)) => Some(Type::Integer),
        (_, left, Some(right)) if left.is_number() && right.is_number() => Some(Type::Float),
        _ => None,
    }
}
