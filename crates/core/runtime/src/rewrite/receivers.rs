//! Lets a closure use the variable with which its chain begins, as in `m.keys().filter(|key| m[key] > 1)`.
//!
//! Rhai locks a captured variable for the whole of a chain that begins with it, because a method may change it. Such a
//! chain can begin with a copy instead, which locks nothing. The copies of a handle or a function are all the same,
//! so this is always right for one. A map or an array is copied only if the chain would fail otherwise, and if nothing
//! in the chain changes it.

use std::collections::{HashMap, HashSet};
use std::sync::OnceLock;

use rhai::{EvalAltResult, Expr, Position, Stmt, StmtBlock};

use super::analysis::{Analysis, variable_name};
use super::node;
use super::visit::{self, Code, Part};
use crate::handle::HandleType;
use crate::prelude::*;
use crate::{DataHandle, tree};

/// The variables that each closure changes, including `this`, by the name of the closure.
type Changes = HashMap<ImmutableString, HashSet<ImmutableString>>;

fn changes_by_closure(code: &mut Code, analysis: &Analysis) -> Changes {
    let mut changes = Changes::new();
    for closure in code.closures() {
        let changed = changes.entry(closure.name.clone()).or_default();
        for statement in visit::body_mut(closure).statements_mut() {
            Part::Statement(statement).walk(&mut |part| changed.extend(changed_variable(part, analysis)));
        }
    }
    changes
}

pub(super) fn apply(code: &mut Code, analysis: &Analysis) {
    let changes = changes_by_closure(code, analysis);
    code.walk_up(&mut |part| {
        if let Part::Expression(chain @ (Expr::Dot(..) | Expr::Index(..))) = part
            && let Some(root) = captured_root(chain, analysis)
            && !matches!(&visit::chain(chain)[1], Expr::MethodCall(call, _) if is_for_any_value(call))
        {
            // A function that assigns to `this` has to change the variable, and not a copy.
            let may_assign =
                matches!(&visit::chain(chain)[1], Expr::MethodCall(call, _) if analysis.may_assign_this(call));
            let reader = reading_method(chain, &root, analysis, &changes);
            replace(chain, root, reader, may_assign);
        }
    });
}

/// Returns whether a method is one of the two that change a value of any type.
fn is_for_any_value(method: &rhai::FnCallExpr) -> bool {
    matches!((method.name.as_str(), method.args.len()), ("take", 0) | ("set_tag", 1))
}

/// Returns the variable that a part of a closure changes. For `this`, a possible change counts, since it would be lost
/// in the copy. A change of any other variable reaches the original, and so counts only if it is sure.
fn changed_variable(part: &mut Part<'_>, analysis: &Analysis) -> Option<ImmutableString> {
    let name = analysis.changed_variable(part)?;
    if let Part::Expression(chain) = part
        && name != "this"
    {
        let methods = method_calls(chain);
        if !tree::is_writer(&methods.first()?.name) {
            return None;
        }
    }
    Some(name)
}

/// Returns the method calls of a chain, from left to right.
fn method_calls(chain: &mut Expr) -> Vec<&rhai::FnCallExpr> {
    let mut calls = Vec::new();
    for step in visit::chain(chain) {
        if let Expr::MethodCall(call, _) = step {
            calls.push(&**call);
        }
    }
    calls
}

/// Returns the captured variable with which a chain begins, if it has a method, which may run a closure.
fn captured_root(chain: &mut Expr, analysis: &Analysis) -> Option<ImmutableString> {
    let parts = visit::chain(chain);
    let root = variable_name(parts[0]).filter(|name| analysis.captured.contains(name))?;
    let is_local = matches!(&parts[0], Expr::Variable(variable, ..) if variable.2.is_empty());
    let has_method = parts.iter().any(|part| matches!(part, Expr::MethodCall(..)));
    if is_local && has_method { Some(root) } else { None }
}

/// Returns the first method of a chain, if a closure that is written in it captures `root`, and neither changes that.
fn reading_method(chain: &mut Expr, root: &str, analysis: &Analysis, changes: &Changes) -> Option<ImmutableString> {
    let methods = method_calls(chain);
    let changes_variable =
        |closure: &str, variable: &str| changes.get(closure).is_some_and(|all| all.contains(variable));

    // Only the first method gets the variable, and its callback the elements as `this`. The others get results.
    let first = methods.first()?;
    // An argument that is neither a literal closure nor a constant could be any closure of the source.
    let may_change_this = |argument: &Expr| match visit::closure(argument) {
        Some((closure, _)) => changes_variable(&closure, "this"),
        None => !argument.is_constant() && changes.keys().any(|closure| changes_variable(closure, "this")),
    };
    if analysis.defines(first)
        || !tree::is_reader(analysis.catalogue, &first.name)
        || first.args.iter().any(may_change_this)
    {
        return None;
    }

    let mut is_captured = false;
    for argument in methods.iter().flat_map(|method| &method.args) {
        if let Some((closure, captured)) = visit::closure(argument)
            && captured.iter().any(|variable| variable == root)
        {
            if changes_variable(&closure, root) {
                return None;
            }
            is_captured = true;
        }
    }
    if is_captured { Some(first.name.clone()) } else { None }
}

/// Returns whether a map in a value has a function of this name, which Rhai would prefer to the built-in method.
fn has_own_method(value: &Dynamic, name: &str) -> bool {
    if let Ok(map) = value.as_map_ref() {
        return map.get(name).is_some_and(Dynamic::is_fnptr) || map.values().any(|part| has_own_method(part, name));
    }
    if let Ok(array) = value.as_array_ref() {
        return array.iter().any(|part| has_own_method(part, name));
    }
    false
}

/// Returns whether a chain may begin with a copy of `value`. `reader` is the result of [`reading_method`].
fn can_use_copy(value: &Dynamic, reader: Option<&ImmutableString>, may_assign: bool) -> bool {
    if value.is_fnptr() {
        return true;
    }
    if may_assign {
        return false;
    }
    is_handle(value) || reader.is_some_and(|name| !has_own_method(value, name))
}

/// Wraps a chain in a node that begins it with a copy of the variable `root` where `can_use_copy` allows that.
///
/// The choice is made at run time, because it depends on the variable's type. Without a copy, the chain runs as it is
/// written, and the node only supplies the position of a data race.
fn replace(chain: &mut Expr, root: ImmutableString, reader: Option<ImmutableString>, may_assign: bool) {
    // It is built on first use, since chains in the arguments of chains would otherwise be copied again and again.
    let from_copy = OnceLock::new();
    let race_position = blamed_method_position(chain);

    node::wrap(chain, move |context, chain| {
        if let Some(value) = context.scope().get(&root)
            && can_use_copy(value, reader.as_ref(), may_assign)
        {
            return node::evaluate(context, from_copy.get_or_init(|| beginning_with_copy(chain.clone())));
        }
        node::evaluate(context, chain).map_err(|error| match error.unwrap_inner() {
            // Rhai gives this error no position if a built-in function has called the closure.
            EvalAltResult::ErrorDataRace(name, position) if position.is_none() => {
                EvalAltResult::ErrorDataRace(name.clone(), race_position).into()
            }
            _ => error,
        })
    });
}

/// Returns the position for a data race: the first method that may get a closure, or else the first method.
fn blamed_method_position(chain: &mut Expr) -> Position {
    let steps = visit::chain(chain);
    let first_method = steps.iter().find(|step| matches!(step, Expr::MethodCall(..)));
    let with_closure = steps
        .iter()
        .find(|step| matches!(step, Expr::MethodCall(call, _) if !call.constant_args()));
    with_closure
        .or(first_method)
        .map_or(Position::NONE, |step| step.position())
}

/// Trees and the objects of `js` count as handles here, because their copies are the same value, too.
fn is_handle(variable: &Dynamic) -> bool {
    variable.read_lock::<Dynamic>().is_some_and(|value| {
        value.is::<DataHandle>() || HandleType::of(&value).is_some() || tree::of_tree(&value).is_some()
    })
}

/// Turns `root.method()` into `{ root }.method()`.
fn beginning_with_copy(mut chain: Expr) -> Expr {
    let root = visit::chain(node::unwrapped(&mut chain)).swap_remove(0);
    let position = root.position();
    let block = StmtBlock::new([Stmt::Expr(Box::new(root.take()))], position, Position::NONE);
    *root = Expr::Stmt(Box::new(block));
    chain
}
