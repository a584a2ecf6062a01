//! Unwraps files that consist of one function that is called at once: `(function () { … }());`.

use foldhash::HashSet;

use crate::scopes::{FILE, Scopes};
use crate::syntax::{Body, ExprKind, Program, Span, Stmt, StmtKind, has_return};
use crate::walk::Identifiers;

/// Replaces the call by the statements of the function, so that its inner functions move to the top level.
/// Returns the span of that call.
pub(crate) fn unwrap(program: &mut Program) -> Option<Span> {
    let mut calls = program
        .body
        .iter()
        .enumerate()
        .filter_map(|(at, stmt)| Some((at, wrapped(stmt)?)));
    let (at, body) = calls.next()?;
    let has_second_wrapper = calls.next().is_some();
    if has_second_wrapper {
        return None;
    }

    // A `return` would end the file.
    let is_last = at + 1 == program.body.len();
    if !is_last && (has_return(&program.body[at]) || body.iter().any(has_return)) {
        return None;
    }

    // The function's variables move to the top level, so no other code there may use the same names.
    let others = [&program.body[..at], &program.body[at + 1..]].concat();
    let outer = Identifiers::of(&others).names;
    if !outer.is_empty() && top_level_names(body).iter().any(|name| outer.contains(name)) {
        return None;
    }

    let body = body.to_vec();
    let call_span = program.body[at].span;
    program.body.splice(at..=at, body);
    Some(call_span)
}

/// Returns the body of a function that `stmt` calls without arguments, if the unchanged body can replace the call.
fn wrapped(stmt: &Stmt) -> Option<&[Stmt]> {
    let (StmtKind::Expr(call) | StmtKind::Return(Some(call))) = &stmt.kind else {
        return None;
    };
    let (callee, args) = call.call()?;
    // With `(function () { … }).call(this)`, the body has the same `this` as the file.
    let (function, keeps_this) = match (callee.member(), args) {
        (Some((function, "call")), [receiver]) if matches!(receiver.kind, ExprKind::This) => {
            (function.function()?, true)
        }
        (None, []) => (callee.function()?, false),
        _ => return None,
    };

    let Body::Block(body, _) = &function.body else {
        return None;
    };

    let is_plain = function.params.is_empty() && function.rest.is_none() && function.unsupported.is_none();
    let inner = Identifiers::of(body);
    let calls_itself = function
        .name
        .as_ref()
        .is_some_and(|name| inner.names.contains(&name.text));
    if !is_plain || calls_itself {
        return None;
    }
    if !keeps_this && uses_own_this(body) {
        return None;
    }
    Some(body)
}

/// Returns whether statements use the `this` of the function that they are in.
pub(crate) fn uses_own_this(body: &[Stmt]) -> bool {
    Scopes::of(body).functions[FILE].uses_this
}

/// The names that statements declare for the function around them.
pub(crate) fn top_level_names(body: &[Stmt]) -> HashSet<String> {
    let scopes = Scopes::of(body);
    (0..scopes.bindings.len())
        .filter(|id| scopes.has_file_scope(*id))
        .map(|id| scopes.bindings[id].name.clone())
        .collect()
}
