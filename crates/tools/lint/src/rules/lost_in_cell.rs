//! `problems.get().push(x)` and `count.modify(|| this + 1);`: changes that do not reach their cell.
//!
//! `lost_change` reports a copy that is changed in a variable.

use super::lost_change::{CELL_HINT, changes_copy};
use crate::diagnostic::{Diagnostic, Hint};
use crate::in_place::changes_receiver;
use crate::semantic::{Mutation, Node, NodeKind};

/// Maximum number of the script's own methods through which a change is traced. The limit also stops recursion.
const MAX_CALLS: usize = 3;

/// Reports a method that changes the result of `get`, even if its own result is used, as with `queue.get().pop()`.
pub(super) fn changed_copy(call: Node<'_>) -> Option<Diagnostic> {
    let method = call.method()?;
    let receiver = call.child(0);
    if !receiver.is_copy_from_cell() || !is_changing_call(call, MAX_CALLS) {
        return None;
    }
    if !changes_copy(receiver, Mutation { node: call, depth: 1 }) {
        return None;
    }

    let message = format!("'{method}' changes the copy that get() has returned, and not the cell");
    Some(
        call.diagnostic("warning.lost_change", message)
            .with_hint(Hint::new(CELL_HINT)),
    )
}

/// Reports a `modify` whose function only computes a new value, which nobody uses.
pub(super) fn idle_modify(call: Node<'_>) -> Option<Diagnostic> {
    if !call.calls_cell("modify", 1) || !is_unused(call) {
        return None;
    }
    let function = call.arguments().next()?.closure()?;
    // A function with a parameter is an error when it runs.
    if function.declared().len() > 0 || uses_of_this(function).any(may_be_changed) {
        return None;
    }

    let message = "this does not change the cell, since modify does not store the result of its function";
    let hint = Hint::new("change `this`, as in modify(|| this += 1) or modify(|| this = this.filter(…))");
    Some(call.diagnostic("warning.lost_change", message).with_hint(hint))
}

/// The uses of `this` in a function, without those in its closures, which have their own.
fn uses_of_this(function: Node<'_>) -> impl Iterator<Item = Node<'_>> {
    let nodes = function.descendants();
    nodes.filter(move |node| *node.kind() == NodeKind::This && node.function() == Some(function))
}

/// Returns the node that works on a value or a part of it: the call of `push` for the `this` in `this.list.push(x)`.
fn user_of(value: Node<'_>) -> Option<Node<'_>> {
    if !value.is_first_child() {
        return None;
    }
    let parent = value.parent()?;
    match parent.kind() {
        NodeKind::Member(_) | NodeKind::Index => user_of(parent),
        _ => Some(parent),
    }
}

/// Returns whether a method certainly changes its receiver, if that is an array, a map or a string.
fn is_changing_call(call: Node<'_>, calls_left: usize) -> bool {
    let Some(method) = call.method() else { return false };
    let function = match (method, call.arguments().len()) {
        _ if let Some(own) = call.callee() => Some(own),
        ("for_each", 1) => call.arguments().next().and_then(Node::closure),
        ("set", 2) => return true,
        (_, arguments) => return changes_receiver(method, arguments),
    };

    let mut users = function.into_iter().flat_map(uses_of_this).filter_map(user_of);
    users.any(|user| {
        matches!(user.kind(), NodeKind::Assignment { .. }) || (calls_left > 0 && is_changing_call(user, calls_left - 1))
    })
}

/// Returns false only if a use of `this` certainly leaves it as it is.
fn may_be_changed(this: Node<'_>) -> bool {
    let Some(user) = user_of(this) else { return false };
    match user.kind() {
        // A function may get its first argument by reference.
        NodeKind::Assignment { .. } | NodeKind::Call { .. } => true,
        NodeKind::Method(name) => {
            let only_reads = agencysh_runtime::tree::is_reader(name) || crate::in_place::is_copying_method(name);
            !only_reads || this.script.may_define(name) || name == "for_each"
        }
        _ => false,
    }
}

/// Returns whether the result of a call is not meant to be used. The last statement of a function gives it a value even
/// with a semicolon, but its author then hardly means that.
fn is_unused(call: Node<'_>) -> bool {
    if call.is_used() {
        return false;
    }

    let index = &call.script.source.index;
    let open = index.token_at(call.offset()) + 1;
    let close = (open..index.code.len()).find(|at| index.open_index(*at) == Some(open));
    let has_semicolon = close.is_some_and(|close| index.token(close + 1) == ";");
    let is_dropped_by_caller = call
        .function()
        .is_some_and(|function| function.callers().any(Node::is_dropped));
    call.is_dropped() || has_semicolon || is_dropped_by_caller
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn a_change_that_misses_its_cell_is_reported() {
        assert_reported(
            "warning.lost_change",
            &[
                "const c = cell::create([]); fn f() { global::c.get().push(1); }",
                "const c = cell::create([]); fn get() { global::c.get().pop() }",
                "const c = cell::create(#{ open: #{} }); c.get().open.remove(`a`);",
                "const c = cell::create(#{}); c.get().set(`a`, 1);",
                "fn f(c) { c.get().list[0].push(1); }",
                "fn add(x) { this.push(x); } fn note() { this.all.add(1); } fn f(c) { c.get().note(); }",
                "fn f(c) { c.get().for_each(|| this += 1); }",
                "fn f(c) { let count = c.get(); count += 1; }",
                "fn f(c) { let state = c.get(); state.count = 1; }",
                "fn f(c) { c.modify(|| this + 1); }",
                "fn f(c) { c.modify(|| this.filter(|x| x > 1)); 1 }",
                "fn f(c) { c.modify(|| []) } f(cell::create(1)); 1",
            ],
        );
    }

    #[test]
    fn changes_in_place_used_results_and_handles_are_not_reported() {
        assert_silent(&[
            "fn f(c) { c.modify(|| this.list.push(1)); c.modify(|| this = []); c.modify(|| this.set(`a`, 1)); }",
            "fn note() { this.push(1); } fn f(c) { c.modify(|| this.note()); c.modify(|| push(this, 1)); }",
            "fn count(c) { c.modify(|| this.len()) }",
            "fn f(c) { let list = c.get(); list.push(1); c.set(list); }",
            "const c = cell::create(#{ log: () }); c.get().log.append(1); c.get().log.remove(`a`);",
            "const c = cell::create(js::list()); c.get().push(1);",
        ]);
    }
}
