//! Gives a caught error of the engine the members that all other errors have, so that `error.kind` can be read.

use rhai::{Expr, Stmt};

use super::node;
use super::visit::Part;
use crate::EngineError;
use crate::prelude::*;

pub(super) fn apply(part: Part<'_>) {
    if let Part::Statement(Stmt::TryCatch(flow, _)) = part
        && let Expr::Variable(variable, _, position) = &flow.expr
    {
        let name = variable.1.clone();
        let complete = node::new(*position, move |context| {
            if let Some(error) = context.scope_mut().get_mut(&name) {
                EngineError::complete(error);
            }
            Ok(Dynamic::UNIT)
        });
        flow.branch.statements_mut().insert(0, Stmt::Expr(Box::new(complete)));
    }
}
