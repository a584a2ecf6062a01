//! Lets a closure use the handle with which its chain begins, as in `agency.get(path).keys().map(|key| agency.get(…))`.
//!
//! Rhai locks a captured variable for the whole of a chain that begins with it, because a method may change it. The
//! copies of a handle are all the same object, so such a chain can begin with a copy instead, which locks nothing.

use std::sync::OnceLock;

use rhai::{Expr, Position, Stmt, StmtBlock};

use super::survey::Survey;
use super::{node, visit};
use crate::handle::HandleType;
use crate::prelude::*;
use crate::{DataHandle, tree};

/// Returns the captured variable with which a chain begins, if one of its methods may get a closure.
pub(super) fn captured_root(chain: &mut Expr, survey: &Survey) -> Option<ImmutableString> {
    if survey.captured.is_empty() {
        return None;
    }

    let parts = visit::chain(chain);
    let Expr::Variable(variable, ..) = &parts[0] else {
        return None;
    };
    // A function that assigns to `this` has to change the variable, and not a copy.
    if matches!(&parts[1], Expr::MethodCall(call, _) if survey.may_assign_this(call)) {
        return None;
    }
    let may_get_closure = |part: &&mut Expr| matches!(part, Expr::MethodCall(call, _) if !call.constant_args());
    let is_captured = variable.2.is_empty() && survey.captured.contains(&variable.1);
    (is_captured && parts.iter().any(may_get_closure)).then(|| variable.1.clone())
}

/// Returns the replacement of a chain that begins with the variable `root`.
pub(super) fn node(chain: Expr, root: ImmutableString) -> Expr {
    // It is built on first use, since chains in the arguments of chains would otherwise be copied again and again.
    let from_copy = OnceLock::new();

    node::new(chain.position(), move |context| {
        if context.scope().get(&root).is_some_and(is_handle) {
            node::evaluate(context, from_copy.get_or_init(|| beginning_with_copy(chain.clone())))
        } else {
            node::evaluate(context, &chain)
        }
    })
}

/// Trees and the objects of `js` count as handles here, because their copies are the same value, too.
fn is_handle(variable: &Dynamic) -> bool {
    variable.read_lock::<Dynamic>().is_some_and(|value| {
        value.is::<DataHandle>() || HandleType::of(&value).is_some() || tree::of_tree(&value).is_some()
    })
}

/// Turns `root.method()` into `{ root }.method()`.
fn beginning_with_copy(mut chain: Expr) -> Expr {
    let root = visit::chain(&mut chain).swap_remove(0);
    let position = root.position();
    let block = StmtBlock::new([Stmt::Expr(Box::new(root.take()))], position, Position::NONE);
    *root = Expr::Stmt(Box::new(block));
    chain
}
