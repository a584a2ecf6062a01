//! `server.state() != "FAILED"` is always true: that is a result of `server.health()`.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Kind, Node, Variable};

const KIND: &str = "warning.impossible_state";

/// The type, the method or property, and the strings that it can return. A method without strings returns a map.
const STATES: &[(&str, &str, &[&str])] = &[
    ("Agency", "health", &[]),
    ("Agency", "state", &[]),
    ("Job", "state", &["ToDo", "Pending", "Finished", "Failed"]),
    ("Server", "health", &["GOOD", "BAD", "FAILED"]),
    ("Server", "role", &["agent", "dbserver", "coordinator", "single"]),
    (
        "Server",
        "state",
        &["running", "suspended", "stopped", "crashed", "unreachable", "unknown"],
    ),
    ("Server", "status", &[]),
    ("Transaction", "status", &["running", "committed", "aborted"]),
];

pub(super) fn check(literal: Node<'_>) -> Option<Diagnostic> {
    let Kind::String(text) = literal.kind() else {
        return None;
    };
    let other = compared_with(literal)?;
    let call = other.variable().map_or(Some(other), Variable::only_value)?;

    // `job != "Finished"` compares the job's id.
    if let Some((owner, intended, _)) = STATES.iter().find(|(.., states)| states.contains(&text.as_str()))
        && let Some(handle) = other.handle_type().filter(|handle| handle.name == *owner)
    {
        let diagnostic = literal.diagnostic(KIND, format!("{} never equals \"{text}\"", handle.noun));
        return Some(diagnostic.with_hint(Hint::new(format!("compare its '{intended}'"))));
    }

    let (Kind::Method(method) | Kind::Member(method)) = call.kind() else {
        return None;
    };
    let method = method.as_str();
    STATES.iter().find(|(_, name, _)| *name == method)?;

    // The maps of `job.read()` and `server.status()` have the same states.
    let receiver = call.child(0);
    let is_record = matches!(receiver.method(), Some("read" | "status"));
    let handle = if is_record { receiver.child(0) } else { receiver }.handle_type()?;
    let mut rows = STATES.iter().filter(|(owner, ..)| *owner == handle.name);
    let (.., states) = rows.clone().find(|(_, name, _)| *name == method)?;
    if states.contains(&text.as_str()) || is_record && states.is_empty() {
        return None;
    }

    let hint = match rows.find(|(.., states)| states.contains(&text.as_str())) {
        Some((_, intended, _)) => format!("that is a result of {intended}()"),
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

    // Rhai parses `a in b` as `contains(b, a)`.
    let search = parent.parent().filter(|_| matches!(parent.kind(), Kind::Array))?;
    let (Kind::Operator(name) | Kind::Call { name, .. }) = search.kind() else {
        return None;
    };
    search.children().nth(1).filter(|_| name == "contains")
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
