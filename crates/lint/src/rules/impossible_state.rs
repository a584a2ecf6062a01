//! `server.state() != "FAILED"` is always true: that is a result of `server.health()`.

use crate::diagnostic::{Diagnostic, Hint};
use crate::semantic::{Kind, Node, Variable};

/// The type, the method, and the strings that it can return. A method without strings returns a map.
const STATES: &[(&str, &str, &[&str])] = &[
    ("Agency", "health", &[]),
    ("Agency", "state", &[]),
    ("Job", "state", &["ToDo", "Pending", "Finished", "Failed"]),
    ("Server", "health", &["GOOD", "BAD", "FAILED"]),
    ("Server", "state", &["running", "suspended", "stopped", "crashed"]),
    ("Server", "status", &[]),
    ("Transaction", "status", &["running", "committed", "aborted"]),
];

pub(super) fn check(literal: Node<'_>) -> Option<Diagnostic> {
    let (Kind::String(text), ("==" | "!=", left, right)) = (literal.kind(), literal.parent()?.binary()?) else {
        return None;
    };
    let other = if left == literal { right } else { left };
    let call = other.variable().map_or(Some(other), Variable::only_value)?;
    let method = call
        .method()
        .filter(|name| STATES.iter().any(|(_, method, _)| method == name))?;

    let handle = call.child(0).handle_type()?;
    let mut rows = STATES.iter().filter(|(owner, ..)| *owner == handle.name);
    let (.., states) = rows.clone().find(|(_, name, _)| *name == method)?;
    if states.contains(&text.as_str()) {
        return None;
    }

    let hint = match rows.find(|(.., states)| states.contains(&text.as_str())) {
        Some((_, intended, _)) => format!("that is a result of {intended}()"),
        None if states.is_empty() => "it returns a map".to_owned(),
        None => format!("it returns one of {}", states.join(", ")),
    };
    let message = format!("'{method}' of {} never returns \"{text}\"", handle.noun);
    Some(
        literal
            .diagnostic("warning.impossible_state", message)
            .with_hint(Hint::new(hint)),
    )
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
            ],
        );
        assert_silent(&[
            r#"jobs::get(1).state() != "Failed""#,
            r#"fn f(door) { door.state() == "open" }"#,
        ]);
    }
}
