//! `problems.get().push(x)` and `count.modify(|| this + 1);`: changes that do not reach their cell.
//!
//! `lost_change` reports the built-in changes of a copy in a variable, and `lost_in_module` the copies from modules.

use agencysh_natives::testing::test::TEST_HOOKS;
use agencysh_syntax::test_file::TEST_PREFIX;

use super::lost_change::{CELL_HINT, changes_copy, is_never_read};
use super::temporary_copy::is_temporary;
use crate::diagnostic::{Diagnostic, Hint};
use crate::in_place::changes_receiver;
use crate::semantic::{Mutation, Node, NodeKind};

pub(super) const CELL_RESULT_HINT: &str =
    "change `this`, as in modify(|| this += 1) or modify(|| this = this.filter(…))";

/// Maximum number of the script's own methods through which a change is traced. The limit also stops recursion.
const MAX_CALLS: usize = 3;

/// The functions and methods with which a script computes a new value, and which have no other effect.
const COMPUTING: &[&str] = &[
    "abs",
    "contains",
    "extract",
    "filter",
    "keys",
    "len",
    "map",
    "max",
    "min",
    "order",
    "order_by",
    "order_desc",
    "reduce",
    "replaced",
    "reversed",
    "sub_string",
    "sum",
    "to_lower",
    "to_upper",
    "trimmed",
    "values",
];

/// Reports a method that changes a copy of a cell's value, even if its result is used, as with `queue.get().pop()`.
pub(super) fn changed_copy(call: Node<'_>) -> Option<Diagnostic> {
    let method = call.method()?;
    let receiver = call.child(0);
    let change = Mutation { node: call, depth: 1 };
    let is_lost = if is_temporary(receiver) {
        receiver.comes_from_cell()
    } else {
        let variable = receiver.root().variable()?;
        let is_known_to_lost_change = receiver.root().change().is_some();
        variable.initial_value()?.comes_from_cell() && !is_known_to_lost_change && is_never_read(variable, change)
    };
    if !is_lost || !is_changing_call(call, MAX_CALLS) || !changes_copy(receiver, change) {
        return None;
    }

    let message = format!("'{method}' changes a copy of the value in a cell, and not the cell");
    Some(
        call.diagnostic("warning.lost_change", message)
            .with_hint(Hint::new(CELL_HINT)),
    )
}

/// Reports a `modify` whose function only computes a new value, which nobody uses.
pub(super) fn idle_modify(call: Node<'_>) -> Option<Diagnostic> {
    if !is_reading_modify(call) || !is_unused(call) {
        return None;
    }

    let message = "this does not change the cell, since modify does not store the result of its function";
    let hint = Hint::new(CELL_RESULT_HINT);
    Some(call.diagnostic("warning.lost_change", message).with_hint(hint))
}

/// Returns whether a node is a `modify` whose function only computes a value.
pub(super) fn is_reading_modify(call: Node<'_>) -> bool {
    if !call.calls_cell("modify", 1) {
        return false;
    }
    // A function with a parameter is an error when it runs.
    let function = call.arguments().next().and_then(Node::closure);
    function.is_some_and(|function| function.declared().len() == 0 && !function.descendants().any(may_have_effect))
}

/// Returns a change of the result of a call that nothing reads: `problems::all().push(x)`, or the same in a variable.
pub(super) fn change_of_result(call: Node<'_>) -> Option<Mutation<'_>> {
    if let Some(declaration) = user_of(call).filter(|user| matches!(user.kind(), NodeKind::Let | NodeKind::For)) {
        let variable = declaration.declared().next()?;
        return variable
            .changes()
            .find(|change| change.depth > 0 && is_never_read(variable, *change));
    }

    let node = user_of(call).filter(|user| is_changing_call(*user, MAX_CALLS))?;
    let members = call.ancestors().take_while(|step| *step != node).count();
    Some(Mutation {
        node,
        depth: members + 1,
    })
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

/// Returns false only if a node does nothing but compute a value. A script may also use `modify` to look at one.
pub(super) fn may_have_effect(node: Node<'_>) -> bool {
    match node.kind() {
        NodeKind::Assignment { .. } | NodeKind::Throw => true,
        NodeKind::Call { .. } | NodeKind::Method(_) => {
            !matches!(node.built_in_call(), Some((None, name)) if COMPUTING.contains(&name))
        }
        _ => false,
    }
}

/// Returns whether the result of a call is not meant to be used.
fn is_unused(call: Node<'_>) -> bool {
    if call.is_used() {
        return false;
    }

    // Without a call in this script, an importer may use the result, but the test runner does not.
    let is_ignored_by_callers = call.function().is_some_and(|function| match function.kind() {
        NodeKind::Function { name: Some(name) } if is_called_by_runner(name) => true,
        _ => function.callers().any(is_statement),
    });
    is_statement(call) || is_ignored_by_callers
}

fn is_called_by_runner(function: &str) -> bool {
    function.starts_with(TEST_PREFIX) || TEST_HOOKS.contains(&function)
}

/// The last statement of a function gives it a value even with a semicolon, but its author then hardly means that.
fn is_statement(call: Node<'_>) -> bool {
    let index = &call.script.source.index;
    let open = index.token_at(call.offset()) + 1;
    let close = (open..index.code.len()).find(|at| index.open_index(*at) == Some(open));
    call.is_dropped() || close.is_some_and(|close| index.token(close + 1) == ";")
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
                "const c = cell::create(()); c.set(#{ open: #{} }); c.get().open.remove(`a`);",
                "fn f(c) { c.get().list[0].push(1); }",
                "fn add(x) { this.push(x); } fn note() { this.all.add(1); } fn f(c) { c.get().note(); }",
                "fn f(c) { c.get().for_each(|| this += 1); }",
                "fn f(c) { let count = c.get(); count += 1; }",
                "fn f(c) { let state = c.get(); state.count = 1; }",
                "fn f(c) { c.modify(|| this + 1); }",
                "fn set_up(c) { c.modify(|| max(this, 5)) }",
                "fn note() { this.push(1); } fn f(c) { let list = c.get(); list.note(); }",
                "fn state(c) { c.get() } fn f(c) { state(c).keys.push(1); }",
                "fn f(c) { js::truthy(1); c.get().find(|list| true).push(1); }",
                "fn f(c) { c.modify(|| { this.n += 1; for job in this.jobs { job.done = true; } }); }",
                "fn f(c) { c.modify(|| { this.n += 1; let job = this.jobs.find(|job| true); job.done = true; }); }",
                "fn add(list) { list.push(1); } fn f(c) { c.modify(|| add(this)); }",
                "fn f(c) { c.modify(|| this.filter(|x| x > 1)); 1 }",
                "fn f(c) { c.modify(|| []) } f(cell::create(1));",
            ],
        );
    }

    #[test]
    fn changes_in_place_used_results_and_handles_are_not_reported() {
        assert_silent(&[
            "fn f(c) { c.modify(|| this.list.push(1)); c.modify(|| this = []); c.modify(|| this.set(`a`, 1)); }",
            "fn note() { this.push(1); } fn f(c) { c.modify(|| this.note()); c.modify(|| push(this, 1)); }",
            "fn f(c) { c.modify(|| assert::equal(this.len(), 1)); c.modify(|| for inner in this { inner.set(1); }); }",
            "fn set_up_count(c) { c.modify(|| this.len()) }",
            "fn count(c) { c.modify(|| this.len()) }",
            "fn f(c) { let list = c.get(); list.push(1); c.set(list); }",
            "const c = cell::create(#{ log: () }); c.get().log.append(1); c.get().log.remove(`a`);",
            "const c = cell::create(js::list()); c.get().push(1);",
        ]);
    }
}
