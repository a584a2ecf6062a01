//! The order in which the members of map literals are written. Rhai's maps are sorted; only its syntax tree has it.

use std::collections::HashMap;
use std::sync::Arc;

use rhai::{AST, ASTNode, Expr, ImmutableString, Position, Stmt};

/// The structure of an expression, as far as it consists of array and map literals.
#[derive(Debug)]
pub enum Shape {
    /// A map literal: its members as they are written.
    Map(Vec<(ImmutableString, Shape)>),
    /// An array literal with a map literal somewhere inside.
    Array(Vec<Shape>),
    /// Any other expression.
    Other,
}

impl Shape {
    fn of(expression: &Expr) -> Self {
        match expression {
            Expr::Map(members, _) => {
                let members = members.0.iter().map(|(key, value)| (key.name.clone(), Self::of(value)));
                Self::Map(members.collect())
            }
            Expr::Array(elements, _) => {
                let elements: Vec<Self> = elements.iter().map(Self::of).collect();
                if elements.iter().all(Self::is_other) {
                    Self::Other
                } else {
                    Self::Array(elements)
                }
            }
            _ => Self::Other,
        }
    }

    fn is_other(&self) -> bool {
        matches!(self, Self::Other)
    }
}

/// The shapes of the last arguments of calls such as `namespace::function(#{ … })`, by the position of the call.
pub(super) fn last_arguments(ast: &AST) -> HashMap<Position, Arc<Shape>> {
    let mut shapes = HashMap::new();
    ast.walk(&mut |nodes| {
        if let Some(ASTNode::Expr(Expr::FnCall(call, position)) | ASTNode::Stmt(Stmt::FnCall(call, position))) =
            nodes.last()
            && call.is_qualified()
            && let Some(shape) = call.args.last().map(Shape::of)
            && !shape.is_other()
        {
            shapes.insert(*position, Arc::new(shape));
        }
        true
    });
    shapes
}
