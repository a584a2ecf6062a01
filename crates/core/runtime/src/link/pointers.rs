//! Makes closures and the results of `Fn` refer to the functions of their own file, wherever they are called.
//!
//! Rhai names a closure after its text and position, which two files may have in common
//! (docs/explanation/dependencies.md). It also binds an environment to it, which the linker does not need.
//!
//! A closure is also [named](closure_name) after the variable or key that it initializes. And each evaluation copies
//! the text of its name, whose address is thus its identity.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use rhai::{EvalAltResult, Expr, ScriptFuncDef, ScriptFuncPayload, StmtBlock};

use super::file::with_body;
use super::named_pointer;
use crate::prelude::*;
use crate::rewrite::visit::{self, Part};
use crate::rewrite::{CLOSURE_PREFIX, SyntaxTree, node};

/// Returns the variable or key that a closure initializes, given the name in its pointer. It may be empty.
pub fn closure_name(function: &str) -> &str {
    // The name has the form `anon$HASH$OWNER`; see `rename_closures`.
    function.splitn(3, '$').nth(2).unwrap_or_default()
}

/// Returns the name of a function. A closure has that of the variable or key that it initializes, if any.
pub fn function_name(function: &FnPtr) -> &str {
    if function.is_anonymous() {
        closure_name(function.fn_name())
    } else {
        super::written_name(function.fn_name())
    }
}

/// Gives the closures names that depend on `file`, and replaces the pointers to them.
pub(super) fn apply(tree: &mut SyntaxTree, file: impl Hash) {
    let signatures = rename_closures(tree, file);
    replace_pointers(tree, &signatures);
}

/// Renames each closure to `anon$HASH$OWNER`, and returns the new signatures by their former names.
///
/// The hash covers `file` and the former name. The owner is the variable or key that the closure initializes, if any.
fn rename_closures(tree: &mut SyntaxTree, file: impl Hash) -> HashMap<ImmutableString, ScriptFuncDef> {
    tree.name_closures(|name, value| (name, value));
    let owners = tree.closure_names.take().unwrap_or_default();
    let required_parameters = &mut tree.analysis.names.required_parameters;

    let mut signatures = HashMap::new();
    for closure in tree.code.closures() {
        let mut hasher = DefaultHasher::new();
        (&file, &closure.name).hash(&mut hasher);
        let owner = owners.get(&closure.name).map_or("", |owner| owner.as_str());
        let name = format!("{CLOSURE_PREFIX}{:016x}${owner}", hasher.finish());
        let former_name = std::mem::replace(&mut closure.name, name.into());

        if let Some(count) = required_parameters.remove(&former_name) {
            required_parameters.insert(closure.name.clone(), count);
        }
        let signature = with_body(closure, ScriptFuncPayload::Statements(StmtBlock::NONE));
        signatures.insert(former_name, signature);
    }
    signatures
}

/// Replaces the pointers to the renamed closures, and the calls of Rhai's `Fn`.
fn replace_pointers(tree: &mut SyntaxTree, signatures: &HashMap<ImmutableString, ScriptFuncDef>) {
    tree.code.walk_up(&mut |part| match part {
        Part::Expression(constant @ Expr::DynamicConstant(..)) => {
            if let Some(signature) = visit::closure(constant).and_then(|(name, _)| signatures.get(&name)) {
                *constant = new_pointer(constant.position(), signature.clone());
            }
        }
        Part::Expression(expression) => {
            if let Expr::FnCall(call, _) = expression
                && tree.analysis.is_built_in(call, "Fn", 1)
            {
                *expression = pointer_by_name(call.args[0].take());
            }
        }
        _ => {}
    });
}

/// Returns an expression that creates a pointer to a closure. Each pointer gets a newly allocated name as its identity.
fn new_pointer(position: rhai::Position, signature: ScriptFuncDef) -> Expr {
    node::with_purpose(node::Purpose::Constant, position, Vec::new(), move |_, _| {
        let mut own = signature.clone();
        own.name = signature.name.as_str().into();
        Ok(FnPtr::from(own).into())
    })
}

/// Returns the replacement of `Fn(name)`. Rhai's own pointer is just the name, which could match a function anywhere.
fn pointer_by_name(name: Expr) -> Expr {
    let position = name.start_position();
    node::with_purpose(node::Purpose::Other, position, vec![name], move |context, children| {
        let text = context
            .eval_expression_tree(&children[0])?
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
