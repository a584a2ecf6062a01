//! `groups.get(key).push(x);`: the result of a call or an operator is a copy, which ends with its statement.
//!
//! Handles and the objects of `js` are shared, and have methods of the same names. So the rule needs evidence that the
//! receiver is neither.

use crate::diagnostic::{Diagnostic, Hint};
use crate::in_place::{changes_receiver, returns_unit};
use crate::semantic::{Node, NodeKind};

pub(super) fn check(call: Node<'_>) -> Option<Diagnostic> {
    let method = call.method()?;
    if call.script.may_define(method) || !only_changes_receiver(call, method) || call.is_expected_to_fail() {
        return None;
    }

    let receiver = call.child(0);
    // `lost_in_cell` reports the copy of a cell's value.
    if !is_temporary(receiver) || receiver.comes_from_cell() {
        return None;
    }
    let is_copy = receiver.is_data(0) || (has_literal_default(receiver) && !call.script.uses_js());
    if !is_copy {
        return None;
    }

    let message = format!("'{method}' changes a temporary copy, so the change is lost");
    let hint = Hint::new(format!(
        "call it on the original, as in map[key].{method}(…); or change the copy in a variable, and store that"
    ));
    Some(call.diagnostic("warning.lost_change", message).with_hint(hint))
}

/// Returns whether a call is made for its change, unlike the one in `let name = path.split("/").pop();`.
fn only_changes_receiver(call: Node<'_>, method: &str) -> bool {
    let arguments = call.arguments().len();
    if returns_unit(method, arguments) || (method, arguments) == ("set", 2) {
        return !call.is_used();
    }
    changes_receiver(method, arguments) && call.is_dropped()
}

/// Returns whether a value is a computed result or a part of one, such as `f().list`, rather than part of a variable.
pub(super) fn is_temporary(value: Node<'_>) -> bool {
    match value.kind() {
        NodeKind::Member(_) | NodeKind::Index => is_temporary(value.child(0)),
        // `list.sort().reverse()` is reported by `unit_result`.
        NodeKind::Method(name) => !returns_unit(name, value.arguments().len()),
        NodeKind::Call { .. } | NodeKind::Operator(_) | NodeKind::Block | NodeKind::If => true,
        _ => false,
    }
}

/// Detects `value ?? []` and `value ?? #{}`, where the default shows the type of a value of unknown origin.
fn has_literal_default(value: Node<'_>) -> bool {
    let default = value.children().next_back().map(Node::kind);
    value.operator() == Some("??") && matches!(default, Some(NodeKind::Array | NodeKind::Map(_)))
}

#[cfg(test)]
mod tests {
    use crate::testing::{assert_reported, assert_silent};

    #[test]
    fn a_change_of_a_result_is_reported() {
        assert_reported(
            "warning.lost_change",
            &[
                r#"let m = #{}; (m["a"] ?? []).push(1);"#,
                r#"fn add(key) { (this[key] ?? #{}).set("b", 1); }"#,
                r#"let m = #{ a: [] }; m.get("a").push(1);"#,
                r#"let m = #{}; m.a = m.a ?? []; m.get("a").push(1);"#,
                r#"let m = json::parse("{}"); m.get("a").remove("b"); print(m);"#,
                r#"let all = [#{ tags: [] }]; all.find(|x| x.tags == []).tags.push(1);"#,
                r#"let m = #{ a: 1 }; m.keys().sort();"#,
                r#"let a = []; let b = []; (if a == b { a } else { b }).push(1);"#,
                r#"fn first(all) { all[0] } let all = [[]]; first(all).push(1);"#,
                r#"agency::current().get("Queue").push(1);"#,
            ],
        );
    }

    #[test]
    fn originals_used_results_and_shared_values_are_not_reported() {
        assert_silent(&[
            r#"let m = #{ a: [] }; m["a"].push(1); m?.a.push(2);"#,
            r#"fn name() { "a/b".split("/").pop() }"#,
            r#"agency::current().remove("a"); agency::current().set("a", 1);"#,
            r#"let m = #{ a: agency::current() }; m.get("a").remove("b"); print(m);"#,
            r#"fn f(options) { (options.agency ?? agency::current()).set("a", 1); }"#,
            r#"let m = #{ a: js::value([]) }; m.get("a").push(1); (m.a ?? []).push(2);"#,
            r#"let m = #{}; m.set("a", js::value([])); m.get("a").push(1);"#,
            r#"fn f(m) { m.get("a").push(1); }"#,
            r#"let m = #{}; m.mixin(#{ a: agency::current() }); m.get("a").set("x", 1);"#,
            r#"let m = #{ a: #{} }; m.a.set("k", agency::current()); m.a.get("k").set("x", 1);"#,
            r#"fn add() { this.push(agency::current()) } let all = []; all.add(); all.get(0).set("x", 1);"#,
        ]);
    }
}
