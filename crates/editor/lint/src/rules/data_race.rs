//! `list.retain(|x| x < list.len())` fails, because Rhai locks `list` for the whole method chain.
//!
//! The rule looks for a closure that captures the variable at the start of its chain. There are two exceptions: shared
//! values such as handles are not locked, and a chain that only reads the variable runs on a copy.

use agencysh_natives::errors::explain::DATA_RACE_HINT;
use agencysh_natives::handle;
use agencysh_runtime::tree;

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Node, NodeKind, Variable};

pub(super) fn check(call: Node<'_>) -> Option<Diagnostic> {
    let variable = locked_variable(call)?;
    if may_be_handle(call.root(), variable) || is_only_read(call.root(), variable) {
        return None;
    }

    let message = format!(
        "the closure uses '{}', which is locked during this call",
        variable.name()
    );
    let hint = Hint::new(DATA_RACE_HINT);
    Some(call.diagnostic("warning.data_race", message).with_hint(hint))
}

/// Returns the variable at the start of a method chain, if a closure among the arguments of `call` captures it.
fn locked_variable(call: Node<'_>) -> Option<Variable<'_>> {
    call.method()?;
    let variable = call.root().variable()?;

    let mut closures = call.arguments().filter_map(Node::closure);
    let is_captured = closures.any(|closure| variable.uses().any(|usage| closure.contains(usage)));
    if is_captured { Some(variable) } else { None }
}

/// Returns whether the chain that begins at `root` runs on a copy, because it and its closures only read the variable.
fn is_only_read(root: Node<'_>, variable: Variable<'_>) -> bool {
    let steps = root.ancestors().take_while(|step| step.root() == root);
    let methods: Vec<Node<'_>> = steps.filter(|step| step.method().is_some()).collect();
    if !methods.first().is_some_and(|first| is_read_only_call(*first)) {
        return false;
    }

    let arguments = methods.iter().flat_map(|method| method.arguments());
    // Only closures that are written in the chain count here, not those that are passed in a variable.
    let closures: Vec<Node<'_>> = arguments
        .filter(|argument| argument.closure() == Some(*argument))
        .collect();
    let is_in_closure = |usage: Node<'_>| closures.iter().any(|closure| closure.contains(usage));

    variable.uses().any(is_in_closure) && !variable.changes().any(|change| is_in_closure(change.node))
}

/// Returns whether this calls a built-in method that only reads its receiver, with no closure that changes `this`.
fn is_read_only_call(call: Node<'_>) -> bool {
    let Some(name) = call.method() else { return false };
    if !tree::is_reader(call.script.catalogue, name) || call.script.functions_named(name).next().is_some() {
        return false;
    }

    let changes_this = |node: Node<'_>| *node.kind() == NodeKind::This && node.change().is_some();
    !call.descendants().any(changes_this)
}

/// A chain does not lock a handle, a tree or an object of `js`. `root` is the use of the variable at its start.
///
/// The type is rarely known, so any sign is enough: a member that some handle has, an initial value that is documented
/// as a tree, or a value whose origin cannot be traced.
fn may_be_handle(root: Node<'_>, variable: Variable<'_>) -> bool {
    let is_member_of_handle = root.parent().is_some_and(|step| match step.kind() {
        NodeKind::Method(name) => handle::types()
            .iter()
            .any(|handle| step.script.catalogue.has_method(handle, name, step.arguments().len())),
        NodeKind::Member(name) => handle::types()
            .iter()
            .any(|handle| handle.properties.contains(&name.as_str())),
        _ => false,
    });
    let origin = variable.initial_value().and_then(Node::documented_callee);
    let is_tree = origin.is_some_and(|function| {
        function
            .signature
            .result
            .as_ref()
            .is_some_and(|name| name.contains("Tree"))
    });

    root.value_type().is_none() && (is_member_of_handle || is_tree || !root.is_plain(0))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn a_closure_that_captures_the_receiver_is_reported() {
        assert_reported(
            "warning.data_race",
            &[
                "let list = [1]; list.retain(|x| x < list.len());",
                "let m = #{ a: 1 }; print(m.keys().map(|key| m.remove(key)));",
                "let m = #{ list: [1], min: 0 }; let test = |x| x > m.min; m.list.filter(test);",
                "let list = [1]; list.for_each(|| this += list.len());",
                "fn f(list) { list.sort(|a, b| list[0]); list } f([1]);",
            ],
        );
    }

    #[test]
    fn other_variables_and_plain_calls_are_not_reported() {
        assert_silent(&[
            "let m = #{ a: 1 }; let keys = m.keys(); print(keys.map(|key| m[key]));",
            r#"let a = agency::current(); a.update("x", |old| a.get("y"));"#,
            r#"fn f(a) { a.get("x").keys().map(|key| a.get(key)) }"#,
            r#"let t = json::tree("{}"); t.keys().map(|key| t[key]);"#,
            r#"let m = agency::current().get("x"); m.keys().map(|key| m[key]);"#,
            "fn f(list) { list.map(|x| list[0]) } f([1]);",
            "let list = [1]; map(list, |x| list.len());",
            "let list = [[1]]; list.map(|list| list.len());",
            "let list = [1]; list.push(list.len());",
            "let list = [1]; let other = [2]; list.append(other.map(|x| x + 1));",
        ]);
    }
}
