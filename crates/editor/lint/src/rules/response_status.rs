//! `response.status` fails, because the status of an HTTP response is its `code`.
//!
//! The rule also reports `response.json`, another habit from other HTTP libraries.

use crate::diagnostic::{Diagnostic, Fix, Hint};
use crate::semantic::{Node, NodeKind};

/// The names of the status in other HTTP libraries.
const STATUS_NAMES: &[&str] = &["status", "status_code", "statusCode"];

/// How many variables and functions a response is followed through; this also ends a recursion.
const MAX_DEPTH: usize = 4;

pub(super) fn check(member: Node<'_>) -> Option<Diagnostic> {
    let NodeKind::Member(name) = member.kind() else {
        return None;
    };
    let is_status = STATUS_NAMES.contains(&name.as_str());
    if !is_status && name != "json" {
        return None;
    }
    if !is_response(member.child(0), MAX_DEPTH) {
        return None;
    }

    let hint = if is_status {
        Hint::new("the HTTP status is 'code'").with_fix(Fix::replace(member.range(), "code"))
    } else {
        Hint::new("parse the body: json::parse(response.body)")
    };
    let message = format!("a response has no '{name}'");
    Some(member.diagnostic("warning.response_status", message).with_hint(hint))
}

/// Returns whether a value is certainly an HTTP response, following it through at most `depth` variables and functions.
/// A function counts only if all of its results are responses.
fn is_response(value: Node<'_>, depth: usize) -> bool {
    match value.built_in_call() {
        Some((Some("http"), _)) => return true,
        Some((Some("arango"), name)) => return ["request_raw", "response"].contains(&name),
        // `server.request` and `agency.request` take a method and a path, unlike arangosh's `request`.
        Some((None, "request")) => return value.arguments().len() >= 2,
        _ => {}
    }

    let sources = match value.variable() {
        Some(variable) => variable.only_value().into_iter().collect(),
        None => value.callee().map(Node::results).unwrap_or_default(),
    };
    depth > 0 && !sources.is_empty() && sources.into_iter().all(|source| is_response(source, depth - 1))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_fixed, assert_reported, assert_silent};

    #[test]
    fn the_status_of_a_response_is_reported() {
        assert_fixed(
            "warning.response_status",
            r#"http::get("u").status"#,
            r#"http::get("u").code"#,
        );
        assert_reported(
            "warning.response_status",
            &[
                r#"fn f(server) { let response = server.request("GET", "/"); response.status == 200 }"#,
                r#"fn fetch() { arango::response("GET", "/") } fetch().statusCode"#,
                r#"http::get("u").json"#,
            ],
        );
    }

    #[test]
    fn the_status_in_a_body_is_not_reported() {
        assert_silent(&[
            r#"arango::get("/").status"#,
            r#"json::parse(http::get("u").body).status"#,
            r#"let response = http::get("u"); response.status = 1; response.status"#,
            "fn f() { f() } f().status",
        ]);
    }
}
