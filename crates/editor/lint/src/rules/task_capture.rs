//! `task::all([|| count += 1])` fails, because the variables that a task captures are constants.

use agencysh_natives::task::CAPTURE_HINT;

use super::lost_change::changes_copy;
use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Node, NodeKind};

pub(super) fn check(usage: Node<'_>) -> Option<Diagnostic> {
    let variable = usage.variable()?;
    let change = usage.change()?;

    let mut capturing = usage
        .ancestors()
        .take_while(|node| !node.contains(variable.declaration()));
    if !capturing.any(|node| node.closure() == Some(node) && is_task(node)) {
        return None;
    }
    // A method of a cell or of another handle changes no variable.
    if (change.depth > 0 && !changes_copy(usage, change)) || usage.is_expected_to_fail() {
        return None;
    }

    let message = format!("a task cannot change '{}', which it has captured", variable.name());
    let hint = Hint::new(CAPTURE_HINT);
    Some(usage.diagnostic("warning.task_capture", message).with_hint(hint))
}

/// Returns whether a value becomes an element of the argument of `task::all`.
fn is_task(value: Node<'_>) -> bool {
    let Some(parent) = value.parent() else { return false };
    match parent.kind() {
        NodeKind::Array => is_task_list(parent),
        NodeKind::Let => any_use(parent, is_task),
        NodeKind::Method(name) if name == "push" && !value.is_first_child() => {
            let list = parent.child(0).variable();
            list.is_some_and(|list| list.uses().any(is_task_list))
        }
        // The result of a closure that is given to `map`.
        NodeKind::Block if parent.children().next_back() == Some(value) => is_task(parent),
        NodeKind::Function { name: None } => {
            let call = parent.parent().filter(|call| call.method() == Some("map"));
            call.is_some_and(is_task_list)
        }
        _ => false,
    }
}

fn is_task_list(value: Node<'_>) -> bool {
    let Some(parent) = value.parent() else { return false };
    match parent.kind() {
        NodeKind::Call { module, name } => module.as_deref() == Some("task") && name == "all",
        NodeKind::Let => any_use(parent, is_task_list),
        _ => parent.operator() == Some("+") && is_task_list(parent),
    }
}

fn any_use(declaration: Node<'_>, test: fn(Node<'_>) -> bool) -> bool {
    declaration.declared().flat_map(|variable| variable.uses()).any(test)
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn changes_of_captured_variables_are_reported() {
        assert_reported(
            "warning.task_capture",
            &[
                "let count = 0; task::all([|| count += 1]); print(count);",
                "let all = []; task::all([1, 2].map(|n| || all.push(n))); print(all);",
                "let m = #{}; let work = || { m.a = 1; }; task::all([work, work]); print(m);",
                "let n = 0; let tasks = []; tasks.push(|| { n = 1; }); task::all(tasks + [|| 2]); print(n);",
                "let n = 0; task::all([|| [1].for_each(|| { n += 1; })]); print(n);",
            ],
        );
    }

    #[test]
    fn own_variables_cells_and_other_closures_are_not_reported() {
        assert_silent(&[
            "print(task::all([|| { let count = 0; count += 1; count }]));",
            "let count = cell::create(0); task::all([|| count.set(1), || count.modify(|| this += 1)]);",
            "let store = agency::current(); task::all([|| store.remove(`a`)]);",
            "let n = 0; let add = || n += 1; add.call(); print(task::all([|| n]));",
            "let n = 0; print(task::all([1, 2].map(|step| { n += step; || step })), n);",
        ]);
    }
}
