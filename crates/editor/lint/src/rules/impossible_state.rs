//! `server.state() != "FAILED"` is always true: that is a result of `server.health()`.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Node, NodeKind, Variable};

const KIND: &str = "warning.impossible_state";

/// A method or property of a handle that reports its state.
struct StateAccessor {
    handle: &'static str,
    name: &'static str,
    /// The strings that it can return. Empty if it returns a map.
    states: &'static [&'static str],
}

const ACCESSORS: &[StateAccessor] = &[
    StateAccessor {
        handle: "Agency",
        name: "health",
        states: &[],
    },
    StateAccessor {
        handle: "Agency",
        name: "state",
        states: &[],
    },
    StateAccessor {
        handle: "Job",
        name: "state",
        states: &["ToDo", "Pending", "Finished", "Failed"],
    },
    StateAccessor {
        handle: "Server",
        name: "health",
        states: &["GOOD", "BAD", "FAILED"],
    },
    StateAccessor {
        handle: "Server",
        name: "role",
        states: &["agent", "dbserver", "coordinator", "single"],
    },
    StateAccessor {
        handle: "Server",
        name: "state",
        states: &["running", "suspended", "stopped", "crashed", "unreachable", "unknown"],
    },
    StateAccessor {
        handle: "Server",
        name: "status",
        states: &[],
    },
    StateAccessor {
        handle: "Transaction",
        name: "status",
        states: &["running", "committed", "aborted"],
    },
];

/// Checks a string literal that is compared with a handle, or with the result of one of the `ACCESSORS`.
pub(super) fn check(literal: Node<'_>) -> Option<Diagnostic> {
    let NodeKind::String(text) = literal.kind() else {
        return None;
    };
    let other = compared_with(literal)?;
    // Look through a variable that never changes, as in `let state = server.state();`.
    let call = other.variable().map_or(Some(other), Variable::only_value)?;

    check_handle(literal, text, other).or_else(|| check_accessor(literal, text, call))
}

/// Reports `job != "Finished"`, which compares the job's id instead of its state.
fn check_handle(literal: Node<'_>, text: &str, value: Node<'_>) -> Option<Diagnostic> {
    let intended = ACCESSORS.iter().find(|accessor| accessor.states.contains(&text))?;
    let handle = value.handle_type()?;
    if handle.name != intended.handle {
        return None;
    }

    let diagnostic = literal.diagnostic(KIND, format!("{} never equals \"{text}\"", handle.noun));
    Some(diagnostic.with_hint(Hint::new(format!("compare its '{}'", intended.name))))
}

/// Reports a comparison with a string that the method or property in `call` never returns.
fn check_accessor(literal: Node<'_>, text: &str, call: Node<'_>) -> Option<Diagnostic> {
    let (NodeKind::Method(method) | NodeKind::Member(method)) = call.kind() else {
        return None;
    };
    let method = method.as_str();
    if !ACCESSORS.iter().any(|accessor| accessor.name == method) {
        return None;
    }

    // The maps of `job.read()` and `server.status()` have the same states.
    let receiver = call.child(0);
    let is_record = matches!(receiver.method(), Some("read" | "status"));
    let owner = if is_record { receiver.child(0) } else { receiver };
    let handle = owner.handle_type()?;

    let mut accessors = ACCESSORS.iter().filter(|accessor| accessor.handle == handle.name);
    let states = accessors.clone().find(|accessor| accessor.name == method)?.states;
    let are_states_unknown = is_record && states.is_empty();
    if are_states_unknown || states.contains(&text) {
        return None;
    }

    let hint = match accessors.find(|accessor| accessor.states.contains(&text)) {
        Some(intended) => format!("that is a result of {}()", intended.name),
        None if states.is_empty() => "it returns a map".to_owned(),
        None => format!("it returns one of {}", states.join(", ")),
    };
    let message = format!("'{method}' of {} never returns \"{text}\"", handle.noun);
    Some(literal.diagnostic(KIND, message).with_hint(Hint::new(hint)))
}

/// Returns the value that a literal is compared with, by an operator or as an element on the right of `in`.
fn compared_with(literal: Node<'_>) -> Option<Node<'_>> {
    let parent = literal.parent()?;
    if let Some(("==" | "!=", left, right)) = parent.binary() {
        return Some(if left == literal { right } else { left });
    }

    if *parent.kind() != NodeKind::Array {
        return None;
    }

    // Rhai parses `a in b` as `contains(b, a)`.
    let search = parent.parent()?;
    match search.kind() {
        NodeKind::Operator(name) | NodeKind::Call { name, .. } if name == "contains" => search.children().nth(1),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn only_results_that_a_method_never_has_are_reported() {
        assert_reported(
            "warning.impossible_state",
            &[
                r#"cluster::current().leader().state() != "FAILED""#,
                r#""running" == cluster::current().leader().status()"#,
                r#"let state = jobs::get(1).state(); state != "failed""#,
                r#"jobs::get(1) != "Finished""#,
                r#"jobs::get(1).state() !in ["Finished", "failed"]"#,
                r#"jobs::get(1).read().state != "finished""#,
                r#"cluster::current().leader().role != "Agent""#,
            ],
        );
        assert_silent(&[
            r#"jobs::get(1).state() != "Failed""#,
            r#"fn f(door) { door.state() == "open" }"#,
        ]);
    }
}
