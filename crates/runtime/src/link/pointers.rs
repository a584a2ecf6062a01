//! Makes closures and the results of `Fn` refer to the functions of their own file, wherever they are called.
//!
//! Rhai names a closure after its text and position, which two files may have in common. It also binds an environment
//! to it that doubles with each nested call (docs/explanation/dependencies.md), and that the linker does not need.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use rhai::{EvalAltResult, Expr, ScriptFuncPayload, StmtBlock};

use super::file::with_body;
use super::named_pointer;
use crate::prelude::*;
use crate::rewrite::visit::{self, Part};
use crate::rewrite::{CLOSURE_PREFIX, SyntaxTree, node};

/// Gives the closures names that depend on `file`, and replaces the pointers to them.
pub(super) fn apply(tree: &mut SyntaxTree, file: impl Hash) {
    let mut pointers = HashMap::new();
    for closure in tree.code.closures() {
        let mut hasher = DefaultHasher::new();
        (&file, &closure.name).hash(&mut hasher);
        let name = format!("{CLOSURE_PREFIX}{:016x}", hasher.finish());
        let former_name = std::mem::replace(&mut closure.name, name.into());

        let signature = with_body(closure, ScriptFuncPayload::Statements(StmtBlock::NONE));
        pointers.insert(former_name, FnPtr::from(signature));
    }

    tree.code.walk_up(&mut |part| match part {
        Part::Expression(constant @ Expr::DynamicConstant(..)) => {
            if let Some(pointer) = visit::closure(constant).and_then(|(name, _)| pointers.get(&name)) {
                *constant = node::constant(constant.position(), pointer.clone().into());
            }
        }
        Part::Expression(expression) => {
            if let Expr::FnCall(call, _) = expression
                && tree.survey.is_built_in(call, "Fn", 1)
            {
                *expression = named(call.args[0].take());
            }
        }
        _ => {}
    });
}

/// Returns the replacement of `Fn(name)`. Rhai's own pointer is just the name, which could match a function anywhere.
fn named(name: Expr) -> Expr {
    let position = name.start_position();
    node::with_purpose(node::Purpose::Other, position, vec![name], move |context, name| {
        let text = context
            .eval_expression_tree(&name[0])?
            .flatten()
            .into_immutable_string();
        let pointer = text
            .map_err(|found| EvalAltResult::ErrorMismatchDataType("string".into(), found.into(), position).into())
            .and_then(|text| named_pointer(context.namespaces(), &text));

        pointer.map(Dynamic::from).map_err(|mut error| {
            error.set_position(position);
            error
        })
    })
}
